// The passes that give a bound plan PostgreSQL's meaning. passes.cpp has their order.
#pragma once
#include "Plugins/DuckDBScan/engine.hpp"

#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/planner/planner_extension.hpp"

namespace lbx {

using BindPass = void(duckdb::PlannerExtensionInput &input, duckdb::BoundStatement &statement);
using PlanPass = void(duckdb::OptimizerExtensionInput &input, duckdb::unique_ptr<duckdb::LogicalOperator> &plan);

BindPass ApplyRowPolicies;
BindPass ReplaceRightJoins;
BindPass KeepSeriesOrder;
BindPass PlanCorrelatedSubqueries;
PlanPass SeedSamples;
PlanPass RejectLostDigits;
PlanPass UseGinTerms;
PlanPass SearchJsonTexts;
PlanPass CompareBySortKeys;
PlanPass RewriteTruncatedComparisons;
PlanPass CastZonedTexts;
PlanPass ComputeBucketsAsIntegers;
PlanPass AvoidCalendarCalls;
PlanPass UseNativeWideDecimals;
PlanPass GuardRowPolicies;
PlanPass CompareEnumLabels;
PlanPass DistinguishEqualConstants;
PlanPass KeepGuardOrder;
PlanPass KeepRowOrder;
PlanPass FactorDisjunctions;
PlanPass GuardCoalesce;
PlanPass PlaceCopyBarriers;
PlanPass OrderSideEffects;
PlanPass KeyNestedBounds;
PlanPass PackSummedNumerics;
PlanPass ShareJsonPaths;

// Whether it gathers its values as they come, like array_agg without ORDER BY.
bool TakesRowsInOrder(const duckdb::BoundAggregateExpression &call);
// Whether parts of the plan will be sent to other workers.
bool ReadsShards(duckdb::LogicalOperator &plan);

class Functions;
void AddCopyBarrier(Functions &functions);
void RegisterPasses(ClientContext &context);
// For a plan whose expressions were moved or folded after the passes. It runs the guards that look at several
// expressions together. Those that look at one are rules of the expression rewriter, and see whatever reaches that.
void RepeatGuards(duckdb::Optimizer &optimizer, unique_ptr<duckdb::LogicalOperator> &plan);
// DuckDB's expression rewriter with its guards, for conditions that have got their constants after the passes.
void SimplifyConditions(ClientContext &context, vector<unique_ptr<duckdb::Expression>> &conditions);
// Makes RewriteTruncatedComparisons the rewriter's first rule, unless it is.
void GuardTruncations(duckdb::Optimizer &optimizer);

} // namespace lbx
