/* Reading and overwriting the date file. */
#include "timesyncd/disk/datefile.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/os/log.h"

#define HEAD	   "raftfs-date 1\n"
#define TEXT_BYTES 256
#define NUMBER_MIN (-NS_PER_SEC * 86400 * 3650) /* 1960 */

enum { SAVED, BOOT, WORTH, BOOTED, SET, VOTE, FOUND, COUNT, HAD_DATE, FIELDS };

static size_t format(const int64_t fields[FIELDS], char text[TEXT_BYTES])
{
	size_t bytes = (size_t)snprintf(text, TEXT_BYTES, HEAD);

	for (int i = 0; i < FIELDS; i++)
		bytes += (size_t)snprintf(
			text + bytes, TEXT_BYTES - bytes, "%20" PRId64 "%c",
			fields[i], i == FOUND || i == HAD_DATE ? '\n' : ' ');
	return bytes;
}

/* Fields beyond the end of the text are 0. */
static bool parse(char text[TEXT_BYTES], int64_t fields[FIELDS])
{
	char again[TEXT_BYTES], *at = text + strlen(HEAD);

	for (int i = 0; i < FIELDS; i++) {
		fields[i] = strtoll(at, &at, 10);
		if (fields[i] > HOSTDATE_MOST_NS || fields[i] < NUMBER_MIN)
			return false;
	}
	const size_t bytes = format(fields, again);
	const size_t old_bytes =
		strcspn(again + strlen(HEAD), "\n") + sizeof(HEAD);

	return memcmp(text, again, text[old_bytes] ? bytes : old_bytes) == 0;
}

static struct hostdate_record load(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	char text[TEXT_BYTES] = "";
	int64_t fields[FIELDS];
	ssize_t bytes;

	if (fd < 0) {
		if (errno != ENOENT)
			log_errno("date file %s", path);
		return (struct hostdate_record){0};
	}
	bytes = read(fd, text, sizeof(text) - 1);
	close(fd);
	if (bytes <= 0 || !parse(text, fields)) {
		log_warn("%s is not a date file; ignored", path);
		return (struct hostdate_record){0};
	}
	return (struct hostdate_record){
		.boot = (uint32_t)fields[BOOT],
		.worth = evidence_worth_of((uint32_t)fields[WORTH]),
		.booted_ns = fields[BOOTED],
		.set_raw_ns = fields[SET],
		.vote_offset_ns = fields[VOTE],
		.found_ns = fields[FOUND],
		.saved_ns = fields[SAVED],
		.count_ns = fields[COUNT],
		.had_date = fields[HAD_DATE] != 0,
	};
}

void datefile_open(struct datefile *file, const char *dir)
{
	*file = (struct datefile){0};
	snprintf(file->path, sizeof(file->path), "%s/date", dir);
	file->held = load(file->path);
}

/* False, with errno. */
static bool save(const char *path, const struct hostdate_record *record)
{
	const int64_t fields[FIELDS] = {
		[SAVED] = record->saved_ns,    [BOOT] = record->boot,
		[WORTH] = record->worth,       [BOOTED] = record->booted_ns,
		[SET] = record->set_raw_ns,    [VOTE] = record->vote_offset_ns,
		[FOUND] = record->found_ns,    [COUNT] = record->count_ns,
		[HAD_DATE] = record->had_date,
	};
	char text[TEXT_BYTES];
	const size_t bytes = format(fields, text);
	const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0)
		return false;
	/* The event loop must not wait for the disk, so it only starts it. */
	const bool written =
		write(fd, text, bytes) == (ssize_t)bytes &&
		sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE) == 0;

	return close(fd) == 0 && written;
}

static bool has_news(const struct hostdate_record *was,
		     const struct hostdate_record *is, int64_t age_ns)
{
	return is->worth != was->worth || is->set_raw_ns != was->set_raw_ns ||
	       is->had_date != was->had_date ||
	       llabs(is->count_ns - was->count_ns) > EVIDENCE_SAME_NS / 4 ||
	       (is->vote_offset_ns == 0) != (was->vote_offset_ns == 0) ||
	       llabs(is->booted_ns - was->booted_ns) > EVIDENCE_SAME_NS / 20 ||
	       (is->saved_ns != 0 && llabs(is->saved_ns - was->saved_ns -
					   age_ns) > EVIDENCE_SAME_NS);
}

void datefile_keep(struct datefile *file, const struct hostdate *date,
		   int64_t every_ns)
{
	const int64_t age_ns = date->last.raw_ns - file->written_ns;

	if (file->written_ns != 0 && age_ns < every_ns &&
	    !has_news(&file->held, &date->record, age_ns))
		return;
	const bool saved = save(file->path, &date->record);

	if (!saved && !file->failing)
		log_errno("cannot save the date for the next boot in %s",
			  file->path);
	file->failing = !saved;
	file->held = date->record;
	file->written_ns = date->last.raw_ns;
}
