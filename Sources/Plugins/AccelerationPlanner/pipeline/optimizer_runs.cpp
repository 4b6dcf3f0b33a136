#include "optimizer_runs.hpp"
#include "../slots/slots.hpp"
#include "lbx_generic.h"

namespace lbx {
using namespace duckdb;

namespace {

struct OptimizerRuns final : ClientContextState {
	static std::atomic<uint64_t> &Of(ClientContext &context) {
		return context.registered_state->GetOrCreate<OptimizerRuns>("lbx_optimizer_runs")->count;
	}

	std::atomic<uint64_t> count{0};
};

// DuckDB looks at a LIMIT only when a row arrives, and a plan for the value refuses a negative one at once.
void GuardLimit(Slots &slots, BoundLimitNode &limit) {
	if (limit.Type() != LimitNodeType::EXPRESSION_VALUE || !Slots::IsComputedFromSlots(*limit.GetExpression())) {
		return;
	}
	auto type = limit.GetExpression()->return_type;
	limit.GetExpression() = slots.Derive(std::move(limit.GetExpression()), type, [](auto &, const Value &count) {
		if (count.IsNull() || count.GetValue<int64_t>() < 0 || count.GetValue<int64_t>() > INT32_MAX) {
			throw InvalidInputException("the LIMIT or OFFSET does not suit a generic plan");
		}
		return count;
	});
}

} // namespace

void BeginOptimizerRun(RuleContext &context) {
	OptimizerRuns::Of(context.context)++;
	auto slots = Slots::BeingPlanned();
	if (!slots) {
		return;
	}
	if (context.state.IsEnabled(BOUND_ACROSS_CAST)) {
		context.running = BOUND_ACROSS_CAST;
		LocalizeZonedBounds(context);
	}
	EachOperator(*context.root, [&](LogicalOperator &op) {
		if (op.type == LogicalOperatorType::LOGICAL_LIMIT) {
			GuardLimit(*slots, op.Cast<LogicalLimit>().limit_val);
			GuardLimit(*slots, op.Cast<LogicalLimit>().offset_val);
		}
	});
	EachExpression(*context.root, [&](Bound &expression) { slots->Fold(expression); });
}

} // namespace lbx

uint64_t lbx_connection_take_optimizer_runs(duckdb_connection connection) {
	return lbx::OptimizerRuns::Of(lbx::ContextOf(connection)).exchange(0);
}
