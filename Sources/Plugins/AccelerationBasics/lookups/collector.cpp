// Holds the rows of a subplan as row groups of plain columns. Each thread fills its own.

#include "duckdb/common/serializer/deserializer.hpp"
#include "duckdb/common/serializer/serializer.hpp"
#include "duckdb/storage/buffer_manager.hpp"
#include "collector.hpp"

#include <list>

namespace lbx {
using namespace duckdb;

Reservation::Reservation(ClientContext &context) : memory(BufferManager::GetBufferManager(context)) {}

Reservation::~Reservation() {
	memory.FreeReservedMemory(reserved);
}

void Reservation::Add(idx_t bytes) {
	memory.ReserveMemory(bytes);
	reserved += bytes;
}

namespace {

// A text's offset has 32 bits.
constexpr idx_t HEAP_BYTES_FULL = 1 << 28;
// From so many rows on, a column takes the memory of a full row group, up to a limit.
constexpr idx_t FULL_GROUP_ROWS_MIN = 16384, FULL_GROUP_BYTES_MAX = 8 << 20;

class CollectedColumn {
public:
	explicit CollectedColumn(const LogicalType &type)
		: is_text(KindOf(type) == LBX_VALUE_TEXT), is_integer(KindOf(type) == LBX_VALUE_INTEGER),
		  width(GetTypeIdSize(type.InternalType())), offsets(is_text, 0) {}

	void Append(Vector &values, idx_t count) {
		UnifiedVectorFormat format;
		values.ToUnifiedFormat(count, format);
		validity.resize((rows + count + 63) / 64, UINT64_MAX);
		for (idx_t row = 0; !format.validity.AllValid() && row < count; row++) {
			if (!format.validity.RowIsValid(format.sel->get_index(row))) {
				validity[(rows + row) / 64] &= ~(uint64_t(1) << (rows + row) % 64);
				nulls++;
			}
		}
		is_text       ? AppendTexts(format, count)
		: width == 16 ? AppendValues<hugeint_t>(format, count)
		: width == 8  ? AppendValues<int64_t>(format, count)
		: width == 4  ? AppendValues<int32_t>(format, count)
		: width == 2  ? AppendValues<int16_t>(format, count)
					  : AppendValues<int8_t>(format, count);
		rows += count;
	}

	idx_t Bytes() const { return bytes.capacity() + offsets.capacity() * sizeof(uint32_t); }
	bool IsFull() const { return bytes.size() >= HEAP_BYTES_FULL; }

	lbx_column View() {
		lbx_column column{};
		column.statistics.null_count = nulls;
		if (nulls == rows) {
			column.encoding = LBX_ALL_NULL;
			return column;
		}
		// Even empty texts need a heap.
		bytes.reserve(1);
		column.encoding = is_text ? LBX_STRINGS : LBX_PLAIN;
		column.width = is_text ? sizeof(uint32_t) : width;
		column.validity = nulls > 0 ? validity.data() : nullptr;
		column.data = is_text ? static_cast<const void *>(offsets.data()) : bytes.data();
		column.heap = is_text ? bytes.data() : nullptr;
		if (is_integer) {
			column.statistics.kind = LBX_BOUND_INTEGER;
			column.statistics.min = {uint64_t(least), least >> 63};
			column.statistics.max = {uint64_t(greatest), greatest >> 63};
		}
		return column;
	}

private:
	// Doubling would copy each value once more, into pages that are touched for the first time.
	void GrowBytes(idx_t size, idx_t new_rows) {
		if (size > bytes.capacity() && new_rows >= FULL_GROUP_ROWS_MIN) {
			auto expected = MinValue(size * LBX_ROW_GROUP_ROWS / new_rows, FULL_GROUP_BYTES_MAX);
			bytes.reserve(MaxValue(expected + (is_text ? expected / 8 : 0), 2 * bytes.size()));
		}
		bytes.resize(size);
	}

