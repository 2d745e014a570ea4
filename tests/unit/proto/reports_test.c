/* A question about the cluster: what peers answer, and what is said of those
 * that do not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "proto/address.h"
#include "proto/reports.h"

#define PEERS 2u

static struct {
	struct ev_loop *ev;
	struct node_key key;
	struct links *links;
	struct reports *reports;
	struct control_server *server;
	struct conn *asker;
	char dir[40];
	char path[64];
	uint64_t id; /* of the question that the peers got */
	unsigned int asked;
	enum rfs_err refusal;
	enum rfs_err err[PEERS + 2]; /* as answered, by the peer's id */
	char role[PEERS + 2][16];
	unsigned int answers;
} f;

static void no_link(struct link *link)
{
	(void)link;
}

static void no_answer(struct link *link, const struct frame *frame)
{
	(void)link;
	(void)frame;
}

static void not_lost(struct link *link, bool dialled)
{
	(void)link;
	(void)dialled;
}

static const struct links_kind kind = {
	.name = "test",
	.link_bytes = sizeof(struct link),
	.port_at = offsetof(struct config_node, storage_port),
	.queue_bytes = 1 << 20,
	.added = no_link,
	.removed = no_link,
	.greet = no_link,
	.answer = no_answer,
	.lost = not_lost,
};

static enum rfs_err ask_peer(struct link *link,
			     const DistributedFs__PeerControl *question)
{
	(void)link;
	f.id = question->id;
	f.asked++;
	return f.refusal;
}

static enum rfs_err answer(void *ctx,
			   const DistributedFs__ControlRequest *request,
			   DistributedFs__ControlReply *reply)
{
	(void)ctx;
	(void)reply;
	assert_int_equal(request->kind,
			 DISTRIBUTED_FS__CONTROL_KIND__CONTROL_CLUSTER);
	return reports_gather(f.reports, f.links, f.server, request);
}

static void on_frame(struct conn *conn, void *ctx, const struct frame *frame)
{
	DistributedFs__ControlReply *reply = (void *)frame_unpack(
		frame, &distributed_fs__control_reply__descriptor);

	(void)conn;
	(void)ctx;
	assert_non_null(reply);
	assert_int_equal(reply->n_reports, PEERS);
	f.answers++;
	for (size_t i = 0; i < reply->n_reports; i++) {
		const DistributedFs__NodeReport *report = reply->reports[i];
		DistributedFs__ControlReply *said;

		f.err[report->node] = report->err;
		if (report->err != RFS_ERR_OK)
			continue;
		said = distributed_fs__control_reply__unpack(
			NULL, report->reply.len, report->reply.data);
		assert_non_null(said);
		snprintf(f.role[report->node], sizeof(f.role[0]), "%s",
			 said->raft->role);
		distributed_fs__control_reply__free_unpacked(said, NULL);
	}
	frame_free(reply);
}

static void on_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	(void)conn;
	(void)ctx;
	(void)why;
	f.asker = NULL;
}

static const struct conn_events events = {
	.frame = on_frame,
	.closed = on_closed,
};

/* Nothing turns the links' timers long enough to dial: `ready` is set by hand.
 */
static int setup(void **state)
{
	struct config_node nodes[PEERS + 1] = {0};

	(void)state;
	memset(&f, 0, sizeof(f));
	keys_init();
	assert_int_equal(keys_generate(&f.key), RFS_ERR_OK);
	strcpy(f.dir, "/tmp/raftfs-reports-XXXXXX");
	assert_non_null(mkdtemp(f.dir));
	snprintf(f.path, sizeof(f.path), "%s/s", f.dir);
	f.ev = ev_loop_new(EVFLAG_AUTO);
	for (uint32_t i = 0; i <= PEERS; i++) {
		nodes[i].id = i + 1;
		snprintf(nodes[i].name, sizeof(nodes[i].name), "n%u", i + 1);
		strcpy(nodes[i].address, "127.0.0.1");
	}
	f.links = links_new(f.ev, &kind, &nodes[0], &f.key, 1, NULL);
	assert_non_null(f.links);
	links_set(f.links, &nodes[1], PEERS);
	f.reports = reports_new(f.ev, ask_peer);
	f.server = control_server_new(f.ev, f.path, answer, NULL);
	assert_non_null(f.server);
	f.asker = conn_adopt(f.ev, address_connect(f.path), 1 << 20, &events,
			     NULL);
	assert_non_null(f.asker);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	if (f.asker != NULL)
		conn_close(f.asker);
	control_server_free(f.server);
	links_free(f.links);
	reports_free(f.reports);
	ev_loop_destroy(f.ev);
	unlink(f.path);
	rmdir(f.dir);
	return 0;
}

