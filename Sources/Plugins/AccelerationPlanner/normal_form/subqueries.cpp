// A correlated subquery that is tied to the outer row by equalities becomes a join with all its groups:
//
//   SELECT d.name, (SELECT count(*) FROM requests q WHERE q.district = d.id) FROM districts d
//   SELECT d.name, coalesce(q.n, 0) FROM districts d
//   LEFT JOIN (SELECT district, count(*) AS n FROM requests GROUP BY 1) q ON q.district = d.id
//
// It may also be grouped by its sides of those equalities, as Django writes it.
//
//   … LEFT JOIN LATERAL (SELECT tier FROM contracts c WHERE c.org = j.org ORDER BY signed DESC LIMIT 1) c ON true
//   … LEFT JOIN (SELECT DISTINCT ON (org) org, tier FROM contracts ORDER BY org, signed DESC) c ON c.org = j.org
//
//   … JOIN LATERAL (SELECT * FROM checks c WHERE c.build = b.id) c ON true
//   … JOIN (SELECT * FROM checks) c ON c.build = b.id
//
// DuckDB computes only the groups that outer rows ask for, so a subquery with many groups stays as it is unless nearly
// all of them are needed. Other comparisons may first become an equality (class_joins.cpp).
#include "Plugins/AccelerationBasics/plan/properties.hpp"
#include "Plugins/AccelerationBasics/terms/kernel_plan.hpp"
#include "class_joins.hpp"
#include "subquery_joins.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Outer rows for each group, below which most groups would be computed in vain.
constexpr double OUTER_ROWS_PER_GROUP_MIN = 0.25;

bool NeedsMostGroups(RuleContext &context, const SubqueryJoin &subquery, LogicalOperator &outer, bool is_filtered) {
	double groups = 1;
	for (auto &equality : subquery.correlation.equalities) {
		groups *= OriginOf(subquery.Filter(), *equality.inner).DistinctValues();
	}
	groups = MinValue<double>(groups, RowsAtMost(context, subquery.Filter()));
	return groups <= context.state.options.merged_groups_max ||
	       (!is_filtered && !Contains(outer, Op::LOGICAL_FILTER) &&
	        RowsAtMost(context, outer) >= groups * OUTER_ROWS_PER_GROUP_MIN);
}

void JoinByEqualities(RuleContext &context, LogicalPlan &plan, bool is_filtered) {
	SubqueryJoin subquery(context, plan);
	if (!subquery.HasShape() || !subquery.FindEqualities()) {
		return subquery.obstacle ? context.Decline(subquery.obstacle) : void();
	}
	if (!NeedsMostGroups(context, subquery, *plan->children[0], is_filtered)) {
		return context.Decline(Obstacle::FEW_OUTER_ROWS);
	}
	subquery.Group();
	subquery.Join();
	context.Applied();
}

// This rule comes second, and has nothing to add to the obstacles of the first.
void JoinByClass(RuleContext &context, LogicalPlan &plan) {
	SubqueryJoin subquery(context, plan);
	if (!subquery.HasShape() || subquery.HasGroups() || subquery.FindEqualities() ||
	    !ReadsOuterColumns(subquery.Filter())) {
		return;
	}
	if (auto obstacle = CorrelateByClass(context, subquery.Filter(), *plan->children[0], subquery.inner)) {
		return context.Decline(*obstacle);
	}
	auto &sides = subquery.Filter().expressions.back()->Cast<BoundComparisonExpression>();
	subquery.correlation.equalities = {{&sides, sides.left.get(), sides.right.get()}};
	subquery.Group();
	subquery.Join();
	context.Applied();
}

bool IsConstantRows(LogicalOperator &op) {
	return op.type == Op::LOGICAL_PROJECTION ? IsConstantRows(*op.children[0]) : op.type == Op::LOGICAL_EXPRESSION_GET;
}

// The mark of IN may be NULL where that of EXISTS is false.
void MakeMarkCertain(LogicalOperator &root, idx_t mark) {
	EachOperator(root, [&](LogicalOperator &op) {
		LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) {
			if (op.type != Op::LOGICAL_FILTER || !ColumnOf(**expression)) {
				ReplaceColumns(*expression, [&](auto &column) {
					return column.binding.table_index == mark ? OrElse(column.Copy(), Value::BOOLEAN(false)) : nullptr;
				});
			}
		});
	});
}

// A LATERAL that only filters its input by the outer row, or EXISTS over VALUES.
bool JoinFiltered(RuleContext &context, LogicalPlan &plan) {
	auto &join = plan->Cast<LogicalDependentJoin>();
	auto &list = *join.children[1];
	bool is_test = join.subquery_type == SubqueryType::EXISTS;
	if ((!is_test && join.subquery_type != SubqueryType::INVALID) || !join.perform_delim || !join.conditions.empty() ||
	    !join.arbitrary_expressions.empty() || list.type != Op::LOGICAL_PROJECTION ||
	    list.children[0]->type != Op::LOGICAL_FILTER) {
		return false;
	}
	auto &filter = *list.children[0];
	auto inner = OutputTables(filter);
	// The select list will be computed for rows that no outer row wants.
	auto is_plain = [&](const Bound &own) {
		return (own->IsScalar() || ReadsOnly(*own, inner)) && !MayFail(*own, Trust::DECLARATIONS) && IsCheap(*own);
	};
	if (ReadsOuterColumns(*filter.children[0]) ||
	    !std::all_of(list.expressions.begin(), list.expressions.end(), is_plain)) {
		return false;
	}
	LogicalFilter::SplitPredicates(filter.expressions);
	Correlation correlation(*join.children[0]);
	if (!correlation.Find(filter, inner) ||
	    (is_test && (correlation.equalities.size() > 1 || !IsConstantRows(*filter.children[0])))) {
		return false;
	}
	vector<ColumnBinding> keys;
	for (auto &equality : correlation.equalities) {
		keys.push_back(ColumnOf(*AddColumn(list.Cast<LogicalProjection>(), equality.inner->Copy()))->binding);
	}
	auto written_filter = std::exchange(list.children[0], correlation.WithoutEqualities(filter));
	auto mark = join.mark_index;
	plan = correlation.Join(join.join_type, std::move(join.children[0]), std::move(join.children[1]), keys);
	if (is_test) {
		MakeMarkCertain(*context.root, plan->Cast<LogicalJoin>().mark_index = mark);
	}
	context.Applied();
	return true;
}

// `is_filtered`: an operator above may keep only some of the plan's rows.
void JoinSubqueriesBelow(RuleContext &context, LogicalPlan &plan, bool is_filtered, bool is_by_class) {
	bool filters = plan->type == Op::LOGICAL_FILTER || (JoinTypeOf(*plan) == JoinType::INNER && IsJoin(*plan));
	for (auto &child : plan->children) {
		JoinSubqueriesBelow(context, child, is_filtered || filters, is_by_class);
	}
	if (plan->type == Op::LOGICAL_DEPENDENT_JOIN && is_by_class) {
		JoinByClass(context, plan);
	} else if (plan->type == Op::LOGICAL_DEPENDENT_JOIN && !JoinFiltered(context, plan)) {
		JoinByEqualities(context, plan, is_filtered);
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
