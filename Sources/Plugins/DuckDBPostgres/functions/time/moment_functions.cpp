// Precisions of times, zones that are offsets, OVERLAPS, and dates that are made of their parts.
#include "../binding.hpp"
#include "../rows.hpp"

#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/common/serializer/deserializer.hpp"
#include "duckdb/common/types/timestamp.hpp"

namespace lbx {

using namespace duckdb;

// Halves go up, as `TableColumn.fitted` has them.
static int64_t RoundedMicros(int64_t micros, int32_t digits) {
	int64_t unit = 1;
	for (auto i = std::max(digits, 0); i < 6; i++) {
		unit *= 10;
	}
	// Infinity stays what it is.
	if (micros > INT64_MAX - unit || micros < INT64_MIN + 2 * unit) {
		return micros;
	}
	micros += unit / 2;
	return micros - (micros % unit + unit) % unit;
}

static void AddPrecisions(Functions &functions) {
	for (auto type : {LogicalTypeId::TIME, LogicalTypeId::TIMESTAMP, LogicalTypeId::TIMESTAMP_TZ}) {
		functions.Add(Each("lbx_rounded", {type, INT4}, type, [](const Row &row) { return RoundedMicros(row.Get<int64_t>(0), row.Get<int32_t>(1)); }));
	}
	functions.Add(Each("lbx_rounded", {LogicalType::TIME_TZ, INT4}, LogicalType::TIME_TZ, [](const Row &row) {
		auto value = row.Get<dtime_tz_t>(0);
		return dtime_tz_t(dtime_t(RoundedMicros(value.time().micros, row.Get<int32_t>(1))), value.offset());
	}));
}

// AT TIME ZONE INTERVAL '+05:30'
static void AddOffsetZone(Functions &functions, const LogicalType &from, const LogicalType &to, bool is_ahead) {
	functions.Replace(Each("timezone", {LogicalType::INTERVAL, from}, to, [is_ahead](const Row &row) {
		auto offset = row.Get<interval_t>(0);
		if (offset.months != 0 || offset.days != 0) {
			Fail(failures::INVALID_OPTION, "22023", "interval time zone must not include months or days");
		}
		return Interval::Add(row.Get<timestamp_t>(1), is_ahead ? offset : Interval::Invert(offset));
	}));
}

static void AddOverlaps(Functions &functions) {
	functions.Add(Planned("lbx_period_end", 2, [](FunctionBindExpressionInput &input) {
		bool is_length = input.children[1]->return_type.id() == LogicalTypeId::INTERVAL;
		return is_length ? OwnCall(input.context, "+", std::move(input.children)) : std::move(input.children[1]);
	}));
	// A period with one known end begins there.
	functions.Macro("lbx_later(a, b) AS CASE WHEN a > b THEN a WHEN a <= b THEN b END");
	functions.Macro("lbx_meet(a, b, c, d) AS CASE WHEN a > c THEN a < d OR b < d WHEN a < c THEN c < b OR d < b WHEN a = c THEN b = d OR b <> d END");
	functions.Macro("lbx_overlaps(a, b, c, d) AS lbx_meet(least(a, b), lbx_later(a, b), least(c, d), lbx_later(c, d))");
	functions.Macro("\"overlaps\"(a, b, c, d) AS lbx_overlaps(a, lbx_period_end(a, b), c, lbx_period_end(c, d))");
}

// The time of an interval needs no calendar. False near the ends of the range, and for infinities.
static bool TryAddTime(Vector &moments, Vector &times, int64_t sign, Vector &result, idx_t count) {
	static constexpr int64_t MICROS_MAX = 100'000'000'000'000'000;
	bool is_ordinary = true;
	BinaryExecutor::Execute<int64_t, interval_t, int64_t>(
		moments, times, result, count, [&](int64_t at, interval_t by) {
			is_ordinary &= at > -MICROS_MAX && at < MICROS_MAX && by.micros > -MICROS_MAX && by.micros < MICROS_MAX;
			return is_ordinary ? at + sign * by.micros : 0;
		});
	return is_ordinary;
}

// Months are added first, then days, then the time. The engine has another order for negative parts, which shows at a month's end and where clocks change.
static ScalarFunction Stepwise(ScalarFunction function) {
	idx_t side = function.arguments[1] == LogicalType::INTERVAL;
	int64_t sign = function.name == "-" ? -1 : 1;
	function.SetFunctionCallback([side, sign, add = function.GetFunctionCallback()](
									 DataChunk &input, ExpressionState &state, Vector &result) {
		DataChunk step;
		step.InitializeEmpty(input.GetTypes());
		step.Reference(input);
		for (int part = 0; part < 3; part++) {
			bool is_needed = part == 2;
			Vector parts(LogicalType::INTERVAL, input.size()), sum(result.GetType(), input.size());
			UnaryExecutor::Execute<interval_t, interval_t>(input.data[side], parts, input.size(), [&](interval_t whole) {
				interval_t own{part == 0 ? whole.months : 0, part == 1 ? whole.days : 0, part == 2 ? whole.micros : 0};
				is_needed |= own.months != 0 || own.days != 0;
				return own;
			});
			if (is_needed && (part < 2 || !TryAddTime(step.data[1 - side], parts, sign, result, input.size()))) {
				step.data[side].Reference(parts);
				add(step, state, part == 2 ? result : sum);
				step.data[1 - side].Reference(sum);
			}
		}
	});
	return function;
}

// All that its bind finds is the session's calendar, so a rollup can store the call and bind it again.
static ScalarFunction Storable(ScalarFunction function) {
	function.SetSerializeCallback([](Serializer &, const optional_ptr<FunctionData>, const ScalarFunction &) {});
	function.SetDeserializeCallback([](Deserializer &reader, ScalarFunction &own) {
		vector<Bound> unused;
		return own.GetBindCallback()(reader.Get<ClientContext &>(), own, unused);
	});
	return function;
}

void AddMoments(ClientContext &context, Functions &functions) {
	const vector<LogicalType> sides = {LogicalType::TIMESTAMP_TZ, LogicalType::INTERVAL};
	for (auto name : {"+", "-"}) {
		auto entry =
			Catalog::GetEntry(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, EntryLookupInfo(CatalogType::SCALAR_FUNCTION_ENTRY, name), OnEntryNotFound::THROW_EXCEPTION);
		for (auto function : entry->Cast<ScalarFunctionCatalogEntry>().functions.functions) {
			if (std::is_permutation(sides.begin(), sides.end(), function.arguments.begin(), function.arguments.end())) {
				function.name = name;
				functions.Replace(Storable(Stepwise(WithinCalendar(function))));
			}
		}
	}
	AddPrecisions(functions);
	AddIntervalFields(functions);
	AddOffsetZone(functions, LogicalType::TIMESTAMP_TZ, LogicalType::TIMESTAMP, true);
	AddOffsetZone(functions, LogicalType::TIMESTAMP, LogicalType::TIMESTAMP_TZ, false);
	AddOverlaps(functions);
	// The engine's year 0 is 1 BC, which make_date and its kin call -1.
	functions.Add(Each("lbx_year", {INT8}, INT8, [](const Row &row) {
		auto year = row.Get<int64_t>(0);
		if (year == 0) {
			Fail(failures::OUT_OF_RANGE, "22008", "date field value out of range: there is no year 0\nThe year before 1 is -1.");
		}
		return year + (year < 0);
	}));
	// Here alone an offset without a name before it counts to the east.
	functions.Macro("lbx_made_zone(z) AS lbx_zone(CASE left(z, 1) WHEN '+' THEN '-' || substr(z, 2) WHEN '-' THEN '+' || substr(z, 2) ELSE z END)");
	// The engine's own takes the 30th of February for a day in March.
	functions.Macro("make_timestamptz(y, m, d, h, i, s) AS system.main.make_timestamp(lbx_year(y), m, d, h, i, s)::TIMESTAMPTZ, "
	                "(y, m, d, h, i, s, zone) AS CASE WHEN isfinite(system.main.make_timestamp(lbx_year(y), m, d, h, i, s)) "
	                "THEN system.main.make_timestamptz(y, m, d, h, i, s, lbx_made_zone(zone)) END, (micros) AS system.main.make_timestamptz(micros)");
}

} // namespace lbx
