/* Prints any protobuf message as a JSON object, using the message's descriptor.
 */
#ifndef RAFTFS_COMMON_OUTPUT_JSON_MESSAGE_H
#define RAFTFS_COMMON_OUTPUT_JSON_MESSAGE_H

#include <protobuf-c/protobuf-c.h>

#include "common/output/json.h"

/* Field names are the keys; bytes are hexadecimal text. A message of NULL gives
 * null. Oneofs are not handled (none are used). */
void json_message(struct json *json, const char *key,
		  const ProtobufCMessage *message);

typedef bool json_message_is_null(const ProtobufCMessage *message,
				  const char *field);

/* Like json_message(), but prints null for the fields that `is_null` chooses.
 * It is not asked about the fields of nested messages. */
void json_message_with_nulls(struct json *json, const char *key,
			     const ProtobufCMessage *message,
			     json_message_is_null *is_null);

#endif
