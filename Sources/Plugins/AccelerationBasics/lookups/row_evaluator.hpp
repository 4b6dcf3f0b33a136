// Some expressions over a relation's columns, for any of its rows. Each call takes at most one vector of rows.
#pragma once
#include "dimension.hpp"

namespace lbx {

class RowEvaluator {
public:
	RowEvaluator(ClientContext &context, const Snapshot &rows, const vector<const Expression *> &given);

	// Keeps the rows of a row group that pass its only expression, and returns how many they are.
	idx_t Select(idx_t group, duckdb::sel_t *selected, idx_t count);
	// The same for places (dimension.hpp). Each keeps its element of `tags`.
	idx_t SelectPlaces(uint32_t *places, duckdb::sel_t *tags, idx_t count);
	DataChunk &Evaluate(idx_t group, const duckdb::sel_t *selected, idx_t count);

private:
	void Read(idx_t group, const duckdb::sel_t *selected, idx_t count);
	// Of the rows of `input`.
	idx_t KeepPassing(std::initializer_list<uint32_t *> lists);

	vector<Bound> expressions;
	duckdb::ExpressionExecutor executor;
	const Snapshot &rows;
	vector<column_t> columns;
	DataChunk input, output;
};

} // namespace lbx
