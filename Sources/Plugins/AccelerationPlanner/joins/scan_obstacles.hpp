// Why DuckDB's own operators still read a relation, once all aggregates are matched.
#pragma once

#include "Plugins/AccelerationBasics/facts/facts.hpp"
#include "Plugins/AccelerationBasics/plan/paths.hpp"

namespace lbx {

// The relation's name. A stored subquery has its number in leibrix.stored_subqueries.
string ShownName(const ScanBindData &scan);

class ScanObstacles {
public:
	// Before an aggregate over `input` is rewritten along `path`, which may be empty.
	void NoteAggregate(duckdb::LogicalOperator &input, const Path &path);
	void NoteDeclined(const Path &path, const Obstacle &obstacle);
	// Notes an obstacle for each large relation of a statement that has several. That of the largest one becomes the
	// statement's.
	void Report(ClientContext &context, duckdb::LogicalOperator &plan, QueryFacts &facts) const;

private:
	struct Finding {
		Obstacle obstacle;
		// False for a dimension, whose scan is no failure.
		bool is_decisive;
	};

	void NoteScans(duckdb::LogicalOperator &op, const duckdb::LogicalOperator *barrier, const Path &path);

	// By the scan's table index.
	std::map<idx_t, Finding> obstacles;
	Obstacle of_union;
};

} // namespace lbx
