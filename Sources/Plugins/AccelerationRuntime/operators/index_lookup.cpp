#include "Plugins/DuckDBPostgres/passes/row_policies.hpp"
#include "operators.hpp"

#include "duckdb/planner/filter/conjunction_filter.hpp"
#include "duckdb/planner/filter/optional_filter.hpp"

namespace lbx {
using namespace duckdb;

// The conditions that hold for the whole scan. Those of joins and of a Top-N may be left out.
static void CollectConditions(const TableFilter &filter, const Expression &column, vector<Bound> &conditions) {
	switch (filter.filter_type) {
	case TableFilterType::CONJUNCTION_AND:
		for (auto &child : filter.Cast<ConjunctionAndFilter>().child_filters) {
			CollectConditions(*child, column, conditions);
		}
		return;
	case TableFilterType::OPTIONAL_FILTER:
		if (auto &child = filter.Cast<OptionalFilter>().child_filter) {
			CollectConditions(*child, column, conditions);
		}
		return;
	case TableFilterType::CONSTANT_COMPARISON:
	case TableFilterType::IN_FILTER:
	case TableFilterType::EXPRESSION_FILTER:
		conditions.push_back(filter.ToExpression(column));
		return;
	default:
		return;
	}
}

static bool MayHaveIndex(ClientContext &context, const Snapshot &rows) {
	auto state = FactsState::Of(context);
	return !rows.dataset.id.empty() && state && rows.RowCount() >= state->options.lookup_rows_min &&
	       context.registered_state->Get<Kernels>(Kernels::KEY);
}

static FoundRows FindRows(ClientContext &context, const shared_ptr<Snapshot> &rows, const shared_ptr<Snapshot> &facts,
                          vector<Bound> conditions, const vector<idx_t> &groups, const ScanBindData *scan) {
	auto picks_values = [](const Bound &condition) {
		auto kind = condition->GetExpressionType();
		return kind == ExpressionType::COMPARE_EQUAL || kind == ExpressionType::COMPARE_IN;
	};
	if (std::none_of(conditions.begin(), conditions.end(), picks_values)) {
		return {};
	}
	auto dataset = facts ? Snapshot::WithFacts(rows, facts) : rows;
	EpochAggregate selection(dataset, ExpressionSettings::Of(context));
	selection.is_untrusted =
		FactsState::Of(context)->is_untrusted_stage || (HasAnyRowPolicy(context) && !HasTrustedSQL(context));
	for (auto &condition : conditions) {
		// An aggregate's selection is of all times, and is found by its other filters.
		lbx_time_range range;
		auto column = RangeOf(*condition, selection.settings.IsUTC(), range);
		if (!column.IsValid() || !TicksPerDay(rows->types[column.GetIndex()]) || range.low == range.high) {
			selection.Add(LBX_FILTER, std::move(condition));
		}
	}
	selection.Finish();
	selection.kernel = KernelPlan::Of(context, selection);
	if (scan) {
		std::tie(selection.table, selection.relation) = std::tuple(scan->live, scan->schema + "." + scan->name);
	}
	return selection.kernel ? LookUpRows(context, selection, groups, scan != nullptr) : FoundRows();
}

static FoundRows FindRowsOfScan(ClientContext &context, const ScanBindData &scan, const shared_ptr<Snapshot> &rows,
                                const vector<column_t> &columns, const TableFilterSet &filters,
                                const vector<idx_t> &groups) {
	if (!MayHaveIndex(context, *rows)) {
		return {};
	}
	vector<Bound> conditions;
	for (auto &[slot, filter] : filters.filters) {
		if (auto column = columns[slot]; column < rows->ColumnCount()) {
			CollectConditions(*filter, BoundColumnRefExpression(rows->types[column], {0, column}), conditions);
		}
	}
	return FindRows(context, rows, scan.facts, std::move(conditions), groups, &scan);
}

static FoundRows FindRowsByKeys(ClientContext &context, const ScanBindData &scan, const shared_ptr<Snapshot> &rows,
                                column_t column, const JoinKeySet &keys, const vector<idx_t> &groups) {
	auto kind = KindOf(rows->types[column]);
	bool is_kept = keys.form != JoinKeySet::Form::HASH && kind != LBX_VALUE_REAL && kind != LBX_VALUE_OPAQUE;
	return is_kept && MayHaveIndex(context, *rows) ? LookUpKeys(context, scan, *rows, column, keys, groups)
	                                               : FoundRows();
}

// This runs while a statement is planned, when the count of scanned rows is still that of the one before.
static FoundRows FindRowsOfDimension(ClientContext &context, const shared_ptr<Snapshot> &rows,
                                     const shared_ptr<Snapshot> &facts, vector<Bound> conditions,
                                     const vector<idx_t> &groups) {
	return MayHaveIndex(context, *rows) ? FindRows(context, rows, facts, std::move(conditions), groups, nullptr)
	                                    : FoundRows();
}

static const bool is_index_lookup_linked =
	(Layers::Get().find_rows_by_index = FindRowsOfScan, Layers::Get().find_rows_by_keys = FindRowsByKeys,
     find_dimension_rows = FindRowsOfDimension);

} // namespace lbx
