/* The path of a change, from its FUSE request to its reply (MOUNT.md).
 *
 * An operation describes its change once, as a command, and calls
 * changes_serve(). The lease, the delegation and the request to the node all
 * read that command.
 */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_CHANGES_H
#define RAFTFS_CLIENT_MOUNT_OPS_CHANGES_H

#include <string.h>

#include "client/lib/change.h"
#include "client/mount/mount.h"

/* How a directory delegation treats a kind of change. */
enum change_route {
	CHANGE_NAMES,	   /* made under the delegation if possible */
	CHANGE_ATTRIBUTES, /* the same, for plain or extended attributes */
	CHANGE_WRITE,	   /* made under the delegation if it is small */
	/* The node makes it, and the mount's copy gives the inode up. */
	CHANGE_NODE_ONLY,
};

/* The reply after a success. The comments name the fields of struct change that
 * it uses. */
enum change_reply {
	CHANGE_REPLY_EMPTY,
	CHANGE_REPLY_ENTRY,  /* attr */
	CHANGE_REPLY_CREATE, /* attr and fi */
	CHANGE_REPLY_OPEN,   /* fi */
	CHANGE_REPLY_ATTR,   /* attr and attr_timeout_s */
	CHANGE_REPLY_BYTES,  /* bytes */
};

struct change;

/* The steps in which operations differ. None of them replies. */
struct change_kind {
	const char *name; /* for the log */
	enum change_route route;
	enum change_reply reply;
	/* Optional. Runs first; an error ends the change. */
	enum rfs_err (*prepare)(struct change *change);
	/* Has the node make the change, if it was not made under a delegation.
	 * `fs` records the call's progress and its answer. */
	enum rfs_err (*at_node)(struct change *change, struct raftfs *fs);
	/* Optional. Runs after every outcome, and returns the result that the
	 * program gets. */
	enum rfs_err (*finish)(struct change *change, enum rfs_err err);
};

struct change {
	/* Set by the operation. */
	const struct change_kind *kind;
	struct command command; /* make its names with bytes_of_text() */
	struct fuse_file_info *fi;
	struct fuse_file_info *from_fi; /* the source of a copy */
	void *ctx;			/* for the functions of `kind` */

	/* Set by changes_serve() before the first step. */
	fuse_req_t req;
	struct mount *mount;
	struct raftfs *fs; /* makes calls on behalf of the caller */
	struct raftfs_who who;
	/* The open description through which the change is made. */
	struct mountstate_open *open;
	/* For a change through a description: the calling process; 0 if
	 * unknown. */
	pid_t process;
	/* The session of the locks that the change relies on; 0 if it relies on
	 * none. */
	uint64_t fence;
	/* An open file whose name the change removes or replaces; 0 if there is
	 * none. */
	uint64_t unnamed_ino;
	/* A directory that the change removes or replaces; 0 if there is
	 * none. */
	uint64_t removed_dir;
	/* The change's progress, saved for a crash. May be NULL. */
	struct saved_call *saved;

	/* Results of the steps. */
	/* The answer to the last call that at_node() made; empty if it made
	 * none. */
	struct answer answer;
	bool is_at_node; /* at_node has run */
	/* The name existed already, so it was looked up and not created. */
	bool has_found;
	/* The attributes of the inode that was changed or got the name. */
	struct raftfs_attr attr;
	double attr_timeout_s;
	uint64_t bytes;
	bool ends_direct_write; /* see reply_direct_write() */
};

/* Make the change and reply to the request. Blocks while the node works. */
void changes_serve(fuse_req_t req, struct change *change);

/* For a finish step: try the command once more, or make a further change that
 * makes no inode. Neither replies. */
RFS_MUST_USE enum rfs_err changes_repeat(struct change *change);
RFS_MUST_USE enum rfs_err changes_run_within(const struct change *outer,
					     struct change *change);

/* Sets change->fence. Returns IO or STALE if a lock that the change relies on
 * is lost. */
RFS_MUST_USE enum rfs_err changes_find_fence(struct change *change);

/* Returns the error of the change's description if a loss of data has stopped
 * it (F11); otherwise returns `err`. */
RFS_MUST_USE enum rfs_err changes_unless_stopped(const struct change *change,
						 enum rfs_err err);

/* Returns the C string that bytes_of_text() has put into a command. */
static inline const char *changes_string(struct bytes text)
{
	return (const char *)text.data;
}

/* Returns a command that creates an inode for the request's caller, with the
 * caller's umask applied. `name` is NULL for COMMAND_MAKE_UNNAMED. */
struct command changes_make_command(fuse_req_t req, enum command_op op,
				    uint64_t parent, const char *name,
				    uint32_t mode);
/* The change_kind.at_node function for a command from
 * changes_make_command(). */
RFS_MUST_USE enum rfs_err changes_make_at_node(struct change *change,
					       struct raftfs *fs);

/* These two convert a struct change_set to a COMMAND_SETATTR, and back. */
struct command changes_set_command(uint64_t ino, const struct change_set *set);
struct change_set changes_set_of(const struct change *change);

#endif
