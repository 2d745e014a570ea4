/* Takes the mount's root, waits out a dead owner, and answers drivers. */
#include "client/mount/exclusive.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/core/lockcall.h"
#include "client/lib/session.h"
#include "client/lib/session_note.h"
#include "client/mount/base/mountstate.h"
#include "client/mount/setup/options.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "proto/request_fields.h"

#define ASK_AGAIN_US 500000u
#define LOOK_NS	     (500 * NS_PER_MS)
#define DRIVER_NS    (10 * NS_PER_SEC) /* for a request that a driver causes */

/* --- taking --- */

static enum rfs_err end_call(struct call *call, enum rfs_err err)
{
	session_set_reason(call->reason[0] != '\0' ? call->reason
						   : rfs_err_text(err));
	call_fini(call);
	return err;
}

/* The keeper thread of a session in use would not survive fork(2). */
static enum rfs_err open_first_session(struct exclusive *exclusive,
				       struct raftfs *fs)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION);
	request_set_session_ms(
		&call.request,
		(uint64_t)(fs->shared->wanted_life_ns / NS_PER_MS));
	session_limit_call(fs, &call);
	const enum rfs_err err = session_run_plain(fs, &call);

	if (err == RFS_ERR_OK)
		exclusive->first_session = call.reply->session;
	return end_call(&call, err);
}

static void end_first_session(struct exclusive *exclusive, struct raftfs *fs)
{
	(void)!owner_end_session(&fs->shared->channel, NULL,
				 exclusive->first_session,
				 clock_raw_ns() + NS_PER_SEC);
	exclusive->first_session = 0;
}

/* With LOCKED, *renewed is the stamp of the other owner's last renewal. */
static enum rfs_err take_once(struct exclusive *exclusive, struct raftfs *fs,
			      bool is_mounted, uint64_t *renewed)
{
	enum rfs_err err = RFS_ERR_OK;
	uint64_t session = 0;
	struct call call;

	if (is_mounted)
		err = session_open(fs, &session);
	else if (exclusive->first_session == 0)
		err = open_first_session(exclusive, fs);
	if (err != RFS_ERR_OK)
		return err;
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	pthread_mutex_lock(&fs->shared->opening);
	session_limit_call(fs, &call);
	err = owner_ask(&fs->shared->owner,
			is_mounted ? session : exclusive->first_session, &call);
	pthread_mutex_unlock(&fs->shared->opening);
	if (err == RFS_ERR_LOCKED)
		*renewed = call.reply->value;
	if (err == RFS_ERR_NO_SESSION && !is_mounted)
		exclusive->first_session = 0;
	return end_call(&call, err);
}

/* The wait has an end, because a session is either renewed or expires. The last
 * renewal of a dead owner may still wait in its node at the first refusal. */
static enum rfs_err take(struct exclusive *exclusive, struct raftfs *fs,
			 bool is_mounted)
{
	uint64_t last_renewed = 0, renewed = 0;
	unsigned refusals = 0;

	for (;; usleep(ASK_AGAIN_US)) {
		const enum rfs_err err =
			take_once(exclusive, fs, is_mounted, &renewed);

		if (err == RFS_ERR_NO_SESSION)
			continue;
		if (err != RFS_ERR_LOCKED ||
		    (++refusals > 2 && renewed != last_renewed))
			return err;
		if (refusals == 1 && !is_mounted && isatty(STDERR_FILENO))
			fprintf(stderr,
				"raftfs-mount: %s; checking whether that mount "
				"is alive\n",
				raftfs_reason());
		last_renewed = renewed;
	}
}

static const char *advice_for(enum rfs_err err)
{
	return err == RFS_ERR_LOCKED ? "; unmount it there first" : "";
}

int exclusive_take(struct exclusive *exclusive, const char *dir)
{
	const enum rfs_err err = take(exclusive, exclusive->mount->fs, false);

	if (err == RFS_ERR_OK)
		return EXIT_SUCCESS;
	fprintf(stderr, "raftfs-mount: cannot mount %s exclusively: %s%s\n",
		dir != NULL ? dir : "/", raftfs_reason(), advice_for(err));
	return lockcall_is_outage(err) ? EXIT_UNREACHABLE : EXIT_FAILURE;
}

static struct owner owner_of(struct raftfs *fs, struct ownership *state)
{
	return (struct owner){
		.state = state,
		.channel = &fs->shared->channel,
		.tickets = &fs->shared->tickets,
		.dir = subdir_root(),
		.mountpoint = mountstate->head.mountpoint,
	};
}

enum rfs_err exclusive_take_again(struct raftfs *fs)
{
	struct exclusive taker = {.first_session = 0};
	struct ownership taken = {.token = 0};

