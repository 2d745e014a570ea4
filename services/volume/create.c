/* Makes volumes and snapshots, and starts and stops the threads of a store.
 *
 *	prepare() -> for a copy, in a thread: tree_copy() -> publish()
 *
 * Each attempt has its own directory in .work, and one rename publishes it. So
 * drivers need no lock: the first rename wins, and work that was moved to the
 * trash cannot be published. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/session.h"
#include "services/volume/internal.h"
#include "services/volume/store.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "common/value.h"

#define JOBS_MAX 8

struct draft {
	enum volume_kind kind;
	struct volume volume;
	struct volume_spec owner; /* without its strings */
	char name[STORE_NAME_BYTES];
	uint64_t work, dir, data;
	uint64_t from; /* 0: it is no copy */
};

/* A copy that runs, or whose result nobody has fetched. */
struct job {
	struct job *next;
	struct volume_store *store;
	struct draft draft;
	atomic_bool is_stopped, has_copied;
	/* Under store->lock: */
	bool is_done;
	enum rfs_err err;
	char reason[VOLUME_REASON_BYTES];
};

/* --- the steps of one attempt --- */

/* A snapshot must keep its moment when its driver restarts. So an attempt
 * shares the moment of an earlier one with the same source. */
static enum rfs_err choose_moment(struct volume_store *store,
				  const struct draft *draft, char *moment)
{
	struct volume_record record;
	struct listing names;
	uint64_t dir;
	const enum rfs_err err = tree_list(store->fs, draft->work, &names);

	for (size_t i = 0; i < names.count; i++) {
		const char *its = layout_work_moment(
			names.entries[i].name, draft->kind, draft->volume.id);

		if (its != NULL &&
		    !tree_open_dir(store->fs, draft->work,
				   names.entries[i].name, false, 0, &dir) &&
		    !layout_read_record(store, dir, &record) &&
		    record.source_kind == draft->volume.record.source_kind &&
		    !strcmp(record.source_id, draft->volume.record.source_id))
			memcpy(moment, its, STORE_TOKEN_CHARS);
	}
	listing_free(&names);
	return err;
}

/* A snapshot of a volume is frozen too, because it may be deleted meanwhile. A
 * remote client cannot do that; publish() then checks that it is still there.
 */
static enum rfs_err freeze_source(struct volume_store *store,
				  struct draft *draft, const char *moment,
				  const struct volume *source)
{
	struct raftfs_snapshot snapshot;
	char name[STORE_NAME_BYTES];

	draft->from = source->ino;
	if (session_is_remote(store->fs) &&
	    draft->volume.record.source_kind == VOLUME_KIND_SNAPSHOT)
		return RFS_ERR_OK;
	layout_moment_name(draft->work, moment, name);
	enum rfs_err err = raftfs_snapshot_create(store->fs, name);

	if (err == RFS_ERR_OK || err == RFS_ERR_EXIST)
		err = raftfs_snapshot_find(store->fs, name, &snapshot);
	if (err != RFS_ERR_OK)
		return volume_fail_cluster(err, "cannot freeze its source");
	draft->volume.record.created_ns = snapshot.ts_ns;
	return tree_open_path(store->fs, snapshot.root, source->path, false,
			      &draft->from);
}

static enum rfs_err choose_limits(const struct volume_spec *spec,
				  const struct volume *source,
				  struct volume *volume)
{
	volume->bytes = spec->bytes	? spec->bytes
			: source->bytes ? source->bytes
					: spec->bytes_most;
	volume->files = spec->files ? spec->files : source->files;
	if (volume->bytes < source->bytes ||
	    (spec->bytes_most != 0 && volume->bytes > spec->bytes_most))
		return volume_fail(RFS_ERR_RANGE,
				   "its source has a size of %" PRIu64
				   " bytes: ask for at least that",
				   source->bytes);
	volume->record.bytes = volume->bytes;
	volume->record.files = volume->files;
	return RFS_ERR_OK;
}

static enum rfs_err describe_draft(struct volume_store *store,
				   const struct volume_spec *spec,
				   struct draft *draft, struct volume *source)
{
	struct volume_record *record = &draft->volume.record;
	enum rfs_err err = RFS_ERR_OK;

	record->created_ns = clock_wall_ns();
	snprintf(record->options, sizeof(record->options), "%s",
		 spec->options ? spec->options : "");
	if (spec->existing != NULL) {
		err = volume_find_directory(store, spec->existing, source);
		memcpy(record->existing, source->path, sizeof(source->path));
		return err;
	}
	if (spec->source_id != NULL) {
		err = volume_find(store, spec->source_kind, spec->source_id,
				  source);
		memcpy(record->source_id, source->id, sizeof(source->id));
		record->source_kind = spec->source_kind;
	}
	return err ? err : choose_limits(spec, source, &draft->volume);
}

