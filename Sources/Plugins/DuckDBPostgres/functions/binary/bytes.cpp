// Functions of bytea, and string_agg where the engine's own does not do: for bytea, and with a delimiter a row.
#include "bytes.hpp"

namespace lbx {

using namespace duckdb;

int64_t CountIn(const Row &row, idx_t column) {
	return std::clamp<int64_t>(row.Get<int64_t>(column), INT32_MIN, INT32_MAX);
}

string Section(std::string_view bytes, int64_t start, int64_t length) {
	if (length < 0) {
		Fail(failures::INVALID_VALUE, "22011", "negative substring length not allowed");
	}
	auto first = std::clamp<int64_t>(start - 1, 0, bytes.size());
	return string(bytes.substr(first, std::max<int64_t>(start - 1 + length - first, 0)));
}

string Overlaid(std::string_view whole, std::string_view part, const Row &row) {
	int64_t start = CountIn(row, 2);
	int64_t length = row.Count() > 3 ? CountIn(row, 3) : static_cast<int64_t>(part.size());
	return Section(whole, 1, start - 1) + string(part) + Section(whole, start + length);
}

namespace {

template <bool AT_START, bool AT_END>
string TrimmedBytes(const Row &row) {
	auto bytes = row.Text(0);
	bool is_trimmed[256] = {};
	for (auto byte : row.Text(1)) {
		is_trimmed[uint8_t(byte)] = true;
	}
	while (AT_START && !bytes.empty() && is_trimmed[uint8_t(bytes.front())]) {
		bytes.remove_prefix(1);
	}
	while (AT_END && !bytes.empty() && is_trimmed[uint8_t(bytes.back())]) {
		bytes.remove_suffix(1);
	}
	return string(bytes);
}

// A value as the protocol's binary format has it.
template <class T>
string Sent(const Row &row) {
	auto value = row.Get<T>(0);
	string bytes(const_char_ptr_cast(&value), sizeof(T));
	std::reverse(bytes.begin(), bytes.end());
	return bytes;
}

void AddSends(Functions &functions, const LogicalType &bytea) {
	functions.Add(Each("int2send", {LogicalType::SMALLINT}, bytea, Sent<int16_t>));
	functions.Add(Each("int4send", {INT4}, bytea, Sent<int32_t>));
	functions.Add(Each("int8send", {INT8}, bytea, Sent<int64_t>));
	functions.Add(Each("float4send", {LogicalType::FLOAT}, bytea, Sent<float>));
	functions.Add(Each("float8send", {LogicalType::DOUBLE}, bytea, Sent<double>));
	// The engine keeps the highest bit flipped.
	functions.Add(Each("uuid_send", {LogicalType::UUID}, bytea, [](const Row &row) {
		auto bytes = Sent<hugeint_t>(row);
		bytes[0] ^= 0x80;
		return bytes;
	}));
}

// The second argument, as a place among the bytes or bits of the first.
idx_t PlaceIn(const Row &row, int64_t a_byte) {
	auto place = row.Get<int64_t>(1);
	int64_t count = row.Text(0).size() * a_byte;
	if (place < 0 || place >= count) {
		Fail(failures::INVALID_VALUE, "2202E", "index " + std::to_string(place) + " out of valid range, 0.." + std::to_string(count - 1));
	}
	return place;
}

void AddPlaces(Functions &functions, const LogicalType &bytea) {
	functions.Add(Each("get_byte", {bytea, INT8}, INT4, [](const Row &row) { return row.Text(0)[PlaceIn(row, 1)] & 0xFF; }));
	functions.Add(
		Each("set_byte", {bytea, INT8, INT4}, bytea, [](const Row &row) { return row.Copy(0).replace(PlaceIn(row, 1), 1, 1, static_cast<char>(row.Get<int32_t>(2))); }));
	functions.Replace(Each("get_bit", {bytea, INT8}, INT4, [](const Row &row) { return row.Text(0)[PlaceIn(row, 8) / 8] >> PlaceIn(row, 8) % 8 & 1; }));
	functions.Replace(Each("set_bit", {bytea, INT8, INT4}, bytea, [](const Row &row) {
		auto bytes = row.Copy(0);
		auto place = PlaceIn(row, 8);
		if (row.Get<int32_t>(2) & ~1) {
			Fail(failures::INVALID_OPTION, "22023", "new bit must be 0 or 1");
		}
		bytes[place / 8] = (bytes[place / 8] & ~(1 << place % 8)) | row.Get<int32_t>(2) << place % 8;
		return bytes;
	}));
}

// Every value with the delimiter before it, in the engine's memory; the first delimiter is left out in the end.
struct Delimited {
	data_ptr_t bytes;
	idx_t size;
	idx_t capacity;
	idx_t first;

