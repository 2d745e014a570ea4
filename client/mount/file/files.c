/* The table of open inodes, and the write-back of their caches. */
#include "client/mount/file/files.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/lib/session.h"
#include "client/mount/base/caller.h"
#include "client/mount/base/opens.h"
#include "client/mount/base/requests.h"
#include "client/mount/core/resend.h"
#include "client/lib/failure_text.h"
#include "client/mount/lock/file_note.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"

#define LAST_TRY_NS    (10 * NS_PER_MS) /* when another file had no answer */
#define MEMORY_LOOK_US 1000u
#define SEARCH_MAX     256u /* files; with more, a lookup is cheaper */

static flush_run write_back;

void files_init(struct files *files, struct inodes *inodes)
{
	*files = (struct files){.inodes = inodes};
	pthread_mutex_init(&files->lock, NULL);
	stops_init(&files->stops);
	flush_queue_init(&files->flushes);
	flush_queue_serve(&files->flushes, FLUSH_DATA, write_back, files);
}

void files_fini(struct files *files)
{
	CHECK(files->count == 0);
	stops_fini(&files->stops);
	table_fini(&files->by_ino);
}

/* --- losses --- */

static void begin_write(struct file *file, pid_t process)
{
	struct file_writers *writers = &file->writers;
	unsigned int i = 0;

	pthread_mutex_lock(&writers->lock);
	if (writers->busy++ == 0 && write_cache_since(&file->cache) == 0)
		writers->count = 0;
	while (i < writers->count && writers->list[i] != process)
		i++;
	if (i == writers->count && i < FILES_WRITERS_MAX) {
		writers->list[i] =
			i + 1 < FILES_WRITERS_MAX ? process : LOSSES_ANYBODY;
		writers->count++;
	}
	pthread_mutex_unlock(&writers->lock);
}

/* A refusal stops only its file in both modes: close(2), rename(2) and link(2)
 * wait for this cache, so each of them gets the error. The same holds for any
 * loss in a file without a name, which no other client can see. */
static void on_lost(void *ctx, uint64_t ino, enum rfs_err err, bool is_refusal)
{
	struct file *file = ctx;
	struct stops *stops = &file->files->stops;
	const unsigned int count = file->writers.count;
	int32_t writers[FILES_WRITERS_MAX];
	const struct loss loss = {ino, writers, count > 0 ? count : 1, err};
	const char *text = failure_text(err, raftfs_reason());
	const bool says_more = failure_reason_adds(text, raftfs_reason());
	char reason[CALL_REASON_MAX];

	for (size_t i = 0; i < loss.writer_count; i++)
		writers[i] = file->writers.list[i];
	if (!stops_has_loss(stops, ino))
		log_warn("inode %llu: data could not be written back: %s%s%s",
			 (unsigned long long)ino, text, says_more ? ": " : "",
			 says_more ? raftfs_reason() : "");
	snprintf(reason, sizeof(reason), "written data is lost: %.130s",
		 raftfs_reason());
	if (file->files->stops_mount && !is_refusal &&
	    !file->cache.saved->is_nameless)
		owner_stop(&file->cache.fs->shared->owner, reason);
	stops_add(stops, &loss);
}

void files_lose_mapped(struct handle *handle, pid_t process, enum rfs_err err)
{
	struct file *file = handle->file;

	begin_write(file, process);
	if (raftfs_reason()[0] == '\0')
		session_set_reason("it was written through a mapping");
	on_lost(file, file->ino, err, true);
	file->writers.busy--;
}

void files_mark_loss(struct handle *handle, struct raftfs *fs)
{
	struct file *file = handle->file;
	const struct change_write mark = {.ino = file->ino, .marks_loss = true};
	const uint64_t loss_count = file->cache.loss_count;

	if (!file->cache.saved->is_index &&
	    file->marked_loss_count != loss_count &&
	    change_write_run(fs, &mark) == RFS_ERR_OK)
		file->marked_loss_count = loss_count;
}

/* --- the table --- */

static struct file *add(struct files *files, struct raftfs *fs, uint64_t ino,
			struct mountstate_file *saved)
{
	struct file *file = saved != NULL ? calloc(1, sizeof(*file)) : NULL;

