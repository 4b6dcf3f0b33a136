#include "scan.hpp"
#include "rerun.hpp"
#include "layers.hpp"
#include "lbx_facts.h"
#include "named.hpp"
#include "replay.hpp"
#include "scan_keys.hpp"
#include "scanning_session.hpp"

#include "connection.hpp"

#include "duckdb/common/serializer/deserializer.hpp"
#include "duckdb/common/serializer/serializer.hpp"
#include "duckdb/parser/parsed_data/parse_info.hpp"
#include "duckdb/planner/expression/bound_between_expression.hpp"
#include "duckdb/planner/operator/logical_get.hpp"

namespace lbx {

using namespace duckdb;

// 1. Bind data

ScanBindData::ScanBindData(RelationEntry &entry)
	: snapshot(entry.relation.snapshot), rows(entry.relation.rows), live(entry.relation.live),
	  is_virtual(entry.relation.rows != nullptr), entry(&entry), catalog(entry.catalog.GetName()),
	  schema(entry.schema.name), name(entry.name), is_restricted(entry.is_restricted) {
	if (entry.relation.live) {
		facts = entry.relation.live->Facts();
		facts_version = facts->statistics_version;
	}
}

unique_ptr<FunctionData> ScanBindData::Copy() const {
	auto result = make_uniq<ScanBindData>(*entry);
	result->facts = facts;
	result->facts_version = facts_version;
	result->order = order ? make_uniq<RowGroupOrderOptions>(*order) : nullptr;
	// A copy may end up below other conditions.
	result->keys = keys ? make_shared_ptr<ScanKeys>() : nullptr;
	return std::move(result);
}

bool ScanBindData::Equals(const FunctionData &other_p) const {
	auto &other = other_p.Cast<ScanBindData>();
	return entry == other.entry && !order && !other.order;
}

[[noreturn]] static void ThrowReplan(const string &name) {
	throw BinderException("lbx:replan relation \"%s\" was replaced after the statement was planned", name);
}

shared_ptr<Snapshot> ScanBindData::Hold() const {
	auto held = snapshot.lock();
	if (!held) {
		ThrowReplan(name);
	}
	return held;
}

// 2. Start

shared_ptr<Snapshot> ScanBindData::Known() const {
	return facts ? facts : is_virtual ? nullptr : Hold();
}

bool ScanBindData::IsAccelerated() const {
	auto known = facts ? facts : snapshot.lock();
	return known && !known->dataset.id.empty() && (!facts || facts->RowCount() >= LBX_ACCELERATED_TABLE_ROWS_MIN);
}

bool ScanBindData::IsTimeColumn(column_t column) const {
	if (!IsAccelerated()) {
		return false;
	}
	return facts ? column < facts->ColumnCount() && facts->types[column].IsTemporal()
	             : Hold()->dataset.time_column == column;
}

static shared_ptr<Snapshot> Materialize(const ScanBindData &bind) {
	auto rows = bind.rows.lock();
	if (!rows) {
		ThrowReplan(bind.name);
	}
	char *error = nullptr;
	auto made = rows->materialize(rows->context, &error);
	if (!made) {
		string message = error ? error : "rows of a relation could not be made";
		free(error);
		throw InvalidInputException("%s", message);
	}
	auto result = std::move(made->snapshot);
	delete made;
	return result;
}

shared_ptr<Snapshot> ScanBindData::Rows(ClientContext &context) const {
	if (is_virtual) {
		ScanningSession reader(ConnectionState::Of(context)->session);
		return Materialize(*this);
	}
	if (!facts) {
		return Hold();
	}
	auto source = live.lock();
	if (!source) {
		ThrowReplan(name);
	}
	auto result = ScanContext::Of(context)->Scan(source);
	if (result->statistics_version > facts_version) {
		ThrowReplan(name);
	}
	return result;
}

// Of a sparse snapshot, whose few rows are fetched as those of an automatic index are.
static FoundRows ListVisibleRows(const Snapshot &rows) {
	FoundRows found;
	for (idx_t group = 0; group < rows.GroupCount(); group++) {
		auto &own = rows.Group(group);
		auto &listed = found[group];
		for (idx_t first = 0; first < own.rows; first += 64) {
			for (auto word = own.visible ? own.visible[first / 64] : UINT64_MAX; word != 0; word &= word - 1) {
				if (auto row = first + idx_t(__builtin_ctzll(word)); row < own.rows) {
					listed.push_back(uint32_t(row));
				}
			}
		}
	}
	return found;
}

// Key sets come first. Pushed filters may find the rows of the other groups, also among the selections of other tiles.
static FoundRows FindByAutomaticIndexes(ClientContext &context, const ScanBindData &bind, ScanGlobalState &state) {
	auto found = state.conditions->FindByIndex(context, state.snapshot, state.groups);
	if (auto filters = state.conditions->Filters(); filters && found.size() < state.groups.size()) {
		vector<idx_t> others;
		std::copy_if(state.groups.begin(), state.groups.end(), std::back_inserter(others),
		             [&](idx_t group) { return !found.count(group); });
		found.merge(Layers::Get().find_rows_by_index(context, bind, state.snapshot, state.columns, *filters, others));
	}
	return found;
}

static unique_ptr<GlobalTableFunctionState> InitGlobal(ClientContext &context, TableFunctionInitInput &input) {
	auto &bind = input.bind_data->Cast<ScanBindData>();
	auto state = make_uniq<ScanGlobalState>();
	auto &conditions = state->conditions.emplace(context, bind, input.column_ids, input.filters);
	auto found = FindByKeys(context, bind, input.column_ids, conditions);
	state->snapshot = found ? found : bind.Rows(context);
	if (state->snapshot->sharding) {
		throw InvalidInputException("LBX-5005: the rows of \"%s\" are on other workers, and this statement has no stages", bind.name);
	}
	state->budget = bind.is_virtual ? nullptr : ScanBudget::Of(context);
	state->columns = input.column_ids;
	state->allowance = IsGeneric(bind) ? RowAllowance::Of(context) : nullptr;
	state->is_newest_first = bind.order && bind.order->order_type == OrderType::DESCENDING &&
	                         bind.IsTimeColumn(bind.order->column_idx.GetPrimaryIndex());
	if (input.projection_ids.empty()) {
		for (idx_t i = 0; i < input.column_ids.size(); i++) {
			state->outputs.push_back(i);
		}
	} else {
		state->outputs = input.projection_ids;
	}
	for (auto group : ScanOrder(*state->snapshot, bind)) {
		if (conditions.MayPass(*state->snapshot, group)) {
			state->groups.push_back(group);
		}
	}
	state->found_rows =
		state->snapshot->is_sparse ? ListVisibleRows(*state->snapshot) : FindByAutomaticIndexes(context, bind, *state);
	if (found) {
		conditions.NoteDeclaredIndex();
	}
	if (auto replay = state->groups.size() > 1 ? Replay::Of(context) : nullptr) {
		state->is_serial = !replay->AllowsThreads();
	}
	idx_t listed = 0;
	for (auto &[group, rows] : state->found_rows) {
		listed += rows.size();
	}
	// Waking another thread takes longer than fetching so few rows.
	bool is_short = state->found_rows.size() >= state->groups.size() && listed <= LBX_ROW_GROUP_ROWS / 8;
	state->is_serial |= is_short || IsRerun(context);
	return std::move(state);
}

static unique_ptr<LocalTableFunctionState> InitLocal(ExecutionContext &context, TableFunctionInitInput &input,
                                                     GlobalTableFunctionState *global) {
	auto &shared = global->Cast<ScanGlobalState>();
	auto state = make_uniq<ScanLocalState>();
	state->predicates.Initialize(context.client, shared.columns, shared.conditions->Filters());
	for (auto &membership : shared.conditions->memberships) {
		state->predicates.Add(membership);
	}
	return std::move(state);
}

// 3. Scan

// Takes the next row group that may have rows to give; false when there is none.
static bool NextGroup(ClientContext &context, ScanGlobalState &shared, ScanLocalState &local) {
	local.in_group = false;
	for (;;) {
		if (context.interrupted) {
			throw InterruptException();
		}
		auto ordinal = shared.next.fetch_add(1);
		if (ordinal >= shared.groups.size()) {
			return false;
		}
		local.ordinal = ordinal;
		local.group = shared.groups[ordinal];
		if (shared.snapshot->IsAbsent(local.group) && !shared.conditions->MayPass(*shared.snapshot, local.group)) {
			continue;
		}
		auto found = shared.found_rows.find(local.group);
		local.listed = found == shared.found_rows.end() ? nullptr : &found->second;
		if (local.listed && local.listed->empty()) {
			continue;
		}
		// The timer that stops a rerun does not see the memory of the workers that run its stages.
		if (shared.is_serial && IsRerun(context) && IsMemoryShort(context)) {
			throw InterruptException();
		}
		shared.snapshot->Verify(local.group, shared.columns);
		// The filters of a Top-N move while the scan runs: the zone map is asked again here.
		if (!local.predicates.Enter(context, *shared.snapshot, local.group, local.listed)) {
			continue;
		}
		local.rows = local.listed ? local.listed->size() : shared.snapshot->Group(local.group).rows;
		local.visible = shared.snapshot->Group(local.group).visible;
		local.position = 0;
		local.pending = 0;
		// An automatic index has counted the rows that it found.
		if (shared.budget && shared.snapshot->is_sparse) {
			shared.budget->Note(local.rows);
		} else if (shared.budget && !local.listed) {
			shared.conditions->awaits_index ? shared.budget->Note(local.rows) : shared.budget->Spend(local.rows);
			if (shared.allowance) {
				shared.allowance->Spend(local.rows);
			}
		}
		local.in_group = true;
		shared.groups_read++;
		shared.rows_read += local.rows;
		local.rows_read += local.rows;
		return true;
	}
}

static void Emit(const ScanGlobalState &shared, const ScanLocalState &local, const Slice &slice, DataChunk &output) {
	for (idx_t i = 0; i < shared.outputs.size(); i++) {
		Decode(*shared.snapshot, local.group, shared.columns[shared.outputs[i]], slice, output.data[i]);
	}
	output.SetCardinality(slice.count);
}

// Hands over the oldest selected rows.
static void EmitPending(const ScanGlobalState &shared, ScanLocalState &local, DataChunk &output) {
	auto count = MinValue<idx_t>(local.pending, STANDARD_VECTOR_SIZE);
	Emit(shared, local, Slice {0, local.selected, count}, output);
	local.pending -= count;
	std::move(local.selected + count, local.selected + count + local.pending, local.selected);
}

// 3a. Rows that the snapshot does not see. `start` is a multiple of 64, and bits past the group's rows may be anything.

static idx_t CountHidden(const uint64_t *visible, idx_t start, idx_t count) {
	idx_t seen = 0;
	auto words = visible + start / 64;
	for (idx_t i = 0; i < count / 64; i++) {
		seen += idx_t(__builtin_popcountll(words[i]));
	}
	if (count % 64 != 0) {
		seen += idx_t(__builtin_popcountll(words[count / 64] & ((uint64_t(1) << (count % 64)) - 1)));
	}
	return count - seen;
}

static idx_t SelectVisible(const uint64_t *visible, idx_t start, idx_t count, sel_t *selected) {
	idx_t found = 0;
	for (idx_t base = start; base < start + count; base += 64) {
		auto word = visible[base / 64];
		auto last = MinValue<idx_t>(64, start + count - base);
		if (last < 64) {
			word &= (uint64_t(1) << last) - 1;
		}
		for (; word != 0; word &= word - 1) {
			selected[found++] = sel_t(base + idx_t(__builtin_ctzll(word)));
		}
	}
	return found;
}

// Fills `output` from the current group; leaves it empty when the group has no more rows to give.
static void ScanGroup(ScanGlobalState &shared, ScanLocalState &local, DataChunk &output) {
	while (local.listed && local.position < local.rows && local.pending < ScanLocalState::ENOUGH) {
		auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, local.rows - local.position);
		auto target = local.selected + local.pending;
		std::copy_n(local.listed->data() + local.position, count, target);
		local.pending += local.predicates.SelectAmong(*shared.snapshot, local.group, target, count);
		local.position += count;
	}
	while (local.position < local.rows && local.pending < ScanLocalState::ENOUGH) {
		auto last = (local.rows - local.position - 1) / STANDARD_VECTOR_SIZE * STANDARD_VECTOR_SIZE;
		auto start = shared.is_newest_first ? last : local.position;
		auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, local.rows - start);
		auto hidden = local.visible ? CountHidden(local.visible, start, count) : 0;
		auto target = local.selected + local.pending;
		idx_t found = count;
		if (hidden == count) {
			found = 0;
		} else if (local.predicates.AlwaysTrue()) {
			if (hidden == 0 && local.pending > 0) {
				break; // what was gathered first: this vector goes as it is
			}
			if (hidden > 0) {
				found = SelectVisible(local.visible, start, count, target);
			}
		} else {
			found = local.predicates.Select(*shared.snapshot, local.group, start, count, hidden > 0 ? local.visible : nullptr, target);
		}
		local.position += count;
		shared.rows_hidden += hidden;
		if (found == count && local.pending == 0) {
			return Emit(shared, local, Slice {start, nullptr, count}, output);
		}
		local.pending += found;
	}
	if (local.pending > 0) {
		EmitPending(shared, local, output);
	}
}

