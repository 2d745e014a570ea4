/* The counterpart of client/mount/lease/own.c. Some changes take a hold, and
 * go as its only batch. */
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/treehash.h"
#include "storaged/core/batch.h"
#include "storaged/core/session/delegations.h"
#include "storaged/request/convert.h"
#include "tests/sim/client/lease_mount.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

#define HASHES_MAX  9u
#define HOLD_CHANCE 0.25
#define HOLD_TRIES  5u
#define HOLD_GAP_NS (20 * NS_PER_MS)
#define IMAGE_BYTES 256u

struct change {
	struct lease_mount *mount;
	struct lease_command command;
	int32_t thread;
	void (*done)(void *ctx, enum rfs_err err);
	void *ctx;

	uint32_t place_count;
	bool unnames;
	unsigned int phase;
	struct lease_read read;
	uint64_t named[2];
	uint32_t named_count;
	uint64_t hashes[HASHES_MAX];
	size_t hash_count;
	DistributedFs__FileRequest request;
	DistributedFs__FileAttr attr;
	enum rfs_err err;

	uint32_t hold_tries;
	uint64_t hold, session, new_ino;
	uint8_t parts[BATCH_HEAD_BYTES + IMAGE_BYTES];
};

static struct lent_place place_of(const struct change *change, uint32_t i)
{
	return lease_mount_place(change->mount, change->command.places[i]);
}

static ProtobufCBinaryData text(const char *text)
{
	return (ProtobufCBinaryData){strlen(text), (uint8_t *)text};
}

static void fill_request(struct change *change)
{
	const struct lease_command *command = &change->command;
	DistributedFs__FileRequest *request = &change->request;

	distributed_fs__file_request__init(request);
	distributed_fs__file_attr__init(&change->attr);
	request->op = command->op;
	request->ino = command->ino;
	request->target_ino = command->source;
	if (change->place_count > 0) {
		request->ino = place_of(change, 0).dir;
		request->name = text(place_of(change, 0).name);
		request->target_ino = command->ino;
	}
	if (change->place_count > 1) {
		request->target_ino = place_of(change, 1).dir;
		request->target_name = text(place_of(change, 1).name);
		request->flags = command->exchanges ? COMMAND_EXCHANGE : 0;
	}
	if (command->op == OP(SETXATTR))
		request->name = text("user.x");
	if (command->op == OP(SETXATTR) || command->op == OP(WRITE) ||
	    command->op == OP(SYMLINK))
		request->data = text("data");
	if (command->op == OP(SETATTR)) {
		request->attr = &change->attr;
		request->attr_mask = DISTRIBUTED_FS__ATTR_MASK__ATTR_MTIME_NOW;
	}
	if (command->op == OP(COPY) || command->op == OP(FALLOCATE))
		request->length = 4;
}

/* --- the end --- */

static void take_reply(void *ctx)
{
	struct change *change = ctx;
	struct lease_kernel *kernel = &change->mount->kernel;
	const uint32_t *places = change->command.places;

	if (change->err == RFS_ERR_OK && change->place_count == 1)
		lease_kernel_drop_name(kernel, places[0]);
	if (change->err == RFS_ERR_OK && change->place_count == 2)
		lease_kernel_move(kernel, places[0], places[1],
				  change->command.exchanges);
	lease_mount_check(change->mount);
	change->done(change->ctx, change->err);
	free(change);
}

static void end_hashes(struct change *change)
{
	for (size_t i = 0; i < change->hash_count; i++)
		lessee_change_end(change->mount->lessee, change->hashes[i], 0);
	change->hash_count = 0;
}

static void write_reply(void *ctx)
{
	struct change *change = ctx;
	struct lease_mount *mount = change->mount;
	const struct lent_now now = lease_mount_now(mount);

	end_hashes(change);
	if (change->unnames)
		lessee_naming_end(mount->lessee, change->phase);
	if (change->err == RFS_ERR_OK && change->place_count == 1)
		lent_names_forget(&mount->names, place_of(change, 0));
	if (change->err == RFS_ERR_OK && change->place_count == 2)
		CHECK(lent_names_move(
			&mount->names, place_of(change, 0), place_of(change, 1),
			change->command.exchanges, change->thread, now));
	for (uint32_t i = 0; i < change->place_count; i++)
		lent_names_change_end(&mount->names, place_of(change, i).dir,
				      mount->names.numbers, now.raw_ns);
	lease_mount_wake(mount);
	lease_lend_wake(mount);
	port_after(
		mount->group->port,
		world_between(mount->world, 0, LENT_NAMES_CALLER_NS * 9 / 10),
		take_reply, change);
}

