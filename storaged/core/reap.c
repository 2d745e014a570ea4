/* Does a little of the cleanup that earlier log entries have left. It picks one
 * item of that work, and calls the module that handles its kind. */
#include "storaged/core/reap.h"

#include "storaged/core/record/chunkmap.h"
#include "storaged/core/tree/quota.h"
#include "storaged/core/session/sessions.h"
#include "storaged/core/record/deferred.h"
#include "storaged/core/tree/xattr.h"

void reap_some(struct apply *a, bool idle)
{
	enum deferred_kind kind;
	struct bytes value;
	uint64_t number;

	if (a->meta.trash_count == 0)
		return;
	if (a->result->wait == MACHINE_WAIT_REMAP) {
		chunkmap_remap(a, a->awaited_ino, CHUNKMAP_REAP_IDLE);
		return;
	}
	idle |= a->result->wait == MACHINE_WAIT_ROOM;
	if (!deferred_choose(a->kv, &a->meta, a->index, &kind, &number,
			     &value)) {
		kv_corrupt(a->kv);
		return;
	}
	switch (kind) {
	case DEFERRED_MAP:
		chunkmap_reap(a,
			      idle ? CHUNKMAP_REAP_IDLE : CHUNKMAP_REAP_BUSY);
		return;
	case DEFERRED_DIR:
		quota_count_dir(a, number, value,
				idle ? QUOTA_NAMES_IDLE : QUOTA_NAMES_BUSY);
		return;
	case DEFERRED_USER:
		quota_count_user(a, number,
				 idle ? QUOTA_FILES_IDLE : QUOTA_FILES_BUSY);
		return;
	case DEFERRED_SESSION:
		sessions_reap(a, number,
			      idle ? SESSIONS_REAP_IDLE : SESSIONS_REAP_BUSY);
		return;
	case DEFERRED_REMAP:
		chunkmap_reap_remap(a, number, value,
				    idle ? CHUNKMAP_REAP_IDLE
					 : CHUNKMAP_REAP_BUSY);
		return;
	case DEFERRED_XATTRS:
		xattr_reap(a, number, idle ? XATTR_REAP_IDLE : XATTR_REAP_BUSY);
		return;
	case DEFERRED_RECOUNT:
		quota_recount(a,
			      idle ? QUOTA_RECOUNT_IDLE : QUOTA_RECOUNT_BUSY);
		return;
	case DEFERRED_KINDS:
		break;
	}
	kv_corrupt(a->kv);
}
