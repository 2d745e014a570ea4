/* Packets of RFC 5905, figures 8 and 28 to 30. */
#include "timesyncd/core/ntp.h"

#include <string.h>
#include <sys/param.h>

#include "common/units.h"
#include "timesyncd/core/bound.h"
#include "timesyncd/core/dispersion.h"
#include "timesyncd/core/leap.h"
#include "timesyncd/core/reference.h"

#define UNIX_EPOCH_S INT64_C(2208988800) /* seconds from 1900 to 1970 */
#define ERA_S	     (INT64_C(1) << 32)
#define KISS(a, b, c, d)                                                       \
	((uint32_t)(a) << 24 | (uint32_t)(b) << 16 | (uint32_t)(c) << 8 | (d))
/* The longest polling interval that a kiss of death can demand, in log2
 * seconds. The limit keeps a forged kiss from stopping our requests for long.
 */
#define POLL_MAX 10
/* The NTP reference id with which we serve the cluster's own time, when the
 * cluster has no source of UTC. chronyd and ntpd use only 127.127.1.0 to
 * 127.127.1.3. */
#define REFID_CLUSTER KISS(127, 127, 1, 10)
/* Our answers put this tag into the fraction of the reference timestamp. The
 * low byte then encodes how much of our error bound the root dispersion leaves
 * out (excess_ns()). */
#define EXCESS_TAG	0x52465300u
#define EXCESS_CODE_MAX 0xffu

/* -- the wire: big-endian -------------------------------------------------- */

static uint32_t get32(const uint8_t *at)
{
	return KISS(at[0], at[1], at[2], at[3]);
}

static uint64_t get64(const uint8_t *at)
{
	return (uint64_t)get32(at) << 32 | get32(at + 4);
}

static void put32(uint8_t *at, uint32_t v)
{
	at[0] = (uint8_t)(v >> 24);
	at[1] = (uint8_t)(v >> 16);
	at[2] = (uint8_t)(v >> 8);
	at[3] = (uint8_t)v;
}

static void put64(uint8_t *at, uint64_t v)
{
	put32(at, (uint32_t)(v >> 32));
	put32(at + 4, (uint32_t)v);
}

static int64_t short_to_ns(uint32_t v)
{
	return (int64_t)(((uint64_t)v * NS_PER_SEC + 65535) >> 16);
}

static uint32_t short_from_ns(int64_t ns)
{
	if (ns <= 0)
		return 0;
	if (ns >= 65535 * NS_PER_SEC)
		return UINT32_MAX;
	return (uint32_t)((((uint64_t)ns << 16) + NS_PER_SEC - 1) / NS_PER_SEC);
}

enum rfs_err ntp_decode(const uint8_t *data, size_t bytes,
			struct ntp_packet *packet)
{
	if (bytes < NTP_BYTES)
		return RFS_ERR_INVALID;
	*packet = (struct ntp_packet){
		.leap = data[0] >> 6,
		.version = data[0] >> 3 & 7,
		.mode = data[0] & 7,
		.stratum = data[1],
		.poll = (int8_t)data[2],
		.precision = (int8_t)data[3],
		.root_delay_ns = short_to_ns(get32(data + 4)),
		.root_dispersion_ns = short_to_ns(get32(data + 8)),
		.refid = get32(data + 12),
		.reference = get64(data + 16),
		.origin = get64(data + 24),
		.receive = get64(data + 32),
		.transmit = get64(data + 40),
	};
	return RFS_ERR_OK;
}

void ntp_encode(const struct ntp_packet *packet, uint8_t data[NTP_BYTES])
{
	data[0] = (uint8_t)(packet->leap << 6 | packet->version << 3 |
			    packet->mode);
	data[1] = packet->stratum;
	data[2] = (uint8_t)packet->poll;
	data[3] = (uint8_t)packet->precision;
	put32(data + 4, short_from_ns(packet->root_delay_ns));
	put32(data + 8, short_from_ns(packet->root_dispersion_ns));
	put32(data + 12, packet->refid);
	put64(data + 16, packet->reference);
	put64(data + 24, packet->origin);
	put64(data + 32, packet->receive);
	put64(data + 40, packet->transmit);
}

/* Returns whole seconds, rounded down also for instants before 1970. */
static int64_t floor_seconds(int64_t ns)
{
	int64_t s = ns / NS_PER_SEC;

	return ns % NS_PER_SEC < 0 ? s - 1 : s;
}

