// Tables as values: SELECT row_to_json(t), t IS NULL .. The engine makes a structure of a row that an outer join does not have; PostgreSQL has
// NULL. Such a row is known by its columns, which are all NULL.
#include "../functions/binding.hpp"
#include "shapes.hpp"
#include "../functions/types/values.hpp"

#include "duckdb/catalog/catalog.hpp"
#include "duckdb/parser/expression/columnref_expression.hpp"
#include "duckdb/parser/expression/operator_expression.hpp"
#include "duckdb/parser/expression/subquery_expression.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/tableref/basetableref.hpp"
#include "duckdb/parser/tableref/joinref.hpp"
#include "duckdb/parser/tableref/subqueryref.hpp"
#include "duckdb/planner/expression/bound_operator_expression.hpp"

namespace lbx {

using namespace duckdb;

namespace {

struct Tables {
	case_insensitive_set_t all;
	case_insensitive_set_t optional; // an outer join may lack a row of these
};

void Gather(const TableRef &ref, bool is_optional, Tables &tables) {
	if (ref.type == TableReferenceType::JOIN) {
		auto &join = ref.Cast<JoinRef>();
		bool lacks_left = join.type == JoinType::RIGHT || join.type == JoinType::OUTER;
		bool lacks_right = join.type == JoinType::LEFT || join.type == JoinType::OUTER;
		Gather(*join.left, is_optional || lacks_left, tables);
		Gather(*join.right, is_optional || lacks_right, tables);
		return;
	}
	auto name = !ref.alias.empty() ? ref.alias : ref.type == TableReferenceType::BASE_TABLE ? ref.Cast<BaseTableRef>().table_name : string();
	if (!name.empty()) {
		tables.all.insert(name);
		if (is_optional) {
			tables.optional.insert(name);
		}
	}
}

bool IsTable(const ParsedExpression &expression, const case_insensitive_set_t &tables) {
	if (expression.GetExpressionClass() != ExpressionClass::COLUMN_REF) {
		return false;
	}
	auto &column = expression.Cast<ColumnRefExpression>();
	return !column.IsQualified() && tables.count(column.GetColumnName());
}

// x of x IS [NOT] NULL, or null.
ParsedExpression *Tested(ParsedExpression &expression) {
	auto type = expression.GetExpressionType();
	bool is_test = type == ExpressionType::OPERATOR_IS_NULL || type == ExpressionType::OPERATOR_IS_NOT_NULL;
	return is_test ? expression.Cast<OperatorExpression>().children[0].get() : nullptr;
}

void Shape(Tree &expression, const Tables &tables) {
	if (auto tested = Tested(*expression); tested && IsTable(*tested, tables.all)) {
		ShapeFieldsTest(expression);
	} else if (IsTable(*expression, tables.optional)) {
		auto alias = expression->GetAlias();
		auto name = expression->Cast<ColumnRefExpression>().GetColumnName();
		expression = Wrapped("lbx_partner", std::move(expression));
		expression->SetAlias(alias.empty() ? name : alias);
	} else {
		ParsedExpressionIterator::EnumerateChildren(*expression, [&](Tree &child) { Shape(child, tables); });
	}
}

} // namespace

void ShapeFieldsTest(Tree &expression) {
	auto tested = Tested(*expression);
	if (!tested || (tested->GetExpressionClass() != ExpressionClass::COLUMN_REF && tested->GetExpressionClass() != ExpressionClass::CAST) || tested->HasParameter()) {
		return;
	}
	auto alias = expression->GetAlias();
	auto name = expression->GetExpressionType() == ExpressionType::OPERATOR_IS_NULL ? "lbx_lacks_all" : "lbx_has_all";
	auto value = std::move(expression->Cast<OperatorExpression>().children[0]);
	expression = Wrapped(name, std::move(value));
	expression->SetAlias(alias);
}

void ShapeWholeRows(SelectNode &node) {
	Tables tables;
	if (node.from_table) {
		Gather(*node.from_table, false, tables);
	}
	if (tables.all.empty()) {
		return;
	}
	for (auto &item : node.select_list) {
		Shape(item, tables);
	}
	for (auto condition : {&node.where_clause, &node.having}) {
		if (*condition) {
			Shape(*condition, tables);
		}
	}
}

// Calls of functions of one value only: aggregates, and sets of rows, need the query around them.
static bool IsOfValues(const ParsedExpression &expression, ClientContext &context, bool &has_columns) {
	switch (expression.GetExpressionClass()) {
	case ExpressionClass::COLUMN_REF:
		has_columns = true;
		return true;
	case ExpressionClass::FUNCTION: {
		auto &call = expression.Cast<FunctionExpression>();
		auto entry = Catalog::GetEntry(context, call.catalog, call.schema, EntryLookupInfo(CatalogType::SCALAR_FUNCTION_ENTRY, call.function_name),
		                               OnEntryNotFound::RETURN_NULL);
		if (!entry || entry->type != CatalogType::SCALAR_FUNCTION_ENTRY) {
			return false;
		}
		break;
	}
	case ExpressionClass::CASE:
	case ExpressionClass::CAST:
	case ExpressionClass::COMPARISON:
	case ExpressionClass::CONJUNCTION:
	case ExpressionClass::CONSTANT:
	case ExpressionClass::OPERATOR:
	case ExpressionClass::PARAMETER:
		break;
	default:
		return false;
	}
	bool is_well = true;
	ParsedExpressionIterator::EnumerateChildren(expression, [&](const ParsedExpression &child) { is_well = is_well && IsOfValues(child, context, has_columns); });
	return is_well;
}

bool ShapeScalar(Tree &expression, ClientContext &context) {
	auto &subquery = expression->Cast<SubqueryExpression>();
	if (subquery.subquery_type != SubqueryType::SCALAR || subquery.subquery->node->type != QueryNodeType::SELECT_NODE) {
		return false;
	}
	auto &node = subquery.subquery->node->Cast<SelectNode>();
	bool is_plain = node.select_list.size() == 1 && node.from_table && node.from_table->type == TableReferenceType::EMPTY_FROM && !node.where_clause && !node.having &&
	                !node.qualify && !node.sample && node.groups.group_expressions.empty() && node.modifiers.empty() && node.cte_map.map.empty();
	bool has_columns = false;
	// Without a column the query is computed once a statement.
	if (!is_plain || !IsOfValues(*node.select_list[0], context, has_columns) || !has_columns) {
		return false;
	}
	auto alias = expression->GetAlias();
	auto item = std::move(node.select_list[0]);
	expression = std::move(item);
	expression->SetAlias(alias);
	return true;
}

// Functions of whole rows

// The fields of a struct have its selection already, so they are indexed by the same row as the struct.
static idx_t CountNulls(const Values &values, idx_t row) {
	auto place = values.unified.sel->get_index(row);
	if (!values.unified.validity.RowIsValid(place)) {
		return values.children.size();
	}
	idx_t count = 0;
	for (auto &field : values.children) {
		count += !field.unified.validity.RowIsValid(field.unified.sel->get_index(row));
	}
	return count;
}

static void RunPartner(DataChunk &input, ExpressionState &, Vector &result) {
	auto count = input.size();
	Values values;
	Vector::RecursiveToUnifiedFormat(input.data[0], count, values);
	VectorOperations::Copy(input.data[0], result, count, 0, 0);
	for (idx_t row = 0; row < count; row++) {
		if (CountNulls(values, row) == values.children.size()) {
			FlatVector::SetNull(result, row, true);
		}
	}
}

// A column of the table's name is no row.
static Bound BindPartner(FunctionBindExpressionInput &input) {
	if (input.children[0]->return_type.id() == LogicalTypeId::STRUCT) {
		return nullptr;
	}
	return std::move(input.children[0]);
}

static unique_ptr<FunctionData> BindSame(ClientContext &, ScalarFunction &function, vector<Bound> &arguments) {
	function.arguments[0] = arguments[0]->return_type;
	function.SetReturnType(arguments[0]->return_type);
	return nullptr;
}

template <bool HAS_ALL>
static void RunTest(DataChunk &input, ExpressionState &, Vector &result) {
	auto count = input.size();
	Values values;
	Vector::RecursiveToUnifiedFormat(input.data[0], count, values);
	result.SetVectorType(VectorType::FLAT_VECTOR);
	for (idx_t row = 0; row < count; row++) {
		FlatVector::GetData<bool>(result)[row] = CountNulls(values, row) == (HAS_ALL ? 0 : values.children.size());
	}
}

template <bool HAS_ALL>
static Bound BindTest(FunctionBindExpressionInput &input) {
	if (input.children[0]->return_type.id() == LogicalTypeId::STRUCT) {
		return nullptr;
	}
	auto test = make_uniq<BoundOperatorExpression>(HAS_ALL ? ExpressionType::OPERATOR_IS_NOT_NULL : ExpressionType::OPERATOR_IS_NULL, LogicalType::BOOLEAN);
	test->children.push_back(std::move(input.children[0]));
	return std::move(test);
}

template <bool HAS_ALL>
static void AddTest(Functions &functions, const char *name) {
	ScalarFunction test(name, {LogicalType::ANY}, LogicalType::BOOLEAN, RunTest<HAS_ALL>);
	test.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	test.SetBindCallback([](ClientContext &, ScalarFunction &function, vector<Bound> &arguments) -> unique_ptr<FunctionData> {
		function.arguments[0] = arguments[0]->return_type;
		return nullptr;
	});
	test.SetBindExpressionCallback(BindTest<HAS_ALL>);
	functions.Add(test);
}

void AddWholeRows(Functions &functions) {
	ScalarFunction partner("lbx_partner", {LogicalType::ANY}, LogicalType::ANY, RunPartner, BindSame);
	partner.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	partner.SetBindExpressionCallback(BindPartner);
	functions.Add(partner);
	AddTest<true>(functions, "lbx_has_all");
	AddTest<false>(functions, "lbx_lacks_all");
}

} // namespace lbx
