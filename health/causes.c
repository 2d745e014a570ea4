/* The table of which fault causes which.
 *
 * A fault is a consequence if a row leads to it from another present fault,
 * which may be a consequence too. The fault at the start of that chain is its
 * cause. Two rules keep a fault that needs its own repair from being hidden: a
 * notice causes nothing, and lost data, a stopped mount and a lost majority are
 * no consequences of a failed node.
 */
#include "health/causes.h"

#include "health/checks.h"

#define CODES(...) ((const enum fault_code[]){__VA_ARGS__, FAULT_CODES})

/* The node takes no part in the cluster. */
#define ABSENT                                                                 \
	FAULT_DISK_FAILED, FAULT_LOG_MISSING, FAULT_PROTOCOL_MISMATCH,         \
		FAULT_LINK_REFUSED, FAULT_ADDRESS_MISSING, FAULT_NODE_DOWN,    \
		FAULT_NODE_SILENT
#define NOT_READY FAULT_DAEMON_HELD, FAULT_DAEMON_DOWN, FAULT_DAEMON_SILENT
#define DAEMON	  FAULT_DAEMON_UNSTABLE, NOT_READY
#define LINKS                                                                  \
	FAULT_LINK_DOWN, FAULT_LINK_LOSSY, FAULT_LINK_SLOW, FAULT_TIME_LINK_DOWN
#define STALE	FAULT_READS_FAILING, FAULT_STATE_UNCOMPARED, FAULT_COPIES_MISSING
#define LAGGING FAULT_NODE_BEHIND, STALE
#define CLOCK	FAULT_CLOCK_HOLDOVER, FAULT_CLOCK_UNSYNCED

struct pair {
	const struct findings *found;
	const struct verdict_fault *cause, *fault;
};

/* --- how two faults must be related --- */

static bool anywhere(const struct pair *pair)
{
	(void)pair;
	return true;
}

static bool on_its_node(const struct pair *pair)
{
	return strcmp(pair->cause->node, pair->fault->node) == 0;
}

static bool in_its_daemon(const struct pair *pair)
{
	return on_its_node(pair) &&
	       strcmp(pair->cause->part, pair->fault->part) == 0;
}

static bool in_storaged(const struct pair *pair)
{
	return on_its_node(pair) && strcmp(pair->fault->part, "storaged") == 0;
}

/* The part of a link's fault begins with the name of the link's other end. */
static bool has_end(const struct verdict_fault *link, const char *node)
{
	const size_t bytes = strcspn(link->part, " ");

	return strcmp(link->node, node) == 0 ||
	       (bytes == strlen(node) && strncmp(link->part, node, bytes) == 0);
}

static bool on_its_links(const struct pair *pair)
{
	return has_end(pair->fault, pair->cause->node);
}

static bool at_its_ends(const struct pair *pair)
{
	return has_end(pair->cause, pair->fault->node);
}

/* Each direction and each daemon reports a broken link. */
static bool on_the_same_link(const struct pair *pair)
{
	return (pair->cause->code != pair->fault->code ||
		pair->cause < pair->fault) &&
	       on_its_links(pair) && at_its_ends(pair);
}

/* Each peer reports a node that it refuses. */
static bool told_again(const struct pair *pair)
{
	return pair->cause < pair->fault && on_its_node(pair) &&
	       pair->cause->code == pair->fault->code;
}

/* A disk that has only reached its reserve stops no daemon. */
static bool without_a_block(const struct pair *pair)
{
	return on_its_node(pair) &&
	       checks_cannot_log(pair->found, pair->cause->node);
}

/* No node can replace a clock's external reference. */
static bool among_the_clocks(const struct pair *pair)
{
	return strcmp(pair->fault->part, CHECKS_PART_REFERENCE) != 0;
}

static bool in_its_clock(const struct pair *pair)
{
	return on_its_node(pair) && among_the_clocks(pair);
}

/* A program that has failed needs its own repair. */
static bool only_by_age(const struct pair *pair)
{
	return strcmp(pair->fault->part, CHECKS_PART_OVERDUE) == 0;
}

/* A single node has nowhere to fetch a copy from. */
static bool without_peers(const struct pair *pair)
{
	return pair->found->size == 1;
}

/* --- the table --- */

