// The one analysis of what needs no row of another shard: an operator can run at each holder if the holders' results
// together are its result over all rows.
//
//   SELECT order_id, sum(price) FROM lines GROUP BY 1     at the shards, if lines is sharded by order_id
//   SELECT product, sum(price) FROM lines GROUP BY 1      not: a product's rows are at all of them
//
// AccelerationPlanner's parts/search.cpp applies these rules to the bound plan, and split.cpp to the optimized one.
#pragma once
#include "Plugins/AccelerationBasics/plan/plan_walks.hpp"

#include <optional>

namespace lbx {

// Numbers of shard keys, or of periods, as in Stage. Nothing stands for all.
using WantedHolders = std::optional<vector<uint64_t>>;

// Of an operator's rows, if each holder runs it.
struct Placement {
	// Null if each holder computes all rows: those of replicas and constants, or in a correlated subquery those for one
	// of its own outer rows. Otherwise the holders' rows together are the operator's.
	const Sharding *sharding = nullptr;
	// Of an optimized plan, in which a collation is a call and no longer a part of a column's type.
	bool is_optimized = false;
	// Columns whose value says which holder has the row.
	duckdb::column_binding_set_t keys;
	// Those that say it unless an outer join has filled in their NULL, each with the columns that are then NULL too.
	duckdb::column_binding_map_t<duckdb::column_binding_set_t> filled_keys;
	WantedHolders wanted;
	// It has a cross product whose conditions stand above it.
	bool awaits_filter = false;

	bool IsKey(const Expression &value) const;
};

// Of a scan of one of our relations.
Placement PlaceScan(duckdb::LogicalGet &scan);
// Of an operator with one sharded input. Nothing if it needs rows of other holders.
std::optional<Placement> PlaceUnary(duckdb::LogicalOperator &op, const Placement &input);
// Of a join with at least one sharded input. `above` are the conditions of a filter that will drop rows of the join.
std::optional<Placement> PlaceJoin(duckdb::LogicalOperator &join, const Placement &left, const Placement &right,
                                   const vector<Bound> &above = {});
// What follows from conditions that every row passes.
void LearnKeys(Placement &rows, const vector<Bound> &conditions);
// Whether two rows pass the condition only if one holder has both.
bool PairsAtOneHolder(const Placement &a, const Placement &b, const Expression &condition);
// Whether a join gives the same when this side comes in parts and the other one whole: nothing is said of the other's
// rows that found no partner.
bool Distributes(duckdb::JoinType type, idx_t side);

} // namespace lbx
