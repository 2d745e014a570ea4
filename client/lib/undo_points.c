/* The requests for undo points. */
#include "client/lib/undo_points.h"

#include "client/lib/answer.h"
#include "client/lib/session.h"
#include "proto/request_fields.h"

static enum rfs_err explain(enum rfs_err err)
{
	switch (err) {
	case RFS_ERR_FULL:
		session_set_reason("this user or client has too many undo "
				   "points");
		return err;
	case RFS_ERR_RANGE:
		session_set_reason("only root on a node keeps an undo point "
				   "for more than 1h");
		return err;
	case RFS_ERR_NOENT:
		session_set_reason("without a snapshot or a window, only root "
				   "on a node makes undo points");
		return RFS_ERR_PERM;
	default:
		return err;
	}
}

static enum rfs_err add_once(struct raftfs *fs, int64_t life_ns,
			     char name[UNDO_POINT_NAME_BYTES])
{
	struct answer answer;
	struct raftfs noting = session_noting(fs, &answer);
	enum rfs_err err = raftfs_sync_point(&noting);
	struct call call;

	if (err != RFS_ERR_OK)
		return err;
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_UNDO_POINT);
	call.mutation = true;
	call.request.length = (uint64_t)life_ns;
	request_set_sync_index(&call.request, answer.index);
	err = explain(session_run(fs, &call));
	if (err == RFS_ERR_OK)
		undo_point_name(call.reply->value, call.reply->raft_index,
				name);
	call_fini(&call);
	return err;
}

/* Another restore of this owner may take the place that the node has freed. */
enum rfs_err undo_points_add(struct raftfs *fs, int64_t life_ns,
			     char name[UNDO_POINT_NAME_BYTES])
{
	enum rfs_err err = RFS_ERR_FULL;

	for (uint32_t i = 0; err == RFS_ERR_FULL && i < UNDO_POINT_USER_MAX;
	     i++)
		err = add_once(fs, life_ns, name);
	return err;
}

enum rfs_err undo_points_prolong(struct raftfs *fs, const char *name,
				 int64_t life_ns)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_UNDO_POINT);
	call.mutation = true;
	call.request.name =
		(ProtobufCBinaryData){strlen(name), (uint8_t *)name};
	call.request.length = (uint64_t)life_ns;
	const enum rfs_err err = session_run(fs, &call);

	call_fini(&call);
	return err;
}

static struct snapshot_size size_of(const DistributedFs__Snapshot *point,
				    const DistributedFs__History *history)
{
	const bool is_known =
		history != NULL && point->index < history->counted_index;

	return (struct snapshot_size){
		.is_known = is_known,
		.is_exact = is_known && !history->is_estimate,
		.frees_bytes = point->frees_bytes,
	};
}

enum rfs_err undo_points_list(struct raftfs *fs,
			      bool (*take)(void *ctx,
					   const struct undo_point *point),
			      void *ctx)
{
	enum rfs_err err = RFS_ERR_OK;
	int64_t after_ns = 0;

	for (bool goes_on = true; goes_on;) {
		struct call call;

		call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_UNDO_POINTS);
		call.request.after_stamp_ns = after_ns;
		err = explain(session_run(fs, &call));
		goes_on = err == RFS_ERR_OK;
		for (size_t i = 0; goes_on && i < call.reply->n_snapshots;
		     i++) {
			const DistributedFs__Snapshot *one =
				call.reply->snapshots[i];
			const struct undo_point point = {
				.name = one->name,
				.index = one->index,
				.size = size_of(one, call.reply->history),
				.time_ns = one->ts_ns,
				.end_ns = units_add_sat(one->ts_ns,
							one->end_stamp_ns -
								one->stamp_ns),
			};

			goes_on = take(ctx, &point);
			after_ns = one->end_stamp_ns;
		}
		if (goes_on && call.reply->value != 0)
			after_ns = (int64_t)call.reply->value;
		goes_on = goes_on && !call.reply->end;
		call_fini(&call);
	}
	return err;
}
