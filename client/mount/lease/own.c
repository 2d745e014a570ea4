/* Brackets each change: once for its FUSE request, and once for its command. */
#include "client/mount/lease/own.h"

#define FUSE_USE_VERSION 312

#include <fuse3/fuse_lowlevel.h>
#include <string.h>

#include "client/lib/session.h"
#include "client/mount/delegation/deleg.h"
#include "client/mount/lease/gate.h"
#include "common/treehash.h"
#include "proto/file_op.h"
#include "proto/request_fields.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

/* --- commands --- */

/* The source of a copy is only read. */
static uint64_t target_of(const DistributedFs__FileRequest *request)
{
	return request->op == OP(COPY) ? 0 : request->target_ino;
}

void own_before_command(struct leases *leases, const struct call *call)
{
	const uint64_t inos[] = {call->request.ino, target_of(&call->request)};

	if (!file_op_has(call->request.op, FILE_OP_CHANGES_INODE))
		return;
	leases_lock(leases);
	for (size_t i = 0; i < 2 && inos[i] != 0; i++) {
		lessee_change_begin(leases->lessee, treehash_inode(inos[i]));
		leases_take_back(leases, (struct hold_run){inos[i], inos[i]});
	}
	leases_unlock(leases);
}

void own_after_command(struct leases *leases, const struct call *call)
{
	const uint64_t inos[] = {call->request.ino, target_of(&call->request)};
	const uint64_t index =
		call->reply != NULL ? call->reply->raft_index : 0;
	const bool is_batch = call->request.op == OP(BATCH);
	const bool is_loose = request_joined_hold(&call->request) != 0;

	if (!is_batch && !file_op_has(call->request.op, FILE_OP_CHANGES_INODE))
		return;
	leases_lock(leases);
	if (is_loose)
		lessee_note_held(leases->lessee, clock_boot_ns());
	if (is_batch || is_loose)
		lessee_sent_batch(
			leases->lessee, index,
			is_batch && call->err == RFS_ERR_OK &&
				(call->request.flags & COMMAND_HOLD_END));
	for (size_t i = 0; i < 2 && inos[i] != 0 && !is_batch; i++)
		lessee_change_end(leases->lessee, treehash_inode(inos[i]),
				  index);
	if (call->err == RFS_ERR_UNKNOWN)
		lessee_reset(leases->lessee);
	leases_unlock(leases);
}

/* --- requests --- */

static size_t place_count(const struct own *own)
{
	return (size_t)(own->places[0].dir != 0) + (own->places[1].dir != 0);
}

static void begin_hash(struct own *own, uint64_t hash)
{
	own->hashes[own->hash_count++] = hash;
	lessee_change_begin(own->leases->lessee, hash);
}

static bool is_taken(const struct own *own, uint64_t ino)
{
	struct inodes *inodes = own->leases->deps.inodes;
	struct inodes_entry *entry = inodes_lock(inodes, ino);

	if (entry == NULL)
		return true;
	const bool taken =
		lessee_is_taken(&entry->seen, own->thread, clock_boot_ns());

	inodes_unlock(inodes, entry);
	return taken;
}

/* in_command: own_before_command() takes it back if the change leaves this
 * mount. Until then the kernel may keep the permissions, which saves a GETATTR.
 */
static void begin_inode(struct own *own, uint64_t ino, bool in_command)
{
	if (ino == 0)
		return;
	begin_hash(own, treehash_inode(ino));
	if (!in_command || !is_taken(own, ino))
		leases_take_back(own->leases, (struct hold_run){ino, ino});
}

static void follow_names(struct own *own)
{
	struct leases *leases = own->leases;

	if (place_count(own) == 1)
		lent_names_forget(&leases->names, own->places[0]);
	else if (place_count(own) == 2 &&
		 !lent_names_move(&leases->names, own->places[0],
				  own->places[1], own->exchanges, own->thread,
				  leases_now()))
		lessee_reset(leases->lessee);
}

static enum rfs_err find_named(struct leases *leases, struct raftfs *fs,
			       struct lent_place place, uint64_t *ino)
{
	struct raftfs_attr attr;
	enum rfs_err err;

