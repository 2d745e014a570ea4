/* raftd and storaged of a node, as far as they concern time. Raft's messages
 * and its disk take no time, and lose nothing. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/check.h"
#include "proto/handout.h"
#include "raftd/pages.h"
#include "storaged/log/raftd_link.h"
#include "storaged/log/submit.h"
#include "storaged/peer/cluster.h"
#include "storaged/peer/members.h"
#include "storaged/disk/state.h"
#include "storaged/time/wallclocks.h"
#include "tests/sim/clock/site_parts.h"
#include "tests/unit/storaged/memkv.h"

#define ENTRIES_MAX	8192u
#define ENTRY_BYTES	160u
#define LETTERS_MAX	256u
#define SUBMISSIONS_MAX 4u
#define ANSWER_S	0.0002
#define MEMO_GAP_MAX_NS (64 * NS_PER_SEC) /* as in raftd/memofile.c */

REPLACE(state_begin_read, site_begin_read);
REPLACE(state_end_read, site_end_read);
REPLACE(state_batch_count, site_batch_count);
REPLACE(raftd_link_is_attached, site_is_attached);
REPLACE(cluster_report, site_ask_report);
REPLACE(submit_command, site_submit);

struct question {
	ev_timer timer;
	uint32_t index; /* of the host that is asked */
	cluster_report_done *done;
	void *ctx;
};

struct submission {
	ev_timer timer; /* until the proposal, and then until it is given up */
	submit_done *done; /* NULL: free */
	void *ctx;
	uint8_t image[ENTRY_BYTES];
	size_t bytes;
	struct raft_proposal_done placed; /* index 0: not proposed yet */
};

struct site_node {
	/* The disk. */
	struct raft_restart stored;
	struct raft_entry entries[ENTRIES_MAX];
	uint8_t data[ENTRIES_MAX][ENTRY_BYTES];
	struct memkv *state;
	uint64_t applied_index;
	uint64_t boot_count; /* of the memo */

	struct node_life {
		struct raft *raft;
		struct pages *pages;
		bool leads;
		int64_t memo_due_ns; /* raw */
		ev_timer deadline, second;
		struct raft_proposal_done placed; /* the last proposal */

		void *clock, *cons, *shift;
		bool restoring;
		struct runtime rt;
		struct members members;
		struct wallclocks *wallclocks;
		struct question questions[SITE_NODES];
		struct submission submissions[SUBMISSIONS_MAX];
	} life;
};

/* Events for Raft's cores, in the order of their making. */
static struct post {
	struct letter {
		struct site_host *to;
		struct raft_event event;
		struct raft_message message;
	} letters[LETTERS_MAX];
	uint32_t count;
} post;

/* -- the state machine ----------------------------------------------------- */

enum rfs_err site_begin_read(struct state *state, struct kv *kv)
{
	(void)state;
	memkv_begin(site_running->node->state, kv);
	return RFS_ERR_OK;
}

void site_end_read(struct state *state, struct kv *kv)
{
	(void)state;
	(void)kv;
	memkv_commit(site_running->node->state);
}

uint32_t site_batch_count(const struct state *state)
{
	(void)state;
	return 0;
}

static struct query_state state_of(const struct site_node *node)
{
	struct query_state state;
	struct kv kv;

	memkv_begin(node->state, &kv);
	CHECK(query_state(&kv, &state) == RFS_ERR_OK);
	memkv_commit(node->state);
	return state;
}

static void finish(struct submission *submission, enum rfs_err err,
		   const struct machine_result *result)
{
	submit_done *done = submission->done;

	ev_timer_stop(site_running->loop, &submission->timer);
	submission->done = NULL;
	done(submission->ctx, err, result);
}

static void tell_applied(struct site_host *host, const struct raft_entry *entry,
			 const struct machine_result *result)
{
	struct site *site = host->site;

	for (uint32_t i = 0; i < SUBMISSIONS_MAX; i++) {
		struct submission *s = &host->node->life.submissions[i];

		if (s->done != NULL && s->placed.index == entry->index &&
		    s->placed.term == entry->term)
			finish(s, RFS_ERR_OK, result);
	}
	if (entry->index <= site->dated_index)
		return;
	site->dated_index = entry->index;
	if (entry->kind == RAFT_ENTRY_COMMAND && result->op == COMMAND_NOOP)
		site->dated(entry->stamp.ts_ns,
			    entry->stamp.ts_ns +
				    state_of(host->node).filetime.shift_ns);
}

