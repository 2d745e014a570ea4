/* The counterpart of client/mount/lease/leases.c, and of the remote mount's
 * cache. */
#include "tests/sim/client/lease_mount.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/treehash.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

#define CALL_LIMIT_NS (2 * NS_PER_SEC)
#define WAKE_UP_NS    (100 * NS_PER_US)
#define BEHIND_NS     (20 * NS_PER_MS)
#define STALL_CHANCE  0.004

static struct port *port_of(const struct lease_mount *mount)
{
	return mount->library->port;
}

struct lent_now lease_mount_now(const struct lease_mount *mount)
{
	return (struct lent_now){port_boot_ns(port_of(mount)),
				 port_raw_ns(port_of(mount))};
}

struct lease_entry *lease_mount_entry(struct lease_mount *mount, uint64_t ino)
{
	struct lease_entry *entry = table_find(&mount->entries, ino);

	if (entry != NULL)
		return entry;
	entry = calloc(1, sizeof(*entry));
	CHECK(entry != NULL);
	entry->ino = ino;
	CHECK(table_add(&mount->entries, entry, &entry->link, &entry->ino));
	return entry;
}

struct lent_place lease_mount_place(const struct lease_mount *mount,
				    uint32_t place)
{
	return (struct lent_place){
		lease_kernel_dir(&mount->kernel, place / LEASE_NAMES),
		lease_truth_name(place)};
}

uint64_t lease_mount_name_hash(const struct lease_mount *mount, uint32_t place)
{
	const struct lent_place at = lease_mount_place(mount, place);

	return treehash_name(at.dir, at.name, strlen(at.name));
}

/* Shorter and longer than a lease lasts without its mount. */
static void stall(struct lease_mount *mount)
{
	static void (*const strikes[])(struct port *, int64_t) = {
		port_freeze, port_freeze, port_suspend, port_cut_off};
	const int64_t kind = world_between(mount->world, 0, 3);

	strikes[kind](port_of(mount), world_between(mount->world, NS_PER_MS,
						    2 * LEASES_BREAK_NS));
}

void lease_mount_later(struct lease_mount *mount, void (*call)(void *ctx),
		       void *ctx)
{
	struct world *world = mount->world;

	if (mount->is_dead)
		return;
	port_after(port_of(mount), world_exponential(world, WAKE_UP_NS), call,
		   ctx);
	if (mount->group->stalls && world_chance(world, STALL_CHANCE))
		stall(mount);
}

/* --- reads --- */

static bool proves_attr(struct lease_mount *mount,
			const struct lease_known *known)
{
	const uint64_t ino = known->attr.ino;

	return known->index != 0 &&
	       lessee_proves(mount->lessee, ino, treehash_inode(ino),
			     known->index, port_boot_ns(port_of(mount)));
}

static bool proves_name(struct lease_mount *mount, uint32_t place)
{
	const uint64_t index = mount->known_names[place].index;

	return index != 0 &&
	       lessee_proves(mount->lessee, lease_mount_place(mount, place).dir,
			     lease_mount_name_hash(mount, place), index,
			     port_boot_ns(port_of(mount)));
}

static bool is_known(struct lease_read *read)
{
	struct lease_mount *mount = read->mount;
	uint64_t ino = read->ino;

	if (read->place != LEASE_NO_PLACE) {
		if (!proves_name(mount, read->place))
			return false;
		ino = mount->known_names[read->place].attr.ino;
	}
	if (ino == 0)
		return true;
	const struct lease_known *known = &lease_mount_entry(mount, ino)->known;

	if (!proves_attr(mount, known))
		return false;
	read->attr = known->attr;
	return true;
}

static void keep(struct lease_known *known, const struct lease_attr *attr,
		 uint64_t index)
{
	if (index > known->index)
		*known = (struct lease_known){*attr, index};
}

static void on_read(void *ctx, struct call *call)
{
	struct lease_read *read = ctx;
	struct lease_mount *mount = read->mount;
	const bool is_lookup = read->place != LEASE_NO_PLACE;

	read->err = is_lookup && call->err == RFS_ERR_NOENT ? RFS_ERR_OK
							    : call->err;
	if (call->err == RFS_ERR_OK) {
		const DistributedFs__FileAttr *attr = call->reply->attr;

		read->attr = (struct lease_attr){attr->ino, attr->version,
						 attr->mode, attr->nlink};
	}
	if (mount->kernel.remote && read->attr.nlink > 0)
		keep(&lease_mount_entry(mount, read->attr.ino)->known,
		     &read->attr, call->reply->raft_index);
	if (mount->kernel.remote && is_lookup && read->err == RFS_ERR_OK)
		keep(&mount->known_names[read->place], &read->attr,
		     call->reply->raft_index);
	read->done(read->ctx);
}

static void read_again(void *read)
{
	lease_mount_read(read);
}

/* Unlike the product, it does not wait for a lease that it regains. */
static void regain(struct lease_mount *mount, uint64_t ino)
{
	const bool hurried = mount->lessee->hurries;

	if (!mount->kernel.remote ||
	    !lessee_regain(mount->lessee, ino, port_boot_ns(port_of(mount))))
		return;
	if (mount->lessee->hurries && !hurried)
		world_cover(mount->world, COVER_LEASES_REGAINED);
	lease_mount_wake(mount);
}

