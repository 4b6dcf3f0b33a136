// Dense numbers for distinct values, in the order of their first appearance. A partial is made for every slice, and
// DuckDB's hash tables take longer to set up than a filtered slice takes to scan.
#pragma once
#include "Plugins/DuckDBScan/engine.hpp"

#include "duckdb/common/types/hash.hpp"
#include "duckdb/common/types/string_heap.hpp"

namespace lbx {

constexpr uint32_t NO_NUMBER = UINT32_MAX;

// A vector of integers of any width.
class Integers {
public:
	Integers(Vector &values, idx_t count) : width(duckdb::GetTypeIdSize(values.GetType().InternalType())) {
		values.ToUnifiedFormat(count, format);
	}

	bool IsNull(idx_t row) const { return !format.validity.RowIsValid(format.sel->get_index(row)); }

	int64_t operator[](idx_t row) const {
		auto bytes = format.data + format.sel->get_index(row) * width;
		return width == 8   ? duckdb::Load<int64_t>(bytes)
		       : width == 4 ? duckdb::Load<int32_t>(bytes)
		       : width == 2 ? duckdb::Load<int16_t>(bytes)
		                    : duckdb::Load<int8_t>(bytes);
	}

private:
	const idx_t width;
	duckdb::UnifiedVectorFormat format;
};

// Open addressing with linear probing, at most half full.
template <class KEY>
class NumberTable {
public:
	struct Slot {
		KEY key;
		uint32_t number = NO_NUMBER;
	};

	// The caller fills a slot that has no number.
	Slot &Find(const KEY &key) {
		if (used * 2 >= slots.size()) {
			Grow();
		}
		auto mask = slots.size() - 1;
		for (auto place = HashOf(key) & mask;; place = (place + 1) & mask) {
			if (slots[place].number == NO_NUMBER) {
				used++;
				return slots[place];
			}
			if (slots[place].key == key) {
				return slots[place];
			}
		}
	}
	idx_t Bytes() const { return slots.size() * sizeof(Slot); }

private:
	static uint64_t HashOf(uint64_t key) { return duckdb::MurmurHash64(key); }
	static uint64_t HashOf(const string_t &key) { return duckdb::Hash(key); }

	__attribute__((noinline)) void Grow() {
		auto old = std::exchange(slots, std::vector<Slot>(std::max<idx_t>(64, slots.size() * 4)));
		used = 0;
		for (auto &slot : old) {
			if (slot.number != NO_NUMBER) {
				Find(slot.key) = slot;
			}
		}
	}

	std::vector<Slot> slots;
	idx_t used = 0;
};

class IntegerNumbering {
public:
	uint32_t Of(uint64_t key) { return key < direct.size() && direct[key] != NO_NUMBER ? direct[key] : Lookup(key); }
	// A number that no key has.
	uint32_t Reserve() { return count++; }
	uint32_t Count() const { return count; }

private:
	// Smaller keys index an array.
	static constexpr uint64_t DIRECT_MAX = 1 << 16;

	uint32_t Lookup(uint64_t key) {
		if (key < DIRECT_MAX) {
			if (key >= direct.size()) {
				direct.resize(duckdb::NextPowerOfTwo(key + 1), NO_NUMBER);
			}
			return direct[key] = count++;
		}
		auto &slot = table.Find(key);
		if (slot.number == NO_NUMBER) {
			slot = {key, count++};
		}
		return slot.number;
	}

	std::vector<uint32_t> direct;
	NumberTable<uint64_t> table;
	uint32_t count = 0;
};

class StringNumbering {
public:
	uint32_t Of(const string_t &key) {
		auto &slot = table.Find(key);
		if (slot.number == NO_NUMBER) {
			slot = {key.IsInlined() ? key : heap.AddBlob(key), count++};
		}
		return slot.number;
	}
	uint32_t Reserve() { return count++; }
	uint32_t Count() const { return count; }
	idx_t Bytes() const { return table.Bytes() + heap.AllocationSize(); }

private:
	NumberTable<string_t> table;
	duckdb::StringHeap heap;
	uint32_t count = 0;
};

// Numbers the values of a column by their bytes, NULL included. A dictionary's entries are looked up once.
class ColumnNumbering {
public:
	// `shared` numbers the strings in the place of its own table, and NULL then gets NO_NUMBER.
	void Number(Vector &values, idx_t count, uint32_t *numbers, StringNumbering *shared = nullptr);
	uint32_t Count() const { return integers.Count() + strings.Count(); }

private:
	IntegerNumbering integers;
	StringNumbering strings;
	uint32_t null_number = NO_NUMBER;
	string dictionary;
	std::vector<uint32_t> by_code;
};

// Numbers the distinct rows of several columns, and keeps the first row of each.
class Grouping {
public:
	explicit Grouping(const vector<LogicalType> &types);
	// Returns false, and sets only numbers[0], if all rows are of one group.
	bool Number(DataChunk &keys, idx_t count, uint32_t *numbers);
	idx_t Count() const { return groups; }

	DataChunk first_rows;

private:
	std::vector<ColumnNumbering> columns;
	std::vector<IntegerNumbering> pairs;
	idx_t groups = 0;
};

} // namespace lbx
