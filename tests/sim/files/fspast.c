/* One request is under way at a time, so the model knows the present exactly.
 * The tree is /export/{a,b}/{a,b}. */
#include "tests/sim/files/fspast.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/raftfs.h"
#include "common/check.h"
#include "common/pastino.h"
#include "proto/request_fields.h"
#include "tests/sim/client/library.h"
#include "tests/sim/daemon/daemons.h"

#define OP(name)   DISTRIBUTED_FS__FILE_OP__OP_##name
#define ATTR(name) DISTRIBUTED_FS__ATTR_MASK__ATTR_##name

#define NAMES	  2u
#define MARKS_MAX 1024u
#define RECENT	  12u /* most questions are about so many of the last marks */
#define FIRST_UID 1001u
#define USERS	  2u
/* No change is left with an open end. */
#define FOREVER_NS (3600 * NS_PER_SEC)
#define READS	   04u
#define SEARCHES   01u

static const char *const names[NAMES] = {"a", "b"};

struct item {
	uint64_t ino; /* 0: there is no such file */
	uint32_t uid, mode;
};

struct tree {
	struct item dirs[NAMES], files[NAMES][NAMES];
};

/* A moment that root has noted. */
struct mark {
	struct tree tree;
	uint64_t tag, index;
	bool is_snapshot;
};

struct past_run;

/* A change of root. It is repeated until its outcome is known. */
struct order {
	DistributedFs__FileOp op;
	uint64_t ino;
	const char *name;
	struct item *item; /* the model's, with the new values; may be NULL */
	void (*then)(struct past_run *run);
};

struct question {
	struct library *asker;
	uint32_t uid, mark, dir, file;
	bool wants_public;
	uint32_t step; /* names of the path that were looked up */
	uint64_t ino;
	uint32_t node; /* at which a watch began */
};

struct past_run {
	struct world *world;
	struct library *root, *users[USERS], *remote;
	struct item export;
	struct tree now;
	struct mark marks[MARKS_MAX];
	uint32_t mark_count;
	/* Marks before these numbers are private, are forgotten, and are older
	 * than the client's admission. */
	uint32_t private_end, forgotten_end, unadmitted_end;
	bool is_default, is_calm, is_done;
	struct order order;
	struct question question;
	struct question last_remote; /* its last read that has succeeded */
	DistributedFs__FileAttr attr;
	char text[32];
};

static void think(struct past_run *run);

static uint32_t below(const struct past_run *run, uint32_t limit)
{
	return (uint32_t)world_between(run->world, 0, limit - 1);
}

static void set_name(struct call *call, const char *name)
{
	call->request.name =
		(ProtobufCBinaryData){strlen(name), (uint8_t *)name};
}

/* --- the model --- */

/* Groups have the permissions of others. */
static bool permits(const struct item *item, uint32_t uid, uint32_t wanted)
{
	return uid == 0 ||
	       ((item->mode >> (item->uid == uid ? 6 : 0)) & wanted) == wanted;
}

static bool is_private(const struct past_run *run, uint32_t mark)
{
	return !run->marks[mark].is_snapshot &&
	       (run->is_default || mark < run->private_end);
}

/* Returns the rule that hides the whole moment from the asker, or NULL. */
static const char *rule_for_moment(const struct past_run *run,
				   const struct question *q)
{
	if (!run->marks[q->mark].is_snapshot && q->mark < run->forgotten_end)
		return "past-forgotten";
	if (!is_private(run, q->mark))
		return NULL;
	if (q->wants_public)
		return "past-no-path";
	return q->asker == run->remote && q->mark < run->unadmitted_end
		       ? "past-admission"
		       : NULL;
}

enum verdict { HIDDEN, SHOWN, EITHER };

/* The last kept state of a deleted file counts as now. The window may have lost
 * some of these states, so they must agree. */
static enum verdict judge_owner(const struct past_run *run,
				const struct question *q)
{
	const uint64_t ino =
		run->marks[q->mark].tree.files[q->dir][q->file].ino;
	const struct item *now = &run->now.files[q->dir][q->file];

	if (now->ino == ino)
		return now->uid == q->uid ? SHOWN : HIDDEN;
	for (uint32_t i = q->mark; i < run->mark_count; i++) {
		const struct item *later =
			&run->marks[i].tree.files[q->dir][q->file];

		if (later->ino == ino && later->uid != q->uid)
			return EITHER;
	}
	return SHOWN;
}

