/* Answers reads of /.raftfs from the records of snapshots and recovery
 * points. */
#include "storaged/server/snapshot_dirs.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/os/clock.h"
#include "common/pastino.h"
#include "common/units.h"
#include "storaged/request/remote.h"
#include "storaged/request/convert.h"
#include "storaged/core/time/entrytime.h"
#include "storaged/core/snapshot/history.h"
#include "storaged/core/snapshot/past.h"
#include "storaged/core/snapshot/timetravel.h"
#include "storaged/data/snapshot_sizes.h"
#include "storaged/disk/state.h"
#include "storaged/time/leadertime.h"
#include "storaged/log/submit.h"

#define PAGE_MAX   64u	 /* snapshots in one answer */
#define PASSES_MAX 1024u /* those that a remote client does not see, too */
#define TIME_BYTES 48
#define PATH_BYTES (sizeof("../snapshots/") + INODE_NAME_MAX)

struct answer {
	const struct snapshot_dirs_deps *deps;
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
	struct timetravel_answer found; /* by a time */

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

static uint64_t root_of(const struct request *request)
{
	return request->client->remote ? request->root : INODE_ROOT;
}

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

static enum rfs_err find_at(struct answer *a, int64_t at_ns,
			    struct timetravel_answer *found)
{
	const struct timetravel_question question = {.at_ns = at_ns,
						     .had_entry = true};

