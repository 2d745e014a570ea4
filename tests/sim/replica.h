/* One node's state in the Raft scenarios: the real storaged/core on a key-value
 * table in memory. A zeroed replica is an empty state. */
#ifndef RAFTFS_TESTS_SIM_REPLICA_H
#define RAFTFS_TESTS_SIM_REPLICA_H

#include <stdint.h>

#include "storaged/core/machine.h"

struct fact;

struct replica {
	struct memkv *memkv; /* NULL before the first use */
	uint64_t applied;
	uint64_t digest; /* a hash of all entries' results, in order */
};

/* Applies the entry at replica->applied + 1. Returns the result of
 * machine_apply(). After an error the state must not be used. */
RFS_MUST_USE enum rfs_err replica_apply(struct replica *replica,
					const struct fact *fact,
					struct machine_result *result,
					struct machine_effects *effects);

/* Begin and end a transaction that only reads. */
void replica_begin_read(struct replica *replica, struct kv *kv);
void replica_end_read(struct replica *replica);

/* Returns a hash over all records of the state. */
uint64_t replica_hash(struct replica *replica);

/* A checkpoint of the state; the caller frees its data. */
struct bytes replica_save(struct replica *replica);

/* Replaces the state with a checkpoint. An empty checkpoint gives an empty
 * state. */
void replica_load(struct replica *replica, struct bytes checkpoint);

#endif
