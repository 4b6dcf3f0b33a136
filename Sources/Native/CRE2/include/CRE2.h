// The system's RE2. DuckDB's copy is in the namespace duckdb_re2, so the two share no symbols.
#pragma once
#include <stdbool.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct lbx_re2 lbx_re2;

/// NULL if RE2 rejects the pattern. A match reports the first `groups` groups; group 0 is the whole match.
lbx_re2 *lbx_re2_new(const char *pattern, size_t size, size_t groups, size_t memory_max);
void lbx_re2_free(lbx_re2 *regex);
/// Writes each group's start and end to `offsets`, or -1 twice. One thread at a time.
bool lbx_re2_match(lbx_re2 *regex, const void *text, size_t size, size_t start, bool whole, ptrdiff_t *offsets);

#ifdef __cplusplus
}
#endif
