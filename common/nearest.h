/* Finds the known word that a mistyped one is nearest to. */
#ifndef RAFTFS_COMMON_NEAREST_H
#define RAFTFS_COMMON_NEAREST_H

#include <stddef.h>

struct nearest {
	const char *typed;
	/* The nearest word offered so far, the first one in a tie; NULL if all
	 * were too far. */
	const char *word;
	size_t edits;
};

/* Begin a search with nearest_to(), and then pass each known word to
 * nearest_offer(). A word is too far if it needs more than edits_max edits. All
 * words are borrowed. */
struct nearest nearest_to(const char *typed, size_t edits_max);
void nearest_offer(struct nearest *nearest, const char *known);

#endif
