// Functions of several rows beside a row: FROM t, unnest(t.a) x. The engine joins their rows back by a hash table, out of which they come in any
// order; those of a list that is a column it makes in place. So the function gives its list first, in a column that stars leave out:
//
//   FROM t, unnest(f(t.a)) WITH ORDINALITY u(x, n)
//   FROM t, (SELECT f(t.a) AS lbx_set_0) lbx_set_0, (SELECT unnest(lbx_set_0), unnest(generate_series(1, len(lbx_set_0)))) u(x, n)
#include "../dialect.hpp"
#include "shapes.hpp"

#include "duckdb/function/scalar_macro_function.hpp"
#include "duckdb/parser/expression/cast_expression.hpp"
#include "duckdb/parser/expression/columnref_expression.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"
#include "duckdb/parser/expression/star_expression.hpp"
#include "duckdb/parser/statement/select_statement.hpp"
#include "duckdb/parser/tableref/emptytableref.hpp"
#include "duckdb/parser/tableref/joinref.hpp"
#include "duckdb/parser/tableref/subqueryref.hpp"
#include "duckdb/parser/tableref/table_function_ref.hpp"

namespace lbx {

using namespace duckdb;

namespace {

struct SetFunction {
	const char *list;   // gives the rows as a list; nullptr: the argument is one
	const char *column; // of the result; nullptr: the function's name
};

const SetFunction *SetFunctionOf(const string &name) {
	static const std::map<string, SetFunction> functions = {{"unnest", {nullptr, nullptr}},
	                                                        {"generate_series", {"lbx_series", nullptr}},
	                                                        {"generate_subscripts", {"lbx_subscripts", nullptr}},
	                                                        {"json_array_elements", {"lbx_json_elements", "value"}},
	                                                        {"jsonb_array_elements", {"lbx_jsonb_elements", "value"}},
	                                                        {"json_array_elements_text", {"lbx_json_texts", "value"}},
	                                                        {"jsonb_array_elements_text", {"lbx_jsonb_texts", "value"}},
	                                                        {"json_object_keys", {"lbx_json_keys", nullptr}},
	                                                        {"jsonb_object_keys", {"lbx_jsonb_keys", nullptr}},
	                                                        {"jsonb_path_query", {"lbx_path_items", nullptr}},
	                                                        {"regexp_matches", {"lbx_regexp_matches", nullptr}}};
	auto known = functions.find(name);
	return known == functions.end() ? nullptr : &known->second;
}

Tree Call(const char *name, Tree argument) {
	vector<Tree> arguments;
	arguments.push_back(std::move(argument));
	return make_uniq<FunctionExpression>(name, std::move(arguments));
}

unique_ptr<TableRef> Query(vector<Tree> items, const string &alias) {
	auto node = make_uniq<SelectNode>();
	node->select_list = std::move(items);
	node->from_table = make_uniq<EmptyTableRef>();
	auto statement = make_uniq<SelectStatement>();
	statement->node = std::move(node);
	return make_uniq<SubqueryRef>(std::move(statement), alias);
}

bool IsTrue(const ParsedExpression &expression) {
	if (expression.GetExpressionClass() == ExpressionClass::CAST) {
		return IsTrue(*expression.Cast<CastExpression>().child);
	}
	auto text = ConstantText(expression);
	if (text) {
		return *text == "t" || *text == "true";
	}
	return expression.GetExpressionClass() == ExpressionClass::CONSTANT && expression.Cast<ConstantExpression>().value == Value::BOOLEAN(true);
}

// 1, 2 .. as many as the list has elements.
Tree Places(Tree list) {
	vector<Tree> bounds;
	bounds.push_back(make_uniq<ConstantExpression>(Value::BIGINT(1)));
	bounds.push_back(Call("len", std::move(list)));
	return make_uniq<FunctionExpression>("generate_series", std::move(bounds));
}

} // namespace

bool IsSetFunction(const string &name) {
	// One that the rewriter has not put into unnest() gives a list.
	return SetFunctionOf(name) && name != "generate_series";
}

string ShapeSet(TableRef &ref, idx_t number) {
	auto &join = ref.Cast<JoinRef>();
	bool is_true = join.ref_type == JoinRefType::REGULAR && join.using_columns.empty() && join.condition && IsTrue(*join.condition);
	bool is_free = is_true || join.ref_type == JoinRefType::CROSS;
	if (!is_free || join.right->type != TableReferenceType::TABLE_FUNCTION || (join.type != JoinType::INNER && join.type != JoinType::LEFT)) {
		return string();
	}
	auto &source = join.right->Cast<TableFunctionRef>();
	if (source.subquery || source.function->GetExpressionClass() != ExpressionClass::FUNCTION || !HasColumns(*source.function) || source.function->HasSubquery()) {
		return string();
	}
	auto &call = source.function->Cast<FunctionExpression>();
	auto known = SetFunctionOf(call.function_name);
	if (!known || call.children.empty() || (!known->list && call.children.size() != 1)) {
		return string();
	}
	auto name = LISTED_ROWS + std::to_string(number);
	auto column = !source.alias.empty() ? source.alias : string(known->column ? known->column : call.function_name);
	auto list = known->list ? Tree(make_uniq<FunctionExpression>(known->list, std::move(call.children))) : Call("lbx_flat", std::move(call.children[0]));
	list->SetAlias(name);
	vector<Tree> items;
	Tree elements = make_uniq<ColumnRefExpression>(name, name);
	// A row without any is kept by an outer join.
	items.push_back(Call("unnest", join.type == JoinType::LEFT ? Call("lbx_at_least_one", std::move(elements)) : std::move(elements)));
	items[0]->SetAlias(column);
	if (source.with_ordinality == OrdinalityType::WITH_ORDINALITY) {
		items.push_back(Call("unnest", Places(make_uniq<ColumnRefExpression>(name, name))));
		items[1]->SetAlias("ordinality");
	}
	auto rows = Query(std::move(items), source.alias.empty() ? call.function_name : source.alias);
	rows->column_name_alias = std::move(source.column_name_alias);
	vector<Tree> lists;
	lists.push_back(std::move(list));
	auto left = make_uniq<JoinRef>(JoinRefType::CROSS);
	left->left = std::move(join.left);
	left->right = Query(std::move(lists), name);
	join.left = std::move(left);
	join.right = std::move(rows);
	join.type = JoinType::INNER;
	join.ref_type = JoinRefType::CROSS;
	join.condition = nullptr;
	return name;
}

// The session's macro for such a function packs the columns of a query.
static bool GivesRow(ClientContext &context, const ParsedExpression &call) {
	auto name = call.GetExpressionClass() == ExpressionClass::FUNCTION ? call.Cast<FunctionExpression>().function_name : string();
	if (name == "json_populate_record" || name == "jsonb_populate_record" || name == "aclexplode") {
		return true;
	}
	auto entry = name.empty() ? nullptr : FindMacro(context, name, CatalogType::MACRO_ENTRY);
	auto body = entry ? entry->macros[0]->Cast<ScalarMacroFunction>().expression.get() : nullptr;
	return body && body->HasSubquery() && StringUtil::Contains(body->ToString(), "struct_pack(");
}

void ShapeCalledFields(SelectNode &node, ClientContext &context, vector<string> &hidden) {
	for (auto &item : node.select_list) {
		auto fields = CallOf(*item, "unnest");
		if (!fields || fields->children.size() != 1 || !node.from_table || !GivesRow(context, *fields->children[0])) {
			continue;
		}
		hidden.push_back("lbx_called_row_" + std::to_string(hidden.size()));
		vector<Tree> row;
		row.push_back(std::exchange(fields->children[0], make_uniq<ColumnRefExpression>(hidden.back(), hidden.back())));
		row[0]->SetAlias(hidden.back());
		AddBeside(node, std::move(row), hidden.back());
	}
}

void AddBeside(SelectNode &node, vector<Tree> items, const string &name) {
	auto join = make_uniq<JoinRef>(JoinRefType::CROSS);
	join->left = std::move(node.from_table);
	join->right = Query(std::move(items), name);
	node.from_table = join->left->type == TableReferenceType::EMPTY_FROM ? std::move(join->right) : std::move(join);
}

void HideColumns(SelectNode &node, const vector<string> &names) {
	for (auto &item : node.select_list) {
		if (item->GetExpressionClass() == ExpressionClass::STAR && item->Cast<StarExpression>().relation_name.empty()) {
			for (auto &name : names) {
				item->Cast<StarExpression>().exclude_list.insert(QualifiedColumnName(name));
			}
		}
	}
}

} // namespace lbx
