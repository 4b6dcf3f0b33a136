// What the kernels return, as a partial.
#include "bitmaps.hpp"

namespace lbx {
using namespace duckdb;

// The bytes of an integer are little-endian.
template <class T>
static void WriteTyped(const lbx_kernel_result &column, idx_t count, bool is_high, Vector &result) {
	constexpr idx_t PREFETCHED_ROWS = 12;
	auto data = reinterpret_cast<T *>(FlatVector::GetData(result));
	for (idx_t row = 0; row < count; row++) {
		auto &value = column.values[row];
		auto bytes = const_data_ptr_cast(is_high ? &value.high : &value.low);
		if (column.nulls[row]) {
			memset(static_cast<void *>(data + row), 0, sizeof(T));
			FlatVector::Validity(result).SetInvalid(row);
		} else if constexpr (std::is_same_v<T, string_t>) {
			__builtin_prefetch(reinterpret_cast<void *>(column.values[MinValue(row + PREFETCHED_ROWS, count - 1)].low));
			string_t text(reinterpret_cast<const char *>(value.low), value.high);
			data[row] = text.IsInlined() ? text : StringVector::AddStringOrBlob(result, text);
		} else {
			data[row] = T(Load<std::conditional_t<std::is_same_v<T, float>, double, T>>(bytes));
		}
	}
}

void WriteValues(const lbx_kernel_result &column, idx_t count, bool is_high, Vector &result) {
	auto physical = result.GetType().InternalType();
	auto width = GetTypeIdSize(physical);
	auto write = physical == PhysicalType::VARCHAR ? WriteTyped<string_t>
	             : physical == PhysicalType::FLOAT ? WriteTyped<float>
	             : width == 16                     ? WriteTyped<hugeint_t>
	             : width == 8                      ? WriteTyped<int64_t>
	             : width == 4                      ? WriteTyped<int32_t>
	             : width == 2                      ? WriteTyped<int16_t>
	                                               : WriteTyped<int8_t>;
	write(column, count, is_high, result);
}

static void WriteNumbered(const lbx_kernel_result &column, idx_t count, Vector &values, Vector &result) {
	SelectionVector ids(count);
	for (idx_t row = 0; row < count; row++) {
		ids.set_index(row, column.nulls[row] ? 0 : column.values[row].low);
	}
	VectorOperations::Copy(values, result, ids, count, 0, 0);
	for (idx_t row = 0; row < count; row++) {
		if (column.nulls[row]) {
			FlatVector::SetNull(result, row, true);
		}
	}
}

shared_ptr<Partial> PartialOf(ClientContext &context, const EpochAggregate &aggregate, const vector<Vector *> &numbered,
                              const lbx_kernel_result *columns, idx_t groups) {
	auto partial = make_shared_ptr<Partial>();
	partial->rows.data.reserve(aggregate.outputs.size());
	for (idx_t i = 0; i < aggregate.outputs.size(); i++) {
		auto &term = aggregate.terms[aggregate.outputs[i]];
		auto &result = partial->rows.data.emplace_back(term.Type(), MaxValue<idx_t>(groups, 1));
		if (groups == 0) {
			continue;
		}
		if (i < aggregate.key_count) {
			numbered[i] ? WriteNumbered(columns[i], groups, *numbered[i], result)
						: WriteValues(columns[i], groups, false, result);
			continue;
		}
		auto &[first, input] = aggregate.kernel->measure_inputs[i - aggregate.key_count];
		auto own = columns + aggregate.key_count + first;
		if (term.gives_values) {
			term.statistic ? WriteValueCounts(*own, groups, result) : WriteDistinctValues(*own, groups, input, result);
		} else if (term.statistic) {
			term.statistic->Write(context, own, groups, input, result);
		} else if (term.role == LBX_BITMAP && aggregate.is_sent) {
			WriteSets(*own, groups, result);
		} else if (term.role == LBX_BITMAP) {
			for (idx_t row = 0; row < groups; row++) {
				FlatVector::GetData<string_t>(result)[row] = CountedSet(own->values[row].low);
			}
		} else {
			WriteValues(*own, groups, false, result);
		}
	}
	partial->Finish(groups);
	return partial;
}

} // namespace lbx
