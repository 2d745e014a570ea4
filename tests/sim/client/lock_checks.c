/* Claims of locks and outcomes of changes, compared with what happened. */
#include "tests/sim/client/lock_checks.h"

#include <inttypes.h>
#include <string.h>

#include "common/check.h"
#include "storaged/core/query.h"
#include "storaged/core/session/expired.h"
#include "storaged/core/session/locks.h"
#include "storaged/core/session/program_locks.h"

/* Read the committed state. False: no node has it now. */
static bool begin_read(struct world *world, uint32_t *node, struct kv *kv)
{
	for (*node = 0; *node < world->node_count; ++*node)
		if (port_node_is_caught_up(world, *node))
			return port_node_begin_read(world, *node, kv);
	return false;
}

/* --- locks --- */

static bool covers(const struct lock *lock, uint32_t byte)
{
	return lock->first <= byte && byte <= lock->last;
}

static bool believes(const struct lock_checks *checks,
		     const struct lock_claim *claim, uint32_t byte)
{
	const struct library *library = claim->library;
	const uint64_t fence =
		fences_get(&library->fences, checks->inos[claim->file]);
	const bool reclaims = library->options.before_session != NULL;

	return claim->has[byte] && fence != 0 &&
	       library_session(library) == fence &&
	       (reclaims || fence == claim->session);
}

static const struct lock_claim *find_rival(const struct lock_checks *checks,
					   const struct lock_claim *claim,
					   uint32_t byte, bool exclusive)
{
	const struct lock_claim *other;

	DL_FOREACH (checks->claims, other)
		if (other != claim && other->file == claim->file &&
		    (exclusive || other->grant[byte] != 0) &&
		    believes(checks, other, byte))
			break;
	return other;
}

static void check_holder(const struct lock_checks *checks,
			 const struct lock_claim *claim, uint32_t byte)
{
	const struct lock_claim *rival =
		believes(checks, claim, byte)
			? find_rival(checks, claim, byte,
				     claim->grant[byte] != 0)
			: NULL;

	if (rival != NULL)
		world_violate(checks->world, 0, "two holders",
			      "%s in session %" PRIu64 " and %s in session "
			      "%" PRIu64 " have byte %u of inode %" PRIu64,
			      claim->library->options.name, claim->session,
			      rival->library->options.name, rival->session,
			      byte, checks->inos[claim->file]);
	if (claim->is_taken[byte] && believes(checks, claim, byte))
		world_violate(checks->world, 0, "taken-lock",
			      "%s goes on with byte %u of inode %" PRIu64
			      ", which another program has had",
			      claim->library->options.name, byte,
			      checks->inos[claim->file]);
}

/* A grant that is heard after the end of its session may be the older one. */
static void take_from_others(struct lock_checks *checks,
			     const struct lock_claim *claim, uint32_t byte)
{
	struct lock_claim *other;

	if (!believes(checks, claim, byte))
		return;
	DL_FOREACH (checks->claims, other)
		other->is_taken[byte] |=
			other != claim && other->file == claim->file &&
			(claim->grant[byte] != 0 || other->grant[byte] != 0);
}

/* Another program could get the lock, even if none asks for it now. */
static void check_session(const struct lock_checks *checks,
			  const struct lock_claim *claim)
{
	if (believes(checks, claim, 0) &&
	    lock_checks_ended_session(checks, claim->library) != 0)
		world_violate(checks->world, 0, "two holders",
			      "%s counts on session %" PRIu64
			      ", which has ended",
			      claim->library->options.name, claim->session);
}

void lock_checks_holders(const struct lock_checks *checks)
{
	const struct lock_claim *claim;

	DL_FOREACH (checks->claims, claim) {
		check_session(checks, claim);
		for (uint32_t byte = 0; byte < LOCK_BYTES; byte++)
			check_holder(checks, claim, byte);
	}
}

void lock_checks_granted(struct lock_checks *checks, struct lock_claim *claim,
			 const struct lock *lock, uint64_t session)
{
	claim->session = session;
	claim->version = ++checks->serial;
	for (uint32_t byte = 0; byte < LOCK_BYTES; byte++) {
		if (!covers(lock, byte))
			continue;
		claim->has[byte] = true;
		claim->grant[byte] = lock->exclusive ? checks->serial : 0;
		claim->is_taken[byte] = false;
		take_from_others(checks, claim, byte);
	}
	world_digest(checks->world, session ^ checks->serial << 32);
	lock_checks_holders(checks);
}

