/* The table of log commands: one row for each op, with its class, its traits,
 * its fields and its format versions.
 *
 * The number of an op means nothing else. Ask this table, and never compare ops
 * with < or >. Every function accepts any number, also one that is no op.
 */
#ifndef RAFTFS_STORAGED_CORE_OP_TABLE_H
#define RAFTFS_STORAGED_CORE_OP_TABLE_H

#include "storaged/core/command.h"

/* Most ops are still written in the first format. A newer op gets a newer
 * format. A node that does not know the op then stops, instead of skipping the
 * entry as malformed. */
#define COMMAND_VERSION_FIRST 1u

/* The class of an op names the part of the state that it acts on. */
enum op_class {
	OP_CLASS_NONE = 0, /* no such op */
	OP_CLASS_SESSION,
	OP_CLASS_NAME, /* a name in the directory `ino` */
	/* the content or attributes of files, or who has them open */
	OP_CLASS_INODE,
	OP_CLASS_XATTR, /* the extended attribute `name` of `ino` */
	OP_CLASS_LOCK,
	OP_CLASS_DELEGATION,
	OP_CLASS_LEASE,
	OP_CLASS_HISTORY, /* snapshots and other kept past states */
	OP_CLASS_STORAGE, /* chunks and objects */
	OP_CLASS_CLUSTER, /* settings, time and invitations */
};

enum op_trait {
	OP_OPENS_SESSION = 1 << 0,
	OP_FILE_NAME = 1 << 1, /* `name` must pass command_check_name() */
	/* The op makes an inode that has a name and no content. */
	OP_MAKES_NAMED = 1 << 2,
	/* The op removes `name` from the directory `ino`. */
	OP_REMOVES_NAME = 1 << 3,
	/* The op may carry command.masked, the bits that the umask removed. */
	OP_MASKED = 1 << 4,
	/* The op, or a command inside it, may name stored chunks
	 * (command.pieces). */
	OP_NAMES_CHUNKS = 1 << 5,
	/* The op may be one of the commands in a BATCH. */
	OP_BATCHED = 1 << 6,
	/* A remote client may send the op inside a BATCH. The op must name
	 * inodes by `ino` and `target` alone, because remote_batch.c checks
	 * only those. */
	OP_REMOTE_BATCHED = 1 << 7,
	/* The op's result.value goes to the client in FileReply.value. */
	OP_REPLIES_VALUE = 1 << 8,
	OP_WRITES = 1 << 9, /* The op writes data into the file `ino`. */
	/* The op adds metadata, so a full disk may refuse it even if it carries
	 * no data. */
	OP_ADDS_RECORDS = 1 << 10,
	/* The encoded op may end with command.note, a text for people. */
	OP_NOTED = 1 << 11,
};

/* Bits for op_row.fields: the fields of struct command that an op uses. The
 * fields are encoded in this order. */
#define F_INO	      (1u << 0)
#define F_NAME	      (1u << 1)
#define F_TARGET      (1u << 2)
#define F_TARGET_NAME (1u << 3)
#define F_FLAGS	      (1u << 4)
#define F_MODE	      (1u << 5)
#define F_OWNER	      (1u << 6)
#define F_RDEV	      (1u << 7)
#define F_TIMES	      (1u << 8) /* set_mask, atime, mtime */
#define F_SIZE	      (1u << 9)
#define F_OFFSET      (1u << 10)
#define F_LENGTH      (1u << 11)
#define F_BASE	      (1u << 12)
#define F_DATA	      (1u << 13)
#define F_CONTENT     (1u << 14)
#define F_LEASE	      (1u << 15)
#define F_NODE	      (1u << 16)
#define F_SOURCES     (1u << 17)
#define F_RANGES      (1u << 18)
/* F_SESSION: the op belongs to a session. F_SEQ: it has a sequence number. */
#define F_SESSION (1u << 30)
#define F_SEQ	  (1u << 31)

#define OP_LATER_MAX 7u

struct op_row {
	const char *name;
	enum op_class op_class;
	uint8_t since; /* the format version that brought the op */
	/* The format versions, after the op's first one, that have added a
	 * feature to the op. command_version() chooses the version for a given
	 * command. */
	uint8_t later[OP_LATER_MAX];
	uint32_t traits;   /* enum op_trait */
	uint32_t fields;   /* the F_ bits of the fields that the op uses */
	uint32_t flags;	   /* the bits that command.flags may have */
	uint32_t set_mask; /* the bits that command.set_mask may have */
};

/* Returns NULL if there is no such op. */
const struct op_row *op_row(enum command_op op);

enum op_class op_class(enum command_op op);
bool op_has(enum command_op op, enum op_trait trait);

/* Returns the version that brought the op, or COMMAND_VERSION_FIRST if there is
 * no such op. */
uint8_t op_since(enum command_op op);

/* Returns true if an encoded command with this op may have this format version.
 */
bool op_has_version(enum command_op op, uint8_t version);

/* One of the encodings of COMMAND_HOLD, which takes a directory delegation. The
 * command's optional features, hold_traits, are not encoded as a field. Instead
 * each set of features has its own pair of op number and format version. */
struct hold_form {
	uint32_t number; /* the op number in the image */
	const char *name;
	uint8_t version; /* the format version of the image */
	uint32_t traits; /* enum hold_trait */
	/* the F_ bits of the fields that this encoding has in addition to the
	 * usual fields of COMMAND_HOLD */
	uint32_t fields;
};

/* Returns the encoding to use for a COMMAND_HOLD. Returns NULL for any other
 * command, or if no encoding has the command's hold_traits. */
const struct hold_form *op_hold_form(const struct command *command);

/* Returns the encoding of COMMAND_HOLD that has this op number and format
 * version. Returns NULL if there is no such encoding. */
const struct hold_form *op_stored_hold_form(uint8_t number, uint8_t version);

#endif
