/* Death notices and disk notices by UDP. */
#include "supervisor/deaths.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/config/names.h"
#include "proto/address.h"
#include "proto/death.h"
#include "proto/disk_notice.h"

static void tell(const struct config_node *peer, const char *address,
		 const uint8_t *image, size_t image_bytes)
{
	struct sockaddr_storage where;
	socklen_t bytes;
	int fd;

	if (!address_parse(address, peer->raft_port, &where, &bytes))
		return;
	fd = socket(where.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
		    0);
	if (fd < 0 || sendto(fd, image, image_bytes, MSG_NOSIGNAL,
			     (struct sockaddr *)&where, bytes) < 0)
		log_info("notice to %s: %s", peer->name, strerror(errno));
	if (fd >= 0)
		close(fd);
}

static void tell_all(const struct config *config, const uint8_t *image,
		     size_t bytes)
{
	const struct config_node *self = config_self(config);

	for (uint32_t i = 0; i < config->node_count; i++) {
		const struct config_node *peer = &config->nodes[i];
		const char *address;

		for (uint32_t k = 0;
		     peer != self &&
		     (address = names_address(peer->address, k));
		     k++)
			tell(peer, address, image, bytes);
	}
}

void deaths_tell(const struct config *config, const struct node_key *key,
		 uint64_t incarnation, uint64_t term_led)
{
	const struct config_node *self = config_self(config);
	struct death death = {
		.node = self->id,
		.incarnation = incarnation,
		.term_led = term_led,
		.wall_ns = clock_wall_ns(),
	};
	uint8_t image[DEATH_BYTES];

	memcpy(death.digest, config->digest, DEATH_DIGEST_BYTES);
	death_encode(&death, key, image);
	tell_all(config, image, DEATH_BYTES);
}

void deaths_tell_of_disk(const struct config *config,
			 const struct node_key *key,
			 const DistributedFs__SupervisorStatus *status)
{
	uint8_t image[DISK_NOTICE_BYTES_MAX];
	const size_t bytes =
		disk_notice_encode(config, key, clock_wall_ns(), status, image);

	if (bytes > 0)
		tell_all(config, image, bytes);
}
