/* The mapped VMClock page, and the time that its disruptions count for. */
#include "common/os/vmclock.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define DEFAULT_PATH "/dev/vmclock0"
#define SYSFS_PATH   "/sys/class/misc/vmclock0"
#define LINK_NAME    "vmclock"
#define OPEN_FLAGS   (O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK)
#define MAGIC	     0x4b4c4356u
#define VERSION	     1
/* Some milliseconds. The hypervisor needs far less for an update. */
#define SPINS_MAX 4000000

/* The beginning of struct vmclock_abi; little-endian. */
struct vmclock_page {
	uint32_t magic;
	uint32_t size;
	uint16_t version;
	uint8_t unused[2];
	_Atomic uint32_t sequence; /* odd during an update */
	_Atomic uint64_t marker;
};

_Static_assert(offsetof(struct vmclock_page, sequence) == 12, "the ABI");
_Static_assert(offsetof(struct vmclock_page, marker) == 16, "the ABI");

struct leaps {
	_Atomic uint64_t marker; /* the last one that is counted */
	_Atomic int64_t sum_ns;
};

const struct vmclock_page *_Atomic vmclock_mapped;
static struct leaps *leaps; /* set before vmclock_mapped */
static _Atomic uint32_t stuck_sequence;
/* The first marker of a device that came late; else 0. */
static _Atomic uint64_t late_marker;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* of the rest */
static char watched_path[PATH_MAX];
static char fault[512];

/* An update that does not end counts as one disruption. */
static uint64_t read_marker(const struct vmclock_page *page)
{
	uint32_t sequence = le32toh(page->sequence);
	uint64_t marker;

	for (int spins = 0; sequence % 2 != 0 && sequence != stuck_sequence;
	     sequence = le32toh(page->sequence))
		if (++spins >= SPINS_MAX)
			stuck_sequence = sequence;
	marker = le64toh(page->marker) + 1;
	if (sequence % 2 != 0)
		marker = ~marker;
	return marker != 0 ? marker : UINT64_MAX;
}

uint64_t vmclock_marker(void)
{
	const struct vmclock_page *page = vmclock_mapped;

	if (page == NULL)
		return 0;
	/* The caller's reading of a clock comes first. */
	atomic_thread_fence(memory_order_acquire);
	return read_marker(page);
}

bool vmclock_moved_since(uint64_t marker)
{
	if (marker == 0)
		marker = late_marker;
	return marker != 0 && vmclock_is_watched() &&
	       vmclock_marker() != marker;
}

/* The sum grows before the marker is stored, so no thread misses a leap. Two
 * threads may both count it, which only ends more leases. */
int64_t vmclock_leap_ns(void)
{
	uint64_t marker = vmclock_marker();

	if (marker == 0)
		return 0;
	if (marker != leaps->marker) {
		leaps->sum_ns += VMCLOCK_LEAP_NS;
		leaps->marker = marker;
	}
	return leaps->sum_ns;
}

/* NULL: the file is no such device. */
static struct vmclock_page *map_checked(int fd)
{
	/* The driver maps exactly one page. */
	const size_t bytes = (size_t)sysconf(_SC_PAGESIZE);
	struct vmclock_page *page;
	struct stat status;

	if (fstat(fd, &status) != 0 ||
	    (!S_ISCHR(status.st_mode) && status.st_size < (off_t)sizeof(*page)))
		return NULL;
	page = mmap(NULL, bytes, PROT_READ, MAP_SHARED, fd, 0);
	if (page == MAP_FAILED)
		return NULL;
	if (le32toh(page->magic) == MAGIC && le16toh(page->version) == VERSION)
		return page;
	munmap(page, bytes);
	return NULL;
}

/* Returns the fault; NULL: the page is mapped. */
static const char *map_page(int fd)
{
	struct vmclock_page *page = map_checked(fd);

	if (page == NULL)
		return "it is no VMClock of version 1";
	leaps = mmap(NULL, sizeof(*leaps), PROT_READ | PROT_WRITE,
		     MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (leaps == MAP_FAILED) {
		munmap(page, sizeof(*page));
		return "out of memory";
	}
	leaps->marker = read_marker(page);
	vmclock_mapped = page;
	return NULL;
}

static const char *open_page(const char *path)
{
	int fd = open(path, OPEN_FLAGS);
	struct stat status;
	const char *why;

	if (fd < 0 && errno == ENOENT && strcmp(path, DEFAULT_PATH) == 0)
		return stat(SYSFS_PATH, &status) == 0
			       ? "the kernel has the device, but it is hidden "
				 "from this process"
			       : NULL;
	if (fd < 0)
		return strerror(errno);
	why = map_page(fd);
	close(fd);
	return why;
}

void vmclock_watch(const char *path)
{
	pthread_mutex_lock(&lock);
	if (path[0] != '\0' && !vmclock_is_watched()) {
		const char *why = open_page(path);

		snprintf(watched_path, sizeof(watched_path), "%s", path);
		fault[0] = '\0';
		if (why != NULL)
			snprintf(fault, sizeof(fault), "%.255s: %s", path, why);
	}
	pthread_mutex_unlock(&lock);
}

void vmclock_watch_beside(const char *file)
{
	const char *slash = strrchr(file, '/');
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%.*s" LINK_NAME,
		 slash != NULL ? (int)(slash - file) + 1 : 0, file);
	vmclock_watch(path);
}

void vmclock_link(const char *run_dir)
{
	char path[PATH_MAX], target[PATH_MAX];

	snprintf(path, sizeof(path), "%s/" LINK_NAME, run_dir);
	pthread_mutex_lock(&lock);
	/* Only a link is removed: the device itself may have this name. */
	if (readlink(path, target, sizeof(target)) >= 0)
		(void)unlink(path);
	if (vmclock_is_watched() && realpath(watched_path, target) != NULL &&
	    symlink(target, path) != 0 && errno != EEXIST)
		snprintf(fault, sizeof(fault),
			 "%.255s: %s; programs notice a migration late", path,
			 strerror(errno));
	pthread_mutex_unlock(&lock);
}

int vmclock_open(const char *path, const char *run_dir)
{
	char link[PATH_MAX], target[PATH_MAX];
	const int fd = open(path, OPEN_FLAGS);

	if (fd < 0)
		return -1;
	struct vmclock_page *page = map_checked(fd);

	if (page == NULL) {
		close(fd);
		errno = EINVAL;
		return -1;
	}
	munmap(page, sizeof(*page));
	snprintf(link, sizeof(link), "%s/" LINK_NAME, run_dir);
	if (realpath(path, target) != NULL)
		(void)!symlink(target, link);
	return fd;
}

static void note_late(void)
{
	late_marker = leaps->marker;
	fault[0] = '\0';
}

void vmclock_adopt(int fd)
{
	pthread_mutex_lock(&lock);
	if (!vmclock_is_watched() && map_page(fd) == NULL)
		note_late();
	pthread_mutex_unlock(&lock);
}

void vmclock_retry(void)
{
	static _Atomic time_t tried_s;
	const time_t now_s = time(NULL);

	if (vmclock_is_watched() || tried_s == now_s)
		return;
	tried_s = now_s;
	pthread_mutex_lock(&lock);
	if (!vmclock_is_watched() && open_page(watched_path) == NULL &&
	    vmclock_is_watched())
		note_late();
	pthread_mutex_unlock(&lock);
}

const char *vmclock_fault(void)
{
	return fault;
}
