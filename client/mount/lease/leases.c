/* The thread that carries out the steps of core/lessee.h. */
#include "client/mount/lease/leases.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/lib/session.h"
#include "client/mount/base/condwait.h"
#include "client/mount/base/fuse_compat.h"
#include "client/mount/base/requests.h"
#include "client/mount/lease/deadline.h"
#include "common/os/keyhash.h"
#include "common/os/log.h"
#include "common/os/vmclock.h"

#define CALL_LIMIT_NS (2 * NS_PER_SEC)
#define LAST_LIMIT_NS (500 * NS_PER_MS)
#define HEARD_NS      (100 * NS_PER_MS)
#define FORGET_US     200u /* between two drops of an inode that is on its way */

/* Longer than a writer's longest turn: pages that are read without the lease
 * would stay after its change. */
#define AWAIT_NS      (2 * NS_PER_SEC)
#define AWAIT_LOOK_NS NS_PER_MS
/* A READ has locked its pages, for which a drop may wait. */
#define AWAIT_DROP_NS (5 * NS_PER_MS)
#define DROPS_MAX     8

#define PATH_DEPTH_MAX 32

/* A grant takes a request and a check. A check or an end may be under way. */
#define GRANT_TRIPS	 5
#define GRANT_COMMITS_NS (100 * NS_PER_MS)

void leases_unlock(struct leases *leases)
{
	const int64_t due_ns = lessee_due_ns(leases->lessee);
	const bool wakes = due_ns < leases->due_ns && !leases->is_stepping;

	if (wakes)
		leases->due_ns = due_ns;
	pthread_mutex_unlock(&leases->lock);
	if (wakes)
		(void)worker_thread_wake(&leases->thread);
}

/* --- taking back (K5) --- */

static ssize_t write_drop(void *ctx, int fd, struct iovec *parts, int count)
{
	return deadline_write(fd, parts, count, DEADLINE_DROP,
			      *(const int64_t *)ctx);
}

/* ENOENT for an inode that the kernel should have: a reply with it, or a
 * FORGET, is on its way. */
static void drop_attributes(struct leases *leases, uint64_t ino,
			    int64_t until_ns, bool retries)
{
	const struct requests_writer writer = {write_drop, &until_ns};

	while (clock_boot_ns() < until_ns &&
	       inodes_has(leases->deps.inodes, ino) &&
	       fuse_compat_drop_attributes(leases->deps.session, ino,
					   &writer) == ENOENT &&
	       retries)
		usleep(FORGET_US);
}

static void take_back_until(struct leases *leases, struct hold_run run,
			    int64_t until_ns)
{
	while ((run.first = lessee_first_lent(leases->lessee, run)) != 0) {
		const bool retries = !leases->is_stopping;

		leases_unlock(leases);
		drop_attributes(leases, run.first, until_ns, retries);
		leases_lock(leases);
		lessee_taken_back(leases->lessee, run.first++);
	}
}

static bool has_slept(const struct leases *leases)
{
	return clock_slept_since(leases->slept_ns) ||
	       vmclock_moved_since(leases->vm_marker);
}

/* The kernel's timeouts have stood still in a suspend, unlike the lessee's. */
static int64_t lapse_ns(const struct leases *leases)
{
	return has_slept(leases) ? clock_boot_ns() + LEASES_LAPSE_NS
				 : lessee_lapse_ns(leases->lessee);
}

void leases_take_back(struct leases *leases, struct hold_run run)
{
	if (lessee_first_lent(leases->lessee, run) != 0)
		take_back_until(leases, run, lapse_ns(leases));
}

static void take_all_back(struct leases *leases, int64_t until_ns)
{
	struct hold_run run;

	while (lessee_lent_block(leases->lessee, &run))
		take_back_until(leases, run, until_ns);
}

void leases_pause(struct leases *leases)
{
	if (!leases->is_enabled)
		return;
	leases_lock(leases);
	leases->pauses++;
	take_all_back(leases, clock_boot_ns() + LEASES_LAPSE_NS);
	leases_unlock(leases);
}

void leases_resume(struct leases *leases)
{
	if (!leases->is_enabled)
		return;
	leases_lock(leases);
	leases->pauses--;
	leases_unlock(leases);
}

