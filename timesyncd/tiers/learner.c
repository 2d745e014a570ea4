/* Fetches the image of a newer membership, checks it and saves it. */
#include "timesyncd/tiers/learner.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"

/* After a fetch that brought nothing. The nodes may be out of a leaf's reach,
 * or lack its key, so the pause for hints of relays doubles each time. */
#define RETRY_NS      (2 * NS_PER_SEC)
#define RETRY_MOST_NS (3600 * NS_PER_SEC)

void learner_configure(struct learner *learner, struct sources *sources,
		       struct config *config)
{
	const struct membership *learned = &learner->learned;
	char dir[CONFIG_PATH_MAX + 16];
	char path[MEMBERSHIP_PATH_MAX];

	snprintf(dir, sizeof(dir), "%s/timesyncd", config->data_dir);
	membership_path(config, dir, path);
	if (strcmp(path, learner->path) != 0)
		membership_load(path, config->cluster_id, &learner->learned);
	memcpy(learner->path, path, sizeof(path));
	memcpy(learner->cluster_id, config->cluster_id, CONFIG_NAME_MAX);
	memcpy(learner->written.nodes, config->nodes, sizeof(config->nodes));
	learner->written.count = config->node_count;
	learner->sources = sources;
	learner->timeout_ns = config->time_sync.timeout_ns;
	learner->has_news = false;
	learner->asked = 0;
	if (learned->count > 0)
		config->node_count = learned->count;
	for (uint32_t i = 0; i < learned->count; i++) {
		const struct config_node *section = membership_find(
			&learner->written, learned->nodes[i].key);

		config->nodes[i] = learned->nodes[i];
		if (section != NULL)
			config_copy_endpoint(&config->nodes[i], section);
	}
}

void learner_add_addresses(const struct learner *learner)
{
	for (uint32_t i = 0; i < learner->learned.count; i++) {
		const struct config_node *node = &learner->learned.nodes[i];

		sources_set_second(learner->sources, node->id, node->address,
				   node->time_port);
	}
}

/* Nodes come first among the sources. */
static uint32_t next_node(struct learner *learner)
{
	const struct source *source =
		sources_at(learner->sources, ++learner->turn);

	if (source == NULL || source->is_relay) {
		learner->turn = 0;
		source = sources_at(learner->sources, 0);
	}
	return source->is_relay ? 0 : source->id;
}

void learner_hinted(struct learner *learner, uint32_t id, uint64_t index,
		    uint64_t cluster)
{
	const bool by_relay = sources_find(learner->sources, id)->is_relay;

	if (learner->asked != 0 ||
	    !membership_replaces(index, cluster, &learner->learned))
		return;
	/* The node sections name founders. If the relays fail, one of those
	 * tells the others. */
	if (by_relay && index == 0 && learner->learned.count == 0)
		return;
	if (learner->pause_ns > 0 &&
	    clock_raw_ns() - learner->failed_raw_ns <
		    (by_relay ? learner->pause_ns : RETRY_NS))
		return;
	learner->asked = by_relay ? next_node(learner) : id;
	learner->image.bytes = 0;
	if (learner->asked != 0)
		sources_fetch(learner->sources, learner->asked, 0,
			      learner->timeout_ns);
}

/* False: the image is no news, or the members changed between its parts. */
static bool take_image(struct learner *learner)
{
	const struct bytes image = {learner->image.data, learner->image.bytes};
	struct membership told;

	if (!membership_decode(image, learner->cluster_id, &told) ||
	    !membership_replaces(told.index, told.cluster, &learner->learned))
		return false;
	learner->learned = told;
	learner->has_news = true;
	log_info("members as of log entry %" PRIu64 ": %u nodes", told.index,
		 told.count);
	if (membership_needs_file(learner->path, &told, &learner->written) &&
	    !membership_save(learner->path, learner->cluster_id, &told))
		log_errno("members: writing %s", learner->path);
	return true;
}

/* False: the node has not answered, has no image, or sends too much. */
static bool add_part(struct membership_image *image,
		     const DistributedFs__TierBody *body)
{
	if (body == NULL || body->members_part.len == 0 ||
	    body->members_part.len > sizeof(image->data) - image->bytes)
		return false;
	memcpy(image->data + image->bytes, body->members_part.data,
	       body->members_part.len);
	image->bytes += body->members_part.len;
	return true;
}

void learner_fetched(struct learner *learner, uint32_t id,
		     const DistributedFs__TierBody *body)
{
	if (id != learner->asked)
		return;
	const bool added = add_part(&learner->image, body);

	if (added && body->place != 0) {
		sources_fetch(learner->sources, id,
			      (uint32_t)learner->image.bytes,
			      learner->timeout_ns);
		return;
	}
	learner->asked = 0;
	if (added && take_image(learner)) {
		learner->pause_ns = 0;
		return;
	}
	learner->failed_raw_ns = clock_raw_ns();
	learner->pause_ns =
		learner->pause_ns > 0 ? 2 * learner->pause_ns : RETRY_NS;
	if (learner->pause_ns > RETRY_MOST_NS)
		learner->pause_ns = RETRY_MOST_NS;
}
