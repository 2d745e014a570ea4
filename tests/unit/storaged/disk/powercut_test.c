/* Whatever was acknowledged is here or still in the log: the real packs, state,
 * snapshots and checkpoints over a disk that loses what was not synced.
 *
 *	RAFTFS_SEED=N		this seed alone
 *	RAFTFS_SEEDS=N		so many instead of SEEDS
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "common/os/work.h"
#include "common/units.h"
#include "storaged/log/checkpoint.h"
#include "storaged/core/query.h"
#include "storaged/disk/deltas.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/hash.h"
#include "storaged/disk/state.h"
#include "tests/unit/storaged/packload.h"
#include "tests/unit/storaged/scratch.h"
#include "tests/unit/storaged/shadowcalls.h"

#define SEEDS	   12u
#define STEPS	   260
#define LOG_MAX	   4096u
#define FILES	   24u
#define DATA_MAX   6000u
#define PACK_BYTES (96 * KIB)

/* A process that "dies" here frees nothing: no leaks, where those are looked
 * for. */
const char *__asan_default_options(void);
const char *__asan_default_options(void)
{
	return "detect_leaks=0";
}

/* An entry of the log: a put of a whole file, or the session it belongs to. */
struct entry {
	uint32_t file;
	uint32_t version; /* of its content; 0: opens the session */
};

static struct world {
	char dir[64];
	uint64_t seed;
	struct daemon {
		struct packs *packs;
		struct chunks *chunks;
		struct snapshots *snapshots;
		struct state *state;
		struct checkpoint *checkpoint;
	} s;
	struct entry log[LOG_MAX];
	uint64_t last;	/* index of the last entry: all are acknowledged */
	uint64_t first; /* the log before it was given up for a snapshot */
	struct work *queue[8];
	size_t queued;
	bool ran;	/* the first of them, but its end is not told yet */
	void *kept[64]; /* of killed processes, for the leak checker */
	size_t kept_count;
} w;

/* --- what a checkpoint needs around it --- */

static void on_commit(void *ctx)
{
	(void)ctx;
	assert_int_equal(state_commit(w.s.state), RFS_ERR_OK);
}

/* raftd may forget the log up to here. */
static void on_based(void *ctx, const struct snapshot_meta *meta)
{
	(void)ctx;
	assert_true(meta->index <= w.last);
	if (meta->index >= w.first)
		w.first = meta->index + 1;
}

static void on_durable(void *ctx, const struct snapshot_meta *meta,
		       bool base_follows)
{
	(void)base_follows;
	on_based(ctx, meta);
}

static void on_released(void *ctx, uint64_t index)
{
	(void)ctx;
	assert_true(index < w.first);
}

static void on_fail(void *ctx, enum rfs_err why)
{
	(void)ctx;
	fail_msg("the state is given up: %s", rfs_err_text(why));
}

static struct checkpoint *new_checkpoint(void)
{
	static const struct checkpoint_events events = {
		.commit = on_commit,
		.durable = on_durable,
		.based = on_based,
		.released = on_released,
	};
	static const struct runtime rt = {.on_fail = on_fail};
	static const bool restoring = false;
	const struct checkpoint_deps deps = {
		.rt = &rt,
		.state = w.s.state,
		.packs = w.s.packs,
		.snapshots = w.s.snapshots,
		.restoring = &restoring,
	};

	return checkpoint_new(&deps, &events, NULL);
}

/* The linker puts this in place of work_submit(). */
void __wrap_work_submit(struct work_pool *pool, struct work *work);

void __wrap_work_submit(struct work_pool *pool, struct work *work)
{
	(void)pool;
	assert_true(w.queued < 8);
	w.queue[w.queued++] = work;
}

/* Half of a work at a time: the daemon may die in between. */
static void run_work(void)
{
	struct work *work = w.queue[0];

	if (w.queued == 0)
		return;
	/* A checkpoint may overtake a base. */
	if (w.queued > 1 && !w.ran && w.last % 2) {
		w.queue[0] = w.queue[1];
		w.queue[1] = work;
		work = w.queue[0];
	}
	w.ran = !w.ran;
	if (w.ran) {
		work->run(work);
		return;
	}
	memmove(w.queue, w.queue + 1, --w.queued * sizeof(*w.queue));
	work->done(work);
}

