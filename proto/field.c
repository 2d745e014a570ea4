/* Tags, varints and lengths of the protobuf encoding. */
#include "proto/field.h"

static bool get_varint(const uint8_t **at, const uint8_t *end, uint64_t *value)
{
	*value = 0;
	for (unsigned int shift = 0; shift < 64 && *at < end; shift += 7) {
		uint8_t byte = *(*at)++;

		*value |= (uint64_t)(byte & 0x7f) << shift;
		if (byte < 0x80)
			return true;
	}
	return false;
}

bool field_read(const uint8_t *at, const uint8_t *end, struct field *field)
{
	uint64_t tag;

	field->start = at;
	if (!get_varint(&at, end, &tag))
		return false;
	field->number = (uint32_t)(tag >> 3);
	field->type = (uint32_t)(tag & 7);
	field->value = 0;
	switch (field->type) {
	case WIRE_VARINT:
		if (!get_varint(&at, end, &field->value))
			return false;
		break;
	case WIRE_64:
		field->value = 8;
		break;
	case WIRE_32:
		field->value = 4;
		break;
	case WIRE_BYTES:
		if (!get_varint(&at, end, &field->value))
			return false;
		break;
	default:
		return false;
	}
	field->payload = at;
	field->end = at;
	if (field->type == WIRE_VARINT)
		return true;
	if (field->value > (uint64_t)(end - at))
		return false;
	field->end = at + field->value;
	return true;
}
