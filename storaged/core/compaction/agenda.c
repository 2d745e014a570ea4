/* Schedules compaction, which examines files in aligned ranges called windows.
 * A table holds the recently changed areas, each of 64 adjacent windows.
 * Windows whose rewrite is postponed wait in sets called backlogs. */
#include "storaged/core/compaction/agenda.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/crc32c.h"
#include "common/list.h"
#include "common/table.h"
#include "storaged/core/compaction/versions.h"
#include "storaged/core/compaction/window_set.h"

#define AREA_WINDOWS  64u
#define CHECK_NS      NS_PER_SEC /* interval between checks of an area */
#define IMAGE_VERSION 1u
#define BUSY_SLOTS    1024u

/* An area of a file is examined sooner, after AGENDA_HURRY_NS, if much of its
 * chunk data has become unused. The threshold is this many times the size of a
 * window, the file range that compaction examines at a time. */
#define HURRY_WINDOWS 4u

/* A file range that shares chunks with others can get unused bytes without
 * being changed itself. So such ranges are examined again in rotation. For each
 * byte of chunk data that becomes unused anywhere, SHARED_PACE bytes of them
 * are examined. Their undetected waste is then at most about 1/SHARED_PACE of
 * their size. */
#define SHARED_PACE 16u
/* SHARED_PACE limits how many bytes of file ranges with shared chunks are
 * examined. Each examined range counts with the size of its data, plus this
 * fixed cost. */
#define SHARED_LOOK_BYTES (8 * KIB)
/* File ranges with shared chunks are examined in proportion to the chunk data
 * that becomes unused (SHARED_PACE). This amount is added to the unused bytes,
 * so that even a few such bytes cause some ranges to be examined. It is added
 * at most once in AGENDA_QUIET_NS. */
#define SHARED_LOSS_MIN_BYTES (256 * KIB)

struct area {
	struct table_link in_table;
	/* links in agenda.waiting or agenda.passing */
	struct area *prev, *next;
	struct window_id first;
	/* One bit for each of the area's 64 windows (file ranges): it has
	 * changed, and the next pass must examine it. */
	uint64_t changed;
	/* One bit for each window that the running pass has not examined yet.
	 */
	uint64_t pass;
	uint64_t lost_bytes;
	/* True if compaction has rewritten a file range in this area. That
	 * range may need another rewrite. */
	bool was_rewritten;
	/* when the area was added, or its last pass began */
	int64_t since_ns;
	/* The time from which the area counts as quiet (no longer changing),
	 * unless it changes again. */
	int64_t quiet_ns;
	int64_t check_ns;
};

/* Indexes into agenda.backlogs. A backlog is a set of file ranges ("windows")
 * whose compaction is postponed. If a window's urgency is known, its enum
 * waste_need is the index of its backlog. */
enum {
	BACKLOG_SHARED = WASTE_NONE,
	/* File ranges (windows) whose urgency is not known, because they were
	 * not examined yet. To be safe, they are treated as the most urgent. */
	BACKLOG_UNKNOWN = WASTE_HOLLOW,
	/* Only agenda_decode() adds windows to this backlog. */
	BACKLOG_RELOCATE = WASTE_NEEDS,
	BACKLOGS,
};

struct backlog {
	struct window_set set;
	/* the next window to examine in the present round through `set` */
	struct window_id next;
	int64_t rests_ns; /* the backlog pauses until this time */
};

/* A recently changed file, in a hash table without collision handling. Files
 * that share a slot displace each other, so a busy file may be missed. */
struct busy_file {
	uint64_t map;
	int64_t quiet_ns;
};

struct agenda {
	uint32_t window_bytes;
	enum waste_need least;
	/* The rest of the file range (window) that is being examined; may be
	 * empty. */
	struct waste_query rest;
	bool rest_is_shared; /* the current window is from BACKLOG_SHARED */
	/* Index of the backlog that supplies the next window. The value
	 * BACKLOGS means that the list `passing` supplies it. */
	uint32_t turn;

	struct table areas;
	/* changed areas that wait to be examined, in order of check_ns */
	struct area *waiting;
	/* areas that are being examined, one window of each in turn */
	struct area *passing;
	struct busy_file busy[BUSY_SLOTS];

