// -> ->> #> #>>: the way to a part of a JSON text, without making values of what lies beside it. Parts are cut out as they
// stand, so those of a canonical text are canonical.
#include "json_text.hpp"

namespace lbx {

using namespace duckdb;

using Slice = std::optional<std::string_view>;

static Slice Member(std::string_view text, std::string_view key) {
	idx_t at = 0;
	SkipBlanks(text, at);
	Slice found;
	if (at >= text.size() || text[at] != '{') {
		return found;
	}
	at++;
	for (SkipBlanks(text, at); at < text.size() && text[at] == '"'; SkipBlanks(text, at)) {
		bool is_wanted = IsStringOf(TakeValue(text, at), key);
		SkipBlanks(text, at);
		at++; // the colon
		SkipBlanks(text, at);
		if (auto value = TakeValue(text, at); is_wanted) {
			found = value;
		}
		SkipBlanks(text, at);
		at++; // the comma
	}
	return found;
}

static Slice Element(std::string_view text, int64_t index) {
	idx_t at = 0;
	SkipBlanks(text, at);
	if (at >= text.size() || text[at] != '[') {
		return std::nullopt;
	}
	if (index < 0) {
		ForEachPart(text, [&](std::string_view) { index++; });
	}
	for (SkipBlanks(text, ++at); index >= 0 && at < text.size() && text[at] != ']'; SkipBlanks(text, at)) {
		if (auto element = TakeValue(text, at); index-- == 0) {
			return element;
		}
		SkipBlanks(text, at);
		at += at < text.size() && text[at] == ',';
	}
	return std::nullopt;
}

static Slice Step(std::string_view text, const string &step) {
	idx_t at = 0;
	SkipBlanks(text, at);
	if (at < text.size() && text[at] == '[') {
		auto index = IndexOf(step);
		return index ? Element(text, *index) : Slice();
	}
	return Member(text, step);
}

namespace {

// A value as ->> gives it: a string loses its quotes and escapes when it is stored.
struct PlainPart {
	std::string_view json;

	bool IsString() const { return json.size() >= 2 && json[0] == '"'; }
	string Copy() const { return IsString() ? Json::Parse(json).text : string(json); }
};

void Store(Vector &result, idx_t row, const PlainPart &part) {
	if (part.IsString() && HasEscapes(part.json)) {
		return lbx::Store(result, row, part.Copy());
	}
	lbx::Store(result, row, part.IsString() ? part.json.substr(1, part.json.size() - 2) : part.json);
}

} // namespace

static std::optional<PlainPart> Plain(const Slice &part) {
	return !part || *part == "null" ? std::nullopt : std::optional(PlainPart{*part});
}

vector<std::optional<string>> PartsOf(std::string_view text, bool is_plain) {
	vector<std::optional<string>> parts;
	ForEachPart(text, [&](std::string_view part) {
		auto plain = Plain(part);
		parts.push_back(!is_plain ? string(part) : plain ? plain->Copy() : std::optional<string>());
	});
	return parts;
}

static Slice AtPath(const Row &row, const Value &path) {
	Slice part = row.Text(0);
	for (auto &step : ListValue::GetChildren(path)) {
		part = part && !step.IsNull() ? Step(*part, StringValue::Get(step)) : Slice();
	}
	return part;
}

// A path that is a text, or a parameter of no type, is read as an array.
static unique_ptr<FunctionData> BindPath(ClientContext &, ScalarFunction &function, vector<unique_ptr<Expression>> &) {
	function.arguments[1] = LogicalType::LIST(TEXT);
	return nullptr;
}

template <class F>
static ScalarFunction ByPath(const char *name, const LogicalType &type, const LogicalType &result_type, F finish) {
	auto run = [finish](DataChunk &input, ExpressionState &, Vector &result) {
		auto &paths = input.data[1];
		std::optional<Value> path;
		auto find = [&](const Row &row) {
			if (!path || paths.GetVectorType() != VectorType::CONSTANT_VECTOR) {
				path = paths.GetValue(row.row);
			}
			return finish(AtPath(row, *path));
		};
		RunRows(input, result, find, false);
	};
	return ScalarFunction(name, {type, LogicalType::ANY}, result_type, run, BindPath);
}

void AddJsonPaths(Functions &functions) {
	for (auto &type : {LogicalType(LogicalType::JSON()), JsonbType()}) {
		// A scalar of jsonb is its own first and last element.
		auto element = [is_jsonb = type == JsonbType()](const Row &row) {
			auto index = row.Get<int32_t>(1);
			return is_jsonb && (index == 0 || index == -1) && !strchr("[{", row.Text(0)[0]) ? row.Text(0) : Element(row.Text(0), index);
		};
		functions.Add(Each("`->", {type, TEXT}, type, [](const Row &row) { return Member(row.Text(0), row.Text(1)); }));
		functions.Add(
			Each("`->", {type, LogicalType::INTEGER}, type, [element](const Row &row) { return element(row); }));
		functions.Add(Each("`->>", {type, TEXT}, TEXT, [](const Row &row) { return Plain(Member(row.Text(0), row.Text(1))); }));
		functions.Add(Each("`->>", {type, LogicalType::INTEGER}, TEXT, [element](const Row &row) { return Plain(element(row)); }));
		functions.Add(ByPath("`~>", type, type, [](const Slice &part) { return part; }));
		functions.Add(ByPath("`~>>", type, TEXT, Plain));
	}
	for (string prefix : {"json", "jsonb"}) {
		auto type = prefix == "json" ? LogicalType(LogicalType::JSON()) : JsonbType();
		auto along = [](const Row &row) {
			Slice part = row.Text(0);
			for (idx_t i = 1; i < row.Count() && part; i++) {
				part = Step(*part, row.Copy(i));
			}
			return part;
		};
		functions.Add(Each(("lbx_" + prefix + "_part").c_str(), {type, TEXT}, type,
		                   [](const Row &row) { return Step(row.Text(0), row.Copy(1)); }));
		auto part =
			Each((prefix + "_extract_path").c_str(), {type}, type, [along](const Row &row) { return along(row); });
		part.varargs = TEXT;
		functions.Add(part);
		auto text = Each((prefix + "_extract_path_text").c_str(), {type}, TEXT, [along](const Row &row) { return Plain(along(row)); });
		text.varargs = TEXT;
		functions.Add(text);
	}
}

} // namespace lbx
