/* The supervisor's state: its children and what they share. One thread. */
#ifndef RAFTFS_SUPERVISOR_SUPERVISOR_H
#define RAFTFS_SUPERVISOR_SUPERVISOR_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/config/config.h"
#include "common/os/keys.h"
#include "proto/control.pb-c.h"
#include "proto/control_server.h"
#include "supervisor/cgroups.h"
#include "supervisor/core/order.h"
#include "supervisor/core/running.h"
#include "supervisor/core/supervise.h"
#include "supervisor/endpoint.h"
#include "supervisor/exits.h"
#include "supervisor/notify.h"
#include "supervisor/pages.h"

struct child {
	struct supervisor *supervisor;
	enum order_child which;
	struct supervise life;
	pid_t pid;			/* 0: no process */
	int pidfd;			/* -1 */
	int channel_fd;			/* our end of the handout channel; -1 */
	ev_io exited;			/* on pidfd */
	char status[NOTIFY_STATUS_MAX]; /* its own STATUS= line */
	char refused[NOTIFY_STATUS_MAX]; /* system calls, of this process */
	ev_io erred;			/* on channel_fd */
	struct exits_errors errors;	/* of this process */
	const char *signalled_for;	/* why it was aborted or killed; NULL */
	bool is_spared;			/* the watchdog waits for it, as logged */
	bool is_unstable;		/* as last told */
	/* Of the last exit that the supervisor has not asked for; "": none. */
	char last_exit[EXITS_TEXT_BYTES];
	char last_error[EXITS_ERROR_BYTES];
	int64_t started_raw_ns;		/* of this process */
	uint64_t names_generation;	/* that it has received */
};

struct supervisor {
	struct ev_loop *loop;
	struct config config;  /* in force */
	struct config written; /* raftfs.conf alone, without members.conf */
	struct node_key key; /* signs death notices */
	int config_fd;	     /* sealed memfd of the effective configuration */
	uint64_t config_generation;
	enum config_standing standing; /* what members.conf says of us */
	uint64_t members_index;	       /* of the one in force; 0: not known */
	char members_warning[160];
	struct config_node logged; /* this node as members.conf has it */
	char endpoint_advice[ENDPOINT_ADVICE_BYTES]; /* as last logged */
	char address_warning[112]; /* this host lacks the address in use; "" */
	ev_timer endpoint_check;
	char reload_warning[512]; /* why the last reload was refused; "" */
	struct supervise_policy policy;
	struct child children[ORDER_CHILDREN];
	struct page_slot clock;
	struct page_slot cons;
	struct page_slot shift;
	uint64_t link_generation;
	struct cgroups cgroups;
	struct control_server *control;
	int notify_fd;
	char notify_path[CONFIG_PATH_MAX + 16];
	bool stopping;
	bool said_ready;	  /* READY=1 went to the init system */
	enum order_health health; /* as last told */
	int64_t started_ns;

	struct running running; /* the clock for the children's time limits */
	ev_timer pulse;		/* reads `running` every RUNNING_PULSE_NS */
	ev_timer deadline; /* the earliest of the children's */
	ev_timer start_limit; /* runs until said_ready */
	ev_io notified;
	bool handed_vmclock;
	ev_timer alive; /* WATCHDOG=1 to the init system */
	ev_signal terminated;
	ev_signal interrupted;
	int hangup_fd;
	ev_io reload; /* on hangup_fd */
	ev_signal child_died; /* as process 1 only: strangers to reap */

	/* The short-lived probe loader. */
	ev_io probes_exited;
	bool probes_asked; /* it was started: there may be pins */
	bool probes_stale; /* the peers changed while it ran */
	pid_t probes_pid;  /* 0: not running */
	int probes_pidfd;
	char probes_warning[160];
	int paths_fd; /* TCP's round trips, for timesyncd; -1: no probe */
};

extern const char *const supervisor_names[ORDER_CHILDREN]; /* "raftd" */

/* Run the node until it has been told to stop and all children are gone.
 *
 *   config   read and checked; run_dir exists and is locked
 *   key      this node's, to sign death notices; copied, the copy wiped
 *   started  called with ctx once all children have been started; NULL: not
 *
 * Returns the process's exit status. Once per process. */
int supervisor_run(const struct config *config, const struct node_key *key,
		   void (*started)(void *ctx), void *ctx);

/* Whether the configuration in force asks for this child. */
bool supervisor_wants(const struct supervisor *supervisor,
		      enum order_child which);

/* The answer to raftfs(1) on the control socket. */
enum rfs_err supervisor_answer(void *ctx,
			       const DistributedFs__ControlRequest *request,
			       DistributedFs__ControlReply *reply);

#endif
