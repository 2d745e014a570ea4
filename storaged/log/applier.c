/* Applies entries in batches. They wait in the frames that brought them until
 * their batch is committed. */
#include "storaged/log/applier.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/probe.h"
#include "common/units.h"
#include "proto/conn.h"
#include "storaged/log/unapplied.h"
#include "storaged/disk/state.h"

#define BATCH_ENTRIES 512 /* a batch ends at this many entries ... */
#define BATCH_NS      (10 * NS_PER_MS) /* ... or once it has taken this long */
#define STALL_SEC     1.0
/* Batches are committed together: after so many entries or bytes, so much work,
 * or so many seconds. Each commit writes some dozen pages. */
#define COMMIT_ENTRIES 1024
#define COMMIT_BYTES   (4 * MIB)
#define COMMIT_WORK_NS (50 * NS_PER_MS)
#define COMMIT_SEC     5.0
#define SECOND_GAP_NS  (100 * NS_PER_MS) /* see end_second() */
#define KIND_COMMAND   1		 /* of a log entry: raftd/core/raft.h */
#define KIND_CONFIG    4

/* A frame with entries that are not in a committed batch yet. raftd sends only
 * so much before it hears that some are applied. */
struct arrived {
	struct arrived *prev, *next;
	DistributedFs__LocalCommitted *committed;
	size_t count; /* of its entries; the rest is void */
	size_t bytes;
};

struct applier {
	struct applier_deps deps;
	uint64_t commit_index;
	uint64_t may_apply_to; /* commit index, as told over this link */
	uint64_t term;	       /* of the last frame */
	struct ev_prepare batch_end;
	struct arrived *first; /* oldest */
	struct arrived *next;  /* to be applied, at next_entry; NULL: none */
	size_t next_entry;
	int64_t batch_raw_ns;	/* when the open batch began */
	struct ev_idle more;	/* active: the loop's next turn goes on */
	struct ev_timer stall;	/* active: the disk is full, wait */
	bool stalled;		/* since the last commit that worked */
	struct ev_timer commit; /* active: applied entries are not committed */
	uint64_t kept_bytes;	/* in frames */
	uint64_t log_bytes;
	int64_t work_ns; /* in the open transaction */
	/* Fewer after a stall: a small transaction needs few new pages. */
	uint32_t commit_entries;
	int64_t second;	       /* of log time, of the last entry */
	int64_t second_raw_ns; /* when the end of one was last reported */
	struct latency latency;
};

static void drop_one(struct applier *applier, struct arrived *arrived)
{
	DL_DELETE(applier->first, arrived);
	applier->kept_bytes -= arrived->bytes;
	frame_free(arrived->committed);
	free(arrived);
}

static void drop_arrived(struct applier *applier, const struct arrived *until)
{
	struct arrived *arrived, *next;

	DL_FOREACH_SAFE (applier->first, arrived, next) {
		if (arrived == until)
			return;
		drop_one(applier, arrived);
	}
}

/* Start again at the oldest entry; what is in the state is skipped. */
static void rewind_arrived(struct applier *applier)
{
	uint64_t applied = state_applied(applier->deps.state);
	struct arrived *arrived;

	applier->next = applier->first;
	applier->next_entry = 0;
	unapplied_forget(applier->deps.unapplied);
	DL_FOREACH (applier->first, arrived)
		for (size_t i = 0; i < arrived->count; i++)
			if (arrived->committed->entries[i]->index > applied)
				unapplied_take(applier->deps.unapplied,
					       applier->term,
					       arrived->committed->entries[i]);
}

/* A full disk may get room again. All other errors are final. */
static void stall(struct applier *applier, enum rfs_err err)
{
	if (err != RFS_ERR_NOSPC) {
		runtime_fail(applier->deps.rt, err);
		return;
	}
	state_abort(applier->deps.state);
	rewind_arrived(applier);
	if (!applier->stalled)
		log_warn("no free space to apply entries; reads here wait "
			 "until there is room");
	applier->stalled = true;
	/* If not even one fits, entries can still free space before a commit.
	 */
	applier->commit_entries =
		applier->commit_entries > 1 ? 1 : COMMIT_ENTRIES;
	ev_timer_again(applier->deps.rt->loop, &applier->stall);
}

void applier_commit(struct applier *applier)
{
	ev_timer_stop(applier->deps.rt->loop, &applier->commit);
	if (*applier->deps.rt->failed ||
	    state_uncommitted(applier->deps.state) == 0)
		return;
	enum rfs_err err = state_commit(applier->deps.state);

	if (err != RFS_ERR_OK) {
		stall(applier, err);
		return;
	}
	applier->stalled = false;
	applier->work_ns = 0;
	applier->commit_entries += applier->commit_entries < COMMIT_ENTRIES;
	drop_arrived(applier, applier->next);
}

