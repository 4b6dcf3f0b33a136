// What ranges and multiranges are made with, asked and joined by.
#include "../numeric/open_type.hpp"
#include "ranges.hpp"
#include "../rows.hpp"

#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// 1. Spans among each other

RangeSpans Common(const RangeSpans &a, const RangeSpans &b) {
	RangeSpans common;
	for (size_t i = 0, j = 0; i < a.size() && j < b.size();) {
		auto &lower = RangeBound::Compare(a[i].lower, b[j].lower) >= 0 ? a[i].lower : b[j].lower;
		auto &upper = RangeBound::Compare(a[i].upper, b[j].upper) <= 0 ? a[i++].upper : b[j++].upper;
		if (RangeBound::Compare(lower, upper) <= 0) {
			common.push_back({lower, upper});
		}
	}
	return common;
}

RangeSpans Gaps(const RangeSpans &spans) {
	RangeSpans gaps;
	RangeBound from{true};
	for (auto &span : spans) {
		if (!span.lower.is_missing) {
			gaps.push_back({from, span.lower.Opposite()});
		}
		if (span.upper.is_missing) {
			return gaps;
		}
		from = span.upper.Opposite();
	}
	gaps.push_back({from, RangeBound()});
	return gaps;
}

RangeSpans Remainder(const RangeSpans &a, const RangeSpans &b) {
	return Common(a, Gaps(b));
}

RangeSpans United(const RangeSpans &a, const RangeSpans &b) {
	auto both = a;
	both.insert(both.end(), b.begin(), b.end());
	return MergedSpans(std::move(both));
}

RangeSpans Hull(const RangeSpans &spans) {
	return spans.empty() ? spans : RangeSpans{{spans.front().lower, spans.back().upper}};
}

using SpansTest = bool (*)(const RangeSpans &, const RangeSpans &);

// These are false where one side is empty.
const std::pair<const char *, SpansTest> POSITIONS[] = {
	{"&&", [](const RangeSpans &a, const RangeSpans &b) { return !Common(a, b).empty(); }},
	{"<<", [](const RangeSpans &a, const RangeSpans &b) { return RangeBound::Compare(a.back().upper, b.front().lower) < 0; }},
	{">>", [](const RangeSpans &a, const RangeSpans &b) { return RangeBound::Compare(a.front().lower, b.back().upper) > 0; }},
	{"&<", [](const RangeSpans &a, const RangeSpans &b) { return RangeBound::Compare(a.back().upper, b.back().upper) <= 0; }},
	{"&>", [](const RangeSpans &a, const RangeSpans &b) { return RangeBound::Compare(a.front().lower, b.front().lower) >= 0; }},
	{"-|-", [](const RangeSpans &a, const RangeSpans &b) { return AreAdjacent(a.back().upper, b.front().lower) || AreAdjacent(b.back().upper, a.front().lower); }},
};

// The spans of a call's two arguments. A constant, or a value that a join repeats, is parsed once for each chunk.
class ParsedRanges {
public:
	explicit ParsedRanges(const RangeKind &kind) : kind(kind) {}

	const RangeSpans &At(const Row &row, idx_t column) {
		if (auto text = row.Text(column); texts[column] != text) {
			spans[column] = StoredSpans(kind, text);
			texts[column] = text;
		}
		return spans[column];
	}

private:
	const RangeKind &kind;
	std::optional<std::string_view> texts[2];
	RangeSpans spans[2];
};

template <class F>
ScalarFunction RangeTest(const char *name, const RangeKind &kind, vector<LogicalType> arguments, F test) {
	auto run = [&kind, test](DataChunk &input, ExpressionState &state, Vector &result) {
		ParsedRanges ranges(kind);
		auto body = [&](const Row &row) { return test(row, ranges); };
		RunRows(input, result, body, false, &state);
	};
	return ScalarFunction(name, std::move(arguments), LogicalType::BOOLEAN, run);
}

void AddTests(Functions &functions, const RangeKind &kind, const LogicalType &left, const LogicalType &right) {
	for (auto &position : POSITIONS) {
		auto holds = [test = position.second](const Row &row, ParsedRanges &ranges) {
			auto &a = ranges.At(row, 0), &b = ranges.At(row, 1);
			return !a.empty() && !b.empty() && test(a, b);
		};
		functions.Replace(RangeTest(position.first, kind, {left, right}, holds));
	}
	for (idx_t outer : {0, 1}) {
		auto contains = [outer](const Row &row, ParsedRanges &ranges) {
			return Remainder(ranges.At(row, 1 - outer), ranges.At(row, outer)).empty();
		};
		functions.Replace(RangeTest(outer == 0 ? "@>" : "<@", kind, {left, right}, contains));
	}
}

