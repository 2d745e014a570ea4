/* Creates the ClockBound segment and writes it. */
#include "timesyncd/output/clockbound.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/config/config.h"
#include "common/os/log.h"
#include "common/os/vmclock.h"
#include "common/units.h"
#include "shm/seqlock.h"
#include "timesyncd/core/pledge.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/wallbound.h"

#define MAGIC_FIRST  0x414d5a4eu
#define MAGIC_SECOND 0x43420200u

#define REFRESH_S    0.1
#define PACE_SPAN_NS (50 * NS_PER_MS)

enum status {
	STATUS_UNKNOWN = 0,
	STATUS_SYNCHRONIZED = 1,
	STATUS_FREE_RUNNING = 2,
	STATUS_DISRUPTED = 3,
};

/* The layout of ClockBound's protocol, in the host's byte order. */
struct clockbound_segment {
	uint32_t magic[2];
	uint32_t bytes;
	_Atomic uint16_t version;
	_Atomic uint16_t generation; /* odd during a write; 0: never written */
	_Atomic int64_t as_of[2];    /* s and ns of CLOCK_MONOTONIC_COARSE */
	_Atomic int64_t void_after[2];
	_Atomic int64_t bound_ns;
	union {
		struct {
			_Atomic uint32_t drift_ppb;
			uint32_t reserved;
			_Atomic int32_t status; /* never STATUS_DISRUPTED */
		} v1;
		struct {
			_Atomic uint64_t marker;
			_Atomic uint32_t drift_ppb;
			_Atomic int32_t status;
			_Atomic uint8_t has_marker; /* clients check VMClock */
		} v2;
	};
};

#define V1_BYTES 72

_Static_assert(sizeof(struct clockbound_segment) == 80, "version 2");
_Static_assert(offsetof(struct clockbound_segment, bound_ns) == 48,
	       "version 2");
_Static_assert(offsetof(struct clockbound_segment, v2.status) == 68,
	       "version 2");
_Static_assert(offsetof(struct clockbound_segment, v1.status) == 64,
	       "version 1");

/* -- writing --------------------------------------------------------------- */

static void write_segment(struct clockbound *clockbound, enum status status,
			  struct timespec as_of, struct wallbound bound,
			  uint64_t marker)
{
	struct clockbound_segment *segment = clockbound->segment;
	const uint16_t odd = SEQLOCK_GET(segment->generation) | 1;

	SEQLOCK_PUT(segment->generation, odd);
	atomic_thread_fence(memory_order_release);
	SEQLOCK_PUT(segment->as_of[0], as_of.tv_sec);
	SEQLOCK_PUT(segment->as_of[1], as_of.tv_nsec);
	/* Without this daemon nobody sees a step of the wall clock. */
	SEQLOCK_PUT(segment->void_after[0],
		    as_of.tv_sec + WALLBOUND_LIFE_NS / NS_PER_SEC);
	SEQLOCK_PUT(segment->void_after[1], as_of.tv_nsec);
	SEQLOCK_PUT(segment->bound_ns, bound.bound_ns);
	if (clockbound->version == 1) {
		SEQLOCK_PUT(segment->v1.drift_ppb, bound.drift_ppb);
		SEQLOCK_PUT(segment->v1.status, status == STATUS_DISRUPTED
							? STATUS_UNKNOWN
							: (int32_t)status);
	} else {
		SEQLOCK_PUT(segment->v2.marker, marker != 0 ? marker - 1 : 0);
		SEQLOCK_PUT(segment->v2.drift_ppb, bound.drift_ppb);
		SEQLOCK_PUT(segment->v2.status, (int32_t)status);
		SEQLOCK_PUT(segment->v2.has_marker, marker != 0);
	}
	atomic_store_explicit(&segment->generation,
			      odd == UINT16_MAX ? 2 : odd + 1,
			      memory_order_release);
}

/* A client that ignores the status gets an interval that says nothing. */
static const struct wallbound unbounded = {.bound_ns = INT64_C(1) << 60};

static void write_unknown(struct clockbound *clockbound)
{
	write_segment(clockbound, STATUS_UNKNOWN, (struct timespec){0},
		      unbounded, vmclock_marker());
}

/* Boot time is slewed as the wall clock is, but never stepped. */
static void measure_pace(struct clockbound *clockbound,
			 const struct stamps *now)
{
	const struct stamps *last = &clockbound->last;
	const int64_t span_ns = now->raw_ns - last->raw_after_ns;

	if (stamps_compare(last, now) == STAMPS_RAW_DISRUPTED) {
		clockbound->pace_ppb = -1;
		clockbound->last = *now;
	} else if (span_ns >= PACE_SPAN_NS) {
		const int64_t apart_ns = llabs(now->boot_ns - last->boot_ns -
					       (now->raw_ns - last->raw_ns));

		clockbound->pace_ppb =
			(int64_t)((__int128)apart_ns * PPB / span_ns);
		clockbound->last = *now;
	}
}

