// ||: texts, arrays, an array and an element, and jsonb with jsonb. The engine's own function does the first two.
#include "../binding.hpp"
#include "../json/json.hpp"
#include "../numeric/open_type.hpp"

#include "duckdb/catalog/catalog.hpp"
#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/planner/expression/bound_case_expression.hpp"
#include "duckdb/planner/expression/bound_operator_expression.hpp"

namespace lbx {

using namespace duckdb;

// The same for every instance.
static std::atomic<bind_scalar_function_t> engine_bind {nullptr};

static bool IsList(const Expression &argument) {
	return argument.return_type.id() == LogicalTypeId::LIST;
}

// The type of a constant or parameter is open: beside a jsonb it is one. A text column is joined as text.
static bool MayBeJsonb(const Expression &argument) {
	return argument.return_type == JsonbType() || argument.return_type.id() == LogicalTypeId::UNKNOWN ||
	       (argument.return_type.id() == LogicalTypeId::VARCHAR && (argument.IsFoldable() || argument.HasParameter()));
}

// Joined as the text that PostgreSQL writes of it.
static bool IsWritten(const Expression &argument) {
	auto id = argument.return_type.id();
	return id == LogicalTypeId::DOUBLE || id == LogicalTypeId::FLOAT || id == LogicalTypeId::INTERVAL ||
	       id == LogicalTypeId::STRUCT || id == LogicalTypeId::DECIMAL || id == LogicalTypeId::MAP ||
	       IsOpen(argument.return_type);
}

// Types that lbx_join_<type> joins.
static bool HasOwnJoin(const Expression &argument) {
	auto name = argument.return_type.GetAlias();
	return name == "tsvector" || name == "tsquery" || name == "hstore";
}

static void JoinJsonb(DataChunk &input, ExpressionState &, Vector &result) {
	RunRows(input, result, [](const Row &row) { return JoinedJson(row.Text(0), row.Text(1)); }, false);
}

static unique_ptr<FunctionData> BindConcatenation(ClientContext &context, ScalarFunction &function,
                                                  vector<unique_ptr<Expression>> &arguments) {
	for (auto &argument : arguments) {
		if (HasOwnJoin(*argument)) {
			function.arguments = {argument->return_type, argument->return_type};
			return nullptr;
		}
	}
	auto jsonb = JsonbType();
	bool has_jsonb = arguments[0]->return_type == jsonb || arguments[1]->return_type == jsonb;
	if (has_jsonb && MayBeJsonb(*arguments[0]) && MayBeJsonb(*arguments[1])) {
		function.arguments = {jsonb, jsonb};
		function.SetReturnType(jsonb);
		function.SetFunctionCallback(JoinJsonb);
		return nullptr;
	}
	if (IsList(*arguments[0]) != IsList(*arguments[1])) {
		auto &element = arguments[IsList(*arguments[0]) ? 1 : 0];
		auto text = element->return_type.id() == LogicalTypeId::VARCHAR ? KnownText(context, *element) : std::nullopt;
		// What has no type of its own is an array beside one.
		if (element->return_type.id() == LogicalTypeId::UNKNOWN || (text && !text->empty() && text->front() == '{')) {
			element = CastTo(context, std::move(element), arguments[IsList(*arguments[0]) ? 0 : 1]->return_type);
		} else if (element->return_type.id() != LogicalTypeId::SQLNULL) {
			element = EngineCall(context, "list_value", Arguments(std::move(element)));
		}
	}
	if (!IsList(*arguments[0])) {
		for (auto &argument : arguments) {
			argument = IsWritten(*argument) ? OwnCall(context, "lbx_text", Arguments(std::move(argument))) : std::move(argument);
		}
	}
	return engine_bind.load()(context, function, arguments);
}

// An array and NULL is the array.
static Bound BindLists(FunctionBindExpressionInput &input) {
	if (HasOwnJoin(*input.children[0])) {
		auto name = "lbx_join_" + input.children[0]->return_type.GetAlias();
		return OwnCall(input.context, name, std::move(input.children));
	}
	if (!IsList(*input.children[0])) {
		return nullptr;
	}
	// The engine copies no subquery, and in a chain the copies would double with each operand.
	auto is_copied = [](const Bound &side) {
		return !side->HasSubquery() && side->GetExpressionClass() != ExpressionClass::BOUND_CASE &&
		       !IsCallOf(*side, "lbx_array_cat");
	};
	if (!is_copied(Uncast(input.children[0])) || !is_copied(Uncast(input.children[1]))) {
		return EngineCall(input.context, "lbx_array_cat", std::move(input.children));
	}
	auto is_null = make_uniq<BoundOperatorExpression>(ExpressionType::OPERATOR_IS_NULL, LogicalType::BOOLEAN);
	is_null->children.push_back(input.children[0]->Copy());
	auto other = input.children[1]->Copy();
	auto joined = EngineCall(input.context, "list_concat", std::move(input.children));
	other = CastTo(input.context, std::move(other), joined->return_type);
	return make_uniq<BoundCaseExpression>(std::move(is_null), std::move(other), std::move(joined));
}

// list_concat, but NULL where both arrays are.
static void AddArrayCat(ClientContext &context, Functions &functions) {
	auto own = Catalog::GetEntry<ScalarFunctionCatalogEntry>(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, "list_concat")
	               .functions.functions[0];
	own.name = "lbx_array_cat";
	own.SetStatisticsCallback(nullptr);
	own.SetFunctionCallback(
		[joined = own.GetFunctionCallback()](DataChunk &input, ExpressionState &state, Vector &result) {
			joined(input, state, result);
			Row row(input);
			for (row.row = 0; row.row < input.size(); row.row++) {
				if (row.IsNull(0) && row.IsNull(1)) {
					result.Flatten(input.size());
					FlatVector::SetNull(result, row.row, true);
				}
			}
			if (input.AllConstant()) {
				result.SetVectorType(VectorType::CONSTANT_VECTOR);
			}
		});
	functions.Overload(own);
}

void AddConcatenation(ClientContext &context, Functions &functions) {
	AddArrayCat(context, functions);
	functions.Macro("lbx_trimmed_items(items) AS list_transform(items, lambda lbx_item: rtrim(lbx_item, ' '))");
	auto entry = Catalog::GetEntry(context, SYSTEM_CATALOG, DEFAULT_SCHEMA,
	                               EntryLookupInfo(CatalogType::SCALAR_FUNCTION_ENTRY, "||"), OnEntryNotFound::THROW_EXCEPTION);
	auto own = entry->Cast<ScalarFunctionCatalogEntry>().functions.functions[0];
	engine_bind = own.GetBindCallback();
	own.SetBindCallback(BindConcatenation);
	own.SetBindExpressionCallback(BindLists);
	// NULL among the arguments reaches the functions, which know what it means.
	own.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	functions.Add(ReboundInStages(own));
}

} // namespace lbx
