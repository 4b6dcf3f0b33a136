// A lake declares no keys, so a join index proves them. It is kept for each version of a dataset, as is its failure.
#include "Plugins/DuckDBPostgres/passes/row_policies.hpp"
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

// Null for any other relation, and outside the statements whose facts are checked before each run.
static shared_ptr<LiveRows> CheckedTable(ClientContext &context, LogicalGet &scan) {
	auto state = FactsState::Of(context);
	bool is_checked = state && state->facts && (state->facts->reads_datasets || state->facts->aggregates_tables);
	auto table = is_checked && ScanOf(scan) ? ScanOf(scan)->live.lock() : nullptr;
	return table && table->has_key ? table : nullptr;
}

shared_ptr<Snapshot> CurrentRows(ClientContext &context, LogicalGet &scan) {
	auto table = CheckedTable(context, scan);
	if (!table) {
		return ReadableRows(context, scan);
	}
	try {
		return HasRowPolicy(context, *ScanOf(scan)) ? nullptr : ScanContext::Of(context)->Peek(table);
	} catch (const InvalidInputException &) {
		return nullptr;
	}
}

void AssumeRows(ClientContext &context, LogicalGet &scan, const shared_ptr<Snapshot> &rows) {
	if (!rows->IsOfTable()) {
		return;
	}
	std::set<column_t> columns;
	for (auto &id : scan.GetColumnIds()) {
		if (id.GetPrimaryIndex() < rows->ColumnCount() && !rows->types[id.GetPrimaryIndex()].IsNested()) {
			columns.insert(id.GetPrimaryIndex());
		}
	}
	auto holds = [live = ScanOf(scan)->live, types = rows->types, columns,
	              version = KeyHistory::ValuesOf(rows, columns)](ClientContext &reader) {
		auto table = live.lock();
		auto now = table ? ScanContext::Of(reader)->Peek(table) : nullptr;
		return now && now->types == types && KeyHistory::ValuesOf(now, columns) == version;
	};
	FactsState::Of(context)->facts->assumptions.push_back(holds);
}

// A declared key says nothing about hidden rows, so it also serves under a policy.
bool AssumeKey(ClientContext &context, LogicalGet &scan, const vector<column_t> &columns) {
	if (!CheckedTable(context, scan)) {
		return false;
	}
	// An index and a join may disagree on which other values are equal.
	std::vector<uint32_t> exact;
	std::copy_if(columns.begin(), columns.end(), std::back_inserter(exact), [&](column_t column) {
		return column < scan.returned_types.size() && EqualsByBytes(scan.returned_types[column]);
	});
	auto holds = [live = ScanOf(scan)->live, exact](ClientContext &reader) {
		auto table = live.lock();
		return table && table->has_key(table->Context(), ScanContext::Of(reader)->token, exact.data(), exact.size());
	};
	if (exact.empty() || !holds(context)) {
		return false;
	}
	FactsState::Of(context)->facts->assumptions.push_back(holds);
	return true;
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

bool KeyProver::HasProvenKey(LogicalGet &scan, const vector<column_t> &columns) {
	return AssumeKey(context, scan, columns) ||
	       std::any_of(columns.begin(), columns.end(), [&](column_t column) { return IsKeyOfDataset(scan, column); });
}

bool KeyProver::IsKeyOfDataset(LogicalGet &scan, column_t column) {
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