/* Checks that root owns the attempt, because another user's record could be
 * neither used nor deleted. Removes the group and the ACL that its files would
 * inherit. */
static enum rfs_err isolate_draft(struct volume_store *store,
				  const struct draft *draft)
{
	struct raftfs_attr attr;
	enum rfs_err err = raftfs_setattr(store->fs, TREE_ROOT_USER, draft->dir,
					  &(struct raftfs_attr){.mode = 0700},
					  RAFTFS_SET_MODE, &attr);

	if (err == RFS_ERR_OK && attr.uid != 0)
		return volume_fail(
			RFS_ERR_ACCESS,
			"the cluster does not take this driver for root");
	if (err == RFS_ERR_OK)
		err = raftfs_removexattr(store->fs, TREE_ROOT_USER, draft->dir,
					 "system.posix_acl_default");
	if (err && err != RFS_ERR_NODATA && err != RFS_ERR_NOTSUP)
		return volume_fail_cluster(err, "cannot prepare its directory");
	return RFS_ERR_OK;
}

static enum rfs_err fill_draft(struct volume_store *store, struct draft *draft)
{
	const struct volume *volume = &draft->volume;
	char text[VOLUME_RECORD_BYTES];
	struct raftfs_attr attr;
	uint64_t claims;
	enum rfs_err err =
		raftfs_put(store->fs, draft->dir, STORE_RECORD, text,
			   volume_record_format(&volume->record, text),
			   &(struct raftfs_new){.mode = 0600}, &attr);

	if (err != RFS_ERR_OK)
		return volume_fail_cluster(err, "cannot write its record");
	err = tree_open_dir(store->fs, draft->dir, STORE_CLAIMS, true, 0700,
			    &claims);
	if (err != RFS_ERR_OK || volume->record.existing[0] != '\0')
		return err;
	err = tree_open_dir(store->fs, draft->dir, STORE_DATA, true, 0755,
			    &draft->data);
	if (err != RFS_ERR_OK || draft->kind == VOLUME_KIND_SNAPSHOT ||
	    (volume->bytes == 0 && volume->files == 0))
		return err;
	err = raftfs_set_quota(
		store->fs, &(struct raftfs_quota){.ino = draft->data,
						  .bytes_max = volume->bytes,
						  .files_max = volume->files});
	return err ? volume_fail_cluster(err, "cannot set its quota") : err;
}

static enum rfs_err prepare(struct volume_store *store,
			    const struct volume_spec *spec, struct draft *draft)
{
	char moment[STORE_TOKEN_CHARS + 1], attempt[STORE_TOKEN_CHARS + 1];
	struct volume source = {.ino = 0};
	uint64_t trash;
	enum rfs_err err = describe_draft(store, spec, draft, &source);

	layout_token(moment);
	layout_token(attempt);
	/* The trash is made now, because a full cluster must allow deleting. */
	if (err || (err = layout_open(store, STORE_TRASH, true, &trash)) ||
	    (err = layout_open(store, STORE_WORK, true, &draft->work)) ||
	    (spec->source_id && (err = choose_moment(store, draft, moment))))
		return err;
	snprintf(draft->name, sizeof(draft->name), "%s-%s.%s.%s",
		 layout_noun(draft->kind), draft->volume.id, moment, attempt);
	err = tree_open_dir(store->fs, draft->work, draft->name, true, 0700,
			    &draft->dir);
	if (err == RFS_ERR_OK)
		err = isolate_draft(store, draft);
	if (err == RFS_ERR_OK && spec->source_id != NULL)
		err = freeze_source(store, draft, moment, &source);
	return err ? err : fill_draft(store, draft);
}

static enum rfs_err set_owner(struct volume_store *store,
			      const struct draft *draft)
{
	const struct volume_spec *owner = &draft->owner;
	const uint32_t set = (owner->has_uid ? RAFTFS_SET_UID : 0) |
			     (owner->has_gid ? RAFTFS_SET_GID : 0) |
			     (owner->has_mode ? RAFTFS_SET_MODE : 0);
	const struct raftfs_attr want = {
		.uid = owner->uid, .gid = owner->gid, .mode = owner->mode};
	struct raftfs_attr now;
	const enum rfs_err err =
		set ? raftfs_setattr(store->fs, TREE_ROOT_USER, draft->data,
				     &want, set, &now)
		    : RFS_ERR_OK;

	return err ? volume_fail_cluster(err, "cannot set its owner") : err;
}

