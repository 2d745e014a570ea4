/* Sends the replies that carry inodes or attributes. */
#include "client/mount/ops/reply.h"

#include <errno.h>
#include <stdlib.h>

#include "client/mount/base/old_opens.h"
#include "client/mount/base/subdir.h"
#include "client/mount/ops/dentries.h"
#include "client/mount/ops/earlier.h"
#include "client/mount/ops/holder_waits.h"
#include "common/pastino.h"

/* The C library reads a directory in parts of st_blksize, and Linux 7.3
 * allocates a buffer of that size for each. */
#define LISTING_BYTES 32768

/* Attributes as the kernel gets them. */
struct told {
	fuse_req_t req;
	struct stat st;
	double timeout_s;
};

static enum page_cache_state tell(struct mount *mount, struct raftfs *fs,
				  const struct raftfs_attr *attr,
				  enum page_cache_request request,
				  struct stat *st, double *timeout_s)
{
	enum page_cache_state state =
		page_cache_tell(&mount->pages, fs->asker.thread, attr, request);
	struct raftfs_attr shown = *attr;

	if (state == PAGE_CACHE_GROWN &&
	    !files_has_reader(&mount->files, attr->ino)) {
		page_cache_resize(&mount->pages, attr);
		state = PAGE_CACHE_RESIZED;
	}
	atime_show(&mount->atime, &shown);
	/* tar takes a file without blocks for one hole, and does not seek. */
	if (S_ISREG(attr->mode) && attr->blocks == 0 && attr->size > 0 &&
	    files_may_fill_hole(&mount->files, attr->ino))
		shown.blocks = 1;
	raftfs_attr_stat(&shown, st);
	if (earlier_disarm(mount, attr->ino, st))
		*timeout_s = 0;
	if (mount->leases.is_enabled && S_ISDIR(attr->mode))
		st->st_blksize = LISTING_BYTES;
	/* Each read(2) costs a round trip. cp and cat take this size. */
	if (mount->remote && !mount->leases.is_enabled && S_ISREG(attr->mode) &&
	    st->st_size > st->st_blksize)
		st->st_blksize = RAFTFS_WINDOW_BYTES;
	/* The next read must ask. For a closed file, the next open decides. */
	if (state != PAGE_CACHE_RIGHT && *timeout_s > 0 &&
	    files_is_open(&mount->files, attr->ino))
		*timeout_s = 0;
	if (*timeout_s > 0 && S_ISREG(attr->mode) &&
	    stops_has_loss(&mount->files.stops, attr->ino))
		*timeout_s = 0;
	if (*timeout_s > 0 && S_ISDIR(attr->mode) &&
	    holder_waits_need_getattr(attr->ino))
		*timeout_s = 0;
	return state;
}

/* --- entries --- */

static bool count(struct mount *mount, uint64_t parent,
		  const struct raftfs_attr *attr)
{
	return inodes_count(&mount->inodes, attr->ino, S_ISDIR(attr->mode),
			    parent);
}

static void fill(struct mount *mount, struct raftfs *fs,
		 const struct raftfs_attr *attr, double attr_timeout_s,
		 double entry_timeout_s, struct fuse_entry_param *entry)
{
	const uint64_t node_id = subdir_node_id(attr->ino);

	*entry = (struct fuse_entry_param){
		.ino = node_id,
		/* Only numbers of the past are used again, with their tag. */
		.generation =
			old_opens_generation(node_id) +
			(pastino_is(node_id) ? (uint32_t)attr->version : 0),
		.attr_timeout = attr_timeout_s,
		.entry_timeout = entry_timeout_s,
	};
	if (tell(mount, fs, attr, PAGE_CACHE_BY_NAME, &entry->attr,
		 &entry->attr_timeout) == PAGE_CACHE_GROWN)
		page_cache_await(&mount->pages, page_cache_goal_of(attr));
}

bool reply_prepare_entry(struct mount *mount, struct raftfs *fs,
			 uint64_t parent, const struct raftfs_attr *attr,
			 double timeout_s, struct fuse_entry_param *entry)
{
	if (!count(mount, parent, attr))
		return false;
	/* The node may hide a name of the past from the next user. */
	fill(mount, fs, attr, timeout_s, pastino_is(attr->ino) ? 0 : timeout_s,
	     entry);
	return true;
}

/* The program's next request may need the name, and can overtake this thread.
 */
static void send_prepared(fuse_req_t req, uint64_t ino, const char *name,
			  const struct fuse_entry_param *entry)
{
	struct mount *mount = fuse_req_userdata(req);

	if (name != NULL)
		dentries_note_name(mount, ino, name);
	if (fuse_reply_entry(req, entry) != 0)
		inodes_forget(&mount->inodes, ino, 1);
}

static void send_entry(fuse_req_t req, uint64_t parent, const char *name,
		       const struct raftfs_attr *attr, double timeout_s)
{
	struct mount *mount = fuse_req_userdata(req);
	struct raftfs fs = mount_fs(req);
	struct fuse_entry_param entry;

	if (reply_prepare_entry(mount, &fs, parent, attr, timeout_s, &entry))
		send_prepared(req, attr->ino, name, &entry);
	else
		fuse_reply_err(req, ENOMEM);
}

