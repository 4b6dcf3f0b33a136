// Whether a bound plan answers the same again. Views and macros are expanded by now, so nothing hides behind a name.
#include "fixed_errors.hpp"

#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/function/lambda_functions.hpp"
#include "plan_walks.hpp"

namespace lbx {
using namespace duckdb;

// Functions that declare themselves consistent and read the server's state.
static bool ReadsServerState(const ScalarFunction &function) {
	static const unordered_set<string> names{"alias", "stats", "txid_current", "current_query", "vector_type"};
	auto &name = function.name;
	return function.function_info || names.count(name) || StringUtil::StartsWith(name, "pg_");
}

static bool IsTransactionTime(const Expression &expression) {
	static const unordered_set<string> names{"now", "get_current_timestamp", "transaction_timestamp",
	                                         "current_localtimestamp"};
	return names.count(FunctionName(expression));
}

// Time zones are whole minutes apart, so the date and truncations of now() change only when the minute does.
static bool ChangesByMinute(const Expression &expression) {
	if (expression.GetExpressionClass() == ExpressionClass::BOUND_CAST) {
		return expression.return_type.id() == LogicalTypeId::DATE &&
		       IsTransactionTime(*expression.Cast<BoundCastExpression>().child);
	}
	auto &name = FunctionName(expression);
	if (name == "date_trunc") {
		auto &arguments = expression.Cast<BoundFunctionExpression>().children;
		return arguments.size() == 2 && UnitMicros(ConstantText(*arguments[0])) && IsTransactionTime(*arguments[1]);
	}
	return name == "current_date" || name == "today";
}

static lbx_volatility VolatilityOf(const Expression &expression) {
	if (RaisesFixedError(expression)) {
		return LBX_IMMUTABLE;
	}
	if (ChangesByMinute(expression)) {
		return LBX_PER_MINUTE;
	}
	auto &type = expression.return_type;
	auto result = type.HasAlias() && StringUtil::StartsWith(type.GetAlias(), "reg") ? LBX_VOLATILE : LBX_IMMUTABLE;
	if (expression.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION) {
		auto &call = expression.Cast<BoundFunctionExpression>();
		if (call.function.GetStability() == FunctionStability::VOLATILE || ReadsServerState(call.function)) {
			return LBX_VOLATILE;
		}
		if (call.function.GetStability() == FunctionStability::CONSISTENT_WITHIN_QUERY) {
			result = MaxValue(result, call.IsFoldable() ? LBX_PER_TRANSACTION : LBX_VOLATILE);
		}
		if (auto body = LambdaOf(call)) {
			result = VolatilityOf(*body) != LBX_IMMUTABLE ? LBX_VOLATILE : result;
		}
	}
	ExpressionIterator::EnumerateChildren(
		expression, [&](const Expression &child) { result = MaxValue(result, VolatilityOf(child)); });
	return result;
}

lbx_volatility VolatilityOf(LogicalOperator &plan) {
	static const unordered_set<string> generators{"range", "generate_series", "unnest", "json_each", "json_tree"};
	if (plan.type == LogicalOperatorType::LOGICAL_SAMPLE) {
		return LBX_VOLATILE;
	}
	if (plan.type == LogicalOperatorType::LOGICAL_GET) {
		auto scan = ScanOf(plan);
		if (scan ? scan->is_virtual : !generators.count(plan.Cast<LogicalGet>().function.name)) {
			return LBX_VOLATILE;
		}
	}
	auto result = LBX_IMMUTABLE;
	LogicalOperatorVisitor::EnumerateExpressions(
		plan, [&](unique_ptr<Expression> *expression) { result = MaxValue(result, VolatilityOf(**expression)); });
	for (auto &child : plan.children) {
		result = MaxValue(result, VolatilityOf(*child));
	}
	return result;
}

// DuckDB declares these consistent, so a prepared plan would keep their first value for ever.
void MarkClockFunctions(ClientContext &context) {
	for (auto schema : {DEFAULT_SCHEMA, "pg_catalog"}) {
		for (string name : {"current_localtimestamp", "current_localtime", "age"}) {
			EntryLookupInfo lookup(CatalogType::SCALAR_FUNCTION_ENTRY, name);
			auto entry = Catalog::GetEntry(context, SYSTEM_CATALOG, schema, lookup, OnEntryNotFound::RETURN_NULL);
			if (!entry || entry->type != CatalogType::SCALAR_FUNCTION_ENTRY) {
				continue;
			}
			for (auto &function : entry->Cast<ScalarFunctionCatalogEntry>().functions.functions) {
				if (function.arguments.size() < 2) {
					function.SetStability(FunctionStability::CONSISTENT_WITHIN_QUERY);
				}
			}
		}
	}
}

// Whether it is the date, or the clock truncated to an hour or more, under any conversions between times.
static bool IsCalendarValue(const Expression &expression) {
	if (expression.GetExpressionClass() == ExpressionClass::BOUND_CAST && TicksPerDay(expression.return_type) &&
	    IsCalendarValue(*expression.Cast<BoundCastExpression>().child)) {
		return true;
	}
	if (FunctionName(expression) != "date_trunc") {
		return ChangesByMinute(expression);
	}
	auto &arguments = expression.Cast<BoundFunctionExpression>().children;
	auto unit = arguments[0]->GetExpressionClass() == ExpressionClass::BOUND_CAST
	                ? ConstantText(*arguments[0]->Cast<BoundCastExpression>().child)
	                : ConstantText(*arguments[0]);
	return UnitMicros(unit) >= Interval::MICROS_PER_HOUR &&
	       (IsTransactionTime(*arguments[1]) || IsCalendarValue(*arguments[1]));
}

bool FoldCalendar(ClientContext &context, Bound &expression) {
	if (Value value; IsCalendarValue(*expression) && expression->IsFoldable() &&
	                 ExpressionExecutor::TryEvaluateScalar(context, *expression, value)) {
		auto place = expression->GetQueryLocation();
		expression = make_uniq<BoundConstantExpression>(std::move(value));
		// The dialect tells by it whether a cast around it was written.
		expression->SetQueryLocation(place);
		return true;
	}
	bool has_folded = false;
	ExpressionIterator::EnumerateChildren(*expression,
	                                      [&](Bound &child) { has_folded |= FoldCalendar(context, child); });
	return has_folded;
}

} // namespace lbx
