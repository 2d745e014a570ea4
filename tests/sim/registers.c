/* Operations on registers become commands and queries of the file core. */
#include "tests/sim/registers.h"

#include <string.h>

#include "common/check.h"
#include "common/units.h"

#define SESSION_LEASE_NS (60 * NS_PER_SEC)

static struct bytes name_of(uint32_t key)
{
	static const uint8_t names[REGISTERS_COUNT] = {'a', 'b', 'c',
						       'd', 'e', 'f'};

	CHECK(key < REGISTERS_COUNT);
	return (struct bytes){&names[key], 1};
}

const char *registers_kind_name(enum register_kind kind)
{
	static const char *const names[] = {
		[REGISTER_OPEN_SESSION] = "open session",
		[REGISTER_PUT] = "put",
		[REGISTER_APPEND] = "append",
		[REGISTER_LOOKUP] = "lookup",
		[REGISTER_READ] = "read",
	};

	return names[kind];
}

static void make_write(const struct register_op *op, struct command *command)
{
	command->session = op->session;
	command->seq = op->sequence;
	command->acked_below = op->sequence;
	command->prunes = true;
	if (op->kind == REGISTER_APPEND) {
		command->op = COMMAND_WRITE;
		command->ino = op->ino;
		command->flags = COMMAND_APPEND;
		return;
	}
	command->op = COMMAND_PUT;
	command->ino = INODE_ROOT;
	command->name = name_of(op->key);
	command->mode = 0644;
}

uint32_t registers_encode(const struct register_op *op,
			  uint8_t image[FACT_BYTES])
{
	const struct register_write write = {op->identity, op->sequence,
					     op->key,
					     op->kind == REGISTER_APPEND};
	struct command command = {.op = COMMAND_OPEN_SESSION};
	size_t bytes;

	if (op->kind == REGISTER_OPEN_SESSION) {
		command.lease_ns = SESSION_LEASE_NS;
		command.node = 1;
	} else {
		make_write(op, &command);
		command.data =
			(struct bytes){(const uint8_t *)&write, sizeof(write)};
	}
	CHECK(command_check(&command) == RFS_ERR_OK);
	CHECK(command_encode(&command, image, FACT_BYTES, &bytes) ==
	      RFS_ERR_OK);
	return (uint32_t)bytes;
}

bool registers_decode(struct bytes image, struct register_write *write)
{
	struct command command;

	CHECK(command_decode(image.data, image.bytes, &command) == RFS_ERR_OK);
	if (command.op == COMMAND_OPEN_SESSION)
		return false;
	CHECK(command.data.bytes == sizeof(*write));
	memcpy(write, command.data.data, sizeof(*write));
	return true;
}

uint64_t registers_state(uint64_t index, uint64_t size_bytes)
{
	return size_bytes << 40 | index;
}

static struct register_answer answer_of(const struct inode *attr)
{
	return (struct register_answer){
		registers_state(attr->version, attr->size_bytes), attr->ino};
}

struct register_answer registers_result(const struct machine_result *result)
{
	if (result->op == COMMAND_OPEN_SESSION)
		return (struct register_answer){.state = result->value};
	CHECK(result->has_attr);
	return answer_of(&result->attr);
}

struct conflicts_query registers_query(const struct register_op *op)
{
	if (op->kind == REGISTER_READ)
		return (struct conflicts_query){.look = CONFLICTS_READ,
						.ino = op->ino,
						.length = UINT32_MAX};
	return (struct conflicts_query){.look = CONFLICTS_LOOKUP,
					.ino = INODE_ROOT,
					.name = name_of(op->key)};
}

/* The last extent came with the last write, and its chunk id has the index. */
static bool note_extent(void *ctx, const struct query_extent *extent)
{
	uint64_t *state = ctx;

	*state = registers_state((extent->chunk & ~MACHINE_CHUNK_INLINE) >> 8,
				 extent->offset + extent->length);
	return true;
}

struct register_answer registers_read(struct kv *kv,
				      const struct register_op *op)
{
	struct register_answer answer = {0};
	struct inode attr;
	enum rfs_err err;

	if (op->kind == REGISTER_READ) {
		err = query_map(kv, op->ino, 0, UINT32_MAX, note_extent,
				&answer.state);
	} else {
		err = query_lookup(kv, INODE_ROOT, name_of(op->key), &attr);
		if (err == RFS_ERR_OK)
			answer = answer_of(&attr);
	}
	CHECK(err == RFS_ERR_OK || err == RFS_ERR_NOENT);
	return answer;
}