	if (file == NULL)
		return NULL;
	file->ino = ino;
	if (!table_add(&files->by_ino, file, &file->in_table, &file->ino)) {
		free(file);
		return NULL;
	}
	file->flush.kind = FLUSH_DATA;
	file->flush.key = ino;
	pthread_mutex_init(&file->lock, NULL);
	write_cache_init(&file->cache, fs, ino, saved);
	file->cache.lost = on_lost;
	file->cache.lost_ctx = file;
	file->cache.queue.exclude = files->exclude;
	file->cache.queue.exclude_ctx = files->exclude_ctx;
	file->files = files;
	pthread_mutex_init(&file->writers.lock, NULL);
	file->writers.count = 1; /* LOSSES_ANYBODY, for data from a crash */
	files->count++;
	return file;
}

struct handle *files_open(struct files *files, struct raftfs *fs, uint64_t ino,
			  uint64_t seen_index)
{
	struct handle *handle = calloc(1, sizeof(*handle));

	if (handle == NULL)
		return NULL;
	pthread_mutex_lock(&files->lock);
	struct file *file = table_find(&files->by_ino, ino);

	if (file == NULL) {
		struct mountstate_file *saved =
			mountstate_take(MOUNTSTATE_FILE);

		file = add(files, fs, ino, saved);
		if (file == NULL)
			mountstate_give(MOUNTSTATE_FILE, saved);
	}
	if (file != NULL && file->opens++ == 0)
		file->cache.seen_index = seen_index;
	handle->number = ++files->handles_made;
	pthread_mutex_unlock(&files->lock);
	if (file == NULL) {
		free(handle);
		return NULL;
	}
	handle->file = file;
	return handle;
}

static void destroy(struct raftfs *fs, struct file *file)
{
	/* If this fails the end of the session frees it. */
	if (file->pinned)
		(void)!raftfs_unpin(fs, file->ino);
	write_cache_fini(&file->cache);
	pthread_mutex_destroy(&file->writers.lock);
	pthread_mutex_destroy(&file->lock);
	free(file);
}

/* Under files->lock: out of the table when nobody has it any more. */
static bool take_out_if_unused(struct files *files, struct file *file)
{
	if (file->opens > 0 || file->users > 0 ||
	    write_cache_since(&file->cache) != 0)
		return false;
	if (file->is_bypassed)
		files->bypassed_raw_ns[file->ino % FILES_BYPASS_SLOTS] =
			clock_raw_ns();
	table_remove(&files->by_ino, file);
	files->count--;
	flush_queue_remove(&files->flushes, &file->flush);
	mountstate_give(MOUNTSTATE_FILE, file->cache.saved);
	return true;
}

static enum rfs_err note_left(struct files *files, const struct raftfs *fs,
			      enum rfs_err err)
{
	files->left_count +=
		err == RFS_ERR_TIMEDOUT && !asker_will_repeat(&fs->asker);
	return err;
}

bool files_have_left_writes(const struct files *files)
{
	return files->left_committed < files->left_count;
}

/* The write of what waits comes before the file leaves the table: a look from
 * another thread must find it or its result. In an outage, it is left to the
 * write-back. */
void files_close(struct files *files, struct raftfs *fs, struct handle *handle)
{
	struct file *file = handle->file;

	if (write_cache_since(&file->cache) != 0)
		(void)note_left(files, fs,
				files_have_left_writes(files)
					? RFS_ERR_TIMEDOUT
					: write_cache_drain(&file->cache, fs));
	if (handle->readable && handle->writable)
		page_bases_close(&file->cache.bases);
	pthread_mutex_lock(&files->lock);
	CHECK(file->opens > 0);
	file->opens--;
	file->readers -= handle->readable;
	bool unused = take_out_if_unused(files, file);

	pthread_mutex_unlock(&files->lock);
	free(handle);
	if (unused)
		destroy(fs, file);
}

void files_close_handle(struct files *files, struct raftfs *fs, uint64_t number)
{
	struct handle *handle = opens_object(number);

	files_close(files, fs, handle);
	opens_remove(number);
}

