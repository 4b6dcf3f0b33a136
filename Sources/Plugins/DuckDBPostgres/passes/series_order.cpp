// PostgreSQL runs a subquery for one row after the other, so a SELECT over a series keeps the series' order, and charts
// rely on that. Here such subqueries become joins, which give their rows in any order. So the rows are numbered before
// those joins, and sorted after them:
//
//   SELECT d, (SELECT … d …) FROM generate_series(…) d
//   SELECT d, (SELECT … d …) FROM generate_series(…) WITH ORDINALITY s(d, n) ORDER BY n
//
// The rows that a LATERAL item gives for one row keep their order too, if they have one. The pass runs before the
// planner of acceleration, whose rules and stored subqueries then see an ordinary ORDER BY.
#include "../dialect.hpp"
#include "effects.hpp"
#include "passes.hpp"

namespace lbx {
using namespace duckdb;

namespace {

class SeriesOrder {
public:
	explicit SeriesOrder(Binder &binder) : binder(binder) {}

	// What the operators above do with the order of a plan's rows.
	enum class Use { IGNORED, ALL_ROWS, FIRST_ROWS };

	void Visit(OwnedPlan &plan, Use use) {
		if (plan->type == Op::LOGICAL_MATERIALIZED_CTE) {
			auto item = plan->Cast<LogicalCTE>().table_index;
			items[item] = plan->children[0].get();
			Visit(plan->children[1], use);
			items.erase(item);
			return Visit(plan->children[0], observed_items.count(item) ? Use::ALL_ROWS : Use::IGNORED);
		}
		if (plan->type == Op::LOGICAL_CTE_REF && use != Use::IGNORED) {
			observed_items.insert(plan->Cast<LogicalCTERef>().cte_index);
		}
		if (use != Use::IGNORED && (IsSubqueryJoin(*plan) || IsPair(*plan)) && IsSeries(*plan)) {
			return SortAfterJoins(plan, use);
		}
		for (auto &child : plan->children) {
			Visit(child, UseOfInput(*plan, use));
		}
	}

private:
	using Op = LogicalOperatorType;

	// A longer series is not read to its end for the first few rows that pass IN or EXISTS.
	static constexpr idx_t SEARCHED_ROWS_MAX = 1'000'000;

	static Use UseOfInput(LogicalOperator &op, Use use) {
		switch (op.type) {
		case Op::LOGICAL_PROJECTION:
		case Op::LOGICAL_FILTER:
		case Op::LOGICAL_UNNEST:
		case Op::LOGICAL_UNION:
		case Op::LOGICAL_EXPLAIN:
		case Op::LOGICAL_COPY_TO_FILE:
		case Op::LOGICAL_DEPENDENT_JOIN:
			return use;
		case Op::LOGICAL_LIMIT:
			return Use::FIRST_ROWS;
		case Op::LOGICAL_WINDOW:
			return Use::ALL_ROWS;
		case Op::LOGICAL_AGGREGATE_AND_GROUP_BY:
			return std::any_of(op.expressions.begin(), op.expressions.end(), GathersInOrder) ? Use::ALL_ROWS
			                                                                                 : Use::IGNORED;
		default:
			return Use::IGNORED;
		}
	}

	static bool GathersInOrder(const Bound &expression) {
		return TakesRowsInOrder(expression->Cast<BoundAggregateExpression>());
	}

	static bool IsSubqueryJoin(LogicalOperator &op) { return op.type == Op::LOGICAL_DEPENDENT_JOIN || IsSearch(op); }

	// IN, ANY or EXISTS.
	static bool IsSearch(LogicalOperator &op) {
		return (op.type == Op::LOGICAL_DEPENDENT_JOIN || op.type == Op::LOGICAL_COMPARISON_JOIN) &&
		       op.Cast<LogicalJoin>().join_type == JoinType::MARK;
	}

	static bool IsLateral(LogicalOperator &op) {
		return op.type == Op::LOGICAL_DEPENDENT_JOIN && !IsSearch(op) &&
		       op.Cast<LogicalJoin>().join_type != JoinType::SINGLE;
	}

	// A subquery that reads no outer row, or a row of bounds, beside other rows.
	bool IsPair(LogicalOperator &op) const {
		return op.type == Op::LOGICAL_CROSS_PRODUCT && (IsOneRow(*op.children[1]) || IsOneRow(*op.children[0]));
	}

	// The input of such a join whose rows are the join's.
	OwnedPlan &OuterInput(LogicalOperator &join) const {
		return join.children[join.type == Op::LOGICAL_CROSS_PRODUCT && !IsOneRow(*join.children[1])];
	}

	LogicalOperator *ItemOf(LogicalOperator &reference) const {
		auto found = items.find(reference.Cast<LogicalCTERef>().cte_index);
		return found == items.end() ? nullptr : found->second;
	}

