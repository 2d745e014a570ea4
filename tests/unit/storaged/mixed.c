/* All fields are drawn for every op, then those that the op has its own rules
 * for. An image has only the fields of its op. */
#include "tests/unit/storaged/mixed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "common/clone_list.h"
#include "common/locktable.h"
#include "common/pastino.h"
#include "storaged/core/batch.h"
#include "storaged/core/command_fields.h"
#include "storaged/core/op_table.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/snapshot/history.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/snapshot/past.h"
#include "tests/unit/storaged/testcatalog.h"

#define SECOND_NS     INT64_C(1000000000)
#define WINDOW_BYTES  4096u /* of compaction */
#define JOURNAL_BYTES 65536u
#define ANY_TYPE      0u
#define COUNT(array)  (sizeof(array) / sizeof((array)[0]))
#define ONE_OF(m, ...)                                                         \
	((const uint32_t[]){__VA_ARGS__})[below(                               \
		m, COUNT(((const uint32_t[]){__VA_ARGS__})))]

static uint64_t below(struct mixed *m, uint64_t limit)
{
	return prng_below(&m->prng, limit);
}

static bool one_in(struct mixed *m, uint64_t count)
{
	return below(m, count) == 0;
}

/* --- looking --- */

bool mixed_load(struct mixed *m, uint64_t ino, struct inode *inode)
{
	struct kv present = testfs_begin_read(m->fs), *kv;
	struct past past;
	const bool found = !past_open(&past, &present, ino, &kv) &&
			   !inode_load(kv, pastino_own(ino), inode);

	assert_int_equal(kv->failed, RFS_ERR_OK);
	testfs_end_read(m->fs);
	return found;
}

bool mixed_next_inode(struct mixed *m, struct inode *inode)
{
	struct kv kv = testfs_begin_read(m->fs);
	struct bytes found, value;
	struct key key;
	uint64_t ino;
	const bool any =
		!kv_seek(&kv, key_number(&key, KEY_INODE, inode->ino + 1),
			 &found, &value) &&
		key_is_number(found, KEY_INODE, &ino) &&
		!inode_load(&kv, ino, inode);

	testfs_end_read(m->fs);
	return any;
}

uint64_t mixed_past(struct mixed *m, uint64_t ino)
{
	const uint64_t last = rewriter_meta(m->r).history.last_tag;

	return pastino_make(last - below(m, (last < 5 ? last : 5) + 1), ino);
}

static bool is_held(struct mixed *m, uint64_t ino)
{
	struct kv kv = testfs_begin_read(m->fs);
	const bool held = delegations_have(&kv, m->client->hold, ino);

	testfs_end_read(m->fs);
	return held;
}

/* Now and then the number of another type, or of no inode. */
static uint64_t pick(struct mixed *m, uint32_t type)
{
	struct inode inode = {.ino = 0};
	uint64_t count = 0, ino = INODE_ROOT;

	if (one_in(m, 40))
		return 1 + below(m, rewriter_meta(m->r).next_ino);
	while (mixed_next_inode(m, &inode))
		if ((type == ANY_TYPE || inode_is(&inode, type)) &&
		    (!m->in_batch || is_held(m, inode.ino)) &&
		    one_in(m, ++count))
			ino = inode.ino;
	return ino;
}

static struct inode pick_file(struct mixed *m)
{
	struct inode file = {.ino = m->file};

	if (one_in(m, 6) || !mixed_load(m, m->file, &file) ||
	    !inode_is(&file, INODE_TYPE_REGULAR) ||
	    (m->in_batch && !is_held(m, m->file))) {
		file = (struct inode){.ino = pick(m, INODE_TYPE_REGULAR)};
		(void)mixed_load(m, file.ino, &file);
	}
	m->file = file.ino;
	return file;
}

static struct bytes pick_name(struct mixed *m)
{
	return testfs_text(drawn_names[below(m, DRAWN_NAMES)]);
}

/* Mostly one that the directory has, or one that it has not. */
static struct bytes pick_name_in(struct mixed *m, uint64_t dir, bool is_there)
{
	struct inode found;
	const char *name;

	do
		name = drawn_names[below(m, DRAWN_NAMES)];
	while (!testfs_lookup(m->fs, dir, name, &found) != is_there &&
	       !one_in(m, 10));
	return testfs_text(name);
}

/* --- fields --- */

static struct bytes draw_data(struct mixed *m, size_t bytes)
{
	for (size_t i = 0; i < bytes; i++)
		m->data[i] = (uint8_t)prng_next(&m->prng);
	return (struct bytes){m->data, bytes};
}

static void draw_content(struct mixed *m, struct command *c)
{
	const struct bytes data =
		draw_data(m, one_in(m, 4) ? below(m, 1500) : below(m, 20));

	if (one_in(m, 3)) {
		testfs_pieces(m->fs, c, data.data, data.bytes,
			      1 + data.bytes / 4);
		return;
	}
	c->data = data;
	testfs_sha256(data.data, data.bytes, c->sha256);
}

static void draw_range(struct mixed *m, struct command *c)
{
	const struct inode file = pick_file(m);
	const uint64_t size = file.size_bytes % 4096;

	c->ino = file.ino;
	c->offset = below(m, one_in(m, 2) ? size / 8 + 1 : size + 20);
	c->length = 1 + below(m, one_in(m, 2) ? 20 : size + 1);
	c->size_bytes = one_in(m, 12) ? 0 : below(m, size + 50);
	if (one_in(m, 60))
		c->offset += INODE_SIZE_MAX - 16384;
	if (one_in(m, 60))
		c->length = INODE_SIZE_MAX - c->offset;
}

