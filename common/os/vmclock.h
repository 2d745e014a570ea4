/* Notices that this virtual machine was migrated or restored, which must end
 * its leases (rule I7b).
 *
 * The hypervisor changes the disruption marker of the VMClock device
 * (linux/vmclock-abi.h) at such an event. An unknown time has passed then, and
 * no clock of the guest need show it. A process maps one device for its life.
 *
 * To judge a duration, read the clock first and the marker afterwards. Any
 * thread; nothing here logs.
 */
#ifndef RAFTFS_COMMON_OS_VMCLOCK_H
#define RAFTFS_COMMON_OS_VMCLOCK_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/units.h"

/* Longer than any lease or session. */
#define VMCLOCK_LEAP_NS (NS_PER_SEC * 2 * 86400)

/* Maps the device, or a regular file of its layout, unless one is mapped. An
 * empty path does nothing. Call it before the sandbox is set up. */
void vmclock_watch(const char *path);

/* The same for programs without a configuration: they follow the link that
 * timesyncd keeps in the directory of `file`. */
void vmclock_watch_beside(const char *file);

/* Makes that link in run_dir, or removes it if no device is mapped. */
void vmclock_link(const char *run_dir);

/* For a device that appears late. vmclock_retry() repeats the last
 * vmclock_watch(), at most once a second, in a process without a sandbox. A
 * confined process instead calls vmclock_adopt() with a borrowed descriptor
 * from another process's vmclock_open(). vmclock_open() also makes the link,
 * and returns -1 if there is no device. */
void vmclock_retry(void);
int vmclock_open(const char *path, const char *run_dir);
void vmclock_adopt(int fd);

/* Returns the reason of the last failure, with the path. Returns "" if nothing
 * has failed, or if the path is the default and this machine has no such
 * device. */
const char *vmclock_fault(void);

/* Only for the function below. */
extern const struct vmclock_page *_Atomic vmclock_mapped
	__attribute__((visibility("hidden")));

static inline bool vmclock_is_watched(void)
{
	return atomic_load_explicit(&vmclock_mapped, memory_order_relaxed) !=
	       NULL;
}

/* Returns the disruption marker plus one, or 0 if no device is mapped. */
uint64_t vmclock_marker(void);

/* True if the marker differs from one that vmclock_marker() returned, also in
 * another process. False if either process has no device. If the device came
 * late, 0 stands for the marker that it had then. */
bool vmclock_moved_since(uint64_t marker);

/* Returns a sum that grows by VMCLOCK_LEAP_NS or more whenever the marker has
 * changed. clock_boot_ns() adds it, which ends all leases on that clock. A
 * process shares the sum with the children that it forks. */
int64_t vmclock_leap_ns(void);

#endif