	fs->shared->owner = owner_of(fs, &taken);
	const enum rfs_err err = take(&taker, fs, false);

	if (err == RFS_ERR_OK)
		mountstate->head.ownership.token = taken.token;
	end_first_session(&taker, fs);
	fs->shared->owner.state = NULL;
	return err;
}

/* --- the thread --- */

static int64_t retire_first_session(void *ctx)
{
	const struct ownership *state = &mountstate->head.ownership;
	struct exclusive *exclusive = ctx;

	if (state->is_stopped)
		return -1;
	/* A session comes into use only once the ownership names it. */
	if (session_in_use(exclusive->mount->fs) == 0)
		return LOOK_NS;
	end_first_session(exclusive, exclusive->mount->fs);
	return -1;
}

void exclusive_init(struct exclusive *exclusive, struct mount *mount)
{
	exclusive->mount = mount;
	mount->fs->shared->owner =
		owner_of(mount->fs, &mountstate->head.ownership);
	owner_follow_cluster(&mount->fs->shared->owner);
	worker_thread_init(&exclusive->thread, retire_first_session, exclusive);
}

void exclusive_start(struct exclusive *exclusive)
{
	if (exclusive->first_session != 0)
		(void)worker_thread_wake(&exclusive->thread);
}

void exclusive_fini(struct exclusive *exclusive)
{
	if (exclusive->mount == NULL)
		return;
	worker_thread_stop(&exclusive->thread);
	end_first_session(exclusive, exclusive->mount->fs);
}

/* --- drivers --- */

/* Under fs->shared->opening. */
static enum rfs_err create_note(struct raftfs *fs)
{
	struct owner *owner = &fs->shared->owner;
	char reason[CALL_REASON_MAX];
	uint64_t id;

	randombytes_buf(&id, sizeof(id));
	id |= 1;
	owner->state->session = session_in_use(fs);
	const enum rfs_err err = session_note_create(
		owner->mountpoint, id, owner->state->session,
		channel_mark(owner->channel), &owner->note_fd);

	if (err == RFS_ERR_OK) {
		owner->state->note_id = id;
		return err;
	}
	snprintf(reason, sizeof(reason),
		 "cannot note the session beside the mount point: %s",
		 err == RFS_ERR_IO ? strerror(errno) : rfs_err_text(err));
	session_set_reason(reason);
	return err;
}

static enum rfs_err ensure_note(struct raftfs *fs)
{
	if (fs->shared->owner.state->note_id != 0)
		return RFS_ERR_OK;
	pthread_mutex_lock(&fs->shared->opening);
	const enum rfs_err err = fs->shared->owner.state->note_id == 0
					 ? create_note(fs)
					 : RFS_ERR_OK;

	pthread_mutex_unlock(&fs->shared->opening);
	return err;
}

/* A client that may not change the directory needs no owner. */
static enum rfs_err own_volume(struct exclusive *exclusive, struct raftfs *fs)
{
	const struct ownership *state = &mountstate->head.ownership;
	const enum rfs_err err =
		state->token != 0 ? RFS_ERR_OK : take(exclusive, fs, true);

	if (err != RFS_ERR_ROFS && err != RFS_ERR_ACCESS)
		return err;
	log_warn("this mount does not own its volume: %s", raftfs_reason());
	return RFS_ERR_OK;
}

void exclusive_answer(struct exclusive *exclusive, const char *verb,
		      char reply[MOUNTCTL_TEXT_BYTES])
{
	const struct ownership *state = &mountstate->head.ownership;
	struct raftfs *fs = exclusive->mount->fs;
	struct raftfs brief = session_within(fs, DRIVER_NS);
	enum rfs_err err = ensure_note(&brief);

	if (err == RFS_ERR_OK && strcmp(verb, MOUNTCTL_VOLUME_OWN) == 0)
		err = own_volume(exclusive, &brief);
	if (err == RFS_ERR_OK && strcmp(verb, MOUNTCTL_VOLUME_STOP) == 0)
		owner_stop(&fs->shared->owner, OWNER_RELEASED);
	(void)worker_thread_wake(&exclusive->thread);
	if (state->is_stopped)
		snprintf(reply, MOUNTCTL_TEXT_BYTES, "%s",
			 state->is_quiet ? MOUNTCTL_QUIET : MOUNTCTL_STOPPED);
	else if (err == RFS_ERR_OK)
		snprintf(reply, MOUNTCTL_TEXT_BYTES, MOUNTCTL_DONE);
	else
		snprintf(reply, MOUNTCTL_TEXT_BYTES, MOUNTCTL_REFUSED "%s%s",
			 raftfs_reason(), advice_for(err));
}
