/* Builds each attempt of a request, moves its bytes, and waits between two. */
#include "services/objectd/s3.h"

#include <ctype.h>
#include <inttypes.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "services/objectd/outcome.h"
#include "services/objectd/sign.h"

#define PATIENCE_NS    (10 * NS_PER_SEC)
#define PAUSE_FIRST_MS 50u
#define PAUSE_MAX_MS   2000u
#define ATTEMPT_SEC    75L /* GET and PUT have no limit while bytes move */
#define TEXT_BYTES_MAX (4u << 20)
#define BUFFER_BYTES   (256L * 1024)

#define REQUEST_OF(pointer, member)                                            \
	((struct s3_request *)((char *)(pointer) -                             \
			       offsetof(struct s3_request, member)))

void s3_digest(struct s3_request *request)
{
	CHECK(EVP_Digest(request->data, request->bytes, request->md5, NULL,
			 EVP_md5(), NULL) == 1);
}

static void print_encoded(FILE *out, const char *text)
{
	for (; *text != '\0'; text++)
		if (isalnum((uint8_t)*text) || strchr("-._~", *text) != NULL)
			fputc(*text, out);
		else
			fprintf(out, "%%%02X", (uint8_t)*text);
}

/* libcurl 7.88 signs a query as it is, so this one is sorted and encoded. */
static void print_query(FILE *out, const struct s3_request *request)
{
	const char *prefix = request->s3->config.prefix;
	const char *token = request->document.token;

	fputc('?', out);
	if (token[0] != '\0') {
		fputs("continuation-token=", out);
		print_encoded(out, token);
		fputc('&', out);
	}
	fprintf(out, "list-type=2&max-keys=%d&prefix=", DOCUMENT_NAMES_MAX);
	print_encoded(out, prefix);
	print_encoded(out, request->name);
	if (token[0] == '\0' && request->after[0] != '\0') {
		fputs("&start-after=", out);
		print_encoded(out, prefix);
		print_encoded(out, request->after);
	}
}

static char *make_url(const struct s3_request *request)
{
	const struct config_objects *config = &request->s3->config;
	char *url = NULL;
	size_t length;
	FILE *out = open_memstream(&url, &length);

	CHECK(out != NULL);
	fprintf(out, "%s/%s", config->endpoint, config->bucket);
	if (request->op == S3_LIST)
		print_query(out, request);
	else
		fprintf(out, "/%s%s", config->prefix, request->name);
	CHECK(fclose(out) == 0);
	return url;
}

__attribute__((format(printf, 2, 3))) static void
add_header(struct s3_request *request, const char *format, ...)
{
	char line[sizeof(request->s3->secrets.token) + 32];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(line, sizeof(line), format, arguments);
	va_end(arguments);
	request->headers = curl_slist_append(request->headers, line);
	CHECK(request->headers != NULL);
}

/* In the order that sign.h needs. `stamp` is empty if libcurl signs. */
static void add_headers(struct s3_request *request, const char *stamp)
{
	const struct s3 *s3 = request->s3;
	const uint8_t *md5 = request->md5;
	char text[32];

	if (request->op == S3_PUT) {
		add_header(request, "content-md5: %s",
			   sodium_bin2base64(text, sizeof(text), md5,
					     sizeof(request->md5),
					     sodium_base64_VARIANT_ORIGINAL));
		add_header(request, "content-type: application/octet-stream");
	}
	if (stamp[0] != '\0')
		add_header(request, "host: %s",
			   strstr(s3->config.endpoint, "//") + 2);
	if (request->op == S3_GET)
		add_header(request, "range: bytes=%" PRIu64 "-%" PRIu64,
			   request->offset,
			   request->offset + request->bytes - 1);
	add_header(request, "x-amz-content-sha256: " S3_CONTENT_HASH);
	if (stamp[0] != '\0')
		add_header(request, "x-amz-date: %s", stamp);
	if (request->op == S3_PUT && request->is_encrypted)
		add_header(request, OUTCOME_CIPHER_HEADER ": 1");
	if (s3->secrets.token[0] != '\0')
		add_header(request, "x-amz-security-token: %s",
			   s3->secrets.token);
}

