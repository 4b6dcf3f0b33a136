// The engine takes no LIMIT or OFFSET by a column of an outer query. The rows are numbered instead:
//
//   SELECT … ORDER BY k LIMIT t.n
//   SELECT … QUALIFY row_number() OVER (ORDER BY k) <= t.n ORDER BY k
#include "shapes.hpp"

#include "duckdb/parser/expression/list.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"

namespace lbx {

using namespace duckdb;

// A name without a relation may be a function's parameter, with which the engine's own LIMIT is faster.
static bool NamesOuter(const ParsedExpression &bound, const TableRef &own) {
	auto names = bound.GetExpressionClass() == ExpressionClass::COLUMN_REF ? &bound.Cast<ColumnRefExpression>().column_names : nullptr;
	bool is_found = names && names->size() > 1 && !HasRelation(own, (*names)[names->size() - 2]);
	ParsedExpressionIterator::EnumerateChildren(bound, [&](const ParsedExpression &child) { is_found = is_found || NamesOuter(child, own); });
	return is_found;
}

// As a number that sums cannot overflow; `otherwise` where there is none, or NULL.
static Tree RowCount(Tree bound, int64_t otherwise) {
	Tree fallback = make_uniq<CastExpression>(LogicalType::HUGEINT, make_uniq<ConstantExpression>(Value::BIGINT(otherwise)));
	if (!bound) {
		return fallback;
	}
	bound = make_uniq<CastExpression>(LogicalType::BIGINT, std::move(bound));
	auto checked = make_uniq<CaseExpression>();
	checked->case_checks.push_back({make_uniq<ComparisonExpression>(ExpressionType::COMPARE_LESSTHAN, bound->Copy(), make_uniq<ConstantExpression>(Value::BIGINT(0))),
	                                Wrapped("error", Text("LIMIT/OFFSET cannot be negative"))});
	checked->else_expr = make_uniq<OperatorExpression>(ExpressionType::OPERATOR_COALESCE, std::move(bound), std::move(fallback));
	return std::move(checked);
}

// The item that a key of ORDER BY stands for, by its place or its name; else the key itself. Null for a place that a star leaves open.
static const ParsedExpression *SortedBy(const ParsedExpression &key, const vector<Tree> &list) {
	if (key.GetExpressionClass() == ExpressionClass::CONSTANT && key.Cast<ConstantExpression>().value.type().IsIntegral()) {
		auto place = key.Cast<ConstantExpression>().value.GetValue<int64_t>();
		auto is_star = [](const Tree &item) { return item->GetExpressionClass() == ExpressionClass::STAR; };
		return place >= 1 && place <= static_cast<int64_t>(list.size()) && std::none_of(list.begin(), list.begin() + place, is_star) ? list[place - 1].get() : nullptr;
	}
	auto column = key.GetExpressionClass() == ExpressionClass::COLUMN_REF ? &key.Cast<ColumnRefExpression>() : nullptr;
	for (auto &item : list) {
		if (column && !column->IsQualified() && StringUtil::CIEquals(item->GetName(), column->GetColumnName())) {
			return item.get();
		}
	}
	return &key;
}

// Null where the order cannot be told before the list is computed.
static Tree PlaceOfRow(const SelectNode &node) {
	auto place = make_uniq<WindowExpression>(ExpressionType::WINDOW_ROW_NUMBER, INVALID_CATALOG, INVALID_SCHEMA, "row_number");
	place->start = WindowBoundary::UNBOUNDED_PRECEDING;
	place->end = WindowBoundary::CURRENT_ROW_RANGE;
	for (auto &modifier : node.modifiers) {
		if (modifier->type == ResultModifierType::DISTINCT_MODIFIER) {
			return nullptr;
		}
		for (idx_t i = 0; modifier->type == ResultModifierType::ORDER_MODIFIER && i < modifier->Cast<OrderModifier>().orders.size(); i++) {
			auto &order = modifier->Cast<OrderModifier>().orders[i];
			auto key = SortedBy(*order.expression, node.select_list);
			if (!key || key->IsWindow()) {
				return nullptr;
			}
			place->orders.emplace_back(order.type, order.null_order, key->Copy());
		}
	}
	return std::move(place);
}

void ShapeOuterLimit(SelectNode &node, bool is_visited) {
	if (node.modifiers.empty() || node.modifiers.back()->type != ResultModifierType::LIMIT_MODIFIER || node.qualify || !node.from_table) {
		return;
	}
	auto &bounds = node.modifiers.back()->Cast<LimitModifier>();
	auto is_outer = [&](const Tree &bound) { return bound && NamesOuter(*bound, *node.from_table); };
	if (!is_outer(bounds.limit) && !is_outer(bounds.offset)) {
		return;
	}
	auto place = PlaceOfRow(node);
	if (!place || std::any_of(node.select_list.begin(), node.select_list.end(), [](const Tree &item) { return MakesRows(*item); })) {
		return;
	}
	if (is_visited) {
		ShapeNumericOrder(place);
	}
	auto skipped = RowCount(std::move(bounds.offset), 0);
	vector<Tree> parts;
	parts.push_back(skipped->Copy());
	parts.push_back(RowCount(std::move(bounds.limit), NumericLimits<int64_t>::Maximum()));
	auto last = make_uniq<FunctionExpression>(SYSTEM_CATALOG, DEFAULT_SCHEMA, "add", std::move(parts));
	auto is_behind = make_uniq<ComparisonExpression>(ExpressionType::COMPARE_GREATERTHAN, place->Copy(), std::move(skipped));
	auto is_within = make_uniq<ComparisonExpression>(ExpressionType::COMPARE_LESSTHANOREQUALTO, std::move(place), std::move(last));
	node.qualify = make_uniq<ConjunctionExpression>(ExpressionType::CONJUNCTION_AND, std::move(is_behind), std::move(is_within));
	node.modifiers.pop_back();
}

} // namespace lbx
