// Where the engine compares values without asking for their keys (order.cpp): DISTINCT inside an aggregate, mode, min
// and max of arrays, and ANY of intervals.
#include "../functions/numeric/open_type.hpp"
#include "unnesting.hpp"

#include "duckdb/common/type_visitor.hpp"
#include "duckdb/function/aggregate/distributive_function_utils.hpp"
#include "duckdb/planner/binder.hpp"
#include "duckdb/planner/expression/list.hpp"

namespace lbx {

using namespace duckdb;

bool HasUnlikeEquals(const LogicalType &type) {
	return TypeVisitor::Contains(type, [](const LogicalType &part) { return part.id() == LogicalTypeId::INTERVAL || IsOpen(part) || part.GetAlias() == "citext"; });
}

static Bound Keyed(ClientContext &context, const Expression &value) {
	auto key = value.Copy();
	ExpressionBinder::PushCollation(context, key, value.return_type);
	return key;
}

// The argument of an ordered-set aggregate comes together with its key.
static Bound WithoutRank(ClientContext &context, const Expression &value) {
	bool may_have_rank = value.return_type.HasAlias() || value.return_type.IsNested();
	return may_have_rank ? OwnCall(context, "lbx_unranked", Arguments(value.Copy())) : value.Copy();
}

// Each value becomes one and the same of those in its group that equal it.
static void MakeAlike(Binder &binder, LogicalAggregate &aggregate, BoundAggregateExpression &call) {
	auto &value = call.children[0];
	PlanColumn chosen{NumberRows(binder, aggregate.children[0]), value->return_type};
	auto &window = aggregate.children[0]->expressions[0]->Cast<BoundWindowExpression>();
	window.SetExpressionTypeUnsafe(ExpressionType::WINDOW_FIRST_VALUE);
	window.return_type = chosen.type;
	if (call.filter) {
		value = make_uniq<BoundCaseExpression>(call.filter->Copy(), std::move(value), make_uniq<BoundConstantExpression>(Value(chosen.type)));
	}
	window.partitions.push_back(Keyed(binder.context, *WithoutRank(binder.context, *value)));
	for (auto &group : aggregate.groups) {
		if (aggregate.grouping_sets.size() < 2 && !group->IsVolatile()) {
			window.partitions.push_back(group->Copy());
		}
	}
	window.children.push_back(std::exchange(value, chosen.Read()));
}

// The first by its key, with NULL behind all.
static void ChooseByKey(ClientContext &context, BoundAggregateExpression &call) {
	auto direction = call.function.name == "min" ? OrderType::ASCENDING : OrderType::DESCENDING;
	call.order_bys = make_uniq<BoundOrderModifier>();
	call.order_bys->orders.emplace_back(direction, OrderByNullType::NULLS_LAST, Keyed(context, *call.children[0]));
	call.function = FirstFunctionGetter::GetFunction(call.return_type);
	call.bind_info = nullptr;
	call.aggr_type = AggregateType::NON_DISTINCT;
}

static void UseKeys(Binder &binder, LogicalAggregate &aggregate, BoundAggregateExpression &call) {
	if (call.children.size() != 1 || call.IsVolatile()) {
		return;
	}
	bool is_mode = call.function.name == "mode";
	auto &value = *call.children[0];
	if (!HasUnlikeEquals(is_mode ? WithoutRank(binder.context, value)->return_type : value.return_type)) {
		return;
	}
	if (call.return_type.id() == LogicalTypeId::LIST && (call.function.name == "min" || call.function.name == "max")) {
		ChooseByKey(binder.context, call);
	} else if (is_mode || (call.IsDistinct() && !IsCallOf(value, "lbx_open_trim_scale"))) {
		// That sorts the rows, whose order the other calls may show.
		for (auto &other : aggregate.expressions) {
			LineUp(other->Cast<BoundAggregateExpression>(), [&] { return NumberRows(binder, aggregate.children[0]); });
		}
		MakeAlike(binder, aggregate, call);
	}
}

// It cannot order intervals there at all.
static void CompareSpans(ClientContext &context, LogicalComparisonJoin &join) {
	for (auto &condition : join.conditions) {
		if (join.join_type == JoinType::MARK && condition.left->return_type.id() == LogicalTypeId::INTERVAL) {
			for (auto side : {&condition.left, &condition.right}) {
				*side = OwnCall(context, "lbx_span", Arguments(std::move(*side)));
			}
		}
	}
}

void UseKeys(Binder &binder, LogicalOperator &plan) {
	for (auto &child : plan.children) {
		UseKeys(binder, *child);
	}
	if (plan.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY) {
		for (auto &call : plan.expressions) {
			UseKeys(binder, plan.Cast<LogicalAggregate>(), call->Cast<BoundAggregateExpression>());
		}
	} else if (plan.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN) {
		CompareSpans(binder.context, plan.Cast<LogicalComparisonJoin>());
	}
}

} // namespace lbx
