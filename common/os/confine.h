/* A running daemon gives up files that it never opens and system calls that it
 * never makes. An attacker who controls it can use only the rest.
 *
 * Neither can be taken back. If the kernel lacks Landlock or seccomp, or in a
 * sanitizer's build, one line says so and the daemon continues. RAFTFS_ALLOW
 * adds paths and calls: see raftfs-supervisor(8). Both first let OpenSSL read
 * its configuration.
 */
#ifndef RAFTFS_COMMON_OS_CONFINE_H
#define RAFTFS_COMMON_OS_CONFINE_H

enum confine_access {
	CONFINE_READ,
	CONFINE_SOCKETS, /* bind unix sockets and remove names; open nothing */
	CONFINE_ALL,	 /* all but executing files and making devices */
};

struct confine_path {
	const char *path; /* a file, or a directory with all below it */
	enum confine_access access;
};

/* From now on only these paths can be used; /proc, /sys and a few files of the
 * C library and OpenSSL can be read. Descriptors that are open stay. A path
 * that does not exist yet stays out of reach.
 *
 *   paths  ended by a NULL path
 *
 * By Landlock, hence for this thread and those it starts later: call it before
 * there are others. Needs no_new_privs (process_harden()). */
void confine_files(const struct confine_path *paths);

/* The paths of the certificates that the host trusts, for confine_files(). */
#define CONFINE_AUTHORITIES 6
void confine_authorities(struct confine_path paths[CONFINE_AUTHORITIES]);

/* In a list of calls, instead of "socket": no stream sockets. */
#define CONFINE_DATAGRAMS "socket for datagrams"
/* The same with TCP: no unix stream sockets. */
#define CONFINE_INTERNET "socket for datagrams and TCP"

/* From now on, in every thread, only these system calls. Any other fails with
 * EPERM and is reported (refusals.h); one that is newer than libseccomp fails
 * with ENOSYS. execve(2), ptrace(2) and others that no daemon needs end the
 * process. socket(2) is limited to unix, IPv4 and IPv6, and no memory can be
 * made executable.
 *
 *   calls  families of syscalls.h ("@stat") and single calls, ended by NULL;
 *          those of syscalls_basic are added
 *
 * By seccomp. Needs no_new_privs. */
void confine_calls(const char *const *calls);

/* For a process of root that starts mounts, in place of the two above: Landlock
 * forbids mounting, and a mount inherits each limit and keeps it when it runs a
 * later release. So this takes only capabilities and system calls for which no
 * mount has a use. Those fail with EPERM. Call it before there are threads. */
void confine_mounter(void);

/* The limits in force, for the status: "35 system calls; files by landlock 7".
 * It also names parts that are off. Never NULL. */
const char *confine_text(void);

#endif
