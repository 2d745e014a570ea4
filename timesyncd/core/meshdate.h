/* The date of a mesh: where its timeline begins, and when it moves.
 *
 * Each request between nodes carries a ballot: the vote of the sender's host
 * clock, and what the sender knows of the date. The carrier (carrier.h) weighs
 * the ballots by the order of evidence (common/evidence.h). The date has a rank
 * of its own, and weaker evidence does not move it:
 *
 *	NONE	  open: absent hosts may still outvote it, either way
 *	MAJORITY  most hosts have agreed, or all were heard and are not tied
 *	WORD	  it stems from UTC, the command, or clocks that were set
 *
 * The rank rises until the date moves. All nodes learn it, so it outlives a
 * carrier. See "The date of a mesh" in docs/internals/CLOCK.md.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_MESHDATE_H
#define RAFTFS_TIMESYNCD_CORE_MESHDATE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/evidence.h"
#include "timesyncd/core/timesync.h"

#define MESHDATE_HOSTS_MAX 15
/* The year 2200. Sums of later dates could overflow. */
#define MESHDATE_MOST_NS (INT64_C(7258118400) * NS_PER_SEC)
/* A command that no carrier has carried out by then is dropped. */
#define MESHDATE_COMMAND_NS (8 * NS_PER_SEC)

/* Times are as of its sending. */
struct meshdate_ballot {
	enum evidence_worth worth;
	int64_t date_ns;  /* of the host's clock */
	int64_t slack_ns; /* a difference up to this is drift, and no evidence
			   */
	int64_t past_ns;  /* the saved date; 0: none */
	bool saw_past; /* instead, the sender saw a confirmed timeline reach it
			*/

	uint64_t epoch;	     /* 0: the sender has no bound */
	int64_t timeline_ns; /* of that epoch */
	uint64_t origin; /* the epoch in which its date began; 0: not known */
	enum evidence_rank rank; /* of that date */

	bool commands; /* `raftfs clock set`, for `epoch` only */
	int64_t command_by_ns;
};

/* The facts of this host. */
struct meshdate_host {
	struct evidence_clock vote;
	int64_t saved_ns; /* the saved date that this boot found; 0: none */
	/* Or another cluster's time, which outranks the hosts' clocks too.
	 * NULL: none. */
	const struct interval *utc;
};

struct meshdate_report {
	bool told;   /* a request has come */
	bool is_old; /* without a ballot: the node runs an earlier release */
	struct meshdate_ballot ballot;
	int64_t raw_ns; /* of its arrival */
};

struct meshdate {
	uint32_t count, self; /* hosts, and the index of this one */
	struct meshdate_report reports[MESHDATE_HOSTS_MAX]; /* with our own */
	bool has_utc;
	bool old_carrier; /* it weighs no ballots, so the rank says nothing */

	uint64_t origin;
	enum evidence_rank rank;
	uint64_t known_epoch; /* origin and rank are those of this epoch */
	uint32_t moves;	      /* of the date, since the first one */
	int64_t past_ns;

	int64_t cast_ns; /* raw: this host's vote began */
	uint32_t disruptions;
	uint64_t command_epoch; /* 0: no command */
	int64_t command_by_ns, command_until_ns;
	bool has_news; /* the other nodes should get a ballot at once */
};

void meshdate_init(struct meshdate *date, uint32_t count, uint32_t self,
		   int64_t raw_ns);

/* Renews this host's ballot. Call it before each decision and each request.
 * `carrier` is the index of the host that carries the timeline's epoch. */
void meshdate_look(struct meshdate *date, const struct meshdate_host *host,
		   const struct timesync_clock *timeline, uint32_t carrier,
		   int64_t raw_ns);

/* A request of another host has arrived. ballot is NULL if it had none. */
void meshdate_heard(struct meshdate *date, uint32_t index,
		    const struct meshdate_ballot *ballot, int64_t raw_ns);

/* In the next three, `heard` has a bit for each host that still answers. */

/* True: the first request of such a host has not come yet. */
bool meshdate_awaits(const struct meshdate *date, uint32_t heard);

/* The date for a timeline that continues no other. Without any evidence it is
 * wall_ns. */
int64_t meshdate_first_ns(const struct meshdate *date, uint32_t heard,
			  int64_t raw_ns, int64_t wall_ns);

/* For the carrier, whose epoch began at the date began_ns and reads now_ns. May
 * raise the date's rank. Returns the rank of evidence that moves the date to
 * *to_ns; NONE: it stays. */
enum evidence_rank meshdate_judge(struct meshdate *date, uint32_t heard,
				  int64_t began_ns, int64_t now_ns,
				  int64_t *to_ns);

/* This node has begun `epoch`: from the old timeline, or at another date. */
void meshdate_continued(struct meshdate *date, uint64_t from_epoch,
			uint64_t epoch);
void meshdate_moved(struct meshdate *date, uint64_t epoch,
		    enum evidence_rank by);

/* Asks the carrier to move the date of `epoch` by by_ns. Returns static text
 * that says why not; NULL: the next ballots carry the command. */
const char *meshdate_command(struct meshdate *date, uint64_t epoch,
			     int64_t by_ns);

static inline const struct meshdate_ballot *
meshdate_ballot(const struct meshdate *date)
{
	return &date->reports[date->self].ballot;
}

/* True: late hosts may still change the date of this epoch. */
static inline bool meshdate_is_open(const struct meshdate *date, uint64_t epoch)
{
	return date->known_epoch != epoch || date->rank == EVIDENCE_NONE;
}

#endif
