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
	/* the read's error (bucket.h), or CORRUPT if the data had a wrong hash
	 */
	enum rfs_err err;
	/* Message of the error, borrowed for the call; NULL for a wrong hash.
	 */
	const char *reason;
	uint64_t offset;
	uint32_t bytes;
	/* True if the range is exactly one chunk, whose right hash is `sha256`.
	 */
	bool has_hash;
	uint8_t sha256[HASH_BYTES];
};

/* Returns NULL if out of memory. `deps` is borrowed. */
struct suspects *suspects_new(const struct objects_deps *deps);
/* Call suspects_stop() before submit_stop(); nothing is requested or reported
 * afterwards. Call suspects_free() after bucket_stop(). Both accept NULL. */
void suspects_stop(struct suspects *suspects);
void suspects_free(struct suspects *suspects);

/* None of the functions below reads the replicated state. They identify a chunk
 * by its offset in the object. */

/* Reports that the chunk could not be read. The read may have covered the
 * chunk's neighbours too. */
void suspects_add(struct suspects *suspects,
		  const struct catalog_object *object, uint64_t offset,
		  const struct failed_read *read);
/* Reports that the chunk was read with the right hash. Returns true if the
 * object had counted as damaged until now. */
bool suspects_clear(struct suspects *suspects, uint64_t id, uint64_t offset);

/* Decides whether to request the chunk at `offset` from the object store.
 * Returns OK if so. If a read of the chunk has failed recently, returns that
 * read's error instead. "Recently" means 2 s if a client waits for the data
 * (has_reader), and otherwise 30 s. */
enum rfs_err suspects_admit(struct suspects *suspects,
			    const struct catalog_object *object,
			    uint64_t offset, bool has_reader);

/* Returns true if a read of the object has failed, and none has worked
 * since. */
bool suspects_has(const struct suspects *suspects, uint64_t id);
/* Returns true if the object counts as damaged: this node's reads of it keep
 * failing, or a log entry has marked it as damaged. */
bool suspects_is_damaged(const struct suspects *suspects, uint64_t id);

/* Returns a message that says why the last read of the object failed. Returns
 * NULL if suspects_has() is false for the object. */
const char *suspects_reason(const struct suspects *suspects, uint64_t id);
/* Returns a message with the reason of the latest failure of any damaged
 * object, or "" if no object was damaged. */
const char *suspects_damage_reason(const struct suspects *suspects);

#endif
