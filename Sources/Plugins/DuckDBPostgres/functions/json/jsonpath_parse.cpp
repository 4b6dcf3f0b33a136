// Recursive descent over the text of a path; from the weakest operator, ||, to steps.
#include "jsonpath.hpp"

namespace lbx {

using namespace duckdb;

namespace {

using Node = std::shared_ptr<PathNode>;

class PathParser {
public:
	explicit PathParser(std::string_view text) : text(text) {
	}

	JsonPath Whole() {
		JsonPath path;
		path.is_strict = TakeWord("strict");
		if (!path.is_strict) {
			TakeWord("lax");
		}
		path.root = Either();
		SkipBlanks();
		if (at < text.size()) {
			Invalid();
		}
		return path;
	}

private:
	static constexpr idx_t DEPTH_MAX = 200;
	static constexpr idx_t HEIGHT_MAX = 1000;

	[[noreturn]] void Invalid() {
		SkipBlanks();
		auto rest = string(text.substr(std::min(at, text.size())));
		Fail("LBX-1001", "42601", "syntax error" + (rest.empty() ? " at end of" : " at or near \"" + rest.substr(0, 20) + "\" of") + " jsonpath input\nA path looks like $.a[*] ? (@.b > 1).");
	}

	void SkipBlanks() {
		while (at < text.size() && std::isspace(static_cast<unsigned char>(text[at]))) {
			at++;
		}
	}

	bool Take(std::string_view symbol) {
		SkipBlanks();
		if (text.substr(at, symbol.size()) != symbol) {
			return false;
		}
		at += symbol.size();
		return true;
	}

	void Expect(std::string_view symbol) {
		if (!Take(symbol)) {
			Invalid();
		}
	}

	static bool IsNameLetter(char letter) {
		return std::isalnum(static_cast<unsigned char>(letter)) || letter == '_' || (letter & 0x80);
	}

	string Name() {
		auto begin = at;
		while (at < text.size() && IsNameLetter(text[at])) {
			at++;
		}
		return string(text.substr(begin, at - begin));
	}

	bool TakeWord(std::string_view word) {
		SkipBlanks();
		auto end = at + word.size();
		bool is_there = StringUtil::CIEquals(string(text.substr(at, word.size())), string(word)) && (end >= text.size() || !IsNameLetter(text[end]));
		at += is_there ? word.size() : 0;
		return is_there;
	}

	string Quoted() {
		auto begin = at++;
		while (at < text.size() && text[at] != '"') {
			at += text[at] == '\\' ? 2 : 1;
		}
		if (at >= text.size()) {
			Invalid();
		}
		at++;
		return Json::Parse(text.substr(begin, at - begin)).text;
	}

	static void RequireDepth(idx_t depth, idx_t most) {
		if (depth > most) {
			Fail("LBX-3006", "54001", "jsonpath is nested deeper than " + std::to_string(most) + " levels\nUse several paths, or a variable that is an array.");
		}
	}

	static void PutAbove(PathNode &node, const Node &part) {
		node.height = std::max(node.height, part ? part->height + 1 : 0);
		RequireDepth(node.height, HEIGHT_MAX);
	}

	static Node Make(PathNode::Kind kind, Node left = nullptr, Node right = nullptr) {
		auto node = std::make_shared<PathNode>();
		node->kind = kind;
		PutAbove(*node, left);
		PutAbove(*node, right);
		node->left = std::move(left);
		node->right = std::move(right);
		return node;
	}

	Node Either() {
		auto left = Both();
		while (Take("||")) {
			left = Make(PathNode::OR, Predicate(left), Predicate(Both()));
		}
		return left;
	}

	Node Both() {
		auto left = Comparison();
		while (Take("&&")) {
			left = Make(PathNode::AND, Predicate(left), Predicate(Comparison()));
		}
		return left;
	}

	Node Predicate(Node node) {
		if (!node->IsPredicate()) {
			Invalid();
		}
		return node;
	}

