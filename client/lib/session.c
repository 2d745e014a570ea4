/* Sessions: opened late, renewed in time, replaced when lost. */
#include "client/lib/session.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "client/lib/answer.h"
#include "client/lib/asker.h"
#include "client/lib/control.h"
#include "common/os/clock.h"
#include "common/units.h"

#define LIFE_DEFAULT_NS (10 * NS_PER_SEC) /* a node that does not say */
#define LIFE_MIN_NS	NS_PER_SEC
#define RENEW_LIMIT_NS	(2 * NS_PER_SEC) /* raftfs_close() may wait for it */
#define CLOSE_LIMIT_NS	NS_PER_SEC
#define UMOUNT_LIMIT_NS NS_PER_SEC
#define LEADER_LOOK_NS	(5 * NS_PER_SEC)
#define KEEPER_TURN_NS	(500 * NS_PER_MS)

static _Thread_local char last_reason[CHANNEL_REASON_MAX];
static _Thread_local uint64_t fence;
/* In place of the program's time limit, while the keeper must not wait long. */
static _Thread_local int64_t limit_ns;

void session_fence(uint64_t session)
{
	fence = session;
}

void session_set_reason(const char *reason)
{
	snprintf(last_reason, sizeof(last_reason), "%s", reason);
}

const char *raftfs_reason(void)
{
	return last_reason;
}

int64_t session_deadline_ns(const struct raftfs *fs)
{
	return units_add_sat(clock_raw_ns(),
			     limit_ns != 0 ? limit_ns : fs->timeout_ns);
}

uint64_t session_in_use(struct raftfs *fs)
{
	pthread_mutex_lock(&fs->channel.lock);
	uint64_t session = fs->channel.session;

	pthread_mutex_unlock(&fs->channel.lock);
	return session;
}

enum rfs_err session_run_plain(struct raftfs *fs, struct call *call)
{
	enum rfs_err err = channel_submit(&fs->channel, call);

	if (err != RFS_ERR_OK)
		return err;
	return channel_wait(&fs->channel, call);
}

/* The lease counts from before the request: the cluster's begins later. */
static enum rfs_err renew(struct raftfs *fs, uint64_t session, int64_t within_ns)
{
	const int64_t asked_boot_ns = clock_boot_ns();
	struct call call;

	if (session == 0 || session_in_use(fs) != session)
		return RFS_ERR_NO_SESSION;
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_RENEW_SESSION);
	call.request.session = session;
	call.deadline_ns = units_add_sat(clock_raw_ns(), within_ns);
	enum rfs_err err = session_run_plain(fs, &call);

	call_fini(&call);
	pthread_mutex_lock(&fs->channel.lock);
	if (err == RFS_ERR_OK && fs->renewed_boot_ns < asked_boot_ns)
		fs->renewed_boot_ns = asked_boot_ns;
	pthread_mutex_unlock(&fs->channel.lock);
	return err;
}

enum rfs_err session_renew(struct raftfs *fs, uint64_t session)
{
	return renew(fs, session, fs->timeout_ns);
}

void session_flushed(struct raftfs *fs)
{
	struct call call;

	if (!channel_flushed(&fs->channel))
		return;
	/* Any request will do, and its answer does not matter. */
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	call.deadline_ns = units_add_sat(clock_raw_ns(), CLOSE_LIMIT_NS);
	(void)!session_run_plain(fs, &call);
	call_fini(&call);
}

void session_prefer_leader(struct raftfs *fs)
{
	const struct endpoints *endpoints = &fs->channel.endpoints;

	if (endpoints->count > 1 && !session_is_remote(fs))
		channel_prefer(&fs->channel, control_leader(endpoints));
}

static int64_t life_ns(struct raftfs *fs)
{
	const int64_t life = fs->life_ns;

	return life > 0 ? life : LIFE_DEFAULT_NS;
}

int64_t session_end_boot_ns(struct raftfs *fs, uint64_t session)
{
	pthread_mutex_lock(&fs->channel.lock);
	const int64_t end_ns =
		session != 0 && session == fs->channel.session
			? units_add_sat(fs->renewed_boot_ns, life_ns(fs))
			: 0;

	pthread_mutex_unlock(&fs->channel.lock);
	return end_ns;
}

/* By the time that a suspended machine's sessions expire, too. */
uint64_t raftfs_session(struct raftfs *fs)
{
	const uint64_t session = session_in_use(fs);

	return clock_boot_ns() < session_end_boot_ns(fs, session) ? session : 0;
}

