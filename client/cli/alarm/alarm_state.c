/* Converts the state to the messages of control.proto, and back. Times become
 * ages, so that they mean the same on another host and after a boot. */
#include "client/cli/alarm/alarm_state.h"

#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/check.h"
#include "common/crc32c.h"
#include "health/findings.h"
#include "proto/alarm_status.h"

/* The file has the length and the CRC32C of an AlarmState, and then that
 * message. It has room for the largest one, and is overwritten in place, so
 * that a full disk can be remembered too. */
#define FILE_BYTES (256 * 1024)
#define HEAD_BYTES 8
_Static_assert(sizeof(struct alarm_state) < FILE_BYTES, "room for all");

static uint8_t image[FILE_BYTES];

/* The last result of make_status() points into this. */
static struct {
	DistributedFs__AlarmStatus status;
	DistributedFs__AlarmProgram program[HOOKS_MAX], *programs[HOOKS_MAX];
	DistributedFs__AlarmTold told[HOOKS_MAX][ALARMS_MAX];
	DistributedFs__AlarmTold *tolds[HOOKS_MAX][ALARMS_MAX];
} made;

static void add_told(size_t at, const struct alarm *alarm,
		     const struct relay_told *told, int64_t now_ns)
{
	const size_t i = made.program[at].n_told++;
	DistributedFs__AlarmTold *report = &made.told[at][i];

	distributed_fs__alarm_told__init(report);
	report->code = (char *)faults_kind(alarm->code)->name;
	report->node = (char *)alarm->node;
	report->has_begun = told->event == RELAY_BEGIN;
	report->is_own = told->is_own;
	report->age_ns = now_ns - told->told_ns;
	made.tolds[at][i] = report;
}

/* It has the messages of at most this age. */
static DistributedFs__AlarmStatus *make_status(const struct alarm_state *state,
					       int64_t now_ns, int64_t age_ns)
{
	distributed_fs__alarm_status__init(&made.status);
	made.status.programs = made.programs;
	for (size_t at = 0; at < HOOKS_MAX; at++) {
		const struct relay *relay = &state->relay[at];
		DistributedFs__AlarmProgram *program = &made.program[at];

		if (relay->name[0] == '\0')
			continue;
		distributed_fs__alarm_program__init(program);
		program->name = (char *)relay->name;
		program->failure = (char *)relay->failure;
		program->told = made.tolds[at];
		made.programs[made.status.n_programs++] = program;
		for (size_t slot = 0; slot < ALARMS_MAX; slot++) {
			const struct alarm *alarm = &state->alarms.alarm[slot];
			const struct relay_told *told = &relay->told[slot];

			if (alarm->serial != 0 &&
			    told->serial == alarm->serial &&
			    told->event != RELAY_NOTHING &&
			    now_ns - told->told_ns < age_ns)
				add_told(at, alarm, told, now_ns);
		}
	}
	return &made.status;
}

DistributedFs__AlarmStatus *alarm_state_report(const struct alarm_state *state,
					       int64_t now_ns)
{
	for (int64_t age_ns = INT64_MAX;; age_ns /= 2) {
		DistributedFs__AlarmStatus *status =
			make_status(state, now_ns, age_ns);

		if (distributed_fs__alarm_status__get_packed_size(status) <=
		    ALARM_STATUS_BYTES_MAX)
			return status;
		CHECK(age_ns > 0);
	}
}

static void pack_alarm(const struct alarm *alarm, int64_t now_ns,
		       DistributedFs__SavedAlarm *saved)
{
	distributed_fs__saved_alarm__init(saved);
	saved->code = (char *)faults_kind(alarm->code)->name;
	saved->node = (char *)alarm->node;
	saved->fault = (char *)alarm->fault;
	saved->files = (char *)alarm->files;
	saved->effect = (char *)alarm->effect;
	saved->next = (char *)alarm->next;
	saved->is_on = alarm->is_on;
	saved->episodes = alarm->episodes;
	saved->weight = alarm->weight;
	saved->doubt_ns = alarm->doubt_ns;
	saved->first_seen_wall_ns = alarm->first_seen_wall_ns;
	saved->began_wall_ns = alarm->began_wall_ns;
	saved->ended_wall_ns = alarm->ended_wall_ns;
	saved->confirmed_age_ns = now_ns - alarm->confirmed_ns;
	saved->ended_age_ns = now_ns - alarm->ended_ns;
}