static bool make_bound(struct clockbound *clockbound,
		       const struct timesync_clock *clock,
		       const struct stamps *now, int64_t step_ns,
		       struct wallbound *bound)
{
	const int64_t ordered_ppb =
		clockbound->host.pace_ppb(clockbound->host.ctx);
	struct timespec tick = {.tv_nsec = 10 * NS_PER_MS};

	(void)clock_getres(CLOCK_MONOTONIC_COARSE, &tick);
	const struct wallbound_host host = {
		.raw_ns = now->raw_ns,
		.raw_after_ns = now->raw_after_ns,
		.wall_ns = now->wall_ns,
		.pace_ppb = MAX(clockbound->pace_ppb,
				MAX(ordered_ppb, clockbound->ordered_ppb)),
		.tick_ns = units_from_timespec(tick),
		.step_ns = step_ns,
	};

	clockbound->ordered_ppb = ordered_ppb;
	if (clockbound->pace_ppb < 0)
		return false;
	if (clockbound->host.pledged != NULL)
		return wallbound_of_cluster(clock, &host, bound);
	return wallbound_make(clock, &host, bound);
}

static void write_bound(struct clockbound *clockbound, int64_t step_ns)
{
	struct wallbound bound = unbounded;
	enum status status = STATUS_UNKNOWN;
	struct timespec as_of = {0};
	struct stamps now;

	if (clockbound->segment == NULL)
		return;
	/* In this order: the age counts from before the reading, and the clock
	 * is DISRUPTED if it does not account for this marker. */
	(void)clock_gettime(CLOCK_MONOTONIC_COARSE, &as_of);
	stamps_read(&now);
	const struct clockbound_host *host = &clockbound->host;
	const struct timesync_clock clock =
		host->pledged != NULL ? host->pledged(host->ctx, now.raw_ns)
				      : *host->clock(host->ctx);

	measure_pace(clockbound, &now);
	if (clock.quality == TIMESYNC_DISRUPTED) {
		status = STATUS_DISRUPTED;
	} else if (make_bound(clockbound, &clock, &now, step_ns, &bound)) {
		status = clock.quality == TIMESYNC_SYNCED ? STATUS_SYNCHRONIZED
							  : STATUS_FREE_RUNNING;
	}
	if (bound.bound_ns < NS_PER_SEC)
		clockbound->narrow_raw_ns = now.raw_ns;
	clockbound->other_epoch = clock.quality == TIMESYNC_SYNCED &&
				  clock.epoch != REFERENCE_EPOCH;
	write_segment(clockbound, status, as_of, bound, now.vm_marker);
}

void clockbound_update(struct clockbound *clockbound)
{
	write_bound(clockbound, 0);
}

/* A bound to UTC holds through every correction towards UTC. */
void clockbound_foresee(struct clockbound *clockbound, int64_t step_ns)
{
	if (clockbound->host.pledged != NULL)
		write_bound(clockbound, step_ns);
}

static void on_refresh(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	clockbound_update(timer->data);
}

static void on_break(struct ev_loop *loop, ev_io *io, int events)
{
	uint64_t count;

	(void)loop;
	(void)events;
	(void)!read(io->fd, &count, sizeof(count));
	clockbound_update(io->data);
}

/* -- the file -------------------------------------------------------------- */

static int open_file(const char *path)
{
	char copy[CONFIG_PATH_MAX];

	snprintf(copy, sizeof(copy), "%s", path);
	const char *dir = dirname(copy);

	/* Clients are of any user, whatever the umask says. */
	if (mkdir(dir, 0755) == 0)
		(void)chmod(dir, 0755);
	return open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NOCTTY,
		    0644);
}

/* An empty file, one that a crash left with zeroes, or a segment. */
static bool may_overwrite(int fd)
{
	struct stat status;
	uint32_t magic = 0;

	if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode) ||
	    pread(fd, &magic, sizeof(magic), 0) < 0)
		return false;
	return status.st_size == 0 || magic == MAGIC_FIRST ||
	       (magic == 0 &&
		status.st_size == sizeof(struct clockbound_segment));
}

