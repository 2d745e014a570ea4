/* Parsers of the credentials file and the key file. */
#include "services/objectd/secrets.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/check.h"

#define CA_BYTES_MAX   (8u << 20)
#define FILE_BYTES_MAX 65536
#define BLANKS	       " \t\r\n"

#define PART_BYTES	8u /* shorter text may equal a secret by chance */
#define SIGNATURE_BYTES 64u

static char *skip_bom(char *text)
{
	return strncmp(text, "\xef\xbb\xbf", 3) == 0 ? text + 3 : text;
}

static char *trim(char *text)
{
	text += strspn(text, BLANKS);
	size_t length = strlen(text);

	while (length > 0 && strchr(BLANKS, text[length - 1]) != NULL)
		text[--length] = '\0';
	return text;
}

/* The values go into HTTP headers. */
static const char *take_value(char *value, char *place, size_t room)
{
	size_t length = strlen(value);

	if (length >= 2 && strchr("\"'", value[0]) != NULL &&
	    value[length - 1] == value[0]) {
		value++;
		value[length -= 2] = '\0';
	}
	if (place[0] != '\0')
		return "a value is set twice";
	if (length >= room)
		return "a value is too long";
	for (size_t i = 0; i < length; i++)
		if ((uint8_t)value[i] <= ' ' || (uint8_t)value[i] > '~')
			return "a value has a blank, or a character that is "
			       "not printable ASCII";
	memcpy(place, value, length + 1);
	return NULL;
}

static const char *take_line(char *line, struct secrets *secrets)
{
	char *value = strchr(line, '=');

	if (value == NULL)
		return "a line is not of the form aws_access_key_id = VALUE";
	*value = '\0';
	value = trim(value + 1);
	const char *name =
		trim(strncmp(line, "export ", 7) == 0 ? line + 7 : line);

	if (strcasecmp(name, "aws_access_key_id") == 0)
		return take_value(value, secrets->access_key,
				  sizeof(secrets->access_key));
	if (strcasecmp(name, "aws_secret_access_key") == 0)
		return take_value(value, secrets->secret_key,
				  sizeof(secrets->secret_key));
	if (strcasecmp(name, "aws_session_token") == 0)
		return take_value(value, secrets->token,
				  sizeof(secrets->token));
	return NULL;
}

const char *secrets_parse_credentials(char *text, struct secrets *secrets)
{
	const char *fault = NULL;
	bool is_default = true;

	secrets->access_key[0] = secrets->secret_key[0] = '\0';
	secrets->token[0] = '\0';
	for (text = skip_bom(text); text != NULL && fault == NULL;) {
		char *line = trim(strsep(&text, "\n"));

		if (line[0] == '[')
			is_default = strncmp(line, "[default]", 9) == 0;
		else if (is_default && strchr("#;", line[0]) == NULL)
			fault = take_line(line, secrets);
	}
	if (fault == NULL &&
	    (secrets->access_key[0] == '\0' || secrets->secret_key[0] == '\0'))
		return "needs aws_access_key_id and aws_secret_access_key, in "
		       "[default] or before any profile";
	return fault;
}

const char *secrets_parse_key(char *text, struct secrets *secrets)
{
	const char *word = trim(skip_bom(text));
	const size_t length = strlen(word);
	size_t bytes = 0;
	const int failed =
		length == 2 * CIPHER_KEY_BYTES
			? sodium_hex2bin(secrets->key, CIPHER_KEY_BYTES, word,
					 length, NULL, &bytes, NULL)
			: sodium_base642bin(secrets->key, CIPHER_KEY_BYTES,
					    word, length, NULL, &bytes, NULL,
					    sodium_base64_VARIANT_ORIGINAL);

	secrets->has_key = !failed && bytes == CIPHER_KEY_BYTES;
	return secrets->has_key ? NULL
				: "must hold 32 bytes as hex or base64; make "
				  "them with: openssl rand -hex 32";
}

static const char *read_open(int fd, char text[FILE_BYTES_MAX])
{
	struct stat status;

	if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode))
		return "is not a regular file";
	if (status.st_mode & S_IRWXO)
		return "others have access to it; use chmod 600";
	const ssize_t bytes = read(fd, text, FILE_BYTES_MAX);

	if (bytes < 0)
		return strerror(errno);
	if (bytes == FILE_BYTES_MAX)
		return "is too large";
	text[bytes] = '\0';
	return strlen(text) == (size_t)bytes ? NULL
					     : "is not text; save it as UTF-8";
}