static void draw_make(struct mixed *m, struct command *c)
{
	c->ino = pick(m, INODE_TYPE_DIR);
	if (c->op != COMMAND_PUT)
		c->name = pick_name_in(m, c->ino,
				       c->op == COMMAND_UNLINK ||
					       c->op == COMMAND_RMDIR);
	if (c->op == COMMAND_CREATE && !m->in_batch)
		c->flags = (uint32_t)below(m, 4);
	if (c->op == COMMAND_MAKE_UNNAMED)
		c->flags = (uint32_t)below(m, 2);
	if (c->op == COMMAND_MKNOD)
		c->mode |= ONE_OF(m, INODE_TYPE_FIFO, INODE_TYPE_REGULAR);
	if (c->op == COMMAND_SYMLINK)
		c->data = testfs_text("over there");
	if (c->op == COMMAND_PUT)
		draw_content(m, c);
	if (c->op == COMMAND_LINK)
		c->target = pick(m, ANY_TYPE);
}

/* Most directories fill up, so look for an empty one. */
static void draw_rmdir(struct mixed *m, struct command *c)
{
	struct inode dir;

	for (int tries = 0; tries < 4; tries++) {
		draw_make(m, c);
		if (!testfs_lookup(m->fs, c->ino, (const char *)c->name.data,
				   &dir) &&
		    inode_is(&dir, INODE_TYPE_DIR) && dir.size_bytes == 0)
			return;
	}
}

static void draw_rename(struct mixed *m, struct command *c)
{
	c->ino = pick(m, INODE_TYPE_DIR);
	c->target = pick(m, INODE_TYPE_DIR);
	c->name = pick_name_in(m, c->ino, true);
	c->target_name = pick_name(m);
	c->flags = ONE_OF(m, 0, 0, 0, COMMAND_NOREPLACE, COMMAND_EXCHANGE,
			  COMMAND_WHITEOUT);
	c->depth_limited = c->flags == COMMAND_WHITEOUT || one_in(m, 2);
}

static void draw_change(struct mixed *m, struct command *c)
{
	draw_range(m, c);
	if (c->op == COMMAND_WRITE || c->op == COMMAND_WRITE_SET)
		draw_content(m, c);
	if (c->op == COMMAND_WRITE && one_in(m, 5))
		c->flags = COMMAND_APPEND;
	if (c->op == COMMAND_WRITE_SET || c->op == COMMAND_SETATTR)
		c->set_mask = ONE_OF(m, 0, COMMAND_SET_MODE, COMMAND_SET_UID);
	if (c->op == COMMAND_SETATTR && one_in(m, 4))
		c->ino = pick(m, ANY_TYPE);
	else if (c->op == COMMAND_SETATTR)
		c->set_mask |= COMMAND_SET_SIZE;
	if (c->op == COMMAND_FALLOCATE)
		c->flags =
			ONE_OF(m, 0, COMMAND_PUNCH | COMMAND_KEEP_SIZE,
			       COMMAND_ZERO, COMMAND_COLLAPSE, COMMAND_INSERT);
	if (c->op == COMMAND_COPY)
		c->target = pick(m, INODE_TYPE_REGULAR);
	if (c->op == COMMAND_COPY && one_in(m, 3))
		c->target = mixed_past(m, one_in(m, 2) ? c->ino : c->target);
}

/* Cuts the content into ranges with gaps between them. */
static void draw_ranges(struct mixed *m, struct command *c)
{
	static uint8_t table[4 * COMMAND_RANGE_BYTES];
	struct writer w;

	draw_range(m, c);
	draw_content(m, c);
	c->set_mask = COMMAND_SET_MTIME;
	c->mtime_ns = m->fs->ts_ns;
	uint64_t left = command_content_bytes(c);

	if (c->piece_count > 1 || left == 0)
		return;
	writer_init(&w, table, sizeof(table));
	for (uint32_t i = 1; left > 0; i++) {
		const uint64_t bytes = i == 4 ? left : 1 + below(m, left);

		command_range_write(
			&w, (struct command_range){c->offset, (uint32_t)bytes});
		c->offset += bytes + below(m, 200);
		left -= bytes;
	}
	c->offset = 0;
	c->ranges = (struct bytes){table, writer_bytes(&w)};
}

static void draw_xattr(struct mixed *m, struct command *c)
{
	/* Owner, user 2, group, mask, others. */
	static const uint8_t acl[] = {
		2,   0,	  0,   0,   1,	 0,   7,  0,   255, 255, 255,
		255, 2,	  0,   7,   0,	 2,   0,  0,   0,   4,	 0,
		7,   0,	  255, 255, 255, 255, 16, 0,   7,   0,	 255,
		255, 255, 255, 32,  0,	 7,   0,  255, 255, 255, 255,
	};

	if (one_in(m, 3))
		m->marked = pick(m, ANY_TYPE);
	c->ino = m->marked;
	c->name = testfs_text(drawn_names[below(m, 2)]);
	/* A directory with attributes cannot be held. */
	if (c->ino == INODE_ROOT && m->left_out[COMMAND_SET_QUOTA])
		c->ino++;
	if (c->op == COMMAND_SET_ACL || one_in(m, 4))
		c->name = testfs_text(
			drawn_privileges[below(m, DRAWN_PRIVILEGES)]);
	if (c->op == COMMAND_SET_ACL && one_in(m, 4))
		c->flags = COMMAND_ACL_REMOVE;
	else if (c->op != COMMAND_REMOVEXATTR)
		c->data = one_in(m, 8) ? draw_data(m, below(m, 200))
				       : (struct bytes){acl, sizeof(acl)};
}

static void draw_pin(struct mixed *m, struct command *c)
{
	c->ino = one_in(m, 2) ? m->file : pick(m, ANY_TYPE);
}

