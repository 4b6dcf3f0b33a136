// DuckDB asks for the key of a citext, a jsonb, an address, a range or an interval only where that is the whole value.
// Inside a row or an array it would compare their spelling, so lbx_nested_order(value) puts the keys in their places.
#pragma once
#include "../binding.hpp"

namespace lbx {

// Has a row or an array compared by the keys of its parts. False if none has one.
bool PushNestedOrder(ClientContext &context, Bound &source);
// Whether it is such a call, of a value with a jsonb inside.
bool OrdersNestedJsonb(const duckdb::Expression &value);
// Makes it order the strings of each jsonb by a collation.
void CollateNestedJsonb(ClientContext &context, Bound &value, const string &collation);

void AddNestedOrder(ClientContext &context, Functions &functions);

} // namespace lbx
