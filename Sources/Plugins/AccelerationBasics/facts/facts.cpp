#include "facts.hpp"
#include "Plugins/DuckDBPostgres/passes/row_policies.hpp"

#include "duckdb/planner/filter/conjunction_filter.hpp"
#include "duckdb/planner/filter/constant_filter.hpp"

namespace lbx {
using namespace duckdb;

lbx_relation_facts *FindRelation(QueryFacts &facts, const Snapshot &columns) {
	for (auto &relation : facts.relations) {
		if (relation.numbers.version == columns.serial) {
			return &relation.numbers;
		}
	}
	return nullptr;
}

void AddRelations(LogicalOperator &plan, QueryFacts &facts) {
	for (auto &child : plan.children) {
		AddRelations(*child, facts);
	}
	auto scan = ScanOf(plan);
	if (!scan || FindRelation(facts, *scan->entry->relation.columns)) {
		return;
	}
	auto &relation = scan->entry->relation;
	lbx_relation_facts numbers{};
	if (relation.snapshot) {
		numbers.kind = relation.snapshot->sharding ? LBX_SHARDED_DATASET : LBX_DATASET;
		facts.reads_datasets = true;
	} else {
		numbers.kind = relation.live ? LBX_LIVE : LBX_SYSTEM;
	}
	numbers.is_partial = relation.columns->is_partial;
	numbers.version = relation.columns->serial;
	numbers.rows = scan->is_virtual ? 0 : scan->Known()->RowCount();
	numbers.loaded_micros = relation.columns->dataset.loaded_micros;
	numbers.time_low = INT64_MAX;
	numbers.time_high = INT64_MIN;
	auto schema = scan->schema == DEFAULT_SCHEMA ? "public" : scan->schema;
	facts.relations.push_back({schema, scan->name, relation.columns->dataset.source_snapshot, numbers, relation.live});
}

void AddTimeRange(lbx_relation_facts &relation, const Snapshot &snapshot, lbx_time_range range) {
	auto column = snapshot.dataset.time_column;
	auto day = column.IsValid() ? TicksPerDay(snapshot.types[column.GetIndex()]) : 0;
	auto micros = [&](int64_t ticks, int64_t open) {
		auto exact = day == 0 || ticks == open ? open : __int128(ticks) * Interval::MICROS_PER_DAY / day;
		return int64_t(std::clamp<__int128>(exact, INT64_MIN, INT64_MAX));
	};
	relation.time_low = MinValue(relation.time_low, micros(range.low, INT64_MIN));
	relation.time_high = MaxValue(relation.time_high, micros(range.high, INT64_MAX));
}

bool QueryFacts::AssumptionsHold(ClientContext &context) const {
	try {
		return std::all_of(assumptions.begin(), assumptions.end(), [&](auto &holds) { return holds(context); });
	} catch (const std::exception &) {
		// The next plan reports what is wrong with the table.
		return false;
	}
}

bool QueryFacts::HasRowsElsewhere() const {
	auto is_elsewhere = [](auto &own) { return own.numbers.kind == LBX_SHARDED_DATASET || own.numbers.is_partial; };
	return std::any_of(relations.begin(), relations.end(), is_elsewhere);
}

// The values of an integer-like column that a pushed filter may let through. Clears `is_exact` if it says more.
static void NarrowByFilter(const TableFilter &filter, lbx_time_range &range, bool &is_exact) {
	if (filter.filter_type == TableFilterType::CONJUNCTION_AND) {
		for (auto &child : filter.Cast<ConjunctionAndFilter>().child_filters) {
			NarrowByFilter(*child, range, is_exact);
		}
	} else if (filter.filter_type == TableFilterType::CONSTANT_COMPARISON) {
		auto &comparison = filter.Cast<ConstantFilter>();
		is_exact &= Narrow(range, comparison.comparison_type, comparison.constant);
	} else {
		is_exact = false;
	}
}

void NoteScan(ClientContext &context, LogicalGet &get, bool may_stop) {
	auto state = FactsState::Of(context);
	auto &snapshot = ScanOf(get)->entry->relation.snapshot;
	auto relation = state && state->facts && snapshot ? FindRelation(*state->facts, *snapshot) : nullptr;
	if (!relation) {
		return;
	}
	bool is_exact = !may_stop && !get.dynamic_filters;
	std::map<column_t, lbx_time_range> ranges;
	for (auto &[column, filter] : get.table_filters.filters) {
		if (column < snapshot->ColumnCount()) {
			NarrowByFilter(*filter, ranges[column] = ALL_TIMES, is_exact);
		} else {
			is_exact = false;
		}
	}
	auto time = snapshot->dataset.time_column;
	AddTimeRange(*relation, *snapshot,
	             time.IsValid() && ranges.count(time.GetIndex()) ? ranges[time.GetIndex()] : ALL_TIMES);
	// Only a filter on time can skip an absent group.
	bool is_certain = !may_stop && !get.dynamic_filters;
	if (auto &filters = get.table_filters.filters; time.IsValid() && filters.count(time.GetIndex())) {
		NarrowByFilter(*filters[time.GetIndex()], ranges[time.GetIndex()], is_certain);
	}
	relation->scan_rows_max += snapshot->sharding ? snapshot->RowCount() : 0;
	for (idx_t group = 0; group < snapshot->GroupCount(); group++) {
		auto &rows = snapshot->Group(group);
		auto overlaps = [&](auto &entry) { return ZoneOf(rows, entry.first).Overlaps(entry.second); };
		if (std::all_of(ranges.begin(), ranges.end(), overlaps)) {
			relation->may_read_absent |= snapshot->IsAbsent(group);
			relation->reads_absent |= snapshot->IsAbsent(group) && is_certain;
			relation->scan_rows_max += rows.rows;
			relation->scan_rows_min += is_exact ? rows.rows : 0;
		}
	}
}

void NoteScans(ClientContext &context, LogicalOperator &op, bool may_stop) {
	if (ScanOf(op)) {
		NoteScan(context, op.Cast<LogicalGet>(), may_stop);
	}
	// A join with an empty side does not read the other.
	may_stop |= op.type == LogicalOperatorType::LOGICAL_LIMIT || op.type == LogicalOperatorType::LOGICAL_EXPLAIN ||
	            op.type == LogicalOperatorType::LOGICAL_SAMPLE || op.children.size() > 1;
	for (auto &child : op.children) {
		NoteScans(context, *child, may_stop);
	}
}

bool AggregatesTables(const QueryFacts &facts, LogicalOperator &plan) {
	auto is_live = [](auto &relation) { return relation.numbers.kind == LBX_LIVE; };
	auto aggregates = [](LogicalOperator &op) {
		return op.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY ||
		       op.type == LogicalOperatorType::LOGICAL_DISTINCT || op.type == LogicalOperatorType::LOGICAL_WINDOW;
	};
	return !facts.relations.empty() && std::all_of(facts.relations.begin(), facts.relations.end(), is_live) &&
	       AnyOperator(plan, aggregates);
}

idx_t FactsState::RestrictedCount(ClientContext &context) const {
	vector<std::pair<string, string>> names;
	for (idx_t i = 0; looked_up && i < looked_up->lookups.size(); i++) {
		names.emplace_back(looked_up->lookups[i].schema, looked_up->lookups[i].name);
	}
	return CountRestricted(context, names);
}

} // namespace lbx
