// Where DuckDB calls the planner: after its binder, before its optimizer, and after that. Each hook gathers facts, and
// runs the phases that the statement qualifies for.
#include "Plugins/AccelerationRuntime/id_plans/id_plan.hpp"
#include "Plugins/AccelerationRuntime/operators/operators.hpp"
#include "Plugins/AccelerationRuntime/reruns/reruns.hpp"
#include "Plugins/AccelerationRuntime/stages/parts.hpp"
#include "optimizer_runs.hpp"
#include "../slots/slots.hpp"
#include "../stored/patch.hpp"
#include "Plugins/DuckDBPostgres/dialect.hpp"
#include "Plugins/DuckDBPostgres/optimizer/optimizer.hpp"
#include "Plugins/DuckDBPostgres/passes/row_policies.hpp"
#include "Plugins/DuckDBScan/invariant.hpp"
#include "rewrites.hpp"

#include "duckdb/parser/parsed_data/create_table_function_info.hpp"
#include "duckdb/planner/planner_extension.hpp"

namespace lbx {
using namespace duckdb;

// The binder computes the arguments of table functions, and LIMIT, so time functions there have left the plan.
static bool HasFoldedArguments(LogicalOperator &op) {
	return op.type == LogicalOperatorType::LOGICAL_GET && !ScanOf(op);
}

static bool IsAcceleratedScan(LogicalOperator &op) {
	return ScanOf(op) && ScanOf(op)->IsAccelerated();
}

static bool MayRewrite(FactsState &state, LogicalOperator &plan) {
	return state.admit && (state.facts->reads_datasets || AnyOperator(plan, IsAcceleratedScan));
}

// Subqueries that the binder has left for later are not in the plan yet.
static bool IsWhole(LogicalOperator &plan) {
	bool is_whole = true;
	EachExpression(plan, [&](Bound &own) { is_whole &= !own->HasSubquery(); });
	return is_whole;
}

// A plan is kept for as long as the names that its bind has noted stand for the same entries.
static bool HasNotedScans(ClientContext &context, const FactsState &state, LogicalOperator &plan) {
	return !AnyOperator(plan, [&](LogicalOperator &op) {
		auto scan = ScanOf(op);
		if (!scan) {
			return false;
		}
		auto &published = *RelationTransaction::Get(context, scan->entry->catalog).state;
		auto entry = FindEntry(published, scan->schema, scan->name);
		auto is_noted = [&](const Dependencies::Lookup &lookup) { return lookup.entry.lock() == entry; };
		return entry.get() == scan->entry &&
		       (!state.looked_up ||
		        std::none_of(state.looked_up->lookups.begin(), state.looked_up->lookups.end(), is_noted));
	});
}

static void AfterBinding(PlannerExtensionInput &input, BoundStatement &statement) {
	auto state = FactsState::Of(input.context);
	// DuckDB also hands over the plan of a stage, which is optimized already.
	if (!state || !statement.plan || input.context.registered_state->Get<StageShards>(StageShards::KEY)) {
		return;
	}
	ForgetParts(input.context);
	auto slot_of = [](const string &name) { return Slots::BeingPlanned()->PartSlot(name); };
	auto part = BindReceivedPart(input.binder, statement, Slots::BeingPlanned() ? SlotMaker(slot_of) : nullptr);
	state->binds++;
	state->facts = make_uniq<QueryFacts>();
	auto &facts = *state->facts;
	auto &plan = statement.plan;
	LBX_INVARIANT(!RunsCostlyChecks() || HasNotedScans(input.context, *state, *plan),
	              "a plan's dependencies have each relation that it scans");
	AddRelations(*plan, facts);
	facts.aggregates_tables = AggregatesTables(facts, *plan);
	facts.is_postgres = !facts.reads_datasets || DialectState::Of(input.context)->IsPostgres(input.context);
	facts.depends_on = StateDependenciesOf(*plan) | (state->state_read & ~LBX_STATE_CLOCK);
	facts.is_restricted = HasAnyRowPolicy(input.context) && state->RestrictedCount(input.context) > 0;
	if ((facts.is_untrusted = facts.is_restricted && !HasTrustedSQL(input.context))) {
		facts.trusted_tables = part ? TableSet(part->trusted_tables.begin(), part->trusted_tables.end())
		                            : TakeTrustedTables(input.context);
	}
	if (input.binder.GetStatementProperties().always_require_rebind &&
	    (!(facts.depends_on & LBX_STATE_MINUTE) || AnyOperator(*plan, HasFoldedArguments))) {
		facts.depends_on |= LBX_STATE_CLOCK;
	}
	if (MayRewrite(*state, *plan) && !facts.IsVolatile() && !state->declares && IsWhole(*plan)) {
		RuleContext context(input.binder, *state, plan);
		context.statement = &statement;
		Trace(context, "binding");
		RunPhase(context, Phase::WRITTEN);
		RunPhase(context, Phase::BOUND);
		LBX_INVARIANT(!facts.subqueries || !state->looked_up || state->looked_up->watched,
		              "a plan that has looked for stored subqueries depends on their changes");
	}
	// DuckDB may bind a build again as it starts. The whole statement's rows must not be taken for the subquery's.
	if (state->extraction && state->extraction->was_found && !facts.extracted) {
		throw InvalidInputException("the statement no longer has the subquery");
	}
}

static void MatchAndMakeKey(RuleContext &context) {
	auto &facts = *context.state.facts;
	if (facts.IsVolatile()) {
		facts.declined = Obstacle::VOLATILE;
		return;
	}
	if (DialectState::Of(context.context)->likeness != DialectState(nullptr).likeness) {
		facts.declined = Obstacle::OWN_THRESHOLDS;
	} else {
		RunPhase(context, Phase::MATCHED);
	}
	if (context.state.part == LBX_PLAN_FILTER) {
		// Only its conditions are wanted, so the optimizer is left with nothing to do.
		context.root = make_uniq<LogicalEmptyResult>(std::move(context.root));
		facts.plan = "filter";
		return;
	}
	facts.plan = IsSmallPlan() ? "" : PlanKey(context.context, *context.root);
	NoteAggregates(facts);
	RunPhase(context, Phase::KEYED);
}

static void BeforeOptimizer(OptimizerExtensionInput &input, LogicalPlan &plan) {
	auto state = FactsState::Of(input.context);
	if (!state || !state->facts) {
		return;
	}
	auto &facts = *state->facts;
	// The dialect's passes have turned 'today' into a call.
	facts.depends_on |= StateDependenciesOf(*plan);
	if (RunsCostlyChecks() && facts.extracted && state->extraction->patch) {
		state->extraction->patch->certainty = CertaintyOf(*plan);
	}
	RuleContext context(input.optimizer.binder, *state, plan);
	context.optimizer = &input.optimizer;
	BeginOptimizerRun(context);
	if (!MayRewrite(*state, *plan) || facts.extracted) {
		return;
	}
	Trace(context, "the dialect's passes");
	RunPhase(context, Phase::TRANSLATED);
	if (facts.reads_datasets || facts.aggregates_tables) {
		MatchAndMakeKey(context);
	}
	FoldSlots(context);
	if (facts.declined) {
		facts.rewrites.push_back({parts::EPOCH_AGGREGATE, facts.declined, facts.declined_text = facts.declined.Text()});
	}
}

// Before stages are cut, or after. The per-epoch aggregate of a spread dataset needs none.
static bool MayBeStage(LogicalOperator &op) {
	return (ScanOf(op) && ScanOf(op)->entry->Shards()) || op.type == LogicalOperatorType::LOGICAL_EXTENSION_OPERATOR;
}

static void AfterOptimizer(OptimizerExtensionInput &input, LogicalPlan &plan) {
	auto state = FactsState::Of(input.context);
	if (!state || !state->facts) {
		return;
	}
	auto &facts = *state->facts;
	RuleContext context(input.optimizer.binder, *state, plan);
	context.optimizer = &input.optimizer;
	EndOptimizerRun(context);
	Trace(context, "DuckDB's optimizer");
	if (state->admit) {
		// Those that the matching of fast paths has turned off for this statement.
		SkipOptimizerRules(input.context, {});
	}
	// Stages are cut from DuckDB's own operators.
	auto is_sharded = [](auto &relation) { return relation.numbers.kind == LBX_SHARDED_DATASET; };
	bool has_stages =
		std::any_of(facts.relations.begin(), facts.relations.end(), is_sharded) && AnyOperator(*plan, MayBeStage);
	// Key sets also pay for a table that is too small for partials and automatic indexes.
	auto is_large = [&](LogicalOperator &op) {
		auto facts = ScanOf(op) ? ScanOf(op)->facts : nullptr;
		return IsAcceleratedScan(op) || (facts && 4 * facts->RowCount() >= state->options.lookup_rows_min);
	};
	if (state->admit && !has_stages && AnyOperator(*plan, is_large)) {
		RunPhase(context, Phase::OPTIMIZED);
	}
	if (facts.reads_datasets) {
		NoteScans(input.context, *plan);
	}
	if (!facts.aggregates.empty() && !has_stages) {
		RunPhase(context, Phase::FINAL);
	}
	FinishReceivedPart(input.context, plan);
}

static void MatchStage(Optimizer &optimizer, LogicalPlan &plan, FactsState &state) {
	RuleContext context(optimizer.binder, state, plan);
	context.optimizer = &optimizer;
	RunPhase(context, Phase::MATCHED);
}

static const bool is_stage_matching_linked = (match_stage = MatchStage);

} // namespace lbx

using namespace lbx;

char *lbx_facts_install(duckdb_connection connection) {
	return InTransaction(connection, [](ClientContext &context, Catalog &catalog) {
		CreateTableFunctionInfo id_source(ids::IdSourceFunction());
		id_source.on_conflict = OnCreateConflict::IGNORE_ON_CONFLICT;
		catalog.CreateTableFunction(context, id_source);
		MarkClockFunctions(context);
		InstallSlotFunctions(context);
		PlannerExtension planner;
		planner.post_bind_function = AfterBinding;
		PlannerExtension::Register(DBConfig::GetConfig(context), std::move(planner));
		OptimizerExtension optimizer;
		optimizer.pre_optimize_function = BeforeOptimizer;
		optimizer.optimize_function = AfterOptimizer;
		AddOptimizerExtension(context, std::move(optimizer));
		RegisterRerunPasses(context);
	});
}
