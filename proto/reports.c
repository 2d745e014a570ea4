/* One question to each peer, one timer for all answers. */
#include "proto/reports.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/log.h"

#define SUPERVISOR_BYTES_MAX 16384

struct gathering {
	struct reports *reports;
	uint64_t id; /* 0: free */
	struct control_question *held;
	const struct links *links;
	ev_timer limit;
	uint32_t count;
	uint32_t awaited;
	struct {
		DistributedFs__NodeReport report;
		char name[CONFIG_NAME_MAX];
		bool awaited;
	} peers[LINKS_MAX];
};

struct reports {
	struct ev_loop *ev;
	reports_ask *ask;
	uint64_t last_id;
	struct gathering gatherings[REPORTS_AT_ONCE];
	DistributedFs__SupervisorStatus *supervisor;
	int64_t supervisor_raw_ns; /* its durations are as of then */
};

static void forget(struct gathering *gathering)
{
	ev_timer_stop(gathering->reports->ev, &gathering->limit);
	for (uint32_t i = 0; i < gathering->count; i++)
		free(gathering->peers[i].report.reply.data);
	gathering->count = 0;
	gathering->id = 0;
}

static void answer(struct gathering *gathering)
{
	DistributedFs__ControlReply reply = DISTRIBUTED_FS__CONTROL_REPLY__INIT;
	DistributedFs__NodeReport *all[LINKS_MAX];

	for (uint32_t i = 0; i < gathering->count; i++)
		all[i] = &gathering->peers[i].report;
	reply.reports = all;
	reply.n_reports = gathering->count;
	control_question_answer(gathering->held, &reply);
	forget(gathering);
}

static void on_limit(struct ev_loop *ev, ev_timer *timer, int revents)
{
	struct gathering *gathering = timer->data;

	(void)ev;
	(void)revents;
	/* A question that did not arrive says nothing about the peer. BUSY
	 * means that the question or its answer may wait on a full link. */
	for (uint32_t i = 0; i < gathering->count; i++) {
		DistributedFs__NodeReport *report = &gathering->peers[i].report;
		const struct link *link =
			links_find(gathering->links, report->node);

		if (!gathering->peers[i].awaited || link == NULL)
			continue;
		if (link_is_full(link))
			report->err = RFS_ERR_BUSY;
		else if (link_loses_packets(link))
			report->err = RFS_ERR_CLOSED;
	}
	answer(gathering);
}

struct reports *reports_new(struct ev_loop *ev, reports_ask *ask)
{
	struct reports *reports = calloc(1, sizeof(*reports));

	if (reports == NULL)
		return NULL;
	reports->ev = ev;
	reports->ask = ask;
	reports->last_id = REPORTS_FIRST_ID;
	for (uint32_t i = 0; i < REPORTS_AT_ONCE; i++) {
		struct gathering *gathering = &reports->gatherings[i];

		gathering->reports = reports;
		ev_timer_init(&gathering->limit, on_limit, 0., 0.);
		gathering->limit.data = gathering;
	}
	return reports;
}

void reports_free(struct reports *reports)
{
	if (reports == NULL)
		return;
	for (uint32_t i = 0; i < REPORTS_AT_ONCE; i++)
		forget(&reports->gatherings[i]);
	if (reports->supervisor != NULL)
		distributed_fs__supervisor_status__free_unpacked(
			reports->supervisor, NULL);
	free(reports);
}

static void ask_peer(struct gathering *gathering, struct link *link,
		     const DistributedFs__ControlRequest *asked)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__PeerControl question =
		DISTRIBUTED_FS__PEER_CONTROL__INIT;
	uint32_t at = gathering->count++;
	DistributedFs__NodeReport *report = &gathering->peers[at].report;
	enum rfs_err err = RFS_ERR_CLOSED;

	request.detailed = asked->detailed;
	request.load = asked->load;
	question.id = gathering->id;
	question.request = &request;
	if (link->ready)
		err = gathering->reports->ask(link, &question);
	distributed_fs__node_report__init(report);
	snprintf(gathering->peers[at].name, sizeof(gathering->peers[at].name),
		 "%s", link->node.name);
	report->name = gathering->peers[at].name;
	report->node = link->node.id;
	gathering->peers[at].awaited = err == RFS_ERR_OK;
	gathering->awaited += err == RFS_ERR_OK;
	report->err = err == RFS_ERR_OK ? RFS_ERR_TIMEDOUT : err;
}

