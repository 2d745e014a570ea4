/* Compares this node's checksums of the state (digests) with those of the other
 * nodes, newest first. */
#include "storaged/core/copies/agreement.h"

#include <string.h>

#include "common/check.h"

void agreement_core_add(struct digests *digests, const struct digest *digest)
{
	while (digests->count > 0 &&
	       digests->list[digests->count - 1].index >= digest->index)
		digests->count--;
	if (digest->index == 0)
		return;
	if (digests->count == AGREEMENT_DIGESTS_MAX) {
		digests->count--;
		memmove(digests->list, digests->list + 1,
			digests->count * sizeof(*digest));
	}
	digests->list[digests->count++] = *digest;
}

/* Returns the digest of the same entry as `like`, or NULL if the list has
 * none. */
static const struct digest *find(const struct digests *digests,
				 const struct digest *like)
{
	for (uint32_t i = 0; i < digests->count; i++) {
		const struct digest *digest = &digests->list[i];

		if (digest->index == like->index &&
		    digest->term == like->term && digest->ts_ns == like->ts_ns)
			return digest;
	}
	return NULL;
}

/* Returns a bit mask of the nodes that have the same checksum as `digest` for
 * the same log entry. If `equal` is false, returns the nodes that have a
 * different checksum for that entry. */
static uint32_t nodes_with(const struct agreement_nodes *nodes,
			   const struct digest *digest, bool equal)
{
	uint32_t set = 0;

	for (uint32_t i = 0; i < nodes->count; i++) {
		const struct digest *theirs = find(&nodes->digests[i], digest);

		if (theirs && (theirs->sum == digest->sum) == equal)
			set |= 1u << i;
	}
	return set;
}

/* Looks for a majority of nodes with equal digests at the log entry of `own`.
 * Returns those nodes as a bit mask, or 0 if there is no such majority. */
static uint32_t find_majority(const struct agreement_nodes *nodes,
			      const struct digest *own)
{
	for (uint32_t i = 0; i < nodes->count; i++) {
		const struct digest *theirs = find(&nodes->digests[i], own);
		const uint32_t set =
			theirs ? nodes_with(nodes, theirs, true) : 0;

		if (nodes->is_majority(nodes->ctx, set))
			return set;
	}
	return 0;
}

struct agreement_verdict
agreement_core_judge(const struct agreement_nodes *nodes)
{
	struct agreement_verdict verdict = {.agreed_index =
						    nodes->agreed_index};

	CHECK(nodes->self < nodes->count && nodes->count <= 32);
	const struct digests *digests = &nodes->digests[nodes->self];

	for (uint32_t i = digests->count; i-- > 0;) {
		const struct digest *own = &digests->list[i];

		if (own->index <= nodes->agreed_index)
			break;
		const uint32_t majority = find_majority(nodes, own);

		if (majority >> nodes->self & 1) {
			verdict.agreed_index = own->index;
			break;
		}
		if (majority != 0)
			return (struct agreement_verdict){
				.differing_index = own->index,
				.differing = majority,
				.is_outvoted = true,
			};
		if (verdict.differing != 0)
			continue;
		verdict.differing = nodes_with(nodes, own, false);
		if (verdict.differing != 0)
			verdict.differing_index = own->index;
	}
	return verdict;
}
