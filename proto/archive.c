/* Encodes the manifest of an archive, and names its objects. */
#include "proto/archive.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

#include "common/config/config_share.h"

#define MAGIC	     UINT64_C(0x5648435241534652) /* "RFSARCHV" */
#define VERSION	     1u
#define SUMMED_BYTES (ARCHIVE_MANIFEST_BYTES - ARCHIVE_HASH_BYTES)

_Static_assert(CONFIG_NAME_MAX == 32, "the manifest has this layout");

void archive_encode(const struct archive *archive,
		    uint8_t manifest[ARCHIVE_MANIFEST_BYTES])
{
	struct writer w;

	memset(manifest, 0, ARCHIVE_MANIFEST_BYTES);
	writer_init(&w, manifest, SUMMED_BYTES);
	writer_u64le(&w, MAGIC);
	writer_u32le(&w, VERSION);
	writer_u64le(&w, archive->generation);
	writer_u64le(&w, archive->id);
	writer_u64le(&w, archive->salt);
	writer_u64le(&w, archive->index);
	writer_u64le(&w, archive->term);
	writer_u64le(&w, archive->epoch);
	writer_u64le(&w, (uint64_t)archive->ts_ns);
	writer_u64le(&w, (uint64_t)archive->wall_ns);
	writer_u64le(&w, archive->state_bytes);
	writer_put(&w, archive->state_sha256, ARCHIVE_HASH_BYTES);
	writer_u64le(&w, archive->bytes);
	writer_u64le(&w, archive->chunk_count);
	writer_u64le(&w, archive->lost_count);
	writer_put(&w, archive->cluster_id, sizeof(archive->cluster_id));
	writer_put(&w, archive->options, sizeof(archive->options));
	crypto_hash_sha256(manifest + SUMMED_BYTES, manifest, SUMMED_BYTES);
}

/* The text goes into raftfs.conf, so it must not leave its section. */
static bool are_options(const char *text)
{
	static const char head[] = "storage {\n";

	if (strncmp(text, head, strlen(head)) != 0)
		return text[0] == '\0';
	text += strlen(head);
	return strcmp(text + strcspn(text, "{}()$#/'\\"), "}\n") == 0;
}

static bool is_possible(const struct archive *archive)
{
	return archive->index > 0 && archive->index <= INT64_MAX &&
	       archive->term > 0 && archive->term <= INT64_MAX &&
	       archive->wall_ns >= 0 && archive->state_bytes > 0 &&
	       archive->state_bytes <= archive->bytes &&
	       archive->bytes <= INT64_MAX &&
	       archive->cluster_id[sizeof(archive->cluster_id) - 1] == '\0' &&
	       archive->options[sizeof(archive->options) - 1] == '\0' &&
	       config_share_is_name(archive->cluster_id) &&
	       are_options(archive->options);
}

enum rfs_err archive_decode(struct bytes manifest, struct archive *archive)
{
	uint8_t sum[ARCHIVE_HASH_BYTES];
	struct archive found;
	struct reader r;

	if (manifest.bytes != ARCHIVE_MANIFEST_BYTES)
		return RFS_ERR_CORRUPT;
	crypto_hash_sha256(sum, manifest.data, SUMMED_BYTES);
	reader_init(&r, manifest.data, SUMMED_BYTES);
	if (memcmp(sum, manifest.data + SUMMED_BYTES, sizeof(sum)) != 0 ||
	    reader_u64le(&r) != MAGIC)
		return RFS_ERR_CORRUPT;
	if (reader_u32le(&r) != VERSION)
		return RFS_ERR_VERSION;
	found.generation = reader_u64le(&r);
	found.id = reader_u64le(&r);
	found.salt = reader_u64le(&r);
	found.index = reader_u64le(&r);
	found.term = reader_u64le(&r);
	found.epoch = reader_u64le(&r);
	found.ts_ns = (int64_t)reader_u64le(&r);
	found.wall_ns = (int64_t)reader_u64le(&r);
	found.state_bytes = reader_u64le(&r);
	reader_copy(&r, found.state_sha256, ARCHIVE_HASH_BYTES);
	found.bytes = reader_u64le(&r);
	found.chunk_count = reader_u64le(&r);
	found.lost_count = reader_u64le(&r);
	reader_copy(&r, found.cluster_id, sizeof(found.cluster_id));
	reader_copy(&r, found.options, sizeof(found.options));
	if (!is_possible(&found))
		return RFS_ERR_CORRUPT;
	*archive = found;
	return RFS_ERR_OK;
}

enum rfs_err archive_read(FILE *in, struct archive *archive)
{
	uint8_t manifest[ARCHIVE_MANIFEST_BYTES];
	const size_t bytes = fread(manifest, 1, sizeof(manifest), in);

	return archive_decode((struct bytes){manifest, bytes}, archive);
}

static void name_below(const struct archive *archive, const char *last,
		       char name[OBJECT_NAME_BYTES])
{
	object_name_of(name, archive->generation, true, archive->id,
		       archive->salt);
	const size_t used = strlen(name);

	snprintf(name + used, OBJECT_NAME_BYTES - used, "%s", last);
}

void archive_manifest_name(const struct archive *archive,
			   char name[OBJECT_NAME_BYTES])
{
	name_below(archive, ARCHIVE_MANIFEST, name);
}

void archive_part_name(const struct archive *archive, uint64_t part,
		       char name[OBJECT_NAME_BYTES])
{
	char last[32];

	snprintf(last, sizeof(last), "part-%016" PRIx64, part);
	name_below(archive, last, name);
}
