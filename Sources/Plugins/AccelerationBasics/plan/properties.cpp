#include "properties.hpp"

namespace lbx {
using namespace duckdb;

static const std::unordered_map<string, AggregateProperties> &KnownAggregates() {
	using Kind = AggregateProperties::Kind;
	// Kind; ignores order; ignores duplicates; skips NULLs; is NULL if empty.
	static const std::pair<vector<string>, AggregateProperties> table[] = {
		{{"count", "count_star"}, {Kind::COUNT, true, false, true, false}},
		{{"sum", "sum_no_overflow", "lbx_scaled_sum"}, {Kind::SUM, true, false, true, true}},
		{{"avg", "mean", "lbx_scaled_avg"}, {Kind::AVERAGE, true, false, true, true}},
		{{"min", "max", "bool_and", "bool_or"}, {Kind::OTHER, true, true, true, true}},
		{{"count_if", "countif"}, {Kind::OTHER, true, false, true, true}},
		{{"any_value"}, {Kind::OTHER, false, true, true, true}},
		{{"approx_count_distinct"}, {Kind::OTHER, true, true, false, false}},
		{{"median", "quantile", "quantile_cont", "quantile_disc", "stddev", "stddev_samp", "stddev_pop", "variance",
	      "var_samp", "var_pop"},
	     {Kind::OTHER, true, false, true, true}},
		{{"string_agg", "lbx_string_agg"}, {Kind::OTHER, false, false, true, true}},
		{{"list", "array_agg", "first", "last"}, {Kind::OTHER, false, false, false, true}},
	};
	static const auto known = [] {
		std::unordered_map<string, AggregateProperties> all;
		for (auto &[names, properties] : table) {
			for (auto &name : names) {
				all[name] = properties;
			}
		}
		return all;
	}();
	return known;
}

AggregateProperties PropertiesOf(const Expression &expression) {
	auto &call = expression.Cast<BoundAggregateExpression>();
	auto found = KnownAggregates().find(call.function.name);
	auto properties = found == KnownAggregates().end() ? AggregateProperties() : found->second;
	// min(x, n) and max(x, n) give a list.
	properties.ignores_duplicates = call.IsDistinct() || (properties.ignores_duplicates && call.children.size() == 1);
	return properties;
}

bool IsTotal(const LogicalOperator &op) {
	return op.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY &&
	       op.Cast<LogicalAggregate>().groups.empty() && op.Cast<LogicalAggregate>().grouping_sets.size() < 2;
}

bool HasPlainGroups(const LogicalOperator &op) {
	auto &aggregate = op.Cast<LogicalAggregate>();
	auto &sets = aggregate.grouping_sets;
	return !aggregate.groups.empty() && aggregate.grouping_functions.empty() &&
	       (sets.empty() || (sets.size() == 1 && sets[0].size() == aggregate.groups.size()));
}

void SetGroups(LogicalAggregate &aggregate, vector<Bound> groups) {
	aggregate.groups = std::move(groups);
	aggregate.grouping_sets.assign(1, {});
	for (idx_t i = 0; i < aggregate.groups.size(); i++) {
		aggregate.grouping_sets[0].insert(i);
	}
}

Bound OrElse(Bound value, Value otherwise) {
	auto either = make_uniq<BoundOperatorExpression>(ExpressionType::OPERATOR_COALESCE, value->return_type);
	either->children = Arguments(std::move(value), make_uniq<BoundConstantExpression>(std::move(otherwise)));
	return std::move(either);
}

} // namespace lbx
