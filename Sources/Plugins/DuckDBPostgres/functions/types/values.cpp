// Any value as PostgreSQL writes it: as text ({1,2}, (a,b), \x00ff, 1e+20) and as JSON.
//
// The engine casts the leaves of a type to text where it writes them as PostgreSQL does, also those inside lists and structures; what is left
// here is to put them together. `types` are those from before that cast: they tell numbers from texts, and moments.
#include "values.hpp"

#include "Plugins/DuckDBScan/char_type.hpp"
#include "hstore.hpp"
#include "../binding.hpp"
#include "../json/json.hpp"
#include "../numeric/open_type.hpp"
#include "../running_call.hpp"

#include <charconv>
#include <cmath>

namespace lbx {

using namespace duckdb;

// Whether a whole number, as to_chars writes it, has so many binary digits from its first 1 to its last.
static bool IsHalfway(const string &text, int bits) {
	auto mark = text.find('e');
	auto power = std::atoi(text.c_str() + mark + 1) + 1;
	uint64_t odd = 0;
	for (auto letter : text.substr(0, mark)) {
		if (letter >= '0') {
			odd = odd * 10 + (letter - '0');
			power--;
		}
	}
	for (odd >>= __builtin_ctzll(odd); power > 0 && odd >> bits == 0; power--) {
		odd *= 5;
	}
	return power == 0 && odd >> (bits - 1) == 1;
}

// PostgreSQL writes no decimal that lies just between two numbers, as 1e23 does, though it would read back the same.
template <class T>
static string Shortest(T value) {
	static constexpr int BITS = std::numeric_limits<T>::digits;
	char buffer[64];
	string text(buffer, std::to_chars(buffer, std::end(buffer), value, std::chars_format::scientific).ptr);
	T read = value;
	for (int places = 1; std::abs(value) >= T(uint64_t(1) << BITS) && (read != value || IsHalfway(text, BITS + 1)); places++) {
		text.assign(buffer, std::to_chars(buffer, std::end(buffer), value, std::chars_format::scientific, places).ptr);
		std::from_chars(text.data(), text.data() + text.size(), read);
	}
	return text;
}

string WrittenFloat(double value, bool is_single) {
	if (!std::isfinite(value)) {
		return std::isnan(value) ? "NaN" : value < 0 ? "-Infinity" : "Infinity";
	}
	auto text = is_single ? Shortest(static_cast<float>(value)) : Shortest(value);
	auto mark = text.find('e');
	auto exponent = std::atoi(text.c_str() + mark + 1);
	if (exponent < -4 || exponent >= (is_single ? 6 : 15)) {
		return text;
	}
	bool is_negative = text[0] == '-';
	string digits;
	for (auto letter : text.substr(0, mark)) {
		digits += std::isdigit(static_cast<unsigned char>(letter)) ? string(1, letter) : string();
	}
	if (exponent < 0) {
		digits = "0." + string(-exponent - 1, '0') + digits;
	} else if (digits.size() > static_cast<idx_t>(exponent) + 1) {
		digits.insert(exponent + 1, ".");
	} else {
		digits.resize(exponent + 1, '0');
	}
	return (is_negative ? "-" : "") + digits;
}

namespace {

bool IsNative(const LogicalType &type) {
	if (IsOpen(type)) {
		return false;
	}
	switch (type.id()) {
	// The cast of an inet to text adds the mask.
	case LogicalTypeId::VARCHAR:
		return type.GetAlias() == "inet";
	case LogicalTypeId::BOOLEAN:
	case LogicalTypeId::FLOAT:
	case LogicalTypeId::DOUBLE:
	case LogicalTypeId::BLOB:
	case LogicalTypeId::INTERVAL:
		return true;
	default:
		return false;
	}
}

// 1 year 2 mons -3 days +04:05:06.7
string WrittenInterval(interval_t value) {
	string result;
	bool is_before = false;
	std::pair<int64_t, const char *> units[] = {{value.months / 12, "year"}, {value.months % 12, "mon"}, {value.days, "day"}};
	for (auto &unit : units) {
		if (unit.first == 0) {
			continue;
		}
		result += result.empty() ? "" : " ";
		result += is_before && unit.first > 0 ? "+" : "";
		result += std::to_string(unit.first) + " " + unit.second + (unit.first == 1 ? "" : "s");
		is_before = unit.first < 0;
	}
	if (value.micros == 0 && !result.empty()) {
		return result;
	}
	auto micros = value.micros < 0 ? 0 - static_cast<uint64_t>(value.micros) : static_cast<uint64_t>(value.micros);
	auto seconds = micros / 1000000;
	char time[64];
	snprintf(time, sizeof(time), "%s%02llu:%02llu:%02llu", value.micros < 0 ? "-" : is_before ? "+" : "", static_cast<unsigned long long>(seconds / 3600),
	         static_cast<unsigned long long>(seconds / 60 % 60), static_cast<unsigned long long>(seconds % 60));
	result += (result.empty() ? "" : " ") + string(time);
	if (auto rest = micros % 1000000) {
		auto digits = std::to_string(1000000 + rest).substr(1);
		result += "." + digits.substr(0, digits.find_last_not_of('0') + 1);
	}
	return result;
}

bool IsJson(const LogicalType &type) {
	return type.IsJSONType() || type == JsonbType();
}

void AppendBytes(string &result, std::string_view bytes) {
	result += "\\x";
	for (auto byte : bytes) {
		result += "0123456789abcdef"[static_cast<unsigned char>(byte) >> 4];
		result += "0123456789abcdef"[byte & 15];
	}
}

bool HasEra(const LogicalType &type) {
	return type.id() == LogicalTypeId::DATE || type.id() == LogicalTypeId::TIMESTAMP || type.id() == LogicalTypeId::TIMESTAMP_TZ;
}

string Leaf(const Values &values, idx_t place) {
	switch (values.logical_type.id()) {
	case LogicalTypeId::BOOLEAN:
		return UnifiedVectorFormat::GetData<bool>(values.unified)[place] ? "t" : "f";
	case LogicalTypeId::FLOAT:
		return WrittenFloat(UnifiedVectorFormat::GetData<float>(values.unified)[place], true);
	case LogicalTypeId::DOUBLE:
		return WrittenFloat(UnifiedVectorFormat::GetData<double>(values.unified)[place], false);
	case LogicalTypeId::INTERVAL:
		return WrittenInterval(UnifiedVectorFormat::GetData<interval_t>(values.unified)[place]);
	default: {
		auto text = UnifiedVectorFormat::GetData<string_t>(values.unified)[place].GetString();
		if (values.logical_type.id() != LogicalTypeId::BLOB) {
			return text;
		}
		string bytes;
		AppendBytes(bytes, text);
		return bytes;
	}
	}
}

// The engine writes 0.5 as .500 in a numeric(3,3).
bool LacksZero(const LogicalType &type) {
	return type.id() == LogicalTypeId::DECIMAL && DecimalType::GetWidth(type) == DecimalType::GetScale(type);
}

// With the blanks of a character(n), or that zero.
string Filled(const LogicalType &type, string text) {
	if (LacksZero(type)) {
		return text.insert(text[0] == '-', "0");
	}
	auto length = CharType::LengthOf(type);
	return length ? text.append(std::max<int64_t>(*length - CountCharacters(text), 0), ' ') : text;
}

void AppendItem(string &result, const string &item, bool is_record) {
	bool is_word = !is_record && StringUtil::CIEquals(item, "null");
	if (!item.empty() && !is_word && item.find_first_of(is_record ? "(),\"\\ \t\n\r" : "{},\"\\ \t\n\r") == string::npos) {
		result += item;
		return;
	}
	result += '"';
	for (auto letter : item) {
		if (letter == '"' || letter == '\\') {
			result += is_record ? letter : '\\';
		}
		result += letter;
	}
	result += '"';
}

// A map, or a value inside one. Clients know a map as json, and this is the text that they get (JSONText.swift).
string MapJson(const LogicalType &type, const Values &values, idx_t row) {
	auto place = values.unified.sel->get_index(row);
	if (!values.unified.validity.RowIsValid(place)) {
		return "null";
	}
	string result;
	if (type.id() == LogicalTypeId::STRUCT) {
		auto &fields = StructType::GetChildTypes(type);
		for (idx_t i = 0; i < fields.size(); i++) {
			result += (i == 0 ? "" : ", ") + Json::String(fields[i].first).ToText() + ": " +
			          MapJson(fields[i].second, values.children[i], row);
		}
		return "{" + result + "}";
	}
	bool is_map = type.id() == LogicalTypeId::MAP;
	if (!is_map && type.id() != LogicalTypeId::LIST) {
		return HasEra(type) ? Json::String(*WrittenText(type, values, row)).ToText() : WrittenJson(type, values, row);
	}
	auto entry = UnifiedVectorFormat::GetData<list_entry_t>(values.unified)[place];
	auto &items = values.children[0];
	for (idx_t item = entry.offset; item < entry.offset + entry.length; item++) {
		CheckRunningCall(result.size());
		result += item == entry.offset ? "" : ", ";
		if (is_map) {
			auto key = WrittenText(MapType::KeyType(type), items.children[0], item).value_or("");
			result += Json::String(key).ToText() + ": " + MapJson(MapType::ValueType(type), items.children[1], item);
		} else {
			result += MapJson(ListType::GetChildType(type), items, item);
		}
	}
	return is_map ? "{" + result + "}" : "[" + result + "]";
}

} // namespace

std::optional<string> WrittenText(const LogicalType &type, const Values &values, idx_t row) {
	auto place = values.unified.sel->get_index(row);
	if (!values.unified.validity.RowIsValid(place)) {
		return std::nullopt;
	}
	if (HasEra(type)) {
		auto text = Leaf(values, place);
		auto era = text.find(" (BC)");
		return era == string::npos ? text : text.erase(era, 5) + " BC";
	}
	string result;
	if (type.id() == LogicalTypeId::LIST) {
		auto entry = UnifiedVectorFormat::GetData<list_entry_t>(values.unified)[place];
		auto &inner = ListType::GetChildType(type);
		for (idx_t i = 0; i < entry.length; i++) {
			result += i == 0 ? "" : ",";
			CheckRunningCall(result.size());
			auto item = WrittenText(inner, values.children[0], entry.offset + i);
			if (!item || inner.id() == LogicalTypeId::LIST) {
				result += item ? *item : "NULL";
			} else {
				AppendItem(result, *item, false);
			}
		}
		return "{" + result + "}";
	}
	if (type.id() == LogicalTypeId::STRUCT) {
		auto &fields = StructType::GetChildTypes(type);
		for (idx_t i = 0; i < fields.size(); i++) {
			result += i == 0 ? "" : ",";
			if (auto item = WrittenText(fields[i].second, values.children[i], row)) {
				AppendItem(result, *item, true);
			}
		}
		return "(" + result + ")";
	}
	return type.id() == LogicalTypeId::MAP ? MapJson(type, values, row) : Filled(type, Leaf(values, place));
}

// '2024-01-01 02:00:00-08' as "2024-01-01T02:00:00-08:00".
static string IsoText(string text, bool has_zone) {
	if (auto era = text.find(" (BC)"); era != string::npos) {
		return IsoText(text.erase(era, 5), has_zone) + " BC";
	}
	auto blank = text.find(' ');
	if (blank != string::npos) {
		text[blank] = 'T';
		auto sign = has_zone ? text.find_last_of("+-") : string::npos;
		text += sign != string::npos && sign > blank && text.size() - sign == 3 ? ":00" : "";
	}
	return text;
}

string WrittenJson(const LogicalType &type, const Values &values, idx_t row, const char *comma) {
	auto place = values.unified.sel->get_index(row);
	if (!values.unified.validity.RowIsValid(place)) {
		return "null";
	}
	string result;
	if (type.id() == LogicalTypeId::LIST) {
		auto entry = UnifiedVectorFormat::GetData<list_entry_t>(values.unified)[place];
		for (idx_t i = 0; i < entry.length; i++) {
			CheckRunningCall(result.size());
			result += (i == 0 ? "" : comma) + WrittenJson(ListType::GetChildType(type), values.children[0], entry.offset + i);
		}
		return "[" + result + "]";
	}
	if (type.id() == LogicalTypeId::STRUCT) {
		auto &fields = StructType::GetChildTypes(type);
		for (idx_t i = 0; i < fields.size(); i++) {
			auto name = fields[i].first.empty() ? "f" + std::to_string(i + 1) : fields[i].first;
			result += (i == 0 ? "" : comma) + Json::String(name).ToText() + ":" +
			          WrittenJson(fields[i].second, values.children[i], row);
		}
		return "{" + result + "}";
	}
	if (type.id() == LogicalTypeId::MAP) {
		return MapJson(type, values, row);
	}
	auto text = Filled(type, Leaf(values, place));
	// Quotes and backslashes become twice as many.
	CheckRunningCall(2 * text.size());
	if (IsJson(type)) {
		return text;
	}
	if (type == HstoreType()) {
		return ReadHstore(text).ToText();
	}
	if (type.id() == LogicalTypeId::BOOLEAN) {
		return text == "t" ? "true" : "false";
	}
	if ((type.IsNumeric() || IsOpen(type)) && std::isdigit(static_cast<unsigned char>(text.back()))) {
		return text;
	}
	return Json::String(HasEra(type) ? IsoText(text, type.id() == LogicalTypeId::TIMESTAMP_TZ) : text).ToText();
}

LogicalType WrittenType(const LogicalType &type) {
	if (type.id() == LogicalTypeId::LIST) {
		return LogicalType::LIST(WrittenType(ListType::GetChildType(type)));
	}
	if (type.id() == LogicalTypeId::STRUCT) {
		child_list_t<LogicalType> fields;
		for (auto &field : StructType::GetChildTypes(type)) {
			fields.emplace_back(field.first, WrittenType(field.second));
		}
		return LogicalType::STRUCT(std::move(fields));
	}
	if (type.id() == LogicalTypeId::MAP) {
		return LogicalType::MAP(WrittenType(MapType::KeyType(type)), WrittenType(MapType::ValueType(type)));
	}
	return IsNative(type) ? type : LogicalType::VARCHAR;
}

// Functions of any values

using Body = std::optional<string> (*)(const vector<LogicalType> &, const vector<Values> &, idx_t);

static void Run(DataChunk &input, Vector &result, const vector<LogicalType> &types, Body body) {
	bool is_constant = input.AllConstant();
	idx_t count = is_constant ? 1 : input.size();
	vector<Values> values(input.ColumnCount());
	for (idx_t i = 0; i < values.size(); i++) {
		Vector::RecursiveToUnifiedFormat(input.data[i], count, values[i]);
	}
	result.SetVectorType(VectorType::FLAT_VECTOR);
	for (idx_t row = 0; row < count; row++) {
		CheckRunningCall();
		Store(result, row, body(types, values, row));
	}
	if (is_constant) {
		result.SetVectorType(VectorType::CONSTANT_VECTOR);
	}
}

template <Body BODY>
static unique_ptr<FunctionData> Bind(ClientContext &, ScalarFunction &function, vector<unique_ptr<Expression>> &arguments) {
	vector<LogicalType> types;
	function.arguments.clear();
	for (auto &argument : arguments) {
		auto type = argument->return_type;
		if (type.id() == LogicalTypeId::UNKNOWN || type.id() == LogicalTypeId::SQLNULL || type.id() == LogicalTypeId::STRING_LITERAL) {
			type = LogicalType::VARCHAR;
		} else if (type.id() == LogicalTypeId::INTEGER_LITERAL) {
			type = LogicalType::BIGINT;
		}
		types.push_back(type);
		function.arguments.push_back(WrittenType(type));
	}
	function.SetFunctionCallback([types](DataChunk &input, ExpressionState &state, Vector &result) {
		RunningCall call(state);
		Run(input, result, types, BODY);
	});
	return make_uniq<GivenTypes>(std::move(types));
}

// NULL arguments reach the body.
template <Body BODY>
static void AddAny(Functions &functions, const string &name, const LogicalType &type, idx_t least = 1, bool is_variadic = false) {
	ScalarFunction function(name, vector<LogicalType>(least, LogicalType::ANY), type, nullptr, Bind<BODY>);
	function.varargs = is_variadic ? LogicalType::ANY : LogicalType(LogicalTypeId::INVALID);
	function.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	functions.Add(ReboundInStages(function));
}

static std::optional<string> Json1(const vector<LogicalType> &types, const vector<Values> &values, idx_t row) {
	bool is_pretty = values.size() > 1 && WrittenText(types[1], values[1], row) == "t";
	auto json = WrittenJson(types[0], values[0], row, is_pretty ? ",\n " : ",");
	bool is_null = !values[0].unified.validity.RowIsValid(values[0].unified.sel->get_index(row));
	return is_null ? std::optional<string>() : json;
}

// A key is spelled as the value would be in JSON, and always quoted. Nothing for NULL.
static std::optional<string> WrittenKey(const LogicalType &type, const Values &values, idx_t row) {
	auto text = WrittenText(type, values, row);
	if (!text) {
		return std::nullopt;
	}
	if (HasEra(type)) {
		return WrittenJson(type, values, row);
	}
	return Json::String(type.id() == LogicalTypeId::BOOLEAN ? WrittenJson(type, values, row) : *text).ToText();
}

static std::optional<string> Object(const vector<LogicalType> &types, const vector<Values> &values, idx_t row) {
	if (values.size() % 2 != 0) {
		Fail(failures::INVALID_OPTION, "22023", "argument list must have even number of elements\nGive a value for each key.");
	}
	string result;
	for (idx_t i = 0; i < values.size(); i += 2) {
		if (types[i].IsNested() && !IsOpen(types[i]) || IsJson(types[i])) {
			Fail(failures::INVALID_OPTION, "22023", "key value must be scalar, not array, composite, or json\nCast it to text.");
		}
		auto key = WrittenKey(types[i], values[i], row);
		if (!key) {
			Fail(failures::INVALID_OPTION, "22023", "null value not allowed for object key");
		}
		result += (i == 0 ? "" : ", ") + *key + " : " + WrittenJson(types[i + 1], values[i + 1], row);
	}
	return "{" + result + "}";
}

static std::optional<string> Array(const vector<LogicalType> &types, const vector<Values> &values, idx_t row) {
	string result;
	for (idx_t i = 0; i < values.size(); i++) {
		result += (i == 0 ? "" : ", ") + WrittenJson(types[i], values[i], row);
	}
	return "[" + result + "]";
}

template <Body BODY>
static std::optional<string> Canonical(const vector<LogicalType> &types, const vector<Values> &values, idx_t row) {
	auto json = BODY(types, values, row);
	return json ? CanonicalJson(*json) : json;
}

// What json_agg and json_object_agg gathered: a list of values, and one of pairs.
static std::optional<string> Gathered(const vector<LogicalType> &types, const vector<Values> &values, idx_t row) {
	auto place = values[0].unified.sel->get_index(row);
	if (!values[0].unified.validity.RowIsValid(place)) {
		return std::nullopt;
	}
	auto entry = UnifiedVectorFormat::GetData<list_entry_t>(values[0].unified)[place];
	auto &inner = ListType::GetChildType(types[0]);
	string result;
	for (idx_t i = 0; i < entry.length; i++) {
		auto item = WrittenJson(inner, values[0].children[0], entry.offset + i);
		result += (i == 0 ? "" : inner.IsNested() && item != "null" ? ", \n " : ", ") + item;
	}
	return "[" + result + "]";
}

static std::optional<string> GatheredPairs(const vector<LogicalType> &types, const vector<Values> &values, idx_t row) {
	auto place = values[0].unified.sel->get_index(row);
	if (!values[0].unified.validity.RowIsValid(place)) {
		return std::nullopt;
	}
	auto entry = UnifiedVectorFormat::GetData<list_entry_t>(values[0].unified)[place];
	auto &fields = StructType::GetChildTypes(ListType::GetChildType(types[0]));
	auto &pairs = values[0].children[0];
	string result;
	for (idx_t i = 0; i < entry.length; i++) {
		auto pair = pairs.unified.sel->get_index(entry.offset + i);
		auto key = WrittenKey(fields[0].second, pairs.children[0], pair);
		if (!key) {
			Fail(failures::INVALID_OPTION, "22023", "field name must not be null");
		}
		result += (i == 0 ? "" : ", ") + *key + " : " + WrittenJson(fields[1].second, pairs.children[1], pair);
	}
	return "{ " + result + " }";
}

static std::optional<string> Joined(const vector<LogicalType> &types, const vector<Values> &values, idx_t row) {
	string result;
	for (idx_t i = 0; i < values.size(); i++) {
		result += WrittenText(types[i], values[i], row).value_or("");
	}
	return result;
}

// concat of arguments that arrive as they are written.
static void JoinTexts(DataChunk &input, ExpressionState &, Vector &result) {
	bool is_constant = input.AllConstant();
	idx_t count = is_constant ? 1 : input.size();
	auto formats = input.ToUnifiedFormat();
	auto each_text = [&](auto visit) {
		for (idx_t column = 0; column < input.ColumnCount(); column++) {
			auto &format = formats[column];
			auto texts = UnifiedVectorFormat::GetData<string_t>(format);
			for (idx_t row = 0; row < count; row++) {
				if (auto place = format.sel->get_index(row); format.validity.RowIsValid(place)) {
					visit(row, texts[place]);
				}
			}
		}
	};
	std::vector<idx_t> sizes(count);
	each_text([&](idx_t row, const string_t &text) { sizes[row] += text.GetSize(); });
	result.SetVectorType(VectorType::FLAT_VECTOR);
	auto joined = FlatVector::GetData<string_t>(result);
	for (idx_t row = 0; row < count; row++) {
		joined[row] = StringVector::EmptyString(result, std::exchange(sizes[row], 0));
	}
	each_text([&](idx_t row, const string_t &text) {
		memcpy(joined[row].GetDataWriteable() + sizes[row], text.GetData(), text.GetSize());
		sizes[row] += text.GetSize();
	});
	std::for_each(joined, joined + count, [](string_t &text) { text.Finalize(); });
	result.SetVectorType(is_constant ? VectorType::CONSTANT_VECTOR : VectorType::FLAT_VECTOR);
}

static unique_ptr<FunctionData> BindJoined(ClientContext &context, ScalarFunction &function,
                                           vector<unique_ptr<Expression>> &arguments) {
	auto arrives_written = [](const unique_ptr<Expression> &argument) {
		auto &type = argument->return_type;
		return WrittenType(type).id() == LogicalTypeId::VARCHAR && !HasEra(type) && !LacksZero(type) &&
		       !CharType::LengthOf(type);
	};
	auto given = Bind<Joined>(context, function, arguments);
	if (std::all_of(arguments.begin(), arguments.end(), arrives_written)) {
		function.SetFunctionCallback(JoinTexts);
	}
	return given;
}

static std::optional<string> JoinedWith(const vector<LogicalType> &types, const vector<Values> &values, idx_t row) {
	auto separator = WrittenText(types[0], values[0], row);
	std::optional<string> result;
	for (idx_t i = 1; i < values.size() && separator; i++) {
		if (auto text = WrittenText(types[i], values[i], row)) {
			result = result ? std::move(*result) + *separator + *text : *text;
			CheckRunningCall(result->size());
		}
	}
	return separator ? result.value_or("") : std::optional<string>();
}

// array_to_string(array, separator, text for NULL); arrays in it are opened.
static bool AppendJoined(string &result, bool is_first, const LogicalType &type, const Values &values, idx_t row, const string &separator, const std::optional<string> &null) {
	auto entry = UnifiedVectorFormat::GetData<list_entry_t>(values.unified)[values.unified.sel->get_index(row)];
	auto &inner = ListType::GetChildType(type);
	for (idx_t i = 0; i < entry.length; i++) {
		auto place = values.children[0].unified.sel->get_index(entry.offset + i);
		if (inner.id() == LogicalTypeId::LIST && values.children[0].unified.validity.RowIsValid(place)) {
			is_first = AppendJoined(result, is_first, inner, values.children[0], entry.offset + i, separator, null);
			continue;
		}
		auto item = WrittenText(inner, values.children[0], entry.offset + i);
		CheckRunningCall(result.size());
		if (item || null) {
			result += (is_first ? "" : separator) + (item ? *item : *null);
			is_first = false;
		}
	}
	return is_first;
}

static std::optional<string> JoinedArray(const vector<LogicalType> &types, const vector<Values> &values, idx_t row) {
	auto separator = WrittenText(types[1], values[1], row);
	if (!separator || types[0].id() != LogicalTypeId::LIST || !values[0].unified.validity.RowIsValid(values[0].unified.sel->get_index(row))) {
		return std::nullopt;
	}
	string result;
	AppendJoined(result, true, types[0], values[0], row, *separator, WrittenText(types[2], values[2], row));
	return result;
}

// pg_typeof: a type by PostgreSQL's name.
static string TypeName(const LogicalType &type) {
	if (IsOpen(type)) {
		return "numeric";
	}
	switch (type.id()) {
	case LogicalTypeId::LIST:
		return TypeName(ListType::GetChildType(type)) + "[]";
	case LogicalTypeId::DECIMAL:
	case LogicalTypeId::HUGEINT:
		return "numeric";
	case LogicalTypeId::VARCHAR:
		return type.HasAlias() ? StringUtil::Lower(type.GetAlias()) : "text";
	case LogicalTypeId::STRING_LITERAL:
	case LogicalTypeId::SQLNULL:
	case LogicalTypeId::UNKNOWN:
		return "unknown";
	case LogicalTypeId::INTEGER_LITERAL:
		return "integer";
	case LogicalTypeId::FLOAT:
		return "real";
	case LogicalTypeId::DOUBLE:
		return "double precision";
	case LogicalTypeId::BLOB:
		return "bytea";
	case LogicalTypeId::STRUCT:
		return "record";
	case LogicalTypeId::TIMESTAMP:
		return "timestamp without time zone";
	case LogicalTypeId::TIME:
		return "time without time zone";
	default:
		return StringUtil::Lower(type.ToString());
	}
}

static unique_ptr<FunctionData> BindTypeName(ClientContext &, ScalarFunction &function, vector<unique_ptr<Expression>> &arguments) {
	auto name = TypeName(arguments[0]->return_type);
	function.arguments[0] = arguments[0]->return_type.id() == LogicalTypeId::UNKNOWN ? LogicalType(LogicalType::VARCHAR) : arguments[0]->return_type;
	function.SetFunctionCallback([name](DataChunk &, ExpressionState &, Vector &result) { result.Reference(Value(name)); });
	return nullptr;
}

static std::optional<string> Shown(const vector<LogicalType> &types, const vector<Values> &values, idx_t row) {
	return WrittenText(types[0], values[0], row);
}

// CAST(x AS text): the engine's own where it writes what PostgreSQL does.
static unique_ptr<FunctionData> BindText(ClientContext &context, ScalarFunction &function, vector<unique_ptr<Expression>> &arguments) {
	auto &type = arguments[0]->return_type;
	auto id = type.id();
	// int2vector and oidvector have a cast of their own.
	bool is_vector = type.HasAlias() && StringUtil::EndsWith(type.GetAlias(), "vector");
	bool is_ours = !is_vector && !IsOpen(type) &&
	               (id == LogicalTypeId::LIST || id == LogicalTypeId::STRUCT || id == LogicalTypeId::DOUBLE || id == LogicalTypeId::FLOAT || id == LogicalTypeId::BLOB ||
	                id == LogicalTypeId::INTERVAL || HasEra(type) || LacksZero(type));
	if (is_ours || id == LogicalTypeId::MAP) {
		return Bind<Shown>(context, function, arguments);
	}
	// Beside the text of a character(n), trailing blanks count.
	if (CharType::LengthOf(type)) {
		function.SetCollationHandling(FunctionCollationHandling::IGNORE_COLLATIONS);
	}
	function.arguments[0] = LogicalType::VARCHAR;
	function.SetFunctionCallback(ScalarFunction::NopFunction);
	return nullptr;
}

// PostgreSQL prints this cast around each varchar column, and tools copy it. Without the call, scans and policies see
// the column. The call stays around a constant, which would become a literal of any type, and around a real cast.
static unique_ptr<Expression> WithoutTextCast(FunctionBindExpressionInput &input) {
	auto &value = input.children[0];
	bool is_text = value->return_type == TEXT && StringType::GetCollation(value->return_type).empty();
	bool stays = !is_text || value->IsScalar() || value->GetExpressionClass() == ExpressionClass::BOUND_CAST;
	return stays ? nullptr : std::move(value);
}

void AddValues(Functions &functions) {
	auto json = LogicalType::JSON();
	auto jsonb = JsonbType();
	for (auto name : {"to_json", "array_to_json", "row_to_json"}) {
		AddAny<Json1>(functions, name, json);
	}
	AddAny<Json1>(functions, "array_to_json", json, 2);
	AddAny<Json1>(functions, "row_to_json", json, 2);
	AddAny<Canonical<Json1>>(functions, "to_jsonb", jsonb);
	AddAny<Object>(functions, "json_build_object", json, 0, true);
	AddAny<Array>(functions, "json_build_array", json, 0, true);
	AddAny<Canonical<Object>>(functions, "jsonb_build_object", jsonb, 0, true);
	AddAny<Canonical<Array>>(functions, "jsonb_build_array", jsonb, 0, true);
	AddAny<Gathered>(functions, "lbx_json_agg", json);
	AddAny<GatheredPairs>(functions, "lbx_json_object_agg", json);
	AddAny<Shown>(functions, "lbx_written", TEXT);
	ScalarFunction concat("concat", {LogicalType::ANY}, LogicalType::VARCHAR, nullptr, BindJoined);
	concat.varargs = LogicalType::ANY;
	concat.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	functions.Add(ReboundInStages(concat));
	AddAny<JoinedWith>(functions, "concat_ws", LogicalType::VARCHAR, 1, true);
	AddAny<JoinedArray>(functions, "lbx_joined", LogicalType::VARCHAR, 3);
	ScalarFunction type_name("lbx_typeof", {LogicalType::ANY}, LogicalType::VARCHAR, nullptr, BindTypeName);
	type_name.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	functions.Add(type_name);
	functions.Macro("pg_typeof(x) AS lbx_typeof(x)");
	ScalarFunction text("lbx_text", {LogicalType::ANY}, LogicalType::VARCHAR, nullptr, BindText);
	text.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	text.SetBindExpressionCallback(WithoutTextCast);
	functions.Add(ReboundInStages(text));
}

} // namespace lbx
