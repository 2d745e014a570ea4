/* Defers fatal signals while files are being replaced. */
#include "client/tree/interrupt.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#define CLEAN_UP_S 2u

static _Atomic int pending; /* the signal */
static _Atomic unsigned int delays[2];

static void end_program(void)
{
	signal(pending, SIG_DFL);
	kill(getpid(), pending);
}

static void end_unless_delayed(void)
{
	if (pending != 0 && delays[INTERRUPT_TO_CLEAN_UP] == 0 &&
	    delays[INTERRUPT_TO_FINISH] == 0)
		end_program();
}

static void on_alarm(int number)
{
	(void)number;
	if (delays[INTERRUPT_TO_FINISH] == 0)
		end_program();
	alarm(1);
}

static void on_signal(int number)
{
	const int saved = errno;

	if (pending == 0) {
		pending = number;
		signal(SIGALRM, on_alarm);
		alarm(CLEAN_UP_S);
	}
	end_unless_delayed();
	errno = saved;
}

/* A signal that is ignored, as under nohup(1), stays ignored. */
static void catch_signals(void)
{
	static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
	const struct sigaction action = {.sa_handler = on_signal,
					 .sa_flags = SA_RESTART};
	struct sigaction before;

	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		if (sigaction(numbers[i], NULL, &before) == 0 &&
		    before.sa_handler == SIG_DFL)
			sigaction(numbers[i], &action, NULL);
}

bool interrupt_delay_begin(enum interrupt_delay delay)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, catch_signals);
	delays[delay]++;
	if (pending == 0)
		return true;
	interrupt_delay_end(delay);
	return false;
}

void interrupt_delay_end(enum interrupt_delay delay)
{
	delays[delay]--;
	end_unless_delayed();
}

bool interrupt_is_pending(void)
{
	return pending != 0;
}
