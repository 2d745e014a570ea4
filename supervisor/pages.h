/* The pages that children share. Each start of a page's writer makes a new
 * page.
 *
 * A page's generations follow one another: pages_renew() makes the next, the
 * shell hands it out, pages_supersede() then marks the one before as
 * superseded, so that whoever sees the mark already has the new one on its way.
 */
#ifndef RAFTFS_SUPERVISOR_PAGES_H
#define RAFTFS_SUPERVISOR_PAGES_H

#include <stdint.h>

#include "common/err.h"

struct page_slot {
	const char *name;
	uint32_t magic;
	uint32_t version;
	uint64_t generation; /* 0 before the first page */
	int fd;		     /* for the page's writer, or -1 */
	int reader_fd;	     /* read-only, for the readers, or -1 */
	void *map;	     /* the supervisor's mapping, or NULL */
	/* The mapping of the previous generation until it is superseded, or
	 * NULL. */
	void *previous;
};

void pages_init_clock(struct page_slot *slot);
void pages_init_cons(struct page_slot *slot);
void pages_init_shift(struct page_slot *slot);
void pages_fini(struct page_slot *slot);

/* Makes the next generation. After IO (logged), the old generation stays. */
RFS_MUST_USE enum rfs_err pages_renew(struct page_slot *slot);

/* Mark the generation before as superseded and forget it. */
void pages_supersede(struct page_slot *slot);

/* Call it when the writer reports that it is ready. If the writer has not
 * sealed its page, this seals the page and logs a warning. */
void pages_check_sealed(const struct page_slot *slot);

/* Call it when raftd has been reaped. It tells readers that nothing in the
 * consensus page may be relied on. */
void pages_revoke_lease(struct page_slot *cons);

/* Reads from a revoked page the incarnation of its raftd, and the term that
 * this raftd led when it died. *term_led is 0 if raftd did not lead, or died
 * while writing the page. */
void pages_last_words(const struct page_slot *cons, uint64_t *incarnation,
		      uint64_t *term_led);

#endif
