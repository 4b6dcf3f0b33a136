// Some rules copy a part of the plan by writing and reading it, as for a WITH item that is inlined twice. A parameter
// in such a copy has a place of its own for its value, which no execution would ever fill.
#pragma once
#include "Plugins/DuckDBScan/walks.hpp"

#include "duckdb/planner/expression/bound_parameter_expression.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"

namespace lbx::optimizer {

// The parameters of a plan that is made without their values.
class OpenParameters {
public:
	// DuckDB takes the type from a parameter that is in a condition above a scan, so as to plan again with its value.
	// The slots of a generic plan get theirs back.
	OpenParameters(duckdb::LogicalOperator &plan, bool are_slots) : are_slots(are_slots) {
		Each(plan, [&](Parameter &parameter) {
			places.emplace(parameter.identifier, std::pair(parameter.parameter_data, parameter.return_type));
		});
	}

	// After each rule, since the next may mark a parameter as one whose value it needs.
	void Relink(duckdb::LogicalOperator &plan) const {
		if (places.empty()) {
			return;
		}
		for (auto &[name, place] : places) {
			place.first->return_type = are_slots ? place.second : place.first->return_type;
		}
		Each(plan, [&](Parameter &parameter) {
			if (auto found = places.find(parameter.identifier); found != places.end()) {
				parameter.parameter_data = found->second.first;
				parameter.return_type = are_slots ? found->second.second : parameter.return_type;
			}
		});
	}

private:
	using Parameter = duckdb::BoundParameterExpression;

	static void Each(duckdb::LogicalOperator &plan, const std::function<void(Parameter &)> &visit) {
		using duckdb::Expression;
		auto visit_parameter = [&](Expression &part) {
			if (part.GetExpressionClass() == duckdb::ExpressionClass::BOUND_PARAMETER) {
				visit(part.Cast<Parameter>());
			}
		};
		EachOperator(plan, [&](duckdb::LogicalOperator &op) {
			duckdb::LogicalOperatorVisitor::EnumerateExpressions(op, [&](duckdb::unique_ptr<Expression> *expression) {
				duckdb::ExpressionIterator::EnumerateExpression(*expression, visit_parameter);
			});
		});
	}

	const bool are_slots;
	std::map<std::string, std::pair<duckdb::shared_ptr<duckdb::BoundParameterData>, duckdb::LogicalType>> places;
};

} // namespace lbx::optimizer