static void apply(struct site_host *host, const struct raft_entry *entry)
{
	static struct machine *machine; /* it has only scratch memory */
	struct machine_entry next = {.index = entry->index,
				     .term = entry->term,
				     .epoch = entry->stamp.epoch,
				     .ts_ns = entry->stamp.ts_ns};
	struct machine_effects effects;
	struct machine_result result;
	struct kv kv;

	if (machine == NULL)
		CHECK(machine_new(&machine) == RFS_ERR_OK);
	if (entry->kind == RAFT_ENTRY_COMMAND)
		next.command = (struct bytes){entry->data, entry->bytes};
	memkv_begin(host->node->state, &kv);
	CHECK(machine_apply(machine, &kv, &next, &result, &effects) ==
	      RFS_ERR_OK);
	memkv_commit(host->node->state);
	if (effects.time_shifted)
		wallclocks_shifted(host->node->life.wallclocks, entry->index);
	tell_applied(host, entry, &result);
}

/* -- Raft ------------------------------------------------------------------ */

static struct letter *post_to(struct site_host *to, enum raft_event_type type)
{
	struct letter *letter = &post.letters[post.count++];

	CHECK(post.count <= LETTERS_MAX);
	letter->to = to;
	letter->event = (struct raft_event){.type = type};
	return letter;
}

static void store(struct site_host *host, const struct raft_effects *effects)
{
	struct site_node *node = host->node;
	struct raft_restart *stored = &node->stored;
	struct letter *letter;

	if (effects->hard_state_changed) {
		stored->term = effects->term;
		stored->voted_for = effects->voted_for;
		stored->supported_term = effects->supported_term;
	}
	if (effects->truncate_from != 0)
		stored->entry_count = effects->truncate_from - 1;
	for (uint32_t i = 0; i < effects->append_count; i++) {
		const struct raft_entry *entry = &effects->append[i];
		const uint64_t at = stored->entry_count++;

		CHECK(at < ENTRIES_MAX && entry->bytes <= ENTRY_BYTES);
		node->entries[at] = *entry;
		node->entries[at].data = node->data[at];
		if (entry->bytes > 0)
			memcpy(node->data[at], entry->data, entry->bytes);
	}
	if (effects->append_count == 0)
		return;
	letter = post_to(host, RAFT_EV_PERSISTED);
	letter->event.persisted.index = stored->entry_count;
	letter->event.persisted.term =
		node->entries[stored->entry_count - 1].term;
}

static void send_message(const struct site_host *host,
			 const struct raft_message *message)
{
	struct letter *letter =
		post_to(&host->site->hosts[message->to - 1], RAFT_EV_RECEIVE);

	letter->message = *message;
	letter->event.message = &letter->message;
	if (message->type == RAFT_MSG_APPEND)
		letter->message.append.entries =
			&host->node->entries[message->append.previous_index];
}

static void step_raft(struct site_host *host, struct raft_event *event)
{
	struct site_node *node = host->node;
	struct node_life *life = &node->life;
	struct raft_effects effects;
	struct raft_view view;

	site_running = host;
	pages_now(life->pages, &event->now);
	raft_step(life->raft, event, &effects);
	store(host, &effects);
	raft_view(life->raft, &view);
	pages_publish(life->pages, &view);
	if (view.role == RAFT_LEADER && !life->leads)
		site_trace(host->site, "n%u leads", host->index + 1);
	life->leads = view.role == RAFT_LEADER;
	for (uint32_t i = 0; i < effects.send_count; i++)
		send_message(host, &effects.send[i]);
	if (effects.proposal_count > 0)
		life->placed = effects.proposals[0];
	life->deadline.repeat =
		(double)MAX(effects.deadline_raw_ns - host->raw_ns, 1) / 1e9;
	ev_timer_again(host->loop, &life->deadline);
	while (node->applied_index < effects.commit_index)
		apply(host, &node->entries[node->applied_index++]);
}

static void deliver_letters(void)
{
	for (uint32_t i = 0; i < post.count; i++)
		if (post.letters[i].to->daemon != NULL)
			step_raft(post.letters[i].to, &post.letters[i].event);
	post.count = 0;
}

static void on_deadline(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)timer;
	(void)events;
	step_raft(site_running, &(struct raft_event){.type = RAFT_EV_TICK});
	deliver_letters();
}

