/* libraftfs in a simulated process: the cores of client/lib/core on a port.
 *
 * This is the counterpart of channel.c, session.c, locks.c and filelock.c in
 * client/lib. Where those block a thread, these functions take a callback. The
 * callback always comes from the world's queue, after the delay of a thread's
 * wake-up.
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
	const char *name;    /* borrowed for the library's life */
	bool spared;	     /* faults spare it: see port_options */
	bool remote;	     /* a remote client: see port_options */
	int64_t timeout_ns;  /* raftfs_set_timeout() */
	uint32_t stale_ms;   /* raftfs_set_staleness() */
	uint64_t session_ms; /* as -o session; 0 if not given */
	uint32_t first_node;
	/* True for a mount on first_node. It moves to other nodes only in the
	 * scenario `failover`. */
	bool one_node;
	/* The chance that a node refuses a change with BUSY, as it does when
	 * the user has too much in flight. */
	double busy_chance;
	/* The chance that a write is sent again to a node without space. */
	double full_chance;
	/* The chance that the connection breaks after a request or an answer.
	 */
	double break_chance;
	/* As raftfs_keep_files(): the keeper replaces a session that has ended.
	 */
	bool keeps_session;
	/* The ownership of the root directory (F39); may be NULL. */
	struct ownership *ownership;
	/* True if the cluster keeps its answers after a session has expired
	 * (F34). */
	bool keeps_files;
	/* As raftfs.before_session. The callback's work ends with
	 * library_adopt(). May be NULL. */
	void (*before_session)(void *ctx);
	/* For invariants: called when a call with a saved_call is sent, and
	 * when it is DONE. May be NULL. */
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
	struct inflight inflight; /* inflight.session is the session's lease. */
	int64_t granted_ns;	  /* true time of that lease's last renewal */
	struct fences fences;
	struct tickets tickets;
	struct applock_doubt *doubts;

	struct failover failover;
	/* Connections on which a failover asks each node whether it is well. */
	struct port_conn *asked[SIM_NODES_MAX];
	/* a bit for each node that said yes */
	uint32_t well_nodes;
	/* When the search for another node ends; 0 if there is no search. */
	int64_t search_until_ns;
	/* the node that `conn` leads to */
	uint32_t node;
	struct port_conn *conn;
	uint64_t timer;
	int64_t unreachable_ns; /* connections fail until then */
	/* Tasks that wait for a session. The first of them opens it. */
	struct library_task *openers;
	/* Tasks that wait until doubtful locks are resolved. The first of them
	 * does that. */
	struct library_task *settlers;
	enum rfs_err keeper_err;
	bool closed;
	/* The answered call that opened a session, while before_session()
	 * runs. */
	struct call opening;
	/* True if before_session() has got all locks back. */
	bool keeps_all;
	/* A session that before_session() has refused, and that must still be
	 * closed; or 0. */
	uint64_t abandoned;

	struct saved_session saved;
	uint32_t crash_count;
};

/* Make a process that runs as root. Never returns NULL. port_kill() ends the
 * process. */
struct library *library_new(struct world *world,
			    const struct library_options *options);

/* raftfs_close(), at the next tick of the keeper; then the process ends. */
void library_close(struct library *library);

/* The process dies, and the next one recovers its session. Its calls end
 * without a callback. The timers of port_after() stay, for the programs on a
 * mount. Call this only from such a timer. */
void library_crash(struct library *library);

/* port_after(), for a thread that a crash ends. */
void library_after(struct library *library, int64_t after_ns,
		   void (*call)(void *ctx), void *ctx);

/* As succession_ask(): find out after a crash whether a saved change happened.
 * When done() is called, the change is no longer IN_FLIGHT. */
void library_probe(struct library *library, struct saved_call *saved,
		   void (*done)(void *ctx), void *ctx);

/* library_run() right after a crash, unless call->saved shows that the change
 * may have happened. In that case the call ends without a reply. */
void library_repeat(struct call *call,
		    void (*done)(void *ctx, struct call *call), void *ctx);

/* Report the result of before_session(). With OK, the library uses the new
 * session. */
void library_adopt(struct library *library, enum rfs_err err);

/* session_reclaim(), during before_session(). */
void library_reclaim(struct library *library, struct lockcall *lockcall,
		     void (*done)(void *ctx), void *ctx);

/* raftfs_session(). */
uint64_t library_session(const struct library *library);

/* session_open(). With *err OK the session is inflight.session.id, unless it
 * has ended again. */
void library_open(struct library *library, int64_t deadline_ns,
		  enum rfs_err *err, void (*done)(void *ctx), void *ctx);

/* Returns a call for library_run(), never NULL. The caller fills in request,
 * mutation and fence. */
struct call *library_call(struct library *library, DistributedFs__FileOp op);

/* As session_run(). A deadline that the caller has set is kept. The call is
 * freed when done() returns; its outcome is call->err. */
void library_run(struct call *call, void (*done)(void *ctx, struct call *call),
		 void *ctx);

/* locks_run(). LOCKCALL_OPEN and _CONFIRM serve as session_open() and
 * session_confirm(). */
void library_lockcall(struct library *library, struct lockcall *lockcall,
		      void (*done)(void *ctx), void *ctx);

/* raftfs_lock() or raftfs_unlock(). */
void library_applock(struct library *library, struct applock *applock,
		     void (*done)(void *ctx), void *ctx);

#endif
