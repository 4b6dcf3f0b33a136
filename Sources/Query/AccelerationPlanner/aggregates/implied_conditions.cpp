#include "implied_conditions.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

constexpr idx_t PUSHED_COLUMNS_MAX = 32;
constexpr idx_t CTE_READERS_MAX = 16;

bool ComparesColumns(const Expression &expression) {
	switch (expression.GetExpressionClass()) {
	case ExpressionClass::BOUND_COLUMN_REF:
		return true;
	case ExpressionClass::BOUND_COMPARISON:
	case ExpressionClass::BOUND_BETWEEN:
	case ExpressionClass::BOUND_CONJUNCTION:
	case ExpressionClass::BOUND_OPERATOR: {
		bool are_plain = true;
		ExpressionIterator::EnumerateChildren(
			expression, [&](const Expression &child) { are_plain &= child.IsFoldable() || ComparesColumns(child); });
		return are_plain;
	}
	case ExpressionClass::BOUND_CAST: {
		auto &child = *expression.Cast<BoundCastExpression>().child;
		auto from = child.return_type.InternalType(), to = expression.return_type.InternalType();
		bool widens = child.return_type.IsIntegral() && expression.return_type.IsIntegral() &&
		              expression.return_type.IsSigned() && GetTypeIdSize(from) < GetTypeIdSize(to);
		return widens && ComparesColumns(child);
	}
	default:
		return false;
	}
}

void AddImplied(ImpliedConditions &conditions, Bound expression, bool meets_other_rows) {
	if (!meets_other_rows || ComparesColumns(*expression)) {
		conditions.push_back({std::move(expression), meets_other_rows});
	}
}

// The conditions that read only these expressions of an operator, as conditions on its input.
ImpliedConditions PushThrough(const ImpliedConditions &conditions, idx_t table, const vector<Bound> &expressions) {
	ImpliedConditions pushed;
	for (auto &condition : conditions) {
		bool is_covered = true;
		idx_t columns = 0;
		EachColumn(*condition.expression, [&](auto &column) {
			is_covered &= column.binding.table_index == table && column.binding.column_index < expressions.size() &&
			              ++columns < PUSHED_COLUMNS_MAX;
		});
		if (is_covered) {
			auto copy = condition.expression->Copy();
			ReplaceColumns(copy, [&](auto &column) { return expressions[column.binding.column_index]->Copy(); });
			AddImplied(pushed, std::move(copy), condition.meets_other_rows);
		}
	}
	return pushed;
}

// Whether a row of the join has the values of one row of that child, never NULLs in their place.
bool KeepsValuesOf(const LogicalOperator &join, idx_t child) {
	auto type = join.type == Op::LOGICAL_CROSS_PRODUCT ? JoinType::INNER : join.Cast<LogicalJoin>().join_type;
	return type == JoinType::INNER || (type == JoinType::LEFT && child == 0);
}

// For each reader of a CTE: what it asks of the rows, in terms of the CTE's `columns`.
void CollectAtReaders(LogicalOperator &op, const ImpliedConditions &conditions, idx_t cte, const vector<Bound> &columns,
                      vector<ImpliedConditions> &readers) {
	if (op.type == Op::LOGICAL_CTE_REF && op.Cast<LogicalCTERef>().cte_index == cte) {
		readers.push_back(PushThrough(conditions, op.Cast<LogicalCTERef>().table_index, columns));
	}
	for (idx_t i = 0; i < op.children.size(); i++) {
		// Following one CTE's readers into another's definition would take exponential time.
		bool is_definition = op.type == Op::LOGICAL_MATERIALIZED_CTE && i == 0;
		auto below = is_definition ? ImpliedConditions() : ConditionsOnChild(op, i, conditions);
		CollectAtReaders(*op.children[i], below, cte, columns, readers);
	}
}

// For each column that all readers have conditions on: that one reader's hold. Column by column, since conditions on a
// measure stop at the aggregate, and would hold up those on its keys.
ImpliedConditions ConditionsOfReaders(LogicalOperator &cte, const ImpliedConditions &conditions) {
	auto &definition = *cte.children[0];
	definition.ResolveOperatorTypes();
	auto bindings = definition.GetColumnBindings();
	vector<Bound> columns;
	ImpliedConditions common;
	for (idx_t i = 0; i < bindings.size(); i++) {
		columns.push_back(make_uniq<BoundColumnRefExpression>(definition.types[i], bindings[i]));
	}
	vector<ImpliedConditions> readers;
	CollectAtReaders(*cte.children[1], conditions, cte.Cast<LogicalCTE>().table_index, columns, readers);
	auto connect = [](ExpressionType type, Bound left, Bound right) -> Bound {
		return left ? make_uniq<BoundConjunctionExpression>(type, std::move(left), std::move(right)) : std::move(right);
	};
	for (idx_t i = 0; i < bindings.size() && readers.size() <= CTE_READERS_MAX; i++) {
		Bound any;
		for (auto &asked : readers) {
			Bound all;
			for (auto &condition : asked) {
				bool is_own = ComparesColumns(*condition.expression);
				EachColumn(*condition.expression, [&](auto &column) { is_own &= column.binding == bindings[i]; });
				if (is_own) {
					all = connect(ExpressionType::CONJUNCTION_AND, std::move(all), condition.expression->Copy());
				}
			}
			if (!all) {
				any = nullptr;
				break;
			}
			any = connect(ExpressionType::CONJUNCTION_OR, std::move(any), std::move(all));
		}
		if (any) {
			AddImplied(common, std::move(any), true);
		}
	}
	return common;
}

} // namespace

ImpliedConditions ConditionsOnChild(LogicalOperator &op, idx_t child, const ImpliedConditions &conditions) {
	ImpliedConditions copies;
	auto copy = [&](bool meets_other_rows) {
		for (auto &condition : conditions) {
			AddImplied(copies, condition.expression->Copy(), meets_other_rows || condition.meets_other_rows);
		}
	};
	switch (op.type) {
	case Op::LOGICAL_FILTER:
		LogicalFilter::SplitPredicates(op.expressions);
		copy(false);
		for (idx_t i = 0; i < op.expressions.size() && !ScanOf(*op.children[0]); i++) {
			AddImplied(copies, op.expressions[i]->Copy(), false);
		}
		break;
	case Op::LOGICAL_ORDER_BY:
		copy(false);
		break;
	case Op::LOGICAL_PROJECTION:
		return PushThrough(conditions, op.Cast<LogicalProjection>().table_index, op.expressions);
	case Op::LOGICAL_AGGREGATE_AND_GROUP_BY: {
		auto &aggregate = op.Cast<LogicalAggregate>();
		bool has_totals = aggregate.groups.empty() || aggregate.grouping_sets.size() > 1;
		return has_totals ? ImpliedConditions() : PushThrough(conditions, aggregate.group_index, aggregate.groups);
	}
	case Op::LOGICAL_COMPARISON_JOIN:
	case Op::LOGICAL_ANY_JOIN:
	case Op::LOGICAL_CROSS_PRODUCT:
		if (KeepsValuesOf(op, child)) {
			copy(true);
		}
		break;
	case Op::LOGICAL_MATERIALIZED_CTE:
		if (child == 0) {
			return ConditionsOfReaders(op, conditions);
		}
		copy(true);
		break;
	default:
		break;
	}
	return copies;
}

} // namespace lbx
