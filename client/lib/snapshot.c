/* Snapshots, the window, and the roots of earlier trees. */
#include "client/lib/snapshot.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/lib/answer.h"
#include "client/lib/convert.h"
#include "client/lib/session.h"
#include "client/lib/when.h"
#include "common/pastino.h"
#include "common/os/clock.h"
#include "common/undo_point.h"
#include "proto/request_fields.h"

#define COUNT_POLL_US 10000u

static void take(const DistributedFs__Snapshot *from,
		 struct raftfs_snapshot *to)
{
	*to = (struct raftfs_snapshot){
		.root = from->root,
		.index = from->index,
		.ts_ns = from->ts_ns,
		.at_ns = from->at_ns,
		.behind_ns = from->behind_ns,
		.clock_error_ns = from->clock_error_ns,
	};
	snprintf(to->name, sizeof(to->name), "%s", from->name);
}

/* --- reading --- */

static void take_window(const DistributedFs__History *from,
			struct snapshot_window *to)
{
	*to = (struct snapshot_window){
		.history = {.window_ns = from->window_ns,
			    .step_ns = from->step_ns,
			    .oldest_ns = from->oldest_ns,
			    .snapshots = from->snapshots,
			    .kept_bytes = from->kept_bytes},
		.is_default = from->is_default,
		.bytes = from->window_bytes,
		.limit_bytes = from->limit_bytes,
	};
}

enum rfs_err snapshot_window_get(struct raftfs *fs,
				 struct snapshot_window *window)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_SNAPSHOTS);
	call.request.cookie = INT64_MAX;
	enum rfs_err err = session_run(fs, &call);

	if (err == RFS_ERR_OK && call.reply->history == NULL)
		err = RFS_ERR_CORRUPT;
	if (err == RFS_ERR_OK)
		take_window(call.reply->history, window);
	call_fini(&call);
	return err;
}

enum rfs_err raftfs_history(struct raftfs *fs, struct raftfs_history *history)
{
	struct snapshot_window window;
	const enum rfs_err err = snapshot_window_get(fs, &window);

	if (err == RFS_ERR_OK)
		*history = window.history;
	return err;
}

static enum rfs_err add_page(const DistributedFs__FileReply *reply,
			     struct snapshot_list *list)
{
	const DistributedFs__History *history = reply->history;
	const size_t room = list->count + reply->n_snapshots + 1;
	void *grown;

	if (history == NULL)
		return RFS_ERR_CORRUPT;
	if (!(grown = realloc(list->snapshots,
			      room * sizeof(*list->snapshots))))
		return RFS_ERR_NOMEM;
	list->snapshots = grown;
	if (!(grown = realloc(list->sizes, room * sizeof(*list->sizes))))
		return RFS_ERR_NOMEM;
	list->sizes = grown;
	if (!list->is_counting)
		list->counted_ns = history->counted_ns;
	list->is_counting |= history->is_counting;
	for (size_t i = 0; i < reply->n_snapshots; i++) {
		const DistributedFs__Snapshot *from = reply->snapshots[i];
		const bool is_known = from->index < history->counted_index;

		take(from, &list->snapshots[list->count]);
		list->sizes[list->count++] = (struct snapshot_size){
			.is_known = is_known,
			.is_exact = is_known && !history->is_counting &&
				    !history->is_estimate,
			.frees_bytes = from->frees_bytes,
		};
	}
	return RFS_ERR_OK;
}

/* Lets the node count from its present log index, and gives that. */
static enum rfs_err await_count(struct raftfs *fs, int64_t wait_ns,
				uint64_t *index)
{
	const int64_t until_raw_ns = clock_raw_ns() + wait_ns;
	struct call call;

	for (*index = UINT64_MAX;; usleep(COUNT_POLL_US)) {
		call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_SNAPSHOTS);
		call.request.cookie = INT64_MAX;
		call.request.count_from_index = *index;
		const enum rfs_err err = session_run(fs, &call);
		const bool is_counting = err == RFS_ERR_OK &&
					 call.reply->history != NULL &&
					 call.reply->history->is_counting;

		if (err == RFS_ERR_OK && *index == UINT64_MAX)
			*index = call.reply->raft_index;
		call_fini(&call);
		if (!is_counting || clock_raw_ns() >= until_raw_ns)
			return err;
	}
}

