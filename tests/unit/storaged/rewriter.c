/* The pretended leader. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "tests/unit/storaged/rewriter.h"

#include <stdlib.h>
#include <string.h>

#include "common/pastino.h"
#include "storaged/core/snapshot/past.h"

#define SETTLE_SECONDS 600
#define STEPS_MAX      1000000

struct rewriter *rewriter_new(uint32_t window_bytes)
{
	struct rewriter *r = calloc(1, sizeof(*r));

	assert_non_null(r);
	r->fs = testfs_new();
	r->window_bytes = window_bytes;
	r->now_ns = NS_PER_SEC;
	rewriter_restart(r);
	return r;
}

void rewriter_free(struct rewriter *r)
{
	void *fs = r->fs;

	agenda_free(r->agenda);
	free(r);
	testfs_teardown(&fs);
}

/* The first scan is over, so that tests see what the entries alone cause. */
int rewriter_setup(void **state)
{
	*state = rewriter_new(MIB);
	rewriter_settle(*state);
	return 0;
}

int rewriter_teardown(void **state)
{
	rewriter_free(*state);
	return 0;
}

void rewriter_restart(struct rewriter *r)
{
	agenda_free(r->agenda);
	r->agenda = agenda_new(r->window_bytes);
	assert_non_null(r->agenda);
	agenda_miss_all(r->agenda, r->now_ns);
	agenda_allow(r->agenda, WASTE_SEAMS);
}

/* --- entries --- */

enum rfs_err rewriter_apply(struct rewriter *r, struct command *command)
{
	enum rfs_err err = testfs_apply(r->fs, command);

	agenda_note(r->agenda, &r->fs->effects, r->now_ns);
	return err;
}

static void must(struct rewriter *r, struct command *command)
{
	assert_int_equal(rewriter_apply(r, command), RFS_ERR_OK);
}

void rewriter_set_content(struct rewriter *r, struct command *command,
			  const void *data, size_t bytes, bool stored)
{
	const uint64_t index = r->fs->index;

	if (stored) {
		testfs_pieces(r->fs, command, data, bytes, bytes);
	} else {
		command->data = (struct bytes){data, bytes};
		testfs_sha256(data, bytes, command->sha256);
	}
	if (r->fs->index != index) /* a grant */
		agenda_note(r->agenda, &r->fs->effects, r->now_ns);
}

uint64_t rewriter_create(struct rewriter *r, const char *name)
{
	must(r, &(struct command){.op = COMMAND_CREATE,
				  .ino = INODE_ROOT,
				  .name = testfs_text(name),
				  .mode = 0644});
	return r->fs->result.attr.ino;
}

void rewriter_unlink(struct rewriter *r, const char *name)
{
	must(r, &(struct command){.op = COMMAND_UNLINK,
				  .ino = INODE_ROOT,
				  .name = testfs_text(name)});
}

void rewriter_write(struct rewriter *r, uint64_t ino, uint64_t offset,
		    const void *data, size_t bytes)
{
	static uint8_t zeros[MIB];
	struct command command = {
		.op = COMMAND_WRITE, .ino = ino, .offset = offset};

	rewriter_set_content(r, &command, data ? data : zeros, bytes,
			     bytes > r->window_bytes / 16);
	must(r, &command);
}

void rewriter_truncate(struct rewriter *r, uint64_t ino, uint64_t size)
{
	must(r, &(struct command){.op = COMMAND_SETATTR,
				  .ino = ino,
				  .set_mask = COMMAND_SET_SIZE,
				  .size_bytes = size});
}

void rewriter_punch(struct rewriter *r, uint64_t ino, uint64_t offset,
		    uint64_t bytes)
{
	must(r, &(struct command){.op = COMMAND_FALLOCATE,
				  .ino = ino,
				  .flags = COMMAND_PUNCH | COMMAND_KEEP_SIZE,
				  .offset = offset,
				  .length = bytes});
}

void rewriter_copy(struct rewriter *r, uint64_t source, uint64_t from,
		   uint64_t ino, uint64_t offset, uint64_t bytes)
{
	must(r, &(struct command){.op = COMMAND_COPY,
				  .ino = ino,
				  .offset = offset,
				  .target = source,
				  .size_bytes = from,
				  .length = bytes});
}

void rewriter_snapshot(struct rewriter *r, enum command_op op, const char *name)
{
	must(r, &(struct command){.op = op, .name = testfs_text(name)});
}

/* --- reading --- */

struct meta rewriter_meta(struct rewriter *r)
{
	struct kv kv = testfs_begin_read(r->fs);
	struct meta meta;

	assert_int_equal(meta_load(&kv, &meta), RFS_ERR_OK);
	testfs_end_read(r->fs);
	return meta;
}

struct gathering {
	const struct testfs *fs;
	uint8_t *at;
};