/* --- the state and its log --- */

static uint64_t draw(uint64_t below)
{
	w.seed += 0x9e3779b97f4a7c15u;
	uint64_t x = w.seed;

	x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9u;
	x = (x ^ x >> 27) * 0x94d049bb133111ebu;
	return (x ^ x >> 31) % below;
}

static void no_result(void *ctx, const struct machine_result *result,
		      uint64_t index, uint64_t term)
{
	(void)ctx;
	(void)term;
	if (result->err != RFS_ERR_OK)
		fail_msg("entry %" PRIu64 ": %s", index,
			 rfs_err_text(result->err));
}

static void no_piece(void *ctx, const struct command_piece *piece)
{
	(void)ctx;
	(void)piece;
}

/* As reclaim does once a checkpoint covers it; here they stay as garbage. */
static void no_chunk(void *ctx, uint64_t chunk, uint64_t index)
{
	(void)ctx;
	(void)chunk;
	(void)index;
}

static void no_range(void *ctx, uint64_t first, uint64_t count, uint64_t index)
{
	(void)ctx;
	(void)first;
	(void)count;
	(void)index;
}

static void no_index(void *ctx, uint64_t index)
{
	(void)ctx;
	(void)index;
}

static const struct state_events events = {
	.result = no_result,
	.named = no_piece,
	.freed = no_chunk,
	.expired = no_range,
	.applied = no_index,
};

static uint32_t content(const struct entry *entry, uint8_t data[DATA_MAX])
{
	uint32_t bytes =
		(entry->file * 977 + entry->version * 131) % DATA_MAX + 1;

	for (uint32_t i = 0; i < bytes; i++)
		data[i] = (uint8_t)(entry->file * 31 + entry->version * 7 + i +
				    (i >> 8));
	return bytes;
}

static struct bytes name_of(uint32_t file, char text[16])
{
	int length = snprintf(text, 16, "file-%u", file);

	return (struct bytes){.data = (const uint8_t *)text,
			      .bytes = (size_t)length};
}

static enum rfs_err apply(uint64_t index)
{
	static uint8_t image[COMMAND_IMAGE_MAX_BYTES];
	static uint8_t data[DATA_MAX];
	const struct entry *from = &w.log[index];
	struct machine_entry entry = {
		.index = index, .term = 1, .epoch = 1, .ts_ns = (int64_t)index};
	struct command command = {.op = COMMAND_OPEN_SESSION,
				  .lease_ns = 60 * NS_PER_SEC,
				  .node = 1};
	char text[16];

	command.name = name_of(from->file, text);
	if (from->version > 0) {
		command = (struct command){.op = COMMAND_PUT,
					   .session = 1,
					   .seq = index,
					   .acked_below = index,
					   .ino = INODE_ROOT,
					   .name = command.name,
					   .mode = 0644};
		command.data.data = data;
		command.data.bytes = content(from, data);
		hash_bytes(data, command.data.bytes, command.sha256);
	}
	assert_int_equal(command_encode(&command, image, sizeof(image),
					&entry.command.bytes),
			 RFS_ERR_OK);
	entry.command.data = image;
	return state_apply(w.s.state, &entry);
}

static void write_some(void)
{
	uint64_t count = draw(8) + 1;

	for (uint64_t i = 0; i < count && w.last + 1 < LOG_MAX; i++) {
		uint32_t file = (uint32_t)draw(FILES);

		w.last++;
		w.log[w.last] = (struct entry){.file = file,
					       .version = (uint32_t)w.last};
		assert_int_equal(apply(w.last), RFS_ERR_OK);
	}
	assert_int_equal(state_commit(w.s.state), RFS_ERR_OK);
}

/* --- the rule --- */

