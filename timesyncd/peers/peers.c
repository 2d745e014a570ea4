/* One socket, all peers: the packets of proto/timepacket.h out and in, and the
 * kernel's stamps of when ours left. */
#include "timesyncd/peers/peers.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/ratelimit.h"
#include "common/units.h"
#include "common/version.h"
#include "proto/timepacket.h"
#include "timesyncd/core/standing.h"
#include "timesyncd/net/auth.h"
#include "timesyncd/net/packet.h"
#include "timesyncd/net/udp.h"

/* A burst is 8 exchanges and their HELLOs; nodes in a burst ask 100 times a
 * second at most. */
#define BUCKET_CAPACITY	  64
#define BUCKET_PER_SECOND 200
/* HELLOs on the hint of somebody else's packet: not more often than this. */
#define HINT_GAP_NS (50 * NS_PER_MS)
/* A peer that does not know our boot id yet is asking for it right now. */
#define RETRY_S 0.005
/* A boot keeps its place against one at another address until it has missed so
 * many HELLOs, over so long a time. */
#define CONTEST_HELLOS 3u
#define CONTEST_NS     (1 * NS_PER_SEC)
/* Read at most so many at a time, so that timers run in between. */
#define DATAGRAMS_PER_WAKEUP 64

/* Answers to remember: the asker may tell later when its question was sent. */
#define LINK_SERVED 8u

struct link_served {
	uint64_t nonce; /* 0: none */
	int64_t t2_ns, t3_ns;
};

/* A question of ours; the node that answered it is told its times. */
struct link_asked {
	uint64_t nonce; /* 0: none */
	int64_t t1_ns, t4_ns, delay_ns;
	uint32_t disruptions; /* of our clock then */
};

/* Where the known boot has answered. The peer's name may lead elsewhere: to the
 * node after a move, or to a clone of it. */
struct link_home {
	struct sockaddr_storage address;
	socklen_t address_bytes;
	uint32_t hellos; /* sent there since its last answer */
	int64_t first_hello_ns;
	bool is_preferred; /* questions go there, and not to the name */
};

struct peer_link {
	struct peers *peers;
	uint32_t id;
	struct udp_peer to; /* for our questions */
	/* For answers: the source of the known boot's last question. */
	struct sockaddr_storage asker;
	socklen_t asker_bytes;
	struct auth auth;
	uint8_t boot[TIMEPACKET_BOOT_BYTES];
	bool boot_known;
	bool is_too_old; /* by the last answer of that boot */
	struct link_home home;
	struct replay replay;
	struct bucket bucket;
	struct bucket stray_bucket; /* for questions from a new source */

	bool asked;			     /* an exchange is under way */
	uint64_t hello_nonce, request_nonce; /* 0: none awaited */
	int64_t hello_ns, t1_ns;
	int64_t departed_wall_ns; /* kernel's stamp of the request; 0: none */
	int64_t rtt_ns;

	/* Our last answer to it, and when the kernel sent that. */
	uint64_t answered_nonce; /* 0: none, or its stamp was told */
	int64_t answered_t3_ns;
	int64_t answered_departed_ns; /* 0: not known (yet) */
	bool owes_follow_up;	      /* as soon as that is known */
	/* Its last answer to us. */
	uint64_t last_nonce; /* 0: none, or nothing better to learn of it */
	struct timesync_exchange last;
	bool has_utc;
	struct timesync_clock utc;
	bool asks_follow_up;	  /* in the request under way */
	uint64_t follow_up_nonce; /* 0: none awaited; else last_nonce */
	uint64_t shift_nonce;	  /* 0: none awaited */
	uint64_t pledge_nonce;	  /* 0: none awaited */
	int64_t pledge_t1_ns;
	struct link_served served[LINK_SERVED];
	uint32_t served_next;
	struct link_asked told;
	ev_timer timeout, retry;
};

struct peers {
	struct ev_loop *loop;
	struct peers_host host;
	struct peers_guest guest; /* all zero: none */
	struct peers_pledger pledger;
	int fd;
	ev_io readable;
	bool kernel_stamps;
	uint32_t departures_due; /* stamps that have not come back yet */
	bool taking_departures;
	struct stamps last; /* cross-reading of the packet before */
	uint32_t self;
	uint8_t boot[TIMEPACKET_BOOT_BYTES];
	uint64_t counter;
	struct peer_link *links[CONFIG_NODES_MAX];
	uint32_t count;
	struct peers_counters counters;
};

/* -- links ----------------------------------------------------------------- */

static struct peer_link *find_link(struct peers *peers, uint32_t id)
{
	for (uint32_t i = 0; i < peers->count; i++)
		if (peers->links[i]->id == id)
			return peers->links[i];
	return NULL;
}

static void free_link(struct peer_link *link)
{
	if (link == NULL)
		return;
	ev_timer_stop(link->peers->loop, &link->timeout);
	ev_timer_stop(link->peers->loop, &link->retry);
	auth_fini(&link->auth);
	free(link);
}

/* Past exchanges are of use for one boot and one key only. */
static void forget_exchanges(struct peer_link *link)
{
	link->answered_nonce = 0;
	link->answered_departed_ns = 0;
	link->last_nonce = 0;
	link->follow_up_nonce = 0;
	link->told.nonce = 0;
	memset(link->served, 0, sizeof(link->served));
}

