/* The threads that open, renew and use a session. */
#include "client/lib/session.h"

#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/lib/broker_call.h"
#include "client/lib/control.h"
#include "client/lib/core/applock.h"
#include "client/lib/core/exchange.h"
#include "client/lib/introduce.h"
#include "client/lib/node_release.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/pastino.h"
#include "common/units.h"
#include "proto/file_op.h"
#include "proto/request_fields.h"

#define CLOSE_LIMIT_NS	 NS_PER_SEC
#define UMOUNT_LIMIT_NS	 NS_PER_SEC
#define RELEASE_LIMIT_NS NS_PER_SEC
#define LEADER_LOOK_NS	 (5 * NS_PER_SEC)

#define OLD(name) DISTRIBUTED_FS__OLD_STATE__OLD_##name
/* The pause before a read that has given way begins again. */
#define READ_AGAIN_US 200000u

/* raftfs_reason() takes no argument. */
static _Thread_local char last_reason[CHANNEL_REASON_MAX];

uint64_t session_file_fence(struct raftfs *fs, uint64_t ino)
{
	pthread_mutex_lock(&fs->shared->channel.lock);
	const uint64_t session = fences_get(&fs->shared->fences, ino);

	pthread_mutex_unlock(&fs->shared->channel.lock);
	return session;
}

enum rfs_err session_fence_file(struct raftfs *fs, uint64_t ino,
				uint64_t session)
{
	enum rfs_err err = RFS_ERR_OK;

	pthread_mutex_lock(&fs->shared->channel.lock);
	if (session != 0)
		err = fences_set(&fs->shared->fences, ino, session);
	else
		fences_remove(&fs->shared->fences, ino);
	pthread_mutex_unlock(&fs->shared->channel.lock);
	return err;
}

void session_move_fence(struct raftfs *fs, uint64_t ino, uint64_t session)
{
	pthread_mutex_lock(&fs->shared->channel.lock);
	fences_move(&fs->shared->fences, ino, session);
	pthread_mutex_unlock(&fs->shared->channel.lock);
}

void session_set_reason(const char *reason)
{
	snprintf(last_reason, sizeof(last_reason), "%s", reason);
}

const char *raftfs_reason(void)
{
	return last_reason;
}

int64_t session_slowed_ns(const struct raftfs *fs)
{
	return inflight_excused_ns(&fs->shared->channel.inflight,
				   fs->limit_ns == 0);
}

int64_t session_limit_ns(const struct raftfs *fs)
{
	return fs->limit_ns != 0 ? fs->limit_ns : fs->shared->timeout_ns;
}

int64_t session_deadline_ns(const struct raftfs *fs)
{
	return units_add_sat(clock_raw_ns(), session_limit_ns(fs));
}

void session_limit_call(const struct raftfs *fs, struct call *call)
{
	call->deadline_ns = session_deadline_ns(fs);
	call->is_patient = fs->limit_ns == 0;
}

int64_t session_file_ns(const struct raftfs *fs)
{
	const int64_t offset_ns = fs->shared->file_offset_ns;

	return offset_ns != 0 ? clock_raw_ns() + offset_ns : 0;
}

/* Under channel.lock. */
static struct session_lease *lease_of(struct raftfs *fs)
{
	return &fs->shared->channel.inflight.session;
}

uint64_t session_in_use(struct raftfs *fs)
{
	pthread_mutex_lock(&fs->shared->channel.lock);
	uint64_t session = lease_of(fs)->id;

	pthread_mutex_unlock(&fs->shared->channel.lock);
	return session;
}

bool session_export(struct raftfs *fs, struct dial_export *export)
{
	pthread_mutex_lock(&fs->shared->channel.lock);
	const bool is_known = fs->shared->channel.inflight.connected ||
			      fs->shared->broker != NULL;

	*export = fs->shared->channel.export;
	pthread_mutex_unlock(&fs->shared->channel.lock);
	return is_known;
}

enum rfs_err session_run_plain(struct raftfs *fs, struct call *call)
{
	const DistributedFs__FileOp op = call->request.op;
	uint8_t self[WIRE_NOTE_MAX_BYTES];

