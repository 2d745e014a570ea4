/* Answers made from the records of moments. */
#include "storaged/pastdirs.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/os/clock.h"
#include "common/pastino.h"
#include "common/units.h"
#include "storaged/convert.h"
#include "storaged/core/history.h"
#include "storaged/core/past.h"
#include "storaged/submit.h"

#define PAGE_MAX   64u /* snapshots in one answer */
#define TIME_BYTES 48
#define PATH_BYTES (sizeof("../snapshots/") + INODE_NAME_MAX)

struct answer {
	struct request *request;
	const DistributedFs__FileRequest *asked;
	struct kv kv;
	struct meta meta;
	DistributedFs__FileReply reply;
	DistributedFs__FileAttr attr;
	DistributedFs__History history;
	char text[PATH_BYTES]; /* the target of a link, or the reason of an
				  error */
	bool needs_entry;

	struct moment moments[PAGE_MAX];
	DistributedFs__Snapshot snapshots[PAGE_MAX], *snapshot_list[PAGE_MAX];
	DistributedFs__DirEntry entries[PAGE_MAX], *entry_list[PAGE_MAX];
};

static const struct {
	const char *name;
	uint64_t ino;
} top_names[] = {{"at", PASTINO_AT}, {"snapshots", PASTINO_SNAPSHOTS}};
#define TOP_NAMES (sizeof(top_names) / sizeof(top_names[0]))

static bool asks_for(const DistributedFs__FileRequest *asked, const char *name)
{
	return asked->name.len == strlen(name) &&
	       memcmp(asked->name.data, name, asked->name.len) == 0;
}

static enum rfs_err not_found(struct answer *a, const char *reason)
{
	snprintf(a->text, sizeof(a->text), "%s", reason);
	return RFS_ERR_NOENT;
}

/* --- inodes --- */

static const char *format_time(int64_t ts_ns, char text[TIME_BYTES])
{
	const time_t seconds = ts_ns / NS_PER_SEC;
	struct tm tm;
	size_t at = strftime(text, TIME_BYTES, "%Y-%m-%dT%H:%M:%S",
			     gmtime_r(&seconds, &tm));

	if (ts_ns % NS_PER_SEC)
		snprintf(text + at, TIME_BYTES - at, ".%09" PRId64 "Z",
			 ts_ns % NS_PER_SEC);
	else
		snprintf(text + at, TIME_BYTES - at, "Z");
	return text;
}

/* From /.raftfs/at. */
static const char *path_of(const struct moment *moment, char path[PATH_BYTES])
{
	if (!moment->name[0])
		return format_time(moment->ts_ns, path);
	snprintf(path, PATH_BYTES, "../snapshots/%s", moment->name);
	return path;
}

static struct inode make_up(uint64_t ino, uint32_t mode, int64_t ts_ns)
{
	return (struct inode){
		.ino = ino,
		.mode = mode,
		.nlink = 1, /* of a directory: subdirectories are not counted */
		.atime_ns = ts_ns,
		.mtime_ns = ts_ns,
		.ctime_ns = ts_ns,
		.version = 1,
	};
}

static enum rfs_err load(struct answer *a, uint64_t ino, struct inode *inode)
{
	struct past past;
	struct kv *kv;

	if (pastino_is_fixed(ino)) {
		*inode = make_up(ino, INODE_TYPE_DIR | 0555, a->meta.ts_ns);
		return RFS_ERR_OK;
	}
	enum rfs_err err = past_open(&past, &a->kv, ino, &kv);

	if (err)
		return err;
	if (pastino_own(ino) != PASTINO_LINK)
		return inode_load(kv, pastino_own(ino), inode);
	*inode = make_up(ino, INODE_TYPE_SYMLINK | 0777, past.moment.ts_ns);
	inode->size_bytes = strlen(path_of(&past.moment, a->text));
	return RFS_ERR_OK;
}

static enum rfs_err give_attr(struct answer *a, uint64_t ino)
{
	struct inode inode;
	enum rfs_err err = load(a, ino, &inode);

