#include "time_buckets.hpp"
#include "local_clock.hpp"
#include "zones.hpp"

#include "duckdb/common/enums/date_part_specifier.hpp"
#include "duckdb/common/serializer/deserializer.hpp"
#include "duckdb/common/serializer/serializer.hpp"
#include "duckdb/common/vector_operations/binary_executor.hpp"

namespace lbx {

using namespace duckdb;

namespace {

constexpr int64_t MICROS_A_DAY = Interval::MICROS_PER_DAY;

struct BucketState final : FunctionLocalState {
	BucketState(ClientContext &context, const BoundZone &zone) : zone(zone.name), clock(context, zone) {}

	static BucketState &Of(ExpressionState &state) {
		return ExecuteFunctionState::GetFunctionState(state)->Cast<BucketState>();
	}

	// Calls `read` when the field or template is another than in the row before.
	template <class F>
	void Follow(const string_t &given, const F &read) {
		if (!current || !(*current == given)) {
			current.reset();
			text = given.GetString();
			starts.Clear();
			labels.Clear();
			read();
			current = string_t(text);
		}
	}

	const string zone;
	LocalClock clock;
	string text;
	std::optional<string_t> current;
	// In microseconds: see ClockUnit and TemplateUnit.
	int64_t unit = 0;
	vector<FormatItem> items;
	std::optional<FixedTemplate> fixed;
	bool names_zone = false;
	Memo<int64_t> starts;
	Memo<string> labels;
};

// Gives a function the session's zone and a BucketState.
ScalarFunction Zoned(ScalarFunction function) {
	function.SetBindCallback([](ClientContext &context, ScalarFunction &, vector<Bound> &) {
		return unique_ptr<FunctionData>(make_uniq<BoundZone>(context, ""));
	});
	function.SetInitStateCallback([](ExpressionState &state, const BoundFunctionExpression &, FunctionData *zone) {
		return unique_ptr<FunctionLocalState>(make_uniq<BucketState>(state.GetContext(), zone->Cast<BoundZone>()));
	});
	function.SetSerializeCallback([](Serializer &out, const optional_ptr<FunctionData> data, const ScalarFunction &) {
		auto &zone = data->Cast<BoundZone>();
		out.WriteProperty(100, "zone", zone.is_sessions ? string() : zone.name);
	});
	function.SetDeserializeCallback([](Deserializer &in, ScalarFunction &) -> unique_ptr<FunctionData> {
		return make_uniq<BoundZone>(in.Get<ClientContext &>(), in.ReadProperty<string>(100, "zone"));
	});
	return function;
}

// 1. date_trunc

std::optional<date_t> FirstDay(DatePartSpecifier field, date_t date) {
	int32_t year, month, day;
	Date::Convert(date, year, month, day);
	switch (field) {
	case DatePartSpecifier::DAY:
		return date;
	case DatePartSpecifier::WEEK:
		return Date::GetMondayOfCurrentWeek(date);
	case DatePartSpecifier::MONTH:
		return Date::FromDate(year, month, 1);
	case DatePartSpecifier::QUARTER:
		return Date::FromDate(year, (month - 1) / 3 * 3 + 1, 1);
	case DatePartSpecifier::YEAR:
		return Date::FromDate(year, 1, 1);
	case DatePartSpecifier::DECADE:
		return Date::FromDate(FirstYear(year, 10), 1, 1);
	case DatePartSpecifier::CENTURY:
		return Date::FromDate(FirstYear(year, 100), 1, 1);
	case DatePartSpecifier::MILLENNIUM:
		return Date::FromDate(FirstYear(year, 1000), 1, 1);
	default:
		return std::nullopt;
	}
}

void RunTruncation(DataChunk &input, ExpressionState &state, Vector &result) {
	auto &own = BucketState::Of(state);
	auto truncate = [&](string_t field, int64_t instant) {
		own.Follow(field, [&] {
			auto unit = ClockUnit(own.text);
			if (!unit) {
				Fail(failures::INVALID_OPTION, "22023",
				     "unit \"" + own.text + "\" not recognized\nyear, month, week, day, hour and minute are units.");
			}
			own.unit = *unit;
		});
		if (!Timestamp::IsFinite(timestamp_t(instant))) {
			return instant;
		}
		auto local = own.clock.Local(instant);
		if (own.unit > 0) {
			// The offset is kept, so the two hours that share a name when the clocks go back stay apart.
			auto rest = local % own.unit;
			return instant - (rest < 0 ? rest + own.unit : rest);
		}
		auto day = FloorDivide(local, MICROS_A_DAY);
		return own.starts.Get(day, [&] {
			auto first = FirstDay(GetDatePartSpecifier(own.text), date_t(int32_t(day)));
			return own.clock.Instant(Timestamp::FromDatetime(*first, dtime_t(0)).value);
		});
	};
	BinaryExecutor::Execute<string_t, int64_t, int64_t>(input.data[0], input.data[1], result, input.size(), truncate);
}

// 2. to_char

// The span of local time over which a template gives one text; 0 where remembering texts would not pay, or where
// they show the zone.
int64_t TemplateUnit(const vector<FormatItem> &items) {
	static constexpr idx_t ITEMS_MAX = 32;
	static const std::set<string> hourly = {"HH", "HH12", "HH24", "AM", "PM", "A.M.", "P.M."};
	static const std::set<string> finer = {"SS", "MS", "US", "FF", "TZ", "OF"};
	auto unit = MICROS_A_DAY;
	for (auto &item : items) {
		if (finer.count(item.word.substr(0, 2)) || items.size() + item.text.size() > ITEMS_MAX) {
			return 0;
		}
		if (item.word == "MI") {
			unit = Interval::MICROS_PER_MINUTE;
		} else if (hourly.count(item.word)) {
			unit = MinValue<int64_t>(unit, Interval::MICROS_PER_HOUR);
		}
	}
	return unit;
}

// A date is midnight in the session's zone.
template <class T, bool HAS_ZONE>
void RunLabel(DataChunk &input, ExpressionState &state, Vector &result) {
	auto &own = BucketState::Of(state);
	auto label = [&](T value, string_t pattern, ValidityMask &validity, idx_t row) {
		if (pattern.Empty() || !Value::IsFinite(value)) {
			validity.SetInvalid(row);
			return string_t(uint32_t(0));
		}
		own.Follow(pattern, [&] {
			own.items = ReadTemplate(own.text);
			own.unit = TemplateUnit(own.items);
			own.fixed = FixedTemplate::Of(own.items);
			own.names_zone =
				std::any_of(own.items.begin(), own.items.end(), [](auto &item) { return item.word == "TZ"; });
		});
		auto moment_at = [&](int64_t instant) {
			StopIfCancelled(&state);
			auto local = HAS_ZONE ? own.clock.Local(instant) : instant;
			auto moment = MomentOf(timestamp_t(local));
			moment.offset = int32_t((local - instant) / Interval::MICROS_PER_SEC);
			if (HAS_ZONE && own.names_zone) {
				moment.zone = ZoneAbbreviation(own.zone, FloorDivide(instant, Interval::MICROS_PER_SEC), moment.offset);
			}
			return moment;
		};
		auto own_moment = [&] {
			if constexpr (std::is_same_v<T, date_t>) {
				return moment_at(own.clock.Instant(Timestamp::FromDatetime(value, dtime_t(0)).value));
			} else {
				return moment_at(value.value);
			}
		};
		if (own.unit == 0) {
			auto moment = own_moment();
			return own.fixed && FixedTemplate::Fits(moment) ? own.fixed->Write(moment, result)
			                                                : KeepBytes(result, Written(moment, own.items));
		}
		int64_t span;
		if constexpr (std::is_same_v<T, date_t>) {
			span = value.days;
		} else {
			span = FloorDivide(HAS_ZONE ? own.clock.Local(value.value) : value.value, own.unit);
		}
		return KeepBytes(result, own.labels.Get(span, [&] { return Written(own_moment(), own.items); }));
	};
	BinaryExecutor::ExecuteWithNulls<T, string_t, string_t>(input.data[0], input.data[1], result, input.size(), label);
}

// 3. The casts between the two kinds of timestamp

template <int64_t (LocalClock::*CONVERT)(int64_t)>
void RunConversion(DataChunk &input, ExpressionState &state, Vector &result) {
	auto &clock = BucketState::Of(state).clock;
	UnaryExecutor::Execute<int64_t, int64_t>(input.data[0], result, input.size(), [&](int64_t time) {
		return Timestamp::IsFinite(timestamp_t(time)) ? (clock.*CONVERT)(time) : time;
	});
}

} // namespace

std::optional<int64_t> ClockUnit(const string &name) {
	static const std::map<DatePartSpecifier, int64_t> units = {{DatePartSpecifier::MICROSECONDS, 1},
	                                                           {DatePartSpecifier::MILLISECONDS, 1'000},
	                                                           {DatePartSpecifier::SECOND, 1'000'000},
	                                                           {DatePartSpecifier::MINUTE, 60'000'000},
	                                                           {DatePartSpecifier::HOUR, 3'600'000'000}};
	auto field = DatePartSpecifier::INVALID;
	TryGetDatePartSpecifier(name, field);
	if (auto unit = units.find(field); unit != units.end()) {
		return unit->second;
	}
	return FirstDay(field, date_t(0)) ? std::optional<int64_t>(0) : std::nullopt;
}

ScalarFunction ZonedTruncation(bool names_zone) {
	const LogicalType zoned = LogicalType::TIMESTAMP_TZ;
	auto function = Zoned(ScalarFunction("date_trunc", {TEXT, zoned}, zoned, RunTruncation));
	if (names_zone) {
		function.arguments.push_back(TEXT);
	}
	function.SetBindCallback([](ClientContext &context, ScalarFunction &, vector<Bound> &arguments) {
		auto field = KnownText(context, *arguments[0]);
		auto zone = arguments.size() == 3 ? KnownText(context, *arguments[2]).value_or("") : "";
		bool computes = (!field || ClockUnit(*field)) && (arguments.size() == 2 || !zone.empty());
		return unique_ptr<FunctionData>(computes ? make_uniq<BoundZone>(context, zone) : nullptr);
	});
	return function;
}

void AddTimeBuckets(Functions &functions) {
	const LogicalType local = LogicalType::TIMESTAMP, zoned = LogicalType::TIMESTAMP_TZ;
	functions.Add(Zoned(ScalarFunction("to_char", {local, TEXT}, TEXT, RunLabel<timestamp_t, false>)));
	functions.Add(Zoned(ScalarFunction("to_char", {zoned, TEXT}, TEXT, RunLabel<timestamp_t, true>)));
	functions.Add(Zoned(ScalarFunction("to_char", {LogicalType::DATE, TEXT}, TEXT, RunLabel<date_t, true>)));
	functions.Add(Zoned(ScalarFunction("lbx_local_time", {zoned}, local, RunConversion<&LocalClock::Local>)));
	functions.Add(Zoned(ScalarFunction("lbx_instant", {local}, zoned, RunConversion<&LocalClock::Instant>)));
}

} // namespace lbx
