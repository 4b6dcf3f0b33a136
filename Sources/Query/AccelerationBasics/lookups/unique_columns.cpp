// A lake declares no keys, so a join index proves them. It is kept for each version of a dataset, as is its failure.
#include "SQL/DuckDBPostgres/passes/row_policies.hpp"
#include "join_index.hpp"
#include "unique_columns.hpp"

namespace lbx {
using namespace duckdb;

// Either limit takes about a tenth of a second, and 64 MB.
static constexpr idx_t PROVEN_INTEGERS_MAX = 16'000'000, PROVEN_VALUES_MAX = 1'500'000;

shared_ptr<Snapshot> ReadableRows(ClientContext &context, LogicalOperator &op) {
	auto scan = ScanOf(op);
	auto rows = scan && !scan->facts ? scan->entry->relation.snapshot : nullptr;
	bool is_whole = rows && !rows->dataset.id.empty() && !rows->sharding && !rows->is_partial;
	return is_whole && !HasRowPolicy(context, *scan) ? rows : nullptr;
}

// Sparse integers are hashed like any other value.
static bool IsDense(const Snapshot &rows, column_t column) {
	auto zone = rows.types[column].IsIntegral() && KindOf(rows.types[column]) == LBX_VALUE_INTEGER
	                ? std::optional(ZoneOfRows(rows, column))
	                : std::nullopt;
	return zone && __int128(zone->max) - zone->min < 2 * __int128(rows.RowCount());
}

shared_ptr<const Dimension> DimensionByKey(ClientContext &context, LogicalGet &scan, const Expression &key) {
	auto rows = ReadableRows(context, scan);
	auto column = ColumnOf(WithoutIntegerWidening(key));
	if (!rows || !column || !EqualsByBytes(key.return_type) ||
	    !ColumnOrigin{&scan, column->binding.column_index}.LooksUnique() ||
	    rows->RowCount() > (IsDense(*rows, column->binding.column_index) ? PROVEN_INTEGERS_MAX : PROVEN_VALUES_MAX)) {
		return nullptr;
	}
	auto dimension = make_shared_ptr<Dimension>();
	dimension->relation = ScanOf(scan)->schema + "." + ScanOf(scan)->name;
	dimension->keys.push_back(key.Copy());
	dimension->matches_null.push_back(false);
	dimension->distinct.assign(rows->ColumnCount(), rows->RowCount());
	bool has_index = dimension->Seal(rows, ExpressionSettings::Of(context)) &&
	                 !JoinIndex::IsDeferred(context, *dimension, 0) && JoinIndex::Of(context, *dimension);
	return has_index ? dimension : nullptr;
}

bool KeyProver::IsProvenKey(LogicalGet &scan, column_t column) {
	auto rows = ReadableRows(context, scan);
	if (!rows || column >= rows->ColumnCount()) {
		return false;
	}
	auto [known, is_new] = proven_keys.try_emplace({rows->serial, column}, false);
	if (auto statistics = is_new ? rows->ColumnStatistics(column) : nullptr; statistics && !statistics->CanHaveNull()) {
		BoundColumnRefExpression key(rows->types[column], ColumnBinding(0, column));
		known->second = DimensionByKey(context, scan, key) != nullptr;
	}
	return known->second;
}

} // namespace lbx
