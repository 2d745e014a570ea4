/* Reads the processor's time stamp counter (TSC), and tells whether it may be
 * used as a clock.
 *
 * That needs two conditions. The processor must guarantee that the counter runs
 * at one rate on all cores, whatever they do (invariant TSC). And the kernel,
 * which watches the counter, must use it as its own clock source.
 * CLOCK_MONOTONIC_RAW is then a linear function of the counter, so either can
 * be computed from the other.
 */
#ifndef RAFTFS_COMMON_OS_TSC_H
#define RAFTFS_COMMON_OS_TSC_H

#include <stdbool.h>
#include <stdint.h>

#if defined(__x86_64__)
/* Reads the counter only after all earlier instructions, including loads. */
static inline __attribute__((always_inline)) uint64_t tsc_read(void)
{
	uint32_t low, high, processor;

	__asm__ volatile("rdtscp"
			 : "=a"(low), "=d"(high), "=c"(processor)
			 :
			 : "memory");
	return (uint64_t)high << 32 | low;
}

/* Cheaper, and present on every model, but it may overtake earlier
 * instructions. It cannot overtake an interrupt or a stop of the guest. */
static inline __attribute__((always_inline)) uint64_t tsc_read_unordered(void)
{
	uint32_t low, high;

	__asm__ volatile("rdtsc" : "=a"(low), "=d"(high) : : "memory");
	return (uint64_t)high << 32 | low;
}
#else
static inline uint64_t tsc_read_unordered(void)
{
	return 0; /* never called: tsc_shows_pauses() is false */
}

static inline uint64_t tsc_read(void)
{
	return 0; /* never called: tsc_is_invariant() is false */
}
#endif

/* Returns true if cpuid reports an invariant TSC, and this process may read it
 * (PR_SET_TSC). */
bool tsc_is_invariant(void);

/* Returns true in a virtual machine whose counter this process may read. The
 * counter need not be invariant: hypervisors usually hide that flag. It is
 * false on arm64, where the kernel's clock is that processor's counter itself,
 * so that the two never differ. */
bool tsc_shows_pauses(void);

/* Opens the file that names the kernel's present clock source. The caller
 * closes the descriptor. Returns -1 if there is no such file. */
int tsc_open_clocksource(void);

/* Returns true if the kernel's clock source is the TSC. It costs one
 * read(2). */
bool tsc_is_clocksource(int fd);

#endif
