#include "text_shape.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// With so many digits a number fits a BIGINT.
constexpr idx_t NUMBER_BYTES_MAX = 18;

bool ContinuesWord(char byte) {
	return StringUtil::CharacterIsAlphaNumeric(byte) || byte == '_' || byte == '$' || byte == '.' ||
	       uint8_t(byte) > 127;
}

// Behind the quote that closes the one at `start`; npos without one.
idx_t EndOfQuoted(const string &sql, idx_t start) {
	auto end = start;
	while (end < sql.size() && sql[end] == sql[start]) {
		end = sql.find(sql[start], end + 1);
		end += end != string::npos;
	}
	return end;
}

bool IsPlainNumber(std::string_view word) {
	return word.size() <= NUMBER_BYTES_MAX && word.find_first_not_of("0123456789.") == string::npos &&
	       word.find('.') == word.rfind('.') && word.front() != '.' && word.back() != '.';
}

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

string TypeOfNumber(std::string_view word) {
	auto point = word.find('.');
	return point == string::npos ? string(1, NumberOf(word).type().id() == LogicalTypeId::INTEGER ? 'i' : 'b')
	                             : string{'d', char('a' + point), char('a' + word.size())};
}

} // namespace

TextShape::TextShape(string text) : sql(std::move(text)) {
	key.reserve(sql.size());
	idx_t copied = 0;
	for (idx_t start = 0, end = 0; start < sql.size(); start = end) {
		string type;
		if (sql[start] == '\'' || sql[start] == '"') {
			end = EndOfQuoted(sql, start);
			type = sql[start] == '\'' && end != string::npos ? "s" : "";
		} else if (ContinuesWord(sql[start])) {
			end = std::find_if_not(sql.begin() + start, sql.end(), ContinuesWord) - sql.begin();
			auto word = std::string_view(sql).substr(start, end - start);
			type = IsPlainNumber(word) ? TypeOfNumber(word) : "";
		} else {
			end = start + 1;
		}
		if (!type.empty()) {
			// No text has a zero byte.
			key.append(sql, copied, start - copied).append(1, '\0').append(type);
			literals.push_back({start, copied = end});
		}
	}
	key.append(sql, copied);
}

std::string_view TextShape::TextOf(idx_t literal) const {
	return std::string_view(sql).substr(literals[literal].start, literals[literal].end - literals[literal].start);
}

Value TextShape::ValueOf(idx_t literal) const {
	auto text = TextOf(literal);
	if (text[0] != '\'') {
		return NumberOf(text);
	}
	string value;
	for (idx_t i = 1; i + 1 < text.size(); i += 1 + (text[i] == '\'')) {
		value += text[i];
	}
	return Value(std::move(value));
}

idx_t TextShape::CountBefore(idx_t position) const {
	auto is_before = [&](const Literal &literal) { return literal.start < position; };
	return std::partition_point(literals.begin(), literals.end(), is_before) - literals.begin();
}

} // namespace lbx