	template <class T>
	void AppendValues(const UnifiedVectorFormat &format, idx_t count) {
		GrowBytes((rows + count) * sizeof(T), rows + count);
		auto target = reinterpret_cast<T *>(bytes.data()) + rows;
		auto [low, high] = std::tuple(least, greatest);
		for (idx_t row = 0; row < count; row++) {
			if (auto index = format.sel->get_index(row); format.validity.RowIsValid(index)) {
				auto value = target[row] = Load<T>(format.data + index * sizeof(T));
				if constexpr (sizeof(T) <= 8) {
					low = MinValue<int64_t>(low, value);
					high = MaxValue<int64_t>(high, value);
				}
			}
		}
		std::tie(least, greatest) = std::tuple(low, high);
	}

	void AppendTexts(const UnifiedVectorFormat &format, idx_t count) {
		auto texts = reinterpret_cast<const string_t *>(format.data);
		idx_t end = bytes.size();
		offsets.resize(rows + count + 1);
		for (idx_t row = 0; row < count; row++) {
			auto index = format.sel->get_index(row);
			offsets[rows + row + 1] = end += format.validity.RowIsValid(index) ? texts[index].GetSize() : 0;
		}
		if (end > UINT32_MAX) {
			throw OutOfMemoryException("the texts of an intermediate result are too long to be held together");
		}
		GrowBytes(end, rows + count);
		for (idx_t row = 0; row < count; row++) {
			if (auto start = offsets[rows + row], length = offsets[rows + row + 1] - start; length > 0) {
				memcpy(bytes.data() + start, texts[format.sel->get_index(row)].GetData(), length);
			}
		}
	}

	const bool is_text, is_integer;
	const idx_t width;
	// The values, or the heap of the texts.
	std::vector<uint8_t> bytes;
	std::vector<uint32_t> offsets;
	std::vector<uint64_t> validity;
	idx_t rows = 0, nulls = 0;
	int64_t least = INT64_MAX, greatest = INT64_MIN;
};

struct CollectorData final : FunctionData {
	CollectorData(ClientContext &context, idx_t number, vector<LogicalType> types, vector<column_t> wanted)
		: context(context), number(number), types(std::move(types)), wanted(std::move(wanted)) {}
	unique_ptr<FunctionData> Copy() const override { return make_uniq<CollectorData>(*this); }
	bool Equals(const FunctionData &other) const override { return number == other.Cast<CollectorData>().number; }

	// A plan lives no longer than its connection.
	ClientContext &context;
	const idx_t number;
	// Of all the subplan's columns. Those that are not wanted become NULL.
	const vector<LogicalType> types;
	const vector<column_t> wanted;
};

struct CollectedGroup {
	explicit CollectedGroup(const CollectorData &data) : memory(std::in_place, data.context) {
		for (auto column : data.wanted) {
			columns.emplace_back(data.types[column]);
		}
	}

	bool Takes(idx_t count) const {
		return view.rows + count <= LBX_ROW_GROUP_ROWS &&
		       std::none_of(columns.begin(), columns.end(), [](auto &column) { return column.IsFull(); });
	}

	void Append(Vector inputs[], idx_t count) {
		idx_t grown = 0;
		for (idx_t i = 0; i < columns.size(); i++) {
			auto before = columns[i].Bytes();
			columns[i].Append(inputs[i], count);
			grown += columns[i].Bytes() - before;
		}
		view.rows += count;
		memory->Add(grown);
	}

	const lbx_row_group *View(const CollectorData &data) {
		lbx_column unwanted{};
		std::tie(unwanted.encoding, unwanted.statistics.null_count) = std::tuple(LBX_ALL_NULL, view.rows);
		views.assign(data.types.size(), unwanted);
		for (idx_t i = 0; i < columns.size(); i++) {
			views[data.wanted[i]] = columns[i].View();
		}
		std::tie(view.column_count, view.columns, view.first_row_id) = std::tuple(views.size(), views.data(), -1);
		return &view;
	}

