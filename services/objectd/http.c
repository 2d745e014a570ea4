/* libcurl's multi interface on libev, and the address of the one host. */
#include "services/objectd/http.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/host.h"
#include "common/os/resolver.h"
#include "common/units.h"
#include "proto/address.h"

#define ADDRESSES_LAST_NS (10 * NS_PER_SEC)
#define CONNECTIONS_KEPT  40L
#define CONNECT_SEC	  5L
#define STALL_SEC	  15L
#define STALL_BYTES	  1024L /* each second */

struct http {
	struct ev_loop *loop;
	CURLM *multi;
	ev_timer timer;
	struct curl_blob authorities; /* data is NULL: none */

	struct resolver *resolver;
	struct resolver_lookup *lookup;
	struct http_transfer *unresolved;
	char host[HOST_BYTES];
	uint16_t port;
	/* For CURLOPT_RESOLVE; empty: not known. */
	char addresses[HOST_BYTES + 8 +
		       RESOLVER_ADDRESSES_MAX * (RESOLVER_ADDRESS_BYTES + 3)];
	int64_t resolved_raw_ns;
};

static void act(struct http *http, curl_socket_t fd, int events)
{
	const CURLMsg *message;
	int count;

	curl_multi_socket_action(http->multi, fd, events, &count);
	while ((message = curl_multi_info_read(http->multi, &count)) != NULL) {
		const CURLcode result = message->data.result;
		char *place = NULL;

		curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE,
				  &place);
		struct http_transfer *transfer = (void *)place;

		curl_multi_remove_handle(http->multi, transfer->easy);
		curl_slist_free_all(transfer->addresses);
		transfer->done(transfer, result);
	}
}

static void on_ready(struct ev_loop *loop, ev_io *watcher, int events)
{
	(void)loop;
	act(watcher->data, watcher->fd,
	    (events & EV_READ ? CURL_CSELECT_IN : 0) |
		    (events & EV_WRITE ? CURL_CSELECT_OUT : 0));
}

static void on_timer(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	act(timer->data, CURL_SOCKET_TIMEOUT, 0);
}

static int watch_socket(CURL *easy, curl_socket_t fd, int what, void *ctx,
			void *assigned)
{
	struct http *http = ctx;
	ev_io *watcher = assigned;

	(void)easy;
	if (watcher != NULL)
		ev_io_stop(http->loop, watcher);
	if (what == CURL_POLL_REMOVE) {
		free(watcher);
		return 0;
	}
	if (watcher == NULL)
		watcher = malloc(sizeof(*watcher));
	CHECK(watcher != NULL);
	curl_multi_assign(http->multi, fd, watcher);
	ev_io_init(watcher, on_ready, fd,
		   (what & CURL_POLL_IN ? EV_READ : 0) |
			   (what & CURL_POLL_OUT ? EV_WRITE : 0));
	watcher->data = http;
	ev_io_start(http->loop, watcher);
	return 0;
}

static int set_timer(CURLM *multi, long wait_ms, void *ctx)
{
	struct http *http = ctx;

	(void)multi;
	ev_timer_stop(http->loop, &http->timer);
	ev_timer_set(&http->timer, (double)wait_ms / 1e3, 0.);
	if (wait_ms >= 0)
		ev_timer_start(http->loop, &http->timer);
	return 0;
}

static void begin(struct http *http, struct http_transfer *transfer)
{
	transfer->addresses = http->addresses[0] != '\0'
				      ? curl_slist_append(NULL, http->addresses)
				      : NULL;
	curl_easy_setopt(transfer->easy, CURLOPT_RESOLVE, transfer->addresses);
	CHECK(curl_multi_add_handle(http->multi, transfer->easy) == CURLM_OK);
}