	return timetravel_find(&a->kv, &a->meta, &question, found);
}

/* From /.raftfs/at. */
static const char *path_of(struct answer *a, const struct moment *moment,
			   char path[PATH_BYTES])
{
	struct timetravel_answer found;

	if (moment->name[0])
		snprintf(path, PATH_BYTES, "../snapshots/%s", moment->name);
	else if (find_at(a, moment->time_ns, &found) == RFS_ERR_OK &&
		 found.moment.tag != moment->tag)
		snprintf(path, PATH_BYTES, SNAPSHOT_DIRS_BY_TAG "%" PRIu64,
			 moment->tag);
	else
		format_time(moment->time_ns, path);
	return path;
}

/* 0: the name that was asked for has another form. */
static uint64_t tag_asked(const DistributedFs__FileRequest *asked)
{
	const size_t skip = strlen(SNAPSHOT_DIRS_BY_TAG);
	uint64_t tag = 0;

	if (asked->name.len <= skip ||
	    memcmp(asked->name.data, SNAPSHOT_DIRS_BY_TAG, skip) != 0)
		return 0;
	for (size_t i = skip; i < asked->name.len; i++) {
		const unsigned int digit = asked->name.data[i] - (unsigned)'0';

		if (digit > 9 || tag > PASTINO_TAG_MAX)
			return 0;
		tag = tag * 10 + digit;
	}
	return tag;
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

/* One of these directories or links, or the root of a tree. */
static enum rfs_err load(struct answer *a, uint64_t ino, struct inode *inode)
{
	struct past past;
	struct kv *kv;

	if (pastino_is_fixed(ino)) {
		*inode = make_up(ino, INODE_TYPE_DIR | 0555,
				 meta_time_ns(&a->meta));
		return RFS_ERR_OK;
	}
	enum rfs_err err = past_open(&past, &a->kv, ino, &kv);

	if (err)
		return err;
	if (past.is_forgotten)
		return RFS_ERR_NOENT;
	if (pastino_own(ino) != PASTINO_LINK)
		return inode_load(kv, root_of(a->request), inode);
	*inode = make_up(ino, INODE_TYPE_SYMLINK | 0777, past.moment.time_ns);
	inode->size_bytes = strlen(path_of(a, &past.moment, a->text));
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

/* Mounts may cache the directories that lead to the snapshots (V22). */
static enum rfs_err give_virtual(struct answer *a, uint64_t ino)
{
	if (ino == PASTINO_TOP || ino == PASTINO_SNAPSHOTS)
		request_confirm(a->request, 0, a->meta.applied_index);
	return give_attr(a, ino);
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

/* File time. False: this node has no bound for the timeline. */
static bool read_clock(const struct answer *a, struct interval *now)
{
	const struct snapshot_dirs_deps *deps = a->deps;
	const struct meta *meta = &a->meta;
	struct clock_sample clock;

	if (!runtime_read_clock(deps->rt, &clock))
		return false;
	*now = clock_sample_at(&clock, clock_raw_ns());
	if (interval_is_empty(*now))
		return false;
	now->low_ns = filetime_at(meta->filetime, meta->ts_ns, now->low_ns);
	now->high_ns = filetime_at(meta->filetime, meta->ts_ns, now->high_ns);
	return true;
}

/* People take times from the system clock. -1: not known. */
static int64_t clock_error_ns(const struct answer *a)
{
	const struct snapshot_dirs_deps *deps = a->deps;
	const int64_t before_ns = clock_wall_ns();
	struct interval now;

	if (!read_clock(a, &now))
		return leadertime_errors(deps->leadertime).system_ns;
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
	const int64_t oldest_ns = timetravel_oldest_ns(&a->kv, &a->meta);

	if (!oldest_ns)
		return not_found(a, "earlier times are not kept; see raftfs "
				    "snapshot window");
	return not_in_window(a, "the window begins at", oldest_ns);
}

/* The present on the scale of the moments. A relative time needs an entry if
 * this is before the last one. */
static int64_t present_ns(const struct answer *a)
{
	const int64_t last_ns = history_time_ns(&a->meta);
	struct interval now;

	if (a->request->tries > 0 || !read_clock(a, &now))
		return last_ns - 1;
	now.low_ns =
		units_add_sat(now.low_ns, last_ns - meta_time_ns(&a->meta));
	return now.low_ns > last_ns ? now.low_ns : last_ns;
}

/* A time after the last entry needs one more entry, once. So does a relative
 * time without a clock: the time of that entry is the present. */
static enum rfs_err find_by_time(struct answer *a, int64_t *at_ns)
{
	const int64_t last_ns = history_time_ns(&a->meta);
	const int64_t now_ns = present_ns(a);
	struct timetravel_question question = {
		.at_ns = units_add_sat(a->asked->at_ns,
				       a->asked->at_relative ? now_ns : 0),
		.relative = a->asked->at_relative,
		.had_entry = a->request->tries > 0,
	};

	if (a->asked->at_ns == 0 && !question.relative)
		return not_found(a, "not a time");
	enum rfs_err err =
		timetravel_find(&a->kv, &a->meta, &question, &a->found);

	if (!question.had_entry && question.relative && now_ns < last_ns)
		err = RFS_ERR_BUSY;
	if (err == RFS_ERR_BUSY && question.had_entry)
		return not_in_window(a, "in the future: cluster time is",
				     last_ns);
	a->needs_entry = err == RFS_ERR_BUSY;
	a->moments[0] = a->found.moment;
	*at_ns = question.at_ns;
	return err == RFS_ERR_NOENT ? explain_absence(a) : err;
}

/* --- moments --- */

static void give_accuracy(struct answer *a, DistributedFs__Snapshot *to)
{
	const struct leadertime_errors errors =
		leadertime_errors(a->deps->leadertime);
	const int64_t error_ns = clock_error_ns(a);
	struct timetravel_answer *found = &a->found;
	/* Up to this size, the offset of then is part of the errors of now. */
	const int64_t more_ns =
		found->offset_ns -
		(found->doubt > TIMETRAVEL_SLEWING
			 ? 0
			 : entrytime_unslewed_ns(&a->meta.filetime));

	if (error_ns >= 0)
		to->clock_error_ns = units_add_sat(error_ns, more_ns);
	if (errors.reference_ns >= 0)
		to->reference_error_ns =
			units_add_sat(errors.reference_ns, more_ns);
	/* The log may not have begun the correction yet. */
	timetravel_doubt(found, TIMETRAVEL_SLEWING, errors.wrong_ns);
	to->behind_ns = found->behind_ns;
	to->doubt = found->doubt;
	to->doubt_ns = found->doubt ? found->offset_ns : 0;
}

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
	to->ts_ns = moment->time_ns;
	to->stamp_ns = moment->ts_ns;
	to->end_stamp_ns = moment->end_ns;
	to->at_ns = at_ns;
	to->clock_error_ns = -1;
	if (at_ns)
		give_accuracy(a, to);
	a->snapshot_list[i] = to;
}

static enum rfs_err check_found(struct answer *a, const struct moment *moment)
{
	switch (remote_view_of(a->request, &a->kv, moment->tag)) {
	case REMOTE_SEES:
		break;
	case REMOTE_OTHER_EXPORT:
		return not_found(a,
				 "this client's directory did not exist "
				 "then, or had another path: look on a node");
	case REMOTE_NOT_ADMITTED:
		return not_found(a, "this client was admitted after that time: "
				    "look on a node");
	}
	return (a->asked->flags & DISTRIBUTED_FS__MOMENT_FLAG__MOMENT_PUBLIC) &&
			       past_is_private(&a->meta, moment)
		       ? RFS_ERR_PERM
		       : RFS_ERR_OK;
}

/* By the time that is given, else by name. */
static enum rfs_err find_moment(struct answer *a, bool by_time)
{
	const struct bytes name = {a->asked->name.data, a->asked->name.len};
	const uint64_t tag = tag_asked(a->asked);
	int64_t at_ns = 0;
	enum rfs_err err;

	if (!by_time)
		err = moment_by_name(&a->kv, name, a->moments);
	else if (tag)
		err = moment_by_tag(&a->kv, tag, a->moments);
	else
		err = find_by_time(a, &at_ns);
	if (err == RFS_ERR_NOENT && !by_time && tag &&
	    a->asked->op == DISTRIBUTED_FS__FILE_OP__OP_FIND_MOMENT)
		return find_moment(a, true);
	if (err == RFS_ERR_NOENT && !by_time)
		return not_found(a, "there is no such snapshot");
	if (!err)
		err = check_found(a, a->moments);
	if (!err)
		give_moment(a, at_ns);
	return err;
}

/* Those after this stamp. If the page ends early, reply.value is the stamp to
 * go on after. */
static enum rfs_err give_snapshots(struct answer *a, enum key_kind set,
				   int64_t ts_ns)
{
	for (uint32_t passed = 1; (ts_ns = moment_after(&a->kv, set, ts_ns)) &&
				  a->reply.n_snapshots < PAGE_MAX;
	     passed++) {
		struct moment *moment = &a->moments[a->reply.n_snapshots];

		if (moment_of_member(&a->kv, set, ts_ns, moment) != RFS_ERR_OK)
			break;
		if (remote_view_of(a->request, &a->kv, moment->tag) ==
		    REMOTE_SEES)
			give_moment(a, 0);
		if (passed == PASSES_MAX) {
			a->reply.value = (uint64_t)ts_ns;
			break;
		}
	}
	a->reply.end = ts_ns == 0;
	return a->kv.failed;
}

/* The cookie INT64_MAX asks for no snapshot at all. */
static int64_t listed_up_to(const struct answer *a)
{
	return a->asked->cookie == INT64_MAX ? INT64_MAX
					     : a->asked->after_stamp_ns;
}

static enum rfs_err give_history(struct answer *a, enum key_kind set,
				 int64_t after_ns)
{
	const struct meta_history *history = &a->meta.history;

	distributed_fs__history__init(&a->history);
	a->history.window_ns = history->window_ns;
	a->history.step_ns = history->step_ns;
	a->history.is_default = history_is_default(&a->meta);
	a->history.window_bytes =
		snapshot_sizes_of_window(a->deps->sizes, &a->kv).bytes;
	a->history.limit_bytes = history->limit_bytes;
	a->history.oldest_ns = timetravel_oldest_ns(&a->kv, &a->meta);
	a->history.snapshots = history->snapshot_count;
	a->history.kept_bytes = history->kept_bytes;
	a->reply.history = &a->history;
	a->reply.raft_index = a->meta.applied_index;
	const enum rfs_err err = give_snapshots(a, set, after_ns);

	if (history->snapshot_count || moment_after(&a->kv, KEY_EXPIRING, 0))
		snapshot_sizes_fill(a->deps->sizes, a->asked->count_from_index,
				    &a->reply);
	return err;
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
				return give_virtual(a, top_names[i].ino);
		return RFS_ERR_NOENT;
	}
	enum rfs_err err = find_moment(a, dir == PASTINO_AT);

	if (err)
		return err;
	if (dir == PASTINO_AT &&
	    !asks_for(a->asked, path_of(a, a->moments, path)))
		return give_attr(a,
				 pastino_make(a->moments[0].tag, PASTINO_LINK));
	if (dir == PASTINO_SNAPSHOTS && moment_is_snapshot(a->moments))
		request_confirm(a->request, a->moments[0].index,
				a->meta.applied_index);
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
	entry->ticket = client->remote ? remote_ticket(a->request, ino)
				       : ticketing_list(a->deps->ticketing,
							&client->who,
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
	enum rfs_err err =
		give_snapshots(a, KEY_NAMED, (int64_t)a->asked->cookie);

	for (size_t i = 0; i < a->reply.n_snapshots; i++)
		give_name(a, a->snapshots[i].name, a->snapshots[i].root,
			  (uint64_t)a->moments[i].ts_ns);
	a->reply.n_snapshots = 0;
	return err;
}

/* --- requests --- */

static enum rfs_err fill(struct answer *a)
{
	const bool is_dir = pastino_is_fixed(a->asked->ino);

	switch (a->asked->op) {
	case DISTRIBUTED_FS__FILE_OP__OP_SNAPSHOTS:
		return give_history(a, KEY_NAMED, listed_up_to(a));
	case DISTRIBUTED_FS__FILE_OP__OP_UNDO_POINTS:
		return give_history(a, KEY_EXPIRING, a->asked->after_stamp_ns);
	case DISTRIBUTED_FS__FILE_OP__OP_FIND_MOMENT:
		return give_found(a);
	case DISTRIBUTED_FS__FILE_OP__OP_GETATTR:
		return give_virtual(a, a->asked->ino);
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

static void answer_request(struct request *request);

static void on_entry(void *ctx, enum rfs_err err,
		     const struct machine_result *result)
{
	struct request *request = ctx;

	(void)result;
	request->tries++;
	if (err)
		request_fail(request, RFS_ERR_NO_QUORUM, NULL);
	else
		answer_request(request);
}

static void answer_request(struct request *request)
{
	static const struct command noop = {.op = COMMAND_NOOP};
	const struct snapshot_dirs_deps *deps = request->owner;
	struct answer a = {
		.deps = deps,
		.request = request,
		.asked = request->message,
		.reply = DISTRIBUTED_FS__FILE_REPLY__INIT,
	};

	if (a.asked->op == DISTRIBUTED_FS__FILE_OP__OP_FIND_MOMENT &&
	    a.asked->name.len == 0 &&
	    leadertime_await(deps->leadertime, request, answer_request))
		return;
	enum rfs_err err = state_begin_read(deps->state, &a.kv);

	a.reply.snapshots = a.snapshot_list;
	a.reply.entries = a.entry_list;
	if (!err) {
		err = meta_load(&a.kv, &a.meta);
		if (!err)
			err = remote_check(request, &a.kv);
		if (!err)
			err = fill(&a);
		state_end_read(deps->state, &a.kv);
	}
	if (a.needs_entry)
		submit_command(deps->submit, &noop, on_entry, request);
	else if (err)
		request_fail(request, err, a.text[0] ? a.text : NULL);
	else
		request_reply(request, &a.reply);
}

void snapshot_dirs_answer(struct snapshot_dirs_deps *deps,
			  struct request *request)
{
	request->owner = deps;
	answer_request(request);
}

bool snapshot_dirs_have(uint64_t ino)
{
	return pastino_is_fixed(ino) ||
	       (pastino_is(ino) && pastino_own(ino) == PASTINO_LINK);
}

bool snapshot_dirs_is_entrance(const struct request *request)
{
	const DistributedFs__FileRequest *asked = request->message;

	return asked->ino == root_of(request) &&
	       asked->op == DISTRIBUTED_FS__FILE_OP__OP_LOOKUP &&
	       asked->view == 0 && asks_for(asked, PASTINO_TOP_NAME);
}

enum rfs_err snapshot_dirs_enter(struct kv *kv, struct inode *top)
{
	struct meta meta;
	enum rfs_err err = meta_load(kv, &meta);

	if (err)
		return err;
	if (!meta.history.snapshot_count && !meta.history.window_ns)
		return RFS_ERR_NOENT;
	*top = make_up(PASTINO_TOP, INODE_TYPE_DIR | 0555, meta_time_ns(&meta));
	return RFS_ERR_OK;
}
