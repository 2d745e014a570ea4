/* Fuzz target: any bytes as an answer of S3, and as the files of secrets. */
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "services/objectd/document.h"
#include "services/objectd/secrets.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
	static struct secrets secrets;
	static struct document document;
	char *text = calloc(1, bytes + 1);

	CHECK(text != NULL);
	document_parse(&document, (struct bytes){data, bytes});
	CHECK(strpbrk(document.message, "\r\n\033") == NULL);
	document_clear(&document);
	if (secrets_parse_credentials(memcpy(text, data, bytes), &secrets) ==
	    NULL)
		CHECK(strpbrk(secrets.token, "\r\n") == NULL);
	secrets_parse_key(memcpy(text, data, bytes), &secrets);
	free(text);
	return 0;
}