static void let_curl_sign(const struct s3 *s3, CURL *easy)
{
	char provider[sizeof(s3->config.region) + 16];

	snprintf(provider, sizeof(provider), "aws:amz:%s:s3",
		 s3->config.region);
	curl_easy_setopt(easy, CURLOPT_AWS_SIGV4, provider);
	curl_easy_setopt(easy, CURLOPT_USERNAME, s3->secrets.access_key);
	curl_easy_setopt(easy, CURLOPT_PASSWORD, s3->secrets.secret_key);
}

static void add_signed_headers(struct s3_request *request, const char *url)
{
	static const char *const methods[] = {[S3_GET] = "GET",
					      [S3_PUT] = "PUT",
					      [S3_DELETE] = "DELETE",
					      [S3_LIST] = "GET"};
	const struct s3 *s3 = request->s3;
	const time_t now = (clock_wall_ns() + s3->skew_ns) / NS_PER_SEC;
	char stamp[32];
	struct tm parts;

	if (s3->skew_ns == 0) {
		add_headers(request, "");
		let_curl_sign(s3, request->transfer.easy);
		return;
	}
	strftime(stamp, sizeof(stamp), "%Y%m%dT%H%M%SZ",
		 gmtime_r(&now, &parts));
	add_headers(request, stamp);
	char *value = sign_request(s3, methods[request->op], url,
				   request->headers, stamp);

	add_header(request, "authorization: %s", value);
	free(value);
}

static size_t give_body(char *to, size_t size, size_t count, void *ctx)
{
	struct s3_request *request = ctx;
	const size_t bytes =
		MIN(size * count, request->bytes - request->moved_bytes);

	if (bytes > 0)
		memcpy(to, request->data + request->moved_bytes, bytes);
	request->moved_bytes += bytes;
	request->s3->sent_bytes += bytes;
	return bytes;
}

/* libcurl starts again if a kept connection turns out to be closed. */
static int seek_body(void *ctx, curl_off_t offset, int origin)
{
	struct s3_request *request = ctx;

	if (origin != SEEK_SET || offset != 0)
		return CURL_SEEKFUNC_CANTSEEK;
	request->moved_bytes = 0;
	return CURL_SEEKFUNC_OK;
}

/* A server that ignores Range sends the whole object, with status 200. False:
 * the rest is not needed. */
static bool take_object(struct s3_request *request, struct bytes piece)
{
	const uint64_t start = outcome_is_range(request) ? 0 : request->offset;
	const size_t skipped =
		MIN(piece.bytes, start - MIN(start, request->moved_bytes));
	const size_t taken =
		MIN(piece.bytes - skipped, request->bytes - request->got_bytes);

	memcpy(request->data + request->got_bytes, piece.data + skipped, taken);
	request->got_bytes += taken;
	request->s3->received_bytes += piece.bytes;
	request->moved_bytes += piece.bytes;
	return skipped + taken == piece.bytes;
}

static bool take_text(struct s3_request *request, struct bytes piece)
{
	const size_t bytes = request->text_bytes + piece.bytes;
	uint8_t *text = bytes <= TEXT_BYTES_MAX
				? realloc(request->text, bytes + 1)
				: NULL;

	if (text == NULL)
		return false;
	memcpy(text + request->text_bytes, piece.data, piece.bytes);
	request->text = text;
	request->text_bytes = bytes;
	return true;
}

static size_t take_body(char *from, size_t size, size_t count, void *ctx)
{
	struct s3_request *request = ctx;
	const struct bytes piece = {(const uint8_t *)from, size * count};

	if (request->status == 0)
		curl_easy_getinfo(request->transfer.easy,
				  CURLINFO_RESPONSE_CODE, &request->status);
	const bool goes_on = outcome_is_content(request)
				     ? take_object(request, piece)
				     : take_text(request, piece);

	return goes_on ? piece.bytes : 0;
}

/* libcurl's own paths are those of the distribution that built it. A host may
 * have only the directory, and libcurl fails for a file that is absent. */
