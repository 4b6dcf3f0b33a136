// Why DuckDB's own operators still read a relation, once all aggregates are matched.
#pragma once

#include "../facts/facts.hpp"
#include "paths.hpp"

namespace lbx {

// The relation's name. A stored subquery has its number in leibrix.stored_subqueries.
string ShownName(const ScanBindData &scan);

// After a later pass has taken scans out of the plan.
void ForgetObstaclesOfUnscanned(LogicalOperator &plan, QueryFacts &facts);

class ScanObstacles {
public:
	// Before an aggregate over `input` is rewritten along `path`, which may be empty.
	void NoteAggregate(LogicalOperator &input, const Path &path);
	void NoteDeclined(const Path &path, const string &obstacle);
	// Notes an obstacle for each large relation of a statement that has several. That of the largest one becomes the
	// statement's.
	void Report(ClientContext &context, LogicalOperator &plan, QueryFacts &facts) const;

private:
	struct Obstacle {
		string text;
		// False for a dimension, whose scan is no failure.
		bool is_decisive;
	};

	void NoteScans(LogicalOperator &op, const LogicalOperator *barrier, const Path &path);

	// By the scan's table index.
	std::map<idx_t, Obstacle> obstacles;
	string of_union;
};

} // namespace lbx
