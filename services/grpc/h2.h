/* One HTTP/2 connection of gRPC calls, in memory: bytes in, bytes out, time
 * passed in. No socket, no TLS, no loop; caller.c has those.
 *
 * Unary calls only. Every call ends: by the answer of its method, by a refusal,
 * by its grpc-timeout or its service's limit, or with its stream. The memory
 * for one client is bounded: H2_CALLS_MAX calls with one envelope each. Header
 * fields that the server does not need are not kept.
 */
#ifndef RAFTFS_SERVICES_GRPC_H2_H
#define RAFTFS_SERVICES_GRPC_H2_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "services/grpc/code.h"
#include "common/err.h"

/* The most concurrent calls. Further calls are refused with REFUSED_STREAM. */
#define H2_CALLS_MAX	    100u
#define H2_FIELDS_BYTES_MAX 8192u /* the most bytes of a request's header */

/* The limits of a service that unknown clients can reach. */
#define H2_REQUEST_BYTES_MAX 1024u
#define H2_CALL_NS_MAX	     INT64_C(10000000000)

struct h2;
struct h2_call;

struct h2_method {
	const char *path; /* "/package.Service/Method" */
	/* Handles a request. It must answer the call, or defer the answer with
	 * h2_call_park(). `request` is borrowed. */
	void (*handle)(struct h2_call *call, void *ctx, const uint8_t *request,
		       size_t bytes);
};

/* A service must outlive every connection that uses it. */
struct h2_service {
	const struct h2_method *methods;
	size_t method_count;
	void *ctx;
	size_t request_bytes_max;
	int64_t call_ns_max;
	/* If true, HTTP's rules for header fields are not checked. Older
	 * kubelets send the socket's path as :authority, which those rules
	 * forbid. */
	bool is_lenient;
};

struct h2_host {
	void *ctx;
	int64_t (*raw_ns)(void *ctx); /* returns the present raw time */
	/* Returns the round-trip time to the client; 0 if it is not
	 * measured. */
	int64_t (*rtt_ns)(void *ctx);
	/* Called when a deferred call was answered, so h2_send() has bytes to
	 * send. */
	void (*wants_send)(void *ctx);
};

/* Returns NULL if out of memory. Both arguments are borrowed until
 * h2_free(). */
struct h2 *h2_new(const struct h2_service *service, const struct h2_host *host);
/* Frees the connection, and also the calls that still wait for an answer. `h2`
 * may be NULL. */
void h2_free(struct h2 *h2);

/* Takes bytes from the client. Returns CLOSED if the client broke the protocol.
 * h2_send() may then still give the frame that reports the error; after that
 * frame the connection is over. */
RFS_MUST_USE enum rfs_err h2_receive(struct h2 *h2, const uint8_t *data,
				     size_t bytes);

/* Fills `buffer` with bytes to send. Returns their number, which may be 0. */
size_t h2_send(struct h2 *h2, uint8_t *buffer, size_t size);

/* Returns the raw time at which the next call times out, or INT64_MAX if there
 * is no call. */
int64_t h2_deadline_ns(const struct h2 *h2);
void h2_tick(struct h2 *h2); /* refuses the calls that have timed out */

/* Graceful shutdown, in two steps. h2_announce_goaway() warns the client, but
 * still accepts the calls that are on their way. h2_goaway(), a round trip
 * later, accepts no more calls. Accepted calls are answered. */
void h2_announce_goaway(struct h2 *h2);
void h2_goaway(struct h2 *h2);

/* Returns the number of calls that have not ended. */
uint32_t h2_calls(const struct h2 *h2);
/* Returns true if nothing more will be received or sent. */
bool h2_over(const struct h2 *h2);

/* ---- for methods ---- */

/* Returns the raw time at which the call's request was complete. */
int64_t h2_call_received_ns(const struct h2_call *call);
int64_t h2_call_rtt_ns(const struct h2_call *call);
const struct h2_method *h2_call_method(const struct h2_call *call);

/* A method ends each call with exactly one of these two, and must not use the
 * call afterwards. `reply` is packed at once. */
void h2_call_reply(struct h2_call *call, const ProtobufCMessage *reply);
void h2_call_refuse(struct h2_call *call, enum code code, const char *format,
		    ...) __attribute__((format(printf, 3, 4)));

/* Puts the call into `list` (initially NULL), where it waits for
 * h2_call_resume(). A call that ends earlier removes itself from the list. */
void h2_call_park(struct h2_call *call, struct h2_call **list,
		  void (*resume)(struct h2_call *call, void *ctx,
				 const void *answer));

/* Removes the first call from the list, and runs its resume() with `answer`.
 * Returns false if the list is empty. */
bool h2_call_resume(struct h2_call **list, const void *answer);

#endif
