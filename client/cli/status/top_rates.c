/* Computes rates from the totals of each node, daemon and client. */
#include "client/cli/status/top_rates.h"

#include <math.h>
#include <pwd.h>
#include <string.h>

#include "common/units.h"
#include "health/known.h"
#include "proto/activity.h"
#include "proto/load_table.h"

/* Two answers of one daemon. No pointer is NULL. */
struct span {
	const DistributedFs__ControlReply *reply_before, *reply_now;
	const DistributedFs__Activity *before, *now;
	double sec; /* NAN: there are no rates */
};

/* The same of one node. */
struct spans {
	const char *name;
	const struct collect_node *before, *now;
	struct span timesyncd, raftd, storaged;
	double sec;
};

static const struct collect_node no_node;
static const DistributedFs__ControlReply no_reply;
static const DistributedFs__Activity no_activity;

static struct span span_of(const DistributedFs__ControlReply *before,
			   const DistributedFs__ControlReply *now, double sec)
{
	struct span span = {&no_reply, &no_reply, &no_activity, &no_activity,
			    NAN};

	if (now == NULL || now->activity == NULL)
		return span;
	span.reply_now = now;
	span.now = now->activity;
	if (before == NULL || before->activity == NULL)
		return span;
	span.sec = sec;
	if (before->activity->instance != now->activity->instance)
		return span;
	span.reply_before = before;
	span.before = before->activity;
	/* By the daemon's clock, so a late answer does not distort a rate. */
	span.sec =
		(double)(span.now->raw_ns - span.before->raw_ns) / NS_PER_SEC;
	return span;
}

/* NULL if storaged has answered in the place of raftd or timesyncd. */
static const DistributedFs__ControlReply *
own_reply(const DistributedFs__ControlReply *reply)
{
	return reply != NULL && reply->storage == NULL ? reply : NULL;
}

/* A total that has fallen began again at zero. */
static double rate(uint64_t before, uint64_t now, double sec)
{
	return (double)(now >= before ? now - before : now) / sec;
}

struct summary {
	double per_sec, p50_ns, p99_ns;
};

static struct summary summarize(const DistributedFs__Durations *before,
				const DistributedFs__Durations *now, double sec)
{
	struct latency earlier, added;

	activity_read_durations(before, &earlier);
	activity_read_durations(now, &added);
	latency_subtract(&added, &earlier);
	if (added.count == 0 || isnan(sec))
		return (struct summary){0 / sec, NAN, NAN};
	return (struct summary){
		(double)added.count / sec,
		(double)latency_percentile_ns(&added, 500),
		(double)latency_percentile_ns(&added, 990),
	};
}

#define SUMMARY(span, field)                                                   \
	summarize((span)->before->field, (span)->now->field, (span)->sec)

/* --- nodes --- */

static const char *state_of(const struct collect_node *node)
{
	if (collect_raft(node) != NULL)
		return collect_raft(node)->role;
	return collect_has_answered(node) ? "no-raftd" : "no-answer";
}

static void fill_requests(struct top_row *row, const struct span *span)
{
	const struct summary reads = SUMMARY(span, read);
	const struct summary writes = SUMMARY(span, write);

	row->number[TOP_READS] = reads.per_sec;
	row->number[TOP_READ_P50] = reads.p50_ns;
	row->number[TOP_READ_P99] = reads.p99_ns;
	row->number[TOP_READ_BYTES] = rate(span->before->read_bytes,
					   span->now->read_bytes, span->sec);
	row->number[TOP_WRITES] = writes.per_sec;
	row->number[TOP_WRITE_P50] = writes.p50_ns;
	row->number[TOP_WRITE_P99] = writes.p99_ns;
	row->number[TOP_WRITE_BYTES] =
		rate(span->before->written_bytes, span->now->written_bytes,
		     span->sec);
	row->number[TOP_WAITING] = span->now->waiting;
}

static void add_node(struct top_table *table, const struct spans *spans)
{
	const DistributedFs__TimesyncStatus *clock = collect_clock(spans->now);
	struct top_row *row = top_table_add(table, spans->name);

	top_row_set(row, TOP_STATE, state_of(spans->now));
	if (spans->storaged.now != &no_activity)
		fill_requests(row, &spans->storaged);
	row->number[TOP_COMMIT_P99] = SUMMARY(&spans->raftd, commit).p99_ns;
	if (known_bound(clock))
		row->number[TOP_CLOCK_BOUND] = (double)clock->bound_ns;
}

/* Members that the first node knows, but has no report of. */
static void add_unreported(struct top_table *table,
			   const struct collect_nodes *nodes)
{
	const DistributedFs__RaftStatus *raft = collect_raft(&nodes->node[0]);

	if (raft == NULL)
		return;
	for (size_t i = 0; i < raft->n_peers; i++) {
		const char *name = raft->peers[i]->name;

		if (collect_named(nodes, name) == NULL)
			top_row_set(top_table_add(table, name), TOP_STATE,
				    "no-report");
	}
}

/* --- daemons --- */

