// How the process ends when it must. Writing down where it happened takes seconds to minutes, as the runtime's backtracer reads all debug
// information; a server that meanwhile holds its sockets, its ports and the lock of its data keeps clients waiting and the next one from
// starting. So the process goes at once, and a copy of it tells the story.
#define _GNU_SOURCE
#include "lbx_faults.h"
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static const int fatal[] = {SIGSEGV, SIGBUS, SIGILL, SIGTRAP, SIGFPE, SIGABRT, SIGSYS};
enum { FATAL = sizeof fatal / sizeof *fatal, COPY_SECONDS_MAX = 120, SIGNAL_STACK_BYTES = 64 << 10 };

static struct sigaction before[FATAL];
static atomic_long dying;  // the thread that ends the process
// Where another process keeps the connections of this one's clients (LEIBRIX_LINK names the way to it): it is told, and tells them.
static int keeper = -1;

// As the kernel writes them; the C library's reader of directories is not for signal handlers.
struct entry {
  uint64_t inode;
  int64_t offset;
  uint16_t length;
  uint8_t type;
  char name[];
};

static int number_of(const char *name) {
  int number = 0;
  for (; *name >= '0' && *name <= '9'; name++) number = number * 10 + (*name - '0');
  return *name ? -1 : number;
}

// Readers and writers at the other ends hear of it at once. Files take no notice.
static void shut_sockets(void) {
	if (keeper >= 0) {
		shutdown(keeper, SHUT_RDWR);
		return;
	}
  int folder = open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder < 0) {
    for (int file = 3; file < 65536; file++) shutdown(file, SHUT_RDWR);
    return;
  }
  char bytes[4096];
  for (long count; (count = syscall(SYS_getdents64, folder, bytes, sizeof bytes)) > 0;) {
    for (long at = 0; at < count;) {
      struct entry *entry = (struct entry *)(bytes + at);
      int file = number_of(entry->name);
      if (file > 2 && entry->name[0] != '.') shutdown(file, SHUT_RDWR);
      at += entry->length;
    }
  }
  close(folder);
}

static int place_of(int number) {
  for (int i = 0; i < FATAL; i++) {
    if (fatal[i] == number) return i;
  }
  return 0;
}

// Hands the signal to whoever had it before; the default action ends the process when the handler returns or right here.
static void pass_on(int number, siginfo_t *info, void *context) {
  struct sigaction *old = &before[place_of(number)];
  sigaction(number, old, NULL);
  if (old->sa_flags & SA_SIGINFO) {
    old->sa_sigaction(number, info, context);
  } else if (old->sa_handler != SIG_DFL && old->sa_handler != SIG_IGN) {
    old->sa_handler(number);
  }
}

static void end_with(int number) {
  signal(number, SIG_DFL);
  sigset_t only;
  sigemptyset(&only);
  sigaddset(&only, number);
  syscall(SYS_tgkill, getpid(), syscall(SYS_gettid), number);
  sigprocmask(SIG_UNBLOCK, &only, NULL);
  _exit(128 + number);
}

static void on_fatal(int number, siginfo_t *info, void *context) {
  if (number == SIGBUS && lbx_mapping_fill(info)) return;
  long thread = syscall(SYS_gettid), first = 0;
  if (!atomic_compare_exchange_strong(&dying, &first, thread)) {
    if (first == thread) end_with(number);
    // Another thread's fault while the first one ends the process.
    for (;;) pause();
  }
  shut_sockets();
  // The first process of a container takes all others with it: it tells the story itself.
  if (getpid() == 1) return pass_on(number, info, context);
  // The call itself, because the C library's fork runs handlers that want locks which this thread may hold.
  long copy = syscall(SYS_clone, (long)SIGCHLD, 0L, 0L, 0L, 0L);
  if (copy != 0) end_with(number);
  syscall(SYS_close_range, 3u, ~0u, 0u);
  signal(SIGTERM, SIG_DFL);
  signal(SIGALRM, SIG_DFL);
  alarm(COPY_SECONDS_MAX);
  pass_on(number, info, context);
  end_with(number);
}

void lbx_end_at_once(void) {
  struct sigaction action = {.sa_sigaction = on_fatal, .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER};
  sigemptyset(&action.sa_mask);
  const char *link = getenv("LEIBRIX_LINK");
  if (link)
	  keeper = number_of(link);
  for (int i = 0; i < FATAL; i++) sigaction(fatal[i], &action, &before[i]);
}

void *lbx_signal_stack_make(void) {
  stack_t old;
  if (sigaltstack(NULL, &old) == 0 && !(old.ss_flags & SS_DISABLE)) return NULL;
  stack_t own = {.ss_sp = malloc(SIGNAL_STACK_BYTES), .ss_size = SIGNAL_STACK_BYTES};
  if (own.ss_sp) sigaltstack(&own, NULL);
  return own.ss_sp;
}

void lbx_signal_stack_free(void *stack) {
  stack_t none = {.ss_flags = SS_DISABLE};
  if (stack) sigaltstack(&none, NULL);
  free(stack);
}
