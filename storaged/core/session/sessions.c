/* The records of sessions and of their stored results. */
#include "storaged/core/session/sessions.h"

#include <string.h>

#include "common/check.h"
#include "common/units.h"
#include "storaged/core/command_fields.h"
#include "storaged/core/op_table.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/expired.h"
#include "storaged/core/session/lapsed.h"
#include "storaged/core/session/orphan_acks.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/session/locks.h"
#include "storaged/core/session/orphans.h"
#include "storaged/core/record/deferred.h"
#include "storaged/core/session/profiles.h"
#include "storaged/core/snapshot/pins.h"

#define ANSWER_MAX_BYTES (4 + 8 + 8 + 1 + 8 + 8 + INODE_IMAGE_BYTES)

#define ANSWER_EXISTED	1u
#define ANSWER_HAS_ATTR 2u

/* ---- answers --------------------------------------------------------- */

static enum rfs_err answer_decode(struct kv *kv, struct bytes value,
				  struct machine_result *result)
{
	struct reader r;
	uint8_t bits;

	reader_init(&r, value.data, value.bytes);
	result->err = (enum rfs_err)reader_u32le(&r);
	result->raft_index = reader_u64le(&r);
	result->ts_ns = (int64_t)reader_u64le(&r);
	bits = reader_u8(&r);
	result->value = reader_u64le(&r);
	result->existed = bits & ANSWER_EXISTED;
	result->has_attr = bits & ANSWER_HAS_ATTR;
	if (result->has_attr) {
		uint64_t ino = reader_u64le(&r);

		inode_read(&r, ino, &result->attr);
	}
	if (r.bad || reader_left(&r) != 0)
		return kv_corrupt(kv);
	return RFS_ERR_OK;
}

static void answer_save(struct apply *a)
{
	const struct machine_result *result = a->result;
	uint8_t image[ANSWER_MAX_BYTES];
	struct key key;
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u32le(&w, (uint32_t)result->err);
	writer_u64le(&w, result->raft_index);
	writer_u64le(&w, (uint64_t)result->ts_ns);
	writer_u8(&w, (uint8_t)((result->existed ? ANSWER_EXISTED : 0) |
				(result->has_attr ? ANSWER_HAS_ATTR : 0)));
	writer_u64le(&w, result->value);
	if (result->has_attr) {
		writer_u64le(&w, result->attr.ino);
		inode_write(&w, &result->attr);
	}
	CHECK(!w.bad);
	kv_put(a->kv, key_pair(&key, KEY_ANSWER, result->session, result->seq),
	       (struct bytes){image, writer_bytes(&w)});
}

/* Deletes the session's recorded answers with sequence numbers up to and
 * including `last`. */
static void answers_forget(struct apply *a, uint64_t session, uint64_t last)
{
	struct key key;
	struct bytes found, value;
	uint64_t seq;

	while (kv_seek(a->kv, key_pair(&key, KEY_ANSWER, session, 0), &found,
		       &value) == RFS_ERR_OK &&
	       key_is_pair(found, KEY_ANSWER, session, &seq) && seq <= last)
		kv_del(a->kv, key_pair(&key, KEY_ANSWER, session, seq));
}

/* ---- around a command ------------------------------------------------ */

/* Looks for a recorded answer to this command. Returns EXIST if that answer is
 * now the result, and NOENT if none is recorded. */
static enum rfs_err repeat_answer(struct apply *a, bool *answered)
{
	const struct command *command = a->command;
	struct key key;
	struct bytes value;
	enum rfs_err err = kv_get(
		a->kv,
		key_pair(&key, KEY_ANSWER, command->session, command->seq),
		&value);

	if (err)
		return err;
	*answered = true;
	a->result->duplicate = true;
	err = answer_decode(a->kv, value, a->result);
	return err ? err : RFS_ERR_EXIST;
}

/* Returns true if the recorded answer to this operation may be repeated after
 * its session has expired. Answers about locks, leases and delegations may not,
 * because those have ended with the session. */
