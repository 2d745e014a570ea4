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
	/* [length: a new generation, offset: lineage] Leave all objects so far
	 * to another cluster. */
	CATALOG_OP_FORK = 6,
	CATALOG_OP_ADOPT = 7, /* [] They are this cluster's again. */
	/* [node, offset: its home, data: the members' ids] Only its first
	 * counts.
	 */
	CATALOG_OP_HOME = 8,
	/* [node, offset: a log index] Keep the objects of that state for
	 * CATALOG_PIN_NS; 0: no longer, and length is the log index that the
	 * node has applied. STALE: the pin is not older than that. */
	CATALOG_OP_PIN = 9,
	/* [offset: a log index at which no other cluster used the folder] Drop
	 * old checkpoints, and move the horizon as far as it may go. */
	CATALOG_OP_HORIZON = 10,
};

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
