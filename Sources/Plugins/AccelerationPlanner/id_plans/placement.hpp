// Puts id plans (ADR 0061) in the place of the largest parts of a statement that gain by them.
#pragma once
#include "../joins/join_tree.hpp"
#include "../narrow/key_sets.hpp"

namespace lbx::ids {

constexpr const char *ID_PLAN = "plan on ids";

class Placement {
public:
	Placement(JoinSearch &search, FactsState &state, const KeySetReach &reach)
		: search(search), state(state), reach(reach) {}

	// Before the other fast paths are matched. The subplans that an id plan reads stay below it, so they get theirs.
	void Place();
	// Afterwards: makes those derived relations.
	void CollectInputs();

private:
	struct Placed {
		duckdb::LogicalOperator *source;
		idx_t rows;
		// For each of its children: the number of the derived relation, and the columns that are read.
		vector<std::pair<idx_t, std::set<column_t>>> inputs;
	};
	struct Attempt;

	void Visit(LogicalPlan &plan);
	// Returns the places below which another id plan could be of use.
	vector<LogicalPlan *> Try(LogicalPlan &plan);
	vector<LogicalPlan *> Commit(LogicalPlan &plan, Attempt &attempt);
	shared_ptr<EpochAggregate> PlanScan(Attempt &attempt, idx_t leaf);

	JoinSearch &search;
	FactsState &state;
	const KeySetReach &reach;
	vector<Placed> placed;
	// WITH items that have no reader left.
	std::set<idx_t> absorbed;
};

} // namespace lbx::ids
