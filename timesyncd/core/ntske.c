/* A record is a critical bit, a type of 15 bits, the length of the body, and
 * the body. */
#include "timesyncd/core/ntske.h"

#define CRITICAL       0x8000
#define PROTOCOL_NTPV4 0
#define AEAD_AES_SIV   15
#define NTP_PORT       123

enum record {
	RECORD_END,
	RECORD_PROTOCOL,
	RECORD_ERROR,
	RECORD_WARNING,
	RECORD_AEAD,
	RECORD_COOKIE,
	RECORD_HOST,
	RECORD_PORT,
};

static const char malformed[] = "the response is malformed";
static const char no_ntp[] = "the server does not offer NTPv4";
static const char no_aead[] = "the server does not offer AES-SIV-CMAC-256";

void ntske_request(uint8_t request[NTSKE_REQUEST_BYTES])
{
	static const uint16_t words[NTSKE_REQUEST_BYTES / 2] = {
		CRITICAL | RECORD_PROTOCOL, 2, PROTOCOL_NTPV4,
		CRITICAL | RECORD_AEAD,	    2, AEAD_AES_SIV,
		CRITICAL | RECORD_END,	    0,
	};
	struct writer w;

	writer_init(&w, request, NTSKE_REQUEST_BYTES);
	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++)
		writer_u16be(&w, words[i]);
}

void ntske_context(bool to_client, uint8_t context[NTSKE_CONTEXT_BYTES])
{
	struct writer w;

	writer_init(&w, context, NTSKE_CONTEXT_BYTES);
	writer_u16be(&w, PROTOCOL_NTPV4);
	writer_u16be(&w, AEAD_AES_SIV);
	writer_u8(&w, to_client);
}

/* Returns the body as a 16-bit number; -1 if it has another length. */
static int number_of(struct bytes body)
{
	return body.bytes == 2 ? body.data[0] << 8 | body.data[1] : -1;
}

static const char *error_text(int code)
{
	switch (code) {
	case 0:
		return "the server reports an unrecognized critical record";
	case 1:
		return "the server reports a bad request";
	case 2:
		return "the server reports an internal error";
	default:
		return "the server reports an unknown error";
	}
}

/* Copies the NTP host's name from `body`; returns false if it is malformed. The
 * name is printed in the log, so only the characters of host names and
 * addresses are accepted. */
static bool take_host(char host[NTSKE_HOST_BYTES], struct bytes body)
{
	if (body.bytes == 0 || body.bytes >= NTSKE_HOST_BYTES)
		return false;
	for (size_t i = 0; i < body.bytes; i++) {
		uint8_t c = body.data[i];

		if (!(c >= '0' && c <= '9') && !(c >= 'a' && c <= 'z') &&
		    !(c >= 'A' && c <= 'Z') && c != '.' && c != '-' &&
		    c != '_' && c != ':')
			return false;
	}
	memcpy(host, body.data, body.bytes);
	host[body.bytes] = '\0';
	return true;
}

/* Returns static text about the record's fault; NULL if the record is good. */
static const char *take_record(struct ntske_response *response,
			       enum record type, struct bytes body)
{
	int number = number_of(body);

	switch (type) {
	case RECORD_END:
		return body.bytes == 0 ? NULL : malformed;
	case RECORD_PROTOCOL:
		return number == PROTOCOL_NTPV4 ? NULL : no_ntp;
	case RECORD_ERROR:
		return error_text(number);
	/* No warning is defined, and an unknown warning is an error. */
	case RECORD_WARNING:
		return "the server sent an unknown warning";
	case RECORD_AEAD:
		return number == AEAD_AES_SIV ? NULL : no_aead;
	case RECORD_COOKIE:
		return nts_add_cookie(&response->cookies, body)
			       ? NULL
			       : "a cookie is empty or too long";
	case RECORD_HOST:
		return take_host(response->host, body)
			       ? NULL
			       : "the server names a malformed NTP host";
	case RECORD_PORT:
		response->port = (uint16_t)number;
		return number > 0 ? NULL
				  : "the server names a malformed NTP port";
	}
	return malformed;
}

static const char *missing(const struct ntske_response *response, uint32_t seen)
{
	if (!(seen & 1u << RECORD_PROTOCOL))
		return no_ntp;
	if (!(seen & 1u << RECORD_AEAD))
		return no_aead;
	return response->cookies.count == 0 ? "the server sent no cookie"
					    : NULL;
}

enum ntske_verdict ntske_parse(struct bytes received,
			       struct ntske_response *response,
			       const char **why)
{
	uint32_t seen = 0; /* a bit for each type */
	struct reader r;

	response->cookies.count = 0;
	response->host[0] = '\0';
	response->port = NTP_PORT;
	*why = NULL;
	reader_init(&r, received.data, received.bytes);
	while (*why == NULL && !(seen & 1u << RECORD_END)) {
		uint16_t head = reader_u16be(&r);
		uint16_t type = head & (CRITICAL - 1);
		struct bytes body = {.bytes = reader_u16be(&r)};

		body.data = reader_take(&r, body.bytes);
		if (r.bad && received.bytes < NTSKE_RESPONSE_BYTES)
			return NTSKE_INCOMPLETE;
		if (r.bad) {
			*why = "the response is too long";
		} else if (type > RECORD_PORT) {
			if (head & CRITICAL)
				*why = "the server sent an unknown critical "
				       "record";
		} else if (type != RECORD_COOKIE && (seen & 1u << type)) {
			*why = malformed;
		} else {
			seen |= 1u << type;
			*why = take_record(response, type, body);
		}
	}
	if (*why == NULL)
		*why = missing(response, seen);
	return *why == NULL ? NTSKE_DONE : NTSKE_FAILED;
}