/* parse: NULL if the file is only to be opened. */
static bool load(const char *option, const char *path,
		 const char *(*parse)(char *, struct secrets *),
		 struct secrets *secrets, char fault[SECRETS_FAULT_BYTES])
{
	char text[FILE_BYTES_MAX];

	if (path[0] == '\0')
		return true;
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	const char *why = fd >= 0	    ? NULL
			  : errno == EACCES ? "the daemons' user cannot read it"
					    : strerror(errno);

	if (why == NULL && parse != NULL && (why = read_open(fd, text)) == NULL)
		why = parse(text, secrets);
	if (fd >= 0)
		close(fd);
	sodium_memzero(text, sizeof(text));
	if (why != NULL)
		snprintf(fault, SECRETS_FAULT_BYTES, "objects.%s: %s: %s",
			 option, path, why);
	return why == NULL;
}

bool secrets_load(const struct config_objects *config, struct secrets *secrets,
		  char fault[SECRETS_FAULT_BYTES])
{
	struct secrets fresh = {.has_key = false};
	const bool is_good = load("credentials", config->credentials,
				  secrets_parse_credentials, &fresh, fault) &&
			     load("encryption_key", config->encryption_key,
				  secrets_parse_key, &fresh, fault) &&
			     load("ca", config->ca, NULL, &fresh, fault);

	if (is_good)
		*secrets = fresh;
	sodium_memzero(&fresh, sizeof(fresh));
	return is_good;
}

static void hide_whole(char *text, const char *secret)
{
	const size_t length = strlen(secret);

	for (char *at = text; length > 0 && (at = strstr(at, secret)); at++)
		if (length >= PART_BYTES ||
		    ((at == text || !isalnum((uint8_t)at[-1])) &&
		     !isalnum((uint8_t)at[length])))
			memset(at, '*', length);
}

/* A secret may be quoted in part, or with escapes. */
static void hide_parts(char *text, const char *secret)
{
	while (*text != '\0') {
		size_t length = 0;
		bool is_part = false;

		while (isalnum((uint8_t)text[length]))
			length++;
		for (size_t i = 0; i + PART_BYTES <= length; i++)
			is_part |= memmem(secret, strlen(secret), text + i,
					  PART_BYTES) != NULL;
		if (is_part || length >= SIGNATURE_BYTES)
			memset(text, '*', length);
		text += length > 0 ? length : 1;
	}
}

void secrets_hide(const struct secrets *secrets, char *text)
{
	const char *const all[] = {secrets->token, secrets->secret_key,
				   secrets->access_key};

	for (size_t i = 0; i < sizeof(all) / sizeof(*all); i++)
		hide_whole(text, all[i]);
	for (size_t i = 0; i < sizeof(all) / sizeof(*all); i++)
		hide_parts(text, all[i]);
}

static bool begins_with(const char *text, const char *start)
{
	return strncmp(text, start, strlen(start)) == 0;
}

void secrets_keep_certificates(char *text)
{
	char *kept = text;
	bool is_inside = false;

	for (const char *line = skip_bom(text); *line != '\0';) {
		size_t bytes = strcspn(line, "\n");
		const bool is_last = begins_with(line, "-----END ");

		bytes += line[bytes] == '\n';
		if (begins_with(line, "-----BEGIN "))
			is_inside =
				begins_with(line, "-----BEGIN CERTIFICATE-") ||
				begins_with(line, "-----BEGIN TRUSTED CERT") ||
				begins_with(line, "-----BEGIN X509 ");
		if (is_inside)
			kept = (char *)memmove(kept, line, bytes) + bytes;
		is_inside &= !is_last;
		line += bytes;
	}
	*kept = '\0';
}

bool secrets_load_authorities(const struct config_objects *config, char **pem,
			      char fault[SECRETS_FAULT_BYTES])
{
	if (config->ca[0] == '\0')
		return true;
	char *text = malloc(CA_BYTES_MAX);

	CHECK(text != NULL);
	const int fd =
		open(config->ca, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	const ssize_t bytes = fd >= 0 ? read(fd, text, CA_BYTES_MAX) : -1;
	const bool is_good = bytes >= 0 && bytes < CA_BYTES_MAX;

	if (is_good) {
		text[bytes] = '\0';
		secrets_keep_certificates(text);
		*pem = text;
	} else {
		snprintf(fault, SECRETS_FAULT_BYTES, "objects.ca: %s: %s",
			 config->ca,
			 bytes < 0 ? strerror(errno) : "is too large");
		free(text);
	}
	if (fd >= 0)
		close(fd);
	return is_good;
}
