/* The forms in which the log stores a HOLD. The bytes here are those that
 * released nodes write, so they must never change. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "storaged/core/command_fields.h"
#include "storaged/core/op_table.h"

#define IMAGE_BYTES 128u

/* The images in hex. Each begins with its version and its op number. START is
 * session, seq, acked_below, ino and target. */
/* clang-format off */
#define START "0100000000000000" "0300000000000000" "0200000000000000" \
	      "0400000000000000" "0500000000000000"
#define PLAIN START "0600000000000000"
#define REACH START "0900000000000000" "0600000000000000" "0700000008000000"

/* Each form has the traits of the form before it, and `adds`. */
static const struct golden {
	const char *name;
	uint32_t adds;
	uint8_t version;
	const char *hex;
} goldens[] = {
	{"hold",	   0,		   9,  "0946" PLAIN},
	{"hold-leased",	   HOLD_LEASED,	   14, "0e4a" PLAIN},
	{"hold-reserving", HOLD_RESERVING, 16, "104e" PLAIN},
	{"hold-lapsing",   HOLD_LAPSING,   22, "16a6" PLAIN},
	{"hold-tree",	   HOLD_TREE,	   24, "18c8" REACH},
	{"hold-walk",	   HOLD_WALK,	   25, "19ca" REACH},
	{"hold-whole",	   HOLD_WHOLE,	   27, "1bda" REACH},
	{"hold-whole",	   HOLD_TIMED,	   30, "1eda" REACH},
	{"hold-guarding",  HOLD_GUARDING,  30, "1edb" REACH},
};
/* clang-format on */
#define GOLDENS (sizeof(goldens) / sizeof(goldens[0]))

static size_t image_of(const struct golden *golden, uint8_t image[IMAGE_BYTES])
{
	const size_t bytes = strlen(golden->hex) / 2;

	for (size_t i = 0; i < bytes; i++)
		assert_int_equal(
			sscanf(golden->hex + 2 * i, "%2hhx", &image[i]), 1);
	return bytes;
}

static void check_fields(const struct command *command)
{
	const struct command_reach reach = command_reach(command);
	const bool has_reach = command->hold_traits & HOLD_TREE;

	assert_int_equal(command->session, 1);
	assert_int_equal(command->acked_below, 2);
	assert_int_equal(command->seq, 3);
	assert_int_equal(command->ino, 4);
	assert_int_equal(command->target, 5);
	assert_int_equal(command_cookie(command), 6);
	assert_int_equal(reach.levels, has_reach ? 7 : 0);
	assert_int_equal(reach.names_max, has_reach ? 8 : 0);
	assert_int_equal(reach.root, has_reach ? 9 : 0);
}

static void each_form_decodes_to_its_traits_and_back(void **state)
{
	uint8_t image[IMAGE_BYTES], again[IMAGE_BYTES];
	struct command command;
	uint32_t traits = 0;
	size_t used;

	(void)state;
	for (size_t i = 0; i < GOLDENS; i++) {
		const size_t bytes = image_of(&goldens[i], image);

		traits |= goldens[i].adds;
		assert_int_equal(command_decode(image, bytes, &command),
				 RFS_ERR_OK);
		assert_int_equal(command.op, COMMAND_HOLD);
		assert_int_equal(command.hold_traits, traits);
		assert_int_equal(command_version(&command), goldens[i].version);
		assert_string_equal(command_name(&command), goldens[i].name);
		check_fields(&command);
		assert_int_equal(
			command_encode(&command, again, sizeof(again), &used),
			RFS_ERR_OK);
		assert_int_equal(used, bytes);
		assert_memory_equal(again, image, bytes);
	}
}

static bool is_golden(const uint8_t image[IMAGE_BYTES], size_t bytes)
{
	uint8_t golden[IMAGE_BYTES];

	for (size_t i = 0; i < GOLDENS; i++)
		if (image_of(&goldens[i], golden) == bytes &&
		    memcmp(golden, image, bytes) == 0)
			return true;
	return false;
}

static void a_form_is_refused_in_any_other_version(void **state)
{
	uint8_t image[IMAGE_BYTES];
	struct command command;

	(void)state;
	for (size_t i = 0; i < GOLDENS; i++) {
		const size_t bytes = image_of(&goldens[i], image);

		for (image[0] = 0; image[0] <= COMMAND_VERSION; image[0]++)
			if (!is_golden(image, bytes))
				assert_int_not_equal(
					command_decode(image, bytes, &command),
					RFS_ERR_OK);
	}
}

static void no_other_op_has_the_number_of_a_form(void **state)
{
	uint8_t image[IMAGE_BYTES] = {0};

	(void)state;
	for (size_t i = 0; i < GOLDENS; i++) {
		(void)image_of(&goldens[i], image);
		if (image[1] != COMMAND_HOLD)
			assert_null(op_row(image[1]));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_form_decodes_to_its_traits_and_back),
		cmocka_unit_test(a_form_is_refused_in_any_other_version),
		cmocka_unit_test(no_other_op_has_the_number_of_a_form),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
