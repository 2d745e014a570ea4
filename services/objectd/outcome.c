/* NOENT and CORRUPT make storaged report lost data, and OK lets it evict its
 * copies. So each needs the store's explicit word; any doubt is IO. */
#include "services/objectd/outcome.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"

/* S3 tolerates 15 minutes. The Date header has whole seconds, and is late. */
#define SKEW_LEAST_NS (60 * NS_PER_SEC)
#define DATE_MAX_SEC  (INT64_MAX / NS_PER_SEC / 2)
/* A refused connection or a failed lookup is seldom over within seconds. */
#define ABSENT_RETRIES 3

__attribute__((format(printf, 3, 4))) static void
fail(struct s3_request *request, enum rfs_err err, const char *format, ...)
{
	va_list arguments;

	request->err = err;
	va_start(arguments, format);
	vsnprintf(request->reason, sizeof(request->reason), format, arguments);
	va_end(arguments);
}

/* Empty if there is none. Valid until the next call. */
static const char *header(const struct s3_request *request, const char *name)
{
	struct curl_header *found;

	return curl_easy_header(request->transfer.easy, name, 0, CURLH_HEADER,
				-1, &found) == CURLHE_OK
		       ? found->value
		       : "";
}

static bool has_code(const struct s3_request *request, const char *code)
{
	return strcmp(request->document.code, code) == 0;
}

bool outcome_is_content(const struct s3_request *request)
{
	return request->op == S3_GET &&
	       (request->status == 200 || request->status == 206);
}

/* `rclone serve s3` sends a range with status 200. */
bool outcome_is_range(const struct s3_request *request)
{
	return request->status == 206 || header(request, "Content-Range")[0];
}

/* storaged logs each new reason, so the reason of one outage must not vary. */
static void drop_duration(char *error)
{
	char *start = strstr(error, " after ");
	int bytes = 0;

	if (start == NULL)
		return;
	(void)sscanf(start, " after %*[0-9] m%*[a-z]%n", &bytes);
	memmove(start, start + bytes, strlen(start + bytes) + 1);
}

static enum outcome judge_transport(struct s3_request *request, CURLcode result)
{
	const char *error = request->transfer.error;
	const char *advice = "check the store and the network";
	bool may_pass = true;

	drop_duration(request->transfer.error);
	switch (result) {
	case CURLE_COULDNT_RESOLVE_HOST:
	case CURLE_COULDNT_CONNECT:
		advice = "check objects.endpoint, and that the store runs";
		may_pass = request->attempts < ABSENT_RETRIES;
		break;
	case CURLE_PEER_FAILED_VERIFICATION:
	case CURLE_SSL_CACERT_BADFILE:
		advice = "check objects.ca, and the host in objects.endpoint";
		may_pass = false;
		break;
	case CURLE_SSL_CONNECT_ERROR:
		advice = "check that this port of the store speaks TLS";
		may_pass = request->attempts < ABSENT_RETRIES;
		break;
	case CURLE_WRITE_ERROR:
		error = "the answer is too large";
		/* fall through */
	case CURLE_UNSUPPORTED_PROTOCOL:
	case CURLE_URL_MALFORMAT:
		advice = "check that objects.endpoint is an S3 server";
		may_pass = false;
		break;
	default:
		break;
	}
	fail(request, RFS_ERR_IO, "%s; %s",
	     error[0] != '\0' ? error : curl_easy_strerror(result), advice);
	return may_pass ? OUTCOME_RETRY : OUTCOME_FINAL;
}

