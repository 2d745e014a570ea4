/* Measures the disk, and saves the samples of its growth. */
#include "storaged/status/disk_usage.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/statvfs.h>

#include "common/crc32c.h"
#include "common/os/work.h"
#include "storaged/core/usage/growth.h"
#include "storaged/data/backfill.h"
#include "storaged/data/cache.h"
#include "storaged/reserve.h"
#include "storaged/server/space.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/packs.h"
#include "storaged/disk/state.h"

#define FILE_NAME    "growth"
#define CRC_BYTES    4u /* after the image */
#define SAMPLE_TICKS 5u
#define SETTLE_TICKS 600u

struct disk_usage {
	struct work saving; /* first: a work is its disk_usage */
	bool is_saving;	    /* a worker owns the next two */
	uint8_t file[GROWTH_IMAGE_BYTES + CRC_BYTES];
	size_t file_bytes;

	struct disk_usage_deps deps;
	uint32_t ticks;
	struct growth growth;
	struct growth_sample now;
	DistributedFs__DiskSupply supplies[GROWTH_KINDS];
	char disk_names[GROWTH_KINDS][CONFIG_PATH_MAX + 32];
};

/* --- the file --- */

static void load(struct disk_usage *usage)
{
	struct reader image, crc;
	size_t bytes;

	if (disk_load(usage->deps.dir_fd, FILE_NAME, usage->file,
		      sizeof(usage->file), &bytes) != RFS_ERR_OK ||
	    bytes < CRC_BYTES)
		return;
	bytes -= CRC_BYTES;
	reader_init(&image, usage->file, bytes);
	reader_init(&crc, usage->file + bytes, CRC_BYTES);
	if (reader_u32le(&crc) == crc32c(0, usage->file, bytes))
		growth_read(&usage->growth, &image);
}

static void write_file(struct work *work)
{
	const struct disk_usage *usage = (struct disk_usage *)work;
	const enum rfs_err err = disk_replace(usage->deps.dir_fd, FILE_NAME,
					      usage->file, usage->file_bytes);

	(void)err; /* It is logged. The next sample writes all of them again. */
}

static void on_written(struct work *work)
{
	((struct disk_usage *)work)->is_saving = false;
}

static void save(struct disk_usage *usage)
{
	struct writer writer;

	writer_init(&writer, usage->file, sizeof(usage->file));
	growth_write(&usage->growth, &writer);
	writer_u32le(&writer, crc32c(0, usage->file, writer_bytes(&writer)));
	usage->file_bytes = writer_bytes(&writer);
	usage->is_saving = true;
	usage->saving = (struct work){.run = write_file, .done = on_written};
	work_submit(usage->deps.pool, &usage->saving);
}

/* --- the disk --- */

struct amounts {
	const struct disks_entry *disk;
	uint64_t used, available, evictable, reserve;
	uint64_t window; /* what only the default window keeps */
};

static bool store_is_away(const struct store_probe *probe)
{
	return !store_probe_is_trusted(probe) &&
	       store_probe_fault(probe)[0] != '\0';
}

static uint64_t remaining(const struct amounts *amounts)
{
	const uint64_t room =
		amounts->available +
		MIN(amounts->evictable + amounts->window, amounts->used);

	return room - MIN(room, amounts->reserve);
}

static char *name_disk(struct disk_usage *usage, enum growth_kind kind,
		       const struct disks_entry *disk)
{
	const struct config *config = usage->deps.rt->config;
	const struct disks *disks = state_disks(usage->deps.state);
	const size_t size = sizeof(usage->disk_names[kind]);
	char *name = usage->disk_names[kind];

	if (disks->count == 1)
		name[0] = '\0';
	else if (disk->dir == NULL)
		snprintf(name, size, "chunk_dir %s", config->chunk_dir);
	else if (disk == disks->list)
		snprintf(name, size, "data_dir %s", config->data_dir);
	else
		snprintf(name, size, "%s/%s", config->data_dir, disk->dir);
	return name;
}

/* Of several file systems, the one with the least share left is reported. A
 * file system without a size, like the inodes of btrfs, has no limit. */
