/* Keeps track of one client's calls (requests) in flight: their numbers,
 * resends and time limits, and the choice of a node.
 *
 * This file does no I/O. The *host* (client/lib/channel.c, or the simulator)
 * owns the link, and reports events with the functions below. It then fetches
 * the calls to send (inflight_next_send()), the calls that have ended
 * (inflight_take_ended()), and its next wake-up time (inflight_due_ns()). Times
 * are of CLOCK_MONOTONIC_RAW.
 *
 * A mutation takes effect at most once, because it keeps its session and
 * sequence number (seq) over every resend, on any node. maybe_done remembers
 * that an unanswered attempt may have arrived. Such a call can end only by an
 * answer, or as RFS_ERR_UNKNOWN.
 *
 * A mutation that was given up may still take effect, until a later one has
 * acknowledged its seq. It must not take effect after a later lock command, or
 * after a later change under a lock. So those later calls wait for the older
 * calls that prevent the acknowledgement (F20).
 *
 * A change that waits for another client's delegation can *give way*: it fails
 * without effect, so that it keeps neither a thread nor a seq. If an attempt
 * may still arrive, a *probe* first uses the seq up. A probe is a request with
 * the same seq that always fails (M11).
 *
 * The client uses one node at a time. When that node stays silent, or only
 * refuses, the calls go to another node. That happens after some seconds, and
 * within a third of the time limit of any call in flight. A silence counts from
 * the first unanswered request, even if the caller has given that request up
 * and asked again. A node that calls itself sick counts as silent, whatever
 * else it answers. A silent node is avoided for a while.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_INFLIGHT_H
#define RAFTFS_CLIENT_LIB_CORE_INFLIGHT_H

#include <stddef.h>

#include "client/lib/core/call.h"
#include "client/lib/core/session_lease.h"

#define INFLIGHT_CALLS_MAX 128u
#define INFLIGHT_BYTES_MAX (16u * 1024 * 1024)
/* The most bytes in flight of streamed writes, which a node may delay in order
 * to commit many together. For those writes, this limit replaces
 * INFLIGHT_BYTES_MAX. */
#define INFLIGHT_STREAM_BYTES_MAX (80u * 1024 * 1024)
/* A write of at least this size counts as large. A client that moves to another
 * node avoids sending a large write twice. */
#define INFLIGHT_LARGE_BYTES (128u * 1024)
#define INFLIGHT_NODES_MAX   9
/* A healthy client returns a delegation (its exclusive right to files) within
 * this time after the cluster asks for it. */
#define INFLIGHT_RECALL_NS (2 * NS_PER_SEC)

struct inflight {
	struct session_lease session;

	struct call *calls; /* the calls in flight, oldest first */
	/* Finished calls that inflight_take_ended() has not returned yet. */
	struct call *ended;
	struct call *sending;
	size_t call_count;
	size_t call_bytes;
	size_t stream_bytes;
	size_t probe_count;
	uint64_t next_id;
	/* The highest log index in any answer, and the highest in any answer to
	 * a mutation. Both may be read without the lock that guards this
	 * struct. */
	_Atomic uint64_t known_index;
	_Atomic uint64_t changed_index;

	size_t node_count;
	/* The client connects over the network, and tries all nodes at once. */
	bool remote;
	/* The index of the node in use. May be read without the lock that
	 * guards this struct. */
	_Atomic size_t node;
	bool connected;
	bool fails_over; /* if true, failover.h chooses the node */
	/* The node's last notice said that the node is not healthy. */
	bool is_node_sick;
	/* The earliest time of the next attempt to connect. */
	int64_t connect_ns;
	int64_t connect_backoff_ns;
	/* When a node was last found to be of another cluster
	 * (inflight_shun()). */
	int64_t shunned_ns;
	bool must_pause; /* pause before the next connection */
	/* While the client prepares a move to another node, it sends no large
	 * writes, so that it need not send them twice. They wait until this
	 * time, or until the link is lost (inflight_holds()). */
	int64_t held_until_ns;
	/* Since when the node has only refused calls; 0 if it is not
	 * refusing. */
	int64_t refused_ns;
	/* Since when the node has left a request unanswered; 0 if it owes no
	 * answer. */
	int64_t silent_ns;
	/* How long a node may be silent before another one is tried. */
	int64_t patience_ns;
	/* For each node: the time until which it is avoided, because it was
	 * silent. */
	int64_t avoid_ns[INFLIGHT_NODES_MAX];
	/* The total time for which data has waited for slow links, as the nodes
	 * have reported it (inflight_slowed()). May be read without the lock
	 * that guards this struct. */
	_Atomic int64_t slowed_ns;
	/* paused_ns is the total time for which commits have waited for slow
	 * nodes that were catching up. Such a wait is no outage, so it is added
	 * to the default time limit of calls (U-11). has_chosen_limit is true
	 * once the program has set a time limit itself; paused_ns then stops
	 * growing. Both fields may be used without the lock that guards this
	 * struct. */
	_Atomic int64_t paused_ns;
	_Atomic bool has_chosen_limit;
	/* When a read last gave way to another client's delegation; 0 if none
	 * has. */
	int64_t read_gave_way_ns;
	size_t queued_bytes;
	/* Set by the I/O code: the node's TCP window is closed, so the node
	 * takes none of the bytes queued in the socket. */
	bool is_window_shut;
	/* When the socket's send queue became non-empty, or last shrank. */
	int64_t progress_ns;
	/* When a partly received frame last grew; 0 if there is none. */
	int64_t partial_ns;
	/* Why the client has stopped (inflight_stop()); NULL while it runs. */
	const char *stop_reason;
	/* The cluster was replaced by another. The I/O code sets this before
	 * inflight_stop(). */
	bool is_cluster_lost;
	/* The error with which calls fail after the client has stopped. The I/O
	 * code may change it. */
	enum rfs_err stop_err;
};