void lease_mount_read(struct lease_read *read)
{
	struct lease_mount *mount = read->mount;

	if (mount->is_behind) {
		port_after(port_of(mount), BEHIND_NS, read_again, read);
		return;
	}
	regain(mount, read->place == LEASE_NO_PLACE
			      ? read->ino
			      : lease_mount_place(mount, read->place).dir);
	read->err = RFS_ERR_OK;
	read->attr = (struct lease_attr){.ino = 0};
	if (is_known(read)) {
		world_cover(mount->world, COVER_LEASE_PROOFS);
		read->done(read->ctx);
		return;
	}
	struct call *call = library_call(mount->library, OP(GETATTR));

	call->request.ino = read->ino;
	if (read->place != LEASE_NO_PLACE) {
		const struct lent_place at =
			lease_mount_place(mount, read->place);

		call->request.op = OP(LOOKUP);
		call->request.ino = at.dir;
		call->request.name = (ProtobufCBinaryData){strlen(at.name),
							   (uint8_t *)at.name};
	}
	library_run(call, on_read, read);
}

static void check_cache(struct lease_mount *mount)
{
	const struct lease_truth *truth = &mount->group->truth;
	struct lease_entry *entry;

	table_for_each (&mount->entries, entry)
		if (proves_attr(mount, &entry->known) &&
		    !lease_truth_had_version(
			    truth,
			    lease_kernel_true_ino(&mount->kernel, entry->ino),
			    entry->known.attr.version, truth->index))
			world_violate(mount->world, 0, "stale-cache",
				      "%s proves version %ju of inode %ju",
				      mount->kernel.name,
				      (uintmax_t)entry->known.attr.version,
				      (uintmax_t)entry->ino);
	for (uint32_t place = 0; place < LEASE_PLACES; place++)
		if (proves_name(mount, place) &&
		    !lease_truth_had_name(truth, place,
					  mount->known_names[place].attr.ino,
					  truth->index))
			world_violate(mount->world, 0, "stale-cache",
				      "%s proves an old name at place %u",
				      mount->kernel.name, place);
}

void lease_mount_check(struct lease_mount *mount)
{
	lease_kernel_check(&mount->kernel, mount->deleg_core_session);
	if (mount->kernel.remote && !mount->is_dead && !mount->is_behind)
		check_cache(mount);
}

/* --- taking back --- */

static void take_back_until(struct lease_mount *mount, struct hold_run run,
			    int64_t until_ns)
{
	while ((run.first = lessee_first_lent(mount->lessee, run)) != 0) {
		if (port_boot_ns(port_of(mount)) < until_ns)
			lease_kernel_drop_attr(&mount->kernel, run.first);
		lessee_taken_back(mount->lessee, run.first++);
	}
}

void lease_mount_take_back(struct lease_mount *mount, struct hold_run run)
{
	take_back_until(mount, run, lessee_lapse_ns(mount->lessee));
}

static void take_all_back(struct lease_mount *mount, int64_t until_ns)
{
	struct hold_run run;

	while (lessee_lent_block(mount->lessee, &run))
		take_back_until(mount, run, until_ns);
}

/* The hook also runs for a mount that is stopped: without it, a suspend keeps
 * old answers (K13). */
static void before_suspend(void *mount)
{
	take_all_back(mount, INT64_MAX);
}

/* --- the listener --- */

#define HEARD_NS (100 * NS_PER_MS)

static int64_t on_recall(void *ctx, const struct recall_notice *notice)
{
	struct lease_mount *mount = ctx;

	(void)notice;
	lessee_heard(mount->lessee);
	mount->has_heard = true;
	lease_mount_wake(mount);
	return HEARD_NS;
}

static bool listens(void *ctx)
{
	const struct lease_mount *mount = ctx;

	return mount->lessee->may_have;
}

/* --- steps --- */

static void take_step(void *ctx);

static void end_step(struct lease_mount *mount,
		     const struct lessee_answer *answer)
{
	world_trace(mount->world, 0,
		    "%s: step %d of %zu runs: %s, lease %ju, wanted %ju",
		    mount->kernel.name, mount->step.kind, mount->step.run_count,
		    rfs_err_name(answer->err), (uintmax_t)answer->number,
		    (uintmax_t)(answer->recalled ? answer->wanted : 0));
	lessee_done(mount->lessee, &mount->step, answer,
		    port_boot_ns(port_of(mount)));
	if (mount->step.kind == LESSEE_ASK)
		listener_wake(&mount->listener);
	if (answer->count > 0)
		lease_mount_check(mount);
	lease_mount_later(mount, take_step, mount);
}

