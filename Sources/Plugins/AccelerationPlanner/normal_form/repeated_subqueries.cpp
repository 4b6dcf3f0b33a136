// ORMs write a subquery out wherever its name is used. Two rules compute it once. A correlated one keeps its first
// result for the outer row:
//
//   SELECT … FROM parcels p WHERE (SELECT max(at) FROM scans WHERE parcel = p.id) >= $1
//     AND (SELECT max(at) FROM scans WHERE parcel = p.id) < $2
//   SELECT … FROM parcels p, LATERAL (SELECT max(at) FROM scans WHERE parcel = p.id) s WHERE s.max >= $1 AND s.max < $2
//
// An aggregate, a DISTINCT or a window becomes a WITH item:
//
//   SELECT … FROM (SELECT parcel, sum(fee) FROM fees GROUP BY 1) a, (SELECT avg(sum) FROM (the same) x) b
//   WITH shared AS MATERIALIZED (SELECT parcel, sum(fee) FROM fees GROUP BY 1) SELECT … FROM shared a, (… shared x) b
//
// The second runs after filters have moved down, so copies that are filtered differently stay apart.
#include "Plugins/AccelerationBasics/plan/equal_plans.hpp"
#include "rules.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Each round compares all pairs of them.
constexpr idx_t COMPARED_BLOCKS_MAX = 64, SHARED_ITEMS_MAX = 16;

bool IsScalarSubquery(LogicalOperator &op) {
	return op.type == Op::LOGICAL_DEPENDENT_JOIN && op.Cast<LogicalDependentJoin>().perform_delim &&
	       op.Cast<LogicalDependentJoin>().subquery_type == SubqueryType::SCALAR;
}

// Among the operators below that pass their input's columns on.
LogicalOperator *FindEqualSubquery(LogicalOperator &join) {
	auto passes = [](LogicalOperator &op) {
		return op.type == Op::LOGICAL_FILTER || (JoinTypeOf(op) != JoinType::INVALID && KeepsRowsOf(op, 0));
	};
	for (auto op = join.children[0].get(); passes(*op); op = op->children[0].get()) {
		if (IsScalarSubquery(*op) && PlanMatch().Matches(*op->children[1], *join.children[1])) {
			return op;
		}
	}
	return nullptr;
}

class BlockSharing {
public:
	BlockSharing(RuleContext &context, LogicalPlan &query) : context(context), query(query) {}

	bool HasRepeatedShape() {
		FindBlocks();
		std::set<hash_t> shapes;
		return std::any_of(blocks.begin(), blocks.end(), [&](auto &own) { return !shapes.insert(own.shape).second; });
	}

	// Outer blocks come first, so no item is left with one reader.
	bool ShareOne() {
		FindBlocks();
		context.FindLiveness();
		for (auto first = blocks.begin(); first != blocks.end(); first++) {
			PlanMatch match(&*context.liveness);
			vector<LogicalPlan *> copies{first->place};
			for (auto other = first + 1; other != blocks.end(); other++) {
				if (other->shape == first->shape && match.Matches(**first->place, **other->place) && MayShare(match)) {
					match.CompleteFirst();
					copies.push_back(other->place);
				}
			}
			if (copies.size() > 1) {
				return Share(copies), true;
			}
		}
		return false;
	}

private:
	struct Block {
		LogicalPlan *place;
		hash_t shape;
	};

	void FindBlocks() {
		blocks.clear();
		items.clear();
		for (auto op = query.get(); op->type == Op::LOGICAL_MATERIALIZED_CTE; op = op->children[1].get()) {
			items.insert(op->Cast<LogicalCTE>().table_index);
		}
		FindBlocks(query);
	}

	void FindBlocks(LogicalPlan &plan) {
		bool is_block = plan->type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY || plan->type == Op::LOGICAL_WINDOW ||
		                (plan->type == Op::LOGICAL_DISTINCT && !HasSort(*plan));
		if (is_block && blocks.size() < COMPARED_BLOCKS_MAX && IsWorthItem(*plan)) {
			blocks.push_back({&plan, ShapeOf(*plan)});
		}
		// The second input of these reads rows that they supply.
		bool supplies = plan->type == Op::LOGICAL_DELIM_JOIN || plan->type == Op::LOGICAL_RECURSIVE_CTE;
		for (idx_t i = 0; i < (supplies ? 1 : plan->children.size()); i++) {
			FindBlocks(plan->children[i]);
		}
	}