static bool outlasts_session(const struct command *command)
{
	const enum command_op op = command->op;

	return command_creates_held(command) || op_class(op) == OP_CLASS_NAME ||
	       op_class(op) == OP_CLASS_INODE || op_class(op) == OP_CLASS_XATTR;
}

static enum rfs_err answer_expired(struct apply *a, bool *answered)
{
	const struct command *command = a->command;
	struct expired expired;

	if (!outlasts_session(command) ||
	    !expired_find(a->kv, command->session, &expired) ||
	    command->seq < expired.floor)
		return RFS_ERR_NO_SESSION;
	const enum rfs_err err = repeat_answer(a, answered);

	if (err != RFS_ERR_NOENT)
		return err;
	a->result->expired_index = expired.last_index;
	return RFS_ERR_NO_SESSION;
}

enum rfs_err sessions_begin(struct apply *a, struct session *session,
			    bool *answered)
{
	const struct command *command = a->command;
	uint64_t floor;
	enum rfs_err err;

	*answered = false;
	err = sessions_load(a->kv, command->session, session);
	if (err)
		return err == RFS_ERR_NO_SESSION ? answer_expired(a, answered)
						 : err;
	if (command->seq < session->floor)
		return RFS_ERR_STALE;

	err = repeat_answer(a, answered);
	if (err != RFS_ERR_NOENT)
		return err;
	floor = session->floor;
	if (command->acked_below > floor)
		floor = command->acked_below;
	if (command->seq - floor >= MACHINE_SESSION_WINDOW)
		return RFS_ERR_FULL;
	return RFS_ERR_OK;
}

void sessions_record(struct apply *a, struct session *session)
{
	uint64_t below = a->command->acked_below;
	bool dirty = false;

	answer_save(a);
	if (below > session->floor &&
	    (a->command->prunes || below - session->floor >= SESSIONS_PRUNE)) {
		answers_forget(a, session->session, below - 1);
		session->floor = below;
		dirty = true;
	}
	/* A command also renews its session. To save writes, that is done at
	 * most once in an eighth of the session's timeout. */
	if (a->ts_ns >=
	    units_add_sat(session->renewed_ts_ns, session->lease_ns / 8)) {
		session->renewed_ts_ns = a->ts_ns;
		dirty = true;
	}
	if (dirty)
		sessions_save(a->kv, session);
}

/* ---- session commands ------------------------------------------------ */

enum rfs_err sessions_open(struct apply *a)
{
	const struct command *command = a->command;
	struct session session = {
		.session = a->index,
		.node = command->node,
		.lease_ns = command->lease_ns,
		.opened_ts_ns = a->ts_ns,
		.renewed_ts_ns = a->ts_ns,
		.label_bytes = (uint32_t)command->name.bytes,
	};

	if (session.label_bytes)
		memcpy(session.label, command->name.data, session.label_bytes);
	sessions_save(a->kv, &session);
	profiles_describe(a, session.session);
	if (command->op == COMMAND_OPEN_KEEPER)
		orphan_acks_add(a, session.session);
	a->meta.session_count++;
	a->result->value = session.session;
	return RFS_ERR_OK;
}

enum rfs_err sessions_renew(struct apply *a)
{
	const enum rfs_err err = sessions_extend(a, a->command->session);
	struct expired expired;

	if (!err)
		profiles_describe(a, a->command->session);
	if (err && expired_find(a->kv, a->command->session, &expired))
		a->result->expired_index = expired.last_index;
	return err;
}

enum rfs_err sessions_keep_alive(struct apply *a)
{
	struct reader r;

	reader_init(&r, a->command->data.data, a->command->data.bytes);
	while (reader_left(&r) > 0) {
		const uint64_t session = reader_u64le(&r);
		const uint64_t index = reader_u64le(&r);
		const enum rfs_err err =
			index == 0 ? sessions_extend(a, session)
				   : orphan_acks_advance(a, session, index);

		a->result->value += err != RFS_ERR_OK;
	}
	return RFS_ERR_OK;
}

