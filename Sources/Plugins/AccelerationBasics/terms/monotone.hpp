// A function of a time that never decreases, or never increases, is constant between two times at which it has the same
// value. So the times at which it changes can be found by bisection, however it is spelled:
//
//   to_timestamp((extract(epoch FROM t)::int / 60) * 60)      date_bin('10 minutes', t, origin)      t::date >= day
//
// The property is known of single operators, and holds for their compositions. A local time has it only between two
// changes of its zone's offset.
#pragma once
#include "../facts/facts.hpp"

namespace lbx {

struct MonotoneParts {
	// Over the time column. The expression reads it through these alone.
	vector<const Expression *> parts;
	// The conversion to a local time that they make, or null.
	const Expression *to_local = nullptr;
};

// Nothing if the expression reads another column, or the time itself.
std::optional<MonotoneParts> FindMonotoneParts(const Expression &expression, column_t time, bool is_utc);

// Numbers the values of a monotone function at some times. Equal values have equal numbers.
using Sampler = std::function<std::vector<uint32_t>(const std::vector<int64_t> &)>;
// From the distance between the first two changes.
double EstimateSteps(const Sampler &sample, int64_t low, int64_t high);
// Adds the times after `low`, up to `high`, at which the value changes. False if they are more than `count_max`.
bool FindChanges(const Sampler &sample, int64_t low, int64_t high, idx_t count_max, std::vector<int64_t> &changes);

} // namespace lbx
