/* One table, in the order in which the kernel forgot the inodes. */
#include "client/mount/cache/forgotten.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/mount/base/saved_changes.h"
#include "common/table.h"

struct forgotten {
	struct table_link in_table;
	uint64_t ino;
	uint64_t parent;
	char name[];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct table names;

void forgotten_add(uint64_t ino, uint64_t parent, const char *name)
{
	const size_t count_max = saved_changes_exist() ? FORGOTTEN_MAX : 0;
	const size_t bytes = name != NULL ? strlen(name) : 0;
	struct forgotten *added =
		count_max > 0 ? calloc(1, sizeof(*added) + bytes + 1) : NULL;

	if (added != NULL) {
		added->ino = ino;
		added->parent = parent;
		memcpy(added->name, name != NULL ? name : "", bytes);
	}
	pthread_mutex_lock(&lock);
	struct forgotten *older = table_find(&names, ino);

	if (older != NULL)
		table_remove(&names, older);
	free(older);
	if (added != NULL &&
	    !table_add(&names, added, &added->in_table, &added->ino))
		free(added);
	while (table_count(&names) > count_max)
		free(table_shift(&names));
	pthread_mutex_unlock(&lock);
}

uint64_t forgotten_find(uint64_t ino, char name[NAME_MAX + 1])
{
	pthread_mutex_lock(&lock);
	const struct forgotten *found = table_find(&names, ino);
	const uint64_t parent = found != NULL ? found->parent : 0;

	if (found != NULL)
		snprintf(name, NAME_MAX + 1, "%s", found->name);
	pthread_mutex_unlock(&lock);
	return parent;
}
