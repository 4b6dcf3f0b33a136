// The one rule by which a filter on one relation narrows the scans of others (ADR 0056).
#pragma once
#include "Plugins/AccelerationBasics/facts/facts.hpp"

namespace lbx {

constexpr const char *KEY_SETS = "key sets";

// What the rule expects of a plan.
struct KeySetReach {
	struct Scan {
		idx_t relation_rows;
		// After its own filters, and all key sets.
		double rows;
		bool has_join_keys;
	};
	// By table index.
	std::map<idx_t, Scan> scans;
	// The scans below aggregates, windows and DISTINCTs to which key sets leave so few rows that no kept result or
	// kernel would be cheaper.
	TableSet narrowed;
	// Joins that give their keys to a scan.
	idx_t joins = 0;
};

// Changes nothing. The plan need not be optimized.
KeySetReach EstimateKeySets(ClientContext &context, const PlannerOptions &options, LogicalPlan &plan);
// Of an optimized plan that is not volatile, and is not copied afterwards. Returns also whether it has changed. In a
// generic plan no filter has reached a scan, so the scans also get the comparisons with slots.
std::pair<KeySetReach, bool> AddKeySets(ClientContext &context, const PlannerOptions &options, LogicalPlan &plan);

} // namespace lbx
