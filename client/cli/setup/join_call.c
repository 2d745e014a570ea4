/* Connects, proves the token, and checks the cluster's proof. */
#include "client/cli/setup/join_call.h"

#include <errno.h>
#include <netdb.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/control.h"
#include "client/lib/tlslink.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "proto/address.h"
#include "proto/refusals.h"
#include "proto/storage.pb-c.h"
#include "storaged/core/command.h"

#define CONNECT_NS (5 * NS_PER_SEC)
#define ANSWER_NS  (30 * NS_PER_SEC)

#define SEE_FIREWALL "; if that host is up, see FIREWALLS in raftfs-hosts(7)"

static enum rfs_err shake_hands(struct join_call *call, int64_t limit_ns)
{
	const int64_t until_ns = clock_raw_ns() + MAX(limit_ns, CONNECT_NS);
	struct link *link = &call->link;
	enum rfs_err err;

	while ((err = tlslink_shake_hands(link->ssl, call->meeting.node)) ==
		       RFS_ERR_BUSY &&
	       clock_raw_ns() < until_ns)
		link_wait(link->fd, SSL_want_write(link->ssl), -1,
			  until_ns - clock_raw_ns());
	if (err == RFS_ERR_BUSY)
		call->why = "no answer in time" SEE_FIREWALL;
	else if (err == RFS_ERR_DENIED)
		call->why = "this is no raftfs node";
	else if (errno == EHOSTUNREACH) /* also the answer of firewalld */
		call->why = "No route to host" SEE_FIREWALL;
	else
		call->why = strerror(errno);
	return err == RFS_ERR_OK ? RFS_ERR_OK : RFS_ERR_CLOSED;
}

static enum rfs_err connect_to(struct join_call *call,
			       const struct sockaddr *where, int64_t limit_ns)
{
	struct sockaddr_storage own;
	socklen_t bytes = sizeof(own);
	char address[HOST_BYTES];

	link_close(&call->link);
	address_text(where, address);
	call->link.ssl = tlslink_open(call->tls, address, call->port);
	if (call->link.ssl == NULL) {
		call->why = strerror(errno);
		return RFS_ERR_CLOSED;
	}
	call->link.fd = SSL_get_rfd(call->link.ssl);
	if (getsockname(call->link.fd, (struct sockaddr *)&own, &bytes) == 0)
		address_text((struct sockaddr *)&own, call->own_address);
	return shake_hands(call, limit_ns);
}

enum rfs_err join_call_connect(struct join_call *call)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	enum rfs_err err = RFS_ERR_CLOSED;
	struct addrinfo *all;

	link_init(&call->link);
	call->reply = NULL;
	call->why = "out of memory";
	call->tls = tls_new_in_library(call->key);
	if (call->tls == NULL)
		return RFS_ERR_NOMEM;
	const int failed = getaddrinfo(call->host, NULL, &hints, &all);

	if (failed) {
		call->why = gai_strerror(failed);
		return RFS_ERR_CLOSED;
	}
	/* A dead address must not take the time of the next one. */
	for (const struct addrinfo *at = all; at && err; at = at->ai_next)
		err = connect_to(call, at->ai_addr,
				 at->ai_next != NULL ? 0 : call->timeout_ns);
	freeaddrinfo(all);
	return err;
}

/* A storaged names its newest command format even when it refuses a hello. */
enum rfs_err join_call_check_release(struct join_call *call)
{
	const DistributedFs__StorageHello hello =
		DISTRIBUTED_FS__STORAGE_HELLO__INIT;
	const int64_t until_ns = clock_raw_ns() + CONNECT_NS;
	DistributedFs__StorageHelloReply *reply = NULL;
	struct bytes body;

	if (control_send(&call->link, FRAME_STORAGE_HELLO, &hello.base,
			 until_ns) == RFS_ERR_OK &&
	    control_receive(&call->link, FRAME_STORAGE_HELLO_REPLY, until_ns,
			    &body) == RFS_ERR_OK)
		reply = distributed_fs__storage_hello_reply__unpack(
			NULL, body.bytes, body.data);
	const bool is_too_old = reply != NULL &&
				reply->command_version < COMMAND_VERSION_OLDEST;

	distributed_fs__storage_hello_reply__free_unpacked(reply, NULL);
	if (is_too_old) {
		call->why = REFUSALS_OLD_NODE;
		return RFS_ERR_VERSION;
	}
	join_call_close(call);
	return join_call_connect(call);
}

static bool is_proven(const struct join_call *call)
{
	const DistributedFs__JoinReply *reply = call->reply;
	uint8_t pin[TOKEN_PIN_BYTES];

	if (reply->cluster_key.len != KEY_PUBLIC_BYTES ||
	    reply->signature.len != KEY_SIGNATURE_BYTES)
		return false;
	token_pin(reply->cluster_key.data, pin);
	return memcmp(pin, call->token.pin, sizeof(pin)) == 0 &&
	       keys_verify(reply->cluster_key.data, &call->meeting,
			   sizeof(call->meeting),
			   reply->signature.data) == RFS_ERR_OK;
}

static enum rfs_err take_reply(struct join_call *call, struct bytes body)
{
	call->reply =
		distributed_fs__join_reply__unpack(NULL, body.bytes, body.data);
	/* Without a majority a node may not know the cluster's key. */
	if (call->reply != NULL && call->reply->err == RFS_ERR_NO_QUORUM) {
		call->why = rfs_err_text(RFS_ERR_NO_QUORUM);
		return RFS_ERR_NO_QUORUM;
	}
	if (call->reply == NULL || !is_proven(call)) {
		call->why =
			"this is no node of the cluster that made the token";
		return RFS_ERR_DENIED;
	}
	call->why = call->reply->reason;
	return (enum rfs_err)call->reply->err;
}

enum rfs_err join_call_ask(struct join_call *call,
			   DistributedFs__JoinRequest request)
{
	const int64_t until_ns =
		clock_raw_ns() + MAX(call->timeout_ns, ANSWER_NS);
	uint8_t signature[KEY_SIGNATURE_BYTES];
	struct node_key invitation;
	struct bytes body;

	memcpy(call->meeting.pin, call->token.pin, TOKEN_PIN_BYTES);
	memcpy(call->meeting.host, call->key->public_key, KEY_PUBLIC_BYTES);
	token_invitation_key(&call->token, &invitation);
	keys_sign(&invitation, &call->meeting, sizeof(call->meeting),
		  signature);
	request.invitation =
		(ProtobufCBinaryData){KEY_PUBLIC_BYTES, invitation.public_key};
	request.signature = (ProtobufCBinaryData){sizeof(signature), signature};
	enum rfs_err err = control_send(&call->link, FRAME_JOIN_REQUEST,
					&request.base, until_ns);

	keys_wipe(&invitation);
	if (err == RFS_ERR_OK)
		err = control_receive(&call->link, FRAME_JOIN_REPLY, until_ns,
				      &body);
	if (err == RFS_ERR_OK)
		return take_reply(call, body);
	call->why = "no answer: this may not be the storage port of a node";
	return RFS_ERR_CLOSED;
}

void join_call_close(struct join_call *call)
{
	distributed_fs__join_reply__free_unpacked(call->reply, NULL);
	call->reply = NULL;
	link_fini(&call->link);
	tls_free(call->tls);
	call->tls = NULL;
}