static const struct rule {
	const enum fault_code *causes;
	const char *daemon; /* the cause's part; NULL for any */
	bool (*relates)(const struct pair *pair);
	const enum fault_code *consequences;
} rules[] = {
	/* disks */
	{CODES(FAULT_DISK_FAILED), NULL, on_its_node,
	 CODES(FAULT_NO_DAEMON, FAULT_CLUSTER_UNKNOWN, FAULT_NODE_DOWN,
	       FAULT_NODE_SILENT, DAEMON, FAULT_DAEMON_RESTARTED,
	       FAULT_SERVICE_DOWN, FAULT_STORAGE_DETACHED, FAULT_DISK_FULL,
	       FAULT_DISK_FILLING, FAULT_DISK_SLOW, FAULT_DISK_ERRORS,
	       FAULT_CHECKPOINT_FAILING, FAULT_LOG_DAMAGED,
	       FAULT_STATE_REBUILDING, FAULT_SCRUB_OVERDUE)},
	{CODES(FAULT_CHUNK_DISK_OUT), NULL, on_its_node,
	 CODES(FAULT_COPIES_MISSING, FAULT_DISK_ERRORS, FAULT_SCRUB_OVERDUE)},
	{CODES(FAULT_DISK_FULL), NULL, without_a_block,
	 CODES(FAULT_NODE_DOWN, DAEMON, FAULT_DAEMON_RESTARTED)},
	{CODES(FAULT_DISK_FULL), NULL, on_its_node,
	 CODES(FAULT_CHECKPOINT_FAILING, FAULT_UPLOADS_BEHIND, LAGGING)},
	{CODES(FAULT_DISK_SLOW, FAULT_LOG_DAMAGED, FAULT_STATE_REBUILDING,
	       FAULT_STORAGE_DETACHED),
	 NULL, on_its_node, CODES(LAGGING)},

	/* nodes */
	{CODES(FAULT_LOG_MISSING, FAULT_PROTOCOL_MISMATCH, FAULT_LINK_REFUSED),
	 NULL, told_again,
	 CODES(FAULT_LOG_MISSING, FAULT_PROTOCOL_MISMATCH, FAULT_LINK_REFUSED)},
	{CODES(FAULT_LOG_MISSING, FAULT_PROTOCOL_MISMATCH), NULL, on_its_node,
	 CODES(DAEMON, FAULT_STORAGE_DETACHED)},
	/* A new data_dir does not know its own chunk_dir. */
	{CODES(FAULT_LOG_MISSING), NULL, on_its_node,
	 CODES(FAULT_CHUNK_DISK_OUT)},
	{CODES(ABSENT), NULL, on_its_node, CODES(LAGGING)},
	{CODES(FAULT_DISK_FAILED, FAULT_NODE_DOWN, FAULT_NODE_SILENT), NULL,
	 on_its_node, CODES(FAULT_CLUSTER_UNKNOWN, FAULT_BACKUP_FAILING)},
	{CODES(ABSENT), NULL, on_its_links, CODES(LINKS)},
	{CODES(ABSENT, FAULT_LINK_DOWN, FAULT_CLOCK_DRIFT, FAULT_NO_QUORUM),
	 NULL, among_the_clocks, CODES(CLOCK)},
	{CODES(FAULT_NODE_BEHIND), NULL, on_its_node, CODES(STALE)},

	/* daemons */
	{CODES(FAULT_DAEMON_UNSTABLE), NULL, in_its_daemon, CODES(NOT_READY)},
	{CODES(DAEMON), "raftd", in_storaged, CODES(FAULT_DAEMON_DOWN)},
	{CODES(DAEMON), "raftd", on_its_node,
	 CODES(FAULT_CLUSTER_UNKNOWN, FAULT_STORAGE_DETACHED, LAGGING)},
	{CODES(DAEMON), "raftd", in_its_clock, CODES(CLOCK)},
	{CODES(DAEMON), "raftd", on_its_links, CODES(FAULT_LINK_DOWN)},
	{CODES(DAEMON), "storaged", on_its_node, CODES(LAGGING)},
	{CODES(DAEMON), "timesyncd", among_the_clocks, CODES(CLOCK)},
	{CODES(DAEMON), "timesyncd", on_its_links, CODES(FAULT_TIME_LINK_DOWN)},
	{CODES(DAEMON), "objectd", on_its_node, CODES(FAULT_STORE_UNREACHABLE)},

	/* links */
	{CODES(FAULT_LINK_DOWN), NULL, on_the_same_link,
	 CODES(FAULT_LINK_DOWN, FAULT_LINK_SLOW, FAULT_TIME_LINK_DOWN)},
	{CODES(FAULT_LINK_LOSSY), NULL, on_the_same_link,
	 CODES(FAULT_LINK_DOWN)},
	{CODES(FAULT_LINK_DOWN, FAULT_LINK_LOSSY), NULL, at_its_ends,
	 CODES(LAGGING)},

	/* the cluster */
	{CODES(FAULT_BACKUP_FAILING), NULL, only_by_age,
	 CODES(FAULT_OFFSITE_FAILING)},
	{CODES(FAULT_DATA_LOST), NULL, without_peers,
	 CODES(FAULT_COPIES_MISSING)},
	{CODES(FAULT_FOUNDER_MISSING), NULL, anywhere, CODES(FAULT_NO_QUORUM)},
	{CODES(FAULT_NO_QUORUM), NULL, anywhere,
	 CODES(LAGGING, FAULT_DATE_GUESSED, FAULT_SNAPSHOTS_OVERDUE,
	       FAULT_CHECKPOINT_OLD)},
	{CODES(FAULT_STORE_UNREACHABLE), NULL, anywhere,
	 CODES(FAULT_UPLOADS_BEHIND, FAULT_CHECKPOINT_OLD)},
};

