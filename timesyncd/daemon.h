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
#include "timesyncd/store/datefile.h"
#include "timesyncd/tiers/tiers.h"
#include "timesyncd/peers/watch.h"

struct daemon {
	struct ev_loop *loop;
	struct config config;
	const struct node_key *key; /* borrowed */
	struct timesync_config settings;
	struct layers layers;
	/* The layer that has all sources: UTC, or else the timeline. */
	struct timesync *timesync;
	/* layers.timeline, or on a follower that of core/tierline.h. */
	struct timesync *timeline;
	struct ordering ordering;
	struct peers *peers;
	struct tiers *tiers;
	int roll_fd; /* HANDOUT_ROLL, until there is `tiers`; 0: none */
	struct config *followed; /* NULL: this host is a node (standalone.c) */
	struct references *references;
	struct ntpserve *ntpserve; /* NULL: off */
	struct publish publish;
	struct clockbound clockbound;
	struct pledging pledging;
	struct shown shown;
	struct watch watch;
	struct demand demand;
	struct paths paths; /* TCP's round trips, where the probes count */
	struct stamps last; /* cross-reading, by the second timer */
	struct timesync_clock after_suspend; /* host_clock() */
	struct timesync_clock served;	     /* to followers, or by NTP */
	struct control_server *control;
	struct history history; /* of what was published */
	struct latency exchange_rtt;
	char drift_path[CONFIG_PATH_MAX + 32];
	char rate_path[CONFIG_PATH_MAX + 32];
	char epoch_path[CONFIG_PATH_MAX + 32];
	struct datefile datefile;
	int64_t polled_ns; /* raw: all nodes were last asked for their stance */
	int64_t started_ns; /* raw */
	int64_t drift_saved_ns;
	enum timesync_quality quality; /* as last told the supervisor */
	bool ready;
	bool paths_told; /* that there are none */

	bool meshed; /* no raftd: carrier.h decides */
	struct carrier carrier;
	uint64_t epoch_saved; /* as in the epoch file */
	struct boundlog boundlog;
	struct complaints complaints;
	struct steer steer; /* of this host's clock */

	bool alone; /* without a supervisor */
	struct supervised supervised;
	ev_timer tick;	 /* the core's deadline */
	ev_timer look;	 /* at the consensus page */
	ev_io breaks;	 /* stamps_open_breaks() */
	ev_timer second; /* disruptions, heartbeat, drift file */
	ev_check wake; /* has a signal asked to stop? */
};

/* settings of the core from a configuration; keeps precision_ns, seed, story
 * and remembered drifts as they are. */
void daemon_settings(struct timesync_config *settings,
		     const struct config *config);

/* Without a supervisor: read the configuration; publish as a file only, once it
 * is sure that no other timesyncd runs by this configuration (whose page it
 * would be): after the sockets are bound. Both log failures. */
RFS_MUST_USE enum rfs_err standalone_init(struct daemon *daemon,
					  const char *config_path);
RFS_MUST_USE enum rfs_err standalone_publish(struct daemon *daemon);
/* False, and logged: this is a simulator without them. */
bool standalone_has_unix_sockets(void);
/* Reloads the configuration if SIGHUP has come, and applies the members that a
 * follower has learned. */
void standalone_look(struct daemon *daemon);

/* Takes CONTROL_SET_DATE. Returns static text that says why not, or NULL. */
const char *standalone_set_date(struct daemon *daemon, uint64_t epoch,
				int64_t by_ns);

/* Run until SIGTERM or the channel ends; exit code of the process. The first
 * batch of handouts has been taken: config, publish, watch are set. */
int daemon_run(struct daemon *daemon, const struct node_key *key);

/* The parts of daemon_run() before and after its loop, which a simulator runs
 * itself. False: logged. daemon_close() is due in any case. */
bool daemon_open(struct daemon *daemon, const struct node_key *key);
void daemon_close(struct daemon *daemon);

/* handouts.c; the context is the daemon. */
extern const struct supervised_events daemon_supervised_events;

/* Answers CONTROL_STATUS and CONTROL_HISTORY; ctx is the daemon. */
enum rfs_err control_answer_status(void *ctx,
				   const DistributedFs__ControlRequest *request,
				   DistributedFs__ControlReply *reply);

#endif
