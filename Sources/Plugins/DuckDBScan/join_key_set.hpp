// The distinct values of one key column, as a statement finds them while it runs (ADR 0056).
//
// Values are equal here if DuckDB's comparison of their type calls them equal. Integers, 128-bit values and texts are
// kept themselves. Of other types, whose equal values may differ in their bytes, only DuckDB's hash is kept, so such a
// set may contain more values than were added.
#pragma once
#include "engine.hpp"

#include "duckdb/common/types/string_heap.hpp"

#include <optional>

namespace lbx {

class JoinKeySet {
public:
	static constexpr idx_t KEYS_MAX = 1 << 17, TEXT_BYTES_MAX = 8 << 20;

	enum class Form : uint8_t { INTEGER, WIDE, TEXT, HASH };
	static Form FormOf(const LogicalType &type);

	// An integer or a hash in `low`, the two words of a wide value, or a string_t.
	struct Key {
		uint64_t low, high;
	};

	// With `bounds_only` no keys are kept, as for a join by < or >.
	explicit JoinKeySet(LogicalType type, bool bounds_only = false);

	// One thread at a time. Beyond the limits only the bounds are kept.
	void Add(Vector &values, idx_t count);
	void Add(const duckdb::Value &value);
	// A value could not be computed, so nothing is known of the set.
	void Abandon();
	// After the last value, and before anything else.
	void Seal();

	// Why it has no keys; null if it has all.
	const char *WhyIncomplete() const { return why_incomplete; }
	bool IsAbandoned() const { return is_abandoned; }
	bool HasNull() const { return has_null; }
	bool HasValues() const { return has_values; }
	const std::vector<Key> &Keys() const { return keys; }
	// Of integers and wide values, if there are any.
	std::optional<std::pair<duckdb::hugeint_t, duckdb::hugeint_t>> Bounds() const;

	// These need all keys. A column of integers may be of another width than the keys.
	bool ContainsInteger(int64_t value) const;
	bool HasIntegerBetween(int64_t low, int64_t high) const;
	// Sets `passes[i]` for each value that is in the set, and clears none.
	void Mark(Vector &values, idx_t count, bool marks_nulls, uint8_t *passes) const;
	// The keys that a column of this type can hold. `result` is flat, has room for all, and borrows texts.
	idx_t CopyTo(Vector &result) const;

	// Those that another type can hold, perhaps rounded. It is abandoned unless this one has all its keys.
	shared_ptr<const JoinKeySet> CastTo(const LogicalType &target) const;

	const LogicalType type;
	const Form form;

private:
	// Calls `visit` with the index, the key and its hash of each value that is not NULL.
	template <class VISIT>
	void EachKey(Vector &values, idx_t count, uint8_t *nulls, VISIT visit) const;
	// The slot that has the key, or the empty one where it belongs.
	idx_t SlotOf(const Key &key, uint64_t hash) const;
	void Insert(Key key, uint64_t hash);
	void GiveUp(const char *reason);

	std::vector<Key> keys;
	std::vector<uint64_t> hashes;
	// Open addressing. A slot holds a key's index plus one.
	std::vector<uint32_t> slots;
	// A bit for each hash's highest bits. It spares most rows that are no members the table.
	std::vector<uint64_t> filter;
	int filter_shift = 0;
	duckdb::StringHeap texts;
	idx_t text_bytes = 0;
	__int128 least = 0, greatest = 0;
	bool has_null = false, has_values = false, is_abandoned = false;
	const char *why_incomplete = nullptr;
};

} // namespace lbx
