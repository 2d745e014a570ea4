/* The records that one transaction of the state has changed, as bytes:
 *
 *	key length u16, value length u32 (all ones: deleted), key, value
 *
 * No I/O. One thread at a time.
 */
#ifndef RAFTFS_STORAGED_DISK_CHANGESET_H
#define RAFTFS_STORAGED_DISK_CHANGESET_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/core/record/kv.h"

/* All zero is an empty set. */
struct changeset {
	uint8_t *records;
	size_t bytes;
	size_t room_bytes;
	/* By how much these changes enlarge a full copy of the state (a base).
	 */
	int64_t grown_bytes;
	/* Bytes of stored records that these changes make obsolete. */
	uint64_t dead_bytes;
	bool is_incomplete; /* memory ran out */
};

void changeset_put(struct changeset *set, struct bytes key, struct bytes value);
void changeset_delete(struct changeset *set, struct bytes key);

/* Reports the old record that a put or a delete replaces, so that grown_bytes
 * and dead_bytes take its size into account. */
void changeset_outdate(struct changeset *set, struct bytes key,
		       struct bytes value);

/* Empties the set, and frees its memory. */
void changeset_clear(struct changeset *set);

/* Applies the changes in `records` to a write transaction. Returns CORRUPT if
 * they are malformed. */
RFS_MUST_USE enum rfs_err changeset_apply(struct bytes records, struct kv *kv);

#endif