/* Known addresses stay in use while the name servers fail. */
static void on_resolved(void *ctx, const struct resolver_answer *answer)
{
	struct http *http = ctx;
	struct http_transfer *waiting = http->unresolved, *transfer;
	char *end = http->addresses;

	http->lookup = NULL;
	http->unresolved = NULL;
	http->resolved_raw_ns = clock_raw_ns();
	if (answer->count > 0)
		end += sprintf(end, "*:%u", http->port);
	for (uint32_t i = 0; i < answer->count; i++)
		end += sprintf(end,
			       strchr(answer->addresses[i], ':') ? "%c[%s]"
								 : "%c%s",
			       i == 0 ? ':' : ',', answer->addresses[i]);
	while ((transfer = DL_SHIFT(waiting))) {
		if (answer->count > 0) {
			begin(http, transfer);
			continue;
		}
		snprintf(transfer->error, sizeof(transfer->error),
			 "cannot resolve %.128s: %s", http->host, answer->why);
		transfer->done(transfer, CURLE_COULDNT_RESOLVE_HOST);
	}
}

static void follow_host(struct http *http, const char *url)
{
	const char *start = strstr(url, "//") + 2;
	char authority[HOST_BYTES + 8], host[HOST_BYTES];
	uint16_t port;

	snprintf(authority, sizeof(authority), "%.*s", (int)strcspn(start, "/"),
		 start);
	if (!address_split(authority, url[4] == 's' ? 443 : 80, host,
			   sizeof(host), &port)) {
		host[0] = '\0'; /* the lookup fails */
		port = 0;
	}
	if (strcmp(host, http->host) != 0 || port != http->port) {
		resolver_cancel(http->lookup);
		http->lookup = NULL;
		http->addresses[0] = '\0';
		memcpy(http->host, host, sizeof(host));
		http->port = port;
	}
	if (http->lookup != NULL ||
	    (http->addresses[0] != '\0' &&
	     clock_raw_ns() - http->resolved_raw_ns < ADDRESSES_LAST_NS))
		return;
	http->lookup = resolver_lookup(http->resolver, host, on_resolved, http);
	CHECK(http->lookup != NULL);
}

void http_trust(struct http *http, char *pem)
{
	free(http->authorities.data);
	http->authorities = (struct curl_blob){.data = pem,
					       .len = pem ? strlen(pem) : 0,
					       .flags = CURL_BLOB_COPY};
}

void http_start(struct http *http, struct http_transfer *transfer,
		const char *url)
{
	CURL *easy = transfer->easy;

	transfer->error[0] = '\0';
	curl_easy_setopt(easy, CURLOPT_URL, url);
	curl_easy_setopt(easy, CURLOPT_PRIVATE, transfer);
	curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, transfer->error);
	curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
	curl_easy_setopt(easy, CURLOPT_PROXY, "");
	curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
	/* HTTP/2 would put GETs behind PUTs on one connection. */
	curl_easy_setopt(easy, CURLOPT_HTTP_VERSION,
			 (long)CURL_HTTP_VERSION_1_1);
	curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT, CONNECT_SEC);
	curl_easy_setopt(easy, CURLOPT_LOW_SPEED_TIME, STALL_SEC);
	curl_easy_setopt(easy, CURLOPT_LOW_SPEED_LIMIT, STALL_BYTES);
	curl_easy_setopt(easy, CURLOPT_CAINFO_BLOB,
			 http->authorities.data ? &http->authorities : NULL);
	follow_host(http, url);
	if (http->addresses[0] != '\0')
		begin(http, transfer);
	else
		DL_APPEND(http->unresolved, transfer);
}

struct http *http_client_new(struct ev_loop *loop)
{
	struct http *http = calloc(1, sizeof(*http));

	CHECK(http != NULL);
	CHECK(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK);
	http->loop = loop;
	http->multi = curl_multi_init();
	http->resolver = resolver_new(loop);
	CHECK(http->multi != NULL && http->resolver != NULL);
	ev_init(&http->timer, on_timer);
	http->timer.data = http;
	curl_multi_setopt(http->multi, CURLMOPT_SOCKETFUNCTION, watch_socket);
	curl_multi_setopt(http->multi, CURLMOPT_SOCKETDATA, http);
	curl_multi_setopt(http->multi, CURLMOPT_TIMERFUNCTION, set_timer);
	curl_multi_setopt(http->multi, CURLMOPT_TIMERDATA, http);
	curl_multi_setopt(http->multi, CURLMOPT_MAXCONNECTS, CONNECTIONS_KEPT);
	return http;
}