/* The content of the file as entry `index` made it. The log must have what is
 * unwritten. */
static void check_file(struct kv *kv, uint64_t index)
{
	static uint8_t want[DATA_MAX];
	static uint8_t got[DATA_MAX];
	uint32_t bytes = content(&w.log[index], want);
	uint32_t got_bytes = 0;
	struct inode inode;
	char text[16];
	enum rfs_err err = query_lookup(
		kv, INODE_ROOT, name_of(w.log[index].file, text), &inode);

	if (err != RFS_ERR_OK || inode.size_bytes != bytes)
		fail_msg("%s of entry %" PRIu64 ": %s, %" PRIu64 " bytes", text,
			 index, rfs_err_text(err), inode.size_bytes);
	err = packs_load(w.s.packs, MACHINE_CHUNK_INLINE | index << 8, got,
			 sizeof(got), &got_bytes);
	if (err == RFS_ERR_OK && got_bytes == bytes &&
	    memcmp(got, want, bytes) == 0)
		return;
	if (index < w.first ||
	    !packs_is_unwritten(w.s.packs, MACHINE_CHUNK_INLINE | index << 8))
		fail_msg("the data of entry %" PRIu64 " is lost (%s); the log "
			 "begins at %" PRIu64,
			 index, rfs_err_text(err), w.first);
}

static void check_all(void)
{
	uint64_t newest[FILES] = {0};
	struct kv kv;

	for (uint64_t i = 1; i <= w.last; i++)
		if (w.log[i].version > 0)
			newest[w.log[i].file] = i;
	assert_int_equal(state_begin_read(w.s.state, &kv), RFS_ERR_OK);
	for (uint32_t file = 0; file < FILES; file++)
		if (newest[file] > 0)
			check_file(&kv, newest[file]);
	state_end_read(w.s.state, &kv);
}

/* --- the life of the daemon --- */

static enum rfs_err open_disk(void)
{
	char path[96];

	snprintf(path, sizeof(path), "%s/packs", w.dir);
	enum rfs_err err = packs_open(path, PACK_BYTES, &w.s.packs);
	if (err != RFS_ERR_OK)
		return err;
	snprintf(path, sizeof(path), "%s/snapshots", w.dir);
	err = snapshots_open(path, &w.s.snapshots);
	if (err != RFS_ERR_OK)
		return err;
	return state_open(w.dir, 64 * MIB, w.s.packs, w.s.snapshots, &events,
			  NULL, &w.s.state);
}

static void close_disk(bool clean)
{
	state_close(w.s.state, clean);
	snapshots_close(w.s.snapshots);
	packs_close(w.s.packs);
	w.s = (struct daemon){0};
}

/* The supervisor starts it again when the disk refuses. */
static void start(void)
{
	int tries = 0;

	while (open_disk() != RFS_ERR_OK) {
		close_disk(false);
		assert_true(++tries < 3);
	}
	w.s.checkpoint = new_checkpoint();
	assert_non_null(w.s.checkpoint);
	/* raftd is told of the newest snapshot that is found. */
	const struct snapshot_meta *newest = checkpoint_newest(w.s.checkpoint);
	if (newest->index >= w.first)
		w.first = newest->index + 1;
	uint64_t applied = state_applied(w.s.state);
	if (applied + 1 < w.first)
		fail_msg("the state is at %" PRIu64
			 ", the log begins at %" PRIu64,
			 applied, w.first);
	for (uint64_t i = applied + 1; i <= w.last; i++)
		assert_int_equal(apply(i), RFS_ERR_OK);
	assert_int_equal(state_commit(w.s.state), RFS_ERR_OK);
	check_all();
}

static void stop(bool clean)
{
	/* An ordered stop ends what is under way; a killed process does not. */
	while (clean && w.queued > 0)
		run_work();
	w.kept[w.kept_count++ % 64] = w.s.checkpoint;
	w.queued = 0;
	w.ran = false;
	close_disk(clean);
}

