/* The check of a recovery agrees with the node's own rules, when those are
 * tried for every user with every set of groups. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <cmocka.h>

#include "common/prng.h"
#include "common/reach.h"
#include "storaged/core/auth/acl.h"

#define ROUNDS	  3000u
#define USERS	  3u /* the gates name 1 to USERS */
#define GROUPS	  3u
#define DEPTH_MAX 3u
#define CALLER	  99u
#define ANN	  1u
#define BOB	  2u
#define TEAM	  3000u

struct model {
	struct reach_gate gate;
	struct acl acl;
	uint8_t image[ACL_IMAGE_MAX_BYTES];
};

static struct prng prng;

static uint32_t draw(uint32_t below)
{
	return (uint32_t)prng_below(&prng, below);
}

/* Most entries grant search, so that many ways can be passed. */
static void add_entry(struct acl *acl, uint16_t tag, uint32_t id)
{
	acl->entries[acl->count++] = (struct acl_entry){
		tag, (uint16_t)(draw(8) | (draw(3) == 0)), id};
}

static void draw_gate(struct model *m, const struct reach_gate *above)
{
	const bool has_names = draw(2);
	bool has_more;

	m->acl.count = 0;
	add_entry(&m->acl, ACL_OWNER, UINT32_MAX);
	for (uint32_t uid = 1; has_names && uid <= USERS; uid++)
		if (draw(3) == 0)
			add_entry(&m->acl, ACL_USER, uid);
	add_entry(&m->acl, ACL_OWNING_GROUP, UINT32_MAX);
	for (uint32_t gid = 0; has_names && gid < GROUPS; gid++)
		if (draw(3) == 0)
			add_entry(&m->acl, ACL_GROUP, gid);
	if (has_names)
		add_entry(&m->acl, ACL_MASK, UINT32_MAX);
	add_entry(&m->acl, ACL_OTHER, UINT32_MAX);
	m->gate = (struct reach_gate){.above = above, .acl = m->image};
	m->gate.uid = draw(USERS + 1);
	m->gate.gid = draw(GROUPS);
	m->gate.mode = acl_to_mode(&m->acl, &has_more);
	m->gate.acl_bytes = has_more ? acl_encode(&m->acl, m->image) : 0;
}

static const struct reach_gate *draw_way(struct model *models)
{
	const struct reach_gate *way = NULL;

	for (uint32_t left = 1 + draw(DEPTH_MAX); left > 0; left--) {
		draw_gate(&models[left - 1], way);
		way = &models[left - 1].gate;
	}
	return way;
}

/* `groups` has one bit for each group. */
static bool allows(const struct reach_gate *gate, uint32_t uid, uint32_t groups,
		   uint32_t right)
{
	struct command_user user = {.uid = uid, .gid = GROUPS};
	uint8_t gids[GROUPS * sizeof(uint32_t)] = {0};
	struct acl acl;

	user.groups.data = gids;
	for (uint8_t gid = 0; gid < GROUPS; gid++) {
		if (!(groups >> gid & 1))
			continue;
		gids[user.groups.bytes] = gid;
		user.groups.bytes += sizeof(uint32_t);
	}
	assert_int_equal(
		acl_decode((struct bytes){gate->acl, gate->acl_bytes}, &acl),
		RFS_ERR_OK);
	if (uid == gate->uid)
		return true;
	if (acl.count > 0 && (gate->mode & S_IRWXG))
		return acl_allows(&acl, &user, gate->gid, right);
	return (gate->mode >> (groups >> gate->gid & 1 ? 3 : 0) & right) != 0;
}

static bool passes(const struct reach_gate *way, uint32_t uid, uint32_t groups)
{
	while (way != NULL && allows(way, uid, groups, REACH_SEARCH))
		way = way->above;
	return way == NULL;
}

static bool could_pass_each(const struct reach_gate *way, uint32_t uid)
{
	for (; way != NULL; way = way->above) {
		bool could = false;

		for (uint32_t groups = 0; groups < 1u << GROUPS; groups++)
			could |= allows(way, uid, groups, REACH_SEARCH);
		if (!could)
			return false;
	}
	return true;
}

