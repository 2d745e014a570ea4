/* Ids, records and requests of volumes. */
#include "services/volume/core/volume.h"

#include <inttypes.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HASH_BYTES    16
#define PREFIX_BYTES  64
#define RECORD_FORMAT "raftfs-volume="

static bool is_alphanumeric(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
	       (c >= '0' && c <= '9');
}

bool volume_id_is_valid(const char *id)
{
	if (id == NULL || !is_alphanumeric(id[0]) ||
	    strnlen(id, VOLUME_ID_BYTES) == VOLUME_ID_BYTES)
		return false;
	for (; *id != '\0'; id++)
		if (!is_alphanumeric(*id) && strchr("_.-+", *id) == NULL)
			return false;
	return true;
}

bool volume_id_of_name(const char *name, char id[VOLUME_ID_BYTES])
{
	const size_t bytes = name ? strnlen(name, VOLUME_ID_BYTES) : 0;
	uint8_t hash[SHA256_DIGEST_LENGTH];
	size_t used = 0;

	if (bytes == 0 || bytes == VOLUME_ID_BYTES)
		return false;
	if (volume_id_is_valid(name) && strchr(name, '+') == NULL) {
		memcpy(id, name, bytes + 1);
		return true;
	}
	for (size_t i = 0; i < bytes && used < PREFIX_BYTES; i++)
		if (is_alphanumeric(name[i]) || (used > 0 && name[i] == '-'))
			id[used++] = name[i];
	if (used == 0)
		id[used++] = 'v';
	id[used++] = '+';
	SHA256((const uint8_t *)name, bytes, hash);
	for (size_t i = 0; i < HASH_BYTES; i++)
		snprintf(id + used + 2 * i, 3, "%02x", hash[i]);
	return true;
}

static bool lies_in(const char *path, const char *top)
{
	const size_t bytes = strlen(top);

	return strncmp(path, top, bytes) == 0 &&
	       (path[bytes] == '\0' || path[bytes] == '/');
}

bool volume_path_is_safe(const char *root, const char *path)
{
	if (lies_in(root, path))
		return false;
	if (!lies_in(path, root))
		return true;
	const char *id = path + strlen(root) + 1;
	const char *rest = strchr(id, '/');

	return id[0] != '.' && rest != NULL && lies_in(rest, "/data");
}

static bool is_line(const char *text, size_t bytes)
{
	return text == NULL ||
	       (strlen(text) < bytes && strchr(text, '\n') == NULL);
}

const char *volume_spec_fault(const struct volume_spec *spec)
{
	char id[VOLUME_ID_BYTES];

	if (!volume_id_of_name(spec->name, id))
		return "the name must have 1 to 128 bytes";
	if (spec->kind == VOLUME_KIND_SNAPSHOT &&
	    (spec->source_id == NULL ||
	     spec->source_kind != VOLUME_KIND_VOLUME))
		return "a snapshot needs a volume as its source";
	if (spec->bytes_most != 0 && spec->bytes > spec->bytes_most)
		return "the size exceeds its own limit";
	if (spec->has_mode && spec->mode > 07777)
		return "the mode must be at most 07777";
	if ((spec->has_uid && spec->uid == UINT32_MAX) ||
	    (spec->has_gid && spec->gid == UINT32_MAX))
		return "4294967295 is no user or group";
	if (!is_line(spec->existing, VOLUME_PATH_BYTES) ||
	    !is_line(spec->options, VOLUME_OPTIONS_BYTES))
		return "the path or the options are too long, or have a line "
		       "break";
	if (spec->existing != NULL &&
	    (spec->bytes || spec->bytes_most || spec->files || spec->has_uid ||
	     spec->has_gid || spec->has_mode || spec->source_id != NULL))
		return "an existing directory takes no size, owner, mode or "
		       "source";
	return NULL;
}

static bool differs(const char *wanted, const char *stored)
{
	return strcmp(wanted != NULL ? wanted : "", stored) != 0;
}

const char *volume_spec_conflict(const struct volume_spec *spec,
				 const struct volume *volume)
{
	const struct volume_record *record = &volume->record;

	if (differs(spec->source_id, record->source_id) ||
	    (spec->source_id && spec->source_kind != record->source_kind))
		return "another source";
	if (differs(spec->existing, record->existing))
		return "another directory";
	if (differs(spec->options, record->options))
		return "other mount options";
	if ((volume->bytes != 0 && volume->bytes < spec->bytes) ||
	    (spec->bytes_most != 0 &&
	     (volume->bytes == 0 || volume->bytes > spec->bytes_most)))
		return "another size";
	if (spec->files != 0 && spec->files != volume->files)
		return "another limit of files";
	return NULL;
}