void lock_checks_asks(struct lock_checks *checks, struct lock_claim *claim,
		      const struct lock *lock, bool may_yield)
{
	if (checks->first_asker[claim->file] == NULL)
		checks->first_asker[claim->file] = claim->library;
	checks->is_contended[claim->file] |=
		checks->first_asker[claim->file] != claim->library;
	claim->version = ++checks->serial;
	for (uint32_t byte = 0; byte < LOCK_BYTES; byte++)
		if (covers(lock, byte) && !lock->exclusive)
			claim->grant[byte] = 0;
	if (may_yield)
		lock_checks_dropped(checks, claim);
}

void lock_checks_dropped(struct lock_checks *checks, struct lock_claim *claim)
{
	claim->version = ++checks->serial;
	memset(claim->has, 0, sizeof(claim->has));
	memset(claim->grant, 0, sizeof(claim->grant));
}

void lock_checks_survived(const struct lock_checks *checks,
			  const struct lock_claim *claim)
{
	const struct library *library = claim->library;
	const uint64_t ino = checks->inos[claim->file];
	bool has_any = false;

	for (uint32_t byte = 0; byte < LOCK_BYTES; byte++)
		has_any |= claim->has[byte];
	if (!has_any)
		return;
	world_cover(checks->world, COVER_LOCKS_SURVIVED);
	if (fences_get(&library->fences, ino) < claim->session ||
	    library->inflight.session.id < claim->session)
		world_violate(checks->world, 0, "lock kept",
			      "%s has lost a lock of inode %" PRIu64
			      " in a crash",
			      library->options.name, ino);
}

/* The cluster keeps the claims of only so many expired sessions. */
static bool has_left_claims(struct world *world, uint64_t session)
{
	struct expired expired;
	uint32_t node;
	struct kv kv;

	if (!begin_read(world, &node, &kv))
		return false;
	const bool has = expired_find(&kv, session, &expired);

	port_node_end_read(world, node, &kv);
	return has;
}

void lock_checks_reclaimed(struct lock_checks *checks,
			   const struct library *library, uint32_t file,
			   const struct lockcall *call, bool has_stray_heir)
{
	struct world *world = checks->world;
	struct lock_claim *claim;

	world_cover(world, call->err == RFS_ERR_OK ? COVER_LOCKS_RECLAIMED
						   : COVER_LOCKS_TAKEN);
	/* A test may have found no lock between the sessions. */
	DL_FOREACH (checks->claims, claim)
		if (claim->library == library)
			claim->version = ++checks->serial;
	if (call->err != RFS_ERR_OK && !checks->is_contended[file] &&
	    !has_stray_heir && has_left_claims(world, call->expired))
		world_violate(world, 0, "needless-loss",
			      "%s loses locks of inode %" PRIu64
			      " that nobody wanted: %s",
			      library->options.name, call->ino,
			      rfs_err_name(call->err));
}

uint64_t lock_checks_in_way(const struct lock_checks *checks,
			    const struct lock_claim *claim,
			    const struct lock *lock)
{
	for (uint32_t byte = 0; byte < LOCK_BYTES; byte++) {
		const struct lock_claim *rival =
			find_rival(checks, claim, byte, lock->exclusive);

		if (covers(lock, byte) && rival != NULL)
			return rival->version;
	}
	return 0;
}

/* --- changes --- */

uint32_t lock_checks_change(struct lock_checks *checks,
			    const struct lock_change *change)
{
	CHECK(checks->change_count < LOCK_CHANGES_MAX);
	checks->changes[checks->change_count] = *change;
	return checks->change_count++;
}

struct call *lock_checks_append(const struct lock_checks *checks,
				struct library *library, uint32_t *numbers,
				size_t count)
{
	struct call *call =
		library_call(library, DISTRIBUTED_FS__FILE_OP__OP_WRITE);

	call->mutation = true;
	call->request.ino = checks->inos[checks->changes[numbers[0]].file];
	call->request.flags = DISTRIBUTED_FS__WRITE_FLAG__WRITE_APPEND;
	call->request.data.data = (uint8_t *)numbers;
	call->request.data.len = count * sizeof(*numbers);
	return call;
}

/* `earlier` took effect before `later`. */
static void check_order(const struct lock_checks *checks,
			const struct lock_change *earlier,
			const struct lock_change *later)
{
	if (earlier->file == later->file && earlier->byte == later->byte &&
	    earlier->grant > later->grant)
		world_violate(checks->world, 0, "fenced",
			      "change %td of inode %" PRIu64 " took effect "
			      "after change %td of a later holder",
			      later - checks->changes,
			      checks->inos[later->file],
			      earlier - checks->changes);
}

