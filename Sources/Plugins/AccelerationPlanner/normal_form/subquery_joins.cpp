#include "subquery_joins.hpp"
#include "Plugins/AccelerationBasics/plan/properties.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// 0 unless it is a constant LIMIT without an OFFSET.
idx_t RowsKeptBy(LogicalOperator &op) {
	bool is_limit = op.type == Op::LOGICAL_LIMIT && op.Cast<LogicalLimit>().offset_val.Type() == LimitNodeType::UNSET;
	return is_limit ? LimitBelow(op, {}).count : 0;
}

// The binder plans LIMIT, ORDER BY and the select list in this order.
LogicalPlan &ListBelow(LogicalOperator &limit) {
	auto &below = limit.children[0];
	return below->type == Op::LOGICAL_ORDER_BY ? below->children[0] : below;
}

} // namespace

bool Correlation::Find(LogicalOperator &filter, const TableSet &inner) {
	equalities.clear();
	for (auto &condition : filter.expressions) {
		if (condition->IsScalar() || ReadsOnly(*condition, inner)) {
			continue;
		}
		if (condition->GetExpressionType() != ExpressionType::COMPARE_EQUAL) {
			return false;
		}
		auto &sides = condition->Cast<BoundComparisonExpression>();
		Equality found{condition.get(), sides.left.get(), sides.right.get()};
		if (!ReadsOnly(*found.outer, outer)) {
			std::swap(found.outer, found.inner);
		}
		if (!ReadsOnly(*found.outer, outer) || !ReadsOnly(*found.inner, inner) ||
		    !EqualsByBytes(found.inner->return_type) || found.inner->return_type != found.outer->return_type) {
			return false;
		}
		equalities.push_back(found);
	}
	return !equalities.empty();
}

LogicalPlan Correlation::WithoutEqualities(LogicalOperator &filter) const {
	auto rest = make_uniq<LogicalFilter>();
	for (auto &condition : filter.expressions) {
		auto is_it = [&](const Equality &equality) { return equality.condition == condition.get(); };
		if (std::none_of(equalities.begin(), equalities.end(), is_it)) {
			rest->expressions.push_back(condition->Copy());
		}
	}
	LogicalPlan input = std::move(filter.children[0]);
	if (!rest->expressions.empty()) {
		PutAbove(input, std::move(rest));
	}
	return input;
}

LogicalPlan Correlation::Join(JoinType type, LogicalPlan left, LogicalPlan right,
                              const vector<ColumnBinding> &keys) const {
	auto made = make_uniq<LogicalComparisonJoin>(type);
	for (idx_t i = 0; i < equalities.size(); i++) {
		auto &condition = made->conditions.emplace_back();
		ResetDepth(condition.left = equalities[i].outer->Copy());
		condition.comparison = ExpressionType::COMPARE_EQUAL;
		condition.right = make_uniq<BoundColumnRefExpression>(condition.left->return_type, keys[i]);
	}
	made->AddChild(std::move(left));
	made->AddChild(std::move(right));
	return std::move(made);
}

SubqueryJoin::SubqueryJoin(RuleContext &context, LogicalPlan &plan)
	: correlation(*plan->children[0]), context(context), plan(plan), join(plan->Cast<LogicalDependentJoin>()) {}

bool SubqueryJoin::HasShape() {
	bool gives_values = join.subquery_type == SubqueryType::SCALAR || join.subquery_type == SubqueryType::INVALID;
	if (!gives_values || !join.perform_delim || !join.conditions.empty() || !join.arbitrary_expressions.empty()) {
		return false;
	}
	// The projection above a LIMIT only drops the sort's columns. ORMs also put a LIMIT above an aggregate.
	auto &top = join.children[1];
	bool fits = IsAggregate(RowsKeptBy(*top) > 0 ? *top->children[0] : *top) ||
	            (!aggregate && IsFirstRow(top->type == Op::LOGICAL_PROJECTION ? top->children[0] : top));
	if (!fits) {
		return false;
	}
	auto &body = aggregate ? **rows : *top;
	inner = DefinedTables(body);
	bool reads_outer = AnyOperator(body, [&](LogicalOperator &op) {
		bool reads = false;
		EachColumnRead(op, [&](auto &column) { reads |= !inner.count(column.binding.table_index); });
		return reads && &op != filter->get();
	});
	obstacle = reads_outer || Filter().type != Op::LOGICAL_FILTER ? Obstacle::READS_OUTER_ROW : Obstacle::NONE;
	return !obstacle;
}

