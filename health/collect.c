/* Requests the status of many daemons at once, and reads their replies. */
#include "health/collect.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "client/lib/control.h"
#include "common/config/node_dir.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "proto/activity.h"
#include "proto/sockets.h"

#define LIMIT_NS (2 * NS_PER_SEC)
#define RETRY_NS (100 * NS_PER_MS)
#define HEARD_NS (3 * NS_PER_SEC)
#define STATUS	 DISTRIBUTED_FS__CONTROL_KIND__CONTROL_STATUS
#define CLUSTER	 DISTRIBUTED_FS__CONTROL_KIND__CONTROL_CLUSTER

/* Longer than daemons wait for their peers; a daemon that hangs is still named
 * within two seconds. */
#define STATUS_LIMIT_NS (1800 * NS_PER_MS)

enum rfs_err collect_one(const char *run_dir, const char *socket,
			 const DistributedFs__ControlRequest *request,
			 DistributedFs__ControlReply **reply)
{
	return control_ask(run_dir, socket, request, LIMIT_NS, reply);
}

void collect_free(DistributedFs__ControlReply *reply)
{
	if (reply != NULL)
		distributed_fs__control_reply__free_unpacked(reply, NULL);
}

/* --- whom --- */

void collect_add_node(struct collect_nodes *nodes, const char *name,
		      const char *run_dir)
{
	struct collect_node *node = &nodes->node[nodes->count++];

	memset(node, 0, sizeof(*node));
	snprintf(node->name, sizeof(node->name), "%s", name);
	snprintf(node->run_dir, sizeof(node->run_dir), "%s", run_dir);
}

void collect_add_config(struct collect_nodes *nodes,
			const struct config *config)
{
	collect_add_node(nodes, config->self, config->run_dir);
	nodes->cluster_size = config->node_count;
	memcpy(nodes->members, config->nodes, sizeof(nodes->members));
}

/* --- all of them --- */

/* One question in a thread of its own: a node that hangs holds up nobody. */
struct question {
	pthread_t thread;
	bool asked;
	const char *run_dir;
	const char *socket;
	DistributedFs__ControlKind kind;
	int64_t limit_ns;
	bool detailed;
	DistributedFs__LoadQuestion *load;
	DistributedFs__ControlReply *reply;
	enum rfs_err err;
	int64_t wall_ns;
};

static void *run_request(void *arg)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	struct question *question = arg;
	int64_t before_ns = clock_wall_ns();

	request.kind = question->kind;
	request.detailed = question->detailed;
	request.load = question->load;
	question->err =
		control_ask(question->run_dir, question->socket, &request,
			    question->limit_ns, &question->reply);
	question->wall_ns = before_ns + (clock_wall_ns() - before_ns) / 2;
	if (question->err != RFS_ERR_OK) {
		collect_free(question->reply);
		question->reply = NULL;
	}
	return NULL;
}

static void begin_request(struct question *question,
			  const struct collect_nodes *nodes, size_t at,
			  const char *socket, DistributedFs__ControlKind kind,
			  int64_t limit_ns)
{
	*question = (struct question){
		.run_dir = nodes->node[at].run_dir,
		.socket = socket,
		.kind = kind,
		.limit_ns = limit_ns,
		.detailed = nodes->detailed,
		.load = nodes->detailed ? nodes->load : NULL,
	};
	question->asked = pthread_create(&question->thread, NULL, run_request,
					 question) == 0;
	if (!question->asked)
		run_request(question);
}

static DistributedFs__ControlReply *end_request(struct question *question,
						bool *any)
{
	if (question->asked)
		pthread_join(question->thread, NULL);
	*any |= question->reply != NULL;
	return question->reply;
}

