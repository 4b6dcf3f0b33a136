// One execution of an id plan. It computes each relation and column once, unless another statement has just done so.
#pragma once
#include "arrays.hpp"
#include "id_plan.hpp"

namespace lbx::ids {

struct Rows final : Part {
	idx_t Bytes() const override;

	idx_t count = 0;
	// See Column::ROWS.
	IdsPtr of_inputs[2];
	// Of sorted rows: see lbx_kernel_row.
	Array<uint8_t> marks;
	// Of a leaf: each row's number in its row group.
	Array<uint32_t> in_groups;
};

using RowsPtr = shared_ptr<const Rows>;

// The rows of a leaf as this statement sees them.
struct LeafRows {
	struct Group {
		// Its number in the snapshot, the selected rows before it, and its own.
		idx_t number, start, count;
		// Empty if all rows are selected.
		std::vector<uint64_t> bits;
	};

	shared_ptr<EpochAggregate> scan;
	shared_ptr<Snapshot> snapshot;
	std::vector<Group> groups;
	idx_t count = 0;
	// Equal only for equal rows in one order. A derived relation has none.
	std::optional<Digest> version;
};

// An expression that has few values: each row's place among them.
struct Indirect final : Part {
	idx_t Bytes() const override { return places->Bytes() + values->Bytes(); }
	IdsPtr places;
	ValuesPtr values;
};

class Run : public Workspace {
public:
	Run(ClientContext &context, const IdPlan &plan);

	const Rows &RowsOf(const Relation &relation);
	IdsPtr IdsOf(const Column &column);
	PresencePtr PresenceOf(const Column &column);
	ValuesPtr ValuesOf(const Column &column);
	// Where the rows are few, it computes the column for no others.
	ValuesPtr ValuesAt(const Column &column, const IdsPtr &rows);
	// Null where each row is evaluated.
	shared_ptr<const Indirect> IndirectOf(const Column &column);

	// For EXPLAIN ANALYZE, if the column is a key: why its ids did not suffice.
	void NoteValues(const Column &column, const char *reason);

	const IdPlan &plan;
	const shared_ptr<Kernels> kernels;
	vector<LeafRows> leaves;
	std::set<string> notes;
	idx_t hashed_keys = 0, shared_parts = 0;

private:
	enum Form : char { ROWS = 'r', IDS = 'i', PRESENCE = 'p', VALUES = 'v', INDIRECT = 'n' };
	template <class T, class Compute>
	shared_ptr<const T> Once(const Node &node, Form form, bool is_shared, Compute compute);
	// Empty for what is this statement's alone.
	string SharedKey(const Node &node, Form form) const;
	RowsPtr ComputeRows(const Relation &relation);
	IdsPtr ComputeIds(const Column &column);
	ValuesPtr ComputeValues(const Column &column);

	const bool shares;
	std::map<std::pair<const Node *, Form>, shared_ptr<const Part>> computed;
};

// leaves.cpp
LeafRows OpenLeaf(ClientContext &context, const Leaf &leaf);
RowsPtr ListLeafRows(Run &run, const LeafRows &leaf);
// Without `rows`, for all of the leaf's.
ValuesPtr ReadStored(Run &run, const Column &column, const IdsPtr &rows);
PresencePtr ReadStoredPresence(Run &run, const Column &column);

// kernel_requests.cpp
IdsPtr ReadStoredIds(Run &run, const Column &column);
// The ids of all their rows together, from a dictionary of their own.
IdsPtr Intern(Run &run, const vector<ValuesPtr> &parts);
struct Groups {
	// Groups are numbered in the order of their first rows. NULL is a value like any other.
	IdsPtr numbers, first_rows;
};
Groups NumberGroups(Run &run, const vector<IdsPtr> &keys, idx_t rows);
// `first` may be null. Peers keep the order of the rows, or its reverse.
shared_ptr<Rows> SortRows(Run &run, const vector<IdsPtr> &partition, const ValuesPtr &first, const SortKey *order,
                          idx_t rows);
ValuesPtr CountDistinct(Run &run, const IdsPtr &groups, idx_t group_count, const IdsPtr &ids);
ValuesPtr FindQuantiles(Run &run, const Column &column, const IdsPtr &groups, idx_t group_count,
                        const ValuesPtr &values);

// domains.cpp
IdsPtr IdsOfValues(Run &run, const ValuesPtr &values);
// The ids of two columns, so that equal values have equal ids in both.
struct CommonIds {
	// For ids that are taken from either.
	void Describe(Ids &result) const;
	IdsPtr first, second;
	IdMeaning meaning;
};
CommonIds Unify(Run &run, const Column &first, const Column &second);
IdsPtr Concatenate(Run &run, const CommonIds &both);

// expressions.cpp
shared_ptr<const Indirect> ComputeIndirect(Run &run, const Column &column);
// Of a computed column or a choice, from the values of its arguments.
ValuesPtr Evaluate(Run &run, const Column &column, const vector<ValuesPtr> &arguments, idx_t count);
IdsPtr ChooseIds(Run &run, const Column &choice);
PresencePtr ChoosePresence(Run &run, const Column &choice);
ValuesPtr TestPresence(Run &run, const PresencePtr &presence, idx_t count, bool is_negated);
ValuesPtr AppendValues(Run &run, const Values &first, const Values &second);

// joins.cpp
RowsPtr Join(Run &run, const Relation &join);
ValuesPtr Mark(Run &run, const Column &column);

// aggregates.cpp
IdsPtr PickRows(Run &run, const Column &column);
ValuesPtr Aggregate(Run &run, const Column &column);

// windows.cpp
RowsPtr Sort(Run &run, const Relation &sorted);
RowsPtr Reverse(Run &run, const Rows &sorted);
IdsPtr FindOtherRows(Run &run, const Column &column);
ValuesPtr ComputeWindow(Run &run, const Column &column);

} // namespace lbx::ids
