// Ranges as texts, and their order.
#include "../../dialect.hpp"
#include "../time/moments.hpp"
#include "../numeric/open_type.hpp"
#include "ranges.hpp"
#include "../rows.hpp"

#include "duckdb/common/operator/cast_operators.hpp"
#include "duckdb/function/cast/cast_function_set.hpp"
#include "duckdb/main/config.hpp"
#include "duckdb/planner/collation_binding.hpp"

namespace lbx {

using namespace duckdb;

const vector<RangeKind> &RangeKind::All() {
	auto of = [](const string &prefix, LogicalType element) {
		return RangeKind{Aliased(LogicalTypeId::VARCHAR, (prefix + "range").c_str()), Aliased(LogicalTypeId::VARCHAR, (prefix + "multirange").c_str()), element};
	};
	static const vector<RangeKind> all{of("int4", INT4),
	                                   of("int8", INT8),
	                                   of("num", OpenType()),
	                                   of("date", LogicalType::DATE),
	                                   of("ts", LogicalType::TIMESTAMP),
	                                   of("tstz", LogicalType::TIMESTAMP_TZ)};
	return all;
}

const RangeKind *RangeKind::Of(const LogicalType &type) {
	if (type.id() != LogicalTypeId::VARCHAR || !type.HasAlias()) {
		return nullptr;
	}
	auto found = std::find_if(All().begin(), All().end(), [&](const RangeKind &kind) { return type == kind.range || type == kind.multirange; });
	return found == All().end() ? nullptr : &*found;
}

// 1. Bounds

static int CompareValues(const RangeBound &a, const RangeBound &b) {
	return a.digits.empty() ? (a.whole > b.whole) - (a.whole < b.whole) : CompareOpen(string_t(a.digits), string_t(b.digits));
}

// Whether a bound lies before its value, on it, or behind it.
static int Leaning(const RangeBound &bound) {
	return bound.is_inclusive ? 0 : bound.is_lower ? 1 : -1;
}

RangeBound RangeBound::Opposite() const {
	return {!is_lower, !is_inclusive, is_missing, whole, digits};
}

int RangeBound::Compare(const RangeBound &a, const RangeBound &b) {
	auto end = [](const RangeBound &bound) { return !bound.is_missing ? 0 : bound.is_lower ? -1 : 1; };
	auto order = a.is_missing || b.is_missing ? end(a) - end(b) : CompareValues(a, b);
	order = order != 0 || a.is_missing ? order : Leaning(a) - Leaning(b);
	return (order > 0) - (order < 0);
}

bool AreAdjacent(const RangeBound &upper, const RangeBound &lower) {
	return !upper.is_missing && !lower.is_missing && upper.is_inclusive != lower.is_inclusive && CompareValues(upper, lower) == 0;
}

// [a,b) for what can be counted.
static void MakeCanonical(const LogicalType &element, RangeBound &bound) {
	bound.is_inclusive &= !bound.is_missing;
	bool is_date = element.id() == LogicalTypeId::DATE;
	if (bound.is_missing || bound.is_inclusive == bound.is_lower || !(element.IsIntegral() || (is_date && Date::IsFinite(date_t(bound.whole))))) {
		return;
	}
	if (bound.whole == (element == INT8 ? NumericLimits<int64_t>::Maximum() : NumericLimits<int32_t>::Maximum())) {
		FailRange(element == INT8 ? "bigint" : "integer");
	}
	bound.whole++;
	bound.is_inclusive = bound.is_lower;
}

RangeSpans SpansBetween(const RangeKind &kind, RangeBound lower, RangeBound upper) {
	lower.is_lower = true;
	upper.is_lower = false;
	if (!lower.is_missing && !upper.is_missing && CompareValues(lower, upper) > 0) {
		Fail(failures::INVALID_VALUE, "22000", "range lower bound must be less than or equal to range upper bound\nChange the two bounds round.");
	}
	if (RangeBound::Compare(lower, upper) > 0) {
		return {};
	}
	MakeCanonical(kind.element, lower);
	MakeCanonical(kind.element, upper);
	return RangeBound::Compare(lower, upper) > 0 ? RangeSpans() : RangeSpans{{lower, upper}};
}

RangeSpans MergedSpans(RangeSpans spans) {
	std::stable_sort(spans.begin(), spans.end(), [](const RangeSpan &a, const RangeSpan &b) { return RangeBound::Compare(a.lower, b.lower) < 0; });
	RangeSpans merged;
	for (auto &span : spans) {
		if (merged.empty() || (RangeBound::Compare(merged.back().upper, span.lower) < 0 && !AreAdjacent(merged.back().upper, span.lower))) {
			merged.push_back(std::move(span));
		} else if (RangeBound::Compare(merged.back().upper, span.upper) < 0) {
			merged.back().upper = std::move(span.upper);
		}
	}
	return merged;
}

// 2. Texts

namespace {

// What a session adds to the meaning of a text.
struct RangeSession final : public BoundCastData {
	RangeSession(const RangeKind &kind, ClientContext *context) : kind(kind), context(context) {}
	unique_ptr<BoundCastData> Copy() const override { return make_uniq<RangeSession>(kind, context); }

