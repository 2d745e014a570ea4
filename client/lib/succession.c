/* Saves and adopts a session, and ends that of a dead process. */
#include "client/lib/succession.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

void succession_follow(struct raftfs *fs, struct succession *saved)
{
	fs->succession = saved;
}

void succession_freeze(struct raftfs *fs)
{
	const struct session_lease *lease = &fs->channel.inflight.session;
	struct succession *saved = fs->succession;

	pthread_mutex_lock(&fs->channel.lock);
	saved->session = lease->id;
	saved->next_seq = lease->next_seq;
	saved->life_ns = lease->life_ns;
	saved->renewed_boot_ns = lease->renewed_boot_ns;
	saved->keeps_files = fs->keeps_files;
}

void succession_thaw(struct raftfs *fs)
{
	pthread_mutex_unlock(&fs->channel.lock);
}

/* The first command acknowledges all those of the predecessor. So none of them
 * can take effect after it. */
void succession_adopt(struct raftfs *fs)
{
	struct session_lease *lease = &fs->channel.inflight.session;
	const struct succession *saved = fs->succession;

	pthread_mutex_lock(&fs->channel.lock);
	lease->id = saved->session;
	lease->next_seq = saved->next_seq;
	lease->life_ns = saved->life_ns;
	lease->renewed_boot_ns = saved->renewed_boot_ns;
	fs->keeps_files = saved->keeps_files != 0;
	pthread_mutex_unlock(&fs->channel.lock);
}

/* If an earlier predecessor is left, the last session has only pins. They must
 * stay for now, so that session is left to expire. */
void succession_replace(struct raftfs *fs)
{
	struct succession *saved = fs->succession;

	if (saved->predecessor == 0)
		saved->predecessor = saved->session;
	saved->session = 0;
}

static void call_init_as_predecessor(struct raftfs *fs, struct call *call,
				     DistributedFs__FileOp op)
{
	call_init(call, op);
	call->request.session = fs->succession->predecessor;
	call->deadline_ns = session_deadline_ns(fs);
}

enum rfs_err succession_is_unnamed(struct raftfs *fs, uint64_t ino,
				   bool *is_unnamed)
{
	struct call call;

	call_init_as_predecessor(fs, &call, OP(GETATTR));
	call.request.ino = ino;
	call.first = true;
	const enum rfs_err err = session_run(fs, &call);

	if (err == RFS_ERR_OK)
		*is_unnamed = call.reply->attr != NULL &&
			      call.reply->attr->nlink == 0;
	call_fini(&call);
	return err;
}

enum rfs_err succession_end(struct raftfs *fs)
{
	struct call call;

	call_init_as_predecessor(fs, &call, OP(CLOSE_SESSION));
	const enum rfs_err err = session_run_plain(fs, &call);

	call_fini(&call);
	if (err != RFS_ERR_OK && err != RFS_ERR_NO_SESSION)
		return err;
	fs->succession->predecessor = 0;
	return RFS_ERR_OK;
}
