/* A test fixture for lessee.h, the code by which a mount gets leases to cache
 * inodes. It has a clock, and a fake cluster that grants whatever it is asked
 * for. */
#ifndef RAFTFS_TESTS_UNIT_CLIENT_MOUNT_CORE_TEST_LESSEE_H
#define RAFTFS_TESTS_UNIT_CLIENT_MOUNT_CORE_TEST_LESSEE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/mount/core/lessee.h"

#define TEST_LEASE   70u /* the number of the granted lease */
#define TEST_VERSION 10u /* the version of every inode */

static struct lessee *lessee;
static struct lessee_step step;
static struct lessee_open open_files;
static int64_t now_ns;

static inline void test_lessee_begin(bool singly)
{
	lessee_free(lessee);
	lessee = lessee_new(singly);
	assert_non_null(lessee);
	open_files.count = 0;
	now_ns = 100 * NS_PER_SEC;
}

static inline struct lessee_look look_at(uint64_t ino)
{
	return (struct lessee_look){.tick = lessee->tick,
				    .ino = ino,
				    .version = TEST_VERSION,
				    .now_ns = now_ns};
}

static inline void see(uint64_t ino)
{
	const struct lessee_look look = look_at(ino);

	(void)lessee_see(lessee, &look, &(struct lessee_seen){0});
}

static inline enum lessee_kind next(void)
{
	lessee_next(lessee, now_ns, open_files, &step);
	return step.kind;
}

/* Completes the lessee's current request (`step`) with this answer. For a
 * LESSEE_CHECK, the answer says that all inode ranges in the request are
 * leased. */
static inline void end_step(struct lessee_answer answer)
{
	static uint64_t stretches[2 * COMMAND_RUNS_MAX];
	static uint64_t versions[COMMAND_RUNS_MAX];

	for (size_t i = 0; step.kind == LESSEE_CHECK && i < step.run_count;
	     i++) {
		stretches[2 * i] = step.runs[i].first;
		stretches[2 * i + 1] = step.runs[i].last + 1;
		versions[answer.count++] = TEST_VERSION;
	}
	answer.stretches = stretches;
	answer.versions = versions;
	lessee_done(lessee, &step, &answer, now_ns);
}

static inline void succeed(enum lessee_kind kind)
{
	assert_int_equal(next(), kind);
	end_step((struct lessee_answer){.number = TEST_LEASE});
}

/* Advances the clock by 100 ms, and answers all requests of the lessee that are
 * due then. */
static inline void settle(void)
{
	now_ns += 100 * NS_PER_MS;
	while (next() != LESSEE_WAIT)
		end_step((struct lessee_answer){.number = TEST_LEASE});
}

static inline void lease(uint64_t ino)
{
	see(ino);
	settle();
}

static inline void hear_recall(uint64_t wanted)
{
	lessee_heard(lessee);
	assert_int_equal(next(), LESSEE_CHECK);
	end_step((struct lessee_answer){
		.number = TEST_LEASE, .recalled = true, .wanted = wanted});
}

#endif
