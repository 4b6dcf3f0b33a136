#include "knowledge.hpp"

namespace lbx {
using namespace duckdb;

using Op = LogicalOperatorType;

namespace {

bool ContainsAll(const vector<ColumnBinding> &columns, const vector<ColumnBinding> &key) {
	return std::all_of(key.begin(), key.end(),
	                   [&](auto &own) { return std::count(columns.begin(), columns.end(), own); });
}

// A cast between integers gives different values for different ones, or fails.
const Expression &WithoutIntegerCast(const Expression &value) {
	auto cast =
		value.GetExpressionClass() == ExpressionClass::BOUND_CAST ? &value.Cast<BoundCastExpression>() : nullptr;
	bool is_exact = cast && !cast->try_cast && value.return_type.IsIntegral() && cast->child->return_type.IsIntegral();
	return is_exact ? *cast->child : value;
}

bool IsUniqueGet(PlanKnowledge &search, LogicalGet &get, const vector<ColumnBinding> &columns) {
	if (ScanOf(get)) {
		auto &ids = get.GetColumnIds();
		vector<column_t> own;
		for (auto [table, index] : columns) {
			if (table == get.table_index && index < ids.size() && !ids[index].HasChildren()) {
				own.push_back(ids[index].GetPrimaryIndex());
			}
		}
		return search.HasProvenKey(get, own);
	}
	if (get.function.name == "generate_series" || get.function.name == "range") {
		// Its input has the arguments of each series.
		return ContainsAll(columns, {{get.table_index, 0}}) &&
		       (get.children.empty() || IsUnique(search, *get.children[0], {}));
	}
	auto key = search.ordered.find(get.table_index);
	return key != search.ordered.end() && !key->second.empty() && ContainsAll(columns, key->second);
}

} // namespace

bool IsUnique(PlanKnowledge &search, LogicalOperator &plan, const vector<ColumnBinding> &columns) {
	vector<ColumnBinding> others;
	switch (plan.type) {
	case Op::LOGICAL_DUMMY_SCAN:
		return true;
	case Op::LOGICAL_EXPRESSION_GET:
		return plan.Cast<LogicalExpressionGet>().expressions.size() == 1 && IsUnique(search, *plan.children[0], {});
	case Op::LOGICAL_CROSS_PRODUCT:
		return IsUnique(search, *plan.children[0], columns) && IsUnique(search, *plan.children[1], columns);
	case Op::LOGICAL_LIMIT:
		return LimitBelow(plan, {}).count == 1 || IsUnique(search, *plan.children[0], columns);
	case Op::LOGICAL_FILTER:
	case Op::LOGICAL_ORDER_BY:
	case Op::LOGICAL_WINDOW:
		return IsUnique(search, *plan.children[0], columns);
	case Op::LOGICAL_PROJECTION:
		for (auto &column : columns) {
			bool is_own = column.table_index == plan.Cast<LogicalProjection>().table_index;
			if (auto passed = is_own ? ColumnOf(WithoutIntegerCast(*plan.expressions[column.column_index])) : nullptr) {
				others.push_back(passed->binding);
			}
		}
		return IsUnique(search, *plan.children[0], others);
	case Op::LOGICAL_AGGREGATE_AND_GROUP_BY: {
		auto &aggregate = plan.Cast<LogicalAggregate>();
		return aggregate.grouping_sets.size() <= 1 &&
		       ContainsAll(columns, plan.GenerateColumnBindings(aggregate.group_index, aggregate.groups.size()));
	}
	case Op::LOGICAL_DISTINCT:
		for (auto &target : plan.Cast<LogicalDistinct>().distinct_targets) {
			others.push_back(ColumnOf(*target) ? ColumnOf(*target)->binding : ColumnBinding());
		}
		return !others.empty() && ContainsAll(columns, others);
	case Op::LOGICAL_GET:
		return IsUniqueGet(search, plan.Cast<LogicalGet>(), columns);
	default:
		auto definition = search.DefinitionOf(plan);
		for (auto &column : definition ? columns : vector<ColumnBinding>()) {
			if (column.table_index == plan.Cast<LogicalCTERef>().table_index) {
				others.push_back(definition->GetColumnBindings()[column.column_index]);
			}
		}
		return definition && IsUnique(search, *definition, others);
	}
}

} // namespace lbx
