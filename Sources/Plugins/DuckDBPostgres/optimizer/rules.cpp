// The order of DuckDB's rules, which is that of Optimizer::RunBuiltInOptimizers, and the few of them that the reference
// mode keeps.
#include "../functions/long_calls.hpp"
#include "../functions/types/long_lists.hpp"
#include "../passes/passes.hpp"
#include "Plugins/DuckDBScan/heap.hpp"
#include "Plugins/DuckDBScan/scan_keys.hpp"
#include "guards.hpp"
#include "index_keys.hpp"
#include "many_joins.hpp"
#include "open_parameters.hpp"
#include "rule_watcher.hpp"

#include "duckdb/main/client_config.hpp"
#include "duckdb/main/client_context_state.hpp"
#include "duckdb/main/config.hpp"
#include "duckdb/optimizer/build_probe_side_optimizer.hpp"
#include "duckdb/optimizer/column_lifetime_analyzer.hpp"
#include "duckdb/optimizer/common_aggregate_optimizer.hpp"
#include "duckdb/optimizer/common_subplan_optimizer.hpp"
#include "duckdb/optimizer/cse_optimizer.hpp"
#include "duckdb/optimizer/cte_filter_pusher.hpp"
#include "duckdb/optimizer/cte_inlining.hpp"
#include "duckdb/optimizer/deliminator.hpp"
#include "duckdb/optimizer/empty_result_pullup.hpp"
#include "duckdb/optimizer/expression_heuristics.hpp"
#include "duckdb/optimizer/filter_pullup.hpp"
#include "duckdb/optimizer/filter_pushdown.hpp"
#include "duckdb/optimizer/in_clause_rewriter.hpp"
#include "duckdb/optimizer/join_elimination.hpp"
#include "duckdb/optimizer/join_filter_pushdown_optimizer.hpp"
#include "duckdb/optimizer/join_order/join_order_optimizer.hpp"
#include "duckdb/optimizer/late_materialization.hpp"
#include "duckdb/optimizer/limit_pushdown.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/optimizer/regex_range_filter.hpp"
#include "duckdb/optimizer/remove_duplicate_groups.hpp"
#include "duckdb/optimizer/remove_unused_columns.hpp"
#include "duckdb/optimizer/row_group_pruner.hpp"
#include "duckdb/optimizer/rule/distributivity.hpp"
#include "duckdb/optimizer/sampling_pushdown.hpp"
#include "duckdb/optimizer/statistics_propagator.hpp"
#include "duckdb/optimizer/sum_rewriter.hpp"
#include "duckdb/optimizer/topn_optimizer.hpp"
#include "duckdb/optimizer/topn_window_elimination.hpp"
#include "duckdb/optimizer/unnest_rewriter.hpp"
#include "duckdb/optimizer/window_self_join.hpp"

namespace lbx::optimizer {

namespace {

using Type = OptimizerType;

// Rules differ in what they are made from, and in how they are called.
template <class Rule>
Rule MakeRule(Optimizer &optimizer) {
	if constexpr (std::is_constructible_v<Rule, Optimizer &>) {
		return Rule(optimizer);
	} else if constexpr (std::is_constructible_v<Rule, ClientContext &>) {
		return Rule(optimizer.context);
	} else if constexpr (std::is_constructible_v<Rule, Binder &>) {
		return Rule(optimizer.binder);
	} else {
		return Rule();
	}
}

template <class Rule>
void Optimize(Optimization &run) {
	run.plan = MakeRule<Rule>(run.optimizer).Optimize(std::move(run.plan));
}

template <class Rule>
void Rewrite(Optimization &run) {
	run.plan = MakeRule<Rule>(run.optimizer).Rewrite(std::move(run.plan));
}

template <class Rule>
void Visit(Optimization &run) {
	MakeRule<Rule>(run.optimizer).VisitOperator(*run.plan);
}

void RewriteExpressions(Optimization &run) {
	run.optimizer.rewriter.VisitOperator(*run.plan);
}

void RewriteSums(Optimization &run) {
	SumRewriterOptimizer(run.optimizer).Optimize(run.plan);
}

void PushFilters(Optimization &run) {
	FilterPushdown pushdown(run.optimizer);
	unordered_set<idx_t> shown_tables;
	pushdown.CheckMarkToSemi(*run.plan, shown_tables);
	run.plan = pushdown.Rewrite(std::move(run.plan));
}

void RewriteInClauses(Optimization &run) {
	run.plan = InClauseRewriter(run.optimizer.context, run.optimizer).Rewrite(std::move(run.plan));
}

void DropColumnsEarly(Optimization &run) {
	ColumnLifetimeAnalyzer(run.optimizer, *run.plan, true).VisitOperator(*run.plan);
}

void ChooseBuildSides(Optimization &run) {
	BuildProbeSideOptimizer(run.optimizer.context, *run.plan).VisitOperator(*run.plan);
}

void PropagateStatistics(Optimization &run) {
	StatisticsPropagator propagator(run.optimizer, *run.plan);
	propagator.PropagateStatistics(run.plan);
	run.statistics = propagator.GetStatisticsMap();
}

void EliminateTopNWindows(Optimization &run) {
	TopNWindowElimination rule(run.optimizer.context, run.optimizer, &run.statistics);
	run.plan = rule.Optimize(std::move(run.plan));
}

struct Step {
	Step(Type type, RuleBody *body) : type(type), body(body), guard(GuardOf(OptimizerTypeToString(type))) {}

