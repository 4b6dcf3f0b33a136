// A correlated subquery that is tied to the outer row by equalities becomes a join with all its groups:
//
//   SELECT d.name, (SELECT count(*) FROM requests q WHERE q.district = d.id) FROM districts d
//   SELECT d.name, coalesce(q.n, 0) FROM districts d
//   LEFT JOIN (SELECT district, count(*) AS n FROM requests GROUP BY 1) q ON q.district = d.id
//
//   … LEFT JOIN LATERAL (SELECT tier FROM contracts c WHERE c.org = j.org ORDER BY signed DESC LIMIT 1) c ON true
//   … LEFT JOIN (SELECT DISTINCT ON (org) org, tier FROM contracts ORDER BY org, signed DESC) c ON c.org = j.org
//
//   … JOIN LATERAL (SELECT * FROM checks c WHERE c.build = b.id) c ON true
//   … JOIN (SELECT * FROM checks) c ON c.build = b.id
//
// DuckDB computes only the groups that outer rows ask for, so a subquery with many groups stays as it is unless nearly
// all of them are needed. Other comparisons may first become an equality (class_joins.cpp).
#include "Query/AccelerationBasics/plan/properties.hpp"
#include "Query/AccelerationBasics/terms/kernel_plan.hpp"
#include "class_joins.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Outer rows for each group, below which most groups would be computed in vain.
constexpr double OUTER_ROWS_PER_GROUP_MIN = 0.25;

class SubqueryJoin {
public:
	SubqueryJoin(RuleContext &context, LogicalPlan &plan, bool is_outer_filtered, bool is_by_class)
		: context(context), plan(plan), join(plan->Cast<LogicalDependentJoin>()), is_outer_filtered(is_outer_filtered),
		  is_by_class(is_by_class), outer(OutputTables(*join.children[0])) {}

	void Run() {
		bool gives_values = join.subquery_type == SubqueryType::SCALAR || join.subquery_type == SubqueryType::INVALID;
		if (!is_by_class && join.perform_delim && join.conditions.empty() && JoinFiltered()) {
			return;
		}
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

	// The rule for classes comes second, and has nothing to add to these.
	bool Decline(Obstacle obstacle) const {
		if (!is_by_class) {
			context.Decline(obstacle);
		}
		return false;
	}

	bool FindClass(LogicalOperator &filter, const TableSet &inner) {
		if (auto obstacle = CorrelateByClass(context, filter, *join.children[0], inner)) {
			return context.Decline(*obstacle), false;
		}
		auto &sides = filter.expressions.back()->Cast<BoundComparisonExpression>();
		equalities = {{&sides, sides.left.get(), sides.right.get()}};
		return true;
	}

	bool AddEquality(const Expression &condition, const TableSet &inner) {
		if (condition.GetExpressionType() != ExpressionType::COMPARE_EQUAL) {
			return false;
		}
		auto &sides = condition.Cast<BoundComparisonExpression>();
		Equality found{&condition, sides.left.get(), sides.right.get()};
		if (!ReadsOnly(*found.outer, outer)) {
			std::swap(found.outer, found.inner);
		}
		equalities.push_back(found);
		return ReadsOnly(*found.outer, outer) && ReadsOnly(*found.inner, inner) &&
		       EqualsByBytes(found.inner->return_type) && found.inner->return_type == found.outer->return_type;
	}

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
			return Decline(Obstacle::READS_OUTER_ROW);
		}
		for (auto &condition : input.expressions) {
			if (!is_inner(*condition) && !AddEquality(*condition, inner)) {
				return is_by_class && FindClass(input, inner);
			}
		}
		return !is_by_class && !equalities.empty() && (NeedsMostGroups(input) || Decline(Obstacle::FEW_OUTER_ROWS));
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

	static bool IsConstantRows(LogicalOperator &op) {
		return op.type == Op::LOGICAL_PROJECTION ? IsConstantRows(*op.children[0])
		                                         : op.type == Op::LOGICAL_EXPRESSION_GET;
	}

