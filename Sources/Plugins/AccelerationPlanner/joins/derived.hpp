// A derived relation is the result of a part of the statement, held as row groups while the statement runs. The kernels
// read it as they read a dataset: they aggregate it again, sort it, or look it up as a dimension.
//
//   SELECT avg(n) FROM (SELECT visit, count(*) AS n FROM hits GROUP BY 1)
//   SELECT since, count(*) FROM hits JOIN (SELECT visitor, min(day) AS since FROM hits GROUP BY 1) USING (visitor) …
//
// The operator that reads one is planned over its columns alone, and gets its instance (templates.cpp) once the rows
// are there. Nothing that depends on them is cached.
#pragma once
#include "Plugins/AccelerationBasics/plan/paths.hpp"
#include "Plugins/AccelerationBasics/plan/plan_walks.hpp"
#include "Plugins/AccelerationBasics/lookups/collector.hpp"

namespace lbx {

struct EpochAggregate;
struct JoinSearch;

// subplans.cpp

// Whether the operator has all its rows at hand before it gives the first, so that holding them costs little more.
bool HoldsRows(JoinSearch &search, duckdb::LogicalOperator &plan);
// Nothing if the statement can have no derived relation, or the subplan reads a row from outside.
std::optional<DerivedInput> Derive(JoinSearch &search, LogicalPlan &plan);
// As FindPath, to the largest result that is worth deriving.
Path FindDerivedPath(JoinSearch &search, LogicalPlan &plan);

// The subplans that one operator reads, between their removal from the plan and their return below that operator.
class DerivedInputs {
public:
	// Takes the subplan. `is_whole`: all its columns are needed, whatever the aggregate's expressions read.
	void Take(const DerivedInput &input, bool is_whole = false);
	// Puts those that `aggregate` reads below its source, and notes them in it.
	void Attach(JoinSearch &search, EpochAggregate &aggregate, duckdb::LogicalOperator &source);

private:
	struct Taken {
		idx_t number;
		LogicalPlan plan;
		bool is_whole;
	};
	vector<Taken> taken;
};

// After the optimizer. If the operator is a source with subplans below it: makes it wait for them, and returns true.
bool RunDerivedInputsFirst(duckdb::Binder &binder, LogicalPlan &plan);

// joins/unique_columns.cpp

// collector.cpp

} // namespace lbx