static void on_answer(void *ctx, struct call *call)
{
	const DistributedFs__FileReply *reply = call->reply;
	struct lessee_answer answer = {.err = call->err};

	if (call->err == RFS_ERR_OK)
		answer = (struct lessee_answer){
			.index = reply->raft_index,
			.number = reply->value,
			.recalled = reply->lease_recalled,
			.wanted = reply->locks_ino,
			.awaited = reply->awaited,
			.awaited_count = reply->n_awaited,
			.count = reply->n_versions,
			.stretches = reply->stretches,
			.versions = reply->versions,
		};
	end_step(ctx, &answer);
}

static ProtobufCBinaryData write_runs(struct lease_mount *mount)
{
	const struct lessee_step *step = &mount->step;
	const bool by_ticket =
		mount->kernel.remote && step->kind != LESSEE_RETURN;
	struct writer w;

	writer_init(&w, mount->runs, sizeof(mount->runs));
	for (size_t i = 0; i < step->run_count; i++) {
		const struct hold_run *run = &step->runs[i];

		writer_u64le(&w, run->first);
		writer_u64le(&w, by_ticket
					 ? tickets_get(&mount->library->tickets,
						       run->first)
					 : run->last);
	}
	return (ProtobufCBinaryData){writer_bytes(&w), mount->runs};
}

static void send_step(void *ctx)
{
	struct lease_mount *mount = ctx;
	struct library *library = mount->library;
	const enum lessee_kind kind = mount->step.kind;
	const int64_t deadline_ns = port_raw_ns(library->port) + CALL_LIMIT_NS;

	if (mount->session_err != RFS_ERR_OK) {
		end_step(mount,
			 &(struct lessee_answer){.err = mount->session_err});
		return;
	}
	if (kind != LESSEE_CHECK && library->inflight.session.id == 0) {
		library_open(library, deadline_ns, &mount->session_err,
			     send_step, mount);
		return;
	}
	struct call *call =
		library_call(library, kind == LESSEE_CHECK ? OP(LEASES)
				      : kind == LESSEE_ASK ? OP(LEASE)
							   : OP(LEASE_RETURN));

	call->mutation = kind != LESSEE_CHECK;
	call->fence = call->mutation ? library->inflight.session.id : 0;
	call->deadline_ns = deadline_ns;
	call->request.flags = kind == LESSEE_END ? COMMAND_HOLD_END : 0;
	call->request.data = write_runs(mount);
	library_run(call, on_answer, mount);
}

static void take_step(void *ctx)
{
	struct lease_mount *mount = ctx;
	struct lessee_step *step = &mount->step;

	lessee_next(
		mount->lessee, port_boot_ns(port_of(mount)),
		(struct lessee_open){&mount->open_ino, mount->open_ino != 0},
		step);
	mount->is_stepping = step->kind != LESSEE_WAIT;
	mount->due_ns = INT64_MAX;
	if (!mount->is_stepping) {
		if (mount->has_heard && !mount->lessee->must_check) {
			mount->has_heard = false;
			listener_wake(&mount->listener);
		}
		lease_mount_wake(mount);
		return;
	}
	if (step->kind == LESSEE_END)
		take_all_back(mount, lessee_lapse_ns(mount->lessee));
	for (size_t i = 0; step->kind == LESSEE_RETURN && i < step->run_count;
	     i++)
		lease_mount_take_back(mount, step->runs[i]);
	if (step->recalled_ino != 0)
		world_cover(mount->world, COVER_LEASE_RETURNS);
	mount->session_err = RFS_ERR_OK;
	lease_mount_later(mount, send_step, mount);
}

void lease_mount_wake(struct lease_mount *mount)
{
	const int64_t now_ns = port_boot_ns(port_of(mount));
	const int64_t due_ns = MAX(lessee_due_ns(mount->lessee), now_ns);

	if (mount->is_stepping || due_ns >= mount->due_ns)
		return;
	mount->due_ns = due_ns;
	port_cancel(port_of(mount), mount->step_timer);
	mount->step_timer =
		port_after(port_of(mount), due_ns - now_ns, take_step, mount);
}

/* --- beginning and end --- */

static uint64_t hash_key(const void *key, size_t bytes)
{
	return treehash_name(0, key, bytes);
}

struct lease_mount *lease_mount_new(struct lease_group *group,
				    struct library *library)
{
	struct lease_mount *mount = calloc(1, sizeof(*mount));

	CHECK(mount != NULL);
	mount->group = group;
	mount->world = library->world;
	mount->library = library;
	mount->kernel =
		(struct lease_kernel){.truth = &group->truth,
				      .port = library->port,
				      .name = library->options.name,
				      .remote = library->options.remote};
	mount->lessee = lessee_new(library->options.remote);
	CHECK(mount->lessee != NULL);
	mount->names.lessee = mount->lessee;
	mount->names.hash = hash_key;
	mount->listener = (struct listener){.library = library,
					    .kind = RECALL_LEASE,
					    .listens = listens,
					    .heard = on_recall,
					    .ctx = mount};
	listener_reset(&mount->listener);
	mount->due_ns = INT64_MAX;
	port_before_suspend(library->port, before_suspend, mount);
	DL_APPEND(group->mounts, mount);
	return mount;
}

void lease_mount_kill(struct lease_mount *mount)
{
	mount->is_dead = true;
	port_kill(port_of(mount));
}
