// Two rules for LEFT JOINs. A condition above that rejects the NULLs of rows without a partner makes an inner join:
//
//   SELECT … FROM builds b LEFT JOIN jobs j ON j.build = b.id WHERE j.org = 7
//   SELECT … FROM builds b JOIN jobs j ON j.build = b.id WHERE j.org = 7
//
// And where each group has one row of the left input, the right one is aggregated first:
//
//   SELECT day, count(j.id), median(wait) FROM generate_series(…) day LEFT JOIN jobs j ON j.at::date = day GROUP BY 1
//   SELECT day, coalesce(n, 0), m FROM generate_series(…) day
//   LEFT JOIN (SELECT at::date AS k, count(id) AS n, median(wait) AS m FROM jobs GROUP BY 1) j ON k = day
#include "Plugins/AccelerationBasics/plan/properties.hpp"
#include "Plugins/AccelerationBasics/terms/kernel_plan.hpp"
#include "rules.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Adds the columns whose NULL keeps the condition from being true.
void AddRequiredColumns(const Expression &condition, column_binding_set_t &required) {
	auto kind = condition.GetExpressionType();
	if (kind == ExpressionType::OPERATOR_IS_NOT_NULL) {
		AddStrictColumns(*condition.Cast<BoundOperatorExpression>().children[0], required);
	} else if (kind == ExpressionType::CONJUNCTION_AND) {
		ExpressionIterator::EnumerateChildren(condition,
		                                      [&](const Expression &part) { AddRequiredColumns(part, required); });
	} else if (kind == ExpressionType::CONJUNCTION_OR) {
		auto &parts = condition.Cast<BoundConjunctionExpression>().children;
		column_binding_map_t<idx_t> counts;
		for (auto &part : parts) {
			column_binding_set_t own;
			AddRequiredColumns(*part, own);
			for (auto &column : own) {
				if (++counts[column] == parts.size()) {
					required.insert(column);
				}
			}
		}
	} else {
		AddStrictColumns(condition, required);
	}
}

void AddRequiredInputs(const column_binding_set_t &required, idx_t table, const vector<Bound> &values,
                       column_binding_set_t &inputs) {
	for (auto &column : required) {
		if (column.table_index == table) {
			AddStrictColumns(*values[column.column_index], inputs);
		}
	}
}

// `required`: the plan's rows with NULL in one of these columns do not count.
void SimplifyBelow(RuleContext &context, LogicalOperator &op, column_binding_set_t required) {
	column_binding_set_t inputs;
	bool is_plain_join = op.type == Op::LOGICAL_COMPARISON_JOIN || op.type == Op::LOGICAL_ANY_JOIN;
	if (is_plain_join && JoinTypeOf(op) == JoinType::LEFT) {
		auto right = OutputTables(*op.children[1]);
		if (std::any_of(required.begin(), required.end(),
		                [&](auto &column) { return right.count(column.table_index); })) {
			op.Cast<LogicalJoin>().join_type = JoinType::INNER;
			context.Applied();
		}
	}
	if (op.type == Op::LOGICAL_FILTER) {
		inputs = std::move(required);
		for (auto &condition : op.expressions) {
			AddRequiredColumns(*condition, inputs);
		}
	} else if (IsInnerJoin(op)) {
		inputs = std::move(required);
		for (auto &condition : ConditionsOf(op)) {
			AddRequiredColumns(*condition, inputs);
		}
	} else if (op.type == Op::LOGICAL_PROJECTION) {
		AddRequiredInputs(required, op.Cast<LogicalProjection>().table_index, op.expressions, inputs);
	} else if (op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY && HasPlainGroups(op)) {
		AddRequiredInputs(required, op.Cast<LogicalAggregate>().group_index, op.Cast<LogicalAggregate>().groups,
		                  inputs);
	}
	for (idx_t side = 0; side < op.children.size(); side++) {
		SimplifyBelow(context, *op.children[side], !IsInnerJoin(op) && KeepsRowsOf(op, side) ? required : inputs);
	}
}

class EarlyAggregate {
public:
	EarlyAggregate(RuleContext &context, LogicalPlan &plan)
		: context(context), plan(plan), aggregate(plan->Cast<LogicalAggregate>()),
		  join(plan->children[0]->Cast<LogicalComparisonJoin>()), left(OutputTables(*join.children[0])),
		  right(OutputTables(*join.children[1])) {}

