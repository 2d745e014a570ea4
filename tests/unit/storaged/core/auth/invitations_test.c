/* Invitations work once and expire, also when commands come twice or late. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "common/prng.h"
#include "storaged/core/auth/client_record.h"
#include "storaged/core/auth/invitations.h"
#include "tests/unit/storaged/testfs.h"

#define HOUR_NS (3600 * NS_PER_SEC)

/* Keys are numbers here. */
static void put_key(uint8_t *key, uint32_t number)
{
	memset(key, 0, COMMAND_KEY_BYTES);
	memcpy(key, &number, sizeof(number));
}

static enum rfs_err invite(struct testfs *fs, uint32_t token, const char *name)
{
	uint8_t data[COMMAND_KEY_BYTES + 2] = {0};
	struct command command = {
		.op = COMMAND_INVITE,
		.name = testfs_text(name),
		.data = {data, *name ? sizeof(data) : COMMAND_KEY_BYTES},
		.lease_ns = HOUR_NS,
	};

	put_key(data, token);
	return testfs_apply(fs, &command);
}

static enum rfs_err redeem(struct testfs *fs, uint32_t token, uint32_t host,
			   uint32_t node)
{
	uint8_t data[2 * COMMAND_KEY_BYTES];
	struct command command = {.op = COMMAND_REDEEM,
				  .data = {data, sizeof(data)},
				  .node = node};

	put_key(data, token);
	put_key(data + COMMAND_KEY_BYTES, host);
	return testfs_apply(fs, &command);
}

/* Returns how many it ended. */
static uint64_t revoke_until(struct testfs *fs, const char *name,
			     uint64_t index)
{
	struct command command = {.op = COMMAND_REVOKE,
				  .name = testfs_text(name),
				  .target = index};

	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	return fs->result.value;
}

/* The key of that client; 0: it has not joined; -1: there is none. */
static int host_of(struct testfs *fs, const char *name)
{
	struct kv kv = testfs_begin_read(fs);
	struct client_record client;
	enum rfs_err err = client_record_load(&kv, testfs_text(name), &client);

	testfs_end_read(fs);
	return err ? -1 : client.has_joined ? client.key[0] : 0;
}

static uint32_t node_of(struct testfs *fs, uint32_t token)
{
	struct kv kv = testfs_begin_read(fs);
	struct invitation invitation;
	uint8_t key[COMMAND_KEY_BYTES];

	put_key(key, token);
	assert_int_equal(invitations_load(&kv, key, &invitation), RFS_ERR_OK);
	testfs_end_read(fs);
	return invitation.node;
}

static void only_the_first_host_uses_a_token(void **state)
{
	struct testfs *fs = *state;

	assert_int_equal(redeem(fs, 1, 7, 2), RFS_ERR_NOENT);
	assert_int_equal(invite(fs, 1, ""), RFS_ERR_OK);
	assert_int_equal(redeem(fs, 1, 7, 0), RFS_ERR_INVALID);
	assert_int_equal(redeem(fs, 1, 7, 3), RFS_ERR_OK);
	assert_int_equal(redeem(fs, 1, 8, 4), RFS_ERR_DENIED);
	assert_int_equal(invite(fs, 1, ""), RFS_ERR_OK); /* a late copy */
	assert_int_equal(redeem(fs, 1, 8, 4), RFS_ERR_DENIED);
	fs->ts_ns += 2 * HOUR_NS;
	assert_int_equal(redeem(fs, 1, 7, 2), RFS_ERR_OK);
	assert_int_equal(node_of(fs, 1), 3);
}

static void a_token_expires_and_is_forgotten_later(void **state)
{
	struct testfs *fs = *state;

	assert_int_equal(invite(fs, 1, ""), RFS_ERR_OK);
	fs->ts_ns += HOUR_NS;
	assert_int_equal(invite(fs, 2, ""), RFS_ERR_OK);
	assert_int_equal(redeem(fs, 1, 7, 2), RFS_ERR_STALE);
	fs->ts_ns += INVITATIONS_KEPT_NS;
	assert_int_equal(invite(fs, 3, ""), RFS_ERR_OK);
	assert_int_equal(redeem(fs, 1, 7, 2), RFS_ERR_NOENT);
	assert_int_equal(redeem(fs, 2, 7, 2), RFS_ERR_STALE);
}