static bool gather(void *ctx, const struct query_extent *extent)
{
	struct gathering *g = ctx;
	bool found = extent->chunk == 0;

	memset(g->at, 0, extent->length);
	for (size_t i = 0; !found && i < g->fs->chunk_count; i++) {
		const struct testfs_chunk *chunk = &g->fs->chunks[i];

		found = chunk->chunk == extent->chunk;
		if (found)
			memcpy(g->at, chunk->data + extent->chunk_offset,
			       extent->length);
	}
	assert_true(found);
	g->at += extent->length;
	return true;
}

size_t rewriter_read(struct rewriter *r, uint64_t ino, void *data, size_t bytes)
{
	struct kv present = testfs_begin_read(r->fs), *kv;
	struct gathering g = {r->fs, data};
	struct past past;

	assert_int_equal(past_open(&past, &present, ino, &kv), RFS_ERR_OK);
	assert_int_equal(query_map(kv, pastino_own(ino), 0, bytes, gather, &g),
			 RFS_ERR_OK);
	testfs_end_read(r->fs);
	return (size_t)(g.at - (uint8_t *)data);
}

/* --- rewriting --- */

bool rewriter_look(struct rewriter *r, uint64_t ino, uint64_t offset)
{
	struct inode inode;

	assert_int_equal(testfs_getattr(r->fs, ino, &inode), RFS_ERR_OK);
	struct kv kv = testfs_begin_read(r->fs);
	const struct waste_query query = {
		.range = {inode.map, offset, UINT64_MAX},
		.window_bytes = r->window_bytes};
	enum rfs_err err = waste_look(&kv, query, &r->plan);

	testfs_end_read(r->fs);
	assert_true(err == RFS_ERR_OK || err == RFS_ERR_NOENT);
	return err == RFS_ERR_OK;
}

static bool plan_part(void *ctx, const struct query_extent *extent)
{
	struct waste_plan *plan = ctx;

	if (extent->chunk) {
		plan->parts[plan->count++] = *extent;
		plan->bytes += (uint32_t)extent->length;
	}
	return plan->count < COMMAND_SOURCES_MAX;
}

bool rewriter_look_at_present(struct rewriter *r, uint64_t ino, uint64_t offset)
{
	struct waste_plan *plan = &r->plan;

	if (!rewriter_look(r, ino, offset))
		return false;
	struct kv kv = testfs_begin_read(r->fs);

	plan->op = COMMAND_COMPACT;
	plan->bytes = plan->count = 0;
	assert_int_equal(query_map(&kv, ino, plan->range.from,
				   plan->range.to - plan->range.from, plan_part,
				   plan),
			 RFS_ERR_OK);
	testfs_end_read(r->fs);
	return true;
}

struct rewrite *rewriter_prepare(struct rewriter *r, bool stored)
{
	struct rewrite *rewrite = malloc(sizeof(*rewrite) + r->plan.bytes);

	assert_non_null(rewrite);
	struct gathering g = {r->fs, rewrite->data};

	for (uint32_t i = 0; i < r->plan.count; i++)
		gather(&g, &r->plan.parts[i]);
	plan_command(&r->plan, rewrite->sources, &rewrite->command);
	rewriter_set_content(r, &rewrite->command, rewrite->data, r->plan.bytes,
			     stored && r->plan.bytes > 0);
	assert_int_equal(command_check(&rewrite->command), RFS_ERR_OK);
	return rewrite;
}

/* Nothing comes in between, so all that was planned must move. */
static void rewrite_plan(struct rewriter *r)
{
	struct rewrite *rewrite =
		rewriter_prepare(r, r->plan.bytes > r->window_bytes / 16);

	must(r, &rewrite->command);
	free(rewrite);
	assert_int_equal(r->fs->result.value, r->plan.bytes);
	r->rewritten_bytes += r->plan.bytes;
}

static bool has_trash(struct rewriter *r)
{
	const struct query_state state = testfs_state(r->fs);

	return state.trash_count > 0 ||
	       (state.history_work_ns && state.history_work_ns <= r->fs->ts_ns);
}

void rewriter_work(struct rewriter *r)
{
	while (has_trash(r))
		must(r, &(struct command){.op = COMMAND_NOOP});
	for (int i = 0; i < STEPS_MAX; i++) {
		struct kv kv = testfs_begin_read(r->fs);
		enum rfs_err err =
			agenda_step(r->agenda, &kv, r->now_ns, &r->plan);

		testfs_end_read(r->fs);
		if (err == RFS_ERR_NOENT)
			return;
		assert_int_equal(err, RFS_ERR_OK);
		r->steps++;
		if (r->plan.need != WASTE_NONE &&
		    agenda_admit(r->agenda, &r->plan, r->now_ns))
			rewrite_plan(r);
	}
	fail_msg("the agenda does not end");
}

void rewriter_run(struct rewriter *r, int64_t ns)
{
	for (; ns > 0; ns -= NS_PER_SEC) {
		r->now_ns += NS_PER_SEC;
		rewriter_work(r);
	}
}

void rewriter_settle(struct rewriter *r)
{
	for (int i = 0; has_trash(r) || agenda_has_work(r->agenda); i++) {
		assert_true(i < SETTLE_SECONDS);
		rewriter_run(r, NS_PER_SEC);
	}
}
