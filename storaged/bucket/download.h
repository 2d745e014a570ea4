/* Reads chunks from the object store, and reports damaged objects to the log.
 * Chunks that lie close together and are asked for at the same time come
 * with one request. */
#ifndef RAFTFS_STORAGED_BUCKET_DOWNLOAD_H
#define RAFTFS_STORAGED_BUCKET_DOWNLOAD_H

#include "storaged/bucket/store_probe.h"

struct downloads;

struct download {
	uint64_t chunk;
	uint32_t bytes;
	struct catalog_place place; /* object 0: it has none */
	struct catalog_object object;
	/* As bucket_done. The data is not verified. */
	void (*done)(struct download *download, enum rfs_err err,
		     struct loan got);
	struct download *prev, *next; /* the module's */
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

/* It ended with this error; CORRUPT also for a wrong hash. True: the object is
 * to blame. False: the store is away, or may be the wrong one. */
bool download_blame(struct downloads *downloads,
		    const struct download *download, enum rfs_err err);

#endif
