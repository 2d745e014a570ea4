/* Attaches sync_cost and raft_phases; then follows restarts and publishes
 * costs. */
#include "bpf/tracer.h"

#include <bpf/bpf.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "bpf/loader.h"
#include "bpf/meter.h"
#include "bpf/points.h"
#include "bpf/raft_phases.skel.h"
#include "bpf/sync_cost.skel.h"
#include "common/os/clock.h"
#include "common/os/log.h"

#define TICK_MS 200

enum probe { RTT_TCP, RTT_SYNC, SYNC_COST, RAFT_PHASES, TRACER, PROBES };

static const struct traced_key names[PROBES] = {
	{"rtt_tcp"}, {"rtt_sync"}, {"sync_cost"}, {"raft_phases"}, {"tracer"},
};

struct tracer {
	const char *cgroup;
	struct pins pins;
	int pins_fd; /* locked */
	struct sync_cost_bpf *cost;
	struct raft_phases_bpf *phases;
	struct points points;
	unsigned int missing_daemons;
	struct meter meters[PROBES];
	int64_t trap_ns;
	int64_t began_raw_ns;
	uint64_t ticks;
};

/* The inode number of a cgroup's directory is its id. */
static bool name_daemons(struct sync_cost_bpf *skel, DIR *cgroup)
{
	const struct dirent *entry;

	while ((entry = readdir(cgroup)) != NULL) {
		const __u64 id = entry->d_ino;
		struct traced_key key = {0};

		if (entry->d_type != DT_DIR || entry->d_name[0] == '.')
			continue;
		snprintf(key.name, sizeof(key.name), "%.15s", entry->d_name);
		if (bpf_map_update_elem(bpf_map__fd(skel->maps.daemons), &id,
					&key, BPF_ANY) != 0)
			return false;
	}
	return true;
}

static bool attach_cost(struct sync_cost_bpf *skel, const char *path)
{
	DIR *cgroup = opendir(path);

	if (cgroup == NULL)
		return false;
	if (name_daemons(skel, cgroup) && sync_cost_bpf__attach(skel) == 0) {
		skel->links.count_sent = bpf_program__attach_cgroup(
			skel->progs.count_sent, dirfd(cgroup));
		skel->links.count_received = bpf_program__attach_cgroup(
			skel->progs.count_received, dirfd(cgroup));
	}
	closedir(cgroup);
	return skel->links.count_sent != NULL &&
	       skel->links.count_received != NULL;
}

static void start_meters(struct tracer *tracer)
{
	struct meter *meters = tracer->meters;

	/* The descriptor stays open until the process ends. */
	if (bpf_enable_stats(BPF_STATS_RUN_TIME) < 0)
		log_errno("cannot measure the cost of the probes");
	/* Both links of rtt_tcp have the same program. */
	meter_add_link(&meters[RTT_TCP], &tracer->pins, "rtt_tcp_raftd");
	meter_add_link(&meters[RTT_SYNC], &tracer->pins, "rtt_sync_in");
	meter_add_link(&meters[RTT_SYNC], &tracer->pins, "rtt_sync_out");
	meter_add_object(&meters[SYNC_COST], tracer->cost->obj);
	meter_add_object(&meters[RAFT_PHASES], tracer->phases->obj);
	tracer->began_raw_ns = clock_raw_ns();
}

static void publish_costs(const struct tracer *tracer)
{
	const int64_t elapsed_ns = clock_raw_ns() - tracer->began_raw_ns;

	for (int i = 0; i < PROBES; i++) {
		struct probe_cost cost = meter_read(&tracer->meters[i]);

		cost.elapsed_ns = (__u64)elapsed_ns;
		if (i == RAFT_PHASES) {
			cost.trap_ns = cost.events * (__u64)tracer->trap_ns;
			cost.missing_daemons = tracer->missing_daemons;
		} else if (i == TRACER && tracer->ticks > 0) {
			cost.events = tracer->ticks;
			cost.run_ns = (__u64)clock_process_ns();
		}
		bpf_map_update_elem(bpf_map__fd(tracer->cost->maps.probe_cost),
				    &names[i], &cost, BPF_ANY);
	}
}

