#include "placement.hpp"
#include "Plugins/AccelerationBasics/plan/properties.hpp"
#include "Plugins/AccelerationRuntime/stages/parts.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Rows are placed by an integer's value, whatever its width, and by the bytes of anything else.
const BoundColumnRefExpression *PlacingColumn(const Expression &value) {
	if (value.GetExpressionClass() == ExpressionClass::BOUND_CAST) {
		auto &cast = value.Cast<BoundCastExpression>();
		bool keeps_value = !cast.try_cast && cast.return_type.IsIntegral() && cast.child->return_type.IsIntegral();
		return keeps_value ? PlacingColumn(*cast.child) : nullptr;
	}
	return EqualsByBytes(value.return_type) ? ColumnOf(value) : nullptr;
}

// Whether it is an equality whose sides pass the two tests, in either order.
template <class First, class Second>
bool IsEqualityOf(const Expression &condition, const First &first, const Second &second) {
	if (condition.GetExpressionType() != ExpressionType::COMPARE_EQUAL) {
		return false;
	}
	auto &own = condition.Cast<BoundComparisonExpression>();
	return (first(*own.left) && second(*own.right)) || (first(*own.right) && second(*own.left));
}

// The same rows with these values as their columns.
Placement Through(const Placement &input, const vector<Bound> &values, idx_t table) {
	Placement rows{input.sharding, {}, {}, input.wanted};
	for (idx_t i = 0; i < values.size(); i++) {
		auto column = PlacingColumn(*values[i]);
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

// What follows from conditions that every row passes.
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
		auto column = PlacingColumn(side);
		return column && column->depth == 0 && rows.keys.insert(column->binding).second;
	};
	for (auto &condition : conditions) {
		IsEqualityOf(*condition, is_key, becomes_key);
	}
}

// Whether holders that compute it from equal rows, in any order, get equal results.
bool IsDeterministic(const LogicalOperator &aggregate) {
	return std::all_of(aggregate.expressions.begin(), aggregate.expressions.end(), [&](const Bound &call) {
		auto properties = PropertiesOf(*call);
		// The binder's own, for a scalar subquery: a second row is an error.
		bool takes_only_row = call->Cast<BoundAggregateExpression>().function.name == "first" && IsTotal(aggregate) &&
		                      aggregate.expressions.size() == 2 && !call->GetQueryLocation().IsValid();
		return takes_only_row ||
		       (properties.ignores_order && (properties.ignores_duplicates || !call->return_type.IsFloating()));
	});
}

// Of a join of two sharded inputs whose partners are at the same shard.
Placement Colocated(LogicalOperator &join, const std::array<Placement, 2> &sides) {
	Placement rows{sides[0].sharding};
	for (idx_t side : {0, 1}) {
		auto &own = sides[side];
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
	auto column = PlacingColumn(value);
	return column && keys.count(column->binding);
}

bool Placement::IsKeyOrFilled(const Expression &value) const {
	auto column = PlacingColumn(value);
	return column && (keys.count(column->binding) || filled_keys.count(column->binding));
}

PlacementSearch::PlacementSearch(RuleContext &context) : context(context) {
	EachOperator(*context.root, [&](LogicalOperator &op) {
		if (auto sharding = ScanOf(op) ? ScanOf(op)->entry->Shards() : nullptr) {
			sharded_versions.insert(sharding->version);
		}
	});
	Visit(*context.root, {});
}

const Placement *PlacementSearch::Of(const LogicalOperator &op) const {
	auto found = placements.find(&op);
	return found == placements.end() ? nullptr : &found->second;
}

void PlacementSearch::AddFilter(LogicalOperator &filter) {
	placements[&filter] = *VisitFilter(filter, ConditionsOf(filter), *Of(*filter.children[0]));
}

bool PlacementSearch::CanShip(const Expression &expression) {
	bool can = CanShipBound(context.context, expression);
	if (!can && obstacle.empty()) {
		obstacle = WhyNotShipped(context.context, expression, CanShipBound);
	}
	return can;
}

const string &PlacementSearch::ReplicaVersion(const ScanBindData &scan) {
	auto &rows = *scan.entry->relation.snapshot;
	auto [found, is_new] = replica_versions.try_emplace(&rows);
	auto &calls = DispatcherOf(context.context).calls;
	for (auto sharded = sharded_versions.begin(); is_new && sharded != sharded_versions.end(); sharded++) {
		std::unique_ptr<char, decltype(&free)> version(
			calls.replica(calls.context, sharded->c_str(), RelationKey(scan).c_str(), rows.dataset.loaded_micros),
			free);
		if (!(found->second = version ? version.get() : "").empty()) {
			continue;
		}
		if (version) {
			// They will agree soon, so this plan must not be kept.
			NoteStateRead(context.context, LBX_STATE_CLOCK);
		}
		obstacle = obstacle.empty() ? "a holder has no current replica of " + scan.name : obstacle;
		break;
	}
	return found->second;
}

PlacementSearch::Result PlacementSearch::Visit(LogicalOperator &op, const vector<Bound> &above) {
	Result rows;
	if (op.children.empty()) {
		rows = VisitLeaf(op);
	} else if (op.type == Op::LOGICAL_DEPENDENT_JOIN || op.type == Op::LOGICAL_DELIM_JOIN) {
		rows = VisitSubquery(op, above);
	} else if (JoinTypeOf(op) != JoinType::INVALID) {
		rows = VisitJoin(op, above);
	} else if (op.type == Op::LOGICAL_FILTER) {
		auto conditions = ConditionsOf(op);
		rows = Visit(*op.children[0], conditions);
		rows = rows ? VisitFilter(op, conditions, std::move(*rows)) : rows;
	} else {
		for (auto &child : op.children) {
			rows = Visit(*child, {});
		}
		rows = rows && op.children.size() == 1 ? VisitUnary(op, *rows) : Result();
	}
	if (!rows || !HasShippableExpressions(op)) {
		return {};
	}
	return placements[&op] = std::move(*rows);
}

bool PlacementSearch::HasShippableExpressions(LogicalOperator &op) {
	bool has = true;
	LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *own) { has = has && CanShip(**own); });
	return has;
}

