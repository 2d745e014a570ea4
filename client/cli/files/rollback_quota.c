/* Reads the earlier quota of a directory, and sets it again. */
#include "client/cli/files/rollback_quota.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <stdlib.h>

#include "client/cli/cli.h"

/* The limit of a quota that only keeps the arriving files out of an outer one.
 * After an interruption, the next restore recognizes it. */
#define INTERIM_FILES ((uint64_t)INT64_MAX)

enum rfs_err rollback_quota_read(const struct handle *file,
				 struct raftfs_quota *quota)
{
	struct raftfs_quota *list = NULL;
	size_t count = 0;
	const enum rfs_err err =
		raftfs_quotas(file->fs, file->attr.ino, &list, &count);

	*quota = count > 0 ? list[0] : (struct raftfs_quota){.ino = 0};
	free(list);
	return handle_error_of_cluster(err);
}

static bool is_forbidden(enum rfs_err err)
{
	return err == RFS_ERR_PERM || err == RFS_ERR_DENIED ||
	       err == RFS_ERR_ACCESS;
}

enum rfs_err rollback_quota_begin(const struct handle *then,
				  const struct handle *now,
				  struct raftfs_quota *due)
{
	const struct raftfs_quota interim = {.ino = now->attr.ino,
					     .files_max = INTERIM_FILES};
	struct raftfs_quota present;
	enum rfs_err err = rollback_quota_read(then, due);

	if (err != RFS_ERR_OK || due->ino == 0)
		return err;
	err = rollback_quota_read(now, &present);
	const bool has_own = present.ino == interim.ino &&
			     present.files_max != INTERIM_FILES;

	due->ino = has_own ? 0 : interim.ino;
	if (err != RFS_ERR_OK || has_own || present.ino == 0)
		return err;
	err = raftfs_set_quota(now->fs, &interim);
	return is_forbidden(err) ? RFS_ERR_OK : handle_error_of_cluster(err);
}

enum rfs_err rollback_quota_undo(const struct handle *then,
				 const struct handle *now)
{
	const struct raftfs_quota none = {.ino = now->attr.ino};
	struct raftfs_quota quota;
	enum rfs_err err = rollback_quota_read(now, &quota);

	if (err != RFS_ERR_OK || quota.ino != none.ino)
		return err;
	err = rollback_quota_read(then, &quota);
	if (err != RFS_ERR_OK || quota.ino != 0)
		return err;
	err = raftfs_set_quota(now->fs, &none);
	return is_forbidden(err) ? RFS_ERR_OK : handle_error_of_cluster(err);
}

enum rfs_err rollback_quota_end(struct raftfs *fs, const char *path,
				const struct raftfs_quota *due)
{
	const enum rfs_err err = raftfs_set_quota(fs, due);

	if (!is_forbidden(err))
		return handle_error_of_cluster(err);
	char *word = cli_word_on_node(fs, path);

	flockfile(stderr);
	fprintf(stderr,
		"raftfs: a quota is not restored; as root on a node: raftfs "
		"quota set %s",
		word);
	free(word);
	if (due->bytes_max > 0)
		fprintf(stderr, " bytes=%" PRIu64, due->bytes_max);
	if (due->files_max > 0)
		fprintf(stderr, " files=%" PRIu64, due->files_max);
	fputc('\n', stderr);
	funlockfile(stderr);
	return RFS_ERR_OK;
}
