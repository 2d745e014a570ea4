/* Searches for a user who passes some gates and fails at another.
 *
 * Only the users that the gates name differ from a stranger, so each of them is
 * tried. For one user, a gate admits the members of some groups, and perhaps
 * all who are in none of its groups. The search begins with all groups that do
 * not open the gate at which the user must fail. It gives a group up only if
 * another gate cannot be passed otherwise. So it ends with the largest set of
 * groups that can work, and the answer is exact.
 */
#include "common/reach.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/check.h"

/* The layout of linux/posix_acl_xattr.h: a version, and then the entries. */
#define ACL_HEAD_BYTES	4u
#define ACL_ENTRY_BYTES 8u
#define ACL_RIGHTS_AT	2u

enum tag { TAG_USER = 0x02, TAG_OWNING_GROUP = 0x04, TAG_GROUP = 0x08 };

#define STRANGER UINT32_MAX /* no gate can name this user */

/* --- one gate --- */

struct entry {
	uint32_t tag, rights, id;
};

static uint32_t group_rights(const struct reach_gate *gate)
{
	return (gate->mode & S_IRWXG) >> 3;
}

/* Linux ignores an ACL whose mask is empty. */
static bool has_acl(const struct reach_gate *gate)
{
	return gate->acl_bytes > ACL_HEAD_BYTES && group_rights(gate) != 0;
}

static size_t count_entries(const struct reach_gate *gate)
{
	return has_acl(gate)
		       ? (gate->acl_bytes - ACL_HEAD_BYTES) / ACL_ENTRY_BYTES
		       : 1;
}

/* The owning group is given as a named group. */
static struct entry entry_of(const struct reach_gate *gate, size_t index)
{
	if (!has_acl(gate))
		return (struct entry){TAG_GROUP, group_rights(gate), gate->gid};
	const uint8_t *at =
		gate->acl + ACL_HEAD_BYTES + index * ACL_ENTRY_BYTES;
	const uint32_t rights = at[ACL_RIGHTS_AT] & group_rights(gate);

	if (at[0] == TAG_OWNING_GROUP)
		return (struct entry){TAG_GROUP, rights, gate->gid};
	return (struct entry){at[0], rights,
			      (uint32_t)at[4] | (uint32_t)at[5] << 8 |
				      (uint32_t)at[6] << 16 |
				      (uint32_t)at[7] << 24};
}

static bool is_same(const struct reach_gate *a, const struct reach_gate *b)
{
	return a->uid == b->uid && a->gid == b->gid &&
	       ((a->mode ^ b->mode) & (S_IRWXG | S_IRWXO)) == 0 &&
	       a->acl_bytes == b->acl_bytes &&
	       (a->acl_bytes == 0 || memcmp(a->acl, b->acl, a->acl_bytes) == 0);
}

/* --- one user --- */

/* A gate, and the rights that a user needs there all together. */
struct demand {
	const struct reach_gate *gate;
	uint32_t rights;
};

/* A user who is in all groups except the listed ones. */
struct user {
	uint32_t uid;
	uint32_t *lacked_gids;
	size_t lacked_count;
};

static bool is_member(const struct user *user, uint32_t gid)
{
	for (size_t i = 0; i < user->lacked_count; i++)
		if (user->lacked_gids[i] == gid)
			return false;
	return true;
}

static bool grants(uint32_t rights, struct demand demand)
{
	return (rights & demand.rights) == demand.rights;
}

static bool passes(const struct user *user, struct demand demand)
{
	const struct reach_gate *gate = demand.gate;
	bool has_group = false;

	if (user->uid == gate->uid)
		return true;
	/* The entries of users come before those of groups. */
	for (size_t i = 0; i < count_entries(gate); i++) {
		const struct entry entry = entry_of(gate, i);

		if (entry.tag == TAG_USER && entry.id == user->uid)
			return grants(entry.rights, demand);
		if (entry.tag != TAG_GROUP || !is_member(user, entry.id))
			continue;
		if (grants(entry.rights, demand))
			return true;
		has_group = true;
	}
	return !has_group && grants(gate->mode & S_IRWXO, demand);
}

