// A day in New York is no bucket of UTC, and finding it for each row costs a call of ICU. But an expression such as
//
//   CAST(date_trunc('week', t AT TIME ZONE 'America/New_York') AS date)
//
// only changes where a local day begins or the zone's offset changes. Those instants are found for the rows' range of
// time, and DuckDB evaluates the expression once between each two. No zone changes its offset twice in one day.
#include "Plugins/DuckDBPostgres/functions/time/local_clock.hpp"
#include "kernel_plan.hpp"
#include "monotone.hpp"

#include <numeric>

namespace lbx {
using namespace duckdb;

namespace {

// Stands for the local time while an expression is examined.
constexpr column_t LOCAL_TIME = UINT32_MAX;

Bound OverReference(const Expression &expression) {
	auto copy = expression.Copy();
	ReplaceColumns(copy,
	               [](auto &column) -> Bound { return make_uniq<BoundReferenceExpression>(column.return_type, 0); });
	return copy;
}

// A conversion to a local time, over a reference to its instant.
Bound OverInstant(const Expression &conversion) {
	auto copy = conversion.Copy();
	ExpressionIterator::EnumerateChildren(*copy, [](Bound &child) {
		if (child->return_type.id() == LogicalTypeId::TIMESTAMP_TZ) {
			child = make_uniq<BoundReferenceExpression>(LogicalType::TIMESTAMP_TZ, 0);
		}
	});
	return copy;
}

// Puts LOCAL_TIME in the place of each conversion of the time column to a local time.
struct LocalTimes {
	ClientContext &context;
	column_t time;
	bool is_utc;
	Bound to_local;
	bool has_several_zones = false;

	bool is_shifted = false;

	bool IsZonedTime(const Expression &expression) {
		// Whole days are added to the local time, as for weeks that begin on Sunday.
		if (auto &name = FunctionName(expression); name == "+" || name == "-") {
			auto &arguments = expression.Cast<BoundFunctionExpression>().children;
			auto shift = ConstantOf(*arguments.back());
			bool is_days = shift && !shift->IsNull() && shift->type().id() == LogicalTypeId::INTERVAL &&
			               IntervalValue::Get(*shift).micros == 0;
			return !is_utc && is_days && IsZonedTime(*arguments[0]) && (is_shifted = true);
		}
		return IsInstantOf(expression, time, is_utc);
	}

	void Replace(Bound &place, Bound conversion) {
		has_several_zones |= to_local && !to_local->Equals(*conversion);
		to_local = std::move(conversion);
		place = make_uniq<BoundColumnRefExpression>(LogicalType::TIMESTAMP, ColumnBinding(0, LOCAL_TIME));
	}

	Bound InSessionZone() {
		return CastTo(context, make_uniq<BoundReferenceExpression>(LogicalType::TIMESTAMP_TZ, 0),
		              LogicalType::TIMESTAMP);
	}

