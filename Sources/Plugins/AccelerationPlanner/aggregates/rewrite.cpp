#include "rewrite.hpp"
#include "Plugins/DuckDBPostgres/functions/numeric/summands.hpp"
#include "Plugins/DuckDBPostgres/passes/row_policies.hpp"
#include "calendars.hpp"
#include "../joins/scan_obstacles.hpp"
#include "../slots/slots.hpp"
#include "plain_partials.hpp"
#include "Plugins/AccelerationBasics/plan/term_paths.hpp"
#include "Plugins/AccelerationBasics/terms/splitter.hpp"
#include "Plugins/AccelerationRuntime/stages/parts.hpp"
#include "Plugins/DuckDBScan/named.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Where no filter leaves fewer, a group for every other row is DuckDB's work: it partitions them, and can spill.
constexpr idx_t UNFILTERED_GROUPS_MAX = 1'000'000;

// The kernels number each key by itself and then combine them. For many keys and groups DuckDB's one hash is faster.
constexpr idx_t FINAL_KEYS_MAX = 8;

lbx_estimate EstimateOf(const EpochAggregate &aggregate, const Snapshot &dataset, GroupEstimate groups) {
	idx_t rows = dataset.RowCount(), epochs = MaxValue<idx_t>(EpochCount(dataset), 1);
	auto slice_rows = MinValue<idx_t>(rows / epochs, LBX_ROW_GROUP_ROWS);
	// A table's row groups are epochs only by name: its rows lie in no useful order.
	return {aggregate.dataset.c_str(),
	        rows,
	        dataset.IsOfTable() && !dataset.IsSpread() ? 1 : epochs,
	        slice_rows,
	        idx_t(MinValue<double>(groups.in_slice, slice_rows)),
	        aggregate.has_joins};
}

string Refusal(FactsState &state, const lbx_estimate &estimate) {
	std::unique_ptr<char, decltype(&free)> reason(state.admit(state.admit_context, &estimate), free);
	return reason ? reason.get() : "";
}

// The admission gives a clause. Asking again without the groups, and then without the joins, finds what caused it.
Obstacle Ask(FactsState &state, lbx_estimate estimate) {
	auto reason = Refusal(state, estimate);
	if (reason.empty()) {
		return {};
	}
	estimate.slice_groups = estimate.kernel_groups = 1;
	if (Refusal(state, estimate).empty()) {
		return {estimate.has_joins ? Obstacle::MANY_JOIN_KEYS : Obstacle::MANY_GROUPS, reason};
	}
	estimate.has_joins = false;
	auto alone = Refusal(state, estimate);
	return alone.empty() ? Obstacle(Obstacle::FEW_ROWS_BELOW_JOIN, reason) : Obstacle(Obstacle::FEW_ROWS, alone);
}

class AggregateRewrite {
public:
	AggregateRewrite(Optimizer &optimizer, FactsState &state, JoinSearch &search, LogicalOperator &top,
	                 const Path &path, shared_ptr<Snapshot> rows, std::optional<DerivedInput> derived,
	                 RewriteOptions options)
		: optimizer(optimizer), context(optimizer.context), state(state), search(search), top(top), path(path),
		  options(options), derived(std::move(derived)), scan(ScanOf(**path[0])), dataset(std::move(rows)),
		  tree(search, path, dataset, options.is_derived), input_table(tree.Table()),
		  table(optimizer.binder.GenerateTableIndex()),
		  aggregate(make_shared_ptr<EpochAggregate>(dataset, ExpressionSettings::Of(context))),
		  splitter(context, *aggregate, input_table, table) {
		aggregate->is_computed_elsewhere =
			scan ? dataset->sharding && !dataset->IsSpread() && !state.declares : !options.is_derived;
		aggregate->is_declaration = state.declares;
		aggregate->has_joins = tree.JoinsLeft() > 0;
		tree.ignores_duplicates = options.ignores_duplicates;
		if (scan) {
			aggregate->Reads(*scan);
			aggregate->is_untrusted = IsUntrusted(context, state, **path[0]);
		} else if (options.is_derived) {
			aggregate->Reads(*this->derived);
		}
	}