static enum rfs_err check_source(struct volume_store *store,
				 const struct draft *draft)
{
	struct volume source;

	if (draft->from == 0 || !session_is_remote(store->fs))
		return RFS_ERR_OK;
	const enum rfs_err err =
		volume_find(store, VOLUME_KIND_SNAPSHOT,
			    draft->volume.record.source_id, &source);

	if (err == RFS_ERR_OK && source.ino != draft->from)
		return volume_fail(RFS_ERR_BUSY, "its source was replaced");
	return err;
}

/* EXIST: the name is taken. The rename replaces only an empty directory. */
static enum rfs_err publish(struct volume_store *store,
			    const struct draft *draft)
{
	uint64_t parent;
	enum rfs_err err = set_owner(store, draft);

	if (err || (err = check_source(store, draft)) ||
	    (err = layout_open(store, layout_parent(draft->kind), true,
			       &parent)))
		return err;
	err = raftfs_rename(store->fs, TREE_ROOT_USER, draft->work, draft->name,
			    parent, draft->volume.id, 0);
	if (err == RFS_ERR_NOTEMPTY || err == RFS_ERR_NOTDIR)
		return RFS_ERR_EXIST;
	if (err == RFS_ERR_NOENT)
		return volume_fail(RFS_ERR_BUSY, "it was deleted meanwhile");
	return err ? volume_fail_cluster(err, "cannot give it its name") : err;
}

/* After a success, other attempts are useless, and would keep their moment. */
static void clean_up(struct volume_store *store, const struct draft *draft,
		     enum rfs_err err)
{
	char reason[VOLUME_REASON_BYTES];
	struct listing names = {.count = 0};

	snprintf(reason, sizeof(reason), "%s", volume_reason());
	if (draft->dir != 0 && err != RFS_ERR_OK)
		(void)!layout_discard(store, draft->work, draft->name);
	if (draft->dir != 0 && draft->volume.record.source_id[0] != '\0') {
		if (err == RFS_ERR_OK)
			(void)!tree_list(store->fs, draft->work, &names);
		for (size_t i = 0; i < names.count; i++)
			if (layout_work_moment(names.entries[i].name,
					       draft->kind,
					       draft->volume.id) != NULL)
				(void)!layout_discard(store, draft->work,
						      names.entries[i].name);
		listing_free(&names);
		reaper_drop_moments(store, draft->work);
	}
	volume_fail(err, "%s", reason);
}

/* --- copies in the background --- */

/* Shows the reapers that the work goes on, and stops it if it was discarded. */
static void *keep_alive(void *ctx)
{
	struct job *job = ctx;
	struct volume_store *store = job->store;
	struct raftfs_attr attr = {.ino = 0};

	for (;;) {
		pthread_mutex_lock(&store->lock);
		if (!job->has_copied && !store->is_stopped)
			layout_wait(store, store->abandoned_ns / 12);
		pthread_mutex_unlock(&store->lock);
		if (job->has_copied || store->is_stopped)
			break;
		const enum rfs_err err = raftfs_lookup(
			store->fs, job->draft.work, job->draft.name, &attr);

		if (err == RFS_ERR_NOENT)
			break;
		(void)!raftfs_setattr(store->fs, TREE_ROOT_USER, job->draft.dir,
				      &attr, RAFTFS_SET_MTIME_NOW, &attr);
	}
	job->is_stopped = true;
	return NULL;
}

static enum rfs_err copy_data(struct job *job)
{
	struct volume_store *store = job->store;
	struct raftfs_attr attr;
	pthread_t thread;

	if (pthread_create(&thread, NULL, keep_alive, job) != 0)
		return volume_fail(RFS_ERR_NOMEM, "cannot start a thread");
	const enum rfs_err err = tree_copy(store->fs, job->draft.from,
					   job->draft.data, &job->is_stopped);

	pthread_mutex_lock(&store->lock);
	job->has_copied = true;
	pthread_cond_broadcast(&store->changed);
	pthread_mutex_unlock(&store->lock);
	pthread_join(thread, NULL);
	if (err == RFS_ERR_OK)
		return err;
	if (raftfs_lookup(store->fs, job->draft.work, job->draft.name, &attr) ==
	    RFS_ERR_NOENT)
		return volume_fail(RFS_ERR_BUSY, "it was deleted meanwhile");
	return volume_fail(err == RFS_ERR_DQUOT && job->draft.volume.bytes &&
					   job->draft.kind == VOLUME_KIND_VOLUME
				   ? RFS_ERR_RANGE
				   : err,
			   "cannot copy its source: %s", volume_reason());
}

