#include "index_joins.hpp"
#include "scan_obstacles.hpp"
#include "join_tree.hpp"

namespace lbx {
using namespace duckdb;

namespace {

class IndexJoin {
public:
	IndexJoin(JoinSearch &search, LogicalPlan &plan, idx_t side, Path path, shared_ptr<Snapshot> rows)
		: search(search), plan(plan), join(plan->Cast<LogicalComparisonJoin>()), side(side),
		  scan((*path[0])->Cast<LogicalGet>()), tables(OutputTables(*join.children[side])),
		  tree(search, std::move(path), std::move(rows)) {}

	bool Run() {
		search.Restart();
		if (tree.JoinsLeft() > 0 || !FindKey()) {
			return false;
		}
		auto conditions = tree.AllConditions();
		std::for_each(conditions.begin(), conditions.end(), [&](Bound &condition) { LookUpColumns(condition); });
		for (auto &condition : join.conditions) {
			if (&condition != key) {
				conditions.push_back(OverOtherSide(
					BoundComparisonExpression(condition.comparison, condition.left->Copy(), condition.right->Copy())));
			}
		}
		if (join.predicate) {
			conditions.push_back(OverOtherSide(*join.predicate));
		}
		bool is_filtered = !conditions.empty();
		conditions.insert(conditions.begin(), Call({}));
		auto has_partner = AllOf(std::move(conditions));
		auto columns = ColumnsOfPlan(join);
		for (auto &column : columns) {
			bool is_filled = join.join_type == JoinType::LEFT && ReadsOnly(*column, tables);
			column = OverOtherSide(*column);
			if (is_filled && (is_filtered || !LookupOf(*column))) {
				auto none = make_uniq<BoundConstantExpression>(Value(column->return_type));
				column = make_uniq<BoundCaseExpression>(has_partner->Copy(), std::move(column), std::move(none));
			}
		}
		if (is_readable && !tree.declined) {
			Replace(std::move(columns), std::move(has_partner));
		}
		return is_readable && !tree.declined;
	}

private:
	// A partner that was fetched just before is at hand.
	bool HasFewKeys(const JoinCondition &condition) const {
		auto &other = *join.children[1 - side];
		auto keys = OriginOf(other, *(side == 0 ? condition.right : condition.left)).DistinctValues();
		return MinValue(keys, RowsAtMost(search, other)) <= RowsAtMost(search, scan) / SCANNED_ROWS_PER_FETCH;
	}

	bool FindKey() {
		for (auto &condition : join.conditions) {
			if (condition.comparison == ExpressionType::COMPARE_EQUAL && HasFewKeys(condition)) {
				auto own = tree.Inline(*(side == 0 ? condition.left : condition.right));
				if (!tree.declined && (dimension = DimensionByKey(search.context, scan, *own))) {
					return key = &condition;
				}
			}
		}
		return false;
	}

	Bound Call(optional_idx column) const {
		auto call = Lookup(dimension, column).Call(Arguments((side == 0 ? key->right : key->left)->Copy()));
		auto &function = call->Cast<BoundFunctionExpression>().function;
		// The optimizer then leaves the plan as it is, where it would copy it.
		function.serialize = [](auto &, auto, auto &) { throw NotImplementedException("a lookup is not serialized"); };
		function.deserialize = [](auto &, auto &) -> unique_ptr<FunctionData> { return nullptr; };
		return call;
	}

	void LookUpColumns(Bound &over_dimension) {
		ReplaceColumns(over_dimension, [&](auto &column) {
			is_readable &= !column.return_type.IsNested();
			return Call(column.binding.column_index);
		});
	}

	Bound OverOtherSide(const Expression &expression) {
		auto copy = expression.Copy();
		ReplaceColumns(copy, [&](auto &column) {
			auto value = tables.count(column.binding.table_index) ? tree.Inline(column) : nullptr;
			return value ? (LookUpColumns(value), std::move(value)) : nullptr;
		});
		return copy;
	}

	void Replace(vector<Bound> columns, Bound has_partner) {
		auto above = make_uniq<LogicalProjection>(search.optimizer.binder.GenerateTableIndex(), std::move(columns));
		RenameColumns(*search.root, join.GetColumnBindings(), above->GetColumnBindings(), &join);
		above->AddChild(std::move(join.children[1 - side]));
		if (join.join_type == JoinType::INNER) {
			PutAbove(above->children[0], make_uniq<LogicalFilter>(std::move(has_partner)));
		}
		search.removed.push_back(std::exchange(plan, std::move(above)));
	}

	JoinSearch &search;
	LogicalPlan &plan;
	LogicalComparisonJoin &join;
	// That of the large dataset.
	const idx_t side;
	LogicalGet &scan;
	const TableSet tables;
	JoinTree tree;
	shared_ptr<const Dimension> dimension;
	const JoinCondition *key = nullptr;
	bool is_readable = true;
};

bool IsJoinByComparison(LogicalOperator &op) {
	return op.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN &&
	       (JoinTypeOf(op) == JoinType::INNER || JoinTypeOf(op) == JoinType::LEFT);
}

void PlanIndexJoin(JoinSearch &search, LogicalPlan &plan) {
	for (idx_t side = 2; IsJoinByComparison(*plan) && side-- > (JoinTypeOf(*plan) == JoinType::LEFT);) {
		auto path = FindPath(plan->children[side]);
		auto rows = path.empty() ? nullptr : ReadableRows(search.context, **path[0]);
		auto &other = *plan->children[1 - side];
		if (rows && rows->RowCount() >= search.options.lookup_rows_min &&
		    RowsAtMost(search, other) < rows->RowCount() &&
		    IndexJoin(search, plan, side, std::move(path), rows).Run()) {
			return search.NoteItems(*search.root);
		}
	}
}

} // namespace

void PlanIndexJoins(RuleContext &context) {
	auto &plan = context.root;
	if (context.state.facts->HasRowsElsewhere() || !AnyOperator(*plan, IsJoinByComparison)) {
		return;
	}
	JoinSearch search(*context.optimizer, context.state, plan);
	search.NoteItems(*plan);
	if (search.is_whole) {
		EachPlace(plan, [&](LogicalPlan &place) { PlanIndexJoin(search, place); });
		ForgetObstaclesOfUnscanned(*plan, *context.state.facts);
	}
	if (!search.removed.empty()) {
		context.Applied();
	}
}

} // namespace lbx
