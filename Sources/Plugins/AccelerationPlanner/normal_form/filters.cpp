// A fast path sees the conditions of its own block: the scans, joins, filters and projections below one aggregate or
// window. So each condition moves into the lowest block that it can reach, and stays where it is within a block:
//
//   SELECT … FROM months m JOIN (SELECT month, sum(total) FROM bills GROUP BY 1) b USING (month) WHERE m.month > $1
//   SELECT … FROM months m JOIN (SELECT month, sum(total) FROM bills WHERE month > $1 GROUP BY 1) b USING (month) …
//
// Below a filter or a join a condition meets rows that it did not before, perhaps those that a policy hides. It goes
// there only if it compares columns with constants, which cannot fail. It never repeats a costly expression.
#include "Plugins/AccelerationBasics/plan/properties.hpp"
#include "Plugins/AccelerationBasics/terms/kernel_plan.hpp"
#include "rules.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Views over views can double an expression at each level, and each join can double a condition.
constexpr idx_t MOVED_COLUMNS_MAX = 32, MOVES_MAX = 4096;
constexpr idx_t FILTERED_READERS_MAX = 16;

// The condition over the inputs of these values; null if it reads anything else.
Bound OverInputs(const Expression &condition, idx_t table, const vector<Bound> &values) {
	bool fits = true;
	idx_t columns = 0;
	EachColumn(condition, [&](auto &column) {
		fits = fits && column.binding.table_index == table && IsCheap(*values[column.binding.column_index]);
		if (fits) {
			EachColumn(*values[column.binding.column_index], [&](auto &) { fits &= ++columns < MOVED_COLUMNS_MAX; });
		}
	});
	auto copy = fits ? condition.Copy() : nullptr;
	if (fits) {
		ReplaceColumns(copy, [&](auto &column) { return values[column.binding.column_index]->Copy(); });
	}
	return copy;
}

// Whether rows that agree in the keys all pass it or all fail it.
bool ReadsKeys(const Expression &condition, const vector<Bound> &keys) {
	bool reads_keys = true;
	EachColumn(condition, [&](auto &column) {
		auto is_same = [&](auto &key) { return ColumnOf(*key) && ColumnOf(*key)->binding == column.binding; };
		reads_keys &= std::any_of(keys.begin(), keys.end(), is_same);
	});
	return reads_keys;
}

// 1.0 equals 1.00, and 0.0 equals -0.0, but a function may tell them apart.
bool TreatsEqualsAlike(const Expression &condition) {
	bool are_exact = true;
	EachColumn(condition, [&](auto &column) { are_exact &= EqualsByBytes(column.return_type); });
	return are_exact || ComparesColumns(condition);
}

Bound Connect(ExpressionType type, Bound left, Bound right) {
	return left ? make_uniq<BoundConjunctionExpression>(type, std::move(left), std::move(right)) : std::move(right);
}

class FilterMover {
public:
	explicit FilterMover(RuleContext &context) : context(context) {}

	// From the root, so that what arrives in a filter moves on with that filter's own conditions.
	void Visit(LogicalPlan &plan) {
		if (plan->type == Op::LOGICAL_MATERIALIZED_CTE) {
			Visit(plan->children[1]);
			FilterItem(plan->Cast<LogicalCTE>());
			return Visit(plan->children[0]);
		}
		if (plan->type == Op::LOGICAL_FILTER && HasBlockBelow(*plan->children[0])) {
			auto &conditions = plan->expressions;
			LogicalFilter::SplitPredicates(conditions);
			auto moves = [&](const Bound &own) { return !own->IsScalar() && Sink(plan->children[0], *own); };
			conditions.erase(std::remove_if(conditions.begin(), conditions.end(), moves), conditions.end());
			if (conditions.empty()) {
				plan = std::move(plan->children[0]);
				return Visit(plan);
			}
		} else if (plan->type == Op::LOGICAL_COMPARISON_JOIN && HasBlockBelow(*plan)) {
			for (idx_t side = 0; side < 2; side++) {
				EachKnownCondition(*plan->children[side], [&](const Expression &own) { Transfer(*plan, side, own); });
			}
		}
		for (auto &child : plan->children) {
			Visit(child);
		}
	}

private:
	// Comparisons that hold for all rows of a join's input, since a filter in it has them.
	static void EachKnownCondition(LogicalOperator &op, const std::function<void(const Expression &)> &visit) {
		for (idx_t i = 0; op.type == Op::LOGICAL_FILTER && i < op.expressions.size(); i++) {
			if (ComparesColumns(*op.expressions[i])) {
				visit(*op.expressions[i]);
			}
		}
		for (idx_t side = 0; side < op.children.size(); side++) {
			if (op.type == Op::LOGICAL_FILTER || KeepsRowsOf(op, side)) {
				EachKnownCondition(*op.children[side], visit);
			}
		}
	}