static enum verdict judge_file(const struct past_run *run,
			       const struct question *q)
{
	const struct tree *then = &run->marks[q->mark].tree;
	const struct item *file = &then->files[q->dir][q->file];

	if (file->ino == 0 || !permits(&then->dirs[q->dir], q->uid, SEARCHES) ||
	    !permits(file, q->uid, READS))
		return HIDDEN;
	if (q->uid == 0 || !is_private(run, q->mark))
		return SHOWN;
	if (file->uid != q->uid ||
	    !permits(&run->now.dirs[q->dir], q->uid, SEARCHES))
		return HIDDEN;
	return judge_owner(run, q);
}

static void violate(struct past_run *run, const char *rule, const char *what)
{
	const struct question *q = &run->question;

	world_violate(run->world, 0, rule,
		      "%s, as uid %u, %s %s/%s of moment %" PRIu64,
		      q->asker->options.name, q->uid, what, names[q->dir],
		      names[q->file], run->marks[q->mark].tag);
}

/* --- changes --- */

static void send_order(struct past_run *run);

static void on_made(void *ctx, struct call *call)
{
	struct past_run *run = ctx;

	if (call->err != RFS_ERR_OK) {
		send_order(run);
		return;
	}
	run->order.item->ino = call->reply->attr->ino;
	run->order.then(run);
}

/* EXIST and NOENT say that an earlier attempt has succeeded. */
static void on_ordered(void *ctx, struct call *call)
{
	struct past_run *run = ctx;
	const struct order *order = &run->order;

	if (call->err != RFS_ERR_OK && call->err != RFS_ERR_EXIST &&
	    call->err != RFS_ERR_NOENT) {
		send_order(run);
	} else if (order->op == OP(MKDIR) || order->op == OP(CREATE)) {
		struct call *lookup = library_call(run->root, OP(LOOKUP));

		lookup->request.ino = order->ino;
		set_name(lookup, order->name);
		library_run(lookup, on_made, run);
	} else {
		order->then(run);
	}
}

static void send_order_now(void *ctx)
{
	struct past_run *run = ctx;
	const struct order *order = &run->order;
	struct call *call = library_call(run->root, order->op);

	call->mutation = true;
	call->request.ino = order->ino;
	if (order->name != NULL)
		set_name(call, order->name);
	if (order->op == OP(SETATTR)) {
		distributed_fs__file_attr__init(&run->attr);
		run->attr.uid = order->item->uid;
		run->attr.mode = order->item->mode;
		call->request.attr = &run->attr;
		call->request.attr_mask = ATTR(UID) | ATTR(MODE);
	} else if (order->item != NULL) {
		call->request.uid = order->item->uid;
		call->request.mode = order->item->mode;
	} else if (order->op == OP(SET_WINDOW) ||
		   order->op == OP(DEFAULT_WINDOW)) {
		call->request.length = 86400 * NS_PER_SEC;
		call->request.offset = NS_PER_SEC;
	}
	library_run(call, on_ordered, run);
}

static void send_order(struct past_run *run)
{
	port_after(run->root->port, 10 * NS_PER_MS, send_order_now, run);
}

static void order(struct past_run *run, struct order order)
{
	run->order = order;
	send_order(run);
}

/* --- marks: a snapshot makes the moment, and the window keeps it --- */

static void find_mark(struct past_run *run);

static void on_mark_found(void *ctx, struct call *call)
{
	struct past_run *run = ctx;

	if (call->err != RFS_ERR_OK) {
		find_mark(run);
		return;
	}
	struct mark *mark = &run->marks[run->mark_count++];

	*mark = (struct mark){.tree = run->now,
			      .tag = pastino_tag(call->reply->attr->ino),
			      .index = call->reply->snapshots[0]->index,
			      .is_snapshot = world_chance(run->world, 0.1)};
	if (mark->is_snapshot)
		think(run);
	else
		order(run, (struct order){.op = OP(REMOVE_SNAPSHOT),
					  .name = run->text,
					  .then = think});
}

static void find_mark(struct past_run *run)
{
	struct call *call = library_call(run->root, OP(FIND_MOMENT));

	set_name(call, run->text);
	library_run(call, on_mark_found, run);
}

static void make_mark(struct past_run *run)
{
	snprintf(run->text, sizeof(run->text), "mark%u", run->mark_count);
	order(run, (struct order){.op = OP(SNAPSHOT),
				  .name = run->text,
				  .then = find_mark});
}

