// What an operator is told of the rows that matter above it.
//
// The invariant: the rows that meet a restriction must come out as they would without it. Any others may be left out.
#pragma once
#include "Plugins/AccelerationBasics/plan/plan_walks.hpp"

namespace lbx::narrow {

// What a column is compared with.
struct Keys {
	Keys(const LogicalType &type, double count) : source(make_shared_ptr<KeySource>(type)), count(count) {}

	const shared_ptr<KeySource> source;
	// Estimated.
	double count;
	// Expressions of the plan that read no row. Without any, the narrow side of a join gives the keys.
	vector<const Expression *> values;
};

// As KeyTest, for a column of the plan.
struct Test {
	// Makes it a test of the column that `value` is computed from. False if there is none.
	bool MoveTo(const Expression &value);
	bool IsEquality() const { return KeyTest{0, comparison}.IsEquality(); }

	duckdb::ColumnBinding column;
	duckdb::ExpressionType comparison = duckdb::ExpressionType::COMPARE_EQUAL;
	// Null while the column is the result of an IN, and the join that computes it has not been reached.
	shared_ptr<Keys> keys;
	int64_t margin_days = 0;
	bool is_of_subquery = false;
	// DuckDB has packed the column into a narrower type, around an aggregate, a sort or a join. The keys are not
	// packed.
	bool is_packed = false;
	// See KeyTest.
	bool is_cast = false;
};

// At least one of its tests holds.
using Restriction = vector<Test>;

// `left comparison right`. Both belong to the plan.
struct Comparison {
	const Expression *left, *right;
	duckdb::ExpressionType comparison;
};

struct Need {
	vector<Restriction> restrictions;
	// Of filters above an inner join whose conditions they have not become yet.
	vector<Comparison> comparisons;

	bool IsEmpty() const { return restrictions.empty() && comparisons.empty(); }
};

// Whether it is =, IS NOT DISTINCT FROM, <, <=, > or >=.
bool IsKeyComparison(duckdb::ExpressionType comparison);
// Adds what a filter's condition says. Returns the number of its parts that say nothing of that kind.
idx_t AddCondition(const Expression &condition, Need &need);

// The restrictions whose columns all pass `move`, which may change each test.
template <class MOVE>
Need Below(const Need &need, MOVE move) {
	Need below;
	for (auto restriction : need.restrictions) {
		auto has_margin = [](const Test &test) { return test.margin_days > 0; };
		if (std::all_of(restriction.begin(), restriction.end(), move) &&
		    (restriction.size() == 1 || std::none_of(restriction.begin(), restriction.end(), has_margin))) {
			below.restrictions.push_back(std::move(restriction));
		}
	}
	return below;
}

// Those on the columns that `list` computes under the index `table`, as restrictions on what it reads.
Need BelowList(const Need &need, idx_t table, const vector<Bound> &list);

} // namespace lbx::narrow