PlacementSearch::Result PlacementSearch::VisitLeaf(LogicalOperator &op) {
	auto scan = ScanOf(op);
	if (!scan) {
		bool is_generator = op.type == Op::LOGICAL_GET && !StateDependenciesOf(op);
		bool is_known = is_generator || op.type == Op::LOGICAL_DUMMY_SCAN || op.type == Op::LOGICAL_DELIM_GET;
		return is_known ? Result(Placement()) : Result();
	}
	auto &get = op.Cast<LogicalGet>();
	auto &rows = scan->entry->relation.snapshot;
	auto &ids = get.GetColumnIds();
	// Each copy numbers its rows by itself.
	auto is_row_id = [](const ColumnIndex &id) { return id.IsRowIdColumn(); };
	if (!rows || rows->dataset.id.empty() || rows->is_partial || std::any_of(ids.begin(), ids.end(), is_row_id) ||
	    (!rows->sharding && ReplicaVersion(*scan).empty())) {
		return {};
	}
	Placement placement{rows->sharding.get()};
	for (idx_t i = 0; rows->sharding && i < ids.size(); i++) {
		if (ids[i].GetPrimaryIndex() == rows->sharding->key) {
			placement.keys.emplace(get.table_index, i);
		}
	}
	return placement;
}

// Each spread dataset has a placement of its own, so equal times need not be at one worker.
static bool ArePlacedAlike(const Placement &a, const Placement &b) {
	return a.sharding && b.sharding && !a.sharding->is_spread && !b.sharding->is_spread &&
	       a.sharding->count == b.sharding->count;
}

bool PlacementSearch::IsOfOuterRow(const Placement &rows, const Expression &condition) const {
	return std::any_of(outer_rows.begin(), outer_rows.end(), [&](const Placement &outer) {
		auto is_own = [&](const Expression &side) { return rows.IsKeyOrFilled(side); };
		auto is_outer = [&](const Expression &side) { return outer.IsKeyOrFilled(side); };
		return ArePlacedAlike(rows, outer) && IsEqualityOf(condition, is_own, is_outer);
	});
}

PlacementSearch::Result PlacementSearch::VisitFilter(LogicalOperator &filter, const vector<Bound> &conditions,
                                                     Placement rows) {
	auto is_of_outer_row = [&](const Bound &condition) { return IsOfOuterRow(rows, *condition); };
	if (!rows.sharding || std::any_of(conditions.begin(), conditions.end(), is_of_outer_row)) {
		return Placement();
	}
	rows.awaits_filter = false;
	LearnKeys(rows, conditions);
	if (outer_rows.empty()) {
		NarrowHolders(context, *filter.children[0], conditions, rows);
	}
	return rows;
}

