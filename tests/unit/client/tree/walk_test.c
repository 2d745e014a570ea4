/* The walk, on two trees of this host. */
#include <malloc.h>

#include "tests/unit/client/scratch.h"

#include "client/cli/copy/transfer.h"
#include "client/tree/walk.h"

struct trace {
	const char *at, *command; /* run it when that name is visited */
	char text[256];
};

static void note(struct trace *trace, const char *mark, const char *name)
{
	const size_t used = strlen(trace->text);

	snprintf(trace->text + used, sizeof(trace->text) - used, "%s%s ", mark,
		 name);
}

static enum rfs_err visit(struct walk *walk, struct walk_item *item)
{
	const struct raftfs_new as = {.mode = 0755};
	struct trace *trace = walk->ctx;

	note(trace, "", item->name);
	if (trace->at != NULL && strcmp(item->name, trace->at) == 0)
		shell(trace->command);
	if (!S_ISDIR(item->from.attr.mode))
		return RFS_ERR_OK;
	handle_close(&item->to);
	enum rfs_err err =
		place_make_dir(item->dir, item->name, &as, &item->to, NULL);

	return err == RFS_ERR_OK ? walk_descend(walk, item) : err;
}

static enum rfs_err leave(struct walk *walk, struct walk_item *item)
{
	note(walk->ctx, "/", item->name);
	return RFS_ERR_OK;
}

/* With one thread, names come in order. Returns the exit code. */
static int walk_dirs(const char *from, const char *to, struct trace *trace)
{
	static const struct walk_verb verb = {
		.threads = 1, .visit = visit, .leave = leave};
	struct place source = place_of(from), target = place_of(to);
	struct transfer transfer;
	struct walk walk;

	transfer_begin(&transfer, NULL, "test");
	assert_true(walk_begin(&walk, &verb, &transfer.report, trace));
	walk_add(&walk, &source.file, from, &target, to);
	walk_end(&walk);
	place_close(&source);
	return transfer.status;
}

static void a_directory_is_left_after_all_below_it(void **state)
{
	struct trace trace = {.at = NULL};

	(void)state;
	shell("mkdir -p s/b/c && touch s/a s/b/c/d && ln -s b s/link");
	assert_int_equal(walk_dirs("s", "t", &trace), CLI_OK);
	assert_string_equal(trace.text, "t a b c d /c /b link /t ");
}

static void a_target_in_the_source_is_refused(void **state)
{
	struct trace trace = {.at = NULL};

	(void)state;
	shell("mkdir -p s/a/b && touch f && ln f twin");
	assert_int_equal(walk_dirs("f", "twin", &trace), CLI_FAILED);
	assert_int_equal(walk_dirs("s", "s", &trace), CLI_FAILED);
	assert_string_equal(trace.text, "");
	assert_int_equal(walk_dirs("s", "s/a/b/new", &trace), CLI_FAILED);
	assert_string_equal(trace.text, "");
}

static void a_target_that_moves_into_the_source_is_not_entered(void **state)
{
	struct trace trace = {.at = "0", .command = "mv t s/a/moved"};

	(void)state;
	shell("mkdir -p s/a && touch s/0");
	assert_int_equal(walk_dirs("s", "t", &trace), CLI_FAILED);
	assert_string_equal(trace.text, "t 0 a /a /t ");
}

static void a_link_in_place_of_a_listed_name_is_not_followed(void **state)
{
	struct trace trace = {
		.at = "0",
		.command = "rm -r s/a s/f && ln -s ../out s/a && "
			   "ln -s ../out/secret s/f && ln -s ../out t/b"};

	(void)state;
	shell("mkdir -p s/a s/b/new out && touch s/f s/0 out/secret");
	assert_int_equal(walk_dirs("s", "t", &trace), CLI_FAILED);
	assert_string_equal(trace.text, "t 0 b /t ");
	shell("[ $(ls out) = secret ]");
}

static enum rfs_err note_memory(struct walk *walk, struct walk_item *item)
{
	*(size_t *)walk->ctx = mallinfo2().uordblks;
	return walk_descend(walk, item);
}

static void a_level_takes_no_memory_for_its_path(void **state)
{
	static const struct walk_verb verb = {
		.threads = 1, .visits_extra = true, .visit = note_memory};
	struct transfer transfer;
	size_t deepest_bytes = SIZE_MAX;

	(void)state;
	shell("mkdir -p $(printf '%0200d/' $(seq 300))");
	const size_t before_bytes = mallinfo2().uordblks;

	transfer_begin(&transfer, NULL, "test");
	walk_tree(&verb, &transfer.report, &deepest_bytes, place_of(".").file,
		  ".");
	assert_int_equal(transfer.status, CLI_OK);
	assert_in_range(deepest_bytes, 0, before_bytes + (size_t)300 * 8192);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		IN_SCRATCH(a_directory_is_left_after_all_below_it),
		IN_SCRATCH(a_target_in_the_source_is_refused),
		IN_SCRATCH(a_level_takes_no_memory_for_its_path),
		IN_SCRATCH(a_target_that_moves_into_the_source_is_not_entered),
		IN_SCRATCH(a_link_in_place_of_a_listed_name_is_not_followed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
