/* Finds leader and quorum, runs the checks of each node, and sums up. */
#include "health/health.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/config/node_dir.h"
#include "common/version.h"
#include "health/capacity.h"
#include "health/catch_up.h"
#include "health/causes.h"
#include "health/checks.h"
#include "health/recovery.h"
#include "health/store.h"
#include "health/usage_summary.h"
#include "common/output/show.h"
#include "common/units.h"

/* --- who leads, who is there --- */

const DistributedFs__RaftStatus *
health_leader(const struct collect_nodes *nodes, const char **name)
{
	const DistributedFs__RaftStatus *best = NULL;

	for (size_t i = 0; i < nodes->count; i++) {
		const DistributedFs__RaftStatus *raft =
			collect_raft(&nodes->node[i]);

		if (raft == NULL || raft->leader == 0)
			continue;
		bool itself = strcmp(raft->role, "leader") == 0;
		bool best_itself =
			best != NULL && strcmp(best->role, "leader") == 0;

		if (best == NULL || raft->term > best->term ||
		    (raft->term == best->term && itself && !best_itself))
			best = raft;
	}
	if (best != NULL)
		*name = best->leader_name;
	return best;
}

static bool votes(const DistributedFs__RaftStatus *raft)
{
	if (findings_has_no_log(raft))
		return false;
	/* The page does not tell whether it has a log; without one it follows
	 * nobody. */
	if (raft->from_page && raft->leader == 0)
		return false;
	/* Before any change of members nobody says how he stands. */
	return raft->standing[0] == '\0' ||
	       strcmp(raft->standing, "voter") == 0;
}

/* Only a voter that is taking part knows the latest members. */
static void find_newest(struct findings *found)
{
	for (size_t i = 0; i < found->nodes->count; i++) {
		const DistributedFs__RaftStatus *raft =
			collect_raft(&found->nodes->node[i]);
		const DistributedFs__RaftStatus *best = found->newest;

		if (raft == NULL || findings_has_no_log(raft) ||
		    strcmp(raft->standing, "joiner") == 0 ||
		    strcmp(raft->standing, "removed") == 0)
			continue;
		if (best == NULL || raft->members_index > best->members_index ||
		    (raft->members_index == best->members_index &&
		     raft->n_peers > best->n_peers))
			found->newest = raft;
	}
}

static uint32_t count_voters(const DistributedFs__RaftStatus *raft)
{
	uint32_t count = votes(raft);

	for (size_t i = 0; i < raft->n_peers; i++)
		count += !raft->peers[i]->learner;
	return count;
}

/* Its raftd is heard on a thin link, but the report is late. The page may name
 * no leader, because heartbeats are late too. */
static bool is_only_late(const struct collect_node *node)
{
	const DistributedFs__RaftStatus *raft = collect_raft(node);

	if (!node->reported || node->raft_err != RFS_ERR_OK)
		return false;
	return raft == NULL ? node->storage_err == RFS_ERR_TIMEDOUT
			    : raft->from_page && raft->leader == 0;
}

/* Of nodes that report nothing, the connections of the one that was asked tell
 * whether they are there. */
static void count_alive(struct findings *found)
{
	const DistributedFs__RaftStatus *newest = found->newest;
	const DistributedFs__RaftStatus *asked;

	if (newest == NULL)
		return;
	if (found->size == 0 || newest->members_index > 0)
		found->size = count_voters(newest);
	for (size_t i = 0; i < found->nodes->count; i++) {
		const DistributedFs__RaftStatus *raft =
			collect_raft(&found->nodes->node[i]);

		found->alive += raft != NULL && votes(raft);
	}
	asked = collect_raft(&found->nodes->node[0]);
	if (!collect_is_alone(found->nodes) || asked == NULL)
		return;
	for (size_t i = 0; i < asked->n_peers; i++) {
		const DistributedFs__RaftPeer *peer = asked->peers[i];
		const struct collect_node *node =
			collect_named(found->nodes, peer->name);

		found->alive += peer->connected && !peer->learner &&
				(node == NULL || is_only_late(node));
	}
}

