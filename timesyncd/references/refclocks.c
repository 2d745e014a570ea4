/* Devices and sockets of reference clocks: opening, asking, and their faults.
 */
#include "timesyncd/references/refclocks.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/check.h"
#include "common/evidence.h"
#include "common/os/clock.h"
#include "common/config/config_refclocks.h"
#include "common/os/log.h"
#include "common/units.h"
#include "timesyncd/disk/leaplist.h"
#include "timesyncd/references/opener.h"
#include "timesyncd/references/phc.h"
#include "timesyncd/net/stamps.h"

#define GAP_NS		     (NS_PER_SEC / 4)
#define SAMPLE_WAIT_S	     5.0
#define SAMPLE_AGE_MAX_NS    (2 * NS_PER_SEC)
#define DATAGRAMS_PER_WAKEUP 16
#define LEAPLIST_EVERY_NS    (600 * NS_PER_SEC)
/* A clock whose fault comes and goes is logged no more often. */
#define LOG_EVERY_NS (60 * NS_PER_SEC)

#define REFID_PHC  0x50484300u /* "PHC" */
#define REFID_SOCK 0x534f434bu /* "SOCK" */

_Static_assert(CONFIG_NODES_MAX - 1 + CONFIG_SERVERS_MAX +
			       CONFIG_REFCLOCKS_MAX <=
		       TIMESYNC_PEERS_MAX,
	       "the core has room for all nodes and references");

struct refclock {
	struct refclocks *all;
	struct config_refclock config;
	uint32_t id;
	bool asked;
	ev_timer timeout;
	struct refclock_base base;
	enum timesync_leap leap; /* of its last reading */
	bool has_seconds;	 /* it answers, and not with pulses */

	const char *fault; /* static text; NULL: the last reading was good */
	int fault_errno;   /* 0: none belongs to it */
	const char *fault_told;
	int64_t told_raw_ns;

	ino_t inode; /* of its path, when it was last opened; 0: never */
	struct phc phc;

	ev_io socket;	       /* fd -1: not bound */
	struct stamps last;    /* at the last datagram or request */
	int64_t steady_raw_ns; /* older samples may precede a step of the wall
				* clock */
	bool has_datagram;     /* since the request */
};

struct refclocks {
	struct ev_loop *loop;
	const struct config *config;
	struct references_host host;
	uint32_t rho_ppb;
	struct leaplist leaplist;
	int64_t leaplist_raw_ns; /* when it was loaded */
	uint32_t count;
	struct refclock list[CONFIG_REFCLOCKS_MAX];
};

/* -- faults and answers ---------------------------------------------------- */

static void explain(const struct refclock *clock, char *text, size_t bytes)
{
	snprintf(text, bytes, "%s%s%s",
		 clock->fault != NULL ? clock->fault : "",
		 clock->fault_errno != 0 ? ": " : "",
		 clock->fault_errno != 0 ? strerror(clock->fault_errno) : "");
}

/* Returns false, for the caller to pass on. */
static bool note_fault(struct refclock *clock, const char *fault, int error)
{
	int64_t raw_ns = clock_raw_ns();
	char text[256];

	clock->fault = fault;
	clock->fault_errno = error;
	if (fault == clock->fault_told ||
	    (clock->told_raw_ns != 0 &&
	     raw_ns - clock->told_raw_ns < LOG_EVERY_NS))
		return false;
	explain(clock, text, sizeof(text));
	log_warn("reference clock %s: %s", clock->config.path, text);
	clock->fault_told = fault;
	clock->told_raw_ns = raw_ns;
	return false;
}

static void end_exchange(struct refclock *clock)
{
	clock->asked = false;
	ev_timer_stop(clock->all->loop, &clock->timeout);
}

static void refresh_leaplist(struct refclocks *all, int64_t raw_ns)
{
	if (all->leaplist_raw_ns != 0 &&
	    raw_ns - all->leaplist_raw_ns < LEAPLIST_EVERY_NS)
		return;
	(void)leaplist_load(LEAPLIST_PATH, &all->leaplist);
	all->leaplist_raw_ns = raw_ns;
}

