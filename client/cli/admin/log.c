/* log: lists committed entries with their time, error bound and client.
 *
 * A raftd answers in pages from its memory; any node's will do, for what is
 * committed is the same everywhere. A session is named by the index of the
 * entry that opened it, so who is behind it stands in the log too, while that
 * is not compacted.
 */
#include "client/cli/admin/log.h"

#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "client/cli/cli.h"
#include "common/output/json.h"
#include "client/cli/admin/log_time.h"
#include "client/cli/admin/log_format.h"
#include "common/output/show.h"
#include "client/cli/target.h"
#include "client/lib/when.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "common/value.h"
#include "proto/sockets.h"

#define SESSIONS_KEPT 64
#define WHO_BYTES     (COMMAND_LABEL_MAX + 64)

struct log_options {
	struct when since;
	struct when until;
	bool has_since;
	bool has_until;
	bool follow;
};

struct log_reader {
	const struct cli *cli;
	const struct collect_node *node; /* who answers */
	int64_t since_ns;
	int64_t until_ns;
	struct log_time time;
	int64_t time_ns;  /* of the last entry that was read */
	int64_t error_ns; /* of that time; -1: unknown */
	struct json json;
	struct {
		uint64_t session; /* 0: free */
		char who[WHO_BYTES];
	} sessions[SESSIONS_KEPT];
};

/* Owned by the caller, to collect_free(); NULL: no answer. */
static DistributedFs__ControlReply *fetch(const struct collect_node *node,
					  uint64_t from_index,
					  uint32_t entries_max)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply *reply = NULL;

	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_LOG;
	request.from_index = from_index;
	request.since_ns = INT64_MIN;
	request.entries_max = entries_max;
	if (collect_one(node->run_dir, SOCKETS_RAFTD, &request, &reply) ==
		    RFS_ERR_OK &&
	    reply->log != NULL)
		return reply;
	collect_free(reply);
	return NULL;
}

/* ---- who --------------------------------------------------------------- */

static void look_up_session(const struct log_reader *reader, uint64_t session,
			    char who[WHO_BYTES])
{
	DistributedFs__ControlReply *reply = fetch(reader->node, session, 1);
	const DistributedFs__RaftLogEntry *entry =
		reply != NULL && reply->log->n_entries == 1
			? reply->log->entries[0]
			: NULL;
	struct command command;

	who[0] = '\0';
	if (entry != NULL && entry->index == session &&
	    command_decode(entry->command.data, entry->command.len, &command) ==
		    RFS_ERR_OK &&
	    command_opens_session(command.op))
		snprintf(who, WHO_BYTES, "%.*s on node %u",
			 (int)command.name.bytes,
			 (const char *)command.name.data, command.node);
	collect_free(reply);
}

/* "uid 1000 on node 2"; "" when that is compacted. */
static const char *who_is(struct log_reader *reader, uint64_t session)
{
	size_t slot = session % SESSIONS_KEPT;

	if (reader->sessions[slot].session != session) {
		reader->sessions[slot].session = session;
		look_up_session(reader, session, reader->sessions[slot].who);
	}
	return reader->sessions[slot].who;
}

/* ---- one entry --------------------------------------------------------- */

static const char *words_of(const DistributedFs__RaftLogEntry *entry,
			    struct command *command,
			    char text[LOG_FORMAT_BYTES])
{
	memset(command, 0, sizeof(*command));
	if (strcmp(entry->kind, "leader") == 0)
		return "a leader begins its term";
	if (strcmp(entry->kind, "lease") == 0)
		return "renews the lease for readers";
	if (strcmp(entry->kind, "relinquish") == 0)
		return "the leader gives its lease up";
	if (strcmp(entry->kind, "command") != 0) {
		snprintf(text, LOG_FORMAT_BYTES, "%s%s%s", entry->kind,
			 entry->text[0] != '\0' ? ": " : "", entry->text);
		return text;
	}
	if (command_decode(entry->command.data, entry->command.len, command) !=
	    RFS_ERR_OK)
		return "a command this program does not know";
	return log_format_command(command, text);
}

static void print_text(const struct log_reader *reader,
		       const DistributedFs__RaftLogEntry *entry,
		       uint64_t session, const char *who, const char *words)
{
	char time_text[SHOW_TIME_BYTES], error[24] = "?";

	if (reader->error_ns >= 0)
		units_format_duration(reader->error_ns, error, sizeof(error));
	printf("%10" PRIu64 " %5" PRIu64 "  %s  %9s  %s", entry->index,
	       entry->term, show_time(reader->time_ns, time_text), error,
	       words);
	if (session != 0)
		printf(", by session %" PRIu64, session);
	if (who[0] != '\0')
		printf(" (%s)", who);
	printf("\n");
}

