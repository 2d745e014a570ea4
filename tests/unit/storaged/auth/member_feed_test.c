/* The memberships that a node tells to its remote clients. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <signal.h>

#include "storaged/auth/ticketing.h"
#include "storaged/auth/member_feed.h"
#include "tests/unit/storaged/trio.h"

static bool has_applied(struct trio *trio)
{
	return state_applied(trio->nodes[0].s.state) > 0;
}

static void only_an_applied_one_with_this_node_is_told(void **state)
{
	struct trio *trio = trio_new(1);
	struct storaged *s = &trio->nodes[0].s;
	struct member_feed feed = {.deps = s->member_feed.deps};
	struct members members = s->members;

	(void)state;
	(void)ticketing_can_sign(s->ticketing); /* makes an entry */
	trio_until(trio, has_applied);
	members.index = state_applied(s->state) + 1;
	member_feed_report(&feed, &members);
	assert_false(member_feed_tick(&feed));
	assert_int_equal(feed.image.bytes, 0);

	members.index--;
	members.list[0].node.id++;
	member_feed_report(&feed, &members);
	assert_false(member_feed_look(&feed));

	members.list[0].node.id--;
	member_feed_report(&feed, &members);
	assert_true(member_feed_look(&feed));
	assert_true(feed.image.bytes > 0);
	assert_false(member_feed_look(&feed));
	trio_free(trio);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_an_applied_one_with_this_node_is_told),
	};

	signal(SIGPIPE, SIG_IGN);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