PlacementSearch::Result PlacementSearch::VisitUnary(LogicalOperator &op, const Placement &input) const {
	// Which of equal rows comes first differs between holders. That is right only for an outer row that one holder has.
	auto is_at_one_holder = [](const Placement &outer) { return outer.sharding != nullptr; };
	bool may_choose = !input.sharding && std::any_of(outer_rows.begin(), outer_rows.end(), is_at_one_holder);
	auto same = input;
	same.awaits_filter = false;
	switch (op.type) {
	case Op::LOGICAL_PROJECTION:
		return Through(input, op.expressions, op.Cast<LogicalProjection>().table_index);
	case Op::LOGICAL_UNNEST:
		return same;
	case Op::LOGICAL_EXPRESSION_GET:
		return input.sharding ? Result() : same;
	case Op::LOGICAL_GET:
		// Its columns are not those of its input.
		return input.sharding || StateDependenciesOf(op) ? Result() : same;
	case Op::LOGICAL_AGGREGATE_AND_GROUP_BY: {
		auto &aggregate = op.Cast<LogicalAggregate>();
		bool is_whole =
			input.sharding ? HasPlainGroups(op) && HasKey(input, aggregate.groups) : may_choose || IsDeterministic(op);
		return is_whole ? Through(input, aggregate.groups, aggregate.group_index) : Result();
	}
	case Op::LOGICAL_WINDOW: {
		auto is_by_key = [&](auto &call) {
			return HasKey(input, call->template Cast<BoundWindowExpression>().partitions);
		};
		return may_choose || std::all_of(op.expressions.begin(), op.expressions.end(), is_by_key) ? same : Result();
	}
	case Op::LOGICAL_DISTINCT: {
		auto &distinct = op.Cast<LogicalDistinct>();
		bool is_plain = !input.sharding && distinct.distinct_type == DistinctType::DISTINCT;
		return may_choose || is_plain || HasKey(input, distinct.distinct_targets) ? same : Result();
	}
	case Op::LOGICAL_ORDER_BY:
	case Op::LOGICAL_LIMIT:
		return may_choose ? same : Result();
	default:
		return {};
	}
}

PlacementSearch::Result PlacementSearch::VisitJoin(LogicalOperator &join, const vector<Bound> &above) {
	const vector<Bound> none;
	auto left = Visit(*join.children[0], KeepsRowsOf(join, 0) ? above : none);
	auto right = Visit(*join.children[1], KeepsRowsOf(join, 1) ? above : none);
	// DuckDB does not write that flag.
	if (!left || !right ||
	    (join.type == Op::LOGICAL_COMPARISON_JOIN && !join.Cast<LogicalComparisonJoin>().convert_mark_to_semi)) {
		return {};
	}
	if (!left->sharding && !right->sharding) {
		return Placement();
	}
	auto type = JoinTypeOf(join);
	auto conditions = ConditionsOf(join);
	auto pairs_keys = [&](const Bound &condition) {
		return IsEqualityOf(
			*condition, [&](auto &side) { return left->IsKeyOrFilled(side); },
			[&](auto &side) { return right->IsKeyOrFilled(side); });
	};
	Placement rows = left->sharding ? *left : *right;
	bool awaits_filter = left->awaits_filter || right->awaits_filter || join.type == Op::LOGICAL_CROSS_PRODUCT;
	if (left->sharding && right->sharding) {
		bool is_own = std::any_of(conditions.begin(), conditions.end(), pairs_keys);
		bool is_above = type == JoinType::INNER && std::any_of(above.begin(), above.end(), pairs_keys);
		// IN as a value is NULL when any shard has a NULL.
		if (!ArePlacedAlike(*left, *right) || type == JoinType::MARK || !(is_own || is_above)) {
			return {};
		}
		rows = Colocated(join, {*left, *right});
		awaits_filter |= !is_own;
	} else if (!Distributes(type, left->sharding ? 0 : 1)) {
		return {};
	}
	rows.awaits_filter = awaits_filter;
	if (type == JoinType::INNER) {
		LearnKeys(rows, conditions);
	}
	return rows;
}

PlacementSearch::Result PlacementSearch::VisitSubquery(LogicalOperator &join, const vector<Bound> &above) {
	const vector<Bound> none;
	auto outer = Visit(*join.children[0], KeepsRowsOf(join, 0) ? above : none);
	if (!outer || !KeepsRowsOf(join, 0)) {
		return {};
	}
	outer_rows.push_back(*outer);
	auto inner = Visit(*join.children[1], none);
	outer_rows.pop_back();
	return inner && !inner->sharding ? outer : Result();
}

} // namespace lbx
