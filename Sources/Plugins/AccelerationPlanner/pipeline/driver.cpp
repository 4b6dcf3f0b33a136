// Runs the rows of one phase. It alone decides what follows from a change, so that no step can forget it.
#include "Plugins/AccelerationBasics/plan/inspection.hpp"
#include "../slots/slots.hpp"
#include "rewrites.hpp"

namespace lbx {
using namespace duckdb;

namespace {

struct Rewriting {
	explicit Rewriting(FactsState &state) : flag(state.is_rewriting = true) {}
	~Rewriting() { flag = false; }
	bool &flag;
};

// Returns whether the step says that it has changed the plan.
bool RunStep(RuleContext &context, const Rewrite &step) {
	auto &state = context.state;
	auto &facts = *state.facts;
	auto noted = facts.rewrites.size();
	state.has_changed = false;
	context.running = step.name;
	context.NoteItems(*context.root);
	step.apply(context);
	auto is_applied = [](const RewriteNote &note) { return !note.obstacle; };
	if (!state.has_changed && std::none_of(facts.rewrites.begin() + MinValue(noted, facts.rewrites.size()),
	                                       facts.rewrites.end(), is_applied)) {
		return false;
	}
	facts.is_rewritten = true;
	facts.has_moved_conditions |= step.conditions == Rewrite::MOVES_CONDITIONS;
	// A rule may have turned a subquery into an aggregate, which is slower than that subquery unless it is matched.
	facts.aggregates_tables = facts.aggregates_tables || AggregatesTables(facts, *context.root);
	context.liveness.reset();
	return true;
}

// As RunStep, for tests. A fault that the plan had before is not this step's.
bool RunVerifiedStep(RuleContext &context, const Rewrite &step) {
	auto before = Fingerprint(*context.root);
	bool was_sound = FindBindingFault(*context.root).empty();
	auto types = context.root->types;
	bool has_changed = RunStep(context, step);
	string fault;
	if (!has_changed) {
		fault = Fingerprint(*context.root) == before ? "" : "it has called neither Applied nor Changed";
	} else if (was_sound && (fault = FindBindingFault(*context.root)).empty() && context.root->types != types &&
	           !context.state.extraction) {
		fault = "the result has other types";
	}
	if (!fault.empty()) {
		// An internal error would invalidate the instance, and fail the tests that follow.
		throw InvalidInputException("the step \"%s\" has broken the plan: %s\n%s", step.name, fault,
		                            PlanText(*context.root));
	}
	return has_changed;
}

} // namespace

void Trace(RuleContext &context, const string &step) {
	auto &steps = context.state.facts->steps;
	if (auto text = context.state.options.traces ? PlanText(*context.root) : "";
	    !text.empty() && (steps.empty() || steps.back().plan != text)) {
		steps.push_back({step, std::move(text)});
	}
}

void RunPhase(RuleContext &context, Phase phase) {
	auto &state = context.state;
	Rewriting rewriting(state);
	for (auto &step : Rewrites()) {
		if (step.phase == phase && step.apply && (step.kind == Rewrite::STEP || state.IsEnabled(step.name)) &&
		    !(step.kind == Rewrite::FAST_PATH && IsSmallPlan()) &&
		    (state.options.verifies ? RunVerifiedStep(context, step) : RunStep(context, step))) {
			Trace(context, step.name);
		}
	}
}

} // namespace lbx