static void Scan(ClientContext &context, TableFunctionInput &input, DataChunk &output) {
	auto &shared = input.global_state->Cast<ScanGlobalState>();
	auto &local = input.local_state->Cast<ScanLocalState>();
	for (;;) {
		if (local.in_group) {
			ScanGroup(shared, local, output);
			shared.snapshot->CheckMemory(local.group);
			if (shared.budget && !local.listed && shared.conditions->awaits_index) {
				shared.budget->SpendNoted(output.size());
			}
			if (shared.allowance) {
				shared.allowance->Spend(output.size() * RowAllowance::EMITTED_ROW_COST);
			}
			if (output.size() > 0) {
				return;
			}
		}
		if (!NextGroup(context, shared, local)) {
			output.SetCardinality(0);
			return;
		}
	}
}

// 4. What planning and profiling ask

static unique_ptr<BaseStatistics> Statistics(ClientContext &context, TableFunctionGetStatisticsInput &input) {
	auto &bind = input.bind_data->Cast<ScanBindData>();
	if (bind.is_virtual || input.column_index.IsVirtualColumn() || input.column_index.HasChildren() ||
	    ConnectionState::Of(context)->hides_statistics) {
		return nullptr;
	}
	// EXPLAIN shows the conditions that the optimizer derives from a column's range, which includes hidden rows.
	if (bind.facts && Layers::Get().has_row_policy(context, bind)) {
		return nullptr;
	}
	return bind.Known()->ColumnStatistics(input.column_index.GetPrimaryIndex());
}

