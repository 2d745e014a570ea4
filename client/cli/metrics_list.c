/* The series, in the order in which they are printed. */
#include "client/cli/metrics_list.h"

#define SUPERVISOR(field, name, help)                                          \
	{                                                                      \
		METRICS_SUPERVISOR, field, name, NULL, help                    \
	}
#define CHILD(field, name, help)                                               \
	{                                                                      \
		METRICS_CHILD, field, name, NULL, help                         \
	}
#define CLOCK(field, name, help)                                               \
	{                                                                      \
		METRICS_CLOCK, field, name, NULL, help                         \
	}
#define CLOCK_BY(field, name, label, help)                                     \
	{                                                                      \
		METRICS_CLOCK, field, name, label, help                        \
	}
#define CLOCK_PEER(field, name, help)                                          \
	{                                                                      \
		METRICS_CLOCK_PEER, field, name, NULL, help                    \
	}
#define RAFT(field, name, help)                                                \
	{                                                                      \
		METRICS_RAFT, field, name, NULL, help                          \
	}
#define RAFT_BY(field, name, label, help)                                      \
	{                                                                      \
		METRICS_RAFT, field, name, label, help                         \
	}
#define RAFT_PEER(field, name, help)                                           \
	{                                                                      \
		METRICS_RAFT_PEER, field, name, NULL, help                     \
	}
#define STORAGE(field, name, help)                                             \
	{                                                                      \
		METRICS_STORAGE, field, name, NULL, help                       \
	}
#define STORAGE_BY(field, name, label, help)                                   \
	{                                                                      \
		METRICS_STORAGE, field, name, label, help                      \
	}

