// A text is compared with a constant list of LIKE patterns in one pass, whatever their number:
//
//   login LIKE ANY (ARRAY['ci', '%-bot', 'k8s_%', …])
//   regexp_full_match(login, '(?s)ci|.*\x2dbot|k8s..*|…')
#include "like_lists.hpp"
#include "../../optimizer/optimizer.hpp"
#include "../binding.hpp"

#include "duckdb/execution/expression_executor.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// Fewer patterns are not worth compiling, and RE2 refuses a very large expression.
constexpr idx_t LISTED_PATTERNS_MIN = 4, LISTED_PATTERN_BYTES_MAX = 8192;

// Nothing if the pattern ends with its escape character, which is an error only for some texts.
std::optional<string> RegexOfLike(const string &pattern) {
	string regex;
	for (idx_t i = 0; i < pattern.size(); i++) {
		if (pattern[i] == '%' || pattern[i] == '_') {
			regex += pattern[i] == '%' ? ".*" : ".";
			continue;
		}
		if (pattern[i] == '\\' && ++i == pattern.size()) {
			return std::nullopt;
		}
		auto byte = uint8_t(pattern[i]);
		regex += byte >= 0x80 || isalnum(byte) ? string(1, pattern[i]) : StringUtil::Format("\\x%02x", int(byte));
	}
	return regex;
}

Bound InLowerCase(ClientContext &context, Bound text) {
	return EngineCall(context, "lower", Arguments(std::move(text)));
}

std::optional<string> RegexOfList(ClientContext &context, const Expression &patterns, bool ignores_case) {
	Value list;
	if (!patterns.IsFoldable() || !ExpressionExecutor::TryEvaluateScalar(context, patterns, list) || list.IsNull() ||
	    ListValue::GetChildren(list).size() < LISTED_PATTERNS_MIN) {
		return std::nullopt;
	}
	vector<string> alternatives;
	idx_t bytes = 0;
	for (auto &element : ListValue::GetChildren(list)) {
		if (element.IsNull() || (bytes += StringValue::Get(element).size() + 1) > LISTED_PATTERN_BYTES_MAX) {
			return std::nullopt;
		}
		auto &written = StringValue::Get(element);
		// How these letters are lowered depends on the collation.
		auto is_of_locale = [](char byte) { return byte == 'I' || (byte & 0x80); };
		if (ignores_case && std::any_of(written.begin(), written.end(), is_of_locale)) {
			return std::nullopt;
		}
		auto pattern = ignores_case ? KnownText(context, *InLowerCase(context, BoundText(written))) : written;
		auto regex = pattern ? RegexOfLike(*pattern) : std::nullopt;
		if (!regex) {
			return std::nullopt;
		}
		alternatives.push_back(std::move(*regex));
	}
	return "(?s)" + StringUtil::Join(alternatives, "|");
}

// (text, patterns, the same test pattern by pattern)
template <bool IGNORES_CASE>
Bound BindLikeList(FunctionBindExpressionInput &input) {
	auto &context = input.context;
	auto &text = input.children[0];
	bool is_plain = text->return_type == TEXT && StringType::GetCollation(text->return_type).empty();
	auto regex =
		is_plain && !IsReferenceMode(context) ? RegexOfList(context, *input.children[1], IGNORES_CASE) : std::nullopt;
	if (!regex) {
		return std::move(input.children[2]);
	}
	auto compared = IGNORES_CASE ? InLowerCase(context, std::move(text)) : std::move(text);
	return EngineCall(context, "regexp_full_match", Arguments(std::move(compared), BoundText(*regex)));
}

} // namespace

void AddLikeLists(Functions &functions) {
	functions.Add(Planned("lbx_like_list", 3, BindLikeList<false>));
	functions.Add(Planned("lbx_ilike_list", 3, BindLikeList<true>));
}

} // namespace lbx
