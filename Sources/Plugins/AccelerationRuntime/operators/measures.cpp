#include "measures.hpp"
#include "Plugins/AccelerationBasics/terms/bitmaps.hpp"

#include "duckdb/common/operator/comparison_operators.hpp"

#include <numeric>

namespace lbx {
using namespace duckdb;

namespace {

// Calls `body` with a value of the C++ type that holds the type. False if there is none.
template <class BODY>
bool WithNumberType(const LogicalType &type, BODY body) {
	switch (type.InternalType()) {
	case PhysicalType::BOOL:
	case PhysicalType::INT8:
		return body(int8_t()), true;
	case PhysicalType::INT16:
		return body(int16_t()), true;
	case PhysicalType::INT32:
		return body(int32_t()), true;
	case PhysicalType::INT64:
		return body(int64_t()), true;
	case PhysicalType::INT128:
		return body(__int128()), true;
	case PhysicalType::UINT8:
		return body(uint8_t()), true;
	case PhysicalType::UINT16:
		return body(uint16_t()), true;
	case PhysicalType::UINT32:
		return body(uint32_t()), true;
	case PhysicalType::UINT64:
		return body(uint64_t()), true;
	case PhysicalType::FLOAT:
		return body(float()), true;
	case PhysicalType::DOUBLE:
		return body(double()), true;
	default:
		return false;
	}
}

// Calls `visit` with the row and the value of each row that is not NULL.
template <class T, class VISIT>
void EachValue(Vector &values, idx_t count, VISIT visit) {
	UnifiedVectorFormat format;
	values.ToUnifiedFormat(count, format);
	auto data = format.data;
	if (format.validity.AllValid() && !format.sel->IsSet()) {
		for (idx_t row = 0; row < count; row++) {
			visit(row, Load<T>(data + row * sizeof(T)));
		}
		return;
	}
	for (idx_t row = 0; row < count; row++) {
		if (auto index = format.sel->get_index(row); format.validity.RowIsValid(index)) {
			visit(row, Load<T>(data + index * sizeof(T)));
		}
	}
}

class Count final : public Measure {
public:
	void Add(Vector &values, const GroupedRows &rows) override {
		counts.resize(rows.groups);
		UnifiedVectorFormat format;
		values.ToUnifiedFormat(rows.count, format);
		if (format.validity.AllValid() && !rows.differ) {
			counts[rows.numbers[0]] += rows.count;
			return;
		}
		auto target = counts.data();
		auto [count, groups, numbers, differ] = rows;
		bool all_valid = format.validity.AllValid();
		for (idx_t row = 0; row < count; row++) {
			target[numbers[differ ? row : 0]] += all_valid || format.validity.RowIsValid(format.sel->get_index(row));
		}
	}

	idx_t Finish(Vector &result) override {
		std::copy(counts.begin(), counts.end(), FlatVector::GetData<int64_t>(result));
		return 0;
	}

private:
	std::vector<int64_t> counts;
};

// A sum, a minimum or a maximum: NULL until it has seen a value.
template <class INPUT, class RESULT, lbx_role ROLE>
class Fold final : public Measure {
public:
	void Add(Vector &values, const GroupedRows &rows) override {
		states.resize(rows.groups);
		auto numbers = rows.numbers;
		auto target = states.data();
		if (rows.differ) {
			return EachValue<INPUT>(values, rows.count,
			                        [=](idx_t row, INPUT value) { target[numbers[row]].Add(value); });
		}
		auto state = target[numbers[0]];
		EachValue<INPUT>(values, rows.count, [&](idx_t, INPUT value) { state.Add(value); });
		target[numbers[0]] = state;
	}

	idx_t Finish(Vector &result) override {
		for (idx_t group = 0; group < states.size(); group++) {
			Store<RESULT>(states[group].value, FlatVector::GetData(result) + group * sizeof(RESULT));
			if (!states[group].is_set) {
				FlatVector::Validity(result).SetInvalid(group);
			}
		}
		return 0;
	}

private:
	struct State {
		RESULT value = 0;
		bool is_set = false;

		void Add(INPUT input) {
			if constexpr (ROLE != LBX_SUM) {
				// DuckDB's order, in which NaN is the greatest.
				bool wins =
					ROLE == LBX_MAX ? GreaterThan::Operation(input, value) : GreaterThan::Operation(value, input);
				value = wins || !is_set ? input : value;
			} else if constexpr (sizeof(INPUT) < 16) {
				value += input;
			} else if (__builtin_add_overflow(value, input, &value)) {
				throw OutOfRangeException("Overflow in HUGEINT addition");
			}
			is_set = true;
		}
	};
	std::vector<State> states;
};

// The least or greatest text, by its bytes.
class TextExtreme final : public Measure {
public:
	explicit TextExtreme(bool is_greatest) : is_greatest(is_greatest) {}

	void Add(Vector &values, const GroupedRows &rows) override {
		states.resize(rows.groups);
		EachValue<string_t>(values, rows.count, [&](idx_t row, const string_t &value) {
			auto &state = states[rows.numbers[rows.differ ? row : 0]];
			std::string_view text(value.GetData(), value.GetSize());
			if (!state || (is_greatest ? text > *state : text < *state)) {
				state = text;
			}
		});
	}

	idx_t Finish(Vector &result) override {
		for (idx_t group = 0; group < states.size(); group++) {
			FlatVector::GetData<string_t>(result)[group] =
				StringVector::AddStringOrBlob(result, states[group].value_or(""));
			FlatVector::Validity(result).Set(group, states[group].has_value());
		}
		return 0;
	}

private:
	const bool is_greatest;
	std::vector<std::optional<string>> states;
};

// Distinct values as a serialized Roaring bitmap of their low 32 bits, or of the numbers of strings.
class Bitmap final : public Measure {
public:
	explicit Bitmap(shared_ptr<StringIds> ids) : ids(std::move(ids)) {}

