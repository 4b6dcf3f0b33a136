// Except in a generic plan, only the top is changed, and only where it has this form:
//
//   projections, [sort or top-N], projections and filters, aggregate, anything with few estimated rows
//
// The aggregate is then the one-threaded source of the last pipeline, and nothing but projections follows the sort, so
// no operator can reorder its rows. A wrong estimate costs time, or memory that cannot spill, and never changes an
// answer.
#include "small_results.hpp"

#include "duckdb/planner/expression/bound_aggregate_expression.hpp"
#include "Query/AccelerationBasics/plan/knowledge.hpp"

namespace lbx::small {
using namespace duckdb;

namespace {

using Kind = LogicalOperatorType;

// Beyond this, several threads repay DuckDB's start.
constexpr idx_t INPUT_ROWS_MAX = 1 << 16;

bool HasFewRows(ClientContext &context, LogicalOperator &op) {
	if (op.type == Kind::LOGICAL_GET) {
		// Before filters, whose selectivity is a guess.
		return RowsOfGet(context, op).value_or(SIZE_MAX) <= INPUT_ROWS_MAX;
	}
	return op.type != Kind::LOGICAL_UNNEST && op.type != Kind::LOGICAL_RECURSIVE_CTE &&
	       op.EstimateCardinality(context) <= INPUT_ROWS_MAX &&
	       std::all_of(op.children.begin(), op.children.end(), [&](auto &own) { return HasFewRows(context, *own); });
}

// States that own memory, such as bitmaps and lists, are costly to merge however few they are.
bool IsPlainCall(const unique_ptr<Expression> &expression) {
	auto &call = expression->Cast<BoundAggregateExpression>();
	return !call.IsDistinct() && !call.filter && !call.order_bys && !call.function.destructor;
}

bool IsPlainAggregate(LogicalOperator &op) {
	if (op.type != Kind::LOGICAL_AGGREGATE_AND_GROUP_BY) {
		return false;
	}
	auto &aggregate = op.Cast<LogicalAggregate>();
	auto &sets = aggregate.grouping_sets;
	bool has_one_set = sets.empty() || (sets.size() == 1 && sets[0].size() == aggregate.groups.size());
	return has_one_set && !aggregate.groups.empty() && aggregate.grouping_functions.empty() &&
	       std::all_of(op.expressions.begin(), op.expressions.end(), IsPlainCall);
}

Plan &Below(Plan &plan, Kind skipped) {
	return plan->type == Kind::LOGICAL_PROJECTION || plan->type == skipped ? Below(plan->children[0], skipped) : plan;
}

bool ReplaceTop(Plan &plan, const std::function<bool(LogicalOperator &)> &is_small) {
	auto &top = Below(plan, Kind::LOGICAL_EXPLAIN);
	bool is_sorted = top->type == Kind::LOGICAL_ORDER_BY || top->type == Kind::LOGICAL_TOP_N;
	auto &aggregate = Below(is_sorted ? top->children[0] : top, Kind::LOGICAL_FILTER);
	if (!IsPlainAggregate(*aggregate) || !is_small(*aggregate)) {
		return false;
	}
	aggregate = MakeGrouping(aggregate->Cast<LogicalAggregate>());
	if (top->type == Kind::LOGICAL_ORDER_BY) {
		top = MakeSort(*top, std::move(top->Cast<LogicalOrder>().orders), NumericLimits<idx_t>::Maximum(), 0);
	} else if (top->type == Kind::LOGICAL_TOP_N) {
		auto &first = top->Cast<LogicalTopN>();
		top = MakeSort(first, std::move(first.orders), first.limit, first.offset);
	}
	return true;
}

} // namespace

bool UseSmallOperators(ClientContext &context, Plan &plan) {
	return ReplaceTop(plan, [&](LogicalOperator &aggregate) {
		return HasFewRows(context, *aggregate.children[0]) && (aggregate.EstimateCardinality(context), true);
	});
}

void UseForAllAggregates(Plan &plan) {
	ReplaceTop(plan, [](LogicalOperator &) { return true; });
	EachPlace(plan, [](Plan &place) {
		if (IsPlainAggregate(*place)) {
			place = MakeGrouping(place->Cast<LogicalAggregate>());
		}
	});
}

string Lines(const vector<unique_ptr<Expression>> &expressions, idx_t first, idx_t end) {
	string lines;
	for (idx_t i = first; i < end; i++) {
		lines += (i == first ? "" : "\n") + expressions[i]->GetName();
	}
	return lines;
}

} // namespace lbx::small
