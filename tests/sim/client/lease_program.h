/* A simulated thread on a mount with -o lease. It calls stat(2) on paths with
 * two components, and now and then changes what it has found.
 *
 * It checks the invariant `stale-look`: the name and the attributes that a call
 * gives were right at some instant during that call.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LEASE_PROGRAM_H
#define RAFTFS_TESTS_SIM_CLIENT_LEASE_PROGRAM_H

#include "tests/sim/client/lease_mount.h"

/* The caller sets the fields up to change_chance, and zeroes the rest. */
struct lease_program {
	struct lease_mount *mount;
	int32_t thread;
	uint32_t home; /* the directory of most of its paths */
	int64_t think_ns;
	double change_chance;

	uint64_t since; /* the log index at the start of the call */
	uint32_t place;
	struct lease_attr found;
	uint64_t file; /* the last regular file that it found */
	struct lease_request request;
	struct lease_command command;
};

/* The program runs until its mount is dead. */
void lease_program_start(struct lease_program *program);

#endif
