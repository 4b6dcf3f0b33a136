// x[i] by the type of x: an element of an array, a part of a jsonb, a value of a map.
#include "binding.hpp"
#include "hstore.hpp"

#include "duckdb/planner/expression/bound_constant_expression.hpp"

namespace lbx {

using namespace duckdb;

static bool IsKnownFrom1(const Expression &index) {
	return index.GetExpressionClass() == ExpressionClass::BOUND_CONSTANT && index.return_type.IsIntegral() && !index.Cast<BoundConstantExpression>().value.IsNull() &&
	       index.Cast<BoundConstantExpression>().value.GetValue<int64_t>() >= 1;
}

static Bound BindPart(FunctionBindExpressionInput &input) {
	auto &index = input.children[1];
	auto &type = input.children[0]->return_type;
	if (type == JsonbType() || type.IsJSONType()) {
		auto step = CastTo(input.context, std::move(index), TEXT);
		return OwnCall(input.context, type.IsJSONType() ? "lbx_json_part" : "lbx_jsonb_part", Arguments(std::move(input.children[0]), std::move(step)));
	}
	if (type == HstoreType()) {
		return OwnCall(input.context, "`->", Arguments(std::move(input.children[0]), CastTo(input.context, std::move(index), TEXT)));
	}
	if (type.id() == LogicalTypeId::MAP || type.id() == LogicalTypeId::VARIANT) {
		return EngineCall(input.context, type.id() == LogicalTypeId::MAP ? "map_extract_value" : "variant_extract", std::move(input.children));
	}
	// The engine counts negative ones from the end. int2vector and oidvector, which have names, count from 0.
	if (type.id() == LogicalTypeId::LIST && !type.HasAlias() && !IsKnownFrom1(*index)) {
		auto zero = make_uniq<BoundConstantExpression>(Value::BIGINT(0));
		index = EngineCall(input.context, "greatest", Arguments(CastTo(input.context, std::move(index), INT8), Bound(std::move(zero))));
	}
	return EngineCall(input.context, "array_extract", std::move(input.children));
}

void AddSubscripts(Functions &functions) {
	ScalarFunction part("lbx_part", {LogicalType::ANY, LogicalType::ANY}, LogicalType::ANY, nullptr);
	part.SetBindCallback([](ClientContext &, ScalarFunction &function, vector<Bound> &arguments) -> unique_ptr<FunctionData> {
		if (arguments[0]->return_type.id() == LogicalTypeId::UNKNOWN) {
			throw ParameterNotResolvedException();
		}
		for (idx_t i = 0; i < arguments.size(); i++) {
			bool is_open = arguments[i]->return_type.id() == LogicalTypeId::UNKNOWN;
			function.arguments[i] = is_open ? INT8 : arguments[i]->return_type;
		}
		function.SetReturnType(arguments[0]->return_type);
		return nullptr;
	});
	part.SetBindExpressionCallback(BindPart);
	functions.Add(part);
}

} // namespace lbx
