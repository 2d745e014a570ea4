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
	/* the raft core's state (role, term, indexes) after its last step */
	struct raft_view view;
	struct pages *pages;
	struct work_pool *worker;
	/* The thread that reads and writes bulk data for peers that lag. One of
	 * its jobs may take minutes. */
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

	/* `configuring` is true while the raft core handles a change of the
	 * members (RAFT_EV_CONFIGURE). The core's answer is then saved in
	 * `configured`. */
	bool configuring;
	struct raft_proposal_done configured;
	struct logpage *logpage;

	/* `stepping` is true while the raft core handles an event (a step).
	 * Steps never nest, so an event that arises meanwhile waits in
	 * `posted`. `holding` is true while a new term or vote is being written
	 * to disk. Events then wait in `posted` too, and `held` keeps the
	 * effects of the step that changed term or vote. */
	bool stepping;
	bool holding;
	struct raft_effects held;
	/* The members and the lease durations of a snapshot that was just
	 * installed. The event SNAPSHOT_INSTALLED in `posted` points to them.
	 */
	struct raft_membership installed;
	struct raft_window installed_window;
	/* the value of `view` before the present step */
	struct raft_view view_before;
	struct raft_event posted[LOOP_POSTED_MAX];
	uint32_t posted_count;

	struct committime committime;
	struct compaction compaction;
	/* Raw clock time at which a majority of the nodes was last connected.
	 * It decides whether this node may be told to go on alone (rescue.h).
	 */
	int64_t majority_linked_raw_ns;
	struct condition condition;
	/* Why this node is unfit to lead, as the bits last sent to the raft
	 * core in RAFT_EV_HOST. */
	uint32_t unfit;
	uint32_t condition_checks;
	struct lag lag;
	struct dropped dropped;
	/* True if the previous run of raftd has dropped its log on purpose
	 * (dropped.h). Fetching the entries again then does not count as a
	 * repair. */
	bool log_given_up;

	/* libev watchers. */
	ev_io deadline; /* a timerfd for the raft core's next timeout */
	int64_t armed_raw_ns;
	/* Sets the timerfd `deadline` once per loop iteration. This watcher is
	 * never started; each step of the raft core triggers it with
	 * ev_feed_event(). */
	ev_prepare rearm;
	struct guard *guard; /* NULL if real-time priority is not permitted */
	ev_signal term, interrupt;
	ev_timer heartbeat; /* sends signs of life to the supervisor */
	ev_timer condition_timer;
	/* Limits the time for passing leadership to another node before raftd
	 * stops. */
	ev_timer stop_timeout;
	bool stopping;
	struct stall stall;
};

#endif
