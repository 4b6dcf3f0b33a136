#include "measures.hpp"

namespace lbx {
using namespace duckdb;

static vector<LogicalType> KeyTypes(const EpochAggregate &aggregate) {
	auto types = aggregate.Types();
	types.resize(aggregate.key_count);
	return types;
}

Totals::Totals(const EpochAggregate &aggregate, bool merges) : aggregate(aggregate), grouping(KeyTypes(aggregate)) {
	for (idx_t i = aggregate.key_count; i < aggregate.outputs.size(); i++) {
		measures.push_back(Measure::Make(aggregate.terms[aggregate.outputs[i]], merges));
	}
}

bool Totals::Merge(Partial &partial) {
	auto count = partial.rows.size();
	if (count + grouping.Count() > STANDARD_VECTOR_SIZE) {
		return false;
	}
	if (count == 0) {
		return true;
	}
	DataChunk keys;
	for (idx_t i = 0; i < aggregate.key_count; i++) {
		keys.data.emplace_back(partial.rows.data[i]);
	}
	keys.SetCardinality(count);
	uint32_t numbers[STANDARD_VECTOR_SIZE];
	bool differ = grouping.Number(keys, count, numbers);
	for (idx_t i = 0; i < measures.size(); i++) {
		Vector values(partial.rows.data[aggregate.key_count + i]);
		measures[i]->Add(values, {count, grouping.Count(), numbers, differ});
	}
	return true;
}

shared_ptr<Partial> Totals::Finish() {
	auto partial = make_shared_ptr<Partial>();
	auto count = grouping.Count();
	partial->rows.data.reserve(aggregate.outputs.size());
	for (idx_t i = 0; i < aggregate.outputs.size(); i++) {
		auto &term = aggregate.terms[aggregate.outputs[i]];
		auto &column = partial->rows.data.emplace_back(term.Type(), MaxValue<idx_t>(count, 1));
		if (i < aggregate.key_count) {
			VectorOperations::Copy(grouping.first_rows.data[i], column, count, 0, 0);
		} else {
			partial->bytes += measures[i - aggregate.key_count]->Finish(column);
		}
		if (term.ids) {
			partial->ids.push_back(term.ids);
		}
	}
	partial->Finish(count);
	return partial;
}

void Partial::Finish(idx_t count) {
	// What a vector and the first block of a string heap take besides the values.
	constexpr idx_t VECTOR_BYTES = 256, HEAP_BYTES = 2048;
	for (auto &column : rows.data) {
		auto physical = column.GetType().InternalType();
		idx_t heap = 0;
		for (idx_t row = 0; physical == PhysicalType::VARCHAR && row < count; row++) {
			auto &text = FlatVector::GetData<string_t>(column)[row];
			heap += FlatVector::IsNull(column, row) || text.IsInlined() ? 0 : text.GetSize();
		}
		if (physical == PhysicalType::LIST) {
			heap = column.GetAllocationSize(count);
		}
		bytes += VECTOR_BYTES + count * GetTypeIdSize(physical) + (heap ? HEAP_BYTES + heap + heap / 2 : 0);
	}
	rows.SetCapacity(MaxValue<idx_t>(count, 1));
	rows.SetCardinality(count);
}

} // namespace lbx
