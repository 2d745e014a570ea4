/* One case per kind. */
#include "storaged/handouts.h"

#include <unistd.h>

#include "common/os/log.h"
#include "proto/reports.h"
#include "storaged/log/raftd_link.h"
#include "storaged/wiring.h"

/* True: the descriptor is kept in *kept, for mounts. */
static bool take_page(int fd, uint32_t magic, uint32_t version,
		      const void **page, int *kept)
{
	const void *map;
	enum rfs_err err = page_map_reader(fd, magic, version, &map);

	if (err != RFS_ERR_OK) {
		log_error("cannot map a page: %s", rfs_err_text(err));
		return false;
	}
	page_unmap(*page);
	*page = map;
	if (*kept > 0)
		close(*kept);
	*kept = fd;
	return true;
}

static bool take(void *ctx, const struct handout *handout, int fd)
{
	struct storaged *s = ctx;

	switch ((enum handout_kind)handout->kind) {
	case HANDOUT_CLOCK_READER:
		return take_page(fd, CLOCKPAGE_MAGIC, CLOCKPAGE_VERSION,
				 (const void **)&s->clock, &s->clock_fd);
	case HANDOUT_CONS_READER:
		return take_page(fd, CONSPAGE_MAGIC, CONSPAGE_VERSION,
				 (const void **)&s->cons, &s->cons_fd);
	case HANDOUT_SHIFT_WRITER:
		if (page_map_writer(fd, SHIFTPAGE_MAGIC, SHIFTPAGE_VERSION,
				    (void **)&s->shift) != RFS_ERR_OK ||
		    page_seal(fd) != RFS_ERR_OK)
			log_error("cannot take the shift page");
		return false;
	case HANDOUT_LINK:
		raftd_link_set_link(s->raftd_link, fd);
		return true;
	case HANDOUT_ROLL:
		member_feed_set_link(&s->member_feed, fd);
		return true;
	case HANDOUT_STATUS:
		reports_set_supervisor(s->reports, fd);
		return false;
	default:
		log_warn("unexpected handout of kind %u", handout->kind);
		return false;
	}
}

static void reload(void *ctx, const struct config *fresh)
{
	struct storaged *s = ctx;

	s->config = *fresh;
	store_probe_doubt(s->objects.store_probe);
	roll_init(&s->roll, &s->config, s->state);
	wiring_follow_clients(s);
	log_notice("configuration reloaded");
}

static void stop(void *ctx)
{
	struct storaged *s = ctx;

	ev_break(s->loop, EVBREAK_ALL);
}

const struct supervised_events handouts_events = {
	.reloaded = reload,
	.handed = take,
	.left = stop,
};