enum rfs_err session_confirm(struct raftfs *fs, uint64_t session)
{
	return clock_boot_ns() < session_end_boot_ns(fs, session)
		       ? RFS_ERR_OK
		       : session_renew(fs, session);
}

static void keep_session(struct raftfs *fs)
{
	const uint64_t session = session_in_use(fs);
	void (*end_doubts)(struct raftfs *fs) = fs->end_doubts;

	if (session == 0 ||
	    clock_boot_ns() - fs->renewed_boot_ns < life_ns(fs) / 3)
		channel_turn(&fs->channel, 0);
	else if (renew(fs, session, RENEW_LIMIT_NS) != RFS_ERR_OK)
		return;
	limit_ns = RENEW_LIMIT_NS;
	if (end_doubts != NULL)
		end_doubts(fs);
	limit_ns = 0;
}

static void *keeper(void *arg)
{
	struct raftfs *fs = arg;
	struct pollfd stop = {.fd = fs->stop_fd, .events = POLLIN};
	int64_t looked_ns = clock_raw_ns();

	for (;;) {
		int64_t turn_ns = life_ns(fs) / 3;

		if (turn_ns > KEEPER_TURN_NS)
			turn_ns = KEEPER_TURN_NS;
		if (poll(&stop, 1, (int)(turn_ns / NS_PER_MS)) > 0)
			return NULL;
		int64_t now_ns = clock_raw_ns();

		if (now_ns - looked_ns >= LEADER_LOOK_NS) {
			session_prefer_leader(fs);
			looked_ns = now_ns;
		}
		keep_session(fs);
		void (*turn)(struct raftfs *fs) = fs->turn;

		if (turn != NULL)
			turn(fs);
	}
}

/* Under fs->opening. */
static void start_keeper(struct raftfs *fs)
{
	if (!fs->keeper_started)
		fs->keeper_started =
			pthread_create(&fs->keeper, NULL, keeper, fs) == 0;
}

static void adopt_session(struct raftfs *fs,
			  const DistributedFs__FileReply *reply,
			  int64_t asked_boot_ns)
{
	int64_t life = LIFE_DEFAULT_NS;

	if (reply->session_timeout_ms > 0)
		life = (int64_t)reply->session_timeout_ms * NS_PER_MS;
	fs->keeps_files = reply->keeps_files;
	pthread_mutex_lock(&fs->channel.lock);
	fs->life_ns = life < LIFE_MIN_NS ? LIFE_MIN_NS : life;
	fs->renewed_boot_ns = asked_boot_ns;
	fs->channel.session = reply->session;
	fs->channel.next_seq = 1;
	pthread_mutex_unlock(&fs->channel.lock);
	start_keeper(fs);
}

/* Opening twice is harmless: the first session expires unused. */
static enum rfs_err ensure_session(struct raftfs *fs, struct call *wanting)
{
	struct call call;
	enum rfs_err err = RFS_ERR_OK;

	pthread_mutex_lock(&fs->opening);
	const int64_t asked_boot_ns = clock_boot_ns();

	if (session_in_use(fs) != 0)
		goto out;
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION);
	call.request.uid = wanting->request.uid;
	call.request.gid = wanting->request.gid;
	call.request.flags = fs->flags;
	call.deadline_ns = wanting->deadline_ns;
	err = session_run_plain(fs, &call);
	if (err == RFS_ERR_OK)
		adopt_session(fs, call.reply, asked_boot_ns);
	else
		memcpy(wanting->reason, call.reason, sizeof(call.reason));
	call_fini(&call);
out:
	pthread_mutex_unlock(&fs->opening);
	return err;
}

static void close_session(struct raftfs *fs, uint64_t session)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_CLOSE_SESSION);
	call.request.session = session;
	call.deadline_ns = units_add_sat(clock_raw_ns(), CLOSE_LIMIT_NS);
	(void)!session_run_plain(fs, &call);
	call_fini(&call);
}

void session_upgrade(struct raftfs *fs, int64_t deadline_ns)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION);
	call.request.flags = fs->flags;
	call.deadline_ns = deadline_ns;
	pthread_mutex_lock(&fs->opening);
	const int64_t asked_boot_ns = clock_boot_ns();
	enum rfs_err err = session_run_plain(fs, &call);

	if (err == RFS_ERR_OK && call.reply->keeps_files)
		adopt_session(fs, call.reply, asked_boot_ns);
	else if (err == RFS_ERR_OK)
		close_session(fs, call.reply->session);
	pthread_mutex_unlock(&fs->opening);
	call_fini(&call);
}