/* -- packets out ----------------------------------------------------------- */

static void take_departures(struct peers *peers);

static uint64_t new_nonce(void)
{
	uint64_t nonce;

	do
		randombytes_buf(&nonce, sizeof(nonce));
	while (nonce == 0);
	return nonce;
}

static struct timepacket_head head_for(struct peer_link *link,
				       enum timepacket_kind kind,
				       const uint8_t *to_boot, uint64_t nonce)
{
	struct peers *peers = link->peers;
	struct timepacket_head head = {
		.kind = (uint8_t)kind,
		.from = peers->self,
		.to = link->id,
		.counter = ++peers->counter,
		.nonce = nonce,
	};

	memcpy(head.from_boot, peers->boot, sizeof(head.from_boot));
	if (to_boot != NULL)
		memcpy(head.to_boot, to_boot, sizeof(head.to_boot));
	return head;
}

static bool is_answer(uint8_t kind)
{
	return kind == TIMEPACKET_REPLY || kind == TIMEPACKET_FOLLOW_UP ||
	       kind == TIMEPACKET_SHIFT || kind == TIMEPACKET_WELCOME ||
	       kind == TIMEPACKET_PLEDGE;
}

static void transmit_to(struct peers *peers, const uint8_t *packet,
			const struct sockaddr_storage *to, socklen_t to_bytes,
			bool stamped)
{
	if (!udp_send(peers->fd, packet, TIMEPACKET_BYTES, to, to_bytes,
		      stamped))
		return;
	peers->counters.packets_out++;
	peers->departures_due += stamped;
}

static void transmit(struct peer_link *link, const struct timepacket_head *head,
		     const uint8_t *packet, bool stamped)
{
	if (is_answer(head->kind))
		transmit_to(link->peers, packet, &link->asker,
			    link->asker_bytes, stamped);
	else if (link->home.is_preferred)
		transmit_to(link->peers, packet, &link->home.address,
			    link->home.address_bytes, stamped);
	else
		transmit_to(link->peers, packet, &link->to.address,
			    link->to.address_bytes, stamped);
}

static void send_hello(struct peer_link *link)
{
	uint8_t packet[TIMEPACKET_BYTES];
	struct timepacket_head head;

	/* A repeated HELLO keeps its nonce until the exchange ends. Two nodes
	 * that start together take each other's HELLOs for hints; a new nonce
	 * would void each WELCOME that takes longer than HINT_GAP_NS. */
	if (!link->asked || link->hello_nonce == 0)
		link->hello_nonce = new_nonce();
	link->hello_ns = clock_raw_ns();
	head = head_for(link, TIMEPACKET_HELLO, NULL, link->hello_nonce);
	packet_bare(packet, &head);
	auth_seal(&link->auth, &head, packet);
	transmit(link, &head, packet, false);
}

static void send_welcome(struct peer_link *link,
			 const struct timepacket_head *to,
			 const struct udp_datagram *question)
{
	uint8_t packet[TIMEPACKET_BYTES];
	struct timepacket_head head =
		head_for(link, TIMEPACKET_WELCOME, to->from_boot, to->nonce);

	packet_bare(packet, &head);
	auth_seal(&link->auth, &head, packet);
	transmit_to(link->peers, packet, &question->from, question->from_bytes,
		    false);
}

static int64_t cluster_now_ns(const struct timesync_clock *clock,
			      int64_t raw_ns)
{
	struct interval at = timesync_clock_at(clock, raw_ns);

	if (interval_is_empty(at))
		return 0;
	return at.low_ns + (at.high_ns - at.low_ns) / 2;
}

static void send_request(struct peer_link *link)
{
	uint8_t packet[TIMEPACKET_BYTES];
	struct timepacket_head head;
	const struct peers_host *host = &link->peers->host;

	link->request_nonce = new_nonce();
	link->asks_follow_up = host->wants_follow_up != NULL &&
			       host->wants_follow_up(host->ctx, link->id);
	head = head_for(link, TIMEPACKET_REQUEST, link->boot,
			link->request_nonce);
	packet_request(packet, &head,
		       cluster_now_ns(host->clock(host->ctx), clock_raw_ns()),
		       link->last_nonce, link->last.t4_ns - link->last.t1_ns,
		       link->asks_follow_up,
		       host->warns != NULL && host->warns(host->ctx),
		       host->reader_s != NULL ? host->reader_s(host->ctx) : 0,
		       host->ballot != NULL ? host->ballot(host->ctx) : NULL);
	auth_seal(&link->auth, &head, packet);
	/* Last: T1 is not in the packet, so its making costs no accuracy. */
	link->departed_wall_ns = 0;
	link->t1_ns = clock_raw_ns();
	transmit(link, &head, packet, link->peers->kernel_stamps);
	/* Most drivers stamp while sending. Later it may be too late: there
	 * are systems that stamp when they are asked. */
	take_departures(link->peers);
}

/* A question of ours that it answered, unless our clock broke since. */
static void tell_asked(struct peer_link *link, struct packet_answer *answer)
{
	const struct link_asked *told = &link->told;
	int64_t elapsed_ns = told->t4_ns - told->t1_ns;

	if (told->nonce != 0 && elapsed_ns >= 0 && elapsed_ns <= UINT32_MAX &&
	    told->disruptions == answer->clock.disruptions) {
		answer->asked_nonce = told->nonce;
		answer->asked_t1_ns = told->t1_ns;
		answer->asked_elapsed_ns = (uint32_t)elapsed_ns;
	}
	link->told.nonce = 0;
}