	Node Comparison() {
		static const std::pair<const char *, PathNode::Kind> symbols[] = {{"==", PathNode::EQUAL},       {"!=", PathNode::UNEQUAL}, {"<>", PathNode::UNEQUAL},
		                                                                  {"<=", PathNode::LESS_EQUAL},  {">=", PathNode::GREATER_EQUAL},
		                                                                  {"<", PathNode::LESS},         {">", PathNode::GREATER}};
		auto left = Sum();
		for (auto &symbol : symbols) {
			if (Take(symbol.first)) {
				return Make(symbol.second, left, Sum());
			}
		}
		if (TakeWord("starts")) {
			if (!TakeWord("with")) {
				Invalid();
			}
			return Make(PathNode::STARTS_WITH, left, Unary());
		}
		if (TakeWord("like_regex")) {
			SkipBlanks();
			auto node = Make(PathNode::LIKE_REGEX, left);
			node->text = at < text.size() && text[at] == '"' ? Quoted() : (Invalid(), string());
			SkipBlanks();
			string flags = TakeWord("flag") ? (SkipBlanks(), Quoted()) : string();
			auto has = [&](char flag) { return flags.find(flag) != string::npos; };
			node->flags.ignores_case = has('i');
			node->flags.dot_all = has('s');
			node->flags.has_lines = has('m');
			node->flags.is_literal = has('q');
			return node;
		}
		if (left->IsPredicate() && TakeWord("is")) {
			if (!TakeWord("unknown")) {
				Invalid();
			}
			return Make(PathNode::IS_UNKNOWN, left);
		}
		return left;
	}

	Node Sum() {
		auto left = Product();
		while (true) {
			if (Take("+")) {
				left = Make(PathNode::ADD, left, Product());
			} else if (Take("-")) {
				left = Make(PathNode::SUBTRACT, left, Product());
			} else {
				return left;
			}
		}
	}

	Node Product() {
		auto left = Unary();
		while (true) {
			if (Take("*")) {
				left = Make(PathNode::MULTIPLY, left, Unary());
			} else if (Take("/")) {
				left = Make(PathNode::DIVIDE, left, Unary());
			} else if (Take("%")) {
				left = Make(PathNode::MODULO, left, Unary());
			} else {
				return left;
			}
		}
	}

	// Every recursion of the parser comes through here.
	Node Unary() {
		RequireDepth(++depth, DEPTH_MAX);
		auto node = Prefixed();
		depth--;
		return node;
	}

	Node Prefixed() {
		if (Take("-")) {
			return Make(PathNode::MINUS, Unary());
		}
		if (Take("+")) {
			return Make(PathNode::PLUS, Unary());
		}
		SkipBlanks();
		if (text.substr(at, 1) == "!" && text.substr(at, 2) != "!=") {
			at++;
			return Make(PathNode::NOT, Predicate(Unary()));
		}
		return Steps(Primary());
	}

	Node Literal(Json value) {
		auto node = Make(PathNode::LITERAL);
		node->value = std::move(value);
		return node;
	}

	// JSON's, and also .5 and 5.
	Json Number() {
		auto take = [&](const char *letters, idx_t most) {
			auto taken = text.substr(at, std::min(std::min(text.find_first_not_of(letters, at), text.size()) - at, most));
			at += taken.size();
			return string(taken);
		};
		auto digits = [&] { return take("0123456789", text.size()); };
		auto whole = digits();
		auto fraction = take(".", 1).empty() ? string() : digits();
		auto exponent = take("eE", 1);
		if (!exponent.empty()) {
			exponent += take("+-", 1);
			exponent += digits();
		}
		if ((whole + fraction).empty() || (whole.size() > 1 && whole[0] == '0') || (!exponent.empty() && !std::isdigit(exponent.back())) || !Name().empty()) {
			Invalid();
		}
		auto number = Json::Parse((whole.empty() ? "0" : whole) + (fraction.empty() ? "" : "." + fraction) + exponent);
		number.Canonicalise();
		return number;
	}

