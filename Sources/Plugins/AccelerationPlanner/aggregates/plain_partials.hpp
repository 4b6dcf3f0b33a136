// The terms of an aggregate as an ordinary GROUP BY, for inputs that match it themselves: each shard against its own
// epochs and rollups, and each branch of a UNION ALL against its dataset or table.
//
//   SELECT page, avg(ms) FROM (SELECT page, ms FROM history UNION ALL SELECT page, ms FROM tail) GROUP BY 1
//
//   SELECT page, lbx_merge(total, n) FROM (SELECT page, sum(ms) AS total, count(ms) AS n FROM history GROUP BY 1
//                                          UNION ALL SELECT page, sum(ms), count(ms) FROM tail GROUP BY 1) GROUP BY 1
#pragma once
#include "Plugins/AccelerationBasics/terms/aggregate.hpp"

namespace lbx {

// Takes the scan of a sharded dataset.
LogicalPlan MakeShardPartial(duckdb::Binder &binder, const EpochAggregate &aggregate, LogicalPlan scan);
// Takes the UNION ALL, and gives one of a projection over an aggregate for each branch.
LogicalPlan MakeBranchPartials(duckdb::Binder &binder, const EpochAggregate &aggregate, LogicalPlan all);
// The columns of a UNION ALL, with the numbers of values that its largest input suggests.
shared_ptr<Snapshot> DescribeUnion(LogicalPlan &all);

// One of DuckDB's own aggregate functions.
Bound BindAggregate(ClientContext &context, const string &name, Bound argument);

} // namespace lbx
