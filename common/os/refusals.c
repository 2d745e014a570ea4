/* The handler of SIGSYS. It takes no lock and allocates nothing, because it may
 * interrupt malloc() or the log. */
#include "common/os/refusals.h"

#include <dirent.h>
#include <errno.h>
#include <seccomp.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <ucontext.h>

#include "common/os/log.h"
#include "common/os/process.h"

#if defined(__x86_64__)
#define RESULT_OF(context) ((context)->uc_mcontext.gregs[REG_RAX])
#elif defined(__aarch64__)
#define RESULT_OF(context) ((context)->uc_mcontext.regs[0])
#endif

#define CODE_SECCOMP 1 /* SYS_SECCOMP, which glibc 2.36 does not define */

/* The last entry stands for all higher numbers. */
static char *names[REFUSALS_CALLS + 1];
static atomic_bool refused[REFUSALS_CALLS + 1];

static const char *name_of(size_t call)
{
	return names[call] != NULL ? names[call] : "unknown";
}

void refusals_tell(void)
{
	char text[256] = "X_REFUSED";
	const size_t empty = strlen(text);
	size_t used = empty;

	for (size_t call = 0; call <= REFUSALS_CALLS; call++)
		if (refused[call] && used < sizeof(text))
			used += (size_t)snprintf(
				text + used, sizeof(text) - used, "%c%s",
				used == empty ? '=' : ' ', name_of(call));
	if (used > empty)
		process_notify(text);
}

void refusals_get(struct refusals *set)
{
	for (size_t call = 0; call <= REFUSALS_CALLS; call++)
		set->call[call] = refused[call];
}

void refusals_add(const struct refusals *set)
{
	for (size_t call = 0; call <= REFUSALS_CALLS; call++)
		if (set->call[call])
			refused[call] = true;
}

#ifdef RESULT_OF

static void on_refused(int number, siginfo_t *info, void *context)
{
	size_t call = (unsigned int)info->si_syscall;

	if (info->si_code != CODE_SECCOMP) { /* sent by kill(2) */
		signal(number, SIG_DFL);
		raise(number);
		return;
	}
	RESULT_OF((ucontext_t *)context) = -EPERM;
	if (call > REFUSALS_CALLS)
		call = REFUSALS_CALLS;
	if (!atomic_exchange(&refused[call], true))
		log_unlimited(LOG_LEVEL_ERROR,
			      "the sandbox refused the system call %s; see "
			      "CALL_REFUSED in raftfs(7)",
			      name_of(call));
}

/* Only the C library can block signal 32. It does so for the moments in which a
 * thread starts or ends, and then makes no call that raises SIGSYS. */
static bool thread_blocks_sigsys(const char *thread)
{
	unsigned long long mask = 0;
	char line[320];
	FILE *status;

	snprintf(line, sizeof(line), "/proc/self/task/%s/status", thread);
	status = fopen(line, "re");
	if (status == NULL)
		return false;
	while (fgets(line, sizeof(line), status) != NULL)
		if (strncmp(line, "SigBlk:", 7) == 0)
			mask = strtoull(line + 7, NULL, 16);
	fclose(status);
	return (mask >> (SIGSYS - 1) & 1) != 0 && (mask >> (32 - 1) & 1) == 0;
}

/* A preloaded library may have started such a thread. */
static bool any_thread_blocks_sigsys(void)
{
	DIR *threads = opendir("/proc/self/task");
	const struct dirent *entry;
	bool found = false;

	if (threads == NULL)
		return false;
	while (!found && (entry = readdir(threads)) != NULL)
		found = entry->d_name[0] != '.' &&
			thread_blocks_sigsys(entry->d_name);
	closedir(threads);
	return found;
}

bool refusals_catch(void)
{
	/* SA_NODEFER: the handler's own calls may be refused too. */
	const struct sigaction action = {.sa_sigaction = on_refused,
					 .sa_flags = SA_SIGINFO | SA_NODEFER};

	if (any_thread_blocks_sigsys()) {
		log_notice("refused system calls are not reported: a thread of "
			   "a library blocks SIGSYS");
		return false;
	}
	for (int call = 0; call < REFUSALS_CALLS; call++)
		if (names[call] == NULL)
			names[call] = seccomp_syscall_resolve_num_arch(
				SCMP_ARCH_NATIVE, call);
	tzset(); /* else the first line of the log reads the time zone */
	return sigaction(SIGSYS, &action, NULL) == 0;
}

#else

bool refusals_catch(void)
{
	log_notice("refused system calls are not reported on this processor");
	return false;
}

#endif