/* A raftd outlives its disk until it has to write. */
static void count_doomed(struct findings *found)
{
	for (size_t i = 0; i < found->nodes->count; i++) {
		const struct collect_node *node = &found->nodes->node[i];

		found->away +=
			collect_raft(node) != NULL &&
			votes(collect_raft(node)) &&
			findings_has_failed_disk(found, collect_name(node));
	}
}

/* --- faults of the whole cluster --- */

/* No daemon of the only node that was asked can ask the others. */
static bool is_blind(const struct findings *found)
{
	return found->nodes->count == 1 && found->size != 1 &&
	       collect_raft(&found->nodes->node[0]) == NULL;
}

/* Only a node that has its log can go on alone. */
static void advise_majority(const struct findings *found,
			    struct verdict_fault *fault)
{
	if (found->size == 1) {
		SAY(fault->next, "repair the only node, as its fault says");
		return;
	}
	SAY(fault->next, "start nodes until %u run and reach each other",
	    found->size / 2 + 1);
	for (size_t i = 0; i < found->nodes->count; i++) {
		const struct collect_node *node = &found->nodes->node[i];
		const char *name = collect_name(node);

		if (collect_raft(node) == NULL || !votes(collect_raft(node)) ||
		    findings_has_failed_disk(found, name))
			continue;
		SAY_MORE(
			fault->next,
			"; if they are lost for good, on %s: %s members rescue",
			name, node->reported ? "raftfs" : found->raftfs);
		return;
	}
}

static void look_for_leader(struct findings *found)
{
	const char *asked = collect_name(&found->nodes->node[0]);
	struct verdict_fault *fault;

	if (found->leader != NULL)
		return;
	if (is_blind(found)) {
		fault = findings_add(found, FAULT_CLUSTER_UNKNOWN, asked);
		SAY(fault->fault, "%s: no daemon here can ask the other nodes",
		    asked);
		SAY(fault->next, "on another node: raftfs status");
		return;
	}
	fault = findings_add(found, FAULT_NO_QUORUM, "");
	SAY(fault->fault, "no leader; %u of %u nodes take part", found->alive,
	    found->size);
	if (recovery_advise_if_given_up(found, fault))
		return;
	if (2 * found->alive > found->size)
		SAY(fault->next,
		    "wait a second for the election, then: %s members",
		    found->raftfs);
	else
		advise_majority(found, fault);
}

/* All of them wait for the same nodes: the first says it. */
static void look_for_founders(struct findings *found)
{
	for (size_t i = 0; i < found->nodes->count; i++) {
		const DistributedFs__RaftStatus *raft =
			collect_raft(&found->nodes->node[i]);
		struct verdict_fault *fault;

		if (raft == NULL || strcmp(raft->founding, "waits") != 0)
			continue;
		fault = findings_add(found, FAULT_FOUNDER_MISSING, "");
		SAY(fault->fault, "%s", raft->standing_why);
		SAY(fault->next,
		    "start all nodes that raftfs.conf names; leave a broken "
		    "machine out of it and add it later: see FIRST START in "
		    "raftfs-raftd(8)");
		return;
	}
}

/* --- the summary --- */

/* Appends a part to the line, after `before`, and also to a topic. The topic
 * gets only the separator with which `before` begins, such as ", " or "; ". */
static void __attribute__((format(printf, 4, 5))) tell(struct verdict *verdict,
						       enum verdict_topic topic,
						       const char *before,
						       const char *format, ...)
{
	char part[sizeof(verdict->line)];
	va_list args;

	va_start(args, format);
	vsnprintf(part, sizeof(part), format, args);
	va_end(args);
	SAY_MORE(verdict->line, "%s%s", before, part);
	SAY_MORE(verdict->topics[topic], "%.2s%s",
		 verdict->topics[topic][0] != '\0' ? before : "", part);
}

/* Higher is worse. */
static int clock_rank(const DistributedFs__TimesyncStatus *clock)
{
	if (strcmp(clock->quality, "SYNCED") == 0)
		return 0;
	if (strcmp(clock->quality, "HOLDOVER") != 0)
		return 3;
	return strcmp(clock->utc_quality, "UNSYNCED") == 0 ? 2 : 1;
}

