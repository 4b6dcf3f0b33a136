// Finds aggregates over a dataset, and puts a partial aggregate in the place of its scan, below all joins:
//
//   SELECT p.category, date_trunc('month', t), avg(amount) FROM sales s JOIN products p USING (product)
//   WHERE t >= '2026-01-01' AND country = 'DE' GROUP BY 1, 2
//
//   SELECT p.category, date_trunc('month', day), lbx_merge(total, n)
//   FROM (SELECT product, day_of(t) AS day, sum(amount) AS total, count(amount) AS n FROM each slice of sales
//         WHERE t >= '2026-01-01' AND country = 'DE' GROUP BY 1, 2) s JOIN products p USING (product) GROUP BY 1, 2
//
// A join repeats or drops a group exactly as it would each of the group's rows, so joined relations need no keys, and
// are read at the statement's snapshot however old a cached partial is.
#include "../postgres/dialect.hpp"
#include "../postgres/passes/row_policies.hpp"
#include "paths.hpp"
#include "splitter.hpp"

#include "duckdb/catalog/catalog_entry/aggregate_function_catalog_entry.hpp"
#include "duckdb/function/function_binder.hpp"
#include "duckdb/optimizer/cte_inlining.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Views over views can double an expression at each level.
constexpr idx_t INLINED_COLUMNS_MAX = 1000;

// The conditions that read only these expressions of an operator, as conditions on its input.
vector<Bound> PushThrough(const vector<Bound> &conditions, idx_t table, const vector<Bound> &expressions) {
	vector<Bound> pushed;
	for (auto &condition : conditions) {
		bool is_covered = true;
		idx_t columns = 0;
		EachColumn(*condition,
		           [&](auto &column) { is_covered &= column.binding.table_index == table && ++columns < 32; });
		if (is_covered) {
			ReplaceColumns(pushed.emplace_back(condition->Copy()),
			               [&](auto &column) { return expressions[column.binding.column_index]->Copy(); });
		}
	}
	return pushed;
}

// Conjunctions and BETWEEN become single conditions, with constants on the right.
void Normalize(vector<Bound> &conditions) {
	LogicalFilter::SplitPredicates(conditions);
	for (idx_t i = 0; i < conditions.size(); i++) {
		if (conditions[i]->GetExpressionClass() == ExpressionClass::BOUND_BETWEEN) {
			auto &between = conditions[i]->Cast<BoundBetweenExpression>();
			conditions.push_back(make_uniq<BoundComparisonExpression>(between.UpperComparisonType(),
			                                                          between.input->Copy(), std::move(between.upper)));
			conditions[i] = make_uniq<BoundComparisonExpression>(between.LowerComparisonType(),
			                                                     std::move(between.input), std::move(between.lower));
		}
		if (conditions[i]->GetExpressionClass() == ExpressionClass::BOUND_COMPARISON) {
			if (auto &comparison = conditions[i]->Cast<BoundComparisonExpression>(); ConstantOf(*comparison.left)) {
				std::swap(comparison.left, comparison.right);
				comparison.SetExpressionTypeUnsafe(FlipComparisonExpression(comparison.GetExpressionType()));
			}
		}
	}
}

class AggregateRewrite {
public:
	AggregateRewrite(Optimizer &optimizer, FactsState &state, LogicalOperator &top, Path found)
		: optimizer(optimizer), context(optimizer.context), state(state), top(top), path(std::move(found)),
		  get((*path[0])->Cast<LogicalGet>()), dataset(DatasetOf(path)), table(optimizer.binder.GenerateTableIndex()),
		  aggregate(make_shared_ptr<EpochAggregate>(dataset, ExpressionSettings::Of(context))),
		  splitter(context, *aggregate, get.table_index, table) {
		aggregate->relation = ScanOf(get)->schema + "." + ScanOf(get)->name;
		aggregate->runs_at_shards = dataset->sharding && !state.declares;
		aggregate->is_declaration = state.declares;
		aggregate->has_joins =
			std::any_of(path.begin(), path.end(), [](auto op) { return (*op)->children.size() > 1; });
	}

	// Whether Run took the groups as they are, for the sake of a distinct count or a quantile.
	bool is_split_exactly = false;

