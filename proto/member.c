/* Copies the fields. */
#include "proto/member.h"

#include <string.h>

void member_describe(const struct config_node *node, DistributedFs__Member *out)
{
	distributed_fs__member__init(out);
	out->name = (char *)node->name;
	out->address = (char *)node->address;
	out->raft_port = node->raft_port;
	out->storage_port = node->storage_port;
	out->time_port = node->time_port;
	out->key.data = (uint8_t *)node->key;
	out->key.len = sizeof(node->key);
	out->role = node->role;
	out->excused = node->is_excused;
}

enum rfs_err member_parse(const DistributedFs__Member *in, uint32_t id,
			  struct config_node *node)
{
	if (strlen(in->name) >= sizeof(node->name) ||
	    strlen(in->address) >= sizeof(node->address) ||
	    in->key.len != sizeof(node->key) || in->raft_port > UINT16_MAX ||
	    in->storage_port > UINT16_MAX || in->time_port > UINT16_MAX ||
	    in->role >= ROLE_COUNT)
		return RFS_ERR_INVALID;
	memset(node, 0, sizeof(*node));
	node->id = id;
	strcpy(node->name, in->name);
	strcpy(node->address, in->address);
	node->raft_port = (uint16_t)in->raft_port;
	node->storage_port = (uint16_t)in->storage_port;
	node->time_port = (uint16_t)in->time_port;
	memcpy(node->key, in->key.data, sizeof(node->key));
	node->role = (enum role)in->role;
	node->is_excused = in->excused && in->role == ROLE_WITNESS;
	return RFS_ERR_OK;
}
