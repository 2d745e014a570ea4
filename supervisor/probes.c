/* The probe loader: a program of its own, so that no daemon keeps the right
 * to load BPF. */
#include "supervisor/probes.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bpf/path_rtt.h"
#include "bpf/pins.h"
#include "common/os/log.h"
#include "supervisor/handouts.h"
#include "supervisor/spawn.h"
#include "supervisor/streams.h"

#define LOADER "raftfs-bpf"

static void off(struct supervisor *supervisor, const char *why)
{
	snprintf(supervisor->probes_warning, sizeof(supervisor->probes_warning),
		 "probes are off: %s", why);
	log_warn("%s", supervisor->probes_warning);
}

/* The loader has exited, or no longer matters. */
static void forget(struct supervisor *supervisor)
{
	ev_io_stop(supervisor->loop, &supervisor->probes_exited);
	close(supervisor->probes_pidfd);
	supervisor->probes_pid = 0;
}

/* A reader of what the probes count needs no right but the descriptor, and the
 * loader has frozen the map: nobody writes it but the probe. Without the map it
 * does without: the loader's own line says why. */
static void take_paths(struct supervisor *supervisor, const struct pins *pins)
{
	if (supervisor->paths_fd >= 0)
		close(supervisor->paths_fd);
	supervisor->paths_fd = pins_get(pins, PATH_RTT_MAP);
	handouts_paths(supervisor);
}

/* Let the link in run_dir point to the pins; with NULL, remove it. */
static void set_link(const struct supervisor *supervisor,
		     const struct pins *pins)
{
	char link[CONFIG_PATH_MAX + 16];
	char target[PINS_PATH_MAX];

	snprintf(link, sizeof(link), "%s/" PINS_LINK, supervisor->config.run_dir);
	(void)unlink(link);
	if (pins == NULL)
		return;
	snprintf(target, sizeof(target), PINS_ROOT "/%s", pins->name);
	if (symlink(target, link) != 0)
		log_errno("probes: make %s", link);
}

static void on_exit_of_loader(struct ev_loop *loop, ev_io *watcher, int events)
{
	struct supervisor *supervisor = watcher->data;
	siginfo_t info;
	struct pins pins;

	(void)loop;
	(void)events;
	if (!streams_take_exit(supervisor->probes_pidfd, &info))
		return;
	forget(supervisor);
	if (supervisor->probes_stale) {
		probes_start(supervisor);
		return;
	}
	if (pins_find(supervisor->cgroups.path, &pins)) {
		take_paths(supervisor, &pins);
		set_link(supervisor, &pins);
	}
	if (info.si_code != CLD_EXITED || info.si_status != 0)
		off(supervisor, LOADER " failed; its own log line says why");
}

/* Both jobs of the loader; the process is in supervisor->probes_*. */
static enum rfs_err run_loader(struct supervisor *supervisor,
			       const char *const argv[])
{
	char path[600];
	const struct spawn spawn = {
		.path = path,
		.argv = argv,
		.user = "",
		.capabilities = UINT64_MAX, /* all of ours */
		.channel_fd = -1,
		.cgroup_fd = -1,
		.has_own_name = true,
	};

	if (spawn_find(LOADER, path, sizeof(path)) != RFS_ERR_OK) {
		off(supervisor, LOADER " is not installed");
		return RFS_ERR_NOENT;
	}
	if (spawn_child(&spawn, &supervisor->probes_pid,
			&supervisor->probes_pidfd) != RFS_ERR_OK) {
		supervisor->probes_pid = 0;
		off(supervisor, LOADER " cannot be started");
		return RFS_ERR_IO;
	}
	return RFS_ERR_OK;
}

void probes_start(struct supervisor *supervisor)
{
	const char *const argv[] = { LOADER,
				     "-c",
				     supervisor->config.path,
				     "-g",
				     supervisor->cgroups.path,
				     NULL };

	supervisor->probes_stale = false;
	supervisor->probes_warning[0] = '\0';
	set_link(supervisor, NULL);
	if (!supervisor->config.supervisor.bpf)
		return;
	if (supervisor->cgroups.path[0] == '\0') {
		off(supervisor, "no cgroups to attach to");
		return;
	}
	if (run_loader(supervisor, argv) != RFS_ERR_OK)
		return;
	supervisor->probes_asked = true;
	ev_io_init(&supervisor->probes_exited, on_exit_of_loader,
		   supervisor->probes_pidfd, EV_READ);
	supervisor->probes_exited.data = supervisor;
	ev_io_start(supervisor->loop, &supervisor->probes_exited);
}

void probes_follow_peers(struct supervisor *supervisor)
{
	if (supervisor->probes_pid != 0)
		supervisor->probes_stale = true;
	else if (supervisor->paths_fd >= 0) /* else they do not work here */
		probes_start(supervisor);
}

/* Wait for the loader; kill it when it takes too long. */
static void await_loader(struct supervisor *supervisor)
{
	struct pollfd done = { .fd = supervisor->probes_pidfd,
			       .events = POLLIN };

	if (poll(&done, 1, PROBES_UNLOAD_MS) != 1)
		syscall(SYS_pidfd_send_signal, supervisor->probes_pidfd,
			SIGKILL, NULL, 0);
	waitpid(supervisor->probes_pid, NULL, 0);
	forget(supervisor);
}

void probes_stop(struct supervisor *supervisor)
{
	const char *const argv[] = { LOADER, "-g", supervisor->cgroups.path,
				     "-u", NULL };

	if (supervisor->probes_pid != 0)
		await_loader(supervisor); /* still loading: let it, then unload */
	if (supervisor->probes_asked &&
	    run_loader(supervisor, argv) == RFS_ERR_OK)
		await_loader(supervisor);
	supervisor->probes_asked = false;
	set_link(supervisor, NULL);
}
