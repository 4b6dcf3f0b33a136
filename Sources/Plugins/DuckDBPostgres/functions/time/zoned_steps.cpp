// PostgreSQL adds an interval's months to the local time, then its days, and then its time to the instant. A local time
// that occurs twice is the later instant, and one that is skipped has the offset from before. DuckDB keeps the offset
// that it started with where it can, and takes the parts of a negative interval in another order. In UTC, and in
// DuckDB's dialect, its own functions stay.
#include "zoned_steps.hpp"
#include "../../dialect.hpp"
#include "../rows.hpp"
#include "local_clock.hpp"

#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/catalog/catalog_entry/table_function_catalog_entry.hpp"
#include "duckdb/planner/expression/bound_function_expression.hpp"

namespace lbx {

using namespace duckdb;

namespace {

class ZonedSteps final : public FunctionLocalState {
public:
	ZonedSteps(ClientContext &context, const BoundZone &zone) : clock(context, zone) {}

	timestamp_t Add(timestamp_t time, interval_t step, int64_t sign = 1) {
		if (!Timestamp::IsFinite(time)) {
			return time;
		}
		auto instant = time.value;
		if (step.months != 0) {
			instant = InstantOf(AddMonths(clock.Local(instant), sign * step.months));
		}
		if (step.days != 0) {
			instant = InstantOf(Checked(clock.Local(instant) + __int128(sign * step.days) * Interval::MICROS_PER_DAY));
		}
		return timestamp_t(Checked(instant + __int128(sign) * step.micros));
	}

private:
	// From 4714 BC, and clear of the type's end by more than a day.
	static int64_t Checked(__int128 micros) {
		if (micros < -210'866'803'200'000'000 || micros > 9'223'371'000'000'000'000) {
			Fail(failures::OUT_OF_RANGE, "22008", "timestamp out of range");
		}
		return int64_t(micros);
	}

	static int64_t AddMonths(int64_t local, int64_t months) {
		// Roughly first, so that the number of months fits into its field.
		Checked(local + __int128(months) * 30 * Interval::MICROS_PER_DAY);
		return Checked(Interval::Add(timestamp_t(local), interval_t{int32_t(months), 0, 0}).value);
	}

	// No zone changes its offset twice within two days.
	int64_t InstantOf(int64_t local) {
		auto with_offset_at = [&](int64_t instant) { return local - (clock.Local(instant) - instant); };
		auto later = with_offset_at(local + Interval::MICROS_PER_DAY);
		return clock.Local(later) == local ? later : with_offset_at(local - Interval::MICROS_PER_DAY);
	}

	LocalClock clock;
};

bool IsSessionInUTC(ClientContext &context) {
	Value zone;
	return !context.TryGetCurrentSetting("TimeZone", zone) || zone.ToString() == "UTC";
}

// The start, end and step of a series, from a row without NULLs. Refuses what DuckDB's series refuse.
struct ZonedSeries {
	explicit ZonedSeries(const Row &row)
		: next(row.Get<timestamp_t>(0)), end(row.Get<timestamp_t>(1)), step(row.Get<interval_t>(2)),
		  rises(step.months > 0 || step.days > 0 || step.micros > 0) {
		bool falls = step.months < 0 || step.days < 0 || step.micros < 0;
		if (!rises && !falls) {
			Fail(failures::INVALID_VALUE, "22023", "step size cannot equal zero");
		}
		if ((rises && falls) || !Timestamp::IsFinite(next) || !Timestamp::IsFinite(end)) {
			Fail(failures::INVALID_VALUE, "22023",
			     "a series needs finite bounds, and a step whose parts have one sign");
		}
	}

	bool HasNext() const { return rises ? next <= end : next >= end; }
	timestamp_t Take(ZonedSteps &steps) {
		auto taken = std::exchange(next, steps.Add(next, step));
		// A step back onto a day that the zone has skipped ends where it began, so the series would never end.
		if (next == taken) {
			next.value -= Interval::MICROS_PER_DAY;
		}
		return taken;
	}

