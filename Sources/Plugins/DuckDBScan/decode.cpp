#include "decode.hpp"

#include "decode_values.hpp"

#include <cstring>
#include <numeric>

namespace lbx {

using namespace duckdb;

static void SetNullConstant(Vector &result) {
	result.SetVectorType(VectorType::CONSTANT_VECTOR);
	ConstantVector::SetNull(result, true);
}

// 1. Validity

// Copies the bits: vectors above may write into a mask that is theirs.
static void SetValidity(const lbx_column &column, const Slice &slice, Vector &result) {
	if (!column.validity) {
		return;
	}
	auto &mask = FlatVector::Validity(result);
	if (!slice.rows && slice.start % 64 == 0) {
		mask.Initialize(MaxValue<idx_t>(mask.Capacity(), slice.count));
		memcpy(mask.GetData(), column.validity + slice.start / 64, ValidityMask::ValidityMaskSize(slice.count));
		return;
	}
	for (idx_t first = 0; first < slice.count; first += 64) {
		uint64_t nulls = 0;
		for (idx_t i = first, end = MinValue(first + 64, slice.count); i < end; i++) {
			nulls |= uint64_t(!IsValid(column, slice.rows ? slice.rows[i] : slice.start + i)) << i % 64;
		}
		if (nulls != 0) {
			mask.EnsureWritable();
			mask.GetData()[first / 64] &= ~nulls;
		}
	}
}

// 2. Constants

// The single value's string, for a column of strings.
static string_t ConstantString(const lbx_column &column) {
	auto offsets = static_cast<const uint32_t *>(column.data);
	return string_t(reinterpret_cast<const char *>(column.heap) + offsets[0], offsets[1] - offsets[0]);
}

static void FillConstant(const LogicalType &type, const lbx_column &column, idx_t count, Vector &result) {
	auto target = FlatVector::GetData(result);
	if (type.InternalType() == PhysicalType::VARCHAR) {
		auto value = ConstantString(column);
		for (idx_t i = 0; i < count; i++) {
			reinterpret_cast<string_t *>(target)[i] = value;
		}
		return;
	}
	auto width = GetTypeIdSize(type.InternalType());
	for (idx_t i = 0; i < count; i++) {
		memcpy(target + i * width, column.data, width);
	}
}

static void SetConstant(const LogicalType &type, const lbx_column &column, Vector &result) {
	FillConstant(type, column, 1, result);
	result.SetVectorType(VectorType::CONSTANT_VECTOR);
}

// 3. Nested values

static void DecodeList(const LogicalType &type, const lbx_column &column, const Slice &slice, Vector &result) {
	auto entries = FlatVector::GetData<list_entry_t>(result);
	Slice children{0, nullptr, 0};
	bool is_dense = true;
	for (idx_t i = 0; i < slice.count; i++) {
		entries[i] = ElementsOf(column, slice.rows ? slice.rows[i] : slice.start + i);
		children.start = entries[0].offset;
		is_dense &= entries[i].offset == children.start + children.count;
		children.count += entries[i].length;
	}
	std::vector<sel_t> elements(is_dense ? 0 : children.count);
	for (idx_t i = 0, next = 0; i < slice.count; next += entries[i++].length) {
		if (!is_dense) {
			std::iota(elements.begin() + next, elements.begin() + next + entries[i].length, entries[i].offset);
		}
		entries[i].offset = next;
	}
	ListVector::Reserve(result, children.count);
	if (children.count > 0) {
		children = is_dense ? children : Slice{0, elements.data(), children.count};
		DecodeCopy(ListType::GetChildType(type), column.children[0], children, ListVector::GetEntry(result));
	}
	ListVector::SetListSize(result, children.count);
}

static void DecodeArray(const LogicalType &type, const lbx_column &column, const Slice &slice, Vector &result) {
	auto size = ArrayType::GetSize(type);
	vector<sel_t> elements;
	for (idx_t i = 0; i < slice.count; i++) {
		auto row = slice.rows ? slice.rows[i] : slice.start + i;
		for (idx_t k = 0; k < size; k++) {
			elements.push_back(sel_t(row * size + k));
		}
	}
	Slice children {0, elements.data(), elements.size()};
	DecodeCopy(ArrayType::GetChildType(type), column.children[0], children, ArrayVector::GetEntry(result));
}

static void DecodeStruct(const LogicalType &type, const lbx_column &column, const Slice &slice, Vector &result) {
	auto &fields = StructType::GetChildTypes(type);
	auto &children = StructVector::GetEntries(result);
	for (idx_t i = 0; i < children.size(); i++) {
		DecodeCopy(fields[i].second, column.children[i], slice, *children[i]);
		// DuckDB expects a NULL structure's fields to be NULL.
		for (idx_t k = 0; column.validity && k < slice.count; k++) {
			if (!IsValid(column, slice.rows ? slice.rows[k] : slice.start + k)) {
				FlatVector::SetNull(*children[i], k, true);
			}
		}
	}
}

// A NULL decodes the first value, and the caller sets the validity.
static void DecodeSparse(const LogicalType &type, const lbx_column &column, const Slice &slice, Vector &result) {
	auto ranks = static_cast<const uint32_t *>(column.data);
	std::vector<sel_t> values(slice.count);
	for (idx_t i = 0; i < slice.count; i++) {
		auto row = slice.rows ? slice.rows[i] : slice.start + i;
		auto up_to_row = column.validity[row / 64] << (63 - row % 64);
		values[i] = (ranks[row / 64] + __builtin_popcountll(up_to_row) - 1) * (up_to_row >> 63);
	}
	DecodeCopy(type, column.children[0], {0, values.data(), slice.count}, result);
}

// 4. Any column

static void DecodeDictionaryCopy(const lbx_column &column, const Slice &slice, Vector &result) {
	auto target = FlatVector::GetData<string_t>(result);
	auto heap = reinterpret_cast<const char *>(column.heap);
	sel_t codes[STANDARD_VECTOR_SIZE];
	for (idx_t i = 0; i < slice.count; i++) {
		// The elements of lists can be more than a vector's rows.
		if (i % STANDARD_VECTOR_SIZE == 0) {
			auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, slice.count - i);
			ReadCodes(column, Slice{slice.start + i, slice.rows ? slice.rows + i : nullptr, count}, codes);
		}
		auto code = codes[i % STANDARD_VECTOR_SIZE];
		if (code >= column.dictionary_count) {
			target[i] = string_t(uint32_t(0)); // NULL
			continue;
		}
		auto start = column.dictionary_offsets[code];
		target[i] = string_t(heap + start, column.dictionary_offsets[code + 1] - start);
	}
}