bool leases_drop_if_slept(struct leases *leases)
{
	const int64_t slept_ns = clock_slept_ns();
	const uint64_t vm_marker = vmclock_marker();
	struct hold_run run;
	bool had_lent = false;

	leases_lock(leases);
	if (has_slept(leases)) {
		had_lent = lessee_lent_block(leases->lessee, &run);
		leases->pauses++;
		take_all_back(leases, lapse_ns(leases));
		leases->pauses--;
		leases->slept_ns = slept_ns;
		leases->vm_marker = vm_marker;
	}
	leases_unlock(leases);
	return had_lent;
}

bool leases_are_held(struct leases *leases)
{
	leases_lock(leases);
	const bool may_have = leases->lessee->may_have;

	leases_unlock(leases);
	return may_have;
}

void leases_announce(struct leases *leases, int fd)
{
	leases_lock(leases);
	leases->granted_fd = fd;
	leases_unlock(leases);
}

void leases_reset(struct leases *leases)
{
	if (!leases->is_enabled)
		return;
	leases_pause(leases);
	leases_lock(leases);
	lessee_reset(leases->lessee);
	leases->pauses--;
	leases_unlock(leases);
}

struct leases_counts leases_count(struct leases *leases)
{
	struct leases_counts counts = {.blocks = 0};

	if (!leases->is_enabled)
		return counts;
	leases_lock(leases);
	counts.blocks = lessee_leased_blocks(leases->lessee);
	counts.names = lent_names_count(&leases->names, clock_raw_ns());
	leases_unlock(leases);
	return counts;
}

/* --- pages of mapped files --- */

/* A drop voids a reply to GETATTR that is under way. That is harmless only if
 * the kernel has these attributes already, or if no read(2) waits for them. */
static bool may_drop_pages(struct leases *leases, struct raftfs *fs,
			   uint64_t ino)
{
	struct raftfs_attr attr;
	struct inodes_entry *entry;

	if (!files_is_open(leases->deps.files, ino) ||
	    cache_is_behind(leases->deps.cache, ino) ||
	    cache_getattr(leases->deps.cache, fs, ino, &attr) != RFS_ERR_OK ||
	    (entry = inodes_lock_file(leases->deps.inodes, ino)) == NULL)
		return false;
	const bool may = entry->seen.is_mapped ||
			 entry->pages.told_version == attr.version;

	inodes_unlock(leases->deps.inodes, entry);
	return may;
}

/* Under the lock, which is given up meanwhile. */
static void drop_pages(struct leases *leases, struct raftfs *fs, uint64_t ino)
{
	struct files *files = leases->deps.files;

	leases_unlock(leases);
	const bool drops = may_drop_pages(leases, fs, ino);

	leases_lock(leases);
	leases->is_refilled = drops;
	for (int i = 0; i < DROPS_MAX && leases->is_refilled; i++) {
		leases->dropping_ino = ino;
		leases->is_refilled = false;
		leases_unlock(leases);
		files->forget_pages(files->forget_ctx, ino);
		leases_lock(leases);
	}
	leases->dropping_ino = 0;
}

/* Under the lock. */
static bool may_fill(struct leases *leases, uint64_t ino, int64_t waited_ns)
{
	if (leases->dropping_ino == ino && waited_ns >= AWAIT_DROP_NS) {
		leases->is_refilled = true;
		return true;
	}
	return waited_ns >= AWAIT_NS ||
	       leases->lessee->resting_until_ns > clock_boot_ns() ||
	       lessee_left_ns(leases->lessee, ino, UINT64_MAX, clock_boot_ns());
}

static void note_mapped(struct leases *leases, uint64_t ino)
{
	struct inodes_entry *entry = inodes_lock(leases->deps.inodes, ino);

	if (entry == NULL)
		return;
	entry->seen.is_mapped = true;
	inodes_unlock(leases->deps.inodes, entry);
}

