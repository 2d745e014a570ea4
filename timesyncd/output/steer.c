/* The one place that sets a clock. */
#include "timesyncd/output/steer.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "timesyncd/net/stamps.h"

#define TAI_READ_EVERY_NS  (3600 * NS_PER_SEC)
/* A faster rate at the start is the slew of a daemon that was killed. */
#define FOUND_RATE_MAX_PPB 900000

static int adjust_kernel(struct timex *kernel)
{
	return clock_adjtime(CLOCK_REALTIME, kernel);
}

/* With modes of 0 it only reads. A failure ends all steering. */
static bool call_kernel(struct steer *steer, struct timex change)
{
	if (!steer->on)
		return false;
	if (steer->adjust(&change) >= 0) {
		steer->kernel = change;
		return true;
	}
	steer->refusal = errno == EPERM ? "CAP_SYS_TIME is missing" :
					  "the kernel refuses";
	log_warn("this host's clock is not disciplined: %s", steer->refusal);
	steer->on = false;
	return false;
}

static void set_kernel(struct steer *steer,
		       const struct sysclock_orders *orders)
{
	struct timex change = {
		.modes = ADJ_FREQUENCY | ADJ_TICK | ADJ_STATUS | ADJ_MAXERROR |
			 ADJ_ESTERROR,
		.status = orders->synchronised ? 0 : STA_UNSYNC,
		.maxerror = orders->maxerror_us,
		.esterror = orders->esterror_us,
	};
	int64_t tick, freq;

	sysclock_kernel_rate(orders->rate_ppb, &tick, &freq);
	change.tick = tick;
	change.freq = freq;
	if (orders->leap != TIMESYNC_LEAP_NONE)
		change.status |= orders->leap == TIMESYNC_LEAP_INSERT ?
					 STA_INS :
					 STA_DEL;
	if (call_kernel(steer, change))
		stamps_note_rate(orders->rate_ppb, clock_raw_ns());
}

/* Another daemon may have left an offset to adjtime(3) or to the kernel's loop.
 * The loop slews its offset even when it is off, but takes a new one only when
 * it is on. set_kernel() must follow. */
static void cancel_offsets(struct steer *steer)
{
	call_kernel(steer, (struct timex){ .modes = ADJ_OFFSET_SINGLESHOT });
	call_kernel(steer, (struct timex){ .modes = ADJ_STATUS | ADJ_OFFSET,
					   .status = STA_PLL | STA_UNSYNC });
}

void steer_init(struct steer *steer, const struct aim *aim, struct story story,
		int (*adjust)(struct timex *kernel))
{
	struct sysclock_orders orders;
	int64_t rate_ppb;

	*steer = (struct steer){
		.on = true,
		.adjust = adjust != NULL ? adjust : adjust_kernel,
	};
	if (!call_kernel(steer, (struct timex){ .modes = 0 }))
		return;
	rate_ppb = sysclock_rate_ppb(steer->kernel.tick, steer->kernel.freq);
	if (aim->has_learnt)
		rate_ppb = aim->learnt_ppb;
	else if (llabs(rate_ppb) > FOUND_RATE_MAX_PPB)
		rate_ppb = 0;
	sysclock_init(&steer->sysclock, rate_ppb, story, &orders);
	/* This also shows whether the process has the privilege. */
	cancel_offsets(steer);
	set_kernel(steer, &orders);
}

/* -- another daemon -------------------------------------------------------- */

static void warn_of_rival(const char *deed)
{
	log_warn("another program %s this host's clock: stop chronyd, ntpd, "
		 "systemd-timesyncd or a hypervisor's agent, or turn "
		 "discipline_system_clock off",
		 deed);
}

static void look_for_rival(struct steer *steer, int64_t raw_ns)
{
	const struct timex left = steer->kernel;

	if (!call_kernel(steer, (struct timex){ .modes = 0 }) ||
	    (steer->kernel.freq == left.freq &&
	     steer->kernel.tick == left.tick &&
	     !(steer->kernel.status & ~left.status & (STA_PLL | STA_FLL))))
		return;
	cancel_offsets(steer);
	if (rival_steered(&steer->rival, raw_ns))
		warn_of_rival("steers");
}

void steer_note_step(struct steer *steer, const struct aim *aim,
		     const struct stamps *now, int64_t by_ns)
{
	const struct interval time = aim_at(aim, now->raw_ns);

	if (!steer->on || steer->sysclock.leaping || interval_is_empty(time))
		return;
	if (rival_stepped(&steer->rival, now->raw_ns, by_ns,
			  now->wall_ns - time.low_ns -
				  (time.high_ns - time.low_ns) / 2))
		warn_of_rival("keeps stepping");
}

/* -- TAI ------------------------------------------------------------------- */

/* Returns what is wrong with the list, or NULL. The last good one stays. */
static const char *read_tai_list(struct steer *steer, int64_t unix_s)
{
	if (!leaplist_load(LEAPLIST_PATH, &steer->tai))
		return "is missing or damaged, so the TAI offset is not set";
	if (unix_s >= steer->tai.expires_s)
		return "has expired, so the TAI offset may be too small";
	return NULL;
}

static void keep_tai(struct steer *steer, const struct stamps *now)
{
	const int64_t unix_s = now->wall_ns / NS_PER_SEC;
	int32_t offset_s;

	if (now->raw_ns >= steer->tai_due_raw_ns) {
		const char *trouble = read_tai_list(steer, unix_s);

		if (trouble != NULL && trouble != steer->tai_trouble)
			log_warn(LEAPLIST_PATH " %s: install a current tzdata",
				 trouble);
		steer->tai_trouble = trouble;
		steer->tai_due_raw_ns = now->raw_ns + TAI_READ_EVERY_NS;
	}
	offset_s = leaplist_for_kernel(&steer->tai, unix_s, steer->kernel.tai);
	if (offset_s != steer->kernel.tai &&
	    call_kernel(steer, (struct timex){ .modes = ADJ_TAI,
					       .constant = offset_s }))
		log_notice("the kernel's TAI offset is now %" PRId32 " s",
			   offset_s);
}

