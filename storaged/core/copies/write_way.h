/* Decides how the data of a write travels to the disks of the nodes.
 * STORAGE.md, "The ways of a write", has the table, with the syncs that each
 * way takes.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_WRITE_WAY_H
#define RAFTFS_STORAGED_CORE_COPIES_WRITE_WAY_H

#include <stdbool.h>
#include <stdint.h>

enum write_way {
	/* The log entry carries the data. */
	WRITE_WAY_INLINE,
	/* The log entry carries the data, with a hash for each 64 KiB. */
	WRITE_WAY_SLICES,
	/* A majority stores and syncs the data. Then an entry names it. */
	WRITE_WAY_CHUNK,
	/* Like CHUNK, but a group of writes shares one sync. */
	WRITE_WAY_STAGED,
	/* Like WRITE_WAY_STAGED, for data that is small enough for a log entry.
	 * A witness is a member that receives only the log. The data is kept
	 * out of the log because a witness could not receive it fast enough. */
	WRITE_WAY_DIVERTED,
	/* A majority stores the data, and the client gets a receipt. A later
	 * request of the client makes the entry that names the data. */
	WRITE_WAY_DEPOSIT,
};

struct write_facts {
	uint64_t bytes; /* size of the write's data */
	/* True if the client only wants the data stored, and a receipt for it.
	 * No log entry is made yet. */
	bool is_deposit;
	bool is_synced; /* a program waits until the data is durable */
	/* The write is part of a stream of writes that share their syncs. */
	bool in_stream;

	/* The option storage.inline_max. Data up to this size is "small". */
	uint64_t inline_max_bytes;
	/* A witness is a member that gets only the log. This is the most data
	 * that a log entry may carry now, so that a slow witness keeps up
	 * (log_budget.h); UINT64_MAX if there is no such limit. */
	uint64_t witness_bytes;
	/* The largest write that the log carries fast enough now, by the
	 * measured times of earlier writes (log_limit.h). */
	uint64_t log_bytes;
	/* The disks of a majority have room for data that comes by the log. */
	bool has_room;
	bool has_witness; /* a member of the cluster is a witness */
	/* The command has a form that carries its data with a hash for each
	 * 64 KiB (WRITE_WAY_SLICES). */
	bool takes_slices;
};

enum write_way write_way_choose(const struct write_facts *write);

#endif
