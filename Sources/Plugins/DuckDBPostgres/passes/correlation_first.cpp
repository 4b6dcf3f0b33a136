// DuckDB computes all that a subquery can do without the outer row before it joins the two, and so for rows that no
// outer row asks for. When a statement has failed, its next plan makes that work depend on the correlation:
//
//   WHERE t.kind = m.kind AND t.val::int > 3
//   WHERE t.kind = m.kind AND CASE WHEN t.kind = m.kind THEN t.val::int > 3 ELSE false END
//
// The correlation is also repeated inside the views and derived tables that the subquery reads.
#include "../optimizer/guards.hpp"
#include "row_policies.hpp"
#include "unnesting.hpp"

#include "duckdb/planner/expression_iterator.hpp"

namespace lbx::optimizer {

namespace {

struct ColumnsRead {
	explicit ColumnsRead(const Expression &expression) {
		ExpressionIterator::VisitExpression<BoundColumnRefExpression>(
			expression, [&](auto &column) { (column.depth > 0 ? outer : inner).insert(column.binding.table_index); });
	}

	// Table indexes.
	std::set<idx_t> outer, inner;
};

// Whether it casts or calls a function on a value of the subquery's own rows.
bool ComputesOnInnerRows(const Expression &expression) {
	auto kind = expression.GetExpressionClass();
	if (kind == ExpressionClass::BOUND_FUNCTION || kind == ExpressionClass::BOUND_CAST) {
		return !ColumnsRead(expression).inner.empty();
	}
	bool computes = false;
	ExpressionIterator::EnumerateChildren(
		expression, [&](const Expression &child) { computes = computes || ComputesOnInnerRows(child); });
	return computes;
}

bool IsCorrelation(const Expression &condition) {
	ColumnsRead read(condition);
	return !read.outer.empty() && !read.inner.empty() && !condition.IsVolatile() && !condition.HasSubquery();
}

void WaitFor(const Expression &correlation, Bound &condition) {
	// The key of a join must stay an equality.
	bool is_join_key =
		condition->GetExpressionType() == ExpressionType::COMPARE_EQUAL && ColumnsRead(*condition).inner.size() > 1;
	if (ComputesOnInnerRows(*condition) && !is_join_key) {
		condition = make_uniq<BoundCaseExpression>(correlation.Copy(), std::move(condition),
		                                           make_uniq<BoundConstantExpression>(Value::BOOLEAN(false)));
	}
}

// The correlation over the input of a projection or a grouping; null unless that passes its columns on unchanged.
Bound OverInput(const Expression &correlation, idx_t table, const vector<Bound> &outputs) {
	auto moved = correlation.Copy();
	bool is_passed = true;
	ExpressionIterator::VisitExpressionMutable<BoundColumnRefExpression>(moved, [&](auto &column, Bound &place) {
		if (column.depth == 0) {
			is_passed = is_passed && column.binding.table_index == table &&
			            BindingOf(*outputs[column.binding.column_index]) && !HasUnlikeEquals(column.return_type);
			if (is_passed) {
				place = outputs[column.binding.column_index]->Copy();
			}
		}
	});
	return is_passed ? std::move(moved) : nullptr;
}

// The input of a join that a condition on its result may filter instead; null if there is none.
Plan *FilteredInput(LogicalOperator &join, const Expression &correlation) {
	auto type = join.type == Op::LOGICAL_CROSS_PRODUCT ? JoinType::INNER : join.Cast<LogicalJoin>().join_type;
	idx_t inputs = type == JoinType::INNER ? 2 : type == JoinType::LEFT;
	auto read = ColumnsRead(correlation).inner;
	for (idx_t i = 0; i < inputs; i++) {
		unordered_set<idx_t> tables;
		LogicalJoin::GetTableReferences(*join.children[i], tables);
		if (std::all_of(read.begin(), read.end(), [&](idx_t table) { return tables.count(table); })) {
			return &join.children[i];
		}
	}
	return nullptr;
}

// Repeats the correlation as far down as it keeps its meaning.
void RepeatBelow(Plan &plan, Bound correlation) {
	Bound moved;
	if (HasVolatileExpression(*plan)) {
		return;
	}
	if (plan->type == Op::LOGICAL_FILTER) {
		for (auto &condition : plan->expressions) {
			WaitFor(*correlation, condition);
		}
		moved = correlation->Copy();
	} else if (plan->type == Op::LOGICAL_PROJECTION) {
		moved = OverInput(*correlation, plan->Cast<LogicalProjection>().table_index, plan->expressions);
	} else if (auto aggregate = AggregateOf(*plan);
	           aggregate && aggregate->grouping_sets.size() <= 1 && !HasGrandTotal(*aggregate)) {
		moved = OverInput(*correlation, aggregate->group_index, aggregate->groups);
	} else if (plan->type == Op::LOGICAL_CROSS_PRODUCT || plan->type == Op::LOGICAL_COMPARISON_JOIN) {
		if (auto input = FilteredInput(*plan, *correlation)) {
			return RepeatBelow(*input, std::move(correlation));
		}
	}
	if (moved) {
		return RepeatBelow(plan->children[0], std::move(moved));
	}
	auto filter = make_uniq<LogicalFilter>(std::move(correlation));
	filter->AddChild(std::move(plan));
	plan = std::move(filter);
}

void OrderConditions(LogicalOperator &filter, bool may_descend) {
	vector<Bound> correlations, others;
	for (auto &condition : filter.expressions) {
		bool is_first = IsCorrelation(*condition) && !NeedsGuard(*condition);
		(is_first ? correlations : others).push_back(std::move(condition));
	}
	for (auto &correlation : correlations) {
		for (auto &other : others) {
			WaitFor(*correlation, other);
		}
		if (may_descend && !NeedsGuard(*correlation)) {
			RepeatBelow(filter.children[0], correlation->Copy());
		}
	}
	filter.expressions = std::move(correlations);
	std::move(others.begin(), others.end(), std::back_inserter(filter.expressions));
}

} // namespace

} // namespace lbx::optimizer

namespace lbx {

bool TestCorrelationsFirst(ClientContext &context, duckdb::LogicalOperator &plan) {
	bool has_subquery = plan.type == optimizer::Op::LOGICAL_DEPENDENT_JOIN;
	for (auto &child : plan.children) {
		has_subquery |= TestCorrelationsFirst(context, *child);
	}
	if (plan.type == optimizer::Op::LOGICAL_FILTER) {
		// Nothing of the user's may move below a row policy.
		optimizer::OrderConditions(plan, !HasAnyRowPolicy(context));
	}
	return has_subquery;
}

} // namespace lbx
