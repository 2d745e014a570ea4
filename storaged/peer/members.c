/* Builds the list of members, and decides whether a set of them is a
 * majority. */
#include "storaged/peer/members.h"

#include "proto/member.h"

_Static_assert(CONFIG_NODES_MAX <= 32, "a set of members is a uint32_t");

void members_from_config(struct members *members, const struct config *config)
{
	*members = (struct members){.count = config->node_count};
	for (uint32_t i = 0; i < config->node_count; i++)
		members->list[i] = (struct member){.node = config->nodes[i],
						   .voter = true};
}

static bool take_member(struct member *member,
			const DistributedFs__LocalMember *message)
{
	*member = (struct member){.voter = message->voter,
				  .voter_before = message->voter_before,
				  .is_joining = message->promote &&
						!message->voter &&
						!message->voter_before};
	return message->id != 0 && message->about != NULL &&
	       member_parse(message->about, message->id, &member->node) ==
		       RFS_ERR_OK &&
	       member->node.storage_port != 0;
}

enum rfs_err members_from_message(struct members *members,
				  const DistributedFs__LocalMembers *message)
{
	struct members fresh = {.index = message->index,
				.lineage = message->lineage,
				.joint = message->joint};

	if (message->n_members > CONFIG_NODES_MAX)
		return RFS_ERR_INVALID;
	for (size_t i = 0; i < message->n_members; i++)
		if (!take_member(&fresh.list[fresh.count++],
				 message->members[i]))
			return RFS_ERR_INVALID;
	*members = fresh;
	return RFS_ERR_OK;
}

const struct member *members_find(const struct members *members, uint32_t id)
{
	for (uint32_t i = 0; i < members->count; i++)
		if (members->list[i].node.id == id)
			return &members->list[i];
	return NULL;
}

uint32_t members_bit(const struct members *members, uint32_t id)
{
	const struct member *member = members_find(members, id);

	return member ? UINT32_C(1) << (member - members->list) : 0;
}

enum role members_role(const struct members *members, uint32_t id)
{
	const struct member *member = members_find(members, id);

	return member ? member->node.role : ROLE_DATA;
}

bool members_is_witness(const struct members *members, uint32_t id)
{
	return members_role(members, id) == ROLE_WITNESS;
}

uint32_t members_witnesses(const struct members *members)
{
	uint32_t set = 0;

	for (uint32_t i = 0; i < members->count; i++)
		if (members->list[i].node.role == ROLE_WITNESS)
			set |= UINT32_C(1) << i;
	return set;
}

uint32_t members_excused(const struct members *members)
{
	uint32_t set = 0;

	for (uint32_t i = 0; i < members->count; i++)
		if (members->list[i].node.is_excused)
			set |= UINT32_C(1) << i;
	return set;
}

uint32_t members_data_voters(const struct members *members)
{
	uint32_t set = 0;

	for (uint32_t i = 0; i < members->count; i++)
		if (members->list[i].voter || members->list[i].voter_before)
			set |= UINT32_C(1) << i;
	return set & ~members_witnesses(members);
}

struct holders members_holders(const struct members *members)
{
	struct holders holders = {.witnesses = members_witnesses(members),
				  .excused = members_excused(members)};

	for (uint32_t i = 0; i < members->count; i++) {
		const struct member *member = &members->list[i];

		holders.voters |= (uint32_t)member->voter << i;
		holders.voters_before |=
			(uint32_t)(members->joint && member->voter_before) << i;
		holders.joining |= (uint32_t)member->is_joining << i;
	}
	holders.joining &= ~holders.witnesses;
	return holders;
}

bool members_hold(const struct members *members, uint32_t set)
{
	const struct holders holders = members_holders(members);

	return holders_suffice(&holders, set);
}

bool members_decide(const struct members *members, uint32_t set)
{
	const struct holders holders = members_holders(members);

	return holders_suffice(&holders, set & ~holders.joining);
}
