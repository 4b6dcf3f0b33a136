// The parts of a JoinTree that only its own files see.
#pragma once
#include "join_tree.hpp"

namespace lbx {

struct JoinTree::Condition {
	// A copy, with the plan's own bindings.
	Bound expression;
	// Of its operator in the path.
	idx_t place;
	// The filter's expression that it is, or is a part of. Null for that of a join.
	const Expression *origin = nullptr;
	// A lookup only finds partners that pass it.
	bool is_settled = false;
};

struct JoinTree::Input {
	// A SEMI join keeps the rows that have a partner. A MARK join adds a column that tells which do.
	enum Kind { INNER, LEFT, SEMI, ANTI, MARK };

	unique_ptr<duckdb::LogicalOperator> *plan;
	idx_t place;
	Kind kind;
	// Those of its join, unless that is an inner one.
	vector<Condition> conditions;
	// The table indexes of its columns.
	duckdb::unordered_set<idx_t> tables;

	// Set once it is resolved.
	shared_ptr<const Dimension> dimension;
	std::optional<DerivedInput> derived;
	unique_ptr<JoinTree> tree;
	vector<Bound> arguments;
	// What must hold besides there being a row in the index, over the fact.
	vector<Bound> residual;

	// From an expression over the dimension's scan.
	Bound OverFact(Bound over_dimension) const;
	Bound Call(duckdb::optional_idx column) const;
	// True where the row has a partner, and otherwise false or NULL.
	Bound HasPartner() const;
};

} // namespace lbx
