// The first row of each key, as DISTINCT ON, `row_number() = 1` and LATERAL … LIMIT 1 ask for it. The scan is joined
// with each key's best value, and the query's own operator then picks among the few rows that are left:
//
//   SELECT DISTINCT ON (host) * FROM cpu WHERE t < '2026-01-01' ORDER BY host, t DESC
//
//   SELECT DISTINCT ON (host) * FROM cpu WHERE t < '2026-01-01'
//     AND (host, t) IN (SELECT host, max(t) FROM cpu WHERE t < '2026-01-01' GROUP BY host) ORDER BY host, t DESC
//
// So each spelling keeps its treatment of ties. The aggregate is computed per epoch like any other, and the join's
// bounds let the scan skip the row groups without a winner.
//
// The keys are all columns of the scan that the partition, the joins and the other filters read. Rows that agree in
// them share their fate on the way up, so only the best of them can be first.
#include "../aggregates/implied_conditions.hpp"
#include "../aggregates/plain_partials.hpp"
#include "../kernels/kernel_plan.hpp"
#include "rows.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

struct Ranking {
	vector<const Expression *> partition;
	const BoundOrderByNode *order = nullptr;
};

Ranking RankingOfDistinct(LogicalDistinct &distinct) {
	Ranking ranking;
	for (auto &target : distinct.distinct_targets) {
		ranking.partition.push_back(target.get());
	}
	for (idx_t i = 0; distinct.order_by && !ranking.order && i < distinct.order_by->orders.size(); i++) {
		auto &order = distinct.order_by->orders[i];
		auto is_same = [&](auto key) { return key->Equals(*order.expression); };
		ranking.order = std::any_of(ranking.partition.begin(), ranking.partition.end(), is_same) ? nullptr : &order;
	}
	return ranking;
}

Ranking RankingOfWindow(ClientContext &context, LogicalWindow &window, const ImpliedConditions &conditions) {
	auto kind = window.expressions[0]->GetExpressionType();
	bool numbers = kind == ExpressionType::WINDOW_ROW_NUMBER || kind == ExpressionType::WINDOW_RANK ||
	               kind == ExpressionType::WINDOW_RANK_DENSE;
	auto keeps_first = [&](auto &condition) {
		auto copy = condition.expression->Copy();
		if (copy->GetExpressionClass() != ExpressionClass::BOUND_COMPARISON) {
			return false;
		}
		auto &sides = copy->template Cast<BoundComparisonExpression>();
		auto column = ColumnOf(*sides.left);
		auto range = ALL_TIMES;
		Value bound;
		return column && column->binding.table_index == window.window_index && sides.right->IsFoldable() &&
		       ExpressionExecutor::TryEvaluateScalar(context, *sides.right, bound) &&
		       Narrow(range, copy->GetExpressionType(), bound) && range.high == 1;
	};
	auto &call = window.expressions[0]->Cast<BoundWindowExpression>();
	if (!numbers || window.expressions.size() != 1 || call.orders.empty() || !call.arg_orders.empty() ||
	    std::none_of(conditions.begin(), conditions.end(), keeps_first)) {
		return {};
	}
	Ranking ranking{{}, &call.orders[0]};
	for (auto &key : call.partitions) {
		ranking.partition.push_back(key.get());
	}
	return ranking;
}

class FirstRows {
public:
	FirstRows(Binder &binder, JoinSearch &search, const Path &path)
		: binder(binder), search(search), path(path), get((*path[0])->Cast<LogicalGet>()), known(ScanOf(get)->Known()),
		  tree(search, path, known) {}

	void Run(const Ranking &ranking, const Accelerate &accelerate) {
		auto ranked = tree.Inline(*ranking.order->expression);
		auto column = ColumnOf(*ranked);
		if (!column || !tree.IsOfScan(*ranked) || KindOf(column->return_type) != LBX_VALUE_INTEGER ||
		    !Collect(ranking)) {
			return NoteRewrite(search.context, NAME,
			                   "it needs an order by a time, integer or decimal column, and exact keys");
		}
		order_column = column->binding.column_index;
		if (keys.empty() || keys.count(order_column) || !EqualsByBytes(column->return_type)) {
			return;
		}
		// A key with a NULL among its times has that first or last. Where it is first, the key's best value is NULL.
		bool has_nulls = known->ColumnStatistics(order_column)->CanHaveNull();
		bool counts_nulls = has_nulls && ranking.order->null_order == OrderByNullType::NULLS_FIRST;
		auto best = MakeAggregate(ranking.order->type == OrderType::DESCENDING ? "max" : "min", counts_nulls);
		if (!accelerate(*best)) {
			return NoteRewrite(search.context, NAME, "the best value of each key is not worth computing per epoch");
		}
		NoteRewrite(search.context, NAME);
		auto values = ColumnsOfPlan(*best);
		auto join = make_uniq<LogicalComparisonJoin>(JoinType::SEMI);
		auto add = [&](column_t own, Bound value) {
			auto &condition = join->conditions.emplace_back();
			std::tie(condition.left, condition.right) = std::tuple(ColumnOfScan(get, own), std::move(value));
			bool is_nullable = known->ColumnStatistics(own)->CanHaveNull();
			condition.comparison =
				is_nullable ? ExpressionType::COMPARE_NOT_DISTINCT_FROM : ExpressionType::COMPARE_EQUAL;
		};
		auto &extreme = values[keys.size()];
		if (counts_nulls) {
			auto has_no_null = make_uniq<BoundComparisonExpression>(
				ExpressionType::COMPARE_EQUAL, std::move(values[keys.size() + 1]), std::move(values[keys.size() + 2]));
			extreme = make_uniq<BoundCaseExpression>(std::move(has_no_null), std::move(extreme),
			                                         make_uniq<BoundConstantExpression>(Value(column->return_type)));
		}
		add(order_column, std::move(extreme));
		for (auto key : keys) {
			add(key, std::move(values[join->conditions.size() - 1]));
		}
		join->AddChild(std::move(*path[0]));
		join->AddChild(std::move(best));
		*path[0] = std::move(join);
	}

private:
	static constexpr const char *NAME = "first row of each key";