static bool write_file(const char *path, const DistributedFs__AlarmState *file)
{
	CHECK(distributed_fs__alarm_state__get_packed_size(file) <=
	      FILE_BYTES - HEAD_BYTES);
	const size_t bytes =
		distributed_fs__alarm_state__pack(file, image + HEAD_BYTES);
	const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	struct writer head;

	if (fd < 0)
		return false;
	writer_init(&head, image, HEAD_BYTES);
	writer_u32le(&head, (uint32_t)bytes);
	writer_u32le(&head, crc32c(0, image + HEAD_BYTES, bytes));
	(void)posix_fallocate(fd, 0, FILE_BYTES);
	const bool is_written = write(fd, image, HEAD_BYTES + bytes) ==
					(ssize_t)(HEAD_BYTES + bytes) &&
				fdatasync(fd) == 0;

	close(fd);
	return is_written;
}

bool alarm_state_save(const struct alarm_state *state, const char *path,
		      int64_t now_ns, int64_t wall_ns)
{
	DistributedFs__AlarmState file = DISTRIBUTED_FS__ALARM_STATE__INIT;
	DistributedFs__SavedAlarm alarm[ALARMS_MAX], *alarms[ALARMS_MAX];

	file.wall_ns = wall_ns;
	file.status = make_status(state, now_ns, INT64_MAX);
	file.alarms = alarms;
	for (size_t slot = 0; slot < ALARMS_MAX; slot++) {
		const struct alarm *each = &state->alarms.alarm[slot];

		if (each->serial == 0)
			continue;
		pack_alarm(each, now_ns, &alarm[slot]);
		alarms[file.n_alarms++] = &alarm[slot];
	}
	return write_file(path, &file);
}

static void unpack_alarm(const DistributedFs__SavedAlarm *saved,
			 int64_t as_of_ns, struct alarms *alarms)
{
	struct alarm *alarm = NULL;
	enum fault_code code;

	if (faults_find(saved->code, &code))
		alarm = alarms_add(alarms, code, saved->node);
	if (alarm == NULL)
		return;
	SAY(alarm->fault, "%s", saved->fault);
	SAY(alarm->files, "%s", saved->files);
	SAY(alarm->effect, "%s", saved->effect);
	SAY(alarm->next, "%s", saved->next);
	alarm->is_on = saved->is_on;
	alarm->episodes = saved->episodes;
	alarm->weight = alarm->new_weight = saved->weight;
	alarm->doubt_ns = saved->doubt_ns;
	alarm->first_seen_wall_ns = saved->first_seen_wall_ns;
	alarm->began_wall_ns = saved->began_wall_ns;
	alarm->ended_wall_ns = saved->ended_wall_ns;
	alarm->confirmed_ns = as_of_ns - saved->confirmed_age_ns;
	alarm->ended_ns = as_of_ns - saved->ended_age_ns;
}

static DistributedFs__AlarmState *read_file(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct reader in;

	if (fd < 0)
		return NULL;
	const ssize_t got = read(fd, image, FILE_BYTES);

	close(fd);
	reader_init(&in, image, (size_t)MAX(got, 0));
	const uint32_t bytes = reader_u32le(&in), crc = reader_u32le(&in);
	const uint8_t *packed = reader_take(&in, bytes);

	return packed != NULL && crc32c(0, packed, bytes) == crc
		       ? distributed_fs__alarm_state__unpack(NULL, bytes,
							     packed)
		       : NULL;
}

void alarm_state_load(struct alarm_state *state, const char *path,
		      int64_t now_ns, int64_t wall_ns)
{
	DistributedFs__AlarmState *file = read_file(path);

	if (file == NULL)
		return;
	const int64_t as_of_ns = now_ns - MAX(wall_ns - file->wall_ns, 0);
	const size_t count = file->status ? file->status->n_programs : 0;

	state->alarms.checked_ns = as_of_ns;
	for (size_t i = 0; i < file->n_alarms; i++)
		unpack_alarm(file->alarms[i], as_of_ns, &state->alarms);
	for (size_t i = 0; i < MIN(count, HOOKS_MAX); i++) {
		const DistributedFs__AlarmProgram *program =
			file->status->programs[i];
		struct relay *relay = &state->relay[i];

		SAY(relay->name, "%s", program->name);
		SAY(relay->failure, "%s", program->failure);
		/* A message may have been due when the file was saved. */
		relay->since_ns = as_of_ns - RELAY_RETRY_MAX_NS;
		relay_merge(relay, &state->alarms, program, as_of_ns, true);
	}
	distributed_fs__alarm_state__free_unpacked(file, NULL);
}
