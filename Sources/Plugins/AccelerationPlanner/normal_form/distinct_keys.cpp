// A DISTINCT whose columns include a proven key of its input finds no duplicates, so it is dropped:
//
//   SELECT DISTINCT store, channel, sum(qty) FROM sales GROUP BY store, channel
//   SELECT store, channel, sum(qty) FROM sales GROUP BY store, channel
#include "Plugins/AccelerationBasics/plan/knowledge.hpp"
#include "rules.hpp"

namespace lbx {
using namespace duckdb;

static bool IsDistinctOverKey(RuleContext &context, LogicalOperator &op) {
	if (op.type != LogicalOperatorType::LOGICAL_DISTINCT ||
	    op.Cast<LogicalDistinct>().distinct_type != DistinctType::DISTINCT) {
		return false;
	}
	vector<ColumnBinding> columns;
	for (const Bound &target : op.Cast<LogicalDistinct>().distinct_targets) {
		// Any other target, such as a column under a collation, may treat different keys as equal.
		if (const BoundColumnRefExpression *column = ColumnOf(*target)) {
			columns.push_back(column->binding);
		}
	}
	return IsUnique(context, *op.children[0], columns);
}

void DropDistinctOverKeys(RuleContext &context) {
	EachPlace(context.root, [&](LogicalPlan &place) {
		if (IsDistinctOverKey(context, *place)) {
			place = LogicalPlan(std::move(place->children[0]));
			context.Applied();
		}
	});
}

} // namespace lbx