/* A holder that loses its hold also resets the lease: the batch may have had
 * an earlier attempt. */
static void end_call(struct change *change, const struct call *call)
{
	struct lease_mount *mount = change->mount;

	change->err = call->err;
	if (call->err == RFS_ERR_UNKNOWN || call->err == RFS_ERR_HOLD_LOST) {
		world_cover(mount->world, COVER_LEASE_DOUBTS);
		lessee_reset(mount->lessee);
		lease_mount_wake(mount);
	}
	lease_mount_later(mount, write_reply, change);
}

static uint64_t index_of(const struct call *call)
{
	return call->reply != NULL ? call->reply->raft_index : 0;
}

/* --- as a command of its own --- */

static void on_changed(void *ctx, struct call *call)
{
	struct change *change = ctx;

	lessee_change_end(change->mount->lessee,
			  treehash_inode(change->request.ino), index_of(call));
	end_call(change, call);
}

static void send_command(void *ctx)
{
	struct change *change = ctx;
	struct lease_mount *mount = change->mount;
	struct call *call = library_call(mount->library, OP(NONE));

	call->request = change->request;
	call->mutation = true;
	lessee_change_begin(mount->lessee, treehash_inode(change->request.ino));
	library_run(call, on_changed, change);
}

/* --- under a hold --- */

static struct call *hold_call(const struct change *change,
			      DistributedFs__FileOp op)
{
	struct call *call = library_call(change->mount->library, op);

	call->mutation = true;
	call->fence = change->session;
	call->request.target_ino = change->hold;
	return call;
}

static void on_batch(void *ctx, struct call *call)
{
	struct change *change = ctx;

	if (call->err == RFS_ERR_OK)
		world_cover(change->mount->world, COVER_LEASE_BATCHES);
	lessee_sent_batch(change->mount->lessee, index_of(call),
			  call->err == RFS_ERR_OK);
	change->mount->is_behind = change->mount->is_holding = false;
	end_call(change, call);
}

static void send_batch(void *ctx)
{
	static struct command command;
	struct change *change = ctx;
	struct call *call = hold_call(change, OP(BATCH));
	uint8_t image[IMAGE_BYTES];
	struct batch_part part = {.new_ino = change->new_ino,
				  .image = {image, 0}};
	struct writer w;

	change->request.session = change->session;
	change->request.seq = 1;
	CHECK(convert_command(&change->request, &command) == RFS_ERR_OK);
	CHECK(command_encode(&command, image, sizeof(image),
			     &part.image.bytes) == RFS_ERR_OK);
	writer_init(&w, change->parts, sizeof(change->parts));
	batch_put(&w, &part);
	call->request.data =
		(ProtobufCBinaryData){writer_bytes(&w), change->parts};
	call->request.flags = COMMAND_HOLD_END;
	library_run(call, on_batch, change);
}

/* A delegated change ends before its batch is sent. Others ask for leases while
 * the hold lasts. */
static void on_numbers(void *ctx, struct call *call)
{
	struct change *change = ctx;
	struct lease_mount *mount = change->mount;

	if (call->err == RFS_ERR_OK && !change->unnames)
		change->new_ino = call->reply->value;
	end_hashes(change);
	mount->is_behind = true;
	port_after(mount->library->port,
		   world_exponential(mount->world, 100 * NS_PER_MS), send_batch,
		   change);
}

static void ask_for_hold(void *ctx);

/* The numbers also move new inodes into other blocks. */
static void on_hold(void *ctx, struct call *call)
{
	struct change *change = ctx;
	struct lease_mount *mount = change->mount;

	if (call->err != RFS_ERR_OK) {
		const bool retries = call->err == RFS_ERR_LOCKED &&
				     ++change->hold_tries < HOLD_TRIES;

		mount->is_holding = retries;
		port_after(mount->library->port, HOLD_GAP_NS,
			   retries ? ask_for_hold : send_command, change);
		return;
	}
	change->hold = call->reply->raft_index;
	struct call *numbers = hold_call(change, OP(HOLD_NUMBERS));

	numbers->request.length =
		(uint64_t)world_between(mount->world, 1, LESSEE_BLOCK / 2);
	library_run(numbers, on_numbers, change);
}