	void Visit(Bound &expression) {
		// They read the fields of the local time, unlike time_bucket or an epoch.
		static const unordered_set<string> of_fields{
			"date_trunc", "datetrunc", "date_part", "datepart", "extract", "to_char", "strftime", "lbx_local_time",
			"year",       "quarter",   "month",     "week",     "day",     "hour",    "minute",   "isodow"};
		if (expression->GetExpressionClass() == ExpressionClass::BOUND_CAST && !is_utc) {
			auto &child = expression->Cast<BoundCastExpression>().child;
			auto target = expression->return_type.id();
			if (IsZonedTime(*child) && (target == LogicalTypeId::DATE || target == LogicalTypeId::TIMESTAMP)) {
				return Replace(child, InSessionZone());
			}
		} else if (auto &name = FunctionName(*expression); !name.empty()) {
			auto &call = expression->Cast<BoundFunctionExpression>();
			auto &arguments = call.children;
			auto zone = dynamic_cast<BoundZone *>(call.bind_info.get());
			if (name == "timezone" && arguments.size() == 2 && !ConstantText(*arguments[0]).empty() &&
			    IsInstantOf(*arguments[1], time, is_utc)) {
				return Replace(expression, OverInstant(call));
			}
			if (name == "date_trunc" && zone && arguments.size() == 3 && IsInstantOf(*arguments[1], time, is_utc)) {
				arguments.pop_back();
				return Replace(arguments[1], zone->to_local->Copy());
			}
			for (auto &argument : arguments) {
				if (!is_utc && of_fields.count(name) && arguments.size() <= 2 && IsZonedTime(*argument)) {
					Replace(argument, InSessionZone());
				}
			}
		}
		ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { Visit(child); });
	}
};

// False if the expression reads a column other than through buckets of the time.
bool FindGrain(const Expression &expression, column_t time, bool is_utc, int64_t &grain) {
	if (auto own = GrainOf(expression, time, is_utc)) {
		grain = std::gcd(grain, own);
		return true;
	}
	bool is_covered = !ColumnOf(expression);
	ExpressionIterator::EnumerateChildren(
		expression, [&](const Expression &child) { is_covered &= FindGrain(child, time, is_utc, grain); });
	return is_covered;
}

// Evaluates an expression over a reference to the time.
class TimeEvaluator {
public:
	TimeEvaluator(ClientContext &context, const Expression &expression, const LogicalType &time_type)
		: executor(context, expression) {
		input.Initialize(Allocator::DefaultAllocator(), {time_type});
		output.Initialize(Allocator::DefaultAllocator(), {expression.return_type});
	}

	// Flat, and valid until the next call. Without times it is evaluated for one NULL.
	DataChunk &Run(const int64_t *times, idx_t count) {
		input.Reset();
		output.Reset();
		auto &column = input.data[0];
		if (!times) {
			FlatVector::SetNull(column, 0, true);
		} else if (column.GetType().InternalType() == PhysicalType::INT32) {
			std::copy_n(times, count, FlatVector::GetData<int32_t>(column));
		} else {
			std::copy_n(times, count, FlatVector::GetData<int64_t>(column));
		}
		input.SetCardinality(count);
		executor.Execute(input, output);
		output.Flatten();
		return output;
	}

private:
	ExpressionExecutor executor;
	DataChunk input, output;
};

struct Offset {
	int64_t from, micros;
};

// The zone's offsets from `low` to `high`: sampled once a day, with a bisection for each change.
vector<Offset> OffsetsOf(ClientContext &context, const TimeFunction &function, int64_t low, int64_t high) {
	if (!function.to_local) {
		return {{low, 0}};
	}
	TimeEvaluator local(context, *function.to_local, LogicalType::TIMESTAMP_TZ);
	auto offsets_at = [&](const int64_t *times, idx_t count, int64_t *offsets) {
		auto results = FlatVector::GetData<int64_t>(local.Run(times, count).data[0]);
		std::transform(results, results + count, times, offsets, std::minus<>());
	};
	std::vector<int64_t> samples;
	for (auto time = low; time < high; time += Interval::MICROS_PER_DAY) {
		samples.push_back(time);
	}
	samples.push_back(high);
	auto sampled = samples;
	for (idx_t i = 0; i < samples.size(); i += STANDARD_VECTOR_SIZE) {
		offsets_at(&samples[i], MinValue<idx_t>(STANDARD_VECTOR_SIZE, samples.size() - i), &sampled[i]);
	}
	vector<Offset> offsets{{low, sampled[0]}};
	for (idx_t i = 1; i < samples.size(); i++) {
		int64_t before = samples[i - 1], after = samples[i];
		while (sampled[i] != sampled[i - 1] && after - before > 1) {
			int64_t middle = before + (after - before) / 2, offset;
			offsets_at(&middle, 1, &offset);
			(offset == sampled[i - 1] ? before : after) = middle;
		}
		if (sampled[i] != sampled[i - 1]) {
			offsets.push_back({after, sampled[i]});
		}
	}
	return offsets;
}

// A time that is moved by days can land where the clocks change, and be moved further. Up to a day that shows at the
// end of its interval.
bool HoldsToTheEnds(TimeEvaluator &evaluator, int64_t high, TimeSteps &steps) {
	std::vector<int64_t> ends(steps.starts.begin() + 1, steps.starts.end());
	ends.push_back(high + 1);
	for (auto &end : ends) {
		end--;
	}
	uint32_t ids[STANDARD_VECTOR_SIZE];
	for (idx_t i = 0; i < ends.size(); i += STANDARD_VECTOR_SIZE) {
		auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, ends.size() - i);
		if (!steps.distinct.Number(evaluator.Run(&ends[i], count), count, ids)) {
			std::fill_n(ids, count, +ids[0]);
		}
		if (!std::equal(ids, ids + count, &steps.ids[i])) {
			return false;
		}
	}
	return true;
}

