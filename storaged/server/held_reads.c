/* Makes reads wait for other sessions' unsent changes. */
#include "storaged/server/held_reads.h"

#include "common/check.h"
#include "storaged/auth/access.h"
#include "storaged/core/query.h"
#include "storaged/server/who.h"

#define OP(name)  DISTRIBUTED_FS__FILE_OP__OP_##name
#define OLD(name) DISTRIBUTED_FS__OLD_STATE__OLD_##name

/* `rm -r` needs names, attributes and ACLs, but no content. */
static bool serves_removal(DistributedFs__FileOp op)
{
	return op == OP(LOOKUP) || op == OP(GETATTR) || op == OP(READDIR) ||
	       op == OP(GETXATTR);
}

/* A holder cannot move or remove a directory without holding its parent too. So
 * the name is current, although the attributes are not. */
static bool finds_held_dir(struct kv *kv, const struct delegations_ask *ask)
{
	const struct delegations_ask parent = {.session = ask->session,
					       .ino = ask->ino};
	struct delegations_obstacle found;
	struct inode inode;

	return !delegations_find(kv, &parent, &found) &&
	       query_lookup(kv, ask->ino, ask->name, &inode) == RFS_ERR_OK &&
	       inode_is(&inode, INODE_TYPE_DIR);
}

static bool accepts_old(const struct held_reads *reads,
			const DistributedFs__FileRequest *asked, struct kv *kv,
			const struct delegations_ask *ask, bool has_lapsed)
{
	if ((asked->flags & OLD(DIRECTORY)) && asked->op == OP(LOOKUP) &&
	    finds_held_dir(kv, ask))
		return true;
	if (!has_lapsed)
		return false;
	return (asked->flags & OLD(ALWAYS)) ||
	       ((asked->flags & OLD(IF_FULL)) && serves_removal(asked->op) &&
		space_is_scarce(reads->space));
}

bool held_reads_must_wait(const struct held_reads *reads,
			  struct request *request, struct kv *kv,
			  const struct delegations_ask *ask)
{
	const DistributedFs__FileRequest *asked = request->message;
	struct delegations_ask read = *ask;
	struct delegations_obstacle found;

	/* A remote client needs the delegation's end. Its requests are too far
	 * apart for a turn, and it caches only under a lease (K15). */
	read.only_reads = true;
	if (request->client->remote != NULL
		    ? !recalls_in_way(reads->recalls, kv, &read, &found)
		    : !recalls_ask_turn(reads->recalls, kv, &read, &found))
		return false;
	if (accepts_old(reads, asked, kv, ask, found.has_lapsed)) {
		request->shows_old = true;
		return false;
	}
	if (!(asked->flags & OLD(ALWAYS)))
		request->awaited = (struct request_awaited){
			.session = found.guardian, .ino = found.ino};
	request->awaited.may_show = found.may_show;
	return true;
}

static bool has_session(const struct request *request, struct kv *kv)
{
	return (request->client->remote == NULL && request->who.uid == 0) ||
	       access_may_name_session(kv, request->client->label,
				       request->message->session) == RFS_ERR_OK;
}

void held_reads_defer(const struct held_reads *reads, struct request *request,
		      struct kv *kv, bool may_know)
{
	CHECK(request->awaited.session != 0);
	if (may_know && has_session(request, kv))
		recalls_note_waiter(reads->recalls, request->message->session,
				    request->awaited.ino);
	who_defer(request, kv, reads->members,
		  may_know ? request->awaited.session : 0);
}
