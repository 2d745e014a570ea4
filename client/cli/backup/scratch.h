/* A sorted map in a temporary file, for tables that grow with the tree. The
 * file is in $TMPDIR or /var/tmp, and has no name. It moves into memory only if
 * that disk is full, and may then take an eighth of the host's memory.
 *
 * Any thread may call. The first error is reported. After it nothing is stored
 * or found, so check scratch_has_failed() before a result is used. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_SCRATCH_H
#define RAFTFS_CLIENT_CLI_BACKUP_SCRATCH_H

#include <stdbool.h>
#include <stdio.h>

#include "common/bytes.h"

#define SCRATCH_KEY_MAX 272

struct scratch_key {
	size_t bytes;
	uint8_t data[SCRATCH_KEY_MAX];
};

/* One key of the map with its value. Set `value` to NULL before the record's
 * first use, and free() it after the last use. */
struct scratch_record {
	struct scratch_key key;
	char *value; /* `bytes` bytes, followed by a NUL */
	size_t bytes;
};

struct scratch;

/* Prints the error and returns NULL on failure. */
struct scratch *scratch_new(void);
void scratch_free(struct scratch *scratch);
bool scratch_has_failed(const struct scratch *scratch);

/* Makes a key from a letter, which names a table within the map, and a number.
 * The keys of one table sort by their numbers. */
struct scratch_key scratch_key_of(char table, uint64_t number);
void scratch_key_add(struct scratch_key *key, const void *data, size_t bytes);
void scratch_key_add_number(struct scratch_key *key, uint64_t number);

/* Stores a value under the key. An empty value removes the key. */
void scratch_put(struct scratch *scratch, const struct scratch_key *key,
		 const void *value, size_t bytes);
/* Looks up record->key, and fills in the value. Returns false if the key is
 * absent. */
bool scratch_get(struct scratch *scratch, struct scratch_record *record);
/* Advances *record to the next larger key, which must begin with the same
 * prefix_bytes bytes as the present key. Returns false if there is no such key.
 */
bool scratch_next(struct scratch *scratch, struct scratch_record *record,
		  size_t prefix_bytes);

/* Opens a further temporary file, in $TMPDIR or /var/tmp. Prints the error and
 * returns NULL on failure. */
FILE *scratch_open_file(void);
/* Prints a message for `error`, the errno of a failed operation on a file from
 * scratch_open_file(). */
void scratch_say(int error);

/* Returns $TMPDIR or /var/tmp. */
const char *scratch_directory(void);
/* Opens a temporary file that never moves into memory. Returns its descriptor,
 * or -1 with errno set. */
int scratch_open_on_disk(void);

#endif
