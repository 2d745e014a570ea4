/* Keeping removed files that are open: the program's side of what
 * storaged/core/session/orphan_acks.h describes.
 *
 *	notice of orphans up to index i --(GRACE_NS)--> ask the program for each
 *	orphan up to i, which pins what it has open --> settle up to i
 *
 * The pause is for programs that have found an inode by name and are about to
 * use it: it still exists when they do.
 */
#include <stdatomic.h>
#include <stdlib.h>

#include "client/lib/session.h"
#include "common/os/clock.h"
#include "common/os/vmclock.h"
#include "common/units.h"
#include "proto/request_fields.h"

#define GRACE_NS	NS_PER_SEC
#define UPKEEP_LIMIT_NS (2 * NS_PER_SEC)
#define PAGE_ENTRIES	1024u

/* The keeper thread's own, once that runs. */
struct keep {
	struct raftfs_keeper program;
	uint64_t session; /* that the program was told of last */
	uint64_t settled;
	uint64_t due_index; /* 0: nothing to look at */
	int64_t due_raw_ns;
};

static int64_t upkeep_deadline_ns(void)
{
	return units_add_sat(clock_raw_ns(), UPKEEP_LIMIT_NS);
}

/* After a failure the next notice starts it again. */
static void settle(struct raftfs *fs, uint64_t index)
{
	struct keep *keep = fs->shared->keep;
	struct call call;

	if (index <= keep->settled)
		return;
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_SETTLE);
	call.request.session = keep->session;
	request_set_settled_index(&call.request, index);
	call.deadline_ns = upkeep_deadline_ns();
	if (session_run_plain(fs, &call) == RFS_ERR_OK)
		keep->settled = index;
	call_fini(&call);
}

/* Ask the program for the orphans of one page. *seen moves over those that it
 * answered for, at most to the index that is due. */
static enum rfs_err ask_program(struct keep *keep,
				const DistributedFs__FileReply *page,
				uint64_t *seen)
{
	for (size_t i = 0; i < page->n_entries; i++) {
		const DistributedFs__DirEntry *orphan = page->entries[i];

		if (orphan->cookie > keep->due_index) {
			*seen = keep->due_index;
			return RFS_ERR_OK;
		}
		enum rfs_err err =
			keep->program.removed(keep->program.ctx, orphan->ino);

		if (err != RFS_ERR_OK)
			return err;
		*seen = orphan->cookie;
	}
	return RFS_ERR_OK;
}

/* One page of orphans after *seen. False: it was the last, or something failed.
 * The page of a node that lags behind says nothing of what came later. */
static bool look_at_page(struct raftfs *fs, uint64_t *seen)
{
	struct keep *keep = fs->shared->keep;
	struct call call;
	bool more = false;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_ORPHANS);
	call.request.cookie = *seen;
	call.request.count = PAGE_ENTRIES;
	call.deadline_ns = upkeep_deadline_ns();
	if (session_run_plain(fs, &call) == RFS_ERR_OK &&
	    ask_program(keep, call.reply, seen) == RFS_ERR_OK) {
		uint64_t known_to = call.reply->raft_index < keep->due_index
					    ? call.reply->raft_index
					    : keep->due_index;

		more = !call.reply->end && *seen < keep->due_index;
		if (call.reply->end && *seen < known_to)
			*seen = known_to;
	}
	call_fini(&call);
	return more;
}

static void look_at_orphans(struct raftfs *fs)
{
	uint64_t seen = fs->shared->keep->settled;

	while (look_at_page(fs, &seen))
		settle(fs, seen);
	settle(fs, seen);
}

/* A node sends notices only to a connection that has named its session. Without
 * this, an idle program would delay every removal until its next renewal. */
static void ask_for_notices(struct raftfs *fs)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_ORPHANS);
	call.request.session = fs->shared->keep->session;
	call.request.cookie = UINT64_MAX;
	call.deadline_ns = upkeep_deadline_ns();
	(void)!session_run_plain(fs, &call);
	call_fini(&call);
}

/* Its number is the log index that opened it; no older orphan waits for it. */
static void begin_session(struct keep *keep, uint64_t session)
{
	keep->session = session;
	keep->settled = session;
	keep->due_index = 0;
}

static void turn(struct raftfs *fs)
{
	struct keep *keep = fs->shared->keep;
	uint64_t session = session_ensure(fs, upkeep_deadline_ns());

	vmclock_retry(); /* no page tells a remote mount of a late device */
	if (session == 0)
		return;
	if (session != keep->session) {
		begin_session(keep, session);
		keep->program.reopened(keep->program.ctx);
		fs->shared->channel.is_new = true;
	}
	if (atomic_exchange(&fs->shared->channel.is_new, false))
		ask_for_notices(fs);
	uint64_t notice =
		atomic_exchange(&fs->shared->channel.orphans_index, 0);
	int64_t now_ns = clock_raw_ns();

	if (keep->due_index == 0 && notice > keep->settled) {
		keep->due_index = notice;
		keep->due_raw_ns = now_ns + GRACE_NS;
	}
	if (keep->due_index == 0 || now_ns < keep->due_raw_ns)
		return;
	look_at_orphans(fs);
	keep->due_index = 0;
}

bool raftfs_keeps_files(const struct raftfs *fs)
{
	return fs->shared->channel.inflight.session.keeps_files;
}

enum rfs_err raftfs_keep_files(struct raftfs *fs,
			       const struct raftfs_keeper *keeper)
{
	fs->shared->keep = calloc(1, sizeof(*fs->shared->keep));
	if (fs->shared->keep == NULL)
		return RFS_ERR_NOMEM;
	fs->shared->keep->program = *keeper;
	fs->shared->flags = DISTRIBUTED_FS__SESSION_FLAG__SESSION_KEEPS_FILES;
	begin_session(fs->shared->keep,
		      session_ensure(fs, upkeep_deadline_ns()));
	fs->shared->turn = turn;
	return RFS_ERR_OK;
}
