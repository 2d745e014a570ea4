/* A streaming JSON writer, which inserts commas and escapes strings. */
#ifndef RAFTFS_COMMON_OUTPUT_JSON_H
#define RAFTFS_COMMON_OUTPUT_JSON_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#define JSON_DEPTH_MAX 16

struct json {
	FILE *out;
	int depth;
	bool first[JSON_DEPTH_MAX];
};

void json_init(struct json *json, FILE *out);

/* `key` is NULL inside an array and at the top level. `bracket` is '{' or
 * '['. */
void json_open(struct json *json, const char *key, char bracket);
void json_close(struct json *json, char bracket); /* '}' or ']' */

/* Writes a string; a text of NULL gives null. Bytes that are not UTF-8 become
 * U+FFFD. In that case a second member, KEY_hex, has the exact bytes. An array
 * element cannot have that member, so always write file names with a key. */
void json_text(struct json *json, const char *key, const char *text);
void json_int(struct json *json, const char *key, int64_t value);
void json_uint(struct json *json, const char *key, uint64_t value);
/* Writes a number, or null if the value is not finite. */
void json_real(struct json *json, const char *key, double value, int decimals);
void json_bool(struct json *json, const char *key, bool value);

#endif
