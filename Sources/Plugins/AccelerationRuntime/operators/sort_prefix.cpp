// The kernels sort by 64 bits. Of a text, uuid or other wide value they get the first that tell its order.
#include "operators.hpp"

#include "duckdb/function/create_sort_key.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// The first byte of a sort key tells whether the value is NULL.
int64_t PrefixOfKey(const string_t &key) {
	uint64_t bits = 0;
	memcpy(&bits, key.GetData() + 1, MinValue<idx_t>(key.GetSize() - 1, sizeof(bits)));
	return int64_t(__builtin_bswap64(bits) ^ uint64_t(1) << 63);
}

// Such numbers are mostly small, so their first bits would all be the same.
int64_t Saturated(hugeint_t value) {
	return value.upper == int64_t(value.lower) >> 63 ? int64_t(value.lower) : value.upper < 0 ? INT64_MIN : INT64_MAX;
}

void RunSortPrefix(DataChunk &input, ExpressionState &, Vector &result) {
	auto &values = input.data[0];
	auto count = input.size();
	if (values.GetType().IsNumeric() && values.GetType().InternalType() == PhysicalType::INT128) {
		return UnaryExecutor::Execute<hugeint_t, int64_t>(values, result, count, Saturated);
	}
	Vector keys(LogicalType::BLOB, count);
	OrderModifiers ascending(OrderType::ASCENDING, OrderByNullType::NULLS_LAST);
	CreateSortKeyHelpers::CreateSortKeyWithValidity(values, keys, ascending, count);
	UnaryExecutor::Execute<string_t, int64_t>(keys, result, count, PrefixOfKey);
}

} // namespace

ScalarFunction SortPrefixFunction() {
	return ScalarFunction("lbx_sort_prefix", {LogicalType::ANY}, LogicalType::BIGINT, RunSortPrefix);
}

Bound SortPrefixOf(Bound value) {
	return make_uniq<BoundFunctionExpression>(LogicalType::BIGINT, SortPrefixFunction(), Arguments(std::move(value)),
	                                          nullptr);
}

} // namespace lbx
