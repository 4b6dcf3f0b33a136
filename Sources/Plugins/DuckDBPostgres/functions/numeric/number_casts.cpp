// Floating point to whole numbers: rounded to the even neighbour first, and then looked at. The engine looks first, so that 2147483647.6 became a
// negative integer.
#include "../functions.hpp"

#include "duckdb/common/vector_operations/unary_executor.hpp"
#include "duckdb/function/cast/cast_function_set.hpp"
#include "duckdb/function/cast/default_casts.hpp"
#include "duckdb/main/config.hpp"

#include <cmath>

namespace lbx {

using namespace duckdb;

template <class FROM, class TO>
static bool CastWhole(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	static const char *const name = sizeof(TO) == 8 ? "bigint" : sizeof(TO) == 4 ? "integer" : "smallint";
	// The bound itself is a power of two, which both types have; the largest bigint is not.
	static const double bound = std::ldexp(1.0, sizeof(TO) * 8 - 1);
	bool all_well = true;
	UnaryExecutor::ExecuteWithNulls<FROM, TO>(source, result, count, [&](FROM value, ValidityMask &mask, idx_t row) {
		double rounded = std::nearbyint(static_cast<double>(value));
		if (rounded >= -bound && rounded < bound) {
			return static_cast<TO>(rounded);
		}
		if (!parameters.error_message) {
			Fail(failures::OUT_OF_RANGE, "22003", string(name) + " out of range\nCast to a wider type.");
		}
		*parameters.error_message = string(name) + " out of range";
		all_well = false;
		mask.SetInvalid(row);
		return TO(0);
	});
	return all_well;
}

template <class FROM, class TO>
static void AddCast(ClientContext &context, const LogicalType &from, const LogicalType &to) {
	auto cost = CastFunctionSet::ImplicitCastCost(context, from, to);
	DBConfig::GetConfig(context).GetCastFunctions().RegisterCastFunction(from, to, BoundCastInfo(CastWhole<FROM, TO>), cost);
}

template <class FROM>
static void AddCasts(ClientContext &context, const LogicalType &from) {
	AddCast<FROM, int16_t>(context, from, LogicalType::SMALLINT);
	AddCast<FROM, int32_t>(context, from, LogicalType::INTEGER);
	AddCast<FROM, int64_t>(context, from, LogicalType::BIGINT);
}

void AddNumberCasts(ClientContext &context) {
	AddCasts<float>(context, LogicalType::FLOAT);
	AddCasts<double>(context, LogicalType::DOUBLE);
}

} // namespace lbx