void AddCombinations(Functions &functions, const RangeKind &kind, const LogicalType &type) {
	struct Combination {
		const char *symbol;
		const char *word;
		RangeSpans (*combine)(const RangeSpans &, const RangeSpans &);
	};
	bool is_multirange = type == kind.multirange;
	for (auto way : {Combination{"+", "union", United}, Combination{"-", "difference", Remainder}, Combination{"*", "intersection", Common}}) {
		functions.Replace(Each(way.symbol, {type, type}, type, [&kind, way, is_multirange](const Row &row) {
			auto spans = way.combine(StoredSpans(kind, row.Text(0)), StoredSpans(kind, row.Text(1)));
			if (spans.size() > 1 && !is_multirange) {
				Fail(failures::INVALID_VALUE, "22000", string("result of range ") + way.word + " would not be contiguous\nCast both sides to a multirange.");
			}
			return RangeText(kind, spans, is_multirange);
		}));
	}
}

// 2. Spans and elements

// No number becomes a numeric unasked, but all become a double: the function asks for that, and takes a numeric once it is chosen.
ScalarFunction TakingElements(ScalarFunction function) {
	if (std::any_of(function.arguments.begin(), function.arguments.end(), IsOpen)) {
		std::replace_if(function.arguments.begin(), function.arguments.end(), IsOpen, LogicalType::DOUBLE);
		function.SetBindCallback([](ClientContext &, ScalarFunction &function, vector<Bound> &) -> unique_ptr<FunctionData> {
			std::replace(function.arguments.begin(), function.arguments.end(), LogicalType(LogicalType::DOUBLE), OpenType());
			return nullptr;
		});
	}
	return function;
}

RangeBound BoundAt(const RangeKind &kind, const Row &row, idx_t column, bool is_inclusive) {
	RangeBound bound{false, is_inclusive, row.IsNull(column)};
	if (!bound.is_missing && IsOpen(kind.element)) {
		bound.digits = row.Copy(column);
	} else if (!bound.is_missing) {
		bound.whole = kind.element.InternalType() == PhysicalType::INT32 ? row.Get<int32_t>(column) : row.Get<int64_t>(column);
	}
	return bound;
}

Value ValueOf(const RangeKind &kind, const RangeBound &bound) {
	if (bound.is_missing) {
		return Value(kind.element);
	}
	auto value = IsOpen(kind.element) ? Value::BLOB_RAW(bound.digits) : Value::Numeric(kind.element, bound.whole);
	value.Reinterpret(kind.element);
	return value;
}

RangeBound EndOf(const RangeSpans &spans, bool is_lower) {
	return spans.empty() ? RangeBound() : is_lower ? spans.front().lower : spans.back().upper;
}

ScalarFunction EndFunction(const RangeKind &kind, const LogicalType &type, const string &name) {
	return Each(name.c_str(), {type}, kind.element,
	            [&kind, is_lower = name == "lower"](const Row &row) { return ValueOf(kind, EndOf(StoredSpans(kind, row.Text(0)), is_lower)); });
}

bool SpansContain(const RangeSpans &spans, const RangeBound &element) {
	auto ends_before = [&](const RangeSpan &span) { return RangeBound::Compare(span.upper, element) < 0; };
	auto span = std::partition_point(spans.begin(), spans.end(), ends_before);
	return span != spans.end() && RangeBound::Compare(span->lower, element) <= 0;
}

void AddQuestions(Functions &functions, const RangeKind &kind, const LogicalType &type) {
	for (idx_t outer : {0, 1}) {
		vector<LogicalType> arguments{kind.element, kind.element};
		arguments[outer] = type;
		auto contains = [&kind, outer](const Row &row, ParsedRanges &ranges) {
			return SpansContain(ranges.At(row, outer), BoundAt(kind, row, 1 - outer, true));
		};
		functions.Replace(TakingElements(RangeTest(outer == 0 ? "@>" : "<@", kind, arguments, contains)));
	}
	functions.Add(Each("isempty", {type}, LogicalType::BOOLEAN, [&kind](const Row &row) { return StoredSpans(kind, row.Text(0)).empty(); }));
	for (bool is_lower : {true, false}) {
		functions.Add(Each(is_lower ? "lower_inc" : "upper_inc", {type}, LogicalType::BOOLEAN,
		                   [&kind, is_lower](const Row &row) { return EndOf(StoredSpans(kind, row.Text(0)), is_lower).is_inclusive; }));
		functions.Add(Each(is_lower ? "lower_inf" : "upper_inf", {type}, LogicalType::BOOLEAN, [&kind, is_lower](const Row &row) {
			auto spans = StoredSpans(kind, row.Text(0));
			return !spans.empty() && EndOf(spans, is_lower).is_missing;
		}));
	}
}

