#include "tile_counts.hpp"

#include "duckdb/planner/binder.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/operator/logical_window.hpp"

namespace lbx {

using namespace duckdb;

void FixTileCounts(Binder &binder, LogicalOperator &plan) {
	for (auto &child : plan.children) {
		FixTileCounts(binder, *child);
	}
	for (auto &expression : plan.expressions) {
		if (plan.type != LogicalOperatorType::LOGICAL_WINDOW ||
		    expression->GetExpressionType() != ExpressionType::WINDOW_NTILE) {
			continue;
		}
		auto &count = expression->Cast<BoundWindowExpression>().children[0];
		if (count->IsScalar()) {
			continue;
		}
		auto first = expression->Copy();
		auto &call = first->Cast<BoundWindowExpression>();
		call.SetExpressionTypeUnsafe(ExpressionType::WINDOW_FIRST_VALUE);
		call.return_type = count->return_type;
		call.start = WindowBoundary::UNBOUNDED_PRECEDING;
		call.end = WindowBoundary::CURRENT_ROW_ROWS;
		call.start_expr = nullptr;
		call.end_expr = nullptr;
		call.exclude_clause = WindowExcludeMode::NO_OTHER;
		auto window = make_uniq<LogicalWindow>(binder.GenerateTableIndex());
		count = make_uniq<BoundColumnRefExpression>(call.return_type, ColumnBinding(window->window_index, 0));
		window->expressions.push_back(std::move(first));
		window->children.push_back(std::move(plan.children[0]));
		plan.children[0] = std::move(window);
	}
}

} // namespace lbx
