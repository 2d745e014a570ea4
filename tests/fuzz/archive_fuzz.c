/* Fuzz target: any bytes as the manifest of a checkpoint in the object store.
 * Its texts end, and its options cannot leave their section of raftfs.conf. */
#include <sodium.h>
#include <sys/param.h>

#include "common/check.h"
#include "proto/archive.h"

#define SUMMED_BYTES (ARCHIVE_MANIFEST_BYTES - ARCHIVE_HASH_BYTES)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

static void check(struct bytes manifest)
{
	uint8_t again[ARCHIVE_MANIFEST_BYTES];
	struct archive archive;

	if (archive_decode(manifest, &archive) != RFS_ERR_OK)
		return;
	const char *end = strchr(archive.options, '}');

	CHECK(strlen(archive.cluster_id) < sizeof(archive.cluster_id));
	CHECK(strlen(archive.options) < sizeof(archive.options));
	CHECK(end == NULL || strcmp(end, "}\n") == 0);
	CHECK(archive.state_bytes <= archive.bytes);
	archive_encode(&archive, again);
	CHECK(archive_decode((struct bytes){again, sizeof(again)}, &archive) ==
	      RFS_ERR_OK);
}

/* Random bytes never pass the sum, so they also change a sound manifest. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
	static const struct archive sound = {
		.index = 1,
		.term = 1,
		.state_bytes = 1,
		.bytes = 1,
		.cluster_id = "c",
		.options = "storage {\n\tchunk = 512KiB\n}\n",
	};
	uint8_t manifest[ARCHIVE_MANIFEST_BYTES];

	check((struct bytes){data, bytes});
	archive_encode(&sound, manifest);
	for (size_t i = 0; i < MIN(bytes, SUMMED_BYTES); i++)
		manifest[i] ^= data[i];
	crypto_hash_sha256(manifest + SUMMED_BYTES, manifest, SUMMED_BYTES);
	check((struct bytes){manifest, sizeof(manifest)});
	return 0;
}