	const RangeKind &kind;
	// Of the connection whose plan this is part of; null for stored texts, which need no zone.
	ClientContext *const context;
};

class RangeReader {
public:
	RangeReader(const RangeSession &session, std::string_view text, bool is_multirange) : session(session), text(text), is_multirange(is_multirange) {}

	RangeSpans Whole() {
		auto spans = is_multirange ? Several() : One();
		SkipBlanks();
		Require(at == text.size());
		return spans;
	}

private:
	RangeSpans Several() {
		RangeSpans spans;
		SkipBlanks();
		Require(Take('{'));
		SkipBlanks();
		if (Take('}')) {
			return spans;
		}
		do {
			for (auto &span : One()) {
				spans.push_back(std::move(span));
			}
			SkipBlanks();
		} while (Take(','));
		Require(Take('}'));
		return MergedSpans(std::move(spans));
	}

	RangeSpans One() {
		SkipBlanks();
		if (StringUtil::CIEquals(string(text.substr(at, 5)), "empty")) {
			at += 5;
			return {};
		}
		bool has_first = Take('[');
		Require(has_first || Take('('));
		auto first = Spelling();
		Require(Take(','));
		auto last = Spelling();
		bool has_last = Take(']');
		Require(has_last || Take(')'));
		return SpansBetween(session.kind, BoundOf(first, has_first), BoundOf(last, has_last));
	}

	// Without its quotes; nothing where the bound is left out.
	std::optional<string> Spelling() {
		std::optional<string> spelling;
		for (bool is_quoted = false; at < text.size() && (is_quoted || !strchr(",)]", text[at]));) {
			spelling = std::move(spelling).value_or("");
			auto letter = text[at++];
			if (letter == '"' && !(is_quoted && Take('"'))) {
				is_quoted = !is_quoted;
			} else {
				*spelling += letter == '\\' && at < text.size() ? text[at++] : letter;
			}
		}
		return spelling;
	}

	RangeBound BoundOf(const std::optional<string> &spelling, bool is_inclusive) const {
		RangeBound bound{false, is_inclusive, !spelling};
		if (spelling && IsOpen(session.kind.element)) {
			auto number = OpenNumeric::Read(*spelling);
			if (!number) {
				FailOpenText(*spelling);
			}
			bound.digits = number->Text();
		} else if (spelling) {
			bound.whole = session.kind.element.IsIntegral() ? Integer(*spelling) : Moment(*spelling);
		}
		return bound;
	}