	if (err)
		return err;
	distributed_fs__file_attr__init(&a->attr);
	convert_attr(&inode, &a->attr);
	a->attr.ino = ino;
	a->reply.attr = &a->attr;
	return RFS_ERR_OK;
}

static enum rfs_err give_target(struct answer *a)
{
	struct inode link;
	enum rfs_err err = load(a, a->asked->ino, &link);

	a->reply.data =
		(ProtobufCBinaryData){strlen(a->text), (uint8_t *)a->text};
	return err;
}

/* --- times --- */

/* False: this node has no cluster clock. */
static bool read_clock(const struct storaged *s, struct interval *now)
{
	struct clock_sample clock;

	if (!s->clock || clockpage_read(s->clock, &clock) != RFS_ERR_OK)
		return false;
	*now = clock_sample_at(&clock, clock_raw_ns());
	return !interval_is_empty(*now);
}

/* People take times from the system clock. -1: not known. */
static int64_t clock_error_ns(const struct storaged *s)
{
	const int64_t before_ns = clock_wall_ns();
	struct interval now;

	if (!read_clock(s, &now))
		return -1;
	const int64_t ahead_ns = units_add_sat(now.high_ns, -before_ns);
	const int64_t behind_ns = units_add_sat(clock_wall_ns(), -now.low_ns);

	return ahead_ns > behind_ns ? ahead_ns : behind_ns;
}

static enum rfs_err not_in_window(struct answer *a, const char *reason,
				  int64_t limit_ns)
{
	char time[TIME_BYTES];

	snprintf(a->text, sizeof(a->text), "%s %s", reason,
		 format_time(limit_ns, time));
	return RFS_ERR_NOENT;
}

static enum rfs_err explain_absence(struct answer *a)
{
	const int64_t oldest_ns = history_oldest_ns(&a->kv, &a->meta);

	if (!oldest_ns)
		return not_found(a, "earlier times are not kept; see raftfs "
				    "snapshot window");
	return not_in_window(a, "the window begins at", oldest_ns);
}

/* A time after the last entry needs one more entry, once. So does a relative
 * time without a clock: the stamp of that entry is the present. */
static enum rfs_err find_by_time(struct answer *a, struct moment *moment,
				 int64_t *at_ns)
{
	const bool had_entry = a->request->tries > 0;
	struct interval now;

	if (a->asked->at_ns == 0 && !a->asked->at_relative)
		return not_found(a, "not a time");
	if (had_entry || !read_clock(a->request->s, &now))
		now.low_ns = a->meta.ts_ns - 1;
	else if (now.low_ns < a->meta.ts_ns)
		now.low_ns = a->meta.ts_ns;
	*at_ns = units_add_sat(a->asked->at_ns,
			       a->asked->at_relative ? now.low_ns : 0);
	enum rfs_err err = history_find(&a->kv, &a->meta, *at_ns, moment);

	if (!had_entry && a->asked->at_relative && now.low_ns < a->meta.ts_ns)
		err = RFS_ERR_BUSY;
	if (err == RFS_ERR_BUSY && had_entry)
		return not_in_window(a, "in the future: cluster time is",
				     a->meta.ts_ns);
	a->needs_entry = err == RFS_ERR_BUSY;
	return err == RFS_ERR_NOENT ? explain_absence(a) : err;
}

/* --- moments --- */

/* The next one of a->moments. at_ns: the time that was asked for, or 0. */
static void give_moment(struct answer *a, int64_t at_ns)
{
	const size_t i = a->reply.n_snapshots++;
	DistributedFs__Snapshot *to = &a->snapshots[i];
	struct moment *moment = &a->moments[i];

	distributed_fs__snapshot__init(to);
	to->name = moment->name;
	to->root = pastino_make(moment->tag, INODE_ROOT);
	to->index = moment->index;
	to->ts_ns = moment->ts_ns;
	to->at_ns = at_ns;
	if (moment->changed_ns && moment->changed_ns <= at_ns)
		to->behind_ns = at_ns - moment->changed_ns + 1;
	to->clock_error_ns = at_ns ? clock_error_ns(a->request->s) : -1;
	a->snapshot_list[i] = to;
}

