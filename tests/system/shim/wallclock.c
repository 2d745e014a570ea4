/* A preloaded shim that gives a process the wall clock of another host.
 *
 *	WALLCLOCK_AHEAD_NS	the constant offset of CLOCK_REALTIME
 *
 * Unlike skew.c, it also shifts the kernel's stamps of packets and deadlines on
 * that clock, and it needs no wider sandbox. The times of local files stay.
 */
#include <dlfcn.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <time.h>

#define NS_PER_SEC 1000000000LL

/* The constructor of another library may call before ours has run. */
#define REAL(name)                                                             \
	({                                                                     \
		static typeof(name) *_Atomic real;                             \
		if (real == NULL)                                              \
			real = (typeof(name) *)dlsym(RTLD_NEXT, #name);        \
		(typeof(name) *)real;                                          \
	})

static long long ahead_ns;

__attribute__((constructor)) static void read_offset(void)
{
	const char *text = getenv("WALLCLOCK_AHEAD_NS");

	ahead_ns = text != NULL ? strtoll(text, NULL, 10) : 0;
}

static struct timespec shifted(struct timespec at, long long by_ns)
{
	const long long ns = at.tv_sec * NS_PER_SEC + at.tv_nsec + by_ns;

	return (struct timespec){ns / NS_PER_SEC, ns % NS_PER_SEC};
}

int clock_gettime(clockid_t id, struct timespec *now)
{
	const int status = REAL(clock_gettime)(id, now);

	if (status == 0 &&
	    (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE))
		*now = shifted(*now, ahead_ns);
	return status;
}

time_t time(time_t *result)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	if (result != NULL)
		*result = now.tv_sec;
	return now.tv_sec;
}

int gettimeofday(struct timeval *result, void *zone)
{
	struct timespec now;

	(void)zone;
	clock_gettime(CLOCK_REALTIME, &now);
	*result = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
	return 0;
}

/* In both kinds of message, the software stamp comes first. */
static void shift_stamp(struct cmsghdr *head)
{
	struct timespec stamp;

	if (head->cmsg_level != SOL_SOCKET ||
	    (head->cmsg_type != SCM_TIMESTAMPNS &&
	     head->cmsg_type != SCM_TIMESTAMPING) ||
	    head->cmsg_len < CMSG_LEN(sizeof(stamp)))
		return;
	memcpy(&stamp, CMSG_DATA(head), sizeof(stamp));
	if (stamp.tv_sec != 0)
		stamp = shifted(stamp, ahead_ns);
	memcpy(CMSG_DATA(head), &stamp, sizeof(stamp));
}

ssize_t recvmsg(int fd, struct msghdr *message, int flags)
{
	const ssize_t bytes = REAL(recvmsg)(fd, message, flags);

	if (bytes >= 0)
		for (struct cmsghdr *head = CMSG_FIRSTHDR(message);
		     head != NULL; head = CMSG_NXTHDR(message, head))
			shift_stamp(head);
	return bytes;
}

int pthread_timedjoin_np(pthread_t thread, void **result,
			 const struct timespec *until)
{
	const struct timespec true_until = shifted(*until, -ahead_ns);

	return REAL(pthread_timedjoin_np)(thread, result, &true_until);
}

int pthread_rwlock_timedwrlock(pthread_rwlock_t *lock,
			       const struct timespec *until)
{
	const struct timespec true_until = shifted(*until, -ahead_ns);

	return REAL(pthread_rwlock_timedwrlock)(lock, &true_until);
}
