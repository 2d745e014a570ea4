/* A preloaded shim for bad memory. If the file MISHASH_FILE exists, the next
 * hash that storaged computes of data that begins with "mishash" is wrong. The
 * shim then removes the file. */
#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <openssl/evp.h>

#include "allow.h"

static const char mark[] = "mishash";
static const char *trigger;

__attribute__((constructor)) static void begin(void)
{
	if (strcmp(program_invocation_short_name, "raftfs-storaged") != 0)
		return;
	trigger = getenv("MISHASH_FILE");
	allow_beside("MISHASH_FILE");
}

int EVP_Digest(const void *data, size_t count, unsigned char *md,
	       unsigned int *size, const EVP_MD *type, ENGINE *impl)
{
	__typeof__(EVP_Digest) *next = dlsym(RTLD_NEXT, "EVP_Digest");
	const int result = next(data, count, md, size, type, impl);

	if (trigger && count >= strlen(mark) &&
	    memcmp(data, mark, strlen(mark)) == 0 && unlink(trigger) == 0)
		memset(md, 0x5a,
		       32); /* so that only equal copies prove it wrong */
	return result;
}
