/* NTP client and reader of the host's clock. */
#include "timesyncd/references/references.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <openssl/evp.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/timex.h>
#include <unistd.h>

#include "common/check.h"
#include "common/evidence.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/config/config_servers.h"
#include "common/config/ports.h"
#include "common/units.h"
#include "proto/address.h"
#include "timesyncd/core/exchange.h"
#include "timesyncd/core/kernelclock.h"
#include "timesyncd/core/ntp.h"
#include "timesyncd/core/polling.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/upstream.h"
#include "timesyncd/references/refclocks.h"
#include "timesyncd/references/servers.h"
#include "timesyncd/references/siv.h"
#include "timesyncd/net/stamps.h"
#include "timesyncd/net/udp.h"

#define DATAGRAMS_PER_WAKEUP 16

struct server {
	struct references *references;
	uint32_t id;		  /* 0: not in use */
	struct lineup_seat *seat; /* NULL: this is the host's clock */
	struct sockaddr_storage address;
	socklen_t address_bytes;
	int fd; /* -1: not opened yet */
	ev_io readable;
	struct stamps last;

	bool is_public; /* core/polling.h; false until it can be asked */
	bool asked;
	bool held; /* the request waits for an address or keys */
	uint64_t nonce; /* 0: none awaited */
	uint64_t expired_nonce; /* of the last question that timed out */
	int64_t t1_ns;
	struct upstream upstream;
	bool complained; /* of it, in the log */
	const char *fault_told; /* of NTS or the kernel, since the last good answer */
	ev_timer timeout;
	uint8_t stratum; /* 0: never heard */
	uint32_t refid;
};

struct references {
	int32_t rate_ppb; /* references_expect_rate() */
	struct ev_loop *loop;
	const struct config *config;
	struct references_host host;
	struct servers *finder; /* NULL: the reference is not NTP */
	struct lineup *lineup;	/* the finder's */
	struct server servers[LINEUP_SEATS]; /* one for each seat */
	struct refclocks *refclocks;
	uint32_t own_refid; /* 0: this node serves no NTP */
};

_Static_assert(sizeof(((struct udp_datagram *)NULL)->data) >= NTS_PACKET_BYTES,
	       "an answer is as long as its request");
_Static_assert((uint64_t)CONFIG_POLL_LEAST_NS == REFERENCE_SERVER_GAP_NS &&
		       (uint64_t)CONFIG_POLL_POOL_LEAST_NS == POLLING_LEAST_NS &&
		       (uint64_t)CONFIG_POLL_MOST_NS == POLLING_MOST_NS,
	       "the limits of poll= are those of the core");

static const struct lineup_name *name_of(const struct server *server)
{
	return &server->references->lineup->entries[server->seat->entry].name;
}

/* -- answers --------------------------------------------------------------- */

static void end_exchange(struct server *server)
{
	server->asked = server->held = false;
	server->nonce = 0;
	ev_timer_stop(server->references->loop, &server->timeout);
}

/* Tells the lineup what the answer proves. One that the core refuses, because it
 * is too slow or its stamps are wrong, is a miss. */
static void rate(struct server *server, const struct timesync_exchange *exchange)
{
	const struct config *config = server->references->config;
	const struct timesync_clock *clock = &exchange->server_clock;
	const struct exchange_limits limits = {
		.rho_ppb = RATE_UTC_MAX_PPB,
		.precision_ns = NS_PER_US,
		.max_rtt_ns = exchange->coarse_ns +
			      (config->time_sync.max_rtt_set
				       ? config->time_sync.max_rtt_ns
				       : REFERENCE_RTT_MAX_NS),
	};
	struct lineup *lineup = server->references->lineup;
	struct exchange_sample sample;

	if (exchange_measure(&limits, exchange->t1_ns, exchange->t2_ns,
			     exchange->t3_ns, exchange->t4_ns,
			     &sample) != RFS_ERR_OK) {
		lineup_missed(lineup, server->seat);
		return;
	}
	lineup_answered(
		lineup, server->seat,
		interval_widen(interval_shift(sample.proven, clock->offset_ns),
			       clock->bound_ns),
		sample.at_ns);
}