enum rfs_err snapshot_list_get(struct raftfs *fs, int64_t wait_ns,
			       struct snapshot_list *list)
{
	struct snapshot_list all = {.count = 0};
	uint64_t index = 0;
	int64_t stamp_ns = 0;
	enum rfs_err err =
		wait_ns > 0 ? await_count(fs, wait_ns, &index) : RFS_ERR_OK;

	for (bool end = err != RFS_ERR_OK; !end;) {
		struct call call;

		call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_SNAPSHOTS);
		call.request.after_stamp_ns = stamp_ns;
		call.request.count_from_index = index;
		err = session_run(fs, &call);
		if (err == RFS_ERR_OK)
			err = add_page(call.reply, &all);
		const DistributedFs__FileReply *reply = call.reply;

		end = err != RFS_ERR_OK || reply->end ||
		      (reply->n_snapshots == 0 && reply->value == 0);
		if (!end && reply->value != 0)
			stamp_ns = (int64_t)reply->value;
		else if (!end)
			stamp_ns = reply->snapshots[reply->n_snapshots - 1]
					   ->stamp_ns;
		call_fini(&call);
	}
	if (err == RFS_ERR_OK)
		*list = all;
	else
		snapshot_list_free(&all);
	return err;
}

void snapshot_list_free(struct snapshot_list *list)
{
	free(list->snapshots);
	free(list->sizes);
}

enum rfs_err raftfs_snapshots(struct raftfs *fs, struct raftfs_snapshot **list,
			      size_t *count)
{
	struct snapshot_list all;
	const enum rfs_err err = snapshot_list_get(fs, 0, &all);

	if (err != RFS_ERR_OK)
		return err;
	free(all.sizes);
	*list = all.snapshots;
	*count = all.count;
	return RFS_ERR_OK;
}

static void take_accuracy(const DistributedFs__Snapshot *from,
			  struct raftfs_accuracy *to)
{
	*to = (struct raftfs_accuracy){
		.doubt = (enum raftfs_doubt)from->doubt,
		.doubt_ns = from->doubt_ns,
		.reference_error_ns = from->reference_error_ns > 0
					      ? from->reference_error_ns
					      : -1,
	};
}

enum rfs_err raftfs_snapshot_find(struct raftfs *fs, const char *name_or_time,
				  struct raftfs_snapshot *snapshot)
{
	struct raftfs_accuracy accuracy;

	return raftfs_snapshot_find_accuracy(fs, name_or_time, snapshot,
					     &accuracy);
}

static enum rfs_err find(struct raftfs *fs, const char *text, bool as_time,
			 struct raftfs_snapshot *snapshot,
			 struct raftfs_accuracy *accuracy)
{
	enum rfs_err err = RFS_ERR_OK;
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_FIND_MOMENT);
	if (!as_time || !convert_time(text, &call.request))
		err = convert_name(text, &call.request.name);
	if (err == RFS_ERR_OK)
		err = session_run(fs, &call);
	if (err == RFS_ERR_OK && call.reply->n_snapshots != 1)
		err = RFS_ERR_CORRUPT;
	if (err == RFS_ERR_OK) {
		take(call.reply->snapshots[0], snapshot);
		take_accuracy(call.reply->snapshots[0], accuracy);
	}
	call_fini(&call);
	return err;
}

enum rfs_err raftfs_snapshot_find_accuracy(struct raftfs *fs,
					   const char *name_or_time,
					   struct raftfs_snapshot *snapshot,
					   struct raftfs_accuracy *accuracy)
{
	struct when when;
	const bool is_time = when_parse(name_or_time, &when) == RFS_ERR_OK;
	enum rfs_err err = RFS_ERR_NOENT;

	if (!is_time && strchr(name_or_time, '/') != NULL) {
		session_set_reason("expected the name of a snapshot or a time, "
				   "not a path");
		return RFS_ERR_INVALID;
	}
	/* The name wins: old data may have one like "2026-11-22 14:03 UTC". */
	if (!is_time || !when.relative)
		err = find(fs, name_or_time, false, snapshot, accuracy);
	if (err == RFS_ERR_NOENT && is_time)
		return find(fs, name_or_time, true, snapshot, accuracy);
	if (err == RFS_ERR_NOENT && undo_point_is_name(name_or_time))
		session_set_reason(
			"there is no such undo point, or it has "
			"ended: by age, for a full disk, for newer ones, or "
			"by root; see: raftfs snapshot list -l");
	if (err == RFS_ERR_NOENT && strchr("-0123456789", name_or_time[0]))
		session_set_reason("there is no such snapshot; expected its "
				   "name, or " WHEN_FORMS);
	return err;
}

