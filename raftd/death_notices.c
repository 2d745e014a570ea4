/* Receives death notices and checks size, node, signature and cluster, in that
 * order. A signature costs far more than a datagram, so CHECKS_A_SECOND limits
 * them; no supervisor sends that many.
 */
#include "raftd/death_notices.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/config/names.h"
#include "common/units.h"
#include "proto/address.h"
#include "proto/death.h"

#define CHECKS_A_SECOND 200

struct death_notices {
	struct ev_loop *ev;
	const struct config *config;
	const struct roster *roster;
	death_notices_read *read;
	void *ctx;
	ev_io io;
	int64_t second_began_ns;
	unsigned int checks;
};

static bool may_check(struct death_notices *notices)
{
	int64_t now_ns = clock_raw_ns();

	if (now_ns - notices->second_began_ns > NS_PER_SEC) {
		notices->second_began_ns = now_ns;
		notices->checks = 0;
	}
	return notices->checks++ < CHECKS_A_SECOND;
}

static void take(struct death_notices *notices, const uint8_t *image,
		 size_t bytes)
{
	const struct config *config = notices->config;
	const struct config_node *node;
	struct death death;
	uint32_t id;

	if (death_peek(image, bytes, &id) != RFS_ERR_OK)
		return;
	node = roster_find(notices->roster, id);
	if (node == NULL || !may_check(notices) ||
	    death_decode(image, bytes, node->key, &death) != RFS_ERR_OK ||
	    memcmp(death.digest, config->digest, sizeof(death.digest)) != 0)
		return;
	notices->read(notices->ctx, death.node, death.incarnation,
		      death.term_led);
}

static void on_readable(struct ev_loop *ev, ev_io *io, int revents)
{
	struct death_notices *notices = io->data;
	uint8_t image[DEATH_BYTES + 1];

	(void)ev;
	(void)revents;
	/* A few at a time; libev calls again for the rest. */
	for (unsigned int i = 0; i < 16; i++) {
		ssize_t n = recv(io->fd, image, sizeof(image), 0);

		if (n < 0)
			return;
		take(notices, image, (size_t)n);
	}
}

struct death_notices *death_notices_new(struct ev_loop *ev,
					const struct config *config,
					const struct roster *roster,
					death_notices_read *read, void *ctx)
{
	const struct config_node *self = config_self(config);
	struct death_notices *notices = calloc(1, sizeof(*notices));
	struct sockaddr_storage where;
	socklen_t bytes;
	int fd;

	if (notices == NULL)
		return NULL;
	if (!address_parse(names_listen(self->address), self->raft_port, &where,
			   &bytes)) {
		log_error("peers: bad address %s", self->address);
		free(notices);
		return NULL;
	}
	fd = socket(where.ss_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC,
		    0);
	if (fd < 0 || address_bind(fd, &where, bytes) != 0) {
		log_errno("peers: UDP port %u of %s", self->raft_port,
			  self->address);
		if (fd >= 0)
			close(fd);
		free(notices);
		return NULL;
	}
	notices->ev = ev;
	notices->config = config;
	notices->roster = roster;
	notices->read = read;
	notices->ctx = ctx;
	ev_io_init(&notices->io, on_readable, fd, EV_READ);
	notices->io.data = notices;
	ev_io_start(ev, &notices->io);
	return notices;
}

void death_notices_free(struct death_notices *notices)
{
	if (notices == NULL)
		return;
	ev_io_stop(notices->ev, &notices->io);
	close(notices->io.fd);
	free(notices);
}
