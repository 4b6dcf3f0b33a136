// Two of DuckDB's loops can run for hours within one chunk. Each round calls a function through the dynamic linker,
// which finds the program's definition first. These look for an interrupt, and then call the library's.
// libleibrix.so exports only its own API, so there DuckDB's loops call DuckDB's functions.
#include "interrupt_points.hpp"
#include "running_call.hpp"

#include "duckdb/execution/join_hashtable.hpp"

#include <dlfcn.h>

namespace duckdb {

namespace {

template <class Function>
Function *LibraryFunction(const char *symbol) {
	auto found = dlsym(RTLD_NEXT, symbol);
	if (!found) {
		throw InternalException("DuckDB's library has no symbol %s", symbol);
	}
	return reinterpret_cast<Function *>(found);
}

} // namespace

// A hash join follows the chain of equal keys until a pair passes its other conditions.
[[gnu::visibility("default")]] void JoinHashTable::ScanStructure::AdvancePointers(const SelectionVector &rows,
                                                                                  const idx_t row_count) {
	static const auto advance = LibraryFunction<void(ScanStructure *, const SelectionVector &, idx_t)>(
		"_ZN6duckdb13JoinHashTable13ScanStructure15AdvancePointersERKNS_15SelectionVectorEm");
	if (ht.context.interrupted.load(std::memory_order_relaxed)) {
		throw InterruptException();
	}
	advance(this, rows, row_count);
}

// Each search for the next match may read all the rest of the text, as `a*b|a` does in a long run of `a`.
[[gnu::visibility("default")]] bool ExtractAll(duckdb_re2::StringPiece &text, duckdb_re2::RE2 &pattern, idx_t *position,
                                               duckdb_re2::StringPiece *groups, int group_count) {
	static const auto search =
		LibraryFunction<decltype(ExtractAll)>("_ZN6duckdb10ExtractAllERN10duckdb_re211StringPieceERNS0_3RE2EPmPS1_i");
	lbx::CheckRunningCall();
	return search(text, pattern, position, groups, group_count);
}

} // namespace duckdb
