/* The renewals of a node's key, each signed by the key that it replaced.
 *
 * A node that was off during the renewals knows only an earlier key. The
 * history in a hello lets that node follow the renewals from there to the
 * present key (CONSENSUS.md R-16). The history holds no secret, and lies beside
 * key_file.
 */
#ifndef RAFTFS_PROTO_KEY_HISTORY_H
#define RAFTFS_PROTO_KEY_HISTORY_H

#include <stdbool.h>

#include "common/bytes.h"
#include "common/os/keys.h"

#define KEY_HISTORY_ENDING "history"
#define KEY_HISTORY_MAX	   16u /* a hello has at most 4 KiB */

/* The file and the hello have these records end to end, the oldest first. */
struct key_renewal {
	uint8_t from[KEY_PUBLIC_BYTES];
	uint8_t to[KEY_PUBLIC_BYTES];
	uint8_t signature[KEY_SIGNATURE_BYTES];
};

struct key_history {
	size_t count;
	struct key_renewal renewals[KEY_HISTORY_MAX];
};

/* A file that cannot be read gives an empty history. */
void key_history_load(const char *key_file, struct key_history *history);

/* Saves the history durably. Returns 0, or -1 with errno. */
RFS_MUST_USE int key_history_save(const char *key_file,
				  const struct key_history *history);

/* Adds a renewal, unless it is a repetition. A full history drops its oldest
 * renewal. */
void key_history_add(struct key_history *history, const struct node_key *from,
		     const uint8_t to[KEY_PUBLIC_BYTES]);

/* The image borrows from the history. */
struct bytes key_history_image(const struct key_history *history);

/* Returns true if the keys are equal, or if signed renewals lead from `known`
 * to `present`. The image may come from anybody. */
bool key_history_leads(struct bytes image,
		       const uint8_t known[KEY_PUBLIC_BYTES],
		       const uint8_t present[KEY_PUBLIC_BYTES]);

#endif