	void Append(const void *more, idx_t count, ArenaAllocator &arena) {
		if (!bytes || size + count > capacity) {
			auto larger = 2 * (size + count) + 8;
			bytes = bytes ? arena.Reallocate(bytes, capacity, larger) : arena.Allocate(larger);
			capacity = larger;
		}
		memcpy(bytes + size, more, count);
		size += count;
	}
};

struct Delimiting {
	static bool IgnoreNull() { return false; }
	static void Initialize(Delimited &state) { state = {}; }
	template <class A, class B, class STATE, class OP>
	static void Operation(STATE &state, const A &value, const B &given, AggregateBinaryInput &data) {
		if (data.left_mask.RowIsValid(data.lidx)) {
			auto delimiter = data.right_mask.RowIsValid(data.ridx) ? given : string_t("");
			state.first = state.bytes ? state.first : delimiter.GetSize();
			state.Append(delimiter.GetData(), delimiter.GetSize(), data.input.allocator);
			state.Append(value.GetData(), value.GetSize(), data.input.allocator);
		}
	}
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &data) {
		if (source.bytes) {
			target.first = target.bytes ? target.first : source.first;
			target.Append(source.bytes, source.size, data.allocator);
		}
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		if (!state.bytes) {
			return data.ReturnNull();
		}
		target = StringVector::AddStringOrBlob(data.result, const_char_ptr_cast(state.bytes + state.first), state.size - state.first);
	}
};

AggregateFunction DelimitedOf(const char *name, const LogicalType &type) {
	auto function = AggregateFunction::BinaryAggregate<Delimited, string_t, string_t, string_t, Delimiting>(type, type, type);
	function.name = name;
	return function;
}

} // namespace

void AddBytes(Functions &functions) {
	const LogicalType bytea = LogicalType::BLOB;
	for (auto name : {"substring", "substr"}) {
		functions.Add(Each(name, {bytea, INT8}, bytea, [](const Row &row) { return Section(row.Text(0), CountIn(row, 1)); }));
		functions.Add(Each(name, {bytea, INT8, INT8}, bytea, [](const Row &row) { return Section(row.Text(0), CountIn(row, 1), CountIn(row, 2)); }));
	}
	auto overlaid = [](const Row &row) { return Overlaid(row.Text(0), row.Text(1), row); };
	functions.Add(Each("overlay", {bytea, bytea, INT8}, bytea, overlaid));
	functions.Add(Each("overlay", {bytea, bytea, INT8, INT8}, bytea, overlaid));
	functions.Add(Each("position", {bytea, bytea}, INT4, [](const Row &row) { return static_cast<int32_t>(row.Text(0).find(row.Text(1)) + 1); }));
	AddPlaces(functions, bytea);
	AddSends(functions, bytea);
	functions.Overload(Each("trim", {bytea, bytea}, bytea, TrimmedBytes<true, true>));
	functions.Overload(Each("ltrim", {bytea, bytea}, bytea, TrimmedBytes<true, false>));
	functions.Overload(Each("rtrim", {bytea, bytea}, bytea, TrimmedBytes<false, true>));
	functions.Replace(Each("bit_length", {bytea}, INT4, [](const Row &row) { return static_cast<int32_t>(row.Text(0).size() * 8); }));
	functions.Replace(Each("bit_count", {bytea}, INT8, [](const Row &row) {
		int64_t count = 0;
		for (uint8_t byte : row.Text(0)) {
			count += __builtin_popcount(byte);
		}
		return count;
	}));
	functions.Add(DelimitedOf("lbx_string_agg", TEXT));
	functions.Add(DelimitedOf("lbx_string_agg", bytea));
	auto joined = DelimitedOf("string_agg", bytea);
	functions.Overload(joined);
	// With a constant as the delimiter the engine's own, for texts, would be the better match.
	joined.arguments[1] = TEXT;
	joined.SetBindCallback([](ClientContext &, AggregateFunction &function, vector<unique_ptr<Expression>> &) -> unique_ptr<FunctionData> {
		function.arguments[1] = LogicalType::BLOB;
		return nullptr;
	});
	functions.Overload(joined);
}

} // namespace lbx
