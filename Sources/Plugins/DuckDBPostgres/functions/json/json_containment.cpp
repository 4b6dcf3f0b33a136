#include "json_text.hpp"
#include "../running_call.hpp"

namespace lbx {

bool HasStringsOf(std::string_view plain, const Json &wanted) {
	auto has_text = [&](const string &text) { return plain.find(text) != std::string_view::npos; };
	auto has_strings = [&](const Json &item) { return HasStringsOf(plain, item); };
	return (wanted.kind != Json::STRING || has_text(wanted.text)) &&
	       std::all_of(wanted.items.begin(), wanted.items.end(), has_strings) &&
	       std::all_of(wanted.keys.begin(), wanted.keys.end(), has_text);
}

bool JsonContainment::Contains(std::string_view document, const Json &wanted) {
	idx_t at = 0;
	SkipBlanks(document, at);
	parts.clear();
	// An array contains its scalars, but only at the top.
	if (document.substr(at, 1) == "[" && wanted.kind < Json::ARRAY) {
		ForEachPart(document, [&](std::string_view part) { parts.push_back(part); });
		return HasElement(0, wanted);
	}
	return Covers(wanted.kind < Json::ARRAY ? TakeValue(document, at) : document.substr(at), wanted);
}

bool JsonContainment::Covers(std::string_view value, const Json &wanted) {
	auto opening = value.empty() ? '\0' : value[0];
	switch (wanted.kind) {
	case Json::NONE:
		return opening == 'n';
	case Json::FALSE_:
		return opening == 'f';
	case Json::TRUE_:
		return opening == 't';
	case Json::NUMBER:
		return AreEqualNumbers(value, wanted.text);
	case Json::STRING:
		return opening == '"' && IsStringOf(value, wanted.text);
	default:
		break;
	}
	bool is_array = wanted.kind == Json::ARRAY;
	if (opening != (is_array ? '[' : '{')) {
		return false;
	}
	auto first = parts.size();
	ForEachPart(value, [&](std::string_view part) { parts.push_back(part); });
	bool has_all = true;
	for (idx_t i = 0; i < wanted.items.size() && has_all; i++) {
		CheckRunningCall();
		has_all = is_array ? HasElement(first, wanted.items[i]) : HasMember(first, wanted.keys[i], wanted.items[i]);
	}
	parts.resize(first);
	return has_all;
}

bool JsonContainment::HasElement(idx_t first, const Json &wanted) {
	for (auto place = first; place < parts.size(); place++) {
		if (Covers(parts[place], wanted)) {
			return true;
		}
	}
	return false;
}

bool JsonContainment::HasMember(idx_t first, const string &key, const Json &wanted) {
	// Of equal keys the last counts.
	for (auto end = parts.size(); end >= first + 2; end -= 2) {
		if (IsStringOf(parts[end - 2], key)) {
			return Covers(parts[end - 1], wanted);
		}
	}
	return false;
}

} // namespace lbx
