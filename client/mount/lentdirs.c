/* A table with one place for each inode number modulo its size. */
#include "client/mount/lentdirs.h"

#include <stddef.h>

static void free_place(const struct lentdirs *lent,
		       struct lentdirs_place *place)
{
	if (place->ino != 0)
		lent->drop(lent->ctx, place->ino);
	*place = (struct lentdirs_place){.ino = 0};
}

void lentdirs_lend(struct lentdirs *lent, uint64_t ino)
{
	struct lentdirs_place *place = &lent->places[ino % LENTDIRS_PLACES];

	if (place->ino != ino)
		free_place(lent, place);
	*place = (struct lentdirs_place){.ino = ino, .in_kernel = true};
}

bool lentdirs_may_renew(const struct lentdirs *lent, uint64_t ino)
{
	const struct lentdirs_place *place =
		&lent->places[ino % LENTDIRS_PLACES];

	return place->ino == ino && place->in_kernel;
}

/* The place stays taken: a LOOKUP may have overtaken the FORGET. */
void lentdirs_forget(struct lentdirs *lent, uint64_t ino)
{
	if (lentdirs_may_renew(lent, ino))
		lent->places[ino % LENTDIRS_PLACES].in_kernel = false;
}

void lentdirs_changed(const struct lentdirs *lent, uint64_t ino)
{
	if (lent->places[ino % LENTDIRS_PLACES].ino == ino)
		lent->drop(lent->ctx, ino);
}

void lentdirs_take_back(struct lentdirs *lent)
{
	for (size_t i = 0; i < LENTDIRS_PLACES; i++)
		free_place(lent, &lent->places[i]);
}
