#include "slots.hpp"

#include "duckdb/parser/expression/list.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/query_node/select_node.hpp"
#include "duckdb/parser/tableref/emptytableref.hpp"
#include "duckdb/parser/tableref/table_function_ref.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Parsed = unique_ptr<ParsedExpression>;
using ParameterVisitor = std::function<void(Parsed &, const string &name)>;

void EachParameter(Parsed &expression, const ParameterVisitor &visit) {
	auto inside = [&](Parsed &child) { EachParameter(child, visit); };
	if (expression->GetExpressionClass() == ExpressionClass::PARAMETER) {
		return visit(expression, string(expression->Cast<ParameterExpression>().identifier));
	} else if (expression->GetExpressionClass() == ExpressionClass::SUBQUERY) {
		auto &query = *expression->Cast<SubqueryExpression>().subquery->node;
		ParsedExpressionIterator::EnumerateQueryNodeChildren(query, inside);
	}
	ParsedExpressionIterator::EnumerateChildren(*expression, inside);
}

void Replace(Parsed &place, Parsed replacement) {
	replacement->SetAlias(place->GetAlias());
	replacement->SetQueryLocation(place->GetQueryLocation());
	place = std::move(replacement);
}

// The binder computes the bounds of a series, unless one of them is a subquery.
void DeferSeries(TableRef &ref) {
	auto call = ref.type == TableReferenceType::TABLE_FUNCTION ? ref.Cast<TableFunctionRef>().function.get() : nullptr;
	if (!call || call->GetExpressionClass() != ExpressionClass::FUNCTION || call->HasSubquery() ||
	    call->Cast<FunctionExpression>().function_name != "generate_series" ||
	    call->Cast<FunctionExpression>().children.size() < 2) {
		return;
	}
	auto &first = call->Cast<FunctionExpression>().children[0];
	auto node = make_uniq<SelectNode>();
	node->select_list.push_back(std::move(first));
	node->from_table = make_uniq<EmptyTableRef>();
	auto subquery = make_uniq<SubqueryExpression>();
	subquery->subquery_type = SubqueryType::SCALAR;
	subquery->subquery = make_uniq<SelectStatement>();
	subquery->subquery->node = std::move(node);
	first = std::move(subquery);
}

} // namespace

void Slots::TypeParameters(QueryNode &query, const ParameterValues &values) {
	ParameterVisitor fix = [&](Parsed &place, const string &name) {
		Replace(place, make_uniq<ConstantExpression>(constants[name] = values.at(name).GetValue()));
	};
	// Only a known LIMIT spares the sort.
	for (auto &modifier : query.modifiers) {
		if (modifier->type == ResultModifierType::LIMIT_MODIFIER) {
			for (auto bound : {&modifier->Cast<LimitModifier>().limit, &modifier->Cast<LimitModifier>().offset}) {
				if (*bound) {
					EachParameter(*bound, fix);
				}
			}
		}
	}
	ParameterVisitor type = [&](Parsed &place, const string &name) {
		auto &value = values.at(name).GetValue();
		if (value.IsNull()) {
			fix(place, name);
		} else if (value.type().id() != LogicalTypeId::VARCHAR) {
			// The binder would not cast a bare parameter, but change its type. A text takes that of its use anyway.
			auto typed = make_uniq<CastExpression>(value.type(), place->Copy());
			Replace(place, make_uniq<OperatorExpression>(ExpressionType::OPERATOR_COALESCE, std::move(typed)));
		}
	};
	ParsedExpressionIterator::EnumerateQueryNodeChildren(
		query, [&](Parsed &own) { EachParameter(own, type); }, DeferSeries);
}

void Slots::Place(LogicalOperator &plan) {
	EachExpression(plan, [&](Bound &expression) { Place(expression); });
}

void Slots::Place(Bound &expression) {
	if (expression->IsConsistent()) {
		return;
	} else if (!expression->IsFoldable() || expression->GetExpressionClass() != ExpressionClass::BOUND_FUNCTION ||
	           !expression->Cast<BoundFunctionExpression>().children.empty()) {
		// What is computed from the clock stays, since the dialect's passes have yet to give it its meaning.
		return ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { Place(child); });
	}
	auto slot = make_uniq<BoundParameterExpression>("clock " + to_string(clocks.size()));
	slot->return_type = expression->return_type;
	slot->parameter_data = make_shared_ptr<BoundParameterData>(Value(slot->return_type), slot->return_type);
	auto typed = make_uniq<BoundOperatorExpression>(ExpressionType::OPERATOR_COALESCE, slot->return_type);
	typed->SetQueryLocation(expression->GetQueryLocation());
	clocks.emplace_back(std::move(expression), slot->parameter_data);
	typed->children.push_back(std::move(slot));
	expression = std::move(typed);
}

void Slots::Unwrap(Bound &expression) {
	ExpressionIterator::EnumerateChildren(*expression, [](Bound &child) { Unwrap(child); });
	if (expression->GetExpressionType() == ExpressionType::OPERATOR_COALESCE) {
		if (auto &operands = expression->Cast<BoundOperatorExpression>().children; operands.size() == 1) {
			expression = Bound(std::move(operands[0]));
		}
	}
}

bool Slots::Fit(const bound_parameter_map_t &parameters, const ParameterValues &values) const {
	auto is_same = [&](auto &constant) {
		auto &value = values.at(constant.first).GetValue();
		return value.type() == constant.second.type() && Value::NotDistinctFrom(value, constant.second);
	};
	auto has_type = [&](auto &slot) { return values.at(slot.first).GetValue().type() == slot.second->return_type; };
	auto kept_type = [](auto &clock) { return clock.first->return_type == clock.second->return_type; };
	return std::all_of(constants.begin(), constants.end(), is_same) &&
	       std::all_of(parameters.begin(), parameters.end(), has_type) &&
	       std::all_of(clocks.begin(), clocks.end(), kept_type);
}

void Slots::ReadClock(ClientContext &context) const {
	for (auto &[call, slot] : clocks) {
		slot->SetValue(ExpressionExecutor::EvaluateScalar(context, *call));
	}
}

} // namespace lbx
