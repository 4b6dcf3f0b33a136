// median, quantile_cont and quantile_disc. The kernels find the two values that decide; the arithmetic on them is
// DuckDB's, to the last bit.
#include "kernel_plan.hpp"

#include "duckdb/common/serializer/binary_deserializer.hpp"
#include "duckdb/common/serializer/binary_serializer.hpp"
#include "duckdb/common/serializer/memory_stream.hpp"

namespace lbx {
using namespace duckdb;

bool ReadQuantile(const BoundAggregateExpression &call, lbx_kernel_quantile &quantile) {
	auto &function = call.function;
	quantile = {};
	quantile.is_discrete = function.name == "quantile_disc" || function.name == "quantile";
	bool is_quantile = quantile.is_discrete || function.name == "quantile_cont" || function.name == "median";
	if (!is_quantile || call.children.size() != 1 || !call.bind_info || !function.serialize) {
		return false;
	}
	const LogicalType &input = call.children[0]->return_type, &result = call.return_type;
	bool is_narrow = (KindOf(input) == LBX_VALUE_INTEGER && EqualsByBytes(input)) || KindOf(input) == LBX_VALUE_REAL;
	bool interpolates =
		result.id() == LogicalTypeId::DOUBLE || (result.id() == LogicalTypeId::DECIMAL && result == input);
	if (!is_narrow || !(quantile.is_discrete ? result == input : interpolates && input.IsNumeric())) {
		return false;
	}
	// The class that holds the fractions is private to DuckDB, but its serialized form is stable.
	MemoryStream stream(Allocator::DefaultAllocator());
	BinarySerializer writer(stream);
	writer.Begin();
	function.serialize(writer, call.bind_info.get(), function);
	writer.End();
	stream.Rewind();
	BinaryDeserializer reader(stream);
	reader.Begin();
	auto fractions = reader.ReadProperty<vector<Value>>(100, "quantiles");
	reader.ReadProperty<vector<idx_t>>(101, "order");
	quantile.is_descending = reader.ReadProperty<bool>(102, "desc");
	if (fractions.size() != 1 || fractions[0].IsNull() || fractions[0].type().InternalType() == PhysicalType::INT128) {
		return false;
	}
	auto &fraction = fractions[0];
	quantile.fraction = fraction.GetValue<double>();
	if (fraction.type().id() == LogicalTypeId::DECIMAL) {
		quantile.numerator = Hugeint::Cast<int64_t>(IntegralValue::Get(fraction));
		quantile.denominator = Hugeint::Cast<int64_t>(Hugeint::POWERS_OF_TEN[DecimalType::GetScale(fraction.type())]);
	}
	return quantile.fraction >= 0 && quantile.fraction <= 1;
}

template <class T>
static void InterpolateAs(Vector &low, Vector &high, const double *weights, idx_t count, Vector &result) {
	auto lows = FlatVector::GetData<T>(low), highs = FlatVector::GetData<T>(high);
	auto results = FlatVector::GetData<T>(result);
	for (idx_t i = 0; i < count; i++) {
		if (weights[i] == 0) {
			results[i] = lows[i];
		} else if constexpr (std::is_floating_point_v<T>) {
#pragma clang fp contract(off)
			results[i] = lows[i] * (1.0 - weights[i]) + highs[i] * weights[i];
		} else {
			// As in DuckDB only the step is a double, and is truncated by itself.
			results[i] = T(lows[i] + int64_t(double(int64_t(highs[i]) - lows[i]) * weights[i]));
		}
	}
}

static void Interpolate(Vector &low, Vector &high, const double *weights, idx_t count, Vector &result) {
	switch (result.GetType().InternalType()) {
	case PhysicalType::BOOL:
	case PhysicalType::INT8:
		return InterpolateAs<int8_t>(low, high, weights, count, result);
	case PhysicalType::INT16:
		return InterpolateAs<int16_t>(low, high, weights, count, result);
	case PhysicalType::INT32:
		return InterpolateAs<int32_t>(low, high, weights, count, result);
	case PhysicalType::INT64:
		return InterpolateAs<int64_t>(low, high, weights, count, result);
	case PhysicalType::FLOAT:
		return InterpolateAs<float>(low, high, weights, count, result);
	default:
		return InterpolateAs<double>(low, high, weights, count, result);
	}
}

void WriteQuantiles(ClientContext &context, const lbx_kernel_result &column, idx_t count, const LogicalType &input,
                    Vector &result) {
	for (idx_t start = 0; start < count; start += STANDARD_VECTOR_SIZE) {
		auto size = MinValue<idx_t>(STANDARD_VECTOR_SIZE, count - start);
		Vector low(result.GetType(), size), high(result.GetType(), size), part(result.GetType(), size);
		for (auto neighbour : {&low, &high}) {
			Vector read(input, size);
			WriteValues({column.values + start, column.nulls + start}, size, neighbour == &high, read);
			VectorOperations::Cast(context, read, *neighbour, size);
			neighbour->Flatten(size);
		}
		Interpolate(low, high, column.extras + start, size, part);
		FlatVector::SetValidity(part, FlatVector::Validity(low));
		VectorOperations::Copy(part, result, size, 0, start);
	}
}

} // namespace lbx
