/* Invitations: each lets one host join, as a node or as a named client.
 *
 *	INVITE -> open --REDEEM--> used, by one key
 *		   |--its lifetime ends, or REVOKE--> expired
 *
 * An invitation is identified by a public key, whose private key is in the
 * token (proto/token.h). The same host may redeem it again, so an interrupted
 * join can be repeated. The record is kept for INVITATIONS_KEPT_NS after it
 * expires. This lets a refusal give its reason, and keeps a late duplicate of
 * INVITE from having an effect.
 *
 * For INVITE, all records count towards the limit INVITATIONS_MAX. For
 * INVITE_EVICTING, only open invitations count. When there are
 * INVITATION_RECORDS_MAX records, INVITE_EVICTING erases the oldest one that is
 * not open. This command is refused if INVITATIONS_MAX records were made since
 * it was proposed, so that a late duplicate cannot revive an erased invitation.
 *
 * An INVITE for a client also creates the client's record (client_record.h), or
 * replaces the record of a client that has not joined. REDEEM stores the host's
 * key in that record, and REVOKE removes the record.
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
	uint64_t index; /* log index of the entry that made it */
	/* It expires when the timestamps of log entries reach this time. */
	int64_t expires_ns;
	bool is_used;
	uint8_t used_by[COMMAND_KEY_BYTES];
	/* The highest node id that a joining host has named in a REDEEM of this
	 * invitation; 0 if no host has named one. */
	uint32_t node;
	char client[COMMAND_CLIENT_NAME_MAX];
	size_t client_bytes; /* length of the client's name; 0 for a node */
};

/* Applies COMMAND_INVITE or COMMAND_INVITE_EVICTING. Returns EXIST if a client
 * of that name has joined, and FULL if there are too many invitations or
 * clients. Returns BUSY if too many invitations were made since this command
 * was proposed. */
enum rfs_err invitations_make(struct apply *a);
/* Applies COMMAND_REDEEM. Returns the errors of invitations_judge(), or INVALID
 * if a client redeems a node's invitation or a node redeems a client's. */
enum rfs_err invitations_redeem(struct apply *a);
/* Applies COMMAND_REVOKE. With a name, it removes that client. Without a name,
 * it expires the open invitations for nodes. */
enum rfs_err invitations_revoke(struct apply *a);

/* Returns the number of records: open, used and expired ones. */
uint32_t invitations_count(struct kv *kv);

/* Returns NOENT if no invitation has this key. */
RFS_MUST_USE enum rfs_err invitations_load(struct kv *kv,
					   const uint8_t key[COMMAND_KEY_BYTES],
					   struct invitation *invitation);

/* Returns OK if the host with the key `host` may redeem the invitation at the
 * stamp ts_ns. Otherwise returns:
 *   DENIED  another host has used the invitation
 *   STALE   the invitation has expired
 *   NOENT   the invited client was removed, or was invited again
 *   EXIST   another client has joined with the host's key
 */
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
