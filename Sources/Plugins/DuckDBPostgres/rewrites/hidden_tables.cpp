// The body of a function in SQL takes the place of its call, where an item of the caller's WITH would hide the table of its name. Such items get other names.
//
//   WITH orders AS (…) SELECT total(id) FROM orders
//   WITH lbx_with_orders AS (…) SELECT total(id) FROM lbx_with_orders orders
#include "../dialect.hpp"
#include "shapes.hpp"

#include "duckdb/parser/expression/subquery_expression.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/query_node/recursive_cte_node.hpp"
#include "duckdb/parser/tableref/basetableref.hpp"

namespace lbx {

using namespace duckdb;

static const string WITH_PREFIX = "lbx_with_";

namespace {

// The names without a schema that a query and its subqueries read.
struct Reads {
	ClientContext &context;
	std::set<BaseTableRef *> tables;
	// Also where a WITH further out has renamed one of them, which this query's may hide in its turn.
	bool has_body = false;

	void Visit(QueryNode &node) {
		auto note = [&](TableRef &ref) {
			if (ref.type == TableReferenceType::BASE_TABLE && ref.Cast<BaseTableRef>().schema_name.empty()) {
				tables.insert(&ref.Cast<BaseTableRef>());
				has_body |= StringUtil::StartsWith(ref.Cast<BaseTableRef>().table_name, WITH_PREFIX);
			}
		};
		ParsedExpressionIterator::EnumerateQueryNodeChildren(
			node, [&](Tree &child) { Visit(*child); }, note);
	}

	void Visit(ParsedExpression &expression) {
		if (expression.GetExpressionClass() == ExpressionClass::SUBQUERY) {
			Visit(*expression.Cast<SubqueryExpression>().subquery->node);
		} else if (expression.GetExpressionClass() == ExpressionClass::FUNCTION) {
			has_body = has_body || StandsForQuery(context, expression);
		}
		ParsedExpressionIterator::EnumerateChildren(expression, [&](ParsedExpression &child) { Visit(child); });
	}
};

} // namespace

void ShapeHiddenTables(QueryNode &node, ClientContext &context) {
	Reads all{context}, before{context};
	if (!node.cte_map.map.empty()) {
		all.Visit(node);
	}
	if (!all.has_body) {
		return;
	}
	for (auto &[name, item] : std::exchange(node.cte_map.map, {})) {
		auto other = StringUtil::StartsWith(name, "lbx_") ? name : WITH_PREFIX + name;
		auto &query = *item->query->node;
		if (query.type == QueryNodeType::RECURSIVE_CTE_NODE) {
			query.Cast<RecursiveCTENode>().ctename = other;
		} else {
			before.Visit(query);
		}
		for (auto table : all.tables) {
			if (StringUtil::CIEquals(table->table_name, name) && !before.tables.count(table)) {
				table->alias = NameOfRelation(*table);
				table->table_name = other;
			}
		}
		node.cte_map.map[other] = std::move(item);
	}
}

} // namespace lbx
