#include "outer_classes.hpp"
#include "../plan/digest.hpp"

#include "duckdb/common/serializer/deserializer.hpp"
#include "duckdb/common/serializer/serializer.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// For each key's position in the number of a group.
constexpr idx_t POSITION_BITS = 64 / OuterClasses::KEYS_MAX;

struct ClassData final : FunctionData {
	explicit ClassData(shared_ptr<const OuterClasses> classes) : classes(std::move(classes)) {}
	unique_ptr<FunctionData> Copy() const override { return make_uniq<ClassData>(classes); }
	// The call's last argument tells different ones apart.
	bool Equals(const FunctionData &) const override { return true; }

	const shared_ptr<const OuterClasses> classes;
};

void FindClasses(DataChunk &arguments, ExpressionState &state, Vector &result) {
	result.SetVectorType(VectorType::FLAT_VECTOR);
	auto &classes = *state.expr.Cast<BoundFunctionExpression>().bind_info->Cast<ClassData>().classes;
	classes.Find(arguments, FlatVector::GetData<int32_t>(result));
	if (arguments.AllConstant()) {
		result.SetVectorType(VectorType::CONSTANT_VECTOR);
	}
}

void WriteClasses(Serializer &serializer, const optional_ptr<FunctionData> data, const ScalarFunction &) {
	auto &values = data->Cast<ClassData>().classes->values;
	serializer.WriteList(100, "values", values.size(), [&](Serializer::List &list, idx_t i) {
		list.WriteObject([&](Serializer &value) {
			value.WriteProperty(100, "kind", uint8_t(values[i].kind));
			value.WriteProperty(101, "type", values[i].type);
			value.WriteProperty(102, "columns", values[i].columns);
		});
	});
}

unique_ptr<FunctionData> ReadClasses(Deserializer &deserializer, ScalarFunction &) {
	vector<ComparedValue> values;
	deserializer.ReadList(100, "values", [&](Deserializer::List &list, idx_t) {
		list.ReadObject([&](Deserializer &value) {
			values.push_back({ComparedValue::Kind(value.ReadProperty<uint8_t>(100, "kind")),
			                  value.ReadProperty<LogicalType>(101, "type"),
			                  value.ReadProperty<vector<vector<Value>>>(102, "columns")});
		});
	});
	return make_uniq<ClassData>(make_shared_ptr<const OuterClasses>(std::move(values)));
}

string BytesOf(const Value &value) {
	if (value.type().InternalType() == PhysicalType::VARCHAR) {
		return StringValue::Get(value);
	}
	auto wide = value.GetValueUnsafe<hugeint_t>();
	return string(const_char_ptr_cast(&wide), sizeof(wide));
}

// Of an integer-like value. At the end of its type there is none, and no outer value needs it.
Value Neighbour(const Value &value, int64_t step) {
	auto width = GetTypeIdSize(value.type().InternalType());
	int64_t max = INT64_MAX >> (64 - 8 * width);
	int64_t next = std::clamp<__int128>(__int128(IntegerOf(value)) + step, -max - 1, max);
	Vector result(value.type(), 1);
	memcpy(FlatVector::GetData(result), &next, width);
	return result.GetValue(0);
}

} // namespace

OuterClasses::OuterClasses(vector<ComparedValue> given) : values(std::move(given)), dictionaries(values.size()) {
	static_assert(2 * ROWS_MAX < 1 << POSITION_BITS);
	for (idx_t i = 0; i < values.size(); i++) {
		auto &[sorted, integers, positions, bytes] = dictionaries[i];
		// A key that is equal has the row's own value, whatever else it is compared with.
		for (idx_t column = 0; column < (values[i].kind == ComparedValue::KEY ? 1 : values[i].columns.size());
		     column++) {
			auto &cells = values[i].columns[column];
			std::copy_if(cells.begin(), cells.end(), std::back_inserter(sorted),
			             [](auto &own) { return !own.IsNull(); });
		}
		bool is_integer = KindOf(values[i].type) == LBX_VALUE_INTEGER;
		auto is_less = [&](auto &a, auto &b) {
			return is_integer ? IntegerOf(a) < IntegerOf(b) : BytesOf(a) < BytesOf(b);
		};
		std::sort(sorted.begin(), sorted.end(), is_less);
		sorted.erase(std::unique(sorted.begin(), sorted.end(), std::not_fn(is_less)), sorted.end());
		for (idx_t k = 0; k < sorted.size(); k++) {
			is_integer ? integers.push_back(IntegerOf(sorted[k]))
					   : void(positions[bytes.emplace_back(BytesOf(sorted[k]))] = 2 * k + 1);
		}
	}
	for (idx_t row = 0; row < values[0].columns[0].size(); row++) {
		uint64_t keys = 0;
		bool has_keys = true;
		for (idx_t i = 0; i < values.size(); i++) {
			if (values[i].kind == ComparedValue::KEY) {
				has_keys &= !values[i].columns[0][row].IsNull();
				keys = keys << POSITION_BITS | PositionOf(i, values[i].columns[0][row]);
			}
		}
		if (!has_keys) {
			continue;
		}
		auto [found, is_new] = group_of_keys.try_emplace(keys, groups.size());
		auto &group = is_new ? groups.emplace_back() : groups[found->second];
		group.rows++;
		group.own.resize(values.size());
		for (idx_t i = 0; i < values.size(); i++) {
			for (idx_t column = 0; column < (values[i].kind == ComparedValue::KEY ? 1 : values[i].columns.size());
			     column++) {
				if (auto &cell = values[i].columns[column][row]; !cell.IsNull()) {
					group.own[i].push_back(PositionOf(i, cell));
				}
			}
		}
	}
	// Class 0 has the outer rows whose keys no row has.
	double count = 1;
	for (auto &group : groups) {
		double own_count = 1;
		for (idx_t i = 0; i < values.size(); i++) {
			auto &own = group.own[i];
			std::sort(own.begin(), own.end());
			own.erase(std::unique(own.begin(), own.end()), own.end());
			own_count *= ClassCount(group, i);
		}
		group.first_number = MinValue<double>(std::exchange(count, count + own_count), INT32_MAX);
		pairs += own_count * group.rows;
	}
}

