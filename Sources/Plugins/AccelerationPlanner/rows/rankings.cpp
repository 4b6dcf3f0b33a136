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
idx_t RankMax(JoinSearch &search, LogicalWindow &window) {
	auto &context = search.context;
	vector<Bound> conditions;
	for (auto &condition : search.rank_conditions) {
		conditions.push_back(condition->Copy());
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

Ranking RankingOfWindow(JoinSearch &search, LogicalWindow &window) {
	auto &call = LeadingCall(search.context, window);
	Ranking ranking{{}, {}, RankMax(search, window)};
	for (auto &key : call.partitions) {
		ranking.partition.push_back(key.get());
	}
	for (auto &order : call.orders) {
		ranking.orders.push_back(&order);
	}
	return ranking;
}

// Moves the calls that one order serves to an operator of their own below. Returns whether there are others.
bool SplitWindow(JoinSearch &search, LogicalWindow &window) {
	auto &leader = LeadingCall(search.context, window);
	vector<bool> follow;
	for (auto &call : window.expressions) {
		follow.push_back(FollowsOrderOf(search.context, call->Cast<BoundWindowExpression>(), leader));
	}
	if (leader.partitions.size() + leader.orders.size() == 0 ||
	    std::count(follow.begin(), follow.end(), follow[0]) == follow.size()) {
		return false;
	}
	auto &binder = search.optimizer.binder;
	auto before = window.GenerateColumnBindings(window.window_index, follow.size());
	auto below = make_uniq<LogicalWindow>(binder.GenerateTableIndex());
	window.window_index = binder.GenerateTableIndex();
	auto calls = std::exchange(window.expressions, {});
	vector<ColumnBinding> after;
	for (idx_t i = 0; i < calls.size(); i++) {
		auto &target = follow[i] ? *below : window;
		after.emplace_back(target.window_index, target.expressions.size());
		target.expressions.push_back(std::move(calls[i]));
	}
	below->children = std::exchange(window.children, {});
	window.AddChild(std::move(below));
	RenameColumns(*search.root, before, after);
	return true;
}

// The parts of a statement must keep their one scan.
bool HasScan(JoinSearch &search, const Path &path) {
	return search.is_whole && !path.empty() && ScanOf(**path[0]) && !ScanOf(**path[0])->entry->Shards() &&
	       FirstFillingJoin(path) == path.size();
}

bool IsWorthDeriving(JoinSearch &search, FactsState &state, LogicalOperator &plan) {
	return !state.facts->aggregates.empty() && RowsAtMost(search, plan) >= search.options.derived_rows_min;
}

// A few rows beside a large relation. Why they take no fast path would only distract.
bool IsMinor(JoinSearch &search, FactsState &state, LogicalOperator &plan) {
	auto is_large = [&](auto &own) { return own.numbers.rows >= search.options.derived_rows_min; };
	auto &relations = state.facts->relations;
	return std::any_of(relations.begin(), relations.end(), is_large) &&
	       RowsAtMost(search, plan) < search.options.derived_rows_min;
}

bool Attempt(JoinSearch &search, FactsState &state, const char *name, const std::function<Obstacle()> &rewrite) {
	if (!state.IsEnabled(name)) {
		return false;
	}
	auto noted = state.facts->rewrites.size();
	auto obstacle = rewrite();
	if (obstacle) {
		state.facts->ForgetAppliedRewrites(noted);
	}
	NoteRewrite(search.context, name, obstacle);
	return !obstacle;
}

// The order whose first rows in each group decide all calls: arg_max and max by one value, or their minimums.
std::optional<BoundOrderByNode> OrderOfExtremes(LogicalAggregate &aggregate, LogicalOperator &scan) {
	static const std::set<string> least{"min", "arg_min", "argmin", "min_by"},
		greatest{"max", "arg_max", "argmax", "max_by"};
	std::optional<BoundOrderByNode> order;
	bool has_argument = false;
	for (auto &expression : aggregate.expressions) {
		auto &call = expression->Cast<BoundAggregateExpression>();
		auto &name = call.function.name;
		bool is_plain = name == "min" || name == "max";
		if (!(least.count(name) || greatest.count(name)) || call.filter || call.children.size() != (is_plain ? 1 : 2)) {
			return {};
		}
		// A row whose argument is NULL is skipped, and a later one would decide.
		auto origin = OriginOf(*aggregate.children[0], *call.children[0]);
		if (!is_plain &&
		    (origin.scan != &scan || ScanOf(scan)->Known()->ColumnStatistics(origin.column)->CanHaveNull())) {
			return {};
		}
		BoundOrderByNode own(least.count(name) ? OrderType::ASCENDING : OrderType::DESCENDING,
		                     OrderByNullType::NULLS_LAST, call.children.back()->Copy());
		if (order && !order->Equals(own)) {
			return {};
		}
		order = std::move(own);
		has_argument |= !is_plain;
	}
	return has_argument ? std::move(order) : std::nullopt;
}

void PlanExtremes(JoinSearch &search, FactsState &state, LogicalAggregate &aggregate) {
	auto path = FindPath(aggregate.children[0]);
	auto order =
		HasPlainGroups(aggregate) && HasScan(search, path) ? OrderOfExtremes(aggregate, **path[0]) : std::nullopt;
	if (!order) {
		return;
	}
	Ranking ranking{{}, {&*order}, 1};
	for (auto &key : aggregate.groups) {
		ranking.partition.push_back(key.get());
	}
	Attempt(search, state, parts::FIRST_ROWS,
	        [&] { return JoinBestValues(search, state, path, ranking, search.options.merged_groups_max); }) ||
		(search.may_derive &&
	     Attempt(search, state, parts::ORDERED_ROWS, [&] { return ScanFirstRows(search, state, path, ranking); }));
}

} // namespace

void PlanRanking(JoinSearch &search, FactsState &state, LogicalPlan &plan) {
	if (plan->type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY) {
		return PlanExtremes(search, state, plan->Cast<LogicalAggregate>());
	}
	Ranking ranking;
	if (plan->type == LogicalOperatorType::LOGICAL_WINDOW) {
		bool may_order = HasScan(search, FindPath(plan->children[0])) || IsWorthDeriving(search, state, *plan);
		if (search.may_derive && may_order && SplitWindow(search, plan->Cast<LogicalWindow>())) {
			state.has_changed = true;
			PlanRanking(search, state, plan->children[0]);
			return PlanRanking(search, state, plan);
		}
		ranking = RankingOfWindow(search, plan->Cast<LogicalWindow>());
	} else if (plan->type == LogicalOperatorType::LOGICAL_DISTINCT &&
	           plan->Cast<LogicalDistinct>().distinct_type == DistinctType::DISTINCT_ON) {
		ranking = RankingOfDistinct(plan->Cast<LogicalDistinct>());
	}
	if (ranking.partition.empty() && ranking.orders.empty()) {
		return;
	}
	auto attempt = [&](const char *name, auto rewrite) { return Attempt(search, state, name, rewrite); };
	auto path = FindPath(plan->children[0]);
	if (IsMinor(search, state, *plan)) {
		return;
	}
	bool has_scan = HasScan(search, path);
	bool has_first = has_scan && ranking.rank_max > 0 && !ranking.partition.empty() && !ranking.orders.empty();
	auto join_best = [&](idx_t keys_max) {
		return has_first && ranking.rank_max == 1 &&
		       attempt(parts::FIRST_ROWS, [&] { return JoinBestValues(search, state, path, ranking, keys_max); });
	};
	auto order = [&](bool is_derived) {
		return search.may_derive &&
		       attempt(parts::ORDERED_ROWS, [&] { return PlanOrderedRows(search, state, plan, ranking, is_derived); });
	};
	if (join_best(search.options.merged_groups_max) || (has_scan && order(false)) ||
	    (has_first && search.may_derive &&
	     attempt(parts::ORDERED_ROWS, [&] { return ScanFirstRows(search, state, path, ranking); })) ||
	    join_best(SIZE_MAX)) {
		return;
	}
	if (IsWorthDeriving(search, state, *plan)) {
		order(true);
	}
}

} // namespace lbx