	// Whether Run took the groups as they are, see RewriteOptions.
	bool is_split_exactly = false;
	vector<LogicalOperator *> branches;

	// Of the filter part of a statement: its conditions, if none is left for the plan above. Returns why not.
	Obstacle TakeFilter() {
		if (aggregate->is_computed_elsewhere || filling_join < path.size()) {
			return Obstacle::NOT_ONE_SCAN;
		}
		auto reason = CollectSimplified();
		if (!reason && !ReachesHolders(filters.expressions)) {
			return Obstacle::NOT_AT_HOLDERS;
		}
		if (!reason && !has_left_condition) {
			aggregate->conditions = std::move(filters.expressions);
			aggregate->lacks_filter = true;
			state.facts->aggregates.push_back(aggregate);
		}
		return reason;
	}

	// Returns why nothing was changed.
	Obstacle Run(const Limit &limit) {
		splitter.is_null_filled = filling_join < path.size();
		bool wants_lookups = options.lookups != RewriteOptions::Lookups::NONE;
		aggregate->has_joins &= !wants_lookups;
		// Whether a join is one to a series of periods shows only once its conditions are collected.
		auto too_small = Admit({});
		if (too_small && (too_small.kind != Obstacle::FEW_ROWS_BELOW_JOIN || !scan || tree.JoinsLeft() > 1)) {
			return too_small;
		}
		if (wants_lookups && !FindLookups()) {
			return Obstacle::NO_LOOKUP;
		}
		if (auto reason = CollectSimplified(); reason) {
			return too_small ? too_small : reason;
		}
		if (!ReachesHolders(filters.expressions)) {
			return Obstacle::NOT_AT_HOLDERS;
		}
		auto needs_set = [&](auto &copy) { return IsCall(*copy) && splitter.NeedsSet(*copy); };
		bool filters_dimension = std::any_of(filters.expressions.begin(), filters.expressions.end(), ReadsDimension);
		FindCalendar();
		if (too_small && !joins_periods) {
			return too_small;
		}
		AddFilters();
		is_split_exactly = options.may_split_exactly && IsPlainAggregate() &&
		                   (derived || std::any_of(copies.expressions.begin(), copies.expressions.end(), needs_set));
		if (derived && !is_split_exactly) {
			return Obstacle::INEXACT_GROUPS;
		}
		if (options.lookups == RewriteOptions::Lookups::WHERE_NEEDED && !is_split_exactly && !filters_dimension &&
		    tree.DimensionRows() <= state.options.merged_groups_max) {
			return Obstacle::SMALL_DIMENSIONS;
		}
		is_split_exactly |= aggregate->is_final = HasManyGroups();
		auto ranked = SplitAll(limit);
		splitter.Finish();
		if (auto reason = !splitter.declined ? CheckTerms() : splitter.declined; reason) {
			return reason;
		}
		auto groups = splitter.EstimateGroups();
		if (groups.in_all > options.groups_max) {
			return {Obstacle::MANY_GROUPS, "it has too many groups"};
		}
		PlanKernel(limit, ranked);
		if (is_split_exactly && !aggregate->kernel) {
			return Obstacle::NO_KERNEL;
		}
		auto reason = Admit(groups);
		if (!reason && IsRemote() && (reason = ObstacleToSendingDimensions(context, *aggregate))) {
			NoteRewrite(context, parts::JOIN_INDEX, reason);
		}
		if (!reason) {
			aggregate->slice_groups = MinValue<double>(groups.in_slice, dataset->RowCount());
			aggregate->estimated_rows = EstimateRows(groups);
			if (IsRemote() && !aggregate->NeedsKernel()) {
				// It served for the estimates. Each holder plans its own.
				aggregate->kernel = nullptr;
			}
			Commit();
		}
		return reason;
	}

	bool IsFinal() const { return aggregate->is_final; }

private:
	static bool IsCall(const Expression &copy) { return copy.GetExpressionClass() == ExpressionClass::BOUND_AGGREGATE; }

	// More than whether there is a partner.
	static bool ReadsDimension(const Bound &condition) {
		auto lookup = LookupOf(*condition);
		return lookup && !lookup->column.IsValid() ? !lookup->dimension->conditions.empty() : HasLookup(*condition);
	}

