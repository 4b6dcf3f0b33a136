// Which operators of a bound plan can run at each holder of a sharded or spread dataset without a row of another.
//
//   SELECT shop, sum(total) FROM orders o JOIN shops s ON s.id = o.shop,
//       LATERAL (SELECT sum(price) AS total FROM lines l WHERE l.order_id = o.id) t GROUP BY 1
//
// With orders and lines sharded by the order, and a replica of shops at every holder, that is all below the GROUP BY.
// stages/placement.hpp has the rules for sharded rows. This adds replicas and correlated subqueries.
#pragma once
#include "../normal_form/rules.hpp"
#include "Plugins/AccelerationRuntime/stages/placement.hpp"

namespace lbx {

class PlacementSearch {
public:
	explicit PlacementSearch(RuleContext &context);

	// Null if the operator runs where the session is.
	const Placement *Of(const duckdb::LogicalOperator &op) const;
	// For a filter that was put above an operator which has a placement.
	void AddFilter(duckdb::LogicalOperator &filter);
	bool CanShip(const Expression &expression);
	// Empty if a holder may lack it.
	const string &ReplicaVersion(const ScanBindData &scan);

	// The first thing that kept an operator here although its rows would allow it.
	string obstacle;

private:
	using Result = std::optional<Placement>;

	// `above` are the conditions of a filter that will drop rows of this operator by their own values.
	Result Visit(duckdb::LogicalOperator &op, const vector<Bound> &above);
	Result VisitLeaf(duckdb::LogicalOperator &op);
	Result VisitFilter(duckdb::LogicalOperator &filter, const vector<Bound> &conditions, const Placement &input);
	Result VisitUnary(duckdb::LogicalOperator &op, const Placement &input) const;
	Result VisitJoin(duckdb::LogicalOperator &join, const vector<Bound> &above);
	Result VisitSubquery(duckdb::LogicalOperator &join, const vector<Bound> &above);
	bool HasShippableExpressions(duckdb::LogicalOperator &op);

	RuleContext &context;
	// Those of the statement.
	std::set<string> sharded_versions;
	std::map<const Snapshot *, string> replica_versions;
	std::map<const duckdb::LogicalOperator *, Placement> placements;
	// Of the outer rows of the subqueries around the operator that is being visited.
	vector<Placement> outer_rows;
};

// wanted_holders.cpp. Narrows `rows.wanted` by the conditions of a filter above `input`.
void NarrowHolders(RuleContext &context, duckdb::LogicalOperator &input, const vector<Bound> &conditions,
                   Placement &rows);

// cut.cpp. Replaces each largest piece of the plan that holders can run by a part (stages/parts.hpp).
void CutParts(RuleContext &context);

} // namespace lbx
