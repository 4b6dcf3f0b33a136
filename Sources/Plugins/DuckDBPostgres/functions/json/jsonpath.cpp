// Walks a path over a value. In lax mode arrays open up where a member is asked for, single values count as arrays of themselves, and what is
// missing is nothing; in strict mode each of them is an error. Predicates have three values.
#include "jsonpath.hpp"

#include "../numeric/open_numeric.hpp"
#include "../running_call.hpp"

#include <cmath>

namespace lbx {

using namespace duckdb;

namespace {

using Items = vector<Json>;

enum class Truth : uint8_t { NO, YES, UNKNOWN };

// What `silent` holds back, and a predicate makes unknown.
struct PathError {
	const char *state;
	string message;
};

std::optional<OpenNumeric> DecimalOf(const Json &value) {
	return value.kind == Json::NUMBER ? OpenNumeric::Read(value.text) : std::nullopt;
}

Json Number(const string &text) {
	Json json;
	json.kind = Json::NUMBER;
	json.text = text;
	json.Canonicalise();
	return json;
}

Json NumberOf(const OpenNumeric &value) {
	return Number(value.Text());
}

Json Boolean(Truth truth) {
	Json json;
	json.kind = truth == Truth::UNKNOWN ? Json::NONE : truth == Truth::YES ? Json::TRUE_ : Json::FALSE_;
	return json;
}

class Walk {
public:
	Walk(const Json &root, const Json &variables, bool is_strict) : root(root), variables(variables), is_strict(is_strict) {
	}

	Items Query(const PathNode &node, const Json &current) {
		if (node.IsPredicate()) {
			return {Boolean(Test(node, current))};
		}
		if (node.kind >= PathNode::ADD) {
			return Compute(node, current);
		}
		switch (node.kind) {
		case PathNode::ROOT:
			return {root};
		case PathNode::CURRENT:
			return {current};
		case PathNode::LITERAL:
			return {node.value};
		case PathNode::LAST:
			return {Number(std::to_string(last))};
		case PathNode::VARIABLE: {
			auto value = variables.Member(node.text);
			if (!value) {
				Fail(failures::INVALID_OPTION, "42704", "could not find jsonpath variable \"" + node.text + "\"");
			}
			return {*value};
		}
		default:
			break;
		}
		Items found;
		for (auto &item : Query(*node.left, current)) {
			CheckRunningCall(found.size() * sizeof(Json));
			Step(node, item, found);
		}
		return found;
	}

	Truth Test(const PathNode &node, const Json &current) {
		switch (node.kind) {
		case PathNode::AND: {
			auto left = Test(*node.left, current);
			auto right = left == Truth::NO ? Truth::NO : Test(*node.right, current);
			return right == Truth::NO ? Truth::NO : left == Truth::YES && right == Truth::YES ? Truth::YES : Truth::UNKNOWN;
		}
		case PathNode::OR: {
			auto left = Test(*node.left, current);
			auto right = left == Truth::YES ? Truth::YES : Test(*node.right, current);
			return right == Truth::YES ? Truth::YES : left == Truth::NO && right == Truth::NO ? Truth::NO : Truth::UNKNOWN;
		}
		case PathNode::NOT: {
			auto inner = Test(*node.left, current);
			return inner == Truth::UNKNOWN ? inner : inner == Truth::YES ? Truth::NO : Truth::YES;
		}
		case PathNode::IS_UNKNOWN:
			return Test(*node.left, current) == Truth::UNKNOWN ? Truth::YES : Truth::NO;
		default:
			break;
		}
		try {
			auto left = Query(*node.left, current);
			if (node.kind == PathNode::EXISTS) {
				return left.empty() ? Truth::NO : Truth::YES;
			}
			return Any(node, Opened(left), node.right ? Opened(Query(*node.right, current)) : Items {Json()});
		} catch (const PathError &) {
			return Truth::UNKNOWN;
		}
	}

private:
	// Lax mode looks into arrays.
	Items Opened(const Items &items) const {
		Items opened;
		for (auto &item : items) {
			if (!is_strict && item.kind == Json::ARRAY) {
				opened.insert(opened.end(), item.items.begin(), item.items.end());
			} else {
				opened.push_back(item);
			}
		}
		return opened;
	}

	Truth Any(const PathNode &node, const Items &left, const Items &right) const {
		bool has_unknown = false;
		bool is_found = false;
		for (auto &a : left) {
			CheckRunningCall();
			for (auto &b : right) {
				auto truth = Pair(node, a, b);
				if (truth == Truth::YES && !is_strict) {
					return truth;
				}
				has_unknown = has_unknown || truth == Truth::UNKNOWN;
				is_found = is_found || truth == Truth::YES;
			}
		}
		return has_unknown ? Truth::UNKNOWN : is_found ? Truth::YES : Truth::NO;
	}

