#include "liveness.hpp"

namespace lbx {
using namespace duckdb;

using Op = LogicalOperatorType;

void PlanKnowledge::NoteItems(LogicalOperator &plan) {
	items.clear();
	item_rows.clear();
	EachOperator(plan, [&](LogicalOperator &op) {
		if (op.type == Op::LOGICAL_MATERIALIZED_CTE) {
			items[op.Cast<LogicalCTE>().table_index] = &op;
		}
	});
}

LogicalOperator *PlanKnowledge::DefinitionOf(LogicalOperator &op) const {
	auto item = op.type == Op::LOGICAL_CTE_REF ? items.find(op.Cast<LogicalCTERef>().cte_index) : items.end();
	return item == items.end() ? nullptr : item->second->children[0].get();
}

std::optional<idx_t> RowsOfGet(ClientContext &context, LogicalOperator &op) {
	auto get = op.type == Op::LOGICAL_GET ? &op.Cast<LogicalGet>() : nullptr;
	auto rows = get && get->function.cardinality ? get->function.cardinality(context, get->bind_data.get()) : nullptr;
	return rows && rows->has_estimated_cardinality ? std::optional(rows->estimated_cardinality) : std::nullopt;
}

idx_t RowsAtMost(PlanKnowledge &search, LogicalOperator &plan) {
	if (auto rows = RowsOfGet(search.context, plan)) {
		return *rows;
	}
	if (plan.type == Op::LOGICAL_CHUNK_GET) {
		return plan.Cast<LogicalColumnDataGet>().collection->Count();
	}
	if (auto definition = search.DefinitionOf(plan)) {
		// Items that each read the one before twice would take exponential time.
		auto known = search.item_rows.find(definition);
		return known != search.item_rows.end() ? known->second
		                                       : search.item_rows[definition] = RowsAtMost(search, *definition);
	}
	if (plan.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY && plan.Cast<LogicalAggregate>().groups.empty()) {
		return 1;
	}
	if (auto limit = plan.type == Op::LOGICAL_LIMIT ? LimitBelow(plan, {}).count : 0) {
		return limit;
	}
	idx_t rows = 1;
	for (idx_t i = plan.type == Op::LOGICAL_MATERIALIZED_CTE; i < plan.children.size(); i++) {
		rows = MaxValue(rows, RowsAtMost(search, *plan.children[i]));
	}
	return rows;
}

idx_t CountCostly(const Liveness &liveness, LogicalOperator &op) {
	idx_t count = 0;
	for (idx_t i = 0; i < op.expressions.size(); i++) {
		bool is_read = op.type != Op::LOGICAL_PROJECTION || liveness.IsRead(op, {op.GetTableIndex()[0], i});
		count += is_read && !IsCheap(*op.expressions[i]);
	}
	return count;
}

// A correlated subquery or a costly expression takes several times as long for each.
double WorkOf(PlanKnowledge &plans, const Liveness &liveness, LogicalOperator &op) {
	if (auto input = liveness.NeededInput(op)) {
		return WorkOf(plans, liveness, **input);
	}
	double weight = op.type == Op::LOGICAL_DEPENDENT_JOIN || op.type == Op::LOGICAL_DELIM_JOIN ? 8 : 1;
	if (op.type == Op::LOGICAL_PROJECTION || op.type == Op::LOGICAL_FILTER || op.type == Op::LOGICAL_MATERIALIZED_CTE) {
		weight = 4 * CountCostly(liveness, op);
	} else if (op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY) {
		weight += op.Cast<LogicalAggregate>().groups.size() / 4.0;
	}
	double work = 0;
	for (auto &child : op.children) {
		work += WorkOf(plans, liveness, *child) + (weight > 0 ? weight * RowsAtMost(plans, *child) : 0);
	}
	return work;
}

} // namespace lbx
