// A part is a piece of a bound plan that each holder plans for itself, as one server would plan a statement
// (ADR 0027). In the plan of the worker that asks, the scan of a sharded relation without rows stands for it. The
// operators that split.cpp then finds above that scan travel with it:
//
//   request   settings; a PartHeader; the part; what the scan reads of it; the operators above the scan; its values
//
// The values that differ between the runs of a statement come last, so that all before them is the key of a holder's
// generic plan (ADR 0052). Their size ends the request, as a u64.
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

// A constant of a part whose alias begins so stands for the value whose number follows.
constexpr const char *PART_VALUE = "part value ";
// The alias of a constant that was a call of the clock.
constexpr const char *CLOCK_VALUE = "clock value";

// By those aliases.
using PartValues = duckdb::case_insensitive_map_t<duckdb::BoundParameterData>;

struct Part {
	PartHeader header;
	string plan, values;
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
// Takes the parameters, the clock and the values of policies out of a part's comparisons, and returns them serialized.
string TakePartValues(duckdb::Binder &binder, duckdb::LogicalOperator &plan,
                      bool (*is_policy_filter)(const duckdb::LogicalOperator &));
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
// Where the values of a part's request begin.
idx_t StartOfPartValues(duckdb::MemoryStream &request);
// Until DropPart, the statement LBX_PART_SQL stands for the part in the rest of the stream. `relations` are by their
// keys. Returns its shape.
uint64_t ReceivePart(duckdb::Connection &connection, RelationCatalog &catalog, duckdb::MemoryStream &stream,
                     std::map<string, PartRelation> relations);
// Null without a part.
const PartValues *ReceivedValues(ClientContext &context);
void DropPart(duckdb::Connection &connection);
// After the dialect's bind passes, which the part has had. Returns its header if the statement has become the part.
// For a generic plan, `slot_of` gives what stands for a value.
using SlotMaker = std::function<Bound(const string &name)>;
const PartHeader *BindReceivedPart(duckdb::Binder &binder, duckdb::BoundStatement &statement, const SlotMaker &slot_of);
// After the optimizer, which would give the aggregates that send their states other functions.
void FinishReceivedPart(ClientContext &context, Plan &plan);

} // namespace lbx
