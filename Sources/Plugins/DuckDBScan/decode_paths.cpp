#include "decode_paths.hpp"
#include "decode_values.hpp"

#include "duckdb/common/vector_operations/vector_operations.hpp"

namespace lbx {
using namespace duckdb;

std::vector<uint8_t> CompareLabels(Vector &labels, idx_t count, const Value &wanted) {
	std::vector<uint8_t> are_equal(count);
	Vector constant(wanted);
	SelectionVector equal(STANDARD_VECTOR_SIZE);
	labels.Flatten(count);
	for (idx_t start = 0; start < count; start += STANDARD_VECTOR_SIZE) {
		auto size = MinValue<idx_t>(STANDARD_VECTOR_SIZE, count - start);
		Vector part(labels, start, start + size);
		auto found = VectorOperations::Equals(part, constant, nullptr, size, &equal, nullptr);
		for (idx_t i = 0; i < found; i++) {
			are_equal[start + equal.get_index(i)] = true;
		}
	}
	return are_equal;
}

static bool HasList(const lbx_column &column, idx_t row) {
	return column.encoding == LBX_LIST && IsValid(column, row);
}

// Sets `places` for the rows whose list is not NULL.
template <class Find>
static void FindInLists(const lbx_column &lists, const Slice &slice, idx_t *places, const Find &find) {
	for (idx_t i = 0; i < slice.count; i++) {
		auto row = slice.rows ? slice.rows[i] : slice.start + i;
		places[i] = HasList(lists, row) ? find(ElementsOf(lists, row), i) : ListPath::NONE;
	}
}

template <class CODE>
static void FindByCode(const lbx_column &lists, const ListPath &path, const Slice &slice, idx_t *places) {
	auto &labels = lists.children[0];
	auto text = [&](uint32_t code) {
		auto start = labels.dictionary_offsets[code];
		return std::string_view(const_char_ptr_cast(labels.heap) + start, labels.dictionary_offsets[code + 1] - start);
	};
	uint32_t code = 0;
	for (auto &wanted = StringValue::Get(path.selector); code < labels.dictionary_count && text(code) != wanted;) {
		code++;
	}
	auto codes = static_cast<const CODE *>(labels.data);
	auto is_label = [&](idx_t element) { return codes[element] == code && IsValid(labels, element); };
	FindInLists(lists, slice, places,
	            [&](list_entry_t list, idx_t) { return ListPath::Search(path.kind, list, is_label); });
}

static void FindByValue(const LogicalType &type, const lbx_column &lists, const ListPath &path, const Slice &slice,
                        idx_t *places) {
	Vector decoded(type, slice.count);
	DecodeCopy(type, lists, slice, decoded);
	auto are_equal = CompareLabels(ListVector::GetEntry(decoded), ListVector::GetListSize(decoded), path.selector);
	auto entries = FlatVector::GetData<list_entry_t>(decoded);
	auto is_label = [&](idx_t element) { return are_equal[element]; };
	FindInLists(lists, slice, places,
	            [&](list_entry_t, idx_t i) { return ListPath::Search(path.kind, entries[i], is_label); });
}

static void FindPlaces(const LogicalType &type, const lbx_column &lists, const ListPath &path, const Slice &slice,
                       idx_t *places) {
	// A longer dictionary would take more time to search than the rows' own labels.
	constexpr idx_t ENTRIES_PER_ROW_MAX = 16;
	if (lists.encoding != LBX_LIST) {
		std::fill_n(places, slice.count, ListPath::NONE);
	} else if (path.kind == ListPath::ELEMENT) {
		auto position = BigIntValue::Get(path.selector);
		FindInLists(lists, slice, places,
		            [&](list_entry_t list, idx_t) { return ListPath::Position(position, list.length); });
	} else if (auto &labels = lists.children[0]; labels.encoding != LBX_DICTIONARY || labels.width > 2 ||
	                                             labels.dictionary_count > slice.count * ENTRIES_PER_ROW_MAX) {
		FindByValue(type, lists, path, slice, places);
	} else {
		(labels.width == 1 ? FindByCode<uint8_t> : FindByCode<uint16_t>)(lists, path, slice, places);
	}
}

// Sets `places` to NONE where `lists` has no such element. Those rows get the first element, to keep the loops dense.
// Returns whether any row has one.
static bool FindElements(const lbx_column &lists, const Slice &slice, idx_t *places, sel_t *elements) {
	std::fill_n(elements, slice.count, 0);
	bool has_any = false;
	FindInLists(lists, slice, places, [&](list_entry_t list, idx_t i) {
		if (places[i] >= list.length) {
			return ListPath::NONE;
		}
		elements[i] = list.offset + places[i];
		has_any = true;
		return places[i];
	});
	return has_any;
}

void DecodePath(const Snapshot &snapshot, idx_t group, const ListPath &path, const Slice &slice, Vector &result) {
	auto columns = snapshot.Group(group).columns;
	idx_t places[STANDARD_VECTOR_SIZE];
	FindPlaces(snapshot.types[path.list], columns[path.list], path, slice, places);
	if (path.kind == ListPath::MATCHES) {
		std::copy_n(places, slice.count, FlatVector::GetData<int64_t>(result));
	} else if (sel_t elements[STANDARD_VECTOR_SIZE]; FindElements(columns[path.values], slice, places, elements)) {
		auto &values = columns[path.values].children[0];
		// As for a column, whoever groups by a dictionary's codes hashes no text.
		if (values.encoding == LBX_DICTIONARY) {
			SelectionVector codes(slice.count);
			ReadCodes(values, {0, elements, slice.count}, codes.data());
			for (idx_t i = 0; i < slice.count; i++) {
				codes[i] = places[i] == ListPath::NONE ? values.dictionary_count : codes[i];
			}
			return result.Dictionary(snapshot.Dictionary(group, path.values), codes);
		}
		DecodeCopy(result.GetType(), values, {0, elements, slice.count}, result);
	}
	auto &validity = FlatVector::Validity(result);
	for (idx_t i = 0; i < slice.count; i++) {
		if (places[i] == ListPath::NONE) {
			validity.SetInvalid(i);
		}
	}
}

} // namespace lbx
