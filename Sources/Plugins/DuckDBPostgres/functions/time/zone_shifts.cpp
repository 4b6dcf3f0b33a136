// DuckDB calls ICU for each row that it converts between an instant and a local time. Such a conversion shifts all
// times of a day alike, unless the zone's offset changes on that day; no zone changes it twice. So DuckDB's own
// conversion is asked for both ends of each day that occurs in each zone, and for the rows of days whose ends
// disagree. In UTC nothing shifts.
#include "zone_shifts.hpp"
#include "../../passes/passes.hpp"
#include "../rows.hpp"
#include "local_clock.hpp"

#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/common/string_map_set.hpp"
#include "duckdb/common/types/string_heap.hpp"
#include "duckdb/common/types/timestamp.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"
#include "duckdb/transaction/meta_transaction.hpp"

namespace lbx {

using namespace duckdb;

namespace {

class DailyShifts {
public:
	explicit DailyShifts(bool is_utc) : is_utc(is_utc) {}

	// `convert(times, result, count)` is the conversion, and must be the same in every call.
	template <class F>
	void Run(Vector &times, Vector &result, idx_t count, const F &convert) {
		if (is_utc && AreOrdinary(times, count)) {
			return result.Reinterpret(times);
		}
		if (times.GetVectorType() == VectorType::CONSTANT_VECTOR) {
			return convert(times, result, count);
		}
		RunInZones(times, nullptr, result, count,
		           [&](auto &given, auto &, auto &converted, idx_t size) { convert(given, converted, size); });
	}

	// `zones` numbers the zone of each row, or is null if there is one. `convert(times, rows, result, count)` converts
	// each time in the zone of that row.
	template <class F>
	void RunInZones(Vector &times, const uint16_t *zones, Vector &result, idx_t count, const F &convert) {
		rows_seen += count;
		if (rows_seen < ROWS_MIN) {
			return convert(times, *FlatVector::IncrementalSelectionVector(), result, count);
		}
		UnifiedVectorFormat format;
		times.ToUnifiedFormat(count, format);
		Survey(format, zones, count, times.GetType(), result.GetType(), convert);
		result.SetVectorType(VectorType::FLAT_VECTOR);
		auto shifted = FlatVector::GetData<int64_t>(result);
		SelectionVector others(count);
		idx_t other_count = 0;
		for (idx_t row = 0; row < count; row++) {
			auto day = DayOf(format, row);
			auto zone = zones ? zones[row] : 0;
			if (auto &slot = SlotOf(day, zone);
			    day != NO_DAY && slot.day == day && slot.zone == zone && slot.seconds != UNEVEN) {
				shifted[row] = TimeOf(format, row) + slot.seconds * Interval::MICROS_PER_SEC;
			} else {
				others.set_index(other_count++, row);
			}
		}
		if (other_count == 0) {
			return;
		}
		Vector rest(times, others, other_count), converted(result.GetType(), other_count);
		convert(rest, others, converted, other_count);
		converted.Flatten(other_count);
		for (idx_t i = 0; i < other_count; i++) {
			shifted[others.get_index(i)] = FlatVector::GetData<int64_t>(converted)[i];
			FlatVector::SetNull(result, others.get_index(i), FlatVector::IsNull(converted, i));
		}
	}

	// The number of a row whose zone is not remembered.
	static constexpr uint16_t NO_ZONE = UINT16_MAX;

private:
	// Fewer rows do not pay for the slots.
	static constexpr idx_t ROWS_MIN = 256;
	// Ninety years of one zone. Several get more slots, in which each zone's days begin some years after the last
	// one's.
	static constexpr uint32_t SLOT_COUNT = 1 << 15, ZONED_SLOT_COUNT = 1 << 17, ZONE_STRIDE = 2777;
	// From the year 53 to 9909.
	static constexpr int64_t DAY_MIN = -700'000, DAY_MAX = 2'900'000;
	static constexpr int32_t NO_DAY = std::numeric_limits<int32_t>::min(), UNEVEN = NO_DAY;

