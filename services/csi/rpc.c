/* Replies, and the status codes for errors of the volume code. */
#include "services/csi/rpc.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/check.h"
#include "proto/arena.h"

void rpc_reply(struct rpc *rpc, const ProtobufCMessage *reply)
{
	uint8_t *packed = malloc(protobuf_c_message_get_packed_size(reply) + 1);

	CHECK(rpc->reply == NULL);
	if (packed != NULL) {
		const size_t bytes = protobuf_c_message_pack(reply, packed);

		rpc->reply = arena_unpack(reply->descriptor, packed, bytes);
		free(packed);
	}
	if (rpc->reply == NULL)
		rpc_refuse(rpc, CODE_UNAVAILABLE,
			   "out of memory for the reply");
}

void rpc_reply_features(struct rpc *rpc, const uint32_t *numbers)
{
	Csi__Features reply = CSI__FEATURES__INIT;
	Csi__Feature features[RPC_FEATURES_MAX], *list[RPC_FEATURES_MAX];
	Csi__Number services[RPC_FEATURES_MAX];

	for (size_t i = 0; numbers[i] != 0; i++) {
		CHECK(i < RPC_FEATURES_MAX);
		csi__number__init(&services[i]);
		services[i].value = numbers[i];
		csi__feature__init(&features[i]);
		features[i].service = &services[i];
		list[reply.n_features++] = &features[i];
	}
	reply.features = list;
	rpc_reply(rpc, &reply.base);
}

bool rpc_refuse(struct rpc *rpc, enum code code, const char *format, ...)
{
	va_list args;

	rpc->code = code;
	va_start(args, format);
	vsnprintf(rpc->reason, sizeof(rpc->reason), format, args);
	va_end(args);
	return false;
}

/* Kubernetes takes most codes as proof that nothing has happened, and then does
 * not clean up. So each error that leaves this open is ABORTED or UNAVAILABLE.
 */
static enum code code_of(enum rfs_err err)
{
	switch (err) {
	case RFS_ERR_INVALID:
	case RFS_ERR_NAMETOOLONG:
		return CODE_INVALID_ARGUMENT;
	case RFS_ERR_NOENT:
		return CODE_NOT_FOUND;
	case RFS_ERR_EXIST:
		return CODE_ALREADY_EXISTS;
	case RFS_ERR_PERM:
		return CODE_PERMISSION_DENIED;
	case RFS_ERR_NOSPC:
	case RFS_ERR_DQUOT:
	case RFS_ERR_FULL:
	case RFS_ERR_LIMIT:
		return CODE_RESOURCE_EXHAUSTED;
	case RFS_ERR_NOTEMPTY:
	case RFS_ERR_NOTDIR:
	case RFS_ERR_NOTSUP:
	case RFS_ERR_CORRUPT:
	case RFS_ERR_VERSION:
		return CODE_FAILED_PRECONDITION;
	case RFS_ERR_BUSY:
		return CODE_ABORTED;
	case RFS_ERR_RANGE:
		return CODE_OUT_OF_RANGE;
	default:
		return CODE_UNAVAILABLE;
	}
}

bool rpc_check(struct rpc *rpc, enum rfs_err err)
{
	return err == RFS_ERR_OK ||
	       rpc_refuse(rpc, code_of(err), "%s", volume_reason());
}

void rpc_finish(struct rpc *rpc, enum rfs_err err)
{
	const Csi__Empty reply = CSI__EMPTY__INIT;

	if (rpc_check(rpc, err))
		rpc_reply(rpc, &reply.base);
}

void rpc_judge_usage(const struct volume_usage *usage,
		     Csi__Condition *condition)
{
	condition->is_abnormal =
		usage->free_bytes == 0 || usage->free_files == 0;
	if (usage->free_bytes == 0)
		condition->text = "the volume or the cluster is full";
	else if (usage->free_files == 0)
		condition->text = "the volume has reached its limit of files";
	else
		condition->text = "the volume answers, and has free space";
}
