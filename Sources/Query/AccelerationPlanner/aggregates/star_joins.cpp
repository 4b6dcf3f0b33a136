#include "star_joins.hpp"
#include "SQL/DuckDBPostgres/passes/row_policies.hpp"
#include "../kernels/kernel_plan.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// One thread builds each of a dimension's arrays, anew after each of its refreshes. For orders beside their lines that
// takes ten times as long as the join.
constexpr idx_t FACT_ROWS_PER_DIMENSION_ROW = 8, CHEAP_DIMENSION_ROWS = 250'000;

bool IsInteger(const Expression &expression) {
	return expression.return_type.IsIntegral() && KindOf(expression.return_type) == LBX_VALUE_INTEGER;
}

const Expression &WithoutIntegerWidening(const Expression &expression) {
	if (expression.GetExpressionClass() != ExpressionClass::BOUND_CAST || !IsInteger(expression)) {
		return expression;
	}
	auto &child = *expression.Cast<BoundCastExpression>().child;
	auto size = [](const Expression &own) { return GetTypeIdSize(own.return_type.InternalType()); };
	return IsInteger(child) && size(child) <= size(expression) ? WithoutIntegerWidening(child) : expression;
}

// Above an outer join a missing row has NULL in each column, which a lookup gives only for the scan's own columns.
bool PassesNulls(const LogicalOperator &op) {
	auto is_column = [](const Bound &expression) { return ColumnOf(*expression); };
	return op.type != Op::LOGICAL_FILTER && std::all_of(op.expressions.begin(), op.expressions.end(), is_column);
}

} // namespace

std::optional<Dimension> Dimension::Of(ClientContext &context, const Path &path, idx_t place, idx_t fact_rows,
                                       const std::function<Bound(const Expression &)> &over_fact) {
	auto &op = **path[place];
	if (op.type != Op::LOGICAL_COMPARISON_JOIN && op.type != Op::LOGICAL_CROSS_PRODUCT) {
		return {};
	}
	idx_t side = path[place - 1] - op.children.data();
	Dimension found;
	found.join = &op;
	auto &chain = found.chain = {op.children[1 - side].get()};
	while (chain.back()->type == Op::LOGICAL_PROJECTION || chain.back()->type == Op::LOGICAL_FILTER) {
		chain.push_back(chain.back()->children[0].get());
	}
	auto scan = ScanOf(*chain.back());
	found.rows = scan ? scan->entry->relation.snapshot : nullptr;
	if (!found.rows || found.rows->sharding || found.rows->is_partial || HasRowPolicy(context, *scan)) {
		return {};
	}
	if (found.rows->RowCount() > MaxValue(CHEAP_DIMENSION_ROWS, fact_rows / FACT_ROWS_PER_DIMENSION_ROW)) {
		return {};
	}
	if (op.type == Op::LOGICAL_COMPARISON_JOIN) {
		auto &join = op.Cast<LogicalComparisonJoin>();
		found.is_inner = join.join_type == JoinType::INNER;
		bool keeps_fact = join.join_type == (side == 0 ? JoinType::LEFT : JoinType::RIGHT) &&
		                  std::all_of(chain.begin(), chain.end(), [](auto own) { return PassesNulls(*own); });
		if (!(found.is_inner || keeps_fact) || join.conditions.size() != 1 || join.predicate ||
		    join.conditions[0].comparison != ExpressionType::COMPARE_EQUAL) {
			return {};
		}
		auto &left = *join.conditions[0].left, &right = *join.conditions[0].right;
		bool fits = found.TakeKeys(context, side == 0 ? right : left, over_fact(side == 0 ? left : right));
		return fits ? std::optional(std::move(found)) : std::nullopt;
	}
	for (auto above = place + 1; above < path.size() && (*path[above])->type != Op::LOGICAL_PROJECTION; above++) {
		for (idx_t i = 0; (*path[above])->type == Op::LOGICAL_FILTER && i < (*path[above])->expressions.size(); i++) {
			auto &condition = *(found.equality = &(*path[above])->expressions[i]);
			auto sides = condition->GetExpressionType() == ExpressionType::COMPARE_EQUAL
			                 ? &condition->Cast<BoundComparisonExpression>()
			                 : nullptr;
			if (sides && (found.TakeKeys(context, *sides->left, over_fact(*sides->right)) ||
			              found.TakeKeys(context, *sides->right, over_fact(*sides->left)))) {
				return std::move(found);
			}
		}
	}
	return {};
}

