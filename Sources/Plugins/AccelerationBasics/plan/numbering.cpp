#include "numbering.hpp"

namespace lbx {
using namespace duckdb;

void ColumnNumbering::Number(Vector &values, idx_t count, uint32_t *numbers, StringNumbering *shared) {
	UnifiedVectorFormat format;
	values.ToUnifiedFormat(count, format);
	auto physical = values.GetType().InternalType();
	auto width = GetTypeIdSize(physical);
	auto null = [&] {
		if (null_number == NO_NUMBER && !shared) {
			null_number = width > 8 ? strings.Reserve() : integers.Reserve();
		}
		return null_number;
	};
	auto each = [&](auto number_of) {
		for (idx_t row = 0; row < count; row++) {
			auto index = format.sel->get_index(row);
			numbers[row] = format.validity.RowIsValid(index) ? number_of(index) : null();
		}
	};
	auto data = format.data;
	auto &texts = shared ? *shared : strings;
	auto text_number = [&](idx_t index) { return texts.Of(reinterpret_cast<const string_t *>(data)[index]); };
	if (physical == PhysicalType::VARCHAR) {
		bool is_dictionary = values.GetVectorType() == VectorType::DICTIONARY_VECTOR &&
		                     !DictionaryVector::DictionaryId(values).empty() &&
		                     DictionaryVector::DictionarySize(values).IsValid();
		if (!is_dictionary) {
			return each(text_number);
		}
		if (dictionary != DictionaryVector::DictionaryId(values)) {
			dictionary = DictionaryVector::DictionaryId(values);
			by_code.assign(DictionaryVector::DictionarySize(values).GetIndex(), NO_NUMBER);
		}
		auto known = by_code.data();
		return each(
			[&](idx_t code) { return known[code] != NO_NUMBER ? known[code] : known[code] = text_number(code); });
	}
	switch (width) {
	case 1:
		return each([&](idx_t index) { return integers.Of(data[index]); });
	case 2:
		return each([&](idx_t index) { return integers.Of(Load<uint16_t>(data + 2 * index)); });
	case 4:
		return each([&](idx_t index) { return integers.Of(Load<uint32_t>(data + 4 * index)); });
	case 8:
		return each([&](idx_t index) { return integers.Of(Load<uint64_t>(data + 8 * index)); });
	default:
		return each([&](idx_t index) { return texts.Of(string_t(const_char_ptr_cast(data + width * index), width)); });
	}
}

Grouping::Grouping(const vector<LogicalType> &types) : columns(types.size()), pairs(types.size()) {
	if (!types.empty()) {
		first_rows.Initialize(Allocator::DefaultAllocator(), types, 64);
	}
}

bool Grouping::Number(DataChunk &keys, idx_t count, uint32_t *numbers) {
	if (columns.empty()) {
		numbers[0] = 0;
		groups = 1;
		return false;
	}
	if (keys.AllConstant()) {
		count = 1;
	}
	uint32_t next[STANDARD_VECTOR_SIZE];
	for (idx_t column = 0; column < columns.size(); column++) {
		auto target = column == 0 ? numbers : next;
		bool is_constant = keys.data[column].GetVectorType() == VectorType::CONSTANT_VECTOR;
		columns[column].Number(keys.data[column], is_constant ? 1 : count, target);
		if (is_constant) {
			std::fill_n(target, count, target[0]);
		}
		auto &pair = pairs[column];
		for (idx_t row = 0; column > 0 && row < count; row++) {
			// Small pairs make small keys, which need no hashing.
			uint64_t before = numbers[row];
			numbers[row] = pair.Of(next[row] < 64 ? before * 64 + next[row] : 1ULL << 63 | before << 32 | next[row]);
		}
	}
	auto total = columns.size() == 1 ? columns[0].Count() : pairs.back().Count();
	idx_t added = 0;
	for (idx_t row = 0; groups < total; row++) {
		if (numbers[row] == groups) {
			next[added++] = row;
			groups++;
		}
	}
	if (SelectionVector firsts(next); added > 0) {
		first_rows.Append(keys, true, &firsts, added);
	}
	return count > 1;
}

} // namespace lbx
