/* The linked list: the DL_ macros of utlist, and three that it lacks.
 *
 * An item has the members `prev` and `next`. A list is a pointer to its first
 * item, and NULL is the empty list. `next` of the last item is NULL, but `prev`
 * of the first item is the last one. An item of two lists names its second pair
 * of members to the macros that end in 2. No macro allocates, and all of them
 * evaluate their arguments more than once.
 *
 * utlist's LL_ macros are for a stack whose items must be small. LL_APPEND and
 * LL_DELETE walk the list.
 */
#ifndef RAFTFS_COMMON_LIST_H
#define RAFTFS_COMMON_LIST_H

#include <stdbool.h>
#include <stddef.h>
#include <utlist.h>

/* NULL: the list is empty. */
#define DL_LAST(list) ((list) != NULL ? (list)->prev : NULL)

/* Remove the first item and return it. NULL: the list is empty. */
#define DL_SHIFT(list) DL_SHIFT2(list, prev, next)
#define DL_SHIFT2(list, prev, next)                                            \
	__extension__({                                                        \
		__typeof__(list) shifted_ = (list);                            \
		if (shifted_ != NULL && ((list) = shifted_->next) != NULL)     \
			(list)->prev = shifted_->prev;                         \
		shifted_;                                                      \
	})

/* The circular list that some modules still use. Not for new code. */
struct list_node {
	struct list_node *next;
	struct list_node *previous;
};

/* The head; its node is not an element. */
struct list {
	struct list_node head;
};

static inline void list_init(struct list *list)
{
	list->head.next = list->head.previous = &list->head;
}

static inline bool list_is_empty(const struct list *list)
{
	return list->head.next == &list->head;
}

static inline void list_append(struct list *list, struct list_node *node)
{
	node->previous = list->head.previous;
	node->next = &list->head;
	node->previous->next = node;
	list->head.previous = node;
}

/* The node may be appended again afterwards. Removing twice is a bug. */
static inline void list_remove(struct list_node *node)
{
	node->previous->next = node->next;
	node->next->previous = node->previous;
	node->next = node->previous = NULL;
}

#define list_entry(ptr, type, member)                                          \
	((type *)(void *)((char *)(ptr) - offsetof(type, member)))

#define list_for_each(at, list)                                                \
	for ((at) = (list)->head.next; (at) != &(list)->head; (at) = (at)->next)

/* `at` may be removed, and freed, inside the loop. */
#define list_for_each_safe(at, following, list)                                \
	for ((at) = (list)->head.next;                                         \
	     (following) = (at)->next, (at) != &(list)->head;                  \
	     (at) = (following))

#endif