static void draw_accessed(struct mixed *m, struct command *c)
{
	const struct inode file = pick_file(m);
	struct writer w;

	writer_init(&w, m->data, sizeof(m->data));
	writer_u64le(&w, file.ino);
	writer_u64le(&w, file.version);
	if (one_in(m, 2))
		writer_u64le(&w, below(m, 2 * (uint64_t)m->fs->ts_ns));
	c->data = (struct bytes){m->data, writer_bytes(&w)};
}

static void draw_keep_alive(struct mixed *m, struct command *c)
{
	struct writer w;

	writer_init(&w, m->data, sizeof(m->data));
	for (int i = 0; i < 3; i++) {
		writer_u64le(&w, m->client->session + below(m, 2));
		writer_u64le(&w, one_in(m, 2) ? 0 : m->fs->index + below(m, 2));
	}
	c->data = (struct bytes){m->data, writer_bytes(&w)};
}

static void draw_fence(struct mixed *m, struct command *c)
{
	c->target = m->client->session;
}

static struct lock draw_one_lock(struct mixed *m)
{
	struct lock lock = {.last = LOCKTABLE_END, .kind = LOCK_FILE};

	lock.owner = below(m, 2);
	lock.exclusive = one_in(m, 2);
	lock.ticket = one_in(m, 2) ? m->ticket : 0;
	if (one_in(m, 3))
		return lock;
	lock.kind = LOCK_RANGE;
	lock.first = below(m, 8);
	lock.last = lock.first + below(m, 8);
	return lock;
}

static void draw_locks(struct mixed *m, struct command *c)
{
	struct lock locks[3];
	const struct locktable table = {
		.locks = locks,
		.count = c->op == COMMAND_LOCK ? 1 : below(m, COUNT(locks) + 1),
	};
	struct writer w;

	if (one_in(m, 8))
		m->locked = pick(m, ANY_TYPE);
	c->ino = m->locked;
	for (size_t i = 0; i < table.count; i++)
		locks[i] = draw_one_lock(m);
	writer_init(&w, m->data, sizeof(m->data));
	locktable_write(&w, &table);
	c->data = (struct bytes){m->data, writer_bytes(&w)};
	if (c->op == COMMAND_LOCK_RESET)
		c->flags = ONE_OF(m, 0, COMMAND_LOCK_BORROWS);
	if (c->op != COMMAND_LOCK)
		return;
	c->linux_locks = m->fs->index >= m->adopt_index || one_in(m, 8);
	c->flags = ONE_OF(m, 0, COMMAND_LOCK_WAIT, COMMAND_LOCK_RELEASE,
			  COMMAND_LOCK_CANCEL);
}

/* On the file that other commands lock too. */
static void draw_locked(struct mixed *m, struct command *c)
{
	struct writer w;

	if (one_in(m, 8))
		m->locked = pick(m, ANY_TYPE);
	if (c->op == COMMAND_UNLOCK_PROGRAMS) {
		writer_init(&w, m->data, sizeof(m->data));
		writer_u64le(&w, m->locked);
		c->data = (struct bytes){m->data, writer_bytes(&w)};
		return;
	}
	c->ino = m->locked;
	if (c->op != COMMAND_LOCK_PROGRAM)
		return;
	c->flags = ONE_OF(m, COMMAND_PROGRAM_RUNS, COMMAND_PROGRAM_WRITES,
			  COMMAND_PROGRAM_WRITES | COMMAND_PROGRAM_BREAKS);
	c->target = one_in(m, 2) ? 0 : below(m, m->fs->index);
}

/* For a claim that exists, if there is one. */
static void draw_reclaim(struct mixed *m, struct command *c)
{
	struct bytes found, value;
	struct key key;

	draw_locks(m, c);
	c->flags = ONE_OF(m, 0, 0, COMMAND_LOCK_UNTOUCHED);
	c->target = m->client->session;
	struct kv kv = testfs_begin_read(m->fs);

	if (kv_seek(&kv, key_pair(&key, KEY_CLAIM, 0, 0), &found, &value) ==
		    RFS_ERR_OK &&
	    found.data[0] == KEY_CLAIM) {
		c->ino = 0;
		for (size_t i = 1; i <= sizeof(c->ino); i++)
			c->ino = c->ino << 8 | found.data[i];
		assert_true(key_is_pair(found, KEY_CLAIM, c->ino, &c->target));
	}
	testfs_end_read(m->fs);
}

static void draw_hold(struct mixed *m, struct command *c)
{
	c->ino = pick(m, INODE_TYPE_DIR);
	c->length = 4;
	if (c->hold_traits & HOLD_TREE)
		command_set_reach(c, (struct command_reach){2, 0, INODE_ROOT});
	if (c->op == COMMAND_HOLD_RECALL)
		c->target = one_in(m, 2) ? c->ino : 0;
	else if (c->op == COMMAND_AWAIT_HOLDER ||
		 c->op == COMMAND_RECALL_TO_READ)
		c->target = c->ino;
	else if (c->op == COMMAND_HOLD_NUMBERS ||
		 c->op == COMMAND_HOLD_UNUSED || c->op == COMMAND_HOLD_TURN ||
		 one_in(m, 2))
		c->target = m->client->hold;
	if (c->op == COMMAND_HOLD_TURN || c->op == COMMAND_HOLD_EMPTY)
		c->flags = (uint32_t)below(m, 2);
}

static void draw_reserve(struct mixed *m, struct command *c)
{
	struct inode dir = {.quota = 0};

	(void)testfs_getattr(m->fs, pick(m, INODE_TYPE_DIR), &dir);
	c->target = m->client->hold;
	c->flags = ONE_OF(m, 0, COMMAND_QUOTA_USER);
	c->offset = c->flags ? 1 + below(m, 2) : dir.quota;
	c->size_bytes = one_in(m, 9) ? UINT64_MAX : ONE_OF(m, 0, 1, 3000);
	c->length = one_in(m, 9) ? UINT64_MAX : below(m, 2);
}

