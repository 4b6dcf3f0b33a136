#include "join_index.hpp"

#include "duckdb/storage/buffer_manager.hpp"
#include "lbx_reruns.h"

namespace lbx {
using namespace duckdb;

namespace {

// An array takes four bytes for each integer between the least key and the greatest.
constexpr idx_t DENSE_SLOTS_MIN = 1 << 18, DENSE_SLOTS_PER_ROW = 8;
// Updated keys lie far apart, and clearing so many slots is still faster than hashing one key.
constexpr idx_t DENSE_SLOTS_PER_CHANGED_ROW = 32;
// An index may take this part of the memory limit.
constexpr idx_t MEMORY_SHARE = 4;
// The conditions of a dimension can have other constants in each statement, so those indexes share so many entries.
constexpr idx_t FILTERED_INDEXES_MAX = 256;
// An index is seldom in the processor's cache, so each step of a lookup is asked for so many rows ahead.
constexpr idx_t PREFETCHED_ROWS = 8;

// The keys of some rows, each as bytes that are equal exactly where the keys are.
class EncodedKeys {
public:
	EncodedKeys(DataChunk &values, const vector<bool> &matches_null) {
		vector<UnifiedVectorFormat> formats(matches_null.size());
		vector<idx_t> widths;
		idx_t room = 0;
		for (idx_t i = 0; i < formats.size(); i++) {
			values.data[i].ToUnifiedFormat(values.size(), formats[i]);
			auto type = values.data[i].GetType().InternalType();
			widths.push_back(type == PhysicalType::VARCHAR ? TEXT : GetTypeIdSize(type));
			room += values.size() * (1 + MaxValue<idx_t>(widths[i], sizeof(uint32_t)));
			for (idx_t row = 0; widths[i] == TEXT && row < values.size(); row++) {
				auto index = formats[i].sel->get_index(row);
				room += formats[i].validity.RowIsValid(index) ? TextAt(formats[i].data, index).GetSize() : 0;
			}
		}
		bytes = make_unsafe_uniq_array_uninitialized<char>(room + 1);
		auto end = bytes.get();
		for (idx_t row = 0; row < values.size(); row++) {
			can_match[row] = true;
			for (idx_t i = 0; i < formats.size(); i++) {
				auto index = formats[i].sel->get_index(row);
				bool is_valid = formats[i].validity.RowIsValid(index);
				if (matches_null[i]) {
					*end++ = char(is_valid);
				}
				can_match[row] &= is_valid || matches_null[i];
				if (is_valid) {
					end = Append(end, widths[i], formats[i].data, index, i + 1 == formats.size());
				}
			}
			ends[row] = end - bytes.get();
		}
		for (idx_t row = 0; row < values.size(); row++) {
			hashes[row] = HashOf((*this)[row]);
		}
	}

	std::string_view operator[](idx_t row) const {
		auto start = row == 0 ? 0 : ends[row - 1];
		return {bytes.get() + start, ends[row] - start};
	}

	static uint64_t HashOf(std::string_view key) { return Hash(key.data(), key.size()); }

	bool can_match[STANDARD_VECTOR_SIZE];
	uint64_t hashes[STANDARD_VECTOR_SIZE];

private:
	// In the place of a width.
	static constexpr idx_t TEXT = 0;

	static const string_t &TextAt(const_data_ptr_t data, idx_t index) {
		return reinterpret_cast<const string_t *>(data)[index];
	}

	static char *Append(char *end, idx_t width, const_data_ptr_t data, idx_t index, bool is_last) {
		if (width != TEXT) {
			// With a constant size a uuid is copied without a call.
			width == 16 ? memcpy(end, data + index * 16, 16) : memcpy(end, data + index * width, width);
			return end + width;
		}
		auto &text = TextAt(data, index);
		uint32_t length = text.GetSize();
		if (!is_last) {
			end = std::copy_n(const_char_ptr_cast(&length), sizeof(length), end);
		}
		return std::copy_n(text.GetData(), length, end);
	}

