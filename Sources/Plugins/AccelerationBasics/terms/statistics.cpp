// Quantiles, variance and regression: which calls the kernels can finish, and their results, which must be those of the
// functions in either dialect, also where a group is too small or does not vary.
#include "Plugins/DuckDBPostgres/functions/numeric/open_type.hpp"
#include "kernel_plan.hpp"

#include <cmath>

namespace lbx {
using namespace duckdb;

namespace {

bool IsSampleSpread(const string &name) {
	return name == "stddev" || name == "stddev_samp" || name == "variance" || name == "var_samp";
}

bool IsSpread(const string &name) {
	return IsSampleSpread(name) || name == "stddev_pop" || name == "var_pop";
}

// Beyond these PostgreSQL's variance stays exact and ours does not, so the plain plan decides what is shown.
bool HasSmallValues(const Snapshot &dataset, const Expression &argument) {
	if (GetTypeIdSize(argument.return_type.InternalType()) <= 4) {
		return true;
	}
	constexpr int64_t LIMIT = int64_t(1) << 47;
	auto column = ColumnOf(argument);
	if (!column || KindOf(argument.return_type) != LBX_VALUE_INTEGER) {
		return false;
	}
	auto zone = PlannedZone(dataset, column->binding.column_index);
	return zone.min >= -LIMIT && zone.max <= LIMIT;
}

std::optional<double> FromMoments(const Statistic &statistic, const lbx_kernel_moments &moments) {
	auto &name = statistic.function;
	auto [count, mean_x, mean_y, xx, yy, xy] = moments;
	auto divisor = count - (IsSampleSpread(name) || name == "covar_samp");
	if (divisor <= 0) {
		return {};
	}
	// DuckDB's functions fail or differ by the order of the rows here; the plain plan then runs.
	if (!std::isfinite(xx) || !std::isfinite(yy)) {
		if (!statistic.is_postgres || !IsSpread(name) || !std::isnan(xx)) {
			throw OutOfRangeException("%s is out of range", name);
		}
		return xx;
	}
	xx = MaxValue(xx, 0.0), yy = MaxValue(yy, 0.0);
	if (IsSpread(name)) {
		return name[0] == 's' ? std::sqrt(xx / divisor) : xx / divisor;
	}
	if (name == "covar_pop" || name == "covar_samp") {
		return xy / divisor;
	}
	if (xx == 0 || (name == "corr" && yy == 0)) {
		bool is_nan = !statistic.is_postgres && (name == "corr" || name == "regr_slope");
		return is_nan ? std::optional(std::nan("")) : std::nullopt;
	}
	if (name == "corr") {
		return xy / std::sqrt(xx * yy);
	}
	if (name == "regr_r2") {
		return yy == 0 ? 1 : xy * xy / (xx * yy);
	}
	return name == "regr_slope" ? xy / xx : mean_y - xy / xx * mean_x;
}

Wide WideOf(const lbx_kernel_value &value) {
	return Wide(int64_t(value.high)) << 64 | value.low;
}

} // namespace

vector<Statistic> Statistic::Of(const Snapshot &dataset, const BoundAggregateExpression &call) {
	static const unordered_set<string> of_pairs{"corr",       "covar_pop",      "covar_samp",
	                                            "regr_slope", "regr_intercept", "regr_r2"};
	Statistic statistic{MOMENTS, call.function.name, call.return_type, call.function.schema_name == "pg_catalog"};
	auto &arguments = call.children;
	if (ReadDistinctList(call, statistic)) {
		return {statistic};
	}
	if (call.IsDistinct() || call.order_bys) {
		return {};
	}
	vector<Statistic> quantiles;
	for (auto &quantile : ReadQuantiles(call)) {
		auto &type = call.return_type.IsNested() ? ListType::GetChildType(call.return_type) : call.return_type;
		quantiles.push_back({QUANTILE, statistic.function, type, statistic.is_postgres, quantile});
	}
	if (!quantiles.empty()) {
		return quantiles;
	}
	if (arguments.size() != (IsSpread(statistic.function) ? 1 : of_pairs.count(statistic.function) ? 2 : SIZE_MAX)) {
		return {};
	}
	if (IsOpen(call.return_type) && arguments[0]->return_type.IsNumeric() && HasSmallValues(dataset, *arguments[0])) {
		statistic.kind = EXACT_SPREAD;
		return {statistic};
	}
	auto is_double = [](const Bound &argument) { return argument->return_type == LogicalType::DOUBLE; };
	bool fits = call.return_type == LogicalType::DOUBLE && std::all_of(arguments.begin(), arguments.end(), is_double);
	return fits ? vector<Statistic>{statistic} : vector<Statistic>();
}

string Statistic::Signature() const {
	return StringUtil::Format(" %s %d %s %d/%d %d", function, int(is_postgres),
	                          Value::DOUBLE(quantile.fraction).ToString(), quantile.numerator, quantile.denominator,
	                          quantile.is_descending + 2 * has_nulls_first + 4 * has_days);
}

void Statistic::Write(ClientContext &context, const lbx_kernel_result *columns, idx_t count, const LogicalType &input,
                      Vector &result) const {
	if (kind == QUANTILE && type == LogicalType::INTERVAL) {
		return WriteIntervalQuantiles(columns[0], count, has_days, result);
	}
	if (kind == QUANTILE) {
		return WriteQuantiles(context, columns[0], count, input, result);
	}
	if (kind == DISTINCT_LIST) {
		return WriteDistinctLists(context, *this, columns, count, input, result);
	}
	int scale = input.id() == LogicalTypeId::DECIMAL ? DecimalType::GetScale(input) : 0;
	bool is_sample = IsSampleSpread(function);
	for (idx_t row = 0; row < count; row++) {
		if (kind == MOMENTS) {
			auto value = FromMoments(*this, reinterpret_cast<const lbx_kernel_moments *>(columns[0].extras)[row]);
			FlatVector::GetData<double>(result)[row] = value.value_or(0);
			FlatVector::SetNull(result, row, !value);
		} else if (int64_t rows = columns[0].values[row].low; rows <= is_sample) {
			FlatVector::SetNull(result, row, true);
		} else {
			auto sum = OpenOf(WideOf(columns[1].values[row]), scale);
			auto squares = OpenOf(WideOf(columns[2].values[row]), 2 * scale);
			FlatVector::GetData<string_t>(result)[row] =
				Keep(result, SpreadOf(rows, sum, squares, is_sample, function[0] == 's'));
		}
	}
}

} // namespace lbx
