/* Feeds core/snapshot_trust.h with the node's replies, and adds the proofs that
 * depend on the kind of mount. */
#include "client/mount/cache/snapshots.h"

#include "common/os/clock.h"
#include "common/pastino.h"
#include "common/treehash.h"

void snapshots_init(struct snapshots *snapshots, struct raftfs *fs,
		    struct nodepages *pages)
{
	*snapshots = (struct snapshots){.fs = fs, .pages = pages};
	pthread_mutex_init(&snapshots->lock, NULL);
}

void snapshots_hear(struct snapshots *snapshots, const struct call *call)
{
	const DistributedFs__FileReply *reply = call->reply;

	if (reply == NULL || call->mutation)
		return;
	/* A lookup may lead into a snapshot. */
	const uint64_t ino = reply->snapshot_id != 0 && reply->attr != NULL
				     ? reply->attr->ino
				     : call->request.ino;

	if (!pastino_is(ino) ||
	    (reply->snapshot_id == 0 && pastino_is_fixed(ino)))
		return;
	pthread_mutex_lock(&snapshots->lock);
	snapshot_trust_hear(&snapshots->trust,
			    &(struct snapshot_trust_word){
				    .tag = pastino_tag(ino),
				    .id = reply->snapshot_id,
				    .index = reply->snapshot_read_index,
				    .asked_ns = call->began_boot_ns,
			    });
	pthread_mutex_unlock(&snapshots->lock);
}

/* Each command that makes or removes a snapshot marks /.raftfs/snapshots in the
 * coherence page (M1). */
static bool is_unmarked(struct nodepages *pages, uint64_t index)
{
	struct nodepages_stripe *stripe;

	if (!nodepages_begin(pages, &stripe))
		return false;
	const bool is_same = nodepages_same(
		stripe, treehash_inode(PASTINO_SNAPSHOTS), index);

	nodepages_end(stripe, is_same);
	return is_same;
}

/* A snapshot's name is always looked up, because it may be given to another
 * snapshot at any time. A cached answer brings no ticket, so the library must
 * still have it. */
static bool remote_may_use(struct raftfs *fs, const struct cache_rest *rest)
{
	const bool is_snapshot_name = rest->ino == PASTINO_SNAPSHOTS &&
				      rest->hash != treehash_inode(rest->ino);

	return !is_snapshot_name &&
	       tickets_get(&fs->shared->tickets, rest->ino) != 0;
}

bool snapshots_prove(struct snapshots *snapshots, const struct cache_rest *rest)
{
	pthread_mutex_lock(&snapshots->lock);
	const uint64_t index = snapshot_trust_proves(
		&snapshots->trust, rest->ino, rest->index, clock_boot_ns());

	pthread_mutex_unlock(&snapshots->lock);
	if (index != 0 && !session_is_remote(snapshots->fs))
		return is_unmarked(snapshots->pages, index);
	const bool is_proven =
		index != 0 && remote_may_use(snapshots->fs, rest);

	nodepages_note(snapshots->pages, is_proven);
	return is_proven;
}

int64_t snapshots_attr_ns(struct snapshots *snapshots, uint64_t ino,
			  int64_t now_ns)
{
	pthread_mutex_lock(&snapshots->lock);
	const int64_t left_ns =
		snapshot_trust_left_ns(&snapshots->trust, ino, now_ns);

	pthread_mutex_unlock(&snapshots->lock);
	return left_ns;
}

int64_t snapshots_name_ns(struct snapshots *snapshots, uint64_t dir,
			  int64_t now_ns)
{
	return dir == PASTINO_SNAPSHOTS
		       ? 0
		       : snapshots_attr_ns(snapshots, dir, now_ns);
}
