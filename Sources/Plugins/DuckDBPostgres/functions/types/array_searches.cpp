// For a @> b and a && b, DuckDB makes a sort key of every element and a hash set for every row. Where few elements are
// sought, as in ids @> ARRAY[id], a linear search for each is many times faster. Like DuckDB's, it skips NULL elements.
#include "array_searches.hpp"
#include "../rows.hpp"
#include "values.hpp"

#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// An insertion into the hash set costs more than so many comparisons.
constexpr idx_t SOUGHT_ELEMENTS_MAX = 16;

enum class ArraySearch : uint8_t { CONTAINS, IS_CONTAINED, OVERLAPS };

// The argument whose elements are sought in the other one.
idx_t SoughtSide(ArraySearch search, const Row &row) {
	if (search == ArraySearch::OVERLAPS) {
		return row.Get<list_entry_t>(1).length < row.Get<list_entry_t>(0).length;
	}
	return search == ArraySearch::CONTAINS;
}

bool SeeksFewElements(ArraySearch search, DataChunk &input) {
	for (Row row(input); row.row < input.size(); row.row++) {
		if (!row.HasNull() && row.Get<list_entry_t>(SoughtSide(search, row)).length > SOUGHT_ELEMENTS_MAX) {
			return false;
		}
	}
	return true;
}

template <class T>
bool HasElement(const UnifiedVectorFormat &elements, list_entry_t list, const T &wanted) {
	auto values = reinterpret_cast<const T *>(elements.data);
	for (idx_t i = list.offset; i < list.offset + list.length; i++) {
		if (auto place = elements.sel->get_index(i); elements.validity.RowIsValid(place) && values[place] == wanted) {
			return true;
		}
	}
	return false;
}

template <class T>
void SearchLinearly(ArraySearch search, DataChunk &input, ExpressionState &state, Vector &result) {
	Values lists[2];
	for (idx_t side : {0, 1}) {
		Vector::RecursiveToUnifiedFormat(input.data[side], input.size(), lists[side]);
	}
	bool needs_all = search != ArraySearch::OVERLAPS;
	auto answer = [&](const Row &row) {
		auto side = SoughtSide(search, row);
		auto &sought = lists[side].children[0].unified, &others = lists[1 - side].children[0].unified;
		auto own = row.Get<list_entry_t>(side), other = row.Get<list_entry_t>(1 - side);
		for (idx_t i = own.offset; i < own.offset + own.length; i++) {
			auto place = sought.sel->get_index(i);
			if (sought.validity.RowIsValid(place) &&
			    HasElement(others, other, reinterpret_cast<const T *>(sought.data)[place]) != needs_all) {
				return !needs_all;
			}
		}
		return needs_all;
	};
	RunRows(input, result, answer, false, &state);
}

using LinearSearch = void (*)(ArraySearch, DataChunk &, ExpressionState &, Vector &);

// Null for elements that may be equal without having the same bytes.
LinearSearch LinearSearchOf(const LogicalType &list) {
	if (list.id() != LogicalTypeId::LIST || ListType::GetChildType(list).id() == LogicalTypeId::SQLNULL) {
		return nullptr;
	}
	switch (ListType::GetChildType(list).InternalType()) {
	case PhysicalType::INT8:
	case PhysicalType::UINT8:
		return SearchLinearly<uint8_t>;
	case PhysicalType::INT16:
	case PhysicalType::UINT16:
		return SearchLinearly<uint16_t>;
	case PhysicalType::INT32:
	case PhysicalType::UINT32:
		return SearchLinearly<uint32_t>;
	case PhysicalType::INT64:
	case PhysicalType::UINT64:
		return SearchLinearly<uint64_t>;
	case PhysicalType::INT128:
		// hugeint_t's own comparison is a call into the library.
		return SearchLinearly<std::pair<uint64_t, int64_t>>;
	case PhysicalType::VARCHAR:
		return SearchLinearly<string_t>;
	default:
		return nullptr;
	}
}

void SearchLinearlyFirst(ClientContext &context, const char *name, ArraySearch search) {
	auto &entry = Catalog::GetEntry<ScalarFunctionCatalogEntry>(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, name);
	for (auto &function : entry.functions.functions) {
		auto general = function.GetFunctionCallback();
		function.SetFunctionCallback([search, general](DataChunk &input, ExpressionState &state, Vector &result) {
			auto &type = input.data[0].GetType();
			auto linear = type == input.data[1].GetType() ? LinearSearchOf(type) : nullptr;
			if (linear && SeeksFewElements(search, input)) {
				return linear(search, input, state, result);
			}
			general(input, state, result);
		});
	}
}

} // namespace

void SpeedUpArraySearches(ClientContext &context) {
	for (auto name : {"@>", "list_has_all", "array_has_all"}) {
		SearchLinearlyFirst(context, name, ArraySearch::CONTAINS);
	}
	SearchLinearlyFirst(context, "<@", ArraySearch::IS_CONTAINED);
	for (auto name : {"&&", "list_has_any", "array_has_any"}) {
		SearchLinearlyFirst(context, name, ArraySearch::OVERLAPS);
	}
}

} // namespace lbx
