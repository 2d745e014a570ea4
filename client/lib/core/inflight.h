/* The calls in flight of one client: numbering, resending, time limits, and the
 * choice of a node.
 *
 * The host (client/lib/channel.c, or the simulator) owns the link. It reports
 * events with the functions below, and takes the effects: calls to send
 * (inflight_next_send()), calls that have ended (inflight_take_ended()), and
 * the next time to look (inflight_due_ns()). Times are of the raw clock.
 *
 * Exactly once: a mutation keeps its (session, seq) over every resend, on any
 * node. maybe_done remembers that an attempt may have got through unanswered;
 * such a call can end only by an answer or as RFS_ERR_UNKNOWN.
 *
 * A mutation that was given up may still take effect, until a later one has
 * acknowledged its seq. It must not take effect after a later lock command or
 * change under a lock. So these wait for the older calls that prevent that
 * acknowledgement (F20).
 *
 * A change that waits for the holder of a delegation can *give way*: it fails
 * without effect, so that it keeps neither a thread nor a seq. If an attempt
 * may still arrive, a *probe* first uses the seq up; that is a request with the
 * same seq that always fails (M11).
 *
 * The client uses one node at a time. When that node stays silent, or only
 * refuses, the calls go to another node: after some seconds, and within a third
 * of the time limit of any call in flight. A silence lasts from the first
 * request that was not answered, also when the caller has given that one up and
 * asked again. A node that calls itself sick counts as silent, whatever else it
 * answers. A silent node is avoided for a while.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_INFLIGHT_H
#define RAFTFS_CLIENT_LIB_CORE_INFLIGHT_H

#include <stddef.h>

#include "client/lib/core/call.h"
#include "client/lib/core/session_lease.h"

#define INFLIGHT_CALLS_MAX 128u
#define INFLIGHT_BYTES_MAX (16u * 1024 * 1024)
/* A separate limit for writes that the node may hold back. Their senders have
 * asked for this room. */
#define INFLIGHT_STREAM_BYTES_MAX (80u * 1024 * 1024)
/* A write of this size is large: a client that moves to another node avoids
 * sending it twice. */
#define INFLIGHT_LARGE_BYTES (128u * 1024)
#define INFLIGHT_NODES_MAX   9
/* A holder that works returns its delegation within this time. */
#define INFLIGHT_RECALL_NS (2 * NS_PER_SEC)

struct inflight {
	struct session_lease session;

	struct call *calls; /* oldest first */
	struct call *ended; /* the host has not taken them yet */
	struct call *sending;
	size_t call_count;
	size_t call_bytes;
	size_t stream_bytes;
	size_t probe_count;
	uint64_t next_id;
	/* The highest log index in any answer, and in any answer to a mutation.
	 * Both may be read without the host's lock. */
	_Atomic uint64_t known_index;
	_Atomic uint64_t changed_index;

	size_t node_count;
	bool remote;	     /* all nodes are dialled at once */
	_Atomic size_t node; /* may be read without the host's lock */
	bool connected;
	bool fails_over;    /* failover.h chooses the node */
	bool is_node_sick;  /* according to the node's last notice */
	int64_t connect_ns; /* the earliest time of the next connection */
	int64_t connect_backoff_ns;
	int64_t shunned_ns; /* time of the last inflight_shun() */
	bool must_pause;    /* pause before the next connection */
	/* Large writes are held back until this time (inflight_holds()), or
	 * until the link is lost. */
	int64_t held_until_ns;
	/* Since when the node has only refused calls; 0 if it is not
	 * refusing. */
	int64_t refused_ns;
	/* Since when the node owes an answer; 0 if it owes none. */
	int64_t silent_ns;
	/* How long a node may be silent before another one is tried. */
	int64_t patience_ns;
	/* A node that was silent is avoided until this time. */
	int64_t avoid_ns[INFLIGHT_NODES_MAX];
	/* The sum of inflight_slowed(); may be read without the host's lock. */
	_Atomic int64_t slowed_ns;
	/* The total time for which the log has waited for a majority that lags
	 * but catches up; that is no outage (U-11). It stops growing once the
	 * program has set a time limit. Both fields may be used without the
	 * host's lock. */
	_Atomic int64_t paused_ns;
	_Atomic bool has_chosen_limit;
	size_t queued_bytes;
	/* Set by the host: the node's TCP window is closed, so it takes none of
	 * the queued bytes. */
	bool is_window_shut;
	int64_t progress_ns; /* when the socket's queue began, or last shrank */
	/* When a partly received frame last grew; 0 if there is none. */
	int64_t partial_ns;
	const char *stop_reason; /* from inflight_stop(); NULL before a stop */
	bool is_cluster_lost;	 /* set by the host before inflight_stop() */
	/* The error of the calls that inflight_bars(). The host may change
	 * it. */
	enum rfs_err stop_err;
};

