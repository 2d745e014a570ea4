/* Tracks the version and size of each file in the kernel's page cache, and
 * drops old pages on a thread of its own. */
#include "client/mount/cache/page_cache.h"

#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/mount/base/condwait.h"
#include "common/check.h"
#include "common/list.h"
#include "common/treehash.h"

#define POLL_US	  500u	/* between two checks of a waiting job */
#define QUIET_US  1000u /* without a READ: the readers under way are done */
#define ALL_PAGES ((struct page_cache_range){0, 0})

/* The steps of a job with a goal. It ends after the first if the size is right.
 *
 *	DROP ---> RAISE ---> SETTLE ---> DONE
 */
enum step {
	STEP_DROP,
	STEP_RAISE,  /* waits until no append is under way */
	STEP_SETTLE, /* waits for one that began just before; drops again */
	STEP_DONE,   /* a reader may still wait for an append */
};

/* Work for the dropper. */
struct page_cache_job {
	struct page_cache_job *prev, *next;
	struct page_cache_goal goal;
	struct page_cache_range range; /* of a drop without a goal */
	bool has_goal;
	uint64_t written_end; /* the kernel's size rises to it after the job */
	enum step step;
	int64_t step_raw_ns;   /* when the step began */
	uint32_t appends;      /* that had ended by then */
	page_cache_done *done; /* NULL: none */
	void *ctx;
	bool is_awaited; /* these two under lock; the waiter frees the job */
	bool is_done;
};

static void raise_version(struct inodes_pages *known, uint64_t version)
{
	if (version != PAGE_CACHE_VERSION_UNKNOWN && version > known->version)
		known->version = version;
}

static bool has_failed_write(const struct inodes_pages *known)
{
	return known->failed_writes != known->dropped_failed_writes;
}

/* --- readers and buffered appends take turns --- */

static bool is_same_thread(pid_t thread, pid_t other)
{
	return thread != 0 && thread == other;
}

static bool holds_readers(const struct inodes_pages *known)
{
	return known->turn_until_raw_ns != 0 &&
	       clock_raw_ns() < known->turn_until_raw_ns;
}

static bool has_other_reader(const struct inodes_pages *known, pid_t thread)
{
	return !is_same_thread(thread, known->reader) &&
	       clock_raw_ns() < known->read_until_raw_ns;
}

static void let_reader_pass(const struct page_cache *pages,
			    struct inodes_pages *known, pid_t thread)
{
	known->reader = has_other_reader(known, thread) ? 0 : thread;
	known->read_until_raw_ns = clock_raw_ns() + pages->run_ns;
}

static void end_append(struct inodes_pages *known)
{
	known->append_until_raw_ns = 0;
	known->turn_until_raw_ns = 0;
}

/* --- replies --- */

/* A reply that a later one has overtaken. The kernel takes a reply to SETATTR
 * even then. */
static bool is_overtaken(const struct inodes_pages *known,
			 const struct raftfs_attr *attr, bool compared)
{
	return compared && attr->version != 0 &&
	       attr->version < known->told_version;
}

static void note_size(struct inodes_pages *known, uint64_t size,
		      uint64_t version)
{
	if (size < known->size)
		known->cut_version = version;
	known->size = size;
}

static void note_reply(struct inodes_pages *known,
		       const struct raftfs_attr *attr, bool compared)
{
	if (!compared || known->was_ignored || known->is_inherited)
		known->unnoticed = true;
	else if (attr->mtime_ns != known->told_mtime_ns)
		known->unnoticed = false;
	else
		known->unnoticed |= attr->version != known->told_version;
	known->was_ignored = known->is_inherited = false;
	known->told_version = attr->version;
	known->told_size = attr->size;
	known->told_mtime_ns = attr->mtime_ns;
}

static void note_access(struct inodes_pages *known,
			const struct raftfs_attr *attr, bool compared)
{
	const uint64_t owner = (uint64_t)attr->uid << 32 | attr->gid;
	const uint32_t access =
		(uint32_t)treehash_inode(treehash_inode(owner) + attr->mode) |
		1;

	if (compared && known->told_access != 0 && access != known->told_access)
		known->has_new_access = true;
	else if (!compared || attr->size <= known->size)
		known->has_new_access = false;
	known->told_access = access;
	known->has_set_gid = attr->mode & S_ISGID;
	known->is_executable = attr->mode & (S_IXUSR | S_IXGRP | S_IXOTH);
}