uint64_t ntp_stamp(int64_t unix_ns)
{
	int64_t s = floor_seconds(unix_ns);
	uint64_t rest_ns = (uint64_t)(unix_ns - s * NS_PER_SEC);

	return (uint64_t)(s + UNIX_EPOCH_S) << 32 |
	       (rest_ns << 32) / NS_PER_SEC;
}

int64_t ntp_unix_ns(uint64_t stamp)
{
	int64_t s = (int64_t)(stamp >> 32) - UNIX_EPOCH_S;
	uint64_t rest = stamp & UINT32_MAX;

	while (NTP_RELEASE_S - s > ERA_S / 2)
		s += ERA_S;
	return s * NS_PER_SEC +
	       (int64_t)((rest * NS_PER_SEC + (UINT64_C(1) << 31)) >> 32);
}

/* A raftfs server's root dispersion is smaller than its proven error bound, and
 * `code` encodes the difference. Returns that difference in nanoseconds. The
 * code is an 8-bit floating-point number, from 1 us to 4026 s, in steps of an
 * eighth. */
static int64_t excess_ns(uint32_t code)
{
	return (int64_t)(8 + code % 8) * 125 << code / 8;
}

int64_t ntp_proven_ns(const struct ntp_packet *answer)
{
	const uint32_t code = (uint32_t)answer->reference ^ EXCESS_TAG;

	return answer->root_delay_ns / 2 + answer->root_dispersion_ns +
	       (code <= EXCESS_CODE_MAX ? excess_ns(code) : 0);
}

/* -- as a server ----------------------------------------------------------- */

bool ntp_is_question(const struct ntp_packet *packet)
{
	return packet->mode == NTP_MODE_CLIENT && packet->version >= 1 &&
	       packet->version <= 4;
}

static int64_t cluster_ns(const struct timesync_clock *clock, int64_t raw_ns)
{
	return raw_ns + clock->offset_ns +
	       units_scale_ppb(raw_ns - clock->asof_ns, clock->drift_ppb);
}

/* Removes the smear of a leap second from *clock, by moving the clock to the
 * middle of its proven interval. Clients that were told of the leap apply it
 * themselves, so they must get unsmeared time. Returns false if the interval
 * covers the times both before and after the leap. */
static bool undo_smear(struct timesync_clock *clock, int64_t raw_ns)
{
	int64_t line_ns = cluster_ns(clock, raw_ns);
	enum leap_phase phase = leap_phase_at(line_ns);
	struct interval ends = timesync_clock_ends_at(clock, raw_ns);
	int64_t width_ns = ends.high_ns - ends.low_ns;

	if (phase == LEAP_WINDOW && width_ns >= NS_PER_SEC)
		return false;
	if (phase == LEAP_FAR || (clock->leap == TIMESYNC_LEAP_NONE &&
				  interval_contains(ends, line_ns)))
		return true;
	clock->offset_ns = ends.low_ns + width_ns / 2 - raw_ns;
	clock->asof_ns = raw_ns;
	clock->drift_ppb = 0;
	clock->bound_ns = width_ns / 2 + 1;
	clock->stated_ns = 0;
	if (clock->part_delay_ns > clock->bound_ns)
		clock->part_delay_ns = clock->bound_ns;
	return true;
}

/* Lowers the answer's root dispersion from our proven bound to the smaller
 * error that RFC 5905 defines. The difference is encoded in the fraction of the
 * reference timestamp. That timestamp is also moved back by a second, because
 * clients refuse a reference timestamp that is later than the answer. */
static void state_as_rfc(const struct timesync_clock *clock, int64_t raw_ns,
			 int64_t bound_ns, struct ntp_packet *answer)
{
	const int64_t stated_ns =
		MAX(clock->stated_ns, clock->part_delay_ns) +
		units_scale_ppb(raw_ns - clock->asof_ns, DISPERSION_PHI_PPB);
	const int64_t less_ns =
		MIN(bound_ns - stated_ns, excess_ns(EXCESS_CODE_MAX));
	uint32_t code = 0;

	if (clock->stated_ns == 0 || less_ns <= 0)
		return;
	while (excess_ns(code) < less_ns)
		code++;
	answer->root_dispersion_ns -= less_ns;
	answer->reference =
		((answer->reference >> 32) - 1) << 32 | EXCESS_TAG | code;
}

