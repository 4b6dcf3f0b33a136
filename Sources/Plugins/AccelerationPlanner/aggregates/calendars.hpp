// A join of the fact to a series of periods by a range of its time:
//
//   SELECT slot, count(status) FROM generate_series(…) g(slot)
//   LEFT JOIN logs ON time >= slot AND time < slot + INTERVAL '1 hour' GROUP BY 1
//
// The periods' bounds cut the time into steps, and all times of one step meet the same periods. So the fact is
// aggregated by the start of its step, and that is joined in the place of the time. Periods may overlap or leave gaps.
// Their bounds are a derived relation, and the first and the last of them limit the fact's time.
#pragma once
#include "../joins/derived.hpp"

namespace lbx {

class JoinTree;
class TermSplitter;

class Calendar {
public:
	// The copy of an expression of the path, over the fact's columns; null if it has none.
	using CopyOf = std::function<Bound *(Bound &place)>;

	// Finds one such join, rewrites the copies of its conditions, and adds to the fact's `filters`.
	// Sets `joins_periods` also where the fact has so few times that it is grouped by them, and needs no calendar.
	static std::optional<Calendar> Find(JoinSearch &search, const Path &path, const JoinTree &tree,
	                                    TermSplitter &splitter, const CopyOf &copy_of, vector<Bound> &filters,
	                                    bool &joins_periods);

	// Once the copies are in the plan. The series is read twice, so it becomes a WITH item.
	void TakeSeries(JoinSearch &search, DerivedInputs &inputs);
	// Defines that item around an operator that has both readers below it.
	void DefineSeries(LogicalPlan &plan);

private:
	idx_t number = 0, item = 0;
	LogicalPlan *series = nullptr;
	LogicalPlan definition;
	// Over the series' columns.
	vector<Bound> bounds;
};

} // namespace lbx
