// corr and regr_slope: where a column does not vary there is no answer, which PostgreSQL says by NULL and the engine by NaN. The sums are kept as
// distances from the means so far (Welford; merged as by Chan, Golub and LeVeque).
#include "../functions.hpp"

#include <cmath>

namespace lbx {

using namespace duckdb;

namespace {

struct Comoments {
	double count = 0, mean_x = 0, mean_y = 0, xx = 0, yy = 0, xy = 0;

	void Add(const Comoments &other) {
		if (other.count == 0) {
			return;
		}
		auto share = other.count / (count + other.count);
		auto weight = count * share;
		auto x = other.mean_x - mean_x;
		auto y = other.mean_y - mean_y;
		xx += other.xx + weight * x * x;
		yy += other.yy + weight * y * y;
		xy += other.xy + weight * x * y;
		mean_x += x * share;
		mean_y += y * share;
		count += other.count;
	}
};

template <bool IS_SLOPE>
struct Regression {
	static bool IgnoreNull() { return true; }
	template <class STATE>
	static void Initialize(STATE &state) {
		state = STATE();
	}
	template <class Y, class X, class STATE, class OP>
	static void Operation(STATE &state, const Y &y, const X &x, AggregateBinaryInput &) {
		state.Add({1, x, y});
	}
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &) {
		target.Add(source);
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		if (state.xx == 0 || (!IS_SLOPE && state.yy == 0)) {
			return data.ReturnNull();
		}
		target = state.xy / (IS_SLOPE ? state.xx : std::sqrt(state.xx * state.yy));
	}
};

template <bool IS_SLOPE>
void AddRegression(Functions &functions, const char *name) {
	auto function =
		AggregateFunction::BinaryAggregate<Comoments, double, double, double, Regression<IS_SLOPE>>(LogicalType::DOUBLE, LogicalType::DOUBLE, LogicalType::DOUBLE);
	function.name = name;
	functions.Replace(function);
}

} // namespace

void AddRegressions(Functions &functions) {
	AddRegression<false>(functions, "corr");
	AddRegression<true>(functions, "regr_slope");
}

} // namespace lbx