void inflight_init(struct inflight *inflight, size_t node_count, bool remote);

/* --- calls --- */

/* Returns true if the client has stopped and may not make this call. Such a
 * call never finds room. */
bool inflight_bars(const struct inflight *inflight, const struct call *call);

bool inflight_has_room(const struct inflight *inflight,
		       const struct call *call);

/* There must be room. A mutation needs a session, and takes its next seq. */
void inflight_add(struct inflight *inflight, struct call *call, int64_t now_ns);

/* Turns a new call into a probe for the outcome of a dead process's change,
 * whose state is IN_FLIGHT. The probe has that change's seq, and always fails
 * by itself. So it gets the answer of the original change, or else it uses the
 * seq up. Mutations find no room until all probes have ended, because they
 * would acknowledge those answers, which the cluster then forgets. */
void inflight_add_probe(struct inflight *inflight, struct call *probe,
			struct saved_call *saved, int64_t now_ns);

/* Returns a call that is DONE, each only once, or NULL if there is none. The
 * host takes all of them before it lets the owner of a call see it. */
struct call *inflight_take_ended(struct inflight *inflight);

/* Ends the calls that have reached their time limit. Returns true if one of
 * them was partly sent. Its bytes may now be freed, so the host must drop the
 * link. */
bool inflight_expire(struct inflight *inflight, int64_t now_ns);

/* Stops the client. From now on it makes only calls for the status and calls
 * that end a session, and none at all if it has lost its cluster. All other
 * calls end now, with stop_err or UNKNOWN. `reason` must stay valid. The result
 * is as from inflight_expire(). */
bool inflight_stop(struct inflight *inflight, const char *reason);

/* Returns when the host has work to do even if nothing arrives; at most
 * until_ns. */
int64_t inflight_due_ns(const struct inflight *inflight, int64_t until_ns);

/* Returns true if a call that was just added may make inflight_due_ns()
 * earlier. */
bool inflight_is_urgent(const struct call *call);

/* --- sending --- */

/* Returns the next call to send, ready to be encoded, or NULL. It becomes
 * inflight->sending. `after` is the call that was just sent, or NULL. */
struct call *inflight_next_send(struct inflight *inflight,
				const struct call *after, int64_t now_ns);

/* Replaces a copy of a withdrawn call's request by its probe. */
void inflight_make_probe(DistributedFs__FileRequest *request);

/* The host has offered the rest of inflight->sending to the link. `progressed`:
 * the link took a further part of a long request. `whole`: the link now has the
 * whole request. */
void inflight_wrote(struct inflight *inflight, bool progressed, bool whole,
		    int64_t now_ns);

/* --- receiving --- */

/* Returns the call that waits for the answer with this id, or NULL if that call
 * has ended or is being sent again. */
struct call *inflight_find(const struct inflight *inflight, uint64_t id);

/* call->reply has arrived. Returns false if the call will be sent again; the
 * host then frees the reply. */