static void draw_rights(const struct past_run *run, struct item *item,
			bool is_dir)
{
	static const uint32_t dir_modes[] = {0755, 0755, 0711, 0700};

	item->uid = FIRST_UID + below(run, USERS);
	if (is_dir)
		item->mode = dir_modes[below(run, 4)];
	else
		item->mode = below(run, 3) ? 0644 : 0600;
}

static void change_tree(struct past_run *run)
{
	const uint32_t d = below(run, NAMES), f = below(run, NAMES);
	struct item *dir = &run->now.dirs[d], *file = &run->now.files[d][f];
	struct item *item = below(run, 3) ? file : dir;
	struct order change = {OP(SETATTR), item->ino, NULL, item, make_mark};

	if (item->ino == 0) {
		change = (struct order){OP(CREATE), dir->ino, names[f], file,
					make_mark};
	} else if (item == file && below(run, 2)) {
		change = (struct order){OP(UNLINK), dir->ino, names[f], NULL,
					make_mark};
		file->ino = 0;
	}
	draw_rights(run, item, item == dir);
	order(run, change);
}

/* The moments of an administrator's window become private under the default. */
static void switch_window(struct past_run *run)
{
	run->is_default = !run->is_default;
	run->private_end = run->mark_count;
	order(run, (struct order){.op = run->is_default ? OP(DEFAULT_WINDOW)
							: OP(SET_WINDOW),
				  .then = make_mark});
}

static void forget(struct past_run *run)
{
	run->forgotten_end = run->mark_count;
	order(run, (struct order){.op = OP(FORGET), .then = make_mark});
}

/* The last mark shows the tree of the admission. Tickets stay valid. */
static void readmit(struct past_run *run)
{
	run->unadmitted_end = run->mark_count - 1;
	run->world->daemons->config.clients[0].anon_uid++;
	daemons_reload_clients(run->world);
	think(run);
}

/* --- reading a file of a moment --- */

static struct call *new_call(struct past_run *run, DistributedFs__FileOp op)
{
	const struct question *q = &run->question;
	struct call *call = library_call(q->asker, op);

	if (q->asker == run->remote)
		call->request.caller_uid = call->request.caller_gid = q->uid;
	return call;
}

static void ask_for_moment(struct past_run *run, struct call *call,
			   void (*done)(void *ctx, struct call *call))
{
	snprintf(run->text, sizeof(run->text), PASTINO_BY_TAG "%" PRIu64,
		 run->marks[run->question.mark].tag);
	set_name(call, run->text);
	library_run(call, done, run);
}

static void on_root_looked(void *ctx, struct call *call)
{
	if (call->err == RFS_ERR_OK)
		violate(ctx, "past-withheld", "was refused");
	think(ctx);
}

/* A node that was down or cut off has admitted the client later than others. */
static void take_refusal(struct past_run *run, enum rfs_err err)
{
	const struct question *q = &run->question;
	const char *rule = rule_for_moment(run, q);
	const bool is_final = err == RFS_ERR_ACCESS || err == RFS_ERR_PERM ||
			      (err == RFS_ERR_NOENT && q->asker != run->remote);

	if (rule != NULL && strcmp(rule, "past-admission") == 0)
		world_cover(run->world, COVER_PAST_TOO_EARLY);
	if (rule == NULL && err == RFS_ERR_ACCESS && is_private(run, q->mark))
		world_cover(run->world, COVER_PAST_HIDDEN);
	if (rule == NULL && is_final && judge_file(run, q) == SHOWN)
		ask_for_moment(run, library_call(run->root, OP(FIND_MOMENT)),
			       on_root_looked);
	else
		think(run);
}

static void on_read(void *ctx, struct call *call)
{
	struct past_run *run = ctx;
	const struct question *q = &run->question;

	if (call->err != RFS_ERR_OK) {
		take_refusal(run, call->err);
		return;
	}
	if (judge_file(run, q) == HIDDEN)
		violate(run, "past-rights", "reads");
	if (is_private(run, q->mark))
		world_cover(run->world, COVER_PAST_SHOWN);
	if (q->asker == run->remote)
		run->last_remote = *q;
	think(run);
}

