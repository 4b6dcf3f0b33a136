// A correlated subquery that is tied to the outer row by equalities becomes a join with all its groups:
//
//   SELECT d.name, (SELECT count(*) FROM requests q WHERE q.district = d.id) FROM districts d
//   SELECT d.name, coalesce(q.n, 0) FROM districts d
//   LEFT JOIN (SELECT district, count(*) AS n FROM requests GROUP BY 1) q ON q.district = d.id
//
//   … LEFT JOIN LATERAL (SELECT tier FROM contracts c WHERE c.org = j.org ORDER BY signed DESC LIMIT 1) c ON true
//   … LEFT JOIN (SELECT DISTINCT ON (org) org, tier FROM contracts ORDER BY org, signed DESC) c ON c.org = j.org
//
// DuckDB computes only the groups that outer rows ask for, so a subquery with many groups stays as it is unless nearly
// all of them are needed.
#include "../aggregates/properties.hpp"
#include "../kernels/kernel_plan.hpp"
#include "rules.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Outer rows for each group, below which most groups would be computed in vain.
constexpr double OUTER_ROWS_PER_GROUP_MIN = 0.25;

void ResetDepth(Bound &expression) {
	ExpressionIterator::VisitExpressionMutable<BoundColumnRefExpression>(
		expression, [](BoundColumnRefExpression &column, Bound &) { column.depth = 0; });
}

class SubqueryJoin {
public:
	SubqueryJoin(RuleContext &context, LogicalPlan &plan, bool is_outer_filtered)
		: context(context), plan(plan), join(plan->Cast<LogicalDependentJoin>()), is_outer_filtered(is_outer_filtered),
		  outer(OutputTables(*join.children[0])) {}

	void Run() {
		bool gives_values = join.subquery_type == SubqueryType::SCALAR || join.subquery_type == SubqueryType::INVALID;
		if (!gives_values || !join.perform_delim || !join.conditions.empty() || !join.arbitrary_expressions.empty()) {
			return;
		}
		auto top = join.children[1].get();
		auto below = top->type == Op::LOGICAL_PROJECTION ? top->children[0].get() : top;
		if (top != below && IsTotal(*below)) {
			JoinTotal(top->Cast<LogicalProjection>(), below->Cast<LogicalAggregate>());
		} else if (below->type == Op::LOGICAL_LIMIT && LimitBelow(*below, {}).count == 1 &&
		           below->Cast<LogicalLimit>().offset_val.Type() == LimitNodeType::UNSET) {
			JoinFirstRow(top == below ? join.children[1] : top->children[0]);
		}
	}

private:
	struct Equality {
		const Expression *condition, *outer, *inner;
	};

	bool Decline(RuleObstacle obstacle) { return context.Decline(obstacle), false; }

	// Finds the equalities in the filter at the top of `input`. Nothing else in `body` may read an outer row.
	bool FindEqualities(LogicalOperator &body, LogicalOperator &input) {
		auto inner = DefinedTables(body);
		auto is_inner = [&](const Expression &expression) {
			return expression.IsScalar() || ReadsOnly(expression, inner);
		};
		bool reads_outer = AnyOperator(body, [&](LogicalOperator &op) {
			bool reads = false;
			EachColumnRead(op, [&](auto &column) { reads |= !inner.count(column.binding.table_index); });
			return reads && &op != &input;
		});
		if (reads_outer || input.type != Op::LOGICAL_FILTER) {
			return Decline(RuleObstacle::READS_OUTER_ROW);
		}
		for (auto &condition : input.expressions) {
			if (is_inner(*condition)) {
				continue;
			}
			if (condition->GetExpressionType() != ExpressionType::COMPARE_EQUAL) {
				return Decline(RuleObstacle::NOT_AN_EQUALITY);
			}
			auto &sides = condition->Cast<BoundComparisonExpression>();
			Equality found{condition.get(), sides.left.get(), sides.right.get()};
			if (!ReadsOnly(*found.outer, outer)) {
				std::swap(found.outer, found.inner);
			}
			if (!ReadsOnly(*found.outer, outer) || !ReadsOnly(*found.inner, inner) ||
			    !EqualsByBytes(found.inner->return_type) || found.inner->return_type != found.outer->return_type) {
				return Decline(RuleObstacle::NOT_AN_EQUALITY);
			}
			equalities.push_back(found);
		}
		return !equalities.empty() && (NeedsMostGroups(input) || Decline(RuleObstacle::FEW_OUTER_ROWS));
	}

	bool NeedsMostGroups(LogicalOperator &input) {
		double groups = 1;
		for (auto &equality : equalities) {
			groups *= OriginOf(input, *equality.inner).DistinctValues();
		}
		groups = MinValue<double>(groups, RowsAtMost(context, input));
		auto &left = *join.children[0];
		bool is_filtered = is_outer_filtered || Contains(left, Op::LOGICAL_FILTER);
		return groups <= context.state.options.merged_groups_max ||
		       (!is_filtered && RowsAtMost(context, left) >= groups * OUTER_ROWS_PER_GROUP_MIN);
	}

	// Takes the equalities out of the filter. Returns their inner sides, and leaves the outer ones in `conditions`.
	vector<Bound> TakeEqualities(LogicalPlan &filter) {
		vector<Bound> keys;
		auto &own = filter->expressions;
		for (auto &equality : equalities) {
			keys.push_back(equality.inner->Copy());
			auto &condition = conditions.emplace_back();
			ResetDepth(condition.left = equality.outer->Copy());
			condition.comparison = ExpressionType::COMPARE_EQUAL;
			own.erase(
				std::find_if(own.begin(), own.end(), [&](auto &other) { return other.get() == equality.condition; }));
		}
		if (own.empty()) {
			filter = std::move(filter->children[0]);
		}
		return keys;
	}

