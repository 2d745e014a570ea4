/* Reads the mutes from the attributes of the root directory. */
#include "storaged/status/mutestatus.h"

#include <stdio.h>
#include <string.h>

#include "proto/mute.h"
#include "storaged/core/record/inode.h"
#include "storaged/core/query.h"

#define PREFIX_BYTES (sizeof(MUTE_PREFIX) - 1)

struct list {
	struct kv *kv;
	size_t count;
	char names[MUTE_COUNT_MAX][MUTE_NAME_MAX];
	DistributedFs__Mute mute[MUTE_COUNT_MAX];
	DistributedFs__Mute *mutes[MUTE_COUNT_MAX];
};

static bool take_attribute(void *ctx, struct bytes name)
{
	struct list *list = ctx;
	DistributedFs__Mute *mute = &list->mute[list->count];
	char *rest = list->names[list->count];
	struct reader reader;
	struct bytes value;

	if (name.bytes <= PREFIX_BYTES || name.bytes >= MUTE_NAME_MAX ||
	    memcmp(name.data, MUTE_PREFIX, PREFIX_BYTES) != 0)
		return true;
	snprintf(rest, MUTE_NAME_MAX, "%.*s", (int)(name.bytes - PREFIX_BYTES),
		 (const char *)name.data + PREFIX_BYTES);
	if (query_getxattr(list->kv, INODE_ROOT, name, &value) != RFS_ERR_OK ||
	    value.bytes != MUTE_VALUE_BYTES)
		return true;
	distributed_fs__mute__init(mute);
	mute->fault_code = strsep(&rest, ".");
	if (rest != NULL)
		mute->only_node = rest;
	reader_init(&reader, value.data, value.bytes);
	mute->until_wall_ns = (int64_t)reader_u64le(&reader);
	list->mutes[list->count++] = mute;
	return list->count < MUTE_COUNT_MAX;
}

void mutestatus_fill(struct kv *kv, DistributedFs__StorageStatus *status)
{
	static struct list list;

	list.kv = kv;
	list.count = 0;
	status->tells_mutes = query_listxattr(kv, INODE_ROOT, take_attribute,
					      &list) == RFS_ERR_OK;
	list.kv = NULL;
	status->mutes = list.mutes;
	status->n_mutes = list.count;
}
