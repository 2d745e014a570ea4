/* Moves a channel from a node that works to a better node: to a node with less
 * load, or from a witness to a data node. core/balance.h decides when.
 *
 * A thread that waits for a call does the search. It releases the lock
 * meanwhile, and the other threads go on with the old link.
 */
#include "client/lib/channel.h"

#include "common/os/clock.h"
#include "common/os/log.h"
#include "proto/file_op.h"

/* --- to a node with less load --- */

bool channel_take_balance_notice(struct channel *channel,
				 const DistributedFs__FileReply *notice)
{
	const struct membership *members =
		known_members(&channel->endpoints.known);

	if (channel->endpoints.tls == NULL)
		return false;
	if (notice->stream_place > 0)
		balance_told(&channel->balance, notice->stream_place - 1,
			     clock_raw_ns());
	if (notice->write_through == 0)
		return false;
	for (size_t i = 0; i < members->count; i++)
		if (members->nodes[i].id == notice->write_through &&
		    members->nodes[i].role != ROLE_WITNESS &&
		    balance_invited(&channel->balance, &channel->inflight, i,
				    clock_raw_ns()))
			return true;
	return false;
}

/* Returns true if the thread of this call should search now. Only the thread of
 * a read, or of a write that is held back for a move, searches. So renewals and
 * recalls never wait for a search. */
static bool should_balance(const struct channel *channel,
			   const struct call *call)
{
	if (channel->is_searching || channel->endpoints.tls == NULL)
		return false;
	const int64_t now_ns = clock_raw_ns();

	if (call->request.op != DISTRIBUTED_FS__FILE_OP__OP_READ)
		return balance_is_move_due(&channel->inflight, call, now_ns);
	return call->deadline_ns - now_ns > 2 * BALANCE_SEARCH_NS &&
	       balance_is_search_due(&channel->balance, &channel->inflight,
				     now_ns);
}

void channel_wake_searcher(struct channel *channel, int64_t now_ns)
{
	const struct call *call;

	if (now_ns >= channel->inflight.held_until_ns &&
	    !balance_is_search_due(&channel->balance, &channel->inflight,
				   now_ns))
		return;
	DL_FOREACH (channel->inflight.calls, call)
		if (should_balance(channel, call))
			channel_wake_waiter(call);
}

bool channel_balance(struct channel *channel, const struct call *call)
{
	if (!should_balance(channel, call))
		return false;
	struct balance *balance = &channel->balance;
	const bool reads = call->request.op == DISTRIBUTED_FS__FILE_OP__OP_READ;
	const int64_t now_ns = clock_raw_ns();
	/* For a writer, the leader's log counts as one older stream. */
	struct balance_place here = {.older_count =
					     reads ? balance->older_count : 1};
	struct dial dial;

	link_rtt(&channel->link, &here.min_rtt_ns, &here.rtt_ns);
	channel_plan_dial(channel, &dial, now_ns, BALANCE_SEARCH_NS);
	dial.here = &here;
	for (size_t i = 0; i < channel->endpoints.count; i++)
		dial.avoid[i] |= (!reads && i != balance->invited_node) ||
				 balance_shuns(balance, i, now_ns);
	channel_pass_pump_on(channel);
	const enum rfs_err err = channel_search(channel, &dial, false);
	/* The reason for the move may have ended during the search. */
	const bool is_wanted = reads ? balance->older_count > 0
				     : channel->inflight.held_until_ns != 0;
	const bool has_moved = err == RFS_ERR_OK && is_wanted &&
			       channel_move(channel, &dial, clock_raw_ns());

	if (!has_moved)
		link_fini(&dial.link);
	balance_searched(balance, has_moved, clock_raw_ns());
	channel->inflight.held_until_ns = 0;
	channel_wake_pump(channel);
	return true;
}

/* --- from a witness to a data node --- */

/* Returns true if the link leads to a witness on another host. A client on a
 * witness's own host stays with that witness. */
static bool is_at_remote_witness(const struct channel *channel)
{
	const struct membership *members =
		known_members(&channel->endpoints.known);

	if (!channel->inflight.connected)
		return false;
	if (channel->endpoints.tls != NULL)
		return members->nodes[channel->inflight.node].role ==
		       ROLE_WITNESS;
	for (size_t i = 0; channel->failover.is_away && i < members->count; i++)
		if (members->nodes[i].id == channel->host_id)
			return members->nodes[i].role == ROLE_WITNESS;
	return false;
}

bool channel_leave_witness(struct channel *channel, const struct call *call)
{
	struct dial dial;

	/* Unmetered calls, such as renewals and recalls, must not wait for a
	 * search. */
	if (channel->is_searching || !is_at_remote_witness(channel) ||
	    file_op_has(call->request.op, FILE_OP_UNMETERED) ||
	    !balance_is_data_search_due(&channel->balance, call,
					clock_raw_ns()))
		return false;
	channel_plan_dial(channel, &dial, clock_raw_ns(), BALANCE_SEARCH_NS);
	dial.leaves_witness = true;
	channel_pass_pump_on(channel);
	const enum rfs_err err = channel_search(channel, &dial, false);
	const bool is_wanted =
		err == RFS_ERR_OK && is_at_remote_witness(channel);
	const int64_t now_ns = clock_raw_ns();

	if (is_wanted && channel->endpoints.guest != NULL)
		log_notice("leaving the witness; going on through %s",
			   dial_chosen(&dial)->name);
	if (!is_wanted || !channel_move(channel, &dial, now_ns)) {
		link_fini(&dial.link);
		balance_defer_data_search(&channel->balance, false, now_ns);
	}
	channel_wake_pump(channel);
	return true;
}
