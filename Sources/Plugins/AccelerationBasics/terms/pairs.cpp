#include "pairs.hpp"
#include "../plan/numbering.hpp"

#include "duckdb/common/vector_operations/binary_executor.hpp"
#include "duckdb/common/vector_operations/unary_executor.hpp"

#include <charconv>
#include <cmath>

namespace lbx {
using namespace duckdb;

namespace {

// Rollups on disk name the first.
constexpr const char *PAIR_FUNCTION = "lbx_pair", *PAIR_ORDER = "lbx_pair_order", *PAIR_VALUE = "lbx_pair_value";
constexpr idx_t ORDER_DIGITS = 16;
constexpr uint64_t SIGN_BIT = uint64_t(1) << 63;

bool FitsWord(const LogicalType &type) {
	return (KindOf(type) == LBX_VALUE_INTEGER || KindOf(type) == LBX_VALUE_REAL) && IsMeasureType(type) &&
	       type.id() != LogicalTypeId::ENUM;
}

// Turns a double's bits into an integer of the same order, and back.
int64_t FlipNegative(int64_t bits) {
	return bits ^ (bits >> 63 & INT64_MAX);
}

// Integers of the same order as the values, in which NaN is the greatest.
Vector AsWords(Vector &values, idx_t count) {
	Vector words(LogicalType::BIGINT, count);
	auto of_real = [](double value) {
		return std::isnan(value) ? INT64_MAX : FlipNegative(Load<int64_t>(const_data_ptr_cast(&value)));
	};
	if (values.GetType().InternalType() == PhysicalType::DOUBLE) {
		UnaryExecutor::Execute<double, int64_t>(values, words, count, of_real);
	} else if (values.GetType().InternalType() == PhysicalType::FLOAT) {
		UnaryExecutor::Execute<float, int64_t>(values, words, count, of_real);
	} else {
		Integers integers(values, count);
		auto data = FlatVector::GetData<int64_t>(words);
		for (idx_t row = 0; row < count; row++) {
			data[row] = integers[row];
			if (integers.IsNull(row)) {
				FlatVector::Validity(words).SetInvalid(row);
			}
		}
	}
	return words;
}

// The inverse, for the word that `word_of` takes from each pair.
template <class PAIR, class Word>
void WriteWords(Vector &pairs, idx_t count, Vector &result, const Word &word_of) {
	auto write = [&](auto sample) {
		using T = decltype(sample);
		UnaryExecutor::Execute<PAIR, T>(pairs, result, count, [&](PAIR pair) {
			int64_t word = word_of(pair), bits = FlipNegative(word);
			return std::is_floating_point_v<T> ? T(Load<double>(const_data_ptr_cast(&bits))) : T(word);
		});
	};
	switch (result.GetType().InternalType()) {
	case PhysicalType::DOUBLE:
		return write(double());
	case PhysicalType::FLOAT:
		return write(float());
	case PhysicalType::INT64:
		return write(int64_t());
	case PhysicalType::INT32:
		return write(int32_t());
	case PhysicalType::INT16:
		return write(int16_t());
	default:
		return write(int8_t());
	}
}

void RunPair(DataChunk &input, ExpressionState &, Vector &result) {
	auto count = input.size();
	auto orders = AsWords(input.data[0], count);
	if (result.GetType().id() == LogicalTypeId::HUGEINT) {
		auto values = AsWords(input.data[1], count);
		BinaryExecutor::Execute<int64_t, int64_t, hugeint_t>(
			orders, values, result, count, [](int64_t order, int64_t value) { return hugeint_t(order, value); });
	} else {
		BinaryExecutor::Execute<int64_t, string_t, string_t>(
			orders, input.data[1], result, count, [&](int64_t order, string_t value) {
				auto pair = StringVector::EmptyString(result, ORDER_DIGITS + value.GetSize());
				auto bytes = pair.GetDataWriteable();
				for (idx_t digit = 0; digit < ORDER_DIGITS; digit++) {
					bytes[digit] = "0123456789abcdef"[(uint64_t(order) ^ SIGN_BIT) >> (60 - 4 * digit) & 15];
				}
				memcpy(bytes + ORDER_DIGITS, value.GetData(), value.GetSize());
				pair.Finalize();
				return pair;
			});
	}
	if (input.AllConstant()) {
		result.SetVectorType(VectorType::CONSTANT_VECTOR);
	}
}

void RunOrderOfPair(DataChunk &input, ExpressionState &, Vector &result) {
	auto &pairs = input.data[0];
	if (pairs.GetType().id() == LogicalTypeId::HUGEINT) {
		return WriteWords<hugeint_t>(pairs, input.size(), result, [](hugeint_t pair) { return pair.upper; });
	}
	WriteWords<string_t>(pairs, input.size(), result, [](string_t pair) {
		uint64_t order = 0;
		std::from_chars(pair.GetData(), pair.GetData() + MinValue<idx_t>(ORDER_DIGITS, pair.GetSize()), order, 16);
		return int64_t(order ^ SIGN_BIT);
	});
}

void RunValueOfPair(DataChunk &input, ExpressionState &, Vector &result) {
	auto &pairs = input.data[0];
	if (pairs.GetType().id() == LogicalTypeId::HUGEINT) {
		return WriteWords<hugeint_t>(pairs, input.size(), result, [](hugeint_t pair) { return int64_t(pair.lower); });
	}
	UnaryExecutor::Execute<string_t, string_t>(pairs, result, input.size(), [&](string_t pair) {
		auto start = MinValue<idx_t>(ORDER_DIGITS, pair.GetSize());
		return StringVector::AddStringOrBlob(result, pair.GetData() + start, pair.GetSize() - start);
	});
}

// No statement can call it, since it would make values that their type does not have. Copies of plans find it by name.
ScalarFunction PartFunction(const char *name, const LogicalType &pair, const LogicalType &type) {
	ScalarFunction function(name, {pair}, type, string(name) == PAIR_ORDER ? RunOrderOfPair : RunValueOfPair);
	function.bind = [](ClientContext &, ScalarFunction &own, vector<Bound> &) -> unique_ptr<FunctionData> {
		throw BinderException("%s is part of plans and cannot be called", own.name);
	};
	function.serialize = [](Serializer &, const optional_ptr<FunctionData>, const ScalarFunction &) {};
	function.deserialize = [](Deserializer &, ScalarFunction &) -> unique_ptr<FunctionData> { return nullptr; };
	return function;
}

Bound PartOfPair(const char *name, Bound pair, const LogicalType &type) {
	auto function = PartFunction(name, pair->return_type, type);
	return make_uniq<BoundFunctionExpression>(type, std::move(function), Arguments(std::move(pair)), nullptr);
}

} // namespace

std::optional<lbx_role> ExtremeOfArgument(const BoundAggregateExpression &call) {
	auto &name = call.function.name;
	if (call.children.size() != 2) {
		return {};
	}
	if (name == "arg_min" || name == "argmin" || name == "min_by") {
		return LBX_MIN;
	}
	return name == "arg_max" || name == "argmax" || name == "max_by" ? std::optional(LBX_MAX) : std::nullopt;
}

bool CanPair(const LogicalType &order, const LogicalType &value) {
	return FitsWord(order) && (FitsWord(value) || value.id() == LogicalTypeId::VARCHAR);
}

Bound MakePair(ClientContext &context, Bound order, Bound value) {
	return EngineCall(context, PAIR_FUNCTION, Arguments(std::move(order), std::move(value)));
}

Bound OrderOfPair(Bound pair, const LogicalType &type) {
	return PartOfPair(PAIR_ORDER, std::move(pair), type);
}

Bound ValueOfPair(Bound pair, const LogicalType &type) {
	return PartOfPair(PAIR_VALUE, std::move(pair), type);
}

bool IsValueOfPair(const Expression &expression) {
	return FunctionName(expression) == PAIR_VALUE;
}

vector<ScalarFunction> PairFunctions() {
	ScalarFunction pair(PAIR_FUNCTION, {LogicalType::ANY, LogicalType::ANY}, LogicalType::ANY, RunPair);
	pair.bind = [](ClientContext &, ScalarFunction &own, vector<Bound> &arguments) -> unique_ptr<FunctionData> {
		if (!CanPair(arguments[0]->return_type, arguments[1]->return_type)) {
			throw BinderException("%s is part of plans, and does not take these types", PAIR_FUNCTION);
		}
		own.SetReturnType(FitsWord(arguments[1]->return_type) ? LogicalType::HUGEINT : LogicalType::VARCHAR);
		return nullptr;
	};
	return {pair, PartFunction(PAIR_ORDER, LogicalType::ANY, LogicalType::ANY),
	        PartFunction(PAIR_VALUE, LogicalType::ANY, LogicalType::ANY)};
}

} // namespace lbx