static void on_found(void *ctx, struct call *call)
{
	struct past_run *run = ctx;
	struct question *q = &run->question;
	const char *const path[] = {PORT_EXPORT, names[q->dir], names[q->file]};
	const char *rule = rule_for_moment(run, q);

	if (call->err != RFS_ERR_OK) {
		take_refusal(run, call->err);
		return;
	}
	if (rule != NULL)
		violate(run, rule, "finds the tree with");
	if (call->request.op == OP(LOOKUP) &&
	    (call->reply->snapshot_id != 0) != run->marks[q->mark].is_snapshot)
		violate(run, "past-cached",
			call->reply->snapshot_id != 0 ? "may cache"
						      : "may not cache");
	q->ino = call->reply->attr->ino;
	const bool has_file = q->step == sizeof(path) / sizeof(*path);
	struct call *next = new_call(run, has_file ? OP(READ) : OP(LOOKUP));

	next->request.ino = q->ino;
	if (has_file)
		next->request.length = 1;
	else
		set_name(next, path[q->step++]);
	library_run(next, has_file ? on_read : on_found, run);
}

static void read_file(struct past_run *run)
{
	struct question *q = &run->question;
	struct call *call = new_call(run, OP(FIND_MOMENT));

	q->step = q->asker == run->remote;
	q->wants_public = world_chance(run->world, 0.1);
	if (q->wants_public)
		call->request.flags =
			DISTRIBUTED_FS__MOMENT_FLAG__MOMENT_PUBLIC;
	ask_for_moment(run, call, on_found);
}

static void on_read_again(void *ctx, struct call *call)
{
	struct past_run *run = ctx;
	const char *rule = rule_for_moment(run, &run->question);

	if (call->err == RFS_ERR_OK && rule != NULL)
		violate(run, rule, "uses an old ticket for");
	think(run);
}

static void read_again(struct past_run *run)
{
	run->question = run->last_remote;
	run->question.wants_public = false;
	struct call *call = new_call(run, OP(READ));

	call->request.ino = run->question.ino;
	call->request.length = 1;
	library_run(call, on_read_again, run);
}

/* --- versions --- */

static void check_version(struct past_run *run, uint64_t ino)
{
	struct question *q = &run->question;

	for (q->mark = 0; pastino_is(ino) && q->mark < run->mark_count;
	     q->mark++) {
		const struct mark *mark = &run->marks[q->mark];

		if (mark->tag != pastino_tag(ino))
			continue;
		const char *rule = rule_for_moment(run, q);

		if (rule == NULL && q->uid != 0 && is_private(run, q->mark) &&
		    judge_file(run, q) == HIDDEN)
			rule = "past-rights";
		if (rule != NULL)
			violate(run, rule, "lists the version");
	}
}

static void on_versions(void *ctx, struct call *call)
{
	for (size_t i = 0;
	     call->err == RFS_ERR_OK && i < call->reply->n_entries; i++)
		check_version(ctx, call->reply->entries[i]->ino);
	think(ctx);
}

static void list_versions(struct past_run *run)
{
	const struct question *q = &run->question;
	struct call *call = new_call(run, OP(VERSIONS));

	snprintf(run->text, sizeof(run->text), "%s/%s/%s",
		 q->asker == run->remote ? "" : "/" PORT_EXPORT, names[q->dir],
		 names[q->file]);
	set_name(call, run->text);
	library_run(call, on_versions, run);
}

/* --- watches --- */

static bool precedes(const struct past_run *run, uint64_t index, uint32_t mark)
{
	return index <= run->marks[mark].index;
}

static void check_change(struct past_run *run,
			 const DistributedFs__FileChange *change)
{
	const struct question *q = &run->question;
	const char *path = change->at->path, *slash = strrchr(path, '/');
	const bool is_remote = q->asker == run->remote;
	const bool is_file =
		slash != NULL && (is_remote || slash != strchr(path, '/'));

	world_cover(run->world, COVER_PAST_WATCHED);
	if (precedes(run, change->index, run->forgotten_end))
		violate(run, "past-forgotten", "watches changes before");
	if (is_remote && precedes(run, change->index, run->unadmitted_end))
		violate(run, "past-admission", "watches changes before");
	if (is_file &&
	    !permits(&run->now.dirs[slash[-1] - 'a'], q->uid, READS | SEARCHES))
		world_violate(run->world, 0, "past-watch", "uid %u sees %s",
			      q->uid, path);
}

/* Only the first request of a watch waits for a fresh state. */
static void on_changes(void *ctx, struct call *call)
{
	struct past_run *run = ctx;
	const struct question *q = &run->question;

	for (size_t i = 0;
	     call->err == RFS_ERR_OK && q->asker->node == q->node &&
	     i < call->reply->n_changes;
	     i++)
		check_change(run, call->reply->changes[i]);
	think(run);
}

