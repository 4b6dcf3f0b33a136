// A stage at a shard: the plan is read, its scans find the shard's rows, its inputs those that came with it. It is not
// optimised again, but for the filters that joins and a top-N give to scans, which a plan does not carry. A per-epoch
// aggregate needs no plan, and the caller prepares that of a part.
#include "operators.hpp"
#include "../reruns/reruns.hpp"
#include "Plugins/DuckDBPostgres/optimizer/optimizer.hpp"
#include "../stages/parts.hpp"
#include "Plugins/AccelerationBasics/plan/digest.hpp"

#include "duckdb/execution/operator/scan/physical_column_data_scan.hpp"
#include "duckdb/execution/physical_plan_generator.hpp"
#include "duckdb/main/capi/capi_internal.hpp"
#include "duckdb/main/client_config.hpp"
#include "duckdb/optimizer/optimizer.hpp"
#include "duckdb/parser/statement/logical_plan_statement.hpp"
#include "duckdb/planner/binder.hpp"

#include <thread>

struct lbx_stage {
	duckdb::Connection &connection;
	lbx::RelationCatalog &catalog;
	lbx::unique_ptr<duckdb::QueryResult> result;
	duckdb::MemoryStream piece;
	lbx::Plan plan;
	// In the place of a plan and its result. `position` is the next row of the last partial.
	lbx::shared_ptr<lbx::EpochAggregate> aggregate;
	lbx::vector<lbx::shared_ptr<lbx::Partial>> partials;
	lbx::idx_t position = 0;
	bool is_finished = false, lacks_dimensions = false;
	std::map<lbx::string, lbx::PartRelation> relations;
	// See lbx_stage_part and lbx_stage_nanos.
	lbx::string part;
	uint64_t shape = 0;
	int64_t nanos = 0;
};

