/* mapped FILE TEXT: map the file, say "mapped", and wait until the mapping
 * begins with TEXT. Nothing but the mapping is looked at. Exit 1 after a
 * minute. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define LOOKS	6000
#define LOOK_US 10000

int main(int argc, char **argv)
{
	if (argc != 3)
		return 2;
	const size_t bytes = strlen(argv[2]);
	int fd = open(argv[1], O_RDONLY);
	const volatile char *map =
		mmap(NULL, bytes, PROT_READ, MAP_SHARED, fd, 0);

	if (fd < 0 || map == MAP_FAILED) {
		perror(argv[1]);
		return 2;
	}
	/* From here on the page is in memory. */
	printf("mapped, begins with %c\n", map[0]);
	fflush(stdout);
	for (int look = 0; look < LOOKS; look++) {
		size_t same = 0;

		while (same < bytes && map[same] == argv[2][same])
			same++;
		if (same == bytes)
			return 0;
		usleep(LOOK_US);
	}
	return 1;
}
