// DuckDB reads the best row groups first, and stops early, only for NULLS LAST. PostgreSQL's DESC means NULLS FIRST.
//
//   ORDER BY t DESC NULLS FIRST LIMIT 20   ->   ORDER BY t DESC NULLS LAST LIMIT 20, if the dataset has no NULL in t
#include "expressions.hpp"

namespace lbx {
using namespace duckdb;

static bool IsNeverNull(const Expression &expression, LogicalOperator &input) {
	auto column = ColumnOf(expression);
	if (column && input.type == LogicalOperatorType::LOGICAL_FILTER) {
		return IsNeverNull(expression, *input.children[0]);
	}
	if (!column || input.GetTableIndex() != vector<idx_t>{column->binding.table_index}) {
		return false;
	}
	auto index = column->binding.column_index;
	if (input.type == LogicalOperatorType::LOGICAL_PROJECTION) {
		return IsNeverNull(*input.expressions[index], *input.children[0]);
	}
	auto scan = ScanOf(input);
	if (!scan || !scan->entry->relation.snapshot) {
		return false;
	}
	auto statistics = scan->Hold()->ColumnStatistics(input.Cast<LogicalGet>().GetColumnIds()[index].GetPrimaryIndex());
	return statistics && !statistics->CanHaveNull();
}

void DropNullOrders(LogicalOperator &plan) {
	for (auto &child : plan.children) {
		if (plan.type == LogicalOperatorType::LOGICAL_LIMIT && child->type == LogicalOperatorType::LOGICAL_ORDER_BY) {
			auto &first = child->Cast<LogicalOrder>().orders[0];
			if (IsNeverNull(*first.expression, *child->children[0])) {
				first.null_order = OrderByNullType::NULLS_LAST;
			}
		}
		DropNullOrders(*child);
	}
}

} // namespace lbx
