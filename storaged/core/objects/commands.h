/* The two commands that change the catalog. command.flags says what is ordered.
 * They have no session, so each is harmless if a copy of it comes late. */
#ifndef RAFTFS_STORAGED_CORE_OBJECTS_COMMANDS_H
#define RAFTFS_STORAGED_CORE_OBJECTS_COMMANDS_H

#include "common/units.h"
#include "storaged/core/objects/catalog.h"

#define CATALOG_PIN_NS (600 * NS_PER_SEC)
#define CATALOG_STEP   512u /* records that one entry looks at */
#define CATALOG_ENTRY_BYTES                                                    \
	12u /* of STORE: a chunk (u64), its offset (u32)                       \
	     */

/* COMMAND_CATALOG. target is the generation that the sender has seen, and with
 * another one the order is STALE. Values are for ever. */
enum catalog_op {
	/* [target: a new generation, offset: lineage, length: a log index at
	 * which the store was off] From RETURNING too, with the present
	 * generation. */
	CATALOG_OP_ON = 1,
	CATALOG_OP_RETURN = 2, /* [offset: mode_index] */
	/* [node, offset: mode_index] That node has all chunks on its disk. */
	CATALOG_OP_RETURNED = 3,
	/* [offset: mode_index, data: the members' ids, u32 each] BUSY: one of
	 * them has not returned. */
	CATALOG_OP_EMPTY = 4,
	/* [] ON: queue some of the chunks that are older than the catalog.
	 * EMPTYING: end some objects, and finally the catalog. -> value: 1 if
	 * more is left */
	CATALOG_OP_SCAN = 5,
	CATALOG_OP_FORK = 6,  /* struct catalog_fork */
	CATALOG_OP_ADOPT = 7, /* [] The objects are this cluster's again. */
	CATALOG_OP_HOME = 8,  /* struct catalog_home */
	CATALOG_OP_PIN = 9,   /* struct catalog_pin */
	/* The rest have a struct catalog_horizon. Drop old checkpoints, and
	 * move the horizon up to the oldest of those that are kept. */
	CATALOG_OP_HORIZON = 10,
	/* For a full bucket, in format COMMAND_VERSION_COPIES. THIN keeps only
	 * the newest checkpoint. RELEASE also lets the horizon pass that one.
	 */
	CATALOG_OP_THIN = 11,
	CATALOG_OP_RELEASE = 12,
};

/* Leaves all objects so far to another cluster. */
struct catalog_fork {
	uint64_t generation;
	uint64_t new_generation;
	uint64_t lineage;
};

/* Only the first home of a node counts. */
struct catalog_home {
	uint64_t generation;
	uint32_t node;
	uint64_t home;
	struct bytes member_ids; /* u32 each; the command borrows them */
};

/* Keeps the objects of the state at pin_index for CATALOG_PIN_NS. A pin_index
 * of 0 ends the pin; it is STALE unless the pin is older than applied_index. */
struct catalog_pin {
	uint64_t generation;
	uint32_t node;
	uint64_t pin_index;
	uint64_t applied_index;
	struct bytes member_ids;
};

struct catalog_horizon {
	enum catalog_op op; /* HORIZON, THIN or RELEASE */
	uint64_t generation;
	uint64_t look_index; /* no other cluster used the folder up to here */
	/* THIN and RELEASE are STALE unless this is the id of the newest stored
	 * checkpoint, or 0 and there is none. */
	uint64_t newest_id;
};

struct command catalog_fork_command(const struct catalog_fork *fork);
struct command catalog_home_command(const struct catalog_home *home);
struct command catalog_pin_command(const struct catalog_pin *pin);
struct command catalog_horizon_command(const struct catalog_horizon *horizon);

/* COMMAND_OBJECT; target is its id. NOENT: it has none. */
enum object_op {
	/* [target: the generation, offset: salt, length: 0, or the log index
	 * that a checkpoint covers] -> value: the id. STALE: not ON, another
	 * generation, or that state is behind the horizon. */
	OBJECT_OP_BEGIN = 1,
	/* [length: its bytes, data: its entries] The upload is verified. STALE:
	 * it was abandoned, or is of an earlier generation. */
	OBJECT_OP_STORE = 2,
	OBJECT_OP_ABANDON = 3, /* [] Only if it is open. */
	OBJECT_OP_DAMAGED = 4, /* [] For good: a repair makes a new object. */
	/* [] It was deleted, or is another cluster's and the store is being
	 * emptied. BUSY: neither can be. */
	OBJECT_OP_FORGET = 5,
	/* [target: the generation, data: catalog_encode_pass()] The progress of
	 * the scrub. STALE: not ON, or a later one is known. Its format is
	 * COMMAND_VERSION_COPIES. */
	OBJECT_OP_SCRUBBED = COMMAND_OBJECT_SCRUBBED,
};

enum rfs_err commands_catalog(struct apply *a);
enum rfs_err commands_object(struct apply *a);

#endif
