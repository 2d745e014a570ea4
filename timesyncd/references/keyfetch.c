/* OpenSSL on a non-blocking TCP socket; the records are core/ntske.h. */
#include "timesyncd/references/keyfetch.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/config/config.h"
#include "common/os/log.h"
#include "common/units.h"
#include "timesyncd/net/udp.h"
#include "timesyncd/core/ntske.h"

struct keyfetch_trust {
	char ca[CONFIG_PATH_MAX];
	SSL_CTX *context;
	struct timespec read_age; /* ctime of the ca in use */
	bool loaded;
	char why[LINEUP_WHY_BYTES]; /* the last load failed */
};

enum stage { CONNECTING, HANDSHAKE, REQUEST, RESPONSE, LOOKUP };

struct keyfetch {
	struct ev_loop *loop;
	struct resolver *resolver;
	struct keyfetch_order order;
	char host[NTSKE_HOST_BYTES]; /* without a final dot */
	enum stage stage;
	int fd;
	SSL *ssl;
	ev_io io;
	ev_timer end; /* the timeout, or at once after a failure */
	struct resolver_lookup *lookup;
	char why[LINEUP_WHY_BYTES];
	struct keyring_keys keys;
	struct lineup_endpoint target;
	struct ntske_response response;
	size_t received_bytes;
	uint8_t received[NTSKE_RESPONSE_BYTES];
};

static const char *openssl_reason(void)
{
	unsigned long error = ERR_peek_error();
	const char *reason = ERR_SYSTEM_ERROR(error)
				     ? strerror(ERR_GET_REASON(error))
				     : ERR_reason_error_string(error);

	ERR_clear_error();
	return reason != NULL ? reason : "unknown error";
}

/* -- authorities ----------------------------------------------------------- */

/* Returns the fault; NULL: none. */
static const char *load_ca(struct keyfetch_trust *trust)
{
	struct stat file;
	X509_STORE *store;

	if (stat(trust->ca, &file) != 0)
		return strerror(errno);
	if (trust->loaded && file.st_ctim.tv_sec == trust->read_age.tv_sec &&
	    file.st_ctim.tv_nsec == trust->read_age.tv_nsec)
		return NULL;
	ERR_clear_error();
	store = X509_STORE_new();
	if (store == NULL ||
	    (S_ISDIR(file.st_mode)
		     ? X509_STORE_load_path(store, trust->ca)
		     : X509_STORE_load_file(store, trust->ca)) != 1) {
		X509_STORE_free(store);
		return openssl_reason();
	}
	SSL_CTX_set_cert_store(trust->context, store);
	trust->read_age = file.st_ctim;
	trust->loaded = true;
	return NULL;
}

/* Not SSL_CTX_set_default_verify_paths(): it also lists directories, which the
 * sandbox refuses. */
static bool load_system(SSL_CTX *context)
{
	return SSL_CTX_set_default_verify_file(context) == 1 &&
	       SSL_CTX_set_default_verify_dir(context) == 1;
}

static void follow_ca(struct keyfetch_trust *trust)
{
	const char *fault = trust->ca[0] != '\0' ? load_ca(trust) : NULL;
	bool told = trust->why[0] != '\0';

	trust->why[0] = '\0';
	if (fault == NULL)
		return;
	snprintf(trust->why, sizeof(trust->why),
		 "cannot read time_sync.nts_ca: %s", fault);
	if (!told)
		log_warn("time_sync.nts_ca: cannot read %s: %s; %s", trust->ca,
			 fault,
			 trust->loaded ? "using its earlier content until the "
					 "next start"
				       : "repair it and restart");
}

struct keyfetch_trust *keyfetch_trust_new(const char *ca)
{
	struct keyfetch_trust *trust = calloc(1, sizeof(*trust));

	if (trust == NULL)
		return NULL;
	snprintf(trust->ca, sizeof(trust->ca), "%s", ca);
	trust->context = SSL_CTX_new(TLS_client_method());
	if (trust->context == NULL ||
	    SSL_CTX_set_min_proto_version(trust->context, TLS1_3_VERSION) !=
		    1 ||
	    SSL_CTX_set_alpn_protos(trust->context, (const uint8_t *)NTSKE_ALPN,
				    sizeof(NTSKE_ALPN) - 1) != 0 ||
	    (ca[0] == '\0' && !load_system(trust->context))) {
		keyfetch_trust_free(trust);
		return NULL;
	}
	SSL_CTX_set_verify(trust->context, SSL_VERIFY_PEER, NULL);
	follow_ca(trust);
	return trust;
}

void keyfetch_trust_free(struct keyfetch_trust *trust)
{
	if (trust == NULL)
		return;
	SSL_CTX_free(trust->context);
	free(trust);
}

