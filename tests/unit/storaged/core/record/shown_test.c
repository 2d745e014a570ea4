/* A change of many extents is visible at once and as a whole, while later
 * entries still complete it (F27). The model is an array of bytes.
 * RAFTFS_SEED=N plays one seed, RAFTFS_SEEDS=N that many. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "common/pastino.h"
#include "common/prng.h"
#include "storaged/core/batch.h"
#include "storaged/core/record/quota_usage.h"
#include "storaged/core/snapshot/past.h"
#include "tests/unit/storaged/testfs.h"

#define SEEDS	   1u
#define STEPS	   70u
#define SIZE_MOST  16384u
#define FILL_BYTES 6000u

struct content {
	uint64_t size;
	uint8_t bytes[2 * SIZE_MOST]; /* zero beyond the size */
};

struct play {
	struct testfs *fs;
	struct prng prng;
	uint64_t source; /* fragmented, and never changed */
	uint64_t file;
	uint64_t tag; /* of the snapshot; 0: none */
	struct content of_source, now, then;
	uint32_t waits;
};

static uint64_t draw(struct play *p, uint64_t below)
{
	return prng_below(&p->prng, below);
}

struct reading {
	const struct testfs *fs;
	struct content got;
};

static bool take_extent(void *ctx, const struct query_extent *extent)
{
	struct reading *r = ctx;

	assert_int_equal(extent->offset, r->got.size);
	r->got.size += extent->length;
	if (extent->chunk == 0)
		return true;
	for (size_t i = 0; i < r->fs->chunk_count; i++) {
		if (r->fs->chunks[i].chunk != extent->chunk)
			continue;
		memcpy(r->got.bytes + extent->offset,
		       r->fs->chunks[i].data + extent->chunk_offset,
		       extent->length);
		return true;
	}
	fail();
	return false;
}

static void expect(struct play *p, uint64_t ino, const struct content *wanted)
{
	struct kv present = testfs_begin_read(p->fs), *kv;
	struct reading r = {.fs = p->fs};
	struct past past;

	assert_int_equal(past_open(&past, &present, ino, &kv), RFS_ERR_OK);
	assert_int_equal(
		query_map(kv, pastino_own(ino), 0, UINT32_MAX, take_extent, &r),
		RFS_ERR_OK);
	testfs_end_read(p->fs);
	assert_int_equal(r.got.size, wanted->size);
	assert_true(memcmp(r.got.bytes, wanted->bytes, wanted->size) == 0);
}

static struct inode attr_of(struct play *p)
{
	struct inode inode;

	assert_int_equal(testfs_getattr(p->fs, p->file, &inode), RFS_ERR_OK);
	return inode;
}

/* A command that waits leaves the content as it is. */
static void run(struct play *p, struct command command)
{
	while (testfs_apply(p->fs, &command) == RFS_ERR_HELD) {
		assert_int_equal(p->fs->result.wait, MACHINE_WAIT_REMAP);
		expect(p, p->file, &p->now);
		p->waits++;
	}
	assert_int_equal(p->fs->result.err, RFS_ERR_OK);
}

#define RUN(p, ...) run(p, (struct command){__VA_ARGS__})

static void set(struct content *c, uint64_t at, const uint8_t *data,
		uint64_t bytes)
{
	memmove(c->bytes + at, data, bytes);
	if (at + bytes > c->size)
		c->size = at + bytes;
}

static void write_to(struct play *p, uint64_t ino, struct content *c,
		     uint64_t at, uint64_t bytes)
{
	uint8_t data[FILL_BYTES];
	struct command command = {.op = COMMAND_WRITE,
				  .ino = ino,
				  .offset = at,
				  .data = {data, bytes}};

	for (uint64_t i = 0; i < bytes; i++)
		data[i] = (uint8_t)(1 + draw(p, 255));
	testfs_sha256(data, bytes, command.sha256);
	run(p, command);
	set(c, at, data, bytes);
}

/* One entry. Returns the bytes copied. */
static uint64_t copy(struct play *p, uint64_t source, const struct content *of,
		     uint64_t from, uint64_t ino, struct content *c,
		     uint64_t to, uint64_t bytes)
{
	RUN(p, .op = COMMAND_COPY, .target = source, .size_bytes = from,
	    .ino = ino, .offset = to, .length = bytes);
	bytes = p->fs->result.value;
	if (bytes)
		set(c, to, of->bytes + from, bytes);
	return bytes;
}

static void refill(struct play *p, uint64_t at)
{
	for (uint64_t done = 0; done < FILL_BYTES;)
		done += copy(p, p->source, &p->of_source, done, p->file,
			     &p->now, at + done, FILL_BYTES - done);
}

static void resize(struct play *p, uint64_t size)
{
	RUN(p, .op = COMMAND_SETATTR, .ino = p->file,
	    .set_mask = COMMAND_SET_SIZE, .size_bytes = size);
	memset(p->now.bytes + size, 0, sizeof(p->now.bytes) - size);
	p->now.size = size;
}

