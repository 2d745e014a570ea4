/* Tracks the copy of each piece on each node. Replies update that table, and a
 * timer sends again what was not accepted. */
#include "storaged/data/upload.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "proto/block.h"
#include "storaged/data/chunk_ids.h"
#include "storaged/data/heads.h"
#include "storaged/data/putqueue.h"
#include "storaged/data/spread.h"
#include "storaged/data/cache.h"
#include "storaged/peer/members.h"

#define TURN_SEC 0.02
/* Disks that wait for the object store mostly do so together. While this one
 * does, the peers get nothing for so long. */
#define HOLD_NS (2 * NS_PER_SEC)
/* A peer that has refused twice gets the data again after this time. */
#define RESEND_NS (100 * NS_PER_MS)
/* Each new attempt leaves unused copies on the disks that had room, so a slowed
 * upload lasts longer. It must reach the log before its ids have settled: see
 * chunk_ids.c. */
#define SLOWED_PATIENCE_NS (40 * NS_PER_SEC)
/* After a majority has the data, other copies may still leave for so long. A
 * slower peer fetches them (NAMED_WAIT_NS in backfill.c). */
#define LINGER_NS	 (500 * NS_PER_MS)
#define MOVING_NS	 (500 * NS_PER_MS) /* since the last progress of a lane */
#define MOVING_SENDS_MAX 4u /* more repetitions of a copy are no progress */
#define WELL_SENDS_MAX	 2u /* a node that needs more is not well */

enum copy_state {
	COPY_NONE = 0, /* to be sent */
	COPY_SENT,
	COPY_DURABLE, /* with the hash in `sha256` */
	COPY_REFUSED, /* for good */
	COPY_EXCUSED, /* it counts, and does not exist (N6) */
};

struct copy {
	uint32_t node; /* 0: an unused one */
	enum copy_state state;
	enum rfs_err err;
	uint8_t sha256[HASH_BYTES];
	uint32_t busy_count;
	uint32_t send_count;
	int64_t not_before_raw_ns;
	bool is_called; /* a witness is to have this copy */
};

struct piece {
	struct put put; /* this node's copy */
	struct upload *upload;
	uint64_t chunk; /* 0: no id yet */
	const uint8_t *data;
	uint32_t bytes;
	struct head head; /* has its results once it is described */
	bool described;
	bool tried_here; /* this node's disk has answered, or is stalled */
	struct copy copies[CONFIG_NODES_MAX]; /* in no order */
};

struct upload {
	struct upload *prev, *next; /* until done is called */
	struct uploads *uploads;
	const struct upload_deps *deps;
	struct upload_mode mode;
	upload_done *done;     /* NULL: told already */
	upload_slowed *slowed; /* or NULL */
	void *ctx;
	struct ev_timer turn;
	int64_t since_raw_ns;
	int64_t crowded_raw_ns; /* when a disk last had no room; 0: never */
	int64_t until_raw_ns;	/* lent to spread_put() */
	uint32_t outstanding;	/* answers that will still come */
	uint32_t piece_count;
	size_t direct_bytes; /* its size; 0: it may use the cascade */
	void *block;	     /* holds the data of all pieces */
	struct piece pieces[];
};

struct uploads {
	struct upload_deps deps;
	struct upload *under_way;
	size_t direct_bytes; /* of those */
	struct spread *spread;
	struct heads heads;
};

static void look_at_copies(struct upload *upload);

static void maybe_free(struct upload *upload)
{
	if (upload->done || upload->outstanding > 0)
		return;
	block_give(upload->block);
	free(upload);
}

static void end_upload(struct upload *upload, enum rfs_err err)
{
	struct command_piece pieces[UPLOAD_PIECES_MAX] = {0};
	upload_done *done = upload->done;

	for (uint32_t i = 0; i < upload->piece_count; i++) {
		const struct piece *piece = &upload->pieces[i];

		pieces[i].chunk = piece->chunk;
		pieces[i].bytes = piece->bytes;
		if (piece->described)
			memcpy(pieces[i].sha256, piece->head.sha256,
			       HASH_BYTES);
	}
	upload->done = NULL;
	upload->until_raw_ns =
		err == RFS_ERR_OK ? clock_raw_ns() + LINGER_NS : 0;
	upload->uploads->direct_bytes -= upload->direct_bytes;
	DL_DELETE(upload->uploads->under_way, upload);
	ev_timer_stop(upload->deps->rt->loop, &upload->turn);
	done(upload->ctx, err, pieces, upload->piece_count);
}

