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
#include "splitter.hpp"

#include "duckdb/catalog/catalog_entry/aggregate_function_catalog_entry.hpp"
#include "duckdb/function/function_binder.hpp"
#include "duckdb/optimizer/cte_inlining.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;
// The places of the operators between an aggregate and a scan, from the scan upwards.
using Path = vector<unique_ptr<LogicalOperator> *>;

// Views over views can double an expression at each level.
constexpr idx_t INLINED_COLUMNS_MAX = 1000;

// Whether each row of this input passes, repeats or is dropped by its own values, and is never filled up with NULLs.
bool PassesRows(LogicalOperator &op, idx_t side) {
	if (op.type != Op::LOGICAL_COMPARISON_JOIN) {
		return op.type == Op::LOGICAL_PROJECTION || op.type == Op::LOGICAL_FILTER ||
		       op.type == Op::LOGICAL_CROSS_PRODUCT;
	}
	auto type = op.Cast<LogicalJoin>().join_type;
	bool keeps_left =
		type == JoinType::LEFT || type == JoinType::SEMI || type == JoinType::ANTI || type == JoinType::MARK;
	return type == JoinType::INNER || (side == 0 ? keeps_left : type == JoinType::RIGHT);
}

shared_ptr<Snapshot> DatasetOf(const Path &path) {
	return ScanOf(**path[0])->entry->relation.snapshot;
}

// To the largest dataset; empty if there is none.
Path FindPath(unique_ptr<LogicalOperator> &plan) {
	if (auto scan = ScanOf(*plan)) {
		auto &snapshot = scan->entry->relation.snapshot;
		return snapshot && !snapshot->dataset.id.empty() ? Path{&plan} : Path();
	}
	Path best;
	for (idx_t side = 0; side < plan->children.size(); side++) {
		auto path = PassesRows(*plan, side) ? FindPath(plan->children[side]) : Path();
		if (!path.empty() && (best.empty() || DatasetOf(path)->RowCount() > DatasetOf(best)->RowCount())) {
			best = std::move(path);
		}
	}
	if (!best.empty()) {
		best.push_back(&plan);
	}
	return best;
}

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

	// `implied` are conditions on the input that filters above the aggregate repeat. Returns why nothing was changed.
	string Run(const vector<Bound> &implied) {
		if (auto reason = Admit(1); !reason.empty()) {
			return reason;
		}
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
		for (auto &expression : copies.expressions) {
			splitter.Split(expression);
		}
		auto groups = splitter.Finish();
		auto reason = splitter.declined.empty() ? Admit(groups) : splitter.declined;
		if (reason.empty()) {
			aggregate->Finish();
			aggregate->estimated_rows = MinValue<double>(groups * aggregate->slices.size(), dataset->RowCount());
			Commit();
		}
		return reason;
	}

private:
	// Filters run in any order, and all terms run before a join, which may be the policy's.
	bool MayFailOnHiddenRows() {
		auto can_throw = [](const LogicalOperator &op) {
			return std::any_of(op.expressions.begin(), op.expressions.end(), [](auto &own) { return own->CanThrow(); });
		};
		return HasRowPolicy(context, *ScanOf(get)) &&
		       (can_throw(filters) || (aggregate->has_joins && can_throw(copies)));
	}

	string Admit(double groups) {
		idx_t rows = dataset->RowCount(), epochs = MaxValue<idx_t>(dataset->dataset.epochs.size(), 1);
		auto slice_rows = MinValue<idx_t>(rows / epochs, LBX_ROW_GROUP_ROWS);
		lbx_estimate estimate{
			aggregate->dataset.c_str(), rows, epochs, slice_rows, idx_t(MinValue<double>(groups, slice_rows)),
			aggregate->has_joins};
		std::unique_ptr<char, decltype(&free)> reason(state.admit(state.admit_context, &estimate), free);
		return reason ? reason.get() : "";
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
			if (auto copy = Inline(*condition); splitter.IsOfDataset(*copy)) {
				filters.expressions.push_back(std::move(copy));
			}
		}
		auto collect = [&](LogicalOperator &op) {
			LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *place) {
				auto copy = Inline(**place);
				bool moves = op.type == Op::LOGICAL_FILTER && splitter.IsOfDataset(*copy);
				(moves ? filters.expressions : copies.expressions).push_back(std::move(copy));
				(moves ? moved : places).push_back(place);
			});
		};
		for (auto op : path) {
			if ((*op)->type != Op::LOGICAL_PROJECTION) {
				collect(**op);
			}
		}
		collect(top);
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
			} else if (op.type == Op::LOGICAL_COMPARISON_JOIN) {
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
	// Conditions on the dataset alone, and where they stood.
	LogicalFilter filters;
	vector<Bound *> moved;
	// All other expressions, and where they go back to.
	LogicalAggregate copies{0, 0, {}};
	vector<Bound *> places;
};

void Match(Optimizer &optimizer, FactsState &state, LogicalOperator &op, vector<Bound> conditions, bool is_distinct) {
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
		      drops_duplicates);
	}
	if (auto path = merges ? FindPath(op.children[0]) : Path(); !path.empty()) {
		auto reason = AggregateRewrite(optimizer, state, op, std::move(path)).Run(conditions);
		state.facts->declined = reason.empty() ? state.facts->declined : reason;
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
	Match(optimizer, state, *plan, {}, false);
}

} // namespace lbx