static void on_commit(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	applier_commit(timer->data);
}

/* Answer the requests that wait for these entries; the transaction goes on. */
static void end_batch(struct applier *applier)
{
	PROBE1(apply_done, state_batch_count(applier->deps.state));
	if (state_uncommitted(applier->deps.state) >= applier->commit_entries ||
	    applier->work_ns >= COMMIT_WORK_NS ||
	    applier->kept_bytes >= COMMIT_BYTES) {
		applier_commit(applier);
		return;
	}
	state_publish(applier->deps.state);
	if (!ev_is_active(&applier->commit))
		ev_timer_again(applier->deps.rt->loop, &applier->commit);
}

static enum rfs_err apply_one(struct applier *applier,
			      const DistributedFs__LogEntry *from)
{
	struct machine_entry entry = {.index = from->index,
				      .term = from->term,
				      .epoch = from->epoch,
				      .ts_ns = from->ts_ns,
				      .members = from->kind == KIND_CONFIG};

	if (from->kind == KIND_COMMAND)
		entry.command = (struct bytes){.data = from->data.data,
					       .bytes = from->data.len};
	if (state_batch_count(applier->deps.state) == 0)
		PROBE1(apply_start, entry.index);
	return state_apply(applier->deps.state, &entry);
}

static bool may_apply(struct applier *applier)
{
	return applier->next && !*applier->deps.rt->failed &&
	       !ev_is_active(&applier->stall) &&
	       !ev_is_active(&applier->more) && !*applier->deps.restoring &&
	       applier->next->committed->entries[applier->next_entry]->index <=
		       applier->may_apply_to;
}

/* Go on to the next frame that has entries to be applied. */
static void skip_finished(struct applier *applier)
{
	while (applier->next && applier->next_entry == applier->next->count) {
		applier->next = applier->next->next;
		applier->next_entry = 0;
	}
}

static bool batch_is_full(const struct applier *applier, int64_t now_ns)
{
	return state_batch_count(applier->deps.state) >=
		       MIN(BATCH_ENTRIES, applier->commit_entries) ||
	       now_ns - applier->batch_raw_ns >= BATCH_NS;
}

/* Reports before the first entry of each second of log time. A replay passes
 * many seconds at once, and reports few of them. False: nothing was done. */
static bool end_second(struct applier *applier, int64_t now_ns)
{
	const int64_t second =
		applier->next->committed->entries[applier->next_entry]->ts_ns /
		NS_PER_SEC;

	if (second == applier->second)
		return false;
	applier->second = second;
	if (now_ns - applier->second_raw_ns < SECOND_GAP_NS)
		return false;
	applier->second_raw_ns = now_ns;
	applier->deps.second_ended(applier->deps.ctx);
	return true;
}

/* After a full batch the loop handles its other events first. Otherwise many
 * slow entries, or a long log at start, would delay the heartbeat until the
 * supervisor aborts storaged, and the next start would meet the same entries.
 * Time decides only where a batch ends, not what entries do. */
static void apply_arrived(struct applier *applier)
{
	int64_t now_ns = clock_raw_ns();

	skip_finished(applier);
	while (may_apply(applier)) {
		const int64_t began_ns = now_ns;

		if (end_second(applier, now_ns)) {
			now_ns = clock_raw_ns();
			continue;
		}
		if (state_batch_count(applier->deps.state) == 0)
			applier->batch_raw_ns = began_ns;
		enum rfs_err err = apply_one(
			applier,
			applier->next->committed->entries[applier->next_entry]);
		if (err != RFS_ERR_OK) {
			stall(applier, err);
			return;
		}
		applier->next_entry++;
		skip_finished(applier);
		now_ns = clock_raw_ns();
		latency_add(&applier->latency, now_ns - began_ns);
		applier->work_ns += now_ns - began_ns;
		if (batch_is_full(applier, now_ns)) {
			end_batch(applier);
			ev_idle_start(applier->deps.rt->loop, &applier->more);
		}
	}
}

static void on_more(struct ev_loop *loop, struct ev_idle *idle, int events)
{
	(void)events;
	ev_idle_stop(loop, idle);
	apply_arrived(idle->data);
}

/* Just before the loop sleeps: all frames of one turn are one transaction. */
static void on_batch_end(struct ev_loop *loop, struct ev_prepare *prepare,
			 int events)
{
	struct applier *applier = prepare->data;

	(void)loop;
	(void)events;
	if (!*applier->deps.rt->failed &&
	    state_batch_count(applier->deps.state) > 0)
		end_batch(applier);
}

