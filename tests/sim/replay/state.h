/* What the trace checker (model.h) remembers of a run. Only the files of this
 * folder use it. */
#ifndef RAFTFS_TESTS_SIM_REPLAY_STATE_H
#define RAFTFS_TESTS_SIM_REPLAY_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "tests/sim/replay/model.h"
#include "tests/sim/replay/trace.h"

#define NODES_MAX      32 /* ids begin at 1; a set of nodes fits a word */
#define IDENTITIES_MAX 1024
#define KEYS_MAX       64
#define OPERATIONS_MAX 256 /* operations under way at once */
#define POINTS_MAX     1024
#define RENEWALS_MAX   256

enum kind {
	KIND_FIRST,
	KIND_COMMAND,
	KIND_EXTEND,
	KIND_RELINQUISH,
	KIND_CONFIG,
	KIND_SETTING,
	KIND_OTHER,
};

/* One log entry, shared by all nodes that have it. (index, term) identifies
 * it. */
struct entry {
	uint64_t index, term; /* term is 0 in a free slot of the table */
	uint64_t previous_term;
	uint64_t epoch;
	int64_t ts_ns;
	int64_t made_ns; /* true time */
	enum kind kind;
	uint32_t key, identity, sequence;
	/* For KIND_CONFIG: the new voters, and in a joint membership the old
	 * ones. Each set has a bit for each node id. */
	uint32_t voters, before;
	/* Only for KIND_SETTING, an entry that changes the lease duration: the
	 * longest duration of any earlier lease that may still be running. */
	int64_t past_ns;
	/* D, the lease duration that the log sets up to and including this
	 * entry. */
	int64_t lease_ns;
};

/* A leader's request that the followers renew its lease. */
struct renewal {
	uint64_t term;
	int64_t name;
	int64_t made_ns; /* true time */
	int64_t lease_ns;
	uint32_t nodes; /* a bit for each node id that has agreed */
};

struct term {
	/* The last renewal that a quorum has answered. */
	struct renewal renewed;
	uint32_t leader;
	bool dead;	       /* the leader's raftd has died since */
	/* True once the leader has committed an entry, and so has ended its
	 * wait for the leases of earlier leaders (G2). */
	bool settled;
	/* The term of the previous leader, if this leader did not wait for that
	 * leader's lease to end; otherwise 0. No term between that term and
	 * this one may have a leader. */
	uint64_t skipped_from;
	/* The index of the last entry in the leader's log when it was elected.
	 */
	uint64_t inherited;
	bool anchored;
	int64_t anchor_raw_ns, anchor_ts_ns;
	/* for each candidate, a bit for each voter */
	uint32_t votes[NODES_MAX];
	struct {
		bool stood;
		uint64_t last, last_term;
	} stood[NODES_MAX];
};

struct node {
	bool up;
	uint64_t hard_term;
	uint32_t hard_vote;
	uint64_t voted_term; /* the term of its last known vote */
	uint32_t voted_for;  /* the candidate of that vote */
	uint64_t leads;	     /* the term in which it leads, or 0 */
	uint64_t *log;	     /* the term of each entry, by index */
	uint64_t last, capacity;
	uint64_t durable;  /* its log is durable up to here */
	uint64_t snapshot; /* its state is durable up to here */
	/* The index of the newest membership in its log, or 0. */
	uint64_t config;
	uint64_t commit;
	/* Only for a node whose log was damaged: the terms that its entries had
	 * before the damage, by log index. */
	uint64_t *acked;
	uint64_t acked_last; /* last index of `acked`; 0 if undamaged */
	/* True if it has lost its disk, and has not been allowed to vote again.
	 */
	bool wiped;
};

struct operation {
	bool open;
	bool put;
	uint64_t id;
	uint32_t key;
	/* A lower limit for the log position that this operation may write or
	 * read. It is the greatest position among the operations on this key
	 * that had finished when this one began. */
	uint64_t floor;
};

struct place {
	uint64_t state; /* 0 in a free slot */
	uint64_t index;
	uint32_t key;
};

/* One parsed line. */
struct line {
	uint32_t node;
	char *words[TRACE_WORDS_MAX]; /* the arguments */
	uint32_t count;
	bool bad; /* an argument was no number */
};

