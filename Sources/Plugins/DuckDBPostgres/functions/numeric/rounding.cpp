// Functions of numbers whose result has other digits, another type or other limits in PostgreSQL than the engine's: round, trunc, sign, power, exp, shifts,
// and series of fractions.
#include "open_type.hpp"
#include "../rows.hpp"

#include "duckdb/catalog/catalog.hpp"
#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"

#include <cmath>

namespace lbx {

using namespace duckdb;

// The engine rounds a decimal to a constant number of places that it has; PostgreSQL adds zeros, too.
template <bool IS_CUT>
static Bound BindPlaces(FunctionBindExpressionInput &input) {
	auto &value = input.children[0];
	auto places = KnownText(input.context, *input.children[1]);
	if (value->return_type.id() != LogicalTypeId::DECIMAL || !places || std::stoi(*places) < 0 || std::stoi(*places) > ScaleOf(value->return_type)) {
		value = CastTo(input.context, std::move(value), OpenType());
	}
	return EngineCall(input.context, IS_CUT ? "trunc" : "round", std::move(input.children));
}

static void AddExact(Functions &functions, const char *name, vector<LogicalType> arguments, function_bind_expression_t replace) {
	ScalarFunction function(name, std::move(arguments), OpenType(), nullptr);
	function.SetBindCallback([](ClientContext &, ScalarFunction &function, vector<Bound> &) -> unique_ptr<FunctionData> {
		function.arguments[0] = LogicalType::ANY;
		return nullptr;
	});
	function.SetBindExpressionCallback(replace);
	functions.Replace(function);
}

static double Bounded(double result, bool may_be_infinite, bool may_be_zero) {
	if ((std::isinf(result) && !may_be_infinite) || (result == 0 && !may_be_zero)) {
		Fail(failures::OUT_OF_RANGE, "22003", result == 0 ? "value out of range: underflow" : "value out of range: overflow");
	}
	return result;
}

static double FloatPower(const Row &row) {
	auto base = row.Get<double>(0);
	auto exponent = row.Get<double>(1);
	if (base == 0 && exponent < 0) {
		Fail(failures::OUT_OF_RANGE, "2201F", "zero raised to a negative power is undefined");
	}
	if (base < 0 && std::floor(exponent) < exponent) {
		Fail(failures::OUT_OF_RANGE, "2201F", "a negative number raised to a non-integer power yields a complex result");
	}
	bool has_infinity = std::isinf(base) || std::isinf(exponent);
	return Bounded(std::pow(base, exponent), has_infinity, has_infinity || base == 0);
}

// Bits that are shifted out are gone, and distances wrap at the width of the processor's word.
template <class T>
static void AddShifts(Functions &functions, const LogicalType &type) {
	static constexpr int MASK = sizeof(T) == 8 ? 63 : 31;
	functions.Replace(Each("<<", {type, type}, type, [](const Row &row) { return static_cast<T>(static_cast<uint64_t>(row.Get<T>(0)) << (row.Get<T>(1) & MASK)); }));
	functions.Replace(Each(">>", {type, type}, type, [](const Row &row) { return static_cast<T>(row.Get<T>(0) >> (row.Get<T>(1) & MASK)); }));
}

static Value Steps(const Row &row) {
	// The list is made whole, outside of the engine's memory limit.
	static constexpr idx_t BYTES_MAX = 128 << 20;
	static constexpr idx_t BYTES_A_VALUE = 128;
	auto next = Stored(row.Get<string_t>(0));
	auto last = Stored(row.Get<string_t>(1));
	auto step = row.Count() > 2 ? Stored(row.Get<string_t>(2)) : OpenNumeric::Whole(1);
	if (!next.IsFinite() || !last.IsFinite() || !step.IsFinite() || step.IsZero()) {
		Fail(failures::INVALID_OPTION, "22023", step.IsZero() ? "step size cannot equal zero" : "the bounds and the step of a series must be finite");
	}
	vector<Value> values;
	auto type = OpenType();
	for (idx_t bytes = 0; OpenNumeric::Compare(next, last) * step.Sign() <= 0; next = next + step) {
		auto text = next.Text();
		if ((bytes += text.size() + BYTES_A_VALUE) > BYTES_MAX) {
			Fail(failures::OUT_OF_RANGE, "54000", "the series of numerics is too long\nCount in integers, and multiply by the step.");
		}
		values.push_back(Value::BLOB_RAW(text));
		values.back().Reinterpret(type);
	}
	return Value::LIST(type, std::move(values));
}

// The engine puts a NULL without a type for a call with a constant NULL, unless the function wants to see NULLs.
static void KeepTypesOfNulls(ClientContext &context) {
	for (auto name : {"abs", "@", "round", "trunc", "ceil", "ceiling", "floor", "-", "+"}) {
		for (auto &function : Catalog::GetEntry<ScalarFunctionCatalogEntry>(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, name).functions.functions) {
			if (function.arguments.size() == 1 && function.arguments[0].id() == LogicalTypeId::DECIMAL) {
				function.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
			}
		}
	}
}

void AddRounding(ClientContext &context, Functions &functions) {
	KeepTypesOfNulls(context);
	for (auto type : {LogicalTypeId::DECIMAL, LogicalTypeId::SMALLINT, LogicalTypeId::INTEGER, LogicalTypeId::BIGINT, LogicalTypeId::HUGEINT}) {
		AddExact(functions, "round", {type, INT4}, BindPlaces<false>);
		AddExact(functions, "trunc", {type, INT4}, BindPlaces<true>);
	}
	AddExact(functions, "sign", {LogicalTypeId::DECIMAL}, [](FunctionBindExpressionInput &input) {
		return CastTo(input.context, EngineCall(input.context, "sign", std::move(input.children)), LogicalType::DECIMAL(1, 0));
	});
	const LogicalType real = LogicalType::DOUBLE;
	functions.Replace(Each("sign", {real}, real, [](const Row &row) { return static_cast<double>((row.Get<double>(0) > 0) - (row.Get<double>(0) < 0)); }));
	for (auto name : {"power", "pow", "^"}) {
		functions.Replace(Each(name, {real, real}, real, FloatPower));
	}
	functions.Replace(Each("exp", {real}, real, [](const Row &row) {
		auto value = row.Get<double>(0);
		return Bounded(std::exp(value), std::isinf(value), std::isinf(value));
	}));
	AddShifts<int16_t>(functions, LogicalType::SMALLINT);
	AddShifts<int32_t>(functions, INT4);
	AddShifts<int64_t>(functions, INT8);
	for (idx_t count : {2, 3}) {
		functions.Add(Each("lbx_open_series", vector<LogicalType>(count, OpenType()), LogicalType::LIST(OpenType()), Steps));
	}
}

} // namespace lbx
