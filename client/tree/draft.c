/* Creates files without a name or with a temporary one, and publishes them. */
#include "client/tree/draft.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/random.h>

#include "client/tree/interrupt.h"

static enum rfs_err delay_signals(struct draft *draft)
{
	if (!draft->delays_signals)
		draft->delays_signals =
			interrupt_delay_begin(INTERRUPT_TO_CLEAN_UP);
	return draft->delays_signals ? RFS_ERR_OK : RFS_ERR_BUSY;
}

static enum rfs_err choose_name(struct draft *draft)
{
	uint64_t number;

	if (getrandom(&number, sizeof(number), 0) != sizeof(number))
		return handle_error_of_host();
	snprintf(draft->name, sizeof(draft->name), DRAFT_PREFIX "%016" PRIx64,
		 number);
	return delay_signals(draft);
}

/* After an unknown outcome the name may exist, and draft_end() removes it. */
static enum rfs_err note_named(struct draft *draft, enum rfs_err err)
{
	if (err != RFS_ERR_OK && err != RFS_ERR_UNKNOWN)
		draft->name[0] = '\0';
	return err;
}

static enum rfs_err link_to_new_name(struct draft *draft,
				     const struct handle *file)
{
	enum rfs_err err = choose_name(draft);

	if (err == RFS_ERR_OK)
		err = draft->dir->ops->link(file, draft->dir, draft->name);
	return note_named(draft, err);
}

enum rfs_err draft_begin(struct draft *draft, const struct handle *dir,
			 const struct raftfs_new *as, const char *link_target)
{
	*draft = (struct draft){.dir = dir};
	/* In the cluster a draft would fill its quota until the session ends.
	 */
	enum rfs_err err = dir->fs != NULL ? delay_signals(draft) : RFS_ERR_OK;

	if (err == RFS_ERR_OK)
		err = S_ISREG(as->mode) ? dir->ops->make(dir, NULL, as, NULL,
							 &draft->file)
					: RFS_ERR_NOTSUP;
	if (err == RFS_ERR_NOTSUP) {
		err = choose_name(draft);
		if (err == RFS_ERR_OK)
			err = dir->ops->make(dir, draft->name, as, link_target,
					     &draft->file);
		note_named(draft, err);
	}
	if (err != RFS_ERR_OK)
		draft_end(draft);
	return err;
}

enum rfs_err draft_begin_link(struct draft *draft, const struct handle *dir,
			      const struct handle *file)
{
	*draft = (struct draft){.dir = dir};
	enum rfs_err err = link_to_new_name(draft, file);

	if (err == RFS_ERR_OK)
		err = handle_copy(file, &draft->file);
	if (err != RFS_ERR_OK)
		draft_end(draft);
	return err;
}

enum rfs_err draft_publish(struct draft *draft, const char *name, bool replaces)
{
	const struct handle *dir = draft->dir;
	enum rfs_err err = dir->ops->flush(&draft->file);

	if (err == RFS_ERR_OK && draft->name[0] == '\0') {
		err = dir->ops->link(&draft->file, dir, name);
		if (err != RFS_ERR_EXIST || !replaces)
			return err;
		err = link_to_new_name(draft, &draft->file);
	}
	if (err == RFS_ERR_OK)
		err = dir->ops->rename(dir, draft->name, name, replaces);
	if (err == RFS_ERR_OK)
		draft->name[0] = '\0';
	return err;
}

void draft_end(struct draft *draft)
{
	handle_close(&draft->file);
	if (draft->name[0] != '\0')
		(void)draft->dir->ops->remove(draft->dir, draft->name, false);
	draft->name[0] = '\0';
	if (draft->delays_signals)
		interrupt_delay_end(INTERRUPT_TO_CLEAN_UP);
	draft->delays_signals = false;
}
