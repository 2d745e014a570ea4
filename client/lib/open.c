/* Opening and closing a conversation, and the attributes it speaks of. */
#include "client/lib/raftfs.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "client/lib/guest.h"
#include "client/lib/session.h"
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

void raftfs_close(struct raftfs *fs)
{
	if (fs == NULL)
		return;
	session_close(fs);
	channel_fini(&fs->shared->channel);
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
