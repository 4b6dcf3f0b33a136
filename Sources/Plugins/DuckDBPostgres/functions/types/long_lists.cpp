#include "long_lists.hpp"

#include "duckdb/common/serializer/deserializer.hpp"
#include "duckdb/common/serializer/serializer.hpp"
#include "duckdb/common/types/uuid.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_binder.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"

#include <charconv>
#include <mutex>

namespace lbx {

using namespace duckdb;

// 1. The text of a list

// The place after the element that begins at `at`.
static idx_t ElementEnd(std::string_view text, idx_t at) {
	bool is_quoted = text[at] == '"';
	std::string_view ends = is_quoted ? "\"" : "\",{}";
	for (at += is_quoted; at < text.size() && ends.find(text[at]) == ends.npos; at++) {
		at += text[at] == '\\';
	}
	return at + is_quoted;
}

idx_t ArrayDepth(std::string_view text) {
	enum { OPENED, AFTER_COMMA, AFTER_ITEM } state = AFTER_COMMA;
	idx_t depth = 0, deepest = 0;
	for (idx_t at = 0; at < text.size(); at++) {
		auto letter = text[at];
		if (StringUtil::CharacterIsSpace(letter)) {
			continue;
		}
		bool fits = letter == '}' ? state != AFTER_COMMA : (letter == ',') == (state == AFTER_ITEM);
		if (!fits || (depth == 0 && letter != '{')) {
			return 0;
		}
		state = letter == '{' ? OPENED : letter == ',' ? AFTER_COMMA : AFTER_ITEM;
		if (letter == '{') {
			deepest = MaxValue(deepest, ++depth);
		} else if (letter == '}') {
			depth--;
		} else if (letter != ',') {
			at = ElementEnd(text, at) - 1;
		}
	}
	return depth == 0 ? deepest : 0;
}

std::optional<vector<Value>> ArrayElements(const string &text) {
	auto at = text.find('{');
	if (ArrayDepth(text) != 1) {
		return std::nullopt;
	}
	vector<Value> items;
	for (at = text.find_first_not_of(" \t\n", at + 1); at < text.size() && text[at] != '}';) {
		bool is_quoted = text[at] == '"';
		string item;
		for (at += is_quoted; at < text.size() && (is_quoted ? text[at] != '"' : !strchr(",}", text[at])); at++) {
			at += text[at] == '\\' && at + 1 < text.size();
			item += text[at];
		}
		if (!is_quoted) {
			item.erase(item.find_last_not_of(" \t\n") + 1);
		}
		at = text.find_first_of(",}", at);
		items.push_back(!is_quoted && StringUtil::CIEquals(item, "null") ? Value(LogicalType::VARCHAR) : Value(item));
		if (at == string::npos || text[at] == '}') {
			break;
		}
		at = text.find_first_not_of(" \t\n", at + 1);
	}
	return items;
}

void AppendElement(string &array, std::string_view element, bool is_quoted) {
	array += array.empty() ? '{' : ',';
	if (!is_quoted) {
		array += element;
		return;
	}
	array += '"';
	for (auto letter : element) {
		array.append(letter == '"' || letter == '\\', '\\') += letter;
	}
	array += '"';
}

std::optional<int64_t> PlainInteger(std::string_view text) {
	int64_t number;
	auto [end, error] = std::from_chars(text.begin(), text.end(), number);
	return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

bool ReadIntegers(vector<Value> &texts) {
	for (auto &value : texts) {
		auto number = value.IsNull() ? std::nullopt : PlainInteger(StringValue::Get(value));
		if (!number) {
			return false;
		}
		value = *number == int32_t(*number) ? Value::INTEGER(*number) : Value::BIGINT(*number);
	}
	return true;
}

namespace {

constexpr const char *LISTED = "lbx_listed";

[[noreturn]] void FailList() {
	Fail(failures::INVALID_OPTION, "22023", "the list must be a constant array of the value's type\nUse IN (…).");
}

// The texts of a constant list without NULLs.
vector<Value> TextsOfList(const Expression &list) {
	auto text = list.GetExpressionClass() == ExpressionClass::BOUND_CONSTANT && list.return_type == TEXT
	                ? &list.Cast<BoundConstantExpression>().value
	                : nullptr;
	auto texts = text && !text->IsNull() ? ArrayElements(StringValue::Get(*text)) : std::nullopt;
	if (!texts || texts->empty() || std::any_of(texts->begin(), texts->end(), [](auto &own) { return own.IsNull(); })) {
		FailList();
	}
	return std::move(*texts);
}

bool IsListedInteger(const LogicalType &type) {
	return type == LogicalType::SMALLINT || type == INT4 || type == INT8;
}

// Nothing if the type has no such value, or only the type's own cast can tell.
std::optional<vector<Value>> ValuesOfType(vector<Value> texts, const LogicalType &type) {
	if (type == TEXT && StringType::GetCollation(type).empty()) {
		return texts;
	}
	bool is_integer = IsListedInteger(type);
	if (!is_integer && type != LogicalType::UUID) {
		return std::nullopt;
	}
	int bits = 8 * GetTypeIdSize(type.InternalType());
	for (auto &value : texts) {
		auto &text = StringValue::Get(value);
		auto number = is_integer ? PlainInteger(text) : std::nullopt;
		if (hugeint_t id; !is_integer && text.size() == UUID::STRING_SIZE && UUID::FromString(text, id, true)) {
			value = Value::UUID(id);
		} else if (number && *number >> (bits - 1) == *number >> 63) {
			value = Value::Numeric(type, *number);
		} else {
			return std::nullopt;
		}
	}
	return texts;
}

// 2. The test

std::string_view BytesAt(const UnifiedVectorFormat &values, PhysicalType type, idx_t index) {
	if (type == PhysicalType::VARCHAR) {
		auto &text = UnifiedVectorFormat::GetData<string_t>(values)[index];
		return {text.GetData(), text.GetSize()};
	}
	return {const_char_ptr_cast(values.data) + index * GetTypeIdSize(type), GetTypeIdSize(type)};
}

class ListedValues {
public:
	explicit ListedValues(vector<Value> values) : values(std::move(values)) {}

	// Made when it is first wanted: most plans give the values to the kernels or to a join.
	const std::unordered_set<std::string_view> &Bytes() {
		std::call_once(once, [&] {
			auto &type = values[0].type();
			stored.emplace(type, values.size());
			for (idx_t i = 0; i < values.size(); i++) {
				stored->SetValue(i, values[i]);
			}
			UnifiedVectorFormat format;
			stored->ToUnifiedFormat(values.size(), format);
			bytes.reserve(values.size());
			for (idx_t i = 0; i < values.size(); i++) {
				bytes.insert(BytesAt(format, type.InternalType(), i));
			}
		});
		return bytes;
	}

	const vector<Value> values;

private:
	std::once_flag once;
	std::optional<Vector> stored;
	std::unordered_set<std::string_view> bytes;
};

struct ListData final : FunctionData {
	explicit ListData(shared_ptr<ListedValues> list, Value text) : list(std::move(list)), text(std::move(text)) {}
	unique_ptr<FunctionData> Copy() const override { return make_uniq<ListData>(list, text); }
	bool Equals(const FunctionData &data) const override {
		auto &other = data.Cast<ListData>();
		return list == other.list || (!text.IsNull() && Value::NotDistinctFrom(text, other.text));
	}

	const shared_ptr<ListedValues> list;
	// NULL for a test that is never planned.
	const Value text;
};

void RunListed(DataChunk &input, ExpressionState &state, Vector &result) {
	auto &bytes = state.expr.Cast<BoundFunctionExpression>().bind_info->Cast<ListData>().list->Bytes();
	auto type = input.data[0].GetType().InternalType();
	UnifiedVectorFormat values;
	input.data[0].ToUnifiedFormat(input.size(), values);
	result.SetVectorType(VectorType::FLAT_VECTOR);
	for (idx_t row = 0; row < input.size(); row++) {
		auto index = values.sel->get_index(row);
		bool is_null = !values.validity.RowIsValid(index);
		FlatVector::Validity(result).Set(row, !is_null);
		FlatVector::GetData<bool>(result)[row] = !is_null && bytes.count(BytesAt(values, type, index)) > 0;
	}
	if (input.AllConstant()) {
		result.SetVectorType(VectorType::CONSTANT_VECTOR);
	}
}

unique_ptr<FunctionData> ReadList(const Expression &list, const LogicalType &type) {
	auto values = ValuesOfType(TextsOfList(list), type);
	if (!values) {
		FailList();
	}
	return make_uniq<ListData>(make_shared_ptr<ListedValues>(std::move(*values)),
	                           list.Cast<BoundConstantExpression>().value);
}

ScalarFunction ListedFunction(const LogicalType &type) {
	ScalarFunction function(LISTED, {type, TEXT}, LogicalType::BOOLEAN, RunListed);
	std::tie(function.catalog_name, function.schema_name) = std::tuple(SYSTEM_CATALOG, "pg_catalog");
	function.SetBindCallback([](ClientContext &, ScalarFunction &own, vector<Bound> &arguments) {
		own.arguments[0] = arguments[0]->return_type;
		return ReadList(*arguments[1], own.arguments[0]);
	});
	function.SetSerializeCallback(
		[](Serializer &writer, const optional_ptr<FunctionData> data, const ScalarFunction &) {
			writer.WriteProperty(100, "list", data->Cast<ListData>().text);
		});
	function.SetDeserializeCallback([](Deserializer &reader, ScalarFunction &own) {
		own.SetErrorMode(FunctionErrors::CANNOT_ERROR);
		return ReadList(BoundConstantExpression(reader.ReadProperty<Value>(100, "list")), own.arguments[0]);
	});
	return function;
}

Bound ListedCall(Bound value, vector<Value> values, const Value &text) {
	auto function = ListedFunction(value->return_type);
	auto data = make_uniq<ListData>(make_shared_ptr<ListedValues>(std::move(values)), text);
	auto shown = make_uniq<BoundConstantExpression>(text.IsNull() ? Value("") : text);
	return make_uniq<BoundFunctionExpression>(LogicalType::BOOLEAN, std::move(function),
	                                          Arguments(std::move(value), std::move(shown)), std::move(data));
}

// 3. Binding

Bound InList(Bound value, const vector<Value> &values) {
	auto list = make_uniq<BoundOperatorExpression>(ExpressionType::COMPARE_IN, LogicalType::BOOLEAN);
	list->children.reserve(values.size() + 1);
	list->children.push_back(std::move(value));
	for (auto &own : values) {
		list->children.push_back(make_uniq<BoundConstantExpression>(own));
	}
	return std::move(list);
}

// As DuckDB binds IN. `declared` is the type of the elements, or NULL for constants that take the value's type.
Bound BindAsIn(ClientContext &context, Bound value, vector<Value> elements, const LogicalType &declared) {
	if (declared == INT8 && !ReadIntegers(elements)) {
		FailList();
	}
	auto type = ExpressionBinder::GetExpressionReturnType(*value);
	auto list = InList(std::move(value), elements);
	auto &operands = list->Cast<BoundOperatorExpression>().children;
	for (idx_t i = 1; i < operands.size(); i++) {
		bool is_literal = declared == INT8 || declared.id() == LogicalTypeId::SQLNULL;
		operands[i] = is_literal ? std::move(operands[i]) : CastTo(context, std::move(operands[i]), declared);
		auto own = is_literal ? ExpressionBinder::GetExpressionReturnType(*operands[i]) : declared;
		if (!BoundComparisonExpression::TryBindComparison(context, type, own, type, ExpressionType::COMPARE_IN)) {
			throw BinderException("Cannot mix values of type %s and %s in IN clause - an explicit cast is required",
			                      type.ToString(), own.ToString());
		}
	}
	for (auto &operand : operands) {
		operand = CastTo(context, std::move(operand), type);
		ExpressionBinder::PushCollation(context, operand, type);
	}
	return list;
}

Bound BindAmong(FunctionBindExpressionInput &input) {
	auto &arguments = input.children;
	auto texts = TextsOfList(*arguments[1]);
	auto type = arguments[0]->return_type, declared = arguments[2]->return_type;
	bool is_alike =
		declared.id() == LogicalTypeId::SQLNULL || declared == type || (declared == INT8 && IsListedInteger(type));
	if (auto values = is_alike ? ValuesOfType(std::move(texts), type) : std::nullopt) {
		auto &text = arguments[1]->Cast<BoundConstantExpression>().value;
		return ListedCall(std::move(arguments[0]), std::move(*values), text);
	}
	return BindAsIn(input.context, std::move(arguments[0]), TextsOfList(*arguments[1]), declared);
}

struct ListExpander final : LogicalOperatorVisitor {
	void VisitExpression(Bound *place) override {
		VisitExpressionChildren(**place);
		if (auto values = LongListOf(**place)) {
			auto list = InList(std::move((*place)->Cast<BoundFunctionExpression>().children[0]), *values);
			list->SetAlias((*place)->GetAlias());
			*place = std::move(list);
		}
	}
};

} // namespace

const vector<Value> *LongListOf(const Expression &expression) {
	return IsCallOf(expression, LISTED)
	           ? &expression.Cast<BoundFunctionExpression>().bind_info->Cast<ListData>().list->values
	           : nullptr;
}

Bound HashedTest(Bound value, vector<Value> list) {
	return ListedCall(std::move(value), std::move(list), Value());
}

void ExpandLongLists(LogicalOperator &plan) {
	ListExpander().VisitOperator(plan);
}

void AddLongLists(Functions &functions) {
	functions.Add(Planned(AMONG, 3, BindAmong));
	functions.Add(ListedFunction(LogicalType::ANY));
}

} // namespace lbx
