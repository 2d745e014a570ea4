/* Keeps the grants, and joins and splits the packets of their requests. */
#include "client/mount/broker/broker.h"

#include <sodium.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/mount/base/caller.h"
#include "client/mount/base/mountstate.h"
#include "client/mount/broker/broker_scope.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/units.h"

#define USER_GRANTS_MAX (BROKER_GRANTS_MAX / 4)
/* A running request occupies one of the 32 workers. Up to 16 others may wait
 * for the object store (E9h). */
#define RUNNING_MAX	 12u
#define USER_RUNNING_MAX BROKER_LANES

/* After this time the kernel must check the caller's mount again. */
#define GRANT_NS (5 * NS_PER_SEC)
/* After this time without a new grant, the program loses its session. */
#define IDLE_NS (60 * NS_PER_SEC)
#define LOOK_NS NS_PER_SEC

#define PART_BYTES ((uint32_t)sizeof(((struct broker_packet *)NULL)->data))

/* --- grants; all but the public functions are called under the lock --- */

static void clear_lane(struct broker_lane *lane)
{
	free(lane->data);
	*lane = (struct broker_lane){.data = NULL};
}

static unsigned int count_running(const struct broker_grant *grant)
{
	unsigned int count = 0;

	for (size_t i = 0; i < BROKER_LANES; i++)
		count += grant->lanes[i].is_running;
	return count;
}

/* The lock is given up meanwhile. The grant counts until it is closed. */
static void close_grant(struct broker *broker, struct broker_grant *grant)
{
	grant->has_ended = true;
	pthread_mutex_unlock(&broker->lock);
	raftfs_close(grant->fs);
	pthread_mutex_lock(&broker->lock);
	for (size_t i = 0; i < BROKER_LANES; i++)
		clear_lane(&grant->lanes[i]);
	*grant = (struct broker_grant){.is_used = false};
}

static bool is_abandoned(const struct broker_grant *grant)
{
	return grant->is_used && count_running(grant) == 0 &&
	       (grant->has_ended ||
		clock_raw_ns() - grant->granted_raw_ns > IDLE_NS ||
		(grant->process != 0 && !caller_is_alive(grant->process)));
}

static int64_t close_abandoned(void *ctx)
{
	struct broker *broker = ctx;
	bool has_some = false;

	pthread_mutex_lock(&broker->lock);
	for (size_t i = 0; i < BROKER_GRANTS_MAX; i++) {
		if (is_abandoned(&broker->grants[i]))
			close_grant(broker, &broker->grants[i]);
		has_some |= broker->grants[i].is_used;
	}
	pthread_mutex_unlock(&broker->lock);
	return has_some ? LOOK_NS : -1;
}

static struct broker_grant *find_grant(struct broker *broker, uid_t uid,
				       uint64_t number)
{
	for (size_t i = 0; i < BROKER_GRANTS_MAX; i++) {
		struct broker_grant *grant = &broker->grants[i];

		if (grant->is_used && !grant->has_ended && grant->uid == uid &&
		    grant->number == number)
			return grant;
	}
	return NULL;
}

/* NULL: a limit is reached. */
static struct broker_grant *find_place(struct broker *broker, uid_t uid)
{
	struct broker_grant *place = NULL;
	unsigned int own_count = 0;

	for (size_t i = 0; i < BROKER_GRANTS_MAX; i++) {
		struct broker_grant *grant = &broker->grants[i];

		if (!grant->is_used)
			place = grant;
		own_count += grant->is_used && grant->uid == uid;
	}
	return own_count < USER_GRANTS_MAX ? place : NULL;
}

int broker_grant(struct broker *broker, const struct asker *caller,
		 uint64_t top, const char *name, bool changes)
{
	if (strncmp(name, BROKER_XATTR, strlen(BROKER_XATTR)) != 0)
		return 0;
	const uint64_t number = strtoull(name + strlen(BROKER_XATTR), NULL, 16);
	const pid_t process = caller_process(caller->thread);

	pthread_mutex_lock(&broker->lock);
	struct broker_grant *grant = find_grant(broker, caller->uid, number);
	const bool is_new = grant == NULL;

	if (is_new)
		grant = find_place(broker, caller->uid);
	if (grant != NULL) {
		grant->is_used = true;
		grant->uid = caller->uid;
		grant->number = number;
		grant->process = process;
		grant->top = top;
		grant->changes = changes;
		grant->granted_raw_ns = clock_raw_ns();
	}
	pthread_mutex_unlock(&broker->lock);
	if (is_new && grant != NULL)
		(void)worker_thread_wake(&broker->closer);
	return grant != NULL ? BROKER_GRANTED : EAGAIN;
}

