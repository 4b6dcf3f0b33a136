// The rules that bring equal questions to one form before the fast paths are matched (docs/adr/0043). Each rule's file
// shows its SQL before and after. A rule changes nothing where it declines.
#pragma once
#include "../derived/derived.hpp"
#include "plan_walks.hpp"

namespace lbx {

enum class RulePhase {
	// Right after binding. Correlated subqueries are still whole, and expressions do not have their dialect's final
	// meaning yet, so these rules move operators and compute no value.
	BOUND,
	// After the dialect's passes, before DuckDB's optimizer.
	TRANSLATED
};

// Why a rule has left a place that it otherwise fits.
enum class RuleObstacle {
	COSTLY_ITEM,
	NOT_AN_EQUALITY,
	READS_OUTER_ROW,
	UNKNOWN_EMPTY_VALUE,
	FEW_OUTER_ROWS,
	KEY_REPEATS,
	SEES_FILLED_ROWS
};

class RuleContext : public PlanKnowledge {
public:
	RuleContext(duckdb::Binder &binder, FactsState &state, LogicalPlan &root);

	// The running rule has changed the plan, or has declined a place.
	void Applied();
	void Decline(RuleObstacle obstacle);

	duckdb::Binder &binder;
	FactsState &state;
	LogicalPlan &root;
	// In the second phase.
	optional_ptr<duckdb::Optimizer> optimizer;
	// Unread columns keep their expressions where they can: a stored subquery may need them.
	bool keeps_unread_columns = false;

private:
	friend void ApplyRules(RuleContext &, RulePhase);
	const struct Rule *running = nullptr;
};

void ApplyRules(RuleContext &context, RulePhase phase);

// In the order of rules.cpp.
void InlineSingleItems(RuleContext &context);
void DropInnerSorts(RuleContext &context);
void DropUnread(RuleContext &context);
void JoinSubqueries(RuleContext &context);
void InlinePlainItems(RuleContext &context);
void FoldOneRowJoins(RuleContext &context);
void FoldValuesJoins(RuleContext &context);
void SimplifyOuterJoins(RuleContext &context);
void AggregateBeforeOuterJoins(RuleContext &context);
void MoveFiltersDown(RuleContext &context);

// A copy with the same column ids under a new table index.
LogicalPlan CopyScan(duckdb::Binder &binder, const duckdb::LogicalGet &scan);

} // namespace lbx