/* deliver_letters() is due afterwards. */
static struct raft_proposal_done propose(struct site *site, const void *image,
					 size_t bytes)
{
	const struct raft_proposal proposal = {1, image, (uint32_t)bytes};

	for (uint32_t i = 0; i < site->node_count; i++) {
		struct site_host *host = &site->hosts[i];

		if (host->node == NULL || !host->node->life.leads)
			continue;
		step_raft(host,
			  &(struct raft_event){.type = RAFT_EV_PROPOSE,
					       .propose = {&proposal, 1}});
		return host->node->life.placed;
	}
	return (struct raft_proposal_done){.err = RFS_ERR_NOT_LEADER};
}

/* Every command of an entry gets the same date, so an empty one will do. */
bool site_write_file(struct site *site)
{
	const struct command command = {.op = COMMAND_NOOP,
					.rise = COMMAND_VERSION};
	uint8_t image[ENTRY_BYTES];
	size_t bytes;

	CHECK(command_encode(&command, image, sizeof(image), &bytes) ==
	      RFS_ERR_OK);
	const enum rfs_err err = propose(site, image, bytes).err;

	deliver_letters();
	return err == RFS_ERR_OK;
}

/* -- around storaged/time/wallclocks.c --------------------------------------
 */

bool site_is_attached(const struct raftd_link *link)
{
	(void)link;
	return true;
}

static void on_submission(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct submission *submission = timer->data;
	struct site_host *host = site_running;

	(void)loop;
	(void)events;
	if (submission->placed.index != 0) {
		finish(submission, RFS_ERR_UNKNOWN, NULL);
		return;
	}
	submission->placed =
		propose(host->site, submission->image, submission->bytes);
	site_running = host;
	if (submission->placed.err != RFS_ERR_OK)
		finish(submission, RFS_ERR_NO_QUORUM, NULL);
	deliver_letters();
}

void site_submit(struct submit *submit, const struct command *command,
		 submit_done *done, void *ctx)
{
	struct submission *all = site_running->node->life.submissions, *s = all;

	(void)submit;
	while (s < all + SUBMISSIONS_MAX && s->done != NULL)
		s++;
	CHECK(s < all + SUBMISSIONS_MAX);
	*s = (struct submission){.done = done, .ctx = ctx};
	CHECK(command_encode(command, s->image, sizeof(s->image), &s->bytes) ==
	      RFS_ERR_OK);
	ev_timer_init(&s->timer, on_submission, ANSWER_S,
		      STORAGED_PATIENCE_NS / 1e9);
	s->timer.data = s;
	ev_timer_start(site_running->loop, &s->timer);
}

static void on_question(struct ev_loop *loop, ev_timer *timer, int events)
{
	DistributedFs__StorageStatus status =
		DISTRIBUTED_FS__STORAGE_STATUS__INIT;
	const struct question *question = timer->data;
	struct site_host *asker = site_running;
	struct site_host *asked = &asker->site->hosts[question->index];

	(void)loop;
	(void)events;
	if (asked->daemon != NULL) {
		const struct query_state state = state_of(asked->node);

		site_running = asked;
		wallclocks_report(asked->node->life.wallclocks, &state,
				  &status);
		site_running = asker;
	}
	question->done(question->ctx, asked->daemon != NULL ? &status : NULL);
}

enum rfs_err site_ask_report(struct cluster *cluster, uint32_t node,
			     cluster_report_done *done, void *ctx)
{
	struct question *question =
		&site_running->node->life.questions[node - 1];

	(void)cluster;
	if (ev_is_active(&question->timer))
		return RFS_ERR_BUSY;
	*question =
		(struct question){.index = node - 1, .done = done, .ctx = ctx};
	ev_timer_init(&question->timer, on_question, ANSWER_S, 0);
	question->timer.data = question;
	ev_timer_start(site_running->loop, &question->timer);
	return RFS_ERR_OK;
}

static void on_date_set(void *ctx, enum rfs_err err,
			const struct machine_result *result)
{
	site_trace(ctx, "clock set: %s",
		   rfs_err_text(err != RFS_ERR_OK ? err : result->err));
}

bool site_node_set_date(struct site_host *host,
			const DistributedFs__ControlRequest *request)
{
	return wallclocks_set_date(host->node->life.wallclocks,
				   request->date_epoch, request->date_by_ns,
				   on_date_set, host->site) == RFS_ERR_OK;
}

static void on_second(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct site_node *node = timer->data;
	const int64_t raw_ns = site_running->raw_ns;

	(void)loop;
	(void)events;
	if (raw_ns >= node->life.memo_due_ns) {
		raft_memo(node->life.raft, &node->stored.memo);
		node->life.memo_due_ns = raw_ns + MIN(raw_ns, MEMO_GAP_MAX_NS);
	}
	wallclocks_tick(node->life.wallclocks);
}

