/* Sums requests by thread and inode first, so that a name or a path is looked
 * up once for many of them. */
#include "client/mount/file/load_reports.h"

#include <linux/fuse.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/session.h"
#include "client/mount/base/caller.h"
#include "client/mount/base/opens.h"
#include "client/mount/base/requests.h"
#include "client/mount/base/subdir.h"
#include "client/mount/base/worker_thread.h"
#include "common/os/clock.h"
#include "common/os/procinfo.h"
#include "common/units.h"
#include "proto/load_table.h"

#define PERIOD_NS  (50 * NS_PER_MS)
#define REQUEST_NS (2 * NS_PER_SEC)
#define CALLERS	   251u
#define TALLIES	   61u
#define COMM_BYTES 16u

struct event {
	pid_t thread;
	uint32_t uid;
	uint64_t ino;
	uint64_t bytes;
};

struct known_caller {
	pid_t thread;
	bool is_mount;
	uint64_t period;    /* in which `program` was read */
	uint64_t counts[2]; /* of its requests without data, and with */
	char program[COMM_BYTES];
};

struct tally {
	uint64_t ino; /* 0: it is empty */
	DistributedFs__LoadRow row;
	char program[COMM_BYTES];
	char path[LOAD_PATH_BYTES];
	bool has_path; /* else that of an ancestor */
};

static struct {
	struct raftfs *fs;
	struct inodes *inodes;
	struct worker_thread thread;
	_Atomic bool is_awake; /* the thread will end a period */
	bool is_in_period;     /* the thread's own */

	pthread_mutex_t lock; /* the rest; before the inode table's */
	uint64_t period;
	struct known_caller callers[CALLERS];
	struct tally tallies[TALLIES];
	struct load_table table;
} reports;

/* --- requests --- */

/* The kernel writes mapped pages back in nobody's name. */
static void blame_opener(const void *arguments, struct event *event)
{
	struct fuse_write_in write;

	memcpy(&write, arguments, sizeof(write));
	if (!(write.write_flags & FUSE_WRITE_CACHE))
		return;
	const struct mountstate_open *open = opens_find(write.fh);

	event->thread = open != NULL ? open->opener : 0;
	event->uid = caller_user(event->thread);
}

/* False: it is no work of a program. */
static bool describe(const void *request, const struct iovec *reply, int count,
		     struct event *event)
{
	const char *arguments =
		(const char *)request + sizeof(struct fuse_in_header);
	struct fuse_in_header head;

	memcpy(&head, request, sizeof(head));
	*event = (struct event){
		.thread = (pid_t)head.pid, .uid = head.uid, .ino = head.nodeid};
	switch (head.opcode) {
	case FUSE_FLUSH:
	case FUSE_RELEASE:
	case FUSE_RELEASEDIR:
		return false;
	case FUSE_READ:
		for (int i = 1; i < count; i++)
			event->bytes += reply[i].iov_len;
		break;
	case FUSE_WRITE:
		blame_opener(arguments, event);
		if (count > 1)
			event->bytes =
				((struct fuse_write_out *)reply[1].iov_base)
					->size;
		break;
	case FUSE_COPY_FILE_RANGE:
		memcpy(&event->ino,
		       arguments + offsetof(struct fuse_copy_file_range_in,
					    nodeid_out),
		       sizeof(event->ino));
		break;
	default:
		break;
	}
	if (event->ino == FUSE_ROOT_ID)
		event->ino = subdir_root();
	return event->ino != 0;
}

/* The thread still waits for its reply, so even a short process has a name. A
 * shell opens a file and then becomes the program that uses it. So the name is
 * read again at the first data, after 4, 16, 64 ... requests, and in each
 * period. */
static const struct known_caller *find_caller(const struct event *event)
{
	struct known_caller *caller =
		&reports.callers[(uint32_t)event->thread % CALLERS];
	char program[COMM_BYTES] = "";

	if (caller->thread != event->thread)
		*caller = (struct known_caller){.thread = event->thread};
	const uint64_t count = ++caller->counts[event->bytes > 0];
	const bool is_power_of_4 =
		(count & (count - 1)) == 0 && __builtin_ctzll(count) % 2 == 0;

	if (!is_power_of_4 && caller->period == reports.period)
		return caller;
	const pid_t process = caller_process(event->thread);

	caller->period = reports.period;
	caller->is_mount = process == getpid();
	procinfo_name(process, program, sizeof(program));
	/* A read-ahead can outlast its process. */
	if (program[0] != '\0')
		memcpy(caller->program, program, sizeof(program));
	return caller;
}