/* No supervisor starts on a failed disk, so nobody else can tell of it. */
static void examine_disk(struct collect_node *node)
{
	node->disk.error = 0;
	if (node->supervisor_err != RFS_ERR_CLOSED || node->data_dir[0] == '\0')
		return;
	node->is_locked = node_dir_is_locked(node->data_dir);
	node_disk_ask(node->data_dir, &node->disk);
	if (node->disk.error != 0)
		node_disk_device(node->disk.dir, node->device);
}

static bool ask_all(struct collect_nodes *nodes, int64_t limit_ns)
{
	struct question questions[CONFIG_NODES_MAX][4];
	bool any = false;

	nodes->wall_ns = clock_wall_ns();
	for (size_t i = 0; i < nodes->count; i++) {
		begin_request(&questions[i][0], nodes, i, SOCKETS_SUPERVISOR,
			      STATUS, limit_ns);
		begin_request(&questions[i][1], nodes, i, SOCKETS_TIMESYNCD,
			      STATUS, limit_ns);
		begin_request(&questions[i][2], nodes, i, SOCKETS_RAFTD, STATUS,
			      limit_ns);
		begin_request(&questions[i][3], nodes, i, SOCKETS_STORAGED,
			      STATUS, limit_ns);
	}
	for (size_t i = 0; i < nodes->count; i++) {
		struct collect_node *node = &nodes->node[i];

		node->supervisor = end_request(&questions[i][0], &any);
		node->timesync = end_request(&questions[i][1], &any);
		node->raft = end_request(&questions[i][2], &any);
		node->storage = end_request(&questions[i][3], &any);
		node->supervisor_err = questions[i][0].err;
		node->timesync_wall_ns = questions[i][1].wall_ns;
		examine_disk(node);
		node->is_silent = false;
		for (size_t k = 0; k < 4; k++)
			node->is_silent |=
				questions[i][k].err == RFS_ERR_TIMEDOUT;
	}
	return any;
}

/* --- those that only another node can ask --- */

bool collect_is_alone(const struct collect_nodes *nodes)
{
	return nodes->count == 1 ||
	       (nodes->count > 1 && nodes->node[1].reported);
}

const struct collect_node *collect_named(const struct collect_nodes *nodes,
					 const char *name)
{
	for (size_t i = 0; i < nodes->count; i++)
		if (strcmp(collect_name(&nodes->node[i]), name) == 0)
			return &nodes->node[i];
	return NULL;
}

static bool is_ready(const struct collect_node *node, const char *daemon)
{
	const DistributedFs__ChildStatus *child = collect_child(node, daemon);

	return child != NULL && strcmp(child->state, "ready") == 0;
}

bool collect_works(const struct collect_node *node, const char *daemon)
{
	if (strcmp(daemon, "raftd") == 0 && node->raft_err == RFS_ERR_TIMEDOUT)
		return false;
	if (strcmp(daemon, "storaged") == 0 &&
	    node->storage_err == RFS_ERR_TIMEDOUT)
		return false;
	return is_ready(node, daemon);
}

/* Each part of a node is freed by itself, so each is a reply of its own. */
static DistributedFs__ControlReply *
unpack(const DistributedFs__NodeReport *report)
{
	return report->err != RFS_ERR_OK
		       ? NULL
		       : distributed_fs__control_reply__unpack(
				 NULL, report->reply.len, report->reply.data);
}

static void take_raftd(struct collect_node *node,
		       const DistributedFs__NodeReport *report)
{
	node->raft_err = report->err;
	node->raft = unpack(report);
	node->supervisor = unpack(report);
}

/* raftd may be out of reach: then its page says the most important. A page
 * stays when its writer is gone. */
static void take_storaged(struct collect_node *node,
			  const DistributedFs__NodeReport *report)
{
	node->storage_err =
		report->err == RFS_ERR_BUSY ? RFS_ERR_TIMEDOUT : report->err;
	node->storage = unpack(report);
	node->timesync = unpack(report);
	if (node->supervisor == NULL)
		node->supervisor = unpack(report);
	if (node->raft == NULL && collect_works(node, "raftd"))
		node->raft = unpack(report);
}

