/* The wide-area network between three sites, each a network namespace.
 *
 *	sites PID PID PID
 *
 * Makes the TUN device "wan" in the namespace of each process, prints "ready",
 * and passes IPv4 packets for 10.78.N.0/24 to the Nth of them, late. The two
 * directions between two sites differ, which no exchange can see. Runs until it
 * is killed.
 */
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/units.h"

#define SITES	3
#define PACKETS 1024u /* under way between two sites; more are lost */

static const int64_t delay_us[SITES][SITES] = {
	{0, 2000, 5000},
	{3000, 0, 4000},
	{6000, 4000, 0},
};

struct packet {
	int64_t due_ns;
	ssize_t bytes;
	unsigned char data[1500];
};

static struct way {
	struct packet packets[PACKETS];
	uint32_t first, count;
} ways[SITES][SITES];

static int open_device(const char *pid)
{
	struct ifreq request = {.ifr_name = "wan",
				.ifr_flags = IFF_TUN | IFF_NO_PI};
	char path[64];
	int fd;

	snprintf(path, sizeof(path), "/proc/%s/ns/net", pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || setns(fd, CLONE_NEWNET) != 0) {
		perror(path);
		exit(1);
	}
	close(fd);
	fd = open("/dev/net/tun", O_RDWR | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0 || ioctl(fd, TUNSETIFF, &request) != 0) {
		perror("/dev/net/tun");
		exit(1);
	}
	return fd;
}

static void take_in(int fd, int from)
{
	struct packet packet;

	while ((packet.bytes = read(fd, packet.data, sizeof(packet.data))) >=
	       20) {
		int to = packet.data[18] - 1;
		struct way *way;

		if (packet.data[0] >> 4 != 4 || to < 0 || to >= SITES)
			continue;
		way = &ways[from][to];
		packet.due_ns = clock_raw_ns() + delay_us[from][to] * NS_PER_US;
		if (way->count < PACKETS)
			way->packets[(way->first + way->count++) % PACKETS] =
				packet;
	}
}

/* Returns the time until the next packet of this way is due, at most wait_ns.
 */
static int64_t let_out(struct way *way, int fd, int64_t wait_ns)
{
	for (; way->count > 0; way->count--) {
		const struct packet *packet = &way->packets[way->first];
		int64_t left_ns = packet->due_ns - clock_raw_ns();

		if (left_ns > 0)
			return left_ns < wait_ns ? left_ns : wait_ns;
		(void)!write(fd, packet->data, (size_t)packet->bytes);
		way->first = (way->first + 1) % PACKETS;
	}
	return wait_ns;
}

int main(int argc, char **argv)
{
	struct pollfd devices[SITES];

	if (argc != SITES + 1) {
		fputs("usage: sites PID PID PID\n", stderr);
		return 2;
	}
	for (int i = 0; i < SITES; i++)
		devices[i] =
			(struct pollfd){open_device(argv[i + 1]), POLLIN, 0};
	puts("ready");
	fflush(stdout);
	for (;;) {
		struct timespec wait = {.tv_nsec = NS_PER_SEC - 1};

		for (int i = 0; i < SITES * SITES; i++)
			wait.tv_nsec =
				let_out(&ways[i / SITES][i % SITES],
					devices[i % SITES].fd, wait.tv_nsec);
		if (ppoll(devices, SITES, &wait, NULL) <= 0)
			continue;
		for (int i = 0; i < SITES; i++)
			if (devices[i].revents != 0)
				take_in(devices[i].fd, i);
	}
}
