// A long list of constants is one value from the parsed tree on, and not an expression for each element:
//
//   x IN (1, 2, …)    x = ANY ('{1,2,…}')    x = ANY (ARRAY[1, 2, …])      rewrites/list_folding.cpp
//   =>  lbx_among(x, '{1,2,…}', NULL::bigint)                              bound by the type of x
//   =>  lbx_listed(x, '{1,2,…}')                                           for integers, texts and UUIDs; otherwise IN
//
// The scan kernels take its values as they are. What is left for DuckDB's own scans becomes IN again just before the
// filters move down, so that zone maps and indexes serve it.
#pragma once
#include "../binding.hpp"

#include "duckdb/planner/logical_operator.hpp"

namespace lbx {

constexpr const char *AMONG = "lbx_among";
// A shorter list costs less than a millisecond.
constexpr idx_t LONG_LIST_MIN = 128;

// How deep the braces of an array's text are; 0 if it is malformed.
idx_t ArrayDepth(std::string_view text);
// The elements of {a,"b c",NULL}; nothing for arrays of arrays and for a malformed text.
std::optional<vector<duckdb::Value>> ArrayElements(const string &text);
// Adds an element to the text of an array, which lacks its closing brace.
void AppendElement(string &array, std::string_view element, bool is_quoted);
// Of a text that is only a sign and digits.
std::optional<int64_t> PlainInteger(std::string_view text);
// Makes of such texts the constants that the parser would. False if one is another text.
bool ReadIntegers(vector<duckdb::Value> &texts);

// The values of a call of lbx_listed, none of which is NULL; null for any other expression. The call cannot fail.
const vector<duckdb::Value> *LongListOf(const duckdb::Expression &expression);
// The same test by hashing, to be executed and never planned. Equal values of the type must have equal bytes.
Bound HashedTest(Bound value, vector<duckdb::Value> list);
void ExpandLongLists(duckdb::LogicalOperator &plan);

} // namespace lbx