	Node Primary() {
		SkipBlanks();
		if (at >= text.size()) {
			Invalid();
		}
		auto letter = text[at];
		if (letter == '$') {
			at++;
			auto node = Make(PathNode::ROOT);
			node->text = at < text.size() && text[at] == '"' ? Quoted() : Name();
			node->kind = node->text.empty() ? PathNode::ROOT : PathNode::VARIABLE;
			return node;
		}
		if (Take("@")) {
			return Make(PathNode::CURRENT);
		}
		if (Take("(")) {
			auto inner = Either();
			Expect(")");
			return inner;
		}
		if (letter == '"') {
			return Literal(Json::String(Quoted()));
		}
		if (std::isdigit(static_cast<unsigned char>(letter)) || letter == '.') {
			return Literal(Number());
		}
		if (TakeWord("exists")) {
			Expect("(");
			auto node = Make(PathNode::EXISTS, Either());
			Expect(")");
			return node;
		}
		if (TakeWord("last")) {
			return Make(PathNode::LAST);
		}
		for (auto word : {"true", "false", "null"}) {
			if (TakeWord(word)) {
				return Literal(Json::Parse(word));
			}
		}
		Invalid();
	}

	Node Steps(Node node) {
		while (true) {
			if (Take("?")) {
				Expect("(");
				node = Make(PathNode::FILTER, node, Predicate(Either()));
				Expect(")");
			} else if (Take("[")) {
				node = Subscripts(node);
			} else if (Take(".")) {
				node = Member(node);
			} else {
				return node;
			}
		}
	}

	Node Subscripts(Node before) {
		if (Take("*")) {
			Expect("]");
			return Make(PathNode::ELEMENTS, before);
		}
		auto node = Make(PathNode::SUBSCRIPTS, before);
		do {
			auto from = Sum();
			node->subscripts.emplace_back(from, TakeWord("to") ? Sum() : nullptr);
			PutAbove(*node, from);
			PutAbove(*node, node->subscripts.back().second);
		} while (Take(","));
		Expect("]");
		return node;
	}

	int64_t Level() {
		if (TakeWord("last")) {
			return -1;
		}
		SkipBlanks();
		auto digits = Name();
		return IndexOf(digits) ? *IndexOf(digits) : (Invalid(), 0);
	}

	Node Member(Node before) {
		if (Take("**")) {
			auto node = Make(PathNode::DEEP, before);
			if (Take("{")) {
				node->from = Level();
				node->to = TakeWord("to") ? Level() : node->from;
				Expect("}");
			}
			return node;
		}
		if (Take("*")) {
			return Make(PathNode::ANY_MEMBER, before);
		}
		SkipBlanks();
		auto node = Make(PathNode::MEMBER, before);
		bool is_quoted = at < text.size() && text[at] == '"';
		node->text = is_quoted ? Quoted() : Name();
		if (!is_quoted && node->text.empty()) {
			Invalid();
		}
		if (!is_quoted && Take("(")) {
			static const char *const methods[] = {"type", "size", "double", "ceiling", "floor", "abs", "keyvalue", "datetime"};
			bool is_known = std::any_of(std::begin(methods), std::end(methods), [&](const char *name) { return node->text == name; });
			if (!is_known) {
				Fail("LBX-0002", "0A000",
				     "jsonpath method ." + node->text + "() is not supported\nThere are type, size, double, ceiling, floor, abs, keyvalue and datetime.");
			}
			node->kind = PathNode::METHOD;
			if (node->text == "datetime" && Take("\"")) {
				at--;
				node->value = Json::String(Quoted());
			}
			Expect(")");
		}
		return node;
	}

	std::string_view text;
	idx_t at = 0;
	idx_t depth = 0;
};

} // namespace

const JsonPath &JsonPath::Parse(std::string_view text) {
	static thread_local string kept_text;
	static thread_local JsonPath kept;
	if (!kept.root || kept_text != text) {
		kept = PathParser(text).Whole();
		kept_text = string(text);
	}
	return kept;
}

} // namespace lbx
