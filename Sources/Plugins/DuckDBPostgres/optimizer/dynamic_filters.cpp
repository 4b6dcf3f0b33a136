// A join sends the range of its keys, and ORDER BY with LIMIT its boundary, down to a scan while the query runs. That
// is right only where dropping a row at the scan changes no other row on the way up:
//
//   SELECT … FROM (SELECT * FROM orders ORDER BY at LIMIT 100) JOIN shops USING (shop)     other orders move up
#include "guards.hpp"

#include "duckdb/execution/operator/join/join_filter_pushdown.hpp"
#include "duckdb/optimizer/join_filter_pushdown_optimizer.hpp"
#include "duckdb/planner/filter/dynamic_filter.hpp"

namespace lbx::optimizer {

namespace {

// The operators above a scan, from the lowest up to `top`. False if the scan is not below it.
bool FindPath(LogicalOperator &top, const LogicalGet &scan, vector<LogicalOperator *> &path) {
	for (auto &child : top.children) {
		if (FindPath(*child, scan, path)) {
			path.push_back(&top);
			return true;
		}
	}
	return &top == &scan;
}

// DISTINCT ON loses whole groups if the filtered column is one of its keys. `copies` hold that column.
bool KeepsGroupsWhole(const LogicalDistinct &distinct, const column_binding_set_t &copies) {
	auto is_filtered = [&](auto &key) { return BindingOf(*key) && copies.count(*BindingOf(*key)); };
	return distinct.distinct_type == DistinctType::DISTINCT ||
	       std::any_of(distinct.distinct_targets.begin(), distinct.distinct_targets.end(), is_filtered);
}

bool MayFilterBelow(const vector<LogicalOperator *> &path, ColumnBinding column) {
	column_binding_set_t copies{column};
	for (auto op : path) {
		if (op->type == Op::LOGICAL_LIMIT || op->type == Op::LOGICAL_TOP_N ||
		    (op->type == Op::LOGICAL_DISTINCT && !KeepsGroupsWhole(op->Cast<LogicalDistinct>(), copies))) {
			return false;
		}
		for (idx_t i = 0; op->type == Op::LOGICAL_PROJECTION && i < op->expressions.size(); i++) {
			if (auto source = BindingOf(*op->expressions[i]); source && copies.count(*source)) {
				copies.emplace(op->Cast<LogicalProjection>().table_index, i);
			}
		}
	}
	return true;
}

// Such rows depend on the dropped ones. A join's equality rejects them, but an order may put them first.
bool AddsRowsWithNulls(LogicalOperator *op) {
	if (op->type == Op::LOGICAL_COMPARISON_JOIN) {
		return IsRightOuterJoin(op->Cast<LogicalJoin>().join_type);
	}
	return op->type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY && op->Cast<LogicalAggregate>().grouping_sets.size() > 1;
}

bool MaySendBoundary(LogicalTopN &top) {
	auto &key = *top.orders[0].expression;
	vector<PushdownFilterTarget> targets;
	if (BindingOf(key)) {
		JoinFilterPushdownOptimizer::GetPushdownFilterTargets(*top.children[0], {{*BindingOf(key), key.return_type}},
		                                                      targets);
	}
	return std::all_of(targets.begin(), targets.end(), [&](PushdownFilterTarget &target) {
		vector<LogicalOperator *> path;
		FindPath(*top.children[0], target.get, path);
		return MayFilterBelow(path, target.columns[0].probe_column_index) &&
		       std::none_of(path.begin(), path.end(), AddsRowsWithNulls);
	});
}

bool MaySendKeys(LogicalOperator &probe_side, const JoinFilterPushdownFilter &filter) {
	return AnyOperator(probe_side, [&](LogicalOperator &op) {
		if (op.type != Op::LOGICAL_GET || op.Cast<LogicalGet>().dynamic_filters != filter.dynamic_filters) {
			return false;
		}
		vector<LogicalOperator *> path;
		FindPath(probe_side, op.Cast<LogicalGet>(), path);
		return std::all_of(filter.columns.begin(), filter.columns.end(),
		                   [&](auto &column) { return MayFilterBelow(path, column.probe_column_index); });
	});
}

} // namespace

void GuardJoinFilters(Optimization &run, RuleBody *rule) {
	rule(run);
	RemoveWrongJoinFilters(*run.plan);
}

void RemoveWrongJoinFilters(LogicalOperator &plan) {
	EachOperator(plan, [](LogicalOperator &op) {
		if (op.type == Op::LOGICAL_COMPARISON_JOIN && op.Cast<LogicalComparisonJoin>().filter_pushdown) {
			auto &filters = op.Cast<LogicalComparisonJoin>().filter_pushdown->probe_info;
			auto is_wrong = [&](auto &filter) { return !MaySendKeys(*op.children[0], filter); };
			filters.erase(std::remove_if(filters.begin(), filters.end(), is_wrong), filters.end());
		}
	});
}

void GuardTopN(Optimization &run, RuleBody *rule) {
	if (!Contains(*run.plan, {Op::LOGICAL_LIMIT, Op::LOGICAL_TOP_N})) {
		return;
	}
	// 1. The operators are made while no scan takes a filter.
	vector<LogicalGet *> scans;
	EachOperator(*run.plan, [&](LogicalOperator &op) {
		if (op.type == Op::LOGICAL_GET && std::exchange(op.Cast<LogicalGet>().function.filter_pushdown, false)) {
			scans.push_back(&op.Cast<LogicalGet>());
		}
	});
	rule(run);
	for (auto scan : scans) {
		scan->function.filter_pushdown = true;
	}
	// 2. The rule sends a boundary from each operator that seems to have none yet.
	vector<LogicalTopN *> held_back;
	EachOperator(*run.plan, [&](LogicalOperator &op) {
		auto top = op.type == Op::LOGICAL_TOP_N ? &op.Cast<LogicalTopN>() : nullptr;
		if (top && !top->dynamic_filter && !MaySendBoundary(*top)) {
			top->dynamic_filter = make_shared_ptr<DynamicFilterData>();
			held_back.push_back(top);
		}
	});
	rule(run);
	for (auto top : held_back) {
		top->dynamic_filter = nullptr;
	}
}

} // namespace lbx::optimizer
