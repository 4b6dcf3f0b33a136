// The calls to which the planner brings every way to pick one value from a list or a map (ADR 0048):
//
//   lbx_element(list, position)    lbx_entry(labels, label, values)    lbx_matches(labels, label)
//
// ListPath says what they give. None can fail. A scalar subquery raises its error above them, by lbx_single.
#pragma once
#include "Plugins/DuckDBScan/decode_paths.hpp"
#include "expressions.hpp"

namespace lbx {

constexpr const char *ELEMENT_FUNCTION = "lbx_element", *ENTRY_FUNCTION = "lbx_entry";
constexpr const char *MATCHES_FUNCTION = "lbx_matches";
// lbx_single(count, value) gives the value, and fails if the count is above 1.
constexpr const char *SINGLE_FUNCTION = "lbx_single";

vector<duckdb::ScalarFunction> ListPathFunctions();

bool IsPathCall(const Expression &expression);
// Such a call, if it reads columns themselves and gives a flat value. Kernels and rollups take it like a column.
std::optional<ListPath> StoredPathOf(const Expression &expression);
// As ReplaceColumns, but `replace` gets such a call before its columns, and only gets those if it returns null.
void ReplaceInputs(Bound &expression, const std::function<Bound(const Expression &)> &replace);

} // namespace lbx