void inflight_init(struct inflight *inflight, size_t node_count, bool remote);

/* --- calls --- */

/* Returns true if the client has stopped and may not make this call.
 * inflight_has_room() is never true for such a call. */
bool inflight_bars(const struct inflight *inflight, const struct call *call);

bool inflight_has_room(const struct inflight *inflight,
		       const struct call *call);

/* Puts a call in flight; inflight_has_room() must be true for it. A mutation
 * needs a session, and gets that session's next sequence number. */
void inflight_add(struct inflight *inflight, struct call *call, int64_t now_ns);

/* Finds out the outcome of a change that a crashed process had in flight
 * (`saved`). The new call `probe` gets that change's sequence number, and a
 * request that always fails. If the change was executed, the cluster repeats
 * its answer; otherwise the probe uses the number up.
 *
 * New mutations wait until all probes have ended. A new mutation would
 * acknowledge the answers to the crashed process's changes, and the cluster
 * would then forget those answers.
 */
void inflight_add_probe(struct inflight *inflight, struct call *probe,
			struct saved_call *saved, int64_t now_ns);

/* Returns a call that has ended, each only once, or NULL if there is none. The
 * I/O code must take all ended calls before it lets any call's owner see the
 * outcome. */
struct call *inflight_take_ended(struct inflight *inflight);

/* Ends the calls that have reached their time limit. Returns true if one of
 * them was only partly sent. The rest of its bytes may be freed, so the caller
 * must then drop the link. */
bool inflight_expire(struct inflight *inflight, int64_t now_ns);

/* Stops the client. From now on it makes only calls for the status and calls
 * that end a session. If its cluster was replaced by another, it makes no calls
 * at all. All other calls end now, with stop_err or UNKNOWN. `reason` must stay
 * valid. Returns true if an ended call was only partly sent; the caller must
 * then drop the link. */
bool inflight_stop(struct inflight *inflight, const char *reason);

/* Returns the time at which the I/O code must wake up even if nothing arrives;
 * at most until_ns. */
int64_t inflight_due_ns(const struct inflight *inflight, int64_t until_ns);

/* Returns true if the I/O code may have to wake up earlier because of this
 * newly added call. It must then call inflight_due_ns() again. */
bool inflight_is_urgent(const struct call *call);

/* --- sending --- */

/* Returns the next call to send, ready to be encoded, or NULL. It becomes
 * inflight->sending. `after` is the call that was just sent, or NULL. */
struct call *inflight_next_send(struct inflight *inflight,
				const struct call *after, int64_t now_ns);

/* Turns a copy of a cancelled call's request into a probe: a request with the
 * same sequence number that always fails. The original can then no longer take
 * effect. */
void inflight_make_probe(DistributedFs__FileRequest *request);

/* Call after trying to write the rest of inflight->sending to the link.
 * `progressed` says that the link took a further part of a long request.
 * `whole` says that the link has the whole request. */
void inflight_wrote(struct inflight *inflight, bool progressed, bool whole,
		    int64_t now_ns);

/* --- receiving --- */

/* Returns the call that waits for the answer with this id, or NULL if that call
 * has ended or is being sent again. */
struct call *inflight_find(const struct inflight *inflight, uint64_t id);

/* Call when call->reply has arrived. Returns false if the call will be sent
 * again; the caller then frees the reply. */
bool inflight_answered(struct inflight *inflight, struct call *call,
		       int64_t now_ns);

