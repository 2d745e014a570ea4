/* The schedule of compaction: a table of changed files, two queues through it,
 * and a scan of all files. */
#include "storaged/core/compaction/agenda.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/list.h"
#include "common/table.h"
#include "storaged/core/record/chunkmap.h"

#define CHECK_NS NS_PER_SEC /* a waiting file is checked so often */
/* Each step of a scan delays the next scan by this, which is many times its
 * cost. */
#define SCAN_STEP_NS INT64_C(100000)

struct file {
	struct table_link in_table;
	struct file *prev, *next;     /* in one of the two queues */
	struct machine_range changed; /* for the next pass; empty: nothing */
	struct machine_range pass;    /* what is left of it */
	int64_t quiet_ns;	      /* unless it changes again */
	int64_t latest_ns;	      /* the next pass begins then anyway */
	int64_t check_ns;
};

struct agenda {
	uint32_t window_bytes;
	struct file *waiting; /* in order of check_ns */
	struct file *passing; /* they take turns */

	bool scanning;
	bool scans_next; /* the scan and the passes take turns */
	struct machine_range scan;
	int64_t scan_rest_ns; /* earned by the scan under way */
	int64_t scan_ns;      /* the next one begins no earlier */
	/* Since the last scan began: */
	bool missed;
	bool waits;
	bool loosened;
	bool lacked_allowance;
	enum waste_need postponed; /* the most urgent one */

	int64_t repaid_ns;  /* the allowance is whole again then */
	int64_t thrifty_ns; /* until then it is not used */

	struct table files; /* by map */
};

struct agenda *agenda_new(uint32_t window_bytes, int64_t now_ns)
{
	struct agenda *agenda = calloc(1, sizeof(*agenda));

	if (!agenda)
		return NULL;
	agenda->window_bytes = window_bytes;
	agenda->missed = true;
	agenda->scan_ns = now_ns + AGENDA_QUIET_NS;
	return agenda;
}

void agenda_free(struct agenda *agenda)
{
	struct file *file;

	if (!agenda)
		return;
	table_for_each (&agenda->files, file)
		free(file);
	table_fini(&agenda->files);
	free(agenda);
}

/* --- files --- */

static void let_wait(struct agenda *agenda, struct file *file, int64_t now_ns)
{
	file->check_ns = now_ns + CHECK_NS;
	DL_APPEND(agenda->waiting, file);
}

/* NULL: the table is full, or there is no memory. */
static struct file *add_file(struct agenda *agenda, uint64_t map,
			     int64_t now_ns)
{
	struct file *file = table_count(&agenda->files) < AGENDA_FILES_MAX
				    ? malloc(sizeof(*file))
				    : NULL;

	if (!file)
		return NULL;
	*file = (struct file){.changed = {map, UINT64_MAX, 0},
			      .latest_ns = now_ns + AGENDA_BUSY_NS};
	if (!table_add(&agenda->files, file, &file->in_table,
		       &file->changed.map)) {
		free(file);
		return NULL;
	}
	let_wait(agenda, file, now_ns);
	return file;
}

static void widen(struct file *file, uint64_t from, uint64_t to)
{
	file->changed.from = MIN(file->changed.from, from);
	file->changed.to = MAX(file->changed.to, to);
}

/* Other extents of the same chunks are at most a chunk away. */
static void look_later(struct agenda *agenda, struct machine_range range,
		       int64_t now_ns, int64_t quiet_ns)
{
	struct file *file = table_find(&agenda->files, range.map);

	if (!file)
		file = add_file(agenda, range.map, now_ns);
	if (!file) {
		agenda->missed = true;
		return;
	}
	widen(file, range.from - MIN(range.from, COMMAND_CHUNK_MAX_BYTES),
	      range.to + COMMAND_CHUNK_MAX_BYTES);
	file->quiet_ns = MAX(file->quiet_ns, quiet_ns);
}

void agenda_note(struct agenda *agenda, const struct machine_effects *effects,
		 int64_t now_ns)
{
	agenda->loosened |= effects->loosened;
	if (effects->reshaped.map)
		look_later(agenda, effects->reshaped, now_ns,
			   now_ns + AGENDA_QUIET_NS);
	if (effects->remapped.map)
		look_later(agenda, effects->remapped, now_ns,
			   now_ns + AGENDA_QUIET_NS);
}

/* --- passes --- */

static void begin_passes(struct agenda *agenda, int64_t now_ns)
{
	struct file *file;

	while ((file = agenda->waiting) && file->check_ns <= now_ns) {
		DL_DELETE(agenda->waiting, file);
		if (now_ns < MIN(file->quiet_ns, file->latest_ns)) {
			let_wait(agenda, file, now_ns);
			continue;
		}
		file->pass = file->changed;
		file->pass.from -= file->pass.from % agenda->window_bytes;
		file->changed.from = UINT64_MAX;
		file->changed.to = 0;
		DL_APPEND(agenda->passing, file);
	}
}

static void end_pass(struct agenda *agenda, struct file *file, int64_t now_ns)
{
	if (file->changed.from < file->changed.to) {
		file->latest_ns = now_ns + AGENDA_BUSY_NS;
		let_wait(agenda, file, now_ns);
		return;
	}
	table_remove(&agenda->files, file);
	free(file);
}

