/* Recognises bursts of changes. A mount takes a directory delegation only
 * during a burst (H19 of MOUNT.md).
 *
 * A run is a series of changes by one thread, or in one directory. Each change
 * extends the run by the duration of 20 commits. So a run ends when the program
 * spends less than a twentieth of its time waiting for commits. A run becomes a
 * burst after 50 ms, if it has changed five files or made 24 changes. 64
 * changes are always a burst.
 *
 * tar and rsync need up to six commits for a file. They are recognised sooner,
 * because they set modification times: doing so for two files or directories is
 * enough. An editor that saves a file sets at most one such time, that of its
 * backup.
 *
 * A name that the run has made and removed again does not count as a file, so a
 * save with temporary and backup files stays below the limits. Writes that
 * continue a file through one open description do not count at all, because the
 * write cache serves them as well. But a program that opens one file again and
 * again waits for each close. Five such rewrites count like five files.
 *
 * rm -r and chmod -R keep open the directory whose entries they change, which
 * no editor does. A second such change is a burst at once.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_BURSTS_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_BURSTS_H

#include "storaged/core/command.h"

#define DELEG_BURST_FILES   5u
#define DELEG_BURST_CERTAIN 64u /* this many changes are always a burst */
#define DELEG_BURST_RUNS    32u

struct burst_run {
	uint64_t key; /* the thread id, or the directory's inode number */
	int64_t since_raw_ns;
	/* Raw time at which this run (series of changes) ends. Each further
	 * change moves that time on. */
	int64_t until_raw_ns;
	/* The inode of the latest change; 0 if that change created, removed or
	 * renamed a name. */
	uint64_t last_ino;
	uint64_t last_description; /* of the latest write */
	uint32_t changes;
	/* The writes to last_ino that were the first through their description.
	 */
	uint32_t rewrites;
	uint32_t sweeps; /* the calls of deleg_bursts_note_sweep() */
	bool is_burst;
	struct burst_run_files {
		uint32_t hashes[DELEG_BURST_FILES];
		uint32_t count;
	} names, inodes, dated;
};

/* The recent runs (series of changes), initially all zero. A new run replaces
 * the entry with the earliest until_raw_ns. */
struct burst_runs {
	struct burst_run runs[DELEG_BURST_RUNS];
};

/* Counts a change in the run of `key`, which is a thread or a directory. Call
 * it once for each change. commit_cost_ns is the estimated duration of a
 * commit, or 0 if unknown. `description` identifies the open file description
 * of a write, and may be 0. */
void deleg_bursts_note(struct burst_runs *runs, uint64_t key,
		       const struct command *command, uint64_t description,
		       int64_t commit_cost_ns, int64_t now_ns);

/* Call after deleg_bursts_note() if the change is a removal or a change of
 * attributes, in a directory that the program has open. */
void deleg_bursts_note_sweep(struct burst_runs *runs, uint64_t key,
			     int64_t now_ns);

/* Ends the run of `key`, if there is one. */
void deleg_bursts_end(struct burst_runs *runs, uint64_t key);

/* Returns the number of changes in the present burst of `key`; 0 if `key` is
 * not in a burst. */
uint32_t deleg_bursts_changes(const struct burst_runs *runs, uint64_t key,
			      int64_t now_ns);

/* Returns the new estimate of commit_cost_ns after a commit that took
 * took_ns. */
int64_t deleg_bursts_cost_ns(int64_t commit_cost_ns, int64_t took_ns);

#endif
