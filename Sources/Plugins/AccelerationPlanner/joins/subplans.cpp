// What a subplan's operators say of its rows, and where it stands while DuckDB optimizes and runs the plan.
//
// For the optimizer the collectors are the input of the source, as a table function may have one. Afterwards they
// become a WITH item around it that nothing reads: DuckDB finishes that first, and runs the source on all threads.
#include "Plugins/AccelerationRuntime/id_plans/id_plan.hpp"
#include "Plugins/AccelerationBasics/terms/aggregate.hpp"
#include "collectors.hpp"
#include "join_tree.hpp"

#include "duckdb/common/serializer/deserializer.hpp"
#include "duckdb/common/serializer/serializer.hpp"
#include "Plugins/AccelerationRuntime/operators/operators.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// A subquery's outer values, or the rows of a recursive query's last round.
bool ReadsOuterRows(JoinSearch &search, LogicalOperator &op) {
	if (op.type == Op::LOGICAL_DELIM_GET || (op.type == Op::LOGICAL_CTE_REF && !search.DefinitionOf(op))) {
		return true;
	}
	// These supply the rows that their second input reads.
	bool supplies = op.type == Op::LOGICAL_DELIM_JOIN || op.type == Op::LOGICAL_RECURSIVE_CTE;
	return std::any_of(op.children.begin(), supplies ? op.children.begin() + 1 : op.children.end(),
	                   [&](auto &child) { return ReadsOuterRows(search, *child); });
}

void EachLookup(const Expression &expression, const std::function<void(const Lookup &)> &visit) {
	if (auto lookup = LookupOf(expression)) {
		visit(*lookup);
	}
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { EachLookup(child, visit); });
}

// Nothing if the aggregate does not read that relation at all.
std::optional<std::set<column_t>> ColumnsRead(const EpochAggregate &aggregate, idx_t number) {
	std::optional<std::set<column_t>> columns;
	auto add = [&](const Expression &expression) {
		(columns ? *columns : columns.emplace()).merge(ColumnsOf(expression));
	};
	aggregate.EachExpression([&](const Expression &expression) {
		if (aggregate.derived_input == number) {
			add(expression);
		}
		EachLookup(expression, [&](const Lookup &lookup) {
			if (lookup.dimension->derived == number) {
				lookup.dimension->Copy()->EachExpression([&](Bound &own) { add(*own); });
				if (lookup.column.IsValid()) {
					columns->insert(lookup.column.GetIndex());
				}
			}
		});
	});
	return columns;
}

// A derived relation's rows have no order, so the ORDER BY that DISTINCT ON needs would sort them for nothing.
void DropSort(LogicalPlan &plan) {
	if (plan->type == Op::LOGICAL_ORDER_BY && plan->Cast<LogicalOrder>().projection_map.empty()) {
		plan = std::move(plan->children[0]);
	} else if (plan->type == Op::LOGICAL_PROJECTION || plan->type == Op::LOGICAL_FILTER) {
		DropSort(plan->children[0]);
	}
}

} // namespace

bool HoldsRows(JoinSearch &search, LogicalOperator &plan) {
	switch (plan.type) {
	case Op::LOGICAL_AGGREGATE_AND_GROUP_BY:
	case Op::LOGICAL_DISTINCT:
	case Op::LOGICAL_WINDOW:
		return true;
	case Op::LOGICAL_GET:
		return search.ordered.count(plan.Cast<LogicalGet>().table_index);
	case Op::LOGICAL_PROJECTION:
	case Op::LOGICAL_FILTER:
	case Op::LOGICAL_ORDER_BY:
	case Op::LOGICAL_LIMIT:
		return HoldsRows(search, *plan.children[0]);
	default:
		return search.DefinitionOf(plan);
	}
}

std::optional<DerivedInput> Derive(JoinSearch &search, LogicalPlan &plan) {
	if (!search.may_derive || ReadsOuterRows(search, *plan)) {
		return {};
	}
	plan->ResolveOperatorTypes();
	auto rows = RowsAtMost(search, *plan);
	return DerivedInput{search.derived_count++, &plan,
	                    Snapshot::Estimated(plan->types, vector<idx_t>(plan->types.size(), rows), rows)};
}

Path FindDerivedPath(JoinSearch &search, LogicalPlan &plan) {
	Path best;
	for (idx_t side = 0; side < plan->children.size(); side++) {
		bool passes = PassesRows(*plan, side) && !FillsWithNulls(*plan, side);
		auto path = passes ? FindDerivedPath(search, plan->children[side]) : Path();
		if (!path.empty() && (best.empty() || RowsAtMost(search, **path[0]) > RowsAtMost(search, **best[0]))) {
			best = std::move(path);
		}
	}
	if (!best.empty() || (HoldsRows(search, *plan) && RowsAtMost(search, *plan) >= search.options.derived_rows_min)) {
		best.push_back(&plan);
	}
	return best;
}

void DerivedInputs::Take(const DerivedInput &input, bool is_whole) {
	taken.push_back({input.number, std::move(*input.plan), is_whole});
}

void DerivedInputs::Attach(JoinSearch &search, EpochAggregate &aggregate, LogicalOperator &source) {
	auto &binder = search.optimizer.binder;
	vector<LogicalPlan> inputs;
	for (auto &[number, plan, is_whole] : taken) {
		auto wanted = is_whole ? std::set<column_t>() : ColumnsRead(aggregate, number);
		for (column_t column = 0; is_whole && column < plan->GetColumnBindings().size(); column++) {
			wanted->insert(column);
		}
		if (wanted) {
			aggregate.derived.push_back(number);
			DropSort(plan);
			inputs.push_back(MakeCollector(binder, number, std::move(plan), *wanted));
		} else {
			search.removed.push_back(std::move(plan));
		}
	}
	AttachCollectors(binder, std::move(inputs), aggregate.estimated_rows, source);
}

void AttachCollectors(Binder &binder, vector<LogicalPlan> collectors, idx_t rows, LogicalOperator &source) {
	if (collectors.empty()) {
		return;
	}
	collectors.push_back(MakeEstimate(binder, rows));
	source.AddChild(
		make_uniq<LogicalSetOperation>(binder.GenerateTableIndex(), 1, std::move(collectors), Op::LOGICAL_UNION, true));
}

bool RunDerivedInputsFirst(Binder &binder, LogicalPlan &plan) {
	if (!(IsSource(*plan) || ids::IsIdSource(*plan)) || plan->children.empty()) {
		return false;
	}
	auto inputs = std::move(plan->children[0]);
	plan->children.clear();
	plan->Cast<LogicalGet>().function.global_initialization = TableFunctionInitialization::INITIALIZE_ON_EXECUTE;
	// The collectors one by one, where the optimizer has left them as they were.
	vector<LogicalPlan> parts = IsUnionAll(*inputs) ? std::move(inputs->children) : vector<LogicalPlan>();
	if (parts.empty()) {
		parts.push_back(std::move(inputs));
	}
	auto rows = plan->EstimateCardinality(binder.context);
	for (auto &part : parts) {
		if (part->type != Op::LOGICAL_GET) {
			plan = make_uniq<LogicalMaterializedCTE>("derived", binder.GenerateTableIndex(), 1, std::move(part),
			                                         std::move(plan), CTEMaterialize::CTE_MATERIALIZE_ALWAYS);
			plan->SetEstimatedCardinality(rows);
		}
	}
	return true;
}

} // namespace lbx
