/* A table of fences, by inode number. */
#include "client/lib/core/fences.h"

#include <stdlib.h>

struct fence {
	struct table_link link;
	uint64_t ino;
	uint64_t session;
};

static struct fence *add(struct fences *fences, uint64_t ino)
{
	struct fence *fence = malloc(sizeof(*fence));

	if (fence == NULL)
		return NULL;
	*fence = (struct fence){.ino = ino, .session = FENCES_SHUT};
	if (table_add(&fences->files, fence, &fence->link, &fence->ino))
		return fence;
	free(fence);
	return NULL;
}

static void assign(struct fences *fences, struct fence *fence, uint64_t session)
{
	fences->latest_count -= fence->session == fences->latest;
	if (session != FENCES_SHUT && session > fences->latest) {
		fences->latest = session;
		fences->latest_count = 0;
	}
	fences->latest_count += session == fences->latest;
	fence->session = session;
}

void fences_fini(struct fences *fences)
{
	struct fence *fence;

	while ((fence = table_shift(&fences->files)) != NULL)
		free(fence);
	table_fini(&fences->files);
}

enum rfs_err fences_set(struct fences *fences, uint64_t ino, uint64_t session)
{
	struct fence *fence = table_find(&fences->files, ino);

	if (fence == NULL)
		fence = add(fences, ino);
	if (fence == NULL)
		return RFS_ERR_NOMEM;
	assign(fences, fence, session);
	return RFS_ERR_OK;
}

void fences_remove(struct fences *fences, uint64_t ino)
{
	struct fence *fence = table_find(&fences->files, ino);

	if (fence == NULL)
		return;
	assign(fences, fence, FENCES_SHUT);
	table_remove(&fences->files, fence);
	free(fence);
}

void fences_move(struct fences *fences, uint64_t ino, uint64_t session)
{
	struct fence *fence = table_find(&fences->files, ino);

	if (fence != NULL && fence->session != FENCES_SHUT)
		assign(fences, fence, session);
}

uint64_t fences_get(const struct fences *fences, uint64_t ino)
{
	const struct fence *fence = table_find(&fences->files, ino);

	return fence != NULL ? fence->session : 0;
}

bool fences_any_shut(const struct fences *fences, uint64_t session)
{
	const size_t open =
		session == fences->latest ? fences->latest_count : 0;

	return table_count(&fences->files) > open;
}
