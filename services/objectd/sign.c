/* The canonical request, the string to sign, and the derived key. */
#include "services/objectd/sign.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"

#define HASH_BYTES crypto_hash_sha256_BYTES
#define HEX_BYTES  (2 * HASH_BYTES + 1)

/* `mac` may be `key`. */
static void hmac(const void *key, size_t key_bytes, const char *text,
		 uint8_t mac[HASH_BYTES])
{
	crypto_auth_hmacsha256_state state;

	crypto_auth_hmacsha256_init(&state, key, key_bytes);
	crypto_auth_hmacsha256_update(&state, (const uint8_t *)text,
				      strlen(text));
	crypto_auth_hmacsha256_final(&state, mac);
}

static void hash_request(const char *method, const char *url,
			 const struct curl_slist *headers, const char *names,
			 char hex[HEX_BYTES])
{
	const char *path = strchr(strstr(url, "//") + 2, '/');
	const int path_length = (int)strcspn(path, "?");
	uint8_t hash[HASH_BYTES];
	char *text = NULL;
	size_t length;
	FILE *out = open_memstream(&text, &length);

	CHECK(out != NULL);
	fprintf(out, "%s\n%.*s\n%s\n", method, path_length, path,
		path + path_length + (path[path_length] == '?'));
	for (; headers != NULL; headers = headers->next) {
		const char *line = headers->data;
		const int name_length = (int)strcspn(line, ":");

		fprintf(out, "%.*s:%s\n", name_length, line,
			line + name_length + 2);
	}
	fprintf(out, "\n%s\n" S3_CONTENT_HASH, names);
	CHECK(fclose(out) == 0);
	crypto_hash_sha256(hash, (const uint8_t *)text, length);
	sodium_bin2hex(hex, HEX_BYTES, hash, sizeof(hash));
	free(text);
}

static void sign_text(const struct s3 *s3, const char *day, const char *text,
		      char hex[HEX_BYTES])
{
	const char *const steps[] = {s3->config.region, "s3", "aws4_request",
				     text};
	char secret[sizeof(s3->secrets.secret_key) + 4];
	uint8_t key[HASH_BYTES];

	snprintf(secret, sizeof(secret), "AWS4%s", s3->secrets.secret_key);
	hmac(secret, strlen(secret), day, key);
	sodium_memzero(secret, sizeof(secret));
	for (size_t i = 0; i < sizeof(steps) / sizeof(*steps); i++)
		hmac(key, sizeof(key), steps[i], key);
	sodium_bin2hex(hex, HEX_BYTES, key, sizeof(key));
}

char *sign_request(const struct s3 *s3, const char *method, const char *url,
		   const struct curl_slist *headers, const char *stamp)
{
	char names[256] = "", day[9], scope[128], hex[HEX_BYTES], text[256];
	char *value;

	for (const struct curl_slist *at = headers; at != NULL; at = at->next) {
		const size_t used = strlen(names);

		snprintf(names + used, sizeof(names) - used, "%s%.*s",
			 used > 0 ? ";" : "", (int)strcspn(at->data, ":"),
			 at->data);
	}
	hash_request(method, url, headers, names, hex);
	snprintf(day, sizeof(day), "%.8s", stamp);
	snprintf(scope, sizeof(scope), "%s/%s/s3/aws4_request", day,
		 s3->config.region);
	snprintf(text, sizeof(text), "AWS4-HMAC-SHA256\n%.16s\n%s\n%s", stamp,
		 scope, hex);
	sign_text(s3, day, text, hex);
	CHECK(asprintf(&value,
		       "AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, "
		       "Signature=%s",
		       s3->secrets.access_key, scope, names, hex) > 0);
	return value;
}
