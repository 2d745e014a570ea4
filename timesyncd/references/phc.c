/* The three ioctls that compare a PTP hardware clock with the host's clocks. */
#include "timesyncd/references/phc.h"

#include <errno.h>
#include <linux/ptp_clock.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/param.h>

#include "common/units.h"
#include "timesyncd/net/stamps.h"

/* The loop waits for the device. One on a slow bus gives fewer samples. */
#define BUDGET_NS NS_PER_MS

/* The device was read between two readings of the wall clock. */
struct sample {
	struct ptp_clock_time before, device, after;
	struct ptp_clock_time raw; /* at that instant; 0: not given */
};

static int64_t in_ns(struct ptp_clock_time time)
{
	return time.sec * NS_PER_SEC + time.nsec;
}

/* The three functions below return false with errno set. */
static bool sample_precise(int fd, struct sample *samples, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		struct ptp_sys_offset_precise got = {0};

		if (ioctl(fd, PTP_SYS_OFFSET_PRECISE, &got) != 0)
			return false;
		samples[i] = (struct sample){got.sys_realtime, got.device,
					     got.sys_realtime, got.sys_monoraw};
	}
	return true;
}

static bool sample_extended(int fd, struct sample *samples, uint32_t count)
{
	struct ptp_sys_offset_extended got = {.n_samples = count};

	if (ioctl(fd, PTP_SYS_OFFSET_EXTENDED, &got) != 0)
		return false;
	for (uint32_t i = 0; i < count; i++)
		samples[i] = (struct sample){.before = got.ts[i][0],
					     .device = got.ts[i][1],
					     .after = got.ts[i][2]};
	return true;
}

static bool sample_plain(int fd, struct sample *samples, uint32_t count)
{
	struct ptp_sys_offset got = {.n_samples = count};

	if (ioctl(fd, PTP_SYS_OFFSET, &got) != 0)
		return false;
	for (size_t i = 0; i < count; i++)
		samples[i] = (struct sample){.before = got.ts[2 * i],
					     .device = got.ts[2 * i + 1],
					     .after = got.ts[2 * i + 2]};
	return true;
}

static const struct {
	const char *name;
	bool (*sample)(int fd, struct sample *samples, uint32_t count);
} methods[PHC_METHODS] = {
	[PHC_PRECISE] = {"PTP_SYS_OFFSET_PRECISE", sample_precise},
	[PHC_EXTENDED] = {"PTP_SYS_OFFSET_EXTENDED", sample_extended},
	[PHC_PLAIN] = {"PTP_SYS_OFFSET", sample_plain},
};

const char *phc_method_name(enum phc_method method)
{
	return methods[method].name;
}

static struct refclock_reading convert(const struct sample *sample,
				       const struct stamps *first,
				       const struct stamps *last)
{
	int64_t half_ns = (in_ns(sample->after) - in_ns(sample->before)) / 2;
	struct refclock_reading reading = {.raw_ns = in_ns(sample->raw)};

	/* The kernel's raw time is not ours in a time namespace. */
	if (reading.raw_ns < first->raw_ns ||
	    reading.raw_ns > last->raw_after_ns) {
		reading.raw_ns = stamps_raw_of(first, last,
					       in_ns(sample->before) + half_ns,
					       &reading.error_ns);
		/* The wall clock may be slewed by 10 %. */
		reading.error_ns += llabs(half_ns) + llabs(half_ns) / 8 + 1;
	}
	reading.offset_ns = in_ns(sample->device) - reading.raw_ns;
	return reading;
}

static int read_by(struct phc *phc, enum phc_method method,
		   struct refclock_reading *reading)
{
	struct refclock_reading readings[PTP_MAX_SAMPLES];
	struct sample samples[PTP_MAX_SAMPLES];
	struct stamps first, last;
	uint32_t count = (uint32_t)MAX(
		3, MIN(PTP_MAX_SAMPLES, BUDGET_NS / (phc->cost_ns + 1)));

	stamps_read(&first);
	if (!methods[method].sample(phc->fd, samples, count))
		return errno;
	stamps_read(&last);
	phc->cost_ns = (last.raw_ns - first.raw_after_ns) / count;
	if (stamps_wall_jumped(&first, &last))
		return EAGAIN;
	for (uint32_t i = 0; i < count; i++) {
		if (!refclock_is_set(samples[i].device.sec))
			return ERANGE;
		readings[i] = convert(&samples[i], &first, &last);
	}
	*reading = refclock_mean(readings, count);
	return 0;
}

/* Each reading begins with the best method: a driver may refuse it for a while,
 * as ptp_kvm does while the host's clock source is not the TSC. */
int phc_read(struct phc *phc, struct refclock_reading *reading)
{
	int error = ENOTTY;

	for (enum phc_method method = 0; method < PHC_METHODS; method++) {
		error = read_by(phc, method, reading);
		if (error == 0)
			phc->method = method;
		if (error == 0 || error == EAGAIN || error == ERANGE)
			break;
	}
	return error;
}
