// What the steps of the pass "effects" share. effects.cpp has their order.
#pragma once
#include "../functions/binding.hpp"
#include "Plugins/DuckDBScan/replay.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/planner/binder.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/operator/list.hpp"

namespace lbx {

using OwnedPlan = unique_ptr<duckdb::LogicalOperator>;

// lbx_let(arguments…): the body reads its arguments by their numbers. The optimizer does not look into it.
struct LetState final : public duckdb::FunctionLocalState {
	LetState(ClientContext &context, const duckdb::Expression &body) : executor(context, body) {}

	duckdb::ExpressionExecutor executor;
	// Rows so far, where the body is a condition below a LIMIT.
	idx_t passed = 0;
	idx_t rejected = 0;
};
// `run` evaluates the body; without one, for a whole chunk at once.
Bound Let(vector<Bound> arguments, Bound body, duckdb::scalar_function_t run = nullptr);

bool HasCall(const duckdb::Expression &expression, bool (*is_wanted)(const ScalarFunction &));
// Whether it has a call that may change something: of a sequence, a lock or a volatile routine.
bool HasEffect(const Bound &expression);
// The same of one call, without its arguments.
bool MayWrite(const duckdb::BoundFunctionExpression &call);
bool HasEffects(const duckdb::LogicalOperator &plan);
void VisitColumns(Bound &expression, const std::function<void(Bound &)> &visit);
void DrawOnce(Bound &expression);

// Puts `parent` in the place of `plan`, which becomes its child.
void PutAbove(OwnedPlan &plan, OwnedPlan parent);
// Appends a column to a projection, and gives a reference to it.
Bound AddColumn(duckdb::LogicalProjection &projection, Bound value);
// Gives a projection a new number. The result, still without a child, shows its columns under the old one.
OwnedPlan Renumber(duckdb::LogicalProjection &projection, duckdb::Binder &binder);
// OFFSET 0: the optimizer moves no filter below it.
OwnedPlan FilterBarrier();
// Whether LIMIT and OFFSET are constants or parameters.
bool IsFixedLimit(duckdb::LogicalOperator &plan);

// row_order.cpp
void StopFiltersAtLimit(duckdb::LogicalOperator &plan, duckdb::Binder &binder);
void CallSequencesByRow(duckdb::LogicalOperator &plan, duckdb::Binder &binder);
// kept_calls.cpp
void SinkLimits(OwnedPlan &plan);
void KeepCalls(duckdb::LogicalOperator &plan, duckdb::Binder &binder);
// row_inputs.cpp
void SplitAtRowInputs(duckdb::LogicalOperator &root, duckdb::Binder &binder);

} // namespace lbx
