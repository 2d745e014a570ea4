/* Looks for the flags of pwritev2(2), as seldom as it can. */
#include "client/mount/ops/append_flag.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <sys/uio.h>

#include "client/mount/base/caller.h"
#include "client/mount/base/opens.h"
#include "common/os/clock.h"

#ifndef RWF_NOAPPEND
#define RWF_NOAPPEND 0x20 /* Linux 6.9 */
#endif

#define WRITERS 4096u

/* Threads share the slots. A race costs only a further look. */
static struct writer_slot {
	_Atomic pid_t flag_user;
	_Atomic pid_t looked_at;
	_Atomic int64_t looked_raw_ns;
} slots[WRITERS];

static bool is_worth_a_look(struct mount *mount, struct handle *handle,
			    pid_t thread, bool has_o_append, uint64_t offset)
{
	const struct writer_slot *slot = &slots[(size_t)thread % WRITERS];

	if (slot->flag_user == thread)
		return true;
	const uint64_t size =
		page_cache_belief(&mount->pages, handle->file->ino).size;

	if (offset != size && has_o_append)
		return true;
	/* The kernel may have taken its size before a change of that size. */
	if (offset < size)
		return false;
	if (atomic_exchange(&handle->is_unasked, false) ||
	    slot->looked_at != thread)
		return true;
	return clock_raw_ns() - slot->looked_raw_ns >= APPEND_FLAG_LOOK_NS &&
	       (has_o_append || !deleg_knows(&mount->deleg, handle->file->ino));
}

bool append_flag_applies(fuse_req_t req, const struct fuse_file_info *fi,
			 uint64_t offset, size_t bytes)
{
	struct mount *mount = mount_of(req);
	struct handle *handle = opens_object(fi->fh);
	const pid_t thread = mount_request(req)->caller.thread;
	const bool has_o_append = fi->flags & O_APPEND;

	if (fi->writepage || thread <= 0 ||
	    !is_worth_a_look(mount, handle, thread, has_o_append, offset))
		return has_o_append;
	struct writer_slot *slot = &slots[(size_t)thread % WRITERS];
	const bool may_be_async = fi->flags & O_DIRECT;
	const uint32_t flags = caller_write_flags(thread, !may_be_async);

	slot->looked_at = thread;
	slot->looked_raw_ns = clock_raw_ns();
	if (!(flags & (has_o_append ? RWF_NOAPPEND : RWF_APPEND)))
		return has_o_append;
	slot->flag_user = thread;
	/* The kernel sends the parts of such a write all at once, so appends
	 * would land in any order. */
	if (may_be_async && !has_o_append && !mount->sync_dio)
		return caller_write_bytes(thread) == bytes;
	return !has_o_append;
}