static void print_json(struct log_reader *reader,
		       const DistributedFs__RaftLogEntry *entry,
		       uint64_t session, const char *who, const char *words,
		       const struct command *command)
{
	struct json *json = &reader->json;

	json_open(json, NULL, '{');
	json_uint(json, "index", entry->index);
	json_uint(json, "term", entry->term);
	json_uint(json, "epoch", entry->epoch);
	json_int(json, "ts_ns", reader->time_ns);
	json_int(json, "stamp_ns", entry->ts_ns);
	if (reader->error_ns < 0)
		json_text(json, "error_ns", NULL);
	else
		json_int(json, "error_ns", reader->error_ns);
	json_text(json, "kind", entry->kind);
	if (strcmp(entry->kind, "command") == 0)
		json_text(json, "op", command_name(command));
	if (session != 0)
		json_uint(json, "session", session);
	if (who[0] != '\0')
		json_text(json, "who", who);
	if (command->ino != 0)
		json_uint(json, "ino", command->ino);
	json_uint(json, "bytes", command_content_bytes(command));
	json_text(json, "text", words);
	json_close(json, '}');
	json_init(json, stdout);
}

static void print_entry(struct log_reader *reader,
			const DistributedFs__RaftLogEntry *entry)
{
	char text[LOG_FORMAT_BYTES];
	struct command command;
	const char *words = words_of(entry, &command, text);
	const char *who =
		command.session != 0 ? who_is(reader, command.session) : "";

	if (reader->cli->json)
		print_json(reader, entry, command.session, who, words,
			   &command);
	else
		print_text(reader, entry, command.session, who, words);
}

/* ---- all of them ------------------------------------------------------- */

static void print_page(struct log_reader *reader,
		       const DistributedFs__RaftLog *page)
{
	for (size_t i = 0; i < page->n_entries; i++) {
		const DistributedFs__RaftLogEntry *entry = page->entries[i];
		const bool is_sure = log_time_next(&reader->time, page, entry,
						   &reader->time_ns);

		reader->error_ns = is_sure ? entry->error_ns : -1;
		if (reader->time_ns >= reader->since_ns &&
		    reader->time_ns <= reader->until_ns)
			print_entry(reader, entry);
	}
}

/* Everything from *next on that is there, because cluster time may have been
 * set back; moves *next. True: the listing ends, past `until` or with *status.
 */
static bool print_pages(struct log_reader *reader, uint64_t *next, int *status)
{
	for (bool more = true; more;) {
		DistributedFs__ControlReply *reply =
			fetch(reader->node, *next, 0);

		if (reply == NULL) {
			fprintf(stderr, "raftfs: %s: raftd does not answer\n",
				collect_name(reader->node));
			*status = CLI_UNREACHABLE;
			return true;
		}
		print_page(reader, reply->log);
		*next = reply->log->next_index;
		more = *next <= reply->log->commit_index;
		collect_free(reply);
	}
	return reader->time_ns > reader->until_ns;
}

static int list(struct log_reader *reader, uint64_t next, bool follow)
{
	const struct timespec pause = {.tv_nsec = 200 * NS_PER_MS};
	int status = CLI_OK;

	json_init(&reader->json, stdout);
	if (!reader->cli->json)
		printf("%10s %5s  %-35s  %9s  %s\n", "index", "term", "time",
		       "error", "what");
	while (!print_pages(reader, &next, &status) && follow) {
		if (fflush(stdout) != 0)
			return CLI_FAILED;
		nanosleep(&pause, NULL);
	}
	return status;
}

/* Of what was asked for, what is gone. */
static void tell_compacted(const struct log_reader *reader,
			   const DistributedFs__RaftLog *head)
{
	char text[SHOW_TIME_BYTES];
	int64_t base_ns;

	if (head->first_index <= 1)
		return;
	if (head->n_time_points == 0)
		fprintf(stderr,
			"raftfs: %s: storaged has not told raftd the shift of "
			"cluster time: the times below are stamps\n",
			collect_name(reader->node));
	(void)log_time_of(head, head->first_index - 1, head->base_ts_ns,
			  &base_ns);
	if (base_ns < reader->since_ns)
		return;
	fprintf(stderr,
		"raftfs: %s: entries up to %" PRIu64
		" (%s) are no longer in the log: a snapshot replaces them\n",
		collect_name(reader->node), head->first_index - 1,
		show_time(base_ns, text));
}

static int64_t ask_now_ns(const struct collect_node *node)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply *reply = NULL;
	int64_t now_ns = 0;

	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_STATUS;
	if (collect_one(node->run_dir, SOCKETS_TIMESYNCD, &request, &reply) ==
		    RFS_ERR_OK &&
	    reply->timesync != NULL)
		now_ns = reply->timesync->cluster_ns;
	collect_free(reply);
	if (now_ns != 0)
		return now_ns;
	fprintf(stderr,
		"raftfs: %s: cluster time is unknown: relative times use the "
		"wall clock\n",
		collect_name(node));
	return clock_wall_ns();
}

