/* The kinds are the suffixes of the files on the disk, so a new kind needs no
 * line here. */
#include "tests/sim/daemon/filerot.h"

#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/helper.h"
#include "storaged/log/checkpoint.h"
#include "storaged/log/state_scrub.h"
#include "storaged/loop.h"
#include "storaged/disk/deltas.h"
#include "storaged/disk/lmdbtrial.h"
#include "storaged/disk/replay.h"
#include "tests/sim/daemon/badsectors.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/replace.h"

#define STRIKE_GAP_NS (700 * NS_PER_MS)
#define SCRUB_GAP_NS  (15 * NS_PER_SEC)
#define HEAD_BYTES    160
#define PATH_BYTES    256
#define RECORDS_MAX   4096
#define ALL_FILES     "{*,*/*,chunks/*/*/*}"

static struct node *sick; /* NULL in other scenarios */

static const char *path_of(const char *name, char path[PATH_BYTES])
{
	snprintf(path, PATH_BYTES, "%s/storaged/%s",
		 daemon_of(sick)->volume.path, name);
	return path;
}

/* --- damage --- */

static const char *kind_of(const char *path)
{
	const char *name = strrchr(path, '/');

	return strchr(name, '.') ? strrchr(name, '.') : name;
}

/* Each kind has the same chance. GLOB_MARK makes directories the kind "/". */
static const char *draw_file(const glob_t *files)
{
	const char *chosen = NULL;
	double total = 0;

	for (size_t i = 0; i < files->gl_pathc; i++) {
		const char *kind = kind_of(files->gl_pathv[i]);
		double count = 1;

		if (strcmp(kind, "/") == 0)
			continue;
		for (size_t k = 0; k < files->gl_pathc; k++)
			count += k != i &&
				 strcmp(kind, kind_of(files->gl_pathv[k])) == 0;
		total += 1 / count;
		if (world_chance(sick->world, 1 / count / total))
			chosen = files->gl_pathv[i];
	}
	return chosen;
}

static void stop_storaged(void)
{
	node_crash(sick->world, sick, 1u << PROC_STORAGED, 100 * NS_PER_MS);
}

static void damage_at(int fd, off_t at, const char *kind)
{
	struct world *world = sick->world;
	const bool is_unreadable = world_chance(world, 0.5);
	uint8_t byte;

	CHECK(pread(fd, &byte, 1, at) == 1);
	byte ^= (uint8_t)(1u << world_between(world, 0, 7));
	CHECK(pwrite(fd, &byte, 1, at) == 1);
	if (is_unreadable)
		badsectors_add(fd, at);
	daemon_of(sick)->volume.damaged_ns = world->now_ns;
	world_cover(world, COVER_FILES_DAMAGED);
	world_trace(world, sick->id, "%s has %s at %jd", kind,
		    is_unreadable ? "a bad sector" : "a wrong bit",
		    (intmax_t)at);
}

static void damage_file(const char *path)
{
	/* LMDB would crash the simulator in place of the daemon. */
	if (strcmp(kind_of(path), ".mdb") == 0 ||
	    strcmp(kind_of(path), ".staged") == 0)
		stop_storaged();
	const int fd = open(path, O_RDWR | O_CLOEXEC);

	CHECK(fd >= 0);
	off_t bytes = lseek(fd, 0, SEEK_END);

	if (world_chance(sick->world, 0.3))
		bytes = MIN(bytes, HEAD_BYTES);
	if (bytes > 0)
		damage_at(fd, world_between(sick->world, 0, bytes - 1),
			  kind_of(path));
	close(fd);
}

static void damage_one_of(const char *pattern)
{
	char path[PATH_BYTES];
	glob_t files;

	if (glob(path_of(pattern, path), GLOB_BRACE | GLOB_MARK, NULL,
		 &files) != 0)
		return;
	const char *chosen = draw_file(&files);

	if (chosen)
		damage_file(chosen);
	globfree(&files);
}

/* Most files are read only by a start. */
static void strike(void *ctx)
{
	struct world *world = ctx;
	const int64_t drawn = world_between(world, 0, 19);

	if (!world->faults_on)
		return;
	damage_one_of(ALL_FILES);
	if (drawn == 0) {
		damage_one_of("snapshots/*");
		damage_one_of("mark");
	}
	if (drawn < 2)
		stop_storaged();
	else if (drawn == 2)
		daemons_restart(sick, 0);
	else if (drawn < 10)
		damage_one_of("packs/*.pack");
	task_post_outside(world, world_exponential(world, STRIKE_GAP_NS),
			  strike, world);
}

/* --- starts --- */

struct child {
	int (*serve)(const void *ctx);
	const void *ctx;
};

/* The child of a trial writes to memory, and not to the node's disk. */
static int serve_outside(const void *ctx)
{
	const struct child *child = ctx;

	task_enter(NULL);
	return child->serve(child->ctx);
}

REPLACE(helper_start, start_outside);
ORIGINAL(helper_start, start_helper);

bool start_outside(struct helper *helper, const char *name, int type,
		   int (*serve)(const void *ctx), const void *ctx)
{
	return start_helper(helper, name, type, serve_outside,
			    &(struct child){serve, ctx});
}