static void remember_served(struct peer_link *link, uint64_t nonce,
			    const struct packet_answer *answer)
{
	link->served[link->served_next++ % LINK_SERVED] = (struct link_served){
		.nonce = nonce,
		.t2_ns = answer->t2_ns,
		.t3_ns = answer->t3_ns,
	};
}

static void send_reply(struct peer_link *link,
		       const struct timepacket_head *request, int64_t t2_ns)
{
	uint8_t packet[TIMEPACKET_BYTES];
	struct timepacket_head head =
		head_for(link, TIMEPACKET_REPLY, link->boot, request->nonce);
	const struct peers_host *host = &link->peers->host;
	struct packet_answer answer = {
		.t2_ns = t2_ns,
		.rtt_ns = link->rtt_ns,
		.clock = *host->clock(host->ctx),
		.hears = host->hears != NULL ? host->hears(host->ctx) : 0,
	};

	if (link->answered_departed_ns != 0) {
		answer.previous_nonce = link->answered_nonce;
		answer.previous_t3_ns = link->answered_departed_ns;
	}
	link->answered_nonce = request->nonce;
	link->answered_departed_ns = 0;
	tell_asked(link, &answer);
	answer.has_utc = host->utc != NULL;
	if (answer.has_utc)
		answer.utc = *host->utc(host->ctx);

	answer.t3_ns = clock_raw_ns();
	link->answered_t3_ns = answer.t3_ns;
	remember_served(link, request->nonce, &answer);
	answer.cluster_ns = cluster_now_ns(&answer.clock, answer.t3_ns);
	packet_reply(packet, &head, &answer);
	auth_seal(&link->auth, &head, packet);
	transmit(link, &head, packet, link->peers->kernel_stamps);
	take_departures(link->peers);
}

static void send_follow_up(struct peer_link *link)
{
	uint8_t packet[TIMEPACKET_BYTES];
	struct timepacket_head head = head_for(
		link, TIMEPACKET_FOLLOW_UP, link->boot, link->answered_nonce);

	link->owes_follow_up = false;
	packet_follow_up(packet, &head, link->answered_departed_ns);
	auth_seal(&link->auth, &head, packet);
	transmit(link, &head, packet, false);
}

/* -- packets in: checked from cheap to dear, then each kind's turn --------- */

/* Its boot id is not the one we know: find out, by a nonce of ours. */
static void follow_hint(struct peer_link *link)
{
	int64_t raw_ns = clock_raw_ns();

	if (link->hello_ns == 0 || raw_ns - link->hello_ns >= HINT_GAP_NS)
		send_hello(link);
}

static bool knows(const struct peer_link *link,
		  const struct timepacket_head *head)
{
	return link->boot_known &&
	       memcmp(link->boot, head->from_boot, sizeof(link->boot)) == 0;
}

static bool is_for_this_boot(const struct peers *peers,
			     const struct timepacket_head *head)
{
	return memcmp(peers->boot, head->to_boot, sizeof(peers->boot)) == 0;
}

static void on_hello(struct peer_link *link, const struct timepacket_head *head,
		     const struct udp_datagram *datagram)
{
	/* Before the WELCOME: then we know it when its REQUEST arrives. */
	if (!knows(link, head))
		follow_hint(link);
	send_welcome(link, head, datagram);
}

static void on_request(struct peer_link *link,
		       const struct timepacket_head *head,
		       const struct udp_datagram *datagram, int64_t t2_ns)
{
	struct peers *peers = link->peers;
	struct packet_flags flags;

	if (!knows(link, head) || !is_for_this_boot(peers, head)) {
		on_hello(link, head, datagram);
		return;
	}
	if (!replay_accept(&link->replay, head->counter)) {
		peers->counters.refused_replay++;
		return;
	}
	if (packet_parse_request(datagram->data, head, &flags) != RFS_ERR_OK) {
		peers->counters.refused_other++;
		return;
	}
	if (peers->host.asked_by != NULL)
		peers->host.asked_by(peers->host.ctx, link->id, flags.unsynced);
	link->owes_follow_up = flags.follow_up;
	send_reply(link, head, t2_ns);
	if (flags.warns && peers->host.warned_by != NULL)
		peers->host.warned_by(peers->host.ctx, link->id);
	if (peers->host.read_for != NULL)
		peers->host.read_for(peers->host.ctx, flags.reader_s);
	if (peers->host.voted != NULL)
		peers->host.voted(peers->host.ctx, link->id,
				  flags.has_ballot ? &flags.ballot : NULL,
				  t2_ns);
}

static void learn_boot(struct peer_link *link,
		       const struct timepacket_head *head,
		       const struct udp_datagram *datagram)
{
	if (knows(link, head))
		return;
	memcpy(link->boot, head->from_boot, sizeof(link->boot));
	link->boot_known = true;
	link->is_too_old = false;
	link->home = (struct link_home){.address = datagram->from,
					.address_bytes = datagram->from_bytes};
	forget_exchanges(link);
	replay_reset(&link->replay);
}