static bool is_exposed(const struct reach_move *move)
{
	const struct reach_gate *file = move->file;

	for (uint32_t uid = 1; uid <= USERS + 1; uid++) {
		if (uid == file->uid && could_pass_each(move->then, uid))
			continue;
		for (uint32_t groups = 0; groups < 1u << GROUPS; groups++)
			if (passes(move->now, uid, groups) &&
			    !passes(move->then, uid, groups) &&
			    (allows(file, uid, groups, REACH_READ) ||
			     allows(file, uid, groups, REACH_WRITE) ||
			     allows(file, uid, groups, REACH_SEARCH)))
				return true;
	}
	return false;
}

static bool is_wider(const struct reach_gate *a, const struct reach_gate *b)
{
	for (uint32_t uid = 1; uid <= USERS + 1; uid++)
		for (uint32_t groups = 0; groups < 1u << GROUPS; groups++)
			for (uint32_t right = 1; right <= 4; right <<= 1)
				if (allows(a, uid, groups, right) &&
				    !allows(b, uid, groups, right))
					return true;
	return false;
}

static void it_finds_exactly_the_moves_that_expose_a_file(void **state)
{
	static struct model then[DEPTH_MAX], now[DEPTH_MAX], file;
	uint32_t exposed_count = 0;

	(void)state;
	for (uint32_t round = 0; round < ROUNDS; round++) {
		struct reach_move move = {.file = &file.gate,
					  .caller_uid = CALLER};

		move.then = draw_way(then);
		move.now = draw_way(now);
		draw_gate(&file, NULL);
		const bool exposes = is_exposed(&move);

		assert_int_equal(reach_find_lost(&move) != NULL, exposes);
		exposed_count += exposes;
		if (!exposes)
			continue;
		move.file = NULL;
		assert_non_null(reach_find_lost(&move));
		move.file = &file.gate;
		reach_narrow(&move, &file.gate);
		assert_false(is_exposed(&move));
	}
	assert_in_range(exposed_count, ROUNDS / 10, ROUNDS - ROUNDS / 10);
}

static void another_group_gains_nothing(void **state)
{
	static struct model saved, changed;

	(void)state;
	for (uint32_t round = 0; round < ROUNDS; round++) {
		draw_gate(&saved, NULL);
		changed = saved;
		changed.gate.acl = changed.image;
		changed.gate.gid = (saved.gate.gid + 1) % GROUPS;
		assert_int_equal(reach_is_wider(&changed.gate, &saved.gate,
						REACH_ANY, CALLER),
				 is_wider(&changed.gate, &saved.gate));
		changed.gate.gid = saved.gate.gid;
		reach_change_group(&changed.gate, (saved.gate.gid + 1) % GROUPS,
				   CALLER);
		assert_false(is_wider(&changed.gate, &saved.gate));
	}
}

static bool shows_writer(uint32_t parent_mode, uint32_t gid)
{
	const struct reach_gate parent = {.gid = TEAM, .mode = parent_mode};
	const struct reach_gate saved = {.uid = ANN, .gid = TEAM, .mode = 0770};
	const struct reach_gate made = {
		.above = &parent, .uid = BOB, .gid = gid, .mode = 0770};

	return reach_shows_writer(&made, &saved);
}

static void a_directory_can_prove_that_its_owner_is_in_a_group(void **state)
{
	(void)state;
	assert_true(shows_writer(02775, TEAM));
	assert_true(shows_writer(00775, BOB));
	assert_true(shows_writer(01777, TEAM));
	assert_false(shows_writer(01777, BOB));
	/* Anybody inherits the group here. */
	assert_false(shows_writer(03777, TEAM));
	/* Only root can have made it. */
	assert_false(shows_writer(00755, TEAM));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_finds_exactly_the_moves_that_expose_a_file),
		cmocka_unit_test(another_group_gains_nothing),
		cmocka_unit_test(
			a_directory_can_prove_that_its_owner_is_in_a_group),
	};

	prng_seed(&prng, 1);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