static struct collect_node *reported_node(struct collect_nodes *nodes,
					  const char *name)
{
	struct collect_node *node;

	for (size_t i = 1; i < nodes->count; i++)
		if (strcmp(nodes->node[i].name, name) == 0)
			return &nodes->node[i];
	if (nodes->count == CONFIG_NODES_MAX)
		return NULL;
	collect_add_node(nodes, name, "");
	node = &nodes->node[nodes->count - 1];
	node->reported = true;
	node->supervisor_err = RFS_ERR_CLOSED;
	node->raft_err = RFS_ERR_CLOSED;
	node->storage_err = RFS_ERR_CLOSED;
	return node;
}

typedef void take_report(struct collect_node *node,
			 const DistributedFs__NodeReport *report);

static void take_reports(struct collect_nodes *nodes,
			 const DistributedFs__ControlReply *reply,
			 take_report *take)
{
	for (size_t i = 0; reply != NULL && i < reply->n_reports; i++) {
		const DistributedFs__NodeReport *report = reply->reports[i];
		struct collect_node *node;

		if (report->err == RFS_ERR_NOTSUP)
			continue;
		node = reported_node(nodes, report->name);
		if (node != NULL)
			take(node, report);
	}
}

static bool is_witness(const DistributedFs__StorageStatus *storage,
		       const char *name)
{
	for (size_t i = 0; i < storage->n_roles; i++)
		if (strcmp(storage->roles[i]->name, name) == 0)
			return storage->roles[i]->role == ROLE_WITNESS;
	return false;
}

static bool hears(const struct collect_node *node, const char *name)
{
	const DistributedFs__RaftStatus *raft = collect_raft(node);

	for (size_t i = 0; raft != NULL && i < raft->n_peers; i++)
		if (strcmp(raft->peers[i]->name, name) == 0)
			return raft->peers[i]->heard_ns >= 0 &&
			       raft->peers[i]->heard_ns <= HEARD_NS;
	return false;
}

void collect_allow_for_thin_links(struct collect_nodes *nodes)
{
	const struct collect_node *asked = &nodes->node[0];
	const DistributedFs__StorageStatus *storage = collect_storage(asked);

	for (size_t n = 1; n < nodes->count; n++) {
		struct collect_node *late = &nodes->node[n];

		if (late->raft_err == RFS_ERR_BUSY) {
			late->raft_err = RFS_ERR_TIMEDOUT;
			for (size_t i = 0; i < nodes->count; i++)
				if (hears(&nodes->node[i], late->name))
					late->raft_err = RFS_ERR_OK;
		} else if (late->raft_err == RFS_ERR_TIMEDOUT &&
			   storage != NULL && hears(asked, late->name) &&
			   (is_witness(storage, late->name) ||
			    is_witness(storage, collect_name(asked)))) {
			late->raft_err = RFS_ERR_OK;
		}
	}
}

static bool ask_cluster(struct collect_nodes *nodes, int64_t limit_ns)
{
	struct question raftd, storaged;
	DistributedFs__ControlReply *by_raftd, *by_storaged;
	bool any;

	if (nodes->count != 1)
		return ask_all(nodes, limit_ns);
	begin_request(&raftd, nodes, 0, SOCKETS_RAFTD, CLUSTER, limit_ns);
	begin_request(&storaged, nodes, 0, SOCKETS_STORAGED, CLUSTER, limit_ns);
	any = ask_all(nodes, limit_ns);
	by_raftd = end_request(&raftd, &any);
	by_storaged = end_request(&storaged, &any);
	take_reports(nodes, by_raftd, take_raftd);
	collect_allow_for_thin_links(nodes);
	take_reports(nodes, by_storaged, take_storaged);
	collect_free(by_raftd);
	collect_free(by_storaged);
	return any;
}

/* --- waiting for a slow node --- */

static bool is_coming(const struct collect_node *node, const char *daemon)
{
	const DistributedFs__ChildStatus *child = collect_child(node, daemon);

	return child != NULL && strcmp(child->state, "held") != 0;
}