/* Another boot has answered at the peer's name. True: the known one may still
 * run, and is asked at its own address (CONSENSUS.md R-15). */
static bool defend_home(struct peer_link *link,
			const struct sockaddr_storage *from)
{
	struct link_home *home = &link->home;
	const int64_t now_ns = clock_raw_ns();

	home->is_preferred = false;
	if (!link->boot_known || !link->to.has_name ||
	    udp_same_address(from, &home->address))
		return false;
	if (home->hellos == 0)
		home->first_hello_ns = now_ns;
	if (home->hellos >= CONTEST_HELLOS &&
	    now_ns - home->first_hello_ns >= CONTEST_NS)
		return false;
	home->hellos++;
	/* For this HELLO only, unless it is answered. */
	home->is_preferred = true;
	send_hello(link);
	home->is_preferred = false;
	return true;
}

/* A packet of the known boot. Those of a clone must not redirect ours. */
static void note_source(struct peer_link *link, uint8_t kind,
			const struct udp_datagram *datagram)
{
	if (is_answer(kind)) {
		link->home.address = datagram->from;
		link->home.address_bytes = datagram->from_bytes;
		link->home.is_preferred |= link->home.hellos > 0;
		link->home.hellos = 0;
	} else {
		link->asker = datagram->from;
		link->asker_bytes = datagram->from_bytes;
	}
}

static void on_welcome(struct peer_link *link,
		       const struct timepacket_head *head,
		       const struct udp_datagram *datagram)
{
	bool to_request = head->nonce == link->request_nonce;
	bool known = knows(link, head);

	if (to_request)
		link->request_nonce = 0;
	else
		link->hello_nonce = 0;
	if (!known && defend_home(link, &datagram->from))
		return;
	learn_boot(link, head, datagram);
	if (!link->asked)
		return;
	/* A WELCOME from a boot we knew: it is us who are not known there. */
	if (to_request && known)
		ev_timer_again(link->peers->loop, &link->retry);
	else if (link->request_nonce == 0)
		send_request(link);
}

static void end_exchange(struct peer_link *link)
{
	link->asked = false;
	link->request_nonce = 0;
	ev_timer_stop(link->peers->loop, &link->timeout);
	ev_timer_stop(link->peers->loop, &link->retry);
}

/* T1: as we sent it, or later, when the kernel says when it left. */
static int64_t departure_ns(const struct peer_link *link,
			    const struct stamps *last, const struct stamps *now)
{
	int64_t kernel_ns;

	if (stamps_departure(last, now, link->departed_wall_ns, &kernel_ns) &&
	    kernel_ns > link->t1_ns && kernel_ns < now->raw_ns)
		return kernel_ns;
	return link->t1_ns;
}

/* The answer says when the one before it really left. Lost, late and repeated
 * ones do not match: nonces are random, and each is used once. */
static void refine(struct peer_link *link, const struct packet_answer *answer)
{
	const struct peers_host *host = &link->peers->host;
	bool matches = link->last_nonce != 0 &&
		       link->last_nonce == answer->previous_nonce;

	link->last_nonce = 0;
	if (!matches || host->refined == NULL ||
	    answer->previous_t3_ns <= link->last.t3_ns ||
	    answer->previous_t3_ns >= answer->t2_ns)
		return;
	link->last.t3_ns = answer->previous_t3_ns;
	host->refined(host->ctx, &link->last);
}

/* The answer tells what its sender saw of a question of its own: with what we
 * saw of that, an exchange. Each counts once; nonces are its own, random. */
static void learn_served(struct peer_link *link,
			 const struct packet_answer *answer,
			 const struct timesync_exchange *exchange)
{
	const struct peers_host *host = &link->peers->host;
	struct timesync_exchange theirs = *exchange;

	for (uint32_t i = 0; i < LINK_SERVED && answer->asked_nonce != 0; i++) {
		struct link_served *served = &link->served[i];

		if (served->nonce != answer->asked_nonce)
			continue;
		served->nonce = 0;
		theirs.t1_ns = answer->asked_t1_ns;
		theirs.t2_ns = served->t2_ns;
		theirs.t3_ns = served->t3_ns;
		theirs.t4_ns = units_add_sat(answer->asked_t1_ns,
					     answer->asked_elapsed_ns);
		if (host->served != NULL)
			host->served(host->ctx, &theirs);
	}
}

/* Our next answer tells the times of the fastest question since the last
 * answer. */
static void remember_asked(struct peer_link *link, uint64_t nonce,
			   const struct timesync_exchange *exchange)
{
	const struct peers_host *host = &link->peers->host;
	const struct link_asked asked = {
		.nonce = nonce,
		.t1_ns = exchange->t1_ns,
		.t4_ns = exchange->t4_ns,
		.delay_ns = link->rtt_ns,
		.disruptions = host->clock(host->ctx)->disruptions,
	};

	if (link->told.nonce == 0 ||
	    link->told.disruptions != asked.disruptions ||
	    asked.delay_ns <= link->told.delay_ns)
		link->told = asked;
}

/* No packet names a release. But a node that does not describe its wall clock
 * in an answer takes no part in the vote on the date, and must not give the
 * time. */
