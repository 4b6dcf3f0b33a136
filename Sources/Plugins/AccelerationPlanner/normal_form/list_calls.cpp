#include "list_calls.hpp"

#include "duckdb/function/scalar/struct_utils.hpp"
#include "duckdb/planner/expression/bound_lambda_expression.hpp"

namespace lbx {
using namespace duckdb;

Bound IsPositive(Bound count) {
	return make_uniq<BoundComparisonExpression>(ExpressionType::COMPARE_GREATERTHAN, std::move(count),
	                                            Literal(Value::BIGINT(0)));
}

optional_idx ExtractedField(const Expression &expression) {
	auto &name = FunctionName(expression);
	if (name != "struct_extract" && name != "struct_extract_at" && name != "array_extract") {
		return {};
	}
	auto &call = expression.Cast<BoundFunctionExpression>();
	bool is_of_struct = call.children[0]->return_type.id() == LogicalTypeId::STRUCT && call.bind_info;
	return is_of_struct ? call.bind_info->Cast<StructExtractBindData>().index : optional_idx();
}

const Expression &WithoutFields(const Expression &expression, vector<idx_t> &fields) {
	auto field = ExtractedField(expression);
	if (!field.IsValid()) {
		return expression;
	}
	fields.push_back(field.GetIndex());
	return WithoutFields(*expression.Cast<BoundFunctionExpression>().children[0], fields);
}

bool IsElement(const Expression &part) {
	return part.GetExpressionClass() == ExpressionClass::BOUND_REF && part.Cast<BoundReferenceExpression>().index == 0;
}

std::optional<Value> LabelOf(const Expression &expression) {
	auto &type = expression.return_type;
	if (!EqualsByBytes(type) || type.HasAlias() || (type.id() != LogicalTypeId::VARCHAR && !type.IsIntegral())) {
		return {};
	}
	if (auto constant = ConstantOf(expression)) {
		return constant->IsNull() ? std::nullopt : std::optional(*constant);
	}
	bool is_cast = expression.GetExpressionClass() == ExpressionClass::BOUND_CAST;
	auto value = is_cast ? LabelOf(*expression.Cast<BoundCastExpression>().child) : std::nullopt;
	return value && value->type().IsIntegral() == type.IsIntegral() && value->DefaultTryCastAs(type) ? value
	                                                                                                 : std::nullopt;
}

std::optional<std::pair<const Expression *, Value>> LabelTestOf(const Expression &condition) {
	if (condition.GetExpressionType() != ExpressionType::COMPARE_EQUAL) {
		return {};
	}
	auto &sides = condition.Cast<BoundComparisonExpression>();
	for (auto [value, other] :
	     {std::pair(sides.left.get(), sides.right.get()), {sides.right.get(), sides.left.get()}}) {
		if (auto label = LabelOf(*other);
		    label && value->return_type == label->type() && EqualsByBytes(value->return_type)) {
			return {{value, *label}};
		}
	}
	return {};
}

// As the binder does it: the function takes the body into its bind data, and the captures follow the list.
Bound TransformElements(ClientContext &context, Bound list, Bound body, vector<Bound> captures) {
	if (IsElement(*body)) {
		return list;
	}
	Bound lambda = make_uniq<BoundLambdaExpression>(ExpressionType::LAMBDA, LogicalType::LAMBDA, std::move(body), 1);
	auto call = EngineCall(context, "list_transform", Arguments(std::move(list), std::move(lambda)));
	auto &arguments = ArgumentsOf(*call);
	arguments.resize(1);
	std::move(captures.begin(), captures.end(), std::back_inserter(arguments));
	return call;
}

bool IsUnnestFunction(LogicalOperator &op) {
	return op.type == LogicalOperatorType::LOGICAL_GET && op.Cast<LogicalGet>().function.name == "unnest" &&
	       op.children.size() == 1 && op.Cast<LogicalGet>().projected_input.empty() &&
	       op.children[0]->type == LogicalOperatorType::LOGICAL_PROJECTION && op.children[0]->expressions.size() == 1;
}

bool ReadsOnlyOwnRow(LogicalOperator &join) {
	auto tables = DefinedTables(*join.children[1]);
	tables.merge(OutputTables(*join.children[0]));
	bool is_own = true;
	EachOperator(*join.children[1], [&](LogicalOperator &op) {
		EachColumnRead(op, [&](auto &column) { is_own &= tables.count(column.binding.table_index); });
	});
	return is_own;
}

bool IsCorrelatedColumn(LogicalOperator &plan, ColumnBinding column) {
	return AnyOperator(plan, [&](LogicalOperator &op) {
		if (op.type != LogicalOperatorType::LOGICAL_DEPENDENT_JOIN &&
		    op.type != LogicalOperatorType::LOGICAL_DELIM_JOIN) {
			return false;
		}
		auto &outer = op.Cast<LogicalComparisonJoin>().duplicate_eliminated_columns;
		return std::any_of(outer.begin(), outer.end(),
		                   [&](auto &own) { return ColumnOf(*own) && ColumnOf(*own)->binding == column; });
	});
}

bool ReadsShards(RuleContext &context) {
	return context.context.registered_state->Get<StageShards>(StageShards::KEY) ||
	       AnyOperator(*context.root, [](LogicalOperator &op) { return ScanOf(op) && ScanOf(op)->entry->Shards(); });
}

} // namespace lbx