static struct call *new_watch(struct past_run *run, uint64_t index)
{
	struct call *call = new_call(run, OP(WATCH));

	call->request.ino = RAFTFS_ROOT_INO;
	request_set_watch(&call->request,
			  (struct request_watch){.index = index});
	return call;
}

/* Half of the watchers ignore the position at which the node has begun. */
static void on_watching(void *ctx, struct call *call)
{
	struct past_run *run = ctx;
	struct question *q = &run->question;
	uint64_t index = run->marks[q->mark].index;

	if (call->err == RFS_ERR_OK && below(run, 2))
		index = call->reply->raft_index;
	q->node = q->asker->node;
	if (call->err == RFS_ERR_OK)
		library_run(new_watch(run, index), on_changes, run);
	else
		think(run);
}

static void watch(struct past_run *run)
{
	struct call *call =
		new_watch(run, run->marks[run->question.mark].index);

	call->request.flags = DISTRIBUTED_FS__WATCH_FLAG__WATCH_SINCE;
	library_run(call, on_watching, run);
}

/* --- the course --- */

static void draw_question(struct past_run *run)
{
	const uint32_t user = below(run, USERS);
	const bool is_remote = below(run, 2);
	const bool is_recent = run->mark_count > RECENT && below(run, 8);
	struct question *q = &run->question;

	*q = (struct question){
		.asker = is_remote ? run->remote : run->users[user],
		.uid = FIRST_UID + user,
	};
	if (is_remote && below(run, 3) == 0)
		q->uid = 0;
	q->mark = run->mark_count - 1 -
		  below(run, is_recent ? RECENT : run->mark_count);
	q->dir = below(run, NAMES);
	q->file = below(run, NAMES);
}

static void act(void *ctx)
{
	struct past_run *run = ctx;
	const uint32_t drawn = below(run, 200);

	run->is_done = run->is_calm || run->mark_count == MARKS_MAX;
	if (run->is_done)
		return;
	draw_question(run);
	if (drawn < 1)
		forget(run);
	else if (drawn < (run->is_default ? 2 : 6))
		switch_window(run);
	else if (drawn < 8)
		readmit(run);
	else if (drawn < 50)
		change_tree(run);
	else if (drawn < 65)
		list_versions(run);
	else if (drawn < 80)
		watch(run);
	else if (drawn < 110 && run->last_remote.asker != NULL)
		read_again(run);
	else
		read_file(run);
}

static void think(struct past_run *run)
{
	port_after(run->root->port,
		   world_exponential(run->world, 50 * NS_PER_MS), act, run);
}

static void make_dirs(struct past_run *run)
{
	for (uint32_t i = 0; i < NAMES; i++) {
		struct item *dir = &run->now.dirs[i];

		if (dir->ino != 0)
			continue;
		draw_rights(run, dir, true);
		order(run, (struct order){OP(MKDIR), run->export.ino, names[i],
					  dir, make_dirs});
		return;
	}
	switch_window(run);
}

static struct library *new_client(struct world *world, const char *name,
				  uint32_t uid, bool is_remote)
{
	const struct library_options options = {
		.name = name,
		.uid = uid,
		.spared = true,
		.remote = is_remote,
		.timeout_ns =
			uid == 0 && !is_remote ? FOREVER_NS : 2 * NS_PER_SEC,
		.first_node = uid % world->node_count,
	};

	return library_new(world, &options);
}

static void *start(struct world *world)
{
	struct past_run *run = calloc(1, sizeof(*run));

	CHECK(run != NULL);
	run->world = world;
	run->root = new_client(world, "root", 0, false);
	run->users[0] = new_client(world, "alice", FIRST_UID, false);
	run->users[1] = new_client(world, "bob", FIRST_UID + 1, false);
	run->remote = new_client(world, "remote", 0, true);
	run->export.mode = 0755;
	order(run, (struct order){OP(MKDIR), RAFTFS_ROOT_INO, PORT_EXPORT,
				  &run->export, make_dirs});
	return run;
}

static void calm(struct world *world, void *ctx)
{
	(void)world;
	((struct past_run *)ctx)->is_calm = true;
}

static bool done(struct world *world, void *ctx)
{
	const struct past_run *run = ctx;

	(void)world;
	if (run->is_done)
		library_close(run->root);
	return run->is_done;
}

const struct workload fspast_workload = {
	.name = "past",
	.start = start,
	.calm = calm,
	.done = done,
};
