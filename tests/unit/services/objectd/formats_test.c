/* The cipher, and the parsers of secrets and of S3's XML. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "services/objectd/document.h"
#include "services/objectd/secrets.h"

#define ID     "aws_access_key_id = id\n"
#define SECRET "aws_secret_access_key = s/+=\n"

static struct secrets secrets;
static uint8_t plain[2 * CIPHER_BLOCK_BYTES + 5];
static uint8_t stored[3 * CIPHER_STORED_BYTES], other[sizeof(stored)];

static bool opens(const char *name, uint64_t block, size_t bytes)
{
	const struct bytes tail = {stored + CIPHER_STORED_BYTES, bytes};

	return cipher_open(secrets.key, name, block, tail, other, &bytes);
}

static void a_block_opens_only_in_its_place(void **state)
{
	const struct bytes all = {plain, sizeof(plain)};
	const size_t tail =
		cipher_stored_bytes(sizeof(plain)) - CIPHER_STORED_BYTES;

	(void)state;
	assert_true(sodium_init() >= 0);
	randombytes_buf(plain, sizeof(plain));
	cipher_seal(secrets.key, "a", all, stored);
	cipher_seal(secrets.key, "a", all, other);
	assert_memory_not_equal(stored, other, 24);
	assert_true(opens("a", 1, tail));
	assert_memory_equal(other, plain + CIPHER_BLOCK_BYTES,
			    CIPHER_BLOCK_BYTES + 5);
	assert_false(opens("b", 1, tail));
	assert_false(opens("a", 0, tail));
	assert_false(opens("a", 1, tail - 1));
	assert_false(opens("a", 1, 10));
	secrets.key[0] ^= 1;
	assert_false(opens("a", 1, tail));
}

static bool takes(const char *(*parse)(char *, struct secrets *),
		  const char *text)
{
	char copy[256];

	snprintf(copy, sizeof(copy), "%s", text);
	return parse(copy, &secrets) == NULL;
}

static void credentials_come_in_the_forms_of_aws(void **state)
{
	static const char *const good[] = {
		ID SECRET,
		"\xef\xbb\xbf[default]\r\n# a\r\nregion=x\r\n" ID SECRET,
		"[a]\naws_access_key_id = b\n[default]\n" ID SECRET,
		ID "export AWS_SECRET_ACCESS_KEY=\"s/+=\"",
	};
	static const char *const bad[] = {
		"", ID, "[a]\n" ID SECRET, ID ID SECRET,
		ID SECRET "aws_session_token = a\rb: c"};

	(void)state;
	for (size_t i = 0; i < sizeof(good) / sizeof(*good); i++) {
		assert_true(takes(secrets_parse_credentials, good[i]));
		assert_string_equal(secrets.access_key, "id");
		assert_string_equal(secrets.secret_key, "s/+=");
	}
	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++)
		assert_false(takes(secrets_parse_credentials, bad[i]));
}

static void a_key_has_32_bytes(void **state)
{
	(void)state;
	assert_true(takes(secrets_parse_key,
			  "/wAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\r\n"));
	assert_int_equal(secrets.key[0], 0xff);
	assert_false(takes(secrets_parse_key, "ff00"));
	assert_false(takes(secrets_parse_key, ""));
}

static enum document_kind kind_of(const char *text)
{
	struct document document = {.kind = DOCUMENT_OTHER};

	document_parse(&document,
		       (struct bytes){(const uint8_t *)text, strlen(text)});
	const enum document_kind kind = document.kind;

	document_clear(&document);
	return kind;
}

static void only_whole_documents_count(void **state)
{
	(void)state;
	assert_int_equal(kind_of(" <?xml version='1.0'?><Error/>"),
			 DOCUMENT_ERROR);
	assert_int_equal(kind_of("<Error>"), DOCUMENT_OTHER);
	assert_int_equal(kind_of("<!DOCTYPE a []><Error/>"), DOCUMENT_OTHER);
	assert_int_equal(kind_of("<ListBucketResult/>"), DOCUMENT_OTHER);
}

static void only_certificates_of_a_ca_file_are_kept(void **state)
{
#define PEM(label) "-----BEGIN " label "-----\nAAAA\n-----END " label "-----\n"
	char text[] = PEM("PRIVATE KEY")
		PEM("CERTIFICATE") "a note\n" PEM("X509 CRL") "rest";

	(void)state;
	secrets_keep_certificates(text);
	assert_string_equal(text, PEM("CERTIFICATE") PEM("X509 CRL"));
}

static void a_message_shows_no_credentials(void **state)
{
	char text[] = "invalid id: 0123456789%2Fabcdefghij, 01234567...";

	(void)state;
	assert_true(takes(secrets_parse_credentials,
			  ID "aws_secret_access_key = 0123456789/abcdefghij"));
	secrets_hide(&secrets, text);
	assert_string_equal(text,
			    "invalid **: **********%************, ********...");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_certificates_of_a_ca_file_are_kept),
		cmocka_unit_test(a_block_opens_only_in_its_place),
		cmocka_unit_test(credentials_come_in_the_forms_of_aws),
		cmocka_unit_test(a_message_shows_no_credentials),
		cmocka_unit_test(a_key_has_32_bytes),
		cmocka_unit_test(only_whole_documents_count),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
