/* Measures the disk, and saves the samples of its growth. */
#include "storaged/status/disk_usage.h"

#include <stdlib.h>
#include <sys/param.h>
#include <sys/statvfs.h>

#include "common/crc32c.h"
#include "common/os/work.h"
#include "storaged/core/usage/growth.h"
#include "storaged/data/backfill.h"
#include "storaged/data/cache.h"
#include "storaged/store/disk.h"
#include "storaged/store/state.h"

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
	uint64_t used, available, cached, reserve;
	uint64_t used_by_all; /* file systems of the node */
};

static bool store_is_away(const struct store_probe *probe)
{
	return !store_probe_is_trusted(probe) &&
	       store_probe_fault(probe)[0] != '\0';
}

static void take(struct disk_usage *usage, enum growth_kind kind,
		 struct amounts disk)
{
	DistributedFs__DiskSupply *supply = &usage->supplies[kind];
	const uint64_t cached = MIN(disk.cached, disk.used);
	const uint64_t evictable =
		store_is_away(usage->deps.store_probe) ? 0 : cached;
	const uint64_t room = disk.available + evictable;

	usage->now.used[kind] = disk.used_by_all - cached;
	const struct growth_rate rate =
		growth_rate(&usage->growth, &usage->now, kind);

	distributed_fs__disk_supply__init(supply);
	supply->capacity = disk.used + disk.available;
	supply->remaining = room - MIN(room, disk.reserve);
	supply->evictable = evictable;
	supply->growth_per_day = rate.per_day;
	supply->growth_span_ns = rate.span_ns;
}

/* Of several file systems, the one with the least share left is reported. */
static void count_disk(struct amounts *worst, uint64_t used, uint64_t available)
{
	if (worst->used == 0 ||
	    (double)available * (double)worst->used <
		    (double)worst->available * (double)used) {
		worst->used = used;
		worst->available = available;
	}
	worst->used_by_all += used;
}

static bool measure(struct disk_usage *usage)
{
	const struct disk_usage_deps *deps = &usage->deps;
	const struct disks *disks = state_disks(deps->state);
	const uint64_t reserve_bytes = state_reserve_bytes(
		deps->state, deps->rt->config->storage.reserve_bytes);
	struct cache_size cached;
	struct statvfs st;

	if (!cache_evictable(deps->cache, &cached))
		return false;
	struct amounts bytes = {.cached = cached.bytes,
				.reserve = reserve_bytes};
	struct amounts inodes = {
		.cached = cached.files,
		.reserve = reserve_bytes / MIB, /* as in disk_free_bytes() */
	};

	for (uint32_t i = 0; i < disks->count; i++) {
		if (fstatvfs(disks->list[i].fd, &st) != 0)
			return false;
		count_disk(&bytes, (st.f_blocks - st.f_bfree) * st.f_frsize,
			   st.f_bavail * st.f_frsize);
		count_disk(&inodes, st.f_files - st.f_ffree, st.f_favail);
	}
	usage->now.wall_ns = clock_wall_ns();
	take(usage, GROWTH_BYTES, bytes);
	take(usage, GROWTH_INODES, inodes);
	return true;
}

void disk_usage_tick(struct disk_usage *usage)
{
	if (++usage->ticks % SAMPLE_TICKS != 0 || usage->is_saving)
		return;
	/* The log and the first copies of a new node are no growth. */
	if (usage->growth.count == 0 &&
	    (usage->ticks < SETTLE_TICKS ||
	     !backfill_is_whole(usage->deps.backfill)))
		return;
	if (measure(usage) && growth_add(&usage->growth, &usage->now))
		save(usage);
}

void disk_usage_report(struct disk_usage *usage,
		       DistributedFs__StorageStatus *status)
{
	if (!measure(usage))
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
