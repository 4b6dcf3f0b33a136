// Preloaded into a server that runs under callgrind.
#include <signal.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// Valgrind writes into this argument, and crashes on the constant that libdispatch passes for a Swift program's main
// thread.
int sigsuspend(const sigset_t *mask) {
	sigset_t copy = *mask;
	return (int)syscall(SYS_rt_sigsuspend, &copy, _NSIG / 8);
}

// A generic plan is given up after 50 ms of CPU time, so that clock is slowed down about as much as the server is.
int clock_gettime(clockid_t clock, struct timespec *time) {
	const long SECOND = 1000000000, SLOWDOWN = 64;
	int status = (int)syscall(SYS_clock_gettime, clock, time);
	if (status == 0 && clock == CLOCK_THREAD_CPUTIME_ID) {
		long nanos = (time->tv_sec * SECOND + time->tv_nsec) / SLOWDOWN;
		*time = (struct timespec){nanos / SECOND, nanos % SECOND};
	}
	return status;
}
