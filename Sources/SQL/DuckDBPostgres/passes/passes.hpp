// The passes that give a bound plan PostgreSQL's meaning. passes.cpp has their order.
#pragma once
#include "Query/DuckDBScan/engine.hpp"

#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/planner/planner_extension.hpp"

namespace lbx {

using BindPass = void(duckdb::PlannerExtensionInput &input, duckdb::BoundStatement &statement);
using PlanPass = void(duckdb::OptimizerExtensionInput &input, duckdb::unique_ptr<duckdb::LogicalOperator> &plan);

BindPass ApplyRowPolicies;
BindPass ReplaceRightJoins;
BindPass PlanCorrelatedSubqueries;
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
PlanPass JoinOpenRanges;
PlanPass PlaceCopyBarriers;
PlanPass OrderSideEffects;
PlanPass KeyNestedBounds;
PlanPass PackSummedNumerics;
PlanPass ShareJsonPaths;
PlanPass ExpandListsForShards;

// Whether parts of the plan will be sent to other workers.
bool ReadsShards(duckdb::LogicalOperator &plan);

class Functions;
void AddCopyBarrier(Functions &functions);
void RegisterPasses(ClientContext &context);

} // namespace lbx
