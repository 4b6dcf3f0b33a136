#include "Plugins/AccelerationBasics/lookups/join_index.hpp"
#include "Plugins/AccelerationBasics/terms/documents.hpp"
#include "Plugins/AccelerationBasics/terms/virtual_columns.hpp"
#include "Plugins/DuckDBPostgres/passes/row_policies.hpp"
#include "operators.hpp"

#include "duckdb/planner/filter/conjunction_filter.hpp"
#include "duckdb/planner/filter/expression_filter.hpp"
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

// Those that OfferConditions has attached. Their columns are numbered as in the snapshot.
static void CollectOffered(const TableFilter &filter, vector<const Expression *> &offered) {
	if (filter.filter_type == TableFilterType::CONJUNCTION_AND) {
		for (auto &child : filter.Cast<ConjunctionAndFilter>().child_filters) {
			CollectOffered(*child, offered);
		}
	} else if (filter.filter_type == TableFilterType::OPTIONAL_FILTER) {
		auto &child = filter.Cast<OptionalFilter>().child_filter;
		if (child && child->filter_type == TableFilterType::EXPRESSION_FILTER) {
			auto &condition = *child->Cast<ExpressionFilter>().expr;
			if (!ColumnsOf(condition).empty() && !AnyPart(condition, IsPathCall)) {
				offered.push_back(&condition);
			}
		}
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

// The kernels apply the simple conditions, and evaluate the offered ones for the rows that earlier statements have not.
static FoundRows FindByKeptConditions(ClientContext &context, const ScanBindData &scan,
                                      const shared_ptr<Snapshot> &rows, vector<Bound> conditions,
                                      const vector<const Expression *> &offered, const vector<idx_t> &groups) {
	auto dataset = scan.facts ? Snapshot::WithFacts(rows, scan.facts) : rows;
	EpochAggregate selection(dataset, ExpressionSettings::Of(context));
	for (auto &condition : conditions) {
		selection.Add(LBX_FILTER, std::move(condition));
	}
	selection.Finish();
	if (!(selection.kernel = KernelPlan::Of(context, selection))) {
		return {};
	}
	auto &plan = *selection.kernel;
	VirtualColumns virtuals(context, selection, plan);
	for (auto condition : offered) {
		plan.filters.push_back(virtuals.AddFilter(*selection.MakeTerm(LBX_FILTER, condition->Copy()).expression));
	}
	SharePaths(plan);
	// Not all conditions are applied, so no aggregate may take these rows for its own.
	plan.filter_signature.insert(0, "some of ");
	std::tie(selection.table, selection.relation) = std::tuple(scan.live, scan.schema + "." + scan.name);
	FoundRows found;
	try {
		found = LookUpRows(context, selection, groups, false);
	} catch (const InterruptException &) {
		throw;
	} catch (const Exception &) {
		// The condition that guards the failing one may be among those left out. If not, the scan meets the error too.
		return {};
	}
	for (auto &[group, listed] : found) {
		ScanBudget::Of(context)->Spend(rows->Group(group).rows);
	}
	return found;
}

static FoundRows FindRowsOfScan(ClientContext &context, const ScanBindData &scan, const shared_ptr<Snapshot> &rows,
                                const vector<column_t> &columns, const TableFilterSet &filters,
                                const vector<idx_t> &groups) {
	if (!MayHaveIndex(context, *rows)) {
		return {};
	}
	auto collect = [&] {
		vector<Bound> conditions;
		for (auto &[slot, filter] : filters.filters) {
			if (auto column = columns[slot]; column < rows->ColumnCount()) {
				CollectConditions(*filter, BoundColumnRefExpression(rows->types[column], {0, column}), conditions);
			}
		}
		return conditions;
	};
	auto found = FindRows(context, rows, scan.facts, collect(), groups, &scan);
	vector<const Expression *> offered;
	for (auto &[slot, filter] : filters.filters) {
		CollectOffered(*filter, offered);
	}
	if (!offered.empty() && found.size() < groups.size()) {
		vector<idx_t> others;
		std::copy_if(groups.begin(), groups.end(), std::back_inserter(others),
		             [&](idx_t group) { return !found.count(group); });
		found.merge(FindByKeptConditions(context, scan, rows, collect(), offered, others));
	}
	return found;
}

// One that a to-one join on this column has left. It has every visible row that is not NULL there.
static FoundRows FindByJoinIndex(ClientContext &context, const ScanBindData &scan, const shared_ptr<Snapshot> &rows,
                                 column_t column, const JoinKeySet &keys, const vector<idx_t> &groups) {
	auto &type = rows->types[column];
	auto statistics = scan.Known()->ColumnStatistics(column);
	// The count of its values is an estimate.
	if (rows->is_partial || !statistics || 2 * statistics->GetDistinctCount() < scan.Known()->RowCount()) {
		return {};
	}
	Dimension dimension;
	dimension.relation = scan.schema + "." + scan.name;
	dimension.keys.push_back(make_uniq<BoundColumnRefExpression>(type, ColumnBinding(0, column)));
	dimension.matches_null.push_back(false);
	auto index =
		dimension.Seal(rows, ExpressionSettings::Of(context)) ? JoinIndex::Cached(context, dimension) : nullptr;
	if (!index) {
		return {};
	}
	FoundRows found;
	for (auto group : groups) {
		found[group];
	}
	Vector all(type, keys.Keys().size() + 1);
	DataChunk part;
	part.InitializeEmpty({type});
	uint32_t places[STANDARD_VECTOR_SIZE];
	for (idx_t start = 0, count = keys.CopyTo(all); start < count; start += STANDARD_VECTOR_SIZE) {
		part.SetCardinality(MinValue<idx_t>(count - start, STANDARD_VECTOR_SIZE));
		part.data[0].Slice(all, start, start + part.size());
		index->Find(part, places);
		for (idx_t i = 0; i < part.size(); i++) {
			if (auto own = found.find(places[i] / Dimension::GROUP_PLACES); own != found.end()) {
				own->second.push_back(places[i] % Dimension::GROUP_PLACES);
			}
		}
	}
	for (auto &[group, own] : found) {
		std::sort(own.begin(), own.end());
		ScanBudget::Of(context)->Spend(own.size());
	}
	return found;
}

static FoundRows FindRowsByKeys(ClientContext &context, const ScanBindData &scan, const shared_ptr<Snapshot> &rows,
                                column_t column, const JoinKeySet &keys, const vector<idx_t> &groups) {
	if (!IsIndexable(rows->types[column]) || !MayHaveIndex(context, *rows)) {
		return {};
	}
	auto found = FindByJoinIndex(context, scan, rows, column, keys, groups);
	return found.empty() ? LookUpKeys(context, scan, *rows, column, keys, groups) : found;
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
