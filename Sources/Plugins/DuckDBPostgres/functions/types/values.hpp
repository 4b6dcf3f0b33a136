// Any value as PostgreSQL writes it. See values.cpp.
#pragma once
#include "../rows.hpp"

namespace lbx {

using Values = duckdb::RecursiveUnifiedVectorFormat;

// What the engine casts a value to before it is written here.
LogicalType WrittenType(const LogicalType &type);
// `type` is the value's own, `values` are of its WrittenType. NULL is nothing, and null in JSON.
std::optional<string> WrittenText(const LogicalType &type, const Values &values, idx_t row);
// `comma` stands between the outermost parts.
string WrittenJson(const LogicalType &type, const Values &values, idx_t row, const char *comma = ",");
// The shortest digits that read back as the same number.
string WrittenFloat(double value, bool is_single);

} // namespace lbx
