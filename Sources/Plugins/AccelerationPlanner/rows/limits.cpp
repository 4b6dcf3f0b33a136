// A LEFT JOIN keeps each row of its left input. So where ORDER BY and the filters read only that input, its first rows
// are all that the joins need:
//
//   SELECT … FROM sales LEFT JOIN products USING (product) WHERE channel = 'web' ORDER BY t DESC LIMIT 100
//
//   SELECT … FROM (SELECT * FROM sales WHERE channel = 'web' ORDER BY t DESC LIMIT 100) sales
//   LEFT JOIN products USING (product) WHERE channel = 'web' ORDER BY t DESC LIMIT 100
#include "rows.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

bool IsLeftJoin(LogicalOperator &op) {
	return (op.type == Op::LOGICAL_COMPARISON_JOIN || op.type == Op::LOGICAL_ANY_JOIN) &&
	       op.Cast<LogicalJoin>().join_type == JoinType::LEFT;
}

class LimitMover {
public:
	LimitMover(bool has_policies, LogicalOrder &order) : has_policies(has_policies), order(order) {
		auto op = order.children[0].get();
		for (; op->type == Op::LOGICAL_PROJECTION || op->type == Op::LOGICAL_FILTER || IsLeftJoin(*op);
		     op = op->children[0].get()) {
			chain.push_back(op);
		}
		while (!chain.empty() && !IsLeftJoin(*chain.back())) {
			chain.pop_back();
		}
	}

	bool Run(idx_t count) {
		if (chain.empty() || FindPath(chain.back()->children[0]).empty()) {
			return false;
		}
		auto &input = chain.back()->children[0];
		LogicalJoin::GetTableReferences(*input, tables);
		auto filter = make_uniq<LogicalFilter>();
		// A lower filter may guard a condition that can fail.
		bool may_fail = false;
		for (auto op : chain) {
			fits &= !(may_fail && op->type == Op::LOGICAL_FILTER);
			for (idx_t i = 0; op->type == Op::LOGICAL_FILTER && i < op->expressions.size(); i++) {
				filter->expressions.push_back(OverInput(*op->expressions[i]));
				may_fail |= MayFail(*filter->expressions.back(), Trust::DECLARATIONS);
			}
		}
		vector<BoundOrderByNode> orders;
		for (auto &own : order.orders) {
			orders.emplace_back(own.type, own.null_order, OverInput(*own.expression));
		}
		if (!fits) {
			return false;
		}
		auto put_above = [&](unique_ptr<LogicalOperator> op) {
			op->AddChild(std::move(input));
			input = std::move(op);
		};
		if (!filter->expressions.empty()) {
			put_above(std::move(filter));
		}
		put_above(make_uniq<LogicalOrder>(std::move(orders)));
		put_above(make_uniq<LogicalLimit>(BoundLimitNode::ConstantValue(count), BoundLimitNode()));
		return true;
	}

private:
	// Clears `fits` if it reads a right input, or could fail on a row that a policy in the chain hides.
	Bound OverInput(const Expression &expression) {
		auto copy = expression.Copy();
		ReplaceColumns(copy, [&](auto &column) -> Bound {
			auto is_source = [&](auto op) {
				return op->type == Op::LOGICAL_PROJECTION && op->GetTableIndex()[0] == column.binding.table_index;
			};
			auto source = std::find_if(chain.begin(), chain.end(), is_source);
			if (source != chain.end() && columns_left > 0) {
				columns_left--;
				return OverInput(*(*source)->expressions[column.binding.column_index]);
			}
			fits &= tables.count(column.binding.table_index) > 0;
			return nullptr;
		});
		fits &= !(has_policies && MayFail(*copy, Trust::DECLARATIONS));
		return copy;
	}

	const bool has_policies;
	LogicalOrder &order;
	// From below the ORDER BY down to the lowest LEFT JOIN.
	vector<LogicalOperator *> chain;
	unordered_set<idx_t> tables;
	bool fits = true;
	// Views over views can double an expression at each level.
	idx_t columns_left = 1000;
};

} // namespace

void LimitBeforeOuterJoins(RuleContext &context) {
	auto &facts = *context.state.facts;
	if (facts.IsVolatile() || context.state.part != LBX_PLAN_WHOLE) {
		return;
	}
	EachPlace(context.root, [&](LogicalPlan &plan) {
		bool is_top = plan->type == Op::LOGICAL_LIMIT && plan->children[0]->type == Op::LOGICAL_ORDER_BY;
		auto count = is_top ? LimitBelow(*plan, {}).count : 0;
		if (count > 0 && LimitMover(facts.is_restricted, plan->children[0]->Cast<LogicalOrder>()).Run(count)) {
			context.Applied();
		}
	});
}

} // namespace lbx