static void unlist(struct job *job)
{
	struct job **at = &job->store->jobs;

	while (*at != job)
		at = &(*at)->next;
	*at = job->next;
	free(job);
}

static void end_job(struct job *job, enum rfs_err err)
{
	struct volume_store *store = job->store;

	pthread_mutex_lock(&store->lock);
	job->is_done = true;
	job->err = err;
	snprintf(job->reason, sizeof(job->reason), "%s", volume_reason());
	if (err == RFS_ERR_OK)
		unlist(job);
	pthread_cond_broadcast(&store->changed);
	pthread_mutex_unlock(&store->lock);
}

static void *run_job(void *ctx)
{
	struct job *job = ctx;
	enum rfs_err err = copy_data(job);

	if (err == RFS_ERR_OK)
		err = publish(job->store, &job->draft);
	/* The next driver continues with the moment of a stopped one. */
	if (err == RFS_ERR_OK || !job->store->is_stopped)
		clean_up(job->store, &job->draft, err);
	end_job(job, err);
	return NULL;
}

static struct job *find_job(struct volume_store *store,
			    const struct draft *draft)
{
	struct job *job = store->jobs;

	while (job != NULL &&
	       (job->draft.kind != draft->kind ||
		strcmp(job->draft.volume.id, draft->volume.id) != 0))
		job = job->next;
	return job;
}

/* The caller has store->lock. Old failures that nobody fetched make room. */
static enum rfs_err start_job(struct volume_store *store,
			      const struct draft *draft)
{
	size_t count = 0, failed = 0;
	pthread_t thread;

	for (struct job *job = store->jobs, *next; job != NULL; job = next) {
		next = job->next;
		if (!job->is_done)
			count++;
		else if (++failed > JOBS_MAX)
			unlist(job);
	}
	if (count >= JOBS_MAX || find_job(store, draft) != NULL)
		return volume_fail(RFS_ERR_BUSY,
				   "other copies are running: try again later");
	struct job *job = calloc(1, sizeof(*job));

	if (job == NULL)
		return volume_fail(RFS_ERR_NOMEM, "out of memory");
	job->store = store;
	job->draft = *draft;
	if (pthread_create(&thread, NULL, run_job, job) != 0) {
		free(job);
		return volume_fail(RFS_ERR_NOMEM, "cannot start a thread");
	}
	pthread_detach(thread);
	job->next = store->jobs;
	store->jobs = job;
	return RFS_ERR_OK;
}

/* Sets *is_running, and then draft->volume, if the copy outlasts wait_ns. */
static enum rfs_err await_job(struct volume_store *store, struct draft *draft,
			      int64_t wait_ns, bool *is_running)
{
	const int64_t end_raw_ns = units_add_sat(clock_raw_ns(), wait_ns);
	enum rfs_err err = RFS_ERR_OK;
	struct job *job;

	pthread_mutex_lock(&store->lock);
	while ((job = find_job(store, draft)) != NULL && !job->is_done &&
	       clock_raw_ns() < end_raw_ns)
		layout_wait(store, 50 * NS_PER_MS);
	*is_running = job != NULL && !job->is_done;
	if (*is_running) {
		draft->volume = job->draft.volume;
	} else if (job != NULL) {
		err = volume_fail(job->err, "%s", job->reason);
		unlist(job);
	}
	pthread_mutex_unlock(&store->lock);
	return err;
}

static enum rfs_err begin(struct volume_store *store,
			  const struct volume_spec *spec, struct draft *draft)
{
	store_clear_remains(store, spec->kind, draft->volume.id);
	enum rfs_err err = prepare(store, spec, draft);

	if (err == RFS_ERR_OK && spec->source_id == NULL) {
		err = publish(store, draft);
	} else if (err == RFS_ERR_OK) {
		pthread_mutex_lock(&store->lock);
		err = start_job(store, draft);
		pthread_mutex_unlock(&store->lock);
	}
	if (err != RFS_ERR_OK)
		clean_up(store, draft, err);
	return err;
}