	struct Slot {
		int32_t day = NO_DAY;
		int32_t seconds = UNEVEN;
		uint16_t zone = 0;
	};

	Slot &SlotOf(int32_t day, uint32_t zone) {
		return slots[(uint32_t(day) + zone * ZONE_STRIDE) & (slots.size() - 1)];
	}

	static int64_t TimeOf(const UnifiedVectorFormat &format, idx_t row) {
		return UnifiedVectorFormat::GetData<int64_t>(format)[format.sel->get_index(row)];
	}

	static int32_t DayOf(const UnifiedVectorFormat &format, idx_t row) {
		if (!format.validity.RowIsValid(format.sel->get_index(row))) {
			return NO_DAY;
		}
		auto day = FloorDivide(TimeOf(format, row), Interval::MICROS_PER_DAY);
		return day >= DAY_MIN && day <= DAY_MAX ? int32_t(day) : NO_DAY;
	}

	static bool AreOrdinary(Vector &times, idx_t count) {
		UnifiedVectorFormat format;
		times.ToUnifiedFormat(count, format);
		auto values = UnifiedVectorFormat::GetData<int64_t>(format);
		bool are_ordinary = true;
		for (idx_t row = 0; row < count; row++) {
			auto index = format.sel->get_index(row);
			are_ordinary &= (values[index] >= DAY_MIN * Interval::MICROS_PER_DAY &&
			                 values[index] <= DAY_MAX * Interval::MICROS_PER_DAY) ||
			                !format.validity.RowIsValid(index);
		}
		return are_ordinary;
	}

	// A slot stays with its first day: days that took turns in it would cost two conversions a row.
	template <class F>
	void Survey(const UnifiedVectorFormat &format, const uint16_t *zones, idx_t count, const LogicalType &from,
	            const LogicalType &to, const F &convert) {
		slots.resize(zones ? ZONED_SLOT_COUNT : SLOT_COUNT);
		std::vector<int32_t> days;
		SelectionVector rows(count);
		auto zone_of = [&](idx_t row) -> uint16_t { return zones ? zones[row] : 0; };
		for (idx_t row = 0; row < count; row++) {
			auto day = DayOf(format, row);
			if (auto &slot = SlotOf(day, zone_of(row));
			    day != NO_DAY && zone_of(row) != NO_ZONE && slot.day == NO_DAY) {
				slot = {day, UNEVEN, zone_of(row)};
				rows.set_index(days.size(), row);
				days.push_back(day);
			}
		}
		if (days.empty()) {
			return;
		}
		auto shifts_at = [&](int64_t time_of_day) {
			Vector given(from, days.size()), converted(to, days.size());
			auto times = FlatVector::GetData<int64_t>(given);
			for (idx_t i = 0; i < days.size(); i++) {
				times[i] = days[i] * Interval::MICROS_PER_DAY + time_of_day;
			}
			convert(given, rows, converted, days.size());
			converted.Flatten(days.size());
			std::vector<int64_t> shifts(days.size());
			for (idx_t i = 0; i < days.size(); i++) {
				shifts[i] = FlatVector::GetData<int64_t>(converted)[i] - times[i];
			}
			return shifts;
		};
		auto first = shifts_at(0), last = shifts_at(Interval::MICROS_PER_DAY - 1);
		for (idx_t i = 0; i < days.size(); i++) {
			if (first[i] == last[i] && first[i] % Interval::MICROS_PER_SEC == 0) {
				SlotOf(days[i], zone_of(rows.get_index(i))).seconds = int32_t(first[i] / Interval::MICROS_PER_SEC);
			}
		}
	}

	const bool is_utc;
	idx_t rows_seen = 0;
	std::vector<Slot> slots;
};

struct ShiftState final : FunctionLocalState {
	explicit ShiftState(bool is_utc = false) : shifts(is_utc) {}
	DailyShifts shifts;
};

// 1. AT TIME ZONE

struct NamedZoneState final : FunctionLocalState {
	// There are about 600, each with any capitals.
	static constexpr idx_t ZONES_MAX = 4096;

