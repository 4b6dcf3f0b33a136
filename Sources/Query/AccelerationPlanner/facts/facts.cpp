#include "../aggregates/aggregate.hpp"
#include "SQL/DuckDBPostgres/dialect.hpp"
#include "SQL/DuckDBPostgres/optimizer/optimizer.hpp"
#include "SQL/DuckDBPostgres/passes/row_policies.hpp"
#include "../joins/index_joins.hpp"
#include "../reruns/reruns.hpp"
#include "../rows/rows.hpp"
#include "../stored/stored.hpp"
#include "../small_results/small_results.hpp"

#include "duckdb/planner/filter/conjunction_filter.hpp"
#include "duckdb/planner/filter/constant_filter.hpp"
#include "duckdb/planner/planner_extension.hpp"

namespace lbx {
using namespace duckdb;

static lbx_relation_facts *FindRelation(QueryFacts &facts, const Snapshot &columns) {
	for (auto &relation : facts.relations) {
		if (relation.numbers.version == columns.serial) {
			return &relation.numbers;
		}
	}
	return nullptr;
}

static void AddRelations(LogicalOperator &plan, QueryFacts &facts) {
	for (auto &child : plan.children) {
		AddRelations(*child, facts);
	}
	auto scan = ScanOf(plan);
	if (!scan || FindRelation(facts, *scan->entry->relation.columns)) {
		return;
	}
	auto &relation = scan->entry->relation;
	lbx_relation_facts numbers{};
	if (relation.snapshot) {
		numbers.kind = relation.snapshot->sharding ? LBX_SHARDED_DATASET : LBX_DATASET;
		facts.reads_datasets = true;
	} else {
		numbers.kind = relation.live ? LBX_LIVE : LBX_SYSTEM;
	}
	numbers.is_partial = relation.columns->is_partial;
	numbers.version = relation.columns->serial;
	numbers.rows = scan->is_virtual ? 0 : scan->Known()->RowCount();
	numbers.loaded_micros = relation.columns->dataset.loaded_micros;
	numbers.time_low = INT64_MAX;
	numbers.time_high = INT64_MIN;
	auto schema = scan->schema == DEFAULT_SCHEMA ? "public" : scan->schema;
	facts.relations.push_back({schema, scan->name, relation.columns->dataset.source_snapshot, numbers, relation.live});
}

static void AddTimeRange(lbx_relation_facts &relation, const Snapshot &snapshot, lbx_time_range range) {
	auto column = snapshot.dataset.time_column;
	auto day = column.IsValid() ? TicksPerDay(snapshot.types[column.GetIndex()]) : 0;
	auto micros = [&](int64_t ticks, int64_t open) {
		auto exact = day == 0 || ticks == open ? open : __int128(ticks) * Interval::MICROS_PER_DAY / day;
		return int64_t(std::clamp<__int128>(exact, INT64_MIN, INT64_MAX));
	};
	relation.time_low = MinValue(relation.time_low, micros(range.low, INT64_MIN));
	relation.time_high = MaxValue(relation.time_high, micros(range.high, INT64_MAX));
}

bool QueryFacts::HasTemplates() const {
	return std::any_of(aggregates.begin(), aggregates.end(), [](auto &aggregate) { return aggregate->IsTemplate(); });
}

bool QueryFacts::HasRowsElsewhere() const {
	auto is_elsewhere = [](auto &own) { return own.numbers.kind == LBX_SHARDED_DATASET || own.numbers.is_partial; };
	return std::any_of(relations.begin(), relations.end(), is_elsewhere);
}

void QueryFacts::NoteAggregates() {
	if (HasTemplates()) {
		return;
	}
	key = plan;
	for (auto &aggregate : derived_aggregates) {
		key += plan.empty() ? "" : aggregate->Key();
	}
	for (auto &aggregate : aggregates) {
		key += plan.empty() ? "" : aggregate->Key();
		auto snapshot = aggregate->Dataset();
		if (auto relation = FindRelation(*this, *snapshot)) {
			// Only its holders know how few rows they need.
			relation->scan_rows_max += snapshot->IsSpread() ? snapshot->RowCount() : 0;
			bool is_own = aggregate->time_column == snapshot->dataset.time_column;
			AddTimeRange(*relation, *snapshot, is_own ? aggregate->written_range : ALL_TIMES);
		}
	}
}

// The values of an integer-like column that a pushed filter may let through. Clears `is_exact` if it says more.
static void NarrowByFilter(const TableFilter &filter, lbx_time_range &range, bool &is_exact) {
	if (filter.filter_type == TableFilterType::CONJUNCTION_AND) {
		for (auto &child : filter.Cast<ConjunctionAndFilter>().child_filters) {
			NarrowByFilter(*child, range, is_exact);
		}
	} else if (filter.filter_type == TableFilterType::CONSTANT_COMPARISON) {
		auto &comparison = filter.Cast<ConstantFilter>();
		is_exact &= Narrow(range, comparison.comparison_type, comparison.constant);
	} else {
		is_exact = false;
	}
}

void NoteScan(ClientContext &context, LogicalGet &get, bool may_stop) {
	auto state = FactsState::Of(context);
	auto &snapshot = ScanOf(get)->entry->relation.snapshot;
	auto relation = state && state->facts && snapshot ? FindRelation(*state->facts, *snapshot) : nullptr;
	if (!relation) {
		return;
	}
	bool is_exact = !may_stop && !get.dynamic_filters;
	std::map<column_t, lbx_time_range> ranges;
	for (auto &[column, filter] : get.table_filters.filters) {
		if (column < snapshot->ColumnCount()) {
			NarrowByFilter(*filter, ranges[column] = ALL_TIMES, is_exact);
		} else {
			is_exact = false;
		}
	}
	auto time = snapshot->dataset.time_column;
	AddTimeRange(*relation, *snapshot,
	             time.IsValid() && ranges.count(time.GetIndex()) ? ranges[time.GetIndex()] : ALL_TIMES);
	// Only a filter on time can skip an absent group.
	bool is_certain = !may_stop && !get.dynamic_filters;
	if (auto &filters = get.table_filters.filters; time.IsValid() && filters.count(time.GetIndex())) {
		NarrowByFilter(*filters[time.GetIndex()], ranges[time.GetIndex()], is_certain);
	}
	relation->scan_rows_max += snapshot->sharding ? snapshot->RowCount() : 0;
	for (idx_t group = 0; group < snapshot->GroupCount(); group++) {
		auto &rows = snapshot->Group(group);
		auto overlaps = [&](auto &entry) { return ZoneOf(rows, entry.first).Overlaps(entry.second); };
		if (std::all_of(ranges.begin(), ranges.end(), overlaps)) {
			relation->may_read_absent |= snapshot->IsAbsent(group);
			relation->reads_absent |= snapshot->IsAbsent(group) && is_certain;
			relation->scan_rows_max += rows.rows;
			relation->scan_rows_min += is_exact ? rows.rows : 0;
		}
	}
}

static void NoteScans(ClientContext &context, LogicalOperator &op, bool may_stop) {
	if (ScanOf(op)) {
		NoteScan(context, op.Cast<LogicalGet>(), may_stop);
	}
	// A join with an empty side does not read the other.
	may_stop |= op.type == LogicalOperatorType::LOGICAL_LIMIT || op.type == LogicalOperatorType::LOGICAL_EXPLAIN ||
	            op.type == LogicalOperatorType::LOGICAL_SAMPLE || op.children.size() > 1;
	for (auto &child : op.children) {
		NoteScans(context, *child, may_stop);
	}
}

// The binder computes the arguments of table functions, and LIMIT, so time functions there have left the plan.
static bool HasFoldedArguments(LogicalOperator &op) {
	return (op.type == LogicalOperatorType::LOGICAL_GET && !ScanOf(op)) ||
	       std::any_of(op.children.begin(), op.children.end(), [](auto &child) { return HasFoldedArguments(*child); });
}

static bool HasAggregate(LogicalOperator &op) {
	return op.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY ||
	       op.type == LogicalOperatorType::LOGICAL_DISTINCT || op.type == LogicalOperatorType::LOGICAL_WINDOW ||
	       std::any_of(op.children.begin(), op.children.end(), [](auto &child) { return HasAggregate(*child); });
}

static bool AggregatesTables(const QueryFacts &facts, LogicalOperator &plan) {
	auto is_live = [](auto &relation) { return relation.numbers.kind == LBX_LIVE; };
	return !facts.relations.empty() && HasAggregate(plan) &&
	       std::all_of(facts.relations.begin(), facts.relations.end(), is_live);
}

static bool ReadsAccelerated(LogicalOperator &op) {
	return (ScanOf(op) && ScanOf(op)->IsAccelerated()) ||
	       std::any_of(op.children.begin(), op.children.end(), [](auto &child) { return ReadsAccelerated(*child); });
}

static bool MayRewrite(FactsState &state, LogicalOperator &plan) {
	return state.admit && (state.facts->reads_datasets || ReadsAccelerated(plan));
}

struct Rewriting {
	explicit Rewriting(FactsState &state) : flag(state.is_rewriting = true) {}
	~Rewriting() { flag = false; }
	bool &flag;
};

// Subqueries that the binder has left for later are not in the plan yet.
static bool IsWhole(LogicalOperator &plan) {
	return !AnyOperator(plan, [](LogicalOperator &op) {
		bool is_open = false;
		LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *own) { is_open |= (*own)->HasSubquery(); });
		return is_open;
	});
}