uint64_t session_ensure(struct raftfs *fs, int64_t deadline_ns)
{
	struct call wanting;

	call_init(&wanting, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	wanting.deadline_ns = deadline_ns;
	(void)!ensure_session(fs, &wanting);
	call_fini(&wanting);
	pthread_mutex_lock(&fs->opening);
	start_keeper(fs);
	pthread_mutex_unlock(&fs->opening);
	return session_in_use(fs);
}

enum rfs_err session_open(struct raftfs *fs, uint64_t *session)
{
	struct call wanting;
	enum rfs_err err = RFS_ERR_OK;

	call_init(&wanting, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	wanting.deadline_ns = session_deadline_ns(fs);
	while (err == RFS_ERR_OK && (*session = session_in_use(fs)) == 0)
		err = ensure_session(fs, &wanting);
	if (err != RFS_ERR_OK)
		session_set_reason(wanting.reason);
	call_fini(&wanting);
	return err;
}

static void identify(struct raftfs *fs, struct call *call)
{
	tickets_show(&fs->tickets, &call->request);
	if (session_is_remote(fs)) {
		call->request.mounted = fs->mounted;
		call->request.kernel_checked = fs->kernel_checked;
		asker_name(&call->request);
	}
}

/* The only session in which a mutation may happen; 0: any. Pins change nothing
 * that a lock protects, and must work in the next session. */
static uint64_t fence_of(struct raftfs *fs, const struct call *call)
{
	const DistributedFs__FileOp op = call->request.op;

	if (call->fence != 0)
		return call->fence;
	if (fence != 0)
		return fence;
	if (op == DISTRIBUTED_FS__FILE_OP__OP_OPEN ||
	    op == DISTRIBUTED_FS__FILE_OP__OP_RELEASE)
		return 0;
	return fences_get(&fs->fences, call->request.ino);
}

static enum rfs_err check_fence(struct raftfs *fs, struct call *call,
				uint64_t ino, uint64_t session)
{
	const uint64_t wanted = fences_get(&fs->fences, ino);

	if (wanted == 0 || wanted == session)
		return RFS_ERR_OK;
	snprintf(call->reason, sizeof(call->reason), FENCES_REASON);
	return RFS_ERR_IO;
}

static enum rfs_err check_name(struct raftfs *fs, struct call *call,
			       uint64_t dir, ProtobufCBinaryData name,
			       uint64_t session)
{
	struct call look;

	call_init(&look, DISTRIBUTED_FS__FILE_OP__OP_LOOKUP);
	look.request.ino = dir;
	look.request.name = name;
	look.deadline_ns = call->deadline_ns;
	identify(fs, &look);
	enum rfs_err err = session_run_plain(fs, &look);

	if (err == RFS_ERR_OK && look.reply->attr != NULL)
		err = check_fence(fs, call, look.reply->attr->ino, session);
	else
		memcpy(call->reason, look.reason, sizeof(call->reason));
	call_fini(&look);
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}

/* A file also changes when it gets or loses a name. To learn which file that is
 * costs a request, so it is done only while a lock is lost. Changes under a hold
 * would not pass here, so none is taken meanwhile. */
static enum rfs_err check_names(struct raftfs *fs, struct call *call,
				uint64_t session)
{
	const DistributedFs__FileRequest *request = &call->request;
	enum rfs_err err;

	if (!fences_any_shut(&fs->fences, session))
		return RFS_ERR_OK;
	switch (request->op) {
	case DISTRIBUTED_FS__FILE_OP__OP_HOLD:
	case DISTRIBUTED_FS__FILE_OP__OP_HOLD_LEASED:
		return RFS_ERR_LOCKED;
	case DISTRIBUTED_FS__FILE_OP__OP_LINK:
		return check_fence(fs, call, request->target_ino, session);
	case DISTRIBUTED_FS__FILE_OP__OP_UNLINK:
	case DISTRIBUTED_FS__FILE_OP__OP_RMDIR:
	case DISTRIBUTED_FS__FILE_OP__OP_PUT:
		return check_name(fs, call, request->ino, request->name,
				  session);
	case DISTRIBUTED_FS__FILE_OP__OP_RENAME:
		err = check_name(fs, call, request->ino, request->name,
				 session);
		return err != RFS_ERR_OK
			       ? err
			       : check_name(fs, call, request->target_ino,
					    request->target_name, session);
	default:
		return RFS_ERR_OK;
	}
}

/* It goes out in the session for which its names were checked, or not at all.
 * NO_SESSION: that one has ended meanwhile. */
static enum rfs_err submit_unfenced(struct raftfs *fs, struct call *call)
{
	const uint64_t session = session_in_use(fs);
	enum rfs_err err = session != 0 ? check_names(fs, call, session)
					: RFS_ERR_NO_SESSION;

	if (err != RFS_ERR_OK)
		return err;
	call->fence = session;
	err = channel_submit(&fs->channel, call);
	call->fence = 0;
	if (err != RFS_ERR_IO)
		return err;
	call->reason[0] = '\0';
	return RFS_ERR_NO_SESSION;
}

static enum rfs_err submit(struct raftfs *fs, struct call *call)
{
	for (;;) {
		enum rfs_err err = RFS_ERR_OK;

		if (call->mutation && session_in_use(fs) == 0)
			err = ensure_session(fs, call);
		if (err != RFS_ERR_OK)
			return err;
		err = call->mutation && call->fence == 0
			      ? submit_unfenced(fs, call)
			      : channel_submit(&fs->channel, call);
		/* Lost between the two lines above. */
		if (err != RFS_ERR_NO_SESSION)
			return err;
	}
}

/* A sync point asks for nothing but what is new. */
static bool may_be_stale(const struct call *call)
{
	return !call->mutation &&
	       call->request.op != DISTRIBUTED_FS__FILE_OP__OP_SYNC_POINT;
}

static int64_t deadline_of(const struct raftfs *fs, const struct call *call)
{
	return asker_is_unmounting(&call->request)
		       ? clock_raw_ns() + UMOUNT_LIMIT_NS
		       : session_deadline_ns(fs);
}

/* The wait for earlier changes has a time limit of its own. */
static enum rfs_err let_pass(struct raftfs *fs, struct call *call)
{
	if (call->first || fs->before_call == NULL)
		return RFS_ERR_OK;
	call->deadline_ns = deadline_of(fs, call);
	return fs->before_call(fs->before_ctx, call);
}

enum rfs_err session_begin(struct raftfs *fs, struct call *call)
{
	if (call->mutation)
		call->fence = fence_of(fs, call);
	enum rfs_err passed = let_pass(fs, call);

	call->deadline_ns = deadline_of(fs, call);
	if (may_be_stale(call))
		call->request.stale_ms = fs->stale_ms;
	if (!call->mutation)
		call->request.view = fs->view;
	identify(fs, call);
	enum rfs_err err = passed != RFS_ERR_OK ? passed : submit(fs, call);

	if (err != RFS_ERR_OK) {
		call->err = err;
		answer_take(NULL);
		session_set_reason(call->reason);
	}
	return err;
}

/* The session had expired before this request got anywhere. */
static bool may_start_over(const struct call *call)
{
	return call->err == RFS_ERR_NO_SESSION && call->mutation &&
	       !call->maybe_done && clock_raw_ns() < call->deadline_ns;
}

static void start_over(struct call *call)
{
	distributed_fs__file_reply__free_unpacked(call->reply, NULL);
	call->reply = NULL;
	call->request.session = 0;
	call->request.seq = 0;
}

/* These refusals come before the node looks for the answer to an earlier
 * attempt. The export of a remote client may have changed since then. */
static bool hides_first_answer(const struct raftfs *fs, enum rfs_err err)
{
	return err == RFS_ERR_NO_SESSION ||
	       (session_is_remote(fs) &&
		(err == RFS_ERR_ROFS || err == RFS_ERR_STALE));
}

enum rfs_err session_end(struct raftfs *fs, struct call *call)
{
	enum rfs_err err = channel_wait(&fs->channel, call);

	while (may_start_over(call)) {
		start_over(call);
		err = submit(fs, call);
		if (err != RFS_ERR_OK) {
			call->err = err;
			break;
		}
		err = channel_wait(&fs->channel, call);
	}
	answer_take(call->reply);
	if (hides_first_answer(fs, err) && call->mutation && call->maybe_done)
		err = RFS_ERR_UNKNOWN;
	if (err != RFS_ERR_OK)
		session_set_reason(call->reason);
	else
		tickets_learn(&fs->tickets, call->reply);
	return err;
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

	if (fs->keeper_started) {
		(void)!write(fs->stop_fd, &one, sizeof(one));
		pthread_join(fs->keeper, NULL);
	}
	if (session_in_use(fs) != 0)
		close_session(fs, session_in_use(fs));
	for (struct session_doubt *next; fs->doubts; fs->doubts = next) {
		next = fs->doubts->next;
		free(fs->doubts);
	}
}
