// Stored subqueries (ADR 0044): the rows of a costly part of a plan, which later statements read as one dataset.
#pragma once
#include "description.hpp"
#include "lbx_patches.h"

namespace lbx {

class RuleContext;
struct PatchPlan;

// What a statement says of one of its subqueries; see lbx_subquery.
struct SubqueryFacts {
	struct Condition {
		lbx_subquery_condition flags;
		vector<lbx_digest> columns;
	};

	Digest key;
	int32_t parent = -1;
	double share = 0;
	// Set if its rows are the groups of one scan with lookups: the table of that aggregate's keys.
	duckdb::optional_idx groups;
	bool is_served = false, fits = false, only_adds_columns = false;
	vector<lbx_digest> columns;
	vector<Condition> conditions;
	// The ids and names of its datasets and tables.
	vector<std::pair<string, string>> inputs;
};

// A dataset or a table, as a build has read it.
struct StoredInput {
	explicit StoredInput(const ScanBindData &scan);

	bool IsTable() const { return definition.empty(); }
	// A table that was altered or truncated is another relation.
	bool IsDefinedAs(const duckdb::CatalogEntry *entry) const;

	string schema, name;
	// Of a dataset.
	string definition;
	// Only audits read those of a table.
	weak_ptr<Snapshot> rows;
	// Of a table; see lbx_stored_set_handle_patches.
	weak_ptr<LiveRows> table;
	uint64_t snapshot = 0;
};

// The rows of a plan that was made of one subquery alone.
struct ExtractedRows {
	Digest key;
	RelationCatalog *catalog = nullptr;
	// In the order of Description::inputs.
	vector<StoredInput> inputs;
	std::set<Digest> conditions;
	vector<Digest> columns;
	vector<LogicalType> types;
	string sql;
	// The one by which the rows are patched.
	std::optional<idx_t> key_column;
	// Unique in the process. Patches keep it.
	uint64_t build = 0;
};

struct StoredSubquery {
	ExtractedRows source;
	shared_ptr<Snapshot> rows;
	// The latest time at which all inputs are known to have been as they were read.
	mutable std::atomic<uint64_t> current_at;
};

class StoredSet {
public:
	explicit StoredSet(lbx_table_version version) : version(version) {}

	shared_ptr<const StoredSubquery> Find(const Digest &key) const;
	// Null removes it.
	void Put(const Digest &key, shared_ptr<const StoredSubquery> stored);
	// By a patch, if `known` is still there. Only the plans that read it are bound again.
	bool Replace(const StoredSubquery &known, shared_ptr<const StoredSubquery> patched);

	// substitution.cpp. Notes the literals in the subquery's key, and returns whether one changes between statements.
	bool HasChangingLiteral(const Description &description) const;

	// freshness.cpp
	uint64_t SnapshotOf(const StoredInput &table, uint64_t token) const;
	bool HasSameRows(const StoredInput &table, uint64_t token) const;
	bool HasSameTables(const ExtractedRows &source, uint64_t token) const;
	lbx_stored_inputs Check(const Digest &key, uint64_t now) const;

	// Grows with each change. A plan that has looked for stored subqueries holds only until then.
	const shared_ptr<std::atomic<uint64_t>> changes = make_shared_ptr<std::atomic<uint64_t>>(0);
	// See lbx_stored_set_handle_patches.
	lbx_table_version snapshot = nullptr;
	std::function<void(lbx_digest, lbx_patch_request *, uint64_t)> request_patch;

private:
	const lbx_table_version version;
	mutable std::mutex lock;
	std::map<Digest, shared_ptr<const StoredSubquery>> entries;
	// The latest conditions in each place, and when each was last seen.
	mutable std::map<Digest, std::deque<std::pair<Digest, std::chrono::steady_clock::time_point>>> literals;
};

// freshness.cpp. What a bind has decided about one subquery, and on what grounds.
struct StoredChoice {
	enum class Use { NONE, CURRENT, STALE };

	// `stored` is null if nothing is stored, and becomes the version to read. `fits`: it has the columns and rows that
	// the statement needs.
	StoredChoice(ClientContext &context, const Description &description, shared_ptr<const StoredSubquery> &stored,
	             bool fits);
	bool Holds(ClientContext &context) const;

	Digest key;
	Use use = Use::NONE;
	// Of a stale use; else 0.
	uint64_t stale_since = 0;

private:
	bool IsCurrent(ClientContext &context, const StoredSubquery &stored) const;
	// It may patch the rows. The connection holds the version that it leaves in `stored`.
	Use Choose(ClientContext &context, shared_ptr<const StoredSubquery> &stored) const;

	// Of the stored rows, or 0.
	uint64_t build = 0, serial = 0;
	bool fits = false;
	// By input, as the statement sees them.
	vector<weak_ptr<Snapshot>> datasets;
	const bool is_restricted;
};

// See lbx_extraction.
struct Extraction {
	Digest key;
	std::set<Digest> conditions;
	vector<Digest> columns;
	bool is_sorted;
	// By the first bind. Any further one must come to the same plan.
	bool was_found = false;
	std::optional<Digest> patch_key;
	// The rows that the build reads, once they are pinned.
	vector<shared_ptr<Snapshot>> inputs;
	// Set if the plan is for patches.
	shared_ptr<PatchPlan> patch;

	bool ChoosesKey() const { return !was_found && !patch; }
};

// candidates.cpp. Calls `visit` for each place that could be stored, the outer ones first, with the index of the
// nearest one around it. It looks below a place for as long as `visit` returns true. A build runs on all rows, so it
// may use the place only with `may_build`: where a policy hides rows, the user must have written nothing of it.
using CandidateVisitor =
	std::function<bool(LogicalPlan &place, Description &description, int32_t parent, bool may_build)>;
void EachCandidate(RuleContext &context, const CandidateVisitor &visit);

// substitution.cpp. Notes the statement's subqueries in its facts, and replaces those that are stored.
void UseStoredSubqueries(RuleContext &context, const StoredSet &set);
// The aggregate whose keys have this table was merged into its reader, which rollups serve better than its rows would.
void DiscountMergedSubqueries(QueryFacts &facts, idx_t groups);

// extraction.cpp. Replaces the statement by one of its subqueries. Changes nothing if it has none with that key.
void ExtractSubquery(RuleContext &context, Extraction &extraction, duckdb::BoundStatement &statement);

// sql_text.cpp. For people to read: it need not run.
string SQLTextOf(duckdb::LogicalOperator &plan, const vector<string> &names);

} // namespace lbx

struct lbx_patch_request {
	lbx::ClientContext &context;
	const lbx::vector<lbx::weak_ptr<lbx::Snapshot>> &datasets;
	lbx::shared_ptr<const lbx::StoredSubquery> result;
};
