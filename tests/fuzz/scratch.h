/* A scratch directory in memory, for fuzz targets that read files. */
#ifndef RAFTFS_TESTS_FUZZ_SCRATCH_H
#define RAFTFS_TESTS_FUZZ_SCRATCH_H

#include <stddef.h>

/* Returns the directory's path, never NULL. The first call makes the directory
 * and turns logging off. The directory is removed with its content when the
 * process ends. */
const char *scratch_dir(void);

/* Replaces the file `name` in the directory. Returns its path, which is valid
 * until the next call and never NULL. */
const char *scratch_file(const char *name, const void *data, size_t bytes);

/* Removes all files in the directory. */
void scratch_clear(void);

#endif