	void Number(Vector &names, idx_t count, uint16_t *zones) {
		UnifiedVectorFormat format;
		names.ToUnifiedFormat(count, format);
		for (idx_t row = 0; row < count; row++) {
			auto index = format.sel->get_index(row);
			zones[row] = format.validity.RowIsValid(index)
			                 ? NumberOf(UnifiedVectorFormat::GetData<string_t>(format)[index])
			                 : DailyShifts::NO_ZONE;
		}
	}

	uint16_t NumberOf(const string_t &name) {
		if (auto known = numbers.find(name); known != numbers.end()) {
			return known->second;
		}
		if (numbers.size() >= ZONES_MAX) {
			return DailyShifts::NO_ZONE;
		}
		return numbers.emplace(heap.AddBlob(name), numbers.size()).first->second;
	}

	// Of a zone that is the same in all calls.
	bool is_fixed = false;
	DailyShifts shifts{false};
	StringHeap heap;
	string_map_t<uint16_t> numbers;
};

void SpeedUpNamedZone(ScalarFunction &function) {
	function.SetInitStateCallback([](ExpressionState &, const BoundFunctionExpression &call, FunctionData *) {
		auto state = make_uniq<NamedZoneState>();
		state->is_fixed = call.children[0]->IsFoldable() && call.children[0]->IsConsistent();
		return unique_ptr<FunctionLocalState>(std::move(state));
	});
	auto general = function.GetFunctionCallback();
	function.SetFunctionCallback([general](DataChunk &input, ExpressionState &state, Vector &result) {
		auto &own = ExecuteFunctionState::GetFunctionState(state)->Cast<NamedZoneState>();
		auto &names = input.data[0];
		bool is_one = names.GetVectorType() == VectorType::CONSTANT_VECTOR;
		if (input.AllConstant() || (is_one && ConstantVector::IsNull(names)) || (own.is_fixed && !is_one)) {
			return general(input, state, result);
		}
		auto convert = [&](Vector &times, const SelectionVector &rows, Vector &converted, idx_t count) {
			DataChunk arguments;
			arguments.InitializeEmpty(input.GetTypes());
			arguments.data[0].Slice(names, rows, count);
			arguments.data[1].Reference(times);
			arguments.SetCardinality(count);
			general(arguments, state, converted);
		};
		uint16_t zones[STANDARD_VECTOR_SIZE];
		if (!own.is_fixed) {
			own.Number(names, input.size(), zones);
		}
		own.shifts.RunInZones(input.data[1], own.is_fixed ? nullptr : zones, result, input.size(), convert);
	});
}

// 2. Casts and sums, in the session's zone

struct GeneralCast final : BoundCastData {
	explicit GeneralCast(BoundCastInfo cast) : cast(std::move(cast)) {}
	unique_ptr<BoundCastData> Copy() const override { return make_uniq<GeneralCast>(cast.Copy()); }
	BoundCastInfo cast;
};

// A date goes by way of a timestamp.
bool CastByShifts(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	auto &general = parameters.cast_data->Cast<GeneralCast>().cast;
	auto convert = [&](Vector &times, Vector &converted, idx_t size) {
		CastParameters inner(parameters, general.cast_data.get(), nullptr);
		general.function(times, converted, size, inner);
	};
	auto &shifts = parameters.local_state->Cast<ShiftState>().shifts;
	bool from_date = source.GetType() == LogicalType::DATE;
	if (!from_date && result.GetType() != LogicalType::DATE) {
		shifts.Run(source, result, count, convert);
		return true;
	}
	Vector local(LogicalType::TIMESTAMP, count);
	if (from_date) {
		VectorOperations::DefaultCast(source, local, count);
		shifts.Run(local, result, count, convert);
	} else {
		shifts.Run(source, local, count, convert);
		VectorOperations::DefaultCast(local, result, count);
	}
	return true;
}

// In UTC, a timestamp with time zone moves by months and days as one without does. False near the ends of the range,
// and for infinities.
bool TryAddInUTC(DataChunk &input, bool subtracts, Vector &result) {
	static constexpr int64_t MICROS_MAX = 50'000'000'000'000'000, DAYS_MAX = 100'000, MONTHS_MAX = 3'000;
	auto is_within = [](int64_t value, int64_t limit) { return value > -limit && value < limit; };
	bool is_ordinary = true;
	auto add = [&](timestamp_t at, interval_t by) {
		is_ordinary &= is_within(at.value, MICROS_MAX) && is_within(by.micros, MICROS_MAX) &&
		               is_within(by.days, DAYS_MAX) && is_within(by.months, MONTHS_MAX);
		return is_ordinary ? Interval::Add(at, subtracts ? Interval::Invert(by) : by) : at;
	};
	idx_t side = input.data[1].GetType().id() == LogicalTypeId::INTERVAL;
	BinaryExecutor::Execute<timestamp_t, interval_t, timestamp_t>(input.data[1 - side], input.data[side], result,
	                                                              input.size(), add);
	return is_ordinary;
}

class SessionZoneCalls final : public LogicalOperatorVisitor {
public:
	explicit SessionZoneCalls(ClientContext &context) : context(context) {}

