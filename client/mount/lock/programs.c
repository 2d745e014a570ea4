/* The table of executable files in use, their calls, and the thread that takes,
 * confirms and releases their locks in the background. */
#include "client/mount/lock/programs.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/mount/base/condwait.h"
#include "client/mount/base/opens.h"
#include "common/check.h"
#include "common/os/log.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

/* An open goes on without its lock if a call takes longer. */
#define CALL_NS (3 * NS_PER_SEC)
/* The thread looks so often whether the session has ended, and its locks. */
#define LOOK_NS (5 * NS_PER_SEC)
/* The listener repeats a question after this time, if it has no answer yet. */
#define RECALL_NS NS_PER_SEC

struct program {
	struct table_link link;
	uint64_t ino;
	/* One thread at a time makes calls for a file, so that they stay in
	 * order. */
	bool is_busy;
	bool is_counted; /* in programs.held_count */
	struct program_lock lock;
};

/* --- files, under programs->lock --- */

static struct program *find_or_add(struct programs *programs, uint64_t ino)
{
	struct program *file = table_find(&programs->files, ino);

	if (file != NULL)
		return file;
	file = calloc(1, sizeof(*file));
	CHECK(file != NULL);
	file->ino = ino;
	CHECK(table_add(&programs->files, file, &file->link, &file->ino));
	return file;
}

/* Returns when the thread must next look at the file. */
static int64_t due_raw_ns(const struct program *file, uint64_t session,
			  int64_t now_ns)
{
	if (file->is_busy)
		return INT64_MAX;
	return MIN(MIN(program_lock_take_raw_ns(&file->lock, session),
		       program_lock_release_raw_ns(&file->lock, now_ns)),
		   now_ns + LOOK_NS);
}

/* Call after each change of the file. It may be freed. */
static void settle(struct programs *programs, struct program *file)
{
	const bool is_held = file->lock.may_be_held;

	if (file->is_busy)
		return;
	if (is_held && !file->is_counted && programs->held_count++ == 0)
		recall_listener_wake(programs->listener, RECALL_PROGRAMS);
	if (!is_held && file->is_counted)
		programs->held_count--;
	file->is_counted = is_held;
	if (program_lock_is_unused(&file->lock)) {
		table_remove(&programs->files, file);
		free(file);
		return;
	}
	const int64_t due_ns =
		due_raw_ns(file, session_in_use(programs->fs), clock_raw_ns());

	if (due_ns < programs->turn_raw_ns) {
		programs->turn_raw_ns = due_ns;
		(void)worker_thread_wake(&programs->thread);
	}
}

static void put_down(struct programs *programs, struct program *file)
{
	file->is_busy = false;
	pthread_cond_broadcast(&programs->put_down);
	settle(programs, file);
}

/* --- calls, under programs->lock, which is given up meanwhile --- */

/* Sets *value to that of the reply, and frees the call. */
static enum rfs_err run(struct programs *programs, const struct raftfs *fs,
			struct call *call, uint64_t *value)
{
	struct raftfs brief = session_within(fs, CALL_NS);

	brief.asker.wait = NULL;
	pthread_mutex_unlock(&programs->lock);
	const enum rfs_err err = session_run(&brief, call);

	*value = err == RFS_ERR_OK && call->reply != NULL ? call->reply->value
							  : 0;
	call_fini(call);
	pthread_mutex_lock(&programs->lock);
	program_pace_note(&programs->pace, err, clock_raw_ns());
	return err;
}

static bool has_rival(struct programs *programs, const struct raftfs *fs,
		      uint64_t ino, enum program_use use)
{
	struct call call;
	uint64_t rival;

	call_init(&call, OP(LOCKS));
	call.first = true;
	call.request.ino = ino;
	call.request.flags = use;
	call.request.session = session_in_use(programs->fs);
	return run(programs, fs, &call, &rival) == RFS_ERR_OK && rival != 0;
}

/* Sends the attempt's next command. With is_first it does not wait for the
 * mount's unsent changes, which may include the file's creation. */
static enum program_verdict ask(struct programs *programs,
				const struct raftfs *fs, struct program *file,
				enum program_use use, bool is_first)
{
	const bool was_wanted = file->lock.is_wanted;
	struct call call;
	uint64_t value;

