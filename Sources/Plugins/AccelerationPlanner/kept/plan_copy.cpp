#include "plan_copy.hpp"
#include "Plugins/DuckDBScan/dependencies.hpp"

#include "duckdb/planner/operator/logical_cteref.hpp"
#include "duckdb/planner/operator/logical_materialized_cte.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

bool CanCopyOperator(LogicalOperator &op) {
	switch (op.type) {
	case Op::LOGICAL_GET:
		// The bind data of other table functions has no copy.
		return ScanOf(op) || op.Cast<LogicalGet>().function.name == "unnest";
	case Op::LOGICAL_DEPENDENT_JOIN:
		return !op.Cast<LogicalDependentJoin>().join_condition && !op.Cast<LogicalDependentJoin>().predicate;
	case Op::LOGICAL_LIMIT:
		for (auto bound : {&op.Cast<LogicalLimit>().limit_val, &op.Cast<LogicalLimit>().offset_val}) {
			if (bound->Type() != LimitNodeType::UNSET && bound->Type() != LimitNodeType::CONSTANT_VALUE) {
				return false;
			}
		}
		return true;
	case Op::LOGICAL_PROJECTION:
	case Op::LOGICAL_FILTER:
	case Op::LOGICAL_AGGREGATE_AND_GROUP_BY:
	case Op::LOGICAL_WINDOW:
	case Op::LOGICAL_UNNEST:
	case Op::LOGICAL_ORDER_BY:
	case Op::LOGICAL_DISTINCT:
	case Op::LOGICAL_COMPARISON_JOIN:
	case Op::LOGICAL_ASOF_JOIN:
	case Op::LOGICAL_ANY_JOIN:
	case Op::LOGICAL_CROSS_PRODUCT:
	case Op::LOGICAL_UNION:
	case Op::LOGICAL_EXCEPT:
	case Op::LOGICAL_INTERSECT:
	case Op::LOGICAL_MATERIALIZED_CTE:
	case Op::LOGICAL_CTE_REF:
	case Op::LOGICAL_EXPRESSION_GET:
	case Op::LOGICAL_DUMMY_SCAN:
		return true;
	default:
		return false;
	}
}

Bound CopyOf(const Bound &expression) {
	return expression ? expression->Copy() : nullptr;
}

vector<Bound> CopyOf(const vector<Bound> &expressions) {
	vector<Bound> copies;
	copies.reserve(expressions.size());
	for (auto &expression : expressions) {
		copies.push_back(expression->Copy());
	}
	return copies;
}

BoundLimitNode CopyOf(const BoundLimitNode &bound) {
	return bound.Type() == LimitNodeType::UNSET ? BoundLimitNode()
	                                            : BoundLimitNode::ConstantValue(bound.GetConstantValue());
}

// The original's entry is gone with its transaction, and a table's statistics have moved on.
LogicalPlan CopyRelationScan(ClientContext &context, const CatalogState &state, LogicalGet &get) {
	auto found = FindEntry(state, ScanOf(get)->schema, ScanOf(get)->name);
	if (!found || found->type != CatalogType::TABLE_ENTRY ||
	    found->Cast<RelationEntry>().GetTypes() != get.returned_types) {
		return nullptr;
	}
	auto &entry = found->Cast<RelationEntry>();
	unique_ptr<FunctionData> data;
	auto function = entry.GetScanFunction(context, data);
	// It says whether the scan is behind a view, and whose policies apply to it.
	function.function_info = get.function.function_info;
	auto copy = make_uniq<LogicalGet>(get.table_index, std::move(function), std::move(data), get.returned_types,
	                                  get.names, entry.GetVirtualColumns());
	copy->SetColumnIds(vector<ColumnIndex>(get.GetColumnIds()));
	return std::move(copy);
}

LogicalPlan CopyUnnestScan(const LogicalGet &get) {
	auto copy = make_uniq<LogicalGet>(get.table_index, get.function, get.bind_data->Copy(), get.returned_types,
	                                  get.names, get.virtual_columns);
	copy->SetColumnIds(vector<ColumnIndex>(get.GetColumnIds()));
	std::tie(copy->parameters, copy->named_parameters, copy->input_table_types, copy->input_table_names) =
		std::tie(get.parameters, get.named_parameters, get.input_table_types, get.input_table_names);
	std::tie(copy->projection_ids, copy->projected_input, copy->ordinality_idx) =
		std::tie(get.projection_ids, get.projected_input, get.ordinality_idx);
	return std::move(copy);
}

LogicalPlan CopyAggregate(const LogicalAggregate &aggregate) {
	auto copy = make_uniq<LogicalAggregate>(aggregate.group_index, aggregate.aggregate_index, vector<Bound>());
	copy->groups = CopyOf(aggregate.groups);
	std::tie(copy->groupings_index, copy->grouping_sets, copy->grouping_functions, copy->distinct_validity) = std::tie(
		aggregate.groupings_index, aggregate.grouping_sets, aggregate.grouping_functions, aggregate.distinct_validity);
	return std::move(copy);
}