/* Few inodes, so that most other commands pass. */
static void draw_lease(struct mixed *m, struct command *c)
{
	struct writer w;

	writer_init(&w, m->data, sizeof(m->data));
	for (uint64_t left = below(m, 3); left > 0; left--) {
		const uint64_t first = pick(m, ANY_TYPE);

		writer_u64le(&w, first);
		writer_u64le(&w, first + below(m, one_in(m, 4) ? 100 : 2));
	}
	c->data = (struct bytes){m->data, writer_bytes(&w)};
	if (c->op == COMMAND_LEASE_RETURN)
		c->flags = ONE_OF(m, 0, COMMAND_HOLD_END, COMMAND_HOLD_FILES,
				  COMMAND_HOLD_FILES | COMMAND_HOLD_END);
	else
		c->yields = c->data.bytes > COMMAND_RUN_BYTES;
}

static void draw_quota(struct mixed *m, struct command *c)
{
	c->flags = ONE_OF(m, 0, COMMAND_QUOTA_USER);
	c->target = c->flags ? 1 + below(m, 2) : pick(m, INODE_TYPE_DIR);
	c->flags |=
		ONE_OF(m, 0, 0, 0, 0, COMMAND_QUOTA_CLEAR, COMMAND_QUOTA_CLEAR,
		       COMMAND_QUOTA_KEEP_BYTES, COMMAND_QUOTA_KEEP_FILES);
	c->size_bytes = one_in(m, 3) ? 0 : below(m, 6000);
	c->length = one_in(m, 2) ? 0 : below(m, 20);
}

/* The name of an undo point to prolong, or an empty one to make a new point. */
static struct bytes pick_undo_point(struct mixed *m)
{
	static struct moment moment;
	struct kv kv = testfs_begin_read(m->fs);
	const int64_t end_ns = moment_after(&kv, KEY_EXPIRING, 0);
	const bool is_found =
		end_ns != 0 &&
		!moment_of_member(&kv, KEY_EXPIRING, end_ns, &moment);

	testfs_end_read(m->fs);
	return testfs_text(is_found && m->fs->index % 2 ? moment.name : "");
}

static void draw_other(struct mixed *m, struct command *c)
{
	const struct meta meta = rewriter_meta(m->r);

	c->lease_ns = (1 + (int64_t)below(m, 60)) * SECOND_NS;
	c->length = 1 + below(m, 4);
	c->offset = m->fs->index - below(m, m->fs->index);
	if (c->op == COMMAND_EXPIRE_SESSIONS && one_in(m, 2))
		c->target = m->client->session;
	if (c->op == COMMAND_EXPIRE_GRANT)
		c->target = one_in(m, 2) && m->fs->grant_end
				    ? m->fs->grant_end - 16
				    : below(m, meta.next_chunk);
	if (c->op == COMMAND_SETTLE)
		c->target = one_in(m, 2) ? m->fs->index : c->offset;
	if (c->op == COMMAND_SECRET)
		c->data = draw_data(m, COMMAND_SECRET_BYTES);
	if (c->op == COMMAND_SHIFT_TIME)
		c->target = meta.epoch;
	if (c->op == COMMAND_STEER_TIME) {
		const struct filetime_order order = {
			.move = (enum filetime_move)(1 + below(m, 3)),
			.serial = meta.filetime.line.serial,
			.amount_ns = (int64_t)below(m, SECOND_NS),
			.slew_ppb = -SHIFTLINE_RATE_MAX_PPB,
			.cruise_ppb = 20000,
		};

		filetime_order_encode(&order, m->data);
		c->data = (struct bytes){m->data, FILETIME_ORDER_BYTES};
		c->target = meta.epoch;
	}
	if (c->op == COMMAND_UNDO_POINT) {
		c->name = pick_undo_point(m);
		c->target = below(m, 2);
		c->lease_ns = (int64_t)below(m, 10 * SECOND_NS);
	}
	if (c->op == COMMAND_PIN_WINDOW) {
		c->target = below(m, meta.history.last_tag + 2);
		c->flags = (uint32_t)below(m, 2);
	}
	if (c->op == COMMAND_SHORTEN_WINDOW) {
		c->offset = (uint64_t)meta.ts_ns - below(m, 10 * SECOND_NS);
		c->flags = (uint32_t)below(m, 2);
	}
	if (command_sets_window(c->op)) {
		c->offset = HISTORY_STEP_MIN_NS;
		c->length = below(m, 3) * 10 * SECOND_NS;
	}
}

/* Any moments of the window, some with wrong neighbours. */
static void draw_thinning(struct mixed *m, struct command *c)
{
	struct kv kv = testfs_begin_read(m->fs);
	struct writer w;
	int64_t older_ns = 0, ts_ns = moment_after(&kv, KEY_WINDOW, 0);

	writer_init(&w, m->data, 8 * COMMAND_THINNED_BYTES);
	for (int i = 0; i < 8; i++) {
		const int64_t newer_ns = moment_after(&kv, KEY_WINDOW, ts_ns);

		if (one_in(m, 2)) {
			writer_u64le(&w, (uint64_t)older_ns + one_in(m, 8));
			writer_u64le(&w, (uint64_t)ts_ns);
			writer_u64le(&w, (uint64_t)newer_ns);
		}
		if (one_in(m, 32))
			c->offset = below(m, 4) ? (uint64_t)ts_ns : INT64_MAX;
		older_ns = ts_ns;
		ts_ns = newer_ns;
	}
	testfs_end_read(m->fs);
	c->data = (struct bytes){m->data, writer_bytes(&w)};
}

