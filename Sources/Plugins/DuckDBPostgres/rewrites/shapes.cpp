#include "shapes.hpp"

#include "../dialect.hpp"
#include "../functions/time/moments.hpp"

#include "duckdb/parser/expression/between_expression.hpp"
#include "duckdb/parser/expression/case_expression.hpp"
#include "duckdb/parser/expression/cast_expression.hpp"
#include "duckdb/parser/expression/columnref_expression.hpp"
#include "duckdb/parser/expression/comparison_expression.hpp"
#include "duckdb/parser/expression/conjunction_expression.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"
#include "duckdb/parser/expression/operator_expression.hpp"
#include "duckdb/parser/expression/star_expression.hpp"
#include "duckdb/parser/expression/subquery_expression.hpp"
#include "duckdb/parser/tableref/joinref.hpp"

namespace lbx {

using namespace duckdb;

Tree Wrapped(const char *function, Tree expression) {
	auto alias = expression->GetAlias();
	expression->ClearAlias();
	vector<Tree> children;
	children.push_back(std::move(expression));
	auto wrapped = make_uniq<FunctionExpression>(function, std::move(children));
	wrapped->SetAlias(alias);
	return std::move(wrapped);
}

Tree Text(const string &text) {
	return make_uniq<ConstantExpression>(Value(text));
}

FunctionExpression *CallOf(ParsedExpression &expression, const char *name) {
	auto call = expression.GetExpressionClass() == ExpressionClass::FUNCTION ? &expression.Cast<FunctionExpression>() : nullptr;
	return call && call->function_name == name ? call : nullptr;
}

const string *ConstantText(const ParsedExpression &expression) {
	if (expression.GetExpressionClass() != ExpressionClass::CONSTANT) {
		return nullptr;
	}
	auto &value = expression.Cast<ConstantExpression>().value;
	return value.type().id() == LogicalTypeId::VARCHAR && !value.IsNull() ? &StringValue::Get(value) : nullptr;
}

// 1. Calls

void PlaceNulls(vector<OrderByNode> &orders) {
	for (auto &order : orders) {
		if (order.null_order == OrderByNullType::ORDER_DEFAULT) {
			order.null_order = order.type == OrderType::DESCENDING ? OrderByNullType::NULLS_FIRST : OrderByNullType::NULLS_LAST;
		}
	}
}

void ShapeDistinct(QueryNode &node) {
	auto &modifiers = node.modifiers;
	if (modifiers.empty() || modifiers[0]->type != ResultModifierType::DISTINCT_MODIFIER ||
	    (modifiers.size() > 1 && modifiers[1]->type == ResultModifierType::ORDER_MODIFIER)) {
		return;
	}
	auto order = make_uniq<OrderModifier>();
	for (auto &key : modifiers[0]->Cast<DistinctModifier>().distinct_on_targets) {
		order->orders.emplace_back(OrderType::ASCENDING, OrderByNullType::NULLS_LAST, key->Copy());
	}
	if (!order->orders.empty()) {
		modifiers.insert(modifiers.begin() + 1, std::move(order));
	}
}

static bool IsSimple(const ParsedExpression &expression) {
	auto kind = expression.GetExpressionClass();
	return kind == ExpressionClass::COLUMN_REF || kind == ExpressionClass::CONSTANT || kind == ExpressionClass::STAR || kind == ExpressionClass::PARAMETER;
}

// The engine computes arguments before it filters: sum(1 / x) FILTER (WHERE x <> 0) must not divide by zero.
static void GuardArguments(vector<Tree> &arguments, const ParsedExpression &filter) {
	for (auto &child : arguments) {
		if (IsSimple(*child) || child->GetExpressionClass() == ExpressionClass::LAMBDA) {
			continue;
		}
		auto guarded = make_uniq<CaseExpression>();
		CaseCheck check;
		check.when_expr = filter.Copy();
		check.then_expr = std::move(child);
		guarded->case_checks.push_back(std::move(check));
		guarded->else_expr = make_uniq<ConstantExpression>(Value());
		child = std::move(guarded);
	}
}

// generate_series('2024-01-01'::timestamp, '2024-02-01', '1 day'): texts beside a moment are moments, the step is an interval.
static void TypeSeries(FunctionExpression &call) {
	if (call.children.size() != 3 || !ConstantText(*call.children[2])) {
		return;
	}
	call.children[2] = make_uniq<CastExpression>(LogicalType::INTERVAL, std::move(call.children[2]));
	for (idx_t i = 0; i < 2; i++) {
		if (ConstantText(*call.children[i])) {
			auto &other = *call.children[1 - i];
			auto type = other.GetExpressionClass() == ExpressionClass::CAST ? other.Cast<CastExpression>().cast_type : LogicalType(LogicalType::TIMESTAMP);
			call.children[i] = make_uniq<CastExpression>(type, std::move(call.children[i]));
		}
	}
}

void ShapeCall(FunctionExpression &call) {
	if (call.order_bys) {
		PlaceNulls(call.order_bys->orders);
	}
	auto &name = call.function_name;
	// Before WITHIN GROUP stand a percentile's fractions, which must stay constant.
	bool has_fractions = StringUtil::StartsWith(name, "quantile_") && call.order_bys && !call.order_bys->orders.empty();
	if (call.filter && !call.children.empty() && !has_fractions) {
		GuardArguments(call.children, *call.filter);
	}
	bool keeps_order = name == "array_agg" || name == "string_agg" || name == "json_agg" || name == "jsonb_agg" || name == "json_group_array";
	// A constant needs no order, and the engine refuses to sort by one.
	bool has_values = !call.children.empty() && call.children[0]->GetExpressionClass() != ExpressionClass::CONSTANT;
	if (call.distinct && keeps_order && has_values && (!call.order_bys || call.order_bys->orders.empty())) {
		call.order_bys = make_uniq<OrderModifier>();
		call.order_bys->orders.emplace_back(OrderType::ASCENDING, OrderByNullType::NULLS_LAST, call.children[0]->Copy());
	}
	if (name == "count" && call.distinct && call.children.size() == 1) {
		call.children[0] = Wrapped("lbx_distinct", std::move(call.children[0]));
	}
	// percentile_cont of numeric is double precision; the engine would round to the column's digits.
	if (name == "quantile_cont" && call.order_bys && call.order_bys->orders.size() == 1) {
		auto &value = call.order_bys->orders[0].expression;
		value = Wrapped("lbx_inexact", std::move(value));
	}
	if (name == "generate_series" || name == "lbx_series") {
		TypeSeries(call);
	}
	// unnest(generate_series(1, 3)), which is how the rewriter writes it in a select list
	if (name == "unnest" && call.children.size() == 1 && call.children[0]->GetExpressionClass() == ExpressionClass::FUNCTION) {
		auto &series = call.children[0]->Cast<FunctionExpression>();
		series.function_name = series.function_name == "generate_series" ? "lbx_series" : series.function_name;
	}
	if (name == "encode" && call.children.size() == 2 && ConstantText(*call.children[0])) {
		call.children[0] = make_uniq<CastExpression>(LogicalType::BLOB, std::move(call.children[0]));
	}
	// AT TIME ZONE 'EDT'
	if (name == "timezone" && call.children.size() == 2) {
		auto zone = ConstantText(*call.children[0]);
		auto minutes = zone ? FixedOffset(*zone) : std::nullopt;
		if (minutes && *minutes % 60 == 0) {
			call.children[0] = Text(ZoneNamed(*zone));
		} else if (minutes) {
			call.children[0] = make_uniq<CastExpression>(LogicalType::INTERVAL, Text(std::to_string(*minutes) + " minutes"));
		} else if (!zone && call.children[0]->GetExpressionClass() != ExpressionClass::CAST) {
			call.children[0] = Wrapped("lbx_zone", std::move(call.children[0]));
		}
	}
}

void ShapeSymmetric(Tree &expression) {
	auto &call = expression->Cast<FunctionExpression>();
	bool is_negated = call.function_name == "`!><";
	if ((!is_negated && call.function_name != "`><") || call.children.size() != 2 || call.children[1]->GetExpressionClass() != ExpressionClass::FUNCTION) {
		return;
	}
	auto &bounds = call.children[1]->Cast<FunctionExpression>().children;
	vector<Tree> ways;
	ways.push_back(make_uniq<BetweenExpression>(call.children[0]->Copy(), bounds[0]->Copy(), bounds[1]->Copy()));
	ways.push_back(make_uniq<BetweenExpression>(std::move(call.children[0]), std::move(bounds[1]), std::move(bounds[0])));
	auto alias = expression->GetAlias();
	expression = make_uniq<ConjunctionExpression>(ExpressionType::CONJUNCTION_OR, std::move(ways));
	if (is_negated) {
		expression = make_uniq<OperatorExpression>(ExpressionType::OPERATOR_NOT, std::move(expression));
	}
	expression->SetAlias(alias);
}

static FunctionExpression *Joining(ParsedExpression &expression) {
	auto call = expression.GetExpressionClass() == ExpressionClass::FUNCTION ? &expression.Cast<FunctionExpression>() : nullptr;
	return call && call->function_name == "||" && call->children.size() == 2 ? call : nullptr;
}

// regexp_full_match(x, '(?s).*(?:' || p || ').*')
void ShapeMatch(Tree &expression) {
	auto &call = expression->Cast<FunctionExpression>();
	auto whole = call.function_name == "regexp_full_match" && call.children.size() == 2 ? Joining(*call.children[1]) : nullptr;
	auto front = whole ? Joining(*whole->children[0]) : nullptr;
	auto opening = front ? ConstantText(*front->children[0]) : nullptr;
	auto closing = opening ? ConstantText(*whole->children[1]) : nullptr;
	bool ignores_case = opening && *opening == "(?si).*(?:";
	if (!closing || *closing != ").*" || (!ignores_case && *opening != "(?s).*(?:")) {
		return;
	}
	auto pattern = std::move(front->children[1]);
	call.function_name = "lbx_matches";
	call.children[1] = std::move(pattern);
	if (ignores_case) {
		call.children.push_back(Text("i"));
	}
}

void ShapeSubscript(Tree &expression) {
	auto &access = expression->Cast<OperatorExpression>();
	if (access.GetExpressionType() != ExpressionType::ARRAY_EXTRACT || access.children.size() != 2) {
		return;
	}
	auto alias = expression->GetAlias();
	expression = make_uniq<FunctionExpression>("lbx_part", std::move(access.children));
	expression->SetAlias(alias);
}

// RANGE BETWEEN '1 day' PRECEDING: beside moments a text is an interval, beside numbers a number.
static void TypeDistance(Tree &distance, WindowBoundary boundary) {
	bool is_range = boundary == WindowBoundary::EXPR_PRECEDING_RANGE || boundary == WindowBoundary::EXPR_FOLLOWING_RANGE;
	auto text = is_range && distance ? ConstantText(*distance) : nullptr;
	if (text) {
		bool is_number = text->find_first_not_of("0123456789. ") == string::npos;
		distance = make_uniq<CastExpression>(is_number ? LogicalType::DOUBLE : LogicalType::INTERVAL, std::move(distance));
	}
}

void ShapeWindow(WindowExpression &call) {
	PlaceNulls(call.orders);
	PlaceNulls(call.arg_orders);
	if (call.filter_expr) {
		GuardArguments(call.children, *call.filter_expr);
	}
	TypeDistance(call.start_expr, call.start);
	TypeDistance(call.end_expr, call.end);
}

// 2. Columns of joins

void ShapeStar(SelectNode &node) {
	vector<string> names;
	for (auto table = node.from_table.get(); table && table->type == TableReferenceType::JOIN;) {
		auto &join = table->Cast<JoinRef>();
		if (join.using_columns.empty()) {
			return; // another table may have a column of that name
		}
		for (auto &name : join.using_columns) {
			if (std::find(names.begin(), names.end(), name) == names.end()) {
				names.push_back(name);
			}
		}
		table = join.left.get();
	}
	for (idx_t i = 0; i < node.select_list.size() && !names.empty(); i++) {
		auto &item = *node.select_list[i];
		if (item.GetExpressionClass() != ExpressionClass::STAR) {
			continue;
		}
		auto &star = item.Cast<StarExpression>();
		if (!star.relation_name.empty() || star.columns || star.expr || !star.exclude_list.empty() || !star.replace_list.empty() || !star.rename_list.empty()) {
			continue;
		}
		for (auto &name : names) {
			star.exclude_list.insert(QualifiedColumnName(name));
		}
		for (auto &name : names) {
			node.select_list.insert(node.select_list.begin() + i++, make_uniq<ColumnRefExpression>(name));
		}
	}
}

} // namespace lbx
