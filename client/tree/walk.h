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

#include "client/tree/walk_item.h"

struct walk;

struct walk_verb {
	/* If above 1, a far cluster gets more (walk_report.is_far). */
	unsigned int threads;
	bool visits_extra; /* also visit names that only the target has */
	/* If not 0, directories are listed in batches of about this many names.
	 * That is allowed only if the walk has one thread, no source tree, and
	 * a target tree in the cluster. */
	size_t batch_names;
	/* Read directories before the walk reaches them (walk_ahead.h). That is
	 * allowed only where batch_names would be, and not together with it. */
	bool reads_ahead;
	enum rfs_err (*visit)(struct walk *walk, struct walk_item *item);
	/* The remaining callbacks may be NULL. choose() supplies the sorted
	 * names of a source directory, in place of its listing. It may supply
	 * inodes from both the present tree and an earlier one, such as a
	 * snapshot. The source may then contain directories that are also in
	 * the target. */
	enum rfs_err (*choose)(struct walk *walk, const struct walk_item *dir,
			       struct listing *names);
	/* In a walk of one tree, this gets the listing of each directory before
	 * its names are visited. It may reorder the names, and remove some
	 * with listing_free_entry(). */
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
	/* Called periodically during walk_wait(), to show progress. May be
	 * NULL. */
	void (*tick)(void *report);
	/* use one thread, whatever walk_verb.threads says */
	bool is_in_order;
	/* Each request takes a round trip over a network, so that more threads
	 * are needed to keep the link busy. */
	bool is_far;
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
	size_t ahead_names; /* that were read ahead, and are not yet used */
};

/* Reports an error and returns false if no threads could be started. */
RFS_MUST_USE bool walk_begin(struct walk *walk, const struct walk_verb *verb,
			     struct walk_report *report, void *ctx);

/* Adds a pair of paths at which the walk starts. The walk takes over and closes
 * `from`, which need not be open, and the handles of `to`. Call it only from
 * the thread that began the walk. */
void walk_add(struct walk *walk, struct handle *from, const char *from_path,
	      struct place *to, const char *to_path);

/* Walks the single tree at `top` from begin to end, and closes `top`. */
void walk_tree(const struct walk_verb *verb, struct walk_report *report,
	       void *ctx, struct handle top, const char *path);

/* Call it from visit() when item->to is a directory. The walk then visits the
 * names in item->to, and in item->from if that is a directory too. Afterwards
 * it calls leave(), unless this function fails. */
RFS_MUST_USE enum rfs_err walk_descend(struct walk *walk,
				       struct walk_item *item);

/* Looks item->to up by name again; call it after STALE. A user other than root
 * may use an inode number only after looking its name up. Only a limited number
 * of lookups is remembered, so an old one must be repeated (raftfs.h, "by
 * inode"). */
RFS_MUST_USE enum rfs_err walk_reach_again(const struct walk_item *item);

/* Removes item->to from its directory. Use it as walk_verb.leave to remove a
 * tree. */
enum rfs_err walk_remove(struct walk *walk, struct walk_item *item);

/* Gives the owner write permission on a read-only directory, so that names in
 * it can be changed. */
RFS_MUST_USE enum rfs_err walk_make_writable(struct handle *dir);

/* Wait for all that was added; walk_end() also ends the threads. */
void walk_wait(struct walk *walk);
void walk_end(struct walk *walk);

#endif
