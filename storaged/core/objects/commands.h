/* The two commands that change the catalog. command.flags selects the
 * operation. The commands have no session, so each operation must be harmless
 * if a duplicate is applied late. */
#ifndef RAFTFS_STORAGED_CORE_OBJECTS_COMMANDS_H
#define RAFTFS_STORAGED_CORE_OBJECTS_COMMANDS_H

#include "common/units.h"
#include "storaged/core/objects/catalog.h"

#define CATALOG_PIN_NS (600 * NS_PER_SEC)
#define CATALOG_STEP   512u /* the most records that one entry examines */
/* One entry of OBJECT_OP_STORE: a chunk id (u64) and its offset (u32). */
#define CATALOG_ENTRY_BYTES 12u

/* The operations of COMMAND_CATALOG. command.target is the generation that the
 * sender has seen; if the catalog has another generation, the result is STALE.
 * These numbers are stored, so they must not change. */
enum catalog_op {
	/* Turns the object store on; takes a struct catalog_on. It also works
	 * in CATALOG_RETURNING, with the present generation. */
	CATALOG_OP_ON = 1,
	/* The next three operations turn the object store off in steps. Each
	 * takes a struct catalog_step. */
	CATALOG_OP_RETURN = 2,
	/* The node reports that it has all chunks on its disk. */
	CATALOG_OP_RETURNED = 3,
	/* Gives BUSY until all members have sent RETURNED. */
	CATALOG_OP_EMPTY = 4,
	/* Takes no arguments. In CATALOG_ON, queues some chunks that are older
	 * than the catalog for upload. In CATALOG_EMPTYING, makes some objects
	 * dead, and finally resets the catalog. The result's value is 1 if work
	 * is left. */
	CATALOG_OP_SCAN = 5,
	CATALOG_OP_FORK = 6, /* struct catalog_fork */
	/* Makes all objects this cluster's own again; takes no arguments. */
	CATALOG_OP_ADOPT = 7,
	CATALOG_OP_HOME = 8, /* struct catalog_home */
	CATALOG_OP_PIN = 9,  /* struct catalog_pin */
	/* The remaining operations take a struct catalog_horizon. HORIZON drops
	 * old checkpoints, and moves the horizon up to the oldest checkpoint
	 * that is kept. */
	CATALOG_OP_HORIZON = 10,
	/* These two free space in a full bucket, and need the format
	 * COMMAND_VERSION_COPIES. THIN keeps only the newest checkpoint.
	 * RELEASE also lets the horizon pass that checkpoint. */
	CATALOG_OP_THIN = 11,
	CATALOG_OP_RELEASE = 12,
};

struct catalog_on {
	uint64_t generation; /* a new number if the object store is off */
	uint64_t lineage;
	/* A log index at which the sender saw that the object store was not
	 * on. */
	uint64_t off_index;
};

/* An operation of an operator or node that is valid only in the mode that the
 * sender has seen. */
struct catalog_step {
	enum catalog_op op; /* RETURN, RETURNED, EMPTY or ADOPT */
	uint64_t generation;
	/* The catalog's mode_index that the sender has seen. If it has changed,
	 * the result is STALE, except for ADOPT. */
	uint64_t mode_index;
	uint32_t node; /* for RETURNED: the node's id */
	/* For EMPTY: a u32 for each member. The command points into this
	 * memory. */
	struct bytes member_ids;
};

/* Begins a new generation, and leaves all existing objects to another
 * cluster. */
struct catalog_fork {
	uint64_t generation;
	uint64_t new_generation;
	uint64_t lineage;
};

/* Reports a node's `home` (see struct catalog_node). Only the first report of a
 * node counts. */
struct catalog_home {
	uint64_t generation;
	uint32_t node;
	uint64_t home;
	/* A u32 for each member. The command points into this memory. */
	struct bytes member_ids;
};

/* Keeps the objects of the state at pin_index for CATALOG_PIN_NS. A pin_index
 * of 0 ends the pin, but gives STALE unless the pinned index is below
 * applied_index. */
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
	/* No other cluster has used the bucket's folder up to this log
	 * index. */
	uint64_t look_index;
	/* The id of the newest stored checkpoint, or 0 if there is none. THIN
	 * and RELEASE give STALE if this is wrong. */
	uint64_t newest_id;
};

struct command catalog_on_command(const struct catalog_on *on);
struct command catalog_step_command(const struct catalog_step *step);
struct command catalog_fork_command(const struct catalog_fork *fork);
struct command catalog_home_command(const struct catalog_home *home);
struct command catalog_pin_command(const struct catalog_pin *pin);
struct command catalog_horizon_command(const struct catalog_horizon *horizon);

/* The operations of COMMAND_OBJECT. Except for BEGIN and SCRUBBED,
 * command.target is the object's id, and an unknown id gives NOENT. */
enum object_op {
	/* Names a new object; takes a struct object_begin. The result's value
	 * is the object's id. Gives STALE if the mode is not CATALOG_ON, the
	 * generation differs, or `covers` is behind the horizon. */
	OBJECT_OP_BEGIN = 1,
	/* Records a verified upload; takes a struct object_store. Gives STALE
	 * if the object was abandoned or belongs to an earlier generation. */
	OBJECT_OP_STORE = 2,
	/* Makes an open object dead; does nothing to other objects. */
	OBJECT_OP_ABANDON = 3,
	/* Marks an object as damaged for ever. A repair makes a new object. */
	OBJECT_OP_DAMAGED = 4,
	/* Removes the record of an object that was deleted, or of another
	 * cluster's object while the object store is emptied. Gives BUSY if the
	 * object is still needed. */
	OBJECT_OP_FORGET = 5,
	/* Records the progress of the scrub. command.target is the generation,
	 * and command.data is from catalog_encode_pass(). Gives STALE if the
	 * mode is not CATALOG_ON, or if later progress is recorded. It needs
	 * the format COMMAND_VERSION_COPIES. */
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
	/* CATALOG_ENTRY_BYTES for each chunk. The command points into this
	 * memory. */
	struct bytes entries;
};

struct command object_begin_command(const struct object_begin *begin);
struct object_begin object_begin_of(const struct command *command);
struct command object_store_command(const struct object_store *store);
struct object_store object_store_of(const struct command *command);

enum rfs_err commands_catalog(struct apply *a);
enum rfs_err commands_object(struct apply *a);

#endif
