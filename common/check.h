/* CHECK(): an assertion that stays in every build.
 *
 * A failed CHECK() means a bug in raftfs; no input may cause one. The process
 * reports the failure and aborts, and the supervisor restarts it. Write one
 * CHECK() for each fact. */
#ifndef RAFTFS_COMMON_CHECK_H
#define RAFTFS_COMMON_CHECK_H

#define CHECK(fact)                                                            \
	((fact) ? (void)0 : check_failed(__FILE__, __LINE__, #fact))

/* Called before abort(), to write a last line to the log. A program's main()
 * sets it once for the whole process. If it is NULL (the default), nothing is
 * reported. */
extern void (*check_report)(const char *file, int line, const char *fact);

void check_failed(const char *file, int line, const char *fact)
	__attribute__((noreturn));

#endif