	bool FindLookups() {
		bool may_look_up = !aggregate->is_computed_elsewhere && !state.declares && !splitter.is_null_filled;
		bool has_lookups = may_look_up && tree.FindLookups();
		if (has_lookups || !may_look_up) {
			NoteRewrite(context, parts::JOIN_INDEX, has_lookups ? Obstacle::NONE : Obstacle::FACT_ELSEWHERE);
		}
		aggregate->has_joins = tree.JoinsLeft() > 0;
		return has_lookups;
	}

	void FindCalendar() {
		auto copy_of = [&](Bound &place) {
			auto found = std::find(places.begin(), places.end(), &place);
			return found == places.end() ? nullptr : &copies.expressions[found - places.begin()];
		};
		if (scan && aggregate->has_joins && state.IsEnabled(parts::CALENDAR)) {
			calendar = Calendar::Find(search, path, tree, splitter, copy_of, filters.expressions, joins_periods);
		}
	}

	void AddFilters() {
		aggregate->table_lookups = tree.TableLookups();
		bool has_instances =
			aggregate->IsTemplate() || derived || calendar || tree.HasDerived() || Slots::BeingPlanned();
		for (idx_t i = 0; has_instances && i < filters.expressions.size(); i++) {
			aggregate->conditions.push_back(filters.expressions[i]->Copy());
		}
		splitter.AddFilters(FilledConditions(context, filters.expressions), copies.expressions);
	}

	// Whether partials of epochs would hardly be smaller than their rows. The kernels then finish the groups
	// themselves, however many the filters leave.
	bool HasManyGroups() {
		vector<const Expression *> keys;
		for (auto &copy : copies.expressions) {
			if (!IsCall(*copy)) {
				keys.push_back(copy.get());
			}
		}
		auto is_exact = [](const Expression *key) { return GroupsByBytes(key->return_type); };
		if (!options.may_split_exactly || !IsPlainAggregate() || IsRemote() || splitter.declined ||
		    keys.size() > FINAL_KEYS_MAX || !std::all_of(keys.begin(), keys.end(), is_exact)) {
			return false;
		}
		if (derived) {
			return !keys.empty();
		}
		auto groups = splitter.EstimateGroups(keys);
		return groups.in_all > state.options.merged_groups_max && Admit(groups);
	}

	// Once the terms are there. Returns why they cannot stand in the place of the scan.
	Obstacle CheckTerms() {
		if (splitter.is_null_filled && (aggregate->is_computed_elsewhere || !SuitsFillingJoin())) {
			return Obstacle::FILLED_COLUMNS;
		}
		if (ComputesCorrelatedColumn()) {
			return Obstacle::CORRELATED_EXPRESSION;
		}
		// Variance and regression have states, which a stage of DuckDB's own operators sends.
		auto stays = [&](const Term &term) {
			return (term.statistic && term.statistic->kind != Statistic::QUANTILE) ||
			       (term.role != LBX_FILTER && !CanBeSent(context, *term.expression));
		};
		if (IsRemote() && std::any_of(aggregate->terms.begin(), aggregate->terms.end(), stays)) {
			return Obstacle::NOT_AT_HOLDERS;
		}
		// Whether a restricted user's term may be shared depends on its constants. A branch has no instances.
		auto has_slot = [](const Term &term) {
			return term.expression->HasParameter() || (term.second && term.second->HasParameter());
		};
		if (aggregate->is_untrusted && std::any_of(aggregate->terms.begin(), aggregate->terms.end(), has_slot)) {
			return Obstacle::NO_SIGNATURE;
		}
		aggregate->Finish();
		if (aggregate->is_computed_elsewhere && aggregate->has_slots) {
			return Obstacle::NO_SIGNATURE;
		}
		if (aggregate->is_computed_elsewhere && aggregate->key_count == 0 && (!IsTotal() || splitter.reads_groups)) {
			return Obstacle::EMPTY_BRANCH;
		}
		auto reads_merged = [&](const Bound &copy) { return ReadsInexactKey(*copy, true); };
		if (aggregate->is_computed_elsewhere &&
		    std::any_of(copies.expressions.begin(), copies.expressions.end(), reads_merged)) {
			return Obstacle::MERGED_EQUALS;
		}
		auto needs_merge = [](const Bound &copy) {
			return IsCall(*copy) && !FinishCall(copy->Cast<BoundAggregateExpression>());
		};
		bool is_finished =
			!aggregate->is_final || std::none_of(copies.expressions.begin(), copies.expressions.end(), needs_merge);
		return is_finished ? Obstacle::NONE : Obstacle::UNFINISHED_MEASURE;
	}

