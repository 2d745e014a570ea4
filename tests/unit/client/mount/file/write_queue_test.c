/* Cached data through time-outs, ended sessions, crashes and a damaged state.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <signal.h>
#include <sys/wait.h>

#include "client/lib/succession.h"
#include "client/mount/file/files.h"
#include "proto/request_fields.h"
#include "tests/unit/client/fake_tree.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define OP(name)   DISTRIBUTED_FS__FILE_OP__OP_##name
#define INO	   2u

/* --- a node that has sessions, and one file --- */

enum link_fault { LINK_UP, LINK_LOSES_WRITES, LINK_LOSES_ANSWERS };

static struct {
	struct tree tree;
	struct fake_server fake;
	_Atomic enum link_fault link;
	_Atomic int lost_count;
	_Atomic uint64_t session; /* the living one */
	_Atomic bool forgets;	  /* the answers of the others */
	_Atomic uint64_t index, version, last_index;
	_Atomic bool is_slow; /* a GETATTR takes 0.4 of a session's life */
	_Atomic bool needs_renewal;
	_Atomic int unrenewed_count; /* of changes meanwhile */
	_Atomic uint64_t room_bytes, refused_offset;
	_Atomic bool is_quota_full;
	_Atomic int mark_count; /* of losses */
	struct {
		uint64_t session, seq, index;
		uint32_t err;
	} answers[64];
	size_t answer_count;
} node;

static bool answer_again(const DistributedFs__FileRequest *request,
			 DistributedFs__FileReply *reply)
{
	const bool has_ended = request->session != node.session;

	for (size_t i = 0;
	     i < node.answer_count && !(has_ended && node.forgets); i++) {
		if (node.answers[i].session != request->session ||
		    node.answers[i].seq != request->seq)
			continue;
		reply->raft_index = node.answers[i].index;
		reply->err = node.answers[i].err;
		return true;
	}
	if (has_ended) {
		reply->err = RFS_ERR_NO_SESSION;
		reply->expired_index = node.forgets ? 0 : node.last_index;
	}
	return has_ended;
}

static void apply(const DistributedFs__FileRequest *request,
		  DistributedFs__FileReply *reply)
{
	const size_t i = node.answer_count++;

	node.unrenewed_count += node.needs_renewal;
	if (request->op == OP(RELEASE))
		reply->err = RFS_ERR_NOENT;
	else if (request->op == OP(WRITE) &&
		 request->flags == DISTRIBUTED_FS__WRITE_FLAG__WRITE_LOST)
		node.mark_count++;
	else if (request_base_version(request) != 0 &&
		 request_base_version(request) != node.version)
		reply->err = RFS_ERR_CHANGED;
	else if ((node.is_quota_full && !request->accepted) ||
		 (node.refused_offset != 0 &&
		  (request->ranges.len > 0 ||
		   request->offset == node.refused_offset)))
		reply->err = RFS_ERR_DQUOT;
	else
		(void)tree_answer(&node.tree, request, reply);
	node.answers[i].session = request->session;
	node.answers[i].seq = request->seq;
	node.answers[i].err = reply->err;
	node.last_index = ++node.index;
	node.answers[i].index = reply->raft_index = node.last_index;
	if (reply->err == RFS_ERR_OK)
		node.version = node.index;
}

static enum fake_verdict answer(void *ctx,
				const DistributedFs__FileRequest *request,
				DistributedFs__FileReply *reply)
{
	const enum link_fault link = request->seq != 0 ? node.link : LINK_UP;

	reply->raft_index = node.index;
	reply->free_bytes = node.room_bytes;
	if (node.is_slow && request->op == OP(GETATTR)) {
		usleep(400000);
		node.needs_renewal = true;
	}
	if (request->op == OP(OPEN_SESSION)) {
		reply->session_timeout_ms = node.is_slow ? 1000 : 0;
		node.session = ++node.index;
		reply->session = node.session;
	} else if (request->op == OP(RENEW_SESSION)) {
		if (!answer_again(request, reply))
			node.needs_renewal = false;
	} else if (request->seq == 0) {
		(void)tree_answer(ctx, request, reply);
		node.tree.attr.version = node.version;
	} else if (link != LINK_LOSES_WRITES && !answer_again(request, reply)) {
		apply(request, reply);
	}
	node.lost_count += link != LINK_UP;
	return link == LINK_UP ? FAKE_ANSWER : FAKE_SILENT;
}