/* Leaves the gate's groups that grant the demand, or else those that deny it.
 * Returns false if the user was in none of them. */
static bool leave_groups(struct user *user, struct demand demand, bool granting)
{
	const size_t count = count_entries(demand.gate);
	const size_t before = user->lacked_count;

	user->lacked_gids =
		realloc(user->lacked_gids, (before + count) * sizeof(uint32_t));
	CHECK(user->lacked_gids != NULL);
	for (size_t i = 0; i < count; i++) {
		const struct entry entry = entry_of(demand.gate, i);

		if (entry.tag == TAG_GROUP && is_member(user, entry.id) &&
		    grants(entry.rights, demand) == granting)
			user->lacked_gids[user->lacked_count++] = entry.id;
	}
	return user->lacked_count > before;
}

/* The gates that the wanted user passes, and the one at which that user fails.
 */
struct search {
	struct demand *passed;
	size_t passed_count;
	struct demand failed;
};

static bool exists(const struct search *search, uint32_t uid)
{
	struct user user = {.uid = uid};
	bool is_possible = true;

	/* An entry for the user may deny, whatever the groups are. */
	if (passes(&user, search->failed))
		leave_groups(&user, search->failed, true);
	for (size_t i = 0; is_possible && i < search->passed_count;) {
		if (passes(&user, search->passed[i])) {
			i++;
			continue;
		}
		is_possible = leave_groups(&user, search->passed[i], false);
		i = 0;
	}
	is_possible = is_possible && !passes(&user, search->failed);
	free(user.lacked_gids);
	return is_possible;
}

static bool can_pass(uint32_t uid, struct demand demand)
{
	struct user user = {.uid = uid};

	leave_groups(&user, demand, false);
	const bool can = passes(&user, demand) ||
			 passes(&(struct user){.uid = uid}, demand);

	free(user.lacked_gids);
	return can;
}

/* --- all users --- */

static bool is_trusted(const struct reach_move *move, uint32_t uid)
{
	for (const struct reach_gate *at = move->now; at; at = at->above)
		if (at->trusts_owner && at->uid == uid)
			return true;
	return move->file != NULL && move->file->uid == uid;
}

static bool gains(const struct reach_move *move, const struct search *search,
		  uint32_t uid)
{
	if (uid == 0 || uid == move->caller_uid ||
	    (is_trusted(move, uid) && can_pass(uid, search->failed)))
		return false;
	return exists(search, uid);
}

static bool names_gainer(const struct reach_move *move,
			 const struct search *search,
			 const struct reach_gate *gate)
{
	for (size_t i = 0; i < count_entries(gate); i++) {
		const struct entry entry = entry_of(gate, i);

		if (entry.tag == TAG_USER && gains(move, search, entry.id))
			return true;
	}
	return gains(move, search, gate->uid);
}

static bool anybody_gains(const struct reach_move *move,
			  const struct search *search)
{
	for (size_t i = 0; i < search->passed_count; i++)
		if (names_gainer(move, search, search->passed[i].gate))
			return true;
	return names_gainer(move, search, search->failed.gate) ||
	       exists(search, STRANGER);
}

/* The result has room for one further demand. The caller frees `passed`. */
static struct search search_on(const struct reach_gate *way)
{
	struct search search = {.passed_count = 0};
	size_t room = 1;

	for (const struct reach_gate *at = way; at != NULL; at = at->above)
		room++;
	search.passed = calloc(room, sizeof(*search.passed));
	CHECK(search.passed != NULL);
	for (; way != NULL; way = way->above)
		search.passed[search.passed_count++] =
			(struct demand){way, REACH_SEARCH};
	return search;
}

static bool is_lost(const struct reach_move *move,
		    const struct reach_gate *gate)
{
	for (const struct reach_gate *at = move->now; at; at = at->above)
		if (is_same(at, gate))
			return false;
	struct search search = search_on(move->now);
	struct demand *of_file = &search.passed[search.passed_count];
	bool is_found = false;

	search.failed = (struct demand){gate, REACH_SEARCH};
	if (move->file == NULL)
		is_found = anybody_gains(move, &search);
	search.passed_count++;
	for (uint32_t right = REACH_READ;
	     move->file != NULL && right != 0 && !is_found; right >>= 1) {
		*of_file = (struct demand){move->file, right};
		is_found = anybody_gains(move, &search);
	}
	free(search.passed);
	return is_found;
}