/* The kernel checks permissions with the last reply that it has taken, and a
 * write removes the set-id bits of that reply. So from a change of them until
 * the file stops growing, such replies wait for no drop. Another drop may still
 * overtake them, so their size does not count as the kernel's. */
static bool must_be_taken(const struct inodes_pages *known,
			  const struct raftfs_attr *attr,
			  enum page_cache_request request)
{
	return known->has_new_access && (request == PAGE_CACHE_BY_NAME ||
					 (attr->mode & (S_ISUID | S_ISGID)));
}

static bool is_being_cut(const struct inodes_pages *known)
{
	return known->cut_until_raw_ns != 0 &&
	       clock_raw_ns() < known->cut_until_raw_ns;
}

static bool lowers_size(const struct inodes_pages *known, uint64_t size)
{
	return size < known->size ||
	       (known->is_inherited && size < known->earlier_size);
}

static enum page_cache_state tell_known(const struct page_cache *pages,
					struct inodes_pages *known,
					const struct raftfs_attr *attr,
					enum page_cache_request request)
{
	const bool compared = request != PAGE_CACHE_SETATTR;
	const bool resized = attr->size != known->told_size;
	const bool is_first = known->told_access == 0 && !known->is_inherited;

	if (!is_overtaken(known, attr, compared)) {
		const bool lowers = lowers_size(known, attr->size);

		if (lowers || attr->size < known->told_size)
			known->cut_version = attr->version;
		if (lowers && compared)
			known->cut_until_raw_ns =
				clock_raw_ns() + pages->run_ns;
		note_access(known, attr, compared);
		note_reply(known, attr, compared);
		if (!compared || attr->size <= known->size || is_first ||
		    lowers)
			note_size(known, attr->size, attr->version);
	}
	if (attr->size > known->size && !must_be_taken(known, attr, request)) {
		known->was_ignored = true;
		return PAGE_CACHE_GROWN;
	}
	if (request == PAGE_CACHE_BY_DESCRIPTOR && holds_readers(known))
		return PAGE_CACHE_OLD;
	if (!has_failed_write(known) &&
	    (!known->unnoticed || attr->version <= known->version))
		return PAGE_CACHE_RIGHT;
	if (attr->version == known->cut_version && is_being_cut(known))
		return PAGE_CACHE_RESIZED;
	return resized ? PAGE_CACHE_RESIZED : PAGE_CACHE_OLD;
}

void page_cache_expect_reply(struct page_cache *pages, uint64_t ino)
{
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, ino);

	if (entry == NULL)
		return;
	entry->pages.asked_until_raw_ns = clock_raw_ns() + pages->wait_ns;
	inodes_unlock(pages->inodes, entry);
}

enum page_cache_state page_cache_tell(struct page_cache *pages, pid_t thread,
				      const struct raftfs_attr *attr,
				      enum page_cache_request request)
{
	struct inodes_entry *entry =
		S_ISREG(attr->mode) ? inodes_lock_file(pages->inodes, attr->ino)
				    : NULL;

	if (entry == NULL)
		return PAGE_CACHE_RIGHT;
	/* A truncation or chown is announced too, and no WRITE follows. */
	if (is_same_thread(thread, entry->pages.appender))
		end_append(&entry->pages);
	const enum page_cache_state state =
		tell_known(pages, &entry->pages, attr, request);

	if (request == PAGE_CACHE_BY_DESCRIPTOR)
		entry->pages.asked_until_raw_ns = 0;
	if (request == PAGE_CACHE_BY_DESCRIPTOR && entry->pages.is_appended)
		let_reader_pass(pages, &entry->pages, thread);
	inodes_unlock(pages->inodes, entry);
	return state;
}

