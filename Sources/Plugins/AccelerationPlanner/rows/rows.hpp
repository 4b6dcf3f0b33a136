// Rewrites that spare a plan most rows of its largest relation, where no aggregate stands directly above that.
#pragma once
#include "../joins/join_tree.hpp"
#include "../normal_form/rules.hpp"
#include "Plugins/AccelerationBasics/terms/ordering.hpp"

namespace lbx {

// What a window operator, DISTINCT ON or ORDER BY asks of its input.
struct Ranking {
	vector<const Expression *> partition;
	vector<const duckdb::BoundOrderByNode *> orders;
	// If not 0, it needs no row that so many of its partition precede.
	idx_t rank_max = 0;
};

// rankings.cpp
void PlanRanking(JoinSearch &search, FactsState &state, LogicalPlan &plan);

// ordered_rows.cpp. The call whose partition and order ordered rows take, and whether they can then compute another.
const duckdb::BoundWindowExpression &LeadingCall(ClientContext &context, const duckdb::LogicalOperator &window);
bool FollowsOrderOf(ClientContext &context, const duckdb::BoundWindowExpression &call,
                    const duckdb::BoundWindowExpression &leader);

// Nothing for a call that needs more than the positions of a partition's rows, or a sum or extreme of integers.
std::optional<Ordering::Output> WindowOutputOf(ClientContext &context, const duckdb::BoundWindowExpression &call);

// These return why they have changed nothing.

// first_rows.cpp
Obstacle JoinBestValues(JoinSearch &search, FactsState &state, const Path &path, const Ranking &ranking,
                        idx_t keys_max);
Obstacle ScanFirstRows(JoinSearch &search, FactsState &state, const Path &path, const Ranking &ranking);

// ordered_rows.cpp. `is_derived`: the operator's whole input becomes a derived relation.
Obstacle PlanOrderedRows(JoinSearch &search, FactsState &state, LogicalPlan &plan, const Ranking &ranking,
                         bool is_derived);

// Ordered rows while they are planned. The caller fills in the aggregate's ordering.
class OrderedPlan {
	JoinSearch &search;
	FactsState &state;
	ScanBindData *const scan;
	const shared_ptr<Snapshot> rows;
	const idx_t table;

	Obstacle AddTerms(vector<Bound> filters, vector<Bound> values, idx_t key_count);

public:
	// The columns of `rows` are bound to `table`.
	OrderedPlan(JoinSearch &search, FactsState &state, LogicalPlan &input, shared_ptr<Snapshot> rows, idx_t table);
	// Returns why the kernels cannot give these rows.
	Obstacle Finish(vector<Bound> keys, vector<Bound> conditions);
	LogicalPlan Source(idx_t source_table);

	const shared_ptr<EpochAggregate> aggregate;
	// Otherwise the relation may be of any size.
	bool needs_admission = true;
};

// limits.cpp
void LimitBeforeOuterJoins(RuleContext &context);

} // namespace lbx
