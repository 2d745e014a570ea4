/* Open or discard; apply, commit, tell. */
#include "storaged/disk/state.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/log.h"
#include "common/units.h"
#include "storaged/core/command.h"
#include "storaged/core/op_table.h"
#include "storaged/disk/chunk_diff.h"
#include "storaged/disk/deltas.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/format.h"
#include "storaged/disk/hash.h"
#include "storaged/disk/journalfile.h"
#include "storaged/disk/lmdbtrial.h"
#include "storaged/disk/replay.h"
#include "storaged/disk/hash_lanes.h"

#define OLD_NAME "state.mdb.old"
#define MARK_BYTES	 96
#define BATCH_ROOM_BYTES (128 * MIB) /* more than any batch can dirty */
#define QUICK_SCAN_BYTES (16 * MIB)  /* such a scan delays no start */

/* One line of what a batch has to report. */
struct report {
	enum {
		REPORT_RESULT,
		REPORT_NAMED,
		REPORT_FREED,
		REPORT_EXPIRED,
		REPORT_LOCKS,
	} kind;
	uint64_t index;
	union {
		struct {
			struct machine_result result;
			uint64_t term;
		} result;
		struct command_piece piece;
		uint64_t chunk;
		uint64_t ino;
		struct {
			uint64_t first;
			uint64_t count;
		} expired;
	};
};

struct state {
	char path[600];
	char staged_path[616];
	int dir_fd;
	struct disks disks;
	uint64_t map_bytes;
	struct packs *packs;
	struct snapshots *snapshots;
	const struct state_events *events;
	void *ctx;

	struct lmdbkv *env;
	struct deltas *deltas;
	struct changeset changed; /* by the open transaction */
	bool was_scanned;
	bool has_bad_checkpoint;
	struct machine *machine;
	struct journal *journal; /* both NULL: none is kept */
	struct journalfile *journalfile;
	uint64_t applied;
	uint64_t applied_before; /* the highest from which it went back */
	uint32_t format; /* of commands: format.h */
	unsigned int rebuilds;
	bool copying;

	/* The open transaction: batches that are published, then one that is
	 * not. */
	bool txn_open;
	struct kv txn;
	uint32_t txn_count; /* entries in it */
	uint64_t committed; /* applied index without it */
	uint64_t batch_applied;
	uint32_t batch_count;
	struct report *reports;
	size_t report_count;
	size_t report_capacity;
};

/* The mark has one length and is written in place, so that it needs no room. A
 * torn one does not say "clean". The dash and the zero are fields of earlier
 * releases. The name of a restored environment must be durable first. */
static enum rfs_err write_mark(struct state *state, bool is_clean)
{
	char mark[MARK_BYTES + 1];
	enum rfs_err err = RFS_ERR_OK;

	snprintf(mark, sizeof(mark), "- %s 0 %u",
		 is_clean ? "clean" : "running", state->rebuilds);
	size_t length = strlen(mark);
	memset(mark + length, ' ', MARK_BYTES - length);
	mark[MARK_BYTES - 1] = '\n';
	int fd = openat(state->dir_fd, "mark", O_RDWR | O_CREAT | O_CLOEXEC,
			0600);
	if (fd < 0) {
		log_errno("state: open mark");
		return rfs_err_from_errno(errno);
	}
	if (fsync(state->dir_fd) != 0 || disk_write(fd, mark, MARK_BYTES, 0) ||
	    fsync(fd) != 0) {
		err = rfs_err_from_errno(errno);
		log_errno("state: write mark");
	}
	close(fd);
	return err;
}

/* Also loads the count of rebuilds, if the mark has one. */
static bool mark_is_clean(struct state *state)
{
	char mark[MARK_BYTES + 1] = "";
	char word[16] = "";
	size_t bytes = 0;

	return !disk_load(state->dir_fd, "mark", mark, MARK_BYTES, &bytes) &&
	       sscanf(mark, "%*s %15s %*u %u", word, &state->rebuilds) >= 1 &&
	       strcmp(word, "clean") == 0;
}

void state_discard_old(struct state *state)
{
	unlinkat(state->dir_fd, OLD_NAME, 0);
}

