#include "binding.hpp"

#include "duckdb/common/serializer/deserializer.hpp"
#include "duckdb/common/serializer/serializer.hpp"
#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/function/function_binder.hpp"
#include "duckdb/planner/expression/bound_cast_expression.hpp"
#include "duckdb/planner/expression/bound_constant_expression.hpp"
#include "duckdb/planner/expression/bound_function_expression.hpp"
#include "duckdb/planner/expression/bound_reference_expression.hpp"

namespace lbx {

using namespace duckdb;

std::optional<string> KnownText(ClientContext &context, const Expression &expression) {
	Value value;
	if (!expression.IsFoldable() || !ExpressionExecutor::TryEvaluateScalar(context, expression, value) || value.IsNull()) {
		return std::nullopt;
	}
	return value.ToString();
}

static Bound Call(ClientContext &context, const char *schema, const string &name, vector<Bound> children) {
	ErrorData error;
	auto call = FunctionBinder(context).BindScalarFunction(schema, name, std::move(children), error);
	if (!call) {
		error.Throw();
	}
	return call;
}

Bound EngineCall(ClientContext &context, const string &name, vector<Bound> children) {
	return Call(context, DEFAULT_SCHEMA, name, std::move(children));
}

Bound OwnCall(ClientContext &context, const string &name, vector<Bound> children) {
	return Call(context, "pg_catalog", name, std::move(children));
}

Bound CastTo(ClientContext &context, Bound expression, const LogicalType &type) {
	return BoundCastExpression::AddCastToType(context, std::move(expression), type);
}

Bound BoundText(const string &text) {
	return make_uniq<BoundConstantExpression>(Value(text));
}

ScalarFunction Planned(const string &name, idx_t count, function_bind_expression_t replace) {
	ScalarFunction function(name, vector<LogicalType>(count, LogicalType::ANY), LogicalType::ANY, nullptr);
	function.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	function.SetBindExpressionCallback(replace);
	return function;
}

ScalarFunction Marker(const char *name) {
	ScalarFunction marker(name, {LogicalType::ANY}, LogicalType::ANY, ScalarFunction::NopFunction);
	marker.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	marker.SetBindCallback([](ClientContext &, ScalarFunction &function, vector<Bound> &arguments) -> unique_ptr<FunctionData> {
		function.SetReturnType(arguments[0]->return_type);
		return nullptr;
	});
	return marker;
}

ScalarFunction PortableMarker(const char *name) {
	auto marker = Marker(name);
	marker.SetSerializeCallback([](Serializer &, const optional_ptr<FunctionData>, const ScalarFunction &) {});
	marker.SetDeserializeCallback([](Deserializer &reader, ScalarFunction &function) -> unique_ptr<FunctionData> {
		function.SetReturnType(reader.Get<const LogicalType &>());
		return nullptr;
	});
	return marker;
}

static thread_local idx_t stage_serializations = 0;

StageSerialization::StageSerialization() {
	stage_serializations++;
}

StageSerialization::~StageSerialization() {
	stage_serializations--;
}

ScalarFunction ReboundInStages(ScalarFunction function) {
	function.SetSerializeCallback(
		[](Serializer &writer, const optional_ptr<FunctionData> data, const ScalarFunction &own) {
			if (stage_serializations == 0) {
				throw NotImplementedException("the call is bound once");
			}
			auto given = dynamic_cast<const GivenTypes *>(data.get());
			writer.WriteProperty(100, "types", given ? given->types : own.arguments);
		});
	function.SetDeserializeCallback([](Deserializer &reader, ScalarFunction &own) -> unique_ptr<FunctionData> {
		vector<Bound> arguments;
		for (auto &type : reader.ReadProperty<vector<LogicalType>>(100, "types")) {
			arguments.push_back(make_uniq<BoundReferenceExpression>(type, arguments.size()));
		}
		// It has decided already, over arguments that had not been cast.
		own.SetBindExpressionCallback(nullptr);
		return own.GetBindCallback()(reader.Get<ClientContext &>(), own, arguments);
	});
	return function;
}

// Such a cast has no place in the text of its own.
Bound &Uncast(Bound &value) {
	auto cast = value->GetExpressionClass() == ExpressionClass::BOUND_CAST ? &value->Cast<BoundCastExpression>() : nullptr;
	return cast && cast->GetQueryLocation() == cast->child->GetQueryLocation() ? cast->child : value;
}

bool IsCallOf(const Expression &expression, const char *name) {
	return expression.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION && expression.Cast<BoundFunctionExpression>().function.name == name;
}

} // namespace lbx
