// Ranges and buckets of a time column, in its own integer unit. Buckets are counted from 1970 in UTC, so nothing here
// reasons about other zones: a call that depends on one is an ordinary expression, and is grouped by as it is.

#include "duckdb/common/enums/date_part_specifier.hpp"
#include "expressions.hpp"

#include <numeric>

namespace lbx {
using namespace duckdb;

// Constants beyond this stay ordinary filters, which keeps range arithmetic from overflowing.
static constexpr int64_t TICKS_MAX = int64_t(1) << 61;
static constexpr int64_t DAY_MICROS = Interval::MICROS_PER_DAY;

Zone ZoneOf(const lbx_row_group &group, column_t column) {
	auto &known = group.columns[column].statistics;
	if (known.null_count == group.rows) {
		return {INT64_MAX, INT64_MIN, true};
	}
	auto fits = [](const lbx_bound &bound) { return bound.high == int64_t(bound.low) >> 63; };
	if (known.kind != LBX_BOUND_INTEGER || !fits(known.min) || !fits(known.max)) {
		return {INT64_MIN, INT64_MAX, known.null_count != 0};
	}
	return {int64_t(known.min.low), int64_t(known.max.low), known.null_count != 0};
}

Zone PlannedZone(const Snapshot &dataset, column_t column) {
	if (dataset.IsSpread()) {
		auto &known = dataset.sharding->columns[column];
		return {known.min, known.max, known.has_nulls};
	}
	if (dataset.IsOfTable() || (dataset.GroupCount() == 0 && dataset.RowCount() > 0)) {
		auto known = dataset.ColumnStatistics(column);
		if (KindOf(dataset.types[column]) != LBX_VALUE_INTEGER || !NumericStats::HasMinMax(*known)) {
			return {INT64_MIN, INT64_MAX, known->CanHaveNull()};
		}
		return {IntegerOf(NumericStats::Min(*known)), IntegerOf(NumericStats::Max(*known)), known->CanHaveNull()};
	}
	return ZoneOfRows(dataset, column);
}

Zone ZoneOfRows(const Snapshot &rows, column_t column) {
	Zone all{INT64_MAX, INT64_MIN, false};
	for (idx_t group = 0; group < rows.GroupCount(); group++) {
		auto zone = rows.IsAbsent(group) ? all : ZoneOf(rows.Group(group), column);
		all = {MinValue(all.min, zone.min), MaxValue(all.max, zone.max), all.has_nulls || zone.has_nulls};
	}
	return all;
}

int64_t TicksPerDay(const LogicalType &type) {
	switch (type.id()) {
	case LogicalTypeId::DATE:
		return 1;
	case LogicalTypeId::TIMESTAMP_SEC:
		return Interval::SECS_PER_DAY;
	case LogicalTypeId::TIMESTAMP_MS:
		return DAY_MICROS / 1000;
	case LogicalTypeId::TIMESTAMP:
	case LogicalTypeId::TIMESTAMP_TZ:
		return DAY_MICROS;
	case LogicalTypeId::TIMESTAMP_NS:
		return DAY_MICROS * 1000;
	default:
		return 0;
	}
}

int64_t UnitMicros(const string &unit) {
	using Part = DatePartSpecifier;
	static const std::set<Part> days{Part::YEAR, Part::QUARTER, Part::MONTH,  Part::WEEK,    Part::DAY,
	                                 Part::DOW,  Part::DOY,     Part::ISODOW, Part::ISOYEAR, Part::YEARWEEK};
	Part part;
	if (!TryGetDatePartSpecifier(unit, part)) {
		return 0;
	}
	if (part == Part::HOUR || part == Part::MINUTE) {
		return part == Part::HOUR ? Interval::MICROS_PER_HOUR : Interval::MICROS_PER_MINUTE;
	}
	return days.count(part) ? DAY_MICROS : 0;
}

int64_t BucketOf(int64_t ticks, int64_t width) {
	if (ticks < -2 * TICKS_MAX || ticks > 2 * TICKS_MAX) {
		return ticks;
	}
	auto rest = ticks % width;
	return ticks - (rest < 0 ? rest + width : rest);
}

bool Narrow(lbx_time_range &range, ExpressionType comparison, const Value &constant) {
	auto &type = constant.type();
	bool is_narrow = type.InternalType() == PhysicalType::INT32;
	if (constant.IsNull() ||
	    !(TicksPerDay(type) || type.id() == LogicalTypeId::INTEGER || type.id() == LogicalTypeId::BIGINT)) {
		return false;
	}
	int64_t value = is_narrow ? constant.GetValueUnsafe<int32_t>() : constant.GetValueUnsafe<int64_t>();
	int64_t limit = is_narrow ? INT32_MAX - 2 : TICKS_MAX, low = INT64_MIN, high = INT64_MAX;
	if (value < -limit || value > limit) {
		return false;
	}
	switch (comparison) {
	case ExpressionType::COMPARE_EQUAL:
		low = high = value;
		break;
	case ExpressionType::COMPARE_GREATERTHAN:
	case ExpressionType::COMPARE_GREATERTHANOREQUALTO:
		low = value + (comparison == ExpressionType::COMPARE_GREATERTHAN);
		break;
	case ExpressionType::COMPARE_LESSTHAN:
	case ExpressionType::COMPARE_LESSTHANOREQUALTO:
		high = value - (comparison == ExpressionType::COMPARE_LESSTHAN);
		break;
	default:
		return false;
	}
	range = {true, MaxValue(range.low, low), MinValue(range.high, high)};
	return true;
}

// Whether its calendar is that of the buckets.
static bool IsPlainTime(const LogicalType &type, bool is_utc) {
	auto id = type.id();
	return id == LogicalTypeId::DATE || id == LogicalTypeId::TIMESTAMP || (id == LogicalTypeId::TIMESTAMP_TZ && is_utc);
}

static const Expression *UnderTimeCast(const Expression &expression, bool is_utc) {
	if (expression.GetExpressionClass() != ExpressionClass::BOUND_CAST) {
		return nullptr;
	}
	auto &child = *expression.Cast<BoundCastExpression>().child;
	return IsPlainTime(expression.return_type, is_utc) && IsPlainTime(child.return_type, is_utc) ? &child : nullptr;
}

static bool HasTicksOf(const Expression &expression, column_t time, bool is_utc) {
	auto type = expression.return_type.id();
	if (type != LogicalTypeId::TIMESTAMP && type != LogicalTypeId::TIMESTAMP_TZ) {
		return false;
	}
	if (auto input = UnderTimeCast(expression, is_utc)) {
		return HasTicksOf(*input, time, is_utc);
	}
	if (FunctionName(expression) == "timezone") {
		auto &arguments = expression.Cast<BoundFunctionExpression>().children;
		return arguments.size() == 2 && ExpressionSettings{true, 0, ConstantText(*arguments[0])}.IsUTC() &&
		       HasTicksOf(*arguments[1], time, is_utc);
	}
	return ColumnOf(expression) && ColumnOf(expression)->binding.column_index == time;
}

bool IsInstantOf(const Expression &expression, column_t time, bool is_utc) {
	return expression.return_type.id() == LogicalTypeId::TIMESTAMP_TZ && HasTicksOf(expression, time, is_utc);
}

// Turns a range of a cast's results into the range of its inputs.
static bool ConvertRange(lbx_time_range &range, int64_t result_day, int64_t input_day) {
	for (auto bound : {&range.low, &range.high}) {
		bool is_low = bound == &range.low;
		if (*bound == (is_low ? INT64_MIN : INT64_MAX) || result_day == input_day) {
			continue;
		}
		if (input_day == 1) {
			*bound = BucketOf(*bound + (is_low ? DAY_MICROS - 1 : 0), DAY_MICROS) / DAY_MICROS;
		} else if (std::abs(*bound) < TICKS_MAX / DAY_MICROS) {
			*bound = *bound * DAY_MICROS + (is_low ? 0 : DAY_MICROS - 1);
		} else {
			return false;
		}
	}
	return true;
}

optional_idx RangeOf(const Expression &condition, bool is_utc, lbx_time_range &range) {
	if (condition.GetExpressionClass() != ExpressionClass::BOUND_COMPARISON) {
		return {};
	}
	auto &comparison = condition.Cast<BoundComparisonExpression>();
	auto constant = ConstantOf(*comparison.right);
	range = ALL_TIMES;
	const Expression *side = comparison.left.get();
	if (!constant || TicksPerDay(constant->type()) != TicksPerDay(side->return_type) ||
	    !Narrow(range, comparison.GetExpressionType(), *constant)) {
		return {};
	}
	for (const Expression *input; (input = UnderTimeCast(*side, is_utc)); side = input) {
		if (!ConvertRange(range, TicksPerDay(side->return_type), TicksPerDay(input->return_type))) {
			return {};
		}
	}
	return ColumnOf(*side) ? ColumnOf(*side)->binding.column_index : optional_idx();
}

lbx_time_range Intersection(const lbx_time_range &a, const lbx_time_range &b) {
	return {a.is_set || b.is_set, MaxValue(a.low, b.low), MinValue(a.high, b.high)};
}

lbx_time_range HullOf(const Expression &condition, bool is_utc) {
	if (condition.GetExpressionClass() == ExpressionClass::BOUND_BETWEEN) {
		auto &between = condition.Cast<BoundBetweenExpression>();
		BoundComparisonExpression lower(between.LowerComparisonType(), between.input->Copy(), between.lower->Copy());
		BoundComparisonExpression upper(between.UpperComparisonType(), between.input->Copy(), between.upper->Copy());
		return Intersection(HullOf(lower, is_utc), HullOf(upper, is_utc));
	}
	if (condition.GetExpressionClass() != ExpressionClass::BOUND_CONJUNCTION) {
		lbx_time_range range;
		return RangeOf(condition, is_utc, range).IsValid() ? range : ALL_TIMES;
	}
	auto &parts = condition.Cast<BoundConjunctionExpression>().children;
	auto hull = HullOf(*parts[0], is_utc);
	for (idx_t i = 1; i < parts.size(); i++) {
		auto own = HullOf(*parts[i], is_utc);
		lbx_time_range both{hull.is_set && own.is_set, MinValue(hull.low, own.low), MaxValue(hull.high, own.high)};
		hull = condition.GetExpressionType() == ExpressionType::CONJUNCTION_AND ? Intersection(hull, own) : both;
	}
	return hull;
}

static int64_t IntervalGrain(const Expression &expression) {
	auto value = ConstantOf(expression);
	bool is_interval = value && !value->IsNull() && value->type().id() == LogicalTypeId::INTERVAL;
	return is_interval ? std::gcd(DAY_MICROS, IntervalValue::Get(*value).micros % DAY_MICROS) : 0;
}

// Of floor(extract(epoch FROM t) / width).
static int64_t SecondsGrain(const string &width) {
	bool is_whole = !width.empty() && width.size() < 10 && width.find_first_not_of("0123456789") == string::npos;
	return is_whole ? std::stoll(width) * Interval::MICROS_PER_SEC : 0;
}

static int64_t CommonGrain(int64_t a, int64_t b) {
	return a && b ? std::gcd(a, b) : 0;
}

// Of a timestamp that is the time column moved by a constant: the widest buckets that it maps onto buckets. Or 0.
static int64_t AlignmentOf(const Expression &expression, column_t time, bool is_utc) {
	if (TicksPerDay(expression.return_type) != DAY_MICROS || !IsPlainTime(expression.return_type, is_utc)) {
		return 0;
	}
	if (auto column = ColumnOf(expression)) {
		return column->binding.column_index == time ? DAY_MICROS : 0;
	}
	if (auto input = UnderTimeCast(expression, is_utc)) {
		return AlignmentOf(*input, time, is_utc);
	}
	auto &name = FunctionName(expression);
	if (name == "lbx_local_time") {
		return AlignmentOf(*expression.Cast<BoundFunctionExpression>().children[0], time, is_utc);
	}
	if (name != "+" && name != "-") {
		return 0;
	}
	auto &arguments = expression.Cast<BoundFunctionExpression>().children;
	return CommonGrain(AlignmentOf(*arguments[0], time, is_utc), IntervalGrain(*arguments.back()));
}

int64_t TemplateMicros(string format) {
	static const std::pair<int64_t, vector<const char *>> units[] = {
		{DAY_MICROS,
	     {"YYYY", "IYYY", "Month", "Mon", "MM", "DD", "Day", "Dy", "IW", "FM", "%Y", "%m", "%d", "%b", "%B"}},
		{Interval::MICROS_PER_HOUR, {"HH24", "%H", "\"T\"", "\"Z\""}},
		{Interval::MICROS_PER_MINUTE, {"MI", "%M"}}};
	for (auto &[micros, fields] : units) {
		for (auto field : fields) {
			format = StringUtil::Replace(format, field, "-");
		}
		if (!format.empty() && format.find_first_not_of("-/.,: 0") == string::npos) {
			return micros;
		}
	}
	return 0;
}

int64_t GrainOf(const Expression &expression, column_t time, bool is_utc) {
	static const unordered_set<string> with_unit{"date_trunc", "datetrunc", "date_part", "datepart", "extract"};
	if (expression.return_type.id() == LogicalTypeId::DATE) {
		if (auto column = ColumnOf(expression)) {
			return column->binding.column_index == time;
		}
		if (auto input = UnderTimeCast(expression, is_utc)) {
			return AlignmentOf(*input, time, is_utc);
		}
	}
	auto &name = FunctionName(expression);
	if (name.empty()) {
		return 0;
	}
	auto &arguments = expression.Cast<BoundFunctionExpression>().children;
	auto over = [&](idx_t index, int64_t unit) {
		return CommonGrain(AlignmentOf(*arguments[index], time, is_utc), unit);
	};
	if (arguments.size() != 2) {
		return arguments.size() == 1 ? over(0, UnitMicros(name)) : 0;
	}
	if (name == "to_char" || name == "strftime") {
		return over(0, TemplateMicros(ConstantText(*arguments[1])));
	}
	if (name == "time_bucket") {
		return over(1, IntervalGrain(*arguments[0]));
	}
	if (name == "lbx_floor_bin") {
		return over(0, SecondsGrain(ConstantText(*arguments[1])));
	}
	return with_unit.count(name) || name == "lbx_whole_field" ? over(1, UnitMicros(ConstantText(*arguments[0]))) : 0;
}

} // namespace lbx