static void discard_env(struct state *state)
{
	unlinkat(state->dir_fd, "state.mdb", 0);
	unlinkat(state->dir_fd, "state.mdb-lock", 0);
}

static enum rfs_err load_applied(struct state *state)
{
	struct query_state at;
	struct kv kv;
	enum rfs_err err = lmdbkv_begin_read(state->env, &kv);

	if (err != RFS_ERR_OK)
		return err;
	err = query_state(&kv, &at);
	state->format = format_load(&kv);
	lmdbkv_end_read(state->env, &kv);
	if (err != RFS_ERR_OK)
		return err;
	state->applied = state->committed = at.applied_index;
	if (state->format <= COMMAND_VERSION)
		return RFS_ERR_OK;
	log_error("state: a newer version of raftfs has changed it: install "
		  "the version that the other nodes run");
	return RFS_ERR_NOTSUP;
}

/* LMDB needs this name while it opens the environment. The empty file keeps an
 * inode for the next start. */
static void keep_lock_inode(const struct state *state)
{
	const int fd = openat(state->dir_fd, "state.mdb-lock",
			      O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd >= 0)
		close(fd);
}

static enum rfs_err open_env(struct state *state)
{
	enum rfs_err err =
		lmdbkv_open(state->path, state->map_bytes, &state->env);

	keep_lock_inode(state);
	if (err == RFS_ERR_OK)
		err = load_applied(state);
	if (err == RFS_ERR_OK)
		err = deltas_follow(state->deltas, state->env);
	if (err != RFS_ERR_OK) {
		lmdbkv_close(state->env);
		state->env = NULL;
		return err;
	}
	lmdbkv_record(state->env, &state->changed);
	lmdbkv_on_busy(state->env, state->events->busy, state->ctx);
	return RFS_ERR_OK;
}

static bool has_file(const struct state *state, const char *name)
{
	return faccessat(state->dir_fd, name, F_OK, 0) == 0;
}

static bool checkpoint_is_sound(const struct state *state, uint64_t index)
{
	struct snapshot_meta base;

	return snapshots_newest(state->snapshots, &base) != RFS_ERR_IO &&
	       replay_verify(state->snapshots, &base, index, NULL) == RFS_ERR_OK;
}

/* The totals show whether a power cut has left all pages of one commit. NOMEM
 * and NOSPC say nothing about the environment. */
static enum rfs_err try_as_stand_in(const struct state *state,
				    uint64_t least_index)
{
	struct snapshot_meta meta;
	struct lmdbkv *env;
	enum rfs_err err = lmdbtrial_file(state->path, state->staged_path);

	if (err == RFS_ERR_OK)
		err = lmdbkv_open_readonly(state->path, &env);
	if (err != RFS_ERR_OK)
		return err;
	err = snapshots_describe(env, &meta);
	lmdbkv_close(env);
	return !err && meta.index < least_index ? RFS_ERR_STALE : err;
}

/* An environment that is aside already is the better one: its successor began
 * from the damaged checkpoint. */
static void set_env_aside(const struct state *state)
{
	log_error("state: neither %s nor its checkpoint is sound; keeping it as "
		  OLD_NAME " until the log or a peer has replaced it", state->path);
	if (!has_file(state, OLD_NAME) &&
	    renameat(state->dir_fd, "state.mdb", state->dir_fd, OLD_NAME) != 0)
		log_errno("state: rename %s", state->path);
}

/* Begin from the checkpoint, or from nothing. The environment is deleted only
 * if the checkpoint is sound (E13). */
static enum rfs_err start_over(struct state *state)
{
	uint64_t index = replay_newest_index(state->snapshots);
	enum rfs_err err = write_mark(state, false);

	state->was_scanned = true;
	if (err != RFS_ERR_OK)
		return err;
	if (checkpoint_is_sound(state, index)) {
		state_discard_old(state);
	} else if ((err = try_as_stand_in(state, index)) == RFS_ERR_OK) {
		log_warn("state: the checkpoint is damaged, but %s is sound; "
			 "writing a new base from it", state->path);
		state->has_bad_checkpoint = true;
		return open_env(state);
	} else if (err == RFS_ERR_NOMEM || err == RFS_ERR_NOSPC) {
		return err;
	} else if (has_file(state, "state.mdb")) {
		set_env_aside(state);
	}
	discard_env(state);
	err = replay_checkpoint(state->snapshots, state->path, &index);
	if (err == RFS_ERR_OK)
		log_notice("state: restored from the snapshot at %" PRIu64,
			   index);
	if (err != RFS_ERR_OK && err != RFS_ERR_NOENT)
		return err;
	return open_env(state);
}

