#include "join_key_set.hpp"

#include "invariant.hpp"

#include "duckdb/common/types/hash.hpp"
#include "duckdb/common/vector_operations/vector_operations.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Key = JoinKeySet::Key;
static_assert(sizeof(Key) == sizeof(string_t));

constexpr idx_t SLOTS_MIN = 16, FILTER_BITS_PER_KEY = 64, FILTER_BITS_MIN = 4096, FILTER_BITS_MAX = 1 << 21;

// Its high bits depend on all bits of the word, and the set uses no others.
uint64_t Scramble(uint64_t word) {
	return (word ^ word >> 32) * 0x9E3779B97F4A7C15;
}

string_t TextOf(const Key &key) {
	return Load<string_t>(const_data_ptr_cast(&key));
}

std::pair<Key, uint64_t> KeyOf(const string_t &text) {
	return {Load<Key>(const_data_ptr_cast(&text)), Hash(text)};
}

std::pair<Key, uint64_t> KeyOf(const hugeint_t &value) {
	return {{value.lower, uint64_t(value.upper)}, Scramble(value.lower + Scramble(value.upper))};
}

template <class INTEGER>
std::pair<Key, uint64_t> KeyOf(INTEGER value) {
	auto word = uint64_t(int64_t(value));
	return {{word, 0}, Scramble(word)};
}

// Calls `visit` with a value of the physical type that an integer column has.
template <class VISIT>
void WithIntegerType(PhysicalType type, VISIT visit) {
	switch (type) {
	case PhysicalType::BOOL:
	case PhysicalType::INT8:
		return visit(int8_t());
	case PhysicalType::UINT8:
		return visit(uint8_t());
	case PhysicalType::INT16:
		return visit(int16_t());
	case PhysicalType::UINT16:
		return visit(uint16_t());
	case PhysicalType::INT32:
		return visit(int32_t());
	case PhysicalType::UINT32:
		return visit(uint32_t());
	default:
		return visit(int64_t());
	}
}

} // namespace

JoinKeySet::Form JoinKeySet::FormOf(const LogicalType &type) {
	auto held = type.InternalType();
	if (held == PhysicalType::VARCHAR || held == PhysicalType::INT128) {
		return held == PhysicalType::VARCHAR ? Form::TEXT : Form::WIDE;
	}
	bool fits_word = held == PhysicalType::BOOL || held == PhysicalType::INT64 ||
	                 (TypeIsInteger(held) && GetTypeIdSize(held) < sizeof(int64_t));
	return fits_word && type.id() != LogicalTypeId::TIME_TZ ? Form::INTEGER : Form::HASH;
}

JoinKeySet::JoinKeySet(LogicalType own, bool bounds_only)
	: type(std::move(own)), form(FormOf(type)), slots(SLOTS_MIN),
	  why_incomplete(bounds_only ? "only its bounds are compared" : nullptr) {}

template <class VISIT>
void JoinKeySet::EachKey(Vector &values, idx_t count, uint8_t *nulls, VISIT visit) const {
	UnifiedVectorFormat format;
	values.ToUnifiedFormat(count, format);
	auto each = [&](auto sample, const UnifiedVectorFormat &source) {
		auto data = reinterpret_cast<const decltype(sample) *>(source.data);
		if (format.validity.AllValid() && !source.sel->IsSet()) {
			for (idx_t i = 0; i < count; i++) {
				auto [key, hash] = KeyOf(data[i]);
				visit(i, key, hash);
			}
			return;
		}
		for (idx_t i = 0; i < count; i++) {
			if (format.validity.RowIsValid(format.sel->get_index(i))) {
				auto [key, hash] = KeyOf(data[source.sel->get_index(i)]);
				visit(i, key, hash);
			} else if (nulls) {
				nulls[i] = true;
			}
		}
	};
	if (form == Form::HASH) {
		Vector hashed(LogicalType::HASH, count);
		UnifiedVectorFormat words;
		VectorOperations::Hash(values, hashed, count);
		hashed.ToUnifiedFormat(count, words);
		each(int64_t(), words);
	} else if (form == Form::INTEGER) {
		WithIntegerType(values.GetType().InternalType(), [&](auto sample) { each(sample, format); });
	} else {
		form == Form::TEXT ? each(string_t(), format) : each(hugeint_t(), format);
	}
}

idx_t JoinKeySet::SlotOf(const Key &key, uint64_t hash) const {
	auto mask = slots.size() - 1;
	for (idx_t slot = hash >> __builtin_clzll(mask);; slot = (slot + 1) & mask) {
		if (slots[slot] == 0) {
			return slot;
		}
		auto &known = keys[slots[slot] - 1];
		if (form == Form::TEXT ? TextOf(known) == TextOf(key) : known.low == key.low && known.high == key.high) {
			return slot;
		}
	}
}

