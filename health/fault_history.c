/* Keeps the episodes of faults in a table, and in two files. A record never
 * moves, and each has a checksum, so readers need no lock. */
#include "health/fault_history.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/crc32c.h"
#include "common/os/log.h"
#include "common/os/sectors.h"

#define RECORD_VERSION 1u

struct record {
	uint32_t crc; /* of all that follows */
	uint32_t version;
	uint64_t serial; /* in order of beginning; 0: unused */
	struct fault_episode episode;
};
_Static_assert(offsetof(struct record, episode) == 16, "file format");
_Static_assert(sizeof(struct record) == 512, "one sector");
_Static_assert(FAULT_HISTORY_MAX > VERDICT_FAULTS_MAX, "room for a verdict");

enum copy { COPY_RUN, COPY_DATA, COPIES };

struct fault_history {
	struct record records[FAULT_HISTORY_MAX];
	struct record *order[FAULT_HISTORY_MAX]; /* the used ones, by serial */
	size_t count;
	int fds[COPIES];
};

#define COPY_TEXT(to, from)                                                    \
	snprintf(to, sizeof(to), "%.*s", (int)sizeof(to) - 1, from)
#define IS_TEXT(array) (memchr(array, '\0', sizeof(array)) != NULL)

/* --- the files --- */

static uint32_t checksum(const struct record *record)
{
	return crc32c(0, (const char *)record + sizeof(record->crc),
		      sizeof(*record) - sizeof(record->crc));
}

static bool is_sound(const struct record *record)
{
	const struct fault_episode *episode = &record->episode;

	return record->version == RECORD_VERSION &&
	       record->crc == checksum(record) && IS_TEXT(episode->code) &&
	       IS_TEXT(episode->node) && IS_TEXT(episode->part) &&
	       IS_TEXT(episode->fault);
}

static int by_serial(const void *a, const void *b)
{
	uint64_t first = (*(struct record *const *)a)->serial;
	uint64_t second = (*(struct record *const *)b)->serial;

	return (first > second) - (first < second);
}

static void sort(struct fault_history *history)
{
	history->count = 0;
	for (size_t i = 0; i < FAULT_HISTORY_MAX; i++)
		if (history->records[i].serial != 0)
			history->order[history->count++] = &history->records[i];
	qsort(history->order, history->count, sizeof(struct record *),
	      by_serial);
}

/* Take the records that are newer than those in the table. */
static void load(struct fault_history *history, int fd)
{
	struct record record;

	for (size_t i = 0; i < FAULT_HISTORY_MAX; i++) {
		if (sectors_pread(fd, &record, sizeof(record),
				  (off_t)(i * sizeof(record))) ==
			    sizeof(record) &&
		    is_sound(&record) &&
		    record.serial > history->records[i].serial)
			history->records[i] = record;
	}
	sort(history);
}

static void save(struct fault_history *history, struct record *record)
{
	off_t at = (record - history->records) * (off_t)sizeof(*record);

	record->version = RECORD_VERSION;
	record->crc = checksum(record);
	for (int i = 0; i < COPIES; i++)
		if (history->fds[i] >= 0 &&
		    sectors_pwrite(history->fds[i], record, sizeof(*record),
				   at) < 0)
			log_errno("cannot write " FAULT_HISTORY_FILE " in %s",
				  i == COPY_RUN ? "run_dir" : "data_dir");
}

static int open_in(const char *dir, int flags)
{
	char path[CONFIG_PATH_MAX + sizeof("/" FAULT_HISTORY_FILE)];

	snprintf(path, sizeof(path), "%s/" FAULT_HISTORY_FILE, dir);
	return open(path, flags | O_CLOEXEC | O_NOFOLLOW, 0640);
}

struct fault_history *fault_history_open(const char *run_dir,
					 const char *data_dir)
{
	const char *dirs[COPIES] = {
		[COPY_RUN] = run_dir, [COPY_DATA] = data_dir};
	struct fault_history *history = calloc(1, sizeof(*history));

	if (history == NULL)
		return NULL;
	for (int i = 0; i < COPIES; i++) {
		history->fds[i] = open_in(dirs[i], O_RDWR | O_CREAT);
		if (history->fds[i] >= 0)
			load(history, history->fds[i]);
		else
			log_errno("cannot open %s/" FAULT_HISTORY_FILE,
				  dirs[i]);
	}
	for (size_t i = 0; i < history->count; i++)
		save(history, history->order[i]);
	return history;
}