	static bool HasSort(LogicalOperator &distinct) { return Contains(distinct, Op::LOGICAL_ORDER_BY); }

	// A new item can read only those at the top of the statement.
	bool IsWorthItem(LogicalOperator &block) const {
		auto is_large = [&](LogicalOperator &op) {
			return op.children.empty() && RowsAtMost(context, op) >= context.state.options.stored_rows_min;
		};
		auto is_inner_item = [&](LogicalOperator &op) {
			return op.type == Op::LOGICAL_CTE_REF && !items.count(op.Cast<LogicalCTERef>().cte_index);
		};
		return AnyOperator(block, is_large) && !AnyOperator(block, is_inner_item);
	}

	// A window leaves out the rows that its own reader drops. And what a user wrote must not become part of a view.
	bool MayShare(const PlanMatch &match) const {
		auto is_ranked = [&](LogicalOperator *op) {
			auto reads_it = [&](const Bound &condition) { return ReadsOnly(*condition, {op->GetTableIndex()[0]}); };
			return op->type == Op::LOGICAL_WINDOW &&
			       std::any_of(context.rank_conditions.begin(), context.rank_conditions.end(), reads_it);
		};
		auto &facts = *context.state.facts;
		return std::none_of(match.pairs.begin(), match.pairs.end(), [&](auto &pair) {
			return is_ranked(pair.first) || is_ranked(pair.second) ||
			       facts.IsOfTrustedView(*pair.first) != facts.IsOfTrustedView(*pair.second);
		});
	}

	void Share(const vector<LogicalPlan *> &copies) {
		auto &binder = context.binder;
		auto item = binder.GenerateTableIndex();
		LogicalPlan definition = make_uniq<LogicalProjection>(binder.GenerateTableIndex(), ColumnsOfPlan(**copies[0]));
		auto types = (*copies[0])->types;
		for (auto copy : copies) {
			auto reader = make_uniq<LogicalCTERef>(binder.GenerateTableIndex(), item, types,
			                                       vector<string>(types.size(), "shared"));
			RenameColumns(*context.root, (*copy)->GetColumnBindings(), reader->GetColumnBindings(), copy->get());
			auto block = std::exchange(*copy, std::move(reader));
			if (definition->children.empty()) {
				definition->AddChild(std::move(block));
			}
		}
		// Behind the last item that it reads, and so before all its readers.
		auto place = &query;
		for (auto next = &query; (*next)->type == Op::LOGICAL_MATERIALIZED_CTE; next = &(*next)->children[1]) {
			vector<LogicalPlan *> readers;
			CollectReaders(definition, (*next)->Cast<LogicalCTE>().table_index, readers);
			place = readers.empty() ? place : &(*next)->children[1];
		}
		*place = make_uniq<LogicalMaterializedCTE>("shared", item, types.size(), std::move(definition),
		                                           std::move(*place), CTEMaterialize::CTE_MATERIALIZE_ALWAYS);
		context.NoteItems(*context.root);
		context.Applied();
	}

	RuleContext &context;
	LogicalPlan &query;
	// Parents before their children.
	vector<Block> blocks;
	TableSet items;
};

} // namespace

void ShareCorrelatedSubqueries(RuleContext &context) {
	EachPlace(context.root, [&](LogicalPlan &place) {
		if (auto first = IsScalarSubquery(*place) ? FindEqualSubquery(*place) : nullptr) {
			auto before = place->children[1]->GetColumnBindings(), after = first->children[1]->GetColumnBindings();
			place = LogicalPlan(std::move(place->children[0]));
			RenameColumns(*context.root, before, after);
			context.Applied();
		}
	});
}

void ShareBlocks(RuleContext &context) {
	auto &state = context.state;
	auto &query = context.root->type == Op::LOGICAL_EXPLAIN ? context.root->children[0] : context.root;
	// Stages are cut from a plan without such items, and a change takes its rows from the operator directly below it.
	if (state.part != LBX_PLAN_WHOLE || state.declares || state.facts->HasRowsElsewhere() ||
	    context.context.registered_state->Get<StageShards>(StageShards::KEY) ||
	    !context.binder.GetStatementProperties().IsReadOnly()) {
		return;
	}
	BlockSharing sharing(context, query);
	if (sharing.HasRepeatedShape()) {
		// Only a column that was cleared can take another's expression.
		DropUnread(context);
		for (idx_t count = 0; count < SHARED_ITEMS_MAX && sharing.ShareOne(); count++) {
		}
	}
}

} // namespace lbx
