/* Fuzz target: any bytes as the response of NTS key establishment. libFuzzer's
 * entry point. */
#include "common/check.h"
#include "timesyncd/core/ntske.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
	static struct ntske_response response;
	const char *why;
	enum ntske_verdict verdict =
		ntske_parse((struct bytes){data, bytes}, &response, &why);

	CHECK((why != NULL) == (verdict == NTSKE_FAILED));
	if (verdict != NTSKE_DONE)
		return 0;
	CHECK(response.cookies.count >= 1 &&
	      response.cookies.count <= NTS_COOKIES_MAX);
	CHECK(response.port != 0 && strchr(response.host, '\n') == NULL);
	return 0;
}