void JoinKeySet::Insert(Key key, uint64_t hash) {
	auto slot = SlotOf(key, hash);
	if (slots[slot] != 0) {
		return;
	}
	text_bytes += form == Form::TEXT ? TextOf(key).GetSize() : 0;
	if (keys.size() == KEYS_MAX || text_bytes > TEXT_BYTES_MAX) {
		return GiveUp("it has too many keys");
	}
	keys.push_back(form == Form::TEXT && !TextOf(key).IsInlined() ? KeyOf(texts.AddBlob(TextOf(key))).first : key);
	hashes.push_back(hash);
	slots[slot] = uint32_t(keys.size());
	if (2 * keys.size() > slots.size()) {
		slots.assign(4 * slots.size(), 0);
		for (uint32_t index = 0; index < keys.size(); index++) {
			slots[SlotOf(keys[index], hashes[index])] = index + 1;
		}
	}
}

void JoinKeySet::GiveUp(const char *reason) {
	why_incomplete = reason;
	std::tie(keys, hashes, slots) = std::tuple(decltype(keys)(), decltype(hashes)(), decltype(slots)());
	texts.Destroy();
}

void JoinKeySet::Abandon() {
	is_abandoned = true;
	GiveUp("a key could not be computed");
}

void JoinKeySet::Add(Vector &values, idx_t count) {
	idx_t visited = 0;
	EachKey(values, count, nullptr, [&](idx_t, const Key &key, uint64_t hash) {
		auto number = form == Form::WIDE ? __int128((unsigned __int128)key.high << 64 | key.low) : int64_t(key.low);
		least = has_values ? std::min(least, number) : number;
		greatest = has_values ? std::max(greatest, number) : number;
		has_values = true;
		visited++;
		if (!why_incomplete) {
			Insert(key, hash);
		}
	});
	has_null |= visited < count;
}

void JoinKeySet::Add(const Value &value) {
	Vector one(value);
	Add(one, 1);
}

void JoinKeySet::Seal() {
	auto bits = std::clamp<idx_t>(NextPowerOfTwo(keys.size() * FILTER_BITS_PER_KEY), FILTER_BITS_MIN, FILTER_BITS_MAX);
	filter.assign(bits / 64, 0);
	filter_shift = __builtin_clzll(bits - 1);
	for (auto hash : hashes) {
		auto bit = hash >> filter_shift;
		filter[bit / 64] |= uint64_t(1) << bit % 64;
	}
}

std::optional<std::pair<hugeint_t, hugeint_t>> JoinKeySet::Bounds() const {
	if (!has_values || is_abandoned || (form != Form::INTEGER && form != Form::WIDE)) {
		return {};
	}
	auto wide = [](__int128 number) { return hugeint_t(int64_t(number >> 64), uint64_t(number)); };
	return std::pair(wide(least), wide(greatest));
}

bool JoinKeySet::ContainsInteger(int64_t value) const {
	auto [key, hash] = KeyOf(value);
	return slots[SlotOf(key, hash)] != 0;
}

bool JoinKeySet::HasIntegerBetween(int64_t low, int64_t high) const {
	return std::any_of(keys.begin(), keys.end(),
	                   [&](const Key &key) { return int64_t(key.low) >= low && int64_t(key.low) <= high; });
}

void JoinKeySet::Mark(Vector &values, idx_t count, bool marks_nulls, uint8_t *passes) const {
	LBX_INVARIANT(!why_incomplete && !filter.empty(), "only a complete and sealed key set filters rows");
	auto words = filter.data();
	EachKey(values, count, marks_nulls ? passes : nullptr,
	        [this, words, passes, shift = filter_shift](idx_t i, const Key &key, uint64_t hash) {
				auto bit = hash >> shift;
				if (__builtin_expect(words[bit / 64] >> bit % 64 & 1, false) && slots[SlotOf(key, hash)] != 0) {
					passes[i] = true;
				}
			});
}

idx_t JoinKeySet::CopyTo(Vector &result) const {
	if (form != Form::INTEGER) {
		std::copy(keys.begin(), keys.end(), reinterpret_cast<Key *>(FlatVector::GetData(result)));
		return keys.size();
	}
	idx_t count = 0;
	WithIntegerType(result.GetType().InternalType(), [&](auto sample) {
		auto data = reinterpret_cast<decltype(sample) *>(FlatVector::GetData(result));
		for (auto &key : keys) {
			data[count] = decltype(sample)(key.low);
			count += int64_t(data[count]) == int64_t(key.low);
		}
	});
	return count;
}

shared_ptr<const JoinKeySet> JoinKeySet::CastTo(const LogicalType &target) const {
	auto result = make_shared_ptr<JoinKeySet>(target);
	if (why_incomplete || form == Form::HASH) {
		result->Abandon();
	} else {
		Vector all(type, keys.size() + 1);
		for (idx_t start = 0, count = CopyTo(all); start < count; start += STANDARD_VECTOR_SIZE) {
			auto end = MinValue<idx_t>(start + STANDARD_VECTOR_SIZE, count);
			Vector part(all, start, end), cast(target);
			string error;
			VectorOperations::DefaultTryCast(part, cast, end - start, &error);
			result->Add(cast, end - start);
		}
	}
	// A key that no row can equal is still a key, and no NULL.
	std::tie(result->has_null, result->has_values) = std::tie(has_null, has_values);
	result->Seal();
	return result;
}

} // namespace lbx
