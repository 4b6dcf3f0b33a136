// jsonb_path_… and the operators @? and @@, with (target, path [, variables [, silent]]).
#include "jsonpath.hpp"

namespace lbx {

using namespace duckdb;

using Items = vector<Json>;

static std::optional<Items> Tried(const Row &row, bool is_silent) {
	Json none;
	none.kind = Json::OBJECT;
	auto variables = row.Count() > 2 ? Json::Parse(row.Text(2)) : none;
	return JsonPath::Parse(row.Text(1)).Query(Json::Parse(row.Text(0)), variables, is_silent || (row.Count() > 3 && row.Get<bool>(3)));
}

static Items Queried(const Row &row, bool is_silent = false) {
	return Tried(row, is_silent).value_or(Items());
}

static std::optional<bool> Exists(const Row &row, bool is_silent) {
	auto items = Tried(row, is_silent);
	return items ? std::optional(!items->empty()) : std::nullopt;
}

static std::optional<bool> Matched(const Items &items, bool is_silent) {
	if (items.size() == 1 && (items[0].kind == Json::TRUE_ || items[0].kind == Json::FALSE_)) {
		return items[0].kind == Json::TRUE_;
	}
	if (!is_silent && !(items.size() == 1 && items[0].kind == Json::NONE)) {
		Fail(failures::INVALID_VALUE, "22038", "single boolean result is expected");
	}
	return std::nullopt;
}

static Value List(const Items &items) {
	vector<Value> values;
	for (auto &item : items) {
		values.emplace_back(item.ToText());
		values.back().Reinterpret(JsonbType());
	}
	return Value::LIST(JsonbType(), std::move(values));
}

void AddJsonPath(Functions &functions) {
	auto jsonb = JsonbType();
	auto boolean = LogicalType(LogicalType::BOOLEAN);
	for (string suffix : {"", "_tz"}) {
		for (idx_t count = 2; count <= 4; count++) {
			vector<LogicalType> arguments {jsonb, TEXT, jsonb, boolean};
			arguments.resize(count);
			functions.Add(Each(("jsonb_path_exists" + suffix).c_str(), arguments, boolean, [](const Row &row) { return Exists(row, false); }));
			functions.Add(Each(("jsonb_path_match" + suffix).c_str(), arguments, boolean, [](const Row &row) { return Matched(Queried(row), row.Count() > 3 && row.Get<bool>(3)); }));
			functions.Add(Each(("lbx_path_query" + suffix).c_str(), arguments, LogicalType::LIST(jsonb), [](const Row &row) { return List(Queried(row)); }));
			functions.Add(Each(("jsonb_path_query_first" + suffix).c_str(), arguments, jsonb, [](const Row &row) {
				auto items = Queried(row);
				return items.empty() ? std::optional<string>() : items[0].ToText();
			}));
			functions.Add(Each(("jsonb_path_query_array" + suffix).c_str(), arguments, jsonb, [](const Row &row) {
				Json array;
				array.kind = Json::ARRAY;
				array.items = Queried(row);
				return array.ToText();
			}));
		}
		auto query = "jsonb_path_query" + suffix;
		auto items = "lbx_path_query" + suffix + "(j, p, vars, silent)";
		auto rows = "unnest(" + items + ")";
		functions.Macro("lbx_path_items" + suffix + "(j, p, vars := '{}', silent := false) AS " + items);
		functions.Macro(query + "(j, p, vars := '{}', silent := false) AS " + rows);
		functions.Macro(query + "(j, p, vars := '{}', silent := false) AS TABLE SELECT " + rows + " AS " + query);
	}
	functions.Add(Each("lbx_jsonpath", {TEXT}, TEXT, [](const Row &row) { return JsonPath::Parse(row.Text(0)).Text(); }));
	functions.Add(Each("`@!", {jsonb, TEXT}, boolean, [](const Row &row) { return Exists(row, true); }));
	functions.Add(Each("@@", {jsonb, TEXT}, boolean, [](const Row &row) { return Matched(Queried(row, true), true); }));
}

} // namespace lbx
