/* Opens a full backup with its incremental ones, and checks that they belong
 * together. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/backup/backup.h"
#include "client/cli/cli.h"
#include "common/output/quote.h"
#include "client/cli/backup/tar_in.h"
#include "common/units.h"

const char *backup_when(const struct manifest_head *head,
			char text[BACKUP_WHEN_BYTES])
{
	time_t seconds = (time_t)(head->ts_ns / NS_PER_SEC);
	char date[32] = "?";
	struct tm tm;

	if (gmtime_r(&seconds, &tm) != NULL)
		strftime(date, sizeof(date), "%Y-%m-%d %H:%M:%S UTC", &tm);
	snprintf(text, BACKUP_WHEN_BYTES, "index %" PRIu64 " of %s",
		 head->index, date);
	return text;
}

bool backup_set_open(struct backup_set *set, char **paths, size_t count)
{
	set->count = 0;
	set->files = calloc(count, sizeof(struct backup_in *));
	set->manifests = calloc(count, sizeof(*set->manifests));
	if (set->files == NULL || set->manifests == NULL) {
		cli_fail("backup", RFS_ERR_NOMEM);
		return false;
	}
	for (; set->count < count; set->count++) {
		struct backup_in *in = backup_in_open(paths[set->count]);

		if (in == NULL)
			return false;
		if (!tar_in_manifest(in, &set->manifests[set->count])) {
			backup_in_close(in);
			return false;
		}
		set->files[set->count] = in;
	}
	return true;
}

void backup_set_free(struct backup_set *set)
{
	for (size_t i = 0; i < set->count; i++) {
		backup_in_close(set->files[i]);
		manifest_free(&set->manifests[i]);
	}
	free(set->files);
	free(set->manifests);
	*set = (struct backup_set){.count = 0};
}

static void say_wrong(const struct backup_set *set, size_t i,
		      const char *before)
{
	const struct manifest_head *head = &set->manifests[i].head;

	fprintf(stderr,
		"raftfs: %s: an incremental backup that continues the one at "
		"index %" PRIu64 " of cluster \"%s\"; %s\n",
		backup_in_path(set->files[i]), head->since, head->cluster,
		before);
}

bool backup_set_is_chain(const struct backup_set *set)
{
	char when[BACKUP_WHEN_BYTES];
	char before[BACKUP_WHEN_BYTES + 64];

	if (set->manifests[0].head.since != 0) {
		say_wrong(set, 0, "name that file before it");
		return false;
	}
	for (size_t i = 1; i < set->count; i++) {
		const struct manifest_head *head = &set->manifests[i].head;
		const struct manifest_head *last = &set->manifests[i - 1].head;

		if (head->since == last->index && head->since != 0 &&
		    strcmp(head->cluster, last->cluster) == 0)
			continue;
		snprintf(before, sizeof(before), "the file before it is %s",
			 backup_when(last, when));
		if (head->since == 0)
			fprintf(stderr,
				"raftfs: %s: a full backup; only the first "
				"file may be one\n",
				backup_in_path(set->files[i]));
		else
			say_wrong(set, i, before);
		return false;
	}
	return true;
}

bool backup_head_of(char *path, struct manifest_head *head)
{
	struct backup_set one;
	const bool ok = backup_set_open(&one, &path, 1);

	if (ok) {
		*head = one.manifests[0].head;
		head->settings = (struct manifest_settings){.are_known = false};
	}
	backup_set_free(&one);
	return ok;
}
