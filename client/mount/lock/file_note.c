/* Names the file and the processes of a note. */
#include "client/mount/lock/file_note.h"

#include <string.h>

#include "client/mount/base/caller.h"
#include "client/mount/base/kin.h"
#include "client/mount/base/opens.h"
#include "common/os/procinfo.h"

#define PROGRAMS 64u

/* A process that locks many files is looked up once a second. */
static struct program {
	uint32_t pid;
	uint32_t read_sec;
	char name[CLAIMS_PROGRAM_BYTES];
} programs[PROGRAMS];
static pthread_mutex_t programs_lock = PTHREAD_MUTEX_INITIALIZER;

/* False: there is no such process, and the claim is unchanged. */
static bool assign(struct claim *claim, uint32_t pid, uint32_t now_sec)
{
	struct program *program = &programs[pid % PROGRAMS];

	pthread_mutex_lock(&programs_lock);
	if (program->pid != pid || program->read_sec != now_sec) {
		*program = (struct program){.pid = pid, .read_sec = now_sec};
		procinfo_name((pid_t)pid, program->name, sizeof(program->name));
	}
	const bool exists = program->name[0] != '\0';

	if (exists) {
		claim->lock.pid = pid;
		memcpy(claim->program, program->name, sizeof(program->name));
	}
	pthread_mutex_unlock(&programs_lock);
	return exists;
}

/* flock(1) may lock a descriptor of its shell, and end. */
static struct claim name_claim(struct file_note *note,
			       const struct file_claim *own, uint32_t now_sec)
{
	struct claim claim = own->claim;
	bool exists = assign(&claim, claim.lock.pid, now_sec);
	int32_t opener;
	uint64_t ino;

	if ((!exists || strcmp(claim.program, "flock") == 0) &&
	    opens_describe(own->handle, &ino, &opener))
		exists |= assign(&claim, (uint32_t)opener, now_sec);
	if (!exists && claim.lock.pid != 0 && note->searches_left > 0) {
		note->searches_left--;
		if (assign(&claim, (uint32_t)kin_find_heir(note->ino), now_sec))
			claim.uid = CLAIMS_NO_UID;
	}
	if (claim.uid == CLAIMS_NO_UID)
		claim.uid = caller_user((pid_t)claim.lock.pid);
	return claim;
}

static void add_opener(void *ctx, struct mountstate_open *open)
{
	struct file_note *note = ctx;

	if (open->ino != note->ino || note->count == note->count_max)
		return;
	const uint32_t pid = (uint32_t)opens_opener(open);

	for (size_t i = 0; i < note->count; i++)
		if (note->claims[i].claim.lock.pid == pid)
			return;
	note->claims[note->count++] =
		(struct file_claim){.claim = {.lock.pid = pid,
					      .uid = CLAIMS_NO_UID,
					      .since_sec = caller_now_sec()}};
}

void file_note_find_openers(struct file_note *note)
{
	note->count = 0;
	opens_visit(add_opener, note);
}

struct bytes file_note_write(struct file_note *note, struct inodes *inodes,
			     uint8_t *image, size_t size)
{
	struct claims_head head = {.now_sec = caller_now_sec(),
				   .is_of_pin = note->is_of_pin};
	struct inodes_entry *entry = inodes_lock(inodes, note->ino);
	struct writer w;

	if (entry != NULL)
		head.dir = entry->parent;
	if (entry != NULL && entry->file_name != NULL)
		head.name = (struct bytes){(const uint8_t *)entry->file_name,
					   strlen(entry->file_name)};
	writer_init(&w, image, size);
	claims_write_head(&w, &head);
	if (entry != NULL)
		inodes_unlock(inodes, entry);
	for (size_t i = 0; i < note->count; i++) {
		const struct claim claim =
			name_claim(note, &note->claims[i], head.now_sec);

		if (!claims_write(&w, &claim))
			break;
	}
	return (struct bytes){image, writer_bytes(&w)};
}
