/* Tells the files of raftfs in data_dir and run_dir from other files. Either
 * option may name a directory that also has other people's files. raftfs then
 * changes neither these files nor the directory's owner and mode.
 *
 * debian/raftfs.postrm also lists the names that raftfs uses in data_dir. All
 * calls block.
 */
#ifndef RAFTFS_COMMON_CONFIG_NODE_DIR_H
#define RAFTFS_COMMON_CONFIG_NODE_DIR_H

#include <limits.h>

#include "common/config/config.h"

#define NODE_DIR_DATA "/var/lib/raftfs"
#define NODE_DIR_RUN  "/run/raftfs"

/* A format for strftime(3). It gives the name, or the suffix, under which a
 * node's old data is kept when it is moved aside. */
#define NODE_DIR_OLD_FORMAT "old-%Y%m%dT%H%M%SZ"

/* Is this entry of data_dir a part of the node's present data? */
bool node_dir_is_data(int dir_fd, const char *name);

/* Returns true if fscrypt encrypts `dir`, and the kernel lacks the key. The
 * names in such a directory are scrambled, so it would pass for a new or a
 * foreign one. Of a directory that is not found, its nearest parent counts. */
bool node_dir_is_locked(const char *dir);

/* What a message says about such a directory, and what to do. */
#define NODE_DIR_LOCKED "is encrypted and locked"
#define NODE_DIR_UNLOCK "unlock it with \"fscrypt unlock\""

/* Returns true if the node has founded its cluster alone, and data_dir no
 * longer has its log. A locked data_dir may well have it. */
bool node_dir_lacks_log(const struct config *config);

/* Returns true if `dir` has files that do not belong to raftfs, and puts the
 * name of one into `example`. lost+found and the files that `config` names do
 * not count. Returns false for the two default directories, and for one that
 * cannot be read. */
bool node_dir_is_shared(const struct config *config, const char *dir,
			char example[NAME_MAX + 1]);

/* Returns true if chunk_dir has files that do not belong to raftfs, and puts
 * the name of one into `example`. */
bool node_dir_has_foreign(const char *chunk_dir, char example[NAME_MAX + 1]);

/* Creates the directory and its parents, like process_make_dir(). But new
 * parents are searchable by every user, so that the daemons' user can reach the
 * directory. */
RFS_MUST_USE enum rfs_err node_dir_make(const char *dir);

/* Returns the lineage, the random number that identifies the cluster, from the
 * Raft log in data_dir; 0 if none is known. It also works while the node runs.
 */
uint64_t node_dir_lineage(const char *data_dir);

#endif
