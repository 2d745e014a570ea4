/* The leader packs chunks into objects, a few objects at a time.
 *
 *	choose -> read -> check the hashes -> BEGIN -> PUT -> STORE
 *
 * It takes the chunks that wait, and those of damaged and mostly dead objects.
 * A chunk that no node can supply is left out, and is tried again later. An
 * object that is open and not under way here is abandoned. A PUT that is not
 * confirmed is repeated under its name, with growing pauses.
 *
 * Three new objects share a window (common/flow_window.h). On a slow link they
 * are smaller, so that they free the disks sooner and a failure loses less.
 */
#ifndef RAFTFS_STORAGED_OBJECTS_UPLOADER_H
#define RAFTFS_STORAGED_OBJECTS_UPLOADER_H

#include "storaged/data/readchunk.h"
#include "storaged/bucket/store_probe.h"

struct uploader;

/* Both are borrowed. NULL: no memory. */
struct uploader *uploader_new(const struct objects_deps *deps,
			      const struct readchunk_deps *readchunk);
/* Begin no further step. Free it once nothing can call back. Both take NULL. */
void uploader_stop(struct uploader *uploader);
void uploader_free(struct uploader *uploader);

/* Once a second. */
void uploader_tick(struct uploader *uploader);

#endif
