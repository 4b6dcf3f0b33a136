#include "shaped_text.hpp"

namespace lbx {
using namespace duckdb;

namespace {

Value NumberOf(std::string_view word) {
	int64_t digits = 0;
	for (char byte : word) {
		digits = byte == '.' ? digits : digits * 10 + (byte - '0');
	}
	if (auto point = word.find('.'); point != string::npos) {
		return Value::DECIMAL(digits, uint8_t(word.size() - 1), uint8_t(word.size() - 1 - point));
	}
	return digits <= INT32_MAX ? Value::INTEGER(int32_t(digits)) : Value::BIGINT(digits);
}

bool HaveSameTypes(const BoundParameterData &a, const BoundParameterData &b) {
	return a.return_type == b.return_type && a.GetValue().type() == b.GetValue().type() &&
	       StringType::GetCollation(a.return_type) == StringType::GetCollation(b.return_type);
}

} // namespace

ShapedText::ShapedText(string text, const lbx_value_place *given, idx_t count) : sql(std::move(text)) {
	for (idx_t i = 0; i < count; i++) {
		if (!given[i].is_next_item) {
			holes.push_back({i, 0, given[i].is_item});
		}
		holes.back().count++;
		places.push_back({given[i].start, given[i].end, holes.size() - 1});
	}
}

bool ShapedText::SetParameters(const ParameterValues &values) {
	for (idx_t i = 0; i < places.size(); i++) {
		if (auto found = IsParameter(i) ? values.find(ParameterName(i)) : values.end(); found != values.end()) {
			parameters.insert_or_assign(i, found->second);
		} else if (IsParameter(i)) {
			return false;
		}
	}
	// One that the lexer has missed would not be compared.
	return parameters.size() == values.size();
}

std::string_view ShapedText::TextOf(idx_t place) const {
	return std::string_view(sql).substr(places[place].start, places[place].end - places[place].start);
}

Value ShapedText::ValueOf(idx_t place) const {
	if (IsParameter(place)) {
		return parameters.at(place).GetValue();
	}
	auto text = TextOf(place);
	if (text[0] != '\'') {
		return NumberOf(text);
	}
	string value;
	for (idx_t i = 1; i + 1 < text.size(); i += 1 + (text[i] == '\'')) {
		value += text[i];
	}
	return Value(std::move(value));
}

bool ShapedText::HasSameKind(idx_t place, const ShapedText &other, idx_t other_place) const {
	if (!IsParameter(place)) {
		return true;
	}
	auto &own = parameters.at(place), &theirs = other.parameters.at(other_place);
	return HaveSameTypes(own, theirs) && !own.return_type.IsNested() && !own.GetValue().IsNull() &&
	       !theirs.GetValue().IsNull();
}

bool ShapedText::HasSameValue(idx_t place, const ShapedText &other, idx_t other_place) const {
	// A parameter's number may be a column's name.
	if (bool is_same = TextOf(place) == other.TextOf(other_place); !is_same || !IsParameter(place)) {
		return is_same;
	}
	auto &own = parameters.at(place), &theirs = other.parameters.at(other_place);
	// Equal values may differ, as -0 and 0 do, or a day and 24 hours.
	return HaveSameTypes(own, theirs) && Value::NotDistinctFrom(own.GetValue(), theirs.GetValue()) &&
	       own.GetValue().ToString() == theirs.GetValue().ToString();
}

idx_t ShapedText::CountBefore(idx_t position) const {
	auto is_before = [&](const Place &place) { return place.start < position; };
	return std::partition_point(places.begin(), places.end(), is_before) - places.begin();
}

} // namespace lbx
