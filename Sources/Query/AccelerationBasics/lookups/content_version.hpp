// The version of a lookup by what it reads, so that partials, selections and virtual columns outlast a change of
// another column of the dimension, and a compaction. Its index holds places, and goes by `VersionOf`.
#pragma once
#include "dimension.hpp"

namespace lbx {

// `placed` is the lookup's name by the places of the rows. It is returned for a dimension that is too large to read.
string NameByContent(const Dimension &dimension, duckdb::optional_idx column, const string &placed);

} // namespace lbx
