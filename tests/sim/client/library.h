/* libraftfs in a simulated process: the cores of client/lib/core on a port.
 *
 * This is the counterpart of channel.c, session.c, locks.c and filelock.c in
 * client/lib. Where those block a thread, these functions take a callback. It
 * always comes from the world's queue, after the delay of a thread's wake-up.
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
	const char *name;    /* must stay */
	bool spared;	     /* as in port_options */
	bool remote;	     /* the same */
	int64_t timeout_ns;  /* raftfs_set_timeout() */
	uint32_t stale_ms;   /* raftfs_set_staleness() */
	uint64_t session_ms; /* -o session; 0: not given */
	uint32_t first_node;
	/* It is a mount on that node. It fails over in the scenario of that
	 * name. */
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
	struct ownership *ownership; /* of the root; may be NULL */
	bool keeps_files; /* its answers then outlast its sessions (F34) */
	/* As raftfs.before_session; library_adopt() ends it. May be NULL. */
	void (*before_session)(void *ctx);
	/* For invariants: a call with a saved_call is sent, or is DONE. May be
	 * NULL. */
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
	struct inflight inflight; /* .session is the lease */
	int64_t granted_ns;	  /* true time of its last renewal */
	struct fences fences;
	struct tickets tickets;
	struct applock_doubt *doubts;

	struct failover failover;
	struct port_conn *asked[SIM_NODES_MAX]; /* whether they are well */
	uint32_t well_nodes;			/* a bit for each yes */
	int64_t search_until_ns;		/* 0: it does not search */
	uint32_t node;				/* of conn */
	struct port_conn *conn;
	uint64_t timer;
	int64_t unreachable_ns;	       /* connections fail until then */
	struct library_task *openers;  /* the first one opens the session */
	struct library_task *settlers; /* the first one ends the doubts */
	enum rfs_err keeper_err;
	bool closed;
	struct call opening; /* answered, during before_session() */
	bool keeps_all;	     /* before_session() has got all locks back */
	uint64_t abandoned;  /* before_session() has refused this session */

	struct saved_session saved;
	uint32_t crash_count;
};

/* A process that runs as root. Never NULL. port_kill() ends it. */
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

/* succession_ask(), right after the crash. When done() is called, the change is
 * no longer IN_FLIGHT. */
void library_probe(struct library *library, struct saved_call *saved,
		   void (*done)(void *ctx), void *ctx);

/* library_run() right after a crash, unless call->saved shows that the change
 * may have happened. In that case the call ends without a reply. */
void library_repeat(struct call *call,
		    void (*done)(void *ctx, struct call *call), void *ctx);

/* The result of before_session(). With OK the new session is used. */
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

/* A call for library_run(); never NULL. Fill in request, mutation and fence. */
struct call *library_call(struct library *library, DistributedFs__FileOp op);

/* session_run(). A deadline that is set stays. The call is freed when done()
 * returns; its outcome is call->err. */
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
