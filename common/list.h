/* Doubly linked lists: the DL_ macros of utlist, and three that it lacks.
 *
 * An item has the members `prev` and `next`. A list is a pointer to its first
 * item, and NULL is the empty list. `next` of the last item is NULL, but `prev`
 * of the first item is the last one. An item that is in two lists needs a
 * second pair of members; pass their names to the macros that end in 2. No
 * macro allocates, and all of them evaluate their arguments more than once.
 *
 * utlist's LL_ macros are for a stack whose items must be small. LL_APPEND and
 * LL_DELETE walk the list.
 */
#ifndef RAFTFS_COMMON_LIST_H
#define RAFTFS_COMMON_LIST_H

#include <stddef.h>
#include <utlist.h>

/* Returns the last item, or NULL if the list is empty. */
#define DL_LAST(list) ((list) != NULL ? (list)->prev : NULL)

/* Removes the first item and returns it, or NULL if the list is empty. */
#define DL_SHIFT(list) DL_SHIFT2(list, prev, next)
#define DL_SHIFT2(list, prev, next)                                            \
	__extension__({                                                        \
		__typeof__(list) shifted_ = (list);                            \
		if (shifted_ != NULL && ((list) = shifted_->next) != NULL)     \
			(list)->prev = shifted_->prev;                         \
		shifted_;                                                      \
	})

#endif