	void Run() {
		vector<ColumnBinding> left_keys;
		for (auto &group : aggregate.groups) {
			if (ColumnOf(*group) && ReadsOnly(*group, left)) {
				left_keys.push_back(ColumnOf(*group)->binding);
			}
		}
		auto is_equality = [](const JoinCondition &condition) {
			return condition.comparison == ExpressionType::COMPARE_EQUAL && EqualsByBytes(condition.right->return_type);
		};
		if (join.predicate || !std::all_of(join.conditions.begin(), join.conditions.end(), is_equality) ||
		    RowsOf(FindPath(join.children[1])) <= RowsOf(FindPath(join.children[0])) ||
		    !IsUnique(context, *join.children[0], left_keys)) {
			return;
		}
		if (RowsOf(FindPath(join.children[0])) > context.state.options.merged_groups_max &&
		    Contains(*join.children[0], Op::LOGICAL_FILTER)) {
			return context.Decline(Obstacle::FEW_OUTER_ROWS);
		}
		auto fits_group = [&](const Bound &group) { return ReadsOnly(*group, left) || IsNullIfFilled(*group); };
		auto fits_call = [&](const Bound &call) { return IgnoresFilledRow(call->Cast<BoundAggregateExpression>()); };
		if (!std::all_of(aggregate.groups.begin(), aggregate.groups.end(), fits_group) ||
		    !std::all_of(aggregate.expressions.begin(), aggregate.expressions.end(), fits_call)) {
			return context.Decline(Obstacle::SEES_FILLED_ROWS);
		}
		Rewrite();
	}

private:
	bool IsNullIfFilled(const Expression &value) const {
		if (!ReadsOnly(value, right)) {
			return false;
		}
		auto copy = value.Copy();
		ReplaceColumns(copy,
		               [](auto &column) { return make_uniq<BoundConstantExpression>(Value(column.return_type)); });
		Value result;
		return copy->IsFoldable() && ExpressionExecutor::TryEvaluateScalar(context.context, *copy, result) &&
		       result.IsNull();
	}

	static bool CountsRows(const BoundAggregateExpression &call) {
		auto value = call.children.size() == 1 && !call.IsDistinct() ? ConstantOf(*call.children[0]) : nullptr;
		return PropertiesOf(call).kind == AggregateProperties::COUNT && !call.filter &&
		       (call.children.empty() || (value && !value->IsNull()));
	}

	bool IgnoresFilledRow(const BoundAggregateExpression &call) const {
		return CountsRows(call) || (PropertiesOf(call).skips_nulls && ReadsOnly(call, right) &&
		                            !call.children.empty() && IsNullIfFilled(*call.children[0]));
	}

	void Rewrite() {
		auto before = aggregate.GetColumnBindings();
		auto above = make_uniq<LogicalProjection>(context.binder.GenerateTableIndex(), vector<Bound>());
		vector<Bound> keys;
		auto key_of = [&](Bound value) -> Bound {
			auto type = value->return_type;
			auto known = std::find_if(keys.begin(), keys.end(), [&](auto &key) { return key->Equals(*value); });
			idx_t index = known - keys.begin();
			if (known == keys.end()) {
				keys.push_back(std::move(value));
			}
			return make_uniq<BoundColumnRefExpression>(type, ColumnBinding(aggregate.group_index, index));
		};
		for (auto &condition : join.conditions) {
			condition.right = key_of(std::move(condition.right));
		}
		for (auto &group : aggregate.groups) {
			above->expressions.push_back(ReadsOnly(*group, left) ? std::move(group) : key_of(std::move(group)));
		}
		for (idx_t i = 0; i < aggregate.expressions.size(); i++) {
			auto &call = aggregate.expressions[i]->Cast<BoundAggregateExpression>();
			Bound result =
				make_uniq<BoundColumnRefExpression>(call.return_type, ColumnBinding(aggregate.aggregate_index, i));
			above->expressions.push_back(
				PropertiesOf(call).is_null_if_empty
					? std::move(result)
					: OrElse(std::move(result), Value::Numeric(call.return_type, CountsRows(call))));
		}
		RenameColumns(*context.root, before, above->GetColumnBindings(), plan.get());
		SetGroups(aggregate, std::move(keys));
		above->AddChild(std::exchange(aggregate.children[0], std::move(join.children[1])));
		join.children[1] = std::exchange(plan, std::move(above));
		context.Applied();
	}

	RuleContext &context;
	LogicalPlan &plan;
	LogicalAggregate &aggregate;
	LogicalComparisonJoin &join;
	const TableSet left, right;
};

void AggregateEarlyBelow(RuleContext &context, LogicalPlan &plan) {
	for (auto &child : plan->children) {
		AggregateEarlyBelow(context, child);
	}
	if (plan->type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY && HasPlainGroups(*plan) &&
	    plan->children[0]->type == Op::LOGICAL_COMPARISON_JOIN && JoinTypeOf(*plan->children[0]) == JoinType::LEFT) {
		EarlyAggregate(context, plan).Run();
	}
}

} // namespace

void SimplifyOuterJoins(RuleContext &context) {
	SimplifyBelow(context, *context.root, {});
}

void AggregateBeforeOuterJoins(RuleContext &context) {
	AggregateEarlyBelow(context, context.root);
}

} // namespace lbx