	// Puts the condition at the top of a block, unless it gets into a lower one.
	bool Enter(LogicalPlan &block, const Expression &condition) {
		if (!Sink(block, condition)) {
			AddFilter(block, condition.Copy());
		}
		context.Applied();
		return true;
	}

	// The same for the input of a DISTINCT or a UNION, whose select list stays directly below it.
	bool EnterBelowList(LogicalPlan &list, const Expression &condition) {
		bool is_list = list->type == Op::LOGICAL_PROJECTION;
		auto below = is_list ? OverInputs(condition, list->GetTableIndex()[0], list->expressions) : nullptr;
		return below ? Enter(list->children[0], *below) : (!is_list && Enter(list, condition));
	}

	// Returns whether a lower block has the condition now. Even if not, other blocks may have got what it implies.
	bool Sink(LogicalPlan &plan, const Expression &condition) {
		auto &op = *plan;
		if (moves_left == 0) {
			return false;
		}
		moves_left--;
		switch (op.type) {
		case Op::LOGICAL_FILTER:
			return ComparesColumns(condition) && Sink(op.children[0], condition);
		case Op::LOGICAL_PROJECTION: {
			auto below = OverInputs(condition, op.GetTableIndex()[0], op.expressions);
			return below && Sink(op.children[0], *below);
		}
		case Op::LOGICAL_MATERIALIZED_CTE:
			return Sink(op.children[1], condition);
		case Op::LOGICAL_ORDER_BY:
			return Enter(op.children[0], condition);
		case Op::LOGICAL_AGGREGATE_AND_GROUP_BY: {
			auto &aggregate = op.Cast<LogicalAggregate>();
			bool fits = HasPlainGroups(op) && TreatsEqualsAlike(condition);
			auto below = fits ? OverInputs(condition, aggregate.group_index, aggregate.groups) : nullptr;
			return below && Enter(op.children[0], *below);
		}
		case Op::LOGICAL_DISTINCT:
			return ReadsKeys(condition, op.Cast<LogicalDistinct>().distinct_targets) && TreatsEqualsAlike(condition) &&
			       EnterBelowList(op.children[0], condition);
		case Op::LOGICAL_WINDOW:
			return SinkIntoWindow(plan, condition);
		case Op::LOGICAL_UNION:
			return IsUnionAll(op) && SinkIntoBranches(op, condition);
		case Op::LOGICAL_CTE_REF:
			if (ComparesColumns(condition)) {
				asked[&op].push_back(condition.Copy());
			}
			return false;
		default:
			return JoinTypeOf(op) != JoinType::INVALID && SinkIntoJoin(op, condition);
		}
	}

	// A condition on a rank goes directly above its window, which can then leave out the other rows.
	bool SinkIntoWindow(LogicalPlan &plan, const Expression &condition) {
		auto &calls = plan->expressions;
		auto is_whole = [&](auto &call) {
			return ReadsKeys(condition, call->template Cast<BoundWindowExpression>().partitions);
		};
		if (std::all_of(calls.begin(), calls.end(), is_whole) && TreatsEqualsAlike(condition)) {
			return Enter(plan->children[0], condition);
		}
		if (ReadsOnly(condition, {plan->Cast<LogicalWindow>().window_index}) && ComparesColumns(condition)) {
			context.rank_conditions.push_back(condition.Copy());
		}
		return false;
	}