static void judge_release(struct peer_link *link,
			  const struct packet_answer *answer)
{
	const bool is_too_old = !standing_is_told(answer->hears);

	if (is_too_old && !link->is_too_old)
		log_warn("node %" PRIu32
			 " is ignored, because it runs a release "
			 "before " RAFTFS_OLDEST_PEER
			 ": upgrade it; see UPGRADES in raftfs(7)",
			 link->id);
	link->is_too_old = is_too_old;
}

static void on_reply(struct peer_link *link, const struct timepacket_head *head,
		     const uint8_t *packet, int64_t t4_ns,
		     const struct stamps *now)
{
	struct peers *peers = link->peers;
	struct timesync_exchange exchange = {
		.peer = link->id,
		.t1_ns = departure_ns(link, &peers->last, now),
		.t4_ns = t4_ns,
	};
	struct packet_answer answer;

	if (!knows(link, head) ||
	    packet_parse_reply(packet, head, &answer) != RFS_ERR_OK) {
		peers->counters.refused_other++;
		return;
	}
	judge_release(link, &answer);
	if (link->is_too_old)
		return;
	end_exchange(link);
	exchange.t2_ns = answer.t2_ns;
	exchange.t3_ns = answer.t3_ns;
	exchange.server_clock = answer.clock;
	exchange.server_hears = answer.hears;
	memcpy(&exchange.server_boot, head->from_boot,
	       sizeof(exchange.server_boot));
	refine(link, &answer);
	link->has_utc = answer.has_utc;
	link->utc = answer.utc;
	learn_served(link, &answer, &exchange);
	link->last_nonce = head->nonce;
	link->follow_up_nonce = link->asks_follow_up ? head->nonce : 0;
	link->last = exchange;
	link->rtt_ns = (t4_ns - exchange.t1_ns) - (answer.t3_ns - answer.t2_ns);
	peers->host.replied(peers->host.ctx, &exchange);
	remember_asked(link, head->nonce, &exchange);
}

/* The next answer repeats this T3, which is then no longer news to refine(). */
static void on_follow_up(struct peer_link *link,
			 const struct timepacket_head *head,
			 const uint8_t *packet)
{
	struct peers *peers = link->peers;
	int64_t t3_ns;

	if (!knows(link, head) ||
	    packet_parse_follow_up(packet, head, &t3_ns) != RFS_ERR_OK ||
	    t3_ns <= link->last.t3_ns) {
		peers->counters.refused_other++;
		return;
	}
	link->follow_up_nonce = 0;
	link->last.t3_ns = t3_ns;
	peers->host.followed_up(peers->host.ctx, &link->last);
}

static void on_shift_ask(struct peer_link *link,
			 const struct timepacket_head *ask)
{
	const struct peers_host *host = &link->peers->host;
	uint8_t packet[TIMEPACKET_BYTES] = {0};
	struct timepacket_head head;

	if (host->guarantee == NULL || !knows(link, ask) ||
	    !is_for_this_boot(link->peers, ask) ||
	    !replay_accept(&link->replay, ask->counter))
		return;
	head = head_for(link, TIMEPACKET_SHIFT, link->boot, ask->nonce);
	head.body_bytes = SHIFTLINE_GUARANTEE_BYTES;
	timepacket_head_encode(&head, packet);
	shiftline_guarantee_encode(host->guarantee(host->ctx),
				   packet + TIMEPACKET_BODY_AT);
	auth_seal(&link->auth, &head, packet);
	transmit(link, &head, packet, false);
}

static void on_shift(struct peer_link *link, const struct timepacket_head *head,
		     const uint8_t *packet)
{
	const struct bytes body = {packet + TIMEPACKET_BODY_AT,
				   head->body_bytes};
	struct peers *peers = link->peers;
	struct shiftline_guarantee guarantee;

	link->shift_nonce = 0;
	if (shiftline_guarantee_decode(body, &guarantee))
		peers->host.learn(peers->host.ctx, &guarantee);
	else
		peers->counters.refused_other++;
}

static void on_pledge_ask(struct peer_link *link,
			  const struct timepacket_head *ask, int64_t t2_ns)
{
	const struct peers_pledger *pledger = &link->peers->pledger;
	uint8_t packet[TIMEPACKET_BYTES] = {0};
	struct timepacket_head head;

	if (pledger->tell == NULL)
		return;
	/* With max_peers, no other packet may tell the two of a restart. */
	if (!knows(link, ask) || !is_for_this_boot(link->peers, ask)) {
		follow_hint(link);
		return;
	}
	if (!replay_accept(&link->replay, ask->counter))
		return;
	head = head_for(link, TIMEPACKET_PLEDGE, link->boot, ask->nonce);
	head.body_bytes =
		pledger->tell(pledger->ctx, t2_ns, packet + TIMEPACKET_BODY_AT);
	if (head.body_bytes == 0)
		return;
	timepacket_head_encode(&head, packet);
	auth_seal(&link->auth, &head, packet);
	transmit(link, &head, packet, false);
}

static void on_pledge(struct peer_link *link,
		      const struct timepacket_head *head, const uint8_t *packet,
		      int64_t t4_ns)
{
	const struct peers_pledger *pledger = &link->peers->pledger;
	const struct bytes body = {packet + TIMEPACKET_BODY_AT,
				   head->body_bytes};

	link->pledge_nonce = 0;
	pledger->hear(pledger->ctx, link->id, link->pledge_t1_ns, t4_ns, body);
}

