/* Objects that failed a read. This module decides whether such an object is
 * damaged, and keeps its readers from asking for it all the time.
 *
 *	a read fails -> suspected --it fails lastingly--> damaged
 *	                    '------- a read works ---------'-> forgotten
 *
 * The failed read is repeated with growing pauses. A failure counts only if
 * another object can be read right after it (STORAGE.md E4c). A missing, short
 * or wrong object is damaged after 3 s, and an archived or forbidden one after
 * 10 s. Any other error must last for 30 s. The log is then told. A read that
 * works through any node clears the object (store_route.h).
 */
#ifndef RAFTFS_STORAGED_BUCKET_SUSPECTS_H
#define RAFTFS_STORAGED_BUCKET_SUSPECTS_H

#include "storaged/bucket/store_probe.h"
#include "storaged/disk/hash.h"

struct suspects;

struct failed_read {
	enum rfs_err err;   /* as in bucket.h; CORRUPT also for a wrong hash */
	const char *reason; /* borrowed for the call; NULL for a wrong hash */
	uint64_t offset;
	uint32_t bytes;
	bool has_hash; /* the bytes are one chunk, with this hash */
	uint8_t sha256[HASH_BYTES];
};

/* Returns NULL if out of memory. `deps` is borrowed. */
struct suspects *suspects_new(const struct objects_deps *deps);
/* Call suspects_stop() before submit_stop(); nothing is requested or reported
 * afterwards. Call suspects_free() after bucket_stop(). Both accept NULL. */
void suspects_stop(struct suspects *suspects);
void suspects_free(struct suspects *suspects);

/* None of the calls below reads the state. A chunk is named by its offset in
 * the object. */

/* Reports that the chunk could not be read. The read may have covered the
 * chunk's neighbours too. */
void suspects_add(struct suspects *suspects,
		  const struct catalog_object *object, uint64_t offset,
		  const struct failed_read *read);
/* Reports that the chunk was read with the right hash. Returns true if the
 * object had counted as damaged until now. */
bool suspects_clear(struct suspects *suspects, uint64_t id, uint64_t offset);

/* Returns OK if a request for this chunk should be sent. Otherwise returns the
 * error of a recent read of the chunk. An error counts for 2 s if has_reader is
 * set, and else for 30 s. */
enum rfs_err suspects_admit(struct suspects *suspects,
			    const struct catalog_object *object,
			    uint64_t offset, bool has_reader);

/* Returns true if a read of the object has failed, and none has worked
 * since. */
bool suspects_has(const struct suspects *suspects, uint64_t id);
/* Returns true if the object fails lastingly, according to this node's reads or
 * to the log. */
bool suspects_is_damaged(const struct suspects *suspects, uint64_t id);

/* Returns a message with the reason of the object's last failure, or NULL
 * unless suspects_has(). */
const char *suspects_reason(const struct suspects *suspects, uint64_t id);
/* Returns that message for the damaged object that failed last, or "" if no
 * object was damaged. */
const char *suspects_damage_reason(const struct suspects *suspects);

#endif