/* The node's copy; one that is new takes the place of nobody, or of a node that
 * has left. NULL: all places are still waited for. */
static struct copy *copy_of(struct piece *piece, uint32_t node)
{
	const struct members *members = piece->upload->deps->members;
	struct copy *place = NULL;

	for (uint32_t i = 0; i < CONFIG_NODES_MAX; i++) {
		struct copy *copy = &piece->copies[i];

		if (copy->node == node)
			return copy;
		if (copy->node == 0 || (copy->state != COPY_SENT &&
					!members_find(members, copy->node)))
			place = copy;
	}
	if (place)
		*place = (struct copy){.node = node};
	return place;
}

/* A copy whose hash differs is no copy, and says something about that disk. No
 * copy counts before this node's disk has answered: the data stays in memory
 * until then, so writers must not get ahead of that disk. */
static bool is_durable(const struct piece *piece, const struct copy *copy)
{
	return piece->tried_here &&
	       (copy->state == COPY_EXCUSED ||
		(copy->state == COPY_DURABLE &&
		 memcmp(copy->sha256, piece->head.sha256, HASH_BYTES) == 0));
}

/* A witness is needed, and it or a data node is full. */
static bool is_full_in_outage(const struct piece *piece)
{
	bool is_called = false, is_full = false;

	for (uint32_t i = 0; i < CONFIG_NODES_MAX; i++) {
		is_called |= piece->copies[i].is_called;
		is_full |= piece->copies[i].err == RFS_ERR_NOSPC;
	}
	return is_called && is_full;
}

/* Is it durable on enough nodes; may it still become so? *why: if not. Beside a
 * witness, writers that lack room do not wait for the end of an outage. */
static bool is_stored(struct piece *piece, bool *hopeful, enum rfs_err *why)
{
	const struct upload_deps *deps = piece->upload->deps;
	const struct members *members = deps->members;
	uint32_t durable = 0;
	uint32_t open = 0;

	for (uint32_t i = 0; i < members->count; i++) {
		const struct copy *copy =
			copy_of(piece, members->list[i].node.id);

		if (copy && copy->state == COPY_REFUSED) {
			*why = copy->err;
			continue;
		}
		open |= UINT32_C(1) << i;
		if (copy && is_durable(piece, copy))
			durable |= UINT32_C(1) << i;
	}
	if (is_full_in_outage(piece))
		open &= durable | cluster_connected(deps->cluster) |
			members_bit(members, runtime_self(deps->rt));
	*hopeful = members_hold(members, open);
	return members_hold(members, durable);
}

static void look_at_copies(struct upload *upload)
{
	uint32_t complete = 0;

	for (uint32_t i = 0; upload->done && i < upload->piece_count; i++) {
		enum rfs_err why = RFS_ERR_IO;
		bool hopeful;

		complete += is_stored(&upload->pieces[i], &hopeful, &why);
		if (!hopeful)
			end_upload(upload, why);
	}
	if (upload->done && complete == upload->piece_count)
		end_upload(upload, RFS_ERR_OK);
}

static void take_answer(struct copy *copy, enum rfs_err err,
			const uint8_t *sha256)
{
	copy->err = err;
	copy->state = COPY_REFUSED;
	if (err != RFS_ERR_OK)
		return;
	copy->state = COPY_DURABLE;
	memcpy(copy->sha256, sha256, HASH_BYTES);
}

static void on_local(struct put *put)
{
	struct piece *piece = (struct piece *)put;
	struct upload *upload = piece->upload;

	upload->outstanding--;
	piece->tried_here = true;
	take_answer(copy_of(piece, runtime_self(upload->deps->rt)),
		    put->chunk.err, put->chunk.sha256);
	look_at_copies(upload);
	maybe_free(upload);
}

