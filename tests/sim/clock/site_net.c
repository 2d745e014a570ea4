/* The functions of timesyncd/net/udp.h, and the nodes' NTP server. A request
 * reaches that server at once, so its round trip is the worst asymmetry. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "tests/sim/clock/site_parts.h"
#include "timesyncd/net/udp.h"

#define FDS_MAX	    256
#define FLIGHTS_MAX 256u
#define NETWORK	    0x0a000000u
/* site_serve() asks from the addresses after this one in turn, so that no rate
 * limit applies. */
#define CURIOUS	 (NETWORK + 256)
#define NTP_PORT 123
#define LAN_NS	 (50 * NS_PER_US)

REPLACE(udp_open, site_udp_open);
REPLACE(udp_open_six, site_udp_open_six);
REPLACE(udp_receive, site_udp_receive);
REPLACE(udp_departure, site_udp_departure);
REPLACE(udp_send, site_udp_send);
REPLACE(udp_answer, site_udp_answer);

struct end {
	uint32_t address;
	uint16_t port;
};

struct flight {
	int64_t due_ns; /* UTC */
	struct end from, to;
	size_t bytes;
	uint8_t data[512];
};

static struct net {
	struct end sockets[FDS_MAX]; /* by descriptor */
	uint16_t opened_count, asked_count;
	struct flight flights[FLIGHTS_MAX];
	uint32_t flight_count;
	const struct flight *arrived; /* for the next udp_receive() */
	struct ntp_packet served;     /* the last answer for site_serve() */
} net;

static uint32_t address_of(const struct site_host *host)
{
	return NETWORK + host->index + 1;
}

void site_net_reset(void)
{
	memset(&net, 0, sizeof(net));
}

void site_net_unplug(const struct site_host *host)
{
	for (int fd = 0; fd < FDS_MAX; fd++)
		if (net.sockets[fd].address == address_of(host))
			net.sockets[fd] = (struct end){0};
}

/* The descriptor is real, because its owner closes it. */
int site_udp_open(const char *address, uint16_t port, bool *kernel_stamps)
{
	const int fd = open("/dev/null", O_RDONLY | O_CLOEXEC);

	(void)address;
	CHECK(fd >= 0 && fd < FDS_MAX);
	if (port == 0)
		port = (uint16_t)(32768 + net.opened_count++ % 32768);
	net.sockets[fd] = (struct end){address_of(site_running), port};
	*kernel_stamps = false;
	return fd;
}

int site_udp_open_six(uint16_t port)
{
	(void)port;
	return -1;
}

enum rfs_err site_udp_receive(int fd, struct udp_datagram *datagram)
{
	const struct flight *flight = net.arrived;

	(void)fd;
	if (flight == NULL)
		return RFS_ERR_BUSY;
	const struct sockaddr_in from = {
		.sin_family = AF_INET,
		.sin_port = htons(flight->from.port),
		.sin_addr.s_addr = htonl(flight->from.address),
	};

	net.arrived = NULL;
	*datagram = (struct udp_datagram){.bytes = flight->bytes,
					  .from_bytes = sizeof(from)};
	memcpy(datagram->data, flight->data, flight->bytes);
	memcpy(&datagram->from, &from, sizeof(from));
	return RFS_ERR_OK;
}

enum rfs_err site_udp_departure(int fd, struct udp_datagram *datagram)
{
	(void)fd;
	(void)datagram;
	return RFS_ERR_BUSY;
}

/* Turns a request into the server's answer. False: there is none. */
static bool answer_as_server(struct site *site, struct flight *flight)
{
	const uint64_t stamp = ntp_stamp(site->utc_ns + site->server_ahead_ns);
	const struct end asker = flight->from;
	struct ntp_packet question;

	CHECK(ntp_decode(flight->data, flight->bytes, &question) == RFS_ERR_OK);
	ntp_encode(&(struct ntp_packet){.version = 4,
					.mode = NTP_MODE_SERVER,
					.stratum = 1,
					.precision = -20,
					.reference = stamp,
					.origin = question.transmit,
					.receive = stamp,
					.transmit = stamp},
		   flight->data);
	flight->from = flight->to;
	flight->to = asker;
	flight->due_ns += site->uplink_ns;
	site->request_count++;
	site->request_port = asker.port;
	return !site->silent && asker.port != site->lost_port;
}

bool site_udp_send(int fd, const void *data, size_t bytes,
		   const struct sockaddr_storage *to, socklen_t to_bytes,
		   bool stamped)
{
	struct site *site = site_running->site;
	const struct sockaddr_in *in = (const void *)to;
	struct flight *flight = &net.flights[net.flight_count];

	(void)stamped;
	CHECK(to_bytes == sizeof(*in) && bytes <= sizeof(flight->data) &&
	      net.flight_count < FLIGHTS_MAX);
	flight->due_ns = site->utc_ns + LAN_NS +
			 (int64_t)prng_below(&site->prng, LAN_NS / 10);
	flight->from = net.sockets[fd];
	flight->to =
		(struct end){ntohl(in->sin_addr.s_addr), ntohs(in->sin_port)};
	flight->bytes = bytes;
	memcpy(flight->data, data, bytes);
	if (in->sin_addr.s_addr == inet_addr(site_server_address(site)))
		net.flight_count += answer_as_server(site, flight);
	else if (flight->to.address >= CURIOUS)
		CHECK(ntp_decode(data, bytes, &net.served) == RFS_ERR_OK);
	else
		net.flight_count++;
	return true;
}

bool site_udp_answer(int fd, const void *data, size_t bytes,
		     const struct udp_datagram *question)
{
	return site_udp_send(fd, data, bytes, &question->from,
			     question->from_bytes, false);
}

static void arrive(struct site *site, const struct flight *flight)
{
	net.arrived = flight;
	for (int fd = 0; fd < FDS_MAX && net.arrived != NULL; fd++)
		if (net.sockets[fd].address == flight->to.address &&
		    net.sockets[fd].port == flight->to.port)
			site_loop_readable(
				&site->hosts[flight->to.address - NETWORK - 1],
				fd);
	net.arrived = NULL;
}

int64_t site_net_due_ns(void)
{
	int64_t due_ns = INT64_MAX;

	for (uint32_t i = 0; i < net.flight_count; i++)
		due_ns = MIN(due_ns, net.flights[i].due_ns);
	return due_ns;
}

void site_net_deliver(struct site *site)
{
	for (uint32_t i = 0; i < net.flight_count; i++) {
		if (net.flights[i].due_ns > site->utc_ns)
			continue;
		const struct flight flight = net.flights[i];

		net.flights[i] = net.flights[--net.flight_count];
		arrive(site, &flight);
	}
}

struct ntp_packet site_serve(struct site_host *host)
{
	struct flight flight = {.from = {CURIOUS + net.asked_count++, NTP_PORT},
				.to = {address_of(host), NTP_PORT},
				.bytes = NTP_BYTES};
	struct ntp_packet question;

	ntp_question(1, &question);
	ntp_encode(&question, flight.data);
	net.served = (struct ntp_packet){.leap = NTP_LEAP_UNKNOWN};
	arrive(host->site, &flight);
	return net.served;
}
