// The C interface of lbx_bounds.h.
#include "lbx_bounds.h"
#include "operators.hpp"

namespace lbx {
using namespace duckdb;

namespace {

struct BoundedFilter {
	column_t column;
	lbx_time_range range;

	bool IsProven(const lbx_row_group &group) const {
		auto zone = ZoneOf(group, column);
		// Unknown bounds are the least and the greatest integer, which the column's values may exceed.
		return !zone.has_nulls && zone.min > INT64_MIN && zone.max < INT64_MAX && range.low <= zone.min &&
		       zone.max <= range.high;
	}

	// Whether the rows lie about in the order of its column, or it holds for nearly all of them.
	bool DecidesMostGroups(const Snapshot &rows) const {
		idx_t decided = 0;
		for (idx_t group = 0; group < rows.GroupCount(); group++) {
			decided += IsProven(rows.Group(group)) || !ZoneOf(rows.Group(group), column).Overlaps(range);
		}
		return 2 * decided > rows.GroupCount();
	}
};

// A column with few values becomes a dimension of the rollup itself, which then has no constant either.
std::optional<BoundedFilter> BoundedFilterOf(const EpochAggregate &aggregate, const Snapshot &rows, const Term &term) {
	lbx_time_range range;
	auto column = term.role == LBX_FILTER && term.is_opaque && !term.keys
	                  ? RangeOf(*term.expression, aggregate.settings.IsUTC(), range)
	                  : optional_idx();
	if (!column.IsValid() || column == aggregate.time_column) {
		return std::nullopt;
	}
	BoundedFilter filter{column.GetIndex(), range};
	bool is_bounded = TicksPerDay(rows.types[filter.column]) || filter.DecidesMostGroups(rows);
	return is_bounded ? std::optional(filter) : std::nullopt;
}

} // namespace
} // namespace lbx

bool lbx_aggregate_read_bounds(const lbx_aggregate *handle, bool *is_bounded, lbx_unproven_rows *slices) {
	using namespace lbx;
	auto &aggregate = *handle->aggregate;
	auto rows = aggregate.snapshot.lock();
	vector<BoundedFilter> filters;
	for (idx_t i = 0; rows && i < aggregate.terms.size(); i++) {
		auto filter = BoundedFilterOf(aggregate, *rows, aggregate.terms[i]);
		if ((is_bounded[i] = filter.has_value())) {
			filters.push_back(*filter);
		}
	}
	for (idx_t i = 0, group = 0; !filters.empty() && i < aggregate.slices.size(); i++) {
		auto &unproven = slices[i] = {false, INT64_MAX, INT64_MIN};
		auto end = aggregate.slices[i].first_row + aggregate.slices[i].rows;
		for (; group < rows->GroupCount() && rows->GroupStart(group) < end; group++) {
			auto &own = rows->Group(group);
			auto time = aggregate.time_column;
			auto zone = time.IsValid() ? ZoneOf(own, time.GetIndex()) : Zone{0, 0, false};
			auto is_proven = [&](auto &filter) { return filter.IsProven(own); };
			if (zone.Overlaps(aggregate.range) && !std::all_of(filters.begin(), filters.end(), is_proven)) {
				unproven = {true, MinValue(unproven.time_min, zone.min), MaxValue(unproven.time_max, zone.max)};
			}
		}
	}
	return !filters.empty();
}