/* Few keys, so that commands meet. An odd invitation is that of a client. */
static void draw_invitation(struct mixed *m, struct command *c)
{
	const uint8_t number = (uint8_t)below(m, 3);

	memset(m->data, 0, 2 * (size_t)COMMAND_KEY_BYTES);
	m->data[0] = number;
	m->data[COMMAND_KEY_BYTES] = (uint8_t)below(m, 2);
	if (c->op == COMMAND_REDEEM)
		c->node = number % 2 ? 0 : 2;
	else
		c->name = testfs_text(number % 2 ? "client" : "");
	if (c->op == COMMAND_REVOKE || c->op == COMMAND_INVITE_EVICTING)
		c->target = m->fs->index;
	if (c->op != COMMAND_REVOKE)
		c->data = (struct bytes){m->data,
					 (c->op == COMMAND_REDEEM ? 2 : 1) *
						 (size_t)COMMAND_KEY_BYTES};
	if (c->op == COMMAND_INVITE || c->op == COMMAND_INVITE_EVICTING)
		c->lease_ns = 600 * SECOND_NS;
}

static void draw_order(struct mixed *m, struct command *c)
{
	struct kv kv = testfs_begin_read(m->fs);

	testcatalog_draw(&kv, &m->prng, c, m->data);
	testfs_end_read(m->fs);
}

static bool take_rehashed(void *ctx, uint64_t chunk,
			  const struct query_chunk *record)
{
	struct command *c = ctx;

	c->target = chunk;
	memcpy((uint8_t *)c->data.data + COMMAND_HASH_BYTES, record->sha256,
	       COMMAND_HASH_BYTES);
	return false;
}

/* As a repeat of a correction, so that the model's data keeps its hash. */
static void draw_rehash(struct mixed *m, struct command *c)
{
	static uint8_t hashes[2 * COMMAND_HASH_BYTES];
	struct kv kv = testfs_begin_read(m->fs);

	c->target = 1;
	c->data = (struct bytes){hashes, sizeof(hashes)};
	(void)!query_chunks(&kv, 0, take_rehashed, c);
	testfs_end_read(m->fs);
}

static void draw_owner(struct mixed *m, struct command *c)
{
	c->ino = pick(m, INODE_TYPE_DIR);
	c->name = testfs_text("host");
	c->target = one_in(m, 4) ? below(m, m->fs->index + 1) : 0;
}

static uint64_t or_earlier(struct mixed *m, uint64_t ino)
{
	return one_in(m, 5) ? CLONE_LIST_EARLIER + below(m, 3) : ino;
}

static void draw_clone(struct mixed *m, struct command *c)
{
	static uint8_t list[4 * CLONE_LIST_ITEM_MAX_BYTES];
	struct writer w;

	writer_init(&w, list, sizeof(list));
	for (uint64_t left = 1 + below(m, 4); left > 0; left--) {
		struct clone_list_item item = {.name = pick_name(m)};
		const uint64_t ino =
			pick(m, ONE_OF(m, INODE_TYPE_REGULAR, INODE_TYPE_DIR,
				       INODE_TYPE_SYMLINK));

		item.source =
			one_in(m, 4) ? or_earlier(m, ino) : mixed_past(m, ino);
		item.dir = or_earlier(m, pick(m, INODE_TYPE_DIR));
		clone_list_put(&w, &item);
	}
	c->data = (struct bytes){list, writer_bytes(&w)};
}

static void draw_batch(struct mixed *m, struct command *c);

