// Partials hold sums of numbers. So the sum or average of intervals is computed from the sums of their parts:
//
//   SELECT avg(closed_at - opened_at) FROM tickets
//   SELECT lbx_interval_mean(0, sum(days), sum(micros), count(days)) FROM (the parts of closed_at - opened_at)
#include "Plugins/AccelerationBasics/plan/paths.hpp"
#include "rules.hpp"

#include "duckdb/catalog/catalog_entry/aggregate_function_catalog_entry.hpp"
#include "duckdb/function/function_binder.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// DuckDB's own average rounds in another way.
bool IsIntervalSum(const Bound &expression) {
	auto &call = expression->Cast<BoundAggregateExpression>();
	auto &function = call.function;
	return call.return_type == LogicalType::INTERVAL && call.children.size() == 1 && !call.IsDistinct() &&
	       !call.order_bys &&
	       (function.name == "sum" || (function.name == "avg" && function.schema_name == "pg_catalog"));
}

bool IsDifferenceOfTimes(const Expression &interval) {
	return FunctionName(interval) == "-" &&
	       TicksPerDay(interval.Cast<BoundFunctionExpression>().children[0]->return_type) > 1;
}

class IntervalSums {
public:
	IntervalSums(RuleContext &context, LogicalPlan &plan)
		: context(context), plan(plan), aggregate(plan->Cast<LogicalAggregate>()) {}

	void Run() {
		auto before = aggregate.GetColumnBindings();
		auto above = make_uniq<LogicalProjection>(context.binder.GenerateTableIndex(), ColumnsOfPlan(aggregate));
		auto calls = std::exchange(aggregate.expressions, {});
		for (idx_t i = 0; i < calls.size(); i++) {
			above->expressions[aggregate.groups.size() + i] =
				IsIntervalSum(calls[i]) ? FromParts(calls[i]->Cast<BoundAggregateExpression>())
										: Add(std::move(calls[i]));
		}
		RenameColumns(*context.root, before, above->GetColumnBindings(), plan.get());
		PutAbove(plan, std::move(above));
		context.Applied();
	}

private:
	Bound Add(Bound call) {
		ColumnBinding column(aggregate.aggregate_index, aggregate.expressions.size());
		return make_uniq<BoundColumnRefExpression>(aggregate.expressions.emplace_back(std::move(call))->return_type,
		                                           column);
	}

	Bound AddOverPart(const string &name, const string &part, const BoundAggregateExpression &call) {
		auto &client = context.context;
		auto &functions =
			Catalog::GetEntry<AggregateFunctionCatalogEntry>(client, SYSTEM_CATALOG, DEFAULT_SCHEMA, name).functions;
		auto value = OwnCall(client, "lbx_interval_" + part, Arguments(call.children[0]->Copy()));
		auto function = functions.GetFunctionByArguments(client, {value->return_type});
		return Add(FunctionBinder(client).BindAggregateFunction(std::move(function), Arguments(std::move(value)),
		                                                        call.filter ? call.filter->Copy() : nullptr));
	}

	// A sum of no rows is NULL, and makes the result NULL.
	Bound FromParts(const BoundAggregateExpression &call) {
		auto constant = [](Value value) -> Bound { return make_uniq<BoundConstantExpression>(std::move(value)); };
		vector<Bound> arguments;
		arguments.push_back(IsDifferenceOfTimes(*call.children[0]) ? constant(Value::HUGEINT(0))
		                                                           : AddOverPart("sum", "months", call));
		arguments.push_back(AddOverPart("sum", "days", call));
		arguments.push_back(AddOverPart("sum", "micros", call));
		arguments.push_back(call.function.name == "sum" ? constant(Value::BIGINT(1))
		                                                : AddOverPart("count", "days", call));
		return OwnCall(context.context, "lbx_interval_mean", std::move(arguments));
	}

	RuleContext &context;
	LogicalPlan &plan;
	LogicalAggregate &aggregate;
};

} // namespace

void SumIntervalsByParts(RuleContext &context) {
	// A declared rollup's measures are its own calls.
	if (context.state.declares) {
		return;
	}
	EachPlace(context.root, [&](LogicalPlan &plan) {
		auto &calls = plan->expressions;
		if (plan->type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY &&
		    std::any_of(calls.begin(), calls.end(), IsIntervalSum) && !FindPath(plan->children[0]).empty()) {
			IntervalSums(context, plan).Run();
		}
	});
}

} // namespace lbx