/* -- the end --------------------------------------------------------------- */

static void hang_up(struct keyfetch *fetch)
{
	ev_io_stop(fetch->loop, &fetch->io);
	SSL_free(fetch->ssl);
	fetch->ssl = NULL;
	if (fetch->fd >= 0)
		close(fetch->fd);
	fetch->fd = -1;
	resolver_cancel(fetch->lookup);
	fetch->lookup = NULL;
	ERR_clear_error();
}

void keyfetch_cancel(struct keyfetch *fetch)
{
	if (fetch == NULL)
		return;
	hang_up(fetch);
	ev_timer_stop(fetch->loop, &fetch->end);
	explicit_bzero(&fetch->keys, sizeof(fetch->keys));
	free(fetch);
}

static void finish(struct keyfetch *fetch, const char *why)
{
	hang_up(fetch);
	fetch->order.done(fetch->order.ctx, why == NULL ? &fetch->keys : NULL,
			  &fetch->target, why);
	keyfetch_cancel(fetch);
}

/* The caller of keyfetch_begin() hears of it from the loop. */
static __attribute__((format(printf, 2, 3))) void fail(struct keyfetch *fetch,
						       const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(fetch->why, sizeof(fetch->why), format, args);
	va_end(args);
	hang_up(fetch);
	ev_timer_stop(fetch->loop, &fetch->end);
	ev_timer_set(&fetch->end, 0, 0);
	ev_timer_start(fetch->loop, &fetch->end);
}

static void on_end(struct ev_loop *loop, ev_timer *timer, int events)
{
	static const char *const late[] = {
		[CONNECTING] = "cannot connect: timed out",
		[HANDSHAKE] = "the TLS handshake timed out",
		[REQUEST] = "the request timed out",
		[RESPONSE] = "the response timed out",
		[LOOKUP] = "the lookup of the NTP host timed out",
	};
	struct keyfetch *fetch = timer->data;

	(void)loop;
	(void)events;
	finish(fetch, fetch->why[0] != '\0' ? fetch->why : late[fetch->stage]);
}

static void fail_certificate(struct keyfetch *fetch, long result)
{
	time_t seconds = (time_t)(fetch->order.unix_ns / NS_PER_SEC);
	const char *reason = X509_verify_cert_error_string(result);
	char date[32] = "";
	struct tm utc;

	if (result == X509_V_ERR_HOSTNAME_MISMATCH ||
	    result == X509_V_ERR_IP_ADDRESS_MISMATCH) {
		fail(fetch, "the certificate is not issued to %s", fetch->host);
		return;
	}
	if (result != X509_V_ERR_CERT_HAS_EXPIRED &&
	    result != X509_V_ERR_CERT_NOT_YET_VALID) {
		fail(fetch,
		     "the certificate is not trusted: %s; see "
		     "time_sync.nts_ca",
		     reason);
		return;
	}
	if (gmtime_r(&seconds, &utc) != NULL)
		strftime(date, sizeof(date), "%Y-%m-%d", &utc);
	if (fetch->order.clock == KEYFETCH_CLUSTER_TIME)
		fail(fetch, "%s at cluster time, %s", reason, date);
	else
		fail(fetch,
		     "%s by this host's clock, %s; if that is wrong, set it or "
		     "see time_sync.nts_bootstrap",
		     reason, date);
}

/* A call of OpenSSL has not succeeded: wait for the socket, or fail. */
static void wait_or_fail(struct keyfetch *fetch, int result)
{
	int system_error = errno;
	int error = SSL_get_error(fetch->ssl, result);
	long verified = SSL_get_verify_result(fetch->ssl);

	if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) {
		ev_io_stop(fetch->loop, &fetch->io);
		ev_io_set(&fetch->io, fetch->fd,
			  error == SSL_ERROR_WANT_READ ? EV_READ : EV_WRITE);
		ev_io_start(fetch->loop, &fetch->io);
	} else if (verified != X509_V_OK) {
		fail_certificate(fetch, verified);
	} else if (error == SSL_ERROR_SSL) {
		fail(fetch, "TLS 1.3 failed: %s", openssl_reason());
	} else if (error == SSL_ERROR_SYSCALL && system_error != 0) {
		fail(fetch, "the connection broke: %s", strerror(system_error));
	} else {
		fail(fetch, "the server closed the connection too early");
	}
}

/* -- the steps ------------------------------------------------------------- */

static void on_ntp_host(void *ctx, const struct resolver_answer *answer)
{
	struct keyfetch *fetch = ctx;

	fetch->lookup = NULL;
	if (answer->count == 0) {
		fail(fetch, "cannot resolve its NTP host %s: %s",
		     fetch->response.host, answer->why);
		return;
	}
	const char *address =
		answer->addresses[fetch->order.attempt % answer->count];
	const char *zone = strchrnul(fetch->order.where.address, '%');

	/* A link-local NTP host is on the link of the key server. */
	snprintf(fetch->target.address, sizeof(fetch->target.address),
		 "%s%.16s", address, host_needs_zone(address) ? zone : "");
	finish(fetch, NULL);
}