void reply_entry(fuse_req_t req, uint64_t parent, const char *name,
		 const struct raftfs_attr *attr)
{
	send_entry(req, parent, name, attr, mount_of(req)->attr_timeout_s);
}

void reply_uncached_entry(fuse_req_t req, uint64_t parent, const char *name,
			  const struct raftfs_attr *attr)
{
	send_entry(req, parent, name, attr, 0);
}

bool reply_prepare_lent(struct mount *mount, struct raftfs *fs,
			struct lend *lend, const struct lend_entry *name,
			struct fuse_entry_param *entry)
{
	if (!count(mount, name->dir, name->attr))
		return false;
	const struct lend_timeouts lent = lend_entry(lend, name);

	fill(mount, fs, name->attr, lent.attr_s, lent.name_s, entry);
	return true;
}

void reply_lent_entry(fuse_req_t req, struct lend *lend,
		      const struct lend_entry *name)
{
	struct mount *mount = fuse_req_userdata(req);
	struct raftfs fs = mount_fs(req);
	struct fuse_entry_param entry = {.ino = 0};

	if (name->attr == NULL) {
		entry.entry_timeout = lend_entry(lend, name).name_s;
		if (entry.entry_timeout > 0)
			fuse_reply_entry(req, &entry);
		else
			fuse_reply_err(req, ENOENT);
	} else if (!reply_prepare_lent(mount, &fs, lend, name, &entry)) {
		fuse_reply_err(req, ENOMEM);
	} else {
		send_prepared(req, name->attr->ino, name->name, &entry);
	}
}

/* --- attributes --- */

static void send_told(void *ctx)
{
	struct told *told = ctx;

	fuse_reply_attr(told->req, &told->st, told->timeout_s);
	free(told);
}

static void send_after_drop(struct mount *mount, const struct raftfs_attr *attr,
			    const struct told *told)
{
	struct told *copy = malloc(sizeof(*copy));

	if (copy == NULL) {
		fuse_reply_err(told->req, ENOMEM);
		return;
	}
	*copy = *told;
	/* Another thread may write it, and it lends nothing. */
	copy->timeout_s = 0;
	requests_reply_through(mount_request(told->req)->id, NULL);
	if (page_cache_refresh(&mount->pages, page_cache_goal_of(attr),
			       send_told, copy))
		return;
	free(copy);
	fuse_reply_err(told->req, ENOMEM);
}

/* The kernel drops all pages for a new modification time, also that of its own
 * write. No program sees the time in a reply for read(2) or lseek(2) that is
 * not kept. So it stays as it was while only this mount changes the file (Q2).
 */
void reply_getattr(fuse_req_t req, const struct raftfs_attr *attr,
		   double timeout_s, const struct fuse_file_info *fi)
{
	struct mount *mount = fuse_req_userdata(req);
	struct raftfs fs = mount_fs(req);
	struct told told = {.req = req, .timeout_s = timeout_s};
	struct raftfs_attr shown = *attr;
	uint64_t version;
	const bool is_alone =
		fi != NULL && timeout_s == 0 && attr->version != 0 &&
		overlay_is_alone(&mount->overlay, attr->ino, &version);
	const bool has_foreign_pages =
		is_alone && !page_cache_keep(&mount->pages, version, &shown);
	const enum page_cache_state state =
		tell(mount, &fs, &shown,
		     fi != NULL ? PAGE_CACHE_BY_DESCRIPTOR : PAGE_CACHE_BY_NAME,
		     &told.st, &told.timeout_s);

	if (fi == NULL)
		earlier_show_mode(mount, attr, &told.st);
	if (state == PAGE_CACHE_GROWN || has_foreign_pages ||
	    (state == PAGE_CACHE_OLD && fi != NULL))
		send_after_drop(mount, attr, &told);
	else
		fuse_reply_attr(req, &told.st, told.timeout_s);
}

/* No drop here: during a truncation the kernel holds back the writes of dirty
 * pages, and a drop waits for them. */
void reply_setattr(fuse_req_t req, const struct raftfs_attr *attr,
		   double timeout_s)
{
	struct raftfs fs = mount_fs(req);
	struct stat st;

	(void)tell(fuse_req_userdata(req), &fs, attr, PAGE_CACHE_SETATTR, &st,
		   &timeout_s);
	fuse_reply_attr(req, &st, timeout_s);
}

/* --- writes --- */

struct written {
	fuse_req_t req;
	size_t bytes;
};

static void send_written(void *ctx)
{
	struct written *written = ctx;

	fuse_reply_write(written->req, written->bytes);
	free(written);
}

/* The data is taken, so a lack of memory must not fail the write. */
void reply_direct_write(fuse_req_t req, const struct command *write)
{
	struct mount *mount = fuse_req_userdata(req);
	struct written *written = malloc(sizeof(*written));
	const struct page_cache_write passed = {
		.ino = write->ino,
		.offset = write->offset,
		.bytes = write->data.bytes,
		.is_append = (write->flags & COMMAND_APPEND) != 0,
	};

	if (written != NULL) {
		*written = (struct written){req, write->data.bytes};
		if (page_cache_wrote_direct(&mount->pages, &passed,
					    send_written, written))
			return;
	}
	free(written);
	fuse_reply_write(req, write->data.bytes);
}
