/* The catalog: the records that say which chunks are in the object store.
 *
 * A chunk in use either waits for its upload or has a place in an object. It
 * keeps that place after it was freed, until the object is forgotten: so a
 * backup still finds it. An object is named by the log before it is uploaded:
 *
 *	BEGIN -> open --STORE--> stored --no chunk left--> dead --FORGET--> gone
 *		   '------------ABANDON----------------------^
 *
 * Only a dead object is deleted, and only behind the horizon. Nothing is ever
 * deleted because a listing shows it. STORAGE.md has the reasons.
 */
#ifndef RAFTFS_STORAGED_CORE_OBJECTS_CATALOG_H
#define RAFTFS_STORAGED_CORE_OBJECTS_CATALOG_H

#include "storaged/core/apply.h"
#include "storaged/core/copies/pass.h"

#define CATALOG_CHUNKS_MAX  1024u /* in one object */
#define CATALOG_PASS_BYTES  (2u + 10u * 8u)
#define CATALOG_NODES_MAX   16u
#define CATALOG_CHECKPOINTS 3u /* that are kept */

/* Values are for ever. */
enum catalog_mode {
	CATALOG_OFF = 0,
	CATALOG_ON = 1,
	CATALOG_RETURNING = 2, /* all nodes fetch all chunks */
	CATALOG_EMPTYING = 3,  /* they have them; the objects are deleted */
};

struct catalog_node {
	uint32_t id;   /* 0: a free slot */
	uint64_t home; /* a hash of where its data lies; 0: not told */
	/* A backup on this node reads the state of this log index. */
	uint64_t pin_index;
	int64_t pin_until_ns;
	bool has_returned; /* RETURNING: it has every chunk on its disk */
};

/* All zero while the store is off. */
struct catalog {
	enum catalog_mode mode;
	uint64_t mode_index; /* of the entry that set it */
	/* The folder for new objects, and the cluster that may delete there. */
	uint64_t generation;
	uint64_t lineage;
	uint64_t adopted_below; /* earlier objects count as its own too */
	uint64_t forked_index;	/* 0: no objects are of another generation */
	uint64_t scanned_below; /* older chunks; UINT64_MAX: all are queued */
	uint64_t horizon;	/* no reader needs an earlier state */
	uint64_t stored_bytes;	/* of chunks in use that have a place */
	uint64_t object_bytes;	/* of all objects that are not forgotten */
	uint64_t object_count;
	uint64_t damaged_count;
	struct catalog_node nodes[CATALOG_NODES_MAX];
};

enum catalog_kind { CATALOG_DATA = 0, CATALOG_CHECKPOINT = 1 };
enum catalog_life { CATALOG_OPEN = 0, CATALOG_STORED = 1, CATALOG_DEAD = 2 };

struct catalog_object {
	uint64_t id; /* the log index of its BEGIN */
	uint64_t generation;
	uint64_t salt; /* keeps the names of a copied cluster apart */
	enum catalog_kind kind;
	enum catalog_life life;
	bool is_damaged; /* missing or wrong in the store */
	uint64_t bytes;
	uint64_t live_bytes;
	uint64_t covers;     /* CHECKPOINT: the log index of its state */
	uint64_t dead_index; /* of the entry that ended it */
	int64_t ts_ns;	     /* stamp of its BEGIN */
};

struct catalog_place {
	uint64_t object;
	uint32_t offset;
};

/* Objects that need attention, each set in the order of ids. */
enum catalog_set {
	CATALOG_SET_OPEN = 1,
	CATALOG_SET_SPARSE = 2, /* more than half of it is dead */
	CATALOG_SET_DAMAGED = 3,
	CATALOG_SET_CHECKPOINTS = 4, /* open or stored */
};

/* --- reading; all may move the cursor --- */

RFS_MUST_USE enum rfs_err catalog_load(struct kv *kv, struct catalog *catalog);
/* NOENT: there is none. */
RFS_MUST_USE enum rfs_err catalog_object(struct kv *kv, uint64_t id,
					 struct catalog_object *object);
