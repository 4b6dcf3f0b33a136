// arg_min and arg_max as plain extremes. A pair holds an order and a value, and sorts by the order first:
//
//   arg_max(price, sold_at)   =>   the value of max(lbx_pair(sold_at, price))
//
// With a value of at most 64 bits it is a 128-bit integer. With a text it is that text behind 16 hexadecimal digits.
// It is NULL if either part is, as those aggregates skip such rows.
#pragma once
#include "../plan/expressions.hpp"

namespace lbx {

// LBX_MIN or LBX_MAX for arg_min(value, order), arg_max and their aliases.
std::optional<lbx_role> ExtremeOfArgument(const duckdb::BoundAggregateExpression &call);

bool CanPair(const LogicalType &order, const LogicalType &value);
Bound MakePair(ClientContext &context, Bound order, Bound value);
Bound OrderOfPair(Bound pair, const LogicalType &type);
Bound ValueOfPair(Bound pair, const LogicalType &type);
bool IsValueOfPair(const Expression &expression);

vector<duckdb::ScalarFunction> PairFunctions();

} // namespace lbx
