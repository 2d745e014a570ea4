/* Drawing commands, and putting answers into words. */
#include "tests/unit/storaged/drawn.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "storaged/core/op_table.h"

static uint64_t below(struct drawn *w, uint64_t limit)
{
	return prng_below(&w->prng, limit);
}

const char *const drawn_names[DRAWN_NAMES] = {"a", "bb", "ccc", "d"};

static const enum command_op ops[] = {
	COMMAND_NOOP,
	COMMAND_OPEN_SESSION,
	COMMAND_RENEW_SESSION,
	COMMAND_CLOSE_SESSION,
	COMMAND_EXPIRE_SESSIONS,
	COMMAND_GRANT,
	COMMAND_EXPIRE_GRANT,
	COMMAND_CREATE,
	COMMAND_CREATE,
	COMMAND_MKDIR,
	COMMAND_MKDIR,
	COMMAND_MKNOD,
	COMMAND_SYMLINK,
	COMMAND_LINK,
	COMMAND_LINK,
	COMMAND_UNLINK,
	COMMAND_UNLINK,
	COMMAND_RMDIR,
	COMMAND_RENAME,
	COMMAND_RENAME,
	COMMAND_RENAME,
	COMMAND_SETATTR,
	COMMAND_SETATTR,
	COMMAND_WRITE,
	COMMAND_WRITE,
	COMMAND_WRITE,
	COMMAND_SETXATTR,
	COMMAND_REMOVEXATTR,
	COMMAND_SET_ACL,
	COMMAND_SET_ACL,
	COMMAND_MAKE_UNNAMED,
	COMMAND_COPY,
	COMMAND_COPY,
	COMMAND_ACCESSED,
	COMMAND_OPEN,
	COMMAND_OPEN,
	COMMAND_RELEASE,
	COMMAND_FALLOCATE,
	COMMAND_PUT,
	COMMAND_PUT,
	COMMAND_SETTLE,
	COMMAND_SETTLE,
	COMMAND_OPEN_KEEPER,
	COMMAND_WRITE_SET,
	COMMAND_WRITE_SET,
	COMMAND_SET_QUOTA,
	COMMAND_END_SESSION,
	COMMAND_END_OVERDUE,
	COMMAND_KEEP_ALIVE,
	COMMAND_EXPIRE_KEEPING,
	COMMAND_EXPIRE_CLAIMING,
};
#define OPS (sizeof(ops) / sizeof(ops[0]))

/* ---- commands ---------------------------------------------------------- */

static struct bytes draw_data(struct drawn *w, uint8_t data[96])
{
	size_t bytes = 1 + below(w, 96);

	for (size_t i = 0; i < bytes; i++)
		data[i] = (uint8_t)prng_next(&w->prng);
	return (struct bytes){data, bytes};
}

static void draw_attributes(struct drawn *w, struct command *c)
{
	static const uint32_t masks[] = {
		COMMAND_SET_SIZE, COMMAND_SET_SIZE,	 COMMAND_SET_MODE,
		COMMAND_SET_UID,  COMMAND_SET_MTIME_NOW,
	};

	c->set_mask = masks[below(w, 5)];
	if (c->set_mask == COMMAND_SET_SIZE)
		c->size_bytes = below(w, 200);
	if (c->set_mask == COMMAND_SET_MODE)
		c->mode = (uint32_t)below(w, 01000);
	if (c->set_mask == COMMAND_SET_UID)
		c->uid = (uint32_t)below(w, 5);
}

const char *const drawn_privileges[DRAWN_PRIVILEGES] = {
	"system.posix_acl_access",
	"system.posix_acl_default",
	"security.capability",
};

/* Of an ACL: rwx for the owner and for user 2, a mask, nothing for others. */
static void draw_acl(struct drawn *w, struct command *c, uint8_t data[96])
{
	static const uint8_t tags[] = {1, 2, 4, 0x10, 0x20};
	size_t kind = below(w, DRAWN_PRIVILEGES);

	c->name = testfs_text(drawn_privileges[kind]);
	if (below(w, 4) == 0) {
		c->flags = COMMAND_ACL_REMOVE;
		return;
	}
	memset(data, 0, 96);
	data[0] = 2;
	for (size_t i = 0; i < sizeof(tags); i++) {
		uint8_t *entry = data + 4 + 8 * i;

		entry[0] = tags[i];
		entry[2] = (uint8_t)(tags[i] < 4 ? 7 : below(w, 8));
		memset(entry + 4, tags[i] == 2 ? 0 : 0xff, 4);
		if (tags[i] == 2)
			entry[4] = 2;
	}
	c->data = (struct bytes){data, 4 + 8 * sizeof(tags)};
}

