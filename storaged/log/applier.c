/* Entries wait in the frames that brought them until their batch is committed.
 */
#include "storaged/log/applier.h"

#include <stdlib.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/probe.h"
#include "common/units.h"
#include "storaged/log/unapplied.h"

#define BATCH_ENTRIES 512 /* a batch ends at this many entries ... */
#define BATCH_NS      (10 * NS_PER_MS) /* ... or once it has taken this long */
#define STALL_SEC     1.0
/* Batches are committed together: after so many entries, bytes or seconds. */
#define COMMIT_ENTRIES 1024
#define COMMIT_BYTES   (4 * MIB)
#define COMMIT_SEC     0.05
#define KIND_COMMAND   1 /* of a log entry: raftd/core/raft.h */
#define KIND_CONFIG    4

/* A frame with entries that are not in a committed batch yet. raftd sends only
 * so much before it hears that some are applied. */
struct arrived {
	struct arrived *next;
	DistributedFs__LocalCommitted *committed;
	size_t count; /* of its entries; the rest is void */
	size_t bytes;
};

struct applier {
	struct storaged *s;
	uint64_t commit_index;
	uint64_t may_apply_to; /* commit index, as told over this link */
	uint64_t term;	       /* of the last frame */
	struct ev_prepare batch_end;
	struct arrived *first; /* oldest */
	struct arrived **last;
	struct arrived *next; /* to be applied, at next_entry; NULL: none */
	size_t next_entry;
	int64_t batch_raw_ns;	/* when the open batch began */
	struct ev_idle more;	/* active: the loop's next turn goes on */
	struct ev_timer stall;	/* active: the disk is full, wait */
	bool stalled;		/* since the last commit that worked */
	struct ev_timer commit; /* active: applied entries are not committed */
	uint64_t kept_bytes;	/* in frames */
	struct latency latency;
};

static void drop_arrived(struct applier *b, const struct arrived *until)
{
	while (b->first != until) {
		struct arrived *arrived = b->first;

		b->first = arrived->next;
		b->kept_bytes -= arrived->bytes;
		frame_free(arrived->committed);
		free(arrived);
	}
	if (!b->first)
		b->last = &b->first;
}

/* Start again at the oldest entry; what is in the state is skipped. */
static void rewind_arrived(struct applier *b)
{
	uint64_t applied = state_applied(b->s->state);

	b->next = b->first;
	b->next_entry = 0;
	unapplied_forget(b->s->received);
	for (struct arrived *arrived = b->first; arrived;
	     arrived = arrived->next)
		for (size_t i = 0; i < arrived->count; i++)
			if (arrived->committed->entries[i]->index > applied)
				unapplied_take(b->s->received, b->term,
					       arrived->committed->entries[i]);
}

/* A full disk may get room again. All other errors are final. */
static void stall(struct applier *b, enum rfs_err err)
{
	if (err != RFS_ERR_NOSPC) {
		storaged_fail(b->s, err);
		return;
	}
	state_abort(b->s->state);
	rewind_arrived(b);
	if (!b->stalled)
		log_warn("no free space to apply entries; reads here wait "
			 "until there is room");
	b->stalled = true;
	ev_timer_again(b->s->loop, &b->stall);
}

void applier_commit(struct applier *b)
{
	ev_timer_stop(b->s->loop, &b->commit);
	if (b->s->failed || state_uncommitted(b->s->state) == 0)
		return;
	enum rfs_err err = state_commit(b->s->state);

	if (err != RFS_ERR_OK) {
		stall(b, err);
		return;
	}
	b->stalled = false;
	drop_arrived(b, b->next);
}

static void on_commit(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	applier_commit(timer->data);
}

/* Answer the requests that wait for these entries; the transaction goes on. */
static void end_batch(struct applier *b)
{
	PROBE1(apply_done, state_batch_count(b->s->state));
	if (state_uncommitted(b->s->state) >= COMMIT_ENTRIES ||
	    b->kept_bytes >= COMMIT_BYTES) {
		applier_commit(b);
		return;
	}
	state_publish(b->s->state);
	if (!ev_is_active(&b->commit))
		ev_timer_again(b->s->loop, &b->commit);
}

static enum rfs_err apply_one(struct applier *b,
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
	if (state_batch_count(b->s->state) == 0)
		PROBE1(apply_start, entry.index);
	return state_apply(b->s->state, &entry);
}

static bool may_apply(struct applier *b)
{
	return b->next && !b->s->failed && !ev_is_active(&b->stall) &&
	       !ev_is_active(&b->more) && !b->s->restoring &&
	       b->next->committed->entries[b->next_entry]->index <=
		       b->may_apply_to;
}

/* Go on to the next frame that has entries to be applied. */
static void skip_finished(struct applier *b)
{
	while (b->next && b->next_entry == b->next->count) {
		b->next = b->next->next;
		b->next_entry = 0;
	}
}

static bool batch_is_full(const struct applier *b, int64_t now_ns)
{
	return state_batch_count(b->s->state) >= BATCH_ENTRIES ||
	       now_ns - b->batch_raw_ns >= BATCH_NS;
}

