/* Sets the kernel's read-ahead in /sys/class/bdi/MAJOR:MINOR/read_ahead_kb. */
#include "client/mount/setup/readahead.h"

#include <stdio.h>
#include <sys/sysmacros.h>

void readahead_init(struct readahead *readahead, dev_t device)
{
	atomic_flag_clear(&readahead->raised);
	readahead->major = major(device);
	readahead->minor = minor(device);
}

/* More than there is, never less: an administrator may have set it. */
void readahead_raise(struct readahead *readahead)
{
	char path[64];
	unsigned int kib = 0;

	if (atomic_flag_test_and_set(&readahead->raised) ||
	    (readahead->major == 0 && readahead->minor == 0))
		return;
	snprintf(path, sizeof(path), "/sys/class/bdi/%u:%u%s/read_ahead_kb",
		 readahead->major, readahead->minor,
		 readahead->major != 0 ? "-fuseblk" : "");
	FILE *file = fopen(path, "r+e");

	if (file == NULL)
		return;
	if (fscanf(file, "%u", &kib) == 1 && kib < READAHEAD_KIB) {
		rewind(file);
		(void)!fprintf(file, "%u\n", READAHEAD_KIB);
	}
	(void)fclose(file);
}
