#include "../id_plans/placement.hpp"
#include "rewrites.hpp"
#include "optimizer_runs.hpp"
#include "../narrow/key_sets.hpp"
#include "../normal_form/list_calls.hpp"
#include "../parts/search.hpp"
#include "../rows/rows.hpp"
#include "../stored/stored.hpp"
#include "Plugins/AccelerationRuntime/small_results/small_results.hpp"
#include "Plugins/DuckDBPostgres/dialect.hpp"
#include "Plugins/DuckDBPostgres/passes/passes.hpp"
#include "Plugins/AccelerationRuntime/operators/operators.hpp"

namespace lbx {
using namespace duckdb;

namespace {

void PlanStoredSubqueries(RuleContext &context) {
	auto &state = context.state;
	auto dialect = DialectState::Of(context.context);
	if (state.part != LBX_PLAN_WHOLE || dialect->likeness != DialectState(nullptr).likeness ||
	    dialect->connection->drafts) {
		return;
	}
	if (state.extraction) {
		ExtractSubquery(context, *state.extraction, *context.statement);
	} else if (state.stored && (state.facts->reads_datasets || state.facts->aggregates_tables)) {
		UseStoredSubqueries(context, *state.stored);
	}
}

void ReadLatestRowsFirst(RuleContext &context) {
	if (PlanLatestRows(*context.root)) {
		context.Applied();
	}
}

void FoldTime(RuleContext &context) {
	if (context.state.facts->depends_on && FoldClock(context.context, *context.root)) {
		context.Changed();
	}
}

void RepeatDialectGuards(RuleContext &context) {
	if (context.state.facts->is_rewritten) {
		RepeatGuards(*context.optimizer, context.root);
		context.Changed();
	}
}

void MergeAndDiscountAggregates(RuleContext &context) {
	for (auto groups : MergeAggregates(context)) {
		DiscountMergedSubqueries(*context.state.facts, groups);
	}
}

void PlanKeySets(RuleContext &context) {
	// With fewer rows, or in another order, a volatile call would give others their values.
	if (context.state.facts->IsVolatile()) {
		return;
	}
	auto [reach, has_changed] = AddKeySets(context.context, context.state.options, context.root);
	if (reach.joins > 0) {
		context.Applied();
	} else if (has_changed) {
		context.Changed();
	}
}

void PlanSmallOperators(RuleContext &context) {
	if (small::UseSmallOperators(context.context, context.root)) {
		context.Changed();
	}
}

void OrderDerivedInputs(RuleContext &context) {
	EachPlace(context.root, [&](LogicalPlan &place) {
		if (RunDerivedInputsFirst(context.binder, place)) {
			context.Changed();
		}
	});
}

constexpr auto RULE = Rewrite::RULE, FAST_PATH = Rewrite::FAST_PATH, STEP = Rewrite::STEP;
constexpr auto KEEPS = Rewrite::KEEPS_CONDITIONS, MOVES = Rewrite::MOVES_CONDITIONS;

constexpr Rewrite REWRITES[] = {
	{Phase::WRITTEN, RULE, "date as a literal", FoldCurrentDate, KEEPS,
     "`current_date`, and `now()` truncated to an hour or more, become literals, so that a view which follows the "
     "clock can be stored."},
	{Phase::WRITTEN, RULE, "WITH item in place", InlineSingleItems, KEEPS,
     "An item takes the place of its only reader. A filtered scan is copied for several readers, unless that repeats a "
     "costly expression."},
	{Phase::WRITTEN, FAST_PATH, "planned by the holders", CutParts, MOVES,
     "Joins, subqueries, windows and groups that need no row of another shard are sent as they were bound. Each holder "
     "applies all of this table to them."},
	{Phase::WRITTEN, RULE, "list subquery as an expression", InlineListSubqueries, KEEPS,
     "A subquery over `unnest` of the row's own list is computed from that list, without a join."},
	{Phase::WRITTEN, RULE, "UNNEST without a join", UnnestWithoutJoins, MOVES,
     "`unnest` of the row's own list in `FROM` repeats the row, after the filters on that row."},
	{Phase::WRITTEN, RULE, "labelled entry as a path", PickLabelledEntries, MOVES,
     "An `unnest` that is filtered by one label becomes a path, if no list of the dataset has that label twice."},
	{Phase::WRITTEN, RULE, "no inner sort", DropInnerSorts, KEEPS,
     "An `ORDER BY` whose order nothing can observe is dropped."},
	{Phase::WRITTEN, RULE, "no LIMIT in EXISTS", DropLimitsOfExists, KEEPS,
     "The `LIMIT` that ORMs put into a correlated `EXISTS` is dropped, so that it can become a lookup."},
	{Phase::WRITTEN, RULE, "repeated subquery once", ShareCorrelatedSubqueries, KEEPS,
     "A correlated subquery, an aggregate, a `DISTINCT` or a window that is written out several times is computed "
     "once."},
	{Phase::WRITTEN, FAST_PATH, "stored subquery", PlanStoredSubqueries, MOVES,
     "Stored rows are read in the place of a view, a subquery or a block of joins."},

	// A DISTINCT reads all of its columns, which would hide the unread ones from the rules that follow.
	{Phase::BOUND, RULE, "no DISTINCT over a key", DropDistinctOverKeys, KEEPS,
     "A `DISTINCT` is dropped if its columns include a proven key, such as a dataset's id or all keys of `GROUP BY`."},
	{Phase::BOUND, RULE, "nested path as a column", ReadNestedPaths, KEEPS,
     "A struct's field is read as a column, and all spellings of a map's key or a list's entry become one."},
	{Phase::BOUND, RULE, "null-safe join as equality", SimplifyNullSafeJoins, KEEPS,
     "`IS NOT DISTINCT FROM` between two columns becomes `=` if one of them is a dataset's column without NULLs."},
	{Phase::BOUND, RULE, "no switched-off branch", ClearSwitchedOffParts, MOVES,
     "A subquery does not run if a known value decides the `OR`, `AND`, `CASE` or `COALESCE` around it, as in `$2 IS "
     "NULL OR EXISTS (…)`."},
	// Before the next, which would spend their work on subqueries that nobody reads.
	{Phase::BOUND, RULE, "no unread join", DropUnread, KEEPS,
     "Columns, subqueries and to-one `LEFT JOIN`s or `LATERAL`s that nobody reads are not computed."},
	// Its other readers may have gone by now.
	{Phase::BOUND, RULE, "WITH item in place", InlineSingleItems, KEEPS},
	{Phase::BOUND, RULE, "subquery as a join", JoinSubqueries, MOVES,
     "An aggregate or `LIMIT 1` that is correlated by equalities becomes a grouped join, and a `LATERAL` that only "
     "filters becomes a plain one."},
	{Phase::BOUND, RULE, "no determined key", DropDeterminedKeys, KEEPS,
     "A key of `GROUP BY` that nobody reads is dropped if other keys determine it, as an id determines its row's "
     "columns."},
	{Phase::BOUND, RULE, "subquery as a lookup", LookUpLaterals, MOVES,
     "An aggregate or `LIMIT 1` that compares the outer row with a relation of at most 8,192 rows, such as \"the rate "
     "that was valid then\", is computed once for each class of outer values, and looked up."},

	{Phase::TRANSLATED, RULE, "zoned bound as local time", LocalizeZonedBounds, KEEPS,
     "A bound takes its column's type, so that it skips row groups: a `timestamptz`, such as `now()`, on a `timestamp` "
     "or `date`, and a float on an integer."},
	{Phase::TRANSLATED, FAST_PATH, "latest rows first", ReadLatestRowsFirst, KEEPS,
     "`ORDER BY` the time with a `LIMIT` reads the best row groups first, and skips the others."},
	{Phase::TRANSLATED, FAST_PATH, "limit before joins", LimitBeforeOuterJoins, MOVES,
     "A sort and a `LIMIT` are applied before the left joins that they do not read."},
	{Phase::TRANSLATED, FAST_PATH, "latest rows first", ReadLatestRowsFirst, KEEPS},

	{Phase::MATCHED, STEP, "time as constants", FoldTime, KEEPS,
     "`now()` and its like are replaced by their values, for this execution."},
	{Phase::MATCHED, RULE, "WITH item in place", InlinePlainItems, KEEPS},
	// For those items, and for the query of CREATE ROLLUP, which skips the first phases.
	{Phase::MATCHED, RULE, "nested path as a column", ReadNestedPaths, KEEPS},
	{Phase::MATCHED, RULE, "one-row join as constants", FoldOneRowJoins, KEEPS,
     "A one-row item or `VALUES`, or a dataset's `min` or `max`, becomes constants, so that it can bound the time."},
	{Phase::MATCHED, RULE, "VALUES as an expression", FoldValuesJoins, MOVES,
     "A short list that is joined by a key becomes a `CASE`. One that `IN`, `ANY` or `EXISTS` searches becomes a list "
     "of constants."},
	{Phase::MATCHED, STEP, "the dialect's guards", RepeatDialectGuards, KEEPS,
     "The guards against DuckDB's wrong simplifications see what the steps before have made."},
	// Those that were joined to constants.
	{Phase::MATCHED, RULE, "WITH item in place", InlinePlainItems, KEEPS},
	{Phase::MATCHED, RULE, "outer join as inner", SimplifyOuterJoins, KEEPS,
     "A `LEFT JOIN` whose NULLs a filter rejects becomes an inner join."},
	{Phase::MATCHED, RULE, "aggregate before outer join", AggregateBeforeOuterJoins, MOVES,
     "Rows that are left-joined to a series, or to other distinct keys, are aggregated first."},
	// So that filters reach the blocks that the rules above have made.
	{Phase::MATCHED, RULE, "filter below subquery", MoveFiltersDown, MOVES,
     "A filter moves below unions, groups and windows on their keys, and across joins."},
	// Those that only the filters above had read.
	{Phase::MATCHED, RULE, "no determined key", DropDeterminedKeys, KEEPS},
	{Phase::MATCHED, RULE, "aggregates merged", MergeAndDiscountAggregates, MOVES,
     "A sum of sums or counts, or an extreme of extremes, is computed from the rows, unless something filters or "
     "groups by the inner results. Sums of floats may round differently."},
	{Phase::MATCHED, RULE, "repeated subquery once", ShareBlocks, MOVES},
	{Phase::MATCHED, RULE, "intervals summed by parts", SumIntervalsByParts, KEEPS,
     "`sum` and `avg` of intervals are computed from the sums of their months, days and microseconds."},
	// One walk from the scans upwards chooses them, since each may read the result of another.
	{Phase::MATCHED, STEP, "aggregates and rankings", MatchFastPaths, KEEPS,
     "Chooses among the ten fast paths that follow."},
	{Phase::MATCHED, FAST_PATH, ids::ID_PLAN, nullptr, KEEPS,
     "Joins, groups, windows and lists by a key with many values pass its ids to each other, and the tiles of a page "
     "share their results for two seconds."},
	{Phase::MATCHED, FAST_PATH, parts::EPOCH_AGGREGATE, nullptr, KEEPS,
     "An aggregate is computed for each epoch and merged, so that partials and rollups can serve it."},
	{Phase::MATCHED, FAST_PATH, parts::JOIN_INDEX, nullptr, KEEPS, "A to-one join becomes a lookup by the fact's key."},
	{Phase::MATCHED, FAST_PATH, parts::INDEX_OF_CHANGES, nullptr, KEEPS,
     "A join index is extended by the rows that have changed, and not built again."},
	{Phase::MATCHED, FAST_PATH, parts::KEY_FILTER, nullptr, KEEPS,
     "A filter on a dimension becomes a range or a set of the fact's keys."},
	{Phase::MATCHED, FAST_PATH, parts::CALENDAR, nullptr, KEEPS,
     "A join with a series of periods becomes a grouping by steps of time."},
	{Phase::MATCHED, FAST_PATH, parts::KERNELS, nullptr, KEEPS,
     "Filters, keys and measures run on the encoded columns and their indexes."},
	{Phase::MATCHED, FAST_PATH, parts::DERIVED_AGGREGATE, nullptr, KEEPS,
     "The kernels aggregate the result of a subquery again."},
	{Phase::MATCHED, FAST_PATH, parts::FIRST_ROWS, nullptr, KEEPS,
     "Each key's first row is found by a join with its best value."},
	{Phase::MATCHED, FAST_PATH, parts::ORDERED_ROWS, nullptr, KEEPS,
     "The kernels sort the rows for window functions and `DISTINCT ON`."},

	// No rewrite that makes expressions may follow it.
	{Phase::KEYED, STEP, "the dialect's guards", RepeatDialectGuards, KEEPS},

	{Phase::OPTIMIZED, FAST_PATH, "index on a path", OfferPathsToIndexes, KEEPS,
     "A scan that picks values of a map's key, or of a list's entry, may find its rows through an automatic index."},
	{Phase::OPTIMIZED, FAST_PATH, "kept conditions", OfferConditions, KEEPS,
     "A scan that returns rows computes a condition on texts only for the rows that no earlier statement has tested."},
	// The plan cannot be copied afterwards.
	{Phase::OPTIMIZED, FAST_PATH, KEY_SETS, PlanKeySets, KEEPS,
     "The narrow side of a join runs first, and its keys restrict the scans of the other side, also below groups, "
     "windows and unions."},

	{Phase::FINAL, FAST_PATH, "small operators", PlanSmallOperators, KEEPS,
     "The few rows of partials are merged and sorted without DuckDB's start-up costs."},
	{Phase::FINAL, STEP, "derived relations first", OrderDerivedInputs, KEEPS,
     "A subquery whose result the kernels read runs before them."},
	{Phase::FINAL, FAST_PATH, GENERIC_PLAN, nullptr, KEEPS,
     "A statement keeps one finished plan for all values of its literals and parameters, of the clock and of the "
     "settings in its policies."},
};

} // namespace

const std::vector<Rewrite> &Rewrites() {
	// It is never destroyed, since statements read it while the process exits.
	static const auto all = new std::vector<Rewrite>(std::begin(REWRITES), std::end(REWRITES));
	return *all;
}

} // namespace lbx

lbx_rewrite lbx_rewrite_at(size_t index) {
	auto &all = lbx::Rewrites();
	return index < all.size() ? lbx_rewrite{all[index].name, all[index].summary, uint32_t(all[index].kind)}
	                          : lbx_rewrite{};
}
