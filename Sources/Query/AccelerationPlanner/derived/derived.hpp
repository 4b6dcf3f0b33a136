// A derived relation is the result of a part of the statement, held as row groups while the statement runs. The kernels
// read it as they read a dataset: they aggregate it again, sort it, or look it up as a dimension.
//
//   SELECT avg(n) FROM (SELECT visit, count(*) AS n FROM hits GROUP BY 1)
//   SELECT since, count(*) FROM hits JOIN (SELECT visitor, min(day) AS since FROM hits GROUP BY 1) USING (visitor) …
//
// The operator that reads one is planned over its columns alone, and gets its instance (templates.cpp) once the rows
// are there. Nothing that depends on them is cached.
#pragma once
#include "../aggregates/paths.hpp"
#include "../normal_form/plan_walks.hpp"

namespace lbx {

struct EpochAggregate;
struct JoinSearch;

// What questions about a part of the plan need to know of the rest.
struct PlanKnowledge {
	explicit PlanKnowledge(ClientContext &context) : context(context) {}
	// Anew, after operators may have moved.
	void NoteItems(duckdb::LogicalOperator &plan);

	ClientContext &context;
	// The WITH items by their indexes; and the rows of their definitions.
	std::map<idx_t, duckdb::LogicalOperator *> items;
	std::map<duckdb::LogicalOperator *, idx_t> item_rows;
	// The table indexes of ordered rows, each with a key of its rows or none.
	std::map<idx_t, vector<duckdb::ColumnBinding>> ordered;
	// Comparisons of a window function's result. Rows that fail one are dropped further up.
	vector<Bound> rank_conditions;
	// By a snapshot's serial and a column.
	std::map<std::pair<uint64_t, column_t>, bool> proven_keys;
};

// Memory that is held outside DuckDB's buffers, and counts against its limit. One thread adds to it.
class Reservation {
public:
	explicit Reservation(ClientContext &context);
	Reservation(const Reservation &) = delete;
	~Reservation();
	void Add(idx_t bytes);
	idx_t Bytes() const { return reserved; }

private:
	duckdb::BufferManager &memory;
	idx_t reserved = 0;
};

// A part of the plan whose rows are to become a derived relation.
struct DerivedInput {
	// Unique in the statement.
	idx_t number;
	LogicalPlan *plan;
	// Its columns, and at most how many rows it has.
	shared_ptr<Snapshot> columns;
};

// subplans.cpp

// From the sizes of its relations. A join may give more.
idx_t RowsAtMost(PlanKnowledge &search, duckdb::LogicalOperator &plan);
// Whether the operator has all its rows at hand before it gives the first, so that holding them costs little more.
bool HoldsRows(JoinSearch &search, duckdb::LogicalOperator &plan);
// Whether its operators, or a proven key of a dataset, guarantee that no two rows agree in these columns.
bool IsUnique(PlanKnowledge &search, duckdb::LogicalOperator &plan, const vector<duckdb::ColumnBinding> &columns);
// Nothing if the statement can have no derived relation, or the subplan reads a row from outside.
std::optional<DerivedInput> Derive(JoinSearch &search, LogicalPlan &plan);
// As FindPath, to the largest result that is worth deriving.
Path FindDerivedPath(JoinSearch &search, LogicalPlan &plan);

// Whether its value depends on a derived relation.
bool ReadsDerived(const Expression &expression);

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

// After the optimizer. Makes each source wait for the subplans below it.
void RunDerivedInputsFirst(duckdb::Binder &binder, LogicalPlan &plan);
duckdb::TableFunction EstimateFunction();

// joins/unique_columns.cpp

// The rows of a scan, if a plan may be fitted to them: a dataset that is wholly here, and of which no policy hides any.
shared_ptr<Snapshot> ReadableRows(ClientContext &context, duckdb::LogicalOperator &scan);
// Whether each of those rows has its own value in the relation's column, and none NULL.
bool IsProvenKey(PlanKnowledge &plans, duckdb::LogicalGet &scan, column_t column);

// collector.cpp

// An aggregate that keeps the `wanted` columns of the subplan's rows for the statement.
LogicalPlan MakeCollector(duckdb::Binder &binder, idx_t number, LogicalPlan plan, const std::set<column_t> &wanted);
duckdb::AggregateFunction CollectorCatalogFunction();
// What a collector has left.
shared_ptr<Snapshot> TakeDerivedRows(ClientContext &context, idx_t number);

struct HeldRows {
	shared_ptr<Snapshot> rows;
	idx_t bytes = 0;
};
// The chunks that `next` gives until it returns false. They may outlive the instance, so the caller counts their bytes.
HeldRows HoldRows(ClientContext &context, const vector<LogicalType> &types,
                  const std::function<bool(DataChunk &)> &next);

} // namespace lbx
