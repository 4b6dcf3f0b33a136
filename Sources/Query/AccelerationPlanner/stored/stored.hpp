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
	bool is_served = false;
	vector<lbx_digest> columns;
	vector<Condition> conditions;
	// The ids and names of its datasets.
	vector<std::pair<string, string>> inputs;
};

// The rows of a plan that was made of one subquery alone.
struct ExtractedRows {
	Digest key;
	// In the order of Description::inputs.
	vector<weak_ptr<Snapshot>> inputs;
	std::set<Digest> conditions;
	vector<Digest> columns;
	vector<LogicalType> types;
};

struct StoredSubquery {
	ExtractedRows source;
	shared_ptr<Snapshot> rows;
};

class StoredSet {
public:
	shared_ptr<const StoredSubquery> Find(const Digest &key) const;
	// Null removes it.
	void Put(const Digest &key, shared_ptr<const StoredSubquery> stored);

	// Grows with each change. A plan that has looked for stored subqueries holds only until then.
	const shared_ptr<std::atomic<uint64_t>> changes = make_shared_ptr<std::atomic<uint64_t>>(0);

private:
	mutable std::mutex lock;
	std::map<Digest, shared_ptr<const StoredSubquery>> entries;
};

// See lbx_extraction.
struct Extraction {
	Digest key;
	std::set<Digest> conditions;
	vector<Digest> columns;
	bool is_sorted;
};

// candidates.cpp. Calls `visit` for each place that could be stored, the outer ones first, with the index of the
// nearest one around it. It looks below a place for as long as `visit` returns true.
using CandidateVisitor = std::function<bool(LogicalPlan &place, Description &description, int32_t parent)>;
void EachCandidate(RuleContext &context, const CandidateVisitor &visit);

// substitution.cpp. Notes the statement's subqueries in its facts, and replaces those that are stored.
void UseStoredSubqueries(RuleContext &context, const StoredSet &set);

// extraction.cpp. Replaces the statement by one of its subqueries. Changes nothing if it has none with that key.
void ExtractSubquery(RuleContext &context, const Extraction &extraction, duckdb::BoundStatement &statement);

} // namespace lbx
