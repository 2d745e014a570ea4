/* Totals since the start of storaged, for the status. */
#ifndef RAFTFS_STORAGED_COUNTERS_H
#define RAFTFS_STORAGED_COUNTERS_H

#include <stdint.h>

struct counters {
	uint64_t reads_by_lease;
	uint64_t reads_by_raftd;
	uint64_t writes;
	/* Writes whose data was kept out of the log, and writes that were
	 * delayed. Both happen so that a witness, a voting node without file
	 * data, can keep up with the log (N10). */
	uint64_t writes_diverted, writes_slowed;
	uint64_t chunks_fetched;
	uint64_t chunks_bad;
	uint64_t hashes_corrected;
	uint64_t compacted_bytes;
	uint64_t leases_broken;
	/* The object store. */
	uint64_t uploaded_bytes;
	uint64_t downloaded_bytes;
	uint64_t verified_bytes;
	uint64_t evicted_bytes;
	uint64_t deleted_objects;
};

#endif
