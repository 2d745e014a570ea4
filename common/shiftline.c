/* Values and images of a shift line. */
#include "common/shiftline.h"

/* Each segment is measured from its own start, so a value does not depend on
 * the stamps at which the line was evaluated before. */
int64_t shiftline_at(const struct shiftline *line, int64_t ts_ns)
{
	int64_t from_ns = line->origin_ts_ns;
	int64_t shift_ns = line->origin_ns;

	for (int i = 0; i <= SHIFTLINE_BENDS && from_ns < ts_ns; i++) {
		int64_t to_ns = ts_ns;

		if (i < SHIFTLINE_BENDS && line->bend_ts_ns[i] < to_ns)
			to_ns = line->bend_ts_ns[i];
		shift_ns = units_add_sat(
			shift_ns,
			units_scale_ppb(to_ns - from_ns, line->rate_ppb[i]));
		from_ns = to_ns;
	}
	return shift_ns;
}

int32_t shiftline_rate_at(const struct shiftline *line, int64_t ts_ns)
{
	int i = 0;

	while (i < SHIFTLINE_BENDS && line->bend_ts_ns[i] <= ts_ns)
		i++;
	return line->rate_ppb[i];
}

/* Towards the middle of the band, so that the mark stays inside it. */
int32_t shiftline_mark_ppb(int32_t last_ppb, enum shiftline_word word)
{
	const int64_t band_ppb = shiftline_band_ppb(last_ppb);
	const bool is_above =
		last_ppb == band_ppb ? last_ppb > 0 : last_ppb > band_ppb;

	return last_ppb + (is_above ? -(int32_t)word : (int32_t)word);
}

enum shiftline_word shiftline_word(const struct shiftline *line)
{
	const int32_t last_ppb = line->rate_ppb[SHIFTLINE_BENDS];

	if (line->bend_ts_ns[SHIFTLINE_BENDS - 1] != line->origin_ts_ns)
		return SHIFTLINE_WORD_NONE;
	for (enum shiftline_word word = SHIFTLINE_WORD_SET;
	     word <= SHIFTLINE_WORD_HELD; word++)
		if (line->rate_ppb[1] == shiftline_mark_ppb(last_ppb, word))
			return word;
	return SHIFTLINE_WORD_NONE;
}

void shiftline_write(struct writer *w, const struct shiftline *line)
{
	writer_u32le(w, line->serial);
	writer_u32le(w, line->steps);
	writer_u64le(w, (uint64_t)line->origin_ts_ns);
	writer_u64le(w, (uint64_t)line->origin_ns);
	for (int i = 0; i < SHIFTLINE_BENDS; i++)
		writer_u64le(w, (uint64_t)line->bend_ts_ns[i]);
	for (int i = 0; i <= SHIFTLINE_BENDS; i++)
		writer_u32le(w, (uint32_t)line->rate_ppb[i]);
}

bool shiftline_read(struct reader *r, struct shiftline *line)
{
	bool good = true;

	line->serial = reader_u32le(r);
	line->steps = reader_u32le(r);
	line->origin_ts_ns = (int64_t)reader_u64le(r);
	line->origin_ns = (int64_t)reader_u64le(r);
	for (int i = 0; i < SHIFTLINE_BENDS; i++)
		line->bend_ts_ns[i] = (int64_t)reader_u64le(r);
	for (int i = 0; i <= SHIFTLINE_BENDS; i++) {
		line->rate_ppb[i] = (int32_t)reader_u32le(r);
		good &= shiftline_is_rate(line->rate_ppb[i]);
	}
	return good && !r->bad && line->origin_ts_ns >= 0 &&
	       line->origin_ts_ns <= line->bend_ts_ns[0] &&
	       line->bend_ts_ns[0] <= line->bend_ts_ns[1];
}

void shiftline_guarantee_encode(const struct shiftline_guarantee *guarantee,
				uint8_t image[SHIFTLINE_GUARANTEE_BYTES])
{
	struct writer w;

	writer_init(&w, image, SHIFTLINE_GUARANTEE_BYTES);
	writer_u64le(&w, guarantee->epoch);
	writer_u64le(&w, (uint64_t)guarantee->until_ts_ns);
	shiftline_write(&w, &guarantee->line);
}

bool shiftline_guarantee_decode(struct bytes image,
				struct shiftline_guarantee *guarantee)
{
	struct reader r;

	reader_init(&r, image.data, image.bytes);
	guarantee->epoch = reader_u64le(&r);
	guarantee->until_ts_ns = (int64_t)reader_u64le(&r);
	return shiftline_read(&r, &guarantee->line) &&
	       guarantee->until_ts_ns >= 0;
}
