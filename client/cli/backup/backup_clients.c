/* Saves and restores clients over storaged's control socket. */
#include "client/cli/backup/backup_clients.h"

#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/admin/ask.h"
#include "client/cli/setup/invite.h"
#include "client/cli/backup/backup_file.h"
#include "client/lib/control.h"
#include "common/check.h"
#include "common/os/keys.h"
#include "common/output/quote.h"
#include "common/units.h"
#include "proto/sockets.h"

#define CONTROL(name) DISTRIBUTED_FS__CONTROL_KIND__CONTROL_##name

/* The invitation must outlast the step from INVITE to REDEEM. */
#define LIFETIME_NS (600 * NS_PER_SEC)

static void describe(const DistributedFs__ClientStatus *status,
		     struct manifest_client *client)
{
	*client =
		(struct manifest_client){.anon_uid = status->rights->anon_uid,
					 .anon_gid = status->rights->anon_gid};
	snprintf(client->name, sizeof(client->name), "%s", status->name);
	snprintf(client->key, sizeof(client->key), "%s",
		 status->key[0] != '\0' ? status->key : MANIFEST_NO_KEY);
	snprintf(client->squash, sizeof(client->squash), "%s",
		 status->rights->squash);
	snprintf(client->allow, sizeof(client->allow), "%s",
		 status->rights->allow);
}

bool backup_clients_read(const struct cli *cli, struct raftfs *view,
			 struct manifest_settings *settings)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__EnrollRequest asked =
		DISTRIBUTED_FS__ENROLL_REQUEST__INIT;
	DistributedFs__ControlReply *reply = NULL;
	char socket[PATH_MAX];

	request.kind = CONTROL(CLIENTS);
	request.enroll = &asked;
	snprintf(socket, sizeof(socket), "%s", raftfs_endpoint(view));
	const enum rfs_err err = control_ask(dirname(socket), SOCKETS_STORAGED,
					     &request, cli->timeout_ns, &reply);
	const size_t count =
		!err && reply->enroll ? reply->enroll->n_clients : 0;

	settings->clients = calloc(count + 1, sizeof(*settings->clients));
	CHECK(settings->clients != NULL);
	for (size_t i = 0; i < count; i++) {
		const DistributedFs__ClientStatus *each =
			reply->enroll->clients[i];

		if (each->rights != NULL &&
		    strcmp(each->state, "configured") != 0)
			describe(each,
				 &settings->clients[settings->client_count++]);
	}
	collect_free(reply);
	if (err == RFS_ERR_OK)
		return true;
	cli_fail("the list of clients", err);
	return false;
}

/* --- restore --- */

/* Nobody has the secret of this invitation, so it makes no token. */
static void add_client(struct cli *cli, struct manifest_client client)
{
	DistributedFs__EnrollRequest asked =
		DISTRIBUTED_FS__ENROLL_REQUEST__INIT;
	DistributedFs__ClientRights rights =
		DISTRIBUTED_FS__CLIENT_RIGHTS__INIT;
	DistributedFs__ControlReply *reply;
	uint8_t key[KEY_PUBLIC_BYTES];
	struct node_key invitation;

	keys_init();
	if (keys_generate(&invitation) != RFS_ERR_OK)
		return;
	rights.allow = client.allow;
	rights.squash = client.squash;
	rights.anon_uid = client.anon_uid;
	rights.anon_gid = client.anon_gid;
	asked.client = client.name;
	asked.rights = &rights;
	asked.invitation =
		(ProtobufCBinaryData){KEY_PUBLIC_BYTES, invitation.public_key};
	asked.lifetime_ns = NS_PER_MS;
	if (keys_public_parse(client.key, key) == RFS_ERR_OK) {
		asked.restored_key = (ProtobufCBinaryData){sizeof(key), key};
		asked.lifetime_ns = LIFETIME_NS;
	}
	if (invite_ask(cli, "restore", CONTROL(INVITE), &asked, &reply) ==
	    CLI_OK)
		collect_free(reply);
	keys_wipe(&invitation);
}

static bool is_listed(const DistributedFs__EnrollReply *list,
		      const struct manifest_client *client)
{
	struct manifest_client is;

	for (size_t i = 0; list != NULL && i < list->n_clients; i++) {
		if (list->clients[i]->rights == NULL)
			continue;
		describe(list->clients[i], &is);
		if (strcmp(is.name, client->name) == 0)
			return strcmp(is.key, client->key) == 0 &&
			       strcmp(is.squash, client->squash) == 0 &&
			       strcmp(is.allow, client->allow) == 0 &&
			       is.anon_uid == client->anon_uid &&
			       is.anon_gid == client->anon_gid;
	}
	return false;
}

static void say_client(const char *what, const struct manifest_client *client)
{
	fprintf(stderr, "restore: %s: client ", what);
	quote_print(stderr, client->name);
	fputs(", for ", stderr);
	quote_print(stderr, client->allow);
	fputc('\n', stderr);
}

void backup_clients_name(const char *what,
			 const struct manifest_settings *settings)
{
	for (size_t i = 0; i < settings->client_count; i++)
		say_client(what, &settings->clients[i]);
}

/* The second list shows which clients are restored. */
bool backup_clients_restore(struct cli *cli,
			    const struct manifest_settings *settings)
{
	DistributedFs__EnrollRequest all = DISTRIBUTED_FS__ENROLL_REQUEST__INIT;
	DistributedFs__ControlReply *reply;
	const char *what = "restore of the clients";
	bool is_whole = true;

	if (invite_ask(cli, what, CONTROL(CLIENTS), &all, &reply) != CLI_OK)
		return false;
	for (size_t i = 0; i < settings->client_count; i++)
		if (!is_listed(reply->enroll, &settings->clients[i]))
			add_client(cli, settings->clients[i]);
	collect_free(reply);
	if (invite_ask(cli, what, CONTROL(CLIENTS), &all, &reply) != CLI_OK)
		return false;
	for (size_t i = 0; i < settings->client_count; i++) {
		if (is_listed(reply->enroll, &settings->clients[i])) {
			say_client("admitted", &settings->clients[i]);
			continue;
		}
		backup_say(
			"restore", settings->clients[i].name,
			"this client is not restored; see: raftfs client list");
		is_whole = false;
	}
	collect_free(reply);
	fprintf(stderr, "restore: if a client was removed after this backup, "
			"repeat that: raftfs client remove NAME\n");
	return is_whole;
}