OuterClasses::Position OuterClasses::PositionOf(idx_t value, const Value &cell) const {
	auto &[sorted, integers, positions, bytes] = dictionaries[value];
	if (cell.IsNull()) {
		return OF_NULL;
	}
	return integers.empty()
	           ? positions.at(BytesOf(cell))
	           : 2 * (std::lower_bound(integers.begin(), integers.end(), IntegerOf(cell)) - integers.begin()) + 1;
}

// A member's are NULL with all strangers, and each own value. An ordered value's are NULL, each own value, and the
// gaps.
idx_t OuterClasses::ClassCount(const Group &group, idx_t value) const {
	auto kind = values[value].kind;
	auto count = group.own[value].size();
	return kind == ComparedValue::KEY || count == 0 ? 1 : kind == ComparedValue::MEMBER ? 1 + count : 2 + 2 * count;
}

Value OuterClasses::Representative(const Group &group, idx_t value, idx_t index) const {
	auto own = [&](idx_t k) -> auto & {
		return dictionaries[value].sorted[group.own[value][k] / 2];
	};
	auto kind = values[value].kind;
	if (kind != ComparedValue::KEY && index == 0) {
		return Value(values[value].type);
	} else if (kind != ComparedValue::ORDERED) {
		return own(kind == ComparedValue::KEY ? 0 : index - 1);
	}
	return index == 1 ? Neighbour(own(0), -1) : index % 2 ? Neighbour(own(index / 2 - 1), 1) : own(index / 2 - 1);
}

unique_ptr<ColumnDataCollection> OuterClasses::Representatives(ClientContext &context) const {
	vector<LogicalType> types{LogicalType::INTEGER};
	for (auto &value : values) {
		types.push_back(value.type);
	}
	auto rows = make_uniq<ColumnDataCollection>(Allocator::DefaultAllocator(), types);
	DataChunk chunk;
	chunk.Initialize(context, types);
	auto add = [&](const Group *group, idx_t index) {
		FlatVector::GetData<int32_t>(chunk.data[0])[chunk.size()] = group ? group->first_number + index : 0;
		for (idx_t i = values.size(); i-- > 0; index /= group ? ClassCount(*group, i) : 1) {
			chunk.data[i + 1].SetValue(chunk.size(), group ? Representative(*group, i, index % ClassCount(*group, i))
			                                               : Value(values[i].type));
		}
		chunk.SetCardinality(chunk.size() + 1);
		if (chunk.size() == STANDARD_VECTOR_SIZE) {
			rows->Append(chunk);
			chunk.Reset();
		}
	};
	add(nullptr, 0);
	for (auto &group : groups) {
		idx_t count = 1;
		for (idx_t i = 0; i < values.size(); i++) {
			count *= ClassCount(group, i);
		}
		for (idx_t index = 0; index < count; index++) {
			add(&group, index);
		}
	}
	rows->Append(chunk);
	return rows;
}