/* By the time that is given, else by name. */
static enum rfs_err find_moment(struct answer *a, bool by_time)
{
	const struct bytes name = {a->asked->name.data, a->asked->name.len};
	int64_t at_ns = 0;
	enum rfs_err err = by_time ? find_by_time(a, a->moments, &at_ns)
				   : moment_by_name(&a->kv, name, a->moments);

	if (err == RFS_ERR_NOENT && !by_time)
		return not_found(a, "there is no such snapshot");
	if (!err)
		give_moment(a, at_ns);
	return err;
}

/* The cookie is the time of the last one. */
static enum rfs_err give_snapshots(struct answer *a)
{
	int64_t ts_ns = (int64_t)a->asked->cookie;

	while ((ts_ns = moment_after(&a->kv, KEY_NAMED, ts_ns)) &&
	       a->reply.n_snapshots < PAGE_MAX &&
	       moment_load(&a->kv, ts_ns, &a->moments[a->reply.n_snapshots]) ==
		       RFS_ERR_OK)
		give_moment(a, 0);
	a->reply.end = ts_ns == 0;
	return a->kv.failed;
}

static enum rfs_err give_history(struct answer *a)
{
	const struct meta_history *history = &a->meta.history;

	distributed_fs__history__init(&a->history);
	a->history.window_ns = history->window_ns;
	a->history.step_ns = history->step_ns;
	a->history.oldest_ns = history_oldest_ns(&a->kv, &a->meta);
	a->history.snapshots = history->snapshot_count;
	a->history.kept_bytes = history->kept_bytes;
	a->reply.history = &a->history;
	a->reply.raft_index = a->meta.applied_index;
	return give_snapshots(a);
}

/* The caller gets the root, and with it a ticket. */
static enum rfs_err give_found(struct answer *a)
{
	enum rfs_err err = find_moment(a, a->asked->name.len == 0);

	return err ? err : give_attr(a, a->snapshots[0].root);
}

/* --- directories --- */

static enum rfs_err look_up(struct answer *a)
{
	const uint64_t dir = a->asked->ino;
	char path[PATH_BYTES];

	if (asks_for(a->asked, "."))
		return give_attr(a, dir);
	if (asks_for(a->asked, ".."))
		return give_attr(a,
				 dir == PASTINO_TOP ? INODE_ROOT : PASTINO_TOP);
	if (dir == PASTINO_TOP) {
		for (size_t i = 0; i < TOP_NAMES; i++)
			if (asks_for(a->asked, top_names[i].name))
				return give_attr(a, top_names[i].ino);
		return RFS_ERR_NOENT;
	}
	enum rfs_err err = find_moment(a, dir == PASTINO_AT);

	if (err)
		return err;
	if (dir == PASTINO_AT && !asks_for(a->asked, path_of(a->moments, path)))
		return give_attr(a,
				 pastino_make(a->moments[0].tag, PASTINO_LINK));
	return give_attr(a, a->snapshots[0].root);
}

static void give_name(struct answer *a, const char *name, uint64_t ino,
		      uint64_t cookie)
{
	struct client *client = a->request->client;
	DistributedFs__DirEntry *entry = &a->entries[a->reply.n_entries];

	distributed_fs__dir_entry__init(entry);
	entry->name = (char *)name;
	entry->ino = ino;
	entry->mode = INODE_TYPE_DIR;
	entry->cookie = cookie;
	entry->ticket = reach_list(a->request->s->reach, &client->who,
				   &client->reached, ino);
	a->entry_list[a->reply.n_entries++] = entry;
}

/* Times are not listed: find(1) would walk the tree once for each step. */
static enum rfs_err list(struct answer *a)
{
	a->reply.end = true;
	if (a->asked->ino == PASTINO_TOP)
		for (uint64_t i = a->asked->cookie; i < TOP_NAMES; i++)
			give_name(a, top_names[i].name, top_names[i].ino,
				  i + 1);
	if (a->asked->ino != PASTINO_SNAPSHOTS)
		return RFS_ERR_OK;
	enum rfs_err err = give_snapshots(a);