/* In memory where possible: the shadow keeps no promise of a real disk. */
static void make_dir(void)
{
	snprintf(w.dir, sizeof(w.dir), "/dev/shm/raftfs-test-XXXXXX");
	if (!mkdtemp(w.dir))
		scratch_make(w.dir);
}

/* Go on with what the disk holds after a power cut: in w.dir from now on. */
static void reboot(const char *old)
{
	shadowdisk_end();
	scratch_remove(old);
	shadowdisk_begin(w.dir, draw(UINT32_MAX));
}

static void cut_power(void)
{
	char old[64];

	snprintf(old, sizeof(old), "%s", w.dir);
	make_dir();
	shadowdisk_cut(w.dir);
	reboot(old);
}

static void compact_and_tick(void)
{
	packs_compact(w.s.packs, 64 * KIB);
	if (packs_tick(w.s.packs, 0, false) == RFS_ERR_OK)
		return;
	stop(false);
	start();
}

static void step(void)
{
	uint64_t what = draw(100);

	if (what < 48) {
		write_some();
	} else if (what < 50) {
		shadowdisk_fail_write(ENOSPC);
		write_some();
	} else if (what < 54) {
		checkpoint_want_base(w.s.checkpoint, w.last);
	} else if (what < 62) {
		checkpoint_want(w.s.checkpoint);
	} else if (what < 80) {
		run_work();
	} else if (what < 88) {
		compact_and_tick();
	} else if (what < 91) {
		shadowdisk_fail_sync((unsigned int)draw(6),
				     draw(3) ? EIO : ENOSPC);
	} else if (what < 94) {
		stop(false);
		start();
	} else if (what < 96) {
		stop(true);
		start();
	} else if (what < 97) {
		stop(true);
		cut_power();
		start();
	} else {
		stop(false);
		cut_power();
		start();
	}
}

static void begin_world(uint64_t seed)
{
	w = (struct world){.seed = seed, .last = 1, .first = 1};
	make_dir();
	shadowdisk_begin(w.dir, seed);
	start();
}

static void end_world(void)
{
	stop(false);
	shadowdisk_end();
	scratch_remove(w.dir);
	for (size_t i = 0; i < 64; i++)
		checkpoint_free(w.kept[i]);
}

static void finish_checkpoint(void)
{
	checkpoint_want(w.s.checkpoint);
	while (w.queued > 0)
		run_work();
}

static void finish_base(void)
{
	checkpoint_want_base(w.s.checkpoint, w.last);
	finish_checkpoint();
}

static void
packs_found_at_start_are_synced_before_a_snapshot_needs_them(void **state)
{
	(void)state;
	begin_world(1);
	for (int i = 0; i < 20; i++)
		write_some();
	stop(false);
	start();
	for (int i = 0; i < 20; i++)
		write_some();
	finish_checkpoint();
	assert_int_equal(w.first, w.last + 1);
	stop(false);
	cut_power();
	start();
	end_world();
}

/* The directory as a power cut just before some sync would leave it. */
static struct {
	char dir[64];
	uint64_t first;
	uint64_t last;
} image;

static void keep_image(void)
{
	char dir[64];

	memcpy(dir, w.dir, sizeof(dir));
	make_dir();
	shadowdisk_cut(w.dir);
	memcpy(image.dir, w.dir, sizeof(dir));
	memcpy(w.dir, dir, sizeof(dir));
	image.first = w.first;
	image.last = w.last;
}

static void return_to_image(void)
{
	char old[64];

	memcpy(old, w.dir, sizeof(old));
	memcpy(w.dir, image.dir, sizeof(old));
	w.first = image.first;
	w.last = image.last;
	reboot(old);
}

/* Writes of two processes, then a checkpoint or an ordered stop. */
static void write_and_sync(bool by_stopping)
{
	for (int i = 0; i < 6; i++)
		write_some();
	finish_checkpoint();
	write_some();
	finish_base();
	write_some();
	stop(false);
	start();
	for (int i = 0; i < 6; i++)
		write_some();
	if (by_stopping)
		stop(true);
	else
		finish_checkpoint();
}

