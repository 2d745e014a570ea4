/* One table for the kinds; the fields have the same meaning on both sides. */
#include "tests/sim/files/fswire.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/check.h"
#include "common/crc32c.h"

static const struct {
	const char *text;
	DistributedFs__FileOp op;
	bool has_name, answers_attr;
} kinds[FS_KINDS] = {
#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name
	[FS_CREATE] = {"create", OP(CREATE), true, true},
	[FS_PUT] = {"put", OP(PUT), true, true},
	[FS_MKDIR] = {"mkdir", OP(MKDIR), true, true},
	[FS_LINK] = {"link", OP(LINK), true, true},
	[FS_UNLINK] = {"unlink", OP(UNLINK), true, false},
	[FS_RMDIR] = {"rmdir", OP(RMDIR), true, false},
	[FS_RENAME] = {"rename", OP(RENAME), true, false},
	[FS_WRITE] = {"write", OP(WRITE), false, true},
	[FS_TRUNCATE] = {"truncate", OP(SETATTR), false, true},
	[FS_PUNCH] = {"punch", OP(FALLOCATE), false, true},
	[FS_COPY] = {"copy", OP(COPY), false, true},
	[FS_CLONE] = {"clone", OP(CLONE), true, false},
	[FS_SNAPSHOT] = {"snapshot", OP(SNAPSHOT), true, false},
	[FS_REMOVE_SNAPSHOT] = {"remove-snapshot", OP(REMOVE_SNAPSHOT), true,
				false},
	[FS_UNDO_POINT] = {"undo-point", OP(UNDO_POINT), false, false},
	[FS_SET_WINDOW] = {"set-window", OP(SET_WINDOW), false, false},
	[FS_DEFAULT_WINDOW] = {"default-window", OP(DEFAULT_WINDOW), false,
			       false},
	[FS_LOOKUP] = {"lookup", OP(LOOKUP), true, true},
	[FS_GETATTR] = {"getattr", OP(GETATTR), false, true},
	[FS_READDIR] = {"readdir", OP(READDIR), false, false},
	[FS_READ] = {"read", OP(READ), false, false},
	[FS_FIND_SNAPSHOT] = {"find-snapshot", OP(FIND_MOMENT), true, true},
#undef OP
};

struct bytes fswire_name(uint32_t name)
{
	static const uint8_t names[FS_NAMES] = {'a', 'b', 'c', 'd'};

	CHECK(name < FS_NAMES);
	return (struct bytes){&names[name], 1};
}

static ProtobufCBinaryData field(struct bytes bytes)
{
	return (ProtobufCBinaryData){bytes.bytes, (uint8_t *)bytes.data};
}

void fswire_encode(const struct fs_op *op, struct fswire_request *request)
{
	DistributedFs__FileRequest *message = &request->message;

	distributed_fs__file_request__init(message);
	message->op = kinds[op->kind].op;
	if (op->kind == FS_CLONE) {
		struct writer w;

		writer_init(&w, request->list, sizeof(request->list));
		clone_list_put(
			&w, &(struct clone_list_item){op->other, op->ino,
						      fswire_name(op->name)});
		message->data =
			field((struct bytes){request->list, writer_bytes(&w)});
		return;
	}
	message->ino = op->ino;
	message->target_ino = op->other;
	message->flags = op->flags;
	message->offset = op->offset;
	message->source_offset = op->other_offset;
	message->data = field(op->data);
	message->mode = 0755;
	if (kinds[op->kind].has_name)
		message->name = field(fswire_name(op->name));
	if (op->kind == FS_RENAME)
		message->target_name = field(fswire_name(op->other_name));
	if (op->kind == FS_READ || op->kind == FS_PUNCH ||
	    op->kind == FS_COPY || op->kind == FS_UNDO_POINT ||
	    op->kind == FS_SET_WINDOW || op->kind == FS_DEFAULT_WINDOW)
		message->length = op->length;
	if (op->kind == FS_DEFAULT_WINDOW && op->limit_bytes > 0) {
		message->op = DISTRIBUTED_FS__FILE_OP__OP_LIMITED_WINDOW;
		message->cookie = op->limit_bytes;
	}
	if (op->kind == FS_PUNCH)
		message->flags = FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE;
	if (op->kind != FS_TRUNCATE)
		return;
	distributed_fs__file_attr__init(&request->attr);
	request->attr.size = op->length;
	message->attr = &request->attr;
	message->attr_mask = DISTRIBUTED_FS__ATTR_MASK__ATTR_SIZE;
}

static bool decode_names(const DistributedFs__FileReply *reply,
			 struct fs_answer *answer)
{
	for (size_t i = 0; i < reply->n_entries; i++) {
		const DistributedFs__DirEntry *entry = reply->entries[i];
		const uint32_t name = (uint32_t)(entry->name[0] - 'a');

		if (strlen(entry->name) != 1 || name >= FS_NAMES ||
		    answer->names[name])
			return false;
		answer->names[name] = entry->ino;
	}
	return reply->end;
}

struct fs_answer fswire_decode(const struct fs_op *op,
			       const DistributedFs__FileReply *reply)
{
	struct fs_answer answer = {.err = (enum rfs_err)reply->err};
	const DistributedFs__FileAttr *attr = reply->attr;

	if (answer.err)
		return answer;
	if (op->kind == FS_READ)
		answer.data = (struct bytes){reply->data.data, reply->data.len};
	if (op->kind == FS_READDIR && !decode_names(reply, &answer))
		answer.err = RFS_ERR_VERSION;
	if (!kinds[op->kind].answers_attr)
		return answer;
	if (!attr)
		return (struct fs_answer){.err = RFS_ERR_VERSION};
	answer.copied = reply->copied;
	answer.ino = attr->ino;
	answer.is_dir = S_ISDIR(attr->mode);
	answer.nlink = answer.is_dir ? 0 : attr->nlink;
	answer.size_bytes = answer.is_dir ? 0 : attr->size;
	return answer;
}

struct fswire_text fswire_op_text(const struct fs_op *op)
{
	struct fswire_text out;
	char name[3] = "", other[24] = "";

	if (kinds[op->kind].has_name)
		snprintf(name, sizeof(name), "/%c",
			 *fswire_name(op->name).data);
	if (op->other)
		snprintf(other, sizeof(other), " %" PRIx64 "/%c", op->other,
			 *fswire_name(op->other_name).data);
	snprintf(out.text, sizeof(out.text),
		 "%s %" PRIx64 "%s%s flags %u at %u, %u bytes",
		 kinds[op->kind].text, op->ino, name, other, op->flags,
		 (unsigned int)op->offset,
		 (unsigned int)(op->length + op->data.bytes));
	return out;
}

struct fswire_text fswire_answer_text(const struct fs_answer *answer)
{
	struct fswire_text out;
	const struct bytes data = answer->data;

	snprintf(out.text, sizeof(out.text),
		 "%s ino %" PRIx64 " links %u size %u, %u bytes of crc %08x, "
		 "names %x %x %x %x",
		 rfs_err_name(answer->err), answer->ino, answer->nlink,
		 (unsigned int)answer->size_bytes, (unsigned int)data.bytes,
		 data.bytes ? crc32c(0, data.data, data.bytes) : 0,
		 (unsigned int)answer->names[0], (unsigned int)answer->names[1],
		 (unsigned int)answer->names[2],
		 (unsigned int)answer->names[3]);
	return out;
}
