/* Builds the messages of a watch from journal records and their paths. */
#include "storaged/notify/changelist.h"

#include <stdlib.h>

#include "common/check.h"

/* One allocation holds the message, its directories and its text. */
static DistributedFs__ChangePlace *
place_of(const struct journal_filter_path *path)
{
	DistributedFs__ChangePlace *place;
	size_t bytes = sizeof(*place) + 1;

	if (!path->seen)
		return NULL;
	for (uint32_t i = 0; i < path->count; i++)
		bytes += sizeof(uint64_t) + path->steps[i].name.bytes + 1;
	place = malloc(bytes);
	CHECK(place != NULL);
	distributed_fs__change_place__init(place);
	place->dirs = (uint64_t *)(place + 1);
	place->path = (char *)(place->dirs + path->count);
	char *end = place->path;

	for (uint32_t i = path->count; i-- > 0;) {
		const struct nameindex_name *step = &path->steps[i];

		place->dirs[place->n_dirs++] = step->dir;
		end = mempcpy(end, step->name.data, step->name.bytes);
		if (i > 0)
			*end++ = '/';
	}
	*end = '\0';
	return place;
}

void changelist_add(struct changelist *list,
		    const struct journal_record *record,
		    const struct journal_filter_path *path,
		    const struct journal_filter_path *to)
{
	DistributedFs__FileChange *change = malloc(sizeof(*change));

	CHECK(change != NULL);
	CHECK(!changelist_is_full(list));
	distributed_fs__file_change__init(change);
	change->index = journal_index_of(record->position);
	change->part = journal_part_of(record->position);
	change->ts_ns = record->ts_ns;
	change->session = record->session;
	change->kind = record->kind;
	change->ino = record->ino;
	change->mode = record->mode;
	change->at = place_of(path);
	change->to = place_of(to);
	if (to->seen || record->kind == JOURNAL_EXCHANGE) {
		change->other_ino = record->other;
		change->other_mode = record->other_mode;
	}
	list->changes[list->count++] = change;
	list->bytes += protobuf_c_message_get_packed_size(&change->base);
}

bool changelist_is_full(const struct changelist *list)
{
	return list->count == CHANGELIST_MAX || list->bytes >= CHANGELIST_BYTES;
}

void changelist_reply(struct changelist *list, struct request *request,
		      uint64_t position)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;

	reply.changes = list->changes;
	reply.n_changes = list->count;
	reply.raft_index = journal_index_of(position);
	reply.value = journal_part_of(position);
	reply.end = list->complete;
	reply.cluster = list->cluster;
	request_reply(request, &reply);
}

void changelist_fini(struct changelist *list)
{
	for (size_t i = 0; i < list->count; i++) {
		free(list->changes[i]->at);
		free(list->changes[i]->to);
		free(list->changes[i]);
	}
}
