// A path's canonical text: names in quotes, and brackets around each operation that does not bind tighter than what it stands in.
#include "jsonpath.hpp"

namespace lbx {

namespace {

struct PathOperator {
	const char *symbol;
	int strength;
};
constexpr int OF_OPERANDS = 6;

PathOperator OperatorOf(PathNode::Kind kind) {
	static const std::map<PathNode::Kind, PathOperator> all = {
		{PathNode::OR, {"||", 0}},      {PathNode::AND, {"&&", 1}},           {PathNode::EQUAL, {"==", 2}},
		{PathNode::UNEQUAL, {"!=", 2}}, {PathNode::LESS, {"<", 2}},           {PathNode::LESS_EQUAL, {"<=", 2}},
		{PathNode::GREATER, {">", 2}},  {PathNode::GREATER_EQUAL, {">=", 2}}, {PathNode::STARTS_WITH, {"starts with", 2}},
		{PathNode::ADD, {"+", 3}},      {PathNode::SUBTRACT, {"-", 3}},       {PathNode::MULTIPLY, {"*", 4}},
		{PathNode::DIVIDE, {"/", 4}},   {PathNode::MODULO, {"%", 4}},         {PathNode::PLUS, {"+", 5}},
		{PathNode::MINUS, {"-", 5}}};
	auto found = all.find(kind);
	return found == all.end() ? PathOperator{"", OF_OPERANDS} : found->second;
}

// A number with the signs before it; empty for all else.
string SignedNumber(const PathNode &node) {
	if (node.kind != PathNode::PLUS && node.kind != PathNode::MINUS) {
		return node.kind == PathNode::LITERAL && node.value.kind == Json::NUMBER ? node.value.text : string();
	}
	auto number = SignedNumber(*node.left);
	bool stays = node.kind == PathNode::PLUS || number.find_first_not_of("0.") == string::npos;
	return stays ? number : number[0] == '-' ? number.substr(1) : "-" + number;
}

// `around` is the strength of what it stands in; -1 inside brackets.
string PathText(const PathNode &node, int around = -1);

string StepText(const PathNode &node) {
	auto level = [](int64_t number) { return number < 0 ? string("last") : std::to_string(number); };
	switch (node.kind) {
	case PathNode::MEMBER:
		return "." + Json::String(node.text).ToText();
	case PathNode::ANY_MEMBER:
		return ".*";
	case PathNode::DEEP:
		return node.from == 0 && node.to < 0 ? ".**" : ".**{" + level(node.from) + (node.from == node.to ? "" : " to " + level(node.to)) + "}";
	case PathNode::ELEMENTS:
		return "[*]";
	case PathNode::METHOD:
		return "." + node.text + "(" + (node.value.kind == Json::STRING ? node.value.ToText() : "") + ")";
	case PathNode::FILTER:
		return "?(" + PathText(*node.right) + ")";
	default:
		string text;
		for (auto &[from, to] : node.subscripts) {
			text += (text.empty() ? "[" : ",") + PathText(*from) + (to ? " to " + PathText(*to) : "");
		}
		return text + "]";
	}
}

string OperationText(const PathNode &node) {
	auto [symbol, strength] = OperatorOf(node.kind);
	auto left = PathText(*node.left, strength);
	if (node.kind != PathNode::LIKE_REGEX) {
		return node.right ? left + " " + symbol + " " + PathText(*node.right, strength) : symbol + left;
	}
	auto &flags = node.flags;
	auto letters = string(flags.ignores_case, 'i') + string(flags.dot_all, 's') + string(flags.has_lines, 'm') + string(flags.is_literal, 'q');
	return left + " like_regex " + Json::String(node.text).ToText() + (letters.empty() ? "" : " flag \"" + letters + "\"");
}

string PathText(const PathNode &node, int around) {
	if (auto number = SignedNumber(node); !number.empty()) {
		return number;
	}
	if (node.kind >= PathNode::MEMBER && node.kind <= PathNode::FILTER) {
		bool is_bare = node.left->kind < PathNode::ADD && SignedNumber(*node.left).empty();
		return (is_bare ? PathText(*node.left) : "(" + PathText(*node.left) + ")") + StepText(node);
	}
	switch (node.kind) {
	case PathNode::ROOT:
		return "$";
	case PathNode::CURRENT:
		return "@";
	case PathNode::VARIABLE:
		return "$" + Json::String(node.text).ToText();
	case PathNode::LAST:
		return "last";
	case PathNode::LITERAL:
		return node.value.ToText();
	case PathNode::NOT:
		return "!(" + PathText(*node.left) + ")";
	case PathNode::EXISTS:
		return "exists (" + PathText(*node.left) + ")";
	case PathNode::IS_UNKNOWN:
		return "(" + PathText(*node.left) + ") is unknown";
	default:
		return OperatorOf(node.kind).strength <= around ? "(" + OperationText(node) + ")" : OperationText(node);
	}
}

} // namespace

string JsonPath::Text() const {
	return (is_strict ? "strict " : "") + PathText(*root, OF_OPERANDS);
}

} // namespace lbx
