// Makes one value of a long list of constants, before anything looks at each of them (functions/types/long_lists.hpp).
#include "../functions/types/long_lists.hpp"
#include "shapes.hpp"

#include "duckdb/parser/expression/list.hpp"

namespace lbx {

using namespace duckdb;

namespace {

struct FoldedList {
	string text;
	// NULL for texts that take the type of what they are compared with.
	LogicalType type;
};

// Of whole numbers alone, or texts alone.
std::optional<FoldedList> FoldConstants(const vector<Tree> &items, idx_t first) {
	if (items.size() < first + LONG_LIST_MIN) {
		return std::nullopt;
	}
	bool are_texts = ConstantText(*items[first]);
	FoldedList list{"", are_texts ? LogicalType::SQLNULL : INT8};
	for (idx_t i = first; i < items.size(); i++) {
		if (items[i]->GetExpressionClass() != ExpressionClass::CONSTANT) {
			return std::nullopt;
		}
		auto &value = items[i]->Cast<ConstantExpression>().value;
		auto type = value.type().id();
		if (value.IsNull() || (are_texts ? type != LogicalTypeId::VARCHAR
		                                 : type != LogicalTypeId::INTEGER && type != LogicalTypeId::BIGINT)) {
			return std::nullopt;
		}
		if (are_texts) {
			AppendElement(list.text, StringValue::Get(value), true);
		} else {
			auto number = type == LogicalTypeId::INTEGER ? IntegerValue::Get(value) : BigIntValue::Get(value);
			AppendElement(list.text, std::to_string(number), false);
		}
	}
	list.text += '}';
	return list;
}

// Whether a cast to an array of that type leaves the elements as they are written.
bool TakesElementType(FoldedList &list, const LogicalType &element, const vector<Tree> &items) {
	if (element == TEXT || element == LogicalType::UUID) {
		return std::exchange(list.type, element).id() == LogicalTypeId::SQLNULL;
	}
	if (element != INT4 && element != INT8) {
		return false;
	}
	list.type = INT8;
	return std::all_of(items.begin(), items.end(), [&](const Tree &item) {
		auto text = ConstantText(*item);
		auto number = text ? PlainInteger(*text) : item->Cast<ConstantExpression>().value.GetValue<int64_t>();
		return number && (element == INT8 || *number == int32_t(*number));
	});
}

std::optional<FoldedList> FoldArray(ParsedExpression &array) {
	if (auto text = ConstantText(array)) {
		auto elements = text->size() < 2 * LONG_LIST_MIN ? std::nullopt : ArrayElements(*text);
		bool is_long = elements && elements->size() >= LONG_LIST_MIN &&
		               std::none_of(elements->begin(), elements->end(), [](auto &own) { return own.IsNull(); });
		return is_long ? std::optional(FoldedList{*text, LogicalType::SQLNULL}) : std::nullopt;
	}
	auto cast = array.GetExpressionClass() == ExpressionClass::CAST ? &array.Cast<CastExpression>() : nullptr;
	auto items = ItemsOf(cast ? *cast->child : array);
	auto list = items ? FoldConstants(*items, 0) : std::nullopt;
	if (list && !cast) {
		list->type = list->type == INT8 ? INT8 : TEXT;
	} else if (list) {
		auto type = KnownType(cast->cast_type);
		bool is_kept = !cast->try_cast && type.id() == LogicalTypeId::LIST &&
		               TakesElementType(*list, ListType::GetChildType(type), *items);
		return is_kept ? list : std::nullopt;
	}
	return list;
}

// The only item of IN, where the analyzer has written a long list as one (Analyzer/Engine/EngineWriter+Lists.swift).
std::optional<FoldedList> PackedList(vector<Tree> &operands) {
	auto integers = operands.size() == 2 ? CallOf(*operands[1], "lbx_integer_list") : nullptr;
	auto call = integers || operands.size() != 2 ? integers : CallOf(*operands[1], "lbx_text_list");
	auto text = call && call->children.size() == 1 ? ConstantText(*call->children[0]) : nullptr;
	return text ? std::optional(FoldedList{*text, integers ? INT8 : LogicalType::SQLNULL}) : std::nullopt;
}

// Leaves alone a text that is no such list. The binder then finds no function of that name.
void Unpack(const FoldedList &list, vector<Tree> &operands) {
	auto elements = ArrayElements(list.text);
	if (!elements || elements->empty() || (list.type == INT8 && !ReadIntegers(*elements))) {
		return;
	}
	auto place = operands.back()->GetQueryLocation();
	operands.pop_back();
	for (auto &element : *elements) {
		operands.emplace_back(make_uniq<ConstantExpression>(std::move(element)))->SetQueryLocation(place);
	}
}

// Its type must be known when the call is bound.
bool SuitsFoldedList(const ParsedExpression &value) {
	return HasColumns(value) && !value.HasParameter() && !value.HasSubquery();
}

} // namespace

void ShapeLongList(Tree &expression, bool may_fold) {
	auto kind = expression->GetExpressionType();
	Tree *value = nullptr;
	std::optional<FoldedList> list;
	if (kind == ExpressionType::COMPARE_IN || kind == ExpressionType::COMPARE_NOT_IN) {
		auto &operands = expression->Cast<OperatorExpression>().children;
		list = PackedList(operands);
		if (list && !(may_fold && SuitsFoldedList(*operands[0]))) {
			return Unpack(*list, operands);
		}
		list = list || !may_fold ? std::move(list) : FoldConstants(operands, 1);
		value = &operands[0];
	} else if (may_fold && expression->GetExpressionClass() == ExpressionClass::SUBQUERY) {
		auto &subquery = expression->Cast<SubqueryExpression>();
		if (auto array = ArrayOf(subquery); array && subquery.comparison_type == ExpressionType::COMPARE_EQUAL) {
			std::tie(value, list) = std::tuple(&subquery.child, FoldArray(**array));
		}
	}
	// ArrayElements takes any further brace for that of an inner array.
	if (!list || !SuitsFoldedList(**value) || list->text.find('{', list->text.find('{') + 1) != string::npos) {
		return;
	}
	vector<Tree> arguments;
	arguments.push_back(std::move(*value));
	arguments.push_back(Text(list->text));
	arguments.push_back(make_uniq<ConstantExpression>(Value()));
	if (list->type.id() != LogicalTypeId::SQLNULL) {
		arguments.back() = make_uniq<CastExpression>(list->type, std::move(arguments.back()));
	}
	Tree test = make_uniq<FunctionExpression>(SYSTEM_CATALOG, "pg_catalog", AMONG, std::move(arguments));
	test->SetQueryLocation(expression->GetQueryLocation());
	if (kind == ExpressionType::COMPARE_NOT_IN) {
		test = make_uniq<OperatorExpression>(ExpressionType::OPERATOR_NOT, std::move(test));
	}
	test->SetAlias(expression->GetAlias());
	expression = std::move(test);
}

} // namespace lbx
