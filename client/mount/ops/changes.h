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

/* A directory delegation treats a change in one of these ways. */
enum change_route {
	CHANGE_NAMES,	   /* makes it if it can */
	CHANGE_ATTRIBUTES, /* likewise; also extended ones */
	CHANGE_WRITE,	   /* makes it if it is small */
	CHANGE_NODE_ONLY,  /* gives the inode up */
};

/* The reply after a success. */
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
	/* Makes the change if no delegation has made it. fs records its
	 * progress and its answer. */
	enum rfs_err (*at_node)(struct change *change, struct raftfs *fs);
	/* Optional. Gets every outcome, and returns the program's. */
	enum rfs_err (*finish)(struct change *change, enum rfs_err err);
};

struct change {
	/* Set by the operation. */
	const struct change_kind *kind;
	struct command command; /* its names come from changes_text() */
	struct fuse_file_info *fi;
	struct fuse_file_info *from_fi; /* the source of a copy */
	void *ctx;			/* for the kind's steps */

	/* Set by changes_serve() before the first step. */
	fuse_req_t req;
	struct mount *mount;
	struct raftfs *fs; /* asks for the caller */
	struct raftfs_who who;
	struct mountstate_open *open; /* the description that it goes through */
	pid_t process;	/* of a change through a description; 0: not known */
	uint64_t fence; /* the session of the locks that it relies on; or 0 */
	uint64_t unnamed_ino;	  /* an open file whose name it takes; or 0 */
	uint64_t removed_dir;	  /* a directory whose name it takes; or 0 */
	struct saved_call *saved; /* its progress, for a crash; may be NULL */

	/* Results of the steps. */
	struct answer answer;	 /* to the last call of at_node; else empty */
	bool is_at_node;	 /* at_node has run */
	bool has_found;		 /* the entry was looked up, and not made now */
	struct raftfs_attr attr; /* of the inode that was changed or named */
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

/* Sets change->fence. IO, STALE: a lock that the change relies on is lost. */
RFS_MUST_USE enum rfs_err changes_find_fence(struct change *change);

/* Returns the error of a stopped description (F11), or else err. */
RFS_MUST_USE enum rfs_err changes_unless_stopped(const struct change *change,
						 enum rfs_err err);

/* A string as a field of a command, and back. The string is borrowed. */
static inline struct bytes changes_text(const char *text)
{
	return (struct bytes){(const uint8_t *)text, strlen(text)};
}

static inline const char *changes_string(struct bytes text)
{
	return (const char *)text.data;
}

/* A command that makes an inode for the request's caller, with the caller's
 * umask applied. name: NULL for COMMAND_MAKE_UNNAMED. */
struct command changes_make_command(fuse_req_t req, enum command_op op,
				    uint64_t parent, const char *name,
				    uint32_t mode);
/* The at_node step of such a command. */
RFS_MUST_USE enum rfs_err changes_make_at_node(struct change *change,
					       struct raftfs *fs);

/* A COMMAND_SETATTR, and back. */
struct command changes_set_command(uint64_t ino, const struct change_set *set);
struct change_set changes_set_of(const struct change *change);

#endif
