// Whether two parts of one statement give the same rows, as the copies do that an ORM makes of a subquery.
#pragma once
#include "liveness.hpp"

namespace lbx {

class PlanMatch {
public:
	// With `liveness`, a column that nobody reads may differ between the two.
	explicit PlanMatch(const Liveness *liveness = nullptr) : liveness(liveness) {}

	// Columns from outside must be the same ones. Neither may be volatile.
	bool Matches(duckdb::LogicalOperator &first, duckdb::LogicalOperator &second);
	// After a match: makes the first also compute the columns that only the second had.
	void CompleteFirst();

	// Of the last match: each operator of the first, with its counterpart.
	vector<std::pair<duckdb::LogicalOperator *, duckdb::LogicalOperator *>> pairs;

private:
	bool Visit(duckdb::LogicalOperator &first, duckdb::LogicalOperator &second);
	bool HaveEqualExpressions(duckdb::LogicalOperator &first, duckdb::LogicalOperator &second);
	bool IsUnread(const Bound *expression) const;
	Bound OverFirst(const Expression &of_second) const;

	const Liveness *const liveness;
	// From the table indexes of the second to those of the first.
	std::map<idx_t, idx_t> tables;
	vector<std::pair<Bound *, Bound>> missing;
	// What CompleteFirst has filled in, which counts as read in later matches.
	std::set<const Bound *> completed;
};

// Equal for plans that match, and cheap.
duckdb::hash_t ShapeOf(duckdb::LogicalOperator &plan);

} // namespace lbx