static void NormalizeBound(Binder &binder, FactsState &state, BoundStatement &statement) {
	auto &facts = *state.facts;
	if (!MayRewrite(state, *statement.plan) || facts.volatility == LBX_VOLATILE || state.declares ||
	    !IsWhole(*statement.plan)) {
		return;
	}
	Rewriting rewriting(state);
	RuleContext rules(binder, state, statement.plan);
	ApplyRules(rules, RulePhase::WRITTEN);
	auto dialect = DialectState::Of(binder.context);
	if (state.part != LBX_PLAN_WHOLE || dialect->likeness != DialectState(nullptr).likeness ||
	    dialect->connection->drafts) {
		return ApplyRules(rules, RulePhase::BOUND);
	}
	if (state.extraction) {
		ExtractSubquery(rules, *state.extraction, statement);
	} else if (state.stored && (facts.reads_datasets || facts.aggregates_tables) && !HasLockedFilters(binder.context)) {
		// A locked filter would be lifted like any other, to where the visitor's conditions stand.
		UseStoredSubqueries(rules, *state.stored);
	}
	ApplyRules(rules, RulePhase::BOUND);
}

// By the names that were looked up, since a materialized view has policies too, and is no longer in the plan.
static bool IsRestricted(ClientContext &context, const FactsState &state) {
	vector<std::pair<string, string>> names;
	for (idx_t i = 0; state.looked_up && i < state.looked_up->lookups.size(); i++) {
		names.emplace_back(state.looked_up->lookups[i].schema, state.looked_up->lookups[i].name);
	}
	return CountRestricted(context, names) > 0;
}

