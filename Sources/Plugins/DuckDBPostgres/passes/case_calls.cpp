#include "case_calls.hpp"
#include "../functions/text/collated_case.hpp"
#include "collated_values.hpp"

namespace lbx::collating {

namespace {

bool ChangesCase(const string &name) {
	return name == "lower" || name == "upper" || name == "initcap";
}

// The LIKE for a form of ILIKE. Null for another function.
const char *CaseSensitiveForm(const string &name) {
	static const std::map<string, const char *> forms = {
		{"~~*", "~~"}, {"!~~*", "!~~"}, {"ilike_escape", "like_escape"}, {"not_ilike_escape", "not_like_escape"}};
	auto form = forms.find(name);
	return form == forms.end() ? nullptr : form->second;
}

// Whether it is a search whose pattern may have a class of letters, or whose flags may ignore case. A constant
// pattern can be in PostgreSQL's syntax, or already in the engine's.
bool MayMatchLetters(ClientContext &context, const BoundFunctionExpression &call) {
	auto &name = call.function.name;
	auto &arguments = call.children;
	bool is_search = NameHasAny(name, {"regexp_", "lbx_matches", "substring"});
	if (!is_search || arguments.size() < 2 || arguments[1]->return_type.id() != LogicalTypeId::VARCHAR) {
		return false;
	}
	auto pattern = KnownText(context, *arguments[1]);
	if (!pattern || NameHasAny(StringUtil::Lower(*pattern), {"\\p", "\\w", "\\m", "\\y", "[:"})) {
		return true;
	}
	auto flags = pattern->rfind("(?", 0) == 0 ? pattern->substr(0, pattern->find_first_of("-):")) : string();
	for (idx_t i = name == "regexp_replace" ? 3 : 2; i < arguments.size(); i++) {
		if (arguments[i]->return_type.id() == LogicalTypeId::VARCHAR) {
			flags += KnownText(context, *arguments[i]).value_or("i");
		}
	}
	return flags.find('i') != string::npos;
}

} // namespace

bool DependsOnCase(ClientContext &context, BoundFunctionExpression &call, const Collation &collation) {
	const auto locale = collation.Locale();
	// Where no column or clause names it, the order of bytes comes with the letters of Unicode.
	bool is_ascii = collation.name == Collation::BY_BYTES && collation.strength >= Collation::COLUMN;
	bool is_icu = StringUtil::StartsWith(locale, "icu:");
	// A citext is folded as its index does.
	if ((!is_ascii && !is_icu && !IsTurkic(locale)) || call.children.empty() ||
	    !IsPlainTextType(call.children[0]->return_type) ||
	    (call.children[0]->GetExpressionClass() == ExpressionClass::BOUND_CAST &&
	     call.children[0]->Cast<BoundCastExpression>().child->return_type.GetAlias() == "citext")) {
		return false;
	}
	auto &name = call.function.name;
	return ChangesCase(name) || CaseSensitiveForm(name) || (!is_icu && MayMatchLetters(context, call));
}

void FollowCase(ClientContext &context, Bound &expression, const Collation &collation) {
	auto &call = expression->Cast<BoundFunctionExpression>();
	const auto name = call.function.name, alias = call.GetAlias();
	auto in_case = [&](Bound &text, const string &function) {
		return OwnCall(context, COLLATED_CASE,
		               Arguments(std::move(text), BoundText(collation.Locale()), BoundText(function)));
	};
	if (ChangesCase(name)) {
		expression = in_case(call.children[0], name);
	} else if (auto like = CaseSensitiveForm(name)) {
		for (idx_t i : {0, 1}) {
			call.children[i] = in_case(call.children[i], "lower");
		}
		expression = EngineCall(context, like, std::move(call.children));
	} else {
		call.children[0] = OwnCall(context, ASCII_SUBJECT, Arguments(std::move(call.children[0])));
	}
	expression->SetAlias(alias);
}

} // namespace lbx::collating
