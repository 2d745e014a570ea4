/* Every log entry ever made, kept once as a "fact". The same (index, term) is
 * the same fact.
 *
 * A node's log is an array of pointers to facts, and each fact names the one
 * before it. So Log Matching is a comparison of pointers.
 */
#ifndef RAFTFS_TESTS_SIM_FACTS_H
#define RAFTFS_TESTS_SIM_FACTS_H

#include <stdbool.h>
#include <stdint.h>

#include "raftd/core/raft.h"

/* The most bytes of data that a log entry has in the Raft scenarios. An entry
 * with a membership is the largest. */
#define FACT_BYTES 208

struct world;

struct fact {
	uint64_t index;
	uint64_t term;
	struct raft_stamp stamp;
	enum raft_entry_kind kind;
	uint32_t bytes;
	const struct fact *previous; /* NULL for the entry at index 1 */
	/* Each of these three points to the newest entry of one kind in the log
	 * up to and including this entry, or is NULL. `config` is a membership,
	 * `lease` a change of the lease duration, and `first` the first entry
	 * of a term. */
	const struct fact *config;
	const struct fact *lease;
	const struct fact *first;
	uint8_t data[];
};

struct facts {
	struct fact **table; /* all entries; a hash table by (index, term) */
	uint64_t count, capacity;

	/* the committed entries by index, from 1 */
	const struct fact **committed;
	/* For each index, the term of the leader that committed it. */
	uint64_t *commit_term;
	uint64_t committed_last, committed_capacity;
};

void facts_init(struct world *world);

/* Returns the one shared record (the fact) for an entry that a node has after
 * `previous`, which is NULL for the first entry. Reports a violation if another
 * node has a different entry with that index and term. */
const struct fact *facts_intern(struct world *world, uint32_t node,
				const struct raft_entry *entry,
				const struct fact *previous);

/* Returns NULL if no node has had such an entry. */
const struct fact *facts_find(const struct world *world, uint64_t index,
			      uint64_t term);

struct raft_entry facts_entry(const struct fact *fact);

/* Appends the entry `fact` to the cluster's committed log. The caller has
 * checked that this is allowed. */
void facts_commit(struct world *world, const struct fact *fact,
		  uint64_t leader_term);
const struct fact *facts_committed(const struct world *world, uint64_t index);

/* A node's log, as pointers to the shared records of its entries (facts). It
 * has the indexes first .. first + count - 1. `base` is the entry at first - 1,
 * or NULL if the log begins at index 1. */
struct factlog {
	const struct fact **facts;
	const struct fact *base;
	uint64_t first, count, capacity;
};

void factlog_reset(struct factlog *log, const struct fact *base);
void factlog_append(struct factlog *log, const struct fact *fact);
/* Make `to` an independent copy of `from`. */
void factlog_copy(struct factlog *to, const struct factlog *from);
void factlog_truncate(struct factlog *log, uint64_t from);
void factlog_compact(struct factlog *log, uint64_t to);
uint64_t factlog_last(const struct factlog *log);
/* Returns the entry at this index, which may be log->base; NULL outside the
 * log. */
const struct fact *factlog_at(const struct factlog *log, uint64_t index);

#endif
