/* Checksums that LMDB lacks: one on each record of the state, and one over all
 * of them.
 *
 * A record's CRC32C covers its key and value and is stored behind the value. It
 * reveals a damaged record. It does not reveal a record that is missing,
 * duplicated, or outdated by a lost write. The totals reveal those: how many
 * records there are, and a sum over all of their checksums that does not depend
 * on their order. They change with each record and are stored in the same
 * transaction, under the last key there can be.
 *
 * Pure functions; any thread.
 */
#ifndef RAFTFS_STORAGED_DISK_TOTALS_H
#define RAFTFS_STORAGED_DISK_TOTALS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

#define TOTALS_CRC_BYTES   4u /* stored after each value */
#define TOTALS_IMAGE_BYTES 20u

/* The one-byte key under which struct totals is saved. It sorts after all keys
 * that the state machine uses (KV_HOST_PREFIX). */
#define TOTALS_KEY 0xff
bool totals_is_key(struct bytes key);

struct totals {
	uint64_t records;
	uint64_t sum;
};

static inline bool totals_equal(struct totals a, struct totals b)
{
	return a.records == b.records && a.sum == b.sum;
}

/* The checksum of a record. */
uint32_t totals_crc(struct bytes key, struct bytes value);

/* Splits a stored record into value and checksum, and verifies the checksum.
 * Returns false if the record is damaged. */
bool totals_check(struct bytes key, struct bytes stored, struct bytes *value,
		  uint32_t *crc);

/* Add a record with this checksum to the totals, or remove it. */
void totals_add(struct totals *totals, uint32_t crc);
void totals_remove(struct totals *totals, uint32_t crc);

/* Encode and decode the value under TOTALS_KEY. totals_decode() returns false
 * for a value of another version. */
void totals_encode(const struct totals *totals,
		   uint8_t image[TOTALS_IMAGE_BYTES]);
bool totals_decode(struct bytes value, struct totals *totals);

#endif