static bool export_key(SSL *ssl, bool to_client, uint8_t key[NTS_KEY_BYTES])
{
	uint8_t context[NTSKE_CONTEXT_BYTES];

	ntske_context(to_client, context);
	return SSL_export_keying_material(ssl, key, NTS_KEY_BYTES,
					  NTSKE_EXPORTER,
					  sizeof(NTSKE_EXPORTER) - 1, context,
					  sizeof(context), 1) == 1;
}

/* Seconds, because certificates may end in the year 9999. */
static int64_t unix_s(const ASN1_TIME *date, int64_t unreadable_s)
{
	struct tm utc;

	return ASN1_TIME_to_tm(date, &utc) == 1 ? timegm(&utc) : unreadable_s;
}

/* The time in which all certificates of the chain are valid. */
static void take_dates(SSL *ssl, struct keyring_keys *keys)
{
	STACK_OF(X509) *chain = SSL_get0_verified_chain(ssl);

	keys->undated = true;
	keys->not_before_s = INT64_MIN;
	keys->not_after_s = INT64_MAX;
	for (int i = 0; i < sk_X509_num(chain); i++) {
		const X509 *link = sk_X509_value(chain, i);
		int64_t from_s = unix_s(X509_get0_notBefore(link), INT64_MAX);
		int64_t to_s = unix_s(X509_get0_notAfter(link), INT64_MIN);

		if (from_s > keys->not_before_s)
			keys->not_before_s = from_s;
		if (to_s < keys->not_after_s)
			keys->not_after_s = to_s;
	}
}

static void take_response(struct keyfetch *fetch)
{
	const struct ntske_response *response = &fetch->response;
	struct keyring_keys *keys = &fetch->keys;
	char own[sizeof(fetch->order.where.address)];

	if (!export_key(fetch->ssl, false, keys->session.send_key) ||
	    !export_key(fetch->ssl, true, keys->session.receive_key)) {
		fail(fetch, "cannot export the keys: %s", openssl_reason());
		return;
	}
	if (fetch->order.clock == KEYFETCH_NO_CLOCK)
		take_dates(fetch->ssl, keys);
	keys->session.cookies = response->cookies;
	fetch->target.port = response->port;
	(void)SSL_shutdown(fetch->ssl);
	hang_up(fetch);
	fetch->stage = LOOKUP;
	memcpy(own, fetch->order.where.address, sizeof(own));
	*strchrnul(own, '%') = '\0';
	fetch->lookup = resolver_lookup(
		fetch->resolver,
		response->host[0] != '\0' ? response->host : own, on_ntp_host,
		fetch);
	if (fetch->lookup == NULL)
		fail(fetch, "out of memory");
}

/* One TLS record for each turn of the loop, whatever the server sends. */
static void read_response(struct keyfetch *fetch)
{
	const char *why;
	int result =
		SSL_read(fetch->ssl, fetch->received + fetch->received_bytes,
			 (int)(NTSKE_RESPONSE_BYTES - fetch->received_bytes));

	if (result <= 0) {
		wait_or_fail(fetch, result);
		return;
	}
	fetch->received_bytes += (size_t)result;
	switch (ntske_parse(
		(struct bytes){fetch->received, fetch->received_bytes},
		&fetch->response, &why)) {
	case NTSKE_DONE:
		take_response(fetch);
		break;
	case NTSKE_FAILED:
		fail(fetch, "%s", why);
		break;
	case NTSKE_INCOMPLETE:
		break;
	}
}

/* These return true when the next step can begin. */

static bool is_connected(struct keyfetch *fetch)
{
	int error = 0;
	socklen_t bytes = sizeof(error);

	if (getsockopt(fetch->fd, SOL_SOCKET, SO_ERROR, &error, &bytes) != 0)
		error = errno;
	if (error != 0)
		fail(fetch, "cannot connect: %s", strerror(error));
	return error == 0;
}

static bool shake_hands(struct keyfetch *fetch)
{
	int result = SSL_connect(fetch->ssl);
	const uint8_t *protocol;
	unsigned int bytes;

	if (result != 1) {
		wait_or_fail(fetch, result);
		return false;
	}
	SSL_get0_alpn_selected(fetch->ssl, &protocol, &bytes);
	if (bytes == sizeof(NTSKE_ALPN) - 2 &&
	    memcmp(protocol, &NTSKE_ALPN[1], bytes) == 0)
		return true;
	fail(fetch, "the server speaks TLS, but not ntske/1");
	return false;
}

