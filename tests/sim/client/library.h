/* The client library libraftfs in a simulated process. It runs the I/O-free
 * code of client/lib/core on the simulator's connections and timers (a `struct
 * port`).
 *
 * This is the counterpart of channel.c, session.c, locks.c and filelock.c in
 * client/lib. Where those block a thread, these functions take a callback. The
 * callback always comes from the simulator's event queue, after the delay of a
 * thread's wake-up.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LIBRARY_H
#define RAFTFS_TESTS_SIM_CLIENT_LIBRARY_H

#include "client/lib/core/applock.h"
#include "client/lib/core/exchange.h"
#include "client/lib/core/failover.h"
#include "client/lib/core/ownership.h"
#include "client/lib/tickets.h"
#include "tests/sim/daemon/port.h"

struct library_options {
	const char *name; /* borrowed for the library's life */
	/* true if no fault freezes this client or cuts it off */
	bool spared;
	uint32_t uid;	    /* of a client on a node */
	bool remote;	    /* true for a client on a host that is no node */
	int64_t timeout_ns; /* the time limit of each call */
	/* The largest age of data that reads may return; 0 for linearizable
	 * reads. */
	uint32_t stale_ms;
	/* The session timeout that the mount option -o session asks for; 0 if
	 * it is not given. */
	uint64_t session_ms;
	uint32_t first_node;
	/* True for a mount that runs on the node first_node, and so uses only
	 * that node. Only in the scenario `failover` does it move to other
	 * nodes. */
	bool one_node;
	/* The chance that a node refuses a change with BUSY, as it does when
	 * the user has too many changes in flight. */
	double busy_chance;
	/* The chance that a repeated write fails with NOSPC, as on a full node,
	 * although its first attempt may have succeeded. */
	double full_chance;
	/* The chance that the connection breaks after a request or an answer.
	 */
	double break_chance;
	/* True if the library's background thread (the keeper) opens a new
	 * session when the old one has ended, as after raftfs_keep_files(). */
	bool keeps_session;
	/* Set it if the client owns the root directory alone, as with the mount
	 * option -o exclusive (F39). It holds the state of that ownership. May
	 * be NULL. */
	struct ownership *ownership;
	/* True if the cluster remembers the results of this client's changes
	 * even after its session has expired (F34). */
	bool keeps_files;
	/* Called before a newly opened session is used, so that a mount can
	 * reclaim its locks. The callback's work must end with library_adopt().
	 * May be NULL. */
	void (*before_session)(void *ctx);
	/* Lets invariants observe the calls that are recorded for crash
	 * recovery (those with a saved_call). Called when such a call is sent,
	 * and when it is DONE. May be NULL. */
	void (*watch)(void *ctx, const struct call *call);
	/* Called after each new session. May be NULL. */
	void (*opened)(void *ctx, uint64_t session);
	void *ctx;
};

struct library_task;

struct library {
	struct world *world;
	struct port *port;
	struct library_options options;
	/* The calls under way. inflight.session has the session and the time
	 * until which it is valid. */
	struct inflight inflight;
	/* The simulator's true time at which the session was last renewed. */
	int64_t granted_ns;
	struct fences fences;
	struct tickets tickets;
	struct applock_doubt *doubts;

	struct failover failover;
	/* When its node fails, the library searches for another one. This is,
	 * for each node, the connection on which it asks whether that node is
	 * healthy. */
	struct port_conn *asked[SIM_NODES_MAX];
	/* a bit for each node that has answered that it is healthy */
	uint32_t well_nodes;
	/* When the search for another node ends; 0 if there is no search. */
	int64_t search_until_ns;
	/* the node that `conn` leads to */
	uint32_t node;
	struct port_conn *conn;
	uint64_t timer;
	int64_t unreachable_ns; /* Until this time, attempts to connect fail. */
	/* Tasks that wait for a session. The first of them opens it. */
	struct library_task *openers;
	/* Tasks that wait until lock requests with an unknown outcome are
	 * resolved. The first task in the list resolves them. */
	struct library_task *settlers;
	enum rfs_err keeper_err;
	bool closed;
	/* The answered call that has opened a new session. It is kept while
	 * options.before_session() runs. */
	struct call opening;
	/* True if options.before_session() has reclaimed all locks of the
	 * previous session. */
	bool keeps_all;
	/* A session that before_session() has refused, and that must still be
	 * closed; or 0. */
	uint64_t abandoned;

	struct saved_session saved;
	uint32_t crash_count;
};

/* Makes a simulated client process. Never returns NULL.
 * port_kill() ends the process. */
struct library *library_new(struct world *world,
			    const struct library_options *options);

/* Closes the session, as raftfs_close() does, when the timer that renews the
 * session fires next. The process then ends. */
void library_close(struct library *library);

/* Simulates a crash of a mount's process, after which a new process recovers
 * its session. Calls under way end without a callback. Timers from port_after()
 * survive, because they stand for the programs that use the mount. Call this
 * only from such a timer. */
void library_crash(struct library *library);

/* Runs `call` after after_ns, like port_after(). But library_crash() cancels
 * this timer, as a crash ends a thread. */
void library_after(struct library *library, int64_t after_ns,
		   void (*call)(void *ctx), void *ctx);

/* Finds out after a crash whether the change recorded in `saved` has happened,
 * as succession_ask() does. When done() is called, the change's state is no
 * longer IN_FLIGHT. */
void library_probe(struct library *library, struct saved_call *saved,
		   void (*done)(void *ctx), void *ctx);

/* Repeats a call right after a crash of the mount. It first finds out whether
 * the change in call->saved has happened. If the change surely has not, the
 * call runs as with library_run(). Otherwise the call ends without a reply,
 * with OK or UNKNOWN. */
void library_repeat(struct call *call,
		    void (*done)(void *ctx, struct call *call), void *ctx);

/* Reports the result of options.before_session(). If err is OK, the library
 * uses the new session. */
void library_adopt(struct library *library, enum rfs_err err);

/* Asks for a file's locks back in a new session, as session_reclaim() does.
 * Call it only during options.before_session(). */
void library_reclaim(struct library *library, struct lockcall *lockcall,
		     void (*done)(void *ctx), void *ctx);

/* Returns the id of the session, as raftfs_session() does; 0 if there is none,
 * or if it was not renewed in time. */
uint64_t library_session(const struct library *library);

/* Opens a session if there is none, as session_open() does. If *err is OK, its
 * id is in inflight.session.id, unless the session has ended again. */
void library_open(struct library *library, int64_t deadline_ns,
		  enum rfs_err *err, void (*done)(void *ctx), void *ctx);

/* Returns a call for library_run(), never NULL. The caller fills in the call's
 * fields request, mutation and fence. */
struct call *library_call(struct library *library, DistributedFs__FileOp op);

/* Runs one request to its end, as session_run() does: opens a session if
 * needed, sends, and resends. A deadline that the caller has set is kept. The
 * call is freed when done() returns; its outcome is call->err. */
void library_run(struct call *call, void (*done)(void *ctx, struct call *call),
		 void *ctx);

/* Runs one lock operation to its end, as locks_run() does. LOCKCALL_OPEN opens
 * a session, and LOCKCALL_CONFIRM checks that a session is still in use. */
void library_lockcall(struct library *library, struct lockcall *lockcall,
		      void (*done)(void *ctx), void *ctx);

/* Takes or releases the lock of a whole file, as raftfs_lock() and
 * raftfs_unlock() do. */
void library_applock(struct library *library, struct applock *applock,
		     void (*done)(void *ctx), void *ctx);

#endif
