// What nobody reads is not computed. A join that gives each row once, and whose columns are unread, goes:
//
//   SELECT count(*) FROM jobs j LEFT JOIN LATERAL (SELECT … WHERE r.machine = j.machine ORDER BY … LIMIT 1) r ON true
//   SELECT count(*) FROM jobs j
//
// An unread column keeps its place and becomes NULL, so that no other column is renumbered. Readers stand above what
// they read, so one walk from the root finds all of them before it reaches a column's definition.
#include "../aggregates/properties.hpp"
#include "rules.hpp"

#include "duckdb/function/aggregate/distributive_functions.hpp"
#include "duckdb/function/function_binder.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

class Liveness {
public:
	explicit Liveness(RuleContext &context) : context(context) {}

	void Run() {
		MarkAll(*context.root);
		Visit(context.root);
		for (auto expression : unread) {
			bool is_lost = !context.keeps_unread_columns;
			EachColumn(**expression, [&](auto &column) { is_lost |= dropped.count(column.binding.table_index); });
			if (is_lost) {
				Clear(*expression);
			}
		}
	}

private:
	void Mark(const Expression &expression) {
		EachColumn(expression, [&](auto &column) { read.insert(column.binding); });
	}

	void MarkAll(LogicalOperator &op) {
		for (auto &binding : op.GetColumnBindings()) {
			read.insert(binding);
		}
	}

	void MarkLike(LogicalOperator &input, idx_t table) {
		auto bindings = input.GetColumnBindings();
		for (idx_t i = 0; i < bindings.size(); i++) {
			if (read.count({table, i})) {
				read.insert(bindings[i]);
			}
		}
	}

	void MarkOutputs(vector<Bound> &expressions, idx_t table) {
		for (idx_t i = 0; i < expressions.size(); i++) {
			read.count({table, i}) ? Mark(*expressions[i]) : unread.push_back(&expressions[i]);
		}
	}

	bool IsRead(const vector<ColumnBinding> &columns) const {
		return std::any_of(columns.begin(), columns.end(), [&](auto &column) { return read.count(column); });
	}

	// Whether the join gives each row of its left input once, whatever the right one has.
	bool KeepsRows(LogicalOperator &join) {
		auto type = JoinTypeOf(join);
		auto &right = *join.children[1];
		if (type == JoinType::MARK || type == JoinType::SINGLE) {
			return true;
		}
		vector<ColumnBinding> keys;
		bool has_conditions = join.type == Op::LOGICAL_ANY_JOIN;
		if (!has_conditions && join.type != Op::LOGICAL_CROSS_PRODUCT) {
			for (auto &condition : join.Cast<LogicalComparisonJoin>().conditions) {
				auto column = ColumnOf(WithoutIntegerWidening(*condition.right));
				if (has_conditions = true; column && condition.comparison == ExpressionType::COMPARE_EQUAL) {
					keys.push_back(column->binding);
				}
			}
		}
		has_conditions |=
			join.type == Op::LOGICAL_DEPENDENT_JOIN && !join.Cast<LogicalDependentJoin>().arbitrary_expressions.empty();
		return type == JoinType::LEFT ? IsUnique(context, right, keys)
		                              : type == JoinType::INNER && !has_conditions && HasOneRow(right);
	}

	static bool HasOneRow(LogicalOperator &op) {
		return op.type == Op::LOGICAL_PROJECTION ? HasOneRow(*op.children[0]) : IsTotal(op);
	}

	bool DropIfUnread(LogicalPlan &plan) {
		auto type = JoinTypeOf(*plan);
		vector<ColumnBinding> added;
		if (type == JoinType::MARK) {
			added.emplace_back(plan->Cast<LogicalJoin>().mark_index, 0);
		} else if (type != JoinType::INVALID) {
			added = plan->children[1]->GetColumnBindings();
		} else if (plan->type == Op::LOGICAL_WINDOW) {
			added = plan->GenerateColumnBindings(plan->Cast<LogicalWindow>().window_index, plan->expressions.size());
		}
		if (added.empty() || IsRead(added) || (type != JoinType::INVALID && !KeepsRows(*plan))) {
			return false;
		}
		for (auto &column : added) {
			dropped.insert(column.table_index);
		}
		auto input = std::move(plan->children[0]);
		// What is known of WITH items may point into it.
		removed.push_back(std::exchange(plan, std::move(input)));
		context.Applied();
		return true;
	}

	void Visit(LogicalPlan &plan) {
		while (DropIfUnread(plan)) {
		}
		auto &op = *plan;
		if (op.type == Op::LOGICAL_PROJECTION) {
			MarkOutputs(op.expressions, op.Cast<LogicalProjection>().table_index);
		} else if (op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY) {
			for (auto &group : op.Cast<LogicalAggregate>().groups) {
				Mark(*group);
			}
			MarkOutputs(op.expressions, op.Cast<LogicalAggregate>().aggregate_index);
		} else if (op.type == Op::LOGICAL_CTE_REF) {
			readers[op.Cast<LogicalCTERef>().cte_index].push_back(op.Cast<LogicalCTERef>().table_index);
		} else if (op.type == Op::LOGICAL_MATERIALIZED_CTE) {
			return VisitItem(plan);
		} else {
			EachColumnRead(op, [&](auto &column) { read.insert(column.binding); });
			for (idx_t i = 0; ReadsByPosition(op) && i < op.children.size(); i++) {
				// ANY compares the columns of its subquery alone.
				if (op.type != Op::LOGICAL_DEPENDENT_JOIN || i == 1) {
					IsUnionAll(op) ? MarkLike(*op.children[i], op.GetTableIndex()[0]) : MarkAll(*op.children[i]);
				}
			}
		}
		// A subquery reads the outer row, so it comes first.
		for (auto child = op.children.rbegin(); child != op.children.rend(); child++) {
			Visit(*child);
		}
	}

	void VisitItem(LogicalPlan &plan) {
		Visit(plan->children[1]);
		auto &tables = readers[plan->Cast<LogicalCTE>().table_index];
		if (tables.empty()) {
			auto rest = std::move(plan->children[1]);
			return removed.push_back(std::exchange(plan, std::move(rest)));
		}
		for (auto table : tables) {
			MarkLike(*plan->children[0], table);
		}
		Visit(plan->children[0]);
	}

	// An aggregate must stay one, so it becomes a count. Its readers are unread as well, and go with it.
	void Clear(Bound &expression) {
		if (expression->GetExpressionClass() != ExpressionClass::BOUND_AGGREGATE) {
			expression = make_uniq<BoundConstantExpression>(Value(expression->return_type));
		} else {
			expression = FunctionBinder(context.binder).BindAggregateFunction(CountStarFun::GetFunction(), {});
		}
	}

	RuleContext &context;
	column_binding_set_t read;
	// By WITH item.
	std::map<idx_t, vector<idx_t>> readers;
	vector<Bound *> unread;
	TableSet dropped;
	vector<LogicalPlan> removed;
};

} // namespace

void DropUnread(RuleContext &context) {
	Liveness(context).Run();
}

} // namespace lbx
