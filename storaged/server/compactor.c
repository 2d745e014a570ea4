/* Rewrites one window of a file at a time:
 *
 *	look --> [ask the members] --> read --> [upload] --> propose --> rest
 */
#include "storaged/server/compactor.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "storaged/counters.h"
#include "storaged/peer/cluster.h"
#include "storaged/core/compaction/afford.h"
#include "storaged/core/compaction/agenda.h"
#include "storaged/data/chunk_ids.h"
#include "storaged/peer/members.h"
#include "storaged/server/readfile.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/store/chunks.h"
#include "storaged/store/disk.h"
#include "storaged/log/submit.h"
#include "storaged/data/upload.h"
#include "storaged/store/state.h"

#define SLICE_NS      (2 * NS_PER_MS)  /* of looking, */
#define SLICE_REST_NS (18 * NS_PER_MS) /* then a rest */
#define FAILED_NS     NS_PER_SEC
#define SURVEY_NS     (2 * NS_PER_SEC) /* answers of members count so long */
#define ANSWER_NS     NS_PER_SEC       /* and are waited for so long */
#define POSTPONED_NS  (5 * NS_PER_SEC) /* between surveys for such work */

/* The latest status of a peer. */
struct report {
	struct compactor *compactor;
	uint32_t node; /* 0: unused */
	bool asked;    /* an answer will come */
	struct afford_node said;
	uint64_t reads;
	bool has_readers; /* between its last two answers */
};

struct compactor {
	struct compactor_deps deps;
	struct agenda *agenda; /* NULL: this node does not compact */
	uint64_t term;	       /* of the agenda */
	struct ev_timer turn;
	bool stopped;

	struct report reports[CONFIG_NODES_MAX];
	int64_t surveyed_raw_ns;

	enum { LOOKING, SURVEYING, REWRITING } phase;
	struct waste_plan plan; /* unless LOOKING */
	struct command command;
	uint8_t sources[WASTE_IMAGE_BYTES];
	struct upload *upload;
	int64_t began_raw_ns;
	uint64_t changes;     /* of the tree, by clients */
	uint64_t seen_demand; /* at the end of the last rewrite */
};

static void turn_after(struct compactor *c, int64_t ns)
{
	ev_timer_stop(c->deps.rt->loop, &c->turn);
	ev_timer_set(&c->turn, (double)ns / NS_PER_SEC, 0.);
	if (!c->stopped)
		ev_timer_start(c->deps.rt->loop, &c->turn);
}

/* --- asking the members --- */

static struct report *report_of(struct compactor *c, uint32_t node)
{
	struct report *unused = NULL;

	for (uint32_t i = 0; i < CONFIG_NODES_MAX; i++) {
		struct report *report = &c->reports[i];

		if (report->node == node)
			return report;
		if (!report->asked &&
		    !members_find(c->deps.members, report->node))
			unused = report;
	}
	if (unused)
		*unused = (struct report){.compactor = c, .node = node};
	return unused;
}

static bool awaits_answers(const struct compactor *c)
{
	for (uint32_t i = 0; i < CONFIG_NODES_MAX; i++)
		if (c->reports[i].asked)
			return true;
	return false;
}

static void on_report(void *ctx, const DistributedFs__StorageStatus *status)
{
	struct report *report = ctx;
	struct compactor *c = report->compactor;

	report->asked = false;
	report->said = (struct afford_node){.answers = false};
	if (status) {
		const uint64_t reads =
			status->reads_by_lease + status->reads_by_raftd;

		report->said = (struct afford_node){
			.answers = true,
			.keeps_freed = status->keeps_freed,
			.disk_full = status->disk_full,
			.free_bytes = status->free_bytes,
		};
		report->has_readers = reads != report->reads;
		report->reads = reads;
	}
	if (c->phase == SURVEYING && !awaits_answers(c))
		turn_after(c, 0);
}

/* True: some answers are worth waiting for. */
static bool survey(struct compactor *c)
{
	const struct compactor_deps *deps = &c->deps;
	bool asked = false;

	c->surveyed_raw_ns = clock_raw_ns();
	for (uint32_t i = 0; i < deps->members->count; i++) {
		const uint32_t node = deps->members->list[i].node.id;
		struct report *report = node == runtime_self(deps->rt)
						? NULL
						: report_of(c, node);

		if (!report)
			continue;
		if (!report->asked &&
		    cluster_report(deps->cluster, node, on_report, report) ==
			    RFS_ERR_OK)
			asked = report->asked = true;
		else
			report->said.answers = false;
	}
	return asked;
}

