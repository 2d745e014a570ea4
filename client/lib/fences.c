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
	*fence = (struct fence){ino, FENCES_SHUT};
	if (tsearch(fence, &fences->tree, compare) == NULL) {
		free(fence);
		return NULL;
	}
	fences->count++;
	return fence;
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

void fences_init(struct fences *fences)
{
	*fences = (struct fences){.count = 0};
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
		assign(fences, fence, session);
	pthread_mutex_unlock(&fences->lock);
	return fence != NULL ? RFS_ERR_OK : RFS_ERR_NOMEM;
}

void fences_remove(struct fences *fences, uint64_t ino)
{
	pthread_mutex_lock(&fences->lock);
	struct fence *fence = find(fences, ino);

	if (fence != NULL) {
		assign(fences, fence, FENCES_SHUT);
		tdelete(fence, &fences->tree, compare);
		fences->count--;
	}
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

bool fences_any_shut(struct fences *fences, uint64_t session)
{
	pthread_mutex_lock(&fences->lock);
	const size_t open =
		session == fences->latest ? fences->latest_count : 0;
	const bool any = fences->count > open;

	pthread_mutex_unlock(&fences->lock);
	return any;
}