static void report(struct server *server,
		   const struct timesync_exchange *exchange)
{
	struct references *references = server->references;

	end_exchange(server);
	if (server->seat != NULL)
		rate(server, exchange);
	server->fault_told = NULL;
	references->host.replied(references->host.ctx, exchange);
	if (server->seat != NULL)
		servers_tend(references->finder);
}

static void fail(struct server *server)
{
	const struct references_host *host = &server->references->host;
	struct lineup *lineup = server->references->lineup;
	const char *why = upstream_fail(&server->upstream);

	if (server->held) {
		why = lineup_obstacle(lineup, server->seat);
		lineup_held(server->seat);
	} else if (server->seat != NULL) {
		lineup_missed(lineup, server->seat);
		if (why == NULL)
			why = server->seat->ring.fault;
	}
	end_exchange(server);
	host->failed(host->ctx, server->id, why);
	if (server->seat != NULL)
		servers_tend(server->references->finder);
}

/* answer: only needed with a kiss of death. */
static void note(struct server *server, enum ntp_verdict verdict,
		 const struct ntp_packet *answer)
{
	const struct references_host *host = &server->references->host;
	int64_t gap_ns = server->upstream.gap_ns;

	if (upstream_note(&server->upstream, verdict, answer))
		log_warn("NTP server %s: %s", name_of(server)->host,
			 ntp_verdict_text(verdict));
	if (verdict == NTP_UNWELCOME)
		lineup_denied(server->references->lineup, server->seat);
	if (server->upstream.gap_ns == gap_ns)
		return;
	log_notice("NTP server %s: requests now at most one in %lld s",
		   name_of(server)->host,
		   (long long)(server->upstream.gap_ns / NS_PER_SEC));
	host->changed(host->ctx);
}

static bool is_first_complaint(struct server *server)
{
	bool first = !server->complained;

	server->complained = true;
	return first;
}

/* RFC 5905, section 7.3. 0: OpenSSL offers no MD5. */
static uint32_t refid_of(const struct sockaddr_storage *address)
{
	const struct sockaddr_in *in = (const void *)address;
	const struct sockaddr_in6 *in6 = (const void *)address;
	uint8_t hash[EVP_MAX_MD_SIZE];
	uint32_t refid;

	if (address->ss_family == AF_INET)
		return ntohl(in->sin_addr.s_addr);
	if (EVP_Digest(&in6->sin6_addr, sizeof(in6->sin6_addr), hash, NULL,
		       EVP_md5(), NULL) != 1)
		return 0;
	memcpy(&refid, hash, sizeof(refid));
	return ntohl(refid);
}

static enum ntp_verdict examine(struct server *server,
				const struct ntp_packet *answer,
				struct timesync_exchange *exchange)
{
	struct upstream trial = server->upstream;
	enum ntp_verdict verdict;

	if (server->expired_nonce != 0 &&
	    answer->origin == server->expired_nonce)
		return NTP_LATE;
	if (server->nonce == 0)
		return NTP_FOREIGN;
	/* The base changes only with an answer that is taken. */
	upstream_rebase(&trial, ntp_unix_ns(answer->receive) - server->t1_ns);
	exchange->t1_ns = server->t1_ns;
	verdict = ntp_take(answer, server->nonce, trial.base_ns, exchange);
	if (verdict != NTP_TAKEN)
		return verdict;
	if (!evidence_is_date(ntp_unix_ns(answer->transmit)))
		return NTP_TOO_EARLY;
	if (ntp_is_loop(answer, server->references->own_refid))
		return NTP_LOOP;
	server->upstream = trial;
	exchange->server_boot = trial.bases;
	return NTP_TAKEN;
}

/* False: the datagram must not be used. */
static bool passes_nts(struct server *server,
		       const struct udp_datagram *datagram)
{
	struct keyring *ring = &server->seat->ring;

	if (!name_of(server)->nts ||
	    keyring_accepts(ring, &siv_cipher,
			    (struct bytes){ datagram->data, datagram->bytes }))
		return true;
	if (ring->fault != NULL && ring->fault != server->fault_told)
		log_warn("NTP server %s: %s", name_of(server)->host, ring->fault);
	server->fault_told = ring->fault;
	return false;
}

