/* Creates the files of a host that founds or joins a cluster: its key and
 * raftfs.conf.
 *
 * The key is made first, and the configuration last; each appears whole or not
 * at all. So a host without a configuration has not started a node yet, and a
 * host with a configuration only has to start its node. Functions that return
 * an exit code print the reason of a failure.
 */
#ifndef RAFTFS_CLIENT_CLI_SETUP_NEWHOST_H
#define RAFTFS_CLIENT_CLI_SETUP_NEWHOST_H

#include "client/cli/cli.h"
#include "common/config/config_share.h"
#include "common/os/keys.h"

#define NEWHOST_OPTIONS                                                        \
	{"name", required_argument, NULL, 'n'},                                \
		{"address", required_argument, NULL, 'a'},                     \
		{"port", required_argument, NULL, 'p'},                        \
		{"data-dir", required_argument, NULL, 'D'},                    \
		{"help", no_argument, NULL, 'h'}

/* Options that choose which file data the node keeps, and on which disk. */
#define NEWHOST_DATA_OPTIONS                                                   \
	{"keep-all", no_argument, NULL, 'K'},                                  \
		{"chunk-dir", required_argument, NULL, 'B'}

struct newhost {
	const char *command; /* such as "init" */
	/* Set from the options; empty or 0 where none was given. */
	struct config_node node;
	const char *data_dir;
	const char *chunk_dir;
	bool has_two_roles;
	bool has_role; /* an option or the cluster has set node.role */
	bool founds;   /* the node is the first of a new cluster */
	/* The command gives the host a new identity. So it is no error if the
	 * present key is lost, or if the options differ from the configuration.
	 */
	bool gives_up_key;
	/* The host's present node is being replaced by a node of another
	 * cluster, on the same disks. */
	bool is_replaced;
	/* The file data (chunks) that an earlier node has left in chunk_dir may
	 * stay. It stays only if the cluster that this host joins confirms that
	 * the data belongs to that cluster. */
	bool may_keep_chunks;
	/* Set by --force: the chunks that any node has left in chunk_dir may be
	 * set aside. */
	bool clears_chunk_dir;

	/* The host's configuration, set by newhost_open(). If is_configured is
	 * false, it has only the path, the locations of files, and the user. */
	struct config config;
	bool is_configured;
	/* The description of the node that the host has been so far: from
	 * raftfs.conf, with the later changes from members.conf. */
	struct config_node former;
	/* True if config.data_dir is not the data_dir of the host's former
	 * node. */
	bool has_changed_data_dir;
	struct node_key key;
	bool is_key_saved;
	bool is_key_new;
	/* Set by newhost_next_key(): the file that holds the new `key` until it
	 * is installed, and the public key that it replaces. Otherwise
	 * next_key_file is "". */
	char next_key_file[CONFIG_PATH_MAX + 16];
	uint8_t previous_key[KEY_PUBLIC_BYTES];
	int lock_fd;
	/* This run has created the configuration's directory. */
	bool is_dir_new;
};

/* Returns NULL if memory is lacking. */
struct newhost *newhost_new(const char *command);
void newhost_free(struct newhost *host);

/* Handles one option of NEWHOST_OPTIONS or NEWHOST_DATA_OPTIONS, or 'W' for
 * --witness. Returns false if its value is invalid. */
bool newhost_option(struct newhost *host, int letter, const char *value);

/* Reads the host's configuration, if any, and loads or generates its key.
 * Writes nothing. Refuses a faulty configuration, and one that contradicts the
 * options. */
RFS_MUST_USE int newhost_open(struct newhost *host, const struct cli *cli);

/* Switches the host to the data directories that the options name. The earlier
 * disks may be dead, so they are not touched. */
void newhost_change_dirs(struct newhost *host);

/* Has a node run in this directory? */
bool newhost_has_data(const char *data_dir);

/* Returns true if no node has run in data_dir. Also returns true if a node has
 * run there, but was never contacted by a leader. */
bool newhost_is_empty(const struct newhost *host);

/* Returns true if the configured node runs and has found that its log is
 * gone. */
bool newhost_has_lost_log(const struct newhost *host);

/* Completes host->node for a new node. `address` is the default address, or "".
 * Refuses ports that others use. Also refuses the data of an earlier node,
 * unless the new node replaces that node. In that case, values that the options
 * leave out are copied from the earlier node. Its address is copied only if the
 * host still has that address. */
RFS_MUST_USE int newhost_describe(struct newhost *host, const char *address);

RFS_MUST_USE int newhost_save_key(struct newhost *host);
/* Undoes newhost_save_key(), if this run has made the key. */
void newhost_drop_key(struct newhost *host);

/* Switches to a new key, which newhost_save_key() stores under the name of
 * key_file plus `ending`. If an interrupted command has left a key there, that
 * key is used. */
RFS_MUST_USE int newhost_next_key(struct newhost *host, const char *ending);
bool newhost_has_next_key(const struct newhost *host, const char *ending);
/* Goes back to the host's present key: undoes newhost_next_key(), and loads the
 * key from key_file again. */
RFS_MUST_USE int newhost_present_key(struct newhost *host);
/* Moves the key from newhost_next_key(), if any, to key_file. The file keeps
 * its owner and mode. */
RFS_MUST_USE int newhost_install_key(struct newhost *host);

/* Write the key from newhost_next_key() into the node's own section of
 * raftfs.conf, and change nothing else. The first function writes a draft of
 * the file, so that the second needs no free space. */
RFS_MUST_USE int newhost_draft_key_line(const struct newhost *host);
RFS_MUST_USE int newhost_write_key_line(const struct newhost *host);

/* Writes raftfs.conf from this host's file locations and `text`, and loads it.
 * A node keeps the settings of the node that it replaces
 * (config_share_merge()). An existing raftfs.conf is kept with the ending
 * ".old". On a client, the existing file is not replaced if it names the same
 * client, key, directory and nodes as the new one. */
RFS_MUST_USE int newhost_write(struct newhost *host, const char *text,
			       bool is_node);

/* Checks that newhost_write() would accept `text` for a node. Changes
 * nothing. */
RFS_MUST_USE int newhost_check_text(struct newhost *host, const char *text);

/* Prints "raftfs: COMMAND: text" on stderr. Returns CLI_FAILED. */
int newhost_fail(const struct newhost *host, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

#endif
