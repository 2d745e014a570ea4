/* Compares the roles in the newest state with the answers of the nodes. */
#include "health/roles.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/units.h"
#include "health/capacity.h"
#include "health/store.h"

static const DistributedFs__StorageStatus *
newest_of(const struct collect_nodes *nodes)
{
	static const DistributedFs__StorageStatus none =
		DISTRIBUTED_FS__STORAGE_STATUS__INIT;
	const DistributedFs__StorageStatus *best = &none;

	for (size_t i = 0; i < nodes->count; i++) {
		const DistributedFs__StorageStatus *storage =
			collect_storage(&nodes->node[i]);

		if (storage != NULL &&
		    (best == &none ||
		     storage->applied_index > best->applied_index))
			best = storage;
	}
	return best;
}

const DistributedFs__MemberRole *roles_member(const struct collect_nodes *nodes,
					      const char *name)
{
	const DistributedFs__StorageStatus *newest = newest_of(nodes);

	for (size_t i = 0; i < newest->n_roles; i++)
		if (strcmp(newest->roles[i]->name, name) == 0)
			return newest->roles[i];
	return NULL;
}

enum role roles_of(const struct collect_nodes *nodes, const char *name)
{
	const DistributedFs__MemberRole *member = roles_member(nodes, name);

	return member == NULL ? ROLE_DATA : (enum role)member->role;
}

bool roles_include(const struct collect_nodes *nodes, enum role role)
{
	const DistributedFs__StorageStatus *newest = newest_of(nodes);

	for (size_t i = 0; i < newest->n_roles; i++)
		if (newest->roles[i]->role == role)
			return true;
	return false;
}

const char *roles_excused(const struct collect_nodes *nodes)
{
	const DistributedFs__StorageStatus *newest = newest_of(nodes);

	for (size_t i = 0; i < newest->n_roles; i++)
		if (newest->roles[i]->excused)
			return newest->roles[i]->name;
	return NULL;
}

/* NULL: it does not answer. */
static const struct collect_node *answering(const struct collect_nodes *nodes,
					    const char *name)
{
	const struct collect_node *node = collect_named(nodes, name);

	return node != NULL && collect_storage(node) != NULL ? node : NULL;
}

bool roles_lacks_chunk_disk(const DistributedFs__StorageStatus *storage)
{
	return storage->chunk_disk != NULL &&
	       storage->chunk_disk->fault[0] != '\0';
}

/* Why a node takes no data; `node` is from answering(). NULL: it does. */
static const char *obstacle_of(const struct collect_node *node)
{
	if (node == NULL)
		return " is away";
	if (roles_lacks_chunk_disk(collect_storage(node)))
		return " lacks its chunk_dir";
	return collect_disk_is_full(node) ? " is full" : NULL;
}

bool roles_has_caught_up(const struct collect_nodes *nodes, const char *name)
{
	const struct collect_node *node = answering(nodes, name);

	if (node == NULL || roles_lacks_chunk_disk(collect_storage(node)))
		return false;
	const DistributedFs__StorageStatus *storage = collect_storage(node);
	const DistributedFs__CopiesStatus *copies = storage->copies;

	return storage->attached && !storage->rebuilding &&
	       storage->files_lacking == 0 && storage->chunks_missing == 0 &&
	       (copies == NULL || (copies->complete && copies->bad == 0 &&
				   !copies->overflowed && !copies->witness));
}

const char *roles_whole_keeper(const struct collect_nodes *nodes)
{
	const DistributedFs__StorageStatus *newest = newest_of(nodes);

	for (size_t i = 0; i < newest->n_roles; i++)
		if (newest->roles[i]->role == ROLE_KEEP_ALL &&
		    roles_has_caught_up(nodes, newest->roles[i]->name))
			return newest->roles[i]->name;
	return NULL;
}

static struct holders holders_of(DistributedFs__MemberRole *const *members,
				 size_t count)
{
	struct holders holders = {.voters = 0};

	for (size_t i = 0; i < MIN(count, HOLDERS_MAX); i++) {
		const DistributedFs__MemberRole *member = members[i];
		const bool is_witness = member->role == ROLE_WITNESS;

		holders.voters |= (uint32_t)member->voter << i;
		holders.voters_before |= (uint32_t)member->voter_before << i;
		holders.witnesses |= (uint32_t)is_witness << i;
		holders.excused |= (uint32_t)member->excused << i;
		holders.joining |= (uint32_t)(member->joining && !is_witness)
				   << i;
	}
	return holders;
}