static void a_power_cut_before_any_sync_loses_nothing(void **state)
{
	(void)state;
	for (unsigned int i = 0;; i++) {
		bool by_stopping = i % 2;

		begin_world(i);
		image.dir[0] = '\0';
		shadowdisk_at_sync(i / 2, keep_image);
		write_and_sync(by_stopping);
		if (!by_stopping)
			stop(false);
		if (image.dir[0] == '\0')
			break;
		return_to_image();
		start();
		end_world();
	}
	start();
	end_world();
}

/* The sync that comes after a failed one must not be believed. */
static void any_sync_may_fail_before_a_power_cut(void **state)
{
	bool failed = true;

	(void)state;
	for (unsigned int i = 0; failed; i++) {
		bool by_stopping = i & 1;
		bool and_go_on = i & 2;

		begin_world(i);
		write_some();
		stop(true);
		start();
		shadowdisk_fail_sync(i / 4, i % 3 ? EIO : ENOSPC);
		write_and_sync(by_stopping);
		failed = shadowdisk_has_failed();
		if (by_stopping)
			start();
		if (and_go_on) {
			write_some();
			finish_checkpoint();
		}
		stop(true);
		cut_power();
		start();
		end_world();
	}
}

/* The scan at the start finds most lost pages, and a rebuild makes up for them.
 * So this test looks for that rebuild. */
static void a_clean_stop_after_a_failed_one_leaves_a_whole_state(void **state)
{
	bool failed = true;

	(void)state;
	for (unsigned int i = 0; failed; i++) {
		begin_world(i);
		for (int j = 0; j < 6; j++)
			write_some();
		shadowdisk_fail_sync(i, EIO);
		stop(true);
		failed = shadowdisk_has_failed();
		if (failed) {
			start();
			const uint32_t rebuilds = state_rebuilds(w.s.state);

			stop(true);
			cut_power();
			assert_int_equal(open_disk(), RFS_ERR_OK);
			assert_int_equal(state_rebuilds(w.s.state), rebuilds);
			assert_int_equal(state_applied(w.s.state), w.last);
			check_all();
		}
		end_world();
	}
}

static jmp_buf killed;

static void die(void)
{
	longjmp(killed, 1);
}

/* The next process finds what was about to be synced, and may believe it only
 * after a sync of its own. */
static void
a_kill_before_any_sync_is_made_up_for_by_the_next_start(void **state)
{
	static unsigned int i;
	static bool died;

	(void)state;
	for (i = 0, died = true; died; i++) {
		begin_world(i);
		for (int j = 0; j < 6; j++)
			write_some();
		died = setjmp(killed) != 0;
		if (!died) {
			shadowdisk_at_sync(i / 4, die);
			finish_base();
		}
		stop(false);
		start();
		if (i % 2)
			finish_checkpoint();
		stop(false);
		cut_power();
		start();
		end_world();
	}
}

static bool has_unwritten(void)
{
	return packs_least_unwritten(w.s.packs) != UINT64_MAX;
}

static void data_that_found_no_room_comes_again_from_the_log(void **state)
{
	(void)state;
	begin_world(1);
	write_some();
	stop(true);
	start();
	const uint64_t first = w.first;

	shadowdisk_fail_write(ENOSPC);
	write_some();
	assert_true(has_unwritten());
	finish_checkpoint();
	finish_checkpoint();
	assert_int_equal(w.first, first);
	shadowdisk_fail_write(ENOSPC);
	stop(true);
	start();
	assert_false(has_unwritten());
	end_world();
}

static void later_unwritten_data_delays_no_checkpoint(void **state)
{
	(void)state;
	begin_world(1);
	assert_int_equal(packs_tick(w.s.packs, UINT64_MAX / 4, true),
			 RFS_ERR_OK);
	write_some();
	finish_checkpoint();
	const uint64_t planned = w.last;

	assert_true(packs_write_all(w.s.packs));
	write_some();
	assert_true(has_unwritten());
	finish_checkpoint();
	assert_int_equal(w.first, planned + 1);
	stop(false);
	cut_power();
	start();
	end_world();
}

