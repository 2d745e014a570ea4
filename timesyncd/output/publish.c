/* Writing the clock page and its file view. */
#include "timesyncd/output/publish.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/config/config.h"
#include "common/os/log.h"
#include "common/os/vmclock.h"
#include "timesyncd/core/reference.h"

_Static_assert((int)TIMESYNC_UNSYNCED == (int)CLOCK_UNSYNCED, "same values");
_Static_assert((int)TIMESYNC_HOLDOVER == (int)CLOCK_HOLDOVER, "same values");
_Static_assert((int)TIMESYNC_SYNCED == (int)CLOCK_SYNCED, "same values");
_Static_assert((int)TIMESYNC_DISRUPTED == (int)CLOCK_DISRUPTED, "same values");
/* NOLINTNEXTLINE(misc-redundant-expression): two headers must agree */
_Static_assert(REFERENCE_EPOCH == CLOCKPAGE_UTC_EPOCH, "same values");

static void make_view(struct publish *publish, uint64_t generation,
		      const char *run_dir)
{
	char path[CONFIG_PATH_MAX + sizeof(PUBLISH_FILE) + 1];
	void *map;

	/* Readers look for the link when they open the page. */
	vmclock_link(run_dir);
	publish->vm_marker = vmclock_marker();
	if (vmclock_fault()[0] != '\0')
		log_warn("time_sync.vmclock: %s", vmclock_fault());
	snprintf(path, sizeof(path), "%s/%s", run_dir, PUBLISH_FILE);
	if (page_create_file(path, CLOCKPAGE_MAGIC, CLOCKPAGE_VERSION,
			     generation, &map) == RFS_ERR_OK)
		publish->view = map;
	else
		log_warn("no %s: other programs cannot read the clock", path);
}

enum rfs_err publish_init(struct publish *publish, int fd, uint64_t generation,
			  const char *run_dir)
{
	const struct timesync_clock unsynced = { .quality = TIMESYNC_UNSYNCED };
	void *map;
	enum rfs_err err = page_map_writer(fd, CLOCKPAGE_MAGIC,
					   CLOCKPAGE_VERSION, &map);

	*publish = (struct publish){ 0 };
	if (err != RFS_ERR_OK)
		return err;
	err = page_seal(fd);
	if (err != RFS_ERR_OK) {
		page_unmap(map);
		return err;
	}
	publish->page = map;
	publish->disruptions_base =
		(uint32_t)(generation << CLOCKPAGE_DISRUPTIONS_BITS);
	fastline_init(&publish->fast);
	make_view(publish, generation, run_dir);
	/* At once, so that hardly anybody sees a page that counts from 0. */
	publish_clock(publish, &unsynced, 0);
	return RFS_ERR_OK;
}

static uint64_t generation_of(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	const struct page_head *head;
	const void *map;
	uint64_t generation = 0;

	if (fd < 0)
		return 0;
	if (page_map_reader(fd, CLOCKPAGE_MAGIC, CLOCKPAGE_VERSION, &map) ==
	    RFS_ERR_OK) {
		head = map;
		generation = head->generation;
		page_unmap(map);
	}
	close(fd);
	return generation;
}

enum rfs_err publish_init_file(struct publish *publish, const char *run_dir)
{
	const struct timesync_clock unsynced = { .quality = TIMESYNC_UNSYNCED };
	char path[CONFIG_PATH_MAX + sizeof(PUBLISH_FILE) + 1];
	uint64_t generation;

	*publish = (struct publish){ 0 };
	snprintf(path, sizeof(path), "%s/%s", run_dir, PUBLISH_FILE);
	generation = generation_of(path) + 1;
	publish->disruptions_base =
		(uint32_t)(generation << CLOCKPAGE_DISRUPTIONS_BITS);
	make_view(publish, generation, run_dir);
	if (publish->view == NULL)
		return RFS_ERR_IO;
	publish_clock(publish, &unsynced, 0);
	return RFS_ERR_OK;
}