bool SubqueryJoin::IsAggregate(LogicalOperator &top) {
	if (top.type != Op::LOGICAL_PROJECTION) {
		return false;
	}
	auto &below = *top.children[0];
	auto &own = below.type == Op::LOGICAL_FILTER ? *below.children[0] : below;
	bool is_grouped = own.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY && HasPlainGroups(own);
	if (!is_grouped && !IsTotal(below)) {
		return false;
	}
	std::tie(list, aggregate) = std::tuple(&top.Cast<LogicalProjection>(), &own.Cast<LogicalAggregate>());
	std::tie(rows, filter) = std::tuple(&top.children[0], &own.children[0]);
	auto known = correlation.outer;
	known.insert({aggregate->aggregate_index, aggregate->group_index});
	auto is_known = [&](const Bound &value) { return value->IsScalar() || ReadsOnly(*value, known); };
	auto has_empty_value = [](const Bound &call) { return PropertiesOf(*call).HasEmptyValue(); };
	if (!std::all_of(top.expressions.begin(), top.expressions.end(), is_known)) {
		obstacle = Obstacle::READS_OUTER_ROW;
	} else if (!is_grouped && !std::all_of(own.expressions.begin(), own.expressions.end(), has_empty_value)) {
		obstacle = Obstacle::UNKNOWN_EMPTY_VALUE;
	}
	return !obstacle;
}

bool SubqueryJoin::IsFirstRow(LogicalPlan &limit) {
	if (RowsKeptBy(*limit) != 1 || ListBelow(*limit)->type != Op::LOGICAL_PROJECTION) {
		return false;
	}
	list = &ListBelow(*limit)->Cast<LogicalProjection>();
	std::tie(rows, filter) = std::tuple(&limit, &list->children[0]);
	return true;
}

bool SubqueryJoin::FindEqualities() {
	auto is_fixed = [&](const Bound &group) {
		return std::any_of(correlation.equalities.begin(), correlation.equalities.end(), [&](auto &equality) {
			return group->Equals(*equality.inner) || group->Equals(WithoutIntegerWidening(*equality.inner));
		});
	};
	return correlation.Find(Filter(), inner) &&
	       (!aggregate || std::all_of(aggregate->groups.begin(), aggregate->groups.end(), is_fixed));
}

LogicalPlan &SubqueryJoin::Group() {
	written_filter = std::move(*filter);
	*filter = correlation.WithoutEqualities(*written_filter);
	aggregate ? GroupAggregate() : GroupFirstRows();
	for (idx_t i = 0; context.liveness && i < key_positions.size(); i++) {
		context.liveness->NoteRead((*rows)->GetColumnBindings()[key_positions[i]]);
	}
	return *rows;
}

void SubqueryJoin::GroupAggregate() {
	auto groups = std::move(aggregate->groups);
	written_count = groups.size();
	for (auto &equality : correlation.equalities) {
		auto is_same = [&](const Bound &group) { return group->Equals(*equality.inner); };
		key_positions.push_back(std::find_if(groups.begin(), groups.end(), is_same) - groups.begin());
		if (key_positions.back() == groups.size()) {
			groups.push_back(equality.inner->Copy());
		}
	}
	for (idx_t i = 0; written_count == 0 && i < aggregate->expressions.size(); i++) {
		if (!PropertiesOf(*aggregate->expressions[i]).is_null_if_empty) {
			count_positions.push_back(groups.size() + i);
		}
	}
	SetGroups(*aggregate, std::move(groups));
}

void SubqueryJoin::GroupFirstRows() {
	written_count = list->expressions.size();
	auto distinct = make_uniq<LogicalDistinct>(DistinctType::DISTINCT_ON);
	for (auto &equality : correlation.equalities) {
		key_positions.push_back(list->expressions.size());
		distinct->distinct_targets.push_back(AddColumn(*list, equality.inner->Copy()));
	}
	if (auto &sort = *(*rows)->children[0]; sort.type == Op::LOGICAL_ORDER_BY) {
		distinct->order_by = make_uniq<BoundOrderModifier>();
		for (auto &order : sort.Cast<LogicalOrder>().orders) {
			distinct->order_by->orders.push_back(order.Copy());
		}
	}
	distinct->AddChild(std::move(ListBelow(**rows)));
	written_limit = std::exchange(*rows, std::move(distinct));
}

