// The arguments of a function in SQL, the array behind ANY, and a row before IN end up inside a subquery. An aggregate stays its own query's there if it
// names one of that query's columns; count(*) would count the subquery's rows. So it is given a column to name:
//
//   SELECT f(count(*)) FROM t
//   SELECT f(count(*) FILTER (WHERE lbx_anchor)) FROM t, (SELECT true AS lbx_anchor)
//
// A window function gets it too: the engine then refuses what it would compute over the wrong rows.
#include "shapes.hpp"

#include "duckdb/catalog/catalog.hpp"
#include "duckdb/parser/expression/list.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"

namespace lbx {

using namespace duckdb;

static constexpr const char *ROW_ANCHOR = "lbx_anchor";

namespace {

struct Anchors {
	ClientContext &context;
	bool is_needed = false;

	void Visit(ParsedExpression &expression, bool is_moved) {
		auto kind = expression.GetExpressionClass();
		if (is_moved && kind == ExpressionClass::WINDOW && !HasColumns(expression)) {
			expression.Cast<WindowExpression>().partitions.push_back(Column());
		} else if (is_moved && kind == ExpressionClass::FUNCTION && !HasColumns(expression) && IsAggregate(expression.Cast<FunctionExpression>())) {
			auto &filter = expression.Cast<FunctionExpression>().filter;
			filter = filter ? make_uniq<ConjunctionExpression>(ExpressionType::CONJUNCTION_AND, Column(), std::move(filter)) : Column();
		} else if (kind == ExpressionClass::SUBQUERY) {
			Visit(expression.Cast<SubqueryExpression>(), is_moved);
		} else {
			is_moved = is_moved || StandsForQuery(context, expression);
			ParsedExpressionIterator::EnumerateChildren(expression, [&](ParsedExpression &child) { Visit(child, is_moved); });
		}
	}

private:
	void Visit(SubqueryExpression &comparison, bool is_moved) {
		if (!comparison.child) {
			return;
		}
		Visit(*comparison.child, is_moved || CallOf(*comparison.child, "row"));
		auto &query = *comparison.subquery->node;
		// The parser's own unnest has no place in the text.
		auto elements = query.type == QueryNodeType::SELECT_NODE ? CallOf(*query.Cast<SelectNode>().select_list[0], "unnest") : nullptr;
		if (elements && !elements->GetQueryLocation().IsValid()) {
			Visit(*elements, true);
		}
	}

	bool IsAggregate(const FunctionExpression &call) {
		EntryLookupInfo name(CatalogType::AGGREGATE_FUNCTION_ENTRY, call.function_name);
		auto entry = Catalog::GetEntry(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, name, OnEntryNotFound::RETURN_NULL);
		return entry && entry->type == CatalogType::AGGREGATE_FUNCTION_ENTRY;
	}

	Tree Column() {
		is_needed = true;
		return make_uniq<ColumnRefExpression>(ROW_ANCHOR, ROW_ANCHOR);
	}
};

} // namespace

void ShapeAnchoredCalls(SelectNode &node, ClientContext &context, vector<string> &hidden) {
	Anchors anchors{context};
	auto visit = [&](Tree &expression) {
		if (expression && node.from_table) {
			anchors.Visit(*expression, false);
		}
	};
	std::for_each(node.select_list.begin(), node.select_list.end(), visit);
	visit(node.having);
	ParsedExpressionIterator::EnumerateQueryNodeModifiers(node, visit);
	if (anchors.is_needed) {
		vector<Tree> items;
		items.push_back(make_uniq<ConstantExpression>(Value::BOOLEAN(true)));
		items[0]->SetAlias(hidden.emplace_back(ROW_ANCHOR));
		AddBeside(node, std::move(items), ROW_ANCHOR);
	}
}

} // namespace lbx
