// Has the kernels number, group, sort and count the rows of an id plan. Ids go to them as columns of integers, which
// index their arrays directly, and other values as an expression that this host evaluates.
#include "run.hpp"
#include "Plugins/DuckDBScan/rerun.hpp"

namespace lbx::ids {

using namespace duckdb;

namespace {

// Arrays are cut into row groups of this size.
constexpr idx_t SCAN_ROWS = 1 << 16;
// A statement builds stored ids for at most so many rows for each that it has selected.
constexpr idx_t BUILT_IDS_PER_ROW = 16;
// Where groups have so many rows, the test for a new one is predicted well.
constexpr idx_t LARGE_GROUP_ROWS = 32;

template <class T>
const T *AddressIn(const lbx_kernel_result *columns) {
	return reinterpret_cast<const T *>(columns->values->low);
}

class Request : public KernelCallbacks<Request> {
	friend KernelCallbacks;

public:
	using Receiver = std::function<void(int64_t step, idx_t count, const lbx_kernel_result *columns)>;

	explicit Request(Run &run) : run(run) {}

	// Rows whose values `ValuesInput` stands for.
	void AddRows(idx_t count, const Values *values = nullptr) {
		for (idx_t start = 0; start < count; start += SCAN_ROWS) {
			scans.push_back({0, 0, uint32_t(MinValue(SCAN_ROWS, count - start))});
			slices.emplace_back(values, start);
		}
		rows += count;
	}

	// The kernels take an id below the bounds for NULL, which a distinct count skips.
	lbx_kernel_input IdsInput(const Ids &ids) {
		columns.push_back({LBX_VALUE_INTEGER, "ids", "", ids.Span() + 1});
		arrays.push_back(&ids);
		return {LBX_INPUT_COLUMN, LBX_VALUE_INTEGER, uint32_t(columns.size() - 1)};
	}

	lbx_kernel_input ValuesInput(const LogicalType &type) {
		expression.kind = KindOf(type);
		native.expression_count = 1;
		return {LBX_INPUT_EXPRESSION, expression.kind, 0};
	}

	void AddKeys(const vector<IdsPtr> &given) {
		for (auto &key : given) {
			keys.push_back({IdsInput(*key)});
		}
	}

	// In the place of arrays: the selected rows of a leaf, and one of its columns.
	lbx_kernel_input StoredInput(const LeafRows &given, const Column &column) {
		std::tie(leaf, stored, rows) = std::tuple(&given, column.index, given.count);
		auto &snapshot = *leaf->snapshot;
		auto &name = snapshot.names[stored];
		signature = leaf->scan
		                ? Signature(BoundColumnRefExpression(name, column.type, {0, stored}), leaf->scan->settings)
		                : "derived";
		auto distinct = snapshot.ColumnStatistics(stored)->GetDistinctCount();
		native.dataset_rows = snapshot.RowCount();
		columns.push_back(
			{KindOf(column.type), signature.c_str(), name.c_str(), distinct ? distinct : native.dataset_rows});
		for (auto &group : leaf->groups) {
			auto &own = snapshot.Group(group.number);
			auto [epoch, ordinal] = leaf->scan ? leaf->scan->group_keys[group.number] : std::pair<uint64_t, uint32_t>();
			scans.push_back({epoch, epoch == 0 ? OpenOrdinalOf(snapshot, group.number) : ordinal, own.rows});
			scans.back().visible = group.bits.empty() ? nullptr : group.bits.data();
			chunks.push_back(ChunkOf(own, stored, column.type));
		}
		return {LBX_INPUT_COLUMN, KindOf(column.type), 0};
	}

