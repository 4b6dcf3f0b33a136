// Every plan pass, in the order in which it runs. A pass is named after the file that defines it.
#include "../functions/text/plain_likes.hpp"
#include "passes.hpp"
#include "collations.hpp"
#include "pending_operators.hpp"
#include "range_bounds.hpp"
#include "../optimizer/many_joins.hpp"
#include "../optimizer/optimizer.hpp"
#include "Plugins/DuckDBScan/scan.hpp"
#include "duckdb/optimizer/optimizer.hpp"

namespace lbx {
using namespace duckdb;

namespace {

struct Pass {
	const char *name;
	BindPass *after_binding;
	PlanPass *before_optimizer;
	PlanPass *after_optimizer;
	// The answer is the same without it, so the reference mode leaves it out.
	bool is_for_speed = false;
};

constexpr bool FOR_SPEED = true;

void GuardRewriter(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	GuardExpressionRewriter(input.optimizer, *plan);
	GuardTruncations(input.optimizer);
}

void AttachPendingOperators(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	if (auto pending = input.context.registered_state->Get<PendingOperators>(PendingOperators::KEY)) {
		pending->Attach(input.optimizer.binder, plan);
	}
}

const Pass PASSES[] = {
	{"many_joins", RefuseManyJoins, nullptr, nullptr},
	// No pass that changes the plan may see a scan without its policy.
	{"row_policies", ApplyRowPolicies, nullptr, nullptr},
	// Before anything is moved, while each COLLATE clause and policy is where it was written.
	{"collations", ApplyCollations, nullptr, nullptr},
	{"right_joins", ReplaceRightJoins, nullptr, nullptr},
	{"series_order", KeepSeriesOrder, nullptr, nullptr},
	{"outer_values", PlanCorrelatedSubqueries, nullptr, nullptr},
	{"samples", nullptr, SeedSamples, nullptr},
	{"lost_digits", nullptr, RejectLostDigits, nullptr},
	// Before other passes change the expressions that it compares.
	{"term_plans", nullptr, UseGinTerms, nullptr, FOR_SPEED},
	{"json_texts", nullptr, SearchJsonTexts, nullptr, FOR_SPEED},
	{"keyed_plans", nullptr, CompareBySortKeys, KeyNestedBounds},
	{"truncation", nullptr, RewriteTruncatedComparisons, nullptr},
	{"moment_casts", nullptr, CastZonedTexts, nullptr},
	{"range_bounds", nullptr, CompareWithRangeBounds, nullptr, FOR_SPEED},
	{"buckets", nullptr, ComputeBucketsAsIntegers, nullptr, FOR_SPEED},
	{"zone_shifts", nullptr, AvoidCalendarCalls, nullptr, FOR_SPEED},
	{"wide_decimals", nullptr, UseNativeWideDecimals, nullptr, FOR_SPEED},
	{"packed_sums", nullptr, nullptr, PackSummedNumerics, FOR_SPEED},
	{"labels", nullptr, CompareEnumLabels, nullptr},
	// The passes from here on only guard the plan against the optimizer.
	{"pending_operators", nullptr, AttachPendingOperators, nullptr},
	{"equal_constants", nullptr, DistinguishEqualConstants, nullptr},
	{"guards", nullptr, KeepGuardOrder, nullptr},
	{"numbered_rows", nullptr, KeepRowOrder, nullptr},
	{"row_policies", nullptr, GuardRowPolicies, nullptr},
	// Before the planner of acceleration uses DuckDB's expression rewriter.
	{"optimizer", nullptr, GuardRewriter, nullptr},
	{"long_disjunctions", nullptr, FactorDisjunctions, nullptr, FOR_SPEED},
	{"coalesce_guards", nullptr, GuardCoalesce, nullptr},
	{"copy_barriers", nullptr, PlaceCopyBarriers, nullptr},
	// Last: it hides expressions from the other passes.
	{"effects", nullptr, OrderSideEffects, nullptr},
};

// Runs one phase of all passes. A broken invariant is reported with the name of the pass that met it.
template <auto PHASE, class Input, class Subject>
void RunPhase(Input &input, Subject &subject) {
	// A stage was cut from a plan that had all passes and was optimized. A second run would break its projection maps
	// and the order of its columns, on which the asking worker relies.
	if (input.context.registered_state->template Get<StageShards>(StageShards::KEY)) {
		return;
	}
	bool is_reference = IsReferenceMode(input.context);
	for (auto &pass : PASSES) {
		try {
			if (pass.*PHASE && !(is_reference && pass.is_for_speed)) {
				(pass.*PHASE)(input, subject);
			}
		} catch (const InternalException &error) {
			ErrorData(error).Throw(string("plan pass ") + pass.name + ": ");
		}
	}
}

} // namespace

void RepeatGuards(Optimizer &optimizer, unique_ptr<LogicalOperator> &plan) {
	OptimizerExtensionInput input{optimizer.context, optimizer, nullptr};
	DistinguishEqualConstants(input, plan);
	GuardCoalesce(input, plan);
}

void SimplifyConditions(ClientContext &context, vector<unique_ptr<Expression>> &conditions) {
	for (auto &condition : conditions) {
		UsePlainLikes(context, condition);
	}
	auto binder = Binder::CreateBinder(context);
	Optimizer optimizer(*binder, context);
	unique_ptr<LogicalOperator> filter = make_uniq<LogicalFilter>();
	filter->expressions = std::move(conditions);
	OptimizerExtensionInput input{context, optimizer, nullptr};
	GuardRewriter(input, filter);
	RepeatGuards(optimizer, filter);
	optimizer.rewriter.VisitOperator(*filter);
	conditions = std::move(filter->expressions);
}

void RegisterPasses(ClientContext &context) {
	InstallOptimizer(context);
	PlannerExtension planner;
	planner.post_bind_function = RunPhase<&Pass::after_binding>;
	PlannerExtension::Register(DBConfig::GetConfig(context), std::move(planner));
	OptimizerExtension optimizer;
	optimizer.pre_optimize_function = RunPhase<&Pass::before_optimizer>;
	optimizer.optimize_function = RunPhase<&Pass::after_optimizer>;
	AddOptimizerExtension(context, std::move(optimizer));
}

} // namespace lbx
