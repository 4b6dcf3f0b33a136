#include "json_text.hpp"
#include "../running_call.hpp"

#include <algorithm>
#include <forward_list>

namespace lbx {

using namespace duckdb;

LogicalType JsonbType() {
	LogicalType type(LogicalTypeId::VARCHAR);
	type.SetAlias("jsonb");
	return type;
}

// 1. Reading

namespace {

string PlainNumber(const string &text);
bool IsBefore(std::string_view a, std::string_view b);
void AppendQuoted(string &result, const string &text);

// Whether a string has this byte as it is.
bool NeedsNoEscape(char letter) {
	return static_cast<unsigned char>(letter) >= 0x20 && letter != '"' && letter != '\\';
}

// A text that grows by a few bytes at a time, without the call into the library that std::string makes for each step.
class GrowingText {
public:
	explicit GrowingText(idx_t expected) : bytes(expected, 0) {}

	idx_t Size() const { return size; }
	void operator+=(std::string_view more) {
		if (size + more.size() > bytes.size()) {
			bytes.resize(size + more.size() + size / 8 + 64);
		}
		memcpy(bytes.data() + size, more.data(), more.size());
		size += more.size();
	}
	// Removes the end, and returns it.
	string CutFrom(idx_t begin) { return bytes.substr(begin, std::exchange(size, begin) - begin); }
	string Finish() {
		bytes.resize(size);
		return std::move(bytes);
	}

private:
	string bytes;
	idx_t size = 0;
};

class Parser {
public:
	Parser(std::string_view text, bool names_fields) : text(text), names_fields(names_fields) {
	}

	Json Whole() {
		if (text.size() > VALUES_MAX) {
			RequireAtMost(CountValues(), VALUES_MAX, "values for this function");
		}
		auto value = Value(0);
		RequireEnd();
		return value;
	}

	// Without a tree, which would take many times the memory of the text.
	string Canonical() {
		GrowingText out(text.size() + 32);
		Write(out, 0);
		RequireEnd();
		return out.Finish();
	}

private:
	// Values of a tree, or members of one object: about 100 bytes each.
	static constexpr idx_t VALUES_MAX = 4'000'000;
	// As in PostgreSQL.
	static constexpr idx_t CANONICAL_BYTES_MAX = (1 << 28) - 1;

	static void RequireAtMost(idx_t count, idx_t most, const char *unit) {
		if (count > most) {
			Fail("LBX-3006", "54000",
			     "json has more than " + std::to_string(most) + " " + unit + "\nSplit the document into several rows.");
		}
	}

	// By its punctuation, before any memory is spent. An empty array or object counts twice.
	idx_t CountValues() const {
		idx_t count = 1;
		bool is_quoted = false, is_escaped = false;
		for (auto letter : text) {
			is_quoted ^= letter == '"' && !is_escaped;
			is_escaped = letter == '\\' && !is_escaped;
			count += !is_quoted && (letter == ',' || letter == '[' || letter == '{');
		}
		return count;
	}

	void RequireEnd() {
		SkipBlanks();
		if (at < text.size()) {
			Invalid();
		}
	}

	// Calls `item` for each one of an array or object whose opening bracket was taken.
	template <class F>
	void Items(char closing, F item) {
		if (Take(closing)) {
			return;
		}
		do {
			item();
		} while (Take(','));
		if (!Take(closing)) {
			Invalid();
		}
	}

	// With its colon. `place` counts from 0.
	string Key(idx_t place) {
		SkipBlanks();
		if (at >= text.size() || text[at] != '"') {
			Invalid();
		}
		auto key = Quoted();
		if (!Take(':')) {
			Invalid();
		}
		return names_fields && key.empty() ? "f" + std::to_string(place + 1) : key;
	}