bool page_cache_keep(struct page_cache *pages, uint64_t version,
		     struct raftfs_attr *attr)
{
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, attr->ino);

	if (entry == NULL)
		return true;
	struct inodes_pages *known = &entry->pages;
	/* The kernel must take a smaller size, so no drop may overtake it. */
	const bool shrinks = lowers_size(known, attr->size);
	const bool keeps = !shrinks && known->version >= version;

	/* An append can leave a page at a wrong offset (M6). */
	if (keeps && !known->is_appended) {
		raise_version(known, attr->version);
		attr->mtime_ns = known->told_mtime_ns;
	}
	inodes_unlock(pages->inodes, entry);
	return keeps || shrinks;
}

void page_cache_resize(struct page_cache *pages, const struct raftfs_attr *attr)
{
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, attr->ino);

	if (entry == NULL)
		return;
	note_size(&entry->pages, attr->size, attr->version);
	entry->pages.was_ignored = false;
	inodes_unlock(pages->inodes, entry);
}

/* --- opening and reading --- */

bool page_cache_open(struct page_cache *pages, uint64_t ino, uint64_t version,
		     uint64_t description)
{
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, ino);

	if (entry == NULL)
		return false;
	const bool keeps = version <= entry->pages.version &&
			   !has_failed_write(&entry->pages);

	if (!keeps) {
		entry->pages.opener = description;
		entry->pages.opened_version = version;
	}
	inodes_unlock(pages->inodes, entry);
	return keeps;
}

void page_cache_read(struct page_cache *pages, uint64_t ino,
		     uint64_t description, uint64_t end)
{
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, ino);

	if (entry == NULL)
		return;
	if (entry->pages.opener == description)
		raise_version(&entry->pages, entry->pages.opened_version);
	/* The first part of an append has raised that size, but not the
	 * kernel's. */
	entry->pages.tail_reads += end > entry->pages.size ||
				   entry->pages.append_until_raw_ns != 0;
	if (entry->pages.refused_pages > 0 && is_being_cut(&entry->pages)) {
		entry->pages.refused_pages--;
		entry->pages.cut_until_raw_ns = clock_raw_ns() + pages->run_ns;
	}
	inodes_unlock(pages->inodes, entry);
}

/* The kernel asks for no page beyond its size. So a page without data proves
 * that its size is too large, whatever the replies have said. */
bool page_cache_may_end(struct page_cache *pages,
			const struct page_cache_short_read *read)
{
	const uint64_t page_bytes = (uint64_t)getpagesize();
	const uint64_t end = read->offset + read->bytes;
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, read->ino);

	if (entry == NULL)
		return true;
	struct inodes_pages *known = &entry->pages;
	const bool lowers = read->asked_bytes - read->bytes >= page_bytes ||
			    lowers_size(known, end);
	const bool refuses = lowers && read->asked_bytes > page_bytes;

	if (lowers)
		known->cut_until_raw_ns = clock_raw_ns() + pages->run_ns;
	if (refuses) {
		known->refused_pages =
			MAX(known->refused_pages,
			    (uint32_t)(read->bytes / page_bytes) + 1);
	} else if (end < known->size) {
		note_size(known, end, MAX(read->version, known->cut_version));
		known->tail_reads++;
	}
	inodes_unlock(pages->inodes, entry);
	return !refuses;
}

/* --- dropping --- */

bool page_cache_may_drop(struct page_cache *pages, uint64_t ino,
			 uint64_t version, uint64_t seen_index)
{
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, ino);

	if (entry == NULL)
		return true;
	struct inodes_pages *known = &entry->pages;
	const bool follows =
		!known->unnoticed && known->told_version >= known->due_version;
	const bool may = known->due_version > seen_index &&
			 (version == known->due_version || !follows);

	known->due_version = version;
	inodes_unlock(pages->inodes, entry);
	return may;
}

/* A copy; all zero if the kernel has forgotten the inode. */
static bool get_known(struct page_cache *pages, uint64_t ino,
		      struct inodes_pages *known)
{
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, ino);

	*known = (struct inodes_pages){.version = 0};
	if (entry == NULL)
		return false;
	*known = entry->pages;
	inodes_unlock(pages->inodes, entry);
	return true;
}

bool page_cache_is_shorter(struct page_cache *pages,
			   const struct raftfs_attr *attr)
{
	struct inodes_pages known;

	return get_known(pages, attr->ino, &known) &&
	       lowers_size(&known, attr->size);
}

