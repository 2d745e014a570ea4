/* Walks a source tree and a target tree side by side, with several threads.
 * A walk of one tree has only a target. With one thread, which is the caller's,
 * the walk goes depth first in the order of the listings. Only memory limits
 * the depth.
 *
 * Each name is opened in its open directory, and no symbolic link is followed.
 * So the walk stays inside both trees, whatever others do to them meanwhile. A
 * target that is the source, or lies in it, is refused (STORAGE.md, C1 and C2).
 *
 *	visit(item) -> walk_descend() -> all items below it -> leave(item)
 */
#ifndef RAFTFS_CLIENT_TREE_WALK_H
#define RAFTFS_CLIENT_TREE_WALK_H

#include <stdatomic.h>

#include "client/tree/place.h"
#include "common/os/pool.h"

/* One name. Its handles are closed when it is done. */
struct walk_item {
	struct pool_task task;
	struct handle from; /* not open if the source lacks the name */
	struct handle to;   /* not open if the target lacks the name */
	/* The target's directory. An operand such as "/" has none, and no name.
	 */
	const struct handle *dir;
	const char *name;
	const char *from_path, *to_path; /* valid during a callback */
	bool is_new;			 /* `to` is a directory just made */
	bool source_failed;		 /* the error is about from_path */
	/* As in listing.h. It describes `from`, if there is one. */
	bool lacks_xattrs;
	size_t depth; /* 0 for an operand */
	struct walk_item *parent;
	void *own; /* the verb may set it; it is freed with the item */

	/* The remaining fields are private to the walk. */
	struct walk_item *top;
	struct handle own_dir;
	struct listing from_names, to_names;
	size_t from_next, to_next;
	_Atomic size_t unfinished; /* counts the item itself and its children */
	bool has_descended;
	char text[];
};

struct walk;

struct walk_verb {
	unsigned int threads;
	bool visits_extra; /* also visit names that only the target has */
	/* If not 0, directories are listed in batches of about this many names.
	 * Only for a walk with one thread, of one tree of the cluster. */
	size_t batch_names;
	enum rfs_err (*visit)(struct walk *walk, struct walk_item *item);
	/* The rest may be NULL. choose() gives the sorted names of a source
	 * directory in place of its listing. It may mix the present with the
	 * past, so the two trees may then share directories. */
	enum rfs_err (*choose)(struct walk *walk, const struct walk_item *dir,
			       struct listing *names);
	/* In a walk of one tree, listed() may sort the names, and take some
	 * out.
	 */
	void (*listed)(struct walk *walk, const struct walk_item *dir,
		       struct listing *names);
	enum rfs_err (*leave)(struct walk *walk, struct walk_item *item);
	/* Returns false if this error should not be reported. */
	bool (*is_failure)(struct walk *walk, const struct walk_item *item,
			   enum rfs_err err);
};

/* A walk reports failures and progress here. The callbacks get this struct. */
struct walk_report {
	void (*fail)(void *report, const char *path, enum rfs_err err);
	void (*tick)(void *report); /* during walk_wait(); may be NULL */
	bool is_in_order;      /* use one thread, whatever the verb allows */
	_Atomic bool gives_up; /* fail() may set it to stop the walk */
	_Atomic uint64_t found_files, found_bytes;
};

struct walk {
	const struct walk_verb *verb;
	struct walk_report *report;
	void *ctx;
	_Atomic bool is_stopped; /* set it to skip all that is left */
	/* If NULL, walk_wait() runs the tasks in `waiting` itself. */
	struct pool *pool;
	struct pool_task *waiting;
	size_t operands;
};

/* Reports an error and returns false if no threads could be started. */
RFS_MUST_USE bool walk_begin(struct walk *walk, const struct walk_verb *verb,
			     struct walk_report *report, void *ctx);

/* Start at an operand. Takes and closes `from`, which may be not open, and the
 * handles of `to`. Only from the thread that began the walk. */
void walk_add(struct walk *walk, struct handle *from, const char *from_path,
	      struct place *to, const char *to_path);

/* Walks the single tree at `top` from begin to end, and closes `top`. */
void walk_tree(const struct walk_verb *verb, struct walk_report *report,
	       void *ctx, struct handle top, const char *path);

/* For visit(), when item->to is a directory: visit the names in it and in
 * item->from, if that is a directory. leave() follows unless this fails. */
RFS_MUST_USE enum rfs_err walk_descend(struct walk *walk,
				       struct walk_item *item);

/* A node remembers a limited number of the inodes that a user other than root
 * has reached (raftfs.h, "by inode"). Call this after STALE, to look item->to
 * up again. */
RFS_MUST_USE enum rfs_err walk_reach_again(const struct walk_item *item);

/* Removes the target's name; a leave() for removing trees. */
enum rfs_err walk_remove(struct walk *walk, struct walk_item *item);

/* Let the owner of a read-only directory change its names. */
RFS_MUST_USE enum rfs_err walk_make_writable(struct handle *dir);

/* Wait for all that was added; walk_end() also ends the threads. */
void walk_wait(struct walk *walk);
void walk_end(struct walk *walk);

#endif
