/* Reads admissions from the records of clients, and keeps this node's notes for
 * the sections of raftfs.conf. */
#include "storaged/auth/admitted.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/check.h"
#include "common/crc32c.h"
#include "storaged/core/snapshot/past_access.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/state.h"
#include "storaged/log/read_barrier.h"

/* The file has a CRC of the rest, MAGIC, and the notes; all little-endian. */
#define MAGIC	   0x31414652u /* "RFA1" */
#define FILE_BYTES (8u + CONFIG_CLIENTS_MAX * 16u)
#define RETRY_SEC  0.2

struct note {
	uint64_t section; /* hash_of() */
	uint64_t index;
};

struct admitted {
	const struct runtime *rt;
	const struct roll *roll;
	struct read_barrier *read_barrier;
	struct ev_timer timer;
	/* A look at the fresh state waits for the timer or the read barrier. */
	bool is_looking;
	uint32_t count;
	struct note notes[CONFIG_CLIENTS_MAX];
};

/* --- the file --- */

static void load(struct admitted *admitted)
{
	uint8_t image[FILE_BYTES];
	struct reader r;
	size_t bytes;

	if (disk_load(state_dir_fd(admitted->roll->state), ADMITTED_FILE, image,
		      sizeof(image), &bytes) != RFS_ERR_OK)
		return;
	reader_init(&r, image, bytes);
	const uint32_t crc = reader_u32le(&r);

	if (reader_u32le(&r) != MAGIC ||
	    crc != crc32c(0, image + sizeof(crc), bytes - sizeof(crc)))
		return;
	while (reader_left(&r) >= sizeof(struct note)) {
		struct note *note = &admitted->notes[admitted->count++];

		note->section = reader_u64le(&r);
		note->index = reader_u64le(&r);
	}
}

/* If the write fails, the old file must go: it may have the note of a section
 * that was removed. */
static void save(const struct admitted *admitted)
{
	const int dir_fd = state_dir_fd(admitted->roll->state);
	uint8_t image[FILE_BYTES];
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u32le(&w, 0);
	writer_u32le(&w, MAGIC);
	for (uint32_t i = 0; i < admitted->count; i++) {
		writer_u64le(&w, admitted->notes[i].section);
		writer_u64le(&w, admitted->notes[i].index);
	}
	const size_t bytes = writer_bytes(&w);
	const uint32_t crc =
		crc32c(0, image + sizeof(crc), bytes - sizeof(crc));

	writer_init(&w, image, sizeof(crc));
	writer_u32le(&w, crc);
	if (disk_replace(dir_fd, ADMITTED_FILE, image, bytes) != RFS_ERR_OK)
		unlinkat(dir_fd, ADMITTED_FILE, 0);
}

/* --- sections --- */

/* Covers the options that decide what the client may read. */
static uint64_t hash_of(const struct config_client *client)
{
	uint8_t text[sizeof(*client)], hash[crypto_generichash_BYTES_MIN];
	struct writer w;
	struct reader r;

	writer_init(&w, text, sizeof(text));
	writer_put(&w, client->name, strlen(client->name) + 1);
	writer_put(&w, client->allow.path, strlen(client->allow.path) + 1);
	writer_u32le(&w, client->squash);
	writer_u32le(&w, client->anon_uid);
	writer_u32le(&w, client->anon_gid);
	CHECK(!w.bad);
	crypto_generichash(hash, sizeof(hash), text, writer_bytes(&w), NULL, 0);
	reader_init(&r, hash, sizeof(hash));
	return reader_u64le(&r);
}

static struct note *find_note(struct admitted *admitted,
			      const struct config_client *section)
{
	const uint64_t hash = hash_of(section);

	for (uint32_t i = 0; i < admitted->count; i++)
		if (admitted->notes[i].section == hash)
			return &admitted->notes[i];
	return NULL;
}

/* Drops the notes of the sections that are gone. */
static void drop_notes(struct admitted *admitted)
{
	const struct config *config = admitted->roll->config;
	struct note kept[CONFIG_CLIENTS_MAX];
	uint32_t count = 0;

	for (uint32_t i = 0; admitted->count > 0 && i < config->client_count;
	     i++) {
		const struct note *note =
			find_note(admitted, &config->clients[i]);

		if (note != NULL)
			kept[count++] = *note;
	}
	if (count == admitted->count)
		return;
	memcpy(admitted->notes, kept, count * sizeof(*kept));
	admitted->count = count;
	save(admitted);
}