	struct backlog backlogs[BACKLOGS];
	/* The number of rounds through BACKLOG_SHARED that are still due. That
	 * backlog has the file ranges that share chunks. After chunk data has
	 * become unused, each of these ranges must be examined once more. */
	uint32_t shared_rounds;
	/* How many more bytes of the ranges in BACKLOG_SHARED may be examined;
	 * see SHARED_PACE. */
	int64_t shared_credit_bytes;
	/* The earliest time at which SHARED_LOSS_MIN_BYTES may raise
	 * shared_credit_bytes again. */
	int64_t shared_grant_ns;
	/* Rewrites that only join extents (WASTE_SEAMS) are limited by a token
	 * bucket. This is the time at which that bucket is full again. */
	int64_t repaid_ns;
};

struct agenda *agenda_new(uint32_t window_bytes)
{
	struct agenda *agenda = calloc(1, sizeof(*agenda));

	CHECK(window_bytes <= COMMAND_CHUNK_MAX_BYTES);
	if (!agenda)
		return NULL;
	agenda->window_bytes = window_bytes;
	agenda->least = WASTE_NEEDS;
	return agenda;
}

void agenda_free(struct agenda *agenda)
{
	struct area *area;

	if (!agenda)
		return;
	table_for_each (&agenda->areas, area)
		free(area);
	table_fini(&agenda->areas);
	free(agenda);
}

static struct window_span span_of(struct window_id window)
{
	return (struct window_span){window, {window.map, window.number + 1}};
}

static struct window_id window_of(const struct agenda *agenda,
				  struct machine_range range)
{
	return (struct window_id){range.map, range.from / agenda->window_bytes};
}

static void put_off(struct agenda *agenda, uint32_t kind,
		    struct window_id window)
{
	struct backlog *backlog = &agenda->backlogs[kind];

	/* The backlog is empty, so its next round must start at the first file
	 * range. end_round() normally resets `next`, but it is not called if
	 * the backlog becomes empty during a round. */
	if (backlog->set.count == 0 && kind != BACKLOG_SHARED)
		backlog->next = (struct window_id){0, 0};
	window_set_add(&backlog->set, span_of(window));
}

/* --- noting changes --- */

static void let_wait(struct agenda *agenda, struct area *area, int64_t now_ns)
{
	area->check_ns = now_ns + CHECK_NS;
	DL_APPEND(agenda->waiting, area);
}

/* Finds or adds the window's area. Returns NULL if the table is full or memory
 * is short. */
static struct area *area_of(struct agenda *agenda, struct window_id window,
			    int64_t now_ns)
{
	const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15);
	const struct window_id first = {
		window.map, window.number - window.number % AREA_WINDOWS};
	const uint64_t hash = (first.map * odd + first.number) * odd >> 32;
	struct area *area =
		table_find_key(&agenda->areas, &first, sizeof(first), hash);

	if (area || table_count(&agenda->areas) == AGENDA_AREAS_MAX)
		return area;
	area = malloc(sizeof(*area));
	if (!area)
		return NULL;
	*area = (struct area){.first = first, .since_ns = now_ns};
	if (!table_add_key(&agenda->areas, area, &area->in_table, &area->first,
			   sizeof(first), hash)) {
		free(area);
		return NULL;
	}
	let_wait(agenda, area, now_ns);
	return area;
}

static void look_later(struct agenda *agenda, struct machine_reshape change,
		       bool is_rewrite, int64_t now_ns)
{
	struct window_id window = window_of(agenda, change.range);

	do {
		struct area *area = area_of(agenda, window, now_ns);

		if (!area) {
			put_off(agenda, BACKLOG_UNKNOWN, window);
			continue;
		}
		area->changed |= UINT64_C(1) << window.number % AREA_WINDOWS;
		area->lost_bytes += change.lost_bytes;
		change.lost_bytes = 0;
		if (is_rewrite)
			area->was_rewritten = true;
		else
			area->quiet_ns = now_ns + AGENDA_QUIET_NS;
	} while (++window.number * agenda->window_bytes < change.range.to);
}

static void note_loss(struct agenda *agenda, uint64_t bytes, int64_t now_ns)
{
	const struct backlog *shared = &agenda->backlogs[BACKLOG_SHARED];

	if (shared->set.count == 0)
		return;
	agenda->shared_rounds = shared->next.map ? 2 : 1;
	agenda->shared_credit_bytes += (int64_t)(bytes * SHARED_PACE);
	if (now_ns < agenda->shared_grant_ns)
		return;
	agenda->shared_grant_ns = now_ns + AGENDA_QUIET_NS;
	agenda->shared_credit_bytes += SHARED_LOSS_MIN_BYTES * SHARED_PACE;
}