static void revoking_ends_the_open_tokens_of_nodes(void **state)
{
	struct testfs *fs = *state;

	assert_int_equal(invite(fs, 1, ""), RFS_ERR_OK);
	assert_int_equal(invite(fs, 2, ""), RFS_ERR_OK);
	assert_int_equal(invite(fs, 3, "c"), RFS_ERR_OK);
	assert_int_equal(redeem(fs, 2, 8, 2), RFS_ERR_OK);
	assert_int_equal(invite(fs, 4, ""), RFS_ERR_OK);
	assert_int_equal(revoke_until(fs, "", fs->index - 1), 1);
	assert_int_equal(redeem(fs, 1, 7, 3), RFS_ERR_STALE);
	assert_int_equal(redeem(fs, 2, 8, 2), RFS_ERR_OK);
	assert_int_equal(redeem(fs, 3, 9, 0), RFS_ERR_OK);
	assert_int_equal(redeem(fs, 4, 7, 3), RFS_ERR_OK);
}

static void a_removed_client_does_not_return(void **state)
{
	struct testfs *fs = *state;

	assert_int_equal(invite(fs, 1, "c"), RFS_ERR_OK);
	assert_int_equal(host_of(fs, "c"), 0);
	assert_int_equal(redeem(fs, 1, 7, 0), RFS_ERR_OK);
	assert_true(fs->effects.clients_changed);
	assert_int_equal(invite(fs, 2, "c"), RFS_ERR_EXIST);
	assert_int_equal(host_of(fs, "c"), 7);
	const uint64_t asked_at = fs->index;

	assert_int_equal(revoke_until(fs, "c", asked_at), 1);
	assert_true(fs->effects.clients_changed);
	assert_int_equal(invite(fs, 1, "c"), RFS_ERR_OK); /* a late copy */
	assert_int_equal(redeem(fs, 1, 7, 0), RFS_ERR_NOENT);
	assert_int_equal(host_of(fs, "c"), -1);

	assert_int_equal(invite(fs, 3, "c"), RFS_ERR_OK);
	assert_int_equal(revoke_until(fs, "c", asked_at), 0); /* a late copy */
	assert_int_equal(redeem(fs, 1, 7, 0), RFS_ERR_NOENT);
	assert_int_equal(redeem(fs, 3, 8, 0), RFS_ERR_OK);
	assert_int_equal(host_of(fs, "c"), 8);
}

static void a_client_has_one_token_and_a_key_of_its_own(void **state)
{
	struct testfs *fs = *state;

	assert_int_equal(invite(fs, 1, "c"), RFS_ERR_OK);
	assert_int_equal(invite(fs, 2, "c"), RFS_ERR_OK);
	assert_int_equal(invite(fs, 3, "c2"), RFS_ERR_OK);
	assert_int_equal(redeem(fs, 1, 7, 0), RFS_ERR_NOENT);
	assert_int_equal(redeem(fs, 2, 7, 5), RFS_ERR_INVALID);
	assert_int_equal(redeem(fs, 2, 7, 0), RFS_ERR_OK);
	assert_int_equal(redeem(fs, 3, 7, 0), RFS_ERR_EXIST);
	assert_int_equal(redeem(fs, 3, 8, 0), RFS_ERR_OK);
}

static void both_tables_have_a_limit(void **state)
{
	struct testfs *fs = *state;
	uint32_t token = 1;
	char name[16];

	for (; token <= CLIENT_RECORDS_MAX; token++) {
		snprintf(name, sizeof(name), "c%u", token);
		assert_int_equal(invite(fs, token, name), RFS_ERR_OK);
	}
	assert_int_equal(invite(fs, token, "more"), RFS_ERR_FULL);
	assert_int_equal(invite(fs, token++, "c1"), RFS_ERR_OK);
	for (; token <= INVITATIONS_MAX; token++)
		assert_int_equal(invite(fs, token, ""), RFS_ERR_OK);
	assert_int_equal(invite(fs, token, ""), RFS_ERR_FULL);
	fs->ts_ns += HOUR_NS + INVITATIONS_KEPT_NS;
	assert_int_equal(invite(fs, token, ""), RFS_ERR_OK);
}

