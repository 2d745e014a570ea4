/* Finds clocks that drift or are not synchronised, and wrong dates. */
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "health/checks.h"
#include "common/output/show.h"
#include "common/filetime.h"
#include "common/units.h"

/* A notice causes no other fault, so the advice names this one. */
static const struct verdict_fault *find_time_link(const struct verdict *verdict)
{
	for (size_t i = 0; i < verdict->fault_count; i++)
		if (verdict->faults[i].code == FAULT_TIME_LINK_DOWN)
			return &verdict->faults[i];
	return NULL;
}

static bool drifts(const DistributedFs__TimesyncPeer *peer)
{
	return peer->drifting && peer->reach != 0;
}

/* Two sources cross drift_threshold at different times, so their measured rates
 * count as well. */
static bool drifts_alike(const DistributedFs__TimesyncPeer *peer,
			 const DistributedFs__TimesyncPeer *seen)
{
	return peer->reach != 0 &&
	       (peer->drift_ppb > 0) == (seen->drift_ppb > 0) &&
	       (peer->drifting ||
		2 * llabs(peer->drift_ppb) > llabs(seen->drift_ppb));
}

/* A drift is a difference of two clocks. The observer's own clock is the odd
 * one if the other is an external reference, or if most sources drift alike. */
static bool is_own_drift(const DistributedFs__TimesyncStatus *clock,
			 const DistributedFs__TimesyncPeer *seen)
{
	size_t heard = 0, alike = 0;

	for (size_t i = 0; i < clock->n_peers; i++) {
		const DistributedFs__TimesyncPeer *peer = clock->peers[i];

		heard += peer->chosen && peer->reach != 0;
		alike += drifts_alike(peer, seen);
	}
	return seen->time_port == 0 || (alike > 1 && 2 * alike > heard);
}

/* The observer measures the peer's rate against its own. Its own rate against
 * the peer's is the reciprocal. */
static double drift_ppm(const DistributedFs__TimesyncPeer *peer, bool own)
{
	double drift = peer->drift_ppb / 1e9;

	return 1e6 * fabs(own ? drift / (1 + drift) : drift);
}

static bool has_drift_fault(const struct verdict *verdict, const char *node)
{
	for (size_t i = 0; i < verdict->fault_count; i++)
		if (verdict->faults[i].code == FAULT_CLOCK_DRIFT &&
		    strcmp(verdict->faults[i].node, node) == 0)
			return true;
	return false;
}

void checks_drift(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__TimesyncStatus *clock = collect_clock(node);

	for (size_t i = 0; clock != NULL && i < clock->n_peers; i++) {
		const DistributedFs__TimesyncPeer *peer = clock->peers[i];
		bool own = is_own_drift(clock, peer);
		const char *name = own ? collect_name(node) : peer->name;
		struct verdict_fault *fault;

		if (!drifts(peer) || has_drift_fault(found->verdict, name))
			continue;
		fault = findings_add(found, FAULT_CLOCK_DRIFT, name);
		SAY(fault->fault,
		    "%s: its clock runs %.1f ppm %s than that of %s, beyond "
		    "time_sync.drift_threshold",
		    name, drift_ppm(peer, own),
		    (peer->drift_ppb > 0) != own ? "faster" : "slower",
		    own ? peer->name : collect_name(node));
		SAY(fault->next,
		    "check the clocksource and the temperature of %s; on %s: "
		    "%s clock sources",
		    name, collect_name(node), found->raftfs);
	}
}

static void report_device(struct findings *found, const char *name,
			  const char *option, const char *path, const char *why)
{
	struct verdict_fault *fault;

	if (why[0] == '\0')
		return;
	fault = findings_add(found, FAULT_CLOCK_DEVICE, name);
	SAY(fault->fault, "%s: time_sync.%s: %s%s%s", name, option, path,
	    path[0] != '\0' ? ": " : "", why);
	SAY(fault->next, "repair it, or change time_sync.%s of %s", option,
	    name);
}

void checks_clock_devices(struct findings *found,
			  const struct collect_node *node)
{
	/* As REFCLOCK_ID() of timesyncd. */
	const uint32_t first_refclock_id = 3000000;
	const char *name = collect_name(node);

	if (node->timesync == NULL || node->timesync->timesync == NULL)
		return;
	const DistributedFs__TimesyncStatus *clock = node->timesync->timesync;

	report_device(found, name, "vmclock", "", clock->vmclock_fault);
	report_device(found, name, "clockbound", "", clock->clockbound_fault);
	for (size_t i = 0; i < clock->n_peers; i++) {
		const DistributedFs__TimesyncPeer *peer = clock->peers[i];
		const bool is_silent =
			peer->timeouts > 0 && (peer->reach & 7) == 0;

		if (peer->node >= first_refclock_id &&
		    (is_silent || peer->falseticker))
			report_device(found, name, "refclocks", peer->name,
				      peer->why);
	}
}