/* --- changing --- */

static enum rfs_err change(struct raftfs *fs, DistributedFs__FileOp op,
			   const char *name, uint64_t index)
{
	const bool removes = op == DISTRIBUTED_FS__FILE_OP__OP_REMOVE_SNAPSHOT;
	struct when when;
	struct call call;

	if ((name[0] == '.' && !(removes && undo_point_is_name(name))) ||
	    name[0] == '-' ||
	    (!removes && when_parse(name, &when) == RFS_ERR_OK)) {
		session_set_reason("the name of a snapshot cannot be a time, "
				   "or begin with . or -");
		return RFS_ERR_INVALID;
	}
	call_init(&call, op);
	call.mutation = true;
	request_set_sync_index(&call.request, index);
	enum rfs_err err = convert_name(name, &call.request.name);

	if (err == RFS_ERR_OK)
		err = session_run(fs, &call);
	if (err == RFS_ERR_OK)
		session_set_reason(call.reply->reason);
	if (err == RFS_ERR_NOENT)
		session_set_reason("there is no such snapshot");
	call_fini(&call);
	return err;
}

enum rfs_err raftfs_snapshot_create(struct raftfs *fs, const char *name)
{
	struct answer answer;
	struct raftfs noting = session_noting(fs, &answer);
	const enum rfs_err err = raftfs_sync_point(&noting);

	if (err != RFS_ERR_OK)
		return err;
	return change(fs, DISTRIBUTED_FS__FILE_OP__OP_SNAPSHOT, name,
		      answer.index);
}

enum rfs_err raftfs_snapshot_remove(struct raftfs *fs, const char *name)
{
	return change(fs, DISTRIBUTED_FS__FILE_OP__OP_REMOVE_SNAPSHOT, name, 0);
}

#define PLAIN_STEPS_MAX 3000000 /* for OP_DEFAULT_WINDOW */

static enum rfs_err change_window(struct raftfs *fs, DistributedFs__FileOp op,
				  struct request_window window)
{
	struct call call;

	call_init(&call, op);
	call.mutation = true;
	request_set_window(&call.request, window);
	enum rfs_err err = session_run(fs, &call);

	if (err == RFS_ERR_RANGE)
		session_set_reason("a window has 1 to 3000000 steps, each of "
				   "100ms or more");
	call_fini(&call);
	return err;
}

enum rfs_err raftfs_set_window(struct raftfs *fs, int64_t window_ns,
			       int64_t step_ns)
{
	return change_window(fs, DISTRIBUTED_FS__FILE_OP__OP_SET_WINDOW,
			     (struct request_window){window_ns, step_ns, 0});
}

/* The plain request works at every version of the cluster. */
enum rfs_err snapshot_window_set_default(struct raftfs *fs, int64_t window_ns,
					 int64_t step_ns, uint64_t limit_bytes)
{
	const bool is_plain =
		limit_bytes == 0 &&
		(step_ns <= 0 || window_ns / step_ns <= PLAIN_STEPS_MAX);

	return change_window(
		fs,
		is_plain ? DISTRIBUTED_FS__FILE_OP__OP_DEFAULT_WINDOW
			 : DISTRIBUTED_FS__FILE_OP__OP_LIMITED_WINDOW,
		(struct request_window){window_ns, step_ns, limit_bytes});
}

enum rfs_err snapshot_window_forget(struct raftfs *fs)
{
	return change_window(fs, DISTRIBUTED_FS__FILE_OP__OP_FORGET,
			     (struct request_window){0});
}

void snapshot_window_pin(struct raftfs *fs, uint64_t ino, bool keeps_later)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_PIN_WINDOW);
	call.mutation = true;
	call.request.offset = pastino_tag(ino);
	call.request.flags = keeps_later;
	(void)!session_run(fs, &call);
	call_fini(&call);
}
