/* The choice of the containers that the plugin starts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "services/docker/dockerd.h"

#define OUTAGE "VolumeDriver.Mount: raftfs is not available yet: no leader"

static bool is_stranded(const char *status, const char *policy,
			const char *error)
{
	json_t *container = json_pack("{s{ssss}s{s{ss}}}", "State", "Status",
				      status, "Error", error, "HostConfig",
				      "RestartPolicy", "Name", policy);
	const bool result = dockerd_is_stranded(container);

	json_decref(container);
	return result;
}

static void only_an_outage_and_a_policy_start_a_container(void **state)
{
	(void)state;
	assert_true(is_stranded("exited", "always", OUTAGE));
	assert_true(is_stranded("exited", "unless-stopped", OUTAGE));
	assert_false(is_stranded("exited", "no", OUTAGE));
	assert_false(is_stranded("exited", "", OUTAGE));
	assert_false(is_stranded("created", "always", OUTAGE));
	assert_false(is_stranded("exited", "always", ""));
	assert_false(is_stranded("exited", "always",
				 "VolumeDriver.Mount: there is no volume"));
	assert_false(dockerd_is_stranded(NULL));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_an_outage_and_a_policy_start_a_container),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
