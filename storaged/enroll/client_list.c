/* One row for each client. */
#include "storaged/enroll/client_list.h"

#include <string.h>

#include "common/os/clock.h"
#include "common/config/config_share.h"
#include "common/os/keys.h"
#include "storaged/core/auth/invitations.h"
#include "storaged/core/query.h"

#define ROWS_MAX (CONFIG_CLIENTS_MAX + CLIENT_RECORDS_MAX)

struct row {
	DistributedFs__ClientStatus status;
	DistributedFs__ClientRights rights;
	char name[CONFIG_NAME_MAX];
	char allow[CONFIG_SHARE_VALUE_BYTES];
	char squash[CONFIG_SHARE_VALUE_BYTES];
	char key[KEY_TEXT_BYTES];
};

/* record is NULL for a section of raftfs.conf. */
static void add_row(DistributedFs__EnrollReply *reply,
		    const struct config_client *client, const char *state,
		    const struct client_record *record)
{
	static DistributedFs__ClientStatus *pointers[ROWS_MAX];
	static struct row rows[ROWS_MAX];
	struct row *row = &rows[reply->n_clients];

	*row = (struct row){.status = DISTRIBUTED_FS__CLIENT_STATUS__INIT,
			    .rights = DISTRIBUTED_FS__CLIENT_RIGHTS__INIT};
	memcpy(row->name, client->name, sizeof(row->name));
	config_share_get(client, "allow", row->allow);
	config_share_get(client, "squash", row->squash);
	if (record == NULL || record->has_joined)
		keys_public_text(client->key, row->key);
	row->rights.allow = row->allow;
	row->rights.squash = row->squash;
	row->rights.anon_uid = client->anon_uid;
	row->rights.anon_gid = client->anon_gid;
	if (record != NULL)
		row->rights.admitted_index = roll_admitted_index(record);
	row->status.name = row->name;
	row->status.rights = &row->rights;
	row->status.state = (char *)state;
	row->status.key = row->key;
	reply->clients = pointers;
	pointers[reply->n_clients++] = &row->status;
}

static const char *state_of(struct kv *kv, const struct client_record *record,
			    int64_t ts_ns)
{
	struct invitation invitation;

	if (record->has_joined)
		return "joined";
	if (invitations_load(kv, record->invitation, &invitation) != RFS_ERR_OK)
		return "expired";
	return ts_ns < invitation.expires_ns ? "invited" : "expired";
}

/* The last entry of an idle cluster may be old. */
static int64_t present_stamp(const struct runtime *rt, struct kv *kv)
{
	struct interval now = {1, 0};
	struct clock_sample clock;
	struct query_state state;

	if (runtime_read_clock(rt, &clock))
		now = clock_sample_at(&clock, clock_raw_ns());
	if (!interval_is_empty(now))
		return now.low_ns;
	return query_state(kv, &state) == RFS_ERR_OK ? state.ts_ns : 0;
}

enum rfs_err client_list_fill(const struct runtime *rt, const struct roll *roll,
			      struct kv *kv, DistributedFs__EnrollReply *reply)
{
	const int64_t now_ns = present_stamp(rt, kv);
	struct client_record record = {.name_bytes = 0};
	struct config_client client;

	for (uint32_t i = 0; i < roll->section_count; i++)
		add_row(reply, &roll->config->clients[i], "configured", NULL);
	while (reply->n_clients < ROWS_MAX && client_record_next(kv, &record))
		if (roll_decode(&record, &client))
			add_row(reply, &client, state_of(kv, &record, now_ns),
				&record);
	return kv->failed;
}
