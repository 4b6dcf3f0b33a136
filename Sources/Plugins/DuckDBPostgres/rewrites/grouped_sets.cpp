// Functions of several rows in a select list, where the engine takes none: in what is grouped by, inside each other, and as arguments of what
// stands for a query. They become a relation beside FROM, whose one select list pairs their rows as PostgreSQL does.
//
//   SELECT unnest(tags) AS tag, count(*) FROM t GROUP BY 1
//   SELECT lbx_made_0.lbx_made_0 AS tag, count(*) FROM t, (SELECT unnest(tags) AS lbx_made_0) lbx_made_0 GROUP BY 1
#include "shapes.hpp"

#include "duckdb/parser/expression/columnref_expression.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"

namespace lbx {

using namespace duckdb;

static bool IsSetCall(const ParsedExpression &expression) {
	return expression.GetExpressionClass() == ExpressionClass::FUNCTION && IsSetFunction(expression.Cast<FunctionExpression>().function_name);
}

bool MakesRows(const ParsedExpression &item) {
	bool is_found = IsSetCall(item);
	ParsedExpressionIterator::EnumerateChildren(item, [&](const ParsedExpression &child) { is_found = is_found || MakesRows(child); });
	return is_found;
}

// Gathers those that have no other inside, each once. True where one is inside another.
static bool GatherInnermost(const ParsedExpression &expression, vector<Tree> &calls) {
	bool has_inner = false;
	bool is_nested = false;
	ParsedExpressionIterator::EnumerateChildren(expression, [&](const ParsedExpression &child) {
		has_inner = has_inner || MakesRows(child);
		is_nested = GatherInnermost(child, calls) || is_nested;
	});
	if (IsSetCall(expression) && !has_inner && std::none_of(calls.begin(), calls.end(), [&](const Tree &call) { return call->Equals(expression); })) {
		calls.push_back(expression.Copy());
	}
	return is_nested || (IsSetCall(expression) && has_inner);
}

static bool FeedsQuery(ClientContext &context, const ParsedExpression &expression) {
	bool is_found = MakesRows(expression) && !IsSetCall(expression) && StandsForQuery(context, expression);
	ParsedExpressionIterator::EnumerateChildren(expression, [&](const ParsedExpression &child) { is_found = is_found || FeedsQuery(context, child); });
	return is_found;
}

static bool NamesColumn(const ParsedExpression &expression, const string &name) {
	bool is_found = expression.GetExpressionClass() == ExpressionClass::COLUMN_REF && StringUtil::CIEquals(expression.Cast<ColumnRefExpression>().GetColumnName(), name);
	ParsedExpressionIterator::EnumerateChildren(expression, [&](const ParsedExpression &child) { is_found = is_found || NamesColumn(child, name); });
	return is_found;
}

// The item that a key of GROUP BY stands for, by its place or its name; else the key itself. A column of the input comes before a name of the list.
static const ParsedExpression &GroupedBy(const ParsedExpression &key, const vector<Tree> &list) {
	if (key.GetExpressionClass() == ExpressionClass::CONSTANT && key.Cast<ConstantExpression>().value.type().IsIntegral()) {
		auto place = key.Cast<ConstantExpression>().value.GetValue<int64_t>();
		return place >= 1 && place <= static_cast<int64_t>(list.size()) ? *list[place - 1] : key;
	}
	auto column = key.GetExpressionClass() == ExpressionClass::COLUMN_REF ? &key.Cast<ColumnRefExpression>() : nullptr;
	for (auto &item : list) {
		if (column && !column->IsQualified() && StringUtil::CIEquals(item->GetAlias(), column->GetColumnName()) && !NamesColumn(*item, column->GetColumnName())) {
			return *item;
		}
	}
	return key;
}

static void NameInstead(Tree &expression, const vector<Tree> &calls, const string &relation) {
	for (auto &call : calls) {
		if (call->Equals(*expression)) {
			auto alias = expression->GetAlias();
			expression = make_uniq<ColumnRefExpression>(call->GetAlias(), relation);
			return expression->SetAlias(alias);
		}
	}
	ParsedExpressionIterator::EnumerateChildren(*expression, [&](Tree &child) { NameInstead(child, calls, relation); });
}

void ShapeGroupedSets(SelectNode &node, optional_ptr<ClientContext> context) {
	vector<string> hidden;
	while (node.from_table) {
		vector<Tree> calls;
		for (auto &key : node.groups.group_expressions) {
			GatherInnermost(GroupedBy(*key, node.select_list), calls);
		}
		bool is_needed = !calls.empty();
		for (idx_t i = 0; node.groups.group_expressions.empty() && i < node.select_list.size(); i++) {
			is_needed = GatherInnermost(*node.select_list[i], calls) || is_needed || (context && FeedsQuery(*context, *node.select_list[i]));
		}
		if (!is_needed) {
			break;
		}
		auto relation = "lbx_made_" + std::to_string(hidden.size());
		for (auto &call : calls) {
			hidden.push_back("lbx_made_" + std::to_string(hidden.size()));
			call->SetAlias(hidden.back());
		}
		auto replace = [&](Tree &expression) { NameInstead(expression, calls, relation); };
		std::for_each(node.select_list.begin(), node.select_list.end(), replace);
		std::for_each(node.groups.group_expressions.begin(), node.groups.group_expressions.end(), replace);
		ParsedExpressionIterator::EnumerateQueryNodeModifiers(node, replace);
		AddBeside(node, std::move(calls), relation);
	}
	HideColumns(node, hidden);
}

} // namespace lbx