	// `is_compared`: only the expression's equality or order counts, as a group's or a join condition's does.
	bool ReadsInexactKey(const Expression &expression, bool is_compared) const {
		if (auto column = ColumnOf(expression)) {
			return !is_compared && column->binding.table_index == table && !EqualsByBytes(column->return_type) &&
			       aggregate->terms[column->binding.column_index].role == LBX_KEY;
		}
		bool reads = false;
		ExpressionIterator::EnumerateChildren(
			expression, [&](const Expression &child) { reads |= ReadsInexactKey(child, IsCall(expression)); });
		return reads;
	}

	// Whether the holders of a spread dataset compute the partials.
	bool IsRemote() const { return dataset->IsSpread() && !state.declares; }

	bool ReachesHolders(const vector<Bound> &conditions) const {
		auto can_be_sent = [&](const Bound &condition) { return CanBeSent(context, *condition); };
		return !IsRemote() || std::all_of(conditions.begin(), conditions.end(), can_be_sent);
	}

	// Of the partials together. The kernels give one row for each group where the slices would give many.
	idx_t EstimateRows(GroupEstimate groups) const {
		constexpr double TOP_ROWS = 4096;
		auto slices = IsRemote() ? EpochCount(*dataset) : aggregate->slices.size();
		auto rows = MinValue<double>(derived ? groups.in_all : groups.in_slice * slices, dataset->RowCount());
		if (aggregate->kernel) {
			rows = MinValue(rows, aggregate->top.count > 0 ? aggregate->top.count + TOP_ROWS : groups.in_all);
		}
		return MaxValue(rows, 1.0);
	}

	bool IsTotal() const {
		return top.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY && top.Cast<LogicalAggregate>().groups.empty() &&
		       !aggregate->has_joins;
	}

	// One GROUP BY over the dataset alone, so that the copies are its groups and calls.
	bool IsPlainAggregate() const {
		if (aggregate->has_joins || aggregate->is_computed_elsewhere || aggregate->is_declaration) {
			return false;
		}
		if (top.type != Op::LOGICAL_AGGREGATE_AND_GROUP_BY) {
			return options.is_distinct && places.size() == top.expressions.size();
		}
		auto &own = top.Cast<LogicalAggregate>();
		auto &sets = own.grouping_sets;
		return own.grouping_functions.empty() &&
		       (sets.empty() || (sets.size() == 1 && sets[0].size() == own.groups.size())) &&
		       places.size() == own.groups.size() + own.expressions.size();
	}

	// Returns the term by which the limit orders.
	optional_idx SplitAll(const Limit &limit) {
		bool is_ranked = limit.count > 0 && limit.column && IsPlainAggregate() && !options.is_distinct &&
		                 limit.column->table_index == top.Cast<LogicalAggregate>().aggregate_index;
		optional_idx ranked;
		for (idx_t i = 0; i < places.size(); i++) {
			splitter.SplitWhole(copies.expressions[i], is_split_exactly);
			if (is_ranked && places[i] == &top.expressions[limit.column->column_index]) {
				ranked = splitter.ranked_term;
			}
		}
		return ranked;
	}

	bool HasExactKeys() const {
		std::set<idx_t> keys;
		for (auto &copy : copies.expressions) {
			auto column = ColumnOf(*copy);
			if (column && GroupsByBytes(column->return_type)) {
				keys.insert(column->binding.column_index);
			} else if (!IsCall(*copy)) {
				return false;
			}
		}
		return keys.size() == aggregate->key_count;
	}