/* The widest bound among the nodes: the honest one. */
static void summarize_clock(const struct findings *found)
{
	const DistributedFs__TimesyncStatus *worst = NULL;
	char bound[24];

	for (size_t i = 0; i < found->nodes->count; i++) {
		const struct collect_node *node = &found->nodes->node[i];
		const DistributedFs__TimesyncStatus *clock =
			node->timesync == NULL ? NULL
					       : node->timesync->timesync;

		if (clock == NULL)
			continue;
		if (worst == NULL || clock_rank(clock) > clock_rank(worst) ||
		    (clock_rank(clock) == clock_rank(worst) &&
		     clock->bound_ns > worst->bound_ns))
			worst = clock;
	}
	if (worst == NULL)
		tell(found->verdict, VERDICT_CLOCK, ", clock ", "unknown");
	else if (strcmp(worst->quality, "SYNCED") == 0)
		tell(found->verdict, VERDICT_CLOCK, ", clock ", "SYNCED +- %s",
		     units_format_duration(worst->bound_ns, bound,
					   sizeof(bound)));
	else
		tell(found->verdict, VERDICT_CLOCK, ", clock ", "%s%s",
		     worst->quality,
		     strcmp(worst->utc_quality, "UNSYNCED") == 0
			     ? ", UTC unknown"
			     : "");
}

/* Only the leader's storaged reports file time. NULL: it did not answer. */
static const DistributedFs__StorageStatus *
with_file_time(const struct findings *found)
{
	for (size_t i = 0; i < found->nodes->count; i++) {
		const DistributedFs__ControlReply *reply =
			found->nodes->node[i].storage;

		if (reply != NULL && reply->storage != NULL &&
		    reply->storage->file_time_ns != 0)
			return reply->storage;
	}
	return NULL;
}

/* The distance to the leader's wall clock. */
static void summarize_file_time(const struct findings *found)
{
	const DistributedFs__StorageStatus *storage = with_file_time(found);

	if (storage != NULL)
		tell(found->verdict, VERDICT_CLOCK, ", ", "file time %+.3f s",
		     (double)storage->file_time_ahead_ns / 1e9);
}

/* A lease lapses when nobody reads or writes, and the next read renews it: an
 * idle one is no fault. */
static void summarize(struct findings *found)
{
	struct verdict *verdict = found->verdict;
	const DistributedFs__RaftStatus *leader = found->leader;

	if (is_blind(found)) {
		SAY(verdict->line,
		    "degraded: raftd of %s does not work; the state of the "
		    "other nodes is not known here",
		    collect_name(&found->nodes->node[0]));
		return;
	}
	if (leader == NULL) {
		SAY(verdict->line, "no quorum: %u of %u nodes, no leader",
		    found->alive, found->size);
		return;
	}
	bool itself = strcmp(leader->role, "leader") == 0;
	char versions[RELEASES_TEXT_MAX];
	bool differ = releases_text(found->nodes, versions);

	verdict->has_topics = true;
	tell(verdict, VERDICT_HEALTH, "", "%s: %u of %u nodes, leader %s",
	     verdict->exit == CLI_OK ? "healthy" : "degraded", found->alive,
	     found->size, found->leader_name);
	SAY_MORE(verdict->line, " of term %" PRIu64 ", %scommit %" PRIu64,
		 leader->term,
		 !itself	       ? ""
		 : leader->lease_valid ? "lease valid, "
				       : "lease idle, ",
		 leader->commit_index);
	summarize_clock(found);
	summarize_file_time(found);
	if (differ)
		SAY(verdict->versions, "%s", versions);
	else if (versions[0] != '\0')
		tell(verdict, VERDICT_VERSION, ", version ", "%s", versions);
}

static void summarize_version(const struct findings *found)
{
	const DistributedFs__StorageStatus *newest =
		releases_newest(found->nodes);
	struct verdict *verdict = found->verdict;

	if (newest == NULL)
		return;
	verdict->cluster_version = newest->cluster_version;
	SAY(verdict->version_awaits, "%s", newest->version_awaits);
	if (found->leader != NULL)
		tell(verdict, VERDICT_VERSION, ", ", "cluster version %u",
		     newest->cluster_version);
}