	static Truth Pair(const PathNode &node, const Json &a, const Json &b) {
		if (node.kind == PathNode::LIKE_REGEX) {
			return a.kind != Json::STRING ? Truth::UNKNOWN : Pattern::Of(node.text, node.flags).Matches(a.text) ? Truth::YES : Truth::NO;
		}
		if (node.kind == PathNode::STARTS_WITH) {
			return a.kind != Json::STRING || b.kind != Json::STRING ? Truth::UNKNOWN : StringUtil::StartsWith(a.text, b.text) ? Truth::YES : Truth::NO;
		}
		auto is_boolean = [](const Json &item) { return item.kind == Json::TRUE_ || item.kind == Json::FALSE_; };
		int order = 0;
		if (a.kind == Json::NONE || b.kind == Json::NONE) {
			if (a.kind != b.kind) {
				return node.kind == PathNode::UNEQUAL ? Truth::YES : Truth::NO;
			}
		} else if (is_boolean(a) && is_boolean(b)) {
			order = static_cast<int>(a.kind) - static_cast<int>(b.kind);
		} else if (a.kind != b.kind || a.kind >= Json::ARRAY) {
			return Truth::UNKNOWN;
		} else if (a.kind == Json::STRING && a.keys.size() + b.keys.size() > 0) {
			auto known = CompareMoments(a, b);
			if (!known) {
				return Truth::UNKNOWN;
			}
			order = *known;
		} else if (a.kind == Json::STRING) {
			order = a.text.compare(b.text);
		} else {
			auto difference = strtold(a.text.c_str(), nullptr) - strtold(b.text.c_str(), nullptr);
			order = difference < 0 ? -1 : difference > 0;
		}
		bool holds = node.kind == PathNode::EQUAL ? order == 0 : node.kind == PathNode::UNEQUAL ? order != 0 : node.kind == PathNode::LESS ? order < 0
		             : node.kind == PathNode::LESS_EQUAL ? order <= 0 : node.kind == PathNode::GREATER ? order > 0 : order >= 0;
		return holds ? Truth::YES : Truth::NO;
	}

	// 1. Steps

	void Step(const PathNode &node, const Json &item, Items &found) {
		bool opens = !is_strict && item.kind == Json::ARRAY && (node.kind == PathNode::MEMBER || node.kind == PathNode::ANY_MEMBER || node.kind == PathNode::FILTER ||
		                                                        (node.kind == PathNode::METHOD && node.text != "type" && node.text != "size"));
		if (opens) {
			for (auto &inner : item.items) {
				StepInto(node, inner, found);
			}
		} else {
			StepInto(node, item, found);
		}
	}

	void Complain(const char *state, const string &message) const {
		if (is_strict) {
			throw PathError {state, message};
		}
	}

	void StepInto(const PathNode &node, const Json &item, Items &found) {
		switch (node.kind) {
		case PathNode::MEMBER: {
			auto member = item.Member(node.text);
			if (member) {
				found.push_back(*member);
			} else if (item.kind == Json::OBJECT) {
				Complain("2203A", "JSON object does not contain key \"" + node.text + "\"");
			} else {
				Complain("2203A", "jsonpath member accessor can only be applied to an object");
			}
			break;
		}
		case PathNode::ANY_MEMBER:
			if (item.kind == Json::OBJECT) {
				found.insert(found.end(), item.items.begin(), item.items.end());
			} else {
				Complain("2203C", "jsonpath wildcard member accessor can only be applied to an object");
			}
			break;
		case PathNode::DEEP:
			Deep(node, item, 0, found);
			break;
		case PathNode::ELEMENTS:
			if (item.kind == Json::ARRAY) {
				found.insert(found.end(), item.items.begin(), item.items.end());
			} else if (is_strict) {
				Complain("22039", "jsonpath wildcard array accessor can only be applied to an array");
			} else {
				found.push_back(item);
			}
			break;
		case PathNode::SUBSCRIPTS:
			Subscripts(node, item, found);
			break;
		case PathNode::FILTER:
			if (Test(*node.right, item) == Truth::YES) {
				found.push_back(item);
			}
			break;
		default:
			Method(node, item, found);
		}
	}

	static void Deep(const PathNode &node, const Json &item, int64_t level, Items &found) {
		bool is_leaf = item.kind < Json::ARRAY;
		bool is_wanted = node.from < 0 ? is_leaf : level >= node.from && (node.to < 0 || level <= node.to);
		if (is_wanted) {
			found.push_back(item);
		}
		for (auto &inner : item.items) {
			Deep(node, inner, level + 1, found);
		}
	}

	int64_t Place(const PathNode &node, const Json &current) {
		auto items = Query(node, current);
		if (items.size() != 1 || items[0].kind != Json::NUMBER) {
			throw PathError {"22033", "jsonpath array subscript is not a single numeric value"};
		}
		return static_cast<int64_t>(std::trunc(strtod(items[0].text.c_str(), nullptr)));
	}