/* Admits the section at now_index unless it has an earlier note. A later note
 * is from before the log began anew. Returns true if the notes have changed. */
static bool take_note(struct admitted *admitted,
		      const struct config_client *section, uint64_t now_index)
{
	struct note *note = find_note(admitted, section);

	if (now_index == UINT64_MAX || section->allow.path[0] == '\0' ||
	    (note != NULL && note->index <= now_index))
		return false;
	if (note == NULL) {
		drop_notes(admitted);
		CHECK(admitted->count < CONFIG_CLIENTS_MAX);
		note = &admitted->notes[admitted->count++];
	}
	*note = (struct note){hash_of(section), now_index};
	return true;
}

static bool lacks_notes(struct admitted *admitted)
{
	const struct roll *roll = admitted->roll;

	for (uint32_t i = 0; i < roll->section_count; i++)
		if (roll->config->clients[i].allow.path[0] != '\0' &&
		    find_note(admitted, &roll->config->clients[i]) == NULL)
			return true;
	return false;
}

static void take_notes(struct admitted *admitted, uint64_t now_index)
{
	const struct roll *roll = admitted->roll;
	bool has_changed = false;

	for (uint32_t i = 0; i < roll->section_count; i++)
		has_changed |= take_note(admitted, &roll->config->clients[i],
					 now_index);
	if (has_changed)
		save(admitted);
}

static void plan_look(struct admitted *admitted, double after_sec)
{
	admitted->is_looking = true;
	ev_timer_set(&admitted->timer, after_sec, 0);
	ev_timer_start(admitted->rt->loop, &admitted->timer);
}

/* A node that was down has an old state, whose index would admit too early. */
static void on_fresh(void *ctx, enum rfs_err err)
{
	struct admitted *admitted = ctx;
	struct state *state = admitted->roll->state;
	struct kv kv;

	admitted->is_looking = false;
	if (err == RFS_ERR_CLOSED)
		return;
	if (err == RFS_ERR_OK && state_begin_read(state, &kv) == RFS_ERR_OK) {
		const uint64_t now_index = past_access_admission(&kv);

		state_end_read(state, &kv);
		take_notes(admitted, now_index);
	}
	if (lacks_notes(admitted))
		plan_look(admitted, RETRY_SEC);
}

static void on_timer(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct admitted *admitted = timer->data;

	(void)loop;
	(void)events;
	read_barrier_pass(admitted->read_barrier, NULL, 0, on_fresh, admitted);
}

void admitted_follow(struct admitted *admitted)
{
	drop_notes(admitted);
	if (!admitted->is_looking && lacks_notes(admitted))
		plan_look(admitted, 0);
}

/* --- the whole --- */

uint64_t admitted_index(struct admitted *admitted, struct kv *kv,
			const char *name)
{
	const struct config_client *client =
		config_client_named(admitted->roll->config, name);
	struct client_record record;

	if (client == NULL)
		return UINT64_MAX;
	if (roll_section(admitted->roll, name) == NULL &&
	    client_record_load(kv, bytes_of_text(name), &record) == RFS_ERR_OK)
		return roll_admitted_index(&record);
	if (take_note(admitted, client, past_access_admission(kv)))
		save(admitted);
	const struct note *note = find_note(admitted, client);

	return note != NULL ? note->index : UINT64_MAX;
}

struct admitted *admitted_new(const struct runtime *rt, const struct roll *roll,
			      struct read_barrier *read_barrier)
{
	struct admitted *admitted = calloc(1, sizeof(*admitted));

	if (admitted == NULL)
		return NULL;
	admitted->rt = rt;
	admitted->roll = roll;
	admitted->read_barrier = read_barrier;
	ev_init(&admitted->timer, on_timer);
	admitted->timer.data = admitted;
	load(admitted);
	return admitted;
}

void admitted_free(struct admitted *admitted)
{
	if (admitted != NULL)
		ev_timer_stop(admitted->rt->loop, &admitted->timer);
	free(admitted);
}
