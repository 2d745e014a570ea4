/* Bytes between a socket and h2.c, plain or through TLS. */
#include "services/grpc/caller.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "proto/address.h"
#include "proto/tls.h"

#define READ_BYTES  16384u
#define READS_MAX   8 /* then others have their turn */
#define OUT_BYTES   16384u
#define KEEPALIVE_S 30
/* Between announcing GOAWAY and meaning it: a round trip. */
#define GOODBYE_NS	(100 * NS_PER_MS)
#define ADVICE_PAUSE_NS (60 * NS_PER_SEC)

struct caller {
	struct caller_link link;
	struct ev_loop *loop;
	const struct caller_host *host;
	struct h2_host h2_host;
	struct h2 *h2;
	SSL *ssl; /* NULL: plain */
	int fd;
	char address[INET6_ADDRSTRLEN]; /* with TLS; a reset socket has none */
	ev_io io;
	ev_timer due;
	ev_prepare flush; /* an answer was made outside of on_io() */
	bool known;
	bool leaving;
	bool read_writes; /* reading goes on once TLS has sent its own answer */
	uint32_t key_records; /* written with the present key */
	int64_t goodbye_ns; /* when GOAWAY is meant; INT64_MAX: not, or said */
	int64_t out_by_ns; /* when it has left, by force; INT64_MAX: it stays */
	int64_t active_ns;
	int64_t blocked_ns; /* since when it does not read; INT64_MAX: it does
			     */
	int blocked_on;	    /* EV_WRITE, mostly */
	size_t out_bytes;
	size_t out_sent;
	uint8_t out[OUT_BYTES];
};

/* ---- what h2.c asks of us ---- */

static int64_t now_ns(void *ctx)
{
	(void)ctx;
	return clock_raw_ns();
}

static int64_t rtt_ns(void *ctx)
{
	const struct caller *caller = ctx;
	struct tcp_info info = {0};
	socklen_t bytes = sizeof(info);

	if (getsockopt(caller->fd, IPPROTO_TCP, TCP_INFO, &info, &bytes) != 0)
		return 0;
	return (int64_t)info.tcpi_rtt * NS_PER_US;
}

static void wants_send(void *ctx)
{
	struct caller *caller = ctx;

	if (ev_is_active(&caller->flush))
		return;
	ev_prepare_start(caller->loop, &caller->flush);
	/* One that another prepare watcher starts would wait for a whole
	 * iteration. */
	ev_feed_event(caller->loop, &caller->flush, EV_PREPARE);
}

/* ---- the end ---- */

void caller_free(struct caller *caller)
{
	ev_io_stop(caller->loop, &caller->io);
	ev_timer_stop(caller->loop, &caller->due);
	ev_prepare_stop(caller->loop, &caller->flush);
	h2_free(caller->h2);
	SSL_free(caller->ssl);
	close(caller->fd);
	ERR_clear_error();
	free(caller);
}

/* The caller is gone when this returns. */
static void end(struct caller *caller, const char *why)
{
	if (caller->known && caller->ssl != NULL)
		(void)SSL_shutdown(caller->ssl);
	caller->host->gone(caller->host->ctx, caller, why);
	caller_free(caller);
}

/* ---- waiting ---- */

static void watch(struct caller *caller, int events)
{
	if (caller->io.events == events && ev_is_active(&caller->io))
		return;
	ev_io_stop(caller->loop, &caller->io);
	ev_io_set(&caller->io, caller->fd, events);
	ev_io_start(caller->loop, &caller->io);
}

/* The helpers of Kubernetes exit when a driver closes their connection. */
static int64_t idle_limit_ns(const struct caller *caller)
{
	if (caller->ssl == NULL)
		return INT64_MAX;
	return caller->known ? CALLER_IDLE_NS : CALLER_HANDSHAKE_NS;
}

static int64_t due_ns(const struct caller *caller)
{
	int64_t earliest_ns = h2_deadline_ns(caller->h2);
	int64_t others_ns[] = {
		units_add_sat(caller->active_ns, idle_limit_ns(caller)),
		units_add_sat(caller->blocked_ns, CALLER_STALL_NS),
		caller->goodbye_ns,
		caller->out_by_ns,
	};

	for (size_t i = 0; i < sizeof(others_ns) / sizeof(*others_ns); i++) {
		if (others_ns[i] < earliest_ns)
			earliest_ns = others_ns[i];
	}
	return earliest_ns;
}

