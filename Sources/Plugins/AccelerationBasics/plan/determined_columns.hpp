// Functional dependencies between the columns of a plan.
#pragma once
#include "knowledge.hpp"

namespace lbx {
using namespace duckdb;

// The columns in which rows are identical if they agree in some keys.
class DeterminedColumns {
public:
	DeterminedColumns(PlanKnowledge &plans, LogicalOperator &input) : plans(plans), input(input) {}

	// Equal values of other types may differ, as 1.0 and 1.00 do.
	void AddKey(const Expression &key) {
		if (auto column = ColumnOf(WithoutIntegerWidening(key)); column && EqualsByBytes(key.return_type)) {
			is_complete &= !known.insert(column->binding).second;
		}
	}

	bool Determines(const Expression &value) {
		for (idx_t before = SIZE_MAX; !is_complete && std::exchange(before, known.size()) != known.size();) {
			Visit(input);
		}
		is_complete = true;
		return IsKnown(value);
	}

private:
	using Op = LogicalOperatorType;

	bool IsKnown(const Expression &value, const TableSet &besides = {}) const {
		bool is_known = true;
		EachColumn(value, [&](auto &column) {
			is_known &= known.count(column.binding) || besides.count(column.binding.table_index);
		});
		return is_known;
	}

	// The whole row of an operator is known where its key is. `keys` are known besides.
	void AddRow(LogicalOperator &op, vector<ColumnBinding> keys, bool counts_known) {
		auto columns = op.GetColumnBindings();
		auto is_known = [&](auto &column) { return known.count(column) > 0; };
		if (counts_known) {
			std::copy_if(columns.begin(), columns.end(), std::back_inserter(keys), is_known);
		}
		if (!std::all_of(columns.begin(), columns.end(), is_known) && IsUnique(plans, op, keys)) {
			known.insert(columns.begin(), columns.end());
		}
	}

	// Only reaches operators whose rows arrive whole at the aggregate, and are never filled in.
	void Visit(LogicalOperator &op) {
		if (op.type == Op::LOGICAL_PROJECTION) {
			return VisitProjection(op.Cast<LogicalProjection>());
		} else if (op.type == Op::LOGICAL_FILTER) {
			std::for_each(op.expressions.begin(), op.expressions.end(), [&](auto &own) { VisitCondition(*own); });
			return Visit(*op.children[0]);
		} else if (JoinTypeOf(op) == JoinType::INVALID) {
			return AddRow(op, {}, true);
		}
		for (idx_t side = 0; side < 2; side++) {
			if (KeepsRowsOf(op, side)) {
				Visit(*op.children[side]);
			}
			if (op.type == Op::LOGICAL_COMPARISON_JOIN && KeepsRowsOf(op, 1 - side)) {
				VisitPartner(op.Cast<LogicalComparisonJoin>(), side);
			}
		}
	}

	void VisitCondition(const Expression &condition) {
		if (condition.GetExpressionType() == ExpressionType::CONJUNCTION_AND) {
			ExpressionIterator::EnumerateChildren(condition, [&](const Expression &part) { VisitCondition(part); });
		} else if (condition.GetExpressionType() == ExpressionType::COMPARE_EQUAL) {
			auto &sides = condition.Cast<BoundComparisonExpression>();
			if (bool is_left = IsKnown(*sides.left); is_left || IsKnown(*sides.right)) {
				AddKey(is_left ? *sides.right : *sides.left);
			}
		}
	}

	void VisitProjection(LogicalProjection &projection) {
		auto &values = projection.expressions;
		for (idx_t i = 0; i < values.size(); i++) {
			if (ColumnOf(*values[i]) && known.count({projection.table_index, i})) {
				known.insert(ColumnOf(*values[i])->binding);
			}
		}
		Visit(*projection.children[0]);
		for (idx_t i = 0; i < values.size(); i++) {
			if (IsKnown(*values[i])) {
				known.emplace(projection.table_index, i);
			}
		}
	}

	void VisitPartner(LogicalComparisonJoin &join, idx_t side) {
		bool is_inner = join.join_type == JoinType::INNER;
		if (!is_inner && join.join_type != JoinType::LEFT) {
			return;
		}
		auto &partner = *join.children[side];
		auto own_tables = OutputTables(partner);
		// An outer join's other conditions decide too whether there is a partner.
		bool is_decided = !join.predicate || IsKnown(*join.predicate, own_tables);
		vector<ColumnBinding> keys;
		for (auto &condition : join.conditions) {
			auto &own = *(side == 0 ? condition.left : condition.right);
			auto column = ColumnOf(WithoutIntegerWidening(own));
			bool is_known = IsKnown(*(side == 0 ? condition.right : condition.left));
			is_decided &= is_known;
			if (is_known && column && condition.comparison == ExpressionType::COMPARE_EQUAL &&
			    EqualsByBytes(own.return_type)) {
				keys.push_back(column->binding);
			}
		}
		if (is_inner) {
			known.insert(keys.begin(), keys.end());
		} else if (is_decided) {
			AddRow(partner, keys, false);
		}
		// A dataset's key is never NULL, so it also tells its rows from those that were filled in.
		if (!is_inner && IsFilteredScan(partner)) {
			AddRow(partner, {}, true);
		}
	}

	static bool IsFilteredScan(LogicalOperator &op) {
		bool passes = op.type == Op::LOGICAL_FILTER || op.type == Op::LOGICAL_PROJECTION;
		return passes ? IsFilteredScan(*op.children[0]) : ScanOf(op) != nullptr;
	}

	PlanKnowledge &plans;
	LogicalOperator &input;
	column_binding_set_t known;
	bool is_complete = false;
};

} // namespace lbx