	Bound VisitReplace(BoundFunctionExpression &call, Bound *) override {
		auto &function = call.function;
		auto is_interval = [](const Bound &side) { return side->return_type == LogicalType::INTERVAL; };
		if ((function.name == "+" || function.name == "-") && call.children.size() == 2 &&
		    call.return_type == LogicalType::TIMESTAMP_TZ &&
		    is_interval(call.children[0]) != is_interval(call.children[1]) && IsUTC()) {
			function.SetFunctionCallback([subtracts = function.name == "-", general = function.GetFunctionCallback()](
											 DataChunk &input, ExpressionState &state, Vector &result) {
				if (!TryAddInUTC(input, subtracts, result)) {
					general(input, state, result);
				}
			});
		}
		return nullptr;
	}

	Bound VisitReplace(BoundCastExpression &cast, Bound *) override {
		auto is_local = [](auto &type) { return type == LogicalType::TIMESTAMP || type == LogicalType::DATE; };
		const LogicalType &from = cast.child->return_type, &to = cast.return_type, zoned = LogicalType::TIMESTAMP_TZ;
		if (cast.try_cast || !((from == zoned && is_local(to)) || (is_local(from) && to == zoned)) ||
		    cast.IsFoldable()) {
			return nullptr;
		}
		const LogicalType local = LogicalType::TIMESTAMP;
		GetCastFunctionInput lookup(context);
		auto general = CastFunctionSet::Get(context).GetCastFunction(from == zoned ? zoned : local,
		                                                             from == zoned ? local : zoned, lookup);
		cast.bound_cast = BoundCastInfo(CastByShifts, make_uniq<GeneralCast>(std::move(general)),
		                                IsUTC() ? StartCast<true> : StartCast<false>);
		return nullptr;
	}

private:
	template <bool IS_UTC>
	static unique_ptr<FunctionLocalState> StartCast(CastLocalStateParameters &) {
		return make_uniq<ShiftState>(IS_UTC);
	}

	bool IsUTC() const {
		Value zone;
		return context.TryGetCurrentSetting("TimeZone", zone) && zone.ToString() == "UTC";
	}

	ClientContext &context;
};

// 3. age

struct AgeState final : FunctionLocalState {
	AgeState(ClientContext &context, const BoundZone &zone)
		: to_local(context, *zone.to_local), shifts(zone.name == "UTC") {}

	void Localize(Vector &instants, Vector &result, idx_t count) {
		shifts.Run(instants, result, count, [&](Vector &times, Vector &converted, idx_t size) {
			DataChunk input;
			input.data.emplace_back(times);
			input.SetCardinality(size);
			to_local.ExecuteExpression(input, converted);
		});
	}

