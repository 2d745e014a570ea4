/* Watches: a position, and the changes of the last answer. */
#include <stdlib.h>
#include <string.h>

#include "common/os/clock.h"
#include "client/lib/session.h"
#include "common/units.h"
#include "proto/request_fields.h"

struct raftfs_watch {
	struct raftfs *fs;
	uint64_t dir;
	char name[RAFTFS_NAME_MAX + 1];
	struct raftfs_position position;
	uint64_t cluster; /* of the position; 0: not known */
	struct call call; /* the last one */
	size_t count;	  /* of its changes */
	size_t taken;
};

static enum rfs_err ask_node(struct raftfs_watch *watch, uint32_t flags,
			     int64_t wait_ns)
{
	DistributedFs__FileRequest *request = &watch->call.request;
	const uint32_t wait_ms =
		(uint32_t)((wait_ns + NS_PER_MS - 1) / NS_PER_MS);

	call_fini(&watch->call);
	call_init(&watch->call, DISTRIBUTED_FS__FILE_OP__OP_WATCH);
	request->ino = watch->dir;
	request->name.data = (uint8_t *)watch->name;
	request->name.len = strlen(watch->name);
	request->cluster = watch->cluster;
	request->flags = flags;
	request_set_watch(request,
			  (struct request_watch){.index = watch->position.index,
						 .part = watch->position.part,
						 .wait_ms = wait_ms});
	return session_run(watch->fs, &watch->call);
}

static void pass_answer(struct raftfs_watch *watch)
{
	watch->position.index = watch->call.reply->raft_index;
	watch->position.part = (uint32_t)watch->call.reply->value;
}

/* Another node may have a longer journal. */
static enum rfs_err ask(struct raftfs_watch *watch, uint32_t flags,
			int64_t wait_ns)
{
	enum rfs_err err = ask_node(watch, flags, wait_ns);

	for (size_t i = 0;
	     i < raftfs_endpoint_count(watch->fs) && err == RFS_ERR_FORGOTTEN;
	     i++) {
		channel_prefer(&watch->fs->shared->channel, i);
		err = ask_node(watch, flags, wait_ns);
	}
	if (err == RFS_ERR_OTHER_CLUSTER &&
	    flags == DISTRIBUTED_FS__WATCH_FLAG__WATCH_NEXT) {
		session_set_reason("the position belongs to another cluster or "
				   "history; connect again, watch from now on, "
				   "and read the tree again");
		err = RFS_ERR_FORGOTTEN;
	}
	watch->taken = 0;
	watch->count = err ? 0 : watch->call.reply->n_changes;
	if (!err && watch->cluster == 0)
		watch->cluster = watch->call.reply->cluster;
	if (!err && watch->count == 0)
		pass_answer(watch);
	return err;
}

enum rfs_err raftfs_watch_open(struct raftfs *fs, uint64_t dir,
			       const char *name,
			       const struct raftfs_position *since,
			       struct raftfs_watch **watch)
{
	return raftfs_watch_resume(fs, dir, name, 0, since, watch);
}

enum rfs_err raftfs_watch_resume(struct raftfs *fs, uint64_t dir,
				 const char *name, uint64_t cluster,
				 const struct raftfs_position *since,
				 struct raftfs_watch **watch)
{
	session_set_reason("");
	if (dir == 0 || (name && (*name == '\0' || strchr(name, '/'))))
		return RFS_ERR_INVALID;
	if (name && strlen(name) > RAFTFS_NAME_MAX)
		return RFS_ERR_NAMETOOLONG;
	struct raftfs_watch *made = calloc(1, sizeof(*made));

	if (made == NULL)
		return RFS_ERR_NOMEM;
	made->fs = fs;
	made->dir = dir;
	if (name)
		memcpy(made->name, name, strlen(name) + 1);
	if (since) {
		made->position = *since;
		made->cluster = cluster;
	}
	call_init(&made->call, DISTRIBUTED_FS__FILE_OP__OP_WATCH);
	const uint32_t flags = since ? DISTRIBUTED_FS__WATCH_FLAG__WATCH_SINCE
				     : DISTRIBUTED_FS__WATCH_FLAG__WATCH_NOW;
	enum rfs_err err = ask(made, flags, 0);

	if (err == RFS_ERR_OK)
		*watch = made;
	else
		raftfs_watch_close(made);
	return err;
}

void raftfs_watch_close(struct raftfs_watch *watch)
{
	if (watch != NULL)
		call_fini(&watch->call);
	free(watch);
}

static struct raftfs_place place_of(const DistributedFs__ChangePlace *place)
{
	if (place == NULL)
		return (struct raftfs_place){.path = NULL};
	return (struct raftfs_place){place->path, place->dirs, place->n_dirs};
}

static void take_change(struct raftfs_watch *watch,
			struct raftfs_change *change)
{
	const DistributedFs__FileChange *from =
		watch->call.reply->changes[watch->taken++];

	*change = (struct raftfs_change){
		.position = {from->index, from->part},
		.ts_ns = from->ts_ns,
		.session = from->session,
		.kind = (enum raftfs_change_kind)from->kind,
		.ino = from->ino,
		.mode = from->mode,
		.at = place_of(from->at),
		.to = place_of(from->to),
		.other_ino = from->other_ino,
		.other_mode = from->other_mode,
	};
	watch->position = change->position;
	if (watch->taken == watch->count)
		pass_answer(watch);
}

/* The channel leaves a node that is silent for a third of the time limit. */
static int64_t one_wait_ns(const struct raftfs *fs, int64_t left_ns)
{
	int64_t most_ns = fs->shared->timeout_ns / 6;

	if (most_ns > NS_PER_SEC)
		most_ns = NS_PER_SEC;
	if (left_ns < 0)
		return 0;
	return left_ns < most_ns ? left_ns : most_ns;
}

enum rfs_err raftfs_watch_next(struct raftfs_watch *watch, int64_t wait_ns,
			       struct raftfs_change *change)
{
	const int64_t begun_raw_ns = clock_raw_ns();
	int64_t left_ns = wait_ns;

	while (watch->taken == watch->count) {
		enum rfs_err err =
			ask(watch, DISTRIBUTED_FS__WATCH_FLAG__WATCH_NEXT,
			    one_wait_ns(watch->fs, left_ns));

		if (err != RFS_ERR_OK)
			return err;
		left_ns = wait_ns - (clock_raw_ns() - begun_raw_ns);
		if (watch->count == 0 && watch->call.reply->end &&
		    left_ns <= 0) {
			*change = (struct raftfs_change){
				.position = watch->position};
			return RFS_ERR_OK;
		}
	}
	take_change(watch, change);
	return RFS_ERR_OK;
}

struct raftfs_position raftfs_watch_position(const struct raftfs_watch *watch)
{
	return watch->position;
}

uint64_t raftfs_watch_cluster(const struct raftfs_watch *watch)
{
	return watch->cluster;
}