	void Write(GrowingText &out, idx_t depth) {
		Json::RequireDepth(depth);
		if (Take('{')) {
			WriteObject(out, depth);
		} else if (Take('[')) {
			out += "[";
			auto start = out.Size();
			Items(']', [&] {
				if (out.Size() > start) {
					out += ", ";
				}
				Write(out, depth + 1);
			});
			out += "]";
		} else if (auto plain = TakePlainString(); !plain.empty()) {
			out += plain;
		} else {
			auto scalar = Value(depth);
			out += scalar.kind == Json::NUMBER ? PlainNumber(scalar.text) : scalar.ToText();
		}
		RequireAtMost(out.Size(), CANONICAL_BYTES_MAX, "bytes");
	}

	// The end of the bytes from `from` on that need no escape.
	idx_t PlainEnd(idx_t from) const {
		while (from < text.size() && NeedsNoEscape(text[from])) {
			from++;
		}
		return from;
	}

	// A string without escapes, which is canonical as it stands, with its quotes. Empty if something else comes next.
	std::string_view TakePlainString() {
		auto end = at < text.size() && text[at] == '"' ? PlainEnd(at + 1) : text.size();
		if (end == text.size() || text[end] != '"') {
			return {};
		}
		auto begin = std::exchange(at, end + 1);
		return text.substr(begin, at - begin);
	}

	// Writes a key and its colon. Returns the key, which lies in the text, or in `decoded` if it differs from that.
	std::string_view WriteKey(GrowingText &out, idx_t place, std::forward_list<string> &decoded) {
		SkipBlanks();
		auto begin = at;
		auto plain = TakePlainString();
		if (plain.size() > 2 && Take(':')) {
			out += plain;
			out += ": ";
			return plain.substr(1, plain.size() - 2);
		}
		at = begin;
		decoded.push_front(Key(place));
		out += Json::String(decoded.front()).ToText() + ": ";
		return decoded.front();
	}

	// Members are written as they come, and moved afterwards if their keys are out of order.
	void WriteObject(GrowingText &out, idx_t depth) {
		struct Member {
			std::string_view key;
			uint32_t begin, end;
		};
		std::vector<Member> members;
		members.reserve(8);
		std::forward_list<string> decoded;
		out += "{";
		auto start = out.Size();
		auto separate = [&] {
			if (out.Size() > start) {
				out += ", ";
			}
		};
		bool is_sorted = true;
		Items('}', [&] {
			separate();
			uint32_t begin = out.Size() - start;
			auto key = WriteKey(out, members.size(), decoded);
			is_sorted = is_sorted && (members.empty() || IsBefore(members.back().key, key));
			Write(out, depth + 1);
			members.push_back({key, begin, static_cast<uint32_t>(out.Size() - start)});
			RequireAtMost(members.size(), VALUES_MAX, "keys in one object");
		});
		if (!is_sorted) {
			std::sort(members.begin(), members.end(),
			          [](auto &a, auto &b) { return a.key == b.key ? a.begin < b.begin : IsBefore(a.key, b.key); });
			auto written = out.CutFrom(start);
			for (idx_t i = 0; i < members.size(); i++) {
				if (i + 1 == members.size() || members[i + 1].key != members[i].key) {
					separate();
					out += std::string_view(written).substr(members[i].begin, members[i].end - members[i].begin);
				}
			}
		}
		out += "}";
	}

	[[noreturn]] void Invalid() {
		Fail(failures::INVALID_VALUE, "22P02", "invalid input syntax for type json");
	}

	void SkipBlanks() {
		while (at < text.size() && IsJsonBlank(text[at])) {
			at++;
		}
	}

	bool Take(char letter) {
		SkipBlanks();
		if (at < text.size() && text[at] == letter) {
			at++;
			return true;
		}
		return false;
	}

	Json Value(idx_t depth) {
		Json::RequireDepth(depth);
		SkipBlanks();
		if (at >= text.size()) {
			Invalid();
		}
		switch (text[at]) {
		case '{':
			return Object(depth);
		case '[':
			return Array(depth);
		case '"':
			return Json::String(Quoted());
		case 't':
			return Word("true", Json::TRUE_);
		case 'f':
			return Word("false", Json::FALSE_);
		case 'n':
			return Word("null", Json::NONE);
		default:
			return Number();
		}
	}

