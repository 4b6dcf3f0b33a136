#include "shared_paths.hpp"
#include "json_scanner.hpp"

#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"

namespace lbx {

using namespace duckdb;

namespace {

struct PathCall {
	vector<string> keys;
	bool is_text;
};

// The operators and functions of json_path.cpp. `#>` and json_extract_path read a step of digits as a place in an
// array.
std::optional<PathCall> PathCallOf(const Expression &expression) {
	static const std::unordered_map<string, bool> gives_text{
		{"`->", false}, {"`~>", false}, {"json_extract_path", false},     {"jsonb_extract_path", false},
		{"`->>", true}, {"`~>>", true}, {"json_extract_path_text", true}, {"jsonb_extract_path_text", true}};
	if (expression.GetExpressionClass() != ExpressionClass::BOUND_FUNCTION) {
		return std::nullopt;
	}
	auto &call = expression.Cast<BoundFunctionExpression>();
	auto known = gives_text.find(call.function.name);
	if (known == gives_text.end() || call.function.schema_name != "pg_catalog") {
		return std::nullopt;
	}
	// hstore has these operators too.
	if (auto &type = call.children[0]->return_type; !type.IsJSONType() && type != JsonbType()) {
		return std::nullopt;
	}
	PathCall path{{}, known->second};
	bool takes_places = !StringUtil::StartsWith(known->first, "`->");
	for (idx_t i = 1; i < call.children.size(); i++) {
		if (call.children[i]->GetExpressionClass() != ExpressionClass::BOUND_CONSTANT) {
			return std::nullopt;
		}
		auto &value = call.children[i]->Cast<BoundConstantExpression>().value;
		bool is_list = value.type().id() == LogicalTypeId::LIST && !value.IsNull();
		for (auto &step : is_list ? ListValue::GetChildren(value) : vector<Value>{value}) {
			if (step.IsNull() || step.type().id() != LogicalTypeId::VARCHAR ||
			    (takes_places && IndexOf(StringValue::Get(step)))) {
				return std::nullopt;
			}
			path.keys.push_back(StringValue::Get(step));
		}
	}
	return path.keys.empty() ? std::nullopt : std::optional(path);
}

// Whether jsonb writes this value as it stands. Most strings, numbers and words are.
bool IsCanonicalScalar(std::string_view value) {
	if (value[0] == '"') {
		return !HasEscapes(value);
	}
	return std::isdigit(value[0]) ? value.find_first_of("eE") == string::npos : std::isalpha(value[0]);
}

} // namespace

std::optional<JsonKeyPath> JsonKeyPath::Of(const Expression &expression) {
	auto call = PathCallOf(expression);
	if (!call) {
		return std::nullopt;
	}
	JsonKeyPath path{&expression, {}, call->is_text};
	do {
		path.keys.insert(path.keys.begin(), call->keys.begin(), call->keys.end());
		path.document = path.document->Cast<BoundFunctionExpression>().children[0].get();
	} while ((call = PathCallOf(*path.document)) && !call->is_text);
	if (path.document->GetExpressionClass() == ExpressionClass::BOUND_CAST) {
		auto &cast = path.document->Cast<BoundCastExpression>();
		path.is_cast_to_jsonb = cast.return_type == JsonbType();
		path.has_cast = true;
		path.document = cast.child.get();
	}
	auto &type = path.document->return_type;
	return type == TEXT || type.IsJSONType() || type == JsonbType() ? std::optional(path) : std::nullopt;
}

void VisitJsonPaths(Bound &expression, const std::function<void(Bound &, const JsonKeyPath &)> &visit) {
	auto path = JsonKeyPath::Of(*expression);
	auto kind = path ? path->document->GetExpressionClass() : ExpressionClass::INVALID;
	if (kind == ExpressionClass::BOUND_COLUMN_REF || kind == ExpressionClass::BOUND_REF) {
		return visit(expression, *path);
	}
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { VisitJsonPaths(child, visit); });
}