/* The loop's time stands still in the pauses, which a busy host makes long. */
static void turn(void)
{
	for (int i = 0; i < 50; i++) {
		ev_run(f.ev, EVRUN_NOWAIT);
		ev_suspend(f.ev);
		usleep(200);
		ev_resume(f.ev);
	}
}

static void ask(unsigned int ready)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;

	turn();
	for (uint32_t i = 0; i < PEERS; i++)
		links_at(f.links, i)->ready = i < ready;
	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_CLUSTER;
	assert_int_equal(
		conn_send(f.asker, FRAME_CONTROL_REQUEST, &request.base, -1),
		RFS_ERR_OK);
	turn();
	assert_int_equal(f.asked, ready);
}

static void peer_says(uint32_t node, uint32_t err)
{
	DistributedFs__PeerControlDone done =
		DISTRIBUTED_FS__PEER_CONTROL_DONE__INIT;
	DistributedFs__ControlReply reply = DISTRIBUTED_FS__CONTROL_REPLY__INIT;
	DistributedFs__RaftStatus raft = DISTRIBUTED_FS__RAFT_STATUS__INIT;

	raft.role = (char *)"leader";
	reply.raft = &raft;
	reply.err = err;
	done.id = f.id;
	done.reply = &reply;
	assert_true(reports_take(f.reports, node, &done));
	turn();
}

static void the_answer_waits_for_all_that_are_connected(void **state)
{
	(void)state;
	ask(2);
	peer_says(2, RFS_ERR_OK);
	assert_int_equal(f.answers, 0);
	peer_says(3, RFS_ERR_NOTSUP);
	assert_int_equal(f.answers, 1);
	assert_int_equal(f.err[2], RFS_ERR_OK);
	assert_string_equal(f.role[2], "leader");
	assert_int_equal(f.err[3], RFS_ERR_NOTSUP);
	peer_says(3, RFS_ERR_OK); /* too late */
	assert_int_equal(f.answers, 1);
}

static void who_is_not_connected_is_not_waited_for(void **state)
{
	(void)state;
	ask(0);
	assert_int_equal(f.answers, 1);
	assert_int_equal(f.err[2], RFS_ERR_CLOSED);
	assert_int_equal(f.err[3], RFS_ERR_CLOSED);
}

static void a_link_that_breaks_is_told(void **state)
{
	(void)state;
	ask(1);
	reports_lost(f.reports, 2);
	turn();
	assert_int_equal(f.answers, 1);
	assert_int_equal(f.err[2], RFS_ERR_CLOSED);
}

static void silence_ends_after_the_limit(void **state)
{
	(void)state;
	ask(1);
	usleep(REPORTS_LIMIT_NS / NS_PER_US);
	turn();
	assert_int_equal(f.answers, 1);
	assert_int_equal(f.err[2], RFS_ERR_TIMEDOUT);
	assert_int_equal(f.err[3], RFS_ERR_CLOSED);
}

static void answers_to_other_questions_are_left_alone(void **state)
{
	DistributedFs__PeerControlDone done =
		DISTRIBUTED_FS__PEER_CONTROL_DONE__INIT;

	(void)state;
	done.id = 7;
	assert_false(reports_take(f.reports, 2, &done));
}

static void the_supervisors_durations_go_on(void **state)
{
	DistributedFs__SupervisorStatus status =
		DISTRIBUTED_FS__SUPERVISOR_STATUS__INIT;
	const DistributedFs__SupervisorStatus *kept;
	uint8_t image[64];
	size_t bytes;
	int fd = memfd_create("status", MFD_CLOEXEC);

	(void)state;
	assert_null(reports_supervisor(f.reports));
	status.uptime_ns = 1000;
	bytes = distributed_fs__supervisor_status__pack(&status, image);
	assert_int_equal(write(fd, image, bytes), bytes);
	reports_set_supervisor(f.reports, fd);
	close(fd);
	usleep(1000);
	kept = reports_supervisor(f.reports);
	assert_non_null(kept);
	assert_true(kept->uptime_ns >= 1000 + 1000 * 1000);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_answer_waits_for_all_that_are_connected),
		TEST(who_is_not_connected_is_not_waited_for),
		TEST(a_link_that_breaks_is_told),
		TEST(silence_ends_after_the_limit),
		TEST(answers_to_other_questions_are_left_alone),
		TEST(the_supervisors_durations_go_on),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
