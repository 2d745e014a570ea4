/* To each kind of trash whoever can deal with it. */
#include "storaged/core/reap.h"

#include "storaged/core/record/chunkmap.h"
#include "storaged/core/tree/quota.h"
#include "storaged/core/session/sessions.h"
#include "storaged/core/record/deferred.h"
#include "storaged/core/tree/xattr.h"

void reap_some(struct apply *a, bool idle)
{
	enum trash_kind kind;
	struct bytes value;
	uint64_t number;

	if (a->meta.trash_count == 0)
		return;
	if (a->result->wait == STORE_WAIT_REMAP) {
		chunkmap_remap(a, a->awaited_ino, CHUNKMAP_REAP_IDLE);
		return;
	}
	idle |= a->result->wait == STORE_WAIT_ROOM;
	if (!trash_choose(a->kv, &a->meta, a->index, &kind, &number, &value)) {
		kv_corrupt(a->kv);
		return;
	}
	switch (kind) {
	case TRASH_MAP:
		chunkmap_reap(a,
			      idle ? CHUNKMAP_REAP_IDLE : CHUNKMAP_REAP_BUSY);
		return;
	case TRASH_DIR:
		quota_count_dir(a, number, value,
				idle ? QUOTA_NAMES_IDLE : QUOTA_NAMES_BUSY);
		return;
	case TRASH_USER:
		quota_count_user(a, number,
				 idle ? QUOTA_FILES_IDLE : QUOTA_FILES_BUSY);
		return;
	case TRASH_SESSION:
		sessions_reap(a, number,
			      idle ? SESSIONS_REAP_IDLE : SESSIONS_REAP_BUSY);
		return;
	case TRASH_REMAP:
		chunkmap_reap_remap(a, number, value,
				    idle ? CHUNKMAP_REAP_IDLE
					 : CHUNKMAP_REAP_BUSY);
		return;
	case TRASH_XATTRS:
		xattr_reap(a, number, idle ? XATTR_REAP_IDLE : XATTR_REAP_BUSY);
		return;
	case TRASH_RECOUNT:
		quota_recount(a,
			      idle ? QUOTA_RECOUNT_IDLE : QUOTA_RECOUNT_BUSY);
		return;
	case TRASH_KINDS:
		break;
	}
	kv_corrupt(a->kv);
}