void agenda_note(struct agenda *agenda, const struct machine_effects *effects,
		 int64_t now_ns)
{
	for (size_t i = 0; i < effects->reshaped_count; i++) {
		const uint64_t map = effects->reshaped[i].range.map;

		look_later(agenda, effects->reshaped[i], false, now_ns);
		agenda->busy[map % BUSY_SLOTS] =
			(struct busy_file){map, now_ns + AGENDA_QUIET_NS};
	}
	if (effects->reshaped_count == MACHINE_RESHAPED_MAX)
		agenda_miss_all(agenda, now_ns);
	if (effects->rewritten.map)
		look_later(
			agenda,
			(struct machine_reshape){.range = effects->rewritten},
			true, now_ns);
	if (effects->loosened_bytes)
		note_loss(agenda, effects->loosened_bytes, now_ns);
}

void agenda_miss_all(struct agenda *agenda, int64_t now_ns)
{
	struct backlog *unknown = &agenda->backlogs[BACKLOG_UNKNOWN];

	window_set_add(&unknown->set,
		       (struct window_span){{1, 0}, WINDOW_ID_END});
	unknown->next = (struct window_id){0, 0};
	unknown->rests_ns = now_ns + AGENDA_QUIET_NS;
}

static bool is_busy(const struct agenda *agenda, uint64_t map, int64_t now_ns)
{
	const struct busy_file *file = &agenda->busy[map % BUSY_SLOTS];

	return file->map == map && now_ns < file->quiet_ns;
}

/* --- passes --- */

static void begin_window(struct agenda *agenda, struct window_id window)
{
	const uint64_t from = window.number * agenda->window_bytes;

	for (uint32_t kind = 0; kind < BACKLOGS; kind++)
		window_set_remove(&agenda->backlogs[kind].set, span_of(window));
	agenda->rest_is_shared = false;
	agenda->rest = (struct waste_query){
		.range = {window.map, from, from + agenda->window_bytes},
		.window_bytes = agenda->window_bytes,
	};
}

static int64_t due_ns(const struct agenda *agenda, const struct area *area)
{
	const bool hurries = area->was_rewritten ||
			     area->lost_bytes >= (uint64_t)HURRY_WINDOWS *
							 agenda->window_bytes;

	return MIN(area->quiet_ns, area->since_ns + (hurries ? AGENDA_HURRY_NS
							     : AGENDA_BUSY_NS));
}

static void begin_passes(struct agenda *agenda, int64_t now_ns)
{
	struct area *area;

	while ((area = agenda->waiting) && area->check_ns <= now_ns) {
		DL_DELETE(agenda->waiting, area);
		if (now_ns < due_ns(agenda, area)) {
			let_wait(agenda, area, now_ns);
			continue;
		}
		area->pass = area->changed;
		area->changed = area->lost_bytes = 0;
		area->was_rewritten = false;
		area->since_ns = now_ns;
		DL_APPEND(agenda->passing, area);
	}
}

static void step_pass(struct agenda *agenda, int64_t now_ns)
{
	struct area *area = agenda->passing;
	struct window_id window = area->first;

	window.number += (uint64_t)__builtin_ctzll(area->pass);
	area->pass &= area->pass - 1;
	begin_window(agenda, window);
	DL_DELETE(agenda->passing, area);
	if (area->pass) {
		DL_APPEND(agenda->passing, area);
	} else if (area->changed) {
		let_wait(agenda, area, now_ns);
	} else {
		table_remove(&agenda->areas, area);
		free(area);
	}
}

/* --- backlogs --- */

static bool has_allowance(const struct agenda *agenda, int64_t now_ns)
{
	return agenda->repaid_ns - now_ns < AGENDA_SEAMS_NS;
}

/* Returns true if this backlog has postponed file ranges, and compaction is
 * allowed to examine them at present. The backlog's pause (rests_ns) is ignored
 * here. */
static bool is_open(const struct agenda *agenda, uint32_t kind)
{
	if (agenda->backlogs[kind].set.count == 0 ||
	    agenda->least == WASTE_NEEDS)
		return false;
	if (kind == BACKLOG_SHARED)
		return agenda->shared_rounds > 0 &&
		       agenda->shared_credit_bytes > 0;
	return kind >= agenda->least;
}

