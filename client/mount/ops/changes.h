/* Takes each change of the file system from its FUSE request to its reply
 * (MOUNT.md).
 *
 * A FUSE operation describes its change once, as a struct command, and calls
 * changes_serve(). All further steps read that command: updating the kernel's
 * cache, making the change locally under a delegation, or sending it to the
 * node.
 */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_CHANGES_H
#define RAFTFS_CLIENT_MOUNT_OPS_CHANGES_H

#include <string.h>

#include "client/lib/change.h"
#include "client/mount/mount.h"

/* Says whether the mount may make a kind of change locally, while it has the
 * exclusive right (delegation) to the directory. */
enum change_route {
	CHANGE_NAMES, /* made under the delegation if possible */
	/* a change of plain or extended attributes; made under the delegation
	 * if possible */
	CHANGE_ATTRIBUTES,
	CHANGE_WRITE, /* made under the delegation if it is small */
	/* The mount never makes this change locally, but always sends it to the
	 * node. It also removes the inode from its local copy of the delegated
	 * directories. */
	CHANGE_NODE_ONLY,
	/* The node makes a file without a name. Its directory does not change,
	 * and stays delegated. */
	CHANGE_UNNAMED,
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

/* The steps that differ between the kinds of change, such as mkdir or write.
 * None of them replies to the FUSE request. */
struct change_kind {
	const char *name; /* for the log */
	enum change_route route;
	enum change_reply reply;
	/* Optional. Runs first; an error ends the change. */
	enum rfs_err (*prepare)(struct change *change);
	/* Sends the change to the node, if the mount has not made it locally
	 * under a delegation. The handle `fs` records the call's progress and
	 * its answer. */
	enum rfs_err (*at_node)(struct change *change, struct raftfs *fs);
	/* Optional. Runs after every outcome, and returns the result that the
	 * program gets. */
	enum rfs_err (*finish)(struct change *change, enum rfs_err err);
};

struct change {
	/* The handler of the FUSE request fills in this group of fields. */
	const struct change_kind *kind;
	struct command command; /* make its names with bytes_of_text() */
	struct fuse_file_info *fi;
	struct fuse_file_info *from_fi; /* the open source file of a copy */
	void *ctx;			/* for the functions of `kind` */

	/* Set by changes_serve() before the first step. */
	fuse_req_t req;
	struct mount *mount;
	struct raftfs *fs; /* makes calls on behalf of the caller */
	struct raftfs_who who;
	/* The open file (open file description) through which the change is
	 * made. */
	struct mountstate_open *open;
	/* If the change is made through an open file: the calling process, or 0
	 * if it is unknown. */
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
	/* Where the change's progress is recorded, so that the mount's next
	 * process can continue after a crash. May be NULL. */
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
	/* The change is the last part of a write with direct_io, so the reply
	 * waits until the kernel has dropped outdated pages. */
	bool ends_direct_write;
};

/* Make the change and reply to the request. Blocks while the node works. */
void changes_serve(fuse_req_t req, struct change *change);

/* Two helpers for a change_kind.finish function. The first tries the command
 * once more. The second makes a further change, which must not create an inode.
 * Neither replies. */
RFS_MUST_USE enum rfs_err changes_repeat(struct change *change);
RFS_MUST_USE enum rfs_err changes_run_within(const struct change *outer,
					     struct change *change);

/* Sets change->fence to the session of the file locks that the change relies
 * on. Returns IO or STALE if one of those locks is lost. */
RFS_MUST_USE enum rfs_err changes_find_fence(struct change *change);

/* If written data was lost, so that calls through the change's open file must
 * fail, returns the error for that (F11). Otherwise returns `err`. */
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
