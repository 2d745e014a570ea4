/* The disk notice as bytes and back. */
#include "proto/disk_notice.h"

#include <string.h>

#include "common/bytes.h"

#define MAGIC	     0x4b534652u /* "RFSK" */
#define DIGEST_BYTES 8
#define HEAD_BYTES   24

size_t disk_notice_encode(const struct config *config,
			  const struct node_key *key, int64_t wall_ns,
			  const DistributedFs__SupervisorStatus *status,
			  uint8_t image[DISK_NOTICE_BYTES_MAX])
{
	const size_t signed_bytes =
		HEAD_BYTES +
		distributed_fs__supervisor_status__get_packed_size(status);
	struct writer w;

	if (signed_bytes + KEY_SIGNATURE_BYTES > DISK_NOTICE_BYTES_MAX)
		return 0;
	writer_init(&w, image, HEAD_BYTES);
	writer_u32le(&w, MAGIC);
	writer_u32le(&w, config_self(config)->id);
	writer_put(&w, config->digest, DIGEST_BYTES);
	writer_u64le(&w, (uint64_t)wall_ns);
	distributed_fs__supervisor_status__pack(status, image + HEAD_BYTES);
	keys_sign(key, image, signed_bytes, image + signed_bytes);
	return signed_bytes + KEY_SIGNATURE_BYTES;
}

bool disk_notice_peek(const uint8_t *image, size_t bytes, uint32_t *node)
{
	struct reader r;

	reader_init(&r, image, bytes);
	if (bytes < HEAD_BYTES + KEY_SIGNATURE_BYTES ||
	    bytes > DISK_NOTICE_BYTES_MAX || reader_u32le(&r) != MAGIC)
		return false;
	*node = reader_u32le(&r);
	return true;
}

DistributedFs__SupervisorStatus *
disk_notice_decode(const struct config *config,
		   const uint8_t public_key[KEY_PUBLIC_BYTES], int64_t wall_ns,
		   const uint8_t *image, size_t bytes)
{
	const size_t signed_bytes = bytes - KEY_SIGNATURE_BYTES;
	struct reader r;
	uint32_t node;

	if (!disk_notice_peek(image, bytes, &node) ||
	    keys_verify(public_key, image, signed_bytes,
			image + signed_bytes) != RFS_ERR_OK)
		return NULL;
	reader_init(&r, image, HEAD_BYTES);
	(void)reader_take(&r, 8); /* magic and node, read above */
	const uint8_t *digest = reader_take(&r, DIGEST_BYTES);
	const int64_t sent_ns = (int64_t)reader_u64le(&r);

	if (memcmp(digest, config->digest, DIGEST_BYTES) != 0 ||
	    sent_ns < wall_ns - DISK_NOTICE_SKEW_NS ||
	    sent_ns > wall_ns + DISK_NOTICE_SKEW_NS)
		return NULL;
	DistributedFs__SupervisorStatus *status =
		distributed_fs__supervisor_status__unpack(
			NULL, signed_bytes - HEAD_BYTES, image + HEAD_BYTES);

	if (status == NULL || status->disk_failure != NULL)
		return status;
	distributed_fs__supervisor_status__free_unpacked(status, NULL);
	return NULL;
}
