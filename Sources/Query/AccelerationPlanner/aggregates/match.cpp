// Finds the aggregates of a plan, and has each rewritten in the first way that is admitted (rewrite.hpp).
#include "SQL/DuckDBPostgres/dialect.hpp"
#include "SQL/DuckDBPostgres/passes/row_policies.hpp"
#include "aggregate.hpp"
#include "implied_conditions.hpp"
#include "rewrite.hpp"

#include "duckdb/optimizer/cte_inlining.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// The reason that is reported is that of the rewrite without lookups.
RewriteResult Rewrite(Optimizer &optimizer, FactsState &state, LogicalOperator &op, const Path &path,
                      const vector<Bound> &conditions, const Limit &limit) {
	using Lookups = RewriteOptions::Lookups;
	auto attempt = [&](Lookups lookups) {
		auto result = RewriteAggregate(optimizer, state, op, path, conditions, limit, {true, lookups});
		bool may_retry = !result.declined.empty() && result.was_split_exactly && lookups != Lookups::WHERE_NEEDED;
		return may_retry ? RewriteAggregate(optimizer, state, op, path, conditions, limit, {false, lookups}) : result;
	};
	auto is_join = [](auto place) { return (*place)->children.size() > 1; };
	if (state.part == LBX_PLAN_FILTER || std::none_of(path.begin() + 1, path.end(), is_join)) {
		return attempt(Lookups::NONE);
	}
	auto needed = attempt(Lookups::WHERE_NEEDED);
	auto joined = needed.declined.empty() ? needed : attempt(Lookups::NONE);
	auto last = joined.declined.empty() ? joined : attempt(Lookups::ALL);
	return last.declined.empty() ? last : joined;
}

// Each relation as often as the plan scans it, and whether it has a row policy.
void ListScans(ClientContext &context, LogicalOperator &op, std::multimap<string, bool> &scans) {
	if (auto scan = ScanOf(op)) {
		scans.emplace(scan->schema + "." + scan->name, HasRowPolicy(context, *scan));
	}
	for (auto &child : op.children) {
		ListScans(context, *child, scans);
	}
}

// With a second scan the two parts of a statement could mean different ones. And the policy of another relation, or of
// a view, would stay in a template that other users share.
bool IsReusable(ClientContext &context, const FactsState &state, const std::multimap<string, bool> &scans) {
	auto &aggregates = state.facts->aggregates;
	if (aggregates.size() != 1 || !aggregates[0]->lacks_filter || scans.count(aggregates[0]->relation) != 1 ||
	    !state.looked_up) {
		return false;
	}
	vector<std::pair<string, string>> names;
	for (auto &lookup : state.looked_up->lookups) {
		names.emplace_back(lookup.schema, lookup.name);
	}
	return CountRestricted(context, names) == idx_t(scans.find(aggregates[0]->relation)->second);
}

bool Contains(LogicalOperator &op, Op type) {
	return op.type == type ||
	       std::any_of(op.children.begin(), op.children.end(), [&](auto &child) { return Contains(*child, type); });
}

void Match(Optimizer &optimizer, FactsState &state, LogicalOperator &op, const ImpliedConditions &above,
           bool is_distinct, const Limit &limit) {
	bool merges = op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY || (op.type == Op::LOGICAL_PROJECTION && is_distinct);
	bool drops_duplicates =
		op.type == Op::LOGICAL_DISTINCT && op.Cast<LogicalDistinct>().distinct_type == DistinctType::DISTINCT;
	// A correlated subquery reads the few rows that its outer values select.
	for (idx_t i = 0; i < (op.type == Op::LOGICAL_DELIM_JOIN ? 1 : op.children.size()); i++) {
		auto &child = *op.children[i];
		bool needs_conditions =
			!merges && (op.type != Op::LOGICAL_MATERIALIZED_CTE || Contains(child, Op::LOGICAL_AGGREGATE_AND_GROUP_BY));
		Match(optimizer, state, child, needs_conditions ? ConditionsOnChild(op, i, above) : ImpliedConditions(),
		      drops_duplicates, LimitBelow(op, limit));
	}
	auto path = merges ? FindPath(op.children[0]) : Path();
	bool misses_largest = merges && LargestDatasetRows(*op.children[0]) > RowsOf(path);
	if (!path.empty()) {
		vector<Bound> conditions;
		for (auto &condition : ConditionsOnChild(op, 0, above)) {
			conditions.push_back(std::move(condition.expression));
		}
		auto result = Rewrite(optimizer, state, op, path, conditions, limit);
		state.facts->declined = result.declined.empty() ? state.facts->declined : result.declined;
		for (auto branch : result.branches) {
			Match(optimizer, state, *branch, {}, false, {});
		}
	}
	if (misses_largest) {
		state.facts->declined = "a set operation, window, limit or join that partials cannot pass stands between the "
								"aggregate and its largest dataset";
	}
}

} // namespace

void MatchAggregates(Optimizer &optimizer, unique_ptr<LogicalOperator> &plan, FactsState &state) {
	if (DialectState::Of(optimizer.context)->likeness != DialectState().likeness) {
		state.facts->declined = "the session has its own similarity thresholds";
		return;
	}
	if (Contains(*plan, Op::LOGICAL_MATERIALIZED_CTE) && Contains(*plan, Op::LOGICAL_AGGREGATE_AND_GROUP_BY)) {
		plan = CTEInlining(optimizer).Optimize(std::move(plan));
	}
	FoldDatasetBounds(optimizer.context, plan);
	std::multimap<string, bool> scans;
	if (state.part != LBX_PLAN_WHOLE) {
		ListScans(optimizer.context, *plan, scans);
	}
	Match(optimizer, state, *plan, {}, false, {});
	state.facts->is_reusable = IsReusable(optimizer.context, state, scans);
}

} // namespace lbx
