#include "arrays.hpp"
#include "Plugins/DuckDBScan/rerun.hpp"

#include "duckdb/parallel/task_scheduler.hpp"

namespace lbx::ids {

using namespace duckdb;

namespace {

// A loop over fewer rows ends before waking another thread has paid.
constexpr idx_t ROWS_PER_WORKER = 1 << 20, RANGE_ROWS = 1 << 16;
constexpr idx_t RESERVED_STEP_BYTES = 1 << 20;

template <class T>
void GatherElements(Workspace &space, const T *source, const Ids &rows, T *result) {
	space.ForRanges(rows.count, [source = source - 1, numbers = rows.Data(), result](idx_t start, idx_t end, idx_t) {
		const T *__restrict from = source;
		const uint32_t *__restrict own = numbers;
		T *__restrict to = result;
		for (idx_t row = start; row < end; row++) {
			to[row] = from[own[row]];
		}
	});
}

// No row is missing.
ValuesPtr GatherNested(Workspace &space, const Values &source, const Ids &rows) {
	ValuesWriter writer(space, source.type, rows.count);
	for (idx_t start = 0; start < rows.count; start += STANDARD_VECTOR_SIZE) {
		auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, rows.count - start);
		SelectionVector selection(count);
		for (idx_t row = 0; row < count; row++) {
			selection.set_index(row, rows.Data()[start + row] - 1);
		}
		Vector taken(*source.heap, selection, count);
		writer.Write(taken, start, count);
	}
	return writer.Finish();
}

} // namespace

void Values::Show(idx_t start, idx_t rows, Vector &result) const {
	if (type.IsNested()) {
		return result.Slice(*heap, start, start + rows);
	}
	FlatVector::SetData(result, array.Data() + start * Width());
	if (presence) {
		auto &validity = FlatVector::Validity(result);
		validity.Initialize(STANDARD_VECTOR_SIZE);
		auto bits = reinterpret_cast<uint8_t *>(validity.GetData());
		// The product has the low bit of each of eight bytes in its highest byte.
		for (idx_t i = 0; i < (rows + 7) / 8; i++) {
			auto eight = Load<uint64_t>(Present() + start + 8 * i) & 0x0101010101010101;
			bits[i] = eight * 0x0102040810204080 >> 56;
		}
	}
}

Workspace::Workspace(ClientContext &context)
	: context(context), parts(SharedParts::Of(context)),
	  // A warm-up keeps to its own thread, whose priority is low.
	  threads(IsRerun(context) ? 1 : TaskScheduler::GetScheduler(context).NumberOfThreads()), memory(context) {
	parts.Prepare(context);
}

void Workspace::Charge(idx_t bytes) {
	std::lock_guard<std::mutex> guard(lock);
	if (used + bytes > memory.Bytes()) {
		memory.Add(MaxValue(used + bytes - memory.Bytes(), RESERVED_STEP_BYTES));
	}
	used += bytes;
}

shared_ptr<Ids> Workspace::NewIds(idx_t count) {
	if (count >= INT32_MAX / 2) {
		throw InvalidInputException("an intermediate result has too many rows to be held together");
	}
	auto ids = make_shared_ptr<Ids>();
	std::tie(ids->array, ids->count) = std::tuple(Allocate<uint32_t>(count), count);
	return ids;
}

shared_ptr<Ids> Workspace::NewRows(idx_t count, idx_t among, bool has_nulls) {
	auto rows = NewIds(count);
	std::tie(rows->high, rows->has_nulls, rows->meaning.first) = std::tuple(among, has_nulls, 0);
	return rows;
}

shared_ptr<Presence> Workspace::NewPresence(idx_t count) {
	auto presence = make_shared_ptr<Presence>();
	presence->array = Allocate<uint8_t>(count);
	return presence;
}

shared_ptr<Values> Workspace::NewValues(const LogicalType &type, idx_t count) {
	auto values = make_shared_ptr<Values>();
	std::tie(values->type, values->count) = std::tie(type, count);
	if (type.IsNested()) {
		values->heap = make_uniq<Vector>(type, MaxValue<idx_t>(count, 1));
		return values;
	}
	values->array = Allocate<uint8_t>(count * values->Width());
	if (type.InternalType() == PhysicalType::VARCHAR) {
		values->heap = make_uniq<Vector>(type, idx_t(1));
	}
	return values;
}

idx_t Workspace::WorkersFor(idx_t rows) const {
	return std::clamp<idx_t>(rows / ROWS_PER_WORKER, 1, threads);
}

void Workspace::CheckInterrupt() const {
	if (context.interrupted) {
		throw InterruptException();
	}
}

void Workspace::ForEach(idx_t count, idx_t workers, const std::function<void(idx_t, idx_t)> &task) {
	if (workers == 1) {
		for (idx_t index = 0; index < count; index++) {
			CheckInterrupt();
			task(index, 0);
		}
		return;
	}
	std::exception_ptr failure;
	RunInParallel(context, count, workers, [&](size_t index, size_t worker) {
		try {
			CheckInterrupt();
			task(index, worker);
			return true;
		} catch (...) {
			std::lock_guard<std::mutex> guard(lock);
			failure = failure ? failure : std::current_exception();
			return false;
		}
	});
	if (failure) {
		std::rethrow_exception(failure);
	}
}