static void empty_tally(struct tally *tally)
{
	if (tally->ino != 0)
		load_table_add(&reports.table, &tally->row);
	tally->ino = 0;
}

static struct tally *find_tally(const struct event *event, const char *program)
{
	struct tally *tally =
		&reports.tallies[(event->ino + 16 * (uint64_t)event->thread) %
				 TALLIES];

	if (tally->ino == event->ino && tally->row.uid == event->uid &&
	    strcmp(tally->program, program) == 0)
		return tally;
	empty_tally(tally);
	tally->ino = event->ino;
	distributed_fs__load_row__init(&tally->row);
	tally->row.uid = event->uid;
	tally->row.program = memcpy(tally->program, program, COMM_BYTES);
	tally->row.path = tally->path;
	tally->has_path = false;
	return tally;
}

static void count_event(const struct event *event, bool is_change)
{
	const struct known_caller *caller = find_caller(event);

	/* -o inotify repeats the changes of other hosts. */
	if (caller->is_mount)
		return;
	struct tally *tally = find_tally(event, caller->program);

	/* A lookup records its name only after its reply. */
	if (!tally->has_path)
		tally->has_path = inodes_path(reports.inodes, event->ino,
					      tally->path, sizeof(tally->path));
	load_row_count(&tally->row, is_change, event->bytes);
}

static void on_reply(const void *request, bool is_change,
		     const struct iovec *reply, int count)
{
	struct event event;

	if (reports.fs->shared->channel.load_until_raw_ns != 0 &&
	    describe(request, reply, count, &event)) {
		pthread_mutex_lock(&reports.lock);
		count_event(&event, is_change);
		pthread_mutex_unlock(&reports.lock);
	}
	if (!reports.is_awake && !atomic_exchange(&reports.is_awake, true))
		(void)worker_thread_wake(&reports.thread);
}

/* --- reports --- */

/* A report that fails is dropped: later it would distort a rate. */
static void send_report(const DistributedFs__Load *load)
{
	struct raftfs brief = session_within(reports.fs, REQUEST_NS);
	uint8_t *image = malloc(distributed_fs__load__get_packed_size(load));
	struct call call;

	if (image == NULL)
		return;
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_REPORT_LOAD);
	call.first = call.is_for_status = true;
	call.request.ino = subdir_root();
	call.request.data = (ProtobufCBinaryData){
		distributed_fs__load__pack(load, image), image};
	(void)!session_run(&brief, &call);
	call_fini(&call);
	free(image);
}

/* Moves the sums of this period to *table. */
static void end_period(struct load_table *table)
{
	pthread_mutex_lock(&reports.lock);
	for (uint32_t i = 0; i < TALLIES; i++)
		empty_tally(&reports.tallies[i]);
	*table = reports.table;
	reports.table.count = 0;
	reports.period++;
	pthread_mutex_unlock(&reports.lock);
}

/* A mount that answers from its caches would read the node's notice late. */
static void check_watchers(struct channel *channel)
{
	int64_t until_raw_ns = channel->load_until_raw_ns;

	if (until_raw_ns > clock_raw_ns())
		return;
	atomic_compare_exchange_strong(&channel->load_until_raw_ns,
				       &until_raw_ns, 0);
	channel_turn(channel, 0);
}

/* A request begins a period, so an idle mount does not wake. */
static int64_t turn(void *ctx)
{
	struct load_table table;

	(void)ctx;
	reports.is_in_period = !reports.is_in_period;
	if (reports.is_in_period) {
		check_watchers(&reports.fs->shared->channel);
		return PERIOD_NS;
	}
	reports.is_awake = false;
	end_period(&table);
	if (table.count > 0)
		send_report(load_table_message(&table));
	load_table_clear(&table);
	return -1;
}

void load_reports_start(struct raftfs *fs, struct inodes *inodes)
{
	reports.fs = fs;
	reports.inodes = inodes;
	pthread_mutex_init(&reports.lock, NULL);
	worker_thread_init(&reports.thread, turn, NULL);
	requests_observe(on_reply);
}

void load_reports_stop(void)
{
	requests_observe(NULL);
	worker_thread_stop(&reports.thread);
}