const struct metrics_row metrics_rows[] = {
	SUPERVISOR("uptime_ns", "supervisor_uptime_seconds",
		   "Time since the supervisor started."),
	CHILD("uptime_ns", "daemon_uptime_seconds",
	      "Time since the daemon was last started."),
	CHILD("restarts", "daemon_restarts_total",
	      "Restarts by the supervisor."),

	/* --- time: how good, by which parts --- */
	CLOCK("bound_ns", "clock_bound_seconds",
	      "Half width of the interval that contains cluster time."),
	CLOCK_BY("part_delay_ns", "clock_bound_part_seconds", "part=\"delay\"",
		 "Parts of the bound."),
	CLOCK_BY("part_dispersion_ns", "clock_bound_part_seconds",
		 "part=\"dispersion\"", ""),
	CLOCK_BY("part_drift_ns", "clock_bound_part_seconds", "part=\"drift\"",
		 ""),
	CLOCK_BY("part_unslewed_ns", "clock_bound_part_seconds",
		 "part=\"unslewed\"", ""),
	CLOCK("drift_ppb", "clock_drift_ratio",
	      "Rate of cluster time against this node's raw clock, less 1."),
	CLOCK("age_ns", "clock_age_seconds", "Age of the published clock."),
	CLOCK("epoch", "clock_epoch",
	      "Raft term of the leader that carries cluster time."),
	CLOCK("stratum", "clock_stratum",
	      "Distance from the node that carries cluster time, which has 1; "
	      "0: no bound."),
	CLOCK("poll_ns", "clock_poll_seconds",
	      "Present interval between measurements."),
	CLOCK("corrected_ns", "clock_corrected_seconds",
	      "Corrections within the last hour."),
	CLOCK("corrections_held", "clock_corrections_held_total",
	      "Corrections limited by max_correction."),
	/* --- and what it costs --- */
	CLOCK_BY("packets_in", "clock_packets_total", "direction=\"in\"",
		 "Time packets."),
	CLOCK_BY("packets_out", "clock_packets_total", "direction=\"out\"", ""),
	CLOCK_BY("refused_mac", "clock_packets_refused_total", "reason=\"mac\"",
		 "Packets dropped unanswered."),
	CLOCK_BY("refused_replay", "clock_packets_refused_total",
		 "reason=\"replay\"", ""),
	CLOCK_BY("refused_rate", "clock_packets_refused_total",
		 "reason=\"rate\"", ""),
	CLOCK_BY("refused_other", "clock_packets_refused_total",
		 "reason=\"other\"", ""),
	CLOCK("cpu_ns", "clock_cpu_seconds_total",
	      "Processor time of timesyncd."),
	/* --- each peer's clock --- */
	CLOCK_PEER("offset_ns", "clock_peer_offset_seconds",
		   "The peer's clock minus ours."),
	CLOCK_PEER("delay_ns", "clock_peer_delay_seconds",
		   "Round trip of the exchange in use."),
	CLOCK_PEER("floor_ns", "clock_peer_delay_floor_seconds",
		   "Shortest recent round trip; 0: none yet."),
	CLOCK_PEER("jitter_ns", "clock_peer_jitter_seconds",
		   "Variation of the offset."),
	CLOCK_PEER("drift_ppb", "clock_peer_drift_ratio",
		   "Rate of its clock against ours, less 1."),
	CLOCK_PEER("age_ns", "clock_peer_age_seconds",
		   "Time since its last answer; below 0: never."),
	CLOCK_PEER("reach", "clock_peer_reach",
		   "The last eight exchanges, one bit each."),
	CLOCK_PEER("truechimer", "clock_peer_truechimer",
		   "1: its interval agrees with the majority's."),
	CLOCK_PEER("asked", "clock_peer_requests_total", "Requests sent."),
	CLOCK_PEER("answered", "clock_peer_answers_total",
		   "Requests that were answered."),
	CLOCK_PEER("timeouts", "clock_peer_timeouts_total",
		   "Requests without an answer in time."),
	CLOCK_PEER("rejected", "clock_peer_rejected_total",
		   "Answers that were rejected."),
	CLOCK_PEER("withheld", "clock_peer_withheld_total",
		   "Answers that were too slow to correct the clock."),
	CLOCK_PEER("served", "clock_peer_served_total",
		   "Exchanges that the peer began and reported."),
	CLOCK_PEER("doubted", "clock_peer_doubted_total",
		   "Answers far slower than TCP."),
	CLOCK_PEER("doubtful", "clock_peer_doubtful",
		   "1: its time packets are repeatedly far slower than TCP."),
	CLOCK_PEER("tcp_rtt_ns", "clock_peer_tcp_rtt_seconds",
		   "Shortest round trip of TCP to it; 0: not known."),

	/* --- consensus --- */
	RAFT("term", "raft_term", "Current term."),
	RAFT("commit_index", "raft_commit_index", "Last entry committed."),
	RAFT("last_index", "raft_last_index", "Last entry in the log."),
	RAFT("first_index", "raft_first_index",
	     "First entry that is not compacted."),
	RAFT("lease_valid", "raft_lease_valid", "1: reads need no message."),
	RAFT("election_timeout_ns", "raft_election_timeout_seconds",
	     "Silence of the leader that starts an election."),
	RAFT("heartbeat_ns", "raft_heartbeat_seconds",
	     "Interval of heartbeats."),
	RAFT("rtt_quorum_ns", "raft_quorum_rtt_seconds",
	     "Round trip to a quorum, high side; 0: not measured."),
	RAFT("leader_silence_ns", "raft_leader_silence_seconds",
	     "Usual longest silence of the leader; 0: not known."),
	RAFT("elections_started", "raft_elections_started_total",
	     "Times it stood for election."),
	RAFT("elections_won", "raft_elections_won_total",
	     "Times it became leader."),
	RAFT("handed_over", "raft_hand_overs_total",
	     "Times it handed leadership over because it was not fit to lead."),
	RAFT_BY("reads_by_lease", "raft_reads_total", "by=\"lease\"",
		"Reads that raftd allowed."),
	RAFT_BY("reads_by_quorum", "raft_reads_total", "by=\"quorum\"", ""),
	RAFT("commits_waited_lease", "raft_commits_waited_lease_total",
	     "Commits that waited for an old leader's lease to end."),
	RAFT("reader_leases", "raft_reader_leases_total",
	     "Leases granted to other nodes, by which they answer reads."),
	RAFT("commits_waited_reader", "raft_commits_waited_reader_total",
	     "Commits that waited for a node with such a lease."),
	RAFT("stamps_disagreed", "raft_stamps_disagreed_total",
	     "Entries whose stamp was outside this node's interval."),
	RAFT("messages_sent", "raft_messages_sent_total", "Messages to peers."),
	RAFT("messages_dropped", "raft_messages_dropped_total",
	     "Malformed messages."),
	RAFT("fsyncs", "raft_fsyncs_total", "Syncs of the log."),
	RAFT("fsync_p50_ns", "raft_fsync_median_seconds",
	     "Median duration of a sync."),
	RAFT("fsync_p99_ns", "raft_fsync_p99_seconds",
	     "99th percentile of the duration of a sync."),
	RAFT("wal_bytes", "raft_wal_bytes", "Size of the log on disk."),
	RAFT("disk_full", "raft_disk_full",
	     "1: the disk is full, and the log cannot grow."),
	RAFT("repairs", "raft_repairs_total",
	     "Times a damaged log was filled again from peers."),
	RAFT("scrubs", "raft_scrubs_total",
	     "Times the whole log was read back."),
	RAFT("scrub_bad", "raft_scrub_bad_total",
	     "Damaged places found in the log."),
	RAFT("scrub_mended", "raft_scrub_mended_total",
	     "Damaged places that were repaired in place."),
	RAFT("loop_stalls_long", "raft_loop_stalls_total",
	     "Times the main loop was delayed by more than 50 ms."),
	RAFT("loop_stall_max_ns", "raft_loop_stall_max_seconds",
	     "Longest delay of the main loop."),
	RAFT_PEER("connected", "raft_peer_connected",
		  "1: there is a connection to it."),
	RAFT_PEER("rtt_ns", "raft_peer_rtt_seconds", "Round trip of messages."),
	RAFT_PEER("match_index", "raft_peer_match_index",
		  "Leader: last entry known to be in its log."),
	RAFT_PEER("disk_ns", "raft_peer_disk_seconds",
		  "Leader: time until an entry is durable there."),

	/* --- files --- */
	STORAGE("applied_index", "storage_applied_index",
		"Last entry applied to the tree."),
	STORAGE("files", "storage_files", "Inodes in the tree."),
	STORAGE("bytes", "storage_bytes", "Logical size of all files."),
	STORAGE("chunks", "storage_chunks", "Chunks of data in use."),
	STORAGE("chunk_bytes", "storage_chunk_bytes",
		"Size of the chunks on this disk."),
	STORAGE("chunks_missing", "storage_chunks_missing",
		"Chunks that this node still lacks."),
	STORAGE("chunks_fetched", "storage_chunks_fetched_total",
		"Chunks fetched from a peer, because they were missing or "
		"damaged here."),
	STORAGE("chunks_bad", "storage_chunks_bad_total",
		"Damaged chunks found here."),
	STORAGE("state_scans", "storage_state_scans_total",
		"Scans of the whole state that found it sound."),
	STORAGE("state_scan_age_ns", "storage_state_scan_age_seconds",
		"Time since the last scan."),
	STORAGE("state_rebuilds", "storage_state_rebuilds_total",
		"Times the state was rebuilt from a snapshot and the log."),
	STORAGE("failed_syncs", "storage_failed_syncs_total",
		"Syncs of small data that the disk refused."),
	STORAGE("file_time_ahead_ns", "storage_file_time_ahead_seconds",
		"File time minus the wall clock; 0 except on the leader."),
	STORAGE("free_bytes", "storage_free_bytes", "Free space on this disk."),
	STORAGE("disk_full", "storage_disk_full",
		"1: this node stores no more file data."),
	STORAGE("attached", "storage_attached", "1: connected to raftd."),
	STORAGE("sessions", "storage_sessions", "Sessions of clients."),
	STORAGE("clients", "storage_clients", "Connections to this node."),
	STORAGE("flight_bytes", "storage_flight_bytes",
		"Requests and answers of clients in memory."),
	STORAGE_BY("refused_clients", "storage_refused_total",
		   "limit=\"clients\"",
		   "Connections and requests beyond a limit of users."),
	STORAGE_BY("refused_flight", "storage_refused_total",
		   "limit=\"flight\"", ""),
	STORAGE_BY("refused_sessions", "storage_refused_total",
		   "limit=\"sessions\"", ""),
	STORAGE_BY("refused_open_files", "storage_refused_total",
		   "limit=\"open_files\"", ""),
	STORAGE_BY("reads_by_lease", "storage_reads_total", "by=\"lease\"",
		   "Reads answered; by lease: without a message."),
	STORAGE_BY("reads_by_raftd", "storage_reads_total", "by=\"raftd\"", ""),
	STORAGE("writes", "storage_writes_total", "Changes answered."),
	STORAGE("snapshot_index", "storage_snapshot_index",
		"Last entry in the newest snapshot."),
	STORAGE("loop_stalls_long", "storage_loop_stalls_total",
		"Times the main loop was delayed by more than 50 ms."),
	STORAGE("loop_stall_max_ns", "storage_loop_stall_max_seconds",
		"Longest delay of the main loop."),

	/* --- latency and throughput --- */
	{METRICS_CLOCK_ACTIVITY, "exchange_rtt",
	 "exchange_rtt_duration_seconds", NULL,
	 "Round trips of time exchanges, without the time at the peer."},
	{METRICS_RAFT_ACTIVITY, "fsync", "fsync_duration_seconds", NULL,
	 "Write and sync of a batch of log entries."},
	{METRICS_RAFT_ACTIVITY, "commit", "commit_duration_seconds", NULL,
	 "Leader: from the append of a log entry to its commit."},
	{METRICS_STORAGE_ACTIVITY, "apply", "apply_duration_seconds", NULL,
	 "Applying one log entry to the tree."},
	{METRICS_STORAGE_ACTIVITY, "read", "read_duration_seconds", NULL,
	 "Reads of clients, from request to answer."},
	{METRICS_STORAGE_ACTIVITY, "write", "write_duration_seconds", NULL,
	 "Changes of clients, from request to answer."},
	{METRICS_STORAGE_ACTIVITY, "read_bytes", "storage_read_bytes_total",
	 NULL, "Data sent to clients, or lent to a mount."},
	{METRICS_STORAGE_ACTIVITY, "written_bytes",
	 "storage_written_bytes_total", NULL,
	 "Data of successful changes of clients."},
	{METRICS_STORAGE_ACTIVITY, "waiting", "storage_requests_waiting", NULL,
	 "Reads and changes of clients without an answer yet."},
	{METRICS_RAFT_LINK, "sent_bytes", "link_sent_bytes_total",
	 "daemon=\"raftd\"", "Bytes sent to a peer, without TLS and TCP."},
	{METRICS_STORAGE_LINK, "sent_bytes", "link_sent_bytes_total",
	 "daemon=\"storaged\"", ""},
	{METRICS_RAFT_LINK, "received_bytes", "link_received_bytes_total",
	 "daemon=\"raftd\"",
	 "Bytes received from a peer, without TLS and TCP."},
	{METRICS_STORAGE_LINK, "received_bytes", "link_received_bytes_total",
	 "daemon=\"storaged\"", ""},
};

const size_t metrics_row_count = sizeof(metrics_rows) / sizeof(metrics_rows[0]);
