/* Counts the changes of recent threads and directories. */
#include "client/mount/core/deleg_bursts.h"

#include <sys/param.h>

#include "common/crc32c.h"
#include "common/units.h"
#include "storaged/core/op_table.h"

#define BURST_NS      (50 * NS_PER_MS)
#define BURST_CHANGES 24u
#define BURST_DATED   2u
#define BURST_SWEEPS  2u

#define CREDIT_COMMITS 20
#define CREDIT_MIN_NS  (50 * NS_PER_MS)
/* If the pause between two changes is longer than this, they belong to
 * different runs (struct burst_run). The code adds the duration of two commits
 * to this limit, to allow for the time that a change itself takes. */
#define PAUSE_MAX_NS NS_PER_SEC
#define COST_MAX_NS  (500 * NS_PER_MS)

static bool lasts(const struct burst_run *run, uint64_t key, int64_t now_ns)
{
	return run->key == key && now_ns < run->until_raw_ns;
}

static struct burst_run *find_or_begin(struct burst_runs *runs, uint64_t key,
				       int64_t now_ns)
{
	struct burst_run *oldest = runs->runs;

	for (size_t i = 0; i < DELEG_BURST_RUNS; i++) {
		if (lasts(&runs->runs[i], key, now_ns))
			return &runs->runs[i];
		if (runs->runs[i].until_raw_ns < oldest->until_raw_ns)
			oldest = &runs->runs[i];
	}
	*oldest = (struct burst_run){
		.key = key, .since_raw_ns = now_ns, .until_raw_ns = now_ns};
	return oldest;
}

/* Removes the hash from the set. Returns false if the set did not have it. */
static bool remove_file(struct burst_run_files *files, uint32_t hash)
{
	for (uint32_t i = 0; i < files->count; i++) {
		if (files->hashes[i] == hash) {
			files->hashes[i] = files->hashes[--files->count];
			return true;
		}
	}
	return false;
}

static void add_file(struct burst_run_files *files, uint32_t hash)
{
	(void)remove_file(files, hash);
	if (files->count < DELEG_BURST_FILES)
		files->hashes[files->count++] = hash;
}

static uint32_t hash_name(uint64_t dir, struct bytes name)
{
	return crc32c(crc32c(0, &dir, sizeof(dir)), name.data, name.bytes);
}

static void count_files(struct burst_run *run, const struct command *command)
{
	if (op_class(command->op) != OP_CLASS_NAME) {
		add_file(&run->inodes, (uint32_t)command->ino);
		if (command->op == COMMAND_SETATTR &&
		    (command->set_mask & COMMAND_SET_MTIME))
			add_file(&run->dated, (uint32_t)command->ino);
		return;
	}
	const uint32_t name = hash_name(command->ino, command->name);

	if (command->op == COMMAND_RENAME) {
		(void)remove_file(&run->names, name);
		add_file(&run->names,
			 hash_name(command->target, command->target_name));
	} else if (!op_has(command->op, OP_REMOVES_NAME) ||
		   !remove_file(&run->names, name)) {
		add_file(&run->names, name);
	}
}

static bool is_enough(const struct burst_run *run, int64_t now_ns)
{
	const bool has_many =
		run->changes >= BURST_CHANGES ||
		run->dated.count >= BURST_DATED ||
		run->rewrites >= DELEG_BURST_FILES ||
		MAX(run->names.count, run->inodes.count) == DELEG_BURST_FILES;

	return run->changes >= DELEG_BURST_CERTAIN ||
	       (has_many && now_ns - run->since_raw_ns >= BURST_NS);
}

void deleg_bursts_note(struct burst_runs *runs, uint64_t key,
		       const struct command *command, uint64_t description,
		       int64_t commit_cost_ns, int64_t now_ns)
{
	struct burst_run *run = find_or_begin(runs, key, now_ns);
	const bool is_data = command->op == COMMAND_WRITE ||
			     command->op == COMMAND_FALLOCATE;

	const bool is_reopened =
		is_data && description != run->last_description;

	if (run->last_ino != command->ino)
		run->rewrites = 0;
	else if (is_data && !is_reopened)
		return;
	run->rewrites += is_reopened;
	if (is_data)
		run->last_description = description;
	run->last_ino =
		op_class(command->op) == OP_CLASS_NAME ? 0 : command->ino;
	run->until_raw_ns =
		MIN(run->until_raw_ns +
			    MAX(CREDIT_COMMITS * commit_cost_ns, CREDIT_MIN_NS),
		    now_ns + PAUSE_MAX_NS + 2 * commit_cost_ns);
	run->changes += run->changes < UINT32_MAX;
	if (run->is_burst)
		return;
	count_files(run, command);
	run->is_burst = is_enough(run, now_ns);
}

void deleg_bursts_note_sweep(struct burst_runs *runs, uint64_t key,
			     int64_t now_ns)
{
	for (size_t i = 0; i < DELEG_BURST_RUNS; i++)
		if (lasts(&runs->runs[i], key, now_ns))
			runs->runs[i].is_burst |=
				++runs->runs[i].sweeps >= BURST_SWEEPS;
}

void deleg_bursts_end(struct burst_runs *runs, uint64_t key)
{
	for (size_t i = 0; i < DELEG_BURST_RUNS; i++)
		if (runs->runs[i].key == key)
			runs->runs[i].until_raw_ns = 0;
}

uint32_t deleg_bursts_changes(const struct burst_runs *runs, uint64_t key,
			      int64_t now_ns)
{
	for (size_t i = 0; i < DELEG_BURST_RUNS; i++)
		if (lasts(&runs->runs[i], key, now_ns))
			return runs->runs[i].is_burst ? runs->runs[i].changes
						      : 0;
	return 0;
}

/* The estimate is a moving average. Samples are capped, so that a commit that
 * waited for an election or a lock changes the estimate only a little. */
int64_t deleg_bursts_cost_ns(int64_t commit_cost_ns, int64_t took_ns)
{
	took_ns = MIN(took_ns, COST_MAX_NS);
	if (commit_cost_ns == 0)
		return took_ns;
	return commit_cost_ns +
	       (MIN(took_ns, 4 * commit_cost_ns) - commit_cost_ns) / 4;
}
