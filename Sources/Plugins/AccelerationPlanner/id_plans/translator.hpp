// Translates a part of the statement's plan into an id plan, and changes nothing in it. What the id plan lacks becomes
// a derived relation, which DuckDB's operators and the other fast paths compute beforehand. So does an aggregate with
// few groups, whose partials can be cached.
#pragma once
#include "builder.hpp"
#include "../narrow/key_sets.hpp"
#include "../rows/rows.hpp"

namespace lbx::ids {

// The rows of one operator.
struct Block {
	const Relation *relation = nullptr;
	BoundColumns columns;
	// It has all its rows before it gives the first, also in DuckDB.
	bool is_held = false;
	// Its rows, or some that they come from, were grouped, sorted or paired by a key with many values.
	bool has_level = false;
	// Another operator has read those, so that ids spare it hashing. Only such a plan is worth having.
	bool is_keyed = false;
	// Of the relations that it scans: their names, and whether one has a filter.
	std::set<string> scanned;
	bool is_filtered = false;
};

// What a leaf is made of.
struct LeafSource {
	LogicalPlan *place;
	// Of a scan: its rows, and its conditions over their columns.
	shared_ptr<Snapshot> rows;
	vector<Bound> conditions;
	idx_t derived = 0;
};

class Translator : public Builder {
public:
	// The readers of `staying` WITH items become derived relations.
	Translator(JoinSearch &search, const KeySetReach &reach, const std::set<idx_t> &staying);

	// `conditions` are over the operator's columns. `ignores_duplicates`: repeated rows would not change the result.
	Block Translate(LogicalPlan &plan, vector<Bound> conditions, bool ignores_duplicates);
	// The same, but the operator itself does not become a derived relation because of an obstacle.
	Block TranslateRoot(LogicalPlan &plan);

	// By the leaves' numbers.
	std::deque<LeafSource> sources;
	// The WITH items whose definitions it has translated, and the readers that it has put them in the place of.
	vector<std::pair<idx_t, Block>> items;
	vector<idx_t> readers;
	// Items that are defined inside the translated operators.
	std::set<idx_t> inner_items;
	bool has_seen_level = false;

private:
	struct Members {
		// Columns of one relation: each row's group, and the arguments of a call.
		const Column *groups;
		Columns values;
	};

	// translator.cpp. These take the conditions that they apply.
	Block TranslateOperator(LogicalPlan &plan, vector<Bound> &conditions, bool ignores_duplicates);
	Block TranslateLevel(LogicalPlan &plan, bool ignores_duplicates);
	Block TranslateScan(LogicalPlan &plan, vector<Bound> &conditions);
	Block TranslateProjection(duckdb::LogicalProjection &projection, vector<Bound> &conditions,
	                          bool ignores_duplicates);
	Block TranslateReader(LogicalPlan &plan);
	Block TranslateUnion(duckdb::LogicalSetOperation &operation, bool ignores_duplicates);
	Block Derived(LogicalPlan &plan);
	Block Filtered(Block block, vector<Bound> conditions);
	// The block's columns at the rows of a relation above it.
	Block Lifted(Block block, const Column *rows);
	const Column *Compute(const Block &block, const Expression &expression);
	using Builder::Compute;
	bool IsLargeKey(const Column &column) const;

	// joins.cpp
	Block TranslateInnerJoins(LogicalPlan &plan, vector<Bound> &conditions, bool ignores_duplicates);
	void CollectInputs(LogicalPlan &plan, vector<LogicalPlan *> &inputs, vector<Bound> &conditions);
	Block JoinInputs(const vector<LogicalPlan *> &inputs, vector<Bound> &conditions, bool ignores_duplicates);
	Block TranslateJoin(duckdb::LogicalJoin &join, vector<Bound> &conditions, bool ignores_duplicates);
	std::optional<Block> TranslateExists(duckdb::LogicalComparisonJoin &join, vector<Bound> &conditions);
	Block TranslateCorrelated(duckdb::LogicalComparisonJoin &join, const Block &outer, vector<Bound> &conditions);
	Block TranslateOuterValues(duckdb::LogicalOperator &get);
	Block Joined(Relation::Kind kind, Block left, Block right, vector<Bound> conditions, bool drops_rows);
	Block Paired(Relation::Kind kind, Block left, Block right, vector<Comparison> comparisons);
	std::optional<Comparison> ComparisonOf(const Expression &condition, const Block &left, const Block &right);
	Block TranslateUnnest(duckdb::LogicalUnnest &unnest, bool ignores_duplicates);

	// groups.cpp
	Block TranslateAggregate(duckdb::LogicalAggregate &aggregate, bool ignores_duplicates);
	Block TranslateDistinct(duckdb::LogicalDistinct &distinct);
	Block TranslateWindow(duckdb::LogicalWindow &window);
	Columns KeysOf(const Block &input, const vector<Bound> &keys, bool (*is_exact)(const LogicalType &));
	vector<SortKey> OrdersOf(const Block &input, const vector<duckdb::BoundOrderByNode> &orders);
	// Notes in `result` what grouping or sorting the input by these keys means for the plan's worth.
	void NoteLevel(Block &result, const Block &input, const Columns &keys);
	const Column *TranslateCall(const Block &input, const Relation *group,
	                            const duckdb::BoundAggregateExpression &call);
	const Column *PickValue(const Relation *group, const duckdb::BoundAggregateExpression &call, Members members);
	bool DifferInEachGroup(const Block &input, const Relation *group, const vector<Bound> &values);
	Members MembersAt(const Members &members, const Relation *relation);
	const Column *TranslateWindowCall(const Block &input, const Columns &keys,
	                                  const duckdb::BoundWindowExpression &call);
	const Column *OtherRowsValue(const Relation *sorted, const Ordering::Output &output, const Column *value);

	JoinSearch &search;
	const KeySetReach &reach;
	const std::set<idx_t> &staying;
	// Of the correlated joins around the operator that is being translated.
	vector<std::pair<Block, Columns>> outer_values;
	// By the column of a list aggregate.
	std::map<const Column *, Members> lists;
	// A derived relation loses the order of its rows, on which a statement may rely where PostgreSQL keeps it.
	bool has_sorted_input = false, depends_on_order = false;
};

} // namespace lbx::ids