/* Each data node keeps all data, so the one with the least room counts. */
static void find_least_room(const struct findings *found)
{
	struct verdict *verdict = found->verdict;

	for (size_t i = 0; i < found->nodes->count; i++) {
		const struct collect_node *node = &found->nodes->node[i];
		const DistributedFs__StorageStatus *storage =
			collect_storage(node);

		if (storage == NULL ||
		    !findings_is_member(found, collect_name(node)) ||
		    findings_is_witness(found, collect_name(node)) ||
		    findings_has_failed_disk(found, collect_name(node)))
			continue;
		/* The others take the data of a node whose disk is out. */
		if (roles_lacks_chunk_disk(storage))
			continue;
		const uint64_t bytes = capacity_available_bytes(storage);

		if (verdict->fullest[0] != '\0' &&
		    verdict->available_bytes <= bytes)
			continue;
		verdict->available_bytes = bytes;
		SAY(verdict->fullest, "%s", collect_name(node));
	}
	if (checks_too_few_chunk_disks(found))
		verdict->available_bytes = 0;
}

/* Scripts count the fields of the line, so new ones go last. */
static void summarize_usage(const struct findings *found)
{
	struct verdict *verdict = found->verdict;
	const struct usage_summary sum = usage_summary_of(found->nodes);
	char size[24], age[SHOW_SPAN_BYTES];

	verdict->knows_usage = verdict->knows_room = sum.is_known;
	if (verdict->witnesses.count > 0 && verdict->fullest[0] == '\0')
		verdict->knows_room = false;
	verdict->used_bytes = sum.used_bytes;
	verdict->client_count = sum.client_count;
	verdict->backup_age_ns = sum.backup_age_ns;
	verdict->offsite_age_ns = sum.offsite_age_ns;
	verdict->window_reach_ns = sum.window_reach_ns;
	if (sum.schedules == NULL || found->leader == NULL)
		return;
	tell(verdict, VERDICT_SPACE, "; ", "%s used",
	     units_format_size(sum.used_bytes, size, sizeof(size)));
	tell(verdict, VERDICT_HEALTH, ", ", "%" PRIu64 " client%s",
	     sum.client_count, sum.client_count == 1 ? "" : "s");
	if (sum.backup_age_ns >= 0)
		tell(verdict, VERDICT_BACKUP, ", ", "last backup %s ago",
		     show_span(sum.backup_age_ns, age));
	else
		tell(verdict, VERDICT_BACKUP, ", ", "no backup");
	units_format_size(verdict->available_bytes, size, sizeof(size));
	tell(verdict, VERDICT_SPACE, ", ", "%s free%s",
	     verdict->knows_room ? size : "?",
	     store_mode_is(store_newest(found->nodes), "on") ? " on disk" : "");
	if (verdict->witnesses.count > 0 && verdict->knows_room)
		tell(verdict, VERDICT_SPACE, "", " on %s", verdict->fullest);
}

/* Returns true if the node's raftd answers, knows the leader, and keeps up. */
static bool follows_log(const struct findings *found,
			const struct collect_node *node)
{
	const DistributedFs__RaftStatus *raft = collect_raft(node);
	const char *name = collect_name(node);

	if (verdict_has(found->verdict, FAULT_NODE_BEHIND, name) ||
	    findings_has_failed_disk(found, name))
		return false;
	return raft != NULL && found->leader != NULL &&
	       raft->leader == found->leader->leader;
}

/* Only a terminal shows this count; the line stays as scripts know it. */
static void summarize_copies(const struct findings *found)
{
	const struct collect_nodes *nodes = found->nodes;
	uint32_t current = 0;

	for (size_t i = 0; i < nodes->count; i++) {
		const char *name = collect_name(&nodes->node[i]);

		current += findings_is_member(found, name) &&
			   !findings_is_witness(found, name) &&
			   follows_log(found, &nodes->node[i]) &&
			   roles_has_caught_up(nodes, name);
	}
	SAY(found->verdict->topics[VERDICT_COPIES], "%u data node%s up to date",
	    current, current == 1 ? " is" : "s are");
}

