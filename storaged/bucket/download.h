/* Reads chunks from the object store. Chunks that lie close together and are
 * asked for at the same time come with one request. A chunk that has just
 * failed fails again without a request (suspects.h).
 *
 * A window (common/flow_window.h) paces the requests that no program waits for.
 * So on a slow link a reader shares it with only a few seconds of other data.
 */
#ifndef RAFTFS_STORAGED_BUCKET_DOWNLOAD_H
#define RAFTFS_STORAGED_BUCKET_DOWNLOAD_H

#include "storaged/bucket/suspects.h"

struct downloads;

struct download {
	uint64_t chunk;
	uint32_t bytes;
	const uint8_t *sha256;
	bool has_reader;	    /* a program waits for it */
	bool is_check;		    /* the bytes are only compared */
	struct catalog_place place; /* object 0: it has none */
	struct catalog_object object;
	/* As bucket_done. The data is not verified. */
	void (*done)(struct download *download, enum rfs_err err,
		     struct loan got);

	/* The module's. */
	struct download *prev, *next;
	struct download_lane *lane; /* NULL: it does not wait for the window */
	enum rfs_err remembered;    /* not OK: no request was sent */
	struct failed_read request; /* err OK: it brought the bytes */
};

/* NULL: no memory. deps is borrowed. */
struct downloads *downloads_new(const struct objects_deps *deps);
/* Before submit_stop(): nothing is requested or reported afterwards. Both take
 * NULL. */
void downloads_stop(struct downloads *downloads);
void downloads_free(struct downloads *downloads); /* after bucket_stop() */

/* Look for the place of download->chunk in the state. True: it has one, and
 * another one than *download had. */
bool download_locate(struct downloads *downloads, struct download *download);

/* It stays put until done(), which is never called from inside. */
void download_start(struct downloads *downloads, struct download *download);

/* A program waits for it from now on. It need not have been started. */
void download_hurry(struct downloads *downloads, struct download *download);

/* It ended with this error: call it inside done(), or later with CORRUPT for a
 * wrong hash. True: the object is damaged. False: the failure may pass, or this
 * may be the wrong store. */
bool download_blame(struct downloads *downloads,
		    const struct download *download, enum rfs_err err);
/* Its data had the right hash. True: a damaged object is back. */
bool download_confirm(struct downloads *downloads,
		      const struct download *download);

/* Says for people why the store does not deliver this chunk. False: the chunk
 * is not in the store, or its object has not failed. */
bool download_explain(struct downloads *downloads, uint64_t chunk, char *text,
		      size_t size);

/* The store seems to be away: its probe and the last request have failed. */
bool downloads_are_failing(const struct downloads *downloads);

#endif
