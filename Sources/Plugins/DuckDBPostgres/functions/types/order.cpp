// Orders that the engine does not know: jsonb's, and that of intervals, whose parts may have different signs. Wherever the engine compares,
// sorts or groups, it first pushes a column's collation; these are pushed as collations are.
#include "../binding.hpp"
#include "../search/search_order.hpp"
#include "../text/citext.hpp"
#include "../text/collation_keys.hpp"
#include "../time/spans.hpp"
#include "../json/json.hpp"
#include "Plugins/DuckDBScan/char_type.hpp"
#include "nested_order.hpp"
#include "network.hpp"
#include "../numeric/open_type.hpp"
#include "ranges.hpp"

#include "duckdb/catalog/catalog_entry/aggregate_function_catalog_entry.hpp"
#include "duckdb/planner/collation_binding.hpp"
#include "duckdb/planner/expression_binder.hpp"
#include "duckdb/planner/expression/bound_constant_expression.hpp"

namespace lbx {

using namespace duckdb;

// A key of bytes, which sort as the values do. Kinds: null, string, number, boolean, array, object; an empty array at the top comes before all.
// Arrays and objects of fewer members come first.
namespace {

struct Mark {
	enum : char { EMPTY = 1, NONE, STRING, NUMBER, BOOLEAN, ARRAY, OBJECT };
};

void AppendCount(string &key, uint32_t count) {
	for (int shift = 24; shift >= 0; shift -= 8) {
		key += static_cast<char>(count >> shift);
	}
}

// The place of the point relative to the first digit, then the digits without zeros at the end. Those of negative numbers are turned round.
void AppendNumber(string &key, std::string_view text) {
	bool is_negative = text[0] == '-';
	text.remove_prefix(is_negative);
	auto point = std::min(text.find('.'), text.size());
	string digits(text.substr(0, point));
	digits += point < text.size() ? text.substr(point + 1) : std::string_view();
	auto first = digits.find_first_not_of('0');
	if (first == string::npos) {
		key += '\x80';
		return;
	}
	string magnitude;
	AppendCount(magnitude, static_cast<uint32_t>(static_cast<int64_t>(point) - static_cast<int64_t>(first) + (int64_t(1) << 30)));
	magnitude += digits.substr(first, digits.find_last_not_of('0') + 1 - first);
	magnitude += '\0';
	for (auto &byte : magnitude) {
		byte = is_negative ? ~byte : byte;
	}
	key += is_negative ? '\x40' : '\xC0';
	key += magnitude;
}

// By its bytes where `collation` is empty.
void AppendString(string &key, std::string_view text, std::string_view collation) {
	if (collation.empty()) {
		key += text;
	} else {
		key += CollationKey(text, collation);
	}
	key += '\0';
}

void AppendKey(string &key, const Json &json, std::string_view collation) {
	switch (json.kind) {
	case Json::NONE:
		key += Mark::NONE;
		break;
	case Json::FALSE_:
	case Json::TRUE_:
		key += Mark::BOOLEAN;
		key += json.kind == Json::TRUE_ ? '\1' : '\0';
		break;
	case Json::NUMBER:
		key += Mark::NUMBER;
		AppendNumber(key, json.text);
		break;
	case Json::STRING:
		key += Mark::STRING;
		AppendString(key, json.text, collation);
		break;
	default:
		key += json.kind == Json::ARRAY ? Mark::ARRAY : Mark::OBJECT;
		AppendCount(key, json.items.size());
		for (idx_t i = 0; i < json.items.size(); i++) {
			if (json.kind == Json::OBJECT) {
				AppendString(key, json.keys[i], collation);
			}
			AppendKey(key, json.items[i], collation);
		}
	}
}

string KeyOf(std::string_view text, std::string_view collation = {}) {
	auto json = Json::Parse(text);
	string key;
	if (json.kind == Json::ARRAY && json.items.empty()) {
		key += Mark::EMPTY;
	} else {
		AppendKey(key, json, collation);
	}
	return key;
}

bool PushJsonb(ClientContext &context, Bound &source, const LogicalType &type, CollationType) {
	if (type != JsonbType()) {
		return false;
	}
	auto alias = source->GetAlias();
	source = OwnCall(context, "lbx_jsonb_key", Arguments(std::move(source)));
	source->SetAlias(alias);
	return true;
}

// Blanks at the end of a constant or parameter mean nothing beside a character(n). The column itself has none, so nothing is pushed there.
bool TrimBesideChar(ClientContext &context, Bound &source, const LogicalType &type, CollationType) {
	// A function passes the collation on without the length: its arguments and result are texts, whose blanks count.
	if (!CharType::LengthOf(type) || (!source->IsFoldable() && !source->HasParameter())) {
		return false;
	}
	if (source->GetExpressionClass() == ExpressionClass::BOUND_CONSTANT) {
		auto &value = source->Cast<BoundConstantExpression>().value;
		if (value.type().id() == LogicalTypeId::VARCHAR && !value.IsNull()) {
			auto text = StringValue::Get(value);
			text.erase(text.find_last_not_of(' ') + 1);
			value = Value(text);
		}
		return false;
	}
	source = EngineCall(context, "rtrim", Arguments(std::move(source), BoundText(" ")));
	return true;
}

// A month is 30 days, a day 24 hours; all parts get the sign of the whole.
interval_t Levelled(interval_t value) {
	// Most are so already, and dividing 128 bits is slow.
	if (value.months >= 0 && uint32_t(value.days) < Interval::DAYS_PER_MONTH &&
	    uint64_t(value.micros) < Interval::MICROS_PER_DAY) {
		return value;
	}
	auto whole = SpanOf(value);
	auto days = whole / Interval::MICROS_PER_DAY;
	interval_t levelled;
	levelled.micros = static_cast<int64_t>(whole % Interval::MICROS_PER_DAY);
	levelled.days = static_cast<int32_t>(days % Interval::DAYS_PER_MONTH);
	levelled.months = static_cast<int32_t>(days / Interval::DAYS_PER_MONTH);
	return levelled;
}

} // namespace

// The engine's min and max ask for no key of a text without a collation.
static unique_ptr<FunctionData> BindExtremeText(ClientContext &context, AggregateFunction &function, vector<Bound> &arguments) {
	auto type = arguments[0]->return_type;
	auto key = OwnCall(context, "lbx_order_key", Arguments(arguments[0]->Copy()));
	arguments.push_back(std::move(key));
	auto name = "arg_" + function.name;
	auto entry =
		Catalog::GetEntry(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, EntryLookupInfo(CatalogType::AGGREGATE_FUNCTION_ENTRY, name), OnEntryNotFound::THROW_EXCEPTION);
	function = entry->Cast<AggregateFunctionCatalogEntry>().functions.GetFunctionByArguments(context, {TEXT, LogicalType::BLOB});
	auto data = function.GetBindCallback()(context, function, arguments);
	function.arguments[0] = type;
	function.SetReturnType(type);
	return data;
}

void AddExtremes(Functions &functions, const LogicalType &type) {
	for (auto name : {"min", "max"}) {
		functions.Overload(
			AggregateFunction(name, {type}, type, nullptr, nullptr, nullptr, nullptr, nullptr, FunctionNullHandling::DEFAULT_NULL_HANDLING, nullptr, BindExtremeText));
	}
}

// Bytes that are equal, and sort, as the values do: what streams group and order by. The checkpoints of older streams
// hold keys that were made of the text of a text search type, and of the spelling of the parts of a row or an array.
template <bool IS_OF_OLDER_STREAMS>
static Bound SortKey(FunctionBindExpressionInput &input) {
	auto value = std::move(input.children[0]);
	const auto type = value->return_type;
	if (IS_OF_OLDER_STREAMS && (IsSearchType(type) || type.IsNested() || type.id() == LogicalTypeId::BIT)) {
		PushOpen(input.context, value, type);
	} else {
		ExpressionBinder::PushCollation(input.context, value, type);
	}
	return EngineCall(input.context, "create_sort_key", Arguments(std::move(value), BoundText("ASC NULLS LAST")));
}

void AddOrders(ClientContext &context, Functions &functions) {
	functions.Add(Each("lbx_jsonb_key", {JsonbType()}, LogicalType::BLOB, [](const Row &row) { return KeyOf(row.Text(0)); }));
	functions.Add(Each(COLLATED_JSONB_KEY, {JsonbType(), TEXT}, LogicalType::BLOB,
	                   [](const Row &row) { return KeyOf(row.Text(0), row.Text(1)); }));
	// count(DISTINCT x): the engine pushes no collation there.
	auto distinct = Planned("lbx_distinct", 1, [](FunctionBindExpressionInput &input) {
		auto value = std::move(input.children[0]);
		auto type = value->return_type;
		if (!PushJsonb(input.context, value, type, CollationType::ALL_COLLATIONS) && !PushNetwork(input.context, value, type) && !PushRange(input.context, value, type) &&
		    !PushCitext(input.context, value, type)) {
			PushOpen(input.context, value, type);
			PushNestedOrder(input.context, value);
		}
		return value;
	});
	functions.Add(distinct);
	functions.Add(Planned("lbx_sort_key", 1, SortKey<false>));
	functions.Add(Planned("lbx_order_key", 1, SortKey<true>));
	AddSearchOrder(context, functions);
	CollationBinding::Get(context).RegisterCollation(CollationCallback(PushJsonb));
	CollationBinding::Get(context).RegisterCollation(CollationCallback(TrimBesideChar));
	CollationBinding::Get(context).RegisterCollation(
		CollationCallback([](ClientContext &context, Bound &source, const LogicalType &type, CollationType) { return PushNetwork(context, source, type); }));
	CollationBinding::Get(context).RegisterCollation(
		CollationCallback([](ClientContext &context, Bound &source, const LogicalType &type, CollationType) { return PushOpen(context, source, type); }));
	AddNestedOrder(context, functions);
	functions.Add(Each("lbx_span", {LogicalType::INTERVAL}, LogicalType::HUGEINT, [](const Row &row) {
		auto span = SpanOf(row.Get<interval_t>(0));
		return hugeint_t(static_cast<int64_t>(span >> 64), static_cast<uint64_t>(span));
	}));
	// The engine looks for this function when it compares intervals.
	functions.ReplaceInMain(Each("normalized_interval", {LogicalType::INTERVAL}, LogicalType::INTERVAL, [](const Row &row) { return Levelled(row.Get<interval_t>(0)); }));
}

} // namespace lbx
