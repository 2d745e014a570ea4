/* Reads chunks of file data from the object store. Chunks that lie close
 * together and are wanted at the same time are fetched with one request. A
 * chunk whose read has just failed fails again at once, without a request
 * (suspects.h).
 *
 * Background requests, for which no program waits, are limited by a flow
 * control window (common/flow_window.h). So on a slow link, a program's read
 * competes with only a few seconds of background data.
 */
#ifndef RAFTFS_STORAGED_BUCKET_DOWNLOAD_H
#define RAFTFS_STORAGED_BUCKET_DOWNLOAD_H

#include "storaged/bucket/suspects.h"

struct downloads;

struct download {
	uint64_t chunk;
	uint32_t bytes;
	const uint8_t *sha256;
	bool has_reader; /* a program waits for the chunk */
	/* the chunk is read only to compare it with its hash */
	bool is_check;
	/* Where the chunk lies in the object store; place.object is 0 if the
	 * object store does not have the chunk. */
	struct catalog_place place;
	struct catalog_object object;
	/* Called once, from the loop, with the result. `got` is the data, and
	 * is valid only during the call unless the callback holds got.block.
	 * The data is not checked against `sha256` yet. */
	void (*done)(struct download *download, enum rfs_err err,
		     struct loan got);

	/* The rest is private to download.c. */
	struct download *prev, *next;
	/* The queue in which this download waits for flow control; NULL if it
	 * does not wait. */
	struct download_lane *lane;
	/* If a recent read of this chunk has failed, the download fails at
	 * once, without a request. This is then the error of that earlier read;
	 * otherwise OK. */
	enum rfs_err remembered;
	/* The request to the object store that included this chunk. Its `err`
	 * is OK if the data arrived. */
	struct failed_read request;
};

/* Returns NULL if out of memory. `deps` is borrowed. */
struct downloads *downloads_new(const struct objects_deps *deps);
/* Call it before submit_stop(). Nothing is requested or reported afterwards.
 * This function and downloads_free() accept NULL. */
void downloads_stop(struct downloads *downloads);
void downloads_free(struct downloads *downloads); /* after bucket_stop() */

/* Looks up the place of download->chunk in the state. If the chunk lies in
 * another object than *download says, updates *download and returns true. */
bool download_locate(struct downloads *downloads, struct download *download);

/* *download must stay valid until done(), which is never called from inside
 * this function. */
void download_start(struct downloads *downloads, struct download *download);

/* Gives this download priority, because a program now waits for it. The
 * download need not have been started yet. */
void download_hurry(struct downloads *downloads, struct download *download);

/* Reports that a download ended with `err`. Call it inside done(), or later
 * with CORRUPT for a wrong hash. Returns true if the object is damaged. Returns
 * false if the failure may be temporary, or if this node may be using the wrong
 * object store. */
bool download_blame(struct downloads *downloads,
		    const struct download *download, enum rfs_err err);
/* Reports that the downloaded data had the right hash. Returns true if the
 * object had counted as damaged until now. */
bool download_confirm(struct downloads *downloads,
		      const struct download *download);

/* Writes a message that says why the object store does not deliver this chunk.
 * Returns false if the chunk is not in the object store, or if its object has
 * not failed. */
bool download_explain(struct downloads *downloads, uint64_t chunk, char *text,
		      size_t size);

/* Returns true if the object store seems to be unreachable. That is so if a
 * recent download has failed, no test read (store_probe.h) shows that access
 * works, and no peer reads from the object store for this node. */
bool downloads_are_failing(const struct downloads *downloads);

#endif
