/* Compares three waits with one limit. */
#include "storaged/server/sickness.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/log/read_barrier.h"
#include "storaged/log/submit.h"
#include "storaged/store/direct.h"
#include "storaged/store/disk.h"

/* A little less than two ticks of serve.c. */
#define SICK_NS (950 * NS_PER_MS)

/* Only the duration counts. Errors are the scrub's matter. */
static void read_disk(struct work *work)
{
	const struct sickness *sickness = (struct sickness *)work;
	const int fd = disk_open_uncached(AT_FDCWD, sickness->probe_path);
	_Alignas(DIRECT_ALIGN_BYTES) uint8_t block[DIRECT_ALIGN_BYTES];

	if (fd < 0)
		return;
	(void)!pread(fd, block, sizeof(block), 0);
	close(fd);
}

static void on_disk_read(struct work *work)
{
	((struct sickness *)work)->probe_raw_ns = 0;
}

void sickness_probe_disk(struct sickness *sickness)
{
	if (sickness->probe_raw_ns != 0)
		return;
	snprintf(sickness->probe_path, sizeof(sickness->probe_path),
		 "%s/storaged/mark", sickness->deps.rt->config->data_dir);
	sickness->probe = (struct work){.run = read_disk, .done = on_disk_read};
	sickness->probe_raw_ns = clock_raw_ns();
	work_submit(sickness->deps.pool, &sickness->probe);
}

static bool is_overdue(int64_t since_raw_ns)
{
	return since_raw_ns != 0 && clock_raw_ns() - since_raw_ns >= SICK_NS;
}

bool sickness_is_of_disk(const struct sickness *sickness)
{
	return is_overdue(sickness->probe_raw_ns);
}

bool sickness_is_present(const struct sickness *sickness)
{
	const struct sickness_deps *deps = &sickness->deps;

	return is_overdue(read_barrier_oldest_raw_ns(deps->read_barrier)) ||
	       is_overdue(submit_progress_raw_ns(deps->submit)) ||
	       sickness_is_of_disk(sickness);
}
