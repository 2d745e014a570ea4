/* FIPS 180-4, section 6.2, with the compiler's vector types. */
#include "storaged/disk/hash_lanes.h"

#include <endian.h>
#include <pthread.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/os/clock.h"

#define TRIAL_BYTES 8192u
#define TRIALS	    5

typedef uint32_t lanes __attribute__((vector_size(4 * HASH_LANES)));
typedef lanes loose_lanes __attribute__((aligned(1), may_alias));

#define ROTR(x, n) ((x) >> (n) | (x) << (32 - (n)))

static const uint32_t initial[8] = {
	0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
	0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19,
};

static const uint32_t constants[64] = {
	0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1,
	0x923f82a4, 0xab1c5ed5, 0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3,
	0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174, 0xe49b69c1, 0xefbe4786,
	0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
	0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147,
	0x06ca6351, 0x14292967, 0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13,
	0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85, 0xa2bfe8a1, 0xa81a664b,
	0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
	0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a,
	0x5b9cca4f, 0x682e6ff3, 0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208,
	0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2,
};

#define PICK __builtin_shufflevector

/* Reads eight words of each lane, and transposes them: words[t] gets word t of
 * all lanes. Each PICK is one instruction of AVX2. */
static inline __attribute__((always_inline)) void
load_words(const uint8_t *const blocks[HASH_LANES], size_t at, lanes words[8])
{
	lanes pairs[8], fours[8];

#pragma GCC unroll 4
	for (size_t i = 0; i < 8; i += 2) {
		const lanes x = *(const loose_lanes *)(blocks[i] + at);
		const lanes y = *(const loose_lanes *)(blocks[i + 1] + at);

		pairs[i] = PICK(x, y, 0, 8, 1, 9, 4, 12, 5, 13);
		pairs[i + 1] = PICK(x, y, 2, 10, 3, 11, 6, 14, 7, 15);
	}
#pragma GCC unroll 4
	for (size_t i = 0; i < 4; i++) {
		const lanes x = pairs[i + (i & 2)], y = pairs[i + (i & 2) + 2];

		fours[2 * i] = PICK(x, y, 0, 1, 8, 9, 4, 5, 12, 13);
		fours[2 * i + 1] = PICK(x, y, 2, 3, 10, 11, 6, 7, 14, 15);
	}
#pragma GCC unroll 4
	for (size_t i = 0; i < 4; i++) {
		const lanes x = fours[i], y = fours[i + 4];

		words[i] = PICK(x, y, 0, 1, 2, 3, 8, 9, 10, 11);
		words[i + 4] = PICK(x, y, 4, 5, 6, 7, 12, 13, 14, 15);
	}
#pragma GCC unroll 8
	for (size_t t = 0; t < 8; t++)
		if (BYTE_ORDER == LITTLE_ENDIAN)
			words[t] = (ROTR(words[t], 8) & 0xff00ff00u) |
				   (ROTR(words[t], 24) & 0x00ff00ffu);
}

/* The working variables a to h move back by one place of v in each round. */
static inline __attribute__((always_inline)) void
compress(lanes state[8], const uint8_t *const blocks[HASH_LANES], size_t at)
{
	lanes v[8], w[16];

#pragma GCC unroll 8
	for (size_t i = 0; i < 8; i++)
		v[i] = state[i];
	load_words(blocks, at, w);
	load_words(blocks, at + sizeof(lanes), w + 8);
#pragma GCC unroll 64
	for (size_t t = 0; t < 64; t++) {
		const lanes a = v[(64 - t) % 8], b = v[(65 - t) % 8];
		const lanes c = v[(66 - t) % 8], e = v[(68 - t) % 8];
		const lanes f = v[(69 - t) % 8], g = v[(70 - t) % 8];
		const lanes x = w[(t + 1) % 16], y = w[(t + 14) % 16];

		if (t >= 16)
			w[t % 16] += (ROTR(x, 7) ^ ROTR(x, 18) ^ x >> 3) +
				     (ROTR(y, 17) ^ ROTR(y, 19) ^ y >> 10) +
				     w[(t + 9) % 16];
		const lanes sum = v[(71 - t) % 8] + constants[t] + w[t % 16] +
				  (ROTR(e, 6) ^ ROTR(e, 11) ^ ROTR(e, 25)) +
				  (g ^ (e & (f ^ g)));

		v[(67 - t) % 8] += sum;
		v[(71 - t) % 8] = sum +
				  (ROTR(a, 2) ^ ROTR(a, 13) ^ ROTR(a, 22)) +
				  (b ^ ((a ^ b) & (b ^ c)));
	}
#pragma GCC unroll 8
	for (size_t i = 0; i < 8; i++)
		state[i] += v[i];
}

typedef void compressor(lanes state[8], const uint8_t *const blocks[HASH_LANES],
			size_t at);

static void compress_any(lanes state[8],
			 const uint8_t *const blocks[HASH_LANES], size_t at)
{
	compress(state, blocks, at);
}

#ifdef __x86_64__
__attribute__((target("avx2"))) static void
compress_avx2(lanes state[8], const uint8_t *const blocks[HASH_LANES],
	      size_t at)
{
	compress(state, blocks, at);
}