/* This mount never returns a hold whose answer it has missed. So it asks for no
 * guard, like a mount with -o exclusive. deleg_mount.c has guards. */
static void ask_for_hold(void *ctx)
{
	struct change *change = ctx;
	struct call *call = hold_call(change, OP(HOLD_LEASED));

	call->request.ino = change->request.ino;
	call->request.reserves = call->request.lapses = true;
	call->request.stops = true;
	call->request.hold_names_max = DELEGATIONS_DIR_MAX;
	library_run(call, on_hold, change);
}

static bool takes_hold(struct change *change)
{
	struct lease_mount *mount = change->mount;
	const DistributedFs__FileOp op = change->command.op;

	change->session = mount->library->inflight.session.id;
	return mount->group->holds && !mount->is_holding &&
	       change->session != 0 && (op == OP(CREATE) || op == OP(UNLINK)) &&
	       world_chance(mount->world, HOLD_CHANCE);
}

/* --- the beginning --- */

static void begin_hash(struct change *change, uint64_t hash)
{
	change->hashes[change->hash_count++] = hash;
	lessee_change_begin(change->mount->lessee, hash);
}

static void begin_inode(struct change *change, uint64_t ino)
{
	if (ino == 0)
		return;
	begin_hash(change, treehash_inode(ino));
	lease_mount_take_back(change->mount, (struct hold_run){ino, ino});
}

static void begin(struct change *change)
{
	struct lease_mount *mount = change->mount;

	begin_inode(change, change->command.ino);
	for (uint32_t i = 0; i < change->place_count; i++) {
		begin_hash(change, lease_mount_name_hash(
					   mount, change->command.places[i]));
		lent_names_change_begin(&mount->names, place_of(change, i),
					change->thread);
		begin_inode(change, place_of(change, i).dir);
		begin_inode(change, change->named[i]);
	}
	world_trace(mount->world, 0, "%s begins op %d of places %d and %d",
		    mount->kernel.name, change->command.op,
		    (int)change->command.places[0],
		    (int)change->command.places[1]);
	fill_request(change);
	if (change->err != RFS_ERR_OK) {
		write_reply(change);
	} else if (takes_hold(change)) {
		mount->deleg_core_session = change->session;
		mount->is_holding = true;
		lease_mount_later(mount, ask_for_hold, change);
	} else {
		lease_mount_later(mount, send_command, change);
	}
}

static void find_named(void *ctx)
{
	struct change *change = ctx;

	if (!change->unnames || change->err != RFS_ERR_OK ||
	    change->named_count == change->place_count) {
		begin(change);
		return;
	}
	change->read.place = change->command.places[change->named_count];
	lease_mount_read(&change->read);
}

/* A slow thread lets the name get another meaning, and that inode a lease. */
static void on_named(void *ctx)
{
	struct change *change = ctx;
	struct world *world = change->mount->world;
	const bool is_slow = world_chance(world, 0.15);

	change->err = change->read.err;
	change->named[change->named_count++] = change->read.attr.ino;
	port_after(change->mount->library->port,
		   is_slow ? world_between(world, 0, 3 * NS_PER_SEC) : 0,
		   find_named, change);
}

static void serve(void *ctx)
{
	struct change *change = ctx;

	if (change->unnames)
		change->phase = lessee_naming_begin(change->mount->lessee);
	find_named(change);
}

void lease_own_change(struct lease_mount *mount,
		      const struct lease_command *command, int32_t thread,
		      void (*done)(void *ctx, enum rfs_err err), void *ctx)
{
	struct change *change = malloc(sizeof(*change));

	CHECK(change != NULL);
	*change = (struct change){
		.mount = mount,
		.command = *command,
		.thread = thread,
		.done = done,
		.ctx = ctx,
		.place_count = (command->places[0] != LEASE_NO_PLACE) +
			       (command->places[1] != LEASE_NO_PLACE),
		.unnames = command->op == OP(UNLINK) ||
			   command->op == OP(RMDIR) ||
			   command->op == OP(RENAME),
		.read = {.mount = mount, .done = on_named, .ctx = change},
	};
	lease_mount_later(mount, serve, change);
}
