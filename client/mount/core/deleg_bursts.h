/* Recognises bursts of changes, for which alone a mount takes a delegation
 * (H19 of MOUNT.md).
 *
 * A run is a series of changes by one thread, or in one directory. Each change
 * extends it by the time of 20 commits, so a run ends when commits take less
 * than a twentieth of a program's time. A run becomes a burst after 50 ms, if
 * it has changed five files or made 24 changes. 64 changes are always a burst.
 *
 * tar and rsync need up to six commits for a file. They show themselves sooner,
 * because they set modification times: two such files or directories are
 * enough. A save dates at most one file, its backup.
 *
 * A name that the run has made and removed again is no file, so a save with
 * temporary and backup files stays below the limits. Writes that continue a
 * file do not count at all, because the write cache serves them as well.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_BURSTS_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_BURSTS_H

#include "storaged/core/command.h"

#define DELEG_BURST_FILES   5u
#define DELEG_BURST_CERTAIN 64u /* changes */
#define DELEG_BURST_RUNS    32u

struct burst_run {
	uint64_t key; /* the thread or directory */
	int64_t since_raw_ns;
	int64_t until_raw_ns; /* it ends then, without another change */
	uint64_t last_ino; /* of the latest change; 0 if that was of a name */
	uint32_t changes;
	bool is_burst;
	struct burst_run_files {
		uint32_t hashes[DELEG_BURST_FILES];
		uint32_t count;
	} names, inodes, dated;
};

/* Zero at first. A new run replaces the one that ends first. */
struct burst_runs {
	struct burst_run runs[DELEG_BURST_RUNS];
};

/* Call it once for each change. A commit takes commit_cost_ns; 0: not known. */
void deleg_bursts_note(struct burst_runs *runs, uint64_t key,
		       const struct command *command, int64_t commit_cost_ns,
		       int64_t now_ns);

/* The number of changes in the key's burst; 0: it is in none. */
uint32_t deleg_bursts_changes(const struct burst_runs *runs, uint64_t key,
			      int64_t now_ns);

/* The next estimate of commit_cost_ns, after a commit that took so long. */
int64_t deleg_bursts_cost_ns(int64_t commit_cost_ns, int64_t took_ns);

#endif
