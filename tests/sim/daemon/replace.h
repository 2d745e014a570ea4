/* Replaces functions of the product, of libev and of the C library when
 * raftfs-sim is linked. The Makefile gives `--wrap` to the linker for each line
 * of this folder that begins with REPLACE. A call inside the object that
 * defines the function is not replaced. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_REPLACE_H
#define RAFTFS_TESTS_SIM_DAEMON_REPLACE_H

/* Declares `by` with the type of `name`. Calls of `name` then go to `by`. */
#define REPLACE(name, by) __typeof__(name) by __asm__("__wrap_" #name)

/* Declares `as` as a name for the original function `name`. */
#define ORIGINAL(name, as) __typeof__(name) as __asm__("__real_" #name)

#endif
