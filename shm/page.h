/* A shared page: a sealed memfd with one writing process and any number of
 * readers.
 *
 * The supervisor creates a new page each time that it starts the writer, with
 * the next generation number. It keeps the writable mapping from page_create().
 * The writer maps the page and seals it (F_SEAL_FUTURE_WRITE). From then on
 * nobody can map the page writable, not even a restarted writer, so a page
 * never gets another writer. The supervisor marks the old page as superseded,
 * and sends the new page to the readers.
 *
 *	supervisor  page_create()      gets the fd; only sets flags in the head
 *	writer      page_map_writer()  may write the body
 *	            page_seal()        before it reports READY
 *	readers     page_map_reader()  cannot write, whatever they try
 */
#ifndef RAFTFS_SHM_PAGE_H
#define RAFTFS_SHM_PAGE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define PAGE_BYTES 4096u

/* The head of every page; the body follows at offset 64. */
struct page_head {
	uint32_t magic;
	uint32_t version;
	/* 1, 2, ...: counts the pages of this kind, one for each start of the
	 * writer */
	uint64_t generation;
	_Atomic uint32_t superseded;	  /* 1: a newer generation exists */
	/* 1 once the writer has died and the supervisor has reaped it */
	_Atomic uint32_t revoked;
	uint8_t reserved[40];		  /* zero */
};
_Static_assert(sizeof(struct page_head) == 64, "one cache line");

/* Creates a page of PAGE_BYTES, with the head filled in and the rest zero. The
 * size is fixed for ever, but the contents are not sealed yet.
 *
 * After RFS_ERR_OK, the caller must close *fd and page_unmap() *map. The
 * mapping is writable, and stays writable after page_seal(). Fails with IO
 * (logged).
 */
RFS_MUST_USE enum rfs_err page_create(const char *name, uint32_t magic,
				      uint32_t version, uint64_t generation,
				      int *fd, void **map);

/* Makes a writable mapping of a page that is not sealed yet. `fd` is borrowed.
 * Returns VERSION for another kind of page, layout or size, and DENIED if the
 * page is sealed. */
RFS_MUST_USE enum rfs_err page_map_writer(int fd, uint32_t magic,
					  uint32_t version, void **map);

/* Forbids new writable mappings and write(2), for all processes. Existing
 * mappings stay as they are. Returns OK also if the page was sealed before.
 * Fails with IO (logged). */
RFS_MUST_USE enum rfs_err page_seal(int fd);
bool page_is_sealed(int fd);

/* Maps a page read-only. `fd` is a memfd, or a file from page_create_file(); it
 * is borrowed. Returns VERSION for another kind of page, layout or size. */
RFS_MUST_USE enum rfs_err page_map_reader(int fd, uint32_t magic,
					  uint32_t version, const void **map);

/* Creates a page in a named file with mode 0644, for programs that were not
 * given the memfd. Replaces `path` atomically, and then marks the old file's
 * page as superseded. *map is a writable mapping, which the caller must
 * page_unmap(). Fails with IO (logged). */
RFS_MUST_USE enum rfs_err page_create_file(const char *path, uint32_t magic,
					   uint32_t version,
					   uint64_t generation, void **map);

/* Marks the page as replaced by a newer generation. Any holder of a writable
 * mapping may call this. */
void page_supersede(void *map);
bool page_is_superseded(const void *map);

/* map may be NULL. */
void page_unmap(const void *map);

/* Like page_create(), page_map_reader() and page_unmap(), for a page of another
 * size. `bytes` must be a multiple of PAGE_BYTES. */
RFS_MUST_USE enum rfs_err page_create_sized(const char *name, uint32_t magic,
					    uint32_t version,
					    uint64_t generation, size_t bytes,
					    int *fd, void **map);
RFS_MUST_USE enum rfs_err page_map_reader_sized(int fd, uint32_t magic,
						uint32_t version, size_t bytes,
						const void **map);
void page_unmap_sized(const void *map, size_t bytes);

#endif
