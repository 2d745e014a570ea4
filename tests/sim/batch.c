/* Workers, their reports, and what the whole set exercised. */
#include "tests/sim/batch.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/check.h"
#include "tests/sim/daemon/volume.h"
#include "tests/sim/run.h"

const char *const batch_scenario_names[SCENARIO_COUNT] = {
	[SCENARIO_MIXED] = "mixed",
	[SCENARIO_CALM] = "calm",
	[SCENARIO_IDLE] = "idle",
	[SCENARIO_CRASHES] = "crashes",
	[SCENARIO_PARTITIONS] = "partitions",
	[SCENARIO_CLOCKS] = "clocks",
	[SCENARIO_DISKS] = "disks",
	[SCENARIO_CHANGES] = "changes",
	[SCENARIO_FIGURE_8] = "figure-8",
	[SCENARIO_FORGET] = "forget",
	[SCENARIO_HOSTILE] = "hostile",
	[SCENARIO_BEYOND_RHO] = "beyond-rho",
	[SCENARIO_FOUNDERS] = "founders",
	[SCENARIO_TIMELINE] = "timeline",
	[SCENARIO_LINKS] = "links",
	[SCENARIO_RATES] = "rates",
	[SCENARIO_FILES] = "files",
	[SCENARIO_LOCKS] = "locks",
	[SCENARIO_DELEGATIONS] = "delegations",
	[SCENARIO_LEASES] = "leases",
	[SCENARIO_OBJECTS] = "objects",
	[SCENARIO_COPIES] = "copies",
	[SCENARIO_IMAGES] = "images",
	[SCENARIO_DIVERGE] = "diverge",
	[SCENARIO_SECTORS] = "sectors",
	[SCENARIO_CACHE] = "cache",
	[SCENARIO_OWNERS] = "owners",
	[SCENARIO_THIN] = "thin",
	[SCENARIO_FAILOVER] = "failover",
	[SCENARIO_STANDBY] = "standby",
	[SCENARIO_PAST] = "past",
};

static struct sim_options options_of(const struct batch *batch, uint64_t seed)
{
	/* Three is what people run; five and seven have quorums that barely
	 * overlap. */
	static const uint32_t sizes[8] = {3, 5, 3, 5, 3, 7, 3, 5};
	static const enum sim_scenario with_roles[] = {
		SCENARIO_OBJECTS, SCENARIO_COPIES, SCENARIO_OBJECTS,
		SCENARIO_FILES,	  SCENARIO_IMAGES, SCENARIO_COPIES,
		SCENARIO_COPIES};
	struct sim_options options = batch->options;

	options.seed = seed;
	options.node_count = batch->nodes ? batch->nodes : sizes[seed % 8];
	if (batch->scenario >= 0)
		options.scenario = (enum sim_scenario)batch->scenario;
	else if (options.has_roles)
		options.scenario = with_roles[seed % 7];
	else if (seed % 42 == 41)
		options.scenario = SCENARIO_LINKS;
	else if (seed % 21 == 5)
		options.scenario = SCENARIO_RATES;
	else if (seed % 3 == 0)
		options.scenario =
			(enum sim_scenario)(seed / 3 % SCENARIO_LINKS);
	else if (seed % 6 == 1 && !options.record) /* they have no trace */
		options.scenario = (enum sim_scenario)(
			SCENARIO_FILES +
			seed / 6 % (SCENARIO_OBJECTS - SCENARIO_FILES));
	if (options.scenario == SCENARIO_STANDBY)
		options.has_roles = seed % 2 == 1;
	/* A node with the real storaged costs much more. */
	if (!batch->nodes && options.scenario >= SCENARIO_FILES)
		options.node_count = seed % 5 == 0 ? 5 : 3;
	return options;
}

static void report_check(const char *file, int line, const char *fact)
{
	printf("CHECK failed at %s:%d: %s\n", file, line, fact);
	fflush(stdout);
}

static pid_t start(const struct sim_options *options, struct sim_result *result)
{
	struct sim_options mine = *options;
	char trace[PATH_MAX];
	pid_t pid;

	fflush(stdout);
	memset(result, 0, sizeof(*result));
	pid = fork();
	if (pid < 0) {
		perror("raftfs-sim: fork");
		exit(2);
	}
	if (pid > 0)
		return pid;
	if (options->tracing)
		check_report = report_check;
	if (options->record) {
		snprintf(trace, sizeof(trace), "%s.%llu", options->record,
			 (unsigned long long)options->seed);
		mine.record = trace;
	}
	run_seed(&mine, result);
	fflush(stdout);
	_exit(0);
}

