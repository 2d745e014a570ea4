/* Chunks lent to a mount: verified as they are read, and given back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include <cmocka.h>

#include "client/mount/cache/chunk_fds.h"

#define CHUNK	    UINT64_C(77)
#define CHUNK_BYTES 10000u
#define HEAD	    4096u
#define START                                                                  \
	UINT64_C(1000000) /* where byte 100 of the chunk is in the file        \
			   */

static uint8_t content[CHUNK_BYTES];
static uint8_t room[LENT_ROOM(CHUNK_BYTES)];

/* Bytes 100 to 9100 of a chunk hold bytes START to START + 9000 of a file. */
static struct lent *lend_with(int *fd, uint32_t *holes, size_t count)
{
	DistributedFs__LentChunk message = DISTRIBUTED_FS__LENT_CHUNK__INIT;
	uint32_t sums[3];

	for (size_t i = 0; i < CHUNK_BYTES; i++)
		content[i] = (uint8_t)(i * 7 + i / 256);
	for (uint32_t i = 0; i < 3; i++)
		sums[i] = blocksum(CHUNK, i, content + (size_t)i * 4096,
				   i < 2 ? 4096 : CHUNK_BYTES - 8192);
	*fd = memfd_create("chunk", MFD_CLOEXEC);
	assert_int_equal(pwrite(*fd, content, CHUNK_BYTES, HEAD), CHUNK_BYTES);
	message.chunk = CHUNK;
	message.chunk_bytes = CHUNK_BYTES;
	message.chunk_offset = 100;
	message.data_offset = HEAD;
	message.start = START;
	message.end = START + 9000;
	message.block_sums = sums;
	message.n_block_sums = 3;
	message.holes = holes;
	message.n_holes = count;
	return lent_new(&message, *fd);
}

static struct lent *lend(int *fd)
{
	return lend_with(fd, NULL, 0);
}

static void expect(const struct lent *lent, uint64_t from, size_t bytes)
{
	const void *data;

	assert_int_equal(lent_read(lent, START + from, bytes, room, &data),
			 RFS_ERR_OK);
	assert_memory_equal(data, content + 100 + from, bytes);
}

static void any_part_is_read(void **state)
{
	int fd;
	struct lent *lent = lend(&fd);

	(void)state;
	expect(lent, 0, 9000);
	expect(lent, 0, 1);
	expect(lent, 3995, 2);
	expect(lent, 8999, 1);
	expect(lent, 4000, 4096);
	lent_free(lent);
}

static void a_damaged_block_is_not_read_others_are(void **state)
{
	const void *data;
	int fd;
	struct lent *lent = lend(&fd);

	(void)state;
	assert_int_equal(pwrite(fd, "", 1, HEAD + 5000), 1);
	assert_int_equal(lent_read(lent, START, 9000, room, &data),
			 RFS_ERR_CORRUPT);
	expect(lent, 0, 3900);
	expect(lent, 8192, 100);
	assert_int_equal(ftruncate(fd, HEAD + 9000), 0);
	assert_int_equal(lent_read(lent, START + 8192, 100, room, &data),
			 RFS_ERR_CORRUPT);
	lent_free(lent);
}

static void holes_read_as_zeros_between_the_data(void **state)
{
	uint32_t holes[] = {0, 300, 600, 1, 900, 3300, 8700, 300};
	static uint8_t file[9000];
	const uint8_t *next = content + 100;
	const void *data;
	int fd;
	struct lent *lent = lend_with(&fd, holes, 8);

	(void)state;
	for (uint32_t at = 0; at < sizeof(file); at++) {
		bool is_hole = false;

		for (size_t i = 0; i < 8; i += 2)
			is_hole |= at - holes[i] < holes[i + 1];
		file[at] = is_hole ? 0 : *next++;
	}
	for (size_t from = 0; from < sizeof(file); from += 150)
		for (size_t to = from + 150; to <= sizeof(file); to += 150) {
			assert_int_equal(lent_read(lent, START + from,
						   to - from, room, &data),
					 RFS_ERR_OK);
			assert_memory_equal(data, file + from, to - from);
		}
	lent_free(lent);
	assert_null(lend_with(&fd, holes, 7));
	assert_null(lend_with(&fd, (uint32_t[]){10, 10, 19, 1}, 4));
	assert_null(lend_with(&fd, (uint32_t[]){8999, 2}, 2));
}

