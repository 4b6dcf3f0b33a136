// Comparisons with arrays and rows, in which NULL is unknown.
#include "../functions/types/long_lists.hpp"
#include "shapes.hpp"

#include "duckdb/parser/expression/case_expression.hpp"
#include "duckdb/parser/expression/cast_expression.hpp"
#include "duckdb/parser/expression/comparison_expression.hpp"
#include "duckdb/parser/expression/conjunction_expression.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"
#include "duckdb/parser/expression/operator_expression.hpp"
#include "duckdb/parser/expression/subquery_expression.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"

#include <optional>

namespace lbx {

using namespace duckdb;

// 1. x = ANY (array)

// The parser makes x = ANY (a) an x IN (SELECT unnest(a)), whose call has no place in the text.
Tree *ArrayOf(SubqueryExpression &subquery) {
	if (subquery.subquery_type != SubqueryType::ANY || subquery.subquery->node->type != QueryNodeType::SELECT_NODE) {
		return nullptr;
	}
	auto &node = subquery.subquery->node->Cast<SelectNode>();
	if (node.select_list.size() != 1 || node.select_list[0]->GetExpressionClass() != ExpressionClass::FUNCTION || !node.from_table ||
	    node.from_table->type != TableReferenceType::EMPTY_FROM) {
		return nullptr;
	}
	auto &call = node.select_list[0]->Cast<FunctionExpression>();
	return call.function_name == "unnest" && call.children.size() == 1 && !call.GetQueryLocation().IsValid() ? &call.children[0] : nullptr;
}

static const ParsedExpression &WithoutCasts(const ParsedExpression &expression) {
	return expression.GetExpressionClass() == ExpressionClass::CAST ? WithoutCasts(*expression.Cast<CastExpression>().child) : expression;
}

static bool IsNullConstant(const ParsedExpression &expression) {
	return expression.GetExpressionClass() == ExpressionClass::CONSTANT && expression.Cast<ConstantExpression>().value.IsNull();
}

bool HasColumns(const ParsedExpression &expression) {
	bool found = expression.GetExpressionClass() == ExpressionClass::COLUMN_REF;
	ParsedExpressionIterator::EnumerateChildren(expression, [&](const ParsedExpression &child) { found = found || HasColumns(child); });
	return found;
}

// x = ANY ('{1,2}') is x IN (1, 2); with another operator, one comparison an element.
static Tree OfElements(SubqueryExpression &subquery, vector<Tree> items) {
	if (items.empty()) {
		return make_uniq<ConstantExpression>(Value::BOOLEAN(false));
	}
	vector<Tree> children;
	if (subquery.comparison_type == ExpressionType::COMPARE_EQUAL) {
		children.push_back(std::move(subquery.child));
		for (auto &item : items) {
			children.push_back(std::move(item));
		}
		return make_uniq<OperatorExpression>(ExpressionType::COMPARE_IN, std::move(children));
	}
	for (auto &item : items) {
		children.push_back(make_uniq<ComparisonExpression>(subquery.comparison_type, subquery.child->Copy(), std::move(item)));
	}
	return make_uniq<ConjunctionExpression>(ExpressionType::CONJUNCTION_OR, std::move(children));
}

static const char *AnyFunction(ExpressionType comparison) {
	switch (comparison) {
	case ExpressionType::COMPARE_EQUAL:
		return "lbx_any_equal";
	case ExpressionType::COMPARE_NOTEQUAL:
		return "lbx_any_other";
	case ExpressionType::COMPARE_LESSTHAN:
		return "lbx_any_above";
	case ExpressionType::COMPARE_GREATERTHAN:
		return "lbx_any_below";
	case ExpressionType::COMPARE_LESSTHANOREQUALTO:
		return "lbx_any_from";
	default:
		return "lbx_any_to";
	}
}

// An unknown array gives an unknown answer, which a query over its elements would not.
static Tree Guarded(Tree array, Tree answer) {
	auto guarded = make_uniq<CaseExpression>();
	CaseCheck check;
	check.when_expr = make_uniq<OperatorExpression>(ExpressionType::OPERATOR_IS_NULL, std::move(array));
	check.then_expr = make_uniq<CastExpression>(LogicalType::BOOLEAN, make_uniq<ConstantExpression>(Value()));
	guarded->case_checks.push_back(std::move(check));
	guarded->else_expr = std::move(answer);
	return std::move(guarded);
}

// Not a constant, ARRAY[..] or ARRAY(SELECT ..).
static bool MayBeNull(const ParsedExpression &array) {
	auto kind = array.GetExpressionClass();
	return kind != ExpressionClass::CONSTANT && kind != ExpressionClass::SUBQUERY && array.GetExpressionType() != ExpressionType::ARRAY_CONSTRUCTOR;
}

void ShapeAny(Tree &expression) {
	auto &subquery = expression->Cast<SubqueryExpression>();
	auto array = ArrayOf(subquery);
	if (!array) {
		return;
	}
	auto alias = expression->GetAlias();
	auto &plain = WithoutCasts(**array);
	auto text = ConstantText(**array);
	auto items = text ? ArrayElements(*text) : std::nullopt;
	if (items) {
		vector<Tree> children;
		for (auto &item : *items) {
			children.push_back(make_uniq<ConstantExpression>(std::move(item)));
		}
		expression = OfElements(subquery, std::move(children));
	} else if (text && ArrayDepth(*text) == 0) {
		auto message = string(failures::INVALID_VALUE) + "/22P02: malformed array literal: \"" + *text +
		               "\"\nWrite {a,\"b c\",NULL}.";
		expression = make_uniq<CastExpression>(LogicalType::BOOLEAN,
		                                       Wrapped("error", make_uniq<ConstantExpression>(Value(message))));
	} else if (IsNullConstant(plain)) {
		expression = make_uniq<CastExpression>(LogicalType::BOOLEAN, make_uniq<ConstantExpression>(Value()));
	} else if (HasColumns(**array)) {
		vector<Tree> children;
		children.push_back(std::move(subquery.child));
		children.push_back(std::move(*array));
		expression = make_uniq<FunctionExpression>(AnyFunction(subquery.comparison_type), std::move(children));
	} else if (MayBeNull(plain)) {
		auto copy = (*array)->Copy();
		// The query is looked at again, as part of the CASE: it is like any other from now on.
		subquery.subquery->node->Cast<SelectNode>().select_list[0]->SetQueryLocation(optional_idx(0));
		expression = Guarded(std::move(copy), std::move(expression));
	}
	expression->SetAlias(alias);
}

void ShapeAnyOfBraces(Tree &expression) {
	auto array = ArrayOf(expression->Cast<SubqueryExpression>());
	if (auto text = array ? ConstantText(**array) : nullptr; text && StringUtil::StartsWith(*text, "{")) {
		ShapeAny(expression);
	}
}

// 2. Rows

// The alias of a list that was looked at before.
static constexpr const char *ROWS_DONE = "lbx_rows";

static vector<Tree> *RowOf(ParsedExpression &expression) {
	if (expression.GetExpressionClass() != ExpressionClass::FUNCTION) {
		return nullptr;
	}
	auto &call = expression.Cast<FunctionExpression>();
	return call.function_name == "row" && !call.children.empty() ? &call.children : nullptr;
}

void ShapeNullTest(Tree &expression) {
	auto &test = expression->Cast<OperatorExpression>();
	auto type = test.GetExpressionType();
	bool is_test = type == ExpressionType::OPERATOR_IS_NULL || type == ExpressionType::OPERATOR_IS_NOT_NULL;
	auto row = is_test ? RowOf(*test.children[0]) : nullptr;
	if (!row) {
		return;
	}
	vector<Tree> tests;
	for (auto &child : *row) {
		tests.push_back(make_uniq<OperatorExpression>(type, std::move(child)));
	}
	auto alias = expression->GetAlias();
	expression = make_uniq<ConjunctionExpression>(ExpressionType::CONJUNCTION_AND, std::move(tests));
	expression->SetAlias(alias);
}

static Tree Joined(ExpressionType type, vector<Tree> parts) {
	if (parts.size() == 1) {
		return std::move(parts[0]);
	}
	return make_uniq<ConjunctionExpression>(type, std::move(parts));
}

static Tree Compared(ExpressionType type, const Tree &left, const Tree &right) {
	Tree part = make_uniq<ComparisonExpression>(type, left->Copy(), right->Copy());
	ShapeRows(part);
	return part;
}

// (a, b) < (c, d): a < c, or a = c and b < d. With <= the last parts may be equal.
static Tree Ordered(ExpressionType type, const vector<Tree> &left, const vector<Tree> &right) {
	bool is_less = type == ExpressionType::COMPARE_LESSTHAN || type == ExpressionType::COMPARE_LESSTHANOREQUALTO;
	vector<Tree> ways;
	for (idx_t i = 0; i < left.size(); i++) {
		vector<Tree> parts;
		for (idx_t j = 0; j < i; j++) {
			parts.push_back(Compared(ExpressionType::COMPARE_EQUAL, left[j], right[j]));
		}
		bool is_last = i + 1 == left.size();
		parts.push_back(Compared(is_last ? type : is_less ? ExpressionType::COMPARE_LESSTHAN : ExpressionType::COMPARE_GREATERTHAN, left[i], right[i]));
		ways.push_back(Joined(ExpressionType::CONJUNCTION_AND, std::move(parts)));
	}
	return Joined(ExpressionType::CONJUNCTION_OR, std::move(ways));
}

static Tree ComparedRows(ExpressionType type, const vector<Tree> &left, const vector<Tree> &right) {
	bool is_equal = type == ExpressionType::COMPARE_EQUAL;
	if (!is_equal && type != ExpressionType::COMPARE_NOTEQUAL) {
		return Ordered(type, left, right);
	}
	vector<Tree> parts;
	for (idx_t i = 0; i < left.size(); i++) {
		parts.push_back(Compared(type, left[i], right[i]));
	}
	return Joined(is_equal ? ExpressionType::CONJUNCTION_AND : ExpressionType::CONJUNCTION_OR, std::move(parts));
}

void ShapeRows(Tree &expression) {
	auto &comparison = expression->Cast<ComparisonExpression>();
	auto type = comparison.GetExpressionType();
	auto left = RowOf(*comparison.left);
	auto right = RowOf(*comparison.right);
	bool is_distinct = type == ExpressionType::COMPARE_DISTINCT_FROM || type == ExpressionType::COMPARE_NOT_DISTINCT_FROM;
	if (!left || !right || left->size() != right->size() || is_distinct) {
		return;
	}
	auto alias = expression->GetAlias();
	expression = ComparedRows(type, *left, *right);
	expression->SetAlias(alias);
}

// Many rows are looked up by the engine as structures, in which NULL equals NULL: such a row is left out beforehand.
static Tree AmongMany(Tree list, const vector<Tree> &row) {
	vector<Tree> parts;
	for (auto &part : row) {
		parts.push_back(make_uniq<OperatorExpression>(ExpressionType::OPERATOR_IS_NOT_NULL, part->Copy()));
	}
	list->SetAlias(ROWS_DONE);
	parts.push_back(std::move(list));
	return Joined(ExpressionType::CONJUNCTION_AND, std::move(parts));
}

void ShapeRowList(Tree &expression) {
	static constexpr idx_t FEW = 16;
	auto &list = expression->Cast<OperatorExpression>();
	bool is_in = list.GetExpressionType() == ExpressionType::COMPARE_IN;
	if ((!is_in && list.GetExpressionType() != ExpressionType::COMPARE_NOT_IN) || list.children.size() < 2 || list.GetAlias() == ROWS_DONE) {
		return;
	}
	auto left = RowOf(*list.children[0]);
	for (idx_t i = 1; i < list.children.size(); i++) {
		auto right = left ? RowOf(*list.children[i]) : nullptr;
		if (!right || right->size() != left->size()) {
			return;
		}
	}
	auto alias = expression->GetAlias();
	if (is_in && list.children.size() > FEW) {
		expression = AmongMany(std::move(expression), *left);
	} else {
		vector<Tree> parts;
		for (idx_t i = 1; i < list.children.size(); i++) {
			parts.push_back(ComparedRows(is_in ? ExpressionType::COMPARE_EQUAL : ExpressionType::COMPARE_NOTEQUAL, *left, *RowOf(*list.children[i])));
		}
		expression = Joined(is_in ? ExpressionType::CONJUNCTION_OR : ExpressionType::CONJUNCTION_AND, std::move(parts));
	}
	expression->SetAlias(alias);
}

} // namespace lbx
