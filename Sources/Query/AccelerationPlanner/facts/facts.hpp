// Facts are gathered by hooks of the one bind that a query has anyway: after binding (relations, volatility), before
// the optimizer (the plan's key, per-epoch aggregates) and after it (what the scans will read).
#pragma once
#include "Query/DuckDBScan/dependencies.hpp"
#include "Query/DuckDBScan/scan.hpp"
#include "lbx_acceleration.h"

#include "duckdb/optimizer/optimizer_extension.hpp"

namespace lbx {

struct EpochAggregate;
struct ExtractedRows;
struct Extraction;
struct StoredChoice;
class StoredSet;
struct SubqueryFacts;

struct RelationFacts {
	string schema, name, source_snapshot;
	lbx_relation_facts numbers;
	weak_ptr<LiveRows> live;
};

struct RewriteNote {
	string name;
	// Empty if it was applied.
	string obstacle;
};

struct QueryFacts {
	lbx_volatility volatility = LBX_IMMUTABLE;
	bool is_postgres = false;
	bool reads_datasets = false, aggregates_tables = false, is_reusable = false;
	bool has_moved_conditions = false;
	// See lbx_facts_is_restricted.
	bool is_restricted = false;
	vector<RelationFacts> relations;
	shared_ptr<Dependencies> dependencies;
	// The plan around the aggregates, without their terms. Empty if it cannot be compared.
	string plan;
	vector<shared_ptr<EpochAggregate>> aggregates;
	// Those over a result of the statement, for which there are no epochs to choose providers for.
	vector<shared_ptr<EpochAggregate>> derived_aggregates;
	string declined;
	vector<RewriteNote> rewrites;
	shared_ptr<const vector<SubqueryFacts>> subqueries;
	shared_ptr<const vector<StoredChoice>> stored_choices;
	// Set if the plan is one subquery of the statement alone.
	shared_ptr<ExtractedRows> extracted;
	// `plan` and the aggregates together, once these are no templates.
	string key;

	bool HasTemplates() const;
	// On shards, or at the source.
	bool HasRowsElsewhere() const;
	// Once the aggregates are there: sets the key, and adds their time ranges to the relations.
	void NoteAggregates();
	// After an attempt that left the plan as it was. `first` is the number of notes before it. Its obstacles stay.
	void ForgetAppliedRewrites(idx_t first);
};

// See PlannerOptions.swift.
struct PlannerOptions {
	idx_t derived_rows_min = 0, merged_groups_max = 0, lookup_rows_min = 0, stored_rows_min = 0;
};

struct FactsState final : BindLog {
	// Null on a connection that collects none.
	static shared_ptr<FactsState> Of(ClientContext &context) { return context.registered_state->Get<FactsState>(KEY); }

	unique_ptr<QueryFacts> facts;
	uint64_t binds = 0;
	lbx_admit admit = nullptr;
	void *admit_context = nullptr;
	bool declares = false;
	PlannerOptions options;
	// Null where no subqueries are looked for.
	shared_ptr<StoredSet> stored;
	// See lbx_connection_accept_stale.
	uint64_t oldest_accepted = 0;
	shared_ptr<Extraction> extraction;
	// By their names in normal_form/rules.cpp.
	std::set<string> disabled_rules;
	// While facts.cpp rewrites a plan. Some rewrites' code also runs during execution, on several threads.
	bool is_rewriting = false;
	lbx_plan_part part = LBX_PLAN_WHOLE;
	// See lbx_connection_defer_join_indexes and lbx_connection_defer_kernel_builds.
	bool defers_join_indexes = false;
	std::atomic<bool> defers_kernel_builds{false}, has_deferred_kernel_builds{false};
	// Those of lbx_facts_activate.
	vector<weak_ptr<EpochAggregate>> instances;

	void QueryEnd() override { instances.clear(); }
};

// For EXPLAIN: the fast path `name` was applied, or with an `obstacle` was declined. An obstacle is a clause that names
// the cause, and has no value of a row in it. Equal notes count once.
void NoteRewrite(ClientContext &context, const string &name, const string &obstacle = "");
// Of an optimized scan. `may_stop`: an operator above it may not need all its rows.
void NoteScan(ClientContext &context, duckdb::LogicalGet &get, bool may_stop);

// plan_key.cpp. Replaces time functions by their values.
void FoldClock(ClientContext &context, duckdb::LogicalOperator &plan);
// Empty for a plan that cannot be compared.
string PlanKey(ClientContext &context, duckdb::LogicalOperator &plan);
// volatility.cpp
lbx_volatility VolatilityOf(duckdb::LogicalOperator &plan);
void MarkClockFunctions(ClientContext &context);

// acceleration/match.cpp
void MatchAggregates(duckdb::Optimizer &optimizer, unique_ptr<duckdb::LogicalOperator> &plan, FactsState &state);
// Marks an aggregate whose results are merged above it, so that each shard can run it alone.
constexpr const char *PARTIAL_ALIAS = "\x01partial";
inline bool IsPartial(const duckdb::LogicalOperator &op) {
	auto is_marked = [](auto &call) { return call->GetAlias() == PARTIAL_ALIAS; };
	return op.type == duckdb::LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY &&
	       std::any_of(op.expressions.begin(), op.expressions.end(), is_marked);
}

} // namespace lbx

struct lbx_facts {
	lbx::unique_ptr<lbx::QueryFacts> facts;
};

struct lbx_dependencies {
	lbx::shared_ptr<lbx::Dependencies> dependencies;
};
