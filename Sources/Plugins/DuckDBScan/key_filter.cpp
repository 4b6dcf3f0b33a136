#include "key_filter.hpp"

#include "mask.hpp"

namespace lbx {
using namespace duckdb;

void KeyFilter::Enter(const Snapshot &snapshot, idx_t group, bool is_listed) {
	is_dropped = false;
	table.clear();
	auto &[index, keys, keeps_nulls] = membership.any[0];
	auto &column = snapshot.Group(group).columns[index];
	if (is_listed || membership.any.size() > 1 || keeps_nulls) {
		return;
	}
	if (column.encoding == LBX_DICTIONARY && keys->form == JoinKeySet::Form::TEXT) {
		table.assign(column.dictionary_count + 1, false);
		keys->Mark(snapshot.Dictionary(group, index)->data, column.dictionary_count, false, table.data());
	} else if (column.encoding == LBX_FRAME && column.width == 1 && keys->form == JoinKeySet::Form::INTEGER) {
		table.assign(UINT8_MAX + 2, false);
		for (uint64_t stored = 0; stored <= UINT8_MAX; stored++) {
			table[stored] = keys->ContainsInteger(int64_t(uint64_t(column.base) + stored));
		}
	}
}

void KeyFilter::Mask(const Snapshot &snapshot, idx_t group, idx_t start, idx_t count, bool and_it,
                     uint8_t *mask) const {
	MaskTable(snapshot.Group(group).columns[membership.any[0].column], table.data(), start, count, and_it, mask);
}

idx_t KeyFilter::Select(const Snapshot &snapshot, idx_t group, const Slice &slice, sel_t *selected) {
	uint8_t passes[STANDARD_VECTOR_SIZE];
	std::fill_n(passes, slice.count, false);
	for (idx_t i = 0; i < decoded.size(); i++) {
		auto &[column, keys, keeps_nulls] = membership.any[i];
		auto &[cache, values] = decoded[i];
		if (!cache) {
			cache = make_uniq<VectorCache>(Allocator::DefaultAllocator(), snapshot.types[column]);
			values = make_uniq<Vector>(*cache);
		}
		values->ResetFromCache(*cache);
		Decode(snapshot, group, column, slice, *values);
		keys->Mark(*values, slice.count, keeps_nulls, passes);
	}
	if (!slice.rows) {
		return MaskToRows(passes, slice.start, slice.count, selected);
	}
	idx_t kept = 0;
	for (idx_t i = 0; i < slice.count; i++) {
		selected[kept] = selected[i];
		kept += passes[i];
	}
	return kept;
}

} // namespace lbx
