// Finds the aggregates of a plan, and has each rewritten in the first way that is admitted (rewrite.hpp).
#include "../id_plans/placement.hpp"
#include "Plugins/DuckDBPostgres/dialect.hpp"
#include "Plugins/DuckDBPostgres/passes/row_policies.hpp"
#include "../narrow/key_sets.hpp"
#include "../rows/rows.hpp"
#include "Plugins/DuckDBPostgres/optimizer/optimizer.hpp"
#include "Plugins/AccelerationBasics/terms/aggregate.hpp"
#include "../joins/scan_obstacles.hpp"
#include "Plugins/AccelerationBasics/plan/properties.hpp"
#include "../aggregates/rewrite.hpp"

#include "duckdb/optimizer/column_binding_replacer.hpp"
#include "../slots/slots.hpp"
#include "optimizer_runs.hpp"
#include "rewrites.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// With a second scan the two parts of a statement could mean different ones. And the policy of another relation, or of
// a view, would stay in a template that other users share.
bool IsReusable(ClientContext &context, const FactsState &state, const std::multimap<string, bool> &scans) {
	auto &aggregates = state.facts->aggregates;
	if (aggregates.size() != 1 || !aggregates[0]->lacks_filter || aggregates[0]->RunsWhole() ||
	    scans.count(aggregates[0]->relation) != 1 || !state.looked_up || state.facts->has_moved_conditions) {
		return false;
	}
	return state.RestrictedCount(context) == idx_t(scans.find(aggregates[0]->relation)->second);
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

using Lookups = RewriteOptions::Lookups;

struct Strategy {
	Lookups lookups;
	enum Variant {
		// The groups may be taken as they are, and where duplicates do not count a join need not be to-one.
		WIDEST,
		// After an attempt that had to read the columns of such a join.
		TO_ONE_JOINS,
		// After an attempt that took the groups as they are.
		MERGED_GROUPS
	} variant;

	bool Fits(bool has_joins, bool is_derived, const RewriteResult &last) const {
		if (has_joins ? is_derived && lookups != Lookups::ALL : lookups != Lookups::NONE) {
			return false;
		}
		return variant == WIDEST || (variant == TO_ONE_JOINS ? last.declined.kind == Obstacle::READS_PARTNERS
		                                                     : last.was_split_exactly && !is_derived);
	}
};

// An aggregate is rewritten by the first that fits and is not declined.
// clang-format off
constexpr Strategy STRATEGIES[] = {
	{Lookups::WHERE_NEEDED, Strategy::WIDEST},
	{Lookups::WHERE_NEEDED, Strategy::TO_ONE_JOINS},
	{Lookups::NONE,         Strategy::WIDEST},
	{Lookups::NONE,         Strategy::MERGED_GROUPS},
	{Lookups::ALL,          Strategy::WIDEST},
	{Lookups::ALL,          Strategy::TO_ONE_JOINS},
	{Lookups::ALL,          Strategy::MERGED_GROUPS},
};
// clang-format on

class Matcher {
public:
	Matcher(Optimizer &optimizer, FactsState &state, RuleContext &rules)
		: optimizer(optimizer), state(state), search(optimizer, state, rules.root) {
		search.rank_conditions = std::move(rules.rank_conditions);
	}

	void Run() {
		auto &plan = search.root;
		FindNarrowedScans();
		ids::Placement id_plans(search, state, reach);
		id_plans.Place();
		Match(*plan, nullptr, {});
		Rank(plan);
		ColumnBindingReplacer replacer;
		RemoveMerges(plan, replacer.replacement_bindings);
		if (!replacer.replacement_bindings.empty()) {
			replacer.VisitOperator(*plan);
		}
		id_plans.CollectInputs();
		obstacles.Report(optimizer.context, *plan, *state.facts);
	}

private:
	// A partial or a kernel would take such a scan out of its key sets' reach.
	void FindNarrowedScans() {
		auto &context = optimizer.context;
		if (!search.is_whole || !state.IsEnabled(KEY_SETS) || state.facts->HasRowsElsewhere()) {
			return;
		}
		reach = EstimateKeySets(context, state.options, search.root);
		if (!reach.narrowed.empty()) {
			// Each would scan the relation a second time, where no key set reaches it.
			SkipOptimizerRules(context, {OptimizerType::LATE_MATERIALIZATION, OptimizerType::TOP_N_WINDOW_ELIMINATION,
			                             OptimizerType::WINDOW_SELF_JOIN});
		}
	}

	// Whether key sets spare more of its rows than its other scans give. A fast path could take the place of the join
	// that has those keys.
	bool IsNarrowed(LogicalOperator &op) const {
		double spared = 0, others = 0;
		for (auto table : reach.narrowed.empty() ? TableSet() : DefinedTables(op)) {
			if (auto scan = reach.scans.find(table); scan != reach.scans.end()) {
				reach.narrowed.count(table) ? spared += scan->second.relation_rows : others += scan->second.rows;
			}
		}
		return spared > others;
	}

	void Rank(LogicalPlan &plan) {
		if (!IsNarrowed(*plan)) {
			PlanRanking(search, state, plan);
		}
	}

	// Reports the obstacle of the strategy that came furthest.
	RewriteResult Rewrite(LogicalOperator &op, const Path &path, const Limit &limit, RewriteOptions options) {
		auto is_join = [](auto place) { return (*place)->children.size() > 1; };
		bool has_joins = state.part != LBX_PLAN_FILTER && std::any_of(path.begin() + 1, path.end(), is_join);
		RewriteResult last;
		Obstacle furthest;
		bool has_small_dimensions = false;
		for (auto &strategy : STRATEGIES) {
			if (!strategy.Fits(has_joins, options.is_derived, last)) {
				continue;
			}
			options.lookups = strategy.lookups;
			options.may_split_exactly = strategy.variant != Strategy::MERGED_GROUPS;
			options.ignores_duplicates &= strategy.variant != Strategy::TO_ONE_JOINS;
			last = RewriteAggregate(optimizer, state, search, op, path, limit, options);
			if (!last.declined) {
				if (has_small_dimensions && strategy.lookups == Lookups::NONE) {
					NoteRewrite(optimizer.context, parts::JOIN_INDEX, Obstacle::SMALL_DIMENSIONS);
				}
				return last;
			}
			has_small_dimensions |= last.declined.kind == Obstacle::SMALL_DIMENSIONS;
			furthest = last.declined.kind > furthest.kind ? last.declined : furthest;
		}
		return {furthest};
	}

	// Whether it compares exactly the columns of its projection.
	static bool ComparesAllColumns(LogicalDistinct &distinct) {
		std::set<idx_t> columns;
		for (auto &target : distinct.distinct_targets) {
			columns.insert(ColumnOf(*target) ? ColumnOf(*target)->binding.column_index : SIZE_MAX);
		}
		return !columns.count(SIZE_MAX) && columns.size() == distinct.children[0]->expressions.size();
	}

	// A correlated subquery reads the few rows that its outer values select. Its partials would be those of all rows,
	// so they must be few, as days are.
	void MatchCorrelated(LogicalPlan &plan) {
		if (!Contains(*plan, Op::LOGICAL_DELIM_GET)) {
			Match(*plan, nullptr, {});
			return Rank(plan);
		}
		for (auto &child : plan->children) {
			MatchCorrelated(child);
		}
		if (plan->type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY && search.is_whole) {
			RewriteOptions options;
			options.groups_max = state.options.merged_groups_max;
			bool may_derive = std::exchange(search.may_derive, false);
			if (auto path = FindPath(plan->children[0]); !path.empty() && ScanOf(**path[0])) {
				MatchPath(*plan, path, {}, options);
			}
			search.may_derive = may_derive;
		}
		Rank(plan);
	}

	RewriteResult MatchPath(LogicalOperator &op, const Path &path, const Limit &limit, RewriteOptions options) {
		obstacles.NoteAggregate(*op.children[0], path);
		auto result = path.empty()     ? RewriteResult()
		              : IsNarrowed(op) ? RewriteResult{Obstacle::NARROWED}
		                               : Rewrite(op, path, limit, options);
		if (result.declined) {
			obstacles.NoteDeclined(path, result.declined);
		}
		return result;
	}

	void MatchInputs(LogicalOperator &op, const Limit &limit) {
		bool drops_duplicates =
			op.type == Op::LOGICAL_DISTINCT && op.Cast<LogicalDistinct>().distinct_type == DistinctType::DISTINCT;
		// A recursive query starts its operators again in each round.
		bool may_derive = std::exchange(search.may_derive, search.may_derive && op.type != Op::LOGICAL_RECURSIVE_CTE);
		for (idx_t i = 0; i < op.children.size(); i++) {
			auto &child = op.children[i];
			if (op.type == Op::LOGICAL_DELIM_JOIN && i > 0) {
				MatchCorrelated(child);
				continue;
			}
			Match(*child, drops_duplicates ? &op.Cast<LogicalDistinct>() : nullptr, LimitBelow(op, limit));
			Rank(child);
			if (op.type == Op::LOGICAL_MATERIALIZED_CTE) {
				search.items[op.Cast<LogicalCTE>().table_index] = &op;
			}
		}
		search.may_derive = may_derive;
	}

	// `distinct` is the operator above, if that drops duplicates.
	void Match(LogicalOperator &op, LogicalDistinct *distinct, const Limit &limit) {
		distinct = op.type == Op::LOGICAL_PROJECTION ? distinct : nullptr;
		bool merges = op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY || distinct;
		MatchInputs(op, limit);
		if (!merges) {
			return;
		}
		auto path = FindPath(op.children[0]);
		auto ignores_duplicates = [](const Bound &call) { return PropertiesOf(*call).ignores_duplicates; };
		RewriteOptions options;
		options.is_distinct = distinct && ComparesAllColumns(*distinct);
		options.ignores_duplicates =
			options.is_distinct ||
			(!distinct && std::all_of(op.expressions.begin(), op.expressions.end(), ignores_duplicates));
		auto result = MatchPath(op, path, limit, options);
		// A failed statement is tried again without acceleration only if it has an aggregate over epochs.
		if ((path.empty() || result.declined) && search.may_derive && !state.facts->aggregates.empty() &&
		    !IsNarrowed(op)) {
			options.is_derived = true;
			path = FindDerivedPath(search, op.children[0]);
			result = path.empty() ? result : Rewrite(op, path, limit, options);
			if (!path.empty() && result.declined) {
				NoteRewrite(optimizer.context, parts::DERIVED_AGGREGATE, result.declined);
			}
		}
		if (result.is_final) {
			needless.insert(distinct ? distinct : &op);
		}
		for (auto branch : result.branches) {
			Match(*branch, nullptr, {});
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
	ScanObstacles obstacles;
	KeySetReach reach;
	// The operators whose input has each of their groups once.
	std::set<LogicalOperator *> needless;
};

} // namespace

void MatchFastPaths(RuleContext &rules) {
	auto &state = rules.state;
	// The values serve for estimates. Whatever else depends on them is a template, and is made again for each run.
	auto slots = Slots::BeingPlanned();
	if (IsSmallPlan()) {
		return;
	} else if (slots) {
		FoldSlots(rules);
		slots->Reveal(rules.context, *rules.root);
	}
	// Each relation as often as the plan scans it, and whether it has a row policy.
	std::multimap<string, bool> scans;
	EachOperator(*rules.root, [&](LogicalOperator &op) {
		if (auto scan = state.part == LBX_PLAN_WHOLE ? nullptr : ScanOf(op)) {
			scans.emplace(scan->schema + "." + scan->name, HasRowPolicy(rules.context, *scan));
		}
	});
	Matcher(*rules.optimizer, state, rules).Run();
	if (slots) {
		slots->Hide();
	}
	state.facts->is_reusable = IsReusable(rules.context, state, scans);
}

} // namespace lbx
