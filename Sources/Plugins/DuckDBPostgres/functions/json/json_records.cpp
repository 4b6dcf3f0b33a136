// JSON objects out of arrays of keys and values, and rows out of JSON objects.
#include "../binding.hpp"
#include "json.hpp"

#include "duckdb/planner/expression/bound_case_expression.hpp"

namespace lbx {

using namespace duckdb;

// json_object(keys, values), or of one array in which they take turns.
static void RunObject(DataChunk &input, ExpressionState &, Vector &result) {
	auto body = [&](const Row &row) {
		auto keys = ListValue::GetChildren(input.GetValue(0, row.row));
		auto values = ListValue::GetChildren(input.GetValue(row.Count() - 1, row.row));
		idx_t step = row.Count() == 1 ? 2 : 1;
		if (keys.size() != values.size() || keys.size() % step != 0) {
			Fail(failures::INVALID_VALUE, "2202E", step == 2 ? "array must have even number of elements" : "mismatched array dimensions");
		}
		string text;
		for (idx_t i = 0; i < keys.size(); i += step) {
			if (keys[i].IsNull()) {
				Fail(failures::INVALID_VALUE, "22004", "null value not allowed for object key");
			}
			auto &value = values[i + step - 1];
			text += (i == 0 ? "" : ", ") + Json::String(keys[i].ToString()).ToText() + " : " + (value.IsNull() ? Json() : Json::String(value.ToString())).ToText();
		}
		return "{" + text + "}";
	};
	RunRows(input, result, body, false);
}

// lbx_populated(row, object), both of them columns: the row with the fields that the object has a key for.
static Bound Populated(FunctionBindExpressionInput &input) {
	auto &context = input.context;
	auto &row = *input.children[0];
	auto &object = *input.children[1];
	if (row.return_type.id() != LogicalTypeId::STRUCT) {
		Fail(failures::INVALID_OPTION, "42804", "the first argument must be a row\nNULL::name is a row of the table of that name.");
	}
	vector<Bound> fields;
	for (auto &field : StructType::GetChildTypes(row.return_type)) {
		auto ask = [&](const char *question) { return OwnCall(context, question, Arguments(object.Copy(), BoundText(field.first))); };
		bool is_json = field.second.IsJSONType() || field.second == JsonbType();
		auto given = is_json ? OwnCall(context, "lbx_json_value", Arguments(ask("`->"))) : ask("`->>");
		auto kept = EngineCall(context, "struct_extract", Arguments(row.Copy(), BoundText(field.first)));
		if (field.second.id() == LogicalTypeId::STRUCT) {
			auto is_object = EngineCall(context, "starts_with", Arguments(given->Copy(), BoundText("{")));
			auto inner = CastTo(context, OwnCall(context, "lbx_populated", Arguments(kept->Copy(), ask("`->"))), field.second);
			given = make_uniq<BoundCaseExpression>(std::move(is_object), std::move(inner), CastTo(context, std::move(given), field.second));
		}
		fields.push_back(make_uniq<BoundCaseExpression>(ask("`!"), CastTo(context, std::move(given), field.second), std::move(kept)));
		fields.back()->SetAlias(field.first);
	}
	return EngineCall(context, "struct_pack", std::move(fields));
}

void AddJsonRecords(Functions &functions) {
	for (idx_t count : {1, 2}) {
		functions.Add(ScalarFunction("lbx_json_object", vector<LogicalType>(count, LogicalType::LIST(TEXT)), LogicalType::JSON(), RunObject));
	}
	functions.Macro("jsonb_object(pairs) AS lbx_json_object(pairs)::jsonb, (keys, items) AS lbx_json_object(keys, items)::jsonb");
	functions.Add(
		Each("lbx_json_value", {LogicalType::JSON()}, LogicalType::JSON(), [](const Row &row) { return row.Text(0) == "null" ? std::optional<string>() : row.Copy(0); }));
	functions.Add(Planned("lbx_populated", 2, Populated));
	for (string type : {"json", "jsonb"}) {
		string query = "(base, j) AS TABLE SELECT unnest(lbx_populated(lbx_row, lbx_object)) FROM (SELECT base AS lbx_row, ";
		functions.Macro(type + "_populate_record" + query + "j::" + type + " AS lbx_object)");
		// As a value it is the row. Its arguments may be subqueries, which are not copied.
		functions.Macro(type + "_populate_record(base, j) AS (SELECT CASE WHEN lbx_object IS NULL THEN lbx_row ELSE lbx_populated(lbx_row, lbx_object) END " +
		                "FROM (SELECT base AS lbx_row, j::" + type + " AS lbx_object))");
		functions.Macro(type + "_populate_recordset(base, j) AS unnest((SELECT list(lbx_populated(lbx_row, lbx_object)) FROM (SELECT base AS lbx_row, unnest(lbx_" +
		                type + "_elements(j)) AS lbx_object)))");
		functions.Macro(type + "_populate_recordset" + query + "unnest(lbx_" + type + "_elements(j)) AS lbx_object)");
	}
}

} // namespace lbx
