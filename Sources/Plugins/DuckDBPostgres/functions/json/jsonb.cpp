// jsonb's operators and functions. Operators that DuckDB's grammar lacks are written behind a backtick (see dialect.cpp).
#include "json_scanner.hpp"

#include "duckdb/common/types/value.hpp"
#include "duckdb/function/cast/cast_function_set.hpp"
#include "duckdb/function/cast/default_casts.hpp"
#include "duckdb/catalog/catalog.hpp"
#include "duckdb/main/config.hpp"
#include "duckdb/parser/parsed_data/create_type_info.hpp"

namespace lbx {

using namespace duckdb;


// 1. Changes of a part

// What becomes of the place that a path names.
enum class Change { SET, SET_OR_ADD, INSERT_BEFORE, INSERT_AFTER, REMOVE };

using ChangePath = vector<std::optional<string>>;

// Of a value and a path, which keeps its NULLs.
template <class F>
static ScalarFunction WithPath(const char *name, vector<LogicalType> arguments, LogicalType type, F body) {
	auto run = [body](DataChunk &input, ExpressionState &, Vector &result) {
		auto change = [&](const Row &row) {
			auto steps = input.GetValue(1, row.row);
			ChangePath path;
			for (auto &step : ListValue::GetChildren(steps)) {
				path.push_back(step.IsNull() ? std::optional<string>() : StringValue::Get(step));
			}
			return body(row, path);
		};
		RunRows(input, result, change, false);
	};
	return ScalarFunction(name, std::move(arguments), std::move(type), run);
}

static void Apply(Json &json, const ChangePath &path, idx_t depth, const Json &value, Change change) {
	bool is_last = depth + 1 == path.size();
	if (!path[depth]) {
		Fail(failures::INVALID_VALUE, "22004", "path element at position " + std::to_string(depth + 1) + " is null");
	}
	auto &step = *path[depth];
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

static string Changed(std::string_view text, const ChangePath &path, const Json &value, Change change) {
	auto json = Json::Parse(text);
	if (json.kind < Json::ARRAY) {
		Fail(failures::INVALID_OPTION, "22023", change == Change::REMOVE ? "cannot delete path in scalar" : "cannot set path in scalar");
	}
	if (!path.empty()) {
		Apply(json, path, 0, value, change);
	}
	return json.ToText();
}

// SET j[a][b] = value: what is missing on the way is made, and an array is filled up with nulls.
static void Assign(Json &json, bool is_new, const vector<string> &path, idx_t depth, const Json &value) {
	static constexpr int64_t ELEMENTS_MAX = 1 << 20;
	if (depth == path.size()) {
		json = value;
		return;
	}
	auto &step = path[depth];
	auto index = IndexOf(step);
	json.kind = !is_new ? json.kind : index ? Json::ARRAY : Json::OBJECT;
	if (json.kind == Json::OBJECT) {
		auto known = json.Member(step);
		auto member = known ? *known : Json();
		Assign(member, !known, path, depth + 1, value);
		return json.Put(step, std::move(member));
	}
	int64_t count = json.items.size();
	auto place = index.value_or(0) + (index < 0 ? count : 0);
	if (json.kind != Json::ARRAY || !index || place < 0 || place > count + ELEMENTS_MAX) {
		Fail(failures::INVALID_OPTION, "22023", "path element at position " + std::to_string(depth + 1) + " names no place in the value: \"" + step + "\"");
	}
	json.items.resize(std::max(count, place + 1));
	Assign(json.items[place], place >= count, path, depth + 1, value);
}

// (jsonb, value, subscripts…)
static string Assigned(const Row &row) {
	Json::RequireDepth(row.Count() - 2);
	vector<string> path;
	for (idx_t i = 2; i < row.Count(); i++) {
		if (row.IsNull(i)) {
			Fail(failures::INVALID_VALUE, "22004", "jsonb subscript in assignment must not be null");
		}
		path.push_back(row.Copy(i));
	}
	auto json = row.IsNull(0) ? Json() : Json::Parse(row.Text(0));
	Assign(json, row.IsNull(0), path, 0, row.IsNull(1) ? Json() : Json::Parse(row.Text(1)));
	return json.ToText();
}

static string Without(std::string_view text, const vector<string> &keys) {
	auto json = Json::Parse(text);
	if (json.kind < Json::ARRAY) {
		Fail(failures::INVALID_OPTION, "22023", "cannot delete from scalar");
	}
	for (auto &key : keys) {
		json.Remove(key);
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
	Required(json, Json::ARRAY, "extract elements from");
	for (auto &shown : PartsOf(text, is_plain)) {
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
	Required(json, Json::OBJECT, "deconstruct");
	auto parts = PartsOf(text, is_plain);
	for (idx_t i = 0; i < json.keys.size(); i++) {
		auto &shown = parts.at(2 * i + 1);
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

// The other argument is parsed once if it is a constant. IS_TEXT: the document was not cast to jsonb (json_texts.cpp).
template <idx_t DOCUMENT, bool IS_TEXT = false>
static void RunContains(DataChunk &input, ExpressionState &state, Vector &result) {
	bool is_constant = input.data[1 - DOCUMENT].GetVectorType() == VectorType::CONSTANT_VECTOR;
	std::optional<Json> wanted;
	JsonContainment containment;
	auto contains = [&](const Row &row) {
		if (!wanted || !is_constant) {
			wanted = Json::Parse(row.Text(1 - DOCUMENT));
		}
		auto document = row.Text(DOCUMENT);
		if (IS_TEXT && !IsPlainJson(document)) {
			return containment.Contains(CanonicalJson(document), *wanted);
		}
		return (!IS_TEXT || HasStringsOf(document, *wanted)) && containment.Contains(document, *wanted);
	};
	RunRows(input, result, contains, false, &state);
}

// As a key of an object, as a string in an array, or as the string itself.
static bool HasKey(std::string_view json, std::string_view key) {
	auto is_key = [&](std::string_view part) { return part.substr(0, 1) == "\"" && IsStringOf(part, key); };
	bool is_object = json.substr(0, 1) == "{";
	if (!is_object && json.substr(0, 1) != "[") {
		return is_key(json);
	}
	bool is_found = false;
	idx_t place = 0;
	ForEachPart(json, [&](std::string_view part) { is_found |= (!is_object || place++ % 2 == 0) && is_key(part); });
	return is_found;
}

static void AddOperators(Functions &functions, const LogicalType &jsonb) {
	functions.Replace(ScalarFunction("@>", {jsonb, jsonb}, LogicalType::BOOLEAN, RunContains<0>));
	functions.Replace(ScalarFunction("<@", {jsonb, jsonb}, LogicalType::BOOLEAN, RunContains<1>));
	functions.Add(ScalarFunction("lbx_json_contains", {TEXT, jsonb}, LogicalType::BOOLEAN, RunContains<0, true>));
	functions.Add(Each("`!", {jsonb, TEXT}, LogicalType::BOOLEAN,
	                   [](const Row &row) { return HasKey(row.Text(0), row.Text(1)); }));
	for (bool wants_all : {false, true}) {
		functions.Add(WithList(wants_all ? "`!&" : "`!|", {jsonb, TEXTS}, LogicalType::BOOLEAN,
		                       [wants_all](const Row &row, const vector<string> &keys) {
								   for (auto &key : keys) {
									   if (HasKey(row.Text(0), key) != wants_all) {
										   return !wants_all;
									   }
								   }
								   return wants_all;
							   }));
	}
	functions.Replace(Each("-", {jsonb, TEXT}, jsonb, [](const Row &row) { return Without(row.Text(0), {row.Copy(1)}); }));
	functions.Replace(Each("-", {jsonb, LogicalType::INTEGER}, jsonb, [](const Row &row) {
		// The canonical text has no blank before its first bracket.
		if (row.Text(0).substr(0, 1) == "{") {
			Fail(failures::INVALID_OPTION, "22023", "cannot delete from object using integer index");
		}
		return Changed(row.Text(0), {std::to_string(row.Get<int32_t>(1))}, Json(), Change::REMOVE);
	}));
	functions.Replace(WithList("-", {jsonb, TEXTS}, jsonb, [](const Row &row, const vector<string> &keys) { return Without(row.Text(0), keys); }));
	functions.Add(WithPath("`~-", {jsonb, TEXTS}, jsonb, [](const Row &row, const ChangePath &path) {
		return Changed(row.Text(0), path, Json(), Change::REMOVE);
	}));
}

static void AddChanges(Functions &functions, const LogicalType &jsonb) {
	auto assigned = EachWithNull("lbx_jsonb_assigned", {jsonb, jsonb}, jsonb, Assigned);
	assigned.varargs = TEXT;
	functions.Add(assigned);
	functions.Macro("jsonb_set_lax(j, path, item, create_if_missing := true, null_value_treatment := 'use_json_null') AS CASE "
	                "WHEN item IS NOT NULL OR null_value_treatment = 'use_json_null' THEN jsonb_set(j, path, coalesce(item::jsonb, 'null'), create_if_missing) "
	                "WHEN null_value_treatment = 'delete_key' THEN jsonb_delete_path(j, path) WHEN null_value_treatment = 'return_target' THEN j::jsonb "
	                "ELSE error('LBX-2001/22004: JSON value must not be null') END");
	for (idx_t count : {3, 4}) {
		vector<LogicalType> arguments {jsonb, TEXTS, jsonb, LogicalType::BOOLEAN};
		arguments.resize(count);
		functions.Add(WithPath("jsonb_set", arguments, jsonb, [](const Row &row, const ChangePath &path) {
			bool adds = row.Count() < 4 || row.Get<bool>(3);
			return Changed(row.Text(0), path, Json::Parse(row.Text(2)), adds ? Change::SET_OR_ADD : Change::SET);
		}));
		functions.Add(WithPath("jsonb_insert", arguments, jsonb, [](const Row &row, const ChangePath &path) {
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
	// The operators by name, for drivers to which ? is a parameter.
	static const std::pair<string, string> operators[] = {{"exists", "`!"},    {"exists_any", "`!|"}, {"exists_all", "`!&"},  {"contains", "@>"},
	                                                      {"contained", "<@"}, {"delete", "-"},       {"delete_path", "`~-"}, {"concat", "||"}};
	for (auto &entry : operators) {
		functions.Macro("jsonb_" + entry.first + "(a, b) AS system.pg_catalog.\"" + entry.second + "\"(a::jsonb, b)");
	}
	AddQuestions(functions, "json", LogicalType::JSON());
	AddQuestions(functions, "jsonb", jsonb);
	functions.Add(Each("jsonb_pretty", {jsonb}, TEXT, [](const Row &row) { return Json::Parse(row.Text(0)).ToPretty(); }));
	functions.Add(Each("lbx_jsonb", {LogicalType::JSON()}, jsonb, [](const Row &row) { return CanonicalJson(row.Text(0), true); }));
}

// 4. Casts

static bool CastToJsonb(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	return CastEach<string_t, string_t>(source, result, count, parameters, [&](string_t value) {
		return StringVector::AddString(result, CanonicalJson(std::string_view(value.GetData(), value.GetSize())));
	});
}

namespace {

// A map or a struct becomes json first. DuckDB would take jsonb for any text, and write {key=value}.
struct CastThroughJson final : BoundCastData {
	explicit CastThroughJson(BoundCastInfo to_json) : to_json(std::move(to_json)) {}
	unique_ptr<BoundCastData> Copy() const override { return make_uniq<CastThroughJson>(to_json.Copy()); }

	static BoundCastInfo Bind(BindCastInput &input, const LogicalType &source, const LogicalType &) {
		auto to_json = input.GetCastFunction(source, LogicalType::JSON());
		return BoundCastInfo(Run, make_uniq<CastThroughJson>(std::move(to_json)), Start);
	}

	static unique_ptr<FunctionLocalState> Start(CastLocalStateParameters &parameters) {
		auto &inner = parameters.cast_data->Cast<CastThroughJson>().to_json;
		CastLocalStateParameters own(parameters, inner.cast_data.get());
		return inner.init_local_state ? inner.init_local_state(own) : nullptr;
	}

	static bool Run(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
		auto &inner = parameters.cast_data->Cast<CastThroughJson>().to_json;
		CastParameters own(parameters, inner.cast_data.get(), parameters.local_state);
		Vector json(LogicalType::JSON(), count);
		bool is_whole = inner.function(source, json, count, own);
		return CastToJsonb(json, result, count, parameters) && is_whole;
	}

	BoundCastInfo to_json;
};

} // namespace

void AddJsonbType(ClientContext &context, Catalog &catalog) {
	AddType(context, catalog, "jsonb", JsonbType());
	auto &casts = DBConfig::GetConfig(context).GetCastFunctions();
	auto jsonb = JsonbType();
	casts.RegisterCastFunction(TEXT, jsonb, BoundCastInfo(CastToJsonb), 20);
	casts.RegisterCastFunction(LogicalType::JSON(), jsonb, BoundCastInfo(CastToJsonb), 10);
	casts.RegisterCastFunction(LogicalType::MAP(LogicalType::ANY, LogicalType::ANY), jsonb, CastThroughJson::Bind);
	casts.RegisterCastFunction(LogicalType::STRUCT({{"any", LogicalType::ANY}}), jsonb, CastThroughJson::Bind);
	casts.RegisterCastFunction(jsonb, TEXT, BoundCastInfo(DefaultCasts::ReinterpretCast), 2);
	casts.RegisterCastFunction(jsonb, LogicalType::JSON(), BoundCastInfo(DefaultCasts::ReinterpretCast), 1);
}

} // namespace lbx