/* --- a request, without the lock --- */

/* NULL: memory or descriptors are lacking. */
static struct raftfs *connection_of(struct broker *broker,
				    struct broker_grant *grant)
{
	pthread_mutex_lock(&broker->opening);
	if (grant->fs == NULL)
		(void)!open_for_callers(broker->mount_fs,
					mountstate->head.source, &grant->fs);
	struct raftfs *fs = grant->fs;

	pthread_mutex_unlock(&broker->opening);
	return fs;
}

/* Replaces the request in the lane by its answer. Returns 0 or an errno. */
static int answer_request(const struct broker_scope *scope, uint32_t head_bytes,
			  struct broker_lane *lane)
{
	DistributedFs__FileRequest *asked =
		distributed_fs__file_request__unpack(NULL, head_bytes,
						     lane->data);

	if (asked == NULL)
		return EINVAL;
	DistributedFs__FileRequest whole = *asked;
	size_t bytes;

	whole.data = (ProtobufCBinaryData){lane->total_bytes - head_bytes,
					   lane->data + head_bytes};
	uint8_t *answer = broker_scope_answer(scope, &whole, &bytes);

	distributed_fs__file_request__free_unpacked(asked, NULL);
	if (answer == NULL)
		return ENOMEM;
	free(lane->data);
	lane->data = answer;
	lane->total_bytes = (uint32_t)bytes;
	return 0;
}

/* --- packets, under the lock; these return 0 or an errno --- */

static bool may_run(const struct broker *broker, uid_t uid)
{
	unsigned int count = 0, own_count = 0;

	for (size_t i = 0; i < BROKER_GRANTS_MAX; i++) {
		const struct broker_grant *grant = &broker->grants[i];

		count += count_running(grant);
		own_count += grant->uid == uid ? count_running(grant) : 0;
	}
	return count < RUNNING_MAX && own_count < USER_RUNNING_MAX;
}

/* The lock is given up meanwhile. */
static int run(struct broker *broker, struct broker_grant *grant,
	       const struct asker *caller, const struct broker_packet *packet)
{
	struct broker_lane *lane = &grant->lanes[packet->lane];
	struct broker_scope scope = {
		.mount_fs = broker->mount_fs,
		.fs = {.asker = *caller,
		       .limit_ns = MIN(MAX(packet->limit_ms, 1) * NS_PER_MS,
				       RAFTFS_TIMEOUT_NS)},
		.top = grant->top,
		.changes = grant->changes,
		.is_anonymous = broker->is_anonymous,
		.secret = mountstate->head.broker_secret,
		.epoch = mountstate->head.last_old_handle,
	};
	int eno = ENOMEM;

	if (clock_raw_ns() - grant->granted_raw_ns > GRANT_NS)
		return EKEYEXPIRED;
	if (!may_run(broker, grant->uid))
		return EAGAIN;
	lane->is_running = true;
	pthread_mutex_unlock(&broker->lock);
	const struct raftfs *fs = connection_of(broker, grant);

	/* The kernel does not repeat an ioctl that has given way. */
	scope.fs.asker.wait = NULL;
	if (fs != NULL) {
		scope.fs.shared = fs->shared;
		eno = answer_request(&scope, packet->head_bytes, lane);
	}
	pthread_mutex_lock(&broker->lock);
	lane->is_running = false;
	lane->has_answer = eno == 0;
	lane->done_bytes = 0;
	return eno;
}