	void Run(Optimization &run) const {
		if (run.optimizer.context.IsInterrupted()) {
			throw InterruptException();
		}
		guard ? guard(run, body) : body(run);
	}

	Type type;
	RuleBody *body;
	GuardBody *guard;
};

const std::vector<Step> &Steps() {
	// Never destroyed: statements read it while the process exits.
	static const auto steps = new std::vector<Step>{
		{Type::EXPRESSION_REWRITER, RewriteExpressions},
		{Type::CTE_INLINING, Optimize<CTEInlining>},
		{Type::SUM_REWRITER, RewriteSums},
		{Type::FILTER_PULLUP, Rewrite<FilterPullup>},
		{Type::FILTER_PUSHDOWN, PushFilters},
		{Type::CTE_FILTER_PUSHER, Optimize<CTEFilterPusher>},
		{Type::REGEX_RANGE, Rewrite<RegexRangeFilter>},
		{Type::IN_CLAUSE, RewriteInClauses},
		{Type::DELIMINATOR, Optimize<Deliminator>},
		{Type::CTE_INLINING, Optimize<CTEInlining>},
		{Type::EMPTY_RESULT_PULLUP, Optimize<EmptyResultPullup>},
		{Type::WINDOW_SELF_JOIN, Optimize<WindowSelfJoinOptimizer>},
		{Type::JOIN_ORDER, Optimize<JoinOrderOptimizer>},
		{Type::JOIN_ELIMINATION, Optimize<JoinElimination>},
		{Type::UNNEST_REWRITER, Optimize<UnnestRewriter>},
		{Type::UNUSED_COLUMNS, Visit<RemoveUnusedColumns>},
		{Type::DUPLICATE_GROUPS, Visit<RemoveDuplicateGroups>},
		{Type::COMMON_SUBEXPRESSIONS, Visit<CommonSubExpressionOptimizer>},
		{Type::COLUMN_LIFETIME, DropColumnsEarly},
		{Type::BUILD_SIDE_PROBE_SIDE, ChooseBuildSides},
		{Type::COMMON_SUBPLAN, Optimize<CommonSubplanOptimizer>},
		{Type::LIMIT_PUSHDOWN, Optimize<LimitPushdown>},
		{Type::ROW_GROUP_PRUNER, Optimize<RowGroupPruner>},
		{Type::SAMPLING_PUSHDOWN, Optimize<SamplingPushdown>},
		{Type::TOP_N, Optimize<TopN>},
		{Type::LATE_MATERIALIZATION, Optimize<LateMaterialization>},
		{Type::STATISTICS_PROPAGATION, PropagateStatistics},
		{Type::TOP_N_WINDOW_ELIMINATION, EliminateTopNWindows},
		{Type::COMMON_AGGREGATE, Visit<CommonAggregateOptimizer>},
		{Type::COLUMN_LIFETIME, DropColumnsEarly},
		{Type::REORDER_FILTER, Rewrite<ExpressionHeuristics>},
		{Type::JOIN_FILTER_PUSHDOWN, Visit<JoinFilterPushdownOptimizer>},
	};
	return *steps;
}

const Step &StepOf(Type type) {
	auto found = std::find_if(Steps().begin(), Steps().end(), [&](auto &step) { return step.type == type; });
	if (found == Steps().end()) {
		throw InternalException("%s is no rule that can run alone", OptimizerTypeToString(type));
	}
	return *found;
}

// An estimate of the rows of a plan that runs as it is written. `largest` is the most of any operator so far.
double RowsAsWritten(ClientContext &context, LogicalOperator &op, double &largest) {
	bool compares_all_pairs = op.type == Op::LOGICAL_CROSS_PRODUCT || op.type == Op::LOGICAL_ANY_JOIN;
	bool reads_earlier_rows = op.type == Op::LOGICAL_DELIM_GET || op.type == Op::LOGICAL_CTE_REF;
	double rows = reads_earlier_rows ? largest : op.type == Op::LOGICAL_GET ? op.EstimateCardinality(context) : 1;
	for (auto &child : op.children) {
		auto input = RowsAsWritten(context, *child, largest);
		rows = compares_all_pairs ? rows * input : MaxValue(rows, input);
	}
	largest = MaxValue(largest, rows);
	return rows;
}

// A plan over few rows runs as it is written. A larger one gets its joins, and reads no more than it needs.
void RunReferenceRules(Optimization &run) {
	constexpr double ROWS_AS_WRITTEN_MAX = 1'000'000;
	// An endless recursion ends at its reader's LIMIT only if it is not materialized first.
	if (Contains(*run.plan, {Op::LOGICAL_RECURSIVE_CTE})) {
		StepOf(Type::CTE_INLINING).Run(run);
	}
	double largest = 1;
	RowsAsWritten(run.optimizer.context, *run.plan, largest);
	if (largest <= ROWS_AS_WRITTEN_MAX) {
		// A function in FROM must not see the rows that WHERE rejects (passes/guards.cpp).
		if (AnyOperator(*run.plan, MultipliesRows)) {
			StepOf(Type::FILTER_PUSHDOWN).Run(run);
		}
		return;
	}
	// A join's key may be written in each branch of an OR.
	ExpressionRewriter rewriter(run.optimizer.context);
	rewriter.rules.push_back(make_uniq<DistributivityRule>(rewriter));
	rewriter.VisitOperator(*run.plan);
	StepOf(Type::FILTER_PUSHDOWN).Run(run);
	if (Contains(*run.plan, {Op::LOGICAL_CROSS_PRODUCT})) {
		StepOf(Type::JOIN_ORDER).Run(run);
	}
	StepOf(Type::UNUSED_COLUMNS).Run(run);
}

struct SkippedRules final : ClientContextState {
	static constexpr const char *KEY = "lbx_skipped_rules";
	std::set<Type> rules;
};

bool NeedsNoRules(const LogicalOperator &plan) {
	static constexpr Op COMMANDS[] = {Op::LOGICAL_TRANSACTION,
	                                  Op::LOGICAL_PRAGMA,
	                                  Op::LOGICAL_SET,
	                                  Op::LOGICAL_ATTACH,
	                                  Op::LOGICAL_CREATE_SECRET,
	                                  Op::LOGICAL_UPDATE_EXTENSIONS,
	                                  Op::LOGICAL_EXTENSION_OPERATOR};
	return plan.children.empty() && std::count(std::begin(COMMANDS), std::end(COMMANDS), plan.type) > 0;
}

void RunRules(OptimizerExtensionInput &input, Plan &plan) {
	if (NeedsNoRules(*plan)) {
		return;
	}
	ManyJoinsScope watched(input.context, *plan);
	Optimization run{input.optimizer, plan, {}};
	if (IsReferenceMode(input.context)) {
		RunReferenceRules(run);
	} else {
		AttachIndexKeys(input.context, *plan);
		auto skipped = input.context.registered_state->Get<SkippedRules>(SkippedRules::KEY);
		auto watcher = input.context.registered_state->Get<RuleWatcher>(RuleWatcher::KEY);
		auto is_generic = [](LogicalOperator &op) {
			auto get = op.type == Op::LOGICAL_GET ? &op.Cast<LogicalGet>() : nullptr;
			return get && get->function.name == "lbx_scan" && IsGeneric(get->bind_data->Cast<ScanBindData>());
		};
		OpenParameters parameters(*plan, AnyOperator(*plan, is_generic));
		for (auto &step : Steps()) {
			// Before a document's cast moves into a projection of its own.
			if (step.type == Type::COMMON_SUBEXPRESSIONS) {
				ShareJsonPaths(input, plan);
			}
			// DuckDB's scans and joins know a list as IN.
			if (step.type == Type::FILTER_PUSHDOWN) {
				ExpandLongLists(*plan);
			}
			// Once more, now that conditions have become joins and have moved into views.
			if (step.type == Type::CTE_FILTER_PUSHER) {
				AttachIndexKeys(input.context, *plan);
			}
			if (watcher) {
				watcher->BeforeRule(step.type, *plan);
			}
			if (!skipped || !skipped->rules.count(step.type)) {
				step.Run(run);
				parameters.Relink(*plan);
			}
		}
	}
	// DuckDB chooses these when it makes the physical plan, in any mode.
	static const auto guard = GuardOf("window_operators");
	if (guard) {
		guard(run, nullptr);
	}
}

// These change how operators execute, in any mode, after the planner of acceleration and the cutting of stages.
void RunLastSteps(OptimizerExtensionInput &input, Plan &plan) {
	static GuardBody *const guards[] = {GuardOf("counted_values"), GuardOf("nested_marks"), GuardOf("window_sinks")};
	Optimization run{input.optimizer, plan, {}};
	for (auto guard : guards) {
		if (guard) {
			guard(run, nullptr);
		}
	}
	WatchBoundCalls(*plan);
	CountAggregateStates(input.context, *plan);
	HashResidualJoins(input.context, plan);
}

} // namespace

} // namespace lbx::optimizer

