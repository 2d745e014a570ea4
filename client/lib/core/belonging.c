/* Learns a client's cluster, and decides when the client has lost it. */
#include "client/lib/core/belonging.h"

#include "common/err.h"

/* After a longer pause, the client has not tried its other nodes meanwhile. */
#define PAUSE_MAX_NS (2 * BELONGING_DOUBT_NS)

void belonging_attach(struct belonging *belonging,
		      struct belonging_saved *saved)
{
	belonging->saved = saved;
	belonging->mark = saved->marks[saved->in_use % 2];
}

static void save(const struct belonging *belonging)
{
	struct belonging_saved *saved = belonging->saved;

	if (saved == NULL)
		return;
	const uint64_t next = (saved->in_use + 1) % 2;

	saved->marks[next] = belonging->mark;
	saved->in_use = next;
}

void belonging_name(const struct belonging_mark *mark,
		    DistributedFs__FileRequest *request)
{
	request->lineage = mark->lineage;
	request->seen_index = mark->seen.index;
	request->seen_term = mark->seen.term;
	request->seen_stamp_ns = mark->seen.stamp_ns;
}

bool belonging_excludes(const struct belonging_mark *mark, uint64_t lineage)
{
	return mark->lineage != 0 && lineage != 0 && lineage != mark->lineage;
}

/* Any node gives these, also one that the cluster has left behind. */
static bool is_outage(enum rfs_err err)
{
	return err == RFS_ERR_NO_QUORUM || err == RFS_ERR_NOT_LEADER ||
	       err == RFS_ERR_TIMEDOUT || err == RFS_ERR_UNKNOWN ||
	       err == RFS_ERR_CLOSED || err == RFS_ERR_BUSY;
}

bool belonging_take(struct belonging *belonging,
		    const DistributedFs__FileReply *reply)
{
	struct belonging_mark *mark = &belonging->mark;
	const enum rfs_err err = (enum rfs_err)reply->err;

	if (err == RFS_ERR_OTHER_CLUSTER ||
	    belonging_excludes(mark, reply->lineage))
		return false;
	if (!is_outage(err) ||
	    (reply->lineage != 0 && reply->lineage == mark->lineage))
		belonging_met_own(belonging);
	if (is_outage(err) || (reply->seen_index <= mark->seen.index &&
			       (reply->lineage == 0 || mark->lineage != 0)))
		return true;
	if (mark->lineage == 0)
		mark->lineage = reply->lineage;
	if (reply->seen_index > mark->seen.index)
		mark->seen =
			(struct log_point){reply->seen_index, reply->seen_term,
					   reply->seen_stamp_ns};
	save(belonging);
	return true;
}

void belonging_met_own(struct belonging *belonging)
{
	belonging->doubt_ns = 0;
}

bool belonging_met_foreign(struct belonging *belonging, bool has_others,
			   int64_t now_ns)
{
	if (belonging->is_lost)
		return false;
	if (belonging->doubt_ns == 0 ||
	    now_ns - belonging->refused_ns > PAUSE_MAX_NS)
		belonging->doubt_ns = now_ns;
	belonging->refused_ns = now_ns;
	belonging->is_lost = !has_others ||
			     now_ns - belonging->doubt_ns >= BELONGING_DOUBT_NS;
	return belonging->is_lost;
}