static enum rfs_err switch_on(struct tracer *tracer)
{
	const struct pins *pins = &tracer->pins;

	/* First, so that a `probes off` during the rest is not lost. */
	if (symlinkat("on", tracer->pins_fd, TRACED_SWITCH) != 0 &&
	    errno != EEXIST)
		return loader_off("sync_cost", "write to the node's pins");
	tracer->cost = sync_cost_bpf__open_and_load();
	if (tracer->cost == NULL)
		return loader_off("sync_cost", "load it");
	tracer->phases = raft_phases_bpf__open_and_load();
	if (tracer->phases == NULL)
		return loader_off("raft_phases", "load it");
	tracer->points.programs = tracer->phases->obj;
	tracer->trap_ns = points_trap_ns(&tracer->points);
	if (tracer->trap_ns < 0)
		return loader_off("raft_phases", "attach it to a USDT point");
	start_meters(tracer);
	if (!attach_cost(tracer->cost, tracer->cgroup))
		return loader_off("sync_cost", "attach it");
	tracer->missing_daemons =
		points_follow(&tracer->points, tracer->cgroup);
	publish_costs(tracer);
	if (loader_pin(tracer->cost->maps.sync_cost, pins) != 0 ||
	    loader_pin(tracer->cost->maps.probe_cost, pins) != 0 ||
	    loader_pin(tracer->phases->maps.raft_phases, pins) != 0)
		return loader_off("sync_cost", "pin the maps");
	if (daemon(0, 0) != 0)
		return loader_off("sync_cost", "go to the background");
	return RFS_ERR_OK;
}

static void follow_node(struct tracer *tracer, int supervisor_fd)
{
	struct pollfd ended = {.fd = supervisor_fd, .events = POLLIN};

	while (poll(&ended, 1, TICK_MS) <= 0 &&
	       faccessat(tracer->pins_fd, TRACED_SWITCH, F_OK,
			 AT_SYMLINK_NOFOLLOW) == 0) {
		tracer->ticks++;
		tracer->missing_daemons =
			points_follow(&tracer->points, tracer->cgroup);
		publish_costs(tracer);
	}
	publish_costs(tracer);
}

enum rfs_err tracer_run(const char *cgroup, pid_t supervisor)
{
	struct tracer tracer = {.cgroup = cgroup, .pins_fd = -1};
	enum rfs_err err;
	int supervisor_fd;

	close_range(STDERR_FILENO + 1, ~0U,
		    0); /* the caller's pipes and locks */
	supervisor_fd = (int)syscall(SYS_pidfd_open, supervisor, 0);
	if (supervisor_fd < 0) {
		log_errno("supervisor %d", (int)supervisor);
		return RFS_ERR_NOENT;
	}
	if (pins_find(cgroup, &tracer.pins))
		tracer.pins_fd = pins_open(&tracer.pins);
	if (tracer.pins_fd < 0) {
		log_error("no probes are loaded for the cgroup %s", cgroup);
		return RFS_ERR_NOENT;
	}
	/* pins_are_traced() of another process holds the lock for a moment. */
	while (flock(tracer.pins_fd, LOCK_EX | LOCK_NB) != 0) {
		if (pins_are_traced(&tracer.pins))
			return RFS_ERR_OK;
		usleep(1000);
	}
	err = switch_on(&tracer);
	if (err == RFS_ERR_OK)
		follow_node(&tracer, supervisor_fd);
	sync_cost_bpf__destroy(tracer.cost);
	points_detach(&tracer.points);
	raft_phases_bpf__destroy(tracer.phases);
	unlinkat(tracer.pins_fd, TRACED_SWITCH, 0);
	return err;
}