/* The first external reference that does not count, and says why. */
static const DistributedFs__TimesyncPeer *
failing_reference(const DistributedFs__TimesyncStatus *clock)
{
	for (size_t i = 0; i < clock->n_peers; i++) {
		const DistributedFs__TimesyncPeer *peer = clock->peers[i];

		if (peer->time_port == 0 && !peer->truechimer &&
		    peer->why[0] != '\0')
			return peer;
	}
	return NULL;
}

/* Reports a clock with an external reference that is in HOLDOVER, or that has
 * no time for lack of that reference. False: this is no such clock. */
static bool blames_references(struct findings *found,
			      const struct collect_node *node,
			      const DistributedFs__TimesyncStatus *clock)
{
	const DistributedFs__TimesyncPeer *source = failing_reference(clock);
	const bool lost = strcmp(clock->utc_quality, "UNSYNCED") == 0;
	const char *name = collect_name(node);
	struct verdict_fault *fault;
	char cause[160] = "";

	if (clock->utc_quality[0] == '\0' ||
	    (strcmp(clock->quality, "HOLDOVER") != 0 &&
	     (!lost || source == NULL)))
		return false;
	if (source != NULL)
		SAY(cause, ": %s: %s", source->name, source->why);
	else if (clock->utc_why[0] != '\0')
		SAY(cause, ": %s", clock->utc_why);
	fault = findings_add(
		found, lost ? FAULT_UTC_LOST : FAULT_CLOCK_HOLDOVER, name);
	SAY(fault->part, CHECKS_PART_REFERENCE);
	SAY(fault->fault, "%s: %s%s", name,
	    lost ? "no bound to UTC" : "clock HOLDOVER against UTC", cause);
	SAY(fault->next,
	    "restore the external reference of %s, or name another in "
	    "time_sync; see there: raftfs clock sources",
	    name);
	return true;
}

/* An earlier fault says that this node's timesyncd does not run. */
static bool is_reported_down(const struct verdict *verdict, const char *node)
{
	for (size_t i = 0; i < verdict->fault_count; i++) {
		const struct verdict_fault *fault = &verdict->faults[i];

		if (strcmp(fault->node, node) != 0)
			continue;
		if (fault->code == FAULT_NODE_DOWN ||
		    fault->code == FAULT_NODE_SILENT)
			return true;
		if ((fault->code == FAULT_DAEMON_DOWN ||
		     fault->code == FAULT_DAEMON_HELD) &&
		    strcmp(fault->part, "timesyncd") == 0)
			return true;
	}
	return false;
}

/* The node's clock has a majority, and misses min_peers only by nodes that are
 * down. A reported clock lists no peers, so the asked node's list stands in. */
static bool lacks_only_dead_nodes(const struct findings *found,
				  const struct collect_node *node)
{
	const DistributedFs__TimesyncStatus *clock =
		collect_clock(node->reported ? &found->nodes->node[0] : node);
	size_t agreeing = 1, down = 0;

	if (clock == NULL ||
	    is_reported_down(found->verdict, collect_name(node)))
		return false;
	for (size_t i = 0; i < clock->n_peers; i++) {
		const DistributedFs__TimesyncPeer *peer = clock->peers[i];

		if (is_reported_down(found->verdict, peer->name))
			down++;
		else if (peer->truechimer)
			agreeing++;
		else
			return false;
	}
	if (down == 0 || agreeing <= down)
		return false;
	/* The leader polls rarely, and may not miss the third node yet. */
	return strstr(clock->why, "min_peers") != NULL ||
	       (node->reported && agreeing == 2);
}

/* The first node whose date is a guess; NULL if there is none, or if another
 * node has evidence for the date, which it is about to pass on. */
static const struct collect_node *find_guess(const struct findings *found)
{
	const struct collect_node *first = NULL;

	for (size_t i = 0; i < found->nodes->count; i++) {
		const struct collect_node *node = &found->nodes->node[i];
		const DistributedFs__TimesyncStatus *clock =
			collect_clock(node);

		if (clock != NULL && clock->date_is_guess && first == NULL)
			first = node;
		if (clock != NULL && strcmp(clock->quality, "SYNCED") == 0)
			return NULL;
	}
	return first;
}

