#include "plain_partials.hpp"
#include "Plugins/AccelerationBasics/plan/paths.hpp"

#include "duckdb/catalog/catalog_entry/aggregate_function_catalog_entry.hpp"
#include "duckdb/function/function_binder.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// The terms' columns are those of the input, in their order.
LogicalPlan MakePlainPartial(Binder &binder, const EpochAggregate &aggregate, LogicalPlan input, const string &alias) {
	static const std::map<lbx_role, string> names{
		{LBX_COUNT, "count"}, {LBX_SUM, "sum"}, {LBX_MIN, "min"}, {LBX_MAX, "max"}};
	auto &context = binder.context;
	auto bindings = input->GetColumnBindings();
	auto groups_table = binder.GenerateTableIndex();
	auto partial = make_uniq<LogicalAggregate>(groups_table, binder.GenerateTableIndex(), vector<Bound>());
	for (auto &term : aggregate.terms) {
		auto expression = term.expression->Copy();
		ReplaceColumns(expression, [&](auto &column) -> Bound {
			return make_uniq<BoundColumnRefExpression>(column.GetAlias(), column.return_type,
			                                           bindings[column.binding.column_index]);
		});
		if (term.role == LBX_FILTER) {
			auto filter = make_uniq<LogicalFilter>(std::move(expression));
			filter->AddChild(std::move(input));
			input = std::move(filter);
		} else if (term.role == LBX_KEY) {
			partial->groups.push_back(std::move(expression));
		} else if (term.IsMeasure()) {
			auto call = BindAggregate(context, names.at(term.role), std::move(expression));
			call->SetAlias(alias);
			partial->expressions.push_back(std::move(call));
		}
	}
	partial->AddChild(std::move(input));
	return std::move(partial);
}

// 0 unless the operator passes on a column of a relation that knows it.
idx_t DistinctValues(LogicalOperator &op, ColumnBinding binding) {
	if (op.GetTableIndex() == vector<idx_t>{binding.table_index}) {
		if (op.type == LogicalOperatorType::LOGICAL_PROJECTION) {
			auto &expression = *op.expressions[binding.column_index];
			idx_t values = ConstantOf(expression) ? 1 : 0;
			EachColumn(expression, [&](auto &column) {
				values = MaxValue(values, DistinctValues(*op.children[0], column.binding));
			});
			return values;
		}
		if (IsUnionAll(op)) {
			idx_t values = 0;
			for (auto &branch : op.children) {
				values = MaxValue(values, DistinctValues(*branch, branch->GetColumnBindings()[binding.column_index]));
			}
			return values;
		}
		auto known = ScanOf(op) && !ScanOf(op)->is_virtual ? ScanOf(op)->Known() : nullptr;
		auto id = known ? op.Cast<LogicalGet>().GetColumnIds()[binding.column_index].GetPrimaryIndex() : 0;
		auto statistics = known ? known->ColumnStatistics(id) : nullptr;
		return statistics ? statistics->GetDistinctCount() : 0;
	}
	idx_t values = 0;
	for (auto &child : op.children) {
		values = MaxValue(values, DistinctValues(*child, binding));
	}
	return values;
}

} // namespace

Bound BindAggregate(ClientContext &context, const string &name, Bound argument) {
	auto &entry = Catalog::GetEntry<AggregateFunctionCatalogEntry>(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, name);
	auto function = entry.functions.GetFunctionByArguments(context, {argument->return_type});
	return FunctionBinder(context).BindAggregateFunction(function, Arguments(std::move(argument)));
}

LogicalPlan MakeShardPartial(Binder &binder, const EpochAggregate &aggregate, LogicalPlan scan) {
	auto &get = scan->Cast<LogicalGet>();
	get.ClearColumnIds();
	get.projection_ids.clear();
	for (idx_t column = 0; column < aggregate.Dataset()->ColumnCount(); column++) {
		get.AddColumnId(column);
	}
	return MakePlainPartial(binder, aggregate, std::move(scan), PARTIAL_ALIAS);
}

LogicalPlan MakeBranchPartials(Binder &binder, const EpochAggregate &aggregate, LogicalPlan all) {
	vector<LogicalPlan> branches;
	for (auto &branch : all->children) {
		auto partial = MakePlainPartial(binder, aggregate, std::move(branch), "");
		branches.push_back(make_uniq<LogicalProjection>(binder.GenerateTableIndex(), ColumnsOfPlan(*partial)));
		branches.back()->AddChild(std::move(partial));
	}
	return make_uniq<LogicalSetOperation>(binder.GenerateTableIndex(), aggregate.outputs.size(), std::move(branches),
	                                      LogicalOperatorType::LOGICAL_UNION, true);
}

shared_ptr<Snapshot> DescribeUnion(LogicalPlan &all) {
	all->ResolveOperatorTypes();
	auto rows = RowsOf({&all});
	vector<idx_t> distinct;
	for (auto binding : all->GetColumnBindings()) {
		auto values = DistinctValues(*all, binding);
		distinct.push_back(values > 0 ? values : rows);
	}
	return Snapshot::Estimated(all->types, distinct, rows);
}

} // namespace lbx