static enum rfs_err step_pass(struct agenda *agenda, struct kv *kv,
			      int64_t now_ns, struct waste_plan *plan)
{
	struct file *file = agenda->passing;
	enum rfs_err err =
		waste_look(kv, file->pass, agenda->window_bytes, plan);

	DL_DELETE(agenda->passing, file);
	if (err == RFS_ERR_NOENT) {
		end_pass(agenda, file, now_ns);
		return err;
	}
	DL_APPEND(agenda->passing, file);
	if (!err)
		file->pass.from = plan->range.to;
	return err;
}

/* --- scans --- */

static bool wants_scan(const struct agenda *agenda)
{
	return agenda->missed || (agenda->waits && agenda->loosened);
}

static void begin_scan(struct agenda *agenda, int64_t now_ns)
{
	if (agenda->scanning || now_ns < agenda->scan_ns ||
	    !(wants_scan(agenda) ||
	      (agenda->lacked_allowance && now_ns >= agenda->thrifty_ns)))
		return;
	agenda->scanning = true;
	agenda->scan = (struct machine_range){.map = 1, .to = INODE_SIZE_MAX};
	agenda->scan_rest_ns = AGENDA_QUIET_NS;
	agenda->missed = agenda->waits = agenda->loosened = false;
	agenda->lacked_allowance = false;
	agenda->postponed = WASTE_NONE;
}

static enum rfs_err step_scan(struct agenda *agenda, struct kv *kv,
			      int64_t now_ns, struct waste_plan *plan)
{
	struct machine_range *scan = &agenda->scan;
	struct chunkmap_extent extent;
	const uint64_t map = scan->map;
	enum rfs_err err =
		chunkmap_seek_any(kv, &scan->map, scan->from, &extent);

	if (err == RFS_ERR_NOENT) {
		agenda->scanning = false;
		agenda->scan_ns = now_ns + agenda->scan_rest_ns;
	}
	if (err)
		return err;
	if (scan->map != map)
		scan->from = 0;
	agenda->scan_rest_ns += SCAN_STEP_NS;
	err = waste_look(kv, *scan, agenda->window_bytes, plan);
	if (err == RFS_ERR_NOENT) /* the rest is beyond the end of any file */
		*scan = (struct machine_range){scan->map + 1, 0, scan->to};
	else if (!err)
		scan->from = plan->range.to;
	return err;
}

/* --- deciding --- */

/* False: a window with a few seams has to wait. */
static bool may_mend_seams(struct agenda *agenda, const struct waste_plan *plan,
			   int64_t now_ns)
{
	struct file *file = table_find(&agenda->files, plan->range.map);

	if (file && now_ns < file->quiet_ns) {
		widen(file, plan->range.from, plan->range.to);
		return false;
	}
	/* Half of it, or each scan would find enough for one window. */
	if (agenda->repaid_ns - now_ns >= AGENDA_SEAMS_NS)
		agenda->thrifty_ns = now_ns + AGENDA_SEAMS_NS / 2;
	agenda->lacked_allowance |= now_ns < agenda->thrifty_ns;
	return now_ns >= agenda->thrifty_ns;
}

enum rfs_err agenda_step(struct agenda *agenda, struct kv *kv, int64_t now_ns,
			 struct waste_plan *plan)
{
	enum rfs_err err;

	begin_passes(agenda, now_ns);
	begin_scan(agenda, now_ns);
	const bool passes = agenda->passing != NULL;

	agenda->scans_next = !agenda->scans_next;
	if (agenda->scanning && (agenda->scans_next || !passes))
		err = step_scan(agenda, kv, now_ns, plan);
	else if (passes)
		err = step_pass(agenda, kv, now_ns, plan);
	else
		return RFS_ERR_NOENT;
	if (err) {
		plan->need = WASTE_NONE;
		return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
	}
	agenda->waits |= plan->waits;
	if (plan->need == WASTE_SEAMS && !may_mend_seams(agenda, plan, now_ns))
		plan->need = WASTE_NONE;
	return RFS_ERR_OK;
}

void agenda_done(struct agenda *agenda, const struct waste_plan *plan,
		 int64_t now_ns)
{
	if (plan->need == WASTE_SEAMS)
		agenda->repaid_ns = MAX(agenda->repaid_ns, now_ns) +
				    plan->bytes * (AGENDA_SEAMS_NS /
						   (int64_t)AGENDA_SEAMS_BYTES);
	look_later(agenda, plan->range, now_ns, 0);
}

void agenda_failed(struct agenda *agenda, const struct waste_plan *plan,
		   int64_t now_ns)
{
	look_later(agenda, plan->range, now_ns, now_ns + AGENDA_QUIET_NS);
}

void agenda_postpone(struct agenda *agenda, const struct waste_plan *plan)
{
	agenda->postponed = MAX(agenda->postponed, plan->need);
}

void agenda_allow(struct agenda *agenda, enum waste_need least)
{
	if (agenda->postponed < least)
		return;
	agenda->postponed = WASTE_NONE;
	agenda->missed = true;
}

bool agenda_has_postponed(const struct agenda *agenda)
{
	return agenda->postponed != WASTE_NONE;
}

bool agenda_has_work(const struct agenda *agenda)
{
	return agenda->scanning || wants_scan(agenda) ||
	       agenda->lacked_allowance || agenda->waiting != NULL ||
	       agenda->passing != NULL;
}
