#include "paths.hpp"

namespace lbx {
using namespace duckdb;

bool IsJoin(const LogicalOperator &op) {
	return op.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN ||
	       op.type == LogicalOperatorType::LOGICAL_ANY_JOIN || op.type == LogicalOperatorType::LOGICAL_DELIM_JOIN;
}

bool IsInnerJoin(const LogicalOperator &op) {
	if (op.type != LogicalOperatorType::LOGICAL_COMPARISON_JOIN && op.type != LogicalOperatorType::LOGICAL_ANY_JOIN) {
		return op.type == LogicalOperatorType::LOGICAL_CROSS_PRODUCT;
	}
	return op.Cast<LogicalJoin>().join_type == JoinType::INNER;
}

bool FillsWithNulls(LogicalOperator &op, idx_t side) {
	return IsJoin(op) && op.Cast<LogicalJoin>().join_type == (side == 0 ? JoinType::RIGHT : JoinType::LEFT);
}

bool PassesRows(LogicalOperator &op, idx_t side) {
	if (!IsJoin(op)) {
		return op.type == LogicalOperatorType::LOGICAL_PROJECTION || op.type == LogicalOperatorType::LOGICAL_FILTER ||
		       op.type == LogicalOperatorType::LOGICAL_CROSS_PRODUCT;
	}
	auto type = op.Cast<LogicalJoin>().join_type;
	bool tests_left = type == JoinType::SEMI || type == JoinType::ANTI || type == JoinType::MARK;
	// EXISTS. Its subquery reads the distinct values of some columns, which partial groups have as well.
	if (op.type == LogicalOperatorType::LOGICAL_DELIM_JOIN) {
		auto &join = op.Cast<LogicalComparisonJoin>();
		auto &read = join.duplicate_eliminated_columns;
		return side == 0 && tests_left && !join.delim_flipped &&
		       std::all_of(read.begin(), read.end(), [](auto &column) { return ColumnOf(*column); });
	}
	return type == JoinType::INNER || type == JoinType::LEFT || type == JoinType::RIGHT || (side == 0 && tests_left);
}

bool IsUnionAll(const LogicalOperator &op) {
	return op.type == LogicalOperatorType::LOGICAL_UNION && op.Cast<LogicalSetOperation>().setop_all;
}

idx_t RowsOf(const Path &path) {
	if (path.empty() || !IsUnionAll(**path[0])) {
		return path.empty() ? 0 : LargestDatasetRows(**path[0]);
	}
	idx_t rows = 0;
	for (auto &branch : (*path[0])->children) {
		rows = MaxValue(rows, RowsOf(FindPath(branch)));
	}
	return rows;
}

// Whether statistics say that the join finds at most one row of the path's scan by a key. The join index checks it.
static bool IsOneSide(LogicalOperator &join, idx_t side, const Path &path) {
	if (join.type != LogicalOperatorType::LOGICAL_COMPARISON_JOIN) {
		return false;
	}
	auto &conditions = join.Cast<LogicalComparisonJoin>().conditions;
	return std::any_of(conditions.begin(), conditions.end(), [&](const JoinCondition &condition) {
		auto origin = OriginOf(*join.children[side], side == 0 ? *condition.left : *condition.right);
		return condition.comparison == ExpressionType::COMPARE_EQUAL && origin.scan == path[0]->get() &&
		       origin.LooksUnique();
	});
}

static bool IsRightTheFact(LogicalOperator &join, const Path &left, const Path &right) {
	bool is_left_one = IsOneSide(join, 0, left), is_right_one = IsOneSide(join, 1, right);
	if (is_left_one != is_right_one) {
		return is_left_one;
	}
	// Of one to one, a few rows look up their partners sooner than many rows find that they have none.
	auto [fewer, more] = std::minmax({RowsOf(left), RowsOf(right)});
	return (RowsOf(right) > RowsOf(left)) != (is_left_one && fewer * SCANNED_ROWS_PER_FETCH <= more);
}

Path FindPath(unique_ptr<LogicalOperator> &plan) {
	if (auto scan = ScanOf(*plan)) {
		return scan->IsAccelerated() ? Path{&plan} : Path();
	}
	if (IsUnionAll(*plan)) {
		return RowsOf({&plan}) > 0 ? Path{&plan} : Path();
	}
	Path best;
	for (idx_t side = 0; side < plan->children.size(); side++) {
		auto path = PassesRows(*plan, side) ? FindPath(plan->children[side]) : Path();
		if (!path.empty() && (best.empty() || IsRightTheFact(*plan, best, path))) {
			best = std::move(path);
		}
	}
	if (!best.empty()) {
		best.push_back(&plan);
	}
	return best;
}

idx_t FirstFillingJoin(const Path &path) {
	for (idx_t i = 1; i < path.size(); i++) {
		auto &op = **path[i];
		if (FillsWithNulls(op, path[i - 1] - op.children.data())) {
			return i;
		}
	}
	return path.size();
}

idx_t LastFillingJoin(const Path &path) {
	auto i = path.size() - 1;
	while (i > 0 && !FillsWithNulls(**path[i], path[i - 1] - (*path[i])->children.data())) {
		i--;
	}
	return i;
}

bool KeepsNull(const Expression &expression) {
	if (expression.GetExpressionClass() == ExpressionClass::BOUND_CAST) {
		return KeepsNull(*expression.Cast<BoundCastExpression>().child);
	}
	if (IsOfCalendar(expression)) {
		return KeepsNull(*expression.Cast<BoundFunctionExpression>().children[0]);
	}
	auto &name = FunctionName(expression);
	if (name == "date_trunc" || name == "timezone") {
		auto &arguments = expression.Cast<BoundFunctionExpression>().children;
		return arguments.size() == 2 && ConstantOf(*arguments[0]) && KeepsNull(*arguments[1]);
	}
	return ColumnOf(expression);
}

idx_t LargestDatasetRows(LogicalOperator &plan) {
	if (auto scan = ScanOf(plan)) {
		return scan->IsAccelerated() ? scan->Known()->RowCount() : 0;
	}
	idx_t rows = 0;
	for (idx_t i = 0; plan.type != LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY && i < plan.children.size();
	     i++) {
		rows = MaxValue(rows, LargestDatasetRows(*plan.children[i]));
	}
	return rows;
}

Limit LimitBelow(LogicalOperator &op, const Limit &limit) {
	constexpr idx_t COUNT_MAX = 100000;
	if (op.type == LogicalOperatorType::LOGICAL_LIMIT) {
		auto constant = [](const BoundLimitNode &node) {
			return node.Type() == LimitNodeType::CONSTANT_VALUE ? MinValue(node.GetConstantValue(), COUNT_MAX)
			                                                    : COUNT_MAX;
		};
		auto &own = op.Cast<LogicalLimit>();
		auto count =
			constant(own.limit_val) + (own.offset_val.Type() == LimitNodeType::UNSET ? 0 : constant(own.offset_val));
		return {count < COUNT_MAX ? count : 0};
	}
	if (op.type == LogicalOperatorType::LOGICAL_ORDER_BY && !limit.column) {
		auto &first = op.Cast<LogicalOrder>().orders[0];
		auto column = ColumnOf(*first.expression);
		return column ? Limit{limit.count, column->binding, first.type == OrderType::ASCENDING} : Limit();
	}
	if (op.type == LogicalOperatorType::LOGICAL_PROJECTION && limit.column) {
		auto column = ColumnOf(*op.expressions[limit.column->column_index]);
		return column ? Limit{limit.count, column->binding, limit.is_ascending} : Limit();
	}
	return op.type == LogicalOperatorType::LOGICAL_PROJECTION ? limit : Limit();
}

} // namespace lbx