namespace lbx {

using namespace duckdb;

namespace {

constexpr idx_t PIECE_BYTES = 512 << 10;

class LogicalInput final : public StandIn {
public:
	LogicalInput(LogicalOperator &empty, ClientContext &context, MemoryStream &stream)
		: StandIn(empty), rows(make_uniq<ColumnDataCollection>(BufferManager::GetBufferManager(context), empty.types)) {
		for (DataChunk chunk; ReadChunk(stream, chunk);) {
			rows->Append(chunk);
		}
		SetEstimatedCardinality(rows->Count());
	}
	PhysicalOperator &CreatePlan(ClientContext &, PhysicalPlanGenerator &planner) override {
		return planner.Make<PhysicalColumnDataScan>(types, PhysicalOperatorType::COLUMN_DATA_SCAN,
		                                            estimated_cardinality, std::move(rows));
	}

private:
	unique_ptr<ColumnDataCollection> rows;
};

void Complete(Plan &plan, ClientContext &context, MemoryStream &stream) {
	for (auto &child : plan->children) {
		Complete(child, context, stream);
	}
	if (plan->type == LogicalOperatorType::LOGICAL_EMPTY_RESULT) {
		plan = make_uniq<LogicalInput>(*plan, context, stream);
	} else if (plan->type == LogicalOperatorType::LOGICAL_GET) {
		auto &get = plan->Cast<LogicalGet>();
		auto &scan = get.bind_data->Cast<ScanBindData>();
		auto types = scan.Hold()->types;
		types.resize(scan.Hold()->OwnCount());
		if (types != get.returned_types) {
			throw InvalidInputException("LBX-5004: this shard of \"%s\" has other columns than the stage reads",
			                            scan.name);
		}
	}
}

// The plan's table indexes are another binder's.
void SkipTableIndexes(Binder &binder, LogicalOperator &plan) {
	for (auto &binding : plan.GetColumnBindings()) {
		while (binder.GenerateTableIndex() < binding.table_index) {
		}
	}
	for (auto &child : plan.children) {
		SkipTableIndexes(binder, *child);
	}
}

// Has the scan read the best row groups first, and skip those that cannot reach the top any more.
void ReplanTopN(Optimizer &optimizer, Plan &plan) {
	constexpr idx_t ROWS_MAX = 5000;
	auto &top = plan->Cast<LogicalTopN>();
	if (top.offset > 0 || top.limit > ROWS_MAX) {
		return;
	}
	auto limit = make_uniq<LogicalLimit>(BoundLimitNode::ConstantValue(int64_t(top.limit)), BoundLimitNode());
	limit->AddChild(make_uniq<LogicalOrder>(std::move(top.orders)));
	limit->children[0]->children = std::move(top.children);
	PlanLatestRows(*limit);
	plan = std::move(limit);
	RunOptimizerRule(optimizer, OptimizerType::ROW_GROUP_PRUNER, plan);
	RunOptimizerRule(optimizer, OptimizerType::TOP_N, plan);
}

Plan ReadPlan(ClientContext &context, MemoryStream &stream) {
	auto plan = ReadObject<LogicalOperator>(stream, context);
	Complete(plan, context, stream);
	if (plan->type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY) {
		ExportStates(plan->Cast<LogicalAggregate>());
	}
	auto binder = Binder::CreateBinder(context);
	Optimizer optimizer(*binder, context);
	GuardExpressionRewriter(optimizer, *plan);
	if (plan->type == LogicalOperatorType::LOGICAL_TOP_N) {
		ReplanTopN(optimizer, plan);
	}
	if (auto state = FactsState::Of(context); state && state->admit && IsPartial(*plan)) {
		SkipTableIndexes(*binder, *plan);
		state->facts = make_uniq<QueryFacts>();
		match_stage(optimizer, plan, *state);
	}
	AddJoinFilters(optimizer, *plan);
	plan->ResolveOperatorTypes();
	return plan;
}

void StartPart(lbx_stage &stage, MemoryStream &stream) {
	DigestWriter digest;
	auto bytes = const_char_ptr_cast(stream.GetData());
	auto start = StartOfPartValues(stream);
	string values(bytes + start, stream.GetCapacity() - start - sizeof(uint64_t));
	digest.Add(string(bytes, start));
	for (auto &[name, relation] : stage.relations) {
		digest.Add(relation.rows ? relation.rows->serial : 0);
	}
	stage.part = digest.Finish()->Text() + (values.empty() ? "" : " " + DigestWriter().Add(values).Finish()->Text());
	stage.connection.context->RunFunctionInTransaction(
		[&] { stage.shape = ReceivePart(stage.connection, stage.catalog, stream, stage.relations); });
}

// DuckDB would spin while its workers have the last tasks.
void WaitForWorkers(int64_t idle_micros) {
	constexpr int64_t PAUSE_MICROS_MAX = 1000;
	std::this_thread::sleep_for(std::chrono::microseconds(MinValue(1 + idle_micros / 8, PAUSE_MICROS_MAX)));
}

void BindShards(lbx_stage &stage) {
	auto shards = stage.connection.context->registered_state->GetOrCreate<StageShards>(StageShards::KEY);
	for (auto &[name, relation] : stage.relations) {
		shards->entries[name] = stage.catalog.Unpublished(name, relation.rows);
	}
}

// Adds the next chunk of the answer to the piece. False at the end, and after an error.
bool AddChunk(lbx_stage &stage) {
	if (stage.result) {
		auto chunk = stage.result->Fetch();
		if (!chunk || chunk->size() == 0) {
			return false;
		}
		WriteChunk(stage.piece, *chunk);
		return true;
	}
	for (; !stage.partials.empty(); stage.partials.pop_back(), stage.position = 0) {
		auto &rows = stage.partials.back()->rows;
		if (auto count = MinValue<idx_t>(rows.size() - stage.position, STANDARD_VECTOR_SIZE)) {
			DataChunk chunk;
			for (auto &column : rows.data) {
				chunk.data.emplace_back(column, stage.position, stage.position + count);
			}
			chunk.SetCardinality(count);
			WriteChunk(stage.piece, chunk);
			stage.position += count;
			return true;
		}
	}
	return false;
}

char *Guarded(lbx_stage &stage, const std::function<void()> &body) {
	try {
		TimedWork timed(*stage.connection.context);
		body();
		return stage.result && stage.result->HasError() ? CopyMessage(stage.result->GetError()) : nullptr;
	} catch (const std::exception &failure) {
		ErrorData error(failure);
		error.ConvertErrorToJSON();
		return CopyMessage(error.Message());
	}
}

} // namespace
} // namespace lbx

using namespace lbx;

lbx_stage *lbx_stage_make(duckdb_connection connection, lbx_catalog *catalog) {
	return new lbx_stage{*reinterpret_cast<Connection *>(connection), *catalog->catalog, nullptr,
	                     MemoryStream(Allocator::DefaultAllocator())};
}

