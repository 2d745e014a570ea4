/* Checks before a rescue, and the report of what may be missing. */
#include "raftd/rescue.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "proto/member.h"
#include "raftd/loop_state.h"
#include "raftd/step.h"

/* A reply points into this; it is valid until the next request. */
static struct {
	char reason[256];
	DistributedFs__RescueStatus status;
	DistributedFs__Member about[RAFT_NODES_MAX];
	DistributedFs__Member *others[RAFT_NODES_MAX];
	uint32_t ids[RAFT_NODES_MAX];
} answer;

static bool is_linked(const struct loop *loop, uint32_t id)
{
	const char *refused;
	bool connected;

	/* An only member whose log is damaged has nobody to repair it from. */
	if (id == config_self(loop->config)->id)
		return loop->view.floor.index == 0 ||
		       raft_membership(loop->raft)->count > 1;
	peers_get_status(loop->peers, id, &connected, &refused);
	return connected;
}

/* Of the present voters, or of those before a joint membership. An empty set has
 * no say, and counts as connected. */
static bool is_majority_linked(const struct loop *loop, bool before)
{
	const struct raft_membership *membership = raft_membership(loop->raft);
	uint32_t voters = 0, linked = 0;

	for (uint32_t i = 0; i < membership->count; i++) {
		const struct raft_member *member = &membership->members[i];

		if (!(before ? member->voter_before : member->voter))
			continue;
		voters++;
		linked += is_linked(loop, member->id);
	}
	return 2 * linked > voters || voters == 0;
}

/* The roster has made the lone voter a data node already. The log must say so too
 * before there are other voters. If the core is busy, the next look tries again. */
static void log_new_role(struct loop *loop)
{
	const uint32_t id = config_self(loop->config)->id;
	const struct raft_member *logged =
		raft_membership_find(raft_membership(loop->raft), id);
	static struct raft_member member; /* the event may be queued */
	struct config_node node;

	if (loop->view.role != RAFT_LEADER ||
	    loop->changes.roster.voter_count != 1 || logged == NULL ||
	    !logged->voter || roster_parse(logged, &node) != RFS_ERR_OK ||
	    node.role != ROLE_WITNESS)
		return;
	roster_about(roster_find(&loop->changes.roster, id), &member);
	const struct raft_event event = {
		.type = RAFT_EV_CONFIGURE,
		.configure = { .change = RAFT_CHANGE_ABOUT,
			       .node = id,
			       .about = member.about,
			       .about_bytes = member.about_bytes },
	};

	step_post(loop, &event);
}

void rescue_look(struct loop *loop, int64_t now_raw_ns)
{
	log_new_role(loop);
	if (is_majority_linked(loop, false) && is_majority_linked(loop, true))
		loop->majority_linked_raw_ns = now_raw_ns;
}

