// The places of a generic plan that get their values before each run. No rule can read such a value, so none can
// conclude anything from it. A parameter whose value a plan needs is pinned: it is a constant, and the plan's guard.
#pragma once
#include "Plugins/AccelerationBasics/plan/plan_walks.hpp"
#include "Plugins/AccelerationBasics/plan/slot_values.hpp"

#include "duckdb/planner/bound_parameter_map.hpp"
#include "duckdb/planner/expression/bound_parameter_expression.hpp"

namespace lbx {

using ParameterValues = duckdb::case_insensitive_map_t<duckdb::BoundParameterData>;

// What one run gives to its slots, beside its transaction's time.
struct RunValues {
	const ParameterValues &parameters;
	vector<string> policy_values;
};

class Slots {
public:
	// Thrown by a rule that needs the values of these parameters.
	struct ValuesWanted {
		std::set<string> names;
	};

	// While it lives, the binder gives slots for the clock and for the values of policies, wherever they are called.
	class Planning {
	public:
		// `values` are those of the run for which the plan is made.
		Planning(Slots &slots, const RunValues &values);
		~Planning();
	};
	// Those of the generic plan that this thread is making, or null.
	static Slots *BeingPlanned();

	// Before binding. A parameter gets its value's type. Those in `pinned`, NULLs and booleans become constants.
	void TypeParameters(duckdb::QueryNode &query, const std::set<string> &pinned);
	// Those that are no times and stand outside of any comparison, as a unit, a path or a fraction does.
	static std::set<string> UncomparedParameters(duckdb::QueryNode &query, const ParameterValues &values);
	// While binding. `function` has no arguments.
	Bound ClockSlot(ClientContext &context, const string &function);
	Bound PolicySlot(idx_t index);
	// At a holder, a part's values are the parameters.
	Bound PartSlot(const string &name);
	// After binding. Notes DuckDB's own parameters.
	void NoteTexts(const duckdb::bound_parameter_map_t &parameters);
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
	// Throws ValuesWanted for the parameters of an expression that is computed from slots.
	[[noreturn]] void Pin(const Expression &expression) const;
	// Gives the slots their values, for estimates, or takes those away. A copied slot finds its place again.
	void Reveal(ClientContext &context, duckdb::LogicalOperator &plan);
	void Hide();
	// After the optimizer. A bare slot is a constant vector.
	void Unwrap(duckdb::LogicalOperator &plan);

	// False if the plan was made for other constants or types.
	bool Fit(const ParameterValues &values) const;
	// Inside a transaction. Throws if a value cannot be computed.
	void Fill(ClientContext &context, const RunValues &values) const;
	// The present values of the slots outside of per-epoch aggregates, for the key of a result.
	string ValuesKey() const;
	// What the slots of the clock depend on.
	lbx_state ClockState() const;
	// How often Reveal has read the clock.
	uint64_t ClockReads() const { return clock_reads; }

	// Its plan reads few rows, and has no fast path but key sets.
	bool is_small = false;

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

	Bound SlotFor(const string &name, const Data &slot);

	// While the plan is made.
	const RunValues *first_values = nullptr;
	const std::set<string> *pinned_names = nullptr;
	uint64_t clock_reads = 0;
	// By their names in the plan: all, and those that its own operators read.
	std::map<string, Data> named, unwrapped;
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

inline bool IsSmallPlan() {
	return Slots::BeingPlanned() && Slots::BeingPlanned()->is_small;
}

// Once for each instance.
void InstallSlotFunctions(ClientContext &context);

} // namespace lbx