	if (!deleg_has(leases->deps.deleg, place.dir) &&
	    cache_known_name(leases->deps.cache, place.dir, place.name, ino))
		return RFS_ERR_OK;
	if (!deleg_lookup(leases->deps.deleg, fs, place.dir, place.name, &attr,
			  &err))
		err = cache_lookup(leases->deps.cache, fs, place.dir,
				   place.name, &attr);
	*ino = err == RFS_ERR_OK ? attr.ino : 0;
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}

/* Which inodes and names the command changes. */
static void describe(struct own *own, const struct command *command)
{
	const struct lent_place place = {command->ino,
					 (const char *)command->name.data};

	switch (command->op) {
	case COMMAND_CREATE:
	case COMMAND_MKDIR:
	case COMMAND_MKNOD:
	case COMMAND_SYMLINK:
		own->places[0] = place;
		own->makes = true;
		break;
	case COMMAND_LINK:
		own->places[0] = place;
		own->ino = command->target;
		break;
	case COMMAND_UNLINK:
	case COMMAND_RMDIR:
		own->places[0] = place;
		own->unnames = true;
		break;
	case COMMAND_RENAME:
		own->places[0] = place;
		own->places[1] = (struct lent_place){
			command->target,
			(const char *)command->target_name.data};
		own->unnames = true;
		own->exchanges = (command->flags & COMMAND_EXCHANGE) != 0;
		break;
	case COMMAND_MAKE_UNNAMED: /* its directory stays as it is */
		break;
	default:
		own->ino = command->ino;
	}
}

enum rfs_err own_begin(struct own *own, struct raftfs *fs,
		       struct leases *leases, const struct command *command,
		       const struct request_info *request)
{
	uint64_t named[2] = {0, 0};
	enum rfs_err err = RFS_ERR_OK;

	*own = (struct own){
		.leases = leases,
		.thread = request->caller.thread,
		.lend = {.leases = leases,
			 .request = *request,
			 .kind = DEADLINE_ENTRY},
	};
	describe(own, command);
	const size_t places = place_count(own);

	if (own->unnames) {
		leases_lock(leases);
		own->phase = lessee_naming_begin(leases->lessee);
		leases_unlock(leases);
	}
	for (size_t i = 0; i < places && own->unnames && err == RFS_ERR_OK; i++)
		err = find_named(leases, fs, own->places[i], &named[i]);
	leases_lock(leases);
	own->tick = leases->lessee->tick;
	begin_inode(own, own->ino, true);
	for (size_t i = 0; i < places; i++) {
		const struct lent_place *place = &own->places[i];

		begin_hash(own, treehash_name(place->dir, place->name,
					      strlen(place->name)));
		lent_names_change_begin(&leases->names, *place, own->thread);
		begin_inode(own, place->dir, true);
		begin_inode(own, named[i], false);
	}
	leases_unlock(leases);
	return err;
}

void own_end(struct own *own, enum rfs_err err, const struct raftfs_attr *attr,
	     struct fuse_entry_param *entry)
{
	struct leases *leases = own->leases;
	const bool has_made = own->makes && err == RFS_ERR_OK;
	struct lend_made made = {.place = own->places[0], .tick = own->tick};

	/* Before the lock: the delegation's lock is of the same rank. */
	if (has_made) {
		made.ino = attr->ino;
		made.mode = attr->mode;
		made.is_delegated = deleg_has(leases->deps.deleg, attr->ino);
		made.is_private = session_squashes(leases->deps.fs);
	}
	leases_lock(leases);
	for (size_t i = 0; i < own->hash_count; i++)
		lessee_change_end(leases->lessee, own->hashes[i], 0);
	if (own->unnames)
		lessee_naming_end(leases->lessee, own->phase);
	if (err == RFS_ERR_OK)
		follow_names(own);
	if (has_made) {
		const struct lend_timeouts lent = lend_made(&own->lend, &made);

		entry->attr_timeout = lent.attr_s;
		entry->entry_timeout = lent.name_s;
	}
	own->numbers = leases->names.numbers;
	leases_unlock(leases);
}

void own_replied(struct own *own)
{
	struct leases *leases = own->leases;

	if (place_count(own) == 0)
		return;
	leases_lock(leases);
	for (size_t i = 0; i < place_count(own); i++)
		lent_names_change_end(&leases->names, own->places[i].dir,
				      own->numbers, clock_raw_ns());
	gate_wake(leases);
	leases_unlock(leases);
}
