/* The object store, as raftfs-objectd serves it on a socket in run_dir.
 *
 * Names are those of proto/object_name.h. objectd adds the prefix, signs,
 * encrypts and retries for some seconds. A name is never put twice with
 * different content. `done` is called once, from the loop and never from inside
 * the call. These errors can occur; "S3" is the object store:
 *
 *	NOENT	 S3 says that this object does not exist
 *	CORRUPT	 the object is too short, or cannot be decrypted
 *	ACCESS	 S3 refuses a GET: the object is archived or forbidden
 *	NOSPC	 S3 has refused a PUT, as it does when it is full
 *	UNKNOWN	 S3 has answered a PUT with an error of its own; it may
 *		 be full, or have the object
 *	other	 S3 or objectd is away, refuses, or is not configured; a
 *		 PUT or DELETE may still take effect
 */
#ifndef RAFTFS_STORAGED_BUCKET_BUCKET_H
#define RAFTFS_STORAGED_BUCKET_BUCKET_H

#include "proto/outqueue.h"
#include "storaged/runtime.h"

#define BUCKET_GET_MAX	   (3u << 20)
#define BUCKET_FAULT_BYTES 320

struct bucket;

/* Returns NULL if out of memory. It connects to objectd only when a request
 * needs that. */
struct bucket *bucket_new(const struct runtime *rt);
/* bucket_stop() ends the requests under way with CLOSED. It may be called
 * again, to end requests that were made since. Both functions accept NULL. */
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

/* Called with the result of a request. `got` is the data of a GET, and is valid
 * only during the call. If got.block is set, the callback may keep the data
 * with block_hold() (proto/block.h). */
typedef void bucket_done(void *ctx, enum rfs_err err, struct loan got);

/* Uploads the first `bytes` of the body, at most OBJECT_BYTES_MAX. The body
 * must stay valid until done(). OK means that the object store has confirmed a
 * checksum of these bytes. */
void bucket_put(struct bucket *bucket, const char *name,
		const struct bucket_body *body, size_t bytes, bucket_done *done,
		void *ctx);
/* Reads exactly `bytes`, which must be at least 1. */
void bucket_get(struct bucket *bucket, const char *name, uint64_t offset,
		uint32_t bytes, bucket_done *done, void *ctx);
/* The result is OK also if the object does not exist. */
void bucket_delete(struct bucket *bucket, const char *name, bucket_done *done,
		   void *ctx);

/* Returns the raw time at which the object store last refused an upload for
 * lack of room, or 0 if it never has. */
int64_t bucket_full_raw_ns(const struct bucket *bucket);

/* Tests each kind of request on the object store, as `raftfs objects check`
 * does. After a failure, bucket_fault() names the step that has failed. */
void bucket_try(struct bucket *bucket, bucket_done *done, void *ctx);

/* bucket_list() gets one page of the object names that begin with `prefix` and
 * sort after `after`, which may be "". The callback borrows the names, which
 * are sorted. If has_more is set, ask again with the last name as `after`. */
typedef void bucket_listed(void *ctx, enum rfs_err err, char *const *names,
			   size_t count, bool has_more);
void bucket_list(struct bucket *bucket, const char *prefix, const char *after,
		 bucket_listed *done, void *ctx);

/* Returns a number that identifies the connection to objectd, the daemon that
 * talks to the object store. While the number stays the same, objectd uses the
 * same endpoint, bucket, prefix and encryption key. */
uint64_t bucket_connection(const struct bucket *bucket);

/* Returns when objectd last reported that the data of a GET is arriving, or 0
 * if it never has. */
int64_t bucket_progress_raw_ns(const struct bucket *bucket);

/* Returns the reason of the last failed request, without secrets. Never
 * NULL. */
const char *bucket_fault(const struct bucket *bucket);

#endif
