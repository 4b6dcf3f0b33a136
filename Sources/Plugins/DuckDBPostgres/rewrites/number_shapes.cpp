// Numbers in a parsed tree: the types of constants and parameters, and the places where a numeric without a precision needs more than its key.
#include "../functions/numeric/open_type.hpp"
#include "shapes.hpp"
#include "../functions/types/values.hpp"

#include "duckdb/parser/expression/cast_expression.hpp"
#include "duckdb/parser/expression/columnref_expression.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/query_node/set_operation_node.hpp"
#include "duckdb/parser/tableref/expressionlistref.hpp"

namespace lbx {

using namespace duckdb;

static bool IsNegativeZero(const ParsedExpression &expression) {
	if (expression.GetExpressionClass() != ExpressionClass::CONSTANT) {
		return false;
	}
	auto &value = expression.Cast<ConstantExpression>().value;
	return value.type().id() == LogicalTypeId::DOUBLE && !value.IsNull() && DoubleValue::Get(value) == 0 &&
	       std::signbit(DoubleValue::Get(value));
}

void ShapeNumber(Tree &expression) {
	auto &value = expression->Cast<ConstantExpression>().value;
	if (value.type().id() == LogicalTypeId::BIGINT && !value.IsNull() && value == Value::BIGINT(std::numeric_limits<int32_t>::min())) {
		value = Value::INTEGER(std::numeric_limits<int32_t>::min());
	}
	// -0e0 is a numeric, whose zero has no sign.
	if (IsNegativeZero(*expression)) {
		value = Value::DOUBLE(0);
	}
}

void ShapeNegativeZero(Tree &expression) {
	if (IsNegativeZero(*expression)) {
		auto alias = expression->GetAlias();
		expression = make_uniq<CastExpression>(LogicalType::DOUBLE, Text("-0"));
		expression->SetAlias(alias);
	}
}

// The digits of a constant as they were written, or else the fewest that give its value.
static string WrittenDigits(const ConstantExpression &constant, std::string_view source) {
	auto value = constant.value.GetValue<double>();
	auto place = constant.GetQueryLocation();
	auto begin = place.IsValid() ? source.find_first_of("0123456789.", place.GetIndex()) : string::npos;
	if (begin != string::npos) {
		string digits(source.substr(begin, source.find_first_not_of("0123456789.eE+-", begin) - begin));
		char *end = nullptr;
		if (std::strtod(digits.c_str(), &end) == std::abs(value)) {
			return (std::signbit(value) ? "-" : "") + digits.substr(0, end - digits.c_str());
		}
	}
	return WrittenFloat(value, false);
}

void ShapeExactNumber(Tree &expression, std::string_view source) {
	auto &constant = expression->Cast<ConstantExpression>();
	if (constant.value.IsNull() || constant.value.type().id() != LogicalTypeId::DOUBLE) {
		return;
	}
	auto number = OpenNumeric::Read(WrittenDigits(constant, source));
	if (!number) {
		return;
	}
	auto width = std::max(number->digits.Count(), number->scale + 1);
	if (number->IsFinite() && width <= NUMERIC_DIGITS) {
		constant.value = Value(number->Text()).DefaultCastAs(LogicalType::DECIMAL(width, number->scale));
	} else {
		constant.value = Value(number->Text());
		expression = Wrapped("lbx_numeric", std::move(expression));
	}
}

// The items of each row that a query lists; false where one is not known.
static bool GatherRows(QueryNode &node, vector<vector<Tree> *> &rows) {
	if (node.type == QueryNodeType::SET_OPERATION_NODE) {
		auto &children = node.Cast<SetOperationNode>().children;
		return std::all_of(children.begin(), children.end(), [&](auto &child) { return GatherRows(*child, rows); });
	}
	if (node.type != QueryNodeType::SELECT_NODE) {
		return false;
	}
	auto &select = node.Cast<SelectNode>();
	bool has_star = std::any_of(select.select_list.begin(), select.select_list.end(), [](Tree &item) { return item->GetExpressionClass() == ExpressionClass::STAR; });
	if (has_star && select.select_list.size() == 1 && select.from_table && select.from_table->type == TableReferenceType::EXPRESSION_LIST) {
		for (auto &row : select.from_table->Cast<ExpressionListRef>().values) {
			rows.push_back(&row);
		}
		return true;
	}
	rows.push_back(&select.select_list);
	return !has_star;
}

void ShapeScales(QueryNode &node) {
	vector<vector<Tree> *> rows;
	if (!GatherRows(node, rows) || rows.size() < 2) {
		return;
	}
	for (idx_t column = 0; column < rows[0]->size(); column++) {
		std::set<int> scales;
		bool are_numbers = std::all_of(rows.begin(), rows.end(), [&](vector<Tree> *row) {
			auto item = column < row->size() ? (*row)[column].get() : nullptr;
			auto value = item && item->GetExpressionClass() == ExpressionClass::CONSTANT ? &item->Cast<ConstantExpression>().value : nullptr;
			if (!value || value->IsNull()) {
				return value != nullptr;
			}
			bool is_decimal = value->type().id() == LogicalTypeId::DECIMAL;
			scales.insert(is_decimal ? DecimalType::GetScale(value->type()) : 0);
			return is_decimal || value->type().IsIntegral();
		});
		for (idx_t row = 0; are_numbers && scales.size() > 1 && row < rows.size(); row++) {
			auto &item = (*rows[row])[column];
			auto &value = item->Cast<ConstantExpression>().value;
			if (!value.IsNull()) {
				value = Value(value.ToString());
				item = Wrapped("lbx_numeric", std::move(item));
			}
		}
	}
}

static bool IsParameter(const Tree &expression) {
	return expression->GetExpressionClass() == ExpressionClass::PARAMETER;
}

void ShapeOperands(FunctionExpression &call) {
	auto &name = call.function_name;
	if (name.size() == 1 && strchr("+-*/%", name[0]) && call.children.size() == 2 && IsParameter(call.children[0]) != IsParameter(call.children[1])) {
		call.children.push_back(Text(name));
		name = "lbx_operate";
		call.is_operator = false;
	}
}

static bool IsDistance(WindowBoundary boundary) {
	return boundary == WindowBoundary::EXPR_PRECEDING_RANGE || boundary == WindowBoundary::EXPR_FOLLOWING_RANGE;
}

static void ShapeDistances(WindowExpression &call) {
	if ((IsDistance(call.start) || IsDistance(call.end)) && call.orders.size() == 1) {
		for (auto part : {&call.orders[0].expression, &call.start_expr, &call.end_expr}) {
			if (*part && !IsParameter(*part)) {
				*part = Wrapped("lbx_measured", std::move(*part));
			}
		}
	}
}

void ShapeNumericOrder(Tree &expression) {
	if (expression->GetExpressionClass() == ExpressionClass::WINDOW) {
		return ShapeDistances(expression->Cast<WindowExpression>());
	}
	if (expression->GetExpressionClass() != ExpressionClass::FUNCTION) {
		return;
	}
	auto &call = expression->Cast<FunctionExpression>();
	auto &name = call.function_name;
	auto order = call.order_bys && call.order_bys->orders.size() == 1 ? &call.order_bys->orders[0].expression : nullptr;
	// The engine tells a descending percentile by its sign, which 0 lacks.
	if (order && StringUtil::StartsWith(name, "quantile_") && call.order_bys->orders[0].type == OrderType::DESCENDING && call.children.size() == 1 &&
	    call.children[0]->ToString().find_first_not_of("0.") == string::npos) {
		call.order_bys->orders[0].type = OrderType::ASCENDING;
		call.children[0] = make_uniq<ConstantExpression>(Value::INTEGER(1));
	}
	if (order && (name == "quantile_disc" || name == "mode")) {
		bool is_one = call.children.empty() || (call.children[0]->GetExpressionClass() == ExpressionClass::CONSTANT && !ConstantText(*call.children[0]));
		*order = Wrapped(is_one ? "lbx_ranked_one" : "lbx_ranked", std::move(*order));
		expression = Wrapped("lbx_unranked", std::move(expression));
	} else if (call.distinct && call.children.size() == 1 && !order && (name == "sum" || name == "avg" || name == "count")) {
		auto all = name == "sum" ? call.Copy() : nullptr;
		call.children[0] = Wrapped("lbx_alike", std::move(call.children[0]));
		if (all) {
			auto &largest = all->Cast<FunctionExpression>();
			largest.distinct = false;
			largest.catalog = SYSTEM_CATALOG;
			largest.schema = DEFAULT_SCHEMA;
			largest.function_name = "max";
			largest.children[0] = Wrapped("lbx_scale_of", std::move(largest.children[0]));
			all->ClearAlias();
			expression = Wrapped("lbx_rescaled", std::move(expression));
			expression->Cast<FunctionExpression>().children.push_back(std::move(all));
		}
	}
}

// What GROUP BY 1 and GROUP BY alias stand for.
static const ParsedExpression &Grouped(const SelectNode &node, const ParsedExpression &group) {
	for (idx_t i = 0; i < node.select_list.size(); i++) {
		auto &item = *node.select_list[i];
		if (group.Equals(ConstantExpression(Value::INTEGER(i + 1))) || (item.HasAlias() && group.Equals(ColumnRefExpression(item.GetAlias())))) {
			return item;
		}
	}
	return group;
}

static void MarkGroup(Tree &expression, const ParsedExpression &group, const char *mark) {
	if (expression->Equals(group)) {
		expression = Wrapped(mark, std::move(expression));
	} else if (auto marked = CallOf(*expression, mark); !marked || !marked->children[0]->Equals(group)) {
		ParsedExpressionIterator::EnumerateChildren(*expression, [&](Tree &child) { MarkGroup(child, group, mark); });
	}
}

// In all clauses: the engine knows a key only by an expression that is just like it.
static void MarkGroup(SelectNode &node, const ParsedExpression &group, const char *name) {
	auto mark = [&](Tree &expression) { MarkGroup(expression, group, name); };
	std::for_each(node.select_list.begin(), node.select_list.end(), mark);
	std::for_each(node.groups.group_expressions.begin(), node.groups.group_expressions.end(), mark);
	ParsedExpressionIterator::EnumerateQueryNodeModifiers(node, mark);
	for (auto clause : {&node.having, &node.qualify}) {
		if (*clause) {
			mark(*clause);
		}
	}
}

void ShapeGroups(SelectNode &node) {
	auto has_subquery = [](const Tree &expression) { return expression->HasSubquery(); };
	for (auto &written : node.groups.group_expressions) {
		auto group = Grouped(node, *written).Copy();
		if (auto scaled = CallOf(*group, "lbx_scaled")) {
			MarkGroup(node, *scaled->children[0], "lbx_scaled");
		}
		if (group->HasSubquery() && std::any_of(node.select_list.begin(), node.select_list.end(), has_subquery)) {
			MarkGroup(node, *group, "lbx_grouped");
		}
	}
}

void ShapeAnchor(QueryNode &node) {
	if (node.type != QueryNodeType::SELECT_NODE) {
		return;
	}
	auto widen = [](Tree &item) {
		auto kind = item->GetExpressionClass();
		if (kind != ExpressionClass::STAR && kind != ExpressionClass::COLUMN_REF && kind != ExpressionClass::PARAMETER) {
			item = Wrapped("lbx_widened", std::move(item));
		}
	};
	auto &select = node.Cast<SelectNode>();
	std::for_each(select.select_list.begin(), select.select_list.end(), widen);
	if (select.from_table && select.from_table->type == TableReferenceType::EXPRESSION_LIST) {
		for (auto &row : select.from_table->Cast<ExpressionListRef>().values) {
			std::for_each(row.begin(), row.end(), widen);
		}
	}
}

void ShapeDecimalParameter(ParsedExpression &expression) {
	auto cast = expression.GetExpressionClass() == ExpressionClass::CAST ? &expression.Cast<CastExpression>() : nullptr;
	if (cast && IsParameter(cast->child) && cast->cast_type.ToString() == OPEN_TYPE) {
		cast->cast_type = LogicalType::DECIMAL(NUMERIC_DIGITS, 10);
	}
}

} // namespace lbx
