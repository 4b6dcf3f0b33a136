// Functions over text that DuckDB lacks or has with another meaning.
#include "Plugins/DuckDBScan/char_type.hpp"
#include "../binding.hpp"
#include "characters.hpp"
#include "citext.hpp"
#include "../rows.hpp"
#include "../running_call.hpp"
#include "../types/ranges.hpp"

#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/common/extension_type_info.hpp"
#include "duckdb/parser/keyword_helper.hpp"
#include "duckdb/planner/expression/bound_cast_expression.hpp"
#include "duckdb/planner/expression/bound_constant_expression.hpp"

#include <cctype>

namespace lbx {

using namespace duckdb;


Value TextList(const vector<std::optional<string>> &items) {
	vector<Value> values;
	for (auto &item : items) {
		// The list, a copy of it, and what each value allocates for its text.
		CheckRunningCall(values.size() * 3 * sizeof(Value));
		values.push_back(item ? Value(*item) : Value(LogicalType::VARCHAR));
	}
	return Value::LIST(LogicalType::VARCHAR, std::move(values));
}

// Bytes as texts have them; zero and what is no ASCII as \\ooo.
static string Escaped(const Row &row) {
	string result;
	for (auto letter : row.Text(0)) {
		auto byte = static_cast<unsigned char>(letter);
		if (byte == 0 || byte >= 0x80) {
			char octal[5];
			snprintf(octal, sizeof(octal), "\\%03o", byte);
			result += octal;
		} else {
			result += byte == '\\' ? "\\\\" : string(1, letter);
		}
	}
	return result;
}

bool IsWord(std::string_view text, idx_t byte) {
	// Blanks, punctuation and symbols beyond ASCII. GIN indexes of trigrams are stored by this list.
	static constexpr std::pair<int32_t, int32_t> others[] = {{0x80, 0xA9},     {0xAB, 0xB4},     {0xB6, 0xB9},     {0xBB, 0xBF},
	                                                         {0xD7, 0xD7},     {0xF7, 0xF7},     {0x2000, 0x206F}, {0x20A0, 0x20CF},
	                                                         {0x2190, 0x245F}, {0x2500, 0x2BFF}, {0x3000, 0x3004}, {0x1F300, 0x1FAFF}};
	int size = 0;
	auto codepoint = Utf8Proc::UTF8ToCodepoint(text.data() + byte, size);
	if (codepoint < 0x80) {
		return std::isalnum(codepoint);
	}
	return std::none_of(std::begin(others), std::end(others), [&](auto &range) { return codepoint >= range.first && codepoint <= range.second; });
}

// The first character of each word in upper case, the others in lower case.
static int32_t Capital(int32_t letter) {
	return letter == SHARP_S ? letter : Utf8Proc::CodepointToUpper(letter);
}

static string InCapitals(const Row &row) {
	auto text = row.Text(0);
	string result;
	int size = 0;
	for (idx_t at = 0; at < text.size(); at += size) {
		char bytes[4];
		int length = 0;
		Utf8Proc::CodepointToUtf8(Capital(Utf8Proc::UTF8ToCodepoint(text.data() + at, size)), length, bytes);
		result.append(bytes, length);
	}
	return result;
}

static ScalarFunction EnginesUpper(ClientContext &context) {
	auto &entry = Catalog::GetEntry<ScalarFunctionCatalogEntry>(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, "upper");
	return entry.functions.GetFunctionByOffset(0);
}

// The engine's own function answers for ranges, and for texts without a sharp s.
static ScalarFunction Upper(ClientContext &context) {
	auto general = EnginesUpper(context).GetFunctionCallback();
	ScalarFunction upper("upper", {TEXT}, TEXT, [general](DataChunk &input, ExpressionState &state, Vector &result) {
		for (Row row(input); row.row < input.size(); row.row++) {
			if (!row.IsNull(0) && row.Text(0).find("ß") != std::string_view::npos) {
				return RunRows(input, result, InCapitals, false, &state);
			}
		}
		general(input, state, result);
	});
	// Before the cast to a text, which would take a parameter's type from it.
	upper.SetBindCallback([](ClientContext &context, ScalarFunction &function, vector<Bound> &arguments) {
		return RangeKind::Of(arguments[0]->return_type)
		           ? EnginesUpper(context).GetBindCallback()(context, function, arguments)
		           : nullptr;
	});
	// A call on a text has nothing to keep, so the optimizer and stages may copy it.
	upper.SetSerializeCallback([](Serializer &, const optional_ptr<FunctionData>, const ScalarFunction &) {});
	upper.SetDeserializeCallback([](Deserializer &, ScalarFunction &) { return unique_ptr<FunctionData>(); });
	return upper;
}

static string Capitalised(const Row &row) {
	auto text = row.Text(0);
	string result;
	bool begins = true;
	for (idx_t byte = 0; byte < text.size();) {
		auto next = NextCharacter(text, byte);
		int size = 0;
		auto codepoint = Utf8Proc::UTF8ToCodepoint(text.data() + byte, size);
		bool is_word = IsWord(text, byte);
		auto changed = is_word ? (begins ? Capital(codepoint) : Utf8Proc::CodepointToLower(codepoint)) : codepoint;
		char bytes[4];
		int length = 0;
		Utf8Proc::CodepointToUtf8(changed, length, bytes);
		result.append(bytes, length);
		begins = !is_word;
		byte = next;
	}
	return result;
}

static string Hexadecimal(uint64_t value) {
	string digits;
	do {
		digits.insert(digits.begin(), "0123456789abcdef"[value % 16]);
		value /= 16;
	} while (value > 0);
	return digits;
}

// From the character `start`, from 1, `length` of them; the part before the first counts towards the length.
static std::string_view Part(std::string_view text, int64_t start, std::optional<int64_t> length) {
	if (length && *length < 0) {
		Fail(failures::INVALID_VALUE, "22011", "negative substring length not allowed");
	}
	constexpr int64_t PLACES_MAX = int64_t(1) << 40; // no text has a character there
	start = std::max(-PLACES_MAX, std::min(start, PLACES_MAX));
	auto from = ByteOf(text, std::max<int64_t>(start, 1) - 1);
	if (!length) {
		return text.substr(from);
	}
	int64_t count = std::max<int64_t>(start + std::min(*length, 2 * PLACES_MAX) - std::max<int64_t>(start, 1), 0);
	auto rest = text.substr(from);
	return rest.substr(0, ByteOf(rest, count));
}

static string Overlaid(std::string_view text, std::string_view other, int64_t start, int64_t length) {
	if (start <= 0) {
		Fail(failures::INVALID_VALUE, "22011", "negative substring length not allowed");
	}
	return string(text.substr(0, ByteOf(text, start - 1))) + string(other) +
	       string(text.substr(ByteOf(text, std::max<int64_t>(start - 1 + length, 0))));
}

static vector<std::optional<string>> Split(std::string_view text, const std::optional<string> &separator) {
	vector<std::optional<string>> items;
	if (text.empty()) {
		return items;
	}
	if (!separator) {
		for (idx_t byte = 0; byte < text.size();) {
			CheckRunningCall(items.size() * sizeof(items[0]));
			auto next = NextCharacter(text, byte);
			items.emplace_back(string(text.substr(byte, next - byte)));
			byte = next;
		}
		return items;
	}
	idx_t begin = 0;
	while (!separator->empty()) {
		auto found = text.find(*separator, begin);
		if (found == std::string_view::npos) {
			break;
		}
		items.emplace_back(string(text.substr(begin, found - begin)));
		begin = found + separator->size();
	}
	items.emplace_back(string(text.substr(begin)));
	return items;
}

static std::optional<Value> Array(const Row &row) {
	if (row.IsNull(0)) {
		return std::nullopt;
	}
	auto items = Split(row.Text(0), row.IsNull(1) ? std::optional<string>() : row.Copy(1));
	if (row.Count() > 2 && !row.IsNull(2)) {
		for (auto &item : items) {
			if (*item == row.Text(2)) {
				item.reset();
			}
		}
	}
	return TextList(items);
}

static std::string_view Field(const Row &row) {
	auto text = row.Text(0), separator = row.Text(1);
	auto number = row.Get<int64_t>(2);
	if (number == 0) {
		Fail(failures::INVALID_OPTION, "22023", "field position must not be zero");
	}
	auto end_of = [&](size_t begin) { return separator.empty() ? string::npos : text.find(separator, begin); };
	// Separators may overlap, so the fields are counted from the left here too.
	if (number < 0) {
		number += 2;
		for (auto end = end_of(0); end != string::npos; end = end_of(end + separator.size())) {
			number++;
		}
	}
	size_t begin = 0, end = end_of(0);
	for (; number > 1 && end != string::npos; number--) {
		begin = end + separator.size();
		end = end_of(begin);
	}
	return number == 1 ? text.substr(begin, end - begin) : std::string_view("");
}

static int32_t FirstOccurrence(const Row &row) {
	auto found = row.Text(0).find(row.Text(1));
	return found == string::npos ? 0 : static_cast<int32_t>(CountCharacters(row.Text(0).substr(0, found))) + 1;
}

// A name has at most 63 bytes, and ends with a whole character.
static string CutToName(const Row &row) {
	const auto text = row.Text(0);
	size_t size = std::min<size_t>(text.size(), 63);
	while (size > 0 && size < text.size() && (text[size] & 0xC0) == 0x80) {
		size--;
	}
	return string(text.substr(0, size));
}

static string Padded(const Row &row, bool is_left) {
	auto text = row.Text(0);
	int64_t length = std::max<int64_t>(row.Get<int64_t>(1), 0);
	string fill = row.Count() > 2 ? row.Copy(2) : " ";
	int64_t missing = length - CountCharacters(text);
	if (missing <= 0 || fill.empty()) {
		return string(text.substr(0, ByteOf(text, length)));
	}
	if (length > 100000000) {
		Fail(failures::OUT_OF_RANGE, "54000", "requested length too large");
	}
	string padding;
	auto size = CountCharacters(fill);
	for (int64_t i = 0; i < missing / size; i++) {
		padding += fill;
	}
	padding += fill.substr(0, ByteOf(fill, missing % size));
	return is_left ? padding + string(text) : string(text) + padding;
}

static string Literal(std::string_view text) {
	string result = "'";
	bool escapes = false;
	for (auto letter : text) {
		escapes = escapes || letter == '\\';
		result += letter == '\'' ? "''" : letter == '\\' ? "\\\\" : string(1, letter);
	}
	return (escapes ? "E" : "") + result + "'";
}

static string Identifier(std::string_view text) {
	bool is_plain = !text.empty() && !std::isdigit(static_cast<unsigned char>(text[0]));
	string result = "\"";
	for (auto letter : text) {
		is_plain = is_plain && (std::islower(static_cast<unsigned char>(letter)) || std::isdigit(static_cast<unsigned char>(letter)) || letter == '_');
		result += letter == '"' ? "\"\"" : string(1, letter);
	}
	// The engine's grammar has no use for these of PostgreSQL's reserved words.
	static const std::set<std::string_view> reserved = {"user",           "grant",        "session_user", "current_user",      "current_role", "current_catalog",
	                                                    "current_schema", "current_date", "current_time", "current_timestamp", "localtime",    "localtimestamp"};
	auto category = KeywordHelper::KeywordCategoryType(string(text));
	is_plain = is_plain && !reserved.count(text) && (category == KeywordCategory::KEYWORD_NONE || category == KeywordCategory::KEYWORD_UNRESERVED);
	return is_plain ? string(text) : result + "\"";
}

static string FormatArgument(const Row &row, idx_t argument, char type) {
	bool is_null = row.IsNull(argument);
	string value = is_null ? string() : row.Copy(argument);
	if (type == 'L') {
		return is_null ? "NULL" : Literal(value);
	}
	if (type != 'I' && type != 's') {
		Fail(failures::INVALID_OPTION, "22023", "unrecognized format() type specifier \"" + string(1, type) + "\"");
	}
	if (type == 'I' && is_null) {
		Fail(failures::INVALID_VALUE, "22004", "null values cannot be formatted as an SQL identifier");
	}
	return type == 'I' ? Identifier(value) : value;
}

// %[position$][-][width]type, where type is s, I or L.
static string Format(const Row &row) {
	auto pattern = row.Text(0);
	string result;
	idx_t next = 1;
	auto fail = [](const string &what) { Fail(failures::INVALID_OPTION, "22023", what); };
	auto number = [&](idx_t &at) {
		int64_t value = 0;
		while (at < pattern.size() && std::isdigit(static_cast<unsigned char>(pattern[at])) && value < 100000000) {
			value = value * 10 + (pattern[at++] - '0');
		}
		return value;
	};
	// n$, or 0 for the next argument.
	auto placed = [&](idx_t &at) -> idx_t {
		auto end = at;
		auto position = number(end);
		if (end == at || end == pattern.size() || pattern[end] != '$') {
			return 0;
		}
		if (position == 0) {
			fail("format specifies argument 0, but arguments are numbered from 1");
		}
		at = end + 1;
		return position;
	};
	auto choose = [&](idx_t position) {
		next = position ? position : next;
		if (next >= row.Count()) {
			fail("too few arguments for format()");
		}
	};
	for (idx_t at = 0; at < pattern.size(); at++) {
		if (pattern[at] != '%') {
			result += pattern[at];
			continue;
		}
		if (++at < pattern.size() && pattern[at] == '%') {
			result += '%';
			continue;
		}
		auto position = placed(at);
		bool is_left = at < pattern.size() && pattern[at] == '-';
		at += is_left;
		auto width = number(at);
		if (at < pattern.size() && pattern[at] == '*') {
			choose(placed(++at));
			width = row.IsNull(next) ? 0 : std::clamp<int64_t>(Value(row.Copy(next)).GetValue<int32_t>(), -100000000, 100000000);
			next++;
			is_left = is_left || width < 0;
			width = std::abs(width);
		}
		if (at >= pattern.size()) {
			fail("unterminated format() type specifier");
		}
		choose(position);
		auto value = FormatArgument(row, next++, pattern[at]);
		auto missing = std::max<int64_t>(width - CountCharacters(value), 0);
		CheckRunningCall(result.size() + value.size() + missing);
		result += is_left ? value + string(missing, ' ') : string(missing, ' ') + value;
	}
	return result;
}

// A character(n) has blanks up to its length, which are not stored.
static Bound BindOctets(FunctionBindExpressionInput &input) {
	auto child = input.children[0].get();
	while (child->GetExpressionClass() == ExpressionClass::BOUND_CAST) {
		child = child->Cast<BoundCastExpression>().child.get();
	}
	auto declared = CharType::LengthOf(child->return_type);
	if (!declared) {
		return nullptr;
	}
	Bound length = make_uniq<BoundConstantExpression>(Value::BIGINT(*declared));
	auto padded = OwnCall(input.context, "rpad", Arguments(std::move(input.children[0]), std::move(length)));
	return OwnCall(input.context, "octet_length", Arguments(std::move(padded)));
}

// Arguments as PostgreSQL writes them for a client, where true is t, or as it casts them to text.
template <bool IS_OUTPUT>
static unique_ptr<FunctionData> BindWritten(ClientContext &context, ScalarFunction &function, vector<Bound> &arguments) {
	for (auto &argument : arguments) {
		argument = OwnCall(context, IS_OUTPUT ? "lbx_written" : "lbx_text", Arguments(std::move(argument)));
	}
	return BindTexts(context, function, arguments);
}

// By characters: the engine keeps a letter and its combining marks together.
static string Reversed(const Row &row) {
	auto text = row.Text(0);
	string reversed(text.size(), 0);
	for (idx_t at = 0, next; at < text.size(); at = next) {
		next = NextCharacter(text, at);
		text.copy(&reversed[text.size() - next], next - at, at);
	}
	return reversed;
}

// DuckDB's own length is fast where statistics say that a column is ASCII, which those of our segments do not.
static void CountByWords(ClientContext &context) {
	for (auto name : {"length", "len", "char_length", "character_length"}) {
		auto &entry = Catalog::GetEntry<ScalarFunctionCatalogEntry>(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, name);
		for (auto &function : entry.functions.functions) {
			if (function.arguments != vector<LogicalType>{LogicalType::VARCHAR}) {
				continue;
			}
			function.SetFunctionCallback([](DataChunk &input, ExpressionState &, Vector &result) {
				UnaryExecutor::Execute<string_t, int64_t>(input.data[0], result, input.size(), [](string_t text) {
					return CountCharacters({text.GetData(), text.GetSize()});
				});
			});
		}
	}
}

// A void is the empty text.
static void AddVoids(Functions &functions) {
	functions.Macro("pg_sleep(s) AS CASE WHEN s::DOUBLE IS NOT NULL THEN "
	                "coalesce(CAST(sleep_ms(CAST(s::DOUBLE * 1000 AS BIGINT)) AS VARCHAR), '') END");
	functions.Macro("setseed(s) AS CASE WHEN s::DOUBLE IS NOT NULL THEN "
	                "coalesce(CAST(system.main.setseed(s::DOUBLE) AS VARCHAR), '') END");
	functions.Macro("pg_sleep_for(i) AS pg_sleep(epoch(i::INTERVAL))");
}

static void AddPadding(Functions &functions) {
	functions.Add(Each("lbx_name", {TEXT}, TEXT, CutToName));
	// The analyzer restores the blanks of a char(n) with it.
	functions.Add(Each("lbx_padded", {TEXT, INT8}, TEXT, [](const Row &row) { return Padded(row, false); }));
	functions.Add(Each("lpad", {TEXT, INT8}, TEXT, [](const Row &row) { return Padded(row, true); }));
	functions.Add(Each("lpad", {TEXT, INT8, TEXT}, TEXT, [](const Row &row) { return Padded(row, true); }));
	functions.Add(Each("rpad", {TEXT, INT8}, TEXT, [](const Row &row) { return Padded(row, false); }));
	functions.Add(Each("rpad", {TEXT, INT8, TEXT}, TEXT, [](const Row &row) { return Padded(row, false); }));
}

void AddText(ClientContext &context, Functions &functions) {
	CountByWords(context);
	functions.Add(Upper(context));
	functions.Add(Each("initcap", {TEXT}, TEXT, Capitalised));
	functions.Add(Each("to_hex", {INT4}, TEXT, [](const Row &row) { return Hexadecimal(static_cast<uint32_t>(row.Get<int32_t>(0))); }));
	functions.Add(Each("to_hex", {INT8}, TEXT, [](const Row &row) { return Hexadecimal(row.Get<int64_t>(0)); }));
	for (auto name : {"substring", "substr"}) {
		functions.Add(Each(name, {TEXT, INT8}, TEXT,
		                   [](const Row &row) { return Part(row.Text(0), row.Get<int64_t>(1), std::nullopt); }));
		functions.Add(Each(name, {TEXT, INT8, INT8}, TEXT,
		                   [](const Row &row) { return Part(row.Text(0), row.Get<int64_t>(1), row.Get<int64_t>(2)); }));
	}
	functions.Add(Each("overlay", {TEXT, TEXT, INT8}, TEXT, [](const Row &row) {
		return Overlaid(row.Text(0), row.Text(1), row.Get<int64_t>(2), CountCharacters(row.Text(1)));
	}));
	functions.Add(Each("overlay", {TEXT, TEXT, INT8, INT8}, TEXT, [](const Row &row) {
		return Overlaid(row.Text(0), row.Text(1), row.Get<int64_t>(2), row.Get<int64_t>(3));
	}));
	functions.Add(EachWithNull("string_to_array", {TEXT, TEXT}, LogicalType::LIST(TEXT), Array));
	functions.Add(EachWithNull("string_to_array", {TEXT, TEXT, TEXT}, LogicalType::LIST(TEXT), Array));
	auto field = Each("split_part", {TEXT, TEXT, INT8}, TEXT, Field);
	field.SetBindExpressionCallback(BindCaselessField);
	functions.Add(field);
	AddPadding(functions);
	auto quote = Each("quote_literal", {LogicalType::ANY}, TEXT, [](const Row &row) { return Literal(row.Text(0)); });
	quote.SetBindCallback(BindWritten<false>);
	functions.Add(quote);
	auto nullable = EachWithNull("quote_nullable", {LogicalType::ANY}, TEXT, [](const Row &row) { return row.IsNull(0) ? string("NULL") : Literal(row.Text(0)); });
	nullable.SetBindCallback(BindWritten<false>);
	functions.Add(nullable);
	auto format = EachWithNull("format", {TEXT}, TEXT, [](const Row &row) -> std::optional<string> {
		return row.IsNull(0) ? std::optional<string>() : Format(row);
	});
	format.varargs = LogicalType::ANY;
	format.SetBindCallback(BindWritten<true>);
	functions.Add(format);
	for (auto name : {"length", "char_length", "character_length"}) {
		functions.Replace(Each(name, {TEXT}, INT4, [](const Row &row) { return static_cast<int32_t>(CountCharacters(row.Text(0))); }));
	}
	auto octets = Each("octet_length", {TEXT}, INT4, [](const Row &row) { return static_cast<int32_t>(row.Text(0).size()); });
	octets.SetBindExpressionCallback(BindOctets);
	functions.Replace(octets);
	functions.Replace(Each("bit_length", {TEXT}, INT4, [](const Row &row) { return static_cast<int32_t>(row.Text(0).size() * 8); }));
	auto search = Each("position", {TEXT, TEXT}, INT4, FirstOccurrence);
	functions.Add(search);
	search.name = "strpos";
	search.SetBindExpressionCallback(BindCaselessPosition);
	functions.Add(search);
	for (auto name : {"length", "octet_length"}) {
		functions.Replace(Each(name, {LogicalType::BLOB}, INT4, [](const Row &row) { return static_cast<int32_t>(row.Text(0).size()); }));
	}
	functions.Replace(Each("reverse", {TEXT}, TEXT, Reversed));
	functions.Add(Each("lbx_escaped", {LogicalType::BLOB}, TEXT, Escaped));
	functions.Macro(
		"encode(b) AS system.main.encode(b), (b, f) AS CASE lower(f) WHEN 'hex' THEN lower(hex(b)) WHEN 'base64' THEN system.main.regexp_replace(to_base64(b), "
		"'(.{76})', '\\1' || chr(10), 'g') WHEN 'escape' THEN lbx_escaped(b) ELSE error('LBX-1009/22023: unrecognized encoding: \"' || f || '\"') END");
	functions.Macro("decode(t) AS system.main.decode(t), (t, f) AS CASE lower(f) WHEN 'hex' THEN unhex(t) WHEN 'base64' THEN from_base64(system.main.regexp_replace(t, "
	                "'[ \t\r\n]', '', 'g')) WHEN 'escape' THEN t::BYTEA ELSE error('LBX-1009/22023: unrecognized encoding: \"' || f || '\"')::BLOB END");
	// Texts are ordered by their bytes anyway.
	for (string comparison : {"<", "<=", ">", ">="}) {
		functions.Macro("\"~" + comparison + "~\"(a, b) AS pg_catalog.lbx_collate(a " + comparison + " b, 'bytes')");
	}
	functions.Macro("sha256(b) AS unhex(system.main.sha256(b))");
	AddVoids(functions);
	functions.Macro("chr(n) AS system.main.chr(n::INTEGER)");
	functions.Macro("btrim(s) AS trim(s, ' '), (s, letters) AS trim(s, letters)");
}

} // namespace lbx
