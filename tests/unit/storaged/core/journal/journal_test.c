/* The journal and its file: whatever happens, no gap after the floor. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "storaged/disk/journalfile.h"
#include "tests/unit/storaged/scratch.h"

struct node {
	char dir[64];
	int dir_fd;
	struct journal *journal;
	struct journalfile *file;
};

static void restart(struct node *node, uint64_t applied)
{
	journalfile_close(node->file);
	journal_free(node->journal);
	node->journal = journal_new(JOURNAL_BYTES_MIN);
	node->file = journalfile_open(node->dir_fd, JOURNAL_BYTES_MIN,
				      node->journal, applied);
}

static int setup(void **state)
{
	static struct node node;

	node = (struct node){.journal = NULL};
	scratch_make(node.dir);
	node.dir_fd = open(node.dir, O_RDONLY | O_CLOEXEC);
	restart(&node, 0);
	*state = &node;
	return 0;
}

static int teardown(void **state)
{
	struct node *node = *state;

	journalfile_close(node->file);
	journal_free(node->journal);
	close(node->dir_fd);
	scratch_remove(node->dir);
	return 0;
}

static struct bytes name_of(uint64_t index)
{
	static uint8_t name[255];

	memset(name, (int)(index % 251), sizeof(name));
	return (struct bytes){name, 1 + index * 37 % sizeof(name)};
}

/* One record for each entry; ten entries are a transaction. */
static void apply(struct node *node, uint64_t first, uint64_t last)
{
	for (uint64_t index = first; index <= last; index++) {
		const struct journal_record record = {
			.position = journal_position(index, 0)};

		journal_begin(node->journal, index - 1, index);
		journal_add(node->journal, &record, name_of(index),
			    (struct bytes){0});
		if (index % 10 == 0)
			journalfile_save(node->file, index);
	}
}

/* Checks all records up to last, and returns the index of the floor. */
static uint64_t whole_after(const struct node *node, uint64_t last)
{
	const uint64_t floor = journal_floor(node->journal);
	uint64_t number = journal_seek(node->journal, floor);

	for (uint64_t i = journal_index_of(floor) + 1; i <= last; i++) {
		const struct journal_record *record =
			journal_at(node->journal, number++);

		assert_non_null(record);
		assert_int_equal(record->position, journal_position(i, 0));
		assert_memory_equal(journal_name(record).data, name_of(i).data,
				    name_of(i).bytes);
	}
	assert_null(journal_at(node->journal, number));
	return journal_index_of(floor);
}

static void old_records_make_room(void **state)
{
	apply(*state, 1, 300);
	for (uint64_t index = 301; index < 1500; index++) {
		apply(*state, index, index);
		assert_in_range(index - whole_after(*state, index), 300, 330);
	}
}

static void entries_that_come_again_count_once(void **state)
{
	apply(*state, 1, 100);
	apply(*state, 55, 120);
	assert_int_equal(whole_after(*state, 120), 0);
	restart(*state, 65);
	apply(*state, 66, 130);
	restart(*state, 130);
	assert_int_equal(whole_after(*state, 130), 0);
}

static void skipped_entries_raise_the_floor(void **state)
{
	apply(*state, 1, 100);
	apply(*state, 151, 200);
	assert_int_equal(whole_after(*state, 200), 150);
	restart(*state, 200);
	assert_int_equal(whole_after(*state, 200), 150);
}

static void a_restart_keeps_the_whole_ring(void **state)
{
	for (uint64_t last = 400; last <= 2000; last += 400) {
		apply(*state, last - 399, last);
		restart(*state, last);
		assert_true(whole_after(*state, last) <= last - 300);
	}
}

static void damage_raises_the_floor(void **state)
{
	struct node *node = *state;
	char path[80];

	apply(node, 1, 100);
	snprintf(path, sizeof(path), "%s/journal", node->dir);
	scratch_flip(path, 5000);
	restart(node, 100);
	apply(node, 101, 150);
	restart(node, 150);
	assert_int_equal(whole_after(node, 150), 100);
}

static void forgotten_records_leave_the_disk(void **state)
{
	struct node *node = *state;

	apply(node, 1, 600);
	assert_int_equal(faccessat(node->dir_fd, "journal.old", F_OK, 0), 0);
	journal_begin(node->journal, 600, 605);
	journal_forget(node->journal);
	/* A watcher that has had the last record goes on. */
	assert_int_equal(whole_after(node, 600), 600);
	apply(node, 606, 620);
	assert_int_equal(faccessat(node->dir_fd, "journal.old", F_OK, 0), -1);
	restart(node, 620);
	assert_int_equal(
		journal_at(node->journal, journal_seek(node->journal, 0))
			->position,
		journal_position(606, 0));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(old_records_make_room),
		TEST(entries_that_come_again_count_once),
		TEST(skipped_entries_raise_the_floor),
		TEST(a_restart_keeps_the_whole_ring),
		TEST(damage_raises_the_floor),
		TEST(forgotten_records_leave_the_disk),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
