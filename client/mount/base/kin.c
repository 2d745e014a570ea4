/* Reads the parents, descriptors and names of processes. */
#include "client/mount/base/kin.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#include "client/mount/base/caller.h"
#include "client/mount/base/opens.h"
#include "common/os/procinfo.h"

#define KNOWN_PROCESSES 4096u
#define PID_BITS	22u /* PID_MAX_LIMIT of Linux */
#define PID_MASK	((UINT64_C(1) << PID_BITS) - 1)

/* Returns what `ask` has said about `id` in this second. One word has the
 * second, the id and the answer, so it needs no mutex. */
static pid_t recall(_Atomic uint64_t answers[KNOWN_PROCESSES], pid_t id,
		    pid_t (*ask)(pid_t id))
{
	_Atomic uint64_t *slot = &answers[(size_t)id % KNOWN_PROCESSES];
	const uint64_t key =
		((uint64_t)caller_now_sec() << PID_BITS | (uint64_t)id)
		<< PID_BITS;
	uint64_t known = *slot;

	if ((known & ~PID_MASK) != key)
		*slot = known = key | (uint64_t)ask(id);
	return (pid_t)(known & PID_MASK);
}

pid_t kin_process(pid_t thread)
{
	static _Atomic uint64_t processes[KNOWN_PROCESSES];

	return thread > 0 ? recall(processes, thread, caller_process) : 0;
}

pid_t kin_parent(pid_t process)
{
	static _Atomic uint64_t parents[KNOWN_PROCESSES];

	return process > 1 ? recall(parents, process, caller_parent) : 0;
}

bool kin_descends(pid_t process, pid_t ancestor)
{
	for (size_t i = 0; i < KIN_GENERATIONS && process != 0; i++) {
		if (process == ancestor)
			return true;
		process = kin_parent(process);
	}
	return false;
}

struct suspect {
	uint64_t ino;
	pid_t process;
	bool has_opened; /* the process or an ancestor has opened the inode */
};

static void match_opener(void *ctx, struct mountstate_open *open)
{
	struct suspect *suspect = ctx;

	if (open->ino == suspect->ino &&
	    kin_descends(suspect->process, opens_opener(open)))
		suspect->has_opened = true;
}

/* Linux does not show which description a descriptor has. */
bool kin_has_inherited(pid_t process, uint64_t ino)
{
	struct suspect suspect = {.ino = ino, .process = process};

	if (!caller_has_open(process, mountstate->head.device, ino))
		return false;
	opens_visit(match_opener, &suspect);
	return !suspect.has_opened;
}

pid_t kin_find_heir(uint64_t ino)
{
	DIR *processes = opendir("/proc");
	const struct dirent *entry;
	pid_t heir = 0;

	if (processes == NULL)
		return 0;
	while (heir == 0 && (entry = readdir(processes)) != NULL) {
		const pid_t process = (pid_t)strtol(entry->d_name, NULL, 10);

		if (process > 0 && kin_has_inherited(process, ino))
			heir = process;
	}
	closedir(processes);
	return heir;
}

/* Samba adds the client's address to the name of its process. */
bool kin_is_file_server(pid_t process)
{
	static const char *const servers[] = {
		"smbd", "ganesha.nfsd", "nfsd", "lockd", "afpd", "virtiofsd"};
	char name[32];

	procinfo_name(process, name, sizeof(name));
	name[strcspn(name, "[: ")] = '\0';
	for (size_t i = 0; i < sizeof(servers) / sizeof(*servers); i++)
		if (strcmp(name, servers[i]) == 0)
			return true;
	return false;
}