	if (op == DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION ||
	    op == DISTRIBUTED_FS__FILE_OP__OP_RENEW_SESSION)
		call->request.note = (ProtobufCBinaryData){
			introduce_self(fs->shared->mount_point,
				       fs->shared->mount_options, self),
			self};
	call->asker = &fs->asker;
	(void)!channel_run(&fs->shared->channel, call);
	call->request.note = (ProtobufCBinaryData){0, NULL};
	return node_release_check(&fs->shared->channel, call);
}

/* Under the channel's lock. Returns the time for the session's lease, after
 * telling the lease of a pause. */
static int64_t lease_now_ns(struct raftfs *fs)
{
	const int64_t paused_ns = clock_paused_ns();
	const int64_t boot_ns = clock_boot_ns();

	session_lease_note_pauses(lease_of(fs), paused_ns, boot_ns);
	return boot_ns;
}

/* A call that renews this session, or opens one. */
static void lease_call_init(struct raftfs *fs, struct call *call,
			    uint64_t session, int64_t deadline_ns)
{
	call_init(call, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	pthread_mutex_lock(&fs->shared->channel.lock);
	session_lease_ask(call, session, lease_now_ns(fs));
	pthread_mutex_unlock(&fs->shared->channel.lock);
	call->deadline_ns = deadline_ns;
}

static void lease_granted(struct raftfs *fs, const struct call *call,
			  bool inherits)
{
	pthread_mutex_lock(&fs->shared->channel.lock);
	const struct session_lease previous = *lease_of(fs);

	if (!owner_is_stopped(&fs->shared->owner))
		session_lease_granted(lease_of(fs), call);
	if (inherits)
		session_lease_inherit(lease_of(fs), &previous);
	session_lease_align(lease_of(fs), call, clock_boot_ns());
	if (fs->shared->succession != NULL)
		fs->shared->succession->session = lease_of(fs)->id;
	pthread_mutex_unlock(&fs->shared->channel.lock);
}

static enum rfs_err renew(struct raftfs *fs, uint64_t session,
			  int64_t within_ns, bool is_patient)
{
	struct call call;

	if (session == 0 || session_in_use(fs) != session)
		return RFS_ERR_NO_SESSION;
	lease_call_init(fs, &call, session,
			units_add_sat(clock_raw_ns(), within_ns));
	call.is_patient = is_patient;
	enum rfs_err err = session_run_plain(fs, &call);

	if (err == RFS_ERR_OK)
		lease_granted(fs, &call, false);
	if (err == RFS_ERR_NOT_OWNER && fs->shared->owner.state != NULL)
		owner_stop(&fs->shared->owner, call.reason);
	call_fini(&call);
	return err;
}

enum rfs_err session_renew(struct raftfs *fs, uint64_t session)
{
	return renew(fs, session, fs->shared->timeout_ns, fs->limit_ns == 0);
}

enum rfs_err session_send_notes(struct raftfs *fs, struct bytes notes,
				uint64_t roll_call)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_NOTES);
	call.request.data =
		(ProtobufCBinaryData){notes.bytes, (uint8_t *)notes.data};
	call.request.cookie = roll_call;
	call.deadline_ns = clock_raw_ns() + SESSION_LEASE_RENEW_LIMIT_NS;
	const enum rfs_err err = session_run_plain(fs, &call);

	call_fini(&call);
	return err;
}

void session_flushed(struct raftfs *fs)
{
	struct call call;

	if (!channel_flushed(&fs->shared->channel))
		return;
	/* Any request will do, and its answer does not matter. */
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	call.deadline_ns = units_add_sat(clock_raw_ns(), CLOSE_LIMIT_NS);
	(void)!session_run_plain(fs, &call);
	call_fini(&call);
}

