/* rekey: gives this node, or a client, a new key. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/admin/ask.h"
#include "client/cli/admin/cluster_process.h"
#include "client/cli/admin/members.h"
#include "client/cli/setup/clone.h"
#include "client/cli/setup/invite.h"
#include "client/cli/setup/service.h"
#include "common/config/config_share.h"
#include "proto/key_history.h"

#define CONTROL(name) DISTRIBUTED_FS__CONTROL_KIND__CONTROL_##name

/* --- a client --- */

static int invite_again(struct cli *cli,
			const DistributedFs__ClientStatus *client,
			bool is_quiet)
{
	DistributedFs__EnrollRequest asked =
		DISTRIBUTED_FS__ENROLL_REQUEST__INIT;
	struct invite invite = {.lifetime_ns = INVITE_LIFETIME_NS,
				.replaces = true};
	DistributedFs__ControlReply *reply;
	char lead[CONFIG_NAME_MAX + 64];

	asked.client = client->name;
	int status = invite_ask(cli, "rekey", CONTROL(REVOKE), &asked, &reply);

	if (status != CLI_OK)
		return status;
	collect_free(reply);
	asked.rights = client->rights; /* with the time of its admission */
	status = invite_make(cli, "rekey", &asked, &invite);
	if (status != CLI_OK) {
		fprintf(stderr,
			"raftfs: rekey: %s is removed; add it again with "
			"\"raftfs client add\"; it had %s, squash %s as "
			"%u:%u\n",
			client->name, client->rights->allow,
			client->rights->squash, client->rights->anon_uid,
			client->rights->anon_gid);
		return status;
	}
	snprintf(lead, sizeof(lead),
		 "The old key is refused. Run this on %.31s", client->name);
	invite_print(cli, &invite, is_quiet, lead);
	return CLI_OK;
}

/* A node decides this. Otherwise a thief could renew the stolen key. */
static int rekey_client(struct cli *cli, const char *name, bool is_quiet)
{
	DistributedFs__EnrollRequest asked =
		DISTRIBUTED_FS__ENROLL_REQUEST__INIT;
	const DistributedFs__ClientStatus *client = NULL;
	DistributedFs__ControlReply *list;
	int status = invite_ask(cli, "rekey", CONTROL(CLIENTS), &asked, &list);

	if (status != CLI_OK)
		return status;
	for (size_t i = 0; i < list->enroll->n_clients; i++)
		if (strcmp(list->enroll->clients[i]->name, name) == 0)
			client = list->enroll->clients[i];
	if (client == NULL)
		fprintf(stderr,
			"raftfs: rekey: there is no client \"%s\"; for a node, "
			"run \"raftfs rekey\" on that node\n",
			name);
	status = client != NULL ? invite_again(cli, client, is_quiet)
				: CLI_FAILED;
	collect_free(list);
	return status;
}

/* --- this node --- */

/* The old key signs the new one, for nodes that are off at present. A lost key
 * cannot; those nodes then learn of the new one from a third node. */
static int save_next_key(struct newhost *host)
{
	const char *key_file = host->config.key_file;
	const int status = newhost_save_key(host);
	struct key_history history;
	struct node_key old;

	if (status != CLI_OK || access(key_file, F_OK) != 0 ||
	    keys_load(key_file, &old) != RFS_ERR_OK)
		return status;
	key_history_load(key_file, &history);
	key_history_add(&history, &old, host->key.public_key);
	keys_wipe(&old);
	if (key_history_save(key_file, &history) == 0)
		return CLI_OK;
	return newhost_fail(host, "%s." KEY_HISTORY_ENDING ": %s", key_file,
			    strerror(errno));
}

/* The cluster hears of the key while the node still runs with the old one. */
static int announce_key(struct cli *cli, struct newhost *host)
{
	const bool is_repeat = host->is_key_saved;
	int status = is_repeat ? CLI_OK : invite_await_cluster(cli, "rekey");

	if (status == CLI_OK)
		status = save_next_key(host);
	if (status != CLI_OK)
		return status;
	status = members_update_key(cli, host->config.self,
				    host->key.public_key);
	/* After an interruption the others may refuse the old key already. */
	if (status == CLI_OK || is_repeat)
		return CLI_OK;
	newhost_fail(host, "repeat this command to go on");
	return status;
}