/* The index of state.mdb; 0: it is damaged. */
static uint64_t sound_index(void)
{
	struct task *before = task_enter(NULL);
	struct snapshot_meta meta = {.index = 0};
	struct lmdbkv *env = NULL;
	char path[PATH_BYTES];

	if (lmdbtrial_file(path_of("state.mdb", path), NULL) ||
	    lmdbkv_open_readonly(path, &env) || snapshots_describe(env, &meta))
		meta.index = 0;
	lmdbkv_close(env);
	task_enter(before);
	return meta.index;
}

REPLACE(loop_open, open_and_check);
ORIGINAL(loop_open, open_only);

enum rfs_err open_and_check(struct storaged *s)
{
	if (task_current()->node != sick)
		return open_only(s);
	const bool may_fail = daemon_of(sick)->volume.fails_sync;
	const uint64_t had_index = sound_index();
	const enum rfs_err err = open_only(s);

	if (err != RFS_ERR_OK && !may_fail)
		world_violate(sick->world, sick->id, "sector-start",
			      "storaged does not start: %s", rfs_err_name(err));
	if (err != RFS_ERR_OK)
		return err;
	const uint64_t checkpoint = checkpoint_newest(s->checkpoint)->index;

	if (had_index >= checkpoint && state_applied(s->state) < checkpoint)
		world_violate(sick->world, sick->id, "state-kept",
			      "a sound state at %" PRIu64
			      " is replaced by one at %" PRIu64,
			      had_index, state_applied(s->state));
	if (state_has_bad_checkpoint(s->state))
		world_cover(sick->world, COVER_STATES_KEPT);
	return err;
}

/* --- compaction --- */

struct records {
	uint64_t ids[RECORDS_MAX];
	uint32_t count;
};

static void add_record(void *ctx, uint64_t id)
{
	struct records *records = ctx;

	if (records->count < RECORDS_MAX)
		records->ids[records->count++] = id;
}

/* Only a durable pack has an index. */
static bool is_indexed(struct packs *packs, uint64_t id)
{
	char name[32], path[PATH_BYTES];

	snprintf(name, sizeof(name), "packs/%08" PRIx32 ".index",
		 packs_locate(packs, id).pack);
	return access(path_of(name, path), F_OK) == 0;
}

REPLACE(packs_compact, compact_and_check);
ORIGINAL(packs_compact, real_compact);

static bool compact_only(struct packs *packs, uint64_t bytes_max)
{
	const struct task *task = task_current();
	const bool has_moved = real_compact(packs, bytes_max);

	if (has_moved)
		daemon_of(task->node)->volume.compacted_ns =
			task->world->now_ns;
	return has_moved;
}

bool compact_and_check(struct packs *packs, uint64_t bytes_max)
{
	static struct records all, durable;

	if (task_current()->node != sick)
		return compact_only(packs, bytes_max);
	const struct checkpoint *cp = daemon_of(sick)->storaged->checkpoint;

	/* storaged learns only at the end of a sync what is durable. */
	if (checkpoint_pack_syncs(cp) == 0 || checkpoint_is_running(cp))
		return compact_only(packs, bytes_max);
	all.count = durable.count = 0;
	for (uint32_t pack = 0;
	     (pack = packs_walk(packs, pack, add_record, &all));)
		continue;
	for (uint32_t i = 0; i < all.count; i++)
		if (is_indexed(packs, all.ids[i]))
			add_record(&durable, all.ids[i]);
	const bool has_more = compact_only(packs, bytes_max);

	for (uint32_t i = 0; i < durable.count; i++)
		if (!packs_has(packs, durable.ids[i]))
			world_violate(
				sick->world, sick->id, "record-kept",
				"compaction has dropped chunk %016" PRIx64,
				durable.ids[i]);
	return has_more;
}

/* --- the workload --- */

static void hurry_scrub(void *ctx)
{
	const struct storaged *s = ctx;

	state_scrub_hurry(s->state_scrub);
}

/* In place of the daily one. */
static void scrub(void *ctx)
{
	const struct daemon *daemon = daemon_of(sick);

	if (daemon->task)
		task_post(daemon->task, 0, hurry_scrub, daemon->storaged);
	task_post_outside(ctx, SCRUB_GAP_NS, scrub, ctx);
}

static void *start(struct world *world)
{
	sick = world->daemons->unlucky;
	task_post_outside(world, NS_PER_SEC, strike, world);
	task_post_outside(world, SCRUB_GAP_NS, scrub, world);
	return NULL;
}

static void finish(struct world *world, void *ctx)
{
	const struct storaged *s = daemon_of(sick)->storaged;
	struct snapshot_meta base;

	(void)ctx;
	if (snapshots_newest(s->snapshots, &base) == RFS_ERR_IO ||
	    replay_verify(s->snapshots, &base,
			  replay_newest_index(s->snapshots), NULL))
		world_violate(world, sick->id, "file-repaired",
			      "the checkpoint is still damaged");
}

const struct workload filerot_workload = {
	.name = "filerot",
	.start = start,
	.finish = finish,
};
