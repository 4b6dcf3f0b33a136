// Finds the aggregates of a plan, and has each rewritten in the first way that is admitted (rewrite.hpp).
#include "SQL/DuckDBPostgres/dialect.hpp"
#include "SQL/DuckDBPostgres/passes/row_policies.hpp"
#include "../rows/rows.hpp"
#include "aggregate.hpp"
#include "implied_conditions.hpp"
#include "rewrite.hpp"

#include "duckdb/optimizer/column_binding_replacer.hpp"
#include "duckdb/optimizer/cte_inlining.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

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
// a view, would stay in a template that other users share. Nor does a split plan follow the tables that it looks up.
bool IsReusable(ClientContext &context, const FactsState &state, const std::multimap<string, bool> &scans) {
	auto &aggregates = state.facts->aggregates;
	if (aggregates.size() != 1 || !aggregates[0]->lacks_filter || !aggregates[0]->table_lookups.empty() ||
	    scans.count(aggregates[0]->relation) != 1 || !state.looked_up) {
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

// The groups and results of a final aggregate, from its rows. `renamed` gets the bindings that this changes.
unique_ptr<LogicalOperator> Finish(Binder &binder, LogicalAggregate &aggregate, vector<ReplacementBinding> &renamed) {
	auto table = binder.GenerateTableIndex();
	auto before = aggregate.GetColumnBindings();
	auto projection = make_uniq<LogicalProjection>(table, std::move(aggregate.groups));
	for (auto &call : aggregate.expressions) {
		projection->expressions.push_back(FinishCall(call->Cast<BoundAggregateExpression>()));
	}
	for (idx_t i = 0; i < before.size(); i++) {
		renamed.emplace_back(before[i], ColumnBinding(table, i));
	}
	projection->children = std::move(aggregate.children);
	return std::move(projection);
}

class Matcher {
public:
	Matcher(Optimizer &optimizer, FactsState &state) : optimizer(optimizer), state(state), search(optimizer, state) {}

	void Run(unique_ptr<LogicalOperator> &plan) {
		Match(*plan, {}, nullptr, {});
		// The parts of a statement must keep their one scan, and a stage was planned whole before it was cut.
		if (state.part == LBX_PLAN_WHOLE && !state.declares &&
		    !optimizer.context.registered_state->Get<StageShards>(StageShards::KEY)) {
			PlanFirstRows(optimizer.binder, search, *plan, [&](LogicalOperator &best) {
				auto path = FindPath(best.children[0]);
				return RewriteAggregate(optimizer, state, search, best, path, {}, {}, {}).declined.empty();
			});
		}
		ColumnBindingReplacer replacer;
		RemoveMerges(plan, replacer.replacement_bindings);
		if (!replacer.replacement_bindings.empty()) {
			replacer.VisitOperator(*plan);
		}
	}

private:
	// The reason that is reported is that of the rewrite without lookups.
	RewriteResult Rewrite(LogicalOperator &op, const Path &path, const vector<Bound> &conditions, const Limit &limit,
	                      bool is_distinct) {
		using Lookups = RewriteOptions::Lookups;
		auto attempt = [&](Lookups lookups) {
			auto result =
				RewriteAggregate(optimizer, state, search, op, path, conditions, limit, {true, lookups, is_distinct});
			bool may_retry = !result.declined.empty() && result.was_split_exactly && lookups != Lookups::WHERE_NEEDED;
			return may_retry ? RewriteAggregate(optimizer, state, search, op, path, conditions, limit,
			                                    {false, lookups, is_distinct})
			                 : result;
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

	// Whether it compares exactly the columns of its projection.
	static bool ComparesAllColumns(LogicalDistinct &distinct) {
		std::set<idx_t> columns;
		for (auto &target : distinct.distinct_targets) {
			columns.insert(ColumnOf(*target) ? ColumnOf(*target)->binding.column_index : SIZE_MAX);
		}
		return !columns.count(SIZE_MAX) && columns.size() == distinct.children[0]->expressions.size();
	}

	// `distinct` is the operator above, if that drops duplicates.
	void Match(LogicalOperator &op, const ImpliedConditions &above, LogicalDistinct *distinct, const Limit &limit) {
		distinct = op.type == Op::LOGICAL_PROJECTION ? distinct : nullptr;
		bool merges = op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY || distinct;
		bool drops_duplicates =
			op.type == Op::LOGICAL_DISTINCT && op.Cast<LogicalDistinct>().distinct_type == DistinctType::DISTINCT;
		// A correlated subquery reads the few rows that its outer values select.
		for (idx_t i = 0; i < (op.type == Op::LOGICAL_DELIM_JOIN ? 1 : op.children.size()); i++) {
			auto &child = *op.children[i];
			bool needs_conditions = !merges && (op.type != Op::LOGICAL_MATERIALIZED_CTE ||
			                                    Contains(child, Op::LOGICAL_AGGREGATE_AND_GROUP_BY));
			Match(child, needs_conditions ? ConditionsOnChild(op, i, above) : ImpliedConditions(),
			      drops_duplicates ? &op.Cast<LogicalDistinct>() : nullptr, LimitBelow(op, limit));
		}
		auto path = merges ? FindPath(op.children[0]) : Path();
		bool misses_largest = merges && LargestDatasetRows(*op.children[0]) > RowsOf(path);
		if (!path.empty()) {
			vector<Bound> conditions;
			for (auto &condition : ConditionsOnChild(op, 0, above)) {
				conditions.push_back(std::move(condition.expression));
			}
			auto result = Rewrite(op, path, conditions, limit, distinct && ComparesAllColumns(*distinct));
			state.facts->declined = result.declined.empty() ? state.facts->declined : result.declined;
			if (result.is_final) {
				needless.insert(distinct ? distinct : &op);
			}
			for (auto branch : result.branches) {
				Match(*branch, {}, nullptr, {});
			}
		}
		if (misses_largest) {
			state.facts->declined =
				"a set operation, window, limit or join that partials cannot pass stands between the "
				"aggregate and its largest dataset";
		}
	}

	// Last, since the rewrites know an aggregate by its operator.
	void RemoveMerges(unique_ptr<LogicalOperator> &plan, vector<ReplacementBinding> &renamed) {
		for (auto &child : plan->children) {
			RemoveMerges(child, renamed);
		}
		if (needless.erase(plan.get())) {
			plan = plan->type == Op::LOGICAL_DISTINCT
			           ? std::move(plan->children[0])
			           : Finish(optimizer.binder, plan->Cast<LogicalAggregate>(), renamed);
		}
	}

	Optimizer &optimizer;
	FactsState &state;
	JoinSearch search;
	// The operators whose input has each of their groups once.
	std::set<LogicalOperator *> needless;
};

} // namespace

void MatchAggregates(Optimizer &optimizer, unique_ptr<LogicalOperator> &plan, FactsState &state) {
	if (DialectState::Of(optimizer.context)->likeness != DialectState().likeness) {
		state.facts->declined = "the session has its own similarity thresholds";
		return;
	}
	if (Contains(*plan, Op::LOGICAL_MATERIALIZED_CTE) &&
	    (Contains(*plan, Op::LOGICAL_AGGREGATE_AND_GROUP_BY) || HasRanking(*plan))) {
		InlinePlainItems(optimizer.binder, plan);
		plan = CTEInlining(optimizer).Optimize(std::move(plan));
	}
	FoldDatasetBounds(optimizer.context, plan);
	std::multimap<string, bool> scans;
	if (state.part != LBX_PLAN_WHOLE) {
		ListScans(optimizer.context, *plan, scans);
	}
	Matcher(optimizer, state).Run(plan);
	state.facts->is_reusable = IsReusable(optimizer.context, state, scans);
}

} // namespace lbx
