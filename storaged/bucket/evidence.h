/* Gets the evidence that a node needs before it deletes its local copy of a
 * chunk. The evidence is that some node has just read the chunk back from the
 * object store, with the right hash (STORAGE.md E4b).
 *
 * Object stores charge for downloads, so the nodes share these reads. The
 * random salt in an object's name selects the member that reads for all, which
 * also spreads the load. A node reads by itself if that member is late, or
 * answers with an error. A node never passes a peer's question on to a third
 * node.
 */
#ifndef RAFTFS_STORAGED_BUCKET_EVIDENCE_H
#define RAFTFS_STORAGED_BUCKET_EVIDENCE_H

#include "storaged/bucket/download.h"
#include "storaged/peer/cluster.h"

struct evidence;

/* Returns NULL if out of memory. All arguments are borrowed. */
struct evidence *evidence_new(const struct objects_deps *deps,
			      struct downloads *downloads,
			      struct cluster *cluster);
/* Call it after cluster_stop_asking() and bucket_stop(), and after the workers
 * have ended. */
void evidence_free(struct evidence *evidence);

/* Call it at least once a second. It does not read the state. */
void evidence_tick(struct evidence *evidence);

/* Returns true if, in the last 30 s, some node has read the chunk from its
 * present place in the object store and found the right hash. Otherwise it
 * starts such a check, unless too many are running, and returns false. The
 * caller should then ask again soon. */
bool evidence_seek(struct evidence *evidence, struct kv *kv, uint64_t chunk);

/* Returns true while a check that evidence_seek() has started is still running.
 */
bool evidence_is_awaited(const struct evidence *evidence);

/* Answers a peer's cluster_get_evidence(). `done` may be called from inside.
 *
 *	question  chunk, generation, object, salt; offset, bytes (u32); SHA-256
 *	answer	  the nanoseconds for which the evidence still holds
 *
 * The question has all that the read needs, so this node can answer even if its
 * state is behind.
 */
void evidence_serve(struct evidence *evidence, struct bytes question,
		    cluster_get_done *done, void *ctx);

#endif
