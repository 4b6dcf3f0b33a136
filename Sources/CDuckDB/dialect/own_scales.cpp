// Where numbers of different scales meet, in CASE, coalesce, greatest and arrays, each keeps its own in PostgreSQL: coalesce(price, 0) is 0, not 0.00. The engine
// casts all to the largest. That is the same number and much faster, so it stays wherever no client sees the digits: in conditions, keys and aggregates.
// Items of a select list are marked in the parsed tree; once their types are known, those that mix scales become numerics without a precision.
#include "dialect.hpp"
#include "open_type.hpp"
#include "shapes.hpp"

#include "duckdb/parser/expression/cast_expression.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"
#include "duckdb/parser/expression/operator_expression.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"

namespace lbx {

using namespace duckdb;

static bool IsExtreme(const string &name) {
	return name == "greatest" || name == "least";
}

// Functions whose result has a scale that follows from those of their arguments.
static bool HandsScaleOn(const string &name) {
	return name == "+" || name == "-" || name == "*" || name == "abs";
}

// 1. The parsed tree

static bool IsFraction(const Tree &item) {
	return item->GetExpressionClass() == ExpressionClass::CONSTANT && item->Cast<ConstantExpression>().value.type().id() == LogicalTypeId::DECIMAL;
}

static bool MayMixScales(const Tree &item) {
	if (item->GetExpressionClass() == ExpressionClass::CASE || item->GetExpressionType() == ExpressionType::OPERATOR_COALESCE) {
		return true;
	}
	if (item->GetExpressionType() == ExpressionType::ARRAY_CONSTRUCTOR) {
		auto &elements = item->Cast<OperatorExpression>().children;
		return std::any_of(elements.begin(), elements.end(), IsFraction);
	}
	if (item->GetExpressionClass() != ExpressionClass::FUNCTION) {
		return false;
	}
	auto &call = item->Cast<FunctionExpression>();
	return IsExtreme(call.function_name) || (HandsScaleOn(call.function_name) && std::any_of(call.children.begin(), call.children.end(), MayMixScales));
}

// Whether a call or cast shows the digits of its arguments.
static bool ShowsDigits(const ParsedExpression &item) {
	static const case_insensitive_set_t writers = {"||",
	                                               "concat",
	                                               "concat_ws",
	                                               "format",
	                                               "to_json",
	                                               "to_jsonb",
	                                               "lbx_text",
	                                               "unnest",
	                                               "json_build_array",
	                                               "json_build_object",
	                                               "jsonb_build_array",
	                                               "jsonb_build_object"};
	if (item.GetExpressionClass() == ExpressionClass::CAST) {
		auto type = StringUtil::Lower(item.Cast<CastExpression>().cast_type.ToString());
		bool is_numeric = StringUtil::Contains(type, OPEN_TYPE) || (StringUtil::Contains(type, "decimal") && !StringUtil::Contains(type, "("));
		return is_numeric || StringUtil::Contains(type, "varchar") || StringUtil::Contains(type, "text");
	}
	return item.GetExpressionClass() == ExpressionClass::FUNCTION && writers.count(item.Cast<FunctionExpression>().function_name) > 0;
}

// Not inside of an item that GROUP BY may name: the two would no longer be alike.
static void MarkScales(Tree &item, bool is_grouped) {
	if (MayMixScales(item)) {
		item = Wrapped("lbx_scaled", std::move(item));
	} else if (!is_grouped && ShowsDigits(*item)) {
		ParsedExpressionIterator::EnumerateChildren(*item, [](Tree &child) { MarkScales(child, false); });
	}
}

void ShapeOwnScales(SelectNode &node) {
	for (auto &item : node.select_list) {
		MarkScales(item, !node.groups.group_expressions.empty());
	}
}

// 2. The bound tree

// An exact number before the engine gave it the scale of those beside it.
static Bound *AsWritten(Bound &value) {
	auto &own = Uncast(value);
	auto &from = own->return_type;
	bool is_exact = from.IsIntegral() || from.id() == LogicalTypeId::SQLNULL || (from.id() == LogicalTypeId::DECIMAL && ScaleOf(from) <= ScaleOf(value->return_type));
	return is_exact ? &own : &value;
}

static string FunctionOf(const Expression &expression) {
	return expression.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION ? expression.Cast<BoundFunctionExpression>().function.name : string();
}

// The numbers that a result is one of, or is computed from; none for other expressions.
static vector<Bound *> NumbersOf(Expression &expression, const string &function) {
	vector<Bound *> numbers;
	if (expression.GetExpressionClass() == ExpressionClass::BOUND_CASE) {
		for (auto &check : expression.Cast<BoundCaseExpression>().case_checks) {
			numbers.push_back(&check.then_expr);
		}
		numbers.push_back(&expression.Cast<BoundCaseExpression>().else_expr);
	} else if (expression.GetExpressionType() == ExpressionType::OPERATOR_COALESCE || IsExtreme(function) || HandsScaleOn(function) || function == "list_value") {
		ExpressionIterator::EnumerateChildren(expression, [&](Bound &child) { numbers.push_back(&child); });
	}
	return numbers;
}

// Whether it has become a numeric without a precision.
static bool KeepScales(ClientContext &context, Bound &expression) {
	auto &type = expression->return_type;
	auto name = FunctionOf(*expression);
	if ((name == "list_value" ? ListType::GetChildType(type) : type).id() != LogicalTypeId::DECIMAL) {
		return false;
	}
	auto numbers = NumbersOf(*expression, name);
	vector<Bound *> written;
	std::set<int> scales;
	bool has_open = false;
	for (auto number : numbers) {
		written.push_back(AsWritten(*number));
		auto &own = *written.back();
		if (KeepScales(context, own)) {
			has_open = true;
		} else if (own->return_type.id() != LogicalTypeId::SQLNULL) {
			scales.insert(ScaleOf(own->return_type));
		}
	}
	if (!has_open && (scales.size() < 2 || HandsScaleOn(name))) {
		return false;
	}
	for (idx_t i = 0; i < numbers.size(); i++) {
		*numbers[i] = CastTo(context, std::move(*written[i]), OpenType());
	}
	if (name.empty()) {
		type = OpenType();
		return true;
	}
	name = IsExtreme(name) ? OPEN_PREFIX + name : name;
	auto arguments = std::move(expression->Cast<BoundFunctionExpression>().children);
	expression = IsPostgresFunction(name) ? OwnCall(context, name, std::move(arguments)) : EngineCall(context, name, std::move(arguments));
	return true;
}

// The engine fits a whole constant to the smallint beside it; in PostgreSQL it is an integer, and so is the result.
static void KeepIntegers(ClientContext &context, Bound &expression) {
	auto name = FunctionOf(*expression);
	if (expression->return_type.id() != LogicalTypeId::SMALLINT || HandsScaleOn(name)) {
		return;
	}
	auto numbers = NumbersOf(*expression, name);
	if (std::any_of(numbers.begin(), numbers.end(), [](Bound *number) { return (*AsWritten(*number))->return_type == INT4; })) {
		expression = CastTo(context, std::move(expression), INT4);
	}
}

void AddOwnScales(Functions &functions) {
	functions.Add(Planned("lbx_scaled", 1, [](FunctionBindExpressionInput &input) {
		KeepScales(input.context, input.children[0]);
		KeepIntegers(input.context, input.children[0]);
		return std::move(input.children[0]);
	}));
}

} // namespace lbx