static void session_end(struct apply *a, uint64_t session)
{
	struct key key;

	orphan_acks_remove(a, session);
	locks_end_session(a, session);
	delegations_end_session(a, session);
	pins_end_session(a, session);
	orphans_end_session(a, session);
	answers_forget(a, session, UINT64_MAX);
	profiles_forget(a->kv, session);
	kv_del(a->kv, key_number(&key, KEY_SESSION, session));
	a->meta.session_count--;
}

enum rfs_err sessions_close(struct apply *a)
{
	struct session session;
	enum rfs_err err = sessions_load(a->kv, a->command->session, &session);

	if (err)
		return err;
	session_end(a, session.session);
	return RFS_ERR_OK;
}

static bool session_is_over(const struct apply *a,
			    const struct session *session)
{
	return units_add_sat(session->renewed_ts_ns, session->lease_ns) <
	       a->ts_ns;
}

/* Ends every session whose timeout has passed, and returns their number. */
static uint64_t sessions_sweep(struct apply *a)
{
	struct session session;
	struct key key;
	struct bytes found, value;
	uint64_t number = 0, ended = 0;

	while (kv_seek(a->kv, key_number(&key, KEY_SESSION, number), &found,
		       &value) == RFS_ERR_OK &&
	       key_is_number(found, KEY_SESSION, &number)) {
		if (sessions_decode(a->kv, number, value, &session))
			break;
		if (session_is_over(a, &session)) {
			session_end(a, number);
			ended++;
		}
		number++;
	}
	return ended;
}

enum rfs_err sessions_expire(struct apply *a)
{
	struct session session;
	enum rfs_err err;

	if (a->command->target == 0) {
		a->result->value = sessions_sweep(a);
		return RFS_ERR_OK;
	}
	err = sessions_load(a->kv, a->command->target, &session);
	if (err)
		return err;
	if (!session_is_over(a, &session))
		return RFS_ERR_BUSY;
	session_end(a, session.session);
	a->result->value = 1;
	return RFS_ERR_OK;
}

/* ---- ending sessions in steps ---------------------------------------- */

static bool answers_let_go(struct apply *a, uint64_t session, uint32_t budget)
{
	struct key key;
	struct bytes found, value;
	uint64_t seq;

	while (kv_seek(a->kv, key_pair(&key, KEY_ANSWER, session, 0), &found,
		       &value) == RFS_ERR_OK &&
	       key_is_pair(found, KEY_ANSWER, session, &seq)) {
		if (budget-- == 0)
			return false;
		kv_del(a->kv, key_pair(&key, KEY_ANSWER, session, seq));
	}
	return true;
}

/* Removes an ended session's records of open files (pins) and its recorded
 * answers, as far as the budget of work allows. Returns true if nothing is left
 * to remove. */
static bool let_go(struct apply *a, uint64_t session, uint32_t budget)
{
	struct expired expired;

	return orphans_let_go(a, session, &budget) &&
	       (expired_find(a->kv, session, &expired) ||
		answers_let_go(a, session, budget));
}

static void let_go_in_steps(struct apply *a, uint64_t session)
{
	struct expired expired;

	if (!expired_find(a->kv, session, &expired))
		profiles_forget(a->kv, session);
	if (!let_go(a, session, SESSIONS_REAP_BUSY))
		deferred_put(a->kv, &a->meta, DEFERRED_SESSION, session,
			     (struct bytes){0});
}

static void end_in_steps(struct apply *a, uint64_t session)
{
	struct key key;

	orphan_acks_remove(a, session);
	locks_end_session(a, session);
	delegations_end_session(a, session);
	pins_end_session(a, session);
	kv_del(a->kv, key_number(&key, KEY_SESSION, session));
	a->meta.session_count--;
	let_go_in_steps(a, session);
}

void sessions_reap(struct apply *a, uint64_t session, uint32_t budget)
{
	if (let_go(a, session, budget))
		deferred_del(a->kv, &a->meta, DEFERRED_SESSION, session);
}