static const char *advise(const struct s3_request *request)
{
	static const char *const table[][2] = {
		{"NoSuchKey", "the object does not exist"},
		{"NoSuchBucket",
		 "create the bucket, or correct objects.bucket"},
		{"InvalidBucketName", "correct objects.bucket"},
		{"InvalidAccessKeyId", "the store does not know the access key "
				       "in objects.credentials"},
		{"SignatureDoesNotMatch",
		 "check the secret key in "
		 "objects.credentials, objects.region, and that no proxy "
		 "changes the Host header"},
		{"ExpiredToken", "renew objects.credentials, and reload"},
		{"InvalidToken", "renew objects.credentials, and reload"},
		{"AccessDenied", "allow s3:PutObject, s3:GetObject, "
				 "s3:DeleteObject and s3:ListBucket for "
				 "objects.credentials"},
		{"AuthorizationHeaderMalformed", "check objects.region"},
		{"RequestTimeTooSkewed", "set the clock of this host, or that "
					 "of the store"},
		{"QuotaExceeded", "raise the quota of the bucket"},
		{"InvalidObjectState", "the object is archived; restore it"},
	};

	for (size_t i = 0; i < sizeof(table) / sizeof(*table); i++)
		if (has_code(request, table[i][0]))
			return table[i][1];
	if (request->status == 413 || has_code(request, "EntityTooLarge"))
		return "let the store and its proxy take uploads of 17 MiB "
		       "(nginx: client_max_body_size)";
	if (request->status / 100 == 3)
		return "redirects are not followed; check objects.endpoint and "
		       "objects.region";
	if (request->status >= 500 || request->status == 429)
		return "the store is overloaded or failing; see its log";
	return request->document.kind == DOCUMENT_ERROR
		       ? "see the store's log"
		       : "check that objects.endpoint is an S3 server";
}

/* Not all stores say RequestTimeTooSkewed, so the Date of any refusal counts.
 * True: another attempt has a better time. */
static bool follow_clock(struct s3_request *request)
{
	const time_t date = curl_getdate(header(request, "Date"), NULL);
	struct s3 *s3 = request->s3;

	if (date <= 0 || date > DATE_MAX_SEC)
		return false;
	const int64_t skew_ns = date * NS_PER_SEC - clock_wall_ns();
	const bool is_news = llabs(skew_ns - s3->skew_ns) >= SKEW_LEAST_NS;

	if (is_news) {
		s3->skew_ns = llabs(skew_ns) < SKEW_LEAST_NS ? 0 : skew_ns;
		log_warn("the store's clock differs from this host's by "
			 "%+" PRId64 " s; signing with the store's time",
			 (int64_t)(skew_ns / NS_PER_SEC));
	}
	/* Another request may have brought the news meanwhile. */
	return request->attempts < 2 &&
	       (is_news || s3->skew_ns != 0 ||
		has_code(request, "RequestTimeTooSkewed"));
}

static void quote_store(struct s3_request *request)
{
	char *message = request->document.message;
	const size_t used = strlen(request->reason);

	secrets_hide(&request->s3->secrets, message);
	if (message[0] != '\0')
		snprintf(request->reason + used, sizeof(request->reason) - used,
			 "; the store says: %.300s", message);
}

static enum outcome judge_refusal(struct s3_request *request)
{
	struct document *document = &request->document;
	const long status = request->status;
	const bool is_absent = status == 404 && has_code(request, "NoSuchKey");

	if (is_absent && request->op == S3_DELETE)
		return OUTCOME_FINAL;
	/* The object ends before the offset. */
	if (request->op == S3_GET && status == 416)
		return OUTCOME_FINAL;
	if (document->region[0] == '\0')
		document_take_word(document->region,
				   header(request, "x-amz-bucket-region"));
	const bool is_elsewhere =
		document->region[0] != '\0' && status < 403 &&
		strcmp(document->region, request->s3->config.region) != 0;

	fail(request,
	     is_absent && request->op == S3_GET ? RFS_ERR_NOENT : RFS_ERR_IO,
	     "HTTP %ld%s%s: %s%s", status, document->code[0] ? " " : "",
	     document->code,
	     is_elsewhere ? "objects.region and objects.endpoint must be those "
			    "of the bucket's region, "
			  : advise(request),
	     is_elsewhere ? document->region : "");
	quote_store(request);
	if (status == 500 || (status >= 502 && status <= 504) ||
	    status == 429 || status == 408 || has_code(request, "SlowDown") ||
	    has_code(request, "InternalError") ||
	    has_code(request, "RequestTimeout") ||
	    has_code(request, "OperationAborted"))
		return OUTCOME_RETRY;
	return (status == 400 || status == 403) && follow_clock(request)
		       ? OUTCOME_RETRY
		       : OUTCOME_FINAL;
}

/* The answer has the range that was asked for, or all of it that exists. */
static bool has_range(const struct s3_request *request)
{
	const bool is_whole = request->got_bytes == request->bytes;
	const char *range = header(request, "Content-Range");
	char start[32];

	/* A web server in the store's place may answer 200 to anything. */
	if (!request->is_range)
		return header(request, "ETag")[0] != '\0' &&
		       (is_whole || header(request, "Content-Length")[0]);
	const int length = snprintf(start, sizeof(start), "bytes %" PRIu64 "-",
				    request->offset);
	const char *total = strchr(range, '/');

	return strncmp(range, start, (size_t)length) == 0 && total != NULL &&
	       (is_whole || strtoull(total + 1, NULL, 10) ==
				    request->offset + request->got_bytes);
}

