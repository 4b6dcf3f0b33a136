// The engine has no plan for an outer join whose condition has a subquery beyond its right side or reads an outer row, nor for a lateral one whose condition is
// more than comparisons. A filter inside a lateral subquery means the same:
//
//   a LEFT JOIN b ON b.id IN (SELECT … a.x …)
//   a LEFT JOIN (SELECT * FROM b WHERE b.id IN (SELECT … a.x …)) b ON true
#include "shapes.hpp"

#include "duckdb/parser/expression/list.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/query_node/set_operation_node.hpp"
#include "duckdb/parser/statement/select_statement.hpp"
#include "duckdb/parser/tableref/list.hpp"

namespace lbx {

using namespace duckdb;

string NameOfRelation(const TableRef &ref) {
	return ref.alias.empty() && ref.type == TableReferenceType::BASE_TABLE ? ref.Cast<BaseTableRef>().table_name : ref.alias;
}

bool HasRelation(const TableRef &ref, const string &name) {
	if (ref.type != TableReferenceType::JOIN) {
		return StringUtil::CIEquals(NameOfRelation(ref), name);
	}
	return HasRelation(*ref.Cast<JoinRef>().left, name) || HasRelation(*ref.Cast<JoinRef>().right, name);
}

namespace {

// What stands before the names of columns in a query and its subqueries, and what they call their relations.
struct Qualifiers {
	case_insensitive_set_t used, own;

	void Visit(QueryNode &node) {
		ParsedExpressionIterator::EnumerateQueryNodeChildren(
			node, [&](Tree &child) { Visit(*child); }, [&](TableRef &ref) { own.insert(NameOfRelation(ref)); });
	}

	void Visit(ParsedExpression &expression) {
		if (expression.GetExpressionClass() == ExpressionClass::SUBQUERY) {
			Visit(*expression.Cast<SubqueryExpression>().subquery->node);
		} else if (expression.GetExpressionClass() == ExpressionClass::COLUMN_REF && expression.Cast<ColumnRefExpression>().IsQualified()) {
			used.insert(expression.Cast<ColumnRefExpression>().column_names.end()[-2]);
		}
		ParsedExpressionIterator::EnumerateChildren(expression, [&](ParsedExpression &child) { Visit(child); });
	}
};

// Whether a relation reads one of `left`. Tools use an alias again inside a subquery, where it hides the outer one.
class LateralSearch {
public:
	explicit LateralSearch(const TableRef &left) : left(left) {}

	void Visit(TableRef &ref) {
		if (ref.type == TableReferenceType::SUBQUERY) {
			Visit(*ref.Cast<SubqueryRef>().subquery->node);
		} else if (ref.type == TableReferenceType::JOIN) {
			auto &join = ref.Cast<JoinRef>();
			Visit(*join.left);
			Visit(*join.right);
			VisitInScope(ref, {join.condition.get()});
		} else {
			ParsedExpressionIterator::EnumerateTableRefChildren(ref, [&](Tree &child) { Visit(*child); });
		}
	}

	bool is_found = false;

private:
	void Visit(QueryNode &node) {
		if (node.type != QueryNodeType::SELECT_NODE && node.type != QueryNodeType::SET_OPERATION_NODE) {
			return ParsedExpressionIterator::EnumerateQueryNodeChildren(node, [&](Tree &child) { Visit(*child); });
		}
		for (auto &item : node.cte_map.map) {
			Visit(*item.second->query->node);
		}
		vector<ParsedExpression *> expressions;
		auto add = [&](Tree &child) { expressions.push_back(child.get()); };
		ParsedExpressionIterator::EnumerateQueryNodeModifiers(node, add);
		if (node.type == QueryNodeType::SET_OPERATION_NODE) {
			for (auto &branch : node.Cast<SetOperationNode>().children) {
				Visit(*branch);
			}
			return VisitInScope(EmptyTableRef(), expressions);
		}
		auto &select = node.Cast<SelectNode>();
		std::for_each(select.select_list.begin(), select.select_list.end(), add);
		std::for_each(select.groups.group_expressions.begin(), select.groups.group_expressions.end(), add);
		expressions.insert(expressions.end(), {select.where_clause.get(), select.having.get(), select.qualify.get()});
		Visit(*select.from_table);
		VisitInScope(*select.from_table, expressions);
	}

	void VisitInScope(const TableRef &from, const vector<ParsedExpression *> &expressions) {
		scopes.push_back(&from);
		for (auto expression : expressions) {
			if (expression) {
				Visit(*expression);
			}
		}
		scopes.pop_back();
	}

