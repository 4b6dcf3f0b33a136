// -> ->> #> #>>: the way to a part of a JSON text, without making values of what lies beside it. Parts are cut out as they
// stand, so those of a canonical text are canonical.
#include "json.hpp"

namespace lbx {

using namespace duckdb;

using Slice = std::optional<std::string_view>;

static void SkipBlanks(std::string_view text, idx_t &at) {
	while (at < text.size() && (text[at] == ' ' || text[at] == '\n' || text[at] == '\t' || text[at] == '\r')) {
		at++;
	}
}

// Behind the value, or the string, that begins at `at`. The text is known to be JSON.
static void SkipValue(std::string_view text, idx_t &at) {
	idx_t depth = 0;
	do {
		auto letter = text[at++];
		if (letter == '"') {
			while (at < text.size() && text[at] != '"') {
				at += text[at] == '\\' ? 2 : 1;
			}
			at++;
		} else if (letter == '{' || letter == '[') {
			depth++;
		} else if (letter == '}' || letter == ']') {
			depth--;
		} else if (depth == 0) {
			while (at < text.size() && !strchr(",]} \n\t\r", text[at])) {
				at++;
			}
		}
	} while (depth > 0 && at < text.size());
}

static bool IsKey(std::string_view quoted, std::string_view key) {
	auto inside = quoted.substr(1, quoted.size() - 2);
	return inside.find('\\') == std::string_view::npos ? inside == key : Json::Parse(quoted).text == key;
}

static Slice Member(std::string_view text, std::string_view key) {
	idx_t at = 0;
	SkipBlanks(text, at);
	Slice found;
	if (at >= text.size() || text[at] != '{') {
		return found;
	}
	at++;
	for (SkipBlanks(text, at); at < text.size() && text[at] == '"'; SkipBlanks(text, at)) {
		auto begin = at;
		SkipValue(text, at);
		bool is_wanted = IsKey(text.substr(begin, at - begin), key);
		SkipBlanks(text, at);
		at++; // the colon
		SkipBlanks(text, at);
		begin = at;
		SkipValue(text, at);
		if (is_wanted) {
			found = text.substr(begin, at - begin);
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
	vector<std::string_view> items;
	at++;
	for (SkipBlanks(text, at); at < text.size() && text[at] != ']'; SkipBlanks(text, at)) {
		auto begin = at;
		SkipValue(text, at);
		if (index >= 0 && static_cast<int64_t>(items.size()) == index) {
			return text.substr(begin, at - begin);
		}
		items.push_back(text.substr(begin, at - begin));
		SkipBlanks(text, at);
		at += at < text.size() && text[at] == ',';
	}
	index += items.size();
	return index >= 0 && index < static_cast<int64_t>(items.size()) ? items[index] : Slice();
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

static std::optional<string> Copied(const Slice &part) {
	return part ? std::optional<string>(string(*part)) : std::nullopt;
}

static std::optional<string> Plain(const Slice &part) {
	if (!part || *part == "null") {
		return std::nullopt;
	}
	return (*part)[0] == '"' ? Json::Parse(*part).text : string(*part);
}

vector<std::optional<string>> PartsOf(std::string_view text, bool is_plain) {
	vector<std::optional<string>> parts;
	idx_t at = text.find_first_of("[{") + 1;
	for (SkipBlanks(text, at); at < text.size() && !strchr("]}", text[at]); SkipBlanks(text, at)) {
		auto begin = at;
		SkipValue(text, at);
		parts.push_back((is_plain ? Plain : Copied)(text.substr(begin, at - begin)));
		SkipBlanks(text, at);
		at++; // a comma, a colon or the end
	}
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
		RunRows(input, result, [&](const Row &row) { return finish(AtPath(row, paths.GetValue(row.row))); }, false);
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
		functions.Add(Each("`->", {type, TEXT}, type, [](const Row &row) { return Copied(Member(row.Text(0), row.Text(1))); }));
		functions.Add(Each("`->", {type, LogicalType::INTEGER}, type, [element](const Row &row) { return Copied(element(row)); }));
		functions.Add(Each("`->>", {type, TEXT}, TEXT, [](const Row &row) { return Plain(Member(row.Text(0), row.Text(1))); }));
		functions.Add(Each("`->>", {type, LogicalType::INTEGER}, TEXT, [element](const Row &row) { return Plain(element(row)); }));
		functions.Add(ByPath("`~>", type, type, Copied));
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
		functions.Add(Each(("lbx_" + prefix + "_part").c_str(), {type, TEXT}, type, [](const Row &row) { return Copied(Step(row.Text(0), row.Copy(1))); }));
		auto part = Each((prefix + "_extract_path").c_str(), {type}, type, [along](const Row &row) { return Copied(along(row)); });
		part.varargs = TEXT;
		functions.Add(part);
		auto text = Each((prefix + "_extract_path_text").c_str(), {type}, TEXT, [along](const Row &row) { return Plain(along(row)); });
		text.varargs = TEXT;
		functions.Add(text);
	}
}

} // namespace lbx