/* BUSY (the grant is not known there yet) and a broken connection may mend. So
 * may EXIST: the peer keeps its earlier copy if this one was garbled. */
static void on_peer(void *ctx, uint32_t node, enum rfs_err err,
		    const uint8_t *sha256)
{
	struct piece *piece = ctx;
	struct upload *upload = piece->upload;
	struct copy *copy = copy_of(piece, node); /* SENT keeps its place */

	upload->outstanding--;
	take_answer(copy, err, sha256);
	if (err == RFS_ERR_BUSY || err == RFS_ERR_CLOSED ||
	    err == RFS_ERR_EXIST)
		copy->state = COPY_NONE;
	if (err == RFS_ERR_EXIST)
		copy->not_before_raw_ns = clock_raw_ns() + RESEND_NS;
	if (err == RFS_ERR_BUSY && ++copy->busy_count > 1 &&
	    cache_is_in_use(upload->deps->cache)) {
		copy->not_before_raw_ns = clock_raw_ns() + RESEND_NS;
		upload->crowded_raw_ns = clock_raw_ns();
	}
	look_at_copies(upload);
	maybe_free(upload);
}

static void send_to_peers(struct piece *piece,
			  const struct cascade_route *peers)
{
	struct upload *upload = piece->upload;
	const struct spread_order order = {
		.chunk = {.id = piece->chunk,
			  .bytes = piece->bytes,
			  .staged = piece->put.staged,
			  .is_accepted = upload->mode.is_accepted,
			  .uploader = runtime_self(upload->deps->rt),
			  .head = {piece->head.image, piece->head.image_bytes}},
		.data = {upload->block, {piece->data, piece->bytes}},
		.sha256 = piece->head.sha256,
		.may_cascade = upload->direct_bytes == 0,
		.until_raw_ns = &upload->until_raw_ns,
		.answered = on_peer,
		.ctx = piece,
	};

	upload->outstanding += peers->count;
	spread_put(upload->uploads->spread, &order, peers);
}

/* A full disk here leaves it to the others. A stalled disk gets no more data,
 * which would pile up in memory. */
static void store_here(struct piece *piece, struct copy *copy)
{
	struct upload *upload = piece->upload;
	const enum room_answer room =
		cache_admit(upload->deps->cache, piece->bytes);

	if (room == ROOM_WAIT) {
		upload->crowded_raw_ns = clock_raw_ns();
		piece->tried_here =
			clock_raw_ns() - upload->since_raw_ns > HOLD_NS;
		return;
	}
	if (room == ROOM_NO && !(upload->mode.is_accepted &&
				 cache_admits_accepted(upload->deps->cache))) {
		piece->tried_here = true;
		take_answer(copy, RFS_ERR_NOSPC, NULL);
		return;
	}
	if (putqueue_is_stalled(upload->deps->putqueue))
		return;
	piece->put.chunk = (struct chunk_put){
		.id = piece->chunk,
		.data = piece->data,
		.bytes = piece->bytes,
		.head = {piece->head.image, piece->head.image_bytes},
		.supersedes = true,
	};
	piece->put.done = on_local;
	copy->state = COPY_SENT;
	upload->outstanding++;
	putqueue_add(upload->deps->putqueue, &piece->put);
}

/* --- witnesses --- */

/* The node has the piece, or should have it soon. */
static bool is_well(struct piece *piece, const struct copy *copy)
{
	struct upload *upload = piece->upload;

	if (copy->state == COPY_DURABLE)
		return memcmp(copy->sha256, piece->head.sha256, HASH_BYTES) ==
		       0;
	if (copy->state == COPY_EXCUSED || copy->state == COPY_REFUSED)
		return copy->state == COPY_EXCUSED;
	if (copy->node == runtime_self(upload->deps->rt))
		return !putqueue_is_stalled(upload->deps->putqueue);
	return copy->send_count <= WELL_SENDS_MAX &&
	       spread_keeps_up(upload->uploads->spread, copy->node);
}