static void forget_expired(struct apply *a, uint64_t session)
{
	if (expired_remove(a->kv, session))
		let_go_in_steps(a, session);
}

enum rfs_err sessions_end(struct apply *a)
{
	struct session session;
	enum rfs_err err = sessions_load(a->kv, a->command->session, &session);

	if (!err)
		end_in_steps(a, session.session);
	else
		forget_expired(a, a->command->session);
	return err;
}

/* Returns the log index of the session's last command, or of its opening if it
 * sent none. The index is taken from the recorded answers. The last answer is
 * always among them, because only a later command can delete it. */
static uint64_t last_index_of(struct kv *kv, uint64_t session)
{
	struct machine_result answer;
	struct bytes found, value;
	uint64_t seq, last_index = session;
	struct key key;
	enum rfs_err err = kv_seek(kv, key_pair(&key, KEY_ANSWER, session, 0),
				   &found, &value);

	while (!err && key_is_pair(found, KEY_ANSWER, session, &seq) &&
	       answer_decode(kv, value, &answer) == RFS_ERR_OK) {
		if (answer.raft_index > last_index)
			last_index = answer.raft_index;
		err = kv_next(kv, &found, &value);
	}
	return last_index;
}

static void keep_answers(struct apply *a, const struct session *session)
{
	uint64_t settled_index;
	struct profile profile;

	if (orphan_acks_settled(a->kv, session->session, &settled_index))
		return;
	if (profiles_find(a->kv, session->session, &profile))
		profiles_keep(a->kv, &profile, session);
	expired_add(a, session, last_index_of(a->kv, session->session));
	forget_expired(a, expired_surplus(a->kv));
}

enum rfs_err sessions_end_overdue(struct apply *a)
{
	const uint64_t target = a->command->target;
	struct session session;
	struct key key;
	struct bytes found, value;
	uint64_t number = target, ended = 0;

	while (ended < SESSIONS_OVERDUE_MAX &&
	       kv_seek(a->kv, key_number(&key, KEY_SESSION, number), &found,
		       &value) == RFS_ERR_OK &&
	       key_is_number(found, KEY_SESSION, &number) &&
	       (target == 0 || number == target) &&
	       sessions_decode(a->kv, number, value, &session) == RFS_ERR_OK) {
		if (session_is_over(a, &session)) {
			if (a->command->op != COMMAND_END_OVERDUE)
				keep_answers(a, &session);
			end_in_steps(a, number);
			ended++;
		}
		number++;
	}
	a->result->value = ended;
	return RFS_ERR_OK;
}

/* --- banning (fencing) a client --- */

enum rfs_err sessions_fence(struct apply *a)
{
	const uint64_t number = a->command->target;
	const int64_t seen_ts_ns = command_contact_ts_ns(a->command);
	struct session session;
	struct profile profile;
	const bool is_open = !sessions_load(a->kv, number, &session);

	if (!profiles_find(a->kv, number, &profile) && !is_open)
		return RFS_ERR_NOENT;
	if (profile.is_fenced)
		return RFS_ERR_EXIST;
	if (is_open && seen_ts_ns != 0 && seen_ts_ns != session.renewed_ts_ns)
		return RFS_ERR_STALE;
	profile.is_fenced = true;
	if (is_open) {
		profiles_keep(a->kv, &profile, &session);
		a->result->value = delegations_fence(a, number);
		end_in_steps(a, number);
	} else {
		profiles_save(a->kv, &profile);
		forget_expired(a, number);
	}
	lapsed_drop_session(a, number);
	return RFS_ERR_OK;
}

enum rfs_err sessions_refuse(struct apply *a)
{
	const struct command *command = a->command;

	if (!command_closes_session(command->op) &&
	    profiles_is_fenced(a->kv, command->session))
		return RFS_ERR_NOT_OWNER;
	profiles_forget(a->kv, command->session);
	return RFS_ERR_NO_SESSION;
}