/* An earlier start may have been unable to read the newest snapshot. */
static enum rfs_err reach_newest_snapshot(struct state *state)
{
	const uint64_t newest = deltas_checkpoint(state->deltas)->index;

	if (newest <= state->applied ||
	    state_stage(state, state->applied + 1) != RFS_ERR_OK)
		return RFS_ERR_OK;
	log_notice("state: found a newer snapshot; restoring from it");
	return state_restore(state);
}

/* LMDB trusts what it maps. If a state that was not scanned kills the process,
 * the mark makes the next start discard it. */
static enum rfs_err open_clean(struct state *state)
{
	struct stat st;

	state->was_scanned = stat(state->path, &st) != 0 ||
			     (uint64_t)st.st_size <= QUICK_SCAN_BYTES;
	enum rfs_err err =
		state->was_scanned
			? lmdbtrial_file(state->path, state->staged_path)
			: write_mark(state, false);

	/* The next start must not fail in the same trial. */
	if (state->was_scanned && err != RFS_ERR_OK && err != RFS_ERR_VERSION)
		return RFS_ERR_CORRUPT;
	if (err == RFS_ERR_OK)
		err = open_env(state);
	/* LMDB may have met a bad sector. */
	if (err == RFS_ERR_IO && !state->was_scanned)
		err = RFS_ERR_CORRUPT;
	if (err == RFS_ERR_OK)
		err = write_mark(state, false);
	return err == RFS_ERR_OK ? reach_newest_snapshot(state) : err;
}

static enum rfs_err open_or_start_over(struct state *state)
{
	const bool exists = has_file(state, "state.mdb");

	/* An earlier release has kept no room for this start. */
	if (faccessat(state->dir_fd, "state.mdb-lock", F_OK, 0) != 0 &&
	    disk_free_bytes(state->dir_fd) < MIB)
		journalfile_remove(state->dir_fd);
	if (mark_is_clean(state) && exists) {
		const enum rfs_err err = open_clean(state);

		if (err == RFS_ERR_VERSION)
			log_notice("state: %s is of an older version",
				   state->path);
		else if (err != RFS_ERR_CORRUPT)
			return err;
		log_notice("state: rebuilding it from the newest snapshot and "
			   "the log");
	} else if (exists) {
		log_notice("state: not stopped cleanly; starting from the "
			   "checkpoint");
	}
	state->rebuilds += exists || has_file(state, "mark");
	return start_over(state);
}

enum rfs_err state_open(const char *dir, uint64_t map_bytes,
			struct packs *packs, struct snapshots *snapshots,
			const struct state_events *events, void *ctx,
			struct state **out)
{
	struct state *state = calloc(1, sizeof(*state));

	if (!state)
		return RFS_ERR_NOMEM;
	*state = (struct state){ .map_bytes = map_bytes,
				 .packs = packs,
				 .snapshots = snapshots,
				 .events = events,
				 .ctx = ctx,
				 .dir_fd = -1 };
	snprintf(state->path, sizeof(state->path), "%s/state.mdb", dir);
	snprintf(state->staged_path, sizeof(state->staged_path), "%s.staged",
		 state->path);
	unlink(state->staged_path);
	enum rfs_err err = disk_open_dir(AT_FDCWD, dir, &state->dir_fd);
	state->deltas = deltas_new(snapshots);
	if (err == RFS_ERR_OK && !state->deltas)
		err = RFS_ERR_NOMEM;
	if (err == RFS_ERR_OK)
		err = machine_new(&state->machine);
	if (err == RFS_ERR_OK)
		err = open_or_start_over(state);
	if (err != RFS_ERR_OK) {
		state_close(state, false);
		return err;
	}
	disks_find(&state->disks, dir, state->dir_fd);
	*out = state;
	return RFS_ERR_OK;
}