bool files_is_open(struct files *files, uint64_t ino)
{
	pthread_mutex_lock(&files->lock);
	const bool found = table_find(&files->by_ino, ino) != NULL;

	pthread_mutex_unlock(&files->lock);
	return found;
}

void files_bypass(struct files *files, uint64_t ino)
{
	pthread_mutex_lock(&files->lock);
	struct file *file = table_find(&files->by_ino, ino);

	if (file != NULL)
		file->is_bypassed = true;
	pthread_mutex_unlock(&files->lock);
}

int64_t files_bypassed_raw_ns(struct files *files, uint64_t ino)
{
	pthread_mutex_lock(&files->lock);
	const struct file *file = table_find(&files->by_ino, ino);
	const int64_t raw_ns =
		file != NULL && file->is_bypassed
			? INT64_MAX
			: files->bypassed_raw_ns[ino % FILES_BYPASS_SLOTS];

	pthread_mutex_unlock(&files->lock);
	return raw_ns;
}

bool files_has_reader(struct files *files, uint64_t ino)
{
	pthread_mutex_lock(&files->lock);
	const struct file *file = table_find(&files->by_ino, ino);
	const bool found = file != NULL && file->readers > 0;

	pthread_mutex_unlock(&files->lock);
	return found;
}

void files_visit_bases(struct files *files, uint64_t ino,
		       void (*visit)(void *ctx, struct page_bases *bases),
		       void *ctx)
{
	if (files->count == 0)
		return;
	pthread_mutex_lock(&files->lock);
	struct file *file = table_find(&files->by_ino, ino);

	if (file != NULL)
		visit(ctx, &file->cache.bases);
	pthread_mutex_unlock(&files->lock);
}

static void find_cached(void *ctx, struct page_bases *bases)
{
	bool *has = ctx;

	*has = page_bases_cached(bases).end != 0;
}

bool files_may_fill_hole(struct files *files, uint64_t ino)
{
	bool may = false;

	files_visit_bases(files, ino, find_cached, &may);
	return may;
}

static struct file *use(struct files *files, uint64_t ino)
{
	if (files->count == 0)
		return NULL;
	pthread_mutex_lock(&files->lock);
	struct file *file = table_find(&files->by_ino, ino);

	if (file != NULL)
		file->users++;
	pthread_mutex_unlock(&files->lock);
	return file;
}

static void unuse(struct files *files, struct file *file)
{
	struct raftfs *fs = file->cache.fs;

	pthread_mutex_lock(&files->lock);
	file->users--;
	bool unused = take_out_if_unused(files, file);

	pthread_mutex_unlock(&files->lock);
	if (unused)
		destroy(fs, file);
}

/* --- writing back --- */

/* INT64_MAX: never. */
static int64_t due_raw_ns(struct file *file)
{
	const int64_t due_ns =
		write_cache_due_raw_ns(&file->cache, FILES_DELAY_NS);

	return due_ns != 0 ? due_ns : INT64_MAX;
}

static void queue_flush(struct files *files, struct file *file)
{
	flush_queue_add(&files->flushes, &file->flush, due_raw_ns(file));
}

/* NULL is allowed. */
static void put_back(struct files *files, struct file *file)
{
	if (file == NULL)
		return;
	queue_flush(files, file);
	unuse(files, file);
}

/* NULL: the file is closed, or a program has flushed it and written again. */
static struct file *use_if_due(struct files *files, uint64_t ino)
{
	struct file *file = use(files, ino);

	if (file == NULL || due_raw_ns(file) <= clock_raw_ns())
		return file;
	put_back(files, file);
	return NULL;
}

/* All are sent before the first answer is waited for. After one has had to
 * wait, the others get their turn first. */