/* Handles a notice: a message of the node that answers no request, and so has
 * no id. */
void inflight_take_notice(struct inflight *inflight,
			  const DistributedFs__FileReply *notice);

/* Records that the node has sent something. Call it after handling the answers
 * in the received bytes. */
void inflight_heard(struct inflight *inflight, int64_t now_ns);

/* Call when the node reports that data has waited waited_ns for a slow link.
 * The time limits of reads, and of calls that carry data, are extended by that
 * time. */
void inflight_slowed(struct inflight *inflight, int64_t waited_ns);

/* Returns the total time so far that does not count against the time limits of
 * calls, such as waits for slow links. If is_patient is set, the total includes
 * waits for slow nodes that catch up (paused_ns). Code with a deadline of its
 * own reads this total before and after a wait, and extends its deadline by the
 * difference. */
int64_t inflight_excused_ns(const struct inflight *inflight, bool is_patient);

/* Reports that queued_bytes of requests still wait in the socket's send queue.
 * If that is less than before, the node is receiving, and all calls only wait
 * behind this data. The time since the last progress then counts neither as the
 * node's silence nor against the calls' time limits. So the pauses of a lossy
 * link do not add up. */
void inflight_note_queue(struct inflight *inflight, size_t queued_bytes,
			 int64_t now_ns);

/* Reports that the node has acknowledged packets of the data in the send queue.
 * That counts as progress, even if the queue has not shrunk. */
void inflight_note_delivery(struct inflight *inflight, int64_t now_ns);

/* Returns true if the data in the send queue has made no progress for 5 s. The
 * caller then drops the link. */
bool inflight_is_stalled(const struct inflight *inflight, int64_t now_ns);

/* Reports that bytes have arrived. is_partial says that they end in the middle
 * of a frame. No other answer can arrive before that frame is complete. So
 * while more of the frame keeps arriving, the time does not count against any
 * call's time limit. */
void inflight_note_download(struct inflight *inflight, bool is_partial,
			    int64_t now_ns);

/* Ends all calls with `err`, because the node refuses this client: a limit is
 * reached, or the client's key is not accepted. An immediate retry, on any
 * node, would not help. A mutation that may already have arrived ends with
 * UNKNOWN. */
void inflight_refuse_all(struct inflight *inflight, enum rfs_err err,
			 const char *reason);

/* --- the link --- */

bool inflight_may_connect(const struct inflight *inflight, int64_t now_ns);
bool inflight_avoids(const struct inflight *inflight, size_t node,
		     int64_t now_ns);

/* Fills `order` with the indexes of all nodes, in the order in which to try
 * them. */
void inflight_connect_order(const struct inflight *inflight, int64_t now_ns,
			    size_t order[INFLIGHT_NODES_MAX]);
void inflight_connected(struct inflight *inflight, size_t node);

/* The set of nodes has changed. `node` is the new index of the node in use. */
void inflight_set_nodes(struct inflight *inflight, size_t node_count,
			size_t node);

/* Call when every node was tried, and none could be connected. */
void inflight_connect_failed(struct inflight *inflight, int64_t now_ns);

/* Call when the link has broken, or the caller has dropped it. */
void inflight_link_lost(struct inflight *inflight, int64_t now_ns);

/* Returns true if the node in use has been silent, or has only refused calls,
 * for too long. The caller then calls inflight_leave() and drops the link. */
bool inflight_must_leave(const struct inflight *inflight, int64_t now_ns);
void inflight_leave(struct inflight *inflight, int64_t now_ns);

/* Call when the node in use turns out to be of another cluster or history; it
 * is then avoided. It has not executed the call `refused`, which may be NULL.
 * The caller then drops the link. */
void inflight_shun(struct inflight *inflight, struct call *refused,
		   int64_t now_ns);

/* Returns true if the client can switch to this other node now: no call is in
 * flight, and the node is not being avoided. */
bool inflight_may_move(const struct inflight *inflight, size_t node,
		       int64_t now_ns);

/* A node may delay writes, to commit many together. Call this when a program
 * begins to wait for the writes of this file. Returns true if the node may be
 * delaying one of them; the caller must then tell the node to commit it now. */
bool inflight_end_stream(struct inflight *inflight, uint64_t ino);

/* Returns true if this call must not be sent yet, because the client is about
 * to move to another node. That applies to large writes, and to later writes of
 * the same files. They wait until held_until_ns, unless their time limits are
 * near. */
bool inflight_holds(const struct inflight *inflight, const struct call *call,
		    int64_t now_ns);

/* Returns true if a large write has been sent and is unanswered. Dropping the
 * link would make the client send it again. */
bool inflight_has_large_sent(const struct inflight *inflight);

#endif