void leases_await(struct leases *leases, struct raftfs *fs, uint64_t ino)
{
	const int64_t began_ns = clock_raw_ns();
	struct raftfs_attr attr;

	if (!leases->is_enabled)
		return;
	leases_lock(leases);
	while (!may_fill(leases, ino, clock_raw_ns() - began_ns)) {
		leases_unlock(leases);
		note_mapped(leases, ino);
		if (cache_getattr(leases->deps.cache, fs, ino, &attr) !=
		    RFS_ERR_OK)
			return;
		leases_lock(leases);
		lessee_hurry(leases->lessee,
			     &(struct lessee_look){.ino = ino,
						   .version = attr.version,
						   .now_ns = clock_boot_ns()});
		leases_unlock(leases);
		leases_lock(leases);
		if (!may_fill(leases, ino, 0))
			(void)condwait_until(&leases->stepped, &leases->lock,
					     clock_raw_ns() + AWAIT_LOOK_NS);
	}
	leases_unlock(leases);
}

/* --- listed inodes --- */

bool leases_want(struct leases *leases, uint64_t ino)
{
	const struct lessee_look look = {.ino = ino,
					 .is_missed =
						 leases->frontier.has_missed,
					 .now_ns = clock_boot_ns()};
	struct inodes_entry *entry = inodes_lock(leases->deps.inodes, ino);
	struct lessee_seen seen = {.is_known = false};

	if (entry != NULL) {
		seen = entry->seen;
		inodes_unlock(leases->deps.inodes, entry);
	}
	return lessee_want_listed(leases->lessee, &look, &seen);
}

/* The recorded parents may be old, and so form a cycle. */
void leases_want_path(struct leases *leases, uint64_t dir)
{
	struct lessee_look look = {.now_ns = clock_boot_ns()};

	for (int i = 0; i < PATH_DEPTH_MAX && dir != look.ino; i++) {
		struct inodes_entry *entry =
			inodes_lock_dir(leases->deps.inodes, dir);

		if (entry == NULL)
			return;
		look.ino = dir;
		look.version = entry->seen.version;
		dir = entry->parent;
		inodes_unlock(leases->deps.inodes, entry);
		lessee_want_passed(leases->lessee, &look);
	}
}

/* --- waiting for a grant --- */

/* A slow answer may have waited for something else, so it counts little. */
void leases_time_call(struct leases *leases, const struct call *call)
{
	if (call->err != RFS_ERR_OK ||
	    (call->request.op != DISTRIBUTED_FS__FILE_OP__OP_GETATTR &&
	     call->request.op != DISTRIBUTED_FS__FILE_OP__OP_LOOKUP))
		return;
	const int64_t took_ns = clock_raw_ns() - call->begun_ns;
	const int64_t trip_ns = leases->trip_ns;

	leases->trip_ns =
		trip_ns == 0 || took_ns < trip_ns
			? took_ns
			: trip_ns + MIN(took_ns - trip_ns, trip_ns) / 4;
}

static int64_t grant_ns(const struct leases *leases)
{
	return GRANT_COMMITS_NS + GRANT_TRIPS * leases->trip_ns;
}

/* Under the lock, which is given up meanwhile. Returns false if no step is due,
 * or the time has passed. */
static bool await_step(struct leases *leases, int64_t until_raw_ns)
{
	leases_unlock(leases);
	leases_lock(leases);
	return (leases->is_stepping ||
		lessee_due_ns(leases->lessee) <= clock_boot_ns()) &&
	       condwait_until(&leases->stepped, &leases->lock, until_raw_ns);
}

void leases_await_wanted(struct leases *leases, int64_t saved_ns)
{
	const int64_t until_raw_ns =
		clock_raw_ns() + MIN(saved_ns, grant_ns(leases));

	lessee_hurry_wanted(leases->lessee);
	while (await_step(leases, until_raw_ns))
		continue;
}

/* On a very long link, a confirmation expires soon after it has arrived. */
void leases_regain(struct leases *leases, uint64_t ino)
{
	if (!leases->is_enabled || !leases->lessee->singly ||
	    leases->trip_ns > LEASES_TIMEOUT_NS / 2)
		return;
	const int64_t until_raw_ns = clock_raw_ns() + grant_ns(leases);

	leases_lock(leases);
	while (lessee_regain(leases->lessee, ino, clock_boot_ns()) &&
	       await_step(leases, until_raw_ns))
		continue;
	leases_unlock(leases);
}

