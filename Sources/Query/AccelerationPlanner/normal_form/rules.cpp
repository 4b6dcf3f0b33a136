#include "rules.hpp"
#include "lbx_planner.h"

namespace lbx {
using namespace duckdb;

struct Rule {
	// As EXPLAIN shows it, and as a test turns it off.
	const char *name;
	RulePhase phase;
	void (*apply)(RuleContext &);
	// A statement's template and its filter are planned apart (ADR 0035), and the filter brings all conditions below
	// the WHERE clause. So they no longer fit together once a rule has moved or made a condition in one of them.
	bool keeps_conditions;
};

static const Rule RULES[] = {
	{"WITH item in place", RulePhase::WRITTEN, InlineSingleItems, true},
	{"no inner sort", RulePhase::WRITTEN, DropInnerSorts, true},
	{"null-safe join as equality", RulePhase::BOUND, SimplifyNullSafeJoins, true},
	// Before the next, which would spend their work on subqueries that nobody reads.
	{"no unread join", RulePhase::BOUND, DropUnread, true},
	// Its other readers may have gone by now.
	{"WITH item in place", RulePhase::BOUND, InlineSingleItems, true},
	{"subquery as a join", RulePhase::BOUND, JoinSubqueries, false},
	{"no determined key", RulePhase::BOUND, DropDeterminedKeys, true},
	{"subquery as a lookup", RulePhase::BOUND, LookUpLaterals, false},
	{"WITH item in place", RulePhase::TRANSLATED, InlinePlainItems, true},
	{"one-row join as constants", RulePhase::TRANSLATED, FoldOneRowJoins, true},
	{"VALUES as an expression", RulePhase::TRANSLATED, FoldValuesJoins, false},
	// Those that were joined to constants.
	{"WITH item in place", RulePhase::TRANSLATED, InlinePlainItems, true},
	{"outer join as inner", RulePhase::TRANSLATED, SimplifyOuterJoins, true},
	{"aggregate before outer join", RulePhase::TRANSLATED, AggregateBeforeOuterJoins, false},
	// So that filters reach the blocks that the rules above have made.
	{"filter below subquery", RulePhase::TRANSLATED, MoveFiltersDown, false},
	{"range of a header's keys", RulePhase::TRANSLATED, AddKeyRanges, false},
	{"filter below subquery", RulePhase::TRANSLATED, MoveFiltersDown, false},
	// Those that only the filters above had read.
	{"no determined key", RulePhase::TRANSLATED, DropDeterminedKeys, true},
};

static const char *TextOf(RuleObstacle obstacle) {
	switch (obstacle) {
	case RuleObstacle::COSTLY_ITEM:
		return "each reader would compute its costly expressions again";
	case RuleObstacle::READS_OUTER_ROW:
		return "it reads the outer row outside its WHERE clause";
	case RuleObstacle::UNKNOWN_EMPTY_VALUE:
		return "the result of one of its aggregates for no rows is not known";
	case RuleObstacle::FEW_OUTER_ROWS:
		return "the outer rows need only some of its many groups";
	case RuleObstacle::NOT_A_COMPARISON:
		return "it does more with the outer row than to compare it with the columns of one dataset";
	case RuleObstacle::MANY_CLASSES:
		return "its dataset has too many values to compute it for all of them";
	case RuleObstacle::KEY_REPEATS:
		return "a key repeats in the list";
	case RuleObstacle::SEES_FILLED_ROWS:
		return "a group or an aggregate would see the NULLs that the join fills in";
	}
}

RuleContext::RuleContext(Binder &binder, FactsState &state, LogicalPlan &root)
	: PlanKnowledge(binder.context), binder(binder), state(state), root(root) {}

void RuleContext::Applied() {
	NoteRewrite(context, running->name);
	state.facts->has_moved_conditions |= !running->keeps_conditions;
}

void RuleContext::Decline(RuleObstacle obstacle) {
	NoteRewrite(context, running->name, TextOf(obstacle));
}

void RuleContext::FindLiveness() {
	NoteItems(*root);
	liveness.emplace(*this, *root);
}

void ApplyRules(RuleContext &context, RulePhase phase) {
	for (auto &rule : RULES) {
		if (rule.phase == phase && !context.state.disabled_rules.count(rule.name)) {
			context.NoteItems(*context.root);
			context.running = &rule;
			rule.apply(context);
		}
	}
}

} // namespace lbx

const char *lbx_rule_name(size_t index) {
	return index < std::size(lbx::RULES) ? lbx::RULES[index].name : nullptr;
}