static void take(struct disk_usage *usage, enum growth_kind kind,
		 const struct amounts *disks, uint64_t cached)
{
	DistributedFs__DiskSupply *supply = &usage->supplies[kind];
	const struct amounts *worst = disks;
	double least_share = 2;
	uint64_t used = 0;

	for (uint32_t i = 0; i < state_disks(usage->deps.state)->count; i++) {
		const double size =
			(double)(disks[i].used + disks[i].available);

		used += disks[i].used - MIN(disks[i].used, disks[i].window);
		if (size > 0 &&
		    (double)remaining(&disks[i]) / size < least_share) {
			worst = &disks[i];
			least_share = (double)remaining(worst) / size;
		}
	}
	usage->now.used[kind] = used - MIN(used, cached);
	const struct growth_rate rate =
		growth_rate(&usage->growth, &usage->now, kind);

	distributed_fs__disk_supply__init(supply);
	supply->capacity = worst->used + worst->available;
	supply->remaining = remaining(worst);
	supply->evictable = MIN(worst->evictable, worst->used);
	supply->growth_per_day = rate.per_day;
	supply->growth_span_ns = rate.span_ns;
	supply->disk = name_disk(usage, kind, worst->disk);
}

static bool measure(struct disk_usage *usage, struct kv *kv)
{
	const struct disk_usage_deps *deps = &usage->deps;
	const struct disks *disks = state_disks(deps->state);
	struct amounts bytes[DISKS_MAX] = {0}, inodes[DISKS_MAX] = {0};
	struct packs_usage packs;
	struct cache_size cached;
	struct statvfs st;

	if (!cache_evictable(deps->cache, &cached))
		return false;
	packs_usage(deps->packs, &packs);
	for (uint32_t i = 0; i < disks->count; i++) {
		const struct disks_entry *disk = &disks->list[i];
		const uint64_t reserve_bytes =
			reserve_on(deps->state, deps->rt->config, disk).bytes;

		if (fstatvfs(disk->fd, &st) != 0)
			return false;
		bytes[i] = (struct amounts){
			.disk = disk,
			.used = (st.f_blocks - st.f_bfree) * st.f_frsize,
			.available = st.f_bavail * st.f_frsize,
			.reserve = reserve_bytes,
		};
		inodes[i] = (struct amounts){
			.disk = disk,
			.used = st.f_files - st.f_ffree,
			.available = st.f_favail,
			/* As in disk_free_bytes(). */
			.reserve = reserve_bytes / MIB,
		};
		bytes[i].window = space_window_bytes(deps->space, kv, disk);
		if (store_is_away(deps->store_probe))
			continue;
		/* The other disks have only the small part of the cache. */
		const bool has_chunks = disk == disks_of_chunks(disks);

		bytes[i].evictable =
			has_chunks ? cached.bytes
				   : MIN(cached.bytes, packs.live_bytes);
		inodes[i].evictable = has_chunks ? cached.files : 0;
	}
	usage->now.wall_ns = clock_wall_ns();
	take(usage, GROWTH_BYTES, bytes, cached.bytes);
	take(usage, GROWTH_INODES, inodes, cached.files);
	return true;
}

void disk_usage_tick(struct disk_usage *usage)
{
	struct state *state = usage->deps.space->state;
	struct kv kv;

	if (++usage->ticks % SAMPLE_TICKS != 0 || usage->is_saving)
		return;
	/* The log and the first copies of a new node are no growth. */
	if (usage->growth.count == 0 &&
	    (usage->ticks < SETTLE_TICKS ||
	     !backfill_is_whole(usage->deps.backfill)))
		return;
	if (state_begin_read(state, &kv) != RFS_ERR_OK)
		return;
	const bool is_measured = measure(usage, &kv);

	state_end_read(state, &kv);
	if (is_measured && growth_add(&usage->growth, &usage->now))
		save(usage);
}

void disk_usage_report(struct disk_usage *usage, struct kv *kv,
		       DistributedFs__StorageStatus *status)
{
	if (!measure(usage, kv))
		return;
	status->disk_space = &usage->supplies[GROWTH_BYTES];
	status->disk_inodes = &usage->supplies[GROWTH_INODES];
}

struct disk_usage *disk_usage_new(const struct disk_usage_deps *deps)
{
	struct disk_usage *usage = calloc(1, sizeof(*usage));

	if (usage == NULL)
		return NULL;
	usage->deps = *deps;
	load(usage);
	return usage;
}

void disk_usage_free(struct disk_usage *usage)
{
	free(usage);
}
