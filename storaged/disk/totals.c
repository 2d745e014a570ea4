/* One CRC32C a record, and their sum. */
#include "storaged/disk/totals.h"

#include "common/check.h"
#include "common/crc32c.h"

#define VERSION 1u

bool totals_is_key(struct bytes key)
{
	return key.bytes == 1 && key.data[0] == TOTALS_KEY;
}

/* Beginning with the key's length, so that no byte can change sides. */
uint32_t totals_crc(struct bytes key, struct bytes value)
{
	/* Mostly one lies behind the other. */
	if (value.data == key.data + key.bytes)
		return crc32c((uint32_t)key.bytes, key.data,
			      key.bytes + value.bytes);
	uint32_t crc = crc32c((uint32_t)key.bytes, key.data, key.bytes);


	return value.bytes > 0 ? crc32c(crc, value.data, value.bytes) : crc;
}

bool totals_check(struct bytes key, struct bytes stored, struct bytes *value,
		  uint32_t *crc)
{
	struct reader r;

	if (stored.bytes < TOTALS_CRC_BYTES)
		return false;
	*value = (struct bytes){ .data = stored.data,
				 .bytes = stored.bytes - TOTALS_CRC_BYTES };
	reader_init(&r, stored.data + value->bytes, TOTALS_CRC_BYTES);
	*crc = reader_u32le(&r);
	return *crc == totals_crc(key, *value);
}

/* Spread over 64 bits (the finalizer of splitmix64): a plain sum of CRCs would
 * hide changes that outweigh each other. */
static uint64_t spread(uint32_t crc)
{
	uint64_t x = crc + UINT64_C(0x9e3779b97f4a7c15);

	x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
	return x ^ x >> 31;
}

void totals_add(struct totals *totals, uint32_t crc)
{
	totals->records++;
	totals->sum += spread(crc);
}

void totals_remove(struct totals *totals, uint32_t crc)
{
	totals->records--;
	totals->sum -= spread(crc);
}

void totals_encode(const struct totals *totals,
		   uint8_t image[TOTALS_IMAGE_BYTES])
{
	struct writer w;

	writer_init(&w, image, TOTALS_IMAGE_BYTES);
	writer_u32le(&w, VERSION);
	writer_u64le(&w, totals->records);
	writer_u64le(&w, totals->sum);
	CHECK(!w.bad);
}

bool totals_decode(struct bytes value, struct totals *totals)
{
	struct reader r;

	reader_init(&r, value.data, value.bytes);
	uint32_t version = reader_u32le(&r);
	totals->records = reader_u64le(&r);
	totals->sum = reader_u64le(&r);
	return !r.bad && version == VERSION &&
	       value.bytes == TOTALS_IMAGE_BYTES;
}