bool AddValues(ClientContext &context, const TimeFunction &function, int64_t high, bool has_nulls, TimeSteps &steps) {
	BoundReferenceExpression itself(function.time_type, 0);
	TimeEvaluator evaluator(context, function.value ? *function.value : itself, function.time_type);
	if (has_nulls && !FlatVector::IsNull(evaluator.Run(nullptr, 1).data[0], 0)) {
		return false;
	}
	steps.ids.resize(steps.starts.size());
	for (idx_t i = 0; i < steps.starts.size(); i += STANDARD_VECTOR_SIZE) {
		auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, steps.starts.size() - i);
		auto &values = evaluator.Run(&steps.starts[i], count);
		if (has_nulls && !FlatVector::Validity(values.data[0]).CheckAllValid(count)) {
			return false;
		}
		if (!steps.distinct.Number(values, count, &steps.ids[i])) {
			std::fill_n(&steps.ids[i], count, +steps.ids[i]);
		}
	}
	return !function.is_shifted || HoldsToTheEnds(evaluator, high, steps);
}

unique_ptr<TimeFunction> WithMonotoneParts(unique_ptr<TimeFunction> function, const Expression &expression,
                                           column_t time, bool is_utc) {
	auto found = FindMonotoneParts(expression, time, is_utc);
	if (!found) {
		return nullptr;
	}
	function->grain = 0;
	function->value = OverReference(expression);
	function->to_local = found->to_local ? OverInstant(*found->to_local) : nullptr;
	for (auto part : found->parts) {
		auto own = OverReference(*part);
		auto is_same = [&](const Bound &other) { return other->Equals(*own); };
		if (own->return_type.IsNested()) {
			return nullptr;
		}
		if (std::none_of(function->monotone.begin(), function->monotone.end(), is_same)) {
			function->monotone.push_back(std::move(own));
		}
	}
	return function;
}

Sampler SamplerOf(ClientContext &context, const Expression &part, const LogicalType &time_type) {
	auto evaluator = std::make_shared<TimeEvaluator>(context, part, time_type);
	return [evaluator, numbering = std::make_shared<ColumnNumbering>()](const std::vector<int64_t> &times) {
		std::vector<uint32_t> numbers(times.size());
		for (idx_t i = 0; i < times.size(); i += STANDARD_VECTOR_SIZE) {
			auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, times.size() - i);
			numbering->Number(evaluator->Run(&times[i], count).data[0], count, &numbers[i]);
		}
		return numbers;
	};
}

// Far from today, and at the infinities, calendars have other rules.
bool AreOrdinary(int64_t low, int64_t high, const LogicalType &type) {
	auto limit = 290 * 365 * TicksPerDay(type);
	return low <= high && low >= -limit / 2 && high <= limit && __int128(high) - low < INT64_MAX / 2;
}

// Adds `low`, and the times up to `high` at which a monotone part changes. False if they get more than `count_max`.
bool AddChanges(ClientContext &context, const TimeFunction &function, int64_t low, int64_t high, idx_t count_max,
                std::vector<int64_t> &starts) {
	starts.push_back(low);
	for (auto &part : function.monotone) {
		if (!FindChanges(SamplerOf(context, *part, function.time_type), low, high, count_max, starts)) {
			return false;
		}
	}
	std::sort(starts.begin(), starts.end());
	starts.erase(std::unique(starts.begin(), starts.end()), starts.end());
	return true;
}

} // namespace