static void take(struct server *server, const struct udp_datagram *datagram)
{
	struct timesync_exchange exchange = { .peer = server->id };
	enum ntp_verdict verdict = NTP_MALFORMED;
	struct ntp_packet answer = { 0 };
	struct stamps now;

	stamps_read(&now);
	(void)stamps_arrival(&server->last, &now, datagram->wall_stamp_ns,
			     &exchange.t4_ns);
	server->last = now;
	if (!udp_same_address(&datagram->from, &server->address))
		return;
	upstream_hear(&server->upstream);
	if (!passes_nts(server, datagram))
		return;
	if (ntp_decode(datagram->data, datagram->bytes, &answer) == RFS_ERR_OK)
		verdict = examine(server, &answer, &exchange);
	if (verdict == NTP_FOREIGN && server->nonce == 0)
		return; /* a duplicate */
	note(server, verdict, &answer);
	if (verdict == NTP_TAKEN) {
		server->stratum = answer.stratum;
		report(server, &exchange);
	} else if (verdict >= NTP_UNSYNCHRONISED) {
		fail(server);
	}
}

static void on_readable(struct ev_loop *loop, ev_io *io, int events)
{
	struct server *server = io->data;

	(void)loop;
	(void)events;
	for (int i = 0; i < DATAGRAMS_PER_WAKEUP; i++) {
		struct udp_datagram datagram;

		if (udp_receive(server->fd, &datagram) != RFS_ERR_OK)
			return;
		take(server, &datagram);
	}
}

/* -- the host's clock ------------------------------------------------------ */

/* The kernel's clock against raw, as one exchange without a network. False:
 * whoever keeps it says that it is not synchronised. */
static bool read_system(struct server *server,
			struct timesync_exchange *exchange)
{
	struct timex kernel = { .modes = 0 };
	struct kernelclock clock;
	struct stamps now;
	int state = adjtimex(&kernel);

	if (state < 0 && is_first_complaint(server))
		log_warn("reference = system: adjtimex: %s; following the other "
			 "nodes", strerror(errno));
	stamps_read(&now);
	clock = kernelclock_judge(state, &kernel);
	if (clock.fault == NULL && !evidence_is_date(now.wall_ns))
		clock.fault = "this host's date is over a year before this "
			      "release; check its time daemon";
	if (clock.fault != NULL) {
		if (clock.fault != server->fault_told)
			log_warn("reference = system: %s", clock.fault);
		server->upstream.why = server->fault_told = clock.fault;
		return false;
	}
	if (clock.assumed && is_first_complaint(server))
		log_notice("this host's time daemon states no error: assuming "
			   "%d ms; chronyd or reference = ntp give a real bound",
			   (int)(KERNELCLOCK_ASSUMED_NS / NS_PER_MS));
	upstream_rebase(&server->upstream, now.wall_ns - now.raw_ns);
	*exchange = (struct timesync_exchange){
		.peer = server->id,
		.t1_ns = now.raw_ns,
		.t2_ns = now.wall_ns - server->upstream.base_ns,
		.t3_ns = now.wall_ns - server->upstream.base_ns,
		.t4_ns = now.raw_after_ns,
		.server_clock = {
			.quality = TIMESYNC_SYNCED,
			.epoch = REFERENCE_EPOCH,
			.asof_ns = now.wall_ns - server->upstream.base_ns,
			.offset_ns = server->upstream.base_ns,
			.bound_ns = clock.error_ns,
			.void_after_ns = INT64_MAX,
			.stratum = 1,
			.leap = clock.leap,
		},
		.server_boot = server->upstream.bases,
	};
	return true;
}

/* -- asking ---------------------------------------------------------------- */

/* The reason is shown unless an answer comes. */
static void blame_zone(struct server *server, const char *why)
{
	server->upstream.why = why;
	if (is_first_complaint(server))
		log_warn("NTP server %s: %s", name_of(server)->host, why);
}

/* False: the server's interface does not exist at present. Without a zone the
 * kernel takes its first route, which is right on a host with one link. */
