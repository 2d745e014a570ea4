/* One Activity message for each process, in static memory. */
#include "proto/activity.h"

#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/procinfo.h"
#include "common/version.h"

#define HISTOGRAMS_MAX 3
#define PROCESSES_MAX  8

static DistributedFs__Activity activity;
static DistributedFs__Durations histograms[HISTOGRAMS_MAX];
static size_t histogram_count;
static DistributedFs__ProcessActivity processes[PROCESSES_MAX];
static DistributedFs__ProcessActivity *process_pointers[PROCESSES_MAX];

static void add_process(pid_t pid)
{
	DistributedFs__ProcessActivity *process;
	int64_t cpu_ns = procinfo_cpu_ns(pid);

	if (cpu_ns < 0 || activity.n_processes == PROCESSES_MAX)
		return;
	process = &processes[activity.n_processes];
	distributed_fs__process_activity__init(process);
	process->pid = pid;
	process->cpu_ns = (uint64_t)cpu_ns;
	process->resident_bytes = procinfo_resident_bytes(pid);
	process_pointers[activity.n_processes++] = process;
}

DistributedFs__Activity *activity_begin(void)
{
	static uint64_t instance;

	if (instance == 0)
		instance = (uint64_t)clock_wall_ns();
	distributed_fs__activity__init(&activity);
	activity.instance = instance;
	activity.raw_ns = clock_raw_ns();
	activity.release = (char *)RAFTFS_VERSION;
	activity.processes = process_pointers;
	histogram_count = 0;
	add_process(getpid());
	return &activity;
}

DistributedFs__Durations *activity_durations(const struct latency *latency)
{
	DistributedFs__Durations *durations;
	uint32_t first = 0;
	uint32_t end = LATENCY_BUCKETS;

	while (end > 0 && latency->in_bucket[end - 1] == 0)
		end--;
	while (first < end && latency->in_bucket[first] == 0)
		first++;
	CHECK(histogram_count < HISTOGRAMS_MAX);
	durations = &histograms[histogram_count++];
	distributed_fs__durations__init(durations);
	durations->first_bucket = first;
	durations->counts = (uint64_t *)&latency->in_bucket[first];
	durations->n_counts = end - first;
	durations->sum_ns = latency->sum_ns;
	return durations;
}

void activity_add_processes(const DistributedFs__SupervisorStatus *supervisor)
{
	if (supervisor == NULL)
		return;
	add_process(supervisor->pid);
	for (size_t i = 0; i < supervisor->n_children; i++)
		if (supervisor->children[i]->pid != getpid())
			add_process(supervisor->children[i]->pid);
}

const DistributedFs__ProcessActivity *
activity_process(const DistributedFs__ControlReply *reply, int32_t pid)
{
	if (reply == NULL || reply->activity == NULL)
		return NULL;
	for (size_t i = 0; i < reply->activity->n_processes; i++)
		if (reply->activity->processes[i]->pid == pid)
			return reply->activity->processes[i];
	return NULL;
}

void activity_read_durations(const DistributedFs__Durations *durations,
			     struct latency *latency)
{
	*latency = (struct latency){0};
	if (durations == NULL)
		return;
	latency->sum_ns = durations->sum_ns;
	for (size_t i = 0; i < durations->n_counts; i++) {
		uint64_t bucket = (uint64_t)durations->first_bucket + i;

		if (bucket >= LATENCY_BUCKETS)
			bucket = LATENCY_BUCKETS - 1;
		latency->in_bucket[bucket] += durations->counts[i];
		latency->count += durations->counts[i];
	}
}
