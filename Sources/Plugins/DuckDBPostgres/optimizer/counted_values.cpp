// mode, entropy and histogram keep floating-point numbers in C++'s maps, where NaN equals nothing, or everything.
#include "guards.hpp"

#include "duckdb/catalog/catalog_entry/aggregate_function_catalog_entry.hpp"

namespace lbx::optimizer {

namespace {

// Their form for nested types compares sort keys, and takes any type.
void CountBySortKeys(ClientContext &context, AggregateFunction &function, vector<unique_ptr<Expression>> &arguments) {
	auto name = function.name;
	if ((name != "mode" && name != "entropy" && name != "histogram") || arguments.size() != 1 ||
	    !arguments[0]->return_type.IsFloating()) {
		return;
	}
	auto nested = LogicalType::LIST(arguments[0]->return_type);
	vector<unique_ptr<Expression>> stand_in;
	stand_in.push_back(make_uniq<BoundConstantExpression>(Value(nested)));
	auto &entry = Catalog::GetEntry<AggregateFunctionCatalogEntry>(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, name);
	auto general = entry.functions.GetFunctionByArguments(context, {nested});
	general.bind(context, general, stand_in);
	general.name = name;
	general.catalog_name = function.catalog_name;
	general.schema_name = function.schema_name;
	general.arguments = function.arguments;
	general.SetReturnType(function.GetReturnType());
	function = std::move(general);
}

} // namespace

void GuardCountedValues(Optimization &run, RuleBody *) {
	auto &context = run.optimizer.context;
	EachOperator(*run.plan, [&](LogicalOperator &op) {
		for (auto &expression : op.expressions) {
			if (expression->GetExpressionClass() == ExpressionClass::BOUND_AGGREGATE) {
				auto &call = expression->Cast<BoundAggregateExpression>();
				CountBySortKeys(context, call.function, call.children);
			} else if (expression->GetExpressionType() == ExpressionType::WINDOW_AGGREGATE) {
				auto &call = expression->Cast<BoundWindowExpression>();
				CountBySortKeys(context, *call.aggregate, call.children);
			}
		}
	});
}

} // namespace lbx::optimizer