/* raftd and storaged both report all processes. NULL: neither did. */
static const DistributedFs__ProcessActivity *
process_of(const struct collect_node *node, int32_t pid, int64_t *raw_ns)
{
	const DistributedFs__ControlReply *reply =
		activity_process(node->raft, pid) ? node->raft : node->storage;
	const DistributedFs__ProcessActivity *process =
		activity_process(reply, pid);

	if (process != NULL)
		*raw_ns = reply->activity->raw_ns;
	return process;
}

static void fill_process(struct top_row *row, const struct spans *spans,
			 int32_t pid)
{
	const DistributedFs__ProcessActivity *before, *now;
	const uint64_t resident_bytes = collect_resident_bytes(spans->now, pid);
	int64_t before_ns = 0, now_ns = 0;

	if (pid == 0)
		return;
	row->number[TOP_PID] = pid;
	before = process_of(spans->before, pid, &before_ns);
	now = process_of(spans->now, pid, &now_ns);
	if (resident_bytes > 0)
		row->number[TOP_MEMORY] = (double)resident_bytes;
	if (now != NULL && before != NULL && now_ns > before_ns)
		row->number[TOP_CPU] = 100 * rate(before->cpu_ns, now->cpu_ns,
						  (double)(now_ns - before_ns));
}

/* The i-th link of the daemon that answered; NULL after the last. */
static const DistributedFs__LinkStatus *
link_at(const DistributedFs__ControlReply *reply, size_t i)
{
	if (reply->storage != NULL)
		return i < reply->storage->n_links ? reply->storage->links[i]
						   : NULL;
	if (reply->raft != NULL && i < reply->raft->n_links)
		return reply->raft->links[i];
	return NULL;
}

static const DistributedFs__LinkStatus *
link_to(const DistributedFs__ControlReply *reply, uint32_t node)
{
	static const DistributedFs__LinkStatus unused;
	const DistributedFs__LinkStatus *link;

	for (size_t i = 0; (link = link_at(reply, i)) != NULL; i++)
		if (link->node == node)
			return link;
	return &unused;
}

/* Link by link, because members come and go. */
static void fill_traffic(struct top_row *row, const struct span *span)
{
	const DistributedFs__LinkStatus *before, *now;

	if (isnan(span->sec))
		return;
	row->number[TOP_SENT] = row->number[TOP_RECEIVED] = 0;
	for (size_t i = 0; (now = link_at(span->reply_now, i)) != NULL; i++) {
		before = link_to(span->reply_before, now->node);
		row->number[TOP_SENT] +=
			rate(before->sent_bytes, now->sent_bytes, span->sec);
		row->number[TOP_RECEIVED] += rate(
			before->received_bytes, now->received_bytes, span->sec);
	}
}

static void fill_work(struct top_row *row, const char *work,
		      struct summary summary)
{
	top_row_set(row, TOP_WORK, work);
	row->number[TOP_OPS] = summary.per_sec;
	row->number[TOP_P50] = summary.p50_ns;
	row->number[TOP_P99] = summary.p99_ns;
}

static void add_child(struct top_table *table, const struct spans *spans,
		      const DistributedFs__ChildStatus *child)
{
	struct top_row *row = top_table_add(table, spans->name);

	top_row_set(row, TOP_NAME, child->name);
	top_row_set(row, TOP_STATE, child->state);
	row->number[TOP_RESTARTS] = child->restarts;
	fill_process(row, spans, child->pid);
	if (strcmp(child->name, "timesyncd") == 0) {
		fill_work(row, "exchange",
			  SUMMARY(&spans->timesyncd, exchange_rtt));
	} else if (strcmp(child->name, "raftd") == 0) {
		fill_work(row, "fsync", SUMMARY(&spans->raftd, fsync));
		fill_traffic(row, &spans->raftd);
	} else if (strcmp(child->name, "storaged") == 0) {
		fill_work(row, "apply", SUMMARY(&spans->storaged, apply));
		fill_traffic(row, &spans->storaged);
	}
}

static void add_daemons(struct top_table *table, const struct spans *spans)
{
	const DistributedFs__SupervisorStatus *status =
		collect_supervisor(spans->now);
	struct top_row *row;

	if (status == NULL)
		return;
	row = top_table_add(table, spans->name);
	top_row_set(row, TOP_NAME, "supervisor");
	fill_process(row, spans, status->pid);
	for (size_t i = 0; i < status->n_children; i++)
		add_child(table, spans, status->children[i]);
}

/* --- clients --- */

static const DistributedFs__ClientActivity *
find_client(const DistributedFs__Activity *activity, uint64_t id)
{
	static const DistributedFs__ClientActivity newcomer;

	for (size_t i = 0; i < activity->n_clients; i++)
		if (activity->clients[i]->id == id)
			return activity->clients[i];
	return &newcomer;
}

struct flow {
	double per_sec, bytes_per_sec, mean_ns;
};

static struct flow flow_of(const DistributedFs__RequestTotals *before,
			   const DistributedFs__RequestTotals *now, double sec)
{
	static const DistributedFs__RequestTotals zero;
	struct flow flow = {NAN, NAN, NAN};

	if (now == NULL)
		return flow;
	if (before == NULL)
		before = &zero;
	flow.per_sec = rate(before->count, now->count, sec);
	flow.bytes_per_sec = rate(before->bytes, now->bytes, sec);
	if (flow.per_sec > 0)
		flow.mean_ns =
			rate(before->sum_ns, now->sum_ns, sec) / flow.per_sec;
	return flow;
}