bool ntp_answer(const struct ntp_packet *question,
		const struct timesync_clock *published,
		const struct ntp_identity *identity, int64_t receive_raw_ns,
		int64_t transmit_raw_ns, int64_t wall_ns,
		struct ntp_packet *answer)
{
	struct timesync_clock clock = *published;
	struct interval now;
	int64_t bound_ns;

	*answer = (struct ntp_packet){
		.leap = NTP_LEAP_UNKNOWN,
		.version = question->version,
		.mode = NTP_MODE_SERVER,
		.poll = question->poll,
		.precision = identity->precision,
		.root_dispersion_ns = 16 * NS_PER_SEC,
		.refid = KISS('I', 'N', 'I', 'T'),
		.origin = question->transmit,
		.receive = ntp_stamp(wall_ns),
		.transmit = ntp_stamp(wall_ns),
	};
	if (interval_is_empty(timesync_clock_at(&clock, transmit_raw_ns)))
		return true;
	if (!undo_smear(&clock, transmit_raw_ns))
		return false;
	now = timesync_clock_at(&clock, transmit_raw_ns);

	/* An NTP client computes our error as root delay / 2 + root dispersion.
	 * So split our error bound between these two fields. */
	bound_ns = (now.high_ns - now.low_ns + 1) / 2;
	answer->leap = (uint8_t)clock.leap;
	answer->stratum = identity->stratum;
	answer->refid = identity->refid;
	if (clock.epoch != REFERENCE_EPOCH)
		answer->refid =
			clock.epoch != 0 ? REFID_CLUSTER : NTP_REFID_LOCAL;
	answer->root_delay_ns = 2 * clock.part_delay_ns;
	answer->root_dispersion_ns =
		bound_ns - clock.part_delay_ns + identity->dispersion_ns;
	answer->reference = ntp_stamp(cluster_ns(&clock, published->asof_ns));
	answer->receive = ntp_stamp(cluster_ns(&clock, receive_raw_ns));
	answer->transmit = ntp_stamp(cluster_ns(&clock, transmit_raw_ns));
	state_as_rfc(&clock, transmit_raw_ns, bound_ns, answer);
	return true;
}

/* -- as a client ----------------------------------------------------------- */

void ntp_question(uint64_t nonce, struct ntp_packet *question)
{
	*question = (struct ntp_packet){
		.version = 4,
		.mode = NTP_MODE_CLIENT,
		.transmit = nonce,
	};
}

int64_t ntp_slower_gap_ns(const struct ntp_packet *kiss, int64_t gap_ns)
{
	int poll = 0;

	while (poll < POLL_MAX &&
	       (poll < kiss->poll || NS_PER_SEC << poll < 2 * gap_ns))
		poll++;
	return NS_PER_SEC << poll;
}

/* At stratum 1 the reference id names a kind of clock and not a host, so it
 * cannot show a loop. */
bool ntp_is_loop(const struct ntp_packet *answer, uint32_t own_refid)
{
	return own_refid != 0 && answer->stratum > 1 &&
	       answer->refid == own_refid;
}

const char *ntp_verdict_text(enum ntp_verdict verdict)
{
	static const char *const texts[] = {
		[NTP_TAKEN] = "",
		[NTP_FOREIGN] = "its answers do not match our requests",
		[NTP_MALFORMED] = "its answers are not NTP version 3 or 4 "
				  "server packets",
		[NTP_LATE] = "answers later than time_sync.timeout",
		[NTP_UNSYNCHRONISED] = "says that it is not synchronised",
		[NTP_STAND_IN] = "has no UTC, and serves its local clock",
		[NTP_BAD_STRATUM] = "its stratum is above 15",
		[NTP_BAD_STAMPS] = "its time stamps are zero or out of order",
		[NTP_TOO_FAR] = "its root distance (delay / 2 + dispersion) is "
				"more than 3 s",
		[NTP_TOO_COARSE] = "its precision and root distance add up to "
				   "more than 3 s",
		[NTP_LOOP] = "takes its time from this node",
		[NTP_TOO_EARLY] = "tells a date over a year before this release, "
				  "or 68 years after it; set its clock",
		[NTP_TOO_OFTEN] = "asks for fewer requests (RATE)",
		[NTP_UNWELCOME] = "denies access (DENY or RSTR) and is not "
				  "asked again; replace it in time_sync.servers",
		[NTP_KISSED] = "answers with an unknown kiss of death",
	};

	return texts[verdict];
}

static enum ntp_verdict kiss(const struct ntp_packet *answer)
{
	uint32_t code = answer->refid;

