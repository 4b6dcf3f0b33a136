// What the parts of stages share. Every item below is one object of DuckDB's binary serialisation.
//
//   request   settings; plan; for each input of the plan, in the order of a walk from its root: rows
//             or a part that the holder plans (parts.hpp)
//             or, for a spread dataset: settings; a per-epoch aggregate (operators/remote.cpp); its dimensions
//   answer    pieces, each: rows, then u64 rows that were scanned for them, then a u64 report
//   rows      u8 1 and a chunk, any number of times; u8 0
//
// In a plan an input stands as an empty result, the one operator that is serialised with any bindings.
// A change to any of this needs a new StageVersion (ShardMessages.swift).
#pragma once
#include "Plugins/DuckDBScan/scan.hpp"
#include "Plugins/DuckDBPostgres/functions/binding.hpp"
#include "lbx_stages.h"

#include "duckdb/common/serializer/binary_deserializer.hpp"
#include "duckdb/common/serializer/binary_serializer.hpp"
#include "duckdb/common/serializer/memory_stream.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/operator/list.hpp"
#include "duckdb/planner/operator/logical_extension_operator.hpp"
#include "Plugins/AccelerationBasics/plan/serialization.hpp"

namespace lbx {

using Plan = unique_ptr<duckdb::LogicalOperator>;

// A piece's report has these flags, and below them the nanoseconds of CPU time that it took. Earlier releases send none
// and ignore it; their last word, a number of rows, lacks the first flag.
constexpr uint64_t IS_REPORT = uint64_t(1) << 63, LACKS_DIMENSIONS = uint64_t(1) << 62;

// A failure that another plan may avoid: the answers are too large, or a worker lacks the memory or cannot read the
// stage.
struct UnfitStage final : duckdb::InvalidInputException {
	explicit UnfitStage(const string &message) : InvalidInputException(message) {}
};

struct Dispatcher final : public duckdb::OptimizerExtensionInfo {
	explicit Dispatcher(const lbx_dispatcher &calls) : calls(calls) {}
	~Dispatcher() override { calls.release(calls.context); }

	const lbx_dispatcher calls;
};

enum class RequestKind : uint8_t { PLAN, AGGREGATE, PART };

// What every shard is asked, but for the inputs' rows.
struct Stage {
	const Dispatcher *dispatcher;
	idx_t shards;
	vector<string> versions;
	string plan;
	// For EXPLAIN.
	vector<string> steps;
	string reason;
	// As in lbx_stage_request.
	vector<uint64_t> keys;
	bool is_spread = false;
	// Of a spread dataset, all that there are.
	idx_t periods = 0;
	RequestKind kind = RequestKind::PLAN;
};

// An operator of ours in the place of another, with that one's columns.
class StandIn : public duckdb::LogicalExtensionOperator {
public:
	explicit StandIn(duckdb::LogicalOperator &other) : bindings(other.GetColumnBindings()) {
		other.ResolveOperatorTypes();
		own_types = other.types;
	}
	vector<duckdb::ColumnBinding> GetColumnBindings() override { return bindings; }

protected:
	void ResolveTypes() override { types = own_types; }

private:
	vector<duckdb::ColumnBinding> bindings;
	vector<LogicalType> own_types;
};

// gather.cpp: what stands for `fragment` in the plan. Its children are to be the inputs.
Plan MakeGather(duckdb::LogicalOperator &fragment, Stage stage);
// Dispatches a stage outside a pipeline, and blocks until it is answered. `receive` may keep a chunk's vectors.
// False, with nothing received, if a holder lacks the rows of a dimension.
bool AwaitStage(ClientContext &context, const Stage &stage, duckdb::MemoryStream &request,
                const std::function<void(idx_t answer, DataChunk &)> &receive);
// For EXPLAIN.
string DescribeStage(const Stage &stage);
// split.cpp. Throws in an instance without stages.
const Dispatcher &DispatcherOf(ClientContext &context);

// pruning.cpp: the shard keys that the filters of all its scans leave. Empty if one of them may read any.
vector<uint64_t> ShardKeys(duckdb::LogicalOperator &fragment);
// The number by which a row with this key is placed.
uint64_t ShardKeyNumber(const duckdb::Value &key);
// The periods of a spread dataset in which a row may pass the filters of the scan.
vector<uint64_t> PeriodsOf(ClientContext &context, duckdb::LogicalGet &scan);
// The same for a range of the time column, and conditions whose columns are numbered as the dataset's.
vector<uint64_t> PeriodsOf(ClientContext &context, const Snapshot &dataset, int64_t low, int64_t high,
                           const vector<const duckdb::Expression *> &conditions);

// partials.cpp. The first puts an aggregate for each shard below this one, which then merges. Where that cannot be, it
// changes nothing and names the function.
string SplitAggregate(ClientContext &context, duckdb::Binder &binder, duckdb::LogicalAggregate &aggregate);
// Returns whether it has a call that sends its state.
bool ExportStates(duckdb::LogicalAggregate &partial);

// operators/interface.cpp. Whether it is one of the functions that only instances with sessions have.
bool IsPlannerFunction(const string &name);

// wire.cpp
void WriteChunk(duckdb::MemoryStream &stream, DataChunk &chunk);
void EndRows(duckdb::MemoryStream &stream);
// False at the end of the rows.
bool ReadChunk(duckdb::MemoryStream &stream, DataChunk &chunk);
void WriteSettings(duckdb::MemoryStream &stream, ClientContext &context, RequestKind kind, bool is_postgres);
// Returns what follows them. A build in the background has no limit of rows, and is no rerun.
RequestKind ApplySettings(duckdb::MemoryStream &stream, duckdb::Connection &connection, bool is_build);
// The expression as a shard will have it; null where it would not mean the same there.
unique_ptr<duckdb::Expression> Shipped(ClientContext &context, const duckdb::Expression &expression);
// now() or its like, which a part has as a value.
bool IsClockCall(const duckdb::Expression &expression);
// Whether an expression that has not had the dialect's passes can be one of a part.
bool CanShipBound(ClientContext &context, const duckdb::Expression &expression);
// For an expression that is not shipped: its innermost part that prevents it, and why.
string WhyNotShipped(ClientContext &context, const duckdb::Expression &expression,
                     bool (*can_ship)(ClientContext &, const duckdb::Expression &) = CanShip);

} // namespace lbx