/* The worker may begin its copy after further entries were applied. */
static void a_checkpoint_does_not_cover_data_that_found_no_room(void **state)
{
	(void)state;
	begin_world(1);
	write_some();
	checkpoint_want(w.s.checkpoint);
	shadowdisk_fail_write(ENOSPC);
	write_some();
	finish_checkpoint();
	stop(false);
	start();
	assert_false(has_unwritten());
	end_world();
}

static void begin_with_two_checkpoints(uint64_t seed)
{
	begin_world(seed);
	for (int i = 0; i < 2; i++) {
		write_some();
		finish_base();
	}
}

static void any_sync_may_fail_while_the_state_is_rebuilt(void **state)
{
	bool failed = true;

	(void)state;
	for (unsigned int i = 0; failed; i++) {
		begin_with_two_checkpoints(i);
		write_some();
		finish_checkpoint();
		stop(false);
		cut_power();
		shadowdisk_fail_sync(i, EIO);
		start();
		failed = shadowdisk_has_failed();
		end_world();
	}
}

static void any_sync_may_fail_while_a_snapshot_arrives_again(void **state)
{
	bool failed = true;

	(void)state;
	for (unsigned int i = 0; failed; i++) {
		int fd;

		begin_with_two_checkpoints(i);
		const struct snapshot_meta *meta =
			deltas_base(state_deltas(w.s.state));
		assert_int_equal(snapshots_open_file(w.s.snapshots, meta, &fd),
				 RFS_ERR_OK);
		shadowdisk_fail_sync(i, EIO);
		failed = snapshots_receive(w.s.snapshots, fd, meta) !=
			 RFS_ERR_OK;
		close(fd);
		stop(false);
		start();
		stop(false);
		cut_power();
		start();
		end_world();
	}
}

/* A process that died before it synced them may have left directories. */
static void
a_stored_chunk_is_durable_with_all_directories_above_it(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < 12; seed++) {
		uint8_t data[1000] = {1};
		struct chunk_put put = {.id = 7, .data = data, .bytes = 1000};
		struct chunk_put *const puts[] = {&put};
		char path[96];

		w = (struct world){.seed = seed};
		make_dir();
		shadowdisk_begin(w.dir, seed);
		assert_int_equal(chunks_open(w.dir, &w.s.chunks), RFS_ERR_OK);
		snprintf(path, sizeof(path), "%s/00", w.dir);
		assert_int_equal(mkdir(path, 0700), 0);
		snprintf(path, sizeof(path), "%s/00/000", w.dir);
		assert_int_equal(mkdir(path, 0700), 0);
		/* The first may fail at any sync; its client tries again. */
		shadowdisk_fail_sync((unsigned int)seed % 6, EIO);
		chunks_put(w.s.chunks, puts, 1);
		if (put.err != RFS_ERR_OK)
			chunks_put(w.s.chunks, puts, 1);
		assert_int_equal(put.err, RFS_ERR_OK);
		chunks_close(w.s.chunks);
		cut_power();
		assert_int_equal(chunks_open(w.dir, &w.s.chunks), RFS_ERR_OK);
		assert_int_equal(
			chunks_read(w.s.chunks, 7, put.sha256, 0, 1000, data),
			RFS_ERR_OK);
		chunks_close(w.s.chunks);
		shadowdisk_end();
		scratch_remove(w.dir);
	}
}

/* Other threads prune the directory, and make it again as a neighbour. */
static void replace_directory(void)
{
	char path[96];

	chunks_delete(w.s.chunks, 7);
	snprintf(path, sizeof(path), "%s/00/000", w.dir);
	assert_int_equal(mkdir(path, 0700), 0);
}