static void write_back(void *ctx, const uint64_t *inos, size_t count)
{
	struct files *files = ctx;
	struct file *due[FLUSH_QUEUE_ROUND_MAX];
	struct file *slow = NULL;

	for (size_t i = 0; i < count; i++) {
		due[i] = use_if_due(files, inos[i]);
		if (due[i] != NULL && slow == NULL &&
		    !write_cache_push(&due[i]->cache, due[i]->cache.fs,
				      FILES_DELAY_NS))
			slow = due[i];
	}
	if (slow != NULL)
		(void)write_cache_settle(&slow->cache, slow->cache.fs,
					 WRITE_QUEUE_SETTLED, CHANNEL_ASK_NS);
	for (size_t i = 0; i < count; i++) {
		if (due[i] != NULL && slow == NULL &&
		    write_cache_settle(&due[i]->cache, due[i]->cache.fs,
				       WRITE_QUEUE_SETTLED,
				       CHANNEL_ASK_NS) != RFS_ERR_OK)
			slow = due[i];
		if (due[i] != slow)
			put_back(files, due[i]);
	}
	put_back(files, slow);
}

/* Commits the data of all files but open records, and ends none of those. */
static enum rfs_err commit_complete(struct files *files, struct raftfs *fs)
{
	enum rfs_err err = RFS_ERR_OK;
	uint64_t *inos;
	const size_t count = files_list(files, &inos);

	for (size_t i = 0; i < 2 * count && err == RFS_ERR_OK; i++) {
		struct file *file = use(files, inos[i < count ? i : i - count]);

		if (file == NULL)
			continue;
		if (i >= count || !write_cache_push(&file->cache, fs, 0))
			err = write_cache_settle(&file->cache, fs,
						 WRITE_QUEUE_ENDED,
						 session_limit_ns(fs));
		unuse(files, file);
	}
	free(inos);
	return note_left(files, fs, err);
}

enum rfs_err files_sync(struct files *files, struct raftfs *fs)
{
	return files_have_older(files, INT64_MAX) ? commit_complete(files, fs)
						  : RFS_ERR_OK;
}

/* The memory may be that of the outbox, or of records that end by their time.
 */
static enum rfs_err await_memory(struct files *files, struct raftfs *fs)
{
	while (!saved_changes_have_room()) {
		const enum rfs_err err = commit_complete(files, fs);

		if (err != RFS_ERR_OK)
			return err;
		usleep(MEMORY_LOOK_US);
	}
	return RFS_ERR_OK;
}

enum rfs_err files_make_room(struct files *files, struct raftfs *fs,
			     struct handle *handle, uint64_t bytes,
			     struct write_cache_write *write)
{
	struct headroom *headroom = &handle->file->headroom;
	const struct write_cache *cache = &handle->file->cache;
	enum headroom_verdict verdict =
		headroom_judge(headroom, fs, cache, bytes, &write->room_bytes);

	if (verdict == HEADROOM_COMMIT)
		verdict = commit_complete(files, fs) == RFS_ERR_OK
				  ? headroom_judge(headroom, fs, cache, bytes,
						   &write->room_bytes)
				  : HEADROOM_NO_ANSWER;
	if (verdict == HEADROOM_NO_ANSWER && !write->is_mapped)
		return RFS_ERR_TIMEDOUT;
	write->lacks_room = write->is_mapped && verdict != HEADROOM_CACHE;
	if (write->through)
		write->room_bytes = 0; /* no part of a durable write waits */
	write->through |=
		verdict == HEADROOM_THROUGH || verdict == HEADROOM_COMMIT;
	/* Open records may have that memory, so they must be able to end. */
	if (write->append && !saved_changes_have_room())
		write_cache_serve_append(&handle->file->cache, false);
	return await_memory(files, fs);
}

enum rfs_err files_write(struct files *files, struct raftfs *fs,
			 struct handle *handle, pid_t process,
			 const struct write_cache_write *write)
{
	struct file *file = handle->file;
	const uint64_t loss_count = file->cache.loss_count;

	begin_write(file, process);
	const enum rfs_err err = write_cache_write(&file->cache, fs, write);

	file->writers.busy--;
	if (write->session != 0)
		file->is_guarded = true;
	if (err == RFS_ERR_OK && write->through &&
	    write_cache_since(&file->cache) == 0)
		headroom_succeeded(&file->headroom, loss_count);
	if (!file->flush.is_queued)
		queue_flush(files, file);
	return note_left(files, fs, err);
}

enum rfs_err files_drain(struct files *files, struct raftfs *fs, uint64_t ino)
{
	struct file *file = use(files, ino);

