// ORDER BY time LIMIT n reads the best row groups first and skips the others. Two things would slow that down:
// - DuckDB finds the row ids first and fetches the other columns by a join, which pays only when many rows are read.
// - PostgreSQL's DESC means NULLS FIRST, and the boundary then no longer filters rows. It means nothing without NULLs.
#include "operators.hpp"

namespace lbx {
using namespace duckdb;

// The scan whose time column this is, through projections and filters; or null.
static LogicalGet *ScanOfTime(const Expression &expression, LogicalOperator &input, column_t &time) {
	auto column = ColumnOf(expression);
	if (column && input.type == LogicalOperatorType::LOGICAL_FILTER) {
		return ScanOfTime(expression, *input.children[0], time);
	}
	if (!column || input.GetTableIndex() != vector<idx_t>{column->binding.table_index}) {
		return nullptr;
	}
	auto index = column->binding.column_index;
	if (input.type == LogicalOperatorType::LOGICAL_PROJECTION) {
		return ScanOfTime(*input.expressions[index], *input.children[0], time);
	}
	auto get = ScanOf(input) ? &input.Cast<LogicalGet>() : nullptr;
	time = get ? get->GetColumnIds()[index].GetPrimaryIndex() : 0;
	return get && ScanOf(input)->IsTimeColumn(time) ? get : nullptr;
}

bool PlanLatestRows(LogicalOperator &plan) {
	bool has_any = false;
	EachOperator(plan, [&](LogicalOperator &op) {
		if (op.type != LogicalOperatorType::LOGICAL_LIMIT ||
		    op.children[0]->type != LogicalOperatorType::LOGICAL_ORDER_BY) {
			return;
		}
		auto &first = op.children[0]->Cast<LogicalOrder>().orders[0];
		column_t time;
		if (auto get = ScanOfTime(*first.expression, *op.children[0]->children[0], time)) {
			has_any = true;
			get->function.late_materialization = false;
			if (!ScanOf(*get)->Known()->ColumnStatistics(time)->CanHaveNull()) {
				first.null_order = OrderByNullType::NULLS_LAST;
			}
		}
	});
	return has_any;
}

} // namespace lbx
