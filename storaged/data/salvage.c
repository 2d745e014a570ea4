/* Gathers the images of a chunk from all members, and judges them on a worker.
 */
#include "storaged/data/salvage.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/work.h"
#include "common/units.h"
#include "storaged/core/command.h"
#include "storaged/core/copies/assemble.h"
#include "storaged/core/machine.h"
#include "storaged/counters.h"
#include "storaged/log/submit.h"
#include "storaged/peer/cluster.h"
#include "storaged/peer/members.h"
#include "storaged/disk/rawcopy.h"

#define SILENCE_NS (5 * NS_PER_SEC)
#define LOOK_SEC   1.0

#define WRONG_BYTES_MAX 8u /* of a hash: one word of memory */

/* --- this node's image --- */

struct reading {
	struct work work; /* first: a work is its reading */
	struct rawcopy_reader reader;
	uint64_t chunk;
	struct pack_place place;
	enum rfs_err err;
	struct bytes image;
	salvage_image_done *done;
	void *ctx;
};

static void read_image(struct work *work)
{
	struct reading *r = (struct reading *)work;

	r->err = rawcopy_read(&r->reader, r->chunk, &r->place, &r->image);
	if (rawcopy_is_out(r->reader.chunks, r->chunk))
		r->err = RFS_ERR_CLOSED;
}

static void on_image_read(struct work *work)
{
	struct reading *r = (struct reading *)work;

	r->done(r->ctx, r->err == RFS_ERR_CORRUPT ? RFS_ERR_OK : r->err,
		r->image.data, r->image.bytes);
	rawcopy_reader_fini(&r->reader);
	free(r);
}

void salvage_read_image(const struct salvage_deps *deps, uint64_t chunk,
			salvage_image_done *done, void *ctx)
{
	struct reading *reading = malloc(sizeof(*reading));

	CHECK(reading != NULL);
	*reading = (struct reading){
		.work = {.run = read_image, .done = on_image_read},
		.reader = {.chunks = deps->chunks, .packs = deps->packs},
		.chunk = chunk,
		.place = packs_locate(deps->packs, chunk),
		.done = done,
		.ctx = ctx,
	};
	work_submit(deps->pool, &reading->work);
}

/* --- one chunk --- */

/* A request for an image; it may outlive its salvage. */
struct request {
	struct salvage *salvage; /* NULL: it has stopped waiting */
	uint32_t place;		 /* in the list of members */
};

struct salvage {
	struct work work; /* first: a work is its salvage */
	const struct salvage_deps *deps;
	uint64_t chunk;
	uint32_t bytes;
	uint8_t sha256[HASH_BYTES];
	salvage_done *done;
	void *ctx;

	struct members members;
	struct request *requests[CONFIG_NODES_MAX];
	struct bytes images[CONFIG_NODES_MAX];
	uint32_t waiting_count;
	struct ev_timer silence;
	int64_t asked_raw_ns;
	bool lacks_answer;

	enum { FOUND_NOTHING, FOUND_BLOCKS, FOUND_WRONG_HASH } found;
	uint8_t *data;
	uint8_t true_sha256[HASH_BYTES];
};

static void finish(struct salvage *s, enum rfs_err err)
{
	s->done(s->ctx, err, s->data, s->true_sha256);
	for (uint32_t i = 0; i < s->members.count; i++)
		free((void *)s->images[i].data);
	free(s->data);
	free(s);
}

/* Other data has such a hash with a chance of 2^-168, so the few wrong bytes
 * are the hash's. */
static bool has_right_hash(void *ctx, const uint8_t *data, uint32_t bytes)
{
	const struct salvage *s = ctx;
	uint8_t sha256[HASH_BYTES];
	uint32_t wrong_bytes = 0;

	hash_bytes(data, bytes, sha256);
	for (uint32_t i = 0; i < HASH_BYTES; i++)
		wrong_bytes += sha256[i] != s->sha256[i];
	return wrong_bytes <= WRONG_BYTES_MAX;
}

static bool assemble_images(struct salvage *s)
{
	struct assemble job = {.chunk = s->chunk,
			       .bytes = s->bytes,
			       .copy_count = s->members.count,
			       .has_right_hash = has_right_hash,
			       .ctx = s};
	struct chunkfile file;

	for (uint32_t i = 0; i < s->members.count; i++) {
		job.copies[i] = rawcopy_data(s->chunk, s->images[i]);
		if (job.block_sums == NULL && job.copies[i].bytes > 0 &&
		    !(s->chunk & MACHINE_CHUNK_INLINE) &&
		    chunkfile_decode(s->images[i].data, s->chunk, &file) ==
			    RFS_ERR_OK &&
		    file.bytes == s->bytes &&
		    memcmp(file.sha256, s->sha256, HASH_BYTES) == 0)
			job.block_sums = file.block_crc;
	}
	return assemble_chunk(&job, s->data);
}

/* True: enough nodes have the same intact data, now in s->data. A file names
 * the hash that it was written for, so two are enough if no other contradicts.
 * A record does not, and a minority may have those of a lost history. */
static bool find_agreement(struct salvage *s)
{
	const uint8_t *intact[CONFIG_NODES_MAX] = {NULL};
	uint32_t all = 0, equal = 0;

	for (uint32_t i = 0; i < s->members.count; i++) {
		if (!rawcopy_is_intact(s->chunk, s->bytes, s->sha256,
				       s->images[i]))
			continue;
		intact[i] = rawcopy_data(s->chunk, s->images[i]).data;
		memcpy(s->data, intact[i], s->bytes);
		equal = UINT32_C(1) << i;
		all |= equal;
		for (uint32_t k = 0; k < i; k++)
			if (intact[k] &&
			    !memcmp(intact[k], intact[i], s->bytes))
				equal |= UINT32_C(1) << k;
		if (members_decide(&s->members, equal))
			return true;
	}
	return !(s->chunk & MACHINE_CHUNK_INLINE) && equal == all &&
	       __builtin_popcount(equal) >= 2;
}