struct model {
	struct model_counts counts;
	char verdict[512];
	struct line line;
	int64_t now_ns;

	uint32_t node_count;
	int64_t lease_ns; /* The lease duration until a log entry sets one. */
	int64_t longest_ns; /* longest lease duration of any entry */
	int64_t rho_ppb;
	int64_t odd_ppb;
	bool clocks_trusted;

	bool configured; /* there is a configuration entry somewhere */
	struct node nodes[NODES_MAX];
	struct term *terms;
	uint64_t term_count;
	/* all log entries; a hash table with open addressing */
	struct entry *entries;
	uint64_t entry_count, entry_capacity;

	uint64_t *committed;	/* the term of each committed entry, by index */
	/* For each index, the term of the leader that committed it. */
	uint64_t *committed_by;
	uint64_t committed_last, committed_capacity;
	uint64_t command_last; /* the index of the newest committed command */
	uint64_t key_last[KEYS_MAX];

	struct {
		uint64_t token;
		uint64_t committed;
	} points[POINTS_MAX];
	uint64_t point_next;

	struct renewal renewals[RENEWALS_MAX];
	uint64_t renewal_next;

	struct operation operations[OPERATIONS_MAX];
	/* For each key, the greatest log position that a finished operation has
	 * written or read. */
	uint64_t ended[KEYS_MAX];
	uint32_t sequences[IDENTITIES_MAX];
	struct place *places;
	uint64_t place_count, place_capacity;
};

uint64_t line_u64(struct line *line, uint32_t at);
int64_t line_i64(struct line *line, uint32_t at);

/* Record that a rule is broken. Only the first call counts. */
void broken(struct model *model, const char *rule, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

struct term *term_of(struct model *model, uint64_t term);

/* log.c */
const struct entry *entry_find(const struct model *model, uint64_t index,
			       uint64_t term);
/* Returns the term of the entry at this index of a node's log, or 0 if there is
 * none. */
uint64_t log_term(const struct node *node, uint64_t index);
void on_start(struct model *model, struct line *line);
void on_append(struct model *model, struct line *line);
void on_truncate(struct model *model, struct line *line);
void on_snapshot(struct model *model, struct line *line);
void on_reset(struct model *model, struct line *line);
void on_durable(struct model *model, struct line *line);
void on_damaged(struct model *model, struct line *line);
void on_mended(struct model *model, struct line *line);
void on_wiped(struct model *model, struct line *line);
void on_founded(struct model *model, struct line *line);
void on_ack(struct model *model, struct line *line);
void on_commit(struct model *model, struct line *line);

/* configs.c */
struct config {
	/* The log index of the membership's entry; 0 for the first membership,
	 * which the trace's `cluster` line gives. */
	uint64_t index;
	uint32_t voters, before;
};
struct config config_of(const struct model *model, const struct node *node);
void config_refresh(const struct model *model, struct node *node);
void config_new(struct model *model, const struct node *node,
		const struct entry *entry);
/* Returns true if `nodes`, with a bit for each id, are a quorum of the
 * membership in this node's log. */
bool is_quorum(const struct model *model, const struct node *node,
	       uint32_t nodes);

/* votes.c */
void on_stop(struct model *model, struct line *line);
void on_hard(struct model *model, struct line *line);
void on_stand(struct model *model, struct line *line);
void on_vote(struct model *model, struct line *line);
void on_lead(struct model *model, struct line *line);

/* leases.c */
void lease_commit(struct model *model, const struct node *node);
void lease_setting(struct model *model, const struct node *node,
		   const struct entry *entry);
void on_asked(struct model *model, struct line *line);
void on_point(struct model *model, struct line *line);
void on_lease_read(struct model *model, struct line *line);
void on_reader_read(struct model *model, struct line *line);

/* renewals.c */
void on_renew(struct model *model, struct line *line);
void on_promise(struct model *model, struct line *line);
void on_renewed(struct model *model, struct line *line);

/* stamps.c */
void stamp_entry(struct model *model, const struct entry *entry,
		 int64_t before_ts_ns, int64_t raw_ns, struct line *line);

/* operations.c */
void on_applied(struct model *model, struct line *line);
void on_begin(struct model *model, struct line *line);
void on_end(struct model *model, struct line *line);

#endif