enum rfs_err state_keep_journal(struct state *state, uint64_t bytes)
{
	state->journal = journal_new(bytes);
	if (state->journal)
		state->journalfile = journalfile_open(
			state->dir_fd, bytes, state->journal, state->applied);
	machine_set_journal(state->machine, state->journal);
	return state->journalfile ? RFS_ERR_OK : RFS_ERR_NOMEM;
}

const struct journal *state_journal(struct state *state)
{
	/* The state may have been restored, or a transaction dropped. */
	journal_align(state->journal,
		      state->txn_open ? state->batch_applied : state->applied);
	return state->journal;
}

static void may_go_back(struct state *state)
{
	if (state->applied > state->applied_before)
		state->applied_before = state->applied;
}

static void drop_txn(struct state *state)
{
	may_go_back(state);
	if (state->txn_open)
		lmdbkv_abort(state->env, &state->txn);
	state->txn_open = false;
	state->batch_count = 0;
	state->applied = state->committed;
}

static enum rfs_err sync_packs(struct state *state)
{
	struct packs_sync *sync = packs_sync_begin(state->packs);

	if (!sync)
		return RFS_ERR_NOMEM;
	enum rfs_err err = packs_sync_run(sync);
	packs_sync_end(state->packs, sync, err);
	return err;
}

/* Afterwards the next start has no frames to read. */
static enum rfs_err sync_changes(struct state *state)
{
	struct deltas_sync sync;

	if (deltas_have_gap(state->deltas) ||
	    deltas_checkpoint(state->deltas)->index == state->committed)
		return RFS_ERR_OK;
	deltas_sync_begin(state->deltas, state->env, &sync);
	deltas_sync_run(&sync);
	return deltas_sync_end(state->deltas, &sync);
}

/* The clean mark lets the next start trust the environment even after a power
 * cut, so all that it names must be durable as well (D3). */
static enum rfs_err close_cleanly(struct state *state)
{
	if (!packs_write_all(state->packs))
		return RFS_ERR_NOSPC;
	if (packs_block_checkpoints(state->packs))
		return RFS_ERR_IO;
	enum rfs_err err = sync_packs(state);
	if (err == RFS_ERR_OK)
		err = sync_changes(state);
	if (err == RFS_ERR_OK)
		err = lmdbkv_sync(state->env);
	return err == RFS_ERR_OK ? write_mark(state, true) : err;
}

void state_close(struct state *state, bool clean)
{
	if (!state)
		return;
	drop_txn(state);
	enum rfs_err err = clean ? close_cleanly(state) : RFS_ERR_OK;
	if (err != RFS_ERR_OK)
		log_warn("state: not all data could be synced (%s); the next "
			 "start replays the log",
			 rfs_err_text(err));
	lmdbkv_close(state->env);
	deltas_free(state->deltas);
	machine_free(state->machine);
	journalfile_close(state->journalfile);
	journal_free(state->journal);
	disks_close(&state->disks);
	if (state->dir_fd >= 0)
		close(state->dir_fd);
	free(state->reports);
	free(state);
}

static struct report *report_add(struct state *state, int kind, uint64_t index)
{
	if (state->report_count == state->report_capacity) {
		size_t capacity = state->report_capacity * 2 + 64;
		struct report *reports =
			realloc(state->reports, capacity * sizeof(*reports));

		CHECK(reports != NULL);
		state->reports = reports;
		state->report_capacity = capacity;
	}
	struct report *report = &state->reports[state->report_count++];

	report->kind = kind;
	report->index = index;
	return report;
}

/* The map can only grow between transactions, and not under a copy: then the
 * entries may still fit, or end as a failed engine and a restart. */
static enum rfs_err begin_txn(struct state *state)
{
	enum rfs_err err = RFS_ERR_OK;

	if (!state->copying && !lmdbkv_has_room(state->env, BATCH_ROOM_BYTES)) {
		if (state->events->grows)
			state->events->grows(state->ctx);
		err = lmdbkv_make_room(state->env, BATCH_ROOM_BYTES);
	}
	if (err == RFS_ERR_OK)
		err = lmdbkv_begin_write(state->env, &state->txn);
	if (err != RFS_ERR_OK)
		return err;
	state->txn_open = true;
	state->format = format_load(&state->txn);
	state->txn_count = 0;
	state->batch_count = 0;
	state->batch_applied = state->applied;
	state->report_count = 0;
	return RFS_ERR_OK;
}