	unsafe_unique_array<char> bytes;
	idx_t ends[STANDARD_VECTOR_SIZE];
};

// A slot's low bits hold a key's number plus one. Those that the table's size leaves over hold more of the hash, so a
// probe seldom reads a key that does not match.
uint32_t TagOf(uint64_t hash, idx_t slot_count) {
	return uint32_t(hash >> 32) & ~uint32_t(slot_count - 1);
}

// NO_PLACE for an empty slot.
uint32_t NumberIn(uint32_t slot, idx_t slot_count) {
	return (slot & uint32_t(slot_count - 1)) - 1;
}

// The least or greatest point that the bound lets pass. Nothing if none does.
std::optional<int64_t> PointOf(const ValidityBound &bound, const Integers &values, idx_t row, bool is_lower) {
	if (values.IsNull(row)) {
		return bound.is_open_if_null ? std::optional(is_lower ? INT64_MIN : INT64_MAX) : std::nullopt;
	}
	int64_t point;
	bool overflows = __builtin_add_overflow(values[row], bound.is_inclusive ? 0 : is_lower ? 1 : -1, &point);
	return overflows ? std::nullopt : std::optional(point);
}

} // namespace

shared_ptr<JoinIndex> JoinIndex::Of(ClientContext &context, const Dimension &dimension) {
	if (dimension.index) {
		return dimension.index;
	}
	if (dimension.unfiltered) {
		return Of(context, *dimension.unfiltered);
	}
	if (dimension.derived.IsValid()) {
		auto index = make_shared_ptr<JoinIndex>();
		// Its keys were proven unique, so it is too large or an expression has failed. The plain plan is tried next.
		if (!index->Build(context, dimension, nullptr)) {
			throw InvalidInputException("an intermediate result could not be indexed");
		}
		return index;
	}
	auto &cache = CachedObjects::Of(context);
	auto name = NameOf(dimension);
	// A newer version takes the place of the one before.
	auto entry = IsFixed(dimension) ? dimension.definition
	                                : std::to_string(EncodedKeys::HashOf(dimension.definition) % FILTERED_INDEXES_MAX);
	auto index = cache.Get<JoinIndex>(entry);
	std::optional<CachedObjects::BuildTurn> turn;
	if (!index || index->name != name) {
		turn.emplace(context, name);
		index = cache.Get<JoinIndex>(entry);
	}
	if (index && index->name == name) {
		index->hits++;
		return index->is_usable ? index : nullptr;
	}
	auto began = lbx_thread_cpu_nanos();
	auto earlier = std::exchange(index, make_shared_ptr<JoinIndex>());
	try {
		if (!(index->is_usable = index->Build(context, dimension, std::move(earlier)))) {
			index = make_shared_ptr<JoinIndex>();
		}
	} catch (const OutOfMemoryException &) {
		// DuckDB's own join can spill. Nothing is cached, since a later statement may find room.
		return nullptr;
	}
	index->name = name;
	index->relation = dimension.is_extract ? "" : dimension.relation;
	index->source = dimension.Rows();
	index->build_nanos = lbx_thread_cpu_nanos() - began;
	index->memory.reset();
	cache.Put(entry, index);
	NoteBuilt(context, dimension);
	return index->is_usable ? index : nullptr;
}

shared_ptr<JoinIndex> JoinIndex::Cached(ClientContext &context, const Dimension &dimension) {
	auto index = CachedObjects::Of(context).Get<JoinIndex>(dimension.definition);
	return index && index->name == NameOf(dimension) && index->is_usable ? (index->hits++, index) : nullptr;
}

void JoinIndex::Reserve() {
	// The cache counts the base already.
	auto bytes = GetEstimatedCacheMemory().GetIndex() - (base ? base->GetEstimatedCacheMemory().GetIndex() : 0);
	if (bytes > memory->Bytes()) {
		memory->Add(bytes - memory->Bytes());
	}
}

optional_idx JoinIndex::GetEstimatedCacheMemory() const {
	idx_t others = 512 + 2 * name.size() + lineage.size() + (base ? base->GetEstimatedCacheMemory().GetIndex() : 0);
	for (auto &group : groups) {
		others += sizeof(ShownRows) + sizeof(GroupID) + group.bits.size() * sizeof(uint64_t);
	}
	return others + (key_places.capacity() + slots.capacity()) * sizeof(uint32_t) +
	       key_ends.capacity() * sizeof(uint64_t) + key_bytes.capacity() + periods.capacity() * sizeof(Period);
}

void JoinIndex::Allocate(const Dimension &dimension, const CandidateRows &indexed, idx_t bytes_max) {
	auto rows = dimension.Rows();
	auto column = dimension.keys.size() == 1 ? ColumnOf(WithoutIntegerWidening(*dimension.keys[0])) : nullptr;
	if (column && KindOf(dimension.keys[0]->return_type) == LBX_VALUE_INTEGER && !has_validity && !matches_null[0]) {
		int64_t last_key = INT64_MIN;
		first_key = INT64_MAX;
		for (auto group : indexed.groups) {
			auto zone = ZoneOf(rows->Group(group), column->binding.column_index);
			std::tie(first_key, last_key) = std::tuple(MinValue(first_key, zone.min), MaxValue(last_key, zone.max));
		}
		auto count = __int128(last_key) - first_key + 1;
		auto slots_max = indexed.count * (base ? DENSE_SLOTS_PER_CHANGED_ROW : DENSE_SLOTS_PER_ROW);
		is_dense = count > 0 && count <= MaxValue(DENSE_SLOTS_MIN, slots_max) && count * sizeof(uint32_t) <= bytes_max;
		key_places.assign(is_dense ? count : 0, NO_PLACE);
	}
	// The rows of a derived relation are mostly its keys, so the table need not grow.
	bool is_sized = dimension.derived.IsValid() && rows->GroupCount() > 0 && dimension.conditions.empty();
	slots.assign(is_dense ? 0 : is_sized ? NextPowerOfTwo(2 * rows->RowCount() + 64) : 64, 0);
}

bool JoinIndex::Build(ClientContext &context, const Dimension &dimension, shared_ptr<JoinIndex> earlier) {
	auto rows = dimension.Rows();
	std::tie(matches_null, has_validity) = std::tuple(dimension.matches_null, dimension.HasValidity());
	auto bytes_max = BufferManager::GetBufferManager(context).GetMaxMemory() / MEMORY_SHARE;
	NoteGroups(dimension);
	// Near the limit, the keys that a base has lost must not make the join lose its index.
	bool has_room = earlier && 2 * earlier->GetEstimatedCacheMemory().GetIndex() <= bytes_max;
	auto changed = Inherit(*rows, has_room && IsEnabled(context, parts::INDEX_OF_CHANGES) ? earlier : nullptr);
	earlier = nullptr;
	auto indexed = dimension.FindCandidates(context, {}, &changed.groups);
	for (auto &[group, came] : changed.found) {
		indexed.found[group] = std::move(came);
	}
	indexed.count = MinValue(indexed.count, changed.count);
	Allocate(dimension, indexed, bytes_max);
	memory.emplace(context);
	bool fits = rows->GroupCount() < NO_PLACE / Dimension::GROUP_PLACES;
	auto add = [&](DataChunk &values, const uint32_t *places) {
		uint32_t in_base[STANDARD_VECTOR_SIZE];
		fits = fits && (!base || FindInBase(values, in_base) == 0);
		fits = fits && (is_dense ? AddDense(dimension, values, places) : Add(dimension, values, places));
		fits = fits && GetEstimatedCacheMemory().GetIndex() <= bytes_max;
		if (fits) {
			Reserve();
		}
		return fits;
	};
	try {
		dimension.ScanCandidates(context, indexed, {}, dimension.IndexedValues(), add);
	} catch (const std::exception &error) {
		// The plain plan reports it, if it evaluates that row at all.
		RethrowUnlessOfValue(error);
		return false;
	}
	key_bytes.shrink_to_fit();
	key_ends.shrink_to_fit();
	return fits && (!has_validity || SortPeriods(dimension.allows_duplicates));
}

bool JoinIndex::AddDense(const Dimension &dimension, DataChunk &values, const uint32_t *places) {
	Integers keys(values.data[0], values.size());
	for (idx_t row = 0; row < values.size(); row++) {
		if (keys.IsNull(row)) {
			continue;
		}
		auto slot = uint64_t(keys[row]) - uint64_t(first_key);
		if (slot >= key_places.size() || (key_places[slot] != NO_PLACE && !dimension.allows_duplicates)) {
			return false;
		}
		key_count += std::exchange(key_places[slot], places[row]) == NO_PLACE;
	}
	return true;
}

bool JoinIndex::Add(const Dimension &dimension, DataChunk &values, const uint32_t *places) {
	EncodedKeys keys(values, matches_null);
	std::optional<Integers> from, until;
	if (has_validity) {
		from.emplace(values.data[matches_null.size()], values.size());
		until.emplace(values.data[matches_null.size() + 1], values.size());
	}
	while (2 * (key_count + values.size()) > slots.size()) {
		Grow();
	}
	for (idx_t row = 0; row < values.size(); row++) {
		if (!keys.can_match[row]) {
			continue;
		}
		__builtin_prefetch(
			&slots[keys.hashes[MinValue(row + PREFETCHED_ROWS, values.size() - 1)] & (slots.size() - 1)]);
		auto &slot = slots[Probe(keys[row], keys.hashes[row])];
		if (slot == 0) {
			key_bytes += keys[row];
			key_ends.push_back(key_bytes.size());
			key_places.push_back(places[row]);
			slot = TagOf(keys.hashes[row], slots.size()) | ++key_count;
		} else if (!has_validity && !dimension.allows_duplicates) {
			return false;
		}
		auto first = from ? PointOf(dimension.from, *from, row, true) : std::nullopt;
		auto last = until ? PointOf(dimension.until, *until, row, false) : std::nullopt;
		if (first && last && *first <= *last) {
			periods.push_back({*first, *last, NumberIn(slot, slots.size()), places[row]});
		}
	}
	return true;
}

bool JoinIndex::SortPeriods(bool may_overlap) {
	FindPeriodStarts();
	std::vector<Period> sorted(periods.size());
	for (auto &period : periods) {
		sorted[key_places[period.key]++] = period;
	}
	periods = std::move(sorted);
	for (idx_t key = 0, start = 0; key < key_count; start = key_places[key++]) {
		std::sort(periods.begin() + start, periods.begin() + key_places[key],
		          [](auto &a, auto &b) { return a.first < b.first; });
	}
	auto overlap = [](auto &a, auto &b) { return a.key == b.key && a.last >= b.first; };
	idx_t kept = 0;
	for (auto &period : periods) {
		if (kept == 0 || !overlap(periods[kept - 1], period)) {
			periods[kept++] = period;
		} else if (may_overlap) {
			periods[kept - 1].last = MaxValue(periods[kept - 1].last, period.last);
		} else {
			return false;
		}
	}
	periods.resize(kept);
	FindPeriodStarts();
	return true;
}

void JoinIndex::FindPeriodStarts() {
	key_places.assign(key_count + 1, 0);
	for (auto &period : periods) {
		key_places[period.key + 1]++;
	}
	std::partial_sum(key_places.begin(), key_places.end(), key_places.begin());
}

std::string_view JoinIndex::KeyAt(uint32_t number) const {
	auto start = number == 0 ? 0 : key_ends[number - 1];
	return {key_bytes.data() + start, key_ends[number] - start};
}

idx_t JoinIndex::Probe(std::string_view key, uint64_t hash) const {
	auto slot = hash & (slots.size() - 1);
	auto tag = TagOf(hash, slots.size());
	while (slots[slot] != 0 &&
	       ((slots[slot] ^ tag) >= slots.size() || KeyAt(NumberIn(slots[slot], slots.size())) != key)) {
		slot = (slot + 1) & (slots.size() - 1);
	}
	return slot;
}

void JoinIndex::Grow() {
	slots.assign(slots.size() * (slots.size() < 1 << 20 ? 4 : 2), 0);
	for (uint32_t number = 0; number < key_count; number++) {
		auto hash = EncodedKeys::HashOf(KeyAt(number));
		auto slot = hash & (slots.size() - 1);
		while (slots[slot] != 0) {
			slot = (slot + 1) & (slots.size() - 1);
		}
		slots[slot] = TagOf(hash, slots.size()) | (number + 1);
	}
}

void JoinIndex::FindInOwn(DataChunk &arguments, uint32_t *places) const {
	auto count = arguments.size();
	if (is_dense) {
		Integers keys(arguments.data[0], count);
		for (idx_t row = 0; row < count; row++) {
			auto slot = keys.IsNull(row) ? UINT64_MAX : uint64_t(keys[row]) - uint64_t(first_key);
			places[row] = slot < key_places.size() ? key_places[slot] : NO_PLACE;
		}
		return;
	}
	if (!has_validity) {
		FindKeys(arguments, places);
		std::transform(places, places + count, places,
		               [&](uint32_t key) { return key == NO_PLACE ? key : key_places[key]; });
		return;
	}
	Integers keys(arguments.data[0], count), points(arguments.data[1], count);
	// Each row's periods are found first, in a loop whose reads do not wait for each other.
	uint32_t ends[STANDARD_VECTOR_SIZE];
	for (idx_t row = 0; row < count; row++) {
		bool is_known = !keys.IsNull(row) && !points.IsNull(row) && idx_t(keys[row]) < key_count;
		places[row] = is_known ? key_places[keys[row]] : 0;
		ends[row] = is_known ? key_places[keys[row] + 1] : 0;
	}
	for (idx_t row = 0; row < count; row++) {
		auto ahead = MinValue(row + 2 * PREFETCHED_ROWS, count - 1);
		__builtin_prefetch(periods.data() + places[ahead]);
		__builtin_prefetch(reinterpret_cast<const char *>(periods.data() + ends[ahead]) - 1);
		auto point = places[row] < ends[row] ? points[row] : 0;
		auto end = periods.data() + ends[row];
		auto period =
			std::partition_point(periods.data() + places[row], end, [&](auto &own) { return own.last < point; });
		places[row] = period != end && period->first <= point ? period->place : NO_PLACE;
	}
}

void JoinIndex::FindKeys(DataChunk &given, uint32_t *numbers) const {
	EncodedKeys keys(given, matches_null);
	auto count = given.size();
	auto home = [&](idx_t row) -> auto & {
		return slots[keys.hashes[MinValue(row, count - 1)] & (slots.size() - 1)];
	};
	for (idx_t row = 0; row < count; row++) {
		__builtin_prefetch(&home(row + 3 * PREFETCHED_ROWS));
		if (auto number = NumberIn(home(row + 2 * PREFETCHED_ROWS), slots.size()); number != NO_PLACE) {
			__builtin_prefetch(&key_ends[number]);
		}
		if (auto number = NumberIn(home(row + PREFETCHED_ROWS), slots.size()); number != NO_PLACE) {
			auto key = KeyAt(number);
			__builtin_prefetch(key.data());
			__builtin_prefetch(key.data() + key.size());
		}
		numbers[row] =
			keys.can_match[row] ? NumberIn(slots[Probe(keys[row], keys.hashes[row])], slots.size()) : NO_PLACE;
	}
}

bool JoinIndex::HasAll(const Zone &zone) const {
	return is_dense && key_count == key_places.size() && !zone.has_nulls && zone.min >= first_key &&
	       __int128(zone.max) - first_key < __int128(key_count);
}

} // namespace lbx