struct fault_history *fault_history_read(const char *run_dir)
{
	int fd = open_in(run_dir, O_RDONLY);
	struct fault_history *history;

	if (fd < 0)
		return NULL;
	history = calloc(1, sizeof(*history));
	if (history != NULL) {
		history->fds[COPY_RUN] = history->fds[COPY_DATA] = -1;
		load(history, fd);
	}
	close(fd);
	return history;
}

void fault_history_free(struct fault_history *history)
{
	for (int i = 0; history != NULL && i < COPIES; i++)
		if (history->fds[i] >= 0)
			close(history->fds[i]);
	free(history);
}

/* --- recording --- */

static bool is_about(const struct fault_episode *episode,
		     const struct verdict_fault *fault)
{
	return episode->ended_wall_ns == 0 &&
	       strcmp(episode->code, faults_kind(fault->code)->name) == 0 &&
	       strcmp(episode->node, fault->node) == 0 &&
	       strcmp(episode->part, fault->part) == 0;
}

static bool lasts(const struct fault_episode *episode,
		  const struct verdict *verdict)
{
	for (size_t i = 0; i < verdict->fault_count; i++)
		if (is_about(episode, &verdict->faults[i]))
			return true;
	return false;
}

static bool is_recorded(const struct fault_history *history,
			const struct verdict_fault *fault)
{
	for (size_t i = 0; i < history->count; i++)
		if (is_about(&history->order[i]->episode, fault))
			return true;
	return false;
}

static struct record *make_room(struct fault_history *history)
{
	for (size_t i = 0; i < FAULT_HISTORY_MAX; i++)
		if (history->records[i].serial == 0)
			return &history->records[i];
	for (size_t i = 0; i < history->count; i++)
		if (history->order[i]->episode.ended_wall_ns != 0)
			return history->order[i];
	return history->order[0];
}

static void begin(struct fault_history *history,
		  const struct verdict_fault *fault, int64_t wall_ns)
{
	uint64_t last = history->count == 0
				? 0
				: history->order[history->count - 1]->serial;
	struct record *record = make_room(history);
	struct fault_episode *episode = &record->episode;

	*record = (struct record){.serial = last + 1};
	episode->began_wall_ns = wall_ns;
	COPY_TEXT(episode->code, faults_kind(fault->code)->name);
	COPY_TEXT(episode->node, fault->node);
	COPY_TEXT(episode->part, fault->part);
	COPY_TEXT(episode->fault, fault->fault);
	save(history, record);
	sort(history);
}

void fault_history_record(struct fault_history *history,
			  const struct verdict *verdict, int64_t wall_ns)
{
	for (size_t i = 0; i < history->count; i++) {
		struct fault_episode *episode = &history->order[i]->episode;

		if (episode->ended_wall_ns != 0 || lasts(episode, verdict))
			continue;
		/* The wall clock may have been set back. */
		episode->ended_wall_ns = wall_ns > episode->began_wall_ns
						 ? wall_ns
						 : episode->began_wall_ns;
		save(history, history->order[i]);
	}
	for (size_t i = 0; i < verdict->fault_count; i++)
		if (!is_recorded(history, &verdict->faults[i]))
			begin(history, &verdict->faults[i], wall_ns);
}

/* --- reading --- */

const struct fault_episode *
fault_history_at(const struct fault_history *history, size_t i)
{
	return i < history->count ? &history->order[i]->episode : NULL;
}

void fault_history_json(const struct fault_history *history, struct json *json,
			const char *key, bool hides_paths)
{
	json_open(json, key, '[');
	for (size_t i = 0; i < history->count; i++) {
		const struct fault_episode *episode =
			&history->order[i]->episode;
		char text[sizeof(episode->fault)];
		enum fault_code code;

		memcpy(text, episode->fault, sizeof(text));
		if (hides_paths)
			verdict_hide_paths(text);
		json_open(json, NULL, '{');
		json_text(json, "code", episode->code);
		json_text(json, "severity",
			  faults_find(episode->code, &code)
				  ? faults_severity_name(code)
				  : NULL);
		json_text(json, "node", episode->node);
		json_text(json, "fault", text);
		json_int(json, "began_ns", episode->began_wall_ns);
		if (episode->ended_wall_ns != 0)
			json_int(json, "ended_ns", episode->ended_wall_ns);
		else
			json_text(json, "ended_ns", NULL);
		json_close(json, '}');
	}
	json_close(json, ']');
}