/* A node refuses OP_NONE at once, also without a majority. */
bool session_node_is_too_old(struct raftfs *fs)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	call.request.stale_ms = UINT32_MAX;
	call.deadline_ns = units_add_sat(clock_raw_ns(), RELEASE_LIMIT_NS);
	const bool is_too_old = session_run_plain(fs, &call) == RFS_ERR_VERSION;

	if (is_too_old)
		session_set_reason(call.reason);
	call_fini(&call);
	return is_too_old;
}

void session_prefer_leader(struct raftfs *fs)
{
	const struct endpoints *endpoints = &fs->shared->channel.endpoints;

	if (endpoints->count > 1 && !session_is_remote(fs))
		channel_prefer(&fs->shared->channel, control_leader(endpoints));
}

int64_t session_end_boot_ns(struct raftfs *fs, uint64_t session)
{
	pthread_mutex_lock(&fs->shared->channel.lock);
	const int64_t end_ns = session_lease_end_ns(lease_of(fs), session);

	pthread_mutex_unlock(&fs->shared->channel.lock);
	return end_ns;
}

void session_renew_eagerly(struct raftfs *fs)
{
	pthread_mutex_lock(&fs->shared->channel.lock);
	lease_of(fs)->is_eager = true;
	pthread_mutex_unlock(&fs->shared->channel.lock);
}

uint64_t session_valid(struct raftfs *fs)
{
	pthread_mutex_lock(&fs->shared->channel.lock);
	const uint64_t session =
		session_lease_valid(lease_of(fs), lease_now_ns(fs));

	pthread_mutex_unlock(&fs->shared->channel.lock);
	return session;
}

uint64_t session_doubted(struct raftfs *fs)
{
	pthread_mutex_lock(&fs->shared->channel.lock);
	(void)lease_now_ns(fs);
	const uint64_t session = session_lease_doubted(lease_of(fs));

	pthread_mutex_unlock(&fs->shared->channel.lock);
	return session;
}

/* A program takes 0 for the loss of its locks, so a doubt is settled first. */
uint64_t raftfs_session(struct raftfs *fs)
{
	const uint64_t session = session_valid(fs);

	if (session != 0)
		return session;
	(void)renew(fs, session_doubted(fs), SESSION_LEASE_RENEW_LIMIT_NS,
		    false);
	return session_valid(fs);
}

enum rfs_err session_confirm(struct raftfs *fs, uint64_t session)
{
	return session != 0 && session_valid(fs) == session
		       ? RFS_ERR_OK
		       : session_renew(fs, session);
}

bool session_is_superseded(struct raftfs *fs, uint64_t session)
{
	pthread_mutex_lock(&fs->shared->channel.lock);
	const bool is = session < lease_of(fs)->latest_id &&
			!session_lease_continues(lease_of(fs), session);

	pthread_mutex_unlock(&fs->shared->channel.lock);
	return is;
}

enum rfs_err session_confirm_locks(struct raftfs *fs, uint64_t session)
{
	enum rfs_err err = RFS_ERR_NO_SESSION;
	uint64_t in_use;

	while (err == RFS_ERR_NO_SESSION &&
	       !session_is_superseded(fs, session)) {
		err = session_open(fs, &in_use);
		if (err == RFS_ERR_OK)
			err = session_confirm(fs, in_use);
	}
	return session_is_superseded(fs, session) ? RFS_ERR_NO_SESSION : err;
}

static void keep_session(struct raftfs *fs)
{
	void (*end_doubts)(struct raftfs *fs) = fs->shared->end_doubts;
	struct raftfs brief = session_within(fs, SESSION_LEASE_RENEW_LIMIT_NS);

	pthread_mutex_lock(&fs->shared->channel.lock);
	const uint64_t due = session_lease_due(lease_of(fs), lease_now_ns(fs));

	pthread_mutex_unlock(&fs->shared->channel.lock);
	if (due == 0)
		channel_turn(&fs->shared->channel, 0);
	else if (renew(fs, due, SESSION_LEASE_RENEW_LIMIT_NS, false) !=
		 RFS_ERR_OK)
		return;
	if (end_doubts != NULL)
		end_doubts(&brief);
}