	void Send(Receiver given) {
		if (rows == 0) {
			return;
		}
		receive = std::move(given);
		AddChunks();
		native.host = Callbacks(uint32_t(run.WorkersFor(rows)), IsRerun(run.context));
		std::tie(native.columns, native.column_count) = std::tuple(columns.data(), columns.size());
		std::tie(native.scans, native.scan_count) = std::tuple(scans.data(), scans.size());
		std::tie(native.keys, native.key_count) = std::tuple(keys.data(), keys.size());
		std::tie(native.measures, native.measure_count) =
			std::tuple(measure ? &*measure : nullptr, measure.has_value());
		std::tie(native.expressions, native.filter_signature) = std::tuple(&expression, "");
		auto &kernels = run.kernels->given;
		kernels.run(kernels.context, leaf && leaf->scan ? leaf->scan->dataset.c_str() : "", &native);
		RethrowFailure();
		for (idx_t i = 0; leaf && i < leaf->groups.size(); i++) {
			leaf->snapshot->CheckMemory(leaf->groups[i].number);
		}
	}

	IdsPtr ReceiveIds(const lbx_kernel_input &input) {
		auto ids = run.NewIds(rows);
		uint32_t null_id = 0, shift = 1;
		std::atomic<bool> has_nulls{false};
		measure = {LBX_MEASURE_DISTINCT, input};
		native.order.is_set = true;
		Send([&](int64_t step, idx_t count, const lbx_kernel_result *result) {
			if (step == LBX_EMITS_NUMBERING) {
				auto &numbering = *AddressIn<lbx_kernel_numbering>(result);
				if (numbering.domain.dictionary) {
					ids->meaning.domain = make_shared_ptr<Domain>(numbering.domain, native.dataset_rows);
					ids->domain_bytes = numbering.domain.is_stored ? 0 : numbering.domain.bytes;
					shift += numbering.first;
				} else {
					ids->meaning.first = numbering.first;
				}
				null_id = numbering.count - 1;
				std::tie(ids->low, ids->high) = std::tuple(shift, shift + null_id - 1);
			} else if (Renumber(AddressIn<uint32_t>(result), count, null_id, shift, ids->Data() + step)) {
				has_nulls = true;
			}
		});
		ids->has_nulls = has_nulls;
		run.Charge(ids->domain_bytes);
		return ids;
	}

	lbx_kernel_request native{};
	std::optional<lbx_kernel_measure> measure;

private:
	// Returns whether any is NULL.
	static bool Renumber(const uint32_t *__restrict ids, idx_t count, uint32_t null_id, uint32_t shift,
	                     uint32_t *__restrict result) {
		uint32_t nulls = 0;
		for (idx_t row = 0; row < count; row++) {
			nulls |= ids[row] == null_id;
			result[row] = ids[row] == null_id ? 0 : ids[row] + shift;
		}
		return nulls;
	}

	void AddChunks() {
		for (auto &[values, start] : slices) {
			for (auto ids : arrays) {
				auto &chunk = chunks.emplace_back(lbx_kernel_chunk{LBX_PLAIN, sizeof(uint32_t), true});
				std::tie(chunk.min, chunk.max) = std::tuple(ids->low, MaxValue(ids->low, ids->high));
				chunk.data = ids->Data() + start;
			}
		}
		for (idx_t i = 0; i < scans.size(); i++) {
			scans[i].chunks = chunks.data() + i * columns.size();
		}
	}

	bool Parallel(size_t count, size_t workers, bool (*task)(void *, size_t, size_t), void *argument) {
		return RunInParallel(run.context, count, workers,
		                     [&](size_t index, size_t worker) { return task(argument, index, worker); });
	}

	// The rows were counted as they were selected.
	bool Enter(size_t scan, size_t) {
		run.CheckInterrupt();
		if (leaf) {
			leaf->snapshot->Verify(leaf->groups[scan].number, {stored});
		}
		return true;
	}

	// It is given back as the request ends.
	bool Reserve(int64_t bytes) {
		std::lock_guard<std::mutex> guard(lock);
		memory.Add(MaxValue<int64_t>(bytes, 0));
		return true;
	}

	// Other tiles would hash the selected rows again before a warm-up had begun, so only a narrow filter leaves it the
	// ids.
	bool DeferBuild() {
		auto all = std::accumulate(scans.begin(), scans.end(), idx_t(0),
		                           [](idx_t sum, auto &scan) { return sum + scan.rows; });
		return rows * BUILT_IDS_PER_ROW < all && DeferKernelBuild(run.context);
	}

