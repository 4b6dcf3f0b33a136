// x[i] by the type of x: an element of an array, a part of a jsonb, a value of a map. And slices.
#include "../binding.hpp"
#include "hstore.hpp"
#include "points.hpp"
#include "../rows.hpp"
#include "../../rewrites/shapes.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/parser/expression/list.hpp"
#include "duckdb/planner/expression/bound_constant_expression.hpp"

namespace lbx {

using namespace duckdb;

static bool IsKnownFrom1(const Expression &index) {
	return index.GetExpressionClass() == ExpressionClass::BOUND_CONSTANT && index.return_type.IsIntegral() && !index.Cast<BoundConstantExpression>().value.IsNull() &&
	       index.Cast<BoundConstantExpression>().value.GetValue<int64_t>() >= 1;
}

template <bool COUNTS_FROM_END>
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
	if (!COUNTS_FROM_END && type.id() == LogicalTypeId::LIST && !type.HasAlias() && !IsKnownFrom1(*index)) {
		auto zero = make_uniq<BoundConstantExpression>(Value::BIGINT(0));
		index = EngineCall(input.context, "greatest", Arguments(CastTo(input.context, std::move(index), INT8), Bound(std::move(zero))));
	}
	// Mirrors that were created before they kept the type have their points as text.
	if (!COUNTS_FROM_END && type == TEXT) {
		input.children[0] = RefusingPoints(input.context, std::move(input.children[0]));
	}
	return EngineCall(input.context, "array_extract", std::move(input.children));
}

// A third bound is a step, which only the engine has.
static vector<Tree> *PartsOfSlice(ParsedExpression &expression) {
	auto parts = expression.GetExpressionType() == ExpressionType::ARRAY_SLICE ? &expression.Cast<OperatorExpression>().children : nullptr;
	return parts && parts->size() == 3 ? parts : nullptr;
}

// The parser writes an empty list for one that is left out.
static Tree SliceBound(Tree bound, int64_t otherwise) {
	if (bound->GetExpressionClass() == ExpressionClass::CONSTANT && bound->Cast<ConstantExpression>().value.type().id() == LogicalTypeId::LIST) {
		return make_uniq<ConstantExpression>(Value::BIGINT(otherwise));
	}
	return make_uniq<CastExpression>(INT8, std::move(bound));
}

void ShapeSlices(Tree &expression) {
	auto alias = expression->GetAlias();
	vector<Tree> arguments;
	while (auto parts = PartsOfSlice(*expression)) {
		arguments.push_back(SliceBound(std::move((*parts)[2]), NumericLimits<int32_t>::Maximum()));
		arguments.push_back(SliceBound(std::move((*parts)[1]), 1));
		expression = Tree(std::move((*parts)[0]));
	}
	if (!arguments.empty()) {
		arguments.push_back(std::move(expression));
		std::reverse(arguments.begin(), arguments.end());
		expression = make_uniq<FunctionExpression>("lbx_slice", std::move(arguments));
		expression->SetAlias(alias);
	}
}

// By the bounds from column `first` on. With no element in one dimension there is none at all.
static Value Sliced(const Value &array, const Row &bounds, idx_t first) {
	if (first == bounds.Count() || array.IsNull() || array.type().id() != LogicalTypeId::LIST) {
		return array;
	}
	auto &all = ListValue::GetChildren(array);
	vector<Value> kept;
	for (auto place = std::max<int64_t>(bounds.Get<int64_t>(first), 1); place <= std::min<int64_t>(bounds.Get<int64_t>(first + 1), all.size()); place++) {
		auto item = Sliced(all[place - 1], bounds, first + 2);
		if (item.IsNull() || item.type().id() != LogicalTypeId::LIST || !ListValue::GetChildren(item).empty()) {
			kept.push_back(std::move(item));
		}
	}
	return Value::LIST(ListType::GetChildType(array.type()), std::move(kept));
}

// Of one dimension it is the engine's own, one slice after the other. Texts have its meaning, too.
static Bound BindSlice(FunctionBindExpressionInput &input) {
	auto type = input.children[0]->return_type;
	bool is_array = type.id() == LogicalTypeId::LIST && !type.HasAlias();
	if (is_array && input.children.size() > 3 && ListType::GetChildType(type).id() == LogicalTypeId::LIST) {
		return nullptr;
	}
	auto bound = [&](idx_t place) {
		auto &given = input.children[place];
		return is_array ? OwnCall(input.context, "lbx_not_negative", Arguments(std::move(given))) : std::move(given);
	};
	auto array = std::move(input.children[0]);
	for (idx_t place = 1; place + 1 < input.children.size(); place += 2) {
		array = EngineCall(input.context, "array_slice", Arguments(std::move(array), bound(place), bound(place + 1)));
	}
	return array;
}

// (array, n): with more subscripts than it has dimensions, an array has no element.
static Bound BindOfDimensions(FunctionBindExpressionInput &input) {
	auto array = std::move(input.children[0]);
	int64_t dimensions = 0;
	for (auto type = array->return_type; type.id() == LogicalTypeId::LIST; dimensions++) {
		type = LogicalType(ListType::GetChildType(type));
	}
	if (!input.children[1]->IsFoldable()) {
		throw BinderException("the number of subscripts must be a constant");
	}
	auto number = [](int64_t value) -> Bound { return make_uniq<BoundConstantExpression>(Value::BIGINT(value)); };
	auto subscripts = ExpressionExecutor::EvaluateScalar(input.context, *input.children[1]).GetValue<int64_t>();
	if (dimensions == 0 || dimensions >= subscripts) {
		return array;
	}
	return EngineCall(input.context, "array_slice", Arguments(std::move(array), number(1), number(0)));
}

static void AddSlices(Functions &functions) {
	functions.Add(Planned("lbx_of_dimensions", 2, BindOfDimensions));
	functions.Add(Each("lbx_not_negative", {INT8}, INT8, [](const Row &row) { return std::max<int64_t>(row.Get<int64_t>(0), 0); }));
	ScalarFunction slice("lbx_slice", {LogicalType::ANY}, LogicalType::ANY, [](DataChunk &input, ExpressionState &state, Vector &result) {
		auto body = [&](const Row &row) { return Sliced(input.GetValue(0, row.row), row, 1); };
		RunRows(input, result, body, false, &state);
	});
	slice.varargs = INT8;
	slice.SetBindCallback([](ClientContext &, ScalarFunction &function, vector<Bound> &arguments) -> unique_ptr<FunctionData> {
		if (arguments[0]->return_type.id() == LogicalTypeId::UNKNOWN) {
			throw ParameterNotResolvedException();
		}
		if (arguments.size() % 2 == 0) {
			throw BinderException("a slice has two bounds");
		}
		function.arguments[0] = arguments[0]->return_type;
		function.SetReturnType(arguments[0]->return_type);
		return nullptr;
	});
	slice.SetBindExpressionCallback(BindSlice);
	slice.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	functions.Add(slice);
}

void AddSubscripts(Functions &functions) {
	AddSlices(functions);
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
	part.SetBindExpressionCallback(BindPart<false>);
	functions.Add(part);
	// For queries over a source.
	part.name = "lbx_part_from_end";
	part.SetBindExpressionCallback(BindPart<true>);
	functions.Add(part);
}

} // namespace lbx