/* The renewal updates the profile, or tells a fenced client of its fence. */
static void answer_roll_call(struct raftfs *fs)
{
	const struct session_guard *guard = &fs->shared->guard;
	const uint64_t index =
		atomic_exchange(&fs->shared->channel.roll_call, 0);

	if (index == 0 ||
	    renew(fs, session_in_use(fs), SESSION_LEASE_RENEW_LIMIT_NS,
		  false) != RFS_ERR_OK)
		return;
	if (guard->roll_call != NULL)
		guard->roll_call(guard->ctx, index);
	else
		(void)!session_send_notes(fs, (struct bytes){0}, index);
}

static void *keeper(void *arg)
{
	struct raftfs *fs = arg;
	struct pollfd stop = {.fd = fs->shared->stop_fd, .events = POLLIN};
	int64_t looked_ns = clock_raw_ns();

	for (;;) {
		pthread_mutex_lock(&fs->shared->channel.lock);
		const int64_t tick_ns =
			session_lease_tick_ns(lease_of(fs), lease_now_ns(fs));

		pthread_mutex_unlock(&fs->shared->channel.lock);
		if (poll(&stop, 1, (int)(tick_ns / NS_PER_MS)) > 0)
			return NULL;
		int64_t now_ns = clock_raw_ns();

		if (now_ns - looked_ns >= LEADER_LOOK_NS) {
			session_prefer_leader(fs);
			looked_ns = now_ns;
		}
		keep_session(fs);
		answer_roll_call(fs);
		void (*turn)(struct raftfs *fs) = fs->shared->turn;

		if (turn != NULL)
			turn(fs);
	}
}

/* Under fs->shared->opening. */
static void start_keeper(struct raftfs *fs)
{
	if (!fs->shared->keeper_started)
		fs->shared->keeper_started =
			pthread_create(&fs->shared->keeper, NULL, keeper,
				       &fs->shared->own) == 0;
}

static void open_call_init(struct raftfs *fs, struct call *call,
			   int64_t deadline_ns)
{
	lease_call_init(fs, call, 0, deadline_ns);
	call->request.flags = fs->shared->flags;
	request_set_session_ms(
		&call->request,
		(uint64_t)(fs->shared->wanted_life_ns / NS_PER_MS));
}

static void warn_of_other_life(const struct raftfs *fs)
{
	const int64_t wanted_ms = fs->shared->wanted_life_ns / NS_PER_MS;
	const int64_t life_ms = session_life_ns(fs) / NS_PER_MS;

	if (life_ms < wanted_ms)
		log_warn("session=%gs has no effect: the cluster's "
			 "session_timeout is shorter; the session lasts %gs",
			 (double)wanted_ms / 1000, (double)life_ms / 1000);
}

static void close_session(struct raftfs *fs, uint64_t session)
{
	(void)!owner_end_session(&fs->shared->channel, NULL, session,
				 units_add_sat(clock_raw_ns(), CLOSE_LIMIT_NS));
}

/* `call` has opened a session. A refused one would delay removals (F14). */
static enum rfs_err admit_session(struct raftfs *fs, struct call *call)
{
	const enum rfs_err err = owner_admit(&fs->shared->owner, &fs->asker,
					     call->reply->session,
					     call->deadline_ns, call->reason);

	if (err != RFS_ERR_OK)
		close_session(fs, call->reply->session);
	return err;
}

/* Under fs->shared->opening: `call` has opened a session, which comes into use
 * unless the guard refuses. */
static enum rfs_err adopt_session(struct raftfs *fs, struct call *call)
{
	const struct session_guard *guard = &fs->shared->guard;
	struct session_change change = {.session = call->reply->session,
					.previous = lease_of(fs)->latest_id};

	fs->shared->opened = call;
	const enum rfs_err err =
		guard->before_session != NULL
			? guard->before_session(guard->ctx, fs, &change)
			: RFS_ERR_OK;

	fs->shared->opened = NULL;
	if (err == RFS_ERR_NOT_OWNER)
		close_session(fs, change.session);
	if (err != RFS_ERR_OK) {
		fs->shared->abandoned = change.session;
		return err;
	}
	fs->shared->owner.admitted = change.session;
	lease_granted(fs, call, change.keeps_all);
	warn_of_other_life(fs);
	start_keeper(fs);
	return RFS_ERR_OK;
}