static void arm(struct caller *caller)
{
	int64_t left_ns = due_ns(caller) - clock_raw_ns();

	ev_now_update(caller->loop);
	caller->due.repeat = left_ns > 0 ? (double)left_ns / 1e9 + 1e-6 : 1e-6;
	ev_timer_again(caller->loop, &caller->due);
}

/* ---- sending and receiving ---- */

/* The event that an unfinished OpenSSL operation waits for; 0: it failed. */
static int wanted(const struct caller *caller, int result)
{
	switch (SSL_get_error(caller->ssl, result)) {
	case SSL_ERROR_WANT_READ:
		return EV_READ;
	case SSL_ERROR_WANT_WRITE:
		return EV_WRITE;
	default:
		return 0;
	}
}

/* These two return how many bytes they moved. If there were none, *event is the
 * event to wait for, or 0 after a failure. */
static int write_some(struct caller *caller, const uint8_t *data, size_t bytes,
		      int *event)
{
	int sent;

	if (caller->ssl == NULL) {
		sent = (int)send(caller->fd, data, bytes, MSG_NOSIGNAL);
		*event = sent < 0 && errno == EAGAIN ? EV_WRITE : 0;
		return sent;
	}
	ERR_clear_error();
	sent = SSL_write(caller->ssl, data, (int)bytes);
	*event = wanted(caller, sent);
	if (sent > 0)
		tls_record_written(caller->ssl, &caller->key_records,
				   TLS_RECORDS_PER_KEY);
	return sent;
}

static int read_some(struct caller *caller, uint8_t *data, size_t bytes,
		     int *event)
{
	int got;

	if (caller->ssl == NULL) {
		got = (int)recv(caller->fd, data, bytes, 0);
		*event = got < 0 && errno == EAGAIN ? EV_READ : 0;
		return got;
	}
	ERR_clear_error();
	got = SSL_read(caller->ssl, data, (int)bytes);
	*event = wanted(caller, got);
	return got;
}

/* BUSY: it does not read; CLOSED. */
static enum rfs_err send_all(struct caller *caller)
{
	for (;;) {
		int sent;

		if (caller->out_sent == caller->out_bytes) {
			caller->out_sent = 0;
			caller->out_bytes = h2_send(caller->h2, caller->out,
						    sizeof(caller->out));
		}
		if (caller->out_bytes == 0)
			break;
		sent = write_some(caller, caller->out + caller->out_sent,
				  caller->out_bytes - caller->out_sent,
				  &caller->blocked_on);
		if (sent <= 0) {
			if (caller->blocked_on == 0)
				return RFS_ERR_CLOSED;
			if (caller->blocked_ns == INT64_MAX)
				caller->blocked_ns = clock_raw_ns();
			return RFS_ERR_BUSY;
		}
		caller->out_sent += (size_t)sent;
		caller->blocked_ns = INT64_MAX;
	}
	return RFS_ERR_OK;
}

/* OK: there may be more; BUSY: not now; CLOSED. */
static enum rfs_err receive_some(struct caller *caller)
{
	uint8_t data[READ_BYTES];

	for (int i = 0; i < READS_MAX; i++) {
		int event;
		const int got = read_some(caller, data, sizeof(data), &event);

		caller->read_writes = event == EV_WRITE;
		if (got <= 0)
			return event != 0 ? RFS_ERR_BUSY : RFS_ERR_CLOSED;
		caller->active_ns = clock_raw_ns();
		if (h2_receive(caller->h2, data, (size_t)got) != RFS_ERR_OK) {
			(void)send_all(caller); /* why */
			return RFS_ERR_CLOSED;
		}
		/* Read no more while answers pile up. */
		if (send_all(caller) != RFS_ERR_OK)
			return RFS_ERR_BUSY;
	}
	return RFS_ERR_OK;
}

/* Whatever can be done now; then wait for what comes next, or end. */
static void go_on(struct caller *caller)
{
	enum rfs_err sent = send_all(caller);
	enum rfs_err got = RFS_ERR_BUSY;

	if (sent == RFS_ERR_OK)
		got = receive_some(caller);
	if (sent == RFS_ERR_CLOSED || got == RFS_ERR_CLOSED) {
		end(caller, NULL);
		return;
	}
	if (caller->blocked_ns != INT64_MAX) {
		watch(caller, caller->blocked_on);
	} else {
		if (h2_over(caller->h2)) {
			end(caller, NULL);
			return;
		}
		watch(caller,
		      caller->read_writes ? EV_READ | EV_WRITE : EV_READ);
		if (got == RFS_ERR_OK)
			ev_feed_event(caller->loop, &caller->io, EV_READ);
	}
	ev_prepare_stop(caller->loop, &caller->flush);
	arm(caller);
}

