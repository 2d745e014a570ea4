/* The program's end of the broker's protocol. */
#include "client/lib/broker_call.h"

#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/random.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "client/lib/wire.h"
#include "common/os/clock.h"
#include "common/units.h"

#define PIN	  DISTRIBUTED_FS__FILE_OP__OP_PIN_WINDOW
#define AGAIN_US  10000u
#define ALL_LANES ((1u << BROKER_LANES) - 1)

struct broker_link {
	int fd;
	uint64_t number;
	bool changes;
	char point[PATH_MAX];
	char top[PATH_MAX];
	pthread_mutex_t lock;
	pthread_cond_t freed;
	unsigned int used_lanes; /* a bit for each; under the lock */
	/* The last OP_PIN_WINDOW, under the lock. A new session needs it too.
	 */
	DistributedFs__FileRequest pin;
	_Atomic bool lacks_pin;
};

struct message {
	uint8_t *data;
	uint32_t bytes;
	uint32_t head_bytes;
};

/* Returns 0 or an errno. */
static int ask_for_grant(const struct broker_link *link)
{
	char name[sizeof(BROKER_XATTR) + 16];

	snprintf(name, sizeof(name), BROKER_XATTR "%" PRIx64, link->number);
	const ssize_t result = link->changes
				       ? setxattr(link->point, name, "", 0, 0)
				       : getxattr(link->point, name, NULL, 0);

	if (result >= 0)
		return EOPNOTSUPP;
	return errno == BROKER_GRANTED ? 0 : errno;
}

static bool needs_grant(int eno)
{
	return eno == ENOKEY || eno == EKEYEXPIRED;
}

static enum rfs_err error_of(int eno)
{
	return eno == EAGAIN || needs_grant(eno) ? RFS_ERR_BUSY
						 : rfs_err_from_errno(eno);
}

enum rfs_err broker_call_open(const char *point, int fd, bool changes,
			      int64_t deadline_ns, struct broker_link **out)
{
	struct broker_link *link = calloc(1, sizeof(*link));
	int eno = ENOMEM;

	if (link != NULL && getrandom(&link->number, sizeof(link->number), 0) ==
				    sizeof(link->number)) {
		link->fd = fd;
		link->changes = changes;
		snprintf(link->point, sizeof(link->point), "%s", point);
		while ((eno = ask_for_grant(link)) == EAGAIN &&
		       clock_raw_ns() < deadline_ns)
			usleep(AGAIN_US);
	}
	if (eno != 0) {
		free(link);
		close(fd);
		return error_of(eno);
	}
	pthread_mutex_init(&link->lock, NULL);
	pthread_cond_init(&link->freed, NULL);
	*out = link;
	return RFS_ERR_OK;
}

void broker_call_close(struct broker_link *link)
{
	if (link == NULL)
		return;
	(void)ioctl(link->fd, BROKER_IOCTL,
		    &(struct broker_packet){.number = link->number,
					    .step = BROKER_END});
	close(link->fd);
	pthread_cond_destroy(&link->freed);
	pthread_mutex_destroy(&link->lock);
	free(link);
}

void broker_call_set_top(struct broker_link *link, const char *path)
{
	snprintf(link->top, sizeof(link->top), "%s", path);
}

/* --- one attempt; these return 0 or an errno --- */

static int send_request(const struct broker_link *link,
			const struct message *request,
			struct broker_packet *packet)
{
	packet->step = BROKER_SEND;
	packet->head_bytes = request->head_bytes;
	packet->total_bytes = request->bytes;
	for (uint32_t at = 0; at == 0 || at < request->bytes;
	     at += sizeof(packet->data)) {
		packet->offset = at;
		memcpy(packet->data, request->data + at,
		       MIN(request->bytes - at, sizeof(packet->data)));
		if (ioctl(link->fd, BROKER_IOCTL, packet) != 0)
			return errno;
	}
	return 0;
}

/* `packet` has the first part. */
static int fetch_answer(const struct broker_link *link,
			struct broker_packet *packet, struct message *answer)
{
	answer->bytes = packet->total_bytes;
	if (answer->bytes > FRAME_BODY_BYTES_MAX)
		return EPROTO;
	free(answer->data);
	answer->data = malloc(answer->bytes + 1);
	if (answer->data == NULL)
		return ENOMEM;
	packet->step = BROKER_FETCH;
	for (uint32_t at = 0; at < answer->bytes; at += sizeof(packet->data)) {
		packet->offset = at;
		if (at > 0 && ioctl(link->fd, BROKER_IOCTL, packet) != 0)
			return errno;
		memcpy(answer->data + at, packet->data,
		       MIN(answer->bytes - at, sizeof(packet->data)));
	}
	return 0;
}

static int take_answer(struct call *call, const struct message *answer)
{
	struct wire_sink *sink = call->sink;

	call->reply = wire_decode(answer->data, answer->bytes, sink);
	if (call->reply == NULL)
		return EPROTO;
	if (sink != NULL && sink->got > 0)
		memcpy(sink->data, sink->found, sink->got);
	if (sink != NULL)
		sink->found = sink->data;
	call->err = (enum rfs_err)call->reply->err;
	snprintf(call->reason, sizeof(call->reason), "%s", call->reply->reason);
	return 0;
}

