// Rows beside subqueries of several columns: compared column by column, so that NULL is unknown.
#include "shapes.hpp"

#include "duckdb/parser/expression/list.hpp"
#include "duckdb/parser/tableref/subqueryref.hpp"

namespace lbx {

using namespace duckdb;

Tree QueryOf(Tree item, unique_ptr<TableRef> source, Tree condition) {
	auto node = make_uniq<SelectNode>();
	node->select_list.push_back(std::move(item));
	node->from_table = std::move(source);
	node->where_clause = std::move(condition);
	auto query = make_uniq<SubqueryExpression>();
	query->subquery_type = SubqueryType::SCALAR;
	query->subquery = make_uniq<SelectStatement>();
	query->subquery->node = std::move(node);
	return std::move(query);
}

namespace {

// A subquery as an item of FROM, and the row of its columns, whose names hide none of the query around it.
struct RowSource {
	RowSource(const SubqueryExpression &query, idx_t width)
		: table(make_uniq<SubqueryRef>(unique_ptr_cast<SQLStatement, SelectStatement>(query.subquery->Copy()), "lbx_rows")) {
		vector<Tree> columns;
		for (idx_t i = 0; i < width; i++) {
			table->column_name_alias.push_back("lbx_column_" + std::to_string(i));
			columns.push_back(make_uniq<ColumnRefExpression>(table->column_name_alias.back()));
		}
		row = make_uniq<FunctionExpression>("row", std::move(columns));
	}

	Tree Compared(ExpressionType type, const ParsedExpression &other) const {
		Tree comparison = make_uniq<ComparisonExpression>(type, other.Copy(), row->Copy());
		ShapeRows(comparison);
		return comparison;
	}

	unique_ptr<TableRef> table;
	Tree row;
};

// Null also for a query of one column, which is a row itself then.
SubqueryExpression *RowQueryOf(ParsedExpression &expression, SubqueryType type) {
	auto query = expression.GetExpressionClass() == ExpressionClass::SUBQUERY ? &expression.Cast<SubqueryExpression>() : nullptr;
	if (!query || query->subquery_type != type) {
		return nullptr;
	}
	if (query->subquery->node->type != QueryNodeType::SELECT_NODE) {
		return query;
	}
	auto &items = query->subquery->node->Cast<SelectNode>().select_list;
	return items.size() > 1 || items[0]->GetExpressionClass() == ExpressionClass::STAR ? query : nullptr;
}

Tree HasNull(const ParsedExpression &row) {
	Tree whole = make_uniq<OperatorExpression>(ExpressionType::OPERATOR_IS_NOT_NULL, row.Copy());
	ShapeNullTest(whole);
	return make_uniq<OperatorExpression>(ExpressionType::OPERATOR_NOT, std::move(whole));
}

} // namespace

void ShapeRowQuery(Tree &expression) {
	auto &comparison = expression->Cast<ComparisonExpression>();
	auto row = CallOf(*comparison.left, "row");
	auto query = row ? RowQueryOf(*comparison.right, SubqueryType::SCALAR) : nullptr;
	if (query) {
		RowSource source(*query, row->children.size());
		auto alias = expression->GetAlias();
		expression = QueryOf(source.Compared(comparison.GetExpressionType(), *row), std::move(source.table), nullptr);
		expression->SetAlias(alias);
	}
}

static Tree HasRow(RowSource &source, Tree condition) {
	auto exists = QueryOf(Text(""), std::move(source.table), std::move(condition));
	exists->Cast<SubqueryExpression>().subquery_type = SubqueryType::EXISTS;
	return exists;
}

// The engine finds no row that is unequal in one column if another is NULL, and orders a NULL behind all values.
static bool NeedsExists(SubqueryExpression &query) {
	return query.comparison_type != ExpressionType::COMPARE_EQUAL || ReadsOuterRow(*query.subquery->node);
}

void ShapeOuterMembership(Tree &expression) {
	auto query = RowQueryOf(*expression, SubqueryType::ANY);
	if (query && CallOf(*query->child, "row") && NeedsExists(*query)) {
		ShapeRowMembership(expression);
	}
}

void ShapeRowOperands(Tree &expression) {
	auto kind = expression->GetExpressionClass();
	if (kind == ExpressionClass::BETWEEN && CallOf(*expression->Cast<BetweenExpression>().input, "row")) {
		auto &between = expression->Cast<BetweenExpression>();
		auto from = make_uniq<ComparisonExpression>(ExpressionType::COMPARE_GREATERTHANOREQUALTO, between.input->Copy(), std::move(between.lower));
		auto to = make_uniq<ComparisonExpression>(ExpressionType::COMPARE_LESSTHANOREQUALTO, std::move(between.input), std::move(between.upper));
		auto both = make_uniq<ConjunctionExpression>(ExpressionType::CONJUNCTION_AND, std::move(from), std::move(to));
		both->SetAlias(expression->GetAlias());
		expression = std::move(both);
	} else if (kind == ExpressionClass::CASE) {
		// To a condition, NULL and false are one.
		for (auto &check : expression->Cast<CaseExpression>().case_checks) {
			ShapeRowMembership(check.then_expr);
		}
		ShapeRowMembership(expression->Cast<CaseExpression>().else_expr);
	} else if (kind != ExpressionClass::CONJUNCTION) {
		ParsedExpressionIterator::EnumerateChildren(*expression, ShapeRowMembership);
	}
}

void ShapeRowMembership(Tree &expression) {
	if (expression->GetExpressionClass() == ExpressionClass::CONJUNCTION) {
		return ParsedExpressionIterator::EnumerateChildren(*expression, ShapeRowMembership);
	}
	auto query = RowQueryOf(*expression, SubqueryType::ANY);
	auto row = query ? CallOf(*query->child, "row") : nullptr;
	if (!row) {
		return;
	}
	auto type = query->comparison_type;
	auto answer = make_uniq<CaseExpression>();
	answer->SetAlias(expression->GetAlias());
	Tree is_found;
	if (NeedsExists(*query)) {
		RowSource source(*query, row->children.size());
		is_found = HasRow(source, source.Compared(type, *row));
	}
	answer->case_checks.push_back({std::move(is_found ? is_found : expression), make_uniq<ConstantExpression>(Value::BOOLEAN(true))});
	// Every pair would be too many: each side's rows that have a NULL are held against the other side.
	for (bool is_left : {true, false}) {
		RowSource source(*query, row->children.size());
		auto unknown = make_uniq<OperatorExpression>(ExpressionType::OPERATOR_IS_NULL, source.Compared(type, *row));
		auto condition = make_uniq<ConjunctionExpression>(ExpressionType::CONJUNCTION_AND, HasNull(is_left ? *row : *source.row), std::move(unknown));
		answer->case_checks.push_back({HasRow(source, std::move(condition)), make_uniq<ConstantExpression>(Value())});
	}
	answer->else_expr = make_uniq<ConstantExpression>(Value::BOOLEAN(false));
	expression = std::move(answer);
}

} // namespace lbx
