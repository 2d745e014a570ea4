/* A stretch of network that takes longer, for what is sent through it.
 *
 *	delay DEVICE MS
 *	delay DEVICE MS OTHER_DEVICE COUNT_FILE
 *
 * The first form makes a TAP device of that name. Frames that somebody forwards
 * to it (nft's fwd) come back out of it MS milliseconds later, as if they had
 * arrived there.
 *
 * The second form is a cable between two TAP devices, with MS for each
 * direction. COUNT_FILE has the number of round trips so far, as a 64-bit word.
 * Each TCP segment with data counts as a reaction to all such segments that its
 * side has received. The longest chain of reactions gives the round trips, so
 * requests that travel together count once.
 *
 * Runs until it is killed.
 */
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/units.h"

#define FRAMES		 4096u /* under way at a time; more are lost */
#define HEADER_MIN_BYTES 20    /* of IPv4, and of TCP */

struct frame {
	int64_t due_ns;
	ssize_t bytes;
	unsigned int from; /* the side that has sent it */
	uint64_t chain;	   /* its place in a chain of reactions; 0: no data */
	unsigned char data[2048];
};

struct line {
	int64_t delay_ns;
	unsigned int side_count;
	struct side {
		int fd;
		unsigned char mac[ETH_ALEN];
		uint64_t chain; /* the longest that has arrived here */
	} sides[2];
	_Atomic uint64_t *trips; /* NULL with one side */
	unsigned int first, count;
	struct frame frames[FRAMES];
};

static bool open_device(struct side *side, const char *name)
{
	struct ifreq request = {.ifr_flags = IFF_TAP | IFF_NO_PI};
	int any = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool good;

	side->fd = open("/dev/net/tun", O_RDWR | O_CLOEXEC);
	snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", name);
	good = side->fd >= 0 && any >= 0 &&
	       ioctl(side->fd, TUNSETIFF, &request) == 0 &&
	       ioctl(any, SIOCGIFHWADDR, &request) == 0;
	if (good) {
		memcpy(side->mac, request.ifr_hwaddr.sa_data, ETH_ALEN);
		request.ifr_flags = IFF_UP;
		good = ioctl(any, SIOCSIFFLAGS, &request) == 0;
	}
	if (!good)
		perror(name);
	if (any >= 0)
		close(any);
	return good;
}

static bool open_count(struct line *line, const char *path)
{
	const int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
	void *map = MAP_FAILED;

	if (fd >= 0 && ftruncate(fd, sizeof(uint64_t)) == 0)
		map = mmap(NULL, sizeof(uint64_t), PROT_READ | PROT_WRITE,
			   MAP_SHARED, fd, 0);
	if (map == MAP_FAILED)
		perror(path);
	if (fd >= 0)
		close(fd);
	line->trips = map;
	return map != MAP_FAILED;
}

static int read_16(const unsigned char *at)
{
	return at[0] << 8 | at[1];
}

/* The offsets are those of RFC 791 and RFC 9293. */
static bool has_tcp_data(const struct frame *frame)
{
	const unsigned char *ip = frame->data + ETH_HLEN;

	if (frame->bytes < ETH_HLEN + 2 * HEADER_MIN_BYTES ||
	    read_16(ip - 2) != ETHERTYPE_IP || ip[9] != IPPROTO_TCP)
		return false;
	const int ip_header_bytes = (ip[0] & 0xf) * 4;
	const int tcp_header_bytes = (ip[ip_header_bytes + 12] >> 4) * 4;

	return read_16(ip + 2) > ip_header_bytes + tcp_header_bytes;
}

static void take_in(struct line *line, unsigned int from)
{
	const struct side *side = &line->sides[from];
	struct frame *frame =
		&line->frames[(line->first + line->count) % FRAMES];
	unsigned char lost[sizeof(frame->data)];

	if (line->count == FRAMES) {
		(void)!read(side->fd, lost, sizeof(lost));
		return;
	}
	frame->bytes = read(side->fd, frame->data, sizeof(frame->data));
	frame->due_ns = clock_raw_ns() + line->delay_ns;
	frame->from = from;
	frame->chain = has_tcp_data(frame) ? side->chain + 1 : 0;
	line->count += frame->bytes > ETH_ALEN;
}

static void let_out(struct line *line, struct frame *frame)
{
	struct side *to = &line->sides[(frame->from + 1) % line->side_count];

	to->chain = MAX(to->chain, frame->chain);
	if (line->trips == NULL)
		memcpy(frame->data, to->mac, ETH_ALEN);
	else if (frame->chain / 2 > *line->trips)
		*line->trips = frame->chain / 2;
	(void)!write(to->fd, frame->data, (size_t)frame->bytes);
}

static void take_turn(struct line *line)
{
	struct pollfd waits[2] = {{.fd = line->sides[0].fd, .events = POLLIN},
				  {.fd = line->sides[1].fd, .events = POLLIN}};
	const int64_t left_ns =
		line->frames[line->first].due_ns - clock_raw_ns();
	struct timespec left = {0};

	if (left_ns > 0)
		left = (struct timespec){left_ns / NS_PER_SEC,
					 left_ns % NS_PER_SEC};
	ppoll(waits, line->side_count, line->count > 0 ? &left : NULL, NULL);
	for (unsigned int i = 0; i < line->side_count; i++)
		if (waits[i].revents & POLLIN)
			take_in(line, i);
		else if (waits[i].revents != 0)
			exit(0); /* the device has gone with its namespace */
	while (line->count > 0 &&
	       line->frames[line->first].due_ns <= clock_raw_ns()) {
		let_out(line, &line->frames[line->first]);
		line->first = (line->first + 1) % FRAMES;
		line->count--;
	}
}

int main(int argc, char **argv)
{
	static struct line line;

	if ((argc != 3 && argc != 5) || !open_device(&line.sides[0], argv[1]))
		return 2;
	if (argc == 5 && (!open_device(&line.sides[1], argv[3]) ||
			  !open_count(&line, argv[4])))
		return 2;
	line.side_count = argc == 5 ? 2 : 1;
	line.delay_ns = atoll(argv[2]) * NS_PER_MS;
	puts("ready");
	fflush(stdout);
	for (;;)
		take_turn(&line);
}
