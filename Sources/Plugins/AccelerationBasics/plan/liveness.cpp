// Readers stand above what they read, so one walk from the root finds all of them before it reaches a column's
// definition.
#include "liveness.hpp"
#include "properties.hpp"

namespace lbx {
using namespace duckdb;
using Op = LogicalOperatorType;

static bool HasOneRow(LogicalOperator &op) {
	return op.type == Op::LOGICAL_PROJECTION ? HasOneRow(*op.children[0]) : IsTotal(op);
}

Liveness::Liveness(PlanKnowledge &plans, LogicalOperator &root) : plans(plans) {
	MarkAll(root);
	Visit(root);
}

bool Liveness::IsRead(const LogicalOperator &op, const ColumnBinding &column) const {
	auto marked = marked_at.find(column);
	auto visited = visited_at.find(&op);
	return marked != marked_at.end() && (visited == visited_at.end() || marked->second <= visited->second);
}

LogicalPlan *Liveness::NeededInput(LogicalOperator &op) const {
	auto found = needed_inputs.find(&op);
	return found == needed_inputs.end() ? nullptr : &op.children[found->second];
}

void Liveness::Mark(const Expression &expression) {
	EachColumn(expression, [&](auto &column) { Mark(column.binding); });
}

void Liveness::MarkAll(LogicalOperator &op) {
	for (auto &binding : op.GetColumnBindings()) {
		Mark(binding);
	}
}

void Liveness::MarkLike(LogicalOperator &input, idx_t table) {
	auto bindings = input.GetColumnBindings();
	for (idx_t i = 0; i < bindings.size(); i++) {
		if (marked_at.count({table, i})) {
			Mark(bindings[i]);
		}
	}
}

void Liveness::MarkOutputs(vector<Bound> &expressions, idx_t table) {
	for (idx_t i = 0; i < expressions.size(); i++) {
		marked_at.count({table, i}) ? Mark(*expressions[i]) : unread.push_back(&expressions[i]);
	}
}

// Whether the join gives each row of its left input once, whatever the right one has.
bool Liveness::KeepsRows(LogicalOperator &join) {
	auto type = JoinTypeOf(join);
	auto &right = *join.children[1];
	if (!KeepsRowsOf(join, 0)) {
		return false;
	} else if (type == JoinType::MARK || type == JoinType::SINGLE) {
		return true;
	}
	vector<ColumnBinding> keys;
	bool has_conditions = join.type == Op::LOGICAL_ANY_JOIN;
	if (!has_conditions && join.type != Op::LOGICAL_CROSS_PRODUCT) {
		for (auto &condition : join.Cast<LogicalComparisonJoin>().conditions) {
			auto column = ColumnOf(WithoutIntegerWidening(*condition.right));
			if (has_conditions = true; column && condition.comparison == ExpressionType::COMPARE_EQUAL) {
				keys.push_back(column->binding);
			}
		}
	}
	has_conditions |=
		join.type == Op::LOGICAL_DEPENDENT_JOIN && !join.Cast<LogicalDependentJoin>().arbitrary_expressions.empty();
	return type == JoinType::LEFT ? IsUnique(plans, right, keys)
	                              : type == JoinType::INNER && !has_conditions && HasOneRow(right);
}

bool Liveness::AddsOnlyUnread(LogicalOperator &op) {
	auto type = JoinTypeOf(op);
	vector<ColumnBinding> added;
	if (type == JoinType::MARK) {
		added.emplace_back(op.Cast<LogicalJoin>().mark_index, 0);
	} else if (type != JoinType::INVALID) {
		added = op.children[1]->GetColumnBindings();
	} else if (op.type == Op::LOGICAL_WINDOW) {
		added = op.GenerateColumnBindings(op.Cast<LogicalWindow>().window_index, op.expressions.size());
	}
	auto is_read = [&](auto &column) { return marked_at.count(column); };
	return !added.empty() && std::none_of(added.begin(), added.end(), is_read) &&
	       (type == JoinType::INVALID || KeepsRows(op));
}

void Liveness::Visit(LogicalOperator &op) {
	visited_at.emplace(&op, visited_at.size());
	if (AddsOnlyUnread(op)) {
		needed_inputs[&op] = 0;
		return Visit(*op.children[0]);
	} else if (op.type == Op::LOGICAL_PROJECTION) {
		MarkOutputs(op.expressions, op.Cast<LogicalProjection>().table_index);
	} else if (op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY) {
		for (auto &group : op.Cast<LogicalAggregate>().groups) {
			Mark(*group);
		}
		MarkOutputs(op.expressions, op.Cast<LogicalAggregate>().aggregate_index);
	} else if (op.type == Op::LOGICAL_CTE_REF) {
		readers[op.Cast<LogicalCTERef>().cte_index].push_back(op.Cast<LogicalCTERef>().table_index);
	} else if (op.type == Op::LOGICAL_MATERIALIZED_CTE) {
		return VisitItem(op);
	} else {
		EachColumnRead(op, [&](auto &column) { Mark(column.binding); });
		for (idx_t i = 0; ReadsByPosition(op) && i < op.children.size(); i++) {
			// ANY compares the columns of its subquery alone.
			if (op.type != Op::LOGICAL_DEPENDENT_JOIN || i == 1) {
				IsUnionAll(op) ? MarkLike(*op.children[i], op.GetTableIndex()[0]) : MarkAll(*op.children[i]);
			}
		}
	}
	// A subquery reads the outer row, so it comes first.
	for (auto child = op.children.rbegin(); child != op.children.rend(); child++) {
		Visit(**child);
	}
}

void Liveness::VisitItem(LogicalOperator &item) {
	Visit(*item.children[1]);
	auto &tables = readers[item.Cast<LogicalCTE>().table_index];
	if (tables.empty()) {
		needed_inputs[&item] = 1;
		return;
	}
	for (auto table : tables) {
		MarkLike(*item.children[0], table);
	}
	Visit(*item.children[0]);
}

} // namespace lbx