static void await_lost_request(void)
{
	while (node.lost_count == 0)
		usleep(1000);
}

/* --- a mount; it has no write-back thread --- */

static struct raftfs *fs;
static struct files files;
static struct handle *handle;

static enum rfs_err before_session(void *ctx, struct raftfs *opening,
				   struct session_change *change)
{
	(void)change;
	return files_fence_overtaken(ctx, opening);
}

static void connect_mount(void)
{
	assert_int_equal(raftfs_open(node.fake.path, &fs), RFS_ERR_OK);
	succession_follow(fs, &mountstate->head.session,
			  &mountstate->head.saved_session);
	files_init(&files, NULL);
	flush_queue_stop(&files.flushes, FLUSH_DATA);
	fs->shared->guard = (struct session_guard){
		.before_session = before_session, .ctx = &files};
}

static void start_mount(void)
{
	connect_mount();
	assert_int_equal(session_open(fs, &(uint64_t){0}), RFS_ERR_OK);
	handle = files_open(&files, fs, INO, 0);
}

static int set_up(void **state)
{
	(void)state;
	memset(&node, 0, sizeof(node));
	node.index = node.version = node.last_index = 1;
	tree_init(&node.tree);
	(void)tree_add(&node.tree, 1, "f", 1, S_IFREG | 0644);
	fake_start(&node.fake, answer, &node.tree);
	return mountstate_create() == RFS_ERR_OK ? 0 : -1;
}

static int tear_down(void **state)
{
	(void)state;
	files_close(&files, fs, handle);
	assert_null(mountstate_next(MOUNTSTATE_CHANGE, NULL));
	files_fini(&files);
	raftfs_close(fs);
	fake_stop(&node.fake);
	tree_fini(&node.tree);
	mountstate_detach();
	return 0;
}

static void write_text(struct write_cache_write write)
{
	write.bytes = strlen(write.data);
	assert_int_equal(files_write(&files, fs, handle, getpid(), &write),
			 RFS_ERR_OK);
}

#define WRITE(text, ...)                                                       \
	write_text((struct write_cache_write){.data = text, __VA_ARGS__})

static void assert_file(const char *text, bool has_loss)
{
	assert_int_equal(files_show(&files, fs, INO), RFS_ERR_OK);
	assert_string_equal((char *)node.tree.inode[INO].data, text);
	assert_int_equal(stops_has_loss(&files.stops, INO), has_loss);
}

/* --- outages --- */

static void append_into_outage(enum link_fault link)
{
	start_mount();
	WRITE("one", .append = true);
	node.link = link;
	struct raftfs brief = session_within(fs, NS_PER_MS);

	assert_int_equal(files_show(&files, &brief, INO), RFS_ERR_TIMEDOUT);
	await_lost_request();
}

static void end_outage(void)
{
	node.link = LINK_UP;
	shutdown(node.fake.current, SHUT_RDWR);
}

static void a_time_out_keeps_the_data_of_a_closed_file(void **state)
{
	(void)state;
	append_into_outage(LINK_LOSES_WRITES);
	files_close(&files, fs, handle);
	assert_true(files_have_left_writes(&files));
	end_outage();
	assert_true(files_commit_left(&files, fs));
	assert_int_equal(files.count, 0);
	handle = files_open(&files, fs, INO, 0);
	assert_file("one", false);
}