void lock_checks_reported(struct lock_checks *checks, uint32_t number,
			  const struct call *call)
{
	struct lock_change *change = &checks->changes[number];

	world_trace(checks->world, 0, "change %u: %s", number,
		    rfs_err_name(call->err));
	world_digest(checks->world, (uint64_t)number << 8 | call->err);
	change->reported = true;
	change->err = call->err;
	if (call->err == RFS_ERR_STALE)
		world_violate(checks->world, 0, "outcome",
			      "change %u was acknowledged before its answer",
			      number);
	if (call->err != RFS_ERR_OK || call->reply == NULL ||
	    change->grant == 0)
		return;
	change->index = call->reply->raft_index;
	for (uint32_t i = 0; i < checks->change_count; i++) {
		const struct lock_change *other = &checks->changes[i];

		if (other->index != 0 && other->index < change->index)
			check_order(checks, other, change);
		else if (other->index > change->index)
			check_order(checks, change, other);
	}
}

static void check_outcome(const struct lock_checks *checks, uint32_t number)
{
	const struct lock_change *change = &checks->changes[number];

	if (change->appends && change->reported &&
	    change->err != RFS_ERR_UNKNOWN &&
	    change->seen != (change->err == RFS_ERR_OK))
		world_violate(checks->world, 0, "outcome",
			      "change %u ended with %s, but %s", number,
			      rfs_err_name(change->err),
			      change->seen ? "took effect" : "is missing");
}

void lock_checks_content(struct lock_checks *checks, uint32_t file,
			 const ProtobufCBinaryData *content)
{
	const struct lock_change *last[LOCK_BYTES] = {0};
	uint32_t number;

	for (size_t at = 0; at < content->len; at += sizeof(number)) {
		memcpy(&number, content->data + at, sizeof(number));
		CHECK(number < checks->change_count);
		struct lock_change *change = &checks->changes[number];

		if (change->seen)
			world_violate(checks->world, 0, "exactly once",
				      "change %u took effect twice", number);
		change->seen = true;
		if (last[change->byte] != NULL)
			check_order(checks, last[change->byte], change);
		last[change->byte] = change;
	}
	for (number = 0; number < checks->change_count; number++)
		if (checks->changes[number].file == file)
			check_outcome(checks, number);
}

/* --- leftovers --- */

void lock_checks_opened(struct lock_checks *checks, uint64_t session)
{
	CHECK(checks->session_count < LOCK_SESSIONS_MAX);
	checks->sessions[checks->session_count++] = session;
}

uint64_t lock_checks_ended_session(const struct lock_checks *checks,
				   const struct library *library)
{
	const uint64_t session = library->inflight.session.id;
	struct query_session alive;
	uint32_t node;
	struct kv kv;

	if (!begin_read(checks->world, &node, &kv))
		return 0;
	const enum rfs_err err = query_session(&kv, session, &alive);

	port_node_end_read(checks->world, node, &kv);
	return err == RFS_ERR_NO_SESSION ? session : 0;
}

void lock_checks_forgotten(const struct lock_checks *checks,
			   const struct library *library, uint32_t file)
{
	struct world *world = checks->world;
	const uint64_t session = library->inflight.session.id;
	struct query_session alive;
	uint32_t node;
	struct kv kv;

	if (session == 0 || !begin_read(world, &node, &kv))
		return;
	const bool left = locks_concern(&kv, session, checks->inos[file]) &&
			  query_session(&kv, session, &alive) == RFS_ERR_OK;

	port_node_end_read(world, node, &kv);
	if (left)
		world_violate(world, 0, "left behind",
			      "%s has forgotten inode %" PRIu64 ", where its "
			      "session %" PRIu64 " has or wants a lock",
			      library->options.name, checks->inos[file],
			      session);
}

static void check_nothing_left(const struct lock_checks *checks, uint32_t node,
			       struct kv *kv)
{
	struct query_session session;
	struct locks_record record;

	for (uint32_t i = 0; i < checks->session_count; i++)
		if (query_session(kv, checks->sessions[i], &session) !=
		    RFS_ERR_NO_SESSION)
			world_violate(checks->world, node + 1, "left behind",
				      "session %" PRIu64 " has not ended",
				      checks->sessions[i]);
	for (uint32_t file = 0; file < LOCK_FILES; file++) {
		if (locks_load(kv, checks->inos[file], &record) != RFS_ERR_OK ||
		    record.borrower != 0 || record.sharer_count > 0 ||
		    record.table.count > 0 ||
		    program_locks_rival(kv, checks->inos[file], 0, 0) != 0)
			world_violate(checks->world, node + 1, "left behind",
				      "inode %" PRIu64 " still has locks",
				      checks->inos[file]);
		locktable_fini(&record.table);
	}
}

void lock_checks_finish(const struct lock_checks *checks)
{
	struct kv kv;

	for (uint32_t node = 0; node < checks->world->node_count; node++) {
		CHECK(port_node_begin_read(checks->world, node, &kv));
		check_nothing_left(checks, node, &kv);
		port_node_end_read(checks->world, node, &kv);
	}
}
