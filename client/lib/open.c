/* Opening and closing a conversation, and the attributes it speaks of. */
#include "client/lib/raftfs.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "client/lib/broker_call.h"
#include "client/lib/guest.h"
#include "client/lib/session.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "proto/tls.h"

static enum rfs_err open_at(const struct endpoints *endpoints,
			    struct raftfs **out)
{
	struct conversation *shared = calloc(1, sizeof(*shared));

	if (shared == NULL)
		return RFS_ERR_NOMEM;
	enum rfs_err err = channel_init(&shared->channel, endpoints);

	if (err != RFS_ERR_OK)
		goto discard;
	shared->stop_fd = eventfd(0, EFD_CLOEXEC);
	if (shared->stop_fd < 0) {
		err = rfs_err_from_errno(errno);
		goto discard_channel;
	}
	shared->timeout_ns = RAFTFS_TIMEOUT_NS;
	pthread_mutex_init(&shared->opening, NULL);
	tickets_init(&shared->tickets);
	pthread_mutex_init(&shared->doubting, NULL);
	shared->own.shared = shared;
	*out = &shared->own;
	session_prefer_leader(*out);
	return RFS_ERR_OK;

discard_channel:
	channel_fini(&shared->channel);
discard:
	free(shared);
	return err;
}

static enum rfs_err open_where(const char *where, bool fails_over,
			       struct raftfs **fs)
{
	char reason[CHANNEL_REASON_MAX];
	struct endpoints endpoints;
	enum rfs_err err =
		endpoints_find(where, &endpoints, reason, sizeof(reason));

	session_set_reason(reason);
	if (err != RFS_ERR_OK)
		return err;
	if (fails_over)
		endpoints_add_guest(where, &endpoints);
	err = open_at(&endpoints, fs);
	if (err != RFS_ERR_OK) {
		tls_free(endpoints.tls);
		guest_free(endpoints.guest);
	}
	return err;
}

enum rfs_err raftfs_open(const char *where, struct raftfs **fs)
{
	return open_where(where, false, fs);
}

enum rfs_err open_with_failover(const char *where, struct raftfs **fs)
{
	return open_where(where, true, fs);
}

enum rfs_err open_for_callers(struct raftfs *mount_fs, const char *where,
			      struct raftfs **fs)
{
	struct channel *first = &mount_fs->shared->channel;

	pthread_mutex_lock(&first->lock);
	struct endpoints endpoints = first->endpoints;

	pthread_mutex_unlock(&first->lock);
	if (endpoints.guest != NULL) {
		endpoints.guest = NULL;
		endpoints_add_guest(where, &endpoints);
	}
	const enum rfs_err err = open_at(&endpoints, fs);

	if (err != RFS_ERR_OK) {
		guest_free(endpoints.guest);
		return err;
	}
	channel_set_mark(&(*fs)->shared->channel, channel_mark(first));
	(*fs)->shared->channel.serves_callers = true;
	(*fs)->shared->is_auxiliary = true;
	(*fs)->shared->reading.gives_way = true;
	return RFS_ERR_OK;
}

/* The path of the mount's own export goes to `path`. */
static enum rfs_err ask_for_export(struct raftfs *fs,
				   char path[CONFIG_PATH_MAX])
{
	DistributedFs__FileWelcome *welcome = NULL;
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	enum rfs_err err = session_run(fs, &call);

	if (err == RFS_ERR_OK && call.reply->attr != NULL)
		welcome = distributed_fs__file_welcome__unpack(
			NULL, call.reply->data.len, call.reply->data.data);
	if (welcome != NULL) {
		snprintf(path, CONFIG_PATH_MAX, "%s", welcome->path);
		fs->shared->channel.export = (struct dial_export){
			.allow.writes = welcome->writes,
			.trusts_root = welcome->trusts_root,
			.squashes_all = welcome->squashes_all,
			.anon_uid = welcome->anon_uid,
			.anon_gid = welcome->anon_gid,
		};
		fs->asker = (struct asker){.is_other = true,
					   .uid = call.reply->attr->uid,
					   .gid = call.reply->attr->gid};
	} else if (err == RFS_ERR_OK) {
		err = RFS_ERR_CORRUPT;
	}
	distributed_fs__file_welcome__free_unpacked(welcome, NULL);
	call_fini(&call);
	return err;
}

static enum rfs_err enter_top(struct raftfs *fs, const char *dir)
{
	struct conversation *shared = fs->shared;
	char *path = shared->channel.export.allow.path;
	char above[CONFIG_PATH_MAX];
	struct raftfs_attr top;
	enum rfs_err err = ask_for_export(fs, above);

	if (err != RFS_ERR_OK)
		return err;
	const size_t bytes = strcmp(above, "/") == 0 ? 0 : strlen(above);