size_t volume_record_format(const struct volume_record *record,
			    char text[VOLUME_RECORD_BYTES])
{
	return (size_t)snprintf(
		text, VOLUME_RECORD_BYTES,
		RECORD_FORMAT "%s%s\ncreated_ns=%" PRId64 "\nbytes=%" PRIu64
			      "\nfiles=%" PRIu64
			      "\n%s=%s\nexisting=%s\noptions=%s\n",
		record->cut[0] != '\0' ? "2\ncut=" : "1", record->cut,
		record->created_ns, record->bytes, record->files,
		record->source_kind == VOLUME_KIND_SNAPSHOT ? "from_snapshot"
							    : "from_volume",
		record->source_id, record->existing, record->options);
}

static bool take_text(const char *value, char *field, size_t bytes)
{
	return (size_t)snprintf(field, bytes, "%s", value) < bytes;
}

/* A record of release 0.25.0 or earlier may have the option attr_writeback. It
 * had no effect, and would now keep the volume from being mounted. */
static bool take_options(const char *value, char options[VOLUME_OPTIONS_BYTES])
{
	char copy[VOLUME_OPTIONS_BYTES];
	size_t used = 0;

	if (!take_text(value, copy, sizeof(copy)))
		return false;
	options[0] = '\0';
	for (char *option = copy, *next; option != NULL; option = next) {
		next = strchr(option, ',');
		if (next != NULL)
			*next++ = '\0';
		if (strcmp(option, "attr_writeback") != 0)
			used += (size_t)snprintf(
				options + used, VOLUME_OPTIONS_BYTES - used,
				"%s%s", used > 0 ? "," : "", option);
	}
	return true;
}

static bool take_field(const char *key, const char *value,
		       struct volume_record *record)
{
	char *end;
	const uint64_t number = strtoull(value, &end, 10);

	if (strcmp(key, "from_snapshot") == 0)
		record->source_kind = VOLUME_KIND_SNAPSHOT;
	if (!strcmp(key, "from_snapshot") || !strcmp(key, "from_volume"))
		return take_text(value, record->source_id, VOLUME_ID_BYTES);
	if (strcmp(key, "existing") == 0)
		return take_text(value, record->existing, VOLUME_PATH_BYTES);
	if (strcmp(key, "options") == 0)
		return take_options(value, record->options);
	if (strcmp(key, "cut") == 0)
		return take_text(value, record->cut, VOLUME_TOKEN_BYTES);
	if (strcmp(key, "created_ns") == 0)
		record->created_ns = (int64_t)number;
	else if (strcmp(key, "bytes") == 0)
		record->bytes = number;
	else if (strcmp(key, "files") == 0)
		record->files = number;
	else
		return true;
	return end != value && *end == '\0';
}

enum rfs_err volume_record_parse(const char *text, size_t bytes,
				 struct volume_record *record)
{
	struct volume_record parsed = {.created_ns = 0};
	char copy[VOLUME_RECORD_BYTES];

	if (bytes >= sizeof(copy) || memchr(text, '\0', bytes) != NULL)
		return RFS_ERR_CORRUPT;
	memcpy(copy, text, bytes);
	copy[bytes] = '\0';
	if (strncmp(copy, RECORD_FORMAT, strlen(RECORD_FORMAT)) != 0)
		return RFS_ERR_CORRUPT;
	if (strncmp(copy + strlen(RECORD_FORMAT), "1\n", 2) != 0 &&
	    strncmp(copy + strlen(RECORD_FORMAT), "2\ncut=", 6) != 0)
		return RFS_ERR_VERSION;
	for (char *line = copy; *line != '\0';) {
		char *end = strchr(line, '\n');
		char *sign = strchr(line, '=');

		if (end == NULL || sign == NULL || sign > end)
			return RFS_ERR_CORRUPT;
		*end = *sign = '\0';
		if (!take_field(line, sign + 1, &parsed))
			return RFS_ERR_CORRUPT;
		line = end + 1;
	}
	*record = parsed;
	return RFS_ERR_OK;
}