bool page_cache_is_shrinking(struct page_cache *pages,
			     const struct raftfs_attr *attr)
{
	struct inodes_pages known;

	(void)get_known(pages, attr->ino, &known);
	return is_being_cut(&known) ||
	       (lowers_size(&known, attr->size) &&
		clock_raw_ns() < known.asked_until_raw_ns);
}

static bool lacks_size(const struct inodes_pages *known,
		       const struct page_cache_goal *goal)
{
	return goal->size > known->size && goal->version >= known->cut_version;
}

static bool is_reached(struct page_cache *pages,
		       const struct page_cache_goal *goal)
{
	struct inodes_pages known;

	return !get_known(pages, goal->ino, &known) ||
	       (known.version >= goal->version && !lacks_size(&known, goal) &&
		!has_failed_write(&known));
}

/* The file had the version before the drop began, so every page that the kernel
 * reads afterwards has it, or a later one. */
static void drop_all(struct page_cache *pages, uint64_t ino, uint64_t version)
{
	struct inodes_pages before;

	(void)get_known(pages, ino, &before);
	pages->kernel.drop(pages->kernel.ctx, ino, ALL_PAGES);
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, ino);

	if (entry == NULL)
		return;
	raise_version(&entry->pages, version);
	entry->pages.dropped_tail_reads = before.tail_reads;
	entry->pages.dropped_failed_writes = before.failed_writes;
	inodes_unlock(pages->inodes, entry);
}

static void begin_step(struct page_cache *pages, struct page_cache_job *job,
		       enum step step)
{
	struct inodes_pages known;

	CHECK(step == job->step + 1);
	(void)get_known(pages, job->goal.ino, &known);
	job->step = step;
	job->step_raw_ns = clock_raw_ns();
	job->appends = known.appends;
}

/* An append has taken the old size for its offset before its announcement. A
 * larger size would show readers its data at that offset. */
static bool waits_for_append(struct page_cache *pages,
			     const struct page_cache_job *job)
{
	const int64_t now_raw_ns = clock_raw_ns();
	const int64_t waited_ns = now_raw_ns - job->step_raw_ns;
	struct inodes_pages known;

	(void)get_known(pages, job->goal.ino, &known);
	if (!known.is_appended || waited_ns >= pages->wait_ns)
		return false;
	const bool is_announced = now_raw_ns < known.append_until_raw_ns;

	if (job->step == STEP_RAISE)
		return is_announced;
	return known.appends == job->appends &&
	       (is_announced || waited_ns < pages->announce_ns);
}

static void begin_growth(struct page_cache *pages,
			 const struct page_cache_goal *goal)
{
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, goal->ino);

	if (entry == NULL)
		return;
	entry->pages.raises++;
	inodes_unlock(pages->inodes, entry);
	pages->kernel.raise_size(pages->kernel.ctx, goal->ino, goal->size);
}

/* The drop also removes the empty page that the raise has left. */
static void end_growth(struct page_cache *pages,
		       const struct page_cache_goal *goal)
{
	drop_all(pages, goal->ino, goal->version);
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, goal->ino);

	if (entry == NULL)
		return;
	if (lacks_size(&entry->pages, goal))
		entry->pages.size = goal->size;
	if (entry->pages.raises > 0) /* 0: forgotten and looked up again */
		entry->pages.raises--;
	inodes_unlock(pages->inodes, entry);
}

/* False: call it again in a moment. */
static bool approach_goal(struct page_cache *pages, struct page_cache_job *job)
{
	const struct page_cache_goal *goal = &job->goal;
	struct inodes_pages known;

	if (job->step == STEP_DONE ||
	    (job->step != STEP_SETTLE && is_reached(pages, goal)))
		return true;
	if (job->step == STEP_DROP) {
		drop_all(pages, goal->ino, goal->version);
		begin_step(pages, job, STEP_RAISE);
	}
	if (job->step == STEP_RAISE) {
		if (!get_known(pages, goal->ino, &known) ||
		    !lacks_size(&known, goal))
			return true;
		if (waits_for_append(pages, job))
			return false;
		begin_growth(pages, goal);
		begin_step(pages, job, STEP_SETTLE);
	}
	if (waits_for_append(pages, job))
		return false;
	end_growth(pages, goal);
	begin_step(pages, job, STEP_DONE);
	return true;
}