/* A PTP clock or a pulse cannot announce a leap second, so the list does. */
static void announce_by_list(struct refclock *clock,
			     const struct refclock_reading *reading)
{
	const struct leaplist *list = &clock->all->leaplist;
	const int64_t unix_s =
		(reading->raw_ns + reading->offset_ns) / NS_PER_SEC;

	if (clock->leap == TIMESYNC_LEAP_NONE && list->count > 0)
		(void)leaplist_at_tai(
			list, unix_s + leaplist_for_kernel(list, unix_s, 0),
			&clock->leap);
}

static bool convert_tai(struct refclock *clock,
			struct refclock_reading *reading)
{
	const struct refclocks *all = clock->all;

	if (all->leaplist.count == 0)
		return note_fault(
			clock,
			"tai needs " LEAPLIST_PATH
			", which is missing or damaged; install tzdata",
			0);
	reading->offset_ns -=
		NS_PER_SEC *
		leaplist_at_tai(&all->leaplist,
				(reading->raw_ns + reading->offset_ns) /
					NS_PER_SEC,
				&clock->leap);
	return true;
}

/* A pulse knows of no leap second. It votes as the clock that numbers it. */
static bool number_pulse(struct refclock *clock,
			 struct refclock_reading *reading)
{
	const struct refclocks *all = clock->all;
	const struct timesync_clock *utc = all->host.clock(all->host.ctx);

	if (!refclock_number_pulse(reading, utc, clock_raw_ns()))
		return note_fault(clock,
				  "it sends pulses, which need another source "
				  "that gives UTC within 0.4 s",
				  0);
	if (clock->leap != TIMESYNC_LEAP_NONE)
		return true;
	clock->leap = utc->leap;
	for (uint32_t i = 0; i < all->count; i++)
		if (all->list[i].has_seconds)
			clock->leap = all->list[i].leap;
	return true;
}

/* Gives the core a reading. False: it is of no use, and the fault is noted. */
static bool answer(struct refclock *clock, struct refclock_reading reading,
		   bool pulse)
{
	const struct refclocks *all = clock->all;
	struct timesync_exchange exchange;

	reading.offset_ns += clock->config.offset_ns;
	reading.error_ns += clock->config.error_ns;
	clock->has_seconds = !pulse;
	refresh_leaplist(clock->all, reading.raw_ns);
	if (pulse ? !number_pulse(clock, &reading)
		  : clock->config.tai && !convert_tai(clock, &reading))
		return false;
	if (!evidence_is_date(reading.raw_ns + reading.offset_ns))
		return note_fault(clock,
				  "its date is over a year before this release",
				  0);
	if (pulse || clock->config.kind == CONFIG_REFCLOCK_PHC)
		announce_by_list(clock, &reading);
	exchange = refclock_exchange(&clock->base, &reading, clock_raw_ns(),
				     all->rho_ppb);
	exchange.peer = clock->id;
	exchange.server_clock.leap = clock->leap;
	if (clock->fault_told != NULL)
		log_notice("reference clock %s answers now",
			   clock->config.path);
	clock->fault = clock->fault_told = NULL;
	clock->fault_errno = 0;
	end_exchange(clock);
	all->host.replied(all->host.ctx, &exchange);
	return true;
}

/* -- PTP hardware clocks --------------------------------------------------- */

static void close_phc(struct refclock *clock)
{
	if (clock->phc.fd >= 0)
		close(clock->phc.fd);
	clock->phc = (struct phc){.fd = -1};
}

static bool read_phc(struct refclock *clock)
{
	struct refclock_reading reading;
	int error;

	if (clock->phc.fd < 0)
		return false;
	error = phc_read(&clock->phc, &reading);
	if (error == EAGAIN)
		error = phc_read(&clock->phc, &reading);
	if (error == 0) {
		if (clock->base.count == 0 && clock->fault == NULL)
			log_info("reference clock %s is read by %s",
				 clock->config.path,
				 phc_method_name(clock->phc.method));
		clock->leap = TIMESYNC_LEAP_NONE;
		return answer(clock, reading, false);
	}
	if (error == ENODEV)
		close_phc(clock);
	if (error == ERANGE)
		return note_fault(
			clock,
			"its time is not between the years 2000 and 2100", 0);
	if (error == ENOTTY)
		return note_fault(clock, "it is no PTP hardware clock", 0);
	return note_fault(clock, "cannot read the device", error);
}

