// date_trunc. The engine's own is taken where it agrees; PostgreSQL's centuries and millennia begin with a year 1, and a date becomes a timestamp
// with time zone.
#include "binding.hpp"
#include "rows.hpp"

#include "duckdb/common/types/date.hpp"
#include "duckdb/common/types/timestamp.hpp"

namespace lbx {

using namespace duckdb;

static int64_t YearsOf(const string &field) {
	static const std::map<string, int64_t> years = {{"decade", 10},    {"decades", 10},    {"dec", 10},     {"decs", 10},      {"century", 100},    {"centuries", 100},
	                                                {"c", 100},        {"cent", 100},      {"millennium", 1000}, {"millennia", 1000}, {"mil", 1000},  {"mils", 1000}};
	auto known = years.find(StringUtil::Lower(field));
	return known == years.end() ? 0 : known->second;
}

// The first year of a decade is divisible by ten, that of a century one more than by a hundred. There is no year 0 between.
static int32_t FirstYear(int32_t year, int64_t years) {
	auto shift = years == 10 ? 0 : 1;
	auto distance = static_cast<int64_t>(year) - shift;
	auto rest = distance % years;
	return static_cast<int32_t>(distance - rest - (rest < 0 ? years : 0) + shift);
}

static timestamp_t Truncated(const Row &row) {
	auto value = row.Get<timestamp_t>(1);
	auto years = YearsOf(row.Copy(0));
	if (years == 0 || !Timestamp::IsFinite(value)) {
		return value;
	}
	auto year = Date::ExtractYear(Timestamp::GetDate(value));
	return Timestamp::FromDatetime(Date::FromDate(FirstYear(year, years), 1, 1), dtime_t(0));
}

// What lies in whole days needs no zone to be found.
static bool IsOfDays(const string &field) {
	static const std::set<string> days = {"day",  "days",    "d",   "week", "weeks", "w", "month", "months", "mon",
	                                      "mons", "quarter", "qtr", "year", "years", "y", "yr",    "yrs"};
	return days.count(StringUtil::Lower(field)) > 0;
}

static Bound BindTruncation(FunctionBindExpressionInput &input) {
	auto &context = input.context;
	auto &children = input.children;
	auto type = children[1]->return_type;
	auto field = KnownText(context, *children[0]);
	bool is_date = type.id() == LogicalTypeId::DATE;
	if (field && YearsOf(*field) == 0) {
		if (is_date && !IsOfDays(*field)) {
			children[1] = CastTo(context, std::move(children[1]), LogicalType::TIMESTAMP_TZ);
		}
		auto truncated = EngineCall(context, "date_trunc", std::move(children));
		return is_date ? CastTo(context, std::move(truncated), LogicalType::TIMESTAMP_TZ) : std::move(truncated);
	}
	auto result = is_date ? LogicalType(LogicalType::TIMESTAMP_TZ) : type;
	auto local = CastTo(context, std::move(children[1]), LogicalType::TIMESTAMP);
	if (!field) { // both ways: one of them changes nothing
		local = EngineCall(context, "date_trunc", Arguments(children[0]->Copy(), std::move(local)));
	}
	return CastTo(context, OwnCall(context, "lbx_first_year", Arguments(std::move(children[0]), std::move(local))), result);
}

void AddTruncation(Functions &functions) {
	functions.Add(Each("lbx_first_year", {TEXT, LogicalType::TIMESTAMP}, LogicalType::TIMESTAMP, Truncated));
	for (auto &type : {LogicalType(LogicalType::DATE), LogicalType(LogicalType::TIMESTAMP), LogicalType(LogicalType::TIMESTAMP_TZ)}) {
		bool is_date = type.id() == LogicalTypeId::DATE;
		ScalarFunction truncation("date_trunc", {TEXT, type}, is_date ? LogicalType(LogicalType::TIMESTAMP_TZ) : type, nullptr);
		truncation.SetBindExpressionCallback(BindTruncation);
		functions.Replace(truncation);
	}
	// A time of day is the interval since midnight.
	ScalarFunction clock("date_trunc", {TEXT, LogicalType::TIME}, LogicalType::INTERVAL, nullptr);
	clock.SetBindExpressionCallback([](FunctionBindExpressionInput &input) {
		input.children[1] = CastTo(input.context, std::move(input.children[1]), LogicalType::INTERVAL);
		return EngineCall(input.context, "date_trunc", std::move(input.children));
	});
	functions.Add(clock);
	// In the zone that the third argument names.
	ScalarFunction zoned("date_trunc", {TEXT, LogicalType::TIMESTAMP_TZ, TEXT}, LogicalType::TIMESTAMP_TZ, nullptr);
	zoned.SetBindExpressionCallback([](FunctionBindExpressionInput &input) {
		auto &children = input.children;
		auto zone = OwnCall(input.context, "lbx_zone", Arguments(std::move(children[2])));
		auto local = EngineCall(input.context, "timezone", Arguments(zone->Copy(), std::move(children[1])));
		auto truncated = OwnCall(input.context, "date_trunc", Arguments(std::move(children[0]), std::move(local)));
		return EngineCall(input.context, "timezone", Arguments(std::move(zone), std::move(truncated)));
	});
	functions.Add(zoned);
}

} // namespace lbx
