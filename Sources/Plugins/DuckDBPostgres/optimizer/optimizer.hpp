// DuckDB's optimizer rules are run from here and not by DuckDB, whose only switch for a rule is for the whole instance.
// So a rule can be kept from the plans that it gets wrong (guard_table.cpp), and one statement can do without it.
#pragma once
#include "Plugins/DuckDBScan/engine.hpp"

#include "duckdb/common/enums/optimizer_type.hpp"
#include "duckdb/optimizer/optimizer.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/planner/joinside.hpp"
#include "duckdb/planner/operator/logical_any_join.hpp"

namespace lbx {

// Once an instance. From then on Optimizer::Optimize runs the rules with their guards.
void InstallOptimizer(ClientContext &context);

// Registers an extension behind all others, but before the last steps, whose operators no extension knows. While no
// statement runs.
void AddOptimizerExtension(ClientContext &context, duckdb::OptimizerExtension extension);

// Runs one rule with its guard. Call this and not the rule's class.
void RunOptimizerRule(duckdb::Optimizer &optimizer, duckdb::OptimizerType rule,
                      unique_ptr<duckdb::LogicalOperator> &plan);

// FILTER_PUSHDOWN with its guard, for a plan that must keep its MARK joins.
void PushFiltersKeepingMarks(duckdb::Optimizer &optimizer, unique_ptr<duckdb::LogicalOperator> &plan);

// Makes hash joins of those that have an equality (residual_joins.hpp). It is the last step before a plan runs, so that
// rules and fast paths see each join as it was written.
void HashResidualJoins(ClientContext &context, unique_ptr<duckdb::LogicalOperator> &plan);
// Copies of those equalities.
vector<duckdb::JoinCondition> JoinEqualities(duckdb::LogicalAnyJoin &join);

// JOIN_FILTER_PUSHDOWN with its guard. It replaces no operator.
void AddJoinFilters(duckdb::Optimizer &optimizer, duckdb::LogicalOperator &plan);

// Must precede any use of `optimizer.rewriter`. The passes do that for the optimizer of a statement.
void GuardExpressionRewriter(duckdb::Optimizer &optimizer, duckdb::LogicalOperator &plan);

// The connection's next plans do without these rules.
void SkipOptimizerRules(ClientContext &context, std::set<duckdb::OptimizerType> rules);

// Set by the variable lbx_reference_mode: only the passes and rules run that a statement cannot do without.
bool IsReferenceMode(ClientContext &context);

} // namespace lbx
