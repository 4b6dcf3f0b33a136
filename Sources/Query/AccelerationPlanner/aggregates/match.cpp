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
// a view, would stay in a template that other users share.
bool IsReusable(ClientContext &context, const FactsState &state, const std::multimap<string, bool> &scans) {
	auto &aggregates = state.facts->aggregates;
	if (aggregates.size() != 1 || !aggregates[0]->lacks_filter || aggregates[0]->RunsWhole() ||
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
	Matcher(Optimizer &optimizer, FactsState &state, LogicalPlan &plan)
		: optimizer(optimizer), state(state), search(optimizer, state, plan) {}

	void Run() {
		auto &plan = search.root;
		Match(*plan, {}, nullptr, {});
		PlanRanking(search, state, plan, {});
		PlanTimeOrder(search, state, plan);
		ColumnBindingReplacer replacer;
		RemoveMerges(plan, replacer.replacement_bindings);
		if (!replacer.replacement_bindings.empty()) {
			replacer.VisitOperator(*plan);
		}
	}

private:
	// The reason that is reported is that of the rewrite without lookups.
	RewriteResult Rewrite(LogicalOperator &op, const Path &path, const vector<Bound> &conditions, const Limit &limit,
	                      RewriteOptions options) {
		using Lookups = RewriteOptions::Lookups;
		auto run = [&] { return RewriteAggregate(optimizer, state, search, op, path, conditions, limit, options); };
		auto attempt = [&](Lookups lookups) {
			std::tie(options.may_split_exactly, options.lookups) = std::tuple(true, lookups);
			auto result = run();
			if (result.declined == JoinTree::READS_PARTNERS && std::exchange(options.ignores_duplicates, false)) {
				result = run();
			}
			options.may_split_exactly = false;
			bool may_retry = !result.declined.empty() && result.was_split_exactly && lookups != Lookups::WHERE_NEEDED;
			return may_retry && !options.is_derived ? run() : result;
		};
		auto is_join = [](auto place) { return (*place)->children.size() > 1; };
		if (state.part == LBX_PLAN_FILTER || std::none_of(path.begin() + 1, path.end(), is_join)) {
			return attempt(Lookups::NONE);
		}
		if (options.is_derived) {
			return attempt(Lookups::ALL);
		}
		auto needed = attempt(Lookups::WHERE_NEEDED);
		auto joined = needed.declined.empty() ? needed : attempt(Lookups::NONE);
		if (joined.declined.empty() && needed.declined == SMALL_DIMENSIONS) {
			NoteRewrite(optimizer.context, "join index", SMALL_DIMENSIONS);
		}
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

	static bool IgnoresDuplicates(const Bound &expression) {
		static const unordered_set<string> of_distinct_values{"min", "max", "bool_and", "bool_or"};
		auto &call = expression->Cast<BoundAggregateExpression>();
		return call.IsDistinct() || (of_distinct_values.count(call.function.name) && call.children.size() == 1);
	}

	// A correlated subquery reads the few rows that its outer values select, so its aggregates are left alone.
	void MatchRankings(LogicalPlan &plan, const ImpliedConditions &above) {
		for (idx_t i = 0; i < plan->children.size(); i++) {
			if (HasRanking(*plan->children[i])) {
				bool is_definition = plan->type == Op::LOGICAL_MATERIALIZED_CTE && i == 0;
				MatchRankings(plan->children[i],
				              is_definition ? ImpliedConditions() : ConditionsOnChild(*plan, i, above));
			}
		}
		PlanRanking(search, state, plan, above);
	}

	void MatchInputs(LogicalOperator &op, const ImpliedConditions &above, bool merges, const Limit &limit) {
		bool drops_duplicates =
			op.type == Op::LOGICAL_DISTINCT && op.Cast<LogicalDistinct>().distinct_type == DistinctType::DISTINCT;
		// A recursive query starts its operators again in each round.
		bool may_derive = std::exchange(search.may_derive, search.may_derive && op.type != Op::LOGICAL_RECURSIVE_CTE);
		for (idx_t i = 0; i < op.children.size(); i++) {
			auto &child = op.children[i];
			if (op.type == Op::LOGICAL_DELIM_JOIN && i > 0) {
				MatchRankings(child, {});
				continue;
			}
			bool needs_conditions = !merges && (op.type != Op::LOGICAL_MATERIALIZED_CTE || HasRanking(*child) ||
			                                    Contains(*child, Op::LOGICAL_AGGREGATE_AND_GROUP_BY));
			auto below = needs_conditions ? ConditionsOnChild(op, i, above) : ImpliedConditions();
			Match(*child, below, drops_duplicates ? &op.Cast<LogicalDistinct>() : nullptr, LimitBelow(op, limit));
			PlanRanking(search, state, child, below);
			if (op.type == Op::LOGICAL_MATERIALIZED_CTE) {
				search.items[op.Cast<LogicalCTE>().table_index] = &op;
			}
		}
		search.may_derive = may_derive;
	}

	// `distinct` is the operator above, if that drops duplicates.
	void Match(LogicalOperator &op, const ImpliedConditions &above, LogicalDistinct *distinct, const Limit &limit) {
		distinct = op.type == Op::LOGICAL_PROJECTION ? distinct : nullptr;
		bool merges = op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY || distinct;
		MatchInputs(op, above, merges, limit);
		if (!merges) {
			return;
		}
		auto path = FindPath(op.children[0]);
		bool misses_largest = LargestDatasetRows(*op.children[0]) > RowsOf(path);
		vector<Bound> conditions;
		for (auto &condition : ConditionsOnChild(op, 0, above)) {
			conditions.push_back(std::move(condition.expression));
		}
		RewriteOptions options;
		options.is_distinct = distinct && ComparesAllColumns(*distinct);
		options.ignores_duplicates =
			options.is_distinct ||
			(!distinct && std::all_of(op.expressions.begin(), op.expressions.end(), IgnoresDuplicates));
		auto result = path.empty() ? RewriteResult() : Rewrite(op, path, conditions, limit, options);
		state.facts->declined = result.declined.empty() ? state.facts->declined : result.declined;
		// A failed statement is tried again without acceleration only if it has an aggregate over epochs.
		if ((path.empty() || !result.declined.empty()) && search.may_derive && !state.facts->aggregates.empty()) {
			options.is_derived = true;
			path = FindDerivedPath(search, op.children[0]);
			result = path.empty() ? result : Rewrite(op, path, conditions, limit, options);
			if (!path.empty() && !result.declined.empty()) {
				NoteRewrite(optimizer.context, "aggregate of a derived relation", result.declined);
			}
		}
		if (result.is_final) {
			needless.insert(distinct ? distinct : &op);
		}
		for (auto branch : result.branches) {
			Match(*branch, {}, nullptr, {});
		}
		if (misses_largest && LargestDatasetRows(*op.children[0]) > 0) {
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
	if (DialectState::Of(optimizer.context)->likeness != DialectState(nullptr).likeness) {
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
	Matcher(optimizer, state, plan).Run();
	state.facts->is_reusable = IsReusable(optimizer.context, state, scans);
}

} // namespace lbx
