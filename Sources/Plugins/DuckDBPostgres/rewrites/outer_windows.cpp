// The engine takes no column of an outer query in a window function, but a subquery that gives one:
//
//   rank() OVER (ORDER BY abs(x - t.y))
//   rank() OVER (ORDER BY abs(x - (SELECT t.y)))
#include "shapes.hpp"

#include "duckdb/parser/expression/list.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/tableref/emptytableref.hpp"

namespace lbx {

using namespace duckdb;

static void AskForOuter(Tree &expression, const SelectNode &node, bool is_in_window) {
	auto kind = expression->GetExpressionClass();
	auto &groups = node.groups.group_expressions;
	if (kind == ExpressionClass::LAMBDA || (is_in_window && std::any_of(groups.begin(), groups.end(), [&](auto &group) { return group->Equals(*expression); }))) {
		return;
	}
	if (kind != ExpressionClass::COLUMN_REF) {
		ParsedExpressionIterator::EnumerateChildren(*expression, [&](Tree &child) { AskForOuter(child, node, is_in_window || kind == ExpressionClass::WINDOW); });
		return;
	}
	auto &names = expression->Cast<ColumnRefExpression>().column_names;
	if (is_in_window && names.size() > 1 && std::none_of(names.begin(), names.end() - 1, [&](auto &name) { return HasRelation(*node.from_table, name); })) {
		auto alias = expression->GetAlias();
		// Without a condition it would be made a column again.
		expression = QueryOf(std::move(expression), make_uniq<EmptyTableRef>(), make_uniq<ConstantExpression>(Value::BOOLEAN(true)));
		expression->SetAlias(alias);
	}
}

void ShapeOuterWindows(SelectNode &node) {
	auto shape = [&](Tree &expression) {
		if (expression && node.from_table) {
			AskForOuter(expression, node, false);
		}
	};
	std::for_each(node.select_list.begin(), node.select_list.end(), shape);
	shape(node.qualify);
	ParsedExpressionIterator::EnumerateQueryNodeModifiers(node, shape);
}

} // namespace lbx
