/* Fuzz target: any datagram as the answer to an NTS request. A cipher that
 * opens everything lets the input reach the encrypted fields too. libFuzzer's
 * entry point. */
#include "common/check.h"
#include "timesyncd/core/nts.h"
#include "timesyncd/references/siv.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

static bool open_all(const uint8_t key[NTS_KEY_BYTES], struct bytes nonce,
		     struct bytes associated, struct bytes sealed,
		     uint8_t *plain)
{
	(void)key;
	(void)nonce;
	(void)associated;
	memcpy(plain, sealed.data + NTS_TAG_BYTES,
	       sealed.bytes - NTS_TAG_BYTES);
	return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
	static const struct nts_cipher trusting = {.open = open_all};
	static const struct nts_random random; /* an id of zeros */
	static struct nts_session session;
	const struct bytes answer = {data, bytes};
	uint8_t request[NTS_PACKET_BYTES] = {0};

	session.awaits = true;
	session.cookies.count = 0;
	CHECK(nts_answer(&session, &siv_cipher, answer) != NTS_AUTHENTIC);
	if (nts_answer(&session, &trusting, answer) != NTS_AUTHENTIC)
		CHECK(session.cookies.count == 0);
	while (session.cookies.count > 0)
		CHECK(nts_request(&session, &siv_cipher, &random, request) > 0);
	return 0;
}