static unique_ptr<NodeStatistics> Cardinality(ClientContext &context, const FunctionData *bind_data) {
	auto &bind = bind_data->Cast<ScanBindData>();
	if (bind.is_virtual) {
		return nullptr;
	}
	auto rows = bind.Known()->RowCount();
	auto expected = EstimateKeyedRows(bind);
	return bind.facts ? make_uniq<NodeStatistics>(expected) : make_uniq<NodeStatistics>(expected, rows);
}

static InsertionOrderPreservingMap<string> ToText(TableFunctionToStringInput &input) {
	auto &bind = input.bind_data->Cast<ScanBindData>();
	InsertionOrderPreservingMap<string> result;
	result["Relation"] = bind.schema + "." + bind.name;
	return result;
}

static InsertionOrderPreservingMap<string> ToTextAfter(TableFunctionDynamicToStringInput &input) {
	InsertionOrderPreservingMap<string> result;
	if (input.global_state) {
		auto &shared = input.global_state->Cast<ScanGlobalState>();
		if (auto uses = shared.conditions->Describe(*shared.snapshot); !uses.empty()) {
			result["Key Sets"] = uses;
		}
		if (shared.snapshot->is_sparse) {
			result["Rows Found by Index"] = std::to_string(shared.rows_read);
			return result;
		}
		auto total = shared.snapshot->GroupCount();
		auto read = shared.groups_read.load();
		result["Row Groups Read"] = std::to_string(read) + " of " + std::to_string(total);
		result["Row Groups Skipped"] = std::to_string(total - read);
		if (shared.snapshot->statistics_version != 0) {
			result["Versions Skipped"] = std::to_string(shared.rows_hidden.load());
		}
	}
	return result;
}