static void allocate(struct play *p, uint32_t flags, uint64_t at,
		     uint64_t bytes)
{
	struct content *c = &p->now;

	if ((flags == COMMAND_COLLAPSE && at + bytes >= c->size) ||
	    (flags == COMMAND_INSERT &&
	     (at >= c->size || c->size + bytes > SIZE_MOST)))
		return;
	RUN(p, .op = COMMAND_FALLOCATE, .ino = p->file, .flags = flags,
	    .offset = at, .length = bytes);
	if (flags == COMMAND_COLLAPSE) {
		memmove(c->bytes + at, c->bytes + at + bytes, c->size - at);
		c->size -= bytes;
		return;
	}
	if (flags == COMMAND_INSERT)
		set(c, at + bytes, c->bytes + at, c->size - at);
	memset(c->bytes + at, 0, bytes);
	if (flags == COMMAND_ZERO && at + bytes > c->size)
		c->size = at + bytes;
}

static void take_snapshot(struct play *p)
{
	if (p->tag)
		RUN(p, .op = COMMAND_REMOVE_SNAPSHOT, .name = testfs_text("s"));
	RUN(p, .op = COMMAND_SNAPSHOT, .name = testfs_text("s"));
	p->tag++;
	p->then = p->now;
}

static void step(struct play *p)
{
	const uint64_t at = draw(p, draw(p, 2) ? 3000 : 9000);
	const uint64_t bytes = 1 + draw(p, draw(p, 3) ? FILL_BYTES : 20);

	switch (draw(p, 13)) {
	case 0:
		resize(p, draw(p, 8) ? at : 0);
		break;
	case 1:
		allocate(p, COMMAND_PUNCH | COMMAND_KEEP_SIZE, at, bytes);
		break;
	case 2:
		allocate(p, COMMAND_ZERO, at, bytes);
		break;
	case 3:
		allocate(p, COMMAND_COLLAPSE, at, 1 + bytes / 2);
		break;
	case 4:
		allocate(p, COMMAND_INSERT, at, bytes);
		break;
	case 5:
		write_to(p, p->file, &p->now, at, bytes);
		break;
	case 6:
		write_to(p, p->file, &p->now, p->now.size % SIZE_MOST, 9);
		break;
	case 7:
		if (p->tag)
			copy(p, pastino_make(p->tag, p->file), &p->then,
			     draw(p, 9000), p->file, &p->now, at, bytes);
		break;
	case 8:
		copy(p, p->file, &p->now, at + bytes, p->file, &p->now, at,
		     bytes);
		break;
	case 9:
		RUN(p, .op = COMMAND_NOOP);
		break;
	default:
		refill(p, at);
	}
	if (attr_of(p).remap.to && draw(p, 4) == 0)
		take_snapshot(p);
}

static uint64_t create(struct play *p, const char *name)
{
	RUN(p, .op = COMMAND_CREATE, .ino = INODE_ROOT,
	    .name = testfs_text(name));
	return p->fs->result.attr.ino;
}

/* The source has extents of 1 to 3 bytes, and some holes. */
static struct play *begin(uint64_t seed)
{
	struct play *p = calloc(1, sizeof(*p));
	struct content *c;

	assert_non_null(p);
	c = &p->of_source;
	p->fs = testfs_new();
	prng_seed(&p->prng, seed);
	RUN(p, .op = COMMAND_ADOPT_BOUNDS);
	p->source = create(p, "source");
	p->file = create(p, "file");
	for (int i = 0; i < 7; i++)
		write_to(p, p->source, c, c->size + (draw(p, 4) == 0),
			 1 + draw(p, 3));
	while (c->size < FILL_BYTES)
		copy(p, p->source, c, 0, p->source, c, c->size, c->size);
	refill(p, 0);
	return p;
}

static void end(struct play *p)
{
	uint64_t data_bytes = 0;

	while (testfs_state(p->fs).trash_count > 0)
		RUN(p, .op = COMMAND_NOOP);
	expect(p, p->file, &p->now);
	for (uint64_t i = 0; i < p->now.size; i++)
		data_bytes += p->now.bytes[i] != 0;
	assert_int_equal(attr_of(p).remap.to, 0);
	assert_int_equal(attr_of(p).allocated_bytes, data_bytes);
	testfs_free(p->fs);
	free(p);
}

static void check_quota(struct play *p)
{
	const struct inode file = attr_of(p);
	struct kv kv = testfs_begin_read(p->fs);
	struct quota_usage ledger;
	struct inode source;

	assert_int_equal(inode_load(&kv, p->source, &source), RFS_ERR_OK);
	assert_int_equal(quota_usage_of(&kv, &file, &ledger), RFS_ERR_OK);
	testfs_end_read(p->fs);
	assert_int_equal(ledger.bytes,
			 file.allocated_bytes + source.allocated_bytes);
	assert_in_range(ledger.leaving_bytes, 0,
			file.remap.to ? file.allocated_bytes : 0);
}

