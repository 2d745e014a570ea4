/* The catalog: the records that say which chunks are in the object store.
 *
 * A chunk in use either waits for its upload or has a place in an object. A
 * freed chunk keeps that place until the object is forgotten, so that a backup
 * still finds the chunk. The log names an object before it is uploaded:
 *
 *	BEGIN -> open --STORE--> stored --no chunk left--> dead --FORGET--> gone
 *		   '------------ABANDON----------------------^
 *
 * Only a dead object is deleted, and only once no checkpoint or backup needs a
 * state from before its death (catalog.horizon). Nothing is ever deleted merely
 * because a listing of the bucket shows it. STORAGE.md has the reasons.
 */
#ifndef RAFTFS_STORAGED_CORE_OBJECTS_CATALOG_H
#define RAFTFS_STORAGED_CORE_OBJECTS_CATALOG_H

#include "storaged/core/apply.h"
#include "storaged/core/copies/pass.h"

#define CATALOG_CHUNKS_MAX  1024u /* the most chunks in one object */
#define CATALOG_PASS_BYTES  (2u + 10u * 8u)
#define CATALOG_NODES_MAX   16u
#define CATALOG_CHECKPOINTS 3u /* number of checkpoints that are kept */

/* These numbers are stored, so they must not change. */
enum catalog_mode {
	CATALOG_OFF = 0,
	CATALOG_ON = 1,
	/* The object store is being turned off: all nodes download all chunks.
	 */
	CATALOG_RETURNING = 2,
	/* The last step of turning the object store off: the objects are
	 * deleted. */
	CATALOG_EMPTYING = 3,
};

struct catalog_node {
	uint32_t id; /* node id; 0 in a free slot */
	/* A hash that identifies the node's disk and host; 0 until the node
	 * reports it. */
	uint64_t home;
	/* The log index of the state that a backup on this node reads; 0 if
	 * there is no backup. The objects of that state are kept until the
	 * log's timestamps reach pin_until_ns. */
	uint64_t pin_index;
	int64_t pin_until_ns;
	/* In CATALOG_RETURNING: the node has every chunk on its disk. */
	bool has_returned;
};

/* The main record of the catalog: the mode, owner and totals of the object
 * store. All zero while the object store is off, except for mode_index. */
struct catalog {
	enum catalog_mode mode;
	uint64_t mode_index; /* log index of the entry that set the mode */
	/* `generation` identifies the folder of the bucket into which new
	 * objects go. `lineage` is the random id of the cluster that may delete
	 * objects in that folder. */
	uint64_t generation;
	uint64_t lineage;
	/* This cluster has taken over the objects with ids below this one. It
	 * may delete them even if they are in another folder (generation) of
	 * the bucket. */
	uint64_t adopted_below;
	/* The log index at which this cluster last moved to a new folder of the
	 * bucket. The objects from before that move belong to another cluster.
	 * 0 if no objects belong to another cluster. */
	uint64_t forked_index;
	/* The progress of CATALOG_OP_SCAN, which queues the existing chunks for
	 * upload. Chunks with lower ids are done; UINT64_MAX means that all
	 * are. In the mode CATALOG_EMPTYING, the scan goes through the objects
	 * instead, and this is the id of the last one that is done. */
	uint64_t scanned_below;
	/* No checkpoint or backup needs a state before this log index. So
	 * objects that became unused up to this index may be deleted. */
	uint64_t horizon;
	/* Total size of the chunks that are in use and in the object store. */
	uint64_t stored_bytes;
	/* Total size of all objects that the catalog records. */
	uint64_t object_bytes;
	uint64_t object_count;
	uint64_t damaged_count;
	struct catalog_node nodes[CATALOG_NODES_MAX];
};

enum catalog_kind { CATALOG_DATA = 0, CATALOG_CHECKPOINT = 1 };
enum catalog_life { CATALOG_OPEN = 0, CATALOG_STORED = 1, CATALOG_DEAD = 2 };

struct catalog_object {
	/* The object's id: the log index of the OBJECT_OP_BEGIN that announced
	 * the object. */
	uint64_t id;
	uint64_t generation;
	/* A random part of the object's name. It keeps a copy of this cluster
	 * from using the same names. */
	uint64_t salt;
	enum catalog_kind kind;
	enum catalog_life life;
	bool is_damaged; /* it is missing or wrong in the object store */
	uint64_t bytes;
	uint64_t live_bytes;
	uint64_t covers; /* for a checkpoint: the log index of its state */
	/* log index of the entry after which the object was no longer in use */
	uint64_t dead_index;
	int64_t ts_ns; /* timestamp of its OBJECT_OP_BEGIN */
};

struct catalog_place {
	uint64_t object;
	uint32_t offset;
};

/* Objects that need attention, each set in the order of ids. */
enum catalog_set {
	CATALOG_SET_OPEN = 1,
	/* more than half of the object's bytes are unused */
	CATALOG_SET_SPARSE = 2,
	CATALOG_SET_DAMAGED = 3,
	/* checkpoints that are being uploaded or are stored */
	CATALOG_SET_CHECKPOINTS = 4,
};

/* --- reading; all may move the cursor --- */

