/* Confirms and notes each new session of an owner or of a volume. */
#include "client/lib/owner.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/session_note.h"
#include "common/check.h"

enum rfs_err owner_check(const struct owner *owner,
			 char reason[CALL_REASON_MAX])
{
	if (!owner_is_stopped(owner))
		return RFS_ERR_OK;
	memcpy(reason, owner->state->reason, CALL_REASON_MAX);
	return RFS_ERR_NOT_OWNER;
}

const char *owner_fault(const struct owner *owner)
{
	return owner_is_stopped(owner) &&
			       strcmp(owner->state->reason, OWNER_RELEASED) != 0
		       ? owner->state->reason
		       : NULL;
}

/* Under the channel's lock. */
static void act_if_stopped(struct owner *owner)
{
	if (!owner_is_stopped(owner))
		return;
	channel_stop(owner->channel, owner->state->reason);
	if (owner->on_stop != NULL)
		owner->on_stop(owner->stop_ctx);
}

void owner_watch(struct owner *owner, void (*on_stop)(void *ctx), void *ctx)
{
	pthread_mutex_lock(&owner->channel->lock);
	owner->on_stop = on_stop;
	owner->stop_ctx = ctx;
	act_if_stopped(owner);
	pthread_mutex_unlock(&owner->channel->lock);
}

void owner_stop(struct owner *owner, const char *reason)
{
	struct inflight *inflight = &owner->channel->inflight;

	pthread_mutex_lock(&owner->channel->lock);
	ownership_stop(owner->state, inflight,
		       inflight->session.id == owner->admitted, reason);
	act_if_stopped(owner);
	pthread_mutex_unlock(&owner->channel->lock);
}

static void on_cluster_lost(void *ctx, const char *reason)
{
	struct owner *owner = ctx;

	owner->state->is_cluster_lost = true;
	ownership_stop(owner->state, &owner->channel->inflight, false, reason);
	act_if_stopped(owner);
}

void owner_follow_cluster(struct owner *owner)
{
	CHECK(owner->state != NULL);
	pthread_mutex_lock(&owner->channel->lock);
	owner->channel->on_cluster_lost = on_cluster_lost;
	owner->channel->cluster_lost_ctx = owner;
	pthread_mutex_unlock(&owner->channel->lock);
}

static enum rfs_err run_on_session(struct channel *channel,
				   const struct asker *asker,
				   DistributedFs__FileOp op, uint64_t session,
				   int64_t deadline_ns)
{
	struct call call;

	if (session == 0)
		return RFS_ERR_NO_SESSION;
	call_init(&call, op);
	call.request.session = session;
	call.deadline_ns = deadline_ns;
	call.asker = asker;
	const enum rfs_err err = channel_run(channel, &call);

	call_fini(&call);
	return err;
}

enum rfs_err owner_end_session(struct channel *channel,
			       const struct asker *asker, uint64_t session,
			       int64_t deadline_ns)
{
	const enum rfs_err err = run_on_session(
		channel, asker, DISTRIBUTED_FS__FILE_OP__OP_CLOSE_SESSION,
		session, deadline_ns);

	/* NOT_OWNER: `raftfs sessions end` has ended it. */
	return err == RFS_ERR_NO_SESSION || err == RFS_ERR_NOT_OWNER ||
			       err == RFS_ERR_OTHER_CLUSTER
		       ? RFS_ERR_OK
		       : err;
}

/* The two differ if the mount has stopped before it used a new session. */
enum rfs_err owner_end_last_sessions(struct owner *owner, int64_t deadline_ns)
{
	pthread_mutex_lock(&owner->channel->lock);
	const uint64_t used = owner->channel->inflight.session.latest_id;

	pthread_mutex_unlock(&owner->channel->lock);
	const uint64_t opened = owner->state->session;
	const enum rfs_err err =
		owner_end_session(owner->channel, NULL, opened, deadline_ns);

	return err != RFS_ERR_OK || used == opened
		       ? err
		       : owner_end_session(owner->channel, NULL, used,
					   deadline_ns);
}

/* Closing an expired session would drop the answers that the cluster keeps. */
static enum rfs_err end_if_alive(struct channel *channel,
				 const struct asker *asker, uint64_t session,
				 int64_t deadline_ns)
{
	enum rfs_err err = run_on_session(
		channel, asker, DISTRIBUTED_FS__FILE_OP__OP_RENEW_SESSION,
		session, deadline_ns);

	if (err == RFS_ERR_OK)
		err = run_on_session(channel, asker,
				     DISTRIBUTED_FS__FILE_OP__OP_CLOSE_SESSION,
				     session, deadline_ns);
	return err == RFS_ERR_NO_SESSION ? RFS_ERR_OK : err;
}

enum rfs_err owner_ask(struct owner *owner, uint64_t session, struct call *call)
{
	char host[HOST_NAME_MAX + 1] = "";

	(void)gethostname(host, sizeof(host));
	ownership_ask(owner->state, call, owner->dir, session,
		      host[0] != '\0' ? host : "(none)");
	tickets_show(owner->tickets, &call->request);
	call->err = channel_run(owner->channel, call);
	call->request.name = (ProtobufCBinaryData){0, NULL};
	pthread_mutex_lock(&owner->channel->lock);
	const bool is_granted = ownership_answered(
		owner->state, &owner->channel->inflight, call);

	act_if_stopped(owner);
	pthread_mutex_unlock(&owner->channel->lock);
	return is_granted ? RFS_ERR_OK : call->err;
}

static enum rfs_err note_session(struct owner *owner, uint64_t session,
				 char reason[CALL_REASON_MAX])
{
	enum rfs_err err = RFS_ERR_OK;

	if (owner->note_fd == 0)
		err = session_note_open(owner->mountpoint,
					owner->state->note_id, &owner->note_fd);
	if (err == RFS_ERR_OK)
		err = session_note_write(owner->note_fd, session,
					 channel_mark(owner->channel));
	if (err == RFS_ERR_IO) {
		snprintf(reason, CALL_REASON_MAX,
			 "cannot note the session beside the mount point: %s",
			 strerror(errno));
		return err;
	}
	if (err != RFS_ERR_OK)
		owner_stop(owner, OWNER_RELEASED);
	return owner_check(owner, reason);
}

/* The cluster's record and the note name one session each, so the earlier one
 * must end first. It still lives if a crash has made the mount forget it. */
enum rfs_err owner_admit(struct owner *owner, const struct asker *asker,
			 uint64_t session, int64_t deadline_ns,
			 char reason[CALL_REASON_MAX])
{
	struct ownership *state = owner->state;
	enum rfs_err err = RFS_ERR_OK;
	struct call call;

	if (state == NULL)
		return RFS_ERR_OK;
	if (owner_is_guarded(owner) && state->session != session)
		err = end_if_alive(owner->channel, asker, state->session,
				   deadline_ns);
	if (err != RFS_ERR_OK)
		return err;
	state->session = session;
	if (state->note_id != 0)
		err = note_session(owner, session, reason);
	if (err != RFS_ERR_OK || state->token == 0)
		return err;
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	call.deadline_ns = deadline_ns;
	call.asker = asker;
	err = owner_ask(owner, session, &call);
	memcpy(reason, call.reason, CALL_REASON_MAX);
	call_fini(&call);
	/* The new session has expired on the way, as it can in an outage. */
	return err == RFS_ERR_NO_SESSION ? RFS_ERR_TIMEDOUT : err;
}
