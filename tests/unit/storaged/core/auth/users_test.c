/* Random commands of several users, judged by the rules of Linux. The same runs
 * longer, and led by coverage, as tests/fuzz/users_fuzz.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/prng.h"
#include "tests/unit/storaged/usersmodel.h"

#define SEEDS 400
#define BYTES 3000

static void users_can_do_what_linux_allows(void **state)
{
	uint8_t data[BYTES];
	struct prng prng;

	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		prng_seed(&prng, seed);
		for (size_t i = 0; i < BYTES; i++)
			data[i] = (uint8_t)prng_next(&prng);
		print_message("seed %d\n", (int)seed);
		usersmodel_run(data, BYTES);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(users_can_do_what_linux_allows),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
