#include "placement.hpp"
#include "Plugins/AccelerationBasics/plan/properties.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// Rows are placed by an integer's value, whatever its width, and by the bytes of anything else.
const BoundColumnRefExpression *PlacingColumn(const Placement &rows, const Expression &value) {
	if (value.GetExpressionClass() == ExpressionClass::BOUND_CAST) {
		auto &cast = value.Cast<BoundCastExpression>();
		bool keeps_value = !cast.try_cast && cast.return_type.IsIntegral() && cast.child->return_type.IsIntegral();
		return keeps_value ? PlacingColumn(rows, *cast.child) : nullptr;
	}
	return rows.is_optimized || EqualsByBytes(value.return_type) ? ColumnOf(value) : nullptr;
}

// Whether it is an equality whose sides pass the two tests, in either order. All NULL keys are at one holder, so it
// may also be IS NOT DISTINCT FROM.
template <class First, class Second>
bool IsEqualityOf(const Expression &condition, const First &first, const Second &second) {
	auto type = condition.GetExpressionType();
	if (type != ExpressionType::COMPARE_EQUAL && type != ExpressionType::COMPARE_NOT_DISTINCT_FROM) {
		return false;
	}
	auto &own = condition.Cast<BoundComparisonExpression>();
	return (first(*own.left) && second(*own.right)) || (first(*own.right) && second(*own.left));
}

// The same rows with these values as their columns.
Placement Through(const Placement &input, const vector<Bound> &values, idx_t table) {
	Placement rows{input.sharding, input.is_optimized, {}, {}, input.wanted};
	for (idx_t i = 0; i < values.size(); i++) {
		auto column = PlacingColumn(input, *values[i]);
		if (input.IsKey(*values[i])) {
			rows.keys.emplace(table, i);
		} else if (column && input.filled_keys.count(column->binding)) {
			auto &companions = rows.filled_keys[{table, i}];
			for (idx_t other = 0; other < values.size(); other++) {
				auto own = ColumnOf(*values[other]);
				if (own && input.filled_keys.at(column->binding).count(own->binding)) {
					companions.emplace(table, other);
				}
			}
		}
	}
	return rows;
}

bool HasKey(const Placement &input, const vector<Bound> &values) {
	return std::any_of(values.begin(), values.end(), [&](auto &value) { return input.IsKey(*value); });
}

// Of a join of two sharded inputs whose partners are at the same shard.
Placement Colocated(LogicalOperator &join, const Placement &left, const Placement &right) {
	Placement rows{left.sharding, left.is_optimized};
	for (idx_t side : {0, 1}) {
		auto &own = side == 0 ? left : right;
		rows.filled_keys.insert(own.filled_keys.begin(), own.filled_keys.end());
		if (Distributes(JoinTypeOf(join), side)) {
			rows.keys.insert(own.keys.begin(), own.keys.end());
			rows.wanted = rows.wanted ? rows.wanted : own.wanted;
			continue;
		}
		auto columns = join.children[side]->GetColumnBindings();
		for (auto &key : own.keys) {
			rows.filled_keys[key] = {columns.begin(), columns.end()};
		}
	}
	return rows;
}

} // namespace

bool Placement::IsKey(const Expression &value) const {
	auto column = PlacingColumn(*this, value);
	return column && keys.count(column->binding);
}

Placement PlaceScan(LogicalGet &scan) {
	Placement rows{ScanOf(scan)->entry->Shards()};
	auto &ids = scan.GetColumnIds();
	for (idx_t i = 0; rows.sharding && i < ids.size(); i++) {
		if (ids[i].GetPrimaryIndex() == rows.sharding->key) {
			rows.keys.emplace(scan.table_index, i);
		}
	}
	return rows;
}