	timestamp_t next, end;
	interval_t step;
	bool rises;
};

// 1. Functions of values

enum class Stepping { PLUS, MINUS, SERIES };

template <Stepping KIND>
void RunSteps(DataChunk &input, ExpressionState &state, Vector &result) {
	auto &steps = ExecuteFunctionState::GetFunctionState(state)->Cast<ZonedSteps>();
	idx_t side = input.data[0].GetType().id() == LogicalTypeId::INTERVAL;
	auto add = [&](const Row &row) {
		return steps.Add(row.Get<timestamp_t>(side), row.Get<interval_t>(1 - side), KIND == Stepping::MINUS ? -1 : 1);
	};
	auto list = [&](const Row &row) {
		auto offset = ListVector::GetListSize(result), size = offset;
		for (ZonedSeries series(row); series.HasNext(); size++) {
			StopIfCancelled(&state);
			ListVector::SetListSize(result, size);
			ListVector::Reserve(result, size + 1);
			FlatVector::GetData<timestamp_t>(ListVector::GetEntry(result))[size] = series.Take(steps);
		}
		ListVector::SetListSize(result, size);
		return list_entry_t(offset, size - offset);
	};
	return KIND == Stepping::SERIES ? RunRows(input, result, list, false) : RunRows(input, result, add, false);
}

unique_ptr<FunctionLocalState> StartSteps(ExpressionState &state, const BoundFunctionExpression &, FunctionData *data) {
	auto zone = dynamic_cast<BoundZone *>(data);
	return zone ? make_uniq<ZonedSteps>(state.GetContext(), *zone) : nullptr;
}

template <Stepping KIND>
void StepValues(ClientContext &context, const char *schema, const char *name, const vector<LogicalType> &arguments) {
	// The same for every instance.
	static std::atomic<bind_scalar_function_t> engine_bind{nullptr};
	auto &entry = Catalog::GetEntry<ScalarFunctionCatalogEntry>(context, SYSTEM_CATALOG, schema, name);
	for (auto &function : entry.functions.functions) {
		if (function.arguments != arguments) {
			continue;
		}
		engine_bind = function.GetBindCallback();
		function.SetBindCallback([](ClientContext &context, ScalarFunction &function, vector<Bound> &arguments) {
			// Both dialects share the series.
			bool is_postgres = KIND != Stepping::SERIES || DialectState::Of(context)->IsPostgres(context);
			return is_postgres && !IsSessionInUTC(context) ? make_uniq_base<FunctionData, BoundZone>(context, "")
			                                               : engine_bind.load()(context, function, arguments);
		});
		function.SetInitStateCallback(StartSteps);
		function.SetFunctionCallback(
			[general = function.GetFunctionCallback()](DataChunk &input, ExpressionState &state, Vector &result) {
				return ExecuteFunctionState::GetFunctionState(state) ? RunSteps<KIND>(input, state, result)
			                                                         : general(input, state, result);
			});
	}
}

// 2. generate_series in FROM

struct ZonedSeriesData final : TableFunctionData {
	ZonedSeriesData(ClientContext &context, shared_ptr<NodeStatistics> rows)
		: zone(context, ""), rows(std::move(rows)) {}
	unique_ptr<FunctionData> Copy() const override { return make_uniq<ZonedSeriesData>(*this); }

	BoundZone zone;
	shared_ptr<NodeStatistics> rows;
};

struct ZonedSeriesState final : LocalTableFunctionState {
	ZonedSeriesState(ClientContext &context, const BoundZone &zone) : steps(context, zone) {}

	ZonedSteps steps;
	// The input row, and its series once that has begun.
	idx_t row = 0;
	std::optional<ZonedSeries> series;
};

// The rows of one output belong to one row of the input.
OperatorResultType RunSeriesRows(ExecutionContext &, TableFunctionInput &call, DataChunk &input, DataChunk &output) {
	auto &state = call.local_state->Cast<ZonedSeriesState>();
	Row row(input);
	for (; state.row < input.size(); state.row++, state.series.reset()) {
		row.row = state.row;
		if (row.IsNull(0) || row.IsNull(1) || row.IsNull(2)) {
			continue;
		}
		auto &series = state.series ? *state.series : state.series.emplace(row);
		idx_t count = 0;
		while (count < STANDARD_VECTOR_SIZE && series.HasNext()) {
			FlatVector::GetData<timestamp_t>(output.data[0])[count++] = series.Take(state.steps);
		}
		if (count > 0) {
			output.SetCardinality(count);
			return OperatorResultType::HAVE_MORE_OUTPUT;
		}
	}
	state.row = 0;
	return OperatorResultType::NEED_MORE_INPUT;
}

std::atomic<table_function_bind_t> engine_series_bind{nullptr};

unique_ptr<FunctionData> BindSeriesRows(ClientContext &context, TableFunctionBindInput &input,
                                        vector<LogicalType> &types, vector<string> &names) {
	auto data = engine_series_bind.load()(context, input, types, names);
	if (IsSessionInUTC(context) || !DialectState::Of(context)->IsPostgres(context)) {
		return data;
	}
	auto &function = input.table_function;
	shared_ptr<NodeStatistics> rows = function.cardinality(context, data.get());
	function.in_out_function = RunSeriesRows;
	function.init_local = [](ExecutionContext &context, TableFunctionInitInput &input, GlobalTableFunctionState *) {
		auto &zone = input.bind_data->Cast<ZonedSeriesData>().zone;
		return make_uniq_base<LocalTableFunctionState, ZonedSeriesState>(context.client, zone);
	};
	function.cardinality = [](ClientContext &, const FunctionData *data) {
		return make_uniq<NodeStatistics>(*data->Cast<ZonedSeriesData>().rows);
	};
	return make_uniq<ZonedSeriesData>(context, std::move(rows));
}

} // namespace

void StepByLocalTime(ClientContext &context) {
	const LogicalType time = LogicalType::TIMESTAMP_TZ, step = LogicalType::INTERVAL;
	StepValues<Stepping::PLUS>(context, "pg_catalog", "+", {time, step});
	StepValues<Stepping::PLUS>(context, "pg_catalog", "+", {step, time});
	StepValues<Stepping::MINUS>(context, "pg_catalog", "-", {time, step});
	const vector<LogicalType> bounds = {time, time, step};
	StepValues<Stepping::SERIES>(context, DEFAULT_SCHEMA, "generate_series", bounds);
	auto &series =
		Catalog::GetEntry<TableFunctionCatalogEntry>(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, "generate_series");
	for (auto &function : series.functions.functions) {
		if (function.arguments == bounds) {
			engine_series_bind = std::exchange(function.bind, BindSeriesRows);
		}
	}
}

} // namespace lbx
