/* Writes and reads the extension fields of RFC 7822. A field has a type and a
 * length of two bytes each, and a body that is padded to a multiple of four
 * bytes. The length counts the whole field. */
#include "timesyncd/core/nts.h"

#include "common/check.h"
#include "timesyncd/core/ntp.h"

#define FIELD_UNIQUE	    0x0104
#define FIELD_COOKIE	    0x0204
#define FIELD_PLACEHOLDER   0x0304
#define FIELD_AUTHENTICATOR 0x0404
#define FIELD_HEAD_BYTES    4
/* The size of a request's authenticator: the field's head, two lengths, the
 * nonce, and the tag of an empty text. */
#define AUTHENTICATOR_BYTES                                                    \
	(FIELD_HEAD_BYTES + 4 + NTS_NONCE_BYTES + NTS_TAG_BYTES)
#define KISS_NAK 0x4e54534eu /* NTSN */

static size_t padded(size_t bytes)
{
	return (bytes + 3) & ~(size_t)3;
}

bool nts_add_cookie(struct nts_cookies *cookies, struct bytes cookie)
{
	if (cookie.bytes == 0 || cookie.bytes > NTS_COOKIE_BYTES)
		return false;
	if (cookies->count < NTS_COOKIES_MAX) {
		struct nts_cookie *kept = &cookies->list[cookies->count++];

		kept->bytes = (uint16_t)cookie.bytes;
		memcpy(kept->data, cookie.data, cookie.bytes);
	}
	return true;
}

/* -- requests -------------------------------------------------------------- */

/* If `body` is NULL, the field is filled with zeros. */
static void put_field(struct writer *w, uint16_t type, const uint8_t *body,
		      size_t bytes)
{
	writer_u16be(w, type);
	writer_u16be(w, (uint16_t)(FIELD_HEAD_BYTES + padded(bytes)));
	for (size_t i = 0; i < padded(bytes); i++)
		writer_u8(w, body != NULL && i < bytes ? body[i] : 0);
}

static void put_cookie(struct writer *w, struct nts_cookies *cookies)
{
	size_t bytes = cookies->list[0].bytes;
	size_t room_needed =
		FIELD_HEAD_BYTES + padded(bytes) + AUTHENTICATOR_BYTES;

	put_field(w, FIELD_COOKIE, cookies->list[0].data, bytes);
	for (uint32_t i = cookies->count;
	     i < NTS_COOKIES_MAX && (size_t)(w->end - w->at) >= room_needed;
	     i++)
		put_field(w, FIELD_PLACEHOLDER, NULL, bytes);
	cookies->count--;
	memmove(&cookies->list[0], &cookies->list[1],
		cookies->count * sizeof(cookies->list[0]));
}

size_t nts_request(struct nts_session *session, const struct nts_cipher *cipher,
		   const struct nts_random *random,
		   uint8_t packet[NTS_PACKET_BYTES])
{
	uint8_t tag[NTS_TAG_BYTES];
	struct writer w;

	session->awaits = session->cookies.count > 0;
	if (!session->awaits)
		return 0;
	memcpy(session->unique, random->unique, NTS_UNIQUE_BYTES);
	writer_init(&w, packet + NTP_BYTES, NTS_PACKET_BYTES - NTP_BYTES);
	put_field(&w, FIELD_UNIQUE, random->unique, NTS_UNIQUE_BYTES);
	put_cookie(&w, &session->cookies);
	cipher->seal(session->send_key,
		     (struct bytes){random->nonce, NTS_NONCE_BYTES},
		     (struct bytes){packet, NTP_BYTES + writer_bytes(&w)},
		     (struct bytes){packet, 0}, tag);
	writer_u16be(&w, FIELD_AUTHENTICATOR);
	writer_u16be(&w, AUTHENTICATOR_BYTES);
	writer_u16be(&w, NTS_NONCE_BYTES);
	writer_u16be(&w, NTS_TAG_BYTES);
	writer_put(&w, random->nonce, NTS_NONCE_BYTES);
	writer_put(&w, tag, NTS_TAG_BYTES);
	CHECK(!w.bad);
	return NTP_BYTES + writer_bytes(&w);
}

/* -- answers --------------------------------------------------------------- */

/* Returns false if no whole field is left. */
static bool next_field(struct reader *r, uint16_t *type, struct bytes *body)
{
	size_t bytes;

	*type = reader_u16be(r);
	bytes = reader_u16be(r);
	if (bytes < FIELD_HEAD_BYTES || bytes % 4 != 0)
		return false;
	body->bytes = bytes - FIELD_HEAD_BYTES;
	body->data = reader_take(r, body->bytes);
	return !r->bad;
}

/* Verifies the authenticator, and keeps the cookies inside it. Returns false if
 * it does not authenticate `associated`, the bytes before it. */
static bool open_cookies(struct nts_session *session,
			 const struct nts_cipher *cipher,
			 struct bytes associated, struct bytes authenticator)
{
	uint8_t plain[NTS_PACKET_BYTES];
	struct bytes nonce, sealed, body;
	struct reader r;
	uint16_t type;

	reader_init(&r, authenticator.data, authenticator.bytes);
	nonce.bytes = reader_u16be(&r);
	sealed.bytes = reader_u16be(&r);
	nonce.data = reader_take(&r, padded(nonce.bytes));
	sealed.data = reader_take(&r, padded(sealed.bytes));
	if (r.bad || nonce.bytes == 0 || sealed.bytes < NTS_TAG_BYTES ||
	    sealed.bytes > sizeof(plain) ||
	    !cipher->open(session->receive_key, nonce, associated, sealed,
			  plain))
		return false;
	reader_init(&r, plain, sealed.bytes - NTS_TAG_BYTES);
	while (next_field(&r, &type, &body))
		if (type == FIELD_COOKIE)
			(void)nts_add_cookie(&session->cookies, body);
	return true;
}

/* Fields behind the authenticator are not covered by it, and are not read. */
enum nts_verdict nts_answer(struct nts_session *session,
			    const struct nts_cipher *cipher,
			    struct bytes packet)
{
	struct ntp_packet header;
	struct bytes body;
	struct reader r;
	uint16_t type = 0;
	bool has_id = false, has_authenticator = false;

	if (!session->awaits ||
	    ntp_decode(packet.data, packet.bytes, &header) != RFS_ERR_OK ||
	    header.mode != NTP_MODE_SERVER)
		return NTS_FOREIGN;
	reader_init(&r, packet.data + NTP_BYTES, packet.bytes - NTP_BYTES);
	while (!has_authenticator && next_field(&r, &type, &body)) {
		has_authenticator = type == FIELD_AUTHENTICATOR;
		if (type != FIELD_UNIQUE)
			continue;
		if (body.bytes != NTS_UNIQUE_BYTES ||
		    memcmp(body.data, session->unique, NTS_UNIQUE_BYTES) != 0)
			return NTS_FOREIGN;
		has_id = true;
	}
	if (!has_id)
		return has_authenticator ? NTS_FORGED : NTS_PLAIN;
	if (header.stratum == 0 && header.refid == KISS_NAK)
		return NTS_NAK;
	if (!has_authenticator)
		return NTS_FORGED;
	packet.bytes = (size_t)(body.data - packet.data) - FIELD_HEAD_BYTES;
	if (!open_cookies(session, cipher, packet, body))
		return NTS_FORGED;
	session->awaits = false;
	return NTS_AUTHENTIC;
}
