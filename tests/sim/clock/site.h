/* Simulates whole hosts in one process, to test how they keep the date. The
 * hosts are the cluster's nodes, a follower (a host that keeps cluster time but
 * is no node), a single host whose NTP server is the first node, and the nodes'
 * own NTP server.
 *
 * Each host runs all of raftfs-timesyncd from a configuration file. The nodes
 * of a cluster also run Raft's core, the state machine, and storaged's vote on
 * the date. The kernel's clock, the event loop and the network are simulated;
 * the linker replaces them (tests/sim/daemon/replace.h). So only one site can
 * exist at a time.
 */
#ifndef RAFTFS_TESTS_SIM_CLOCK_SITE_H
#define RAFTFS_TESTS_SIM_CLOCK_SITE_H

#include <sys/timex.h>

#include "common/prng.h"
#include "timesyncd/core/ntp.h"
#include "timesyncd/daemon.h"

#define SITE_NODES 5u
/* This and the next are indexes into site.hosts. */
#define SITE_CLIENT   SITE_NODES
#define SITE_FOLLOWER (SITE_NODES + 1)
#define SITE_HOSTS    (SITE_NODES + 2)

/* Host i has the address 10.0.0.(i + 1). */
#define SITE_SERVER_ADDRESS "10.0.0.100"
#define SITE_PUBLIC_ADDRESS "192.0.2.1"

/* The host's clock options. Each field sets the corresponding option in its
 * configuration file. */
struct site_policy {
	bool steers;
	bool serve_local;
	/* True leaves the next two options out of the configuration file. */
	bool has_default_steps;
	int64_t step_threshold_ns;
	int64_t step_limit;
	int64_t max_change_ns;
	/* For the next three fields, 0 leaves the option out of the host's
	 * configuration file. */
	int64_t max_slew_ppm;
	int64_t void_after_ns;
	int64_t bound_growth_ppm;
};

struct site_host {
	struct site *site;
	uint32_t index;
	struct site_policy policy;
	bool is_witness;
	int64_t oscillator_ppb;
	/* True if another daemon has synchronised the kernel's clock at the
	 * boot. */
	bool boots_synchronised;
	struct node_key key;

	uint64_t boot_count;
	int64_t raw_ns, boot_ns, wall_ns; /* its clocks */
	int64_t paused_until_ns;	  /* UTC */
	int64_t slept_ns; /* the sum of the pauses that the host has noticed */
	struct timex kernel;
	/* The rate that the kernel's tick and frequency settings add. */
	int64_t rate_ppb;
	int64_t step_count; /* steps by the daemon since the boot */
	bool lacks_power;   /* no write reaches the disk */

	struct daemon *daemon; /* NULL while the host is down */
	struct ev_loop *loop;
	struct site_node *node; /* NULL if the host has never run Raft */
};

/* The caller fills in the first group of fields and the hosts' options. */
struct site {
	struct prng prng;
	int64_t utc_ns;
	uint32_t node_count;
	/* true if the nodes run only timesyncd, without Raft */
	bool is_mesh;
	bool has_server; /* true if the nodes use the NTP server */
	bool silent;	 /* the NTP server does not answer */
	bool is_public;	 /* the NTP server has a public address */
	/* The NTP server gets no request from this source port. */
	uint16_t lost_port;
	int64_t server_ahead_ns;
	int64_t uplink_ns; /* round trip to the NTP server */
	/* The error bound that all hosts aim at. A wide bound needs fewer
	 * packets, which makes the run quick. */
	int target_bound_ms;
	bool tracing; /* print the hosts' logs */
	/* Called when a daemon has stepped its host's clock, and when a file
	 * has got a date. */
	void (*stepped)(struct site_host *host, int64_t by_ns);
	void (*dated)(int64_t stamp_ns, int64_t file_ns);

	int64_t began_ns;
	int64_t run_ns; /* the time that site_step() has let pass */
	char dir[32];
	/* The requests to the NTP server, and the source port of the last. */
	uint32_t request_count;
	uint16_t request_port;
	/* The index of the newest entry that any node has applied. */
	uint64_t dated_index;
	struct site_host hosts[SITE_HOSTS];
};

/* site_end() stops all hosts, and removes their disks. */
void site_begin(struct site *site);
void site_end(struct site *site);

/* The host boots with a wall clock that is off_ns ahead of UTC. */
void site_boot(struct site_host *host, int64_t off_ns);

/* Stops the host's daemons, and starts them again at once. */
void site_restart(struct site_host *host);

/* Stop the host in order, or by a power cut. Both do nothing to a host that is
 * down. */
void site_shut_down(struct site_host *host);
void site_cut_power(struct site_host *host);

/* Stops the host and all its clocks for the next for_ns, as a hypervisor does.
 * Packets to the host are lost meanwhile. */
void site_pause(struct site_host *host, int64_t for_ns, bool is_noticed);

/* Delete the host's saved date, as if it had last run a release that saved
 * none. The host must be down. */
void site_forget_date(const struct site_host *host);

/* Sets the host's wall clock to UTC plus off_ns, as `date -s` does. */
void site_set_clock(struct site_host *host, int64_t off_ns);

/* Sets the cluster's date to UTC plus off_ns, as `raftfs clock set` does on
 * this node. Returns false if the date is refused. */
bool site_set_date(struct site_host *host, int64_t off_ns);

/* Advances to the next event, or to until_ns (UTC) if that is earlier. */
void site_step(struct site *site, int64_t until_ns);

const char *site_name(const struct site_host *host);

/* The clock that programs read on this host. */
struct clock_sample site_page(const struct site_host *host);

/* The host's answer to an NTP client. */
struct ntp_packet site_serve(struct site_host *host);

/* Asks the leader to write a file, which gets the cluster's date. Returns false
 * if there is no leader. */
bool site_write_file(struct site *site);

void site_trace(const struct site *site, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

#endif