/* An abandoned session may have locks that the next one needs. Otherwise
 * opening twice is harmless: the first session expires unused. */
static enum rfs_err ensure_session(struct raftfs *fs, struct call *wanting)
{
	struct call call;

	pthread_mutex_lock(&fs->shared->opening);
	enum rfs_err err = owner_check(&fs->shared->owner, wanting->reason);

	if (err != RFS_ERR_OK || session_in_use(fs) != 0)
		goto out;
	err = owner_end_session(&fs->shared->channel, &fs->asker,
				fs->shared->abandoned, wanting->deadline_ns);
	if (lockcall_is_outage(err))
		goto out;
	fs->shared->abandoned = 0;
	open_call_init(fs, &call, wanting->deadline_ns);
	call.is_patient = wanting->is_patient;
	call.request.uid = wanting->request.uid;
	call.request.gid = wanting->request.gid;
	err = session_run_plain(fs, &call);
	if (err == RFS_ERR_OK)
		err = admit_session(fs, &call);
	if (err == RFS_ERR_OK)
		err = adopt_session(fs, &call);
	if (err != RFS_ERR_OK)
		memcpy(wanting->reason, call.reason, sizeof(call.reason));
	call_fini(&call);
out:
	pthread_mutex_unlock(&fs->shared->opening);
	return err;
}

uint64_t session_ensure(struct raftfs *fs, int64_t deadline_ns)
{
	struct call wanting;

	call_init(&wanting, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	wanting.deadline_ns = deadline_ns;
	(void)!ensure_session(fs, &wanting);
	call_fini(&wanting);
	pthread_mutex_lock(&fs->shared->opening);
	start_keeper(fs);
	pthread_mutex_unlock(&fs->shared->opening);
	return session_in_use(fs);
}

enum rfs_err session_open(struct raftfs *fs, uint64_t *session)
{
	struct call wanting;
	enum rfs_err err = RFS_ERR_OK;

	call_init(&wanting, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	session_limit_call(fs, &wanting);
	while (err == RFS_ERR_OK && (*session = session_in_use(fs)) == 0)
		err = ensure_session(fs, &wanting);
	if (err != RFS_ERR_OK)
		session_set_reason(wanting.reason);
	call_fini(&wanting);
	return err;
}

static void identify(struct raftfs *fs, struct call *call)
{
	tickets_show(&fs->shared->tickets, &call->request);
	call->request.is_auxiliary = fs->shared->is_auxiliary;
	if (session_is_remote(fs)) {
		call->request.mounted = fs->shared->mounted;
		call->request.kernel_checked = fs->shared->kernel_checked;
		asker_name(&fs->asker, &call->request);
	} else if (pastino_is(call->request.ino) &&
		   call->request.op != DISTRIBUTED_FS__FILE_OP__OP_READ &&
		   asker_uid(&fs->asker) != geteuid()) {
		/* A mount's kernel does not know who may read a private moment,
		 * so the node must check the mount's caller. */
		asker_name(&fs->asker, &call->request);
	}
}

/* The keeper renews only a session in use. On a slow link, the versions of many
 * files take longer than a session lasts. */
static enum rfs_err renew_opened(struct raftfs *fs)
{
	struct call *opened = fs->shared->opened;
	struct call call;

	if (clock_boot_ns() - opened->asked_boot_ns < session_life_ns(fs) / 3)
		return RFS_ERR_OK;
	lease_call_init(fs, &call, opened->reply->session,
			session_deadline_ns(fs));
	const enum rfs_err err = session_run_plain(fs, &call);

	if (err == RFS_ERR_OK)
		opened->asked_boot_ns = call.asked_boot_ns;
	call_fini(&call);
	return err == RFS_ERR_NO_SESSION ? RFS_ERR_TIMEDOUT : err;
}

enum rfs_err session_version(struct raftfs *fs, uint64_t ino, uint64_t *version)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_GETATTR);
	call.request.ino = ino;
	/* The whole mount waits for its new session. A late change of the file
	 * counts as concurrent with the mount's own (Q9). */
	call.request.flags = OLD(ALWAYS);
	session_limit_call(fs, &call);
	identify(fs, &call);
	const enum rfs_err err = session_run_plain(fs, &call);

	if (err == RFS_ERR_OK)
		*version = call.reply->attr != NULL ? call.reply->attr->version
						    : UINT64_MAX;
	call_fini(&call);
	if (lockcall_is_outage(err))
		return err;
	const enum rfs_err renewed = renew_opened(fs);

	return renewed != RFS_ERR_OK ? renewed : err;
}

