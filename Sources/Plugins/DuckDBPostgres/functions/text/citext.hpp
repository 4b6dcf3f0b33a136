#pragma once
#include "../binding.hpp"

namespace lbx {

// Whether an argument was a citext before the engine made a text of it.
bool IsCitext(Bound &value);
// Has values of citext compared in lower case; false for any other type.
bool PushCitext(ClientContext &context, Bound &source, const LogicalType &type);

// Callbacks for functions that ignore case if their first two arguments are citext. For others they do nothing.
Bound BindCaselessPosition(duckdb::FunctionBindExpressionInput &input);
Bound BindCaselessField(duckdb::FunctionBindExpressionInput &input);
// For the regular expression function `name`, whose flags are the optional argument at `flags_at`.
Bound BindCaselessSearch(duckdb::FunctionBindExpressionInput &input, const char *name, idx_t flags_at);

} // namespace lbx
