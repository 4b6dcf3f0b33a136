// Finds the aggregates of a plan, and has each rewritten in the first way that is admitted (rewrite.hpp).
#include "SQL/DuckDBPostgres/dialect.hpp"
#include "SQL/DuckDBPostgres/passes/row_policies.hpp"
#include "../rows/rows.hpp"
#include "aggregate.hpp"
#include "obstacles.hpp"
#include "properties.hpp"
#include "rewrite.hpp"

#include "duckdb/optimizer/column_binding_replacer.hpp"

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
	    scans.count(aggregates[0]->relation) != 1 || !state.looked_up || state.facts->has_moved_conditions) {
		return false;
	}
	vector<std::pair<string, string>> names;
	for (auto &lookup : state.looked_up->lookups) {
		names.emplace_back(lookup.schema, lookup.name);
	}
	return CountRestricted(context, names) == idx_t(scans.find(aggregates[0]->relation)->second);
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
	Matcher(Optimizer &optimizer, FactsState &state, RuleContext &rules)
		: optimizer(optimizer), state(state), search(optimizer, state, rules.root) {
		search.rank_conditions = std::move(rules.rank_conditions);
	}

	void Run() {
		auto &plan = search.root;
		Match(*plan, nullptr, {});
		PlanRanking(search, state, plan);
		PlanTimeOrder(search, state, plan);
		ColumnBindingReplacer replacer;
		RemoveMerges(plan, replacer.replacement_bindings);
		if (!replacer.replacement_bindings.empty()) {
			replacer.VisitOperator(*plan);
		}
		obstacles.Report(optimizer.context, *plan, *state.facts);
	}

private:
	// The reason that is reported is that of the rewrite without lookups.
	RewriteResult Rewrite(LogicalOperator &op, const Path &path, const Limit &limit, RewriteOptions options) {
		using Lookups = RewriteOptions::Lookups;
		auto run = [&] { return RewriteAggregate(optimizer, state, search, op, path, limit, options); };
		auto attempt = [&](Lookups lookups) {
			std::tie(options.may_split_exactly, options.lookups) = std::tuple(true, lookups);
			auto result = run();
			if (result.cause == DeclineCause::READS_PARTNERS && std::exchange(options.ignores_duplicates, false)) {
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
		if (joined.declined.empty() && needed.cause == DeclineCause::SMALL_DIMENSIONS) {
			NoteRewrite(optimizer.context, "join index", needed.declined);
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

	// A correlated subquery reads the few rows that its outer values select. Its partials would be those of all rows,
	// so they must be few, as days are.
	void MatchCorrelated(LogicalPlan &plan) {
		if (!Contains(*plan, Op::LOGICAL_DELIM_GET)) {
			Match(*plan, nullptr, {});
			return PlanRanking(search, state, plan);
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
		PlanRanking(search, state, plan);
	}

	RewriteResult MatchPath(LogicalOperator &op, const Path &path, const Limit &limit, RewriteOptions options) {
		obstacles.NoteAggregate(*op.children[0], path);
		auto result = path.empty() ? RewriteResult() : Rewrite(op, path, limit, options);
		if (!result.declined.empty()) {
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
			PlanRanking(search, state, child);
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
		if ((path.empty() || !result.declined.empty()) && search.may_derive && !state.facts->aggregates.empty()) {
			options.is_derived = true;
			path = FindDerivedPath(search, op.children[0]);
			result = path.empty() ? result : Rewrite(op, path, limit, options);
			if (!path.empty() && !result.declined.empty()) {
				NoteRewrite(optimizer.context, "aggregate of a derived relation", result.declined);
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
	// The operators whose input has each of their groups once.
	std::set<LogicalOperator *> needless;
};

} // namespace

void MatchAggregates(Optimizer &optimizer, unique_ptr<LogicalOperator> &plan, FactsState &state) {
	if (DialectState::Of(optimizer.context)->likeness != DialectState(nullptr).likeness) {
		state.facts->declined = "the session has its own similarity thresholds";
		return;
	}
	RuleContext rules(optimizer.binder, state, plan);
	rules.optimizer = &optimizer;
	ApplyRules(rules, RulePhase::TRANSLATED);
	std::multimap<string, bool> scans;
	if (state.part != LBX_PLAN_WHOLE) {
		ListScans(optimizer.context, *plan, scans);
	}
	Matcher(optimizer, state, rules).Run();
	state.facts->is_reusable = IsReusable(optimizer.context, state, scans);
}

} // namespace lbx
