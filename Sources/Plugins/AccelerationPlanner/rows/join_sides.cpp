// DuckDB expects a LEFT JOIN to give as many rows as its larger input has. So once a few rows were joined to a large
// relation, each further LEFT JOIN builds its hash table on its whole right input:
//
//   SELECT … FROM drives LEFT JOIN positions s ON s.id = start_id LEFT JOIN positions e ON e.id = end_id WHERE …
//
// Here such a join is estimated by the distinct values of its key, and turned around if its left input is the far
// smaller one. Those rows' keys then filter the scan of the right input, which skips epochs and uses indexes.
#include "Plugins/DuckDBPostgres/optimizer/optimizer.hpp"
#include "rows.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// A smaller hash table is built in about a millisecond.
constexpr idx_t TURNED_ROWS_MIN = 32768;
// Estimates of filters are rough.
constexpr double TURNED_RATIO_MIN = 8;

// How many rows of a scan have one value of the key, on average. Nothing if that is not known.
std::optional<double> RowsPerValue(const Expression &key, LogicalOperator &input) {
	auto column = ColumnOf(WithoutIntegerWidening(key));
	if (column && input.type == LogicalOperatorType::LOGICAL_FILTER) {
		return RowsPerValue(key, *input.children[0]);
	}
	if (!column || input.GetTableIndex() != vector<idx_t>{column->binding.table_index}) {
		return {};
	}
	if (input.type == LogicalOperatorType::LOGICAL_PROJECTION) {
		return RowsPerValue(*input.expressions[column->binding.column_index], *input.children[0]);
	}
	auto rows = ScanOf(input) ? ScanOf(input)->Known() : nullptr;
	auto own = rows ? input.Cast<LogicalGet>().GetColumnIds()[column->binding.column_index].GetPrimaryIndex() : 0;
	auto known = rows && own < rows->ColumnCount() ? rows->ColumnStatistics(own) : nullptr;
	if (!known || known->GetDistinctCount() == 0) {
		return {};
	}
	return MaxValue(1.0, double(rows->RowCount()) / double(known->GetDistinctCount()));
}

class SideChooser final : public LogicalOperatorVisitor {
public:
	explicit SideChooser(ClientContext &context) : context(context) {}

	// VisitOperatorChildren keeps the operator's projection maps right when the columns of a child change places.
	void VisitOperator(LogicalOperator &op) override {
		bool was_positional = std::exchange(is_positional, ReadsByPosition(op));
		VisitOperatorChildren(op);
		is_positional = was_positional;
		auto &own = rows[&op] = op.EstimateCardinality(context);
		if (op.type == LogicalOperatorType::LOGICAL_PROJECTION || op.type == LogicalOperatorType::LOGICAL_FILTER) {
			own = MinValue(own, RowsOf(op.children[0]));
		} else if (op.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN) {
			auto &join = op.Cast<LogicalComparisonJoin>();
			own = MinValue(own, OuterJoinRows(join));
			if (!is_positional && ShouldTurn(join)) {
				Turn(join);
			}
		}
	}

	bool has_turned = false;

private:
	// Whether the order of its inputs' columns matters, to itself or to an operator above.
	bool ReadsByPosition(const LogicalOperator &op) const {
		switch (op.type) {
		case LogicalOperatorType::LOGICAL_PROJECTION:
		case LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY:
			return false;
		case LogicalOperatorType::LOGICAL_FILTER:
		case LogicalOperatorType::LOGICAL_COMPARISON_JOIN:
			return is_positional;
		default:
			return true;
		}
	}

	double RowsOf(const LogicalPlan &plan) const { return rows.at(plan.get()); }

	double OuterJoinRows(LogicalComparisonJoin &join) const {
		double least = INFINITY;
		if (join.join_type != JoinType::LEFT && join.join_type != JoinType::RIGHT) {
			return least;
		}
		idx_t other = join.join_type == JoinType::LEFT;
		for (auto &condition : join.conditions) {
			auto partners = RowsPerValue(other ? *condition.right : *condition.left, *join.children[other]);
			if (partners && condition.comparison == ExpressionType::COMPARE_EQUAL) {
				least = MinValue(least, *partners * RowsOf(join.children[1 - other]));
			}
		}
		return least;
	}

	bool ShouldTurn(LogicalComparisonJoin &join) const {
		auto is_equality = [](auto &own) { return own.comparison == ExpressionType::COMPARE_EQUAL; };
		return join.join_type == JoinType::LEFT && !join.predicate &&
		       std::any_of(join.conditions.begin(), join.conditions.end(), is_equality) &&
		       RowsOf(join.children[1]) >=
		           MaxValue<double>(TURNED_ROWS_MIN, TURNED_RATIO_MIN * RowsOf(join.children[0]));
	}

	void Turn(LogicalComparisonJoin &join) {
		join.join_type = JoinType::RIGHT;
		std::swap(join.children[0], join.children[1]);
		std::swap(join.left_projection_map, join.right_projection_map);
		for (auto &condition : join.conditions) {
			std::swap(condition.left, condition.right);
			condition.comparison = FlipComparisonExpression(condition.comparison);
		}
		// They are listed by the conditions' sides.
		join.join_stats.clear();
		has_turned = true;
	}

	ClientContext &context;
	std::map<const LogicalOperator *, double> rows;
	bool is_positional = true;
};

} // namespace

bool BuildOnSmallerSides(Optimizer &optimizer, LogicalOperator &plan) {
	SideChooser chooser(optimizer.context);
	chooser.VisitOperator(plan);
	if (chooser.has_turned) {
		AddJoinFilters(optimizer, plan);
	}
	return chooser.has_turned;
}

} // namespace lbx
