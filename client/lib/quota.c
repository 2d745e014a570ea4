/* Quotas, and the space that one leaves. */
#include <stdlib.h>

#include "proto/quota_request.h"
#include "client/lib/session.h"

enum rfs_err raftfs_change_quota(struct raftfs *fs,
				 const struct raftfs_quota *quota,
				 unsigned keep)
{
	const struct quota_request asked = {
		.ino = quota->ino,
		.uid = quota->uid,
		.bytes_max = quota->bytes_max,
		.files_max = quota->files_max,
		.keeps_bytes = keep == RAFTFS_KEEP_BYTES,
		.keeps_files = keep == RAFTFS_KEEP_FILES,
	};
	struct call call;

	if (keep != 0 && !asked.keeps_bytes && !asked.keeps_files)
		return RFS_ERR_INVALID;
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_SET_QUOTA);
	quota_request_write(&asked, &call.request);
	enum rfs_err err = session_run(fs, &call);

	call_fini(&call);
	return err;
}

enum rfs_err raftfs_set_quota(struct raftfs *fs,
			      const struct raftfs_quota *quota)
{
	return raftfs_change_quota(fs, quota, 0);
}

static void take(const DistributedFs__Quota *from, struct raftfs_quota *to)
{
	*to = (struct raftfs_quota){
		.ino = from->ino,
		.uid = from->uid,
		.counting = from->counting,
		.bytes_max = from->bytes_max,
		.files_max = from->files_max,
		.bytes = from->bytes,
		.files = from->files,
	};
}

enum rfs_err raftfs_quotas(struct raftfs *fs, uint64_t ino,
			   struct raftfs_quota **quotas, size_t *count)
{
	struct raftfs_quota *all = NULL;
	uint64_t cookie = 0;
	size_t known = 0;
	enum rfs_err err;
	bool end = false;

	do {
		struct call call;

		call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_QUOTAS);
		call.request.ino = ino;
		call.request.cookie = cookie;
		err = session_run(fs, &call);
		if (err == RFS_ERR_OK) {
			size_t more = call.reply->n_quotas;
			struct raftfs_quota *larger =
				realloc(all, (known + more + 1) * sizeof(*all));

			if (larger != NULL)
				all = larger;
			else
				err = RFS_ERR_NOMEM;
			for (size_t i = 0; larger != NULL && i < more; i++) {
				take(call.reply->quotas[i], &all[known++]);
				cookie = call.reply->quotas[i]->cookie;
			}
			if (call.reply->value != 0)
				cookie = call.reply->value;
			else
				end = call.reply->end || more == 0;
		}
		call_fini(&call);
	} while (err == RFS_ERR_OK && !end);
	if (err != RFS_ERR_OK) {
		free(all);
		return err;
	}
	*quotas = all;
	*count = known;
	return RFS_ERR_OK;
}

enum rfs_err raftfs_statfs_at(struct raftfs *fs, uint64_t ino,
			      struct raftfs_space *space, uint64_t *free_files)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_STATFS);
	call.request.ino = ino;
	enum rfs_err err = session_run(fs, &call);

	if (err == RFS_ERR_OK) {
		const DistributedFs__FileReply *reply = call.reply;

		space->total_bytes = reply->total_bytes;
		space->free_bytes = reply->free_bytes;
		space->files = reply->files;
		*free_files = UINT64_MAX;
		if (reply->files_max > 0)
			*free_files = reply->files_max > reply->files
					      ? reply->files_max - reply->files
					      : 0;
	}
	call_fini(&call);
	return err;
}