static bool includes(const enum fault_code *codes, enum fault_code code)
{
	while (*codes != FAULT_CODES && *codes != code)
		codes++;
	return *codes == code;
}

static bool leads_to(const struct pair *pair)
{
	for (size_t i = 0; i < sizeof(rules) / sizeof(*rules); i++) {
		const struct rule *rule = &rules[i];

		if (includes(rule->causes, pair->cause->code) &&
		    includes(rule->consequences, pair->fault->code) &&
		    (rule->daemon == NULL ||
		     strcmp(rule->daemon, pair->cause->part) == 0) &&
		    rule->relates(pair))
			return true;
	}
	return false;
}

/* --- the order --- */

static size_t root_of(const size_t *parents, size_t at)
{
	while (parents[at] != at)
		at = parents[at];
	return at;
}

/* A cause is its own parent. No fault joins its own tree, so each consequence
 * has a cause that gives advice, whatever the table says. */
static void find_parents(const struct findings *found, size_t *parents)
{
	const struct verdict *verdict = found->verdict;

	for (size_t i = 0; i < verdict->fault_count; i++)
		parents[i] = i;
	for (size_t i = 0; i < verdict->fault_count; i++)
		for (size_t k = 0; k < verdict->fault_count && parents[i] == i;
		     k++)
			if (root_of(parents, k) != i &&
			    leads_to(&(struct pair){found, &verdict->faults[k],
						    &verdict->faults[i]}))
				parents[i] = k;
}

static bool is_of_dead_disk(const struct verdict_fault *fault)
{
	return fault->code == FAULT_DISK_FAILED ||
	       fault->code == FAULT_CHUNK_DISK_OUT;
}

/* Moves the fault at `from` to the earlier place `to`. */
static void move_up(struct verdict *verdict, size_t *roots, size_t from,
		    size_t to)
{
	const struct verdict_fault fault = verdict->faults[from];
	const size_t root = roots[from];

	for (size_t i = from; i > to; i--) {
		verdict->faults[i] = verdict->faults[i - 1];
		roots[i] = roots[i - 1];
	}
	verdict->faults[to] = fault;
	roots[to] = root;
}

/* Moves the cause at `from` and its consequences to `to`. Returns their end. */
static size_t move_family(struct verdict *verdict, size_t *roots, size_t from,
			  size_t to)
{
	const size_t root = roots[from];

	move_up(verdict, roots, from, to++);
	for (size_t i = to; i < verdict->fault_count; i++)
		if (roots[i] == root)
			move_up(verdict, roots, i, to++);
	return to;
}

/* The first failed disk at or after `from`, or else the first cause. */
static size_t find_next_cause(const struct verdict *verdict, size_t from)
{
	for (size_t i = from; i < verdict->fault_count; i++)
		if (is_of_dead_disk(&verdict->faults[i]) &&
		    !verdict->faults[i].is_consequence)
			return i;
	while (verdict->faults[from].is_consequence)
		from++;
	return from;
}

void causes_sort(struct findings *found)
{
	struct verdict *verdict = found->verdict;
	size_t parents[VERDICT_FAULTS_MAX], roots[VERDICT_FAULTS_MAX];

	find_parents(found, parents);
	for (size_t i = 0; i < verdict->fault_count; i++) {
		roots[i] = root_of(parents, i);
		verdict->faults[i].is_consequence = roots[i] != i;
		if (roots[i] != i)
			verdict->faults[i].next[0] = '\0';
	}
	for (size_t done = 0; done < verdict->fault_count;)
		done = move_family(verdict, roots,
				   find_next_cause(verdict, done), done);
}
