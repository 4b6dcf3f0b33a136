// Mapped files are read by plain loads, DuckDB's among them, and a load cannot fail: the kernel sends SIGBUS where a page is not to be
// had. Its handler puts a page of zeroes in that place and marks the mapping. Whoever has read from it looks at the mark before it
// believes what it read.
#define _GNU_SOURCE
#include "lbx_faults.h"
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>

enum { BLOCK = 1024, BLOCKS_MAX = 1024, PAGE = 4096 };

struct mapping {
  atomic_uintptr_t start;  // 0: free
  atomic_size_t count;
  uint8_t is_damaged;
  int32_t next;  // of the free ones; -1: none
};

// Blocks never move or go, so that the handler reads them without a lock.
static struct mapping *_Atomic blocks[BLOCKS_MAX];
static atomic_int used;
static int32_t first_free = -1;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static atomic_uint_fast64_t damages;
static struct sigaction before;

static struct mapping *at(int32_t number) { return &atomic_load(&blocks[number / BLOCK])[number % BLOCK]; }

int lbx_mapping_fill(const siginfo_t *info) {
  if (info->si_code <= 0) return 0;  // Sent by a process.
  uintptr_t address = (uintptr_t)info->si_addr;
  for (int32_t i = 0, end = atomic_load(&used); i < end; i++) {
    struct mapping *mapping = at(i);
    uintptr_t start = atomic_load(&mapping->start);
    if (!start || address < start || address - start >= atomic_load(&mapping->count)) continue;
    void *page = (void *)(address & ~(uintptr_t)(PAGE - 1));
    if (mmap(page, PAGE, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) == MAP_FAILED) return 0;
    mapping->is_damaged = 1;
    atomic_fetch_add(&damages, 1);
    return 1;
  }
  return 0;
}

static void on_bus_error(int number, siginfo_t *info, void *context) {
  if (lbx_mapping_fill(info)) return;
  if (before.sa_flags & SA_SIGINFO) return before.sa_sigaction(number, info, context);
  if (before.sa_handler != SIG_DFL && before.sa_handler != SIG_IGN) return before.sa_handler(number);
  signal(number, SIG_DFL);  // The load is tried again when this returns.
}

static void install(void) {
  struct sigaction action = {.sa_sigaction = on_bus_error, .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER};
  sigemptyset(&action.sa_mask);
  sigaction(SIGBUS, &action, &before);
}

static int32_t take_slot(void) {
  if (first_free >= 0) {
    int32_t number = first_free;
    first_free = at(number)->next;
    return number;
  }
  int32_t number = atomic_load(&used);
  if (number == BLOCK * BLOCKS_MAX) return -1;
  if (number % BLOCK == 0) {
    struct mapping *block = calloc(BLOCK, sizeof *block);
    if (!block) return -1;
    atomic_store(&blocks[number / BLOCK], block);
  }
  atomic_store(&used, number + 1);
  return number;
}

int32_t lbx_mapping_guard(const void *start, size_t count) {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  pthread_once(&once, install);
  pthread_mutex_lock(&lock);
  int32_t number = take_slot();
  pthread_mutex_unlock(&lock);
  if (number < 0) return -1;
  at(number)->is_damaged = 0;
  atomic_store(&at(number)->count, (count + PAGE - 1) & ~(size_t)(PAGE - 1));
  atomic_store(&at(number)->start, (uintptr_t)start);
  return number;
}

void lbx_mapping_forget(int32_t number) {
  if (number < 0) return;
  atomic_store(&at(number)->start, 0);
  pthread_mutex_lock(&lock);
  at(number)->next = first_free;
  first_free = number;
  pthread_mutex_unlock(&lock);
}

const uint8_t *lbx_mapping_damage(int32_t number) {
  static const uint8_t never = 0;
  return number < 0 ? &never : &at(number)->is_damaged;
}

uint64_t lbx_damage_count(void) { return atomic_load_explicit(&damages, memory_order_relaxed); }