	void Visit(ParsedExpression &expression) {
		if (expression.GetExpressionClass() == ExpressionClass::SUBQUERY) {
			Visit(*expression.Cast<SubqueryExpression>().subquery->node);
		} else if (expression.GetExpressionClass() == ExpressionClass::COLUMN_REF) {
			auto &names = expression.Cast<ColumnRefExpression>().column_names;
			auto has_it = [&](const TableRef *from) { return HasRelation(*from, names.end()[-2]); };
			// With a schema before it, the name may mean the outer relation all the same.
			is_found |= names.size() > 1 && has_it(&left) &&
			            (names.size() > 2 || std::none_of(scopes.begin(), scopes.end(), has_it));
		}
		ParsedExpressionIterator::EnumerateChildren(expression, [&](ParsedExpression &child) { Visit(child); });
	}

	const TableRef &left;
	vector<const TableRef *> scopes;
};

} // namespace

bool ReadsOuterRow(QueryNode &node) {
	Qualifiers names;
	names.Visit(node);
	return std::any_of(names.used.begin(), names.used.end(), [&](const string &name) { return !names.own.count(name); });
}

static bool ReadsOuterRow(JoinRef &join) {
	Qualifiers names;
	names.Visit(*join.condition);
	return std::any_of(names.used.begin(), names.used.end(), [&](const string &name) { return !names.own.count(name) && !HasRelation(join, name); });
}

// Whether a column has a relation of `side` before its name; without `counts`, only one inside a subquery.
static bool NamesSide(ParsedExpression &expression, const TableRef &side, bool counts, optional_ptr<ClientContext> context = nullptr) {
	if (expression.GetExpressionClass() == ExpressionClass::COLUMN_REF) {
		auto &names = expression.Cast<ColumnRefExpression>().column_names;
		return counts && names.size() > 1 && HasRelation(side, names[names.size() - 2]);
	}
	bool is_named = false;
	if (expression.GetExpressionClass() == ExpressionClass::SUBQUERY) {
		ParsedExpressionIterator::EnumerateQueryNodeChildren(*expression.Cast<SubqueryExpression>().subquery->node,
		                                                     [&](Tree &child) { is_named = is_named || NamesSide(*child, side, true); });
	}
	bool is_inside = counts || (context && expression.GetExpressionClass() == ExpressionClass::FUNCTION && StandsForQuery(*context, expression));
	ParsedExpressionIterator::EnumerateChildren(expression, [&](ParsedExpression &child) { is_named = is_named || NamesSide(child, side, is_inside, context); });
	return is_named;
}

static bool HasQuery(const ParsedExpression &expression, optional_ptr<ClientContext> context) {
	bool has = context ? StandsForQuery(*context, expression) : expression.GetExpressionClass() == ExpressionClass::SUBQUERY;
	ParsedExpressionIterator::EnumerateChildren(expression, [&](const ParsedExpression &child) { has = has || HasQuery(child, context); });
	return has;
}

// The engine plans a subquery in a part of the condition that is about the right side alone.
static bool HasUnplannedSubquery(ParsedExpression &part, JoinRef &join, bool is_lateral, optional_ptr<ClientContext> context) {
	if (part.GetExpressionType() == ExpressionType::CONJUNCTION_AND) {
		auto &parts = part.Cast<ConjunctionExpression>().children;
		return std::any_of(parts.begin(), parts.end(), [&](Tree &each) { return HasUnplannedSubquery(*each, join, is_lateral, context); });
	}
	return HasQuery(part, context) && (is_lateral || NamesSide(part, *join.left, true) || !NamesSide(part, *join.right, true));
}

void ShapeOuterJoin(TableRef &ref, optional_ptr<ClientContext> context) {
	auto &join = ref.Cast<JoinRef>();
	auto name = NameOfRelation(*join.right);
	if (join.type != JoinType::LEFT || join.ref_type != JoinRefType::REGULAR || !join.condition || name.empty()) {
		return;
	}
	LateralSearch search(*join.left);
	search.Visit(*join.right);
	bool is_lateral = search.is_found;
	if (!NamesSide(*join.condition, *join.left, is_lateral, context) && !ReadsOuterRow(join) && !HasUnplannedSubquery(*join.condition, join, is_lateral, context)) {
		return;
	}
	auto filtered = QueryOf(make_uniq<StarExpression>(), std::move(join.right), std::move(join.condition));
	join.right = make_uniq<SubqueryRef>(std::move(filtered->Cast<SubqueryExpression>().subquery), name);
	join.condition = make_uniq<ConstantExpression>(Value::BOOLEAN(true));
}

} // namespace lbx
