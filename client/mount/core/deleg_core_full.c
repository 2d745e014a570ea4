/* Decides whether a request may overtake delegated changes that wait for free
 * disk space. */
#include "client/mount/core/deleg_core_full.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

static bool has_name(const struct deleg_core *core,
		     const DistributedFs__FileRequest *request)
{
	return outbox_affects_name(
		&core->outbox, request->ino,
		(struct bytes){request->name.data, request->name.len});
}

static enum deleg_core_full_step pass_if(bool passes)
{
	return passes ? DELEG_CORE_FULL_PASS : DELEG_CORE_FULL_WAIT;
}

/* A removal may overtake the waiting changes only if neither its name nor its
 * inode has unsent changes. The inode may have been changed through another
 * name, or be a directory with changed entries. */
static enum deleg_core_full_step
judge_removal(struct deleg_core *core,
	      const DistributedFs__FileRequest *request, uint64_t removed_ino)
{
	if (has_name(core, request))
		return DELEG_CORE_FULL_REFUSE;
	if (removed_ino == 0)
		return DELEG_CORE_FULL_LOOK_UP;
	return deleg_core_is_behind(core, removed_ino) ? DELEG_CORE_FULL_REFUSE
						       : DELEG_CORE_FULL_PASS;
}

enum deleg_core_full_step
deleg_core_full_judge(struct deleg_core *core,
		      const DistributedFs__FileRequest *request, bool mutation,
		      uint64_t removed_ino)
{
	if (!deleg_core_waits_for_room(core))
		return DELEG_CORE_FULL_WAIT;
	const bool is_current =
		request->ino != 0 && !deleg_core_is_behind(core, request->ino);

	switch (request->op) {
	case OP(UNLINK):
	case OP(RMDIR):
		return judge_removal(core, request, removed_ino);
	/* While the disks are full, these requests fail at once. If they
	 * waited, the kernel would keep the directory locked, which blocks the
	 * removals that could free space. */
	case OP(CREATE):
	case OP(MKDIR):
	case OP(MKNOD):
	case OP(SYMLINK):
	case OP(LINK):
	case OP(RENAME):
		return DELEG_CORE_FULL_REFUSE;
	case OP(STATFS):
		return DELEG_CORE_FULL_PASS;
	case OP(LOOKUP):
		return pass_if(!has_name(core, request));
	case OP(OPEN):
	case OP(RELEASE):
	case OP(ACCESSED):
		return pass_if(is_current);
	default:
		return pass_if(is_current && !mutation);
	}
}