	bool SinkIntoBranches(LogicalOperator &all, const Expression &condition) {
		bool have_all = true;
		for (auto &branch : all.children) {
			auto own = OverInputs(condition, all.GetTableIndex()[0], ColumnsOfPlan(*branch));
			have_all &= own && EnterBelowList(branch, *own);
		}
		return have_all;
	}

	bool SinkIntoJoin(LogicalOperator &join, const Expression &condition) {
		for (idx_t side = 0; side < 2 && ComparesColumns(condition); side++) {
			if (KeepsRowsOf(join, side) && ReadsOnly(condition, OutputTables(*join.children[side]))) {
				Transfer(join, side, condition);
				return Sink(join.children[side], condition);
			}
		}
		return false;
	}

	// What holds for one side's key holds for its partners' too.
	void Transfer(LogicalOperator &join, idx_t side, const Expression &condition) {
		if (join.type != Op::LOGICAL_COMPARISON_JOIN || !KeepsRowsOf(join, side) ||
		    JoinTypeOf(join) == JoinType::MARK) {
			return;
		}
		for (auto &equality : join.Cast<LogicalComparisonJoin>().conditions) {
			auto &own = side == 0 ? *equality.left : *equality.right,
				 &other = side == 0 ? *equality.right : *equality.left;
			bool fits = equality.comparison == ExpressionType::COMPARE_EQUAL && ColumnOf(own) &&
			            !condition.IsScalar() && own.return_type == other.return_type &&
			            EqualsByBytes(own.return_type) && IsCheap(other);
			EachColumn(condition, [&](auto &column) { fits = fits && column.binding == ColumnOf(own)->binding; });
			if (fits) {
				auto copy = condition.Copy();
				ReplaceColumns(copy, [&](auto &) { return other.Copy(); });
				Sink(join.children[1 - side], *copy);
			}
		}
	}

	// For each column that all readers have conditions on: that one reader's hold. Column by column, since conditions
	// on a measure stop at the aggregate, and would hold up those on its keys.
	void FilterItem(LogicalCTE &item) {
		vector<LogicalPlan *> readers;
		CollectReaders(item.children[1], item.table_index, readers);
		auto is_asked = [&](LogicalPlan *reader) { return asked.count(reader->get()) > 0; };
		if (readers.size() > FILTERED_READERS_MAX || !std::all_of(readers.begin(), readers.end(), is_asked)) {
			return;
		}
		auto columns = ColumnsOfPlan(*item.children[0]);
		for (idx_t i = 0; i < columns.size(); i++) {
			Bound any;
			for (auto reader : readers) {
				Bound all;
				for (auto &condition : asked[reader->get()]) {
					bool is_own = true;
					EachColumn(*condition, [&](auto &column) { is_own &= column.binding.column_index == i; });
					if (is_own) {
						auto over_item = OverInputs(*condition, (*reader)->GetTableIndex()[0], columns);
						all = over_item ? Connect(ExpressionType::CONJUNCTION_AND, std::move(all), std::move(over_item))
						                : std::move(all);
					}
				}
				any = all ? Connect(ExpressionType::CONJUNCTION_OR, std::move(any), std::move(all)) : nullptr;
				if (!any) {
					break;
				}
			}
			if (any) {
				Sink(item.children[0], *any);
			}
		}
	}

	RuleContext &context;
	// For each reader of a WITH item: what its rows must pass.
	std::map<LogicalOperator *, vector<Bound>> asked;
	idx_t moves_left = MOVES_MAX;
};

} // namespace

void MoveFiltersDown(RuleContext &context) {
	FilterMover(context).Visit(context.root);
}

} // namespace lbx