static bool locate(struct server *server)
{
	const struct lineup_endpoint *target = &server->seat->target;

	if (host_needs_zone(target->address))
		blame_zone(server, "a link-local address needs its interface "
				   "as a zone, such as fe80::1%eth0");
	if (udp_parse_zoned(target->address, target->port, &server->address,
			    &server->address_bytes))
		return true;
	blame_zone(server, "its zone names no interface of this host; see: "
			   "ip link");
	return false;
}

static void close_socket(struct server *server)
{
	if (server->fd < 0)
		return;
	ev_io_stop(server->references->loop, &server->readable);
	close(server->fd);
	server->fd = -1;
}

/* Any port: the kernel's choice is one thing more to guess. An old socket is
 * closed last, so that the port differs, and stays after a failure (logged). */
static void open_socket(struct server *server)
{
	bool kernel_stamps;
	const int fd = udp_open(
		server->address.ss_family == AF_INET6 ? "::" : "0.0.0.0", 0,
		&kernel_stamps);

	if (fd < 0)
		return;
	close_socket(server);
	server->fd = fd;
	server->refid = refid_of(&server->address);
	ev_io_init(&server->readable, on_readable, server->fd, EV_READ);
	server->readable.data = server;
	ev_io_start(server->references->loop, &server->readable);
}

/* If nothing is sent, the timeout ends the exchange. */
static void ask_server(struct server *server)
{
	struct ntp_packet question;
	struct nts_random random;
	uint8_t data[NTS_PACKET_BYTES];
	size_t bytes = NTP_BYTES;

	server->held = lineup_obstacle(server->references->lineup,
				       server->seat) != NULL;
	if (server->held || server->upstream.denied || !locate(server))
		return;
	if (upstream_send(&server->upstream) || server->fd < 0)
		open_socket(server);
	if (server->fd < 0)
		return;
	do
		randombytes_buf(&server->nonce, sizeof(server->nonce));
	while (server->nonce == 0);
	ntp_question(server->nonce, &question);
	ntp_encode(&question, data);
	if (name_of(server)->nts) {
		randombytes_buf(&random, sizeof(random));
		bytes = nts_request(&server->seat->ring.keys.session,
				    &siv_cipher, &random, data);
	}
	server->t1_ns = clock_raw_ns();
	(void)udp_send(server->fd, data, bytes, &server->address,
		       server->address_bytes, false);
}

/* Also how the host's clock is read: not within references_ask(). */
static void on_timeout(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct server *server = timer->data;
	struct timesync_exchange exchange;

	(void)loop;
	(void)events;
	if (server->seat == NULL && read_system(server, &exchange)) {
		report(server, &exchange);
		return;
	}
	server->expired_nonce = server->nonce;
	fail(server);
}

static struct server *server_by_id(struct references *references, uint32_t id)
{
	for (uint32_t i = 0; i < LINEUP_SEATS; i++)
		if (references->servers[i].id == id)
			return &references->servers[i];
	return NULL;
}

void references_ask(struct references *references, uint32_t id,
		    int64_t timeout_ns)
{
	struct server *server = server_by_id(references, id);

	if (refclock_is_id(id)) {
		refclocks_ask(references->refclocks, id);
		return;
	}
	CHECK(server != NULL);
	CHECK(!server->asked);
	server->asked = true;
	if (server->upstream.was_late &&
	    !references->config->time_sync.timeout_set)
		timeout_ns = UPSTREAM_PATIENCE_NS;
	ev_now_update(references->loop);
	server->timeout.repeat =
		server->seat == NULL ? 1e-6 : (double)timeout_ns / 1e9;
	ev_timer_again(references->loop, &server->timeout);
	if (server->seat == NULL)
		return;
	ask_server(server);
	servers_tend(references->finder);
}

/* -- what others see ------------------------------------------------------- */

void references_age_by(struct references *references, struct rate_range range)
{
	if (references->lineup != NULL)
		references->lineup->rate = range;
}

void references_expect_rate(struct references *references, int32_t rate_ppb)
{
	references->rate_ppb = rate_ppb;
}

/* As among nodes, min_peers asks for no more than all that are configured.
 * But DHCP may yet name more. */
static uint32_t min_references(const struct references *references)
{
	const struct config *config = references->config;

	if (!config->time_sync.min_peers_set || references->lineup == NULL)
		return 0;
	const uint32_t all = lineup_places(references->lineup) +
			     config_refclocks_of(config).count;

	if (config->time_sync.servers_dir[0] != '\0')
		return config->time_sync.min_peers;
	return MIN(config->time_sync.min_peers, all);
}