static void data_goes_on_in_the_next_session(void **state)
{
	(void)state;
	append_into_outage(LINK_LOSES_WRITES);
	node.session = 0;
	end_outage();
	assert_file("one", false);
}

static void a_new_session_is_renewed_during_slow_checks(void **state)
{
	(void)state;
	node.is_slow = true;
	start_mount();
	WRITE("one");
	node.session = 0;
	assert_file("one", false);
	assert_int_equal(node.unrenewed_count, 0);
}

static void an_append_without_an_answer_happens_once(void **state)
{
	(void)state;
	append_into_outage(LINK_LOSES_ANSWERS);
	WRITE("two", .append = true);
	node.session = 0;
	end_outage();
	assert_file("onetwo", false);
}

static void an_append_of_unknown_outcome_is_a_loss(void **state)
{
	(void)state;
	append_into_outage(LINK_LOSES_WRITES);
	node.session = 0;
	node.forgets = true;
	end_outage();
	assert_file("", true);
}

static void old_data_stays_off_a_file_that_another_has_changed(void **state)
{
	(void)state;
	append_into_outage(LINK_LOSES_WRITES);
	node.version = ++node.index;
	node.session = 0;
	end_outage();
	assert_file("", true);
}

static void a_change_before_the_write_does_not_count(void **state)
{
	struct raftfs_attr attr;

	(void)state;
	start_mount();
	node.version = ++node.index;
	assert_int_equal(raftfs_getattr(fs, INO, &attr), RFS_ERR_OK);
	WRITE("one");
	node.session = 0;
	assert_file("one", false);
}

/* --- space --- */

static void a_refused_range_takes_no_other_with_it(void **state)
{
	(void)state;
	start_mount();
	WRITE(".....");
	assert_file(".....", false);
	node.refused_offset = 2;
	for (uint64_t offset = 0; offset < 5; offset += 2)
		WRITE("x", .offset = offset);
	assert_file("x...x", true);
}

static void the_data_of_other_files_counts_against_the_room(void **state)
{
	struct write_cache_write write = {.through = false};

	(void)state;
	start_mount();
	struct handle *other = files_open(&files, fs, INO + 1, 0);

	node.room_bytes = HEADROOM_MARGIN_BYTES + 8 * (uint64_t)MIB;
	WRITE("one");
	assert_int_equal(files_make_room(&files, fs, other, MIB - 3, &write),
			 RFS_ERR_OK);
	assert_int_equal(node.tree.writes, 0);
	assert_int_equal(files_make_room(&files, fs, other, MIB - 2, &write),
			 RFS_ERR_OK);
	assert_int_equal(node.tree.writes, 1);
	assert_false(write.through);

	WRITE("two");
	node.room_bytes = MIB + 2;
	assert_int_equal(files_make_room(&files, fs, other, MIB, &write),
			 RFS_ERR_OK);
	assert_int_equal(node.tree.writes, 2);
	assert_true(write.through);
	files_close(&files, fs, other);
}

static void a_full_quota_refuses_only_what_had_no_room(void **state)
{
	struct write_cache_write page = {
		.data = "page", .bytes = 4, .is_mapped = true};
	const struct write_cache_write near = {
		.data = "x", .bytes = 1, .through = true};

	(void)state;
	start_mount();
	WRITE("one");
	node.is_quota_full = true;
	assert_int_equal(files_write(&files, fs, handle, getpid(), &near),
			 RFS_ERR_DQUOT);
	assert_file("one", false);
	assert_int_equal(files_make_room(&files, fs, handle, 4, &page),
			 RFS_ERR_OK);
	WRITE("two");
	assert_int_equal(files_write(&files, fs, handle, getpid(), &page),
			 RFS_ERR_DQUOT);
	assert_file("two", true);
	assert_int_equal(node.mark_count, 1);
}

