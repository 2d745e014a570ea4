/* How fast storaged applies the log, and how long a start takes.
 *
 *	stateload DIR FILES [BATCH [put|create|replace]]
 *
 * Applies FILES entries to a new state below DIR, BATCH of them a transaction
 * (default 64), as the log would; stops in order; starts again. put makes small
 * files in directories of 1000, create makes empty files in one directory, and
 * replace puts the files of 256 clients again and again. One line: entries a
 * second of processor time, bytes of the state, seconds the start took.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/disk/hash.h"
#include "storaged/disk/state.h"

#define FILES_PER_DIR 1000u
#define DATA_BYTES    64u
#define SESSIONS      256

enum load { LOAD_PUT, LOAD_CREATE, LOAD_REPLACE };

static const char *const loads[] = {"put", "create", "replace"};

static void on_result(void *ctx, const struct machine_result *result,
		      uint64_t index, uint64_t term)
{
	(void)ctx;
	(void)term;
	(void)index;
	CHECK(result->err == RFS_ERR_OK);
}

static void on_named(void *ctx, const struct command_piece *piece)
{
	(void)ctx;
	(void)piece;
}

static void on_freed(void *ctx, uint64_t chunk, uint64_t index)
{
	(void)ctx;
	(void)chunk;
	(void)index;
}

static void on_expired(void *ctx, uint64_t first, uint64_t count,
		       uint64_t index)
{
	(void)ctx;
	(void)first;
	(void)count;
	(void)index;
}

static void on_applied(void *ctx, uint64_t index)
{
	(void)ctx;
	(void)index;
}

static const struct state_events events = {
	.result = on_result,
	.named = on_named,
	.freed = on_freed,
	.expired = on_expired,
	.applied = on_applied,
};

struct disk {
	const char *dir;
	struct packs *packs;
	struct snapshots *snapshots;
	struct state *state;
	uint64_t index;
	uint64_t seqs[SESSIONS];
};

static void open_disk(struct disk *disk)
{
	char path[512];

	snprintf(path, sizeof(path), "%s/packs", disk->dir);
	CHECK(packs_open(path, 64 * MIB, &disk->packs) == RFS_ERR_OK);
	snprintf(path, sizeof(path), "%s/snapshots", disk->dir);
	CHECK(snapshots_open(path, &disk->snapshots) == RFS_ERR_OK);
	CHECK(state_open(disk->dir, GIB, disk->packs, disk->snapshots, &events,
			 NULL, &disk->state) == RFS_ERR_OK);
}

static void close_disk(struct disk *disk)
{
	state_close(disk->state, true);
	snapshots_close(disk->snapshots);
	packs_close(disk->packs);
}

static void apply(struct disk *disk, struct command *command)
{
	static uint8_t image[COMMAND_IMAGE_MAX_BYTES];
	struct machine_entry entry = {.index = ++disk->index,
				    .term = 1,
				    .epoch = 1,
				    .ts_ns = (int64_t)disk->index};

	CHECK(command_encode(command, image, sizeof(image),
			     &entry.command.bytes) == RFS_ERR_OK);
	entry.command.data = image;
	CHECK(state_apply(disk->state, &entry) == RFS_ERR_OK);
}

/* The session's number is the index of the entry that opened it. */
static void apply_of(struct disk *disk, uint64_t session,
		     struct command *command)
{
	command->session = session;
	command->prunes = true;
	command->seq = command->acked_below = ++disk->seqs[session - 1];
	apply(disk, command);
}

static struct bytes text(char out[32], const char *prefix, uint64_t number)
{
	int length = snprintf(out, 32, "%s-%08" PRIu64, prefix, number);

	return (struct bytes){(const uint8_t *)out, (size_t)length};
}

static void open_sessions(struct disk *disk)
{
	struct command session = {.op = COMMAND_OPEN_SESSION,
				  .lease_ns = 3600 * NS_PER_SEC,
				  .node = 1};
	char name[32];

	session.name = text(name, "load", 0);
	for (int i = 0; i < SESSIONS; i++)
		apply(disk, &session);
}

/* Directories are inodes 2, 3, ... as they come first. */
static void make_dirs(struct disk *disk, uint64_t count)
{
	char name[32];

	for (uint64_t i = 0; i < count; i++) {
		struct command dir = {
			.op = COMMAND_MKDIR, .ino = INODE_ROOT, .mode = 0755};

		dir.name = text(name, "dir", i);
		apply_of(disk, 1, &dir);
	}
	CHECK(state_commit(disk->state) == RFS_ERR_OK);
}

static void load_one(struct disk *disk, enum load load, uint64_t i,
		     uint64_t count)
{
	uint8_t data[DATA_BYTES] = {0};
	struct command command = {.op = COMMAND_PUT, .ino = 2, .mode = 0644};
	char name[32];

	if (load == LOAD_CREATE) {
		command.op = COMMAND_CREATE;
		command.name = text(name, "file", i);
		apply_of(disk, 1, &command);
		return;
	}
	memcpy(data, &i, sizeof(i));
	command.data = (struct bytes){data, sizeof(data)};
	hash_bytes(data, sizeof(data), command.sha256);
	if (load == LOAD_REPLACE) {
		command.name = text(name, "file", i % SESSIONS);
		apply_of(disk, 1 + i % SESSIONS, &command);
		return;
	}
	command.ino = 2 + i / FILES_PER_DIR;
	command.name = text(name, "file", i * 7919 % count);
	apply_of(disk, 1, &command);
}

static void load_all(struct disk *disk, enum load load, uint64_t count,
		     uint64_t batch)
{
	for (uint64_t i = 0; i < count; i++) {
		load_one(disk, load, i, count);
		if (i % batch == batch - 1)
			CHECK(state_commit(disk->state) == RFS_ERR_OK);
	}
	CHECK(state_commit(disk->state) == RFS_ERR_OK);
}

static double cpu_seconds(void)
{
	struct rusage used;

	getrusage(RUSAGE_SELF, &used);
	return (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
	       (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
}

int main(int argc, char **argv)
{
	static struct disk disk;
	uint64_t count = argc > 2 ? strtoull(argv[2], NULL, 10) : 0;
	uint64_t batch = argc > 3 ? strtoull(argv[3], NULL, 10) : 64;
	int load = 0;
	char path[512];
	struct stat st;

	while (argc > 4 && load < 3 && strcmp(argv[4], loads[load]) != 0)
		load++;
	if (count == 0 || batch == 0 || load == 3) {
		fprintf(stderr, "usage: stateload DIR FILES [BATCH "
				"[put|create|replace]]\n");
		return 2;
	}
	disk.dir = argv[1];
	open_disk(&disk);
	open_sessions(&disk);
	make_dirs(&disk, load == LOAD_PUT ? count / FILES_PER_DIR + 1 : 1);
	double before = cpu_seconds();
	load_all(&disk, (enum load)load, count, batch);
	double used = cpu_seconds() - before;
	close_disk(&disk);
	int64_t start_ns = clock_raw_ns();
	before = cpu_seconds();
	open_disk(&disk);
	double start_cpu = cpu_seconds() - before;
	double took = (double)(clock_raw_ns() - start_ns) / 1e9;
	close_disk(&disk);
	snprintf(path, sizeof(path), "%s/state.mdb", disk.dir);
	CHECK(stat(path, &st) == 0);
	printf("%.0f entries/s of one core, state %ju bytes, start %.3f s "
	       "(%.3f s of one core)\n",
	       (double)count / used, (uintmax_t)st.st_size, took, start_cpu);
	return 0;
}
