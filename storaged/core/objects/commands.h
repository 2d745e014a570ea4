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
	/* struct catalog_on. From RETURNING too, with the present generation.
	 */
	CATALOG_OP_ON = 1,
	/* The next three have a struct catalog_step. */
	CATALOG_OP_RETURN = 2,
	CATALOG_OP_RETURNED = 3, /* That node has all chunks on its disk. */
	CATALOG_OP_EMPTY = 4,	 /* BUSY: a member has not returned. */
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

struct catalog_on {
	uint64_t generation; /* a new one, if the store is off */
	uint64_t lineage;
	uint64_t off_index; /* a log index at which the store was not on */
};

/* An order that an operator or a node gives in the mode that it has seen. */
struct catalog_step {
	enum catalog_op op; /* RETURN, RETURNED, EMPTY or ADOPT */
	uint64_t generation;
	uint64_t mode_index;	 /* Except for ADOPT, another one is STALE. */
	uint32_t node;		 /* RETURNED */
	struct bytes member_ids; /* EMPTY: u32 each; the command borrows them */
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

struct command catalog_on_command(const struct catalog_on *on);
struct command catalog_step_command(const struct catalog_step *step);
struct command catalog_fork_command(const struct catalog_fork *fork);
struct command catalog_home_command(const struct catalog_home *home);
struct command catalog_pin_command(const struct catalog_pin *pin);
struct command catalog_horizon_command(const struct catalog_horizon *horizon);

/* COMMAND_OBJECT; target is its id. NOENT: it has none. */
enum object_op {
	/* struct object_begin -> value: the id. STALE: not ON, another
	 * generation, or that state is behind the horizon. */
	OBJECT_OP_BEGIN = 1,
	/* struct object_store. The upload is verified. STALE: it was abandoned,
	 * or is of an earlier generation. */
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

struct object_begin {
	uint64_t generation;
	uint64_t salt;
	uint64_t covers; /* the log index of a checkpoint; 0 for data */
};

struct object_store {
	uint64_t id;
	uint64_t bytes;
	struct bytes entries; /* CATALOG_ENTRY_BYTES each; the command borrows
				 them */
};

struct command object_begin_command(const struct object_begin *begin);
struct object_begin object_begin_of(const struct command *command);
struct command object_store_command(const struct object_store *store);
struct object_store object_store_of(const struct command *command);

enum rfs_err commands_catalog(struct apply *a);
enum rfs_err commands_object(struct apply *a);

#endif
