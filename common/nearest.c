/* Counts edits: a letter is added, left out, wrong, or swapped with the next.
 */
#include "common/nearest.h"

#include <stdint.h>
#include <string.h>
#include <sys/param.h>

#define WORD_BYTES 64 /* a longer word is far from all */

static size_t count_edits(const char *a, const char *b)
{
	const size_t a_bytes = strlen(a), b_bytes = strlen(b);
	/* Between the first i letters of a and the first j of b. */
	int edits[WORD_BYTES][WORD_BYTES];

	if (a_bytes >= WORD_BYTES || b_bytes >= WORD_BYTES)
		return SIZE_MAX;
	for (int i = 0; i < WORD_BYTES; i++)
		edits[i][0] = edits[0][i] = i;
	for (size_t i = 0; i < a_bytes; i++) {
		for (size_t j = 0; j < b_bytes; j++) {
			int least = MIN(edits[i][j + 1], edits[i + 1][j]) + 1;

			least = MIN(least, edits[i][j] + (a[i] != b[j]));
			if (i > 0 && j > 0 && a[i] == b[j - 1] &&
			    a[i - 1] == b[j])
				least = MIN(least, edits[i - 1][j - 1] + 1);
			edits[i + 1][j + 1] = least;
		}
	}
	return (size_t)edits[a_bytes][b_bytes];
}

struct nearest nearest_to(const char *typed, size_t edits_max)
{
	return (struct nearest){.typed = typed, .edits = edits_max + 1};
}

void nearest_offer(struct nearest *nearest, const char *known)
{
	const size_t edits = count_edits(nearest->typed, known);

	if (edits < nearest->edits) {
		nearest->edits = edits;
		nearest->word = known;
	}
}
