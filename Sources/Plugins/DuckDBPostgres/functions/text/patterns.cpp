// regexp_… , substring(… FROM pattern), LIKE, SIMILAR TO and ~.
#include "plain_likes.hpp"
#include "citext.hpp"
#include "like_lists.hpp"
#include "../binding.hpp"
#include "regex.hpp"
#include "../running_call.hpp"

namespace lbx {

using namespace duckdb;

namespace {

struct Search {
	Search(const Row &row, idx_t flags_at, int64_t start = 1, idx_t count_max = idx_t(-1)) : text(row.Text(0)) {
		flags = RegexFlags::Read(row.Count() > flags_at ? row.Text(flags_at) : std::string_view());
		if (start < 1) {
			Fail(failures::INVALID_OPTION, "22023", "invalid value for parameter \"start\": " + std::to_string(start));
		}
		if (start == 1 || start - 1 <= CountCharacters(text)) {
			pattern = &Pattern::Of(row.Text(1), flags);
			matches = pattern->Find(text, ByteOf(text, start - 1), count_max);
		}
	}
	// A match whose groups are to be read.
	Match Divided(Match match) const {
		pattern->Divide(text, match);
		return match;
	}
	// Group 0 is the whole match.
	Span Group(const Match &match, idx_t group) const { return group == 0 ? match[0] : Divided(match)[group]; }
	std::optional<string> Part(const Span &span) const {
		return span.Exists() ? std::optional<string>(string(text.substr(span.begin, span.end - span.begin))) : std::nullopt;
	}
	// From 1, in characters.
	int32_t Place(int64_t byte) const {
		return static_cast<int32_t>(CountCharacters(text.substr(0, byte))) + 1;
	}
	Value Groups(const Match &found) const {
		const Match match = Divided(found);
		vector<std::optional<string>> items;
		for (idx_t i = match.size() > 1 ? 1 : 0; i < match.size(); i++) {
			items.push_back(Part(match[i]));
		}
		return TextList(items);
	}
	RegexFlags flags;
	std::string_view text;
	vector<Match> matches;
	const Pattern *pattern = nullptr;
};

std::optional<Value> First(const Row &row) {
	Search search(row, 2, 1, 1);
	if (search.flags.is_global) {
		Fail(failures::INVALID_OPTION, "22023", "regexp_match() does not support the \"global\" option\nUse the regexp_matches function instead.");
	}
	return search.matches.empty() ? std::optional<Value>() : search.Groups(search.matches[0]);
}

// One list a match; the first only, without the flag g.
Value All(const Row &row) {
	Search search(row, 2);
	vector<Value> items;
	for (idx_t i = 0; i < search.matches.size() && (i == 0 || search.flags.is_global); i++) {
		items.push_back(search.Groups(search.matches[i]));
	}
	return Value::LIST(LogicalType::LIST(TEXT), std::move(items));
}

int64_t Number(const Row &row, idx_t at, int64_t otherwise, const char *name, int64_t least) {
	auto value = row.Count() > at ? row.Get<int32_t>(at) : otherwise;
	if (value < least) {
		Fail(failures::INVALID_OPTION, "22023", string("invalid value for parameter \"") + name + "\": " + std::to_string(value));
	}
	return value;
}

// regexp_substr(text, pattern [, start [, N [, flags [, group]]]])
std::optional<string> Substring(const Row &row) {
	idx_t wanted = Number(row, 3, 1, "n", 1);
	idx_t group = Number(row, 5, 0, "subexpr", 0);
	Search search(row, 4, Number(row, 2, 1, "start", 1), wanted);
	bool is_there = wanted <= search.matches.size() && group < search.matches[wanted - 1].size();
	return is_there ? search.Part(search.Group(search.matches[wanted - 1], group)) : std::nullopt;
}

// regexp_instr(text, pattern [, start [, N [, endoption [, flags [, group]]]]])
int32_t Place(const Row &row) {
	idx_t wanted = Number(row, 3, 1, "n", 1);
	auto end = Number(row, 4, 0, "endoption", 0);
	idx_t group = Number(row, 6, 0, "subexpr", 0);
	Search search(row, 5, Number(row, 2, 1, "start", 1), wanted);
	if (end > 1) {
		Fail(failures::INVALID_OPTION, "22023", "invalid value for parameter \"endoption\": " + std::to_string(end));
	}
	if (wanted > search.matches.size() || group >= search.matches[wanted - 1].size()) {
		return 0;
	}
	const Span span = search.Group(search.matches[wanted - 1], group);
	return span.Exists() ? search.Place(end == 1 ? span.end : span.begin) : 0;
}

// What a replacement says: \1 to \9, \& for all.
void Append(string &result, const Search &search, const Match &match, std::string_view replacement) {
	for (idx_t i = 0; i < replacement.size(); i++) {
		if (replacement[i] != '\\' || i + 1 == replacement.size()) {
			result += replacement[i];
			continue;
		}
		CheckRunningCall(result.size());
		auto next = replacement[++i];
		idx_t group = next == '&' ? 0 : next - '0';
		if (next == '&' || (next >= '1' && next <= '9')) {
			result += group < match.size() ? search.Part(match[group]).value_or("") : string();
		} else {
			result += next == '\\' ? string("\\") : string("\\") + next;
		}
	}
}

// The match `wanted`, from 1, or all for 0.
string Replaced(const Search &search, std::string_view replacement, idx_t wanted) {
	string result;
	idx_t copied = 0;
	const bool may_name_groups = replacement.find('\\') != std::string_view::npos;
	for (idx_t i = 0; i < search.matches.size(); i++) {
		if (wanted != 0 && i + 1 != wanted) {
			continue;
		}
		CheckRunningCall(result.size());
		auto &match = search.matches[i];
		result += search.text.substr(copied, match[0].begin - copied);
		if (may_name_groups) {
			Append(result, search, search.Divided(match), replacement);
		} else {
			result += replacement;
		}
		copied = match[0].end;
	}
	return result + string(search.text.substr(copied));
}

string Replace(const Row &row) {
	bool is_global = RegexFlags::Read(row.Count() > 3 ? row.Text(3) : std::string_view()).is_global;
	return Replaced(Search(row, 3, 1, is_global ? idx_t(-1) : 1), row.Text(2), is_global ? 0 : 1);
}

// regexp_replace(text, pattern, replacement, start [, N [, flags]])
string ReplaceFrom(const Row &row) {
	Search search(row, 5, Number(row, 3, 1, "start", 1));
	return Replaced(search, row.Text(2), Number(row, 4, search.flags.is_global ? 0 : 1, "n", 0));
}

Value Split(const Row &row) {
	Search search(row, 2);
	vector<std::optional<string>> items;
	int64_t copied = 0;
	for (auto &match : search.matches) {
		// A match of nothing splits between characters only.
		if (match[0].begin < static_cast<int64_t>(search.text.size()) && match[0].end > copied) {
			items.emplace_back(search.text.substr(copied, match[0].begin - copied));
			copied = match[0].end;
		}
	}
	items.emplace_back(search.text.substr(copied));
	return TextList(items);
}

// SQL's pattern as a regular expression: % and _, and "escape" quotes that set off the wanted part.
string Similar(std::string_view pattern, std::string_view escape) {
	string result = "^(?:";
	idx_t quotes = 0;
	bool is_inside = false; // of brackets
	for (idx_t i = 0; i < pattern.size(); i++) {
		if (is_inside || pattern[i] == '[') {
			is_inside = pattern[i] != ']' || pattern[i - 1] == '[';
			result += pattern[i];
		} else if (!escape.empty() && pattern[i] == escape[0] && i + 1 < pattern.size()) {
			auto next = pattern[++i];
			bool is_letter = std::isalnum(static_cast<unsigned char>(next)) || (next & 0x80);
			result += next == '"' ? (quotes++ == 0 ? ")(" : ")(?:") : is_letter ? string(1, next) : string("\\") + next;
		} else if (pattern[i] == '%') {
			result += ".*";
		} else if (pattern[i] == '_') {
			result += ".";
		} else if (pattern[i] == '(') {
			result += "(?:";
		} else {
			result += strchr("\\.^$", pattern[i]) ? string("\\") + pattern[i] : string(1, pattern[i]);
		}
	}
	return result + ")$";
}

// A pattern of SIMILAR TO with the backslash in the place of its own escape character.
string Backslashed(const Row &row) {
	auto pattern = row.Text(0), escape = row.Text(1);
	if (std::count_if(escape.begin(), escape.end(), [](char byte) { return (byte & 0xC0) != 0x80; }) > 1) {
		Fail(failures::INVALID_VALUE, "22025", "invalid escape string\nEscape string must be empty or one character.");
	}
	string result;
	for (size_t at = 0; at < pattern.size(); at++) {
		bool is_escape = !escape.empty() && pattern.substr(at, escape.size()) == escape;
		at += is_escape ? escape.size() : 0;
		result += is_escape || pattern[at] == '\\' ? "\\" : "";
		result += pattern.substr(std::min(at, pattern.size()), 1);
	}
	return result;
}

std::optional<string> SimilarPart(const Row &row) {
	auto matches = Pattern::Of(Similar(row.Text(1), row.Text(2))).Find(row.Text(0), 0, 1);
	if (matches.empty()) {
		return std::nullopt;
	}
	auto &span = matches[0][matches[0].size() > 1 ? 1 : 0];
	return span.Exists() ? std::optional<string>(string(row.Text(0).substr(span.begin, span.end - span.begin))) : std::nullopt;
}

std::optional<string> PatternPart(const Row &row) {
	Search search(row, 2, 1, 1);
	if (search.matches.empty()) {
		return std::nullopt;
	}
	return search.Part(search.Group(search.matches[0], search.matches[0].size() > 1 ? 1 : 0));
}

bool IsMatch(const Row &row) {
	return Pattern::Of(row.Text(1), RegexFlags::Read(row.Count() > 2 ? row.Text(2) : std::string_view())).Matches(row.Text(0));
}

// x ~ 'constant': the engine's own function, which its optimizer turns into a search for a text where it can.
unique_ptr<Expression> BindMatch(FunctionBindExpressionInput &input) {
	if (input.children.size() == 2 && IsCitext(input.children[0])) {
		input.children.push_back(BoundText("i"));
		return OwnCall(input.context, "lbx_matches", std::move(input.children));
	}
	auto pattern = KnownText(input.context, *input.children[1]);
	auto flags = input.children.size() > 2 ? KnownText(input.context, *input.children[2]) : string();
	auto known = pattern && flags ? Pattern::Of(*pattern, RegexFlags::Read(*flags)).ForEngine() : string();
	if (known.empty()) {
		return nullptr;
	}
	return EngineCall(input.context, "regexp_matches", Arguments(std::move(input.children[0]), BoundText(known)));
}

// regexp_replace(x, 'constant', 'constant'): the engine's own, if the replacement names only groups that there are.
unique_ptr<Expression> BindReplace(FunctionBindExpressionInput &input) {
	if (auto caseless = BindCaselessSearch(input, "regexp_replace", 3)) {
		return caseless;
	}
	auto &children = input.children;
	auto text = KnownText(input.context, *children[1]), replacement = KnownText(input.context, *children[2]);
	if (!text || !replacement || children[0]->IsFoldable() || !children[1]->IsConsistent() ||
	    !children[2]->IsConsistent()) {
		return nullptr;
	}
	std::optional<idx_t> groups;
	try {
		groups = Pattern::Of(*text).GroupsForEngine();
	} catch (const InvalidInputException &) {
		// The first row reports it, if there is one.
	}
	for (auto at = replacement->find('\\'); groups && at != string::npos; at = replacement->find('\\', at + 1)) {
		if (auto next = (*replacement)[at + 1]; next < '1' || next > '9' || idx_t(next - '0') > *groups) {
			return nullptr;
		}
	}
	if (!groups || Pattern::Of(*text).ForEngine().empty()) {
		return nullptr;
	}
	children[1] = BoundText(Pattern::Of(*text).ForEngine());
	return EngineCall(input.context, "regexp_replace", std::move(children));
}

// x LIKE p: the backslash is PostgreSQL's escape, whatever the pattern is. Without one the engine's own operators mean the same, and filter by
// what a pattern begins with.
struct LikeNames {
	const char *plain;
	const char *escaped;
};
constexpr LikeNames LIKES[] = {{"~~", "like_escape"}, {"!~~", "not_like_escape"}, {"~~*", "ilike_escape"}, {"!~~*", "not_ilike_escape"}};

template <int KIND>
unique_ptr<Expression> BindLike(FunctionBindExpressionInput &input) {
	auto pattern = KnownText(input.context, *input.children[1]);
	bool is_plain = pattern && pattern->find('\\') == string::npos;
	if (!is_plain) {
		input.children.push_back(BoundText("\\"));
	}
	auto &names = LIKES[KIND | (IsCitext(input.children[0]) ? 2 : 0)];
	return EngineCall(input.context, is_plain ? names.plain : names.escaped, std::move(input.children));
}

template <int KIND>
unique_ptr<Expression> BindLikeEscape(FunctionBindExpressionInput &input) {
	auto &names = LIKES[KIND | (IsCitext(input.children[0]) ? 2 : 0)];
	return EngineCall(input.context, names.escaped, std::move(input.children));
}

bool IsSimilar(const Row &row) {
	auto flags = RegexFlags::Read(row.Count() > 2 ? row.Text(2) : std::string_view());
	return Pattern::Of(Similar(row.Text(1), "\\"), flags).Matches(row.Text(0));
}

unique_ptr<Expression> BindSimilar(FunctionBindExpressionInput &input) {
	if (!IsCitext(input.children[0])) {
		return nullptr;
	}
	input.children.push_back(BoundText("i"));
	return OwnCall(input.context, "lbx_similar", std::move(input.children));
}

template <int KIND>
void AddLike(Functions &functions) {
	ScalarFunction like(LIKES[KIND].plain, {TEXT, TEXT}, LogicalType::BOOLEAN, nullptr);
	like.SetBindExpressionCallback(BindLike<KIND>);
	functions.Add(like);
	ScalarFunction escaped(LIKES[KIND].escaped, {TEXT, TEXT, TEXT}, LogicalType::BOOLEAN, nullptr);
	escaped.SetBindExpressionCallback(BindLikeEscape<KIND>);
	functions.Add(escaped);
}

void AddMatch(Functions &functions, vector<LogicalType> arguments) {
	auto match = Each("lbx_matches", std::move(arguments), LogicalType::BOOLEAN, IsMatch);
	match.SetBindExpressionCallback(BindMatch);
	functions.Add(match);
}

template <class F>
void AddGrowing(Functions &functions, const char *name, vector<LogicalType> arguments, idx_t least, const LogicalType &type, F body) {
	for (idx_t count = least; count <= arguments.size(); count++) {
		functions.Add(Each(name, vector<LogicalType>(arguments.begin(), arguments.begin() + count), type, body));
	}
}

// name(text, pattern [, flags]), which has a form for citext.
template <const char *NAME, class F>
void AddCaselessSearch(Functions &functions, const LogicalType &type, F body) {
	for (idx_t count : {2, 3}) {
		auto function = Each(NAME, vector<LogicalType>(count, TEXT), type, body);
		function.SetBindExpressionCallback(
			[](FunctionBindExpressionInput &input) { return BindCaselessSearch(input, NAME, 2); });
		functions.Add(function);
	}
}

constexpr char FIRST_MATCH[] = "regexp_match";
constexpr char ALL_MATCHES[] = "lbx_regexp_matches";
constexpr char SPLIT_AT_MATCHES[] = "regexp_split_to_array";

} // namespace

void UsePlainLikes(ClientContext &context, unique_ptr<Expression> &expression) {
	ExpressionIterator::EnumerateChildren(*expression,
	                                      [&](unique_ptr<Expression> &part) { UsePlainLikes(context, part); });
	if (expression->GetExpressionClass() != ExpressionClass::BOUND_FUNCTION) {
		return;
	}
	auto &call = expression->Cast<BoundFunctionExpression>();
	for (auto &names : LIKES) {
		auto pattern = call.function.name == names.escaped ? KnownText(context, *call.children[1]) : std::nullopt;
		if (pattern && pattern->find('\\') == string::npos && KnownText(context, *call.children[2]) == "\\") {
			call.children.pop_back();
			expression = EngineCall(context, names.plain, std::move(call.children));
			return;
		}
	}
}

// x LIKE ANY (a) and its kin, by the names that the rewriter gives them.
static void AddArrayMatches(Functions &functions) {
	static const std::pair<const char *, const char *> matches[] = {{"%", "pg_catalog.like_escape(x, p, '\\')"},
	                                                                {"%%", "x ILIKE p ESCAPE '\\'"},
	                                                                {"~%", "lbx_matches(x, p)"},
	                                                                {"~%%", "lbx_matches(x, p, 'i')"}};
	for (auto &match : matches) {
		for (bool is_any : {true, false}) {
			for (bool is_negated : {false, true}) {
				string name = string("`") + (is_negated ? "!" : "") + match.first + (is_any ? "|" : "&");
				// All match when none does not.
				auto test = string(is_negated == is_any ? "NOT (" : "(") + match.second + ")";
				auto any = "lbx_any(list_transform(patterns::VARCHAR[], lambda p: " + test + "))";
				if (string kind = match.first; kind[0] == '%' && is_negated != is_any) {
					any =
						(kind == "%" ? "lbx_like_list" : "lbx_ilike_list") + ("(x, patterns::VARCHAR[], " + any + ")");
				}
				functions.Macro("\"" + name + "\"(x, patterns) AS " + (is_any ? "" : "NOT ") + any);
			}
		}
	}
}

void AddPatterns(Functions &functions) {
	AddCaselessSearch<FIRST_MATCH>(functions, TEXTS, First);
	AddCaselessSearch<ALL_MATCHES>(functions, LogicalType::LIST(TEXTS), All);
	AddGrowing(functions, "regexp_like", {TEXT, TEXT, TEXT}, 2, LogicalType::BOOLEAN, [](const Row &row) {
		if (RegexFlags::Read(row.Count() > 2 ? row.Text(2) : std::string_view()).is_global) {
			Fail(failures::INVALID_OPTION, "22023", "regexp_like() does not support the \"global\" option");
		}
		return IsMatch(row);
	});
	AddGrowing(functions, "regexp_count", {TEXT, TEXT, INT4, TEXT}, 2, INT4, [](const Row &row) {
		return static_cast<int32_t>(Search(row, 3, Number(row, 2, 1, "start", 1)).matches.size());
	});
	AddGrowing(functions, "regexp_substr", {TEXT, TEXT, INT4, INT4, TEXT, INT4}, 2, TEXT, Substring);
	AddGrowing(functions, "regexp_instr", {TEXT, TEXT, INT4, INT4, INT4, TEXT, INT4}, 2, INT4, Place);
	auto replace = Each("regexp_replace", {TEXT, TEXT, TEXT}, TEXT, Replace);
	replace.SetBindExpressionCallback(BindReplace);
	functions.Add(replace);
	auto flagged = Each("regexp_replace", {TEXT, TEXT, TEXT, TEXT}, TEXT, Replace);
	flagged.SetBindExpressionCallback(
		[](FunctionBindExpressionInput &input) { return BindCaselessSearch(input, "regexp_replace", 3); });
	functions.Add(flagged);
	AddGrowing(functions, "regexp_replace", {TEXT, TEXT, TEXT, INT4, INT4, TEXT}, 4, TEXT, ReplaceFrom);
	AddCaselessSearch<SPLIT_AT_MATCHES>(functions, TEXTS, Split);
	functions.Add(Each("substring", {TEXT, TEXT}, TEXT, PatternPart));
	functions.Add(Each("substring", {TEXT, TEXT, TEXT}, TEXT, SimilarPart));
	auto similar = Each("`~=", {TEXT, TEXT}, LogicalType::BOOLEAN, IsSimilar);
	similar.SetBindExpressionCallback(BindSimilar);
	functions.Add(similar);
	functions.Add(Each("lbx_similar", {TEXT, TEXT, TEXT}, LogicalType::BOOLEAN, IsSimilar));
	functions.Add(Each("lbx_backslashed", {TEXT, TEXT}, TEXT, Backslashed));
	functions.Macro("\"`!~=\"(s, p) AS NOT \"`~=\"(s, p)");
	functions.Macro("lbx_differs(s, p) AS NOT regexp_full_match(s, p)");
	AddMatch(functions, {TEXT, TEXT});
	AddMatch(functions, {TEXT, TEXT, TEXT});
	AddLike<0>(functions);
	AddLike<1>(functions);
	AddLike<2>(functions);
	AddLike<3>(functions);
	AddLikeLists(functions);
	AddArrayMatches(functions);
	functions.Macro("regexp_matches(s, p) AS unnest(lbx_regexp_matches(s, p)), (s, p, f) AS unnest(lbx_regexp_matches(s, p, f))");
}

} // namespace lbx
