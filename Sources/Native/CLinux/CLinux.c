#define _GNU_SOURCE
#include "CLinux.h"
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>

void lbx_name_thread(const char *name) { pthread_setname_np(pthread_self(), name); }

static int signal_pipe[2] = {-1, -1};

static void pass_on(int number) {
  int saved = errno;
  unsigned char byte = (unsigned char)number;
  // A full pipe drops the signal: one like it is already waiting there.
  ssize_t written = write(signal_pipe[1], &byte, 1);
  (void)written;
  errno = saved;
}

int lbx_signal_pipe(const int32_t *signals, int32_t count) {
  if (signal_pipe[0] < 0 && pipe2(signal_pipe, O_CLOEXEC) != 0) return -1;
  fcntl(signal_pipe[1], F_SETFL, O_NONBLOCK);
  struct sigaction action = {.sa_handler = pass_on, .sa_flags = SA_RESTART};
  sigemptyset(&action.sa_mask);
  for (int32_t i = 0; i < count; i++) sigaction(signals[i], &action, NULL);
  return signal_pipe[0];
}

int lbx_reserve_file(int file, int64_t bytes) {
	return fallocate(file, 0, 0, bytes);
}

int lbx_begin_writeback(int file, int64_t offset, int64_t count) {
  return sync_file_range(file, offset, count, SYNC_FILE_RANGE_WRITE);
}

const void *lbx_find(const void *bytes, size_t count, const void *what, size_t what_count) {
  return memmem(bytes, count, what, what_count);
}

int lbx_processors(void) {
  cpu_set_t set;
  return sched_getaffinity(0, sizeof set, &set) ? 1 : CPU_COUNT(&set);
}

// The kernel's struct sched_attr in its first version.
struct turns {
  uint32_t size, policy;
  uint64_t flags;
  int32_t nice;
  uint32_t priority;
  uint64_t runtime, deadline, period;
};

int lbx_set_time_slice(int thread, uint64_t nanos) {
	struct turns turns;
	memset(&turns, 0, sizeof turns);
	turns.size = sizeof turns;
	if (syscall(SYS_sched_getattr, thread, &turns, sizeof turns, 0))
		return -1;
	if (turns.policy != SCHED_OTHER)
		return -1;
	turns.size = sizeof turns;
	turns.flags = 0;
	turns.runtime = nanos;
	return syscall(SYS_sched_setattr, thread, &turns, 0) ? -1 : 0;
}

int lbx_shared_memory(long bytes) {
	int descriptor = memfd_create("leibrix-usage", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	if (descriptor < 0)
		return -1;
	if (!ftruncate(descriptor, bytes) && !fcntl(descriptor, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW))
		return descriptor;
	close(descriptor);
	return -1;
}

int lbx_current_processor(void) { return sched_getcpu(); }

int lbx_avoid_processor(int number) {
  cpu_set_t allowed;
  // Those of the process: this thread may have left some out before.
  if (sched_getaffinity(getpid(), sizeof allowed, &allowed)) return -1;
  if (number >= 0 && CPU_COUNT(&allowed) > 1) CPU_CLR(number, &allowed);
  return sched_setaffinity(0, sizeof allowed, &allowed);
}