static bool is_awaited(const struct peer_link *link,
		       const struct timepacket_head *head)
{
	if (head->nonce == 0 || !is_for_this_boot(link->peers, head))
		return false;
	if (head->kind == TIMEPACKET_FOLLOW_UP)
		return head->nonce == link->follow_up_nonce;
	if (head->kind == TIMEPACKET_SHIFT)
		return head->nonce == link->shift_nonce;
	if (head->kind == TIMEPACKET_PLEDGE)
		return head->nonce == link->pledge_nonce;
	return head->nonce == link->request_nonce ||
	       (head->nonce == link->hello_nonce &&
		head->kind == TIMEPACKET_WELCOME);
}

/* Answers must be awaited, questions must be few: both are cheap to see, and
 * come before the MAC. A flood from elsewhere leaves the peer its own quota. */
static bool is_worth_checking(struct peer_link *link,
			      const struct timepacket_head *head,
			      const struct sockaddr_storage *from)
{
	struct peers_counters *counters = &link->peers->counters;
	const bool is_stray =
		!udp_same_address(from, link->home.is_preferred
						? &link->home.address
						: &link->to.address) &&
		!udp_same_address(from, &link->asker);

	if (is_answer(head->kind)) {
		bool awaited = is_awaited(link, head);

		counters->refused_replay += !awaited;
		return awaited;
	}
	if (!bucket_take(is_stray ? &link->stray_bucket : &link->bucket,
			 clock_raw_ns())) {
		counters->refused_rate++;
		return false;
	}
	return true;
}

/* A node that is too old is still asked, so that its upgrade is noticed. */
static bool is_ignored(const struct peer_link *link,
		       const struct timepacket_head *head)
{
	return link->is_too_old && knows(link, head) &&
	       head->kind != TIMEPACKET_HELLO &&
	       head->kind != TIMEPACKET_WELCOME &&
	       head->kind != TIMEPACKET_REPLY;
}

static void dispatch(struct peers *peers, const struct udp_datagram *datagram,
		     int64_t arrival_ns, const struct stamps *now)
{
	struct timepacket_head head;
	struct peer_link *link;

	peers->counters.packets_in++;
	if (peers->guest.arrived != NULL &&
	    peers->guest.arrived(peers->guest.ctx, datagram, arrival_ns))
		return;
	if (timepacket_head_decode(datagram->data, datagram->bytes, &head) !=
		    RFS_ERR_OK ||
	    head.to != peers->self ||
	    (link = find_link(peers, head.from)) == NULL ||
	    !udp_peer_may_send_from(&link->to, &datagram->from)) {
		peers->counters.refused_other++;
		return;
	}
	if (!is_worth_checking(link, &head, &datagram->from))
		return;
	if (auth_check(&link->auth, &head, datagram->data) != RFS_ERR_OK) {
		peers->counters.refused_mac++;
		return;
	}
	if (knows(link, &head))
		note_source(link, head.kind, datagram);
	if (is_ignored(link, &head))
		return;
	switch ((enum timepacket_kind)head.kind) {
	case TIMEPACKET_HELLO:
		on_hello(link, &head, datagram);
		break;
	case TIMEPACKET_WELCOME:
		on_welcome(link, &head, datagram);
		break;
	case TIMEPACKET_REQUEST:
		on_request(link, &head, datagram, arrival_ns);
		break;
	case TIMEPACKET_REPLY:
		on_reply(link, &head, datagram->data, arrival_ns, now);
		break;
	case TIMEPACKET_SHIFT_ASK:
		on_shift_ask(link, &head);
		break;
	case TIMEPACKET_SHIFT:
		on_shift(link, &head, datagram->data);
		break;
	case TIMEPACKET_PLEDGE_ASK:
		on_pledge_ask(link, &head, arrival_ns);
		break;
	case TIMEPACKET_PLEDGE:
		on_pledge(link, &head, datagram->data, arrival_ns);
		break;
	case TIMEPACKET_FOLLOW_UP:
		on_follow_up(link, &head, datagram->data);
		break;
	}
}

static void take_arrival(struct peers *peers,
			 const struct udp_datagram *datagram)
{
	struct stamps now;
	int64_t arrival_ns;

	stamps_read(&now);
	(void)stamps_arrival(&peers->last, &now, datagram->wall_stamp_ns,
			     &arrival_ns);
	dispatch(peers, datagram, arrival_ns, &now);
	peers->last = now;
}

/* -- departure stamps, out of the socket's error queue --------------------- */

/* Never late, so it may stand for T3; and never before it was read. */
static void note_answer_departed(struct peer_link *link, int64_t wall_ns)
{
	struct stamps now;
	int64_t departed_ns;

	stamps_read(&now);
	if (!stamps_departure(&link->peers->last, &now, wall_ns,
			      &departed_ns) ||
	    departed_ns <= link->answered_t3_ns || departed_ns >= now.raw_ns)
		return;
	link->answered_departed_ns = departed_ns;
	for (uint32_t i = 0; i < LINK_SERVED; i++)
		if (link->served[i].nonce == link->answered_nonce)
			link->served[i].t3_ns = departed_ns;
	if (link->owes_follow_up)
		send_follow_up(link);
}

