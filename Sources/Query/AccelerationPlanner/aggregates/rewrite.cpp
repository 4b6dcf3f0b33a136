#include "rewrite.hpp"
#include "SQL/DuckDBPostgres/passes/row_policies.hpp"
#include "plain_partials.hpp"
#include "splitter.hpp"
#include "star_joins.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Views over views can double an expression at each level.
constexpr idx_t INLINED_COLUMNS_MAX = 1000;
// Up to so many combinations of the dimensions' rows, grouping by their keys is cheap.
constexpr double GROUPED_KEYS_MAX = 16384;

constexpr const char *NOT_AT_HOLDERS = "an expression is computed where the session is";

// A table's rows of now serve for estimates alone: the plan relies on its facts. Null if they cannot be read.
shared_ptr<Snapshot> PlanningRows(ClientContext &context, LogicalPlan &input) {
	auto scan = ScanOf(*input);
	if (!scan || !scan->facts) {
		return scan ? scan->entry->relation.snapshot : DescribeUnion(input);
	}
	try {
		return Snapshot::WithFacts(scan->entry->relation.live->Scan(ScanContext::Of(context)->token), scan->facts);
	} catch (const InvalidInputException &) {
		return nullptr;
	}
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
	AggregateRewrite(Optimizer &optimizer, FactsState &state, LogicalOperator &top, const Path &path,
	                 shared_ptr<Snapshot> rows, RewriteOptions options)
		: optimizer(optimizer), context(optimizer.context), state(state), top(top), path(path), options(options),
		  scan(ScanOf(**path[0])), input_table((*path[0])->GetTableIndex()[0]), dataset(std::move(rows)),
		  table(optimizer.binder.GenerateTableIndex()),
		  aggregate(make_shared_ptr<EpochAggregate>(dataset, ExpressionSettings::Of(context))),
		  splitter(context, *aggregate, input_table, table) {
		aggregate->is_computed_elsewhere = !scan || (dataset->sharding && !dataset->IsSpread() && !state.declares);
		aggregate->is_declaration = state.declares;
		aggregate->has_joins = JoinCount() > 0;
		if (scan) {
			aggregate->relation = scan->schema + "." + scan->name;
			aggregate->table = scan->live;
			aggregate->table_facts = scan->facts;
		}
	}

	// Whether Run took the groups as they are, for the sake of a distinct count or a quantile.
	bool is_split_exactly = false;
	vector<LogicalOperator *> branches;

	// Of the filter part of a statement: its conditions, if none is left for the plan above. Returns why not.
	string TakeFilter() {
		if (aggregate->is_computed_elsewhere || filling_join < path.size()) {
			return "its rows are not those of one scan";
		}
		auto reason = CollectSimplified({});
		if (reason.empty() && !ReachesHolders(filters.expressions)) {
			return NOT_AT_HOLDERS;
		}
		if (reason.empty() && !has_left_condition) {
			aggregate->conditions = std::move(filters.expressions);
			aggregate->lacks_filter = true;
			state.facts->aggregates.push_back(aggregate);
		}
		return reason;
	}

	// Returns why nothing was changed.
	string Run(const vector<Bound> &implied, const Limit &limit) {
		SimplifyOuterJoins();
		splitter.is_null_filled = filling_join < path.size();
		if (options.lookups != RewriteOptions::Lookups::NONE && !FindDimensions()) {
			return "it has no star join";
		}
		if (auto reason = Admit(1); !reason.empty()) {
			return reason;
		}
		if (auto reason = CollectSimplified(implied); !reason.empty()) {
			return reason;
		}
		if (!ReachesHolders(filters.expressions)) {
			return NOT_AT_HOLDERS;
		}
		for (idx_t i = 0; aggregate->IsTemplate() && i < filters.expressions.size(); i++) {
			aggregate->conditions.push_back(filters.expressions[i]->Copy());
		}
		splitter.AddFilters(std::move(filters.expressions), copies.expressions);
		auto needs_set = [&](auto &copy) { return IsCall(*copy) && splitter.NeedsSet(*copy); };
		is_split_exactly = options.may_split_exactly && IsPlainAggregate() &&
		                   std::any_of(copies.expressions.begin(), copies.expressions.end(), needs_set);
		if (options.lookups == RewriteOptions::Lookups::WHERE_NEEDED && !is_split_exactly &&
		    dimension_keys <= GROUPED_KEYS_MAX) {
			return "its dimensions are small";
		}
		auto ranked = SplitAll(limit);
		auto groups = splitter.Finish();
		if (!splitter.declined.empty()) {
			return splitter.declined;
		}
		if (splitter.is_null_filled && (aggregate->is_computed_elsewhere || !SuitsFillingJoin())) {
			return "an outer join fills its columns with NULLs, and an expression would see them";
		}
		if (ComputesCorrelatedColumn()) {
			return "a correlated subquery reads an expression";
		}
		// Variance and regression have states, which a stage of DuckDB's own operators sends.
		auto stays = [&](const Term &term) {
			return (term.statistic && term.statistic->kind != Statistic::QUANTILE) ||
			       (term.role != LBX_FILTER && !CanBeSent(context, *term.expression));
		};
		if (IsRemote() && std::any_of(aggregate->terms.begin(), aggregate->terms.end(), stays)) {
			return NOT_AT_HOLDERS;
		}
		aggregate->Finish();
		if (!scan && aggregate->key_count == 0 && !IsTotal()) {
			return "a branch without rows would give a group";
		}
		PlanKernel(limit, ranked);
		if (is_split_exactly && !aggregate->kernel) {
			return "the scan kernels cannot compute it";
		}
		auto reason = Admit(groups);
		if (reason.empty()) {
			aggregate->slice_groups = MinValue<double>(groups, dataset->RowCount());
			aggregate->estimated_rows = EstimateRows(groups);
			if (IsRemote() && !aggregate->NeedsKernel()) {
				// It served for the estimates. Each holder plans its own.
				aggregate->kernel = nullptr;
			}
			Commit();
		}
		return reason;
	}

private:
	static bool IsCall(const Expression &copy) { return copy.GetExpressionClass() == ExpressionClass::BOUND_AGGREGATE; }

	// Whether the holders of a spread dataset compute the partials.
	bool IsRemote() const { return dataset->IsSpread() && !state.declares; }

	bool ReachesHolders(const vector<Bound> &conditions) const {
		auto can_be_sent = [&](const Bound &condition) { return CanBeSent(context, *condition); };
		return !IsRemote() || std::all_of(conditions.begin(), conditions.end(), can_be_sent);
	}

	// Of the partials together. The kernels give one row for each group where the slices would give many.
	idx_t EstimateRows(double slice_groups) const {
		constexpr double TOP_ROWS = 4096;
		auto slices = IsRemote() ? EpochCount(*dataset) : aggregate->slices.size();
		auto rows = MinValue<double>(slice_groups * slices, dataset->RowCount());
		if (aggregate->kernel) {
			rows = MinValue(rows, aggregate->top.count > 0 ? aggregate->top.count + TOP_ROWS : kernel_groups);
		}
		return MaxValue(rows, 1.0);
	}

	bool IsTotal() const {
		return top.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY && top.Cast<LogicalAggregate>().groups.empty() &&
		       !aggregate->has_joins;
	}

	// One GROUP BY over the dataset alone, so that the copies are its groups and calls.
	bool IsPlainAggregate() const {
		if (top.type != Op::LOGICAL_AGGREGATE_AND_GROUP_BY || aggregate->has_joins ||
		    aggregate->is_computed_elsewhere || aggregate->is_declaration) {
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
		// A holder's best groups bound its others only where nothing is negative or NULL.
		bool is_bounded = ranked.IsValid() && aggregate->terms[ranked.GetIndex()].role == LBX_COUNT &&
		                  !limit.is_ascending && !aggregate->HasSets();
		if (aggregate->has_exact_keys && ranked.IsValid() && (!IsRemote() || is_bounded)) {
			auto &outputs = aggregate->outputs;
			auto output = std::find(outputs.begin(), outputs.end(), ranked.GetIndex()) - outputs.begin();
			aggregate->top = {uint32_t(limit.count), uint32_t(output - aggregate->key_count), limit.is_ascending};
		}
	}

	// Filters run in any order, and all terms run before a join, which may be the policy's.
	bool MayFailOnHiddenRows() {
		if (!scan || !HasRowPolicy(context, *scan)) {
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
		bool may_fail = MayFailOnRows(copies.expressions, *dataset, input_table);
		return MayFailOnRows(filters.expressions, *dataset, input_table) ||
		       (may_fail && aggregate->has_joins && !is_plain_policy);
	}

	// Above an outer join a row without a partner has NULL for each term. That is right for a column, its sum and its
	// extremes; and counts are set apart. Projections below the join would have computed their own values.
	bool SuitsFillingJoin() const {
		auto is_column = [](const Bound &expression) { return ColumnOf(*expression); };
		for (idx_t i = 1; i < filling_join; i++) {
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
		idx_t rows = dataset->RowCount(), epochs = MaxValue<idx_t>(EpochCount(*dataset), 1);
		auto slice_rows = MinValue<idx_t>(rows / epochs, LBX_ROW_GROUP_ROWS);
		// A table's row groups are epochs only by name: its rows lie in no useful order.
		lbx_estimate estimate{aggregate->dataset.c_str(),
		                      rows,
		                      dataset->IsOfTable() && !dataset->IsSpread() ? 1 : epochs,
		                      slice_rows,
		                      idx_t(MinValue<double>(groups, slice_rows)),
		                      aggregate->has_joins};
		if (aggregate->kernel) {
			// With a limit few groups are returned, but all are computed. Below a join they lose the join's filters.
			auto all = kernel_groups * (aggregate->has_joins ? 2 : 1);
			estimate.kernel_groups = 1 + (aggregate->top.count > 0 && aggregate->key_count == 1 ? all / 16 : all);
		}
		std::unique_ptr<char, decltype(&free)> reason(state.admit(state.admit_context, &estimate), free);
		auto name = !scan ? "the UNION ALL" : (scan->facts ? "table " : "dataset ") + scan->name;
		return reason ? StringUtil::Replace(reason.get(), "the dataset", name) : "";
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
			if (source == input_table && !scan) {
				return splitter.Column(index);
			}
			if (source == input_table) {
				auto &id = (*path[0])->Cast<LogicalGet>().GetColumnIds()[index];
				if (id.GetPrimaryIndex() < dataset->ColumnCount() && !id.HasChildren()) {
					return splitter.Column(id.GetPrimaryIndex());
				}
				splitter.declined = "it reads rowid";
			}
			for (auto &dimension : dimensions) {
				if (dimension.Provides(column)) {
					auto looked_up = dimension.Column(context, column);
					return looked_up ? std::move(looked_up) : (DeclineLookup(), nullptr);
				}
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

	string CollectSimplified(const vector<Bound> &implied) {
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
		return "";
	}

	// The conditions that hold for the input without standing in a filter of the path.
	void CollectImplied(const vector<Bound> &implied) {
		// A shard's plan is optimized already.
		if (scan) {
			for (auto &[column, filter] : (*path[0])->Cast<LogicalGet>().table_filters.filters) {
				if (filter->filter_type != TableFilterType::OPTIONAL_FILTER) {
					filters.expressions.push_back(filter->ToExpression(*splitter.Column(column)));
				}
			}
		}
		for (auto &condition : implied) {
			if (auto copy = Inline(*condition); splitter.IsOfDataset(*copy) && !splitter.is_null_filled) {
				filters.expressions.push_back(std::move(copy));
			}
		}
		for (auto &dimension : dimensions) {
			for (auto &condition : dimension.Conditions(context, *dataset)) {
				condition ? filters.expressions.push_back(std::move(condition)) : DeclineLookup();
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

	void Collect(const vector<Bound> &implied) {
		CollectImplied(implied);
		// The filter part brings all conditions up to its own, so that a template serves every row policy too.
		auto supplied = EndOfMarkedFilter();
		auto collect = [&](LogicalOperator &op, bool is_filled, bool is_supplied) {
			LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *place) {
				auto is_its_equality = [&](auto &dimension) { return dimension.equality == place; };
				if (std::any_of(dimensions.begin(), dimensions.end(), is_its_equality)) {
					return moved.push_back(place);
				}
				auto copy = Inline(**place);
				bool moves = op.type == Op::LOGICAL_FILTER && !is_filled && splitter.IsOfDataset(*copy);
				has_left_condition |= op.type == Op::LOGICAL_FILTER && !moves;
				if (!(moves && is_supplied)) {
					(moves ? filters.expressions : copies.expressions).push_back(std::move(copy));
				}
				(moves ? moved : places).push_back(place);
			});
		};
		for (idx_t i = 1; i < path.size(); i++) {
			if ((*path[i])->type != Op::LOGICAL_PROJECTION && !IsLookup(**path[i])) {
				collect(**path[i], i > filling_join, i < supplied);
			}
			aggregate->lacks_filter |= i + 1 == supplied && !has_left_condition;
		}
		collect(top, true, false);
	}

	idx_t JoinCount() const {
		return std::count_if(path.begin() + 1, path.end(), [](auto op) { return (*op)->children.size() > 1; });
	}

	bool IsLookup(const LogicalOperator &op) const {
		return std::any_of(dimensions.begin(), dimensions.end(),
		                   [&](auto &dimension) { return dimension.join == &op; });
	}

	void DeclineLookup() { splitter.declined = "it reads a nested column of a dimension"; }

	// From the scan upwards, so that a dimension's key can be a column of an earlier one.
	bool FindDimensions() {
		auto over_fact = [&](const Expression &expression) {
			auto copy = Inline(expression);
			return splitter.IsOfDataset(*copy) ? std::move(copy) : nullptr;
		};
		bool may_look_up =
			!aggregate->is_computed_elsewhere && !IsRemote() && !state.declares && !splitter.is_null_filled;
		for (idx_t i = 1; may_look_up && i < path.size(); i++) {
			if (auto dimension = Dimension::Of(context, path, i, dataset->RowCount(), over_fact)) {
				dimension_keys *= dimension->rows->RowCount();
				dimensions.push_back(std::move(*dimension));
			}
		}
		aggregate->has_joins = JoinCount() > dimensions.size();
		return !dimensions.empty();
	}

	// The operator that gives the partials, in the place of the input.
	LogicalPlan Source() {
		if (!aggregate->is_computed_elsewhere) {
			state.facts->aggregates.push_back(aggregate);
			return MakePartialSource(context, state.facts->aggregates.size() - 1, table);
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
		*path[0] = std::move(source);
		for (idx_t i = 1; i < path.size(); i++) {
			auto place = path[i];
			auto &op = **place;
			if (IsLookup(op)) {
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

	unique_ptr<LogicalOperator> LocalSource() {
		state.facts->aggregates.push_back(aggregate);
		return MakePartialSource(context, state.facts->aggregates.size() - 1, table);
	}

	Optimizer &optimizer;
	ClientContext &context;
	FactsState &state;
	LogicalOperator &top;
	const Path &path;
	const RewriteOptions options;
	// Null for a UNION ALL.
	ScanBindData *const scan;
	const idx_t input_table;
	const shared_ptr<Snapshot> dataset;
	const idx_t table;
	const shared_ptr<EpochAggregate> aggregate;
	TermSplitter splitter;
	vector<Dimension> dimensions;
	double dimension_keys = 1;
	idx_t inlined = 0;
	double kernel_groups = 0;
	idx_t filling_join = FirstFillingJoin(path);
	// Conditions on the dataset alone, and where they stood.
	LogicalFilter filters;
	vector<Bound *> moved;
	bool has_left_condition = false;
	// All other expressions, and where they go back to.
	LogicalAggregate copies{0, 0, {}};
	vector<Bound *> places;
};

} // namespace

RewriteResult RewriteAggregate(Optimizer &optimizer, FactsState &state, LogicalOperator &top, const Path &path,
                               const vector<Bound> &implied, const Limit &limit, RewriteOptions options) {
	auto rows = PlanningRows(optimizer.context, *path[0]);
	if (!rows) {
		return {"its table could not be read while it was planned"};
	}
	AggregateRewrite rewrite(optimizer, state, top, path, std::move(rows), options);
	auto declined = state.part == LBX_PLAN_FILTER ? rewrite.TakeFilter() : rewrite.Run(implied, limit);
	return {std::move(declined), rewrite.is_split_exactly, std::move(rewrite.branches)};
}

} // namespace lbx
