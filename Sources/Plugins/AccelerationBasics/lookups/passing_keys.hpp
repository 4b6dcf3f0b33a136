// A filter on a dimension as a filter on the fact's key:
//
//   lookup(d_year, lo_orderdate) = 1993   =>   lo_orderdate BETWEEN 19930101 AND 19931231, and one of these 365 keys
//   lookup(hostname, host_id) = 'a'       =>   host_id IN (7)
//
// The condition is evaluated on the dimension's rows. As a range or a list it skips epochs and uses indexes.
#pragma once
#include "lookups.hpp"

namespace lbx {

struct FactFilter {
	Bound condition;
	// If set, it passes exactly where its only column is one of these integers, and they are this share of all keys.
	shared_ptr<const std::vector<int64_t>> keys;
	double share = 1;
	// It was found from a dimension's rows, and is one end of a range of keys.
	bool is_bound = false;
};

// The same filter as the conditions, whose columns are those of `fact`.
vector<FactFilter> MoveFiltersToKeys(ClientContext &context, vector<Bound> conditions, const Snapshot &fact);

} // namespace lbx