static void tell_guest(struct peers *peers, const struct udp_datagram *datagram)
{
	struct stamps now;
	int64_t departed_ns;

	stamps_read(&now);
	if (peers->guest.departed != NULL &&
	    stamps_departure(&peers->last, &now, datagram->wall_stamp_ns,
			     &departed_ns) &&
	    departed_ns < now.raw_ns)
		peers->guest.departed(peers->guest.ctx, datagram, departed_ns);
}

/* Departure stamps come back with the packet, and are told apart by its nonce:
 * no count of ours and the kernel's can get out of step. */
static void take_departure(struct peers *peers,
			   const struct udp_datagram *datagram)
{
	struct timepacket_head head;
	struct peer_link *link;
	size_t before;

	if (datagram->bytes < TIMEPACKET_BYTES)
		return;
	before = datagram->bytes - TIMEPACKET_BYTES;
	if (timepacket_head_decode(datagram->data + before, TIMEPACKET_BYTES,
				   &head) != RFS_ERR_OK) {
		tell_guest(peers, datagram);
		return;
	}
	link = find_link(peers, head.to);
	if (link == NULL)
		return;
	if (head.kind == TIMEPACKET_REQUEST &&
	    head.nonce == link->request_nonce)
		link->departed_wall_ns = datagram->wall_stamp_ns;
	if (head.kind == TIMEPACKET_REPLY && head.nonce == link->answered_nonce)
		note_answer_departed(link, datagram->wall_stamp_ns);
}

/* Looked for only while some are due: there are systems where a look into an
 * empty error queue takes an arrival, which may be a request, which is
 * answered, whose stamp is due: the loop outside takes that, too. */
static void take_departures(struct peers *peers)
{
	struct udp_datagram datagram;

	if (peers->taking_departures)
		return;
	peers->taking_departures = true;
	while (peers->departures_due > 0 &&
	       udp_departure(peers->fd, &datagram) == RFS_ERR_OK) {
		if (!datagram.departed) {
			take_arrival(peers, &datagram);
			continue;
		}
		peers->departures_due--;
		take_departure(peers, &datagram);
	}
	peers->taking_departures = false;
}

static void on_readable(struct ev_loop *loop, ev_io *io, int events)
{
	struct peers *peers = io->data;

	uint64_t before = peers->counters.packets_in;

	(void)loop;
	(void)events;
	take_departures(peers);
	for (int i = 0; i < DATAGRAMS_PER_WAKEUP; i++) {
		struct udp_datagram datagram;

		if (udp_receive(peers->fd, &datagram) != RFS_ERR_OK)
			break;
		take_arrival(peers, &datagram);
	}
	/* Woken for nothing: it was the error queue, whatever our count. */
	if (peers->counters.packets_in == before && peers->departures_due == 0)
		peers->departures_due = 1;
}

/* -- asking -------------------------------------------------------------- */

static void on_timeout(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct peer_link *link = timer->data;
	struct peers *peers = link->peers;

	(void)loop;
	(void)events;
	end_exchange(link);
	link->home.is_preferred = false;
	udp_peer_follow(&link->to, true);
	peers->host.timed_out(peers->host.ctx, link->id);
}

static void on_retry(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct peer_link *link = timer->data;

	(void)events;
	ev_timer_stop(loop, timer);
	if (link->asked)
		send_request(link);
}

void peers_ask(struct peers *peers, uint32_t peer, int64_t timeout_ns)
{
	struct peer_link *link = find_link(peers, peer);

	CHECK(link != NULL);
	CHECK(!link->asked);
	link->asked = true;
	link->hello_nonce = 0;
	udp_peer_follow(&link->to, false);
	ev_now_update(peers->loop);
	link->timeout.repeat = (double)timeout_ns / 1e9;
	ev_timer_again(peers->loop, &link->timeout);
	if (link->boot_known)
		send_request(link);
	else
		send_hello(link);
}

const struct timesync_clock *peers_utc_of(struct peers *peers, uint32_t peer)
{
	const struct peer_link *link = find_link(peers, peer);

	return link != NULL && link->has_utc ? &link->utc : NULL;
}

void peers_ask_shift(struct peers *peers, uint32_t peer)
{
	struct peer_link *link = find_link(peers, peer);
	uint8_t packet[TIMEPACKET_BYTES];
	struct timepacket_head head;

	if (link == NULL || !link->boot_known)
		return;
	link->shift_nonce = new_nonce();
	head = head_for(link, TIMEPACKET_SHIFT_ASK, link->boot,
			link->shift_nonce);
	packet_bare(packet, &head);
	auth_seal(&link->auth, &head, packet);
	transmit(link, &head, packet, false);
}

void peers_set_pledger(struct peers *peers, const struct peers_pledger *pledger)
{
	peers->pledger = *pledger;
}

void peers_ask_pledges(struct peers *peers)
{
	for (uint32_t i = 0; i < peers->count; i++) {
		struct peer_link *link = peers->links[i];
		uint8_t packet[TIMEPACKET_BYTES];
		struct timepacket_head head;

		link->pledge_nonce = new_nonce();
		head = head_for(link, TIMEPACKET_PLEDGE_ASK, link->boot,
				link->pledge_nonce);
		packet_bare(packet, &head);
		auth_seal(&link->auth, &head, packet);
		link->pledge_t1_ns = clock_raw_ns();
		transmit(link, &head, packet, false);
	}
}