	// `implied` are conditions on the input that filters above the aggregate repeat. Returns why nothing was changed.
	string Run(const vector<Bound> &implied, const Limit &limit, bool may_split_exactly) {
		if (auto reason = Admit(1); !reason.empty()) {
			return reason;
		}
		SimplifyOuterJoins();
		splitter.is_null_filled = filling_join < path.size();
		Collect(implied);
		if (!splitter.declined.empty()) {
			return splitter.declined;
		}
		// Terms are compared, and run, in the form that the optimizer would give them.
		optimizer.rewriter.VisitOperator(filters);
		optimizer.rewriter.VisitOperator(copies);
		if (MayFailOnHiddenRows()) {
			return "an expression could fail on rows that a policy hides";
		}
		Normalize(filters.expressions);
		splitter.AddFilters(std::move(filters.expressions), copies.expressions);
		auto needs_set = [&](auto &copy) { return IsCall(*copy) && splitter.NeedsSet(*copy); };
		is_split_exactly = may_split_exactly && IsPlainAggregate() &&
		                   std::any_of(copies.expressions.begin(), copies.expressions.end(), needs_set);
		auto ranked = SplitAll(limit);
		auto groups = splitter.Finish();
		if (!splitter.declined.empty()) {
			return splitter.declined;
		}
		if (splitter.is_null_filled && (aggregate->runs_at_shards || !SuitsFillingJoin())) {
			return "an outer join fills its columns with NULLs, and an expression would see them";
		}
		if (ComputesCorrelatedColumn()) {
			return "a correlated subquery reads an expression";
		}
		aggregate->Finish();
		PlanKernel(limit, ranked);
		if (is_split_exactly && !aggregate->kernel) {
			return "the scan kernels cannot compute it";
		}
		auto reason = Admit(groups);
		if (reason.empty()) {
			aggregate->slice_groups = MinValue<double>(groups, dataset->RowCount());
			aggregate->estimated_rows = EstimateRows(groups);
			Commit();
		}
		return reason;
	}

private:
	static bool IsCall(const Expression &copy) { return copy.GetExpressionClass() == ExpressionClass::BOUND_AGGREGATE; }

	// Of the partials together. The kernels give one row for each group where the slices would give many.
	idx_t EstimateRows(double slice_groups) const {
		constexpr double TOP_ROWS = 4096;
		auto rows = MinValue<double>(slice_groups * aggregate->slices.size(), dataset->RowCount());
		if (aggregate->kernel) {
			rows = MinValue(rows, aggregate->top.count > 0 ? aggregate->top.count + TOP_ROWS : kernel_groups);
		}
		return MaxValue(rows, 1.0);
	}

	// One GROUP BY over the dataset alone, so that the copies are its groups and calls.
	bool IsPlainAggregate() const {
		if (top.type != Op::LOGICAL_AGGREGATE_AND_GROUP_BY || aggregate->has_joins || aggregate->runs_at_shards ||
		    aggregate->is_declaration) {
			return false;
		}
		auto &own = top.Cast<LogicalAggregate>();
		auto &sets = own.grouping_sets;
		return (sets.empty() || (sets.size() == 1 && sets[0].size() == own.groups.size())) &&
		       places.size() == own.groups.size() + own.expressions.size();
	}

