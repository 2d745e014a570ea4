/* The shared state of a mount: a child process changes it and is killed, and
 * this process continues from it. A socket stands for /dev/fuse. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "client/lib/session.h"
#include "client/mount/base/opens.h"
#include "client/mount/base/requests.h"
#include "client/mount/file/files.h"
#include "client/mount/lock/saved_locks.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "tests/unit/client/fake_tree.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

#define INO	   5u
#define ROOM_BYTES 8192u

static int kernel, device;

/* All tests run as on Linux 5.10, which has no MADV_POPULATE_WRITE. */
int old_madvise(void *start, size_t bytes,
		int advice) __asm__("__wrap_madvise");

int old_madvise(void *start, size_t bytes, int advice)
{
	(void)start;
	(void)bytes;
	errno = EINVAL;
	return advice == MADV_POPULATE_WRITE ? -1 : 0;
}

static int set_up(void **state)
{
	int ends[2];

	(void)state;
	if (mountstate_create() != RFS_ERR_OK ||
	    socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends) != 0)
		return -1;
	kernel = ends[0];
	device = ends[1];
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	mountstate_detach();
	close(kernel);
	close(device);
	return 0;
}

/* delay_us 0: it is killed when it has done its work. */
static void crash_in(void (*work)(void), useconds_t delay_us)
{
	const pid_t child = fork();
	int status;

	if (child == 0) {
		work();
		(void)raise(SIGKILL);
	}
	if (delay_us != 0) {
		usleep(delay_us);
		kill(child, SIGKILL);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
	mountstate_detach();
	assert_int_equal(mountstate_attach(), RFS_ERR_OK);
	mountstate_resume();
}

static void a_state_of_a_later_version_is_refused(void **state)
{
	(void)state;
	mountstate->head.version = MOUNTSTATE_VERSION + 1;
	assert_int_equal(mountstate_attach(), RFS_ERR_NOTSUP);
	mountstate->head.magic++;
	assert_int_equal(mountstate_attach(), RFS_ERR_INVALID);
}

static void a_full_array_makes_the_state_incomplete(void **state)
{
	(void)state;
	mountstate->head.used[MOUNTSTATE_LOCK] = MOUNTSTATE_LOCKS_MAX - 1;
	assert_non_null(mountstate_take(MOUNTSTATE_LOCK));
	assert_false(mountstate->head.is_incomplete);
	assert_null(mountstate_take(MOUNTSTATE_LOCK));
	assert_true(mountstate->head.is_incomplete);
}

/* --- inodes and notes --- */

#define PARENT UINT64_C(0x1234567890)
#define NAME   "a name that is too long for a single record of a note"

static struct inodes inodes;

static bool adopt(void *ctx, struct mountstate_note *note)
{
	return inodes_adopt(ctx, note);
}

static void look_directory_up(void)
{
	struct mountstate_note *orphan = NULL;

	inodes_init(&inodes);
	assert_true(inodes_count(&inodes, INO, true, PARENT));
	struct inodes_entry *entry = inodes_lock_dir(&inodes, INO);

	entry->dir.name = strdup(NAME);
	inodes_save_dir(entry, DIR_NOTES_NAME);
	dir_notes_set(&orphan, DIR_NOTES_NAME, INO + 1,
		      (struct bytes){(const uint8_t *)NAME, sizeof(NAME)});
}

static void a_directory_keeps_its_parent_and_name(void **state)
{
	(void)state;
	crash_in(look_directory_up, 0);
	inodes_init(&inodes);
	assert_true(inodes_resume(&inodes));
	dir_notes_resume(adopt, &inodes);
	struct inodes_entry *entry = inodes_lock_dir(&inodes, INO);

	assert_int_equal(entry->parent, PARENT);
	assert_string_equal(entry->dir.name, NAME);
	inodes_unlock(&inodes, entry);
	inodes_forget(&inodes, INO, 1);
	assert_null(mountstate_next(MOUNTSTATE_NOTE, NULL));
	inodes_fini(&inodes);
}

static void a_note_without_room_leaves_the_state_complete(void **state)
{
	const struct bytes large = {(const uint8_t *)mountstate->inodes,
				    sizeof(mountstate->notes)};
	struct mountstate_note *note = NULL;

	(void)state;
	dir_notes_set(&note, DIR_NOTES_LISTING, INO, large);
	assert_null(note);
	assert_false(mountstate->head.is_incomplete);
}

/* --- requests --- */

struct message {
	struct fuse_in_header head;
	struct fuse_open_in open;
};

static void send_request(uint64_t id, uint32_t opcode, uint32_t flags)
{
	const struct message message = {
		.head = {.len = sizeof(message),
			 .opcode = opcode,
			 .unique = id},
		.open.flags = flags,
	};

	assert_int_equal(write(kernel, &message, sizeof(message)),
			 sizeof(message));
}

static const struct request_info *last_read;

static uint64_t read_request(void)
{
	static uint64_t buffer[ROOM_BYTES / sizeof(uint64_t)];
	struct fuse_in_header head;

	if (requests_read(device, buffer, sizeof(buffer)) <= 0)
		return 0;
	memcpy(&head, buffer, sizeof(head));
	if (head.opcode != FUSE_FORGET) {
		last_read = requests_find((pid_t)head.pid);
		assert_int_equal(last_read->id, head.unique);
	}
	return head.unique;
}

/* The next reply with EIO; 0: there is none. */
static uint64_t next_failure(void)
{
	struct fuse_out_header head;

	while (recv(kernel, &head, sizeof(head), MSG_DONTWAIT) > 0)
		if (head.error == -EIO)
			return head.unique;
	return 0;
}

/* The reply goes nowhere. */
static void end_request(uint64_t id)
{
	struct fuse_out_header head = {.unique = id};

	(void)requests_reply(-1, &(struct iovec){&head, sizeof(head)}, 1);
}

static void open_by_next_request(void)
{
	(void)read_request();
	(void)opens_add(&(struct mountstate_open){.ino = INO,
						  .opened_by = last_read->id});
}

static void answer_only_the_first(void)
{

	open_by_next_request();
	end_request(2);
	open_by_next_request();
	for (int i = 0; i < 4; i++)
		(void)read_request();
}

static void without_the_session_no_change_is_repeated(void **state)
{
	struct mountstate_open *open;

	(void)state;
	send_request(2, FUSE_OPEN, O_RDWR);
	send_request(4, FUSE_OPEN, O_RDWR);
	send_request(6, FUSE_OPEN, O_RDWR | O_TRUNC);
	send_request(8, FUSE_MKDIR, 0);
	send_request(10, FUSE_FORGET, 0);
	send_request(12, FUSE_SETLKW, 0);
	crash_in(answer_only_the_first, 0);
	const struct requests_resumed resumed =
		requests_resume(device, true, NULL);

	assert_int_equal(resumed.repeated, 2);
	assert_int_equal(next_failure(), 6);
	assert_int_equal(next_failure(), 8);
	assert_int_equal(next_failure(), 0);
	assert_int_equal(read_request(), 4);
	assert_int_equal(read_request(), 12);

	/* The kernel has only the handle of the first open. */
	opens_resume();
	open = mountstate_next(MOUNTSTATE_OPEN, NULL);
	assert_int_equal(open->opened_by, 2);
	assert_null(mountstate_next(MOUNTSTATE_OPEN, open));

	requests_pause(INT64_MAX);
	assert_false(requests_are_quiet());
	end_request(4);
	assert_true(requests_are_quiet());
	end_request(12);
	requests_pause(clock_raw_ns());
	assert_false(requests_seal());
}

static void a_body_is_mapped_before_a_request_is_read(void **state)
{
	const size_t page_bytes = (size_t)getpagesize();
	uint8_t *last = mountstate->bodies[0] + MOUNTSTATE_BODY_BYTES - 1;
	unsigned char is_resident = 0;

	(void)state;
	send_request(2, FUSE_OPEN, O_RDWR);
	assert_int_equal(read_request(), 2);
	end_request(2);
	assert_int_equal(mincore(last - (uintptr_t)last % page_bytes,
				 page_bytes, &is_resident),
			 0);
	assert_true(is_resident & 1);
}

static void a_handle_is_not_used_twice(void **state)
{
	const struct mountstate_open open = {.ino = INO};
	const uint64_t first = opens_add(&open);

	(void)state;
	opens_remove(first);
	assert_non_null(opens_find(opens_add(&open)));
	assert_null(opens_find(first));
}

/* --- inodes and data --- */

static struct inodes inodes;
static struct files files;

static struct raftfs *open_fake(struct fake_server *fake, struct tree *tree)
{
	struct raftfs *fs = NULL;

	tree_init(tree);
	fake_start(fake, tree_answer, tree);
	assert_int_equal(raftfs_open(fake->path, &fs), RFS_ERR_OK);
	return fs;
}

/* The file is dirty, and has no copy of its data. */
static void write_one_of_two_files(void)
{
	struct handle *handle = NULL;

	inodes_init(&inodes);
	files_init(&files, &inodes);
	for (uint64_t ino = INO; ino < INO + 2; ino++) {
		(void)!inodes_count(&inodes, ino, false, RAFTFS_ROOT_INO);
		(void)!inodes_count(&inodes, ino, false, RAFTFS_ROOT_INO);
		handle = files_open(&files, NULL, ino, 0);
	}
	inodes_forget(&inodes, INO, 1);
	handle->file->cache.saved->is_dirty = true;
}

static void a_file_reports_the_data_that_a_crash_has_lost(void **state)
{
	struct handle *handles[2];

	(void)state;
	crash_in(write_one_of_two_files, 0);
	inodes_init(&inodes);
	files_init(&files, &inodes);
	assert_true(inodes_resume(&inodes));
	assert_int_equal(files_resume(&files, NULL), 1);
	for (size_t i = 0; i < 2; i++)
		handles[i] = files_open(&files, NULL, INO + i, 0);
	files_end_resume(&files);
	assert_false(stops_has_loss(&files.stops, INO));
	assert_true(stops_has_loss(&files.stops, INO + 1));
	for (size_t i = 0; i < 2; i++) {
		files_close(&files, NULL, handles[i]);
		inodes_forget(&inodes, INO + i, 1);
	}
	assert_false(inodes_has(&inodes, INO));
	assert_true(inodes_has(&inodes, INO + 1));
	(void)files_drain_all(&files, NULL);
	files_fini(&files);
	inodes_fini(&inodes);
}

static void attach(struct losses *losses)
{
	*losses = (struct losses){.count = 0};
	losses_attach(losses, &mountstate->losses, &mountstate->loss_writers);
}

static void lose_two_files_and_report_one(void)
{
	const int32_t writer = 77;
	struct losses losses;

	attach(&losses);
	for (uint64_t ino = 1; ino <= 2; ino++)
		losses_add(&losses,
			   &(struct loss){ino, &writer, 1, RFS_ERR_IO});
	(void)losses_check(&losses, &(struct loss_cursor){.ino = 2}, LOSS_SYNC,
			   writer);
}

static void an_unreported_loss_outlasts_crashes(void **state)
{
	struct losses losses;

	(void)state;
	crash_in(lose_two_files_and_report_one, 0);
	for (int round = 0; round < 2; round++) {
		attach(&losses);
		for (uint64_t ino = 1; ino <= 3; ino++) {
			const struct loss_cursor cursor =
				losses_open(&losses, ino, 77);

			assert_int_equal(cursor.inherits, ino == 1);
			assert_int_equal(cursor.stop != RFS_ERR_OK,
					 cursor.inherits);
		}
		losses_fini(&losses);
	}
}

/* --- locks --- */

static const struct saved_owner *the_owner(void *ctx, const struct lock *lock)
{
	(void)lock;
	return ctx;
}

/* Each table has two locks of one owner. */
static void pass_locks_around(void)
{
	uint64_t handle = opens_add(&(struct mountstate_open){.ino = INO});
	struct lock locks[] = {{.first = 0, .last = 0},
			       {.first = 9, .last = 9}};
	const struct lockfile file = {.ino = INO, .table = {locks, 2}};
	struct saved_locks saved = {.file = NULL};

	for (;;) {
		locks[1].owner = ++locks[0].owner;
		saved_locks_write(&saved, &file, the_owner,
				  &(struct saved_owner){.handle = handle});
	}
}

static void a_crash_leaves_one_whole_table_of_locks(void **state)
{
	for (unsigned int round = 0, whole = 0; whole < 30; round++) {
		struct mountstate_lock *record;
		struct lock locks[4] = {0};
		size_t count = 0;

		crash_in(pass_locks_around, 1000 + 100 * round);
		struct saved_locks saved = {
			.file = mountstate_next(MOUNTSTATE_LOCKFILE, NULL)};

		if (saved.file != NULL && saved.file->generation != 0) {
			mountstate_for_each (MOUNTSTATE_LOCK, record)
				count += saved_locks_adopt(&saved, record,
							   &locks[count]);
			assert_int_equal(count, 2);
			assert_int_equal(locks[0].owner, locks[1].owner);
			whole++;
		}
		assert_int_equal(tear_down(state) + set_up(state), 0);
	}
}

/* --- the library --- */

static void learn_a_ticket(void)
{
	struct tickets tickets;

	tickets_init(&tickets);
	tickets_attach(&tickets, &mountstate->tickets);
	tickets_pin(&tickets, INO, 77);
}

static void tickets_outlive_the_process(void **state)
{
	struct tickets tickets;

	(void)state;
	crash_in(learn_a_ticket, 0);
	tickets_init(&tickets);
	tickets_attach(&tickets, &mountstate->tickets);
	assert_int_equal(tickets_get(&tickets, INO), 77);
	tickets_fini(&tickets);
}

/* --- a repeated change --- */

static void answer_nothing(void)
{
	struct checked_word count;

	checked_word_set(&count, 0);
	(void)read_request();
	(void)saved_changes_add(
		(struct saved_changes_list){INO, &count},
		&(struct saved_changes_new){.request = last_read->saved});
	saved_call_reset(last_read->saved); /* as if it had died earlier */
	(void)read_request();
}

static void a_change_is_repeated_with_its_data_and_progress(void **state)
{
	struct {
		struct fuse_in_header head;
		struct fuse_write_in write;
		char data[4000];
	} message = {.head = {.len = sizeof(message),
			      .opcode = FUSE_WRITE,
			      .unique = 22}};
	struct fake_server fake;
	struct tree tree;

	(void)state;
	memset(message.data, 'd', sizeof(message.data));
	send_request(20, FUSE_MKDIR, 0);
	assert_int_equal(write(kernel, &message, sizeof(message)),
			 sizeof(message));
	crash_in(answer_nothing, 0);
	struct raftfs *fs = open_fake(&fake, &tree);

	assert_int_equal(requests_resume(device, true, fs).repeated, 2);
	saved_changes_resume(true);
	assert_int_equal(saved_changes_end_resume(), 0);
	assert_int_equal(read_request(), 20);
	assert_int_equal(saved_call_state(last_read->saved), SAVED_CALL_DONE);
	assert_int_equal(read_request(), 22);
	assert_int_equal(saved_call_state(last_read->saved), SAVED_CALL_UNDONE);
	assert_memory_equal(last_read->long_data, message.data,
			    sizeof(message.data));
	end_request(20);
	end_request(22);
	raftfs_close(fs);
	fake_stop(&fake);
	tree_fini(&tree);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_state_of_a_later_version_is_refused),
		TEST(a_full_array_makes_the_state_incomplete),
		TEST(a_directory_keeps_its_parent_and_name),
		TEST(a_note_without_room_leaves_the_state_complete),
		TEST(a_body_is_mapped_before_a_request_is_read),
		TEST(without_the_session_no_change_is_repeated),
		TEST(a_handle_is_not_used_twice),
		TEST(an_unreported_loss_outlasts_crashes),
		TEST(a_crash_leaves_one_whole_table_of_locks),
		TEST(tickets_outlive_the_process),
		TEST(a_file_reports_the_data_that_a_crash_has_lost),
		TEST(a_change_is_repeated_with_its_data_and_progress),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
