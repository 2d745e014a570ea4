/* Requests are summed by inode first. A timer then finds their paths, and adds
 * them to the table of each watcher. */
#include "storaged/request/load.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/os/clock.h"
#include "common/os/keyhash.h"
#include "common/path_build.h"
#include "common/table.h"
#include "common/units.h"
#include "proto/load_table.h"
#include "storaged/disk/state.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

#define TICK_SEC	 0.02
#define LATE_NS		 (5 * NS_PER_SEC) /* a question may be so late */
#define TALLIES_MAX	 2048u		  /* further requests get no path */
#define WAITING_MAX	 256u		  /* of those, for a search */
#define REPORT_BYTES_MAX (128u << 10)

struct watcher {
	uint64_t id;
	uint32_t uid;
	int64_t asked_raw_ns;
	int64_t until_raw_ns; /* 0: the place is free */
	struct load_table table;
};

struct tally {
	struct table_link link;
	struct tally_key {
		uint64_t uid, ino;
		char client[CONFIG_NAME_MAX], program[CONFIG_NAME_MAX];
	} key;
	DistributedFs__LoadRow row;
};

struct load {
	struct ev_loop *loop;
	struct state *state;
	struct paths *paths;
	struct ev_timer tick; /* active while there are watchers */
	struct table tallies;
	struct watcher watchers[LOAD_WATCHERS_MAX];
	struct load_table answered;
};

static void publish(struct load *load, const DistributedFs__LoadRow *row)
{
	DistributedFs__LoadRow pathless = *row;

	pathless.path = (char *)"";
	for (uint32_t i = 0; i < LOAD_WATCHERS_MAX; i++) {
		struct watcher *watcher = &load->watchers[i];

		if (watcher->until_raw_ns == 0)
			continue;
		if (watcher->uid == 0)
			load_table_add(&watcher->table, row);
		else if (watcher->uid == row->uid && row->client[0] == '\0')
			load_table_add(&watcher->table, &pathless);
	}
}

/* --- requests --- */

static struct bytes bytes_of(ProtobufCBinaryData data)
{
	return (struct bytes){data.data, data.len};
}

static void learn_names(struct paths *paths,
			const DistributedFs__FileRequest *asked,
			const DistributedFs__FileReply *reply)
{
	for (size_t i = 0; asked->op == OP(READDIR) && i < reply->n_entries;
	     i++) {
		const char *name = reply->entries[i]->name;

		paths_learn(paths, asked->ino,
			    (struct bytes){(const uint8_t *)name, strlen(name)},
			    reply->entries[i]->ino);
	}
	if (reply->attr == NULL || reply->attr->ino == asked->ino)
		return;
	if (asked->op == OP(RENAME))
		paths_learn(paths, asked->target_ino,
			    bytes_of(asked->target_name), reply->attr->ino);
	else
		paths_learn(paths, asked->ino, bytes_of(asked->name),
			    reply->attr->ino);
}

static const char *remote_name(const struct client *client)
{
	return client->remote != NULL || client->is_guest ? client->via : "";
}

static void begin_tally(struct tally *tally, const struct tally_key *key)
{
	*tally = (struct tally){.key = *key,
				.row = DISTRIBUTED_FS__LOAD_ROW__INIT};
	tally->row.client = tally->key.client;
	tally->row.program = tally->key.program;
	tally->row.uid = (uint32_t)key->uid;
}

/* NULL: there is no room. */
static struct tally *find_tally(struct load *load, const struct tally_key *key)
{
	const uint64_t hash = keyhash(key, sizeof(*key));
	struct tally *tally =
		table_find_key(&load->tallies, key, sizeof(*key), hash);

	if (tally != NULL || table_count(&load->tallies) == TALLIES_MAX ||
	    (tally = malloc(sizeof(*tally))) == NULL)
		return tally;
	begin_tally(tally, key);
	if (table_add_key(&load->tallies, tally, &tally->link, &tally->key,
			  sizeof(*key), hash))
		return tally;
	free(tally);
	return NULL;
}

static struct tally_key key_of(const struct request *request,
			       const DistributedFs__FileReply *reply)
{
	const DistributedFs__FileRequest *asked = request->message;
	const struct client *client = request->client;
	struct tally_key key = {
		.uid = client->remote ? asked->caller_uid : client->peer_uid,
		.ino = asked->op == OP(PUT) && reply->attr != NULL
			       ? reply->attr->ino
			       : asked->ino | request->moment_bits,
	};

	memccpy(key.client, remote_name(client), '\0', sizeof(key.client));
	memccpy(key.program, client->program, '\0', sizeof(key.program));
	return key;
}

void load_count(struct load *load, const struct request *request,
		const DistributedFs__FileReply *reply)
{
	if (!ev_is_active(&load->tick) || request->message->reports_load ||
	    request->client->is_auxiliary)
		return;
	const struct tally_key key = key_of(request, reply);
	struct tally spare, *tally = find_tally(load, &key);

	learn_names(load->paths, request->message, reply);
	if (tally == NULL)
		begin_tally(&spare, &key);
	load_row_count(tally != NULL ? &tally->row : &spare.row,
		       request->metered.kind == METER_WRITE,
		       request->metered.bytes);
	if (tally == NULL)
		publish(load, &spare.row);
}

/* At most waiting_max of them stay, until a search has found their paths. */
static void publish_tallies(struct load *load, uint32_t waiting_max)
{
	char path[LOAD_PATH_BYTES];
	uint32_t waiting = 0;
	struct tally *tally;
	struct kv kv;

	if (table_count(&load->tallies) == 0 ||
	    state_begin_read(load->state, &kv) != RFS_ERR_OK)
		return;
	table_for_each (&load->tallies, tally) {
		const enum rfs_err err = paths_find(
			load->paths, &kv, tally->key.ino, path, sizeof(path));

		if (err == RFS_ERR_BUSY && waiting++ < waiting_max)
			continue;
		if (err == RFS_ERR_OK)
			tally->row.path = path;
		publish(load, &tally->row);
		table_remove(&load->tallies, tally);
		free(tally);
	}
	state_end_read(load->state, &kv);
}