static int take_part(struct broker_lane *lane,
		     const struct broker_packet *packet)
{
	if (packet->head_bytes > BROKER_HEAD_BYTES_MAX ||
	    packet->head_bytes > packet->total_bytes ||
	    packet->total_bytes - packet->head_bytes > BROKER_DATA_BYTES_MAX)
		return EINVAL;
	if (packet->offset == 0) {
		clear_lane(lane);
		lane->total_bytes = packet->total_bytes;
		lane->data = malloc(lane->total_bytes + 1);
		if (lane->data == NULL)
			return ENOMEM;
	}
	if (lane->data == NULL || lane->has_answer ||
	    packet->offset != lane->done_bytes ||
	    packet->total_bytes != lane->total_bytes)
		return EAGAIN;
	const uint32_t bytes =
		MIN(lane->total_bytes - lane->done_bytes, PART_BYTES);

	memcpy(lane->data + lane->done_bytes, packet->data, bytes);
	lane->done_bytes += bytes;
	return 0;
}

static void give_part(struct broker_lane *lane, struct broker_packet *packet,
		      size_t *bytes)
{
	const uint32_t part_bytes =
		MIN(lane->total_bytes - lane->done_bytes, PART_BYTES);

	memcpy(packet->data, lane->data + lane->done_bytes, part_bytes);
	packet->total_bytes = lane->total_bytes;
	*bytes += part_bytes;
	lane->done_bytes += part_bytes;
	if (lane->done_bytes == lane->total_bytes)
		clear_lane(lane);
}

/* A lane that lacks the earlier parts belongs to a newer grant. */
static int serve_lane(struct broker *broker, struct broker_grant *grant,
		      const struct asker *caller, struct broker_packet *packet,
		      size_t *bytes)
{
	struct broker_lane *lane = &grant->lanes[packet->lane];
	int eno = 0;

	if (lane->is_running)
		return EINVAL;
	if (packet->step == BROKER_SEND) {
		eno = take_part(lane, packet);
		if (eno == 0 && lane->done_bytes == lane->total_bytes)
			eno = run(broker, grant, caller, packet);
	} else if (!lane->has_answer || packet->offset != lane->done_bytes) {
		eno = EAGAIN;
	}
	if (eno != 0)
		clear_lane(lane);
	else if (lane->has_answer)
		give_part(lane, packet, bytes);
	return eno;
}

int broker_serve(struct broker *broker, const struct asker *caller,
		 struct broker_packet *packet, size_t *bytes)
{
	int eno = 0;

	if (packet->lane >= BROKER_LANES || packet->step < BROKER_SEND ||
	    packet->step > BROKER_END)
		return EINVAL;
	*bytes = offsetof(struct broker_packet, data);
	pthread_mutex_lock(&broker->lock);
	struct broker_grant *grant =
		find_grant(broker, caller->uid, packet->number);

	if (grant == NULL) {
		eno = ENOKEY;
	} else if (packet->step == BROKER_END) {
		grant->has_ended = true;
		(void)worker_thread_wake(&broker->closer);
	} else {
		eno = serve_lane(broker, grant, caller, packet, bytes);
	}
	pthread_mutex_unlock(&broker->lock);
	return eno;
}

/* --- start and end --- */

_Static_assert(sizeof(mountstate->head.broker_secret) ==
		       crypto_shorthash_KEYBYTES,
	       "the key of the tickets");

void broker_init(struct broker *broker, struct raftfs *mount_fs,
		 bool is_anonymous)
{
	uint8_t *secret = mountstate->head.broker_secret;

	*broker = (struct broker){.mount_fs = mount_fs,
				  .is_anonymous = is_anonymous};
	pthread_mutex_init(&broker->lock, NULL);
	pthread_mutex_init(&broker->opening, NULL);
	worker_thread_init(&broker->closer, close_abandoned, broker);
	CHECK(sodium_init() >= 0);
	if (sodium_is_zero(secret, crypto_shorthash_KEYBYTES))
		crypto_shorthash_keygen(secret);
}

void broker_stop(struct broker *broker)
{
	worker_thread_stop(&broker->closer);
	pthread_mutex_lock(&broker->lock);
	for (size_t i = 0; i < BROKER_GRANTS_MAX; i++)
		close_grant(broker, &broker->grants[i]);
	pthread_mutex_unlock(&broker->lock);
}