	void PlanKernel(const Limit &limit, optional_idx ranked) {
		aggregate->has_exact_keys = IsPlainAggregate() && HasExactKeys();
		if (is_split_exactly && !aggregate->has_exact_keys) {
			return;
		}
		aggregate->kernel = KernelPlan::Of(context, *aggregate);
		// A holder's best groups bound its others only where nothing is negative or NULL.
		bool is_bounded = ranked.IsValid() && aggregate->terms[ranked.GetIndex()].role == LBX_COUNT &&
		                  !limit.is_ascending && !aggregate->HasSets();
		if (aggregate->has_exact_keys && ranked.IsValid() && (!IsRemote() || is_bounded)) {
			auto &outputs = aggregate->outputs;
			auto output = std::find(outputs.begin(), outputs.end(), ranked.GetIndex()) - outputs.begin();
			aggregate->top = {uint32_t(limit.count), uint32_t(output - aggregate->key_count), limit.is_ascending};
		}
	}

	// A policy without a subquery is a filter and a projection just above the scan, and leaves no join.
	bool HasPlainPolicy() const {
		auto is_of_query = [](auto place) {
			auto &op = **place;
			auto type =
				op.type == Op::LOGICAL_COMPARISON_JOIN ? op.template Cast<LogicalJoin>().join_type : JoinType::INVALID;
			return op.children.size() < 2 || type == JoinType::INNER || type == JoinType::LEFT;
		};
		return path.size() > 2 && (*path[1])->type == Op::LOGICAL_FILTER &&
		       (*path[2])->type == Op::LOGICAL_PROJECTION && std::all_of(path.begin(), path.end(), is_of_query);
	}

	// Filters run in any order, and all terms run before a join, which may be the policy's.
	bool MayFailOnHiddenRows() {
		if (!scan || !HasRowPolicy(context, *scan)) {
			return false;
		}
		bool may_fail = MayFailOnRows(copies.expressions, *dataset, input_table);
		return MayFailOnRows(filters.expressions, *dataset, input_table) ||
		       (may_fail && aggregate->has_joins && !HasPlainPolicy());
	}

	// Above an outer join a row without a partner has NULL for each term. That is right for a column, its sum and its
	// extremes; and counts are set apart. Projections below any such join would have computed their own values.
	bool SuitsFillingJoin() const {
		auto is_column = [](const Bound &expression) { return ColumnOf(*expression); };
		for (idx_t i = 1, last = LastFillingJoin(path); i < last; i++) {
			auto &op = **path[i];
			auto is_null = [](const Bound &value) { return ConstantOf(*value) && ConstantOf(*value)->IsNull(); };
			auto is_filled_alike = [&](const Bound &value) { return is_column(value) || is_null(value); };
			if ((op.children.size() > 1 && i < filling_join) ||
			    (op.type == Op::LOGICAL_PROJECTION &&
			     !std::all_of(op.expressions.begin(), op.expressions.end(), is_filled_alike))) {
				return false;
			}
		}
		return std::all_of(aggregate->terms.begin(), aggregate->terms.end(), [&](const Term &term) {
			return term.role == LBX_FILTER || is_column(term.expression) ||
			       (term.role == LBX_COUNT && ConstantOf(*term.expression)) ||
			       (IsSummandPart(*term.expression) && term.IsMeasure() &&
			        is_column(term.expression->Cast<BoundFunctionExpression>().children[0])) ||
			       (term.role == LBX_KEY && KeepsNull(*term.expression));
		});
	}

	// DuckDB takes the outer values of a correlated subquery from columns alone.
	bool ComputesCorrelatedColumn() const {
		for (auto place : path) {
			if ((*place)->type != Op::LOGICAL_DELIM_JOIN || tree.IsLookup(**place)) {
				continue;
			}
			for (auto &column : (*place)->Cast<LogicalComparisonJoin>().duplicate_eliminated_columns) {
				auto index = std::find(places.begin(), places.end(), &column) - places.begin();
				if (!ColumnOf(*copies.expressions[index])) {
					return true;
				}
			}
		}
		return false;
	}

