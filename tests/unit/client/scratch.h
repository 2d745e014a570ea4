/* A temporary working directory, for tests that work with local files. */
#ifndef RAFTFS_TESTS_UNIT_CLIENT_SCRATCH_H
#define RAFTFS_TESTS_UNIT_CLIENT_SCRATCH_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/tree/place.h"

#define IN_SCRATCH(test)                                                       \
	cmocka_unit_test_setup_teardown(test, scratch_enter, scratch_leave)

/* Fails the test unless the shell command succeeds. */
static inline void shell(const char *command)
{
	/* NOLINTNEXTLINE(cert-env33-c) */
	if (system(command) != 0)
		fail_msg("failed: %s", command);
}

static inline int scratch_enter(void **state)
{
	char *path = strdup("/tmp/raftfs-scratch-XXXXXX");

	*state = path;
	umask(022);
	return mkdtemp(path) != NULL ? chdir(path) : -1;
}

static inline int scratch_leave(void **state)
{
	char command[64];

	snprintf(command, sizeof(command), "rm -rf %s", (char *)*state);
	free(*state);
	shell(command);
	return chdir("/");
}

static inline struct place place_of(const char *path)
{
	struct place place;

	assert_int_equal(place_open(NULL, path, PLACE_KEEP, &place),
			 RFS_ERR_OK);
	return place;
}

#endif
