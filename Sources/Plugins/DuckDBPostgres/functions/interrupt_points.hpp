// Parts of RE2 that DuckDB's library exports without their headers.
#pragma once
#include "functions.hpp"

namespace duckdb_re2 {
class RE2;
// A group that took no part in the match has no data.
class StringPiece {
public:
	const char *data = nullptr;
	size_t size = 0;
};
} // namespace duckdb_re2

namespace duckdb {
// Finds the first match at or after `position`, and fills `groups` with it and its first `group_count` groups. It
// changes `position`, and throws if the running call was interrupted.
bool ExtractAll(duckdb_re2::StringPiece &text, duckdb_re2::RE2 &pattern, idx_t *position,
                duckdb_re2::StringPiece *groups, int group_count);
} // namespace duckdb