static void readers_see_each_change_whole(void **state)
{
	const char *seed = getenv("RAFTFS_SEED"),
		   *seeds = getenv("RAFTFS_SEEDS");
	const uint64_t first = seed ? strtoull(seed, NULL, 10) : 1;
	const uint64_t count = seed    ? 1
			       : seeds ? strtoull(seeds, NULL, 10)
				       : SEEDS;
	uint32_t asides = 0, downs = 0, ups = 0, waits = 0;

	(void)state;
	for (uint64_t n = first; n < first + count; n++) {
		struct play *p = begin(n);

		RUN(p, .op = COMMAND_SET_QUOTA, .target = INODE_ROOT);
		for (uint32_t i = 0; i < STEPS; i++) {
			step(p);
			expect(p, p->file, &p->now);
			if (p->tag)
				expect(p, pastino_make(p->tag, p->file),
				       &p->then);
			check_quota(p);
			const int64_t shift = attr_of(p).remap.shift;

			asides += shift == INODE_REMAP_ASIDE;
			downs += shift > 0 && shift < INODE_REMAP_ASIDE;
			ups += shift < 0;
		}
		waits += p->waits;
		end(p);
	}
	assert_true(seed || (asides && downs && ups && waits));
}

static void a_truncated_file_changes_again_without_a_wait(void **state)
{
	struct play *p = begin(1);

	(void)state;
	resize(p, 2000);
	resize(p, 100);
	for (int i = 0; i < 10; i++)
		write_to(p, p->file, &p->now, p->now.size, 50);
	assert_int_not_equal(attr_of(p).remap.to, 0);
	assert_int_equal(p->waits, 0);
	end(p);
}

/* The command was made before the insert, and joins what that has split. */
static void a_late_compaction_does_not_disturb_an_insert(void **state)
{
	struct play *p = begin(1);
	uint8_t sources[COMMAND_SOURCE_BYTES], data[20];
	struct command compact = {.op = COMMAND_COMPACT,
				  .target = p->file,
				  .sources = {sources, sizeof(sources)},
				  .data = {data, sizeof(data)}};
	struct writer w;

	(void)state;
	write_to(p, p->file, &p->now, 0, sizeof(data));
	memcpy(data, p->now.bytes, sizeof(data));
	testfs_sha256(data, sizeof(data), compact.sha256);
	writer_init(&w, sources, sizeof(sources));
	command_source_write(&w, &(struct command_source){
					 .bytes = sizeof(data),
					 .chunk = p->fs->effects.stored.chunk});
	allocate(p, COMMAND_INSERT, 10, 100);
	run(p, compact);
	assert_int_equal(p->fs->result.value, sizeof(data));
	expect(p, p->file, &p->now);
	end(p);
}

static void add_part(struct play *p, struct writer *w, struct command command)
{
	uint8_t image[256];
	struct batch_part part = {.ts_ns = p->fs->ts_ns, .image = {image, 0}};

	command.session = p->fs->session;
	command.seq = 1;
	command.ino = p->file;
	testfs_sha256(command.data.data, command.data.bytes, command.sha256);
	assert_int_equal(command_encode(&command, image, sizeof(image),
					&part.image.bytes),
			 RFS_ERR_OK);
	batch_put(w, &part);
}

/* Its client has acknowledged all parts, so none may fail or happen twice. */
static void a_batch_goes_on_at_the_part_that_waited(void **state)
{
	const struct command append = {.op = COMMAND_WRITE,
				       .flags = COMMAND_APPEND,
				       .data = testfs_text("a")};
	struct play *p = begin(1);
	uint8_t parts[1024];
	struct writer w;
	uint32_t tries = 0;

	(void)state;
	resize(p, 10);
	RUN(p, .op = COMMAND_HOLD, .ino = INODE_ROOT);
	writer_init(&w, parts, sizeof(parts));
	add_part(p, &w, append);
	add_part(p, &w,
		 (struct command){.op = COMMAND_WRITE,
				  .offset = 5000,
				  .data = testfs_text("b")});
	add_part(p, &w, append);
	struct command batch = {.op = COMMAND_BATCH,
				.target = p->fs->index,
				.data = {parts, writer_bytes(&w)}};

	while (testfs_apply(p->fs, &batch) == RFS_ERR_HELD)
		tries++;
	assert_int_equal(p->fs->result.err, RFS_ERR_OK);
	assert_int_equal(p->fs->result.value, 3);
	assert_true(tries > 1);
	batch.seq = 0;
	assert_int_equal(testfs_apply(p->fs, &batch), RFS_ERR_OK);
	set(&p->now, 10, (const uint8_t *)"a", 1);
	set(&p->now, 5000, (const uint8_t *)"ba", 2);
	end(p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(readers_see_each_change_whole),
		cmocka_unit_test(a_truncated_file_changes_again_without_a_wait),
		cmocka_unit_test(a_late_compaction_does_not_disturb_an_insert),
		cmocka_unit_test(a_batch_goes_on_at_the_part_that_waited),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
