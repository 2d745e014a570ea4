/* members: lists the members and their progress, or runs a subcommand. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/admin/members.h"
#include "common/output/json_message.h"
#include "client/cli/target.h"
#include "common/units.h"

#define LIST_NS	    (1 * NS_PER_SEC) /* a list without a leader is one too */
#define MEMBER_ROWS (2 * CONFIG_NODES_MAX)

struct row {
	const char *name;
	const char *kind;
	const DistributedFs__MemberStatus *seen; /* NULL: no member */
	const DistributedFs__RaftStatus *raft;	 /* its own, if it answers */
	const DistributedFs__StorageStatus *storage;
	uint32_t data_role; /* common/role.h */
	bool is_excused;
};

static void add_own(struct row *row, const struct collect_nodes *nodes)
{
	for (size_t i = 0; i < nodes->count; i++) {
		const struct collect_node *node = &nodes->node[i];

		if (strcmp(collect_name(node), row->name) != 0)
			continue;
		if (node->raft != NULL)
			row->raft = node->raft->raft;
		if (node->storage != NULL)
			row->storage = node->storage->storage;
	}
}

/* Without a leader, a storaged still knows the roles. */
static void add_role(struct row *row, const struct collect_nodes *nodes)
{
	const DistributedFs__MemberRole *known =
		members_find_role(nodes, row->name);

	if (row->seen != NULL && row->seen->about != NULL) {
		row->data_role = row->seen->about->role;
		row->is_excused = row->seen->about->excused;
	} else if (known != NULL) {
		row->data_role = known->role;
		row->is_excused = known->excused;
	}
}

/* The members, then who is none but was asked. members may be NULL. */
static size_t make_rows(const struct collect_nodes *nodes,
			const DistributedFs__MembersStatus *members,
			struct row rows[MEMBER_ROWS])
{
	size_t count = 0;

	memset(rows, 0, MEMBER_ROWS * sizeof(rows[0]));
	for (size_t i = 0;
	     members != NULL && i < members->n_members && i < CONFIG_NODES_MAX;
	     i++) {
		rows[count].seen = members->members[i];
		rows[count].name = members_name(members->members[i]);
		rows[count].kind = members_kind(members, rows[count].seen);
		add_own(&rows[count++], nodes);
	}
	for (size_t i = 0; i < nodes->count; i++) {
		bool known = false;

		for (size_t k = 0; k < count; k++)
			known |= strcmp(rows[k].name,
					collect_name(&nodes->node[i])) == 0;
		if (known)
			continue;
		rows[count].name = collect_name(&nodes->node[i]);
		rows[count].kind = "-";
		add_own(&rows[count], nodes);
		if (rows[count].raft != NULL)
			rows[count].kind = rows[count].raft->standing;
		count++;
	}
	for (size_t i = 0; i < count; i++)
		add_role(&rows[i], nodes);
	return count;
}

static const char *role_of(const struct row *row)
{
	if (row->raft != NULL)
		return row->raft->role;
	if (row->seen == NULL)
		return "no answer";
	if (row->seen->leader)
		return "leader";
	return row->seen->connected ? "connected" : "not connected";
}

/* A remark on a problem of the member; "" if there is none. */
static const char *note_of(const struct row *row)
{
	static char lacks[64];

	if (row->raft != NULL && row->raft->standing_why[0] != '\0')
		return row->raft->standing_why;
	if (row->storage != NULL && row->storage->chunks_missing > 0) {
		snprintf(lacks, sizeof(lacks), "lacks %" PRIu64 " chunks",
			 row->storage->chunks_missing);
		return lacks;
	}
	if (row->seen != NULL && !row->seen->connected)
		return row->seen->refused;
	return row->is_excused ? "one-copy is on" : "";
}

static void index_text(uint64_t index, char text[24])
{
	if (index == 0)
		snprintf(text, 24, "-");
	else
		snprintf(text, 24, "%" PRIu64, index);
}