/* The file outlives us: whoever reads it must see that nobody writes it. Its
 * last sample stays, and ages. */
void publish_fini(struct publish *publish)
{
	if (publish->page != NULL)
		fastline_fini(&publish->fast);
	page_unmap(publish->page);
	page_unmap(publish->view);
	*publish = (struct publish){ 0 };
}

uint32_t publish_disruptions(const struct publish *publish,
			     const struct timesync_clock *clock)
{
	return publish->disruptions_base + clock->disruptions;
}

static struct clock_sample sample_of(const struct publish *publish,
				     const struct timesync_clock *clock,
				     int64_t wall_offset_ns, int64_t slept_ns)
{
	return (struct clock_sample){
		.quality = (enum clock_quality)clock->quality,
		.disruptions = publish_disruptions(publish, clock),
		.epoch = clock->epoch,
		.asof_ns = clock->asof_ns,
		.offset_ns = clock->offset_ns,
		.bound_ns = clock->bound_ns,
		.drift_ppb = clock->drift_ppb,
		.growth_ppb = clock->growth_ppb,
		.void_after_ns = clock->void_after_ns,
		.wall_offset_ns = wall_offset_ns,
		.slept_ns = slept_ns,
		.pause = publish->pause,
		.vm_marker = publish->vm_marker,
		.learnt_ppb = publish->learnt_ppb,
		.host = publish->host,
		.date = publish->date,
		.has_rival = publish->has_rival,
		.part_delay_ns = clock->part_delay_ns,
		.part_dispersion_ns = clock->part_dispersion_ns,
		.part_drift_ns = clock->part_drift_ns,
		.part_unslewed_ns = clock->part_unslewed_ns,
		.low_inset_ns = clock->low_inset_ns,
		.high_inset_ns = clock->high_inset_ns,
		.low_inset_ppb = clock->low_inset_ppb,
		.high_inset_ppb = clock->high_inset_ppb,
	};
}

static struct clock_second second_of(const struct publish *publish,
				     const struct timesync_clock *clock)
{
	return (struct clock_second){
		.quality = (enum clock_quality)clock->quality,
		.disruptions = publish_disruptions(publish, clock),
		.epoch = clock->epoch,
		.asof_ns = clock->asof_ns,
		.offset_ns = clock->offset_ns,
		.bound_ns = clock->bound_ns,
		.drift_ppb = clock->drift_ppb,
		.growth_ppb = clock->growth_ppb,
		.void_after_ns = clock->void_after_ns,
	};
}

static void add_utc(const struct publish *publish, struct clock_sample *sample,
		    const struct timesync_clock *utc)
{
	if (utc->epoch != REFERENCE_EPOCH)
		return;
	const struct clock_sample whole = sample_of(publish, utc, 0, 0);

	clock_sample_set_utc(sample, &whole);
}

/* The daemons read raw, so only the file needs a line over the TSC. */
void publish_clocks(struct publish *publish,
		    const struct timesync_clock *timeline,
		    const struct timesync_clock *utc,
		    const struct timesync_clock *shown,
		    const struct timesync_clock *ordering, int64_t slept_ns)
{
	const int64_t wall_offset_ns = clock_wall_ns() - clock_raw_ns();
	struct clock_sample sample =
		sample_of(publish, timeline, wall_offset_ns, slept_ns);

	add_utc(publish, &sample, utc);
	sample.second = second_of(publish, shown);
	if (publish->page != NULL)
		clockpage_write(publish->page, &sample);
	sample = sample_of(publish, shown, wall_offset_ns, slept_ns);
	add_utc(publish, &sample, utc);
	sample.second = second_of(publish, ordering);
	if (publish->page != NULL)
		fastline_add(&publish->fast, &sample);
	if (publish->view != NULL)
		clockpage_write(publish->view, &sample);
}

void publish_clock(struct publish *publish, const struct timesync_clock *clock,
		   int64_t slept_ns)
{
	publish_clocks(publish, clock, clock, clock, clock, slept_ns);
}