static void mapped_pages_are_merged_after_a_refusal(void **state)
{
	(void)state;
	start_mount();
	struct page_bases *bases = &handle->file->cache.bases;

	WRITE("one");
	assert_file("one", false);
	assert_true(page_bases_open(bases));
	handle->readable = handle->writable = true;
	handle->file->readers++;
	page_bases_changed(bases, 0, node.version);
	page_bases_read(bases, 0, 3, bytes_of_text("one"), node.version);
	node.tree.inode[INO].data[2] = 'E';
	node.version = ++node.index;
	WRITE("One", .is_mapped = true);
	assert_file("OnE", false);
	WRITE("Onx", .is_mapped = true);
	assert_file("OnE", true);
	assert_int_equal(node.mark_count, 1);
}

/* --- crashes --- */

/* One append is in flight, and two writes wait. */
static void crash_while_writing(enum link_fault link)
{
	int status;

	node.link = link;
	const pid_t child = fork();

	if (child == 0) {
		start_mount();
		WRITE("one", .append = true);
		(void)write_cache_push(&handle->file->cache, fs, 0);
		WRITE("two", .offset = 3);
		WRITE("W", .offset = 4);
		(void)raise(SIGKILL);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
	await_lost_request();
	node.link = LINK_UP;
}

static bool restart(void)
{
	connect_mount();
	mountstate_resume();
	const bool has_session = succession_recover(fs);

	saved_changes_resume(true);
	(void)files_resume(&files, fs);
	handle = files_open(&files, fs, INO, 0);
	files_end_resume(&files);
	(void)saved_changes_end_resume();
	return has_session;
}

static void the_next_process_sends_what_did_not_arrive(void **state)
{
	(void)state;
	crash_while_writing(LINK_LOSES_WRITES);
	const uint64_t session = node.session;

	assert_true(restart());
	assert_file("onetWo", false);
	assert_int_equal(node.session, session);
}

static void the_next_process_sends_nothing_twice(void **state)
{
	(void)state;
	crash_while_writing(LINK_LOSES_ANSWERS);
	node.session = 0;
	assert_true(restart());
	assert_file("onetWo", false);
	assert_int_equal(node.tree.writes, 2);
}

static void damaged_data_is_a_loss(void **state)
{
	const struct mountstate_change *last = &mountstate->changes[2];

	(void)state;
	crash_while_writing(LINK_LOSES_WRITES);
	mountstate->segments[last->segment][last->at] ^= 1;
	assert_true(restart());
	assert_file("", true);
}

static void a_missing_change_is_a_loss(void **state)
{
	(void)state;
	crash_while_writing(LINK_LOSES_WRITES);
	mountstate->changes[1].serial = 0;
	assert_true(restart());
	assert_file("", true);
}

static void a_damaged_session_is_not_used(void **state)
{
	(void)state;
	crash_while_writing(LINK_LOSES_ANSWERS);
	mountstate->head.saved_session.next_seq.bits ^= 3;
	assert_false(restart());
	assert_file("onetWo", false);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_time_out_keeps_the_data_of_a_closed_file),
		TEST(data_goes_on_in_the_next_session),
		TEST(a_new_session_is_renewed_during_slow_checks),
		TEST(an_append_without_an_answer_happens_once),
		TEST(an_append_of_unknown_outcome_is_a_loss),
		TEST(old_data_stays_off_a_file_that_another_has_changed),
		TEST(a_change_before_the_write_does_not_count),
		TEST(a_refused_range_takes_no_other_with_it),
		TEST(the_data_of_other_files_counts_against_the_room),
		TEST(a_full_quota_refuses_only_what_had_no_room),
		TEST(mapped_pages_are_merged_after_a_refusal),
		TEST(the_next_process_sends_what_did_not_arrive),
		TEST(the_next_process_sends_nothing_twice),
		TEST(damaged_data_is_a_loss),
		TEST(a_missing_change_is_a_loss),
		TEST(a_damaged_session_is_not_used),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