/* -- sockets --------------------------------------------------------------- */

/* Returns the cross-reading before this one. */
static struct stamps read_clocks(struct refclock *clock)
{
	struct stamps before = clock->last;

	stamps_read(&clock->last);
	if (stamps_wall_jumped(&before, &clock->last))
		clock->steady_raw_ns = clock->last.raw_ns + SAMPLE_AGE_MAX_NS;
	return before;
}

static void take_datagram(struct refclock *clock, const void *data,
			  size_t bytes)
{
	const struct stamps before = read_clocks(clock);
	const struct stamps *now = &clock->last;
	struct refclock_reading reading;
	struct refclock_sample sample;
	const char *fault = refclock_decode(data, bytes, &sample);

	if (!clock->asked || now->raw_ns < clock->steady_raw_ns)
		return;
	clock->has_datagram = true;
	if (fault == NULL &&
	    (sample.wall_ns > now->wall_ns ||
	     now->wall_ns - sample.wall_ns > SAMPLE_AGE_MAX_NS))
		fault = "a sample is from the future, or older than 2 s";
	if (fault != NULL) {
		(void)note_fault(clock, fault, 0);
		return;
	}
	reading.raw_ns =
		stamps_raw_of(&before, now, sample.wall_ns, &reading.error_ns);
	reading.offset_ns = sample.wall_ns + sample.offset_ns - reading.raw_ns;
	clock->leap = sample.leap;
	(void)answer(clock, reading, sample.pulse);
}

static void on_readable(struct ev_loop *loop, ev_io *io, int events)
{
	(void)loop;
	(void)events;
	for (int i = 0; i < DATAGRAMS_PER_WAKEUP; i++) {
		uint8_t data[64];
		ssize_t bytes = recv(io->fd, data, sizeof(data), 0);

		if (bytes < 0)
			return;
		take_datagram(io->data, data, (size_t)bytes);
	}
}

static void close_socket(struct refclock *clock)
{
	if (clock->socket.fd < 0)
		return;
	ev_io_stop(clock->all->loop, &clock->socket);
	close(clock->socket.fd);
	ev_io_set(&clock->socket, -1, EV_READ);
}

static void explain_silence(struct refclock *clock)
{
	if (clock->socket.fd >= 0 && !clock->has_datagram)
		(void)note_fault(clock,
				 "no sample for 5 s; start the sender, such as "
				 "gpsd, after timesyncd",
				 0);
}

/* -- opening --------------------------------------------------------------- */

/* 0: the path does not exist. The sandbox does not restrict stat(2). */
static ino_t inode_of(const struct refclock *clock)
{
	struct stat status;

	return stat(clock->config.path, &status) == 0 ? status.st_ino : 0;
}

static bool open_clock(struct refclock *clock)
{
	const bool is_socket = clock->config.kind == CONFIG_REFCLOCK_SOCK;
	const int fd =
		opener_open(clock->all->config,
			    OPENER_REFCLOCK + clock->id - REFCLOCK_ID(0));

	if (fd < 0 && errno == EINPROGRESS)
		return false;
	if (fd < 0 && is_socket)
		return note_fault(clock, "cannot create the socket", errno);
	if (fd < 0)
		return note_fault(
			clock,
			errno == EACCES || errno == EPERM
				? "let the daemons' user read the device"
				: "cannot open the device",
			errno);
	clock->inode = inode_of(clock);
	if (is_socket) {
		ev_io_set(&clock->socket, fd, EV_READ);
		ev_io_start(clock->all->loop, &clock->socket);
	} else {
		clock->phc.fd = fd;
	}
	return true;
}

bool refclocks_look(struct refclocks *refclocks)
{
	bool appeared = false;

	for (uint32_t i = 0; i < refclocks->count; i++) {
		struct refclock *clock = &refclocks->list[i];
		const ino_t inode = clock->inode;

		/* A sender that is connected needs no name. */
		if (clock->fault != NULL &&
		    (inode == 0 || inode_of(clock) != inode)) {
			close_socket(clock);
			close_phc(clock);
		}
		if (clock->socket.fd < 0 && clock->phc.fd < 0 &&
		    open_clock(clock))
			appeared |= clock->inode != inode;
	}
	return appeared;
}

