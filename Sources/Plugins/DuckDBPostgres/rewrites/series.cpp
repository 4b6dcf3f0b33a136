// generate_series in FROM: the engine counts in bigint, whatever the bounds are.
#include "../functions/numeric/open_type.hpp"
#include "shapes.hpp"

#include "duckdb/parser/expression/cast_expression.hpp"
#include "duckdb/parser/expression/columnref_expression.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"
#include "duckdb/parser/statement/select_statement.hpp"
#include "duckdb/parser/tableref/subqueryref.hpp"
#include "duckdb/parser/tableref/table_function_ref.hpp"

namespace lbx {

using namespace duckdb;

// The name of the engine's series inside: that one is done.
static constexpr const char *SERIES_DONE = "lbx_series";

static bool IsWrittenAsNumeric(const ParsedExpression &bound) {
	switch (bound.GetExpressionClass()) {
	case ExpressionClass::CONSTANT: {
		auto &type = bound.Cast<ConstantExpression>().value.type();
		return type.IsNumeric() && !type.IsIntegral();
	}
	case ExpressionClass::CAST:
		return StringUtil::Contains(bound.Cast<CastExpression>().cast_type.ToString(), "DECIMAL");
	case ExpressionClass::FUNCTION:
		return bound.Cast<FunctionExpression>().function_name == "lbx_numeric";
	default:
		return false;
	}
}

// generate_series(1, 3) g -> (SELECT lbx_counted(generate_series, 1, 3) AS g FROM generate_series(1, 3)) g
void ShapeSeries(unique_ptr<TableRef> &ref) {
	auto &source = ref->Cast<TableFunctionRef>();
	if (source.alias == SERIES_DONE || source.subquery || source.function->GetExpressionClass() != ExpressionClass::FUNCTION) {
		return;
	}
	auto &call = source.function->Cast<FunctionExpression>();
	if (call.function_name != "generate_series" || call.children.size() < 2 || call.children.size() > 3) {
		return;
	}
	auto name = ref->alias.empty() ? call.function_name : ref->alias;
	// The engine's own counts in whole numbers alone. Bounds are written twice for it, which would double with each series inside them.
	auto needs_list = [](const Tree &bound) { return IsWrittenAsNumeric(*bound) || (bound->HasSubquery() && StringUtil::Contains(bound->ToString(), "_series(")); };
	if (std::any_of(call.children.begin(), call.children.end(), needs_list)) {
		source.function = Wrapped("unnest", make_uniq<FunctionExpression>("lbx_series", std::move(call.children)));
		source.alias = name;
		source.column_name_alias.resize(std::max<idx_t>(source.column_name_alias.size(), 1), name);
		return;
	}
	vector<Tree> arguments;
	arguments.push_back(make_uniq<ColumnRefExpression>("generate_series"));
	for (auto &bound : call.children) {
		arguments.push_back(bound->Copy());
	}
	auto node = make_uniq<SelectNode>();
	node->select_list.push_back(make_uniq<FunctionExpression>("lbx_counted", std::move(arguments)));
	node->select_list[0]->SetAlias(name);
	if (source.with_ordinality == OrdinalityType::WITH_ORDINALITY) {
		node->select_list.push_back(make_uniq<ColumnRefExpression>("ordinality"));
	}
	auto columns = std::move(source.column_name_alias);
	source.column_name_alias.clear();
	source.alias = SERIES_DONE;
	node->from_table = std::move(ref);
	auto statement = make_uniq<SelectStatement>();
	statement->node = std::move(node);
	auto made = make_uniq<SubqueryRef>(std::move(statement), name);
	made->column_name_alias = std::move(columns);
	ref = std::move(made);
}

// Integers give integers, dates timestamps with time zone. The bounds decide, since the engine disregards the type of
// one that is NULL.
static LogicalType SeriesType(const LogicalType &made, const vector<LogicalType> &bounds) {
	auto count = [&](LogicalTypeId id) -> idx_t {
		return std::count_if(bounds.begin(), bounds.end(), [&](const LogicalType &bound) { return bound.id() == id; });
	};
	if (count(LogicalTypeId::DATE) || count(LogicalTypeId::TIMESTAMP_TZ)) {
		return LogicalType::TIMESTAMP_TZ;
	}
	if (count(LogicalTypeId::TIMESTAMP)) {
		return LogicalType::TIMESTAMP;
	}
	idx_t integers = count(LogicalTypeId::INTEGER) + count(LogicalTypeId::SMALLINT) + count(LogicalTypeId::TINYINT);
	return integers + count(LogicalTypeId::SQLNULL) == bounds.size() ? INT4 : made;
}

static vector<LogicalType> TypesOf(const vector<Bound> &expressions, idx_t first) {
	vector<LogicalType> types;
	for (idx_t i = first; i < expressions.size(); i++) {
		types.push_back(expressions[i]->return_type);
	}
	return types;
}

static Bound Counted(FunctionBindExpressionInput &input) {
	auto type = SeriesType(input.children[0]->return_type, TypesOf(input.children, 1));
	return CastTo(input.context, std::move(input.children[0]), type);
}

static Bound Listed(FunctionBindExpressionInput &input) {
	auto bounds = TypesOf(input.children, 0);
	if (std::any_of(bounds.begin(), bounds.end(), [](const LogicalType &type) { return IsOpen(type) || type.id() == LogicalTypeId::DECIMAL; })) {
		for (auto &child : input.children) {
			child = CastTo(input.context, std::move(child), OpenType());
		}
		return OwnCall(input.context, "lbx_open_series", std::move(input.children));
	}
	auto list = EngineCall(input.context, "generate_series", std::move(input.children));
	bool is_typed = list->return_type.id() == LogicalTypeId::LIST;
	auto type = LogicalType::LIST(SeriesType(is_typed ? ListType::GetChildType(list->return_type) : INT8, bounds));
	return CastTo(input.context, std::move(list), type);
}

static unique_ptr<FunctionData> BindBounds(ClientContext &, ScalarFunction &function, vector<Bound> &arguments) {
	function.arguments.clear();
	for (auto &argument : arguments) {
		function.arguments.push_back(argument->return_type.id() == LogicalTypeId::UNKNOWN ? INT8 : argument->return_type);
	}
	function.SetReturnType(function.arguments[0]);
	return nullptr;
}

void AddSeries(Functions &functions) {
	for (bool is_list : {false, true}) {
		ScalarFunction series(is_list ? "lbx_series" : "lbx_counted", {LogicalType::ANY}, LogicalType::ANY, nullptr, BindBounds);
		series.varargs = LogicalType::ANY;
		series.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
		series.SetBindExpressionCallback(is_list ? Listed : Counted);
		functions.Add(series);
	}
}

} // namespace lbx
