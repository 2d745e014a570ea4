/* The object store, as raftfs-objectd serves it on a socket in run_dir.
 *
 * Names are those of proto/object_name.h. objectd adds the prefix, signs,
 * encrypts and retries for some seconds. A name is never put twice with
 * different content. `done` is called once, from the loop and never from inside
 * the call. Errors:
 *
 *	NOENT	 the store says that this object does not exist
 *	CORRUPT	 it is shorter than asked for, or cannot be decrypted
 *	ACCESS	 the store refuses a GET: the object is archived or forbidden
 *	NOSPC	 the store has refused a PUT, as a full one does
 *	UNKNOWN	 the store has answered a PUT with an error of its own; it may
 *		 be full, or have the object
 *	other	 the store or objectd is away, refuses, or is not configured; a
 *		 PUT or DELETE may still take effect
 */
#ifndef RAFTFS_STORAGED_BUCKET_BUCKET_H
#define RAFTFS_STORAGED_BUCKET_BUCKET_H

#include "proto/outqueue.h"
#include "storaged/runtime.h"

#define BUCKET_GET_MAX	   (3u << 20)
#define BUCKET_FAULT_BYTES 320

struct bucket;

/* NULL: no memory. It connects when it is needed. */
struct bucket *bucket_new(const struct runtime *rt);
/* Requests under way end with CLOSED. It may be called again, for those that
 * were made since. Both take NULL. */
void bucket_stop(struct bucket *bucket);
void bucket_free(struct bucket *bucket);

/* Memory that objectd can read without a copy. Any thread may fill it. */
struct bucket_body {
	uint8_t *data;
	size_t room;
	int fd;
};
RFS_MUST_USE bool bucket_body_new(struct bucket_body *body, size_t room);
void bucket_body_free(struct bucket_body *body); /* may be all zero */

/* got: of a GET, borrowed for the call. If it has a block, that may be held. */
typedef void bucket_done(void *ctx, enum rfs_err err, struct loan got);

/* The first `bytes` of the body, which stays until done; at most
 * OBJECT_BYTES_MAX. OK: the store has confirmed a checksum of them. */
void bucket_put(struct bucket *bucket, const char *name,
		const struct bucket_body *body, size_t bytes, bucket_done *done,
		void *ctx);
/* Exactly these bytes; at least one. */
void bucket_get(struct bucket *bucket, const char *name, uint64_t offset,
		uint32_t bytes, bucket_done *done, void *ctx);
/* OK also if it does not exist. */
void bucket_delete(struct bucket *bucket, const char *name, bucket_done *done,
		   void *ctx);

/* Run the trial of `raftfs objects check`. bucket_fault() names the step that
 * has failed. */
void bucket_try(struct bucket *bucket, bucket_done *done, void *ctx);

/* One page of the names that begin with `prefix` and sort behind `after` (which
 * may be ""), in order. With `has_more`, ask again after the last. Borrowed. */
typedef void bucket_listed(void *ctx, enum rfs_err err, char *const *names,
			   size_t count, bool has_more);
void bucket_list(struct bucket *bucket, const char *prefix, const char *after,
		 bucket_listed *done, void *ctx);

/* The number of the connection to objectd. Endpoint, bucket, prefix and key
 * stay the same for as long as it does. */
uint64_t bucket_connection(const struct bucket *bucket);

/* When objectd last reported that the data of a GET is arriving; 0: never. */
int64_t bucket_progress_raw_ns(const struct bucket *bucket);

/* Why the last request that failed did so, without secrets. Never NULL. */
const char *bucket_fault(const struct bucket *bucket);

#endif