	// Whether it has at most one row.
	bool IsOneRow(LogicalOperator &op) const {
		switch (op.type) {
		case Op::LOGICAL_DUMMY_SCAN:
			return true;
		case Op::LOGICAL_EXPRESSION_GET:
			return op.Cast<LogicalExpressionGet>().expressions.size() == 1;
		case Op::LOGICAL_AGGREGATE_AND_GROUP_BY:
			return op.Cast<LogicalAggregate>().groups.empty() && op.Cast<LogicalAggregate>().grouping_sets.size() < 2;
		case Op::LOGICAL_LIMIT: {
			auto &count = op.Cast<LogicalLimit>().limit_val;
			return count.Type() == LimitNodeType::CONSTANT_VALUE && count.GetConstantValue() <= 1;
		}
		case Op::LOGICAL_CTE_REF:
			return ItemOf(op) && IsOneRow(*ItemOf(op));
		case Op::LOGICAL_PROJECTION:
		case Op::LOGICAL_FILTER:
			return IsOneRow(*op.children[0]);
		case Op::LOGICAL_CROSS_PRODUCT:
			return IsOneRow(*op.children[0]) && IsOneRow(*op.children[1]);
		default:
			return IsSubqueryJoin(op) && IsOneRow(*op.children[0]) && (!IsLateral(op) || IsOneRow(*op.children[1]));
		}
	}

	// Whether its rows are those of one series, in an order that follows from the statement.
	bool IsSeries(LogicalOperator &op) const {
		switch (op.type) {
		case Op::LOGICAL_GET: {
			auto &name = op.Cast<LogicalGet>().function.name;
			return name == "generate_series" || name == "range" || name == "unnest";
		}
		case Op::LOGICAL_UNNEST:
			return IsOneRow(*op.children[0]) || IsSeries(*op.children[0]);
		case Op::LOGICAL_CTE_REF:
			return ItemOf(op) && IsSeries(*ItemOf(op));
		case Op::LOGICAL_PROJECTION:
		case Op::LOGICAL_FILTER:
		case Op::LOGICAL_LIMIT:
		case Op::LOGICAL_ORDER_BY:
		case Op::LOGICAL_WINDOW:
		case Op::LOGICAL_MATERIALIZED_CTE:
			return IsSeries(*op.children.back());
		default:
			if (IsLateral(op) && IsOneRow(*op.children[0])) {
				return IsSeries(*op.children[1]);
			}
			return (IsSubqueryJoin(op) || IsPair(op)) && IsSeries(*OuterInput(op));
		}
	}

	static bool IsSorted(LogicalOperator &op) {
		bool passes_on =
			op.type == Op::LOGICAL_PROJECTION || op.type == Op::LOGICAL_FILTER || op.type == Op::LOGICAL_LIMIT;
		return op.type == Op::LOGICAL_ORDER_BY || (passes_on && IsSorted(*op.children[0]));
	}

	bool IsLongSeries(LogicalOperator &op) const {
		if (op.type != Op::LOGICAL_GET) {
			return !op.children.empty() && IsLongSeries(*op.children[0]);
		}
		auto &get = op.Cast<LogicalGet>();
		auto size = get.function.cardinality ? get.function.cardinality(binder.context, get.bind_data.get()) : nullptr;
		return size && size->has_estimated_cardinality && size->estimated_cardinality > SEARCHED_ROWS_MAX;
	}

	// `plan` is the last of the joins that follow each other, with nothing but filters between them.
	void SortAfterJoins(OwnedPlan &plan, Use use) {
		vector<LogicalOperator *> joins;
		auto series = &plan;
		for (auto next = series; IsSeries(**next);) {
			if ((*next)->type == Op::LOGICAL_FILTER) {
				next = &(*next)->children[0];
			} else if (IsSubqueryJoin(**next) || IsPair(**next)) {
				joins.insert(joins.begin(), next->get());
				next = series = &OuterInput(**next);
			} else {
				break;
			}
		}
		bool may_sort = use == Use::ALL_ROWS || !IsLongSeries(**series);
		bool needs_sort = std::any_of(joins.begin(), joins.end(), [&](LogicalOperator *join) {
			return IsSearch(*join) ? may_sort : IsSubqueryJoin(*join);
		});
		vector<OwnedPlan *> numbered;
		if (!IsOneRow(**series)) {
			numbered.push_back(series);
		}
		for (auto join : joins) {
			auto &inner = join->children[&OuterInput(*join) == &join->children[0]];
			if (IsLateral(*join) && !IsOneRow(*inner) && (IsSeries(*inner) || IsSorted(*inner))) {
				numbered.push_back(&inner);
			} else {
				Visit(inner, Use::IGNORED);
			}
		}
		if (numbered.empty() || numbered[0] != series) {
			Visit(*series, Use::IGNORED);
		}
		vector<BoundOrderByNode> orders;
		for (auto rows : numbered) {
			Visit(*rows, use);
			if (needs_sort) {
				auto number = make_uniq<BoundColumnRefExpression>(LogicalType::BIGINT, NumberRows(binder, *rows));
				orders.emplace_back(OrderType::ASCENDING, OrderByNullType::NULLS_LAST, std::move(number));
			}
		}
		if (!orders.empty()) {
			PutAbove(plan, make_uniq<LogicalOrder>(std::move(orders)));
		}
	}

	Binder &binder;
	// The items of WITH around the operator at hand.
	unordered_map<idx_t, LogicalOperator *> items;
	unordered_set<idx_t> observed_items;
};

} // namespace

void KeepSeriesOrder(PlannerExtensionInput &input, BoundStatement &statement) {
	if (statement.plan && DialectState::Of(input.context)->dialect != LBX_DIALECT_NONE) {
		SeriesOrder(input.binder).Visit(statement.plan, SeriesOrder::Use::ALL_ROWS);
	}
}

} // namespace lbx
