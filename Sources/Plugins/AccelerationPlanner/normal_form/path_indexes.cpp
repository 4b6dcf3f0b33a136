// A scan asks the kernels' indexes for the rows that its filters can pass, but DuckDB gives it only filters on one
// column, and a path reads two. So a condition that picks values of a path is also attached to the scan, as a filter
// that the scan need not apply:
//
//   SELECT * FROM spans WHERE attributes['order'] = 'a17' ORDER BY began_at
//
// Its columns are numbered as in the snapshot. Only the lookup (operators/index_lookup.cpp) reads it.
#include "list_calls.hpp"

#include "duckdb/planner/filter/expression_filter.hpp"
#include "duckdb/planner/filter/optional_filter.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// `path = constant`, or IN with constants.
bool PicksValuesOfPath(const Expression &condition) {
	auto kind = condition.GetExpressionType();
	idx_t paths = 0, others = 0;
	ExpressionIterator::EnumerateChildren(
		condition, [&](const Expression &child) { (StoredPathOf(child) ? paths : others) += !ConstantOf(child); });
	return (kind == ExpressionType::COMPARE_EQUAL || kind == ExpressionType::COMPARE_IN) && paths == 1 && others == 0;
}

// DuckDB has written a short IN list as alternatives. Null for any other condition.
Bound AlternativesAsList(const Expression &condition) {
	if (condition.GetExpressionType() != ExpressionType::CONJUNCTION_OR) {
		return nullptr;
	}
	auto list = make_uniq<BoundOperatorExpression>(ExpressionType::COMPARE_IN, LogicalType::BOOLEAN);
	for (auto &alternative : condition.Cast<BoundConjunctionExpression>().children) {
		if (alternative->GetExpressionType() != ExpressionType::COMPARE_EQUAL) {
			return nullptr;
		}
		auto &sides = alternative->Cast<BoundComparisonExpression>();
		if (list->children.empty()) {
			list->children.push_back(sides.left->Copy());
		}
		if (!sides.left->Equals(*list->children[0])) {
			return nullptr;
		}
		list->children.push_back(sides.right->Copy());
	}
	return std::move(list);
}

void AttachToScan(RuleContext &context, LogicalGet &scan, Bound condition) {
	column_t last = 0;
	ReplaceColumns(condition, [&](auto &column) -> Bound {
		last = scan.GetColumnIds()[column.binding.column_index].GetPrimaryIndex();
		return make_uniq<BoundColumnRefExpression>(scan.names[last], column.return_type, ColumnBinding(0, last));
	});
	scan.table_filters.PushFilter(ColumnIndex(last),
	                              make_uniq<OptionalFilter>(make_uniq<ExpressionFilter>(std::move(condition))));
	context.Applied();
}

} // namespace

void OfferPathsToIndexes(RuleContext &context) {
	// An index would compute a restricted user's path for all rows.
	if (context.state.facts->is_untrusted) {
		return;
	}
	EachOperator(*context.root, [&](LogicalOperator &op) {
		if (op.type != LogicalOperatorType::LOGICAL_FILTER || !ScanOf(*op.children[0]) ||
		    !ScanOf(*op.children[0])->IsAccelerated()) {
			return;
		}
		for (auto &condition : op.expressions) {
			auto list = AlternativesAsList(*condition);
			if (auto &own = list ? list : condition; PicksValuesOfPath(*own)) {
				AttachToScan(context, op.children[0]->Cast<LogicalGet>(), own->Copy());
			}
		}
	});
}

} // namespace lbx
