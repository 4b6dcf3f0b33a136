// Where numbers of different scales meet, in CASE, coalesce, greatest and arrays, each keeps its own in PostgreSQL: coalesce(price, 0) is 0, not 0.00. The engine
// casts all to the largest. That is the same number and much faster, so it stays wherever no client sees the digits: in conditions and keys.
// Items of a select list are marked in the parsed tree; once their types are known, those that mix scales become numerics without a precision.
// What aggregates gather stays a fast decimal, and beside it the scale of each row is computed.
#include "../dialect.hpp"
#include "../functions/numeric/open_type.hpp"
#include "shapes.hpp"

#include "duckdb/parser/expression/cast_expression.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"
#include "duckdb/parser/expression/operator_expression.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/tableref/expressionlistref.hpp"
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

// These compute with numerics without a precision anyway.
static bool IsDivision(const string &name) {
	return name == "/" || name == "%" || name == "mod";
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
	return IsExtreme(call.function_name) ||
	       ((HandsScaleOn(call.function_name) || IsDivision(call.function_name)) && std::any_of(call.children.begin(), call.children.end(), MayMixScales));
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
	if (node.from_table && node.from_table->type == TableReferenceType::EXPRESSION_LIST) {
		for (auto &row : node.from_table->Cast<ExpressionListRef>().values) {
			std::for_each(row.begin(), row.end(), [](Tree &item) { MarkScales(item, false); });
		}
	}
}

void ShapeGatheredScales(ParsedExpression &call) {
	static const case_insensitive_set_t gatherers = {"sum",         "avg",        "min", "max", "array_agg", "jsonb_agg", "json_group_array",
	                                                 "first_value", "last_value", "lag", "lead"};
	auto mark = [](auto &call) {
		if (call.children.size() == 1 && gatherers.count(call.function_name) && MayMixScales(call.children[0])) {
			call.children[0] = Wrapped("lbx_gathered", std::move(call.children[0]));
		}
	};
	if (call.GetExpressionClass() == ExpressionClass::WINDOW) {
		mark(call.Cast<WindowExpression>());
	} else if (auto own = call.GetExpressionClass() == ExpressionClass::FUNCTION ? &call.Cast<FunctionExpression>() : nullptr) {
		// DISTINCT wants to find its argument in ORDER BY.
		if (!own->distinct || own->order_bys->orders.empty()) {
			mark(*own);
		}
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
	if (IsOpen(type)) {
		// Decimals on their way into it.
		ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) {
			if (IsOpen(child->return_type) && KeepScales(context, Uncast(child))) {
				child = Bound(std::move(Uncast(child)));
			}
		});
		return false;
	}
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

// 3. Scales beside their numbers

static Bound Scale(int scale) {
	return make_uniq<BoundConstantExpression>(Value::INTEGER(scale));
}

// Whether a choice is this one of its numbers, if it is none before it.
static Bound IsChosen(Expression &choice, idx_t place, const Expression &number) {
	if (choice.GetExpressionClass() == ExpressionClass::BOUND_CASE) {
		return choice.Cast<BoundCaseExpression>().case_checks[place].when_expr->Copy();
	}
	if (choice.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION) {
		return make_uniq<BoundComparisonExpression>(ExpressionType::COMPARE_EQUAL, number.Copy(), choice.Copy());
	}
	auto test = make_uniq<BoundOperatorExpression>(ExpressionType::OPERATOR_IS_NOT_NULL, LogicalType::BOOLEAN);
	test->children.push_back(number.Copy());
	return std::move(test);
}

// The scale that PostgreSQL has for each row; null where that is always the type's.
static Bound VaryingScale(ClientContext &context, Expression &expression) {
	if (expression.return_type.id() != LogicalTypeId::DECIMAL) {
		return nullptr;
	}
	auto name = FunctionOf(expression);
	auto numbers = NumbersOf(expression, name);
	vector<Bound> scales;
	bool varies = false;
	for (auto number : numbers) {
		auto &own = **AsWritten(*number);
		auto inner = VaryingScale(context, own);
		auto fixed = ScaleOf(own.return_type.id() == LogicalTypeId::SQLNULL ? expression.return_type : own.return_type);
		varies = varies || inner || (!HandsScaleOn(name) && fixed != ScaleOf(expression.return_type));
		scales.push_back(inner ? std::move(inner) : Scale(fixed));
	}
	if (!varies || scales.size() == 1) {
		return varies ? std::move(scales[0]) : nullptr;
	}
	if (HandsScaleOn(name)) {
		return EngineCall(context, name == "*" ? "+" : "greatest", std::move(scales));
	}
	auto choice = make_uniq<BoundCaseExpression>(INT4);
	for (idx_t i = 0; i + 1 < numbers.size(); i++) {
		choice->case_checks.push_back({IsChosen(expression, i, **numbers[i]), std::move(scales[i])});
	}
	choice->else_expr = std::move(scales.back());
	return std::move(choice);
}

static Bound BindGathered(FunctionBindExpressionInput &input) {
	auto value = std::move(input.children[0]);
	// The last two cannot be computed twice.
	if (IsOpen(value->return_type) || value->IsVolatile() || value->HasSubquery()) {
		KeepScales(input.context, value);
		return value;
	}
	auto scale = VaryingScale(input.context, *value);
	return scale ? OwnCall(input.context, WITH_SCALE, Arguments(std::move(value), std::move(scale))) : std::move(value);
}

void AddOwnScales(Functions &functions) {
	functions.Add(Planned("lbx_gathered", 1, BindGathered));
	AddScaledAggregates(functions);
	functions.Add(Planned("lbx_scaled", 1, [](FunctionBindExpressionInput &input) {
		KeepScales(input.context, input.children[0]);
		KeepIntegers(input.context, input.children[0]);
		return std::move(input.children[0]);
	}));
}

} // namespace lbx
