/* The supervisor's status, as raftfs(1) gets it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/supervisor.h"

static const DistributedFs__SupervisorStatus *
status_of(struct supervisor *supervisor)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply reply = DISTRIBUTED_FS__CONTROL_REPLY__INIT;

	assert_int_equal(supervisor_answer(supervisor, &request, &reply),
			 RFS_ERR_OK);
	return reply.supervisor;
}

static void the_first_cause_of_missing_probes_has_its_own_field(void **state)
{
	static struct supervisor supervisor;

	(void)state;
	strcpy(supervisor.reload_warning, "reload refused");
	assert_string_equal(status_of(&supervisor)->probes_off, "");
	strcpy(supervisor.probes_warning, "no loader");
	assert_string_equal(status_of(&supervisor)->probes_off, "no loader");
	strcpy(supervisor.cgroups.warning, "no cgroups");
	assert_string_equal(status_of(&supervisor)->probes_off, "no cgroups");
	assert_int_equal(status_of(&supervisor)->n_warnings, 3);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			the_first_cause_of_missing_probes_has_its_own_field),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