static void end_round(struct agenda *agenda, uint32_t kind, int64_t now_ns)
{
	struct backlog *backlog = &agenda->backlogs[kind];

	backlog->next = (struct window_id){0, 0};
	backlog->rests_ns =
		now_ns + (kind == WASTE_SEAMS ? CHECK_NS : AGENDA_QUIET_NS);
	if (kind == BACKLOG_SHARED && --agenda->shared_rounds == 0) {
		agenda->shared_credit_bytes = 0;
		agenda->shared_grant_ns = 0;
	}
}

/* Begins to examine the next window (file range) of this backlog. If that
 * window has no data, skips to the next data instead. */
static void step_backlog(struct agenda *agenda, uint32_t kind, struct kv *kv,
			 int64_t now_ns)
{
	struct backlog *backlog = &agenda->backlogs[kind];
	struct window_id at = backlog->next;

	if (!window_set_find(&backlog->set, &at)) {
		end_round(agenda, kind, now_ns);
		return;
	}
	if (kind == WASTE_SEAMS && is_busy(agenda, at.map, now_ns)) {
		backlog->next = (struct window_id){at.map + 1, 0};
		return;
	}
	struct machine_range data = {at.map, at.number * agenda->window_bytes,
				     0};

	backlog->next = versions_find(kv, &data.map, &data.from)
				? window_of(agenda, data)
				: WINDOW_ID_END;
	if (kv->failed)
		return;
	if (window_id_is_before(at, backlog->next)) {
		window_set_remove(&backlog->set,
				  (struct window_span){at, backlog->next});
		return;
	}
	backlog->next.number++;
	begin_window(agenda, at);
	agenda->rest_is_shared = kind == BACKLOG_SHARED;
}

static bool is_due(const struct agenda *agenda, uint32_t kind, int64_t now_ns)
{
	return is_open(agenda, kind) &&
	       now_ns >= agenda->backlogs[kind].rests_ns &&
	       (kind != WASTE_SEAMS || has_allowance(agenda, now_ns));
}

/* --- deciding --- */

/* Chooses the next file range to examine. The recently changed areas and each
 * backlog of postponed ranges take turns. Returns false if nothing is due. */
static bool choose_window(struct agenda *agenda, struct kv *kv, int64_t now_ns)
{
	begin_passes(agenda, now_ns);
	for (uint32_t i = 0; i <= BACKLOGS; i++) {
		const uint32_t turn = agenda->turn;

		agenda->turn = (turn + 1) % (BACKLOGS + 1);
		if (turn == BACKLOGS && agenda->passing) {
			step_pass(agenda, now_ns);
			return true;
		}
		if (turn < BACKLOGS && is_due(agenda, turn, now_ns)) {
			step_backlog(agenda, turn, kv, now_ns);
			return true;
		}
	}
	return false;
}

static bool has_window(const struct agenda *agenda)
{
	return agenda->rest.range.from < agenda->rest.range.to;
}

enum rfs_err agenda_step(struct agenda *agenda, struct kv *kv, int64_t now_ns,
			 struct waste_plan *plan)
{
	struct waste_query *rest = &agenda->rest;

	plan->need = WASTE_NONE;
	if (!has_window(agenda) && !choose_window(agenda, kv, now_ns))
		return RFS_ERR_NOENT;
	if (!has_window(agenda))
		return kv->failed;
	rest->is_full = agenda->least == WASTE_HOLLOW;
	const enum rfs_err err = waste_look(kv, *rest, plan);

	if (err == RFS_ERR_NOENT) {
		rest->range.to = 0;
		return RFS_ERR_OK;
	}
	if (err)
		return err;
	rest->range.from = plan->range.to;
	rest->after_ns = plan->next_after_ns;
	if (agenda->rest_is_shared)
		agenda->shared_credit_bytes -=
			(int64_t)(plan->seen_bytes + SHARED_LOOK_BYTES);
	if (plan->is_shared)
		put_off(agenda, BACKLOG_SHARED, window_of(agenda, plan->range));
	if (plan->is_deferred)
		agenda_failed(agenda, plan, now_ns);
	if (plan->need == WASTE_SEAMS &&
	    (is_busy(agenda, plan->range.map, now_ns) ||
	     !has_allowance(agenda, now_ns))) {
		put_off(agenda, WASTE_SEAMS, window_of(agenda, plan->range));
		plan->need = WASTE_NONE;
	}
	return RFS_ERR_OK;
}