static void summarize_store(const struct findings *found)
{
	const DistributedFs__ObjectsStatus *store = store_newest(found->nodes);
	struct verdict *verdict = found->verdict;
	char text[STORE_TEXT_MAX];

	if (store_mode_is(store, "off"))
		return;
	tell(verdict, VERDICT_COPIES, "; ", "objects %s: %s", store->mode,
	     store_text(store->stored_bytes, store_cached_bytes(found->nodes),
			store->waiting_bytes, text));
	if (store_mode_is(store, "on") &&
	    roles_include(found->nodes, ROLE_KEEP_ALL))
		tell(verdict, VERDICT_BACKUP, ", ", "%s",
		     store_lag_text(found->nodes, text));
}

static void summarize_witnesses(struct verdict *verdict)
{
	char text[ROLES_TEXT_BYTES];

	if (verdict->witnesses.count > 0)
		tell(verdict, VERDICT_COPIES, "; ", "%s",
		     roles_text(&verdict->witnesses, "; ", text));
}

/* A cluster of one or two voters is healthy, but stops with either of them. */
static void summarize_tolerance(const struct findings *found)
{
	struct verdict *verdict = found->verdict;
	const bool is_local = strncmp(found->target, "-d ", 3) == 0;

	if (found->leader == NULL || found->size == 0)
		return;
	verdict->knows_tolerance = true;
	verdict->failures_tolerated =
		MIN(found->alive, found->size) - (found->size / 2 + 1);
	verdict->failures_tolerated -=
		MIN(found->away, verdict->failures_tolerated);
	/* "healthy: 2 of 2 nodes" alone would read as a redundant cluster. */
	if (found->size == 2)
		SAY_MORE(verdict->topics[VERDICT_HEALTH], "; no node may fail");
	if (found->size <= 2)
		tell(verdict, VERDICT_COPIES, "; ",
		     "no failure is tolerated: add %s with \"%s %s%s\"",
		     found->size == 1 ? "two nodes" : "a node",
		     is_local ? "raftfs" : found->raftfs,
		     is_local ? "cluster add --dir " : "invite",
		     is_local ? found->target + 3 : "");
	else if (verdict->failures_tolerated == 0)
		SAY_MORE(verdict->topics[VERDICT_COPIES],
			 "; no further node may fail or be stopped");
}

static void summarize_window(const struct findings *found)
{
	struct verdict *verdict = found->verdict;
	const struct usage_summary sum = usage_summary_of(found->nodes);
	char span[SHOW_SPAN_BYTES];

	if (verdict->window_reach_ns < 0 || found->leader == NULL)
		return;
	tell(verdict, VERDICT_BACKUP, "; ", "window reaches back %s",
	     show_span(verdict->window_reach_ns, span));
	if (sum.window_shortened == NULL)
		return;
	snprintf(verdict->window_shortened, sizeof(verdict->window_shortened),
		 "%s", sum.window_shortened);
	tell(verdict, VERDICT_BACKUP, ", ", "shortened %s ago because %s",
	     show_span(MAX(0, sum.now_ns - sum.window_shortened_ns), span),
	     sum.window_shortened);
}

static void summarize_offsite(const struct findings *found)
{
	struct verdict *verdict = found->verdict;
	const struct usage_summary sum = usage_summary_of(found->nodes);
	char age[SHOW_SPAN_BYTES];

	if (!sum.has_offsite || found->leader == NULL)
		return;
	if (sum.offsite_age_ns < 0)
		tell(verdict, VERDICT_BACKUP, "; ",
		     "no copy at another site yet");
	else
		tell(verdict, VERDICT_BACKUP, "; ",
		     "the copy at another site is %s old",
		     show_span(sum.offsite_age_ns, age));
}

/* The line names each code that is muted at present, once. */
static void summarize_mutes(struct verdict *verdict)
{
	bool named[FAULT_CODES] = {false};
	const char *before = "; muted: ";

	for (size_t i = 0; i < verdict->fault_count; i++) {
		const struct verdict_fault *fault = &verdict->faults[i];

		if (!fault->muted || named[fault->code])
			continue;
		named[fault->code] = true;
		tell(verdict, VERDICT_HEALTH, "", "%s%s", before,
		     faults_kind(fault->code)->name);
		before = " ";
	}
}

