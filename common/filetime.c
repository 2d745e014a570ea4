/* How the shift of file time moves. */
#include "common/filetime.h"

/* Two stamps may be 1 ns apart. The shift then waits for a larger gap to fall,
 * so that file time still rises. */
static struct filetime follow_line(struct filetime time, int64_t elapsed_ns)
{
	if (elapsed_ns <= 0)
		return time;
	const int64_t least_ns = units_add_sat(time.shift_ns, 1 - elapsed_ns);

	time.ts_ns = units_add_sat(time.ts_ns, elapsed_ns);
	time.shift_ns = shiftline_at(&time.line, time.ts_ns);
	if (time.shift_ns < least_ns)
		time.shift_ns = least_ns;
	time.target_ns = time.shift_ns;
	return time;
}

struct filetime filetime_advance(struct filetime time, int64_t elapsed_ns)
{
	const int64_t most_ns = elapsed_ns / (PPB / FILETIME_SLEW_PPB);
	const int64_t left_ns = time.target_ns - time.shift_ns;

	if (time.line.serial != 0)
		return follow_line(time, elapsed_ns);
	if (most_ns <= 0)
		return time;
	if (left_ns > most_ns)
		time.shift_ns += most_ns;
	else if (left_ns < -most_ns)
		time.shift_ns -= most_ns;
	else
		time.shift_ns = time.target_ns;
	return time;
}

/* In logs of earlier releases, the stamps jump to the wall clock at a cold
 * start. A positive shift would then count twice, so the gap uses it up. */
struct filetime filetime_enter_epoch(struct filetime time, int64_t elapsed_ns)
{
	int64_t used_ns = elapsed_ns - 1;

	if (time.shift_ns <= 0 || time.line.serial != 0)
		return filetime_advance(time, elapsed_ns);
	if (used_ns > time.shift_ns)
		used_ns = time.shift_ns;
	time.shift_ns -= used_ns;
	time.target_ns = time.shift_ns;
	return time;
}

void filetime_aim(struct filetime *time, int64_t target_ns, bool step_back)
{
	if (time->line.serial != 0)
		return;
	time->target_ns = target_ns;
	if (step_back || target_ns - time->shift_ns > FILETIME_STEP_NS)
		time->shift_ns = target_ns;
}

static bool bends_within(const struct shiftline *line, int64_t after_ns,
			 int64_t before_ns)
{
	for (int i = 0; i < SHIFTLINE_BENDS; i++)
		if (line->bend_ts_ns[i] > after_ns &&
		    line->bend_ts_ns[i] < before_ns)
			return true;
	return false;
}

enum rfs_err filetime_steer(struct filetime *time, int64_t ts_ns,
			    const struct filetime_order *order)
{
	const struct shiftline *old = &time->line;
	const int64_t from_ns = units_add_sat(
		ts_ns,
		order->move == FILETIME_ANNOUNCE ? SHIFTLINE_LEAD_NS : 0);
	struct shiftline line = {
		.serial = old->serial + 1,
		.steps = old->steps,
		.origin_ts_ns = ts_ns,
		.origin_ns = time->shift_ns,
		.bend_ts_ns = {from_ns, from_ns},
		.rate_ppb = {shiftline_rate_at(old, ts_ns), order->slew_ppb,
			     order->cruise_ppb},
	};

	if (order->serial != old->serial || line.serial == 0 || ts_ns < 0)
		return RFS_ERR_STALE;
	if (bends_within(old, ts_ns, from_ns))
		return RFS_ERR_BUSY;
	if (order->move < FILETIME_STEP &&
	    !filetime_order_in_band(
		    order, shiftline_band_ppb(old->rate_ppb[SHIFTLINE_BENDS])))
		return RFS_ERR_INVALID;
	/* The first segment is empty, and must not keep another band alive. */
	if (from_ns == ts_ns && shiftline_band_ppb(line.rate_ppb[0]) !=
					shiftline_band_ppb(order->cruise_ppb))
		line.rate_ppb[0] = order->cruise_ppb;
	if (!filetime_order_jumps(order))
		line.bend_ts_ns[1] = units_add_sat(from_ns, order->amount_ns);
	else if (order->move == FILETIME_STEP_BACK ||
		 order->amount_ns > line.origin_ns)
		line.origin_ns = order->amount_ns;
	/* Without a line, clock pages have shown the stamps. */
	if (order->move >= FILETIME_STEP ||
	    (old->serial == 0 && time->shift_ns != 0))
		line.steps++;
	*time = (struct filetime){line.origin_ns, line.origin_ns, ts_ns, line};
	return RFS_ERR_OK;
}

void filetime_order_encode(const struct filetime_order *order,
			   uint8_t image[FILETIME_ORDER_BYTES])
{
	struct writer w;

	writer_init(&w, image, FILETIME_ORDER_BYTES);
	writer_u8(&w, (uint8_t)order->move);
	writer_u32le(&w, order->serial);
	writer_u64le(&w, (uint64_t)order->amount_ns);
	writer_u32le(&w, (uint32_t)order->slew_ppb);
	writer_u32le(&w, (uint32_t)order->cruise_ppb);
}

enum rfs_err filetime_order_decode(struct bytes image,
				   struct filetime_order *order)
{
	struct filetime_order got;
	struct reader r;

	reader_init(&r, image.data, image.bytes);
	const uint8_t move = reader_u8(&r);

	got.move = (enum filetime_move)move;
	got.serial = reader_u32le(&r);
	got.amount_ns = (int64_t)reader_u64le(&r);
	got.slew_ppb = (int32_t)reader_u32le(&r);
	got.cruise_ppb = (int32_t)reader_u32le(&r);
	if (image.bytes != FILETIME_ORDER_BYTES || move < FILETIME_ANNOUNCE ||
	    move > FILETIME_TURN || !filetime_is_shift(got.amount_ns) ||
	    (!filetime_order_jumps(&got) && got.amount_ns < 0) ||
	    !shiftline_is_rate(got.slew_ppb) ||
	    !shiftline_is_rate(got.cruise_ppb))
		return RFS_ERR_INVALID;
	*order = got;
	return RFS_ERR_OK;
}

int64_t filetime_at(struct filetime time, int64_t asof_ts_ns, int64_t ts_ns)
{
	time = filetime_advance(time, ts_ns - asof_ts_ns);
	return units_add_sat(ts_ns, time.shift_ns);
}
