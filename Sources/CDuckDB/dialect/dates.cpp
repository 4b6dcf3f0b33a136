// Dates, times and intervals as PostgreSQL computes and writes them.
#include "dialect.hpp"
#include "binding.hpp"
#include "format.hpp"
#include "moments.hpp"
#include "numeric.hpp"
#include "zones.hpp"

#include "duckdb/common/types/date.hpp"
#include "duckdb/common/types/time.hpp"
#include "duckdb/execution/expression_executor.hpp"

namespace lbx {

using namespace duckdb;

static constexpr int64_t DAY_MICROS = 86400000000;
static constexpr int64_t MONTH_DAYS = 30;

// 1. Intervals

static interval_t JustifiedHours(interval_t value) {
	auto days = value.micros / DAY_MICROS;
	value.micros -= days * DAY_MICROS;
	value.days += days;
	if (value.days > 0 && value.micros < 0) {
		value.micros += DAY_MICROS;
		value.days--;
	} else if (value.days < 0 && value.micros > 0) {
		value.micros -= DAY_MICROS;
		value.days++;
	}
	return value;
}

static interval_t JustifiedDays(interval_t value) {
	auto months = value.days / MONTH_DAYS;
	value.days -= months * MONTH_DAYS;
	value.months += months;
	if (value.months > 0 && value.days < 0) {
		value.days += MONTH_DAYS;
		value.months--;
	} else if (value.months < 0 && value.days > 0) {
		value.days -= MONTH_DAYS;
		value.months++;
	}
	return value;
}

// All parts get the sign of the whole.
static interval_t Justified(interval_t value) {
	auto days = value.micros / DAY_MICROS;
	value.micros -= days * DAY_MICROS;
	value.days += days;
	auto months = value.days / MONTH_DAYS;
	value.days -= months * MONTH_DAYS;
	value.months += months;
	if (value.months > 0 && (value.days < 0 || (value.days == 0 && value.micros < 0))) {
		value.days += MONTH_DAYS;
		value.months--;
	} else if (value.months < 0 && (value.days > 0 || (value.days == 0 && value.micros > 0))) {
		value.days -= MONTH_DAYS;
		value.months++;
	}
	if (value.days > 0 && value.micros < 0) {
		value.micros += DAY_MICROS;
		value.days--;
	} else if (value.days < 0 && value.micros > 0) {
		value.micros -= DAY_MICROS;
		value.days++;
	}
	return value;
}

static interval_t MadeInterval(const Row &row) {
	interval_t value;
	value.months = row.Get<int32_t>(0) * 12 + row.Get<int32_t>(1);
	value.days = row.Get<int32_t>(2) * 7 + row.Get<int32_t>(3);
	value.micros = (row.Get<int32_t>(4) * int64_t(3600) + row.Get<int32_t>(5) * int64_t(60)) * 1000000 +
	               static_cast<int64_t>(std::nearbyint(row.Get<double>(6) * 1e6));
	return value;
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
	auto origin = row.Get<timestamp_t>(2).value;
	auto distance = row.Get<timestamp_t>(1).value - origin;
	auto rest = distance % width;
	return timestamp_t(origin + distance - rest - (rest < 0 ? width : 0));
}

// 2. Templates

static Moment MomentOf(timestamp_t value) {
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
	if (row.Text(1).empty()) {
		return std::nullopt;
	}
	return Written(MomentOf(row.Get<T>(0)), ReadTemplate(row.Text(1)));
}

// (local time, moment, template, zone)
static std::optional<string> WrittenWithZone(const Row &row) {
	if (row.Text(2).empty()) {
		return std::nullopt;
	}
	auto moment = MomentOf(row.Get<timestamp_t>(0));
	auto seconds = Timestamp::GetEpochSeconds(row.Get<timestamp_t>(1));
	moment.offset = static_cast<int32_t>(Timestamp::GetEpochSeconds(row.Get<timestamp_t>(0)) - seconds);
	moment.zone = ZoneAbbreviation(row.Copy(3), seconds, moment.offset);
	return Written(moment, ReadTemplate(row.Text(2)));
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

static timestamp_t ParsedTimestamp(const Row &row) {
	std::optional<int32_t> offset;
	return TimestampOf(Parsed(row.Text(0), ReadTemplate(row.Text(1)), offset));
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

// 3. extract: numeric, with the digits that the field has

static int DigitsOf(const string &field) {
	auto name = StringUtil::Lower(field);
	bool is_second = name == "second" || name == "seconds" || name == "epoch" || name == "s" || name == "sec" || name == "secs";
	return is_second ? 6 : StringUtil::StartsWith(name, "millisecond") || name == "ms" || name == "msec" ? 3 : name == "julian" ? 10 : 0;
}

// (field, DuckDB's part, microseconds of the minute, microseconds since 1970)
static unique_ptr<FunctionData> BindPart(ClientContext &context, ScalarFunction &function, vector<unique_ptr<Expression>> &arguments) {
	int digits = 6;
	string field;
	if (arguments[0]->IsFoldable()) {
		auto value = ExpressionExecutor::EvaluateScalar(context, *arguments[0]);
		field = value.IsNull() ? string() : StringUtil::Lower(value.ToString());
		digits = DigitsOf(field);
	}
	function.SetReturnType(LogicalType::DECIMAL(NUMERIC_DIGITS, digits));
	function.SetFunctionCallback([digits](DataChunk &input, ExpressionState &, Vector &result) {
		RunRows(input, result, [digits](const Row &row) {
			auto field = StringUtil::Lower(row.Copy(0));
			auto own = DigitsOf(field);
			Wide value;
			if (field == "epoch") {
				value = row.Get<int64_t>(3);
			} else if (own == 6 || own == 3) {
				value = row.Get<int64_t>(2);
			} else {
				own = own == 10 ? 10 : 0;
				value = static_cast<Wide>(std::nearbyint(row.Get<double>(1) * (own == 10 ? 1e10 : 1)));
			}
			return FromWide(Rescaled(value, own, digits));
		}, false);
	});
	return nullptr;
}

template <class T, class F>
static void AddInterval(Functions &functions, const char *name, F body) {
	functions.Add(Each(name, {LogicalType::INTERVAL}, LogicalType::INTERVAL, [body](const Row &row) { return body(row.Get<interval_t>(0)); }));
}

// now() is the beginning of the client's transaction; these two are not.
static void AddClocks(Functions &functions) {
	ScalarFunction statement("statement_timestamp", {}, LogicalType::TIMESTAMP_TZ, [](DataChunk &, ExpressionState &state, Vector &result) {
		result.Reference(Value::TIMESTAMPTZ(timestamp_tz_t(DialectState::Of(state.GetContext())->statement_start)));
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
	functions.Add(Each("to_char", {LogicalType::TIMESTAMP, TEXT}, TEXT, WrittenMoment<timestamp_t>));
	functions.Add(Each("to_char", {LogicalType::INTERVAL, TEXT}, TEXT, WrittenMoment<interval_t>));
	functions.Add(Each("lbx_to_char", {LogicalType::TIMESTAMP, LogicalType::TIMESTAMP_TZ, TEXT, TEXT}, TEXT, WrittenWithZone));
	// A date is midnight in the session's zone.
	for (auto &type : {LogicalType(LogicalType::TIMESTAMP_TZ), LogicalType(LogicalType::DATE)}) {
		ScalarFunction zoned("to_char", {type, TEXT}, TEXT, nullptr);
		zoned.SetBindExpressionCallback([](FunctionBindExpressionInput &input) {
			if (input.children[0]->HasSubquery()) { // The engine copies none: without its offset, then.
				auto moment = CastTo(input.context, std::move(input.children[0]), LogicalType::TIMESTAMP);
				return OwnCall(input.context, "to_char", Arguments(std::move(moment), std::move(input.children[1])));
			}
			auto local = CastTo(input.context, input.children[0]->Copy(), LogicalType::TIMESTAMP);
			auto instant = CastTo(input.context, std::move(input.children[0]), LogicalType::TIMESTAMP_TZ);
			Value zone;
			bool is_known = !!input.context.TryGetCurrentSetting("TimeZone", zone);
			auto name = BoundText(is_known ? zone.ToString() : "UTC");
			return OwnCall(input.context, "lbx_to_char", Arguments(std::move(local), std::move(instant), std::move(input.children[1]), std::move(name)));
		});
		functions.Add(zoned);
	}
	functions.Add(Each("lbx_zone", {TEXT}, TEXT, [](const Row &row) {
		auto known = ZoneNamed(row.Text(0));
		return known.empty() ? row.Copy(0) : known;
	}));
	for (auto &type : {LogicalType(LogicalTypeId::DECIMAL), LogicalType(LogicalType::DOUBLE), LogicalType(LogicalType::FLOAT), LogicalType(LogicalType::BIGINT), LogicalType(LogicalType::INTEGER), LogicalType(LogicalType::HUGEINT)}) {
		auto number = Each("to_char", {type, TEXT}, TEXT, WrittenDecimal);
		number.SetBindCallback([](ClientContext &, ScalarFunction &function, vector<unique_ptr<Expression>> &) -> unique_ptr<FunctionData> {
			function.arguments[0] = LogicalType::VARCHAR;
			return nullptr;
		});
		functions.Add(number);
	}
	functions.Add(Each("to_date", {TEXT, TEXT}, LogicalType::DATE, ParsedDate));
	functions.Add(Each("lbx_to_timestamp", {TEXT, TEXT}, LogicalType::TIMESTAMP, ParsedTimestamp));
	functions.Add(Each("lbx_to_number", {TEXT, TEXT}, TEXT, ParsedNumber));
	functions.Macro("to_timestamp(seconds) AS system.main.to_timestamp(seconds), (t, pattern) AS lbx_to_timestamp(t, pattern)::TIMESTAMPTZ");
	functions.Macro("to_number(t, pattern) AS lbx_to_number(t, pattern)::open_numeric");
	ScalarFunction part("lbx_part", {TEXT, LogicalType::DOUBLE, LogicalType::BIGINT, LogicalType::BIGINT}, LogicalTypeId::DECIMAL, nullptr, BindPart);
	functions.Add(part);
	functions.Macro("\"extract\"(field, x) AS lbx_part(field, system.main.date_part(field, x), system.main.date_part('microseconds', x), epoch_us(x))");
	functions.Macro("date_part(field, x) AS lbx_part(field, system.main.date_part(field, x), system.main.date_part('microseconds', x), epoch_us(x))::DOUBLE");
	functions.Macro("\"overlaps\"(a, b, c, d) AS (least(a, b) < greatest(c, d) AND least(c, d) < greatest(a, b)) OR least(a, b) = least(c, d)");
	functions.Replace(Each("-", {LogicalType::TIME, LogicalType::TIME}, LogicalType::INTERVAL, [](const Row &row) {
		return interval_t {0, 0, row.Get<dtime_t>(0).micros - row.Get<dtime_t>(1).micros};
	}));
	AddClocks(functions);
	// A precision that is asked for: parts of a second beyond it are rounded.
	for (string name : {"current_timestamp", "localtimestamp", "current_time", "localtime"}) {
		auto type = name == "current_timestamp" ? "TIMESTAMPTZ" : name == "localtimestamp" ? "TIMESTAMP" : name == "current_time" ? "TIMETZ" : "TIME";
		functions.Macro(name + "(digits) AS make_timestamptz((round(epoch_us(now()) / 10.0 ** (6 - digits)) * 10.0 ** (6 - digits))::BIGINT)::" + type);
	}
	functions.Macro("timeofday() AS strftime(clock_timestamp(), '%a %b %d %H:%M:%S.%f %Y') || ' UTC'");
	functions.Macro("isfinite(x) AS CASE WHEN typeof(x) = 'INTERVAL' THEN true ELSE x::VARCHAR NOT IN ('infinity', '-infinity') END");
}

} // namespace lbx