/* -- life ------------------------------------------------------------------ */

static void hand_to_timesyncd(struct site_host *host, enum handout_kind kind,
			      int fd)
{
	const struct handout handout = {.kind = kind, .generation = 1};

	(void)daemon_supervised_events.handed(host->daemon, &handout, fd);
	close(fd);
}

static void make_pages(struct site_host *host)
{
	struct node_life *life = &host->node->life;
	int fd;

	life->pages = pages_new(host->index + 1, host->boot_count);
	CHECK(life->pages != NULL);
	CHECK(page_create("clock", CLOCKPAGE_MAGIC, CLOCKPAGE_VERSION, 1, &fd,
			  &life->clock) == RFS_ERR_OK);
	pages_set_clock(life->pages, fd);
	hand_to_timesyncd(host, HANDOUT_CLOCK_WRITER, fd);
	CHECK(page_create("cons", CONSPAGE_MAGIC, CONSPAGE_VERSION, 1, &fd,
			  &life->cons) == RFS_ERR_OK);
	CHECK(pages_set_consensus(life->pages, fd) == RFS_ERR_OK);
	hand_to_timesyncd(host, HANDOUT_CONS_READER, fd);
	CHECK(page_create("shift", SHIFTPAGE_MAGIC, SHIFTPAGE_VERSION, 1, &fd,
			  &life->shift) == RFS_ERR_OK);
	hand_to_timesyncd(host, HANDOUT_SHIFT_READER, fd);
}

/* Slow heartbeats make the run quick. */
static void start_raftd(struct site_host *host)
{
	struct site_node *node = host->node;
	struct raft_config config = {
		.self = host->index + 1,
		.member_count = host->site->node_count,
		.election_timeout_min_ns = 3 * NS_PER_SEC,
		.election_timeout_max_ns = 4 * NS_PER_SEC,
		.heartbeat_min_ns = NS_PER_SEC,
		.max_rate_ppb = 200000,
		.inflight_entries_max = RAFT_ENTRIES_MAX,
		.inflight_bytes_max = MIB,
		.log_entries_max = ENTRIES_MAX,
		.log_bytes_max = MIB,
		.seed = prng_next(&host->site->prng),
	};
	struct raft_now now;

	for (uint32_t i = 0; i < config.member_count; i++)
		config.members[i].id = i + 1;
	pages_now(node->life.pages, &now);
	node->stored.entries = node->entries;
	node->stored.same_boot = node->boot_count == host->boot_count;
	node->boot_count = host->boot_count;
	node->life.raft = raft_new(&config, &node->stored, &now);
	CHECK(node->life.raft != NULL);
	ev_timer_init(&node->life.deadline, on_deadline, 0, 0);
	ev_timer_start(host->loop, &node->life.deadline);
}

static void start_storaged(struct site_host *host)
{
	struct node_life *life = &host->node->life;

	life->rt = (struct runtime){
		.loop = host->loop,
		.config = &host->daemon->config,
		.cons = (const struct conspage *const *)&life->cons,
		.clock = (const struct clockpage *const *)&life->clock,
	};
	members_from_config(&life->members, life->rt.config);
	life->wallclocks = wallclocks_new(&(struct wallclocks_deps){
		.rt = &life->rt,
		.members = &life->members,
		.shift = (struct shiftpage *const *)&life->shift,
		.restoring = &life->restoring,
	});
	CHECK(life->wallclocks != NULL);
	ev_timer_init(&life->second, on_second, 1, 1);
	life->second.data = host->node;
	ev_timer_start(host->loop, &life->second);
}

void site_node_start(struct site_host *host)
{
	if (host->node == NULL) {
		host->node = calloc(1, sizeof(*host->node));
		CHECK(host->node != NULL);
		host->node->state = memkv_new_plain();
	}
	make_pages(host);
	start_raftd(host);
	start_storaged(host);
}

void site_node_stop(struct site_host *host)
{
	struct node_life *life = &host->node->life;

	if (!host->lacks_power)
		raft_memo(life->raft, &host->node->stored.memo);
	wallclocks_free(life->wallclocks);
	raft_free(life->raft);
	pages_free(life->pages);
	page_unmap(life->clock);
	page_unmap(life->cons);
	page_unmap(life->shift);
	memset(life, 0, sizeof(*life));
}

void site_node_free(struct site_host *host)
{
	if (host->node != NULL)
		memkv_free(host->node->state);
	free(host->node);
	host->node = NULL;
}