double TimeFunction::StepCount(ClientContext &context, int64_t low, int64_t high) const {
	if (grain > 0) {
		return (double(high) - double(low)) / grain + 1;
	}
	double count = AreOrdinary(low, high, time_type) ? 0 : LBX_ROW_GROUP_ROWS;
	try {
		for (idx_t i = 0; i < monotone.size() && count < LBX_ROW_GROUP_ROWS; i++) {
			count += EstimateSteps(SamplerOf(context, *monotone[i], time_type), low, high);
		}
	} catch (const Exception &error) {
		RethrowUnlessOfValue(error);
		return LBX_ROW_GROUP_ROWS;
	}
	return count;
}

unique_ptr<TimeFunction> TimeFunction::Of(ClientContext &context, const Expression &expression, column_t time,
                                          bool is_utc) {
	auto function = make_uniq<TimeFunction>();
	EachColumn(expression, [&](auto &column) { function->time_type = column.return_type; });
	auto examined = expression.Copy();
	LocalTimes local{context, time, is_utc};
	local.Visit(examined);
	// Of the local time only calls that ignore the session's zone count.
	bool is_covered = local.to_local ? FindGrain(*examined, LOCAL_TIME, false, function->grain)
	                                 : FindGrain(*examined, time, is_utc, function->grain);
	// Within a day a shifted time's hours can be skipped and come back, which the ends would not show.
	bool is_too_fine = local.is_shifted && function->grain != Interval::MICROS_PER_DAY;
	if (!is_covered || function->grain == 0 || local.has_several_zones || is_too_fine) {
		return TicksPerDay(function->time_type) ? WithMonotoneParts(std::move(function), expression, time, is_utc)
		                                        : nullptr;
	}
	function->value = OverReference(expression);
	function->is_shifted = local.is_shifted;
	function->to_local = std::move(local.to_local);
	return function;
}

unique_ptr<TimeSteps> TimeSteps::Of(ClientContext &context, const TimeFunction &function, int64_t low, int64_t high,
                                    bool has_nulls, idx_t count_max) {
	if (!AreOrdinary(low, high, function.time_type) ||
	    (function.grain > 0 && (__int128(high) - low) / function.grain > count_max)) {
		return nullptr;
	}
	auto steps = make_uniq<TimeSteps>(function.value ? function.value->return_type : function.time_type);
	try {
		auto offsets = OffsetsOf(context, function, low, high);
		for (idx_t i = 0; i < offsets.size(); i++) {
			auto [from, micros] = offsets[i];
			auto last = i + 1 < offsets.size() ? offsets[i + 1].from - 1 : high;
			if (function.grain == 0) {
				if (!AddChanges(context, function, from, last, count_max, steps->starts)) {
					return nullptr;
				}
				continue;
			}
			for (auto start = BucketOf(from + micros, function.grain) - micros; start <= last;
			     start += function.grain) {
				steps->starts.push_back(function.value ? MaxValue(start, from) : start);
			}
		}
		return AddValues(context, function, high, has_nulls, *steps) ? std::move(steps) : nullptr;
	} catch (const Exception &) {
		// Perhaps on a time that no row has.
		return nullptr;
	}
}

bool NarrowByCalendar(ClientContext &context, const Expression &condition, column_t time, bool is_utc, const Zone &all,
                      lbx_time_range &range) {
	constexpr idx_t STEPS_MAX = 20000;
	auto function = TimeFunction::Of(context, condition, time, is_utc);
	auto steps = function ? TimeSteps::Of(context, *function, all.min, all.max, all.has_nulls, STEPS_MAX) : nullptr;
	if (!steps) {
		return false;
	}
	auto &values = steps->Values();
	auto passes = [&](uint32_t id) { return !FlatVector::IsNull(values, id) && FlatVector::GetData<bool>(values)[id]; };
	auto &ids = steps->ids;
	auto first = std::find_if(ids.begin(), ids.end(), passes);
	auto end = std::find_if(ids.rbegin(), ids.rend(), passes).base();
	if (first == ids.end()) {
		return false;
	}
	auto &starts = steps->starts;
	range = Intersection(range, {true, first == ids.begin() ? INT64_MIN : starts[first - ids.begin()],
	                             end == ids.end() ? INT64_MAX : starts[end - ids.begin()] - 1});
	return std::all_of(first, end, passes);
}

} // namespace lbx
