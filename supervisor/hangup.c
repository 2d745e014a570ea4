/* Both ends of raftfs-supervisor --reload. */
#include "supervisor/hangup.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/log.h"
#include "common/os/procinfo.h"

#define WANTS_ANSWER 0x52465352 /* "RFSR", the value sent with SIGHUP */
/* Ignored by default, so harmless if the asker's pid has a new owner. */
#define ANSWER_SIGNAL SIGURG
/* The kernel merges a SIGHUP with a pending one, so the asker repeats it. */
#define REPEAT_SEC 5
#define ATTEMPTS   12

static sigset_t block_signal(int number)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, number);
	sigprocmask(SIG_BLOCK, &set, NULL);
	return set;
}

int hangup_open(void)
{
	const sigset_t set = block_signal(SIGHUP);
	int fd = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);

	if (fd < 0)
		log_errno("cannot receive SIGHUP");
	return fd;
}

bool hangup_receive(int fd, pid_t *asker)
{
	struct signalfd_siginfo info;

	if (read(fd, &info, sizeof(info)) != sizeof(info))
		return false;
	*asker = 0;
	if (info.ssi_code == SI_QUEUE && info.ssi_int == WANTS_ANSWER)
		*asker = (pid_t)info.ssi_pid;
	return true;
}

void hangup_answer(pid_t asker, enum hangup_outcome outcome)
{
	const union sigval answer = {.sival_int = (int)outcome};

	if (asker > 0 && sigqueue(asker, ANSWER_SIGNAL, answer) != 0)
		log_warn("reload: cannot answer process %d: %s", (int)asker,
			 strerror(errno));
}

/* SIGHUP would end most other programs. The kernel keeps 15 bytes of a name. */
static bool is_supervisor(pid_t pid)
{
	char name[32];

	procinfo_name(pid, name, sizeof(name));
	return strcmp(name, "raftfs-supervis") == 0;
}

/* A supervisor that is not root may signal a root process only if that has the
 * supervisor's user as its saved one. */
static bool allow_answer(pid_t supervisor)
{
	char path[32];
	struct stat process;

	snprintf(path, sizeof(path), "/proc/%d", (int)supervisor);
	return stat(path, &process) == 0 &&
	       setresuid((uid_t)-1, (uid_t)-1, process.st_uid) == 0;
}

#define NOT_APPLIED(section)                                                   \
	"the section " section                                                 \
	" is not in force, and the log says why; correct it, and reload again"

static const char *failure_text(enum hangup_outcome outcome)
{
	switch (outcome) {
	case HANGUP_APPLIED:
	case HANGUP_RAFT_DEFERRED:
		return NULL;
	case HANGUP_OBJECTS_FAILED:
		return NOT_APPLIED("objects");
	case HANGUP_GRPC_FAILED:
		return NOT_APPLIED("grpc");
	case HANGUP_METRICS_FAILED:
		return NOT_APPLIED("metrics");
	default:
		return "refused; the old configuration stays in force, and the "
		       "log says why";
	}
}

/* NULL: the configuration is in force. */
static const char *ask(pid_t supervisor)
{
	const sigset_t set = block_signal(ANSWER_SIGNAL);
	const union sigval question = {.sival_int = WANTS_ANSWER};
	const struct timespec patience = {.tv_sec = REPEAT_SEC};
	siginfo_t info;

	for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
		if (!is_supervisor(supervisor))
			return "no supervisor has this process id";
		if (!allow_answer(supervisor) ||
		    sigqueue(supervisor, SIGHUP, question) != 0)
			return strerror(errno);
		if (sigtimedwait(&set, &info, &patience) < 0 ||
		    info.si_pid != supervisor)
			continue;
		if (info.si_value.sival_int == HANGUP_RAFT_DEFERRED)
			log_plain(LOG_LEVEL_NOTICE,
				  "raftfs-supervisor: changes of the section "
				  "raft, except lease, apply when the node "
				  "restarts");
		return failure_text(
			(enum hangup_outcome)info.si_value.sival_int);
	}
	return "no answer; the log says whether it took place";
}

bool hangup_ask(pid_t supervisor)
{
	const char *failure = ask(supervisor);

	if (failure != NULL)
		fprintf(stderr, "raftfs-supervisor: reload of process %d: %s\n",
			(int)supervisor, failure);
	return failure == NULL;
}