static void print_row(const struct row *row, bool has_roles)
{
	char commit[24], match[24], applied[24], rtt[24] = "-";
	char address[HOST_BYTES + 16] = "-";
	uint64_t log = row->raft != NULL ? row->raft->last_index : 0;

	if (row->seen != NULL && row->seen->match_index > 0)
		log = row->seen->match_index;
	index_text(log, match);
	index_text(row->raft != NULL ? row->raft->commit_index : 0, commit);
	index_text(row->storage != NULL ? row->storage->applied_index : 0,
		   applied);
	if (row->seen != NULL && row->seen->rtt_ns > 0)
		units_format_duration(row->seen->rtt_ns, rtt, sizeof(rtt));
	if (row->seen != NULL && row->seen->about != NULL)
		snprintf(address, sizeof(address),
			 strchr(row->seen->about->address, ':') != NULL
				 ? "[%s]:%u"
				 : "%s:%u",
			 row->seen->about->address,
			 row->seen->about->raft_port);
	printf("%-8s %-15s %-14s %10s %10s %10s %10s  ", row->name, row->kind,
	       role_of(row), match, commit, applied, rtt);
	if (has_roles)
		printf("%-9s  ", role_name(row->data_role));
	printf("%s", address);
	printf("%s%s\n", note_of(row)[0] != '\0' ? "  " : "", note_of(row));
}

static void row_json(struct json *json, const struct row *row)
{
	json_open(json, NULL, '{');
	json_text(json, "name", row->name);
	json_text(json, "member", row->kind);
	json_text(json, "role", role_of(row));
	json_text(json, "data_role", role_name(row->data_role));
	json_bool(json, "one_copy", row->is_excused);
	json_message(json, "seen", (ProtobufCMessage *)row->seen);
	json_message(json, "raft", (ProtobufCMessage *)row->raft);
	json_message(json, "storage", (ProtobufCMessage *)row->storage);
	json_close(json, '}');
}

static void show(const struct cli *cli, const struct row *rows, size_t count)
{
	struct json json;

	if (!cli->json) {
		bool has_roles = false;

		for (size_t i = 0; i < count; i++)
			has_roles |= rows[i].data_role != ROLE_DATA;
		printf("%-8s %-15s %-14s %10s %10s %10s %10s  %saddress\n",
		       "node", "member", "role", "log", "commit", "applied",
		       "rtt", has_roles ? "data-role  " : "");
		for (size_t i = 0; i < count; i++)
			print_row(&rows[i], has_roles);
		return;
	}
	json_init(&json, stdout);
	json_open(&json, NULL, '[');
	for (size_t i = 0; i < count; i++)
		row_json(&json, &rows[i]);
	json_close(&json, ']');
}

static int list(struct cli *cli)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply *reply;
	struct row rows[MEMBER_ROWS];
	struct collect_nodes nodes;
	int status = target_collect(cli, &nodes);

	if (status != CLI_OK)
		return status;
	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_MEMBERS;
	if (members_ask(&nodes, &request, LIST_NS, &reply) != RFS_ERR_OK) {
		collect_free(reply);
		reply = NULL;
	}
	show(cli, rows,
	     make_rows(&nodes, reply != NULL ? reply->members : NULL, rows));
	collect_free(reply);
	collect_nodes_free(&nodes);
	return CLI_OK;
}

int command_members(struct cli *cli, int argc, char **argv)
{
	int status;

	if (argc > 1 && strcmp(argv[1], "rescue") == 0)
		return members_rescue(cli, argc - 1, argv + 1);
	if (argc > 1 && argv[1][0] != '-')
		return members_change(cli, argc - 1, argv + 1);
	status = cli_options(cli, &argc, &argv, "", NULL, NULL);
	if (status != CLI_OK)
		return status;
	if (argc > 0) /* options came first */
		return members_change(cli, argc, argv);
	return list(cli);
}
