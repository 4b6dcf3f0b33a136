#include "../binding.hpp"
#include "../../dialect.hpp"
#include "open_type.hpp"
#include "../rows.hpp"

#include "duckdb/common/vector_operations/unary_executor.hpp"
#include "duckdb/execution/expression_executor.hpp"

#include <cmath>

namespace lbx {

using namespace duckdb;

namespace {

// Halves to the even neighbour, as the processor rounds.
struct Nearest {
	template <class A, class R>
	static R Operation(A value) {
		return std::nearbyint(value);
	}
};

} // namespace

// CAST(x AS numeric): whole and decimal numbers keep their fixed size, all else may have any number of digits.
static unique_ptr<FunctionData> BindNumeric(ClientContext &context, ScalarFunction &function, vector<unique_ptr<Expression>> &arguments) {
	auto &given = arguments[0]->return_type;
	LogicalType type = OpenType();
	if (given.IsNumeric() && !given.IsFloating() && !DialectState::Of(context)->Reading().widens) {
		type = given.IsIntegral() ? LogicalType::DECIMAL(NUMERIC_DIGITS, 0) : given;
	}
	function.arguments[0] = type;
	function.SetReturnType(type);
	return nullptr;
}

void AddNumbers(Functions &functions) {
	// Plans are shared by sessions, so the number is looked up when the statement runs.
	ScalarFunction session("lbx_session", {}, LogicalType::INTEGER, [](DataChunk &, ExpressionState &state, Vector &result) {
		result.SetVectorType(VectorType::CONSTANT_VECTOR);
		ConstantVector::GetData<int32_t>(result)[0] = ConnectionState::Of(state.GetContext())->session;
	});
	session.SetStability(FunctionStability::VOLATILE);
	functions.Add(session);
	ScalarFunction numeric("lbx_numeric", {LogicalType::ANY}, LogicalTypeId::DECIMAL, ScalarFunction::NopFunction, BindNumeric);
	// NULL has the type, too, which PREPARE asks for.
	numeric.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	functions.Add(ReboundInStages(numeric));
	auto inexact = Planned("lbx_inexact", 1, [](FunctionBindExpressionInput &input) {
		auto type = input.children[0]->return_type;
		return CastTo(input.context, std::move(input.children[0]), type.IsNumeric() || IsOpen(type) ? LogicalType(LogicalType::DOUBLE) : type);
	});
	functions.Add(inexact);
	// An exact number in a type that holds it, and whose cast to real rounds once.
	functions.Add(Planned("lbx_before_real", 1, [](FunctionBindExpressionInput &input) {
		auto type = input.children[0]->return_type;
		if (type.IsNumeric() && !type.IsFloating()) {
			bool is_small = type.IsIntegral() && GetTypeIdSize(type.InternalType()) <= sizeof(int32_t);
			type = is_small ? LogicalType(LogicalType::DOUBLE) : OpenType();
		}
		return type.id() == LogicalTypeId::UNKNOWN ? std::move(input.children[0])
		                                           : CastTo(input.context, std::move(input.children[0]), type);
	}));
	functions.Macro("\"|/\"(x) AS sqrt(x)");
	functions.Macro("\"||/\"(x) AS cbrt(x)");
	functions.Macro("\"`~\"(a, b) AS xor(a, b)");
	functions.Macro("factorial(n) AS system.main.factorial(n::INTEGER)");
	functions.Macro("width_bucket(x, low, high, n) AS CASE WHEN num_nulls(x, low, high) > 0 THEN NULL WHEN n <= 0 THEN error('LBX-1009/2201G: count must be greater than "
	                "zero')::INTEGER WHEN low = high THEN error('LBX-1009/2201G: lower bound cannot equal upper bound')::INTEGER "
	                "WHEN low < high THEN CASE WHEN x < low THEN 0 WHEN x >= high THEN n + 1 ELSE floor((x - low) * n / (high - low))::INTEGER + 1 END "
	                "ELSE CASE WHEN x > low THEN 0 WHEN x <= high THEN n + 1 ELSE floor((low - x) * n / (low - high))::INTEGER + 1 END END, "
	                "(x, bounds) AS CASE WHEN x IS NOT NULL THEN len(list_filter(bounds, lambda b: b <= x))::INTEGER END");
	for (auto name : {"scale", "min_scale", "trim_scale"}) {
		functions.Macro(string(name) + "(x) AS lbx_open_" + name + "(x::open_numeric)");
	}
	for (auto type : {"int2", "int4", "int8", "float4", "float8", "bool", "inet", "cidr", "regclass", "regtype", "tsquery", "tsvector", "timestamptz", "timetz"}) {
		functions.Macro("\"" + string(type) + "\"(x) AS x::" + type);
	}
	for (bool wants_null : {true, false}) {
		auto count = EachWithNull(wants_null ? "num_nulls" : "num_nonnulls", {LogicalType::ANY}, LogicalType::INTEGER, [wants_null](const Row &row) {
			int32_t found = 0;
			for (idx_t i = 0; i < row.Count(); i++) {
				found += row.IsNull(i) == wants_null;
			}
			return found;
		});
		count.varargs = LogicalType::ANY;
		functions.Add(count);
	}
	functions.Replace(ScalarFunction("round", {LogicalType::DOUBLE}, LogicalType::DOUBLE,
	                                 ScalarFunction::UnaryFunction<double, double, Nearest>));
}

} // namespace lbx
