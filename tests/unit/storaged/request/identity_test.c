/* A node serves clients of the previous release, and refuses older ones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "proto/holders.pb-c.h"
#include "proto/refusals.h"
#include "tests/unit/storaged/trio.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name
#define TOO_OLD	 "0.24.0"

static struct trio *trio;
static uint64_t seen_index, seen_term;
static int64_t seen_stamp_ns;

/* The session stays, and the next request makes a new connection. */
static void reconnect(void)
{
	conn_close(trio->nodes[0].client);
	trio->nodes[0].client = NULL;
}

static DistributedFs__FileRequest request_for(DistributedFs__FileOp op)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	request.op = op;
	request.ino = INODE_ROOT;
	return request;
}

static DistributedFs__FileRequest in_session(DistributedFs__FileOp op)
{
	DistributedFs__FileRequest request = request_for(op);

	request.session = trio->session;
	request.seen_index = seen_index;
	request.seen_term = seen_term;
	request.seen_stamp_ns = seen_stamp_ns;
	return request;
}

static enum rfs_err ask(DistributedFs__FileRequest request)
{
	return trio_ask(trio, 1, &request);
}

static enum rfs_err ask_with_note(DistributedFs__FileRequest request,
				  char *release)
{
	DistributedFs__ClientInfo info = DISTRIBUTED_FS__CLIENT_INFO__INIT;
	uint8_t note[64];

	info.release = release;
	request.note = (ProtobufCBinaryData){
		distributed_fs__client_info__pack(&info, note), note};
	return ask(request);
}

static int set_up(void **state)
{
	(void)state;
	trio = trio_new(1);
	seen_index = trio->reply->seen_index;
	seen_term = trio->reply->seen_term;
	seen_stamp_ns = trio->reply->seen_stamp_ns;
	trio->hides_release = true;
	assert_int_equal(ask_with_note(in_session(OP(RENEW_SESSION)),
				       RAFTFS_OLDEST_PEER),
			 RFS_ERR_OK);
	reconnect();
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	trio_free(trio);
	return 0;
}

static void assert_stays_refused(void)
{
	assert_string_equal(trio->reply->reason, REFUSALS_OLD_CLIENT);
	assert_int_equal(ask(request_for(OP(GETATTR))), RFS_ERR_VERSION);
	assert_int_equal(ask(in_session(OP(GETATTR))), RFS_ERR_NOT_OWNER);
	assert_string_equal(trio->reply->reason, REFUSALS_OLD_CLIENT);
}

static void the_previous_release_reads_and_has_sessions(void **state)
{
	(void)state;
	assert_int_equal(ask(request_for(OP(GETATTR))), RFS_ERR_OK);
	assert_int_equal(ask(in_session(OP(GETATTR))), RFS_ERR_OK);
	assert_int_equal(ask(in_session(OP(RENEW_SESSION))), RFS_ERR_OK);
	assert_int_equal(ask_with_note(request_for(OP(OPEN_SESSION)),
				       RAFTFS_OLDEST_PEER),
			 RFS_ERR_OK);
	assert_string_equal(trio->reply->release, RAFTFS_VERSION);
}

static void an_older_client_gets_no_session(void **state)
{
	(void)state;
	assert_int_equal(ask_with_note(request_for(OP(OPEN_SESSION)), TOO_OLD),
			 RFS_ERR_VERSION);
	assert_stays_refused();
}

static void a_client_without_a_note_gets_no_session(void **state)
{
	(void)state;
	assert_int_equal(ask(request_for(OP(OPEN_SESSION))), RFS_ERR_VERSION);
	assert_stays_refused();
}

static void an_older_mount_is_stopped_at_its_renewal(void **state)
{
	(void)state;
	assert_int_equal(ask_with_note(in_session(OP(RENEW_SESSION)), TOO_OLD),
			 RFS_ERR_NOT_OWNER);
	assert_stays_refused();
}

static void an_older_mount_changes_nothing_before_its_renewal(void **state)
{
	DistributedFs__FileRequest renew = in_session(OP(RENEW_SESSION));

	(void)state;
	renew.release = RAFTFS_VERSION; /* as if an older node had served it */
	assert_int_equal(ask_with_note(renew, TOO_OLD), RFS_ERR_OK);
	reconnect();
	assert_int_equal(ask(in_session(OP(GETATTR))), RFS_ERR_NOT_OWNER);
	assert_stays_refused();
	reconnect();
	assert_int_equal(ask(in_session(OP(CLOSE_SESSION))), RFS_ERR_OK);
}

/* The number may be that of a session of this cluster by chance. */
static void a_session_without_its_cluster_changes_nothing(void **state)
{
	DistributedFs__FileRequest request = request_for(OP(MKDIR));
	const uint64_t last_index = trio->last_index;

	(void)state;
	request.name = (ProtobufCBinaryData){1, (uint8_t *)"d"};
	assert_int_equal(ask(request), RFS_ERR_NOT_OWNER);
	assert_int_equal(trio->last_index, last_index);
	assert_stays_refused();
}

static void a_request_can_name_an_older_release(void **state)
{
	DistributedFs__FileRequest request = request_for(OP(GETATTR));

	(void)state;
	request.release = TOO_OLD;
	assert_int_equal(ask(request), RFS_ERR_VERSION);
	assert_stays_refused();
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_previous_release_reads_and_has_sessions),
		TEST(an_older_client_gets_no_session),
		TEST(a_client_without_a_note_gets_no_session),
		TEST(an_older_mount_is_stopped_at_its_renewal),
		TEST(an_older_mount_changes_nothing_before_its_renewal),
		TEST(a_session_without_its_cluster_changes_nothing),
		TEST(a_request_can_name_an_older_release),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
