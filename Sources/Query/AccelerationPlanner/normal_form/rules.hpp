// The rules that bring equal questions to one form before the fast paths are matched (docs/adr/0043). Each rule's file
// shows its SQL before and after. A rule changes nothing where it declines.
#pragma once
#include "../derived/derived.hpp"
#include "liveness.hpp"
#include "plan_walks.hpp"

namespace lbx {

enum class RulePhase {
	// Right after binding, before stored subqueries are looked for. These rules leave a subquery the same whichever of
	// its columns are read.
	WRITTEN,
	// Correlated subqueries are still whole, and expressions do not have their dialect's final meaning yet, so these
	// rules move operators and compute no expression of the statement.
	BOUND,
	// After the dialect's passes, before DuckDB's optimizer.
	TRANSLATED
};

// Why a rule has left a place that it otherwise fits.
enum class RuleObstacle {
	COSTLY_ITEM,
	READS_OUTER_ROW,
	UNKNOWN_EMPTY_VALUE,
	FEW_OUTER_ROWS,
	NOT_A_COMPARISON,
	MANY_CLASSES,
	KEY_REPEATS,
	SEES_FILLED_ROWS
};

class RuleContext : public PlanKnowledge {
public:
	RuleContext(duckdb::Binder &binder, FactsState &state, LogicalPlan &root);

	// The running rule has changed the plan, or has declined a place.
	void Applied();
	void Decline(RuleObstacle obstacle);
	// Anew, with the WITH items.
	void FindLiveness();

	duckdb::Binder &binder;
	FactsState &state;
	LogicalPlan &root;
	// In the last phase.
	optional_ptr<duckdb::Optimizer> optimizer;
	// As FindLiveness has left it.
	std::optional<Liveness> liveness;

private:
	friend void ApplyRules(RuleContext &, RulePhase);
	const struct Rule *running = nullptr;
};

void ApplyRules(RuleContext &context, RulePhase phase);

// In the order of rules.cpp.
void InlineSingleItems(RuleContext &context);
void DropInnerSorts(RuleContext &context);
void SimplifyNullSafeJoins(RuleContext &context);
void DropUnread(RuleContext &context);
void JoinSubqueries(RuleContext &context);
void DropDeterminedKeys(RuleContext &context);
void LookUpLaterals(RuleContext &context);
void InlinePlainItems(RuleContext &context);
void FoldOneRowJoins(RuleContext &context);
void FoldValuesJoins(RuleContext &context);
void SimplifyOuterJoins(RuleContext &context);
void AggregateBeforeOuterJoins(RuleContext &context);
void MoveFiltersDown(RuleContext &context);
void AddKeyRanges(RuleContext &context);

// A copy with the same column ids under a new table index.
LogicalPlan CopyScan(duckdb::Binder &binder, const duckdb::LogicalGet &scan);

} // namespace lbx
