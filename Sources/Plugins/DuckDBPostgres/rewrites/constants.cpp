// Casts: their constants as PostgreSQL reads them, written so that the engine does. What is invalid stays as it is, and the engine says so.
#include "../functions/binding.hpp"
#include "../functions/json/json.hpp"
#include "../functions/time/moments.hpp"
#include "../functions/numeric/open_type.hpp"
#include "../functions/rows.hpp"
#include "shapes.hpp"

#include "duckdb/catalog/catalog.hpp"
#include "duckdb/parser/expression/cast_expression.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"
#include "duckdb/parser/expression/operator_expression.hpp"
#include "duckdb/parser/expression/type_expression.hpp"
#include "duckdb/parser/parsed_data/create_type_info.hpp"
#include "duckdb/planner/expression/bound_constant_expression.hpp"

namespace lbx {

using namespace duckdb;

static constexpr const char *VARCHAR_TYPE = "lbx_varchar";
static constexpr const char *CHAR_TYPE = "lbx_char";
static constexpr const char *INTERVAL_TYPE = "lbx_interval";
static constexpr const char *FLOAT_TYPE = "lbx_float";
static constexpr const char *OID_TYPE = "object_number";

// now, today, tomorrow and yesterday are asked for at each execution.
static Tree Moving(const string &word) {
	Tree moment = make_uniq<FunctionExpression>("now", vector<Tree>());
	if (word == "now") {
		return moment;
	}
	moment = make_uniq<CastExpression>(LogicalType::DATE, std::move(moment));
	if (word == "today") {
		return moment;
	}
	vector<Tree> children;
	children.push_back(std::move(moment));
	children.push_back(make_uniq<ConstantExpression>(Value::INTEGER(word == "tomorrow" ? 1 : -1)));
	return make_uniq<FunctionExpression>("+", std::move(children), nullptr, nullptr, false, true);
}

std::optional<string> PlainBoolean(string text) {
	text = StringUtil::Lower(text);
	StringUtil::Trim(text);
	for (string word : {"true", "yes", "on", "1"}) {
		if (!text.empty() && StringUtil::StartsWith(word, text) && text != "o") {
			return "true";
		}
	}
	for (string word : {"false", "no", "off", "0"}) {
		if (!text.empty() && StringUtil::StartsWith(word, text) && text != "o") {
			return "false";
		}
	}
	return std::nullopt;
}

static std::optional<MomentKind> KindOf(const LogicalType &type) {
	switch (type.id()) {
	case LogicalTypeId::DATE:
		return MomentKind::DATE;
	case LogicalTypeId::TIME:
		return MomentKind::TIME;
	case LogicalTypeId::TIME_TZ:
		return MomentKind::TIME_TZ;
	case LogicalTypeId::TIMESTAMP:
		return MomentKind::TIMESTAMP;
	case LogicalTypeId::TIMESTAMP_TZ:
		return MomentKind::TIMESTAMP_TZ;
	default:
		return std::nullopt;
	}
}

// The items of ARRAY[..] or [..]; null for any other expression.
vector<Tree> *ItemsOf(ParsedExpression &expression) {
	if (expression.GetExpressionType() == ExpressionType::ARRAY_CONSTRUCTOR) {
		return &expression.Cast<OperatorExpression>().children;
	}
	auto call = CallOf(expression, "list_value");
	return call ? &call->children : nullptr;
}

// How deep the braces of {{1,2},{3,4}}, or the brackets of ARRAY[[1,2],[3,4]], lie in each other.
static idx_t DepthOf(ParsedExpression &expression, bool is_element = false) {
	if (auto text = is_element ? nullptr : ConstantText(expression)) {
		idx_t depth = 0;
		for (auto letter : *text) {
			if (letter != '{' && !std::isspace(static_cast<unsigned char>(letter))) {
				break;
			}
			depth += letter == '{';
		}
		return depth;
	}
	auto items = ItemsOf(expression);
	if (!items) {
		return 0;
	}
	idx_t inner = 0;
	for (auto &item : *items) {
		inner = std::max(inner, DepthOf(*item, true));
	}
	return 1 + inner;
}

const TypeExpression *NamedType(const LogicalType &type) {
	auto tree = type.id() == LogicalTypeId::UNBOUND ? UnboundType::GetTypeExpression(type).get() : nullptr;
	return tree && tree->GetExpressionClass() == ExpressionClass::TYPE ? &tree->Cast<TypeExpression>() : nullptr;
}

// The rewriter writes varchar(3) and char(3) as types of our own, because the parser drops the lengths of its own ones.
static std::optional<int64_t> LengthOf(const LogicalType &type, bool &is_char) {
	if (!NamedType(type)) {
		return std::nullopt;
	}
	auto &named = *NamedType(type);
	auto &children = named.GetChildren();
	if ((named.GetTypeName() != VARCHAR_TYPE && named.GetTypeName() != CHAR_TYPE) || children.size() != 1 || children[0]->GetExpressionClass() != ExpressionClass::CONSTANT) {
		return std::nullopt;
	}
	is_char = named.GetTypeName() == CHAR_TYPE;
	return children[0]->Cast<ConstantExpression>().value.GetValue<int64_t>();
}

// float is double precision, also in arrays. The engine's own is single.
static Tree WidenedFloat(const ParsedExpression &type) {
	if (type.GetExpressionClass() != ExpressionClass::TYPE) {
		return type.Copy();
	}
	auto &named = type.Cast<TypeExpression>();
	vector<Tree> children;
	for (auto &child : named.GetChildren()) {
		children.push_back(WidenedFloat(*child));
	}
	return make_uniq<TypeExpression>(named.GetCatalog(), named.GetSchema(), named.GetTypeName() == FLOAT_TYPE ? "double" : named.GetTypeName(), std::move(children));
}

static void ShapeConstant(CastExpression &cast, const LogicalType &type, lbx_day_order order) {
	auto text = *ConstantText(*cast.child);
	if (auto kind = KindOf(type)) {
		auto word = type.id() == LogicalTypeId::TIME || type.id() == LogicalTypeId::TIME_TZ ? string() : MomentWord(text);
		if (!word.empty()) {
			cast.child = Moving(word);
		} else if (auto iso = IsoMoment(text, *kind, order)) {
			cast.child = Text(*iso);
		}
	} else if (type.id() == LogicalTypeId::INTERVAL) {
		if (auto plain = PlainInterval(text)) {
			cast.child = Text(*plain);
		}
	} else if (type.id() == LogicalTypeId::BOOLEAN) {
		if (auto plain = PlainBoolean(text)) {
			cast.child = Text(*plain);
		}
	} else if (type.id() == LogicalTypeId::DOUBLE || type.id() == LogicalTypeId::FLOAT) {
		errno = 0;
		double number = type.id() == LogicalTypeId::DOUBLE ? strtod(text.c_str(), nullptr) : strtof(text.c_str(), nullptr);
		cast.child = errno == ERANGE && (number == 0 || std::isinf(number)) ? Wrapped("lbx_unbounded", std::move(cast.child)) : std::move(cast.child);
	} else if (type.IsIntegral() && text.find('.') != string::npos) {
		cast.child = Wrapped("lbx_whole", std::move(cast.child));
	}
}

// The type without looking anything up; an enumeration's labels, for one, are bound with the statement.
LogicalType KnownType(const LogicalType &type) {
	if (type.id() != LogicalTypeId::UNBOUND) {
		return type;
	}
	try {
		return UnboundType::TryDefaultBind(type);
	} catch (const std::exception &) {
		return type;
	}
}

static void Replace(Tree &expression, const char *function, Tree argument) {
	auto alias = expression->GetAlias();
	argument->ClearAlias();
	expression = Wrapped(function, std::move(argument));
	expression->SetAlias(alias);
}

// numeric(p, s) that no DECIMAL holds.
bool ShapeDigits(Tree &expression) {
	auto &cast = expression->Cast<CastExpression>();
	int precision = 0;
	int scale = 0;
	auto name = StringUtil::Replace(cast.cast_type.ToString(), "\"", "");
	if (sscanf(name.c_str(), "DECIMAL(%5d,%5d", &precision, &scale) < 1 || name.back() != ')' || precision < 1 || std::max(precision, std::abs(scale)) > 1000 ||
	    (precision <= NUMERIC_DIGITS && scale >= 0 && scale <= precision)) {
		return false;
	}
	cast.cast_type = OpenType();
	expression = Wrapped("lbx_digits", std::move(expression));
	for (auto number : {precision, scale}) {
		expression->Cast<FunctionExpression>().children.push_back(make_uniq<ConstantExpression>(Value::INTEGER(number)));
	}
	return true;
}

// timestamp(3) and its kin: the engine has other types of that name, or none.
static bool ShapePrecision(Tree &expression) {
	auto &cast = expression->Cast<CastExpression>();
	auto named = NamedType(cast.cast_type);
	if (!named || named->GetChildren().size() != 1 || named->GetChildren()[0]->GetExpressionClass() != ExpressionClass::CONSTANT) {
		return false;
	}
	auto type = KnownType(LogicalType::UNBOUND(make_uniq<TypeExpression>(named->GetCatalog(), named->GetSchema(), named->GetTypeName(), vector<Tree>())));
	if (KindOf(type).value_or(MomentKind::DATE) == MomentKind::DATE) {
		return false;
	}
	auto digits = named->GetChildren()[0]->Copy();
	cast.cast_type = type;
	expression = Wrapped("lbx_rounded", std::move(expression));
	expression->Cast<FunctionExpression>().children.push_back(std::move(digits));
	return true;
}

// The rewriter writes interval day and its kin as a type of our own, with PostgreSQL's modifier.
static bool ShapeIntervalFields(Tree &expression) {
	auto &cast = expression->Cast<CastExpression>();
	auto named = NamedType(cast.cast_type);
	if (!named || named->GetTypeName() != INTERVAL_TYPE || named->GetChildren().size() != 1) {
		return false;
	}
	auto modifier = named->GetChildren()[0]->Copy();
	Replace(expression, "lbx_fitted_interval",
	        ConstantText(*cast.child) ? std::move(cast.child) : make_uniq<CastExpression>(LogicalType::INTERVAL, std::move(cast.child)));
	expression->Cast<FunctionExpression>().children.push_back(std::move(modifier));
	return true;
}

// ARRAY['a', 1]::text[]: elements are cast one by one, and need no type in common. A text among arrays is an array.
// Whether any was cast.
static bool CastElements(ParsedExpression &array, const LogicalType &type) {
	auto items = ItemsOf(array);
	if (!items || type.id() != LogicalTypeId::LIST) {
		return false;
	}
	auto &element = ListType::GetChildType(type);
	bool has_texts = std::any_of(items->begin(), items->end(), [](const Tree &item) { return ConstantText(*item); });
	bool is_mixed = has_texts && std::any_of(items->begin(), items->end(), [](const Tree &item) { return !ConstantText(*item); });
	for (auto &item : *items) {
		is_mixed = CastElements(*item, element) || is_mixed;
	}
	for (idx_t i = 0; is_mixed && i < items->size(); i++) {
		(*items)[i] = make_uniq<CastExpression>(element, std::move((*items)[i]));
	}
	return is_mixed;
}

// For a cast that treats integers differently. A parameter or a quoted literal gets its type from the cast itself.
static void WrapOperand(CastExpression &cast, const char *function) {
	bool is_untyped = cast.child->GetExpressionClass() == ExpressionClass::PARAMETER || ConstantText(*cast.child);
	if (!is_untyped && !CallOf(*cast.child, function)) {
		cast.child = Wrapped(function, std::move(cast.child));
	}
}

// bit(n): the engine's type has no length. Its parser makes bit(1) of a plain BIT, which is what any bit string is cast to.
static bool ShapeBits(Tree &expression) {
	auto &cast = expression->Cast<CastExpression>();
	auto named = NamedType(cast.cast_type);
	if (!named || !StringUtil::CIEquals(named->GetTypeName(), "bit") || named->GetChildren().size() != 1) {
		return false;
	}
	if (named->GetChildren()[0]->ToString() == "1") {
		WrapOperand(cast, "lbx_before_bit");
		return true;
	}
	auto width = named->GetChildren()[0]->Copy();
	auto value = ConstantText(*cast.child) ? make_uniq<CastExpression>(TEXT, std::move(cast.child)) : std::move(cast.child);
	Replace(expression, "lbx_fitted_bits", std::move(value));
	expression->Cast<FunctionExpression>().children.push_back(std::move(width));
	return true;
}

// The binder takes 0.1::real for the same as a 0.1 that it has cast by itself, which PostgreSQL compares as double
// precision, and computes two aggregates that differ so as one. Its cast of a decimal also rounds more than once.
void ShapeReal(ParsedExpression &expression) {
	auto &cast = expression.Cast<CastExpression>();
	if (cast.child->GetExpressionClass() != ExpressionClass::PARAMETER && !ConstantText(*cast.child) &&
	    KnownType(cast.cast_type).id() == LogicalTypeId::FLOAT) {
		cast.child = Wrapped("lbx_before_real", std::move(cast.child));
	}
}

void ShapeCast(Tree &expression, lbx_day_order order) {
	auto &cast = expression->Cast<CastExpression>();
	if (cast.try_cast) {
		return;
	}
	if (cast.cast_type.id() == LogicalTypeId::UNBOUND && cast.cast_type.ToString().find(FLOAT_TYPE) != string::npos) {
		cast.cast_type = LogicalType::UNBOUND(WidenedFloat(*UnboundType::GetTypeExpression(cast.cast_type)));
	}
	// The engine's DECIMAL without a precision has three digits behind the point, whatever they were.
	if (cast.cast_type.id() == LogicalTypeId::UNBOUND && StringUtil::Replace(cast.cast_type.ToString(), "\"", "") == "DECIMAL") {
		return Replace(expression, "lbx_numeric", std::move(cast.child));
	}
	if (auto named = NamedType(cast.cast_type); named && StringUtil::CIEquals(named->GetTypeName(), "jsonpath")) {
		return Replace(expression, "lbx_jsonpath", make_uniq<CastExpression>(TEXT, std::move(cast.child)));
	}
	if (auto named = NamedType(cast.cast_type); named && named->GetTypeName() == OID_TYPE) {
		if (auto text = ConstantText(*cast.child); text && text->find('-') != string::npos) {
			cast.child = make_uniq<CastExpression>(INT4, std::move(cast.child));
		}
		return WrapOperand(cast, "lbx_before_oid");
	}
	if (ShapeDigits(expression) || ShapeBits(expression) || ShapeIntervalFields(expression) || ShapePrecision(expression)) {
		return;
	}
	if (cast.cast_type.id() == LogicalTypeId::UNBOUND && StringUtil::Replace(cast.cast_type.ToString(), "\"", "") == "DECIMAL[]") {
		cast.cast_type = LogicalType::LIST(OpenType());
	}
	bool is_char = false;
	auto length = LengthOf(cast.cast_type, is_char);
	auto type = length ? LogicalType(LogicalType::VARCHAR) : KnownType(cast.cast_type);
	if (type.id() == LogicalTypeId::VARCHAR && !type.HasAlias()) {
		cast.cast_type = type;
		if (!ConstantText(*cast.child)) {
			Replace(expression, "lbx_text", std::move(cast.child));
		}
		if (length) {
			auto alias = expression->GetAlias();
			expression->ClearAlias();
			vector<Tree> children;
			children.push_back(std::move(expression));
			children.push_back(make_uniq<ConstantExpression>(Value::BIGINT(*length)));
			expression = make_uniq<FunctionExpression>("left", std::move(children));
			// Blanks at the end of a character(n) mean nothing.
			if (is_char) {
				expression = Wrapped("rtrim", std::move(expression));
				expression->Cast<FunctionExpression>().children.push_back(Text(" "));
			}
			expression->SetAlias(alias);
		}
		return;
	}
	if (type.id() == LogicalTypeId::LIST) {
		auto depth = DepthOf(*cast.child);
		for (auto inner = type; inner.id() == LogicalTypeId::LIST; inner = ListType::GetChildType(inner)) {
			depth -= depth > 0;
		}
		for (; depth > 0; depth--) {
			type = LogicalType::LIST(type);
			cast.cast_type = type;
		}
		CastElements(*cast.child, type);
		return;
	}
	if (auto text = ConstantText(*cast.child); text && NamedType(cast.cast_type) && StringUtil::CIEquals(NamedType(cast.cast_type)->GetTypeName(), "json")) {
		Json::Parse(*text); // The engine takes NaN, and a comma before a bracket.
	} else if (text) {
		ShapeConstant(cast, type, order);
	}
}

static idx_t DimensionsOf(const LogicalType &type) {
	return type.id() == LogicalTypeId::LIST ? 1 + DimensionsOf(ListType::GetChildType(type)) : 0;
}

void ShapeDimensions(Tree &expression) {
	auto &cast = expression->Cast<CastExpression>();
	auto kind = cast.child->GetExpressionClass();
	// A parameter takes its type from this cast, unless it has one of its own.
	bool is_typed = kind == ExpressionClass::CAST && DimensionsOf(KnownType(cast.child->Cast<CastExpression>().cast_type)) > 1;
	bool is_known = DepthOf(*cast.child) > 0 || kind == ExpressionClass::CONSTANT || (cast.child->HasParameter() && !is_typed);
	if (cast.try_cast || is_known || KnownType(cast.cast_type).id() != LogicalTypeId::LIST) {
		return;
	}
	auto sample = make_uniq<CastExpression>(cast.cast_type, make_uniq<ConstantExpression>(Value()));
	Replace(expression, "lbx_as_array", std::move(cast.child));
	expression->Cast<FunctionExpression>().children.push_back(std::move(sample));
}

void AddType(ClientContext &context, Catalog &catalog, const string &name, const LogicalType &type, bind_logical_type_function_t bind) {
	CreateTypeInfo info(name, type, bind);
	info.catalog = SYSTEM_CATALOG;
	info.schema = DEFAULT_SCHEMA;
	info.temporary = true;
	info.internal = true;
	info.on_conflict = OnCreateConflict::REPLACE_ON_CONFLICT;
	catalog.CreateType(context, info);
}

void AddTypes(ClientContext &context, Catalog &catalog) {
	for (auto name : {VARCHAR_TYPE, CHAR_TYPE, "jsonpath"}) {
		AddType(context, catalog, name, LogicalType::VARCHAR, [](BindLogicalTypeInput &) { return LogicalType(LogicalType::VARCHAR); });
	}
	AddType(context, catalog, INTERVAL_TYPE, LogicalType::INTERVAL, [](BindLogicalTypeInput &) { return LogicalType(LogicalType::INTERVAL); });
	AddType(context, catalog, "varbit", LogicalType::BIT, [](BindLogicalTypeInput &) { return LogicalType(LogicalType::BIT); });
	AddType(context, catalog, FLOAT_TYPE, LogicalType::FLOAT, nullptr);
	AddType(context, catalog, OPEN_TYPE, OpenType(), nullptr);
}

static bool IsPlainInteger(const Expression &value) {
	return value.return_type.IsIntegral() && !value.return_type.HasAlias();
}

// An integer as a bit is its lowest one.
static Bound BindBeforeBit(FunctionBindExpressionInput &input) {
	auto value = std::move(input.children[0]);
	if (!IsPlainInteger(*value)) {
		return value;
	}
	Bound width = make_uniq<BoundConstantExpression>(Value::INTEGER(1));
	return OwnCall(input.context, "lbx_fitted_bits",
	               Arguments(CastTo(input.context, std::move(value), INT8), std::move(width)));
}

// An oid has 32 bits and no sign. An integer keeps its bits, and a bigint must fit.
static Bound BindBeforeOid(FunctionBindExpressionInput &input) {
	auto value = std::move(input.children[0]);
	if (!IsPlainInteger(*value) && value->return_type != TEXT) {
		return value;
	}
	auto id = value->return_type.id();
	auto type = id == LogicalTypeId::SMALLINT || id == LogicalTypeId::INTEGER ? INT4 : INT8;
	return OwnCall(input.context, "lbx_oid_number", Arguments(CastTo(input.context, std::move(value), type)));
}

static int64_t CheckedOid(const Row &row) {
	auto number = row.Get<int64_t>(0);
	if (number != uint32_t(number)) {
		Fail(failures::OUT_OF_RANGE, "22003", "OID out of range\nAn oid is between 0 and 4294967295.");
	}
	return number;
}

void AddConstants(Functions &functions) {
	functions.Add(Planned("lbx_before_bit", 1, BindBeforeBit));
	functions.Add(Planned("lbx_before_oid", 1, BindBeforeOid));
	functions.Add(
		Each("lbx_oid_number", {INT4}, INT8, [](const Row &row) { return int64_t(uint32_t(row.Get<int32_t>(0))); }));
	functions.Add(Each("lbx_oid_number", {INT8}, INT8, CheckedOid));
	functions.Add(Planned("lbx_integer", 1, [](FunctionBindExpressionInput &input) { return CastTo(input.context, std::move(input.children[0]), INT4); }));
	functions.Add(Planned("lbx_as_array", 2, [](FunctionBindExpressionInput &input) {
		auto type = input.children[1]->return_type;
		while (DimensionsOf(type) < DimensionsOf(input.children[0]->return_type)) {
			type = LogicalType::LIST(type);
		}
		return CastTo(input.context, std::move(input.children[0]), type);
	}));
	functions.Add(Each("lbx_unbounded", {TEXT}, TEXT, [](const Row &row) -> string {
		Fail(failures::OUT_OF_RANGE, "22003", "\"" + row.Copy(0) + "\" is out of range for type double precision");
	}));
	// The engine would round.
	functions.Add(Each("lbx_whole", {TEXT}, TEXT, [](const Row &row) -> string {
		Fail(failures::INVALID_VALUE, "22P02", "invalid input syntax for type integer: \"" + row.Copy(0) + "\"\nWrite a whole number, or cast to numeric first.");
	}));
}

} // namespace lbx
