/* The history of a node's key: a list of renewals, each signed by the key that
 * it replaced.
 *
 * A peer that was off during the renewals knows only an earlier key. So the
 * node sends the history in its hello, the first message on a connection. The
 * peer can then follow the signatures from the earlier key to the present one
 * (CONSENSUS.md R-16). The history holds no secret, and is kept in a file
 * beside key_file.
 */
#ifndef RAFTFS_PROTO_KEY_HISTORY_H
#define RAFTFS_PROTO_KEY_HISTORY_H

#include <stdbool.h>

#include "common/bytes.h"
#include "common/os/keys.h"

#define KEY_HISTORY_ENDING "history"
/* limited so that the history fits into a hello message of 4 KiB */
#define KEY_HISTORY_MAX 16u

/* One renewal of a key. The history file and the hello message hold these
 * records end to end, the oldest first. */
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

/* Returns the history in its serialized form. The result points into *history.
 */
struct bytes key_history_image(const struct key_history *history);

/* Returns true if the keys are equal, or if signed renewals lead from `known`
 * to `present`. `image` is a serialized history, and need not be trusted. */
bool key_history_leads(struct bytes image,
		       const uint8_t known[KEY_PUBLIC_BYTES],
		       const uint8_t present[KEY_PUBLIC_BYTES]);

#endif