/* Its caller may be a reader, which goes on now. False: an append is under way.
 */
static bool release_caller(struct page_cache *pages,
			   const struct page_cache_job *job)
{
	struct inodes_entry *entry =
		job->done != NULL
			? inodes_lock_file(pages->inodes, job->goal.ino)
			: NULL;

	if (entry == NULL)
		return true;
	const bool may_pass = !holds_readers(&entry->pages);

	if (may_pass)
		let_reader_pass(pages, &entry->pages, 0);
	inodes_unlock(pages->inodes, entry);
	return may_pass;
}

static void note_end(struct page_cache *pages, uint64_t ino, uint64_t end)
{
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, ino);

	if (entry == NULL)
		return;
	entry->pages.size = MAX(entry->pages.size, end);
	inodes_unlock(pages->inodes, entry);
}

static bool perform(struct page_cache *pages, struct page_cache_job *job)
{
	if (job->has_goal)
		return approach_goal(pages, job) && release_caller(pages, job);
	if (job->range.bytes == 0)
		drop_all(pages, job->goal.ino, 0);
	else
		pages->kernel.drop(pages->kernel.ctx, job->goal.ino,
				   job->range);
	note_end(pages, job->goal.ino, job->written_end);
	return true;
}

/* --- the dropper --- */

static void enqueue(struct page_cache *pages, struct page_cache_job *job)
{
	pthread_mutex_lock(&pages->lock);
	DL_APPEND(pages->waiting, job);
	pthread_mutex_unlock(&pages->lock);
}

static void end_job(struct page_cache *pages, struct page_cache_job *job)
{
	if (job->done != NULL)
		job->done(job->ctx);
	pthread_mutex_lock(&pages->lock);
	const bool is_awaited = job->is_awaited;

	job->is_done = true;
	pthread_cond_broadcast(&pages->job_ended);
	pthread_mutex_unlock(&pages->lock);
	if (!is_awaited)
		free(job);
}

static struct page_cache_job *take_waiting(struct page_cache *pages)
{
	pthread_mutex_lock(&pages->lock);
	struct page_cache_job *jobs = pages->waiting;

	pages->waiting = NULL;
	pthread_mutex_unlock(&pages->lock);
	return jobs;
}

static int64_t perform_all(void *ctx)
{
	struct page_cache *pages = ctx;
	struct page_cache_job *job, *jobs = take_waiting(pages);
	int64_t again_ns = -1;

	while ((job = DL_SHIFT(jobs)) != NULL) {
		if (perform(pages, job)) {
			end_job(pages, job);
			continue;
		}
		enqueue(pages, job);
		again_ns = POLL_US * NS_PER_US;
	}
	return again_ns;
}

static void abandon_all(struct page_cache *pages)
{
	struct page_cache_job *jobs = take_waiting(pages);

	while (jobs != NULL)
		end_job(pages, DL_SHIFT(jobs));
}

/* The caller may be a FUSE worker, so it never performs the job (M8). */
static void submit(struct page_cache *pages, struct page_cache_job *job)
{
	enqueue(pages, job);
	if (worker_thread_wake(&pages->dropper))
		return;
	CHECK(pages->dropper.stopping);
	abandon_all(pages);
}

bool page_cache_refresh(struct page_cache *pages, struct page_cache_goal goal,
			page_cache_done *done, void *ctx)
{
	const struct page_cache_job asked = {
		.goal = goal, .has_goal = true, .done = done, .ctx = ctx};

	if (is_reached(pages, &goal) && release_caller(pages, &asked)) {
		if (done != NULL)
			done(ctx);
		return true;
	}
	struct page_cache_job *job = malloc(sizeof(*job));

	if (job == NULL)
		return false;
	*job = asked;
	submit(pages, job);
	return true;
}

void page_cache_follow_size(struct page_cache *pages,
			    const struct raftfs_attr *attr)
{
	const struct page_cache_goal goal = page_cache_goal_of(attr);
	struct inodes_pages known;

	if (get_known(pages, goal.ino, &known) && lacks_size(&known, &goal))
		(void)page_cache_refresh(pages, goal, NULL, NULL);
}

