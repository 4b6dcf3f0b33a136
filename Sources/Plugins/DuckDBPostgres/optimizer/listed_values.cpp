#include "listed_values.hpp"
#include "guards.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/planner/expression_iterator.hpp"

namespace lbx::optimizer {

namespace {

// The arrays of an unnest in a select list or in FROM; none for any other function.
vector<Bound> UnnestedArrays(LogicalOperator &op) {
	vector<Bound> arrays;
	if (op.type == Op::LOGICAL_UNNEST) {
		for (auto &call : op.expressions) {
			arrays.push_back(call->Cast<BoundUnnestExpression>().child->Copy());
		}
	} else if (auto &get = op.Cast<LogicalGet>(); get.function.name == "unnest" && get.parameters.size() == 1 &&
	                                              get.GetColumnIds() == vector<ColumnIndex>{ColumnIndex(0)}) {
		arrays.push_back(make_uniq<BoundConstantExpression>(get.parameters[0]));
	}
	return arrays;
}

// Arrays stand side by side, and the shorter ones end in NULLs.
vector<vector<Bound>> UnnestedRows(ClientContext &context, const vector<Bound> &operands, idx_t rows_max) {
	vector<vector<Value>> arrays;
	idx_t longest = 0;
	for (auto &operand : operands) {
		Value array;
		if (operand->return_type.id() != LogicalTypeId::LIST || !operand->IsFoldable() || !operand->IsConsistent() ||
		    !ExpressionExecutor::TryEvaluateScalar(context, *operand, array) || array.IsNull() ||
		    ListValue::GetChildren(array).size() > rows_max) {
			return {};
		}
		longest = MaxValue<idx_t>(longest, arrays.emplace_back(ListValue::GetChildren(array)).size());
	}
	vector<vector<Bound>> rows(longest);
	for (idx_t column = 0; column < arrays.size(); column++) {
		arrays[column].resize(longest, Value(ListType::GetChildType(operands[column]->return_type)));
		for (idx_t row = 0; row < longest; row++) {
			rows[row].push_back(make_uniq<BoundConstantExpression>(arrays[column][row]));
		}
	}
	return rows;
}

idx_t CountColumnReads(const Expression &expression) {
	idx_t count = 0;
	ExpressionIterator::VisitExpression<BoundColumnRefExpression>(expression, [&](auto &) { count++; });
	return count;
}

} // namespace

Bound WithRow(const Expression &expression, idx_t table, const vector<Bound> &row) {
	auto copy = expression.Copy();
	ExpressionIterator::VisitExpressionMutable<BoundColumnRefExpression>(copy, [&](auto &column, Bound &place) {
		if (column.binding.table_index == table) {
			place = row[column.binding.column_index]->Copy();
		}
	});
	return copy;
}

vector<Bound> ListedValues(ClientContext &context, const Expression &expression, LogicalOperator &plan,
                           idx_t rows_max) {
	auto for_each = [&](const vector<vector<Bound>> &rows) {
		vector<Bound> values;
		for (idx_t i = 0; rows.size() <= rows_max && i < rows.size(); i++) {
			values.push_back(WithRow(expression, plan.GetTableIndex()[0], rows[i]));
		}
		return values;
	};
	// An expression with several could double with each projection.
	if (CountColumnReads(expression) != 1) {
		return {};
	}
	switch (plan.type) {
	case Op::LOGICAL_FILTER:
		return ListedValues(context, expression, *plan.children[0], rows_max);
	case Op::LOGICAL_PROJECTION:
		return ListedValues(context, *WithRow(expression, plan.GetTableIndex()[0], plan.expressions), *plan.children[0],
		                    rows_max);
	case Op::LOGICAL_EXPRESSION_GET:
		return for_each(plan.Cast<LogicalExpressionGet>().expressions);
	case Op::LOGICAL_UNNEST:
	case Op::LOGICAL_GET:
		return for_each(UnnestedRows(context, UnnestedArrays(plan), rows_max));
	default:
		return {};
	}
}

} // namespace lbx::optimizer