	int64_t Integer(const string &spelling) const {
		string name = session.kind.element == INT8 ? "bigint" : "integer";
		char *end = nullptr;
		errno = 0;
		int64_t value = strtoll(spelling.c_str(), &end, 10);
		if (end == spelling.c_str() || end[strspn(end, " \t\n\r")] != 0) {
			Fail(failures::INVALID_VALUE, "22P02", "invalid input syntax for type " + name + ": \"" + spelling + "\"\nWrite a whole number.");
		}
		if (errno == ERANGE || (session.kind.element == INT4 && value != static_cast<int32_t>(value))) {
			FailRange(name);
		}
		return value;
	}

	int64_t Moment(string spelling) const {
		auto id = session.kind.element.id();
		auto kind = id == LogicalTypeId::DATE ? MomentKind::DATE : id == LogicalTypeId::TIMESTAMP ? MomentKind::TIMESTAMP : MomentKind::TIMESTAMP_TZ;
		if (session.context || StringUtil::EndsWith(spelling, "BC")) {
			spelling = IsoMoment(spelling, kind, session.context ? DialectState::Of(*session.context)->order : LBX_MONTH_FIRST).value_or(spelling);
		}
		if (kind == MomentKind::DATE) {
			return Date::FromString(spelling).days;
		}
		if (kind == MomentKind::TIMESTAMP_TZ && session.context && !StringUtil::EndsWith(spelling, "+00")) {
			// This cast tells of a failure by a NULL alone.
			auto moment = Value(spelling).CastAs(*session.context, LogicalType::TIMESTAMP_TZ);
			if (moment.IsNull()) {
				Fail(failures::INVALID_VALUE, "22007", "invalid input syntax for type timestamp with time zone: \"" + spelling + "\"\nWrite 2026-01-31 12:00+01.");
			}
			return moment.GetValueUnsafe<int64_t>();
		}
		return Timestamp::FromString(spelling, kind == MomentKind::TIMESTAMP_TZ).value;
	}

	bool Take(char letter) {
		bool is_there = at < text.size() && text[at] == letter;
		at += is_there;
		return is_there;
	}
	void SkipBlanks() { at = std::min(text.find_first_not_of(" \t\n\r", at), text.size()); }
	void Require(bool holds) const {
		if (!holds) {
			Fail(failures::INVALID_VALUE, "22P02",
			     string("malformed ") + (is_multirange ? "multirange" : "range") + " literal: \"" + string(text) + "\"\nWrite " +
			         (is_multirange ? "{[1,3),[5,7)}." : "[1,3), (1,] or empty."));
		}
	}

