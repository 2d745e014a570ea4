/* Drops the clock core's measurements when they have proved wrong, as after a
 * jump of our raw clock. */
#include "timesyncd/core/forget.h"

#include "timesyncd/core/state.h"

void forget_truth(struct timesync *t)
{
	t->has_truth = false;
	ageing_forget(t);
	dispute_drop(t);
}

void forget_clock(struct timesync *t, int64_t raw_ns, const char *why)
{
	bool began = relapse_note(&t->relapse, raw_ns);
	bool habit = relapse_is_habit(&t->relapse, raw_ns);

	if (began)
		story(&t->config.story,
		      "disrupted repeatedly: this node's clock must run "
		      "steadily for a while first");
	else if (!habit)
		story(&t->config.story, "disrupted: %s", why);
	t->disrupted = true;
	t->disruptions++;
	t->trust_since_ns = raw_ns;
	forget_truth(t);
	t->why = why;
	discipline_restart(&t->discipline);
	for (uint32_t i = 0; i < t->peer_count; i++)
		peer_forget(&t->peers[i]);
	if (!habit)
		state_hurry_all(t, raw_ns);
}
