/* Questions in, answers out, shares kept. */
#include "timesyncd/output/ntpserve.h"

#include <netinet/in.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/ratelimit.h"
#include "timesyncd/net/stamps.h"
#include "timesyncd/net/udp.h"

/* Shares by hash of the address, under a key nobody outside knows: those who
 * meet in one have it together. */
#define SHARES		 1024u
#define SHARE_CAPACITY	 16
#define SHARE_PER_SECOND 4
#define ALL_CAPACITY	 2000
#define ALL_PER_SECOND	 2000
#define DATAGRAMS_PER_WAKEUP 64

struct listener {
	struct ntpserve *serve;
	ev_io readable;
	struct stamps last;
};

struct ntpserve {
	struct ev_loop *loop;
	struct ntpserve_host host;
	struct listener listeners[2]; /* the second one is for IPv6 */
	uint32_t listener_count;
	uint8_t key[crypto_shorthash_KEYBYTES];
	struct bucket shares[SHARES];
	struct bucket all;
};

/* An IPv6 client owns a /64, but all link-local clients have the same one. */
static struct bucket *share_of(struct ntpserve *serve,
			       const struct sockaddr_storage *from)
{
	uint8_t who[8] = { 0 };
	uint8_t hash[crypto_shorthash_BYTES];
	uint32_t at;

	if (from->ss_family == AF_INET6) {
		const struct sockaddr_in6 *in6 = (const void *)from;
		const size_t skip = IN6_IS_ADDR_LINKLOCAL(&in6->sin6_addr) ? 8 : 0;

		memcpy(who, in6->sin6_addr.s6_addr + skip, sizeof(who));
	} else {
		const struct sockaddr_in *in = (const void *)from;

		memcpy(who, &in->sin_addr, sizeof(in->sin_addr));
	}
	crypto_shorthash(hash, who, sizeof(who), serve->key);
	memcpy(&at, hash, sizeof(at));
	return &serve->shares[at % SHARES];
}

static bool may_ask(struct ntpserve *serve, const struct sockaddr_storage *from)
{
	int64_t raw_ns = clock_raw_ns();

	/* The own share first: a flood from one address costs no others. */
	return bucket_take(share_of(serve, from), raw_ns) &&
	       bucket_take(&serve->all, raw_ns);
}

static void answer(struct ntpserve *serve, int fd,
		   const struct udp_datagram *datagram,
		   const struct ntp_packet *question, int64_t receive_raw_ns)
{
	const struct ntpserve_host *host = &serve->host;
	struct ntp_identity identity;
	struct ntp_packet packet;
	uint8_t data[NTP_BYTES];

	host->identify(host->ctx, &identity);
	if (!ntp_answer(question, host->clock(host->ctx), &identity,
			receive_raw_ns, clock_raw_ns(), clock_wall_ns(), &packet))
		return;
	ntp_encode(&packet, data);
	(void)udp_answer(fd, data, sizeof(data), datagram);
}

static void take(struct listener *listener, const struct udp_datagram *datagram)
{
	struct ntpserve *serve = listener->serve;
	struct ntp_packet question;
	struct stamps now;
	int64_t receive_raw_ns;

	stamps_read(&now);
	(void)stamps_arrival(&listener->last, &now, datagram->wall_stamp_ns,
			     &receive_raw_ns);
	listener->last = now;
	if (!may_ask(serve, &datagram->from))
		return;
	if (ntp_decode(datagram->data, datagram->bytes, &question) !=
		    RFS_ERR_OK ||
	    !ntp_is_question(&question))
		return;
	answer(serve, listener->readable.fd, datagram, &question,
	       receive_raw_ns);
}

static void on_readable(struct ev_loop *loop, ev_io *io, int events)
{
	(void)loop;
	(void)events;
	for (int i = 0; i < DATAGRAMS_PER_WAKEUP; i++) {
		struct udp_datagram datagram;

		if (udp_receive(io->fd, &datagram) != RFS_ERR_OK)
			return;
		take(io->data, &datagram);
	}
}

static bool listen_on(struct ntpserve *serve, int fd)
{
	if (fd < 0)
		return false;
	struct listener *listener = &serve->listeners[serve->listener_count++];

	listener->serve = serve;
	stamps_read(&listener->last);
	ev_io_init(&listener->readable, on_readable, fd, EV_READ);
	listener->readable.data = listener;
	ev_io_start(serve->loop, &listener->readable);
	return true;
}

struct ntpserve *ntpserve_new(struct ev_loop *loop, const char *address,
			      uint16_t port, const struct ntpserve_host *host)
{
	struct ntpserve *serve = calloc(1, sizeof(*serve));
	bool kernel_stamps;

	if (serve == NULL) {
		log_error("NTP server: out of memory");
		return NULL;
	}
	serve->loop = loop;
	serve->host = *host;
	crypto_shorthash_keygen(serve->key);
	for (uint32_t i = 0; i < SHARES; i++)
		bucket_init(&serve->shares[i], SHARE_CAPACITY,
			    SHARE_PER_SECOND, clock_raw_ns());
	bucket_init(&serve->all, ALL_CAPACITY, ALL_PER_SECOND, clock_raw_ns());
	if (!listen_on(serve, udp_open(address, port, &kernel_stamps))) {
		free(serve);
		return NULL;
	}
	if (strcmp(names_listen(address), "0.0.0.0") == 0)
		(void)listen_on(serve, udp_open_six(port));
	return serve;
}

void ntpserve_free(struct ntpserve *serve)
{
	if (serve == NULL)
		return;
	for (uint32_t i = 0; i < serve->listener_count; i++) {
		ev_io_stop(serve->loop, &serve->listeners[i].readable);
		close(serve->listeners[i].readable.fd);
	}
	free(serve);
}