	Obstacle Admit(GroupEstimate groups) {
		// Little is known of a part's columns, and its holders decide by their own rows how to aggregate them.
		if (derived || (!aggregate->has_joins && PartOf(context, **path[0]))) {
			return {};
		}
		auto estimate = EstimateOf(*aggregate, *dataset, groups);
		// A join by a range costs far more for each row than the aggregate, so a small fact gains too.
		if (joins_periods && tree.JoinsLeft() == 1 && Ask(state, estimate).kind == Obstacle::FEW_ROWS_BELOW_JOIN) {
			estimate.has_joins = false;
		}
		if (aggregate->kernel) {
			// With a limit few groups are returned, but all are computed. Below a join they lose the join's filters.
			auto all = groups.in_all * (aggregate->has_joins ? 2 : 1);
			estimate.kernel_groups = 1 + (aggregate->top.count > 0 && aggregate->key_count == 1 ? all / 16 : all);
			bool is_filtered =
				aggregate->lacks_filter || aggregate->range.is_set || !aggregate->kernel->filters.empty();
			if (aggregate->is_final && (is_filtered || all < MaxValue(UNFILTERED_GROUPS_MAX, estimate.rows / 2))) {
				estimate.kernel_groups = 1;
			}
		}
		auto name = !scan                            ? "the UNION ALL"
		            : ShownName(*scan) != scan->name ? ShownName(*scan)
		                                             : (scan->facts ? "table " : "dataset ") + scan->name;
		auto [kind, reason] = Ask(state, estimate);
		return {kind == Obstacle::MANY_GROUPS && splitter.reads_groups ? Obstacle::MANY_VALUES : kind,
		        StringUtil::Replace(reason, "the dataset", name)};
	}

	// A shard's plan was made without its subcolumns. Under a policy the calls carry marks that must stay.
	void ReadPaths() {
		if (!scan || !state.IsEnabled("nested path as a column") || HasAnyRowPolicy(context)) {
			return;
		}
		for (auto expressions : {&filters.expressions, &copies.expressions}) {
			for (auto &expression : *expressions) {
				read_term_paths(context, *dataset, input_table, expression);
			}
		}
	}

	Obstacle CollectSimplified() {
		Collect();
		if (tree.declined) {
			return tree.declined;
		}
		ReadPaths();
		// Terms are compared, and run, in the form that the optimizer would give them.
		optimizer.rewriter.VisitOperator(filters);
		optimizer.rewriter.VisitOperator(copies);
		if (MayFailOnHiddenRows()) {
			return Obstacle::FAILS_ON_HIDDEN_ROWS;
		}
		Normalize(filters.expressions);
		if (aggregate->is_untrusted) {
			CollectDefined();
		}
		return {};
	}

	// What administrators' views and published pages compute, in the same form as the copies. Rules move conditions
	// into a view's filters, so those do not count.
	void CollectDefined() {
		LogicalAggregate defined{0, 0, {}};
		auto define = [&](Bound *own) {
			if (auto copy = (*own)->IsScalar() ? nullptr : tree.Inline(**own);
			    !std::exchange(tree.declined, {}) && copy) {
				defined.expressions.push_back(std::move(copy));
			}
		};
		auto define_published = [&](idx_t index, vector<Bound> &parts) {
			for (idx_t i = 0; i < parts.size() && IsPublished(context, index); i++) {
				define(&parts[i]);
			}
		};
		if (top.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY) {
			auto &own = top.Cast<LogicalAggregate>();
			define_published(own.group_index, own.groups);
			define_published(own.aggregate_index, own.expressions);
		}
		for (idx_t i = 1; i <= path.size(); i++) {
			if (auto &op = i < path.size() ? **path[i] : top; state.facts->IsOfTrustedView(op)) {
				LogicalOperatorVisitor::EnumerateExpressions(op, define);
			}
		}
		if (defined.expressions.empty()) {
			return;
		}
		optimizer.rewriter.VisitOperator(defined);
		MayFailOnRows(defined.expressions, *dataset, input_table);
		splitter.defined = std::move(defined.expressions);
	}

	// The conditions that hold for the input without standing in a filter of the path.
	void CollectImplied() {
		filters.expressions = tree.ScanConditions();
		for (auto place : path) {
			for (auto &condition : tree.IsLookup(**place) ? tree.JoinConditions(**place) : vector<Bound>()) {
				filters.expressions.push_back(std::move(condition));
			}
		}
	}