	call_init(&call, OP(LOCK_PROGRAM));
	call.mutation = true;
	call.first = is_first;
	call.request.ino = file->ino;
	program_lock_ask(&file->lock, use, clock_raw_ns(), &call.request);
	const enum rfs_err err = run(programs, fs, &call, &value);

	if (was_wanted)
		recall_listener_wake(programs->listener, RECALL_PROGRAMS);
	return program_lock_answered(&file->lock, err, value,
				     call.request.session, clock_raw_ns());
}

static enum program_verdict attempt(struct programs *programs,
				    const struct raftfs *fs,
				    struct program *file, enum program_use use)
{
	enum program_verdict verdict;

	while ((verdict = ask(programs, fs, file, use, true)) ==
	       PROGRAM_AGAIN) {
		const int64_t until_ns = file->lock.take_raw_ns;

		while (condwait_until(&programs->put_down, &programs->lock,
				      until_ns))
			continue;
	}
	/* The background tries again, after the mount's unsent changes. */
	if (verdict == PROGRAM_FAILED)
		file->lock.take_raw_ns = clock_raw_ns() + PROGRAM_DEFER_NS;
	return verdict;
}

/* --- uses --- */

bool programs_begin(struct programs *programs, const struct raftfs *fs,
		    uint64_t ino, enum program_use use, bool is_unsent)
{
	if (use == PROGRAM_UNUSED)
		return true;
	struct program *file;

	pthread_mutex_lock(&programs->lock);
	while ((file = find_or_add(programs, ino))->is_busy)
		pthread_cond_wait(&programs->put_down, &programs->lock);
	file->is_busy = true;
	program_lock_begin(&file->lock, use, clock_raw_ns());
	const enum program_plan plan = program_lock_plan(
		&file->lock, &programs->pace, use, session_valid(programs->fs),
		is_unsent, clock_raw_ns());
	const bool takes =
		plan == PROGRAM_TAKE ||
		(plan == PROGRAM_TEST && has_rival(programs, fs, ino, use));
	const bool is_refused =
		takes && attempt(programs, fs, file, use) == PROGRAM_REFUSED;

	if (is_refused)
		program_lock_end(&file->lock, use, clock_raw_ns());
	put_down(programs, file);
	pthread_mutex_unlock(&programs->lock);
	if (is_refused)
		log_info("inode %" PRIu64 ": %s", ino,
			 use == PROGRAM_RUNS
				 ? "start refused: another host has the "
				   "program open for writing"
				 : "write refused: the program runs on another "
				   "host; replace the file by a rename");
	return !is_refused;
}

void programs_add(struct programs *programs, uint64_t ino, enum program_use use)
{
	if (use == PROGRAM_UNUSED)
		return;
	pthread_mutex_lock(&programs->lock);
	struct program *file = find_or_add(programs, ino);

	program_lock_begin(&file->lock, use, clock_raw_ns());
	settle(programs, file);
	pthread_mutex_unlock(&programs->lock);
}

void programs_end(struct programs *programs, uint64_t ino, enum program_use use)
{
	if (use == PROGRAM_UNUSED)
		return;
	pthread_mutex_lock(&programs->lock);
	struct program *file = table_find(&programs->files, ino);

	CHECK(file != NULL);
	program_lock_end(&file->lock, use, clock_raw_ns());
	settle(programs, file);
	pthread_mutex_unlock(&programs->lock);
}

/* The previous release records no use, so its writers stay without a lock. */
static void resume_open(void *ctx, struct mountstate_open *open)
{
	if (open->is_dir)
		return;
	open->program_use = program_use_of(open->ino, (int)open->flags,
					   open->program_use == PROGRAM_WRITES);
	programs_add(ctx, open->ino, open->program_use);
}

void programs_resume(struct programs *programs)
{
	opens_visit(resume_open, programs);
}

/* --- the background, under programs->lock --- */

/* Once a lock is due, the same command releases all that are idle. Returns
 * false if none was due. */
