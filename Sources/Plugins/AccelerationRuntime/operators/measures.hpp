// The running values of one measure, for each group of a step.
#pragma once
#include "operators.hpp"

namespace lbx {

struct GroupedRows {
	idx_t count, groups;
	const uint32_t *numbers;
	// False: all rows are of group numbers[0].
	bool differ;
};

class Measure {
public:
	// `merges`: its inputs are results of the same term, from a rollup or a partial.
	static unique_ptr<Measure> Make(const Term &term, bool merges);

	virtual ~Measure() = default;
	virtual void Add(Vector &values, const GroupedRows &rows) = 0;
	// Returns the bytes that it added to memory outside the result.
	virtual idx_t Finish(Vector &result) = 0;
};

// A partial while it is computed.
struct Totals {
	Totals(const EpochAggregate &aggregate, bool merges);
	// False, and nothing is added, if the groups might not fit one vector.
	bool Merge(Partial &partial);
	shared_ptr<Partial> Finish();

	const EpochAggregate &aggregate;
	Grouping grouping;
	vector<unique_ptr<Measure>> measures;
};

} // namespace lbx
