/* From answers to a verdict. */
#include "client/cli/judge.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/filetime.h"
#include "common/units.h"

#define LAG_ENTRIES 1000u

struct bench {
	const struct ask_nodes *nodes;
	const char *target;
	struct judge_verdict *verdict;
	uint32_t size;	/* of the cluster: its voters */
	uint32_t alive; /* those known to take part in consensus */
	const DistributedFs__RaftStatus *newest; /* by its members; or NULL */
	const DistributedFs__RaftStatus *leader;
	const char *leader_name;
};

static const DistributedFs__RaftStatus *raft_of(const struct ask_node *node)
{
	return node->raft == NULL ? NULL : node->raft->raft;
}

static struct judge_fault *add_fault(struct bench *bench, const char *effect)
{
	struct judge_verdict *verdict = bench->verdict;

	if (verdict->fault_count == JUDGE_FAULTS_MAX) {
		verdict->faults_dropped++;
		return NULL;
	}
	struct judge_fault *fault = &verdict->faults[verdict->fault_count++];

	fault->effect = effect;
	fault->fault[0] = '\0';
	fault->next[0] = '\0';
	return fault;
}

static void say(char *to, size_t bytes, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

static void say(char *to, size_t bytes, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(to, bytes, format, args);
	va_end(args);
}

#define SAY(field, ...) say(field, sizeof(field), __VA_ARGS__)

/* --- who leads, who is there --- */

const DistributedFs__RaftStatus *judge_leader(const struct ask_nodes *nodes,
					      const char **name)
{
	const DistributedFs__RaftStatus *best = NULL;

	for (size_t i = 0; i < nodes->count; i++) {
		const DistributedFs__RaftStatus *raft =
			raft_of(&nodes->node[i]);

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

/* Its disk has no log: it waits for the other founders, or has lost one. */
static bool has_no_log(const DistributedFs__RaftStatus *raft)
{
	return strcmp(raft->founding, "waits") == 0 ||
	       strcmp(raft->founding, "lost") == 0;
}

static bool votes(const DistributedFs__RaftStatus *raft)
{
	if (has_no_log(raft))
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
static void find_newest(struct bench *bench)
{
	for (size_t i = 0; i < bench->nodes->count; i++) {
		const DistributedFs__RaftStatus *raft =
			raft_of(&bench->nodes->node[i]);
		const DistributedFs__RaftStatus *best = bench->newest;

		if (raft == NULL || has_no_log(raft) ||
		    strcmp(raft->standing, "joiner") == 0 ||
		    strcmp(raft->standing, "removed") == 0)
			continue;
		if (best == NULL || raft->members_index > best->members_index ||
		    (raft->members_index == best->members_index &&
		     raft->n_peers > best->n_peers))
			bench->newest = raft;
	}
}

static uint32_t count_voters(const DistributedFs__RaftStatus *raft)
{
	uint32_t count = votes(raft);

	for (size_t i = 0; i < raft->n_peers; i++)
		count += !raft->peers[i]->learner;
	return count;
}

/* Of nodes that report nothing, the connections of the one that was asked tell
 * whether they are there. */
static void count_alive(struct bench *bench)
{
	const DistributedFs__RaftStatus *newest = bench->newest;
	const DistributedFs__RaftStatus *asked;

	if (newest == NULL)
		return;
	if (bench->size == 0 || newest->members_index > 0)
		bench->size = count_voters(newest);
	for (size_t i = 0; i < bench->nodes->count; i++) {
		const DistributedFs__RaftStatus *raft =
			raft_of(&bench->nodes->node[i]);

		bench->alive += raft != NULL && votes(raft);
	}
	asked = raft_of(&bench->nodes->node[0]);
	if (!ask_is_alone(bench->nodes) || asked == NULL)
		return;
	for (size_t i = 0; i < asked->n_peers; i++)
		bench->alive +=
			asked->peers[i]->connected &&
			!asked->peers[i]->learner &&
			ask_named(bench->nodes, asked->peers[i]->name) == NULL;
}

/* A node that left, or has not come yet, is missed by nobody. */
static bool is_missed(const struct bench *bench, const struct ask_node *node)
{
	const DistributedFs__RaftStatus *newest = bench->newest;

	if (newest == NULL || newest->members_index == 0 ||
	    strcmp(newest->node, ask_name(node)) == 0)
		return true;
	for (size_t i = 0; i < newest->n_peers; i++)
		if (strcmp(newest->peers[i]->name, ask_name(node)) == 0)
			return true;
	return false;
}

/* --- faults, worst first --- */

static void look_for_leader(struct bench *bench)
{
	if (bench->leader != NULL)
		return;
	struct judge_fault *fault = add_fault(
		bench, "writes and linearizable reads wait; nothing is lost");

	if (fault == NULL)
		return;
	SAY(fault->fault, "no leader; %u of %u nodes take part", bench->alive,
	    bench->size);
	if (2 * bench->alive > bench->size)
		SAY(fault->next,
		    "wait a second for the election, then: raftfs %s members",
		    bench->target);
	else
		SAY(fault->next, "start nodes until %u run",
		    bench->size / 2 + 1);
}

static bool has_lost_log(const DistributedFs__RaftStatus *raft)
{
	return strcmp(raft->founding, "lost") == 0;
}

static void advise_lost(struct judge_fault *fault, const char *name)
{
	SAY(fault->next,
	    "mount the data_dir of %s and restart it; if its disk is gone, on "
	    "another node: raftfs members replace %s NEW --config FILE",
	    name, name);
}

static void look_for_lost_logs(struct bench *bench)
{
	for (size_t i = 0; i < bench->nodes->count; i++) {
		const struct ask_node *node = &bench->nodes->node[i];
		const DistributedFs__RaftStatus *raft = raft_of(node);
		struct judge_fault *fault;

		if (raft == NULL || !has_lost_log(raft))
			continue;
		fault = add_fault(bench, "it does not vote or serve; the "
					 "cluster survives one failure less");
		if (fault == NULL)
			return;
		SAY(fault->fault, "%s", raft->standing_why);
		advise_lost(fault, ask_name(node));
	}
}

/* All of them wait for the same nodes: the first says it. */
static void look_for_founders(struct bench *bench)
{
	for (size_t i = 0; i < bench->nodes->count; i++) {
		const DistributedFs__RaftStatus *raft =
			raft_of(&bench->nodes->node[i]);
		struct judge_fault *fault;

		if (raft == NULL || strcmp(raft->founding, "waits") != 0)
			continue;
		fault = add_fault(bench, "it does not vote until then");
		if (fault == NULL)
			return;
		SAY(fault->fault, "%s", raft->standing_why);
		SAY(fault->next,
		    "start all nodes that raftfs.conf names; leave a broken "
		    "machine out of it and add it later: see FIRST START in "
		    "raftfs-raftd(8)");
		return;
	}
}

/* It only looks at the others. */
static bool is_optional(const DistributedFs__ChildStatus *child)
{
	return strcmp(child->name, "grpc") == 0;
}

static const char *effect_without(const DistributedFs__ChildStatus *child)
{
	if (is_optional(child))
		return "gRPC clients get no answer here; files are not "
		       "affected";
	if (strcmp(child->name, "timesyncd") == 0)
		return "this node reads by quorum, not by lease";
	return "this node serves nothing until it is back";
}

static void look_at_children(struct bench *bench, const struct ask_node *node,
			     bool optional)
{
	const DistributedFs__SupervisorStatus *status =
		node->supervisor == NULL ? NULL : node->supervisor->supervisor;

	if (status == NULL)
		return;
	for (size_t i = 0; i < status->n_children; i++) {
		const DistributedFs__ChildStatus *child = status->children[i];
		/* One that says why it has not started yet. */
		bool waits = strcmp(child->state, "starting") == 0 &&
			     child->status[0] != '\0';
		struct judge_fault *fault;

		if (strcmp(child->state, "ready") == 0 ||
		    is_optional(child) != optional)
			continue;
		fault = add_fault(bench, effect_without(child));
		if (fault == NULL)
			return;
		SAY(fault->fault, "%s: %s is %s%s%s (%u restarts%s%s)",
		    ask_name(node), child->name, child->state,
		    waits ? ": " : "", waits ? child->status : "",
		    child->restarts,
		    child->last_exit[0] != '\0' ? ", last: " : "",
		    child->last_exit);
		if (strcmp(child->state, "held") == 0)
			SAY(fault->next,
			    "read the node's log, fix the cause, then: kill "
			    "-HUP %d",
			    status->pid);
		else
			SAY(fault->next, "raftfs %s status", bench->target);
	}
}

/* The command for a local cluster, else what to do there. */
static void advise(const struct bench *bench, struct judge_fault *fault,
		   const struct ask_node *node, const char *verb,
		   const char *elsewhere)
{
	if (strncmp(bench->target, "-d ", 3) == 0)
		SAY(fault->next, "raftfs cluster %s %s --dir %s", verb,
		    ask_name(node), bench->target + 3);
	else
		SAY(fault->next, "%s raftfs-supervisor on %s", elsewhere,
		    ask_name(node));
}

static void look_for_silence(struct bench *bench, const struct ask_node *node)
{
	struct judge_fault *fault;

	if (node->reported) /* see look_at_peers() */
		return;
	if ((node->supervisor != NULL && node->raft != NULL &&
	     node->storage != NULL && node->timesync != NULL) ||
	    !is_missed(bench, node))
		return;
	/* Skip daemons whose state was reported as a fault already. */
	if (node->supervisor != NULL)
		return;
	fault = add_fault(bench, "the cluster survives one failure less");
	if (fault == NULL)
		return;
	if (node->supervisor_err == RFS_ERR_TIMEDOUT) {
		SAY(fault->fault,
		    "%s: runs but does not answer; it may be paused",
		    ask_name(node));
		advise(bench, fault, node, "resume", "look at");
	} else if (node->raft == NULL && node->storage == NULL) {
		SAY(fault->fault, "%s: does not run", ask_name(node));
		advise(bench, fault, node, "restart", "start");
	} else {
		SAY(fault->fault, "%s: its supervisor does not run",
		    ask_name(node));
		advise(bench, fault, node, "restart", "start");
	}
}

static void look_at_unasked(struct bench *bench, const struct ask_node *node)
{
	const DistributedFs__SupervisorStatus *status =
		node->supervisor == NULL ? NULL : node->supervisor->supervisor;
	const struct {
		const char *name;
		bool silent;
	} daemons[] = {
		{"timesyncd", node->timesync == NULL && !node->reported},
		{"raftd", node->reported ? node->raft_err == RFS_ERR_TIMEDOUT
					 : node->raft == NULL},
		{"storaged", node->reported
				     ? node->storage_err == RFS_ERR_TIMEDOUT
				     : node->storage == NULL},
	};

	if (status == NULL)
		return;
	for (size_t d = 0; d < 3; d++) {
		bool ready = false;

		for (size_t i = 0; i < status->n_children; i++)
			ready |= strcmp(status->children[i]->name,
					daemons[d].name) == 0 &&
				 strcmp(status->children[i]->state, "ready") ==
					 0;
		if (!daemons[d].silent || !ready)
			continue;
		struct judge_fault *fault = add_fault(
			bench, "it may be stopped or hanging; its watchdog "
			       "will replace it");

		if (fault == NULL)
			return;
		SAY(fault->fault, "%s: %s runs but does not answer",
		    ask_name(node), daemons[d].name);
		SAY(fault->next, "raftfs %s status", bench->target);
	}
}

/* One port of a node is out of reach while its other daemon answers. */
static void add_port(struct bench *bench, const char *name, const char *daemon,
		     size_t count, DistributedFs__LinkStatus *const *links)
{
	for (size_t i = 0; i < count; i++) {
		struct judge_fault *fault;

		if (strcmp(links[i]->name, name) != 0)
			continue;
		fault = add_fault(bench, "other connections carry what they "
					 "can; the cluster survives one "
					 "failure less");
		if (fault == NULL)
			return;
		SAY(fault->fault,
		    "%s: no connection to %s of %s (%s port %u)%s%s",
		    ask_name(&bench->nodes->node[0]), daemon, name,
		    links[i]->address, links[i]->port,
		    links[i]->why[0] != '\0' ? ": " : "", links[i]->why);
		SAY(fault->next, "look for a firewall between the two nodes");
	}
}

static void look_at_storage_port(struct bench *bench,
				 const struct ask_node *node)
{
	const struct ask_node *asked = &bench->nodes->node[0];
	const DistributedFs__StorageStatus *storage =
		asked->storage == NULL ? NULL : asked->storage->storage;

	if (storage != NULL && node->storage_err == RFS_ERR_CLOSED &&
	    ask_works(node, "storaged"))
		add_port(bench, ask_name(node), "storaged", storage->n_links,
			 storage->links);
}

static void add_unreachable(struct bench *bench,
			    const DistributedFs__RaftPeer *peer)
{
	struct judge_fault *fault =
		add_fault(bench, "the cluster survives one failure less");

	if (fault == NULL)
		return;
	if (peer->connected && peer->refused[0] == '\0')
		SAY(fault->fault,
		    "%s: connected but does not answer; it may be paused",
		    peer->name);
	else
		SAY(fault->fault, "%s: no connection to %s%s%s",
		    ask_name(&bench->nodes->node[0]), peer->name,
		    peer->refused[0] != '\0' ? ": " : "", peer->refused);
	SAY(fault->next, "on %s: raftfs status", peer->name);
}

/* The others, as the only node that was asked sees them. */
static void look_at_peers(struct bench *bench)
{
	const DistributedFs__RaftStatus *raft = raft_of(&bench->nodes->node[0]);

	/* Several nodes speak for themselves. */
	if (!ask_is_alone(bench->nodes))
		return;
	for (size_t i = 1; i < bench->nodes->count; i++)
		look_at_storage_port(bench, &bench->nodes->node[i]);
	for (size_t i = 0; raft != NULL && i < raft->n_peers; i++) {
		const DistributedFs__RaftPeer *peer = raft->peers[i];
		const struct ask_node *node =
			ask_named(bench->nodes, peer->name);

		if (node == NULL ? !peer->connected
				 : node->supervisor == NULL ||
					   peer->refused[0] != '\0')
			add_unreachable(bench, peer);
		else if (node != NULL && node->raft_err == RFS_ERR_CLOSED &&
			 ask_works(node, "raftd"))
			add_port(bench, peer->name, "raftd", raft->n_links,
				 raft->links);
	}
}

static void look_at_clock(struct bench *bench, const struct ask_node *node)
{
	const DistributedFs__TimesyncStatus *clock =
		node->timesync == NULL ? NULL : node->timesync->timesync;
	struct judge_fault *fault;

	/* Without a log it follows nobody's time: that has been said. */
	if (clock == NULL || strcmp(clock->quality, "SYNCED") == 0 ||
	    (raft_of(node) != NULL && has_no_log(raft_of(node))))
		return;
	fault = add_fault(bench, strcmp(clock->quality, "HOLDOVER") == 0
					 ? "the clock's error bound grows; "
					   "reads are still correct"
					 : "reads there need a quorum round");
	if (fault == NULL)
		return;
	SAY(fault->fault, "%s: clock %s%s%s", ask_name(node), clock->quality,
	    clock->why[0] != '\0' ? ": " : "", clock->why);
	SAY(fault->next, "raftfs %s clock", bench->target);
}

/* Only the leader's storaged reports file time. NULL: it did not answer. */
static const DistributedFs__StorageStatus *
with_file_time(const struct bench *bench)
{
	for (size_t i = 0; i < bench->nodes->count; i++) {
		const DistributedFs__ControlReply *reply =
			bench->nodes->node[i].storage;

		if (reply != NULL && reply->storage != NULL &&
		    reply->storage->file_time_ns != 0)
			return reply->storage;
	}
	return NULL;
}

static void look_at_file_time(struct bench *bench)
{
	const DistributedFs__StorageStatus *storage = with_file_time(bench);
	struct judge_fault *fault;
	char distance[24];

	if (storage == NULL)
		return;
	int64_t ahead_ns = storage->file_time_ns - bench->nodes->wall_ns;

	/* Answers take a moment, which makes file time look later. */
	if (llabs(ahead_ns) <= FILETIME_WRONG_NS + NS_PER_SEC)
		return;
	fault = add_fault(bench, "programs such as make misjudge the age of "
				 "files; data and leases are not affected");
	if (fault == NULL)
		return;
	SAY(fault->fault, "file times are %s %s this host's clock",
	    units_format_duration(llabs(ahead_ns), distance, sizeof(distance)),
	    ahead_ns > 0 ? "ahead of" : "behind");
	SAY(fault->next,
	    "set the clocks of all nodes%s; see FILE TIMES in raftfs(7)",
	    ahead_ns > 0 ? ", then restart one node after the other" : "");
}

static void look_at_disk(struct bench *bench, const struct ask_node *node)
{
	const DistributedFs__RaftStatus *raft = raft_of(node);
	const DistributedFs__StorageStatus *storage =
		node->storage == NULL ? NULL : node->storage->storage;
	struct judge_fault *fault;

	if ((raft == NULL || !raft->disk_full) &&
	    (storage == NULL || !storage->disk_full))
		return;
	fault = add_fault(bench, "with a majority full, writes are refused "
				 "(no space); removing works");
	if (fault == NULL)
		return;
	SAY(fault->fault, "%s: disk full", ask_name(node));
	SAY(fault->next, "free space on %s; see: raftfs %s df", ask_name(node),
	    bench->target);
}

static void look_at_log(struct bench *bench, const struct ask_node *node)
{
	const DistributedFs__RaftStatus *raft = raft_of(node);
	struct judge_fault *fault;

	if (raft == NULL || raft->lost_to == 0)
		return;
	fault = add_fault(bench, "it does not stand for election, and votes "
				 "only for nodes that have them");
	if (fault == NULL)
		return;
	SAY(fault->fault, "%s: the disk lost log entries %" PRIu64
	    " to %" PRIu64, ask_name(node), raft->lost_from, raft->lost_to);
	SAY(fault->next, "%s", raft->leader != 0 ?
				       "the leader is sending them" :
				       "bring a node back that has them");
}

static void look_at_storage(struct bench *bench, const struct ask_node *node)
{
	const DistributedFs__StorageStatus *storage =
		node->storage == NULL ? NULL : node->storage->storage;
	uint64_t commit =
		bench->leader == NULL ? 0 : bench->leader->commit_index;
	struct judge_fault *fault;

	if (storage == NULL)
		return;
	if (!storage->attached) {
		fault = add_fault(bench, "this node serves nothing until then");
		if (fault == NULL)
			return;
		SAY(fault->fault, "%s: storaged is not attached to raftd",
		    ask_name(node));
		SAY(fault->next, "raftfs %s status", bench->target);
	} else if (storage->applied_index + LAG_ENTRIES < commit) {
		fault = add_fault(bench, "reads on this node wait until it "
					 "has caught up");
		if (fault == NULL)
			return;
		SAY(fault->fault, "%s: %" PRIu64 " entries behind",
		    ask_name(node), commit - storage->applied_index);
		SAY(fault->next, "raftfs %s members", bench->target);
	}
}

/* --- the line --- */

/* The widest bound among the nodes: the honest one. */
static void clock_summary(const struct bench *bench, char text[64])
{
	const DistributedFs__TimesyncStatus *worst = NULL;
	char bound[24];

	for (size_t i = 0; i < bench->nodes->count; i++) {
		const struct ask_node *node = &bench->nodes->node[i];
		const DistributedFs__TimesyncStatus *clock =
			node->timesync == NULL ? NULL
					       : node->timesync->timesync;

		if (clock == NULL)
			continue;
		if (worst == NULL || (strcmp(worst->quality, "SYNCED") == 0 &&
				      (strcmp(clock->quality, "SYNCED") != 0 ||
				       clock->bound_ns > worst->bound_ns)))
			worst = clock;
	}
	if (worst == NULL)
		snprintf(text, 64, "clock unknown");
	else if (strcmp(worst->quality, "SYNCED") == 0)
		snprintf(text, 64, "clock SYNCED +- %s",
			 units_format_duration(worst->bound_ns, bound,
					       sizeof(bound)));
	else
		snprintf(text, 64, "clock %s", worst->quality);
}

/* The distance to the leader's wall clock. */
static void file_time_summary(const struct bench *bench, char text[64])
{
	const DistributedFs__StorageStatus *storage = with_file_time(bench);

	text[0] = '\0';
	if (storage != NULL)
		snprintf(text, 64, ", file time %+.3f s",
			 (double)storage->file_time_ahead_ns / 1e9);
}

/* A lease lapses when nobody reads or writes, and the next read renews it: an
 * idle one is no fault. */
static void summarize(struct bench *bench)
{
	struct judge_verdict *verdict = bench->verdict;
	const DistributedFs__RaftStatus *leader = bench->leader;
	char clock[64], file_time[64];

	if (verdict->exit == CLI_NO_QUORUM) {
		SAY(verdict->line, "no quorum: %u of %u nodes, no leader",
		    bench->alive, bench->size);
		return;
	}
	bool itself = strcmp(leader->role, "leader") == 0;
	char versions[RELEASES_TEXT_MAX];
	bool differ = releases_text(bench->nodes, versions);

	if (differ)
		SAY(verdict->versions, "%s", versions);
	clock_summary(bench, clock);
	file_time_summary(bench, file_time);
	SAY(verdict->line,
	    "%s: %u of %u nodes, leader %s of term %" PRIu64
	    ", %scommit %" PRIu64 ", %s%s%s%s",
	    verdict->exit == CLI_OK ? "healthy" : "degraded", bench->alive,
	    bench->size, bench->leader_name, leader->term,
	    !itself		  ? ""
	    : leader->lease_valid ? "lease valid, "
				  : "lease idle, ",
	    leader->commit_index, clock, file_time,
	    differ || versions[0] == '\0' ? "" : ", version ",
	    differ ? "" : versions);
}

/* The one node that was asked takes no part: what it thinks of the cluster says
 * nothing. */
static bool judge_lost_log(struct bench *bench)
{
	const DistributedFs__RaftStatus *raft = raft_of(&bench->nodes->node[0]);

	if (!ask_is_alone(bench->nodes) || raft == NULL || !has_lost_log(raft))
		return false;
	SAY(bench->verdict->line, "shut out: %s", raft->standing_why);
	bench->verdict->exit = CLI_FAILED;
	look_for_lost_logs(bench);
	return true;
}

/* The one node that was asked is no member: nothing else counts. */
static bool judge_outsider(struct bench *bench)
{
	const struct ask_node *node = &bench->nodes->node[0];
	const DistributedFs__RaftStatus *raft = raft_of(node);
	struct judge_fault *fault;
	bool removed;

	if (!ask_is_alone(bench->nodes) || raft == NULL || has_no_log(raft) ||
	    raft->standing_why[0] == '\0')
		return false;
	removed = strcmp(raft->standing, "joiner") != 0;
	SAY(bench->verdict->line, "%s: %s: %s",
	    removed ? "removed" : "waits", ask_name(node), raft->standing_why);
	bench->verdict->exit = CLI_FAILED;
	fault = add_fault(bench, "it serves nothing; what it holds is kept");
	SAY(fault->fault, "%s is no member of the cluster", ask_name(node));
	if (removed)
		SAY(fault->next,
		    "stop raftfs-supervisor on %s; to use the machine again, "
		    "give it a new id and an empty data_dir",
		    ask_name(node));
	else
		SAY(fault->next,
		    "on a member: raftfs members add %s --config FILE",
		    ask_name(node));
	return true;
}

void judge(const struct ask_nodes *nodes, const char *target,
	   struct judge_verdict *verdict)
{
	struct bench bench = {.nodes = nodes,
			      .target = target,
			      .verdict = verdict,
			      .size = nodes->cluster_size};

	memset(verdict, 0, sizeof(*verdict));
	bench.leader = judge_leader(nodes, &bench.leader_name);
	if (judge_lost_log(&bench) || judge_outsider(&bench))
		return;
	find_newest(&bench);
	count_alive(&bench);
	/* A minority may not know yet that the leader it names is gone. */
	if (2 * bench.alive <= bench.size)
		bench.leader = NULL;
	look_for_leader(&bench);
	look_for_founders(&bench);
	look_for_lost_logs(&bench);
	for (size_t i = 0; i < nodes->count; i++)
		look_for_silence(&bench, &nodes->node[i]);
	for (size_t i = 0; i < nodes->count; i++)
		look_at_children(&bench, &nodes->node[i], false);
	for (size_t i = 0; i < nodes->count; i++)
		look_at_unasked(&bench, &nodes->node[i]);
	look_at_peers(&bench);
	for (size_t i = 0; i < nodes->count; i++) {
		look_at_disk(&bench, &nodes->node[i]);
		look_at_log(&bench, &nodes->node[i]);
		look_at_storage(&bench, &nodes->node[i]);
	}
	for (size_t i = 0; i < nodes->count; i++)
		look_at_clock(&bench, &nodes->node[i]);
	look_at_file_time(&bench);
	if (bench.leader == NULL)
		verdict->exit = CLI_NO_QUORUM;
	else if (verdict->fault_count > 0)
		verdict->exit = CLI_FAILED;
	/* Said, but nothing that counts is the worse for it. */
	for (size_t i = 0; i < nodes->count; i++)
		look_at_children(&bench, &nodes->node[i], true);
	summarize(&bench);
}