/* One inode, with the version that it has now. */
static void draw_accessed(struct drawn *w, struct command *c, uint8_t data[96])
{
	struct inode inode = {.ino = 1 + below(w, 8)};
	struct writer writer;

	(void)!testfs_getattr(w->fs, inode.ino, &inode);
	writer_init(&writer, data, 96);
	writer_u64le(&writer, inode.ino);
	writer_u64le(&writer, inode.version);
	c->data = (struct bytes){data, writer_bytes(&writer)};
}

static void draw_keep_alive(struct drawn *w, struct command *c,
			    uint8_t data[96])
{
	struct writer list;

	writer_init(&list, data, COMMAND_KEEPALIVE_BYTES);
	writer_u64le(&list, w->session);
	writer_u64le(&list, below(w, 4) ? w->fs->index : 0);
	c->data = (struct bytes){data, writer_bytes(&list)};
}

static void draw_fields(struct drawn *w, struct command *c, uint8_t data[96])
{
	static const uint32_t flags[] = {0, COMMAND_PUNCH | COMMAND_KEEP_SIZE,
					 COMMAND_COLLAPSE, COMMAND_INSERT};

	switch (c->op) {
	case COMMAND_MKNOD:
		c->mode = INODE_TYPE_FIFO | 0600;
		break;
	case COMMAND_SYMLINK:
		c->data = testfs_text("over there");
		break;
	case COMMAND_LINK:
		c->target = 1 + below(w, 8);
		break;
	case COMMAND_RENAME:
		c->target = 1 + below(w, 8);
		c->target_name =
			testfs_text(drawn_names[below(w, DRAWN_NAMES)]);
		c->flags = below(w, 3) ? 0 : COMMAND_EXCHANGE;
		if (below(w, 8) == 0) {
			c->flags = COMMAND_WHITEOUT;
			c->depth_limited = true;
		}
		break;
	case COMMAND_COPY:
		c->target = 1 + below(w, 8);
		c->size_bytes = below(w, 200);
		c->offset = below(w, 300);
		c->length = 1 + below(w, 200);
		break;
	case COMMAND_KEEP_ALIVE:
		draw_keep_alive(w, c, data);
		break;
	case COMMAND_ACCESSED:
		draw_accessed(w, c, data);
		break;
	case COMMAND_SETATTR:
		draw_attributes(w, c);
		break;
	case COMMAND_WRITE_SET:
		do
			draw_attributes(w, c);
		while (c->set_mask == COMMAND_SET_SIZE);
		c->size_bytes = 0;
		c->offset = below(w, 300);
		c->data = draw_data(w, data);
		testfs_sha256(c->data.data, c->data.bytes, c->sha256);
		break;
	case COMMAND_WRITE:
		c->offset = below(w, 300);
		c->flags = below(w, 3) ? 0 : COMMAND_APPEND;
		if (c->flags)
			c->offset = 0;
		/* fall through */
	case COMMAND_PUT:
		c->data = draw_data(w, data);
		testfs_sha256(c->data.data, c->data.bytes, c->sha256);
		if (c->op == COMMAND_PUT && below(w, 2)) {
			c->set_mask = COMMAND_SET_MODE;
			c->mode = (uint32_t)below(w, 01000);
		}
		break;
	case COMMAND_SETXATTR:
		c->data = testfs_text(drawn_names[below(w, DRAWN_NAMES)]);
		break;
	case COMMAND_SET_ACL:
		draw_acl(w, c, data);
		break;
	case COMMAND_FALLOCATE:
		c->offset = below(w, 200);
		c->length = 1 + below(w, 200);
		c->flags = flags[below(w, 4)];
		break;
	case COMMAND_OPEN_SESSION:
	case COMMAND_OPEN_KEEPER:
		c->lease_ns = 5;
		break;
	case COMMAND_SETTLE:
		c->target = below(w, w->fs->index + 2);
		break;
	case COMMAND_SET_QUOTA:
		c->target = 1 + below(w, 5);
		c->flags = (uint32_t)below(w, 4);
		c->size_bytes = below(w, 300);
		c->length = below(w, 10);
		break;
	case COMMAND_GRANT:
		c->length = 4;
		break;
	case COMMAND_EXPIRE_GRANT:
		c->target = 1;
		break;
	default:
		break;
	}
}

static bool takes_name(enum command_op op)
{
	return op_class(op) == OP_CLASS_NAME || op == COMMAND_PUT ||
	       op == COMMAND_SETXATTR || op == COMMAND_REMOVEXATTR;
}

/* A sound command, its image in `image`; whether it can be carried out is as
 * it comes. */
