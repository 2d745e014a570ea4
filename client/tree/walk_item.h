/* The unit of work of a walk (walk.h). */
#ifndef RAFTFS_CLIENT_TREE_WALK_ITEM_H
#define RAFTFS_CLIENT_TREE_WALK_ITEM_H

#include <stdatomic.h>

#include "client/tree/place.h"
#include "common/os/pool.h"

/* One name that the walk visits, in the source tree, the target tree, or both.
 * The walk closes its handles when it has finished with the name. */
struct walk_item {
	struct pool_task task;
	struct handle from; /* not open if the source lacks the name */
	struct handle to;   /* not open if the target lacks the name */
	/* The directory that contains `to`. A starting path such as "/" has no
	 * such directory, and no name. */
	const struct handle *dir;
	const char *name;
	const char *from_path, *to_path; /* valid during a callback */
	bool is_new;			 /* `to` is a directory just made */
	bool source_failed;		 /* the error is about from_path */
	/* The listing showed that `from`, if there is one, has no extended
	 * attributes. */
	bool lacks_xattrs;
	/* levels below the path given to walk_add(); 0 for that path */
	size_t depth;
	struct walk_item *parent;
	/* Data of the callbacks in struct walk_verb. It is freed with the item.
	 */
	void *own;

	/* The remaining fields are private to the walk. */
	struct walk_item *top;
	struct handle own_dir;
	struct listing from_names, to_names;
	size_t from_next, to_next;
	struct listing_entry *to_entry; /* in parent->to_names; may be NULL */
	_Atomic size_t unfinished; /* counts the item itself and its children */
	bool has_descended;
	char text[];
};

#endif
