/* Paths of this host, and which links they may lead through. */
#include "tests/unit/client/scratch.h"

static enum rfs_err resolve(const char *path, enum place_link last)
{
	struct place place;
	enum rfs_err err = place_open(NULL, path, last, &place);

	place_close(&place);
	return err;
}

static void own_links_lead_where_the_kernel_goes(void **state)
{
	static const char *const paths[] = {
		"rel/f",      "abs/f",
		"rel/../b/f", "a/./b//f",
		"chain",      "rel/",
		".",	      "/",
		"/..",	      "/proc/self/cwd/rel/f",
	};

	(void)state;
	shell("mkdir -p a/b && touch a/b/f && ln -s a/b rel && "
	      "ln -s $PWD/a/b/ abs && ln -s abs/f chain");
	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
		struct place place;
		struct stat st;

		assert_int_equal(
			place_open(NULL, paths[i], PLACE_FOLLOW, &place),
			RFS_ERR_OK);
		assert_int_equal(stat(paths[i], &st), 0);
		assert_int_equal(place.file.attr.ino, st.st_ino);
		place_close(&place);
	}
}

static void wrong_paths_have_the_usual_errors(void **state)
{
	(void)state;
	shell("touch f && ln -s loop loop && ln -s none dangling");
	assert_int_equal(resolve("new", PLACE_FOLLOW), RFS_ERR_OK);
	assert_int_equal(resolve("", PLACE_FOLLOW), RFS_ERR_NOENT);
	assert_int_equal(resolve("none/new", PLACE_FOLLOW), RFS_ERR_NOENT);
	assert_int_equal(resolve("dangling", PLACE_FOLLOW), RFS_ERR_NOENT);
	assert_int_equal(resolve("dangling", PLACE_KEEP), RFS_ERR_OK);
	assert_int_equal(resolve("f/", PLACE_FOLLOW), RFS_ERR_NOTDIR);
	assert_int_equal(resolve("f/x", PLACE_FOLLOW), RFS_ERR_NOTDIR);
	assert_int_equal(resolve("loop", PLACE_FOLLOW), RFS_ERR_LOOP);
}

static void a_link_that_others_could_rename_is_not_followed(void **state)
{
	(void)state;
	shell("mkdir d open && ln -s ../d open/link && ln -s open/link own");
	assert_int_equal(resolve("own/new", PLACE_KEEP), RFS_ERR_OK);
	shell("chmod 777 open");
	assert_int_equal(resolve("open/link", PLACE_KEEP), RFS_ERR_OK);
	assert_int_equal(resolve("open/link", PLACE_FOLLOW), RFS_ERR_ACCESS);
	assert_int_equal(resolve("open/link/new", PLACE_KEEP), RFS_ERR_ACCESS);
	assert_int_equal(resolve("own/new", PLACE_KEEP), RFS_ERR_ACCESS);
	shell("chmod 1777 open");
	assert_int_equal(resolve("own/new", PLACE_KEEP), RFS_ERR_OK);
	shell("ln -P open/link second");
	assert_int_equal(resolve("own/new", PLACE_KEEP), RFS_ERR_ACCESS);
}

static void a_link_of_another_user_is_not_followed(void **state)
{
	(void)state;
	if (geteuid() != 0)
		skip();
	shell("mkdir d home team && ln -s d theirs && chown -h 65534 theirs && "
	      "ln -s ../d home/link && chown 65534 home && "
	      "ln -s ../d team/link && chgrp 65534 team && chmod 775 team");
	assert_int_equal(resolve("theirs/new", PLACE_KEEP), RFS_ERR_ACCESS);
	assert_int_equal(resolve("home/link/new", PLACE_KEEP), RFS_ERR_ACCESS);
	assert_int_equal(resolve("team/link/new", PLACE_KEEP), RFS_ERR_ACCESS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		IN_SCRATCH(own_links_lead_where_the_kernel_goes),
		IN_SCRATCH(wrong_paths_have_the_usual_errors),
		IN_SCRATCH(a_link_that_others_could_rename_is_not_followed),
		IN_SCRATCH(a_link_of_another_user_is_not_followed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