	Json Word(const char *word, Json::Kind kind) {
		if (text.substr(at, strlen(word)) != word) {
			Invalid();
		}
		at += strlen(word);
		Json json;
		json.kind = kind;
		return json;
	}

	Json Object(idx_t depth) {
		Json json;
		json.kind = Json::OBJECT;
		at++;
		Items('}', [&] {
			json.keys.push_back(Key(json.keys.size()));
			json.items.push_back(Value(depth + 1));
		});
		return json;
	}

	Json Array(idx_t depth) {
		Json json;
		json.kind = Json::ARRAY;
		at++;
		Items(']', [&] { json.items.push_back(Value(depth + 1)); });
		return json;
	}

	idx_t Digits() {
		idx_t begin = at;
		while (at < text.size() && text[at] >= '0' && text[at] <= '9') {
			at++;
		}
		if (at == begin) {
			Invalid();
		}
		return at - begin;
	}

	Json Number() {
		Json json;
		json.kind = Json::NUMBER;
		idx_t begin = at;
		at += text[at] == '-';
		bool has_zero = at < text.size() && text[at] == '0';
		if (Digits() > 1 && has_zero) {
			Invalid();
		}
		if (at < text.size() && text[at] == '.') {
			at++;
			Digits();
		}
		if (at < text.size() && (text[at] | 0x20) == 'e') {
			at++;
			at += at < text.size() && (text[at] == '-' || text[at] == '+');
			Digits();
		}
		json.text = string(text.substr(begin, at - begin));
		return json;
	}

	uint32_t Unit() {
		uint32_t value = 0;
		for (int i = 0; i < 4; i++, at++) {
			auto letter = at < text.size() ? text[at] : ' ';
			if (!std::isxdigit(static_cast<unsigned char>(letter))) {
				Invalid();
			}
			value = value * 16 + (letter <= '9' ? letter - '0' : (letter | 0x20) - 'a' + 10);
		}
		return value;
	}

	void AppendCodepoint(string &result, uint32_t code) {
		if (code >= 0xD800 && code < 0xDC00 && text.substr(at, 2) == "\\u") {
			at += 2;
			code = 0x10000 + ((code - 0xD800) << 10) + (Unit() - 0xDC00);
		}
		if (code == 0 || (code >= 0xD800 && code < 0xE000) || code > 0x10FFFF) {
			Fail(failures::INVALID_VALUE, code == 0 ? "22P05" : "22P02", code == 0 ? "unsupported Unicode escape sequence" : "invalid input syntax for type json");
		}
		if (code < 0x80) {
			result += static_cast<char>(code);
			return;
		}
		static const uint32_t leads[] = {0, 0xC0, 0xE0, 0xF0};
		int more = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
		result += static_cast<char>(leads[more] | (code >> (6 * more)));
		while (more-- > 0) {
			result += static_cast<char>(0x80 | ((code >> (6 * more)) & 0x3F));
		}
	}

	string Quoted() {
		auto end = PlainEnd(++at);
		string result(text.substr(at, end - at));
		for (at = end; at < text.size() && text[at] != '"';) {
			if (static_cast<unsigned char>(text[at]) < 0x20) {
				Invalid();
			}
			if (text[at] != '\\') {
				result += text[at++];
				continue;
			}
			auto letter = at + 1 < text.size() ? text[at + 1] : ' ';
			at += 2;
			static const char *const from = "\"\\/bfnrt";
			static const char *const to = "\"\\/\b\f\n\r\t";
			if (letter == 'u') {
				AppendCodepoint(result, Unit());
			} else if (auto found = strchr(from, letter)) {
				result += to[found - from];
			} else {
				Invalid();
			}
		}
		if (at >= text.size()) {
			Invalid();
		}
		at++;
		return result;
	}