static enum waste_need least_need(struct compactor *c)
{
	const struct compactor_deps *deps = &c->deps;
	const uint64_t reserve_bytes = deps->rt->config->storage.reserve_bytes;
	const struct afford_node self = {
		.answers = true,
		.keeps_freed = chunk_gc_is_held(deps->chunk_gc),
		.disk_full = *deps->disk_full,
		.free_bytes = disk_free_bytes(chunks_dir_fd(deps->chunks)),
	};
	struct afford_node nodes[CONFIG_NODES_MAX];
	uint32_t open = 0;

	for (uint32_t i = 0; i < deps->members->count; i++) {
		const uint32_t node = deps->members->list[i].node.id;
		const struct report *report = node == runtime_self(deps->rt)
						      ? NULL
						      : report_of(c, node);

		nodes[i] = report ? report->said : self;
		if (nodes[i].answers && !nodes[i].disk_full)
			open |= UINT32_C(1) << i;
	}
	return afford_least(nodes, deps->members->count,
			    members_decide(deps->members, open), reserve_bytes);
}

/* --- rewriting --- */

/* Were clients served since the last call? */
static bool take_demand(struct compactor *c)
{
	const uint64_t demand = c->changes + c->deps.counters->reads_by_lease +
				c->deps.counters->reads_by_raftd;
	bool any = demand != c->seen_demand;

	c->seen_demand = demand;
	for (uint32_t i = 0; i < CONFIG_NODES_MAX; i++)
		any |= c->reports[i].said.answers &&
		       c->reports[i].has_readers &&
		       members_find(c->deps.members, c->reports[i].node);
	return any;
}

static void end_rewrite(struct compactor *c, enum rfs_err err)
{
	const int64_t now_ns = clock_raw_ns();
	const bool demanded = take_demand(c);

	c->phase = LOOKING;
	if (err != RFS_ERR_OK)
		log_debug("compact map %" PRIu64 " at %" PRIu64 ": %s",
			  c->plan.range.map, c->plan.range.from,
			  rfs_err_text(err));
	if (!c->agenda)
		return;
	/* IO: no node has the data, and to ask again would not help. */
	if (err == RFS_ERR_OK)
		agenda_done(c->agenda, &c->plan, now_ns);
	else if (err != RFS_ERR_IO)
		agenda_failed(c->agenda, &c->plan, now_ns);
	if (err == RFS_ERR_OK || err == RFS_ERR_STALE || err == RFS_ERR_IO)
		turn_after(c, afford_rest_ns(c->plan.need, demanded,
					     now_ns - c->began_raw_ns));
	else
		turn_after(c, FAILED_NS);
}

static void on_applied(void *ctx, enum rfs_err err,
		       const struct machine_result *result)
{
	struct compactor *c = ctx;

	if (err != RFS_ERR_OK) {
		end_rewrite(c, err);
		return;
	}
	if (result->err == RFS_ERR_BUSY)
		chunk_ids_forget(c->deps.chunk_ids);
	c->deps.counters->compacted_bytes += result->value;
	end_rewrite(c,
		    result->err || result->value ? result->err : RFS_ERR_STALE);
}

static void on_uploaded(void *ctx, enum rfs_err err,
			const struct command_piece *pieces, uint32_t count)
{
	struct compactor *c = ctx;

	c->upload = NULL;
	if (err != RFS_ERR_OK) {
		end_rewrite(c, RFS_ERR_NOT_STORED);
		return;
	}
	c->command.pieces[0] = pieces[0];
	c->command.piece_count = count;
	submit_command(c->deps.submit, &c->command, on_applied, c);
}

/* The log takes data also when disks are full, so the space comes back. */
static bool goes_inline(struct compactor *c)
{
	return c->plan.bytes <= WASTE_INLINE_MAX_BYTES &&
	       (c->plan.bytes <= c->deps.rt->config->storage.inline_max_bytes ||
		least_need(c) >= WASTE_HOLLOW);
}

static void on_read(void *ctx, enum rfs_err err,
		    const struct readfile_answer *answer)
{
	struct compactor *c = ctx;
	struct command *command = &c->command;

	if (err != RFS_ERR_OK || !c->agenda) {
		end_rewrite(c, err ? err : RFS_ERR_CLOSED);
		return;
	}
	waste_command(&c->plan, c->sources, command);
	if (!goes_inline(c)) {
		c->upload = upload_start(c->deps.uploads, UPLOAD_WHOLE,
					 answer->data, answer->bytes, NULL,
					 on_uploaded, c);
		return;
	}
	command->data = (struct bytes){answer->data, answer->bytes};
	hash_bytes(answer->data, answer->bytes, command->sha256);
	submit_command(c->deps.submit, command, on_applied, c);
}

