/* Walks over the fields of a packed protobuf message without unpacking it, so
 * that large data can stay where it is. Pure functions; any thread. */
#ifndef RAFTFS_PROTO_FIELD_H
#define RAFTFS_PROTO_FIELD_H

#include <stdbool.h>
#include <stdint.h>

enum wire_type { WIRE_VARINT = 0, WIRE_64 = 1, WIRE_BYTES = 2, WIRE_32 = 5 };

/* One field of a message: where it starts, its number and its payload. */
struct field {
	const uint8_t *start;
	uint32_t number;
	uint32_t type;
	/* A varint's value; for WIRE_BYTES the payload's length. */
	uint64_t value;
	const uint8_t *payload;
	const uint8_t *end;
};

/* Reads the field that begins at `at`. Returns false if it is malformed or goes
 * beyond `end`. */
bool field_read(const uint8_t *at, const uint8_t *end, struct field *field);

#endif
