/* Sends and answers the probes of links, and exchanges their results. */
#include "raftd/link_probes.h"

#include <sodium.h>
#include <sys/param.h>

#include "common/bytes.h"
#include "common/os/clock.h"
#include "raftd/linkrtt.h"

#define MAGIC_PROBE    0x504c /* "LP" */
#define MAGIC_ECHO     0x454c /* "LE" */
#define UDP_HEAD_BYTES 8u
#define FULL_BYTES_MAX 9216u /* the largest jumbo frames */

void link_probes_init(struct link_probes *probes, uint32_t self, int udp_fd)
{
	*probes = (struct link_probes){.fd = udp_fd, .map.self = self};
	randombytes_buf(&probes->token, sizeof(probes->token));
	probes->token |= 1;
}

void link_probes_follow(struct link_probes_path *path, int tcp_fd)
{
	const uint32_t segment_bytes = linkrtt_segment_bytes(tcp_fd);
	socklen_t bytes = sizeof(path->address);

	if (segment_bytes == 0 ||
	    getpeername(tcp_fd, (struct sockaddr *)&path->address, &bytes) != 0)
		return;
	path->address_bytes = bytes;
	path->full_bytes = MIN(segment_bytes - UDP_HEAD_BYTES, FULL_BYTES_MAX);
}

/* ---- rows ---- */

void link_probes_tell(struct link_probes *probes, DistributedFs__Ping *ping)
{
	struct link_row row;

	link_map_own_row(&probes->map, &row);
	for (uint32_t i = 0; i < row.count; i++) {
		const struct link_reading *reading = &row.readings[i];
		DistributedFs__LinkReading *told = &probes->told[i];

		distributed_fs__link_reading__init(told);
		told->peer = reading->peer;
		told->settled = reading->settled;
		told->lossy = reading->lossy;
		told->narrow = reading->narrow;
		told->loss_permille = reading->loss_permille;
		told->dropped_bytes = reading->dropped_bytes;
		told->bytes_per_sec = reading->bytes_per_sec;
		probes->told_list[i] = told;
	}
	ping->probe_token = probes->token;
	ping->readings = probes->told_list;
	ping->n_readings = row.count;
}

void link_probes_hear(struct link_probes *probes, struct link_probes_path *path,
		      uint32_t peer, const DistributedFs__Ping *ping)
{
	struct link_row row = {.count = MIN(ping->n_readings, RAFT_NODES_MAX)};

	for (uint32_t i = 0; i < row.count; i++) {
		const DistributedFs__LinkReading *told = ping->readings[i];

		row.readings[i] = (struct link_reading){
			.peer = told->peer,
			.settled = told->settled,
			.lossy = told->lossy,
			.narrow = told->narrow,
			.loss_permille = told->loss_permille,
			.dropped_bytes = told->dropped_bytes,
			.bytes_per_sec = told->bytes_per_sec,
		};
	}
	path->token = ping->probe_token;
	link_map_hear(&probes->map, peer, &row, clock_raw_ns());
}

/* ---- datagrams ---- */

/* A datagram that cannot be sent counts as lost on the link. */
static void send_datagram(const struct link_probes *probes,
			  const struct link_probes_path *path, uint16_t magic,
			  const struct link_echo *fields, uint32_t bytes)
{
	static uint8_t image[FULL_BYTES_MAX];
	struct writer w;

	if (path->token == 0 || path->address_bytes == 0)
		return;
	writer_init(&w, image, LINK_GAUGE_SMALL_BYTES);
	writer_u16le(&w, magic);
	writer_u16le(&w, (uint16_t)fields->index);
	writer_u32le(&w, probes->map.self);
	writer_u64le(&w, path->token);
	writer_u64le(&w, fields->round);
	writer_u64le(&w, (uint64_t)fields->arrived_wall_ns);
	writer_u64le(&w, (uint64_t)fields->held_ns);
	(void)sendto(probes->fd, image, bytes, 0,
		     (const struct sockaddr *)&path->address,
		     path->address_bytes);
}

void link_probes_send(const struct link_probes *probes,
		      const struct link_probes_path *path,
		      struct link_gauge *gauge)
{
	for (uint32_t i = 0; i < gauge->probe_count; i++) {
		const struct link_echo probe = {.round = gauge->round,
						.index = i};

		send_datagram(probes, path, MAGIC_PROBE, &probe,
			      link_gauge_send(gauge, i, path->full_bytes,
					      clock_wall_ns()));
	}
}

bool link_probes_parse(const struct link_probes *probes, const uint8_t *image,
		       size_t bytes, int64_t wall_ns,
		       struct link_probes_datagram *datagram)
{
	struct reader r;
	uint64_t token;
	uint16_t magic;

	reader_init(&r, image, bytes);
	magic = reader_u16le(&r);
	datagram->is_echo = magic == MAGIC_ECHO;
	datagram->echo.index = reader_u16le(&r);
	datagram->sender = reader_u32le(&r);
	token = reader_u64le(&r);
	datagram->echo.round = (uint32_t)reader_u64le(&r);
	datagram->echo.arrived_wall_ns = (int64_t)reader_u64le(&r);
	datagram->echo.held_ns = (int64_t)reader_u64le(&r);
	datagram->echo.returned_wall_ns = wall_ns;
	return !r.bad && token == probes->token &&
	       (datagram->is_echo || magic == MAGIC_PROBE);
}

void link_probes_take(struct link_probes *probes,
		      const struct link_probes_path *path,
		      const struct link_probes_datagram *datagram)
{
	struct link_gauge *gauge =
		link_map_gauge(&probes->map, datagram->sender);
	struct link_echo echo = datagram->echo;

	if (!datagram->is_echo) {
		echo.arrived_wall_ns = echo.returned_wall_ns;
		echo.held_ns = clock_wall_ns() - echo.arrived_wall_ns;
		send_datagram(probes, path, MAGIC_ECHO, &echo,
			      LINK_GAUGE_SMALL_BYTES);
	} else if (gauge != NULL) {
		link_gauge_echo(gauge, &echo);
	}
}
