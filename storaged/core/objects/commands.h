/* COMMAND_CATALOG and COMMAND_OBJECT, which change the records of what is in
 * the object store (the catalog). command.flags selects the operation. The
 * commands have no session that would detect a repetition. So each operation
 * must be harmless if a duplicate is applied late. */
#ifndef RAFTFS_STORAGED_CORE_OBJECTS_COMMANDS_H
#define RAFTFS_STORAGED_CORE_OBJECTS_COMMANDS_H

#include "common/units.h"
#include "storaged/core/objects/catalog.h"

#define CATALOG_PIN_NS (600 * NS_PER_SEC)
#define CATALOG_STEP   512u /* the most records that one entry examines */
/* One entry of OBJECT_OP_STORE: a chunk id (u64) and its offset (u32). */
#define CATALOG_ENTRY_BYTES 12u

/* The operations of COMMAND_CATALOG. command.target is the generation (the
 * cluster's folder in the bucket) that the sender has seen. If the catalog has
 * another generation, the result is STALE. These numbers are stored, so they
 * must not change. */
enum catalog_op {
	/* Turns the object store on; takes a struct catalog_on. It also cancels
	 * turning the object store off (CATALOG_RETURNING); the cluster then
	 * keeps its folder in the bucket. */
	CATALOG_OP_ON = 1,
	/* RETURN, RETURNED and EMPTY turn the object store off in steps. Each
	 * takes a struct catalog_step. RETURN makes all nodes download all
	 * chunks. */
	CATALOG_OP_RETURN = 2,
	/* The node reports that it has all chunks on its disk. */
	CATALOG_OP_RETURNED = 3,
	/* Begins to delete the objects. Gives BUSY until all members have sent
	 * RETURNED. */
	CATALOG_OP_EMPTY = 4,
	/* Does one step of a long scan; takes no arguments. In CATALOG_ON, it
	 * queues chunks for upload that were written before the object store
	 * was turned on. In CATALOG_EMPTYING, it marks objects for deletion,
	 * and finally resets the catalog. The result's value is 1 if work is
	 * left. */
	CATALOG_OP_SCAN = 5,
	/* moves to a new folder of the bucket; takes a struct catalog_fork */
	CATALOG_OP_FORK = 6,
	/* A FORK leaves this cluster's existing objects to another cluster.
	 * ADOPT takes them back, so that this cluster may delete them again. It
	 * takes no arguments. */
	CATALOG_OP_ADOPT = 7,
	/* records where a node keeps its data; takes a struct catalog_home */
	CATALOG_OP_HOME = 8,
	/* keeps objects for a backup; takes a struct catalog_pin */
	CATALOG_OP_PIN = 9,
	/* HORIZON, THIN and RELEASE take a struct catalog_horizon. The horizon
	 * is the log index up to which unused objects may be deleted. HORIZON
	 * drops old checkpoints, and moves the horizon up to the oldest
	 * checkpoint that is kept. */
	CATALOG_OP_HORIZON = 10,
	/* THIN and RELEASE free space in a full bucket, and need the format
	 * COMMAND_VERSION_COPIES. THIN keeps only the newest checkpoint.
	 * RELEASE also allows deleting objects that went out of use after that
	 * checkpoint. */
	CATALOG_OP_THIN = 11,
	CATALOG_OP_RELEASE = 12,
};

struct catalog_on {
	/* Number of the cluster's folder in the bucket; a new number if the
	 * object store is off. */
	uint64_t generation;
	uint64_t lineage;
	/* A log index at which the sender saw that the object store was not
	 * on. */
	uint64_t off_index;
};

/* The arguments of a step that turns the object store off, or of ADOPT. They
 * name the state that the sender has seen, so that a late duplicate is refused.
 */
struct catalog_step {
	enum catalog_op op; /* RETURN, RETURNED, EMPTY or ADOPT */
	uint64_t generation;
	/* The log index of the catalog's last change of mode, as the sender has
	 * seen it. If the mode has changed since, the result is STALE, except
	 * for ADOPT. */
	uint64_t mode_index;
	uint32_t node; /* for RETURNED: the node's id */
	/* For EMPTY: the node id of each member, as a u32. The command points
	 * into this memory. */
	struct bytes member_ids;
};

/* The arguments of CATALOG_OP_FORK. The cluster begins to write into a new
 * folder ("generation") of the bucket, and leaves all existing objects to
 * another cluster. */
struct catalog_fork {
	uint64_t generation;
	uint64_t new_generation;
	uint64_t lineage;
};

/* The arguments of CATALOG_OP_HOME. A node reports its `home`, a hash that
 * identifies its disk and host. Only the first report of a node counts. */
struct catalog_home {
	uint64_t generation;
	uint32_t node;
	uint64_t home;
	/* The node id of each member, as a u32. The command points into this
	 * memory. */
	struct bytes member_ids;
};

/* The arguments of CATALOG_OP_PIN. A backup on `node` reads the state at the
 * log index pin_index. The objects that this state needs are kept (pinned) for
 * CATALOG_PIN_NS.
 *
 * A pin_index of 0 removes the node's pin. That succeeds only if the pinned log
 * index is below applied_index; otherwise the result is STALE.
 */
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
	/* The sender has checked that, up to this log index, no other cluster
	 * has used this cluster's folder in the bucket. */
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
	/* Announces an object before its upload; takes a struct object_begin.
	 * The result's value is the object's id. Gives STALE if the mode is not
	 * CATALOG_ON, or if the generation differs. It also gives STALE for a
	 * checkpoint of a state before catalog.horizon, because objects of that
	 * state may be deleted already. */
	OBJECT_OP_BEGIN = 1,
	/* Records a verified upload; takes a struct object_store. Gives STALE
	 * if the object was abandoned or belongs to an earlier generation. */
	OBJECT_OP_STORE = 2,
	/* Gives up an unfinished upload, so that its object can be deleted.
	 * Does nothing if the object is not CATALOG_OPEN. */
	OBJECT_OP_ABANDON = 3,
	/* Marks an object as damaged for ever. A repair makes a new object. */
	OBJECT_OP_DAMAGED = 4,
	/* Removes the record of an object that was deleted. While the object
	 * store is being turned off, it also removes the record of an object
	 * that belongs to another cluster. Gives BUSY if the object is still
	 * needed. */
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
	/* For a checkpoint: the log index of its state. 0 for an object with
	 * chunks. */
	uint64_t covers;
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