enum rfs_err session_reclaim(struct raftfs *fs, struct lockcall *lockcall)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	enum rfs_err err = lockcall_fill(lockcall, &call);

	session_limit_call(fs, &call);
	identify(fs, &call);
	if (err == RFS_ERR_OK)
		err = session_run_plain(fs, &call);
	(void)lockcall_step(lockcall, err, &call, lockcall->session);
	call_fini(&call);
	if (lockcall_is_outage(err) || err == RFS_ERR_NO_SESSION ||
	    err == RFS_ERR_NOMEM || err == RFS_ERR_NOSPC)
		return RFS_ERR_TIMEDOUT;
	return renew_opened(fs);
}

/* latest_id changes only under fs->shared->opening, which the caller has. */
enum rfs_err session_last_index(struct raftfs *fs, uint64_t *index)
{
	const uint64_t session = lease_of(fs)->latest_id;
	struct call call;

	*index = MAX(session, fs->shared->channel.inflight.changed_index);
	if (session == 0)
		return RFS_ERR_OK;
	lease_call_init(fs, &call, session, session_deadline_ns(fs));
	const enum rfs_err err = session_run_plain(fs, &call);

	if (call.reply != NULL)
		*index = MAX(*index, call.reply->expired_index);
	call_fini(&call);
	return lockcall_is_outage(err) ? err : RFS_ERR_OK;
}

static void bind_to_fence(struct raftfs *fs, struct call *call)
{
	pthread_mutex_lock(&fs->shared->channel.lock);
	exchange_bind(&fs->shared->fences, call);
	if (call->fence == 0 && exchange_changes_tree(call) && !call->persists)
		call->fence = fs->fence;
	pthread_mutex_unlock(&fs->shared->channel.lock);
}