bool collect_is_coming(const char *run_dir, const char *daemon,
		       int64_t limit_ns)
{
	const DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	struct collect_node node = {.supervisor = NULL};
	const bool is_true =
		control_ask(run_dir, SOCKETS_SUPERVISOR, &request, limit_ns,
			    &node.supervisor) == RFS_ERR_OK &&
		is_coming(&node, daemon);

	collect_free(node.supervisor);
	return is_true;
}

/* The name of a needed daemon that has not answered, or NULL. */
static const char *find_missing(const struct collect_node *node,
				unsigned int needs)
{
	if ((needs & COLLECT_TIMESYNCD) && node->timesync == NULL)
		return "timesyncd";
	if ((needs & COLLECT_RAFTD) && node->raft == NULL)
		return "raftd";
	if ((needs & COLLECT_STORAGED) && node->storage == NULL)
		return "storaged";
	return NULL;
}

static bool is_worth_waiting(const struct collect_nodes *nodes,
			     unsigned int needs)
{
	bool may_answer = false;

	for (size_t i = 0; i < nodes->count && !nodes->node[i].reported; i++) {
		const struct collect_node *node = &nodes->node[i];
		const char *missing = find_missing(node, needs);

		if (missing == NULL)
			return false;
		may_answer |= node->supervisor != NULL
				      ? is_coming(node, missing)
				      : node->is_silent;
	}
	return may_answer;
}

/* Each round waits twice as long as the last, so a daemon that is always slow
 * gets through, and one that is not needed costs little. */
static bool ask_within(struct collect_nodes *nodes,
		       bool (*ask)(struct collect_nodes *, int64_t),
		       unsigned int needs, int64_t limit_ns)
{
	const int64_t until_raw_ns = clock_raw_ns() + limit_ns;
	const size_t count = nodes->count;

	for (int64_t round_ns = STATUS_LIMIT_NS;;) {
		const bool any = ask(nodes, round_ns);
		const int64_t left_ns = until_raw_ns - clock_raw_ns();

		if (left_ns <= 0 || !is_worth_waiting(nodes, needs))
			return any;
		round_ns = MAX(MIN(2 * round_ns, left_ns), STATUS_LIMIT_NS);
		collect_nodes_free(nodes);
		nodes->count = count;
		nanosleep(&(struct timespec){.tv_nsec = RETRY_NS}, NULL);
	}
}

bool collect_all_within(struct collect_nodes *nodes, unsigned int needs,
			int64_t limit_ns)
{
	return ask_within(nodes, ask_all, needs, limit_ns);
}

bool collect_cluster_within(struct collect_nodes *nodes, unsigned int needs,
			    int64_t limit_ns)
{
	return ask_within(nodes, ask_cluster, needs, limit_ns);
}

bool collect_all(struct collect_nodes *nodes)
{
	return ask_all(nodes, STATUS_LIMIT_NS);
}

bool collect_cluster(struct collect_nodes *nodes)
{
	return ask_cluster(nodes, STATUS_LIMIT_NS);
}

void collect_nodes_free(struct collect_nodes *nodes)
{
	for (size_t i = 0; i < nodes->count; i++) {
		collect_free(nodes->node[i].supervisor);
		collect_free(nodes->node[i].timesync);
		collect_free(nodes->node[i].raft);
		collect_free(nodes->node[i].storage);
	}
	nodes->count = 0;
}

/* --- parts of the answers --- */

const DistributedFs__SupervisorStatus *
collect_supervisor(const struct collect_node *node)
{
	return node->supervisor == NULL ? NULL : node->supervisor->supervisor;
}

