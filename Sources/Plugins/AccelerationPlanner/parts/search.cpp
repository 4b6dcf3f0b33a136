#include "search.hpp"
#include "Plugins/AccelerationBasics/plan/properties.hpp"
#include "Plugins/AccelerationRuntime/stages/parts.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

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

} // namespace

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
		rows = rows ? VisitFilter(op, conditions, *rows) : rows;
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
	return PlaceScan(get);
}

PlacementSearch::Result PlacementSearch::VisitFilter(LogicalOperator &filter, const vector<Bound> &conditions,
                                                     const Placement &input) {
	auto is_of_outer_row = [&](const Bound &condition) {
		return std::any_of(outer_rows.begin(), outer_rows.end(),
		                   [&](const Placement &outer) { return PairsAtOneHolder(input, outer, *condition); });
	};
	if (!input.sharding || std::any_of(conditions.begin(), conditions.end(), is_of_outer_row)) {
		return Placement();
	}
	auto rows = PlaceUnary(filter, input);
	if (outer_rows.empty()) {
		NarrowHolders(context, *filter.children[0], conditions, *rows);
	}
	return rows;
}

PlacementSearch::Result PlacementSearch::VisitUnary(LogicalOperator &op, const Placement &input) const {
	if (input.sharding) {
		return PlaceUnary(op, input);
	}
	// Which of equal rows comes first differs between holders. That is right only for an outer row that one holder has.
	auto is_at_one_holder = [](const Placement &outer) { return outer.sharding != nullptr; };
	bool may_choose = std::any_of(outer_rows.begin(), outer_rows.end(), is_at_one_holder);
	auto everywhere_if = [](bool is_same) { return is_same ? Result(Placement()) : Result(); };
	switch (op.type) {
	case Op::LOGICAL_PROJECTION:
	case Op::LOGICAL_UNNEST:
	case Op::LOGICAL_EXPRESSION_GET:
		return Placement();
	case Op::LOGICAL_GET:
		return everywhere_if(!StateDependenciesOf(op));
	case Op::LOGICAL_AGGREGATE_AND_GROUP_BY:
		return everywhere_if(may_choose || IsDeterministic(op));
	case Op::LOGICAL_DISTINCT:
		return everywhere_if(may_choose || op.Cast<LogicalDistinct>().distinct_type == DistinctType::DISTINCT);
	case Op::LOGICAL_WINDOW:
	case Op::LOGICAL_ORDER_BY:
	case Op::LOGICAL_LIMIT:
		return everywhere_if(may_choose);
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
	return left->sharding || right->sharding ? PlaceJoin(join, *left, *right, above) : Placement();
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
