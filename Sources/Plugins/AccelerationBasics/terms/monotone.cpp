#include "monotone.hpp"
#include "Plugins/DuckDBPostgres/functions/numeric/open_type.hpp"

namespace lbx {
using namespace duckdb;

namespace {

bool IsNumber(const LogicalType &type) {
	return type.IsNumeric() || IsOpen(type);
}

class MonotoneFinder {
public:
	MonotoneFinder(column_t time, bool is_utc) : time(time), is_utc(is_utc) {}

	bool Cover(const Expression &expression) {
		if (ColumnOf(expression)) {
			return false;
		}
		if (!expression.IsScalar() && IsMonotone(expression)) {
			found.parts.push_back(&expression);
			return true;
		}
		bool is_covered = true;
		ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { is_covered &= Cover(child); });
		return is_covered;
	}

	MonotoneParts found;

private:
	// Whether its calendar has no zone that could skip or repeat an hour.
	bool IsPlainTime(const LogicalType &type) const {
		return TicksPerDay(type) > 0 && (is_utc || type.id() != LogicalTypeId::TIMESTAMP_TZ);
	}

	bool IsMonotone(const Expression &expression) {
		if (auto column = ColumnOf(expression)) {
			return column->binding.column_index == time;
		}
		if (IsInstantOf(expression, time, is_utc)) {
			return true;
		}
		vector<const Expression *> children;
		ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { children.push_back(&child); });
		auto varies = [](const Expression *child) { return !ConstantOf(*child); };
		if (std::count_if(children.begin(), children.end(), varies) != 1) {
			return false;
		}
		idx_t varying = std::find_if(children.begin(), children.end(), varies) - children.begin();
		return (KeepsOrder(expression, children, varying) || IsLocalTime(expression, *children[varying])) &&
		       IsMonotone(*children[varying]);
	}

	bool IsLocalTime(const Expression &expression, const Expression &input) {
		auto &name = FunctionName(expression);
		bool converts = expression.GetExpressionClass() == ExpressionClass::BOUND_CAST || name == "timezone" ||
		                name == "lbx_local_time";
		if (!converts || !IsInstantOf(input, time, is_utc) || expression.return_type.id() != LogicalTypeId::TIMESTAMP ||
		    (found.to_local && !found.to_local->Equals(expression))) {
			return false;
		}
		found.to_local = &expression;
		return true;
	}

	// Or reverses it.
	bool KeepsOrder(const Expression &expression, const vector<const Expression *> &children, idx_t varying) const {
		const LogicalType &input = children[varying]->return_type, &result = expression.return_type;
		if (expression.GetExpressionClass() == ExpressionClass::BOUND_CAST) {
			return !expression.Cast<BoundCastExpression>().try_cast &&
			       ((IsNumber(input) && IsNumber(result)) || (IsPlainTime(input) && IsPlainTime(result)));
		}
		auto kind = expression.GetExpressionType();
		if (kind >= ExpressionType::COMPARE_LESSTHAN && kind <= ExpressionType::COMPARE_GREATERTHANOREQUALTO) {
			return input.IsNumeric() || TicksPerDay(input) > 0;
		}
		if (IsOfCalendar(expression)) {
			return true;
		}
		auto name = FunctionName(expression);
		name = StringUtil::StartsWith(name, OPEN_PREFIX) ? name.substr(OPEN_PREFIX.size()) : name;
		return IsNumber(input) ? KeepsOrderOfNumbers(name, result, varying)
		                       : KeepsOrderOfTimes(name, children, varying);
	}

	static bool KeepsOrderOfNumbers(const string &name, const LogicalType &result, idx_t varying) {
		static const unordered_set<string> of_first{"/",
		                                            "//",
		                                            "floor",
		                                            "ceil",
		                                            "ceiling",
		                                            "round",
		                                            "trunc",
		                                            "lbx_floor_bin",
		                                            "lbx_ceil_bin",
		                                            "lbx_numeric",
		                                            "lbx_whole_numeric",
		                                            "lbx_whole_integer",
		                                            "lbx_whole_double"};
		if (!IsNumber(result)) {
			return TicksPerDay(result) > 0 && name == "to_timestamp";
		}
		return name == "+" || name == "-" || name == "*" || (varying == 0 && of_first.count(name));
	}