static int64_t resolve_ns(const struct when *when, int64_t now_ns)
{
	return when->relative ? now_ns + when->ns : when->ns;
}

/* Time as of the last committed entry. */
static struct meta follow_to_end(const struct collect_node *node,
				 const DistributedFs__RaftLog *head)
{
	struct log_reader reader = {.node = node, .since_ns = INT64_MAX};
	uint64_t next = log_time_skip(&reader.time, head, INT64_MAX);
	int status;

	(void)print_pages(&reader, &next, &status);
	return reader.time.meta;
}

/* With a reference, the clock shows that, and the log may be ahead of it. */
static int64_t present_ns(const struct collect_node *node,
			  const DistributedFs__RaftLog *head)
{
	const struct meta last = follow_to_end(node, head);
	const int64_t now_ns = ask_now_ns(node);

	return now_ns > meta_time_ns(&last) ? now_ns : meta_time_ns(&last) + 1;
}

static int begin(struct log_reader *reader, const struct log_options *options,
		 const DistributedFs__RaftLog *head)
{
	const int64_t now_ns =
		options->since.relative || options->until.relative
			? present_ns(reader->node, head)
			: 0;
	uint64_t next = 0;

	reader->since_ns = options->has_since
				   ? resolve_ns(&options->since, now_ns)
				   : INT64_MIN;
	reader->until_ns = options->has_until
				   ? resolve_ns(&options->until, now_ns)
				   : INT64_MAX;
	tell_compacted(reader, head);
	/* An absolute time may also mean entries from before a step back. */
	if (options->since.relative)
		next = log_time_skip(&reader->time, head, reader->since_ns);
	return list(reader, next, options->follow);
}

/* The first node that knows the times of its entries, else any that answers. */
static DistributedFs__ControlReply *choose(const struct collect_nodes *nodes,
					   const struct collect_node **chosen)
{
	DistributedFs__ControlReply *best = NULL;

	for (size_t i = 0; i < nodes->count; i++) {
		DistributedFs__ControlReply *head =
			fetch(&nodes->node[i], 0, 1);

		if (head == NULL)
			continue;
		collect_free(best);
		best = head;
		*chosen = &nodes->node[i];
		if (head->log->first_index <= 1 || head->log->n_time_points > 0)
			break;
	}
	return best;
}

static int run(const struct cli *cli, const struct log_options *options)
{
	struct log_reader reader = {.cli = cli};
	struct collect_nodes nodes;
	int status = target_find(cli, &nodes);

	if (status != CLI_OK)
		return status;
	DistributedFs__ControlReply *head = choose(&nodes, &reader.node);

	if (head == NULL) {
		fprintf(stderr,
			"raftfs: cannot connect: no raftd answers in %s\n",
			nodes.node[0].run_dir);
		return CLI_UNREACHABLE;
	}
	status = begin(&reader, options, head->log);
	collect_free(head);
	return status;
}

int64_t log_date_entry(const struct collect_node *node, uint64_t index,
		       int64_t stamp_ns)
{
	DistributedFs__ControlReply *head = stamp_ns ? fetch(node, 0, 1) : NULL;
	int64_t time_ns;

	if (head == NULL)
		return stamp_ns;
	const struct meta last = follow_to_end(node, head->log);

	if (last.applied_index <= index)
		time_ns = filetime_at(last.filetime, last.ts_ns, stamp_ns);
	else
		(void)log_time_of(head->log, index, stamp_ns, &time_ns);
	collect_free(head);
	return time_ns;
}

static bool take_option(void *ctx, int letter, const char *value)
{
	struct log_options *options = ctx;

	options->follow |= letter == 'f';
	options->has_since |= letter == 's';
	options->has_until |= letter == 'u';
	if (letter == 'f' ||
	    when_parse(value, letter == 's' ? &options->since
					    : &options->until) == RFS_ERR_OK)
		return true;
	return value_refuse(WHEN_FORMS);
}

int command_log(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"help", no_argument, NULL, 'h'},
		{"since", required_argument, NULL, 's'},
		{"until", required_argument, NULL, 'u'},
		{"follow", no_argument, NULL, 'f'},
		{NULL, 0, NULL, 0},
	};
	struct log_options options = {0};
	int status = cli_long_options(cli, "log", &argc, &argv, "hf", longs,
				      take_option, &options);

	if (status != CLI_OK)
		return status;
	if (argc > 0)
		return cli_usage("log", "log: takes no operand");
	return run(cli, &options);
}