/* The same vectors, with instructions that rotate and combine three inputs. */
__attribute__((target("avx512vl"))) static void
compress_avx512(lanes state[8], const uint8_t *const blocks[HASH_LANES],
		size_t at)
{
	compress(state, blocks, at);
}
#endif

static compressor *choose_compressor(void)
{
#ifdef __x86_64__
	if (__builtin_cpu_supports("avx512vl"))
		return compress_avx512;
	if (__builtin_cpu_supports("avx2"))
		return compress_avx2;
#endif
	return compress_any;
}

/* The end of a message, with its padding. */
struct tail {
	size_t from, to;
	uint8_t data[2 * HASH_BLOCK_BYTES];
};

static struct tail tail_of(struct bytes message)
{
	const uint64_t bits = htobe64((uint64_t)message.bytes * 8);
	const size_t rest = message.bytes % HASH_BLOCK_BYTES;
	const size_t bytes = roundup(rest + 1 + sizeof(bits), HASH_BLOCK_BYTES);
	struct tail tail = {.from = message.bytes - rest};

	tail.to = tail.from + bytes;
	memcpy(tail.data, message.data + tail.from, rest);
	tail.data[rest] = 0x80;
	memcpy(tail.data + bytes - sizeof(bits), &bits, sizeof(bits));
	return tail;
}

/* Points each lane at its data from `at` on. Returns up to where all of that is
 * contiguous; SIZE_MAX: all have ended. An idle lane repeats a busy one. */
static size_t aim(const struct bytes *messages, const struct tail *tails,
		  size_t at, const uint8_t *blocks[HASH_LANES])
{
	const uint8_t *busy = NULL;
	size_t end = SIZE_MAX;

	for (size_t lane = 0; lane < HASH_LANES; lane++) {
		const struct tail *tail = &tails[lane];

		if (at >= tail->to)
			continue;
		busy = blocks[lane] = at < tail->from
					      ? messages[lane].data + at
					      : tail->data + (at - tail->from);
		end = MIN(end, at < tail->from ? tail->from : tail->to);
	}
	for (size_t lane = 0; lane < HASH_LANES; lane++)
		if (at >= tails[lane].to)
			blocks[lane] = busy;
	return end;
}

void hash_lanes(const struct bytes *messages, uint32_t count,
		uint8_t (*hashes)[HASH_BYTES])
{
	compressor *const run = choose_compressor();
	struct tail tails[HASH_LANES] = {{.to = 0}};
	const uint8_t *blocks[HASH_LANES];
	_Alignas(sizeof(lanes)) lanes state[8];

	CHECK(count > 0 && count <= HASH_LANES);
	for (uint32_t lane = 0; lane < count; lane++)
		tails[lane] = tail_of(messages[lane]);
	for (size_t i = 0; i < 8; i++)
		state[i] = (lanes){0} + initial[i];
	for (size_t from = 0, to;
	     (to = aim(messages, tails, from, blocks)) != SIZE_MAX; from = to) {
		for (size_t at = 0; at < to - from; at += HASH_BLOCK_BYTES)
			run(state, blocks, at);
		for (uint32_t lane = 0; lane < count; lane++)
			for (size_t i = 0; tails[lane].to == to && i < 8; i++) {
				const uint32_t word = htobe32(state[i][lane]);

				memcpy(&hashes[lane][4 * i], &word,
				       sizeof(word));
			}
	}
}

static uint32_t count_min;

static void measure(void)
{
	const uint8_t message[TRIAL_BYTES] = {0};
	const struct bytes messages[] = {{message, TRIAL_BYTES}};
	int64_t one_ns = INT64_MAX, all_ns = INT64_MAX;
	uint8_t hash[HASH_BYTES];

	for (int i = 0; i < TRIALS; i++) {
		const int64_t start_ns = clock_raw_ns();

		hash_bytes(message, TRIAL_BYTES, hash);
		const int64_t middle_ns = clock_raw_ns();

		hash_lanes(messages, 1, &hash);
		const int64_t end_ns = clock_raw_ns();

		one_ns = MIN(one_ns, middle_ns - start_ns);
		all_ns = MIN(all_ns, end_ns - middle_ns);
	}
	count_min = one_ns > 0 ? (uint32_t)(all_ns / one_ns) + 1 : UINT32_MAX;
}

uint32_t hash_lanes_count_min(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, measure);
	return count_min;
}

void hash_lanes_slices(const uint8_t *data, size_t bytes, size_t slice_bytes,
		       uint8_t (*hashes)[HASH_BYTES])
{
	for (size_t at = 0; at < bytes;) {
		struct bytes messages[HASH_LANES] = {{NULL, 0}};
		uint32_t count =
			(uint32_t)MIN((bytes - at) / slice_bytes, HASH_LANES);

		for (uint32_t i = 0; i < count; i++)
			messages[i] = (struct bytes){
				data + at + i * slice_bytes, slice_bytes};
		if (count > 1 && count >= hash_lanes_count_min()) {
			hash_lanes(messages, count, hashes);
		} else {
			hash_bytes(data + at, MIN(slice_bytes, bytes - at),
				   *hashes);
			count = 1;
		}
		hashes += count;
		at += count * slice_bytes;
	}
}
