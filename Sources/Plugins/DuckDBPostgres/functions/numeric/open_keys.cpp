// The order of numeric without a precision. The engine compares bytes, so it is given a key, the same for 1.0 and 1.00:
//
//   1 -Infinity, 2 a number below zero, 3 zero, 4 a number above zero, 5 Infinity, 6 NaN
//   of a number: the place of its first digit in three bytes, then its digits, two a byte, plus 1, without zeros at the end; then 0
//   below zero all behind the first byte is complemented
//
// Keys are made by a cast, which the engine carries into arrays and rows. What gives back one of the values that it has sorted gets them ranked: the
// key, a blank, and the number's own text.
#include "../rows.hpp"
#include "open_type.hpp"

#include "duckdb/catalog/catalog.hpp"
#include "duckdb/common/type_visitor.hpp"
#include "duckdb/common/vector_operations/unary_executor.hpp"
#include "duckdb/function/cast/cast_function_set.hpp"
#include "duckdb/main/config.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_binder.hpp"

namespace lbx {

using namespace duckdb;

// Bytes that a key may have beyond those of its text.
static constexpr size_t KEY_OVERHEAD = 5;

// Returns the end of the key.
static char *WriteKey(std::string_view text, char *key) {
	bool is_negative = text[0] == '-';
	auto begin = text.begin() + is_negative, end = text.end();
	auto is_significant = [](char letter) { return letter > '0'; };
	auto first = begin;
	while (first < end && !is_significant(*first)) {
		first++;
	}
	if (first == end || *begin > '9') {
		*key++ = first == end ? '\3' : *begin == 'N' ? '\6' : is_negative ? '\1' : '\5';
		return key;
	}
	*key++ = is_negative ? '\2' : '\4';
	auto put = [&](size_t byte) { *key++ = static_cast<char>(is_negative ? ~byte : byte); };
	auto point = std::find(begin, end, '.');
	size_t place = (1 << 23) + (point - first) - (first < point);
	for (int shift = 16; shift >= 0; shift -= 8) {
		put(place >> shift);
	}
	while (!is_significant(end[-1])) {
		end--;
	}
	auto next = [&] {
		first += first == point && first < end;
		return first < end ? *first++ - '0' : 0;
	};
	while (first < end) {
		auto tens = next();
		put(tens * 10 + next() + 1);
	}
	put(0);
	return key;
}

void WriteOpenKey(std::string_view text, string &key) {
	key.resize(text.size() + KEY_OVERHEAD);
	key.resize(WriteKey(text, key.data()) - key.data());
}

template <bool IS_RANKED>
static bool ToKey(Vector &source, Vector &result, idx_t count, CastParameters &) {
	string buffer;
	UnaryExecutor::Execute<string_t, string_t>(source, result, count, [&](string_t value) {
		auto text = View(value);
		if (auto room = 2 * text.size() + KEY_OVERHEAD + 1; buffer.size() < room) {
			buffer.resize(room);
		}
		auto end = WriteKey(text, buffer.data());
		if (IS_RANKED) {
			*end++ = ' ';
			end = std::copy(text.begin(), text.end(), end);
		}
		return KeepBytes(result, std::string_view(buffer.data(), end - buffer.data()));
	});
	return true;
}

static bool FromRanked(Vector &source, Vector &result, idx_t count, CastParameters &) {
	UnaryExecutor::Execute<string_t, string_t>(source, result, count, [&](string_t ranked) {
		auto text = View(ranked).substr(View(ranked).rfind(' ') + 1);
		return Keep(result, Stored(string_t(text.data(), text.size())));
	});
	return true;
}

static const LogicalType KEY_TYPE = Aliased(LogicalTypeId::BLOB, "open_key");
static const LogicalType RANKED_TYPE = Aliased(LogicalTypeId::BLOB, "open_ranked");

// The value with one type in the place of another, however deep that lies in it.
static Bound Retyped(ClientContext &context, Bound value, const LogicalType &from, const LogicalType &to) {
	if (!TypeVisitor::Contains(value->return_type, [&](const LogicalType &part) { return part == from; })) {
		return value;
	}
	auto type = TypeVisitor::VisitReplace(value->return_type, [&](const LogicalType &part) { return part == from ? to : part; });
	// A parameter would take the type instead of being cast to it.
	if (value->GetExpressionClass() == ExpressionClass::BOUND_PARAMETER) {
		value = OwnCall(context, OPEN_KEY, Arguments(std::move(value)));
	}
	// Inside a call: the optimizer would take a bare cast for one that it may undo.
	return OwnCall(context, OPEN_KEY, Arguments(CastTo(context, std::move(value), type)));
}

// GROUP BY has made this value its own key.
static constexpr const char *OWN_KEY = "lbx_open_grouped";

bool PushOpen(ClientContext &context, Bound &source, const LogicalType &type) {
	if (!TypeVisitor::Contains(type, IsOpen) || IsCallOf(*source, OWN_KEY)) {
		return false;
	}
	auto alias = source->GetAlias();
	source = Retyped(context, std::move(source), OpenType(), KEY_TYPE);
	source->SetAlias(alias);
	return true;
}

// Where one value is chosen, those of other types that have keys are ranked as a row of key and value.
static constexpr const char *RANKED_VALUE = "lbx_ranked_value";

static Bound Ranked(FunctionBindExpressionInput &input) {
	auto value = std::move(input.children[0]);
	auto type = value->return_type;
	bool may_have_key = type.HasAlias() || type.id() == LogicalTypeId::INTERVAL || type.id() == LogicalTypeId::TIME_TZ;
	auto key = may_have_key && !TypeVisitor::Contains(type, IsOpen) && !value->IsVolatile() && !value->HasSubquery() ? value->Copy() : nullptr;
	if (!key || !ExpressionBinder::PushCollation(input.context, key, type)) {
		return Retyped(input.context, std::move(value), OpenType(), RANKED_TYPE);
	}
	auto is_there = make_uniq<BoundOperatorExpression>(ExpressionType::OPERATOR_IS_NOT_NULL, LogicalType::BOOLEAN);
	is_there->children.push_back(value->Copy());
	key->SetAlias("key");
	value->SetAlias(RANKED_VALUE);
	auto pair = EngineCall(input.context, "struct_pack", Arguments(std::move(key), std::move(value)));
	auto none = make_uniq<BoundConstantExpression>(Value(pair->return_type));
	return make_uniq<BoundCaseExpression>(std::move(is_there), std::move(pair), std::move(none));
}

static Bound Unranked(FunctionBindExpressionInput &input) {
	auto &type = input.children[0]->return_type;
	if (type.id() == LogicalTypeId::STRUCT && StructType::GetChildTypes(type).back().first == RANKED_VALUE) {
		return EngineCall(input.context, "struct_extract", Arguments(std::move(input.children[0]), BoundText(RANKED_VALUE)));
	}
	return Retyped(input.context, std::move(input.children[0]), RANKED_TYPE, OpenType());
}

static Bound Trimmed(FunctionBindExpressionInput &input) {
	return IsOpen(input.children[0]->return_type) ? OwnCall(input.context, "lbx_open_trim_scale", std::move(input.children)) : std::move(input.children[0]);
}

// A value of another type stays as it is.
static Bound ScaleOfOpen(ClientContext &context, Bound value) {
	return IsOpen(value->return_type) ? OwnCall(context, "lbx_open_scale", Arguments(std::move(value)))
	                                  : std::move(value);
}

// (numeric, scale): with zeros up to that scale.
static std::optional<string> Rescaled(const Row &row) {
	if (row.IsNull(0)) {
		return std::nullopt;
	}
	auto text = row.Copy(0);
	int64_t scale = text.size() - std::min(text.size() - 1, text.find('.')) - 1;
	if (!row.IsNull(1) && row.Get<int32_t>(1) > scale && std::isdigit(text.back())) {
		text += (scale == 0 ? "." : "") + string(row.Get<int32_t>(1) - scale, '0');
	}
	return text;
}

void AddOpenKeys(ClientContext &context, Functions &functions) {
	// The engine's sort finds types by their names.
	for (auto &type : {KEY_TYPE, RANKED_TYPE}) {
		AddType(context, Catalog::GetSystemCatalog(context), type.GetAlias(), type);
	}
	auto &casts = DBConfig::GetConfig(context).GetCastFunctions();
	casts.RegisterCastFunction(OpenType(), KEY_TYPE, BoundCastInfo(ToKey<false>));
	casts.RegisterCastFunction(OpenType(), RANKED_TYPE, BoundCastInfo(ToKey<true>));
	casts.RegisterCastFunction(RANKED_TYPE, OpenType(), BoundCastInfo(FromRanked));
	functions.Add(PortableMarker(OPEN_KEY));
	functions.Add(Marker(OWN_KEY));
	functions.Add(
		Planned("lbx_ranked", 1, [](FunctionBindExpressionInput &input) { return Retyped(input.context, std::move(input.children[0]), OpenType(), RANKED_TYPE); }));
	functions.Add(Planned("lbx_ranked_one", 1, Ranked));
	functions.Add(Planned("lbx_unranked", 1, Unranked));
	// Equal numbers as equal bytes, where the engine takes no key.
	functions.Add(Planned("lbx_alike", 1, Trimmed));
	functions.Add(Planned("lbx_grouped", 1, [](FunctionBindExpressionInput &input) {
		auto value = Trimmed(input);
		return IsOpen(value->return_type) ? OwnCall(input.context, OWN_KEY, Arguments(std::move(value))) : std::move(value);
	}));
	functions.Add(Planned("lbx_widened", 1, [](FunctionBindExpressionInput &input) {
		auto value = std::move(input.children[0]);
		auto type = TypeVisitor::VisitReplace(value->return_type, [](const LogicalType &part) { return part.id() == LogicalTypeId::DECIMAL ? OpenType() : part; });
		return TypeVisitor::Contains(value->return_type, LogicalTypeId::DECIMAL) ? CastTo(input.context, std::move(value), type) : std::move(value);
	}));
	// sum(DISTINCT x) adds numbers without their zeros at the end, and gets the largest scale of x back.
	functions.Add(EachWithNull("lbx_open_rescaled", {OpenType(), INT4}, OpenType(), Rescaled));
	functions.Add(Planned("lbx_scale_of", 1, [](FunctionBindExpressionInput &input) {
		return ScaleOfOpen(input.context, std::move(input.children[0]));
	}));
	// Streams give sum(x) for the scale.
	functions.Add(Planned("lbx_rescaled", 2, [](FunctionBindExpressionInput &input) {
		if (!IsOpen(input.children[0]->return_type)) {
			return std::move(input.children[0]);
		}
		input.children[1] = ScaleOfOpen(input.context, std::move(input.children[1]));
		return OwnCall(input.context, "lbx_open_rescaled", std::move(input.children));
	}));
	// The engine measures the distances of RANGE in numbers of a fixed size.
	functions.Add(Planned("lbx_measured", 1, [](FunctionBindExpressionInput &input) {
		auto value = std::move(input.children[0]);
		return IsOpen(value->return_type) ? CastTo(input.context, std::move(value), LogicalType::DECIMAL(NUMERIC_DIGITS, NUMERIC_SCALE)) : std::move(value);
	}));
}

} // namespace lbx