/* Returns the fault; NULL: the segment is mapped. */
static const char *map_segment(struct clockbound *clockbound)
{
	struct clockbound_segment *segment;
	int error;

	if (!may_overwrite(clockbound->fd))
		return "it exists, and is no ClockBound segment";
	if (flock(clockbound->fd, LOCK_EX | LOCK_NB) != 0)
		return "another timesyncd writes it";
	/* With its blocks in place, a full disk cannot cause SIGBUS. */
	error = posix_fallocate(clockbound->fd, 0, sizeof(*segment));
	if (error != 0)
		return strerror(error);
	(void)fchmod(clockbound->fd, 0644);
	segment = mmap(NULL, sizeof(*segment), PROT_READ | PROT_WRITE,
		       MAP_SHARED, clockbound->fd, 0);
	if (segment == MAP_FAILED)
		return strerror(errno);
	/* Clients of version 1 would misread the other layout. */
	if (segment->version != 0 && segment->version != clockbound->version) {
		munmap(segment, sizeof(*segment));
		return "the file is a segment of another clockbound_version";
	}
	clockbound->segment = segment;
	write_unknown(clockbound);
	segment->magic[0] = MAGIC_FIRST;
	segment->magic[1] = MAGIC_SECOND;
	segment->bytes = clockbound->version == 1 ? V1_BYTES : sizeof(*segment);
	segment->version = clockbound->version;
	return NULL;
}

static void start_watchers(struct clockbound *clockbound)
{
	stamps_read(&clockbound->last);
	clockbound->narrow_raw_ns = clockbound->last.raw_ns;
	ev_timer_init(&clockbound->refresh, on_refresh, REFRESH_S, REFRESH_S);
	ev_io_init(&clockbound->breaks, on_break, stamps_open_breaks(),
		   EV_READ);
	clockbound->refresh.data = clockbound->breaks.data = clockbound;
	ev_timer_start(clockbound->loop, &clockbound->refresh);
	if (clockbound->breaks.fd >= 0)
		ev_io_start(clockbound->loop, &clockbound->breaks);
}

void clockbound_open(struct clockbound *clockbound, struct ev_loop *loop,
		     const char *path, uint16_t version,
		     const struct clockbound_host *host)
{
	const char *why;

	*clockbound = (struct clockbound){.host = *host,
					  .loop = loop,
					  .path = path,
					  .version = version,
					  .pace_ppb = -1};
	if (path[0] == '\0')
		return;
	clockbound->fd = open_file(path);
	why = clockbound->fd < 0 ? strerror(errno) : map_segment(clockbound);
	if (why == NULL) {
		start_watchers(clockbound);
		return;
	}
	if (clockbound->fd >= 0)
		close(clockbound->fd);
	snprintf(clockbound->fault, sizeof(clockbound->fault),
		 "%s: %s; remove the cause and restart timesyncd", path, why);
	log_warn("no ClockBound segment: %s", clockbound->fault);
}

void clockbound_close(struct clockbound *clockbound)
{
	if (clockbound->segment == NULL)
		return;
	write_unknown(clockbound);
	ev_timer_stop(clockbound->loop, &clockbound->refresh);
	ev_io_stop(clockbound->loop, &clockbound->breaks);
	if (clockbound->breaks.fd >= 0)
		close(clockbound->breaks.fd);
	munmap(clockbound->segment, sizeof(*clockbound->segment));
	close(clockbound->fd);
	clockbound->segment = NULL;
}

/* A start or a step costs one life of a pledge, and is no fault. */
static const char *cluster_fault(const struct clockbound *clockbound)
{
	if (clockbound->last.raw_ns - clockbound->narrow_raw_ns <
	    2 * PLEDGE_LIFE_NS)
		return "";
	if (SEQLOCK_GET(clockbound->segment->bound_ns) == unbounded.bound_ns)
		return "no bound among the nodes; this host must be a node, "
		       "and reach a majority that has clockbound_cluster set";
	return "the bound among the nodes is over 1 s, because their clocks "
	       "differ or were set back; see raftfs-timesyncd(8)";
}

const char *clockbound_fault(struct clockbound *clockbound)
{
	struct stat status;

	if (clockbound->segment == NULL)
		return clockbound->fault;
	if (fstat(clockbound->fd, &status) == 0 && status.st_nlink == 0) {
		snprintf(clockbound->fault, sizeof(clockbound->fault),
			 "%s was removed; restart timesyncd", clockbound->path);
		return clockbound->fault;
	}
	if (clockbound->host.pledged != NULL)
		return cluster_fault(clockbound);
	return clockbound->other_epoch
		       ? "cluster time is not UTC; set time_sync.reference to "
			 "ntp or system on the nodes, or clockbound_cluster"
		       : "";
}
