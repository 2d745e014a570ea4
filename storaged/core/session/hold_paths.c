/* Records the ancestors of delegated directories, so that a rename of an
 * ancestor is noticed. An ancestor that is itself in the delegation needs no
 * such record. */
#include "storaged/core/session/hold_paths.h"

#include "storaged/core/record/dirent.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/lapsed.h"
#include "storaged/core/tree/rename.h"

static bool leads_to(struct kv *kv, uint64_t dir, uint64_t hold)
{
	return delegations_have(kv, hold, dir) ||
	       delegations_have(kv, hold, HOLD_PATH_BASE + dir);
}

void hold_paths_add(struct apply *a, uint64_t hold, const struct inode *dir)
{
	struct inode above = *dir;

	for (uint32_t level = 0; level < RENAME_LEVELS_MAX; level++) {
		const uint64_t row = HOLD_PATH_BASE + above.parent;

		if (above.parent == INODE_ROOT ||
		    leads_to(a->kv, above.parent, hold) ||
		    inode_load(a->kv, above.parent, &above) != RFS_ERR_OK)
			return;
		(void)hold_records_add(a, hold, (struct hold_run){row, row});
	}
}

/* If the directory `moved` is in or above the delegation `hold`, records its
 * new ancestors. Returns true if a session other than the holder made that
 * move. */
static bool follow_hold(struct apply *a, const struct inode *moved,
			uint64_t hold, uint64_t holder, bool guards)
{
	if (!leads_to(a->kv, moved->ino, hold))
		return false;
	hold_paths_add(a, hold, moved);
	if (hold == a->hold || holder == a->command->session)
		return false;
	lapsed_spoil(a, hold, guards && a->hold != 0);
	return true;
}

static void follow_name(struct apply *a, uint64_t dir, struct bytes name)
{
	struct lapsed lapsed = {.number = 0};
	struct hold hold = {.number = 0};
	struct dirent_place place;
	struct inode moved;

	if (dirent_find(a->kv, dir, name, &place) != RFS_ERR_OK ||
	    place.type != INODE_TYPE_DIR ||
	    inode_load(a->kv, place.ino, &moved) != RFS_ERR_OK ||
	    moved.version != a->index)
		return;
	while (lapsed_next(a->kv, &lapsed))
		if (lapsed.is_whole)
			(void)follow_hold(a, &moved, lapsed.number,
					  lapsed.session, lapsed.guardian != 0);
	while (delegations_next(a->kv, &hold))
		if (hold.is_whole && follow_hold(a, &moved, hold.number,
						 hold.session, hold.guards))
			delegations_recall_one(a, hold.number);
}

void hold_paths_follow(struct apply *a)
{
	const struct command *command = a->command;

	if (command->op != COMMAND_RENAME || a->meta.hold_count == 0)
		return;
	follow_name(a, command->target, command->target_name);
	if (command->flags & COMMAND_EXCHANGE)
		follow_name(a, command->ino, command->name);
}