size_t drawn_command(struct drawn *w, uint8_t image[DRAWN_IMAGE_BYTES])
{
	struct command c = {.op = ops[below(w, OPS)]};
	uint8_t data[96];
	size_t bytes = 0;

	if ((op_row(c.op)->fields & F_INO) && op_class(c.op) != OP_CLASS_LOCK &&
	    op_class(c.op) != OP_CLASS_DELEGATION)
		c.ino = 1 + below(w, below(w, 2) ? 5 : DRAWN_INODES - 1);
	if (takes_name(c.op))
		c.name = testfs_text(drawn_names[below(w, DRAWN_NAMES)]);
	draw_fields(w, &c, data);
	if (command_has_session(c.op)) {
		bool other = c.op == COMMAND_RENEW_SESSION ||
			     c.op == COMMAND_CLOSE_SESSION ||
			     c.op == COMMAND_SETTLE || below(w, 3) == 0;

		c.session = other ? w->session : w->fs->session;
	}
	if (command_has_seq(c.op))
		c.seq = c.acked_below = ++w->fs->seq;
	assert_int_equal(command_encode(&c, image, DRAWN_IMAGE_BYTES, &bytes),
			 RFS_ERR_OK);
	return bytes;
}

/* ---- questions and answers --------------------------------------------- */

struct text {
	char *at;
	size_t left;
};

static void __attribute__((format(printf, 2, 3))) say(struct text *text,
						      const char *format, ...)
{
	va_list arguments;
	int bytes;

	va_start(arguments, format);
	bytes = vsnprintf(text->at, text->left, format, arguments);
	va_end(arguments);
	assert_in_range(bytes, 0, text->left - 1);
	text->at += bytes;
	text->left -= (size_t)bytes;
}

/* The fields that a client sees: storaged/request/convert.c. */
static void say_inode(struct text *text, const struct inode *i)
{
	say(text, " %ju %o %u %u %u %ju %ju %ju %jd %jd %jd %ju %ju",
	    (uintmax_t)i->ino, i->mode, i->nlink, i->uid, i->gid,
	    (uintmax_t)i->rdev, (uintmax_t)i->size_bytes,
	    (uintmax_t)i->allocated_bytes, (intmax_t)i->atime_ns,
	    (intmax_t)i->mtime_ns, (intmax_t)i->ctime_ns, (uintmax_t)i->version,
	    (uintmax_t)i->traits);
}

struct saying {
	struct text *text;
	struct kv *kv;
	bool with_attr;
	uint32_t left;
};

static bool say_name(void *ctx, const struct query_name *name)
{
	struct saying *saying = ctx;
	struct inode inode;

	say(saying->text, "; %.*s %ju %o %ju", (int)name->name.bytes,
	    (const char *)name->name.data, (uintmax_t)name->ino, name->mode,
	    (uintmax_t)name->cookie);
	if (saying->with_attr &&
	    query_getattr(saying->kv, name->ino, &inode) == RFS_ERR_OK)
		say_inode(saying->text, &inode);
	return --saying->left > 0;
}

static bool say_extent(void *ctx, const struct query_extent *extent)
{
	struct saying *saying = ctx;

	say(saying->text, "; %ju+%ju of %ju at %u", (uintmax_t)extent->offset,
	    (uintmax_t)extent->length, (uintmax_t)extent->chunk,
	    extent->chunk_offset);
	return true;
}

static bool say_xattr(void *ctx, struct bytes name)
{
	struct saying *saying = ctx;

	say(saying->text, "; %.*s", (int)name.bytes, (const char *)name.data);
	return true;
}

void drawn_answer(struct kv *kv, const struct conflicts_query *q,
		  char out[DRAWN_ANSWER_BYTES])
{
	struct text text = {out, DRAWN_ANSWER_BYTES};
	struct saying saying = {&text, kv, q->with_attr, 1000};
	enum rfs_err err = RFS_ERR_OK;
	struct bytes value = {0};
	struct inode inode;
	bool end = false;

	memset(out, 0, DRAWN_ANSWER_BYTES);
	switch (q->look) {
	case CONFLICTS_LOOKUP:
		err = query_lookup(kv, q->ino, q->name, &inode);
		if (err == RFS_ERR_OK)
			say_inode(&text, &inode);
		break;
	case CONFLICTS_GETATTR:
		err = query_getattr(kv, q->ino, &inode);
		if (err == RFS_ERR_OK)
			say_inode(&text, &inode);
		break;
	case CONFLICTS_READLINK:
		err = query_readlink(kv, q->ino, &value);
		break;
	case CONFLICTS_READDIR:
		if (q->with_attr)
			saying.left = q->count;
		err = query_readdir(kv, q->ino, q->cookie, say_name, &saying,
				    &end);
		break;
	case CONFLICTS_READ:
		err = query_map(kv, q->ino, q->offset, q->length, say_extent,
				&saying);
		break;
	case CONFLICTS_GETXATTR:
		err = query_getxattr(kv, q->ino, q->name, &value);
		break;
	case CONFLICTS_LISTXATTR:
		err = query_listxattr(kv, q->ino, say_xattr, &saying);
		break;
	}
	if (err == RFS_ERR_OK)
		say(&text, "%.*s %d", (int)value.bytes,
		    value.bytes ? (const char *)value.data : "", end);
	say(&text, " %s", rfs_err_name(err));
}