	// In a template, the place in the path behind the filter that stands for the statement's own. Otherwise 0.
	idx_t EndOfMarkedFilter() const {
		bool is_template = state.part == LBX_PLAN_TEMPLATE && !aggregate->is_computed_elsewhere;
		for (idx_t i = 0; is_template && i < path.size(); i++) {
			auto &op = **path[i];
			if (op.type == Op::LOGICAL_FILTER && FunctionName(*op.expressions[0]) == FILTER_MARKER) {
				return i + 1;
			}
		}
		return 0;
	}

	void Collect() {
		CollectImplied();
		// The filter part brings all conditions up to its own, so that a template serves every row policy too.
		auto supplied = EndOfMarkedFilter();
		// But a policy's subquery would stay in it as a lookup, and restrict the other users who share it.
		auto is_lookup = [&](auto place) { return tree.IsLookup(**place); };
		has_left_condition |= std::any_of(path.begin(), path.begin() + supplied, is_lookup) && scan &&
		                      HasRowPolicy(context, *scan) && !HasPlainPolicy();
		auto collect = [&](LogicalOperator &op, bool is_filled, bool is_supplied) {
			LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *place) {
				if (tree.IsSettled(**place)) {
					return moved.push_back(place);
				}
				auto copy = tree.Inline(**place);
				bool moves = op.type == Op::LOGICAL_FILTER && !is_filled && splitter.IsOfDataset(*copy);
				has_left_condition |= op.type == Op::LOGICAL_FILTER && !moves;
				if (!(moves && is_supplied)) {
					(moves ? filters.expressions : copies.expressions).push_back(std::move(copy));
				}
				(moves ? moved : places).push_back(place);
			});
		};
		for (idx_t i = 1; i < path.size(); i++) {
			if ((*path[i])->type != Op::LOGICAL_PROJECTION && !tree.IsLookup(**path[i])) {
				collect(**path[i], i > filling_join, i < supplied);
			}
			aggregate->lacks_filter |= i + 1 == supplied && !has_left_condition;
		}
		collect(top, true, false);
	}

	// The operator that gives the partials, in the place of the input.
	LogicalPlan Source() {
		if (!aggregate->is_computed_elsewhere) {
			return MakeSource(context, PartialSourceFunction(), aggregate, aggregate->Types(), table);
		}
		if (scan) {
			return MakeShardPartial(optimizer.binder, *aggregate, std::move(*path[0]));
		}
		auto all = MakeBranchPartials(optimizer.binder, *aggregate, std::move(*path[0]));
		for (auto &branch : all->children) {
			branches.push_back(branch->children[0].get());
		}
		return all;
	}

	void Commit() {
		vector<bool> are_lookups;
		for (auto place : path) {
			are_lookups.push_back(tree.IsLookup(**place));
		}
		auto source = Source();
		source->ResolveOperatorTypes();
		auto bindings = source->GetColumnBindings();
		auto &outputs = aggregate->outputs;
		for (idx_t i = 0; i < places.size(); i++) {
			ReplaceColumns(*places[i] = std::move(copies.expressions[i]), [&](auto &column) -> Bound {
				if (column.binding.table_index != table) {
					return nullptr;
				}
				auto index = std::find(outputs.begin(), outputs.end(), column.binding.column_index) - outputs.begin();
				return make_uniq<BoundColumnRefExpression>(source->types[index], bindings[index]);
			});
		}
		for (auto place : moved) {
			place->reset();
		}
		DerivedInputs inputs;
		tree.TakeDerived(inputs);
		if (derived) {
			inputs.Take(*derived);
		}
		auto &own = *(*path[0] = std::move(source));
		RemoveSettled(are_lookups);
		if (calendar) {
			calendar->TakeSeries(search, inputs);
			calendar->DefineSeries(top.children[0]);
		}
		inputs.Attach(search, *aggregate, own);
	}

	// The projections, lookups and filters of the path, whose work the source does.
	void RemoveSettled(const vector<bool> &are_lookups) {
		for (idx_t i = 1; i < path.size(); i++) {
			auto place = path[i];
			auto &op = **place;
			if (are_lookups[i]) {
				*place = std::move(*path[i - 1]);
				continue;
			}
			if (op.type == Op::LOGICAL_FILTER) {
				op.expressions.erase(std::remove(op.expressions.begin(), op.expressions.end(), nullptr),
				                     op.expressions.end());
				op.Cast<LogicalFilter>().projection_map.clear();
			} else if (IsJoin(op)) {
				op.Cast<LogicalJoin>().left_projection_map.clear();
				op.Cast<LogicalJoin>().right_projection_map.clear();
			}
			if (op.type == Op::LOGICAL_PROJECTION || (op.type == Op::LOGICAL_FILTER && op.expressions.empty())) {
				*place = std::move(op.children[0]);
			}
		}
	}

	Optimizer &optimizer;
	ClientContext &context;
	FactsState &state;
	JoinSearch &search;
	LogicalOperator &top;
	const Path &path;
	const RewriteOptions options;
	const std::optional<DerivedInput> derived;
	// Null for a UNION ALL and a derived relation.
	ScanBindData *const scan;
	const shared_ptr<Snapshot> dataset;
	JoinTree tree;
	const idx_t input_table, table;
	const shared_ptr<EpochAggregate> aggregate;
	TermSplitter splitter;
	std::optional<Calendar> calendar;
	bool joins_periods = false;
	const idx_t filling_join = FirstFillingJoin(path);
	// Conditions on the dataset alone, and where they stood.
	LogicalFilter filters;
	vector<Bound *> moved;
	bool has_left_condition = false;
	// All other expressions, and where they go back to.
	LogicalAggregate copies{0, 0, {}};
	vector<Bound *> places;
};

} // namespace

