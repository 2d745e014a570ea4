/* Invitations: each lets one host join, as a node or as a named client.
 *
 *	INVITE -> open --REDEEM--> used, by one key
 *		   |--its lifetime ends, or REVOKE--> expired
 *
 * An invitation is known by a public key, whose secret is in the token
 * (proto/token.h). The same host may redeem it again, so an interrupted join
 * can be repeated. The record outlives its lifetime by INVITATIONS_KEPT_NS: so
 * a refusal has its reason, and a late copy of INVITE changes nothing.
 *
 * INVITE counts every record for INVITATIONS_MAX. INVITE_EVICTING counts only
 * open ones. At INVITATION_RECORDS_MAX it erases the oldest record that is not
 * open. It is refused if INVITATIONS_MAX records were made since it was
 * proposed, so a late copy cannot revive an erased invitation.
 *
 * The INVITE of a client makes its record (client_record.h), or replaces one
 * that has not joined. REDEEM gives it its key, and REVOKE removes it.
 */
#ifndef RAFTFS_STORAGED_CORE_AUTH_INVITATIONS_H
#define RAFTFS_STORAGED_CORE_AUTH_INVITATIONS_H

#include "common/units.h"
#include "storaged/core/apply.h"

#define INVITATIONS_MAX	       1024u
#define INVITATION_RECORDS_MAX (2 * INVITATIONS_MAX)
#define INVITATIONS_KEPT_NS    (24 * 3600 * NS_PER_SEC)

struct invitation {
	uint8_t key[COMMAND_KEY_BYTES];
	uint64_t index;	    /* of the entry that made it */
	int64_t expires_ns; /* a stamp */
	bool is_used;
	uint8_t used_by[COMMAND_KEY_BYTES];
	uint32_t node; /* the highest id that its node was meant to get */
	char client[COMMAND_CLIENT_NAME_MAX];
	size_t client_bytes; /* 0: it is for a node */
};

/* COMMAND_INVITE and INVITE_EVICTING. EXIST: that client has joined. FULL: too
 * many of either. BUSY: the command is too old. */
enum rfs_err invitations_make(struct apply *a);
/* COMMAND_REDEEM. Errors of invitations_judge(); INVALID: of the other kind. */
enum rfs_err invitations_redeem(struct apply *a);
/* COMMAND_REVOKE. */
enum rfs_err invitations_revoke(struct apply *a);

/* The number of records, in any state. */
uint32_t invitations_count(struct kv *kv);

/* NOENT: there is none. */
RFS_MUST_USE enum rfs_err invitations_load(struct kv *kv,
					   const uint8_t key[COMMAND_KEY_BYTES],
					   struct invitation *invitation);

/* May the host with this key redeem it at that stamp? DENIED: another host has
 * used it. STALE: it has expired. NOENT: its client was removed or invited
 * anew. EXIST: another client has that key. */
RFS_MUST_USE enum rfs_err
invitations_judge(struct kv *kv, const struct invitation *invitation,
		  const uint8_t host[COMMAND_KEY_BYTES], int64_t ts_ns);

static inline struct bytes
invitations_client(const struct invitation *invitation)
{
	return (struct bytes){(const uint8_t *)invitation->client,
			      invitation->client_bytes};
}

#endif