/* --- verdicts that say nothing about the cluster --- */

static bool judge_unanswered(struct findings *found)
{
	const struct collect_nodes *nodes = found->nodes;
	const struct collect_node *first = &nodes->node[0];
	struct verdict_fault *fault;

	for (size_t i = 0; i < nodes->count; i++)
		if (collect_has_answered(&nodes->node[i]))
			return false;
	checks_failed_disks(found);
	if (first->supervisor_err == RFS_ERR_DENIED) {
		fault = findings_add(found, FAULT_NO_ACCESS, first->name);
		SAY(fault->fault, "permission denied in %s", first->run_dir);
		SAY(fault->next, "run it as root, or as a member of the group "
				 "of supervisor.user");
	} else if (nodes->count == 1 && first->is_locked) {
		fault = findings_add(found, FAULT_NO_DAEMON, first->name);
		SAY(fault->fault, "%s: %s " NODE_DIR_LOCKED, first->name,
		    first->data_dir);
		SAY(fault->next,
		    "on %s, " NODE_DIR_UNLOCK
		    "; then: systemctl reset-failed raftfs; systemctl restart "
		    "raftfs",
		    first->name);
	} else if (nodes->count == 1 && first->lacks_log) {
		fault = findings_add(found, FAULT_NO_DAEMON, first->name);
		SAY(fault->fault,
		    "no daemon answers in %s, and data_dir does not have the "
		    "log of %s",
		    first->run_dir, first->name);
		checks_advise_lost_log(found, fault, first->name);
	} else {
		fault = findings_add(found, FAULT_NO_DAEMON, first->name);
		SAY(fault->fault, "no daemon answers in %s%s", first->run_dir,
		    nodes->count > 1 ? " or its peers" : "");
		SAY(fault->next,
		    "ask another node, or with systemd: systemctl %s raftfs",
		    first->supervisor_err == RFS_ERR_TIMEDOUT ? "restart"
							      : "start");
	}
	causes_sort(found);
	SAY(found->verdict->line, "cannot connect: %s",
	    found->verdict->faults[0].fault);
	found->verdict->exit = CLI_UNREACHABLE;
	return true;
}

/* The one node that was asked takes no part: what it thinks of the cluster says
 * nothing. */
static bool judge_lost_log(struct findings *found)
{
	const DistributedFs__RaftStatus *raft =
		collect_raft(&found->nodes->node[0]);

	if (!collect_is_alone(found->nodes) || raft == NULL ||
	    strcmp(raft->founding, "lost") != 0)
		return false;
	SAY(found->verdict->line, "shut out: %s", raft->standing_why);
	found->verdict->exit = CLI_FAILED;
	checks_lost_log(found, &found->nodes->node[0]);
	return true;
}

/* The one node that was asked is no member: nothing else counts. */
static bool judge_outsider(struct findings *found)
{
	const struct collect_node *node = &found->nodes->node[0];
	const DistributedFs__RaftStatus *raft = collect_raft(node);
	struct verdict_fault *fault;
	bool removed;

	if (!collect_is_alone(found->nodes) || raft == NULL ||
	    findings_has_no_log(raft) || raft->standing_why[0] == '\0')
		return false;
	removed = strcmp(raft->standing, "joiner") != 0;
	SAY(found->verdict->line, "%s: %s: %s", removed ? "removed" : "waits",
	    collect_name(node), raft->standing_why);
	found->verdict->exit = CLI_FAILED;
	fault = findings_add(found, FAULT_NOT_MEMBER, collect_name(node));
	SAY(fault->fault, "%s is no member of the cluster", collect_name(node));
	if (removed) {
		SAY(fault->next,
		    "to return, run the command that \"raftfs invite\" prints "
		    "on a member; otherwise: %s leave",
		    found->raftfs);
		return true;
	}
	/* A member that has joined once starts like this from an empty disk. */
	SAY(fault->next,
	    "if it is new, on a member: raftfs members add %s --config FILE",
	    collect_name(node));
	recovery_advise_empty_host(found, fault);
	return true;
}