const DistributedFs__SupervisorStatus *
collect_supervisor_of(const struct collect_nodes *nodes, const char *name)
{
	const struct collect_node *node = collect_named(nodes, name);

	if (node != NULL && collect_supervisor(node) != NULL)
		return collect_supervisor(node);
	for (size_t i = 0; i < nodes->count; i++) {
		const DistributedFs__RaftStatus *raft =
			collect_raft(&nodes->node[i]);

		for (size_t k = 0; raft != NULL && k < raft->n_peers; k++)
			if (raft->peers[k]->disk_notice != NULL &&
			    strcmp(raft->peers[k]->name, name) == 0)
				return raft->peers[k]->disk_notice;
	}
	return NULL;
}

const DistributedFs__TimesyncStatus *
collect_clock(const struct collect_node *node)
{
	return node->timesync == NULL ? NULL : node->timesync->timesync;
}

const DistributedFs__RaftStatus *collect_raft(const struct collect_node *node)
{
	return node->raft == NULL ? NULL : node->raft->raft;
}

const DistributedFs__StorageStatus *
collect_storage(const struct collect_node *node)
{
	return node->storage == NULL ? NULL : node->storage->storage;
}

const DistributedFs__ChildStatus *collect_child(const struct collect_node *node,
						const char *daemon)
{
	const DistributedFs__SupervisorStatus *status =
		collect_supervisor(node);

	for (size_t i = 0; status != NULL && i < status->n_children; i++)
		if (strcmp(status->children[i]->name, daemon) == 0)
			return status->children[i];
	return NULL;
}

static const DistributedFs__LinkStatus *
find_link(DistributedFs__LinkStatus *const *links, size_t count,
	  const char *peer)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(links[i]->name, peer) == 0)
			return links[i];
	return NULL;
}

const DistributedFs__LinkStatus *collect_link(const struct collect_node *node,
					      const char *daemon,
					      const char *peer)
{
	const DistributedFs__RaftStatus *raft = collect_raft(node);
	const DistributedFs__StorageStatus *storage = collect_storage(node);

	if (raft != NULL && strcmp(daemon, "raftd") == 0)
		return find_link(raft->links, raft->n_links, peer);
	if (storage != NULL && strcmp(daemon, "storaged") == 0)
		return find_link(storage->links, storage->n_links, peer);
	return NULL;
}

uint64_t collect_resident_bytes(const struct collect_node *node, int32_t pid)
{
	const DistributedFs__ControlReply *replies[] = {
		node->raft, node->storage, node->timesync};

	for (size_t i = 0; i < sizeof(replies) / sizeof(replies[0]); i++) {
		const DistributedFs__ProcessActivity *process =
			activity_process(replies[i], pid);

		if (process != NULL && process->resident_bytes > 0)
			return process->resident_bytes;
	}
	return 0;
}

bool collect_link_works(const DistributedFs__LinkStatus *link)
{
	return link->out && link->why[0] == '\0';
}

bool collect_has_answered(const struct collect_node *node)
{
	return node->supervisor != NULL || node->timesync != NULL ||
	       node->raft != NULL || node->storage != NULL;
}

bool collect_disk_is_full(const struct collect_node *node)
{
	const DistributedFs__RaftStatus *raft = collect_raft(node);
	const DistributedFs__StorageStatus *storage = collect_storage(node);

	return (raft != NULL && raft->disk_full) ||
	       (storage != NULL && storage->disk_full);
}

bool collect_disk_has_failed(const struct collect_node *node)
{
	const DistributedFs__SupervisorStatus *status =
		collect_supervisor(node);

	return status != NULL && status->disk_failure != NULL &&
	       !status->disk_failure->is_full;
}

const char *collect_name(const struct collect_node *node)
{
	if (node->name[0] != '\0')
		return node->name;
	if (node->supervisor != NULL && node->supervisor->supervisor != NULL &&
	    node->supervisor->supervisor->node[0] != '\0')
		return node->supervisor->supervisor->node;
	if (node->raft != NULL && node->raft->raft != NULL &&
	    node->raft->raft->node[0] != '\0')
		return node->raft->raft->node;
	return node->run_dir;
}