	std::optional<Reservation> memory;
	std::vector<CollectedColumn> columns;
	std::vector<lbx_column> views;
	lbx_row_group view{};
};

using CollectedGroups = std::list<CollectedGroup>;

void AppendRows(CollectedGroups &groups, const CollectorData &data, Vector inputs[], idx_t count) {
	if (count == 0) {
		return;
	}
	if (groups.empty() || !groups.back().Takes(count)) {
		groups.emplace_back(data);
	}
	groups.back().Append(inputs, count);
}

// The optimizer may copy a source together with its collectors, so a number can stand for several results.
struct DerivedRows final : ClientContextState {
	static shared_ptr<DerivedRows> Of(ClientContext &context) {
		return context.registered_state->GetOrCreate<DerivedRows>("lbx_derived_rows");
	}

	void QueryEnd() override {
		std::lock_guard<std::mutex> guard(lock);
		results.clear();
	}

	std::mutex lock;
	std::multimap<idx_t, shared_ptr<Snapshot>> results;
};

shared_ptr<Snapshot> SnapshotOf(const CollectorData &data, unique_ptr<CollectedGroups> groups) {
	auto described = Snapshot::Estimated(data.types, vector<idx_t>(data.types.size()), 0);
	vector<const char *> names;
	vector<duckdb_logical_type> types;
	for (idx_t i = 0; i < data.types.size(); i++) {
		names.push_back(described->names[i].c_str());
		types.push_back(reinterpret_cast<duckdb_logical_type>(&described->types[i]));
	}
	vector<const lbx_row_group *> views;
	for (auto &group : *groups) {
		views.push_back(group.View(data));
	}
	lbx_relation relation{names.data(), types.data(), nullptr, uint32_t(names.size()), views.data(), views.size()};
	relation.owner = groups.get();
	relation.release = [](void *owner) { delete static_cast<CollectedGroups *>(owner); };
	auto snapshot = Snapshot::Make(relation);
	if (!snapshot) {
		throw InvalidInputException("an intermediate result has a column that no row group can hold");
	}
	groups.release();
	// Epoch 0: the kernels keep nothing of it.
	snapshot->dataset.epochs.resize(views.size(), {0, 1});
	return snapshot;
}

struct Collect {
	using State = CollectedGroups *;

	static CollectedGroups &GroupsOf(State &state) { return *(state ? state : state = new CollectedGroups()); }

	static void Update(Vector inputs[], AggregateInputData &input, idx_t, data_ptr_t state, idx_t count) {
		AppendRows(GroupsOf(*reinterpret_cast<State *>(state)), input.bind_data->Cast<CollectorData>(), inputs, count);
	}