static const struct choice {
	uint8_t op; /* the op number in the log */
	uint32_t weight;
	void (*draw)(struct mixed *m, struct command *c); /* NULL: see step */
} choices[] = {
	{COMMAND_NOOP, 2, draw_other},
	{COMMAND_REAP, 1, draw_other},
	{COMMAND_OPEN_SESSION, 1, draw_other},
	{COMMAND_OPEN_KEEPER, 1, draw_other},
	{COMMAND_RENEW_SESSION, 2, draw_other},
	{COMMAND_CLOSE_SESSION, 1, draw_other},
	{COMMAND_END_SESSION, 1, draw_other},
	{COMMAND_EXPIRE_SESSIONS, 2, draw_other},
	{COMMAND_END_OVERDUE, 2, draw_other},
	{COMMAND_KEEP_ALIVE, 1, draw_keep_alive},
	{COMMAND_CALL_SESSIONS, 1, draw_keep_alive},
	{COMMAND_NOTES, 1, draw_keep_alive},
	{COMMAND_FENCE, 1, draw_fence},
	{COMMAND_EXPIRE_KEEPING, 1, draw_other},
	{COMMAND_EXPIRE_CLAIMING, 3, draw_other},
	{COMMAND_GRANT, 1, draw_other},
	{COMMAND_EXPIRE_GRANT, 1, draw_other},
	{COMMAND_SETTLE, 6, draw_other},
	{COMMAND_SECRET, 1, draw_other},
	{COMMAND_INVITE, 1, draw_invitation},
	{COMMAND_REDEEM, 1, draw_invitation},
	{COMMAND_REVOKE, 1, draw_invitation},
	{COMMAND_INVITE_EVICTING, 1, draw_invitation},
	{COMMAND_SHIFT_TIME, 1, draw_other},
	{COMMAND_STEER_TIME, 1, draw_other},
	{COMMAND_SNAPSHOT, 3, draw_other},
	{COMMAND_REMOVE_SNAPSHOT, 3, draw_other},
	{COMMAND_SET_WINDOW, 1, draw_other},
	{COMMAND_DEFAULT_WINDOW, 1, draw_other},
	{COMMAND_LIMITED_WINDOW, 1, draw_other},
	{COMMAND_SHORTEN_WINDOW, 1, draw_other},
	{COMMAND_PIN_WINDOW, 1, draw_other},
	{COMMAND_FORGET, 1, draw_other},
	{COMMAND_THIN_WINDOW, 2, draw_thinning},
	{COMMAND_UNDO_POINT, 1, draw_other},
	{COMMAND_DATE_MOMENTS, 1, draw_other},
	{COMMAND_KEEP_QUOTAS, 1, draw_other},
	{COMMAND_ADOPT_BOUNDS, 4, draw_other},
	{COMMAND_SET_QUOTA, 3, draw_quota},
	{COMMAND_CREATE, 10, draw_make},
	{COMMAND_MKDIR, 3, draw_make},
	{COMMAND_MKNOD, 1, draw_make},
	{COMMAND_SYMLINK, 2, draw_make},
	{COMMAND_MAKE_UNNAMED, 1, draw_make},
	{COMMAND_PUT, 4, draw_make},
	{COMMAND_LINK, 3, draw_make},
	{COMMAND_UNLINK, 12, draw_make},
	{COMMAND_RMDIR, 8, draw_rmdir},
	{COMMAND_RENAME, 10, draw_rename},
	{COMMAND_SETATTR, 10, draw_change},
	{COMMAND_WRITE, 12, draw_change},
	{COMMAND_WRITE_SET, 4, draw_change},
	{COMMAND_WRITE_RANGES, 8, draw_ranges},
	{COMMAND_FALLOCATE, 16, draw_change},
	{COMMAND_COPY, 10, draw_change},
	{COMMAND_COMPACT, 10, NULL}, /* or RELOCATE, as the file needs */
	{COMMAND_ACCESSED, 2, draw_accessed},
	{COMMAND_SETXATTR, 3, draw_xattr},
	{COMMAND_REMOVEXATTR, 2, draw_xattr},
	{COMMAND_SET_ACL, 3, draw_xattr},
	{COMMAND_OPEN, 3, draw_pin},
	{COMMAND_RELEASE, 6, draw_pin},
	{COMMAND_LOCK, 14, draw_locks},
	{COMMAND_LOCK_BORROW, 4, draw_locks},
	{COMMAND_LOCK_RETURN, 4, draw_locks},
	{COMMAND_LOCK_RESET, 4, draw_locks},
	{COMMAND_LOCK_RECLAIM, 6, draw_reclaim},
	{COMMAND_LOCK_SHARE, 4, draw_locked},
	{COMMAND_LOCK_PROGRAM, 4, draw_locked},
	{COMMAND_UNLOCK_PROGRAMS, 1, draw_locked},
	{COMMAND_HOLD, 3, draw_hold},
	{74, 3, draw_hold},  /* hold-leased */
	{78, 3, draw_hold},  /* hold-reserving */
	{166, 3, draw_hold}, /* hold-lapsing */
	{200, 3, draw_hold}, /* hold-tree */
	{202, 3, draw_hold}, /* hold-walk */
	{218, 3, draw_hold}, /* hold-whole */
	{219, 3, draw_hold}, /* hold-guarding */
	{COMMAND_ADMIT_REMOVALS, 1, draw_hold},
	{COMMAND_AWAIT_HOLDER, 1, draw_hold},
	{COMMAND_RESERVE, 12, draw_reserve},
	{COMMAND_HOLD_NUMBERS, 6, draw_hold},
	{COMMAND_HOLD_UNUSED, 6, draw_hold},
	{COMMAND_HOLD_RECALL, 1, draw_hold},
	{COMMAND_RECALL_TO_READ, 1, draw_hold},
	{COMMAND_HOLD_TURN, 2, draw_hold},
	{COMMAND_HOLD_EMPTY, 1, draw_hold},
	{COMMAND_BATCH, 24, draw_batch},
	{COMMAND_LEASE, 2, draw_lease},
	{COMMAND_LEASE_RETURN, 6, draw_lease},
	{COMMAND_CLONE, 4, draw_clone},
	{COMMAND_OWN, 2, draw_owner},
	{COMMAND_HOLD_FILE, 1, draw_range},
	{COMMAND_LEASE_BREAK, 8, draw_other},
	{COMMAND_CATALOG, 6, draw_order},
	{COMMAND_OBJECT, 14, draw_order},
	{COMMAND_REHASH, 1, draw_rehash},
};

struct command mixed_command(uint8_t number)
{
	for (uint8_t version = 1; version <= COMMAND_VERSION; version++) {
		const struct hold_form *form =
			op_stored_hold_form(number, version);

		if (form != NULL)
			return (struct command){.op = COMMAND_HOLD,
						.hold_traits = form->traits};
	}
	return (struct command){.op = number};
}

static const struct choice *choose(struct mixed *m)
{
	for (;;) {
		const struct choice *choice =
			&choices[below(m, COUNT(choices))];

		if (below(m, 24) < choice->weight && !m->left_out[choice->op] &&
		    (choice->op != COMMAND_ADOPT_BOUNDS ||
		     m->fs->index >= m->adopt_index) &&
		    (!m->in_batch ||
		     batch_takes(&(struct command){.op = choice->op})))
			return choice;
	}
}

static void encode(const struct command *c, struct mixed_image *image)
{
	assert_int_equal(command_check(c), RFS_ERR_OK);
	assert_int_equal(command_encode(c, image->data, sizeof(image->data),
					&image->bytes),
			 RFS_ERR_OK);
}

static void draw(struct mixed *m, const struct choice *choice,
		 struct mixed_image *image)
{
	struct command c = mixed_command(choice->op);

