/* Reads the pages of OP_SESSIONS, and sends OP_CALL_SESSIONS. */
#include "client/cli/who/roster.h"

#include <stdlib.h>

#include "storaged/core/command.h"

/* *after becomes the last session of the page, or 0 at the end. */
static enum rfs_err read_page(struct raftfs *fs, ProtobufCBuffer *pages,
			      uint64_t *after)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_SESSIONS);
	call.request.cookie = *after;
	const enum rfs_err err = session_run(fs, &call);

	*after = err || call.reply->end ? 0 : call.reply->value;
	if (!err && call.reply->data.len > 0)
		pages->append(pages, call.reply->data.len,
			      call.reply->data.data);
	call_fini(&call);
	return err;
}

enum rfs_err roster_read(struct roster *roster)
{
	uint8_t start[1024];
	ProtobufCBufferSimple pages = PROTOBUF_C_BUFFER_SIMPLE_INIT(start);
	uint64_t after = 0;
	enum rfs_err err;

	do
		err = read_page(roster->fs, &pages.base, &after);
	while (after != 0);
	roster_fini(roster);
	roster->list = distributed_fs__session_list__unpack(NULL, pages.len,
							    pages.data);
	PROTOBUF_C_BUFFER_SIMPLE_CLEAR(&pages);
	return roster->list != NULL ? err : RFS_ERR_CORRUPT;
}

void roster_fini(struct roster *roster)
{
	distributed_fs__session_list__free_unpacked(roster->list, NULL);
	roster->list = NULL;
}

static int compare_session(const void *key, const void *item)
{
	const uint64_t wanted = *(const uint64_t *)key;
	const DistributedFs__SessionInfo *const *info = item;

	return (wanted > (*info)->session) - (wanted < (*info)->session);
}

const DistributedFs__SessionInfo *roster_session(const struct roster *roster,
						 uint64_t session)
{
	const DistributedFs__SessionList *list = roster->list;

	if (list->n_sessions == 0)
		return NULL;
	DistributedFs__SessionInfo **found =
		bsearch(&session, list->sessions, list->n_sessions,
			sizeof(*list->sessions), compare_session);

	return found != NULL ? *found : NULL;
}

enum rfs_err roster_call(struct roster *roster, const uint64_t *sessions,
			 size_t count)
{
	uint8_t image[COMMAND_NOTES_MAX * sizeof(uint64_t)];
	enum rfs_err err;
	struct call call;
	struct writer w;
	size_t done = 0;

	do {
		writer_init(&w, image, sizeof(image));
		while (done < count && writer_bytes(&w) < sizeof(image))
			writer_u64le(&w, sessions[done++]);
		call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_CALL_SESSIONS);
		call.request.data =
			(ProtobufCBinaryData){writer_bytes(&w), image};
		err = session_run(roster->fs, &call);
		if (!err && done <= COMMAND_NOTES_MAX)
			roster->call_index = call.reply->raft_index;
		call_fini(&call);
	} while (!err && done < count);
	return err;
}

/* A client renews after a third of the life. */
bool roster_is_silent(const DistributedFs__SessionInfo *info)
{
	return info->silent_ns > info->life_ns / 2;
}

const char *roster_state(const DistributedFs__SessionInfo *info)
{
	if (info->is_fenced)
		return "fenced";
	if (info->is_expired)
		return "expired";
	return roster_is_silent(info) ? "silent" : "live";
}