	void Add(Vector &values, const GroupedRows &rows) override {
		members.resize(rows.groups);
		auto add = [&](idx_t row, auto id) { members[rows.numbers[rows.differ ? row : 0]].push_back(uint32_t(id)); };
		if (!ids) {
			WithNumberType(values.GetType(), [&](auto type) { EachValue<decltype(type)>(values, rows.count, add); });
			return;
		}
		uint32_t numbers[STANDARD_VECTOR_SIZE];
		{
			std::lock_guard<std::mutex> guard(ids->lock);
			auto before = ids->numbering.Bytes();
			strings.Number(values, rows.count, numbers, &ids->numbering);
			shared_bytes += ids->numbering.Bytes() - before;
		}
		for (idx_t row = 0; row < rows.count; row++) {
			if (numbers[row] != NO_NUMBER) {
				add(row, numbers[row]);
			}
		}
	}

	idx_t Finish(Vector &result) override {
		for (idx_t group = 0; group < members.size(); group++) {
			Sort(members[group]);
			std::unique_ptr<roaring_bitmap_t, decltype(&roaring_bitmap_free)> bitmap(
				roaring_bitmap_of_ptr(members[group].size(), members[group].data()), roaring_bitmap_free);
			FlatVector::GetData<string_t>(result)[group] = Serialized(bitmap.get(), result);
		}
		return shared_bytes;
	}

private:
	// A radix sort, and no duplicates: a bitmap appends ascending values, and searches and shifts for all others.
	void Sort(std::vector<uint32_t> &values) {
		constexpr uint32_t BITS = 11, DIGITS = 1 << BITS;
		uint32_t varying = 0;
		if (values.size() < 128) {
			return std::sort(values.begin(), values.end());
		}
		for (auto value : values) {
			varying |= value ^ values[0];
		}
		if (varying / 64 < 2 * values.size()) {
			return SortDense(values, varying);
		}
		scratch.resize(values.size());
		for (uint32_t shift = 0; shift < 32 && varying >> shift; shift += BITS) {
			uint32_t starts[DIGITS] = {};
			for (auto value : values) {
				starts[(value >> shift) % DIGITS]++;
			}
			std::exclusive_scan(starts, starts + DIGITS, starts, 0u);
			for (auto value : values) {
				scratch[starts[(value >> shift) % DIGITS]++] = value;
			}
			values.swap(scratch);
		}
		values.erase(std::unique(values.begin(), values.end()), values.end());
	}

	// Where the values differ only in the few bits of `varying`, one pass through a bit set does both.
	static void SortDense(std::vector<uint32_t> &values, uint32_t varying) {
		std::vector<uint64_t> words(varying / 64 + 1);
		auto common = values[0] & ~varying;
		for (auto value : values) {
			words[(value & varying) / 64] |= uint64_t(1) << (value & varying) % 64;
		}
		auto end = values.begin();
		for (uint32_t index = 0; index < words.size(); index++) {
			for (auto word = words[index]; word; word &= word - 1) {
				*end++ = common | (index * 64 + __builtin_ctzll(word));
			}
		}
		values.erase(end, values.end());
	}

	const shared_ptr<StringIds> ids;
	ColumnNumbering strings;
	idx_t shared_bytes = 0;
	std::vector<std::vector<uint32_t>> members;
	std::vector<uint32_t> scratch;
};

class BitmapUnion final : public Measure {
public:
	~BitmapUnion() override {
		for (auto &state : states) {
			state.Free();
		}
	}

	void Add(Vector &values, const GroupedRows &rows) override {
		states.resize(rows.groups);
		EachValue<string_t>(values, rows.count,
		                    [&](idx_t row, string_t bytes) { states[rows.numbers[rows.differ ? row : 0]].Add(bytes); });
	}

	idx_t Finish(Vector &result) override {
		for (idx_t group = 0; group < states.size(); group++) {
			roaring_bitmap_repair_after_lazy(states[group].bitmap);
			FlatVector::GetData<string_t>(result)[group] = Serialized(states[group].bitmap, result);
		}
		return 0;
	}

private:
	std::vector<UnionState> states;
};

} // namespace

unique_ptr<Measure> Measure::Make(const Term &term, bool merges) {
	if (term.role == LBX_BITMAP) {
		return merges ? unique_ptr<Measure>(make_uniq<BitmapUnion>()) : make_uniq<Bitmap>(term.ids);
	}
	if (term.role == LBX_COUNT) {
		return merges ? unique_ptr<Measure>(make_uniq<Fold<int64_t, int64_t, LBX_SUM>>()) : make_uniq<Count>();
	}
	if (term.Type().InternalType() == PhysicalType::VARCHAR) {
		return make_uniq<TextExtreme>(term.role == LBX_MAX);
	}
	unique_ptr<Measure> result;
	WithNumberType(merges ? term.Type() : term.expression->return_type, [&](auto type) {
		using T = decltype(type);
		if (term.role == LBX_SUM) {
			result = make_uniq<Fold<T, std::conditional_t<std::is_floating_point_v<T>, double, __int128>, LBX_SUM>>();
		} else if (term.role == LBX_MIN) {
			result = make_uniq<Fold<T, T, LBX_MIN>>();
		} else {
			result = make_uniq<Fold<T, T, LBX_MAX>>();
		}
	});
	return result;
}

} // namespace lbx