RFS_MUST_USE enum rfs_err catalog_load(struct kv *kv, struct catalog *catalog);
/* Returns NOENT if no object has this id. */
RFS_MUST_USE enum rfs_err catalog_object(struct kv *kv, uint64_t id,
					 struct catalog_object *object);
/* Finds the object that holds a chunk, and the chunk's offset in it. Returns
 * NOENT if the chunk is in no object. */
RFS_MUST_USE enum rfs_err catalog_find(struct kv *kv, uint64_t chunk,
				       struct catalog_place *place,
				       struct catalog_object *object);

/* Returns true if the object store is on and has a sound copy of the chunk, so
 * that this node need not keep it. The answer may be wrong if `kv` lags behind
 * the log. */
bool catalog_may_evict(struct kv *kv, uint64_t chunk);
/* Returns true if the chunk waits for its upload. */
bool catalog_is_waiting(struct kv *kv, uint64_t chunk);

/* Each of these iterators replaces its last argument with the next item; start
 * with a zeroed argument. They return false at the end, or if kv has failed. */
bool catalog_next_waiting(struct kv *kv, uint64_t *chunk);
bool catalog_next_object(struct kv *kv, struct catalog_object *object);
bool catalog_next_in(struct kv *kv, enum catalog_set set,
		     struct catalog_object *object);
bool catalog_next_dead(struct kv *kv, struct catalog_object *object);

/* Lists the chunks that were stored in a data object, in their order there, and
 * returns their number. Some may have been freed or moved to another object
 * since. */
uint32_t catalog_contents(struct kv *kv, uint64_t id,
			  uint64_t chunks[CATALOG_CHUNKS_MAX]);

/* Loads the progress of the scrub of objects. If there is no record, *pass is
 * not changed. */
void catalog_load_pass(struct kv *kv, struct pass *pass);
struct bytes catalog_encode_pass(const struct pass *pass,
				 uint8_t image[CATALOG_PASS_BYTES]);

/* The checkpoints that are completely uploaded to the cluster's present folder
 * (generation) of the bucket; all zero if there are none. */
struct catalog_checkpoints {
	uint32_t count;
	struct catalog_object oldest, newest;
};
struct catalog_checkpoints catalog_checkpoints(struct kv *kv,
					       const struct catalog *catalog);

/* `dead` is an object that the present state no longer uses. Returns true if
 * the object must still be kept. That is so if one of its chunks is still in
 * use, and an uploaded checkpoint expects that chunk in this object. Such an
 * object must not be deleted, even when a full bucket makes the cluster delete
 * objects early. */
bool catalog_is_needed(struct kv *kv, const struct catalog_object *dead);

/* The position of catalog_names_lost_object() in its search, so that it does
 * not read the same records again. Initially all zero.
 *
 * That function looks for a damaged object that the newest checkpoint may still
 * need. Such an object was in use when the checkpoint was taken, and is unused
 * now. Its record is kept until a later checkpoint is stored.
 */
struct catalog_loss_search {
	uint64_t checkpoint_id;
	/* the unused object whose record was read last */
	struct catalog_object last;
};

/* Returns true once the search has found a damaged object that the newest
 * checkpoint may still need. One call reads at most `count` records. */
bool catalog_names_lost_object(struct kv *kv, const struct catalog *catalog,
			       struct catalog_loss_search *search,
			       uint32_t count);

/* Returns NULL if the catalog has no record of this node. */
const struct catalog_node *catalog_node(const struct catalog *catalog,
					uint32_t id);
bool catalog_owns(const struct catalog *catalog,
		  const struct catalog_object *object);
bool catalog_may_delete(const struct catalog *catalog,
			const struct catalog_object *object);

/* --- writing; only for the files of storaged/core/objects --- */

void catalog_save(struct kv *kv, const struct catalog *catalog);
/* Saves an object's record, and updates the sets and the counts in *catalog.
 * `old` is the object as it was loaded, or NULL for a new object. If `object`
 * is NULL, the record is deleted. */
void catalog_change(struct kv *kv, struct catalog *catalog,
		    const struct catalog_object *old,
		    const struct catalog_object *object);
void catalog_set_place(struct kv *kv, uint64_t chunk,
		       const struct catalog_place *place);
/* Erases an object's list of chunks, and the records that locate chunks in that
 * object. */
void catalog_erase_contents(struct kv *kv, uint64_t id);
void catalog_save_contents(struct kv *kv, uint64_t id, struct bytes contents);
/* Saves the progress of the scrub of objects, as catalog_encode_pass() encoded
 * it. Returns INVALID if the image is malformed, and STALE if the state already
 * records later progress. */
RFS_MUST_USE enum rfs_err catalog_save_pass(struct kv *kv, struct bytes image);
void catalog_erase_pass(struct kv *kv);
void catalog_set_waiting(struct kv *kv, uint64_t chunk, bool waits);
/* Subtracts `bytes` from the object's bytes in use. When none are left, the
 * object becomes CATALOG_DEAD, and can later be deleted. */
void catalog_shrink(struct apply *a, struct catalog *catalog,
		    const struct catalog_object *object, uint64_t bytes);

/* If meta.has_catalog is set, chunkmap.c calls these when an entry first names
 * a chunk, and when a chunk is freed. */
void catalog_chunk_made(struct apply *a, uint64_t chunk);
void catalog_chunk_freed(struct apply *a, uint64_t chunk, uint32_t bytes);

#endif
