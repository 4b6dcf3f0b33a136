// A guard runs in the place of a rule. It skips the rule, hides from it what it gets wrong, or undoes that part.
#pragma once
#include "optimizer.hpp"

#include "duckdb/planner/column_binding_map.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/operator/list.hpp"
#include "Plugins/DuckDBScan/walks.hpp"

namespace lbx::optimizer {
using namespace duckdb;

using Op = LogicalOperatorType;
using Plan = unique_ptr<LogicalOperator>;

// One plan on its way through the rules.
struct Optimization {
	Optimizer &optimizer;
	Plan &plan;
	column_binding_map_t<unique_ptr<BaseStatistics>> statistics;
};

using RuleBody = void(Optimization &run);
using GuardBody = void(Optimization &run, RuleBody *rule);

// Null for a rule without a guard, and for one whose guard a test has taken out.
GuardBody *GuardOf(const string &rule);
// Throws if the switch for tests names a guard that does not exist.
void CheckGuardSwitch();

// dynamic_filters.cpp
GuardBody GuardJoinFilters, GuardTopN;
void RemoveWrongJoinFilters(LogicalOperator &plan);
// joins.cpp
GuardBody GuardDeliminator, GuardJoinElimination, GuardAntiJoinStatistics;
// Whether it divides or reads a text, which programs guard by another condition.
bool NeedsGuard(const Expression &value);
// windows.cpp
GuardBody GuardTopNWindows, GuardWindowSelfJoin, GuardWindowOperators;
// window_sinks.cpp
GuardBody GuardWindowSinks;
// counted_values.cpp
GuardBody GuardCountedValues;
// nested_marks.cpp
GuardBody GuardNestedMarks;
// expressions.cpp
GuardBody GuardVolatileGroups, GuardVolatileCTEFilters, GuardVolatileOffsets, GuardExtractedFields;
void ReplaceExpressionRules(Optimizer &optimizer, LogicalOperator &plan);

inline bool Contains(LogicalOperator &plan, std::initializer_list<Op> types) {
	return AnyOperator(plan, [&](auto &op) { return std::count(types.begin(), types.end(), op.type) > 0; });
}

inline bool HasVolatileExpression(LogicalOperator &op) {
	bool has = false;
	LogicalOperatorVisitor::EnumerateExpressions(op, [&](auto expression) { has |= (*expression)->IsVolatile(); });
	return has;
}

// A function that gives rows for each row of its input.
inline bool MultipliesRows(LogicalOperator &op) {
	return op.type == Op::LOGICAL_UNNEST || (op.type == Op::LOGICAL_GET && !op.children.empty());
}

// Null for any other operator.
inline LogicalAggregate *AggregateOf(LogicalOperator &op) {
	return op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY ? &op.Cast<LogicalAggregate>() : nullptr;
}

// Null for any other expression.
inline const ColumnBinding *BindingOf(const Expression &expression) {
	bool is_column = expression.GetExpressionClass() == ExpressionClass::BOUND_COLUMN_REF;
	return is_column ? &expression.Cast<BoundColumnRefExpression>().binding : nullptr;
}

} // namespace lbx::optimizer