static void on_stall_over(struct ev_loop *loop, struct ev_timer *timer,
			  int events)
{
	struct applier *applier = timer->data;

	(void)events;
	ev_timer_stop(loop, timer);
	apply_arrived(applier);
}

/* Drop what came early and is void: the entries after `last`. */
static void cut_arrived(struct applier *applier, uint64_t last)
{
	struct arrived *arrived, *next;

	DL_FOREACH_SAFE (applier->first, arrived, next) {
		DistributedFs__LogEntry **entries = arrived->committed->entries;

		while (arrived->count > 0 &&
		       entries[arrived->count - 1]->index > last)
			arrived->count--;
		if (arrived->count > 0)
			continue;
		if (applier->next == arrived)
			applier->next = NULL;
		drop_one(applier, arrived);
	}
	if (!applier->next)
		applier->next_entry = 0;
}

static void keep_arrived(struct applier *applier,
			 DistributedFs__LocalCommitted *committed)
{
	struct arrived *arrived;

	if (committed->n_entries == 0) {
		frame_free(committed);
		return;
	}
	arrived = malloc(sizeof(*arrived));
	CHECK(arrived != NULL);
	*arrived = (struct arrived){.committed = committed,
				    .count = committed->n_entries};
	DL_APPEND(applier->first, arrived);
	if (!applier->next)
		applier->next = arrived;
	for (size_t i = 0; i < committed->n_entries; i++) {
		arrived->bytes += committed->entries[i]->data.len;
		unapplied_take(applier->deps.unapplied, applier->term,
			       committed->entries[i]);
	}
	applier->kept_bytes += arrived->bytes;
	applier->log_bytes += arrived->bytes;
}

bool applier_take(struct applier *applier,
		  DistributedFs__LocalCommitted *committed)
{
	const bool new_term = committed->term != applier->term;

	if (new_term) {
		applier->term = committed->term;
		cut_arrived(applier, applier->may_apply_to);
		unapplied_cut(applier->deps.unapplied, applier->term,
			      applier->may_apply_to);
	}
	if (committed->commit_index > applier->may_apply_to)
		applier->may_apply_to = committed->commit_index;
	if (applier->may_apply_to > applier->commit_index)
		applier->commit_index = applier->may_apply_to;
	keep_arrived(applier, committed);
	apply_arrived(applier);
	return new_term;
}

void applier_forget(struct applier *applier)
{
	applier_commit(applier);
	ev_idle_stop(applier->deps.rt->loop, &applier->more);
	applier->next = NULL;
	applier->next_entry = 0;
	unapplied_forget(applier->deps.unapplied);
	drop_arrived(applier, NULL);
	applier->may_apply_to = state_applied(applier->deps.state);
}

uint64_t applier_commit_index(const struct applier *applier)
{
	return applier->commit_index;
}

const struct latency *applier_latency(const struct applier *applier)
{
	return &applier->latency;
}

uint64_t applier_log_bytes(const struct applier *applier)
{
	return applier->log_bytes;
}

struct applier *applier_new(const struct applier_deps *deps)
{
	struct applier *applier = calloc(1, sizeof(*applier));

	if (!applier)
		return NULL;
	applier->deps = *deps;
	applier->commit_entries = COMMIT_ENTRIES;
	applier->may_apply_to = state_applied(deps->state);
	ev_init(&applier->stall, on_stall_over);
	applier->stall.repeat = STALL_SEC;
	applier->stall.data = applier;
	ev_init(&applier->commit, on_commit);
	applier->commit.repeat = COMMIT_SEC;
	applier->commit.data = applier;
	ev_idle_init(&applier->more, on_more);
	applier->more.data = applier;
	/* An idle watcher of lower priority would wait until no other event is
	 * pending, which may be never on a busy node. */
	ev_set_priority(&applier->more, EV_MAXPRI);
	ev_prepare_init(&applier->batch_end, on_batch_end);
	applier->batch_end.data = applier;
	/* Before the connections' own prepare watchers, which send what the
	 * batch produced. */
	ev_set_priority(&applier->batch_end, EV_MAXPRI);
	ev_prepare_start(deps->rt->loop, &applier->batch_end);
	return applier;
}

void applier_free(struct applier *applier)
{
	if (!applier)
		return;
	drop_arrived(applier, NULL);
	ev_prepare_stop(applier->deps.rt->loop, &applier->batch_end);
	ev_timer_stop(applier->deps.rt->loop, &applier->stall);
	ev_timer_stop(applier->deps.rt->loop, &applier->commit);
	free(applier);
}
