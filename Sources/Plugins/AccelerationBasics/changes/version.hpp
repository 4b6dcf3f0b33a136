// Names the rows of a snapshot, for caches that hold their places.
#pragma once
#include "../plan/expressions.hpp"

namespace lbx {

// Random. With it the versions of one process differ from those of all others.
uint64_t ProcessNonce();
// Equal only for the same visible rows of one relation, in the same places and with the same values in these columns.
string VersionOf(const Snapshot &rows, const std::set<column_t> &columns);

} // namespace lbx
