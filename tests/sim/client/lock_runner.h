/* Simulated mounts whose programs run and write one executable file. They drive
 * client/mount/core/program_lock.h as client/mount/lock/programs.c does, and
 * check rule F54:
 *
 *  text busy         no mount runs the file under its lock while another writes
 *                    it under its lock, unless a lock may have been broken
 *  needless-refusal  an open is refused only if another mount has used the file
 *                    in the other way during that open
 *  needless-break    no mount breaks a lock before the time of silence is over
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LOCK_RUNNER_H
#define RAFTFS_TESTS_SIM_CLIENT_LOCK_RUNNER_H

#include "tests/sim/client/lock_checks.h"

struct lock_runners;

/* Starts the mounts. They use LOCK_FREE_FILE, and begin no more uses once
 * checks->stalls is false. Never returns NULL. */
struct lock_runners *lock_runners_start(struct lock_checks *checks);

/* Checks the invariant `text busy`. */
void lock_runners_inspect(const struct lock_runners *runners);

/* Returns true if no mount has a use or a call. */
bool lock_runners_rest(const struct lock_runners *runners);
void lock_runners_close(struct lock_runners *runners);

#endif