	if (file == NULL)
		return RFS_ERR_OK;
	const enum rfs_err err = write_cache_since(&file->cache) != 0
					 ? write_cache_drain(&file->cache, fs)
					 : RFS_ERR_OK;

	unuse(files, file);
	return note_left(files, fs, err);
}

enum rfs_err files_show(struct files *files, struct raftfs *fs, uint64_t ino)
{
	return files_drain(files, fs, ino) == RFS_ERR_TIMEDOUT
		       ? RFS_ERR_TIMEDOUT
		       : RFS_ERR_OK;
}

void files_announce(struct files *files, uint64_t ino, pid_t thread)
{
	struct file *file = use(files, ino);

	if (file == NULL)
		return;
	write_cache_announce(&file->cache, thread);
	unuse(files, file);
}

bool files_has_dirty(struct files *files, uint64_t ino)
{
	struct file *file = use(files, ino);

	if (file == NULL)
		return false;
	bool waits = write_cache_since(&file->cache) != 0;

	unuse(files, file);
	return waits;
}

bool files_is_held_up(struct files *files, uint64_t ino)
{
	struct file *file = use(files, ino);

	if (file == NULL)
		return false;
	const bool is = write_queue_is_held_up(&file->cache.queue);

	unuse(files, file);
	return is;
}

bool files_is_writer(struct handle *handle, pid_t process)
{
	struct file_writers *writers = &handle->file->writers;
	bool is = false;

	pthread_mutex_lock(&writers->lock);
	for (unsigned int i = 0; i < writers->count; i++)
		is |= writers->list[i] == process ||
		      writers->list[i] == LOSSES_ANYBODY;
	pthread_mutex_unlock(&writers->lock);
	return is;
}

bool files_have_older(struct files *files, int64_t raw_ns)
{
	const struct write_cache_totals totals = write_cache_totals();
	struct file *file;
	bool found = false;

	if (totals.taken_bytes == totals.ended_bytes)
		return false;
	pthread_mutex_lock(&files->lock);
	table_for_each (&files->by_ino, file) {
		const int64_t since_ns =
			found ? 0 : write_cache_since(&file->cache);

		found |= since_ns != 0 && since_ns < raw_ns;
	}
	pthread_mutex_unlock(&files->lock);
	return found;
}

bool files_may_have_dirty(struct files *files)
{
	return files->count > SEARCH_MAX || files_have_older(files, INT64_MAX);
}

bool files_is_read_back(struct files *files, uint64_t ino)
{
	struct file *file = use(files, ino);

	if (file == NULL)
		return false;
	const bool is_again =
		write_cache_since(&file->cache) != 0 && file->read_backs++ > 0;

	unuse(files, file);
	return is_again;
}

void files_send_stamps(struct files *files, struct raftfs *fs, uint64_t ino)
{
	struct file *file = use(files, ino);

	if (file == NULL)
		return;
	write_cache_send_stamps(&file->cache, fs);
	unuse(files, file);
}

bool files_view(struct files *files, struct raftfs *fs, uint64_t ino,
		struct write_cache_view *view)
{
	struct file *file = use(files, ino);

	if (file == NULL)
		return false;
	if (!file->cache.queue
		     .sends_stamps) /* opened again under the delegation */
		write_cache_send_stamps(&file->cache, fs);
	const bool shows = write_cache_view(&file->cache, fs, view);

	unuse(files, file);
	return shows;
}

uint64_t files_progress(struct files *files, uint64_t ino)
{
	struct file *file = use(files, ino);

	if (file == NULL)
		return UINT64_MAX;
	const uint64_t progress = write_cache_progress(&file->cache);

	unuse(files, file);
	return progress;
}

enum rfs_err files_set(struct files *files, struct raftfs *fs, uint64_t ino,
		       const struct change_set *set, struct raftfs_attr *attr,
		       bool *done)
{
	struct file *file = use(files, ino);
	enum rfs_err err = RFS_ERR_OK;

	*done = false;
	if (file == NULL)
		return RFS_ERR_OK;
	if (write_cache_since(&file->cache) != 0)
		err = write_cache_set(&file->cache, fs, set, attr, done);
	unuse(files, file);
	return err;
}

