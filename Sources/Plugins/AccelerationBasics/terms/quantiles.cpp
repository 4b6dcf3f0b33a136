// median, quantile_cont and quantile_disc. The kernels find the two values that decide; the arithmetic on them is
// DuckDB's, to the last bit.
#include "Plugins/DuckDBPostgres/functions/time/spans.hpp"
#include "kernel_plan.hpp"

#include "duckdb/common/serializer/binary_deserializer.hpp"
#include "duckdb/common/serializer/binary_serializer.hpp"
#include "duckdb/common/serializer/memory_stream.hpp"

namespace lbx {
using namespace duckdb;

// Each fraction reads the rows by itself, where DuckDB gathers them once for all.
static constexpr idx_t FRACTIONS_MAX = 8;

vector<lbx_kernel_quantile> ReadQuantiles(const BoundAggregateExpression &call) {
	auto &function = call.function;
	lbx_kernel_quantile common{};
	common.is_discrete = function.name == "quantile_disc" || function.name == "quantile";
	bool is_quantile = common.is_discrete || function.name == "quantile_cont" || function.name == "median";
	if (!is_quantile || call.children.size() != 1 || !call.bind_info || !function.serialize) {
		return {};
	}
	bool is_list = call.return_type.id() == LogicalTypeId::LIST;
	const LogicalType &input = call.children[0]->return_type,
					  &result = is_list ? ListType::GetChildType(call.return_type) : call.return_type;
	bool is_narrow = (KindOf(input) == LBX_VALUE_INTEGER && EqualsByBytes(input)) || KindOf(input) == LBX_VALUE_REAL;
	bool interpolates =
		result.id() == LogicalTypeId::DOUBLE || (result.id() == LogicalTypeId::DECIMAL && result == input);
	if (!is_narrow || !(common.is_discrete ? result == input : interpolates && input.IsNumeric())) {
		return {};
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
	common.is_descending = reader.ReadProperty<bool>(102, "desc");
	vector<lbx_kernel_quantile> quantiles;
	for (auto &fraction : fractions) {
		if (fractions.size() > FRACTIONS_MAX || fraction.IsNull() ||
		    fraction.type().InternalType() == PhysicalType::INT128) {
			return {};
		}
		auto &quantile = quantiles.emplace_back(common);
		quantile.fraction = fraction.GetValue<double>();
		if (fraction.type().id() == LogicalTypeId::DECIMAL) {
			auto unit = Hugeint::POWERS_OF_TEN[DecimalType::GetScale(fraction.type())];
			quantile.numerator = Hugeint::Cast<int64_t>(IntegralValue::Get(fraction));
			quantile.denominator = Hugeint::Cast<int64_t>(unit);
		}
		if (!(quantile.fraction >= 0 && quantile.fraction <= 1)) {
			return {};
		}
	}
	return quantiles;
}

template <class T>
static void InterpolateAs(Vector &low, Vector &high, const double *weights, idx_t count, Vector &result) {
	auto values = [](Vector &own) { return reinterpret_cast<T *>(FlatVector::GetData(own)); };
	auto lows = values(low), highs = values(high), results = values(result);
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
	switch (SignedForm(result.GetType())) {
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

std::optional<lbx_kernel_quantile> ReadIntervalQuantile(const BoundAggregateExpression &call) {
	bool is_percentile = call.function.name == "quantile_cont" && call.return_type == LogicalType::INTERVAL &&
	                     call.children.size() == 2 && !call.IsDistinct() && !call.order_bys;
	auto given = is_percentile ? ConstantOf(*call.children[1]) : nullptr;
	if (!given || given->IsNull() || !(std::abs(given->GetValue<double>()) <= 1)) {
		return {};
	}
	lbx_kernel_quantile quantile{};
	quantile.fraction = std::abs(given->GetValue<double>());
	quantile.is_descending = std::signbit(given->GetValue<double>());
	return quantile;
}

void WriteIntervalQuantiles(const lbx_kernel_result &column, idx_t count, bool has_days, Vector &result) {
	for (idx_t row = 0; row < count; row++) {
		if (column.nulls[row]) {
			FlatVector::SetNull(result, row, true);
			continue;
		}
		auto &values = column.values[row];
		FlatVector::GetData<interval_t>(result)[row] = IntervalBetween(
			IntervalOfSpan(values.low, has_days), IntervalOfSpan(values.high, has_days), column.extras[row]);
	}
}

} // namespace lbx