bool Dimension::TakeKeys(ClientContext &context, const Expression &own, Bound other) {
	auto over_scan = other && IsInteger(*other) && !other->IsFoldable() ? OverScan(own) : nullptr;
	auto column = over_scan ? ColumnOf(WithoutIntegerWidening(*over_scan)) : nullptr;
	if (!column || !Lookup::SuitsAsKey(*rows, column->binding.column_index)) {
		return false;
	}
	key = column->binding.column_index;
	fact_key = WithoutIntegerWidening(*other).Copy();
	return Lookup(rows, key, {}).Load(context)->has_unique_keys;
}

Bound Dimension::OverScan(const Expression &expression) const {
	auto &get = chain.back()->Cast<LogicalGet>();
	auto copy = expression.Copy();
	bool is_own = true;
	ReplaceColumns(copy, [&](auto &column) -> Bound {
		auto [table, index] = column.binding;
		for (auto op : chain) {
			if (op->type == Op::LOGICAL_PROJECTION && op->Cast<LogicalProjection>().table_index == table) {
				auto inlined = OverScan(*op->expressions[index]);
				is_own &= inlined != nullptr;
				return inlined;
			}
		}
		auto id = table == get.table_index ? &get.GetColumnIds()[index] : nullptr;
		is_own &=
			id && id->GetPrimaryIndex() < rows->ColumnCount() && !id->HasChildren() && !column.return_type.IsNested();
		return make_uniq<BoundColumnRefExpression>(column.return_type,
		                                           ColumnBinding(0, id ? id->GetPrimaryIndex() : 0));
	});
	return is_own ? std::move(copy) : nullptr;
}

Bound Dimension::OverFact(ClientContext &context, Bound over_scan) const {
	if (over_scan) {
		ReplaceColumns(over_scan, [&](auto &column) {
			return Lookup(rows, key, column.binding.column_index).Call(context, fact_key->Copy());
		});
	}
	return over_scan;
}

Bound Dimension::Column(ClientContext &context, const BoundColumnRefExpression &column) const {
	return OverFact(context, OverScan(column));
}

bool Dimension::Provides(const BoundColumnRefExpression &column) const {
	return std::any_of(chain.begin(), chain.end(),
	                   [&](auto op) { return op->GetTableIndex() == vector<idx_t>{column.binding.table_index}; });
}

vector<Bound> Dimension::Conditions(ClientContext &context, const Snapshot &fact) const {
	vector<Bound> conditions;
	if (!is_inner) {
		return conditions;
	}
	Lookup exists(rows, key, {});
	auto keys = exists.Load(context);
	auto column = ColumnOf(*fact_key);
	auto bounds = column ? PlannedZone(fact, column->binding.column_index) : Zone{0, 0, true};
	bool has_all = keys->key_count == keys->ids.size() && !bounds.has_nulls && !fact.is_partial &&
	               keys->IdOf(bounds.min) != keys->value_count && keys->IdOf(bounds.max) != keys->value_count;
	if (!has_all) {
		conditions.push_back(exists.Call(context, fact_key->Copy()));
	}
	for (auto op : chain) {
		for (idx_t i = 0; op->type == Op::LOGICAL_FILTER && i < op->expressions.size(); i++) {
			conditions.push_back(OverFact(context, OverScan(*op->expressions[i])));
		}
	}
	return conditions;
}

} // namespace lbx
