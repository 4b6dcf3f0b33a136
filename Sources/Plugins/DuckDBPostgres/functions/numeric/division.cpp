// Division as PostgreSQL has it: whole numbers truncate, numeric gives as many digits as PostgreSQL's, and a zero divisor is an error.
#include "../time/spans.hpp"
#include "../functions.hpp"
#include "open_type.hpp"

#include "duckdb/common/vector_operations/binary_executor.hpp"

#include <cmath>

namespace lbx {

using namespace duckdb;

namespace {

struct Whole {
	template <class A, class B, class R>
	static R Operation(A left, B right) {
		if (right == 0) {
			FailDivision();
		}
		if (std::is_signed<A>::value && right == static_cast<B>(-1)) {
			if (left == std::numeric_limits<A>::min()) {
				FailRange(sizeof(A) == 8 ? "bigint" : sizeof(A) == 4 ? "integer" : "smallint");
			}
			return static_cast<R>(-left);
		}
		return static_cast<R>(left / right);
	}
};

struct Remainder {
	template <class A, class B, class R>
	static R Operation(A left, B right) {
		if (right == 0) {
			FailDivision();
		}
		return std::is_signed<A>::value && right == static_cast<B>(-1) ? R(0) : static_cast<R>(left % right);
	}
};

struct Float {
	template <class A, class B, class R>
	static R Operation(A left, B right) {
		if (right == 0 && !std::isnan(left)) {
			FailDivision();
		}
		R result = left / right;
		if (std::isinf(result) && !std::isinf(left)) {
			Fail(failures::OUT_OF_RANGE, "22003", "value out of range: overflow");
		}
		if (result == 0 && left != 0 && !std::isinf(right)) {
			Fail(failures::OUT_OF_RANGE, "22003", "value out of range: underflow");
		}
		return result;
	}
};

struct FloatRemainder {
	template <class A, class B, class R>
	static R Operation(A left, B right) {
		if (right == 0) {
			FailDivision();
		}
		return std::fmod(left, right);
	}
};

struct IntervalDivision {
	template <class A, class B, class R>
	static R Operation(A left, B right) {
		if (right == 0) {
			FailDivision();
		}
		return Scaled(left, 1, right);
	}
};

struct IntervalProduct {
	template <class A, class B, class R>
	static R Operation(A left, B right) {
		return Scaled(left, right);
	}
};

struct ProductInterval {
	template <class A, class B, class R>
	static R Operation(A left, B right) {
		return Scaled(right, left);
	}
};

template <class T, class OP>
void AddOf(Functions &functions, const char *name, const LogicalType &type) {
	ScalarFunction function(name, {type, type}, type, ScalarFunction::BinaryFunction<T, T, T, OP>);
	function.SetFallible();
	AddNumeric(functions, std::move(function), true);
}

template <class OP>
void AddWholes(Functions &functions, const char *name) {
	AddOf<int8_t, OP>(functions, name, LogicalType::TINYINT);
	AddOf<int16_t, OP>(functions, name, LogicalType::SMALLINT);
	AddOf<int32_t, OP>(functions, name, LogicalType::INTEGER);
	AddOf<int64_t, OP>(functions, name, LogicalType::BIGINT);
	AddOf<uint8_t, OP>(functions, name, LogicalType::UTINYINT);
	AddOf<uint16_t, OP>(functions, name, LogicalType::USMALLINT);
	AddOf<uint32_t, OP>(functions, name, LogicalType::UINTEGER);
	AddOf<uint64_t, OP>(functions, name, LogicalType::UBIGINT);
}

} // namespace

void AddDivision(Functions &functions) {
	AddWholes<Whole>(functions, "/");
	AddOf<float, Float>(functions, "/", LogicalType::FLOAT);
	AddOf<double, Float>(functions, "/", LogicalType::DOUBLE);
	functions.Add(ScalarFunction("/", {LogicalType::INTERVAL, LogicalType::DOUBLE}, LogicalType::INTERVAL,
	                             ScalarFunction::BinaryFunction<interval_t, double, interval_t, IntervalDivision>));
	functions.Replace(ScalarFunction("*", {LogicalType::INTERVAL, LogicalType::DOUBLE}, LogicalType::INTERVAL,
	                                 ScalarFunction::BinaryFunction<interval_t, double, interval_t, IntervalProduct>));
	functions.Replace(ScalarFunction("*", {LogicalType::DOUBLE, LogicalType::INTERVAL}, LogicalType::INTERVAL,
	                                 ScalarFunction::BinaryFunction<double, interval_t, interval_t, ProductInterval>));
	// The engine's own take a bigint, and refuse one beyond 32 bits.
	functions.Replace(ScalarFunction("*", {LogicalType::INTERVAL, INT8}, LogicalType::INTERVAL,
	                                 ScalarFunction::BinaryFunction<interval_t, int64_t, interval_t, IntervalProduct>));
	functions.Replace(ScalarFunction("*", {INT8, LogicalType::INTERVAL}, LogicalType::INTERVAL,
	                                 ScalarFunction::BinaryFunction<int64_t, interval_t, interval_t, ProductInterval>));
	for (auto name : {"%", "mod"}) {
		AddWholes<Remainder>(functions, name);
		AddOf<float, FloatRemainder>(functions, name, LogicalType::FLOAT);
		AddOf<double, FloatRemainder>(functions, name, LogicalType::DOUBLE);
	}
	for (auto &type : {LogicalType(LogicalTypeId::DECIMAL), LogicalType(LogicalType::HUGEINT)}) {
		for (auto name : {"/", "%", "mod", "div"}) {
			functions.Add(ScalarFunction(name, {type, type}, OpenType(), nullptr, BindOpenOperator));
		}
	}
}

} // namespace lbx
