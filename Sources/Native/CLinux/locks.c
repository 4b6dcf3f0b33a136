// Locks made at one place are of one kind, and kinds are what is ordered: a thread that waits for B while it holds A draws the line
// A -> B once and for all. A line that closes a circle is a deadlock that two threads can meet in, whether or not they do today.
// Locks of one kind are not ordered among each other.
#include "lbx_locks.h"
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { KINDS_MAX = 512, HELD_MAX = 32 };

struct place {
  const char *file;
  uint32_t line;
};

struct held {
  uint64_t number;
  uint32_t kind;
  struct place at;
};

struct line {
  atomic_bool is_drawn;
  struct place outer, inner;
};

static pthread_mutex_t drawing = PTHREAD_MUTEX_INITIALIZER;
static struct place kinds[KINDS_MAX];
static uint32_t kind_count = 1;  // 0 is what found no room: it is not ordered.
static struct line lines[KINDS_MAX][KINDS_MAX];
static atomic_uint_fast64_t numbers;

static _Thread_local struct held held[HELD_MAX];
static _Thread_local int held_count;
static _Thread_local char problem[1024];

uint64_t lbx_lock_number(void) { return atomic_fetch_add_explicit(&numbers, 1, memory_order_relaxed) + 1; }

uint32_t lbx_lock_kind(const char *file, uint32_t line) {
  pthread_mutex_lock(&drawing);
  uint32_t kind = 1;
  while (kind < kind_count && (kinds[kind].file != file || kinds[kind].line != line)) kind++;
  if (kind == KINDS_MAX) kind = 0;
  if (kind == kind_count) kinds[kind_count++] = (struct place){file, line};
  pthread_mutex_unlock(&drawing);
  return kind;
}

// The first step of a way from one kind to another along the lines; 0 without one. `seen` has a byte a kind.
static uint32_t way(uint32_t from, uint32_t to, unsigned char *seen) {
  seen[from] = 1;
  for (uint32_t next = 1; next < kind_count; next++) {
    if (!atomic_load_explicit(&lines[from][next].is_drawn, memory_order_relaxed) || seen[next]) continue;
    if (next == to || way(next, to, seen)) return next;
  }
  return 0;
}

// LBX_LOCKS=tell writes orders that do not fit to standard error and goes on: to find them all in one run.
static int only_tells(void) {
  static atomic_int answer;  // 1: no, 2: yes
  int known = atomic_load(&answer);
  if (!known) {
    const char *wish = getenv("LBX_LOCKS");
    known = wish && !strcmp(wish, "tell") ? 2 : 1;
    atomic_store(&answer, known);
  }
  return known == 2;
}

// LBX_LOCKS=delay pauses a thread at random before it takes its first lock and when it has given up its last one. That
// widens the gaps in which another thread can change what was just read.
static void delay_at_random(void) {
	enum { ONE_IN = 40, MICROS_BITS_MAX = 16 };
	static atomic_int answer; // 1: no, 2: yes
	if (!atomic_load_explicit(&answer, memory_order_relaxed)) {
		const char *wish = getenv("LBX_LOCKS");
		atomic_store(&answer, wish && !strcmp(wish, "delay") ? 2 : 1);
	}
	if (atomic_load_explicit(&answer, memory_order_relaxed) == 2 && random() % ONE_IN == 0) {
		int saved = errno;
		usleep((useconds_t)(random() % (2 << random() % MICROS_BITS_MAX)));
		errno = saved;
	}
}

static const char *draw(const struct held *outer, uint32_t kind, struct place at) {
  unsigned char seen[KINDS_MAX] = {0};
  const char *found = NULL;
  pthread_mutex_lock(&drawing);
  uint32_t step = way(kind, outer->kind, seen);
  struct line *line = &lines[outer->kind][kind];
  if (step) {
    struct line *other = &lines[kind][step];
    snprintf(
        problem, sizeof problem,
        "locks in another order than before: the lock of %s:%u is wanted at %s:%u under the lock of %s:%u, taken at %s:%u; "
        "before, the lock of %s:%u was wanted at %s:%u under the first one, taken at %s:%u",
        kinds[kind].file, kinds[kind].line, at.file, at.line, kinds[outer->kind].file, kinds[outer->kind].line, outer->at.file,
        outer->at.line, kinds[step].file, kinds[step].line, other->inner.file, other->inner.line, other->outer.file, other->outer.line);
    found = problem;
  }
  if (found && only_tells()) {
    fprintf(stderr, "%s\n", found);
    found = NULL;
  }
  if (!found) {
    line->outer = outer->at;
    line->inner = at;
    atomic_store_explicit(&line->is_drawn, 1, memory_order_relaxed);
  }
  pthread_mutex_unlock(&drawing);
  return found;
}

const char *lbx_lock_taking(uint64_t number, uint32_t kind, const char *file, uint32_t line) {
  struct place at = {file, line};
  if (held_count == 0)
	  delay_at_random();
  for (int i = 0; i < held_count; i++) {
    if (held[i].number == number) {
      snprintf(
          problem, sizeof problem, "a lock taken twice by one thread: that of %s:%u, wanted at %s:%u and held since %s:%u", kinds[kind].file,
          kinds[kind].line, file, line, held[i].at.file, held[i].at.line);
      return problem;
    }
    if (!kind || !held[i].kind || held[i].kind == kind) continue;
    if (atomic_load_explicit(&lines[held[i].kind][kind].is_drawn, memory_order_relaxed)) continue;
    const char *found = draw(&held[i], kind, at);
    if (found) return found;
  }
  if (held_count < HELD_MAX) held[held_count++] = (struct held){number, kind, at};
  return NULL;
}

void lbx_lock_given(uint64_t number) {
  for (int i = held_count - 1; i >= 0; i--) {
    if (held[i].number != number) continue;
    for (; i + 1 < held_count; i++) held[i] = held[i + 1];
    held_count--;
	if (held_count == 0)
		delay_at_random();
	return;
  }
}
