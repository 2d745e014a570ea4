/* The format of the file that `raftfs-sim --trace FILE` writes. It has all
 * that can be observed of one run, as text with one event on each line, in the
 * order of time:
 *
 *  TIME NODE WORD ARGUMENT...
 *
 * TIME is true time in ns, which no node sees. NODE is a node id, or 0 for the
 * simulator. A node may act some time after it has decided, because it writes
 * its hard state or is paused. The line has the time of the action. Indexes
 * and terms are as in the Raft paper, and 0 means none. D is the lease
 * duration.
 *
 *  0 cluster NODES LEASE_NS RHO_PPB TRUSTED [ODD_PPB]
 *                  The first line. Nodes 1 to NODES vote until an entry says
 *                  otherwise. LEASE_NS is D before the first `setting` entry;
 *                  the simulator writes 0. If TRUSTED is 0, a clock exceeds
 *                  the rate limit RHO_PPB, and the lease rules are not
 *                  checked. A clock may gain ODD_PPB on true time.
 *
 *  start TERM VOTE SNAPSHOT SNAPSHOT_TERM {LAST TERM}...
 *                  raftd starts with this content of its disk. After the
 *                  snapshot, the entries up to each LAST have the TERM that
 *                  follows it.
 *  damaged         The disk has lost acknowledged entries since raftd last
 *                  ran.
 *  mended          The node has those entries again.
 *  wiped           The disk is empty now; the node keeps its id.
 *  founded         The wiped node may vote again, because nothing that it had
 *                  acknowledged mattered.
 *  stop            raftd has died; its shared page allows no more reads.
 *  hard TERM VOTE  The node's term and vote are durable.
 *  stand TERM LAST LAST_TERM
 *                  The node asks for votes (not pre-votes).
 *  vote TERM CANDIDATE
 *                  The node sends a granted vote.
 *  lead TERM       The node considers itself the leader.
 *  append INDEX TERM EPOCH TS MADE RAW KIND [...]
 *                  The node appends an entry to its log. MADE is the true time
 *                  of that decision, and RAW is the node's raw clock then. The
 *                  kinds are listed below.
 *  truncate FROM   The node drops its entries from this index on.
 *  snapshot INDEX TERM
 *                  The node's durable state covers the log up to INDEX.
 *  reset INDEX TERM
 *                  The node replaces its whole log with that snapshot.
 *  durable INDEX   The node's log is on its disk up to INDEX.
 *  ack INDEX       The node tells a leader that INDEX is durable.
 *  commit INDEX    This is the node's commit index.
 *
 * The values of KIND in an `append` line, with their arguments:
 *
 *  first OLD_EPOCH LOW HIGH TS
 *                  A term's first entry. LOW > HIGH means that the time of the
 *                  old epoch is unknown.
 *  command KEY IDENTITY SEQUENCE
 *                  A client's command.
 *  extend          The leader renews its lease.
 *  relinquish      The leader gives its lease up.
 *  config VOTERS BEFORE
 *                  The voters, with the bits 1 << id. If BEFORE is not 0, the
 *                  membership is joint, and both sets must agree.
 *  setting D PAST  Leases last D from here on. PAST is the longest D of the
 *                  earlier entries whose leases may still run.
 *  other           Any other entry.
 *
 * A leader can also renew its lease without an entry, by promises of its
 * followers. NAME identifies the request, and rises:
 *
 *  renew TERM NAME MADE
 *                  A leader asks for promises.
 *  promise TERM NAME
 *                  A follower sends its promise.
 *  renewed TERM NAME
 *                  The leader has promises from a quorum.
 *
 * Reads. A "read point" is the log index that a read must see:
 *
 *  asked TOKEN     raftd is asked for a read point.
 *  point TOKEN INDEX WAY
 *                  raftd gives the read point. WAY is lease or quorum.
 *  lease-read COMMIT KEY APPLIED
 *                  A leader's storaged answers a read from its state at
 *                  APPLIED, by the lease on raftd's shared page. The page
 *                  shows COMMIT. APPLIED may be higher if storaged has
 *                  outlived a raftd.
 *  reader-read APPLIED RECEIVED TERM KEY
 *                  A follower answers from its state at APPLIED. Its raftd's
 *                  shared page shows RECEIVED and TERM.
 *
 * The clients' operations:
 *
 *  0 applied INDEX KEY STATE
 *                  The first node has applied a command that is not a
 *                  repetition. STATE identifies the key's new value.
 *  0 begin OP KEY WAY
 *                  A client's operation begins. WAY is get or put.
 *  0 end OP STATE  The operation is answered. STATE is 0 if the key was never
 *                  written.
 */
#ifndef RAFTFS_TESTS_SIM_REPLAY_TRACE_H
#define RAFTFS_TESTS_SIM_REPLAY_TRACE_H

#define TRACE_LINE_MAX	(1 << 18)
#define TRACE_WORDS_MAX (1 << 14)

#endif