enum rfs_err reports_gather(struct reports *reports, const struct links *links,
			    struct control_server *server,
			    const DistributedFs__ControlRequest *asked)
{
	struct gathering *gathering = reports->gatherings;
	struct link *link;

	while (gathering < reports->gatherings + REPORTS_AT_ONCE &&
	       gathering->id != 0)
		gathering++;
	if (gathering == reports->gatherings + REPORTS_AT_ONCE)
		return RFS_ERR_FULL;
	gathering->held = control_server_hold(server);
	if (gathering->held == NULL)
		return RFS_ERR_NOMEM;
	gathering->id = ++reports->last_id;
	gathering->awaited = 0;
	gathering->links = links;
	for (uint32_t i = 0; (link = links_at(links, i)) != NULL; i++)
		ask_peer(gathering, link, asked);
	/* The question is still being received: answer it from the loop. */
	ev_timer_set(&gathering->limit,
		     gathering->awaited > 0 ? (double)REPORTS_LIMIT_NS / 1e9
					    : 0.,
		     0.);
	ev_timer_start(reports->ev, &gathering->limit);
	return RFS_ERR_OK;
}

static void keep(DistributedFs__NodeReport *report,
		 const DistributedFs__ControlReply *reply)
{
	size_t bytes;

	report->err = reply == NULL ? RFS_ERR_INVALID : reply->err;
	if (report->err != RFS_ERR_OK)
		return;
	bytes = distributed_fs__control_reply__get_packed_size(reply);
	report->reply.data = malloc(bytes);
	if (report->reply.data == NULL) {
		report->err = RFS_ERR_NOMEM;
		return;
	}
	report->reply.len =
		distributed_fs__control_reply__pack(reply, report->reply.data);
}

/* reply: NULL when the link broke. */
static void settle(struct gathering *gathering, uint32_t node, bool lost,
		   const DistributedFs__ControlReply *reply)
{
	for (uint32_t i = 0; i < gathering->count; i++) {
		DistributedFs__NodeReport *report = &gathering->peers[i].report;

		if (report->node != node || !gathering->peers[i].awaited)
			continue;
		gathering->peers[i].awaited = false;
		if (lost)
			report->err = RFS_ERR_CLOSED;
		else
			keep(report, reply);
		if (--gathering->awaited == 0)
			answer(gathering);
		return;
	}
}

bool reports_take(struct reports *reports, uint32_t node,
		  const DistributedFs__PeerControlDone *done)
{
	if (done->id < REPORTS_FIRST_ID)
		return false;
	for (uint32_t i = 0; i < REPORTS_AT_ONCE; i++)
		if (reports->gatherings[i].id == done->id)
			settle(&reports->gatherings[i], node, false,
			       done->reply);
	return true;
}

void reports_lost(struct reports *reports, uint32_t node)
{
	for (uint32_t i = 0; i < REPORTS_AT_ONCE; i++)
		if (reports->gatherings[i].id != 0)
			settle(&reports->gatherings[i], node, true, NULL);
}

/* ---- the supervisor's status ---- */

void reports_set_supervisor(struct reports *reports, int fd)
{
	static uint8_t image[SUPERVISOR_BYTES_MAX];
	DistributedFs__SupervisorStatus *status = NULL;
	ssize_t bytes = pread(fd, image, sizeof(image), 0);

	if (bytes >= 0)
		status = distributed_fs__supervisor_status__unpack(
			NULL, (size_t)bytes, image);
	if (status == NULL) {
		log_warn("cannot read the supervisor's status");
		return;
	}
	if (reports->supervisor != NULL)
		distributed_fs__supervisor_status__free_unpacked(
			reports->supervisor, NULL);
	reports->supervisor = status;
	reports->supervisor_raw_ns = clock_raw_ns();
}

DistributedFs__SupervisorStatus *reports_supervisor(struct reports *reports)
{
	DistributedFs__SupervisorStatus *status = reports->supervisor;
	int64_t now_ns = clock_raw_ns();
	int64_t passed_ns = now_ns - reports->supervisor_raw_ns;

	if (status == NULL)
		return NULL;
	status->uptime_ns += passed_ns;
	if (status->alarms != NULL)
		status->alarms->age_ns += passed_ns;
	for (size_t i = 0; i < status->n_children; i++)
		if (status->children[i]->pid != 0)
			status->children[i]->uptime_ns += passed_ns;
	reports->supervisor_raw_ns = now_ns;
	return status;
}
