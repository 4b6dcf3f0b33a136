// extract and date_part. There is no year 0, a year of an interval has 365.25 days, and what grows with time is infinite at infinity.
#include "../numeric/bins.hpp"
#include "../numeric/packed_numeric.hpp"
#include "../rows.hpp"
#include "local_clock.hpp"

#include "duckdb/common/enums/date_part_specifier.hpp"
#include "duckdb/common/types/date.hpp"
#include "duckdb/common/types/timestamp.hpp"
#include "duckdb/planner/expression/bound_function_expression.hpp"

namespace lbx {

using namespace duckdb;

namespace {

using Field = DatePartSpecifier;
// Nothing where the type has no such field.
using Part = std::optional<SmallNumeric>;

constexpr int64_t DAY = Interval::MICROS_PER_DAY;
constexpr int64_t JULIAN_1970 = 2440588;

Part Number(Wide digits, int scale = 0) {
	return SmallNumeric{digits, scale};
}

Part OfClock(Field field, int64_t micros) {
	switch (field) {
	case Field::HOUR:
		return Number(micros / Interval::MICROS_PER_HOUR);
	case Field::MINUTE:
		return Number(micros / Interval::MICROS_PER_MINUTE % 60);
	case Field::SECOND:
		return Number(micros % Interval::MICROS_PER_MINUTE, 6);
	case Field::MILLISECONDS:
		return Number(micros % Interval::MICROS_PER_MINUTE, 3);
	case Field::MICROSECONDS:
		return Number(micros % Interval::MICROS_PER_MINUTE);
	case Field::EPOCH:
		return Number(micros, 6);
	default:
		return std::nullopt;
	}
}

Part OfOffset(Field field, int64_t seconds) {
	return field == Field::TIMEZONE          ? Number(seconds)
	       : field == Field::TIMEZONE_HOUR   ? Number(seconds / 3600)
	       : field == Field::TIMEZONE_MINUTE ? Number(seconds / 60 % 60)
	                                         : Part();
}

// Years, centuries and millennia count from 1, forwards and backwards.
Part Counted(int32_t year, int32_t years) {
	return Number(year > 0 ? (year + years - 1) / years : year / years - 1);
}

Part OfDate(Field field, date_t date) {
	auto year = Date::ExtractYear(date);
	switch (field) {
	case Field::YEAR:
		return Counted(year, 1);
	case Field::DECADE:
		return Number((year >= 0 ? year : year - 9) / 10);
	case Field::CENTURY:
		return Counted(year, 100);
	case Field::MILLENNIUM:
		return Counted(year, 1000);
	case Field::ISOYEAR:
		return Counted(Date::ExtractISOYearNumber(date), 1);
	case Field::ERA:
		return Number(year > 0);
	case Field::QUARTER:
		return Number((Date::ExtractMonth(date) + 2) / 3);
	case Field::MONTH:
		return Number(Date::ExtractMonth(date));
	case Field::WEEK:
		return Number(Date::ExtractISOWeekNumber(date));
	case Field::YEARWEEK:
		return Number(Date::ExtractISOYearNumber(date) * 100 + Date::ExtractISOWeekNumber(date));
	case Field::DAY:
		return Number(Date::ExtractDay(date));
	case Field::DOY:
		return Number(Date::ExtractDayOfTheYear(date));
	case Field::DOW:
		return Number(Date::ExtractISODayOfTheWeek(date) % 7);
	case Field::ISODOW:
		return Number(Date::ExtractISODayOfTheWeek(date));
	case Field::JULIAN_DAY:
		return Number(date.days + JULIAN_1970);
	case Field::EPOCH:
		return Number(int64_t(date.days) * Interval::SECS_PER_DAY);
	default:
		return OfClock(field, 0);
	}
}

Part OfTimestamp(Field field, timestamp_t local, timestamp_t instant) {
	if (field == Field::EPOCH) {
		return Number(instant.value, 6);
	}
	auto date = Timestamp::GetDate(local);
	auto micros = local.value - date.days * DAY;
	if (field == Field::JULIAN_DAY) {
		SmallNumeric part{micros, 0};
		SmallQuotient(part, {DAY, 0});
		return Number(part.digits + (date.days + JULIAN_1970) * PowerOfTen(part.scale), part.scale);
	}
	auto part = OfClock(field, micros);
	part = part ? part : OfOffset(field, (local.value - instant.value) / Interval::MICROS_PER_SEC);
	return part ? part : OfDate(field, date);
}

Part OfInterval(Field field, interval_t value) {
	switch (field) {
	case Field::MILLENNIUM:
		return Number(value.months / 12000);
	case Field::CENTURY:
		return Number(value.months / 1200);
	case Field::DECADE:
		return Number(value.months / 120);
	case Field::YEAR:
		return Number(value.months / 12);
	case Field::QUARTER:
		return Number(value.months % 12 / 3 + 1);
	case Field::MONTH:
		return Number(value.months % 12);
	case Field::DAY:
		return Number(value.days);
	case Field::EPOCH:
		return Number(Wide(value.months / 12) * (DAY * 1461 / 4) + (Wide(value.days) + value.months % 12 * 30) * DAY + value.micros, 6);
	default:
		return OfClock(field, value.micros);
	}
}

Part PartOf(Field field, LogicalTypeId type, const Row &row) {
	switch (type) {
	case LogicalTypeId::DATE:
		return OfDate(field, row.Get<date_t>(1));
	case LogicalTypeId::TIME:
		return OfClock(field, row.Get<int64_t>(1));
	case LogicalTypeId::INTERVAL:
		return OfInterval(field, row.Get<interval_t>(1));
	case LogicalTypeId::TIME_TZ: {
		auto value = row.Get<dtime_tz_t>(1);
		auto part = OfOffset(field, value.offset());
		return part ? part : OfClock(field, value.time().micros - (field == Field::EPOCH ? value.offset() * Interval::MICROS_PER_SEC : 0));
	}
	default:
		return OfTimestamp(field, row.Get<timestamp_t>(1), row.Get<timestamp_t>(row.Count() - 1));
	}
}

// 1 and -1 for the infinities.
int InfinityOf(LogicalTypeId type, const Row &row) {
	if (type == LogicalTypeId::DATE) {
		return Date::IsFinite(row.Get<date_t>(1)) ? 0 : row.Get<int32_t>(1) > 0 ? 1 : -1;
	}
	bool is_timestamp = type == LogicalTypeId::TIMESTAMP || type == LogicalTypeId::TIMESTAMP_TZ;
	return !is_timestamp || Timestamp::IsFinite(row.Get<timestamp_t>(1)) ? 0 : row.Get<int64_t>(1) > 0 ? 1 : -1;
}

bool Grows(Field field) {
	static const std::set<Field> growing = {Field::YEAR, Field::DECADE, Field::CENTURY, Field::MILLENNIUM, Field::ISOYEAR, Field::JULIAN_DAY, Field::EPOCH};
	return growing.count(field);
}

// Durations are written as epochs, for every row of a report. False for other fields and types.
bool TryRunEpoch(DataChunk &input, const NumericWriter &write, Vector &result) {
	auto unit = input.data[0].GetValue(0);
	auto field = Field::INVALID;
	if (unit.IsNull() || !TryGetDatePartSpecifier(StringValue::Get(unit), field) || field != Field::EPOCH) {
		return false;
	}
	auto &times = input.data[1];
	if (times.GetType().id() == LogicalTypeId::INTERVAL) {
		auto of_interval = [&](interval_t span) { return write(*OfInterval(Field::EPOCH, span)); };
		UnaryExecutor::Execute<interval_t, string_t>(times, result, input.size(), of_interval);
		return true;
	}
	if (input.ColumnCount() != 2 ||
	    (times.GetType().id() != LogicalTypeId::TIMESTAMP && times.GetType().id() != LogicalTypeId::TIMESTAMP_TZ)) {
		return false;
	}
	UnaryExecutor::Execute<timestamp_t, string_t>(times, result, input.size(), [&](timestamp_t time) {
		bool is_finite = time != timestamp_t::infinity() && time != timestamp_t::ninfinity();
		return is_finite ? write(SmallNumeric{time.value, 6}) : string_t(time.value > 0 ? "Infinity" : "-Infinity");
	});
	return true;
}

void RunField(DataChunk &input, ExpressionState &state, Vector &result) {
	NumericWriter write(state, result);
	bool has_one_unit = input.data[0].GetVectorType() == VectorType::CONSTANT_VECTOR;
	if (has_one_unit && TryRunEpoch(input, write, result)) {
		return;
	}
	auto &type = input.data[1].GetType();
	std::optional<string> name;
	auto field = Field::INVALID;
	auto body = [&](const Row &row) -> std::optional<string_t> {
		if (!name || (!has_one_unit && *name != row.Text(0))) {
			name = row.Copy(0);
			if (!TryGetDatePartSpecifier(*name, field)) {
				Fail(failures::INVALID_OPTION, "22023", "unit \"" + *name + "\" not recognized\nyear, month, day, hour, minute, second, dow and epoch are units.");
			}
		}
		if (auto sign = InfinityOf(type.id(), row)) {
			return Grows(field) ? std::optional<string_t>(sign > 0 ? "Infinity" : "-Infinity") : std::nullopt;
		}
		auto part = PartOf(field, type.id(), row);
		if (!part) {
			Fail("LBX-0002", "0A000", "unit \"" + *name + "\" not supported for type " + StringUtil::Lower(type.ToString()));
		}
		return write(*part);
	};
	RunRows(input, result, body, false);
}

// A field's value for the days that were met last, by the day's low bits.
struct RecentDays final : FunctionLocalState {
	static constexpr uint32_t COUNT = 4096;
	struct {
		int32_t day = std::numeric_limits<int32_t>::min();
		int32_t value = 0;
	} slots[COUNT];
	Field field = Field::INVALID;
};

// extract as a BIGINT (passes/buckets.cpp), of a type that has so many ticks a day.
template <class T, int64_t TICKS>
void RunWholeField(DataChunk &input, ExpressionState &state, Vector &result) {
	auto &recent = ExecuteFunctionState::GetFunctionState(state)->Cast<RecentDays>();
	auto field = recent.field;
	bool is_of_clock = field == Field::HOUR || field == Field::MINUTE;
	auto extract = [&](T ticks, ValidityMask &validity, idx_t row) -> int64_t {
		if (ticks == std::numeric_limits<T>::max() || ticks == -std::numeric_limits<T>::max()) {
			validity.Set(row, Grows(field));
			return ticks > 0 ? WHOLE_INFINITY : -WHOLE_INFINITY;
		}
		auto day = int32_t(FloorDivide(ticks, TICKS));
		if (is_of_clock) {
			return int64_t(OfClock(field, ticks - day * TICKS)->digits);
		}
		auto &slot = recent.slots[uint32_t(day) % RecentDays::COUNT];
		if (slot.day != day) {
			slot = {day, int32_t(OfDate(field, date_t(day))->digits)};
		}
		return slot.value;
	};
	UnaryExecutor::ExecuteWithNulls<T, int64_t>(input.data[1], result, input.size(), extract);
}

// With the bounds of a year, DuckDB groups by an array instead of a hash table.
unique_ptr<BaseStatistics> YearBounds(ClientContext &context, FunctionStatisticsInput &input) {
	auto &times = input.child_stats[1];
	auto name = KnownText(context, *input.expr.children[0]).value_or("");
	if (!StringUtil::CIEquals(name, "year") || !NumericStats::HasMinMax(times)) {
		return nullptr;
	}
	auto first = NumericStats::GetMin<date_t>(times), last = NumericStats::GetMax<date_t>(times);
	if (first > last || first < Date::FromDate(1, 1, 1) || !Date::IsFinite(last)) {
		return nullptr;
	}
	auto years = NumericStats::CreateEmpty(INT8);
	NumericStats::SetMin(years, Value::BIGINT(Date::ExtractYear(first)));
	NumericStats::SetMax(years, Value::BIGINT(Date::ExtractYear(last)));
	years.CopyValidity(times);
	return years.ToUnique();
}

ScalarFunction WholeField(const LogicalType &type, scalar_function_t run) {
	ScalarFunction function("lbx_whole_field", {TEXT, type}, INT8, run);
	function.SetStatisticsCallback(type == LogicalType::DATE ? YearBounds : nullptr);
	function.SetInitStateCallback([](ExpressionState &state, const BoundFunctionExpression &call, FunctionData *) {
		auto name = KnownText(state.GetContext(), *call.children[0]).value_or("");
		if (!IsWholeField(name)) {
			Fail(failures::INVALID_OPTION, "22023", "the unit must be a constant with whole values\nUse extract.");
		}
		auto recent = make_uniq<RecentDays>();
		recent->field = GetDatePartSpecifier(name);
		return unique_ptr<FunctionLocalState>(std::move(recent));
	});
	return function;
}

// Of a timestamp with time zone the epoch needs the instant, an offset that and the local time, and all else the local time alone.
Bound BindZoned(FunctionBindExpressionInput &input) {
	auto &children = input.children;
	auto field = Field::TIMEZONE;
	TryGetDatePartSpecifier(KnownText(input.context, *children[0]).value_or(""), field);
	if (field == Field::EPOCH) {
		return nullptr;
	}
	if (OfOffset(field, 0)) {
		if (children[1]->HasSubquery()) { // The engine copies none.
			return CastTo(input.context, EngineCall(input.context, "date_part", std::move(children)), OpenType());
		}
		children.push_back(children[1]->Copy());
	}
	children[1] = CastTo(input.context, std::move(children[1]), LogicalType::TIMESTAMP);
	return OwnCall(input.context, "extract", std::move(children));
}

} // namespace

bool IsWholeField(const string &name) {
	static const std::set<Field> whole = {Field::YEAR,   Field::ISOYEAR, Field::QUARTER, Field::MONTH,
	                                      Field::WEEK,   Field::DAY,     Field::DOY,     Field::DOW,
	                                      Field::ISODOW, Field::HOUR,    Field::MINUTE};
	auto field = Field::INVALID;
	return TryGetDatePartSpecifier(name, field) && whole.count(field);
}

void AddFields(Functions &functions) {
	functions.Add(WholeField(LogicalType::DATE, RunWholeField<int32_t, 1>));
	functions.Add(WholeField(LogicalType::TIMESTAMP, RunWholeField<int64_t, DAY>));
	for (auto type : {LogicalTypeId::DATE, LogicalTypeId::TIME, LogicalTypeId::TIME_TZ, LogicalTypeId::INTERVAL, LogicalTypeId::TIMESTAMP, LogicalTypeId::TIMESTAMP_TZ}) {
		auto extract = Packing(ScalarFunction("extract", {TEXT, type}, OpenType(), RunField));
		extract.SetBindExpressionCallback(type == LogicalTypeId::TIMESTAMP_TZ ? BindZoned : nullptr);
		functions.Add(extract);
	}
	functions.Add(Packing(
		ScalarFunction("extract", {TEXT, LogicalType::TIMESTAMP, LogicalType::TIMESTAMP_TZ}, OpenType(), RunField)));
	functions.Macro("date_part(field, x) AS system.pg_catalog.\"extract\"(field, x)::DOUBLE");
}

} // namespace lbx