static int attempt(const struct broker_link *link, unsigned int lane,
		   const struct message *request, struct call *call)
{
	const int64_t left_ms =
		(call->deadline_ns - clock_raw_ns()) / NS_PER_MS;
	struct broker_packet packet = {
		.number = link->number,
		.lane = lane,
		.limit_ms = (uint32_t)MIN(MAX(left_ms, 0), UINT32_MAX - 1) + 1,
	};
	struct message answer = {.data = NULL};
	int eno = send_request(link, request, &packet);

	/* The answer to a change needs no second packet. */
	if (eno == 0)
		eno = fetch_answer(link, &packet, &answer);
	if (eno == 0)
		eno = take_answer(call, &answer);
	free(answer.data);
	return eno;
}

/* --- a call --- */

static unsigned int take_lane(struct broker_link *link)
{
	pthread_mutex_lock(&link->lock);
	while (link->used_lanes == ALL_LANES)
		pthread_cond_wait(&link->freed, &link->lock);
	const unsigned int lane =
		(unsigned int)__builtin_ctz(~link->used_lanes);

	link->used_lanes |= 1u << lane;
	pthread_mutex_unlock(&link->lock);
	return lane;
}

static void give_lane(struct broker_link *link, unsigned int lane)
{
	pthread_mutex_lock(&link->lock);
	link->used_lanes &= ~(1u << lane);
	pthread_cond_signal(&link->freed);
	pthread_mutex_unlock(&link->lock);
}

static bool encode(struct broker_link *link, const struct call *call,
		   struct message *request)
{
	DistributedFs__FileRequest head = call->request;
	const ProtobufCBinaryData data = head.data;

	head.data = (ProtobufCBinaryData){0, NULL};
	head.note =
		(ProtobufCBinaryData){strlen(link->top), (uint8_t *)link->top};
	request->head_bytes =
		(uint32_t)distributed_fs__file_request__get_packed_size(&head);
	request->bytes = request->head_bytes + (uint32_t)data.len;
	request->data = malloc(request->bytes + 1);
	if (request->data == NULL)
		return false;
	distributed_fs__file_request__pack(&head, request->data);
	if (data.len > 0)
		memcpy(request->data + request->head_bytes, data.data,
		       data.len);
	return true;
}

/* The mount gives a request only its own time limit, which may be the shorter
 * one. After EIO, a new process of the mount may serve. */
static bool is_worth_repeating(const struct call *call, int eno)
{
	if (eno == 0)
		return call->err == RFS_ERR_TIMEDOUT ||
		       call->err == RFS_ERR_NO_QUORUM ||
		       call->err == RFS_ERR_CLOSED;
	return needs_grant(eno) || eno == EAGAIN ||
	       (eno == EIO && !call->mutation);
}

static void repeat_pin(struct broker_link *link, unsigned int lane,
		       int64_t deadline_ns)
{
	struct call call = {.deadline_ns = deadline_ns};
	struct message request;

	if (!atomic_exchange(&link->lacks_pin, false))
		return;
	pthread_mutex_lock(&link->lock);
	call.request = link->pin;
	pthread_mutex_unlock(&link->lock);
	if (call.request.op != PIN || !encode(link, &call, &request))
		return;
	if (attempt(link, lane, &request, &call) != 0)
		link->lacks_pin = true;
	distributed_fs__file_reply__free_unpacked(call.reply, NULL);
	free(request.data);
}

/* Returns 0 if the call has a reply, and otherwise an errno. */
static int run_in_lane(struct broker_link *link, unsigned int lane,
		       const struct message *request, struct call *call)
{
	for (;;) {
		repeat_pin(link, lane, call->deadline_ns);
		int eno = attempt(link, lane, request, call);

		call->has_given_way = eno == 0 && call->gives_way_ns != 0 &&
				      call->reply->awaits_holder;
		if (call->has_given_way || !is_worth_repeating(call, eno) ||
		    clock_raw_ns() >= call->deadline_ns)
			return eno;
		distributed_fs__file_reply__free_unpacked(call->reply, NULL);
		call->reply = NULL;
		if (eno == ENOKEY)
			link->lacks_pin = true;
		eno = needs_grant(eno) ? ask_for_grant(link) : EAGAIN;
		if (eno == EAGAIN)
			usleep(AGAIN_US);
		else if (eno != 0)
			return eno;
	}
}

enum rfs_err broker_call_run(struct broker_link *link, struct call *call)
{
	struct message request;

	call->state = CALL_DONE;
	if (!encode(link, call, &request))
		return call->err = RFS_ERR_NOMEM;
	if (call->request.op == PIN) {
		pthread_mutex_lock(&link->lock);
		link->pin = call->request;
		pthread_mutex_unlock(&link->lock);
	}
	const unsigned int lane = take_lane(link);
	const int eno = run_in_lane(link, lane, &request, call);

	give_lane(link, lane);
	free(request.data);
	if (eno == 0)
		return call->err;
	snprintf(call->reason, sizeof(call->reason), "the mount %.80s: %s",
		 link->point,
		 error_of(eno) == RFS_ERR_BUSY ? "it serves too many commands"
					       : strerror(eno));
	if (error_of(eno) == RFS_ERR_BUSY)
		call->err = RFS_ERR_TIMEDOUT;
	else if (eno == EROFS)
		call->err = RFS_ERR_ROFS;
	else
		call->err = call->mutation ? RFS_ERR_UNKNOWN : RFS_ERR_CLOSED;
	return call->err;
}