static void AfterBinding(PlannerExtensionInput &input, BoundStatement &statement) {
	auto state = FactsState::Of(input.context);
	if (!state || !statement.plan) {
		return;
	}
	state->binds++;
	state->facts = make_uniq<QueryFacts>();
	auto &facts = *state->facts;
	AddRelations(*statement.plan, facts);
	facts.aggregates_tables = AggregatesTables(facts, *statement.plan);
	facts.is_postgres = !facts.reads_datasets || DialectState::Of(input.context)->IsPostgres(input.context);
	facts.volatility = VolatilityOf(*statement.plan);
	facts.is_restricted = HasAnyRowPolicy(input.context) && IsRestricted(input.context, *state);
	if (input.binder.GetStatementProperties().always_require_rebind &&
	    (facts.volatility == LBX_IMMUTABLE || HasFoldedArguments(*statement.plan))) {
		facts.volatility = MaxValue(facts.volatility, LBX_PER_TRANSACTION);
	}
	NormalizeBound(input.binder, *state, statement);
	// A rule may have turned a subquery into an aggregate, which is slower than that subquery unless it is matched.
	facts.aggregates_tables |= AggregatesTables(facts, *statement.plan);
	// DuckDB may bind a build again as it starts. The whole statement's rows must not be taken for the subquery's.
	if (state->extraction && state->extraction->was_found && !facts.extracted) {
		throw InvalidInputException("the statement no longer has the subquery");
	}
}