static void Metrics(ClientContext &, const FunctionData *, GlobalTableFunctionState &global,
                    LocalTableFunctionState &local, const profiler_settings_t &wanted, profiler_metrics_t &metrics) {
	if (wanted.find(MetricType::OPERATOR_ROWS_SCANNED) != wanted.end()) {
		metrics[MetricType::OPERATOR_ROWS_SCANNED] = Value::UBIGINT(local.Cast<ScanLocalState>().rows_read);
	}
}

static double Progress(ClientContext &context, const FunctionData *bind, const GlobalTableFunctionState *global) {
	auto &shared = global->Cast<ScanGlobalState>();
	auto total = shared.groups.size();
	return total == 0 ? 100.0 : 100.0 * double(MinValue<idx_t>(shared.next.load(), total)) / double(total);
}

static OperatorPartitionData PartitionData(ClientContext &context, TableFunctionGetPartitionInput &input) {
	return OperatorPartitionData(input.local_state->Cast<ScanLocalState>().ordinal);
}

static BindInfo GetBindInfo(const optional_ptr<FunctionData> bind_data) {
	return BindInfo(*bind_data->Cast<ScanBindData>().entry);
}

static virtual_column_map_t VirtualColumns(ClientContext &context, optional_ptr<FunctionData> bind_data) {
	return bind_data->Cast<ScanBindData>().entry->GetVirtualColumns();
}

static vector<column_t> RowIdColumns(ClientContext &context, optional_ptr<FunctionData> bind_data) {
	return {COLUMN_IDENTIFIER_ROW_ID};
}