	// A LATERAL that only filters its input by the outer row, or EXISTS over VALUES.
	bool JoinFiltered() {
		auto &list = *join.children[1];
		bool is_test = join.subquery_type == SubqueryType::EXISTS;
		if ((!is_test && join.subquery_type != SubqueryType::INVALID) || !join.arbitrary_expressions.empty() ||
		    list.type != Op::LOGICAL_PROJECTION || list.children[0]->type != Op::LOGICAL_FILTER) {
			return false;
		}
		auto &filter = list.children[0];
		auto inner = OutputTables(*filter);
		auto is_inner = [&](const Bound &own) { return own->IsScalar() || ReadsOnly(*own, inner); };
		// The select list will be computed for rows that no outer row wants.
		auto is_plain = [&](const Bound &own) {
			return is_inner(own) && !MayFail(*own, Trust::DECLARATIONS) && IsCheap(*own);
		};
		if (ReadsOuterColumns(*filter->children[0]) ||
		    !std::all_of(list.expressions.begin(), list.expressions.end(), is_plain)) {
			return false;
		}
		LogicalFilter::SplitPredicates(filter->expressions);
		for (auto &condition : filter->expressions) {
			if (!is_inner(condition) && !AddEquality(*condition, inner)) {
				return equalities.clear(), false;
			}
		}
		if (equalities.empty() || (is_test && (equalities.size() > 1 || !IsConstantRows(*filter->children[0])))) {
			return equalities.clear(), false;
		}
		ColumnBinding first_key(list.GetTableIndex()[0], list.expressions.size());
		for (auto &key : TakeEqualities(filter)) {
			list.expressions.push_back(std::move(key));
		}
		auto mark = join.mark_index;
		ReplaceJoin(join.join_type, std::move(join.children[1]), first_key);
		if (is_test) {
			MakeMarkCertain(*context.root, plan->Cast<LogicalJoin>().mark_index = mark);
		}
		return true;
	}

	// The mark of IN may be NULL where that of EXISTS is false.
	static void MakeMarkCertain(LogicalOperator &root, idx_t mark) {
		EachOperator(root, [&](LogicalOperator &op) {
			LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) {
				if (op.type != Op::LOGICAL_FILTER || !ColumnOf(**expression)) {
					ReplaceColumns(*expression, [&](auto &column) {
						return column.binding.table_index == mark ? OrElse(column.Copy(), Value::BOOLEAN(false))
						                                          : nullptr;
					});
				}
			});
		});
	}

	// The subquery's projection moves above the join, where it also sees the outer rows without a group.
	void JoinTotal(LogicalProjection &projection, LogicalAggregate &aggregate) {
		auto known = outer;
		known.insert(aggregate.aggregate_index);
		auto is_known = [&](const Bound &value) { return value->IsScalar() || ReadsOnly(*value, known); };
		auto has_empty_value = [](const Bound &call) { return PropertiesOf(*call).HasEmptyValue(); };
		if (!std::all_of(projection.expressions.begin(), projection.expressions.end(), is_known)) {
			return void(Decline(Obstacle::READS_OUTER_ROW));
		}
		if (!std::all_of(aggregate.expressions.begin(), aggregate.expressions.end(), has_empty_value)) {
			return void(Decline(Obstacle::UNKNOWN_EMPTY_VALUE));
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
	const bool is_outer_filtered, is_by_class;
	const TableSet outer;
	vector<Equality> equalities;
	vector<JoinCondition> conditions;
};

// `is_filtered`: an operator above may keep only some of the plan's rows.
void JoinSubqueriesBelow(RuleContext &context, LogicalPlan &plan, bool is_filtered, bool is_by_class) {
	bool filters = plan->type == Op::LOGICAL_FILTER || (JoinTypeOf(*plan) == JoinType::INNER && IsJoin(*plan));
	for (auto &child : plan->children) {
		JoinSubqueriesBelow(context, child, is_filtered || filters, is_by_class);
	}
	if (plan->type == Op::LOGICAL_DEPENDENT_JOIN) {
		SubqueryJoin(context, plan, is_filtered, is_by_class).Run();
	}
}

} // namespace

void JoinSubqueries(RuleContext &context) {
	JoinSubqueriesBelow(context, context.root, false, false);
}

void LookUpLaterals(RuleContext &context) {
	JoinSubqueriesBelow(context, context.root, false, true);
}

} // namespace lbx
