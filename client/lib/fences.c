/* A search tree of fences, by inode number. */
#include "client/lib/fences.h"

#include <search.h>
#include <stdlib.h>

struct fence {
	uint64_t ino;
	uint64_t session;
};

static int compare(const void *left, const void *right)
{
	const struct fence *a = left, *b = right;

	return (a->ino > b->ino) - (a->ino < b->ino);
}

static struct fence *find(struct fences *fences, uint64_t ino)
{
	const struct fence key = {.ino = ino};
	struct fence **node = tfind(&key, &fences->tree, compare);

	return node != NULL ? *node : NULL;
}

static struct fence *add(struct fences *fences, uint64_t ino)
{
	struct fence *fence = malloc(sizeof(*fence));

	if (fence == NULL)
		return NULL;
	fence->ino = ino;
	if (tsearch(fence, &fences->tree, compare) != NULL)
		return fence;
	free(fence);
	return NULL;
}

void fences_init(struct fences *fences)
{
	fences->tree = NULL;
	pthread_mutex_init(&fences->lock, NULL);
}

void fences_fini(struct fences *fences)
{
	tdestroy(fences->tree, free);
	pthread_mutex_destroy(&fences->lock);
}

enum rfs_err fences_set(struct fences *fences, uint64_t ino, uint64_t session)
{
	pthread_mutex_lock(&fences->lock);
	struct fence *fence = find(fences, ino);

	if (fence == NULL)
		fence = add(fences, ino);
	if (fence != NULL)
		fence->session = session;
	pthread_mutex_unlock(&fences->lock);
	return fence != NULL ? RFS_ERR_OK : RFS_ERR_NOMEM;
}

void fences_remove(struct fences *fences, uint64_t ino)
{
	pthread_mutex_lock(&fences->lock);
	struct fence *fence = find(fences, ino);

	if (fence != NULL)
		tdelete(fence, &fences->tree, compare);
	pthread_mutex_unlock(&fences->lock);
	free(fence);
}

uint64_t fences_get(struct fences *fences, uint64_t ino)
{
	pthread_mutex_lock(&fences->lock);
	const struct fence *fence = find(fences, ino);
	const uint64_t session = fence != NULL ? fence->session : 0;

	pthread_mutex_unlock(&fences->lock);
	return session;
}