static enum rfs_err find_or_make(struct volume_store *store,
				 const struct volume_spec *spec,
				 int64_t wait_ns, struct draft *draft)
{
	struct volume found;
	bool is_running;
	enum rfs_err made = await_job(store, draft, 0, &is_running);
	char reason[VOLUME_REASON_BYTES];

	snprintf(reason, sizeof(reason), "%s", volume_reason());
	enum rfs_err err =
		volume_find(store, spec->kind, draft->volume.id, &found);

	if (err == RFS_ERR_NOENT) {
		if (made != RFS_ERR_OK && made != RFS_ERR_BUSY)
			volume_fail(made, "%s", reason);
		else if (!is_running)
			made = begin(store, spec, draft);
		if (made == RFS_ERR_OK)
			made = await_job(store, draft, wait_ns, &is_running);
		if (is_running)
			return RFS_ERR_OK;
		snprintf(reason, sizeof(reason), "%s", volume_reason());
		err = volume_find(store, spec->kind, draft->volume.id, &found);
		if (err == RFS_ERR_NOENT && made == RFS_ERR_EXIST)
			return volume_fail(made,
					   "a directory that is no volume "
					   "has its name");
		if (err != RFS_ERR_OK && made != RFS_ERR_OK)
			return volume_fail(made, "%s", reason);
	}
	if (err == RFS_ERR_OK)
		draft->volume = found;
	return err == RFS_ERR_NOENT ? RFS_ERR_BUSY : err;
}

enum rfs_err volume_create(struct volume_store *store,
			   const struct volume_spec *spec, int64_t wait_ns,
			   struct volume *volume)
{
	struct draft draft = {.kind = spec->kind, .owner = *spec};
	const char *fault = volume_spec_fault(spec);

	if (fault != NULL || !volume_id_of_name(spec->name, draft.volume.id))
		return volume_fail(RFS_ERR_INVALID, "%s", fault ? fault : "");
	const enum rfs_err err = find_or_make(store, spec, wait_ns, &draft);

	if (err != RFS_ERR_OK)
		return store_explain(
			store, volume_fail(err, "cannot make the %s \"%s\": %s",
					   layout_noun(spec->kind),
					   draft.volume.id, volume_reason()));
	struct volume_spec spelled = *spec;
	char path[VOLUME_PATH_BYTES];

	if (spec->existing && value_path(spec->existing, path, sizeof(path)))
		spelled.existing = path;
	fault = volume_spec_conflict(&spelled, &draft.volume);
	if (fault != NULL)
		return volume_fail(
			RFS_ERR_EXIST, "the %s \"%s\" exists with %s",
			layout_noun(spec->kind), draft.volume.id, fault);
	*volume = draft.volume;
	return RFS_ERR_OK;
}

/* --- the store --- */

enum rfs_err volume_store_open(const struct volume_store_config *config,
			       struct volume_store **opened)
{
	const char *root = config->root ? config->root : VOLUME_ROOT;
	struct volume_store *store = malloc(sizeof(*store));
	enum rfs_err err;

	if (store == NULL || sodium_init() < 0) {
		free(store);
		return volume_fail(RFS_ERR_NOMEM, "out of memory");
	}
	*store = (struct volume_store){
		.abandoned_ns = config->abandoned_ns ? config->abandoned_ns
						     : 60 * NS_PER_SEC,
		.expand_lock = PTHREAD_MUTEX_INITIALIZER,
		.lock = PTHREAD_MUTEX_INITIALIZER,
		.changed = PTHREAD_COND_INITIALIZER,
	};
	if (root[0] != '/' ||
	    !value_path(root, store->root, sizeof(store->root)))
		err = volume_fail(RFS_ERR_INVALID,
				  "the root \"%.200s\" must be an absolute "
				  "path without \"..\"",
				  root);
	else if ((err = open_with_failover(config->source, &store->fs)))
		volume_fail_cluster(err, "cannot use %s",
				    config->source ? config->source
						   : RAFTFS_CONF);
	else if (pthread_create(&store->reaper, NULL, reaper_run, store) != 0)
		err = volume_fail(RFS_ERR_NOMEM, "cannot start a thread");
	if (err != RFS_ERR_OK) {
		raftfs_close(store->fs);
		free(store);
		return err;
	}
	*opened = store;
	return RFS_ERR_OK;
}

void volume_store_close(struct volume_store *store)
{
	if (store == NULL)
		return;
	pthread_mutex_lock(&store->lock);
	store->is_stopped = true;
	pthread_cond_broadcast(&store->changed);
	while (store->jobs != NULL)
		if (store->jobs->is_done)
			unlist(store->jobs);
		else
			layout_wait(store, NS_PER_SEC);
	pthread_mutex_unlock(&store->lock);
	pthread_join(store->reaper, NULL);
	raftfs_close(store->fs);
	free(store);
}
