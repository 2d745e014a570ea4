/* Runs HTTP transfers with libcurl on the libev loop, over connections that are
 * kept alive.
 *
 * Host names are looked up by common/os/resolver.h. libcurl's own resolver
 * would load shared libraries, which the sandbox forbids.
 */
#ifndef RAFTFS_SERVICES_OBJECTD_HTTP_H
#define RAFTFS_SERVICES_OBJECTD_HTTP_H

#include <curl/curl.h>
#include <ev.h>

struct http;

struct http_transfer {
	CURL *easy; /* owned by the caller, who sets all options but the URL */
	/* Called once, from the loop. Afterwards the caller owns the transfer
	 * again. */
	void (*done)(struct http_transfer *transfer, CURLcode result);
	char error[CURL_ERROR_SIZE]; /* may explain the result */

	/* private */
	struct http_transfer *prev, *next;
	struct curl_slist *addresses;
};

/* The client lasts as long as the process. */
struct http *http_client_new(struct ev_loop *loop);

/* Makes later transfers trust only the CA certificates in `pem`, and open no CA
 * file. Takes ownership of `pem`. If `pem` is NULL, the CA options of each
 * transfer's curl handle apply again. */
void http_trust(struct http *http, char *pem);

/* Starts a transfer. The URL must begin with "http://" or "https://", and must
 * not contain a user name. */
void http_start(struct http *http, struct http_transfer *transfer,
		const char *url);

#endif