std::optional<Placement> PlaceUnary(LogicalOperator &op, const Placement &input) {
	auto same = std::optional(input);
	same->awaits_filter = false;
	switch (op.type) {
	case LogicalOperatorType::LOGICAL_FILTER:
		LearnKeys(*same, ConditionsOf(op));
		return same;
	case LogicalOperatorType::LOGICAL_PROJECTION:
		return Through(input, op.expressions, op.Cast<LogicalProjection>().table_index);
	case LogicalOperatorType::LOGICAL_UNNEST:
		return same;
	case LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY: {
		auto &aggregate = op.Cast<LogicalAggregate>();
		if (!HasPlainGroups(op) || !HasKey(input, aggregate.groups)) {
			return {};
		}
		return Through(input, aggregate.groups, aggregate.group_index);
	}
	case LogicalOperatorType::LOGICAL_WINDOW: {
		auto is_by_key = [&](Bound &call) { return HasKey(input, call->Cast<BoundWindowExpression>().partitions); };
		return std::all_of(op.expressions.begin(), op.expressions.end(), is_by_key) ? same : std::nullopt;
	}
	case LogicalOperatorType::LOGICAL_DISTINCT:
		return HasKey(input, op.Cast<LogicalDistinct>().distinct_targets) ? same : std::nullopt;
	default:
		return {};
	}
}

std::optional<Placement> PlaceJoin(LogicalOperator &join, const Placement &left, const Placement &right,
                                   const vector<Bound> &above) {
	auto type = JoinTypeOf(join);
	auto conditions = ConditionsOf(join);
	Placement rows = left.sharding ? left : right;
	bool awaits_filter =
		left.awaits_filter || right.awaits_filter || join.type == LogicalOperatorType::LOGICAL_CROSS_PRODUCT;
	if (left.sharding && right.sharding) {
		auto pairs_keys = [&](const Bound &condition) { return PairsAtOneHolder(left, right, *condition); };
		bool is_own = std::any_of(conditions.begin(), conditions.end(), pairs_keys);
		bool is_above = type == JoinType::INNER && std::any_of(above.begin(), above.end(), pairs_keys);
		// IN as a value is NULL when any shard has a NULL.
		if (type == JoinType::MARK || !(is_own || is_above)) {
			return {};
		}
		rows = Colocated(join, left, right);
		awaits_filter |= !is_own;
	} else if (!Distributes(type, left.sharding ? 0 : 1)) {
		return {};
	}
	rows.awaits_filter = awaits_filter;
	if (type == JoinType::INNER) {
		LearnKeys(rows, conditions);
	}
	return rows;
}

void LearnKeys(Placement &rows, const vector<Bound> &conditions) {
	column_binding_set_t strict;
	for (auto &condition : conditions) {
		AddStrictColumns(*condition, strict);
	}
	for (auto &[key, companions] : rows.filled_keys) {
		if (std::any_of(companions.begin(), companions.end(), [&](auto &column) { return strict.count(column); })) {
			rows.keys.insert(key);
		}
	}
	auto is_key = [&](const Expression &side) { return rows.IsKey(side); };
	auto becomes_key = [&](const Expression &side) {
		auto column = PlacingColumn(rows, side);
		return column && column->depth == 0 && rows.keys.insert(column->binding).second;
	};
	for (auto &condition : conditions) {
		IsEqualityOf(*condition, is_key, becomes_key);
	}
}

bool PairsAtOneHolder(const Placement &a, const Placement &b, const Expression &condition) {
	// Each spread dataset has a placement of its own, so equal times need not be at one worker.
	if (!a.sharding || !b.sharding || a.sharding->is_spread || b.sharding->is_spread ||
	    a.sharding->count != b.sharding->count) {
		return false;
	}
	// `=` is true for no NULL, so it may take a filled key.
	bool rejects_null = condition.GetExpressionType() == ExpressionType::COMPARE_EQUAL;
	auto places = [&](const Placement &rows, const Expression &side) {
		auto column = PlacingColumn(rows, side);
		return rows.IsKey(side) || (rejects_null && column && rows.filled_keys.count(column->binding));
	};
	return IsEqualityOf(
		condition, [&](auto &side) { return places(a, side); }, [&](auto &side) { return places(b, side); });
}

bool Distributes(JoinType type, idx_t side) {
	switch (type) {
	case JoinType::INNER:
		return true;
	case JoinType::LEFT:
	case JoinType::SEMI:
	case JoinType::ANTI:
	case JoinType::MARK:
	case JoinType::SINGLE:
		return side == 0;
	case JoinType::RIGHT:
	case JoinType::RIGHT_SEMI:
	case JoinType::RIGHT_ANTI:
		return side == 1;
	default:
		return false;
	}
}

} // namespace lbx
