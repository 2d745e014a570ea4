/* Transfers of libcurl on the loop, over connections that are kept alive.
 *
 * Host names are looked up by common/os/resolver.h: libcurl's own resolver
 * loads modules, which the sandbox forbids. */
#ifndef RAFTFS_SERVICES_OBJECTD_HTTP_H
#define RAFTFS_SERVICES_OBJECTD_HTTP_H

#include <curl/curl.h>
#include <ev.h>

struct http;

struct http_transfer {
	CURL *easy; /* the caller's, with all options but the URL */
	/* Once, from the loop. Then the transfer is the caller's again. */
	void (*done)(struct http_transfer *transfer, CURLcode result);
	char error[CURL_ERROR_SIZE]; /* may explain the result */

	/* private */
	struct http_transfer *prev, *next;
	struct curl_slist *addresses;
};

/* It lasts as long as the process. */
struct http *http_client_new(struct ev_loop *loop);

/* Later transfers trust only these certificates, and open no CA file. pem is
 * taken over; NULL: they use their own options again. */
void http_trust(struct http *http, char *pem);

/* The URL begins with "http://" or "https://" and has no user. */
void http_start(struct http *http, struct http_transfer *transfer,
		const char *url);

#endif
