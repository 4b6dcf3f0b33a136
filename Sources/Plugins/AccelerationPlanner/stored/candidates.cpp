// Which parts of a plan could be stored: views, WITH items and subqueries, and the joins of a block. Never the
// statement's own select list or aggregate: those change from tile to tile, and rollups serve them.
#include "../normal_form/subquery_joins.hpp"
#include "stored.hpp"
#include "Plugins/DuckDBPostgres/passes/row_policies.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Each is described by a walk of its own.
constexpr idx_t CANDIDATES_MAX = 16, DESCRIPTIONS_MAX = 48;

bool IsTransparent(const LogicalOperator &op) {
	return op.type == Op::LOGICAL_PROJECTION || op.type == Op::LOGICAL_FILTER ||
	       op.type == Op::LOGICAL_MATERIALIZED_CTE;
}

// Whether it costs more than reading its result would.
bool DoesWork(const Liveness &liveness, LogicalOperator &op) {
	if (auto input = liveness.NeededInput(op)) {
		return DoesWork(liveness, **input);
	}
	auto does_work = [&](auto &child) { return DoesWork(liveness, *child); };
	return (op.type == Op::LOGICAL_PROJECTION ? CountCostly(liveness, op) > 0
	                                          : !IsTransparent(op) && !op.children.empty()) ||
	       std::any_of(op.children.begin(), op.children.end(), does_work);
}

// Stored rows have no order.
bool GivesOrder(const PlanKnowledge &plans, LogicalOperator &op) {
	if (op.type == Op::LOGICAL_CTE_REF) {
		auto item = plans.items.find(op.Cast<LogicalCTERef>().cte_index);
		return item != plans.items.end() && item->second->type == Op::LOGICAL_MATERIALIZED_CTE &&
		       GivesOrder(plans, *item->second->children[0]);
	}
	bool passes = IsTransparent(op) || op.type == Op::LOGICAL_LIMIT || op.type == Op::LOGICAL_DISTINCT ||
	              op.type == Op::LOGICAL_WINDOW || op.type == Op::LOGICAL_UNNEST || IsUnionAll(op);
	auto gives_order = [&](auto &child) { return GivesOrder(plans, *child); };
	if (JoinTypeOf(op) != JoinType::INVALID) {
		return GivesOrder(plans, *op.children[0]);
	}
	return op.type == Op::LOGICAL_ORDER_BY ||
	       (passes && std::any_of(op.children.begin(), op.children.end(), gives_order));
}

// A subquery with the names that an ORM joins to it for sorting. Those are lookups from its stored rows, which all its
// statements then share.
bool IsSubqueryWithLookups(RuleContext &context, LogicalOperator &plan) {
	auto op = &plan;
	while (op->type == Op::LOGICAL_FILTER) {
		op = op->children[0].get();
	}
	auto top = op;
	while (op->type == Op::LOGICAL_COMPARISON_JOIN && JoinTypeOf(*op) == JoinType::LEFT && ScanOf(*op->children[1]) &&
	       RowsAtMost(context, *op->children[1]) < RowsAtMost(context, *op->children[0])) {
		op = op->children[0].get();
	}
	return op != top && op->type == Op::LOGICAL_PROJECTION && DoesWork(*context.liveness, *op);
}

// Whether a condition in it picks one customer's rows.
bool NamesCustomer(LogicalOperator &subquery) {
	return AnyOperator(subquery, [](LogicalOperator &op) {
		auto picks = [&](const Bound &own) { return IsCallOf(*own, POLICY_MARKER) || PicksID(op, *own); };
		return op.type == Op::LOGICAL_FILTER && std::any_of(op.expressions.begin(), op.expressions.end(), picks);
	});
}

class CandidateFinder {
public:
	CandidateFinder(RuleContext &context, const CandidateVisitor &visit)
		: context(context), visit(visit), settings(ExpressionSettings::Of(context.context).Text()) {}

	// The operators of the outermost SELECT, down to its FROM and WHERE.
	void VisitStatement(LogicalPlan &plan, bool is_below_list) {
		auto &op = *plan;
		if (op.type == Op::LOGICAL_MATERIALIZED_CTE) {
			VisitStatement(op.children[1], is_below_list);
			return VisitItem(op, -1);
		}
		bool is_having = op.type == Op::LOGICAL_FILTER && op.children[0]->type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY;
		bool is_own = op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY || op.type == Op::LOGICAL_WINDOW || is_having;
		if (is_below_list && !is_own) {
			return Visit(plan, true, -1);
		}
		// The projection above ORDER BY or LIMIT only drops the sort's columns.
		auto below = op.children.empty() ? Op::LOGICAL_INVALID : op.children[0]->type;
		bool is_list = op.type == Op::LOGICAL_PROJECTION && below != Op::LOGICAL_ORDER_BY &&
		               below != Op::LOGICAL_LIMIT && below != Op::LOGICAL_DISTINCT;
		for (auto &child : op.children) {
			VisitStatement(child, is_below_list || is_list);
		}
	}

private:
	// After its readers, some of which may be gone by now.
	void VisitItem(LogicalOperator &item, int32_t parent) {
		if (!context.liveness->NeededInput(item)) {
			Visit(item.children[0], true, parent);
		}
	}

