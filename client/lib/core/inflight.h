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
 * acknowledged its seq. Lock commands and changes under a lock must not be
 * overtaken by it, so they wait for the calls that keep it unacknowledged
 * (F20).
 *
 * A change that waits for the holder of a delegation can give way, so that it
 * keeps neither a thread nor a seq. If an attempt may still arrive, a probe
 * first uses the seq up (M11).
 *
 * Of several nodes one is asked at a time. When it stays silent, or only
 * refuses, another one is asked the same: after some seconds, and within a
 * third of the time limit of any call in flight. A silence lasts from the first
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
/* Writes that may wait count apart. Their senders have asked for the room. */
#define INFLIGHT_STREAM_BYTES_MAX (80u * 1024 * 1024)
/* A client that moves does not send so much data twice. */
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
	/* The highest log index of any answer, and of one to a mutation. They
	 * may be read without the host's lock. */
	_Atomic uint64_t known_index;
	_Atomic uint64_t changed_index;

	size_t node_count;
	bool remote;	     /* all nodes are dialled at once */
	_Atomic size_t node; /* may be read without the host's lock */
	bool connected;
	bool fails_over;    /* failover.h chooses the node */
	bool is_node_sick;  /* by its last notice */
	int64_t connect_ns; /* not before */
	int64_t connect_backoff_ns;
	int64_t shunned_ns;    /* the last inflight_shun() */
	bool must_pause;       /* before the next connection */
	int64_t held_until_ns; /* inflight_holds(); a lost link ends it */
	int64_t refused_ns;    /* since when only refusals; 0: no */
	int64_t silent_ns;   /* since when this node owes an answer; 0: none */
	int64_t patience_ns; /* with a silent node, while there are others */
	int64_t avoid_ns[INFLIGHT_NODES_MAX]; /* it was silent: not before */
	/* The sum of inflight_slowed(); may be read without the host's lock. */
	_Atomic int64_t slowed_ns;
	/* The time for which the log has waited for a majority that catches up
	 * (U-11). It stops growing once the program has set a time limit. Both
	 * may be used without the host's lock. */
	_Atomic int64_t paused_ns;
	_Atomic bool has_chosen_limit;
	size_t queued_bytes;
	bool is_window_shut; /* the host's: the node takes none of them */
	int64_t progress_ns; /* when the queue began, or last shrank */
	int64_t partial_ns;  /* when an unfinished frame last grew; 0: none */
	const char *stop_reason; /* of inflight_stop(); NULL: none */
	bool is_cluster_lost;	 /* set by the host before inflight_stop() */
	enum rfs_err stop_err;	 /* of barred calls; the host may change it */
};

void inflight_init(struct inflight *inflight, size_t node_count, bool remote);

/* --- calls --- */

/* Is this a call that a stopped client does not make? It never finds room. */
bool inflight_bars(const struct inflight *inflight, const struct call *call);

bool inflight_has_room(const struct inflight *inflight,
		       const struct call *call);

/* There must be room. A mutation needs a session, and takes its next seq. */
void inflight_add(struct inflight *inflight, struct call *call, int64_t now_ns);

/* Makes a new call ask for the outcome of a dead process's change, which is
 * IN_FLIGHT. The probe has that change's seq, and always fails by itself. So it
 * gets the first answer, or it uses the seq up. Mutations find no room until
 * all probes have ended, because they would acknowledge those answers. */
void inflight_add_probe(struct inflight *inflight, struct call *probe,
			struct saved_call *saved, int64_t now_ns);

/* A call that is DONE, each once; NULL: none. The host takes them all before it
 * lets the owner of a call see it. */
struct call *inflight_take_ended(struct inflight *inflight);

/* End the calls whose time limit has come. True: one was half sent, and its
 * bytes may go away with it, so the host must drop the link. */
bool inflight_expire(struct inflight *inflight, int64_t now_ns);

/* The client makes no more calls, except those for the status and those that
 * end a session. Without its cluster it makes none. The others end
 * now, as stop_err or UNKNOWN. `reason` must stay. The result is that of
 * inflight_expire(). */
bool inflight_stop(struct inflight *inflight, const char *reason);

/* When there is something to do though nothing arrives; until_ns at most. */
int64_t inflight_due_ns(const struct inflight *inflight, int64_t until_ns);

/* Does a call that was just added bring that time forward? */
bool inflight_is_urgent(const struct call *call);

/* --- sending --- */

/* The next call to send, ready to be encoded; NULL: none. It becomes
 * inflight->sending. after: the call that was just sent, or NULL. */
struct call *inflight_next_send(struct inflight *inflight,
				const struct call *after, int64_t now_ns);

/* Replaces a copy of a withdrawn call's request by its probe. */
void inflight_make_probe(DistributedFs__FileRequest *request);

/* The link was offered the rest of that call. progressed: it took a further
 * part of a long request. whole: it has all of it. */
void inflight_wrote(struct inflight *inflight, bool progressed, bool whole,
		    int64_t now_ns);

/* --- receiving --- */

/* The call that waits for this answer. NULL: it has ended, or is sent again. */
struct call *inflight_find(const struct inflight *inflight, uint64_t id);

/* call->reply has arrived. False: the call will be sent again, and the host
 * frees the reply. */
bool inflight_answered(struct inflight *inflight, struct call *call,
		       int64_t now_ns);

/* A reply without an id has arrived. */
void inflight_take_notice(struct inflight *inflight,
			  const DistributedFs__FileReply *notice);

/* Bytes have arrived. Call this after their answers. */
void inflight_heard(struct inflight *inflight, int64_t now_ns);

/* The node has made data wait so long for a slow link. The time limits of
 * reads and of the calls with data move by as much. */
void inflight_slowed(struct inflight *inflight, int64_t waited_ns);

/* The sum of all times that count against no limit of such a call. A wait
 * outside the calls in flight moves its deadline by the growth of this. */
int64_t inflight_excused_ns(const struct inflight *inflight, bool is_patient);

/* So many bytes of an upload wait in the socket. If that is less than before,
 * the node is receiving, and all calls wait behind that. The time since the
 * last progress then counts neither as its silence nor against their limits.
 * So the pauses of a lossy link do not add up. */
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

/* The nodes are others now. `node` is the new number of the one in use. */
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

/* The node is of another cluster or history. It has executed nothing of
 * `refused`, which may be NULL. The host then drops the link. */
void inflight_shun(struct inflight *inflight, struct call *refused,
		   int64_t now_ns);

/* Can the client change to this node without disturbing a call? */
bool inflight_may_move(const struct inflight *inflight, size_t node,
		       int64_t now_ns);

/* A program now waits for the writes of this file. True: the node may hold one
 * of them, and must be told. */
bool inflight_end_stream(struct inflight *inflight, uint64_t ino);

/* Before a move, large writes and later ones of their files are not sent until
 * held_until_ns, unless their time limits are near. */
bool inflight_holds(const struct inflight *inflight, const struct call *call,
		    int64_t now_ns);

/* Would a lost link cause a large write to be sent again? */
bool inflight_has_large_sent(const struct inflight *inflight);

#endif