void leases_leave(struct leases *leases)
{
	if (!leases->is_enabled)
		return;
	const int64_t until_raw_ns = clock_raw_ns() + grant_ns(leases);

	leases_lock(leases);
	if (leases->lessee->may_have)
		lessee_reset(leases->lessee);
	while (leases->lessee->must_end && await_step(leases, until_raw_ns))
		continue;
	leases_unlock(leases);
}

/* --- steps --- */

static void write_runs(struct leases *leases, struct writer *w)
{
	const struct lessee_step *step = leases->step;
	struct raftfs *fs = leases->deps.fs;
	const bool by_ticket =
		session_is_remote(fs) && step->kind != LESSEE_RETURN;

	for (size_t i = 0; i < step->run_count; i++) {
		const struct hold_run *run = &step->runs[i];

		writer_u64le(w, run->first);
		writer_u64le(w, by_ticket ? tickets_get(&fs->shared->tickets,
							run->first)
					  : run->last);
	}
}

/* The caller frees call->request.data. */
static enum rfs_err send_step(struct leases *leases, struct raftfs *fs,
			      struct call *call)
{
	const struct lessee_step *step = leases->step;
	ProtobufCBinaryData *data = &call->request.data;
	struct writer w;

	call_init(call, step->kind == LESSEE_CHECK
				? DISTRIBUTED_FS__FILE_OP__OP_LEASES
			: step->kind == LESSEE_ASK
				? DISTRIBUTED_FS__FILE_OP__OP_LEASE
				: DISTRIBUTED_FS__FILE_OP__OP_LEASE_RETURN);
	call->first = true;
	call->mutation = step->kind != LESSEE_CHECK;
	call->request.may_wait = !call->mutation;
	call->request.flags = step->kind == LESSEE_END ? COMMAND_HOLD_END : 0;
	data->len = step->run_count * COMMAND_RUN_BYTES;
	data->data = malloc(data->len + 1);
	if (data->data == NULL)
		return RFS_ERR_NOMEM;
	writer_init(&w, data->data, data->len);
	write_runs(leases, &w);
	const enum rfs_err err =
		call->mutation ? session_open(fs, &call->fence) : RFS_ERR_OK;

	return err != RFS_ERR_OK ? err : session_run(fs, call);
}

static struct lessee_answer answer_of(const struct call *call, enum rfs_err err)
{
	const DistributedFs__FileReply *reply = call->reply;

	if (err != RFS_ERR_OK)
		return (struct lessee_answer){.err = err};
	return (struct lessee_answer){
		.index = reply->raft_index,
		.number = reply->value,
		.recalled = reply->lease_recalled,
		.wanted = reply->locks_ino,
		.awaited = reply->awaited,
		.awaited_count = reply->n_awaited,
		.count = MIN(reply->n_versions, reply->n_stretches / 2),
		.stretches = reply->stretches,
		.versions = reply->versions,
	};
}

static void warn_if_refused(struct leases *leases, enum rfs_err err)
{
	if (!lessee_is_refusal(err) || leases->has_warned)
		return;
	leases->has_warned = true;
	log_warn("lease has no effect: on a node it needs a mount by root");
}

/* Under the lock, which is given up meanwhile. */
static void carry_out(struct leases *leases, struct raftfs *fs)
{
	const struct lessee_step *step = leases->step;
	struct call call;

	if (step->kind == LESSEE_END)
		take_all_back(leases, lapse_ns(leases));
	for (size_t i = 0; step->kind == LESSEE_RETURN && i < step->run_count;
	     i++)
		leases_take_back(leases, step->runs[i]);
	if (step->recalled_ino != 0)
		drop_pages(leases, fs, step->recalled_ino);
	leases_unlock(leases);
	const enum rfs_err err = send_step(leases, fs, &call);
	const struct lessee_answer answer = answer_of(&call, err);

	leases_lock(leases);
	lessee_done(leases->lessee, step, &answer, clock_boot_ns());
	warn_if_refused(leases, err);
	free(call.request.data.data);
	call_fini(&call);
}