/* Keep and verify data that rode in the entry. */
static void keep_data(struct state *state, const struct machine_chunk *stored)
{
	packs_put_later(state->packs, stored->chunk, stored->data.data,
			(uint32_t)stored->data.bytes);
	/* If the hash is what is wrong, no node has better data than this. */
	if (!hash_matches(stored->data.data, stored->data.bytes,
			  stored->sha256) &&
	    state->events->suspect)
		state->events->suspect(state->ctx, stored->chunk);
}

static void keep_slices(struct state *state, const struct machine_chunk *stored)
{
	uint8_t hashes[COMMAND_SLICES_MAX][HASH_BYTES];
	const struct bytes data = stored->data;

	hash_lanes_slices(data.data, data.bytes, COMMAND_SLICE_BYTES, hashes);
	for (size_t i = 0; i < command_slice_count(data.bytes); i++) {
		const size_t at = i * COMMAND_SLICE_BYTES;

		packs_put_later(
			state->packs, stored->chunk + i, data.data + at,
			(uint32_t)MIN(COMMAND_SLICE_BYTES, data.bytes - at));
		if (state->events->suspect &&
		    memcmp(hashes[i],
			   stored->slice_hashes.data + i * HASH_BYTES,
			   HASH_BYTES) != 0)
			state->events->suspect(state->ctx, stored->chunk + i);
	}
}

static void report_pieces(struct state *state, const struct machine_entry *entry,
			  const struct machine_effects *effects)
{
	struct command command;

	if (command_decode(effects->command.data, effects->command.bytes,
			   &command) != RFS_ERR_OK)
		return;
	for (uint32_t i = 0; i < command.piece_count; i++)
		report_add(state, REPORT_NAMED, entry->index)->piece =
			command.pieces[i];
}

static void report_entry(struct state *state, const struct machine_entry *entry,
			 const struct machine_result *result,
			 const struct machine_effects *effects)
{
	for (size_t i = 0; i < effects->freed_count; i++)
		report_add(state, REPORT_FREED, entry->index)->chunk =
			effects->freed[i];
	if (effects->expired_count > 0) {
		struct report *report =
			report_add(state, REPORT_EXPIRED, entry->index);

		report->expired.first = effects->expired_chunk;
		report->expired.count = effects->expired_count;
	}
	if ((effects->locks_ino != 0 || effects->holds_recalled) &&
	    state->events->locks != NULL)
		report_add(state, REPORT_LOCKS, entry->index)->ino =
			effects->locks_ino;
	if (entry->command.bytes == 0)
		return;
	if (result->err == RFS_ERR_OK && !result->duplicate &&
	    !effects->has_stored && op_has(result->op, OP_NAMES_CHUNKS))
		report_pieces(state, entry, effects);
	if (effects->next_part > 0)
		return;
	struct report *report = report_add(state, REPORT_RESULT, entry->index);

	report->result.result = *result;
	report->result.term = entry->term;
}

/* The entry, or the part of a batch that it says. *effects tells of the next. */
static enum rfs_err apply_part(struct state *state,
			       const struct machine_entry *entry,
			       struct machine_effects *effects)
{
	struct machine_result result;
	enum rfs_err err = machine_apply(state->machine, &state->txn, entry,
					 &result, effects);

	if (err != RFS_ERR_OK || effects->replayed)
		return err;
	if (effects->has_stored && effects->stored.slice_hashes.bytes > 0)
		keep_slices(state, &effects->stored);
	else if (effects->has_stored)
		keep_data(state, &effects->stored);
	report_entry(state, entry, &result, effects);
	if (state->events->changes != NULL)
		state->events->changes(state->ctx, effects, entry->index);
	return RFS_ERR_OK;
}

enum rfs_err state_apply(struct state *state, const struct machine_entry *entry)
{
	struct machine_entry next = *entry;
	struct machine_effects effects;
	enum rfs_err err = RFS_ERR_OK;

