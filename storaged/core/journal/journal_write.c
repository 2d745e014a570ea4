/* Turns applied commands into journal records. */
#include "storaged/core/journal/journal_write.h"

#include "storaged/core/auth/acl.h"
#include "storaged/core/journal/journal.h"

_Static_assert(COMMAND_PARTS_MAX < JOURNAL_WHOLE, "a part fits a position");

static const struct bytes no_name;

/* Returns true for a rename that leaves a whiteout (RENAME_WHITEOUT). The
 * journal gets two records for it: the move, and the creation of the whiteout.
 */
static bool leaves_whiteout(const struct command *command)
{
	return command->op == COMMAND_RENAME &&
	       (command->flags & COMMAND_WHITEOUT);
}

static struct journal_record record_of(const struct apply *a,
				       enum journal_kind kind,
				       const struct inode *inode)
{
	const bool has_parts =
		a->command == a->part_command || leaves_whiteout(a->command);

	return (struct journal_record){
		.position =
			journal_position(a->index, has_parts ? a->part + 1 : 0),
		/* Use the log entry's time, not a->file_ns. In a batch,
		 * a->file_ns is the time that the client gave this one change.
		 */
		.ts_ns = filetime_at(a->meta.filetime, a->ts_ns, a->ts_ns),
		.session = a->result->session,
		.ino = inode->ino,
		.uid = inode->uid,
		.gid = inode->gid,
		.mode = (uint16_t)inode->mode,
		.kind = (uint8_t)kind,
	};
}

/* Returns 0 if journal_write_command() writes no record for the command. */
static enum journal_kind kind_of(const struct apply *a)
{
	switch (a->command->op) {
	case COMMAND_CREATE:
	case COMMAND_MKDIR:
	case COMMAND_MKNOD:
	case COMMAND_SYMLINK:
	case COMMAND_LINK:
	case COMMAND_PUT:
		return a->result->existed ? JOURNAL_MODIFY : JOURNAL_CREATE;
	case COMMAND_UNLINK:
	case COMMAND_RMDIR:
		return JOURNAL_REMOVE;
	case COMMAND_WRITE:
	case COMMAND_WRITE_SET:
	case COMMAND_WRITE_RANGES:
	case COMMAND_FALLOCATE:
	case COMMAND_COPY:
		return JOURNAL_MODIFY;
	case COMMAND_SETATTR:
		return a->command->set_mask & COMMAND_SET_SIZE ? JOURNAL_MODIFY
							       : JOURNAL_ATTRIB;
	case COMMAND_SETXATTR:
	case COMMAND_REMOVEXATTR:
	case COMMAND_SET_ACL:
		return JOURNAL_ATTRIB;
	default:
		return 0;
	}
}

void journal_write_command(struct apply *a)
{
	const enum journal_kind kind = kind_of(a);

	if (a->journal && a->command->op == COMMAND_FORGET)
		journal_forget(a->journal);
	if (!a->journal || kind == 0 || a->effects->changed_count == 0)
		return;
	struct journal_record record = record_of(a, kind, &a->result->attr);

	if (kind == JOURNAL_CREATE || kind == JOURNAL_REMOVE)
		record.dir = a->command->ino;
	journal_add(a->journal, &record,
		    record.dir ? a->command->name : no_name, no_name);
}

static void note_whiteout(struct apply *a)
{
	const struct inode whiteout = {.ino = a->meta.next_ino - 1,
				       .mode = INODE_TYPE_CHAR};
	struct journal_record record = record_of(a, JOURNAL_CREATE, &whiteout);

	record.position++;
	record.dir = a->command->ino;
	journal_add(a->journal, &record, a->command->name, no_name);
}

void journal_write_rename(struct apply *a, const struct inode *moved,
			  const struct inode *other)
{
	const struct command *command = a->command;
	const bool exchanges = command->flags & COMMAND_EXCHANGE;

	if (!a->journal)
		return;
	struct journal_record record = record_of(
		a, exchanges ? JOURNAL_EXCHANGE : JOURNAL_MOVE, moved);

	record.dir = command->ino;
	record.to_dir = command->target;
	if (other) {
		record.other = other->ino;
		record.other_mode = (uint16_t)other->mode;
	}
	journal_add(a->journal, &record, command->name, command->target_name);
	if (leaves_whiteout(command))
		note_whiteout(a);
}

void journal_write_rights(struct apply *a, const struct inode *inode)
{
	uint8_t image[ACL_IMAGE_MAX_BYTES];
	struct acl acl;

	if (!a->journal || !inode_is(inode, INODE_TYPE_DIR) ||
	    acl_load(a->kv, inode, INODE_HAS_ACL, &acl))
		return;
	const struct journal_record record =
		record_of(a, JOURNAL_RIGHTS, inode);
	const size_t bytes = acl.count ? acl_encode(&acl, image) : 0;

	journal_add(a->journal, &record, (struct bytes){image, bytes}, no_name);
}
