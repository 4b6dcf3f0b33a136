// Calls of functions that both PostgreSQL and the engine have, and whose arguments they take differently.
#include "Plugins/DuckDBScan/drafts.hpp"
#include "../functions/json/json.hpp"
#include "shapes.hpp"

#include "duckdb/parser/expression/list.hpp"
#include "duckdb/parser/expression/type_expression.hpp"
#include "duckdb/parser/tableref/basetableref.hpp"

namespace lbx {

using namespace duckdb;

// The rewriter writes VARIADIC, which the engine's parser passes over, as an argument of this name.
static constexpr const char *VARIADIC = "lbx_variadic";

static void Spread(FunctionExpression &call) {
	auto &name = call.function_name;
	auto array = std::move(call.children.back());
	call.children.pop_back();
	array->ClearAlias();
	if (array->GetExpressionType() == ExpressionType::ARRAY_CONSTRUCTOR) {
		for (auto &element : array->Cast<OperatorExpression>().children) {
			call.children.push_back(std::move(element));
		}
	} else if ((name == "concat" && call.children.empty()) || (name == "concat_ws" && call.children.size() == 1)) {
		call.children.insert(call.children.begin(), std::move(array));
		if (name == "concat") {
			call.children.push_back(Text(""));
		}
		name = "array_to_string";
	} else if (StringUtil::EndsWith(name, "_build_array") && call.children.empty()) {
		call.children.push_back(Wrapped("lbx_flat", Wrapped("lbx_array", std::move(array))));
		if (name == "jsonb_build_array") {
			call.children[0] = Wrapped("lbx_json_agg", std::move(call.children[0]));
		}
		name = name == "jsonb_build_array" ? "lbx_jsonb" : "lbx_json_agg";
	} else if ((name == "num_nulls" || name == "num_nonnulls") && call.children.empty()) {
		call.children.push_back(Wrapped("lbx_flat", Wrapped("lbx_array", std::move(array))));
		name = "lbx_" + name;
	} else if (StringUtil::Contains(name, "_extract_path") && call.children.size() == 1) {
		call.children[0] = make_uniq<CastExpression>(StringUtil::StartsWith(name, "jsonb") ? JsonbType() : LogicalType::JSON(), std::move(call.children[0]));
		name = StringUtil::EndsWith(name, "_text") ? "`~>>" : "`~>";
		call.children.push_back(std::move(array));
	} else {
		throw NotImplementedException("%s", "LBX-0002: VARIADIC of an array that is computed is not supported for " + name +
		                                        "()\nWrite ARRAY[…], or the arguments one by one.");
	}
}

// NULL::name is a row of the table of that name, unless there is such a type.
static void ShapeRowType(Tree &argument, optional_ptr<ClientContext> context) {
	auto cast = argument->GetExpressionClass() == ExpressionClass::CAST ? &argument->Cast<CastExpression>() : nullptr;
	auto named = cast && cast->child->Equals(ConstantExpression(Value())) ? NamedType(cast->cast_type) : nullptr;
	if (named && !(context && Drafts::Find(*context, CatalogType::TYPE_ENTRY, named->GetTypeName()))) {
		auto table = make_uniq<BaseTableRef>();
		table->schema_name = named->GetSchema();
		table->table_name = named->GetTypeName();
		table->alias = "lbx_typed";
		argument = QueryOf(make_uniq<ColumnRefExpression>("lbx_typed"), std::move(table), make_uniq<ConstantExpression>(Value::BOOLEAN(false)));
	}
}

// The engine's json_object begins with a key.
static bool IsArray(const ParsedExpression &argument) {
	auto text = ConstantText(argument);
	bool is_cast = argument.GetExpressionClass() == ExpressionClass::CAST && StringUtil::EndsWith(argument.Cast<CastExpression>().cast_type.ToString(), "[]");
	return is_cast || argument.GetExpressionType() == ExpressionType::ARRAY_CONSTRUCTOR || (text && StringUtil::StartsWith(*text, "{"));
}

// (jsonb_each(j)).*, which the rewriter writes as unnest(jsonb_each(j)): the engine takes no set of rows inside another.
static void ShapePairs(vector<Tree> &arguments) {
	for (string type : {"json", "jsonb"}) {
		for (string form : {"", "_text"}) {
			if (auto pairs = CallOf(*arguments[0], (type + "_each" + form).c_str())) {
				pairs->function_name = "lbx_" + type + form + "_pairs";
				arguments.push_back(make_uniq<ConstantExpression>(Value::INTEGER(2)));
				arguments.back()->SetAlias("max_depth");
			}
		}
	}
}

// In x - NULL the unknown has the type of the column x.
static void TypeNull(vector<Tree> &operands) {
	for (idx_t i = 0; i < 2; i++) {
		if (operands[i]->Equals(ConstantExpression(Value())) && operands[1 - i]->GetExpressionClass() == ExpressionClass::COLUMN_REF) {
			auto typed = make_uniq<CaseExpression>();
			typed->case_checks.push_back({make_uniq<ConstantExpression>(Value::BOOLEAN(false)), operands[1 - i]->Copy()});
			typed->else_expr = std::move(operands[i]);
			operands[i] = std::move(typed);
		}
	}
}

static bool IsNullOfType(ParsedExpression &value) {
	if (auto text = CallOf(value, "lbx_text")) {
		return IsNullOfType(*text->children[0]);
	}
	return value.GetExpressionClass() == ExpressionClass::CAST ? IsNullOfType(*value.Cast<CastExpression>().child) : value.Equals(ConstantExpression(Value()));
}

void ShapeArguments(FunctionExpression &call, optional_ptr<ClientContext> context) {
	auto &name = call.function_name;
	auto &arguments = call.children;
	if (arguments.empty()) {
		return;
	}
	if (name == "-" && arguments.size() == 2) {
		TypeNull(arguments);
	}
	if (arguments.back()->GetAlias() == VARIADIC) {
		Spread(call);
	} else if ((name == "make_date" || name == "make_timestamp") && arguments.size() >= 3) {
		arguments[0] = CallOf(*arguments[0], "lbx_year") ? std::move(arguments[0]) : Wrapped("lbx_year", std::move(arguments[0]));
	} else if (StringUtil::Contains(name, "_populate_record")) {
		ShapeRowType(arguments[0], context);
	} else if (name == "normalize" && arguments.size() == 2 && arguments[1]->GetExpressionClass() == ExpressionClass::COLUMN_REF) {
		arguments[1] = Text(arguments[1]->Cast<ColumnRefExpression>().GetColumnName());
	} else if (name == "array_position" && arguments.size() == 3) {
		name = "lbx_position_from";
	} else if (name == "unnest" && arguments.size() == 1) {
		ShapePairs(arguments);
	} else if (name == "enum_range" && arguments.size() == 2 && std::all_of(arguments.begin(), arguments.end(), [](Tree &bound) { return IsNullOfType(*bound); })) {
		arguments.erase(arguments.begin() + (arguments[0]->GetExpressionClass() == ExpressionClass::CAST));
	} else if (name == "enum_range" && arguments.size() == 2) {
		name = "enum_range_boundary";
	} else if (StringUtil::StartsWith(name, "jsonb_path_") && arguments.size() == 3 && arguments[2]->GetAlias() == "silent") {
		arguments.insert(arguments.begin() + 2, Text("{}"));
		arguments[2]->SetAlias("vars");
	} else if (name == "timezone" && arguments.size() == 2 && ConstantText(*arguments[1])) {
		arguments[1] = make_uniq<CastExpression>(LogicalType::TIMESTAMP_TZ, std::move(arguments[1]));
	} else if (name == "json_object" && (arguments.size() == 1 || IsArray(*arguments[0]) || CallOf(*arguments[0], "array_agg"))) {
		name = "lbx_json_object";
	}
	// The engine's functions of lists take the series as one.
	static const std::set<string> lists = {"unnest", "len", "length", "flatten", "cardinality", "typeof", "filter", "apply", "reduce", "aggregate", "contains"};
	bool is_joined = name == "||" && !ConstantText(*arguments[0]) && !ConstantText(*arguments.back());
	if (!lists.count(name) && !is_joined && !StringUtil::StartsWith(name, "list_") && !StringUtil::StartsWith(name, "array_") && !StringUtil::StartsWith(name, "lbx_")) {
		std::for_each(arguments.begin(), arguments.end(), ShapeSeriesValue);
	}
}

void ShapeSeriesValue(Tree &operand) {
	if (CallOf(*operand, "generate_series")) {
		auto alias = operand->GetAlias();
		operand->ClearAlias();
		operand = Wrapped("unnest", std::move(operand));
		operand->SetAlias(alias);
	}
}

// The engine's own takes one delimiter for all rows, and gives NULL for a NULL.
static void ShapeDelimiter(string &name, const vector<Tree> &arguments) {
	if (name == "string_agg" && arguments.size() == 2 && (HasColumns(*arguments[1]) || IsNullOfType(*arguments[1]))) {
		name = "lbx_string_agg";
	}
}

// An array has elements, however many dimensions it has. Functions that give lists of lists mean them so.
static void ShapeElements(FunctionExpression &call) {
	auto kind = call.children.size() == 1 ? call.children[0]->GetExpressionType() : ExpressionType::INVALID;
	bool is_cast = kind == ExpressionType::OPERATOR_CAST && call.children[0]->Cast<CastExpression>().child->GetExpressionClass() != ExpressionClass::PARAMETER;
	bool is_column = kind == ExpressionType::COLUMN_REF && !StringUtil::StartsWith(call.children[0]->Cast<ColumnRefExpression>().GetColumnName(), LISTED_ROWS);
	if (is_column || kind == ExpressionType::ARRAY_CONSTRUCTOR || is_cast) {
		call.children[0] = Wrapped("lbx_flat", std::move(call.children[0]));
	}
}

void ShapeOverRows(Tree &expression) {
	if (auto call = CallOf(*expression, "unnest")) {
		ShapeElements(*call);
	}
	if (auto call = CallOf(*expression, "string_agg")) {
		ShapeDelimiter(call->function_name, call->children);
	}
	if (CallOf(*expression, "array_agg")) {
		expression = Wrapped("lbx_accumulated", std::move(expression));
	}
	if (expression->GetExpressionClass() != ExpressionClass::WINDOW) {
		return;
	}
	auto &call = expression->Cast<WindowExpression>();
	ShapeDelimiter(call.function_name, call.children);
	if (call.function_name == "array_agg") {
		expression = Wrapped("lbx_accumulated", std::move(expression));
	} else if (call.GetExpressionType() == ExpressionType::WINDOW_NTILE) {
		expression = Wrapped("int4", std::move(expression));
	} else if (call.default_expr && !call.children.empty()) {
		// lag(x, 1, 0.5) has the type that x and its default have in common; the engine would round the default.
		auto both = make_uniq<CaseExpression>();
		both->case_checks.push_back({make_uniq<ConstantExpression>(Value::BOOLEAN(true)), std::move(call.children[0])});
		both->else_expr = call.default_expr->Copy();
		call.children[0] = std::move(both);
	}
}

} // namespace lbx