void page_cache_discard(struct page_cache *pages, uint64_t ino)
{
	const struct page_cache_goal goal = {
		.ino = ino, .version = PAGE_CACHE_VERSION_UNKNOWN};

	CHECK(page_cache_refresh(pages, goal, NULL, NULL));
}

/* The job may need a page or a worker that is free only after the caller's
 * reply. So the wait has a limit. */
static bool await_job(struct page_cache *pages,
		      const struct page_cache_job *asked, int64_t wait_ns)
{
	const int64_t until_raw_ns = clock_raw_ns() + wait_ns;
	struct page_cache_job *job = malloc(sizeof(*job));

	if (job == NULL)
		return false;
	*job = *asked;
	job->is_awaited = true;
	submit(pages, job);
	pthread_mutex_lock(&pages->lock);
	while (!job->is_done &&
	       condwait_until(&pages->job_ended, &pages->lock, until_raw_ns))
		continue;
	const bool is_done = job->is_done;

	job->is_awaited = false;
	pthread_mutex_unlock(&pages->lock);
	if (is_done)
		free(job);
	return is_done;
}

void page_cache_await(struct page_cache *pages, struct page_cache_goal goal)
{
	await_job(pages,
		  &(struct page_cache_job){.goal = goal, .has_goal = true},
		  pages->wait_ns);
}

bool page_cache_write_back(struct page_cache *pages, uint64_t ino,
			   struct page_cache_range range)
{
	return await_job(
		pages,
		&(struct page_cache_job){.goal.ino = ino, .range = range},
		pages->wait_ns);
}

/* --- writing --- */

/* An earlier process of the mount has not saved the mode. */
struct page_cache_belief page_cache_belief(struct page_cache *pages,
					   uint64_t ino)
{
	struct inodes_pages known;

	(void)get_known(pages, ino, &known);
	return (struct page_cache_belief){
		.size = known.is_inherited ? MAX(known.size, known.earlier_size)
					   : known.size,
		.has_set_gid = known.has_set_gid || known.is_inherited,
		.is_executable = known.is_executable,
	};
}

static void await_drop(struct page_cache *pages, uint64_t ino,
		       struct page_cache_range range, int64_t wait_ns)
{
	await_job(pages,
		  &(struct page_cache_job){.goal.ino = ino, .range = range},
		  wait_ns);
}

static bool has_tail(const struct inodes_pages *known)
{
	return known->tail_reads != known->dropped_tail_reads;
}

void page_cache_expect_append(struct page_cache *pages, uint64_t ino)
{
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, ino);

	if (entry == NULL)
		return;
	entry->pages.is_appended = true;
	inodes_unlock(pages->inodes, entry);
}

/* A reader that fetches the last page now would keep it, with the append's data
 * in it. New readers wait for the append. Those that have passed GETATTR before
 * must finish, and leave no page. */
static void outwait_readers(struct page_cache *pages, uint64_t ino)
{
	struct inodes_pages known;

	for (;;) {
		usleep(QUIET_US);
		if (!get_known(pages, ino, &known) || !has_tail(&known) ||
		    clock_raw_ns() >= known.append_until_raw_ns)
			return;
		await_drop(pages, ino, ALL_PAGES, pages->wait_ns);
	}
}

void page_cache_announce(struct page_cache *pages, pid_t thread, uint64_t ino,
			 bool is_alone)
{
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, ino);

	if (entry == NULL)
		return;
	struct inodes_pages *known = &entry->pages;
	const bool drops = known->is_appended && has_tail(known);
	const bool is_doubtful =
		known->is_appended && (!is_alone || known->raises > 0);
	const bool meets_reader =
		is_doubtful &&
		(known->raises > 0 || has_other_reader(known, thread));

	if (known->is_appended) {
		known->append_until_raw_ns = clock_raw_ns() + pages->wait_ns;
		known->appender = thread;
		known->turn_until_raw_ns =
			is_doubtful ? known->append_until_raw_ns : 0;
		known->read_until_raw_ns = 0;
	}
	inodes_unlock(pages->inodes, entry);
	if (meets_reader)
		outwait_readers(pages, ino);
	else if (drops)
		await_drop(pages, ino, ALL_PAGES, pages->wait_ns);
}

