/* Fuzz target: any bytes as a token, and as the two halves of one. A token has
 * one text, and a changed character never gives the same token. */
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "proto/token.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

static const char *parse(const char *text, struct token *token)
{
	return token_parse((struct bytes){(const uint8_t *)text, strlen(text)},
			   token);
}

/* Random text never passes the checksum, so begin with a sound token. */
static void damage_sound_token(const uint8_t *data)
{
	struct token made = {.for_client = data[0] & 1}, found;
	char text[TOKEN_TEXT_BYTES];

	memcpy(made.pin, data + 3, TOKEN_PIN_BYTES);
	memcpy(made.secret, data + 3 + TOKEN_PIN_BYTES, TOKEN_SECRET_BYTES);
	token_format(&made, text);
	CHECK(parse(text, &found) == NULL);
	CHECK(memcmp(&found, &made, sizeof(made)) == 0);
	if (data[2] == 0)
		return;
	text[data[1] % strlen(text)] ^= (char)data[2];
	CHECK(parse(text, &found) != NULL ||
	      memcmp(&found, &made, sizeof(made)) != 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
	char text[TOKEN_TEXT_BYTES];
	struct token token;

	if (token_parse((struct bytes){data, bytes}, &token) == NULL) {
		token_format(&token, text);
		CHECK(memmem(data, bytes, text, strlen(text)) != NULL);
	}
	if (bytes >= 3 + TOKEN_PIN_BYTES + TOKEN_SECRET_BYTES)
		damage_sound_token(data);
	return 0;
}
