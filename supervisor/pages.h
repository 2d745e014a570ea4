/* The shared-memory pages that one child writes and others read. Each start of
 * a page's writer makes a new page, the next "generation".
 *
 * pages_renew() makes the new page. The caller sends it to the children. Only
 * then does pages_supersede() mark the old page as superseded. So the new page
 * is already on its way to any reader that sees the mark.
 */
#ifndef RAFTFS_SUPERVISOR_PAGES_H
#define RAFTFS_SUPERVISOR_PAGES_H

#include <stdint.h>

#include "common/err.h"

struct page_slot {
	const char *name;
	uint32_t magic;
	uint32_t version;
	/* serial number of the present page; 0 before the first page */
	uint64_t generation;
	int fd;	       /* for the page's writer, or -1 */
	int reader_fd; /* read-only, for the readers, or -1 */
	void *map;     /* the supervisor's mapping, or NULL */
	/* The supervisor's mapping of the previous page, until
	 * pages_supersede(); otherwise NULL. */
	void *previous;
};

void pages_init_clock(struct page_slot *slot);
void pages_init_cons(struct page_slot *slot);
void pages_init_shift(struct page_slot *slot);
void pages_fini(struct page_slot *slot);

/* Makes a new page, which replaces the present one in *slot. After IO (logged),
 * the old page stays. */
RFS_MUST_USE enum rfs_err pages_renew(struct page_slot *slot);

/* Marks the page that pages_renew() has replaced as superseded, so that its
 * readers switch to the new page, and unmaps it. */
void pages_supersede(struct page_slot *slot);

/* Call it when the writer reports that it is ready. If the writer has not
 * sealed its page, this seals the page and logs a warning. */
void pages_check_sealed(const struct page_slot *slot);

/* Call it when raftd has been reaped. It tells readers that nothing in the
 * consensus page may be relied on. */
void pages_revoke_lease(struct page_slot *cons);

/* Reads two values from the page of a dead raftd, after pages_revoke_lease().
 * *incarnation identifies that run of raftd. *term_led is the term that it led
 * when it died. *term_led is 0 if raftd did not lead, or died while writing the
 * page. */
void pages_last_words(const struct page_slot *cons, uint64_t *incarnation,
		      uint64_t *term_led);

#endif