	// An interval that varies is the difference of two times.
	bool KeepsOrderOfTimes(const string &name, const vector<const Expression *> &children, idx_t varying) const {
		static const unordered_set<string> of_instant{"epoch", "epoch_ms", "epoch_us", "lbx_floor_bin", "lbx_ceil_bin"};
		auto &input = children[varying]->return_type;
		if (TicksPerDay(input) == 0 && input.id() != LogicalTypeId::INTERVAL) {
			return false;
		}
		if (name == "extract" || name == "date_part") {
			return varying == 1 && StringUtil::CIEquals(ConstantText(*children[0]), "epoch");
		}
		if ((name == "+" || name == "-") && children.size() == 2 && TicksPerDay(input) > 0) {
			// Adding a month puts January 30 and 31 on one day, with their hours in any order.
			auto &other = *ConstantOf(*children[1 - varying]);
			bool is_interval = other.type().id() == LogicalTypeId::INTERVAL && !other.IsNull();
			auto span = is_interval ? IntervalValue::Get(other) : interval_t{0, 1, 0};
			return span.months == 0 && (span.days == 0 || IsPlainTime(input)) &&
			       (is_interval || TicksPerDay(other.type()) > 0 || other.type().IsIntegral());
		}
		// PostgreSQL's date_bin counts microseconds from its origin, in any zone.
		bool truncates =
			((name == "date_trunc" || name == "time_bucket") && children.size() == 2 && IsPlainTime(input)) ||
			(name == "date_bin" && TicksPerDay(input) > 0);
		return (truncates && varying == 1) || (varying == 0 && of_instant.count(name));
	}

	const column_t time;
	const bool is_utc;
};

// Two times with different values.
struct Gap {
	int64_t low, high;
	uint32_t low_value, high_value;
};

// The gaps between neighbours among ascending times.
void AddGaps(const std::vector<int64_t> &times, const std::vector<uint32_t> &values, std::vector<Gap> &gaps) {
	for (idx_t i = 1; i < times.size(); i++) {
		if (values[i - 1] != values[i]) {
			gaps.push_back({times[i - 1], times[i], values[i - 1], values[i]});
		}
	}
}

// A call costs as much as many values, so each round looks at several times.
std::optional<int64_t> FirstChange(const Sampler &sample, int64_t low, int64_t high) {
	constexpr int64_t PARTS = 8;
	while (low < high) {
		std::vector<int64_t> times;
		auto parts = MinValue(PARTS, high - low);
		for (int64_t i = 0; i <= parts; i++) {
			times.push_back(low + __int128(high - low) * i / parts);
		}
		std::vector<Gap> gaps;
		AddGaps(times, sample(times), gaps);
		if (gaps.empty() || gaps[0].high - gaps[0].low == 1) {
			return gaps.empty() ? std::nullopt : std::optional(gaps[0].high);
		}
		std::tie(low, high) = std::tie(gaps[0].low, gaps[0].high);
	}
	return std::nullopt;
}

} // namespace

std::optional<MonotoneParts> FindMonotoneParts(const Expression &expression, column_t time, bool is_utc) {
	MonotoneFinder finder(time, is_utc);
	return finder.Cover(expression) && !finder.found.parts.empty() ? std::optional(finder.found) : std::nullopt;
}

double EstimateSteps(const Sampler &sample, int64_t low, int64_t high) {
	auto first = FirstChange(sample, low, high);
	auto second = first ? FirstChange(sample, *first, high) : std::nullopt;
	return 1 + (second ? double(high - low) / double(*second - *first) : first.has_value());
}

bool FindChanges(const Sampler &sample, int64_t low, int64_t high, idx_t count_max, std::vector<int64_t> &changes) {
	auto first = FirstChange(sample, low, high);
	auto second = first ? FirstChange(sample, *first, high) : std::nullopt;
	if (first) {
		changes.push_back(*first);
	}
	if (!second) {
		return true;
	}
	// Most functions change at even distances. That is only a guess at where to look: bisection finds what it misses.
	auto stride = *second - *first;
	if (idx_t((high - *first) / stride) > count_max) {
		return false;
	}
	std::vector<int64_t> times{*first};
	for (__int128 time = *second; time <= high; time += stride) {
		times.insert(times.end(), {int64_t(time - 1), int64_t(time)});
	}
	times.push_back(high);
	std::vector<Gap> gaps;
	for (AddGaps(times, sample(times), gaps); !gaps.empty();) {
		auto wide = std::partition(gaps.begin(), gaps.end(), [](auto &gap) { return gap.high - gap.low == 1; });
		std::transform(gaps.begin(), wide, std::back_inserter(changes), [](auto &gap) { return gap.high; });
		std::vector<Gap> open(wide, gaps.end());
		if (changes.size() + open.size() > count_max) {
			return false;
		}
		times.clear();
		std::transform(open.begin(), open.end(), std::back_inserter(times),
		               [](auto &gap) { return gap.low + (gap.high - gap.low) / 2; });
		auto values = sample(times);
		gaps.clear();
		for (idx_t i = 0; i < open.size(); i++) {
			AddGaps({open[i].low, times[i], open[i].high}, {open[i].low_value, values[i], open[i].high_value}, gaps);
		}
	}
	return true;
}

} // namespace lbx