// Every rewrite is called from NormalizeBound, from here or from AfterOptimizer, and none runs with acceleration off.
// That plan is the reference by which answers are checked.
static void ApplyRewrites(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan, FactsState &state) {
	auto &facts = *state.facts;
	if (facts.extracted) {
		return;
	}
	PlanLatestRows(input.context, *plan);
	if (facts.volatility != LBX_VOLATILE && state.part == LBX_PLAN_WHOLE &&
	    LimitBeforeOuterJoins(input.context, state, *plan)) {
		NoteRewrite(input.context, "limit before joins");
		PlanLatestRows(input.context, *plan);
	}
	if (!facts.reads_datasets && !facts.aggregates_tables) {
		return;
	}
	if (facts.volatility == LBX_VOLATILE) {
		facts.declined = "the query is volatile";
		return;
	}
	FoldClock(input.context, *plan);
	MatchAggregates(input.optimizer, plan, state);
	if (state.part == LBX_PLAN_FILTER) {
		// Only its conditions are wanted, so the optimizer is left with nothing to do.
		plan = make_uniq<LogicalEmptyResult>(std::move(plan));
		facts.plan = "filter";
	} else {
		facts.plan = PlanKey(input.context, *plan);
		facts.NoteAggregates();
		PlanIndexJoins(input.optimizer, state, plan);
	}
}

static void BeforeOptimizer(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	auto state = FactsState::Of(input.context);
	if (!state || !state->facts) {
		return;
	}
	auto &facts = *state->facts;
	// The dialect's passes have turned 'today' into a call.
	facts.volatility = MaxValue(facts.volatility, VolatilityOf(*plan));
	if (!MayRewrite(*state, *plan)) {
		return;
	}
	Rewriting rewriting(*state);
	ApplyRewrites(input, plan, *state);
	if (!facts.declined.empty()) {
		NoteRewrite(input.context, "per-epoch aggregate", facts.declined);
	}
}

// Before stages are cut, or after. The per-epoch aggregate of a spread dataset needs none.
static bool MayHaveStage(LogicalOperator &op) {
	return (ScanOf(op) && ScanOf(op)->entry->Shards()) || op.type == LogicalOperatorType::LOGICAL_EXTENSION_OPERATOR ||
	       std::any_of(op.children.begin(), op.children.end(), [](auto &child) { return MayHaveStage(*child); });
}

static void AfterOptimizer(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	auto state = FactsState::Of(input.context);
	if (!state || !state->facts) {
		return;
	}
	// Stages are cut from DuckDB's own operators.
	auto &relations = state->facts->relations;
	auto is_sharded = [](auto &relation) { return relation.numbers.kind == LBX_SHARDED_DATASET; };
	bool has_stages = std::any_of(relations.begin(), relations.end(), is_sharded) && MayHaveStage(*plan);
	if (state->admit && !has_stages && ReadsAccelerated(*plan) && BuildOnSmallerSides(input.optimizer, *plan)) {
		state->facts->rewrites.push_back({"join built on its smaller side", ""});
	}
	if (state->facts->reads_datasets) {
		NoteScans(input.context, *plan, false);
	}
	if (!state->facts->aggregates.empty() && !has_stages) {
		small::UseSmallOperators(input.context, plan);
		RunDerivedInputsFirst(input.optimizer.binder, plan);
	}
}

} // namespace lbx

using namespace lbx;

char *lbx_facts_install(duckdb_connection connection) {
	return InTransaction(connection, [](ClientContext &context, Catalog &) {
		MarkClockFunctions(context);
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
