/* Follows sessions and cached writes through the log, and judges their ends. */
#include "tests/sim/client/cache_history.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "storaged/core/query.h"

/* A command that a mount has sent. */
struct cache_attempt {
	struct cache_attempt *next;
	uint64_t seq;
	struct cache_write *write;
	uint64_t committed_index; /* 0: not yet */
};

struct cache_session {
	struct cache_session *next;
	uint64_t id;
	/* Both are the id at first. */
	uint64_t command_index; /* of its last command */
	uint64_t written_index; /* of the last one that succeeded */
	bool has_ended;
	bool keeps_answers;
	struct cache_attempt *attempts;
};

static void violate(const struct cache_history *history,
		    const struct cache_write *write, const char *invariant,
		    const char *what)
{
	world_violate(history->truth->world, 0, invariant,
		      "%s %u of queue%u to inode %ju: %s",
		      write->is_append ? "append" : "write", write->number,
		      write->mount, (uintmax_t)history->inos[write->file],
		      what);
}

static void cover_if(const struct cache_history *history, bool is_met,
		     enum coverage row)
{
	if (is_met)
		world_cover(history->truth->world, row);
}

static struct cache_session *find_session(const struct cache_history *history,
					  uint64_t id)
{
	struct cache_session *session;

	LL_SEARCH_SCALAR(history->sessions, session, id, id);
	return session;
}

/* Of a session that a mount has used. */
static struct cache_session *get_session(const struct cache_history *history,
					 uint64_t id)
{
	struct cache_session *session = find_session(history, id);

	CHECK(session != NULL);
	return session;
}

static struct cache_attempt *find_attempt(const struct cache_session *session,
					  uint64_t seq)
{
	struct cache_attempt *attempt;

	LL_SEARCH_SCALAR(session->attempts, attempt, seq, seq);
	return attempt;
}

bool cache_history_conflict(const struct cache_write *a,
			    const struct cache_write *b)
{
	return a->mount == b->mount && a->file == b->file &&
	       (a->is_append || b->is_append || a->cell == b->cell);
}

/* --- the log --- */

static void add_session(struct cache_history *history,
			const struct machine_result *result)
{
	struct cache_session *session = calloc(1, sizeof(*session));

	CHECK(session != NULL);
	session->id = result->value;
	session->command_index = session->written_index = session->id;
	session->keeps_answers = result->op == COMMAND_OPEN_KEEPER;
	LL_PREPEND(history->sessions, session);
}

static void note_ended_sessions(struct cache_history *history,
				enum command_op op)
{
	struct cache_session *session;
	struct query_session alive;

	for (session = history->sessions; session != NULL;
	     session = session->next) {
		if (session->has_ended ||
		    query_session(&history->truth->kv, session->id, &alive) ==
			    RFS_ERR_OK)
			continue;
		session->has_ended = true;
		session->keeps_answers &= op == COMMAND_EXPIRE_CLAIMING;
	}
}

static void check_commit(const struct cache_history *history,
			 const struct cache_write *write, uint64_t session)
{
	const struct cache_write *later;

	if (write->committed_index != 0 &&
	    (write->is_append || !write->is_unknown))
		violate(history, write, "exactly-once", "committed again");
	if (write->has_ended && !write->is_unknown)
		violate(history, write, "exactly-once",
			"committed after its end");
	if (write->lock_session != 0 && write->lock_session != session)
		violate(history, write, "fenced", "committed without its lock");
	if (write->barred_session != 0 && session >= write->barred_session)
		violate(history, write, "overtaken",
			"committed over another client's change");
	DL_FOREACH (write->next, later)
		if (later->committed_index != 0 &&
		    cache_history_conflict(write, later))
			violate(history, write, "write-order",
				"committed after a later one");
	cover_if(history, write->is_append, COVER_CACHE_APPENDS);
	cover_if(history, write->accepted_index < session, COVER_CACHE_CARRIED);
}

void cache_history_applied(struct cache_history *history,
			   const struct machine_result *result)
{
	struct cache_session *session = find_session(history, result->session);
	const uint64_t index = history->truth->index;

	if (command_opens_session(result->op) && result->err == RFS_ERR_OK)
		add_session(history, result);
	if (result->seq == 0)
		note_ended_sessions(history, result->op);
	if (session == NULL || result->seq == 0)
		return;
	struct cache_attempt *attempt = find_attempt(session, result->seq);

	cover_if(history, session->has_ended && result->duplicate,
		 COVER_CACHE_KEPT_ANSWERS);
	if (!session->has_ended && !result->duplicate)
		session->command_index = index;
	if (attempt == NULL || result->err != RFS_ERR_OK || result->duplicate ||
	    result->op == COMMAND_RELEASE)
		return;
	check_commit(history, attempt->write, session->id);
	attempt->write->committed_index = attempt->committed_index = index;
	session->written_index = index;
}

/* --- commands --- */

void cache_history_accepted(struct cache_history *history,
			    struct cache_write *write)
{
	write->number = ++history->write_count;
	write->accepted_index = history->truth->index;
	DL_APPEND(history->writes, write);
}

