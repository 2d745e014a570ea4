/* Records which snapshots the node has confirmed, and until when. */
#include "client/mount/core/snapshot_trust.h"

#include <sys/param.h>

#include "common/check.h"
#include "common/pastino.h"

/* Returns trust->count if the tag has no record. */
static size_t place_of(const struct snapshot_trust *trust, uint64_t tag)
{
	size_t at = 0;

	while (at < trust->count && trust->records[at].tag != tag)
		at++;
	return at;
}

static size_t free_place(struct snapshot_trust *trust)
{
	size_t oldest = 0;

	if (trust->count < SNAPSHOT_TRUST_MAX)
		return trust->count++;
	for (size_t at = 1; at < trust->count; at++)
		if (trust->records[at].until_ns <
		    trust->records[oldest].until_ns)
			oldest = at;
	return oldest;
}

static struct snapshot_trust_record
first_record(const struct snapshot_trust_word *word)
{
	return (struct snapshot_trust_record){
		.tag = word->tag,
		.id = word->id,
		.since_index = word->index,
		.newest_index = word->index,
		.until_ns = word->asked_ns + SNAPSHOT_TRUST_NS,
	};
}

static void update(struct snapshot_trust_record *record,
		   const struct snapshot_trust_word *word)
{
	if (word->id == 0) {
		record->until_ns = 0;
	} else if (word->tag == 0) {
		if (word->asked_ns >= record->until_ns)
			*record = first_record(word);
	} else if (word->id != record->id) {
		/* A client's export can change without a log entry. */
		const uint64_t after_index = record->newest_index + 1;

		*record = first_record(word);
		record->since_index = MAX(word->index, after_index);
	} else {
		record->newest_index = MAX(record->newest_index, word->index);
		record->until_ns = MAX(record->until_ns,
				       word->asked_ns + SNAPSHOT_TRUST_NS);
	}
}

void snapshot_trust_hear(struct snapshot_trust *trust,
			 const struct snapshot_trust_word *word)
{
	const size_t at = place_of(trust, word->tag);

	if (at < trust->count)
		update(&trust->records[at], word);
	else if (word->id != 0)
		trust->records[free_place(trust)] = first_record(word);
}

/* Returns NULL unless the inode's tree is confirmed. */
static const struct snapshot_trust_record *
confirmed(const struct snapshot_trust *trust, uint64_t ino, int64_t now_ns)
{
	CHECK(pastino_is(ino));
	const size_t at = place_of(trust, pastino_tag(ino));

	return at < trust->count && ino != PASTINO_AT &&
			       now_ns < trust->records[at].until_ns
		       ? &trust->records[at]
		       : NULL;
}

int64_t snapshot_trust_left_ns(const struct snapshot_trust *trust, uint64_t ino,
			       int64_t now_ns)
{
	const struct snapshot_trust_record *record =
		confirmed(trust, ino, now_ns);

	return record != NULL ? record->until_ns - now_ns : 0;
}

uint64_t snapshot_trust_proves(const struct snapshot_trust *trust, uint64_t ino,
			       uint64_t index, int64_t now_ns)
{
	const struct snapshot_trust_record *record =
		confirmed(trust, ino, now_ns);

	if (record == NULL || index < record->since_index)
		return 0;
	return record->tag == 0 ? index : record->newest_index;
}
