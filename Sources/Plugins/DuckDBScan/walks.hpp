// Walks over the operators of a plan. Parents come before their children.
#pragma once
#include "engine.hpp"

#include "duckdb/planner/logical_operator.hpp"

namespace lbx {

template <class Visit>
void EachOperator(duckdb::LogicalOperator &plan, const Visit &visit) {
	visit(plan);
	for (auto &child : plan.children) {
		EachOperator(*child, visit);
	}
}

template <class Test>
bool AnyOperator(duckdb::LogicalOperator &plan, const Test &test) {
	return test(plan) || std::any_of(plan.children.begin(), plan.children.end(),
	                                 [&](auto &child) { return AnyOperator(*child, test); });
}

} // namespace lbx
