// JSON values, for what PostgreSQL does with jsonb. A column of type jsonb holds the canonical text: keys ordered by length and
// then by bytes, the last of equal keys, numbers without an exponent, one blank behind commas and colons.
#pragma once
#include "../rows.hpp"

namespace lbx {

struct Json {
	enum Kind : uint8_t { NONE, FALSE_, TRUE_, NUMBER, STRING, ARRAY, OBJECT };

	Kind kind = NONE;
	string text; // of a number or string
	vector<string> keys;
	vector<Json> items;

	// Throws 22P02. `names_fields` calls members without a name f1, f2 and so on, as those of ROW(…) are.
	static Json Parse(std::string_view text, bool names_fields = false);
	// Throws 54001 beyond the deepest nesting that a value may have.
	static void RequireDepth(idx_t depth);
	static Json String(string text);

	string ToText(bool is_canonical = true) const;
	// As ->> gives it: strings without quotes.
	std::optional<string> ToPlain() const;
	string ToPretty(idx_t depth = 0) const;

	// Orders keys and drops repeated ones, everywhere inside.
	void Canonicalise();
	// Keeps the order of a canonical object.
	void Put(const string &key, Json value);
	void Remove(const string &key);

	const Json *Member(std::string_view key) const;
	const Json *Element(int64_t index) const;
	const Json *At(const vector<string> &path) const;
	bool operator==(const Json &other) const;
	const char *TypeName() const;
};

LogicalType JsonbType();
// Of canonical numbers, as which 1.0 equals 1.
bool AreEqualNumbers(std::string_view a, std::string_view b);
// The canonical text of any JSON text.
string CanonicalJson(std::string_view text, bool names_fields = false);
// Members of two objects, or elements of two arrays; anything else counts as an array of itself.
string JoinedJson(std::string_view left, std::string_view right);
// Elements of a valid array, or keys and values of an object in turn, as they are written; with `is_plain` as ->> gives them.
vector<std::optional<string>> PartsOf(std::string_view text, bool is_plain);
// The position that a text of digits names, if it is one.
std::optional<int64_t> IndexOf(const string &text);

} // namespace lbx