/* True when the seed held. */
static bool finish(pid_t pid, const struct sim_result *result)
{
	int status = 0;

	if (waitpid(pid, &status, 0) != pid)
		return false;
	volume_remove_scratch(result->scratch);
	return WIFEXITED(status) && WEXITSTATUS(status) == 0 &&
	       result->finished;
}

static bool again(const struct batch *batch, uint64_t number, bool tracing,
		  struct sim_result *result)
{
	struct sim_options options =
		options_of(batch, batch->first_seed + number);

	options.tracing = options.tracing || tracing;
	return finish(start(&options, result), result);
}

static void report(struct batch *batch, uint64_t number,
		   struct sim_result *scratch)
{
	const struct sim_result *before = &batch->results[number];
	struct sim_options options =
		options_of(batch, batch->first_seed + number);

	printf("---- seed %llu failed; nodes %u, scenario %s; its last "
	       "lines:\n",
	       (unsigned long long)options.seed, options.node_count,
	       batch_scenario_names[options.scenario]);
	again(batch, number, true, scratch);
	if (!before->violated && !before->finished)
		printf("seed %llu: the process died\n",
		       (unsigned long long)options.seed);
	else if (scratch->digest != before->digest)
		printf("seed %llu did not replay: digest %016llx, then "
		       "%016llx\n",
		       (unsigned long long)options.seed,
		       (unsigned long long)before->digest,
		       (unsigned long long)scratch->digest);
	printf("replay: raftfs-sim --seed %llu --seeds 1 --nodes %u --scenario "
	       "%s --minutes %g --verbose%s%s\n",
	       (unsigned long long)options.seed, options.node_count,
	       batch_scenario_names[options.scenario],
	       (double)options.duration_ns / 60e9,
	       options.decays_objects ? " --decay-objects" : "",
	       options.has_roles ? " --roles" : "");
}

static void reap(struct batch *batch, struct sim_result *scratch)
{
	siginfo_t info;

	if (waitid(P_ALL, 0, &info, WEXITED | WNOWAIT) != 0)
		return;
	for (uint64_t i = 0; i < batch->started; i++) {
		if (batch->workers[i] != info.si_pid)
			continue;
		batch->workers[i] = 0;
		if (finish(info.si_pid, &batch->results[i])) {
			batch->passed++;
			continue;
		}
		batch->failed++;
		report(batch, i, scratch);
	}
}

static void run_all(struct batch *batch, struct sim_result *scratch)
{
	uint32_t running = 0;

	for (uint64_t i = 0; i < batch->seed_count; i++) {
		struct sim_options options =
			options_of(batch, batch->first_seed + i);

		if ((batch->stop && batch->failed) ||
		    (batch->until && time(NULL) >= batch->until))
			break;
		if (running == batch->jobs) {
			reap(batch, scratch);
			running--;
		}
		batch->workers[i] = start(&options, &batch->results[i]);
		batch->started++;
		running++;
	}
	while (running-- > 0)
		reap(batch, scratch);
}

/* The scenario `objects` is not among the mixed seeds. */
static bool is_due_of_objects(const struct batch *batch, uint32_t row)
{
	if (row == COVER_OBJECTS_DECAYED && !batch->options.decays_objects)
		return false;
	return batch->scenario == SCENARIO_OBJECTS && batch->started >= 10 &&
	       row >= COVER_OBJECT_CHUNKS && row <= COVER_CHUNKS_EVICTED;
}

/* Nor is `copies`. */
static bool is_due_of_copies(const struct batch *batch, uint32_t row)
{
	return batch->scenario == SCENARIO_COPIES && batch->started >= 8 &&
	       row >= COVER_COPIES_DECAYED && row <= COVER_LEFT_DEAD;
}

/* Nor is `cache`. */
static bool is_due_of_cache(const struct batch *batch, uint32_t row)
{
	return batch->scenario == SCENARIO_CACHE && batch->started >= 6 &&
	       row >= COVER_CACHE_TAKES && row <= COVER_CACHE_KILLED;
}

/* Nor is `owners`. */
static bool is_due_of_owners(const struct batch *batch, uint32_t row)
{
	return batch->scenario == SCENARIO_OWNERS && batch->started >= 6 &&
	       row >= COVER_OWNER_TAKES && row <= COVER_OWNER_RELEASES;
}

/* Nor is `past`. */
static bool is_due_of_past(const struct batch *batch, uint32_t row)
{
	return batch->scenario == SCENARIO_PAST && batch->started >= 4 &&
	       row >= COVER_PAST_SHOWN && row <= COVER_PAST_WATCHED;
}

