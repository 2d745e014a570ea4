/* Turns a request into COMMAND_SET_QUOTA, and usage records into replies. */
#include "storaged/server/quotas.h"

#include "proto/quota_request.h"
#include "storaged/core/command_fields.h"
#include "storaged/request/remote.h"
#include "storaged/core/record/quota_usage.h"
#include "storaged/core/record/deferred.h"
#include "storaged/log/submit.h"

#define QUOTAS_MAX 1024u /* in one answer */
#define KIND_SHIFT 56	 /* a cookie is kind and number */

/* --- setting --- */

static void on_set(void *ctx, enum rfs_err err,
		   const struct machine_result *result)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	struct request *request = ctx;

	if (err == RFS_ERR_OK)
		err = result->err;
	if (err != RFS_ERR_OK) {
		request_fail(request, err,
			     err == RFS_ERR_NODATA ? "there is no quota"
						   : NULL);
		return;
	}
	reply.raft_index = result->raft_index;
	request_reply(request, &reply);
}

static uint32_t flags_of(const struct quota_request *asked)
{
	uint32_t flags = (asked->keeps_bytes ? COMMAND_QUOTA_KEEP_BYTES : 0) |
			 (asked->keeps_files ? COMMAND_QUOTA_KEEP_FILES : 0);

	if (flags == 0 && asked->bytes_max == 0 && asked->files_max == 0)
		flags = COMMAND_QUOTA_CLEAR;
	return flags | (asked->ino ? 0 : COMMAND_QUOTA_USER);
}

void quotas_set(const struct quotas_deps *deps, struct request *request)
{
	const struct quota_request asked = quota_request_read(request->message);
	struct command command = {
		.op = COMMAND_SET_QUOTA,
		.target = asked.ino ? asked.ino : asked.uid,
		.flags = flags_of(&asked),
	};

	command_set_limits(&command, (struct command_limits){
					     .bytes_max = asked.bytes_max,
					     .files_max = asked.files_max});
	if (request->client->who.uid != 0)
		request_fail(request, RFS_ERR_PERM, "only root sets quotas");
	else if (command.target == 0)
		request_fail(request, RFS_ERR_INVALID,
			     "root cannot have a quota");
	else
		submit_command(deps->submit, &command, on_set, request);
}

/* --- showing --- */

struct listing {
	DistributedFs__Quota quotas[QUOTAS_MAX];
	DistributedFs__Quota *list[QUOTAS_MAX];
	uint32_t count;
	bool recounting;
	/* For a remote client. */
	DistributedFs__DirEntry dirs[QUOTAS_MAX], *dir_list[QUOTAS_MAX];
	uint32_t dir_count;
	uint64_t resume_cookie; /* the page ends early; else 0 */
};

static uint64_t cookie_of(const struct quota_usage *ledger)
{
	return ((uint64_t)ledger->kind << KIND_SHIFT) + ledger->number;
}

static uint64_t number_after(uint64_t cookie)
{
	return (cookie & ((UINT64_C(1) << KIND_SHIFT) - 1)) + 1;
}

static void show(struct listing *listing, const struct quota_usage *ledger)
{
	DistributedFs__Quota *quota = &listing->quotas[listing->count];

	distributed_fs__quota__init(quota);
	quota->ino = ledger->ino;
	quota->uid =
		ledger->kind == QUOTA_USAGE_USER ? (uint32_t)ledger->number : 0;
	quota->bytes_max = ledger->bytes_max;
	quota->files_max = ledger->files_max;
	quota->bytes = ledger->bytes;
	quota->files = ledger->files;
	quota->counting =
		listing->recounting || quota_usage_is_counting(ledger);
	quota->cookie = cookie_of(ledger);
	listing->list[listing->count++] = quota;
}

/* The directory quota of the request's inode. A file that was moved out of an
 * export may count for one that is not the client's. NOENT: none. */
static enum rfs_err find_one(const struct request *request, struct kv *kv,
			     const struct inode *inode,
			     struct quota_usage *ledger)
{
	enum rfs_err err = quota_usage_of(kv, inode, ledger);

	if (!err && request->client->remote &&
	    !export_has_quota(kv, request->root, ledger))
		return RFS_ERR_NOENT;
	return err;
}

/* The client gets a ticket with the directory, to find its path. */
static void give_ticket(struct listing *listing, const struct request *request,
			uint64_t dir)
{
	DistributedFs__DirEntry *entry = &listing->dirs[listing->dir_count];

	distributed_fs__dir_entry__init(entry);
	entry->ino = dir;
	entry->mode = INODE_TYPE_DIR;
	entry->ticket = remote_ticket(request, dir);
	listing->dir_list[listing->dir_count++] = entry;
}

/* is_named: the client has asked for an inode that counts for the quota. */
static void show_exported(struct listing *listing,
			  const struct request *request, struct kv *kv,
			  struct quota_usage ledger, bool is_named)
{
	struct inode root;

	if (inode_load(kv, request->root, &root) == RFS_ERR_OK &&
	    root.quota == ledger.number)
		ledger.ino = request->root;
	else if (export_lists(kv, request->root, &request->who, ledger.ino))
		give_ticket(listing, request, ledger.ino);
	else if (!is_named)
		return;
	show(listing, &ledger);
}