static void a_senseless_message_lends_nothing(void **state)
{
	DistributedFs__LentChunk message = DISTRIBUTED_FS__LENT_CHUNK__INIT;

	(void)state;
	message.end = 4096;
	message.chunk_bytes = 4096;
	assert_null(lent_new(&message, dup(0)));
	assert_null(lent_new(&message, -1));
}

static void a_loan_is_found_for_what_it_holds(void **state)
{
	struct chunk_fds *chunk_fds = calloc(1, sizeof(*chunk_fds));
	struct window_answer answer = {.version = 5,
				       .file_bytes = START + 9000};
	int fd;

	(void)state;
	chunk_fds_init(chunk_fds);
	answer.lent = lend(&fd);
	chunk_fds_end(chunk_fds, chunk_fds_add(chunk_fds, 3, START, &answer));
	assert_null(chunk_fds_find(chunk_fds, 4, START, 10));
	assert_null(chunk_fds_find(chunk_fds, 3, START - 1, 10));
	struct chunk_fd *chunk_fd =
		chunk_fds_find(chunk_fds, 3, START + 10, 100000);

	assert_non_null(chunk_fd);
	/* The file ends before what was asked for does. */
	assert_int_equal(chunk_fd_bytes(chunk_fd, START + 10, 100000), 8990);
	assert_int_equal(chunk_fd->version, 5);
	chunk_fds_end(chunk_fds, chunk_fd);
	chunk_fds_fini(chunk_fds);
	free(chunk_fds);
}

static void a_loan_in_use_outlives_its_place(void **state)
{
	struct chunk_fds *chunk_fds = calloc(1, sizeof(*chunk_fds));
	struct window_answer answer = {.version = 5,
				       .file_bytes = START + 90000};
	int fd;

	(void)state;
	chunk_fds_init(chunk_fds);
	answer.lent = lend(&fd);
	struct chunk_fd *old = chunk_fds_add(chunk_fds, 3, START, &answer);

	/* The chunk does not hold the rest of the file. */
	assert_null(chunk_fds_find(chunk_fds, 3, START + 8990, 11));
	answer.lent = lend(&fd);
	answer.version = 6;
	chunk_fds_end(chunk_fds, chunk_fds_add(chunk_fds, 3, START, &answer));
	expect(old->lent, 0, 100);
	chunk_fds_end(chunk_fds, old);
	chunk_fds_fini(chunk_fds);
	free(chunk_fds);
}

static void what_nobody_reads_is_given_back(void **state)
{
	struct chunk_fds *chunk_fds = calloc(1, sizeof(*chunk_fds));
	struct window_answer answer = {.file_bytes = START + 9000};
	struct chunk_fd *chunk_fd;
	int fd;

	(void)state;
	chunk_fds_init(chunk_fds);
	answer.lent = lend(&fd);
	chunk_fds_end(chunk_fds, chunk_fds_add(chunk_fds, 3, START, &answer));
	for (;;) {
		pthread_mutex_lock(&chunk_fds->lock);
		const size_t count = chunk_fds->count;

		pthread_mutex_unlock(&chunk_fds->lock);
		if (count == 0)
			break;
		usleep(10000);
	}
	chunk_fd = chunk_fds_find(chunk_fds, 3, START, 1);
	assert_null(chunk_fd);
	chunk_fds_fini(chunk_fds);
	free(chunk_fds);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_part_is_read),
		cmocka_unit_test(a_damaged_block_is_not_read_others_are),
		cmocka_unit_test(holes_read_as_zeros_between_the_data),
		cmocka_unit_test(a_senseless_message_lends_nothing),
		cmocka_unit_test(a_loan_is_found_for_what_it_holds),
		cmocka_unit_test(a_loan_in_use_outlives_its_place),
		cmocka_unit_test(what_nobody_reads_is_given_back),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
