#include "optimizer_runs.hpp"
#include "../slots/slots.hpp"
#include "Plugins/DuckDBScan/scan_keys.hpp"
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
	// Among many rows, only a known limit spares the sort.
	if (!slots.is_small) {
		slots.Pin(*limit.GetExpression());
	}
	auto type = limit.GetExpression()->return_type;
	limit.GetExpression() = slots.Derive(std::move(limit.GetExpression()), type, [](auto &, const Value &count) {
		if (count.IsNull() || count.GetValue<int64_t>() < 0 || count.GetValue<int64_t>() > INT32_MAX) {
			throw InvalidInputException("the LIMIT or OFFSET does not suit a generic plan");
		}
		return count;
	});
}

// A function that looks at its arguments when it is planned may take its type, or an error, from a unit, a format or a
// path. A pattern decides neither.
void PinInspectedTexts(const Slots &slots, const Expression &expression) {
	if (Slots::IsComputedFromSlots(expression)) {
		return;
	}
	auto call = expression.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION
	                ? &expression.Cast<BoundFunctionExpression>()
	                : nullptr;
	bool inspects = call && !call->is_operator && call->return_type != LogicalType::BOOLEAN &&
	                (call->function.HasBindCallback() || call->function.HasStatisticsCallback());
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &argument) {
		if (inspects && argument.return_type.id() == LogicalTypeId::VARCHAR && Slots::IsComputedFromSlots(argument)) {
			slots.Pin(argument);
		}
		PinInspectedTexts(slots, argument);
	});
}

// In `$1 = '' OR EXISTS (…)` only a plan for the value can leave out the subquery.
void PinSwitches(const Slots &slots, const Expression &expression) {
	bool is_choice = expression.GetExpressionType() == ExpressionType::CONJUNCTION_OR;
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &part) {
		if (!Slots::IsComputedFromSlots(part)) {
			PinSwitches(slots, part);
		} else if (is_choice) {
			slots.Pin(part);
		}
	});
}

} // namespace

void BeginOptimizerRun(RuleContext &context) {
	OptimizerRuns::Of(context.context)++;
	auto slots = Slots::BeingPlanned();
	if (!slots) {
		return;
	}
	EachOperator(*context.root, [&](LogicalOperator &op) {
		if (op.type == LogicalOperatorType::LOGICAL_LIMIT) {
			GuardLimit(*slots, op.Cast<LogicalLimit>().limit_val);
			GuardLimit(*slots, op.Cast<LogicalLimit>().offset_val);
		}
	});
	EachExpression(*context.root, [&](Bound &expression) { PinInspectedTexts(*slots, *expression); });
	if (AnyOperator(*context.root, [](LogicalOperator &op) { return JoinTypeOf(op) == JoinType::MARK; })) {
		EachExpression(*context.root, [&](Bound &expression) { PinSwitches(*slots, *expression); });
	}
	FoldSlots(context);
}

void FoldSlots(RuleContext &context) {
	auto slots = Slots::BeingPlanned();
	if (!slots) {
		return;
	}
	EachExpression(*context.root, [&](Bound &expression) { slots->Fold(expression); });
	EachOperator(*context.root, [](LogicalOperator &op) {
		if (ScanOf(op)) {
			auto &keys = op.Cast<LogicalGet>().bind_data->Cast<ScanBindData>().keys;
			keys = keys ? keys : make_shared_ptr<ScanKeys>();
			keys->is_generic = true;
		}
	});
	context.Changed();
}

void EndOptimizerRun(RuleContext &context) {
	if (auto slots = Slots::BeingPlanned()) {
		FoldSlots(context);
		slots->Reveal(context.context, *context.root);
		slots->Unwrap(*context.root);
	}
}

} // namespace lbx

uint64_t lbx_connection_take_optimizer_runs(duckdb_connection connection) {
	return lbx::OptimizerRuns::Of(lbx::ContextOf(connection)).exchange(0);
}