static void fill_user(struct top_row *row, uid_t uid)
{
	const struct passwd *user = getpwuid(uid);

	if (user != NULL)
		top_row_set(row, TOP_USER, user->pw_name);
	else if (uid != LOAD_NO_USER)
		snprintf(row->text[TOP_USER], TOP_TEXT_BYTES, "%u", uid);
}

static void fill_identity(struct top_row *row,
			  const DistributedFs__ClientActivity *client)
{
	top_row_set(row, TOP_NAME, client->name);
	if (client->remote) {
		top_row_set(row, TOP_USER, "(remote)");
		return;
	}
	if (client->pid != 0)
		row->number[TOP_PID] = client->pid;
	fill_user(row, client->uid);
}

static void add_client(struct top_table *table, const struct spans *spans,
		       const DistributedFs__ClientActivity *now)
{
	const struct span *span = &spans->storaged;
	const DistributedFs__ClientActivity *before =
		find_client(span->before, now->id);
	const struct flow reads = flow_of(before->reads, now->reads, span->sec);
	const struct flow writes =
		flow_of(before->writes, now->writes, span->sec);
	const bool worked = reads.per_sec > 0 || writes.per_sec > 0;
	struct top_row *row;

	if (now->connections == 0 && !worked)
		return;
	row = top_table_add(table, spans->name);
	fill_identity(row, now);
	row->number[TOP_OPS] = reads.per_sec + writes.per_sec;
	row->number[TOP_READS] = reads.per_sec;
	row->number[TOP_READ_BYTES] = reads.bytes_per_sec;
	row->number[TOP_READ_MEAN] = reads.mean_ns;
	row->number[TOP_WRITES] = writes.per_sec;
	row->number[TOP_WRITE_BYTES] = writes.bytes_per_sec;
	row->number[TOP_WRITE_MEAN] = writes.mean_ns;
	row->number[TOP_WAITING] = now->waiting;
	row->number[TOP_CONNECTIONS] = now->connections;
}

/* --- users, programs and paths --- */

/* The rows name no node, because a remote client may use several. */
static void add_load(struct top_table *table, const struct spans *spans)
{
	const DistributedFs__Load *load = spans->storaged.reply_now->load;

	if (load == NULL || load->span_ns <= 0)
		return;
	const double sec = (double)load->span_ns / NS_PER_SEC;

	for (size_t i = 0; i < load->n_rows; i++) {
		const DistributedFs__LoadRow *sums = load->rows[i];
		struct top_row *row = top_table_add(table, "");

		fill_user(row, sums->uid);
		top_row_set(row, TOP_PROGRAM, sums->program);
		top_row_set(row, TOP_HOST,
			    sums->client[0] ? sums->client : spans->name);
		top_row_set(row, TOP_PATH, sums->path);
		row->number[TOP_OPS] = rate(0, sums->reads + sums->writes, sec);
		row->number[TOP_READS] = rate(0, sums->reads, sec);
		row->number[TOP_READ_BYTES] = rate(0, sums->read_bytes, sec);
		row->number[TOP_WRITES] = rate(0, sums->writes, sec);
		row->number[TOP_WRITE_BYTES] = rate(0, sums->write_bytes, sec);
	}
}

/* --- all of them --- */

static void add_rows(struct top_table *tables,
		     const struct collect_node *before,
		     const struct collect_node *now, double sec)
{
	const struct spans spans = {
		.name = collect_name(now),
		.before = before,
		.now = now,
		.timesyncd = span_of(own_reply(before->timesync),
				     own_reply(now->timesync), sec),
		.raftd = span_of(own_reply(before->raft), own_reply(now->raft),
				 sec),
		.storaged = span_of(before->storage, now->storage, sec),
		.sec = sec,
	};

	add_node(&tables[TOP_NODES], &spans);
	add_daemons(&tables[TOP_DAEMONS], &spans);
	add_load(&tables[TOP_LOAD], &spans);
	for (size_t i = 0; i < spans.storaged.now->n_clients; i++)
		add_client(&tables[TOP_CLIENTS], &spans,
			   spans.storaged.now->clients[i]);
}

void top_rates(const struct collect_nodes *before,
	       const struct collect_nodes *now, int64_t interval_ns,
	       struct top_table tables[TOP_KINDS])
{
	for (int kind = 0; kind < TOP_KINDS; kind++)
		tables[kind].count = 0;
	for (size_t i = 0; i < now->count; i++) {
		const struct collect_node *earlier =
			collect_named(before, collect_name(&now->node[i]));

		add_rows(tables, earlier != NULL ? earlier : &no_node,
			 &now->node[i], (double)interval_ns / NS_PER_SEC);
	}
	add_unreported(&tables[TOP_NODES], now);
	for (int kind = 0; kind < TOP_KINDS; kind++)
		top_table_finish(&tables[kind]);
}