void checks_clock_quality(struct findings *found,
			  const struct collect_node *node)
{
	const DistributedFs__TimesyncStatus *clock = collect_clock(node);
	const struct verdict_fault *cause = find_time_link(found->verdict);
	char first[160] = "";
	struct verdict_fault *fault;

	/* A node without a log has no leader whose time it could follow. */
	if (clock == NULL || strcmp(clock->quality, "SYNCED") == 0 ||
	    (collect_raft(node) != NULL &&
	     findings_has_no_log(collect_raft(node))))
		return;
	if (blames_references(found, node, clock) ||
	    (clock->date_is_guess && find_guess(found) != NULL) ||
	    (strcmp(clock->quality, "HOLDOVER") == 0 &&
	     lacks_only_dead_nodes(found, node)))
		return;
	fault = findings_add(found,
			     strcmp(clock->quality, "HOLDOVER") == 0
				     ? FAULT_CLOCK_HOLDOVER
				     : FAULT_CLOCK_UNSYNCED,
			     collect_name(node));
	SAY(fault->fault, "%s: clock %s%s%s", collect_name(node),
	    clock->quality, clock->why[0] != '\0' ? ": " : "", clock->why);
	if (cause != NULL)
		SAY(first, "fix %s of %s first, which can cause this; then ",
		    faults_kind(cause->code)->name, cause->node);
	SAY(fault->next, "%son %s: %s clock", first, collect_name(node),
	    node->reported ? "raftfs" : found->raftfs);
}

/* -- wrong dates ----------------------------------------------------------- */

/* The host's clock minus cluster time; 0 unless that is far. */
static int64_t wrong_by_ns(const struct collect_node *node)
{
	const DistributedFs__TimesyncStatus *clock = collect_clock(node);

	return clock != NULL && llabs(clock->host_offset_ns) > FILETIME_WRONG_NS
		       ? clock->host_offset_ns
		       : 0;
}

static bool shares_error(const struct collect_node *node, int64_t ahead_ns)
{
	return wrong_by_ns(node) != 0 &&
	       llabs(wrong_by_ns(node) - ahead_ns) <= FILETIME_WRONG_NS;
}

/* Most nodes' clocks are off as this node's is, so they may well be right. */
static bool is_of_majority(const struct findings *found,
			   const struct collect_node *node)
{
	uint32_t alike = 0;

	for (size_t i = 0; i < found->nodes->count; i++)
		alike +=
			shares_error(&found->nodes->node[i], wrong_by_ns(node));
	return wrong_by_ns(node) != 0 && 2 * alike > found->size;
}

/* Then "raftfs clock set" refuses. */
static bool has_utc(const struct findings *found)
{
	for (size_t i = 0; i < found->nodes->count; i++) {
		const DistributedFs__TimesyncStatus *clock =
			collect_clock(&found->nodes->node[i]);

		if (clock != NULL && clock->utc_quality[0] != '\0' &&
		    strcmp(clock->utc_quality, "UNSYNCED") != 0)
			return true;
	}
	return false;
}

/* "18000.00 s ahead of THAT (5 h)" */
static void say_distance(char text[VERDICT_TEXT_MAX], int64_t ahead_ns,
			 const char *that)
{
	char exact[24], rough[SHOW_SPAN_BYTES];

	/* The rough figure is rounded down, and errors are often whole hours.
	 */
	findings_say(
		text, VERDICT_TEXT_MAX, "%s %s %s (%s)",
		units_format_duration(llabs(ahead_ns), exact, sizeof(exact)),
		ahead_ns > 0 ? "ahead of" : "behind", that,
		show_span(llabs(ahead_ns) + llabs(ahead_ns) / 100, rough));
}

static struct verdict_fault *report_date(struct findings *found,
					 const char *subject, int64_t ahead_ns,
					 const char *that)
{
	struct verdict_fault *fault =
		findings_add(found, FAULT_FILE_TIME_WRONG, "");
	char distance[VERDICT_TEXT_MAX];

	say_distance(distance, ahead_ns, that);
	SAY(fault->fault, "%s %s", subject, distance);
	return fault;
}

static bool is_date_held(const struct findings *found)
{
	for (size_t i = 0; i < found->nodes->count; i++) {
		const DistributedFs__StorageStatus *storage =
			collect_storage(&found->nodes->node[i]);

		if (storage != NULL && storage->date_held)
			return true;
	}
	return false;
}

/* The first node of a majority whose clocks are off alike; or NULL. */
static const struct collect_node *find_majority(const struct findings *found)
{
	for (size_t i = 0; i < found->nodes->count; i++)
		if (is_of_majority(found, &found->nodes->node[i]))
			return &found->nodes->node[i];
	return NULL;
}

