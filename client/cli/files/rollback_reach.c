/* Follows the walk of a snapshot restore with the gates of both trees. */
#include "client/cli/files/rollback_reach.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/output/quote.h"
#include "common/pastino.h"

#define ADVICE "use --to NEW"

static enum rfs_err narrow(struct rollback_reach *reach)
{
	struct reach_gate *gate;
	const enum rfs_err err = gates_read(&reach->gates, &reach->source.file,
					    reach->top.now, &gate);

	if (err != RFS_ERR_OK)
		return err;
	reach_narrow(&(struct reach_move){reach->top.then, reach->top.now, gate,
					  reach->gates.caller_uid},
		     gate);
	reach->narrowed = gate;
	fputs("raftfs: ", stderr);
	quote_print(stderr, reach->path);
	fprintf(stderr,
		": gets owner %" PRIu32 " and mode %04o, because a directory "
		"above its earlier place kept other users out\n",
		gate->uid, gate->mode & ALLPERMS);
	return RFS_ERR_OK;
}

enum rfs_err rollback_reach_begin(struct rollback_reach *reach,
				  const struct place *to)
{
	struct rollback_ways *top = &reach->top;
	const struct reach_gate *lost = NULL;
	enum rfs_err err =
		gates_read_way(&reach->gates, &reach->source, &top->then);

	if (err == RFS_ERR_OK)
		err = gates_read_way(&reach->gates, to, &top->now);
	if (err == RFS_ERR_OK)
		err = gates_find_lost(&reach->gates, &reach->source.file,
				      top->then, top->now, &lost);
	/* A symbolic link has no permissions that could be narrowed. */
	if (lost != NULL && reach->is_new_path &&
	    S_ISLNK(reach->source.file.attr.mode))
		return handle_refuse(RFS_ERR_PERM,
				     "not restored: more users could read this "
				     "link than at its earlier place; choose a "
				     "private directory");
	if (lost == NULL)
		return err;
	return reach->is_new_path ? narrow(reach)
				  : gates_refuse_name(reach->path, top->then,
						      lost, ADVICE);
}

enum rfs_err rollback_reach_check(struct rollback_reach *reach,
				  const struct walk_item *item,
				  struct rollback_ways outer)
{
	const struct reach_gate *lost = NULL;
	const enum rfs_err err =
		item->depth > 0 ? gates_find_lost(&reach->gates, &item->from,
						  outer.then, outer.now, &lost)
				: RFS_ERR_OK;

	return lost != NULL ? gates_refuse_name(item->to_path, outer.then, lost,
						ADVICE)
			    : err;
}

/* The user has asked for the earlier permissions. But they must not uncover the
 * newer files that stay, nor undo the choice of whoever has made the directory
 * again. */
static bool may_open(const struct rollback_reach *reach,
		     const struct walk_item *item)
{
	if (rollback_is_unfinished(&item->to.attr) || reach->is_undo)
		return true;
	return !reach->keeps_new &&
	       (item->to.attr.ino == pastino_own(item->from.attr.ino) ||
		!gates_is_hollow(&item->to));
}

static enum rollback_rights choose_rights(const struct rollback_reach *reach,
					  const struct walk_item *item,
					  struct rollback_ways outer,
					  const struct reach_gate *saved,
					  const struct reach_gate *present)
{
	const uint32_t caller_uid = reach->gates.caller_uid;
	const struct reach_move move = {outer.then, outer.now, saved,
					caller_uid};
	const bool opens =
		reach_is_wider(saved, present, REACH_LOOK, caller_uid);

	if (opens && (!may_open(reach, item) || reach_find_lost(&move) != NULL))
		return ROLLBACK_RIGHTS_KEPT;
	if (!reach_is_wider(present, saved, REACH_LOOK, caller_uid))
		return opens ? ROLLBACK_RIGHTS_OPENED : ROLLBACK_RIGHTS_LAST;
	return opens ? ROLLBACK_RIGHTS_CLOSED : ROLLBACK_RIGHTS_FIRST;
}

enum rfs_err rollback_reach_enter(struct rollback_reach *reach,
				  const struct walk_item *item,
				  struct rollback_ways outer, bool may_set,
				  struct rollback_ways *inner,
				  enum rollback_rights *rights)
{
	const struct raftfs_attr *now = &item->to.attr;
	const bool exists = handle_is_open(&item->to) && S_ISDIR(now->mode);
	struct reach_gate *saved, *present;
	enum rfs_err err =
		gates_read(&reach->gates, &item->from, outer.then, &saved);

	if (err != RFS_ERR_OK)
		return err;
	struct reach_gate *restored = gates_add(&reach->gates, saved);

	restored->above = outer.now;
	*inner = (struct rollback_ways){saved, restored};
	*rights = ROLLBACK_RIGHTS_LAST;
	if (item->depth == 0 && reach->narrowed != NULL) {
		inner->now = reach->narrowed;
		return RFS_ERR_OK;
	}
	if (!exists)
		return rollback_reach_check(reach, item, outer);
	if (now->ino == pastino_own(item->from.attr.ino) &&
	    now->version == item->from.attr.version)
		return RFS_ERR_OK;
	err = gates_read(&reach->gates, &item->to, outer.now, &present);
	if (err != RFS_ERR_OK)
		return err;
	may_set = may_set && gates_may_change(&reach->gates, now);
	if (may_set)
		*rights = choose_rights(reach, item, outer, saved, present);
	if (!may_set || *rights == ROLLBACK_RIGHTS_KEPT)
		inner->now = present;
	return RFS_ERR_OK;
}