	std::string_view text;
	idx_t at = 0;
	const bool names_fields;
};

// A number as numeric writes it: without an exponent.
string PlainNumber(const string &text) {
	auto is_exponent = [](char letter) { return (letter | 0x20) == 'e'; };
	if (text[0] != '-' && std::none_of(text.begin(), text.end(), is_exponent)) {
		return text;
	}
	auto mark = text.find_first_of("eE");
	auto number = text.substr(0, mark);
	bool is_negative = number[0] == '-';
	number = number.substr(is_negative);
	auto point = number.find('.');
	auto digits = number.substr(0, point) + (point == string::npos ? "" : number.substr(point + 1));
	int64_t whole = point == string::npos ? number.size() : point;
	int64_t fraction = digits.size() - whole;
	if (mark != string::npos) {
		auto exponent = text.size() - mark > 8 ? int64_t(1000000) : std::stoll(text.substr(mark + 1));
		if (std::abs(exponent) > 16383) {
			Fail(failures::OUT_OF_RANGE, "22003", "value overflows numeric format");
		}
		whole += exponent;
		fraction = std::max<int64_t>(fraction - exponent, 0);
	}
	if (whole <= 0) {
		digits.insert(0, 1 - whole, '0');
		whole = 1;
	}
	digits.resize(whole + fraction, '0');
	auto first = std::min<idx_t>(digits.find_first_not_of('0') == string::npos ? digits.size() : digits.find_first_not_of('0'), whole - 1);
	bool is_zero = digits.find_first_not_of('0') == string::npos;
	return (is_negative && !is_zero ? "-" : "") + digits.substr(first, whole - first) + (fraction > 0 ? "." + digits.substr(whole) : "");
}

bool IsBefore(std::string_view a, std::string_view b) {
	return a.size() != b.size() ? a.size() < b.size() : a < b;
}

void AppendQuoted(string &result, const string &text) {
	result += '"';
	auto plain = std::find_if_not(text.begin(), text.end(), NeedsNoEscape) - text.begin();
	result.append(text, 0, plain);
	for (auto letter : std::string_view(text).substr(plain)) {
		static const char *const from = "\"\\\b\f\n\r\t";
		static const char *const to = "\"\\bfnrt";
		auto found = letter ? strchr(from, letter) : nullptr;
		if (found) {
			result += '\\';
			result += to[found - from];
		} else if (static_cast<unsigned char>(letter) < 0x20) {
			char escaped[8];
			snprintf(escaped, sizeof(escaped), "\\u%04x", letter);
			result += escaped;
		} else {
			result += letter;
		}
	}
	result += '"';
}

} // namespace

Json Json::Parse(std::string_view text, bool names_fields) {
	return Parser(text, names_fields).Whole();
}

void Json::RequireDepth(idx_t depth) {
	if (depth > 1000) {
		Fail("LBX-3006", "54001", "json is nested deeper than 1000 levels");
	}
}

Json Json::String(string text) {
	Json json;
	json.kind = STRING;
	json.text = std::move(text);
	return json;
}

void Json::Canonicalise() {
	for (auto &item : items) {
		item.Canonicalise();
	}
	if (kind == NUMBER) {
		text = PlainNumber(text);
	}
	if (kind != OBJECT) {
		return;
	}
	vector<idx_t> order;
	for (idx_t i = 0; i < keys.size(); i++) {
		order.push_back(i);
	}
	std::stable_sort(order.begin(), order.end(), [&](idx_t a, idx_t b) { return IsBefore(keys[a], keys[b]); });
	Json sorted;
	for (auto i : order) {
		if (!sorted.keys.empty() && sorted.keys.back() == keys[i]) {
			sorted.items.back() = std::move(items[i]);
		} else {
			sorted.keys.push_back(std::move(keys[i]));
			sorted.items.push_back(std::move(items[i]));
		}
	}
	keys = std::move(sorted.keys);
	items = std::move(sorted.items);
}

string CanonicalJson(std::string_view text, bool names_fields) {
	return Parser(text, names_fields).Canonical();
}

// 2. Writing

string Json::ToText(bool is_canonical) const {
	static const char *const words[] = {"null", "false", "true"};
	string result;
	switch (kind) {
	case NUMBER:
		return text;
	case STRING:
		AppendQuoted(result, text);
		return result;
	case ARRAY:
	case OBJECT:
		result = kind == ARRAY ? "[" : "{";
		for (idx_t i = 0; i < items.size(); i++) {
			result += i == 0 ? "" : is_canonical ? ", " : ",";
			if (kind == OBJECT) {
				AppendQuoted(result, keys[i]);
				result += is_canonical ? ": " : ":";
			}
			result += items[i].ToText(is_canonical);
		}
		return result + (kind == ARRAY ? "]" : "}");
	default:
		return words[kind];
	}
}

std::optional<string> Json::ToPlain() const {
	return kind == NONE ? std::optional<string>() : kind == STRING ? text : ToText();
}

string Json::ToPretty(idx_t depth) const {
	if (kind != ARRAY && kind != OBJECT) {
		return ToText();
	}
	string result = kind == ARRAY ? "[" : "{";
	string indent((depth + 1) * 4, ' ');
	for (idx_t i = 0; i < items.size(); i++) {
		result += (i == 0 ? "\n" : ",\n") + indent;
		if (kind == OBJECT) {
			AppendQuoted(result, keys[i]);
			result += ": ";
		}
		result += items[i].ToPretty(depth + 1);
		CheckRunningCall(result.size());
	}
	return result + "\n" + string(depth * 4, ' ') + (kind == ARRAY ? "]" : "}");
}

// 3. Parts

void Json::Put(const string &key, Json value) {
	idx_t place = 0;
	while (place < keys.size() && IsBefore(keys[place], key)) {
		place++;
	}
	if (place < keys.size() && keys[place] == key) {
		items[place] = std::move(value);
		return;
	}
	keys.insert(keys.begin() + place, key);
	items.insert(items.begin() + place, std::move(value));
}

void Json::Remove(const string &key) {
	for (idx_t i = items.size(); i-- > 0;) {
		bool is_named = kind == OBJECT ? keys[i] == key : items[i].kind == STRING && items[i].text == key;
		if (!is_named) {
			continue;
		}
		items.erase(items.begin() + i);
		if (kind == OBJECT) {
			keys.erase(keys.begin() + i);
		}
	}
}

const Json *Json::Member(std::string_view key) const {
	// From the end: of repeated keys in json the last counts.
	for (idx_t i = kind == OBJECT ? keys.size() : 0; i-- > 0;) {
		if (keys[i] == key) {
			return &items[i];
		}
	}
	return nullptr;
}

const Json *Json::Element(int64_t index) const {
	int64_t count = items.size();
	index += index < 0 ? count : 0;
	return kind == ARRAY && index >= 0 && index < count ? &items[index] : nullptr;
}

std::optional<int64_t> IndexOf(const string &text) {
	char *end = nullptr;
	auto value = strtoll(text.c_str(), &end, 10);
	return text.empty() || *end || text.size() > 10 ? std::optional<int64_t>() : value;
}

const Json *Json::At(const vector<string> &path) const {
	auto place = this;
	for (auto &step : path) {
		auto index = place->kind == ARRAY ? IndexOf(step) : std::optional<int64_t>();
		place = place->kind == ARRAY ? (index ? place->Element(*index) : nullptr) : place->Member(step);
		if (!place) {
			return nullptr;
		}
	}
	return place;
}

bool AreEqualNumbers(std::string_view a, std::string_view b) {
	auto trimmed = [](std::string_view number) {
		if (number.find('.') != string::npos) {
			number = number.substr(0, number.find_last_not_of('0') + 1);
			number.remove_suffix(number.back() == '.');
		}
		return number;
	};
	return trimmed(a) == trimmed(b);
}

bool Json::operator==(const Json &other) const {
	if (kind == NUMBER && other.kind == NUMBER) {
		return AreEqualNumbers(text, other.text);
	}
	return kind == other.kind && text == other.text && keys == other.keys && items == other.items;
}

const char *Json::TypeName() const {
	static const char *const names[] = {"null", "boolean", "boolean", "number", "string", "array", "object"};
	return names[kind];
}

} // namespace lbx