void Workspace::ForRanges(idx_t rows, idx_t workers, const RangeTask &task) {
	ForEach((rows + RANGE_ROWS - 1) / RANGE_ROWS, workers, [&](idx_t range, idx_t worker) {
		task(range * RANGE_ROWS, MinValue(rows, (range + 1) * RANGE_ROWS), worker);
	});
}

ValuesWriter::ValuesWriter(Workspace &space, const LogicalType &type, idx_t count)
	: space(space), values(space.NewValues(type, count)), presence(space.NewPresence(count)) {}

void ValuesWriter::Write(Vector &source, idx_t start, idx_t count) {
	source.Flatten(count);
	auto &validity = FlatVector::Validity(source);
	auto present = presence->Data() + start;
	if (validity.CheckAllValid(count)) {
		memset(present, 1, count);
	} else {
		has_nulls = true;
		for (idx_t row = 0; row < count; row++) {
			present[row] = validity.RowIsValidUnsafe(row);
		}
	}
	idx_t added = 0;
	if (values->type.IsNested()) {
		VectorOperations::Copy(source, *values->heap, count, 0, start);
		added = source.GetAllocationSize(count);
	} else if (values->heap) {
		auto texts = FlatVector::GetData<string_t>(source), copies = values->Data<string_t>() + start;
		for (idx_t row = 0; row < count; row++) {
			bool is_long = present[row] && !texts[row].IsInlined();
			copies[row] = is_long        ? StringVector::AddStringOrBlob(*values->heap, texts[row])
			              : present[row] ? texts[row]
			                             : string_t("", 0);
			added += is_long ? texts[row].GetSize() : 0;
		}
	} else {
		auto width = values->Width();
		memcpy(values->array.Data() + start * width, FlatVector::GetData(source), count * width);
	}
	if (added > 0) {
		values->heap_bytes += added;
		space.Charge(added);
	}
}

ValuesPtr ValuesWriter::Finish() {
	values->presence = has_nulls ? std::move(presence) : nullptr;
	return std::move(values);
}

IdsPtr Gather(Workspace &space, const IdsPtr &source, const IdsPtr &rows) {
	if (!source || !rows) {
		return source ? source : rows;
	}
	auto result = space.NewIds(rows->count);
	std::tie(result->low, result->high, result->meaning) = std::tie(source->low, source->high, source->meaning);
	result->has_nulls = source->has_nulls || rows->has_nulls;
	GatherElements(space, source->Data(), *rows, result->Data());
	return result;
}

PresencePtr Gather(Workspace &space, const PresencePtr &source, const IdsPtr &rows) {
	if (!rows || (!source && !rows->has_nulls)) {
		return source;
	}
	auto result = space.NewPresence(rows->count);
	if (source) {
		GatherElements(space, source->Data(), *rows, result->Data());
	} else {
		std::transform(rows->Data(), rows->Data() + rows->count, result->Data(), [](uint32_t row) { return row != 0; });
	}
	return memchr(result->Data(), 0, rows->count) ? result : nullptr;
}

ValuesPtr Gather(Workspace &space, const ValuesPtr &source, const IdsPtr &rows) {
	if (!rows || source->type.IsNested()) {
		return rows ? GatherNested(space, *source, *rows) : source;
	}
	auto result = space.NewValues(source->type, rows->count);
	result->presence = Gather(space, source->presence, rows);
	WithWidth(source->Width(), [&](auto element) {
		using T = decltype(element);
		GatherElements(space, source->Data<T>(), *rows, result->Data<T>());
	});
	if (source->heap) {
		StringVector::AddHeapReference(*result->heap, *source->heap);
	}
	return result;
}

IdsPtr ListRows(Workspace &space, const uint8_t *flags, const uint8_t *more, idx_t count) {
	more = more ? more : flags;
	idx_t passing = 0;
	for (idx_t row = 0; row < count; row++) {
		passing += flags[row] & more[row] & 1;
	}
	if (passing == count) {
		return nullptr;
	}
	auto rows = space.NewRows(passing, count, false);
	auto next = rows->Data();
	for (idx_t row = 0; row < count; row++) {
		*next = row + 1;
		next += flags[row] & more[row] & 1;
	}
	return rows;
}

ValuesPtr Widened(Workspace &space, const ValuesPtr &values) {
	if (values->Width() == sizeof(int64_t)) {
		return values;
	}
	auto result = space.NewValues(LogicalType::BIGINT, values->count);
	result->presence = values->presence;
	WithWidth(values->Width(), [&](auto element) {
		std::copy_n(values->Data<decltype(element)>(), values->count, result->Data<int64_t>());
	});
	return result;
}

std::pair<int64_t, int64_t> BoundsOf(const Values &widened) {
	int64_t least = INT64_MAX, greatest = INT64_MIN;
	auto values = widened.Data<int64_t>();
	auto present = widened.Present();
	for (idx_t row = 0; row < widened.count; row++) {
		bool is_present = !present || present[row];
		least = std::min(least, is_present ? values[row] : INT64_MAX);
		greatest = std::max(greatest, is_present ? values[row] : INT64_MIN);
	}
	return {least, greatest};
}

} // namespace lbx::ids
