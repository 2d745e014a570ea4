/* Turns the records of clients into sections of the configuration. */
#include "storaged/auth/roll.h"

#include <stdio.h>
#include <string.h>

#include "common/config/config_share.h"
#include "common/os/log.h"
#include "storaged/disk/state.h"

_Static_assert(COMMAND_CLIENT_NAME_MAX + 1 == CONFIG_NAME_MAX &&
		       COMMAND_KEY_BYTES == CONFIG_KEY_BYTES,
	       "records fit sections");

static const char *set_id(struct config_client *client, const char *option,
			  uint32_t id)
{
	char text[16];

	snprintf(text, sizeof(text), "%u", id);
	return config_share_set(client, option, text);
}

const char *roll_parse(const char *name,
		       const DistributedFs__ClientRights *rights,
		       struct config_client *client)
{
	const char *fault;

	if (!config_share_is_name(name))
		return "a name has 1 to 31 letters, digits, '.', '_' and '-'";
	if (rights == NULL)
		return "its rights are missing";
	config_share_new_client(client, name);
	fault = config_share_set(client, "allow", rights->allow);
	if (fault == NULL)
		fault = config_share_set(client, "squash", rights->squash);
	if (fault == NULL)
		fault = set_id(client, "anon_uid", rights->anon_uid);
	return fault ? fault : set_id(client, "anon_gid", rights->anon_gid);
}

bool roll_decode(const struct client_record *record,
		 struct config_client *client)
{
	DistributedFs__ClientRights *rights =
		distributed_fs__client_rights__unpack(
			NULL, record->rights_bytes, record->rights);
	char name[CONFIG_NAME_MAX] = "";

	memcpy(name, record->name, record->name_bytes);
	const bool good = roll_parse(name, rights, client) == NULL;

	memcpy(client->key, record->key, sizeof(client->key));
	distributed_fs__client_rights__free_unpacked(rights, NULL);
	return good;
}

/* The entry that makes a record changes no file, so the tree before that entry
 * is the tree of the admission too. */
uint64_t roll_admitted_index(const struct client_record *record)
{
	DistributedFs__ClientRights *rights =
		distributed_fs__client_rights__unpack(
			NULL, record->rights_bytes, record->rights);
	const uint64_t index = rights != NULL ? rights->admitted_index : 0;

	distributed_fs__client_rights__free_unpacked(rights, NULL);
	return index != 0 ? index : record->index - 1;
}

static void append(struct config *config, const struct client_record *record)
{
	struct config_client client;
	const char *fault = NULL;

	if (!roll_decode(record, &client))
		fault = "this release cannot read its rights";
	else if (config_client_named(config, client.name) ||
		 config_client_by_key(config, client.key))
		fault = "a client section of raftfs.conf has its name or key";
	else if (config->client_count == CONFIG_CLIENTS_MAX)
		fault = "with those of raftfs.conf there are too many clients";
	if (fault == NULL)
		config->clients[config->client_count++] = client;
	else
		log_warn("client %.*s of the cluster is ignored: %s",
			 (int)record->name_bytes, record->name, fault);
}

bool roll_follow(struct roll *roll)
{
	struct client_record record = {.name_bytes = 0};
	struct kv kv;

	if (!roll->is_outdated ||
	    state_begin_read(roll->state, &kv) != RFS_ERR_OK)
		return false;
	roll->config->client_count = roll->section_count;
	while (client_record_next(&kv, &record))
		if (record.has_joined)
			append(roll->config, &record);
	roll->is_outdated = kv.failed != RFS_ERR_OK;
	state_end_read(roll->state, &kv);
	return true;
}

void roll_init(struct roll *roll, struct config *config, struct state *state)
{
	*roll = (struct roll){
		.config = config,
		.state = state,
		.section_count = config->client_count,
		.is_outdated = true,
	};
}

const struct config_client *roll_section(const struct roll *roll,
					 const char *name)
{
	const struct config_client *client =
		config_client_named(roll->config, name);

	return client && client < roll->config->clients + roll->section_count
		       ? client
		       : NULL;
}
