/* Finds the connections that read at a high rate ("streams"), with a leaky
 * bucket for each connection, and keeps them in a list by age. */
#include "storaged/core/streams.h"

#include <stddef.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/units.h"

#define BUCKET_NS    (500 * NS_PER_MS)
#define BUCKET_BYTES ((int64_t)MIB)
#define BEGIN_NS     (BUCKET_NS / 4)
#define COUNT_NS     (20 * NS_PER_MS)

#define SAMPLE_MIN_BYTES (4 * MIB)
#define SAMPLE_MAX_BYTES (64 * MIB)
#define SAMPLE_PAUSE_NS	 NS_PER_SEC
/* A client that writes to the leader is moved to a follower only if it competes
 * with the Raft log for the leader's link. The leader's log traffic must be at
 * least this many thousandths of the client's traffic. */
#define LOG_PERMILLE 5

void streams_remove(struct streams *streams, struct stream *stream)
{
	if (stream->prev != NULL)
		DL_DELETE(streams->oldest, stream);
	stream->prev = NULL;
}

static void remove_if_ended(struct streams *streams, struct stream *stream,
			    int64_t now_ns)
{
	if (stream->prev != NULL && now_ns >= stream->until_ns &&
	    !streams->has_backlog(stream))
		streams_remove(streams, stream);
}

static void add_stream(struct streams *streams, struct stream *stream,
		       int64_t now_ns)
{
	if (stream->prev != NULL)
		return;
	stream->since_ns = stream->count_ns = now_ns;
	CHECK(streams->oldest == NULL || streams->oldest->prev != NULL);
	DL_APPEND(streams->oldest, stream);
}

uint32_t streams_count(struct streams *streams, int64_t now_ns)
{
	struct stream *stream, *next;
	uint32_t count = 0;

	DL_FOREACH_SAFE (streams->oldest, stream, next) {
		remove_if_ended(streams, stream, now_ns);
		count += stream->prev != NULL;
	}
	return count;
}

/* Counts the older connections that read at a high rate and so compete with
 * this one. Those that have not read since this one began are left out, unless
 * data still waits to be sent to them. */
static uint32_t count_older(struct streams *streams,
			    const struct stream *stream, int64_t now_ns)
{
	uint32_t count = 0;

	for (const struct stream *older = streams->oldest; older != stream;
	     older = older->next)
		count += (older->read_ns >= stream->since_ns &&
			  now_ns < older->until_ns) ||
			 streams->has_backlog(older);
	return count;
}

bool streams_read(struct streams *streams, struct stream *stream,
		  uint32_t bytes, int64_t now_ns)
{
	const uint32_t told_count = stream->older_count;

	remove_if_ended(streams, stream, now_ns);
	stream->read_ns = now_ns;
	stream->until_ns = MAX(stream->until_ns, now_ns) +
			   bytes * BUCKET_NS / BUCKET_BYTES;
	stream->until_ns = MIN(stream->until_ns, now_ns + BUCKET_NS);
	if (stream->until_ns >= now_ns + BEGIN_NS)
		add_stream(streams, stream, now_ns);
	if (stream->prev == NULL || now_ns < stream->count_ns)
		return false;
	stream->count_ns = now_ns + COUNT_NS;
	stream->older_count = count_older(streams, stream, now_ns);
	return stream->older_count > 0 || told_count > 0;
}

static bool is_better_at_follower(const struct stream *stream,
				  struct streams_totals totals,
				  uint32_t follower_count)
{
	const uint64_t log_bytes = totals.log_bytes - stream->before.log_bytes;
	const uint64_t cascaded_bytes =
		totals.cascaded_bytes - stream->before.cascaded_bytes;

	return stream->written_bytes >= SAMPLE_MIN_BYTES &&
	       log_bytes * follower_count >=
		       stream->written_bytes / 1000 * LOG_PERMILLE &&
	       cascaded_bytes >= stream->written_bytes / 4 * 3;
}

bool streams_write(struct stream *stream, uint32_t bytes,
		   struct streams_totals totals, uint32_t follower_count,
		   int64_t now_ns)
{
	const bool goes_on = stream->written_bytes > 0 &&
			     now_ns - stream->written_ns < SAMPLE_PAUSE_NS;
	const bool moves = goes_on && is_better_at_follower(stream, totals,
							    follower_count);

	if (!goes_on || moves || stream->written_bytes >= SAMPLE_MAX_BYTES) {
		stream->before = totals;
		stream->written_bytes = 0;
	}
	stream->written_bytes += bytes;
	stream->written_ns = now_ns;
	return moves;
}

bool streams_claim(struct streams *streams, struct stream *stream,
		   uint32_t below, int64_t now_ns)
{
	if (streams_count(streams, now_ns) >= below)
		return false;
	stream->until_ns = now_ns + BUCKET_NS;
	add_stream(streams, stream, now_ns);
	return true;
}
