// A part is a piece of a bound plan that each holder plans for itself, as one server would plan a statement
// (ADR 0027). In the plan of the worker that asks, the scan of a sharded relation without rows stands for it. The
// operators that split.cpp then finds above that scan travel with it:
//
//   request   settings; a PartHeader; the part; what the scan reads of it; the operators above the scan
#pragma once
#include "Plugins/AccelerationBasics/facts/facts.hpp"
#include "stages.hpp"

namespace lbx {

struct PartHeader {
	// Of the relations, by the numbers that the part's scans have: their keys, and whether a row policy hides rows.
	vector<string> relations;
	vector<uint8_t> are_restricted;
	bool is_trusted = false;
	// See QueryFacts and FactsState.
	vector<idx_t> trusted_tables;
	vector<string> disabled_rewrites;
	// No operator of the request has a larger table index.
	idx_t last_table = 0;
	// Equal for statements that differ only in their constants.
	uint64_t shape = 0;

	void Serialize(duckdb::Serializer &writer) const;
	static unique_ptr<PartHeader> Deserialize(duckdb::Deserializer &reader);
};

struct Part {
	PartHeader header;
	string plan;
	// As in Stage. The versions include those of replicas.
	vector<string> versions, steps;
	vector<uint64_t> keys;
	bool is_spread = false;
	idx_t periods = 0;
};

// parts.cpp, at the worker that asks.
// The scan for a part whose rows have these facts. It is valid until ForgetParts.
Plan MakePartScan(duckdb::Binder &binder, RelationCatalog &catalog, Part part, const shared_ptr<Snapshot> &facts);
void ForgetParts(ClientContext &context);
// Null for any other operator.
const Part *PartOf(ClientContext &context, duckdb::LogicalOperator &op);
// Fills in the stage for a chain of operators above such a scan, and takes the scan out of it.
void WritePartStage(duckdb::Binder &binder, Plan &chain, Stage &stage);
// As DatasetName.key.
string RelationKey(const ScanBindData &scan);
// A hash of the operators and calls, without the constants.
uint64_t ShapeHash(duckdb::LogicalOperator &plan);

// bound_plans.cpp. DuckDB cannot serialize a correlated subquery that is still whole.
using ScanWriter = std::function<uint32_t(duckdb::LogicalGet &)>;
using ScanReader = std::function<RelationEntry &(uint32_t)>;
// `number_of` gives each scan the number of its relation, and `entry_of` the relation for it.
void WriteBoundPlan(duckdb::MemoryStream &stream, duckdb::LogicalOperator &plan, const ScanWriter &number_of);
Plan ReadBoundPlan(duckdb::MemoryStream &stream, ClientContext &context, const ScanReader &entry_of);

// received_part.cpp, at a holder.
struct PartRelation {
	// In the holder's catalog.
	string listed_name;
	// Null for those that the catalog has now.
	shared_ptr<Snapshot> rows;
};
// Until DropPart, the statement LBX_PART_SQL stands for the part in the rest of the stream. `relations` are by their
// keys. Returns its shape.
uint64_t ReceivePart(duckdb::Connection &connection, RelationCatalog &catalog, duckdb::MemoryStream &stream,
                     std::map<string, PartRelation> relations);
void DropPart(duckdb::Connection &connection);
// After the dialect's bind passes, which the part has had. Returns its header if the statement has become the part.
const PartHeader *BindReceivedPart(duckdb::Binder &binder, duckdb::BoundStatement &statement);
// After the optimizer, which would give the aggregates that send their states other functions.
void FinishReceivedPart(ClientContext &context, Plan &plan);

} // namespace lbx