shared_ptr<Snapshot> PlanningRows(ClientContext &context, LogicalPlan &input) {
	auto scan = ScanOf(*input);
	if (!scan || !scan->facts) {
		return scan ? scan->entry->relation.snapshot : DescribeUnion(input);
	}
	try {
		return Snapshot::WithFacts(ScanContext::Of(context)->Peek(scan->entry->relation.live), scan->facts);
	} catch (const InvalidInputException &) {
		return nullptr;
	}
}

// A policy may also be on a materialized view around the scan.
bool IsUntrusted(ClientContext &context, FactsState &state, LogicalOperator &scan) {
	return state.is_untrusted_stage || (state.facts->is_untrusted && (HasRowPolicy(context, *ScanOf(scan)) ||
	                                                                  IsBehindView(scan.Cast<LogicalGet>().function)));
}

Obstacle AdmitRows(FactsState &state, const EpochAggregate &aggregate, const Snapshot &rows) {
	return Ask(state, EstimateOf(aggregate, rows, {}));
}

RewriteResult RewriteAggregate(Optimizer &optimizer, FactsState &state, JoinSearch &search, LogicalOperator &top,
                               const Path &path, const Limit &limit, RewriteOptions options) {
	auto name = options.is_derived ? parts::DERIVED_AGGREGATE : parts::EPOCH_AGGREGATE;
	if (!state.IsEnabled(name)) {
		return {Obstacle::TURNED_OFF};
	}
	auto derived = options.is_derived ? Derive(search, *path[0]) : std::nullopt;
	auto rows = derived ? derived->columns : options.is_derived ? nullptr : PlanningRows(optimizer.context, *path[0]);
	if (!rows) {
		return {options.is_derived ? Obstacle::UNDERIVABLE : Obstacle::UNREADABLE_TABLE};
	}
	search.Restart();
	AggregateRewrite rewrite(optimizer, state, search, top, path, std::move(rows), std::move(derived), options);
	auto noted = state.facts->rewrites.size();
	auto declined = state.part == LBX_PLAN_FILTER ? rewrite.TakeFilter() : rewrite.Run(limit);
	if (!declined) {
		NoteRewrite(optimizer.context, name);
	} else {
		state.facts->ForgetAppliedRewrites(noted);
	}
	bool is_final = !declined && rewrite.IsFinal();
	return {std::move(declined), rewrite.is_split_exactly, is_final, std::move(rewrite.branches)};
}

} // namespace lbx