/* ending: after one file had no answer, the data of all is given up. */
static bool drain_each(struct files *files, struct raftfs *fs, bool ending,
		       unsigned int *lost)
{
	uint64_t *inos;
	const size_t count = files_list(files, &inos);
	bool answered = true;

	if (inos == NULL) {
		if (lost != NULL)
			*lost = files->count;
		return false;
	}
	for (size_t i = 0; i < count && (answered || ending); i++) {
		struct file *file = use(files, inos[i]);

		if (file == NULL)
			continue;
		if (answered && write_cache_since(&file->cache) != 0 &&
		    write_cache_drain(&file->cache, fs) == RFS_ERR_TIMEDOUT)
			answered = false;
		if (!answered && ending) {
			raftfs_set_timeout(file->cache.fs, LAST_TRY_NS);
			write_cache_abandon(&file->cache);
		}
		unuse(files, file);
	}
	free(inos);
	if (lost != NULL)
		*lost = stops_take_files(&files->stops);
	return answered;
}

bool files_commit(struct files *files, struct raftfs *fs, unsigned int *lost)
{
	return drain_each(files, fs, false, lost);
}

/* The mark stays until the file has no cached data, because another thread may
 * release another lock meanwhile. */
static bool commit_if_guarded(struct file *file, struct raftfs *fs)
{
	if (!file->is_guarded)
		return true;
	if (write_cache_since(&file->cache) != 0 &&
	    write_cache_drain(&file->cache, fs) == RFS_ERR_TIMEDOUT)
		return false;
	file->is_guarded = false;
	if (write_cache_since(&file->cache) != 0)
		file->is_guarded = true;
	return true;
}

bool files_commit_guarded(struct files *files, struct raftfs *fs)
{
	uint64_t *inos;
	const size_t count = files_list(files, &inos);
	bool is_done = inos != NULL;

	for (size_t i = 0; i < count && is_done; i++) {
		struct file *file = use(files, inos[i]);

		if (file == NULL)
			continue;
		is_done = commit_if_guarded(file, fs);
		unuse(files, file);
	}
	free(inos);
	return is_done;
}

bool files_commit_left(struct files *files, struct raftfs *fs)
{
	const uint64_t left_count = files->left_count;

	if (!files_have_left_writes(files))
		return true;
	if (!files_commit(files, fs, NULL))
		return false;
	files->left_committed = left_count;
	return true;
}

unsigned int files_drain_all(struct files *files, struct raftfs *fs)
{
	unsigned int lost;

	flush_queue_stop(&files->flushes, FLUSH_DATA);
	(void)drain_each(files, fs, true, &lost);
	if (lost > 0)
		log_warn("the mount ends; in %u open files the latest writes "
			 "may be lost, and no program was told",
			 lost);
	return lost;
}

/* --- a new session. These use no file, because its end may need a session. ---
 */

static bool is_dirty(struct files *files, uint64_t ino)
{
	pthread_mutex_lock(&files->lock);
	struct file *file = table_find(&files->by_ino, ino);
	const bool has_data =
		file != NULL && write_cache_since(&file->cache) != 0;

	pthread_mutex_unlock(&files->lock);
	return has_data;
}

/* A file that the cluster lacks is still in the outbox, or refuses its data.
 * One whose version is refused counts as changed, and must not keep the session
 * from the others. */
static enum rfs_err fence_if_overtaken(struct files *files, struct raftfs *fs,
				       uint64_t ino, uint64_t last_index)
{
	uint64_t version = UINT64_MAX;
	const enum rfs_err err = session_version(fs, ino, &version);

	if (err == RFS_ERR_NOENT || err == RFS_ERR_STALE)
		return RFS_ERR_OK;
	if (resend_judge((struct resend_attempt){.err = err}) == RESEND_AGAIN)
		return err;
	pthread_mutex_lock(&files->lock);
	struct file *file = table_find(&files->by_ino, ino);

	if (file != NULL)
		write_cache_fence_overtaken(&file->cache, version, last_index);
	pthread_mutex_unlock(&files->lock);
	return RFS_ERR_OK;
}