const struct reach_gate *reach_find_lost(const struct reach_move *move)
{
	const struct reach_gate *gate = move->then;

	while (gate != NULL && !is_lost(move, gate))
		gate = gate->above;
	return gate;
}

bool reach_is_wider(const struct reach_gate *gate,
		    const struct reach_gate *other, uint32_t rights,
		    uint32_t caller_uid)
{
	const struct reach_move move = {.caller_uid = caller_uid};

	for (uint32_t right = REACH_READ; right != 0; right >>= 1) {
		struct demand passed = {gate, right};
		const struct search search = {&passed, 1, {other, right}};

		if ((rights & right) && anybody_gains(&move, &search))
			return true;
	}
	return false;
}

/* --- changes --- */

static void make_private(struct reach_gate *gate)
{
	gate->acl_bytes = 0;
	gate->mode &= ~(uint32_t)(S_IRWXG | S_IRWXO);
}

void reach_narrow(const struct reach_move *move, struct reach_gate *gate)
{
	gate->mode &= ~(uint32_t)S_IRWXO;
	if (gate->acl_bytes > 0 || reach_find_lost(move) != NULL)
		make_private(gate);
	if (reach_find_lost(move) == NULL)
		return;
	gate->uid = move->caller_uid;
	gate->mode &= ~(uint32_t)S_ISUID;
}

void reach_change_group(struct reach_gate *gate, uint32_t gid,
			uint32_t caller_uid)
{
	const uint32_t of_others = gate->mode & S_IRWXO;
	struct reach_gate saved = *gate;

	saved.acl = malloc(gate->acl_bytes + 1);
	CHECK(saved.acl != NULL);
	if (gate->acl_bytes > 0)
		memcpy(saved.acl, gate->acl, gate->acl_bytes);
	else
		gate->mode &= ~(uint32_t)S_IRWXG | of_others << 3;
	gate->gid = gid;
	for (size_t at = ACL_HEAD_BYTES;
	     at + ACL_ENTRY_BYTES <= gate->acl_bytes; at += ACL_ENTRY_BYTES)
		if (gate->acl[at] == TAG_OWNING_GROUP)
			gate->acl[at + ACL_RIGHTS_AT] &= (uint8_t)of_others;
	if (reach_is_wider(gate, &saved, REACH_ANY, caller_uid))
		make_private(gate);
	free(saved.acl);
}

/* --- a directory that a user has made --- */

/* A user can give a directory only one of the user's own groups. */
static bool proves_group(const struct reach_gate *dir)
{
	const struct reach_gate *parent = dir->above;

	return parent == NULL || !(parent->mode & S_ISGID) ||
	       parent->gid != dir->gid;
}

bool reach_shows_writer(const struct reach_gate *made,
			const struct reach_gate *saved)
{
	const uint32_t rights = REACH_WRITE | REACH_SEARCH;
	struct search search = search_on(made);
	struct reach_gate *groups =
		calloc(search.passed_count, sizeof(*groups));

	CHECK(groups != NULL);
	search.failed = (struct demand){saved, rights};
	for (size_t i = 0; i < search.passed_count; i++) {
		struct demand *demand = &search.passed[i];

		if (demand->gate->uid != made->uid) {
			demand->rights = rights;
			break;
		}
		groups[i] = (struct reach_gate){.gid = demand->gate->gid,
						.mode = S_IRWXG};
		if (proves_group(demand->gate))
			demand->gate = &groups[i];
	}
	/* If the user cannot have made it, root has, and it proves nothing. */
	for (size_t i = 0; i < search.passed_count; i++)
		if (!can_pass(made->uid, search.passed[i]))
			search.passed_count = 0;
	const bool is_writer = !exists(&search, made->uid);

	free(groups);
	free(search.passed);
	return is_writer;
}