static void trust_as_host(CURL *easy)
{
	const char *file = X509_get_default_cert_file();

	curl_easy_setopt(easy, CURLOPT_CAINFO,
			 access(file, R_OK) == 0 ? file : NULL);
	curl_easy_setopt(easy, CURLOPT_CAPATH, X509_get_default_cert_dir());
}

static void set_options(struct s3_request *request, CURL *easy)
{
	const struct s3 *s3 = request->s3;

	curl_easy_setopt(easy, CURLOPT_HTTPHEADER, request->headers);
	if (request->op != S3_GET && request->op != S3_PUT)
		curl_easy_setopt(easy, CURLOPT_TIMEOUT, ATTEMPT_SEC);
	curl_easy_setopt(easy, CURLOPT_USERAGENT, "raftfs");
	curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, take_body);
	curl_easy_setopt(easy, CURLOPT_WRITEDATA, request);
	if (s3->config.ca[0] != '\0') {
		curl_easy_setopt(easy, CURLOPT_CAINFO, s3->config.ca);
		curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
	} else {
		trust_as_host(easy);
	}
	if (request->op == S3_GET)
		curl_easy_setopt(
			easy, CURLOPT_BUFFERSIZE,
			MIN((long)request->bytes + 4096, BUFFER_BYTES));
	if (request->op == S3_DELETE)
		curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, "DELETE");
	if (request->op != S3_PUT)
		return;
	curl_easy_setopt(easy, CURLOPT_UPLOAD, 1L);
	curl_easy_setopt(easy, CURLOPT_UPLOAD_BUFFERSIZE, BUFFER_BYTES);
	curl_easy_setopt(easy, CURLOPT_INFILESIZE_LARGE,
			 (curl_off_t)request->bytes);
	curl_easy_setopt(easy, CURLOPT_READFUNCTION, give_body);
	curl_easy_setopt(easy, CURLOPT_READDATA, request);
	curl_easy_setopt(easy, CURLOPT_SEEKFUNCTION, seek_body);
	curl_easy_setopt(easy, CURLOPT_SEEKDATA, request);
}

static void attempt(struct s3_request *request)
{
	char *url = make_url(request);

	request->status = 0;
	request->moved_bytes = request->got_bytes = 0;
	request->transfer.easy = curl_easy_init();
	CHECK(request->transfer.easy != NULL);
	add_signed_headers(request, url);
	set_options(request, request->transfer.easy);
	http_start(request->s3->http, &request->transfer, url);
	free(url);
}

static void on_paused(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	attempt(REQUEST_OF(timer, pause));
}

/* Exponential back-off with jitter. */
static void pause_request(struct s3_request *request)
{
	const uint32_t most_ms =
		MIN(PAUSE_FIRST_MS << MIN(request->attempts, 8), PAUSE_MAX_MS);
	const uint32_t ms = most_ms / 2 + randombytes_uniform(most_ms / 2);

	request->attempts++;
	ev_timer_init(&request->pause, on_paused, ms / 1e3, 0.);
	ev_timer_start(request->s3->loop, &request->pause);
}

static void on_transferred(struct http_transfer *transfer, CURLcode result)
{
	struct s3_request *request = REQUEST_OF(transfer, transfer);

	curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE,
			  &request->status);
	document_parse(&request->document,
		       (struct bytes){request->text, request->text_bytes});
	const enum outcome outcome = outcome_judge(request, result);

	curl_easy_cleanup(transfer->easy);
	curl_slist_free_all(request->headers);
	free(request->text);
	request->headers = NULL;
	request->text = NULL;
	request->text_bytes = 0;
	if (outcome == OUTCOME_FINAL ||
	    clock_raw_ns() - request->since_raw_ns > PATIENCE_NS)
		request->done(request);
	else if (outcome == OUTCOME_NEXT_PAGE)
		attempt(request);
	else
		pause_request(request);
}

void s3_start(struct s3 *s3, struct s3_request *request)
{
	request->s3 = s3;
	request->since_raw_ns = clock_raw_ns();
	request->transfer.done = on_transferred;
	attempt(request);
}
