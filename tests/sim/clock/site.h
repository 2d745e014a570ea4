/* Whole hosts in one process: nodes, a follower, a single host whose NTP server
 * is the first node, and the nodes' own NTP server.
 *
 * Each host runs all of raftfs-timesyncd from a configuration file. The nodes
 * of a cluster also run Raft's core, the state machine and storaged's vote on
 * file time. The kernel's clock, the event loop and the network are simulated;
 * the linker replaces them (tests/sim/daemon/replace.h). So only one site can
 * exist at a time.
 */
#ifndef RAFTFS_TESTS_SIM_CLOCK_SITE_H
#define RAFTFS_TESTS_SIM_CLOCK_SITE_H

#include <sys/timex.h>

#include "common/prng.h"
#include "timesyncd/core/ntp.h"
#include "timesyncd/daemon.h"

#define SITE_NODES    5u
#define SITE_CLIENT   SITE_NODES /* indexes among the hosts */
#define SITE_FOLLOWER (SITE_NODES + 1)
#define SITE_HOSTS    (SITE_NODES + 2)

/* Host i has the address 10.0.0.(i + 1). */
#define SITE_SERVER_ADDRESS "10.0.0.100"

/* A host's options of the same names. */
struct site_policy {
	bool steers;
	bool serve_local;
	int64_t step_threshold_ns;
	int64_t step_limit;
	int64_t max_change_ns;
	/* These are not set if they are 0. */
	int64_t max_slew_ppm;
	int64_t void_after_ns;
	int64_t bound_growth_ppm;
};

struct site_host {
	struct site *site;
	uint32_t index;
	struct site_policy policy;
	int64_t oscillator_ppb;
	bool boots_synchronised; /* by another daemon */
	struct node_key key;

	uint64_t boot_count;
	int64_t raw_ns, boot_ns, wall_ns; /* its clocks */
	struct timex kernel;
	int64_t rate_ppb;   /* of the kernel's tick and frequency */
	int64_t step_count; /* by the daemon, since the boot */
	bool lacks_power;   /* no write reaches the disk */

	struct daemon *daemon; /* NULL: the host is down */
	struct ev_loop *loop;
	struct site_node *node; /* NULL: it has never run Raft */
};

/* The caller fills in the first group and the hosts' options. */
struct site {
	struct prng prng;
	int64_t utc_ns;
	uint32_t node_count;
	bool is_mesh;	 /* the nodes run timesyncd alone */
	bool has_server; /* the nodes have a reference */
	bool silent;	 /* it does not answer */
	int64_t server_ahead_ns;
	int64_t uplink_ns;   /* round trip to it */
	int target_bound_ms; /* of all hosts; a wide one makes the run quick */
	bool tracing;	     /* print the hosts' logs */
	/* A daemon has stepped its host's clock; a file was dated. */
	void (*stepped)(struct site_host *host, int64_t by_ns);
	void (*dated)(int64_t file_ns);

	int64_t began_ns;
	char dir[32];
	uint64_t dated_index; /* of the newest entry that any node applied */
	struct site_host hosts[SITE_HOSTS];
};

/* site_end() stops all hosts, and removes their disks. */
void site_begin(struct site *site);
void site_end(struct site *site);

/* The host boots with a wall clock that is off_ns ahead of UTC. */
void site_boot(struct site_host *host, int64_t off_ns);

/* Its daemons stop, and start again at once. */
void site_restart(struct site_host *host);

/* Both do nothing to a host that is down. */
void site_shut_down(struct site_host *host);
void site_cut_power(struct site_host *host);

/* The host is down, and has last run a release that saved no date. */
void site_forget_date(const struct site_host *host);

/* As `date -s` does. */
void site_set_clock(struct site_host *host, int64_t off_ns);

/* As `raftfs clock set` does on this node. False: it is refused. */
bool site_set_date(struct site_host *host, int64_t off_ns);

/* Advances to the next event, or to until_ns (UTC) if that is earlier. */
void site_step(struct site *site, int64_t until_ns);

const char *site_name(const struct site_host *host);

/* The clock that programs read on this host. */
struct clock_sample site_page(const struct site_host *host);

/* The host's answer to an NTP client. */
struct ntp_packet site_serve(struct site_host *host);

/* Asks the leader to date a file. False: there is no leader. */
bool site_write_file(struct site *site);

void site_trace(const struct site *site, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

#endif