static void a_directory_that_was_pruned_is_made_durable_again(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < 32; seed++) {
		uint8_t data[1000] = {1};
		struct chunk_put put = {.id = 7, .data = data, .bytes = 1000};
		struct chunk_put *const puts[] = {&put};

		w = (struct world){.seed = seed};
		make_dir();
		shadowdisk_begin(w.dir, seed);
		assert_int_equal(chunks_open(w.dir, &w.s.chunks), RFS_ERR_OK);
		/* At each sync of a directory, or as the next put begins. */
		shadowdisk_at_sync(1 + (unsigned int)seed % 4,
				   replace_directory);
		for (; put.id <= 8; put.id++) {
			chunks_put(w.s.chunks, puts, 1);
			assert_int_equal(put.err, RFS_ERR_OK);
		}
		assert_false(chunks_has(w.s.chunks, 7));
		chunks_close(w.s.chunks);
		cut_power();
		assert_int_equal(chunks_open(w.dir, &w.s.chunks), RFS_ERR_OK);
		assert_int_equal(
			chunks_read(w.s.chunks, 8, put.sha256, 0, 1000, data),
			RFS_ERR_OK);
		chunks_close(w.s.chunks);
		shadowdisk_end();
		scratch_remove(w.dir);
	}
}

static void
nothing_acknowledged_is_lost_by_cuts_kills_and_failed_syncs(void **state)
{
	const char *one = getenv("RAFTFS_SEED");
	const char *many = getenv("RAFTFS_SEEDS");
	uint64_t first = one ? strtoull(one, NULL, 10) : 1;
	uint64_t count = one ? 1 : many ? strtoull(many, NULL, 10) : SEEDS;

	(void)state;
	for (uint64_t seed = first; seed < first + count; seed++) {
		print_message("seed %" PRIu64 "\n", seed);
		begin_world(seed);
		for (int i = 0; i < STEPS; i++)
			step();
		end_world();
	}
}

/* A process may die between naming a base and syncing its directory. */
static void names_among_the_bases_are_durable_after_a_start(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		struct snapshots *snapshots;
		char path[96];

		w = (struct world){.seed = seed};
		make_dir();
		shadowdisk_begin(w.dir, seed);
		snprintf(path, sizeof(path), "%s/found", w.dir);
		assert_int_equal(close(creat(path, 0600)), 0);
		assert_int_equal(snapshots_open(w.dir, &snapshots), RFS_ERR_OK);
		snapshots_close(snapshots);
		cut_power();
		snprintf(path, sizeof(path), "%s/found", w.dir);
		assert_int_equal(access(path, F_OK), 0);
		shadowdisk_end();
		scratch_remove(w.dir);
	}
}

int main(void)
{
	struct rlimit files;

	/* The shadow keeps every file open; killed daemons close nothing. */
	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max;
		setrlimit(RLIMIT_NOFILE, &files);
	}
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			packs_found_at_start_are_synced_before_a_snapshot_needs_them),
		cmocka_unit_test(a_power_cut_before_any_sync_loses_nothing),
		cmocka_unit_test(any_sync_may_fail_before_a_power_cut),
		cmocka_unit_test(
			a_clean_stop_after_a_failed_one_leaves_a_whole_state),
		cmocka_unit_test(
			a_kill_before_any_sync_is_made_up_for_by_the_next_start),
		cmocka_unit_test(
			data_that_found_no_room_comes_again_from_the_log),
		cmocka_unit_test(
			a_checkpoint_does_not_cover_data_that_found_no_room),
		cmocka_unit_test(later_unwritten_data_delays_no_checkpoint),
		cmocka_unit_test(any_sync_may_fail_while_the_state_is_rebuilt),
		cmocka_unit_test(
			any_sync_may_fail_while_a_snapshot_arrives_again),
		cmocka_unit_test(
			names_among_the_bases_are_durable_after_a_start),
		cmocka_unit_test(
			a_stored_chunk_is_durable_with_all_directories_above_it),
		cmocka_unit_test(
			a_directory_that_was_pruned_is_made_durable_again),
		cmocka_unit_test(
			nothing_acknowledged_is_lost_by_cuts_kills_and_failed_syncs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
