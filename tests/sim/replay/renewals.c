/* Leases that are renewed by promises, judged in true time. */
#include "tests/sim/replay/state.h"

#include <stddef.h>

/* NULL: it is too old to be remembered. */
static struct renewal *find(struct model *model, uint64_t term, int64_t name)
{
	for (uint64_t i = 0; i < RENEWALS_MAX; i++)
		if (model->renewals[i].term == term &&
		    model->renewals[i].name == name)
			return &model->renewals[i];
	return NULL;
}

void on_renew(struct model *model, struct line *line)
{
	const struct node *node = &model->nodes[line->node];
	const struct entry *entry =
		entry_find(model, node->commit, log_term(node, node->commit));

	if (!entry || entry->term != line_u64(line, 0)) {
		broken(model, "G7", "renews before it has committed an entry");
		return;
	}
	model->renewals[model->renewal_next++ % RENEWALS_MAX] =
		(struct renewal){
			.term = entry->term,
			.name = line_i64(line, 1),
			.made_ns = line_i64(line, 2),
			.lease_ns = entry->lease_ns,
			.nodes = 1u << line->node,
		};
}

/* A promise also covers the earlier requests of its term. */
void on_promise(struct model *model, struct line *line)
{
	const uint64_t term = line_u64(line, 0);
	const int64_t name = line_i64(line, 1);

	for (uint64_t i = 0; i < RENEWALS_MAX; i++)
		if (model->renewals[i].term == term &&
		    model->renewals[i].name <= name)
			model->renewals[i].nodes |= 1u << line->node;
}

void on_renewed(struct model *model, struct line *line)
{
	const struct renewal *renewal =
		find(model, line_u64(line, 0), line_i64(line, 1));

	if (!renewal)
		return;
	if (!is_quorum(model, &model->nodes[line->node], renewal->nodes))
		broken(model, "G7", "renews by the promises of %x",
		       renewal->nodes);
	term_of(model, renewal->term)->renewed = *renewal;
}