void OuterClasses::FindPositions(idx_t value, Vector &outer, idx_t count, Position *result) const {
	auto &[sorted, integers, positions, bytes] = dictionaries[value];
	if (KindOf(values[value].type) == LBX_VALUE_INTEGER) {
		Integers numbers(outer, count);
		idx_t found = 0;
		for (idx_t row = 0; row < count; row++) {
			auto number = numbers[row];
			// Neighbouring rows have about the same time.
			if ((found > 0 && integers[found - 1] >= number) || (found < integers.size() && integers[found] < number)) {
				found = std::lower_bound(integers.begin(), integers.end(), number) - integers.begin();
			}
			result[row] =
				numbers.IsNull(row) ? OF_NULL : 2 * found + (found < integers.size() && integers[found] == number);
		}
		return;
	}
	UnifiedVectorFormat format;
	outer.ToUnifiedFormat(count, format);
	bool is_text = values[value].type.InternalType() == PhysicalType::VARCHAR;
	// By their places, which a dictionary's values share.
	std::pair<idx_t, Position> recent[256];
	std::fill(std::begin(recent), std::end(recent), std::pair(DConstants::INVALID_INDEX, OF_NULL));
	for (idx_t row = 0; row < count; row++) {
		auto index = format.sel->get_index(row);
		auto &[place, position] = recent[index % std::size(recent)];
		if (std::exchange(place, index) != index) {
			auto cell = format.data + index * sizeof(hugeint_t);
			auto &text = *reinterpret_cast<const string_t *>(cell);
			auto found = !format.validity.RowIsValid(index) ? positions.end()
			             : is_text                          ? positions.find({text.GetData(), text.GetSize()})
			                       : positions.find({const_char_ptr_cast(cell), sizeof(hugeint_t)});
			position = found == positions.end() ? OF_NULL : found->second;
		}
		result[row] = position;
	}
}

void OuterClasses::Find(DataChunk &arguments, int32_t *numbers) const {
	auto count = arguments.size();
	Position positions[STANDARD_VECTOR_SIZE];
	uint64_t keys[STANDARD_VECTOR_SIZE] = {};
	for (idx_t i = 0; i < values.size(); i++) {
		if (values[i].kind == ComparedValue::KEY) {
			FindPositions(i, arguments.data[i], count, positions);
			// What no row has becomes an even position, which no group has.
			for (idx_t row = 0; row < count; row++) {
				keys[row] = keys[row] << POSITION_BITS | (positions[row] == OF_NULL ? 0 : positions[row]);
			}
		}
	}
	const Group *found[STANDARD_VECTOR_SIZE];
	for (idx_t row = 0; row < count; row++) {
		auto group = group_of_keys.find(keys[row]);
		found[row] = group == group_of_keys.end() ? nullptr : groups.data() + group->second;
		numbers[row] = 0;
	}
	for (idx_t i = 0; i < values.size(); i++) {
		if (values[i].kind == ComparedValue::KEY) {
			continue;
		}
		FindPositions(i, arguments.data[i], count, positions);
		bool is_ordered = values[i].kind == ComparedValue::ORDERED;
		for (idx_t row = 0; row < count; row++) {
			auto own = found[row] ? found[row]->own.data() + i : nullptr;
			if (own && !own->empty()) {
				int32_t below = std::lower_bound(own->begin(), own->end(), positions[row]) - own->begin();
				bool is_own = below < own->size() && own->data()[below] == positions[row];
				auto index = positions[row] == OF_NULL ? 0 : is_ordered ? 1 + 2 * below + is_own : is_own * (1 + below);
				numbers[row] = numbers[row] * (1 + own->size()) * (1 + is_ordered) + index;
			}
		}
	}
	for (idx_t row = 0; row < count; row++) {
		numbers[row] += found[row] ? found[row]->first_number : 0;
	}
}

// The last argument is not read. It puts the classes into the call's signature.
Bound ClassOf(shared_ptr<const OuterClasses> classes, vector<Bound> outer_values) {
	DigestWriter writer;
	for (auto &value : classes->values) {
		writer.Add(uint64_t(value.kind)).Add(uint64_t(value.columns.size()));
		for (auto &column : value.columns) {
			writer.Add(uint64_t(column.size()));
			std::for_each(column.begin(), column.end(), [&](auto &cell) { writer.Add(cell); });
		}
	}
	outer_values.push_back(BoundText(writer.Finish()->Text()));
	auto function = ClassCatalogFunction();
	for (auto &value : outer_values) {
		function.arguments.push_back(value->return_type);
	}
	return make_uniq<BoundFunctionExpression>(LogicalType::INTEGER, std::move(function), std::move(outer_values),
	                                          make_uniq<ClassData>(std::move(classes)));
}

bool IsClassCall(const Expression &expression) {
	return FunctionName(expression) == CLASS_FUNCTION;
}

// The optimizer copies plans by the names of their functions.
ScalarFunction ClassCatalogFunction() {
	ScalarFunction function(CLASS_FUNCTION, {}, LogicalType::INTEGER, FindClasses);
	function.varargs = LogicalType::ANY;
	function.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	function.bind = [](auto &, auto &, auto &) -> unique_ptr<FunctionData> {
		throw BinderException("%s is part of plans and cannot be called", CLASS_FUNCTION);
	};
	std::tie(function.serialize, function.deserialize) = std::tuple(WriteClasses, ReadClasses);
	return function;
}

} // namespace lbx
