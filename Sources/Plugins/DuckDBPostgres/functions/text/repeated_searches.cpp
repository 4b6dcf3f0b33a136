// DuckDB's regexp_replace with the option `g`, and its string_split_regex, search a text again and again. That can take
// the square of its length, and no interrupt ends it. So DuckDB gets an empty text in place of each long one, which
// lets it check the other arguments, and the loops here compute those rows.
#include "../interrupt_points.hpp"
#include "../long_calls.hpp"
#include "../rows.hpp"

#include "duckdb/common/re2_regex.hpp"
#include "duckdb/planner/expression/bound_function_expression.hpp"

namespace lbx {

using namespace duckdb;
using duckdb_re2::StringPiece;

namespace {

constexpr idx_t LONG_TEXT_BYTES = 2048;

class RepeatedSearch {
public:
	// The options are DuckDB's letters, of which the last one counts.
	RepeatedSearch(std::string_view pattern, std::string_view options)
		: written(Flags(options) + string(pattern)), regex(written, duckdb_re2::RegexOptions::NONE) {}

	// As RE2's GlobalReplace: an empty match does not follow another match directly.
	string Replace(std::string_view text, std::string_view replacement) {
		auto last_group = LastGroupIn(replacement);
		if (last_group > 0 && !HasGroup(last_group)) {
			return string(text);
		}
		string replaced;
		idx_t at = 0;
		for (bool follows_match = false; at <= text.size() && Find(text, at, last_group);) {
			idx_t begin = groups[0].data - text.data();
			if (groups[0].size == 0 && begin == at && follows_match) {
				auto next = at < text.size() ? NextCharacter(text, at) : at + 1;
				replaced += text.substr(at, next - at);
				std::tie(at, follows_match) = std::tuple(next, false);
				continue;
			}
			replaced += text.substr(at, begin - at);
			AppendReplacement(replaced, replacement);
			std::tie(at, follows_match) = std::tuple(begin + groups[0].size, true);
		}
		return replaced += text.substr(MinValue<idx_t>(at, text.size()));
	}

	// Each search sees only the rest, so `^` matches at the start of each part.
	void Split(std::string_view rest, const std::function<void(std::string_view)> &add) {
		while (!rest.empty() && Find(rest, 0, 0)) {
			idx_t end = groups[0].data - rest.data();
			if (end == 0 && groups[0].size == 0 && (end = NextCharacter(rest, 0)) == rest.size()) {
				break;
			}
			add(rest.substr(0, end));
			rest.remove_prefix(end + groups[0].size);
		}
		add(rest);
	}

private:
	static string Flags(std::string_view options) {
		auto is_last = [&](const char *letters, char wanted) {
			auto place = options.find_last_of(letters);
			return place != options.npos && options[place] == wanted;
		};
		return string(is_last("ci", 'i') ? "(?i)" : "(?-i)") + (is_last("mnps", 's') ? "(?s)" : "");
	}

	static int LastGroupIn(std::string_view replacement) {
		int last = 0;
		for (idx_t i = 0; i + 1 < replacement.size(); i++) {
			if (replacement[i] == '\\' && StringUtil::CharacterIsDigit(replacement[++i])) {
				last = MaxValue(last, replacement[i] - '0');
			}
		}
		return last;
	}

	// An empty alternative matches the empty text, and the match lists all groups.
	bool HasGroup(idx_t group) const {
		duckdb_re2::Match match;
		return duckdb_re2::RegexMatch(string(), match, duckdb_re2::Regex("|" + written)) && match.groups.size() > group;
	}

	bool Find(std::string_view text, idx_t from, int group_count) {
		StringPiece whole{text.data(), text.size()};
		return ExtractAll(whole, const_cast<duckdb_re2::RE2 &>(regex.GetRegex()), &from, groups, group_count);
	}

	// It ends at a backslash that is followed by neither a digit nor another one.
	void AppendReplacement(string &replaced, std::string_view replacement) const {
		for (idx_t i = 0; i < replacement.size(); i++) {
			if (replacement[i] != '\\') {
				replaced += replacement[i];
			} else if (char next = ++i < replacement.size() ? replacement[i] : 0; StringUtil::CharacterIsDigit(next)) {
				replaced += std::string_view(groups[next - '0'].data, groups[next - '0'].size);
			} else if (next == '\\') {
				replaced += next;
			} else {
				return;
			}
		}
	}

	const string written;
	const duckdb_re2::Regex regex;
	StringPiece groups[10];
};

void AppendParts(RepeatedSearch &search, std::string_view text, Vector &result, idx_t row) {
	auto first = ListVector::GetListSize(result);
	search.Split(text, [&](std::string_view part) {
		auto size = ListVector::GetListSize(result);
		ListVector::Reserve(result, size + 1);
		Store(ListVector::GetEntry(result), size, part);
		ListVector::SetListSize(result, size + 1);
	});
	FlatVector::GetData<list_entry_t>(result)[row] = {first, ListVector::GetListSize(result) - first};
}

void SearchRows(const scalar_function_t &body, DataChunk &input, ExpressionState &state, Vector &result) {
	bool splits = result.GetType().id() == LogicalTypeId::LIST;
	Row row(input);
	// DuckDB splits by a pattern that is no constant without its options.
	bool has_options = input.ColumnCount() == (splits ? 3 : 4) && input.size() > 0 &&
	                   (!splits || state.expr.Cast<BoundFunctionExpression>().children[1]->IsFoldable());
	auto options = has_options ? row.Copy(input.ColumnCount() - 1) : string();
	// The search for a literal ends at its first match.
	bool repeats = (splits || StringUtil::Contains(options, "g")) && !StringUtil::Contains(options, "l");
	auto is_long = [&] { return !row.IsNull(0) && row.Text(0).size() > LONG_TEXT_BYTES && !row.HasNull(); };
	while (repeats && row.row < input.size() && !is_long()) {
		row.row++;
	}
	if (!repeats || row.row == input.size()) {
		return body(input, state, result);
	}
	idx_t count = input.AllConstant() ? 1 : input.size();
	DataChunk shortened;
	shortened.InitializeEmpty(input.GetTypes());
	shortened.Reference(input);
	shortened.SetCardinality(count);
	shortened.data[0].Reference(Vector(TEXT, count));
	for (row.row = 0; row.row < count; row.row++) {
		Store(shortened.data[0], row.row,
		      row.IsNull(0) ? std::nullopt : std::optional(is_long() ? std::string_view("") : row.Text(0)));
	}
	body(shortened, state, result);
	result.Flatten(count);
	std::optional<RepeatedSearch> search;
	string pattern;
	for (row.row = 0; row.row < count; row.row++) {
		if (!is_long()) {
			continue;
		}
		if (!search || pattern != row.Text(1)) {
			search.emplace(pattern = row.Text(1), options);
		}
		splits ? AppendParts(*search, row.Text(0), result, row.row)
			   : Store(result, row.row, search->Replace(row.Text(0), row.Text(2)));
	}
	if (input.AllConstant()) {
		result.SetVectorType(VectorType::CONSTANT_VECTOR);
	}
}

} // namespace

bool SearchRepeatedlyHere(const string &name, ScalarFunction &function) {
	static const unordered_set<string> names = {"regexp_replace", "string_split_regex", "str_split_regex",
	                                            "regexp_split_to_array"};
	if (!names.count(name)) {
		return false;
	}
	function.SetFunctionCallback(
		[body = function.GetFunctionCallback()](DataChunk &input, ExpressionState &state, Vector &result) {
			SearchRows(body, input, state, result);
		});
	return true;
}

} // namespace lbx