/* Of the past, only the limits of a directory's own quota are shown. */
static enum rfs_err show_past(struct listing *listing, struct kv *kv,
			      const struct inode *inode)
{
	struct quota_usage ledger;
	enum rfs_err err = quota_usage_of(kv, inode, &ledger);

	if (!err && ledger.ino == inode->ino) {
		ledger.bytes = ledger.files = ledger.uncounted = 0;
		show(listing, &ledger);
	}
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}

static enum rfs_err show_one(struct listing *listing,
			     const struct request *request, struct kv *kv)
{
	struct quota_usage ledger;
	struct inode inode;
	enum rfs_err err = inode_load(kv, request->message->ino, &inode);

	if (err)
		return err;
	if (request->moment_bits)
		return show_past(listing, kv, &inode);
	err = find_one(request, kv, &inode, &ledger);
	if (!err && request->client->remote)
		show_exported(listing, request, kv, ledger, true);
	else if (!err)
		show(listing, &ledger);
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}

static enum rfs_err show_user(struct listing *listing, struct kv *kv,
			      uint32_t uid)
{
	struct quota_usage ledger;
	enum rfs_err err = quota_usage_load(kv, QUOTA_USAGE_USER, uid, &ledger);

	if (!err)
		show(listing, &ledger);
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}

/* A removed directory keeps its quota until no mount can have it open (F14). */
static bool is_removed(struct kv *kv, const struct quota_usage *ledger)
{
	struct inode dir;

	return ledger->kind == QUOTA_USAGE_DIR &&
	       inode_load(kv, ledger->ino, &dir) == RFS_ERR_OK &&
	       dir.nlink == 0;
}

/* All that come after the cookie, as many as fit. */
static enum rfs_err show_all(struct listing *listing, struct kv *kv,
			     uint64_t cookie)
{
	uint64_t kind = cookie >> KIND_SHIFT;
	uint64_t number = number_after(cookie);
	struct quota_usage ledger = {.number = 0};

	if (kind < QUOTA_USAGE_DIR) {
		kind = QUOTA_USAGE_DIR;
		number = 0;
	}
	for (; kind <= QUOTA_USAGE_USER; kind++, number = 0) {
		while (listing->count < QUOTAS_MAX) {
			enum rfs_err err = quota_usage_seek(
				kv, (enum quota_usage_kind)kind, number,
				&ledger);

			if (err == RFS_ERR_NOENT)
				break;
			if (err)
				return err;
			if (!is_removed(kv, &ledger))
				show(listing, &ledger);
			number = ledger.number + 1;
		}
	}
	return RFS_ERR_OK;
}

/* The same for a remote client. Quotas that it does not see fill a page too. */
static enum rfs_err show_all_exported(struct listing *listing,
				      const struct request *request,
				      struct kv *kv)
{
	uint64_t cookie = request->message->cookie;
	struct quota_usage ledger;

	for (uint32_t passed = 1; passed < QUOTAS_MAX - 1; passed++) {
		enum rfs_err err = quota_usage_seek(
			kv, QUOTA_USAGE_DIR, number_after(cookie), &ledger);

		if (err == RFS_ERR_NOENT)
			return show_user(listing, kv, request->who.uid);
		if (err)
			return err;
		if (!is_removed(kv, &ledger))
			show_exported(listing, request, kv, ledger, false);
		cookie = cookie_of(&ledger);
	}
	listing->resume_cookie = cookie;
	return RFS_ERR_OK;
}

enum rfs_err quotas_list(struct request *request, struct kv *kv)
{
	static struct listing listing; /* sent before the next one */
	const DistributedFs__FileRequest *asked = request->message;
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	uint32_t uid = request->who.uid;
	enum rfs_err err;

	listing.count = listing.dir_count = 0;
	listing.resume_cookie = 0;
	listing.recounting =
		!request->moment_bits && deferred_has(kv, DEFERRED_RECOUNT);
	if (asked->ino != 0 || request->moment_bits)
		err = show_one(&listing, request, kv);
	else if (request->client->remote)
		err = show_all_exported(&listing, request, kv);
	else if (uid != 0)
		err = show_user(&listing, kv, uid);
	else
		err = show_all(&listing, kv, asked->cookie);
	if (err != RFS_ERR_OK)
		return err;
	reply.quotas = listing.list;
	reply.n_quotas = listing.count;
	reply.entries = listing.dir_list;
	reply.n_entries = listing.dir_count;
	reply.value = listing.resume_cookie;
	reply.end = listing.count < QUOTAS_MAX && reply.value == 0;
	request_reply(request, &reply);
	return RFS_ERR_OK;
}

/* --- space --- */

void quotas_narrow(const struct request *request, struct kv *kv,
		   DistributedFs__FileReply *reply)
{
	const uint64_t ino = request->message->ino;
	struct quota_usage ledger;
	struct inode inode;

	if (ino == 0 || inode_load(kv, ino, &inode) != RFS_ERR_OK ||
	    find_one(request, kv, &inode, &ledger) != RFS_ERR_OK)
		return;
	if (ledger.bytes_max > 0) {
		uint64_t left = ledger.bytes_max > ledger.bytes
					? ledger.bytes_max - ledger.bytes
					: 0;

		reply->total_bytes = ledger.bytes_max;
		/* df shows the size minus the free bytes as used. It would hide
		 * a file system of size 0. */
		if (left <= reply->free_bytes)
			reply->free_bytes = left;
		else if (ledger.bytes + reply->free_bytes > 0)
			reply->total_bytes = ledger.bytes + reply->free_bytes;
	}
	reply->files = ledger.files;
	reply->files_max = ledger.files_max;
}
