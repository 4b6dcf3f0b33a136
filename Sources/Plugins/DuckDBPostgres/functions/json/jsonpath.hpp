// SQL/JSON paths: $.a[*] ? (@.b > 1). A path is parsed into a tree of steps, which is walked for each value.
#pragma once
#include "json.hpp"
#include "../text/regex.hpp"

#include <memory>
#include <optional>

namespace lbx {

struct PathNode {
	enum Kind : uint8_t {
		ROOT, CURRENT, VARIABLE, LAST, LITERAL,                      // what a path begins with
		MEMBER, ANY_MEMBER, DEEP, ELEMENTS, SUBSCRIPTS, METHOD, FILTER, // steps: `left` is what they go on from
		ADD, SUBTRACT, MULTIPLY, DIVIDE, MODULO, PLUS, MINUS,
		EQUAL, UNEQUAL, LESS, LESS_EQUAL, GREATER, GREATER_EQUAL, AND, OR, NOT, EXISTS, IS_UNKNOWN, LIKE_REGEX, STARTS_WITH
	};

	Kind kind = ROOT;
	string text; // of a member, variable, method or pattern
	Json value;  // of a literal, or the pattern of .datetime()
	RegexFlags flags; // of a pattern
	std::shared_ptr<PathNode> left;
	std::shared_ptr<PathNode> right;
	// From and to; the second is null for one place.
	vector<std::pair<std::shared_ptr<PathNode>, std::shared_ptr<PathNode>>> subscripts;
	int64_t from = 0; // levels of .**
	int64_t to = -1;
	// Of the tree below it, which is walked by recursion.
	idx_t height = 0;

	bool IsPredicate() const {
		return kind >= EQUAL;
	}
};

// .datetime([pattern]); nothing for a text that is no such moment.
std::optional<Json> MomentOf(const string &text, const std::optional<string> &pattern);
// Of two strings, of which .datetime() made one at least; nothing where they have no order.
std::optional<int> CompareMoments(const Json &left, const Json &right);

struct JsonPath {
	bool is_strict = false;
	std::shared_ptr<PathNode> root;

	// Throws 42601. The last path of a thread is kept.
	static const JsonPath &Parse(std::string_view text);
	// As PostgreSQL writes it.
	string Text() const;
	// Throws 22038, 2203A and their like; with `silent` it gives nothing instead.
	std::optional<vector<Json>> Query(const Json &target, const Json &variables, bool silent) const;
};

} // namespace lbx
