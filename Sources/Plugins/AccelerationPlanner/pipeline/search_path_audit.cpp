// It resolves a statement's names by itself, and shares no code with the lookups that note dependencies.
#include "search_path_audit.hpp"

#include "duckdb/catalog/catalog_search_path.hpp"
#include "duckdb/main/client_data.hpp"
#include "duckdb/parser/expression/subquery_expression.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/query_node/set_operation_node.hpp"
#include "duckdb/parser/statement/select_statement.hpp"
#include "duckdb/parser/tableref/basetableref.hpp"
#include "duckdb/parser/tableref/subqueryref.hpp"

namespace lbx {
using namespace duckdb;

namespace {

struct UnqualifiedNames {
	void Visit(QueryNode &node) {
		AddWithItems(node);
		auto note = [&](TableRef &ref) {
			if (ref.type == TableReferenceType::SUBQUERY) {
				AddWithItems(*ref.Cast<SubqueryRef>().subquery->node);
			} else if (ref.type == TableReferenceType::BASE_TABLE && ref.Cast<BaseTableRef>().schema_name.empty()) {
				tables.insert(ref.Cast<BaseTableRef>().table_name);
			}
		};
		auto visit = [&](unique_ptr<ParsedExpression> &child) { Visit(*child); };
		ParsedExpressionIterator::EnumerateQueryNodeChildren(node, visit, note);
	}

	void Visit(ParsedExpression &expression) {
		if (expression.GetExpressionClass() == ExpressionClass::SUBQUERY) {
			Visit(*expression.Cast<SubqueryExpression>().subquery->node);
		}
		ParsedExpressionIterator::EnumerateChildren(expression, [&](ParsedExpression &child) { Visit(child); });
	}

	void AddWithItems(QueryNode &node) {
		for (auto &[name, item] : node.cte_map.map) {
			with_items.insert(name);
			AddWithItems(*item->query->node);
		}
		if (node.type == QueryNodeType::SET_OPERATION_NODE) {
			for (auto &branch : node.Cast<SetOperationNode>().children) {
				AddWithItems(*branch);
			}
		}
	}

	case_insensitive_set_t tables, with_items;
};

} // namespace

bool HasNotedSearchPath(ClientContext &context, QueryNode &query, const Dependencies &dependencies,
                        const CatalogState &state) {
	UnqualifiedNames names;
	names.Visit(query);
	for (auto &name : names.tables) {
		case_insensitive_set_t searched;
		for (auto &lookup : dependencies.lookups) {
			if (StringUtil::CIEquals(lookup.name, name)) {
				searched.insert(lookup.schema);
			}
		}
		// A WITH item that nothing reads is not bound.
		if (searched.empty() || names.with_items.count(name)) {
			continue;
		}
		for (auto &place : ClientData::Get(context).catalog_search_path->GetSetPaths()) {
			if (place.catalog != dependencies.catalog->GetName()) {
				continue;
			}
			if (state.schemas.count(place.schema) && !searched.count(place.schema)) {
				return false;
			}
			if (FindEntry(state, place.schema, name)) {
				break;
			}
		}
	}
	return true;
}

} // namespace lbx