/* The kernel keeps a last page locked that the write fills in part. */
static struct page_cache_range
unlocked_pages(const struct page_cache_write *write)
{
	const uint64_t page_bytes = (uint64_t)getpagesize();
	const uint64_t first = (write->offset + page_bytes - 1) / page_bytes;
	const uint64_t end = (write->offset + write->bytes) / page_bytes;

	return (struct page_cache_range){
		first * page_bytes,
		end > first ? (end - first) * page_bytes : 0};
}

/* A write(2) that may go on does so at once, or it has ended. */
static void note_write(const struct page_cache *pages,
		       struct inodes_pages *known,
		       const struct page_cache_write *write)
{
	if (write->offset + write->bytes > known->size)
		known->size = write->offset + write->bytes;
	known->is_appended = write->is_append;
	if (write->may_go_on) {
		if (known->turn_until_raw_ns != 0)
			known->turn_until_raw_ns =
				clock_raw_ns() + pages->run_ns;
		return;
	}
	known->appends++;
	end_append(known);
}

void page_cache_wrote(struct page_cache *pages,
		      const struct page_cache_write *write)
{
	struct inodes_entry *entry =
		inodes_lock_file(pages->inodes, write->ino);

	if (entry == NULL)
		return;
	struct inodes_pages *known = &entry->pages;
	const bool drops_all = write->is_append && has_tail(known);
	const struct page_cache_range range = unlocked_pages(write);
	const bool drops_range =
		write->is_append && write->has_reader && range.bytes > 0;
	const bool ends_now = !drops_all && !drops_range;

	if (ends_now)
		note_write(pages, known, write);
	inodes_unlock(pages->inodes, entry);
	if (ends_now)
		return;
	/* A shorter wait: if the kernel has dropped the last page by itself,
	 * this write has it locked, and the whole time passes. */
	await_drop(pages, write->ino, drops_all ? ALL_PAGES : range,
		   pages->wait_ns / 4);
	entry = inodes_lock_file(pages->inodes, write->ino);
	if (entry == NULL)
		return;
	note_write(pages, &entry->pages, write);
	inodes_unlock(pages->inodes, entry);
}

/* The write may have a page locked until its reply, so only readers wait. */
void page_cache_write_failed(struct page_cache *pages, uint64_t ino)
{
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, ino);

	if (entry == NULL)
		return;
	entry->pages.failed_writes++;
	inodes_unlock(pages->inodes, entry);
	(void)page_cache_refresh(pages, (struct page_cache_goal){.ino = ino},
				 NULL, NULL);
}

/* A READ that comes after this check finds the data. The write has locked no
 * page, and no worker waits, so the drop needs no time limit. */
bool page_cache_wrote_direct(struct page_cache *pages,
			     const struct page_cache_write *write,
			     page_cache_done *done, void *ctx)
{
	const uint64_t end = write->offset + write->bytes;
	struct inodes_pages known;

	(void)get_known(pages, write->ino, &known);
	if (write->is_append && !has_tail(&known)) {
		note_end(pages, write->ino, end);
		done(ctx);
		return true;
	}
	struct page_cache_job *job = malloc(sizeof(*job));

	if (job == NULL)
		return false;
	*job = (struct page_cache_job){.goal.ino = write->ino,
				       .written_end = end,
				       .done = done,
				       .ctx = ctx};
	submit(pages, job);
	return true;
}

void page_cache_init(struct page_cache *pages, struct inodes *inodes,
		     const struct page_cache_kernel *kernel)
{
	*pages = (struct page_cache){
		.inodes = inodes,
		.kernel = *kernel,
		.wait_ns = PAGE_CACHE_WAIT_NS,
		.announce_ns = PAGE_CACHE_ANNOUNCE_NS,
		.run_ns = PAGE_CACHE_RUN_NS,
	};
	pthread_mutex_init(&pages->lock, NULL);
	pthread_cond_init(&pages->job_ended, NULL);
	worker_thread_init(&pages->dropper, perform_all, pages);
}

void page_cache_start(struct page_cache *pages)
{
	CHECK(worker_thread_wake(&pages->dropper));
}

void page_cache_stop(struct page_cache *pages)
{
	worker_thread_stop(&pages->dropper);
	abandon_all(pages);
}