	c.name = pick_name(m);
	c.mode = ONE_OF(m, 0777, 0777, 06777, 0640);
	c.uid = (uint32_t)below(m, 3);
	choice->draw(m, &c);
	if (op_has(c.op, OP_NOTED) && one_in(m, 2))
		c.note = testfs_text("time, a dir, \4name and no whole claim");
	if (command_has_session(c.op))
		c.session = m->client->session;
	if (command_has_seq(c.op)) {
		c.seq = m->in_batch ? 1 : ++m->fs->seq;
		c.acked_below = c.seq - below(m, c.seq < 60 ? c.seq : 60);
		c.prunes = one_in(m, 4);
		c.user.uid = !m->in_batch && one_in(m, 8) ? c.uid : 0;
	}
	encode(&c, image);
}

static bool has_hold(struct mixed *m, const struct mixed_client *client,
		     uint64_t *done)
{
	struct kv kv = testfs_begin_read(m->fs);
	enum rfs_err err =
		delegations_check(&kv, client->hold, client->session, done);

	testfs_end_read(m->fs);
	return err == RFS_ERR_OK;
}

static void draw_batch(struct mixed *m, struct command *c)
{
	static uint8_t parts[MIXED_IMAGE_BYTES];
	static struct mixed_image image;
	struct mixed_client *client = m->client;
	struct writer w;

	if (!has_hold(m, client, &c->offset) || one_in(m, 8))
		c->offset = below(m, c->offset + 2);
	c->target = client->hold;
	c->flags = one_in(m, 6) ? COMMAND_HOLD_END : 0;
	c->flags |= one_in(m, 4) ? COMMAND_HOLD_REMOTE : 0;
	c->flags |= one_in(m, 8) ? COMMAND_HOLD_LATE : 0;
	writer_init(&w, parts, sizeof(parts));
	m->in_batch = true;
	for (uint64_t left = below(m, 5); left > 0; left--) {
		const struct choice *choice = choose(m);
		struct batch_part part = {.ts_ns = m->fs->ts_ns};

		draw(m, choice, &image);
		part.image = (struct bytes){image.data, image.bytes};
		/* Perhaps the number of a file that has gone. */
		if (op_has(choice->op, OP_MAKES_NAMED))
			part.new_ino =
				one_in(m, 8) ? m->file : client->next_ino++;
		batch_put(&w, &part);
	}
	if (c->flags == 0 && one_in(m, 4)) {
		const struct command create = {.op = COMMAND_CREATE,
					       .session = client->session,
					       .seq = BATCH_SEQ_PLAIN,
					       .ino = pick(m, INODE_TYPE_DIR),
					       .name = pick_name(m),
					       .flags = COMMAND_EXCL};

		c->flags = COMMAND_HOLD_CREATES;
		encode(&create, &image);
		batch_put(&w, &(struct batch_part){
				      .image = {image.data, image.bytes}});
	}
	m->in_batch = false;
	c->data = (struct bytes){parts, writer_bytes(&w)};
}

/* Also without a need, and during a remap, as a late command would be. False:
 * there is nothing to copy. */
static bool draw_compact(struct mixed *m, struct mixed_image *image)
{
	const struct inode file = pick_file(m);
	struct inode found;

	if (!mixed_load(m, file.ino, &found) ||
	    !inode_is(&file, INODE_TYPE_REGULAR) ||
	    !rewriter_look(m->r, file.ino, below(m, file.size_bytes + 1)) ||
	    m->r->plan.count == 0 || m->r->plan.range.from >= INODE_SIZE_MAX)
		return false;
	struct rewrite *rewrite = rewriter_prepare(m->r, one_in(m, 2));

	encode(&rewrite->command, image);
	free(rewrite);
	return true;
}

/* --- entries --- */

static void learn(struct mixed *m, const struct command *c)
{
	const struct machine_result *result = &m->fs->result;
	const struct hold_form *form = op_hold_form(c);
	struct mixed_client *client = m->client;

	if (command_opens_session(c->op))
		*client = (struct mixed_client){.session = result->value};
	if (c->op == COMMAND_HOLD && !c->target)
		client->hold = result->raft_index;
	if (c->op == COMMAND_HOLD_NUMBERS || c->op == COMMAND_HOLD_UNUSED)
		client->next_ino = result->value;
	if (c->op == COMMAND_LOCK && c->flags == COMMAND_LOCK_WAIT)
		m->ticket = result->value;
	if (c->op == COMMAND_EXPIRE_GRANT)
		m->fs->grant_next = m->fs->grant_end;
	if (c->op == COMMAND_BATCH)
		m->counts->parts += result->value;
	if (c->op == COMMAND_COMPACT || c->op == COMMAND_RELOCATE)
		m->counts->compacted_bytes += result->value;
	m->counts->done[form ? form->number : c->op]++;
}

static void propose(struct mixed *m, const struct mixed_image *image)
{
	struct command c;

	assert_int_equal(command_decode(image->data, image->bytes, &c),
			 RFS_ERR_OK);
	do {
		if (!testfs_apply_image(m->fs, image->data, image->bytes))
			learn(m, &c);
		m->counts->remap_waits +=
			m->fs->result.wait == MACHINE_WAIT_REMAP;
		m->counts->room_waits +=
			m->fs->result.wait == MACHINE_WAIT_ROOM;
	} while (m->fs->result.wait && one_in(m, 2));
}

static void open_session(struct mixed *m)
{
	struct command c = {
		.op = one_in(m, 2) ? COMMAND_OPEN_KEEPER : COMMAND_OPEN_SESSION,
		.lease_ns = 30 * SECOND_NS,
	};

	assert_int_equal(testfs_apply(m->fs, &c), RFS_ERR_OK);
	learn(m, &c);
}

