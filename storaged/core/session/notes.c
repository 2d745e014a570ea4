/* Stores notes: clients' reports on which processes lock a file or have it
 * open. Each note gets the log time, and goes into the record of the lock or
 * open file. */
#include "storaged/core/session/notes.h"

#include <stdlib.h>

#include "storaged/core/session/profiles.h"

/* The most bytes of a record, without the note's list of locks or opens
 * (claims). */
#define HEAD_MAX_BYTES	  320u
#define WAITERS_MAX_BYTES 16384u

/* --- encoding --- */

static bool read_sent(struct reader *r, struct note *note)
{
	const bool is_sound = claims_read_head(r, &note->head);

	note->claims = (struct bytes){r->at, is_sound ? reader_left(r) : 0};
	return is_sound;
}

static bool read_stored(struct reader *r, struct note *note)
{
	note->ts_ns = (int64_t)reader_u64le(r);
	note->granted_ts_ns = (int64_t)reader_u64le(r);
	return read_sent(r, note);
}

static void write_stored(struct writer *w, const struct note *note)
{
	writer_u64le(w, (uint64_t)note->ts_ns);
	writer_u64le(w, (uint64_t)note->granted_ts_ns);
	claims_write_head(w, &note->head);
	writer_put(w, note->claims.data, note->claims.bytes);
}

static bool receive(const struct apply *a, struct bytes sent, struct note *note)
{
	struct reader r;

	*note = (struct note){.ts_ns = a->ts_ns};
	reader_init(&r, sent.data, sent.bytes);
	return read_sent(&r, note);
}

/* --- locks and pins --- */

struct record {
	enum key_kind kind;
	uint64_t session;
	uint64_t ino;
	uint32_t opens; /* only for KEY_PIN: how often the file is open */
	bool has_note;
	struct note note;
};

static bool load(struct kv *kv, struct record *record)
{
	struct bytes value;
	struct reader r;
	struct key key;

	if (kv_get(kv,
		   key_pair(&key, record->kind, record->session, record->ino),
		   &value))
		return false;
	reader_init(&r, value.data, value.bytes);
	if (record->kind == KEY_PIN)
		record->opens = reader_u32le(&r);
	record->has_note = read_stored(&r, &record->note);
	return true;
}

static void save(struct kv *kv, const struct record *record)
{
	const size_t room = HEAD_MAX_BYTES + record->note.claims.bytes;
	uint8_t *image = malloc(room);
	struct writer w;
	struct key key;

	if (image == NULL) {
		kv->failed = RFS_ERR_NOMEM;
		return;
	}
	writer_init(&w, image, room);
	if (record->kind == KEY_PIN)
		writer_u32le(&w, record->opens);
	if (record->has_note)
		write_stored(&w, &record->note);
	kv_put(kv, key_pair(&key, record->kind, record->session, record->ino),
	       (struct bytes){image, writer_bytes(&w)});
	free(image);
}

static struct record own_record(const struct apply *a, enum key_kind kind,
				uint64_t ino)
{
	return (struct record){
		.kind = kind, .session = a->command->session, .ino = ino};
}

bool notes_find(struct kv *kv, enum key_kind kind, uint64_t session,
		uint64_t ino, struct note *note)
{
	struct record record = {.kind = kind, .session = session, .ino = ino};

	(void)load(kv, &record);
	*note = record.note;
	return record.has_note;
}

void notes_put_locker(struct apply *a)
{
	struct record record = own_record(a, KEY_LOCKER, a->command->ino);

	record.has_note = receive(a, a->command->note, &record.note);
	save(a->kv, &record);
}

void notes_put_pin(struct apply *a, uint64_t ino, uint32_t opens)
{
	struct record record = own_record(a, KEY_PIN, ino);

	record.has_note = receive(a, a->command->note, &record.note);
	if (!record.has_note)
		(void)load(a->kv, &record);
	record.opens = opens;
	save(a->kv, &record);
}

void notes_grant(struct apply *a, uint64_t session, uint64_t ino)
{
	struct record record = {
		.kind = KEY_LOCKER, .session = session, .ino = ino};

	if (!load(a->kv, &record) || !record.has_note ||
	    record.note.granted_ts_ns != 0)
		return;
	record.note.granted_ts_ns = a->ts_ns;
	save(a->kv, &record);
}

/* Replaces the session's stored report (note) on this file. If the new note has
 * no file name, the old name stays, because a mount forgets names when its
 * process is replaced. */
static void replace(struct apply *a, uint64_t ino, struct note note)
{
	struct record record =
		own_record(a, note.head.is_of_pin ? KEY_PIN : KEY_LOCKER, ino);

	if (!load(a->kv, &record))
		return;
	if (note.head.name.bytes == 0 && note.head.dir == record.note.head.dir)
		note.head.name = record.note.head.name;
	record.has_note = true;
	record.note = note;
	save(a->kv, &record);
}

enum rfs_err notes_take(struct apply *a)
{
	const struct command *command = a->command;
	const enum rfs_err err = sessions_extend(a, command->session);
	struct profile profile;
	struct bytes sent;
	struct note note;
	struct reader r;
	uint64_t ino;

	if (err)
		return err;
	reader_init(&r, command->data.data, command->data.bytes);
	for (uint32_t i = 0;
	     i < COMMAND_NOTES_MAX && claims_read_item(&r, &ino, &sent); i++)
		if (receive(a, sent, &note))
			replace(a, ino, note);
	if (profiles_find(a->kv, command->session, &profile) &&
	    command->target > profile.answered_index) {
		profile.answered_index = command->target;
		profiles_save(a->kv, &profile);
	}
	return RFS_ERR_OK;
}

/* --- waiters for a delegation --- */

bool notes_next_waiter(struct reader *r, int64_t now_ts_ns, uint64_t *session,
		       struct note *note)
{
	struct reader stored;
	struct bytes image;

	while (claims_read_item(r, session, &image)) {
		reader_init(&stored, image.data, image.bytes);
		if (read_stored(&stored, note) &&
		    note->ts_ns >= now_ts_ns - NOTES_WAITER_NS)
			return true;
	}
	return false;
}

/* Appends a waiting session and its note to *list. If they do not fit, the list
 * is left unchanged. */
static void write_waiter(struct writer *list, uint64_t session,
			 const struct note *note)
{
	uint8_t image[HEAD_MAX_BYTES + COMMAND_NOTE_MAX_BYTES];
	struct writer w, tried = *list;

	writer_init(&w, image, sizeof(image));
	write_stored(&w, note);
	claims_write_item(&tried, session,
			  (struct bytes){image, writer_bytes(&w)});
	if (!tried.bad)
		*list = tried;
}

void notes_add_waiter(struct apply *a, uint64_t borrower)
{
	const struct command *command = a->command;
	uint8_t image[WAITERS_MAX_BYTES];
	struct note own, other;
	struct bytes value;
	struct reader r;
	struct writer w;
	struct key room;
	uint64_t session;
	const struct bytes key =
		key_pair(&room, KEY_RECALL, borrower, command->ino);

	if (!receive(a, command->note, &own) || kv_get(a->kv, key, &value))
		return;
	reader_init(&r, value.data, value.bytes);
	writer_init(&w, image, sizeof(image));
	while (notes_next_waiter(&r, a->ts_ns, &session, &other))
		if (session != command->session)
			write_waiter(&w, session, &other);
	write_waiter(&w, command->session, &own);
	kv_put(a->kv, key, (struct bytes){image, writer_bytes(&w)});
}