void SubqueryJoin::Ungroup() {
	bool has_other_conditions = written_filter->expressions.size() > correlation.equalities.size();
	written_filter->children[0] = std::move(has_other_conditions ? (*filter)->children[0] : *filter);
	*filter = std::move(written_filter);
	if (!aggregate) {
		list->expressions.resize(written_count);
		auto &below = written_limit->children[0];
		(below ? below->children[0] : below) = std::move((*rows)->children[0]);
		*rows = std::move(written_limit);
		return;
	}
	auto groups = std::move(aggregate->groups);
	groups.resize(written_count);
	SetGroups(*aggregate, std::move(groups));
	if (written_count == 0) {
		aggregate->grouping_sets.clear();
	}
}

void SubqueryJoin::Join() {
	vector<ColumnBinding> keys;
	for (auto position : key_positions) {
		keys.push_back((*rows)->GetColumnBindings()[position]);
	}
	if (aggregate) {
		return JoinAggregate(keys);
	}
	for (idx_t i = 0; rows != &join.children[1] && i < keys.size(); i++) {
		auto key = make_uniq<BoundColumnRefExpression>(correlation.equalities[i].inner->return_type, keys[i]);
		keys[i] = ColumnOf(*AddColumn(join.children[1]->Cast<LogicalProjection>(), std::move(key)))->binding;
	}
	plan = correlation.Join(join.join_type == JoinType::INNER ? JoinType::INNER : JoinType::LEFT,
	                        std::move(join.children[0]), std::move(join.children[1]), keys);
}

// The select list moves above the join. There it also sees the outer rows without a group, for which a total has its
// value of no rows, and a GROUP BY has no row.
void SubqueryJoin::JoinAggregate(const vector<ColumnBinding> &keys) {
	bool is_total = written_count == 0, is_inner = !is_total && join.join_type == JoinType::INNER;
	auto before = plan->GetColumnBindings();
	column_binding_set_t counts;
	for (auto position : count_positions) {
		counts.insert((*rows)->GetColumnBindings()[position]);
	}
	auto above = make_uniq<LogicalProjection>(context.binder.GenerateTableIndex(), ColumnsOfPlan(*join.children[0]));
	for (auto &value : list->expressions) {
		ResetDepth(value);
		ReplaceColumns(value, [&](auto &column) -> Bound {
			return counts.count(column.binding) ? OrElse(column.Copy(), Value::Numeric(column.return_type, 0))
			                                    : nullptr;
		});
		if (!is_total && !is_inner && (!ColumnOf(*value) || ReadsOnly(*value, correlation.outer))) {
			auto has_group =
				make_uniq<BoundOperatorExpression>(ExpressionType::OPERATOR_IS_NOT_NULL, LogicalType::BOOLEAN);
			has_group->children.push_back(
				make_uniq<BoundColumnRefExpression>(correlation.equalities[0].inner->return_type, keys[0]));
			auto none = make_uniq<BoundConstantExpression>(Value(value->return_type));
			value = make_uniq<BoundCaseExpression>(std::move(has_group), std::move(value), std::move(none));
		}
		above->expressions.push_back(std::move(value));
	}
	plan = correlation.Join(is_inner ? JoinType::INNER : JoinType::LEFT, std::move(join.children[0]), std::move(*rows),
	                        keys);
	RenameColumns(*context.root, before, above->GetColumnBindings(), plan.get());
	PutAbove(plan, std::move(above));
}

void DropLimitsOfExists(RuleContext &context) {
	EachOperator(*context.root, [&](LogicalOperator &op) {
		if (op.type != Op::LOGICAL_DEPENDENT_JOIN ||
		    op.Cast<LogicalDependentJoin>().subquery_type != SubqueryType::EXISTS) {
			return;
		}
		auto &top = op.children[1];
		auto &limit = top->type == Op::LOGICAL_PROJECTION ? top->children[0] : top;
		if (RowsKeptBy(*limit) > 0) {
			limit = LogicalPlan(std::move(ListBelow(*limit)));
			context.Applied();
		}
	});
}

} // namespace lbx
