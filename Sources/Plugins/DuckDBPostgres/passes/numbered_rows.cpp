// Where the order in which rows come is part of the answer, and the engine would lose it:
//   1. row_number() OVER () and its kin in a subquery that names an outer row, as behind WITH ORDINALITY: the engine runs the subquery once for all outer
//      rows, and sorts them into partitions;
//   2. array_agg and string_agg over a sorted subquery, as behind ARRAY(…): several threads take its rows.
// So the rows are numbered as they come, and the call sorts by that.
#include "../functions/binding.hpp"
#include "../dialect.hpp"
#include "passes.hpp"

#include "duckdb/main/config.hpp"
#include "duckdb/optimizer/optimizer.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/planner/binder.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/operator/list.hpp"

namespace lbx {

using namespace duckdb;

ColumnBinding NumberRows(Binder &binder, unique_ptr<LogicalOperator> &rows) {
	auto place = make_uniq<BoundWindowExpression>(ExpressionType::WINDOW_ROW_NUMBER, LogicalType::BIGINT, nullptr, nullptr);
	place->start = WindowBoundary::UNBOUNDED_PRECEDING;
	place->end = WindowBoundary::CURRENT_ROW_RANGE;
	ColumnBinding binding(binder.GenerateTableIndex(), 0);
	auto window = make_uniq<LogicalWindow>(binding.table_index);
	window->expressions.push_back(std::move(place));
	window->children.push_back(std::move(rows));
	rows = std::move(window);
	return binding;
}

static BoundOrderByNode AsTheyCome(ColumnBinding binding) {
	return BoundOrderByNode(OrderType::ASCENDING, OrderByNullType::NULLS_LAST, make_uniq<BoundColumnRefExpression>(LogicalType::BIGINT, binding));
}

// An order would give other functions another frame.
static bool CountsRows(const BoundWindowExpression &call) {
	auto kind = call.GetExpressionType();
	return kind == ExpressionType::WINDOW_ROW_NUMBER || kind == ExpressionType::WINDOW_LAG || kind == ExpressionType::WINDOW_LEAD || kind == ExpressionType::WINDOW_NTILE;
}

bool TakesRowsInOrder(const BoundAggregateExpression &call) {
	auto &name = call.function.name;
	return !call.order_bys && !call.IsDistinct() &&
	       (name == "list" || name == "array_agg" || StringUtil::EndsWith(name, "string_agg"));
}

void LineUp(BoundAggregateExpression &call, const std::function<ColumnBinding()> &number) {
	if (TakesRowsInOrder(call)) {
		call.order_bys = make_uniq<BoundOrderModifier>();
		call.order_bys->orders.push_back(AsTheyCome(number()));
	}
}

static bool IsSortedInput(const LogicalOperator &plan) {
	bool passes_on = plan.type == LogicalOperatorType::LOGICAL_PROJECTION || plan.type == LogicalOperatorType::LOGICAL_FILTER ||
	                 plan.type == LogicalOperatorType::LOGICAL_MATERIALIZED_CTE;
	return plan.type == LogicalOperatorType::LOGICAL_ORDER_BY || (passes_on && IsSortedInput(*plan.children.back()));
}

// Null for one that is read again for each outer row, or each round of a recursion.
static void FindReaders(unique_ptr<LogicalOperator> &plan, idx_t item, bool is_repeated, vector<unique_ptr<LogicalOperator> *> &readers) {
	if (plan->type == LogicalOperatorType::LOGICAL_CTE_REF && plan->Cast<LogicalCTERef>().cte_index == item) {
		readers.push_back(is_repeated ? nullptr : &plan);
	}
	for (auto &child : plan->children) {
		FindReaders(child, item, is_repeated, readers);
		is_repeated |= plan->type == LogicalOperatorType::LOGICAL_DEPENDENT_JOIN || plan->type == LogicalOperatorType::LOGICAL_RECURSIVE_CTE;
	}
}

void InlineSortedItems(unique_ptr<LogicalOperator> &plan) {
	vector<unique_ptr<LogicalOperator> *> readers;
	auto item = plan->type == LogicalOperatorType::LOGICAL_MATERIALIZED_CTE ? &plan->Cast<LogicalMaterializedCTE>() : nullptr;
	if (item && item->materialize != CTEMaterialize::CTE_MATERIALIZE_ALWAYS && IsSortedInput(*item->children[0])) {
		FindReaders(item->children[1], item->table_index, false, readers);
	}
	if (readers.size() != 1 || !readers[0]) {
		std::for_each(plan->children.begin(), plan->children.end(), InlineSortedItems);
		return;
	}
	auto &reference = (*readers[0])->Cast<LogicalCTERef>();
	auto rows = make_uniq<LogicalProjection>(reference.table_index, vector<Bound>());
	auto columns = item->children[0]->GetColumnBindings();
	for (auto &type : reference.chunk_types) {
		rows->expressions.push_back(make_uniq<BoundColumnRefExpression>(type, columns[rows->expressions.size()]));
	}
	rows->AddChild(std::move(item->children[0]));
	*readers[0] = std::move(rows);
	plan = std::move(item->children[1]);
	InlineSortedItems(plan);
}

// True where the plan reads the values of outer rows.
static bool KeepPlaces(Binder &binder, LogicalOperator &plan) {
	bool reads_outer = plan.type == LogicalOperatorType::LOGICAL_DELIM_GET;
	for (auto &child : plan.children) {
		reads_outer = KeepPlaces(binder, *child) || reads_outer;
	}
	bool is_sorted = plan.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY && IsSortedInput(*plan.children[0]);
	for (auto &expression : plan.expressions) {
		auto kind = expression->GetExpressionClass();
		auto window = reads_outer && kind == ExpressionClass::BOUND_WINDOW ? &expression->Cast<BoundWindowExpression>() : nullptr;
		if (window && CountsRows(*window) && window->orders.empty() && !window->partitions.empty()) {
			window->orders.push_back(AsTheyCome(NumberRows(binder, plan.children[0])));
		} else if (is_sorted && kind == ExpressionClass::BOUND_AGGREGATE) {
			LineUp(expression->Cast<BoundAggregateExpression>(), [&] { return NumberRows(binder, plan.children[0]); });
		}
	}
	return reads_outer;
}

void KeepRowOrder(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	if (DialectState::Of(input.context)->IsPostgres(input.context)) {
		KeepPlaces(input.optimizer.binder, *plan);
	}
}

} // namespace lbx