	const RangeSession &session;
	const std::string_view text;
	const bool is_multirange;
	size_t at = 0;
};

string BoundText(const RangeSession &session, const RangeBound &bound) {
	string text;
	auto moment = timestamp_t(bound.whole);
	switch (bound.is_missing ? LogicalTypeId::SQLNULL : session.kind.element.id()) {
	case LogicalTypeId::SQLNULL:
		return text;
	case LogicalTypeId::DATE:
		text = Date::ToString(date_t(bound.whole));
		break;
	case LogicalTypeId::TIMESTAMP:
		text = Timestamp::ToString(moment);
		break;
	case LogicalTypeId::TIMESTAMP_TZ:
		text = session.context ? Value::TIMESTAMPTZ(timestamp_tz_t(moment)).CastAs(*session.context, TEXT).ToString()
		                       : Timestamp::ToString(moment) + (Timestamp::IsFinite(moment) ? "+00" : "");
		break;
	default:
		return bound.digits.empty() ? std::to_string(bound.whole) : bound.digits;
	}
	auto era = text.find(" (BC)");
	text = era == string::npos ? text : text.erase(era, 5) + " BC";
	return text.find(' ') == string::npos ? text : "\"" + text + "\"";
}

string SpansText(const RangeSession &session, const RangeSpans &spans, bool is_multirange) {
	string text;
	for (auto &span : spans) {
		text += text.empty() ? "" : ",";
		text += (span.lower.is_inclusive ? "[" : "(") + BoundText(session, span.lower) + "," + BoundText(session, span.upper) + (span.upper.is_inclusive ? "]" : ")");
	}
	return is_multirange ? "{" + text + "}" : text.empty() ? "empty" : text;
}

bool CastRange(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	auto &session = parameters.cast_data->Cast<RangeSession>();
	RangeSession stored(session.kind, nullptr);
	auto &from = RangeKind::Of(source.GetType()) ? stored : session;
	auto &to = RangeKind::Of(result.GetType()) ? stored : session;
	bool was_multirange = (&from == &stored ? source : result).GetType() == session.kind.multirange;
	bool is_multirange = was_multirange || result.GetType() == session.kind.multirange;
	return CastEach<string_t, string_t>(source, result, count, parameters, [&](string_t text) {
		return StringVector::AddString(result, SpansText(to, RangeReader(from, View(text), was_multirange).Whole(), is_multirange));
	});
}

BoundCastInfo BindRangeCast(BindCastInput &input, const LogicalType &source, const LogicalType &target) {
	auto kind = RangeKind::Of(target) ? RangeKind::Of(target) : RangeKind::Of(source);
	return BoundCastInfo(CastRange, make_uniq<RangeSession>(*kind, input.context.get()));
}

// 3. Order: bytes that sort as the bounds do, one after the other. What is empty comes first.

void AppendBoundKey(string &key, const RangeBound &bound) {
	key += !bound.is_missing ? '\2' : bound.is_lower ? '\1' : '\3';
	if (bound.is_missing) {
		return;
	}
	if (bound.digits.empty()) {
		for (int shift = 56; shift >= 0; shift -= 8) {
			key += static_cast<char>((static_cast<uint64_t>(bound.whole) ^ uint64_t(1) << 63) >> shift);
		}
	} else {
		string number;
		WriteOpenKey(bound.digits, number);
		key += number;
	}
	key += static_cast<char>(2 + Leaning(bound));
}

} // namespace

RangeSpans StoredSpans(const RangeKind &kind, std::string_view text) {
	RangeSession stored(kind, nullptr);
	return RangeReader(stored, text, !text.empty() && text[0] == '{').Whole();
}

string RangeText(const RangeKind &kind, const RangeSpans &spans, bool is_multirange) {
	return SpansText(RangeSession(kind, nullptr), spans, is_multirange);
}

bool PushRange(ClientContext &context, Bound &source, const LogicalType &type) {
	if (!RangeKind::Of(type)) {
		return false;
	}
	auto alias = source->GetAlias();
	source = OwnCall(context, "lbx_range_key", Arguments(std::move(source)));
	source->SetAlias(alias);
	return true;
}

void AddRangeTypes(ClientContext &context, Functions &functions) {
	auto &casts = DBConfig::GetConfig(context).GetCastFunctions();
	for (auto &kind : RangeKind::All()) {
		casts.RegisterCastFunction(kind.range, kind.multirange, BindRangeCast);
		for (auto &type : {kind.range, kind.multirange}) {
			AddType(context, Catalog::GetSystemCatalog(context), type.GetAlias(), type);
			casts.RegisterCastFunction(TEXT, type, BindRangeCast);
			casts.RegisterCastFunction(type, TEXT, BindRangeCast, 20);
			// A constant beside a range is a range rather than an element, whose cost is 20, or a multirange.
			casts.RegisterCastFunction(LogicalTypeId::STRING_LITERAL, type, BindRangeCast, type == kind.range ? 18 : 19);
			functions.Add(Each("lbx_range_key", {type}, LogicalType::BLOB, [&kind](const Row &row) {
				string key;
				for (auto &span : StoredSpans(kind, row.Text(0))) {
					AppendBoundKey(key, span.lower);
					AppendBoundKey(key, span.upper);
				}
				return key;
			}));
		}
	}
	CollationBinding::Get(context).RegisterCollation(
		CollationCallback([](ClientContext &context, Bound &source, const LogicalType &type, CollationType) { return PushRange(context, source, type); }));
}

} // namespace lbx