	if (!state->txn_open)
		err = begin_txn(state);
	while (err == RFS_ERR_OK) {
		err = apply_part(state, &next, &effects);
		if (err != RFS_ERR_OK || effects.next_part == 0)
			break;
		next.part = effects.next_part;
		next.part_at = effects.next_at;
	}
	if (err == RFS_ERR_VERSION)
		log_error("state: entry %" PRIu64 " needs a newer version of "
			  "raftfs: install the one that the other nodes run",
			  entry->index);
	if (err != RFS_ERR_OK) {
		log_error("state: apply entry %" PRIu64 ": %s", entry->index,
			  rfs_err_text(err));
		return err;
	}
	state->batch_count++;
	state->txn_count++;
	if (effects.replayed)
		return RFS_ERR_OK;
	format_note(&state->txn, entry->command, &state->format);
	state->batch_applied = entry->index;
	return RFS_ERR_OK;
}

uint32_t state_batch_count(const struct state *state)
{
	return state->batch_count;
}

static void tell(struct state *state, const struct report *report)
{
	const struct state_events *events = state->events;

	switch (report->kind) {
	case REPORT_RESULT:
		events->result(state->ctx, &report->result.result,
			       report->index, report->result.term);
		return;
	case REPORT_NAMED:
		events->named(state->ctx, &report->piece);
		return;
	case REPORT_FREED:
		events->freed(state->ctx, report->chunk, report->index);
		return;
	case REPORT_LOCKS:
		events->locks(state->ctx, report->ino, report->index);
		return;
	case REPORT_EXPIRED:
		events->expired(state->ctx, report->expired.first,
				report->expired.count, report->index);
		return;
	}
}

void state_abort(struct state *state)
{
	bool published = state->applied != state->committed;

	drop_txn(state);
	if (published && state->events->undone)
		state->events->undone(state->ctx);
}

void state_publish(struct state *state)
{
	if (state->batch_count == 0)
		return;
	CHECK(state->batch_applied >= state->applied);
	state->applied = state->batch_applied;
	state->batch_count = 0;
	for (size_t i = 0; i < state->report_count; i++)
		tell(state, &state->reports[i]);
	state->report_count = 0;
	state->events->applied(state->ctx, state->applied);
}

/* The frame comes first, because only the commit cannot be taken back. */
static enum rfs_err commit_txn(struct state *state)
{
	enum rfs_err err = lmdbkv_flush(state->env, &state->txn);

	if (err == RFS_ERR_OK)
		err = deltas_append(state->deltas, &state->changed,
				     state->batch_applied,
				     lmdbkv_totals(state->env));
	if (err != RFS_ERR_OK)
		return err;
	state->txn_open = false;
	err = lmdbkv_commit(state->env, &state->txn);
	if (err == RFS_ERR_OK)
		deltas_committed(state->deltas);
	return err;
}

enum rfs_err state_commit(struct state *state)
{
	if (!state->txn_open)
		return RFS_ERR_OK;
	if (state->journalfile)
		journalfile_save(state->journalfile, state->batch_applied);
	packs_flush(state->packs);
	enum rfs_err err = commit_txn(state);
	if (err != RFS_ERR_OK) {
		state_abort(state);
		return err;
	}
	state->committed = state->batch_applied;
	state_publish(state);
	return RFS_ERR_OK;
}

uint32_t state_uncommitted(const struct state *state)
{
	return state->txn_open ? state->txn_count : 0;
}

uint64_t state_applied(const struct state *state)
{
	return state->applied;
}

bool state_went_back(const struct state *state)
{
	return state->applied < state->applied_before;
}

enum rfs_err state_begin_read(struct state *state, struct kv *kv)
{
	if (state->txn_open) {
		lmdbkv_read_written(state->env, kv);
		return RFS_ERR_OK;
	}
	const enum rfs_err err = lmdbkv_begin_read(state->env, kv);

	if (err == RFS_ERR_CORRUPT && state->events->damaged)
		state->events->damaged(state->ctx);
	return err;
}

void state_end_read(struct state *state, struct kv *kv)
{
	bool damaged = kv->failed == RFS_ERR_CORRUPT ||
		       lmdbkv_is_damaged(state->env);

	lmdbkv_end_read(state->env, kv);
	if (damaged && state->events->damaged)
		state->events->damaged(state->ctx);
}

