/* Appends whose data was sent as deposits, in several requests; synced writes;
 * commands that depend on the cluster's version. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "storaged/auth/receipts.h"
#include "storaged/core/batch.h"
#include "storaged/disk/state.h"
#include "storaged/peer/cluster.h"
#include "tests/unit/storaged/trio.h"

#define PIECE_BYTES 300000u

static int three(void **state)
{
	*state = trio_new(3);
	return 0;
}

static int end(void **state)
{
	if (*state != NULL)
		trio_free(*state);
	return 0;
}

static DistributedFs__FileRequest write_of(uint64_t ino, uint32_t flags,
					   const void *data, size_t bytes)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	request.op = DISTRIBUTED_FS__FILE_OP__OP_WRITE;
	request.ino = ino;
	request.flags = flags;
	request.data.data = (uint8_t *)data;
	request.data.len = bytes;
	return request;
}

static enum rfs_err deposit(struct trio *trio, const void *data, size_t bytes)
{
	DistributedFs__FileRequest request = write_of(
		0, DISTRIBUTED_FS__WRITE_FLAG__WRITE_STORE, data, bytes);

	return trio_ask(trio, 1, &request);
}

static enum rfs_err append_deposits(struct trio *trio, uint32_t node,
				    uint64_t ino, const void *receipts,
				    size_t bytes)
{
	DistributedFs__FileRequest request =
		write_of(ino,
			 DISTRIBUTED_FS__WRITE_FLAG__WRITE_APPEND |
				 DISTRIBUTED_FS__WRITE_FLAG__WRITE_STORED,
			 receipts, bytes);

	return trio_ask(trio, node, &request);
}

/* Two pieces, of 'a' and of 'b'; their receipts. */
static void deposit_two(struct trio *trio, uint8_t receipts[2 * RECEIPT_BYTES])
{
	uint8_t *piece = malloc(PIECE_BYTES);

	for (int i = 0; i < 2; i++) {
		memset(piece, 'a' + i, PIECE_BYTES);
		assert_int_equal(deposit(trio, piece, PIECE_BYTES), RFS_ERR_OK);
		assert_int_equal(trio->reply->data.len, RECEIPT_BYTES);
		memcpy(receipts + i * RECEIPT_BYTES, trio->reply->data.data,
		       RECEIPT_BYTES);
	}
	free(piece);
}

static void deposits_are_appended_in_one_step(void **state)
{
	uint8_t receipts[2 * RECEIPT_BYTES];
	struct trio *trio = *state;

	assert_int_equal(trio_put(trio, 1, "f", "123", 3), RFS_ERR_OK);
	const uint64_t ino = trio->reply->attr->ino;

	deposit_two(trio, receipts);
	const uint64_t before = trio->last_index;

	/* Any node takes the receipts of another. */
	assert_int_equal(
		append_deposits(trio, 2, ino, receipts, sizeof(receipts)),
		RFS_ERR_OK);
	assert_int_equal(trio->last_index, before + 1);
	assert_int_equal(trio->reply->attr->size, 3 + 2 * PIECE_BYTES);
	for (uint32_t node = 1; node <= 3; node++) {
		assert_int_equal(trio_read(trio, node, ino, PIECE_BYTES + 2, 2),
				 RFS_ERR_OK);
		assert_memory_equal(trio->reply->data.data, "ab", 2);
	}
}

static void receipts_are_void_once_the_members_have_changed(void **state)
{
	uint8_t receipts[2 * RECEIPT_BYTES];
	struct trio *trio = *state;

	assert_int_equal(trio_put(trio, 1, "f", "123", 3), RFS_ERR_OK);
	const uint64_t ino = trio->reply->attr->ino;

	deposit_two(trio, receipts);
	trio_log_members(trio);
	assert_int_equal(
		append_deposits(trio, 1, ino, receipts, sizeof(receipts)),
		RFS_ERR_NOT_STORED);
	deposit_two(trio, receipts);
	assert_int_equal(
		append_deposits(trio, 1, ino, receipts, sizeof(receipts)),
		RFS_ERR_OK);
	assert_int_equal(trio->reply->attr->size, 3 + 2 * PIECE_BYTES);
}