static void note_sent(const struct cache_history *history,
		      struct cache_write *write,
		      const DistributedFs__FileRequest *request)
{
	struct cache_session *session = get_session(history, request->session);
	struct cache_attempt *attempt = find_attempt(session, request->seq);

	if (attempt != NULL && attempt->write != write)
		violate(history, write, "exactly-once",
			"has the seq of another write");
	if (attempt != NULL)
		return;
	attempt = malloc(sizeof(*attempt));
	CHECK(attempt != NULL);
	*attempt = (struct cache_attempt){.seq = request->seq, .write = write};
	LL_PREPEND(session->attempts, attempt);
}

/* A node that refuses a command by itself does not look for its answer. */
static bool may_be_unknown(const struct cache_history *history,
			   const struct call *call)
{
	if (call->err == RFS_ERR_NO_SESSION)
		return !get_session(history, call->request.session)
				->keeps_answers;
	return call->reply != NULL && call->reply->raft_index == 0 &&
	       call->err != RFS_ERR_STALE;
}

void cache_history_watch(struct cache_history *history,
			 struct cache_write *write, const struct call *call)
{
	const enum saved_call_state state = saved_call_state(call->saved);

	if (call->state != CALL_DONE) {
		note_sent(history, write, &call->request);
		return;
	}
	if (state == SAVED_CALL_UNKNOWN && !may_be_unknown(history, call))
		violate(history, write, "needless-doubt",
			rfs_err_name(call->err));
	write->is_unknown |= state == SAVED_CALL_UNKNOWN;
	write->is_refused =
		call->err == RFS_ERR_NOSPC || call->err == RFS_ERR_IO;
	cover_if(history,
		 call->reply != NULL && call->reply->expired_index != 0,
		 COVER_CACHE_PROOFS);
	cover_if(history, call->is_probe && state == SAVED_CALL_DONE,
		 COVER_CACHE_PROBED_DONE);
	cover_if(history, call->is_probe && state == SAVED_CALL_UNDONE,
		 COVER_CACHE_PROBED_UNDONE);
}

void cache_history_ended(struct cache_history *history,
			 struct cache_write *write, enum rfs_err err,
			 bool stops_mount)
{
	const bool is_fenced =
		write->lock_session != 0 &&
		get_session(history, write->lock_session)->has_ended;

	write->has_ended = true;
	if (err == RFS_ERR_OK && write->committed_index == 0)
		violate(history, write, "silent-loss", "is not in the log");
	if (stops_mount &&
	    !(is_fenced || write->may_be_overtaken || write->is_unknown))
		violate(history, write, "needless-stop", rfs_err_name(err));
	if (err != RFS_ERR_OK && !stops_mount && !write->is_refused)
		violate(history, write, "missed-stop", rfs_err_name(err));
	cover_if(history, err != RFS_ERR_OK && !stops_mount,
		 COVER_CACHE_REFUSED);
	if (err == RFS_ERR_OK || (write->is_unknown && write->is_append))
		return;
	if ((write->committed_index != 0 && !write->is_unknown) ||
	    !(is_fenced || write->may_be_overtaken || write->is_refused))
		violate(history, write, "needless-loss", rfs_err_name(err));
	cover_if(history, is_fenced, COVER_CACHE_FENCED);
	cover_if(history, !is_fenced && write->barred_session != 0,
		 COVER_CACHE_OVERTAKEN);
}

/* --- a new session --- */

/* Has another mount changed the write's file between these log indexes? */
static bool has_rival(const struct cache_history *history,
		      const struct cache_write *write, uint64_t after,
		      uint64_t before)
{
	for (const struct cache_session *session = history->sessions;
	     session != NULL; session = session->next)
		for (const struct cache_attempt *other = session->attempts;
		     other != NULL; other = other->next)
			if (other->write->mount != write->mount &&
			    other->write->file == write->file &&
			    other->committed_index > after &&
			    other->committed_index < before)
				return true;
	return false;
}

/* Without the kept answers, a mount cannot recognize its own last change. */
static bool may_be_overtaken(const struct cache_history *history,
			     const struct cache_write *write,
			     const struct cache_session *ended)
{
	return !ended->keeps_answers ||
	       has_rival(history, write,
			 MAX(write->known_index, ended->written_index),
			 UINT64_MAX);
}

static bool waits_in(const struct cache_write *write, uint32_t mount,
		     uint32_t file)
{
	return !write->has_ended && write->mount == mount &&
	       write->file == file;
}

/* The writes to one file are lost together. */
void cache_history_compared(struct cache_history *history, uint32_t mount,
			    uint32_t file, uint64_t ended)
{
	const struct cache_session *session = get_session(history, ended);
	struct cache_write *write;
	bool may_lose = false;

	DL_FOREACH (history->writes, write)
		if (waits_in(write, mount, file))
			may_lose |= may_be_overtaken(history, write, session);
	DL_FOREACH (history->writes, write)
		if (waits_in(write, mount, file))
			write->may_be_overtaken |= may_lose;
}

void cache_history_opened(struct cache_history *history, uint32_t mount,
			  uint64_t ended, uint64_t session)
{
	const uint64_t contact_index =
		ended != 0 ? get_session(history, ended)->command_index : 0;
	struct cache_write *write;

	DL_FOREACH (history->writes, write)
		if (!write->has_ended && write->mount == mount &&
		    write->barred_session == 0 &&
		    has_rival(history, write,
			      MAX(write->accepted_index, contact_index),
			      session))
			write->barred_session = session;
}