/* The place of a chunk, and its object. NOENT: it has none. */
RFS_MUST_USE enum rfs_err catalog_find(struct kv *kv, uint64_t chunk,
				       struct catalog_place *place,
				       struct catalog_object *object);

/* Does the store have a sound copy, and may nodes rely on it? Then this node
 * need not keep the chunk. A state that is behind the log may be wrong about
 * this. */
bool catalog_may_evict(struct kv *kv, uint64_t chunk);

/* Each of these sets its last argument to the first one after it; begin with
 * zeros. False: there is none, or the engine has failed. */
bool catalog_next_waiting(struct kv *kv, uint64_t *chunk);
bool catalog_next_object(struct kv *kv, struct catalog_object *object);
bool catalog_next_in(struct kv *kv, enum catalog_set set,
		     struct catalog_object *object);
bool catalog_next_dead(struct kv *kv, struct catalog_object *object);

/* The chunks that were stored in a data object, in their order there. Some may
 * be free by now, or in another object. Returns how many. */
uint32_t catalog_contents(struct kv *kv, uint64_t id,
			  uint64_t chunks[CATALOG_CHUNKS_MAX]);

/* The scrub's pass over the objects. Without a record, *pass stays as it is. */
void catalog_load_pass(struct kv *kv, struct pass *pass);
struct bytes catalog_encode_pass(const struct pass *pass,
				 uint8_t image[CATALOG_PASS_BYTES]);

/* The stored checkpoints of the present generation. All zero: there is none. */
struct catalog_checkpoints {
	uint32_t count;
	struct catalog_object oldest, newest;
};
struct catalog_checkpoints catalog_checkpoints(struct kv *kv,
					       const struct catalog *catalog);

/* True if a checkpoint finds a chunk in this dead object that is still in use.
 * Such an object stays, even if a full bucket has moved the horizon past it. */
bool catalog_is_needed(struct kv *kv, const struct catalog_object *dead);

/* A search for a damaged object that has died since the newest checkpoint,
 * which may therefore name it. The horizon keeps such a record until a later
 * checkpoint is stored. All zero at first; it only saves reading the same
 * records again. */
struct catalog_loss_search {
	uint64_t checkpoint_id;
	struct catalog_object last; /* the dead object that was read last */
};

/* True once the search has found one. A call reads at most `count` records. */
bool catalog_names_lost_object(struct kv *kv, const struct catalog *catalog,
			       struct catalog_loss_search *search,
			       uint32_t count);

/* NULL: nothing is recorded of this node. */
const struct catalog_node *catalog_node(const struct catalog *catalog,
					uint32_t id);
bool catalog_owns(const struct catalog *catalog,
		  const struct catalog_object *object);
bool catalog_may_delete(const struct catalog *catalog,
			const struct catalog_object *object);

/* --- writing, for this folder --- */

void catalog_save(struct kv *kv, const struct catalog *catalog);
/* Also keeps the sets and the counts of *catalog. `old` is the object as it was
 * loaded; NULL: it is new. `object` NULL: it is forgotten. */
void catalog_change(struct kv *kv, struct catalog *catalog,
		    const struct catalog_object *old,
		    const struct catalog_object *object);
void catalog_set_place(struct kv *kv, uint64_t chunk,
		       const struct catalog_place *place);
/* Erase the list of contents, and the places that point into the object. */
void catalog_erase_contents(struct kv *kv, uint64_t id);
void catalog_save_contents(struct kv *kv, uint64_t id, struct bytes contents);
/* INVALID: it is no encoded pass. STALE: the record is of a later moment. */
RFS_MUST_USE enum rfs_err catalog_save_pass(struct kv *kv, struct bytes image);
void catalog_erase_pass(struct kv *kv);
void catalog_set_waiting(struct kv *kv, uint64_t chunk, bool waits);
/* These bytes of the object are dead now, and with the last the object is. */
void catalog_shrink(struct apply *a, struct catalog *catalog,
		    const struct catalog_object *object, uint64_t bytes);

/* For chunkmap.c, if meta.has_catalog: a chunk is named first, or is free. */
void catalog_chunk_made(struct apply *a, uint64_t chunk);
void catalog_chunk_freed(struct apply *a, uint64_t chunk, uint32_t bytes);

#endif
