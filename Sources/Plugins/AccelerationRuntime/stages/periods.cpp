// Pruning of a dataset that is spread by date. A period whose times cannot pass the conditions on the time column adds
// nothing to a stage, so its worker need not be asked for it.
#include "Plugins/AccelerationBasics/terms/kernel_plan.hpp"
#include "stages.hpp"

#include "duckdb/planner/filter/conjunction_filter.hpp"
#include "duckdb/planner/filter/in_filter.hpp"
#include "duckdb/planner/filter/optional_filter.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// The parts of a scan's filter as conditions. An optional part repeats what a filter above the scan tests.
void AddFilterParts(const TableFilter &filter, const Expression &column, vector<Bound> &conditions) {
	switch (filter.filter_type) {
	case TableFilterType::CONJUNCTION_AND:
		for (auto &child : filter.Cast<ConjunctionAndFilter>().child_filters) {
			AddFilterParts(*child, column, conditions);
		}
		return;
	case TableFilterType::OPTIONAL_FILTER:
		if (auto &child = filter.Cast<OptionalFilter>().child_filter) {
			AddFilterParts(*child, column, conditions);
		}
		return;
	case TableFilterType::CONSTANT_COMPARISON:
	case TableFilterType::CONJUNCTION_OR:
	case TableFilterType::IN_FILTER:
	case TableFilterType::IS_NULL:
	case TableFilterType::EXPRESSION_FILTER:
		conditions.push_back(filter.ToExpression(column));
		return;
	default:
		return;
	}
}

// False only if no row of a period passes the condition, which reads the time column alone.
bool PeriodMayPass(const Expression &condition, const Zone &period, bool is_utc) {
	auto may_pass = [&](const Bound &part) { return PeriodMayPass(*part, period, is_utc); };
	switch (condition.GetExpressionType()) {
	case ExpressionType::CONJUNCTION_AND: {
		auto &parts = condition.Cast<BoundConjunctionExpression>().children;
		return std::all_of(parts.begin(), parts.end(), may_pass);
	}
	case ExpressionType::CONJUNCTION_OR: {
		auto &parts = condition.Cast<BoundConjunctionExpression>().children;
		return std::any_of(parts.begin(), parts.end(), may_pass);
	}
	case ExpressionType::OPERATOR_IS_NULL:
		return period.has_nulls || !ColumnOf(*condition.Cast<BoundOperatorExpression>().children[0]);
	case ExpressionType::COMPARE_IN: {
		auto &parts = condition.Cast<BoundOperatorExpression>().children;
		auto may_equal = [&](const Bound &part) {
			auto range = ALL_TIMES;
			auto value = ConstantOf(*part);
			return !value || !Narrow(range, ExpressionType::COMPARE_EQUAL, *value) || period.Overlaps(range);
		};
		return !ColumnOf(*parts[0]) || std::any_of(parts.begin() + 1, parts.end(), may_equal);
	}
	default:
		return period.Overlaps(HullOf(condition, is_utc));
	}
}

} // namespace

vector<uint64_t> PeriodsOf(ClientContext &context, const Snapshot &dataset, int64_t low, int64_t high,
                           const vector<const Expression *> &conditions) {
	auto time = dataset.sharding->key;
	bool is_utc = ExpressionSettings::Of(context).IsUTC();
	lbx_time_range range{low > INT64_MIN || high < INT64_MAX, low, high};
	vector<const Expression *> own;
	for (auto condition : conditions) {
		bool is_of_time = true;
		EachColumn(*condition, [&](auto &column) { is_of_time &= column.binding.column_index == time; });
		if (!is_of_time) {
			continue;
		}
		own.push_back(condition);
		// A local date, say.
		if (TicksPerDay(dataset.types[time]) && !HullOf(*condition, is_utc).is_set) {
			NarrowByCalendar(context, *condition, time, is_utc, PlannedZone(dataset, time), range);
		}
	}
	vector<uint64_t> periods;
	for (auto &[number, bounds] : dataset.sharding->periods) {
		Zone period{bounds.min, bounds.max, bounds.has_nulls};
		auto may_pass = [&](auto condition) { return PeriodMayPass(*condition, period, is_utc); };
		if (period.Overlaps(range) && std::all_of(own.begin(), own.end(), may_pass)) {
			periods.push_back(uint64_t(number));
		}
	}
	return periods;
}

vector<uint64_t> PeriodsOf(ClientContext &context, LogicalGet &scan) {
	auto dataset = ScanOf(scan)->Hold();
	auto time = dataset->sharding->key;
	vector<Bound> conditions;
	if (auto filter = scan.table_filters.filters.find(time); filter != scan.table_filters.filters.end()) {
		BoundColumnRefExpression column(dataset->names[time], dataset->types[time], ColumnBinding(0, time));
		AddFilterParts(*filter->second, column, conditions);
	}
	vector<const Expression *> views;
	for (auto &condition : conditions) {
		views.push_back(condition.get());
	}
	return PeriodsOf(context, *dataset, INT64_MIN, INT64_MAX, views);
}

} // namespace lbx
