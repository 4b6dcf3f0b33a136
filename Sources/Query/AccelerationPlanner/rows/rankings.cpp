// Finds the operators that order the rows of each key, and has each rewritten in the first way that fits:
//
// 1. The first row of few keys: a join with each key's best value, which is cached for each epoch (first_rows.cpp).
// 2. Ordered rows in the place of the operator and its scan (ordered_rows.cpp).
// 3. Below a join that is not to-one: the first rows of each key in the place of the scan alone (first_rows.cpp).
// 4. Ordered rows of the operator's input as a derived relation.
#include "rows.hpp"

namespace lbx {
using namespace duckdb;

namespace {

constexpr const char *ORDERED_ROWS = "ordered rows of each key", *FIRST_ROWS = "first row of each key";
// So many best values take about a millisecond to merge and to join.
constexpr idx_t JOINED_KEYS_MAX = 16384;

Ranking RankingOfDistinct(LogicalDistinct &distinct) {
	Ranking ranking{{}, {}, 1};
	for (auto &target : distinct.distinct_targets) {
		ranking.partition.push_back(target.get());
	}
	for (idx_t i = 0; distinct.order_by && i < distinct.order_by->orders.size(); i++) {
		auto &order = distinct.order_by->orders[i];
		auto is_same = [&](auto key) { return key->Equals(*order.expression); };
		if (std::none_of(ranking.partition.begin(), ranking.partition.end(), is_same)) {
			ranking.orders.push_back(&order);
		}
	}
	return ranking;
}

// The greatest value of the window's only call that the conditions let pass; 0 if they set no bound.
idx_t RankMax(ClientContext &context, LogicalWindow &window, const ImpliedConditions &above) {
	vector<Bound> conditions;
	for (auto &condition : above) {
		conditions.push_back(condition.expression->Copy());
	}
	Normalize(conditions);
	auto range = ALL_TIMES;
	for (auto &condition : conditions) {
		if (condition->GetExpressionClass() == ExpressionClass::BOUND_COMPARISON) {
			auto &sides = condition->Cast<BoundComparisonExpression>();
			bool is_flipped = sides.left->IsFoldable();
			auto column = ColumnOf(is_flipped ? *sides.right : *sides.left);
			auto &other = is_flipped ? *sides.left : *sides.right;
			auto kind = condition->GetExpressionType();
			if (Value bound; column && column->binding.table_index == window.window_index && other.IsFoldable() &&
			                 ExpressionExecutor::TryEvaluateScalar(context, other, bound)) {
				Narrow(range, is_flipped ? FlipComparisonExpression(kind) : kind, bound);
			}
		}
	}
	auto &call = window.expressions[0]->Cast<BoundWindowExpression>();
	auto kind = call.GetExpressionType();
	bool counts_rows = kind == ExpressionType::WINDOW_ROW_NUMBER || kind == ExpressionType::WINDOW_RANK ||
	                   (kind == ExpressionType::WINDOW_RANK_DENSE && range.high == 1);
	bool fits = counts_rows && window.expressions.size() == 1 && call.arg_orders.empty();
	return fits && range.high > 0 && range.high <= INT32_MAX ? range.high : 0;
}

Ranking RankingOfWindow(ClientContext &context, LogicalWindow &window, const ImpliedConditions &above) {
	auto has_order = [](auto &call) { return !call->template Cast<BoundWindowExpression>().orders.empty(); };
	auto ordered = std::find_if(window.expressions.begin(), window.expressions.end(), has_order);
	auto &call =
		(ordered == window.expressions.end() ? window.expressions[0] : *ordered)->Cast<BoundWindowExpression>();
	Ranking ranking{{}, {}, RankMax(context, window, above)};
	for (auto &key : call.partitions) {
		ranking.partition.push_back(key.get());
	}
	for (auto &order : call.orders) {
		ranking.orders.push_back(&order);
	}
	return ranking;
}

// Such rows are mostly stored in that order already. DuckDB sorts any others on all threads.
bool OrdersByTime(JoinSearch &search, const Path &path, const Ranking &ranking) {
	if (ranking.orders.empty() || ranking.rank_max > 0) {
		return false;
	}
	auto scan = ScanOf(**path[0]);
	search.Restart();
	JoinTree tree(search, path, scan->Known());
	auto key = tree.Inline(*ranking.orders[0]->expression);
	return ColumnOf(*key) && tree.IsOfScan(*key) && scan->IsTimeColumn(ColumnOf(*key)->binding.column_index);
}

} // namespace

bool HasRanking(LogicalOperator &op) {
	return op.type == LogicalOperatorType::LOGICAL_WINDOW || op.type == LogicalOperatorType::LOGICAL_DISTINCT ||
	       std::any_of(op.children.begin(), op.children.end(), [](auto &child) { return HasRanking(*child); });
}

void PlanRanking(JoinSearch &search, FactsState &state, LogicalPlan &plan, const ImpliedConditions &above) {
	Ranking ranking;
	if (plan->type == LogicalOperatorType::LOGICAL_WINDOW) {
		ranking = RankingOfWindow(search.context, plan->Cast<LogicalWindow>(), above);
	} else if (plan->type == LogicalOperatorType::LOGICAL_DISTINCT &&
	           plan->Cast<LogicalDistinct>().distinct_type == DistinctType::DISTINCT_ON) {
		ranking = RankingOfDistinct(plan->Cast<LogicalDistinct>());
	}
	if (ranking.partition.empty() && ranking.orders.empty()) {
		return;
	}
	auto attempt = [&](const char *name, const std::function<string()> &rewrite) {
		auto noted = state.facts->rewrites.size();
		auto obstacle = rewrite();
		if (!obstacle.empty()) {
			state.facts->ForgetAppliedRewrites(noted);
		}
		NoteRewrite(search.context, name, obstacle);
		return obstacle.empty();
	};
	auto path = FindPath(plan->children[0]);
	// The parts of a statement must keep their one scan.
	bool has_scan = search.is_whole && !path.empty() && ScanOf(**path[0]) && !ScanOf(**path[0])->entry->Shards() &&
	                FirstFillingJoin(path) == path.size();
	bool has_first = has_scan && ranking.rank_max > 0 && !ranking.orders.empty();
	auto join_best = [&](idx_t keys_max) {
		return has_first && ranking.rank_max == 1 &&
		       attempt(FIRST_ROWS, [&] { return JoinBestValues(search, state, path, ranking, keys_max); });
	};
	auto order = [&](bool is_derived) {
		return search.may_derive &&
		       attempt(ORDERED_ROWS, [&] { return PlanOrderedRows(search, state, plan, ranking, above, is_derived); });
	};
	if (ranking.partition.empty()) {
		if (has_scan && OrdersByTime(search, path, ranking)) {
			order(false);
		}
		return;
	}
	if (join_best(JOINED_KEYS_MAX) || (has_scan && order(false)) ||
	    (has_first && search.may_derive &&
	     attempt(ORDERED_ROWS, [&] { return ScanFirstRows(search, state, path, ranking); })) ||
	    join_best(SIZE_MAX)) {
		return;
	}
	if (!state.facts->aggregates.empty() && RowsAtMost(search, *plan) >= DERIVED_ROWS_MIN) {
		order(true);
	}
}

} // namespace lbx