void references_settings(const struct references *references,
			 struct timesync_config *settings)
{
	/* References come last. */
	while (settings->peer_count > 0 &&
	       reference_is_id(settings->peers[settings->peer_count - 1])) {
		settings->peer_public[--settings->peer_count] = false;
		settings->peer_poll_ns[settings->peer_count] = 0;
	}
	for (uint32_t i = 0; i < LINEUP_SEATS; i++) {
		const struct server *server = &references->servers[i];
		uint32_t at = settings->peer_count;

		if (server->id == 0)
			continue;
		CHECK(at < TIMESYNC_PEERS_MAX);
		settings->peer_count++;
		settings->peers[at] = server->id;
		settings->peer_drift_ppb[at] = references->rate_ppb;
		settings->peer_public[at] = server->is_public;
		settings->peer_poll_ns[at] = server->upstream.poll_ns;
		settings->peer_gap_ns[at] = server->seat != NULL ?
						    server->upstream.gap_ns :
						    REFERENCE_SYSTEM_GAP_NS;
	}
	refclocks_settings(references->refclocks, settings);
	settings->min_references = min_references(references);
}

static void describe(const struct lineup *lineup, const struct lineup_seat *seat,
		     struct references_row *row)
{
	const struct lineup_name *name = &lineup->entries[seat->entry].name;
	const char *address = seat->target.address;

	*row = (struct references_row){
		.id = lineup_counts(lineup, seat) ? seat->id : 0,
		.name = name->host,
		.nts = name->nts,
		.cookies = seat->ring.keys.session.cookies.count,
	};
	if (address[0] != '\0')
		snprintf(row->address, sizeof(row->address),
			 strchr(address, ':') != NULL ? "[%s]:%u" : "%s:%u",
			 address, seat->target.port);
	lineup_explain(lineup, seat, row->why, sizeof(row->why));
}

uint32_t references_rows(const struct references *references,
			 struct references_row rows[REFERENCES_ROWS_MAX])
{
	const struct lineup *lineup = references->lineup;
	uint32_t count = 0;

	if (lineup == NULL) {
		rows[0] = (struct references_row){ .id = REFERENCE_SYSTEM_ID,
						   .name = "system" };
		return references->servers[0].id != 0;
	}
	for (uint32_t i = 0; i < LINEUP_SEATS; i++)
		if (lineup->seats[i].id != 0)
			describe(lineup, &lineup->seats[i], &rows[count++]);
	for (uint32_t i = 0; i < lineup->entry_count; i++)
		if (lineup->entries[i].spare)
			rows[count++] = (struct references_row){
				.name = lineup->entries[i].name.host,
				.why = "a spare: not among the max_peers asked",
			};
		else if (lineup->entries[i].places == 0)
			rows[count++] = (struct references_row){
				.name = lineup->entries[i].name.host,
				.why = "not used: it has no NTS, and others have",
			};
	count += servers_dir_row(references->finder, &rows[count]);
	return count + refclocks_rows(references->refclocks, rows + count);
}

bool references_rank(const struct references *references, uint32_t id,
		     uint8_t *stratum, uint32_t *refid)
{
	for (uint32_t i = 0; i < LINEUP_SEATS; i++) {
		const struct server *server = &references->servers[i];

		if (server->id != id || server->stratum == 0)
			continue;
		*stratum = server->stratum;
		*refid = server->refid;
		return true;
	}
	return refclocks_rank(references->refclocks, id, stratum, refid);
}

/* -- life ------------------------------------------------------------------ */

/* id 0: the server is only closed. */
static void renew(struct references *references, struct server *server,
		  uint32_t id)
{
	if (server->id != 0) {
		ev_timer_stop(references->loop, &server->timeout);
		close_socket(server);
	}
	*server = (struct server){ .references = references, .id = id, .fd = -1 };
	upstream_init(&server->upstream);
	stamps_read(&server->last);
	ev_init(&server->timeout, on_timeout);
	server->timeout.data = server;
}

