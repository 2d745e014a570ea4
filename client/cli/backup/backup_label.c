/* Reads and writes the label of a directory of scheduled backups. */
#include "client/cli/backup/backup_label.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/units.h"

#define TEXT_BYTES (768 + CONFIG_PATH_MAX)

int backup_label_open(const char *dir, int flags)
{
	char path[PATH_MAX + sizeof("/" BACKUP_LABEL_NAME)];

	snprintf(path, sizeof(path), "%s/" BACKUP_LABEL_NAME, dir);
	return open(path, flags | O_NOFOLLOW | O_CLOEXEC, 0600);
}

/* The text after this key at the start of a later line; or NULL. */
static const char *find_line(const char *text, const char *key)
{
	for (const char *at = text; (at = strchr(at, '\n')) != NULL;)
		if (strncmp(++at, key, strlen(key)) == 0)
			return at + strlen(key);
	return NULL;
}

/* If an earlier release has set `keep` since, that count holds. False: the line
 * is damaged, so it is not known which backups must stay. */
static bool parse_periods(const char *text, struct backup_label *label)
{
	const char *second = strchr(text, '\n');
	uint32_t *periods = label->periods, newest;

	if (second == NULL || second[1] == '\0')
		return true;
	if (sscanf(second,
		   " newest=%5" SCNu32 " hourly=%5" SCNu32 " daily=%5" SCNu32
		   " weekly=%5" SCNu32 " monthly=%5" SCNu32 " yearly=%5" SCNu32,
		   &newest, &periods[SCHEDULE_HOURLY], &periods[SCHEDULE_DAILY],
		   &periods[SCHEDULE_WEEKLY], &periods[SCHEDULE_MONTHLY],
		   &periods[SCHEDULE_YEARLY]) != 6)
		return false;
	if (label->keep == SCHEDULE_KEEP_MAX)
		label->keep = newest;
	return true;
}

static void parse_owner(const char *text, struct backup_label *label)
{
	const char *at = find_line(text, "first=");
	int used = 0;

	if (at == NULL ||
	    sscanf(at, "%9lu taken=%" SCNd64 " seen=%" SCNd64 " former=%n",
		   &label->first_own, &label->taken_ns, &label->seen_ns,
		   &used) != 3 ||
	    used == 0)
		return;
	for (at += used; label->former_count < BACKUP_LABEL_FORMERS &&
			 strspn(at, "0123456789abcdef") == 16;
	     at += at[16] == ',' ? 17 : 16)
		label->formers[label->former_count++] = strtoull(at, NULL, 16);
}

/* Without this line, only the end of the last former owner is known. */
static void parse_ends(const char *text, struct backup_label *label)
{
	const char *at = find_line(text, "ends=");
	unsigned long *ends = label->former_ends;

	if (at != NULL && sscanf(at, "%9lu,%9lu,%9lu", &ends[0], &ends[1],
				 &ends[2]) == BACKUP_LABEL_FORMERS)
		return;
	for (size_t i = 0; i < label->former_count; i++)
		ends[i] = label->first_own - 1;
}

static void parse_dropped(const char *text, struct backup_label *label)
{
	const char *at = find_line(text, "dropped=");

	if (at == NULL || sscanf(at, "%12" SCNd64 " %79s", &label->dropped_sec,
				 label->dropped) != 2)
		label->dropped_sec = 0;
}

static void parse_text(const char *text, const char *key, char *value,
		       size_t bytes)
{
	const char *at = find_line(text, key);

	if (at != NULL)
		snprintf(value, bytes, "%.*s", (int)strcspn(at, "\n"), at);
}

/* Both lines have a fixed length, which is returned. */
static size_t format_settings(const struct backup_label *label,
			      char text[TEXT_BYTES])
{
	const struct backup_retention rules = backup_label_retention(label);
	char *at = text;

	at += sprintf(at,
		      "lineage=%016" PRIx64 " keep=%05" PRIu32
		      " root-disk=%d\nnewest=%05" PRIu32,
		      label->lineage,
		      backup_retention_has_periods(&rules) ? SCHEDULE_KEEP_MAX
							   : label->keep,
		      label->allows_root_disk, label->keep);
	for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++)
		at += sprintf(at, " %s=%05" PRIu32, schedule_kind_name(kind),
			      label->periods[kind]);
	return (size_t)(stpcpy(at, "\n") - text);
}

bool backup_label_read(int fd, struct backup_label *label)
{
	char text[TEXT_BYTES] = "", settings[TEXT_BYTES] = "";
	int allows_root_disk;

	*label = (struct backup_label){.lineage = 0};
	if (pread(fd, text, sizeof(text) - 1, 0) <= 0 ||
	    sscanf(text, "lineage=%" SCNx64 " keep=%" SCNu32 " root-disk=%d",
		   &label->lineage, &label->keep, &allows_root_disk) != 3 ||
	    !parse_periods(text, label))
		return false;
	label->allows_root_disk = allows_root_disk != 0;
	label->is_aligned =
		strncmp(text, settings, format_settings(label, settings)) == 0;
	parse_owner(text, label);
	parse_ends(text, label);
	parse_dropped(text, label);
	parse_text(text, "host=", label->host, sizeof(label->host));
	parse_text(text, "run-dir=", label->run_dir, sizeof(label->run_dir));
	return label->keep > 0;
}

bool backup_label_find(const char *dir, struct backup_label *label)
{
	const int fd = backup_label_open(dir, O_RDONLY | O_NONBLOCK);
	const bool is_found = fd >= 0 && backup_label_read(fd, label);

	if (fd >= 0)
		close(fd);
	return is_found;
}

static bool write_text(int fd, const struct backup_label *label,
		       bool with_settings)
{
	char text[TEXT_BYTES];
	const size_t settings_bytes = format_settings(label, text);
	const size_t start = with_settings ? 0 : settings_bytes;
	char *at = text + settings_bytes;

	at += sprintf(at,
		      "first=%lu taken=%" PRId64 " seen=%" PRId64 " former=",
		      label->first_own, label->taken_ns, label->seen_ns);
	for (size_t i = 0; i < label->former_count; i++)
		at += sprintf(at, "%s%016" PRIx64, i > 0 ? "," : "",
			      label->formers[i]);
	at += sprintf(at, "\nhost=%s\nrun-dir=%s\n", label->host,
		      label->run_dir);
	at += sprintf(at, "ends=%lu,%lu,%lu\n", label->former_ends[0],
		      label->former_ends[1], label->former_ends[2]);
	if (label->dropped_sec != 0)
		at += sprintf(at, "dropped=%" PRId64 " %s\n",
			      label->dropped_sec, label->dropped);
	const size_t end = (size_t)(at - text);

	errno = ENOSPC; /* of a short write */
	return pwrite(fd, text + start, end - start, (off_t)start) ==
		       (ssize_t)(end - start) &&
	       ftruncate(fd, (off_t)end) == 0 && fsync(fd) == 0;
}

bool backup_label_write(int fd, const struct backup_label *label)
{
	return write_text(fd, label, true);
}

bool backup_label_write_owner(int fd, const struct backup_label *label)
{
	return write_text(fd, label, !label->is_aligned);
}

struct backup_retention backup_label_retention(const struct backup_label *label)
{
	struct backup_retention rules = {
		.newest = label->keep,
		.first_own = label->first_own,
		.held_until_sec = label->taken_ns / NS_PER_SEC +
				  BACKUP_RETENTION_HELD_SEC,
	};

	memcpy(rules.periods, label->periods, sizeof(rules.periods));
	return rules;
}
