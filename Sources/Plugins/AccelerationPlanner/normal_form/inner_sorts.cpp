// An ORDER BY whose order nothing above it can observe only stands between an aggregate and its scan:
//
//   SELECT month, sum(total) FROM (SELECT * FROM bills ORDER BY billed_on) b GROUP BY month
//   SELECT month, sum(total) FROM (SELECT * FROM bills) b GROUP BY month
//
// The client, a LIMIT, DISTINCT ON, an aggregate such as array_agg and a window without its own order do observe it.
#include "Plugins/AccelerationBasics/plan/properties.hpp"
#include "rules.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

class InnerSorts {
public:
	explicit InnerSorts(RuleContext &context) : context(context) {}

	void Visit(LogicalPlan &plan, bool is_observed) {
		while (plan->type == Op::LOGICAL_ORDER_BY && !is_observed) {
			plan = std::move(plan->children[0]);
			context.Applied();
		}
		if (plan->type == Op::LOGICAL_CTE_REF && is_observed) {
			observed_items.insert(plan->Cast<LogicalCTERef>().cte_index);
		} else if (plan->type == Op::LOGICAL_MATERIALIZED_CTE) {
			Visit(plan->children[1], is_observed);
			return Visit(plan->children[0], observed_items.count(plan->Cast<LogicalCTE>().table_index));
		}
		for (auto &child : plan->children) {
			Visit(child, ObservesInput(*plan, is_observed));
		}
	}

private:
	static bool ObservesInput(LogicalOperator &op, bool is_observed) {
		auto &calls = op.expressions;
		switch (op.type) {
		case Op::LOGICAL_AGGREGATE_AND_GROUP_BY:
			return std::any_of(calls.begin(), calls.end(),
			                   [](auto &call) { return !PropertiesOf(*call).ignores_order; });
		case Op::LOGICAL_ORDER_BY:
			return false;
		case Op::LOGICAL_DISTINCT:
			return is_observed || op.Cast<LogicalDistinct>().distinct_type == DistinctType::DISTINCT_ON;
		case Op::LOGICAL_WINDOW:
			return is_observed || std::any_of(calls.begin(), calls.end(), [](auto &call) {
					   return call->template Cast<BoundWindowExpression>().orders.empty();
				   });
		case Op::LOGICAL_PROJECTION:
		case Op::LOGICAL_FILTER:
		case Op::LOGICAL_UNNEST:
		case Op::LOGICAL_UNION:
			return is_observed;
		default:
			return is_observed || JoinTypeOf(op) == JoinType::INVALID;
		}
	}

	RuleContext &context;
	TableSet observed_items;
};

} // namespace

void DropInnerSorts(RuleContext &context) {
	InnerSorts(context).Visit(context.root, true);
}

} // namespace lbx
