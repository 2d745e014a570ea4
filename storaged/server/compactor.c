/* Rewrites one window at a time, or a few while compaction is behind:
 *
 *	look --> [ask the members] --> read --> [upload] --> propose --> rest
 */
#include "storaged/server/compactor.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "storaged/core/compaction/afford.h"
#include "storaged/core/compaction/agenda.h"
#include "storaged/counters.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/data/chunk_ids.h"
#include "storaged/data/upload.h"
#include "storaged/log/submit.h"
#include "storaged/peer/cluster.h"
#include "storaged/peer/members.h"
#include "storaged/reserve.h"
#include "storaged/server/readfile.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/state.h"

#define SLICE_NS      (2 * NS_PER_MS)  /* of looking, */
#define SLICE_REST_NS (18 * NS_PER_MS) /* then a rest */
#define FAILED_NS     NS_PER_SEC
#define SURVEY_NS     (2 * NS_PER_SEC) /* answers of members count so long */
#define ANSWER_NS     NS_PER_SEC       /* and are waited for so long */
#define POSTPONED_NS  (5 * NS_PER_SEC) /* between surveys for such work */

#define REWRITES_MAX 8u
#define AGENDA_FILE  "agenda"

/* The latest status of a peer. */
struct report {
	struct compactor *compactor;
	uint32_t node; /* 0: unused */
	bool asked;    /* an answer will come */
	struct afford_node said;
	uint64_t reads;
	bool has_readers; /* between its last two answers */
};

struct rewrite {
	struct compactor *compactor; /* NULL: unused */
	struct waste_plan plan;
	struct command command;
	uint8_t sources[WASTE_IMAGE_BYTES];
	struct upload *upload;
	int64_t began_raw_ns;
};

struct compactor {
	struct compactor_deps deps;
	struct agenda *agenda;
	uint64_t noted_index; /* the last entry that the agenda has heard of */
	int dir_fd;	      /* of AGENDA_FILE */
	bool leads;
	struct ev_timer turn;
	bool stopped;

	struct report reports[CONFIG_NODES_MAX];
	int64_t surveyed_raw_ns;

	struct waste_plan plan; /* of the last look */
	bool is_surveying;	/* for that plan */
	struct rewrite rewrites[REWRITES_MAX];
	uint32_t rewrite_count;
	bool hurries;	      /* for the last rewrite that began */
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
	if (c->is_surveying && !awaits_answers(c))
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
	const struct reserve fullest =
		reserve_on_fullest(deps->state, deps->rt->config);
	const struct afford_node self = {
		.answers = true,
		.keeps_freed = chunk_gc_is_held(deps->chunk_gc),
		.disk_full = *deps->disk_full,
		.free_bytes = fullest.free_bytes,
	};
	struct afford_node nodes[CONFIG_NODES_MAX];
	uint32_t open = 0;

	/* Reports are seconds old, and the other disks may have filled too. A
	 * copy in the log that no disk takes blocks all checkpoints
	 * (D4). */
	if (disk_unused_bytes(fullest.disk->fd) < fullest.option_bytes / 4)
		return WASTE_NEEDS;
	for (uint32_t i = 0; i < deps->members->count; i++) {
		const uint32_t node = deps->members->list[i].node.id;
		const struct report *report = node == runtime_self(deps->rt)
						      ? NULL
						      : report_of(c, node);

		nodes[i] = report ? report->said : self;
		if (nodes[i].answers && !nodes[i].disk_full)
			open |= UINT32_C(1) << i;
	}
	/* In an outage, copies would take the room of a witness. */
	open &= ~members_witnesses(deps->members);
	return afford_least(nodes, deps->members->count,
			    members_decide(deps->members, open), reserve_bytes);
}

static enum waste_need allow(struct compactor *c)
{
	const enum waste_need least = c->leads ? least_need(c) : WASTE_NEEDS;

	agenda_allow(c->agenda, least);
	return least;
}

