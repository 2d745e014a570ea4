/* A second, small model of Raft with leases, which judges what the real one
 * did.
 *
 * It is written from the paper and the lease rules alone, and shares no line
 * with raftd/core. It sees only a trace (trace.h), but has what no node has:
 * true time, and all nodes at once. So its rules are short, and stronger. D is
 * an entry's lease duration. P and K are the conditions of I10 and I11 in
 * CONSENSUS.md.
 *
 *  two-votes          a node votes once in a term, through every crash
 *  vote-behind        a candidate's log is not behind the voter's, nor behind
 *                     what the voter had acknowledged before a damage
 *  two-leaders        a term has one leader
 *  no-majority        a majority has voted for the leader; of both sets, if
 *                     the membership is joint
 *  one-change         the set of voters changes by committed, joint steps
 *  incomplete-leader  a leader has all that was committed in earlier terms
 *  not-its-entry      only a term's leader makes entries of that term
 *  log-matching       the same index and term mean the same entry, and the
 *                     same entry before it
 *  forgets            a disk loses nothing that it held durably
 *  acks               no acknowledgement or vote goes beyond what disks hold
 *  commit-term        a leader first commits an entry of its own term
 *  commit-majority    a committed entry is on a majority of disks
 *  commit-differs     all nodes commit the same entries
 *  stamp              stamps rise; those of a term follow its leader's clock
 *  hand-over          a new timeline is not behind what its leader knew of the
 *                     old one
 *  G2                 a leader commits nothing while an entry of an earlier
 *                     term is younger than its D, unless that lease was given
 *                     up or has died, with P and K
 *  setting            a setting's PAST is at least the D of each earlier entry
 *                     that is still younger than its D
 *  late-leader        nobody leads in a term that P has ruled out
 *  G7                 a renewal needs a commit in its term, and a majority
 *  G8                 G2 holds for renewals too
 *  G3                 a lease read needs an entry or renewal younger than D
 *  G4                 no lease read passes an undecided command of another term
 *  I10                no lease read follows once the lease was given up
 *  lease-stale        no lease read misses a newer commit
 *  L1                 a read by a reader lease needs a committed entry or
 *                     renewal that is younger than its own D
 *  L2                 such a reader has received every committed command
 *  L5                 no such read follows a commit by a later term's leader
 *  read-stale         a read point covers what was committed when it was asked
 *  exactly-once       no command takes effect twice
 *  history            clients' operations are linearizable
 *  nonsense           each line is well formed and possible
 */
#ifndef RAFTFS_TESTS_SIM_REPLAY_MODEL_H
#define RAFTFS_TESTS_SIM_REPLAY_MODEL_H

#include <stdint.h>

struct model;

/* Makes a model that has seen no trace line. Never returns NULL. */
struct model *model_new(void);
void model_free(struct model *model);

/* Judge the next line of the trace; parsing changes the line. Returns NULL, or
 * text that says which rule was broken and how. The text is valid until the
 * next call. Pass no further line after a broken rule. */
const char *model_line(struct model *model, char *line);

/* How many events of each kind the model has checked. The counts are only for
 * display. */
struct model_counts {
	uint64_t lines, votes, leaders, appends, commits, waits_skipped;
	uint64_t settings, lease_reads, inherited_reads, reader_reads, points,
		operations;
};
const struct model_counts *model_counts(const struct model *model);

#endif
