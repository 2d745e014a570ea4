/* Keeps a few streams, and replaces the one that was unused for longest. */
#include "storaged/server/read_ahead.h"

#include <sys/param.h>

#include "common/units.h"
#include "storaged/core/query.h"
#include "storaged/data/fetch.h"
#include "storaged/data/cache.h"

#define DISTANCE_MAX_BYTES (16 * MIB)
#define STEP_BYTES	   BUCKET_GET_MAX /* asked for together, with one request */
/* Reads of one stream overtake each other, and a mount reads the rest of a lent
 * chunk by itself. */
#define SLACK_BYTES (2 * MIB)
#define EXTENTS_MAX 512u /* looked at for one read */

static struct read_stream *find(struct read_ahead *ahead, uint64_t ino,
				uint64_t offset)
{
	for (uint32_t i = 0; i < READ_AHEAD_STREAMS; i++) {
		struct read_stream *stream = &ahead->streams[i];

		if (stream->ino == ino &&
		    offset <= stream->read_end + SLACK_BYTES &&
		    offset + SLACK_BYTES >= stream->read_end)
			return stream;
	}
	return NULL;
}

void read_ahead_missed(struct read_ahead *ahead, uint64_t ino, uint64_t offset,
		       uint64_t end)
{
	struct read_stream *oldest = &ahead->streams[0];

	if (find(ahead, ino, offset) != NULL)
		return;
	for (uint32_t i = 1; i < READ_AHEAD_STREAMS; i++)
		if (ahead->streams[i].used < oldest->used)
			oldest = &ahead->streams[i];
	*oldest = (struct read_stream){.ino = ino,
				       .start = offset,
				       .read_end = end,
				       .used = ++ahead->uses};
}

struct read_stream *read_ahead_follow(struct read_ahead *ahead, uint64_t ino,
				      uint64_t offset, uint64_t end)
{
	struct read_stream *stream =
		ahead->uses > 0 ? find(ahead, ino, offset) : NULL;

	if (stream == NULL || end <= stream->read_end)
		return NULL;
	stream->used = ++ahead->uses;
	stream->read_end = end;
	stream->asked_end = MAX(stream->asked_end, end);
	const uint64_t distance =
		MIN(2 * (end - stream->start), DISTANCE_MAX_BYTES);

	stream->goal = end + distance;
	return stream->goal >= stream->asked_end + MIN(distance / 2, STEP_BYTES)
		       ? stream
		       : NULL;
}

struct asking {
	struct read_ahead *ahead;
	struct read_stream *stream;
	uint32_t count;
};

static bool ask(void *ctx, const struct query_extent *extent)
{
	struct asking *asking = ctx;
	const struct read_ahead *ahead = asking->ahead;

	if (extent->chunk != 0 && !cache_is_here(ahead->cache, extent->chunk) &&
	    !fetch_ahead(ahead->fetch, extent->chunk, extent->sha256,
			 extent->chunk_bytes))
		return false;
	cache_used(ahead->cache, extent->chunk);
	asking->stream->asked_end = extent->offset + extent->length;
	return ++asking->count < EXTENTS_MAX;
}

void read_ahead_fetch(struct read_ahead *ahead, struct read_stream *stream,
		      struct kv *kv, uint64_t ino)
{
	struct asking asking = {.ahead = ahead, .stream = stream};

	if (query_map(kv, ino, stream->asked_end,
		      stream->goal - stream->asked_end, ask,
		      &asking) != RFS_ERR_OK)
		stream->ino = 0;
}