unique_ptr<LogicalComparisonJoin> CopySubqueryJoin(const LogicalDependentJoin &join) {
	auto copy = make_uniq<LogicalDependentJoin>(join.join_type);
	copy->arbitrary_expressions = CopyOf(join.arbitrary_expressions);
	copy->expression_children = CopyOf(join.expression_children);
	std::tie(copy->correlated_columns, copy->subquery_type, copy->child_types, copy->child_targets) =
		std::tie(join.correlated_columns, join.subquery_type, join.child_types, join.child_targets);
	std::tie(copy->perform_delim, copy->any_join, copy->propagate_null_values, copy->is_lateral_join) =
		std::tie(join.perform_delim, join.any_join, join.propagate_null_values, join.is_lateral_join);
	copy->comparison_type = join.comparison_type;
	return std::move(copy);
}

unique_ptr<LogicalJoin> CopyComparisonJoin(const LogicalComparisonJoin &join) {
	auto copy = join.type == Op::LOGICAL_DEPENDENT_JOIN ? CopySubqueryJoin(join.Cast<LogicalDependentJoin>())
	                                                    : make_uniq<LogicalComparisonJoin>(join.join_type, join.type);
	for (auto &condition : join.conditions) {
		auto &own = copy->conditions.emplace_back();
		std::tie(own.left, own.right, own.comparison) =
			std::tuple(condition.left->Copy(), condition.right->Copy(), condition.comparison);
	}
	copy->duplicate_eliminated_columns = CopyOf(join.duplicate_eliminated_columns);
	copy->predicate = CopyOf(join.predicate);
	std::tie(copy->mark_types, copy->delim_flipped, copy->convert_mark_to_semi) =
		std::tie(join.mark_types, join.delim_flipped, join.convert_mark_to_semi);
	return std::move(copy);
}

LogicalPlan CopyJoin(const LogicalJoin &join) {
	unique_ptr<LogicalJoin> copy;
	if (join.type == Op::LOGICAL_ANY_JOIN) {
		copy = make_uniq<LogicalAnyJoin>(join.join_type);
		copy->Cast<LogicalAnyJoin>().condition = CopyOf(join.Cast<LogicalAnyJoin>().condition);
	} else {
		copy = CopyComparisonJoin(join.Cast<LogicalComparisonJoin>());
	}
	std::tie(copy->mark_index, copy->left_projection_map, copy->right_projection_map) =
		std::tie(join.mark_index, join.left_projection_map, join.right_projection_map);
	return std::move(copy);
}

// Without its inputs and `expressions`.
LogicalPlan CopyUnary(LogicalOperator &op) {
	switch (op.type) {
	case Op::LOGICAL_PROJECTION:
		return make_uniq<LogicalProjection>(op.Cast<LogicalProjection>().table_index, vector<Bound>());
	case Op::LOGICAL_AGGREGATE_AND_GROUP_BY:
		return CopyAggregate(op.Cast<LogicalAggregate>());
	case Op::LOGICAL_WINDOW:
		return make_uniq<LogicalWindow>(op.Cast<LogicalWindow>().window_index);
	case Op::LOGICAL_UNNEST:
		return make_uniq<LogicalUnnest>(op.Cast<LogicalUnnest>().unnest_index);
	case Op::LOGICAL_LIMIT:
		return make_uniq<LogicalLimit>(CopyOf(op.Cast<LogicalLimit>().limit_val),
		                               CopyOf(op.Cast<LogicalLimit>().offset_val));
	case Op::LOGICAL_ORDER_BY: {
		auto copy = make_uniq<LogicalOrder>(vector<BoundOrderByNode>());
		for (auto &order : op.Cast<LogicalOrder>().orders) {
			copy->orders.push_back(order.Copy());
		}
		copy->projection_map = op.Cast<LogicalOrder>().projection_map;
		return std::move(copy);
	}
	case Op::LOGICAL_DISTINCT: {
		auto &distinct = op.Cast<LogicalDistinct>();
		auto copy = make_uniq<LogicalDistinct>(CopyOf(distinct.distinct_targets), distinct.distinct_type);
		copy->order_by = distinct.order_by ? distinct.order_by->Copy() : nullptr;
		return std::move(copy);
	}
	case Op::LOGICAL_EXPRESSION_GET: {
		auto &values = op.Cast<LogicalExpressionGet>();
		vector<vector<Bound>> rows;
		for (auto &row : values.expressions) {
			rows.push_back(CopyOf(row));
		}
		return make_uniq<LogicalExpressionGet>(values.table_index, values.expr_types, std::move(rows));
	}
	default: {
		auto copy = make_uniq<LogicalFilter>();
		copy->projection_map = op.Cast<LogicalFilter>().projection_map;
		return std::move(copy);
	}
	}
}

