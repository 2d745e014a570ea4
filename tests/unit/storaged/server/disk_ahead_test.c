/* A node reads the chunks behind a client's first read ahead. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <fcntl.h>
#include <stdatomic.h>
#include <string.h>

#include "common/units.h"
#include "storaged/store/chunkfile.h"
#include "tests/unit/storaged/trio.h"

#define CHUNKS 4u

static uint8_t data[MIB];
static _Atomic size_t advised_bytes; /* without the heads */

/* Replaces the C library's. */
int posix_fadvise(int fd, off_t offset, off_t bytes, int advice)
{
	(void)fd;
	(void)offset;
	if (advice == POSIX_FADV_WILLNEED)
		advised_bytes += (size_t)bytes - CHUNKFILE_HEAD_BYTES;
	return 0;
}

/* The bytes that one read of a file with so many chunks makes the node advise.
 */
static size_t advised_by(uint32_t chunks, uint64_t offset, uint32_t length)
{
	struct trio *trio = trio_new(1);

	memset(data, 7, sizeof(data));
	assert_int_equal(trio_put(trio, 1, "f", data, MIB), RFS_ERR_OK);
	const uint64_t ino = trio_find(trio, 1, "f");

	for (uint32_t i = 1; i < chunks; i++) {
		DistributedFs__FileRequest write =
			DISTRIBUTED_FS__FILE_REQUEST__INIT;

		write.op = DISTRIBUTED_FS__FILE_OP__OP_WRITE;
		write.ino = ino;
		write.offset = i * MIB;
		write.data = (ProtobufCBinaryData){MIB, data};
		assert_int_equal(trio_ask(trio, 1, &write), RFS_ERR_OK);
	}
	advised_bytes = 0;
	assert_int_equal(trio_read(trio, 1, ino, offset, length), RFS_ERR_OK);
	assert_int_equal(trio->reply->data.len, length);
	assert_memory_equal(trio->reply->data.data, data, length);
	trio_free(trio); /* waits for the workers */
	return advised_bytes;
}

static void a_first_read_brings_four_times_its_length(void **state)
{
	(void)state;
	/* The first chunk counts from its start. */
	assert_int_equal(advised_by(CHUNKS, 0, MIB / 2), MIB / 2 + 2 * MIB);
}

static void the_end_of_the_file_is_the_limit(void **state)
{
	(void)state;
	assert_int_equal(advised_by(2, 0, MIB), MIB);
	assert_int_equal(advised_by(1, 0, MIB), 0);
}

static void small_and_scattered_reads_bring_nothing(void **state)
{
	(void)state;
	assert_int_equal(advised_by(CHUNKS, 0, MIB / 16), 0);
	assert_int_equal(advised_by(CHUNKS, MIB, MIB), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_first_read_brings_four_times_its_length),
		cmocka_unit_test(the_end_of_the_file_is_the_limit),
		cmocka_unit_test(small_and_scattered_reads_bring_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
