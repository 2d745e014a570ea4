/* Keeps the coherence page up to date, and hands out the descriptors of
 * pages. */
#include "storaged/notify/mountpages.h"

#include <stdlib.h>
#include <unistd.h>

#include "proto/request_fields.h"
#include "shm/coherence.h"
#include "storaged/core/coherence/invalidation.h"
#include "storaged/core/query.h"
#include "storaged/log/unapplied.h"
#include "storaged/request/request.h"
#include "storaged/disk/state.h"

struct mountpages {
	struct mountpages_deps deps;
	struct coherence_page *page;
	int fd;
	bool used; /* somebody has the page; no marks are made before */
	struct invalidation marks;
	uint64_t term; /* as the page says, like the next */
	uint64_t complete_index;
	bool time_shifted; /* since file time was last put on the page */
};

static void mark(void *ctx, uint64_t hash, uint64_t index)
{
	struct mountpages *pages = ctx;

	coherence_mark(pages->page, hash, index);
}

struct mountpages *mountpages_new(const struct mountpages_deps *deps)
{
	struct mountpages *pages = calloc(1, sizeof(*pages));

	if (!pages)
		return NULL;
	pages->deps = *deps;
	pages->marks = (struct invalidation){
		.mark = mark,
		.ctx = pages,
		.limbo = conflicts_new(),
	};
	if (pages->marks.limbo &&
	    coherence_create(&pages->fd, &pages->page) == RFS_ERR_OK)
		return pages;
	conflicts_free(pages->marks.limbo);
	free(pages);
	return NULL;
}

void mountpages_free(struct mountpages *pages)
{
	if (!pages)
		return;
	coherence_unmap(pages->page);
	close(pages->fd);
	conflicts_free(pages->marks.limbo);
	free(pages);
}

/* --- marks --- */

void mountpages_changes(struct mountpages *pages,
			const struct machine_effects *effects, uint64_t index)
{
	if (!pages->used)
		return;
	invalidation_applied(&pages->marks, effects, index);
	pages->time_shifted |= effects->time_shifted;
	if (effects->changed_all)
		coherence_begin(pages->page, pages->marks.index);
}

struct adding {
	struct invalidation *marks;
	struct kv kv;
};

static void add_command(void *ctx, struct bytes command)
{
	struct adding *adding = ctx;

	invalidation_add(adding->marks, &adding->kv, command);
}

static void mark_received(struct mountpages *pages, uint64_t last)
{
	struct invalidation *marks = &pages->marks;
	struct adding adding = {.marks = marks};
	bool known = false;

	if (state_begin_read(pages->deps.state, &adding.kv) == RFS_ERR_OK) {
		invalidation_begin(marks, &adding.kv);
		unapplied_each(pages->deps.unapplied, marks->index, add_command,
			       &adding);
		known = invalidation_end(marks, last);
		state_end_read(pages->deps.state, &adding.kv);
	}
	if (!known)
		coherence_begin(pages->page, last);
	marks->index = last;
}

static void publish_time(struct mountpages *pages)
{
	const struct mountpages_deps *deps = &pages->deps;
	struct query_state state;
	struct kv kv;

	pages->time_shifted = false;
	if (state_begin_read(deps->state, &kv) != RFS_ERR_OK)
		return;
	if (query_state(&kv, &state) == RFS_ERR_OK)
		coherence_set_time(pages->page, state.filetime, state.ts_ns);
	state_end_read(deps->state, &kv);
}

/* Inside a batch, the state that can be read is behind the marks. */
void mountpages_follow(struct mountpages *pages)
{
	uint64_t applied = state_applied(pages->deps.state);
	uint64_t term;
	uint64_t last = unapplied_last(pages->deps.unapplied, &term);

	if (!pages->used || state_batch_count(pages->deps.state) > 0)
		return;
	if (pages->time_shifted)
		publish_time(pages);
	if (last < applied)
		last = applied;
	if (term == pages->term && last == pages->complete_index)
		return;
	/* Void entries leave their marks, which do no harm. */
	if (term != pages->term || last < pages->complete_index)
		pages->marks.index = applied;
	if (last > pages->marks.index)
		mark_received(pages, last);
	pages->term = term;
	pages->complete_index = last;
	coherence_complete(pages->page, term, last);
}

/* There are no marks for earlier entries. */
static void begin(struct mountpages *pages)
{
	uint64_t term;
	uint64_t last = unapplied_last(pages->deps.unapplied, &term);
	uint64_t applied = state_applied(pages->deps.state);

	pages->used = true;
	pages->time_shifted = true;
	pages->marks.index = last > applied ? last : applied;
	coherence_begin(pages->page, pages->marks.index);
	mountpages_follow(pages);
}

void mountpages_restored(struct mountpages *pages)
{
	if (pages->used)
		begin(pages);
}

/* --- handing them out --- */

static int fd_of(const struct mountpages *pages, uint64_t which)
{
	switch (which) {
	case DISTRIBUTED_FS__PAGE_KIND__PAGE_CLOCK:
		return *pages->deps.clock_fd;
	case DISTRIBUTED_FS__PAGE_KIND__PAGE_CONSENSUS:
		return *pages->deps.cons_fd;
	case DISTRIBUTED_FS__PAGE_KIND__PAGE_COHERENCE:
		return pages->fd;
	default:
		return -1;
	}
}

/* A page that its writer has not sealed yet could be written by a reader. */
void mountpages_answer(struct mountpages *pages, struct request *request)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	int fd = fd_of(pages, request_page_kind(request->message));

	if (request->client->who.uid != 0 || request->client->is_guest)
		request_fail(request, RFS_ERR_PERM, NULL);
	else if (fd < 0)
		request_fail(request, RFS_ERR_INVALID, "no such page");
	else if (fd == 0 || !page_is_sealed(fd))
		request_fail(request, RFS_ERR_BUSY, "the page is not ready");
	else {
		if (fd == pages->fd && !pages->used)
			begin(pages);
		request_reply_fd(request, &reply, fd);
	}
}
