/* All that this process holds; one thread, one loop. Internal to timesyncd. */
#ifndef RAFTFS_TIMESYNCD_DAEMON_H
#define RAFTFS_TIMESYNCD_DAEMON_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/latency.h"
#include "common/config/config.h"
#include "common/os/keys.h"
#include "proto/control_server.h"
#include "proto/supervised.h"
#include "timesyncd/core/ordering.h"
#include "timesyncd/output/boundlog.h"
#include "timesyncd/output/clockbound.h"
#include "timesyncd/peers/complaints.h"
#include "timesyncd/core/carrier.h"
#include "timesyncd/core/layers.h"
#include "timesyncd/output/demand.h"
#include "timesyncd/output/history.h"
#include "timesyncd/output/ntpserve.h"
#include "timesyncd/peers/paths.h"
#include "timesyncd/peers/peers.h"
#include "timesyncd/peers/pledging.h"
#include "timesyncd/output/publish.h"
#include "timesyncd/references/references.h"
#include "timesyncd/output/shown.h"
#include "timesyncd/net/stamps.h"
#include "timesyncd/output/steer.h"
#include "timesyncd/disk/datefile.h"
#include "timesyncd/tiers/tiers.h"
#include "timesyncd/peers/watch.h"

struct daemon {
	struct ev_loop *loop;
	struct config config;
	const struct node_key *key; /* borrowed */
	struct timesync_config settings;
	struct layers layers;
	/* The instance of the clock core that has all sources: layers.utc, or
	 * else layers.timeline. */
	struct timesync *timesync;
	/* The instance that keeps the cluster's internal time. On a node it is
	 * layers.timeline; on a follower it is the one from tierline_new(). */
	struct timesync *timeline;
	struct ordering ordering;
	struct peers *peers;
	struct tiers *tiers;
	/* The socket on which storaged sends the members and clients
	 * (HANDOUT_ROLL), kept here until `tiers` exists; or 0. */
	int roll_fd;
	/* A follower's whole configuration (standalone.c); NULL if this host is
	 * a node. */
	struct config *followed;
	struct references *references;
	struct ntpserve *ntpserve; /* NULL if the NTP server is off */
	struct publish publish;
	struct clockbound clockbound;
	struct pledging pledging;
	struct shown shown;
	struct watch watch;
	struct demand demand;
	struct paths paths; /* TCP's round trips, if the probes run */
	/* The last reading of the raw, wall and boot clocks together. The next
	 * reading is compared with it, to detect steps and suspends. */
	struct stamps last;
	/* A copy of the clock, marked as DISRUPTED. It is sent to peers after a
	 * suspend, until the core has handled that suspend. */
	struct timesync_clock after_suspend;
	/* The clock that is served to followers and NTP clients. */
	struct timesync_clock served;
	struct control_server *control;
	struct history history; /* the history of the published clock */
	struct latency exchange_rtt;
	char drift_path[CONFIG_PATH_MAX + 32];
	char rate_path[CONFIG_PATH_MAX + 32];
	char epoch_path[CONFIG_PATH_MAX + 32];
	struct datefile datefile;
	/* Raw time at which all nodes were last asked whether their wall clocks
	 * agree with the cluster's date. */
	int64_t polled_ns;
	uint64_t guess_s; /* for how long the date has been a guess */
	int64_t started_ns; /* raw time of the start */
	int64_t drift_saved_ns;
	enum timesync_quality quality; /* as last reported to the supervisor */
	bool ready;
	/* True once the daemon has checked whether the BPF probe that fills
	 * `paths` is missing. A missing probe is logged only once. */
	bool paths_told;

	/* True if there is no raftd, so that the nodes choose their time leader
	 * themselves (core/carrier.h). */
	bool meshed;
	/* The epoch in which `raftfs clock set` ran here, until cluster time has
	 * the new date; otherwise 0. */
	uint64_t set_in_epoch;
	struct carrier carrier;
	/* the epoch number that is stored at epoch_path */
	uint64_t epoch_saved;
	struct boundlog boundlog;
	struct complaints complaints;
	struct steer steer; /* steers this host's clock */

	bool alone; /* the process runs without a supervisor */
	struct supervised supervised;
	ev_timer tick;	 /* fires at the core's deadline */
	ev_timer look;	 /* polls the consensus page */
	/* Becomes readable after a suspend, or a step of the wall clock. */
	ev_io breaks;
	/* Once a second: checks for disruptions, sends the heartbeat, and saves
	 * the drift file. */
	ev_timer second;
	ev_check wake; /* checks whether a signal has asked to stop */
};

/* Fills the core's settings from a configuration. It does not change the fields
 * precision_ns, seed, story and peer_drift_ppb. */
void daemon_settings(struct timesync_config *settings,
		     const struct config *config);

/* For a run without a supervisor. standalone_init() reads the configuration.
 * standalone_publish() creates the clock page, as a file only. Call it after
 * the sockets are bound, which proves that no other timesyncd runs with this
 * configuration and owns that file. Both log failures. */
RFS_MUST_USE enum rfs_err standalone_init(struct daemon *daemon,
					  const char *config_path);
RFS_MUST_USE enum rfs_err standalone_publish(struct daemon *daemon);
/* Returns false, and logs that, if the process runs in a simulator that has no
 * unix sockets. */
bool standalone_has_unix_sockets(void);
/* Reloads the configuration if SIGHUP has come. On a follower, it also applies
 * a new list of the cluster's members, if one was fetched. */
void standalone_look(struct daemon *daemon);

/* Handles CONTROL_SET_DATE. Returns NULL, or a static text that says why the
 * date cannot be set. */
const char *standalone_set_date(struct daemon *daemon, uint64_t epoch,
				int64_t by_ns);

/* Runs until SIGTERM, or until the supervisor's channel ends, and returns the
 * process's exit code. The first descriptors from the supervisor (handouts)
 * must have been taken, so that `config`, `publish` and `watch` are set. */
int daemon_run(struct daemon *daemon, const struct node_key *key);

/* The parts of daemon_run() before and after its loop, which a simulator runs
 * itself. On failure, daemon_open() logs the reason and returns false. Call
 * daemon_close() in any case. */
bool daemon_open(struct daemon *daemon, const struct node_key *key);
void daemon_close(struct daemon *daemon);

/* The handlers for the supervisor's messages, defined in handouts.c. Their
 * context is the daemon. */
extern const struct supervised_events daemon_supervised_events;

/* Answers CONTROL_STATUS and CONTROL_HISTORY; ctx is the daemon. */
enum rfs_err control_answer_status(void *ctx,
				   const DistributedFs__ControlRequest *request,
				   DistributedFs__ControlReply *reply);

#endif