// lower() and upper() of texts stay the one function of their name, so that a parameter of theirs is known to be a text.
void AddEnds(ClientContext &context, Functions &functions) {
	for (auto name : {"lower", "upper"}) {
		auto function = Catalog::GetEntry<ScalarFunctionCatalogEntry>(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, name).functions.GetFunctionByOffset(0);
		function.SetBindCallback([](ClientContext &, ScalarFunction &function, vector<Bound> &arguments) -> unique_ptr<FunctionData> {
			if (auto kind = RangeKind::Of(arguments[0]->return_type)) {
				Become(function, EndFunction(*kind, arguments[0]->return_type, function.name));
			}
			return nullptr;
		});
		functions.ReplaceInMain(function);
	}
}

// 3. Constructors and aggregates

RangeSpans MadeRange(const RangeKind &kind, const Row &row) {
	if (row.Count() > 2 && row.IsNull(2)) {
		Fail(failures::INVALID_VALUE, "22000", "range constructor flags argument must not be null\nLeave it out for [).");
	}
	auto flags = row.Count() > 2 ? row.Text(2) : "[)";
	if (flags.size() != 2 || !strchr("[(", flags[0]) || !strchr("])", flags[1])) {
		Fail(failures::INVALID_VALUE, "42601", "invalid range bound flags\nValid values are \"[]\", \"[)\", \"(]\", and \"()\".");
	}
	return SpansBetween(kind, BoundAt(kind, row, 0, flags[0] == '['), BoundAt(kind, row, 1, flags[1] == ']'));
}

void AddConstructors(Functions &functions, const RangeKind &kind) {
	auto made = [&kind](const Row &row) { return RangeText(kind, MadeRange(kind, row), false); };
	functions.Add(TakingElements(EachWithNull(kind.range.GetAlias().c_str(), {kind.element, kind.element}, kind.range, made)));
	functions.Add(TakingElements(EachWithNull(kind.range.GetAlias().c_str(), {kind.element, kind.element, TEXT}, kind.range, made)));
	// For range_bounds.cpp: the constructor's arguments, and an element.
	auto contains = [&kind](const Row &row) {
		auto spans = MadeRange(kind, row);
		return row.IsNull(3) ? std::nullopt : std::optional(SpansContain(spans, BoundAt(kind, row, 3, true)));
	};
	functions.Add(EachWithNull(("lbx_in_" + kind.range.GetAlias()).c_str(),
	                           {kind.element, kind.element, TEXT, kind.element}, LogicalType::BOOLEAN, contains));
	auto all = [&kind](const Row &row) {
		RangeSpans spans;
		for (idx_t i = 0; i < row.Count(); i++) {
			spans = United(spans, StoredSpans(kind, row.Text(i)));
		}
		return spans;
	};
	auto several = Each(kind.multirange.GetAlias().c_str(), {}, kind.multirange, [&kind, all](const Row &row) { return RangeText(kind, all(row), true); });
	several.varargs = kind.range;
	functions.Add(several);
	functions.Add(Each("multirange", {kind.range}, kind.multirange, [&kind, all](const Row &row) { return RangeText(kind, all(row), true); }));
	for (auto &arguments : {vector<LogicalType>{kind.range, kind.range}, vector<LogicalType>{kind.multirange}}) {
		functions.Add(Each("range_merge", arguments, kind.range, [&kind, all](const Row &row) { return RangeText(kind, Hull(all(row)), false); }));
	}
}

// The aggregates gather a list, which these make one value of.
void AddGathered(Functions &functions, const RangeKind &kind, const LogicalType &type, bool unites) {
	auto gathered = unites ? kind.multirange : type;
	auto body = [&kind, unites, is_multirange = gathered == kind.multirange](const Value &list) -> std::optional<string> {
		std::optional<RangeSpans> all;
		for (auto &item : ListValue::GetChildren(list)) {
			if (item.IsNull()) {
				continue;
			}
			auto spans = StoredSpans(kind, StringValue::Get(item));
			if (all && unites) {
				all->insert(all->end(), spans.begin(), spans.end());
			} else {
				all = all ? Common(*all, spans) : spans;
			}
		}
		return all ? std::optional(RangeText(kind, MergedSpans(std::move(*all)), is_multirange)) : std::nullopt;
	};
	functions.Add(ScalarFunction(unites ? "lbx_range_agg" : "lbx_range_intersect_agg", {LogicalType::LIST(type)}, gathered,
	                             [body](DataChunk &input, ExpressionState &state, Vector &result) {
									 RunRows(
										 input, result, [&](const Row &row) { return body(input.data[0].GetValue(row.row)); }, false, &state);
								 }));
}

} // namespace

void AddRanges(ClientContext &context, Functions &functions) {
	AddEnds(context, functions);
	for (auto &kind : RangeKind::All()) {
		AddConstructors(functions, kind);
		for (auto &type : {kind.range, kind.multirange}) {
			AddTests(functions, kind, type, kind.range);
			AddTests(functions, kind, type, kind.multirange);
			AddCombinations(functions, kind, type);
			AddQuestions(functions, kind, type);
			AddGathered(functions, kind, type, true);
			AddGathered(functions, kind, type, false);
		}
	}
}

} // namespace lbx