struct holders_space roles_space(const struct collect_nodes *nodes)
{
	const DistributedFs__StorageStatus *newest = newest_of(nodes);
	DistributedFs__MemberRole *const *members =
		newest->n_roles > 0 ? newest->roles : newest->plain_members;
	const uint32_t count = (uint32_t)MIN(
		newest->n_roles > 0 ? newest->n_roles : newest->n_plain_members,
		HOLDERS_MAX);
	const struct holders holders = holders_of(members, count);
	struct holders_space rooms[HOLDERS_MAX] = {0};

	for (uint32_t i = 0; i < count; i++) {
		const struct collect_node *node =
			answering(nodes, members[i]->name);

		if (node != NULL)
			rooms[i] = (struct holders_space){
				collect_storage(node)->capacity_bytes,
				collect_storage(node)->available_bytes};
	}
	return holders_space(&holders, rooms, count);
}

/* --- witnesses --- */

static void append(char list[ROLES_NAMES_BYTES], const char *name,
		   const char *words)
{
	const size_t used = strlen(list);

	snprintf(list + used, ROLES_NAMES_BYTES - used, "%s%s%s",
		 used > 0 ? ", " : "", name, words);
}

struct tally {
	uint32_t voters;
	uint32_t data_with_room; /* voters that answer */
	uint32_t witnesses;	 /* voters that answer */
	uint32_t witnesses_full; /* of those, not excused */
	uint32_t data_caught_up;
	uint32_t data_behind; /* they may lack only what a witness has */
};

static void count_witness(const struct collect_nodes *nodes,
			  const DistributedFs__MemberRole *member,
			  struct tally *tally, struct roles_witnesses *out)
{
	const struct collect_node *node = answering(nodes, member->name);

	out->count++;
	append(out->names, member->name, "");
	out->are_excused = out->are_excused || member->excused;
	if (node == NULL)
		return;
	const bool is_full = collect_disk_is_full(node);
	const uint64_t bytes =
		obstacle_of(node) != NULL || member->excused
			? 0
			: capacity_available_bytes(collect_storage(node));

	out->available_bytes =
		out->knows_room ? MIN(out->available_bytes, bytes) : bytes;
	out->knows_room = true;
	out->held_bytes =
		MAX(out->held_bytes, collect_storage(node)->chunk_bytes);
	tally->witnesses += member->voter;
	tally->witnesses_full += member->voter && is_full && !member->excused;
}

static void count_data_node(const struct collect_nodes *nodes,
			    const DistributedFs__MemberRole *member,
			    struct tally *tally, struct roles_witnesses *out)
{
	const struct collect_node *node = answering(nodes, member->name);
	const char *obstacle = obstacle_of(node);

	if (roles_has_caught_up(nodes, member->name)) {
		tally->data_caught_up++;
	} else {
		append(out->one_copy, member->name,
		       obstacle != NULL ? obstacle : " has not caught up");
		tally->data_behind +=
			node != NULL &&
			!roles_lacks_chunk_disk(collect_storage(node));
	}
	if (!member->voter)
		return;
	if (obstacle == NULL)
		tally->data_with_room++;
	else
		append(out->outage, member->name, obstacle);
}

/* Without a running majority, writes wait for another reason. */
static void find_stopped_writes(const struct collect_nodes *nodes,
				uint32_t majority, struct roles_witnesses *out)
{
	const DistributedFs__StorageStatus *newest = newest_of(nodes);
	const struct holders holders =
		holders_of(newest->roles, newest->n_roles);
	uint32_t take_small = holders.excused, take_large = take_small;
	uint32_t running = 0;

	for (size_t i = 0; i < MIN(newest->n_roles, HOLDERS_MAX); i++) {
		const DistributedFs__MemberRole *member = newest->roles[i];
		const struct collect_node *node =
			answering(nodes, member->name);
		const char *obstacle = obstacle_of(node);

		running += member->voter && node != NULL;
		if (node != NULL && !collect_disk_is_full(node))
			take_small |= UINT32_C(1) << i;
		if (obstacle == NULL)
			take_large |= UINT32_C(1) << i;
		else if (member->voter && !member->excused)
			append(out->stopped, member->name, obstacle);
	}
	out->takes_small_writes = holders_suffice(&holders, take_small);
	if (running < majority || holders_suffice(&holders, take_large)) {
		out->stopped[0] = '\0';
		out->block_writes = false;
	}
}