/* Members of a pool are other people's servers, whatever their addresses. */
static bool is_public(const struct server *server)
{
	const char *text = server->seat->target.address;
	uint8_t address[16];

	if (lineup_obstacle(server->references->lineup, server->seat) != NULL)
		return server->is_public;
	if (name_of(server)->poll_ns != 0)
		return name_of(server)->poll_ns >= POLLING_LEAST_NS;
	if (name_of(server)->pool)
		return true;
	if (inet_pton(AF_INET, text, address) == 1)
		return polling_is_public_address(address, 4);
	/* An address with a zone is link-local, and fails here. */
	return inet_pton(AF_INET6, text, address) == 1 &&
	       polling_is_public_address(address, 16);
}

/* True: the settings have changed. */
static bool follow_seats(struct references *references)
{
	bool changed = false;

	for (uint32_t i = 0; i < LINEUP_SEATS; i++) {
		struct lineup_seat *seat = &references->lineup->seats[i];
		struct server *server = &references->servers[i];
		uint32_t id =
			lineup_counts(references->lineup, seat) ? seat->id : 0;

		if (server->id != id) {
			renew(references, server, id);
			server->seat = seat;
			changed = true;
		} else if (server->held &&
			   lineup_obstacle(references->lineup, seat) == NULL) {
			ev_timer_again(references->loop, &server->timeout);
			ask_server(server);
		}
		if (id == 0)
			continue;
		changed |= server->is_public != is_public(server) ||
			   server->upstream.poll_ns != name_of(server)->poll_ns;
		server->is_public = is_public(server);
		server->upstream.poll_ns = name_of(server)->poll_ns;
	}
	return changed;
}

static void on_seats_changed(void *ctx)
{
	struct references *references = ctx;

	if (follow_seats(references))
		references->host.changed(references->host.ctx);
}

static const struct timesync_clock *cluster_clock(void *ctx)
{
	const struct references *references = ctx;

	return references->host.clock(references->host.ctx);
}

void references_configure(struct references *references)
{
	if (references->finder == NULL)
		return;
	servers_configure(references->finder);
	(void)follow_seats(references);
}

void references_look(struct references *references)
{
	if (references->finder != NULL)
		servers_look(references->finder);
	if (refclocks_look(references->refclocks))
		references->host.changed(references->host.ctx);
}

static uint32_t own_refid(const struct config *config)
{
	uint16_t port = config->time_sync.serve_ntp;
	char own[NAMES_ADDRESS_BYTES];
	struct sockaddr_storage address;
	socklen_t bytes;

	if (port == 0 ||
	    ports_find_address(config_self(config)->address, own) != NULL ||
	    !address_parse(own, port, &address, &bytes))
		return 0;
	return refid_of(&address);
}

struct references *references_new(struct ev_loop *loop,
				  const struct config *config,
				  const struct references_host *host)
{
	struct references *references = calloc(1, sizeof(*references));
	const struct servers_host finder_host = { .ctx = references,
						  .changed = on_seats_changed,
						  .clock = cluster_clock };

	if (references == NULL) {
		log_error("references: out of memory");
		return NULL;
	}
	references->loop = loop;
	references->config = config;
	references->host = *host;
	references->refclocks = refclocks_new(loop, config, host);
	if (references->refclocks == NULL) {
		log_error("reference clocks: out of memory");
		free(references);
		return NULL;
	}
	if (config->time_sync.reference == CONFIG_REFERENCE_SYSTEM)
		renew(references, &references->servers[0], REFERENCE_SYSTEM_ID);
	if (config->time_sync.reference != CONFIG_REFERENCE_NTP)
		return references;
	references->own_refid = own_refid(config);
	references->finder = servers_new(loop, config, &finder_host);
	if (references->finder == NULL) {
		log_error("NTP servers: out of memory");
		references_free(references);
		return NULL;
	}
	references->lineup = servers_lineup(references->finder);
	(void)follow_seats(references);
	return references;
}

void references_free(struct references *references)
{
	if (references == NULL)
		return;
	for (uint32_t i = 0; i < LINEUP_SEATS; i++)
		renew(references, &references->servers[i], 0);
	servers_free(references->finder);
	refclocks_free(references->refclocks);
	free(references);
}
