/* Compares three waits with one limit. */
#include "storaged/server/sickness.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/log/read_barrier.h"
#include "storaged/log/submit.h"
#include "storaged/disk/direct.h"
#include "storaged/disk/disk.h"

/* A little less than two ticks of serve.c. */
#define SICK_NS (950 * NS_PER_MS)

struct probe {
	struct work work; /* first: a work is its probe */
	void (*done)(void *ctx);
	void *ctx;
	char path[CONFIG_PATH_MAX + 32];
};

/* Only the duration counts. Errors are the scrub's matter. */
static void read_disk(struct work *work)
{
	const struct probe *probe = (struct probe *)work;
	const int fd = disk_open_uncached(AT_FDCWD, probe->path);
	_Alignas(DIRECT_ALIGN_BYTES) uint8_t block[DIRECT_ALIGN_BYTES];

	if (fd < 0)
		return;
	(void)!pread(fd, block, sizeof(block), 0);
	close(fd);
}

static void on_disk_read(struct work *work)
{
	struct probe *probe = (struct probe *)work;

	probe->done(probe->ctx);
	free(probe);
}

void sickness_await_disk(struct sickness *sickness, void (*done)(void *ctx),
			 void *ctx)
{
	struct probe *probe = malloc(sizeof(*probe));

	CHECK(probe != NULL);
	*probe =
		(struct probe){.work = {.run = read_disk, .done = on_disk_read},
			       .done = done,
			       .ctx = ctx};
	snprintf(probe->path, sizeof(probe->path), "%s/storaged/mark",
		 sickness->deps.rt->config->data_dir);
	work_submit(sickness->deps.pool, &probe->work);
}

static void on_probed(void *sickness)
{
	((struct sickness *)sickness)->probe_raw_ns = 0;
}

void sickness_probe_disk(struct sickness *sickness)
{
	if (sickness->probe_raw_ns != 0)
		return;
	sickness->probe_raw_ns = clock_raw_ns();
	sickness_await_disk(sickness, on_probed, sickness);
}

static bool is_overdue(int64_t since_raw_ns)
{
	return since_raw_ns != 0 && clock_raw_ns() - since_raw_ns >= SICK_NS;
}

bool sickness_is_of_disk(const struct sickness *sickness)
{
	return is_overdue(sickness->probe_raw_ns);
}

/* No other node could answer such a read sooner. */
static bool leads_lagging_majority(const struct runtime *rt)
{
	return runtime_leader(rt, NULL) == runtime_self(rt) &&
	       runtime_is_catching_up(rt);
}

bool sickness_is_present(const struct sickness *sickness)
{
	const struct sickness_deps *deps = &sickness->deps;

	return (is_overdue(read_barrier_oldest_raw_ns(deps->read_barrier)) &&
		!leads_lagging_majority(deps->rt)) ||
	       is_overdue(submit_progress_raw_ns(deps->submit)) ||
	       sickness_is_of_disk(sickness);
}