uint32_t JsonPaths::Add(const JsonKeyPath &path) {
	mentions++;
	has_cast |= path.has_cast;
	for (uint32_t number = 0; number < paths.size(); number++) {
		auto &known = paths[number];
		if (known.keys == path.keys && known.is_text == path.is_text &&
		    known.is_cast_to_jsonb == path.is_cast_to_jsonb) {
			return number;
		}
	}
	uint32_t number = paths.size(), node = 0;
	paths.emplace_back(path).document = nullptr;
	for (auto &key : path.keys) {
		nodes[node].below.push_back(number);
		auto &children = nodes[node].children;
		auto child = std::find_if(children.begin(), children.end(), [&](auto own) { return nodes[own].key == key; });
		if (child != children.end()) {
			node = *child;
		} else {
			node = children.emplace_back(nodes.size());
			nodes.push_back({key});
		}
	}
	nodes[node].ending.push_back(number);
	return number;
}

string JsonPaths::Description() const {
	string text;
	for (auto &path : paths) {
		text += text.empty() ? "" : ", ";
		text += path.is_cast_to_jsonb ? "jsonb" : "json";
		for (auto &key : path.keys) {
			text += (path.is_text && &key == &path.keys.back() ? "->>" : "->") + Value(key).ToSQLString();
		}
	}
	return text;
}

class JsonPaths::Scanner : JsonScanner<false> {
public:
	Scanner(std::string_view text, const vector<Node> &nodes, Found &found)
		: JsonScanner(text), nodes(nodes), found(found) {}

	bool Run() { return Visit(nodes[0], 0) && Next() == 0 && at == end; }

private:
	bool Visit(const Node &node, int depth) {
		// Of equal keys the last counts.
		for (auto number : node.below) {
			found.values[number].reset();
		}
		bool has_members = Next() == '{' && !node.children.empty();
		auto begin = at;
		if (!(has_members ? Members(node, depth + 1) : Value(depth))) {
			return false;
		}
		for (auto number : node.ending) {
			found.values[number] = std::string_view(begin, at - begin);
		}
		return true;
	}

	bool Members(const Node &node, int depth) {
		at++;
		if (Take('}')) {
			return true;
		}
		do {
			if (depth > DEPTH_MAX || Next() != '"') {
				return false;
			}
			auto begin = ++at;
			SkipPlainBytes();
			std::string_view key(begin, at - begin);
			// A key with an escape could be any.
			if (Peek() != '"' || (at++, !Take(':'))) {
				return false;
			}
			auto child = std::find_if(node.children.begin(), node.children.end(),
			                          [&](auto own) { return nodes.data()[own].key == key; });
			if (!(child == node.children.end() ? Value(depth) : Visit(nodes.data()[*child], depth))) {
				return false;
			}
		} while (Take(','));
		return Take('}');
	}

	const vector<Node> &nodes;
	Found &found;
};

bool JsonPaths::Find(std::string_view document, Found &found) const {
	found.values.resize(paths.size());
	found.texts.resize(paths.size());
	if (document.size() > JsonScanner<false>::BYTES_MAX || !Scanner(document, nodes, found).Run()) {
		return false;
	}
	for (idx_t number = 0; number < paths.size(); number++) {
		auto &path = paths.data()[number];
		auto &value = found.values[number];
		auto &text = found.texts[number];
		if (!value) {
			continue;
		}
		if (path.is_text && value->front() == '"') {
			value = HasEscapes(*value) ? std::string_view(text = Json::Parse(*value).text)
			                           : value->substr(1, value->size() - 2);
		} else if (path.is_text && value->front() == 'n') {
			value.reset();
		} else if (path.is_cast_to_jsonb && !IsCanonicalScalar(*value)) {
			value = text = CanonicalJson(*value);
		}
	}
	return true;
}

} // namespace lbx