static enum rfs_err look_up_name(struct raftfs *fs, struct call *call,
				 uint64_t *ino)
{
	struct call look;

	call_init(&look, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	exchange_name(call, &look);
	identify(fs, &look);
	enum rfs_err err = session_run_plain(fs, &look);

	if (err == RFS_ERR_OK && look.reply->attr != NULL)
		*ino = look.reply->attr->ino;
	else
		memcpy(call->reason, look.reason, sizeof(call->reason));
	call_fini(&look);
	return err;
}

/* Under channel.lock, which is given up meanwhile. */
static struct exchange_event meet_need(struct raftfs *fs, struct call *call)
{
	struct exchange_event event = {.err = RFS_ERR_OK};
	struct channel *channel = &fs->shared->channel;

	if (call->need == CALL_NEEDS_ANSWER) {
		channel_await_end(channel, call);
	} else if (call->need == CALL_NEEDS_ROOM) {
		event.err = channel_await_room(channel, call);
	} else if (call->need == CALL_NEEDS_DISCARD) {
		call_drop_reply(call);
	} else if (call->need != CALL_NEEDS_START) {
		const int64_t before_ns = channel->inflight.paused_ns;

		channel_unlock(channel);
		event.err = call->need == CALL_NEEDS_SESSION
				    ? ensure_session(fs, call)
				    : look_up_name(fs, call, &event.ino);
		pthread_mutex_lock(&channel->lock);
		if (call->is_patient)
			call->deadline_ns = units_add_sat(
				call->deadline_ns,
				channel->inflight.paused_ns - before_ns);
	}
	event.now_ns = clock_raw_ns();
	return event;
}

/* Step the call until it has this need, or has ended. True: it has ended. */
static bool drive(struct raftfs *fs, struct call *call, enum call_need until)
{
	struct channel *channel = &fs->shared->channel;
	enum call_need need;

	call->asker = &fs->asker;
	pthread_mutex_lock(&channel->lock);
	do {
		const struct exchange_event event = meet_need(fs, call);

		/* A later process of a stopped mount inherits its session. */
		if (owner_is_stopped(&fs->shared->owner))
			lease_of(fs)->id = 0;
		need = exchange_step(&channel->inflight, &fs->shared->fences,
				     call, &event);
		if (need == CALL_NEEDS_ANSWER)
			channel_send(channel, call);
	} while (need != until && need != CALL_NEEDS_NOTHING);
	channel_unlock(channel);
	return need == CALL_NEEDS_NOTHING;
}

/* The guard's wait has a time limit of its own. */
static enum rfs_err pass_guard(struct raftfs *fs, struct call *call)
{
	const struct session_guard *guard = &fs->shared->guard;
	const bool cannot_wait =
		asker_cannot_wait(&fs->asker, &call->request, session_root(fs));
	const struct raftfs timed =
		cannot_wait ? session_within(fs, UMOUNT_LIMIT_NS) : *fs;

	if (cannot_wait &&
	    call->request.op == DISTRIBUTED_FS__FILE_OP__OP_GETATTR)
		call->request.flags |= OLD(ALWAYS);
	session_limit_call(&timed, call);
	if (guard->before_call == NULL)
		return RFS_ERR_OK;
	const enum rfs_err err = guard->before_call(guard->ctx, fs, call);

	session_limit_call(&timed, call);
	return err;
}

static void tell_ended(struct raftfs *fs, const struct call *call)
{
	const struct session_guard *guard = &fs->shared->guard;

	if (guard->after_call != NULL)
		guard->after_call(guard->ctx, call);
	if (fs->answer != NULL)
		answer_take(fs->answer, call->reply);
	if (call->err != RFS_ERR_OK)
		session_set_reason(call->reason);
	if (call->has_given_way && fs->asker.wait != NULL) {
		fs->asker.wait->is_read =
			!call->mutation &&
			(fs->asker.wait->is_read || !fs->asker.wait->is_met);
		fs->asker.wait->is_met = true;
	}
}

/* --- waiting for another mount's unsent changes --- */

static bool outwaits_holder(const struct raftfs *fs, const struct call *call)
{
	return !call->mutation && fs->limit_ns == 0 &&
	       fs->shared->reading.still_waits != NULL;
}

static int64_t gives_way_ns(const struct raftfs *fs, const struct call *call)
{
	const struct holder_wait *wait = fs->asker.wait;

	if (wait == NULL && !outwaits_holder(fs, call) &&
	    (call->mutation || !fs->shared->reading.gives_way))
		return 0;
	const bool is_at_once =
		wait != NULL && (wait->is_known || wait->is_expected ||
				 (wait->is_met && !call->mutation));

	return clock_raw_ns() + (is_at_once ? 0 : INFLIGHT_RECALL_NS);
}

static void choose_old_state(const struct raftfs *fs, struct call *call)
{
	const struct holder_wait *wait = fs->asker.wait;

	if (!file_op_has(call->request.op, FILE_OP_READS_INODE))
		return;
	call->request.flags |= wait != NULL && wait->is_for_removal
				       ? OLD(IF_FULL)
				       : fs->accepts_old;
}

/* Returns true if the read has given way, and is ready to begin again. */
static bool must_read_again(struct raftfs *fs, struct call *call)
{
	if (!call->has_given_way || !outwaits_holder(fs, call))
		return false;
	fs->shared->reading.still_waits(call->reason);
	usleep(READ_AGAIN_US);
	call_drop_reply(call);
	call->has_given_way = false;
	call->reason[0] = '\0';
	call->request.session = 0;
	free(call->request.caller_groups.data);
	call->request.caller_groups = (ProtobufCBinaryData){0, NULL};
	return true;
}

/* --- running a call --- */

/* The mount has the session, and repeats the request if a node fails. */
static enum rfs_err run_through_mount(struct raftfs *fs, struct call *call)
{
	tickets_show(&fs->shared->tickets, &call->request);
	do {
		session_limit_call(fs, call);
		call->gives_way_ns = gives_way_ns(fs, call);
	} while (broker_call_run(fs->shared->broker, call) != RFS_ERR_OK &&
		 must_read_again(fs, call));
	if (call->err == RFS_ERR_OK)
		tickets_learn(&fs->shared->tickets, call->reply);
	tell_ended(fs, call);
	return call->err;
}

enum rfs_err session_begin(struct raftfs *fs, struct call *call)
{
	choose_old_state(fs, call);
	if (fs->shared->broker != NULL)
		return run_through_mount(fs, call);
	if (call->saved == NULL && exchange_changes_tree(call))
		call->saved = fs->saved;
	if (call->mutation)
		bind_to_fence(fs, call);
	const enum rfs_err passed = pass_guard(fs, call);

	call->gives_way_ns = gives_way_ns(fs, call);
	call->request.may_wait |= fs->may_wait && !call->mutation;
	call->request.shares_syncs |=
		fs->shared->shares_syncs && call->request.data.len > 0;
	exchange_allow_old(call, fs->shared->stale_ms, fs->shared->view);
	identify(fs, call);
	call->began_boot_ns = clock_boot_ns();
	call->need = CALL_NEEDS_START;
	call->err = passed;
	if (passed == RFS_ERR_OK && !drive(fs, call, CALL_NEEDS_ANSWER))
		return RFS_ERR_OK;
	tell_ended(fs, call);
	return call->err;
}

/* An owner must not show what its successor has written. An answer is older
 * than any take-over if the mount still owns the directory afterwards (F39). */
static void confirm_read(struct raftfs *fs, struct call *call)
{
	if (call->mutation || call->is_for_status || call->reply == NULL ||
	    !owner_has_token(&fs->shared->owner) || session_valid(fs) != 0)
		return;
	enum rfs_err err =
		renew(fs, session_in_use(fs),
		      call->deadline_ns - clock_raw_ns(), call->is_patient);

	if (err == RFS_ERR_NO_SESSION)
		err = ensure_session(fs, call);
	if (err == RFS_ERR_OK)
		return;
	call_drop_reply(call);
	call->err = err;
}

enum rfs_err session_end(struct raftfs *fs, struct call *call)
{
	if (fs->shared->broker != NULL)
		return call->err;
	(void)drive(fs, call, CALL_NEEDS_NOTHING);
	while (must_read_again(fs, call)) {
		if (session_begin(fs, call) != RFS_ERR_OK)
			return call->err;
		(void)drive(fs, call, CALL_NEEDS_NOTHING);
	}
	/* A change has a session, and its opening has checked the node. */
	if (!call->mutation)
		(void)!node_release_check(&fs->shared->channel, call);
	confirm_read(fs, call);
	tell_ended(fs, call);
	if (call->err == RFS_ERR_OK && !fs->shared->channel.serves_callers)
		tickets_learn(&fs->shared->tickets, call->reply);
	if (call->err == RFS_ERR_OK && call->mutation && call->reply->ts_ns)
		fs->shared->file_offset_ns =
			call->reply->ts_ns - clock_raw_ns();
	return call->err;
}

enum rfs_err session_run(struct raftfs *fs, struct call *call)
{
	enum rfs_err err = session_begin(fs, call);

	if (err != RFS_ERR_OK)
		return err;
	return session_end(fs, call);
}

void session_close(struct raftfs *fs)
{
	const uint64_t one = 1;

	if (fs->shared->keeper_started) {
		(void)!write(fs->shared->stop_fd, &one, sizeof(one));
		pthread_join(fs->shared->keeper, NULL);
	}
	if (session_in_use(fs) != 0)
		close_session(fs, session_in_use(fs));
	applock_free_doubts(&fs->shared->doubts);
}