/* A stopped node can start, and tell the cluster itself, if its key is sound
 * and no earlier rekey has begun to replace it. */
static bool can_announce(const struct newhost *host)
{
	const char *path = host->config.key_file;
	struct node_key key;
	const bool can =
		!host->is_key_saved && access(path, F_OK) == 0 &&
		keys_load_own(path, host->previous_key, &key) == RFS_ERR_OK;

	keys_wipe(&key);
	return can;
}

static bool is_accepted(struct cli *cli, const struct newhost *host)
{
	DistributedFs__ControlReply *reply;
	struct config_node node;

	if (invite_await_cluster(cli, "rekey") != CLI_OK ||
	    ask_members(cli, "rekey", &reply) != CLI_OK)
		return false;
	const DistributedFs__MemberStatus *self =
		members_named(reply->members, host->config.self);
	const bool has_key =
		self != NULL && members_describe(self, &node) &&
		!memcmp(node.key, host->key.public_key, sizeof(node.key));

	collect_free(reply);
	return has_key;
}

static int rekey_node(struct cli *cli, struct newhost *host)
{
	const struct config *config = &host->config;
	char key[KEY_TEXT_BYTES];
	int status = newhost_next_key(host, KEY_ENDING_REKEY);

	if (status == CLI_OK)
		status = newhost_draft_key_line(host);
	if (status == CLI_OK && can_announce(host))
		status = service_start(host);
	if (status == CLI_OK && cluster_process_find(config) != 0)
		status = announce_key(cli, host);
	if (status == CLI_OK)
		status = save_next_key(host);
	if (status == CLI_OK)
		status = service_stop_node(host);
	if (status == CLI_OK)
		status = newhost_write_key_line(host);
	if (status == CLI_OK)
		status = newhost_install_key(host);
	if (status == CLI_OK)
		status = service_start(host);
	if (status != CLI_OK)
		return status;
	if (is_accepted(cli, host)) {
		result_print("rekeyed",
			     "{node} runs with a new key, and the old one is "
			     "refused.",
			     result_text("node", config->self));
		return CLI_OK;
	}
	keys_public_text(host->key.public_key, key);
	result_print("key_unconfirmed",
		     "{node} has a new key, but the cluster has not confirmed "
		     "it. Unless this host is a clone of {node}, run "
		     "this on another node:\n"
		     "  raftfs members update {node} --key {key}",
		     result_text("node", config->self),
		     result_text("key", key));
	return CLI_FAILED;
}

static int rekey_host(struct cli *cli)
{
	struct newhost *host = newhost_new("rekey");

	if (host == NULL)
		return cli_fail("rekey", RFS_ERR_NOMEM);
	if (cli->where == NULL)
		cli->where = RAFTFS_CONF;
	host->gives_up_key = true;
	int status = newhost_open(host, cli);

	if (status == CLI_OK && !host->is_configured)
		status = newhost_fail(host, "this host belongs to no cluster");
	else if (status == CLI_OK && host->config.is_client)
		status = newhost_fail(host,
				      "this host is a client; run \"raftfs "
				      "rekey %s\" on a node",
				      host->config.self);
	else if (status == CLI_OK && clone_is_proved(host))
		status = newhost_fail(
			host,
			"this host is a clone of %s, and a new key would lock "
			"that node out; see NODE_CLONED in raftfs(7)",
			host->config.self);
	else if (status == CLI_OK)
		status = rekey_node(cli, host);
	newhost_free(host);
	return status;
}

int command_rekey(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"quiet", no_argument, NULL, 'q'},
		{"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0},
	};
	bool is_quiet = false;
	const int status = cli_long_options(cli, "rekey", &argc, &argv, "hq",
					    longs, cli_flag, &is_quiet);

	if (status != CLI_OK)
		return status;
	if (argc > 1 || (argc == 1 && !config_share_is_name(argv[0])))
		return cli_usage(
			"rekey",
			"rekey: takes the name of one client, or nothing");
	return argc == 1 ? rekey_client(cli, argv[0], is_quiet)
			 : rekey_host(cli);
}
