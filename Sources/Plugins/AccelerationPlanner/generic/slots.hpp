// The places of a generic plan that get their values before each run. No rule can read such a value, so none can
// conclude anything from it.
#pragma once
#include "Plugins/AccelerationBasics/plan/plan_walks.hpp"

#include "duckdb/planner/bound_parameter_map.hpp"
#include "duckdb/planner/expression/bound_parameter_expression.hpp"

namespace lbx {

using ParameterValues = duckdb::case_insensitive_map_t<duckdb::BoundParameterData>;

class Slots {
public:
	// Before binding. A parameter gets its value's type. A NULL, a boolean or a LIMIT becomes a constant.
	void TypeParameters(duckdb::QueryNode &query, const ParameterValues &values);
	// Likewise, since the binder computes a call's constant arguments. Returns what the slots depend on.
	lbx_state ReplaceClock(ClientContext &context, duckdb::QueryNode &query, const string &sql);
	// After binding. Takes the further uses of texts out of DuckDB's parameters.
	void TakeRepeats(duckdb::bound_parameter_map_t &parameters);
	// Whether it has a column that such a keyword may have meant.
	static bool ShadowsClock(duckdb::LogicalOperator &op);
	// Whether a value may hold the name of a column that is named after its expression, as in to_json(row) or UNPIVOT.
	// That name would have a slot's parameter where the statement has a literal.
	static bool ShowsParameterName(duckdb::LogicalOperator &plan);
	// After the optimizer. A bare slot is a constant vector, so what is computed from it is computed once for a chunk.
	static void Unwrap(Bound &expression);

	// False if the plan was made for other constants or types.
	bool Fit(const duckdb::bound_parameter_map_t &parameters, const ParameterValues &values) const;
	// Inside a transaction.
	void Fill(ClientContext &context, const ParameterValues &values) const;

private:
	struct Clock {
		unique_ptr<duckdb::ParsedExpression> call;
		// Null if it must be bound for each run.
		Bound bound;
		shared_ptr<duckdb::BoundParameterData> slot;
	};

	std::map<string, duckdb::Value> constants;
	duckdb::bound_parameter_map_t typed;
	// Each under the name of its parameter.
	vector<std::pair<string, shared_ptr<duckdb::BoundParameterData>>> repeats;
	vector<Clock> clocks;
};

} // namespace lbx