static bool release_due(struct programs *programs)
{
	struct program *files[COMMAND_PROGRAMS_MAX], *file;
	uint8_t list[COMMAND_PROGRAMS_MAX * sizeof(uint64_t)];
	const int64_t now_ns = clock_raw_ns();
	bool is_due = false;
	size_t count = 0;
	struct writer w;
	struct call call;
	uint64_t value;

	table_for_each (&programs->files, file)
		is_due |= !file->is_busy &&
			  program_lock_release_raw_ns(&file->lock, now_ns) <=
				  now_ns;
	if (!is_due)
		return false;
	writer_init(&w, list, sizeof(list));
	table_for_each (&programs->files, file) {
		if (file->is_busy || count == COMMAND_PROGRAMS_MAX ||
		    program_lock_release_raw_ns(&file->lock, now_ns) >
			    now_ns + PROGRAM_KEEP_NS / 2)
			continue;
		file->is_busy = true;
		program_lock_release(&file->lock);
		writer_u64le(&w, file->ino);
		files[count++] = file;
	}
	call_init(&call, OP(UNLOCK_PROGRAMS));
	call.mutation = call.first = true;
	call.request.data = (ProtobufCBinaryData){writer_bytes(&w), list};
	const enum rfs_err err = run(programs, programs->fs, &call, &value);

	for (size_t i = 0; i < count; i++) {
		program_lock_released(&files[i]->lock, err, clock_raw_ns());
		put_down(programs, files[i]);
	}
	if (err == RFS_ERR_OK)
		recall_listener_wake(programs->listener, RECALL_PROGRAMS);
	return true;
}

/* Sends one command that is due, a confirmation first. Returns the time of the
 * next turn. */
static int64_t take_due(struct programs *programs)
{
	const uint64_t session = session_in_use(programs->fs);
	const int64_t now_ns = clock_raw_ns();
	struct program *file, *first = NULL;
	int64_t first_ns = INT64_MAX;

	table_for_each (&programs->files, file) {
		const int64_t due_ns = due_raw_ns(file, session, now_ns);

		if (due_ns < first_ns) {
			first_ns = due_ns;
			first = file;
		}
	}
	if (first == NULL ||
	    program_lock_take_raw_ns(&first->lock, session) > now_ns)
		return first_ns;
	first->is_busy = true;
	(void)ask(programs, programs->fs, first, program_lock_use(&first->lock),
		  first->lock.may_be_held);
	put_down(programs, first);
	return now_ns;
}

static int64_t turn(void *ctx)
{
	struct programs *programs = ctx;

	pthread_mutex_lock(&programs->lock);
	programs->turn_raw_ns = 0;
	const int64_t due_ns = release_due(programs) ? 0 : take_due(programs);

	programs->turn_raw_ns = due_ns;
	pthread_mutex_unlock(&programs->lock);
	return due_ns == INT64_MAX ? -1 : MAX(due_ns - clock_raw_ns(), 0);
}

static bool may_hold_any(void *ctx)
{
	const struct programs *programs = ctx;

	return programs->held_count > 0;
}

/* The lock may be one that the mount's previous process has left. */
static int64_t take_notice(void *ctx, const struct recall_notice *notice)
{
	struct programs *programs = ctx;

	pthread_mutex_lock(&programs->lock);
	struct program *file = find_or_add(programs, notice->object);

	file->lock.is_wanted = file->lock.may_be_held = true;
	settle(programs, file);
	pthread_mutex_unlock(&programs->lock);
	return RECALL_NS;
}

void programs_init(struct programs *programs, struct raftfs *fs,
		   struct recall_listener *listener)
{
	*programs = (struct programs){
		.fs = fs, .listener = listener, .turn_raw_ns = INT64_MAX};
	listener->holders[RECALL_PROGRAMS] =
		(struct recall_holder){may_hold_any, take_notice, programs};
	pthread_mutex_init(&programs->lock, NULL);
	pthread_cond_init(&programs->put_down, NULL);
	worker_thread_init(&programs->thread, turn, programs);
}

/* The end of the session takes the locks out of the cluster. */
void programs_stop(struct programs *programs)
{
	struct program *file;

	worker_thread_stop(&programs->thread);
	pthread_mutex_lock(&programs->lock);
	while ((file = table_shift(&programs->files)) != NULL)
		free(file);
	table_fini(&programs->files);
	programs->held_count = 0;
	pthread_mutex_unlock(&programs->lock);
}
