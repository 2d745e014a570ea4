/* The text of tokens, as people copy and save it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "proto/token.h"

/* Released commands print this for the pin 1, 0, ... and the secret 2, 0, ...
 */
#define KNOWN "node1.AQAAAAAAAAAAAAAAAAAAAAIAAAAAAAAAAAAAAAAAAABvkCuj"

static const char *parse(const char *text, struct token *token)
{
	return token_parse((struct bytes){(const uint8_t *)text, strlen(text)},
			   token);
}

static void the_format_stays(void **state)
{
	const struct token token = {.pin = {1}, .secret = {2}};
	char text[TOKEN_TEXT_BYTES];
	struct token found;

	(void)state;
	token_format(&token, text);
	assert_string_equal(text, KNOWN);
	assert_null(parse(KNOWN, &found));
	assert_memory_equal(&found, &token, sizeof(token));
	assert_null(parse("\xef\xbb\xbf  " KNOWN "\r\n", &found));
}

static void every_typing_error_is_found(void **state)
{
	const struct token token = {.for_client = true, .pin = {0xff}};
	char text[TOKEN_TEXT_BYTES], wrong[TOKEN_TEXT_BYTES];
	struct token found;

	(void)state;
	token_format(&token, text);
	for (size_t at = 0; text[at] != '\0'; at++) {
		strcpy(wrong, text);
		for (int letter = 0; letter < 256; letter++) {
			wrong[at] = (char)letter;
			assert_int_equal(parse(wrong, &found) == NULL,
					 wrong[at] == text[at]);
		}
	}
	assert_non_null(parse(KNOWN "A", &found));
	assert_non_null(parse(KNOWN "\n" KNOWN, &found));
	/* The checksum covers the kind. */
	memcpy(text + 2, "node", 4);
	assert_non_null(parse(text + 2, &found));
}

static void one_secret_gives_a_key_for_each_purpose(void **state)
{
	const struct token token = {.secret = {2}};
	struct node_key invitation, cluster;
	uint8_t signature[KEY_SIGNATURE_BYTES];

	(void)state;
	token_invitation_key(&token, &invitation);
	token_cluster_key((struct bytes){token.secret, TOKEN_SECRET_BYTES},
			  &cluster);
	keys_sign(&invitation, "x", 1, signature);
	assert_int_equal(keys_verify(invitation.public_key, "x", 1, signature),
			 RFS_ERR_OK);
	assert_int_equal(keys_verify(cluster.public_key, "x", 1, signature),
			 RFS_ERR_DENIED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_format_stays),
		cmocka_unit_test(every_typing_error_is_found),
		cmocka_unit_test(one_secret_gives_a_key_for_each_purpose),
	};

	keys_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