	if (code == KISS('R', 'A', 'T', 'E'))
		return NTP_TOO_OFTEN;
	if (code == KISS('D', 'E', 'N', 'Y') || code == KISS('R', 'S', 'T', 'R'))
		return NTP_UNWELCOME;
	/* Servers that have no source also send stratum 0, with these codes. */
	if (code == 0 || code == KISS('I', 'N', 'I', 'T') ||
	    code == KISS('S', 'T', 'E', 'P'))
		return NTP_UNSYNCHRONISED;
	return NTP_KISSED;
}

/* Returns true for the answer of a server that serves only its local clock: it
 * has measured nothing, and admits an error of a second or more. timesyncd answers
 * in this form with the option serve_local. */
static bool is_stand_in(const struct ntp_packet *answer)
{
	return answer->refid == NTP_REFID_LOCAL && answer->root_delay_ns == 0 &&
	       answer->root_dispersion_ns >= NS_PER_SEC;
}

/* Returns the server's precision, rounded up, but at most 4 s. */
static int64_t precision_ns(const struct ntp_packet *answer)
{
	if (answer->precision >= 0)
		return NS_PER_SEC
		       << (answer->precision < 2 ? answer->precision : 2);
	if (answer->precision < -30)
		return 1;
	return (NS_PER_SEC >> -answer->precision) + 1;
}

/* The server's timestamps T2 (request received) and T3 (answer sent) may each
 * be wrong by error_ns. To allow for that, this function makes T2 later and T3
 * earlier. T2 may then be after T3, which the clock core would refuse. In that
 * case T2 and our own sending time T1 both move back by the same amount. That
 * is safe, because the error bound uses only their difference. */
static void widen_stamps(struct timesync_exchange *exchange, int64_t error_ns)
{
	exchange->t2_ns += error_ns;
	exchange->t3_ns -= error_ns;
	exchange->coarse_ns = 0;
	if (exchange->t2_ns <= exchange->t3_ns)
		return;
	exchange->coarse_ns = exchange->t2_ns - exchange->t3_ns;
	exchange->t1_ns -= exchange->coarse_ns;
	exchange->t2_ns = exchange->t3_ns;
}

enum ntp_verdict ntp_take(const struct ntp_packet *answer, uint64_t nonce,
			  int64_t base_ns,
			  struct timesync_exchange *exchange)
{
	int64_t t2_ns = ntp_unix_ns(answer->receive);
	int64_t t3_ns = ntp_unix_ns(answer->transmit);
	int64_t stamp_error_ns = precision_ns(answer);
	int64_t distance_ns =
		answer->root_delay_ns / 2 + answer->root_dispersion_ns;

	if (answer->origin != nonce)
		return NTP_FOREIGN;
	if (answer->mode != NTP_MODE_SERVER || answer->version < 3 ||
	    answer->version > 4)
		return NTP_MALFORMED;
	if (answer->stratum == 0)
		return kiss(answer);
	if (answer->leap == NTP_LEAP_UNKNOWN)
		return NTP_UNSYNCHRONISED;
	if (is_stand_in(answer))
		return NTP_STAND_IN;
	if (answer->stratum > NTP_STRATUM_MAX)
		return NTP_BAD_STRATUM;
	if (answer->receive == 0 || answer->transmit == 0 || t2_ns < 0 ||
	    t3_ns < t2_ns - 2 * stamp_error_ns)
		return NTP_BAD_STAMPS;
	if (distance_ns > BOUND_FAR_MAX_NS)
		return NTP_TOO_FAR;
	if (distance_ns + stamp_error_ns > BOUND_FAR_MAX_NS)
		return NTP_TOO_COARSE;

	exchange->t2_ns = t2_ns - base_ns;
	exchange->t3_ns = t3_ns - base_ns;
	widen_stamps(exchange, stamp_error_ns);
	exchange->foreign = answer->refid == REFID_CLUSTER;
	exchange->server_boot = 1;
	exchange->server_hears = 0;
	exchange->server_clock = (struct timesync_clock){
		.quality = TIMESYNC_SYNCED,
		.epoch = REFERENCE_EPOCH,
		.asof_ns = exchange->t3_ns,
		.offset_ns = base_ns,
		.bound_ns = ntp_proven_ns(answer) + 1,
		.void_after_ns = INT64_MAX,
		.stratum = 1,
		.leap = (enum timesync_leap)answer->leap,
	};
	return NTP_TAKEN;
}