void health_check_bare_host(const char *path, struct verdict *verdict)
{
	const struct collect_nodes none = {.count = 0};
	struct findings found = {.nodes = &none, .verdict = verdict};

	*verdict = (struct verdict){.exit = CLI_UNREACHABLE};
	struct verdict_fault *fault = findings_add(&found, FAULT_NO_DAEMON, "");

	SAY(fault->fault, "%s: no socket, configuration or cluster there",
	    path);
	SAY(verdict->line, "%s", fault->fault);
	SAY(fault->next, "for a new cluster: raftfs init; to join one, on a "
			 "node: raftfs invite; if this host was a "
			 "node, " RECOVERY_SEE_MANUAL);
}

/* --- all together --- */

/* Its storaged stops at the entry that has raised the version. */
static void check_release(struct findings *found,
			  const struct collect_node *node)
{
	const DistributedFs__StorageStatus *newest =
		releases_newest(found->nodes);
	const DistributedFs__RaftStatus *raft = collect_raft(node);
	const char *name = collect_name(node);

	if (newest == NULL || raft == NULL || raft->release[0] == '\0' ||
	    !version_is_before(raft->release, newest->needed_release))
		return;
	struct verdict_fault *fault =
		findings_add(found, FAULT_PROTOCOL_MISMATCH, name);

	SAY(fault->fault,
	    "%s: refused: release %s is too old for cluster version %u", name,
	    raft->release, newest->cluster_version);
	SAY(fault->next,
	    "stop all nodes that are too old, then upgrade %s to release %s or "
	    "later; see UPGRADES in raftfs(7)",
	    name, newest->needed_release);
}

/* The more urgent faults come first, and notices last. */
static checks_of_node *const checks[] = {
	checks_sandboxes,     checks_lost_log,	    check_release,
	checks_supervisor,    checks_address,	    checks_daemons,
	checks_link_flaws,    checks_peers,	    checks_links,
	checks_disk,	      checks_going_back,    checks_agreement,
	checks_progress,      checks_storage,	    checks_scrub,
	checks_store_access,  checks_time_links,    checks_drift,
	checks_clock_quality, checks_clock_devices, checks_file_time,
	checks_services,      checks_disk_errors,   checks_restarts,
	checks_host_clock,    checks_mounts,	    checks_clones,
	checks_alarms,	      checks_disk_room,
};

void health_check(const struct collect_nodes *nodes, const char *target,
		  struct verdict *verdict)
{
	struct findings found = {.nodes = nodes,
				 .target = target,
				 .verdict = verdict,
				 .size = nodes->cluster_size};

	memset(verdict, 0, sizeof(*verdict));
	found.leader = health_leader(nodes, &found.leader_name);
	SAY(found.raftfs, "raftfs%s%s", target[0] != '\0' ? " " : "", target);
	if (judge_unanswered(&found) || checks_own_clone(&found) ||
	    judge_lost_log(&found) || judge_outsider(&found))
		return;
	find_newest(&found);
	count_alive(&found);
	roles_find_witnesses(nodes, &verdict->witnesses);
	/* A minority may not know yet that the leader it names is gone. */
	if (2 * found.alive <= found.size)
		found.leader = NULL;
	verdict->failure_pause_ns = catch_up_pause_ns(found.leader, nodes);
	checks_failed_disks(&found);
	count_doomed(&found);
	look_for_leader(&found);
	look_for_founders(&found);
	checks_lost_data(&found);
	checks_excuses(&found);
	checks_store(&found);
	for (size_t c = 0; c < sizeof(checks) / sizeof(checks[0]); c++)
		for (size_t i = 0; i < nodes->count; i++)
			checks[c](&found, &nodes->node[i]);
	checks_schedules(&found);
	causes_sort(&found);
	if (found.leader == NULL && !is_blind(&found))
		verdict->exit = CLI_NO_QUORUM;
	else if (found.degraded)
		verdict->exit = CLI_FAILED;
	summarize(&found);
	summarize_version(&found);
	find_least_room(&found);
	summarize_usage(&found);
	summarize_copies(&found);
	summarize_store(&found);
	summarize_witnesses(verdict);
	summarize_tolerance(&found);
	summarize_mutes(verdict);
	summarize_window(&found);
	summarize_offsite(&found);
}
