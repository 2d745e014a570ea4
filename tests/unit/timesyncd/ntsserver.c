/* Figures 3 and 4 of RFC 8915, without the code under test. */
#include "tests/unit/timesyncd/ntsserver.h"

#include "timesyncd/core/ntp.h"
#include "timesyncd/references/siv.h"

static uint8_t out[NTS_PACKET_BYTES];

void ntsserver_session(struct nts_session *session, uint32_t cookies,
		       size_t cookie_bytes)
{
	memset(session, 0, sizeof(*session));
	memset(session->send_key, 1, NTS_KEY_BYTES);
	memset(session->receive_key, 2, NTS_KEY_BYTES);
	session->cookies.count = cookies;
	for (uint32_t i = 0; i < cookies; i++) {
		session->cookies.list[i].bytes = (uint16_t)cookie_bytes;
		memset(session->cookies.list[i].data, (int)i + 1, cookie_bytes);
	}
}

size_t ntsserver_ask(struct nts_session *session, uint8_t id,
		     uint8_t packet[NTS_PACKET_BYTES])
{
	struct nts_random random;
	struct ntp_packet question;

	memset(random.unique, id, sizeof(random.unique));
	memset(random.nonce, 0x4e, sizeof(random.nonce));
	ntp_question(7, &question);
	ntp_encode(&question, packet);
	return nts_request(session, &siv_cipher, &random, packet);
}

static size_t begin(const struct ntp_packet *header, uint8_t id)
{
	ntp_encode(header, out);
	memcpy(out + 48, (const uint8_t[]){0x01, 0x04, 0, 36}, 4);
	memset(out + 52, id, 32);
	return 84;
}

struct bytes ntsserver_answer(uint8_t id, uint32_t cookies, int64_t unix_ns)
{
	const struct ntp_packet header = {.version = 4,
					  .mode = NTP_MODE_SERVER,
					  .stratum = 2,
					  .transmit = ntp_stamp(unix_ns)};
	size_t at = begin(&header, id);
	size_t plain_bytes = (size_t)cookies * 104;
	size_t sealed_bytes = plain_bytes + 16, field_bytes = sealed_bytes + 24;
	uint8_t plain[8 * 104], key[NTS_KEY_BYTES];

	memset(key, 2, sizeof(key));
	memset(plain, 0xcc, sizeof(plain));
	for (size_t i = 0; i < plain_bytes; i += 104)
		memcpy(plain + i, (const uint8_t[]){0x02, 0x04, 0, 104}, 4);
	memcpy(out + at,
	       (const uint8_t[]){0x04, 0x04, field_bytes >> 8,
				 field_bytes & 255, 0, 16, sealed_bytes >> 8,
				 sealed_bytes & 255},
	       8);
	memset(out + at + 8, 0x5a, 16);
	siv_cipher.seal(key, (struct bytes){out + at + 8, 16},
			(struct bytes){out, at},
			(struct bytes){plain, plain_bytes}, out + at + 24);
	return (struct bytes){out, at + field_bytes};
}

struct bytes ntsserver_nak(uint8_t id)
{
	const struct ntp_packet header = {
		.version = 4, .mode = NTP_MODE_SERVER, .refid = 0x4e54534e};

	return (struct bytes){out, begin(&header, id)};
}