namespace lbx {
using namespace duckdb;

void InstallOptimizer(ClientContext &context) {
	optimizer::CheckGuardSwitch();
	auto &config = DBConfig::GetConfig(context);
	for (auto &step : optimizer::Steps()) {
		config.options.disabled_optimizers.insert(step.type);
	}
	OptimizerExtension extension;
	extension.optimize_function = optimizer::RunRules;
	OptimizerExtension::Register(config, std::move(extension));
	// Other extensions expect an optimized plan, so this one must be the first. No statement runs yet.
	auto extensions = OptimizerExtension::Iterate(context);
	auto first = const_cast<OptimizerExtension *>(&*extensions.begin());
	auto count = extensions.end() - extensions.begin();
	std::rotate(first, first + count - 1, first + count);
	OptimizerExtension last;
	last.optimize_function = optimizer::RunLastSteps;
	OptimizerExtension::Register(config, std::move(last));
}

void AddOptimizerExtension(ClientContext &context, OptimizerExtension extension) {
	OptimizerExtension::Register(DBConfig::GetConfig(context), std::move(extension));
	auto extensions = OptimizerExtension::Iterate(context);
	auto first = const_cast<OptimizerExtension *>(&*extensions.begin());
	std::stable_partition(first, first + (extensions.end() - extensions.begin()),
	                      [](auto &own) { return own.optimize_function != optimizer::RunLastSteps; });
}

void RunOptimizerRule(Optimizer &optimizer, OptimizerType rule, unique_ptr<LogicalOperator> &plan) {
	ManyJoinsScope watched(optimizer.context, *plan);
	optimizer::Optimization run{optimizer, plan, {}};
	optimizer::StepOf(rule).Run(run);
}

void PushFiltersKeepingMarks(Optimizer &optimizer, unique_ptr<LogicalOperator> &plan) {
	auto step = optimizer::StepOf(OptimizerType::FILTER_PUSHDOWN);
	step.body = [](optimizer::Optimization &run) {
		run.plan = FilterPushdown(run.optimizer, false).Rewrite(std::move(run.plan));
	};
	ManyJoinsScope watched(optimizer.context, *plan);
	optimizer::Optimization run{optimizer, plan, {}};
	step.Run(run);
}

void AddJoinFilters(Optimizer &optimizer, LogicalOperator &plan) {
	JoinFilterPushdownOptimizer(optimizer).VisitOperator(plan);
	if (optimizer::StepOf(OptimizerType::JOIN_FILTER_PUSHDOWN).guard) {
		optimizer::RemoveWrongJoinFilters(plan);
	}
}

void GuardExpressionRewriter(Optimizer &optimizer, LogicalOperator &plan) {
	if (optimizer::StepOf(OptimizerType::EXPRESSION_REWRITER).guard) {
		optimizer::ReplaceExpressionRules(optimizer, plan);
	}
}

void SkipOptimizerRules(ClientContext &context, std::set<OptimizerType> rules) {
	using optimizer::SkippedRules;
	context.registered_state->GetOrCreate<SkippedRules>(SkippedRules::KEY)->rules = std::move(rules);
}

bool IsReferenceMode(ClientContext &context) {
	Value is_set;
	return ClientConfig::GetConfig(context).GetUserVariable("lbx_reference_mode", is_set) && !is_set.IsNull() &&
	       is_set.GetValue<bool>();
}

} // namespace lbx