static bool is_due_of_roles(const struct batch *batch, uint32_t row)
{
	return batch->options.has_roles && batch->scenario < 0 &&
	       batch->started >= 7 && row >= COVER_ROLES_CHANGED &&
	       row <= COVER_CHUNKS_KEPT;
}

/* These cases are rare, and need roles beside an object store. */
static bool is_due_of_keepers(const struct batch *batch, uint32_t row)
{
	uint64_t count = 0;

	for (uint64_t i = 0; i < batch->started; i++)
		count += options_of(batch, batch->first_seed + i).scenario ==
			 SCENARIO_OBJECTS;
	return batch->options.has_roles &&
	       ((row == COVER_KEEPERS_NEEDED && count >= 16) ||
		(row == COVER_KEEPERS_GONE && count >= 128));
}

/* Essential rows must have happened at least once in a set of mixed seeds
 * large enough to expect them. */
static bool sum_up(const struct batch *batch)
{
	static const struct {
		const char *text;
		bool essential;
	} rows[COVER_COUNT] = {
#define X(name, text, essential) [COVER_##name] = {text, essential},
		SIM_COVERAGE_MAP(X)
#undef X
	};
	bool demanding = batch->scenario < 0 && batch->started >= 50 &&
			 !batch->options.has_roles;
	bool complete = true;

	for (uint32_t row = 0; row < COVER_COUNT; row++) {
		uint64_t total = 0;

		for (uint64_t i = 0; i < batch->started; i++)
			total += batch->results[i].coverage[row];
		printf("covered %12llu  %s\n", (unsigned long long)total,
		       rows[row].text);
		if (total == 0 && ((rows[row].essential && demanding) ||
				   is_due_of_objects(batch, row) ||
				   is_due_of_copies(batch, row) ||
				   is_due_of_cache(batch, row) ||
				   is_due_of_past(batch, row) ||
				   is_due_of_roles(batch, row) ||
				   is_due_of_keepers(batch, row) ||
				   is_due_of_owners(batch, row))) {
			printf("never exercised: %s\n", rows[row].text);
			complete = false;
		}
	}
	return complete;
}

static void *shared(size_t bytes)
{
	void *memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
			    MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (memory == MAP_FAILED) {
		perror("raftfs-sim: mmap");
		exit(2);
	}
	return memory;
}

/* One seed, run twice, must take the same course. */
static bool replays(const struct batch *batch, struct sim_result *scratch)
{
	const struct sim_result *before = &batch->results[0];

	again(batch, 0, false, scratch);
	if (scratch->digest != before->digest) {
		printf("seed %llu took two courses: digests %016llx and "
		       "%016llx\n",
		       (unsigned long long)batch->first_seed,
		       (unsigned long long)before->digest,
		       (unsigned long long)scratch->digest);
		return false;
	}
	return true;
}

/* Simulated time per time of one core, all seeds together. */
static void print_speed(const struct batch *batch)
{
	struct rusage used;
	double core_s, simulated_s = (double)batch->options.duration_ns / 1e9 *
				     (double)(batch->passed + batch->failed);

	if (getrusage(RUSAGE_CHILDREN, &used) != 0)
		return;
	core_s = (double)used.ru_utime.tv_sec + (double)used.ru_stime.tv_sec +
		 (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
	if (core_s > 0)
		printf("figure sim.speed %.0f x\n", simulated_s / core_s);
}

bool batch_run_seeds(struct batch *batch)
{
	struct sim_result *scratch = shared(sizeof(*scratch));
	bool sound;

	printf("seed %llu, %s%llu seeds, %g simulated minutes each\n",
	       (unsigned long long)batch->first_seed,
	       batch->until ? "at most " : "",
	       (unsigned long long)batch->seed_count,
	       (double)batch->options.duration_ns / 60e9);
	batch->results = shared(batch->seed_count * sizeof(*batch->results));
	batch->workers = calloc(batch->seed_count, sizeof(*batch->workers));
	CHECK(batch->workers);
	run_all(batch, scratch);
	print_speed(batch);
	sound = sum_up(batch);
	if (!batch->options.live && !replays(batch, scratch))
		sound = false;
	printf("digest %016llx of seed %llu\n",
	       (unsigned long long)batch->results[0].digest,
	       (unsigned long long)batch->first_seed);
	printf("%llu passed, %llu failed\n", (unsigned long long)batch->passed,
	       (unsigned long long)batch->failed);
	free(batch->workers);
	return batch->failed == 0 && sound;
}