enum rfs_err files_fence_overtaken(struct files *files, struct raftfs *fs)
{
	uint64_t last_index = 0;
	uint64_t *inos;
	const size_t count = files_list(files, &inos);
	enum rfs_err err = inos != NULL ? RFS_ERR_OK : RFS_ERR_NOMEM;

	for (size_t i = 0; i < count && err == RFS_ERR_OK; i++) {
		if (!is_dirty(files, inos[i]))
			continue;
		if (last_index == 0)
			err = session_last_index(fs, &last_index);
		if (err == RFS_ERR_OK)
			err = fence_if_overtaken(files, fs, inos[i],
						 last_index);
	}
	free(inos);
	return err;
}

/* A writer that has ended may have worked for a lost holder. Then only the
 * file's own lock shows that its data is safe. */
static bool is_spared(struct files *files, const struct file *file,
		      bool is_locked)
{
	bool are_alive = true;

	if (!stops_is_lost_holder(&files->stops, LOSSES_ANYBODY))
		return true;
	for (unsigned int i = 0; i < file->writers.count; i++) {
		const pid_t writer = file->writers.list[i];

		if (stops_is_lost_holder(&files->stops, writer))
			return false;
		are_alive &= caller_is_alive(writer);
	}
	return are_alive || is_locked;
}

void files_move_fence(struct files *files, const struct session_change *change,
		      uint64_t ino, bool is_locked)
{
	pthread_mutex_lock(&files->lock);
	struct file *file = table_find(&files->by_ino, ino);

	if (file != NULL &&
	    (change->keeps_all || is_spared(files, file, is_locked)))
		write_cache_move_fence(&file->cache, change->session);
	pthread_mutex_unlock(&files->lock);
}

/* --- keeping what has no name any more --- */

static void note_pinned(struct file *file, bool pinned)
{
	file->pinned = pinned;
	file->pinned_sec = pinned ? caller_now_sec() : 0;
	file->cache.saved->is_pinned = pinned;
	if (pinned)
		file->cache.saved->is_nameless = true;
}

void files_set_nameless(struct files *files, uint64_t ino, bool is_nameless)
{
	pthread_mutex_lock(&files->lock);
	const struct file *file = table_find(&files->by_ino, ino);

	if (file != NULL)
		file->cache.saved->is_nameless = is_nameless;
	pthread_mutex_unlock(&files->lock);
}

bool files_is_nameless(struct files *files, uint64_t ino)
{
	pthread_mutex_lock(&files->lock);
	const struct file *file = table_find(&files->by_ino, ino);
	const bool is = file != NULL && file->cache.saved->is_nameless;

	pthread_mutex_unlock(&files->lock);
	return is;
}

/* The note names the first few openers. A roll call finds all of them. */
static enum rfs_err pin_noted(struct files *files, const struct raftfs *fs,
			      const struct file *file, bool is_shared)
{
	const uint64_t opener = file->opener;
	struct file_claim claims[FILE_NOTE_BRIEF_CLAIMS] = {
		{.claim = {.lock.pid = (uint32_t)opener,
			   .uid = (uint32_t)(opener >> 32),
			   .since_sec = caller_now_sec()}}};
	struct file_note note = {.ino = file->ino,
				 .is_of_pin = true,
				 .claims = claims,
				 .count = 1,
				 .count_max = FILE_NOTE_BRIEF_CLAIMS};
	uint8_t image[CLAIMS_BRIEF_BYTES];
	struct raftfs noting = *fs;

	if (is_shared)
		file_note_find_openers(&note);
	if (opener != 0)
		noting.note = file_note_write(&note, files->inodes, image,
					      sizeof(image));
	return raftfs_pin(&noting, file->ino);
}

uint32_t files_pinned_sec(struct files *files, uint64_t ino)
{
	pthread_mutex_lock(&files->lock);
	const struct file *file = table_find(&files->by_ino, ino);
	const uint32_t pinned_sec = file != NULL ? file->pinned_sec : 0;

	pthread_mutex_unlock(&files->lock);
	return pinned_sec;
}

enum rfs_err files_pin(struct files *files, struct raftfs *fs, uint64_t ino)
{
	struct file *file = use(files, ino);
	enum rfs_err err = RFS_ERR_OK;