/* Of every directory that can be held, with numbers. */
static void take_hold(struct mixed *m)
{
	const uint32_t traits =
		ONE_OF(m, 0, HOLD_LEASED, HOLD_UP_TO(HOLD_RESERVING),
		       HOLD_UP_TO(HOLD_LAPSING));
	struct inode dir = {.ino = 0};
	struct command c;

	for (size_t i = 0; i < MIXED_CLIENTS; i++) {
		c = (struct command){.op = COMMAND_BATCH,
				     .session = m->clients[i].session,
				     .target = m->clients[i].hold,
				     .flags = COMMAND_HOLD_END};
		(void)has_hold(m, &m->clients[i], &c.offset);
		testfs_apply(m->fs, &c);
	}
	m->fs->session = m->client->session;
	m->client->hold = 0;
	while (mixed_next_inode(m, &dir)) {
		c = (struct command){.op = COMMAND_HOLD,
				     .hold_traits = traits,
				     .ino = dir.ino,
				     .target = m->client->hold};
		if (inode_is(&dir, INODE_TYPE_DIR) && !testfs_apply(m->fs, &c))
			learn(m, &c);
	}
	c = (struct command){.op = COMMAND_HOLD_NUMBERS,
			     .target = m->client->hold,
			     .length = 3};
	if (!testfs_apply(m->fs, &c))
		learn(m, &c);
}

/* Give a file more extents than one entry may change: copies of few chunks. */
static void fragment(struct mixed *m)
{
	struct command c = {.op = COMMAND_WRITE, .ino = pick_file(m).ino};
	const uint64_t extent_bytes = 1 + below(m, 2);
	const uint64_t bytes = (800 + below(m, 600)) * extent_bytes;
	uint64_t at = 8 * extent_bytes;

	m->fs->session = m->client->session;
	testfs_pieces(m->fs, &c, draw_data(m, at).data, at, extent_bytes);
	while (testfs_apply(m->fs, &c) == RFS_ERR_OK && at < bytes) {
		at += c.op == COMMAND_COPY ? m->fs->result.value : 0;
		c = (struct command){.op = COMMAND_COPY,
				     .ino = c.ino,
				     .target = c.ino,
				     .offset = at,
				     .length = at < 256 ? at : 256};
	}
}

/* Over most of the file, and a change that may have to wait for it. */
static void begin_remap(struct mixed *m)
{
	static const struct choice change = {COMMAND_FALLOCATE, 0, draw_change};
	static struct mixed_image image;
	struct command c = {.op = COMMAND_FALLOCATE, .ino = m->file};

	c.flags = ONE_OF(m, COMMAND_ZERO, COMMAND_COLLAPSE, COMMAND_INSERT);
	c.offset = below(m, 100);
	c.length = 1 + below(m, c.flags == COMMAND_ZERO ? 3000 : 100);
	if (one_in(m, 2))
		testfs_apply(m->fs, &c);
	draw(m, &change, &image);
	if (one_in(m, 2))
		propose(m, &image);
}

void mixed_step(struct mixed *m)
{
	static struct mixed_image image;
	struct mixed_image *kept = &m->kept[below(m, MIXED_KEPT)];
	const struct choice *choice = choose(m);

	if (one_in(m, 10))
		m->client = &m->clients[below(m, MIXED_CLIENTS)];
	if (one_in(m, 12))
		m->fs->ts_ns += (int64_t)below(m, one_in(m, 4) ? 20 * SECOND_NS
							       : SECOND_NS);
	if (one_in(m, 300))
		testfs_change_members(m->fs);
	if (one_in(m, 200)) {
		fragment(m);
		begin_remap(m);
	}
	if (choice->op == COMMAND_BATCH && m->left_out[COMMAND_SET_QUOTA] &&
	    !has_hold(m, m->client, &(uint64_t){0}))
		take_hold(m);
	if (one_in(m, 8) && kept->bytes)
		propose(m, kept);
	if (choice->draw)
		draw(m, choice, &image);
	else if (!draw_compact(m, &image))
		return;
	const bool is_late = one_in(m, choice->draw ? 16 : 2);

	if (!is_late)
		propose(m, &image);
	if (is_late || m->fs->result.err == RFS_ERR_HELD || one_in(m, 4))
		*kept = image;
	if (m->fs->result.err == RFS_ERR_NO_SESSION ||
	    (m->fs->result.err == RFS_ERR_NOT_OWNER &&
	     m->fs->result.op != COMMAND_OWN))
		open_session(m);
}

struct mixed *mixed_new(uint64_t seed, struct mixed_counts *counts)
{
	struct mixed *m = calloc(1, sizeof(*m));

	assert_non_null(m);
	m->r = rewriter_new(WINDOW_BYTES);
	m->fs = m->r->fs;
	m->counts = counts;
	/* On one state only: a node with watchers must decide as the others. */
	m->journal = journal_new(JOURNAL_BYTES);
	assert_non_null(m->journal);
	machine_set_journal(m->fs->machine[0], m->journal);
	m->file = m->locked = m->marked = INODE_ROOT;
	prng_seed(&m->prng, seed);
	for (size_t i = 0; i < COUNT(choices); i++)
		m->left_out[choices[i].op] = seed > 2 && one_in(m, 8);
	/* No hold is given while there is a quota. */
	m->left_out[COMMAND_SET_QUOTA] = seed % 2;
	m->left_out[COMMAND_CREATE] = false;
	m->adopt_index = one_in(m, 2) ? 0 : below(m, 2000);
	for (size_t i = 0; i < MIXED_CLIENTS; i++) {
		m->client = &m->clients[i];
		open_session(m);
	}
	return m;
}

void mixed_free(struct mixed *m)
{
	rewriter_free(m->r);
	journal_free(m->journal);
	free(m);
}
