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
	// While it lives, the binder gives slots for the clock and for the values of policies, wherever they are called.
	class Planning {
	public:
		explicit Planning(Slots &slots);
		~Planning();
	};
	// Those of the generic plan that this thread is making, or null.
	static Slots *BeingPlanned();

	// Before binding. A parameter gets its value's type. A NULL or a boolean becomes a constant.
	void TypeParameters(duckdb::QueryNode &query, const ParameterValues &values);
	// While binding. `function` has no arguments.
	Bound ClockSlot(ClientContext &context, const string &function);
	Bound PolicySlot(idx_t index);
	// After binding. Notes DuckDB's own parameters, and takes the further uses of texts out of them.
	void TakeTexts(duckdb::bound_parameter_map_t &parameters);
	// Whether a value may hold the name of a column that is named after its expression, as in to_json(row) or UNPIVOT.
	// That name would have a slot's parameter where the statement has a literal.
	static bool ShowsParameterName(duckdb::LogicalOperator &plan);
	// In other plans a policy's value is a literal, which takes the type of what it meets. Its slot is a text.
	static bool ComparesPolicyValueWithOtherType(duckdb::LogicalOperator &plan);

	// After the dialect's passes. What reads slots and no row becomes a slot itself, as other plans fold constants.
	void Fold(Bound &expression);
	// A slot for a function of `input`, which reads no row. A run for which `convert` throws has no answer.
	using Conversion = std::function<duckdb::Value(ClientContext &, const duckdb::Value &)>;
	Bound Derive(Bound input, const LogicalType &type, Conversion convert = nullptr);
	// Whether it has a slot, and one value for all rows of a run.
	static bool IsComputedFromSlots(const Expression &expression);
	// After the optimizer. A bare slot is a constant vector.
	static void Unwrap(Bound &expression);

	// False if the plan was made for other constants or types.
	bool Fit(const ParameterValues &values) const;
	// Inside a transaction. Throws if a value cannot be computed.
	void Fill(ClientContext &context, const ParameterValues &values, const vector<string> &policy_values) const;
	// What the slots of the clock depend on.
	lbx_state ClockState() const;

private:
	using Data = shared_ptr<duckdb::BoundParameterData>;
	struct Clock {
		// Null if it must be bound for each run.
		Bound call;
		Data slot;
	};
	struct Derived {
		Bound input;
		Conversion convert;
		Data slot;
	};

	std::map<string, duckdb::Value> constants;
	duckdb::bound_parameter_map_t typed;
	// Each use of a text, under the name of its parameter.
	vector<std::pair<string, Data>> texts;
	// By the function's name.
	std::map<string, Clock> clocks;
	std::map<idx_t, Data> policy_slots;
	// Each may read those before it.
	vector<Derived> derived;
};

// Once for each instance.
void InstallSlotFunctions(ClientContext &context);

} // namespace lbx
