// array_agg(DISTINCT x). The kernels find each group's values as they do for a distinct count. Here they are sorted,
// and get a NULL if the group has more rows than values.
#include "kernel_plan.hpp"

namespace lbx {
using namespace duckdb;

bool ReadDistinctList(const BoundAggregateExpression &call, Statistic &statistic) {
	bool is_list = call.function.name == "array_agg" || call.function.name == "list";
	if (!is_list || !call.IsDistinct() || !EqualsByBytes(call.children[0]->return_type)) {
		return false;
	}
	if (call.order_bys) {
		auto &orders = call.order_bys->orders;
		if (orders.size() != 1 || !orders[0].expression->Equals(*call.children[0])) {
			return false;
		}
		statistic.quantile.is_descending = orders[0].type == OrderType::DESCENDING;
		statistic.has_nulls_first = orders[0].null_order == OrderByNullType::NULLS_FIRST;
	}
	statistic.kind = Statistic::DISTINCT_LIST;
	return true;
}

static void SortValues(lbx_kernel_value *begin, lbx_kernel_value *end, lbx_value_kind kind) {
	auto sort_by = [&](auto key) {
		auto precedes = [&](auto &a, auto &b) { return key(a) < key(b); };
		if (!std::is_sorted(begin, end, precedes)) {
			std::sort(begin, end, precedes);
		}
	};
	switch (kind) {
	case LBX_VALUE_TEXT:
		return sort_by([](auto &own) { return std::string_view(reinterpret_cast<const char *>(own.low), own.high); });
	case LBX_VALUE_WIDE:
		return sort_by([](auto &own) { return std::pair(int64_t(own.high), own.low); });
	default:
		return sort_by([](auto &own) { return int64_t(own.low); });
	}
}

void WriteDistinctLists(ClientContext &context, const Statistic &statistic, const lbx_kernel_result *columns,
                        idx_t count, const LogicalType &input, Vector &result) {
	auto has_null = [&](idx_t group) { return columns[2].values[group].low > columns[1].values[group].low; };
	idx_t total = 0;
	for (idx_t group = 0; group < count; group++) {
		total += columns[0].values[group].high + has_null(group);
	}
	auto memory = BufferAllocator::Get(context).Allocate(total * (sizeof(lbx_kernel_value) + 1) + 1);
	auto values = reinterpret_cast<lbx_kernel_value *>(memory.get());
	auto nulls = reinterpret_cast<bool *>(values + total);
	std::fill_n(nulls, total, false);
	for (idx_t group = 0, end = 0; group < count; group++) {
		auto [address, size] = columns[0].values[group];
		idx_t length = size + has_null(group);
		auto own = values + end + (has_null(group) && statistic.has_nulls_first);
		std::copy_n(reinterpret_cast<const lbx_kernel_value *>(address), size, own);
		SortValues(own, own + size, KindOf(input));
		if (statistic.quantile.is_descending) {
			std::reverse(own, own + size);
		}
		if (has_null(group)) {
			auto place = statistic.has_nulls_first ? end : end + size;
			std::tie(values[place], nulls[place]) = std::tuple(lbx_kernel_value{}, true);
		}
		FlatVector::GetData<list_entry_t>(result)[group] = {end, length};
		FlatVector::Validity(result).Set(group, length > 0);
		end += length;
	}
	// The kernels may have read a narrower type.
	for (idx_t start = 0; start < total; start += STANDARD_VECTOR_SIZE) {
		auto size = MinValue<idx_t>(STANDARD_VECTOR_SIZE, total - start);
		Vector read(input, size), elements(ListType::GetChildType(result.GetType()), size);
		WriteValues({values + start, nulls + start}, size, false, read);
		VectorOperations::Cast(context, read, elements, size);
		ListVector::Append(result, elements, size);
	}
}

} // namespace lbx