/* False: nothing is due. */
static bool take_step(struct leases *leases, struct raftfs *fs)
{
	uint64_t *inos = NULL;
	struct lessee_open open = {.count = 0};

	if (leases->is_stopping ||
	    clock_boot_ns() < lessee_due_ns(leases->lessee))
		return false;
	open.count = files_list(leases->deps.files, &inos);
	open.inos = inos;
	lessee_next(leases->lessee, clock_boot_ns(), open, leases->step);
	free(inos);
	if (leases->step->kind != LESSEE_WAIT)
		carry_out(leases, fs);
	if (leases->step->kind == LESSEE_ASK)
		recall_listener_wake(leases->deps.listener, RECALL_LEASE);
	if (leases->step->kind == LESSEE_ASK && leases->granted_fd >= 0)
		(void)eventfd_write(leases->granted_fd, 1);
	pthread_cond_broadcast(&leases->stepped);
	return true;
}

static int64_t turn(void *ctx)
{
	struct leases *leases = ctx;
	struct raftfs brief = session_within(leases->deps.fs, CALL_LIMIT_NS);

	leases_lock(leases);
	leases->is_stepping = true;
	while (take_step(leases, &brief))
		continue;
	leases->is_stepping = false;
	if (leases->has_heard && !leases->lessee->must_check) {
		leases->has_heard = false;
		recall_listener_wake(leases->deps.listener, RECALL_LEASE);
	}
	const int64_t due_ns = leases->due_ns =
		leases->is_stopping ? INT64_MAX : lessee_due_ns(leases->lessee);
	const int64_t now_ns = clock_boot_ns();

	pthread_cond_broadcast(&leases->stepped);
	pthread_mutex_unlock(&leases->lock);
	if (due_ns == INT64_MAX)
		return -1;
	return due_ns > now_ns ? due_ns - now_ns : 0;
}

/* --- the listener --- */

static bool listens(void *ctx)
{
	struct leases *leases = ctx;

	leases_lock(leases);
	const bool may_have = leases->lessee->may_have && !leases->is_stopping;

	leases_unlock(leases);
	return may_have;
}

static int64_t heard(void *ctx, const struct recall_notice *notice)
{
	struct leases *leases = ctx;

	(void)notice;
	leases_lock(leases);
	lessee_heard(leases->lessee);
	leases->has_heard = true;
	leases_unlock(leases);
	return HEARD_NS;
}

/* --- beginning and end --- */

bool leases_init(struct leases *leases, const struct leases_deps *deps)
{
	*leases = (struct leases){
		.deps = *deps, .due_ns = INT64_MAX, .granted_fd = -1};
	leases->lessee = lessee_new(session_is_remote(deps->fs));
	leases->step = malloc(sizeof(*leases->step));
	if (leases->lessee == NULL || leases->step == NULL) {
		lessee_free(leases->lessee);
		free(leases->step);
		return false;
	}
	leases->slept_ns = clock_slept_ns();
	leases->vm_marker = vmclock_marker();
	leases->names.lessee = leases->lessee;
	leases->names.hash = keyhash;
	pthread_mutex_init(&leases->lock, NULL);
	pthread_cond_init(&leases->stepped, NULL);
	worker_thread_init(&leases->thread, turn, leases);
	deps->listener->holders[RECALL_LEASE] =
		(struct recall_holder){listens, heard, leases};
	leases->is_enabled = true;
	return true;
}

void leases_stop(struct leases *leases)
{
	if (!leases->is_enabled)
		return;
	leases_lock(leases);
	leases->is_stopping = true;
	leases_unlock(leases);
	leases_pause(leases);
}

void leases_fini(struct leases *leases)
{
	if (!leases->is_enabled)
		return;
	struct raftfs brief = session_within(leases->deps.fs, LAST_LIMIT_NS);

	worker_thread_stop(&leases->thread);
	leases_lock(leases);
	leases->is_stepping = true;
	lessee_reset(leases->lessee);
	lessee_next(leases->lessee, INT64_MAX, (struct lessee_open){.count = 0},
		    leases->step);
	if (leases->lessee->may_have)
		carry_out(leases, &brief);
	leases_unlock(leases);
	leases->is_enabled = false;
	lent_names_fini(&leases->names);
	lessee_free(leases->lessee);
	free(leases->step);
}