	if (strncmp(dir, above, bytes) != 0)
		return RFS_ERR_NOENT;
	broker_call_set_top(shared->broker, dir + bytes);
	struct raftfs passing = session_past_guards(fs);

	err = raftfs_getattr(&passing, 0, &top);
	/* The path was plain, so a node has not known FILE_OP_AS_CALLER. */
	if (err == RFS_ERR_INVALID)
		session_set_reason("its node is of an earlier release");
	if (err != RFS_ERR_OK)
		return err;
	snprintf(path, CONFIG_PATH_MAX, "%s", dir[0] != '\0' ? dir : "/");
	shared->root = shared->top = top.ino;
	tickets_pin(&shared->tickets, top.ino,
		    tickets_get(&shared->tickets, top.ino));
	return S_ISDIR(top.mode) ? RFS_ERR_OK : RFS_ERR_NOTDIR;
}

enum rfs_err open_through_mount(const char *point, int fd, const char *dir,
				bool changes, int64_t limit_ns,
				struct raftfs **out)
{
	const struct endpoints none = {.count = 1};
	struct broker_link *link;
	struct raftfs *fs;
	enum rfs_err err = broker_call_open(
		point, fd, changes, units_add_sat(clock_raw_ns(), limit_ns),
		&link);

	session_set_reason("");
	if (err == RFS_ERR_NOTSUP)
		session_set_reason("its process is of an earlier release; root "
				   "can run \"raftfs-mount --upgrade\" for it");
	if (err == RFS_ERR_BUSY)
		session_set_reason("it serves too many commands; try again");
	if (err != RFS_ERR_OK)
		return err;
	err = open_at(&none, &fs);
	if (err != RFS_ERR_OK) {
		broker_call_close(link);
		return err;
	}
	fs->shared->broker = link;
	raftfs_set_timeout(fs, limit_ns);
	err = enter_top(fs, dir);
	if (err == RFS_ERR_OK)
		*out = fs;
	else
		raftfs_close(fs);
	return err;
}

void raftfs_close(struct raftfs *fs)
{
	if (fs == NULL)
		return;
	session_close(fs);
	channel_fini(&fs->shared->channel);
	broker_call_close(fs->shared->broker);
	if (!fs->shared->channel.serves_callers)
		tls_free(fs->shared->channel.endpoints.tls);
	guest_free(fs->shared->channel.endpoints.guest);
	free(fs->shared->keep);
	close(fs->shared->stop_fd);
	pthread_mutex_destroy(&fs->shared->opening);
	tickets_fini(&fs->shared->tickets);
	fences_fini(&fs->shared->fences);
	pthread_mutex_destroy(&fs->shared->doubting);
	free(fs->shared);
}

void raftfs_set_timeout(struct raftfs *fs, int64_t timeout_ns)
{
	fs->shared->timeout_ns =
		timeout_ns < NS_PER_MS ? NS_PER_MS : timeout_ns;
	fs->shared->channel.inflight.has_chosen_limit = true;
}

void raftfs_set_staleness(struct raftfs *fs, int64_t stale_ns)
{
	const int64_t stale_ms = stale_ns / NS_PER_MS;

	fs->shared->stale_ms = stale_ms < 0	       ? 0
			       : stale_ms > UINT32_MAX ? UINT32_MAX
						       : (uint32_t)stale_ms;
}

enum rfs_err raftfs_connect(struct raftfs *fs)
{
	char reason[CHANNEL_REASON_MAX];
	enum rfs_err err = channel_connect(&fs->shared->channel,
					   session_deadline_ns(fs), reason);

	if (err != RFS_ERR_OK)
		session_set_reason(reason);
	return err;
}

const char *raftfs_endpoint(const struct raftfs *fs)
{
	/* GCC 12 reads an atomic object plainly if it is an array's index. */
	const size_t index = fs->shared->channel.inflight.node;

	return fs->shared->channel.endpoints.path[index];
}

size_t raftfs_endpoint_count(const struct raftfs *fs)
{
	return fs->shared->channel.endpoints.count;
}

const char *raftfs_endpoint_at(const struct raftfs *fs, size_t index)
{
	return fs->shared->channel.endpoints.path[index];
}

void raftfs_attr_stat(const struct raftfs_attr *attr, struct stat *st)
{
	memset(st, 0, sizeof(*st));
	st->st_ino = attr->ino;
	st->st_mode = attr->mode;
	st->st_nlink = attr->nlink;
	st->st_uid = attr->uid;
	st->st_gid = attr->gid;
	st->st_rdev = attr->rdev;
	st->st_size = (off_t)attr->size;
	st->st_blocks = (blkcnt_t)attr->blocks;
	st->st_blksize = 128 * 1024;
	st->st_atim = units_to_timespec(attr->atime_ns);
	st->st_mtim = units_to_timespec(attr->mtime_ns);
	st->st_ctim = units_to_timespec(attr->ctime_ns);
}
