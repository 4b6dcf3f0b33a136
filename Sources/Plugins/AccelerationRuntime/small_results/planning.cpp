// Except in a generic plan, only the top is changed, and only where it has this form:
//
//   projections, [sort or top-N], projections and filters, aggregate, anything with few estimated rows
//
// The aggregate is then the one-threaded source of the last pipeline, and nothing but projections follows the sort, so
// no operator can reorder its rows. A wrong estimate costs time, or memory that cannot spill, and never changes an
// answer.
#include "small_results.hpp"

#include "duckdb/execution/operator/join/physical_left_delim_join.hpp"
#include "duckdb/execution/operator/join/physical_right_delim_join.hpp"
#include "duckdb/execution/physical_plan_generator.hpp"
#include "duckdb/planner/expression/bound_aggregate_expression.hpp"
#include "Plugins/AccelerationBasics/plan/knowledge.hpp"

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

bool IsPlainCall(const unique_ptr<Expression> &expression) {
	auto &call = expression->Cast<BoundAggregateExpression>();
	return !call.IsDistinct() && !call.filter && !call.order_bys;
}

// Such states, as bitmaps and lists are, are costly to merge however few they are.
bool OwnsMemory(const unique_ptr<Expression> &call) {
	return call->Cast<BoundAggregateExpression>().function.destructor;
}

bool HasOneSet(const LogicalAggregate &aggregate) {
	auto &sets = aggregate.grouping_sets;
	return aggregate.grouping_functions.empty() &&
	       (sets.empty() || (sets.size() == 1 && sets[0].size() == aggregate.groups.size()));
}

bool IsPlainAggregate(LogicalOperator &op) {
	if (op.type != Kind::LOGICAL_AGGREGATE_AND_GROUP_BY) {
		return false;
	}
	auto &aggregate = op.Cast<LogicalAggregate>();
	return HasOneSet(aggregate) && !aggregate.groups.empty() &&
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

// Empty unless each call is DISTINCT, and all have the same arguments.
vector<unique_ptr<Expression>> DistinctArguments(LogicalAggregate &aggregate) {
	vector<unique_ptr<Expression>> arguments;
	for (auto &expression : aggregate.expressions) {
		auto &call = expression->Cast<BoundAggregateExpression>();
		if (!call.IsDistinct() || call.filter || call.order_bys || call.function.destructor || call.IsVolatile() ||
		    (!arguments.empty() && !Expression::ListEquals(arguments, call.children))) {
			return {};
		}
		for (idx_t i = arguments.size(); i < call.children.size(); i++) {
			arguments.push_back(call.children[i]->Copy());
		}
	}
	return arguments;
}

//    SELECT k, count(DISTINCT v) FROM t GROUP BY k
// => SELECT k, count(v) FROM (SELECT k, v FROM t GROUP BY k, v) GROUP BY k
void SplitDistinct(Binder &binder, LogicalAggregate &aggregate) {
	auto arguments = DistinctArguments(aggregate);
	if (arguments.empty()) {
		return;
	}
	auto key_table = binder.GenerateTableIndex();
	LogicalAggregate pairs(key_table, binder.GenerateTableIndex(), {});
	auto read = [&](const Expression &key, idx_t column) {
		return make_uniq<BoundColumnRefExpression>(key.return_type, ColumnBinding(key_table, column));
	};
	for (auto &key : aggregate.groups) {
		auto column = read(*key, pairs.groups.size());
		pairs.groups.push_back(std::exchange(key, std::move(column)));
	}
	for (auto &expression : aggregate.expressions) {
		auto &call = expression->Cast<BoundAggregateExpression>();
		call.aggr_type = AggregateType::NON_DISTINCT;
		for (idx_t i = 0; i < arguments.size(); i++) {
			call.children[i] = read(*arguments[i], aggregate.groups.size() + i);
		}
	}
	std::move(arguments.begin(), arguments.end(), std::back_inserter(pairs.groups));
	pairs.children.push_back(std::move(aggregate.children[0]));
	aggregate.children[0] = MakeGrouping(pairs);
}

// Joins are replaced in the physical plan, since DuckDB chooses their method, and makes a correlated join's parts, only
// as it makes that.
class LogicalSmallJoins final : public LogicalExtensionOperator {
public:
	explicit LogicalSmallJoins(Plan plan) { children.push_back(std::move(plan)); }

	vector<ColumnBinding> GetColumnBindings() override { return children[0]->GetColumnBindings(); }
	PhysicalOperator &CreatePlan(ClientContext &context, PhysicalPlanGenerator &planner) override {
		return Replace(context, planner, planner.CreatePlan(*children[0]));
	}

private:
	void ResolveTypes() override { types = children[0]->types; }

	static PhysicalOperator &Replace(ClientContext &context, PhysicalPlanGenerator &planner, PhysicalOperator &op) {
		if (op.type == PhysicalOperatorType::LEFT_DELIM_JOIN) {
			return Rebuild<PhysicalLeftDelimJoin>(context, planner, op.Cast<PhysicalDelimJoin>(), 0);
		} else if (op.type == PhysicalOperatorType::RIGHT_DELIM_JOIN) {
			return Rebuild<PhysicalRightDelimJoin>(context, planner, op.Cast<PhysicalDelimJoin>(), 1);
		}
		for (auto &child : op.children) {
			child = Replace(context, planner, child);
		}
		return WithSmallJoin(planner, op);
	}

	// Its constructor takes the outer input away from the join.
	template <class CORRELATED>
	static PhysicalOperator &Rebuild(ClientContext &context, PhysicalPlanGenerator &planner, PhysicalDelimJoin &old,
	                                 idx_t outer_side) {
		old.join.children[outer_side] = old.children[0];
		auto &join = Replace(context, planner, old.join);
		auto &keys = old.distinct.types.empty() ? old.distinct : MakeDistinctKeys(context, planner, old.distinct);
		return planner.Make<CORRELATED>(planner, old.types, join, keys, old.delim_scans, old.estimated_cardinality,
		                                old.delim_idx);
	}
};

} // namespace

bool UseSmallOperators(ClientContext &context, Plan &plan) {
	return ReplaceTop(plan, [&](LogicalOperator &aggregate) {
		return std::none_of(aggregate.expressions.begin(), aggregate.expressions.end(), OwnsMemory) &&
		       HasFewRows(context, *aggregate.children[0]) && (aggregate.EstimateCardinality(context), true);
	});
}

void UseEverywhere(Binder &binder, Plan &plan) {
	EachPlace(plan, [&](Plan &place) {
		if (place->type == Kind::LOGICAL_AGGREGATE_AND_GROUP_BY && HasOneSet(place->Cast<LogicalAggregate>())) {
			SplitDistinct(binder, place->Cast<LogicalAggregate>());
		}
	});
	ReplaceTop(plan, [](LogicalOperator &) { return true; });
	EachPlace(plan, [](Plan &place) {
		if (IsPlainAggregate(*place)) {
			place = MakeGrouping(place->Cast<LogicalAggregate>());
		} else if (auto ranking = MakeRanking(*place)) {
			place = std::move(ranking);
		}
	});
	plan = make_uniq<LogicalSmallJoins>(std::move(plan));
}

string Lines(const vector<unique_ptr<Expression>> &expressions, idx_t first, idx_t end) {
	string lines;
	for (idx_t i = first; i < end; i++) {
		lines += (i == first ? "" : "\n") + expressions[i]->GetName();
	}
	return lines;
}

} // namespace lbx::small
