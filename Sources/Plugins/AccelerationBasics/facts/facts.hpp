// Facts are gathered by hooks of the one bind that a query has anyway: after binding (relations, volatility), before
// the optimizer (the plan's key, per-epoch aggregates) and after it (what the scans will read).
#pragma once
#include "Plugins/DuckDBScan/dependencies.hpp"
#include "Plugins/DuckDBScan/scan.hpp"
#include "lbx_acceleration.h"

#include "duckdb/optimizer/optimizer_extension.hpp"
#include "../plan/knowledge.hpp"
#include "../plan/numbering.hpp"
#include "../plan/properties.hpp"
#include "../plan/failures.hpp"
#include "../plan/obstacles.hpp"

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
	Obstacle obstacle;
	// The obstacle as the C interface shows it.
	string text;
};

// A step that has changed the plan, and the plan after it.
struct TracedStep {
	string name, plan;
};

struct QueryFacts {
	// See lbx_facts_view.
	lbx_state depends_on = 0, folded = 0;
	// Its answer does not follow from its plan, once the transaction's time is a constant there.
	bool IsVolatile() const { return depends_on & ~(LBX_STATE_MINUTE | LBX_STATE_CLOCK); }
	bool is_postgres = false;
	bool reads_datasets = false, aggregates_tables = false, is_reusable = false;
	bool has_moved_conditions = false;
	// See lbx_facts_is_restricted.
	bool is_restricted = false;
	// It is restricted, and its user may have written it: see terms/private_terms.hpp.
	bool is_untrusted = false;
	// Of such a statement: the table indexes inside the views that administrators have defined.
	TableSet trusted_tables;
	bool IsOfTrustedView(const duckdb::LogicalOperator &op) const {
		auto tables = op.GetTableIndex();
		return !tables.empty() && trusted_tables.count(tables[0]);
	}
	vector<RelationFacts> relations;
	shared_ptr<Dependencies> dependencies;
	// The plan around the aggregates, without their terms. Empty if it cannot be compared.
	string plan;
	vector<shared_ptr<EpochAggregate>> aggregates;
	// Those over a result of the statement, for which there are no epochs to choose providers for.
	vector<shared_ptr<EpochAggregate>> derived_aggregates;
	Obstacle declined;
	// The same, as the C interface shows it.
	string declined_text;
	// Some step has changed the plan, whether or not `rewrites` names it.
	bool is_rewritten = false;
	vector<TracedStep> steps;
	vector<RewriteNote> rewrites;
	shared_ptr<const vector<SubqueryFacts>> subqueries;
	shared_ptr<const vector<StoredChoice>> stored_choices;
	// What the plan has concluded from the keys and rows of tables. A commit can end that, so each run asks first.
	vector<std::function<bool(ClientContext &)>> assumptions;
	bool AssumptionsHold(ClientContext &context) const;
	// Set if the plan is one subquery of the statement alone.
	shared_ptr<ExtractedRows> extracted;
	// `plan` and the aggregates together, once these are no templates.
	string key;

	// On shards, or at the source.
	bool HasRowsElsewhere() const;
	// After an attempt that left the plan as it was. `first` is the number of notes before it. Its obstacles stay.
	void ForgetAppliedRewrites(idx_t first);
};

// See PlannerOptions.swift.
struct PlannerOptions {
	idx_t derived_rows_min = 0, merged_groups_max = 0, lookup_rows_min = 0, stored_rows_min = 0;
	bool verifies = false, traces = false;
};

struct FactsState final : BindLog {
	// Null on a connection that collects none.
	static shared_ptr<FactsState> Of(ClientContext &context) { return context.registered_state->Get<FactsState>(KEY); }

	unique_ptr<QueryFacts> facts;
	uint64_t binds = 0;
	lbx_admit admit = nullptr;
	void *admit_context = nullptr;
	bool declares = false;
	// At a shard or a holder: the running stage is part of an untrusted statement.
	bool is_untrusted_stage = false;
	PlannerOptions options;
	// Null where no subqueries are looked for.
	shared_ptr<StoredSet> stored;
	// See lbx_connection_accept_stale.
	uint64_t oldest_accepted = 0;
	shared_ptr<Extraction> extraction;
	// By their names in the table of rewrites.
	std::set<string, std::less<>> disabled_rewrites;
	bool IsEnabled(const char *name) const { return !disabled_rewrites.count(name); }
	// How many of the names that the bind has looked up have a row policy. A materialized view may have one too, and is
	// no longer in the plan.
	idx_t RestrictedCount(ClientContext &context) const;
	// The running step has changed the plan.
	bool has_changed = false;
	// While the driver rewrites a plan. Some rewrites' code also runs during execution, on several threads.
	bool is_rewriting = false;
	lbx_plan_part part = LBX_PLAN_WHOLE;
	// See lbx_connection_defer_join_indexes and lbx_connection_defer_kernel_builds.
	bool defers_join_indexes = false;
	std::atomic<bool> defers_kernel_builds{false}, has_deferred_kernel_builds{false};
	// Those of lbx_facts_activate.
	vector<weak_ptr<EpochAggregate>> instances;

	void QueryEnd() override { instances.clear(); }
};

// The fast paths that are chosen together, in one step. The table of rewrites has a row for each.
namespace parts {
constexpr const char *EPOCH_AGGREGATE = "per-epoch aggregate";
constexpr const char *DERIVED_AGGREGATE = "aggregate of a derived relation";
constexpr const char *JOIN_INDEX = "join index";
constexpr const char *INDEX_OF_CHANGES = "index of a dimension's changes";
constexpr const char *KEY_FILTER = "filter on the fact's key";
constexpr const char *CALENDAR = "calendar";
constexpr const char *KERNELS = "scan kernels";
constexpr const char *FIRST_ROWS = "first row of each key";
constexpr const char *ORDERED_ROWS = "ordered rows of each key";
} // namespace parts

bool IsEnabled(ClientContext &context, const char *name);
// For EXPLAIN: the rewrite was applied, or with an obstacle was declined. Equal notes count once.
void NoteRewrite(ClientContext &context, const string &name, const Obstacle &obstacle = {});

void AddRelations(duckdb::LogicalOperator &plan, QueryFacts &facts);
lbx_relation_facts *FindRelation(QueryFacts &facts, const Snapshot &columns);
void AddTimeRange(lbx_relation_facts &relation, const Snapshot &snapshot, lbx_time_range range);
// Whether the plan reads tables alone, and has an aggregate.
bool AggregatesTables(const QueryFacts &facts, duckdb::LogicalOperator &plan);
void NoteScans(ClientContext &context, duckdb::LogicalOperator &plan, bool may_stop = false);
// Of an optimized scan. `may_stop`: an operator above it may not need all its rows.
void NoteScan(ClientContext &context, duckdb::LogicalGet &get, bool may_stop);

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