static enum outcome judge_get(struct s3_request *request)
{
	request->is_range = outcome_is_range(request);
	request->is_encrypted = header(request, OUTCOME_CIPHER_HEADER)[0];
	if (has_range(request))
		return OUTCOME_FINAL;
	fail(request, RFS_ERR_IO,
	     "HTTP %ld without the bytes that were asked for; check that "
	     "objects.endpoint is an S3 server",
	     request->status);
	return request->attempts == 0 ? OUTCOME_RETRY : OUTCOME_FINAL;
}

/* The ETag is the MD5 of the content, unless the store encrypts with KMS. S3
 * has then compared the content with Content-MD5. */
static enum outcome judge_put(struct s3_request *request)
{
	const uint8_t *md5 = request->md5;
	char hex[2 * sizeof(request->md5) + 1];

	sodium_bin2hex(hex, sizeof(hex), md5, sizeof(request->md5));
	if (strcasestr(header(request, "ETag"), hex) != NULL ||
	    strstr(header(request, "x-amz-server-side-encryption"), "aws:kms"))
		return OUTCOME_FINAL;
	fail(request, RFS_ERR_IO,
	     "the store has not confirmed the upload: its ETag is not the MD5 "
	     "of the bytes that were sent");
	return request->attempts == 0 ? OUTCOME_RETRY : OUTCOME_FINAL;
}

/* Only a delete marker proves that the old version stays: Garage names a
 * version for each upload, and keeps none. With versioning suspended, the
 * marker has the version "null", and replaces the object. */
static enum outcome judge_delete(struct s3_request *request)
{
	const char *version = header(request, "x-amz-version-id");

	request->is_versioned =
		strcmp(header(request, "x-amz-delete-marker"), "true") == 0 &&
		version[0] != '\0' && strcmp(version, "null") != 0;
	return OUTCOME_FINAL;
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Folder markers are dropped, and names that were not asked for. */
static void keep_wanted_names(struct s3_request *request)
{
	struct document *page = &request->document;
	const char *prefix = request->s3->config.prefix;
	const size_t skip = strlen(prefix);
	size_t kept = 0;

	for (size_t i = 0; i < page->name_count; i++) {
		char *name = page->names[i];
		const size_t length = strlen(name);

		if (strncmp(name, prefix, skip) == 0 &&
		    strncmp(name + skip, request->name,
			    strlen(request->name)) == 0 &&
		    strcmp(name + skip, request->after) > 0 &&
		    name[length - 1] != '/')
			page->names[kept++] =
				memmove(name, name + skip, length - skip + 1);
		else
			free(name);
	}
	page->name_count = kept;
	if (kept > 0)
		qsort(page->names, kept, sizeof(char *), compare_names);
}

static enum outcome judge_listing(struct s3_request *request)
{
	const struct document *page = &request->document;

	keep_wanted_names(request);
	if (page->name_count > 0 || !page->is_truncated)
		return OUTCOME_FINAL;
	fail(request, RFS_ERR_IO, "the store's listing does not advance");
	return page->token[0] != '\0' ? OUTCOME_NEXT_PAGE : OUTCOME_FINAL;
}

enum outcome outcome_judge(struct s3_request *request, CURLcode result)
{
	const enum document_kind kind = request->document.kind;
	const bool is_content = outcome_is_content(request);

	request->err = RFS_ERR_OK;
	request->reason[0] = '\0';
	/* s3.c ends a transfer that brings more than it needs. */
	if (result != CURLE_OK && !(is_content && result == CURLE_WRITE_ERROR))
		return judge_transport(request, result);
	if (is_content)
		return judge_get(request);
	if (request->status / 100 != 2 || kind == DOCUMENT_ERROR ||
	    request->op == S3_GET ||
	    (request->op == S3_LIST && kind != DOCUMENT_LISTING))
		return judge_refusal(request);
	if (request->op == S3_LIST)
		return judge_listing(request);
	return request->op == S3_PUT ? judge_put(request)
				     : judge_delete(request);
}
