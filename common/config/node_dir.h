/* Which entries of data_dir and run_dir are those of raftfs. Either option may
 * name a directory that also has other people's files. raftfs then changes
 * neither these files nor the directory's owner and mode.
 *
 * debian/raftfs.postrm has the names of data_dir too. All calls block.
 */
#ifndef RAFTFS_COMMON_CONFIG_NODE_DIR_H
#define RAFTFS_COMMON_CONFIG_NODE_DIR_H

#include <limits.h>

#include "common/config/config.h"

#define NODE_DIR_DATA "/var/lib/raftfs"
#define NODE_DIR_RUN  "/run/raftfs"

/* For strftime(3): the name, or ending, of what was set aside. */
#define NODE_DIR_OLD_FORMAT "old-%Y%m%dT%H%M%SZ"

/* Is this entry of data_dir a part of the node's present data? */
bool node_dir_is_data(int dir_fd, const char *name);

/* Returns true if the node has founded its cluster alone, and data_dir no
 * longer has its log. */
bool node_dir_lacks_log(const struct config *config);

/* Do others use `dir` too? Then `example` is the name of one of their files.
 * lost+found and the files that `config` names do not count. The two default
 * directories, and one that cannot be read, are not shared. */
bool node_dir_is_shared(const struct config *config, const char *dir,
			char example[NAME_MAX + 1]);

/* The same question for a chunk_dir. */
bool node_dir_has_foreign(const char *chunk_dir, char example[NAME_MAX + 1]);

/* As process_make_dir(), but every user may pass through the parents that it
 * makes. The daemons' user needs that. */
RFS_MUST_USE enum rfs_err node_dir_make(const char *dir);

/* Returns the lineage of the log in data_dir, or 0 if none is known. It also
 * works while the node runs. */
uint64_t node_dir_lineage(const char *data_dir);

#endif
