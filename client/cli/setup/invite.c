/* invite, and what init, join and client share with it. */
#include "client/cli/setup/invite.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/admin/ask.h"
#include "client/cli/admin/members.h"
#include "common/output/json.h"
#include "common/output/show.h"
#include "common/value.h"

#define CONTROL(name)	DISTRIBUTED_FS__CONTROL_KIND__CONTROL_##name
#define LIFETIME_MAX_NS (365 * 24 * INVITE_LIFETIME_NS)

static int ask(struct cli *cli, const char *what,
	       DistributedFs__ControlKind kind,
	       DistributedFs__EnrollRequest *asked,
	       DistributedFs__ControlReply **reply)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;

	request.kind = kind;
	request.enroll = asked;
	return ask_storaged(cli, what, &request, reply);
}

int invite_await_cluster(struct cli *cli, const char *what)
{
	DistributedFs__EnrollRequest asked =
		DISTRIBUTED_FS__ENROLL_REQUEST__INIT;
	DistributedFs__ControlReply *reply;
	const int status = ask(cli, what, CONTROL(CLIENTS), &asked, &reply);

	if (status == CLI_OK)
		collect_free(reply);
	return status;
}

/* The node keeps a change until it has a majority, even if the command has
 * given up. So a question goes first. */
int invite_ask(struct cli *cli, const char *what,
	       DistributedFs__ControlKind kind,
	       DistributedFs__EnrollRequest *asked,
	       DistributedFs__ControlReply **reply)
{
	if (kind == CONTROL(CLIENTS))
		return ask(cli, what, kind, asked, reply);
	int status = invite_await_cluster(cli, what);

	if (status != CLI_OK)
		return status;
	status = ask(cli, what, kind, asked, reply);
	if (status == CLI_UNREACHABLE)
		fprintf(stderr, "raftfs: %s: this may still take effect\n",
			what);
	return status;
}

/* --- the members --- */

static void take_member(struct invite *invite,
			const DistributedFs__MemberStatus *member)
{
	const size_t used = strlen(invite->names);
	struct config_node node;

	if (!members_describe(member, &node))
		return;
	if (member->voter)
		snprintf(invite->names + used, sizeof(invite->names) - used,
			 "%s%s", invite->voter_count++ ? "," : "", node.name);
	if (!member->leader)
		return;
	if (node.storage_port == CONFIG_STORAGE_PORT)
		snprintf(invite->host, sizeof(invite->host), "%s",
			 node.address);
	else
		snprintf(invite->host, sizeof(invite->host),
			 strchr(node.address, ':') ? "[%s]:%u" : "%s:%u",
			 node.address, node.storage_port);
}

static int find_members(struct cli *cli, const char *what,
			struct invite *invite)
{
	DistributedFs__ControlReply *reply;
	int status = ask_members(cli, what, &reply);

	if (status != CLI_OK)
		return status;
	for (size_t i = 0; i < reply->members->n_members; i++)
		take_member(invite, reply->members->members[i]);
	collect_free(reply);
	return CLI_OK;
}

/* --- tokens --- */

int invite_make(struct cli *cli, const char *what,
		DistributedFs__EnrollRequest *asked, struct invite *invite)
{
	struct token token = {.for_client = asked->client[0] != '\0'};
	DistributedFs__ControlReply *reply;
	uint8_t public_key[KEY_PUBLIC_BYTES];
	struct node_key key;

	keys_init();
	randombytes_buf(token.secret, sizeof(token.secret));
	token_invitation_key(&token, &key);
	memcpy(public_key, key.public_key, sizeof(public_key));
	keys_wipe(&key);
	DistributedFs__EnrollRequest request = *asked;

	request.invitation =
		(ProtobufCBinaryData){sizeof(public_key), public_key};
	request.lifetime_ns = invite->lifetime_ns;
	int status = invite_ask(cli, what, CONTROL(INVITE), &request, &reply);

	if (status != CLI_OK)
		return status;
	if (reply->enroll->pin.len == sizeof(token.pin))
		memcpy(token.pin, reply->enroll->pin.data, sizeof(token.pin));
	collect_free(reply);
	token_format(&token, invite->token);
	return find_members(cli, what, invite);
}

