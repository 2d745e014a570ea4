/* The parts of one raftd, and the state that connects them. */
#ifndef RAFTFS_RAFTD_LOOP_STATE_H
#define RAFTFS_RAFTD_LOOP_STATE_H

#include <ev.h>

#include "common/os/stall.h"
#include "common/os/work.h"
#include "proto/control_server.h"
#include "proto/reports.h"
#include "raftd/changes.h"
#include "raftd/storage.h"
#include "raftd/committime.h"
#include "raftd/compaction.h"
#include "raftd/condition.h"
#include "raftd/core/raft.h"
#include "raftd/dropped.h"
#include "raftd/guard.h"
#include "raftd/lag.h"
#include "raftd/logpage.h"
#include "raftd/memofile.h"
#include "raftd/pages.h"
#include "raftd/peers.h"
#include "raftd/questions.h"
#include "raftd/logreads.h"
#include "raftd/disk/disk.h"
#include "raftd/disk/hardstate_writer.h"
#include "raftd/disk/scrub.h"
#include "raftd/transfer.h"

#define LOOP_POSTED_MAX 128

struct loop {
	struct ev_loop *ev;
	const struct config *config;
	uint64_t incarnation;
	char dir[CONFIG_PATH_MAX + 16]; /* raftd's directory in data_dir */

	struct raft *raft;
	struct raft_view view; /* after the last step */
	struct pages *pages;
	struct work_pool *worker;
	/* Works for peers that lag; a job may take minutes. */
	struct work_pool *bulk_worker;
	struct disk *disk;
	struct logreads *logreads;
	/* Raw time since which the disk has no room for proposals; 0 while it
	 * has room. */
	int64_t no_room_raw_ns;
	struct scrub *scrub;
	struct hardstate_file *hardstate_file;
	struct hardstate hardstate;
	struct hardstate_writer *hardstate_writer;
	struct memofile *memofile;
	struct peers *peers;
	struct storage *storage;
	struct transfer *transfer;
	struct changes changes;
	struct control_server *control;
	struct questions questions;
	struct reports *reports;

	/* `configuring` is true during the step of a RAFT_EV_CONFIGURE, whose
	 * answer goes to `configured`. */
	bool configuring;
	struct raft_proposal_done configured;
	struct logpage *logpage;

	/* Steps never nest: an event that arises inside a step waits in
	 * `posted`. Events also wait there while term and vote are being
	 * written. Meanwhile, `held` keeps the effects of the step that changed
	 * term or vote. */
	bool stepping;
	bool holding;
	struct raft_effects held;
	/* A posted SNAPSHOT_INSTALLED points to these. */
	struct raft_membership installed;
	struct raft_window installed_window;
	struct raft_view view_before; /* the view before the present step */
	struct raft_event posted[LOOP_POSTED_MAX];
	uint32_t posted_count;

	struct committime committime;
	struct compaction compaction;
	/* Raw time at which a majority was last connected (rescue.h). */
	int64_t majority_linked_raw_ns;
	struct condition condition;
	uint32_t unfit; /* the bits of the last RAFT_EV_HOST */
	uint32_t condition_checks;
	struct lag lag;
	struct dropped dropped;
	/* The previous run gave its log up (dropped.h), so refilling the log
	 * does not count as a repair. */
	bool log_given_up;

	/* Watchers. */
	ev_io deadline; /* a timerfd */
	int64_t armed_raw_ns;
	/* Sets `deadline` once per loop turn. It is never started; each step
	 * feeds it an event. */
	ev_prepare rearm;
	struct guard *guard; /* NULL if real-time priority is not permitted */
	ev_signal term, interrupt;
	ev_timer heartbeat; /* to the supervisor */
	ev_timer condition_timer;
	ev_timer stop_timeout; /* limits the hand-over before a stop */
	bool stopping;
	struct stall stall;
};

#endif