/* Nodes with equal trees may differ in these records. */
static void remove_host_records(struct kv *kv, struct totals *totals)
{
	static const uint8_t first = KV_HOST_PREFIX;
	struct bytes key, value;
	enum rfs_err err = kv_seek(kv, (struct bytes){&first, 1}, &key, &value);

	for (; err == RFS_ERR_OK; err = kv_next(kv, &key, &value))
		totals_remove(totals, totals_crc(key, value));
}

enum rfs_err state_digest(struct state *state, struct digest *digest)
{
	enum rfs_err err = state->txn_open
				   ? lmdbkv_flush(state->env, &state->txn)
				   : RFS_ERR_OK;
	struct totals totals = lmdbkv_totals(state->env);
	struct query_state at;
	struct kv kv;

	/* Readers must not see half a flush. */
	if (err != RFS_ERR_OK && state->events->damaged)
		state->events->damaged(state->ctx);
	if (err == RFS_ERR_OK)
		err = state_begin_read(state, &kv);
	if (err != RFS_ERR_OK)
		return err;
	remove_host_records(&kv, &totals);
	err = query_state(&kv, &at);
	state_end_read(state, &kv);
	if (err == RFS_ERR_OK)
		*digest = (struct digest){at.applied_index, at.term, at.ts_ns,
					  totals.sum};
	return err;
}

enum rfs_err state_stage(const struct state *state, uint64_t least_index)
{
	uint64_t index;
	enum rfs_err err =
		replay_checkpoint(state->snapshots, state->staged_path, &index);

	if (err != RFS_ERR_OK || index >= least_index)
		return err;
	unlink(state->staged_path);
	return RFS_ERR_NOENT;
}

void state_compare_staged(const struct state *state, struct id_spans *ids)
{
	chunk_diff_find(state->path, state->staged_path, ids);
}

enum rfs_err state_restore(struct state *state)
{
	CHECK(!state->txn_open);
	CHECK(!state->copying);
	lmdbkv_close(state->env);
	state->env = NULL;
	unlinkat(state->dir_fd, "state.mdb-lock", 0);
	if (rename(state->staged_path, state->path) != 0) {
		log_errno("state: rename %s", state->staged_path);
		return RFS_ERR_IO;
	}
	state_discard_old(state);
	may_go_back(state);
	enum rfs_err err = open_env(state);

	if (state_went_back(state) && state->events->undone)
		state->events->undone(state->ctx);
	return err;
}

uint32_t state_format(const struct state *state)
{
	return state->format;
}

struct lmdbkv *state_env(struct state *state)
{
	return state->env;
}

const char *state_path(const struct state *state)
{
	return state->path;
}

struct deltas *state_deltas(struct state *state)
{
	return state->deltas;
}

bool state_was_scanned(const struct state *state)
{
	return state->was_scanned;
}

bool state_has_bad_checkpoint(const struct state *state)
{
	return state->has_bad_checkpoint;
}

uint64_t state_spare_bytes(uint64_t reserve_bytes)
{
	return MIN(reserve_bytes / 8, 64 * MIB);
}

int state_dir_fd(const struct state *state)
{
	return state->dir_fd;
}

const struct disks *state_disks(const struct state *state)
{
	return &state->disks;
}

void state_set_chunk_dir(struct state *state, int fd)
{
	disks_set_chunk_dir(&state->disks, fd);
}

void state_measure_disks(struct state *state)
{
	disks_measure(&state->disks);
}

uint64_t state_reserve_bytes(const struct state *state, uint64_t reserve_bytes)
{
	const uint64_t live_bytes = deltas_tail(state->deltas)->live_bytes;

	return MAX(reserve_bytes, live_bytes + live_bytes / 16 +
					  2 * state_spare_bytes(reserve_bytes) +
					  state_accepted_bytes(reserve_bytes));
}

uint64_t state_accepted_bytes(uint64_t reserve_bytes)
{
	return 4 * state_spare_bytes(reserve_bytes);
}

void state_keep_room(struct state *state, uint64_t reserve_bytes)
{
	deltas_keep_room(state->deltas, state_spare_bytes(reserve_bytes));
	lmdbkv_keep_room(state->env, state_spare_bytes(reserve_bytes));
}

uint32_t state_rebuilds(const struct state *state)
{
	return state->rebuilds;
}

void state_set_copying(struct state *state, bool copying)
{
	state->copying = copying;
}