	// No row is filtered, so the kernels ask for whole ranges.
	bool Evaluate(size_t, size_t, size_t scan, size_t start, const uint32_t *, size_t count,
	              const lbx_kernel_argument *, void *result, bool *nulls) {
		auto &values = *slices[scan].first;
		start += slices[scan].second;
		if (auto present = values.Present()) {
			std::transform(present + start, present + start + count, nulls, std::logical_not<>());
		} else {
			std::fill_n(nulls, count, false);
		}
		if (values.Width() == sizeof(int64_t)) {
			memcpy(result, values.Data<int64_t>() + start, count * sizeof(int64_t));
			return true;
		}
		UnifiedVectorFormat format;
		format.sel = FlatVector::IncrementalSelectionVector();
		format.data = values.array.Data() + start * values.Width();
		CopyKernelValues(format, SignedForm(values.type), count, nulls, result);
		return true;
	}

	bool Emit(int64_t step, size_t count, const lbx_kernel_result *result) {
		if (step == LBX_EMITS_HASHED_KEYS) {
			run.hashed_keys += count;
		} else {
			receive(step, count, result);
		}
		return true;
	}

	Run &run;
	Reservation memory{run.context};
	idx_t rows = 0;
	vector<lbx_kernel_column> columns;
	vector<lbx_kernel_scan> scans;
	vector<lbx_kernel_chunk> chunks;
	vector<lbx_kernel_key> keys;
	lbx_kernel_expression expression{};
	// By column; and for each scan its values and its first row among them.
	vector<const Ids *> arrays;
	vector<std::pair<const Values *, idx_t>> slices;
	const LeafRows *leaf = nullptr;
	column_t stored = 0;
	string signature;
	Receiver receive;
};

} // namespace

IdsPtr ReadStoredIds(Run &run, const Column &column) {
	Request request(run);
	auto ids = request.ReceiveIds(request.StoredInput(run.leaves[column.relation->leaf], column));
	if (auto &domain = ids->meaning.domain; domain && !domain->given.is_stored) {
		run.NoteValues(column, "it has no stored ids, so the selected rows were hashed");
	}
	return ids;
}

IdsPtr Intern(Run &run, const vector<ValuesPtr> &parts) {
	Request request(run);
	for (auto &part : parts) {
		request.AddRows(part->count, part.get());
	}
	return request.ReceiveIds(request.ValuesInput(parts[0]->type));
}

Groups NumberGroups(Run &run, const vector<IdsPtr> &keys, idx_t rows) {
	auto numbers = run.NewRows(rows, 1, false);
	if (keys.empty()) {
		auto first = run.NewRows(1, rows, rows == 0);
		std::fill_n(numbers->Data(), rows, 1);
		first->Data()[0] = rows > 0;
		return {std::move(numbers), std::move(first)};
	}
	Request request(run);
	request.AddRows(rows);
	request.AddKeys(keys);
	request.native.order.is_set = true;
	auto first_rows = run.NewRows(0, rows, false);
	// By the kernels' number, of which some have no rows.
	Array<uint32_t> known;
	idx_t possible = 0;
	request.Send([&](int64_t start, idx_t count, const lbx_kernel_result *result) {
		if (start == LBX_EMITS_NUMBERING) {
			possible = AddressIn<lbx_kernel_numbering>(result)->count;
			known = run.Allocate<uint32_t>(possible, true);
			first_rows->array = run.Allocate<uint32_t>(MinValue(possible, rows));
			return;
		}
		auto given = AddressIn<uint32_t>(result);
		auto table = known.Data(), firsts = first_rows->Data(), own = numbers->Data() + start;
		uint32_t groups = first_rows->count;
		if (possible * LARGE_GROUP_ROWS < rows) {
			for (idx_t row = 0; row < count; row++) {
				if (table[given[row]] == 0) {
					firsts[groups] = start + row + 1;
					table[given[row]] = ++groups;
				}
				own[row] = table[given[row]];
			}
		} else {
			for (idx_t row = 0; row < count; row++) {
				__builtin_prefetch(table + given[MinValue<idx_t>(row + 16, count - 1)]);
				auto number = table[given[row]];
				firsts[groups] = start + row + 1;
				groups += number == 0;
				table[given[row]] = own[row] = number | (groups & -uint32_t(number == 0));
			}
		}
		first_rows->count = groups;
	});
	numbers->high = first_rows->count;
	return {std::move(numbers), std::move(first_rows)};
}

shared_ptr<Rows> SortRows(Run &run, const vector<IdsPtr> &partition, const ValuesPtr &first, const SortKey *order,
                          idx_t rows) {
	Request request(run);
	request.AddRows(rows, first.get());
	request.AddKeys(partition);
	bool is_descending = first && order->direction == OrderType::DESCENDING;
	request.measure = {is_descending ? LBX_MEASURE_MAX : LBX_MEASURE_MIN,
	                   first ? request.ValuesInput(first->type) : lbx_kernel_input{LBX_INPUT_CONSTANT}};
	request.native.order = {true, first && order->nulls == OrderByNullType::NULLS_FIRST};
	auto sorted = make_shared_ptr<Rows>();
	auto numbers = run.NewRows(rows, rows, false);
	std::tie(sorted->count, sorted->marks, sorted->of_inputs[0]) =
		std::tuple(rows, run.Allocate<uint8_t>(rows), numbers);
	request.Send([&](int64_t, idx_t, const lbx_kernel_result *result) {
		auto given = AddressIn<lbx_kernel_row>(result);
		auto places = numbers->Data();
		auto marks = sorted->marks.Data();
		for (idx_t i = 0, count = rows; i < count; i++) {
			places[i] = given[i].scan * SCAN_ROWS + given[i].row + 1;
			marks[i] = given[i].marks;
		}
	});
	return sorted;
}

ValuesPtr CountDistinct(Run &run, const IdsPtr &groups, idx_t group_count, const IdsPtr &ids) {
	auto counts = run.NewValues(LogicalType::BIGINT, group_count);
	std::fill_n(counts->Data<int64_t>(), group_count, 0);
	Request request(run);
	request.AddRows(ids->count);
	bool has_key = group_count > 1;
	request.AddKeys(has_key ? vector<IdsPtr>{groups} : vector<IdsPtr>());
	request.measure = {LBX_MEASURE_DISTINCT, request.IdsInput(*ids)};
	request.Send([&](int64_t, idx_t count, const lbx_kernel_result *result) {
		for (idx_t i = 0; i < count; i++) {
			counts->Data<int64_t>()[has_key ? result[0].values[i].low - 1 : 0] = result[has_key].values[i].low;
		}
	});
	return counts;
}

ValuesPtr FindQuantiles(Run &run, const Column &column, const IdsPtr &groups, idx_t group_count,
                        const ValuesPtr &values) {
	Request request(run);
	request.AddRows(values->count, values.get());
	request.AddKeys({groups});
	request.measure = {LBX_MEASURE_QUANTILE, request.ValuesInput(values->type), column.quantile};
	// The kernels give only the groups that have rows.
	auto places = run.NewRows(group_count, group_count, true);
	std::fill_n(places->Data(), group_count, 0);
	ValuesPtr found = run.NewValues(column.type, 0);
	request.Send([&](int64_t, idx_t count, const lbx_kernel_result *result) {
		Vector quantiles(column.type, count);
		WriteQuantiles(run.context, result[1], count, values->type, quantiles);
		ValuesWriter writer(run, column.type, count);
		writer.Write(quantiles, 0, count);
		found = writer.Finish();
		for (idx_t i = 0; i < count; i++) {
			places->Data()[result[0].values[i].low - 1] = i + 1;
		}
	});
	return Gather(run, found, places);
}

} // namespace lbx::ids
