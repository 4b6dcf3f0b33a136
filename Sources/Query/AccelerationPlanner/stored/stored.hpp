// Stored subqueries (docs/adr/0044): the rows of a costly part of a plan, which later statements read as one dataset.
#pragma once
#include "description.hpp"

namespace lbx {

class RuleContext;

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
	bool is_served = false, only_adds_columns = false;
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
	weak_ptr<Snapshot> rows;
	// Of a table; see lbx_table_version.
	weak_ptr<LiveRows> table;
	uint64_t version = 0;
};

// See lbx_stored_part.
struct StoredPart {
	vector<uint64_t> epochs;
	bool is_kept = false;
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
	// The input from whose epochs the parts come.
	std::optional<idx_t> parted_input;
	vector<StoredPart> parts;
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

	// substitution.cpp. Notes the ids in the subquery's key, and returns whether statements have had others there.
	bool HasChangingID(const Description &description) const;

	// freshness.cpp
	uint64_t VersionOf(const StoredInput &table, uint64_t token) const;
	bool HasSameTables(const ExtractedRows &source, uint64_t token) const;
	lbx_stored_inputs Check(const Digest &key, uint64_t now) const;

	// Grows with each change. A plan that has looked for stored subqueries holds only until then.
	const shared_ptr<std::atomic<uint64_t>> changes = make_shared_ptr<std::atomic<uint64_t>>(0);

private:
	const lbx_table_version version;
	mutable std::mutex lock;
	std::map<Digest, shared_ptr<const StoredSubquery>> entries;
	// The only equality that was seen in each place; nothing once there was another.
	mutable std::map<Digest, std::optional<Digest>> picked_ids;
};

// freshness.cpp. What a bind has decided about one subquery, and on what grounds.
struct StoredChoice {
	enum class Use { NONE, CURRENT, STALE };

	// `stored` is null if nothing is stored. `fits`: it has the columns and rows that the statement needs.
	StoredChoice(ClientContext &context, const Description &description, const StoredSubquery *stored, bool fits);
	bool Holds(ClientContext &context) const;

	Digest key;
	Use use = Use::NONE;
	// Of a stale use; else 0.
	uint64_t stale_since = 0;

private:
	Use UseOf(ClientContext &context, const StoredSubquery &stored, bool datasets_are_same) const;

	// Of the stored rows, or 0.
	uint64_t serial = 0;
	bool fits = false, has_same_datasets = false;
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
	// What is stored, if its parts may be kept.
	shared_ptr<const StoredSubquery> previous;
	// The epochs that are read, which plans hold only weakly.
	vector<shared_ptr<Snapshot>> subsets;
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

// parts.cpp. If each row of the plan comes from one epoch of one of `inputs`: fills in the parts of `rows`, leaves out
// the epochs of those that are kept, and adds a last column with each row's part.
void DivideIntoParts(RuleContext &context, Extraction &extraction, const vector<ScanBindData *> &inputs,
                     ExtractedRows &rows, duckdb::LogicalProjection &plan);

// sql_text.cpp. For people to read: it need not run.
string SQLTextOf(duckdb::LogicalOperator &plan, const vector<string> &names);

} // namespace lbx