	// The keys are adjacent columns of the right input.
	void ReplaceJoin(JoinType type, LogicalPlan right, ColumnBinding first_key) {
		auto made = make_uniq<LogicalComparisonJoin>(type);
		for (auto &condition : conditions) {
			condition.right = make_uniq<BoundColumnRefExpression>(condition.left->return_type, first_key);
			first_key.column_index++;
		}
		made->conditions = std::move(conditions);
		made->AddChild(std::move(join.children[0]));
		made->AddChild(std::move(right));
		plan = std::move(made);
		context.Applied();
	}

	// The subquery's projection moves above the join, where it also sees the outer rows without a group.
	void JoinTotal(LogicalProjection &projection, LogicalAggregate &aggregate) {
		auto known = outer;
		known.insert(aggregate.aggregate_index);
		auto is_known = [&](const Bound &value) { return value->IsScalar() || ReadsOnly(*value, known); };
		auto has_empty_value = [](const Bound &call) { return PropertiesOf(*call).HasEmptyValue(); };
		if (!std::all_of(projection.expressions.begin(), projection.expressions.end(), is_known)) {
			return context.Decline(RuleObstacle::READS_OUTER_ROW);
		}
		if (!std::all_of(aggregate.expressions.begin(), aggregate.expressions.end(), has_empty_value)) {
			return context.Decline(RuleObstacle::UNKNOWN_EMPTY_VALUE);
		}
		if (!FindEqualities(aggregate, *aggregate.children[0])) {
			return;
		}
		auto before = plan->GetColumnBindings();
		auto above =
			make_uniq<LogicalProjection>(context.binder.GenerateTableIndex(), ColumnsOfPlan(*join.children[0]));
		for (auto &value : projection.expressions) {
			ResetDepth(value);
			ReplaceColumns(value, [&](auto &column) -> Bound {
				bool is_count = column.binding.table_index == aggregate.aggregate_index &&
				                !PropertiesOf(*aggregate.expressions[column.binding.column_index]).is_null_if_empty;
				return is_count ? OrElse(column.Copy(), Value::Numeric(column.return_type, 0)) : nullptr;
			});
			above->expressions.push_back(std::move(value));
		}
		SetGroups(aggregate, TakeEqualities(aggregate.children[0]));
		ReplaceJoin(JoinType::LEFT, std::move(projection.children[0]), {aggregate.group_index, 0});
		RenameColumns(*context.root, before, above->GetColumnBindings(), plan.get());
		PutAbove(plan, std::move(above));
	}

	// The binder plans LIMIT, ORDER BY and the select list in this order, and drops the sort's columns above them.
	void JoinFirstRow(LogicalPlan &limit) {
		auto sort = limit->children[0]->type == Op::LOGICAL_ORDER_BY ? limit->children[0].get() : nullptr;
		auto &list = (sort ? sort : limit.get())->children[0];
		if (list->type != Op::LOGICAL_PROJECTION || !FindEqualities(*join.children[1], *list->children[0])) {
			return;
		}
		auto &projection = list->Cast<LogicalProjection>();
		ColumnBinding first_key(projection.table_index, projection.expressions.size());
		auto distinct = make_uniq<LogicalDistinct>(DistinctType::DISTINCT_ON);
		for (auto &key : TakeEqualities(projection.children[0])) {
			distinct->distinct_targets.push_back(make_uniq<BoundColumnRefExpression>(
				key->return_type, ColumnBinding(projection.table_index, projection.expressions.size())));
			projection.expressions.push_back(std::move(key));
		}
		if (sort) {
			distinct->order_by = make_uniq<BoundOrderModifier>();
			distinct->order_by->orders = std::move(sort->Cast<LogicalOrder>().orders);
		}
		if (auto &top = *join.children[1]; &top != limit.get()) {
			first_key = {top.Cast<LogicalProjection>().table_index, top.expressions.size()};
			for (auto &key : distinct->distinct_targets) {
				top.expressions.push_back(key->Copy());
			}
		}
		distinct->AddChild(std::move(list));
		limit = std::move(distinct);
		ReplaceJoin(join.join_type == JoinType::INNER ? JoinType::INNER : JoinType::LEFT, std::move(join.children[1]),
		            first_key);
	}

	RuleContext &context;
	LogicalPlan &plan;
	LogicalDependentJoin &join;
	const bool is_outer_filtered;
	const TableSet outer;
	vector<Equality> equalities;
	vector<JoinCondition> conditions;
};

// `is_filtered`: an operator above may keep only some of the plan's rows.
void JoinSubqueriesBelow(RuleContext &context, LogicalPlan &plan, bool is_filtered) {
	bool filters = plan->type == Op::LOGICAL_FILTER || (JoinTypeOf(*plan) == JoinType::INNER && IsJoin(*plan));
	for (auto &child : plan->children) {
		JoinSubqueriesBelow(context, child, is_filtered || filters);
	}
	if (plan->type == Op::LOGICAL_DEPENDENT_JOIN) {
		SubqueryJoin(context, plan, is_filtered).Run();
	}
}

} // namespace

void JoinSubqueries(RuleContext &context) {
	JoinSubqueriesBelow(context, context.root, false);
}

} // namespace lbx
