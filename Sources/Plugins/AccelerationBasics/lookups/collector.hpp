// The rows of derived relations, which a statement holds while it runs.
#pragma once
#include "../facts/facts.hpp"

namespace lbx {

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