/* After a full batch the loop handles its other events first. Otherwise many
 * slow entries, or a long log at start, would delay the heartbeat until the
 * supervisor aborts storaged, and the next start would meet the same entries.
 * Time decides only where a batch ends, not what entries do. */
static void apply_arrived(struct applier *b)
{
	int64_t now_ns = clock_raw_ns();

	skip_finished(b);
	while (may_apply(b)) {
		const int64_t began_ns = now_ns;

		if (state_batch_count(b->s->state) == 0)
			b->batch_raw_ns = began_ns;
		enum rfs_err err = apply_one(
			b, b->next->committed->entries[b->next_entry]);
		if (err != RFS_ERR_OK) {
			stall(b, err);
			return;
		}
		b->next_entry++;
		skip_finished(b);
		now_ns = clock_raw_ns();
		latency_add(&b->latency, now_ns - began_ns);
		if (batch_is_full(b, now_ns)) {
			end_batch(b);
			ev_idle_start(b->s->loop, &b->more);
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
	struct applier *b = prepare->data;

	(void)loop;
	(void)events;
	if (!b->s->failed && state_batch_count(b->s->state) > 0)
		end_batch(b);
}

static void on_stall_over(struct ev_loop *loop, struct ev_timer *timer,
			  int events)
{
	struct applier *b = timer->data;

	(void)events;
	ev_timer_stop(loop, timer);
	apply_arrived(b);
}

/* Drop what came early and is void: the entries after `last`. */
static void cut_arrived(struct applier *b, uint64_t last)
{
	struct arrived **link = &b->first;
	struct arrived *arrived;

	while ((arrived = *link)) {
		DistributedFs__LogEntry **entries = arrived->committed->entries;

		while (arrived->count > 0 &&
		       entries[arrived->count - 1]->index > last)
			arrived->count--;
		if (arrived->count > 0) {
			link = &arrived->next;
			continue;
		}
		if (b->next == arrived)
			b->next = NULL;
		*link = arrived->next;
		b->kept_bytes -= arrived->bytes;
		frame_free(arrived->committed);
		free(arrived);
	}
	b->last = link;
	if (!b->next)
		b->next_entry = 0;
}

static void keep_arrived(struct applier *b,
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
	*b->last = arrived;
	b->last = &arrived->next;
	if (!b->next)
		b->next = arrived;
	for (size_t i = 0; i < committed->n_entries; i++) {
		arrived->bytes += committed->entries[i]->data.len;
		unapplied_take(b->s->received, b->term, committed->entries[i]);
	}
	b->kept_bytes += arrived->bytes;
}

bool applier_take(struct applier *b, DistributedFs__LocalCommitted *committed)
{
	const bool new_term = committed->term != b->term;

	if (new_term) {
		b->term = committed->term;
		cut_arrived(b, b->may_apply_to);
		unapplied_cut(b->s->received, b->term, b->may_apply_to);
	}
	if (committed->commit_index > b->may_apply_to)
		b->may_apply_to = committed->commit_index;
	if (b->may_apply_to > b->commit_index)
		b->commit_index = b->may_apply_to;
	keep_arrived(b, committed);
	apply_arrived(b);
	return new_term;
}

void applier_forget(struct applier *b)
{
	applier_commit(b);
	ev_idle_stop(b->s->loop, &b->more);
	b->next = NULL;
	b->next_entry = 0;
	unapplied_forget(b->s->received);
	drop_arrived(b, NULL);
	b->may_apply_to = state_applied(b->s->state);
}

uint64_t applier_commit_index(const struct applier *b)
{
	return b->commit_index;
}

const struct latency *applier_latency(const struct applier *b)
{
	return &b->latency;
}

struct applier *applier_new(struct storaged *s)
{
	struct applier *b = calloc(1, sizeof(*b));

	if (!b)
		return NULL;
	b->s = s;
	b->last = &b->first;
	b->may_apply_to = state_applied(s->state);
	ev_init(&b->stall, on_stall_over);
	b->stall.repeat = STALL_SEC;
	b->stall.data = b;
	ev_init(&b->commit, on_commit);
	b->commit.repeat = COMMIT_SEC;
	b->commit.data = b;
	ev_idle_init(&b->more, on_more);
	b->more.data = b;
	/* An idle watcher of lower priority would wait until no other event is
	 * pending, which may be never on a busy node. */
	ev_set_priority(&b->more, EV_MAXPRI);
	ev_prepare_init(&b->batch_end, on_batch_end);
	b->batch_end.data = b;
	/* Before the connections' own prepare watchers, which send what the
	 * batch produced. */
	ev_set_priority(&b->batch_end, EV_MAXPRI);
	ev_prepare_start(s->loop, &b->batch_end);
	return b;
}

void applier_free(struct applier *b)
{
	if (!b)
		return;
	drop_arrived(b, NULL);
	ev_prepare_stop(b->s->loop, &b->batch_end);
	ev_timer_stop(b->s->loop, &b->stall);
	ev_timer_stop(b->s->loop, &b->commit);
	free(b);
}
