/* Reading and writing the shift page. */
#include "shm/shiftpage.h"

#include <string.h>

#include "shm/seqlock.h"

void shiftpage_put_line(_Atomic uint64_t words[SHIFTLINE_WORDS],
			const struct shiftline *line)
{
	uint64_t plain[SHIFTLINE_WORDS];

	memcpy(plain, line, sizeof(plain));
	for (size_t i = 0; i < SHIFTLINE_WORDS; i++)
		SEQLOCK_PUT(words[i], plain[i]);
}

void shiftpage_get_line(const _Atomic uint64_t words[SHIFTLINE_WORDS],
			struct shiftline *line)
{
	uint64_t plain[SHIFTLINE_WORDS] = {0};

	for (size_t i = 0; i < SHIFTLINE_WORDS; i++)
		plain[i] = SEQLOCK_GET(words[i]);
	memcpy(line, plain, sizeof(plain));
}

void shiftpage_write(struct shiftpage *page,
		     const struct shiftline_guarantee *guarantee)
{
	uint32_t odd = seqlock_write_begin(&page->seq);

	SEQLOCK_PUT(page->epoch, guarantee->epoch);
	SEQLOCK_PUT(page->until_ts_ns, guarantee->until_ts_ns);
	shiftpage_put_line(page->line, &guarantee->line);
	seqlock_write_end(&page->seq, odd);
}

bool shiftpage_read(const struct shiftpage *page,
		    struct shiftline_guarantee *guarantee)
{
	uint32_t before;

	if (!seqlock_read_begin(&page->seq, &before))
		return false;
	guarantee->epoch = SEQLOCK_GET(page->epoch);
	guarantee->until_ts_ns = SEQLOCK_GET(page->until_ts_ns);
	shiftpage_get_line(page->line, &guarantee->line);
	return seqlock_read_end(&page->seq, before) && guarantee->epoch != 0;
}