/* -- asking ---------------------------------------------------------------- */

/* Also reads a PHC, which must not answer within refclocks_ask(). */
static void on_timeout(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct refclock *clock = timer->data;
	const struct references_host *host = &clock->all->host;

	(void)loop;
	(void)events;
	if (clock->config.kind == CONFIG_REFCLOCK_SOCK)
		explain_silence(clock);
	else if (read_phc(clock))
		return;
	clock->has_seconds = false;
	end_exchange(clock);
	host->failed(host->ctx, clock->id, clock->fault);
}

void refclocks_ask(struct refclocks *refclocks, uint32_t id)
{
	CHECK(id - REFCLOCK_ID(0) < refclocks->count);

	struct refclock *clock = &refclocks->list[id - REFCLOCK_ID(0)];
	bool waits = clock->config.kind == CONFIG_REFCLOCK_SOCK;

	CHECK(!clock->asked);
	clock->asked = true;
	clock->has_datagram = false;
	if (waits)
		(void)read_clocks(clock);
	ev_now_update(refclocks->loop);
	clock->timeout.repeat = waits ? SAMPLE_WAIT_S : 1e-6;
	ev_timer_again(refclocks->loop, &clock->timeout);
}

/* -- what others see ------------------------------------------------------- */

void refclocks_settings(const struct refclocks *refclocks,
			struct timesync_config *settings)
{
	for (uint32_t i = 0; i < refclocks->count; i++) {
		uint32_t at = settings->peer_count++;

		CHECK(at < TIMESYNC_PEERS_MAX);
		settings->peers[at] = refclocks->list[i].id;
		settings->peer_drift_ppb[at] = 0;
		settings->peer_gap_ns[at] = GAP_NS;
	}
}

bool refclocks_rank(const struct refclocks *refclocks, uint32_t id,
		    uint8_t *stratum, uint32_t *refid)
{
	uint32_t index = id - REFCLOCK_ID(0);

	if (index >= refclocks->count || refclocks->list[index].base.count == 0)
		return false;
	*stratum = 0;
	*refid = refclocks->list[index].config.kind == CONFIG_REFCLOCK_PHC
			 ? REFID_PHC
			 : REFID_SOCK;
	return true;
}

uint32_t refclocks_rows(const struct refclocks *refclocks,
			struct references_row *rows)
{
	for (uint32_t i = 0; i < refclocks->count; i++) {
		const struct refclock *clock = &refclocks->list[i];

		rows[i] = (struct references_row){.id = clock->id,
						  .name = clock->config.path};
		explain(clock, rows[i].why, sizeof(rows[i].why));
	}
	return refclocks->count;
}

/* -- life ------------------------------------------------------------------ */

struct refclocks *refclocks_new(struct ev_loop *loop,
				const struct config *config,
				const struct references_host *host)
{
	const struct config_refclocks listed = config_refclocks_of(config);
	struct refclocks *refclocks = calloc(1, sizeof(*refclocks));

	if (refclocks == NULL)
		return NULL;
	refclocks->loop = loop;
	refclocks->config = config;
	refclocks->host = *host;
	refclocks->rho_ppb = (uint32_t)(config->time_sync.max_rate_ppm * 1000);
	refclocks->count = listed.count;
	for (uint32_t i = 0; i < listed.count; i++) {
		struct refclock *clock = &refclocks->list[i];

		*clock = (struct refclock){.all = refclocks,
					   .config = listed.list[i],
					   .id = REFCLOCK_ID(i),
					   .phc.fd = -1};
		ev_init(&clock->timeout, on_timeout);
		ev_io_init(&clock->socket, on_readable, -1, EV_READ);
		clock->timeout.data = clock->socket.data = clock;
		stamps_read(&clock->last);
		(void)open_clock(clock);
	}
	return refclocks;
}

void refclocks_free(struct refclocks *refclocks)
{
	if (refclocks == NULL)
		return;
	for (uint32_t i = 0; i < refclocks->count; i++) {
		struct refclock *clock = &refclocks->list[i];

		ev_timer_stop(refclocks->loop, &clock->timeout);
		close_socket(clock);
		close_phc(clock);
	}
	free(refclocks);
}