	ExpressionExecutor to_local;
	DailyShifts shifts;
};

// The fields of the last finite time that was asked for.
class RecentComponents {
public:
	const TimestampComponents &Of(timestamp_t time) {
		if (time != last) {
			components = Timestamp::GetComponents(time);
			last = time;
		}
		return components;
	}

private:
	timestamp_t last = timestamp_t::infinity();
	TimestampComponents components;
};

// The instants decide the sign: when the clocks go back, the later one may have the earlier local time.
void RunAge(DataChunk &input, ExpressionState &state, Vector &result) {
	auto &own = ExecuteFunctionState::GetFunctionState(state)->Cast<AgeState>();
	DataChunk times;
	times.InitializeEmpty(input.GetTypes());
	times.Reference(input);
	for (idx_t side = 0; side < 2; side++) {
		times.data.emplace_back(LogicalType::TIMESTAMP, input.size());
		own.Localize(input.data[side], times.data.back(), input.size());
	}
	RecentComponents end, start;
	auto age = [&](const Row &row) -> std::optional<interval_t> {
		if (!Timestamp::IsFinite(row.Get<timestamp_t>(0)) || !Timestamp::IsFinite(row.Get<timestamp_t>(1))) {
			return std::nullopt;
		}
		bool is_negative = row.Get<int64_t>(0) < row.Get<int64_t>(1);
		return Interval::GetAge(end.Of(row.Get<timestamp_t>(2)), start.Of(row.Get<timestamp_t>(3)), is_negative);
	};
	RunRows(times, result, age, false);
}

void SpeedUpAge(ScalarFunction &function) {
	function.SetBindCallback([](ClientContext &context, ScalarFunction &, vector<Bound> &) {
		return unique_ptr<FunctionData>(make_uniq<BoundZone>(context, ""));
	});
	function.SetInitStateCallback([](ExpressionState &state, const BoundFunctionExpression &, FunctionData *zone) {
		return unique_ptr<FunctionLocalState>(make_uniq<AgeState>(state.GetContext(), zone->Cast<BoundZone>()));
	});
	function.SetFunctionCallback(RunAge);
}

// age(timestamp) counts from current_date. DuckDB's own takes the date in UTC.
void RunAgeToday(DataChunk &input, ExpressionState &state, Vector &result) {
	Vector now(Value::TIMESTAMPTZ(timestamp_tz_t(state.GetContext().ActiveTransaction().start_timestamp)));
	Vector local(LogicalType::TIMESTAMP, idx_t(1));
	ExecuteFunctionState::GetFunctionState(state)->Cast<AgeState>().Localize(now, local, 1);
	auto midnight = Timestamp::FromDatetime(Timestamp::GetDate(local.GetValue(0).GetValue<timestamp_t>()), dtime_t(0));
	auto age = [&](const Row &row) {
		auto start = row.Get<timestamp_t>(0);
		return Timestamp::IsFinite(start) ? std::optional(Interval::GetAge(midnight, start)) : std::nullopt;
	};
	RunRows(input, result, age, false);
}

void CountAgeFromLocalDate(ScalarFunction &function) {
	SpeedUpAge(function);
	function.SetFunctionCallback(RunAgeToday);
}

} // namespace

void AvoidCalendarCalls(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	SessionZoneCalls(input.context).VisitOperator(*plan);
}

void SpeedUpZones(ClientContext &context) {
	auto change = [&](const char *name, const vector<LogicalType> &arguments, void (*speed_up)(ScalarFunction &)) {
		auto &entry = Catalog::GetEntry<ScalarFunctionCatalogEntry>(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, name);
		for (auto &function : entry.functions.functions) {
			if (function.arguments == arguments) {
				speed_up(function);
			}
		}
	};
	change("timezone", {TEXT, LogicalType::TIMESTAMP}, SpeedUpNamedZone);
	change("timezone", {TEXT, LogicalType::TIMESTAMP_TZ}, SpeedUpNamedZone);
	change("age", {LogicalType::TIMESTAMP_TZ, LogicalType::TIMESTAMP_TZ}, SpeedUpAge);
	change("age", {LogicalType::TIMESTAMP}, CountAgeFromLocalDate);
}

} // namespace lbx
