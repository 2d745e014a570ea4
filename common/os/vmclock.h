/* Notices that this virtual machine was migrated or restored, which must end
 * its leases (rule I7b).
 *
 * At such an event the hypervisor changes a number in the VMClock device, the
 * "disruption marker" (linux/vmclock-abi.h). An unknown time has passed then,
 * and no clock of the guest need show it. A process maps at most one device,
 * and keeps it mapped.
 *
 * To check that a measured duration contains no such event, read the clock
 * first and the marker afterwards. Any thread may call; nothing here logs.
 */
#ifndef RAFTFS_COMMON_OS_VMCLOCK_H
#define RAFTFS_COMMON_OS_VMCLOCK_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/units.h"

/* The time that is assumed to have passed during a migration of the virtual
 * machine. It is longer than any lease or session. */
#define VMCLOCK_LEAP_NS (NS_PER_SEC * 2 * 86400)

/* Maps the VMClock device at `path`, or a regular file with its layout. Does
 * nothing if one is mapped already, or if the path is empty. Call it before the
 * sandbox is set up. */
void vmclock_watch(const char *path);

/* Like vmclock_watch(), for programs that have no configuration. It finds the
 * device by the symbolic link that timesyncd keeps in the directory of `file`.
 */
void vmclock_watch_beside(const char *file);

/* Creates the symbolic link to the mapped VMClock device in run_dir, or removes
 * that link if no device is mapped. */
void vmclock_link(const char *run_dir);

/* These three handle a VMClock device that appears after the process has
 * started. A process without a sandbox calls vmclock_retry(), which repeats the
 * last vmclock_watch() at most once a second. A sandboxed process calls
 * vmclock_adopt() with a borrowed descriptor from another process's
 * vmclock_open(). vmclock_open() also creates the link to the device in
 * run_dir, and returns -1 if there is no device. */
void vmclock_retry(void);
int vmclock_open(const char *path, const char *run_dir);
void vmclock_adopt(int fd);

/* Returns the reason of the last failure, with the path. Returns "" if nothing
 * has failed, or if the path is the default and this machine has no such
 * device. */
const char *vmclock_fault(void);

/* The mapped device, or NULL. It is exported only for vmclock_is_watched(). */
extern const struct vmclock_page *_Atomic vmclock_mapped
	__attribute__((visibility("hidden")));

static inline bool vmclock_is_watched(void)
{
	return atomic_load_explicit(&vmclock_mapped, memory_order_relaxed) !=
	       NULL;
}

/* Returns the device's disruption marker plus one, or 0 if no device is mapped.
 * The marker changes when the virtual machine is migrated or restored. */
uint64_t vmclock_marker(void);

/* Returns true if the virtual machine was migrated or restored since
 * vmclock_marker() returned `marker`. That call may have been in another
 * process.
 *
 * Normally both calls need a mapped VMClock device, or the result is false. But
 * this process may have mapped its device only after its start. A `marker` of 0
 * (no device) then counts as the marker that the device had when it was mapped.
 */
bool vmclock_moved_since(uint64_t marker);

/* Returns a sum that grows by VMCLOCK_LEAP_NS or more at each migration or
 * restore of the virtual machine. clock_boot_ns() adds it, which ends all
 * leases on that clock. A process shares the sum with the children that it
 * forks. */
int64_t vmclock_leap_ns(void);

#endif
