#include "many_joins.hpp"

namespace lbx {

using namespace duckdb;

namespace {

constexpr idx_t JOINS_MAX = 256;
// With fewer, no rule takes long enough to be worth the counting of its allocations.
constexpr idx_t WATCHED_JOINS_MIN = 16;

// Of a set operation or a WITH, the part with the most.
idx_t CountJoins(const LogicalOperator &plan) {
	idx_t sum = 0, most = 0;
	for (auto &child : plan.children) {
		auto joins = CountJoins(*child);
		sum += joins;
		most = MaxValue(most, joins);
	}
	switch (plan.type) {
	case LogicalOperatorType::LOGICAL_COMPARISON_JOIN:
	case LogicalOperatorType::LOGICAL_ANY_JOIN:
	case LogicalOperatorType::LOGICAL_ASOF_JOIN:
	case LogicalOperatorType::LOGICAL_CROSS_PRODUCT:
	case LogicalOperatorType::LOGICAL_DELIM_JOIN:
	case LogicalOperatorType::LOGICAL_DEPENDENT_JOIN:
	case LogicalOperatorType::LOGICAL_POSITIONAL_JOIN:
		return sum + 1;
	default:
		return most;
	}
}

} // namespace

void RefuseManyJoins(PlannerExtensionInput &, BoundStatement &statement) {
	if (statement.plan && CountJoins(*statement.plan) > JOINS_MAX) {
		throw InvalidInputException("LBX-3006/54001: the statement has more than %llu joins, counting subqueries and "
		                            "views\nStore a part of it in a table or a materialized view.",
		                            JOINS_MAX);
	}
}

ManyJoinsScope::ManyJoinsScope(ClientContext &context, const LogicalOperator &plan) {
	auto limit = CountJoins(plan) >= WATCHED_JOINS_MIN ? MemoryLimit::Of(context) : nullptr;
	if (limit) {
		scope.emplace(account.emplace(context, *limit));
	}
}

} // namespace lbx