	template <class STATE>
	static void Initialize(STATE &state) {
		state = nullptr;
	}
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &) {
		if (source) {
			GroupsOf(target).splice(GroupsOf(target).end(), *source);
		}
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &finalized) {
		auto &data = finalized.input.bind_data->Cast<CollectorData>();
		GroupsOf(state);
		auto snapshot = SnapshotOf(data, unique_ptr<CollectedGroups>(std::exchange(state, nullptr)));
		target = snapshot->RowCount();
		auto rows = DerivedRows::Of(data.context);
		std::lock_guard<std::mutex> guard(rows->lock);
		rows->results.emplace(data.number, std::move(snapshot));
	}
	template <class STATE>
	static void Destroy(STATE &state, AggregateInputData &) {
		delete std::exchange(state, nullptr);
	}
};

AggregateFunction CollectorFunction(const vector<LogicalType> &arguments) {
	using State = Collect::State;
	// It has no groups.
	auto update_groups = [](Vector[], AggregateInputData &input, idx_t, Vector &, idx_t) {
		throw InvalidInputException("lbx_collect has no groups");
	};
	AggregateFunction function("lbx_collect", arguments, LogicalType::BIGINT, AggregateFunction::StateSize<State>,
	                           AggregateFunction::StateInitialize<State, Collect>, update_groups,
	                           AggregateFunction::StateCombine<State, Collect>,
	                           AggregateFunction::StateFinalize<State, int64_t, Collect>,
	                           FunctionNullHandling::SPECIAL_HANDLING, Collect::Update);
	function.destructor = AggregateFunction::StateDestroy<State, Collect>;
	function.SetOrderDependent(AggregateOrderDependent::NOT_ORDER_DEPENDENT);
	function.serialize = [](Serializer &serializer, const optional_ptr<FunctionData> given, const AggregateFunction &) {
		auto &data = given->Cast<CollectorData>();
		serializer.WriteProperty(100, "number", data.number);
		serializer.WriteProperty(101, "types", data.types);
		serializer.WriteProperty(102, "wanted", data.wanted);
	};
	function.deserialize = [](Deserializer &deserializer, AggregateFunction &own) -> unique_ptr<FunctionData> {
		own = CollectorFunction(own.arguments);
		auto number = deserializer.ReadProperty<idx_t>(100, "number");
		auto types = deserializer.ReadProperty<vector<LogicalType>>(101, "types");
		auto wanted = deserializer.ReadProperty<vector<column_t>>(102, "wanted");
		return make_uniq<CollectorData>(deserializer.Get<ClientContext &>(), number, std::move(types),
		                                std::move(wanted));
	};
	return function;
}

} // namespace

LogicalPlan MakeCollector(Binder &binder, idx_t number, LogicalPlan plan, const std::set<column_t> &wanted) {
	auto columns = ColumnsOfPlan(*plan);
	vector<Bound> arguments;
	vector<LogicalType> types;
	for (auto column : wanted) {
		types.push_back(arguments.emplace_back(std::move(columns[column]))->return_type);
	}
	auto data =
		make_uniq<CollectorData>(binder.context, number, plan->types, vector<column_t>(wanted.begin(), wanted.end()));
	auto call = make_uniq<BoundAggregateExpression>(CollectorFunction(types), std::move(arguments), nullptr,
	                                                std::move(data), AggregateType::NON_DISTINCT);
	auto groups_table = binder.GenerateTableIndex();
	auto collector =
		make_uniq<LogicalAggregate>(groups_table, binder.GenerateTableIndex(), Arguments(Bound(std::move(call))));
	collector->AddChild(std::move(plan));
	return std::move(collector);
}

// The optimizer copies plans by the names of their functions.
AggregateFunction CollectorCatalogFunction() {
	auto function = CollectorFunction({});
	function.varargs = LogicalType::ANY;
	function.bind = [](auto &, auto &, auto &) -> unique_ptr<FunctionData> {
		throw BinderException("lbx_collect is part of plans and cannot be called");
	};
	return function;
}

HeldRows HoldRows(ClientContext &context, const vector<LogicalType> &types,
                  const std::function<bool(DataChunk &)> &next) {
	vector<column_t> all(types.size());
	std::iota(all.begin(), all.end(), 0);
	CollectorData data(context, 0, types, std::move(all));
	auto groups = make_uniq<CollectedGroups>();
	for (DataChunk chunk; next(chunk);) {
		AppendRows(*groups, data, chunk.data.data(), chunk.size());
	}
	idx_t bytes = 0;
	for (auto &group : *groups) {
		bytes += group.memory->Bytes();
		group.memory.reset();
	}
	return {SnapshotOf(data, std::move(groups)), bytes};
}

shared_ptr<Snapshot> TakeDerivedRows(ClientContext &context, idx_t number) {
	auto rows = DerivedRows::Of(context);
	std::lock_guard<std::mutex> guard(rows->lock);
	auto found = rows->results.find(number);
	if (found == rows->results.end()) {
		throw InvalidInputException("an intermediate result was read before it was computed");
	}
	return std::move(rows->results.extract(found).mapped());
}

} // namespace lbx