static bool send_request(struct keyfetch *fetch)
{
	uint8_t request[NTSKE_REQUEST_BYTES];
	int result;

	ntske_request(request);
	result = SSL_write(fetch->ssl, request, sizeof(request));
	if (result <= 0)
		wait_or_fail(fetch, result);
	return result > 0;
}

static void on_ready(struct ev_loop *loop, ev_io *io, int events)
{
	struct keyfetch *fetch = io->data;

	(void)loop;
	(void)events;
	ERR_clear_error();
	errno = 0;
	if (fetch->stage == CONNECTING && is_connected(fetch))
		fetch->stage = HANDSHAKE;
	if (fetch->stage == HANDSHAKE && shake_hands(fetch))
		fetch->stage = REQUEST;
	if (fetch->stage == REQUEST && send_request(fetch))
		fetch->stage = RESPONSE;
	if (fetch->stage == RESPONSE)
		read_response(fetch);
}

/* -- the beginning --------------------------------------------------------- */

static bool set_checks(struct keyfetch *fetch)
{
	X509_VERIFY_PARAM *checks = SSL_get0_param(fetch->ssl);

	/* nts_ca may hold the server's own certificate, or an intermediate. */
	X509_VERIFY_PARAM_set_flags(checks, X509_V_FLAG_PARTIAL_CHAIN);
	if (fetch->order.clock == KEYFETCH_NO_CLOCK)
		X509_VERIFY_PARAM_set_flags(checks, X509_V_FLAG_NO_CHECK_TIME);
	else
		X509_VERIFY_PARAM_set_time(
			checks, (time_t)(fetch->order.unix_ns / NS_PER_SEC));
	if (X509_VERIFY_PARAM_set1_ip_asc(checks, fetch->host) == 1)
		return true;
	X509_VERIFY_PARAM_set_hostflags(checks,
					X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
	return X509_VERIFY_PARAM_set1_host(checks, fetch->host, 0) == 1 &&
	       SSL_set_tlsext_host_name(fetch->ssl, fetch->host) == 1;
}

static void dial(struct keyfetch *fetch, struct keyfetch_trust *trust)
{
	const struct lineup_endpoint *where = &fetch->order.where;
	struct sockaddr_storage address;
	socklen_t bytes;

	if (udp_parse_zoned(where->address, where->port, &address, &bytes))
		fetch->fd =
			socket(address.ss_family,
			       SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fetch->fd < 0 ||
	    (connect(fetch->fd, (struct sockaddr *)&address, bytes) != 0 &&
	     errno != EINPROGRESS)) {
		fail(fetch, "cannot connect: %s",
		     errno == ENODEV
			     ? "its zone names no interface of this host"
		     : host_needs_zone(where->address)
			     ? "a link-local address needs a zone, such as "
			       "%eth0"
			     : strerror(errno));
		return;
	}
	fetch->ssl = SSL_new(trust->context);
	if (fetch->ssl == NULL || SSL_set_fd(fetch->ssl, fetch->fd) != 1 ||
	    !set_checks(fetch)) {
		fail(fetch, "cannot set up TLS: %s", openssl_reason());
		return;
	}
	SSL_set_mode(fetch->ssl, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
	SSL_clear_mode(fetch->ssl, SSL_MODE_AUTO_RETRY);
	ev_io_set(&fetch->io, fetch->fd, EV_WRITE);
	ev_io_start(fetch->loop, &fetch->io);
}

struct keyfetch *keyfetch_begin(struct ev_loop *loop,
				struct keyfetch_trust *trust,
				struct resolver *resolver,
				const struct keyfetch_order *order)
{
	struct keyfetch *fetch = calloc(1, sizeof(*fetch));
	/* Certificates name no zone. */
	size_t length = strcspn(order->host, "%");

	if (fetch == NULL)
		return NULL;
	fetch->loop = loop;
	fetch->resolver = resolver;
	fetch->order = *order;
	fetch->order.host = fetch->host;
	fetch->fd = -1;
	if (length > 0 && order->host[length - 1] == '.')
		length--;
	snprintf(fetch->host, sizeof(fetch->host), "%.*s", (int)length,
		 order->host);
	ev_init(&fetch->io, on_ready);
	fetch->io.data = fetch;
	ev_timer_init(&fetch->end, on_end, KEYFETCH_TIMEOUT_S, 0);
	fetch->end.data = fetch;
	ev_now_update(loop);
	ev_timer_start(loop, &fetch->end);
	follow_ca(trust);
	if (trust->why[0] != '\0' && !trust->loaded)
		fail(fetch, "%s", trust->why);
	else
		dial(fetch, trust);
	return fetch;
}