bool inflight_answered(struct inflight *inflight, struct call *call,
		       int64_t now_ns);

/* A reply without an id has arrived. */
void inflight_take_notice(struct inflight *inflight,
			  const DistributedFs__FileReply *notice);

/* Bytes have arrived. Call this after handling the answers in them. */
void inflight_heard(struct inflight *inflight, int64_t now_ns);

/* The node reports that data has waited waited_ns for a slow link. The time
 * limits of reads and of calls with data are extended by that time. */
void inflight_slowed(struct inflight *inflight, int64_t waited_ns);

/* Returns the total time so far that does not count against the limit of a call
 * with this is_patient. A wait outside the calls in flight extends its deadline
 * by the growth of this total. */
int64_t inflight_excused_ns(const struct inflight *inflight, bool is_patient);

/* queued_bytes of an upload wait in the socket. If that is less than before,
 * the node is receiving, and all calls wait behind the upload. The time since
 * the last progress then counts neither as the node's silence nor against the
 * calls' limits. So the pauses of a lossy link do not add up. */
void inflight_note_queue(struct inflight *inflight, size_t queued_bytes,
			 int64_t now_ns);

/* The node has received packets of that upload. This is progress too. */
void inflight_note_delivery(struct inflight *inflight, int64_t now_ns);

/* Has the upload made no progress for 5 s? Then the host drops the link. */
bool inflight_is_stalled(const struct inflight *inflight, int64_t now_ns);

/* Bytes have arrived; is_partial: they end inside a frame. All answers wait
 * behind that frame, so the time in which it grows counts against no limit. */
void inflight_note_download(struct inflight *inflight, bool is_partial,
			    int64_t now_ns);

/* The node does not serve this client. To ask it, or another one, again at once
 * would not help: a limit is reached, or the key is not accepted. */
void inflight_refuse_all(struct inflight *inflight, enum rfs_err err,
			 const char *reason);

/* --- the link --- */

bool inflight_may_connect(const struct inflight *inflight, int64_t now_ns);
bool inflight_avoids(const struct inflight *inflight, size_t node,
		     int64_t now_ns);

/* All nodes, in the order in which to try them. */
void inflight_connect_order(const struct inflight *inflight, int64_t now_ns,
			    size_t order[INFLIGHT_NODES_MAX]);
void inflight_connected(struct inflight *inflight, size_t node);

/* The set of nodes has changed. `node` is the new index of the node in use. */
void inflight_set_nodes(struct inflight *inflight, size_t node_count,
			size_t node);

/* Every node was tried. */
void inflight_connect_failed(struct inflight *inflight, int64_t now_ns);

/* The link broke, or the host has dropped it. */
void inflight_link_lost(struct inflight *inflight, int64_t now_ns);

/* Has this node been silent, or only refused, for too long? Then the host calls
 * inflight_leave() and drops the link. */
bool inflight_must_leave(const struct inflight *inflight, int64_t now_ns);
void inflight_leave(struct inflight *inflight, int64_t now_ns);

/* The node is of another cluster or history, and is avoided. It has not
 * executed the call `refused`, which may be NULL. The host then drops the
 * link. */
void inflight_shun(struct inflight *inflight, struct call *refused,
		   int64_t now_ns);

/* Can the client change to this node without disturbing a call? */
bool inflight_may_move(const struct inflight *inflight, size_t node,
		       int64_t now_ns);

/* A program now waits for the writes of this file. Returns true if the node may
 * be holding one of them back, and must be told. */
bool inflight_end_stream(struct inflight *inflight, uint64_t ino);

/* Returns true if this call is held back. Before a move to another node, large
 * writes and later writes of the same files are not sent until held_until_ns,
 * unless their time limits are near. */
bool inflight_holds(const struct inflight *inflight, const struct call *call,
		    int64_t now_ns);

/* Would a lost link cause a large write to be sent again? */
bool inflight_has_large_sent(const struct inflight *inflight);

#endif
