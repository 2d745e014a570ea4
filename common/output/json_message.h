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

#endif