/* --- reports of mounts --- */

/* A mount speaks only for its own host and tree, and only root's mount speaks
 * for other users. root is "" if it is not known. */
static void take_row(struct load *load, const struct client *client,
		     const char *root, DistributedFs__LoadRow row)
{
	char path[LOAD_PATH_BYTES] = "";

	if (root[0] == '/' && row.path[0] == '/') {
		path[0] = '/';
		path_build_prepend(path, sizeof(path), row.path + 1);
		path_build_prepend(path, sizeof(path), root + 1);
	}
	row.path = path;
	row.client = (char *)remote_name(client);
	if (client->remote == NULL && client->who.uid != 0)
		row.uid = client->who.uid;
	publish(load, &row);
}

enum rfs_err load_take_report(struct load *load, const struct request *request)
{
	const DistributedFs__FileRequest *asked = request->message;
	char root[LOAD_PATH_BYTES];
	struct kv kv;

	if (asked->data.len > REPORT_BYTES_MAX)
		return RFS_ERR_INVALID;
	if (!ev_is_active(&load->tick) ||
	    state_begin_read(load->state, &kv) != RFS_ERR_OK)
		return RFS_ERR_OK;
	const enum rfs_err err =
		paths_find(load->paths, &kv, asked->ino, root, sizeof(root));

	state_end_read(load->state, &kv);
	if (err == RFS_ERR_BUSY)
		return err;
	DistributedFs__Load *report = distributed_fs__load__unpack(
		NULL, asked->data.len, asked->data.data);

	if (report == NULL)
		return RFS_ERR_INVALID;
	for (size_t i = 0; i < MIN(report->n_rows, LOAD_ROWS_MAX); i++)
		take_row(load, request->client, err ? "" : root,
			 *report->rows[i]);
	distributed_fs__load__free_unpacked(report, NULL);
	return RFS_ERR_OK;
}

/* --- watchers --- */

static void end_watcher(struct watcher *watcher)
{
	load_table_clear(&watcher->table);
	watcher->until_raw_ns = watcher->asked_raw_ns = 0;
}

/* A new one takes a free place, or that of the watcher who was silent longest:
 * that top may have been killed. */
static struct watcher *find_watcher(struct load *load,
				    const DistributedFs__LoadQuestion *question)
{
	struct watcher *oldest = load->watchers;

	for (uint32_t i = 0; i < LOAD_WATCHERS_MAX; i++) {
		struct watcher *watcher = &load->watchers[i];

		if (watcher->id == question->watcher &&
		    watcher->uid == question->uid)
			return watcher;
		if (watcher->asked_raw_ns < oldest->asked_raw_ns)
			oldest = watcher;
	}
	end_watcher(oldest);
	oldest->id = question->watcher;
	oldest->uid = question->uid;
	return oldest;
}

DistributedFs__Load *load_answer(struct load *load,
				 const DistributedFs__LoadQuestion *question)
{
	const int64_t now_ns = clock_raw_ns();
	struct watcher *watcher = find_watcher(load, question);

	publish_tallies(load, 0);
	load_table_clear(&load->answered);
	load->answered = watcher->table;
	watcher->table = (struct load_table){.count = 0};
	DistributedFs__Load *message = load_table_message(&load->answered);

	if (watcher->until_raw_ns != 0)
		message->span_ns = now_ns - watcher->asked_raw_ns;
	watcher->asked_raw_ns = now_ns;
	watcher->until_raw_ns =
		now_ns + question->interval_ms * NS_PER_MS + LATE_NS;
	ev_timer_again(load->loop, &load->tick);
	return message;
}

uint32_t load_wanted_ms(const struct load *load)
{
	const int64_t now_ns = clock_raw_ns();
	int64_t left_ns = 0;

	for (uint32_t i = 0; i < LOAD_WATCHERS_MAX; i++)
		left_ns = MAX(left_ns, load->watchers[i].until_raw_ns - now_ns);
	return (uint32_t)MIN(left_ns / NS_PER_MS, UINT32_MAX);
}

static void on_tick(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	const int64_t now_ns = clock_raw_ns();
	struct load *load = timer->data;
	bool is_watched = false;

	(void)events;
	load_table_clear(&load->answered);
	for (uint32_t i = 0; i < LOAD_WATCHERS_MAX; i++) {
		if (load->watchers[i].until_raw_ns > now_ns)
			is_watched = true;
		else
			end_watcher(&load->watchers[i]);
	}
	publish_tallies(load, is_watched ? WAITING_MAX : 0);
	if (!is_watched)
		ev_timer_stop(loop, timer);
}

struct load *load_new(struct ev_loop *loop, struct state *state,
		      struct paths *paths)
{
	struct load *load = calloc(1, sizeof(*load));

	if (load == NULL)
		return NULL;
	load->loop = loop;
	load->state = state;
	load->paths = paths;
	ev_timer_init(&load->tick, on_tick, 0., TICK_SEC);
	load->tick.data = load;
	return load;
}

void load_free(struct load *load)
{
	if (load == NULL)
		return;
	ev_timer_stop(load->loop, &load->tick);
	while (table_count(&load->tallies) > 0)
		free(table_shift(&load->tallies));
	table_fini(&load->tallies);
	for (uint32_t i = 0; i < LOAD_WATCHERS_MAX; i++)
		end_watcher(&load->watchers[i]);
	load_table_clear(&load->answered);
	free(load);
}