static void what_is_no_receipt_is_refused(void **state)
{
	uint8_t receipts[(COMMAND_PIECES_MAX + 1) * RECEIPT_BYTES] = {0};
	struct trio *trio = *state;

	assert_int_equal(trio_put(trio, 1, "f", "123", 3), RFS_ERR_OK);
	const uint64_t ino = trio->reply->attr->ino;
	const uint64_t before = trio->last_index;

	assert_int_equal(append_deposits(trio, 1, ino, receipts, 0),
			 RFS_ERR_INVALID);
	assert_int_equal(append_deposits(trio, 1, ino, receipts, 7),
			 RFS_ERR_INVALID);
	assert_int_equal(append_deposits(trio, 1, ino, receipts, RECEIPT_BYTES),
			 RFS_ERR_INVALID);
	assert_int_equal(
		append_deposits(trio, 1, ino, receipts, sizeof(receipts)),
		RFS_ERR_FBIG);
	assert_int_equal(trio->last_index, before);
}

static void an_empty_piece_asks_whether_the_node_takes_deposits(void **state)
{
	struct trio *trio = *state;

	assert_int_equal(deposit(trio, "", 0), RFS_ERR_OK);
	assert_int_equal(trio->reply->data.len, 0);
}

static enum rfs_err set_acl(struct trio *trio, uint32_t node)
{
	static const uint8_t acl[] = {2,  0, 0, 0, 1, 0, 7, 0, 0, 0,
				      0,  0, 4, 0, 5, 0, 0, 0, 0, 0,
				      32, 0, 0, 0, 0, 0, 0, 0};
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	request.op = DISTRIBUTED_FS__FILE_OP__OP_SETXATTR;
	request.ino = 1;
	request.name.data = (uint8_t *)"system.posix_acl_access";
	request.name.len = 23;
	request.data.data = (uint8_t *)acl;
	request.data.len = sizeof(acl);
	return trio_ask(trio, node, &request);
}

/* Asks node 2 for a delegation, as a mount does, and returns the traits of the
 * logged command. `guards` is false for a mount that owns its directory. */
static uint32_t hold_traits(struct trio *trio, bool guards)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	struct command command;

	request.op = DISTRIBUTED_FS__FILE_OP__OP_HOLD_LEASED;
	request.ino = INODE_ROOT;
	request.guards = guards;
	request.hold_names_max = 100;
	assert_int_equal(trio_ask(trio, 2, &request), RFS_ERR_OK);
	const uint64_t index = trio->reply->raft_index;

	assert_int_equal(command_decode(trio->log[index].data,
					trio->log[index].bytes, &command),
			 RFS_ERR_OK);
	assert_true(trio->reply->holds_trees && trio->reply->long_batches);
	return command.hold_traits;
}

static bool has_risen(struct trio *trio)
{
	return state_format(trio->nodes[0].s.state) == COMMAND_VERSION;
}

static bool has_oldest_version(struct trio *trio)
{
	return state_format(trio->nodes[0].s.state) == COMMAND_VERSION_OLDEST;
}

/* If true, the newest format stands for the next one, which not every allowed
 * peer can apply. */
static bool plays_next_format;

uint32_t __real_cluster_version(const struct cluster *cluster);
uint32_t __wrap_cluster_version(const struct cluster *cluster);

static struct trio *played;

uint32_t __wrap_cluster_version(const struct cluster *cluster)
{
	if (!plays_next_format)
		return __real_cluster_version(cluster);
	for (uint32_t i = 0; played != NULL && i < played->count; i++) {
		const struct storaged *s = &played->nodes[i].s;

		if (s->cluster == cluster &&
		    state_format(s->state) == COMMAND_VERSION)
			return COMMAND_VERSION;
	}
	return COMMAND_VERSION_OLDEST;
}

static int before_next_format(void **state)
{
	plays_next_format = true;
	trio_setup_old(state);
	played = *state;
	return 0;
}

static int end_play(void **state)
{
	plays_next_format = false;
	played = NULL;
	return end(state);
}

/* Only the newest format has this command. Once it is applied, it fails with
 * ISDIR. */
static enum rfs_err mark_root(struct trio *trio)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	request.op = DISTRIBUTED_FS__FILE_OP__OP_WRITE;
	request.flags = DISTRIBUTED_FS__WRITE_FLAG__WRITE_LOST;
	request.ino = INODE_ROOT;
	return trio_ask(trio, 2, &request);
}

static void expect_all_features(struct trio *trio)
{
	assert_int_equal(set_acl(trio, 2), RFS_ERR_OK);
	assert_int_equal(trio->reply->attr->mode & 0777, 0750);
	assert_int_equal(hold_traits(trio, true), HOLD_UP_TO(HOLD_GUARDING));
	trio_until(trio, has_oldest_version);
}

static void a_new_cluster_has_all_features_while_a_node_is_away(void **state)
{
	trio_setup_unmet(state);
	expect_all_features(*state);
}

static void an_old_log_is_raised_while_a_node_is_away(void **state)
{
	trio_setup_old(state);
	expect_all_features(*state);
}