/* --- looking --- */

/* False: nothing is due. Else the plan has a need, or the time is over. */
static bool look(struct compactor *c, int64_t until_raw_ns)
{
	enum rfs_err err;
	int64_t now_ns = clock_raw_ns();
	struct kv kv;

	if (state_begin_read(c->deps.state, &kv) != RFS_ERR_OK)
		return false;
	do {
		err = agenda_step(c->agenda, &kv, now_ns, &c->plan);
		now_ns = clock_raw_ns();
	} while (!err && c->plan.need == WASTE_NONE && now_ns < until_raw_ns);
	state_end_read(c->deps.state, &kv);
	return err == RFS_ERR_OK;
}

/* False: it is postponed. */
static bool begin_rewrite(struct compactor *c)
{
	if (c->plan.need < least_need(c)) {
		agenda_postpone(c->agenda, &c->plan);
		c->phase = LOOKING;
		return false;
	}
	c->phase = REWRITING;
	c->began_raw_ns = clock_raw_ns();
	readfile_gather(c->deps.readfile, c->plan.parts, c->plan.count, on_read,
			c);
	return true;
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct compactor *c = timer->data;
	const int64_t now_ns = clock_raw_ns();

	(void)loop;
	(void)events;
	if (c->phase == SURVEYING && begin_rewrite(c))
		return;
	if (*c->deps.restoring)
		return;
	while (clock_raw_ns() < now_ns + SLICE_NS) {
		if (!look(c, now_ns + SLICE_NS))
			return;
		if (c->plan.need == WASTE_NONE)
			break;
		if (now_ns - c->surveyed_raw_ns > SURVEY_NS && survey(c)) {
			c->phase = SURVEYING;
			turn_after(c, ANSWER_NS);
			return;
		}
		if (begin_rewrite(c))
			return;
	}
	turn_after(c, SLICE_REST_NS);
}

/* --- beginning and ending --- */

static void drop_agenda(struct compactor *c)
{
	agenda_free(c->agenda);
	c->agenda = NULL;
	ev_timer_stop(c->deps.rt->loop, &c->turn);
	if (c->phase == SURVEYING)
		c->phase = LOOKING;
}

void compactor_changes(struct compactor *c,
		       const struct machine_effects *effects)
{
	if (!c->agenda)
		return;
	c->changes += effects->changed_count;
	if (effects->reshaped.map || effects->remapped.map || effects->loosened)
		agenda_note(c->agenda, effects, clock_raw_ns());
}

void compactor_tick(struct compactor *c)
{
	const struct compactor_deps *deps = &c->deps;
	const int64_t now_ns = clock_raw_ns();
	uint64_t term = 0;
	const bool leads =
		runtime_leader(deps->rt, &term) == runtime_self(deps->rt);

	if (!leads || term != c->term)
		drop_agenda(c);
	if (leads && !c->agenda && !c->stopped &&
	    cluster_all_apply(deps->cluster, COMMAND_VERSION_COMPACT)) {
		c->agenda = agenda_new(upload_window_bytes(deps->rt->config),
				       now_ns);
		c->term = term;
	}
	if (!c->agenda)
		return;
	if (agenda_has_postponed(c->agenda)) {
		agenda_allow(c->agenda, least_need(c));
		if (now_ns - c->surveyed_raw_ns > POSTPONED_NS)
			survey(c);
	}
	if (c->phase == LOOKING && !ev_is_active(&c->turn) &&
	    agenda_has_work(c->agenda))
		turn_after(c, 0);
}

bool compactor_has_work(const struct compactor *c)
{
	return c->agenda &&
	       (c->phase != LOOKING || agenda_has_work(c->agenda) ||
		agenda_has_postponed(c->agenda));
}

struct compactor *compactor_new(const struct compactor_deps *deps)
{
	struct compactor *c = calloc(1, sizeof(*c));

	if (!c)
		return NULL;
	c->deps = *deps;
	ev_init(&c->turn, on_turn);
	c->turn.data = c;
	return c;
}

void compactor_stop(struct compactor *c)
{
	if (!c)
		return;
	c->stopped = true;
	drop_agenda(c);
	if (c->upload)
		upload_abandon(c->upload);
}

void compactor_free(struct compactor *c)
{
	free(c);
}
