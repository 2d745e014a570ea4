/* The simulated disk of one raftd. It has the hard state (term and vote), the
 * snapshot header, and a log that is written asynchronously, in order.
 *
 * Queued writes that were not flushed are lost at a crash, except for a random
 * prefix (a torn tail). So a truncation that was not flushed may be undone too.
 * After a crash of the process alone, or a failed sync, the page cache shows
 * more than the disk holds. raftd reads that at its next start, and writes it
 * again. A power cut before that loses the cached part.
 */
#ifndef RAFTFS_TESTS_SIM_DISKS_H
#define RAFTFS_TESTS_SIM_DISKS_H

#include "tests/sim/facts.h"

struct world;

struct disk_write {
	bool truncate;
	uint64_t from;		 /* if truncate: drop entries >= from */
	const struct fact *fact; /* otherwise: the entry to append */
};

struct disk {
	uint64_t term;
	uint32_t voted_for;
	uint64_t supported_term;
	struct raft_floor floor;
	struct raft_snapshot_meta snapshot;
	/* True if the snapshot records the cluster's membership. On a node that
	 * is joining, the snapshot may lack it. */
	bool snapshot_knows;
	struct factlog log;	 /* the durable log */
	/* The log that raftd would read from the page cache at its next start.
	 * Used only while raftd is down. */
	struct factlog cached;
	/* The machine's boot number when `cached` was made. After a reboot,
	 * `cached` is void. */
	uint64_t cached_boot;
	/* If only_cached is set: the part of the log that a power cut would
	 * leave. */
	struct factlog platter;
	/* True if part of the log is only in the page cache. */
	bool only_cached;
	/* While the log is damaged and not repaired: the log as it was before
	 * the damage. */
	struct factlog acked;
	/* The index of a bad record that raftd has not noticed yet, or 0. */
	uint64_t damaged_from;
	/* True if the next flush writes to a wrong place (rot.h). */
	bool misdirects;
	/* True if the next flush fails; raftd then exits. */
	bool fails;
	int64_t full_until_ns;	 /* true time until which the disk is full */
	struct disk_write *queue;
	uint64_t queue_count, queue_capacity;
	/* The number of queued writes that the running flush covers; 0 if no
	 * flush runs. */
	uint64_t flushing;
	int64_t slow_ns;   /* added to each flush while the disk is slow */
};

void disks_init(struct disk *disk);
void disks_append(struct disk *disk, const struct fact *fact);
void disks_truncate(struct disk *disk, uint64_t from);

/* Replaces the log with a snapshot. That is durable at once, and queued writes
 * are dropped. */
void disks_reset(struct disk *disk, const struct raft_snapshot_meta *meta,
		 const struct fact *base);

/* Drop the entries up to `to`. The real raftd does that asynchronously; here it
 * happens at once. */
void disks_compact(struct disk *disk, uint64_t to);

/* Start a flush if there is something to write and no flush is running. Returns
 * true if it did; *after_ns is then the flush's duration. */
bool disks_start_flush(struct world *world, struct disk *disk,
		       int64_t *after_ns);
/* End the running flush: the writes that it covered are durable. */
void disks_finish_flush(struct disk *disk);

/* Returns the index of the last durable entry that no queued truncation will
 * remove. */
uint64_t disks_settled(const struct disk *disk);

/* Returns how long a write of the hard state (term and vote) takes. */
int64_t disks_hard_state_ns(struct world *world, const struct disk *disk);

/* Simulates the loss of the process or of power. A random prefix of the queued
 * writes reaches the disk. A longer prefix stays in the page cache until the
 * machine reboots. */
void disks_crash(struct world *world, uint32_t node, struct disk *disk);
/* raftd reads its log at a start, and writes again what may be only in the page
 * cache. */
void disks_open(struct world *world, uint32_t node, struct disk *disk);

#endif
