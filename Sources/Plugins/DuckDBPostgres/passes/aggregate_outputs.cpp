#include "aggregate_outputs.hpp"

#include "duckdb/planner/expression/bound_columnref_expression.hpp"
#include "duckdb/planner/expression_iterator.hpp"

namespace lbx {

using namespace duckdb;

LogicalAggregate *AggregateBelow(LogicalOperator &projection) {
	if (projection.type != LogicalOperatorType::LOGICAL_PROJECTION) {
		return nullptr;
	}
	auto below = projection.children[0].get();
	while (below->type == LogicalOperatorType::LOGICAL_FILTER || below->type == LogicalOperatorType::LOGICAL_WINDOW) {
		below = below->children[0].get();
	}
	bool is_aggregate = below->type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY;
	return is_aggregate ? &below->Cast<LogicalAggregate>() : nullptr;
}

void ReplaceOutput(LogicalOperator &projection, ColumnBinding column, const Expression &by) {
	auto replace = [&](BoundColumnRefExpression &reference, Bound &place) {
		if (reference.binding == column) {
			auto alias = reference.GetAlias();
			place = by.Copy();
			place->SetAlias(alias);
		}
	};
	auto aggregate = AggregateBelow(projection);
	for (auto reader = &projection; reader != aggregate; reader = reader->children[0].get()) {
		for (auto &expression : reader->expressions) {
			ExpressionIterator::VisitExpressionMutable<BoundColumnRefExpression>(expression, replace);
		}
	}
}

} // namespace lbx