static bool is_left_out(const struct piece *piece, const struct copy *copy)
{
	return !copy->is_called &&
	       members_is_witness(piece->upload->deps->members, copy->node);
}

/* Calls one witness after the other, until a majority is well. */
static void call_witnesses(struct piece *piece)
{
	const struct members *members = piece->upload->deps->members;
	struct copy *copies[CONFIG_NODES_MAX];
	uint32_t well = 0;

	for (uint32_t i = 0; i < members->count; i++) {
		copies[i] = copy_of(piece, members->list[i].node.id);
		if (copies[i] && !is_left_out(piece, copies[i]) &&
		    is_well(piece, copies[i]))
			well |= UINT32_C(1) << i;
	}
	for (uint32_t i = 0; i < members->count; i++) {
		const struct member *member = &members->list[i];
		struct copy *copy = copies[i];

		if (members_hold(members, well) &&
		    !piece->upload->mode.is_repeated)
			return;
		if (!copy || !is_left_out(piece, copy) ||
		    !(member->voter || member->voter_before))
			continue;
		copy->is_called = true;
		/* A witness has no room for chunks that no entry names. */
		chunk_ids_waste(piece->upload->deps->chunk_ids, piece->chunk);
		if (member->node.is_excused && copy->state == COPY_NONE)
			copy->state = COPY_EXCUSED;
		if (is_well(piece, copy))
			well |= UINT32_C(1) << i;
	}
}

/* --- sending --- */

static void send_copies(struct piece *piece)
{
	const struct upload_deps *deps = piece->upload->deps;
	const uint32_t self = runtime_self(deps->rt);
	struct copy *own =
		members_find(deps->members, self) ? copy_of(piece, self) : NULL;
	struct cascade_route peers = {.count = 0};

	if (members_witnesses(deps->members) != 0)
		call_witnesses(piece);
	if (own && own->state != COPY_SENT &&
	    (own->state == COPY_EXCUSED || is_left_out(piece, own)))
		piece->tried_here = true;
	else if (own && own->state == COPY_NONE)
		store_here(piece, own);
	piece->tried_here |= putqueue_is_stalled(deps->putqueue);
	if (own && own->state == COPY_NONE && !piece->tried_here)
		return;
	for (uint32_t i = 0; i < deps->members->count; i++) {
		uint32_t node = deps->members->list[i].node.id;
		struct copy *copy = copy_of(piece, node);

		if (!copy || copy->state != COPY_NONE ||
		    is_left_out(piece, copy) ||
		    clock_raw_ns() < copy->not_before_raw_ns ||
		    !spread_accepts(piece->upload->uploads->spread, node))
			continue;
		copy->send_count++;
		copy->state = COPY_SENT;
		CHECK(peers.count < CASCADE_NODES_MAX);
		peers.nodes[peers.count++] = node;
	}
	if (peers.count > 0)
		send_to_peers(piece, &peers);
}

static void on_described(struct head *head)
{
	struct piece *piece =
		(void *)((char *)head - offsetof(struct piece, head));
	struct upload *upload = piece->upload;

	upload->outstanding--;
	piece->described = true;
	if (upload->done)
		send_copies(piece);
	maybe_free(upload);
}

/* The block sums cover the chunk's id, so the id comes first. */
static void push_piece(struct piece *piece)
{
	struct upload *upload = piece->upload;

	if (piece->described) {
		send_copies(piece);
		return;
	}
	if (piece->chunk != 0 || chunk_ids_take(upload->deps->chunk_ids,
						&piece->chunk) != RFS_ERR_OK)
		return;
	piece->head = (struct head){.chunk = piece->chunk,
				    .data = {piece->data, piece->bytes},
				    .may_wait = piece->put.staged,
				    .is_followed = upload->mode.is_followed,
				    .done = on_described};
	upload->outstanding++;
	heads_make(&upload->uploads->heads, &piece->head);
}

static bool is_slowed(const struct upload *upload, int64_t now_ns)
{
	return upload->slowed != NULL && upload->crowded_raw_ns != 0 &&
	       now_ns - upload->crowded_raw_ns < NS_PER_SEC &&
	       cache_awaits_upload(upload->deps->cache) &&
	       upload->slowed(upload->ctx);
}

