// floor(x / width) and ceil(x / width) by integer division. A timestamp stands for its epoch.
//
// PostgreSQL rounds a quotient to at least 16 digits before floor sees it. A quotient n / d of integers that is not
// whole lies at least 1 / d from the next whole number, so rounding cannot reach that while n is below 2e16. Larger
// values take the general arithmetic.
#include "bins.hpp"
#include "packed_numeric.hpp"
#include "../rows.hpp"
#include "../time/local_clock.hpp"

namespace lbx {

using namespace duckdb;

static constexpr int WORD_DIGITS = 18;

static bool IsTimestamp(const LogicalType &type) {
	return type.id() == LogicalTypeId::TIMESTAMP || type.id() == LogicalTypeId::TIMESTAMP_TZ;
}

static int BinnedScale(const LogicalType &type) {
	return IsTimestamp(type) ? 6 : ScaleOf(type);
}

bool FitsBins(const LogicalType &type, const string &text) {
	auto held = type.InternalType();
	bool is_word = held == PhysicalType::INT16 || held == PhysicalType::INT32 || held == PhysicalType::INT64;
	uint8_t digits = WORD_DIGITS + 1, scale = BinnedScale(type);
	SmallNumeric width;
	if (!is_word || type.HasAlias() ||
	    !(IsTimestamp(type) || (type.IsNumeric() && type.GetDecimalProperties(digits, scale))) || !width.Read(text) ||
	    width.digits <= 0 || width.scale > WORD_DIGITS) {
		return false;
	}
	bool result_fits = digits - scale + width.scale <= WORD_DIGITS || width.digits >= 2 * PowerOfTen(width.scale);
	return result_fits && width.digits < PowerOfTen(WORD_DIGITS - std::max(scale - width.scale, 0));
}

// SIGN is -1 for ceil, which is -floor(-x).
template <class T, int SIGN>
static void BinValues(Vector &values, const SmallNumeric &width, Vector &result, idx_t count) {
	int scale = BinnedScale(values.GetType());
	bool is_time = IsTimestamp(values.GetType());
	auto factor = int64_t(PowerOfTen(std::max(width.scale - scale, 0)));
	auto divisor = int64_t(width.digits * PowerOfTen(std::max(scale - width.scale, 0)));
	auto limit = int64_t(PowerOfTen(NUMERIC_SCALE)) / factor;
	UnaryExecutor::Execute<T, int64_t>(values, result, count, [&](int64_t value) -> int64_t {
		if (value < limit && value > -limit) {
			return SIGN * FloorDivide(SIGN * value * factor, divisor);
		}
		if (is_time && !Timestamp::IsFinite(timestamp_t(value))) {
			return value > 0 ? WHOLE_INFINITY : -WHOLE_INFINITY;
		}
		auto quotient = OpenOf(SIGN * Wide(value), scale) / OpenOf(width.digits, width.scale);
		return SIGN * std::stoll(quotient.Floor().Text());
	});
}

template <int SIGN>
static void RunBins(DataChunk &input, ExpressionState &, Vector &result) {
	auto &values = input.data[0];
	bool is_constant = input.data[1].GetVectorType() == VectorType::CONSTANT_VECTOR;
	auto text = is_constant ? input.data[1].GetValue(0).ToString() : "";
	if (!FitsBins(values.GetType(), text)) {
		Fail(failures::INVALID_OPTION, "22023",
		     "the width of a bin must be a positive constant\nUse floor(x / width).");
	}
	SmallNumeric width;
	width.Read(text);
	switch (values.GetType().InternalType()) {
	case PhysicalType::INT16:
		return BinValues<int16_t, SIGN>(values, width, result, input.size());
	case PhysicalType::INT32:
		return BinValues<int32_t, SIGN>(values, width, result, input.size());
	default:
		return BinValues<int64_t, SIGN>(values, width, result, input.size());
	}
}

template <class T, class F>
static ScalarFunction FromWhole(const char *name, const LogicalType &type, F convert) {
	return ScalarFunction(name, {INT8}, type, [convert](DataChunk &input, ExpressionState &, Vector &result) {
		UnaryExecutor::Execute<int64_t, T>(input.data[0], result, input.size(), [&](int64_t value) {
			return convert(value, value == WHOLE_INFINITY || value == -WHOLE_INFINITY);
		});
	});
}

static void RunWholeNumeric(DataChunk &input, ExpressionState &state, Vector &result) {
	NumericWriter write(state, result);
	UnaryExecutor::Execute<int64_t, string_t>(input.data[0], result, input.size(), [&](int64_t value) {
		bool is_infinite = value == WHOLE_INFINITY || value == -WHOLE_INFINITY;
		return is_infinite ? string_t(value > 0 ? "Infinity" : "-Infinity") : write(SmallNumeric{value, 0});
	});
}

void AddBins(Functions &functions) {
	functions.Add(ScalarFunction("lbx_floor_bin", {LogicalType::ANY, TEXT}, INT8, RunBins<1>));
	functions.Add(ScalarFunction("lbx_ceil_bin", {LogicalType::ANY, TEXT}, INT8, RunBins<-1>));
	functions.Add(Packing(ScalarFunction("lbx_whole_numeric", {INT8}, OpenType(), RunWholeNumeric)));
	functions.Add(FromWhole<double>("lbx_whole_double", LogicalType::DOUBLE, [](int64_t value, bool is_infinite) {
		return is_infinite ? double(value) * std::numeric_limits<double>::infinity() : double(value);
	}));
	functions.Add(FromWhole<int32_t>("lbx_whole_integer", INT4, [](int64_t value, bool is_infinite) {
		if (is_infinite) {
			Fail("LBX-0002", "0A000", "cannot convert infinity to integer");
		}
		if (value != int32_t(value)) {
			FailRange("integer");
		}
		return int32_t(value);
	}));
}

} // namespace lbx
