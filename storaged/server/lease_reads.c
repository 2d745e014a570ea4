/* Intersects the runs of a request with the rows of a lease. */
#include "storaged/server/lease_reads.h"

#include <stdlib.h>
#include <sys/param.h>

#include "storaged/core/query.h"
#include "storaged/core/session/guards.h"
#include "storaged/core/session/leases.h"

/* Later parts are left out, and the client does not use them. */
#define PARTS_MAX ((size_t)COMMAND_RUNS_MAX)

struct parts {
	uint64_t stretches[2 * PARTS_MAX];
	uint64_t versions[PARTS_MAX];
	size_t count;
};

/* A guarded inode is left out although the lease may have it. The mount would
 * otherwise answer from what it has cached before the delegation (K15). */
static void add_parts(struct parts *parts, struct kv *kv,
		      const struct hold *lease, struct hold_run run,
		      uint64_t index)
{
	struct hold_run row;
	struct inode inode;

	while (parts->count < PARTS_MAX && run.first <= run.last &&
	       hold_records_run(kv, lease->number, run.first, &row) &&
	       row.first <= run.last) {
		const uint64_t first = MAX(row.first, run.first);
		uint64_t last = MIN(row.last, run.last);
		struct hold_run guarded;

		if (guards_next_run(kv, lease->session, first, &guarded)) {
			if (guarded.first <= first) {
				run.first = guarded.last + 1;
				continue;
			}
			last = MIN(last, guarded.first - 1);
		}
		const bool single =
			first == last &&
			query_getattr(kv, first, &inode) == RFS_ERR_OK;

		parts->stretches[2 * parts->count] = first;
		parts->stretches[2 * parts->count + 1] = last + 1;
		parts->versions[parts->count++] =
			single ? inode.version : index;
		run.first = last + 1;
	}
}

enum rfs_err lease_reads_answer(struct request *request, struct kv *kv,
				uint64_t index)
{
	const DistributedFs__FileRequest *asked = request->message;
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	uint64_t awaited[LEASES_AWAITED_MAX];
	struct hold lease;
	struct reader r;

	if (request->who.uid != 0 && request->client->remote == NULL)
		return RFS_ERR_NOTSUP;
	if (command_check_runs((struct bytes){asked->data.data,
					      asked->data.len}) != RFS_ERR_OK)
		return RFS_ERR_INVALID;
	struct parts *parts = malloc(sizeof(*parts));

	if (parts == NULL)
		return RFS_ERR_NOMEM;
	parts->count = 0;
	if (asked->ino != 0
		    ? leases_find_file(kv, asked->session, asked->ino, &lease)
		    : leases_find(kv, asked->session, &lease)) {
		reply.value = lease.number;
		reply.lease_recalled = lease.recalled;
		reply.locks_ino = lease.wanted;
		reply.awaited = awaited;
		if (lease.shared && lease.recalled)
			reply.n_awaited = leases_awaited(kv, &lease, awaited);
		reader_init(&r, asked->data.data, asked->data.len);
		while (reader_left(&r) > 0)
			add_parts(parts, kv, &lease, leases_read_run(&r),
				  index);
	}
	reply.stretches = parts->stretches;
	reply.n_stretches = 2 * parts->count;
	reply.versions = parts->versions;
	reply.n_versions = parts->count;
	reply.raft_index = index;
	const enum rfs_err err = kv->failed;

	if (err == RFS_ERR_OK)
		request_reply(request, &reply);
	free(parts);
	return err;
}
