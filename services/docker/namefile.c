/* Lists of names in local files. */
#include "services/docker/namefile.h"

#include <pthread.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

#include "services/volume/reason.h"
#include "common/os/directory.h"

/* Readers need no lock, because a rename replaces the file. */
static pthread_mutex_t change_lock = PTHREAD_MUTEX_INITIALIZER;

enum rfs_err namefile_read(const char *path, json_t **names)
{
	FILE *file = fopen(path, "re");

	if (file == NULL && errno != ENOENT)
		return volume_fail_errno("cannot read %s", path);
	json_t *list = file ? json_loadf(file, 0, NULL) : json_array();
	bool is_valid = json_is_array(list);

	if (file != NULL)
		fclose(file);
	for (size_t i = 0; i < json_array_size(list); i++)
		is_valid = is_valid && json_is_string(json_array_get(list, i));
	if (!is_valid) {
		json_decref(list);
		return volume_fail(RFS_ERR_CORRUPT, "%s is damaged: remove it",
				   path);
	}
	*names = list;
	return RFS_ERR_OK;
}

long namefile_index(const json_t *names, const char *name)
{
	for (size_t i = 0; i < json_array_size(names); i++)
		if (!strcmp(json_string_value(json_array_get(names, i)), name))
			return (long)i;
	return -1;
}

static enum rfs_err save(const char *path, const json_t *names)
{
	char *text = json_dumps(names, JSON_INDENT(1));
	const bool is_saved =
		json_array_size(names) == 0
			? unlink(path) == 0 && directory_sync_of(path) == 0
			: text && !directory_replace_file(path, text,
							  strlen(text));
	const enum rfs_err err =
		is_saved ? RFS_ERR_OK
			 : volume_fail_errno("cannot write %s", path);

	free(text);
	return err;
}

static enum rfs_err apply(json_t *names, enum namefile_change change,
			  json_t *name)
{
	const long index = namefile_index(names, json_string_value(name));

	if (change == NAMEFILE_REMOVE_ONE) {
		if (index >= 0)
			json_array_remove(names, (size_t)index);
	} else if ((change == NAMEFILE_ADD || index < 0) &&
		   json_array_append(names, name) != 0) {
		return volume_fail(RFS_ERR_NOMEM, "out of memory");
	}
	return RFS_ERR_OK;
}

static enum rfs_err change_each(const char *path, enum namefile_change change,
				const json_t *each)
{
	json_t *names = NULL;

	pthread_mutex_lock(&change_lock);
	enum rfs_err err = namefile_read(path, &names);
	const size_t count = json_array_size(names);

	for (size_t i = 0; i < json_array_size(each) && !err; i++)
		err = apply(names, change, json_array_get(each, i));
	if (err == RFS_ERR_OK && json_array_size(names) != count)
		err = save(path, names);
	pthread_mutex_unlock(&change_lock);
	json_decref(names);
	return err;
}

enum rfs_err namefile_change(const char *path, enum namefile_change change,
			     const char *name)
{
	json_t *one = json_pack("[s]", name);
	const enum rfs_err err =
		one ? change_each(path, change, one)
		    : volume_fail(RFS_ERR_NOMEM, "out of memory");

	json_decref(one);
	return err;
}

enum rfs_err namefile_merge(const char *path, const json_t *more)
{
	return change_each(path, NAMEFILE_ADD_IF_MISSING, more);
}
