// What a bound plan reads beside its relations. Views and macros are expanded by now, so nothing hides behind a name.
#include "Plugins/DuckDBScan/dependencies.hpp"
#include "fixed_errors.hpp"

#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/function/lambda_functions.hpp"
#include "plan_walks.hpp"

namespace lbx {
using namespace duckdb;

// Swift's functions declare what they read. DuckDB's and the dialect's declare a stability, which this table refines.
static lbx_state DeclaredBy(const BoundFunctionExpression &call) {
	static const unordered_map<string, lbx_state> by_name{
		{"alias", LBX_STATE_OPAQUE},         {"clock_timestamp", LBX_STATE_CLOCK | LBX_STATE_OPAQUE},
		{"current_query", LBX_STATE_SERVER}, {"error", LBX_STATE_OPAQUE},
		{"lbx_let", LBX_STATE_OPAQUE},       {"lbx_session", LBX_STATE_OPAQUE},
		{"stats", LBX_STATE_SERVER},         {"txid_current", LBX_STATE_SERVER},
		{"vector_type", LBX_STATE_SERVER},
	};
	auto &function = call.function;
	if (function.function_info) {
		auto declared = DeclaredState(function.name) | LBX_STATE_OPAQUE;
		return CallsSession(function) && !MayWrite(call) ? declared & ~LBX_STATE_EFFECTS : declared;
	}
	if (auto found = by_name.find(function.name); found != by_name.end()) {
		return found->second;
	}
	switch (function.GetStability()) {
	case FunctionStability::CONSISTENT:
		return 0;
	case FunctionStability::CONSISTENT_WITHIN_QUERY:
		return call.IsFoldable() ? LBX_STATE_CLOCK : LBX_STATE_CLOCK | LBX_STATE_OPAQUE;
	default:
		return IsDrawn(function.name) ? LBX_STATE_CHANCE : LBX_STATE_UNDECLARED | LBX_STATE_EFFECTS;
	}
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

lbx_state StateDependenciesOf(const Expression &expression) {
	if (RaisesFixedError(expression)) {
		return 0;
	}
	if (ChangesByMinute(expression)) {
		return LBX_STATE_MINUTE;
	}
	auto &type = expression.return_type;
	lbx_state result = type.HasAlias() && StringUtil::StartsWith(type.GetAlias(), "reg") ? LBX_STATE_CATALOG : 0;
	if (expression.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION) {
		auto &call = expression.Cast<BoundFunctionExpression>();
		result |= DeclaredBy(call);
		auto body = LambdaOf(call);
		if (auto inner = body ? StateDependenciesOf(*body) : 0) {
			result |= inner | LBX_STATE_OPAQUE;
		}
	} else if (expression.GetExpressionClass() == ExpressionClass::BOUND_SUBQUERY) {
		if (auto &plan = expression.Cast<BoundSubqueryExpression>().subquery.plan) {
			result |= StateDependenciesOf(*plan);
		}
	}
	ExpressionIterator::EnumerateChildren(expression,
	                                      [&](const Expression &child) { result |= StateDependenciesOf(child); });
	return result;
}

lbx_state StateDependenciesOf(LogicalOperator &plan) {
	static const unordered_set<string> generators{"range", "generate_series", "unnest", "json_each", "json_tree"};
	lbx_state result = plan.type == LogicalOperatorType::LOGICAL_SAMPLE ? LBX_STATE_CHANCE : 0;
	if (plan.type == LogicalOperatorType::LOGICAL_GET) {
		auto scan = ScanOf(plan);
		if (scan ? scan->is_virtual : !generators.count(plan.Cast<LogicalGet>().function.name)) {
			result |= LBX_STATE_SERVER;
		}
	}
	LogicalOperatorVisitor::EnumerateExpressions(
		plan, [&](unique_ptr<Expression> *expression) { result |= StateDependenciesOf(**expression); });
	for (auto &child : plan.children) {
		result |= StateDependenciesOf(*child);
	}
	return result;
}

static thread_local uint64_t clock_reads = 0;

uint64_t ClockReadsOfThread() {
	return clock_reads;
}

// DuckDB declares the first three consistent, so a prepared plan would keep their first value for ever.
void MarkClockFunctions(ClientContext &context) {
	for (auto schema : {DEFAULT_SCHEMA, "pg_catalog"}) {
		for (string name :
		     {"current_localtimestamp", "current_localtime", "age", "now", "get_current_timestamp",
		      "transaction_timestamp", "statement_timestamp", "current_date", "today", "get_current_time"}) {
			EntryLookupInfo lookup(CatalogType::SCALAR_FUNCTION_ENTRY, name);
			auto entry = Catalog::GetEntry(context, SYSTEM_CATALOG, schema, lookup, OnEntryNotFound::RETURN_NULL);
			if (!entry || entry->type != CatalogType::SCALAR_FUNCTION_ENTRY) {
				continue;
			}
			for (auto &function : entry->Cast<ScalarFunctionCatalogEntry>().functions.functions) {
				if (function.arguments.size() < 2) {
					function.SetStability(FunctionStability::CONSISTENT_WITHIN_QUERY);
					function.function = [run = function.function](DataChunk &input, ExpressionState &state,
					                                              Vector &result) {
						clock_reads++;
						run(input, state, result);
					};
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