static enum rfs_err refuse(enum rfs_err err, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

static enum rfs_err refuse(enum rfs_err err, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(answer.reason, sizeof(answer.reason), format, args);
	va_end(args);
	return err;
}

static int64_t stamp_at(const struct loop *loop, uint64_t index)
{
	const struct raft_entry *entry = raft_log_at(loop->raft, index);

	if (entry != NULL)
		return entry->stamp.ts_ns;
	return index + 1 == loop->view.first_index ?
		       loop->view.base_stamp.ts_ns :
		       0;
}

/* storaged has a checkpoint of all that it applied, and the log ends before it. */
static bool has_later_checkpoint(const struct loop *loop)
{
	const struct raft_snapshot_meta *at = transfer_beyond(loop->transfer);

	return at->index > loop->view.last_index &&
	       at->index >= storage_applied(loop->storage) &&
	       at->term <= loop->view.term;
}

static void describe(const struct loop *loop)
{
	const struct raft_membership *membership = raft_membership(loop->raft);
	const struct raft_view *view = &loop->view;
	DistributedFs__RescueStatus *status = &answer.status;
	uint64_t applied = storage_applied(loop->storage);
	uint64_t held = view->durable_index;

	distributed_fs__rescue_status__init(status);
	status->node = (char *)config_self(loop->config)->name;
	/* After a restart storaged has applied entries beyond commit_index. */
	status->commit_index = applied > view->commit_index &&
					       applied <= view->last_index ?
				       applied :
				       view->commit_index;
	status->commit_ts_ns = stamp_at(loop, status->commit_index);
	status->last_index = view->last_index;
	status->last_ts_ns = stamp_at(loop, view->last_index);
	status->others = answer.others;
	status->other_ids = answer.ids;
	if (has_later_checkpoint(loop)) {
		const struct raft_snapshot_meta *at =
			transfer_beyond(loop->transfer);

		held = status->commit_index = status->last_index = at->index;
		status->commit_ts_ns = status->last_ts_ns = at->stamp.ts_ns;
	}
	if (view->floor.index > held) {
		status->lost_from = held + 1;
		status->lost_to = view->floor.index;
	}
	for (uint32_t i = 0; i < membership->count; i++) {
		uint32_t id = membership->members[i].id;
		const struct config_node *node =
			roster_find(&loop->changes.roster, id);

		if (id == config_self(loop->config)->id || node == NULL)
			continue;
		member_describe(node, &answer.about[status->n_others]);
		answer.others[status->n_others] =
			&answer.about[status->n_others];
		answer.ids[status->n_others++] = id;
	}
	status->n_other_ids = status->n_others;
}

/* A new cluster numbers its entries from the end of this log on. storaged skips
 * numbers that it has applied, so it must not be ahead: new writes would time out
 * and have no effect. It is ahead when the log lost entries. The log then goes on
 * after its checkpoint. */
static enum rfs_err check_storaged(const struct loop *loop)
{
	uint64_t applied = storage_applied(loop->storage);

	if (!storage_attached(loop->storage))
		return refuse(RFS_ERR_BUSY,
			      "storaged is not connected to raftd: try again "
			      "when it runs");
	if (applied <= loop->view.last_index || has_later_checkpoint(loop))
		return RFS_ERR_OK;
	storage_want_snapshot(loop->storage, 0);
	return refuse(RFS_ERR_BUSY,
		      "storaged has applied entry %" PRIu64
		      ", but the log ends with %" PRIu64
		      ": ask again when it has made a checkpoint; see its log "
		      "if that takes more than some seconds",
		      applied, loop->view.last_index);
}

/* NULL: no member calls this node a clone. */
static const struct link *find_accuser(const struct loop *loop)
{
	const struct link *link;

	for (uint32_t i = 0; (link = links_at(peers_links(loop->peers), i));
	     i++)
		if (strcmp(peers_refused_code(loop->peers, link->node.id),
			   REFUSALS_CODE_CLONE) == 0)
			break;
	return link;
}

static enum rfs_err check(const struct loop *loop)
{
	const struct link *accuser = find_accuser(loop);
	int64_t silent_ns = clock_raw_ns() - loop->majority_linked_raw_ns;
	const char *leader =
		roster_name(&loop->changes.roster, loop->view.leader);

	if (raft_membership_find(raft_membership(loop->raft),
				 config_self(loop->config)->id) == NULL)
		return refuse(RFS_ERR_NOENT, "%s is no member of a cluster",
			      config_self(loop->config)->name);
	if (loop->changes.roster.unfounded)
		return refuse(RFS_ERR_NOENT,
			      "%s has no log, so it cannot go on alone",
			      config_self(loop->config)->name);
	if (accuser != NULL)
		return refuse(RFS_ERR_NOENT, "%s says: %s", accuser->node.name,
			      accuser->refused);
	if (silent_ns < RESCUE_SILENCE_NS)
		return refuse(RFS_ERR_BUSY,
			      "a majority of the nodes was connected %" PRId64
			      " s ago: this is only for a majority that is lost "
			      "for good",
			      silent_ns / NS_PER_SEC);
	if (!raft_may_rescue(loop->raft) && loop->view.leader == RAFT_NOBODY)
		return refuse(RFS_ERR_BUSY,
			      "a rescue is under way already, or the log is "
			      "still being written");
	if (!raft_may_rescue(loop->raft))
		return refuse(RFS_ERR_EXIST, "there is a leader: %s",
			      leader[0] != '\0' ? leader : "this node");
	return check_storaged(loop);
}

/* The operator confirms a rescue by naming every node that is given up. */
static bool names_all_others(const DistributedFs__ControlRequest *request)
{
	const DistributedFs__RescueStatus *status = &answer.status;

	for (size_t i = 0; i < status->n_other_ids; i++) {
		bool named = false;

		for (size_t k = 0; k < request->n_given_up; k++)
			named |= request->given_up[k] == status->other_ids[i];
		if (!named)
			return false;
	}
	return request->n_given_up == status->n_other_ids;
}

static bool lacks_consent(const struct loop *loop,
			  const DistributedFs__ControlRequest *request)
{
	const struct config_node *self = roster_find(
		&loop->changes.roster, config_self(loop->config)->id);

	return self->role == ROLE_WITNESS &&
	       (request->change == NULL ||
		request->change->kind !=
			DISTRIBUTED_FS__MEMBER_CHANGE_KIND__MEMBER_ROLE);
}

enum rfs_err rescue_request(struct loop *loop,
			    const DistributedFs__ControlRequest *request,
			    DistributedFs__ControlReply *reply)
{
	const struct raft_event event = { .type = RAFT_EV_RESCUE };
	enum rfs_err err;

	answer.reason[0] = '\0';
	reply->reason = answer.reason;
	describe(loop);
	err = check(loop);
	if (err != RFS_ERR_NOENT)
		reply->rescue = &answer.status;
	if (err != RFS_ERR_OK || (request->n_given_up == 0 && !request->force))
		return err;
	if (!names_all_others(request))
		return refuse(RFS_ERR_INVALID,
			      "name all other members, and no others");
	if (lacks_consent(loop, request))
		return refuse(RFS_ERR_PERM,
			      "%s is a witness, so nearly all files would lose "
			      "their content: rescue a data node, or add --force",
			      answer.status.node);
	if (has_later_checkpoint(loop))
		err = transfer_adopt_beyond(loop->transfer,
					    loop->view.last_index);
	if (err != RFS_ERR_OK)
		return refuse(err, "cannot note storaged's checkpoint: %s",
			      rfs_err_text(err));
	log_warn("members: rescue: this node goes on alone");
	step_post(loop, &event);
	return RFS_ERR_OK;
}