/* The piece is not stored yet, but will be if the lanes that move go on. */
static bool is_on_its_way(struct piece *piece, int64_t now_ns)
{
	const struct upload_deps *deps = piece->upload->deps;
	uint32_t durable = 0, moving = 0;

	for (uint32_t i = 0; piece->tried_here && i < deps->members->count;
	     i++) {
		const uint32_t node = deps->members->list[i].node.id;
		const struct copy *copy = copy_of(piece, node);
		const int64_t moved_ns =
			spread_moved_ns(piece->upload->uploads->spread, node);

		if (copy && is_durable(piece, copy))
			durable |= UINT32_C(1) << i;
		else if (copy && moved_ns != 0 && copy->state <= COPY_SENT &&
			 !is_left_out(piece, copy) &&
			 copy->send_count <= MOVING_SENDS_MAX &&
			 now_ns - moved_ns < MOVING_NS)
			moving |= UINT32_C(1) << i;
	}
	return !members_hold(deps->members, durable) &&
	       members_hold(deps->members, durable | moving);
}

/* The first bytes prove nothing: the kernel of a hung peer takes them too. */
static void follow_progress(struct upload *upload, int64_t now_ns)
{
	bool moves = false;

	if (now_ns - upload->since_raw_ns < 2 * MOVING_NS)
		return;
	for (uint32_t i = 0; i < upload->piece_count && !moves; i++)
		moves = is_on_its_way(&upload->pieces[i], now_ns);
	if (!moves || (upload->slowed && !upload->slowed(upload->ctx)))
		return;
	upload->until_raw_ns = now_ns + STORAGED_PATIENCE_NS;
	for (uint32_t i = 0; i < upload->piece_count; i++)
		chunk_ids_renew(upload->deps->chunk_ids,
				upload->pieces[i].chunk);
}

static enum rfs_err why_late(struct upload *upload)
{
	if (upload->crowded_raw_ns != 0)
		return RFS_ERR_BUSY;
	for (uint32_t i = 0; i < upload->piece_count; i++)
		if (is_full_in_outage(&upload->pieces[i]))
			return RFS_ERR_NOSPC;
	return RFS_ERR_NO_QUORUM;
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct upload *upload = timer->data;
	const int64_t now_ns = clock_raw_ns();

	(void)loop;
	(void)events;
	if (is_slowed(upload, now_ns))
		upload->until_raw_ns =
			MIN(now_ns + STORAGED_PATIENCE_NS,
			    upload->since_raw_ns + SLOWED_PATIENCE_NS);
	follow_progress(upload, now_ns);
	if (now_ns > upload->until_raw_ns) {
		end_upload(upload, why_late(upload));
		maybe_free(upload);
		return;
	}
	for (uint32_t i = 0; i < upload->piece_count; i++)
		push_piece(&upload->pieces[i]);
	look_at_copies(upload); /* who counts may have changed */
	maybe_free(upload);
}

uint32_t upload_window_bytes(const struct config *config)
{
	uint64_t window = config->storage.chunk_bytes;

	if (window < UPLOAD_WINDOW_MIN_BYTES)
		return UPLOAD_WINDOW_MIN_BYTES;
	return window < COMMAND_CHUNK_MAX_BYTES ? (uint32_t)window
						: COMMAND_CHUNK_MAX_BYTES;
}

/* The upload may outlast its caller: the last copies are still being stored.
 * Returns the data's place in upload->block. */
static const uint8_t *keep_data(struct upload *upload, const void *data,
				size_t bytes, void *block)
{
	size_t capacity;

	if (block &&
	    (uintptr_t)data - (uintptr_t)block < block_capacity(block)) {
		block_hold(block);
		upload->block = block;
		return data;
	}
	upload->block = block_take(bytes, &capacity);
	CHECK(upload->block != NULL);
	return memcpy(upload->block, data, bytes);
}

