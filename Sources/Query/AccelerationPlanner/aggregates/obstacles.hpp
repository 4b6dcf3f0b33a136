// Why DuckDB's own operators still read a relation, once all aggregates are matched.
#pragma once

#include "../facts/facts.hpp"
#include "paths.hpp"

namespace lbx {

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

	void NoteScans(LogicalOperator &op, bool is_reached, const Path &path);

	// By the scan's table index.
	std::map<idx_t, Obstacle> obstacles;
};

} // namespace lbx
