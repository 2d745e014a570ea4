/* For unit tests: a virtual machine that can be migrated. A file in memory
 * stands for the VMClock device. */
#ifndef RAFTFS_TESTS_UNIT_COMMON_MIGRATED_H
#define RAFTFS_TESTS_UNIT_COMMON_MIGRATED_H

#include <endian.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/vmclock.h"

static int vmclock_fd = -1;

static inline void vmclock_put(off_t offset, uint32_t value)
{
	value = htole32(value);
	CHECK(pwrite(vmclock_fd, &value, sizeof(value), offset) ==
	      sizeof(value));
}

/* Returns the path of the fake VMClock device, and makes it at the first call.
 * Nobody watches it yet, and its disruption marker is 0. */
static inline const char *make_vmclock(void)
{
	static char path[32];

	if (vmclock_fd >= 0)
		return path;
	vmclock_fd = memfd_create("vmclock", MFD_CLOEXEC);
	CHECK(vmclock_fd >= 0 && ftruncate(vmclock_fd, 4096) == 0);
	vmclock_put(0, 0x4b4c4356);
	vmclock_put(4, 4096);
	vmclock_put(8, 1);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", vmclock_fd);
	return path;
}

/* Simulates a migration. Only the device's marker changes; no clock shows the
 * migration. */
static inline void migrate(void)
{
	static uint32_t marker;

	vmclock_put(16, ++marker);
}

#endif