/* The data is cut into pieces at the multiples of window. */
static struct upload *upload_new(uint64_t offset, uint64_t window,
				 const void *data, size_t bytes, void *block)
{
	const uint64_t count = howmany(offset % window + bytes, window);

	CHECK(bytes > 0);
	CHECK(count <= UPLOAD_PIECES_MAX);
	struct upload *upload =
		calloc(1, sizeof(*upload) + count * sizeof(struct piece));

	CHECK(upload != NULL);
	const uint8_t *at = keep_data(upload, data, bytes, block);

	while (bytes > 0) {
		struct piece *piece = &upload->pieces[upload->piece_count++];
		const uint64_t part = MIN(window - offset % window, bytes);

		piece->upload = upload;
		piece->data = at;
		piece->bytes = (uint32_t)part;
		at += part;
		offset += part;
		bytes -= part;
	}
	return upload;
}

struct upload *upload_start(struct uploads *uploads, uint64_t offset,
			    const void *data, size_t bytes, void *block,
			    struct upload_mode mode, upload_done *done,
			    void *ctx)
{
	const uint32_t window = upload_window_bytes(uploads->deps.rt->config);
	struct upload *upload =
		offset == UPLOAD_WHOLE
			? upload_new(0, COMMAND_CHUNK_MAX_BYTES, data, bytes,
				     block)
			: upload_new(offset, window, data, bytes, block);

	upload->uploads = uploads;
	upload->deps = &uploads->deps;
	if (!cascade_is_worthwhile(bytes, uploads->direct_bytes))
		upload->direct_bytes = bytes;
	uploads->direct_bytes += upload->direct_bytes;
	DL_APPEND(uploads->under_way, upload);
	upload->mode = mode;
	upload->done = done;
	upload->ctx = ctx;
	upload->since_raw_ns = clock_raw_ns();
	upload->until_raw_ns = upload->since_raw_ns + STORAGED_PATIENCE_NS;
	ev_timer_init(&upload->turn, on_turn, TURN_SEC, TURN_SEC);
	upload->turn.data = upload;
	ev_timer_start(upload->deps->rt->loop, &upload->turn);
	for (uint32_t i = 0; i < upload->piece_count; i++) {
		upload->pieces[i].put.staged = mode.stages;
		push_piece(&upload->pieces[i]);
	}
	return upload;
}

void upload_preview(struct uploads *uploads, uint64_t offset,
		    const struct loan *data, size_t arrived_bytes)
{
	const uint32_t window = upload_window_bytes(uploads->deps.rt->config);
	const size_t piece_bytes = offset == UPLOAD_WHOLE
					   ? COMMAND_CHUNK_MAX_BYTES
					   : window - offset % window;

	if (data->data.bytes <= piece_bytes &&
	    cascade_is_worthwhile(data->data.bytes, 0) &&
	    !cache_slows_writers(uploads->deps.cache))
		spread_preview(uploads->spread, data, arrived_bytes);
}

void upload_on_slowed(struct upload *upload, upload_slowed *slowed)
{
	upload->slowed = slowed;
}

void upload_abandon(struct upload *upload)
{
	end_upload(upload, RFS_ERR_CLOSED);
	maybe_free(upload);
}

struct uploads *uploads_new(const struct upload_deps *deps)
{
	struct uploads *uploads = calloc(1, sizeof(*uploads));

	if (!uploads)
		return NULL;
	uploads->deps = *deps;
	heads_init(&uploads->heads, deps->rt->loop, deps->pool);
	uploads->spread = spread_new(deps->rt, deps->members, deps->cluster);
	if (uploads->spread)
		return uploads;
	free(uploads);
	return NULL;
}

struct spread *uploads_spread(const struct uploads *uploads)
{
	return uploads->spread;
}

void uploads_stop(struct uploads *uploads)
{
	struct upload *upload, *next;

	if (!uploads)
		return;
	DL_FOREACH_SAFE (uploads->under_way, upload, next)
		upload_abandon(upload);
	heads_hurry(&uploads->heads);
}

void uploads_free(struct uploads *uploads)
{
	if (uploads)
		spread_free(uploads->spread);
	free(uploads);
}