static void an_absent_member_holds_the_next_version_back(void **state)
{
	DistributedFs__StorageStatus status =
		DISTRIBUTED_FS__STORAGE_STATUS__INIT;
	struct trio *trio = *state;

	assert_int_equal(mark_root(trio), RFS_ERR_NOTSUP);
	version_report(&trio->nodes[0].s.version, &status);
	assert_int_equal(status.cluster_version, COMMAND_VERSION_OLDEST);
	assert_string_equal(status.version_awaits, "n3 (not connected)");
}

static void a_node_that_lags_uses_the_clusters_version(void **state)
{
	struct trio *trio = *state;

	trio->nodes[1].attached = false;
	trio_start(trio, 3);
	trio_until(trio, has_risen);
	trio_stop(trio, 3);
	trio->nodes[1].attached =
		true; /* entries come with its next question */
	assert_int_equal(mark_root(trio), RFS_ERR_ISDIR);
}

static void a_hold_without_guards_records_its_start(void **state)
{
	assert_int_equal(hold_traits(*state, false), HOLD_UP_TO(HOLD_TIMED));
}

/* Writes two ranges or one, and returns the slices of the entry. A node's first
 * synced write does not depend on any measurement. */
static size_t synced_slices(struct trio *trio, uint32_t node,
			    uint32_t gap_bytes)
{
	enum { START = 3, HEAD = 70001, BYTES = 200003 };
	static uint8_t data[BYTES];
	uint8_t ranges[2 * COMMAND_RANGE_BYTES];
	struct command command;
	struct writer w;

	for (size_t i = 0; i < BYTES; i++)
		data[i] = (uint8_t)(i % 251);
	assert_int_equal(trio_put(trio, 1, "f", "12345", 5), RFS_ERR_OK);
	const uint64_t ino = trio->reply->attr->ino;
	DistributedFs__FileRequest request = write_of(ino, 0, data, BYTES);

	writer_init(&w, ranges, sizeof(ranges));
	command_range_write(&w, (struct command_range){START, HEAD});
	command_range_write(&w, (struct command_range){START + HEAD + gap_bytes,
						       BYTES - HEAD});
	if (gap_bytes > 0) {
		request.op = DISTRIBUTED_FS__FILE_OP__OP_WRITE_RANGES;
		request.ranges = (ProtobufCBinaryData){sizeof(ranges), ranges};
	} else {
		request.offset = START;
	}
	request.is_synced = true;
	assert_int_equal(trio_ask(trio, node, &request), RFS_ERR_OK);
	const uint64_t index = trio->reply->raft_index;

	assert_int_equal(trio_read(trio, 3 - node, ino, START, PIECE_BYTES),
			 RFS_ERR_OK);
	assert_int_equal(trio->reply->data.len, BYTES + gap_bytes);
	assert_memory_equal(trio->reply->data.data, data, HEAD);
	assert_memory_equal(trio->reply->data.data + HEAD + gap_bytes,
			    data + HEAD, BYTES - HEAD);
	assert_int_equal(command_decode(trio->log[index].data,
					trio->log[index].bytes, &command),
			 RFS_ERR_OK);
	assert_true(command.slice_hashes.bytes == 0 || !batch_takes(&command));
	return command.slice_hashes.bytes / COMMAND_HASH_BYTES;
}

static void a_synced_write_is_one_entry_with_its_data(void **state)
{
	assert_int_equal(synced_slices(*state, 1, 5000), 4);
	assert_int_equal(synced_slices(*state, 2, 0), 4);
}

int main(void)
{
#define OF_THREE(test) cmocka_unit_test_setup_teardown(test, three, end)
	const struct CMUnitTest tests[] = {
		OF_THREE(deposits_are_appended_in_one_step),
		OF_THREE(receipts_are_void_once_the_members_have_changed),
		OF_THREE(a_synced_write_is_one_entry_with_its_data),
		OF_THREE(what_is_no_receipt_is_refused),
		OF_THREE(an_empty_piece_asks_whether_the_node_takes_deposits),
		cmocka_unit_test_teardown(
			a_new_cluster_has_all_features_while_a_node_is_away,
			end),
		cmocka_unit_test_teardown(
			an_old_log_is_raised_while_a_node_is_away, end),
		cmocka_unit_test_setup_teardown(
			an_absent_member_holds_the_next_version_back,
			before_next_format, end_play),
		cmocka_unit_test_setup_teardown(
			a_node_that_lags_uses_the_clusters_version,
			before_next_format, end_play),
		OF_THREE(a_hold_without_guards_records_its_start),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
