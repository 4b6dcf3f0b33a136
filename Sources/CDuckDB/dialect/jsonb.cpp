// jsonb's operators and functions. Operators that DuckDB's grammar lacks are written behind a backtick (see dialect.cpp).
#include "json.hpp"

#include "duckdb/common/types/value.hpp"
#include "duckdb/function/cast/cast_function_set.hpp"
#include "duckdb/function/cast/default_casts.hpp"
#include "duckdb/catalog/catalog.hpp"
#include "duckdb/main/config.hpp"
#include "duckdb/parser/parsed_data/create_type_info.hpp"

namespace lbx {

using namespace duckdb;

static const LogicalType TEXTS = LogicalType::LIST(LogicalType::VARCHAR);

static vector<string> TextsOf(const Value &list) {
	vector<string> texts;
	for (auto &item : ListValue::GetChildren(list)) {
		if (!item.IsNull()) {
			texts.push_back(StringValue::Get(item));
		}
	}
	return texts;
}

// 1. Changes of a part

// What becomes of the place that a path names.
enum class Change { SET, SET_OR_ADD, INSERT_BEFORE, INSERT_AFTER, REMOVE };

static void Apply(Json &json, const vector<string> &path, idx_t depth, const Json &value, Change change) {
	bool is_last = depth + 1 == path.size();
	auto &step = path[depth];
	if (json.kind == Json::OBJECT) {
		auto known = const_cast<Json *>(json.Member(step));
		if (!is_last) {
			if (known) {
				Apply(*known, path, depth + 1, value, change);
			}
		} else if (change == Change::REMOVE) {
			json.Remove(step);
		} else if (change == Change::INSERT_BEFORE || change == Change::INSERT_AFTER) {
			if (known) {
				Fail(failures::INVALID_OPTION, "22023", "cannot replace existing key");
			}
			json.Put(step, value);
		} else if (known || change == Change::SET_OR_ADD) {
			json.Put(step, value);
		}
		return;
	}
	if (json.kind != Json::ARRAY) {
		return;
	}
	auto index = IndexOf(step);
	if (!index) {
		Fail(failures::INVALID_VALUE, "22P02", "path element at position " + std::to_string(depth + 1) + " is not an integer: \"" + step + "\"");
	}
	int64_t count = json.items.size();
	int64_t place = *index < 0 ? *index + count : *index;
	bool is_inside = place >= 0 && place < count;
	if (!is_last) {
		if (is_inside) {
			Apply(json.items[place], path, depth + 1, value, change);
		}
	} else if (change == Change::REMOVE) {
		if (is_inside) {
			json.items.erase(json.items.begin() + place);
		}
	} else if (change == Change::SET || (change == Change::SET_OR_ADD && is_inside)) {
		if (is_inside) {
			json.items[place] = value;
		}
	} else {
		place = std::max<int64_t>(std::min(place + (change == Change::INSERT_AFTER && is_inside), count), 0);
		json.items.insert(json.items.begin() + place, value);
	}
}

static string Changed(std::string_view text, const vector<string> &path, const Json &value, Change change) {
	auto json = Json::Parse(text);
	if (json.kind < Json::ARRAY) {
		Fail(failures::INVALID_OPTION, "22023", change == Change::REMOVE ? "cannot delete path in scalar" : "cannot set path in scalar");
	}
	if (!path.empty()) {
		Apply(json, path, 0, value, change);
	}
	return json.ToText();
}

string JoinedJson(std::string_view left, std::string_view right) {
	auto a = Json::Parse(left);
	auto b = Json::Parse(right);
	if (a.kind == Json::OBJECT && b.kind == Json::OBJECT) {
		for (idx_t i = 0; i < b.keys.size(); i++) {
			a.Put(b.keys[i], b.items[i]);
		}
		return a.ToText();
	}
	Json whole;
	whole.kind = Json::ARRAY;
	for (auto part : {&a, &b}) {
		if (part->kind == Json::ARRAY) {
			whole.items.insert(whole.items.end(), part->items.begin(), part->items.end());
		} else {
			whole.items.push_back(*part);
		}
	}
	return whole.ToText();
}

// 2. Parts as rows

static const Json &Required(const Json &json, Json::Kind kind, const char *function) {
	if (json.kind != kind) {
		auto other = json.kind == Json::ARRAY ? "an array" : json.kind == Json::OBJECT ? "an object" : "a scalar";
		Fail(failures::INVALID_OPTION, "22023", string("cannot ") + function + " " + other);
	}
	return json;
}

static Value Elements(std::string_view text, const LogicalType &type, bool is_plain) {
	auto json = Json::Parse(text);
	vector<Value> items;
	for (auto &item : Required(json, Json::ARRAY, "extract elements from").items) {
		auto shown = is_plain ? item.ToPlain() : item.ToText(type == JsonbType());
		items.push_back(shown ? Value(*shown).DefaultCastAs(TEXT) : Value(TEXT));
		items.back().Reinterpret(is_plain ? TEXT : type);
	}
	return Value::LIST(is_plain ? TEXT : type, std::move(items));
}

static LogicalType PairType(const LogicalType &value) {
	return LogicalType::STRUCT({{"key", TEXT}, {"value", value}});
}

static Value Pairs(std::string_view text, const LogicalType &type, bool is_plain) {
	auto json = Json::Parse(text);
	vector<Value> items;
	auto value_type = is_plain ? TEXT : type;
	for (idx_t i = 0; i < Required(json, Json::OBJECT, "deconstruct").keys.size(); i++) {
		auto shown = is_plain ? json.items[i].ToPlain() : json.items[i].ToText();
		auto value = shown ? Value(*shown) : Value(TEXT);
		value.Reinterpret(value_type);
		items.push_back(Value::STRUCT({{"key", Value(json.keys[i])}, {"value", value}}));
	}
	return Value::LIST(PairType(value_type), std::move(items));
}

static Value Keys(std::string_view text) {
	auto json = Json::Parse(text);
	vector<std::optional<string>> keys;
	for (auto &key : Required(json, Json::OBJECT, "call json_object_keys on").keys) {
		keys.emplace_back(key);
	}
	return TextList(keys);
}

static void StripNulls(Json &json) {
	for (idx_t i = json.items.size(); i-- > 0;) {
		if (json.kind == Json::OBJECT && json.items[i].kind == Json::NONE) {
			json.items.erase(json.items.begin() + i);
			json.keys.erase(json.keys.begin() + i);
		} else {
			StripNulls(json.items[i]);
		}
	}
}

// 3. Registration

// Of a list beside JSON: lists are read as values.
template <class F>
static ScalarFunction WithList(const char *name, vector<LogicalType> arguments, LogicalType type, F body) {
	return ScalarFunction(name, std::move(arguments), std::move(type), [body](DataChunk &input, ExpressionState &, Vector &result) {
		auto &lists = input.data[1];
		RunRows(input, result, [&](const Row &row) { return body(row, TextsOf(lists.GetValue(row.row))); }, false);
	});
}

static void AddOperators(Functions &functions, const LogicalType &jsonb) {
	functions.Replace(Each("@>", {jsonb, jsonb}, LogicalType::BOOLEAN, [](const Row &row) { return Json::Parse(row.Text(0)).Contains(Json::Parse(row.Text(1))); }));
	functions.Replace(Each("<@", {jsonb, jsonb}, LogicalType::BOOLEAN, [](const Row &row) { return Json::Parse(row.Text(1)).Contains(Json::Parse(row.Text(0))); }));
	auto has = [](const Json &json, const string &key) {
		if (json.kind == Json::ARRAY) {
			return json.Contains(Json::String(key));
		}
		return json.Member(key) != nullptr || (json.kind == Json::STRING && json.text == key);
	};
	functions.Add(Each("`!", {jsonb, TEXT}, LogicalType::BOOLEAN, [has](const Row &row) { return has(Json::Parse(row.Text(0)), row.Copy(1)); }));
	for (bool wants_all : {false, true}) {
		functions.Add(WithList(wants_all ? "`!&" : "`!|", {jsonb, TEXTS}, LogicalType::BOOLEAN, [has, wants_all](const Row &row, const vector<string> &keys) {
			auto json = Json::Parse(row.Text(0));
			for (auto &key : keys) {
				if (has(json, key) != wants_all) {
					return !wants_all;
				}
			}
			return wants_all;
		}));
	}
	functions.Replace(Each("-", {jsonb, TEXT}, jsonb, [](const Row &row) {
		auto json = Json::Parse(row.Text(0));
		json.Remove(row.Copy(1));
		return json.ToText();
	}));
	functions.Replace(Each("-", {jsonb, LogicalType::INTEGER}, jsonb, [](const Row &row) {
		return Changed(row.Text(0), {std::to_string(row.Get<int32_t>(1))}, Json(), Change::REMOVE);
	}));
	functions.Replace(WithList("-", {jsonb, TEXTS}, jsonb, [](const Row &row, const vector<string> &keys) {
		auto json = Json::Parse(row.Text(0));
		for (auto &key : keys) {
			json.Remove(key);
		}
		return json.ToText();
	}));
	functions.Add(WithList("`~-", {jsonb, TEXTS}, jsonb, [](const Row &row, const vector<string> &path) {
		return Changed(row.Text(0), path, Json(), Change::REMOVE);
	}));
}

static void AddChanges(Functions &functions, const LogicalType &jsonb) {
	for (idx_t count : {3, 4}) {
		vector<LogicalType> arguments {jsonb, TEXTS, jsonb, LogicalType::BOOLEAN};
		arguments.resize(count);
		functions.Add(WithList("jsonb_set", arguments, jsonb, [](const Row &row, const vector<string> &path) {
			bool adds = row.Count() < 4 || row.Get<bool>(3);
			return Changed(row.Text(0), path, Json::Parse(row.Text(2)), adds ? Change::SET_OR_ADD : Change::SET);
		}));
		functions.Add(WithList("jsonb_insert", arguments, jsonb, [](const Row &row, const vector<string> &path) {
			bool is_after = row.Count() > 3 && row.Get<bool>(3);
			return Changed(row.Text(0), path, Json::Parse(row.Text(2)), is_after ? Change::INSERT_AFTER : Change::INSERT_BEFORE);
		}));
	}
}

static void AddQuestions(Functions &functions, const string &prefix, const LogicalType &type) {
	auto name = [&](const char *rest) { return prefix + rest; };
	functions.Add(Each(name("_typeof").c_str(), {type}, TEXT, [](const Row &row) { return string(Json::Parse(row.Text(0)).TypeName()); }));
	functions.Add(Each(name("_array_length").c_str(), {type}, LogicalType::INTEGER, [](const Row &row) {
		auto json = Json::Parse(row.Text(0));
		return static_cast<int32_t>(Required(json, Json::ARRAY, "get array length of").items.size());
	}));
	bool is_canonical = prefix == "jsonb";
	functions.Add(Each(name("_strip_nulls").c_str(), {type}, type, [is_canonical](const Row &row) {
		auto json = Json::Parse(row.Text(0));
		StripNulls(json);
		return json.ToText(is_canonical);
	}));
	functions.Add(Each(("lbx_" + prefix + "_elements").c_str(), {type}, LogicalType::LIST(type), [type](const Row &row) { return Elements(row.Text(0), type, false); }));
	functions.Add(Each(("lbx_" + prefix + "_texts").c_str(), {type}, TEXTS, [type](const Row &row) { return Elements(row.Text(0), type, true); }));
	functions.Add(Each(("lbx_" + prefix + "_pairs").c_str(), {type}, LogicalType::LIST(PairType(type)), [type](const Row &row) { return Pairs(row.Text(0), type, false); }));
	functions.Add(Each(("lbx_" + prefix + "_text_pairs").c_str(), {type}, LogicalType::LIST(PairType(TEXT)), [type](const Row &row) { return Pairs(row.Text(0), type, true); }));
	functions.Add(Each(("lbx_" + prefix + "_keys").c_str(), {type}, TEXTS, [](const Row &row) { return Keys(row.Text(0)); }));
	// In a select list, and in FROM.
	for (auto &set : {std::make_pair("_array_elements", "_elements"), std::make_pair("_array_elements_text", "_texts"), std::make_pair("_object_keys", "_keys")}) {
		string list = "unnest(lbx_" + prefix + set.second + "(j))";
		functions.Macro((prefix + set.first + "(j) AS " + list).c_str());
		auto column = string(set.second) == "_keys" ? prefix + set.first : "value";
		functions.Macro((prefix + set.first + "(j) AS TABLE SELECT " + list + " AS " + column).c_str());
	}
	for (auto &set : {std::make_pair("_each", "_pairs"), std::make_pair("_each_text", "_text_pairs")}) {
		string list = "unnest(lbx_" + prefix + set.second + "(j))";
		functions.Macro((prefix + set.first + "(j) AS " + list).c_str());
		functions.Macro((prefix + set.first + "(j) AS TABLE SELECT pair.key, pair.value FROM (SELECT " + list + " AS pair)").c_str());
	}
}

void AddJsonb(Functions &functions) {
	auto jsonb = JsonbType();
	AddOperators(functions, jsonb);
	AddChanges(functions, jsonb);
	AddQuestions(functions, "json", LogicalType::JSON());
	AddQuestions(functions, "jsonb", jsonb);
	functions.Add(Each("jsonb_pretty", {jsonb}, TEXT, [](const Row &row) { return Json::Parse(row.Text(0)).ToPretty(); }));
	functions.Add(Each("lbx_jsonb", {LogicalType::JSON()}, jsonb, [](const Row &row) { return CanonicalJson(row.Text(0), true); }));
}

// 4. Casts

static bool CastToJsonb(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	bool all_well = true;
	UnaryExecutor::ExecuteWithNulls<string_t, string_t>(source, result, count, [&](string_t value, ValidityMask &mask, idx_t row) {
		try {
			return StringVector::AddString(result, CanonicalJson(std::string_view(value.GetData(), value.GetSize())));
		} catch (const std::exception &error) {
			if (!parameters.error_message) {
				throw;
			}
			*parameters.error_message = ErrorData(error).RawMessage();
			all_well = false;
			mask.SetInvalid(row);
			return string_t();
		}
	});
	return all_well;
}

void AddJsonbType(ClientContext &context, Catalog &catalog) {
	AddType(context, catalog, "jsonb", JsonbType());
	auto &casts = DBConfig::GetConfig(context).GetCastFunctions();
	auto jsonb = JsonbType();
	casts.RegisterCastFunction(TEXT, jsonb, BoundCastInfo(CastToJsonb), 20);
	casts.RegisterCastFunction(LogicalType::JSON(), jsonb, BoundCastInfo(CastToJsonb), 10);
	casts.RegisterCastFunction(jsonb, TEXT, BoundCastInfo(DefaultCasts::ReinterpretCast), 2);
	casts.RegisterCastFunction(jsonb, LogicalType::JSON(), BoundCastInfo(DefaultCasts::ReinterpretCast), 1);
}

} // namespace lbx