static const char *one_copy_effect(const struct tally *tally, bool is_excused)
{
	if (tally->data_caught_up == 0)
		return "no running data node has all data, so reads may wait "
		       "or fail";
	if (tally->data_behind > 0)
		return "some data may have only one copy";
	return is_excused ? "old and new data has only one copy"
			  : "old data has only one copy";
}

/* The store has a copy of all that does not wait for its upload. */
static bool is_all_uploaded(const struct collect_nodes *nodes)
{
	const DistributedFs__ObjectsStatus *store = store_newest(nodes);

	return store_mode_is(store, "on") && store->waiting_bytes == 0 &&
	       store->damaged_objects == 0 && !store_fails_everywhere(nodes);
}

void roles_find_witnesses(const struct collect_nodes *nodes,
			  struct roles_witnesses *out)
{
	const DistributedFs__StorageStatus *newest = newest_of(nodes);
	struct tally tally = {0};

	*out = (struct roles_witnesses){.count = 0};
	if (!roles_include(nodes, ROLE_WITNESS))
		return;
	for (size_t i = 0; i < newest->n_roles; i++) {
		const DistributedFs__MemberRole *member = newest->roles[i];

		tally.voters += member->voter;
		if (member->role == ROLE_WITNESS)
			count_witness(nodes, member, &tally, out);
		else
			count_data_node(nodes, member, &tally, out);
	}
	const uint32_t majority = tally.voters / 2 + 1;
	const uint32_t present = tally.data_with_room + tally.witnesses;

	out->are_needed = tally.data_with_room < majority;
	out->block_writes = tally.data_with_room > 0 && present >= majority &&
			    present - tally.witnesses_full < majority;
	if (out->are_needed && out->outage[0] == '\0')
		append(out->outage, "the data nodes", " are no majority");
	find_stopped_writes(nodes, majority, out);
	if (tally.data_caught_up >= 2 || is_all_uploaded(nodes)) {
		out->one_copy[0] = '\0';
		return;
	}
	if (out->one_copy[0] == '\0')
		append(out->one_copy, "there is only one data node", "");
	out->one_copy_effect = one_copy_effect(&tally, out->are_excused);
}

static void add_part(char text[ROLES_TEXT_BYTES], const char *separator,
		     const char *effect, const char *reason)
{
	const size_t used = strlen(text);

	if (reason[0] != '\0')
		snprintf(text + used, ROLES_TEXT_BYTES - used, "%s%s: %s",
			 separator, effect, reason);
}

const char *roles_text(const struct roles_witnesses *witnesses,
		       const char *separator, char text[ROLES_TEXT_BYTES])
{
	char room[96] = "no answer", held[24], available[24];

	units_format_size(witnesses->held_bytes, held, sizeof(held));
	units_format_size(witnesses->available_bytes, available,
			  sizeof(available));
	if (witnesses->knows_room && witnesses->are_excused)
		snprintf(room, sizeof(room),
			 "%s held, no new data while one-copy is on", held);
	else if (witnesses->knows_room)
		snprintf(room, sizeof(room), "%s held, room for %s%s", held,
			 available,
			 witnesses->count > 1 ? " on the fullest" : "");
	snprintf(text, ROLES_TEXT_BYTES, "witness%s %s: %s",
		 witnesses->count > 1 ? "es" : "", witnesses->names, room);
	add_part(text, separator, witnesses->one_copy_effect,
		 witnesses->one_copy);
	add_part(text, separator,
		 witnesses->takes_small_writes ? "large writes are stopped"
					       : "writes are stopped",
		 witnesses->stopped);
	return text;
}