/* -- life ---------------------------------------------------------------- */

static enum rfs_err new_link(struct peers *peers, const struct config *config,
			     const struct config_node *node,
			     const struct node_key *key, struct peer_link **out)
{
	struct peer_link *link = calloc(1, sizeof(*link));

	if (link == NULL) {
		log_error("peers: out of memory");
		return RFS_ERR_NOMEM;
	}
	link->peers = peers;
	link->id = node->id;
	ev_timer_init(&link->timeout, on_timeout, 0, 0);
	link->timeout.data = link;
	ev_timer_init(&link->retry, on_retry, 0, RETRY_S);
	link->retry.data = link;
	bucket_init(&link->bucket, BUCKET_CAPACITY, BUCKET_PER_SECOND,
		    clock_raw_ns());
	link->stray_bucket = link->bucket;
	udp_peer_set(&link->to, node->address, node->time_port);
	if (auth_init(&link->auth, key, node->key, config->cluster_id) !=
	    RFS_ERR_OK) {
		log_error("node %s: its public key is not a key", node->name);
		free_link(link);
		return RFS_ERR_INVALID;
	}
	*out = link;
	return RFS_ERR_OK;
}

/* Give the link this node's present address and key. Another key means another
 * machine: nothing that was learnt of the old one holds. A request under way
 * ends by its timeout. */
static void readdress(struct peer_link *link, const struct peer_link *as)
{
	link->home.is_preferred = false;
	udp_peer_set(&link->to, as->to.host, as->to.port);
	if (auth_same(&link->auth, &as->auth))
		return;
	link->auth = as->auth;
	link->boot_known = false;
	forget_exchanges(link);
	link->hello_nonce = 0;
	link->request_nonce = 0;
	link->hello_ns = 0;
	replay_reset(&link->replay);
}

/* The link that was there before, as the new one says; NULL: there was none. */
static struct peer_link *reuse(struct peers *peers, const struct peer_link *as)
{
	for (uint32_t i = 0; i < peers->count; i++) {
		struct peer_link *link = peers->links[i];

		if (link->id != as->id)
			continue;
		readdress(link, as);
		peers->links[i] = peers->links[--peers->count];
		return link;
	}
	return NULL;
}

enum rfs_err peers_configure(struct peers *peers, const struct config *config,
			     const struct node_key *key)
{
	struct peer_link *links[CONFIG_NODES_MAX] = {NULL};
	uint32_t count = 0;

	for (uint32_t i = 0; i < config->node_count; i++) {
		enum rfs_err err;

		if (config->nodes[i].id == peers->self)
			continue;
		err = new_link(peers, config, &config->nodes[i], key,
			       &links[count]);
		if (err != RFS_ERR_OK) {
			while (count > 0)
				free_link(links[--count]);
			return err;
		}
		count++;
	}
	for (uint32_t i = 0; i < count; i++) {
		struct peer_link *known = reuse(peers, links[i]);

		if (known == NULL)
			continue;
		free_link(links[i]);
		links[i] = known;
	}
	while (peers->count > 0)
		free_link(peers->links[--peers->count]);
	memcpy(peers->links, links, count * sizeof(links[0]));
	peers->count = count;
	return RFS_ERR_OK;
}

struct peers *peers_open(struct ev_loop *loop, const struct config *config,
			 const struct node_key *key,
			 const struct peers_host *host)
{
	const struct config_node *self = config_self(config);
	struct peers *peers = calloc(1, sizeof(*peers));

	if (peers == NULL) {
		log_error("peers: out of memory");
		return NULL;
	}
	peers->loop = loop;
	peers->host = *host;
	peers->self = self->id;
	randombytes_buf(peers->boot, sizeof(peers->boot));
	stamps_read(&peers->last);
	peers->fd =
		udp_open(self->address, self->time_port, &peers->kernel_stamps);
	if (peers->fd < 0 ||
	    peers_configure(peers, config, key) != RFS_ERR_OK) {
		peers_close(peers);
		return NULL;
	}
	ev_io_init(&peers->readable, on_readable, peers->fd, EV_READ);
	peers->readable.data = peers;
	ev_io_start(loop, &peers->readable);
	return peers;
}

void peers_close(struct peers *peers)
{
	if (peers == NULL)
		return;
	while (peers->count > 0)
		free_link(peers->links[--peers->count]);
	if (ev_is_active(&peers->readable))
		ev_io_stop(peers->loop, &peers->readable);
	if (peers->fd >= 0)
		close(peers->fd);
	free(peers);
}

void peers_share(struct peers *peers, const struct peers_guest *guest)
{
	peers->guest = *guest;
}

void peers_send_packet(struct peers *peers, const uint8_t *packet, size_t bytes,
		       const struct sockaddr_storage *to, socklen_t to_bytes,
		       bool stamped)
{
	stamped &= peers->kernel_stamps;
	if (!udp_send(peers->fd, packet, bytes, to, to_bytes, stamped))
		return;
	peers->counters.packets_out++;
	peers->departures_due += stamped;
	if (stamped)
		take_departures(peers);
}

const struct peers_counters *peers_counters(const struct peers *peers)
{
	return &peers->counters;
}

bool peers_kernel_stamps(const struct peers *peers)
{
	return peers->kernel_stamps;
}