	// Returns the term by which the limit orders.
	optional_idx SplitAll(const Limit &limit) {
		bool is_ranked = limit.count > 0 && limit.column && IsPlainAggregate() &&
		                 limit.column->table_index == top.Cast<LogicalAggregate>().aggregate_index;
		optional_idx ranked;
		for (idx_t i = 0; i < places.size(); i++) {
			is_split_exactly ? splitter.SplitExactly(copies.expressions[i]) : splitter.Split(copies.expressions[i]);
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
			if (column && EqualsByBytes(column->return_type)) {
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
		kernel_groups = aggregate->kernel ? splitter.AllGroups() : 0;
		if (aggregate->has_exact_keys && ranked.IsValid()) {
			auto &outputs = aggregate->outputs;
			auto output = std::find(outputs.begin(), outputs.end(), ranked.GetIndex()) - outputs.begin();
			aggregate->top = {uint32_t(limit.count), uint32_t(output - aggregate->key_count), limit.is_ascending};
		}
	}

	// Filters run in any order, and all terms run before a join, which may be the policy's.
	bool MayFailOnHiddenRows() {
		if (!HasRowPolicy(context, *ScanOf(get))) {
			return false;
		}
		// A policy without a subquery is a filter and a projection just above the scan, and leaves no join.
		auto is_of_query = [](auto place) {
			auto &op = **place;
			auto type =
				op.type == Op::LOGICAL_COMPARISON_JOIN ? op.template Cast<LogicalJoin>().join_type : JoinType::INVALID;
			return op.children.size() < 2 || type == JoinType::INNER || type == JoinType::LEFT;
		};
		bool is_plain_policy = path.size() > 2 && (*path[1])->type == Op::LOGICAL_FILTER &&
		                       (*path[2])->type == Op::LOGICAL_PROJECTION &&
		                       std::all_of(path.begin(), path.end(), is_of_query);
		bool may_fail = MayFailOnRows(copies.expressions, *dataset, get.table_index);
		return MayFailOnRows(filters.expressions, *dataset, get.table_index) ||
		       (may_fail && aggregate->has_joins && !is_plain_policy);
	}

	// Above an outer join a row without a partner has NULL for each term. That is right for a column, its sum and its
	// extremes; and counts are set apart. Projections below the join would have computed their own values.
	bool SuitsFillingJoin() const {
		auto is_column = [](const Bound &expression) { return ColumnOf(*expression); };
		for (idx_t i = 0; i < filling_join; i++) {
			auto &op = **path[i];
			if (op.children.size() > 1 || (op.type == Op::LOGICAL_PROJECTION &&
			                               !std::all_of(op.expressions.begin(), op.expressions.end(), is_column))) {
				return false;
			}
		}
		return std::all_of(aggregate->terms.begin(), aggregate->terms.end(), [&](const Term &term) {
			return term.role == LBX_FILTER || is_column(term.expression) ||
			       (term.role == LBX_COUNT && ConstantOf(*term.expression)) ||
			       (term.role == LBX_KEY && KeepsNull(*term.expression));
		});
	}

	// DuckDB takes the outer values of a correlated subquery from columns alone.
	bool ComputesCorrelatedColumn() const {
		for (auto place : path) {
			if ((*place)->type != Op::LOGICAL_DELIM_JOIN) {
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

	// A WHERE that rejects the filled-in rows makes an inner join, as the optimizer would later.
	void SimplifyOuterJoins() {
		for (; filling_join < path.size(); filling_join = FirstFillingJoin(path)) {
			bool rejects = false;
			for (idx_t i = filling_join + 1; i < path.size(); i++) {
				auto &op = **path[i];
				for (idx_t k = 0; op.type == Op::LOGICAL_FILTER && k < op.expressions.size(); k++) {
					auto condition = Inline(*op.expressions[k]);
					rejects |= splitter.IsOfDataset(*condition) && RejectsNulls(*condition);
				}
			}
			if (!rejects) {
				return;
			}
			(*path[filling_join])->Cast<LogicalJoin>().join_type = JoinType::INNER;
		}
	}

	string Admit(double groups) {
		idx_t rows = dataset->RowCount(), epochs = MaxValue<idx_t>(dataset->dataset.epochs.size(), 1);
		auto slice_rows = MinValue<idx_t>(rows / epochs, LBX_ROW_GROUP_ROWS);
		lbx_estimate estimate{
			aggregate->dataset.c_str(), rows, epochs, slice_rows, idx_t(MinValue<double>(groups, slice_rows)),
			aggregate->has_joins};
		if (aggregate->kernel) {
			// With a limit few groups are returned, but all are computed. Below a join they lose the join's filters.
			auto all = kernel_groups * (aggregate->has_joins ? 4 : 1);
			estimate.kernel_groups = 1 + (aggregate->top.count > 0 && aggregate->key_count == 1 ? all / 8 : all);
		}
		std::unique_ptr<char, decltype(&free)> reason(state.admit(state.admit_context, &estimate), free);
		return reason ? StringUtil::Replace(reason.get(), "the dataset", "dataset " + ScanOf(get)->name) : "";
	}

	// A copy without the projections of the path.
	Bound Inline(const Expression &expression) {
		auto copy = expression.Copy();
		ReplaceColumns(copy, [&](auto &column) -> Bound {
			auto [source, index] = column.binding;
			if (++inlined > INLINED_COLUMNS_MAX) {
				splitter.declined = "its expressions are too large";
				return nullptr;
			}
			if (source == get.table_index) {
				auto &id = get.GetColumnIds()[index];
				if (id.GetPrimaryIndex() < dataset->ColumnCount() && !id.HasChildren()) {
					return splitter.Column(id.GetPrimaryIndex());
				}
				splitter.declined = "it reads rowid";
			}
			for (auto op : path) {
				if ((*op)->type == Op::LOGICAL_PROJECTION && (*op)->Cast<LogicalProjection>().table_index == source) {
					return Inline(*(*op)->expressions[index]);
				}
			}
			return nullptr;
		});
		return copy;
	}

	void Collect(const vector<Bound> &implied) {
		// A shard's plan is optimized already.
		for (auto &[column, filter] : get.table_filters.filters) {
			if (filter->filter_type != TableFilterType::OPTIONAL_FILTER) {
				filters.expressions.push_back(filter->ToExpression(*splitter.Column(column)));
			}
		}
		for (auto &condition : implied) {
			if (auto copy = Inline(*condition); splitter.IsOfDataset(*copy) && !splitter.is_null_filled) {
				filters.expressions.push_back(std::move(copy));
			}
		}
		auto collect = [&](LogicalOperator &op, bool is_filled) {
			LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *place) {
				auto copy = Inline(**place);
				bool moves = op.type == Op::LOGICAL_FILTER && !is_filled && splitter.IsOfDataset(*copy);
				(moves ? filters.expressions : copies.expressions).push_back(std::move(copy));
				(moves ? moved : places).push_back(place);
			});
		};
		for (idx_t i = 0; i < path.size(); i++) {
			if ((*path[i])->type != Op::LOGICAL_PROJECTION) {
				collect(**path[i], i > filling_join);
			}
		}
		collect(top, true);
	}

	void Commit() {
		auto source = aggregate->runs_at_shards ? ShardAggregate() : LocalSource();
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
		*path[0] = std::move(source);
		for (auto place : path) {
			auto &op = **place;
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

	unique_ptr<LogicalOperator> LocalSource() {
		state.facts->aggregates.push_back(aggregate);
		return MakePartialSource(context, state.facts->aggregates.size() - 1, table);
	}

	// The terms as an ordinary aggregate. Each shard runs it, and matches it against its own epochs and rollups.
	unique_ptr<LogicalOperator> ShardAggregate() {
		static const std::map<lbx_role, string> names{
			{LBX_COUNT, "count"}, {LBX_SUM, "sum"}, {LBX_MIN, "min"}, {LBX_MAX, "max"}};
		get.ClearColumnIds();
		for (idx_t column = 0; column < dataset->ColumnCount(); column++) {
			get.AddColumnId(column);
		}
		auto partial = make_uniq<LogicalAggregate>(table, optimizer.binder.GenerateTableIndex(), vector<Bound>());
		auto input = std::move(*path[0]);
		for (auto &term : aggregate->terms) {
			if (term.role == LBX_FILTER) {
				auto filter = make_uniq<LogicalFilter>(term.expression->Copy());
				filter->AddChild(std::move(input));
				input = std::move(filter);
			} else if (term.role == LBX_KEY) {
				partial->groups.push_back(term.expression->Copy());
			} else if (term.IsMeasure()) {
				auto &entry = Catalog::GetEntry<AggregateFunctionCatalogEntry>(context, SYSTEM_CATALOG, DEFAULT_SCHEMA,
				                                                               names.at(term.role));
				auto function = entry.functions.GetFunctionByArguments(context, {term.expression->return_type});
				auto call = FunctionBinder(context).BindAggregateFunction(function, Arguments(term.expression->Copy()));
				call->SetAlias(PARTIAL_ALIAS);
				partial->expressions.push_back(std::move(call));
			}
		}
		partial->AddChild(std::move(input));
		return std::move(partial);
	}

	Optimizer &optimizer;
	ClientContext &context;
	FactsState &state;
	LogicalOperator &top;
	const Path path;
	LogicalGet &get;
	const shared_ptr<Snapshot> dataset;
	const idx_t table;
	const shared_ptr<EpochAggregate> aggregate;
	TermSplitter splitter;
	idx_t inlined = 0;
	double kernel_groups = 0;
	idx_t filling_join = FirstFillingJoin(path);
	// Conditions on the dataset alone, and where they stood.
	LogicalFilter filters;
	vector<Bound *> moved;
	// All other expressions, and where they go back to.
	LogicalAggregate copies{0, 0, {}};
	vector<Bound *> places;
};

void Match(Optimizer &optimizer, FactsState &state, LogicalOperator &op, vector<Bound> conditions, bool is_distinct,
           const Limit &limit) {
	bool merges = false;
	if (op.type == Op::LOGICAL_FILTER) {
		LogicalFilter::SplitPredicates(op.expressions);
		for (idx_t i = 0; i < op.expressions.size() && !ScanOf(*op.children[0]); i++) {
			conditions.push_back(op.expressions[i]->Copy());
		}
	} else if (op.type == Op::LOGICAL_PROJECTION) {
		conditions = PushThrough(conditions, op.Cast<LogicalProjection>().table_index, op.expressions);
		merges = is_distinct;
	} else if (op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY) {
		auto &aggregate = op.Cast<LogicalAggregate>();
		bool has_totals = aggregate.groups.empty() || aggregate.grouping_sets.size() > 1;
		conditions = has_totals ? vector<Bound>() : PushThrough(conditions, aggregate.group_index, aggregate.groups);
		merges = true;
	} else if (op.type != Op::LOGICAL_ORDER_BY) {
		conditions.clear();
	}
	bool drops_duplicates =
		op.type == Op::LOGICAL_DISTINCT && op.Cast<LogicalDistinct>().distinct_type == DistinctType::DISTINCT;
	// A correlated subquery reads the few rows that its outer values select.
	for (idx_t i = 0; i < (op.type == Op::LOGICAL_DELIM_JOIN ? 1 : op.children.size()); i++) {
		Match(optimizer, state, *op.children[i], merges ? vector<Bound>() : std::exchange(conditions, {}),
		      drops_duplicates, LimitBelow(op, limit));
	}
	auto path = merges ? FindPath(op.children[0]) : Path();
	auto path_rows = path.empty() ? 0 : DatasetOf(path)->RowCount();
	bool misses_largest = merges && LargestDatasetRows(*op.children[0]) > path_rows;
	if (!path.empty()) {
		AggregateRewrite first(optimizer, state, op, path);
		auto reason = first.Run(conditions, limit, true);
		if (!reason.empty() && first.is_split_exactly) {
			reason = AggregateRewrite(optimizer, state, op, std::move(path)).Run(conditions, limit, false);
		}
		state.facts->declined = reason.empty() ? state.facts->declined : reason;
	}
	if (misses_largest) {
		state.facts->declined = "a set operation, window, limit or join that partials cannot pass stands between the "
								"aggregate and its largest dataset";
	}
}

bool Contains(LogicalOperator &op, Op type) {
	return op.type == type ||
	       std::any_of(op.children.begin(), op.children.end(), [&](auto &child) { return Contains(*child, type); });
}

} // namespace

void MatchAggregates(Optimizer &optimizer, unique_ptr<LogicalOperator> &plan, FactsState &state) {
	if (DialectState::Of(optimizer.context)->likeness != DialectState().likeness) {
		state.facts->declined = "the session has its own similarity thresholds";
		return;
	}
	if (Contains(*plan, Op::LOGICAL_MATERIALIZED_CTE) && Contains(*plan, Op::LOGICAL_AGGREGATE_AND_GROUP_BY)) {
		plan = CTEInlining(optimizer).Optimize(std::move(plan));
	}
	Match(optimizer, state, *plan, {}, false, {});
}

} // namespace lbx