static idx_t RowsOf(const Slice &slice) {
	idx_t most = 0;
	for (idx_t i = 0; slice.rows && i < slice.count; i++) {
		most = MaxValue<idx_t>(most, slice.rows[i] + 1);
	}
	return slice.rows ? most : slice.start + slice.count;
}

void DecodeCopy(const LogicalType &type, const lbx_column &column, const Slice &slice, Vector &result) {
	switch (column.encoding) {
	case LBX_PLAIN:
		CopyPlain(column, slice, FlatVector::GetData(result));
		break;
	case LBX_FRAME:
		Widen(column, type.InternalType(), slice, FlatVector::GetData(result));
		break;
	case LBX_CONSTANT:
		FillConstant(type, column, slice.count, result);
		break;
	case LBX_DICTIONARY:
		DecodeDictionaryCopy(column, slice, result);
		break;
	case LBX_STRINGS:
		MakeStrings(column, RowsOf(slice), slice, FlatVector::GetData<string_t>(result));
		break;
	case LBX_LIST:
		DecodeList(type, column, slice, result);
		break;
	case LBX_STRUCT:
		DecodeStruct(type, column, slice, result);
		break;
	case LBX_ARRAY:
		DecodeArray(type, column, slice, result);
		break;
	case LBX_SPARSE:
		DecodeSparse(type, column, slice, result);
		break;
	case LBX_PACKED:
		Unpack(column, type.InternalType(), slice, result);
		break;
	case LBX_ALL_NULL:
	case LBX_ABSENT:
		for (idx_t i = 0; i < slice.count; i++) {
			FlatVector::SetNull(result, i, true);
		}
		return;
	default:
		throw InternalException("scan: a column of the unknown encoding %d", int(column.encoding));
	}
	SetValidity(column, slice, result);
}

// 5. A snapshot's column

static void DecodeVirtual(const Snapshot &snapshot, idx_t group, column_t column, const Slice &slice, Vector &result) {
	if (column != COLUMN_IDENTIFIER_ROW_ID) {
		SetNullConstant(result);
		return;
	}
	auto first = snapshot.FirstRowID(group);
	auto target = FlatVector::GetData<int64_t>(result);
	for (idx_t i = 0; i < slice.count; i++) {
		target[i] = first + int64_t(slice.rows ? slice.rows[i] : slice.start + i);
	}
}

static void DecodeDictionary(const Snapshot &snapshot, idx_t group, column_t column, const Slice &slice,
                             Vector &result) {
	auto &source = snapshot.Group(group).columns[column];
	if (source.width == sizeof(sel_t) && !slice.rows && !source.validity) {
		auto codes = static_cast<const sel_t *>(source.data) + slice.start;
		result.Dictionary(snapshot.Dictionary(group, column), SelectionVector(const_cast<sel_t *>(codes)));
		return;
	}
	SelectionVector codes(MaxValue<idx_t>(slice.count, 1));
	ReadCodes(source, slice, codes.data());
	result.Dictionary(snapshot.Dictionary(group, column), codes);
}

void Decode(const Snapshot &snapshot, idx_t group, column_t index, const Slice &slice, Vector &result) {
	if (index >= snapshot.ColumnCount()) {
		return DecodeVirtual(snapshot, group, index, slice, result);
	}
	auto &rows = snapshot.Group(group);
	auto &column = rows.columns[index];
	auto &type = snapshot.types[index];
	switch (column.encoding) {
	case LBX_ALL_NULL:
		return SetNullConstant(result);
	case LBX_CONSTANT:
		if (!column.validity) {
			return SetConstant(type, column, result);
		}
		FillConstant(type, column, slice.count, result);
		break;
	case LBX_DICTIONARY:
		if (snapshot.is_sparse) {
			return DecodeCopy(type, column, slice, result);
		}
		return DecodeDictionary(snapshot, group, index, slice, result);
	case LBX_PLAIN:
		if (slice.rows) {
			CopyPlain(column, slice, FlatVector::GetData(result));
		} else {
			auto values = static_cast<const uint8_t *>(column.data) + slice.start * column.width;
			FlatVector::SetData(result, const_cast<data_ptr_t>(values));
		}
		break;
	case LBX_FRAME:
		Widen(column, type.InternalType(), slice, FlatVector::GetData(result));
		break;
	case LBX_STRINGS:
		MakeStrings(column, rows.rows, slice, FlatVector::GetData<string_t>(result));
		break;
	default:
		return DecodeCopy(type, column, slice, result);
	}
	SetValidity(column, slice, result);
}

} // namespace lbx