	void AddKeys(const Expression &inlined) {
		EachColumn(inlined, [&](auto &column) {
			if (column.binding.table_index == get.table_index) {
				keys.insert(column.binding.column_index);
			}
		});
	}

	bool Collect(const Ranking &ranking) {
		for (auto key : ranking.partition) {
			AddKeys(*tree.Inline(*key));
		}
		for (idx_t i = 1; i < path.size(); i++) {
			auto &op = **path[i];
			LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) {
				auto parts = op.type == Op::LOGICAL_PROJECTION ? vector<Bound>() : Arguments(tree.Inline(**expression));
				LogicalFilter::SplitPredicates(parts);
				for (auto &part : parts) {
					// Under a policy a condition that can fail stays above it.
					if (op.type == Op::LOGICAL_FILTER && tree.IsOfScan(*part) &&
					    !(search.has_policies && part->CanThrow())) {
						conditions.push_back(std::move(part));
					} else {
						AddKeys(*part);
					}
				}
			});
		}
		auto is_exact = [&](column_t key) { return EqualsByBytes(known->types[key]); };
		return tree.declined.empty() && std::all_of(keys.begin(), keys.end(), is_exact);
	}

	static Bound ColumnOfScan(LogicalGet &scan, column_t column) {
		auto &ids = scan.GetColumnIds();
		auto found = std::find_if(ids.begin(), ids.end(), [&](auto &id) { return id.GetPrimaryIndex() == column; });
		return make_uniq<BoundColumnRefExpression>(scan.returned_types[column],
		                                           ColumnBinding(scan.table_index, found - ids.begin()));
	}

	unique_ptr<LogicalOperator> MakeAggregate(const string &extreme, bool counts_nulls) {
		auto input = CopyScan(binder, get);
		auto &scan = input->Cast<LogicalGet>();
		auto groups_table = binder.GenerateTableIndex();
		auto best = make_uniq<LogicalAggregate>(groups_table, binder.GenerateTableIndex(), vector<Bound>());
		for (auto key : keys) {
			best->groups.push_back(ColumnOfScan(scan, key));
		}
		best->expressions.push_back(BindAggregate(search.context, extreme, ColumnOfScan(scan, order_column)));
		if (counts_nulls) {
			best->expressions.push_back(BindAggregate(search.context, "count", ColumnOfScan(scan, order_column)));
			best->expressions.push_back(
				BindAggregate(search.context, "count", make_uniq<BoundConstantExpression>(Value::BOOLEAN(true))));
		}
		for (auto &condition : conditions) {
			ReplaceColumns(condition, [&](auto &column) { return ColumnOfScan(scan, column.binding.column_index); });
			auto filter = make_uniq<LogicalFilter>(std::move(condition));
			filter->AddChild(std::move(input));
			input = std::move(filter);
		}
		best->AddChild(std::move(input));
		return std::move(best);
	}

	Binder &binder;
	JoinSearch &search;
	const Path &path;
	LogicalGet &get;
	const shared_ptr<Snapshot> known;
	JoinTree tree;
	column_t order_column = 0;
	std::set<column_t> keys;
	// Those on the scan alone.
	vector<Bound> conditions;
};

void VisitRankings(Binder &binder, JoinSearch &search, LogicalOperator &op, const ImpliedConditions &conditions,
                   const Accelerate &accelerate) {
	for (idx_t i = 0; i < op.children.size(); i++) {
		bool is_definition = op.type == Op::LOGICAL_MATERIALIZED_CTE && i == 0;
		if (HasRanking(*op.children[i])) {
			auto below = is_definition ? ImpliedConditions() : ConditionsOnChild(op, i, conditions);
			VisitRankings(binder, search, *op.children[i], below, accelerate);
		}
	}
	Ranking ranking;
	if (op.type == Op::LOGICAL_WINDOW) {
		ranking = RankingOfWindow(search.context, op.Cast<LogicalWindow>(), conditions);
	} else if (op.type == Op::LOGICAL_DISTINCT &&
	           op.Cast<LogicalDistinct>().distinct_type == DistinctType::DISTINCT_ON) {
		ranking = RankingOfDistinct(op.Cast<LogicalDistinct>());
	}
	auto path = ranking.order ? FindPath(op.children[0]) : Path();
	if (!path.empty() && ScanOf(**path[0]) && !ScanOf(**path[0])->entry->Shards() &&
	    FirstFillingJoin(path) == path.size()) {
		search.Restart();
		FirstRows(binder, search, path).Run(ranking, accelerate);
	}
}

} // namespace

bool HasRanking(LogicalOperator &op) {
	return op.type == Op::LOGICAL_WINDOW || op.type == Op::LOGICAL_DISTINCT ||
	       std::any_of(op.children.begin(), op.children.end(), [](auto &child) { return HasRanking(*child); });
}

void PlanFirstRows(Binder &binder, JoinSearch &search, LogicalOperator &plan, const Accelerate &accelerate) {
	VisitRankings(binder, search, plan, {}, accelerate);
}

} // namespace lbx
