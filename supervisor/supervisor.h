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
#include "supervisor/disk_watch.h"
#include "supervisor/endpoint.h"
#include "supervisor/exits.h"
#include "supervisor/notify.h"
#include "supervisor/pages.h"

struct child {
	struct supervisor *supervisor;
	enum order_child which;
	struct supervise life;
	pid_t pid;			/* 0 while there is no process */
	int pidfd;			/* -1 while there is no process */
	/* The supervisor's end of the socket over which it sends the child file
	 * descriptors, or -1. */
	int channel_fd;
	ev_io exited;			/* watches pidfd */
	char status[NOTIFY_STATUS_MAX]; /* the child's own STATUS= line */
	/* The system calls that the sandbox has refused to the present
	 * process. */
	char refused[NOTIFY_STATUS_MAX];
	/* watches channel_fd for logged errors */
	ev_io erred;
	struct exits_errors errors;	/* logged by the present process */
	/* Why the supervisor aborted or killed the process, or NULL. */
	const char *signalled_for;
	/* The child's heartbeat is late, but the child is busy and so is not
	 * killed yet. The flag says that the supervisor has already logged
	 * this. */
	bool is_spared;
	/* The supervisor last reported this child as failing repeatedly. */
	bool is_unstable;
	/* These two describe the last exit that the supervisor had not asked
	 * for; "" if there was none. */
	char last_exit[EXITS_TEXT_BYTES];
	char last_error[EXITS_ERROR_BYTES];
	int64_t started_raw_ns;		/* when the present process started */
	/* The serial number of the resolved host addresses that the child has
	 * last received. */
	uint64_t names_generation;
};

struct supervisor {
	struct ev_loop *loop;
	struct config config;  /* the configuration in force */
	/* the configuration as raftfs.conf has it, without the members from
	 * members.conf */
	struct config written;
	/* this node's key; it signs the notices to peers that raftd has died */
	struct node_key key;
	int config_fd;	     /* sealed memfd of the effective configuration */
	uint64_t config_generation;
	/* whether this node is a member, according to members.conf */
	enum config_standing standing;
	/* The log index of the members.conf in force; 0 if unknown. */
	uint64_t members_index;
	char members_warning[160];
	/* this node's entry in members.conf, with its address and ports */
	struct config_node logged;
	/* The text of the last logged warning about this node's address and
	 * ports. Such a warning says that raftfs.conf, members.conf and the
	 * running daemons disagree about them. */
	char endpoint_advice[ENDPOINT_ADVICE_BYTES];
	/* A warning that the daemons listen at an address that this host does
	 * not have, or "". */
	char address_warning[112];
	ev_timer endpoint_check;
	char reload_warning[512]; /* why the last reload was refused, or "" */
	struct supervise_policy policy;
	struct child children[ORDER_CHILDREN];
	struct page_slot clock;
	struct page_slot cons;
	struct page_slot shift;
	uint64_t link_generation;
	struct cgroups cgroups;
	struct disk_watch disks;
	struct control_server *control;
	int notify_fd;
	char notify_path[CONFIG_PATH_MAX + 16];
	bool stopping;
	bool said_ready;	  /* READY=1 went to the init system */
	enum order_health health; /* the node's health as it was last logged */
	int64_t started_ns;

	/* The clock for the children's time limits. It does not count time in
	 * which the whole node was paused. */
	struct running running;
	ev_timer pulse;		/* reads `running` every RUNNING_PULSE_NS */
	ev_timer deadline; /* fires at the earliest deadline of a child */
	/* sends READY=1 to the init system if the children take too long to
	 * start */
	ev_timer start_limit;
	ev_io notified;
	bool handed_vmclock;
	ev_timer alive; /* sends WATCHDOG=1 to the init system */
	ev_signal terminated;
	ev_signal interrupted;
	int hangup_fd;
	ev_io reload; /* watches hangup_fd */
	/* Only if the supervisor is process 1: reaps orphaned processes. */
	ev_signal child_died;

	/* The fields below describe raftfs-bpf, a short-lived process that
	 * loads the eBPF probes. */
	ev_io probes_exited;
	/* raftfs-bpf was started, so pinned eBPF objects may exist */
	bool probes_asked;
	bool probes_stale; /* the peers changed while the loader ran */
	pid_t probes_pid;  /* 0 while the loader does not run */
	int probes_pidfd;
	char probes_warning[160];
	/* Descriptor of the eBPF map with TCP round-trip times, for timesyncd;
	 * -1 if that probe is not loaded. */
	int paths_fd;
};

/* The children's names, such as "raftd". */
extern const char *const supervisor_names[ORDER_CHILDREN];

/* Run the node until it has been told to stop and all children are gone.
 *
 *   config   read and checked; run_dir exists and is locked
 *   key      signs death notices; it is copied, and the copy is wiped later
 *   started  called with ctx once all children have started; may be NULL
 *
 * Returns the process's exit status. Once per process.
 */
int supervisor_run(const struct config *config, const struct node_key *key,
		   void (*started)(void *ctx), void *ctx);

/* Whether the configuration in force asks for this child. */
bool supervisor_wants(const struct supervisor *supervisor,
		      enum order_child which);

/* Sets the fields of a status that also go into a disk notice. */
void supervisor_describe(struct supervisor *supervisor,
			 DistributedFs__SupervisorStatus *status);

/* Answers a request of the raftfs command on the supervisor's control socket.
 */
enum rfs_err supervisor_answer(void *ctx,
			       const DistributedFs__ControlRequest *request,
			       DistributedFs__ControlReply *reply);

#endif
