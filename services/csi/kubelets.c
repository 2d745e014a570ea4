/* Polls the registries of kubelets. inotify would have to follow each parent
 * directory, and would not report a driver that was killed. */
#include "services/csi/kubelets.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/os/log.h"
#include "proto/address.h"
#include "proto/conn.h"

#define LOOK_S	    1.
#define PAUSE_LOOKS 10u

bool kubelets_name_sockets(struct kubelets *kubelets, const char *driver)
{
	char path[PATH_MAX];

	for (size_t i = 0; i < kubelets->count; i++) {
		struct kubelet *kubelet = &kubelets->all[i];

		snprintf(path, sizeof(path), "%s/plugins_registry/%s.sock",
			 kubelet->dir, driver);
		if (kubelet->dir[0] != '/' ||
		    !address_unix(path, &kubelet->address))
			return false;
	}
	return true;
}

/* Two directories can be the same: MicroK8s links /var/lib/kubelet to its own.
 */
static bool is_own_socket(const struct kubelets *kubelets, const char *path)
{
	struct stat st;

	if (lstat(path, &st) != 0)
		return false;
	for (size_t i = 0; i < kubelets->count; i++)
		if (kubelets->all[i].listener != NULL &&
		    kubelets->all[i].socket.st_dev == st.st_dev &&
		    kubelets->all[i].socket.st_ino == st.st_ino)
			return true;
	return false;
}

static bool has_registry(const struct kubelet *kubelet)
{
	struct sockaddr_un copy = kubelet->address;

	return access(dirname(copy.sun_path), F_OK) == 0;
}

static bool is_served(const struct sockaddr_un *address)
{
	const int fd =
		socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return false;
	const bool has_server = connect(fd, (const struct sockaddr *)address,
					sizeof(*address)) == 0 ||
				errno == EAGAIN;

	close(fd);
	return has_server;
}

static void close_socket(struct kubelet *kubelet)
{
	listener_free(kubelet->listener);
	kubelet->listener = NULL;
}

static void offer_socket(struct kubelets *kubelets, struct kubelet *kubelet,
			 struct ev_loop *loop)
{
	const char *path = kubelet->address.sun_path;

	if (is_served(&kubelet->address)) {
		if (!kubelet->has_other_driver)
			log_notice("another driver serves %s; this one takes "
				   "over when that one ends",
				   path);
		kubelet->has_other_driver = true;
		return;
	}
	kubelet->listener = listener_unix(loop, path, 0600, callers_accept,
					  kubelets->callers);
	if (kubelet->listener == NULL || lstat(path, &kubelet->socket) != 0) {
		close_socket(kubelet);
		kubelet->pause_looks = PAUSE_LOOKS;
		return;
	}
	log_notice("waiting for the kubelet at %s", path);
	if (kubelet->has_other_driver)
		kubelets->took_over(kubelets->ctx);
	kubelet->has_other_driver = false;
}

/* Closing removes the path, so all lost sockets are closed first. */
static void on_look(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct kubelets *kubelets = timer->data;

	(void)events;
	for (size_t i = 0; i < kubelets->count; i++)
		if (!is_own_socket(kubelets, kubelets->all[i].address.sun_path))
			close_socket(&kubelets->all[i]);
	for (size_t i = 0; i < kubelets->count; i++) {
		struct kubelet *kubelet = &kubelets->all[i];

		if (kubelet->pause_looks > 0)
			kubelet->pause_looks--;
		else if (kubelet->listener == NULL && has_registry(kubelet) &&
			 !is_own_socket(kubelets, kubelet->address.sun_path))
			offer_socket(kubelets, kubelet, loop);
	}
}

void kubelets_start(struct kubelets *kubelets, struct ev_loop *loop,
		    struct callers *callers)
{
	bool has_any = false;

	if (kubelets->count == 0)
		return;
	for (size_t i = 0; i < kubelets->count; i++)
		has_any |= has_registry(&kubelets->all[i]);
	if (!has_any)
		log_notice("no kubelet has started yet; if one runs, name its "
			   "directory with --kubelet");
	kubelets->callers = callers;
	ev_timer_init(&kubelets->timer, on_look, 0., LOOK_S);
	kubelets->timer.data = kubelets;
	ev_timer_start(loop, &kubelets->timer);
}

void kubelets_stop(struct kubelets *kubelets, struct ev_loop *loop)
{
	ev_timer_stop(loop, &kubelets->timer);
	for (size_t i = 0; i < kubelets->count; i++)
		close_socket(&kubelets->all[i]);
}
