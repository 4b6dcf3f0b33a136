// Dates, times and intervals as PostgreSQL computes and writes them.
#include "spans.hpp"
#include "../../dialect.hpp"
#include "../binding.hpp"
#include "../formatting/format.hpp"
#include "moments.hpp"
#include "../numeric/open_type.hpp"
#include "statement_start.hpp"
#include "time_buckets.hpp"
#include "zones.hpp"

#include "duckdb/common/types/date.hpp"
#include "duckdb/common/types/time.hpp"
#include "duckdb/execution/expression_executor.hpp"

namespace lbx {

using namespace duckdb;

static constexpr int64_t DAY_MICROS = 86400000000;
static constexpr int64_t MONTH_DAYS = 30;

// 1. Intervals

static interval_t Checked(Wide months, Wide days, Wide micros) {
	interval_t value{static_cast<int32_t>(months), static_cast<int32_t>(days), static_cast<int64_t>(micros)};
	if (value.months != months || value.days != days || value.micros != micros) {
		Fail(failures::OUT_OF_RANGE, "22008", "interval out of range");
	}
	return value;
}

// The parts that are justified get the sign of their sum.
static interval_t JustifiedHours(interval_t value) {
	auto micros = Wide(value.days) * DAY_MICROS + value.micros;
	return Checked(value.months, micros / DAY_MICROS, micros % DAY_MICROS);
}

static interval_t JustifiedDays(interval_t value) {
	auto days = value.months * MONTH_DAYS + value.days;
	return Checked(days / MONTH_DAYS, days % MONTH_DAYS, value.micros);
}

static interval_t Justified(interval_t value) {
	auto micros = Wide(value.months * MONTH_DAYS + value.days) * DAY_MICROS + value.micros;
	return Checked(micros / DAY_MICROS / MONTH_DAYS, micros / DAY_MICROS % MONTH_DAYS, micros % DAY_MICROS);
}

// The time that has passed, whatever the session's clocks did meanwhile.
static interval_t Elapsed(const Row &row) {
	if (!Timestamp::IsFinite(row.Get<timestamp_t>(0)) || !Timestamp::IsFinite(row.Get<timestamp_t>(1))) {
		Fail(failures::OUT_OF_RANGE, "22008", "cannot subtract infinite timestamps");
	}
	return IntervalOfSpan(Checked(0, 0, Wide(row.Get<int64_t>(0)) - row.Get<int64_t>(1)).micros, true);
}

static interval_t MadeInterval(const Row &row) {
	auto part = [&](idx_t i) { return Wide(row.Get<int32_t>(i)); };
	auto micros = std::fmin(std::fmax(std::nearbyint(row.Get<double>(6) * 1e6), -1e30), 1e30);
	return Checked(part(0) * 12 + part(1), part(2) * 7 + part(3), (part(4) * 60 + part(5)) * 60000000 + static_cast<Wide>(micros));
}

// The beginning of the stride, counted from `origin`, in which a moment lies.
static timestamp_t Binned(const Row &row) {
	auto stride = row.Get<interval_t>(0);
	if (stride.months != 0) {
		Fail("LBX-0002", "0A000", "timestamps cannot be binned into intervals containing months or years");
	}
	auto width = stride.days * DAY_MICROS + stride.micros;
	if (width <= 0) {
		Fail(failures::OUT_OF_RANGE, "22008", "stride must be greater than zero");
	}
	if (!Timestamp::IsFinite(row.Get<timestamp_t>(1))) {
		return row.Get<timestamp_t>(1);
	}
	auto origin = row.Get<timestamp_t>(2).value;
	auto distance = row.Get<timestamp_t>(1).value - origin;
	auto rest = distance % width;
	return timestamp_t(origin + distance - rest - (rest < 0 ? width : 0));
}

// 2. Templates

Moment MomentOf(timestamp_t value) {
	Moment moment;
	date_t date;
	dtime_t time;
	Timestamp::Convert(value, date, time);
	int32_t year;
	Date::Convert(date, year, moment.month, moment.day);
	moment.year = year;
	auto seconds = time.micros / 1000000;
	moment.hour = seconds / 3600;
	moment.minute = seconds / 60 % 60;
	moment.second = seconds % 60;
	moment.micros = time.micros % 1000000;
	return moment;
}

static Moment MomentOf(interval_t value) {
	Moment moment;
	moment.is_interval = true;
	moment.year = value.months / 12;
	moment.month = value.months % 12;
	moment.day = value.days;
	auto seconds = value.micros / 1000000;
	moment.hour = seconds / 3600;
	moment.minute = seconds / 60 % 60;
	moment.second = seconds % 60;
	moment.micros = value.micros % 1000000;
	return moment;
}

template <class T>
static std::optional<string> WrittenMoment(const Row &row) {
	if (row.Text(1).empty() || !Value::IsFinite(row.Get<T>(0))) {
		return std::nullopt;
	}
	return Written(MomentOf(row.Get<T>(0)), ReadTemplate(row.Text(1)));
}

static timestamp_t TimestampOf(const Moment &moment) {
	auto date = Date::FromDate(moment.year, moment.month, moment.day);
	auto micros = ((moment.hour * 60 + moment.minute) * 60 + moment.second) * 1000000 + moment.micros;
	return timestamp_t(Date::EpochMicroseconds(date) + micros);
}

static date_t ParsedDate(const Row &row) {
	std::optional<int32_t> offset;
	auto moment = Parsed(row.Text(0), ReadTemplate(row.Text(1)), offset);
	return Date::FromDate(moment.year, moment.month, moment.day);
}

// As a text: without an offset it is a time of the session's zone.
static string ParsedTimestamp(const Row &row) {
	std::optional<int32_t> offset;
	auto text = Timestamp::ToString(TimestampOf(Parsed(row.Text(0), ReadTemplate(row.Text(1)), offset)));
	return offset ? text + OffsetWritten(*offset * 60) : text;
}

static string WrittenDecimal(const Row &row) {
	auto digits = row.Copy(0);
	bool is_negative = digits[0] == '-';
	return WrittenNumber(digits.substr(is_negative), is_negative, row.Text(1));
}

// Digits of a text, with the point where the template has one.
static std::optional<string> ParsedNumber(const Row &row) {
	string digits;
	bool is_negative = false;
	for (auto letter : row.Text(0)) {
		is_negative = is_negative || letter == '-' || letter == '<';
		if (std::isdigit(static_cast<unsigned char>(letter)) || letter == '.') {
			digits += letter;
		}
	}
	if (digits.empty()) {
		Fail(failures::INVALID_VALUE, "22P02", "invalid input syntax for type numeric: \"" + row.Copy(0) + "\"");
	}
	return (is_negative ? "-" : "") + digits;
}

template <class T, class F>
static void AddInterval(Functions &functions, const char *name, F body) {
	functions.Add(Each(name, {LogicalType::INTERVAL}, LogicalType::INTERVAL, [body](const Row &row) { return body(row.Get<interval_t>(0)); }));
}

// now() is the beginning of the client's transaction; these two are not.
static void AddClocks(Functions &functions) {
	ScalarFunction statement(
		"statement_timestamp", {}, LogicalType::TIMESTAMP_TZ, [](DataChunk &, ExpressionState &state, Vector &result) {
			state.GetContext().registered_state->GetOrCreate<ClientContextState>(STATEMENT_START_READ_KEY);
			result.Reference(
				Value::TIMESTAMPTZ(timestamp_tz_t(ConnectionState::Of(state.GetContext())->statement_start)));
		});
	statement.SetStability(FunctionStability::CONSISTENT_WITHIN_QUERY);
	functions.Add(statement);
	ScalarFunction clock("clock_timestamp", {}, LogicalType::TIMESTAMP_TZ, [](DataChunk &input, ExpressionState &, Vector &result) {
		result.SetVectorType(VectorType::FLAT_VECTOR);
		for (idx_t i = 0; i < input.size(); i++) {
			Store(result, i, Timestamp::GetCurrentTimestamp());
		}
	});
	clock.SetStability(FunctionStability::VOLATILE);
	functions.Add(clock);
}

void AddDates(Functions &functions) {
	AddInterval<interval_t>(functions, "justify_hours", JustifiedHours);
	AddInterval<interval_t>(functions, "justify_days", JustifiedDays);
	AddInterval<interval_t>(functions, "justify_interval", Justified);
	functions.Add(Each("lbx_make_interval", {LogicalType::INTEGER, LogicalType::INTEGER, LogicalType::INTEGER, LogicalType::INTEGER, LogicalType::INTEGER, LogicalType::INTEGER, LogicalType::DOUBLE}, LogicalType::INTERVAL, MadeInterval));
	functions.Macro("make_interval(years := 0, months := 0, weeks := 0, days := 0, hours := 0, mins := 0, secs := 0.0) AS lbx_make_interval(years, months, weeks, days, hours, mins, secs)");
	for (auto &type : {LogicalType(LogicalType::TIMESTAMP), LogicalType(LogicalType::TIMESTAMP_TZ)}) {
		functions.Add(Each("date_bin", {LogicalType::INTERVAL, type, type}, type, Binned));
	}
	functions.Add(Each("to_char", {LogicalType::INTERVAL, TEXT}, TEXT, WrittenMoment<interval_t>));
	functions.Add(Each("lbx_zone", {TEXT}, TEXT, [](const Row &row) {
		// No offset or abbreviation has a slash, and a column's zones are mostly such names.
		if (row.Text(0).find('/') != string::npos) {
			return row.Copy(0);
		}
		auto known = ZoneNamed(row.Text(0));
		return known.empty() ? row.Copy(0) : known;
	}));
	for (auto &type : {LogicalType(LogicalTypeId::DECIMAL), LogicalType(LogicalType::DOUBLE), LogicalType(LogicalType::FLOAT), LogicalType(LogicalType::BIGINT),
	                   LogicalType(LogicalType::INTEGER), LogicalType(LogicalType::HUGEINT), OpenType()}) {
		auto number = Each("to_char", {type, TEXT}, TEXT, WrittenDecimal);
		number.SetBindCallback([](ClientContext &, ScalarFunction &function, vector<unique_ptr<Expression>> &) -> unique_ptr<FunctionData> {
			function.arguments[0] = OpenType();
			return nullptr;
		});
		functions.Add(ReboundInStages(number));
	}
	functions.Add(Each("to_date", {TEXT, TEXT}, LogicalType::DATE, ParsedDate));
	functions.Add(Each("lbx_to_timestamp", {TEXT, TEXT}, TEXT, ParsedTimestamp));
	functions.Add(Each("lbx_to_number", {TEXT, TEXT}, TEXT, ParsedNumber));
	functions.Macro("to_timestamp(seconds) AS system.main.to_timestamp(seconds), (t, pattern) AS lbx_to_timestamp(t, pattern)::TIMESTAMPTZ");
	functions.Macro("to_number(t, pattern) AS lbx_to_number(t, pattern)::open_numeric");
	functions.Replace(Each("-", {LogicalType::TIME, LogicalType::TIME}, LogicalType::INTERVAL, [](const Row &row) {
		return interval_t {0, 0, row.Get<dtime_t>(0).micros - row.Get<dtime_t>(1).micros};
	}));
	for (auto &type : {LogicalType(LogicalType::TIMESTAMP), LogicalType(LogicalType::TIMESTAMP_TZ)}) {
		functions.Replace(Each("-", {type, type}, LogicalType::INTERVAL, Elapsed));
	}
	functions.Add(Each("to_char", {LogicalType::TIME, TEXT}, TEXT, [](const Row &row) {
		return Written(MomentOf(interval_t{0, 0, row.Get<int64_t>(0)}), ReadTemplate(row.Text(1)));
	}));
	AddClocks(functions);
	// A precision that is asked for: parts of a second beyond it are rounded.
	for (string name : {"current_timestamp", "localtimestamp", "current_time", "localtime"}) {
		auto type = name == "current_timestamp" ? "TIMESTAMPTZ" : name == "localtimestamp" ? "TIMESTAMP" : name == "current_time" ? "TIMETZ" : "TIME";
		functions.Macro(name + "(digits) AS lbx_rounded(now(), digits)::" + type);
	}
	functions.Macro("timeofday() AS strftime(clock_timestamp(), '%a %b %d %H:%M:%S.%f %Y') || ' UTC'");
	functions.Macro("isfinite(x) AS x::VARCHAR NOT IN ('infinity', '-infinity')");
}

} // namespace lbx
