/* On the leader, combines chunks into objects and uploads them to the object
 * store, a few objects at a time. Below, BEGIN and STORE are the log commands
 * that record the start and the end of an upload.
 *
 *	choose -> read -> check the hashes -> BEGIN -> PUT -> STORE
 *
 * The uploader takes the chunks that wait for upload, and the chunks of damaged
 * and mostly dead objects. A chunk that no node can supply is left out, and is
 * tried again later. An object that the log has begun, but that this node is
 * not uploading, is abandoned. A PUT that is not confirmed is repeated under
 * its name, with growing pauses.
 *
 * Up to three new objects share one flow-control window (common/flow_window.h).
 * On a slow link the objects are smaller, so that the local copies can be
 * evicted sooner and a failure loses less.
 */
#ifndef RAFTFS_STORAGED_OBJECTS_UPLOADER_H
#define RAFTFS_STORAGED_OBJECTS_UPLOADER_H

#include "storaged/data/readchunk.h"
#include "storaged/bucket/store_probe.h"

struct uploader;

/* Both arguments are borrowed. Returns NULL if out of memory. */
struct uploader *uploader_new(const struct objects_deps *deps,
			      const struct readchunk_deps *readchunk);
/* After uploader_stop(), no further step begins. Call uploader_free() when no
 * callback can come any more. Both accept NULL. */
void uploader_stop(struct uploader *uploader);
void uploader_free(struct uploader *uploader);

/* Call it once a second. */
void uploader_tick(struct uploader *uploader);

#endif