bool invite_take_lifetime(struct invite *invite, const char *value)
{
	return value_duration(value, 1, LIFETIME_MAX_NS, &invite->lifetime_ns);
}

void invite_print(const struct cli *cli, const struct invite *invite,
		  bool is_quiet, const char *lead)
{
	char span[SHOW_SPAN_BYTES];
	struct json json;

	if (cli->json) {
		json_init(&json, stdout);
		json_open(&json, NULL, '{');
		json_text(&json, "result", "invited");
		json_text(&json, "host", invite->host);
		json_text(&json, "token", invite->token);
		json_int(&json, "lifetime_ns", invite->lifetime_ns);
		json_close(&json, '}');
	} else if (is_quiet) {
		puts(invite->token);
	} else {
		printf("%s, within %s:\n  raftfs join %s%s %s\n", lead,
		       show_span(invite->lifetime_ns, span),
		       invite->replaces ? "--replace " : "", invite->host,
		       invite->token);
	}
}

int invite_print_next(struct cli *cli, const char *what)
{
	DistributedFs__EnrollRequest asked =
		DISTRIBUTED_FS__ENROLL_REQUEST__INIT;
	struct invite invite = {.lifetime_ns = INVITE_LIFETIME_NS};
	struct invite present = {.voter_count = 0};
	int status = invite_await_cluster(cli, what);

	if (status == CLI_OK)
		status = find_members(cli, what, &present);
	if (status != CLI_OK)
		return status;
	if (present.voter_count >= 3) {
		result_advise("The cluster has %u voters and tolerates the "
			      "failure of "
			      "%u. Next:\n"
			      "  mount -t raftfs -o fast %s:/ /mnt\n"
			      "  raftfs client add NAME /DIR    (for a host "
			      "that only "
			      "mounts)\n" INVITE_EXPLAIN_FAST,
			      present.voter_count,
			      (present.voter_count - 1) / 2, present.names);
		return CLI_OK;
	}
	result_advise(
		"The files can be mounted already:\n"
		"  mount -t raftfs -o fast %s:/ /mnt\n" INVITE_EXPLAIN_FAST
		"No failure is tolerated until the cluster has 3 voters; it "
		"has %u.\n",
		present.names, present.voter_count);
	status = invite_make(cli, what, &asked, &invite);
	if (status == CLI_OK)
		invite_print(cli, &invite, false, "Run this on the next host");
	return status;
}

/* --- the command --- */

struct wish {
	struct invite invite;
	bool is_quiet;
	bool revokes;
};

static bool take_option(void *ctx, int letter, const char *value)
{
	struct wish *wish = ctx;

	wish->is_quiet |= letter == 'q';
	wish->revokes |= letter == 'r';
	return letter != 'e' || invite_take_lifetime(&wish->invite, value);
}

static int revoke_all(struct cli *cli, DistributedFs__EnrollRequest *asked)
{
	DistributedFs__ControlReply *reply;
	int status = invite_ask(cli, "invite", CONTROL(REVOKE), asked, &reply);

	if (status != CLI_OK)
		return status;
	result_print("revoked", "unused tokens for nodes revoked: {tokens}",
		     result_uint("tokens", reply->enroll->revoked));
	collect_free(reply);
	return CLI_OK;
}

int command_invite(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"expires", required_argument, NULL, 'e'},
		{"quiet", no_argument, NULL, 'q'},
		{"revoke", no_argument, NULL, 'r'},
		{"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0},
	};
	DistributedFs__EnrollRequest asked =
		DISTRIBUTED_FS__ENROLL_REQUEST__INIT;
	struct wish wish = {.invite.lifetime_ns = INVITE_LIFETIME_NS};
	int status = cli_long_options(cli, "invite", &argc, &argv, "hq", longs,
				      take_option, &wish);

	if (status != CLI_OK)
		return status;
	if (argc != 0)
		return cli_usage("invite",
				 "invite: takes no name; for a client, "
				 "see: raftfs client add");
	if (wish.revokes)
		return revoke_all(cli, &asked);
	status = invite_make(cli, "invite", &asked, &wish.invite);
	if (status == CLI_OK)
		invite_print(cli, &wish.invite, wish.is_quiet,
			     "Run this on the new node");
	return status;
}
