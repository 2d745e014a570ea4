/* A set of spans loses no id, and gains as few as it can. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/core/copies/id_spans.h"

static void a_full_set_joins_the_closest_spans(void **state)
{
	struct id_spans spans = {0};

	(void)state;
	id_spans_add(&spans, 1000000, UINT64_MAX);
	for (uint64_t i = 0; i < 500; i++)
		id_spans_add(&spans, i * 7919 % 10007,
			     i * 7919 % 10007 + i % 3);
	for (uint64_t i = 0; i < 500; i++)
		assert_true(id_spans_has(&spans, i * 7919 % 10007 + i % 3));
	assert_int_equal(spans.count, ID_SPANS_MAX);
	assert_false(id_spans_has(&spans, 999999));
	id_spans_add_all(&spans);
	assert_int_equal(spans.count, 1);
	id_spans_drop_below(&spans, 5);
	assert_false(id_spans_has(&spans, 4));
	assert_true(id_spans_has(&spans, 5));
}

static void an_image_that_is_cut_short_has_all_ids(void **state)
{
	const uint8_t image[] = {1, 0, 0, 0, 7};
	struct id_spans spans = {0};
	struct reader r;

	(void)state;
	reader_init(&r, image, sizeof(image));
	id_spans_decode(&spans, &r);
	assert_true(id_spans_has(&spans, 12345));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_full_set_joins_the_closest_spans),
		cmocka_unit_test(an_image_that_is_cut_short_has_all_ids),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
