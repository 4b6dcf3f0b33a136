// PostgreSQL's names for columns without one, so that a query around a subquery finds them. They are given before anything else in the tree changes: what a
// call or a cast becomes has other names.
#include "shapes.hpp"

#include "duckdb/parser/expression/cast_expression.hpp"
#include "duckdb/parser/expression/columnref_expression.hpp"
#include "duckdb/parser/expression/subquery_expression.hpp"
#include "duckdb/parser/query_node/list.hpp"
#include "duckdb/parser/tableref/joinref.hpp"
#include "duckdb/parser/tableref/subqueryref.hpp"

namespace lbx {

using namespace duckdb;

static constexpr const char *UNNAMED = "?column?";

static string NameOf(ParsedExpression &item);

// The name that an item hands on to a cast or a subquery around it.
static string InnerName(ParsedExpression &item) {
	static const case_insensitive_set_t words = {"current_date", "current_time",   "current_timestamp", "localtime",   "localtimestamp",
	                                             "current_user", "current_schema", "current_role",      "session_user"};
	if (item.HasAlias() || item.GetExpressionClass() != ExpressionClass::COLUMN_REF) {
		return item.HasAlias() ? item.GetAlias() : NameOf(item);
	}
	// current_date and its kin are parsed as columns: an alias of that name would be taken for what they mean.
	auto &column = item.Cast<ColumnRefExpression>();
	return !column.IsQualified() && words.count(column.GetColumnName()) ? string() : column.GetColumnName();
}

static string NameOfSubquery(SubqueryExpression &item) {
	auto &node = *item.subquery->node;
	if (item.subquery_type == SubqueryType::SCALAR && node.type == QueryNodeType::SELECT_NODE) {
		auto &inner = *node.Cast<SelectNode>().select_list[0];
		// A column of that name may be the outer query's own alias, which the engine would then take for this item.
		bool reads_nothing = !node.Cast<SelectNode>().from_table || node.Cast<SelectNode>().from_table->type == TableReferenceType::EMPTY_FROM;
		return reads_nothing && !inner.HasAlias() && inner.GetExpressionClass() == ExpressionClass::COLUMN_REF ? string() : InnerName(inner);
	}
	return item.subquery_type == SubqueryType::EXISTS ? "exists" : UNNAMED;
}

// Empty where DuckDB's is the same.
static string NameOf(ParsedExpression &item) {
	switch (item.GetExpressionClass()) {
	case ExpressionClass::FUNCTION: {
		auto &call = item.Cast<FunctionExpression>();
		if (call.schema == DEFAULT_SCHEMA && call.function_name == "date_part") {
			return "extract";
		}
		if (call.function_name == "count_star") {
			return "count";
		}
		return call.is_operator ? UNNAMED : call.function_name == "unnest" ? string() : call.function_name;
	}
	case ExpressionClass::WINDOW:
		return item.Cast<WindowExpression>().function_name;
	case ExpressionClass::CASE:
		return "case";
	case ExpressionClass::CAST:
		return InnerName(*item.Cast<CastExpression>().child);
	case ExpressionClass::SUBQUERY:
		return NameOfSubquery(item.Cast<SubqueryExpression>());
	case ExpressionClass::OPERATOR:
		return item.GetExpressionType() == ExpressionType::OPERATOR_COALESCE ? "coalesce" : string();
	case ExpressionClass::BETWEEN:
	case ExpressionClass::COMPARISON:
	case ExpressionClass::CONJUNCTION:
	case ExpressionClass::CONSTANT:
		return UNNAMED;
	default:
		return string();
	}
}

static void NameQuery(QueryNode &node, bool names);

static void NameSubqueries(TableRef &ref) {
	if (ref.type == TableReferenceType::JOIN) {
		NameSubqueries(*ref.Cast<JoinRef>().left);
		NameSubqueries(*ref.Cast<JoinRef>().right);
	} else if (ref.type == TableReferenceType::SUBQUERY) {
		NameQuery(*ref.Cast<SubqueryRef>().subquery->node, true);
	}
}

// The first part of a set operation names the columns.
static void NameQuery(QueryNode &node, bool names) {
	for (auto &entry : node.cte_map.map) {
		NameQuery(*entry.second->query->node, true);
	}
	if (node.type == QueryNodeType::SET_OPERATION_NODE) {
		for (auto &child : node.Cast<SetOperationNode>().children) {
			NameQuery(*child, std::exchange(names, false));
		}
	} else if (node.type == QueryNodeType::RECURSIVE_CTE_NODE) {
		NameQuery(*node.Cast<RecursiveCTENode>().left, names);
		NameQuery(*node.Cast<RecursiveCTENode>().right, false);
	} else if (node.type == QueryNodeType::SELECT_NODE) {
		auto &select = node.Cast<SelectNode>();
		for (auto &item : select.select_list) {
			if (names && !item->HasAlias()) {
				item->SetAlias(NameOf(*item));
			}
		}
		if (select.from_table) {
			NameSubqueries(*select.from_table);
		}
	}
}

void NameColumns(QueryNode &node) {
	NameQuery(node, true);
}

} // namespace lbx