// DuckDB's copy of a column has no position, by which passes tell a written cast from one that the binder has added.
void CopyPositions(const Expression &original, Expression &copy) {
	copy.SetQueryLocation(original.GetQueryLocation());
	if (ColumnOf(original) || ConstantOf(original)) {
		return;
	}
	vector<const Expression *> parts;
	ExpressionIterator::EnumerateChildren(original, [&](const Expression &part) { parts.push_back(&part); });
	idx_t index = 0;
	ExpressionIterator::EnumerateChildren(copy, [&](Expression &part) { CopyPositions(*parts[index++], part); });
}

void CopyPositions(LogicalOperator &original, LogicalOperator &copy) {
	vector<const Expression *> expressions;
	LogicalOperatorVisitor::EnumerateExpressions(original, [&](Bound *own) { expressions.push_back(own->get()); });
	idx_t index = 0;
	LogicalOperatorVisitor::EnumerateExpressions(copy,
	                                             [&](Bound *own) { CopyPositions(*expressions[index++], **own); });
}

// It takes the inputs that its constructor needs.
LogicalPlan CopyOperator(ClientContext &context, const CatalogState &state, LogicalOperator &op,
                         vector<LogicalPlan> &inputs) {
	switch (op.type) {
	case Op::LOGICAL_GET:
		return ScanOf(op) ? CopyRelationScan(context, state, op.Cast<LogicalGet>())
		                  : CopyUnnestScan(op.Cast<LogicalGet>());
	case Op::LOGICAL_DUMMY_SCAN:
		return make_uniq<LogicalDummyScan>(op.Cast<LogicalDummyScan>().table_index);
	case Op::LOGICAL_COMPARISON_JOIN:
	case Op::LOGICAL_ASOF_JOIN:
	case Op::LOGICAL_DEPENDENT_JOIN:
	case Op::LOGICAL_ANY_JOIN:
		return CopyJoin(op.Cast<LogicalJoin>());
	case Op::LOGICAL_CROSS_PRODUCT:
		return make_uniq<LogicalCrossProduct>(std::move(inputs[0]), std::move(inputs[1]));
	case Op::LOGICAL_UNION:
	case Op::LOGICAL_EXCEPT:
	case Op::LOGICAL_INTERSECT: {
		auto &set = op.Cast<LogicalSetOperation>();
		return make_uniq<LogicalSetOperation>(set.table_index, set.column_count, std::move(inputs), set.type,
		                                      set.setop_all, set.allow_out_of_order);
	}
	case Op::LOGICAL_MATERIALIZED_CTE: {
		auto &item = op.Cast<LogicalMaterializedCTE>();
		auto copy = make_uniq<LogicalMaterializedCTE>(item.ctename, item.table_index, item.column_count,
		                                              std::move(inputs[0]), std::move(inputs[1]), item.materialize);
		copy->correlated_columns = item.correlated_columns;
		return std::move(copy);
	}
	case Op::LOGICAL_CTE_REF: {
		auto &reader = op.Cast<LogicalCTERef>();
		auto copy = make_uniq<LogicalCTERef>(reader.table_index, reader.cte_index, reader.chunk_types,
		                                     reader.bound_columns, reader.is_recurring);
		copy->correlated_columns = reader.correlated_columns;
		return std::move(copy);
	}
	default:
		return CopyUnary(op);
	}
}

} // namespace

bool CanCopyBound(LogicalOperator &plan) {
	bool can = !AnyOperator(plan, [](LogicalOperator &op) { return !CanCopyOperator(op); });
	// A lambda's body is in its call's bind data.
	auto hides_parts = [](const Expression &part) {
		return part.GetExpressionClass() == ExpressionClass::BOUND_SUBQUERY ||
		       part.GetExpressionClass() == ExpressionClass::BOUND_PARAMETER ||
		       (part.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION &&
		        part.Cast<BoundFunctionExpression>().function.HasBindLambdaCallback());
	};
	EachExpression(plan, [&](Bound &expression) { can = can && !AnyPart(*expression, hides_parts); });
	return can;
}

Bound CopyWithPositions(const Expression &expression) {
	auto copy = expression.Copy();
	CopyPositions(expression, *copy);
	return copy;
}

LogicalPlan CopyBound(ClientContext &context, const CatalogState &state, LogicalOperator &plan) {
	vector<LogicalPlan> inputs;
	for (auto &child : plan.children) {
		if (!inputs.emplace_back(CopyBound(context, state, *child))) {
			return nullptr;
		}
	}
	auto copy = CopyOperator(context, state, plan, inputs);
	if (!copy) {
		return nullptr;
	}
	if (copy->children.empty()) {
		copy->children = std::move(inputs);
	}
	copy->expressions = CopyOf(plan.expressions);
	CopyPositions(plan, *copy);
	std::tie(copy->types, copy->estimated_cardinality, copy->has_estimated_cardinality) =
		std::tie(plan.types, plan.estimated_cardinality, plan.has_estimated_cardinality);
	return copy;
}

} // namespace lbx
