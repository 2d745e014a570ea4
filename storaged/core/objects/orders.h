/* The two commands that change the catalog. command.flags says what is ordered.
 * They have no session, so each is harmless if a copy of it comes late. */
#ifndef RAFTFS_STORAGED_CORE_OBJECTS_ORDERS_H
#define RAFTFS_STORAGED_CORE_OBJECTS_ORDERS_H

#include "common/units.h"
#include "storaged/core/objects/catalog.h"

#define ORDERS_PIN_NS	   (600 * NS_PER_SEC)
#define ORDERS_STEP	   512u /* records that one entry looks at */
#define ORDERS_ENTRY_BYTES 12u	/* of STORE: a chunk (u64), its offset (u32) */

/* COMMAND_CATALOG. target is the generation that the sender has seen, and with
 * another one the order is STALE. Values are for ever. */
enum orders_catalog {
	/* [target: a new generation, offset: lineage, length: a log index at
	 * which the store was off] From RETURNING too, with the present
	 * generation. */
	ORDERS_ON = 1,
	ORDERS_RETURN = 2, /* [offset: mode_index] */
	/* [node, offset: mode_index] That node has all chunks on its disk. */
	ORDERS_RETURNED = 3,
	/* [offset: mode_index, data: the members' ids, u32 each] BUSY: one of
	 * them has not returned. */
	ORDERS_EMPTY = 4,
	/* [] ON: queue some of the chunks that are older than the catalog.
	 * EMPTYING: end some objects, and finally the catalog. -> value: 1 if
	 * more is left */
	ORDERS_SCAN = 5,
	/* [length: a new generation, offset: lineage] Leave all objects so far
	 * to another cluster. */
	ORDERS_FORK = 6,
	ORDERS_ADOPT = 7, /* [] They are this cluster's again. */
	/* [node, offset: its home, data: the members' ids] Only its first
	 * counts.
	 */
	ORDERS_HOME = 8,
	/* [node, offset: a log index] Keep the objects of that state for
	 * ORDERS_PIN_NS; 0: no longer, and length is the log index that the
	 * node has applied. STALE: the pin is not older than that. */
	ORDERS_PIN = 9,
	/* [offset: a log index at which no other cluster used the folder] Drop
	 * old checkpoints, and move the horizon as far as it may go. */
	ORDERS_HORIZON = 10,
};

/* COMMAND_OBJECT; target is its id. NOENT: it has none. */
enum orders_object {
	/* [target: the generation, offset: salt, length: 0, or the log index
	 * that a checkpoint covers] -> value: the id. STALE: not ON, another
	 * generation, or that state is behind the horizon. */
	ORDERS_BEGIN = 1,
	/* [length: its bytes, data: its entries] The upload is verified. STALE:
	 * it was abandoned, or is of an earlier generation. */
	ORDERS_STORE = 2,
	ORDERS_ABANDON = 3, /* [] Only if it is open. */
	ORDERS_DAMAGED = 4, /* [] For good: a repair makes a new object. */
	/* [] It was deleted, or is another cluster's and the store is being
	 * emptied. BUSY: neither can be. */
	ORDERS_FORGET = 5,
};

enum rfs_err orders_catalog(struct apply *a);
enum rfs_err orders_object(struct apply *a);

#endif