static bool speaks_h2(const struct caller *caller)
{
	const unsigned char *name;
	unsigned int bytes;

	SSL_get0_alpn_selected(caller->ssl, &name, &bytes);
	return bytes == 2 && memcmp(name, "h2", 2) == 0;
}

enum mistake { NO_TLS, OLD_TLS, NO_H2, NO_CERTIFICATE, NO_TRUST, MISTAKES };

/* Anybody can cause these lines, so each has a pause. */
static void advise(const struct caller *caller, enum mistake mistake,
		   const char *reason)
{
	static const char *const advice[MISTAKES] = {
		[NO_TLS] = "use TLS, and trust the certificate that "
			   "\"raftfs-grpc --config FILE --certificate\" prints",
		[OLD_TLS] = "offer TLS 1.3 with its usual algorithms",
		[NO_H2] = "offer HTTP/2 (ALPN h2)",
		[NO_CERTIFICATE] = "show a valid certificate that "
				   "grpc.client_ca has signed",
		[NO_TRUST] = "trust the certificate that \"raftfs-grpc "
			     "--config FILE --certificate\" prints, and "
			     "connect to a name in it",
	};
	static int64_t next_raw_ns[MISTAKES];

	if (clock_raw_ns() < next_raw_ns[mistake])
		return;
	next_raw_ns[mistake] = clock_raw_ns() + ADVICE_PAUSE_NS;
	log_warn("TLS handshake with client %s failed: %s; the client must %s",
		 caller->address, reason, advice[mistake]);
}

static void explain_failure(const struct caller *caller, const char *reason)
{
	switch (ERR_GET_REASON(ERR_peek_error())) {
	case SSL_R_WRONG_VERSION_NUMBER:
	case SSL_R_HTTP_REQUEST:
	case SSL_R_HTTPS_PROXY_REQUEST:
		advise(caller, NO_TLS, "it sent plain text");
		break;
	case SSL_R_UNSUPPORTED_PROTOCOL:
	case SSL_R_NO_SHARED_CIPHER:
	case SSL_R_NO_SHARED_SIGNATURE_ALGORITHMS:
	case SSL_R_NO_SUITABLE_KEY_SHARE:
		advise(caller, OLD_TLS, reason);
		break;
	case SSL_R_NO_APPLICATION_PROTOCOL:
		advise(caller, NO_H2, reason);
		break;
	case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
	case SSL_R_CERTIFICATE_VERIFY_FAILED:
		advise(caller, NO_CERTIFICATE, reason);
		break;
	default:
		/* Some clients reject a certificate without an alert. A check
		 * of the port leaves before a cipher is chosen. */
		if (SSL_get_pending_cipher(caller->ssl) != NULL)
			advise(caller, NO_TRUST, reason);
	}
}

static void shake_hands(struct caller *caller)
{
	int result;
	int events;

	ERR_clear_error();
	result = SSL_accept(caller->ssl);
	if (result == 1) {
		caller->known = true;
		caller->active_ns = clock_raw_ns();
		if (speaks_h2(caller)) {
			go_on(caller);
			return;
		}
		advise(caller, NO_H2, "no application protocol");
		end(caller, "it does not offer ALPN h2");
		return;
	}
	events = wanted(caller, result);
	if (events == 0) {
		const char *reason = ERR_reason_error_string(ERR_peek_error());

		if (reason == NULL)
			reason = "it left during the handshake";
		explain_failure(caller, reason);
		end(caller, reason);
		return;
	}
	watch(caller, events);
}

/* ---- callbacks of libev ---- */

static void on_io(struct ev_loop *loop, ev_io *io, int events)
{
	struct caller *caller = io->data;

	(void)loop;
	(void)events;
	if (caller->known)
		go_on(caller);
	else
		shake_hands(caller);
}

static void on_flush(struct ev_loop *loop, ev_prepare *flush, int events)
{
	struct caller *caller = flush->data;

	(void)events;
	ev_prepare_stop(loop, flush);
	if (caller->known)
		go_on(caller);
}

