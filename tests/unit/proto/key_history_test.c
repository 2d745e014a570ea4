/* Which keys a history of renewals leads to. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "proto/key_history.h"

static struct node_key keys[KEY_HISTORY_MAX + 2];
static struct key_history history;

static int setup(void **state)
{
	(void)state;
	keys_init();
	history.count = 0;
	for (size_t i = 0; i < KEY_HISTORY_MAX + 2; i++)
		assert_int_equal(keys_generate(&keys[i]), RFS_ERR_OK);
	return 0;
}

static void renew(size_t from, size_t to)
{
	key_history_add(&history, &keys[from], keys[to].public_key);
}

static bool leads(size_t known, size_t present)
{
	return key_history_leads(key_history_image(&history),
				 keys[known].public_key,
				 keys[present].public_key);
}

static void renewals_lead_only_forwards(void **state)
{
	(void)state;
	renew(0, 9); /* abandoned */
	renew(0, 1);
	renew(1, 2);
	renew(1, 2);
	assert_int_equal(history.count, 3);
	assert_true(leads(0, 2) && leads(1, 2) && leads(2, 2));
	assert_false(leads(2, 1) || leads(1, 9) || leads(0, 3));
}

static void a_renewal_needs_its_signature(void **state)
{
	(void)state;
	renew(0, 1);
	renew(1, 2);
	history.renewals[0].signature[0] ^= 1;
	assert_false(leads(0, 2));
	assert_true(leads(1, 2));
}

static void a_full_history_drops_the_oldest(void **state)
{
	(void)state;
	for (size_t i = 0; i <= KEY_HISTORY_MAX; i++)
		renew(i, i + 1);
	assert_false(leads(0, KEY_HISTORY_MAX + 1));
	assert_true(leads(1, KEY_HISTORY_MAX + 1));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(renewals_lead_only_forwards, setup),
		cmocka_unit_test_setup(a_renewal_needs_its_signature, setup),
		cmocka_unit_test_setup(a_full_history_drops_the_oldest, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