	void Subscripts(const PathNode &node, const Json &item, Items &found) {
		if (item.kind != Json::ARRAY && is_strict) {
			Complain("22039", "jsonpath array accessor can only be applied to an array");
		}
		Items single {item};
		auto &items = item.kind == Json::ARRAY ? item.items : single;
		auto outer = last;
		last = static_cast<int64_t>(items.size()) - 1;
		for (auto &range : node.subscripts) {
			auto from = Place(*range.first, item);
			auto to = range.second ? Place(*range.second, item) : from;
			if (from < 0 || from > to || to > last) {
				Complain("22033", "jsonpath array subscript is out of bounds");
			}
			for (auto i = std::max<int64_t>(from, 0); i <= std::min(to, last); i++) {
				found.push_back(items[i]);
			}
		}
		last = outer;
	}

	void Method(const PathNode &node, const Json &item, Items &found) {
		auto &name = node.text;
		if (name == "type") {
			found.push_back(Json::String(item.kind == Json::STRING && !item.keys.empty() ? item.keys[0] : item.TypeName()));
		} else if (name == "datetime") {
			auto moment = item.kind == Json::STRING ? MomentOf(item.text, node.value.ToPlain()) : std::nullopt;
			if (!moment) {
				throw PathError{node.value.kind == Json::STRING && item.kind == Json::STRING ? "22007" : "22031", "datetime format is not recognized: " + item.ToText()};
			}
			found.push_back(*moment);
		} else if (name == "size") {
			if (item.kind != Json::ARRAY && is_strict) {
				Complain("22039", "jsonpath item method .size() can only be applied to an array");
			}
			found.push_back(Number(std::to_string(item.kind == Json::ARRAY ? item.items.size() : 1)));
		} else if (name == "keyvalue") {
			KeyValues(item, found);
		} else if (name == "double") {
			char *end = nullptr;
			auto value = strtod(item.text.c_str(), &end);
			if ((item.kind != Json::NUMBER && item.kind != Json::STRING) || item.text.empty() || *end || !std::isfinite(value)) {
				throw PathError {"22036", "jsonpath item method .double() can only be applied to a string or numeric value"};
			}
			found.push_back(Number(item.text));
		} else {
			auto value = DecimalOf(item);
			if (!value) {
				throw PathError {"22036", "jsonpath item method ." + name + "() can only be applied to a numeric value"};
			}
			auto size = value->is_negative ? value->Negated() : *value;
			found.push_back(NumberOf(name == "abs" ? size : name == "ceiling" ? value->Negated().Floor().Negated() : value->Floor()));
		}
	}

	void KeyValues(const Json &item, Items &found) const {
		if (item.kind != Json::OBJECT) {
			throw PathError {"2203C", "jsonpath item method .keyvalue() can only be applied to an object"};
		}
		for (idx_t i = 0; i < item.keys.size(); i++) {
			Json pair;
			pair.kind = Json::OBJECT;
			pair.Put("id", Number("0"));
			pair.Put("key", Json::String(item.keys[i]));
			pair.Put("value", item.items[i]);
			found.push_back(pair);
		}
	}

	// 2. Arithmetic

	Items Compute(const PathNode &node, const Json &current) {
		auto left = Opened(Query(*node.left, current));
		if (node.kind == PathNode::PLUS || node.kind == PathNode::MINUS) {
			for (auto &item : left) {
				auto value = DecimalOf(item);
				if (!value) {
					throw PathError {"2203B", "operand of unary jsonpath operator is not a numeric value"};
				}
				item = NumberOf(node.kind == PathNode::MINUS ? value->Negated() : *value);
			}
			return left;
		}
		auto right = Opened(Query(*node.right, current));
		auto a = left.size() == 1 ? DecimalOf(left[0]) : std::nullopt;
		auto b = right.size() == 1 ? DecimalOf(right[0]) : std::nullopt;
		if (!a || !b) {
			throw PathError {"22038", "operands of a jsonpath operator are not single numeric values"};
		}
		return {NumberOf(Computed(node.kind, *a, *b))};
	}

	static OpenNumeric Computed(PathNode::Kind kind, const OpenNumeric &a, const OpenNumeric &b) {
		if ((kind == PathNode::DIVIDE || kind == PathNode::MODULO) && b.IsZero()) {
			throw PathError {"22012", "division by zero"};
		}
		switch (kind) {
		case PathNode::ADD:
			return a + b;
		case PathNode::SUBTRACT:
			return a - b;
		case PathNode::MULTIPLY:
			return a * b;
		case PathNode::MODULO:
			return a % b;
		default:
			return a / b;
		}
	}

	const Json &root;
	const Json &variables;
	const bool is_strict;
	int64_t last = 0;
};

} // namespace

std::optional<vector<Json>> JsonPath::Query(const Json &target, const Json &variables, bool silent) const {
	try {
		return Walk(target, variables, is_strict).Query(*root, target);
	} catch (const PathError &error) {
		if (silent) {
			return std::nullopt;
		}
		Fail(failures::INVALID_VALUE, error.state, error.message);
	}
}

} // namespace lbx
