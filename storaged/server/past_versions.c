/* Turns a page of versions into directory entries, with their tickets. */
#include "storaged/server/past_versions.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/pastino.h"
#include "storaged/core/snapshot/versions.h"
#include "storaged/request/convert.h"
#include "storaged/request/remote.h"
#include "storaged/server/snapshot_dirs.h"

/* Other requests wait while a page is made. */
#define READS_MAX   8192u
#define ENTRIES_MAX 512u
#define TEXT_BYTES  (128u * 1024u)
/* An entry has a name, that of a moment, and a path. */
#define ENTRY_TEXT_BYTES (2 * (INODE_NAME_MAX + 1) + VERSIONS_PATH_BYTES + 1)

struct answer {
	struct request *request;
	struct kv *kv;
	const struct held_reads *held;
	size_t count, text_bytes;
	DistributedFs__DirEntry *list[ENTRIES_MAX];
	struct item {
		DistributedFs__DirEntry entry;
		DistributedFs__FileAttr attr;
		DistributedFs__FileVersion version;
	} items[ENTRIES_MAX];
	char text[TEXT_BYTES];
};

static char *keep_text(struct answer *a, const void *data, size_t bytes)
{
	char *copy = a->text + a->text_bytes;

	CHECK(bytes < sizeof(a->text) - a->text_bytes);
	if (bytes > 0)
		memcpy(copy, data, bytes);
	copy[bytes] = '\0';
	a->text_bytes += bytes + 1;
	return copy;
}

static void name_moment(struct answer *a, const struct versions_found *found,
			DistributedFs__FileVersion *to)
{
	const struct moment *moment = found->moment;
	char name[INODE_NAME_MAX + 1];

	to->at_ns = moment->time_ns;
	to->stamp_ns = moment->ts_ns;
	if (moment->name[0] && !moment->end_ns) {
		to->at = keep_text(a, moment->name, strlen(moment->name));
	} else if (!found->is_found_by_time) {
		snprintf(name, sizeof(name), SNAPSHOT_DIRS_BY_TAG "%" PRIu64,
			 moment->tag);
		to->at = keep_text(a, name, strlen(name));
	}
}

static bool take(void *ctx, const struct versions_found *found)
{
	struct answer *a = ctx;
	struct client *client = a->request->client;
	struct item *item = &a->items[a->count];
	DistributedFs__DirEntry *entry = &item->entry;
	DistributedFs__FileVersion *version = &item->version;

	*item = (struct item){DISTRIBUTED_FS__DIR_ENTRY__INIT,
			      DISTRIBUTED_FS__FILE_ATTR__INIT,
			      DISTRIBUTED_FS__FILE_VERSION__INIT};
	convert_attr(&found->inode, &item->attr);
	if (found->inode.ino == a->request->root && client->remote)
		item->attr.ino = INODE_ROOT;
	if (found->moment) {
		item->attr.ino =
			pastino_make(found->moment->tag, item->attr.ino);
		name_moment(a, found, version);
	}
	version->fate = found->fate;
	version->ended_after_ns = found->ended_after_ns;
	version->ended_by_ns = found->ended_by_ns;
	version->inode_exists = found->inode_exists;
	version->name_exists = found->name_exists;
	version->dir_path.len = found->dir_path.bytes;
	version->dir_path.data = (uint8_t *)keep_text(a, found->dir_path.data,
						      found->dir_path.bytes);
	entry->name = keep_text(a, found->name.data, found->name.bytes);
	entry->ino = item->attr.ino;
	entry->mode = found->inode.mode & INODE_TYPE_MASK;
	entry->attr = &item->attr;
	entry->version = version;
	entry->ticket =
		client->remote ? remote_ticket(a->request, entry->ino)
			       : ticketing_list(client->ticketing, &client->who,
						&client->reached, entry->ino);
	a->list[a->count++] = entry;
	return a->count < ENTRIES_MAX &&
	       a->text_bytes + ENTRY_TEXT_BYTES < sizeof(a->text);
}

static bool is_delegated(void *ctx, uint64_t dir)
{
	const struct answer *a = ctx;
	const struct delegations_ask ask = {
		.session = a->request->message->session, .ino = dir};

	return a->request->message->view == 0 &&
	       held_reads_must_wait(a->held, a->request, a->kv, &ask);
}

static enum rfs_err find(struct answer *a, struct versions_page *page)
{
	const struct request *request = a->request;
	const DistributedFs__FileRequest *asked = request->message;
	const struct remote *remote = request->client->remote;
	const struct versions_question question = {
		.user = request->reader,
		.root = remote ? request->root : INODE_ROOT,
		.root_path = remote ? remote->config.allow.path : "/",
		.admitted_index = remote_admitted_index(request, a->kv),
		.reads_max = READS_MAX,
		.position = {asked->data.data, asked->data.len},
		.take = take,
		.is_delegated = is_delegated,
		.ctx = a,
	};

	if (asked->op == DISTRIBUTED_FS__FILE_OP__OP_VERSIONS)
		return versions_find_of_path(
			a->kv, &question,
			(struct bytes){asked->name.data, asked->name.len},
			page);
	if (snapshot_dirs_have(asked->ino))
		return RFS_ERR_INVALID;
	return versions_find_lost(
		a->kv, &question, asked->ino,
		asked->flags & DISTRIBUTED_FS__LOST_FLAG__LOST_DELETED_BELOW,
		page);
}

enum rfs_err past_versions_answer(struct request *request, struct kv *kv,
				  const struct held_reads *held)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	struct answer *a = malloc(sizeof(*a));
	struct versions_page page;

	CHECK(a != NULL);
	a->request = request;
	a->kv = kv;
	a->held = held;
	a->count = a->text_bytes = 0;
	const enum rfs_err err = find(a, &page);

	if (err == RFS_ERR_OK) {
		reply.entries = a->list;
		reply.n_entries = a->count;
		reply.data = (ProtobufCBinaryData){page.position_bytes,
						   page.position};
		reply.end = page.position_bytes == 0;
		reply.value = page.skipped_dirs;
		request_reply(request, &reply);
	}
	free(a);
	return err;
}
