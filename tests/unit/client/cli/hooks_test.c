/* Which of the owner's programs run, and what they get. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/cli/hooks.h"
#include "common/units.h"
#include "health/findings.h"

static char top[40];
static struct config config;
static struct hooks hooks;
static struct hook_run run;

static int make_top(void **state)
{
	(void)state;
	SAY(top, "/tmp/raftfs-hooks.XXXXXX");
	assert_non_null(mkdtemp(top));
	SAY(config.path, "%s/raftfs.conf", top);
	return chdir(top) || mkdir("d", 0755);
}

static int remove_top(void **state)
{
	char command[64];

	(void)state;
	SAY(command, "rm -r %s", top);
	return chdir("/") || system(command); /* NOLINT(cert-env33-c) */
}

static void put(const char *path, const char *text, mode_t mode)
{
	FILE *out = fopen(path, "w");

	assert_non_null(out);
	fputs(text, out);
	assert_int_equal(fclose(out), 0);
	assert_int_equal(chmod(path, mode), 0);
}

/* Runs the first program, and returns its failure. */
static const char *try_first(const char *text, int64_t limit_ns)
{
	const struct hook_field event[] = {{"top", top}, {"text", text}, {}};

	hooks_find(&config, "d", &hooks);
	assert_true(hooks.count > 0);
	(void)hooks_run(hooks.hook, event, limit_ns, &run);
	return run.failure;
}

static void assert_failure(const char *words)
{
	assert_non_null(strstr(try_first("", 60 * NS_PER_SEC), words));
}

static void assert_content(const char *path, const char *text)
{
	char found[256] = "";
	FILE *in = fopen(path, "r");

	assert_non_null(in);
	assert_true(fread(found, 1, sizeof(found) - 1, in) > 0);
	fclose(in);
	assert_non_null(strstr(found, text));
}

static void a_text_arrives_as_it_is_and_nothing_else_does(void **state)
{
	(void)state;
	setenv("SECRET", "of the caller", 1);
	put("d/a",
	    "#!/bin/sh\ncd \"$RAFTFS_TOP\"; cat >json\n"
	    "printf '%s|%s|%s' $# \"$SECRET\" \"$RAFTFS_TEXT\" >text\n",
	    0700);
	assert_string_equal(try_first("'a' \"b\"\n$(c)", 60 * NS_PER_SEC), "");
	assert_content("text", "0||'a' \"b\"\n$(c)");
	assert_content("json", "\"text\":\"'a' \\\"b\\\"\\u000a$(c)\"}\n");
}

static void leftovers_and_settings_are_no_programs(void **state)
{
	static const char *const names[] = {"d/.a.swp",	    "d/a~",
					    "d/a.dpkg-old", "d/a.rpmsave",
					    "d/b.sh",	    "d/a"};

	(void)state;
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		put(names[i], "#!/bin/sh\n", 0700);
	put("d/password", "secret\n", 0600);
	hooks_find(&config, "d", &hooks);
	assert_int_equal(hooks.count, 2);
	assert_string_equal(hooks.hook[1].name, "b.sh");
	hooks_find(&config, "none", &hooks);
	assert_true(hooks.count == 0 && !hooks.has_dir);
}

static void a_script_that_cannot_start_says_why(void **state)
{
	(void)state;
	put("d/a", "#!/bin/sh\r\ntrue\r\n", 0700);
	assert_failure("CR LF");
	put("d/a", "\xef\xbb\xbf#!/bin/sh\n", 0700);
	assert_failure("first two bytes");
	put("d/a", "#!/bin/sh\n", 0600);
	assert_failure("chmod +x");
	put("d/a", "#!/bin/sh\nkill -PIPE $$\n", 0700);
	assert_failure("signal 13");
	assert_int_equal(symlink("gone", "d/0"), 0);
	assert_failure("cannot be found");
}

static void what_others_can_change_is_not_run(void **state)
{
	(void)state;
	put("d/a", "#!/bin/sh\n: >\"$RAFTFS_TOP/ran\"\n", 0720);
	assert_failure("other users than root can change");
	assert_int_equal(chmod("d/a", 0700) || chmod("d", 01777), 0);
	assert_failure("other users than root can change");
	assert_int_equal(
		chmod("d", 0755) || mkdir("open", 0) || chmod("open", 0777) ||
			rename("d/a", "open/a") || symlink("../open/a", "d/a"),
		0);
	assert_failure("/open");
	assert_int_equal(chmod("open", 0755), 0);
	if (chown("open/a", geteuid() + 1, (gid_t)-1) == 0)
		assert_failure("/open/a");
	assert_int_not_equal(access("ran", F_OK), 0);
}

static void too_many_programs_are_a_failure(void **state)
{
	char name[] = "d/a";

	(void)state;
	for (int i = 0; i <= HOOKS_MAX; i++, name[2]++)
		put(name, "#!/bin/sh\n", 0700);
	hooks_find(&config, "d", &hooks);
	assert_string_equal(hooks.hook[0].flaw, "");
	assert_non_null(strstr(hooks.hook[HOOKS_MAX - 1].flaw, "more than 8"));
}

static void a_program_that_hangs_is_killed_with_its_children(void **state)
{
	(void)state;
	put("d/a",
	    "#!/bin/sh\ntrap '' TERM; flock \"$RAFTFS_TOP\" sleep 600 & wait\n",
	    0700);
	assert_string_equal(try_first("", NS_PER_SEC),
			    "did not end within 1 s");
	put("d/a", "#!/bin/sh\nflock \"$RAFTFS_TOP\" true\n", 0700);
	assert_string_equal(try_first("", 60 * NS_PER_SEC), "");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make_top, remove_top)
	const struct CMUnitTest tests[] = {
		TEST(a_text_arrives_as_it_is_and_nothing_else_does),
		TEST(leftovers_and_settings_are_no_programs),
		TEST(a_script_that_cannot_start_says_why),
		TEST(what_others_can_change_is_not_run),
		TEST(too_many_programs_are_a_failure),
		TEST(a_program_that_hangs_is_killed_with_its_children),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