	for (size_t i = 0; i < a->reply.n_snapshots; i++)
		give_name(a, a->snapshots[i].name, a->snapshots[i].root,
			  (uint64_t)a->snapshots[i].ts_ns);
	a->reply.n_snapshots = 0;
	return err;
}

/* --- requests --- */

static enum rfs_err fill(struct answer *a)
{
	const bool is_dir = pastino_is_fixed(a->asked->ino);

	switch (a->asked->op) {
	case DISTRIBUTED_FS__FILE_OP__OP_SNAPSHOTS:
		return give_history(a);
	case DISTRIBUTED_FS__FILE_OP__OP_FIND_MOMENT:
		return give_found(a);
	case DISTRIBUTED_FS__FILE_OP__OP_GETATTR:
		return give_attr(a, a->asked->ino);
	case DISTRIBUTED_FS__FILE_OP__OP_LOOKUP:
		return is_dir ? look_up(a) : RFS_ERR_NOTDIR;
	case DISTRIBUTED_FS__FILE_OP__OP_READDIR:
		return is_dir ? list(a) : RFS_ERR_NOTDIR;
	case DISTRIBUTED_FS__FILE_OP__OP_READLINK:
		return is_dir ? RFS_ERR_INVALID : give_target(a);
	case DISTRIBUTED_FS__FILE_OP__OP_GETXATTR:
		return RFS_ERR_NODATA;
	case DISTRIBUTED_FS__FILE_OP__OP_LISTXATTR:
		return RFS_ERR_OK;
	default:
		return is_dir ? RFS_ERR_ISDIR : RFS_ERR_INVALID;
	}
}

static void on_entry(void *ctx, enum rfs_err err,
		     const struct store_result *result)
{
	struct request *request = ctx;

	(void)result;
	request->tries++;
	if (err)
		request_fail(request, RFS_ERR_NO_QUORUM, NULL);
	else
		pastdirs_answer(request);
}

void pastdirs_answer(struct request *request)
{
	static const struct command noop = {.op = COMMAND_NOOP};
	struct storaged *s = request->s;
	struct answer a = {
		.request = request,
		.asked = request->message,
		.reply = DISTRIBUTED_FS__FILE_REPLY__INIT,
	};
	enum rfs_err err = state_begin_read(s->state, &a.kv);

	a.reply.snapshots = a.snapshot_list;
	a.reply.entries = a.entry_list;
	if (!err) {
		err = meta_load(&a.kv, &a.meta);
		if (!err)
			err = fill(&a);
		state_end_read(s->state, &a.kv);
	}
	if (a.needs_entry)
		submit_command(s->submit, &noop, on_entry, request);
	else if (err)
		request_fail(request, err, a.text[0] ? a.text : NULL);
	else
		request_reply(request, &a.reply);
}

bool pastdirs_have(uint64_t ino)
{
	return pastino_is_fixed(ino) ||
	       (pastino_is(ino) && pastino_own(ino) == PASTINO_LINK);
}

bool pastdirs_is_entrance(const DistributedFs__FileRequest *asked)
{
	return asked->ino == INODE_ROOT &&
	       asked->op == DISTRIBUTED_FS__FILE_OP__OP_LOOKUP &&
	       asked->view == 0 && asks_for(asked, PASTINO_TOP_NAME);
}

enum rfs_err pastdirs_enter(struct kv *kv, struct inode *top)
{
	struct meta meta;
	enum rfs_err err = meta_load(kv, &meta);

	if (err)
		return err;
	if (!meta.history.snapshot_count && !meta.history.window_ns)
		return RFS_ERR_NOENT;
	*top = make_up(PASTINO_TOP, INODE_TYPE_DIR | 0555, meta.ts_ns);
	return RFS_ERR_OK;
}
