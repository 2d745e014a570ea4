/* The text of a token, and the keys behind it. */
#include "proto/token.h"

#include <ctype.h>
#include <sodium.h>
#include <string.h>

#define SUM_BYTES   4
#define IMAGE_BYTES (TOKEN_PIN_BYTES + TOKEN_SECRET_BYTES + SUM_BYTES)
#define BASE64	    sodium_base64_VARIANT_URLSAFE_NO_PADDING

static const char *prefix_of(bool for_client)
{
	return for_client ? "client1." : "node1.";
}

/* The purpose keeps the hashes of one input apart. At most 32 bytes. */
static void derive(const char *purpose, struct bytes input, uint8_t *out,
		   size_t bytes)
{
	crypto_generichash_state state;
	uint8_t hash[crypto_generichash_BYTES];

	crypto_generichash_init(&state, NULL, 0, sizeof(hash));
	crypto_generichash_update(&state, (const uint8_t *)purpose,
				  strlen(purpose) + 1);
	crypto_generichash_update(&state, input.data, input.bytes);
	crypto_generichash_final(&state, hash, sizeof(hash));
	memcpy(out, hash, bytes);
	sodium_memzero(hash, sizeof(hash));
}

static void make_image(const struct token *token, uint8_t image[IMAGE_BYTES])
{
	const size_t bytes = IMAGE_BYTES - SUM_BYTES;

	memcpy(image, token->pin, TOKEN_PIN_BYTES);
	memcpy(image + TOKEN_PIN_BYTES, token->secret, TOKEN_SECRET_BYTES);
	derive(prefix_of(token->for_client), (struct bytes){image, bytes},
	       image + bytes, SUM_BYTES);
}

void token_format(const struct token *token, char text[TOKEN_TEXT_BYTES])
{
	char *rest = stpcpy(text, prefix_of(token->for_client));
	uint8_t image[IMAGE_BYTES];

	make_image(token, image);
	sodium_bin2base64(rest, TOKEN_TEXT_BYTES - (size_t)(rest - text), image,
			  sizeof(image), BASE64);
}

static struct bytes trim(struct bytes text)
{
	static const uint8_t byte_order_mark[] = {0xef, 0xbb, 0xbf};

	if (text.bytes >= sizeof(byte_order_mark) &&
	    memcmp(text.data, byte_order_mark, sizeof(byte_order_mark)) == 0) {
		text.data += sizeof(byte_order_mark);
		text.bytes -= sizeof(byte_order_mark);
	}
	for (; text.bytes > 0 && isspace(text.data[0]); text.bytes--)
		text.data++;
	while (text.bytes > 0 && isspace(text.data[text.bytes - 1]))
		text.bytes--;
	return text;
}

const char *token_parse(struct bytes text, struct token *token)
{
	char expected[TOKEN_TEXT_BYTES];
	uint8_t image[IMAGE_BYTES];
	struct token found;
	size_t bytes;

	text = trim(text);
	if (text.bytes == 0)
		return "the token is empty";
	found.for_client = text.data[0] == 'c';
	const size_t skip = strlen(prefix_of(found.for_client));

	if (text.bytes < skip ||
	    memcmp(text.data, prefix_of(found.for_client), skip) != 0)
		return "this is no token: it must begin with node1. or "
		       "client1.";
	if (sodium_base642bin(image, sizeof(image),
			      (const char *)text.data + skip, text.bytes - skip,
			      NULL, &bytes, NULL, BASE64) != 0 ||
	    bytes != sizeof(image))
		return "the token is cut off or damaged; copy it again";
	memcpy(found.pin, image, TOKEN_PIN_BYTES);
	memcpy(found.secret, image + TOKEN_PIN_BYTES, TOKEN_SECRET_BYTES);
	/* Compare the texts: libsodium takes bytes above 127 for '_'. */
	token_format(&found, expected);
	if (text.bytes != strlen(expected) ||
	    memcmp(text.data, expected, text.bytes) != 0)
		return "the token has a wrong character; copy it again";
	*token = found;
	return NULL;
}

static void derive_key(const char *purpose, struct bytes secret,
		       struct node_key *key)
{
	uint8_t expanded[crypto_sign_SECRETKEYBYTES];

	derive(purpose, secret, key->seed, sizeof(key->seed));
	crypto_sign_seed_keypair(key->public_key, expanded, key->seed);
	sodium_memzero(expanded, sizeof(expanded));
}

void token_invitation_key(const struct token *token, struct node_key *key)
{
	derive_key("raftfs invitation key",
		   (struct bytes){token->secret, sizeof(token->secret)}, key);
}

void token_cluster_key(struct bytes cluster_secret, struct node_key *key)
{
	derive_key("raftfs cluster key", cluster_secret, key);
}

void token_pin(const uint8_t cluster_key[KEY_PUBLIC_BYTES],
	       uint8_t pin[TOKEN_PIN_BYTES])
{
	derive("raftfs pin", (struct bytes){cluster_key, KEY_PUBLIC_BYTES}, pin,
	       TOKEN_PIN_BYTES);
}