/* For a client if there is a name. It was proposed at that log index. */
static enum rfs_err invite_evicting(struct testfs *fs, uint32_t token,
				    const char *name, uint64_t index)
{
	uint8_t data[COMMAND_KEY_BYTES];
	struct command command = {
		.op = COMMAND_INVITE_EVICTING,
		.name = testfs_text(name),
		.data = {data, sizeof(data)},
		.lease_ns = HOUR_NS,
		.target = index,
	};

	put_key(data, token);
	return testfs_apply(fs, &command);
}

static void only_open_tokens_count_for_the_newer_command(void **state)
{
	struct testfs *fs = *state;
	uint32_t token = 1;

	for (; token <= INVITATIONS_MAX; token++)
		assert_int_equal(invite(fs, token, ""), RFS_ERR_OK);
	assert_int_equal(invite_evicting(fs, token, "", fs->index),
			 RFS_ERR_FULL);
	assert_int_equal(redeem(fs, 1, 1, 2), RFS_ERR_OK);
	assert_int_equal(invite(fs, token, ""), RFS_ERR_FULL);
	assert_int_equal(invite_evicting(fs, token++, "a", fs->index),
			 RFS_ERR_OK);
	assert_int_equal(invite_evicting(fs, token, "", fs->index),
			 RFS_ERR_FULL);
	assert_int_equal(revoke_until(fs, "a", fs->index), 1);
	assert_int_equal(invite_evicting(fs, token++, "", fs->index),
			 RFS_ERR_OK);
	revoke_until(fs, "", fs->index);
	assert_int_equal(invite_evicting(fs, token, "", fs->index), RFS_ERR_OK);

	/* The first records make room, and a late copy does not revive them. */
	const uint32_t open = token++;

	for (; token <= INVITATION_RECORDS_MAX + 2; token++)
		assert_int_equal(invite_evicting(fs, token, "a", fs->index),
				 RFS_ERR_OK);
	struct kv kv = testfs_begin_read(fs);

	assert_int_equal(invitations_count(&kv), INVITATION_RECORDS_MAX);
	testfs_end_read(fs);
	assert_int_equal(invite_evicting(fs, 2, "", 1), RFS_ERR_BUSY);
	assert_int_equal(redeem(fs, 2, 2, 3), RFS_ERR_NOENT);
	assert_int_equal(redeem(fs, open, 2, 3), RFS_ERR_OK);
}

/* Any order and any number of copies, within the time that records are kept. */
static void no_order_of_commands_admits_two_hosts(void **state)
{
	static const char *const names[] = {"", "a", "b"};
	struct testfs *fs = *state;
	uint32_t user[60] = {0}, admitted = 0;
	struct prng prng;

	prng_seed(&prng, 17);
	for (uint32_t step = 0; step < 3000; step++) {
		const uint32_t token =
			(uint32_t)prng_below(&prng, 1 + step / 50);
		const uint32_t host = 1 + (uint32_t)prng_below(&prng, 3);
		const char *name = names[token % 3];
		const uint64_t kind = prng_below(&prng, 10);

		fs->ts_ns += 10 * NS_PER_SEC;
		if (kind < 4)
			invite(fs, token, name);
		if (kind == 4)
			revoke_until(fs, name, prng_below(&prng, fs->index));
		if (kind < 5 || redeem(fs, token, host, *name ? 0 : 2))
			continue;
		assert_true(user[token] == 0 || user[token] == host);
		admitted += user[token] == 0;
		user[token] = host;
		assert_true(*name == '\0' || host_of(fs, name) == (int)host);
	}
	assert_in_range(admitted, 15, 60);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, testfs_setup, testfs_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(only_open_tokens_count_for_the_newer_command),
		TEST(only_the_first_host_uses_a_token),
		TEST(a_token_expires_and_is_forgotten_later),
		TEST(revoking_ends_the_open_tokens_of_nodes),
		TEST(a_removed_client_does_not_return),
		TEST(a_client_has_one_token_and_a_key_of_its_own),
		TEST(both_tables_have_a_limit),
		TEST(no_order_of_commands_admits_two_hosts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