/* -- steering -------------------------------------------------------------- */

static void step_clock(struct steer *steer, int64_t by_ns, const char *to)
{
	struct timex change = { .modes = ADJ_SETOFFSET };

	/* The kernel wants a fraction that is not negative. */
	change.time.tv_sec = by_ns / NS_PER_SEC;
	change.time.tv_usec = by_ns % NS_PER_SEC / NS_PER_US;
	if (change.time.tv_usec < 0) {
		change.time.tv_sec--;
		change.time.tv_usec += NS_PER_SEC / NS_PER_US;
	}
	if (call_kernel(steer, change))
		log_notice("stepped this host's clock by %+.6f s to %s",
			   (double)by_ns / 1e9, to);
}

bool steer_raise(struct steer *steer, int64_t by_ns)
{
	step_clock(steer, by_ns, "the date that was saved before the boot");
	return steer->on;
}

void steer_set(struct steer *steer, int64_t by_ns)
{
	if (steer->foresee != NULL)
		steer->foresee(steer->foresee_ctx, by_ns);
	step_clock(steer, by_ns, "the date that was set");
}

int64_t steer_follow(struct steer *steer, const struct sysclock_config *config,
		     const struct aim *aim)
{
	struct sysclock_orders orders;
	struct stamps now;
	int64_t half_ns;

	if (!steer->on)
		return 0;
	stamps_read(&now);
	half_ns = (now.raw_after_ns - now.raw_ns + 1) / 2;
	steer->sysclock.config = *config;
	if (aim->orders != steer->sysclock.aim_orders)
		rival_forget_steps(&steer->rival);
	sysclock_follow(&steer->sysclock, aim, now.raw_ns + half_ns,
			now.wall_ns, half_ns, &orders);
	if (!orders.set)
		return 0;
	if (steer->foresee != NULL)
		steer->foresee(steer->foresee_ctx, orders.step_ns);
	look_for_rival(steer, now.raw_ns);
	if (orders.step_ns != 0)
		step_clock(steer, orders.step_ns,
			   aim->kind == AIM_UTC ? "UTC" :
						  "the cluster's own time");
	set_kernel(steer, &orders);
	/* The kernel counts a leap second that it makes. */
	if (orders.synchronised && !steer->sysclock.leaping)
		keep_tai(steer, &now);
	return steer->on ? orders.step_ns : 0;
}

void steer_was_set(struct steer *steer)
{
	sysclock_was_set(&steer->sysclock);
}

void steer_leave(struct steer *steer)
{
	struct sysclock_orders orders;

	if (!steer->on)
		return;
	sysclock_leave(&steer->sysclock, &orders);
	if (orders.set)
		set_kernel(steer, &orders);
}

/* -- status ---------------------------------------------------------------- */

#define SAY_FAULT(...) snprintf(steer->fault, sizeof(steer->fault), __VA_ARGS__)

static void add_rival(struct steer *steer, int64_t raw_ns)
{
	const size_t used = strlen(steer->fault);

	snprintf(steer->fault + used, sizeof(steer->fault) - used,
		 "%sanother program steers it too, last %" PRId64
		 " s ago; stop chronyd, ntpd, systemd-timesyncd or a "
		 "hypervisor's agent",
		 used > 0 ? "; " : "",
		 (int64_t)((raw_ns - steer->rival.seen_ns) / NS_PER_SEC));
}

static void describe_fault(struct steer *steer, const struct aim *aim,
			   bool wants_utc, int64_t ahead_ns, int64_t raw_ns)
{
	const bool has_aim = aim->proven || aim->foreign;
	char remedy[SYSCLOCK_REMEDY_BYTES];

	steer->fault[0] = '\0';
	if (!steer->on)
		SAY_FAULT("%s", steer->refusal);
	else if (llabs(ahead_ns) > SYSCLOCK_WRONG_NS)
		SAY_FAULT("it is %.3f s %s; %s", (double)llabs(ahead_ns) / 1e9,
			  ahead_ns > 0 ? "ahead" : "behind",
			  sysclock_remedy(&steer->sysclock, aim, remedy));
	else if (!has_aim && wants_utc)
		SAY_FAULT("there is no bound to UTC; it %s",
			  aim->kind == AIM_CLUSTER ?
				  "follows the cluster's own time" :
				  "keeps its rate");
	else if (!has_aim)
		SAY_FAULT("cluster time is not synchronised");
	if (steer->on && rival_is_active(&steer->rival, raw_ns))
		add_rival(steer, raw_ns);
}

void steer_status(struct steer *steer, const struct aim *aim, bool wants_utc,
		  DistributedFs__TimesyncStatus *status)
{
	struct stamps now;
	struct interval time;

	if (!steer->on && steer->refusal == NULL)
		return;
	stamps_read(&now);
	time = aim_at(aim, now.raw_ns);
	if (!interval_is_empty(time))
		status->host_offset_ns = now.wall_ns - time.low_ns -
					 (time.high_ns - time.low_ns) / 2;
	describe_fault(steer, aim, wants_utc, status->host_offset_ns,
		       now.raw_ns);
	status->steers = true;
	status->steer_fault = steer->fault;
	status->tai_offset_s = (uint32_t)steer->kernel.tai;
}