bool agenda_admit(struct agenda *agenda, const struct waste_plan *plan,
		  int64_t now_ns)
{
	const struct window_id window = window_of(agenda, plan->range);
	const int64_t byte_ns = AGENDA_SEAMS_NS / (int64_t)AGENDA_SEAMS_BYTES;

	/* This file range has too many unused bytes, but the disks are too full
	 * for an ordinary rewrite. Only data in mostly unused chunks may be
	 * rewritten now. Queue the range to be examined again with is_full set,
	 * which looks for such data. */
	if (plan->need == WASTE_DEAD && agenda->least >= WASTE_HOLLOW &&
	    !agenda->rest.is_full) {
		put_off(agenda, BACKLOG_UNKNOWN, window);
		return false;
	}
	if (plan->need < agenda->least) {
		put_off(agenda, plan->need, window);
		return false;
	}
	if (plan->need == WASTE_SEAMS)
		agenda->repaid_ns =
			MAX(agenda->repaid_ns, now_ns) + plan->bytes * byte_ns;
	return true;
}

void agenda_failed(struct agenda *agenda, const struct waste_plan *plan,
		   int64_t now_ns)
{
	look_later(agenda, (struct machine_reshape){.range = plan->range},
		   false, now_ns);
}

void agenda_allow(struct agenda *agenda, enum waste_need least)
{
	agenda->least = least;
}

bool agenda_has_postponed(const struct agenda *agenda)
{
	for (uint32_t need = WASTE_SEAMS; need < agenda->least; need++)
		if (agenda->backlogs[need].set.count > 0)
			return true;
	return agenda->least == WASTE_NEEDS &&
	       (agenda->shared_rounds > 0 ||
		agenda->backlogs[BACKLOG_RELOCATE].set.count > 0);
}

bool agenda_has_work(const struct agenda *agenda)
{
	for (uint32_t kind = 0; kind < BACKLOGS; kind++)
		if (is_open(agenda, kind))
			return true;
	return has_window(agenda) || table_count(&agenda->areas) > 0;
}

/* --- images --- */

static void put_changes_off(struct agenda *agenda)
{
	const struct area *area;

	if (has_window(agenda))
		put_off(agenda, BACKLOG_UNKNOWN,
			window_of(agenda, agenda->rest.range));
	table_for_each (&agenda->areas, area) {
		struct window_id window = area->first;

		for (uint64_t bits = area->changed | area->pass; bits;
		     bits >>= 1, window.number++)
			if (bits & 1)
				put_off(agenda, BACKLOG_UNKNOWN, window);
	}
}

size_t agenda_encode(struct agenda *agenda, uint64_t index,
		     uint8_t image[AGENDA_IMAGE_MAX_BYTES])
{
	uint8_t *body = image + sizeof(uint32_t);
	struct writer w, head;

	put_changes_off(agenda);
	writer_init(&w, body, AGENDA_IMAGE_MAX_BYTES - sizeof(uint32_t));
	writer_u32le(&w, IMAGE_VERSION);
	writer_u32le(&w, agenda->window_bytes);
	writer_u64le(&w, index);
	writer_u64le(&w, (uint64_t)MAX(agenda->shared_credit_bytes, 0));
	for (uint32_t kind = 0; kind < BACKLOGS; kind++)
		window_set_write(&agenda->backlogs[kind].set, &w);
	CHECK(!w.bad);
	writer_init(&head, image, sizeof(uint32_t));
	writer_u32le(&head, crc32c(0, body, writer_bytes(&w)));
	return sizeof(uint32_t) + writer_bytes(&w);
}

uint64_t agenda_decode(struct agenda *agenda, struct bytes image,
		       int64_t now_ns)
{
	struct reader r;

	reader_init(&r, image.data, image.bytes);
	const uint32_t sum = reader_u32le(&r);

	if (r.bad || sum != crc32c(0, r.at, reader_left(&r)) ||
	    reader_u32le(&r) != IMAGE_VERSION ||
	    reader_u32le(&r) != agenda->window_bytes)
		return 0;
	const uint64_t index = reader_u64le(&r);

	agenda->shared_credit_bytes = (int64_t)reader_u64le(&r);
	agenda->shared_rounds = agenda->shared_credit_bytes > 0;
	for (uint32_t kind = 0; kind < BACKLOGS; kind++) {
		agenda->backlogs[kind].rests_ns = now_ns + AGENDA_QUIET_NS;
		if (!window_set_read(&agenda->backlogs[kind].set, &r))
			return 0;
	}
	return index;
}