/* The members have less room than they said, until they are asked again. */
static void book_copy(struct compactor *c, uint64_t bytes)
{
	for (uint32_t i = 0; i < CONFIG_NODES_MAX; i++) {
		uint64_t *free_bytes = &c->reports[i].said.free_bytes;

		*free_bytes -= MIN(*free_bytes, bytes);
	}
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

static void end_rewrite(struct rewrite *r, enum rfs_err err)
{
	struct compactor *c = r->compactor;
	const int64_t now_ns = clock_raw_ns();
	const bool demanded = take_demand(c);

	r->compactor = NULL;
	c->rewrite_count--;
	if (err != RFS_ERR_OK)
		log_debug("compact map %" PRIu64 " at %" PRIu64 ": %s",
			  r->plan.range.map, r->plan.range.from,
			  rfs_err_text(err));
	/* IO: no node has the data, and to ask again would not help. */
	if (err != RFS_ERR_OK && err != RFS_ERR_IO)
		agenda_failed(c->agenda, &r->plan, now_ns);
	if (c->is_surveying)
		return;
	if (err == RFS_ERR_OK || err == RFS_ERR_STALE || err == RFS_ERR_IO)
		turn_after(c, afford_rest_ns(&r->plan, demanded,
					     now_ns - r->began_raw_ns));
	else
		turn_after(c, FAILED_NS);
}

static void on_applied(void *ctx, enum rfs_err err,
		       const struct machine_result *result)
{
	struct rewrite *r = ctx;
	const struct compactor_deps *deps = &r->compactor->deps;

	if (err != RFS_ERR_OK) {
		end_rewrite(r, err);
		return;
	}
	if (result->err == RFS_ERR_BUSY)
		chunk_ids_forget(deps->chunk_ids);
	deps->counters->compacted_bytes += result->value;
	end_rewrite(r, result->err);
}

static void propose(struct rewrite *r)
{
	submit_command(r->compactor->deps.submit, &r->command, on_applied, r);
}

static void on_uploaded(void *ctx, enum rfs_err err,
			const struct command_piece *pieces, uint32_t count)
{
	struct rewrite *r = ctx;

	r->upload = NULL;
	if (err != RFS_ERR_OK) {
		end_rewrite(r, RFS_ERR_NOT_STORED);
		return;
	}
	r->command.pieces[0] = pieces[0];
	r->command.piece_count = count;
	propose(r);
}

/* The log takes data also when disks are full, so the space comes back. */
static bool goes_inline(struct compactor *c, uint32_t bytes)
{
	return bytes <= WASTE_INLINE_MAX_BYTES &&
	       (bytes <= c->deps.rt->config->storage.inline_max_bytes ||
		least_need(c) >= WASTE_HOLLOW);
}

static void on_read(void *ctx, enum rfs_err err,
		    const struct readfile_answer *answer)
{
	struct rewrite *r = ctx;
	struct compactor *c = r->compactor;

	if (err != RFS_ERR_OK || !c->leads) {
		end_rewrite(r, err ? err : RFS_ERR_CLOSED);
		return;
	}
	if (!goes_inline(c, r->plan.bytes)) {
		r->upload = upload_start(c->deps.uploads, UPLOAD_WHOLE,
					 answer->data, answer->bytes, NULL,
					 (struct upload_mode){.stages = false},
					 on_uploaded, r);
		return;
	}
	r->command.data = (struct bytes){answer->data, answer->bytes};
	hash_bytes(answer->data, answer->bytes, r->command.sha256);
	propose(r);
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

static bool may_look(const struct compactor *c)
{
	return c->rewrite_count < (c->hurries ? REWRITES_MAX : 1);
}

/* A free slot. NULL: a rewrite of the plan's range is under way, and its end
 * leads to another look. */
static struct rewrite *slot_for_plan(struct compactor *c)
{
	const struct machine_range *range = &c->plan.range;
	struct rewrite *unused = NULL;

	for (uint32_t i = 0; i < REWRITES_MAX; i++) {
		const struct machine_range *other = &c->rewrites[i].plan.range;

		if (!c->rewrites[i].compactor)
			unused = &c->rewrites[i];
		else if (other->map == range->map && other->from < range->to &&
			 range->from < other->to)
			return NULL;
	}
	return unused;
}

/* False: it is postponed. */
static bool begin_rewrite(struct compactor *c)
{
	const enum waste_need least = allow(c);
	struct rewrite *r = slot_for_plan(c);

	c->is_surveying = false;
	if (!r || !agenda_admit(c->agenda, &c->plan, clock_raw_ns()))
		return false;
	r->compactor = c;
	r->plan = c->plan;
	r->began_raw_ns = clock_raw_ns();
	plan_command(&r->plan, r->sources, &r->command);
	book_copy(c, r->plan.bytes);
	c->rewrite_count++;
	c->hurries = least < WASTE_HOLLOW && afford_hurries(&r->plan);
	if (may_look(c))
		turn_after(c, 0);
	if (r->plan.count == 0)
		propose(r);
	else
		readfile_gather(c->deps.readfile, r->plan.parts, r->plan.count,
				on_read, r);
	return true;
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct compactor *c = timer->data;
	const int64_t now_ns = clock_raw_ns();

	(void)loop;
	(void)events;
	if ((c->is_surveying && begin_rewrite(c)) || !may_look(c))
		return;
	if (*c->deps.restoring)
		return;
	while (clock_raw_ns() < now_ns + SLICE_NS) {
		if (!look(c, now_ns + SLICE_NS))
			return;
		if (c->plan.need == WASTE_NONE)
			break;
		if (c->leads && now_ns - c->surveyed_raw_ns > SURVEY_NS &&
		    survey(c)) {
			c->is_surveying = true;
			turn_after(c, ANSWER_NS);
			return;
		}
		if (begin_rewrite(c))
			return;
	}
	turn_after(c, SLICE_REST_NS);
}

/* --- beginning and ending --- */

void compactor_changes(struct compactor *c,
		       const struct machine_effects *effects, uint64_t index)
{
	if (index > c->noted_index + 1) {
		log_debug("compaction: missed the entries before %" PRIu64,
			  index);
		agenda_miss_all(c->agenda, clock_raw_ns());
	}
	c->noted_index = index;
	c->changes += effects->changed_count;
	if (effects->reshaped_count || effects->rewritten.map)
		agenda_note(c->agenda, effects, clock_raw_ns());
}

void compactor_tick(struct compactor *c)
{
	const struct compactor_deps *deps = &c->deps;
	uint64_t term = 0;

	c->leads = !c->stopped &&
		   !members_is_witness(deps->members, runtime_self(deps->rt)) &&
		   runtime_leader(deps->rt, &term) == runtime_self(deps->rt);
	const bool is_limited = allow(c) >= WASTE_HOLLOW;

	if (compactor_has_work(c) &&
	    (is_limited || agenda_has_postponed(c->agenda)) &&
	    clock_raw_ns() - c->surveyed_raw_ns > POSTPONED_NS)
		survey(c);
	if (!ev_is_active(&c->turn) && agenda_has_work(c->agenda))
		turn_after(c, 0);
}

bool compactor_has_work(const struct compactor *c)
{
	return c->leads &&
	       (c->is_surveying || c->rewrite_count > 0 ||
		agenda_has_work(c->agenda) || agenda_has_postponed(c->agenda));
}

/* A file that is missing, damaged or old leaves a gap before the next entry,
 * and so causes a scan. */
static void load_agenda(struct compactor *c)
{
	uint8_t *image = malloc(AGENDA_IMAGE_MAX_BYTES);
	size_t bytes;

	c->dir_fd = openat(state_dir_fd(c->deps.state), ".",
			   O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (c->dir_fd < 0)
		log_errno("compaction: open the data directory");
	else if (image &&
		 disk_load(c->dir_fd, AGENDA_FILE, image,
			   AGENDA_IMAGE_MAX_BYTES, &bytes) == RFS_ERR_OK)
		c->noted_index =
			agenda_decode(c->agenda, (struct bytes){image, bytes},
				      clock_raw_ns());
	free(image);
}

static void save_agenda(struct compactor *c)
{
	uint8_t *image = malloc(AGENDA_IMAGE_MAX_BYTES);

	if (!image || disk_replace(c->dir_fd, AGENDA_FILE, image,
				   agenda_encode(c->agenda, c->noted_index,
						 image)) != RFS_ERR_OK)
		log_info("compaction: the list of changed files was not saved; "
			 "this node will scan all files when it next leads");
	free(image);
}

struct compactor *compactor_new(const struct compactor_deps *deps)
{
	struct compactor *c = calloc(1, sizeof(*c));

	if (!c)
		return NULL;
	c->agenda = agenda_new(upload_window_bytes(deps->rt->config));
	if (!c->agenda) {
		free(c);
		return NULL;
	}
	c->deps = *deps;
	load_agenda(c);
	ev_init(&c->turn, on_turn);
	c->turn.data = c;
	return c;
}

void compactor_stop(struct compactor *c)
{
	if (!c)
		return;
	c->stopped = true;
	c->leads = false;
	ev_timer_stop(c->deps.rt->loop, &c->turn);
	if (c->is_surveying)
		agenda_failed(c->agenda, &c->plan, clock_raw_ns());
	for (uint32_t i = 0; i < REWRITES_MAX; i++) {
		struct rewrite *r = &c->rewrites[i];

		if (r->compactor)
			agenda_failed(c->agenda, &r->plan, clock_raw_ns());
		if (r->upload)
			upload_abandon(r->upload);
	}
}

void compactor_free(struct compactor *c)
{
	if (!c)
		return;
	if (c->dir_fd >= 0) {
		save_agenda(c);
		close(c->dir_fd);
	}
	agenda_free(c->agenda);
	free(c);
}