	// The joins below a join are worth a look where its other input may hold a literal, which a plain scan cannot.
	static bool StartsCandidate(LogicalOperator &op, idx_t side) {
		auto &child = *op.children[side];
		if (JoinTypeOf(op) == JoinType::INVALID || JoinTypeOf(child) == JoinType::INVALID) {
			return true;
		}
		return side == 1 || !ScanOf(*op.children[1]);
	}

	// Returns whether the visitor has taken the place. Otherwise `parent` may have become its index.
	bool Offer(LogicalPlan &plan, int32_t &parent) {
		// A page's locked filter would be lifted like any other, to where the visitor's conditions stand.
		if ((is_visit && !IsInTrustedView(*plan)) || plan->type == Op::LOGICAL_MATERIALIZED_CTE ||
		    !DoesWork(*context.liveness, *plan) || GivesOrder(context, *plan) || !HasLargeScan(*plan) ||
		    IsSubqueryWithLookups(context, *plan)) {
			return false;
		}
		descriptions++;
		Description description(context, *plan, settings);
		if (!description.key || (parent >= 0 && keys[parent] == *description.key)) {
			return false;
		}
		bool may_build = !context.state.facts->is_untrusted || !description.HasPolicy() || IsInTrustedView(*plan);
		// A view below the user's filter has the same key, and may be built.
		keys.push_back(may_build ? *description.key : Digest());
		bool is_taken = !visit(plan, description, std::exchange(parent, keys.size() - 1), may_build);
		is_extracted = is_taken && context.state.extraction;
		return is_taken;
	}

	// With a customer's id inside, a correlated subquery keeps all around it from being stored. But its own rows for
	// all outer values can be, with the id as one more key. It stays correlated unless those are there.
	bool OfferCorrelated(LogicalPlan &plan, int32_t parent) {
		if (plan->type != Op::LOGICAL_DEPENDENT_JOIN || context.liveness->NeededInput(*plan) ||
		    !NamesCustomer(*plan->children[1])) {
			return false;
		}
		SubqueryJoin subquery(context, plan);
		if (!subquery.HasShape() || !subquery.FindEqualities()) {
			return false;
		}
		if (!Offer(subquery.Group(), parent)) {
			return subquery.Ungroup(), false;
		}
		if (!is_extracted) {
			subquery.Join();
			context.FindLiveness();
		}
		return true;
	}

	void Visit(LogicalPlan &plan, bool may_store, int32_t parent) {
		if (keys.size() >= CANDIDATES_MAX || descriptions >= DESCRIPTIONS_MAX || is_extracted ||
		    (may_store && Offer(plan, parent))) {
			return;
		}
		if (OfferCorrelated(plan, parent)) {
			// The outer rows are the left input of the join that it has become.
			auto &join = plan->type == Op::LOGICAL_PROJECTION ? *plan->children[0] : *plan;
			return Visit(join.children[0], true, parent);
		}
		if (plan->type == Op::LOGICAL_MATERIALIZED_CTE) {
			Visit(plan->children[1], may_store, parent);
			return VisitItem(*plan, parent);
		}
		for (idx_t side = 0; side < (context.liveness->NeededInput(*plan) ? 1 : plan->children.size()); side++) {
			// Below a projection the key is the same, and a filter's conditions may all be lifted.
			bool is_same = plan->type == Op::LOGICAL_PROJECTION && plan->children[0]->type != Op::LOGICAL_FILTER &&
			               IsInTrustedView(*plan) == IsInTrustedView(*plan->children[0]);
			Visit(plan->children[side], !is_same && StartsCandidate(*plan, side), parent);
		}
	}

	bool IsInTrustedView(LogicalOperator &place) const {
		auto &facts = *context.state.facts;
		return !facts.trusted_tables.empty() && AnyOperator(*context.root, [&](LogicalOperator &op) {
			return facts.IsOfTrustedView(op) &&
			       AnyOperator(op, [&](LogicalOperator &below) { return &below == &place; });
		});
	}

	bool HasLargeScan(LogicalOperator &plan) {
		return AnyOperator(plan, [&](LogicalOperator &op) {
			bool has_rows = ScanOf(op) || op.type == Op::LOGICAL_CTE_REF;
			return has_rows && RowsAtMost(context, op) >= context.state.options.stored_rows_min;
		});
	}

	RuleContext &context;
	const CandidateVisitor &visit;
	const string settings;
	const bool is_visit = HasLockedFilters(context.context);
	vector<Digest> keys;
	idx_t descriptions = 0;
	// A build has cut the plan down to one place, and nothing else of it is of use.
	bool is_extracted = false;
};

} // namespace

void EachCandidate(RuleContext &context, const CandidateVisitor &visit) {
	EachOperator(*context.root, [](LogicalOperator &op) {
		if (op.type == Op::LOGICAL_FILTER) {
			LogicalFilter::SplitPredicates(op.expressions);
		}
	});
	context.FindLiveness();
	CandidateFinder(context, visit).VisitStatement(context.root, false);
}

} // namespace lbx