static void judge_images(struct work *work)
{
	struct salvage *s = (struct salvage *)work;

	if (!assemble_images(s) && !find_agreement(s))
		return;
	hash_bytes(s->data, s->bytes, s->true_sha256);
	s->found = memcmp(s->true_sha256, s->sha256, HASH_BYTES) == 0
			   ? FOUND_BLOCKS
			   : FOUND_WRONG_HASH;
}

static void on_rehashed(void *ctx, enum rfs_err err,
			const struct machine_result *result)
{
	struct salvage *s = ctx;

	if (err != RFS_ERR_OK || result->err != RFS_ERR_OK) {
		finish(s, RFS_ERR_CLOSED);
		return;
	}
	log_warn("chunk %016" PRIx64 ": its data is intact, so its hash was "
		 "corrected; test the memory of the node that wrote it",
		 s->chunk);
	s->deps->counters->hashes_corrected++;
	finish(s, RFS_ERR_OK);
}

static void correct_hash(struct salvage *s)
{
	uint8_t hashes[2 * HASH_BYTES];
	const struct command command = {.op = COMMAND_REHASH,
					.target = s->chunk,
					.data = {hashes, sizeof(hashes)}};

	if (s->deps->has_stopped) {
		finish(s, RFS_ERR_CLOSED);
		return;
	}
	memcpy(hashes, s->sha256, HASH_BYTES);
	memcpy(hashes + HASH_BYTES, s->true_sha256, HASH_BYTES);
	submit_command(s->deps->submit, &command, on_rehashed, s);
}

static void on_judged(struct work *work)
{
	struct salvage *s = (struct salvage *)work;

	if (s->found == FOUND_WRONG_HASH) {
		correct_hash(s);
	} else if (s->found == FOUND_BLOCKS) {
		log_notice("chunk %016" PRIx64 ": assembled from sound blocks",
			   s->chunk);
		finish(s, RFS_ERR_OK);
	} else {
		finish(s, s->lacks_answer ? RFS_ERR_CLOSED : RFS_ERR_NOENT);
	}
}

static void stop_waiting(struct salvage *s)
{
	ev_timer_stop(s->deps->rt->loop, &s->silence);
	for (uint32_t i = 0; i < s->members.count; i++) {
		if (s->requests[i] == NULL)
			continue;
		s->requests[i]->salvage = NULL;
		s->lacks_answer = true;
	}
	s->work = (struct work){.run = judge_images, .done = on_judged};
	work_submit(s->deps->pool, &s->work);
}

static int64_t silent_ns(const struct salvage *s, uint32_t place)
{
	const struct flow_window *window =
		cluster_gets(s->deps->cluster, s->members.list[place].node.id);
	const int64_t now_ns = clock_raw_ns();

	return window ? flow_window_silent_ns(window, s->asked_raw_ns, now_ns)
		      : now_ns - s->asked_raw_ns;
}

static void on_silence(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct salvage *s = timer->data;

	(void)loop;
	(void)events;
	for (uint32_t i = 0; i < s->members.count; i++)
		if (s->requests[i] && silent_ns(s, i) < SILENCE_NS)
			return;
	stop_waiting(s);
}

static void on_image(void *ctx, enum rfs_err err, const void *image,
		     size_t bytes)
{
	const struct request request = *(struct request *)ctx;
	struct salvage *s = request.salvage;

	free(ctx);
	if (s == NULL)
		return;
	s->requests[request.place] = NULL;
	if (err == RFS_ERR_OK && bytes > 0) {
		uint8_t *kept = malloc(bytes);

		CHECK(kept != NULL);
		memcpy(kept, image, bytes);
		s->images[request.place].data = kept;
		s->images[request.place].bytes = bytes;
	}
	s->lacks_answer |= err != RFS_ERR_OK && err != RFS_ERR_NOENT;
	if (--s->waiting_count == 0)
		stop_waiting(s);
}

static void request_image(struct salvage *s, uint32_t place)
{
	const struct salvage_deps *deps = s->deps;
	const uint32_t node = s->members.list[place].node.id;
	struct request *request = malloc(sizeof(*request));

	CHECK(request != NULL);
	*request = (struct request){s, place};
	s->requests[place] = request;
	s->waiting_count++;
	if (node == runtime_self(deps->rt))
		salvage_read_image(deps, s->chunk, on_image, request);
	else if (cluster_get_image(deps->cluster, node, s->chunk, s->bytes,
				   on_image, request) != RFS_ERR_OK)
		on_image(request, RFS_ERR_CLOSED, NULL, 0);
}

void salvage_start(const struct salvage_deps *deps, uint64_t chunk,
		   const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		   salvage_done *done, void *ctx)
{
	struct salvage *s = malloc(sizeof(*s));

	CHECK(s != NULL);
	*s = (struct salvage){.deps = deps,
			      .chunk = chunk,
			      .bytes = bytes,
			      .done = done,
			      .ctx = ctx,
			      .members = *deps->members,
			      .waiting_count = 1, /* for the loop below */
			      .data = malloc(bytes)};
	CHECK(s->data != NULL);
	memcpy(s->sha256, sha256, HASH_BYTES);
	s->asked_raw_ns = clock_raw_ns();
	ev_timer_init(&s->silence, on_silence, LOOK_SEC, LOOK_SEC);
	s->silence.data = s;
	ev_timer_start(deps->rt->loop, &s->silence);
	for (uint32_t i = 0; i < s->members.count; i++)
		request_image(s, i);
	if (--s->waiting_count == 0)
		stop_waiting(s);
}