static void on_due(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct caller *caller = timer->data;
	int64_t raw_ns = clock_raw_ns();

	(void)loop;
	(void)events;
	if (!caller->known &&
	    raw_ns - caller->active_ns >= CALLER_HANDSHAKE_NS) {
		end(caller, "it does not finish the handshake");
		return;
	}
	if (caller->blocked_ns != INT64_MAX &&
	    raw_ns - caller->blocked_ns >= CALLER_STALL_NS) {
		end(caller, "it does not read its answers");
		return;
	}
	if (raw_ns >= caller->out_by_ns) {
		end(caller, "it did not disconnect when asked to");
		return;
	}
	if (raw_ns >= caller->goodbye_ns) {
		caller->goodbye_ns = INT64_MAX;
		h2_goaway(caller->h2);
	}
	h2_tick(caller->h2);
	if (raw_ns - caller->active_ns >= idle_limit_ns(caller)) {
		caller->active_ns = raw_ns;
		caller_leave(caller);
	}
	arm(caller);
}

/* ---- life ---- */

static void set_options(int fd)
{
	const struct {
		int level, name, value;
	} options[] = {
		{IPPROTO_TCP, TCP_NODELAY, 1},
		{SOL_SOCKET, SO_KEEPALIVE, 1},
		{IPPROTO_TCP, TCP_KEEPIDLE, KEEPALIVE_S},
		{IPPROTO_TCP, TCP_KEEPINTVL, KEEPALIVE_S / 3},
		{IPPROTO_TCP, TCP_USER_TIMEOUT, 2 * KEEPALIVE_S * 1000},
	};

	/* Older kernels lack some of these options; the connection works
	 * without. */
	for (size_t i = 0; i < sizeof(options) / sizeof(*options); i++)
		(void)setsockopt(fd, options[i].level, options[i].name,
				 &options[i].value, sizeof(options[i].value));
}

static bool start_tls(struct caller *caller, SSL_CTX *context)
{
	caller->ssl = SSL_new(context);
	if (caller->ssl == NULL || SSL_set_fd(caller->ssl, caller->fd) != 1)
		return false;
	SSL_set_accept_state(caller->ssl);
	set_options(caller->fd);
	address_of_peer(caller->fd, caller->address);
	return true;
}

static void start_watchers(struct caller *caller)
{
	ev_io_init(&caller->io, on_io, caller->fd, EV_READ);
	caller->io.data = caller;
	ev_io_start(caller->loop, &caller->io);
	ev_init(&caller->due, on_due);
	caller->due.data = caller;
	ev_prepare_init(&caller->flush, on_flush);
	caller->flush.data = caller;
	arm(caller);
}

struct caller *caller_new(struct ev_loop *loop, SSL_CTX *context, int fd,
			  const struct h2_service *service,
			  const struct caller_host *host)
{
	struct caller *caller = calloc(1, sizeof(*caller));

	if (caller == NULL) {
		close(fd);
		return NULL;
	}
	caller->loop = loop;
	caller->host = host;
	caller->h2_host = (struct h2_host){caller, now_ns, rtt_ns, wants_send};
	caller->fd = fd;
	caller->active_ns = clock_raw_ns();
	caller->blocked_ns = INT64_MAX;
	caller->goodbye_ns = INT64_MAX;
	caller->out_by_ns = INT64_MAX;
	caller->h2 = h2_new(service, &caller->h2_host);
	caller->known = context == NULL;
	if (caller->h2 == NULL ||
	    (context != NULL && !start_tls(caller, context))) {
		h2_free(caller->h2);
		SSL_free(caller->ssl);
		close(fd);
		free(caller);
		return NULL;
	}
	start_watchers(caller);
	return caller;
}

void caller_leave(struct caller *caller)
{
	if (caller->leaving)
		return;
	caller->leaving = true;
	caller->goodbye_ns = clock_raw_ns() + GOODBYE_NS;
	caller->out_by_ns = clock_raw_ns() + CALLER_STALL_NS;
	h2_announce_goaway(caller->h2);
	arm(caller);
}

bool caller_is_known(const struct caller *caller)
{
	return caller->known;
}

int64_t caller_active_ns(const struct caller *caller)
{
	return caller->active_ns;
}

struct caller_link *caller_link(struct caller *caller)
{
	caller->link.caller = caller;
	return &caller->link;
}