static bool PushExpression(ClientContext &context, const LogicalGet &get, Expression &expression) {
	// A slot is filled after a scan's filters were made.
	if (expression.HasParameter()) {
		return false;
	}
	// It is taken apart when the plan is optimised (dialect/keyed_plans.cpp).
	if (expression.GetExpressionClass() == ExpressionClass::BOUND_BETWEEN && expression.Cast<BoundBetweenExpression>().input->return_type.IsNested()) {
		return false;
	}
	return !get.bind_data->Cast<ScanBindData>().entry->Shards() || CanShip(context, expression);
}

static void SetScanOrder(unique_ptr<RowGroupOrderOptions> order, optional_ptr<FunctionData> bind_data) {
	bind_data->Cast<ScanBindData>().order = std::move(order);
}

static TableCatalogEntry &EntryOfCopy(ClientContext &context, const string &catalog, const string &schema,
                                      const string &table) {
	auto &unlisted = RelationTransaction::Get(context, Catalog::GetCatalog(context, catalog)).unlisted;
	if (auto found = unlisted.find(table); found != unlisted.end()) {
		return *found->second;
	}
	return Catalog::GetEntry<TableCatalogEntry>(context, catalog, schema, table,
	                                            UnnamedLookup(table).GetErrorContext());
}

// Shards are bound under DatasetName.key. The catalog ignores the case of names, and so does this.
static TableCatalogEntry &EntryOfShard(const StageShards &shards, const string &schema, const string &table) {
	auto key = schema == "public" || schema == DEFAULT_SCHEMA ? table : schema + "\".\"" + table;
	for (auto &[name, entry] : shards.entries) {
		if (StringUtil::CIEquals(name, key)) {
			return *entry;
		}
	}
	throw InvalidInputException("LBX-5004: the stage reads \"%s\", but its request names no shard of it", key);
}

// Plans are copied by writing and reading them: the reader looks the relation up again, in the same transaction.
static void Serialize(Serializer &serializer, const optional_ptr<FunctionData> bind_data, const TableFunction &) {
	auto &bind = bind_data->Cast<ScanBindData>();
	serializer.WriteProperty(100, "catalog", bind.catalog);
	serializer.WriteProperty(101, "schema", bind.schema);
	serializer.WriteProperty(102, "table", bind.name);
	serializer.WriteProperty(103, "facts", bind.facts_version);
}

static unique_ptr<FunctionData> Deserialize(Deserializer &deserializer, TableFunction &function) {
	auto catalog = deserializer.ReadProperty<string>(100, "catalog");
	auto schema = deserializer.ReadProperty<string>(101, "schema");
	auto table = deserializer.ReadProperty<string>(102, "table");
	auto facts = deserializer.ReadProperty<uint64_t>(103, "facts");
	auto &context = deserializer.Get<ClientContext &>();
	auto shards = context.registered_state->Get<StageShards>(StageShards::KEY);
	auto &entry = shards ? EntryOfShard(*shards, schema, table) : EntryOfCopy(context, catalog, schema, table);
	unique_ptr<FunctionData> data;
	function = entry.GetScanFunction(context, data);
	auto result = unique_ptr_cast<FunctionData, ScanBindData>(std::move(data));
	// The plan may read subcolumns, for which the optimizer would look in the catalog's entry.
	if (auto rows = result->snapshot.lock(); rows && rows->OwnCount() < rows->ColumnCount()) {
		function.get_bind_info = nullptr;
	}
	// The plan that is copied knows no more than it did.
	result->facts_version = MinValue<uint64_t>(result->facts_version, facts);
	return std::move(result);
}

TableFunction ScanFunction() {
	TableFunction function("lbx_scan", {}, Scan, nullptr, InitGlobal, InitLocal);
	function.statistics_extended = Statistics;
	function.cardinality = Cardinality;
	function.to_string = ToText;
	function.dynamic_to_string = ToTextAfter;
	function.get_metrics = Metrics;
	function.table_scan_progress = Progress;
	function.get_partition_data = PartitionData;
	function.get_partition_stats = ScanPartitionStatistics;
	function.get_bind_info = GetBindInfo;
	function.get_virtual_columns = VirtualColumns;
	function.get_row_id_columns = RowIdColumns;
	function.pushdown_expression = PushExpression;
	function.set_scan_order = SetScanOrder;
	function.serialize = Serialize;
	function.deserialize = Deserialize;
	function.projection_pushdown = true;
	function.filter_pushdown = true;
	function.filter_prune = true;
	function.late_materialization = true;
	return function;
}

} // namespace lbx