void lbx_stage_bind(lbx_stage *stage, const char *name, const char *listed_name, const lbx_snapshot *snapshot) {
	stage->relations[name] = {listed_name, snapshot ? snapshot->snapshot : nullptr};
}

char *lbx_stage_start(lbx_stage *stage, const uint8_t *request, size_t size) {
	return Guarded(*stage, [&] {
		auto &context = *stage->connection.context;
		MemoryStream stream(const_cast<uint8_t *>(request), size);
		bool is_build = !stage->relations.empty() && !stage->relations.begin()->second.rows;
		auto kind = ApplySettings(stream, stage->connection, is_build);
		ClientConfig::GetConfig(context).enable_optimizer = kind == RequestKind::PART;
		if (kind == RequestKind::PART) {
			return StartPart(*stage, stream);
		}
		BindShards(*stage);
		context.RunFunctionInTransaction([&] {
			if (kind == RequestKind::PLAN) {
				stage->plan = ReadPlan(context, stream);
				HashResidualJoins(context, stage->plan);
				return;
			}
			auto &entry = *context.registered_state->Get<StageShards>(StageShards::KEY)->entries.begin()->second;
			stage->aggregate = ReadAggregate(context, stream, entry.relation.snapshot);
			stage->lacks_dimensions = !stage->aggregate;
			if (auto state = FactsState::Of(context); state && stage->aggregate) {
				state->facts = make_uniq<QueryFacts>();
				state->facts->aggregates.push_back(stage->aggregate);
			}
		});
	});
}

char *lbx_stage_execute(lbx_stage *stage) {
	return stage->lacks_dimensions ? nullptr : Guarded(*stage, [&] {
		if (auto &context = *stage->connection.context; stage->aggregate) {
			ScanBudget::Of(context)->QueryBegin(context);
			context.RunFunctionInTransaction([&] { stage->partials = ComputePartials(context, stage->aggregate); });
			return;
		}
		auto statement = make_uniq<LogicalPlanStatement>(std::move(stage->plan));
		stage->result = stage->connection.context->Query(std::move(statement), QueryResultOutputType::ALLOW_STREAMING);
	});
}

const char *lbx_stage_part(const lbx_stage *stage, uint64_t *shape) {
	*shape = stage->shape;
	return stage->part.empty() ? nullptr : stage->part.c_str();
}

char *lbx_stage_execute_part(lbx_stage *stage, duckdb_prepared_statement plan) {
	return Guarded(*stage, [&] {
		duckdb_result result{};
		lbx_prepared_execute(plan, true, WaitForWorkers, &result);
		std::unique_ptr<DuckDBResultData> data(static_cast<DuckDBResultData *>(result.internal_data));
		if (!data) {
			throw InternalException("a part has no result");
		}
		stage->result = std::move(data->result);
	});
}

int64_t lbx_stage_nanos(const lbx_stage *stage) {
	return stage->nanos;
}

char *lbx_stage_next(lbx_stage *stage, const uint8_t **bytes, size_t *size) {
	*size = 0;
	return stage->is_finished ? nullptr : Guarded(*stage, [&] {
		stage->piece.Rewind();
		bool has_more = true;
		while (has_more && stage->piece.GetPosition() < PIECE_BYTES) {
			has_more = AddChunk(*stage);
		}
		if (stage->result && stage->result->HasError()) {
			return;
		}
		if (!has_more) {
			stage->result = nullptr;
			stage->is_finished = true;
		}
		EndRows(stage->piece);
		auto budget = has_more ? nullptr : ScanBudget::Of(*stage->connection.context);
		stage->piece.Write<uint64_t>(budget ? budget->Spent() : 0);
		auto flags = IS_REPORT | (stage->lacks_dimensions ? LACKS_DIMENSIONS : 0);
		auto nanos = TakeTaskNanos(*stage->connection.context);
		stage->nanos += nanos;
		stage->piece.Write<uint64_t>(flags | nanos);
		*bytes = stage->piece.GetData();
		*size = stage->piece.GetPosition();
	});
}

bool lbx_stage_is_finished(const lbx_stage *stage) {
	return stage->is_finished;
}

void lbx_stage_release(lbx_stage *stage) {
	auto &states = *stage->connection.context->registered_state;
	// The connection may be kept, and must not keep the rows. They go after what reads them.
	auto shards = states.Get<StageShards>(StageShards::KEY);
	states.Remove(StageShards::KEY);
	DropPart(stage->connection);
	delete stage;
}