	if (file == NULL)
		return RFS_ERR_OK;
	pthread_mutex_lock(&files->lock);
	const bool is_shared = file->opens > 1;

	pthread_mutex_unlock(&files->lock);
	pthread_mutex_lock(&file->lock);
	if (!file->pinned) {
		err = pin_noted(files, fs, file, is_shared);
		note_pinned(file, err == RFS_ERR_OK);
	}
	pthread_mutex_unlock(&file->lock);
	unuse(files, file);
	return err;
}

static void set_pinned(struct files *files, uint64_t ino, bool pinned)
{
	struct file *file = use(files, ino);

	if (file == NULL)
		return;
	pthread_mutex_lock(&file->lock);
	note_pinned(file, pinned);
	pthread_mutex_unlock(&file->lock);
	unuse(files, file);
}

void files_are_pinned(struct files *files, uint64_t ino)
{
	set_pinned(files, ino, true);
}

void files_forget_pin(struct files *files, uint64_t ino)
{
	set_pinned(files, ino, false);
}

size_t files_list(struct files *files, uint64_t **inos)
{
	const struct file *file;
	size_t count = 0;

	pthread_mutex_lock(&files->lock);
	*inos = calloc(files->count + 1, sizeof(**inos));
	if (*inos != NULL)
		table_for_each (&files->by_ino, file)
			(*inos)[count++] = file->ino;
	pthread_mutex_unlock(&files->lock);
	return count;
}

size_t files_seen(struct files *files, struct files_seen **seen)
{
	const struct file *file;
	size_t count = 0;

	pthread_mutex_lock(&files->lock);
	*seen = calloc(files->count + 1, sizeof(**seen));
	if (*seen != NULL)
		table_for_each (&files->by_ino, file)
			(*seen)[count++] = (struct files_seen){
				.ino = file->ino,
				.index = file->cache.seen_index};
	pthread_mutex_unlock(&files->lock);
	return count;
}

bool files_has_seen(struct files *files, uint64_t ino, uint64_t index)
{
	pthread_mutex_lock(&files->lock);
	const struct file *file = table_find(&files->by_ino, ino);
	const bool seen = file != NULL && index <= file->cache.seen_index;

	pthread_mutex_unlock(&files->lock);
	return seen;
}

bool files_saw(struct files *files, uint64_t ino, uint64_t index)
{
	struct file *file = use(files, ino);

	if (file == NULL)
		return false;
	bool news = index > file->cache.seen_index;

	if (news)
		file->cache.seen_index = index;
	unuse(files, file);
	return news;
}

/* --- the next process --- */

bool files_have_open_record(struct files *files)
{
	struct file *file;
	bool found = false;

	pthread_mutex_lock(&files->lock);
	table_for_each (&files->by_ino, file)
		found = found || write_cache_has_open_record(&file->cache);
	pthread_mutex_unlock(&files->lock);
	return found;
}

unsigned int files_resume(struct files *files, struct raftfs *fs)
{
	struct mountstate_file *record;
	unsigned int lost_count = 0;

	mountstate_for_each (MOUNTSTATE_FILE, record) {
		struct file *file = add(files, fs, record->ino, record);

		CHECK(file != NULL);
		file->users = 1;
		file->is_bypassed = true;
		/* Unfinished changes may have raised the file's version. */
		if (record->is_dirty || requests_have_left_change())
			record->known_version = 0;
		lost_count += !write_cache_resume(&file->cache);
		files->left_count += record->is_dirty;
		file->pinned = record->is_pinned;
	}
	return lost_count;
}

void files_end_resume(struct files *files)
{
	uint64_t *inos;
	const size_t count = files_list(files, &inos);

	CHECK(inos != NULL);
	for (size_t i = 0; i < count; i++) {
		pthread_mutex_lock(&files->lock);
		struct file *file = table_find(&files->by_ino, inos[i]);

		/* The end of a file may wait for the cluster. */
		flush_queue_add(&files->flushes, &file->flush, 0);
		file->users--;
		pthread_mutex_unlock(&files->lock);
	}
	free(inos);
}
