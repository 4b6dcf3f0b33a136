// The rules that bring equal questions to one form before the fast paths are matched (ADR 0043). Each rule's file
// shows its SQL before and after. A rule changes nothing where it declines.
#pragma once
#include "Plugins/AccelerationBasics/plan/liveness.hpp"
#include "Plugins/AccelerationBasics/plan/plan_walks.hpp"
#include "Plugins/AccelerationBasics/lookups/unique_columns.hpp"

namespace lbx {

// What a step of the pipeline works on. The driver (pipeline/driver.cpp) makes one, and runs the steps.
class RuleContext : public KeyProver {
public:
	RuleContext(duckdb::Binder &binder, FactsState &state, LogicalPlan &root)
		: KeyProver(binder.context), binder(binder), state(state), root(root) {}

	// The running step has changed the plan, and EXPLAIN names it.
	void Applied() {
		NoteRewrite(context, running);
		Changed();
	}
	// For a change that is not worth a mention in EXPLAIN.
	void Changed() { state.has_changed = true; }
	void Decline(const Obstacle &obstacle) { NoteRewrite(context, running, obstacle); }
	// Anew, with the WITH items.
	void FindLiveness() {
		NoteItems(*root);
		liveness.emplace(*this, *root);
	}

	duckdb::Binder &binder;
	FactsState &state;
	LogicalPlan &root;
	// The first is set before the dialect's passes, and the second after them.
	optional_ptr<duckdb::BoundStatement> statement;
	optional_ptr<duckdb::Optimizer> optimizer;
	// As FindLiveness has left it.
	std::optional<Liveness> liveness;
	const char *running = "";
};

// In the order of pipeline/rewrites.cpp.
void FoldCurrentDate(RuleContext &context);
void InlineSingleItems(RuleContext &context);
void InlineListSubqueries(RuleContext &context);
void UnnestWithoutJoins(RuleContext &context);
void DropInnerSorts(RuleContext &context);
void DropLimitsOfExists(RuleContext &context);
void ShareCorrelatedSubqueries(RuleContext &context);
void DropDistinctOverKeys(RuleContext &context);
void ReadNestedPaths(RuleContext &context);
void SimplifyNullSafeJoins(RuleContext &context);
void ClearSwitchedOffParts(RuleContext &context);
void DropUnread(RuleContext &context);
void JoinSubqueries(RuleContext &context);
void DropDeterminedKeys(RuleContext &context);
void LookUpLaterals(RuleContext &context);
void LocalizeZonedBounds(RuleContext &context);
void InlinePlainItems(RuleContext &context);
void FoldOneRowJoins(RuleContext &context);
void FoldValuesJoins(RuleContext &context);
void SimplifyOuterJoins(RuleContext &context);
void AggregateBeforeOuterJoins(RuleContext &context);
void MoveFiltersDown(RuleContext &context);
// Returns the tables of the inner aggregates' keys.
vector<idx_t> MergeAggregates(RuleContext &context);
void ShareBlocks(RuleContext &context);
void SumIntervalsByParts(RuleContext &context);

// A copy with the same column ids under a new table index.
LogicalPlan CopyScan(duckdb::Binder &binder, const duckdb::LogicalGet &scan);

} // namespace lbx
