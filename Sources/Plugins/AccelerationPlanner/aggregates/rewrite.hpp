// Puts a partial aggregate in the place of the scan of a dataset or table, below all joins:
//
//   SELECT p.category, date_trunc('month', t), avg(amount) FROM sales s JOIN products p USING (product)
//   WHERE t >= '2026-01-01' AND country = 'DE' GROUP BY 1, 2
//
//   SELECT p.category, date_trunc('month', day), lbx_merge(total, n)
//   FROM (SELECT product, day_of(t) AS day, sum(amount) AS total, count(amount) AS n FROM each slice of sales
//         WHERE t >= '2026-01-01' AND country = 'DE' GROUP BY 1, 2) s JOIN products p USING (product) GROUP BY 1, 2
//
// A join repeats or drops a group exactly as it would each of the group's rows, so joined relations need no keys, and
// are read at the statement's snapshot however old a cached partial is.
#pragma once
#include "../joins/join_tree.hpp"
#include "Plugins/AccelerationRuntime/operators/operators.hpp"

namespace lbx {

struct RewriteOptions {
	// Whether the groups may be taken as they are: for the sake of a distinct count or a quantile, or since they are
	// many.
	bool may_split_exactly = false;
	// Which to-one joins become lookups (join_tree.hpp). Grouping by the keys of small dimensions is as fast, and its
	// partials outlast their changes. So they are first left alone, unless they filter or a measure cannot be merged.
	enum class Lookups { NONE, WHERE_NEEDED, ALL } lookups = Lookups::NONE;
	// `top` is the projection of a SELECT DISTINCT.
	bool is_distinct = false;
	// Repeated rows would not change its result.
	bool ignores_duplicates = false;
	// The path begins with a derived relation.
	bool is_derived = false;
	// With more groups it is declined.
	idx_t groups_max = SIZE_MAX;
};

struct RewriteResult {
	// Why nothing was changed.
	Obstacle declined;
	bool was_split_exactly = false;
	// Each row below `top` is one of its groups already.
	bool is_final = false;
	// The aggregates that it has put into the branches of a UNION ALL.
	vector<duckdb::LogicalOperator *> branches;
};

// A table's rows of now serve for estimates alone: the plan relies on its facts. Null if they cannot be read.
shared_ptr<Snapshot> PlanningRows(ClientContext &context, LogicalPlan &input);
// See EpochAggregate::is_untrusted.
bool IsUntrusted(ClientContext &context, FactsState &state, duckdb::LogicalOperator &scan);
// Why the relation is not accelerated, whatever is computed from it.
Obstacle AdmitRows(FactsState &state, const EpochAggregate &aggregate, const Snapshot &rows);

RewriteResult RewriteAggregate(duckdb::Optimizer &optimizer, FactsState &state, JoinSearch &search,
                               duckdb::LogicalOperator &top, const Path &path, const Limit &limit,
                               RewriteOptions options);

} // namespace lbx
