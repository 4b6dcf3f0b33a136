#pragma once
#include "../binding.hpp"

namespace lbx {

// Whether it is tsvector or tsquery.
bool IsSearchType(const LogicalType &type);
void AddSearchOrder(ClientContext &context, Functions &functions);

} // namespace lbx
