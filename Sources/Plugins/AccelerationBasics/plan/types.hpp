// How the values of a type are held and compared.
#pragma once
#include "Query/CScanKernels/include/lbx_kernel_request.h"
#include "Plugins/DuckDBScan/engine.hpp"

namespace lbx {

lbx_value_kind KindOf(const LogicalType &type);
// Of a value whose kind is LBX_VALUE_INTEGER.
int64_t IntegerOf(const duckdb::Value &value);
// Whether equal values have equal bytes, which is all that the kernels compare.
bool EqualsByBytes(const LogicalType &type);
// The same for what an aggregate groups by, or counts the distinct values of. Any collation is a part of that already.
bool GroupsByBytes(const LogicalType &type);
// The physical type as the kernels read it: an enum's codes are signed numbers to them.
duckdb::PhysicalType SignedForm(const LogicalType &type);
// Whether partials can hold its sums and extremes as numbers.
bool IsMeasureType(const LogicalType &type);

} // namespace lbx