/* A server or a typed date can be wrong as well as most clocks. */
static void report_majority(struct findings *found,
			    const struct collect_node *node)
{
	const bool by_utc = has_utc(found);
	const char *name = collect_name(node);
	/* File times do not follow a jump of UTC that steered clocks refuse. */
	const char *subject =
		by_utc ? "the references' time is"
		: is_date_held(found)
			? "since \"raftfs clock set\", file times are"
			: "file times are";
	struct verdict_fault *fault = report_date(
		found, subject, -wrong_by_ns(node), "the clocks of most nodes");

	SAY(fault->next,
	    "either may be right, so check the date on %s. If %s is right, %s. "
	    "If not, run on %s and each node with the same date: date -us "
	    "'%+.3f seconds'",
	    name, name,
	    by_utc ? "correct the references that \"raftfs clock sources\" "
		     "lists"
		   : "run there: raftfs clock set now",
	    name, (double)-wrong_by_ns(node) / 1e9);
}

static void report_guess(struct findings *found,
			 const DistributedFs__TimesyncStatus *clock)
{
	struct verdict_fault *fault =
		findings_add(found, FAULT_DATE_GUESSED, "");
	const time_t date_sec = clock->cluster_ns / NS_PER_SEC;
	char date[32] = "";
	struct tm tm;

	if (gmtime_r(&date_sec, &tm) != NULL)
		strftime(date, sizeof(date), "%F %R UTC", &tm);
	SAY(fault->fault,
	    "the date, %s, is a guess: there is no UTC, and no majority of "
	    "the nodes confirms it",
	    date);
	SAY(fault->next,
	    "on a node whose clock is right: raftfs clock set now; or on any: "
	    "raftfs clock set TIME");
}

void checks_file_time(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__StorageStatus *storage = collect_storage(node);
	const struct collect_node *majority = find_majority(found);
	const struct collect_node *guess = find_guess(found);
	struct verdict_fault *fault;

	if (node == guess)
		report_guess(found, collect_clock(node));
	if (guess != NULL)
		return;
	if (node == majority)
		report_majority(found, node);
	/* Only the leader's storaged reports file time. */
	if (majority != NULL || storage == NULL || storage->file_time_ns == 0)
		return;
	int64_t ahead_ns = storage->file_time_ns - found->nodes->wall_ns;

	/* Answers take a moment, which makes file time look later. */
	if (llabs(ahead_ns) <= FILETIME_WRONG_NS + NS_PER_SEC)
		return;
	/* This host is a node, and checks_host_clock() names its clock. */
	for (size_t i = 0; i < found->nodes->count; i++)
		if (!found->nodes->node[i].reported &&
		    shares_error(&found->nodes->node[i], -ahead_ns))
			return;
	const char *here = collect_name(&found->nodes->node[0]);
	char clock[CONFIG_PATH_MAX + 16];

	SAY(clock, "the clock of %s", here);
	fault = report_date(found, "file times are", ahead_ns, clock);
	if (has_utc(found))
		SAY(fault->next, "check %s, and there: %s clock sources", clock,
		    found->raftfs);
	else
		SAY(fault->next,
		    "set %s, or if it is right, run there: %s clock set now; "
		    "see FILE TIMES in raftfs(7)",
		    clock, found->raftfs);
}

/* A missing bound is a fault of its own. */
static bool is_not_kept(const DistributedFs__TimesyncStatus *clock)
{
	return clock != NULL && clock->steer_fault[0] != '\0' &&
	       clock->cluster_ns != 0 &&
	       strcmp(clock->utc_quality, "UNSYNCED") != 0;
}

void checks_host_clock(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__TimesyncStatus *clock = collect_clock(node);
	const int64_t ahead_ns =
		is_of_majority(found, node) ? 0 : wrong_by_ns(node);
	const char *name = collect_name(node);
	char distance[VERDICT_TEXT_MAX];
	struct verdict_fault *fault;

	/* No host is set to a guess, also not by hand. */
	if ((ahead_ns == 0 && !is_not_kept(clock)) || clock->date_is_guess)
		return;
	fault = findings_add(found, FAULT_HOST_CLOCK, name);
	say_distance(distance, ahead_ns, "cluster time");
	/* Only the node itself tells what its daemon does about it. */
	if (ahead_ns == 0 || (is_not_kept(clock) && !node->reported))
		SAY(fault->fault, "%s: the host's clock is not kept: %s", name,
		    clock->steer_fault);
	else
		SAY(fault->fault, "%s: the host's clock is %s", name, distance);
	if (ahead_ns == 0)
		SAY(fault->next, "on %s: raftfs clock tracking", name);
	else
		SAY(fault->next,
		    "set only this clock; on %s: date -us '%+.3f seconds'",
		    name, (double)-ahead_ns / 1e9);
}
